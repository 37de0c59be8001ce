#include "unpack.h"

uint32_t sc_pq_unpack_plain(const unsigned char *bits, uint32_t at, uint32_t width, uint32_t n, uint32_t *out) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < n; i++) {
        out[i] = sc_pq_unpack_one(bits, at + i, width);
        most = SC_MAX(most, out[i]);
    }
    return most;
}

#if defined __x86_64__ || defined __aarch64__
/* Eight values at a time. Value i of a group begins at bit i * width, and with at most 25 bits lies in the four bytes from
 * byte i * width / 8 on: a shuffle brings those into lane i, a shift by i * width % 8 and a mask leave the value. A shuffle
 * reaches 16 bytes only, so the upper four lanes load from the byte where value 4 begins. */
#define FIRST(w, i) ((i) < 4 ? 0 : (4 * (w)) >> 3)
#define BYTE(w, i, b) (char)((((i) * (w)) >> 3) - FIRST(w, i) + (b))
#define LANE(w, i) BYTE(w, i, 0), BYTE(w, i, 1), BYTE(w, i, 2), BYTE(w, i, 3)
#define SHIFT(w, i) ((i) * (w)) & 7
#define ROW(w) \
    {{LANE(w, 0), LANE(w, 1), LANE(w, 2), LANE(w, 3), LANE(w, 4), LANE(w, 5), LANE(w, 6), LANE(w, 7)}, \
     {SHIFT(w, 0), SHIFT(w, 1), SHIFT(w, 2), SHIFT(w, 3), SHIFT(w, 4), SHIFT(w, 5), SHIFT(w, 6), SHIFT(w, 7)}}

static const struct {
    _Alignas(32) char shuffle[32];
    _Alignas(32) uint32_t shift[8];
} rows[26] = {ROW(0),  ROW(1),  ROW(2),  ROW(3),  ROW(4),  ROW(5),  ROW(6),  ROW(7),  ROW(8),  ROW(9),  ROW(10), ROW(11), ROW(12),
              ROW(13), ROW(14), ROW(15), ROW(16), ROW(17), ROW(18), ROW(19), ROW(20), ROW(21), ROW(22), ROW(23), ROW(24), ROW(25)};
#endif

#ifdef __x86_64__
#include <immintrin.h>

__attribute__((target("avx2"))) static uint32_t unpack_avx2(const unsigned char *bits, uint32_t at, uint32_t width, uint32_t n, uint32_t *out) {
    if (width > 25) return sc_pq_unpack_plain(bits, at, width, n, out);
    uint32_t head = SC_MIN(-at & 7, n), most = sc_pq_unpack_plain(bits, at, width, head, out);
    at += head;
    n -= head;
    out += head;
    const unsigned char *p = bits + (uint64_t)at * width / 8, *high = p + FIRST(width, 4);
    __m256i shuffle = _mm256_load_si256((const __m256i *)(const void *)rows[width].shuffle);
    __m256i shift = _mm256_load_si256((const __m256i *)(const void *)rows[width].shift);
    __m256i mask = _mm256_set1_epi32((int)((1u << width) - 1)), top = _mm256_setzero_si256();
    uint32_t whole = n & ~7u;
    for (uint32_t i = 0; i < whole; i += 8, p += width, high += width) {
        __m256i v = _mm256_loadu2_m128i((const __m128i *)(const void *)high, (const __m128i *)(const void *)p);
        v = _mm256_and_si256(_mm256_srlv_epi32(_mm256_shuffle_epi8(v, shuffle), shift), mask);
        _mm256_storeu_si256((__m256i *)(void *)(out + i), v);
        top = _mm256_max_epu32(top, v);
    }
    __m128i m = _mm_max_epu32(_mm256_castsi256_si128(top), _mm256_extracti128_si256(top, 1));
    m = _mm_max_epu32(m, _mm_shuffle_epi32(m, 0x4e));
    m = _mm_max_epu32(m, _mm_shuffle_epi32(m, 0xb1));
    uint32_t most_whole = (uint32_t)_mm_cvtsi128_si32(m), most_tail = sc_pq_unpack_plain(bits, at + whole, width, n - whole, out + whole);
    return SC_MAX(most, SC_MAX(most_whole, most_tail));
}

sc_pq_unpack_fn *sc_pq_unpack_best(void) { return __builtin_cpu_supports("avx2") ? unpack_avx2 : sc_pq_unpack_plain; }
#elif defined __aarch64__
#include <arm_neon.h>

/* Four values; NEON shifts to the right by negative counts. */
static inline uint32x4_t unpack_four(const unsigned char *p, uint8x16_t shuffle, int32x4_t shift, uint32x4_t mask) {
    return vshlq_u32(vreinterpretq_u32_u8(vqtbl1q_u8(vld1q_u8(p), shuffle)), shift) & mask;
}

static uint32_t unpack_neon(const unsigned char *bits, uint32_t at, uint32_t width, uint32_t n, uint32_t *out) {
    if (width > 25) return sc_pq_unpack_plain(bits, at, width, n, out);
    uint32_t head = SC_MIN(-at & 7, n), most = sc_pq_unpack_plain(bits, at, width, head, out);
    at += head;
    n -= head;
    out += head;
    const unsigned char *p = bits + (uint64_t)at * width / 8;
    const uint8_t *shuffle = (const uint8_t *)rows[width].shuffle;
    const int32_t *shift = (const int32_t *)rows[width].shift;
    uint8x16_t shuffle_low = vld1q_u8(shuffle), shuffle_high = vld1q_u8(shuffle + 16);
    int32x4_t shift_low = -vld1q_s32(shift), shift_high = -vld1q_s32(shift + 4);
    uint32x4_t mask = vdupq_n_u32((1u << width) - 1), top = vdupq_n_u32(0);
    uint32_t whole = n & ~7u;
    for (uint32_t i = 0; i < whole; i += 8, p += width) {
        uint32x4_t low = unpack_four(p, shuffle_low, shift_low, mask), high = unpack_four(p + FIRST(width, 4), shuffle_high, shift_high, mask);
        vst1q_u32(out + i, low);
        vst1q_u32(out + i + 4, high);
        top = vmaxq_u32(top, vmaxq_u32(low, high));
    }
    uint32_t most_whole = vmaxvq_u32(top), most_tail = sc_pq_unpack_plain(bits, at + whole, width, n - whole, out + whole);
    return SC_MAX(most, SC_MAX(most_whole, most_tail));
}

sc_pq_unpack_fn *sc_pq_unpack_best(void) { return unpack_neon; }
#else
sc_pq_unpack_fn *sc_pq_unpack_best(void) { return sc_pq_unpack_plain; }
#endif
