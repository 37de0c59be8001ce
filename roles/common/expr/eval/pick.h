/* Private: from truth values, a byte a row, to the numbers of the rows that are true. */
#ifndef SC_EXPR_PICK_H
#define SC_EXPR_PICK_H

#ifdef __SSE2__
#include <emmintrin.h>
#elif defined __aarch64__
#include <arm_neon.h>
#endif

#include "base/attr.h"

#define SC_PICK_SLACK 8u /* the row list must have room for so many more than it gets */

/* For eight bits: the places of those set, and how many. */
struct sc_pick_table {
    uint8_t places[256][8];
    uint8_t count[256];
};

static inline void sc_pick_init(struct sc_pick_table *t) {
    for (unsigned m = 0; m < 256; m++) {
        uint8_t n = 0;
        for (uint8_t k = 0; k < 8; k++)
            if (m >> k & 1) t->places[m][n++] = k;
        t->count[m] = n;
    }
}

/* x[i] is 0 or 1; flip: the rows that are false. Returns how many rows there are. */
static inline uint32_t sc_pick(const struct sc_pick_table *t, const uint8_t *x, uint32_t n, uint8_t flip, uint32_t *out) {
    uint32_t k = 0, i = 0;
#ifdef __SSE2__
    const __m128i zero = _mm_setzero_si128();
    const unsigned other = flip ? 0xffff : 0;
    for (; i + 16 <= n; i += 16) {
        __m128i v = _mm_slli_epi16(_mm_loadu_si128((const __m128i *)(const void *)(x + i)), 7);
        unsigned bits = (unsigned)_mm_movemask_epi8(v) ^ other;
        for (unsigned half = 0; half < 16; half += 8) {
            unsigned m = bits >> half & 255;
            __m128i places = _mm_unpacklo_epi8(_mm_loadl_epi64((const __m128i *)(const void *)t->places[m]), zero), base = _mm_set1_epi32((int)(i + half));
            _mm_storeu_si128((__m128i *)(void *)(out + k), _mm_add_epi32(_mm_unpacklo_epi16(places, zero), base));
            _mm_storeu_si128((__m128i *)(void *)(out + k + 4), _mm_add_epi32(_mm_unpackhi_epi16(places, zero), base));
            k += t->count[m];
        }
    }
#elif defined __aarch64__
    for (; i + 8 <= n; i += 8) {
        uint64_t bytes;
        __builtin_memcpy(&bytes, x + i, 8);
        unsigned m = (unsigned)(bytes * UINT64_C(0x0102040810204080) >> 56) ^ (flip ? 255 : 0); /* bit j: byte j */
        uint16x8_t places = vmovl_u8(vld1_u8(t->places[m]));
        vst1q_u32(out + k, vaddw_u16(vdupq_n_u32(i), vget_low_u16(places)));
        vst1q_u32(out + k + 4, vaddw_high_u16(vdupq_n_u32(i), places));
        k += t->count[m];
    }
#else
    (void)t;
#endif
    for (; i < n; i++) {
        out[k] = i;
        k += x[i] ^ flip;
    }
    return k;
}

#endif
