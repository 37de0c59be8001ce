/* Groups as columns: to save them for later, and to merge what was saved. */
#include "roles/common/column/bitmap.h"
#include "roles/common/column/loops.h"
#include "aggregate.h"
#include "roles/executor/memory/each.h"

#define HASH_SHIFT 44 /* of level 0's four bits, which are the highest of sc_group_part */

#define SPARE_BYTES (64 * SC_PAGE_BYTES) /* what the next batches may add to states */
#define COPY_BYTES ((size_t)8 << 20)
#define GARBAGE_BYTES ((size_t)4 << 20) /* of replaced values, that a table of one group may keep */

bool sc_agg_swells(const struct sc_groups *g) {
    if (!g->rows.n_heap || g->n < 2 || sc_rows_bytes(&g->rows) < SPARE_BYTES / 4) return false; /* a small table may always grow */
    return sc_mem_available(g->rows.mem->pool) < SPARE_BYTES;
}

uint32_t sc_agg_few(const struct sc_rows *r, uint32_t most) {
    size_t each = r->n_heap && r->n ? sc_rows_bytes(r) / r->n : 0;
    return each * most <= COPY_BYTES ? most : (uint32_t)(COPY_BYTES / each) + 1;
}

static const char *heap_keep(struct sc_agg_heap *heap, const char *p, uint32_t n) {
    struct sc_agg_mover *m = SC_CONTAINER_OF(heap, struct sc_agg_mover, heap);
    const char *copy = NULL;
    struct sc_error *e = sc_rows_keep(&m->into->rows, p, n, &copy);
    if (m->heap_error)
        sc_error_free(e);
    else
        m->heap_error = e;
    return e ? NULL : copy;
}

struct sc_error *sc_agg_mover_init(struct sc_agg_mover *m, struct sc_aggregate *op, struct sc_arena *mem) {
    uint32_t cap = op->node.exec->cap_rows;
    *m = (struct sc_agg_mover){.op = op, .mem = mem, .heap = {heap_keep}};
    SC_TRY(sc_frame_init(&m->saved, mem, op->saved_types, op->n_groups + op->n_saved, cap));
    memcpy(m->saved.phys, op->saved_phys, op->saved->n);
    for (uint32_t c = 0; c < op->n_groups; c++) /* keys are looked up again, by the bytes that were compared and hashed before */
        if (sc_rowcol_packed(&op->layout->cols[c])) m->saved.phys[c] = SC_P_STR;
    SC_TRY_ALLOC(m->results = sc_arena_child(mem));
    SC_TRY_ALLOC(m->rows = SC_NEW_N(mem, unsigned char *, cap));
    SC_TRY_ALLOC(m->to = SC_NEW_N(mem, unsigned char *, cap));
    SC_TRY_ALLOC(m->states = SC_NEW_N(mem, void *, cap));
    SC_TRY_ALLOC(m->hash = SC_NEW_N(mem, uint64_t, cap));
    SC_TRY_ALLOC(m->sel = SC_NEW_N(mem, uint32_t, cap + SC_BITMAP_SLACK));
    SC_TRY_ALLOC(m->order = SC_NEW_N(mem, uint32_t, cap));
    for (uint32_t a = 0; a < op->n_aggs && !m->picked.sel; a++) {
        if (!op->aggs[a].fn.position) continue;
        SC_TRY_ALLOC(m->picked.sel = SC_NEW_N(mem, uint32_t, cap));
        SC_TRY_ALLOC(m->picked.groups = SC_NEW_N(mem, unsigned char *, cap));
    }
    SC_TRY_ALLOC(m->ident = SC_NEW_N(mem, uint32_t, cap));
    for (; m->cap < cap; m->cap++) m->ident[m->cap] = m->cap;
    return NULL;
}

struct sc_error *sc_agg_table_init(struct sc_aggregate *op, struct sc_groups *g) {
    SC_TRY(sc_groups_init(g, op->layout, op->n_groups, op->fresh, op->layout->row_bytes - op->layout->tail, &op->node.mem));
    g->cancel = &op->node.exec->cancel;
    return NULL;
}

SC_WIDE static void add_offset(unsigned char *const *rows, uint32_t n, size_t offset, void **states) {
    for (size_t i = 0; i < n; i++) states[i] = rows[i] + offset;
}

void sc_agg_states(const struct sc_agg_call *c, unsigned char *const *rows, uint32_t n, void **states) { add_offset(rows, n, c->state, states); }

