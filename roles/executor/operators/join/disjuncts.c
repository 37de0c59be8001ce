/* Disjunctive joins: an index (search.h) for conditions such as a = b OR c = d.
 *
 * Each disjunct has a hash for the rows of either side: of the join's keys and of the values that its equalities
 * compare. A row has none if such a value is null, or if it fails a conjunct that reads only its side. A build row is
 * in one chain for each of its hashes. A probe row follows the chains of its own in turn, and passes over the rows
 * with which it shares the hash of an earlier disjunct, so no pair is proposed twice.
 *
 * A row whose values cannot be computed is proposed with every row of the other side. */
#include "base/map.h"
#include "roles/common/column/sizes.h"
#include "search.h"

#define NO_HASH 0U

struct disjunct_search {
    struct sc_join_search base;
    struct sc_disjuncts disjuncts;
    struct programs {
        struct sc_program *guard, *key; /* NULL: there is none */
    } * programs;                       /* by disjunct, then by side */
};

struct link {
    uint64_t hash;
    uint64_t next; /* links are numbered from 1; 0 ends a chain */
};

struct sc_disjunct_chains {
    struct sc_join_index base;
    uint64_t n_rows, slot_mask;
    uint32_t n_disjuncts;
    uint64_t failed; /* the chain of the rows whose values cannot be computed; they are in no other */
    uint64_t *slots;
    unsigned char **rows;
    struct link links[]; /* by row, then by disjunct */
};

/* ---- Hashes ---- */

struct hasher { /* of the batches of one side */
    const struct sc_disjuncts *disjuncts;
    enum sc_side side;
    struct runs {
        struct sc_run *guard, *key;
    } * runs;
    uint64_t *hashes; /* by row, then by disjunct */
    bool *failed;     /* by row; such a row has no hash */
    uint32_t *sel;
    uint64_t *partial;
    void *key_buf;
    struct sc_arena *key_heap;
};

static struct sc_error *hasher_init(struct hasher *h, const struct disjunct_search *s, const struct sc_join *j,
                                    enum sc_side side, struct sc_arena *mem) {
    const size_t cap = j->node.exec->cap_rows;
    const size_t n = s->disjuncts.all.n;
    *h = (struct hasher){.disjuncts = &s->disjuncts, .side = side};
    SC_TRY_ALLOC(h->runs = SC_NEW_N(mem, struct runs, n));
    SC_TRY_ALLOC(h->hashes = SC_NEW_N(mem, uint64_t, cap * n));
    SC_TRY_ALLOC(h->failed = SC_NEW_N(mem, bool, cap));
    SC_TRY_ALLOC(h->sel = SC_NEW_N(mem, uint32_t, cap));
    SC_TRY_ALLOC(h->partial = SC_NEW_N(mem, uint64_t, cap));
    SC_TRY_ALLOC(h->key_buf = sc_arena_alloc(mem, cap * sizeof(sc_i128)));
    SC_TRY_ALLOC(h->key_heap = sc_arena_child(mem));
    for (size_t k = 0; k < n; k++) {
        const struct programs *half = &s->programs[2 * k + side];
        if (half->guard)
            SC_TRY(sc_run_new(half->guard, &h->runs[k].guard));
        if (half->key)
            SC_TRY(sc_run_new(half->key, &h->runs[k].key));
    }
    return NULL;
}

static void hasher_free(struct hasher *h) {
    for (size_t k = 0; h->runs && k < h->disjuncts->all.n; k++) {
        sc_run_free(h->runs[k].guard);
        sc_run_free(h->runs[k].key);
    }
}

