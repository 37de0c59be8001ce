/* The second half: from the threads' tables to the result. See aggregate.h for the ways. */
#include "buffer.h"
#include "roles/common/column/sizes.h"

#define THREAD_MORSELS 4u  /* with many_morsels: some to spare, since groups differ in size */

/* ---- When all input has come ---- */

static uint32_t partition(uint64_t hash, uint32_t n_parts) { return sc_group_part(hash) & (n_parts - 1); }

static uint32_t least_morsels(const struct sc_node *node) {
    return node->many_morsels && node->exec->width > 1 ? THREAD_MORSELS * node->exec->width : 1;
}

/* Without keys there is always one group, also for no input. */
static struct sc_error *make_only_group(struct sc_aggregate *op) {
    struct sc_groups *g = &op->tables[0];
    unsigned char *row;
    uint32_t room;
    if (!g->rows.layout) SC_TRY(sc_agg_table_init(op, g));
    SC_TRY(sc_rows_room(&g->rows, &row, &room));
    sc_rows_commit(&g->rows, 1);
    memset(row, 0, 8);
    memcpy(row + op->layout->tail, op->fresh, op->layout->row_bytes - op->layout->tail);
    g->n = 1;
    return NULL;
}

struct sc_error *sc_aggregate_finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs) {
    struct sc_aggregate *op = (struct sc_aggregate *)node;
    uint32_t width = node->exec->width, full = 0;
    uint64_t groups = 0;
    bool spilled = false, waits = false;
    *ret_jobs = 0;
    if (round) return NULL;
    for (uint32_t i = 0; i < width; i++) {
        struct sc_groups *g = &op->tables[i];
        full += g->n > 0;
        groups += g->n;
        spilled |= op->spills[i].used;
        const struct sc_agg_buffer *b = op->buffers && op->buffers[i].rows.n ? &op->buffers[i] : NULL;
        waits |= b != NULL;
        groups += b ? (uint64_t)b->groups : 0;
        for (uint32_t c = 0; b && c < op->n_groups; c++) op->has_null[c] |= b->rows.has_null[c];
        for (uint32_t c = 0; g->rows.layout && c < op->n_groups; c++) op->has_null[c] |= g->rows.has_null[c];
    }
    if (!op->n_groups && !groups) {
        full = 1;
        SC_TRY(make_only_group(op));
    }
    op->how = spilled ? SC_FROM_SPILLS : waits ? SC_FROM_BUFFERS : full > 1 ? SC_FROM_TABLES : SC_FROM_TABLE;
    if (op->how == SC_FROM_TABLES) {
        bool lists;
        SC_TRY(sc_agg_lists_join(op, &lists));
        if (lists) op->how = SC_FROM_LISTS;
    }
    const bool has_parts = op->how == SC_FROM_TABLES || op->how == SC_FROM_BUFFERS;
    for (op->n_parts = 1; has_parts && op->n_parts < SC_GROUP_PARTS; op->n_parts *= 2)
        if (groups / op->n_parts <= SC_SIZE(PARTITION_GROUPS, groups) && op->n_parts >= least_morsels(node)) break;
    if (has_parts || op->how == SC_FROM_SPILLS) *ret_jobs = width;
    return NULL;
}

/* The addresses of a table's groups, by partition. */
static struct sc_error *sort_table(struct sc_aggregate *op, uint32_t t) {
    struct sc_rows *r = &op->tables[t].rows;
    struct sc_agg_sorted *to = &op->sorted[t];
    uint32_t parts = op->n_parts, row_bytes = op->layout->row_bytes;
    void *p;
    sc_hash_table_free(&op->tables[t].table);
    if (!r->n) return NULL;
    SC_TRY(sc_mem_alloc_uncleared(&op->node.mem, r->n * sizeof(void *), &p));
    to->rows = p;
    to->n = r->n;
    SC_TRY_ALLOC(to->ends = calloc(parts, sizeof *to->ends));
    for (uint32_t i = 0; i < SC_GROUP_PARTS; i++) to->ends[i & (parts - 1)] += op->tables[t].parts[i];
    for (uint64_t i = 0, sum = 0; i < parts; i++) { /* begins, which the next loop turns into ends */
        uint64_t n = to->ends[i];
        to->ends[i] = sum;
        sum += n;
    }
    for (uint32_t i = 0; i < r->n_pages; i++) {
        SC_TRY(sc_cancel_check(&op->node.exec->cancel));
        unsigned char *row = sc_rows_first(r, i);
        for (uint32_t k = 0; k < r->pages[i].n; k++, row += row_bytes)
            to->rows[to->ends[partition(sc_group_hash(row), parts)]++] = row;
    }
    return NULL;
}

