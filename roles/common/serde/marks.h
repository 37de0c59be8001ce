/* 64 bytes of text as a bit each: what the indexes of JSON and CSV are made with. After Langdale and Lemire, "Parsing Gigabytes of
 * JSON per Second" (2019), section 3.1. */
#ifndef SC_EXPR_MARKS_H
#define SC_EXPR_MARKS_H

#include <stdbool.h>
#include <stdint.h>

#define SC_MARKS_SPARE 8u /* places that sc_marks_put may write behind its last one */

/* The bytes that equal c. */
static inline uint64_t sc_marks_equal_plain(const char *p, char c) {
    uint64_t m = 0;
    for (int i = 0; i < 64; i++) m |= (uint64_t)(p[i] == c) << i;
    return m;
}

#ifdef __x86_64__
#include <immintrin.h>
#define SC_MARKS_AVX2 __attribute__((target("avx2,bmi")))

static inline bool sc_marks_have_avx2(void) { return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi"); }
SC_MARKS_AVX2 static inline __m256i sc_marks_load(const char *p) { return _mm256_loadu_si256((const __m256i *)(const void *)p); }
SC_MARKS_AVX2 static inline uint64_t sc_marks_of(__m256i a, __m256i b) { return (uint32_t)_mm256_movemask_epi8(a) | (uint64_t)(uint32_t)_mm256_movemask_epi8(b) << 32; }
SC_MARKS_AVX2 static inline uint64_t sc_marks_equal_avx2(const char *p, char c) {
    __m256i x = _mm256_set1_epi8(c);
    return sc_marks_of(_mm256_cmpeq_epi8(sc_marks_load(p), x), _mm256_cmpeq_epi8(sc_marks_load(p + 32), x));
}
#elif defined __aarch64__
#include <arm_neon.h>

/* NEON has no movemask. These loads deal the bytes out to four vectors in turn, so that shifts gather neighbours into a nibble. */
static inline uint8x16x4_t sc_marks_load(const char *p) { return vld4q_u8((const uint8_t *)p); }
/* Of the four vectors' comparisons. */
static inline uint64_t sc_marks_of(uint8x16_t a, uint8x16_t b, uint8x16_t c, uint8x16_t d) {
    uint8x16_t high = vsriq_n_u8(vsriq_n_u8(d, c, 1), vsriq_n_u8(b, a, 1), 2), both = vsriq_n_u8(high, high, 4);
    return vget_lane_u64(vreinterpret_u64_u8(vshrn_n_u16(vreinterpretq_u16_u8(both), 4)), 0);
}
static inline uint64_t sc_marks_equal_neon(const char *p, char c) {
    uint8x16x4_t v = sc_marks_load(p);
    uint8x16_t x = vdupq_n_u8((uint8_t)c);
    return sc_marks_of(vceqq_u8(v.val[0], x), vceqq_u8(v.val[1], x), vceqq_u8(v.val[2], x), vceqq_u8(v.val[3], x));
}
#endif

/* The fastest that needs no test of the processor. */
#ifdef __aarch64__
#define sc_marks_equal_baseline sc_marks_equal_neon
#else
#define sc_marks_equal_baseline sc_marks_equal_plain
#endif

/* From each opening quote up to its partner, without that. *open: all ones while a quote of the bytes before is; set for those that follow. */
static inline uint64_t sc_marks_inside(uint64_t quotes, uint64_t *open) {
#pragma GCC unroll 6
    for (unsigned k = 0; k < 6; k++) quotes ^= quotes << (1u << k);
    quotes ^= *open;
    *open = 0 - (quotes >> 63);
    return quotes;
}

/* Appends from + i for each bit i, and returns the new end. In groups, since nothing foresees where a loop over single bits ends. */
__attribute__((always_inline)) static inline uint32_t *sc_marks_put(uint32_t *to, uint64_t bits, uint32_t from) {
    uint32_t *end = to + __builtin_popcountll(bits);
    for (; to < end; to += SC_MARKS_SPARE) {
#pragma GCC unroll 8
        for (unsigned i = 0; i < SC_MARKS_SPARE; i++, bits &= bits - 1) {
            uint32_t at = from + (uint32_t)__builtin_ctzll(bits | (uint64_t)1 << 63);
            __asm__("" : "+r"(at)); /* gathering them in a vector is slower than storing each */
            to[i] = at;
        }
    }
    return end;
}

#endif
