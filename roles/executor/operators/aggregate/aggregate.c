/* Building the operator, and its first half: rows (or saved states) into each thread's table. */
#include "aggregate.h"
#include "buffer.h"
#include "cells.h"
#include "codes.h"
#include "roles/common/column/bitmap.h"
#include "roles/common/column/loops.h"
#include "roles/executor/memory/each.h"

struct agg_state {
    struct sc_aggregate *op;
    struct sc_worker *w;
    struct sc_arena mem;
    struct sc_run *run_exprs;
    struct sc_run **filters, **args; /* of aggregates with FILTER */
    struct sc_cell_rows *cells;      /* by selector */
    struct sc_vec *vals, *keys;
    void **key_buf;
    struct sc_arena *key_heap; /* of nested keys in this batch */
    struct sc_groups *table;
    struct sc_agg_mover mover;
    struct sc_codes codes;
    uint32_t *heads, *run;   /* of equal keys; or rows without a group yet, and combinations of codes */
    unsigned char **found;
    uint32_t no_runs;        /* batches for which it is not worth while to look for runs */
    uint64_t rows;           /* since the table was empty */
    bool has_runs;           /* the last batch had */
    /* Streaming. */
    void *result;            /* a state of sc_aggregate_source */
    bool saved;              /* groups of this morsel were saved: none in the table is known to be complete */
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct sc_aggregate *op = (struct sc_aggregate *)node;
    struct agg_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = op;
    s->w = w;
    s->table = &op->tables[w->thread];
    SC_TRY(sc_agg_mover_init(&s->mover, op, &s->mem));
    SC_TRY_ALLOC(s->vals = SC_NEW_N(&s->mem, struct sc_vec, op->n_exprs + UINT8_MAX));
    SC_TRY_ALLOC(s->keys = SC_NEW_N(&s->mem, struct sc_vec, op->n_groups));
    SC_TRY_ALLOC(s->key_buf = SC_NEW_N(&s->mem, void *, op->n_groups));
    SC_TRY_ALLOC(s->key_heap = sc_arena_child(&s->mem));
    SC_TRY_ALLOC(s->heads = SC_NEW_N(&s->mem, uint32_t, w->exec->cap_rows));
    SC_TRY_ALLOC(s->run = SC_NEW_N(&s->mem, uint32_t, w->exec->cap_rows));
    SC_TRY_ALLOC(s->found = SC_NEW_N(&s->mem, unsigned char *, w->exec->cap_rows));
    SC_TRY_ALLOC(s->filters = SC_NEW_N(&s->mem, struct sc_run *, op->n_aggs));
    SC_TRY_ALLOC(s->args = SC_NEW_N(&s->mem, struct sc_run *, op->n_aggs));
    for (uint32_t c = 0; c < op->n_groups; c++)
        SC_TRY_ALLOC(s->key_buf[c] = sc_arena_alloc(&s->mem, (size_t)w->exec->cap_rows * sizeof(sc_i128)));
    for (uint32_t a = 0; a < op->n_aggs; a++) {
        if (!op->aggs[a].args) continue;
        SC_TRY(sc_run_new(op->aggs[a].args, &s->args[a]));
        sc_run_follow(s->args[a], &w->partition);
        if (!op->aggs[a].filter) continue;
        SC_TRY(sc_run_new(op->aggs[a].filter, &s->filters[a]));
        sc_run_follow(s->filters[a], &w->partition);
    }
    SC_TRY_ALLOC(s->cells = SC_NEW_N(&s->mem, struct sc_cell_rows, op->cells.selectors.n));
    for (size_t i = 0; i < op->cells.selectors.n; i++) SC_TRY(sc_cell_rows_init(&s->cells[i], &s->mem, op->cells.selectors.v[i], w->exec->cap_rows));
    SC_TRY(sc_run_new(op->program, &s->run_exprs));
    sc_run_follow(s->run_exprs, &w->partition);
    if (op->owned) SC_TRY(sc_aggregate_source.open(node, w, &s->result));
    return s->table->rows.layout ? NULL : sc_agg_table_init(op, s->table);
}