static struct sc_error *save_all(struct sc_agg_mover *m, uint32_t t) {
    struct sc_aggregate *op = m->op;
    SC_TRY(sc_agg_save(m, &op->tables[t], &op->spills[t]));
    if (op->buffers) SC_TRY(sc_agg_buffer_spill(m, t));
    sc_groups_free(&op->tables[t]);
    sc_agg_spill_seal(&op->spills[t]);
    return NULL;
}

struct sc_error *sc_aggregate_job(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i) {
    struct sc_aggregate *op = (struct sc_aggregate *)node;
    (void)round;
    (void)w;
    if (!op->tables[i].rows.layout) return NULL;
    if (op->how == SC_FROM_TABLES) return sort_table(op, (uint32_t)i);
    struct sc_arena mem = {0};
    struct sc_agg_mover m;
    struct sc_error *e = sc_agg_mover_init(&m, op, &mem);
    if (!e) e = op->how == SC_FROM_BUFFERS ? sc_agg_buffer_level(&m, (uint32_t)i) : save_all(&m, (uint32_t)i);
    if (!e && op->how == SC_FROM_BUFFERS) e = sort_table(op, (uint32_t)i);
    sc_arena_free(&mem);
    return e;
}

/* ---- The source ---- */

/* Saved groups that belong together. */
struct later {
    struct later *next;
    uint32_t level;
    uint32_t n;
    struct sc_rows in[]; /* owned */
};

struct result_state {
    struct sc_aggregate *op;
    struct sc_worker *w;
    struct sc_arena mem;
    struct sc_frame out;
    struct sc_agg_mover mover;
    /* What comes out next: rows of a table, or a list of them. */
    struct sc_row_cursor cursor;
    unsigned char *const *list;
    uint64_t list_n, list_at;
    uint32_t few;   /* that may come out at once */
    struct sc_groups table; /* slots over others' rows, or groups made anew */
    uint64_t last_groups;   /* of the partition before */
    struct later *later;
    const struct sc_owned *owned; /* streaming: only such groups of the cursor come out */
    struct {                      /* the groups that came out last, if their states have blocks */
        unsigned char **rows;
        uint32_t n, agg, block;   /* the last two: what comes next of rows[n - 1] */
    } paged;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    struct sc_aggregate *op = (struct sc_aggregate *)node;
    *ret_morsels = op->how == SC_FROM_SPILLS ? SC_SPILL_WAYS : op->n_parts;
    for (uint32_t i = 0; op->owned && i < node->exec->width; i++) sc_agg_spill_seal(&op->spills[i]);
    if (op->how != SC_FROM_TABLE && op->how != SC_FROM_LISTS) return NULL;
    *ret_morsels = 0;
    for (uint32_t i = 0; i < node->exec->width; i++)
        if (op->tables[i].n) *ret_morsels += op->tables[i].rows.n_pages;
    op->page_morsels = *ret_morsels ? (uint32_t)((least_morsels(node) + *ret_morsels - 1) / *ret_morsels) : 1;
    *ret_morsels *= op->page_morsels;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct result_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct sc_aggregate *)node;
    s->w = w;
    SC_TRY(sc_agg_mover_init(&s->mover, s->op, &s->mem));
    SC_TRY_ALLOC(s->paged.rows = SC_NEW_N(&s->mem, unsigned char *, w->exec->cap_rows));
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, w->exec->batch_rows));
    uint32_t n = s->op->n_groups; /* kernels write the width that their function says */
    for (uint32_t a = 0; a < s->op->n_aggs; a++)
        for (uint32_t i = 0; i < (s->op->to_states ? s->op->aggs[a].fn.n_cols : 1); i++, n++)
            s->out.phys[n] = s->op->to_states ? s->op->saved_phys[n] : s->op->aggs[a].fn.agg->phys;
    return NULL;
}

