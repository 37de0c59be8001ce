#include "java_methods.h"

#include <math.h>

#include "roles/common/value/string/chars.h"
#include "roles/common/value/text.h"

#define RADIX_MAX 36

static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyz";

/* ---- results: each returns true, for `return put_…(…)` ---- */

static bool put_string(const struct sc_java_call *c, struct sc_str s) {
    sc_put_bytes(c->out, s.p, s.n);
    return true;
}

static bool put_boolean(const struct sc_java_call *c, bool value) {
    return put_string(c, value ? SC_STR("true") : SC_STR("false"));
}

static bool put_long(const struct sc_java_call *c, int64_t value) {
    char text[SC_TEXT_MAX];
    return put_string(c, (struct sc_str){text, sc_text_i64(text, value)});
}

/* In the type of the first argument, wrapping around. */
static bool put_integer(const struct sc_java_call *c, uint64_t bits) {
    return put_long(c, c->type == SC_T_INT ? (int32_t)bits : (int64_t)bits);
}

static bool put_real(const struct sc_java_call *c, double value, bool is_float) {
    char text[SC_TEXT_MAX];
    return put_string(c, (struct sc_str){text, is_float ? sc_text_f32(text, (float)value) : sc_text_f64(text, value)});
}

static bool put_digits(const struct sc_java_call *c, uint64_t value, unsigned radix) {
    char text[64];
    size_t at = sizeof text;
    do {
        text[--at] = digits[value % radix];
        value /= radix;
    } while (value);
    return put_string(c, (struct sc_str){text + at, sizeof text - at});
}

/* ---- Integer, Long, Float, Double and Boolean ---- */

static uint64_t magnitude_of(int64_t value) {
    return value < 0 ? -(uint64_t)value : (uint64_t)value;
}

static uint64_t unsigned_argument(const struct sc_java_call *c) {
    return c->type == SC_T_INT ? (uint32_t)c->args[0].i : (uint64_t)c->args[0].i;
}

/* variant: the width in bits. */
static bool parse_integer(const struct sc_java_call *c) {
    struct sc_str s = c->args[0].s;
    int64_t radix = c->n_args > 1 ? c->args[1].i : 10;
    bool negative = s.n && s.p[0] == '-';
    size_t at = negative || (s.n && s.p[0] == '+');
    sc_i128 most = ((sc_i128)1 << (c->method->variant - 1)) - !negative;
    sc_i128 value = 0;
    if (at == s.n || radix < 2 || radix > RADIX_MAX)
        return false;
    for (; at < s.n; at++) {
        const char *digit = memchr(digits, sc_lower(s.p[at]), (size_t)radix);
        if (!digit)
            return false;
        value = value * radix + (digit - digits);
        if (value > most)
            return false;
    }
    return put_long(c, (int64_t)(negative ? -value : value));
}

/* variant: the width in bits. */
static bool parse_real(const struct sc_java_call *c) {
    struct sc_str s = sc_str_trim(c->args[0].s);
    struct sc_str word = s.n && (s.p[0] == '+' || s.p[0] == '-') ? sc_str_sub(s, 1, s.n) : s;
    double value = 0;
    if (!word.n || !sc_parse_f64(s, &value))
        return false;
    /* CAST accepts more spellings, such as "inf". */
    bool is_word = sc_lower(word.p[0]) == 'i' || sc_lower(word.p[0]) == 'n';
    if (is_word && !sc_str_eqc(word, "Infinity") && !sc_str_eqc(word, "NaN"))
        return false;
    return put_real(c, value, c->method->variant == 32);
}

static bool parse_boolean(const struct sc_java_call *c) {
    return put_boolean(c, sc_str_ieqc(c->args[0].s, "true"));
}

/* variant: the radix. */
static bool to_unsigned_string(const struct sc_java_call *c) {
    return put_digits(c, unsigned_argument(c), (unsigned)c->method->variant);
}

static bool to_string_in_radix(const struct sc_java_call *c) {
    int64_t radix = c->args[1].i;
    if (c->args[0].i < 0)
        sc_put_u8(c->out, '-');
    return put_digits(c, magnitude_of(c->args[0].i), radix >= 2 && radix <= RADIX_MAX ? (unsigned)radix : 10);
}

static bool bit_count(const struct sc_java_call *c) {
    return put_long(c, __builtin_popcountll(unsigned_argument(c)));
}

/* ---- Math: NaN and infinities where SQL's functions return NULL or raise an error ---- */

enum { CEIL, FLOOR, LOG, LOG10, LOG1P };

static bool of_double(const struct sc_java_call *c) {
    static double (*const functions[])(double) = {
        [CEIL] = ceil, [FLOOR] = floor, [LOG] = log, [LOG10] = log10, [LOG1P] = log1p};
    return put_real(c, functions[c->method->variant](c->args[0].f), false);
}

static bool absolute(const struct sc_java_call *c) {
    if (c->type == SC_T_FLOAT || c->type == SC_T_DOUBLE)
        return put_real(c, fabs(c->args[0].f), c->type == SC_T_FLOAT);
    return put_integer(c, magnitude_of(c->args[0].i));
}

