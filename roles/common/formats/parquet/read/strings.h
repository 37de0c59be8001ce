/* Plain BYTE_ARRAY values: a length in four bytes, little-endian, and the bytes. */
#ifndef SC_PARQUET_STRINGS_H
#define SC_PARQUET_STRINGS_H

#include "roles/common/column/type.h"

/* The value at *p, which moves behind it; false when it reaches beyond `end`. SC_PQ_SLACK bytes behind `end` are readable: that
 * makes it quicker than sc_strv_make. */
static inline bool sc_pq_next_string(const unsigned char **p, const unsigned char *end, struct sc_strv *to) {
    uint32_t n;
    uint64_t head, rest;
    const unsigned char *s = *p + 4;
    if (end - *p < 4) return false;
    memcpy(&n, *p, 4);
    if (n > (size_t)(end - s)) return false;
    if (SC_LIKELY(n > SC_STRV_INLINE)) {
        uint32_t prefix;
        memcpy(&prefix, s, 4);
        head = prefix;
        rest = (uint64_t)(uintptr_t)s;
    } else {
        memcpy(&head, s, 8);
        memcpy(&rest, s + 4, 8);
        head = n >= 4 ? (uint32_t)head : head & (((uint64_t)1 << (8 * n)) - 1);
        rest = n >= 12 ? rest : n <= 4 ? 0 : rest & (((uint64_t)1 << (8 * (n - 4))) - 1);
    }
    head = head << 32 | n;
    memcpy(to, &head, 8);
    memcpy(to->rest, &rest, 8);
    *p = s + n;
    return true;
}

static inline bool sc_pq_skip_string(const unsigned char **p, const unsigned char *end) {
    uint32_t n;
    if (end - *p < 4) return false;
    memcpy(&n, *p, 4);
    if (n > (size_t)(end - *p - 4)) return false;
    *p += 4 + (size_t)n;
    return true;
}

#endif