static void later_free(struct later *t) {
    for (uint32_t i = 0; i < t->n; i++) sc_rows_free(&t->in[i]);
    free(t);
}

/* Forgets what came out of the last morsel or partition. */
static void clear(struct result_state *s) {
    sc_row_cursor_end(&s->cursor);
    s->cursor = (struct sc_row_cursor){0};
    s->list = NULL;
    s->list_n = s->list_at = 0;
    s->paged.n = s->paged.agg = s->paged.block = 0;
    sc_groups_free(&s->table);
}

static void close(void *state) {
    struct result_state *s = state;
    clear(s);
    for (struct later *t = s->later, *next; t; t = next) {
        next = t->next;
        later_free(t);
    }
    sc_error_free(s->mover.heap_error);
    sc_arena_free(&s->mem);
    free(s);
}

/* Groups rows[0, n) of table t into s->table, merging those whose key is there already. */
static struct sc_error *merge_rows(struct result_state *s, uint32_t t, unsigned char *const *rows, uint64_t n) {
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    for (uint32_t k, few = sc_agg_few(&op->tables[t].rows, m->cap); n; rows += k, n -= k) {
        k = (uint32_t)SC_MIN(n, few);
        SC_TRY(sc_cancel_check(&op->node.exec->cancel));
        sc_groups_adopt(&s->table, rows, k, m->to);
        uint32_t met = 0;
        for (uint32_t i = 0; i < k; i++) {
            bool known = m->to[i] != rows[i];
            m->to[met] = m->to[i];
            m->rows[met] = rows[i];
            met += known;
        }
        if (!met) continue;
        SC_TRY(sc_agg_load(m, m->rows, met, NULL));
        SC_TRY(sc_agg_merge(m, &s->table, &m->saved.b.cols[op->n_groups], NULL, met, m->to));
    }
    return NULL;
}

static struct sc_error *merge_tables(struct result_state *s, uint32_t part) {
    struct sc_aggregate *op = s->op;
    uint64_t n = 0;
    uint32_t full = 0;
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        const struct sc_agg_sorted *in = &op->sorted[t];
        uint64_t k = in->n ? in->ends[part] - (part ? in->ends[part - 1] : 0) : 0;
        n += k;
        full += k > 0;
    }
    if (!n) return NULL;
    SC_TRY(sc_agg_table_init(op, &s->table));
    if (full > 1) SC_TRY(sc_groups_begin_adopting(&s->table, n));
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        const struct sc_agg_sorted *in = &op->sorted[t];
        uint64_t from = in->n && part ? in->ends[part - 1] : 0, k = in->n ? in->ends[part] - from : 0;
        if (full > 1) {
            SC_TRY(merge_rows(s, t, in->rows + from, k));
            s->list = sc_groups_adopted(&s->table);
            s->list_n = s->table.n;
        } else if (k) {
            s->list = in->rows + from;
            s->list_n = k;
        }
    }
    return NULL;
}

/* Merges copies of n groups of table t into s->table. */
static struct sc_error *copy_groups(struct result_state *s, uint32_t t, unsigned char *const *rows, uint64_t n) {
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    for (uint32_t k, done, few = sc_agg_few(&op->tables[t].rows, SC_MIN(m->cap, SC_HASH_BLOCK_ROWS)); n; rows += k, n -= k) {
        k = (uint32_t)SC_MIN(n, few);
        SC_TRY(sc_cancel_check(&op->node.exec->cancel));
        sc_rows_fetch(op->layout, op->n_groups, rows, k);
        for (uint32_t i = 0; i < k; i++) m->hash[i] = sc_group_hash(rows[i]);
        SC_TRY(sc_agg_load(m, rows, k, op->has_null));
        SC_TRY(sc_groups_find(&s->table, m->saved.b.cols, m->hash, NULL, k, m->to, &done));
        SC_TRY(sc_agg_merge(m, &s->table, &m->saved.b.cols[op->n_groups], NULL, k, m->to));
    }
    return NULL;
}

