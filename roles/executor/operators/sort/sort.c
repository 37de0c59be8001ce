/* Building the operator, and its first half: rows in. See sort.h. */
#include "sort.h"
#include "roles/common/column/sizes.h"
#include "fences.h"
#include "leaders.h"
#include "roles/executor/memory/each.h"

#define RUN_PAGES 8u          /* a run has at least so many */

struct sort_state {
    struct sc_sort *op;
    struct sc_worker *w;
    struct sc_sort_part *part;
    struct sc_arena mem;
    struct sc_run *run;
    struct sc_vec *keys;
    void *key_buf;
    struct sc_arena *key_heap;
    unsigned char **ptrs;
    uint32_t *sel;
    uint64_t *words, *hashes;
    uint64_t *forms;     /* the rows' keys, for TOPN and `first` */
    struct sc_leaders *leaders;
    uint64_t order, row; /* of the morsel, and how many of its rows have come */
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct sc_sort *op = (struct sc_sort *)node;
    struct sort_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = op;
    s->w = w;
    s->part = &op->parts[w->thread];
    s->order = UINT64_MAX;
    uint32_t cap = w->exec->cap_rows;
    SC_TRY_ALLOC(s->keys = SC_NEW_N(&s->mem, struct sc_vec, op->n_keys));
    SC_TRY_ALLOC(s->key_heap = sc_arena_child(&s->mem));
    SC_TRY_ALLOC(s->key_buf = sc_arena_alloc(&s->mem, (size_t)cap * sizeof(sc_i128)));
    SC_TRY_ALLOC(s->ptrs = SC_NEW_N(&s->mem, unsigned char *, cap));
    SC_TRY_ALLOC(s->sel = SC_NEW_N(&s->mem, uint32_t, cap));
    SC_TRY_ALLOC(s->words = SC_NEW_N(&s->mem, uint64_t, cap));
    if ((op->first.most && !op->trim.cut) || op->best <= SC_SORT_TOPN_MAX) SC_TRY_ALLOC(s->forms = SC_NEW_N(&s->mem, uint64_t, (size_t)cap * op->trim.words));
    if (op->n_hashed) SC_TRY_ALLOC(s->hashes = SC_NEW_N(&s->mem, uint64_t, cap));
    SC_TRY(sc_leaders_new(op, &s->mem, &s->leaders));
    SC_TRY(sc_run_new(op->program, &s->run));
    sc_run_follow(s->run, &w->partition);
    return s->part->rows.layout ? NULL : sc_rows_init(&s->part->rows, op->layout, &node->mem, false);
}

static void close(void *state) {
    struct sort_state *s = state;
    sc_run_free(s->run);
    sc_leaders_free(s->leaders);
    sc_arena_free(&s->mem);
    free(s);
}

/* ---- Sorting what a thread has ---- */

struct sc_error *sc_sort_part_sort(struct sc_sort *op, struct sc_sort_part *p, sc_sort_part_use *use) {
    struct sc_order order;
    struct sc_order_reader reader = {0};
    struct sc_error *e = sc_order_of(&order, &op->trim, &p->rows);
    sc_order_read(&reader, &order, 0, order.n);
    if (!e) e = use(op, p, &reader);
    sc_order_reader_free(&reader);
    sc_order_free(&order);
    return e;
}

/* The first n sorted rows, side by side in `to`. */
static struct sc_error *copy_sorted(struct sc_sort *op, struct sc_sort_part *p, struct sc_order_reader *sorted, uint64_t n,
                                    struct sc_sort_run *to) {
    unsigned char *from[SC_SORT_RUN_BATCH];
    SC_TRY(sc_sort_run_begin(op, to, p->rows.n, sc_rows_bytes(&p->rows)));
    for (uint32_t k; n; n -= k) {
        SC_TRY(sc_order_take(sorted, (uint32_t)SC_MIN(n, SC_SORT_RUN_BATCH), from, NULL, &k));
        SC_TRY(sc_sort_run_append(op, to, from, k));
    }
    return NULL;
}

static struct sc_error *write_run(struct sc_sort *op, struct sc_sort_part *p, struct sc_order_reader *sorted) {
    struct sc_sort_run *run = calloc(1, sizeof *run);
    SC_TRY_ALLOC(run);
    run->next = p->runs;
    p->runs = run;
    SC_TRY(copy_sorted(op, p, sorted, p->rows.n, run));
    sc_rows_seal(&run->rows);
    sc_rows_free(&p->rows);
    return sc_rows_init(&p->rows, op->layout, &op->node.mem, false);
}

