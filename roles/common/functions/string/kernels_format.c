/* Text by templates: format_string as java.util.Formatter, format_number as java.text.DecimalFormat, to_char and to_number by the patterns of
 * Spark (0 9 . D , G $ S MI PR). */
#include <math.h>

#include "base/buf.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/template.h"
#include "roles/common/value/text.h"
#include "roles/common/value/value_text.h"

#define WIDTH_MAX 10000u

static void put_n(struct sc_buf *b, char c, size_t n) {
    while (n-- > 0) sc_put_u8(b, (uint8_t)c);
}

/* ---- format_string ---- */

struct spec {
    bool left, plus, blank, zero, group, bracket, alternate, upper;
    uint32_t arg, width;
    int precision;
    char conversion;
};

static struct sc_error *bad_format(const struct sc_call *c, struct sc_str spec, const char *why) {
    return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Format specifier '" SC_STR_FMT "'", SC_STR_ARG(spec))}, {"reason", why}), c->e->at);
}

static uint32_t digits(const char **p, const char *end) {
    uint32_t n = 0;
    for (; *p < end && **p >= '0' && **p <= '9'; (*p)++) n = SC_MIN(n * 10 + (uint32_t)(**p - '0'), WIDTH_MAX);
    return n;
}

/* A number's digits with sign, grouping, brackets and zeros. */
static void put_number(struct sc_buf *b, const struct spec *s, const char *text) {
    bool negative = *text == '-';
    text += negative;
    size_t whole = strcspn(text, ".eE"), n = strlen(text), commas = s->group && whole ? (whole - 1) / 3 : 0;
    size_t all = n + commas + (negative && s->bracket ? 2 : negative || s->plus || s->blank);
    size_t fill = s->width > all ? s->width - all : 0;
    if (fill && !s->left && !s->zero) put_n(b, ' ', fill);
    if (negative || s->plus || s->blank) sc_put_u8(b, negative ? s->bracket ? '(' : '-' : s->plus ? '+' : ' ');
    if (s->zero) put_n(b, '0', fill);
    for (size_t i = 0; i < n; i++) {
        if (commas && i && i < whole && (whole - i) % 3 == 0) sc_put_u8(b, ',');
        sc_put_u8(b, (uint8_t)(s->upper ? sc_upper(text[i]) : text[i]));
    }
    if (negative && s->bracket) sc_put_u8(b, ')');
    if (fill && s->left) put_n(b, ' ', fill);
}

/* As Java. printf would show the sign of a NaN, which depends on the processor that computed it. */
static void put_not_finite(struct sc_buf *b, struct spec s, double x) {
    s.zero = s.group = false;
    if (isnan(x)) s.plus = s.blank = false;
    put_number(b, &s, isnan(x) ? "NaN" : x < 0 ? "-Infinity" : "Infinity");
}

static void put_text(struct sc_buf *b, const struct spec *s, struct sc_str text) {
    if (s->precision >= 0) text.n = sc_skip_chars(text, s->precision);
    size_t n = sc_chars(text), fill = s->width > n ? s->width - n : 0;
    if (!s->left) put_n(b, ' ', fill);
    for (size_t i = 0; i < text.n; i++) sc_put_u8(b, (uint8_t)(s->upper ? sc_upper(text.p[i]) : text.p[i]));
    if (s->left) put_n(b, ' ', fill);
}

static double real_at(const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row);
    if (v->phys == SC_P_F32) return (double)((const float *)p)[at];
    if (v->phys == SC_P_F64) return ((const double *)p)[at];
    return sc_decimal_to_f64(sc_int_at(p, v->phys, at), v->type->id == SC_T_DECIMAL ? v->type->scale : 0);
}

/* Rounded half up from the digits that the number is written with. */
static size_t fixed(char *out, size_t cap, const struct sc_vec *v, uint32_t row, int precision) {
    char text[SC_TEXT_MAX];
    bool overflow = false;
    sc_i128 d;
    double x = real_at(v, row);
    size_t n = sc_value_text(text, v, v->type, row, NULL, false);
    if (precision <= 30 && isfinite(x) && sc_parse_decimal((struct sc_str){text, n}, SC_DECIMAL_MAX, (unsigned)precision, &d, &overflow)) {
        n = sc_text_decimal(out, d, (unsigned)precision);
        out[n] = 0;
        return n;
    }
    return (size_t)snprintf(out, cap, "%.*f", precision, x);
}

