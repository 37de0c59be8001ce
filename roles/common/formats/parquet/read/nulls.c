/* Nulls are often scattered at random, so nothing here branches on a row's bit. */
#include "nulls.h"

#include <string.h>

#include "roles/common/column/vector.h"
#include "roles/common/formats/parquet/codec/bits.h"

static inline uint32_t bit_at(const uint64_t *bits, uint32_t at) {
    return (uint32_t)(bits[at / 64] >> (at % 64)) & 1;
}

/* ---- spreading ---- */

/* From the last row down to `end`, in place; returns how many values are left. */
__attribute__((always_inline)) static inline uint32_t spread_rows(unsigned char *values, size_t size,
                                                                  const uint64_t *valid, uint32_t at, uint32_t n,
                                                                  uint32_t end, uint32_t ones) {
    static const unsigned char zero[16];
    for (uint32_t i = n; i > end && i > ones; i--) {
        uint32_t has_value = bit_at(valid, at + i - 1);
        ones -= has_value;
        memmove(values + (i - 1) * size, has_value ? values + ones * size : zero, size);
        n--;
    }
    return ones - (n - end);
}

static uint32_t spread_plain(void *values, uint32_t size, const uint64_t *valid, uint32_t at, uint32_t n, uint32_t end,
                             uint32_t ones) {
    switch (size) {
    case 1:
        return spread_rows(values, 1, valid, at, n, end, ones);
    case 2:
        return spread_rows(values, 2, valid, at, n, end, ones);
    case 4:
        return spread_rows(values, 4, valid, at, n, end, ones);
    case 8:
        return spread_rows(values, 8, valid, at, n, end, ones);
    default:
        return spread_rows(values, 16, valid, at, n, end, ones);
    }
}

__attribute__((always_inline)) static inline uint32_t find_positions(const uint64_t *valid, const uint32_t *sel,
                                                                     uint32_t n_sel, uint32_t *positions) {
    uint32_t before[SC_BATCH_ROWS_MAX / 64]; /* values before each word */
    uint32_t n = 0;
    before[0] = 0;
    for (uint32_t word = 0; n_sel && word < sel[n_sel - 1] / 64; word++)
        before[word + 1] = before[word] + (uint32_t)__builtin_popcountll(valid[word]);
    for (uint32_t i = 0; i < n_sel; i++) {
        uint64_t up_to_row = valid[sel[i] / 64] << (63 - sel[i] % 64);
        positions[n] = before[sel[i] / 64] + (uint32_t)__builtin_popcountll(up_to_row) - 1;
        n += (uint32_t)(up_to_row >> 63);
    }
    return n;
}

#ifdef __x86_64__
#include <immintrin.h>

#define EACH_BYTE UINT64_C(0x0101010101010101)

/* Byte i is bit i of m. */
static inline uint64_t bits_to_bytes(uint64_t m) {
    return (((m * EACH_BYTE) & UINT64_C(0x8040201008040201)) + 0x7f * EACH_BYTE) >> 7 & EACH_BYTE;
}

/* Eight 32-bit lanes at a time, of which a value takes `lanes`. n is a multiple of 8. */
__attribute__((target("avx2,popcnt"), always_inline)) static inline void
spread_lanes(uint32_t *values, uint32_t lanes, const uint64_t *valid, uint32_t at, uint32_t n, uint32_t ones) {
    static const uint8_t doubled[16] = {0x00, 0x03, 0x0c, 0x0f, 0x30, 0x33, 0x3c, 0x3f,
                                        0xc0, 0xc3, 0xcc, 0xcf, 0xf0, 0xf3, 0xfc, 0xff};
    while (n > ones) {
        n -= 8 / lanes;
        uint32_t bits;
        memcpy(&bits, (const unsigned char *)valid + (at + n) / 8, sizeof bits);
        bits = bits >> (at + n) % 8 & ((1u << 8 / lanes) - 1);
        ones -= (uint32_t)__builtin_popcount(bits);
        uint64_t is_set = bits_to_bytes(lanes == 1 ? bits : doubled[bits & 15]);
        __m256i sources = _mm256_cvtepu8_epi32(_mm_cvtsi64_si128((int64_t)(is_set * (EACH_BYTE << 8))));
        __m256i kept = _mm256_cvtepu8_epi32(_mm_cvtsi64_si128((int64_t)is_set));
        __m256i v = _mm256_loadu_si256((const __m256i *)(const void *)(values + (size_t)ones * lanes));
        v = _mm256_sign_epi32(_mm256_permutevar8x32_epi32(v, sources), kept);
        _mm256_storeu_si256((__m256i *)(void *)(values + (size_t)n * lanes), v);
    }
}