static void close(void *state) {
    struct agg_state *s = state;
    for (uint32_t a = 0; s->args && a < s->op->n_aggs; a++) {
        sc_run_free(s->filters[a]);
        sc_run_free(s->args[a]);
    }
    if (s->result) sc_aggregate_source.close(s->result);
    sc_run_free(s->run_exprs);
    sc_error_free(s->mover.heap_error);
    free(s->codes.groups);
    sc_arena_free(&s->mem);
    free(s);
}

/* An aggregate with FILTER: its arguments are computed, and can fail, only on rows that pass. */
static struct sc_error *update_passed(struct agg_state *s, uint32_t a, struct sc_batch in, const uint32_t *sel, uint32_t n,
                                      unsigned char *const *groups) {
    struct sc_vec *args = s->vals + s->op->n_exprs;
    if (!n) return NULL;
    in.sel = sel;
    in.n_sel = n;
    SC_TRY(sc_run_eval(s->args[a], &in, args));
    return sc_agg_apply(&s->mover, &s->op->aggs[a], false, args, sel, n, groups);
}

static struct sc_error *update_cell(struct agg_state *s, uint32_t a, const struct sc_batch *in) {
    const struct sc_cell cell = s->op->aggs[a].cell;
    const struct sc_cell_rows *c = &s->cells[cell.selector - 1];
    const uint32_t start = c->starts[cell.number];
    return update_passed(s, a, *in, c->rows + start, c->starts[cell.number + 1] - start, c->groups + start);
}

static struct sc_error *update_filtered(struct agg_state *s, uint32_t a, const struct sc_batch *in, const uint32_t *sel, uint32_t n,
                                        unsigned char *const *groups) {
    struct sc_agg_mover *m = &s->mover;
    struct sc_batch part = *in;
    uint32_t passed, k = 0;
    part.sel = sel;
    part.n_sel = n;
    SC_TRY(sc_run_filter(s->filters[a], &part, m->sel, &passed));
    for (uint32_t i = 0; k < passed; i++)
        if (sel[i] == m->sel[k]) m->to[k++] = groups[i];
    return update_passed(s, a, *in, m->sel, passed, m->to);
}

/* Does the function leave out the nulls of its one argument, and may that have some? */
static bool meets_nulls(const struct sc_agg_call *c, const struct sc_vec *arg) {
    const enum sc_fn fn = (enum sc_fn)c->fn.agg->fn;
    const bool skips = fn == SC_F_COUNT || fn == SC_F_SUM || fn == SC_F_AVG || fn == SC_F_MIN || fn == SC_F_MAX || (fn >= SC_F_BIT_AND && fn <= SC_F_BIT_XOR);
    return skips && c->n_args == 1 && arg->valid && arg->form != SC_CONST && arg->phys != SC_P_NONE;
}

/* Only the rows with a value reach the function: sum(CASE WHEN … END) has few. `rows` NULL: the first n. */
static struct sc_error *update_present(struct sc_agg_mover *m, const struct sc_agg_call *c, struct sc_vec arg, const uint32_t *rows, uint32_t n,
                                       unsigned char *const *groups) {
    const size_t offset = c->state;
    uint32_t *present = m->sel, k = 0;
    void **states = m->states;
    if (!rows) k = sc_bitmap_select(NULL, arg.valid, n, true, present);
    for (uint32_t i = 0; i < k; i++) states[i] = groups[present[i]] + offset;
    for (uint32_t i = 0; rows && i < n; i++) {
        present[k] = rows[i];
        states[k] = groups[i] + offset;
        k += sc_bit(arg.valid, rows[i]);
    }
    arg.valid = NULL;
    return k ? c->fn.update(&c->fn, states, &arg, 1, k == n ? rows : present, k, &m->heap) : NULL;
}

static struct sc_error *update_call(struct sc_agg_mover *m, const struct sc_agg_call *c, const struct sc_vec *values, const uint32_t *rows, uint32_t n,
                                    unsigned char *const *groups) {
    if (meets_nulls(c, &values[c->col])) return update_present(m, c, values[c->col], rows, n, groups);
    return sc_agg_apply(m, c, false, values + c->col, rows, n, groups);
}

