#include "table.h"

#include "roles/executor/memory/each.h"

#define BUCKET_KEYS 5u /* on average, at most; then one key in 40 overflows */
#define BUCKETS_MAX ((uint64_t)1 << 30)
#define CACHED_BYTES ((size_t)256 << 10)

#define AHEAD 32u /* buckets that are prefetched. Processors drop prefetches that come in longer bursts */

static unsigned char no_row[SC_PAGE_BYTES] __attribute__((aligned(64))); /* never written */

static size_t slot_bytes(const struct sc_hash_table *t) {
    return t->mode == SC_HASH_ARRAY ? (t->n + 2) * sizeof *t->array : t->n * sizeof *t->buckets;
}

void sc_hash_table_free_slots(struct sc_hash_table *t) {
    sc_mem_free(t->mem, t->array, slot_bytes(t));
    t->mode = SC_HASH_NONE;
    t->array = NULL;
    t->n = 0;
}

void sc_hash_table_free(struct sc_hash_table *t) {
    sc_hash_table_free_slots(t);
    sc_mem_free(t->mem, t->pages, t->cap_pages * sizeof *t->pages);
    *t = (struct sc_hash_table){.mem = t->mem};
}

size_t sc_hash_table_bytes(uint64_t keys) {
    return (keys / BUCKET_KEYS + 1) * sizeof(struct sc_tag_bucket);
}

uint64_t sc_hash_table_capacity(const struct sc_hash_table *t) {
    return t->mode == SC_HASH_BUCKETS ? t->n * BUCKET_KEYS : 0;
}

static bool is_large(const struct sc_hash_table *t) {
    return slot_bytes(t) > CACHED_BYTES;
}

static struct sc_error *allocate_slots(struct sc_hash_table *t, bool must, bool *ret) {
    void *p;
    SC_TRY((must ? sc_mem_alloc : sc_mem_try_alloc)(t->mem, slot_bytes(t), &p));
    t->array = p;
    *ret = p != NULL;
    return NULL;
}

struct sc_error *sc_hash_table_use_array(struct sc_hash_table *t, int64_t min, uint64_t values, bool must, bool *ret) {
    struct sc_hash_table next = *t;
    next.mode = SC_HASH_ARRAY;
    next.min = min;
    next.n = values;
    SC_TRY(allocate_slots(&next, must, ret));
    if (!*ret)
        return NULL;
    sc_hash_table_free_slots(t);
    *t = next;
    return NULL;
}

/* A bucket's tags go to neighbouring ones, so they are counted instead of being searched for room. */
static void move_buckets(const struct sc_hash_table *from, struct sc_hash_table *to) {
    struct sc_tag_bucket *buckets = to->buckets;
    const uint64_t n = to->n;
    for (const struct sc_tag_bucket *b = from->buckets; b < from->buckets + from->n; b++) {
        const uint32_t used = (uint32_t)__builtin_ctz(sc_hash_candidates(b, 0) | 1u << SC_HASH_SLOTS);
        for (uint32_t i = 0; i < used; i++) {
            uint64_t at = sc_hash_home(n, b->tags[i]);
            while (SC_UNLIKELY(buckets[at].tags[SC_HASH_SLOTS - 1]))
                at = at + 1 < n ? at + 1 : 0;
            uint32_t *last = &buckets[at].ids[SC_HASH_SLOTS - 1]; /* counts until it is needed */
            const uint32_t slot = (*last)++;
            buckets[at].tags[slot] = b->tags[i];
            buckets[at].ids[slot] = b->ids[i];
        }
    }
    for (struct sc_tag_bucket *b = buckets; b < buckets + n; b++)
        b->ids[SC_HASH_SLOTS - 1] = b->tags[SC_HASH_SLOTS - 1] ? b->ids[SC_HASH_SLOTS - 1] : 0;
}

struct sc_error *sc_hash_table_use_buckets(struct sc_hash_table *t, uint64_t keys, bool must, bool *ret) {
    struct sc_hash_table next = *t;
    next.mode = SC_HASH_BUCKETS;
    next.n = keys / BUCKET_KEYS + 1;
    *ret = false;
    if (next.n > BUCKETS_MAX)
        return must ? sc_pool_limit_error(t->mem->pool, slot_bytes(&next)) : NULL;
    SC_TRY(allocate_slots(&next, must, ret));
    if (!*ret)
        return NULL;
    if (t->mode == SC_HASH_BUCKETS)
        move_buckets(t, &next);
    sc_hash_table_free_slots(t);
    *t = next;
    return NULL;
}

struct sc_error *sc_hash_table_reserve_pages(struct sc_hash_table *t, uint64_t n) {
    if (t->n_pages + n < t->cap_pages)
        return NULL;
    const uint64_t most = t->is_of_rows ? UINT32_MAX : SC_HASH_PAGES_MAX;
    if (t->n_pages + n > most)
        return sc_pool_limit_error(t->mem->pool, n * SC_PAGE_BYTES);
    const uint64_t cap = SC_MIN(t->n_pages * 2 + n + 1, most) + 1;
    SC_TRY(sc_mem_grow(t->mem, &t->pages, t->cap_pages * sizeof *t->pages, cap * sizeof *t->pages));
    t->cap_pages = cap;
    t->pages[0] = no_row;
    return NULL;
}

