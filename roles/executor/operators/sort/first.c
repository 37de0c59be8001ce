/* The first rows of each partition, for windows that want no others. See sort.h.
 *
 * Now and then a thread sorts what it has and drops the rest. The last row that a partition keeps bounds those still to come: a row
 * behind it is refused before it is stored. Bounds lie in a table by the partition's hash, where one may push out another: what has
 * no bound is let in. */
#include "roles/common/column/sizes.h"
#include "fences.h"

#define UNPAID_GROWTH 128u /* after thinning has not paid. Sorting twice costs more than keeping rows that memory has room for */

/* ---- bounds ---- */

struct prefix { /* the partition's part of a key */
    uint32_t words;
    uint64_t mask; /* of the word behind them; 0: none of it */
};

static struct prefix prefix_of(const struct sc_sort *op) {
    uint32_t n = op->first.n_partition, bytes = n ? op->trim.keys[n - 1].off + op->trim.keys[n - 1].bytes : 0;
    return (struct prefix){bytes / 8, bytes % 8 ? ~(UINT64_MAX >> bytes % 8 * 8) : 0};
}

static uint64_t *slot_of(const struct sc_sort *op, const struct sc_sort_bounds *b, const struct prefix *p, const uint64_t *key) {
    uint64_t h = 0;
    for (uint32_t w = 0; w < p->words; w++) h = (h ^ key[w]) * 0x9e3779b97f4a7c15u, h ^= h >> 32;
    if (p->mask) h = (h ^ (key[p->words] & p->mask)) * 0x9e3779b97f4a7c15u, h ^= h >> 32;
    return b->slots + (h & (b->cap - 1)) * (op->trim.words + 1u);
}

void sc_sort_bounds_free(struct sc_sort *op, struct sc_sort_part *p) {
    if (p->bounds.slots) sc_mem_free(&op->node.mem, p->bounds.slots, p->bounds.bytes);
    p->bounds = (struct sc_sort_bounds){0};
}

static struct sc_error *bounds_set(struct sc_sort *op, struct sc_sort_part *p, unsigned char *const *rows, uint64_t n) {
    const struct prefix prefix = prefix_of(op);
    uint32_t words = op->trim.words;
    struct sc_sort_bounds b = {.cap = 1};
    void *mem;
    while (b.cap < 2 * n) b.cap *= 2;
    b.bytes = b.cap * (words + 1u) * sizeof *b.slots;
    sc_sort_bounds_free(op, p);
    SC_TRY(sc_mem_alloc(&op->node.mem, b.bytes, &mem));
    b.slots = mem;
    p->bounds = b;
    uint64_t *key = malloc(sc_sort_stride(&op->trim) * sizeof *key);
    SC_TRY_ALLOC(key);
    for (uint64_t i = 0; i < n; i++) {
        sc_sort_encode(&op->trim, &rows[i], 1, key);
        uint64_t *slot = slot_of(op, &b, &prefix, key);
        memcpy(slot, key, words * sizeof *key);
        slot[words] = 1; /* taken */
    }
    free(key);
    return NULL;
}

static bool is_behind(const uint64_t *key, const uint64_t *slot, const struct prefix *p, uint32_t words) {
    uint32_t w = 0;
    if (!slot[words]) return false;
    for (; w < p->words; w++)
        if (key[w] != slot[w]) return false;
    if (p->mask && (key[w] ^ slot[w]) & p->mask) return false;
    while (w < words && key[w] == slot[w]) w++;
    return w < words && key[w] > slot[w];
}

uint32_t sc_sort_bounds_pass(const struct sc_sort *op, const struct sc_sort_part *p, const uint64_t *keys, const uint32_t *from, uint32_t n, uint32_t *sel) {
    enum { AHEAD = 16 };
    const struct prefix prefix = prefix_of(op);
    uint32_t words = op->trim.words, m = 0;
    for (uint32_t i = 0; i < n; i++, keys += words) {
        if (i + AHEAD < n) __builtin_prefetch(slot_of(op, &p->bounds, &prefix, keys + (size_t)AHEAD * words));
        sel[m] = from ? from[i] : i;
        m += !is_behind(keys, slot_of(op, &p->bounds, &prefix, keys), &prefix, words);
    }
    return m;
}

/* ---- dropping ---- */

/* The rows that bound their partitions replace those that have been read at the start of the order. */
static struct sc_error *copy_first(struct sc_sort *op, struct sc_order_reader *sorted, struct sc_rows *to, uint64_t *ret_bounds) {
    const struct sc_sort_first *t = &op->first;
    struct sc_sort_rank r = {0};
    unsigned char *rows[SC_SORT_RUN_BATCH];
    uint32_t common[SC_SORT_RUN_BATCH];
    for (uint32_t n;;) {
        uint32_t kept = 0;
        SC_TRY(sc_order_take(sorted, SC_SORT_RUN_BATCH, rows, common, &n));
        if (!n) return NULL;
        for (uint32_t i = 0; i < n; i++) {
            unsigned char *row = rows[kept] = rows[i];
            kept += sc_sort_rank_next(op, &r, common[i]) <= t->most;
            if (t->fn == SC_F_DENSE_RANK ? r.rank == r.row && r.dense == t->most : r.row == t->most) sorted->order->rows[(*ret_bounds)++] = row;
        }
        SC_TRY(sc_sort_copy_rows(op, to, rows, kept));
    }
}

static struct sc_error *thin(struct sc_sort *op, struct sc_sort_part *p, struct sc_order_reader *sorted) {
    const uint64_t had = p->rows.n;
    uint64_t n_bounds = 0;
    struct sc_rows kept;
    SC_TRY(sc_rows_init(&kept, op->layout, &op->node.mem, false));
    struct sc_error *e = copy_first(op, sorted, &kept, &n_bounds);
    bool pays = kept.n <= had / 3;
    if (!e && pays && !op->trim.cut) e = bounds_set(op, p, sorted->order->rows, n_bounds);
    sc_rows_free(&p->rows);
    p->rows = kept;
    p->thinned = kept.n;
    p->thin_at = SC_MAX(pays ? kept.n * 4 : had * UNPAID_GROWTH, SC_SIZE(WINDOW_THIN_ROWS, 0)); /* partitions may be many, but have many rows in the end */
    return e;
}

struct sc_error *sc_sort_thin(struct sc_sort *op, struct sc_sort_part *p) { return sc_sort_part_sort(op, p, thin); }
