/* Exact arithmetic on unscaled decimals: 128-bit values, 256-bit intermediates, HALF_UP rounding. Pure; any thread.
 * Every function returns false when the result has more than `precision` digits. */
#ifndef SC_EXPR_DECIMAL_H
#define SC_EXPR_DECIMAL_H

#include "roles/common/column/type.h"

typedef unsigned __int128 sc_u128;

extern const sc_i128 sc_pow10[SC_DECIMAL_MAX + 1];
extern const double sc_pow10_f64[23]; /* those that are exact */

/* |v| < 10^precision */
static inline bool sc_decimal_fits(sc_i128 v, unsigned precision) {
    return v < sc_pow10[precision] && v > -sc_pow10[precision];
}

/* v / 10^drop, halves away from zero; drop 0..38. */
static inline sc_i128 sc_decimal_drop(sc_i128 v, unsigned drop) {
    if (!drop) return v;
    sc_i128 p = sc_pow10[drop], q = v / p, r = v % p;
    if (r < 0) r = -r;
    return r >= p - r ? (v < 0 ? q - 1 : q + 1) : q;
}

/* The value with another scale. */
static inline bool sc_decimal_rescale(sc_i128 v, unsigned from, unsigned to, unsigned precision, sc_i128 *ret) {
    if (to > from) {
        if (__builtin_mul_overflow(v, sc_pow10[to - from], &v)) return false;
    } else {
        v = sc_decimal_drop(v, from - to);
    }
    *ret = v;
    return sc_decimal_fits(v, precision);
}

/* Operands with their scales; the result in `scale`. */
bool sc_decimal_add(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret);
bool sc_decimal_mul(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret);
/* b is not 0. */
bool sc_decimal_div(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret);
bool sc_decimal_idiv(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, int64_t *ret); /* whole part; false: no int64 */
bool sc_decimal_mod(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb, unsigned precision, unsigned scale, sc_i128 *ret);
int sc_decimal_compare(sc_i128 a, unsigned sa, sc_i128 b, unsigned sb);

/* The integer nearest to v * 10^scale. False if that is large, or so near a half that the digits of v's shortest text have to decide. */
static inline bool sc_decimal_nearest(double v, unsigned scale, int64_t *ret) {
    if (scale >= SC_COUNTOF(sc_pow10_f64)) return false;
    const double unscaled = v * sc_pow10_f64[scale], nearest = unscaled + 0x1.8p52 - 0x1.8p52;
    if (!(0.5 - __builtin_fabs(unscaled - nearest) > __builtin_fabs(unscaled) * 0x1p-50)) return false;
    *ret = (int64_t)nearest;
    return true;
}

/* digits / 10^scale, correctly rounded; scale is at most 22. */
static inline double sc_digits_to_f64(uint64_t digits, unsigned scale) {
    if (digits <= UINT64_C(1) << 53)
        return (double)(int64_t)digits / sc_pow10_f64[scale]; /* both are exact, so it rounds once (Clinger 1990) */
    if (!scale)
        return (double)digits;
    const uint64_t five = (uint64_t)(sc_pow10[scale] >> scale);
    const unsigned shift =
        (unsigned)(62 + __builtin_clzll(digits) - __builtin_clzll(five)); /* 5^22 has 52 bits, so this is positive */
    const sc_u128 scaled = (sc_u128)digits << shift;
    const uint64_t quotient = (uint64_t)(scaled / five),
                   power = (uint64_t)(1023 - shift - scale) << 52; /* 62 or 63 bits; the last tells of a remainder */
    double factor;
    memcpy(&factor, &power, sizeof factor);
    return (double)(int64_t)(quotient | ((uint64_t)scaled != quotient * five)) * factor;
}

double sc_decimal_to_f64(sc_i128 v, unsigned scale); /* correctly rounded */
/* As Spark: the shortest text of v, read as a decimal. False also for NaN and infinities. */
bool sc_decimal_from_f64(double v, unsigned precision, unsigned scale, sc_i128 *ret);

#endif
