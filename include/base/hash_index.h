/* A hash index over an array that its owner keeps and only appends to: finds the positions that have a hash, in
 * ascending order. The owner compares the elements. Storage comes from the arena given at each call. Not thread-safe.
 */
#ifndef SC_BASE_HASH_INDEX_H
#define SC_BASE_HASH_INDEX_H

#include "base/map.h"

#define SC_HASH_INDEX_END UINT32_MAX
#define SC_HASH_INDEX_MIN 16u /* elements below which searching them in turn is faster */

struct sc_hash_index {
    uint32_t n, cap; /* positions indexed, and allocated */
    struct sc_hash_link {
        uint32_t hash, next;
    } * links;
    struct sc_hash_bucket {
        uint32_t first, last;
    } * buckets; /* 2 * cap of them */
};

/* Indexes position x->n. False: out of memory, and the index is as it was. */
SC_NODISCARD bool sc_hash_index_add(struct sc_arena *a, struct sc_hash_index *x, uint32_t hash);

static inline uint32_t sc_hash_index_skip_(const struct sc_hash_index *x, uint32_t i, uint32_t hash) {
    while (i != SC_HASH_INDEX_END && x->links[i].hash != hash)
        i = x->links[i].next;
    return i;
}

static inline uint32_t sc_hash_index_first(const struct sc_hash_index *x, uint32_t hash) {
    return x->n ? sc_hash_index_skip_(x, x->buckets[hash & (2 * x->cap - 1)].first, hash) : SC_HASH_INDEX_END;
}

/* The next position with the hash of position i. */
static inline uint32_t sc_hash_index_next(const struct sc_hash_index *x, uint32_t i) {
    return sc_hash_index_skip_(x, x->links[i].next, x->links[i].hash);
}

#endif