/* Sets the hashes of disjunct k for those of the selected rows that have one. */
static struct sc_error *hash_disjunct(struct hasher *h, size_t k, struct sc_batch in, const uint64_t *key_hashes) {
    const struct sc_disjunct *d = &h->disjuncts->all.v[k];
    struct sc_vec values[SC_DISJUNCT_TERMS_MAX];
    if (h->runs[k].guard) {
        uint32_t n;
        SC_TRY(sc_run_filter(h->runs[k].guard, &in, h->sel, &n));
        in.sel = h->sel;
        in.n_sel = n;
    }
    if (!in.n_sel)
        return NULL;
    if (d->n_keys)
        SC_TRY(sc_run_eval(h->runs[k].key, &in, values));
    for (uint32_t i = 0; i < in.n_sel; i++)
        h->partial[i] = key_hashes[in.sel[i]];
    for (uint32_t t = 0; t < d->n_keys; t++) {
        struct sc_vec key;
        sc_arena_reset(h->key_heap);
        SC_TRY(sc_vec_fit(&values[t], in.sel, in.n_sel, true, h->key_buf, h->key_heap, &key));
        sc_vec_hash(&key, in.sel, in.n_sel, true, h->partial);
    }
    for (uint32_t i = 0; i < in.n_sel; i++) {
        bool is_null = false;
        for (uint32_t t = 0; t < d->n_keys; t++)
            is_null |= !d->null_safe[t] && sc_vec_is_null(&values[t], in.sel[i]);
        const uint64_t hash = sc_mix64(h->partial[i] + k) | (uint64_t)1 << 63; /* never NO_HASH */
        h->hashes[in.sel[i] * h->disjuncts->all.n + k] = is_null ? NO_HASH : hash;
    }
    return NULL;
}

/* Halves the rows until those that fail stand alone, so that the others keep their hashes. */
static void hash_or_fail(struct hasher *h, size_t k, struct sc_batch in, const uint64_t *key_hashes) {
    struct sc_error *e = hash_disjunct(h, k, in, key_hashes);
    if (!e)
        return;
    sc_error_free(e);
    if (in.n_sel == 1) {
        h->failed[in.sel[0]] = true;
        return;
    }
    struct sc_batch rest = in;
    in.n_sel /= 2;
    rest.sel += in.n_sel;
    rest.n_sel -= in.n_sel;
    hash_or_fail(h, k, in, key_hashes);
    hash_or_fail(h, k, rest, key_hashes);
}

/* `in` has a selection. key_hashes: of the join's keys, by row. */
static void hash_rows(struct hasher *h, const struct sc_batch *in, const uint64_t *key_hashes) {
    const size_t n = h->disjuncts->all.n;
    for (uint32_t i = 0; i < in->n_sel; i++) {
        h->failed[in->sel[i]] = false;
        memset(&h->hashes[in->sel[i] * n], 0, n * sizeof *h->hashes);
    }
    for (size_t k = 0; k < n && in->n_sel; k++)
        hash_or_fail(h, k, *in, key_hashes);
}

/* ---- Building ---- */

static void insert(struct sc_disjunct_chains *c, uint64_t row, const uint64_t *hashes, bool has_failed) {
    const uint64_t first = row * c->n_disjuncts;
    if (has_failed) {
        c->links[first].next = c->failed;
        c->failed = first + 1;
        return;
    }
    for (uint32_t k = 0; k < c->n_disjuncts; k++) {
        if (hashes[k] == NO_HASH)
            continue;
        uint64_t *slot = &c->slots[hashes[k] & c->slot_mask];
        c->links[first + k] = (struct link){hashes[k], *slot};
        *slot = first + k + 1;
    }
}

static struct sc_error *fill(const struct sc_join *j, struct sc_disjunct_chains *c, struct hasher *h,
                             struct sc_arena *mem) {
    struct sc_frame frame;
    SC_TRY(sc_join_frame_init(j, mem, &frame));
    uint64_t *key_hashes = SC_NEW_N(mem, uint64_t, frame.cap);
    uint32_t *all = SC_NEW_N(mem, uint32_t, frame.cap);
    if (!key_hashes || !all)
        return sc_error_no_memory();
    for (uint64_t from = 0; from < c->n_rows; from += frame.cap) {
        const uint32_t n = (uint32_t)SC_MIN(c->n_rows - from, (uint64_t)frame.cap);
        SC_TRY(sc_cancel_check(&j->node.exec->cancel));
        SC_TRY(sc_join_frame_load(j, &frame, c->rows + from, n));
        for (uint32_t i = 0; i < n; i++) {
            all[i] = i;
            memcpy(&key_hashes[i], c->rows[from + i], sizeof *key_hashes);
        }
        struct sc_batch batch = frame.b;
        batch.sel = all;
        batch.n_sel = n;
        hash_rows(h, &batch, key_hashes);
        for (uint32_t i = 0; i < n; i++)
            insert(c, from + i, &h->hashes[(size_t)i * c->n_disjuncts], h->failed[i]);
    }
    return NULL;
}

