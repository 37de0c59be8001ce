#include "bloom.h"

#include <math.h>

#define HASHES_MAX 64u
#define BITS_MAX (1u << 30)

/* Thomas Wang's hash, with the sign-extending shifts that Java's signed integers have. */
uint64_t sc_orc_hash_integer(int64_t v) {
    uint64_t h = ~(uint64_t)v + ((uint64_t)v << 21);
    h = (h ^ (uint64_t)((int64_t)h >> 24)) * 265;
    h = (h ^ (uint64_t)((int64_t)h >> 14)) * 21;
    h ^= (uint64_t)((int64_t)h >> 28);
    return h + (h << 31);
}

static uint64_t rotate(uint64_t v, unsigned n) {
    return v << n | v >> (64 - n);
}

/* One of the two lanes of the 128-bit MurmurHash3. */
uint64_t sc_orc_hash_bytes(struct sc_str s) {
    uint64_t h = 104729;
    for (size_t at = 0; at < s.n; at += 8) {
        uint64_t word = 0;
        memcpy(&word, s.p + at, SC_MIN(s.n - at, sizeof word));
        h ^= rotate(word * UINT64_C(0x87c37b91114253d5), 31) * UINT64_C(0x4cf5ad432745937f);
        if (s.n - at >= sizeof word)
            h = rotate(h, 27) * 5 + 0x52dce729;
    }
    h ^= s.n;
    h = (h ^ h >> 33) * UINT64_C(0xff51afd7ed558ccd);
    h = (h ^ h >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
    return h ^ h >> 33;
}

/* i counts from 1. */
static uint32_t position(uint64_t hash, uint32_t i, uint32_t n_bits) {
    const uint32_t combined = (uint32_t)hash + i * (uint32_t)(hash >> 32);
    return (combined >> 31 ? ~combined : combined) % n_bits;
}

struct sc_orc_bloom sc_orc_bloom_plan(uint64_t values, double probability) {
    const double bits = fmin(-(double)values * log(probability) / (M_LN2 * M_LN2), BITS_MAX - 1);
    struct sc_orc_bloom b = {.n_bits = (uint32_t)bits / 64 * 64 + 64};
    b.n_hashes = (uint32_t)fmin(fmax(round(b.n_bits / (double)values * M_LN2), 1), HASHES_MAX);
    return b;
}

void sc_orc_bloom_add(struct sc_orc_bloom *b, uint64_t hash) {
    for (uint32_t i = 1; i <= b->n_hashes; i++) {
        const uint32_t at = position(hash, i, b->n_bits);
        b->bits[at / 8] |= (unsigned char)(1 << at % 8);
    }
}

/* The C++ library shifted without sign before 1.6.12 and 1.7.1 (ORC-1024), and has garbled TINYINT values. */
bool sc_orc_bloom_is_trusted(const struct sc_orc_tail *t, enum sc_orc_kind kind) {
    if (t->writer != SC_ORC_BY_CPP)
        return t->writer == SC_ORC_BY_JAVA || t->writer == SC_ORC_BY_SPARKC;
    const bool is_old =
        !t->software.n || sc_str_starts(t->software, SC_STR("1.6.")) || sc_str_starts(t->software, SC_STR("1.7.0"));
    return !is_old && kind != SC_ORC_BYTE;
}

bool sc_orc_bloom_may_contain(const Orc__Bloom *filter, uint64_t hash) {
    const struct sc_str bits = sc_protobuf_str(filter->bits);
    if (!bits.n || bits.n % 8 || bits.n > BITS_MAX / 8)
        return true;
    for (uint32_t i = 1; i <= SC_MIN(filter->hashes, (uint64_t)HASHES_MAX); i++) {
        const uint32_t at = position(hash, i, (uint32_t)bits.n * 8);
        if (!((unsigned char)bits.p[at / 8] >> at % 8 & 1))
            return false;
    }
    return true;
}
