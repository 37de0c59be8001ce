/* Arithmetic of integers and floating-point numbers. Overflow shows in the sign of what the operations return, so that a
 * vectorised loop collects it with one OR. */
#include <math.h>

#include "roles/common/expr/eval/kernel.h"

/* ---- why a row failed ---- */

static const char *int_name(const struct sc_call *c) {
    switch (c->e->type->id) {
    case SC_T_BYTE: return "tinyint overflow";
    case SC_T_SHORT: return "smallint overflow";
    case SC_T_INT: return "integer overflow";
    default: return "long overflow";
    }
}
static struct sc_error *overflow(const struct sc_call *c, uint32_t i) {
    (void)i;
    bool narrow = c->e->type->id <= SC_T_SHORT, binary = c->e->fn == SC_F_ADD || c->e->fn == SC_F_SUB || c->e->fn == SC_F_MUL;
    if (narrow && binary) return SC_ERR(BINARY_OVERFLOW, {"operation", int_name(c)});
    const char *f = c->e->fn == SC_F_ADD ? "try_add" : c->e->fn == SC_F_SUB ? "try_subtract" : c->e->fn == SC_F_MUL ? "try_multiply" : NULL;
    return sc_call_overflow(c, int_name(c), f);
}
static struct sc_error *division(const struct sc_call *c, uint32_t i) {
    const struct sc_vec *v = &c->args[1];
    uint32_t k = i & c->mask[1];
    bool zero = v->phys == SC_P_F64   ? ((const double *)v->data)[k] == 0
                : v->phys == SC_P_F32 ? ((const float *)v->data)[k] == 0
                : v->phys == SC_P_I64 ? ((const int64_t *)v->data)[k] == 0
                : v->phys == SC_P_I32 ? ((const int32_t *)v->data)[k] == 0
                : v->phys == SC_P_I16 ? ((const int16_t *)v->data)[k] == 0
                                      : ((const int8_t *)v->data)[k] == 0;
    if (!zero) return overflow(c, i);
    return c->e->fn == SC_F_MOD ? SC_ERR(REMAINDER_BY_ZERO, {"config", "\"spark.sql.ansi.enabled\""})
                                : SC_ERR(DIVIDE_BY_ZERO, {"config", "\"spark.sql.ansi.enabled\""});
}

/* ---- operations ---- */

/* Those of 8 and 16 bits, and 32 for products, are computed wider and compared with what was kept. */
#define NARROW(T, W, word, sign)                                    \
    static inline T word##_##T(T x, T y, T *r) {                    \
        W w = (W)x sign (W)y;                                       \
        *r = (T)w;                                                  \
        return w != *r ? -1 : 0;                                    \
    }
NARROW(int8_t, int32_t, add, +)
NARROW(int8_t, int32_t, sub, -)
NARROW(int8_t, int32_t, mul, *)
NARROW(int16_t, int32_t, add, +)
NARROW(int16_t, int32_t, sub, -)
NARROW(int16_t, int32_t, mul, *)
NARROW(int32_t, int64_t, mul, *)
#undef NARROW

/* A sum overflowed when its sign differs from that of both operands (Warren, Hacker's Delight 2-13). */
#define WIDE(T, U)                                                  \
    static inline T add_##T(T x, T y, T *r) {                       \
        T s = (T)((U)x + (U)y);                                     \
        *r = s;                                                     \
        return (x ^ s) & (y ^ s);                                   \
    }                                                               \
    static inline T sub_##T(T x, T y, T *r) {                       \
        T s = (T)((U)x - (U)y);                                     \
        *r = s;                                                     \
        return (x ^ y) & (x ^ s);                                   \
    }
WIDE(int32_t, uint32_t)
WIDE(int64_t, uint64_t)
#undef WIDE

static inline int64_t mul_int64_t(int64_t x, int64_t y, int64_t *r) { return -(int64_t)__builtin_mul_overflow(x, y, r); }

#define REAL(T)                                                     \
    static inline int32_t add_##T(T x, T y, T *r) {                 \
        *r = x + y;                                                 \
        return 0;                                                   \
    }                                                               \
    static inline int32_t sub_##T(T x, T y, T *r) {                 \
        *r = x - y;                                                 \
        return 0;                                                   \
    }                                                               \
    static inline int32_t mul_##T(T x, T y, T *r) {                 \
        *r = x * y;                                                 \
        return 0;                                                   \
    }                                                               \
    static inline int32_t neg_##T(T x, T *r) {                      \
        *r = -x;                                                    \
        return 0;                                                   \
    }
