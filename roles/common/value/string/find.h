/* Where a short string stands in another. glibc's memmem prepares a table on each call, which costs more than the search in
 * strings of a column's size. Here three bytes of the needle are looked for at 16 places at once (Wojciech Muła, "SIMD-friendly
 * algorithms for substring searching"), and only where they fit is the rest compared. They are the
 * first, the last, and the one that has most recently told a near miss from the needle: the rows of a column are alike. */
#ifndef SC_EXPR_FIND_H
#define SC_EXPR_FIND_H

#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "base/str.h"

#ifdef __SSE2__
/* A bit for each of the 8 to 32 bytes that is x, by loads of the first and the last ones. */
static inline uint32_t sc_find_bits_(struct sc_str s, char x) {
    const size_t width = s.n >= 16 ? 16 : 8;
    const __m128i *head = (const __m128i *)(const void *)s.p, *tail = (const __m128i *)(const void *)(s.p + s.n - width), all = _mm_set1_epi8(x);
    const uint32_t mask = (1u << width) - 1;
    const uint32_t low = (uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(s.n >= 16 ? _mm_loadu_si128(head) : _mm_loadl_epi64(head), all));
    const uint32_t high = (uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(s.n >= 16 ? _mm_loadu_si128(tail) : _mm_loadl_epi64(tail), all));
    return (low & mask) | (high & mask) << (s.n - width);
}
#endif

/* Is the needle at p? If not, *probe becomes a position where it differs. */
static inline bool sc_find_is_at_(const char *p, struct sc_str needle, size_t *probe) {
    for (size_t i = 1; needle.n < 8 && i + 1 < needle.n; i++)
        if (p[i] != needle.p[i])
            return *probe = i, false;
    for (size_t i = 0; needle.n >= 8 && i < needle.n; i += 8) {
        const size_t at = SC_MIN(i, needle.n - 8);
        uint64_t x, y;
        memcpy(&x, p + at, 8);
        memcpy(&y, needle.p + at, 8);
        if (x != y)
            return *probe = at + (size_t)__builtin_ctzll(x ^ y) / 8, false;
    }
    return true;
}

/* A bit for each of the 16 places from p on at which the three bytes fit. */
static inline uint64_t sc_find_block_(const char *p, size_t last, size_t probe, const char bytes[3]) {
    typedef signed char block __attribute__((vector_size(16)));
    block a, b, c;
    memcpy(&a, p, 16);
    memcpy(&b, p + last, 16);
    memcpy(&c, p + probe, 16);
    const block fits = (a == bytes[0]) & (b == bytes[1]) & (c == bytes[2]);
#ifdef __SSE2__
    return (uint32_t)_mm_movemask_epi8((__m128i)fits);
#else
    uint64_t words[2];
    memcpy(words, &fits, 16);
    for (int k = 0; k < 2; k++)
        words[k] = (words[k] & UINT64_C(0x0101010101010101)) * UINT64_C(0x0102040810204080) >> 56;
    return words[0] | words[1] << 8;
#endif
}

/* A bit for each of the first 64 bytes of s that is x. */
static inline uint64_t sc_find_byte_bits(struct sc_str s, char x) {
    const size_t n = SC_MIN(s.n, (size_t)64);
    uint64_t bits = 0;
    for (size_t i = 0; n < 16 && i < n; i++)
        bits |= (uint64_t)(s.p[i] == x) << i;
    for (size_t i = 0; n >= 16 && i < 64; i += 16)
        bits |= sc_find_block_(s.p + SC_MIN(i, n - 16), 0, 0, (const char[]){x, x, x}) << SC_MIN(i, n - 16);
    return bits;
}

/* The first place, or NULL. An empty needle is found at the start. *probe is any number, best that of the last call for
 * this needle. */
static inline __attribute__((always_inline)) const char *sc_find_next(struct sc_str hay, struct sc_str needle,
                                                                      size_t *probe) {
    const size_t m = needle.n;
    if (m == 0) return hay.n ? hay.p : "";
    if (m > hay.n) return NULL;
#ifdef __SSE2__
    if (hay.n >= 8 && hay.n <= 32) {
        for (uint32_t hits = sc_find_bits_(hay, needle.p[0]) & sc_find_bits_(hay, needle.p[m - 1]) >> (m - 1); hits; hits &= hits - 1)
            if (sc_find_is_at_(hay.p + __builtin_ctz(hits), needle, probe)) return hay.p + __builtin_ctz(hits);
        return NULL;
    }
#endif
    if (m == 1) return memchr(hay.p, needle.p[0], hay.n);
    const size_t places = hay.n - m + 1, third = *probe < m ? *probe : 0;
    const char bytes[3] = {needle.p[0], needle.p[m - 1], needle.p[third]};
    for (size_t i = 0; places >= 16 && i < places; i += 64) { /* blocks overlap at the end, so that the length decides no branch */
        const size_t first = SC_MIN(i, places - 16);
        uint64_t hits = 0;
#pragma GCC unroll 4
        for (size_t k = 0; k < 64; k += 16) {
            const size_t at = SC_MIN(i + k, places - 16);
            hits |= sc_find_block_(hay.p + at, m - 1, third, bytes) << (at - first);
        }
        for (; hits; hits &= hits - 1)
            if (sc_find_is_at_(hay.p + first + __builtin_ctzll(hits), needle, probe))
                return hay.p + first + __builtin_ctzll(hits);
    }
    for (size_t i = 0; places < 16 && i < places; i++)
        if (hay.p[i] == bytes[0] && hay.p[i + m - 1] == bytes[1] && sc_find_is_at_(hay.p + i, needle, probe)) return hay.p + i;
    return NULL;
}

static inline const char *sc_find(struct sc_str hay, struct sc_str needle) {
    return sc_find_next(hay, needle, &(size_t){needle.n / 2});
}

#endif
