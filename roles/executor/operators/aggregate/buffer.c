#include "buffer.h"

#include <math.h>

#include "roles/common/column/sizes.h"

#define NOWHERE UINT32_MAX
#define SLOT_BYTES 16u      /* of a group, about */
#define GROUP_HEAP_MAX 256u /* bytes that count for a group: a row touches no more of a long state */
#define TABLE_RATIO 4       /* a buffer may take so many times the memory of its groups */
#define SHARE_PARTS 4u      /* a buffer, or a table beside it, may take one of so many parts of the thread's memory */
#define WIDE_ROW_BYTES 64u  /* copying such a row costs about as much as finding its group in a large table */
#define SKEW_RATIO 4u

#define CHUNK_BYTES 4096u

/* Rows of one part, side by side. */
struct sc_buffer_chunk {
    unsigned char *first;
    uint32_t n, next;
};

/* ---- construction ---- */

/* The earlier argument that is the same column as this one, or else this one. */
static uint32_t first_alike(const struct sc_aggregate *op, const struct sc_expr *const *exprs, uint32_t i) {
    for (uint32_t k = op->n_groups; k < i && exprs[i]->kind == SC_X_COLUMN && !op->from_states; k++)
        if (exprs[k]->kind == SC_X_COLUMN && exprs[k]->col == exprs[i]->col && exprs[k]->phys == exprs[i]->phys)
            return k;
    return i;
}

/* The arguments of a FILTER clause are computed only for its rows, and nested values are slow to copy. */
static bool can_wait(const struct sc_aggregate *op, const struct sc_expr *const *exprs) {
    bool can = op->n_groups && !op->owned;
    for (uint32_t a = 0; a < op->n_aggs; a++)
        can &= !op->aggs[a].args;
    for (uint32_t i = op->n_groups; i < op->n_exprs; i++)
        can &= !exprs[i]->type->n_fields;
    return can;
}

struct sc_error *sc_agg_buffers_new(struct sc_exec *x, struct sc_aggregate *op, const struct sc_expr *const *exprs) {
    struct sc_agg_waiting *w = &op->waiting;
    uint32_t n = 0, head = 0;
    if (!can_wait(op, exprs))
        return NULL;
    SC_TRY_ALLOC(w->types = SC_NEW_N(&x->arena, const struct sc_type *, op->n_exprs));
    SC_TRY_ALLOC(w->phys = SC_NEW_N(&x->arena, uint8_t, op->n_exprs));
    SC_TRY_ALLOC(w->column_of = SC_NEW_N(&x->arena, uint32_t, op->n_exprs));
    SC_TRY_ALLOC(w->literals = SC_NEW_N(&x->arena, struct sc_vec, op->n_exprs));
    for (uint32_t i = 0; i < op->n_exprs; i++) {
        const bool is_key = i < op->n_groups;
        if (!is_key && exprs[i]->kind == SC_X_LITERAL) {
            const struct sc_value *value = exprs[i]->value;
            SC_TRY(sc_literal_vec(&x->arena, exprs[i]->type, &value, 1, &w->literals[i]));
            w->literals[i].form = SC_CONST;
            if (w->literals[i].phys == exprs[i]->phys) {
                w->column_of[i] = NOWHERE;
                continue;
            }
        }
        const uint32_t first = first_alike(op, exprs, i);
        w->column_of[i] = first < i ? w->column_of[first] : n;
        if (first < i)
            continue;
        w->types[n] = exprs[i]->type;
        w->phys[n] = is_key ? op->layout->cols[i].phys : op->from_states ? op->saved_phys[i] : exprs[i]->phys;
        if (is_key && w->phys[n] == SC_P_STR) /* numbers are hashed again sooner than their hash is read */
            head = sizeof(uint64_t);
        n++;
    }
    w->has_hash = head != 0;
    SC_TRY(sc_layout_new(&x->arena, w->types, w->phys, n, head, 0, &w->layout));
    SC_TRY_ALLOC(op->buffers = SC_NEW_N(&x->arena, struct sc_agg_buffer, x->width));
    return NULL;
}

static void empty(struct sc_aggregate *op, struct sc_agg_buffer *b) {
    sc_rows_free(&b->rows);
    sc_mem_free(&op->node.mem, b->chunks, b->cap_chunks * sizeof *b->chunks);
    b->chunks = NULL;
    b->n = b->n_chunks = b->cap_chunks = 0;
    memset(b->parts, 0, sizeof b->parts);
}

void sc_agg_buffers_free(struct sc_aggregate *op) {
    for (uint32_t t = 0; op->buffers && t < op->node.exec->width; t++)
        empty(op, &op->buffers[t]);
}

/* ---- rows out ---- */

