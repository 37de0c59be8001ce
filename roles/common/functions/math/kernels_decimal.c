/* Arithmetic of decimals. Where the result's type has room for every value, which Spark's rules see to up to 38 digits, it is
 * plain integer arithmetic; else one row after the other through decimal.h. */
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/text.h"

static sc_i128 value_at(const struct sc_call *c, uint32_t k, uint32_t i) {
    return c->args[k].phys == SC_P_I64 ? SC_ARG(c, int64_t, k, i) : SC_ARG(c, sc_i128, k, i);
}

static struct sc_error *overflow(const struct sc_call *c, uint32_t i) {
    char value[2 * SC_TEXT_MAX + 4];
    size_t n = sc_text_decimal(value, value_at(c, 0, i), c->e->args[0]->type->scale);
    if (c->n_args > 1) {
        n += (size_t)snprintf(value + n, 8, " %s ", sc_fn_info((enum sc_fn)c->e->fn)->name);
        n += sc_text_decimal(value + n, value_at(c, 1, i), c->e->args[1]->type->scale);
    }
    value[n] = 0;
    return SC_ERR(NUMERIC_OUT_OF_RANGE, {"value", value}, {"precision", SC_F("%u", c->e->type->precision)}, {"scale", SC_F("%u", c->e->type->scale)},
                  {"config", "\"spark.sql.ansi.enabled\""});
}

/* ---- with room ---- */

