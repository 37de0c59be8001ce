/* Range joins: an index (search.h) for conditions that compare a value of the probe side with one of the build side by < <= > >=, as in
 * t BETWEEN since AND until, overlapping intervals, or t < until OR until IS NULL.
 *
 * Up to two such comparisons become words, turned so that a match needs word(build row) <= word(probe row) in both. Build rows are
 * sorted by the hash of their keys, if there are any, and the first word: a binary search finds the last that may match. From there
 * a probe goes backwards, and a tree of the least second words leads it past those that cannot: O(log n) for each row found.
 *
 * Since the index only proposes pairs, words may be coarse (of strings: eight bytes). */
#include "search.h"

#include "roles/common/column/sizes.h"
#include "roles/common/value/decimal.h"
#include "roles/executor/operators/sort/words.h"

#define FAN 8u     /* children of a node of the tree: a cache line */
#define LEVELS 22u /* enough for 2^64 rows */
#define ROW_BYTES 34u
#define SORT_BYTES 40u /* more for each row, while they are sorted */

struct range_search {
    struct sc_join_search base;
    struct sc_range_bounds bounds;
    struct sc_program *values[2]; /* by side */
};

struct entry {
    uint64_t hash, word[2];
    unsigned char *row;
};

struct sc_range {
    struct sc_join_index base;
    uint64_t n;
    uint64_t *least[LEVELS]; /* [l][i]: the least second word of entries i * FAN^l …; level 0 is the entries' own */
    struct entry v[];
};

/* ---- Words ---- */

/* Never falls when the value rises. But for strings, and for the least and the greatest word, it rises too. */
static uint64_t word_of(const struct sc_vec *v, uint32_t row, unsigned more_scale) {
    const void *data = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    if (v->phys == SC_P_F32) return sc_sort_float_word(((const float *)data)[i]);
    if (v->phys == SC_P_F64) return sc_sort_float_word(((const double *)data)[i]);
    if (v->phys == SC_P_STR) {
        const struct sc_strv *s = (const struct sc_strv *)data + i;
        uint64_t first = 0;
        memcpy(&first, sc_strv_ptr(s), SC_MIN(s->n, 8u));
        return __builtin_bswap64(first);
    }
    sc_i128 x = sc_int_at(data, v->phys, i);
    if (more_scale && __builtin_mul_overflow(x, sc_pow10[more_scale], &(sc_i128){0})) return x < 0 ? 0 : UINT64_MAX;
    x *= sc_pow10[more_scale];
    return x < INT64_MIN ? 0 : x > INT64_MAX ? UINT64_MAX : (uint64_t)x ^ (uint64_t)1 << 63;
}

/* to[row].word for the selected rows of one side. */
static void put_words(const struct sc_range_bounds *bounds, enum sc_side side, struct sc_run *run, const struct sc_batch *in, struct entry *to) {
    const uint64_t any = side == SC_BUILD ? 0 : UINT64_MAX;
    struct sc_vec values[2];
    struct sc_error *e = sc_run_eval(run, in, values);
    uint32_t known = e ? 0 : bounds->n; /* the error is the condition's to raise: search.h */
    sc_error_free(e);
    for (uint32_t k = 0; k < 2; k++) {
        const struct sc_range_bound *b = &bounds->v[k];
        const unsigned more_scale = k < known ? (unsigned)SC_MAX(b->value[!side]->type->scale - b->value[side]->type->scale, 0) : 0;
        for (uint32_t i = 0; i < sc_batch_count(in); i++) {
            uint32_t row = sc_batch_row(in, i);
            uint64_t *word = &to[row].word[k];
            if (k >= known || sc_vec_is_null(&values[k], row)) {
                *word = k >= known || b->null_matches[side] ? any : ~any;
                continue;
            }
            *word = word_of(&values[k], row, more_scale) ^ (b->turned ? UINT64_MAX : 0);
            *word -= side == SC_PROBE && b->strict && values[k].phys != SC_P_STR && *word && *word != UINT64_MAX;
        }
    }
}

/* ---- Building ---- */

