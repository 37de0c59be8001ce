/* The arithmetic of transform.h by physical type, inline for the loops of kernels. Pure; any thread. Widths are
 * positive. https://iceberg.apache.org/spec/#appendix-b-32-bit-hash-requirements */
#ifndef SC_VALUE_TRANSFORM_STEPS_H
#define SC_VALUE_TRANSFORM_STEPS_H

#include "base/calendar.h"
#include "murmur.h"
#include "roles/common/column/type.h"
#include "string/chars.h"

#define SC_TRANSFORM_HOUR_US INT64_C(3600000000)

static inline uint32_t sc_transform_hash_end(uint32_t h, size_t bytes) {
    h ^= (uint32_t)bytes;
    h = (h ^ h >> 16) * 0x85ebca6bu;
    h = (h ^ h >> 13) * 0xc2b2ae35u;
    return h ^ h >> 16;
}

/* The reference MurmurHash3, whose tail differs from that of sc_hash_murmur. */
static inline uint32_t sc_transform_hash_bytes(struct sc_str s) {
    uint32_t h = 0, tail = 0;
    size_t i = 0;
    for (uint32_t word; i + 4 <= s.n; i += 4) {
        memcpy(&word, s.p + i, 4);
        h = sc_murmur_mix(h, word);
    }
    for (size_t k = s.n; k > i; k--)
        tail = tail << 8 | (uint8_t)s.p[k - 1];
    return sc_transform_hash_end(h ^ sc_murmur_rotate(tail * 0xcc9e2d51u, 15) * 0x1b873593u, s.n);
}

/* Narrower integers and dates are hashed as longs too, so that widening a column keeps its buckets. */
static inline uint32_t sc_transform_hash_long(int64_t v) {
    return sc_transform_hash_end(sc_murmur_mix(sc_murmur_mix(0, (uint32_t)v), (uint32_t)((uint64_t)v >> 32)), 8);
}

/* Of the fewest big-endian bytes that hold the unscaled value with its sign. */
static inline uint32_t sc_transform_hash_decimal(sc_i128 unscaled) {
    const sc_i128 magnitude = unscaled < 0 ? ~unscaled : unscaled;
    const uint64_t high = (uint64_t)(magnitude >> 64), low = (uint64_t)magnitude;
    const size_t bits = (size_t)(high ? 128 - __builtin_clzll(high) : 64 - __builtin_clzll(low | 1)), n = bits / 8 + 1;
    const uint64_t words[2] = {__builtin_bswap64((uint64_t)(unscaled >> 64)), __builtin_bswap64((uint64_t)unscaled)};
    return sc_transform_hash_bytes((struct sc_str){(const char *)words + sizeof words - n, n});
}

static inline int32_t sc_transform_bucket(uint32_t hash, int32_t width) {
    return (int32_t)((hash & INT32_MAX) % (uint32_t)width);
}

/* Both steps wrap as in Java: files are partitioned by the values that its implementation computes. */
static inline int32_t sc_transform_truncate_int(int32_t v, int32_t width) {
    const int32_t rest = v % width;
    const int32_t below =
        width <= INT32_MAX / 2 ? rest + (rest < 0 ? width : 0) : (int32_t)((uint32_t)rest + (uint32_t)width) % width;
    return (int32_t)((uint32_t)v - (uint32_t)below);
}

static inline int64_t sc_transform_truncate_long(int64_t v, int32_t width) {
    return (int64_t)((uint64_t)v - (uint64_t)sc_floor_mod(v, width));
}

/* Rounding a negative value down can add a digit. */
static inline sc_i128 sc_transform_truncate_decimal(sc_i128 unscaled, int32_t width) {
    const int64_t rest = unscaled == (int64_t)unscaled ? (int64_t)unscaled % width : (int64_t)(unscaled % width);
    return unscaled - (rest < 0 ? rest + width : rest);
}

static inline struct sc_str sc_transform_truncate_text(struct sc_str s, int32_t width, bool is_binary) {
    if (s.n > (size_t)width)
        s.n = is_binary ? (size_t)width : sc_skip_chars(s, width);
    return s;
}

/* All count from 1970-01-01T00:00 UTC. */
static inline int32_t sc_transform_years(int32_t days) {
    return sc_civil_of(days).year - 1970;
}

static inline int32_t sc_transform_months(int32_t days) {
    const struct sc_civil date = sc_civil_of(days);
    return (date.year - 1970) * 12 + (int32_t)date.month - 1;
}

static inline int32_t sc_transform_days(int64_t micros) {
    return (int32_t)sc_floor_div(micros, SC_DAY_US);
}

static inline int32_t sc_transform_hours(int64_t micros) {
    return (int32_t)sc_floor_div(micros, SC_TRANSFORM_HOUR_US);
}

#endif
