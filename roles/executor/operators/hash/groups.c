#include "groups.h"

#include "roles/common/column/sizes.h"

#define PTR_BITS 48
#define PTR_MASK (((uint64_t)1 << PTR_BITS) - 1)
#define PREFETCH_BYTES ((size_t)512 << 10) /* larger tables are not in the core's cache */
#define TIGHT_PAGES 16 /* left to others before a table gives up growing */

static unsigned char *slot_row(uint64_t slot) { return (unsigned char *)(uintptr_t)(slot & PTR_MASK); }
static uint64_t slot_make(uint64_t hash, const unsigned char *row) { return (hash & ~PTR_MASK) | (uint64_t)(uintptr_t)row; }

struct sc_error *sc_groups_work_init(struct sc_groups_work *w, struct sc_arena *mem, uint32_t cap) {
    *w = (struct sc_groups_work){.cap = cap};
    SC_TRY_ALLOC(w->ident = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(w->open = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(w->same = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(w->miss = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(w->fresh = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(w->fresh_rows = SC_NEW_N(mem, unsigned char *, cap));
    SC_TRY_ALLOC(w->at = SC_NEW_N(mem, uint64_t, cap));
    for (uint32_t i = 0; i < cap; i++) w->ident[i] = i;
    return NULL;
}

struct sc_error *sc_groups_init(struct sc_groups *g, const struct sc_layout *l, uint32_t n_keys, const void *fresh,
                                uint32_t fresh_bytes, struct sc_account *mem) {
    *g = (struct sc_groups){.n_keys = n_keys, .fresh = fresh, .fresh_bytes = fresh_bytes, .listed = true, .last = INT64_MIN};
    return sc_rows_init(&g->rows, l, mem, true);
}

void sc_groups_free(struct sc_groups *g) {
    if (g->slots) sc_mem_free(g->rows.mem, g->slots, g->cap * sizeof *g->slots);
    sc_rows_free(&g->rows);
    *g = (struct sc_groups){0};
}

/* Is this slot's row one with the same hash? */
static bool is_twin(uint64_t slot, uint64_t hash) { return !((slot ^ hash) >> PTR_BITS) && sc_group_hash(slot_row(slot)) == hash; }

/* The rows of a page into new slots. Their keys differ, unless the table is loose: then only the last one with a hash gets a slot, since
 * thousands of equal keys would make every look-up near them long; and it is the last so that what comes later is merged later. */
static void reinsert(const struct sc_rows *r, bool loose, uint32_t page, uint64_t *slots, uint64_t mask) {
    enum { AHEAD = 32 };
    uint32_t row_bytes = r->layout->row_bytes, n = r->pages[page].n;
    const unsigned char *row = sc_rows_first(r, page);
    for (uint32_t i = 0; i < n; i++, row += row_bytes) {
        if (i + AHEAD < n) __builtin_prefetch(&slots[sc_group_hash(row + (size_t)AHEAD * row_bytes) & mask], 1);
        uint64_t hash = sc_group_hash(row), to = hash & mask;
        while (slots[to] && !(loose && is_twin(slots[to], hash))) to = (to + 1) & mask;
        slots[to] = slot_make(hash, row);
    }
}

struct sc_error *sc_groups_reserve(struct sc_groups *g, uint64_t n, bool *ret) {
    uint64_t cap = g->cap ? g->cap : SC_SIZE(GROUP_SLOTS, 0);
    *ret = true;
    while (cap < n * 2) cap *= 2;
    if (cap == g->cap) return NULL;
    if (g->cap && cap < g->cap * 4 && cap <= (uint64_t)1 << 16) cap = g->cap * 4; /* few steps on the way up */
    void *p;
    SC_TRY(g->n && !g->must_grow ? sc_mem_try_alloc(g->rows.mem, cap * sizeof *g->slots, &p)
                                 : sc_mem_alloc(g->rows.mem, cap * sizeof *g->slots, &p));
    if (!p) {
        *ret = false;
        return NULL;
    }
    uint64_t *slots = p;
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < g->rows.n_pages && g->n && !e; i++) {
        reinsert(&g->rows, g->loose, i, slots, cap - 1);
        e = sc_cancel_check(g->cancel);
    }
    if (e) {
        sc_mem_free(g->rows.mem, slots, cap * sizeof *slots);
        return e;
    }
    if (g->slots) sc_mem_free(g->rows.mem, g->slots, g->cap * sizeof *g->slots);
    g->slots = slots;
    g->cap = cap;
    return NULL;
}

void sc_groups_loosen(struct sc_groups *g) {
    if (g->slots) sc_mem_free(g->rows.mem, g->slots, g->cap * sizeof *g->slots);
    g->slots = NULL;
    g->cap = 0;
    g->loose = true;
}

/* For every i of open: its slot's row when the top of the hash fits (to w->same), or a claimed empty slot (to w->fresh) for the
 * row from[i], or for the next one from `room` on. */
static void probe(struct sc_groups *g, struct sc_groups_work *w, const uint64_t *hash, uint32_t n_open, unsigned char *room,
                  uint32_t row_bytes, unsigned char *const *from, unsigned char **out, uint32_t *n_same, uint32_t *n_fresh) {
    uint64_t *slots = g->slots, mask = g->cap - 1;
    uint32_t same = 0, fresh = *n_fresh;
    if (g->cap * sizeof *slots > PREFETCH_BYTES)
        for (uint32_t k = 0; k < n_open; k++) __builtin_prefetch(&slots[w->at[w->open[k]]]);
    for (uint32_t k = 0; k < n_open; k++) {
        uint32_t i = w->open[k];
        uint64_t at = w->at[i], h = hash[i], slot;
        while ((slot = slots[at]) && (slot ^ h) >> PTR_BITS) at = (at + 1) & mask;
        w->at[i] = at;
        if (slot) {
            out[i] = slot_row(slot);
            w->same[same++] = i;
        } else {
            out[i] = from ? from[i] : room + (size_t)fresh * row_bytes;
            slots[at] = slot_make(h, out[i]);
            w->fresh[fresh++] = i;
        }
    }
    *n_same = same;
    *n_fresh = fresh;
}

/* Compares keys; those that differ are open again, one slot further. */
static uint32_t compare(const struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const bool *has_null,
                        const uint32_t *rows, unsigned char *const *out, uint32_t n) {
    const struct sc_layout *l = g->rows.layout;
    uint32_t open = 0, missed;
    if (g->cap * sizeof *g->slots > PREFETCH_BYTES)
        for (uint32_t k = 0; k < n; k++) __builtin_prefetch(out[w->same[k]]);
    for (uint32_t c = 0; c < g->n_keys && n; c++) {
        n = sc_rows_match(&l->cols[c], has_null[c], &keys[c], rows, out, w->same, n, w->miss, &missed);
        for (uint32_t k = 0; k < missed; k++) {
            uint32_t i = w->miss[k];
            w->at[i] = (w->at[i] + 1) & (g->cap - 1);
            w->open[open++] = i;
        }
    }
    return open;
}

/* Writes hash and keys of the rows claimed since `from`. */
static struct sc_error *write_fresh(struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const uint64_t *hash,
                                    const uint32_t *rows, unsigned char *const *out, uint32_t n) {
    const struct sc_layout *l = g->rows.layout;
    sc_rows_commit(&g->rows, n);
    for (uint32_t k = 0; k < n; k++) {
        uint32_t i = w->fresh[k];
        w->fresh_rows[k] = out[i];
        *(uint64_t *)(void *)out[i] = hash[i];
        g->parts[sc_group_part(hash[i])]++;
        memcpy(out[i] + l->tail, g->fresh, g->fresh_bytes);
        w->fresh[k] = rows[i];
    }
    for (uint32_t c = 0; c < g->n_keys; c++) SC_TRY(sc_rows_put(&g->rows, c, &keys[c], w->fresh, n, w->fresh_rows));
    g->n += n;
    return NULL;
}

/* Would another page take what others need? A small table may always grow. */
static bool is_tight(const struct sc_groups *g) {
    const struct sc_rows *r = &g->rows;
    bool full = !r->n_pages || r->pages[r->n_pages - 1].n == r->per_page;
    return full && r->n_pages > 1 && !g->must_grow && sc_mem_available(r->mem->pool) < TIGHT_PAGES * SC_PAGE_BYTES;
}

struct sc_error *sc_groups_append(struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const uint64_t *hash,
                                  const uint32_t *sel, uint32_t n, unsigned char **out, uint32_t *ret_done) {
    uint32_t done = 0, fit;
    for (; done < n && !is_tight(g); done += fit) {
        unsigned char *room;
        SC_TRY(sc_rows_room(&g->rows, &room, &fit));
        fit = SC_MIN(fit, n - done);
        for (uint32_t i = 0; i < fit; i++, room += g->rows.layout->row_bytes) {
            out[done + i] = room;
            w->fresh[i] = i;
        }
        SC_TRY(write_fresh(g, w, keys, hash + done, sel + done, out + done, fit));
    }
    *ret_done = done;
    return NULL;
}

struct sc_error *sc_groups_find(struct sc_groups *g, struct sc_groups_work *w, const struct sc_vec *keys, const uint64_t *hash,
                                const uint32_t *sel, uint32_t n, unsigned char **out, uint32_t *ret_done) {
    if (!sel) sel = w->ident;
    uint32_t done = 0;
    g->listed = false;
    while (done < n) { /* as many as the current page surely holds */
        unsigned char *room;
        uint32_t fit;
        bool ok = !is_tight(g);
        if (ok) SC_TRY(sc_groups_reserve(g, g->n + n - done, &ok));
        if (!ok) break;
        SC_TRY(sc_rows_room(&g->rows, &room, &fit));
        fit = SC_MIN(fit, n - done);
        const uint64_t *h = hash + done;
        const uint32_t *rows = sel + done;
        unsigned char **to = out + done;
        for (uint32_t i = 0; i < fit; i++) {
            w->open[i] = i;
            w->at[i] = h[i] & (g->cap - 1);
        }
        for (uint32_t open = fit; open;) {
            uint32_t same, fresh = 0;
            probe(g, w, h, open, room, g->rows.layout->row_bytes, NULL, to, &same, &fresh);
            if (fresh) SC_TRY(write_fresh(g, w, keys, h, rows, to, fresh));
            room += (size_t)fresh * g->rows.layout->row_bytes;
            open = compare(g, w, keys, g->rows.has_null, rows, to, same);
        }
        done += fit;
    }
    *ret_done = done;
    return NULL;
}

/* Have two rows the same key? What a row has where it is null is undefined. */
static bool is_same(const struct sc_layout *l, uint32_t n_keys, const unsigned char *a, const unsigned char *b) {
    for (uint32_t c = 0; c < n_keys; c++) {
        const struct sc_rowcol *col = &l->cols[c];
        const unsigned char *x = a + col->off, *y = b + col->off;
        bool null = sc_row_null(col, a);
        if (null != sc_row_null(col, b)) return false;
        if (null) continue;
        bool same = false;
        switch (col->phys == SC_P_STR ? 0 : sc_phys_size(col->phys)) {
        case 0: same = sc_strv_eq((const void *)x, (const void *)y); break;
        case 4: same = *(const uint32_t *)(const void *)x == *(const uint32_t *)(const void *)y; break;
        case 8: same = *(const uint64_t *)(const void *)x == *(const uint64_t *)(const void *)y; break;
        default: same = memcmp(x, y, sc_phys_size(col->phys)) == 0;
        }
        if (!same) return false;
    }
    return true;
}

#define ADOPT_AHEAD 12u

/* A row's keys and states seldom lie in one cache line. */
static inline void prefetch_row(const unsigned char *row, uint32_t last_byte) {
    __builtin_prefetch(row);
    __builtin_prefetch(row + SC_MIN(last_byte, 64u));
    __builtin_prefetch(row + SC_MIN(last_byte, 128u));
}

void sc_groups_adopt(struct sc_groups *g, struct sc_groups_work *w, unsigned char *const *from, uint32_t n, unsigned char **out) {
    uint64_t *hash = (uint64_t *)(void *)w->fresh_rows; /* free in this use, and as wide */
    _Static_assert(sizeof *w->fresh_rows == sizeof *hash, "64 bits");
    const uint32_t last = g->rows.layout->row_bytes - 1;
    for (uint32_t i = 0; i < n; i++) {
        if (i + ADOPT_AHEAD < n) prefetch_row(from[i + ADOPT_AHEAD], last);
        w->open[i] = i;
        hash[i] = sc_group_hash(from[i]);
        w->at[i] = hash[i] & (g->cap - 1);
    }
    for (uint32_t open = n, same; open;) {
        uint32_t fresh = 0;
        probe(g, w, hash, open, NULL, 0, from, out, &same, &fresh);
        g->n += fresh;
        for (uint32_t k = 0; k < SC_MIN(same, ADOPT_AHEAD); k++) prefetch_row(out[w->same[k]], last);
        open = 0;
        for (uint32_t k = 0; k < same; k++) {
            uint32_t i = w->same[k];
            if (k + ADOPT_AHEAD < same) prefetch_row(out[w->same[k + ADOPT_AHEAD]], last);
            if (is_same(g->rows.layout, g->n_keys, out[i], from[i])) continue;
            w->at[i] = (w->at[i] + 1) & (g->cap - 1);
            w->open[open++] = i;
        }
    }
}
