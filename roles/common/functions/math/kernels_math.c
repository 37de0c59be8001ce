/* Real functions, and rounding of every kind of number. */
#include <math.h>

#include "base/calendar.h"
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/digits.h"
#include "roles/common/value/saturate.h"
#include "roles/common/value/text.h"

/* NULL: the row becomes null, in every mode. */
static struct sc_error *to_null(const struct sc_call *c, uint32_t i) {
    (void)c;
    (void)i;
    return NULL;
}

/* The exponential as Java's StrictMath defines it, by the method of fdlibm's e_exp: x = k ln 2 + r, and e^r from a rational
 * approximation. The C library's is closer at times: then the last digit would differ from Spark's. */
static inline double strict_exp(double x) {
    static const double p[] = {1.66666666666666019037e-01, -2.77777777770155933842e-03, 6.61375632143793436117e-05, -1.65339022054652515390e-06,
                               4.13813679705723846039e-08};
    const double ln2_high = 6.93147180369123816490e-01, ln2_low = 1.90821492927058770002e-10, per_ln2 = 1.44269504088896338700e+00;
    double high = x, low = 0;
    int k = 0;
    if (!(fabs(x) < 700) || fabs(x) < 0x1p-28) return exp(x); /* near the ends of the range, and where it is 1 + x */
    if (fabs(x) > 0.34657359027997264) { /* ln 2 / 2 */
        k = fabs(x) < 1.0397207708399179 ? (x < 0 ? -1 : 1) : (int)(per_ln2 * x + (x < 0 ? -0.5 : 0.5));
        high = x - k * ln2_high;
        low = k * ln2_low;
        x = high - low;
    }
    double t = x * x, c = x - t * (p[0] + t * (p[1] + t * (p[2] + t * (p[3] + t * p[4]))));
    if (!k) return 1 - ((x * c) / (c - 2) - x);
    return ldexp(1 - ((low - (x * c) / (2 - c)) - high), k);
}

#define REAL(name, call, bad)                                       \
    static inline int32_t f_##name(double x, double *r) {           \
        *r = call(x);                                               \
        return (bad) ? -1 : 0;                                      \
    }                                                               \
    SC_UNARY(k_##name, double, double, int32_t, f_##name, to_null)
REAL(sqrt, sqrt, false)
REAL(exp, strict_exp, false)
REAL(ln, log, x <= 0)
REAL(log10, log10, x <= 0)
#undef REAL

static inline int32_t f_pow(double x, double y, double *r) {
    *r = fabs(x) == 1 && !isfinite(y) ? (double)NAN : pow(x, y); /* C has 1 there, unlike Java */
    return 0;
}
SC_BINARY(k_pow, double, double, double, int32_t, f_pow, to_null)

/* ---- rounding ---- */

enum way { HALF_UP, HALF_EVEN, UP, DOWN };

static enum way way_of(const struct sc_expr *e) { return e->fn == SC_F_ROUND ? HALF_UP : e->fn == SC_F_BROUND ? HALF_EVEN : e->fn == SC_F_CEIL ? UP : DOWN; }

static sc_i128 divide(sc_i128 v, sc_i128 p, enum way way) {
    sc_i128 q = v / p, r = v % p;
    if (way == UP) return q + (r > 0);
    if (way == DOWN) return q - (r < 0);
    if (r < 0) r = -r;
    bool away = way == HALF_EVEN && r == p - r ? q & 1 : r >= p - r;
    return away ? (v < 0 ? q - 1 : q + 1) : q;
}

/* v has `from` decimal places; the result keeps `places` of them (less than 0: zeros before the point) and is written with
 * `to`. False when it does not fit. */
static bool round_decimal(sc_i128 v, int from, int places, int to, unsigned precision, enum way way, sc_i128 *ret) {
    if (places < from) {
        if (from - places > SC_DECIMAL_MAX)
            v = way == UP ? v > 0 : way == DOWN ? -(v < 0) : 0;
        else
            v = divide(v, sc_pow10[from - places], way);
        from = places;
    }
    if (to - from > SC_DECIMAL_MAX) {
        if (v) return false;
        *ret = 0;
        return true;
    }
    if (to < from) return sc_decimal_rescale(v, (unsigned)from, (unsigned)to, precision, ret);
    return !__builtin_mul_overflow(v, sc_pow10[to - from], ret) && sc_decimal_fits(*ret, precision);
}

/* Decimal places to round to. No number has as many as 400, before or after the point. */
static int places_at(const struct sc_call *c, uint32_t i) { return c->n_args > 1 ? SC_MIN(SC_MAX(SC_ARG(c, int32_t, 1, i), -400), 400) : 0; }

static struct sc_error *rounded_too_far(sc_i128 v, const struct sc_type *from, const struct sc_type *to) {
    char text[SC_TEXT_MAX + 1];
    text[sc_text_decimal(text, v, from->scale)] = 0;
    return SC_ERR(NUMERIC_ROUNDED_OUT_OF_RANGE, {"originalValue", text}, {"precision", SC_F("%u", to->precision)}, {"scale", SC_F("%u", to->scale)});
}

static struct sc_error *k_round_decimal(struct sc_call *c) {
    const struct sc_type *from = c->e->args[0]->type, *to = c->e->type;
    SC_EACH(c, i) {
        sc_i128 v = c->args[0].phys == SC_P_I64 ? SC_ARG(c, int64_t, 0, i) : SC_ARG(c, sc_i128, 0, i), r = 0;
        if (!round_decimal(v, from->scale, places_at(c, i), to->scale, to->precision, way_of(c->e), &r))
            return sc_error_at(rounded_too_far(v, from, to), c->e->at); /* no setting makes it null */
        else if (c->e->phys == SC_P_I64)
            ((int64_t *)c->out)[i] = (int64_t)r;
        else
            ((sc_i128 *)c->out)[i] = r;
    }
    return NULL;
}

static double round_real(double v, int places, enum way way) {
    if (!isfinite(v) || (places >= 0 && fabs(v) < 0x1p53 && v == (double)(int64_t)v)) return v + 0.0; /* -0.0 loses its sign */
    struct sc_digits x = sc_digits_of_double(v);
    if (x.point + places >= x.n) return v;
    sc_digits_round(&x, x.point + places, way == HALF_EVEN ? SC_HALF_EVEN : SC_HALF_UP);
    return sc_digits_to_double(&x);
}
static struct sc_error *k_round_double(struct sc_call *c) {
    SC_EACH(c, i) ((double *)c->out)[i] = round_real(SC_ARG(c, double, 0, i), places_at(c, i), way_of(c->e));
    return NULL;
}
static struct sc_error *k_round_float(struct sc_call *c) {
    SC_EACH(c, i) ((float *)c->out)[i] = (float)round_real((double)SC_ARG(c, float, 0, i), places_at(c, i), way_of(c->e));
    return NULL;
}

#define INTEGER(T, most)                                                                              \
    static struct sc_error *k_round_##T(struct sc_call *c) {                                          \
        SC_EACH(c, i) {                                                                               \
            sc_i128 r = SC_ARG(c, T, 0, i);                                                           \
            if (places_at(c, i) < 0) (void)round_decimal(r, 0, places_at(c, i), 0, SC_DECIMAL_MAX, way_of(c->e), &r); \
            ((T *)c->out)[i] = (T)r;                                                                  \
            if ((r > (most) || r < -(sc_i128)(most) - 1) && c->e->mode != SC_LEGACY)                  \
                SC_TRY(SC_CALL_FAIL(c, i, sc_call_overflow(c, "Overflow", NULL)));                    \
        }                                                                                             \
        return NULL;                                                                                  \
    }