/* Through unsigned arithmetic, since rows that do not count may hold anything. */
#define OPS(A, B, O, U)                                                                       \
    static inline int32_t add_##A##_##B##_##O(A x, B y, O *r) {                               \
        *r = (O)((U)(O)x + (U)(O)y);                                                          \
        return 0;                                                                             \
    }                                                                                         \
    static inline int32_t sub_##A##_##B##_##O(A x, B y, O *r) {                               \
        *r = (O)((U)(O)x - (U)(O)y);                                                          \
        return 0;                                                                             \
    }                                                                                         \
    static inline int32_t mul_##A##_##B##_##O(A x, B y, O *r) {                               \
        *r = (O)((U)(O)x * (U)(O)y);                                                          \
        return 0;                                                                             \
    }                                                                                         \
    SC_BINARY(k_add_##A##_##B##_##O, A, B, O, int32_t, add_##A##_##B##_##O, overflow)         \
    SC_BINARY(k_sub_##A##_##B##_##O, A, B, O, int32_t, sub_##A##_##B##_##O, overflow)         \
    SC_BINARY(k_mul_##A##_##B##_##O, A, B, O, int32_t, mul_##A##_##B##_##O, overflow)
typedef int64_t i64;
typedef sc_i128 i128;
OPS(i64, i64, i64, uint64_t)
OPS(i64, i64, i128, sc_u128)
OPS(i128, i64, i128, sc_u128)
OPS(i64, i128, i128, sc_u128)
OPS(i128, i128, i128, sc_u128)
#undef OPS

/* ---- without ---- */

/* Products of 38 digits that lose no scale: two 64-bit numbers always have room. */
static inline int32_t fits_i64(sc_i128 x) { return x == (int64_t)x; }
#define PRODUCT(A, B)                                                                         \
    static inline int32_t mul38_##A##_##B(A x, B y, i128 *r) {                                \
        if (SC_LIKELY(fits_i64(x) & fits_i64(y))) {                                           \
            *r = (i128)(int64_t)x * (int64_t)y;                                               \
            return 0;                                                                         \
        }                                                                                     \
        return sc_decimal_mul(x, 0, y, 0, SC_DECIMAL_MAX, 0, r) ? 0 : -1;                     \
    }                                                                                         \
    SC_BINARY(k_mul38_##A##_##B, A, B, i128, int32_t, mul38_##A##_##B, overflow)
PRODUCT(i64, i64)
PRODUCT(i128, i64)
PRODUCT(i64, i128)
PRODUCT(i128, i128)
#undef PRODUCT

static struct sc_error *divided_by_zero(const struct sc_call *c) {
    return c->e->fn == SC_F_MOD ? SC_ERR(REMAINDER_BY_ZERO, {"config", "\"spark.sql.ansi.enabled\""})
                                : SC_ERR(DIVIDE_BY_ZERO, {"config", "\"spark.sql.ansi.enabled\""});
}

static struct sc_error *k_general(struct sc_call *c) {
    const struct sc_type *ta = c->e->args[0]->type, *tb = c->e->args[1]->type, *t = c->e->type;
    unsigned fn = c->e->fn, p = t->precision, s = t->scale;
    SC_EACH(c, i) {
        sc_i128 a = value_at(c, 0, i), b = value_at(c, 1, i), r = 0;
        bool ok;
        if (b == 0 && (fn == SC_F_DIV || fn == SC_F_MOD)) {
            SC_TRY(SC_CALL_FAIL(c, i, divided_by_zero(c)));
            continue;
        }
        switch (fn) {
        case SC_F_ADD: ok = sc_decimal_add(a, ta->scale, b, tb->scale, p, s, &r); break;
        case SC_F_SUB: ok = sc_decimal_add(a, ta->scale, -b, tb->scale, p, s, &r); break;
        case SC_F_MUL: ok = sc_decimal_mul(a, ta->scale, b, tb->scale, p, s, &r); break;
        case SC_F_DIV: ok = sc_decimal_div(a, ta->scale, b, tb->scale, p, s, &r); break;
        default: ok = sc_decimal_mod(a, ta->scale, b, tb->scale, p, s, &r); break;
        }
        if (!ok)
            SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
        else if (c->e->phys == SC_P_I64)
            ((int64_t *)c->out)[i] = (int64_t)r;
        else
            ((sc_i128 *)c->out)[i] = r;
    }
    return NULL;
}

/* Most quotients need no more than 128 bits by 64. The first row that does, or fails, hands the batch to k_general. */
static struct sc_error *k_divide(struct sc_call *c) {
    const struct sc_type *t = c->e->type;
    const int shift = t->scale + c->e->args[1]->type->scale - c->e->args[0]->type->scale;
    if (shift < 0 || shift > SC_DECIMAL_MAX) return k_general(c);
    const sc_u128 factor = (sc_u128)sc_pow10[shift], most = ~(sc_u128)0 / factor, bound = (sc_u128)sc_pow10[t->precision];
    SC_EACH(c, i) {
        const sc_i128 a = value_at(c, 0, i), b = value_at(c, 1, i);
        const sc_u128 x = a < 0 ? -(sc_u128)a : (sc_u128)a, y = b < 0 ? -(sc_u128)b : (sc_u128)b;
        if (x > most || !y) return k_general(c);
        const sc_u128 n = x * factor, whole = (n | y) >> 64 ? n / y : (uint64_t)n / (uint64_t)y, rest = n - whole * y;
        const sc_u128 q = whole + (rest >= y - rest);
        if (q >= bound) return k_general(c);
        const sc_i128 r = (a < 0) != (b < 0) ? -(sc_i128)q : (sc_i128)q;
        if (c->e->phys == SC_P_I64)
            ((int64_t *)c->out)[i] = (int64_t)r;
        else
            ((sc_i128 *)c->out)[i] = r;
    }
    return NULL;
}

static struct sc_error *k_idiv(struct sc_call *c) {
    int64_t *o = c->out;
    SC_EACH(c, i) {
        sc_i128 a = value_at(c, 0, i), b = value_at(c, 1, i);
        if (b == 0)
            SC_TRY(SC_CALL_FAIL(c, i, divided_by_zero(c)));
        else if (!sc_decimal_idiv(a, c->e->args[0]->type->scale, b, c->e->args[1]->type->scale, &o[i]))
            SC_TRY(SC_CALL_FAIL(c, i, sc_call_overflow(c, "long overflow", NULL)));
    }
    return NULL;
}

static struct sc_error *k_sign(struct sc_call *c) { /* negative, abs: -10^38 < v < 10^38 has no overflow */
    bool neg = c->e->fn == SC_F_NEG;
    SC_EACH(c, i) {
        sc_i128 v = value_at(c, 0, i);
        if (neg || v < 0) v = -v;
        if (c->e->phys == SC_P_I64)
            ((int64_t *)c->out)[i] = (int64_t)v;
        else
            ((sc_i128 *)c->out)[i] = v;
    }
    return NULL;
}

/* ---- choice ---- */

static unsigned whole(const struct sc_type *t) { return (unsigned)t->precision - t->scale; }

static sc_kernel_fn choose(const struct sc_expr *e, uint8_t *flags) {
#define SET(A, B, O) {k_add_##A##_##B##_##O, k_sub_##A##_##B##_##O, k_mul_##A##_##B##_##O}
    static const sc_kernel_fn narrow[] = SET(i64, i64, i64),
                              wide[4][3] = {SET(i64, i64, i128), SET(i128, i64, i128), SET(i64, i128, i128), SET(i128, i128, i128)},
                              wide38[] = {k_mul38_i64_i64, k_mul38_i128_i64, k_mul38_i64_i128, k_mul38_i128_i128};
#undef SET
    const struct sc_type *a = e->args[0]->type, *b = e->args[1]->type, *t = e->type;
    unsigned form = (e->args[0]->phys == SC_P_I128) + 2u * (e->args[1]->phys == SC_P_I128), op = e->fn - SC_F_ADD;
    bool mul = e->fn == SC_F_MUL, exact = mul ? t->scale == a->scale + b->scale : a->scale == b->scale && t->scale == a->scale;
    bool room = whole(t) >= (mul ? whole(a) + whole(b) : SC_MAX(whole(a), whole(b)) + 1);
    if (!exact || (!room && !(mul && t->precision == SC_DECIMAL_MAX))) return k_general;
    if (e->phys != SC_P_I128 && form) return k_general;
    *flags |= SC_K_DENSE;
    if (e->phys != SC_P_I128) return narrow[op]; /* the planner has proven that results fit 64 bits */
    return room ? wide[form][op] : wide38[form];
}

#define DEC SC_M(DECIMAL)
static const struct sc_kernel sc_kernels_decimal_table[] = {
    {SC_F_ADD, 0, {DEC, DEC}, DEC, .choose = choose}, {SC_F_SUB, 0, {DEC, DEC}, DEC, .choose = choose},
    {SC_F_MUL, 0, {DEC, DEC}, DEC, .choose = choose}, {SC_F_DIV, 0, {DEC, DEC}, DEC, k_divide},
    {SC_F_MOD, 0, {DEC, DEC}, DEC, k_general},        {SC_F_IDIV, 0, {DEC, DEC}, SC_M(LONG), k_idiv},
    {SC_F_NEG, 0, {DEC}, DEC, k_sign},                {SC_F_ABS, 0, {DEC}, DEC, k_sign},
};
SC_KERNELS(sc_kernels_decimal);
