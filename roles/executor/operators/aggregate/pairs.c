#include "pairs.h"

#include "base/map.h"
#include "codes.h"
#include "roles/executor/memory/each.h"

#define HEADS_MAX ((uint64_t)1 << 20) /* of a thread */
#define HEADS_FREE 32768u             /* always worth it */
#define CLOSE_VALUES 32768u
#define ROWS_A_HEAD 8u
#define ROWS_MIN 64u /* in the first batch */
#define CAP_MIN 64u
#define CAP_MAX ((uint32_t)1 << 27)
#define CAP_FREE 1024u      /* shorter lists grow without a look for duplicates */
#define SPARE_PAGES 16u     /* left to others, and for merging */
#define PART_PAIRS 16384u   /* a morsel should have */

struct sc_pair_head { /* the tail of a head's row */
    uint32_t own, number; /* in its table; among all */
};

static struct sc_pair_head *head_of(const struct sc_pairs_op *q, unsigned char *row) { return (void *)(row + q->layout->tail); }

static unsigned char *head_row(const struct sc_pairs *p, uint32_t i) {
    const struct sc_rows *r = &p->heads.rows;
    return sc_rows_first(r, i / r->per_page) + (size_t)(i % r->per_page) * r->layout->row_bytes;
}

struct sc_error *sc_pairs_new(struct sc_exec *x, struct sc_aggregate *op) {
    uint32_t n = op->n_groups, size = n ? sc_phys_size(op->layout->cols[n - 1].phys) : 0; /* nested values lie there as strings */
    if (op->n_aggs || !size || size > 8) return NULL;
    struct sc_pairs_op *q = SC_NEW(&x->arena, struct sc_pairs_op);
    SC_TRY_ALLOC(q);
    SC_TRY_ALLOC(q->threads = SC_NEW_N(&x->arena, struct sc_pairs, x->width));
    SC_TRY(sc_layout_new(&x->arena, op->saved_types, NULL, n - 1, 8, sizeof(struct sc_pair_head), &q->layout));
    op->pairs = q;
    return NULL;
}

static void list_free(struct sc_account *mem, struct sc_pair_list *l) {
    sc_mem_free(mem, l->v, l->cap * sizeof *l->v);
    *l = (struct sc_pair_list){0};
}

static void thread_free(struct sc_aggregate *op, struct sc_pairs *p) {
    struct sc_account *mem = &op->node.mem;
    for (uint32_t i = 0; i < SC_PAIR_LISTS; i++) list_free(mem, &p->lists[i]);
    sc_mem_free(mem, p->slots, p->n_slots * sizeof *p->slots);
    sc_mem_free(mem, p->numbers, p->heads.n * sizeof *p->numbers);
    sc_groups_free(&p->heads);
    p->slots = p->numbers = NULL;
    p->n_slots = 0;
}

void sc_pairs_free(struct sc_aggregate *op) {
    struct sc_pairs_op *q = op->pairs;
    for (uint32_t i = 0; q && i < op->node.exec->width; i++) thread_free(op, &q->threads[i]);
    if (q) sc_mem_free(&op->node.mem, q->heads, q->cap_heads * sizeof *q->heads);
    op->pairs = NULL;
}

/* ---- Duplicates ---- */

static uint32_t slots_for(uint64_t n) {
    uint32_t cap = 2 * CAP_MIN;
    while (cap < n * 2) cap *= 2;
    return cap;
}

/* Leaves each pair once, in order; returns how many. `slots`: zeroed, a power of two, more than n. */
static uint32_t leave_once(struct sc_pair *v, uint32_t n, uint32_t *slots, uint32_t n_slots) {
    uint32_t mask = n_slots - 1, kept = 0;
    for (uint32_t i = 0; i < n; i++) {
        struct sc_pair x = v[i];
        uint32_t at = x.hash & mask, old;
        while ((old = slots[at]) && (v[old - 1].value != x.value || v[old - 1].head != x.head)) at = (at + 1) & mask;
        if (old) continue;
        v[kept] = x;
        slots[at] = ++kept;
    }
    return kept;
}