static struct sc_error *merge_buffers(struct result_state *s, uint32_t part) {
    struct sc_aggregate *op = s->op;
    SC_TRY(sc_agg_table_init(op, &s->table));
    s->table.must_grow = true;
    SC_TRY(sc_groups_expect(&s->table, s->last_groups));
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        const struct sc_agg_sorted *in = &op->sorted[t];
        const uint64_t from = in->n && part ? in->ends[part - 1] : 0;
        if (in->n) SC_TRY(copy_groups(s, t, in->rows + from, in->ends[part] - from));
        for (uint32_t p = part; p < SC_GROUP_PARTS; p += op->n_parts) SC_TRY(sc_agg_buffer_group(&s->mover, &op->buffers[t], p, &s->table, NULL));
    }
    s->last_groups = s->table.n;
    s->cursor = (struct sc_row_cursor){.rows = &s->table.rows, .end = s->table.n};
    s->few = sc_agg_few(&s->table.rows, s->out.cap);
    return NULL;
}

/* Takes the rows over. */
static struct sc_error *later_add(struct result_state *s, struct sc_rows *const *in, uint32_t n, uint32_t level) {
    struct later *t = calloc(1, sizeof *t + n * sizeof t->in[0]);
    SC_TRY_ALLOC(t);
    t->level = level;
    for (uint32_t i = 0; i < n; i++) {
        if (!in[i]->layout) continue;
        t->in[t->n++] = *in[i];
        *in[i] = (struct sc_rows){0};
    }
    t->next = s->later;
    s->later = t;
    return NULL;
}

/* Groups saved rows into s->table; what does not fit goes to `finer`. */
static struct sc_error *group_saved(struct result_state *s, struct sc_rows *in, struct sc_agg_spill *finer) {
    struct sc_aggregate *op = s->op;
    struct sc_agg_mover *m = &s->mover;
    struct sc_row_cursor all = {.rows = in, .end = in->n};
    struct sc_vec *cols = m->saved.b.cols;
    struct sc_error *e = NULL;
    for (uint32_t n; !e;) {
        e = sc_row_cursor_next(&all, m->cap, m->rows, &n);
        if (e || !n) break;
        e = sc_cancel_check(&op->node.exec->cancel);
        for (uint32_t i = 0; i < n; i++) m->hash[i] = sc_group_hash(m->rows[i]);
        for (uint32_t from = 0, done = 0; !e && from < n; from += done) {
            for (uint32_t c = 0; !e && c < op->saved->n; c++)
                e = sc_frame_get(&m->saved, c, &op->saved->cols[c], in->has_null[c], m->rows + from, n - from, NULL);
            if (!e) e = sc_groups_find(&s->table, cols, m->hash + from, NULL, n - from, m->to, &done);
            if (!e) e = sc_agg_merge(m, &s->table, cols + op->n_groups, NULL, done, m->to);
            if (!e && from + done < n) { /* saving uses the frame and m->rows */
                all.at -= n - from - done;
                e = sc_agg_save(m, &s->table, finer);
                break;
            }
        }
        if (!e && finer->level < SC_SPILL_LEVELS && sc_agg_swells(&s->table)) e = sc_agg_save(m, &s->table, finer);
        if (!e) e = sc_agg_compact(m, &s->table);
    }
    sc_row_cursor_end(&all);
    return e;
}

