/* The value of a rank in a multiset, by selection. Where the blocks are too many to copy, histograms of the keys'
 * leading bits first narrow the range of the rank until its values are few; each step reads the blocks once. */
#include "roles/common/functions/aggregate/agg.h"
#include "multiset.h"
#include "roles/common/sketch/order.h"

#define DIGIT_BITS 16u
#define BUCKETS ((size_t)1 << DIGIT_BITS)
#define GATHER_MAX ((uint64_t)1 << 19) /* values that are copied at once, if there are blocks */

/* A pass over the keys from `low` to `low + span`. It fills `histogram`, or without one the buffers of `ranks`. */
struct pass {
    struct sc_ranks *ranks;
    uint64_t low, span; /* modulo 2^64 */
    uint64_t *histogram;
    unsigned shift; /* from a key's distance to its bucket */
};

static void visit_keys(const struct pass *p, const int64_t *keys, size_t n) {
    const uint64_t low = p->low, span = p->span;
    const unsigned shift = p->shift;
    uint64_t *histogram = p->histogram;
    if (histogram) {
        for (size_t i = 0; i < n; i++)
            if ((uint64_t)keys[i] - low <= span)
                histogram[((uint64_t)keys[i] - low) >> shift]++;
        return;
    }
    int64_t *to = (void *)sc_buf_reserve(&p->ranks->keys, n * sizeof *to);
    size_t kept = 0;
    for (size_t i = 0; to && i < n; i++) {
        to[kept] = keys[i];
        kept += (uint64_t)keys[i] - low <= span;
    }
    p->ranks->keys.n += kept * sizeof *to;
}

static void visit_counts(const struct pass *p, const struct sc_key_count *counts, size_t n) {
    for (size_t i = 0; i < n; i++) {
        const uint64_t distance = (uint64_t)counts[i].key - p->low;
        if (!counts[i].n || distance > p->span)
            continue;
        if (p->histogram)
            p->histogram[distance >> p->shift] += counts[i].n;
        else
            sc_put_bytes(&p->ranks->counts, &counts[i], sizeof *counts);
    }
}

static void visit_buffer(const struct pass *p, const struct sc_multiset *s) {
    int64_t keys[SC_MULTISET_PART_MAX];
    uint64_t left = s->n_buffered;
    for (const struct sc_multiset_part *part = s->first; left; part = part->next) {
        const uint64_t n = SC_MIN(left, part->cap);
        for (uint64_t i = 0; i < n; i++)
            keys[i] = sc_agg_real_key(part->v[i]);
        visit_keys(p, keys, n);
        left -= n;
    }
}

static struct sc_error *run_pass(const struct pass *p) {
    const struct sc_multiset_rest *rest = p->ranks->set->rest;
    struct sc_agg_store *store = p->ranks->f->store;
    if (p->histogram)
        memset(p->histogram, 0, BUCKETS * sizeof *p->histogram);
    visit_buffer(p, p->ranks->set);
    visit_counts(p, rest->slots, rest->n_slots);
    for (uint32_t i = 0; i < rest->n_blocks; i++) {
        const struct sc_multiset_block *b = &rest->blocks[i];
        const void *bytes;
        SC_TRY(store->pin(store, b->id, &bytes));
        if (b->has_counts)
            visit_counts(p, bytes, b->n);
        else
            visit_keys(p, bytes, b->n);
        store->unpin(store, b->id, false);
    }
    return NULL;
}

/* ---- the values around a rank ---- */

/* Reduces the range of `p`, which is everything, and sets r->first and r->rows to its ranks. */
static struct sc_error *narrow(struct sc_ranks *r, uint64_t rank, struct pass *p) {
    if (!r->histograms)
        SC_TRY_ALLOC(r->histograms = calloc(2 * BUCKETS, sizeof *r->histograms));
    for (p->shift = 64; p->shift && r->rows > GATHER_MAX;) {
        const bool is_first = p->shift == 64;
        size_t bucket = 0;
        p->shift -= DIGIT_BITS;
        p->histogram = r->histograms + (is_first ? 0 : BUCKETS);
        if (!is_first || !r->has_histogram)
            SC_TRY(run_pass(p));
        r->has_histogram = true;
        while (bucket + 1 < BUCKETS && rank - r->first >= p->histogram[bucket])
            r->first += p->histogram[bucket++];
        r->rows = p->histogram[bucket];
        p->low += (uint64_t)bucket << p->shift;
        p->span = ((uint64_t)1 << p->shift) - 1;
    }
    p->histogram = NULL;
    return NULL;
}

static int by_key(const void *a, const void *b) {
    const int64_t x = ((const struct sc_key_count *)a)->key, y = ((const struct sc_key_count *)b)->key;
    return (x > y) - (x < y);
}

