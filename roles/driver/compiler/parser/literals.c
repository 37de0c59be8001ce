/* Numbers, strings and typed literals. */
#include <errno.h>

#include "base/utf8.h"
#include "parser.h"
#include "roles/common/value/text.h"

struct sc_error *sc_p_literal(struct sc_parser *p, uint32_t from, const struct sc_type *t, struct sc_value v, struct sc_ast_expr **ret) {
    SC_TRY(sc_p_node(p, SC_A_LITERAL, from, NULL, 0, ret));
    (*ret)->type = t;
    (*ret)->value = v;
    return NULL;
}

struct sc_error *sc_p_str_literal(struct sc_parser *p, uint32_t from, struct sc_str s, struct sc_ast_expr **ret) {
    return sc_p_literal(p, from, sc_type_of(SC_T_STRING), (struct sc_value){.s = s}, ret);
}

/* ---- strings ---- */

bool sc_p_is_string(const struct sc_parser *p, const struct sc_tok *t) {
    return t->kind == SC_TK_STRING || (t->kind == SC_TK_DSTRING && !p->double_quoted);
}

/* n hexadecimal digits at s[i]. */
static bool hex(struct sc_str s, size_t i, size_t n, uint32_t *ret) {
    uint32_t v = 0;
    if (!sc_range_ok(i, n, s.n)) return false;
    for (size_t k = i; k < i + n; k++) {
        char c = sc_lower(s.p[k]);
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) return false;
        v = v << 4 | (uint32_t)(c <= '9' ? c - '0' : c - 'a' + 10);
    }
    *ret = v;
    return true;
}

/* \uXXXX (a pair of surrogates is one character) and \UXXXXXXXX. Returns the bytes read behind the backslash; 0: not one. */
static size_t unicode_escape(struct sc_str s, size_t i, char *out, size_t *n) {
    uint32_t c, low;
    size_t len = s.p[i] == 'u' ? 5 : 9;
    if ((s.p[i] != 'u' && s.p[i] != 'U') || !hex(s, i + 1, len - 1, &c)) return 0;
    if (len == 5 && c >= 0xd800 && c < 0xdc00 && i + 6 < s.n && s.p[i + 5] == '\\' && s.p[i + 6] == 'u' && hex(s, i + 7, 4, &low) &&
        low >= 0xdc00 && low < 0xe000) {
        c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
        len = 11;
    }
    if ((c >= 0xd800 && c < 0xe000) || c > 0x10ffff) c = '?'; /* as Java encodes a lone surrogate */
    *n += sc_utf8_encode(out + *n, c);
    return len;
}

/* The escape behind a backslash at s[i]: appends its bytes, returns how many were read. */
static size_t escape(struct sc_str s, size_t i, char *out, size_t *n) {
    static const char from[] = "0bnrtZ", to[] = "\0\b\n\r\t\x1a";
    size_t len = unicode_escape(s, i, out, n);
    if (len) return len;
    char c = s.p[i];
    if (c >= '0' && c <= '3' && i + 2 < s.n && s.p[i + 1] >= '0' && s.p[i + 1] <= '7' && s.p[i + 2] >= '0' && s.p[i + 2] <= '7') {
        *n += sc_utf8_encode(out + *n, (uint32_t)((c - '0') << 6 | (s.p[i + 1] - '0') << 3 | (s.p[i + 2] - '0')));
        return 3;
    }
    const char *k = c ? strchr(from, c) : NULL;
    if (c == '%' || c == '_') out[(*n)++] = '\\'; /* LIKE resolves these */
    out[(*n)++] = k ? to[k - from] : c;
    return 1;
}

