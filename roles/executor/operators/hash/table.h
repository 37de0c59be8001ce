/* The hash table of aggregates and joins: an index from keys to rows, which stay where they are (memory/rows.h).
 *
 * A slot holds the 32-bit ID of a row: the number of its page, and its offset there. The table has two modes:
 *
 *   ARRAY    One integer key whose values lie close together. A value is the number of its slot, so a row that is found
 *            has that value. Null has a slot of its own.
 *   BUCKETS  Any keys. A bucket is one cache line with eight slots, each with a tag: 32 bits of the hash. The tag also
 *            chooses the bucket, and a full bucket overflows into the next. One vector comparison finds a tag, and the
 *            owner compares the keys of that row. The table grows in one sequential pass over its tags.
 *
 * A lookup in a large table is one cache miss for the slot, and more for the row and its strings. Each is a pass
 * without branches over a block of SC_HASH_BLOCK_ROWS keys, so that the misses of a pass overlap.
 *
 * One thread changes a table, or any call sc_hash_table_claim_shared; any threads may read it after that. */
#ifndef SC_EXECUTOR_HASH_TABLE_H
#define SC_EXECUTOR_HASH_TABLE_H

#ifdef __x86_64__
#include <emmintrin.h>
#endif

#include "roles/executor/memory/rows.h"

#define SC_HASH_BLOCK_ROWS 256u /* whose slots, rows and strings fit the core's cache together */
#define SC_HASH_SLOTS 8u        /* of a bucket */
#define SC_HASH_OFFSET_BITS 15u /* of an ID; offsets count 8 bytes */
#define SC_HASH_PAGES_MAX ((1u << (32 - SC_HASH_OFFSET_BITS)) - 2)
#define SC_HASH_ARRAY_MAX ((uint64_t)1 << 31) /* values */
_Static_assert(SC_PAGE_BYTES == (size_t)8 << SC_HASH_OFFSET_BITS, "an ID reaches all of a page");

struct sc_tag_bucket {
    uint32_t tags[SC_HASH_SLOTS]; /* 0: empty, as are those behind it */
    uint32_t ids[SC_HASH_SLOTS];
};

/* Zeroed but for `mem`, it has no slots. */
struct sc_hash_table {
    struct sc_account *mem;
    enum { SC_HASH_NONE, SC_HASH_ARRAY, SC_HASH_BUCKETS } mode;
    union {
        uint32_t *array; /* by value - min; then one that stays empty, and that of null */
        struct sc_tag_bucket *buckets;
    };
    uint64_t n; /* values, or buckets */
    int64_t min;
    unsigned char **pages; /* from 1 on; the ID 0 is a row of zeros, which spares loops a branch */
    uint64_t n_pages, cap_pages;
    bool is_of_rows; /* `pages` are single rows, and an ID is the number of one */
};

void sc_hash_table_free(struct sc_hash_table *t);
void sc_hash_table_free_slots(struct sc_hash_table *t);
size_t sc_hash_table_bytes(uint64_t keys);                      /* with buckets */
uint64_t sc_hash_table_capacity(const struct sc_hash_table *t); /* keys that its buckets take */

/* These replace the slots. Without `must`, they leave all as it is if the memory limit has no room: *ret = false. */
struct sc_error *sc_hash_table_use_array(struct sc_hash_table *t, int64_t min, uint64_t values, bool must, bool *ret);
/* What is in buckets already moves to the new ones. */
struct sc_error *sc_hash_table_use_buckets(struct sc_hash_table *t, uint64_t keys, bool must, bool *ret);

/* Room for n more pages; MEMORY_LIMIT beyond what IDs can name. */
struct sc_error *sc_hash_table_reserve_pages(struct sc_hash_table *t, uint64_t n);
/* Returns the ID of the page's first byte. */
static inline uint32_t sc_hash_table_add_page(struct sc_hash_table *t, unsigned char *first) {
    t->pages[++t->n_pages] = first;
    return (uint32_t)(t->is_of_rows ? t->n_pages : t->n_pages << SC_HASH_OFFSET_BITS);
}

/* For a table of pages; not NULL even for the ID 0. Pass its `pages` from a local variable, which stores cannot change.
 */