struct sc_error *sc_sort_part_write(struct sc_sort *op, struct sc_sort_part *p) {
    sc_node_uses(&op->node, SC_ALGORITHM_EXTERNAL_SORT);
    return sc_sort_part_sort(op, p, write_run);
}

/* TOPN: keeps the best rows only, and remembers what a row must reach from now on. */
static struct sc_error *keep_best(struct sc_sort *op, struct sc_sort_part *p, struct sc_order_reader *sorted) {
    struct sc_sort_run best = {0}; /* without fences: TOPN is one range */
    if (!p->worst) SC_TRY_ALLOC(p->worst = calloc(sc_sort_stride(&op->trim), sizeof *p->worst));
    struct sc_error *e = copy_sorted(op, p, sorted, op->best, &best);
    if (!e && op->best) {
        sc_sort_encode(&op->trim, &sorted->order->rows[op->best - 1], 1, p->worst);
        sc_sort_bound_lower(op, sc_sort_entry_word(&op->trim, p->worst));
    }
    sc_rows_free(&p->rows);
    p->rows = best.rows;
    return e;
}

/* ---- Rows in ---- */

/* One number for a row's place in the input: eight bits of the pipeline's rank, 24 of the morsel, 32 of the row. */
static uint64_t place(uint64_t order, uint64_t row) {
    uint64_t rank = SC_MIN(order >> 40, 0xff), morsel = SC_MIN(order & (((uint64_t)1 << 40) - 1), 0xffffff);
    return rank << 56 | morsel << 32 | SC_MIN(row, UINT32_MAX);
}

/* The keys of n rows in normal form. */
static struct sc_error *encode(struct sort_state *s, const uint32_t *sel, uint32_t n) {
    const struct sc_sort_form *f = &s->op->trim;
    memset(s->forms, 0, (size_t)n * f->words * sizeof *s->forms);
    for (uint32_t k = 0; k < f->n_used; k++) {
        struct sc_vec v;
        sc_arena_reset(s->key_heap);
        SC_TRY(sc_vec_fit(&s->keys[k], sel, n, false, s->key_buf, s->key_heap, &v));
        sc_sort_encode_key(f, k, &v, sel, n, s->forms);
    }
    sc_sort_encoded(f, n, s->forms);
    return NULL;
}

/* Of rows that the bound lets in, those that come behind the worst of the best that this thread has: it has as many before them. */
static struct sc_error *refuse_worse(struct sort_state *s, uint32_t *ret_n) {
    const struct sc_sort_form *f = &s->op->trim;
    const uint64_t *worst = s->part->worst, *key = s->forms;
    uint32_t m = 0, n = *ret_n;
    bool keep_equal = f->cut || place(s->order, UINT32_MAX) < worst[f->words]; /* pipelines of a union may come in any order */
    SC_TRY(encode(s, s->sel, n));
    for (uint32_t i = 0; i < n; i++, key += f->words) {
        uint32_t w = 0;
        while (w < f->words && key[w] == worst[w]) w++;
        s->sel[m] = s->sel[i];
        m += w < f->words ? key[w] < worst[w] : keep_equal;
    }
    *ret_n = m;
    return NULL;
}

static struct sc_error *refuse(struct sort_state *s, const uint32_t **sel, uint32_t *ret_n) {
    struct sc_vec v;
    uint32_t m = 0, n = *ret_n;
    uint64_t bound = sc_sort_bound(s->op);
    sc_arena_reset(s->key_heap);
    SC_TRY(sc_vec_fit(&s->keys[0], *sel, n, false, s->key_buf, s->key_heap, &v));
    sc_sort_first_words(&s->op->trim, &v, *sel, n, s->words);
    for (uint32_t i = 0; i < n; i++) {
        s->sel[m] = *sel ? (*sel)[i] : i;
        m += s->words[i] <= bound;
    }
    *sel = s->sel;
    *ret_n = m;
    return m && s->part->worst ? refuse_worse(s, ret_n) : NULL;
}

/* The same for the first rows of partitions. */
static struct sc_error *refuse_late(struct sort_state *s, const uint32_t **sel, uint32_t *ret_n) {
    SC_TRY(encode(s, *sel, *ret_n));
    *ret_n = sc_sort_bounds_pass(s->op, s->part, s->forms, *sel, *ret_n, s->sel);
    *sel = s->sel;
    return NULL;
}