struct sc_error *sc_p_unescape(struct sc_parser *p, const struct sc_tok *t, struct sc_str *ret) {
    struct sc_str s = sc_p_text(p, t);
    if (s.p[0] == 'r' || s.p[0] == 'R') {
        *ret = sc_str_sub(s, 2, s.n - 1);
        return NULL;
    }
    if (p->raw_strings) {
        *ret = sc_str_sub(s, 1, s.n - 1);
        return NULL;
    }
    char q = s.p[0], *out = sc_arena_alloc(p->a, s.n + 1); /* no escape gives more bytes than it has */
    SC_TRY_ALLOC(out);
    size_t n = 0;
    s = sc_str_sub(s, 1, s.n - 1);
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\\' && i + 1 < s.n) {
            i += escape(s, i + 1, out, &n);
        } else {
            if (s.p[i] != q || !p->adjacent_strings) out[n++] = s.p[i];
            if (s.p[i] == q) i++; /* doubled */
        }
    }
    *ret = (struct sc_str){out, n};
    return NULL;
}

struct sc_error *sc_p_string(struct sc_parser *p, struct sc_str *ret) {
    if (!sc_p_is_string(p, sc_p_tok(p))) return sc_p_unexpected(p);
    uint32_t from = p->at;
    size_t total = 0;
    for (; sc_p_is_string(p, sc_p_tok(p)); sc_p_next(p)) total += sc_p_tok(p)->stop - sc_p_tok(p)->start;
    if (p->at == from + 1) return sc_p_unescape(p, &p->v[from], ret);
    char *out = sc_arena_alloc(p->a, total);
    SC_TRY_ALLOC(out);
    *ret = (struct sc_str){out, 0};
    for (uint32_t i = from; i < p->at; i++) {
        struct sc_str s;
        SC_TRY(sc_p_unescape(p, &p->v[i], &s));
        if (s.n) memcpy(out + ret->n, s.p, s.n);
        ret->n += s.n;
    }
    return NULL;
}

/* ---- numbers ---- */

struct sc_error *sc_p_uint(struct sc_parser *p, uint64_t max, uint64_t *ret) {
    if (!sc_p_is(p, SC_TK_INT)) return sc_p_unexpected(p);
    struct sc_str s = sc_p_text(p, sc_p_tok(p));
    uint64_t v = 0;
    for (size_t i = 0; i < s.n; i++)
        if (__builtin_mul_overflow(v, 10, &v) || __builtin_add_overflow(v, (uint64_t)(s.p[i] - '0'), &v) || v > max)
            return sc_p_unexpected(p);
    *ret = v;
    sc_p_next(p);
    return NULL;
}

static struct sc_error *out_of_range(struct sc_parser *p, uint32_t from, struct sc_str s, const char *type, const char *min, const char *max) {
    return sc_error_at(SC_ERR(NUMERIC_LITERAL_RANGE, {"rawStrippedQualifier", SC_F(SC_STR_FMT, SC_STR_ARG(s))}, {"typeName", type},
                              {"minValue", min}, {"maxValue", max}), sc_p_place(p, from));
}

/* Digits with an optional point and exponent as a decimal of exactly that precision and scale. False when it needs more than 38. */
static bool decimal(struct sc_str s, bool negative, sc_i128 *ret, unsigned *precision, int *scale) {
    unsigned __int128 v = 0;
    int exponent = 0, after = 0;
    unsigned n = 0;
    bool point = false;
    size_t i = 0;
    for (; i < s.n && sc_lower(s.p[i]) != 'e'; i++) {
        if (s.p[i] == '.') {
            point = true;
            continue;
        }
        if (n || s.p[i] != '0') n++;
        if (n > SC_DECIMAL_MAX) return false;
        v = v * 10 + (unsigned)(s.p[i] - '0');
        after += point;
    }
    if (i < s.n) {
        bool down = s.p[i + 1] == '-';
        for (i += 1 + (down || s.p[i + 1] == '+'); i < s.n; i++)
            if (exponent < 1000) exponent = exponent * 10 + (s.p[i] - '0');
        if (down) exponent = -exponent;
    }
    for (*scale = after - exponent; *scale < 0 && n; ++*scale) {
        v *= 10;
        if (++n > SC_DECIMAL_MAX) return false;
    }
    *scale = SC_MAX(*scale, 0);
    *precision = SC_MAX(SC_MAX(n, (unsigned)*scale), 1u);
    *ret = negative ? -(sc_i128)v : (sc_i128)v;
    return *precision <= SC_DECIMAL_MAX;
}

