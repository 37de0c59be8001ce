#include "parser.h"
#include "roles/driver/compiler/compile.h"

static bool flag(const struct sc_conf *c, const char *key) {
    const char *v = c ? sc_conf_get(c, key) : NULL;
    return v && sc_str_ieqc(sc_str_c(v), "true");
}

static struct sc_error *statement(struct sc_parser *p, struct sc_ast_statement *s) {
    SC_TRY(sc_p_statement(p, s));
    if (sc_p_is(p, SC_TK_END) || p->open_ended) return NULL;
    return sc_p_expect(p, SC_TK_END);
}

/* Errors carry the text that their place counts in. */
static struct sc_error *with_text(struct sc_error *e, struct sc_str text) {
    if (e && !e->fixed && !e->query && text.p) e->query = sc_arena_strndup(&e->mem, text.p, text.n);
    return e;
}

static struct sc_parser parser_of(struct sc_arena *a, const struct sc_conf *conf, const struct sc_tokens *t) {
    const char *timestamp = conf ? sc_conf_get(conf, "spark.sql.timestampType") : NULL;
    struct sc_parser p = {.a = a, .text = t->text, .v = t->v, .n = t->n, .conf = conf,
                          .timestamp_ntz = timestamp && sc_str_ieqc(sc_str_c(timestamp), "TIMESTAMP_NTZ"),
                          .double_quoted = flag(conf, "spark.sql.ansi.doubleQuotedIdentifiers"),
                          .raw_strings = flag(conf, "spark.sql.parser.escapedStringLiterals"),
                          .adjacent_strings = flag(conf, "spark.sql.legacy.consecutiveStringLiterals.enabled"),
                          .exact_exponents = flag(conf, "spark.sql.legacy.exponentLiteralAsDecimal.enabled"),
                          .reserved = flag(conf, "spark.sql.ansi.enforceReservedKeywords"),
                          .joins_first = flag(conf, "spark.sql.ansi.enabled") && flag(conf, "spark.sql.ansi.relationPrecedence"),
                          .name_patterns = flag(conf, "spark.sql.parser.quotedRegexColumnNames"),
                          .legacy_setops = flag(conf, "spark.sql.legacy.setopsPrecedence.enabled"),
                          .whole_names = flag(conf, "spark.sql.legacy.identifierClause"),
                          .bang_is_not = flag(conf, "spark.sql.legacy.bangEqualsNot"),
                          .legacy_day_time = flag(conf, "spark.sql.legacy.fromDayTimeString.enabled"),
                          .char_as_varchar = flag(conf, "spark.sql.charAsVarchar"),
                          .legacy_interval = flag(conf, "spark.sql.legacy.interval.enabled")};
    const char *short_pipes = conf ? sc_conf_get(conf, "spark.sql.parser.singleCharacterPipeOperator.enabled") : NULL;
    if (!short_pipes || sc_str_ieqc(sc_str_c(short_pipes), "true")) sc_p_short_pipes(t->v, t->n);
    p.has_asof = sc_p_has_asof(&p);
    return p;
}

enum use { WHOLE, IN_SCRIPT, OPEN_ENDED };

static struct sc_error *parse(struct sc_arena *a, const struct sc_conf *conf, const struct sc_tokens *t, enum use use, struct sc_ast_statement **ret) {
    struct sc_parser p = parser_of(a, conf, t);
    p.in_script = use == IN_SCRIPT;
    p.open_ended = use == OPEN_ENDED;
    struct sc_ast_statement *s = SC_NEW(a, struct sc_ast_statement);
    SC_TRY_ALLOC(s);
    s->text = t->text;
    SC_TRY(with_text(sc_p_name_missing(&p, statement(&p, s)), t->text));
    s->at = sc_p_place(&p, 0);
    s->n_params = p.n_params;
    s->n_named_params = p.n_named;
    *ret = s;
    return NULL;
}