static struct sc_error *fill(const struct range_search *s, const struct sc_join *j, const struct sc_join_pages *pages, struct sc_arena *mem, struct sc_run *run, struct entry *to) {
    struct sc_frame frame;
    SC_TRY(sc_join_frame_init(j, mem, &frame));
    unsigned char **rows = SC_NEW_N(mem, unsigned char *, frame.cap);
    SC_TRY_ALLOC(rows);
    for (size_t p = 0; p < pages->n; p++) {
        unsigned char *row = pages->v[p].first;
        SC_TRY(sc_cancel_check(&j->node.exec->cancel));
        for (uint32_t left = pages->v[p].n, n; left; left -= n, to += n) {
            n = SC_MIN(left, frame.cap);
            for (uint32_t i = 0; i < n; i++, row += j->layout->row_bytes) {
                to[i].row = rows[i] = row;
                memcpy(&to[i].hash, row, sizeof to[i].hash);
            }
            SC_TRY(sc_join_frame_load(j, &frame, rows, n));
            put_words(&s->bounds, SC_BUILD, run, &frame.b, to);
        }
    }
    return NULL;
}

static inline uint64_t least(const struct sc_range *r, uint32_t level, uint64_t i) { return level ? r->least[level][i] : r->v[i].word[1]; }

/* Only nodes with all their children: a search never asks for the last, incomplete one. */
static void make_tree(struct sc_range *r) {
    uint64_t *to = (uint64_t *)(void *)(r->v + r->n);
    uint32_t level = 1;
    for (uint64_t n = r->n / FAN; n; to += n, n /= FAN, level++) {
        r->least[level] = to;
        memset(to, 0xff, n * sizeof *to);
        for (uint64_t i = 0; i < n * FAN; i++) to[i / FAN] = SC_MIN(to[i / FAN], least(r, level - 1, i));
    }
}

/* By hash, first word and second word: a stable sort for each, from the last. */
static struct sc_error *sort_entries(struct sc_join *j, struct entry *entries, uint64_t n) {
    _Static_assert(sizeof(struct entry) == 2 * sizeof(struct sc_sort_item), "the entries' room serves the sort");
    const size_t bytes = n * sizeof *entries, order_bytes = n * sizeof(struct entry *);
    struct sc_sort_item *items = (struct sc_sort_item *)(void *)entries;
    void *p;
    if (n > UINT32_MAX) return sc_pool_limit_error(j->node.exec->pool, bytes);
    SC_TRY(sc_mem_alloc_uncleared(&j->node.mem, bytes + order_bytes, &p));
    struct entry *copy = memcpy(p, entries, bytes), **order = (struct entry **)(void *)(copy + n);
    for (uint64_t i = 0; i < n; i++) items[i].row = (unsigned char *)&copy[i];
    for (uint32_t w = 3; w-- > 0;) {
        for (uint64_t i = 0; i < n; i++) memcpy(&items[i].word, items[i].row + w * sizeof(uint64_t), sizeof(uint64_t));
        sc_sort_items(items, items + n, n, &j->node.exec->cancel);
    }
    for (uint64_t i = 0; i < n; i++) order[i] = (struct entry *)(void *)items[i].row;
    for (uint64_t i = 0; i < n; i++) entries[i] = *order[i];
    sc_mem_free(&j->node.mem, p, bytes + order_bytes);
    return NULL;
}

static struct sc_error *build(const struct sc_join_search *search, struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_index **ret) {
    const struct range_search *s = (const void *)search;
    _Static_assert((ROW_BYTES - sizeof(struct entry)) * (FAN - 1) >= sizeof(uint64_t), "room for the tree");
    const struct sc_cancel *cancel = &j->node.exec->cancel;
    size_t bytes = sizeof(struct sc_range) + pages->rows * ROW_BYTES;
    void *p;
    SC_TRY(sc_mem_alloc(&j->node.mem, bytes, &p));
    struct sc_range *r = p;
    *r = (struct sc_range){{bytes}, pages->rows};
    *ret = &r->base;
    struct sc_arena mem = {0};
    struct sc_run *run = NULL;
    struct sc_error *e = sc_run_new(s->values[SC_BUILD], &run);
    if (!e) e = fill(s, j, pages, &mem, run, r->v);
    sc_run_free(run);
    sc_arena_free(&mem);
    SC_TRY(e);
    SC_TRY(sort_entries(j, r->v, r->n));
    make_tree(r);
    return sc_cancel_check(cancel);
}