/* Takes saved groups from the list until some come out; none at the end. */
static struct sc_error *next_saved(struct result_state *s) {
    while (s->later) {
        struct later *t = s->later;
        struct sc_agg_spill finer = {.level = SC_MIN(t->level + 1, SC_SPILL_LEVELS)};
        s->later = t->next;
        clear(s);
        struct sc_error *e = sc_agg_table_init(s->op, &s->table);
        s->table.must_grow = t->level == SC_SPILL_LEVELS; /* no bits of the hash are left to divide the groups */
        for (uint32_t i = 0; i < t->n && !e; i++)
            e = t->in[i].layout == s->op->saved ? group_saved(s, &t->in[i], &finer) : sc_agg_group_waiting(&s->mover, &t->in[i], &s->table, &finer);
        later_free(t);
        if (!e && !finer.used) {
            s->cursor = (struct sc_row_cursor){.rows = &s->table.rows, .end = s->table.rows.n};
            s->few = sc_agg_few(&s->table.rows, s->out.cap);
            if (s->cursor.end) return NULL;
            continue;
        }
        if (!e) e = sc_agg_save(&s->mover, &s->table, &finer);
        for (uint32_t w = 0; w < SC_SPILL_WAYS && !e; w++) {
            struct sc_rows *part = &finer.part[w];
            if (!part->layout) continue;
            sc_rows_seal(part);
            e = later_add(s, &part, 1, finer.level);
        }
        sc_agg_spill_free(&finer);
        SC_TRY(e);
    }
    clear(s);
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t part) {
    struct result_state *s = state;
    struct sc_aggregate *op = s->op;
    uint32_t width = op->node.exec->width;
    clear(s);
    if (op->how == SC_FROM_BUFFERS) return merge_buffers(s, (uint32_t)part);
    s->few = s->out.cap;
    for (uint32_t i = 0; i < width && op->how == SC_FROM_TABLES; i++) s->few = SC_MIN(s->few, sc_agg_few(&op->tables[i].rows, s->out.cap));
    if (op->how == SC_FROM_TABLES) return merge_tables(s, (uint32_t)part);
    if (op->how == SC_FROM_TABLE || op->how == SC_FROM_LISTS) {
        uint64_t cuts = op->page_morsels, cut = part % cuts;
        part /= cuts;
        for (uint32_t i = 0; i < width; i++) {
            struct sc_rows *r = &op->tables[i].rows;
            if (!op->tables[i].n) continue;
            if (part >= r->n_pages) {
                part -= r->n_pages;
                continue;
            }
            uint64_t first = part * r->per_page, n = r->pages[part].n;
            s->cursor = (struct sc_row_cursor){.rows = r, .at = first + (n * cut + cuts - 1) / cuts, .end = first + (n * (cut + 1) + cuts - 1) / cuts};
            s->few = sc_agg_few(r, s->out.cap);
            return NULL;
        }
        return NULL;
    }
    struct sc_rows **in = calloc(2 * (size_t)width, sizeof *in);
    SC_TRY_ALLOC(in);
    for (uint32_t i = 0; i < width; i++) {
        in[2 * i] = &op->spills[i].part[part];
        in[2 * i + 1] = &op->spills[i].waiting[part];
    }
    struct sc_error *e = later_add(s, in, 2 * width, 0);
    free(in);
    return e ? e : next_saved(s);
}

/* Keeps those of the n groups that the morsel owns, or the others; returns their number. */
static uint32_t pick_owned(const struct result_state *s, bool owned, unsigned char **rows, uint32_t n) {
    const struct sc_rowcol *key = &s->op->layout->cols[s->op->owned_key];
    const struct sc_owned o = *s->owned;
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i++) {
        unsigned char *row = rows[k] = rows[i];
        int64_t v = sc_row_integer(key, row);
        k += (!sc_row_null(key, row) && v > o.above && v < o.below) == owned;
    }
    return k;
}

struct sc_error *sc_aggregate_hand_over(void *state, struct sc_groups *g, uint64_t m) {
    struct result_state *s = state;
    clear(s);
    s->table = *g;
    SC_TRY(sc_agg_table_init(s->op, g));
    s->owned = &s->op->owned[m];
    s->few = sc_agg_few(&s->table.rows, s->out.cap);
    s->cursor = (struct sc_row_cursor){.rows = &s->table.rows, .end = s->table.rows.n};
    for (uint32_t n;;) { /* first: who reads the groups may not want them all */
        SC_TRY(sc_row_cursor_next(&s->cursor, s->few, s->mover.rows, &n));
        if (!n) break;
        n = pick_owned(s, false, s->mover.rows, n);
        if (n) SC_TRY(sc_agg_save_some(&s->mover, &s->table, s->mover.rows, n, &s->op->spills[s->w->thread]));
    }
    s->cursor.at = 0;
    return NULL;
}

static struct sc_error *put_key(struct result_state *s, uint32_t c, unsigned char *const *rows, uint32_t n) {
    struct sc_aggregate *op = s->op;
    bool nulls = op->how == SC_FROM_SPILLS ? s->table.rows.has_null[c] : op->has_null[c];
    return sc_frame_get(&s->out, c, &op->layout->cols[c], nulls, rows, n, NULL);
}