static inline unsigned char *sc_hash_row(unsigned char *const *pages, uint32_t id) {
    return pages[id >> SC_HASH_OFFSET_BITS] + (size_t)(id & ((1u << SC_HASH_OFFSET_BITS) - 1)) * 8;
}

/* For a block: ids[i] = the ID in the slot of row sel[i], or 0. An array needs the fitted key; buckets need hash[i],
 * and give the first slot that has its tag. */
void sc_hash_table_find(const struct sc_hash_table *t, const struct sc_vec *key, const uint32_t *sel,
                        const uint64_t *hash, uint32_t n, uint32_t *ids);
/* Brings the buckets of a block's hashes into the cache. */
void sc_hash_table_fetch(const struct sc_hash_table *t, const uint64_t *hash, uint32_t n);

/* The hash is mixed once more, since the rows of a partition agree in some of its bits. */
static inline uint32_t sc_hash_tag(uint64_t hash) {
    return (uint32_t)(hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) | 1;
}

static inline uint64_t sc_hash_home(uint64_t buckets, uint32_t tag) {
    return tag * buckets >> 32;
}

/* A bit for each slot that has the tag or is empty. */
static inline uint32_t sc_hash_candidates(const struct sc_tag_bucket *b, uint32_t tag) {
#ifdef __x86_64__
    const __m128i wanted = _mm_set1_epi32((int)tag), zero = _mm_setzero_si128();
    const __m128i low = _mm_loadu_si128((const void *)b->tags), high = _mm_loadu_si128((const void *)(b->tags + 4));
    const __m128i both = _mm_packs_epi32(_mm_or_si128(_mm_cmpeq_epi32(low, wanted), _mm_cmpeq_epi32(low, zero)),
                                         _mm_or_si128(_mm_cmpeq_epi32(high, wanted), _mm_cmpeq_epi32(high, zero)));
    return (uint32_t)_mm_movemask_epi8(_mm_packs_epi16(both, zero));
#else
    static const uint32_t bit[SC_HASH_SLOTS] = {1, 2, 4, 8, 16, 32, 64, 128};
    uint32_t bits = 0;
    for (uint32_t i = 0; i < SC_HASH_SLOTS; i++)
        bits |= bit[i] & -(uint32_t)((b->tags[i] == tag) | (b->tags[i] == 0));
    return bits;
#endif
}

/* The bucket of the first slot that has the tag or is empty, past the first `*skip` slots from the tag's own bucket on.
 * *skip then includes that slot, which is thus number (*skip - 1) % SC_HASH_SLOTS. */
static inline struct sc_tag_bucket *sc_hash_table_seek(const struct sc_hash_table *t, uint32_t tag, uint32_t *skip) {
    uint64_t at = sc_hash_home(t->n, tag) + *skip / SC_HASH_SLOTS;
    for (uint32_t first = *skip % SC_HASH_SLOTS;; at++, *skip += SC_HASH_SLOTS - first, first = 0) {
        struct sc_tag_bucket *b = &t->buckets[at < t->n ? at : at - t->n];
        const uint32_t bits = sc_hash_candidates(b, tag) >> first;
        if (SC_UNLIKELY(!bits))
            continue;
        *skip += (uint32_t)__builtin_ctz(bits) + 1;
        return b;
    }
}

/* That slot's ID. An empty slot is given the tag, and the caller gives it an ID. */
static inline uint32_t *sc_hash_table_claim(struct sc_hash_table *t, uint32_t tag, uint32_t *skip) {
    struct sc_tag_bucket *b = sc_hash_table_seek(t, tag, skip);
    const uint32_t slot = (*skip - 1) % SC_HASH_SLOTS;
    b->tags[slot] = tag;
    return &b->ids[slot];
}

/* The same while other threads do so. They may get the same slot, and set its ID atomically. */
uint32_t *sc_hash_table_claim_shared(struct sc_hash_table *t, uint32_t tag, uint32_t *skip);

/* The slot of an array for this row's value, which it must have. */
static inline uint32_t *sc_hash_table_slot(const struct sc_hash_table *t, const struct sc_rowcol *key,
                                           const unsigned char *row) {
    return &t->array[sc_row_null(key, row) ? t->n + 1 : (uint64_t)sc_row_integer(key, row) - (uint64_t)t->min];
}

#endif
