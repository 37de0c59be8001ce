#include "groups.h"

#include "roles/common/column/sizes.h"

#define BLOCK SC_HASH_BLOCK_ROWS
#define TIGHT_PAGES 16           /* left to others before a table gives up growing */
#define ARRAY_VALUES_FREE 32768u /* always worth an array */
#define ARRAY_VALUES_A_GROUP 8u
#define FAST_GROWTH_GROUPS 32768u /* up to which buckets grow fourfold */
#define FAR ((int64_t)1 << 61)    /* differences of smaller numbers do not overflow */

/* Keys that are looked up together. */
struct block {
    const struct sc_vec *keys;
    const uint32_t *sel;
    uint32_t n;
    unsigned char **out;
    const uint64_t *hash; /* of all n; NULL: not known */
    uint64_t own_hash[BLOCK];
    uint32_t open[BLOCK], n_open; /* those whose group is not known */
    uint32_t met[BLOCK], n_met;   /* those whose row in `out` may have other keys */
    uint32_t skip[BLOCK];         /* for sc_hash_table_claim */
};

struct sc_error *sc_groups_init(struct sc_groups *g, const struct sc_layout *l, uint32_t n_keys, const void *fresh,
                                uint32_t fresh_bytes, struct sc_account *mem) {
    *g = (struct sc_groups){.n_keys = n_keys, .fresh = fresh, .fresh_bytes = fresh_bytes, .table.mem = mem};
    g->listed = true;
    g->last = INT64_MIN;
    return sc_rows_init(&g->rows, l, mem, true);
}

void sc_groups_free(struct sc_groups *g) {
    sc_hash_table_free(&g->table);
    sc_rows_free(&g->rows);
    *g = (struct sc_groups){0};
}

struct sc_error *sc_groups_expect(struct sc_groups *g, uint64_t n) {
    bool fits;
    SC_TRY(sc_hash_table_reserve_pages(&g->table, 1));
    return n ? sc_hash_table_use_buckets(&g->table, n + n / 4 + BLOCK, false, &fits) : NULL;
}

/* ---- making slots ---- */

static uint32_t id_of(uint32_t page, size_t offset) {
    return (page + 1) << SC_HASH_OFFSET_BITS | (uint32_t)(offset / 8);
}

static struct sc_error *note_pages(struct sc_groups *g) {
    struct sc_hash_table *t = &g->table;
    SC_TRY(sc_hash_table_reserve_pages(t, g->rows.n_pages - t->n_pages));
    while (t->n_pages < g->rows.n_pages)
        sc_hash_table_add_page(t, sc_rows_first(&g->rows, (uint32_t)t->n_pages));
    return NULL;
}

struct range {
    int64_t min, max;
};

static bool widen(struct range *r, int64_t value, uint64_t most) {
    r->min = SC_MIN(r->min, value);
    r->max = SC_MAX(r->max, value);
    return r->min > -FAR && r->max < FAR && (uint64_t)(r->max - r->min) < most;
}

static bool widen_by_block(struct range *r, const struct block *b, uint32_t k, uint64_t most) {
    const struct sc_vec *key = &b->keys[k];
    for (uint32_t i = 0; i < b->n_open; i++) {
        const uint32_t row = b->sel[b->open[i]];
        if (!sc_vec_is_null(key, row) &&
            !widen(r, (int64_t)sc_int_at(sc_vec_values(key), key->phys, sc_vec_index(key, row)), most))
            return false;
    }
    return true;
}

/* Do the values of key k, in all groups and the open rows, suit an array? */
static bool is_dense(const struct sc_groups *g, const struct block *b, uint32_t k, struct range *ret) {
    const struct sc_rowcol *c = &g->rows.layout->cols[k];
    const uint64_t most = SC_MIN(SC_MAX(g->n * ARRAY_VALUES_A_GROUP, ARRAY_VALUES_FREE), SC_HASH_ARRAY_MAX / 2);
    *ret = (struct range){INT64_MAX, INT64_MIN};
    if (!sc_rowcol_is_integer(c) || !widen_by_block(ret, b, k, most))
        return false;
    for (uint32_t page = 0; page < g->rows.n_pages; page++) {
        const unsigned char *row = sc_rows_first(&g->rows, page);
        for (uint32_t left = g->rows.pages[page].n; left; left--, row += g->rows.layout->row_bytes)
            if (!sc_row_null(c, row) && !widen(ret, sc_row_integer(c, row), most))
                return false;
    }
    return ret->min <= ret->max;
}

