/* Private: the state of exact percentiles, a multiset of doubles.
 *
 * Values are appended to a buffer in the operator's heap. Whenever the buffer has doubled, it is tested for repeats,
 * and if it has many it is emptied into a hash table of counts. If there is a store (aggregate.h), a full buffer or
 * table becomes a block there, so the part of a state that must stay in memory is bounded.
 *
 * Saved, a multiset of nothing but buffered values may be just their bytes. The general form has an odd length:
 * u32 number of counts, u32 number of blocks, the counts, the blocks, the values, and the byte SC_MULTISET_MARK. */
#ifndef SC_FUNCTIONS_AGGREGATE_MULTISET_H
#define SC_FUNCTIONS_AGGREGATE_MULTISET_H

#include "roles/common/functions/aggregate/aggregate.h"
#include "base/buf.h"

#define SC_MULTISET_MARK 2
#define SC_MULTISET_PART_MAX 4096u /* values */

struct sc_multiset_part {
    struct sc_multiset_part *next;
    uint64_t cap;
    double v[];
};

struct sc_key_count {
    int64_t key; /* sc_agg_real_key of the value */
    uint64_t n;  /* 0: a free slot */
};

struct sc_multiset_block { /* of keys, or of struct sc_key_count */
    uint64_t rows;
    uint32_t id;
    uint16_t n;
    uint16_t has_counts;
};

struct sc_multiset_rest { /* what has left the buffer */
    uint64_t rows;
    struct sc_key_count *slots;
    uint32_t n_counts, n_slots;
    struct sc_multiset_block *blocks;
    uint32_t n_blocks, cap_blocks;
};

struct sc_multiset {                       /* zeroed is empty */
    double *at, *end;                      /* free places in `last` */
    struct sc_multiset_part *first, *last; /* those before `last` are full, those after it empty */
    uint64_t n_buffered;
    struct sc_multiset_rest *rest; /* NULL: nothing */
};

static inline uint64_t sc_multiset_size(const struct sc_multiset *s) {
    return s->n_buffered + (s->rest ? s->rest->rows : 0);
}

/* Makes `at` a free place, when it has reached `end`. `store` may be NULL, here and below. */
struct sc_error *sc_multiset_make_room(struct sc_multiset *s, struct sc_agg_heap *heap, struct sc_agg_store *store);

static inline struct sc_error *sc_multiset_add(struct sc_multiset *s, double value, struct sc_agg_heap *heap,
                                               struct sc_agg_store *store) {
    if (s->at == s->end)
        SC_TRY(sc_multiset_make_room(s, heap, store));
    *s->at++ = value;
    s->n_buffered++;
    return NULL;
}

void sc_multiset_copy_buffer(const struct sc_multiset *s, void *to); /* n_buffered doubles */

/* These return bytes in f->heap. Without f->store the blocks are left out. p is NULL when out of memory. */
struct sc_str sc_multiset_save(const struct sc_agg_fn *f, const struct sc_multiset *s, bool may_be_plain);
struct sc_error *sc_multiset_save_block(const struct sc_agg_fn *f, const struct sc_multiset_block *b,
                                        struct sc_str *ret);
/* Adds a saved multiset of either form. INTERNAL_ERROR if it is malformed. */
struct sc_error *sc_multiset_merge(const struct sc_agg_fn *f, struct sc_multiset *s, struct sc_str saved,
                                   struct sc_agg_heap *heap);

/* Finds values by their rank (multiset_rank.c). Zeroed but for `f`; it serves one multiset after another. */
struct sc_ranks {
    const struct sc_agg_fn *f;
    const struct sc_multiset *set;
    struct sc_buf keys, counts; /* the values of the ranks [first, first + rows) */
    uint64_t first, rows;
    uint64_t selected;    /* 1 + the index at which `keys` were last partitioned; 0: they were not */
    uint64_t *histograms; /* two: that of all values, and one for narrower ranges */
    bool has_histogram;   /* the former is of this multiset */
};

void sc_ranks_begin(struct sc_ranks *r, const struct sc_multiset *s);
/* The value that sorting would put at rank < sc_multiset_size, NaN last. The multiset is only read. */
struct sc_error *sc_ranks_value(struct sc_ranks *r, uint64_t rank, double *ret);
void sc_ranks_free(struct sc_ranks *r);

#endif
