#include "radix.h"

#include "roles/common/column/sizes.h"

#define RANGES_MAX 1024u
#define RANGES_MIN 8u     /* a smaller table is in the cache anyway */
#define SLICE_ROWS_MIN 4u /* of one job and range */

struct sc_join_radix {
    size_t bytes;
    uint64_t jobs;
    uint32_t job_rows, ranges;
    uint32_t shift; /* from a bucket to its range */
    bool overflows[RANGES_MAX];
    uint32_t *ends;                 /* by job and range, counted from the job's first entry */
    struct sc_join_entry entries[]; /* job_rows for each job */
};

struct sc_error *sc_join_radix_new(struct sc_join_dir *d, uint64_t jobs, uint32_t job_rows, uint64_t rows) {
    const uint64_t most = SC_MIN(rows / jobs / SLICE_ROWS_MIN, RANGES_MAX);
    uint32_t shift = 0;
    void *p;
    if (d->table.mode != SC_HASH_BUCKETS || most < RANGES_MIN)
        return NULL;
    while (sizeof *d->table.buckets << shift < SC_SIZE(JOIN_RANGE_BYTES, 0) || d->table.n >> shift >= most)
        shift++;
    const uint32_t ranges = (uint32_t)((d->table.n - 1) >> shift) + 1;
    const size_t job_bytes = job_rows * sizeof(struct sc_join_entry) + ranges * sizeof(uint32_t);
    const size_t bytes = sizeof *d->radix + jobs * job_bytes;
    if (ranges < RANGES_MIN || bytes > sc_mem_share(d->table.mem->pool) / 2)
        return NULL;
    SC_TRY(sc_mem_alloc_uncleared(d->table.mem, bytes, &p));
    d->radix = p;
    *d->radix = (struct sc_join_radix){bytes, jobs, job_rows, ranges, shift};
    d->radix->ends = (uint32_t *)(d->radix->entries + jobs * job_rows);
    return NULL;
}

void sc_join_radix_free(struct sc_join_dir *d) {
    if (d->radix)
        sc_mem_free(d->table.mem, d->radix, d->radix->bytes);
    d->radix = NULL;
}

uint32_t sc_join_radix_ranges(const struct sc_join_dir *d) {
    return d->radix->ranges;
}

void sc_join_radix_sort(struct sc_join_dir *d, const struct sc_join *j, uint64_t job, const struct sc_rowpage *pages,
                        uint32_t n, uint64_t first_page) {
    const uint64_t buckets = d->table.n;
    const uint32_t ranges = d->radix->ranges, shift = d->radix->shift, row_bytes = j->layout->row_bytes;
    struct sc_join_entry *entries = d->radix->entries + job * d->radix->job_rows, block[SC_HASH_BLOCK_ROWS];
    uint32_t *ends = memset(d->radix->ends + job * ranges, 0, ranges * sizeof *ends);
    for (const struct sc_rowpage *page = pages; page < pages + n; page++) {
        const unsigned char *row = page->page->mem;
        for (uint32_t left = page->n; left; left--, row += row_bytes)
            ends[sc_hash_home(buckets, sc_hash_tag(sc_join_hash(row))) >> shift] += !sc_join_is_never_found(j, row);
    }
    for (uint32_t range = 0, begin = 0; range < ranges; range++) {
        begin += ends[range];
        ends[range] = begin - ends[range];
    }
    for (uint32_t p = 0; p < n; p++) {
        for (uint32_t from = 0; from < pages[p].n; from += SC_HASH_BLOCK_ROWS) {
            const uint32_t k = sc_join_dir_entries(d, j, first_page + p, from, pages[p].n, block);
            for (uint32_t i = 0; i < k; i++) /* begins become ends */
                entries[ends[sc_hash_home(buckets, block[i].tag) >> shift]++] = block[i];
        }
    }
}

/* Inserts what is left of a range. Returns whether all of it has found room before the bucket `end`. */
static bool insert_range(struct sc_join_dir *d, const struct sc_join *j, uint32_t range, uint64_t end) {
    struct sc_join_radix *r = d->radix;
    bool fits = true;
    for (uint64_t job = 0; job < r->jobs; job++) {
        const uint32_t *ends = r->ends + job * r->ranges, first = range ? ends[range - 1] : 0;
        struct sc_join_entry *slice = r->entries + job * r->job_rows + first;
        uint32_t n = ends[range] - first, left = 0;
        for (uint32_t i = 0; end == SC_JOIN_ANY_BUCKET && i < n; i++)
            n = slice[i].id ? n : i;
        for (uint32_t from = 0; from < n; from += SC_HASH_BLOCK_ROWS) {
            const uint32_t k = sc_join_dir_add(d, j, slice + from, SC_MIN(n - from, SC_HASH_BLOCK_ROWS), end, false);
            memmove(slice + left, slice + from, k * sizeof *slice);
            left += k;
        }
        if (left < n)
            slice[left].id = 0; /* ends those that are left */
        fits &= !left;
    }
    return fits;
}

void sc_join_radix_insert(struct sc_join_dir *d, const struct sc_join *j, uint32_t range) {
    const uint64_t first = (uint64_t)range << d->radix->shift;
    const uint64_t end = SC_MIN(first + ((uint64_t)1 << d->radix->shift), d->table.n);
    for (uint64_t at = first; at < end; at++)
        sc_touch(&d->table.buckets[at]);
    d->radix->overflows[range] = !insert_range(d, j, range, end);
}

void sc_join_radix_finish(struct sc_join_dir *d, const struct sc_join *j) {
    for (uint32_t range = 0; range < d->radix->ranges; range++)
        if (d->radix->overflows[range])
            insert_range(d, j, range, SC_JOIN_ANY_BUCKET);
    sc_join_radix_free(d);
}
