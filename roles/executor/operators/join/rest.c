/* What a join puts out after the last probe: see join.h, step 4. */
#include "join.h"

struct rest_state {
    struct sc_join *op;
    struct sc_arena mem;
    struct sc_frame out;         /* rows of the build side alone */
    unsigned char **ptrs;
    /* Build rows whose "met" byte decides: of one page. */
    struct sc_rows *rows;
    uint32_t page, row;
    bool scanning, pinned;
    /* A partition's join. */
    struct sc_join_probe *probe;
    uint32_t part;
    struct piece { uint32_t thread, page; } from, to; /* pages pinned now: [from, to) */
    struct sc_join_pages pages;                       /* the same, as a list */
    struct sc_join_dir dir;
    struct sc_row_cursor cursor; /* over probe rows */
    uint32_t probe_thread;
    struct sc_frame in;          /* the batch of them */
    uint64_t *found;             /* of every batch, kept between pieces */
    size_t found_bytes, batch;
    enum sc_flow flow;
    enum { PROBE, SCAN, OVER } phase;
};

static struct sc_rows *build_part(const struct rest_state *s, uint32_t t) {
    return &s->op->build_parts[(size_t)t * s->op->ways + s->part];
}
static struct sc_rows *probe_part(const struct rest_state *s, uint32_t t) {
    return &s->op->probe_parts[(size_t)t * s->op->ways + s->part];
}

/* A merge needs partitions only for probe rows that it has refused. Build rows take their "met" byte along. */
static struct sc_error *end_merge(struct sc_join *op) {
    uint32_t width = op->node.exec->width;
    bool waiting = false;
    for (uint32_t i = 0; i < op->ways * width; i++) waiting |= op->probe_parts[i].layout != NULL;
    if (!waiting) op->ways = 0;
    for (uint32_t t = 0; waiting && t < width; t++) SC_TRY(sc_join_spread(op, t));
    return NULL;
}

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    struct sc_join *op = (struct sc_join *)node;
    for (uint32_t i = 0; i < op->ways * node->exec->width; i++)
        if (op->probe_parts[i].layout) sc_rows_seal(&op->probe_parts[i]);
    if (op->dir.merge) SC_TRY(end_merge(op));
    *ret_morsels = op->ways;
    if (!op->ways && sc_join_keeps_right(op->type))
        for (uint32_t t = 0; t < node->exec->width; t++) *ret_morsels += op->sides[t].rows.n_pages;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct rest_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct sc_join *)node;
    uint32_t cap = w->exec->cap_rows;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, cap));
    SC_TRY_ALLOC(s->ptrs = SC_NEW_N(&s->mem, unsigned char *, cap));
    if (!s->op->ways) return NULL;
    SC_TRY(sc_frame_init_schema(&s->in, &s->mem, &node->plan->children[0]->out, cap));
    return sc_join_probe_new(s->op, &s->probe);
}

/* ---- Build rows by whether they met a match ---- */

static struct sc_error *scan(struct rest_state *s, struct sc_batch **ret) {
    struct sc_join *op = s->op;
    bool want = op->type == SC_JOIN_RIGHT_SEMI;
    uint32_t n = 0, first = want || op->type == SC_JOIN_RIGHT_ANTI ? op->n_left : 0, row_bytes = op->layout->row_bytes;
    const struct sc_join_cols *sets[] = {&op->early, &op->out};
    for (; s->row < s->rows->pages[s->page].n && n < s->out.cap; s->row++) {
        unsigned char *row = sc_rows_first(s->rows, s->page) + (size_t)s->row * row_bytes;
        s->ptrs[n] = row;
        n += row[SC_JOIN_MET] == want;
    }
    *ret = NULL;
    if (!n) return NULL;
    for (uint32_t k = 0; k < 2; k++)
        for (uint32_t i = 0; i < sets[k]->n_right; i++) {
            const struct sc_join_col *c = &sets[k]->right[i];
            if (c->out - first < s->out.b.n_cols)
                SC_TRY(sc_frame_get(&s->out, c->out - first, &op->layout->cols[c->row], op->has_null[c->row], s->ptrs, n, NULL));
        }
    s->out.b.rows = n;
    *ret = &s->out.b;
    return NULL;
}