struct sc_error *sc_agg_update(struct sc_agg_mover *m, struct sc_groups *into, const struct sc_vec *values, uint32_t n, unsigned char *const *groups) {
    const struct sc_aggregate *op = m->op;
    struct sc_error *e = NULL;
    if (op->from_states) return sc_agg_merge(m, into, values + op->n_groups, NULL, n, groups);
    m->into = into;
    for (uint32_t a = 0; a < op->n_aggs && !e; a++) e = update_call(m, &op->aggs[a], values, NULL, n, groups);
    return sc_agg_heap_error(m, e);
}

static struct sc_error *update(struct agg_state *s, const struct sc_batch *in, const uint32_t *sel, uint32_t n,
                               unsigned char *const *groups) {
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    if (op->from_states) return sc_agg_merge(m, s->table, s->vals + op->n_groups, sel, n, groups);
    m->into = s->table;
    const uint32_t *rows = sel == m->ident ? NULL : sel;
    for (size_t i = 0, all = op->cells.selectors.n; i < all; i++) sc_cell_rows_sort(&s->cells[i], &s->vals[op->n_exprs - all + i], sel, n, groups);
    for (uint32_t a = 0; a < op->n_aggs; a++) {
        struct sc_agg_call *c = &op->aggs[a];
        if (c->args) {
            SC_TRY(c->filter ? update_filtered(s, a, in, sel, n, groups) : update_cell(s, a, in));
            continue;
        }
        SC_TRY(update_call(m, c, s->vals, rows, n, groups));
    }
    return NULL;
}

#define SORT_GROUPS 64u /* combinations of codes */
#define SORT_ROWS 8u    /* and rows for each, for which sorting pays */

/* Few groups and several functions: the rows of each group together, so that a function adds them up apart from its state. */
static struct sc_error *update_sorted(struct agg_state *s, const struct sc_batch *in, const uint32_t *sel, uint32_t n) {
    const struct sc_codes *c = &s->codes;
    uint32_t ends[SORT_GROUPS] = {0}, *sorted = s->heads;
    for (uint32_t i = 0; i < n; i++) ends[s->run[i]]++;
    for (uint32_t g = 0, sum = 0; g < c->n; g++) { /* begins, which the next loop turns into ends */
        uint32_t k = ends[g];
        ends[g] = sum;
        sum += k;
    }
    for (uint32_t i = 0; i < n; i++) sorted[ends[s->run[i]]++] = sel[i];
    for (uint32_t g = 0, from = 0; g < c->n; from = ends[g++]) {
        uint32_t k = ends[g] - from;
        for (uint32_t i = 0; i < k; i++) s->found[i] = c->groups[g];
        if (k) SC_TRY(update(s, in, sorted + from, k, s->found));
    }
    return NULL;
}

/* Groups by the codes of their keys. *ret = false: the keys, or the memory, are not such; nothing was done. */
static struct sc_error *push_codes(struct agg_state *s, const struct sc_batch *in, const uint32_t *sel, uint32_t n, bool *ret) {
    struct sc_agg_mover *m = &s->mover;
    struct sc_codes *c = &s->codes;
    uint32_t missing = 0, done = 0;
    c->pause |= s->table->listed; /* integers may rise */
    *ret = sc_codes_of(c, s->keys, s->op->n_groups, sel, n, s->run);
    if (!*ret) return NULL;
    unsigned char **rows = m->rows, *const *groups = c->groups;
    uint32_t *miss = m->order;
    const uint32_t *codes = s->run;
    for (uint32_t i = 0; i < n; i++) {
        unsigned char *group = rows[i] = groups[codes[i]];
        miss[missing] = i;
        missing += !group;
    }
    if (missing) {
        for (uint32_t k = 0; k < missing; k++) s->heads[k] = sel[miss[k]];
        SC_TRY(sc_groups_find(s->table, s->keys, NULL, s->heads, missing, s->found, &done));
        if (done < missing) {
            *ret = false;
            c->n = 0;
            return NULL;
        }
        for (uint32_t k = 0; k < missing; k++) rows[miss[k]] = c->groups[codes[miss[k]]] = s->found[k];
    }
    sc_node_uses(&s->op->node, SC_ALGORITHM_DICTIONARY_LOOKUP);
    if (s->op->n_aggs > 1 && !s->op->cells.selectors.n && c->n <= SORT_GROUPS && n >= c->n * SORT_ROWS) return update_sorted(s, in, sel, n);
    return update(s, in, sel, n, m->rows);
}