static struct sc_error *decimal_literal(struct sc_parser *p, uint32_t from, struct sc_str s, bool negative, struct sc_ast_expr **ret) {
    sc_i128 v;
    unsigned precision;
    int scale;
    if (!decimal(s, negative, &v, &precision, &scale))
        return sc_error_at(SC_ERR(DECIMAL_PRECISION, {"precision", SC_F("%zu", s.n)}, {"maxPrecision", "38"}), sc_p_place(p, from));
    const struct sc_type *t = sc_type_decimal(p->a, precision, (unsigned)scale);
    SC_TRY_ALLOC(t);
    struct sc_value value = {0};
    if (sc_phys_of(t) == SC_P_I64) value.i = (int64_t)v;
    else value.i128 = v;
    return sc_p_literal(p, from, t, value, ret);
}

/* An integer without suffix takes the smallest of int, bigint and decimal that holds it. */
static struct sc_error *integer_literal(struct sc_parser *p, uint32_t from, struct sc_str s, enum sc_tk kind, bool negative,
                                        struct sc_ast_expr **ret) {
    static const struct {
        uint8_t type;
        int64_t max;
        const char *name, *min_text, *max_text;
    } kinds[] = {
        [SC_TK_INT] = {SC_T_LONG, INT64_MAX, "", "", ""},
        [SC_TK_BYTE] = {SC_T_BYTE, INT8_MAX, "tinyint", "-128", "127"},
        [SC_TK_SHORT] = {SC_T_SHORT, INT16_MAX, "smallint", "-32768", "32767"},
        [SC_TK_LONG] = {SC_T_LONG, INT64_MAX, "bigint", "-9223372036854775808", "9223372036854775807"},
    };
    uint64_t v = 0, max = (uint64_t)kinds[kind].max + negative;
    struct sc_str d = kind == SC_TK_INT ? s : sc_str_sub(s, 0, s.n - 1);
    for (size_t i = 0; i < d.n; i++) {
        if (!__builtin_mul_overflow(v, 10, &v) && !__builtin_add_overflow(v, (uint64_t)(d.p[i] - '0'), &v) && v <= max) continue;
        if (kind == SC_TK_INT) return decimal_literal(p, from, d, negative, ret);
        return out_of_range(p, from, d, kinds[kind].name, kinds[kind].min_text, kinds[kind].max_text);
    }
    uint8_t type = kinds[kind].type;
    if (kind == SC_TK_INT && v <= (uint64_t)INT32_MAX + negative) type = SC_T_INT;
    return sc_p_literal(p, from, sc_type_of(type), (struct sc_value){.i = negative ? (int64_t)(0 - v) : (int64_t)v}, ret);
}

static struct sc_error *floating_literal(struct sc_parser *p, uint32_t from, struct sc_str s, bool single, bool negative,
                                         struct sc_ast_expr **ret) {
    char *z = sc_arena_strndup(p->a, s.p, s.n);
    SC_TRY_ALLOC(z);
    double exact = strtod(z, NULL), v = single ? (double)strtof(z, NULL) : exact; /* LC_NUMERIC is C: the program never calls setlocale for it */
    if (exact > (single ? (double)__FLT_MAX__ : __DBL_MAX__))
        return out_of_range(p, from, s, single ? "float" : "double", single ? "-3.4028234663852886E+38" : "-1.7976931348623157E+308",
                            single ? "3.4028234663852886E+38" : "1.7976931348623157E+308");
    return sc_p_literal(p, from, sc_type_of(single ? SC_T_FLOAT : SC_T_DOUBLE), (struct sc_value){.f = negative ? -v : v}, ret);
}

