/* Building a join's operator and its right side. The protocol is in join.h. */
#include "merge.h"
#include "radix.h"
#include "search.h"
#include "roles/executor/memory/each.h"

#define JOB_PAGES 8u /* whose rows one job inserts */

struct build_state {
    struct sc_join *op;
    struct sc_join_side *side;
    struct sc_arena mem;
    struct sc_run *run;
    struct sc_vec *vals, *keys;
    void **key_buf;
    struct sc_arena *key_heap;
    uint64_t *hash;
    uint32_t *sel;
    unsigned char **ptrs;
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct sc_join *op = (struct sc_join *)node;
    struct build_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = op;
    s->side = &op->sides[w->thread];
    uint32_t cap = w->exec->cap_rows;
    SC_TRY_ALLOC(s->vals = SC_NEW_N(&s->mem, struct sc_vec, op->n_keys));
    SC_TRY_ALLOC(s->keys = SC_NEW_N(&s->mem, struct sc_vec, op->n_keys));
    SC_TRY_ALLOC(s->key_heap = sc_arena_child(&s->mem));
    SC_TRY_ALLOC(s->key_buf = SC_NEW_N(&s->mem, void *, op->n_keys));
    for (uint32_t k = 0; k < op->n_keys; k++) SC_TRY_ALLOC(s->key_buf[k] = sc_arena_alloc(&s->mem, (size_t)cap * sizeof(sc_i128)));
    SC_TRY_ALLOC(s->hash = SC_NEW_N(&s->mem, uint64_t, cap));
    SC_TRY_ALLOC(s->sel = SC_NEW_N(&s->mem, uint32_t, cap));
    SC_TRY_ALLOC(s->ptrs = SC_NEW_N(&s->mem, unsigned char *, cap));
    if (op->n_keys) SC_TRY(sc_run_new(op->right_keys, &s->run));
    if (s->side->rows.layout) return NULL;
    SC_TRY_ALLOC(s->side->min = calloc(2 * (size_t)op->n_keys + 1, sizeof *s->side->min));
    s->side->max = s->side->min + op->n_keys;
    for (uint32_t k = 0; k < op->n_keys; k++) {
        s->side->min[k] = INT64_MAX;
        s->side->max[k] = INT64_MIN;
    }
    return sc_rows_init(&s->side->rows, op->layout, &node->mem, false);
}

static void close(void *state) {
    struct build_state *s = state;
    sc_run_free(s->run);
    sc_arena_free(&s->mem);
    free(s);
}

/* Rows with a null key, counted and, unless the join keeps them, left out. */
static uint32_t without_nulls(struct build_state *s, const uint32_t **sel, uint32_t n) {
    const struct sc_join *op = s->op;
    bool any = false;
    for (uint32_t k = 0; k < op->n_keys; k++) {
        const struct sc_vec *v = &s->keys[k];
        any |= !(op->null_safe && op->null_safe[k]) && (sc_vec_all_null(v) || sc_vec_some_null(v));
    }
    if (!any) return n;
    uint32_t m = 0;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = *sel ? (*sel)[i] : i;
        bool null = false;
        for (uint32_t k = 0; k < op->n_keys; k++) null |= !(op->null_safe && op->null_safe[k]) && sc_vec_is_null(&s->keys[k], row);
        s->side->null_keys += null;
        s->sel[m] = row;
        m += !null || sc_join_keeps_right(op->type);
    }
    *sel = s->sel;
    return m;
}

#define MIN_MAX(T)                                     \
    SC_EACH(T, v_, n, sel ? sel[i] : i, {              \
        lo = SC_MIN(lo, (int64_t)*v);                  \
        hi = SC_MAX(hi, (int64_t)*v);                  \
    })

