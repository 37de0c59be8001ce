/* The operator: its parts, and rows out. See window.h. */
#include "slices.h"

#define HASHED_ROWS_MIN 1e6

struct window_state {
    struct sc_window_op *op;
    struct sc_arena mem;
    struct sc_frame out;
    struct sc_sort_reader reader;
    struct sc_win_range own, *range; /* the latter: that, or the one of all slices */
    struct sc_win_places places;
    struct sc_win_hold hold; /* the batch given out */
    unsigned char **ptrs;
    struct sc_winfn_state *fns;
    uint64_t at, end; /* rows of the range that are still to go out */
};

static bool is_sliced(const struct sc_window_op *op) { return op->slices && op->slices->slice_rows; }

struct sc_error *sc_win_fn_open(struct sc_winfn_state *f, const struct sc_winfn *fn, struct sc_win_range *range, struct sc_arena *mem) {
    f->fn = fn;
    f->range = range;
    f->mem = mem;
    f->cap = range->op->sort.node.exec->batch_rows;
    f->rows[0].range = f->rows[1].range = range;
    SC_TRY_ALLOC(f->from = SC_NEW_N(mem, uint64_t, f->cap));
    SC_TRY_ALLOC(f->to = SC_NEW_N(mem, uint64_t, f->cap));
    SC_TRY_ALLOC(f->ptrs = SC_NEW_N(mem, unsigned char *, f->cap));
    SC_TRY_ALLOC(f->sel = SC_NEW_N(mem, uint32_t, f->cap));
    return fn->kind == SC_WIN_AGG ? sc_win_agg_open(f) : NULL;
}

void sc_win_fn_let_go(struct sc_winfn_state *f) {
    for (int k = 0; k < 2; k++) sc_win_let_go(&f->rows[k]);
    if (!f->agg || !f->range->rows.layout) return;
    sc_win_let_go(&f->agg->add.hold);
    sc_win_let_go(&f->agg->del.hold);
    f->agg->add.n = f->agg->del.n = 0;
}

void sc_win_fn_close(struct sc_winfn_state *f) {
    sc_win_agg_close(f);
    sc_win_value_close(f);
    for (int k = 0; k < 2; k++) sc_win_hold_free(&f->rows[k]);
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct window_state *s = calloc(1, sizeof *s);
    (void)w;
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct sc_window_op *)node;
    s->range = is_sliced(s->op) ? &s->op->slices->range : &s->own;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, node->exec->batch_rows));
    SC_TRY(sc_sort_reader_open(&s->reader, &s->op->sort, &s->mem, s->out.cap));
    SC_TRY(sc_win_range_open(&s->own, s->op, &s->mem));
    SC_TRY(sc_win_places_open(&s->places, &s->mem, s->out.cap));
    SC_TRY_ALLOC(s->ptrs = SC_NEW_N(&s->mem, unsigned char *, s->out.cap));
    SC_TRY_ALLOC(s->fns = SC_NEW_N(&s->mem, struct sc_winfn_state, s->op->n_fns));
    s->hold.range = s->range;
    for (uint32_t i = 0; i < s->op->n_fns; i++) {
        s->fns[i].prepared = is_sliced(s->op) ? &s->op->slices->prepared[i].state : NULL;
        SC_TRY(sc_win_fn_open(&s->fns[i], &s->op->fns[i], s->range, &s->mem));
    }
    return NULL;
}

static void close(void *state) {
    struct window_state *s = state;
    for (uint32_t i = 0; s->fns && i < s->op->n_fns; i++) sc_win_fn_close(&s->fns[i]);
    sc_win_hold_free(&s->hold);
    sc_win_range_close(&s->own);
    sc_sort_reader_close(&s->reader);
    sc_arena_free(&s->mem);
    free(s);
}

/* Rows [at, end) of the range come next. */
static struct sc_error *begin_rows(struct window_state *s, uint64_t at, uint64_t end) {
    s->at = at;
    s->end = end;
    sc_win_places_seek(&s->places, s->range, at);
    for (uint32_t i = 0; i < s->op->n_fns && at < end; i++) {
        struct sc_winfn_state *f = &s->fns[i];
        f->bound[0] = f->bound[1] = at ? UINT64_MAX : 0;
        if (f->fn->kind == SC_WIN_AGG) sc_win_agg_begin(f);
        if (f->fn->kind == SC_WIN_VALUE) SC_TRY(sc_win_value_begin(f));
    }
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct window_state *s = state;
    if (is_sliced(s->op)) return begin_rows(s, m * s->op->slices->slice_rows, SC_MIN((m + 1) * s->op->slices->slice_rows, s->range->n));
    s->at = s->end = 0;
    s->own.taken_at = s->own.taken_n = 0;
    return sc_sort_reader_begin(&s->reader, m, s->op->n_partition);
}

/* Pages that the last batch was made from may leave memory. */
static void let_go(struct window_state *s) {
    sc_win_let_go(&s->hold);
    for (uint32_t i = 0; i < s->op->n_fns; i++) sc_win_fn_let_go(&s->fns[i]);
}