static struct sc_error *pick_rows(struct sc_agg_mover *m, const struct sc_agg_call *c, const struct sc_vec *cols, bool merges, const uint32_t *sel, uint32_t n,
                                  unsigned char *const *groups) {
    uint32_t *picked = m->picked.sel;
    sc_agg_states(c, groups, n, m->states);
    SC_TRY(sc_agg_pick(&c->fn, cols, merges, (struct sc_agg_rows){sel, n, m->states}, &m->heap, picked, &n));
    for (uint32_t i = 0; i < n; i++) {
        m->picked.groups[i] = groups[picked[i]];
        if (sel) picked[i] = sel[picked[i]];
    }
    m->picked.n = n;
    return NULL;
}

struct sc_error *sc_agg_apply(struct sc_agg_mover *m, const struct sc_agg_call *c, bool merges, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                              unsigned char *const *groups) {
    if (c->fn.position) SC_TRY(pick_rows(m, c, cols, merges, sel, n, groups));
    if (c->fn.position || c->fn.agg->order == SC_ORDER_SAME_ROW) {
        sel = m->picked.sel;
        n = m->picked.n;
        groups = m->picked.groups;
    }
    if (!n) return NULL;
    sc_agg_states(c, groups, n, m->states);
    return merges ? c->fn.merge(&c->fn, m->states, cols, sel, n, &m->heap) : c->fn.update(&c->fn, m->states, cols, c->n_args, sel, n, &m->heap);
}

struct sc_error *sc_agg_load(struct sc_agg_mover *m, unsigned char *const *rows, uint32_t n, const bool *has_null) {
    const struct sc_aggregate *op = m->op;
    for (uint32_t c = 0; has_null && c < op->n_groups; c++)
        SC_TRY(sc_frame_get(&m->saved, c, &op->layout->cols[c], has_null[c], rows, n, NULL));
    m->saved.b.rows = n;
    sc_arena_reset(m->results);
    for (uint32_t a = 0, to = op->n_groups; a < op->n_aggs; a++) {
        const struct sc_agg_call *c = &op->aggs[a];
        for (uint32_t i = 0; i < c->fn.n_cols; i++) SC_TRY(sc_frame_full(&m->saved, to + i));
        sc_agg_states(c, rows, n, m->states);
        SC_TRY(sc_agg_save_states(&c->fn, m->states, n, m->results, &m->saved.b.cols[to]));
        to += c->fn.n_cols;
    }
    return NULL;
}

struct sc_error *sc_agg_merge(struct sc_agg_mover *m, struct sc_groups *into, const struct sc_vec *cols, const uint32_t *sel,
                              uint32_t n, unsigned char *const *groups) {
    struct sc_error *e = NULL;
    m->into = into;
    for (uint32_t a = 0; a < m->op->n_aggs && !e; a++) {
        const struct sc_agg_call *c = &m->op->aggs[a];
        e = sc_agg_apply(m, c, true, cols, sel, n, groups);
        cols += c->fn.n_cols;
    }
    return sc_agg_heap_error(m, e);
}

struct sc_error *sc_agg_heap_error(struct sc_agg_mover *m, struct sc_error *e) {
    if (!m->heap_error) return e;
    sc_error_free(e);
    e = m->heap_error;
    m->heap_error = NULL;
    return e;
}

static bool has_garbage(const struct sc_aggregate *op, struct sc_groups *g) {
    if (g->rows.n != 1 || !g->rows.n_heap) return false;
    for (const struct sc_agg_call *c = op->aggs; c < op->aggs + op->n_aggs; c++)
        if (c->fn.large || c->fn.agg->fn == SC_F_COLLECT_LIST) return false; /* these need all that they keep */
    const size_t bytes = sc_rows_bytes(&g->rows);
    if (!g->compact_bytes) g->compact_bytes = bytes;
    return bytes > 2 * g->compact_bytes + GARBAGE_BYTES;
}

/* Makes the only group anew from a copy of its row, with its keys and states in the heap that g has now. */
static struct sc_error *rebuild(struct sc_agg_mover *m, struct sc_groups *g, unsigned char *copy) {
    const struct sc_layout *l = g->rows.layout;
    unsigned char *row = sc_rows_first(&g->rows, 0);
    memcpy(copy, row, l->row_bytes);
    for (const struct sc_rowcol *c = l->cols; c < l->cols + l->n; c++) {
        struct sc_strv *key = (struct sc_strv *)(void *)(row + c->off);
        if (c->phys == SC_P_STR && !sc_row_null(c, row) && key->n > SC_STRV_INLINE) SC_TRY(sc_rows_keep(&g->rows, key->ptr, key->n, &key->ptr));
    }
    memcpy(row + l->tail, g->fresh, g->fresh_bytes);
    SC_TRY(sc_agg_load(m, &copy, 1, NULL));
    return sc_agg_merge(m, g, &m->saved.b.cols[m->op->n_groups], NULL, 1, &row);
}

