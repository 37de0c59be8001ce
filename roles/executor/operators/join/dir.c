/* The directory of a join's build rows: see join.h. */
#include <math.h>

#include "base/rand.h"
#include "roles/common/column/sizes.h"
#include "base/vec.h"
#include "merge.h"
#include "search.h"
#include "roles/executor/memory/each.h"

#define PTR_BITS 48
#define PTR_MASK (((uint64_t)1 << PTR_BITS) - 1)
#define FEW_SLOTS ((uint64_t)1 << 15) /* in the core's cache: no prefetching */
#define DIRECT_SPREAD 8u              /* slots per row that a direct directory may have */

static uint64_t tag(uint64_t hash) { return (uint64_t)1 << (PTR_BITS + (hash >> 20 & 15)); }

struct sc_error *sc_join_pages_add(struct sc_arena *a, struct sc_join_pages *to, const struct sc_rows *r, uint32_t page) {
    const struct sc_join_page p = {sc_rows_first(r, page), r->pages[page].n};
    SC_TRY_ALLOC(sc_vec_push(a, to, p));
    to->rows += p.n;
    return NULL;
}

size_t sc_join_dir_bytes(const struct sc_join *j, uint64_t rows) {
    return rows * (j->n_searches ? j->searches[0]->row_bytes : 2 * sizeof(uint64_t));
}

static int by_value(const void *a, const void *b) { return (*(const uint64_t *)a > *(const uint64_t *)b) - (*(const uint64_t *)a < *(const uint64_t *)b); }

/* Do rows share their keys with many others? Equal hashes among 4 sqrt(n) of them tell, as birthdays do. */
static struct sc_error *has_long_chains(const struct sc_join *j, const struct sc_join_pages *pages, bool *ret) {
    uint64_t most = 8 * (uint64_t)sqrt((double)pages->rows), step = 4 * pages->rows / most + 1, n = 0, at = 0, pairs = 0;
    uint64_t *hashes = calloc(most, sizeof *hashes);
    struct sc_rand random;
    SC_TRY_ALLOC(hashes);
    sc_rand_seed(&random, pages->rows);
    for (size_t p = 0; p < pages->n && n < most; at -= pages->v[p++].n)
        for (; at < pages->v[p].n && n < most; at += 1 + sc_rand_below(&random, step))
            memcpy(&hashes[n++], pages->v[p].first + at * j->layout->row_bytes, sizeof *hashes);
    qsort(hashes, n, sizeof *hashes, by_value);
    for (uint64_t i = 1, run = 0; i < n; i++) pairs += run = hashes[i] == hashes[i - 1] ? run + 1 : 0;
    free(hashes);
    *ret = 2 * (double)pairs * (double)pages->rows >= (double)SC_SIZE(RANGE_JOIN_ROWS, 0) * (double)n * (double)n;
    return NULL;
}

struct sc_error *sc_join_dir_of_condition(struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_dir *d) {
    bool worth = j->n_searches && (!j->n_keys || pages->rows >= j->searches[0]->min_rows);
    if (worth && j->n_keys) SC_TRY(has_long_chains(j, pages, &worth));
    for (uint32_t i = 0; worth && i < j->n_searches; i++) {
        *d = (struct sc_join_dir){0};
        SC_TRY(j->searches[i]->build(j->searches[i], j, pages, &d->index));
        if (!d->index) continue;
        d->index->search = i;
        sc_node_uses(&j->node, j->searches[i]->algorithm);
        break;
    }
    return NULL;
}

struct sc_error *sc_join_dir_init(struct sc_join_dir *d, struct sc_node *join, uint64_t rows, int64_t min, int64_t max) {
    uint64_t span = (uint64_t)max - (uint64_t)min;
    *d = (struct sc_join_dir){.min = min, .n = 2, .shift = 63};
    if (min <= max && span < rows * DIRECT_SPREAD + FEW_SLOTS) {
        d->direct = true;
        d->n = span + 1;
    } else {
        for (; d->n < rows; d->n *= 2) d->shift--;
    }
    void *p;
    sc_node_uses(join, d->direct ? SC_ALGORITHM_ARRAY_LOOKUP : SC_ALGORITHM_HASH_TABLE);
    SC_TRY(sc_mem_alloc(&join->mem, d->n * sizeof *d->slots, &p));
    d->slots = p;
    return NULL;
}

void sc_join_dir_free(struct sc_join_dir *d, struct sc_account *mem) {
    if (d->slots) sc_mem_free(mem, d->slots, d->n * sizeof *d->slots);
    if (d->index) sc_mem_free(mem, d->index, d->index->bytes);
    sc_merge_free(d->merge);
    d->merge = NULL;
    d->slots = NULL;
    d->index = NULL;
}

/* A null in a key that is not null-safe: never found. */
static bool never_found(const struct sc_join *j, const unsigned char *row) {
    for (uint32_t k = 0; k < j->n_keys; k++)
        if (j->has_null[k] && sc_row_null(&j->layout->cols[k], row) && !(j->null_safe && j->null_safe[k])) return true;
    return false;
}

