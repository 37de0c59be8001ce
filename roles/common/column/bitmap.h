/* Conversions among the three forms of a set of rows: a bit for each row, a byte for each row, and a list of their
 * numbers. Most work on one word of 64 rows, so that callers combine it with validity bits in between. */
#ifndef SC_COLUMN_BITMAP_H
#define SC_COLUMN_BITMAP_H

#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "base/attr.h"

#define SC_BITMAP_SLACK 4u /* a list of rows must have room for so many more than it gets */

/* The lowest n bits, or all from 64 on. */
static inline uint64_t sc_bitmap_first(uint32_t n) {
    return n >= 64 ? UINT64_MAX : (UINT64_C(1) << n) - 1;
}

/* The lowest bits of the first 64 of n bytes. */
static inline uint64_t sc_bitmap_pack(const uint8_t *truth, uint32_t n) {
    uint64_t word = 0;
    for (uint32_t i = 0; n < 64 && i < n; i++)
        word |= (uint64_t)(truth[i] & 1) << i;
    if (n < 64)
        return word;
#ifdef __SSE2__
#pragma GCC unroll 4
    for (uint32_t i = 0; i < 64; i += 16) {
        const __m128i bytes = _mm_loadu_si128((const __m128i *)(const void *)(truth + i));
        word |= (uint64_t)_mm_movemask_epi8(_mm_slli_epi16(bytes, 7)) << i;
    }
#else
    for (uint32_t i = 0; i < 64; i += 8) {
        uint64_t bytes;
        memcpy(&bytes, truth + i, sizeof bytes);
        word |= (bytes & UINT64_C(0x0101010101010101)) * UINT64_C(0x0102040810204080) >> 56 << i;
    }
#endif
    return word;
}

/* Sets the first 64 of n bytes to 0 or 1. */
static inline void sc_bitmap_unpack(uint64_t word, uint32_t n, uint8_t *truth) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    for (uint32_t i = 0; n < 64 && i < n; i++)
        truth[i] = word >> i & 1;
    for (uint32_t i = 0; n >= 64 && i < 64; i += 8) {
        const uint64_t own_bit = (word >> i & 255) * ones & UINT64_C(0x8040201008040201);
        const uint64_t bytes = (own_bit + 127 * ones) >> 7 & ones;
        memcpy(truth + i, &bytes, sizeof bytes);
    }
}

/* Lists the set bits, of which the lowest stands for row `first`. Returns how many there are. */
static inline uint32_t sc_bitmap_rows(uint64_t word, uint32_t first, uint32_t *out) {
    typedef uint32_t four __attribute__((vector_size(16)));
    static const four places[16] = {{0}, {0},    {1},    {0, 1},    {2},    {0, 2},    {1, 2},    {0, 1, 2},
                                    {3}, {0, 3}, {1, 3}, {0, 1, 3}, {2, 3}, {0, 2, 3}, {1, 2, 3}, {0, 1, 2, 3}};
    static const uint8_t counts[16] = {0, 1, 1, 2, 1, 2, 2, 3, 1, 2, 2, 3, 2, 3, 3, 4};
    four base = {first, first, first, first};
    size_t n = 0;
    if (!word)
        return 0;
#pragma GCC unroll 16
    for (unsigned i = 0; i < 64; i += 4, base += 4) {
        const four rows = places[word >> i & 15] + base;
        memcpy(out + n, &rows, sizeof rows);
        n += counts[word >> i & 15];
    }
    return (uint32_t)n;
}

/* Of n rows, lists those that are true and valid, or with `wanted` false the others. Either array may be NULL, which
 * counts as all set. Returns how many there are. */
static inline uint32_t sc_bitmap_select(const uint8_t *truth, const uint64_t *valid, uint32_t n, bool wanted,
                                        uint32_t *out) {
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i += 64) {
        uint64_t word = truth ? sc_bitmap_pack(truth + i, n - i) : UINT64_MAX;
        word &= valid ? valid[i / 64] : UINT64_MAX;
        k += sc_bitmap_rows((wanted ? word : ~word) & sc_bitmap_first(n - i), i, out + k);
    }
    return k;
}

/* Sets the bits of n ascending rows in words that are zero. No row waits for the store of the one before. */
static inline void sc_bitmap_of_rows(const uint32_t *rows, uint32_t n, uint64_t *bits) {
    uint64_t word = 0;
    for (uint32_t k = 0, last = 0; k < n; last = rows[k++] / 64) {
        word = (word & -(uint64_t)(rows[k] / 64 == last)) | UINT64_C(1) << rows[k] % 64;
        bits[rows[k] / 64] = word;
    }
}

#endif
