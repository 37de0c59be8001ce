/* Java's conversion of a double to a long. C leaves a value out of range undefined: x86-64 then gives the least
 * integer, and arm64 the nearest. */
#ifndef SC_VALUE_SATURATE_H
#define SC_VALUE_SATURATE_H

#include <stdint.h>

/* Rounds toward zero; NaN is 0. */
static inline int64_t sc_saturate_i64(double x) {
    return x != x ? 0 : x >= 0x1p63 ? INT64_MAX : x < -0x1p63 ? INT64_MIN : (int64_t)x;
}

#endif