/* Up to `most` next rows of a part, from row `*at` of `*chunk` on. */
static uint32_t next_rows(const struct sc_agg_buffer *b, uint32_t part, uint32_t *chunk, uint32_t *at, uint32_t most,
                          unsigned char **rows) {
    uint32_t n = 0;
    for (; *chunk; *chunk = b->chunks[*chunk].next, *at = 0) {
        const size_t row_bytes = b->rows.layout->row_bytes;
        const struct sc_buffer_chunk *c = &b->chunks[*chunk];
        const uint32_t left = (c->next ? c->n : (uint32_t)((size_t)(b->parts[part].next - c->first) / row_bytes)) - *at;
        const uint32_t k = SC_MIN(left, most - n);
        unsigned char *row = c->first + *at * row_bytes;
        for (uint32_t i = 0; i < k; i++, row += row_bytes)
            rows[n + i] = row;
        for (const unsigned char *line = row - k * row_bytes; line < row; line += 64)
            sc_touch(line);
        n += k;
        *at += k;
        if (k < left)
            break;
    }
    if (b->rows.n_heap)
        sc_rows_fetch(b->rows.layout, b->rows.layout->n, rows, n);
    return n;
}

static struct sc_error *open_frame(struct sc_agg_mover *m) {
    const struct sc_agg_waiting *w = &m->op->waiting;
    if (m->values)
        return NULL;
    SC_TRY(sc_frame_init(&m->waiting, m->mem, w->types, w->layout->n, m->cap));
    memcpy(m->waiting.phys, w->phys, w->layout->n);
    SC_TRY_ALLOC(m->values = SC_NEW_N(m->mem, struct sc_vec, m->op->n_exprs));
    return NULL;
}

static struct sc_error *group_rows(struct sc_agg_mover *m, unsigned char *const *rows, uint32_t n, const bool *has_null,
                                   struct sc_groups *g, struct sc_agg_spill *to) {
    const struct sc_agg_waiting *w = &m->op->waiting;
    unsigned char *groups[SC_HASH_BLOCK_ROWS];
    uint64_t hash[SC_HASH_BLOCK_ROWS];
    SC_TRY(sc_cancel_check(&m->op->node.exec->cancel));
    SC_TRY(open_frame(m));
    for (uint32_t done; n; rows += done, n -= done) {
        for (uint32_t c = 0; c < w->layout->n; c++)
            SC_TRY(sc_frame_get(&m->waiting, c, &w->layout->cols[c], has_null[c], rows, n, NULL));
        for (uint32_t i = 0; i < m->op->n_exprs; i++)
            m->values[i] = w->column_of[i] == NOWHERE ? w->literals[i] : m->waiting.b.cols[w->column_of[i]];
        for (uint32_t i = 0; w->has_hash && i < n; i++)
            hash[i] = sc_group_hash(rows[i]);
        SC_TRY(sc_groups_find(g, m->values, w->has_hash ? hash : NULL, m->ident, n, groups, &done));
        if (done)
            SC_TRY(sc_agg_update(m, g, m->values, done, groups));
        if (done < n && !to)
            return sc_pool_limit_error(m->op->node.exec->pool, SC_PAGE_BYTES);
        if (done < n || (to && sc_agg_swells(g)))
            SC_TRY(sc_agg_save(m, g, to));
    }
    return sc_agg_compact(m, g);
}

static uint32_t block_rows(const struct sc_agg_mover *m, const struct sc_rows *rows) {
    return sc_agg_few(rows, SC_MIN(m->cap, SC_HASH_BLOCK_ROWS));
}

struct sc_error *sc_agg_buffer_group(struct sc_agg_mover *m, const struct sc_agg_buffer *b, uint32_t part,
                                     struct sc_groups *g, struct sc_agg_spill *to) {
    if (!b->parts[part].n)
        return NULL;
    const uint32_t most = block_rows(m, &b->rows);
    unsigned char *rows[SC_HASH_BLOCK_ROWS];
    for (uint32_t n, chunk = b->parts[part].first, at = 0; (n = next_rows(b, part, &chunk, &at, most, rows));)
        SC_TRY(group_rows(m, rows, n, b->rows.has_null, g, to));
    return NULL;
}

struct sc_error *sc_agg_group_waiting(struct sc_agg_mover *m, struct sc_rows *from, struct sc_groups *g,
                                      struct sc_agg_spill *to) {
    const uint32_t most = block_rows(m, from);
    struct sc_row_cursor all = {.rows = from, .end = from->n};
    unsigned char *rows[SC_HASH_BLOCK_ROWS];
    struct sc_error *e = NULL;
    for (uint32_t n; !e && !(e = sc_row_cursor_next(&all, most, rows, &n)) && n;)
        e = group_rows(m, rows, n, from->has_null, g, to);
    sc_row_cursor_end(&all);
    return e;
}

