/* The Bloom filters of row groups, with the hash functions of the Java library. Pure. */
#ifndef SC_ORC_BLOOM_H
#define SC_ORC_BLOOM_H

#include "tail.h"

struct sc_orc_bloom {
    unsigned char *bits; /* bit i of byte i / 8 */
    uint32_t n_bits;     /* a multiple of 64 */
    uint32_t n_hashes;
};

uint64_t sc_orc_hash_integer(int64_t v);
uint64_t sc_orc_hash_bytes(struct sc_str s);

/* Sets the sizes for so many values and this probability of a false positive; `bits` is the caller's to allocate. */
struct sc_orc_bloom sc_orc_bloom_plan(uint64_t values, double probability);
void sc_orc_bloom_add(struct sc_orc_bloom *b, uint64_t hash);

/* False if the file's writer is known to have hashed otherwise. */
bool sc_orc_bloom_is_trusted(const struct sc_orc_tail *t, enum sc_orc_kind kind);
/* True also if the filter is not valid. */
bool sc_orc_bloom_may_contain(const Orc__Bloom *filter, uint64_t hash);

#endif