/* Dates, timestamps and intervals are the numbers here that they are in Spark's memory: days, microseconds, months. */
static bool is_moment(const struct sc_type *t) {
    return t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ || t->id == SC_T_INTERVAL_YM || t->id == SC_T_INTERVAL_DT;
}

static struct sc_error *put_spec(struct sc_call *c, uint32_t row, struct sc_buf *b, struct spec *s, struct sc_str shown) {
    const struct sc_vec *v = &c->args[s->arg];
    char text[512];
    bool null = sc_vec_is_null(v, row), real = v->phys == SC_P_F32 || v->phys == SC_P_F64 || v->type->id == SC_T_DECIMAL, whole = sc_type_is_integral(v->type) || is_moment(v->type);
    s->upper = s->conversion >= 'A' && s->conversion <= 'Z';
    char kind = sc_lower(s->conversion);
    int precision = s->precision < 0 ? 6 : SC_MIN(s->precision, 300);
    if (null && kind != 'b') {
        put_text(b, s, SC_STR("null"));
        return NULL;
    }
    switch (kind) {
    case 's':
        if (v->phys == SC_P_STR)
            put_text(b, s, sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]));
        else if (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT)
            return bad_format(c, shown, "arrays, maps and structs must be cast to string first");
        else
            put_text(b, s, (struct sc_str){text, sc_value_text_scientific(text, v, is_moment(v->type) ? sc_type_of(SC_T_LONG) : v->type, row, NULL, false)});
        return NULL;
    case 'b':
        put_text(b, s, !null && (v->type->id != SC_T_BOOLEAN || ((const uint8_t *)sc_vec_values(v))[sc_vec_index(v, row)]) ? SC_STR("true") : SC_STR("false"));
        return NULL;
    case 'c':
        if (!whole) break;
        put_text(b, s, (struct sc_str){text, sc_put_char(text, (uint32_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row)))});
        return NULL;
    case 'd':
    case 'x':
    case 'o': {
        if (!whole) break;
        int64_t x = (int64_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row));
        uint64_t bits = v->phys == SC_P_I64 ? (uint64_t)x : (uint64_t)x & ((UINT64_C(1) << 8 * sc_phys_size((enum sc_phys)v->phys)) - 1);
        if (kind == 'd')
            snprintf(text, sizeof text, "%" PRId64, x);
        else
            snprintf(text, sizeof text, kind == 'x' ? s->alternate ? "0x%" PRIx64 : "%" PRIx64 : s->alternate ? "0%" PRIo64 : "%" PRIo64, bits);
        put_number(b, s, text);
        return NULL;
    }
    case 'f':
    case 'e':
    case 'g':
        if (!real) break;
        if (!isfinite(real_at(v, row))) return put_not_finite(b, *s, real_at(v, row)), NULL;
        if (kind == 'f')
            (void)fixed(text, sizeof text, v, row, precision);
        else if (kind == 'e')
            snprintf(text, sizeof text, "%.*e", precision, real_at(v, row));
        else /* Java: fixed from 10^-4 on and below 10^precision, with all digits */
            snprintf(text, sizeof text, fabs(real_at(v, row)) >= 1e-4 && fabs(real_at(v, row)) < pow(10, SC_MAX(precision, 1)) ? "%#.*g" : "%.*e",
                     fabs(real_at(v, row)) >= 1e-4 && fabs(real_at(v, row)) < pow(10, SC_MAX(precision, 1)) ? SC_MAX(precision, 1) : SC_MAX(precision, 1) - 1, real_at(v, row));
        put_number(b, s, text);
        return NULL;
    default: return bad_format(c, shown, "the conversion is unknown");
    }
    return bad_format(c, shown, "it does not match the type of its argument");
}

