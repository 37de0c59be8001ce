/* The directory of a join's build rows: see join.h. */
#include <math.h>

#include "base/rand.h"
#include "roles/common/column/sizes.h"
#include "base/vec.h"
#include "merge.h"
#include "search.h"

#define DIRECT_VALUES_FREE ((uint64_t)1 << 16)
#define DIRECT_SPREAD 8u /* values per row that an array may have */

struct sc_error *sc_join_pages_add(struct sc_arena *a, struct sc_join_pages *to, const struct sc_rows *r, uint32_t page) {
    const struct sc_join_page p = {sc_rows_first(r, page), r->pages[page].n};
    SC_TRY_ALLOC(sc_vec_push(a, to, p));
    to->rows += p.n;
    return NULL;
}

size_t sc_join_dir_bytes(const struct sc_join *j, uint64_t rows) {
    return j->n_searches ? rows * j->searches[0]->row_bytes : sc_hash_table_bytes(rows);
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

struct sc_error *sc_join_dir_init(struct sc_join_dir *d, struct sc_join *j, const struct sc_join_pages *pages, int64_t min, int64_t max) {
    const uint64_t span = (uint64_t)max - (uint64_t)min;
    const bool direct = min <= max && span < SC_MIN(pages->rows * DIRECT_SPREAD + DIRECT_VALUES_FREE, SC_HASH_ARRAY_MAX);
    bool fits;
    *d = (struct sc_join_dir){.table.mem = &j->node.mem, .is_large = pages->rows * j->layout->row_bytes > SC_SIZE(CACHED_JOIN_BYTES, 0)};
    sc_node_uses(&j->node, direct ? SC_ALGORITHM_ARRAY_LOOKUP : SC_ALGORITHM_HASH_TABLE);
    SC_TRY(sc_hash_table_reserve_pages(&d->table, pages->n));
    for (size_t i = 0; i < pages->n; i++) sc_hash_table_add_page(&d->table, pages->v[i].first);
    return direct ? sc_hash_table_use_array(&d->table, min, span + 1, true, &fits) : sc_hash_table_use_buckets(&d->table, pages->rows + pages->rows / 4, true, &fits);
}

void sc_join_dir_free(struct sc_join_dir *d, struct sc_account *mem) {
    sc_hash_table_free(&d->table);
    if (d->index) sc_mem_free(mem, d->index, d->index->bytes);
    sc_merge_free(d->merge);
    d->merge = NULL;
    d->index = NULL;
}

/* A null in a key that is not null-safe: never found. */
static bool never_found(const struct sc_join *j, const unsigned char *row) {
    for (uint32_t k = 0; k < j->n_keys; k++)
        if (j->has_null[k] && sc_row_null(&j->layout->cols[k], row) && !(j->null_safe && j->null_safe[k])) return true;
    return false;
}

static inline unsigned char *row_or_null(unsigned char *const *pages, uint32_t id) { return id ? sc_hash_row(pages, id) : NULL; }

static inline uint32_t exchange(uint32_t *slot, uint32_t id, bool shared) {
    if (shared) return __atomic_exchange_n(slot, id, __ATOMIC_RELAXED);
    const uint32_t old = *slot;
    *slot = id;
    return old;
}

static inline uint32_t *claim(struct sc_hash_table *t, uint64_t hash, uint32_t *skip, bool shared) {
    return shared ? sc_hash_table_claim_shared(t, sc_hash_tag(hash), skip) : sc_hash_table_claim(t, sc_hash_tag(hash), skip);
}

/* Gives an empty slot the ID. Returns what it had. */
static inline uint32_t occupy(uint32_t *slot, uint32_t id, bool shared) {
    uint32_t old = 0;
    if (shared) __atomic_compare_exchange_n(slot, &old, id, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED);
    else if (!(old = *slot)) *slot = id;
    return old;
}

/* In both, ids[i] is that of rows[i], and becomes that of the next row of its chain. */
static void insert_by_value(struct sc_hash_table *t, const struct sc_join *j, unsigned char *const *rows, uint32_t *ids, uint32_t n, bool shared) {
    uint32_t *slots[SC_HASH_BLOCK_ROWS];
    for (uint32_t i = 0; i < n; i++) slots[i] = sc_hash_table_slot(t, &j->layout->cols[0], rows[i]);
    for (uint32_t i = 0; i < n; i++) (void)__atomic_load_n((volatile uint32_t *)slots[i], __ATOMIC_RELAXED);
    for (uint32_t i = 0; i < n; i++) ids[i] = exchange(slots[i], ids[i], shared);
}

static void insert_by_hash(struct sc_hash_table *t, const struct sc_join *j, unsigned char *const *rows, uint32_t *ids, uint32_t n, bool shared) {
    uint64_t hash[SC_HASH_BLOCK_ROWS];
    uint32_t *slots[SC_HASH_BLOCK_ROWS], skip[SC_HASH_BLOCK_ROWS] = {0}, open[SC_HASH_BLOCK_ROWS], own[SC_HASH_BLOCK_ROWS], n_open = 0;
    unsigned char *met[SC_HASH_BLOCK_ROWS];
    if (!n) return;
    for (uint32_t i = 0; i < n; i++) memcpy(&hash[i], rows[i], sizeof *hash);
    sc_hash_table_fetch(t, hash, n);
    for (uint32_t i = 0; i < n; i++) {
        slots[i] = claim(t, hash[i], &skip[i], shared);
        ids[i] = occupy(slots[i], own[i] = ids[i], shared);
        met[n_open] = sc_hash_row(t->pages, ids[i]);
        open[n_open] = i;
        n_open += ids[i] != 0;
    }
    sc_rows_fetch(j->layout, j->n_keys, met, n_open);
    for (uint32_t k = 0; k < n_open; k++) {
        const uint32_t i = open[k];
        while (ids[i] && !sc_rows_same(j->layout, j->n_keys, sc_hash_row(t->pages, ids[i]), rows[i])) {
            slots[i] = claim(t, hash[i], &skip[i], shared);
            ids[i] = occupy(slots[i], own[i], shared);
        }
        if (ids[i]) ids[i] = exchange(slots[i], own[i], shared);
    }
}

void sc_join_dir_insert(struct sc_join_dir *d, const struct sc_join *j, uint64_t page, uint32_t n, bool shared) {
    unsigned char *const *pages = d->table.pages, *rows[SC_HASH_BLOCK_ROWS];
    uint32_t ids[SC_HASH_BLOCK_ROWS], id = (uint32_t)(page + 1) << SC_HASH_OFFSET_BITS, chained = 0;
    while (n) {
        uint32_t k = 0;
        for (; n && k < SC_HASH_BLOCK_ROWS; n--, id += j->layout->row_bytes / 8) {
            ids[k] = id;
            rows[k] = sc_hash_row(pages, id);
            k += !never_found(j, rows[k]);
        }
        (sc_join_dir_is_direct(d) ? insert_by_value : insert_by_hash)(&d->table, j, rows, ids, k, shared);
        for (uint32_t i = 0; i < k; i++) {
            *(unsigned char **)(void *)rows[i] = row_or_null(pages, ids[i]);
            chained |= ids[i];
        }
    }
    if (chained) __atomic_store_n(&d->chained, true, __ATOMIC_RELAXED);
}

uint32_t sc_join_compare(const struct sc_join *j, const struct sc_vec *keys, const uint32_t *rows, unsigned char *const *heads, uint32_t n, bool *differs) {
    memset(differs, 0, n);
    for (uint32_t k = 0; k < j->n_keys; k++) sc_rows_compare(&j->layout->cols[k], j->has_null[k], &keys[k], rows, heads, n, differs);
    const bool *first = memchr(differs, true, n);
    return first ? (uint32_t)(first - differs) : n;
}

/* The chain of a row whose tag several keys have, or NULL. */
static unsigned char *look_further(const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *keys, uint32_t row) {
    uint64_t hash;
    for (uint32_t k = 0; k < j->n_keys; k++) sc_vec_hash(&keys[k], &row, 1, k > 0, &hash);
    for (uint32_t skip = 0;;) {
        const struct sc_tag_bucket *b = sc_hash_table_seek(&d->table, sc_hash_tag(hash), &skip);
        unsigned char *head = row_or_null(d->table.pages, b->ids[(skip - 1) % SC_HASH_SLOTS]);
        if (!head || sc_join_compare(j, keys, &row, &head, 1, &(bool){false})) return head;
    }
}

static uint32_t compare_heads(const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *keys, uint32_t *rows, unsigned char **heads, uint32_t n) {
    bool differs[SC_HASH_BLOCK_ROWS];
    uint32_t found = sc_join_compare(j, keys, rows, heads, n, differs);
    for (uint32_t i = found; i < n; i++) {
        rows[found] = rows[i];
        heads[found] = differs[i] ? look_further(d, j, keys, rows[i]) : heads[i];
        found += heads[found] != NULL;
    }
    return found;
}

uint32_t sc_join_dir_look(const struct sc_join_dir *d, const struct sc_join *j, const struct sc_vec *keys, const uint32_t *sel,
                          uint32_t n, uint32_t *rows, unsigned char **heads) {
    unsigned char *const *pages = d->table.pages;
    const bool direct = sc_join_dir_is_direct(d);
    uint64_t hash[SC_HASH_BLOCK_ROWS];
    uint32_t ids[SC_HASH_BLOCK_ROWS], found = 0;
    for (uint32_t k = 0; k < j->n_keys && !direct; k++) sc_vec_hash(&keys[k], sel, n, k > 0, hash);
    sc_hash_table_find(&d->table, keys, sel, hash, n, ids);
    for (uint32_t i = 0; i < n; i++) {
        rows[found] = sel[i];
        heads[found] = sc_hash_row(pages, ids[i]);
        found += ids[i] != 0;
    }
    if (d->is_large && (!direct || j->out.n_right || j->early.n_right)) sc_rows_fetch(j->layout, j->layout->n, heads, found);
    return direct ? found : compare_heads(d, j, keys, rows, heads, found);
}
