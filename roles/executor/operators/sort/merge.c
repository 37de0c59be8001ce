/* The second half: buckets or runs to rows in order. See sort.h. */
#include "roles/common/column/sizes.h"
#include "fences.h"

#define WINDOW_MORSEL_ROWS_MIN 8192u
#define RANGE_FENCES_MIN 4u      /* or the ranges would be very uneven */
#define RANGE_FENCES_PER_RUN 32u /* two ranges read the page at their border; this keeps those a small part */

struct sc_sort_cursor {
    const uint64_t *at, *end; /* entries */
    struct sc_row_cursor run; /* where more come from */
    uint64_t *buffer;
};

struct merge_state {
    struct sc_sort *op;
    struct sc_arena mem;
    struct sc_frame out;
    unsigned char **rows;
    struct sc_sort_reader reader;
    uint64_t skip, left;
};

/* Small ranges keep the threads even, and little is held back where their rows are wanted in order. */
static struct sc_error *divide_runs(struct sc_sort *op, uint64_t *ret_morsels) {
    const uint64_t fences = sc_sort_count_fences(op), readers = op->node.max_readers;
    uint64_t wanted = op->node.few_morsels ? readers : SC_MAX(2 * readers, fences / RANGE_FENCES_PER_RUN / SC_MAX(op->n_runs, 1u));
    wanted = SC_MIN(wanted, fences / RANGE_FENCES_MIN);
    if (readers < 2 || wanted < 2) return NULL;
    *ret_morsels = op->morsels = wanted;
    return sc_sort_choose_splitters(op, wanted, &op->splitters);
}

struct sc_error *sc_sort_start(struct sc_node *node, uint64_t *ret_morsels) {
    struct sc_sort *op = (struct sc_sort *)node;
    *ret_morsels = op->morsels = op->from_runs || op->rows ? 1 : 0;
    if (op->from_runs) return divide_runs(op, ret_morsels);
    if (op->best != UINT64_MAX || node->plan->is_pinned) return NULL;
    if (op->rows > 2 * SC_SIZE(SORT_MORSEL_ROWS, op->rows)) *ret_morsels = op->morsels = op->rows / SC_SIZE(SORT_MORSEL_ROWS, op->rows);
    if (node->plan->op == SC_OP_WINDOW && node->exec->width > 1) { /* its rows cost more, and so do the operators above it */
        uint64_t wanted = SC_MIN(op->rows / WINDOW_MORSEL_ROWS_MIN, 2 * (uint64_t)node->exec->width);
        *ret_morsels = op->morsels = SC_MAX(op->morsels, wanted);
    }
    if (node->few_morsels && node->plan->op == SC_OP_SORT) *ret_morsels = op->morsels = SC_MIN(op->morsels, (uint64_t)node->exec->width);
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct merge_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct sc_sort *)node;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, w->exec->batch_rows));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(&s->mem, unsigned char *, s->out.cap));
    return sc_sort_reader_open(&s->reader, s->op, &s->mem, s->out.cap);
}

static void close(void *state) {
    struct merge_state *s = state;
    sc_sort_reader_close(&s->reader);
    sc_arena_free(&s->mem);
    free(s);
}

struct sc_error *sc_sort_reader_open(struct sc_sort_reader *r, struct sc_sort *op, struct sc_arena *mem, uint32_t batch) {
    uint32_t width = op->node.exec->width, n = 0;
    *r = (struct sc_sort_reader){.op = op, .mem = mem, .batch = batch};
    for (uint32_t t = 0; t < width; t++)
        for (const struct sc_sort_run *run = op->parts[t].runs; run; run = run->next) n++;
    SC_TRY_ALLOC(r->all = SC_NEW_N(mem, struct sc_sort_cursor, n));
    SC_TRY_ALLOC(r->tree = SC_NEW_N(mem, struct sc_sort_player, n));
    SC_TRY_ALLOC(r->rows = SC_NEW_N(mem, unsigned char *, batch));
    return NULL;
}

void sc_sort_reader_close(struct sc_sort_reader *r) {
    for (uint32_t i = 0; i < r->n_all; i++) sc_row_cursor_end(&r->all[i].run);
    sc_order_reader_free(&r->in_memory);
}

/* ---- The cursors' tournament: a tree of losers, whose leaves are the cursors ---- */