/* False: two groups share a value. */
static bool fill_array(struct sc_groups *g) {
    const struct sc_layout *l = g->rows.layout;
    uint32_t shared = 0;
    for (uint32_t page = 0; page < g->rows.n_pages && !shared; page++) {
        for (size_t at = 0; at < (size_t)g->rows.pages[page].n * l->row_bytes; at += l->row_bytes) {
            uint32_t *slot = sc_hash_table_slot(&g->table, &l->cols[g->array_key], sc_rows_first(&g->rows, page) + at);
            shared |= *slot;
            *slot = id_of(page, at);
        }
    }
    return !shared;
}

static void fill_buckets(struct sc_groups *g, uint32_t page) {
    struct sc_hash_table *t = &g->table;
    const size_t row_bytes = g->rows.layout->row_bytes;
    uint64_t hash[BLOCK];
    for (uint32_t from = 0; from < g->rows.pages[page].n; from += BLOCK) {
        const uint32_t n = SC_MIN(g->rows.pages[page].n - from, BLOCK);
        for (uint32_t i = 0; i < n; i++)
            hash[i] = sc_group_hash(sc_rows_first(&g->rows, page) + (from + i) * row_bytes);
        sc_hash_table_fetch(t, hash, n);
        for (uint32_t i = 0; i < n; i++) {
            uint32_t skip = 0, *slot;
            do
                slot = sc_hash_table_claim(t, sc_hash_tag(hash[i]), &skip);
            while (*slot);
            *slot = id_of(page, (from + i) * row_bytes);
        }
    }
}

static struct sc_error *try_array(struct sc_groups *g, const struct block *b, bool *ret) {
    struct range r;
    *ret = false;
    for (uint32_t k = g->shared_keys; k < g->n_keys && !*ret; k++) {
        if (!is_dense(g, b, k, &r))
            continue;
        const int64_t span = r.max - r.min + 1; /* with room on both sides, more where keys usually go */
        SC_TRY(sc_hash_table_use_array(&g->table, r.min - span / 8, (uint64_t)(span + span / 2), false, ret));
        if (!*ret)
            return NULL;
        g->array_key = k;
        *ret = fill_array(g);
        g->shared_keys = *ret ? g->shared_keys : k + 1;
    }
    return NULL;
}

static bool has_room(const struct sc_groups *g, const struct block *b) {
    const struct sc_hash_table *t = &g->table;
    if (t->mode != SC_HASH_ARRAY)
        return t->mode == SC_HASH_BUCKETS && g->n + b->n_open <= sc_hash_table_capacity(t);
    struct range r = {t->min, t->min + (int64_t)t->n - 1};
    return g->array_key >= g->shared_keys && widen_by_block(&r, b, g->array_key, t->n);
}

/* New slots for all groups and the open rows. *ret = false: the memory limit does not allow it. */
static struct sc_error *grow(struct sc_groups *g, const struct block *b, bool *ret) {
    struct sc_hash_table *t = &g->table;
    const uint64_t n = g->n + b->n_open;
    SC_TRY(note_pages(g));
    SC_TRY(try_array(g, b, ret));
    if (*ret)
        return NULL;
    const bool had_buckets = t->mode == SC_HASH_BUCKETS;
    if (!had_buckets)
        sc_hash_table_free_slots(t);
    const uint64_t keys = SC_MAX(n * (n <= FAST_GROWTH_GROUPS ? 4 : 2), SC_SIZE(GROUP_KEYS, 0));
    SC_TRY(sc_hash_table_use_buckets(t, keys, !g->n || g->must_grow, ret));
    for (uint32_t page = 0; *ret && !had_buckets && page < g->rows.n_pages; page++) {
        SC_TRY(sc_cancel_check(g->cancel));
        fill_buckets(g, page);
    }
    return NULL;
}

/* ---- new groups ---- */

/* Would the page that n more groups may need take what others need? A small table may always grow. */
static bool is_tight(const struct sc_groups *g, uint32_t n) {
    const struct sc_rows *r = &g->rows;
    if (r->n_pages < 2 || r->pages[r->n_pages - 1].n + n <= r->per_page || g->must_grow)
        return false;
    return r->n_pages >= SC_HASH_PAGES_MAX || sc_mem_available(r->mem->pool) < TIGHT_PAGES * SC_PAGE_BYTES;
}