REAL(float)
REAL(double)
#undef REAL

static inline int32_t abs_float(float x, float *r) {
    *r = fabsf(x);
    return 0;
}
static inline int32_t abs_double(double x, double *r) {
    *r = fabs(x);
    return 0;
}
static inline int32_t div_double(double x, double y, double *r) {
    *r = x / y;
    return y == 0 ? -1 : 0;
}
static inline int32_t mod_double(double x, double y, double *r) {
    *r = fmod(x, y);
    return y == 0 ? -1 : 0;
}
static inline int32_t mod_float(float x, float y, float *r) {
    *r = fmodf(x, y);
    return y == 0 ? -1 : 0;
}

/* -1 takes a way of its own: the least number divided by it would trap. */
#define INT(T, U)                                                   \
    static inline int32_t div_##T(T x, T y, int64_t *r) {           \
        *r = y == 0 ? 0 : y == -1 ? (int64_t)-(uint64_t)x : x / y;  \
        return y == 0 || (y == -1 && *r == INT64_MIN) ? -1 : 0;                           \
    }                                                               \
    static inline int32_t mod_##T(T x, T y, T *r) {                 \
        *r = y == 0 || y == -1 ? 0 : (T)(x % y);                    \
        return y == 0 ? -1 : 0;                                     \
    }                                                               \
    static inline T neg_##T(T x, T *r) {                            \
        *r = (T) - (U)x;                                            \
        return *r & x; /* negative before and after: the least number */ \
    }                                                               \
    static inline T abs_##T(T x, T *r) {                            \
        *r = x < 0 ? (T) - (U)x : x;                                \
        return *r;                                                  \
    }
INT(int8_t, uint8_t)
INT(int16_t, uint16_t)
INT(int32_t, uint32_t)
INT(int64_t, uint64_t)
#undef INT

