/* Spark's syntax that the parser lacks. It is looked for only after a syntax error, which would blame the user.
 * tests/external/check_syntax.py generates statements from Spark's grammar to find what belongs here. */
#include "roles/driver/compiler/parser/parser.h"
#include "roles/common/conf/refusals/refusals.h"

#define STREAMS "use spark.readStream"
#define MIXED "substring with both commas and keywords between its arguments; use commas"
#define SCRIPTS "this form of MAP and REDUCE; use SELECT TRANSFORM … FROM"

/* The words of a pattern are tokens that follow each other, anywhere in the statement. `_` is any token, `*` any number
 * of them, `#` a version such as 7 or v7, `^` the place of the syntax error, and `$` the end. */
static const struct {
    const char *pattern, *feature;
} forms[] = {
    {"VALUES * DELAY OF INTERVAL", "the WATERMARK clause after VALUES, which is not a stream; leave it out"},
    {"CHANGES FROM VERSION", NULL},
    {"CHANGES FROM TIMESTAMP", NULL},
    {"CHANGES FROM SYSTEM_VERSION", NULL},
    {"CHANGES FROM SYSTEM_TIME", NULL},
    {"STREAM * ^ CHANGES", NULL},
    {"IDENTIFIED ^ BY", "IDENTIFIED BY for a stream in SQL; " STREAMS},
    {"^ IDENTIFIED BY", "IDENTIFIED BY for a stream in SQL; " STREAMS},
    {"FROM STREAM _ ( ^", "a table-valued function as a STREAM in SQL; " STREAMS},
    {"FROM STREAM ^ _ (", "a table-valued function as a STREAM in SQL; " STREAMS},
    {"FROM LATERAL ^ $", "a table that is called LATERAL; put its name into backquotes"},
    {"JSON_TABLE ( * ^ COLUMNS (", "JSON_TABLE; use from_json and inline"},
    {") WITH ^ ORDINALITY", "UNNEST … WITH ORDINALITY; use posexplode"},
    {"BIN BY ( RANGE", "BIN BY; use explode and sequence"},
    {"^ @ #", "time travel with @; use VERSION AS OF or TIMESTAMP AS OF"},
    {"^ @ V _", "time travel with @; use VERSION AS OF or TIMESTAMP AS OF"},
    {"COMMENT ON TABLE * ^ COLUMN", "COMMENT ON TABLE … COLUMN; use ALTER TABLE … ALTER COLUMN … COMMENT"},
    {"SHOW * ^ AS JSON", "SHOW … AS JSON; use to_json on the statement's DataFrame"},
    {"INSERT INTO * ) ^ REPLACE WHERE",
     "a column list before REPLACE WHERE; order the query's columns like the table's"},
    {"SELECT * ^ LATERAL VIEW", "LATERAL VIEW without FROM before it; select the generator itself"},
    {"^ WINDOW _ AS (", "a WINDOW clause in this place; put it into the SELECT that uses it"},
    {"SET CATALOG * ^", "an expression after SET CATALOG; give a name or a string"},
    {"SUBSTR ( * , * ^ FOR", MIXED},
    {"SUBSTRING ( * , * ^ FOR", MIXED},
    {"SUBSTR ( * FROM * ^ ,", MIXED},
    {"SUBSTRING ( * FROM * ^ ,", MIXED},
    {"|> ^ $", "a pipe operator without a step; remove it"},
    {"^ ! NULL", "! in place of NOT"},
    {"IF ^ ! EXISTS", "! in place of NOT"},
    {"WHEN ^ ! MATCHED", "! in place of NOT"},
    {"^ MAP * USING", SCRIPTS},
    {"MAP ^ * USING", SCRIPTS},
    {"^ REDUCE * USING", SCRIPTS},
    {"REDUCE ^ * USING", SCRIPTS},
    {"MAP * USING _ ^ LATERAL VIEW", SCRIPTS},
    {"REDUCE * USING _ ^ LATERAL VIEW", SCRIPTS},
};

static bool fits(struct sc_str word, struct sc_str token) {
    if (!sc_str_eqc(word, "#"))
        return sc_str_eqc(word, "_") || sc_str_ieq(word, token);
    const size_t first = token.n > 1 && (*token.p == 'v' || *token.p == 'V');
    return token.n && token.p[first] >= '0' && token.p[first] <= '9';
}

/* Do the words up to the next `*` stand at token *at? Then both move behind them. */
static bool take_run(const struct sc_parser *p, uint32_t error, struct sc_str *pattern, uint32_t *at) {
    struct sc_str rest = *pattern;
    uint32_t i = *at;
    while (rest.n) {
        const size_t n = strcspn(rest.p, " ");
        const struct sc_str word = {rest.p, n};
        rest = sc_str_sub(rest, SC_MIN(n + 1, rest.n), rest.n);
        if (sc_str_eqc(word, "*"))
            break;
        const bool is_end = i == p->n - 1;
        if (sc_str_eqc(word, "^") || sc_str_eqc(word, "$")) {
            if (*word.p == '^' ? p->v[i].start != error : !is_end)
                return false;
        } else if (is_end || !fits(word, sc_p_text(p, &p->v[i]))) {
            return false;
        } else {
            i++;
        }
    }
    *pattern = rest;
    *at = i;
    return true;
}

static bool matches(const struct sc_parser *p, uint32_t error, struct sc_str pattern) {
    for (uint32_t at = 0; pattern.n && at < p->n;)
        if (!take_run(p, error, &pattern, &at))
            at++;
    return !pattern.n;
}

struct sc_error *sc_p_name_missing(const struct sc_parser *p, struct sc_error *e) {
    for (size_t i = 0; e && e->cls == SC_E_PARSE_SYNTAX && !e->query && i < SC_COUNTOF(forms); i++) {
        if (!matches(p, e->at.start, sc_str_c(forms[i].pattern)))
            continue;
        const struct sc_error_place at = e->at;
        const char *feature = forms[i].feature ? forms[i].feature : sc_refusals[SC_REFUSAL_CHANGES].feature;
        sc_error_free(e);
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", feature}), at);
    }
    return e;
}