static void hash_keys(const struct sc_groups *g, const struct sc_vec *keys, const uint32_t *sel, uint32_t n,
                      uint64_t *hash) {
    if (!g->n_keys)
        memset(hash, 0, n * sizeof *hash);
    for (uint32_t c = 0; c < g->n_keys; c++)
        sc_vec_hash(&keys[c], sel, n, c > 0, hash);
}

/* Makes groups of the next n rows of the page, which are `rows`, with the keys of the rows `sel`. */
static struct sc_error *add_groups(struct sc_groups *g, const struct sc_vec *keys, const uint32_t *sel,
                                   const uint64_t *hash, unsigned char *const *rows, uint32_t n) {
    const uint32_t tail = g->rows.layout->tail, fresh_bytes = g->fresh_bytes;
    const void *fresh = g->fresh;
    sc_rows_commit(&g->rows, n);
    for (uint32_t i = 0; i < n; i++) {
        *(uint64_t *)(void *)rows[i] = hash[i];
        g->parts[sc_group_part(hash[i])]++;
        if (fresh_bytes)
            sc_row_copy(rows[i] + tail, fresh, fresh_bytes);
    }
    for (uint32_t c = 0; c < g->n_keys; c++)
        SC_TRY(sc_rows_put(&g->rows, c, &keys[c], sel, n, rows));
    g->n += n;
    return NULL;
}

struct sc_error *sc_groups_append(struct sc_groups *g, const struct sc_vec *keys, const uint32_t *sel, uint32_t n,
                                  unsigned char **out, uint32_t *ret_done) {
    uint64_t hash[BLOCK];
    uint32_t done = 0, fit;
    for (; done < n && !is_tight(g, 1); done += fit) {
        unsigned char *room;
        SC_TRY(sc_rows_room(&g->rows, &room, &fit));
        fit = SC_MIN(SC_MIN(fit, n - done), BLOCK);
        for (uint32_t i = 0; i < fit; i++, room += g->rows.layout->row_bytes)
            out[done + i] = room;
        hash_keys(g, keys, sel + done, fit, hash);
        SC_TRY(add_groups(g, keys, sel + done, hash, out + done, fit));
    }
    *ret_done = done;
    return NULL;
}

/* ---- finding groups ---- */

static void need_hashes(const struct sc_groups *g, struct block *b) {
    if (b->hash)
        return;
    hash_keys(g, b->keys, b->sel, b->n, b->own_hash);
    b->hash = b->own_hash;
}

/* Sets differs[i] where the keys of row sel[i] are not those of rows[i], which was found by them. */
static void compare(const struct sc_groups *g, const struct sc_vec *keys, const uint32_t *sel,
                    unsigned char *const *rows, uint32_t n, bool *differs) {
    for (uint32_t c = 0; c < g->n_keys; c++)
        if (g->table.mode != SC_HASH_ARRAY || c != g->array_key)
            sc_rows_compare(&g->rows.layout->cols[c], g->rows.has_null[c], &keys[c], sel, rows, n, differs);
}

/* Those that have met another key are open again. */
static void compare_met(struct sc_groups *g, struct block *b) {
    unsigned char *rows[BLOCK];
    uint32_t sel[BLOCK];
    bool differs[BLOCK] = {0};
    for (uint32_t k = 0; k < b->n_met; k++) {
        rows[k] = b->out[b->met[k]];
        sel[k] = b->sel[b->met[k]];
    }
    if (b->n_met && sc_rows_are_many(&g->rows))
        sc_rows_fetch(g->rows.layout, g->n_keys, rows, b->n_met);
    if (b->n_met)
        compare(g, b->keys, sel, rows, b->n_met, differs);
    for (uint32_t k = 0; k < b->n_met; k++) {
        b->open[b->n_open] = b->met[k];
        b->n_open += differs[k];
    }
    if (b->n_open && g->table.mode == SC_HASH_ARRAY)
        g->shared_keys = g->array_key + 1;
    b->n_met = 0;
}

