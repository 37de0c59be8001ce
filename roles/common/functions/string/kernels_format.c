/* Text by templates: format_string as java.util.Formatter, format_number as java.text.DecimalFormat, to_char and to_number by the patterns of
 * Spark (0 9 . D , G $ S MI PR). */
#include <float.h>
#include <math.h>

#include "base/buf.h"
#include "base/utf8.h"
#include "decimal_format.h"
#include "roles/common/serde/print.h"
#include "roles/common/value/digits.h"
#include "roles/common/value/string/chars.h"
#include "roles/common/value/string/unicode.h"
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/template.h"
#include "roles/common/value/text.h"
#include "roles/common/value/value_text.h"

#define WIDTH_MAX 10000u
#define NUMBER_BYTES 640 /* 309 digits, 300 decimal places, and the rest */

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

/* Width and precision count UTF-16 units. Half a character is a question mark. */
static void put_text(struct sc_buf *b, const struct spec *s, struct sc_str text) {
    const size_t most = s->precision >= 0 ? (size_t)s->precision : s->width;
    size_t n = 0, end = 0;
    for (size_t bytes; end < text.n && n < most; end += bytes) {
        bytes = sc_char_bytes(text.p + end, text.p + text.n);
        n += 1 + (bytes == 4);
    }
    const bool has_half = s->precision >= 0 && n > most;
    if (s->precision >= 0) text.n = has_half ? end - 4 : end;
    const size_t fill = s->width - SC_MIN(s->width, n - has_half);
    if (!s->left) put_n(b, ' ', fill);
    for (size_t i = 0; i < text.n; i++) sc_put_u8(b, (uint8_t)(s->upper ? sc_upper(text.p[i]) : text.p[i]));
    put_n(b, '?', has_half);
    if (s->left) put_n(b, ' ', fill);
}

struct case_local {
    struct sc_local base;
    struct sc_case_map *map;
};
static void free_case(struct sc_local *l) {
    sc_case_map_close(((struct case_local *)l)->map);
    free(l);
}

static struct sc_error *put_string(struct sc_call *c, struct sc_buf *b, const struct spec *s, struct sc_str text) {
    SC_TRY(sc_utf8_repair_string(c->heap, &text));
    if (s->upper && sc_chars(text) != text.n) {
        char *upper;
        if (!*c->local) {
            SC_TRY_ALLOC(*c->local = calloc(1, sizeof(struct case_local)));
            (*c->local)->free = free_case;
        }
        struct case_local *l = (struct case_local *)*c->local;
        if (!l->map) SC_TRY(sc_case_map_open(SC_CASE_UPPER, NULL, &l->map));
        SC_TRY(sc_case_map(l->map, c->heap, text, &upper, &text.n));
        text.p = upper;
    }
    put_text(b, s, text);
    return NULL;
}

static double real_at(const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row);
    if (v->phys == SC_P_F32) return (double)((const float *)p)[at];
    if (v->phys == SC_P_F64) return ((const double *)p)[at];
    return sc_decimal_to_f64(sc_int_at(p, v->phys, at), v->type->id == SC_T_DECIMAL ? v->type->scale : 0);
}

/* %f, %e or %g. */
static void real_text(char out[static NUMBER_BYTES], const struct sc_vec *v, uint32_t row, char kind, int precision) {
    struct sc_digits x = v->type->id == SC_T_DECIMAL ? sc_digits_of_decimal(sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row)), v->type->scale)
                                                     : sc_digits_of_double(real_at(v, row));
    const int kept = kind == 'f' ? x.point + precision : kind == 'e' ? precision + 1 : SC_MAX(precision, 1);
    sc_digits_round(&x, kept, SC_HALF_UP);
    const int exponent = x.n ? x.point - 1 : 0;
    const bool is_scientific = kind == 'e' || (kind == 'g' && (exponent < -4 || exponent >= kept));
    const int point = is_scientific ? 1 : exponent + 1, end = kind == 'f' ? point + precision : kept;
    if (x.is_negative) *out++ = '-';
    for (int i = SC_MIN(point - 1, 0); i < end; i++) {
        if (i == point) *out++ = '.';
        *out++ = sc_digits_at(&x, i);
    }
    *out = 0;
    if (is_scientific) snprintf(out, 16, "e%+03d", exponent);
}

