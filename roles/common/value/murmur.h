/* Spark's variant of 32-bit MurmurHash3, which hash(), bucketing and count-min sketches depend on. */
#ifndef SC_VALUE_MURMUR_H
#define SC_VALUE_MURMUR_H

#include <stdint.h>
#include <string.h>

static inline uint32_t sc_murmur_rotate(uint32_t x, unsigned n) {
    return x << n | x >> (32 - n);
}

static inline uint32_t sc_murmur_mix(uint32_t h, uint32_t k) {
    h ^= sc_murmur_rotate(k * 0xcc9e2d51u, 15) * 0x1b873593u;
    return sc_murmur_rotate(h, 13) * 5 + 0xe6546b64u;
}

/* Differs from the reference algorithm in the tail: each remaining byte is mixed in as a sign-extended word. */
static inline uint32_t sc_hash_murmur(const void *p, size_t n, uint32_t seed) {
    const signed char *s = p;
    uint32_t h = seed;
    size_t i = 0;
    for (; i + 4 <= n; i += 4) {
        uint32_t k;
        memcpy(&k, s + i, 4);
        h = sc_murmur_mix(h, k);
    }
    for (; i < n; i++)
        h = sc_murmur_mix(h, (uint32_t)s[i]);
    h ^= (uint32_t)n;
    h = (h ^ h >> 16) * 0x85ebca6bu;
    h = (h ^ h >> 13) * 0xc2b2ae35u;
    return h ^ h >> 16;
}

#endif
