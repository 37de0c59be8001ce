/* Limit: the first rows in the plan's order, whatever thread reads them first.
 *
 * Every thread keeps up to offset + limit rows of each morsel. When a morsel ends, the rows of all morsels before the first
 * unfinished one are counted: once they suffice nothing more is read. The rows come out in the order of their morsels. */
#include <pthread.h>

#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

struct part { /* rows of one morsel */
    uint64_t order;
    struct sc_rows *rows;
    uint64_t from, n;
};

struct limit {
    struct sc_node node;
    const struct sc_layout *layout;
    uint32_t *columns; /* of the output: where the layout's columns go */
    uint64_t want;     /* offset + limit */
    pthread_mutex_t lock;
    struct sc_rows *rows; /* one a thread number */
    struct part *parts;
    size_t n_parts, cap_parts;
    atomic_bool enough;
    struct sc_error *failure; /* of the first morsel that has failed */
    uint64_t failed_order;
};

struct limit_state {
    struct limit *op;
    struct sc_worker *w;
    struct sc_rows *rows;
    uint64_t from; /* first row of the current morsel */
    struct sc_arena mem;
    unsigned char **ptrs;
    /* As a source. */
    struct sc_frame frame;
    struct sc_row_cursor cursor;
    size_t part;
    uint64_t skip, left;
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct limit_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct limit *)node;
    s->w = w;
    s->rows = &s->op->rows[w->thread];
    s->from = s->rows->n;
    SC_TRY_ALLOC(s->ptrs = SC_NEW_N(&s->mem, unsigned char *, w->exec->cap_rows));
    return s->rows->layout ? NULL : sc_rows_init(s->rows, s->op->layout, &node->mem, false);
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct limit_state *s = state;
    const struct limit *op = s->op;
    uint64_t have = s->rows->n - s->from;
    uint32_t n = (uint32_t)SC_MIN(sc_batch_count(in), op->want - have);
    SC_TRY(sc_rows_extend(s->rows, n, s->ptrs));
    for (uint32_t c = 0; c < op->layout->n; c++) SC_TRY(sc_rows_put(s->rows, c, &in->cols[op->columns[c]], in->sel, n, s->ptrs));
    *flow = atomic_load_explicit(&op->enough, memory_order_relaxed) ? SC_DONE
            : have + n == op->want                                  ? SC_MORSEL_DONE
                                                                    : SC_NEED_INPUT;
    return NULL;
}

static bool part_add(struct limit *op, struct part p) {
    if (op->n_parts == op->cap_parts) {
        size_t cap = op->cap_parts ? op->cap_parts * 2 : 16;
        struct part *q = realloc(op->parts, cap * sizeof *q);
        if (!q) return false;
        op->parts = q;
        op->cap_parts = cap;
    }
    op->parts[op->n_parts++] = p;
    return true;
}

static struct sc_error *morsel_end(void *state, enum sc_flow *flow) {
    struct limit_state *s = state;
    struct limit *op = s->op;
    uint64_t complete = sc_order_complete(s->w), have = 0;
    struct part p = {s->w->order, s->rows, s->from, s->rows->n - s->from};
    s->from = s->rows->n;
    pthread_mutex_lock(&op->lock);
    bool ok = !p.n || part_add(op, p);
    for (size_t i = 0; i < op->n_parts; i++)
        if (op->parts[i].order < complete) have += op->parts[i].n;
    const bool is_decided = have >= op->want || (op->failure && op->failed_order < complete);
    pthread_mutex_unlock(&op->lock);
    if (is_decided) {
        atomic_store_explicit(&op->enough, true, memory_order_relaxed);
        *flow = SC_DONE;
    }
    return ok ? NULL : sc_error_no_memory();
}

/* Spark reads one partition after another, and never meets an error behind the rows that it returns. */
static void defer(void *state, struct sc_error *e) {
    const struct limit_state *s = state;
    struct limit *op = s->op;
    pthread_mutex_lock(&op->lock);
    if (op->failure && op->failed_order < s->w->order) {
        sc_error_free(e);
    } else {
        sc_error_free(op->failure);
        op->failure = e;
        op->failed_order = s->w->order;
    }
    pthread_mutex_unlock(&op->lock);
}

static struct sc_error *check_failure(struct limit *op) {
    struct sc_error *e = op->failure;
    uint64_t have = 0;
    for (size_t i = 0; e && i < op->n_parts; i++)
        if (op->parts[i].order <= op->failed_order) have += op->parts[i].n;
    if (have >= op->want) return NULL;
    op->failure = NULL;
    return e;
}