/* %a, which has at least one digit after the point, and no plus in its exponent. */
static void hexadecimal_text(char out[static NUMBER_BYTES], double x, int precision) {
    char text[NUMBER_BYTES];
    const int shift = precision >= 0 && fpclassify(x) == FP_SUBNORMAL ? DBL_MANT_DIG : 0; /* rounding normalizes it */
    snprintf(text, sizeof text, "%#.*a", precision ? SC_MIN(precision, 300) : 1, ldexp(x, shift));
    char *first = strchr(text, 'x') + 1, *exponent = strchr(text, 'p');
    const bool has_carry = *first == '2'; /* all other digits are 0 then */
    if (has_carry) *first = '1';
    snprintf(out, NUMBER_BYTES, "%.*s%sp%ld", (int)(exponent - text), text, exponent[-1] == '.' ? "0" : "", strtol(exponent + 1, NULL, 10) + has_carry - shift);
}

/* Spark prints the address of an array, map or struct. Here it is the value, with timestamps in UTC. */
static struct sc_error *put_nested(struct sc_buf *b, const struct spec *s, const struct sc_vec *v, uint32_t row) {
    struct sc_buf text = {0};
    struct sc_error *e = sc_value_print(&text, v, row, NULL, SC_PRINT_CAST);
    if (!e) put_text(b, s, (struct sc_str){(const char *)text.p, text.n});
    sc_buf_free(&text);
    return e;
}

/* Dates, timestamps and intervals are the numbers here that they are in Spark's memory: days, microseconds, months. */
static bool is_moment(const struct sc_type *t) {
    return t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ || t->id == SC_T_INTERVAL_YM || t->id == SC_T_INTERVAL_DT;
}

static struct sc_error *put_spec(struct sc_call *c, uint32_t row, struct sc_buf *b, struct spec *s, struct sc_str shown) {
    const struct sc_vec *v = &c->args[s->arg];
    char text[NUMBER_BYTES];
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
            return put_string(c, b, s, sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]));
        else if (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT)
            return put_nested(b, s, v, row);
        else
            put_text(b, s, (struct sc_str){text, sc_value_text_scientific(text, v, is_moment(v->type) ? sc_type_of(SC_T_LONG) : v->type, row, NULL, false)});
        return NULL;
    case 'b':
        put_text(b, s, !null && (v->type->id != SC_T_BOOLEAN || ((const uint8_t *)sc_vec_values(v))[sc_vec_index(v, row)]) ? SC_STR("true") : SC_STR("false"));
        return NULL;
    case 'c':
        if (!whole) break;
        put_text(b, s, (struct sc_str){text, sc_utf8_encode(text, (uint32_t)sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row)))});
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
    case 'a':
    case 'f':
    case 'e':
    case 'g':
        if (!real) break;
        if (!isfinite(real_at(v, row))) return put_not_finite(b, *s, real_at(v, row)), NULL;
        if (kind == 'a') hexadecimal_text(text, real_at(v, row), s->precision);
        else real_text(text, v, row, kind, precision);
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

static struct sc_error *format_number(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    const struct sc_vec *v = &c->args[0];
    bool by_text = c->args[1].phys == SC_P_STR;
    int32_t places = by_text ? 0 : SC_ARG(c, int32_t, 1, i);
    if (places < 0) {
        sc_call_null(c, i);
        return NULL;
    }
    const struct sc_decimal_format f = by_text && sc_arg_str(c, 1, i).n ? sc_decimal_format_read(sc_arg_str(c, 1, i)) : sc_decimal_format_of_places(places);
    if (v->phys == SC_P_F32 || v->phys == SC_P_F64) sc_decimal_format_double(&f, real_at(v, i), b);
    else sc_decimal_format_decimal(&f, sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, i)), v->type->scale, b);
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
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(FORMAT_MISMATCH, {"inputType", "\"STRING\""}, {"input", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))},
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