static struct sc_error *next_range(struct window_state *s) {
    SC_TRY(sc_win_range_load(&s->own, &s->reader));
    return begin_rows(s, 0, s->own.n);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct window_state *s = state;
    struct sc_window_op *op = s->op;
    const struct sc_sort *sort = &op->sort;
    unsigned char *const *rows;
    let_go(s);
    *ret = NULL;
    if (s->at == s->end && !is_sliced(op)) SC_TRY(next_range(s));
    uint32_t n = (uint32_t)SC_MIN(SC_MIN(s->end - s->at, s->range->step), s->out.cap), own = s->out.b.n_cols - op->n_fns;
    if (!n) return NULL;
    SC_TRY(sc_win_rows(&s->hold, s->at, n, s->ptrs, &rows));
    SC_TRY(sc_sort_columns(sort, rows, n, own, &s->out));
    sc_win_places_set(&s->places, s->range, s->at, n);
    for (uint32_t i = 0; i < op->n_fns; i++) {
        static struct sc_error *(*const kinds[])(struct sc_winfn_state *, const struct sc_win_places *, struct sc_frame *, uint32_t) = {
            [SC_WIN_PLACE] = sc_win_place, [SC_WIN_VALUE] = sc_win_value, [SC_WIN_AGG] = sc_win_agg};
        SC_TRY(kinds[op->fns[i].kind](&s->fns[i], &s->places, &s->out, own + i));
    }
    s->at += n;
    s->out.b.rows = n;
    *ret = &s->out.b;
    return NULL;
}

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    struct sc_window_op *op = (struct sc_window_op *)node;
    if (is_sliced(op)) {
        *ret_morsels = (op->slices->range.n - 1) / op->slices->slice_rows + 1;
        return NULL;
    }
    SC_TRY(sc_sort_start(node, ret_morsels));
    if (!op->n_partition) *ret_morsels = op->sort.morsels = SC_MIN(*ret_morsels, 1u);
    return NULL;
}

static const struct sc_source_fns source = {start, open, morsel, next, close};

/* ---- Construction ---- */

static struct sc_error *fn_new(struct sc_exec *x, struct sc_window_op *op, const struct sc_window_fn *f, struct sc_winfn *fn) {
    const struct sc_expr *call = f->call;
    *fn = (struct sc_winfn){.plan = f, .kind = sc_window_is_value(call) ? SC_WIN_VALUE : call->kind == SC_X_AGG ? SC_WIN_AGG : SC_WIN_PLACE, .n_args = call->n_args};
    SC_TRY_ALLOC(fn->args = SC_NEW_N(&x->arena, uint32_t, call->n_args));
    for (uint32_t i = 0; i < call->n_args; i++) fn->args[i] = call->args[i]->kind == SC_X_COLUMN ? op->sort.row_of[call->args[i]->col] : SC_SORT_NOWHERE;
    for (int i = 0; i < 2; i++)
        if (f->bounds[i]) fn->bounds[i] = op->sort.row_of[f->bounds[i]->col];
    return fn->kind == SC_WIN_AGG ? sc_agg_fn_get(call, &fn->agg) : NULL;
}

/* Partitions need no order among each other, and a hash tells strings apart in one word. Those of a small input stay in the order of
 * their keys, as Spark shows them. */
static bool sorts_by_hash(const struct sc_plan *p) {
    bool has_strings = false;
    for (uint32_t i = 0; i < p->window.n_partition; i++) has_strings |= p->window.partition[i]->phys == SC_P_STR;
    return has_strings && p->children[0]->est_rows > HASHED_ROWS_MIN;
}

struct sc_error *sc_window_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    struct sc_window_op *op = SC_NEW(&x->arena, struct sc_window_op);
    const struct sc_schema *in = &p->children[0]->out;
    const uint32_t by_hash = sorts_by_hash(p);
    uint32_t n_partition = by_hash + p->window.n_partition, n_order = p->window.n_order;
    SC_TRY_ALLOC(op);
    *ret = &op->sort.node;
    struct sc_plan *sorted = SC_NEW(&x->arena, struct sc_plan); /* what the sorter is to do */
    bool *stored = SC_NEW_N(&x->arena, bool, in->n);
    SC_TRY_ALLOC(sorted);
    SC_TRY_ALLOC(stored);
    *sorted = (struct sc_plan){.op = SC_OP_SORT, .out = *in};
    sorted->sort.n_keys = n_partition + n_order;
    SC_TRY_ALLOC(sorted->sort.keys = SC_NEW_N(&x->arena, struct sc_sort_key, n_partition + n_order));
    if (by_hash) SC_TRY_ALLOC(sorted->sort.keys[0].expr = sc_expr_literal(&x->arena, sc_type_of(SC_T_LONG), (struct sc_value){0}));
    for (uint32_t i = by_hash; i < n_partition; i++) sorted->sort.keys[i] = (struct sc_sort_key){.expr = p->window.partition[i - by_hash]};
    for (uint32_t i = 0; i < n_order; i++) sorted->sort.keys[n_partition + i] = p->window.order[i];
    memcpy(stored, used, in->n * sizeof *stored);
    for (uint32_t i = 0; i < p->window.n_fns; i++) {
        sc_use_columns(p->window.fns[i].call, stored);
        for (int k = 0; k < 2; k++) sc_use_columns(p->window.fns[i].bounds[k], stored);
    }
    SC_TRY(sc_sort_init(x, &op->sort, sorted, stored, child_used[0]));
    op->sort.node.source = &source;
    op->sort.n_hashed = by_hash ? p->window.n_partition : 0;
    op->n_partition = n_partition;
    op->n_order = n_order;
    op->n_fns = p->window.n_fns;
    if (p->window.most) op->sort.first = (struct sc_sort_first){p->window.most, n_partition, p->window.fns[0].call->fn};
    SC_TRY_ALLOC(op->fns = SC_NEW_N(&x->arena, struct sc_winfn, op->n_fns));
    for (uint32_t i = 0; i < op->n_fns; i++) SC_TRY(fn_new(x, op, &p->window.fns[i], &op->fns[i]));
    return n_partition ? NULL : sc_win_slices_init(x, op);
}