__attribute__((target("avx2,popcnt"))) static void spread_avx2(void *values, uint32_t size, const uint64_t *valid,
                                                               uint32_t at, uint32_t n, uint32_t ones) {
    if (size == 4)
        spread_lanes(values, 1, valid, at, n, ones);
    else
        spread_lanes(values, 2, valid, at, n, ones);
}

__attribute__((target("popcnt"))) static uint32_t positions_popcnt(const uint64_t *valid, const uint32_t *sel,
                                                                   uint32_t n_sel, uint32_t *positions) {
    return find_positions(valid, sel, n_sel, positions);
}
#elif defined __aarch64__
#include <arm_neon.h>

/* For the bits m of four rows: how many values precede row i, and the bytes that its lane of `size` bytes takes.
 * A table lookup gives zero for an index out of range. */
#define BEFORE(m, i) ((0x4332322132212110u >> 4 * ((m) & ((1 << (i)) - 1))) & 7)
#define LANE4(m, i) ((m) >> (i)&1 ? 0x03020100u + 0x04040404u * BEFORE(m, i) : UINT32_MAX)
#define LANE8(m, i) ((m) >> (i)&1 ? 0x0706050403020100u + 0x0808080808080808u * BEFORE(m, i) : UINT64_MAX)
#define ROW(lane, m) \
    { lane(m, 0), lane(m, 1), lane(m, 2), lane(m, 3) }
#define ROWS4(lane, m) ROW(lane, m), ROW(lane, (m) + 1), ROW(lane, (m) + 2), ROW(lane, (m) + 3)
#define ROWS(lane) ROWS4(lane, 0), ROWS4(lane, 4), ROWS4(lane, 8), ROWS4(lane, 12)

/* Four rows at a time. n is a multiple of 4, and size is 4 or 8. */
__attribute__((always_inline)) static inline void spread_neon(uint8_t *values, size_t size, const uint64_t *valid,
                                                              uint32_t at, uint32_t n, uint32_t ones) {
    static const uint32_t sources4[16][4] = {ROWS(LANE4)};
    static const uint64_t sources8[16][4] = {ROWS(LANE8)};
    while (n > ones) {
        n -= 4;
        uint32_t bits;
        memcpy(&bits, (const unsigned char *)valid + (at + n) / 8, sizeof bits);
        bits = bits >> (at + n) % 8 & 15;
        ones -= (uint32_t)(BEFORE(bits, 4));
        const uint8_t *from = values + ones * size;
        uint8_t *to = values + n * size;
        if (size == 4) {
            vst1q_u8(to, vqtbl1q_u8(vld1q_u8(from), vld1q_u8((const uint8_t *)sources4[bits])));
        } else {
            uint8x16x2_t v = {{vld1q_u8(from), vld1q_u8(from + 16)}};
            vst1q_u8(to, vqtbl2q_u8(v, vld1q_u8((const uint8_t *)sources8[bits])));
            vst1q_u8(to + 16, vqtbl2q_u8(v, vld1q_u8((const uint8_t *)sources8[bits] + 16)));
        }
    }
}
#endif

void sc_pq_spread(void *values, uint32_t size, const uint64_t *valid, uint32_t at, uint32_t n, uint32_t ones) {
#ifdef __x86_64__
    if ((size == 4 || size == 8) && __builtin_cpu_supports("avx2")) {
        uint32_t whole = n / 8 * 8;
        spread_avx2(values, size, valid, at, whole, spread_plain(values, size, valid, at, n, whole, ones));
        return;
    }
#elif defined __aarch64__
    if (size == 4 || size == 8) {
        uint32_t whole = n / 4 * 4;
        ones = spread_plain(values, size, valid, at, n, whole, ones);
        if (size == 4)
            spread_neon(values, 4, valid, at, whole, ones);
        else
            spread_neon(values, 8, valid, at, whole, ones);
        return;
    }
#endif
    spread_plain(values, size, valid, at, n, 0, ones);
}

/* ---- selecting ---- */

uint32_t sc_pq_value_positions(const uint64_t *valid, const uint32_t *sel, uint32_t n_sel, uint32_t *positions) {
#ifdef __x86_64__
    if (__builtin_cpu_supports("popcnt"))
        return positions_popcnt(valid, sel, n_sel, positions);
#endif
    return find_positions(valid, sel, n_sel, positions);
}

void sc_pq_gather_bits(uint64_t *to, uint32_t at, const uint64_t *from, const uint32_t *sel, uint32_t n_sel) {
    for (uint32_t first = 0; first < n_sel; first += 64) {
        uint32_t n = SC_MIN(n_sel - first, 64u);
        uint64_t word = 0;
        for (uint32_t i = n; i-- > 0;)
            word = word * 2 + bit_at(from, sel[first + i]);
        sc_bits_store(to, at + first, word, n);
    }
}