static void note_lengths(struct sort_state *s, unsigned char *const *rows, uint32_t n) {
    const struct sc_sort *op = s->op;
    for (uint32_t k = 0; k < op->n_keys; k++) {
        const struct sc_rowcol *c = &op->layout->cols[op->keys[k].row];
        uint32_t most = s->part->max_len[k];
        if (c->phys != SC_P_STR) continue;
        for (uint32_t i = 0; i < n; i++)
            if (!sc_row_null(c, rows[i])) most = SC_MAX(most, ((const struct sc_strv *)(const void *)(rows[i] + c->off))->n);
        s->part->max_len[k] = most;
    }
}

static void hash_keys(struct sort_state *s, const uint32_t *sel, uint32_t n) {
    for (uint32_t k = 0; k < s->op->n_hashed; k++) sc_vec_hash(&s->keys[1 + k], sel, n, k > 0, s->hashes);
    for (uint32_t i = n; sel && i-- > 0;) s->hashes[sel[i]] = s->hashes[i];
    s->keys[0] = (struct sc_vec){.type = s->keys[0].type, .phys = SC_P_I64, .form = SC_FLAT, .data = s->hashes};
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct sort_state *s = state;
    struct sc_sort *op = s->op;
    struct sc_sort_part *p = s->part;
    struct sc_rows *r = &p->rows;
    const uint32_t *sel = in->sel;
    uint32_t n = sc_batch_count(in);
    *flow = op->best ? SC_NEED_INPUT : SC_DONE;
    if (s->order != s->w->order) s->row = 0;
    s->order = s->w->order;
    uint64_t row = s->row;
    s->row += n;
    SC_TRY(sc_run_eval(s->run, in, s->keys));
    if (op->n_hashed) hash_keys(s, sel, n);
    if (sc_sort_bound(op) != UINT64_MAX) SC_TRY(refuse(s, &sel, &n));
    if (s->leaders) SC_TRY(sc_leaders_filter(s->leaders, s->keys, &sel, &n));
    if (p->bounds.cap) SC_TRY(refuse_late(s, &sel, &n));
    if (!n) return NULL;
    SC_TRY(sc_rows_extend(r, n, s->ptrs));
    for (uint32_t i = 0; i < n; i++) *(uint64_t *)(void *)(s->ptrs[i] + SC_SORT_SEQ) = place(s->order, row + i);
    for (uint32_t k = 0; k < op->n_keys; k++) SC_TRY(sc_rows_put(r, k, &s->keys[k], sel, n, s->ptrs));
    for (uint32_t c = op->n_keys; c < op->layout->n; c++) SC_TRY(sc_rows_put(r, c, &in->cols[op->stored[c]], sel, n, s->ptrs));
    note_lengths(s, s->ptrs, n);
    if (op->first.most && r->n > SC_MAX(p->thin_at, SC_SIZE(WINDOW_THIN_ROWS, 0))) return sc_sort_thin(op, p);
    if (op->best <= SC_SORT_TOPN_MAX && r->n > op->best * 2 + SC_SIZE(TOP_N_SLACK_ROWS, s->row)) return sc_sort_part_sort(op, p, keep_best);
    if (SC_CHECKED && op->node.exec->forces_runs && r->n >= SC_SIZE(SORT_RUN_ROWS, sc_pool_row_bound(op->node.exec->pool) / 2)) return sc_sort_part_write(op, p);
    if (r->n_pages + r->n_heap < RUN_PAGES || !sc_mem_can_spill(op->node.exec->pool)) return NULL;
    size_t bytes = sc_rows_bytes(r) + r->n * 10, share = sc_mem_share(op->node.exec->pool) / s->w->exec->width / 4;
    if (bytes <= share) return NULL;
    const double of_all_threads = (double)atomic_load_explicit(&r->mem->bytes, memory_order_relaxed) / (double)sc_rows_bytes(r) * (double)bytes;
    if (of_all_threads <= (double)share * s->w->exec->width) return NULL; /* of many threads only a few may get rows */
    if (op->first.most && r->n > 2 * p->thinned) return sc_sort_thin(op, p);
    return op->best <= SC_SORT_TOPN_MAX && r->n > op->best * 2 ? sc_sort_part_sort(op, p, keep_best) : sc_sort_part_write(op, p);
}

/* ---- When all have come ---- */