/* ---- A partition ---- */

/* Releases the piece's pages for good: nobody needs them again. */
static void piece_free(struct rest_state *s) {
    sc_join_dir_free(&s->dir, &s->op->node.mem);
    for (struct piece *p = &s->from; s->op->ways && (p->thread < s->to.thread || p->page < s->to.page);) {
        struct sc_rows *r = build_part(s, p->thread);
        if (p->page < r->n_pages) {
            sc_rows_unpin(r, p->page++, false);
        } else {
            p->thread++;
            p->page = 0;
        }
    }
}

/* Pins the next pages of the build side, as many as a share of memory holds, and makes their directory. */
static struct sc_error *piece_next(struct rest_state *s) {
    struct sc_join *op = s->op;
    uint32_t width = op->node.exec->width;
    size_t room = sc_mem_share(op->node.exec->pool) / width / 2, bytes = 0;
    struct sc_join_pages *pages = &s->pages;
    pages->n = pages->rows = 0;
    piece_free(s);
    for (s->from = s->to; s->to.thread < width; s->to.thread++, s->to.page = 0) {
        struct sc_rows *r = build_part(s, s->to.thread);
        while (s->to.page < r->n_pages && (!pages->rows || bytes < room) && pages->n < SC_HASH_PAGES_MAX) {
            const struct sc_rowpage *p = &r->pages[s->to.page];
            SC_TRY(sc_rows_pin(r, s->to.page));
            bytes += (1 + (size_t)(p->heap_to - p->heap_from)) * SC_PAGE_BYTES + sc_join_dir_bytes(op, p->n);
            SC_TRY(sc_join_pages_add(&s->mem, pages, r, s->to.page++));
        }
        if (s->to.page < r->n_pages) break;
    }
    s->phase = PROBE;
    s->probe_thread = 0;
    s->batch = 0;
    s->cursor = (struct sc_row_cursor){0};
    s->flow = SC_NEED_INPUT;
    bool last = s->to.thread == width;
    if (!last) sc_node_uses(&op->node, SC_ALGORITHM_MULTIPLE_PASSES);
    sc_join_probe_pass(s->probe, &s->dir, s->found, last);
    if (!pages->rows) return NULL;
    SC_TRY(sc_join_dir_of_condition(op, pages, &s->dir));
    if (s->dir.index) return NULL;
    SC_TRY(sc_join_dir_init(&s->dir, op, pages, 1, 0));
    for (size_t i = 0; i < pages->n; i++) sc_join_dir_insert(&s->dir, op, i, pages->v[i].n, false);
    return NULL;
}

static struct sc_error *part_begin(struct rest_state *s, uint32_t part) {
    struct sc_join *op = s->op;
    size_t batches = 0, words = SC_BITS_WORDS(s->in.cap);
    s->part = part;
    s->from = s->to = (struct piece){0, 0};
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        const struct sc_rows *r = probe_part(s, t);
        for (uint32_t i = 0; i < r->n_pages; i++) batches += (r->pages[i].n + s->in.cap - 1) / s->in.cap;
    }
    void *p;
    s->found_bytes = SC_MAX(batches, 1) * words * sizeof *s->found;
    SC_TRY(sc_mem_alloc(&op->node.mem, s->found_bytes, &p));
    s->found = p;
    return piece_next(s);
}

static void part_end(struct rest_state *s) {
    piece_free(s);
    sc_row_cursor_end(&s->cursor);
    if (!s->found) return;
    sc_mem_free(&s->op->node.mem, s->found, s->found_bytes);
    s->found = NULL;
    for (uint32_t t = 0; t < s->op->node.exec->width; t++) {
        sc_rows_free(build_part(s, t));
        sc_rows_free(probe_part(s, t));
    }
}