static void note_range(int64_t *min, int64_t *max, const struct sc_vec *v_, const uint32_t *sel, uint32_t n) {
    int64_t lo = *min, hi = *max;
    if (sc_vec_all_null(v_)) return;
    if (sc_vec_some_null(v_)) {
        const void *data = sc_vec_values(v_);
        for (uint32_t i = 0; i < n; i++) {
            uint32_t row = sel ? sel[i] : i, at = sc_vec_index(v_, row);
            if (!sc_bit(v_->valid, row)) continue;
            int64_t x = v_->phys == SC_P_I8    ? ((const int8_t *)data)[at]
                        : v_->phys == SC_P_I16 ? ((const int16_t *)data)[at]
                        : v_->phys == SC_P_I32 ? ((const int32_t *)data)[at]
                                               : ((const int64_t *)data)[at];
            lo = SC_MIN(lo, x);
            hi = SC_MAX(hi, x);
        }
    } else {
        switch (v_->phys) {
        case SC_P_I8: MIN_MAX(int8_t); break;
        case SC_P_I16: MIN_MAX(int16_t); break;
        case SC_P_I32: MIN_MAX(int32_t); break;
        default: MIN_MAX(int64_t); break;
        }
    }
    *min = lo;
    *max = hi;
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct build_state *s = state;
    const struct sc_join *op = s->op;
    struct sc_rows *r = &s->side->rows;
    const uint32_t *sel = in->sel;
    uint32_t n = sc_batch_count(in);
    *flow = SC_NEED_INPUT;
    if (op->n_keys) {
        SC_TRY(sc_run_eval(s->run, in, s->vals));
        sc_arena_reset(s->key_heap);
        for (uint32_t k = 0; k < op->n_keys; k++) SC_TRY(sc_vec_fit(&s->vals[k], sel, n, true, s->key_buf[k], s->key_heap, &s->keys[k]));
        n = without_nulls(s, &sel, n);
        for (uint32_t k = 0; k < op->n_keys; k++) sc_vec_hash(&s->keys[k], sel, n, k > 0, s->hash);
        for (uint32_t k = 0; k < op->n_keys; k++)
            if (op->integer[k] && n) note_range(&s->side->min[k], &s->side->max[k], &s->keys[k], sel, n);
    }
    SC_TRY(sc_rows_extend(r, n, s->ptrs));
    for (uint32_t i = 0; i < n; i++) *(uint64_t *)(void *)s->ptrs[i] = s->hash[i];
    if (op->met)
        for (uint32_t i = 0; i < n; i++) s->ptrs[i][SC_JOIN_MET] = 0;
    for (uint32_t k = 0; k < op->n_keys; k++) SC_TRY(sc_rows_put(r, k, &s->keys[k], sel, n, s->ptrs));
    for (uint32_t c = op->n_keys; c < op->layout->n; c++) SC_TRY(sc_rows_put(r, c, &in->cols[op->stored[c]], sel, n, s->ptrs));
    return NULL;
}

/* ---- When the build side is complete ---- */

/* Partitions that each fit a share of the memory there is; 0: all of it fits at once. */
static uint32_t choose_ways(const struct sc_join *op, size_t bytes) {
    const struct sc_pool *pool = op->node.exec->pool;
    size_t room = (op->must_fit ? sc_mem_available(pool) : sc_mem_share(pool)) / 2, need = bytes + sc_join_dir_bytes(op, op->rows);
    if ((need <= room && bytes / SC_PAGE_BYTES <= SC_HASH_PAGES_MAX) || !sc_mem_can_spill(pool)) return 0;
    if (!op->n_keys) return 1; /* which is built in pieces */
    size_t share = SC_MAX(room / op->node.exec->width / 2, 4 * SC_PAGE_BYTES);
    uint32_t ways = 2;
    while (ways < SC_JOIN_WAYS_MAX && need / ways > share) ways *= 2;
    /* Each partition being written holds a page, on either side. */
    while (ways > 2 && (size_t)ways * op->node.exec->width * SC_PAGE_BYTES > SC_MAX(room, SC_MEM_SLACK / 4)) ways /= 2;
    return ways;
}

/* min > max: the keys are no integers. */
static struct sc_error *make_directory(struct sc_join *op, int64_t min, int64_t max) {
    struct sc_arena mem = {0};
    struct sc_join_pages pages = {0};
    struct sc_error *e = NULL;
    for (uint32_t t = 0; t < op->node.exec->width; t++)
        for (uint32_t p = 0; p < op->sides[t].rows.n_pages && !e; p++) e = sc_join_pages_add(&mem, &pages, &op->sides[t].rows, p);
    if (!e) e = sc_join_dir_of_condition(op, &pages, &op->dir);
    if (!e && !op->dir.index) e = sc_join_dir_init(&op->dir, op, &pages, min, max);
    sc_arena_free(&mem);
    return e;
}