/* ---- finding ---- */

#define FIND_VALUES(T) SC_EACH(T, key, n, sel[i], { ids[i] = array[SC_MIN((uint64_t)(int64_t)*v - min, none)]; })

static void find_in_array(const struct sc_hash_table *t, const struct sc_vec *key, const uint32_t *sel, uint32_t n,
                          uint32_t *restrict ids) {
    const uint32_t *array = t->array;
    const uint64_t min = (uint64_t)t->min, none = t->n;
    switch (sc_vec_all_null(key) ? SC_P_NONE : key->phys) {
    case SC_P_I8:
        FIND_VALUES(int8_t);
        break;
    case SC_P_I16:
        FIND_VALUES(int16_t);
        break;
    case SC_P_I32:
        FIND_VALUES(int32_t);
        break;
    case SC_P_I64:
        FIND_VALUES(int64_t);
        break;
    default:
        for (uint32_t i = 0; i < n; i++)
            ids[i] = array[none + 1];
        return;
    }
    for (uint32_t i = 0; sc_vec_some_null(key) && i < n; i++)
        ids[i] = sc_bit(key->valid, sel[i]) ? ids[i] : array[none + 1];
}

void sc_hash_table_fetch(const struct sc_hash_table *t, const uint64_t *hash, uint32_t n) {
    const struct sc_tag_bucket *buckets = t->buckets;
    const uint64_t n_buckets = is_large(t) ? t->n : 0;
    for (uint32_t i = 0; i < n && n_buckets; i++) {
        const volatile uint32_t *tags = buckets[sc_hash_home(n_buckets, sc_hash_tag(hash[i]))].tags;
        (void)__atomic_load_n(tags, __ATOMIC_RELAXED);
    }
}

static inline __attribute__((always_inline)) void find_in_buckets(const struct sc_hash_table *t, bool prefetches,
                                                                  const uint64_t *hash, uint32_t n,
                                                                  uint32_t *restrict ids) {
    const struct sc_tag_bucket *buckets = t->buckets, *homes[SC_HASH_BLOCK_ROWS];
    const uint64_t n_buckets = t->n;
    unsigned char *const *pages = t->pages;
    for (size_t i = 0; prefetches && i < n; i++) {
        homes[i] = buckets + sc_hash_home(n_buckets, sc_hash_tag(hash[i]));
        if (i < AHEAD)
            __builtin_prefetch(homes[i]);
    }
    for (size_t i = 0; i < n; i++) {
        const uint32_t tag = sc_hash_tag(hash[i]);
        const struct sc_tag_bucket *b = prefetches ? homes[i] : buckets + sc_hash_home(n_buckets, tag);
        uint32_t bits;
        if (prefetches && i + AHEAD < n)
            __builtin_prefetch(homes[i + AHEAD]);
        while (SC_UNLIKELY(!(bits = sc_hash_candidates(b, tag))))
            b = b + 1 < buckets + n_buckets ? b + 1 : buckets;
        ids[i] = b->ids[(uint32_t)__builtin_ctz(bits)];
        if (prefetches)
            __builtin_prefetch(sc_hash_row(pages, ids[i]));
    }
}

void sc_hash_table_find(const struct sc_hash_table *t, const struct sc_vec *key, const uint32_t *sel,
                        const uint64_t *hash, uint32_t n, uint32_t *ids) {
    if (t->mode == SC_HASH_ARRAY)
        find_in_array(t, key, sel, n, ids);
    else if (is_large(t))
        find_in_buckets(t, true, hash, n, ids);
    else
        find_in_buckets(t, false, hash, n, ids);
}

/* A tag never changes once it is set, so a stale copy of the tags only proposes a slot in vain. */
uint32_t *sc_hash_table_claim_shared(struct sc_hash_table *t, uint32_t tag, uint32_t *skip) {
    for (;;) {
        const uint64_t at = sc_hash_home(t->n, tag) + *skip / SC_HASH_SLOTS;
        const uint32_t first = *skip % SC_HASH_SLOTS;
        struct sc_tag_bucket *b = &t->buckets[at < t->n ? at : at - t->n], copy;
        uint64_t words[SC_HASH_SLOTS / 2];
        _Pragma("GCC unroll 4") for (uint32_t i = 0; i < SC_COUNTOF(words); i++) words[i] =
            __atomic_load_n((const uint64_t *)(const void *)b->tags + i, __ATOMIC_RELAXED);
        memcpy(copy.tags, words, sizeof words);
        const uint32_t bits = sc_hash_candidates(&copy, tag) >> first;
        *skip += bits ? (uint32_t)__builtin_ctz(bits) + 1 : SC_HASH_SLOTS - first;
        const uint32_t slot = (*skip - 1) % SC_HASH_SLOTS;
        uint32_t old = 0;
        if (bits &&
            (__atomic_compare_exchange_n(&b->tags[slot], &old, tag, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED) ||
             old == tag))
            return &b->ids[slot];
    }
}