/* Room for one more pair. *ret = false: no memory. */
static struct sc_error *list_grow(struct sc_pairs *p, struct sc_account *mem, struct sc_pair_list *l, bool *ret) {
    void *q;
    uint32_t cap = l->cap ? l->cap * 4 : CAP_MIN;
    if (l->cap >= CAP_FREE) {
        uint32_t want = slots_for(l->n);
        if (p->n_slots < want) {
            SC_TRY(sc_mem_try_alloc(mem, want * sizeof *p->slots, &q));
            if (!(*ret = q != NULL)) return NULL;
            sc_mem_free(mem, p->slots, p->n_slots * sizeof *p->slots);
            p->slots = q;
            p->n_slots = want;
        } else {
            memset(p->slots, 0, want * sizeof *p->slots);
        }
        l->n = leave_once(l->v, l->n, p->slots, want);
        if (l->n < l->cap / 2) return NULL;
        if (l->n < l->cap / 4 * 3) cap = l->cap * 2;
    }
    *ret = cap <= CAP_MAX && sc_mem_available(mem->pool) > SPARE_PAGES * SC_PAGE_BYTES + cap * sizeof *l->v;
    if (*ret) SC_TRY(sc_mem_try_alloc(mem, cap * sizeof *l->v, &q));
    if (!*ret || !(*ret = q != NULL)) return NULL;
    if (l->n) memcpy(q, l->v, l->n * sizeof *l->v);
    sc_mem_free(mem, l->v, l->cap * sizeof *l->v);
    l->v = q;
    l->cap = cap;
    return NULL;
}

/* ---- Rows become pairs ---- */

/* run[i] = the number of row sel[i]'s head, hash[i] = its hash. *ret = false: no memory for more heads. */
static struct sc_error *find_heads(struct sc_pairs_op *q, struct sc_pairs *p, struct sc_agg_mover *m, const struct sc_vec *keys,
                                   const uint32_t *sel, uint32_t n, const struct sc_pairs_scratch *s, bool *ret) {
    const uint32_t *look = s->heads;
    uint32_t n_keys = q->layout->n, runs = n, done;
    uint64_t old = p->heads.n;
    if (!n_keys) { /* the only one, number 0 */
        memset(m->hash, 0, n * sizeof *m->hash);
        memset(s->run, 0, n * sizeof *s->run);
        *ret = true;
        return old ? NULL : sc_groups_find(&p->heads, keys, m->hash, NULL, 1, s->found, &done);
    }
    if (!p->no_runs) runs = sc_key_runs(keys, n_keys, sel, n, s->heads, s->run);
    if (runs > n / 4 * 3) {
        p->no_runs = p->no_runs ? p->no_runs - 1 : 64;
        runs = n;
        look = sel;
    }
    for (uint32_t k = 0; k < n_keys; k++) sc_vec_hash(&keys[k], look, runs, k > 0, m->hash);
    SC_TRY(sc_groups_find(&p->heads, keys, m->hash, look, runs, s->found, &done));
    if (!(*ret = done == runs)) return NULL;
    for (; old < p->heads.n; old++) head_of(q, head_row(p, (uint32_t)old))->own = (uint32_t)old;
    if (runs == n && look == sel) {
        for (uint32_t i = 0; i < n; i++) s->run[i] = head_of(q, s->found[i])->own;
        return NULL;
    }
    for (uint32_t i = n; i-- > 0;) { /* from the end: no run's hash is written over before it is read */
        uint32_t run = s->run[i];
        m->hash[i] = m->hash[run];
        s->run[i] = head_of(q, s->found[run])->own;
    }
    return NULL;
}

#define TAKE(T) SC_EACH(T, from, n, sel[i], { to[i] = *v; }); break

/* The values' bits; what stands for nulls is undefined. */
static void take_values(const struct sc_vec *from, const uint32_t *sel, uint32_t n, uint64_t *to) {
    if (sc_vec_all_null(from)) return;
    switch (sc_phys_size(from->phys)) {
    case 1: TAKE(uint8_t);
    case 2: TAKE(uint16_t);
    case 4: TAKE(uint32_t);
    default: TAKE(uint64_t);
    }
}

static struct sc_error *add_pairs(struct sc_pairs *p, struct sc_account *mem, const struct sc_vec *value, const uint32_t *sel, uint32_t n,
                                  const uint32_t *heads, const uint64_t *hash, uint64_t *values, bool *ret) {
    bool nulls = value->valid || value->phys == SC_P_NONE;
    take_values(value, sel, n, values);
    *ret = true;
    for (uint32_t i = 0; i < n; i++) {
        struct sc_pair x = {.value = values[i], .head = heads[i]};
        if (nulls && sc_vec_is_null(value, sel[i])) {
            x.value = 0;
            x.head |= SC_PAIR_NULL;
            p->null = true;
        }
        uint64_t h = sc_mix64(hash[i] ^ x.value);
        struct sc_pair_list *l = &p->lists[h >> 56];
        x.hash = (uint32_t)h;
        if (l->n == l->cap) SC_TRY(list_grow(p, mem, l, ret));
        if (!*ret) return NULL;
        l->v[l->n++] = x;
    }
    return NULL;
}