/* Is this row of the group that was appended last? */
static bool continues(const struct agg_state *s, uint32_t row) {
    const struct sc_groups *g = s->table;
    unsigned char *last = g->last_row;
    bool differs = !last;
    for (uint32_t k = 0; k < g->n_keys && !differs; k++) sc_rows_compare(&g->rows.layout->cols[k], g->rows.has_null[k], &s->keys[k], &row, &last, 1, &differs);
    return !differs;
}

/* Finds the groups of the rows look[0 … n), or appends them when their keys rise. Those that did not fit memory are left out. */
static struct sc_error *find_groups(struct agg_state *s, const uint32_t *look, uint32_t n, unsigned char **rows, uint32_t *ret_done) {
    struct sc_groups *g = s->table;
    uint32_t old = g->listed && continues(s, look[0]);
    if (!g->listed || (old < n && !sc_key_rises(&s->keys[0], look + old, n - old, &g->last)))
        return sc_groups_find(g, s->keys, NULL, look, n, rows, ret_done);
    if (old) rows[0] = g->last_row;
    SC_TRY(sc_groups_append(g, s->keys, look + old, n - old, rows + old, ret_done));
    *ret_done += old;
    if (*ret_done) g->last_row = rows[*ret_done - 1];
    return NULL;
}

/* The table has been emptied. */
static void forget(struct agg_state *s) {
    s->codes.n = 0;
    s->rows = 0;
}

static struct sc_error *save(struct agg_state *s) {
    SC_TRY(sc_agg_save(&s->mover, s->table, &s->op->spills[s->w->thread]));
    forget(s);
    s->saved = true;
    return NULL;
}

static enum sc_algorithm algorithm_of(const struct agg_state *s) {
    if (s->table->listed) return SC_ALGORITHM_SORTED_GROUPING;
    return s->table->table.mode == SC_HASH_ARRAY ? SC_ALGORITHM_ARRAY_LOOKUP : SC_ALGORITHM_HASH_TABLE;
}

/* Groups by the table; one look-up for each run of equal keys where there are such. */
static struct sc_error *push_hash(struct agg_state *s, const struct sc_batch *in, const uint32_t *sel, uint32_t n) {
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    const uint32_t *look = sel;
    uint32_t n_look = n, at = 0;
    if (!s->no_runs) {
        n_look = sc_key_runs(s->keys, op->n_groups, in->sel, n, s->heads, s->run);
        look = s->heads;
    }
    if (n_look > n / 4 * 3) {
        s->no_runs = s->no_runs ? s->no_runs - 1 : 64;
        look = sel;
        n_look = n;
    }
    s->has_runs = look != sel;
    for (uint32_t from = 0, done; from < n_look; from += done) {
        const bool is_large = sc_rows_are_many(&s->table->rows) && !s->table->listed;
        const uint32_t block = SC_MIN(n_look - from, is_large ? SC_HASH_BLOCK_ROWS : n_look);
        unsigned char **rows = look == sel ? m->rows : s->found;
        uint32_t end = at;
        SC_TRY(find_groups(s, look + from, block, rows, &done));
        sc_node_uses(&op->node, algorithm_of(s));
        if (look == sel)
            end += done;
        else
            for (; end < n && s->run[end] < from + done; end++) m->rows[end - at] = rows[s->run[end] - from];
        if (end > at) SC_TRY(update(s, in, sel + at, end - at, m->rows));
        at = end;
        if (done < block) SC_TRY(save(s));
    }
    return NULL;
}