static struct sc_error *format_string(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    if (sc_vec_is_null(&c->args[0], i)) {
        sc_call_null(c, i);
        return NULL;
    }
    struct sc_str f = sc_arg_str(c, 0, i);
    uint32_t next = 1, last = 0;
    for (const char *p = f.p, *end = f.p + f.n; p < end;) {
        if (*p != '%') {
            sc_put_u8(b, (uint8_t)*p++);
            continue;
        }
        const char *from = p++, *mark = p;
        struct spec s = {.precision = -1};
        uint32_t index = digits(&p, end);
        bool given = p < end && *p == '$' && p > mark;
        if (given)
            p++;
        else
            p = mark;
        if (given && !index) return sc_error_at(SC_ERR(ZERO_INDEX, {"parameter", "`strfmt`"}, {"functionName", "`format_string`"}), c->e->at);
        bool previous = p < end && *p == '<';
        p += previous;
        for (; p < end && strchr("-#+ 0,(", *p); p++) {
            s.left |= *p == '-';
            s.alternate |= *p == '#';
            s.plus |= *p == '+';
            s.blank |= *p == ' ';
            s.zero |= *p == '0';
            s.group |= *p == ',';
            s.bracket |= *p == '(';
        }
        s.width = digits(&p, end);
        if (p < end && *p == '.') {
            p++;
            s.precision = (int)digits(&p, end);
        }
        s.conversion = p < end ? *p++ : 0;
        struct sc_str shown = {from, (size_t)(p - from)};
        if (s.conversion == '%' || s.conversion == 'n') {
            s.precision = -1;
            put_text(b, &s, s.conversion == '%' ? SC_STR("%") : SC_STR("\n"));
            continue;
        }
        s.arg = given ? index : previous ? last : next;
        if (!given && !previous) next++;
        last = s.arg;
        if (!s.arg || s.arg >= c->n_args) return bad_format(c, shown, "its argument is missing");
        SC_TRY(put_spec(c, i, b, &s, shown));
    }
    return NULL;
}
SC_TEXTS(k_format_string, format_string)

/* ---- format_number ---- */

/* #,##0.00 with text around it. */
struct pattern {
    struct sc_str before, after;
    uint32_t min_whole, group, min_fraction, max_fraction;
    bool percent;
};

static struct pattern read_pattern(struct sc_str s) {
    struct pattern p = {0};
    size_t from = 0, to, comma = SIZE_MAX;
    bool fraction = false;
    while (from < s.n && !strchr("#0,.", s.p[from])) from++;
    for (to = from; to < s.n && strchr("#0,.", s.p[to]); to++) {
        char x = s.p[to];
        if (x == '.') fraction = true;
        else if (x == ',') comma = to;
        else if (fraction) p.max_fraction++, p.min_fraction += x == '0';
        else p.min_whole += x == '0';
        if (x != '.' && x != ',' && !fraction && comma != SIZE_MAX) p.group = (uint32_t)(to - comma);
    }
    p.before = sc_str_sub(s, 0, from);
    p.after = sc_str_sub(s, to, s.n);
    p.percent = (p.after.n && memchr(p.after.p, '%', p.after.n)) || (p.before.n && memchr(p.before.p, '%', p.before.n));
    return p;
}

