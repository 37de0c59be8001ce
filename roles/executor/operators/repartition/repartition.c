/* Repartition: a sorter whose output has a morsel for each partition.
 *
 * While the rows are in memory, threads read different partitions at the same time: each finds its partition in the
 * sorted lists by binary search. Once they have spilled, one thread merges the runs and cuts them as it goes, so memory
 * holds one page of each run whatever the number of partitions. A few numbered partitions are searched for in the runs
 * too, if memory allows. */
#include "cut.h"

#define SURVEY_ROWS 1024u
#define SEARCHES_PER_THREAD_MAX 16u /* each reads some pages of every run */

struct repartition {
    struct sc_sort sort;
    /* In memory, unless the cut is by id: the first row of each partition, NULL for the empty ones at the end. */
    const unsigned char **first_rows;
};

struct state {
    struct repartition *op;
    struct sc_arena mem;
    struct sc_frame out;
    struct sc_sort_reader reader;
    unsigned char **rows;
    uint64_t *from, *to; /* in memory: the partition in each thread's list */
    /* Spilled: rows[at … n) have been read but not returned; the cutter has taken those before `cut`. */
    struct sc_cutter cutter;
    uint32_t at, cut, n;
    uint64_t partition;
};

/* ---- in memory ---- */

static struct sc_error *find_first_rows(struct repartition *op, struct sc_cutter *c, struct sc_sort_reader *reader) {
    unsigned char *rows[SURVEY_ROWS];
    for (;;) {
        uint32_t n, taken;
        SC_TRY(sc_cancel_check(&op->sort.node.exec->cancel));
        SC_TRY(sc_sort_reader_take(reader, SURVEY_ROWS, rows, NULL, &n));
        for (uint32_t at = 0; at < n; at += taken) {
            SC_TRY(sc_cutter_take(c, rows + at, n - at, &taken));
            if (!op->first_rows[c->partition])
                op->first_rows[c->partition] = rows[at];
        }
        if (!n || c->partition + 1 == c->n)
            return NULL;
    }
}

/* One pass over the merged order, which stops where the last partition begins. */
static struct sc_error *survey(struct repartition *op, struct sc_cutter *c) {
    struct sc_arena scratch = {0};
    struct sc_sort_reader reader = {0};
    op->first_rows = SC_NEW_N(&op->sort.mem, const unsigned char *, c->n + (size_t)1);
    SC_TRY_ALLOC(op->first_rows);
    struct sc_error *e = sc_sort_reader_open(&reader, &op->sort, &scratch, SURVEY_ROWS);
    if (!e)
        e = sc_sort_reader_begin(&reader, 0, 0);
    if (!e)
        e = find_first_rows(op, c, &reader);
    sc_sort_reader_close(&reader);
    sc_arena_free(&scratch);
    return e;
}

static bool precedes(const struct repartition *op, const unsigned char *row, uint64_t partition) {
    const struct sc_sort *sort = &op->sort;
    if (!op->first_rows)
        return sc_cutter_id(sort, row) < partition;
    const unsigned char *first = op->first_rows[partition];
    if (!first)
        return true;
    int order = sc_sort_compare(&sort->form, row, first, sort->n_keys);
    return order ? order < 0 : sc_cutter_position(row) < sc_cutter_position(first);
}