void sc_join_dir_insert(struct sc_join_dir *d, const struct sc_join *j, unsigned char *row, uint32_t n, bool shared) {
    enum { BLOCK = 64 };
    uint32_t row_bytes = j->layout->row_bytes;
    uint64_t at[BLOCK], chained = 0;
    while (n) {
        uint32_t k = SC_MIN(n, BLOCK);
        for (uint32_t i = 0; i < k; i++) {
            const unsigned char *r = row + (size_t)i * row_bytes;
            at[i] = never_found(j, r) ? UINT64_MAX
                    : d->direct       ? (uint64_t)sc_row_integer(&j->layout->cols[0], r) - (uint64_t)d->min
                                      : *(const uint64_t *)(const void *)r >> d->shift;
            if (at[i] != UINT64_MAX) __builtin_prefetch(&d->slots[at[i]], 1);
        }
        for (uint32_t i = 0; i < k; i++, row += row_bytes) {
            if (at[i] == UINT64_MAX) continue;
            uint64_t *next = (uint64_t *)(void *)row, *slot = &d->slots[at[i]], t = d->direct ? 0 : tag(*next);
            uint64_t old = __atomic_load_n(slot, __ATOMIC_RELAXED);
            if (!shared) {
                *next = old & PTR_MASK;
                chained |= old;
                *slot = (old & ~PTR_MASK) | t | (uint64_t)(uintptr_t)row;
                continue;
            }
            do
                *next = old & PTR_MASK;
            while (!__atomic_compare_exchange_n(slot, &old, (old & ~PTR_MASK) | t | (uint64_t)(uintptr_t)row, true,
                                                __ATOMIC_RELEASE, __ATOMIC_RELAXED));
            chained |= old;
        }
        n -= k;
    }
    if (chained) __atomic_store_n(&d->chained, true, __ATOMIC_RELAXED);
}

/* Slots by key: heads[] holds the slot's number between the two loops. */
#define LOOK_DIRECT(T)                                                                  \
    SC_EACH(T, key, n, sel[i], {                                                        \
        uint64_t at = (uint64_t)(int64_t)*v - (uint64_t)d->min;                         \
        rows[met] = sel[i];                                                             \
        heads[met] = (unsigned char *)(uintptr_t)at;                                    \
        met += at < d->n;                                                               \
    })

/* Slots that stay in the cache need no second loop. */
#define LOOK_FEW(T)                                                                     \
    SC_EACH(T, key, n, sel[i], {                                                        \
        const uint64_t at = (uint64_t)(int64_t)*v - min;                                \
        const uint64_t slot = slots[SC_MIN(at, last)];                                  \
        rows[found] = sel[i];                                                           \
        heads[found] = (unsigned char *)(uintptr_t)slot;                                \
        found += (at <= last) & (slot != 0);                                            \
    })

static uint32_t look_few(const struct sc_join_dir *d, const struct sc_vec *key, const uint32_t *sel, uint32_t n, uint32_t *rows,
                         unsigned char **heads) {
    const uint64_t *slots = d->slots, min = (uint64_t)d->min, last = d->n - 1;
    uint32_t found = 0;
    if (key->phys == SC_P_I32)
        LOOK_FEW(int32_t);
    else
        LOOK_FEW(int64_t);
    return found;
}

static uint32_t look_direct(const struct sc_join_dir *d, const struct sc_vec *key, const uint32_t *sel, uint32_t n, uint32_t *rows,
                            unsigned char **heads) {
    uint32_t met = 0, found = 0;
    if (d->n && d->n <= FEW_SLOTS && (key->phys == SC_P_I32 || key->phys == SC_P_I64)) return look_few(d, key, sel, n, rows, heads);
    switch (key->phys) {
    case SC_P_I8: LOOK_DIRECT(int8_t); break;
    case SC_P_I16: LOOK_DIRECT(int16_t); break;
    case SC_P_I32: LOOK_DIRECT(int32_t); break;
    default: LOOK_DIRECT(int64_t); break;
    }
    if (d->n > FEW_SLOTS)
        for (uint32_t i = 0; i < met; i++) __builtin_prefetch(&d->slots[(uintptr_t)heads[i]]);
    for (uint32_t i = 0; i < met; i++) {
        uint64_t slot = d->slots[(uintptr_t)heads[i]];
        rows[found] = rows[i];
        heads[found] = (unsigned char *)(uintptr_t)slot;
        found += slot != 0;
    }
    return found;
}

uint32_t sc_join_dir_look(const struct sc_join_dir *d, const struct sc_vec *key, const uint64_t *hash, const uint32_t *sel,
                          uint32_t n, uint32_t *rows, unsigned char **heads) {
    if (d->direct) return look_direct(d, key, sel, n, rows, heads);
    uint32_t found = 0;
    if (d->n > FEW_SLOTS)
        for (uint32_t i = 0; i < n; i++) __builtin_prefetch(&d->slots[hash[i] >> d->shift]);
    for (uint32_t i = 0; i < n; i++) {
        uint64_t slot = d->slots[hash[i] >> d->shift];
        rows[found] = sel[i];
        heads[found] = (unsigned char *)(uintptr_t)(slot & PTR_MASK);
        found += (slot & tag(hash[i])) != 0;
    }
    return found;
}