/* Of the mover's first n states. Their blocks follow in rows of their own. */
static struct sc_error *save_without_blocks(struct result_state *s, const struct sc_agg_call *c, uint32_t n, uint32_t to) {
    struct sc_agg_fn fn = c->fn;
    fn.store = NULL;
    return sc_agg_save_states(&fn, s->mover.states, n, s->mover.results, &s->out.b.cols[to]);
}

/* Other threads' tables may fill memory for a while, which is no reason to refuse a few groups of ordinary size. */
static size_t result_room(const struct sc_aggregate *op) {
    const size_t available = sc_mem_available(op->node.exec->pool);
    return available ? SC_MAX(available, SC_MEM_SLACK) : 0;
}

/* The result of aggregate a, or its state's columns, from column `to` on. */
static struct sc_error *put_aggregate(struct result_state *s, uint32_t a, uint32_t to, unsigned char *const *rows, uint32_t n) {
    struct sc_aggregate *op = s->op;
    const struct sc_agg_call *c = &op->aggs[a];
    uint32_t cols = op->to_states ? c->fn.n_cols : 1;
    sc_agg_states(c, rows, n, s->mover.states);
    for (uint32_t i = 0; i < cols; i++) SC_TRY(sc_frame_full(&s->out, to + i));
    if (op->to_states) return save_without_blocks(s, c, n, to);
    return sc_agg_finish_states(&c->fn, s->mover.states, n, s->mover.results, result_room(op), &s->out.b.cols[to]);
}

static void note_paged(struct result_state *s, unsigned char *const *rows, uint32_t n) {
    const struct sc_aggregate *op = s->op;
    uint32_t first = 0;
    while (first < op->n_aggs && !op->aggs[first].fn.paging) first++;
    for (uint32_t i = 0; first < op->n_aggs && i < n; i++) {
        bool has_blocks = false;
        for (const struct sc_agg_call *c = op->aggs + first; c < op->aggs + op->n_aggs; c++)
            has_blocks |= c->fn.paging && c->fn.paging->n_blocks(rows[i] + c->state);
        if (has_blocks) s->paged.rows[s->paged.n++] = rows[i];
    }
}

/* Puts out a row of states with the group's keys and one block of `owner`; the other aggregates have seen nothing there. */
static struct sc_error *emit_block(struct result_state *s, unsigned char *row, const struct sc_agg_call *owner, uint32_t block) {
    const struct sc_aggregate *op = s->op;
    struct sc_agg_fn fn = owner->fn;
    uint32_t to = op->n_groups;
    sc_arena_reset(s->mover.results);
    fn.heap = s->mover.results;
    for (uint32_t c = 0; c < op->n_groups; c++) SC_TRY(put_key(s, c, &row, 1));
    for (const struct sc_agg_call *c = op->aggs; c < op->aggs + op->n_aggs; to += c->fn.n_cols, c++) {
        for (uint32_t i = 0; i < c->fn.n_cols; i++) SC_TRY(sc_frame_full(&s->out, to + i));
        SC_TRY_ALLOC(s->mover.states[0] = sc_arena_zalloc(fn.heap, 1, c->fn.state_size));
        c->fn.init(s->mover.states[0]);
        SC_TRY(c == owner ? fn.paging->save_block(&fn, row + c->state, block, &s->out.b.cols[to]) : save_without_blocks(s, c, 1, to));
    }
    s->out.b.rows = 1;
    return NULL;
}

/* Goes through the blocks of the groups that came out last: frees them unless others will read them, and where states leave the operator
 * puts out the next one. *ret_n = 0: none is left. */
static struct sc_error *next_block(struct result_state *s, uint32_t *ret_n) {
    struct sc_aggregate *op = s->op;
    for (*ret_n = 0; s->paged.n && !*ret_n;) {
        unsigned char *row = s->paged.rows[s->paged.n - 1];
        const struct sc_agg_call *c = &op->aggs[s->paged.agg];
        if (!c->fn.paging || s->paged.block == c->fn.paging->n_blocks(row + c->state)) {
            s->paged.block = 0;
            s->paged.agg = (s->paged.agg + 1) % op->n_aggs;
            s->paged.n -= !s->paged.agg;
            continue;
        }
        const uint32_t block = s->paged.block++;
        if (op->to_states) SC_TRY(emit_block(s, row, c, block));
        sc_page_store_drop(&op->store, c->fn.paging->block_id(row + c->state, block));
        *ret_n = op->to_states;
    }
    return NULL;
}