/* ---- Probing ---- */

struct sc_range_probe {
    const struct sc_range_bounds *bounds;
    struct sc_run *run;
    struct entry *wanted; /* by probe row */
    uint64_t *end;        /* likewise: entries before this are still to look at */
};

static struct sc_error *open_cursor(const struct sc_join_search *search, const struct sc_join *j, struct sc_arena *mem, void **ret) {
    const struct range_search *s = (const void *)search;
    struct sc_range_probe *p = *ret = SC_NEW(mem, struct sc_range_probe);
    SC_TRY_ALLOC(p);
    p->bounds = &s->bounds;
    SC_TRY_ALLOC(p->wanted = SC_NEW_N(mem, struct entry, j->node.exec->cap_rows));
    SC_TRY_ALLOC(p->end = SC_NEW_N(mem, uint64_t, j->node.exec->cap_rows));
    return sc_run_new(s->values[SC_PROBE], &p->run);
}

static void close_cursor(void *cursor) {
    struct sc_range_probe *p = cursor;
    sc_run_free(p->run);
}

static unsigned char *next(void *cursor, const struct sc_join_index *index, uint32_t row) {
    struct sc_range_probe *p = cursor;
    const struct sc_range *r = (const void *)index;
    const struct entry *w = &p->wanted[row];
    uint64_t end = p->end[row];
    uint32_t level = 0;
    while (end && least(r, level, end - 1) > w->word[1]) /* backwards, in ever larger steps */
        if (--end % FAN == 0) end /= FAN, level++;
    if (!end) return NULL;
    while (level--) /* into the node that has one */
        for (end *= FAN; least(r, level, end - 1) > w->word[1];) end--;
    p->end[row] = --end;
    return r->v[end].hash == w->hash ? r->v[end].row : NULL;
}

static inline bool is_within(const struct entry *e, const struct entry *w) {
    return (e->hash < w->hash) | ((e->hash == w->hash) & (e->word[0] <= w->word[0]));
}

static struct sc_error *seek(void *cursor, const struct sc_join_index *index, const struct sc_batch *in, const uint64_t *hash) {
    struct sc_range_probe *p = cursor;
    const struct sc_range *r = (const void *)index;
    const uint32_t *sel = in->sel, n = in->n_sel;
    put_words(p->bounds, SC_PROBE, p->run, in, p->wanted);
    for (uint32_t i = 0; i < n; i++) {
        p->wanted[sel[i]].hash = hash[i];
        p->end[sel[i]] = 0;
    }
    for (uint64_t left = r->n + 1; left > 1; left -= left / 2) /* all searches in step: their cache misses overlap */
        for (uint32_t i = 0; i < n; i++) {
            uint64_t *end = &p->end[sel[i]];
            *end += left / 2 * is_within(&r->v[*end + left / 2 - 1], &p->wanted[sel[i]]);
        }
    return NULL;
}

struct sc_error *sc_range_search_new(struct sc_exec *x, const struct sc_plan *p, const struct sc_join_search **ret) {
    struct range_search *s = SC_NEW(&x->arena, struct range_search);
    const struct sc_expr **values = SC_NEW_N(&x->arena, const struct sc_expr *, 4);
    if (!s || !values) return sc_error_no_memory();
    s->base = (struct sc_join_search){SC_ALGORITHM_RANGE_SEARCH, ROW_BYTES + SORT_BYTES, SC_SIZE(RANGE_JOIN_ROWS, 0), build, open_cursor, close_cursor, seek, next};
    s->bounds = sc_range_bounds_find(&x->arena, p);
    if (!s->bounds.n) return NULL;
    for (int side = 0; side < 2; side++, values += 2) {
        for (uint32_t i = 0; i < s->bounds.n; i++) values[i] = s->bounds.v[i].value[side];
        SC_TRY(sc_program_compile(&x->arena, values, s->bounds.n, &x->env, &s->values[side]));
    }
    *ret = &s->base;
    return NULL;
}
