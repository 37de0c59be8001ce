/* Bits of whole numbers. */
#include "roles/common/column/loops.h"
#include "roles/common/expr/eval/kernel.h"

static struct sc_error *never(const struct sc_call *c, uint32_t i) {
    (void)c;
    (void)i;
    return NULL;
}

#define OP(name, T, value)                                            \
    static inline int32_t f_##name##_##T(T x, T y, T *r) {            \
        *r = (T)(value);                                              \
        return 0;                                                     \
    }                                                                 \
    SC_BINARY(k_##name##_##T, T, T, T, int32_t, f_##name##_##T, never)
#define NOT(T)                                                        \
    static inline int32_t f_not_##T(T x, T *r) {                      \
        *r = (T)~x;                                                   \
        return 0;                                                     \
    }                                                                 \
    SC_UNARY(k_not_##T, T, T, int32_t, f_not_##T, never)
#define ALL(T) OP(and, T, x & y) OP(or, T, x | y) OP(xor, T, x ^ y) NOT(T)
ALL(int8_t)
ALL(int16_t)
ALL(int32_t)
ALL(int64_t)
#undef ALL

/* Java takes as many bits of the distance as the number's width needs. */
#define SHIFT(name, T, U, value)                                              \
    static inline int32_t f_##name##_##T(T x, int32_t n, T *r) {              \
        U u = (U)x;                                                           \
        unsigned k = (unsigned)n & (sizeof(T) * 8 - 1);                       \
        (void)u;                                                              \
        *r = (T)(value);                                                      \
        return 0;                                                             \
    }                                                                         \
    SC_BINARY(k_##name##_##T, T, int32_t, T, int32_t, f_##name##_##T, never)
SHIFT(left, int32_t, uint32_t, u << k)
SHIFT(left, int64_t, uint64_t, u << k)
SHIFT(right, int32_t, uint32_t, x >> k)
SHIFT(right, int64_t, uint64_t, x >> k)
SHIFT(unsigned_right, int32_t, uint32_t, u >> k)
SHIFT(unsigned_right, int64_t, uint64_t, u >> k)

static int64_t whole_at(const struct sc_call *c, uint32_t i) {
    switch (c->args[0].phys) {
    case SC_P_BOOL: return SC_ARG(c, uint8_t, 0, i);
    case SC_P_I8: return SC_ARG(c, int8_t, 0, i);
    case SC_P_I16: return SC_ARG(c, int16_t, 0, i);
    case SC_P_I32: return SC_ARG(c, int32_t, 0, i);
    default: return SC_ARG(c, int64_t, 0, i);
    }
}

SC_WIDE static struct sc_error *k_bit_count(struct sc_call *c) {
    SC_EACH(c, i) ((int32_t *)c->out)[i] = __builtin_popcountll((uint64_t)whole_at(c, i));
    return NULL;
}

static struct sc_error *k_bit_get(struct sc_call *c) {
    int32_t bits = 8 << (c->args[0].phys - SC_P_I8);
    SC_EACH(c, i) {
        int32_t at = SC_ARG(c, int32_t, 1, i);
        if (at < 0 || at >= bits)
            return sc_error_at(SC_ERR(BIT_POSITION_RANGE, {"functionName", "`bit_get`"}, {"parameter", "`pos`"}, {"upper", SC_F("%d", bits)},
                                      {"invalidValue", SC_F("%d", at)}), c->e->at);
        ((int8_t *)c->out)[i] = whole_at(c, i) >> at & 1;
    }
    return NULL;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
#define EACH(t, T)                                                                                                                      \
    {SC_F_BIT_AND_OP, SC_K_DENSE, {SC_M(t), SC_M(t)}, SC_M(t), k_and_##T}, {SC_F_BIT_OR_OP, SC_K_DENSE, {SC_M(t), SC_M(t)}, SC_M(t), k_or_##T}, \
    {SC_F_BIT_XOR_OP, SC_K_DENSE, {SC_M(t), SC_M(t)}, SC_M(t), k_xor_##T}, {SC_F_BIT_NOT, SC_K_DENSE, {SC_M(t)}, SC_M(t), k_not_##T}
#define SHIFTS(t, T)                                                                      \
    {SC_F_SHIFT_LEFT, SC_K_DENSE, {SC_M(t), SC_M(INT)}, SC_M(t), k_left_##T},             \
    {SC_F_SHIFT_RIGHT, SC_K_DENSE, {SC_M(t), SC_M(INT)}, SC_M(t), k_right_##T},           \
    {SC_F_SHIFT_RIGHT_UNSIGNED, SC_K_DENSE, {SC_M(t), SC_M(INT)}, SC_M(t), k_unsigned_right_##T}
static const struct sc_kernel sc_kernels_bits_table[] = {
    EACH(BYTE, int8_t), EACH(SHORT, int16_t), EACH(INT, int32_t), EACH(LONG, int64_t), SHIFTS(INT, int32_t), SHIFTS(LONG, int64_t),
    F(BIT_COUNT, .run = k_bit_count), F(BIT_GET, .run = k_bit_get),
};
SC_KERNELS(sc_kernels_bits);
