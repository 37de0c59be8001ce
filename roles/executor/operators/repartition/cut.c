/* Where partitions end. See cut.h. */
#include "cut.h"

/* Spark's size settings count compressed shuffle bytes; rows in memory are about this many times larger. */
#define COMPRESSION_RATIO 4

/* The last heap page is left out: for a small input it would be most of the size. */
static uint64_t used_bytes(const struct sc_rows *r) {
    if (!r->n)
        return 0;
    uint64_t bytes = r->n * r->layout->row_bytes + r->tails;
    for (uint32_t i = 0; i + 1 < r->n_heap; i++)
        bytes += r->heap[i]->bytes;
    return bytes;
}

static void choose_count(struct sc_cutter *c, uint64_t bytes) {
    const struct sc_repartition *r = c->plan;
    uint64_t per_thread = bytes / c->sort->node.exec->width + 1;
    uint64_t each = SC_MAX(SC_MIN(per_thread, r->target_bytes), r->min_bytes);
    uint64_t count = per_thread < r->min_bytes ? bytes / each : bytes / each + (bytes % each != 0);
    c->n = (uint32_t)SC_MIN(SC_MAX(count, (uint64_t)1), (uint64_t)r->n);
    if (r->split_skew && bytes > r->target_bytes)
        c->skew_rows = (uint64_t)((double)c->rows * (double)r->target_bytes / (double)bytes) + 1;
}

/* As in Spark's range partitioner: shares are counted from the first row, and a partition has at least one row. */
static void set_share(struct sc_cutter *c) {
    uint64_t shares = c->partition + (uint64_t)1;
    uint64_t end = c->rows / c->n * shares + (c->rows % c->n * shares + c->n - 1) / c->n;
    c->share_end = SC_MAX(end, c->seen + 1);
}

void sc_cutter_init(struct sc_cutter *c, struct sc_sort *sort) {
    const struct sc_repartition *r = &sort->node.plan->repartition;
    uint64_t bytes = 0;
    *c = (struct sc_cutter){.sort = sort, .plan = r, .n = r->n, .skew_rows = UINT64_MAX};
    for (uint32_t t = 0; t < sort->node.exec->width; t++) {
        c->rows += sort->parts[t].rows.n;
        bytes += used_bytes(&sort->parts[t].rows);
        for (const struct sc_sort_run *run = sort->parts[t].runs; run; run = run->next) {
            c->rows += run->rows.n;
            bytes += used_bytes(&run->rows);
        }
    }
    if (r->cut == SC_CUT_RANGES && r->target_bytes)
        choose_count(c, bytes / COMPRESSION_RATIO);
    if (r->cut == SC_CUT_TASK) {
        c->partition = SC_MIN(sort->node.exec->spec->index, r->n - 1);
        c->n = c->partition + 1;
    }
    set_share(c);
}

void sc_cutter_free(struct sc_cutter *c) {
    sc_rows_free(&c->kept);
}

static struct sc_error *keep_bound(struct sc_cutter *c, unsigned char *const *row) {
    sc_rows_free(&c->kept);
    SC_TRY(sc_rows_init(&c->kept, c->sort->layout, &c->sort->node.mem, true));
    return sc_rows_copy(&c->kept, row, 1, &c->bound);
}

/* Does a row beyond the share still belong to the partition? */
static bool stays_with_bound(const struct sc_cutter *c, const unsigned char *row) {
    const struct sc_sort *sort = c->sort;
    if (c->plan->cut == SC_CUT_MORSELS)
        return sc_cutter_morsel(row) == sc_cutter_morsel(c->bound);
    if (!sort->n_keys || c->seen - c->share_end >= c->skew_rows)
        return false;
    return sc_sort_compare(&sort->form, row, c->bound, sort->n_keys) == 0;
}

static struct sc_error *take_share(struct sc_cutter *c, unsigned char *const *rows, uint32_t n, uint32_t *ret_n) {
    if (c->partition + 1 < c->n && c->seen >= c->share_end && !stays_with_bound(c, rows[0])) {
        c->partition++;
        set_share(c);
    }
    *ret_n = n;
    if (c->partition + 1 == c->n)
        return NULL;
    uint32_t taken = 0;
    if (c->seen < c->share_end) {
        taken = (uint32_t)SC_MIN((uint64_t)n, c->share_end - c->seen);
        c->seen += taken;
        if (c->seen == c->share_end)
            SC_TRY(keep_bound(c, &rows[taken - 1]));
    }
    for (; taken < n && stays_with_bound(c, rows[taken]); taken++)
        c->seen++;
    *ret_n = taken;
    return NULL;
}

struct sc_error *sc_cutter_take(struct sc_cutter *c, unsigned char *const *rows, uint32_t n, uint32_t *ret_n) {
    if (c->plan->cut != SC_CUT_BY_ID)
        return take_share(c, rows, n, ret_n);
    c->partition = sc_cutter_id(c->sort, rows[0]);
    uint32_t taken = sc_cutter_id(c->sort, rows[n - 1]) == c->partition ? n : 1;
    while (taken < n && sc_cutter_id(c->sort, rows[taken]) == c->partition)
        taken++;
    *ret_n = taken;
    return NULL;
}
