/* Repartition: a sorter whose output has a morsel for each partition.
 *
 * Threads read different partitions at the same time: each finds its partition in the sorted rows or runs by binary
 * search. Only where spilled rows must be cut by exact counts, or are few for their partitions, does one thread merge
 * the runs and cut them as it goes. */
#include "cut.h"
#include "roles/executor/operators/sort/fences.h"

#define SURVEY_ROWS 1024u
#define PARTITION_FENCES_MIN 4u

struct repartition {
    struct sc_sort sort;
    /* Unless the cut is by id: the first row of each partition, NULL for the empty ones. */
    const unsigned char **first_rows;
    /* By partition, if those are fences: it begins with the first row that has the same keys, or is of the same morsel.
     */
    bool *begins_earlier;
    bool is_streamed; /* by one thread, through a cutter */
};

struct state {
    struct repartition *op;
    struct sc_arena mem;
    struct sc_frame out;
    struct sc_sort_reader reader;
    unsigned char **rows;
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

/* One pass over the order, which stops where the last partition begins. */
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

static bool precedes(const void *arg, const unsigned char *row, uint64_t partition) {
    const struct repartition *op = arg;
    const struct sc_sort *sort = &op->sort;
    if (!op->first_rows)
        return sc_cutter_id(sort, row) < partition;
    const unsigned char *first = op->first_rows[partition];
    if (!first)
        return partition || !op->begins_earlier; /* no fence begins the first partition */
    int order = sc_sort_compare(&sort->form, row, first, sort->n_keys);
    if (op->begins_earlier && op->begins_earlier[partition])
        return sort->n_keys ? order < 0 : sc_cutter_morsel(row) < sc_cutter_morsel(first);
    return order ? order < 0 : sc_sort_position(row) < sc_sort_position(first);
}

/* ---- spilled ---- */

/* Does the program depend on the number of rows in each partition? */
static bool has_exact_shares(const struct sc_repartition *r) {
    return r->cut == SC_CUT_TASK || (r->cut == SC_CUT_RANGES && !r->target_bytes);
}

static bool are_together(const struct sc_sort *sort, const unsigned char *x, const unsigned char *y) {
    return sort->n_keys ? !sc_sort_compare(&sort->form, x, y, sort->n_keys)
                        : sc_cutter_morsel(x) == sc_cutter_morsel(y);
}

/* A key that has two splitters in a row fills a whole partition, and is thus skewed. */
static struct sc_error *cut_at_fences(struct repartition *op, const struct sc_cutter *c) {
    const bool cuts_anywhere = c->plan->cut == SC_CUT_RANGES && !op->sort.n_keys;
    const unsigned char **splitters;
    uint32_t n = 1;
    SC_TRY(sc_sort_choose_splitters(&op->sort, c->n, &splitters));
    SC_TRY_ALLOC(op->first_rows = SC_NEW_N(&op->sort.mem, const unsigned char *, c->n + (size_t)1));
    SC_TRY_ALLOC(op->begins_earlier = SC_NEW_N(&op->sort.mem, bool, c->n + (size_t)1));
    for (uint32_t i = 1; i < c->n; i++) {
        const bool repeats = i > 1 && are_together(&op->sort, splitters[i - 1], splitters[i]);
        if (repeats && !cuts_anywhere && !c->plan->split_skew)
            continue;
        op->begins_earlier[n] = !repeats && !cuts_anywhere;
        op->first_rows[n++] = splitters[i];
    }
    return NULL;
}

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
    const bool is_by_id = cutter.plan->cut == SC_CUT_BY_ID;
    const uint64_t fences_needed = (uint64_t)cutter.n * (is_by_id ? 1 : PARTITION_FENCES_MIN);
    op->is_streamed = op->sort.from_runs && (node->max_readers < 2 || sc_sort_count_fences(&op->sort) < fences_needed);
    node->max_readers = op->is_streamed ? 1 : node->max_readers;
    *ret_morsels = cutter.rows || node->many_morsels ? cutter.n : 0; /* functions also get empty partitions */
    if (!cutter.rows || op->is_streamed || is_by_id)
        return NULL;
    struct sc_error *e = op->sort.from_runs ? cut_at_fences(op, &cutter) : survey(op, &cutter);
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
    SC_TRY(sc_sort_reader_open(&s->reader, &s->op->sort, &s->mem, s->out.cap));
    if (!s->op->is_streamed)
        return NULL;
    sc_cutter_init(&s->cutter, &s->op->sort);
    return sc_sort_reader_begin(&s->reader, 0, 0);
}

static struct sc_error *morsel(void *state, uint64_t partition) {
    struct state *s = state;
    s->partition = partition;
    return s->op->is_streamed ? NULL : sc_sort_reader_slice(&s->reader, precedes, s->op, partition);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct state *s = state;
    const struct sc_sort *sort = &s->op->sort;
    unsigned char **rows = s->rows;
    uint32_t n;
    *ret = NULL;
    SC_TRY(s->op->is_streamed ? take_spilled(s, &rows, &n)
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
    op->sort.is_read_anywhere = true;
    op->sort.is_one_range |= p->repartition.n == 1 || has_exact_shares(&p->repartition);
    return NULL;
}