/* Would a probe with the values of a build row meet many others, on average? */
static bool has_long_chains(const struct sc_disjunct_chains *c) {
    double pairs = 0;
    for (uint64_t slot = 0; slot <= c->slot_mask; slot++) {
        double length = 0;
        for (uint64_t at = c->slots[slot]; at; at = c->links[at - 1].next)
            length++;
        pairs += length * length;
    }
    return pairs >= (double)SC_SIZE(RANGE_JOIN_ROWS, 0) * (double)c->n_rows * c->n_disjuncts;
}

static struct sc_error *chains_new(struct sc_join *j, size_t n_disjuncts, const struct sc_join_pages *pages,
                                   struct sc_disjunct_chains **ret) {
    const uint64_t n_links = pages->rows * n_disjuncts;
    uint64_t n_slots = 1;
    while (n_slots < n_links)
        n_slots *= 2;
    const size_t bytes = sizeof **ret + n_links * sizeof(struct link) + n_slots * sizeof(uint64_t) +
                         pages->rows * sizeof(unsigned char *);
    void *memory;
    SC_TRY(sc_mem_alloc(&j->node.mem, bytes, &memory));
    struct sc_disjunct_chains *c = *ret = memory;
    *c = (struct sc_disjunct_chains){{bytes}, 0, n_slots - 1, (uint32_t)n_disjuncts};
    c->slots = (void *)(c->links + n_links);
    c->rows = (void *)(c->slots + n_slots);
    for (const struct sc_join_page *page = pages->v; page < pages->v + pages->n; page++)
        for (size_t i = 0; i < page->n; i++)
            c->rows[c->n_rows++] = page->first + i * j->layout->row_bytes;
    return NULL;
}

/* Declines where the join's range search tells the rows apart better. */
static struct sc_error *build(const struct sc_join_search *search, struct sc_join *j, const struct sc_join_pages *pages,
                              struct sc_join_index **ret) {
    const struct disjunct_search *s = (const void *)search;
    struct sc_disjunct_chains *c;
    SC_TRY(chains_new(j, s->disjuncts.all.n, pages, &c));
    struct sc_arena mem = {0};
    struct hasher h;
    struct sc_error *e = hasher_init(&h, s, j, SC_BUILD, &mem);
    if (!e)
        e = fill(j, c, &h, &mem);
    hasher_free(&h);
    sc_arena_free(&mem);
    if (!e && j->n_searches > 1 && has_long_chains(c))
        sc_mem_free(&j->node.mem, c, c->base.bytes);
    else
        *ret = &c->base;
    return e;
}

/* ---- Probing ---- */

struct place {
    uint64_t next;     /* link; for a probe row that has failed, build row */
    uint32_t disjunct; /* whose chain that is; after the last comes the chain of failed rows */
};

struct sc_disjunct_probe {
    struct hasher hasher;
    uint64_t *key_hashes; /* by probe row */
    struct place *places; /* likewise */
};

static struct sc_error *open_cursor(const struct sc_join_search *search, const struct sc_join *j, struct sc_arena *mem,
                                    void **ret) {
    struct sc_disjunct_probe *p = *ret = SC_NEW(mem, struct sc_disjunct_probe);
    SC_TRY_ALLOC(p);
    SC_TRY_ALLOC(p->key_hashes = SC_NEW_N(mem, uint64_t, j->node.exec->cap_rows));
    SC_TRY_ALLOC(p->places = SC_NEW_N(mem, struct place, j->node.exec->cap_rows));
    return hasher_init(&p->hasher, (const void *)search, j, SC_PROBE, mem);
}

static void close_cursor(void *cursor) {
    struct sc_disjunct_probe *p = cursor;
    hasher_free(&p->hasher);
}

