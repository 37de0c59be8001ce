/* The first rows of each partition, for windows that want no others. See sort.h.
 *
 * Now and then a thread sorts what it has and drops the rest. The last row that a partition keeps bounds those still to come: a row
 * behind it is refused before it is stored. Bounds lie in a table by the partition's hash, where one may push out another: what has
 * no bound is let in. */
#include "roles/common/column/sizes.h"
#include "sort.h"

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

/* The first n entries of the part are bounds. */
static struct sc_error *bounds_set(struct sc_sort *op, struct sc_sort_part *p, uint64_t n) {
    const struct prefix prefix = prefix_of(op);
    uint32_t words = op->trim.words;
    struct sc_sort_bounds b = {.cap = 1};
    void *mem;
    while (b.cap < 2 * n) b.cap *= 2;
    b.bytes = b.cap * (words + 1u) * sizeof *b.slots;
    sc_sort_bounds_free(op, p);
    SC_TRY(sc_mem_alloc(&op->node.mem, b.bytes, &mem));
    memset(mem, 0, b.bytes);
    b.slots = mem;
    for (uint64_t i = 0; i < n; i++) {
        const uint64_t *key = p->entries + i * sc_sort_stride(&op->trim);
        uint64_t *slot = slot_of(op, &b, &prefix, key);
        memcpy(slot, key, words * sizeof *key);
        slot[words] = 1; /* taken */
    }
    p->bounds = b;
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

static struct sc_error *thin(struct sc_sort *op, struct sc_sort_part *p, const struct sc_sort_form *f) {
    const struct sc_sort_first *t = &op->first;
    struct sc_rows kept;
    struct sc_error *e = sc_sort_part_sort(op, p, f);
    if (!e) e = sc_rows_init(&kept, op->layout, &op->node.mem, false);
    if (e) return e;
    struct sc_sort_rank r = {0};
    uint64_t had = p->n, n_bounds = 0, stride = sc_sort_stride(f);
    for (uint64_t i = 0; i < had && !e; i++) {
        uint64_t *at = p->entries + i * stride;
        if (i + 16 < had) __builtin_prefetch(sc_sort_row(f, at + 16 * stride));
        uint32_t same = i ? sc_sort_common(f, at - stride, at) : 0;
        unsigned char *from = sc_sort_row(f, at), *copy;
        if (sc_sort_rank_next(op, &r, same) <= t->most) e = sc_rows_copy(&kept, &from, 1, &copy);
        if (t->fn == SC_F_DENSE_RANK ? r.rank == r.row && r.dense == t->most : r.row == t->most) /* never behind `at`, which the next one needs */
            memmove(p->entries + n_bounds++ * stride, at, stride * sizeof *at);
        if (!e && i % 4096 == 0) e = sc_cancel_check(f->cancel);
    }
    bool pays = kept.n <= had / 3;
    if (!e && pays && !op->trim.cut) e = bounds_set(op, p, n_bounds);
    sc_sort_part_free(op, p);
    p->rows = kept;
    p->thin_at = SC_MAX(pays ? kept.n * 4 : had * 8, SC_SIZE(WINDOW_THIN_ROWS, 0)); /* partitions may be many, but have many rows in the end */
    return e;
}

struct sc_error *sc_sort_thin(struct sc_sort *op, struct sc_sort_part *p) {
    if (!op->trim.cut) return thin(op, p, &op->trim);
    struct sc_arena mem = {0}; /* there will be no bounds, so the form need only fit these rows: short strings are whole in it */
    struct sc_sort_form f;
    struct sc_error *e = sc_sort_part_form(op, p, &mem, &f);
    if (!e) e = thin(op, p, &f);
    sc_arena_free(&mem);
    return e;
}