/* How many rows of a thread's list precede the partition. */
static uint64_t lower_bound(const struct repartition *op, const struct sc_sort_part *list, uint64_t partition) {
    const struct sc_sort_form *form = &op->sort.form;
    uint64_t low = 0, high = list->n;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (precedes(op, sc_sort_row(form, list->entries + middle * sc_sort_stride(form)), partition))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* ---- spilled ---- */

static struct sc_error *take_spilled(struct state *s, unsigned char ***ret, uint32_t *ret_n) {
    *ret_n = 0;
    for (;;) {
        if (s->at == s->n) {
            s->at = s->cut = 0;
            SC_TRY(sc_cancel_check(&s->op->sort.node.exec->cancel));
            SC_TRY(sc_sort_reader_take(&s->reader, s->out.cap, s->rows, NULL, &s->n));
            if (!s->n)
                return NULL;
        }
        if (s->at == s->cut) {
            uint32_t taken;
            SC_TRY(sc_cutter_take(&s->cutter, s->rows + s->at, s->n - s->at, &taken));
            s->cut += taken;
        }
        if (s->cutter.partition > s->partition)
            return NULL;
        uint32_t from = s->at;
        s->at = s->cut;
        if (s->cutter.partition < s->partition) /* the rest of one that was left half read */
            continue;
        *ret = s->rows + from;
        *ret_n = s->cut - from;
        return NULL;
    }
}

/* ---- the source ---- */

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    struct repartition *op = (struct repartition *)node;
    struct sc_cutter cutter;
    sc_cutter_init(&cutter, &op->sort);
    op->sort.morsels = 1; /* to the sorter, its whole order is one range */
    const bool can_search = cutter.plan->cut == SC_CUT_BY_ID && op->sort.runs_fit_all &&
                            cutter.n <= SEARCHES_PER_THREAD_MAX * node->exec->width;
    node->one_reader = op->sort.from_runs && !can_search;
    *ret_morsels = cutter.rows || node->many_morsels ? cutter.n : 0; /* functions also get empty partitions */
    if (!cutter.rows || op->sort.from_runs || cutter.plan->cut == SC_CUT_BY_ID)
        return NULL;
    struct sc_error *e = survey(op, &cutter);
    sc_cutter_free(&cutter);
    return e;
}

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct repartition *)node;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, w->exec->batch_rows));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(&s->mem, unsigned char *, s->out.cap));
    SC_TRY_ALLOC(s->from = SC_NEW_N(&s->mem, uint64_t, w->exec->width));
    SC_TRY_ALLOC(s->to = SC_NEW_N(&s->mem, uint64_t, w->exec->width));
    SC_TRY(sc_sort_reader_open(&s->reader, &s->op->sort, &s->mem, s->out.cap));
    if (!node->one_reader)
        return NULL;
    sc_cutter_init(&s->cutter, &s->op->sort);
    return sc_sort_reader_begin(&s->reader, 0, 0);
}

static struct sc_error *morsel(void *state, uint64_t partition) {
    struct state *s = state;
    const struct sc_sort *sort = &s->op->sort;
    s->partition = partition;
    if (sort->from_runs)
        return sort->node.one_reader ? NULL : sc_sort_reader_slice_runs(&s->reader, sc_cutter_id, (uint32_t)partition);
    for (uint32_t t = 0; t < sort->node.exec->width; t++) {
        s->from[t] = lower_bound(s->op, &sort->parts[t], partition);
        s->to[t] = lower_bound(s->op, &sort->parts[t], partition + 1);
    }
    sc_sort_reader_slice(&s->reader, s->from, s->to);
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct state *s = state;
    const struct sc_sort *sort = &s->op->sort;
    unsigned char **rows = s->rows;
    uint32_t n;
    *ret = NULL;
    SC_TRY(sort->node.one_reader ? take_spilled(s, &rows, &n)
                                 : sc_sort_reader_take(&s->reader, s->out.cap, rows, NULL, &n));
    if (!n)
        return NULL;
    SC_TRY(sc_sort_columns(sort, rows, n, s->out.b.n_cols, &s->out));
    s->out.b.rows = n;
    *ret = &s->out.b;
    return NULL;
}

static void close_state(void *state) {
    struct state *s = state;
    sc_cutter_free(&s->cutter);
    sc_sort_reader_close(&s->reader);
    sc_arena_free(&s->mem);
    free(s);
}

static const struct sc_source_fns source = {start, open_state, morsel, next, close_state};

struct sc_error *sc_repartition_new(struct sc_exec *x, const struct sc_plan *p, const bool *used,
                                    bool *const *child_used, struct sc_node **ret) {
    struct repartition *op = SC_NEW(&x->arena, struct repartition);
    SC_TRY_ALLOC(op);
    *ret = &op->sort.node;
    struct sc_plan sorted = {.op = SC_OP_SORT, .out = p->out};
    sorted.sort.keys = p->repartition.keys;
    sorted.sort.n_keys = p->repartition.n_keys;
    SC_TRY(sc_sort_init(x, &op->sort, &sorted, used, child_used[0]));
    op->sort.node.source = &source;
    return NULL;
}