/* A runtime filter needs its rows for nothing else. */
static struct sc_error *fill_filters(struct sc_join *op) {
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        struct sc_rows *r = &op->sides[t].rows;
        for (uint32_t p = 0; p < r->n_pages; p++) {
            SC_TRY(sc_rows_pin(r, p));
            sc_join_filters_fill_page(op, r, p, SC_FILL_ALL | SC_FILL_ALONE);
            sc_rows_unpin(r, p, false);
        }
        sc_rows_free(r);
    }
    return NULL;
}

static struct sc_error *prepare(struct sc_join *op, uint64_t *ret_jobs) {
    uint32_t width = op->node.exec->width, page_rows = 0;
    size_t bytes = 0;
    int64_t min = INT64_MAX, max = INT64_MIN;
    *ret_jobs = 0;
    for (uint32_t t = 0; t < width; t++) {
        struct sc_join_side *s = &op->sides[t];
        if (!s->rows.layout) continue;
        sc_rows_seal(&s->rows);
        op->rows += s->rows.n;
        page_rows = s->rows.per_page;
        op->null_key |= s->null_keys > 0;
        op->any |= s->rows.n || s->null_keys;
        bytes += sc_rows_bytes(&s->rows);
        if (op->n_keys == 1) min = SC_MIN(min, s->min[0]);
        if (op->n_keys == 1) max = SC_MAX(max, s->max[0]);
        for (uint32_t c = 0; c < op->layout->n; c++) op->has_null[c] |= s->rows.has_null[c];
    }
    SC_TRY(sc_join_filters_init(op));
    if (op->n_searches && op->rows >= op->searches[0]->min_rows) op->loop = false;
    if (op->loop) sc_node_uses(&op->node, SC_ALGORITHM_NESTED_LOOP);
    if (op->loop || !op->rows) return NULL;
    if (op->filter_only) return fill_filters(op);
    uint32_t ways = choose_ways(op, bytes);
    op->is_too_large = ways && op->must_fit;
    if (op->is_too_large) return NULL;
    op->ways = ways;
    if (op->ways) {
        SC_TRY_ALLOC(op->build_parts = calloc((size_t)width * op->ways, sizeof *op->build_parts));
        SC_TRY_ALLOC(op->probe_parts = calloc((size_t)width * op->ways, sizeof *op->probe_parts));
        *ret_jobs = width;
        op->node.copies = true;
        return sc_merge_try(op);
    }
    for (uint32_t t = 0; t < width; t++) {
        SC_TRY(sc_rows_pin_all(&op->sides[t].rows));
        *ret_jobs += (op->sides[t].rows.n_pages + JOB_PAGES - 1) / JOB_PAGES;
    }
    bool direct = op->n_keys == 1 && op->integer[0] && !op->null_safe;
    SC_TRY(make_directory(op, direct ? min : 1, direct ? max : 0));
    SC_TRY(sc_join_radix_new(&op->dir, *ret_jobs, JOB_PAGES * page_rows, op->rows));
    *ret_jobs += sc_join_has_bloom(op);
    return NULL;
}

static struct sc_error *finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs) {
    struct sc_join *op = (struct sc_join *)node;
    *ret_jobs = 0;
    if (!round) return prepare(op, ret_jobs);
    if (op->dir.radix && round > 1) sc_join_radix_finish(&op->dir, op);
    if (op->dir.radix) *ret_jobs = sc_join_radix_ranges(&op->dir);
    if (!op->dir.merge) return NULL;
    SC_TRY(sc_merge_decide(op));
    if (!op->dir.merge) *ret_jobs = node->exec->width; /* partitions after all */
    else sc_node_uses(node, SC_ALGORITHM_MERGE_JOIN);
    return NULL;
}