static uint64_t head(const struct sc_disjunct_chains *c, const uint64_t *hashes, uint32_t disjunct) {
    if (disjunct == c->n_disjuncts)
        return c->failed;
    return hashes[disjunct] == NO_HASH ? 0 : c->slots[hashes[disjunct] & c->slot_mask];
}

/* The first disjunct for which a build row has the hash of a probe row; n: none. */
static uint32_t first_shared(const struct link *links, const uint64_t *hashes, uint32_t n) {
    uint32_t k = 0;
    while (k < n && (hashes[k] == NO_HASH || links[k].hash != hashes[k]))
        k++;
    return k;
}

static unsigned char *next(void *cursor, const struct sc_join_index *index, uint32_t row) {
    struct sc_disjunct_probe *p = cursor;
    const struct sc_disjunct_chains *c = (const void *)index;
    const uint32_t n = c->n_disjuncts;
    const uint64_t *hashes = &p->hasher.hashes[(size_t)row * n];
    struct place *at = &p->places[row];
    if (p->hasher.failed[row])
        return at->next < c->n_rows ? c->rows[at->next++] : NULL;
    for (;; at->next = head(c, hashes, ++at->disjunct)) {
        while (at->next) {
            const uint64_t link = at->next - 1;
            at->next = c->links[link].next;
            if (at->disjunct == n)
                return c->rows[link / n];
            if (c->links[link].hash == hashes[at->disjunct] && link % n == at->disjunct &&
                first_shared(&c->links[link - at->disjunct], hashes, n) == at->disjunct)
                return c->rows[link / n];
        }
        if (at->disjunct == n)
            return NULL;
    }
}

static struct sc_error *seek(void *cursor, const struct sc_join_index *index, const struct sc_batch *in,
                             const uint64_t *hash) {
    struct sc_disjunct_probe *p = cursor;
    const struct sc_disjunct_chains *c = (const void *)index;
    const uint32_t *sel = in->sel, n = in->n_sel;
    for (uint32_t i = 0; i < n; i++)
        p->key_hashes[sel[i]] = hash[i];
    hash_rows(&p->hasher, in, p->key_hashes);
    for (uint32_t i = 0; i < n; i++) { /* a loop of its own, so that the cache misses overlap */
        const uint64_t *hashes = &p->hasher.hashes[(size_t)sel[i] * c->n_disjuncts];
        p->places[sel[i]] = (struct place){p->hasher.failed[sel[i]] ? 0 : head(c, hashes, 0), 0};
        for (uint32_t k = 1; k < c->n_disjuncts; k++)
            __builtin_prefetch(&c->slots[hashes[k] & c->slot_mask]);
    }
    return NULL;
}

struct sc_error *sc_disjunct_search_new(struct sc_exec *x, const struct sc_plan *p, const struct sc_join_search **ret) {
    struct disjunct_search *s = SC_NEW(&x->arena, struct disjunct_search);
    SC_TRY_ALLOC(s);
    SC_TRY(sc_disjuncts_find(&x->arena, p, &s->disjuncts));
    const size_t n = s->disjuncts.all.n;
    if (!n)
        return NULL;
    SC_TRY_ALLOC(s->programs = SC_NEW_N(&x->arena, struct programs, 2 * n));
    for (size_t i = 0; i < 2 * n; i++) {
        const struct sc_disjunct *d = &s->disjuncts.all.v[i / 2];
        const struct sc_disjunct_half *h = &d->of[i % 2];
        if (h->n_guards)
            SC_TRY(sc_program_compile(&x->arena, h->guards, h->n_guards, &x->env, &s->programs[i].guard));
        if (d->n_keys)
            SC_TRY(sc_program_compile(&x->arena, h->keys, d->n_keys, &x->env, &s->programs[i].key));
    }
    const size_t row_bytes = sizeof(unsigned char *) + n * (sizeof(struct link) + 2 * sizeof(uint64_t));
    s->base = (struct sc_join_search){SC_ALGORITHM_DISJUNCT_HASHING,
                                      row_bytes,
                                      SC_SIZE(RANGE_JOIN_ROWS, 0),
                                      build,
                                      open_cursor,
                                      close_cursor,
                                      seek,
                                      next};
    *ret = &s->base;
    return NULL;
}
