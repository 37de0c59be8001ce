/* Making strings in bulk. A copy of a few bytes whose number varies costs a call and a stalled load; whole words do
 * not. */
#ifndef SC_COLUMN_SHORT_STRING_H
#define SC_COLUMN_SHORT_STRING_H

#include "type.h"

/* *to = sc_strv_make(p, n), without a branch: SC_STRV_INLINE bytes from p on must be readable. Little-endian. */
static inline void sc_strv_store_padded(struct sc_strv *to, const char *p, uint32_t n) {
    static const unsigned char keep[2 * SC_STRV_INLINE] = {255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255};
    const unsigned char *mask = keep + SC_STRV_INLINE - SC_MIN(n, (uint32_t)SC_STRV_INLINE);
    const uint64_t is_long = 0 - (uint64_t)(n > SC_STRV_INLINE);
    uint32_t prefix, prefix_mask;
    uint64_t rest, rest_mask;
    memcpy(&prefix, p, 4);
    memcpy(&prefix_mask, mask, 4);
    memcpy(&rest, p + 4, 8);
    memcpy(&rest_mask, mask + 4, 8);
    const uint64_t head = n | (uint64_t)(prefix & prefix_mask) << 32;
    rest = (rest & rest_mask & ~is_long) | ((uintptr_t)p & is_long);
    memcpy(to, &head, 8);
    memcpy(to->rest, &rest, 8);
}

/* The same for a string in a buffer that may be read up to `end`. */
static inline void sc_strv_store(struct sc_strv *to, const char *p, uint32_t n, const char *end) {
    if (end - p < (ptrdiff_t)SC_STRV_INLINE)
        *to = sc_strv_make(p, n);
    else
        sc_strv_store_padded(to, p, n);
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