static struct sc_error *format_number(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    const struct sc_vec *v = &c->args[0];
    bool by_text = c->args[1].phys == SC_P_STR;
    int64_t places = by_text ? 0 : SC_ARG(c, int32_t, 1, i);
    if (places < 0) {
        sc_call_null(c, i);
        return NULL;
    }
    struct pattern p = {.min_whole = 1, .group = 3, .min_fraction = (uint32_t)SC_MIN(places, 300), .max_fraction = (uint32_t)SC_MIN(places, 300)};
    if (by_text) p = sc_arg_str(c, 1, i).n ? read_pattern(sc_arg_str(c, 1, i)) : (struct pattern){.min_whole = 1, .group = 3};
    char text[700];
    double x = real_at(v, i) * (p.percent ? 100 : 1);
    if (v->phys == SC_P_F32 || v->phys == SC_P_F64 || p.percent) { /* halves to even, by the exact value */
        if (!isfinite(x)) {
            const char *s = isnan(x) ? "NaN" : x > 0 ? "\xe2\x88\x9e" : "-\xe2\x88\x9e";
            sc_put_bytes(b, s, strlen(s));
            return NULL;
        }
        snprintf(text, sizeof text, "%.*f", (int)p.max_fraction, x);
    } else {
        sc_i128 d = sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, i));
        uint32_t scale = v->type->id == SC_T_DECIMAL ? v->type->scale : 0, drop = scale > p.max_fraction ? scale - p.max_fraction : 0;
        sc_i128 by = sc_pow10[drop], q = d / by, r = d % by;
        if (r < 0) r = -r;
        if (r > by - r || (r == by - r && drop && (q & 1))) q += d < 0 ? -1 : 1;
        size_t n = sc_text_decimal(text, q, scale - drop);
        text[n] = 0;
    }
    bool negative = signbit(x); /* what is rounded to nothing keeps its sign */
    const char *whole = text + (text[0] == '-'), *dot = strchr(whole, '.'), *fraction = dot ? dot + 1 : "";
    size_t n = dot ? (size_t)(dot - whole) : strlen(whole), f = strlen(fraction);
    while (n && *whole == '0') whole++, n--;
    while (f > p.min_fraction && fraction[f - 1] == '0') f--;
    if (negative) sc_put_u8(b, '-');
    sc_put_bytes(b, p.before.p, p.before.n);
    for (size_t k = SC_MAX(n, p.min_whole); k > 0; k--) {
        sc_put_u8(b, k > n ? '0' : (uint8_t)whole[n - k]);
        if (p.group && k > 1 && (k - 1) % p.group == 0) sc_put_u8(b, ',');
    }
    if (!n && !p.min_whole && !f) sc_put_u8(b, '0');
    if (f || p.min_fraction) sc_put_u8(b, '.');
    sc_put_bytes(b, fraction, f);
    for (; f < p.min_fraction; f++) sc_put_u8(b, '0');
    sc_put_bytes(b, p.after.p, p.after.n);
    return NULL;
}
SC_TEXTS(k_format_number, format_number)

/* ---- to_number, to_char ---- */

static struct sc_error *prepare_template(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)env;
    struct sc_template *t = SC_NEW(a, struct sc_template);
    SC_TRY_ALLOC(t);
    *ret = t;
    if (e->args[1]->kind != SC_X_LITERAL) return SC_ERR(INTERNAL_ERROR, {"message", "A number format is not a constant."});
    return e->args[1]->value->null ? NULL : sc_template_read(e->args[1]->value->s, t);
}

static struct sc_error *k_to_number(struct sc_call *c) {
    const struct sc_template *t = c->state;
    SC_EACH(c, i) {
        sc_i128 v;
        struct sc_str s = sc_arg_str(c, 0, i);
        if (!sc_template_parse(t, s, &v))
            SC_TRY(sc_call_fail(c, i, SC_ERR(FORMAT_MISMATCH, {"inputType", "\"STRING\""}, {"input", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))},
                                             {"format", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(t->text))})));
        else if (c->e->phys == SC_P_I64)
            ((int64_t *)c->out)[i] = (int64_t)v;
        else
            ((sc_i128 *)c->out)[i] = v;
    }
    return NULL;
}

static struct sc_error *to_char(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    sc_template_write(c->state, sc_int_at(c->args[0].data, c->args[0].phys, i & c->mask[0]), c->e->args[0]->type->scale, b);
    return NULL;
}
SC_TEXTS(k_to_char, to_char)

#define F(id, k) {.fn = SC_F_##id, .run = k, .flags = SC_K_NULLS}
static const struct sc_kernel sc_kernels_format_table[] = {
    F(FORMAT_STRING, k_format_string), {.fn = SC_F_FORMAT_NUMBER, .run = k_format_number},
    {SC_F_TO_NUMBER, 0, {SC_M_STR, SC_M_STR}, SC_M(DECIMAL), k_to_number, .prepare = prepare_template},
    {SC_F_TO_CHAR, 0, {SC_M(DECIMAL), SC_M_STR}, SC_M_STR, k_to_char, .prepare = prepare_template},
};
SC_KERNELS(sc_kernels_format);