#define HOT_ROWS 8u /* for each group: then most rows are of a few groups, which stay in the cache */

/* Rows that come in runs of equal keys miss the cache only once for each. */
static bool waits(const struct agg_state *s) {
    const struct sc_agg_buffer *b = s->op->buffers ? &s->op->buffers[s->w->thread] : NULL;
    return b && (b->is_on || (!s->has_runs && s->rows < s->table->n * HOT_ROWS && sc_agg_buffer_pays(b, s->table, s->op->spills[s->w->thread].used)));
}

SC_WIDE static void repeat_group(unsigned char **rows, size_t n, unsigned char *group) {
    for (size_t i = 0; i < n; i++) rows[i] = group;
}

static struct sc_error *push_batch(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct agg_state *s = state;
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    const uint32_t *sel = in->sel ? in->sel : m->ident;
    uint32_t n = sc_batch_count(in);
    bool done = false;
    *flow = SC_NEED_INPUT;
    SC_TRY(sc_run_eval(s->run_exprs, in, s->vals));
    sc_arena_reset(s->key_heap);
    for (uint32_t c = 0; c < op->n_groups; c++) SC_TRY(sc_vec_fit(&s->vals[c], in->sel, n, true, s->key_buf[c], s->key_heap, &s->keys[c]));
    if (op->n_groups) {
        if (waits(s)) {
            sc_node_uses(&op->node, SC_ALGORITHM_NO_PREAGGREGATION);
            return sc_agg_buffer_add(m, s->w->thread, s->keys, s->vals, in->sel, n);
        }
        const bool by_value = op->n_groups == 1 && s->table->table.mode == SC_HASH_ARRAY;
        if (!by_value) SC_TRY(push_codes(s, in, sel, n, &done));
        if (!done) SC_TRY(push_hash(s, in, sel, n));
        s->rows += n;
        if (sc_agg_swells(s->table)) SC_TRY(save(s));
    } else { /* one group for all */
        uint32_t one = 1;
        if (!s->table->n) SC_TRY(sc_groups_find(s->table, NULL, NULL, NULL, 1, m->rows, &one));
        repeat_group(m->rows, n, sc_rows_first(&s->table->rows, 0));
        SC_TRY(update(s, in, sel, n, m->rows));
    }
    return sc_agg_compact(m, s->table);
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    return sc_agg_heap_error(&((struct agg_state *)state)->mover, push_batch(state, in, flow));
}

static const struct sc_sink_fns sink = {
    .open = open, .push = push, .close = close, .finish = sc_aggregate_finish, .job = sc_aggregate_job};

static struct sc_error *stream_push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    (void)out;
    return push(state, in, flow);
}

static struct sc_error *stream_drain(void *state, uint64_t m, bool first, struct sc_batch **out) {
    struct agg_state *s = state;
    if (first) {
        if (s->saved) SC_TRY(save(s));
        SC_TRY(sc_aggregate_hand_over(s->result, s->table, m));
        forget(s);
        s->saved = false;
    }
    return sc_aggregate_source.next(s->result, out);
}

static const struct sc_transform_fns stream = {open, stream_push, close, stream_drain};

/* Makes the operator a streaming one, when its input is stored by a key. */
static struct sc_error *try_streaming(struct sc_exec *x, struct sc_aggregate *op, const struct sc_plan *p) {
    for (uint32_t g = 0; g < op->n_groups && !op->owned; g++) {
        op->owned_key = g;
        if (p->agg.groups[g]->kind == SC_X_COLUMN) SC_TRY(sc_owned_find(x, p->children[0], p->agg.groups[g]->col, &op->owned));
    }
    if (!op->owned) return NULL;
    sc_node_uses(&op->node, SC_ALGORITHM_STREAMING_AGGREGATION);
    op->node.sink = NULL;
    op->node.transform = &stream;
    op->node.copies = true;
    op->how = SC_FROM_SPILLS;
    return NULL;
}