static void close(void *state) {
    struct limit_state *s = state;
    sc_row_cursor_end(&s->cursor);
    sc_arena_free(&s->mem);
    free(s);
}

static int by_order(const void *a, const void *b) {
    const struct part *x = a, *y = b;
    return (x->order > y->order) - (x->order < y->order);
}

static struct sc_error *finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs) {
    struct limit *op = (struct limit *)node;
    (void)round;
    *ret_jobs = 0;
    SC_TRY(check_failure(op));
    if (op->n_parts) qsort(op->parts, op->n_parts, sizeof *op->parts, by_order);
    for (uint32_t i = 0; i < node->exec->width; i++)
        if (op->rows[i].layout) sc_rows_seal(&op->rows[i]);
    return NULL;
}

static const struct sc_sink_fns sink = {open, push, morsel_end, NULL, close, finish, .defer = defer};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    *ret_morsels = ((struct limit *)node)->n_parts ? 1 : 0;
    return NULL;
}

static struct sc_error *source_open(struct sc_node *node, struct sc_worker *w, void **ret) {
    SC_TRY(open(node, w, ret));
    struct limit_state *s = *ret;
    return sc_frame_init_schema(&s->frame, &s->mem, &node->plan->out, w->exec->batch_rows);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct limit_state *s = state;
    (void)m;
    s->skip = s->op->node.plan->limit.offset;
    s->left = s->op->node.plan->limit.limit;
    return NULL;
}

/* Sets the cursor to the next rows that come out; false at the end. */
static bool next_part(struct limit_state *s) {
    while (s->cursor.at == s->cursor.end) {
        if (s->part == s->op->n_parts || !s->left) return false;
        struct part *p = &s->op->parts[s->part++];
        uint64_t skip = SC_MIN(s->skip, p->n), n = SC_MIN(p->n - skip, s->left);
        sc_row_cursor_end(&s->cursor);
        s->cursor = (struct sc_row_cursor){.rows = p->rows, .at = p->from + skip, .end = p->from + skip + n};
        s->skip -= skip;
        s->left -= n;
    }
    return true;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct limit_state *s = state;
    const struct limit *op = s->op;
    uint32_t n;
    *ret = NULL;
    if (!next_part(s)) return NULL;
    SC_TRY(sc_row_cursor_next(&s->cursor, s->frame.cap, s->ptrs, &n));
    for (uint32_t c = 0; c < op->layout->n; c++)
        SC_TRY(sc_frame_get(&s->frame, op->columns[c], &op->layout->cols[c], s->cursor.rows->has_null[c], s->ptrs, n, NULL));
    s->frame.b.rows = n;
    *ret = &s->frame.b;
    return NULL;
}

static const struct sc_source_fns source = {start, source_open, morsel, next, close};

static void release(struct sc_node *node) {
    struct limit *op = (struct limit *)node;
    for (uint32_t i = 0; i < node->exec->width; i++) sc_rows_free(&op->rows[i]);
    free(op->parts);
    sc_error_free(op->failure);
    pthread_mutex_destroy(&op->lock);
}

struct sc_error *sc_limit_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                              struct sc_node **ret) {
    struct limit *n = SC_NEW(&x->arena, struct limit);
    SC_TRY_ALLOC(n);
    SC_TRY_ALLOC(n->rows = SC_NEW_N(&x->arena, struct sc_rows, x->width));
    pthread_mutex_init(&n->lock, NULL);
    n->node.sink = &sink;
    n->node.source = &source;
    n->node.release = release;
    *ret = &n->node;
    if (__builtin_add_overflow(p->limit.limit, p->limit.offset, &n->want)) n->want = UINT64_MAX;
    const struct sc_type **types = SC_NEW_N(&x->arena, const struct sc_type *, p->out.n);
    SC_TRY_ALLOC(types);
    SC_TRY_ALLOC(n->columns = SC_NEW_N(&x->arena, uint32_t, p->out.n));
    uint32_t cols = 0;
    for (uint32_t c = 0; c < p->out.n; c++) {
        if (!used[c]) continue;
        child_used[0][c] = true;
        n->columns[cols] = c;
        types[cols++] = p->out.fields[c].type;
    }
    return sc_layout_new(&x->arena, types, NULL, cols, 0, 0, &n->layout);
}