static struct sc_error *spread_rows(struct sc_join *op, struct sc_rows *parts, unsigned char *const *rows, uint32_t n) {
    unsigned char *sorted[SC_JOIN_FILTER_ROWS], *copies[SC_JOIN_FILTER_ROWS];
    uint32_t ends[SC_JOIN_WAYS_MAX + 1] = {0};
    for (uint32_t i = 0; i < n; i++) ends[sc_join_way(op, *(uint64_t *)(void *)rows[i]) + 1]++;
    for (uint32_t w = 0; w < op->ways; w++) ends[w + 1] += ends[w];
    for (uint32_t i = 0; i < n; i++) sorted[ends[sc_join_way(op, *(uint64_t *)(void *)rows[i])]++] = rows[i]; /* begins become ends */
    for (uint32_t w = 0, from = 0; w < op->ways; from = ends[w++]) {
        if (from == ends[w]) continue;
        if (!parts[w].layout) SC_TRY(sc_rows_init(&parts[w], op->layout, &op->node.mem, false));
        SC_TRY(sc_rows_copy(&parts[w], sorted + from, ends[w] - from, copies));
    }
    return NULL;
}

struct sc_error *sc_join_spread(struct sc_join *op, uint32_t t) {
    struct sc_rows *from = &op->sides[t].rows, *parts = op->build_parts + (size_t)t * op->ways;
    struct sc_row_cursor all = {.rows = from, .end = from->n};
    unsigned char *rows[SC_JOIN_FILTER_ROWS];
    struct sc_error *e = NULL;
    if (!from->layout) return NULL;
    if (op->n_keys) sc_node_uses(&op->node, SC_ALGORITHM_PARTITIONING);
    for (uint32_t n; !e;) {
        e = sc_row_cursor_next(&all, SC_COUNTOF(rows), rows, &n);
        if (e || !n) break;
        e = sc_cancel_check(&op->node.exec->cancel);
        sc_join_filters_fill(op, rows, n);
        if (!e) e = spread_rows(op, parts, rows, n);
    }
    sc_row_cursor_end(&all);
    for (uint32_t i = 0; i < op->ways; i++)
        if (parts[i].layout) sc_rows_seal(&parts[i]);
    sc_rows_free(from);
    return e;
}

static struct sc_error *job(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i) {
    struct sc_join *op = (struct sc_join *)node;
    (void)w;
    if (op->ways) return op->dir.merge ? sc_merge_survey(op, (uint32_t)i) : sc_join_spread(op, (uint32_t)i);
    if (round) {
        sc_join_radix_insert(&op->dir, op, (uint32_t)i);
        return NULL;
    }
    if (sc_join_has_bloom(op) && !i--) { /* the longest job comes first */
        for (const struct sc_join_side *side = op->sides; side < op->sides + node->exec->width; side++)
            for (uint32_t p = 0; p < side->rows.n_pages; p++) sc_join_filters_fill_page(op, &side->rows, p, SC_FILL_BLOOM | SC_FILL_ALONE);
        return NULL;
    }
    const uint64_t number = i;
    for (uint32_t t = 0, before = 0;; before += op->sides[t++].rows.n_pages) {
        struct sc_rows *r = &op->sides[t].rows;
        uint64_t jobs = (r->n_pages + JOB_PAGES - 1) / JOB_PAGES;
        if (i >= jobs) {
            i -= jobs;
            continue;
        }
        const uint32_t first = (uint32_t)i * JOB_PAGES, end = SC_MIN(first + JOB_PAGES, r->n_pages);
        for (uint32_t p = first; p < end; p++) {
            sc_join_filters_fill_page(op, r, p, SC_FILL_EXACT);
            if (!op->dir.index && !op->dir.radix) sc_join_dir_insert(&op->dir, op, before + p, r->pages[p].n, node->exec->width > 1);
        }
        if (op->dir.radix) sc_join_radix_sort(&op->dir, op, number, r->pages + first, end - first, before + first);
        return NULL;
    }
}

static const struct sc_sink_fns sink = {.open = open, .push = push, .close = close, .finish = finish, .job = job};

static void release(struct sc_node *node) {
    struct sc_join *op = (struct sc_join *)node;
    uint32_t width = node->exec->width;
    if (op->broadcast) {
        sc_join_leave_broadcast(op->broadcast);
        return;
    }
    sc_join_dir_free(&op->dir, &node->mem);
    sc_join_filters_free(op);
    for (uint32_t t = 0; t < width; t++) {
        sc_rows_free(&op->sides[t].rows);
        free(op->sides[t].min);
        op->sides[t].min = NULL;
    }
    for (uint32_t i = 0; i < width * op->ways; i++) {
        if (op->build_parts) sc_rows_free(&op->build_parts[i]);
        if (op->probe_parts) sc_rows_free(&op->probe_parts[i]);
    }
    free(op->build_parts);
    free(op->probe_parts);
    op->build_parts = op->probe_parts = NULL;
}