static bool lie_close(const struct sc_vec *key, const uint32_t *sel, uint32_t n) {
    sc_i128 min = INT64_MAX, max = INT64_MIN;
    if (key->phys != SC_P_I16 && key->phys != SC_P_I32 && key->phys != SC_P_I64) return false;
    for (uint32_t i = 0; i < n; i++) {
        if (sc_vec_is_null(key, sel[i])) continue;
        const sc_i128 value = sc_int_at(sc_vec_values(key), key->phys, sc_vec_index(key, sel[i]));
        min = SC_MIN(min, value);
        max = SC_MAX(max, value);
    }
    return min <= max && max - min < CLOSE_VALUES;
}

/* Keys that rise are a list already, codes (codes.h) and numbers that lie close together make little work, and a few rows are best left in the order they came. */
static bool has_shorter_way(const struct sc_aggregate *op, const struct sc_vec *keys, const uint32_t *sel, uint32_t n, uint32_t *scratch) {
    if (n < ROWS_MIN) return true;
    struct sc_codes c = {0};
    int64_t last = INT64_MIN;
    bool codes = sc_codes_of(&c, keys, op->n_groups, sel, n, scratch);
    free(c.groups);
    return codes || (n > 1 && sc_key_rises(&keys[0], sel, n, &last)) || (op->n_groups == 1 && lie_close(&keys[0], sel, n));
}

static bool is_useful(const struct sc_pairs_op *q, const struct sc_pairs *p) {
    uint64_t n = p->heads.n;
    return !atomic_load_explicit(&q->off, memory_order_relaxed) && n < HEADS_MAX && (n <= HEADS_FREE || n < p->seen / ROWS_A_HEAD);
}

/* ---- Pairs become rows again ---- */

/* The keys of n pairs, whose heads are `rows`, as columns of `to`. */
static struct sc_error *load(const struct sc_layout *l, const struct sc_pair *v, uint32_t n, unsigned char *const *rows, const bool *has_null,
                             bool null, struct sc_frame *to) {
    for (uint32_t c = 0; c < l->n; c++) SC_TRY(sc_frame_get(to, c, &l->cols[c], has_null[c], rows, n, NULL));
    SC_TRY(null ? sc_frame_full(to, l->n) : sc_frame_flat(to, l->n, false));
    struct sc_vec *value = &to->b.cols[l->n];
    void *data = value->data;
    for (uint32_t i = 0; i < n && null; i++)
        if (v[i].head & SC_PAIR_NULL) sc_bit_clear(value->valid, i);
    switch (sc_phys_size(value->phys)) {
    case 1: for (uint32_t i = 0; i < n; i++) ((uint8_t *)data)[i] = (uint8_t)v[i].value; break;
    case 2: for (uint32_t i = 0; i < n; i++) ((uint16_t *)data)[i] = (uint16_t)v[i].value; break;
    case 4: for (uint32_t i = 0; i < n; i++) ((uint32_t *)data)[i] = (uint32_t)v[i].value; break;
    default: for (uint32_t i = 0; i < n; i++) ((uint64_t *)data)[i] = v[i].value; break;
    }
    return NULL;
}

/* Hands a thread's pairs to its hash table, which may save groups for that. */
static struct sc_error *dump(struct sc_aggregate *op, uint32_t thread, struct sc_agg_mover *m) {
    struct sc_pairs *p = &op->pairs->threads[thread];
    struct sc_groups *g = &op->tables[thread];
    const struct sc_vec *cols = m->saved.b.cols;
    for (uint32_t k = 0; k < SC_PAIR_LISTS; k++) {
        struct sc_pair_list *l = &p->lists[k];
        for (uint32_t from = 0, done; from < l->n; from += done) {
            uint32_t n = SC_MIN(l->n - from, m->cap);
            SC_TRY(sc_cancel_check(&op->node.exec->cancel));
            for (uint32_t i = 0; i < n; i++) m->rows[i] = head_row(p, l->v[from + i].head & ~SC_PAIR_NULL);
            SC_TRY(load(op->pairs->layout, l->v + from, n, m->rows, p->heads.rows.has_null, p->null, &m->saved));
            SC_TRY(sc_groups_find(g, cols, NULL, NULL, n, m->to, &done));
            if (done < n) SC_TRY(sc_agg_save(m, g, &op->spills[thread]));
        }
        list_free(&op->node.mem, l);
    }
    thread_free(op, p);
    p->state = SC_PAIRS_OFF;
    return NULL;
}