struct sc_error *sc_p_number(struct sc_parser *p, bool negative, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    if (negative) sc_p_next(p);
    const struct sc_tok *t = sc_p_tok(p);
    struct sc_str s = sc_p_text(p, t);
    sc_p_next(p);
    switch (t->kind) {
    case SC_TK_DECIMAL:
        return decimal_literal(p, from, s, negative, ret);
    case SC_TK_BIGDECIMAL:
        return decimal_literal(p, from, sc_str_sub(s, 0, s.n - 2), negative, ret);
    case SC_TK_EXPONENT:
        return p->exact_exponents ? decimal_literal(p, from, s, negative, ret) : floating_literal(p, from, s, false, negative, ret);
    case SC_TK_DOUBLE:
    case SC_TK_FLOAT:
        return floating_literal(p, from, sc_str_sub(s, 0, s.n - 1), t->kind == SC_TK_FLOAT, negative, ret);
    default:
        return integer_literal(p, from, s, (enum sc_tk)t->kind, negative, ret);
    }
}

/* ---- typed literals ---- */

static struct sc_error *hex_literal(struct sc_parser *p, uint32_t from, struct sc_str s, struct sc_ast_expr **ret) {
    size_t odd = s.n % 2, n = (s.n + odd) / 2;
    char *out = sc_arena_alloc(p->a, n + 1);
    SC_TRY_ALLOC(out);
    for (size_t i = 0; i < n; i++) {
        uint32_t v;
        bool half = odd && !i; /* X'A' is X'0A' */
        if (!hex(s, half ? 0 : i * 2 - odd, half ? 1 : 2, &v))
            return sc_error_at(SC_ERR(INVALID_TYPED_LITERAL, {"valueType", "\"X\""}, {"value", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))}),
                               sc_p_place(p, from));
        out[i] = (char)v;
    }
    return sc_p_literal(p, from, sc_type_of(SC_T_BINARY), (struct sc_value){.s = {out, n}}, ret);
}

static bool has_zone(struct sc_str s) {
    int64_t us;
    return sc_parse_timestamp_ntz(s, false, &us) && !sc_parse_timestamp_ntz(s, true, &us);
}

struct sc_error *sc_p_typed_literal(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    *ret = NULL;
    if (sc_p_is_kw(p, SC_KW_INTERVAL) && sc_p_begins_interval(p)) return sc_p_interval(p, ret);
    const struct sc_tok *t = sc_p_tok(p);
    if (t->kind != SC_TK_WORD || !sc_p_is_string(p, sc_p_ahead(p, 1))) return NULL;
    enum sc_type_id type;
    struct sc_str s;
    sc_p_next(p);
    SC_TRY(sc_p_unescape(p, sc_p_tok(p), &s));
    sc_p_next(p);
    switch (t->kw) {
    case SC_KW_X: return hex_literal(p, from, s, ret);
    case SC_KW_DATE: type = SC_T_DATE; break;
    case SC_KW_TIME: type = SC_T_TIME; break;
    case SC_KW_TIMESTAMP: type = p->timestamp_ntz && !has_zone(s) ? SC_T_TIMESTAMP_NTZ : SC_T_TIMESTAMP; break;
    case SC_KW_TIMESTAMP_LTZ: type = SC_T_TIMESTAMP; break;
    case SC_KW_TIMESTAMP_NTZ: type = SC_T_TIMESTAMP_NTZ; break;
    default:
        return sc_error_at(SC_ERR(UNSUPPORTED_TYPED_LITERAL, {"unsupportedType", SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(sc_p_text(p, t)))},
                                  {"supportedTypes", "DATE, TIMESTAMP_NTZ, TIMESTAMP_LTZ, TIMESTAMP, INTERVAL, X and TIME"}),
                           sc_p_place(p, from));
    }
    SC_TRY(sc_p_node(p, SC_A_TYPED_TEXT, from, NULL, 0, ret));
    (*ret)->type = sc_type_of(type);
    (*ret)->value.s = s;
    return NULL;
}