/* ---- Construction ---- */

#define NOWHERE UINT32_MAX

static bool has_float(const struct sc_type *t) {
    bool yes = t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE;
    for (uint32_t i = 0; i < t->n_fields && !yes; i++) yes = has_float(t->fields[i].type);
    return yes;
}

/* The key that is just this column of the right side, and keeps its values as they are (not so -0.0). */
static uint32_t key_column(const struct sc_plan *p, uint32_t n_keys, uint32_t col) {
    for (uint32_t k = 0; k < n_keys; k++) {
        const struct sc_expr *e = p->join.right_keys[k];
        if (e->kind == SC_X_COLUMN && e->col == col && !has_float(e->type)) return k;
    }
    return NOWHERE;
}

/* What build rows hold: keys, then the columns that are read and are no key. row_of[c]: where right's column c is. */
static struct sc_error *layout_new(struct sc_exec *x, struct sc_join *op, const struct sc_plan *p, const bool *right_used,
                                   uint32_t *row_of) {
    struct sc_arena *a = &x->arena;
    uint32_t n = 0, cap = op->n_keys + op->n_right;
    const struct sc_type **types = SC_NEW_N(a, const struct sc_type *, cap);
    SC_TRY_ALLOC(types);
    SC_TRY_ALLOC(op->stored = SC_NEW_N(a, uint32_t, cap));
    SC_TRY_ALLOC(op->has_null = SC_NEW_N(a, bool, cap));
    for (; n < op->n_keys; n++) types[n] = p->join.right_keys[n]->type;
    for (uint32_t c = 0; c < op->n_right; c++) {
        if (!right_used[c]) continue;
        row_of[c] = key_column(p, op->n_keys, c);
        if (row_of[c] != NOWHERE) continue;
        op->stored[n] = c;
        row_of[c] = n;
        types[n++] = p->children[1]->out.fields[c].type;
    }
    return sc_layout_new(a, types, NULL, n, op->met ? 16 : 8, 0, &op->layout);
}

/* What probe rows hold that wait for their partition: all that is read of them. */
static struct sc_error *probe_layout_new(struct sc_exec *x, struct sc_join *op, const struct sc_plan *p, const bool *left_used) {
    const struct sc_type **types = SC_NEW_N(&x->arena, const struct sc_type *, op->n_left);
    SC_TRY_ALLOC(types);
    SC_TRY_ALLOC(op->probe_cols = SC_NEW_N(&x->arena, uint32_t, op->n_left));
    uint32_t n = 0;
    for (uint32_t c = 0; c < op->n_left; c++) {
        if (!left_used[c]) continue;
        op->probe_cols[n] = c;
        types[n++] = p->children[0]->out.fields[c].type;
    }
    return sc_layout_new(&x->arena, types, NULL, n, 8, 0, &op->probe_layout);
}