static void release(struct sc_node *node) {
    struct sc_aggregate *op = (struct sc_aggregate *)node;
    sc_agg_buffers_free(op);
    free(op->dead);
    op->dead = NULL;
    op->n_dead = 0;
    for (uint32_t i = 0; i < node->exec->width; i++) {
        if (op->sorted && op->sorted[i].rows) sc_mem_free(&node->mem, op->sorted[i].rows, op->sorted[i].n * sizeof(void *));
        if (op->sorted) free(op->sorted[i].ends);
        sc_groups_free(&op->tables[i]);
        sc_agg_spill_free(&op->spills[i]);
    }
    sc_page_store_free(&op->store);
}

/* One aggregate's function, state and arguments; exprs gets what the program computes for it. */
static struct sc_error *call_new(struct sc_exec *x, struct sc_aggregate *op, const struct sc_expr *e, struct sc_agg_call *c,
                                 uint32_t *tail, const struct sc_expr **exprs) {
    SC_TRY(sc_agg_fn_get(e, &c->fn));
    if (e->distinct) return SC_ERR(INTERNAL_ERROR, {"message", "A DISTINCT aggregate was not rewritten by the planner."});
    if (c->fn.paging) c->fn.store = &op->store.base;
    c->state = *tail;
    *tail = (uint32_t)sc_round_up((size_t)*tail + c->fn.state_size, 8);
    c->n_args = e->n_args;
    if (op->from_states) {
        c->col = op->n_saved;
        op->n_saved += c->fn.n_cols;
        return NULL;
    }
    c->col = op->n_exprs;
    op->n_saved += c->fn.n_cols;
    if (e->filter) {
        if (!c->cell.selector) SC_TRY(sc_program_compile(&x->arena, &e->filter, 1, &x->env, &c->filter));
        return sc_program_compile(&x->arena, e->args, e->n_args, &x->env, &c->args);
    }
    for (uint32_t i = 0; i < e->n_args; i++) exprs[op->n_exprs++] = e->args[i];
    return NULL;
}

static struct sc_error *find_cells(struct sc_exec *x, struct sc_aggregate *op, const struct sc_plan *p) {
    if (op->from_states || x->env.tests_in_turn) return NULL;
    const struct sc_expr **filters = SC_NEW_N(&x->arena, const struct sc_expr *, op->n_aggs);
    SC_TRY_ALLOC(filters);
    for (uint32_t a = 0; a < op->n_aggs; a++) filters[a] = p->agg.aggs[a]->filter;
    SC_TRY(sc_lookup_cells(&x->arena, filters, op->n_aggs, &op->cells));
    for (uint32_t a = 0; a < op->n_aggs; a++) op->aggs[a].cell = op->cells.of[a];
    return NULL;
}

/* The row layouts, and how a state begins. */
static struct sc_error *layouts_new(struct sc_exec *x, struct sc_aggregate *op, const struct sc_plan *p, uint32_t tail) {
    const struct sc_type **types = SC_NEW_N(&x->arena, const struct sc_type *, op->n_groups + op->n_saved);
    SC_TRY_ALLOC(types);
    SC_TRY_ALLOC(op->saved_phys = SC_NEW_N(&x->arena, uint8_t, op->n_groups + op->n_saved));
    uint32_t n = 0;
    for (; n < op->n_groups; n++) {
        types[n] = p->agg.groups[n]->type;
        op->saved_phys[n] = (uint8_t)sc_phys_of(types[n]);
    }
    for (uint32_t a = 0; a < op->n_aggs; a++)
        for (uint32_t i = 0; i < op->aggs[a].fn.n_cols; i++) {
            op->saved_phys[n] = op->aggs[a].fn.col_phys[i];
            types[n++] = op->aggs[a].fn.cols[i];
        }
    op->saved_types = types;
    SC_TRY(sc_layout_new(&x->arena, types, NULL, op->n_groups, 8, tail, &op->layout));
    SC_TRY(sc_layout_new(&x->arena, types, op->saved_phys, n, 8, 0, &op->saved));
    SC_TRY_ALLOC(op->fresh = SC_NEW_N(&x->arena, unsigned char, tail));
    for (uint32_t a = 0; a < op->n_aggs; a++) {
        op->aggs[a].fn.init(op->fresh + op->aggs[a].state);
        op->aggs[a].state += op->layout->tail;
    }
    return NULL;
}

