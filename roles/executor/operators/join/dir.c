/* The directory of a join's build rows: see join.h. */
#include <math.h>

#include "base/rand.h"
#include "roles/common/column/sizes.h"
#include "base/vec.h"
#include "merge.h"
#include "radix.h"
#include "search.h"

#define DIRECT_VALUES_FREE ((uint64_t)1 << 16)
#define NO_SLOT 1u /* no row has this ID */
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
    sc_join_radix_free(d);
    sc_hash_table_free(&d->table);
    if (d->index) sc_mem_free(mem, d->index, d->index->bytes);
    sc_merge_free(d->merge);
    d->merge = NULL;
    d->index = NULL;
}

static inline unsigned char *row_or_null(unsigned char *const *pages, uint32_t id) { return id ? sc_hash_row(pages, id) : NULL; }

static inline uint32_t exchange(uint32_t *slot, uint32_t id, bool shared) {
    if (shared) return __atomic_exchange_n(slot, id, __ATOMIC_RELAXED);
    const uint32_t old = *slot;
    *slot = id;
    return old;
}

/* NULL: it might lie in the bucket `end` or beyond. */
static inline uint32_t *claim(struct sc_hash_table *t, uint32_t tag, uint32_t *skip, uint64_t end, bool shared) {
    if (shared) return sc_hash_table_claim_shared(t, tag, skip);
    const uint64_t at = sc_hash_home(t->n, tag) + *skip / SC_HASH_SLOTS;
    while (end != SC_JOIN_ANY_BUCKET && at < end && t->buckets[end - 1].tags[SC_HASH_SLOTS - 1]) end--;
    return at < end ? sc_hash_table_claim(t, tag, skip) : NULL;
}

/* Gives an empty slot the ID. Returns what it had, or NO_SLOT. */
static inline uint32_t occupy(uint32_t *slot, uint32_t id, bool shared) {
    uint32_t old = 0;
    if (!slot) return NO_SLOT;
    if (shared) __atomic_compare_exchange_n(slot, &old, id, false, __ATOMIC_RELAXED, __ATOMIC_RELAXED);
    else if (!(old = *slot)) *slot = id;
    return old;
}

/* In both, next[i] becomes the ID of the next row of the chain of entry i. */
static void insert_by_value(struct sc_hash_table *t, const struct sc_join *j, const struct sc_join_entry *entries, uint32_t *next, uint32_t n, bool shared) {
    uint32_t *slots[SC_HASH_BLOCK_ROWS];
    for (uint32_t i = 0; i < n; i++) slots[i] = sc_hash_table_slot(t, &j->layout->cols[0], sc_hash_row(t->pages, entries[i].id));
    for (uint32_t i = 0; i < n; i++) sc_touch(slots[i]);
    for (uint32_t i = 0; i < n; i++) next[i] = exchange(slots[i], entries[i].id, shared);
}

static void insert_by_hash(struct sc_hash_table *t, const struct sc_join *j, const struct sc_join_entry *entries, uint32_t *next, uint32_t n, uint64_t end,
                           bool shared) {
    uint32_t *slots[SC_HASH_BLOCK_ROWS], skip[SC_HASH_BLOCK_ROWS] = {0}, open[SC_HASH_BLOCK_ROWS], n_open = 0;
    unsigned char *pairs[2 * SC_HASH_BLOCK_ROWS];
    for (uint32_t i = 0; i < n && end == SC_JOIN_ANY_BUCKET; i++) sc_touch(&t->buckets[sc_hash_home(t->n, entries[i].tag)]);
    for (uint32_t i = 0; i < n; i++) {
        slots[i] = claim(t, entries[i].tag, &skip[i], end, shared);
        next[i] = occupy(slots[i], entries[i].id, shared);
        open[n_open] = i;
        n_open += next[i] > NO_SLOT;
    }
    for (size_t k = 0; k < n_open; k++) {
        pairs[2 * k] = sc_hash_row(t->pages, next[open[k]]);
        pairs[2 * k + 1] = sc_hash_row(t->pages, entries[open[k]].id);
    }
    if (n_open) sc_rows_fetch(j->layout, j->n_keys, pairs, 2 * n_open);
    for (size_t k = 0; k < n_open; k++) {
        const uint32_t i = open[k];
        while (next[i] > NO_SLOT && !sc_rows_same(j->layout, j->n_keys, sc_hash_row(t->pages, next[i]), pairs[2 * k + 1])) {
            slots[i] = claim(t, entries[i].tag, &skip[i], end, shared);
            next[i] = occupy(slots[i], entries[i].id, shared);
        }
        if (next[i] > NO_SLOT) next[i] = exchange(slots[i], entries[i].id, shared);
    }
}

uint32_t sc_join_dir_entries(const struct sc_join_dir *d, const struct sc_join *j, uint64_t page, uint32_t from, uint32_t end, struct sc_join_entry *ret) {
    const uint32_t row_bytes = j->layout->row_bytes;
    uint32_t id = ((uint32_t)(page + 1) << SC_HASH_OFFSET_BITS) + from * (row_bytes / 8), n = 0;
    unsigned char *row = sc_hash_row(d->table.pages, id);
    for (uint32_t left = SC_MIN(end - from, SC_HASH_BLOCK_ROWS); left; left--, id += row_bytes / 8, row += row_bytes) {
        ret[n] = (struct sc_join_entry){sc_hash_tag(sc_join_hash(row)), id};
        n += !sc_join_is_never_found(j, row);
        *(unsigned char **)(void *)row = NULL;
    }
    return n;
}

uint32_t sc_join_dir_add(struct sc_join_dir *d, const struct sc_join *j, struct sc_join_entry *entries, uint32_t n, uint64_t end, bool shared) {
    unsigned char *const *pages = d->table.pages;
    uint32_t next[SC_HASH_BLOCK_ROWS], others[SC_HASH_BLOCK_ROWS], n_others = 0, left = 0;
    if (sc_join_dir_is_direct(d)) insert_by_value(&d->table, j, entries, next, n, shared);
    else insert_by_hash(&d->table, j, entries, next, n, end, shared);
    for (uint32_t i = 0; i < n; i++) {
        others[n_others] = i;
        n_others += next[i] != 0;
    }
    for (const uint32_t *i = others; i < others + n_others; i++) {
        if (next[*i] == NO_SLOT) entries[left++] = entries[*i];
        else *(unsigned char **)(void *)sc_hash_row(pages, entries[*i].id) = sc_hash_row(pages, next[*i]);
    }
    if (n_others > left && !__atomic_load_n(&d->chained, __ATOMIC_RELAXED)) __atomic_store_n(&d->chained, true, __ATOMIC_RELAXED);
    return left;
}

void sc_join_dir_insert(struct sc_join_dir *d, const struct sc_join *j, uint64_t page, uint32_t n, bool shared) {
    struct sc_join_entry entries[SC_HASH_BLOCK_ROWS];
    for (uint32_t from = 0; from < n; from += SC_HASH_BLOCK_ROWS)
        sc_join_dir_add(d, j, entries, sc_join_dir_entries(d, j, page, from, n, entries), SC_JOIN_ANY_BUCKET, shared);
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
