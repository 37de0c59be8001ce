/* Real functions beyond those of kernels_math.c. Where Java's StrictMath defines a function by others, so does this. */
#include <math.h>

#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/elementary.h"
#include "roles/common/value/saturate.h"

static struct sc_error *to_null(const struct sc_call *c, uint32_t i) { /* in every mode */
    (void)c;
    (void)i;
    return NULL;
}

static double atanh_(double x) { return 0.5 * (log1p(x) - log1p(-x)); }
static double cot(double x) { return 1 / tan(x); }
static double one(void (*f)(const double *, size_t, double *), double x) {
    double y;
    f(&x, 1, &y);
    return y;
}
static double csc(double x) { return 1 / one(sc_sin, x); }
static double sec(double x) { return 1 / one(sc_cos, x); }
static double with_high(uint32_t high) {
    uint64_t bits = (uint64_t)high << 32;
    double d;
    memcpy(&d, &bits, sizeof d);
    return d;
}
static uint32_t high_of(double d) {
    uint64_t bits;
    memcpy(&bits, &d, sizeof bits);
    return (uint32_t)(bits >> 32);
}

/* Java's last digit, which comes of fdlibm's steps (Kahan): a third of the exponent, a rational function to 23 bits, one step of Newton's. */
static double cube_root(double x) {
    double v = fabs(x), t, r, s;
    if (!(v > 0) || isinf(v)) return x;
    t = v < 0x1p-1022 ? with_high(high_of(v * 0x1p54) / 3 + 696219795) : with_high(high_of(v) / 3 + 715094163);
    r = t * t / v;
    s = 19.0 / 35 + r * t;
    t *= 5.0 / 14 + 45.0 / 28 / (s + 99.0 / 70 - 864.0 / 1225 / s);
    t = with_high(high_of(t) + 1); /* so that t * t is exact */
    r = v / (t * t);
    return copysign(t + t * ((r - t) / (t + t + r)), x);
}
static double degrees(double x) { return x * 57.29577951308232; }
static double radians(double x) { return x * 0.017453292519943295; }
static double sign(double x) { return x > 0 ? 1 : x < 0 ? -1 : x; }

#define REAL(name, call, bad)                                       \
    static inline int32_t f_##name(double x, double *r) {           \
        *r = call(x);                                               \
        return (bad) ? -1 : 0;                                      \
    }                                                               \
    SC_UNARY(k_##name, double, double, int32_t, f_##name, to_null)
REAL(acos, acos, false)
REAL(acosh, acosh, false)
REAL(asin, asin, false)
REAL(asinh, asinh, false)
REAL(atan, atan, false)
REAL(atanh, atanh_, false)
REAL(cbrt, cube_root, false)
REAL(cosh, cosh, false)
REAL(cot, cot, false)
REAL(csc, csc, false)
REAL(degrees, degrees, false)
REAL(expm1, expm1, false)
REAL(log1p, log1p, x <= -1)
REAL(radians, radians, false)
REAL(rint, rint, false)
REAL(sec, sec, false)
REAL(sign, sign, false)
REAL(sinh, sinh, false)
REAL(tan, tan, false)
REAL(tanh, tanh, false)
#undef REAL

#define PAIR(name, value, bad)                                                \
    static inline int32_t f_##name(double x, double y, double *r) {           \
        *r = value;                                                           \
        return (bad) ? -1 : 0;                                                \
    }                                                                         \
    SC_BINARY(k_##name, double, double, double, int32_t, f_##name, to_null)
PAIR(atan2, atan2(x + 0.0, y + 0.0), false) /* + 0.0: -0.0 counts as 0.0 */
PAIR(hypot, hypot(x, y), false)
PAIR(log, one(sc_log, y) / one(sc_log, x), x <= 0 || y <= 0)
#undef PAIR

static struct sc_error *k_constant(struct sc_call *c) {
    SC_EACH(c, i) ((double *)c->out)[i] = c->e->fn == SC_F_PI ? 3.14159265358979323846 : 2.7182818284590452354;
    return NULL;
}

static struct sc_error *k_factorial(struct sc_call *c) {
    int64_t table[21] = {1};
    for (int k = 1; k <= 20; k++) table[k] = table[k - 1] * k;
    SC_EACH(c, i) {
        const int32_t n = SC_ARG(c, int32_t, 0, i);
        if (n < 0 || n > 20) sc_call_null(c, i);
        else ((int64_t *)c->out)[i] = table[n];
    }
    return NULL;
}

static double number_at(const struct sc_call *c, uint32_t k, uint32_t i) { /* intervals by their months or microseconds */
    return c->args[k].phys == SC_P_F64 ? SC_ARG(c, double, k, i) : c->args[k].phys == SC_P_I64 ? (double)SC_ARG(c, int64_t, k, i) : SC_ARG(c, int32_t, k, i);
}

static struct sc_error *k_width_bucket(struct sc_call *c) {
    SC_EACH(c, i) {
        double v = number_at(c, 0, i), low = number_at(c, 1, i), high = number_at(c, 2, i);
        int64_t n = (int64_t)sc_int_at(c->v[3], c->args[3].phys, i & c->mask[3]), *o = &((int64_t *)c->out)[i];
        if (n <= 0 || n == INT64_MAX || isnan(v) || low == high || !isfinite(low) || !isfinite(high)) {
            sc_call_null(c, i);
            continue;
        }
        if (low > high) v = -v, low = -low, high = -high;
        /* The product can overflow; Spark's sum then wraps around. */
        *o = v < low ? 0 : v >= high ? n + 1 : (int64_t)((uint64_t)sc_saturate_i64((double)n * (v - low) / (high - low)) + 1);
    }
    return NULL;
}

static struct sc_error *k_sign_interval(struct sc_call *c) {
    SC_EACH(c, i) ((double *)c->out)[i] = sign(number_at(c, 0, i));
    return NULL;
}
static sc_kernel_fn choose_sign(const struct sc_expr *e, uint8_t *flags) {
    *flags = e->args[0]->phys == SC_P_F64 ? SC_K_DENSE : 0;
    return e->args[0]->phys == SC_P_F64 ? k_sign : k_sign_interval;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
#define D(id, k) {.fn = SC_F_##id, .flags = SC_K_DENSE, .run = k}
static const struct sc_kernel sc_kernels_real_table[] = {
    D(ACOS, k_acos), D(ACOSH, k_acosh), D(ASIN, k_asin), D(ASINH, k_asinh), D(ATAN, k_atan), D(ATANH, k_atanh), D(CBRT, k_cbrt),
    D(COSH, k_cosh), D(COT, k_cot), D(CSC, k_csc), D(DEGREES, k_degrees), D(EXPM1, k_expm1), D(LOG1P, k_log1p), D(RADIANS, k_radians),
    D(RINT, k_rint), D(SEC, k_sec), F(SIGN, .choose = choose_sign), D(SINH, k_sinh), D(TAN, k_tan), D(TANH, k_tanh), D(ATAN2, k_atan2),
    D(HYPOT, k_hypot), D(LOG, k_log), F(PI, .run = k_constant), F(E, .run = k_constant), F(FACTORIAL, .run = k_factorial),
    F(WIDTH_BUCKET, .run = k_width_bucket),
};
SC_KERNELS(sc_kernels_real);