static void look_up(struct sc_groups *g, struct block *b) {
    const struct sc_hash_table *t = &g->table;
    unsigned char *const *pages = t->pages, **out = b->out;
    const uint32_t n = b->n;
    uint32_t ids[BLOCK], n_open = 0;
    bool is_open[BLOCK];
    if (t->mode == SC_HASH_BUCKETS)
        need_hashes(g, b);
    if (t->mode == SC_HASH_NONE || (t->mode == SC_HASH_BUCKETS && g->finds_few)) {
        sc_hash_table_fetch(t, b->hash, n);
        for (uint32_t i = 0; i < n; i++)
            b->open[i] = i;
        b->n_open = n;
        return;
    }
    sc_hash_table_find(t, g->n_keys ? &b->keys[g->array_key] : NULL, b->sel, b->hash, n, ids);
    for (size_t i = 0; i < n; i++) {
        out[i] = sc_hash_row(pages, ids[i]);
        is_open[i] = !ids[i];
    }
    if (sc_rows_are_many(&g->rows))
        sc_rows_fetch(g->rows.layout, g->n_keys, out, n);
    compare(g, b->keys, b->sel, out, n, is_open);
    if (!memchr(is_open, true, n))
        return;
    for (uint32_t i = 0; i < n; i++) {
        b->open[n_open] = i;
        n_open += is_open[i];
    }
    b->n_open = n_open;
}

static uint32_t *array_slot(struct sc_hash_table *t, const struct sc_vec *key, uint32_t row) {
    if (sc_vec_is_null(key, row))
        return &t->array[t->n + 1];
    return &t->array[(int64_t)sc_int_at(sc_vec_values(key), key->phys, sc_vec_index(key, row)) - t->min];
}

/* Gives each of n open rows a slot: one that it has met, or an empty one, for the next ID from `id` on. Returns how
 * many got such a one; they are in `fresh`. */
static inline __attribute__((always_inline)) uint32_t claim(const struct sc_groups *g, struct block *b, bool is_array,
                                                            const uint32_t *open, uint32_t n, uint32_t id,
                                                            uint32_t *restrict fresh) {
    struct sc_hash_table table = g->table; /* in registers */
    const uint32_t id_step = g->rows.layout->row_bytes / 8;
    const uint64_t *hash = b->hash;
    unsigned char **out = b->out;
    uint32_t *met = b->met + b->n_met, n_fresh = 0;
    for (uint32_t k = 0; k < n; k++) {
        const uint32_t i = open[k];
        uint32_t *slot = is_array ? array_slot(&table, &b->keys[g->array_key], b->sel[i])
                                  : sc_hash_table_claim(&table, sc_hash_tag(hash[i]), &b->skip[i]);
        const uint32_t is_new = -(uint32_t) !*slot;
        *slot |= id & is_new;
        out[i] = sc_hash_row(table.pages, *slot);
        id += id_step & is_new;
        fresh[n_fresh] = met[k - n_fresh] = i;
        n_fresh -= is_new;
    }
    b->n_met += n - n_fresh;
    return n_fresh;
}

static struct sc_error *claim_slots(struct sc_groups *g, struct block *b) {
    unsigned char *rows[BLOCK], *room;
    uint64_t hash[BLOCK];
    uint32_t sel[BLOCK], fit;
    for (uint32_t from = 0; from < b->n_open; from += fit) {
        SC_TRY(sc_rows_room(&g->rows, &room, &fit));
        SC_TRY(note_pages(g));
        fit = SC_MIN(fit, b->n_open - from);
        const uint32_t id = id_of(g->rows.open_page, (size_t)(room - sc_rows_first(&g->rows, g->rows.open_page)));
        const uint32_t n = g->table.mode == SC_HASH_ARRAY ? claim(g, b, true, b->open + from, fit, id, sel)
                                                          : claim(g, b, false, b->open + from, fit, id, sel);
        for (uint32_t k = 0; k < n; k++) {
            rows[k] = b->out[sel[k]];
            hash[k] = b->hash ? b->hash[sel[k]] : 0;
            sel[k] = b->sel[sel[k]];
        }
        if (!b->hash)
            hash_keys(g, b->keys, sel, n, hash);
        if (n)
            SC_TRY(add_groups(g, b->keys, sel, hash, rows, n));
    }
    b->n_open = 0;
    return NULL;
}

