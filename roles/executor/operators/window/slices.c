#include "slices.h"

#include "roles/common/column/sizes.h"

#define SLICES_PER_THREAD 4u

static struct sc_window_op *window_of(struct sc_node *node) {
    return (struct sc_window_op *)node;
}

/* ---- loading ---- */

static struct sc_error *load_pieces(struct sc_window_op *op, struct sc_sort_reader *reader, struct sc_arena *mem) {
    struct sc_win_slices *s = op->slices;
    SC_TRY(sc_sort_reader_open(reader, &op->sort, mem, op->sort.node.exec->batch_rows));
    for (uint64_t m; (m = atomic_fetch_add(&s->next_piece, 1)) < op->sort.morsels;) {
        SC_TRY(sc_win_range_open(&s->pieces[m], op, mem));
        SC_TRY(sc_sort_reader_begin(reader, m, 0));
        SC_TRY(sc_win_range_load(&s->pieces[m], reader));
    }
    return NULL;
}

static struct sc_error *join_pieces(struct sc_window_op *op) {
    struct sc_win_slices *s = op->slices;
    const struct sc_node *node = &op->sort.node;
    SC_TRY(sc_win_range_join(&s->range, op, s->pieces, op->sort.morsels));
    const uint64_t wanted = (uint64_t)node->exec->width * (node->few_morsels ? 1 : SLICES_PER_THREAD);
    s->slice_rows = s->range.n / SC_MIN(wanted, op->sort.morsels) + 1;
    op->sort.node.max_readers = 0; /* no runs are merged any more */
    return NULL;
}

/* ---- preparing ---- */

/* A frame that ends with the last row is all rows less those before it, where the function can subtract. */
static bool needs_prefixes(const struct sc_winfn *fn) {
    const struct sc_frame_spec *f = &fn->plan->frame;
    return f->start == SC_BOUND_UNBOUNDED_PRECEDING || (f->end == SC_BOUND_UNBOUNDED_FOLLOWING && fn->agg.subtract);
}

/* May its frames be too long to add up again whenever they move? */
static bool needs_tree(const struct sc_winfn *fn) {
    if (fn->plan->algorithm == SC_ALGORITHM_TWO_STACKS)
        return !sc_window_is_within(&fn->plan->frame, SC_SIZE(WINDOW_SUFFIX_ROWS, 0));
    return fn->plan->algorithm == SC_ALGORITHM_SEGMENT_TREE;
}

static struct sc_error *prepare(struct sc_window_op *op, uint64_t i) {
    struct sc_win_slices *s = op->slices;
    struct sc_winfn_state *state = &s->prepared[i].state;
    const struct sc_winfn *fn = &op->fns[i];
    SC_TRY(sc_win_fn_open(state, fn, &s->range, &s->prepared[i].mem));
    if (fn->kind != SC_WIN_AGG)
        return fn->kind == SC_WIN_VALUE ? sc_win_value_begin(state) : NULL;
    if (fn->plan->algorithm == SC_ALGORITHM_SLIDING_MULTISET)
        return NULL;
    if (needs_prefixes(fn))
        SC_TRY(sc_win_agg_take_prefixes(state, s->slice_rows));
    else if (needs_tree(fn))
        SC_TRY(sc_win_tree_build(state, 0, s->range.n));
    sc_win_fn_let_go(state);
    return NULL;
}

/* ---- the sink ---- */

static struct sc_error *begin_loading(struct sc_window_op *op, uint64_t *ret_jobs) {
    struct sc_win_slices *s = op->slices;
    const struct sc_node *node = &op->sort.node;
    uint64_t pieces;
    SC_TRY(sc_sort_start(&op->sort.node, &pieces));
    if (pieces < 2 || (!op->sort.from_runs && op->sort.rows <= SC_SIZE(SORT_MORSEL_ROWS, op->sort.rows)))
        return NULL;
    SC_TRY_ALLOC(s->pieces = SC_NEW_N(&op->sort.mem, struct sc_win_range, pieces));
    s->phase = SC_SLICES_LOADING;
    *ret_jobs = node->max_readers ? node->max_readers : node->exec->width;
    return NULL;
}

static struct sc_error *finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs) {
    struct sc_window_op *op = window_of(node);
    *ret_jobs = 0;
    if (op->slices->phase == SC_SLICES_SORTING) {
        SC_TRY(sc_sort_sink.finish(node, round, ret_jobs));
        return *ret_jobs ? NULL : begin_loading(op, ret_jobs);
    }
    if (op->slices->phase == SC_SLICES_PREPARING)
        return NULL;
    op->slices->phase = SC_SLICES_PREPARING;
    *ret_jobs = op->n_fns;
    return join_pieces(op);
}

static struct sc_error *job(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i) {
    struct sc_window_op *op = window_of(node);
    if (op->slices->phase != SC_SLICES_LOADING)
        return op->slices->phase == SC_SLICES_SORTING ? sc_sort_sink.job(node, w, round, i) : prepare(op, i);
    struct sc_arena mem = {0};
    struct sc_sort_reader reader = {0};
    struct sc_error *e = load_pieces(op, &reader, &mem);
    sc_sort_reader_close(&reader);
    sc_arena_free(&mem);
    return e;
}

static void release(struct sc_node *node) {
    struct sc_window_op *op = window_of(node);
    struct sc_win_slices *s = op->slices;
    for (uint32_t i = 0; i < op->n_fns; i++) {
        sc_win_fn_close(&s->prepared[i].state);
        sc_arena_free(&s->prepared[i].mem);
    }
    for (uint64_t m = 0; s->pieces && m < op->sort.morsels; m++)
        sc_win_range_close(&s->pieces[m]);
    sc_win_range_close(&s->range);
    sc_sort_release(node);
}

/* A state that grows with its rows cannot be kept for every slice. */
static bool can_be_sliced(const struct sc_winfn *fn) {
    const enum sc_fn id = (enum sc_fn)fn->plan->call->fn;
    bool is_fixed = true;
    if (fn->kind != SC_WIN_AGG || !needs_prefixes(fn))
        return true;
    for (uint32_t c = 0; c < fn->agg.n_cols; c++)
        is_fixed &= fn->agg.col_phys[c] != SC_P_STR && !fn->agg.cols[c]->n_fields;
    return !fn->agg.large && fn->plan->algorithm != SC_ALGORITHM_SLIDING_MULTISET &&
           (is_fixed || id == SC_F_MIN || id == SC_F_MAX);
}

struct sc_error *sc_win_slices_init(struct sc_exec *x, struct sc_window_op *op) {
    bool can = x->width > 1 && !op->sort.first.most;
    for (uint32_t i = 0; i < op->n_fns && can; i++)
        can = can_be_sliced(&op->fns[i]);
    op->sort.is_one_range = !can;
    if (!can)
        return NULL;
    struct sc_sink_fns *sink = SC_NEW(&x->arena, struct sc_sink_fns);
    struct sc_win_prepared *prepared = SC_NEW_N(&x->arena, struct sc_win_prepared, op->n_fns);
    if (!sink || !prepared)
        return sc_error_no_memory();
    SC_TRY_ALLOC(op->slices = SC_NEW(&x->arena, struct sc_win_slices));
    op->slices->prepared = prepared;
    *sink = sc_sort_sink;
    sink->finish = finish;
    sink->job = job;
    op->sort.node.sink = sink;
    op->sort.node.release = release;
    return NULL;
}
