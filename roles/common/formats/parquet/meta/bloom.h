/* Split block Bloom filters: https://github.com/apache/parquet-format/blob/master/BloomFilter.md
 *
 * Blocks of eight 32-bit words; a value sets one bit in each word of one block. The upper half of its hash (XXH64 of the plain value,
 * for BYTE_ARRAY without the length) chooses the block, the lower half the bits. */
#ifndef SC_PARQUET_BLOOM_H
#define SC_PARQUET_BLOOM_H

#include <xxhash.h>

#include "base/attr.h"

#define SC_PQ_BLOOM_BLOCK 32u /* bytes */

static inline uint64_t sc_pq_bloom_hash(const void *p, size_t n) { return XXH64(p, n, 0); }

static inline uint32_t sc_pq_bloom_bit(uint64_t hash, unsigned word) {
    static const uint32_t salt[8] = {0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d, 0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31};
    return (uint32_t)1 << (((uint32_t)hash * salt[word]) >> 27);
}

/* Number of the value's block among n. */
static inline uint32_t sc_pq_bloom_at(uint64_t hash, uint32_t n) { return (uint32_t)(((hash >> 32) * n) >> 32); }

/* `words`: 8 a block. */
static inline void sc_pq_bloom_put(uint32_t *words, uint32_t blocks, uint64_t hash) {
    uint32_t *b = words + (size_t)sc_pq_bloom_at(hash, blocks) * 8;
    for (unsigned i = 0; i < 8; i++) b[i] |= sc_pq_bloom_bit(hash, i);
}

/* One block, read from the file. */
static inline bool sc_pq_bloom_may_have(const uint32_t *block, uint64_t hash) {
    for (unsigned i = 0; i < 8; i++)
        if (!(block[i] & sc_pq_bloom_bit(hash, i))) return false;
    return true;
}

/* Halves a filter of a power of two blocks (neighbours become one, as the choice of the block wants it) while fewer than `fpp` of
 * absent values would pass. Returns the blocks that are left. */
uint32_t sc_pq_bloom_shrink(uint32_t *words, uint32_t blocks, double fpp);

#endif