struct sc_error *sc_pairs_push(struct sc_aggregate *op, uint32_t thread, struct sc_agg_mover *m, const struct sc_vec *keys,
                               const uint32_t *sel, uint32_t n, const struct sc_pairs_scratch *s, bool *ret) {
    struct sc_pairs_op *q = op->pairs;
    struct sc_pairs *p = q ? &q->threads[thread] : NULL;
    *ret = p && p->state != SC_PAIRS_OFF;
    if (!*ret || !n) return NULL;
    if (p->state == SC_PAIRS_NEW) {
        if (has_shorter_way(op, keys, sel, n, s->run)) {
            p->state = SC_PAIRS_OFF;
            *ret = false;
            return NULL;
        }
        SC_TRY(sc_groups_init(&p->heads, q->layout, q->layout->n, &(struct sc_pair_head){0}, 0, &op->node.mem));
        p->state = SC_PAIRS_USED;
    }
    p->seen += n;
    *ret = is_useful(q, p);
    if (*ret) SC_TRY(find_heads(q, p, m, keys, sel, n, s, ret));
    if (*ret) SC_TRY(add_pairs(p, &op->node.mem, &keys[q->layout->n], sel, n, s->run, m->hash, (uint64_t *)(void *)s->found, ret));
    if (*ret) return NULL;
    atomic_store_explicit(&q->off, true, memory_order_relaxed);
    return dump(op, thread, m);
}

/* ---- The result ---- */

/* Numbers the heads of all threads, equal ones alike. The first one's row stands for all. */
static struct sc_error *number_heads(struct sc_aggregate *op, struct sc_agg_mover *m, struct sc_groups *all) {
    struct sc_pairs_op *q = op->pairs;
    for (uint32_t t = 0; t < op->node.exec->width; t++) {
        struct sc_pairs *p = &q->threads[t];
        struct sc_row_cursor rows = {.rows = &p->heads.rows, .end = p->heads.n};
        void *numbers = NULL;
        if (p->heads.n) SC_TRY(sc_mem_alloc(&op->node.mem, p->heads.n * sizeof *p->numbers, &numbers));
        p->numbers = numbers;
        for (uint32_t n, at = 0; p->heads.n; at += n) {
            SC_TRY(sc_cancel_check(&op->node.exec->cancel));
            SC_TRY(sc_row_cursor_next(&rows, m->cap, m->rows, &n));
            if (!n) break;
            sc_groups_adopt(all, m->rows, n, m->to);
            for (uint32_t i = 0; i < n; i++) {
                struct sc_pair_head *h = head_of(q, m->to[i]);
                if (m->to[i] == m->rows[i]) {
                    h->number = (uint32_t)q->n_heads;
                    q->heads[q->n_heads++] = m->to[i];
                }
                p->numbers[at + i] = h->number;
            }
        }
        sc_row_cursor_end(&rows);
    }
    return NULL;
}

static struct sc_error *finish(struct sc_aggregate *op, struct sc_agg_mover *m, uint64_t heads, bool mixed, bool *ret) {
    struct sc_pairs_op *q = op->pairs;
    struct sc_groups all;
    void *p;
    *ret = !mixed && sc_mem_available(op->node.exec->pool) / 64 > heads + SPARE_PAGES * SC_PAGE_BYTES / 64;
    for (uint32_t t = 0; t < op->node.exec->width && !*ret; t++)
        if (q->threads[t].state == SC_PAIRS_USED) SC_TRY(dump(op, t, m));
    if (!*ret) return NULL;
    SC_TRY(sc_mem_alloc(&op->node.mem, heads * sizeof *q->heads, &p));
    q->heads = p;
    q->cap_heads = heads;
    SC_TRY(sc_groups_init(&all, q->layout, q->layout->n, NULL, 0, &op->node.mem));
    struct sc_error *e = sc_groups_begin_adopting(&all, heads);
    if (!e) e = number_heads(op, m, &all);
    sc_groups_free(&all);
    return e;
}