#define ARITH(T, BAD)                                               \
    SC_BINARY(k_add_##T, T, T, T, BAD, add_##T, overflow)           \
    SC_BINARY(k_sub_##T, T, T, T, BAD, sub_##T, overflow)           \
    SC_BINARY(k_mul_##T, T, T, T, BAD, mul_##T, overflow)           \
    SC_UNARY(k_neg_##T, T, T, BAD, neg_##T, overflow)               \
    SC_UNARY(k_abs_##T, T, T, BAD, abs_##T, overflow)               \
    SC_BINARY(k_mod_##T, T, T, T, int32_t, mod_##T, division)
ARITH(int8_t, int8_t)
ARITH(int16_t, int16_t)
ARITH(int32_t, int32_t)
ARITH(int64_t, int64_t)
ARITH(float, int32_t)
ARITH(double, int32_t)
#undef ARITH
SC_BINARY(k_idiv_int8_t, int8_t, int8_t, int64_t, int32_t, div_int8_t, division)
SC_BINARY(k_idiv_int16_t, int16_t, int16_t, int64_t, int32_t, div_int16_t, division)
SC_BINARY(k_idiv_int32_t, int32_t, int32_t, int64_t, int32_t, div_int32_t, division)
SC_BINARY(k_idiv_int64_t, int64_t, int64_t, int64_t, int32_t, div_int64_t, division)
/* Without ANSI the least number divided by -1 is itself. */
static inline int32_t div_wraps(int64_t x, int64_t y, int64_t *r) {
    (void)div_int64_t(x, y, r);
    return y == 0 ? -1 : 0;
}
SC_BINARY(k_idiv_wraps, int64_t, int64_t, int64_t, int32_t, div_wraps, division)
static sc_kernel_fn choose_idiv(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    return e->mode == SC_LEGACY ? k_idiv_wraps : k_idiv_int64_t;
}
SC_BINARY(k_div_double, double, double, double, int32_t, div_double, division)

/* By a positive constant, of numbers that have 32 bits: two multiplications (Lemire et al., "Faster remainder by direct computation", 2019). */
#define MOD_CONSTANT(T)                                                                                                    \
    static struct sc_error *k_remainder_##T(struct sc_call *c) {                                                           \
        const T *x = c->v[0], y = *(const T *)c->v[1];                                                                     \
        if (!c->mask[0] || c->mask[1] || c->exact || y <= 0 || (uint64_t)y >> 32) return k_mod_##T(c);                     \
        const uint64_t inverse = UINT64_MAX / (uint64_t)y + 1;                                                             \
        T *o = c->out;                                                                                                     \
        SC_EACH(c, i) o[i] = (uint64_t)x[i] >> 32 ? x[i] % y : (T)((unsigned __int128)(inverse * (uint64_t)x[i]) * (uint64_t)y >> 64); \
        return NULL;                                                                                                       \
    }
MOD_CONSTANT(int32_t)
MOD_CONSTANT(int64_t)

/* A null is a value that is not NaN. */
#define IS_NAN(T)                                                                        \
    static struct sc_error *k_nan_##T(struct sc_call *c) {                               \
        const struct sc_vec *v = &c->args[0];                                            \
        uint8_t *o = c->out;                                                             \
        SC_EACH(c, i) o[i] = isnan(SC_ARG(c, T, 0, i)) && !sc_vec_is_null(v, i);         \
        return NULL;                                                                     \
    }
IS_NAN(float)
IS_NAN(double)

/* ---- the table ---- */

#define FOR(id, T)                                                                                       \
    {SC_F_ADD, SC_K_DENSE | SC_K_WRAPS, {SC_M(id), SC_M(id)}, SC_M(id), k_add_##T},                      \
    {SC_F_SUB, SC_K_DENSE | SC_K_WRAPS, {SC_M(id), SC_M(id)}, SC_M(id), k_sub_##T},                      \
    {SC_F_MUL, SC_K_DENSE | SC_K_WRAPS, {SC_M(id), SC_M(id)}, SC_M(id), k_mul_##T},                      \
    {SC_F_MOD, SC_K_DENSE, {SC_M(id), SC_M(id)}, SC_M(id), k_mod_##T},                                   \
    {SC_F_NEG, SC_K_DENSE | SC_K_WRAPS, {SC_M(id)}, SC_M(id), k_neg_##T},                                \
    {SC_F_ABS, SC_K_DENSE | SC_K_WRAPS, {SC_M(id)}, SC_M(id), k_abs_##T}

static const struct sc_kernel sc_kernels_number_table[] = {
    {SC_F_MOD, SC_K_DENSE, {SC_M(INT), SC_M(INT)}, SC_M(INT), k_remainder_int32_t}, /* the first row that fits counts */
    {SC_F_MOD, SC_K_DENSE, {SC_M(LONG), SC_M(LONG)}, SC_M(LONG), k_remainder_int64_t},
    FOR(INT, int32_t),
    FOR(LONG, int64_t),
    FOR(DOUBLE, double),
    FOR(FLOAT, float),
    FOR(SHORT, int16_t),
    FOR(BYTE, int8_t),
    {SC_F_DIV, SC_K_DENSE, {SC_M(DOUBLE), SC_M(DOUBLE)}, SC_M(DOUBLE), k_div_double},
    {SC_F_IDIV, SC_K_DENSE, {SC_M(LONG) | SC_M(INTERVAL_DT), SC_M(LONG) | SC_M(INTERVAL_DT)}, SC_M(LONG), .choose = choose_idiv},
    {SC_F_IDIV, SC_K_DENSE, {SC_M(INT) | SC_M(INTERVAL_YM), SC_M(INT) | SC_M(INTERVAL_YM)}, SC_M(LONG), k_idiv_int32_t},
    {SC_F_IDIV, SC_K_DENSE, {SC_M(SHORT), SC_M(SHORT)}, SC_M(LONG), k_idiv_int16_t},
    {SC_F_IDIV, SC_K_DENSE, {SC_M(BYTE), SC_M(BYTE)}, SC_M(LONG), k_idiv_int8_t},
    {SC_F_IS_NAN, SC_K_DENSE | SC_K_NULLS, {SC_M(DOUBLE)}, SC_M(BOOLEAN), k_nan_double},
    {SC_F_IS_NAN, SC_K_DENSE | SC_K_NULLS, {SC_M(FLOAT)}, SC_M(BOOLEAN), k_nan_float},
};
SC_KERNELS(sc_kernels_number);