/* Does a's entry come first? Cursors at their end come last. */
static inline bool wins(const struct sc_sort_form *f, const struct sc_sort_player a, const struct sc_sort_player b) {
    if (SC_LIKELY(a.word != b.word)) return a.word < b.word;
    return a.cursor->at != a.cursor->end && (b.cursor->at == b.cursor->end || sc_sort_less(f, a.cursor->at, b.cursor->at));
}

static struct sc_sort_player player_of(struct sc_sort_cursor *c) { return (struct sc_sort_player){c->at == c->end ? UINT64_MAX : *c->at, c}; }

static struct sc_sort_player play(struct sc_sort_reader *s, uint32_t node) {
    if (node >= s->n_all) return player_of(&s->all[node - s->n_all]);
    const struct sc_sort_player a = play(s, 2 * node), b = play(s, 2 * node + 1);
    const bool first = wins(&s->op->form, a, b);
    s->tree[node] = first ? b : a;
    return first ? a : b;
}

static void begin_tournament(struct sc_sort_reader *s) {
    if (s->n_all) s->tree[0] = play(s, 1);
}

/* After the winner has moved on. */
static inline void replay(struct sc_sort_reader *s, struct sc_sort_cursor *c) {
    struct sc_sort_player *tree = s->tree, winner = player_of(c);
    for (size_t node = (s->n_all + (size_t)(c - s->all)) / 2; node; node /= 2) {
        const struct sc_sort_player both[2] = {winner, tree[node]};
        const bool stays = wins(&s->op->form, both[0], both[1]);
        tree[node] = both[stays];
        winner = both[!stays];
    }
    tree[0] = winner;
}

/* More entries for a cursor at its end, if there are any. The rows it gave before may leave memory now. */
static struct sc_error *refill(struct sc_sort_reader *s, struct sc_sort_cursor *c) {
    const struct sc_sort_form *f = &s->op->form;
    uint32_t n = 0;
    SC_TRY(sc_row_cursor_next(&c->run, SC_MIN(s->batch, SC_SORT_RUN_BATCH), s->rows, &n));
    if (n) {
        sc_sort_encode(f, s->rows, n, c->buffer);
        c->at = c->buffer;
        c->end = c->buffer + (size_t)n * sc_sort_stride(f);
    }
    return NULL;
}

static struct sc_error *add_run(struct sc_sort_reader *s, struct sc_row_cursor run) {
    struct sc_sort_cursor *c = &s->all[s->n_all++];
    c->run = run;
    c->at = c->end = NULL;
    if (!c->buffer) SC_TRY_ALLOC(c->buffer = SC_NEW_N(s->mem, uint64_t, (size_t)SC_SORT_RUN_BATCH * sc_sort_stride(&s->op->form)));
    return refill(s, c);
}

static struct sc_error *add_runs(struct sc_sort_reader *s, struct sc_sort_run *r) {
    for (; r; r = r->next) SC_TRY(add_run(s, (struct sc_row_cursor){.rows = &r->rows, .end = r->rows.n}));
    return NULL;
}

struct sc_error *sc_sort_reader_runs(struct sc_sort_reader *s, struct sc_sort *op, struct sc_arena *mem, uint32_t batch, struct sc_sort_run *runs) {
    uint32_t n = 0;
    *s = (struct sc_sort_reader){.op = op, .mem = mem, .batch = batch};
    for (const struct sc_sort_run *r = runs; r; r = r->next) n++;
    SC_TRY_ALLOC(s->all = SC_NEW_N(mem, struct sc_sort_cursor, n));
    SC_TRY_ALLOC(s->tree = SC_NEW_N(mem, struct sc_sort_player, n));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(mem, unsigned char *, batch));
    SC_TRY(add_runs(s, runs));
    begin_tournament(s);
    return NULL;
}

struct splitting {
    const struct sc_sort *op;
    uint32_t whole; /* as for sc_sort_reader_begin */
};

static bool precedes_splitter(const void *arg, const unsigned char *row, uint64_t m) {
    const struct splitting *by = arg;
    const struct sc_sort *op = by->op;
    if (!m || m >= op->morsels) return m > 0;
    const int order = sc_sort_compare(&op->form, row, op->splitters[m], by->whole ? by->whole : op->n_keys);
    return order || by->whole ? order < 0 : sc_sort_position(row) < sc_sort_position(op->splitters[m]);
}

struct sc_error *sc_sort_reader_begin(struct sc_sort_reader *s, uint64_t m, uint32_t whole) {
    const struct sc_sort *op = s->op;
    const struct sc_order *o = &op->order;
    if (op->from_runs) return sc_sort_reader_slice(s, precedes_splitter, &(struct splitting){op, whole}, m);
    sc_order_read(&s->in_memory, o, sc_order_border(o, o->n * m / op->morsels, whole), sc_order_border(o, o->n * (m + 1) / op->morsels, whole));
    return NULL;
}