struct sc_error *sc_aggregate_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                                  struct sc_node **ret) {
    (void)used;
    struct sc_aggregate *op = SC_NEW(&x->arena, struct sc_aggregate);
    SC_TRY_ALLOC(op);
    SC_TRY_ALLOC(op->tables = SC_NEW_N(&x->arena, struct sc_groups, x->width));
    SC_TRY_ALLOC(op->spills = SC_NEW_N(&x->arena, struct sc_agg_spill, x->width));
    SC_TRY_ALLOC(op->sorted = SC_NEW_N(&x->arena, struct sc_agg_sorted, x->width));
    op->node.sink = &sink;
    op->node.source = &sc_aggregate_source;
    op->node.release = release;
    sc_page_store_init(&op->store, &op->node.mem);
    for (uint32_t a = 0; a < p->agg.n_aggs; a++) op->node.one_thread |= !sc_node_ignores_order(p->agg.aggs[a], NULL) && sc_plan_is_sorted(p->children[0]);
    *ret = &op->node;
    op->from_states = p->agg.phase == SC_AGG_FINAL || p->agg.phase == SC_AGG_MERGE;
    op->to_states = p->agg.phase == SC_AGG_PARTIAL || p->agg.phase == SC_AGG_MERGE;
    op->n_groups = p->agg.n_groups;
    op->n_aggs = p->agg.n_aggs;
    SC_TRY_ALLOC(op->has_null = SC_NEW_N(&x->arena, bool, op->n_groups));
    SC_TRY_ALLOC(op->aggs = SC_NEW_N(&x->arena, struct sc_agg_call, op->n_aggs));
    SC_TRY(find_cells(x, op, p));
    size_t most = op->n_groups + op->cells.selectors.n;
    for (uint32_t a = 0; a < op->n_aggs; a++) most += SC_MAX(p->agg.aggs[a]->n_args, SC_AGG_STATE_COLS);
    const struct sc_expr **exprs = SC_NEW_N(&x->arena, const struct sc_expr *, most);
    SC_TRY_ALLOC(exprs);
    for (; op->n_exprs < op->n_groups; op->n_exprs++) exprs[op->n_exprs] = p->agg.groups[op->n_exprs];
    uint32_t tail = 0;
    for (uint32_t a = 0; a < op->n_aggs; a++) {
        SC_TRY(call_new(x, op, p->agg.aggs[a], &op->aggs[a], &tail, exprs));
        if (!op->from_states) sc_use_columns(p->agg.aggs[a]->filter, child_used[0]);
        for (uint32_t i = 0; !op->from_states && i < p->agg.aggs[a]->n_args; i++)
            sc_use_columns(p->agg.aggs[a]->args[i], child_used[0]);
    }
    for (size_t i = 0; i < op->cells.selectors.n; i++) exprs[op->n_exprs++] = op->cells.selectors.v[i];
    SC_TRY(layouts_new(x, op, p, tail));
    SC_TRY(try_streaming(x, op, p));
    for (uint32_t i = 0; op->from_states && i < op->n_saved; i++) { /* the input's columns behind the keys */
        const struct sc_type *t = op->saved_types[op->n_groups + i];
        SC_TRY_ALLOC(exprs[op->n_exprs++] = sc_expr_column(&x->arena, op->n_groups + i, t, true, (struct sc_str){0}));
        child_used[0][op->n_groups + i] = true;
    }
    for (uint32_t g = 0; g < op->n_groups; g++) sc_use_columns(exprs[g], child_used[0]);
    SC_TRY(sc_agg_buffers_new(x, op, exprs));
    return sc_program_compile(&x->arena, exprs, op->n_exprs, &x->env, &op->program);
}
