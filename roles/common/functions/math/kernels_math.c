/* Real functions, and rounding of every kind of number. */
#include <math.h>

#include "base/calendar.h"
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/digits.h"
#include "roles/common/value/elementary.h"
#include "roles/common/value/saturate.h"
#include "roles/common/value/text.h"

/* NULL: the row becomes null, in every mode. */
static struct sc_error *to_null(const struct sc_call *c, uint32_t i) {
    (void)c;
    (void)i;
    return NULL;
}

static inline int32_t f_sqrt(double x, double *r) {
    *r = sqrt(x);
    return 0;
}
SC_WIDE SC_UNARY(k_sqrt, double, double, int32_t, f_sqrt, to_null)

#define GATHERED_ROWS 128u

SC_WIDE static struct sc_error *k_elementary(struct sc_call *c) {
    const unsigned fn = c->e->fn;
    void (*const f)(const double *, size_t, double *) = fn == SC_F_EXP ? sc_exp : fn == SC_F_SIN ? sc_sin : fn == SC_F_COS ? sc_cos : fn == SC_F_LOG10 ? sc_log10 : sc_log;
    const double *x = c->v[0];
    double *o = c->out, in[GATHERED_ROWS], out[GATHERED_ROWS];
    if (!c->rows) f(x, c->n, o);
    for (uint32_t k = 0, m; c->rows && k < c->n; k += m) {
        m = SC_MIN(c->n - k, GATHERED_ROWS);
        sc_vec_gather(c->args, c->rows + k, m, in, true);
        f(in, m, out);
        for (uint32_t j = 0; j < m; j++) o[c->rows[k + j]] = out[j];
    }
    if (f != sc_log && f != sc_log10) return NULL;
    int64_t has_null = c->rows != NULL;
    for (uint32_t i = 0, n = c->rows ? 0 : c->n; i < n; i++)
        has_null |= x[i] <= 0 ? 1 : 0;
    if (has_null) SC_EACH(c, i) if (x[i] <= 0) sc_call_null(c, i);
    if (fn == SC_F_LOG2) SC_EACH(c, i) o[i] /= 0.6931471805599453;
    return NULL;
}

static inline int32_t f_pow(double x, double y, double *r) {
    *r = y == 2 ? x * x : fabs(x) == 1 && !isfinite(y) ? (double)NAN : pow(x, y); /* C has 1 there, unlike Java */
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
    int64_t nearest;
    if (places >= 0 && sc_decimal_nearest(v, (unsigned)places, &nearest)) return (double)nearest / sc_pow10_f64[places];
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

/* Below 2^50, adding 1.5 * 2^52 leaves the integer in the low bits: AVX2 has no conversion to 64 bits. */
SC_WIDE static struct sc_error *k_whole(struct sc_call *c) {
    const double *restrict x = c->v[0], shift = 0x1.8p52;
    int64_t *restrict o = c->out, is_large = c->rows != NULL;
    const double sign = c->e->fn == SC_F_CEIL ? -1 : 1;
    for (uint32_t i = 0, n = c->rows ? 0 : c->n; i < n; i++) {
        const double whole = floor(x[i] * sign) * sign + shift;
        uint64_t bits;
        memcpy(&bits, &whole, sizeof bits);
        o[i] = (int64_t)(bits - UINT64_C(0x4338000000000000));
        is_large |= fabs(x[i]) < 0x1p50 ? 0 : 1;
    }
    if (is_large)
        SC_EACH(c, i)
            o[i] = sc_saturate_i64(floor(x[i] * sign) * sign);
    return NULL;
}

#define D SC_M(DOUBLE)
#define I SC_M(INT)
#define ROUND(id, T)                                            \
    {SC_F_ROUND, 0, {SC_M(id)}, SC_M(id), k_round_##T},         \
    {SC_F_ROUND, 0, {SC_M(id), I}, SC_M(id), k_round_##T},      \
    {SC_F_BROUND, 0, {SC_M(id)}, SC_M(id), k_round_##T},        \
    {SC_F_BROUND, 0, {SC_M(id), I}, SC_M(id), k_round_##T}
#define ELEMENTARY(fn) {SC_F_##fn, SC_K_DENSE, {D}, D, k_elementary}
#define WHOLE(fn) /* ceil, floor */                                                 \
    {SC_F_##fn, 0, {SC_M(LONG)}, SC_M(LONG), k_round_int64_t},                      \
    {SC_F_##fn, 0, {SC_M(DECIMAL)}, SC_M(DECIMAL), k_round_decimal},                \
    {SC_F_##fn, 0, {SC_M(DECIMAL), I}, SC_M(DECIMAL), k_round_decimal}
static const struct sc_kernel sc_kernels_math_table[] = {
    {SC_F_SQRT, SC_K_DENSE, {D}, D, k_sqrt}, {SC_F_POW, SC_K_DENSE, {D, D}, D, k_pow},
    ELEMENTARY(EXP), ELEMENTARY(LN), ELEMENTARY(LOG2), ELEMENTARY(LOG10), ELEMENTARY(SIN), ELEMENTARY(COS),
    {SC_F_CEIL, SC_K_DENSE, {D}, SC_M(LONG), k_whole}, {SC_F_FLOOR, SC_K_DENSE, {D}, SC_M(LONG), k_whole},
    WHOLE(CEIL), WHOLE(FLOOR), ROUND(DECIMAL, decimal), ROUND(DOUBLE, double), ROUND(FLOAT, float),
    ROUND(BYTE, int8_t), ROUND(SHORT, int16_t), ROUND(INT, int32_t), ROUND(LONG, int64_t),
};
SC_KERNELS(sc_kernels_math);