struct sc_error *sc_agg_buffer_spill(struct sc_agg_mover *m, uint32_t thread) {
    struct sc_aggregate *op = m->op;
    struct sc_agg_buffer *b = &op->buffers[thread];
    unsigned char *rows[SC_HASH_BLOCK_ROWS], *copies[SC_HASH_BLOCK_ROWS];
    if (!b->rows.n)
        return NULL;
    SC_TRY(sc_agg_save(m, &op->tables[thread], &op->spills[thread]));
    sc_agg_spill_seal(&op->spills[thread]);
    b->spills = true;
    const uint32_t most = block_rows(m, &b->rows);
    for (uint32_t part = 0; part < SC_GROUP_PARTS; part++) {
        struct sc_rows *to = &op->spills[thread].waiting[part / (SC_GROUP_PARTS / SC_SPILL_WAYS)];
        if (b->parts[part].n && !to->layout)
            SC_TRY(sc_rows_init(to, b->rows.layout, &op->node.mem, false));
        for (uint32_t n, chunk = b->parts[part].first, at = 0; (n = next_rows(b, part, &chunk, &at, most, rows));) {
            SC_TRY(sc_rows_unseal(to));
            SC_TRY(sc_rows_copy(to, rows, n, copies));
        }
        if (to->layout)
            sc_rows_seal(to);
    }
    empty(op, b);
    return NULL;
}

struct sc_error *sc_agg_buffer_level(struct sc_agg_mover *m, uint32_t thread) {
    struct sc_agg_buffer *b = &m->op->buffers[thread];
    struct sc_groups *g = &m->op->tables[thread];
    g->must_grow = true;
    for (uint32_t part = 0; part < SC_GROUP_PARTS; part++) {
        if (b->parts[part].n * SC_GROUP_PARTS <= b->rows.n * SKEW_RATIO)
            continue;
        SC_TRY(sc_agg_buffer_group(m, b, part, g, NULL));
        b->parts[part] = (struct sc_buffer_part){0};
    }
    return NULL;
}

/* ---- rows in ---- */

static size_t heap_bytes(const struct sc_rows *r) {
    return r->n_heap ? (r->n_heap - 1) * SC_PAGE_BYTES : 0;
}

static size_t table_bytes(const struct sc_groups *g) {
    return g->n * (g->rows.layout->row_bytes + SLOT_BYTES) + SC_MIN(heap_bytes(&g->rows), g->n * GROUP_HEAP_MAX);
}

bool sc_agg_buffer_pays(const struct sc_agg_buffer *b, const struct sc_groups *g, bool was_saved) {
    return !g->listed && (!b->has_flushed || was_saved) && table_bytes(g) > SC_SIZE(CACHED_GROUP_BYTES, 0);
}

/* With the running estimate of Ting, "Streamed approximate counting of distinct elements" (2014). */
static void count_groups(struct sc_agg_buffer *b, const uint64_t *hash, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        uint8_t *most = &b->registers[hash[i] % SC_BUFFER_REGISTERS];
        const int zeros = 1 + __builtin_ctzll(hash[i] / SC_BUFFER_REGISTERS | (uint64_t)1 << 53);
        if (!SC_UNLIKELY(zeros > *most))
            continue;
        b->groups += SC_BUFFER_REGISTERS / (SC_BUFFER_REGISTERS - b->shortfall);
        b->shortfall += ldexp(1, -*most) - ldexp(1, -zeros);
        *most = (uint8_t)zeros;
    }
}

static struct sc_error *add_chunk(struct sc_agg_buffer *b, struct sc_buffer_part *part) {
    const uint32_t row_bytes = b->rows.layout->row_bytes;
    uint32_t n;
    if (b->n_chunks + 1 >= b->cap_chunks) {
        const uint32_t cap = SC_MAX(2 * b->cap_chunks, SC_GROUP_PARTS);
        SC_TRY(sc_mem_grow(b->rows.mem, &b->chunks, b->cap_chunks * sizeof *b->chunks, cap * sizeof *b->chunks));
        b->cap_chunks = cap;
    }
    SC_TRY(sc_rows_room(&b->rows, &part->next, &n));
    n = SC_MIN(n, (uint32_t)SC_SIZE(GROUP_CHUNK_BYTES, 0) / row_bytes + 1);
    sc_rows_commit(&b->rows, n);
    b->chunks[++b->n_chunks] = (struct sc_buffer_chunk){part->next, n, 0};
    *(part->last ? &b->chunks[part->last].next : &part->first) = b->n_chunks;
    part->last = b->n_chunks;
    part->end = part->next + (size_t)n * row_bytes;
    part->n += n;
    return NULL;
}

