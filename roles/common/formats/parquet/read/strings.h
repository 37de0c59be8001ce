/* Plain BYTE_ARRAY values: a length in four bytes, little-endian, and the bytes. */
#ifndef SC_PARQUET_STRINGS_H
#define SC_PARQUET_STRINGS_H

#include "roles/common/column/short_string.h"

/* The value at *p, which moves behind it; false when it reaches beyond `end`. SC_PQ_SLACK bytes behind `end` are readable: that
 * makes it quicker than sc_strv_make. */
static inline bool sc_pq_next_string(const unsigned char **p, const unsigned char *end, struct sc_strv *to) {
    uint32_t n;
    const unsigned char *s = *p + 4;
    if (end - *p < 4) return false;
    memcpy(&n, *p, 4);
    if (n > (size_t)(end - s)) return false;
    sc_strv_store_padded(to, (const char *)s, n);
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