enum { CLASSIFY, SCATTER, SORT }; /* the rounds, for rows in memory */

static struct sc_error *make_form(struct sc_sort *op) {
    struct sc_arena *a = &op->mem;
    uint32_t width = op->node.exec->width;
    uint32_t *max_len = SC_NEW_N(a, uint32_t, op->n_keys);
    SC_TRY_ALLOC(max_len);
    SC_TRY_ALLOC(op->has_null = SC_NEW_N(a, bool, op->layout->n));
    for (uint32_t t = 0; t < width; t++) {
        struct sc_sort_part *p = &op->parts[t];
        op->from_runs |= p->runs != NULL;
        op->rows += p->rows.n;
        for (uint32_t k = 0; k < op->n_keys; k++) max_len[k] = SC_MAX(max_len[k], p->max_len[k]);
        for (uint32_t c = 0; c < op->layout->n; c++) {
            op->has_null[c] |= p->rows.layout && p->rows.has_null[c];
            for (const struct sc_sort_run *r = p->runs; r; r = r->next) op->has_null[c] |= r->rows.has_null[c];
        }
    }
    SC_TRY(sc_sort_form_new(a, op->layout, op->keys, op->n_keys, op->has_null, max_len, &op->form));
    op->form.cancel = &op->node.exec->cancel;
    return NULL;
}

static struct sc_error *begin_order(struct sc_sort *op) {
    const uint32_t width = op->node.exec->width;
    struct sc_rows **lists = SC_NEW_N(&op->mem, struct sc_rows *, width);
    SC_TRY_ALLOC(lists);
    for (uint32_t t = 0; t < width; t++) lists[t] = &op->parts[t].rows;
    return sc_order_init(&op->order, &op->form, &op->node.mem, lists, width);
}

static struct sc_error *sort_range(struct sc_sort *op, uint64_t i, uint64_t n) {
    const struct sc_order *o = &op->order;
    struct sc_sorter sorter = {.mem = o->account};
    struct sc_error *e = NULL;
    const size_t buckets = o->buckets.n - 1;
    for (const struct sc_order_bucket *b = o->buckets.v + buckets * i / n; !e && b < o->buckets.v + buckets * (i + 1) / n; b++)
        e = sc_sorter_sort(&sorter, o->form, b->step, o->rows + b->start, b[1].start - b->start);
    sc_sorter_free(&sorter);
    return e;
}

static struct sc_error *finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs) {
    struct sc_sort *op = (struct sc_sort *)node;
    if (!round) SC_TRY(make_form(op));
    if (op->from_runs) {
        *ret_jobs = node->exec->width;
        return round ? sc_sort_runs_plan(op, ret_jobs) : NULL;
    }
    if (round == CLASSIFY) SC_TRY(begin_order(op));
    if (round == SCATTER) SC_TRY(sc_order_place(&op->order));
    *ret_jobs = round < SORT + (uint32_t)op->is_read_anywhere ? op->order.chunks.n : 0;
    if (*ret_jobs || !op->is_read_anywhere) return sc_cancel_check(&node->exec->cancel);
    op->order.is_sorted = true;
    return op->order.chunks.n ? NULL : sort_range(op, 0, 1);
}

static struct sc_error *job(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i) {
    struct sc_sort *op = (struct sc_sort *)node;
    (void)w;
    if (op->from_runs && round) return sc_sort_runs_join(op, i);
    if (op->from_runs) return op->parts[i].rows.n ? sc_sort_part_write(op, &op->parts[i]) : NULL;
    if (round == CLASSIFY) return sc_order_classify(&op->order, i);
    if (round == SORT) return sort_range(op, i, op->order.chunks.n);
    sc_order_scatter(&op->order, i);
    return sc_cancel_check(&node->exec->cancel);
}

const struct sc_sink_fns sc_sort_sink = {.open = open, .push = push, .close = close, .finish = finish, .job = job};

void sc_sort_release(struct sc_node *node) {
    struct sc_sort *op = (struct sc_sort *)node;
    for (uint32_t t = 0; t < node->exec->width; t++) {
        struct sc_sort_part *p = &op->parts[t];
        sc_rows_free(&p->rows);
        sc_sort_bounds_free(op, p);
        sc_sort_runs_free(p->runs);
        p->runs = NULL;
        free(p->worst);
        p->worst = NULL;
    }
    for (uint32_t i = 0; i < op->n_joins; i++) sc_sort_runs_free(op->joins[i]);
    sc_order_free(&op->order);
    sc_arena_free(&op->mem);
}