/* Leaves out groups that are not among the first that a TOPN wants, before there are columns of them. */
static struct sc_error *leave_out(struct result_state *s, unsigned char *const **rows, uint32_t *n) {
    struct sc_aggregate *op = s->op;
    const struct sc_row_filter *f = op->node.bound;
    if (!f || f->is_idle(f)) return NULL;
    if (f->col < op->n_groups) SC_TRY(put_key(s, f->col, *rows, *n));
    for (uint32_t a = 0; a < op->n_aggs; a++)
        if (f->col == op->n_groups + a || !sc_node_cannot_fail(op->aggs[a].fn.agg)) SC_TRY(put_aggregate(s, a, op->n_groups + a, *rows, *n));
    *n = f->pick(f, &s->out.b.cols[f->col], NULL, *n, s->mover.sel);
    for (uint32_t i = 0; i < *n; i++) s->mover.rows[i] = (*rows)[s->mover.sel[i]];
    *rows = s->mover.rows;
    sc_arena_reset(s->mover.results);
    return NULL;
}

/* Puts out n groups. */
static struct sc_error *emit(struct result_state *s, unsigned char *const *rows, uint32_t n) {
    struct sc_aggregate *op = s->op;
    uint32_t to = op->n_groups;
    sc_arena_reset(s->mover.results);
    note_paged(s, rows, n);
    SC_TRY(leave_out(s, &rows, &n));
    for (uint32_t c = 0; c < op->n_groups && n; c++) SC_TRY(put_key(s, c, rows, n));
    for (uint32_t a = 0; a < op->n_aggs && n; a++) {
        SC_TRY(put_aggregate(s, a, to, rows, n));
        to += op->to_states ? op->aggs[a].fn.n_cols : 1;
    }
    s->out.b.rows = n;
    return NULL;
}

/* Up to the last one that anyone reads. */
static uint32_t n_used_keys(const struct sc_aggregate *op) {
    uint32_t n = op->n_groups;
    while (n && op->node.used && !op->node.used[n - 1]) n--;
    return n;
}

/* Puts out some of the next groups, all of which may be left out; *ret_n = 0: there are no more. */
static struct sc_error *next_groups(struct result_state *s, uint32_t *ret_n) {
    uint32_t n = 0;
    SC_TRY(next_block(s, ret_n));
    if (*ret_n) return NULL;
    if (s->list) {
        *ret_n = (uint32_t)SC_MIN(s->list_n - s->list_at, s->few);
        sc_rows_fetch(s->op->layout, s->op->node.bound ? 0 : n_used_keys(s->op), s->list + s->list_at, *ret_n);
        s->list_at += *ret_n;
        return emit(s, s->list + s->list_at - *ret_n, *ret_n);
    }
    if (!s->cursor.rows) return NULL;
    do
        SC_TRY(sc_row_cursor_next(&s->cursor, s->few, s->mover.rows, &n));
    while (n && !(n = s->owned ? pick_owned(s, true, s->mover.rows, n) : sc_agg_lists_alive(s->op, s->mover.rows, n)));
    if (!n && s->op->how == SC_FROM_SPILLS) {
        SC_TRY(next_saved(s));
        if (s->cursor.rows) SC_TRY(sc_row_cursor_next(&s->cursor, s->few, s->mover.rows, &n));
    }
    *ret_n = n;
    return n ? emit(s, s->mover.rows, n) : NULL;
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct result_state *s = state;
    uint32_t n;
    *ret = NULL;
    do {
        SC_TRY(sc_cancel_check(&s->op->node.exec->cancel));
        SC_TRY(next_groups(s, &n));
    } while (n && !s->out.b.rows);
    if (n) *ret = &s->out.b;
    return NULL;
}

const struct sc_source_fns sc_aggregate_source = {start, open, morsel, next, close};