/* *ret = false: memory is tight. Some of the block's groups may have been made all the same. */
static struct sc_error *find_block(struct sc_groups *g, struct block *b, bool *ret) {
    const uint64_t old = g->n;
    look_up(g, b);
    *ret = !b->n_open || !is_tight(g, b->n_open);
    for (bool restarts = true; b->n_open && *ret; restarts = false) {
        if (!has_room(g, b)) {
            SC_TRY(grow(g, b, ret));
            restarts = true;
        }
        if (!*ret)
            break;
        if (g->table.mode == SC_HASH_BUCKETS)
            need_hashes(g, b);
        if (restarts)
            memset(b->skip, 0, b->n * sizeof *b->skip);
        SC_TRY(claim_slots(g, b));
        compare_met(g, b);
    }
    g->finds_few = (g->n - old) * 2 > b->n;
    return NULL;
}

struct sc_error *sc_groups_find(struct sc_groups *g, const struct sc_vec *keys, const uint64_t *hash,
                                const uint32_t *sel, uint32_t n, unsigned char **out, uint32_t *ret_done) {
    struct block b;
    uint32_t numbers[BLOCK];
    bool fits = true;
    g->listed = false;
    for (*ret_done = 0; *ret_done < n && fits; *ret_done += fits ? b.n : 0) {
        const uint32_t from = *ret_done;
        b.n = SC_MIN(SC_MIN(n - from, BLOCK), g->rows.per_page);
        for (uint32_t i = 0; !sel && i < b.n; i++)
            numbers[i] = from + i;
        b.keys = keys;
        b.sel = sel ? sel + from : numbers;
        b.hash = hash ? hash + from : NULL;
        b.out = out + from;
        b.n_open = b.n_met = 0;
        SC_TRY(find_block(g, &b, &fits));
    }
    return NULL;
}

/* ---- adopting rows ---- */

struct sc_error *sc_groups_begin_adopting(struct sc_groups *g, uint64_t n) {
    bool fits;
    g->table.is_of_rows = true;
    SC_TRY(sc_hash_table_reserve_pages(&g->table, n));
    return sc_hash_table_use_buckets(&g->table, n + n / 2, true, &fits);
}

/* The row itself if it gets an empty slot, or else one with its tag. */
static inline unsigned char *adopt_row(struct sc_hash_table *t, unsigned char *row, uint32_t *skip) {
    uint32_t *slot = sc_hash_table_claim(t, sc_hash_tag(sc_group_hash(row)), skip);
    const bool is_new = !*slot;
    t->pages[t->n_pages + 1] = row;
    t->n_pages += is_new;
    *slot |= (uint32_t)t->n_pages & -(uint32_t)is_new;
    return t->pages[*slot];
}

static void adopt_block(struct sc_groups *g, unsigned char *const *from, uint32_t n, unsigned char **out) {
    const struct sc_layout *l = g->rows.layout;
    struct sc_hash_table table = g->table; /* in registers */
    unsigned char *pairs[2 * BLOCK];
    uint64_t hash[BLOCK];
    uint32_t met[BLOCK], skip[BLOCK] = {0}, n_met = 0;
    sc_rows_fetch(l, 0, from, n);
    for (uint32_t i = 0; i < n; i++)
        hash[i] = sc_group_hash(from[i]);
    sc_hash_table_fetch(&table, hash, n);
    for (uint32_t i = 0; i < n; i++) {
        pairs[2 * (size_t)n_met] = from[i];
        pairs[2 * (size_t)n_met + 1] = out[i] = adopt_row(&table, from[i], &skip[i]);
        met[n_met] = i;
        n_met += out[i] != from[i];
    }
    sc_rows_fetch(l, g->n_keys, pairs, 2 * n_met);
    for (uint32_t k = 0; k < n_met; k++)
        for (const uint32_t i = met[k]; out[i] != from[i] && !sc_rows_same(l, g->n_keys, out[i], from[i]);)
            out[i] = adopt_row(&table, from[i], &skip[i]);
    g->n = g->table.n_pages = table.n_pages;
}

void sc_groups_adopt(struct sc_groups *g, unsigned char *const *from, uint32_t n, unsigned char **out) {
    for (uint32_t at = 0; at < n; at += BLOCK)
        adopt_block(g, from + at, SC_MIN(n - at, BLOCK), out + at);
}
