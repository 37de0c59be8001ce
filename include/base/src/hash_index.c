#include "base/hash_index.h"

static void hash_index_link(struct sc_hash_index *x, uint32_t hash) {
    struct sc_hash_bucket *b = &x->buckets[hash & (2 * x->cap - 1)];
    *(b->first == SC_HASH_INDEX_END ? &b->first : &x->links[b->last].next) = x->n;
    b->last = x->n;
    x->links[x->n++] = (struct sc_hash_link){hash, SC_HASH_INDEX_END};
}

bool sc_hash_index_add(struct sc_arena *a, struct sc_hash_index *x, uint32_t hash) {
    if (x->n == x->cap) {
        if (x->cap >= (uint32_t)1 << 30)
            return false;
        struct sc_hash_index grown = {.cap = SC_MAX(2 * x->cap, 2 * SC_HASH_INDEX_MIN)};
        grown.links = SC_NEW_N(a, struct sc_hash_link, grown.cap);
        grown.buckets = SC_NEW_N(a, struct sc_hash_bucket, 2 * (size_t)grown.cap);
        if (!grown.links || !grown.buckets)
            return false;
        memset(grown.buckets, 0xff, 2 * (size_t)grown.cap * sizeof *grown.buckets);
        for (uint32_t i = 0; i < x->n; i++)
            hash_index_link(&grown, x->links[i].hash);
        *x = grown;
    }
    hash_index_link(x, hash);
    return true;
}