/* The next batch of waiting probe rows into s->in; false at the end. */
static struct sc_error *read_probe(struct rest_state *s, bool *ret) {
    struct sc_join *op = s->op;
    uint32_t n = 0;
    *ret = false;
    for (; s->probe_thread < op->node.exec->width; s->probe_thread++) {
        struct sc_rows *r = probe_part(s, s->probe_thread);
        if (!r->layout) continue;
        if (s->cursor.rows != r) {
            sc_row_cursor_end(&s->cursor);
            s->cursor = (struct sc_row_cursor){.rows = r, .end = r->n};
        }
        SC_TRY(sc_row_cursor_next(&s->cursor, s->in.cap, s->ptrs, &n));
        if (n) break;
    }
    if (!n) return NULL;
    for (uint32_t c = 0; c < op->probe_layout->n; c++)
        SC_TRY(sc_frame_get(&s->in, op->probe_cols[c], &op->probe_layout->cols[c], s->cursor.rows->has_null[c], s->ptrs, n, NULL));
    s->in.b.rows = n;
    sc_join_probe_pass(s->probe, &s->dir, s->found + s->batch++ * SC_BITS_WORDS(s->in.cap), s->to.thread == op->node.exec->width);
    *ret = true;
    return NULL;
}

static struct sc_error *next_in_part(struct rest_state *s, struct sc_batch **ret) {
    struct sc_join *op = s->op;
    uint32_t width = op->node.exec->width;
    while (s->phase != OVER) {
        if (s->phase == PROBE) {
            bool more = true;
            if (s->flow == SC_NEED_INPUT) SC_TRY(read_probe(s, &more));
            if (more) {
                SC_TRY(sc_join_probe_push(s->probe, &s->in.b, ret, &s->flow));
                if (*ret) return NULL;
                continue;
            }
            s->phase = SCAN;
            s->scanning = false;
        }
        struct piece *p = &s->from;
        if (!sc_join_keeps_right(op->type) || (p->thread == s->to.thread && p->page == s->to.page)) {
            if (s->to.thread == width)
                s->phase = OVER;
            else
                SC_TRY(piece_next(s));
            continue;
        }
        s->rows = build_part(s, p->thread);
        if (p->page == s->rows->n_pages) {
            *p = (struct piece){p->thread + 1, 0};
            continue;
        }
        if (!s->scanning) s->row = 0;
        s->scanning = true;
        s->page = p->page;
        SC_TRY(scan(s, ret));
        if (*ret) return NULL;
        sc_rows_unpin(s->rows, p->page++, false);
        s->scanning = false;
    }
    part_end(s);
    return NULL;
}

/* ---- The source ---- */

static void leave_page(struct rest_state *s) {
    if (s->pinned) sc_rows_unpin(s->rows, s->page, false);
    s->pinned = false;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct rest_state *s = state;
    leave_page(s);
    if (s->op->ways) {
        part_end(s);
        return part_begin(s, (uint32_t)m);
    }
    s->row = 0;
    for (uint32_t t = 0;; t++) {
        s->rows = &s->op->sides[t].rows;
        if (m < s->rows->n_pages) break;
        m -= s->rows->n_pages;
    }
    s->page = (uint32_t)m;
    if (!s->op->loop && !s->op->dir.merge) return NULL;
    SC_TRY(sc_rows_pin(s->rows, s->page));
    s->pinned = true;
    return NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct rest_state *s = state;
    *ret = NULL;
    return s->op->ways ? next_in_part(s, ret) : scan(s, ret);
}

static void close(void *state) {
    struct rest_state *s = state;
    leave_page(s);
    if (s->op->ways) part_end(s);
    sc_join_probe_free(s->probe);
    sc_arena_free(&s->mem);
    free(s);
}

const struct sc_source_fns sc_join_rest = {start, open, morsel, next, close};
