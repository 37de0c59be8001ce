/* Where a short string stands in another. glibc's memmem prepares a table on each call, which costs more than the search in
 * strings of a column's size. Here the needle's first and last byte are looked for at 16 places at once (Wojciech Muła, "SIMD-friendly
 * algorithms for substring searching"), and only where both fit is the rest compared. */
#ifndef SC_EXPR_FIND_H
#define SC_EXPR_FIND_H

#include <string.h>
#ifdef __SSE2__
#include <emmintrin.h>
#elif defined __aarch64__
#include <arm_neon.h>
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

/* The first place, or NULL. An empty needle is found at the start. */
static inline const char *sc_find(struct sc_str hay, struct sc_str needle) {
    size_t m = needle.n;
    if (m == 0) return hay.n ? hay.p : "";
    if (m > hay.n) return NULL;
#ifdef __SSE2__
    if (hay.n >= 8 && hay.n <= 32) {
        for (uint32_t hits = sc_find_bits_(hay, needle.p[0]) & sc_find_bits_(hay, needle.p[m - 1]) >> (m - 1); hits; hits &= hits - 1)
            if (m <= 2 || memcmp(hay.p + __builtin_ctz(hits) + 1, needle.p + 1, m - 2) == 0) return hay.p + __builtin_ctz(hits);
        return NULL;
    }
#endif
    if (m == 1) return memchr(hay.p, needle.p[0], hay.n);
    size_t places = hay.n - m + 1, i = 0;
#ifdef __SSE2__
    if (places >= 16) {
        const __m128i first = _mm_set1_epi8(needle.p[0]), last = _mm_set1_epi8(needle.p[m - 1]);
        for (;;) {
            __m128i a = _mm_loadu_si128((const __m128i *)(const void *)(hay.p + i)), b = _mm_loadu_si128((const __m128i *)(const void *)(hay.p + i + m - 1));
            unsigned hits = (unsigned)_mm_movemask_epi8(_mm_and_si128(_mm_cmpeq_epi8(a, first), _mm_cmpeq_epi8(b, last)));
            for (; hits; hits &= hits - 1) {
                const char *p = hay.p + i + __builtin_ctz(hits);
                if (memcmp(p + 1, needle.p + 1, m - 1) == 0) return p;
            }
            if (i + 16 >= places) return NULL;
            i = SC_MIN(i + 16, places - 16); /* the last block overlaps the one before */
        }
    }
#elif defined __aarch64__
    if (places >= 16) {
        const uint8x16_t first = vdupq_n_u8((uint8_t)needle.p[0]), last = vdupq_n_u8((uint8_t)needle.p[m - 1]);
        for (;;) {
            const uint8_t *at = (const uint8_t *)hay.p + i;
            uint8x16_t both = vceqq_u8(vld1q_u8(at), first) & vceqq_u8(vld1q_u8(at + m - 1), last);
            uint64_t nibbles = vget_lane_u64(vreinterpret_u64_u8(vshrn_n_u16(vreinterpretq_u16_u8(both), 4)), 0); /* one for each place */
            for (uint64_t hits = nibbles & UINT64_C(0x1111111111111111); hits; hits &= hits - 1) {
                const char *p = hay.p + i + __builtin_ctzll(hits) / 4;
                if (memcmp(p + 1, needle.p + 1, m - 1) == 0) return p;
            }
            if (i + 16 >= places) return NULL;
            i = SC_MIN(i + 16, places - 16);
        }
    }
#endif
    for (; i < places; i++)
        if (hay.p[i] == needle.p[0] && hay.p[i + m - 1] == needle.p[m - 1] && memcmp(hay.p + i + 1, needle.p + 1, m - 1) == 0) return hay.p + i;
    return NULL;
}

#endif
