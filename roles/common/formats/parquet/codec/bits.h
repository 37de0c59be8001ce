/* Runs of bits in bitmaps of 64-bit words (bit i of word i / 64, as in vector.h). */
#ifndef SC_PARQUET_BITS_H
#define SC_PARQUET_BITS_H

#include "base/attr.h"

/* Up to 64 bits at bit `at` of `from`; reads 9 bytes. */
static inline uint64_t sc_bits_load(const unsigned char *from, uint64_t at, uint32_t n) {
    uint64_t w;
    __builtin_memcpy(&w, from + at / 8, 8);
    unsigned shift = at & 7;
    if (shift) w = w >> shift | (uint64_t)from[at / 8 + 8] << (64 - shift);
    return n < 64 ? w & (((uint64_t)1 << n) - 1) : w;
}

/* Puts the low n (1 to 64) bits of `w` at bit `at`; the rest of `w` is zero. */
static inline void sc_bits_store(uint64_t *to, uint32_t at, uint64_t w, uint32_t n) {
    uint64_t mask = n < 64 ? ((uint64_t)1 << n) - 1 : ~(uint64_t)0;
    uint32_t i = at >> 6, shift = at & 63;
    to[i] = (to[i] & ~(mask << shift)) | w << shift;
    if (shift + n > 64) to[i + 1] = (to[i + 1] & ~(mask >> (64 - shift))) | w >> (64 - shift);
}

static inline void sc_bits_fill(uint64_t *to, uint32_t at, uint32_t n, bool value) {
    while (n) {
        uint32_t k = SC_MIN(n, 64u);
        sc_bits_store(to, at, value ? ~(uint64_t)0 >> (64 - k) : 0, k);
        at += k;
        n -= k;
    }
}

/* The compiler's own is a call into its library, unless the whole build may use the instruction. */
static inline uint32_t sc_bits_count(uint64_t w) {
    w -= w >> 1 & UINT64_C(0x5555555555555555);
    w = (w & UINT64_C(0x3333333333333333)) + (w >> 2 & UINT64_C(0x3333333333333333));
    return (uint32_t)(((w + (w >> 4)) & UINT64_C(0x0f0f0f0f0f0f0f0f)) * UINT64_C(0x0101010101010101) >> 56);
}

/* The ones among bits [from, to). */
static inline uint32_t sc_bits_count_range(const uint64_t *bits, uint32_t from, uint32_t to) {
    uint32_t ones = 0;
    while (from < to) {
        uint32_t k = SC_MIN(to - from, 64 - from % 64);
        ones += sc_bits_count(bits[from / 64] >> from % 64 << (64 - k));
        from += k;
    }
    return ones;
}

/* Copies n bits; `from` is read up to 9 bytes past its last bit. */
static inline void sc_bits_copy(uint64_t *to, uint32_t at, const unsigned char *from, uint64_t from_at, uint32_t n) {
    while (n) {
        uint32_t k = SC_MIN(n, 64u);
        uint64_t w = sc_bits_load(from, from_at, k);
        sc_bits_store(to, at, w, k);
        at += k;
        from_at += k;
        n -= k;
    }
}

#endif