/* ---- Construction ---- */

/* Rows hold the keys, then the columns that are read and are no key. */
static struct sc_error *layout_new(struct sc_exec *x, struct sc_sort *op, const struct sc_plan *p, const bool *used,
                                   bool *child_used) {
    uint32_t n = 0, cap = op->n_keys + p->out.n;
    const struct sc_type **types = SC_NEW_N(&x->arena, const struct sc_type *, cap);
    SC_TRY_ALLOC(types);
    SC_TRY_ALLOC(op->stored = SC_NEW_N(&x->arena, uint32_t, cap));
    SC_TRY_ALLOC(op->row_of = SC_NEW_N(&x->arena, uint32_t, p->out.n));
    for (uint32_t c = 0; c < p->out.n; c++) op->row_of[c] = SC_SORT_NOWHERE;
    for (; n < op->n_keys; n++) {
        const struct sc_expr *e = p->sort.keys[n].expr;
        types[n] = e->type;
        sc_use_columns(e, child_used);
        if (e->kind == SC_X_COLUMN && used[e->col]) op->row_of[e->col] = n;
    }
    for (uint32_t c = 0; c < p->out.n; c++) {
        if (!used[c] || op->row_of[c] != SC_SORT_NOWHERE) continue;
        child_used[c] = true;
        op->stored[n] = c;
        op->row_of[c] = n;
        types[n++] = p->out.fields[c].type;
    }
    return sc_layout_new(&x->arena, types, NULL, n, 8, 0, &op->layout);
}

/* TOPN compares rows with others still to come: any key may be null, any string long. */
static struct sc_error *trim_form_new(struct sc_exec *x, struct sc_sort *op) {
    bool *has_null = SC_NEW_N(&x->arena, bool, op->n_keys);
    uint32_t *max_len = SC_NEW_N(&x->arena, uint32_t, op->n_keys);
    SC_TRY_ALLOC(has_null);
    SC_TRY_ALLOC(max_len);
    for (uint32_t k = 0; k < op->n_keys; k++) {
        has_null[k] = true;
        max_len[k] = UINT32_MAX;
    }
    SC_TRY(sc_sort_form_new(&x->arena, op->layout, op->keys, op->n_keys, has_null, max_len, &op->trim));
    op->trim.cancel = &x->cancel;
    return NULL;
}

struct sc_error *sc_sort_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                             struct sc_node **ret) {
    struct sc_sort *op = SC_NEW(&x->arena, struct sc_sort);
    SC_TRY_ALLOC(op);
    *ret = &op->node;
    return sc_sort_init(x, op, p, used, child_used[0]);
}

struct sc_error *sc_sort_init(struct sc_exec *x, struct sc_sort *op, const struct sc_plan *p, const bool *used, bool *child_used) {
    SC_TRY_ALLOC(op->parts = SC_NEW_N(&x->arena, struct sc_sort_part, x->width));
    op->node.sink = &sc_sort_sink;
    op->node.source = &sc_sort_source;
    op->node.release = sc_sort_release;
    op->n_keys = p->sort.n_keys;
    op->bound = UINT64_MAX;
    if (p->op != SC_OP_TOPN || __builtin_add_overflow(p->sort.limit, p->sort.offset, &op->best)) op->best = UINT64_MAX;
    op->is_one_range = x->width == 1 || p->op == SC_OP_TOPN || p->is_pinned;
    const struct sc_expr **exprs = SC_NEW_N(&x->arena, const struct sc_expr *, op->n_keys);
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(op->keys = SC_NEW_N(&x->arena, struct sc_sort_col, op->n_keys));
    for (uint32_t k = 0; k < op->n_keys; k++) {
        exprs[k] = p->sort.keys[k].expr;
        op->keys[k] = (struct sc_sort_col){.row = k, .desc = p->sort.keys[k].desc, .nulls_last = p->sort.keys[k].nulls_last};
    }
    for (uint32_t t = 0; t < x->width; t++) SC_TRY_ALLOC(op->parts[t].max_len = SC_NEW_N(&x->arena, uint32_t, op->n_keys));
    SC_TRY(layout_new(x, op, p, used, child_used));
    SC_TRY(trim_form_new(x, op));
    return sc_program_compile(&x->arena, exprs, op->n_keys, &x->env, &op->program);
}