struct sc_error *sc_agg_compact(struct sc_agg_mover *m, struct sc_groups *g) {
    if (!has_garbage(m->op, g)) return NULL;
    unsigned char *copy = malloc(g->rows.layout->row_bytes);
    SC_TRY_ALLOC(copy);
    struct sc_rows *r = &g->rows, old = {.heap = r->heap, .n_heap = r->n_heap};
    r->heap = NULL;
    r->heap_at = r->heap_end = NULL;
    r->n_heap = r->cap_heap = r->pages->heap_from = r->pages->heap_to = 0;
    struct sc_error *e = rebuild(m, g, copy);
    g->compact_bytes = sc_rows_bytes(r);
    sc_rows_free(&old);
    free(copy);
    return e;
}

/* Appends the loaded groups in m->saved to their partitions. */
static struct sc_error *spread(struct sc_agg_mover *m, unsigned char *const *rows, uint32_t n, struct sc_agg_spill *to) {
    const struct sc_aggregate *op = m->op;
    uint32_t ends[SC_SPILL_WAYS] = {0}, shift = HASH_SHIFT - 4 * to->level;
    for (uint32_t i = 0; i < n; i++) ends[sc_group_hash(rows[i]) >> shift & (SC_SPILL_WAYS - 1)]++;
    for (uint32_t w = 1; w < SC_SPILL_WAYS; w++) ends[w] += ends[w - 1];
    for (uint32_t i = n; i-- > 0;) m->order[--ends[sc_group_hash(rows[i]) >> shift & (SC_SPILL_WAYS - 1)]] = i; /* now begins */
    for (uint32_t w = 0; w < SC_SPILL_WAYS; w++) {
        uint32_t from = ends[w], k = (w + 1 < SC_SPILL_WAYS ? ends[w + 1] : n) - from;
        struct sc_rows *r = &to->part[w];
        if (!k) continue;
        if (!r->layout) SC_TRY(sc_rows_init(r, op->saved, to->mem, false));
        SC_TRY(sc_rows_unseal(r));
        SC_TRY(sc_rows_extend(r, k, m->to));
        for (uint32_t i = 0; i < k; i++) *(uint64_t *)(void *)m->to[i] = sc_group_hash(rows[m->order[from + i]]);
        for (uint32_t c = 0; c < op->saved->n; c++) SC_TRY(sc_rows_put(r, c, &m->saved.b.cols[c], m->order + from, k, m->to));
        if (sc_mem_is_overdrawn(to->mem->pool)) /* the last pages of all partitions are 8 MiB for each thread, with long states far more */
            sc_agg_spill_seal(to);
        else if (r->n_heap && r->heap[r->n_heap - 1]->bytes > SC_PAGE_BYTES) /* it was made for one large value */
            sc_rows_seal(r);
    }
    return NULL;
}

struct sc_error *sc_agg_save_some(struct sc_agg_mover *m, const struct sc_groups *g, unsigned char *const *rows, uint32_t n, struct sc_agg_spill *to) {
    to->mem = g->rows.mem;
    SC_TRY(sc_agg_load(m, rows, n, g->rows.has_null));
    return spread(m, rows, n, to);
}

struct sc_error *sc_agg_save(struct sc_agg_mover *m, struct sc_groups *g, struct sc_agg_spill *to) {
    sc_node_uses(&m->op->node, SC_ALGORITHM_PARTITIONING);
    struct sc_row_cursor all = {.rows = &g->rows, .end = g->rows.n};
    to->used = true;
    for (uint32_t n, few = sc_agg_few(&g->rows, m->cap);;) {
        SC_TRY(sc_row_cursor_next(&all, few, m->rows, &n));
        if (!n) break;
        SC_TRY(sc_agg_save_some(m, g, m->rows, n, to));
    }
    if (!g->n) return NULL;
    sc_groups_free(g);
    return sc_agg_table_init(m->op, g);
}

void sc_agg_spill_seal(struct sc_agg_spill *s) {
    for (uint32_t w = 0; w < SC_SPILL_WAYS; w++)
        if (s->part[w].layout) sc_rows_seal(&s->part[w]);
}

void sc_agg_spill_free(struct sc_agg_spill *s) {
    for (uint32_t w = 0; w < SC_SPILL_WAYS; w++) {
        sc_rows_free(&s->part[w]);
        sc_rows_free(&s->waiting[w]);
    }
}
