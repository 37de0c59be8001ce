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

/* Returns the end of the copy. A short string is copied with its padding, so `to` needs SC_STRV_INLINE bytes at least.
 */
static inline char *sc_strv_append(char *to, const struct sc_strv *s) {
    const size_t n = s->n;
    const char *from = s->ptr;
    if (n <= SC_STRV_INLINE) {
        memcpy(to, (const char *)s + offsetof(struct sc_strv, prefix), SC_STRV_INLINE);
    } else if (n < 16 || n > 80) {
        memcpy(to, from, n);
    } else {
#pragma GCC unroll 5
        for (size_t i = 0; i < 80; i += 16) /* blocks overlap at the end, so that the length decides no branch */
            memcpy(to + SC_MIN(i, n - 16), from + SC_MIN(i, n - 16), 16);
    }
    return to + n;
}

#endif