INTEGER(int8_t, INT8_MAX)
INTEGER(int16_t, INT16_MAX)
INTEGER(int32_t, INT32_MAX)
INTEGER(int64_t, INT64_MAX)
#undef INTEGER

static inline int32_t to_long(double x, int64_t *r) {
    *r = sc_saturate_i64(x);
    return 0;
}
static inline int32_t f_ceil(double x, int64_t *r) { return to_long(ceil(x), r); }
static inline int32_t f_floor(double x, int64_t *r) { return to_long(floor(x), r); }
SC_UNARY(k_ceil, double, int64_t, int32_t, f_ceil, to_null)
SC_UNARY(k_floor, double, int64_t, int32_t, f_floor, to_null)

#define D SC_M(DOUBLE)
#define I SC_M(INT)
#define ROUND(id, T)                                            \
    {SC_F_ROUND, 0, {SC_M(id)}, SC_M(id), k_round_##T},         \
    {SC_F_ROUND, 0, {SC_M(id), I}, SC_M(id), k_round_##T},      \
    {SC_F_BROUND, 0, {SC_M(id)}, SC_M(id), k_round_##T},        \
    {SC_F_BROUND, 0, {SC_M(id), I}, SC_M(id), k_round_##T}
#define WHOLE(fn) /* ceil, floor */                                                 \
    {SC_F_##fn, 0, {SC_M(LONG)}, SC_M(LONG), k_round_int64_t},                      \
    {SC_F_##fn, 0, {SC_M(DECIMAL)}, SC_M(DECIMAL), k_round_decimal},                \
    {SC_F_##fn, 0, {SC_M(DECIMAL), I}, SC_M(DECIMAL), k_round_decimal}
static const struct sc_kernel sc_kernels_math_table[] = {
    {SC_F_SQRT, SC_K_DENSE, {D}, D, k_sqrt}, {SC_F_EXP, SC_K_DENSE, {D}, D, k_exp}, {SC_F_LN, SC_K_DENSE, {D}, D, k_ln},
    {SC_F_LOG10, SC_K_DENSE, {D}, D, k_log10}, {SC_F_POW, SC_K_DENSE, {D, D}, D, k_pow},
    {SC_F_CEIL, SC_K_DENSE, {D}, SC_M(LONG), k_ceil}, {SC_F_FLOOR, SC_K_DENSE, {D}, SC_M(LONG), k_floor},
    WHOLE(CEIL), WHOLE(FLOOR), ROUND(DECIMAL, decimal), ROUND(DOUBLE, double), ROUND(FLOAT, float),
    ROUND(BYTE, int8_t), ROUND(SHORT, int16_t), ROUND(INT, int32_t), ROUND(LONG, int64_t),
};
SC_KERNELS(sc_kernels_math);