/* Which columns the join reads, and which of them before the condition. */
static struct sc_error *columns_new(struct sc_exec *x, struct sc_join *op, const struct sc_plan *p, const bool *used,
                                    bool *const *child_used) {
    struct sc_arena *a = &x->arena;
    uint32_t n = op->n_left + op->n_right, *row_of = SC_NEW_N(a, uint32_t, op->n_right);
    bool *early = SC_NEW_N(a, bool, n), *out = SC_NEW_N(a, bool, n);
    SC_TRY_ALLOC(row_of);
    SC_TRY_ALLOC(early);
    SC_TRY_ALLOC(out);
    sc_use_columns(p->join.condition, early);
    uint32_t first = op->type == SC_JOIN_RIGHT_SEMI || op->type == SC_JOIN_RIGHT_ANTI ? op->n_left : 0;
    uint32_t given = p->out.n - (op->type == SC_JOIN_MARK); /* the mark is none of theirs */
    for (uint32_t c = 0; c < given; c++) out[first + c] = used[c];
    for (uint32_t c = 0; c < n; c++) *(c < op->n_left ? &child_used[0][c] : &child_used[1][c - op->n_left]) = early[c] || out[c];
    SC_TRY(layout_new(x, op, p, child_used[1], row_of));
    struct sc_join_cols *sets[] = {&op->early, &op->out};
    for (uint32_t i = 0; i < 2; i++) {
        SC_TRY_ALLOC(sets[i]->left = SC_NEW_N(a, struct sc_join_col, op->n_left));
        SC_TRY_ALLOC(sets[i]->right = SC_NEW_N(a, struct sc_join_col, op->n_right));
    }
    for (uint32_t c = 0; c < n; c++) {
        struct sc_join_cols *to = early[c] ? &op->early : &op->out;
        if (!early[c] && !out[c]) continue;
        if (c < op->n_left)
            to->left[to->n_left++] = (struct sc_join_col){c, 0};
        else
            to->right[to->n_right++] = (struct sc_join_col){c, row_of[c - op->n_left]};
    }
    for (uint32_t k = 0; k < op->n_keys; k++) {
        sc_use_columns(p->join.left_keys[k], child_used[0]);
        sc_use_columns(p->join.right_keys[k], child_used[1]);
    }
    return probe_layout_new(x, op, p, child_used[0]);
}

static bool is_integer(const struct sc_expr *e) {
    enum sc_phys p = sc_phys_of(e->type);
    return p == SC_P_I8 || p == SC_P_I16 || p == SC_P_I32 || p == SC_P_I64;
}

static struct sc_error *add_search(struct sc_exec *x, struct sc_join *op, const struct sc_plan *p, sc_join_search_new *make) {
    SC_TRY(make(x, p, &op->searches[op->n_searches]));
    op->n_searches += op->searches[op->n_searches] != NULL;
    return NULL;
}

static struct sc_error *join_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, bool loop,
                                 struct sc_node **ret) {
    struct sc_join *op = SC_NEW(&x->arena, struct sc_join);
    SC_TRY_ALLOC(op);
    SC_TRY_ALLOC(op->sides = SC_NEW_N(&x->arena, struct sc_join_side, x->width));
    *ret = &op->node;
    op->node.sink = &sink;
    op->node.transform = &sc_join_transform;
    op->node.source = &sc_join_rest;
    op->node.release = release;
    op->loop = loop;
    op->type = p->join.type;
    op->filter_only = p->join.filter_only;
    op->null_aware = p->join.null_aware || op->type == SC_JOIN_ANTI_NULL;
    op->met = sc_join_keeps_right(op->type);
    op->n_keys = loop ? 0 : p->join.n_keys;
    op->n_left = p->children[0]->out.n;
    op->n_right = p->children[1]->out.n;
    op->null_safe = p->join.null_safe;
    SC_TRY_ALLOC(op->integer = SC_NEW_N(&x->arena, bool, op->n_keys));
    for (uint32_t k = 0; k < op->n_keys; k++) op->integer[k] = is_integer(p->join.right_keys[k]);
    SC_TRY(columns_new(x, op, p, used, child_used));
    if (op->n_keys) {
        SC_TRY(sc_program_compile(&x->arena, p->join.left_keys, op->n_keys, &x->env, &op->left_keys));
        SC_TRY(sc_program_compile(&x->arena, p->join.right_keys, op->n_keys, &x->env, &op->right_keys));
    }
    if (!p->join.condition) return NULL;
    if (p->join.searches & SC_ALGORITHM_BIT(DISJUNCT_HASHING)) SC_TRY(add_search(x, op, p, sc_disjunct_search_new));
    if (p->join.searches & SC_ALGORITHM_BIT(RANGE_SEARCH)) SC_TRY(add_search(x, op, p, sc_range_search_new));
    if (p->join.searches == SC_ALGORITHM_BIT(SUBSTRING_SEARCH)) SC_TRY(add_search(x, op, p, sc_substring_search_new));
    return sc_program_compile(&x->arena, &p->join.condition, 1, &x->env, &op->condition);
}

struct sc_error *sc_hash_join_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                                  struct sc_node **ret) {
    return join_new(x, p, used, child_used, false, ret);
}

struct sc_error *sc_loop_join_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                                  struct sc_node **ret) {
    return join_new(x, p, used, child_used, true, ret);
}
