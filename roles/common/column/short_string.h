/* Making strings in bulk. A copy of a few bytes whose number varies costs a call and a stalled load; whole words do
 * not. */
#ifndef SC_COLUMN_SHORT_STRING_H
#define SC_COLUMN_SHORT_STRING_H

#include "type.h"

/* *to = sc_strv_make(p, n), for a string in a buffer that may be read up to `end`. Little-endian. */
static inline void sc_strv_store(struct sc_strv *to, const char *p, uint32_t n, const char *end) {
    if (n > SC_STRV_INLINE || end - p < (ptrdiff_t)SC_STRV_INLINE) {
        *to = sc_strv_make(p, n);
        return;
    }
    uint32_t prefix;
    uint64_t rest;
    memcpy(&prefix, p, sizeof prefix);
    memcpy(&rest, p + sizeof prefix, sizeof rest);
    uint32_t half_bits = n > sizeof prefix ? 4 * (n - (uint32_t)sizeof prefix) : 0; /* a shift by 64 is undefined */
    prefix &= (uint32_t)((UINT64_C(1) << 8 * SC_MIN(n, (uint32_t)sizeof prefix)) - 1);
    rest &= (UINT64_C(1) << half_bits << half_bits) - 1;
    const uint64_t words[] = {n | (uint64_t)prefix << 32, rest};
    memcpy(to, words, sizeof words);
}

#endif