/* variant: 1 for max, 0 for min. -0.0 is less than 0.0. */
static bool extreme(const struct sc_java_call *c) {
    if (c->type == SC_T_INT || c->type == SC_T_LONG)
        return put_long(c, c->args[(c->args[0].i < c->args[1].i) == (c->method->variant != 0)].i);
    double x = c->args[0].f;
    double y = c->args[1].f;
    bool first_is_less = x == y ? signbit(x) != 0 : x < y;
    double result = first_is_less == (c->method->variant != 0) ? y : x;
    return put_real(c, isnan(x) || isnan(y) ? (double)NAN : result, c->type == SC_T_FLOAT);
}

/* Halves round up; the result saturates. */
static bool round_half_up(const struct sc_java_call *c) {
    double x = c->args[0].f;
    int64_t most = c->type == SC_T_FLOAT ? INT32_MAX : INT64_MAX;
    double rounded = x - floor(x) >= 0.5 ? floor(x) + 1 : floor(x);
    if (isnan(x))
        return put_long(c, 0);
    if (fabs(rounded) > (double)most || fabs(rounded) >= 0x1p63)
        return put_long(c, x > 0 ? most : -most - 1);
    return put_long(c, (int64_t)rounded);
}

/* variant: 1 for floorMod, 0 for floorDiv. */
static bool floor_division(const struct sc_java_call *c) {
    sc_i128 x = c->args[0].i;
    sc_i128 y = c->args[1].i;
    if (!y)
        return false;
    sc_i128 quotient = x / y - (x % y != 0 && (x < 0) != (y < 0));
    return put_integer(c, (uint64_t)(c->method->variant ? x - quotient * y : quotient));
}

/* ---- strings ---- */

static bool identity(const struct sc_java_call *c) {
    return put_string(c, c->args[0].s);
}

static bool quote_pattern(const struct sc_java_call *c) {
    struct sc_str s = c->args[0].s;
    put_string(c, SC_STR("\\Q"));
    for (size_t i = 0; i < s.n; i++) {
        sc_put_u8(c->out, (uint8_t)s.p[i]);
        if (i && s.p[i] == 'E' && s.p[i - 1] == '\\')
            put_string(c, SC_STR("\\\\E\\Q"));
    }
    return put_string(c, SC_STR("\\E"));
}

/* variant: 1 negates. */
static bool is_empty(const struct sc_java_call *c) {
    return put_boolean(c, (c->args[0].s.n == 0) != (c->method->variant != 0));
}

/* Character.isWhitespace, which excludes the non-breaking spaces. */
static bool is_whitespace(uint32_t c) {
    return (c >= '\t' && c <= '\r') || (c >= 0x1c && c <= ' ') || c == 0x1680 ||
           (c >= 0x2000 && c <= 0x200a && c != 0x2007) || c == 0x2028 || c == 0x2029 || c == 0x205f || c == 0x3000;
}

/* variant: 1 negates. */
static bool is_blank(const struct sc_java_call *c) {
    bool blank = true;
    for (struct sc_str s = c->args[0].s; blank && s.n;)
        blank = is_whitespace(sc_next_char(&s));
    return put_boolean(c, blank != (c->method->variant != 0));
}

static bool reverse(const struct sc_java_call *c) {
    struct sc_str s = c->args[0].s;
    while (s.n) {
        size_t from = s.n - 1;
        while (from && ((unsigned char)s.p[from] & 0xc0) == 0x80)
            from--;
        put_string(c, sc_str_sub(s, from, s.n));
        s.n = from;
    }
    return true;
}

/* ---- lookup ---- */

static const struct sc_java_method methods[] = {
#define SC_JAVA_METHOD(class_name, name, parameters, run, variant, of_null) \
    {class_name, name, parameters, run, variant, of_null},
#include "java_methods.def"
#undef SC_JAVA_METHOD
};

static bool has_type(char letter, const struct sc_type *t) {
    switch (letter) {
    case 's':
        return sc_type_is_string(t);
    case 'b':
        return t->id == SC_T_BOOLEAN;
    case 'i':
        return t->id == SC_T_INT;
    case 'l':
        return t->id == SC_T_LONG;
    case 'd':
        return t->id == SC_T_DOUBLE;
    case 'I':
        return t->id == SC_T_INT || t->id == SC_T_LONG;
    case 'F':
        return t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE;
    default:
        return t->id >= SC_T_BYTE && t->id <= SC_T_DOUBLE;
    }
}

bool sc_java_accepts(const char *parameters, const struct sc_expr *const *args, uint32_t n_args) {
    if (strlen(parameters) != n_args)
        return false;
    for (uint32_t i = 0; i < n_args; i++) {
        if (!has_type(parameters[i], args[i]->type))
            return false;
        if (strchr("IFn", parameters[i]) && args[i]->type->id != args[0]->type->id)
            return false;
    }
    return true;
}

const struct sc_java_method *sc_java_find(struct sc_str class_name, struct sc_str name,
                                          const struct sc_expr *const *args, uint32_t n_args) {
    for (size_t i = 0; i < SC_COUNTOF(methods); i++) {
        const struct sc_java_method *m = &methods[i];
        if (sc_str_eqc(class_name, m->class_name) && sc_str_eqc(name, m->name) &&
            sc_java_accepts(m->parameters, args, n_args))
            return m;
    }
    return NULL;
}

bool sc_java_has_class(struct sc_str class_name) {
    for (size_t i = 0; i < SC_COUNTOF(methods); i++)
        if (sc_str_eqc(class_name, methods[i].class_name))
            return true;
    return false;
}
