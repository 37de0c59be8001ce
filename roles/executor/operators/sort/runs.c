/* Runs into fewer runs. A merge holds a page of each run, with the strings that its rows refer to: memory says how many that may be. */
#include "roles/common/column/sizes.h"
#include "fences.h"

#define BATCH SC_SORT_RUN_BATCH
#define ROOM_PART 2u        /* of the memory there is, for pages of runs */
#define WAYS_MIN 4u         /* of one merge, however little memory there is */
#define WAYS_PER_READER 8u  /* with fewer, the additional passes cost more than another thread gains */

void sc_sort_runs_free(struct sc_sort_run *r) {
    for (struct sc_sort_run *next; r; r = next) {
        next = r->next;
        sc_rows_free(&r->rows);
        sc_arena_free(&r->fence_mem);
        free(r);
    }
}

struct sc_error *sc_sort_runs_plan(struct sc_sort *op, uint64_t *ret_jobs) {
    uint32_t width = op->node.exec->width, n = 0;
    size_t bytes = 0, pages = 0;
    for (uint32_t i = 0; i < op->n_joins; i++) { /* of the round before */
        op->joins[i]->next = op->parts[0].runs;
        op->parts[0].runs = op->joins[i];
    }
    op->n_joins = 0;
    for (uint32_t t = 0; t < width; t++)
        for (const struct sc_sort_run *r = op->parts[t].runs; r; r = r->next, n++) {
            bytes += sc_rows_bytes(&r->rows);
            pages += r->rows.n_pages;
        }
    *ret_jobs = 0;
    if (!pages) return NULL;
    size_t each = bytes / pages + (size_t)BATCH * sc_sort_stride(&op->form) * sizeof(uint64_t);
    size_t fit = sc_mem_share(op->node.exec->pool) / ROOM_PART / each;
    size_t readers = op->is_one_range ? 1 : SC_MIN(SC_MAX(fit / SC_MIN(n, WAYS_PER_READER), (size_t)1), (size_t)width);
    size_t ways = SC_MAX(SC_MIN(fit / readers, SC_SIZE(SORT_MERGE_WAYS, n)), WAYS_MIN), share = SC_MAX(SC_MIN(ways, fit / width), WAYS_MIN);
    op->n_runs = n;
    op->node.max_readers = (uint32_t)readers;
    if (n <= ways) return NULL;
    /* As many lists as may remain: they are merged side by side, and one of a single run is not copied. */
    uint32_t lists = (uint32_t)SC_MAX((n + share - 1) / share, ways), i = 0;
    SC_TRY_ALLOC(op->joins = SC_NEW_N(&op->mem, struct sc_sort_run *, lists));
    op->n_joins = lists;
    for (uint32_t t = 0; t < width; t++) {
        for (struct sc_sort_run *r = op->parts[t].runs, *next; r; r = next, i++) {
            next = r->next;
            r->next = op->joins[i % lists];
            op->joins[i % lists] = r;
        }
        op->parts[t].runs = NULL;
    }
    *ret_jobs = lists;
    return NULL;
}

static struct sc_error *copy(struct sc_sort_reader *from, struct sc_sort_run *to) {
    unsigned char *rows[BATCH];
    for (uint32_t n;;) {
        SC_TRY(sc_cancel_check(&from->op->node.exec->cancel));
        SC_TRY(sc_sort_reader_take(from, BATCH, rows, NULL, &n));
        if (!n) return NULL;
        SC_TRY(sc_sort_run_append(from->op, to, rows, n));
    }
}

struct sc_error *sc_sort_runs_join(struct sc_sort *op, uint64_t i) {
    struct sc_arena mem = {0};
    struct sc_sort_reader from = {0};
    struct sc_sort_run *old = op->joins[i];
    uint64_t rows = 0;
    size_t bytes = 0;
    if (!old->next) return NULL;
    for (const struct sc_sort_run *r = old; r; r = r->next) {
        rows += r->rows.n;
        bytes += sc_rows_bytes(&r->rows);
    }
    struct sc_sort_run *run = calloc(1, sizeof *run);
    SC_TRY_ALLOC(run);
    struct sc_error *e = sc_sort_run_begin(op, run, rows, bytes);
    if (!e) e = sc_sort_reader_runs(&from, op, &mem, BATCH, old);
    if (!e) e = copy(&from, run);
    sc_sort_reader_close(&from);
    sc_arena_free(&mem);
    if (run->rows.layout) sc_rows_seal(&run->rows);
    op->joins[i] = run;
    sc_sort_runs_free(old);
    return e;
}
