/* Tables that are sorted lists with hardly a group in common: FROM_LISTS of aggregate.h. */
#include "aggregate.h"

#define STEPS_FREE 4096u /* that looking for common groups may take … */
#define ROWS_A_STEP 64u  /* … and one more for so many rows */

struct list {
    const struct sc_rows *rows;
    const struct sc_rowcol *key;
    uint64_t at;
};

struct pairs { /* equal groups of two tables */
    unsigned char **to, **from;
    uint32_t n, cap;
};

static unsigned char *row_at(const struct sc_rows *r, uint64_t i) {
    return sc_rows_first(r, (uint32_t)(i / r->per_page)) + (size_t)(i % r->per_page) * r->layout->row_bytes;
}

static int64_t key_at(const struct list *l, uint64_t i) { return sc_row_integer(l->key, row_at(l->rows, i)); }

/* Moves on to the first key that is not below x: in steps that double, then by halves. */
static void advance(struct list *l, int64_t x) {
    uint64_t lo = l->at, step = 1, n = l->rows->n;
    while (lo + step < n && key_at(l, lo + step) < x) {
        lo += step;
        step *= 2;
    }
    uint64_t hi = SC_MIN(lo + step, n); /* key(lo) < x <= key(hi) */
    while (hi - lo > 1) {
        uint64_t mid = lo + (hi - lo) / 2;
        if (key_at(l, mid) < x)
            lo = mid;
        else
            hi = mid;
    }
    l->at = hi;
}

static bool is_dead(const struct pairs *p, const unsigned char *row) {
    for (uint32_t i = 0; i < p->n; i++)
        if (p->from[i] == row) return true;
    return false;
}

/* Adds the groups that a and b share. False: too many, or no order to speak of. */
static bool find_common(struct list a, struct list b, struct pairs *p) {
    uint64_t steps = STEPS_FREE + (a.rows->n + b.rows->n) / ROWS_A_STEP;
    for (; a.at < a.rows->n && b.at < b.rows->n; steps--) {
        int64_t x = key_at(&a, a.at), y = key_at(&b, b.at);
        if (!steps) return false;
        if (x < y) {
            advance(&a, y);
        } else if (y < x) {
            advance(&b, x);
        } else {
            unsigned char *to = row_at(a.rows, a.at++), *from = row_at(b.rows, b.at++);
            if (is_dead(p, to) || is_dead(p, from)) continue; /* an earlier table has them all */
            if (p->n == p->cap) return false;
            p->to[p->n] = to;
            p->from[p->n++] = from;
        }
    }
    return true;
}

static int by_address(const void *a, const void *b) {
    const unsigned char *x = *(unsigned char *const *)a, *y = *(unsigned char *const *)b;
    return x < y ? -1 : x > y;
}

static struct sc_error *merge(struct sc_aggregate *op, const struct pairs *p, struct sc_groups *into) {
    struct sc_arena mem = {0};
    struct sc_agg_mover m;
    struct sc_error *e = sc_agg_mover_init(&m, op, &mem);
    for (uint32_t i = 0; i < p->n && !e; i++) { /* one by one: a group may get several */
        e = sc_agg_load(&m, &p->from[i], 1, NULL);
        if (!e) e = sc_agg_merge(&m, into, &m.saved.b.cols[op->n_groups], NULL, 1, &p->to[i]);
    }
    sc_error_free(m.heap_error);
    sc_arena_free(&mem);
    return e;
}

static bool find_pairs(struct sc_aggregate *op, struct pairs *p) {
    const struct sc_rowcol *key = op->layout->cols;
    uint32_t width = op->node.exec->width;
    for (uint32_t i = 0; i < width; i++)
        for (uint32_t k = i + 1; op->tables[i].n && k < width; k++) {
            struct list a = {&op->tables[i].rows, key, 0}, b = {&op->tables[k].rows, key, 0};
            if (op->tables[k].n && !find_common(a, b, p)) return false;
        }
    return true;
}

struct sc_error *sc_agg_lists_join(struct sc_aggregate *op, bool *ret) {
    enum { PAIRS_MAX = 1024 };
    uint32_t width = op->node.exec->width, first = 0;
    uint8_t phys = op->n_groups == 1 ? op->layout->cols[0].phys : SC_P_NONE;
    *ret = phys == SC_P_I32 || phys == SC_P_I64;
    for (uint32_t i = 0; i < width && *ret; i++) *ret = !op->tables[i].n || (op->tables[i].listed && !op->tables[i].rows.has_null[0]);
    if (!*ret) return NULL;
    while (!op->tables[first].n) first++;
    struct pairs p = {calloc(PAIRS_MAX, sizeof *p.to), calloc(PAIRS_MAX, sizeof *p.from), 0, PAIRS_MAX};
    struct sc_error *e = p.to && p.from ? NULL : sc_error_no_memory();
    *ret = !e && find_pairs(op, &p);
    if (*ret) e = merge(op, &p, &op->tables[first]);
    if (*ret) qsort(p.from, p.n, sizeof *p.from, by_address);
    free(p.to);
    op->dead = p.from; /* freed with the operator */
    op->n_dead = *ret ? p.n : 0;
    return e;
}

uint32_t sc_agg_lists_alive(const struct sc_aggregate *op, unsigned char **rows, uint32_t n) {
    uint32_t lo = 0, hi = op->n_dead, m = 0;
    while (n && lo < hi) { /* the first one that may be here */
        uint32_t mid = lo + (hi - lo) / 2;
        if (op->dead[mid] < rows[0])
            lo = mid + 1;
        else
            hi = mid;
    }
    if (!n || lo == op->n_dead || op->dead[lo] > rows[n - 1]) return n;
    for (uint32_t i = 0; i < n; i++) {
        if (lo < op->n_dead && op->dead[lo] == rows[i])
            lo++;
        else
            rows[m++] = rows[i];
    }
    return m;
}