/* Sorts the counts, and adds to each those before it. */
static void accumulate(struct sc_buf *counts) {
    struct sc_key_count *v = (void *)counts->p;
    const size_t n = counts->n / sizeof *v;
    if (n > 1)
        qsort(v, n, sizeof *v, by_key);
    for (size_t i = 1; i < n; i++)
        v[i].n += v[i - 1].n;
}

static struct sc_error *gather_buffer(struct sc_ranks *r) {
    const uint64_t n = r->set->n_buffered;
    int64_t *keys = (void *)sc_buf_reserve(&r->keys, n * sizeof *keys);
    SC_TRY_ALLOC(keys);
    sc_multiset_copy_buffer(r->set, keys);
    for (uint64_t i = 0; i < n; i++) {
        double value;
        memcpy(&value, &keys[i], sizeof value);
        keys[i] = sc_agg_real_key(value);
    }
    r->keys.n = n * sizeof *keys;
    return NULL;
}

static struct sc_error *gather(struct sc_ranks *r, uint64_t rank) {
    const struct sc_multiset *s = r->set;
    struct pass p = {r, .low = (uint64_t)INT64_MIN, .span = UINT64_MAX};
    r->keys.n = r->counts.n = r->first = r->selected = 0;
    r->rows = sc_multiset_size(s);
    if (s->n_buffered > GATHER_MAX)
        SC_TRY(sc_agg_fits(r->f, s->n_buffered * sizeof(int64_t)));
    if (!s->rest)
        return gather_buffer(r);
    if (s->rest->n_blocks && r->rows > GATHER_MAX)
        SC_TRY(narrow(r, rank, &p));
    if (p.span)
        SC_TRY(run_pass(&p));
    else
        sc_put_bytes(&r->counts, &(struct sc_key_count){(int64_t)p.low, r->rows}, sizeof(struct sc_key_count));
    if (r->keys.failed || r->counts.failed)
        return sc_error_no_memory();
    accumulate(&r->counts);
    return NULL;
}

/* ---- selection ---- */

/* Bisects the counted keys, and partitions the single ones by them. False: there are not that many. */
static bool select_with_counts(struct sc_ranks *r, uint64_t k, int64_t *ret) {
    const struct sc_key_count *counts = (void *)r->counts.p;
    int64_t *keys = (void *)r->keys.p;
    uint64_t n = r->keys.n / sizeof *keys;
    for (size_t low = 0, high = r->counts.n / sizeof *counts; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const uint64_t single = n ? sc_keys_partition(keys, n, counts[middle].key, false) : 0;
        const uint64_t passed = low ? counts[low - 1].n : 0, before = middle ? counts[middle - 1].n : 0;
        if (k < single + before - passed) {
            n = single;
            high = middle;
        } else if (k < single + counts[middle].n - passed) {
            *ret = counts[middle].key;
            return true;
        } else {
            k -= single + counts[middle].n - passed;
            keys = single ? keys + single : keys;
            n -= single;
            low = middle + 1;
        }
    }
    if (k < n)
        *ret = sc_keys_select(keys, n, k);
    return k < n;
}

/* Interpolation asks for the next rank too, whose key is the least of those behind the last one. */
static bool select_single(struct sc_ranks *r, uint64_t k, int64_t *ret) {
    int64_t *keys = (void *)r->keys.p;
    const uint64_t n = r->keys.n / sizeof *keys;
    if (k >= n)
        return false;
    if (!k || k != r->selected) {
        r->selected = k + 1;
        *ret = sc_keys_select(keys, n, k);
        return true;
    }
    int64_t least = keys[k];
    for (uint64_t i = k + 1; i < n; i++)
        least = SC_MIN(least, keys[i]);
    *ret = least;
    return true;
}

void sc_ranks_begin(struct sc_ranks *r, const struct sc_multiset *s) {
    r->keys.limit = r->counts.limit = SIZE_MAX / 2;
    r->set = s;
    r->rows = 0;
    r->has_histogram = false;
}

struct sc_error *sc_ranks_value(struct sc_ranks *r, uint64_t rank, double *ret) {
    int64_t key = 0;
    if (rank < r->first || rank - r->first >= r->rows)
        SC_TRY(gather(r, rank));
    if (!(r->counts.n ? select_with_counts : select_single)(r, rank - r->first, &key))
        return sc_agg_damaged(r->f);
    *ret = sc_agg_key_real(key);
    return NULL;
}

void sc_ranks_free(struct sc_ranks *r) {
    sc_buf_free(&r->keys);
    sc_buf_free(&r->counts);
    free(r->histograms);
}