static uint64_t count_preceding(const struct sc_order *o, sc_sort_precedes *precedes, const void *arg, uint64_t range) {
    uint64_t low = 0, high = o->n;
    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;
        if (precedes(arg, o->rows[middle], range)) low = middle + 1;
        else high = middle;
    }
    return low;
}

struct sc_error *sc_sort_reader_slice(struct sc_sort_reader *s, sc_sort_precedes *precedes, const void *arg, uint64_t range) {
    const struct sc_order *o = &s->op->order;
    if (!s->op->from_runs) {
        sc_order_read(&s->in_memory, o, count_preceding(o, precedes, arg, range), count_preceding(o, precedes, arg, range + 1));
        return NULL;
    }
    sc_sort_reader_close(s);
    s->n_all = 0;
    s->winner_is_spent = false;
    for (uint32_t t = 0; t < s->op->node.exec->width; t++) {
        for (struct sc_sort_run *r = s->op->parts[t].runs; r; r = r->next) {
            struct sc_row_cursor run = {.rows = &r->rows};
            SC_TRY(sc_sort_run_seek(r, precedes, arg, range, &run.at));
            SC_TRY(sc_sort_run_seek(r, precedes, arg, range + 1, &run.end));
            SC_TRY(add_run(s, run));
        }
    }
    begin_tournament(s);
    return NULL;
}

/* May a refill let go of the rows that the cursor has given? */
static bool leaves_page(const struct sc_row_cursor *run) {
    return run->at == run->end || run->at == run->rows->pages[run->page].at + run->rows->pages[run->page].n;
}

struct sc_error *sc_sort_reader_take(struct sc_sort_reader *s, uint32_t max, unsigned char **rows, uint32_t *common, uint32_t *ret_n) {
    if (!s->op->from_runs) return sc_order_take(&s->in_memory, max, rows, common, ret_n);
    const uint64_t stride = sc_sort_stride(&s->op->form);
    uint32_t n = 0;
    while (s->n_all && n < max) {
        struct sc_sort_cursor *c = s->tree[0].cursor;
        if (s->winner_is_spent) {
            if (n && leaves_page(&c->run)) break;
            SC_TRY(refill(s, c));
            s->winner_is_spent = false;
            replay(s, c);
            continue;
        }
        if (c->at == c->end) break;
        rows[n++] = sc_sort_row(&s->op->form, c->at);
        c->at += stride;
        s->winner_is_spent = c->at == c->end;
        if (!s->winner_is_spent) replay(s, c);
    }
    *ret_n = n;
    return NULL;
}

struct sc_error *sc_sort_columns(const struct sc_sort *op, unsigned char *const *rows, uint32_t n, uint32_t n_cols, struct sc_frame *out) {
    for (uint32_t c = 0; c < n_cols; c++) {
        uint32_t row = op->row_of[c];
        if (row == SC_SORT_NOWHERE) continue;
        const struct sc_rowcol *col = &op->layout->cols[row];
        SC_TRY(sc_frame_get(out, c, col, op->has_null[row], rows, n, NULL));
    }
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct merge_state *s = state;
    const struct sc_plan *p = s->op->node.plan;
    bool topn = p->op == SC_OP_TOPN;
    s->skip = topn ? p->sort.offset : 0;
    s->left = topn ? p->sort.limit : UINT64_MAX;
    /* A program may take morsels for partitions, and Spark's never separate equal keys. Files are rather of even size. */
    return sc_sort_reader_begin(&s->reader, m, s->op->node.few_morsels ? 0 : s->op->n_keys);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct merge_state *s = state;
    const struct sc_sort *op = s->op;
    uint32_t n;
    *ret = NULL;
    do {
        uint64_t max = s->skip ? s->skip : s->left;
        SC_TRY(sc_sort_reader_take(&s->reader, (uint32_t)SC_MIN(max, s->out.cap), s->rows, NULL, &n));
        if (!s->skip) break;
        s->skip -= n;
    } while (n);
    if (!n) return NULL;
    s->left -= n;
    SC_TRY(sc_sort_columns(op, s->rows, n, s->out.b.n_cols, &s->out));
    s->out.b.rows = n;
    *ret = &s->out.b;
    return NULL;
}

const struct sc_source_fns sc_sort_source = {sc_sort_start, open, morsel, next, close};
