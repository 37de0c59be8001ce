#include "options.h"

#include "../detected.h"
#include "roles/common/value/text.h"

/* Text with escapes such as \t taken for what they mean. */
static struct sc_error *unescape(const struct sc_forms_env *env, const struct sc_option *o, struct sc_str *ret) {
    static const char names[] = "tnrbf0\\\"'", values[] = "\t\n\r\b\f\0\\\"'";
    char *out = sc_arena_alloc(env->a, o->value.n);
    SC_TRY_ALLOC(out);
    *ret = (struct sc_str){out, 0};
    if (sc_str_eqc(o->value, "\\u0000")) {
        *out = 0;
        ret->n = 1;
        return NULL;
    }
    for (size_t i = 0; i < o->value.n; i++) {
        char c = o->value.p[i];
        if (c == '\\' && i + 1 < o->value.n) {
            const char *at = o->value.p[++i] ? strchr(names, o->value.p[i]) : NULL;
            if (!at) return sc_option_bad(o, "it has an unknown escape sequence");
            c = values[at - names];
        }
        out[ret->n++] = c;
    }
    return NULL;
}

/* One character; none at all is 0. */
static struct sc_error *character(const struct sc_forms_env *env, const struct sc_option *o, char *ret) {
    struct sc_str s;
    SC_TRY(unescape(env, o, &s));
    *ret = s.n ? s.p[0] : 0;
    if (s.n <= 1 && (unsigned char)*ret < 0x80) return NULL;
    return SC_ERR(OPTION_ONE_CHARACTER, {"paramName", SC_F(SC_STR_FMT, SC_STR_ARG(o->key))}, {"actualValue", SC_F(SC_STR_FMT, SC_STR_ARG(o->value))});
}

static struct sc_error *separators(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_csv_options *r) {
    const struct sc_option *x = sc_option_find(o, n, "sep");
    if (!x) x = sc_option_find(o, n, "delimiter");
    if (x) {
        SC_TRY(unescape(env, x, &r->sep));
        if (!r->sep.n) return sc_option_bad(x, "it must not be empty");
    }
    if (!(x = sc_option_find(o, n, "lineSep"))) return NULL;
    SC_TRY(unescape(env, x, &r->line_end));
    size_t characters = 0;
    for (size_t i = 0; i < r->line_end.n; i++) characters += (r->line_end.p[i] & 0xc0) != 0x80;
    return characters == 1 || characters == 2 ? NULL : sc_option_bad(x, "it must be one or two characters");
}

static struct sc_error *marks(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_csv_options *r) {
    const struct {
        const char *key;
        char *to;
    } table[] = {{"quote", &r->quote}, {"escape", &r->escape}, {"comment", &r->comment}, {"charToEscapeQuoteEscaping", &r->escape_escape}};
    const struct sc_option *x;
    for (size_t i = 0; i < SC_COUNTOF(table); i++) {
        if (i == 3) r->escape_escape = r->escape == r->quote ? 0 : r->escape;
        if ((x = sc_option_find(o, n, table[i].key))) SC_TRY(character(env, x, table[i].to));
    }
    return NULL;
}

static struct sc_error *flags(const struct sc_option *o, uint32_t n, struct sc_csv_options *r) {
    const struct {
        const char *key;
        bool *to, off;
    } table[] = {
        {"header", &r->header, false}, {"inferSchema", &r->infer, false}, {"multiLine", &r->multi_line, false},
        {"ignoreLeadingWhiteSpace", &r->trim_left, false}, {"ignoreTrailingWhiteSpace", &r->trim_right, false}, {"preferDate", &r->prefer_date, false},
        {"enforceSchema", &r->check_header, true}, {"quoteAll", &r->quote_all, false}, {"escapeQuotes", &r->no_escape_quotes, true},
        {SC_CSV_QUOTE_NULLS, &r->quote_nulls, false}, {SC_DETECTED_BY_NAME, &r->by_name, false},
    };
    for (size_t i = 0; i < SC_COUNTOF(table); i++) {
        const struct sc_option *x = sc_option_find(o, n, table[i].key);
        if (!x) continue;
        SC_TRY(sc_option_bool(x, table[i].to));
        *table[i].to ^= table[i].off;
    }
    return NULL;
}

static struct sc_error *limits(const struct sc_option *o, uint32_t n, struct sc_csv_options *r) {
    static const char *const names[] = {"STOP_AT_DELIMITER", "STOP_AT_CLOSING_QUOTE", "BACK_TO_DELIMITER", "SKIP_VALUE", "RAISE_ERROR"};
    const struct sc_option *x;
    if ((x = sc_option_find(o, n, "maxColumns"))) SC_TRY(sc_option_number(x, 1, 1 << 24, &r->max_columns));
    if ((x = sc_option_find(o, n, "maxCharsPerColumn"))) SC_TRY(sc_option_number(x, -1, INT32_MAX, &r->max_chars));
    if ((x = sc_option_find(o, n, "samplingRatio")) && (!sc_parse_f64(x->value, &r->sampling) || !(r->sampling > 0) || r->sampling > 1))
        return sc_option_bad(x, "it must be greater than 0 and at most 1");
    if (!(x = sc_option_find(o, n, "unescapedQuoteHandling"))) return NULL;
    for (r->unescaped = 0; r->unescaped < SC_COUNTOF(names); r->unescaped++)
        if (sc_str_ieqc(x->value, names[r->unescaped])) return NULL;
    return sc_option_bad(x, "it must be STOP_AT_DELIMITER, STOP_AT_CLOSING_QUOTE, BACK_TO_DELIMITER, SKIP_VALUE or RAISE_ERROR");
}

struct sc_error *sc_csv_options_read(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_csv_options *ret) {
    *ret = (struct sc_csv_options){.sep = SC_STR(","), .quote = '"', .escape = '\\', .nan = SC_STR("NaN"), .inf = SC_STR("Inf"), .minus_inf = SC_STR("-Inf"),
                                   .trim_left = env->writing, .trim_right = env->writing, .prefer_date = true, .max_columns = 20480, .max_chars = -1, .sampling = 1};
    if (env->writing) ret->empty_value = SC_STR("\"\"");
    SC_TRY(sc_forms_read(env, o, n, &ret->forms));
    SC_TRY(separators(env, o, n, ret));
    SC_TRY(marks(env, o, n, ret));
    SC_TRY(flags(o, n, ret));
    SC_TRY(limits(o, n, ret));
    ret->prefer_date &= !ret->forms.is_legacy;
    ret->skip_titles = env->detected.flags & SC_DETECTED_TITLES;
    ret->skip_headers = env->detected.flags & SC_DETECTED_HEADERS;
    ret->skip_empty_rows = env->detected.flags & SC_DETECTED_EMPTY_ROWS;
    ret->stray_quotes = env->detected.flags & SC_DETECTED_STRAY_QUOTES;
    ret->skip_lines = env->detected.skip_lines;
    const struct {
        const char *key;
        struct sc_str *to;
    } texts[] = {{"nullValue", &ret->null_value}, {"emptyValue", &ret->empty_value}, {"nanValue", &ret->nan}, {"positiveInf", &ret->inf},
                 {"negativeInf", &ret->minus_inf}, {"charset", &ret->encoding}, {"encoding", &ret->encoding}};
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) {
        const struct sc_option *x = sc_option_find(o, n, texts[i].key);
        if (x) *texts[i].to = x->value;
    }
    return NULL;
}
