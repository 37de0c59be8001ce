#include "single_value.h"

#include "base/buf.h"
#include "base/calendar.h"

#define NANOS_PER_MICRO 1000

/* Two's complement, the most significant byte first. */
static bool decode_decimal(const struct sc_type *type, struct sc_str bytes, struct sc_value *ret) {
    if (!bytes.n || bytes.n > sizeof ret->i128)
        return false;
    sc_i128 unscaled = (int8_t)bytes.p[0];
    for (size_t i = 1; i < bytes.n; i++)
        unscaled = unscaled * 256 + (uint8_t)bytes.p[i];
    if (sc_phys_of(type) != SC_P_I128)
        return !__builtin_add_overflow(unscaled, 0, &ret->i);
    ret->i128 = unscaled;
    return true;
}

static bool decode_real(const struct sc_type *type, struct sc_str bytes, struct sc_value *ret) {
    float narrow;
    if (bytes.n == sizeof narrow) {
        memcpy(&narrow, bytes.p, sizeof narrow);
        ret->f = (double)narrow;
        return true;
    }
    if (bytes.n != sizeof ret->f || type->id != SC_T_DOUBLE)
        return false;
    memcpy(&ret->f, bytes.p, sizeof ret->f);
    return true;
}

static bool decode_integer(const struct sc_type *type, struct sc_str bytes, int64_t *ret) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    const bool is_narrow = bytes.n == sizeof(int32_t);
    if (!is_narrow && bytes.n != sizeof(int64_t))
        return false;
    *ret = is_narrow ? (int32_t)sc_get_u32(&r) : (int64_t)sc_get_u64(&r);
    switch (type->id) {
    case SC_T_BYTE:
        return is_narrow && *ret == (int8_t)*ret;
    case SC_T_SHORT:
        return is_narrow && *ret == (int16_t)*ret;
    case SC_T_INT:
    case SC_T_DATE:
        return is_narrow;
    case SC_T_LONG:
        return true;
    case SC_T_TIME:
        return !is_narrow && !__builtin_mul_overflow(*ret, NANOS_PER_MICRO, ret);
    case SC_T_TIMESTAMP:
        return !is_narrow;
    case SC_T_TIMESTAMP_NTZ: /* four bytes are a date */
        return !is_narrow || !__builtin_mul_overflow(*ret, SC_DAY_US, ret);
    default:
        return false;
    }
}

bool sc_single_value_decode(const struct sc_type *type, struct sc_str bytes, struct sc_value *ret) {
    *ret = (struct sc_value){0};
    if (sc_type_is_string(type) || type->id == SC_T_BINARY) {
        ret->s = bytes;
        return bytes.n <= UINT32_MAX;
    }
    switch (type->id) {
    case SC_T_BOOLEAN:
        ret->i = bytes.n == 1 && bytes.p[0];
        return bytes.n == 1;
    case SC_T_FLOAT:
    case SC_T_DOUBLE:
        return decode_real(type, bytes, ret);
    case SC_T_DECIMAL:
        return decode_decimal(type, bytes, ret);
    default:
        return decode_integer(type, bytes, &ret->i);
    }
}

/* In the fewest bytes that keep its sign. */
static void encode_decimal(struct sc_buf *b, sc_i128 unscaled) {
    int n = 1;
    while (unscaled >> (8 * n - 1) != 0 && unscaled >> (8 * n - 1) != -1)
        n++;
    while (n--)
        sc_put_u8(b, (uint8_t)(unscaled >> (8 * n)));
}

void sc_single_value_encode(struct sc_buf *b, const struct sc_type *type, const struct sc_value *v) {
    const enum sc_phys phys = sc_phys_of(type);
    if (type->id == SC_T_DECIMAL)
        encode_decimal(b, phys == SC_P_I128 ? v->i128 : v->i);
    else if (phys == SC_P_STR)
        sc_put_bytes(b, v->s.p, v->s.n);
    else if (phys == SC_P_BOOL)
        sc_put_u8(b, v->i != 0);
    else if (phys == SC_P_F32)
        sc_put_bytes(b, &(float){(float)v->f}, sizeof(float));
    else if (phys == SC_P_F64)
        sc_put_f64(b, v->f);
    else if (phys == SC_P_I64)
        sc_put_u64(b, (uint64_t)(type->id == SC_T_TIME ? v->i / NANOS_PER_MICRO : v->i));
    else
        sc_put_u32(b, (uint32_t)v->i);
}
