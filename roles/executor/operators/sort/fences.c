#include "fences.h"

#include "base/map.h"

#define FENCE_GAP_BYTES ((double)(64 << 10)) /* of rows between two fences, at least */
#define FENCE_COST_RATIO 256.0               /* and so many times the size of the fence, since keys may be long */
#define FENCES_PER_SPLITTER 256u             /* more would not make the ranges noticeably more even */

/* ---- writing ---- */

struct sc_error *sc_sort_run_begin(struct sc_sort *op, struct sc_sort_run *run, uint64_t rows, size_t bytes) {
    run->row_bytes = (double)bytes / (double)SC_MAX(rows, (uint64_t)1);
    run->fence_gap = op->is_one_range ? 0 : (uint64_t)(FENCE_GAP_BYTES / SC_MAX(run->row_bytes, 1.0)) + 1;
    return sc_rows_init(&run->rows, op->layout, &op->node.mem, false);
}

static size_t fence_bytes(const struct sc_sort *op, unsigned char *row) {
    size_t bytes = op->layout->row_bytes;
    for (uint32_t k = 0; k < op->n_keys; k++) {
        const struct sc_strv *s = sc_row_long_string(&op->layout->cols[k], row);
        bytes += s ? s->n : 0;
    }
    return bytes;
}

static struct sc_error *add_fence(const struct sc_sort *op, struct sc_sort_run *run, unsigned char *row, uint64_t at) {
    const size_t bytes = fence_bytes(op, row);
    const uint64_t distance = at + run->fence_gap - (run->fences.n ? run->fences.v[run->fences.n - 1].at : 0);
    if ((double)distance * run->row_bytes < (double)bytes * FENCE_COST_RATIO)
        return NULL;
    unsigned char *copy = sc_arena_alloc(&run->fence_mem, bytes);
    SC_TRY_ALLOC(copy);
    memcpy(copy, row, op->layout->row_bytes);
    char *heap = (char *)copy + op->layout->row_bytes;
    for (uint32_t k = 0; k < op->n_keys; k++) {
        struct sc_strv *s = sc_row_long_string(&op->layout->cols[k], copy);
        if (!s)
            continue;
        s->ptr = memcpy(heap, s->ptr, s->n);
        heap += s->n;
    }
    SC_TRY_ALLOC(sc_vec_push(&run->fence_mem, &run->fences, ((struct sc_sort_fence){at, copy})));
    return NULL;
}

/* How many of the rows, at least one, are copied at once. A page ends only between two copies, and a merge needs all
 * its strings in memory. */
static uint32_t rows_of_copy(const struct sc_sort *op, unsigned char *const *rows, uint32_t n) {
    size_t bytes = 0;
    for (uint32_t c = 0; c < op->layout->n; c++) {
        for (uint32_t i = 0; op->layout->cols[c].phys == SC_P_STR && i < n; i++) {
            const struct sc_strv *s = sc_row_long_string(&op->layout->cols[c], rows[i]);
            bytes += s ? s->n : 0;
        }
    }
    return bytes <= SC_PUSH_BYTES || n == 1 ? n : rows_of_copy(op, rows, n / 2);
}

struct sc_error *sc_sort_copy_rows(const struct sc_sort *op, struct sc_rows *to, unsigned char *const *rows,
                                   uint32_t n) {
    unsigned char *copies[SC_SORT_RUN_BATCH];
    for (uint32_t at = 0, k; at < n; at += k) {
        k = rows_of_copy(op, rows + at, n - at);
        SC_TRY(sc_rows_copy(to, rows + at, k, copies));
    }
    return NULL;
}

struct sc_error *sc_sort_run_append(const struct sc_sort *op, struct sc_sort_run *run, unsigned char *const *rows,
                                    uint32_t n) {
    const uint64_t first = run->rows.n;
    if (!first && n && run->fence_gap) /* or the fences of all runs would lie at the same few quantiles */
        run->next_fence = sc_mix64(sc_sort_position(rows[0])) % run->fence_gap;
    for (; run->fence_gap && run->next_fence < first + n; run->next_fence += run->fence_gap)
        SC_TRY(add_fence(op, run, rows[run->next_fence - first], run->next_fence));
    return sc_sort_copy_rows(op, &run->rows, rows, n);
}

/* ---- searching ---- */

/* Narrows [*from, *to) as far as the page of its middle row allows. */
static struct sc_error *search_page(struct sc_rows *rows, sc_sort_precedes *precedes, const void *arg, uint64_t range,
                                    uint64_t *from, uint64_t *to) {
    const uint32_t page = sc_rows_page(rows, *from + (*to - *from) / 2);
    const uint64_t first = rows->pages[page].at;
    uint64_t low = SC_MAX(*from, first), high = SC_MIN(*to, first + rows->pages[page].n);
    SC_TRY(sc_rows_pin(rows, page));
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        if (precedes(arg, sc_rows_first(rows, page) + (middle - first) * rows->layout->row_bytes, range))
            *from = low = middle + 1;
        else
            *to = high = middle;
    }
    sc_rows_unpin(rows, page, false);
    return NULL;
}

struct sc_error *sc_sort_run_seek(struct sc_sort_run *run, sc_sort_precedes *precedes, const void *arg, uint64_t range,
                                  uint64_t *ret) {
    uint64_t end = run->rows.n;
    *ret = 0;
    for (size_t low = 0, high = run->fences.n; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const struct sc_sort_fence *fence = &run->fences.v[middle];
        if (precedes(arg, fence->row, range)) {
            *ret = fence->at + 1;
            low = middle + 1;
        } else {
            end = fence->at;
            high = middle;
        }
    }
    while (*ret < end)
        SC_TRY(search_page(&run->rows, precedes, arg, range, ret, &end));
    return NULL;
}

/* ---- splitters ---- */

uint64_t sc_sort_count_fences(const struct sc_sort *op) {
    uint64_t n = 0;
    for (uint32_t t = 0; t < op->node.exec->width; t++)
        for (const struct sc_sort_run *run = op->parts[t].runs; run; run = run->next)
            n += run->fences.n;
    return n;
}

static int compare_fences(const void *left, const void *right, void *arg) {
    const struct sc_sort *op = arg;
    const unsigned char *x = *(const unsigned char *const *)left, *y = *(const unsigned char *const *)right;
    const int order = sc_sort_compare(&op->form, x, y, op->n_keys);
    return order ? order : (sc_sort_position(x) > sc_sort_position(y)) - (sc_sort_position(x) < sc_sort_position(y));
}

struct sc_error *sc_sort_choose_splitters(struct sc_sort *op, uint64_t n, const unsigned char ***ret) {
    const uint64_t all = sc_sort_count_fences(op), step = all / (n * FENCES_PER_SPLITTER) + 1;
    const unsigned char **sample = SC_NEW_N(&op->mem, const unsigned char *, all / step + 1);
    uint64_t count = 0, seen = 0;
    SC_TRY_ALLOC(sample);
    SC_TRY_ALLOC(*ret = SC_NEW_N(&op->mem, const unsigned char *, n + 1));
    for (uint32_t t = 0; t < op->node.exec->width; t++)
        for (const struct sc_sort_run *run = op->parts[t].runs; run; run = run->next)
            for (size_t i = 0; i < run->fences.n; i++)
                if (seen++ % step == 0)
                    sample[count++] = run->fences.v[i].row;
    qsort_r(sample, count, sizeof *sample, compare_fences, op);
    for (uint64_t i = 1; i < n; i++)
        (*ret)[i] = sample[count * i / n];
    return NULL;
}
