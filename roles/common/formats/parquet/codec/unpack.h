/* Unpacking of bit-packed integers, least significant bit first: value i takes bits [i * width, (i + 1) * width).
 * https://github.com/apache/parquet-format/blob/master/Encodings.md#run-length-encoding--bit-packing-hybrid-rle--3 */
#ifndef SC_PARQUET_UNPACK_H
#define SC_PARQUET_UNPACK_H

#include "base/attr.h"

#define SC_PQ_SLACK 64u /* bytes that may be read behind the last packed byte: every page buffer has them */

/* Writes values [at, at + n) to out and returns the greatest of them (0 for none); width 0 to 32. */
typedef uint32_t sc_pq_unpack_fn(const unsigned char *bits, uint32_t at, uint32_t width, uint32_t n, uint32_t *out);
/* The fastest one for this processor. */
sc_pq_unpack_fn *sc_pq_unpack_best(void);
sc_pq_unpack_fn sc_pq_unpack_plain;

/* One value. */
static inline uint32_t sc_pq_unpack_one(const unsigned char *bits, uint32_t at, uint32_t width) {
    uint64_t bit = (uint64_t)at * width, w;
    __builtin_memcpy(&w, bits + (bit >> 3), 8);
    return (uint32_t)(w >> (bit & 7)) & (uint32_t)(((uint64_t)1 << width) - 1);
}

#endif