/* Leaves the places of n new rows in m->rows. */
static struct sc_error *add_rows(struct sc_agg_mover *m, struct sc_agg_buffer *b, uint32_t n) {
    const size_t row_bytes = b->rows.layout->row_bytes;
    const bool has_hash = m->op->waiting.has_hash;
    const uint64_t *hash = m->hash;
    unsigned char **rows = m->rows;
    for (size_t i = 0; i < n; i++) {
        struct sc_buffer_part *part = &b->parts[sc_group_part(hash[i])];
        if (SC_UNLIKELY(part->next == part->end))
            SC_TRY(add_chunk(b, part));
        rows[i] = part->next;
        part->next += row_bytes;
        __builtin_prefetch(part->next, 1);
        if (has_hash)
            memcpy(rows[i], &hash[i], sizeof *hash);
    }
    b->n += n;
    return NULL;
}

/* Copies the long strings of column c of the new rows, those of a part side by side. */
static struct sc_error *keep_strings(struct sc_agg_mover *m, struct sc_agg_buffer *b, const struct sc_rowcol c,
                                     uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        struct sc_strv *s = (struct sc_strv *)(void *)(m->rows[i] + c.off);
        if (sc_row_null(&c, m->rows[i]) || s->n <= SC_STRV_INLINE)
            continue;
        struct sc_buffer_part *part = &b->parts[sc_group_part(m->hash[i])];
        if (SC_UNLIKELY(s->n > (size_t)(part->end_char - part->next_char))) {
            const uint32_t bytes = s->n < CHUNK_BYTES / 4 ? CHUNK_BYTES : s->n;
            const char *room;
            SC_TRY(sc_rows_keep(&b->rows, NULL, bytes, &room));
            part->next_char = (char *)(uintptr_t)room; /* NOLINT(performance-no-int-to-ptr) */
            part->end_char = part->next_char + bytes;
        }
        part->next_char = sc_move_string(s, part->next_char);
    }
    return NULL;
}

static struct sc_error *flush_if_full(struct sc_agg_mover *m, uint32_t thread) {
    struct sc_aggregate *op = m->op;
    struct sc_agg_buffer *b = &op->buffers[thread];
    struct sc_groups *g = &op->tables[thread];
    const struct sc_exec *x = op->node.exec;
    const size_t bytes = b->rows.n * b->rows.layout->row_bytes + heap_bytes(&b->rows);
    const double group_bytes = g->n ? (double)table_bytes(g) / (double)g->n : op->layout->row_bytes;
    const double wanted = b->groups * group_bytes;
    const size_t share = (sc_mem_share(x->pool) / x->width + bytes + table_bytes(g)) / SHARE_PARTS;
    const double most = SC_MAX(wanted * TABLE_RATIO, (double)SC_SIZE(GROUP_BUFFER_BYTES, 0));
    if (bytes <= share && (double)bytes <= most && !sc_mem_is_overdrawn(x->pool))
        return NULL;
    b->has_flushed = true;
    const bool is_forced = SC_CHECKED && x->forces_runs;
    if (b->spills || ((wanted > (double)share || is_forced) && sc_mem_can_spill(x->pool)))
        return sc_agg_buffer_spill(m, thread);
    for (uint32_t part = 0; part < SC_GROUP_PARTS; part++)
        SC_TRY(sc_agg_buffer_group(m, b, part, g, &op->spills[thread]));
    b->is_on = bytes <= b->rows.n * WIDE_ROW_BYTES;
    empty(op, b);
    return NULL;
}

struct sc_error *sc_agg_buffer_add(struct sc_agg_mover *m, uint32_t thread, const struct sc_vec *keys,
                                   const struct sc_vec *values, const uint32_t *sel, uint32_t n) {
    struct sc_aggregate *op = m->op;
    struct sc_agg_buffer *b = &op->buffers[thread];
    b->is_on = true;
    if (!b->rows.layout)
        SC_TRY(sc_rows_init(&b->rows, op->waiting.layout, &op->node.mem, true));
    for (uint32_t c = 0; c < op->n_groups; c++)
        sc_vec_hash(&keys[c], sel, n, c > 0, m->hash);
    count_groups(b, m->hash, n);
    SC_TRY(add_rows(m, b, n));
    for (uint32_t i = 0, c = 0; i < op->n_exprs; i++) {
        if (op->waiting.column_of[i] != c)
            continue;
        sc_rows_refer(&b->rows, c, i < op->n_groups ? &keys[i] : &values[i], sel, n, m->rows);
        if (b->rows.layout->cols[c].phys == SC_P_STR)
            SC_TRY(keep_strings(m, b, b->rows.layout->cols[c], n));
        c++;
    }
    return b->rows.n ? flush_if_full(m, thread) : NULL;
}