static struct sc_error *lex_and_parse(struct sc_arena *a, struct sc_arena *tokens, const struct sc_conf *conf, struct sc_str text, size_t from,
                                      struct sc_ast_statement **ret, size_t *ret_end) {
    struct sc_tokens t = {0};
    struct sc_error *e = sc_lex(tokens, text, from, &t, ret_end);
    if (e) return with_text(e, sc_str_sub(text, from, text.n));
    if (t.n == 1) return sc_error_new(SC_E_PARSE_EMPTY, NULL, 0);
    SC_TRY_ALLOC((t.text = sc_arena_str(a, t.text)).p);
    return parse(a, conf, &t, WHOLE, ret);
}

struct sc_error *sc_parse(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, size_t from,
                          struct sc_ast_statement **ret, size_t *ret_end) {
    struct sc_arena tokens = {.bank = a->bank}; /* the tree does not refer to them */
    struct sc_error *e = lex_and_parse(a, &tokens, conf, text, from, ret, ret_end);
    sc_arena_free(&tokens);
    return e;
}

struct sc_error *sc_parse_view(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text,
                               struct sc_ast_statement **ret) {
    size_t end;
    if (flag(conf, "spark.sql.legacy.parseQueryWithoutEof")) {
        struct sc_tokens t = {0};
        struct sc_error *e = sc_lex(a, text, 0, &t, &end);
        if (!e) e = parse(a, conf, &t, OPEN_ENDED, ret);
        if (!e) return NULL;
        sc_error_free(e); /* it ended inside parentheses: Spark too starts again, and reads all of it */
    }
    return sc_parse(a, conf, text, 0, ret, &end);
}

struct sc_error *sc_p_inner(struct sc_parser *p, struct sc_str text, struct sc_ast_statement **ret) {
    struct sc_tokens t = {0};
    size_t end;
    SC_TRY(sc_lex(p->a, text, 0, &t, &end));
    return parse(p->a, p->conf, &t, IN_SCRIPT, ret);
}

struct sc_error *sc_parse_name(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, struct sc_ast_name *ret) {
    return with_text(sc_p_name_in(&(struct sc_parser){.a = a, .conf = conf}, text, ret), text);
}

static struct sc_error *whole_expression(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text,
                                         struct sc_error *(*rule)(struct sc_parser *, struct sc_ast_expr **),
                                         struct sc_ast_expr **ret) {
    struct sc_tokens t = {0};
    size_t end;
    text = sc_str_trim(text);
    SC_TRY(with_text(sc_lex(a, text, 0, &t, &end), text));
    struct sc_parser p = parser_of(a, conf, &t);
    struct sc_error *e = rule(&p, ret);
    if (!e) e = sc_p_expect(&p, SC_TK_END);
    if (!e && t.text.n != text.n) e = SC_ERR(PARSE_SYNTAX, {"error", "';'"}, {"hint", ""}); /* more than one statement */
    return with_text(sc_p_name_missing(&p, e), text);
}

struct sc_error *sc_parse_check(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text) {
    struct sc_ast_expr *expr;
    return whole_expression(a, conf, text, sc_p_expr, &expr);
}

struct sc_error *sc_parse_expression(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text,
                                     const struct sc_ast_expr **ret) {
    struct sc_ast_expr *expr;
    SC_TRY(whole_expression(a, conf, text, sc_p_named, &expr));
    *ret = expr;
    return NULL;
}

struct sc_error *sc_parse_schema(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, const struct sc_type **ret) {
    struct sc_tokens t = {0};
    size_t end;
    struct sc_error *e = sc_lex(a, text, 0, &t, &end);
    if (e) return with_text(e, text);
    struct sc_parser p = parser_of(a, conf, &t), again = p;
    e = sc_p_type(&p, ret);
    if (!e && sc_p_is(&p, SC_TK_END)) return NULL;
    sc_error_free(e); /* no type alone: columns */
    struct sc_parser columns = again;
    e = sc_p_struct_fields(&columns, SC_TK_END, ret);
    if (e && e->cls == SC_E_UNSUPPORTED_DATATYPE && again.n > 2) { /* neither, as Spark says it */
        sc_error_free(e);
        again.at = 1;
        e = sc_p_unexpected(&again);
    }
    return with_text(e, text);
}