struct sc_error *sc_pairs_finish(struct sc_aggregate *op, bool *ret, uint32_t *ret_parts) {
    struct sc_pairs_op *q = op->pairs;
    uint64_t heads = 0, pairs = 0;
    bool mixed = false;
    *ret = false;
    for (uint32_t t = 0; q && t < op->node.exec->width; t++) {
        struct sc_pairs *p = &q->threads[t];
        mixed |= op->tables[t].n || op->spills[t].used;
        heads += p->heads.n;
        for (uint32_t i = 0; i < SC_PAIR_LISTS; i++) pairs += p->lists[i].n;
        for (uint32_t c = 0; p->heads.n && c < q->layout->n; c++) op->has_null[c] |= p->heads.rows.has_null[c];
        op->has_null[op->n_groups - 1] |= p->null;
    }
    if (!heads) return NULL;
    struct sc_arena mem = {0};
    struct sc_agg_mover m;
    struct sc_error *e = sc_agg_mover_init(&m, op, &mem);
    if (!e) e = finish(op, &m, heads, mixed, ret);
    sc_arena_free(&mem);
    for (*ret_parts = 1; *ret_parts < SC_PAIR_LISTS && pairs / *ret_parts > PART_PAIRS;) *ret_parts *= 2;
    return e;
}

void sc_pairs_out_free(struct sc_aggregate *op, struct sc_pairs_out *out) {
    sc_mem_free(&op->node.mem, out->v, out->cap * sizeof *out->v);
    sc_mem_free(&op->node.mem, out->slots, out->n_slots * sizeof *out->slots);
    *out = (struct sc_pairs_out){0};
}

/* Room for n pairs and zeroed slots for them; new memory costs more than the last morsel's. */
static struct sc_error *out_begin(struct sc_aggregate *op, struct sc_pairs_out *out, uint64_t n) {
    uint32_t n_slots = slots_for(n);
    void *p;
    out->n = out->at = 0;
    if (out->cap < n || out->n_slots != n_slots) {
        sc_pairs_out_free(op, out);
        SC_TRY(sc_mem_alloc(&op->node.mem, n_slots * sizeof *out->slots, &p));
        out->slots = p;
        out->n_slots = n_slots;
        SC_TRY(sc_mem_alloc(&op->node.mem, n_slots / 2 * sizeof *out->v, &p));
        out->v = p;
        out->cap = n_slots / 2;
        return NULL;
    }
    memset(out->slots, 0, n_slots * sizeof *out->slots);
    return NULL;
}

struct sc_error *sc_pairs_merge(struct sc_aggregate *op, uint32_t part, struct sc_pairs_out *out) {
    struct sc_pairs_op *q = op->pairs;
    uint32_t each = SC_PAIR_LISTS / op->n_parts, width = op->node.exec->width;
    uint64_t n = 0;
    for (uint32_t t = 0; t < width; t++)
        for (uint32_t i = part * each; i < (part + 1) * each; i++) n += q->threads[t].lists[i].n;
    out->n = out->at = 0;
    if (!n) return NULL;
    if (n > CAP_MAX * 8ull) return sc_error_no_memory();
    SC_TRY(out_begin(op, out, n));
    for (uint32_t t = 0; t < width; t++)
        for (uint32_t i = part * each; i < (part + 1) * each; i++) {
            const struct sc_pair_list *l = &q->threads[t].lists[i];
            for (uint32_t k = 0; k < l->n; k++) {
                struct sc_pair x = l->v[k];
                x.head = q->threads[t].numbers[x.head & ~SC_PAIR_NULL] | (x.head & SC_PAIR_NULL);
                out->v[out->n++] = x;
            }
        }
    out->n = leave_once(out->v, (uint32_t)n, out->slots, out->n_slots);
    return sc_cancel_check(&op->node.exec->cancel);
}

struct sc_error *sc_pairs_next(struct sc_aggregate *op, struct sc_agg_mover *m, struct sc_worker *w, struct sc_pairs_out *out, struct sc_frame *to,
                              uint32_t *ret_n) {
    struct sc_pairs_op *q = op->pairs;
    const struct sc_pair *v = out->v + out->at;
    uint32_t n = (uint32_t)SC_MIN(out->n - out->at, to->cap);
    *ret_n = n;
    if (!n) return NULL;
    for (uint32_t i = 0; i < n; i++) {
        m->order[i] = v[i].head & ~SC_PAIR_NULL;
        m->rows[i] = q->heads[m->order[i]];
    }
    SC_TRY(load(q->layout, v, n, m->rows, op->has_null, op->has_null[q->layout->n], to));
    to->b.rows = n;
    w->numbers = (struct sc_numbering){&to->b, m->order, (uint32_t)q->n_heads, q->layout->n};
    out->at += n;
    return NULL;
}
