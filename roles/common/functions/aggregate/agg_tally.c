/* collect_set and mode: each different value once, in the order in which they came, and how often it did.
 *
 * Values are kept as bytes (column/pack.h). Outside an operator a state is, for each, its count and its bytes. Under a collation
 * mode has a key as its last argument: that is what is counted, and the first value which had it lies behind it.
 * A BIGINT there instead, which the optimizer adds, says how many rows this one stands for.
 * By position, each entry has its first occurrence before it, and the entries are sorted by that in the end. */
#include <xxhash.h>

#include "agg.h"
#include "position.h"
#include "roles/common/column/pack.h"
#include "spark_map.h"

#define FEW 8u /* values that are compared one by one */
#define AHEAD 64u
#define RECENT_BITS 8u

struct entry {
    struct entry *next;
    uint64_t times;
    uint32_t hash, n, n_shown;
    char bytes[];
};

struct occurrence {
    struct sc_position at;
    struct sc_str shown;
};

struct tally {
    struct entry *first, *last;
    struct entry **slots; /* beyond FEW: at most half full */
    uint32_t n, n_slots;
};

static void init(void *s) { memset(s, 0, sizeof(struct tally)); }
static struct sc_str bytes_of(const struct entry *e) { return (struct sc_str){e->bytes, e->n}; }
static uint32_t hash_of(struct sc_str v) { return (uint32_t)XXH3_64bits(v.p, v.n); }
static bool is_by_position(const struct sc_agg_fn *f) { return f->agg->order == SC_ORDER_BY_POSITION; }
static const struct occurrence *first_of(const struct entry *e) { return (const struct occurrence *)(const void *)e - 1; }
static struct sc_str shown_of(const struct sc_agg_fn *f, const struct entry *e) { return is_by_position(f) ? first_of(e)->shown : (struct sc_str){e->bytes + e->n, e->n_shown}; }

static struct sc_error *set_first(struct entry *e, const struct sc_position *at, struct sc_str shown, struct sc_agg_heap *heap) {
    struct occurrence *first = (struct occurrence *)(void *)e - 1;
    *first = (struct occurrence){*at, shown};
    if (at->prefix.n) SC_TRY_ALLOC(first->at.prefix.p = heap->keep(heap, at->prefix.p, (uint32_t)at->prefix.n));
    if (shown.n) SC_TRY_ALLOC(first->shown.p = heap->keep(heap, shown.p, (uint32_t)shown.n));
    return NULL;
}

/* Where the value hangs, or would. */
static struct entry **find(struct tally *t, uint32_t hash, struct sc_str v) {
    uint32_t at = hash;
    struct entry **e = t->slots ? &t->slots[at & (t->n_slots - 1)] : &t->first;
    while (*e && ((*e)->hash != hash || !sc_str_eq(bytes_of(*e), v))) e = t->slots ? &t->slots[++at & (t->n_slots - 1)] : &(*e)->next;
    return e;
}

/* position: NULL unless the function has one. */
static struct sc_error *add(struct tally *t, struct sc_str v, uint32_t hash, struct sc_str shown, uint64_t times, const struct sc_position *position,
                            struct sc_agg_heap *heap, struct entry **ret) {
    struct entry **at = find(t, hash, v), *e = *ret = *at;
    if (e) {
        e->times += times;
        return position && sc_position_compare(position, &first_of(e)->at) < 0 ? set_first(e, position, shown, heap) : NULL;
    }
    const size_t before = position ? sizeof(struct occurrence) : 0;
    char *room = sc_agg_room(heap, before + sizeof *e + v.n + shown.n);
    SC_TRY_ALLOC(room);
    e = *ret = (struct entry *)(void *)(room + before);
    if (position) SC_TRY(set_first(e, position, shown, heap));
    *e = (struct entry){NULL, times, hash, (uint32_t)v.n, (uint32_t)shown.n};
    if (v.n) memcpy(e->bytes, v.p, v.n);
    if (shown.n) memcpy(e->bytes + v.n, shown.p, shown.n);
    if (t->last) t->last->next = e;
    t->last = *at = e;
    if (++t->n <= SC_MAX(FEW, t->n_slots / 2)) return NULL;
    t->n_slots = 4 * (t->n - 1);
    SC_TRY_ALLOC(t->slots = sc_agg_room(heap, t->n_slots * sizeof *t->slots));
    for (e = t->first; e; e = e->next) *find(t, e->hash, bytes_of(e)) = e;
    return NULL;
}

/* With many groups each entry of a short list is a cache miss that waits for the one before. Before every AHEAD-th state, this goes
 * through the lists of the next ones side by side, so that their misses overlap. */
static void warm(void *const *states, uint32_t at, uint32_t n) {
    const struct entry *volatile next[AHEAD]; /* the loads are the purpose */
    uint32_t left = 0;
    if (at % AHEAD || n - at < AHEAD || states[at] == states[at + 1]) return;
    for (uint32_t i = 0; i < AHEAD; i++) {
        const struct tally *t = states[at + i];
        next[left] = t->first;
        left += t->first && !t->slots;
    }
    while (left) {
        uint32_t more = 0;
        for (uint32_t i = 0; i < left; i++) __builtin_prefetch(next[i]->bytes + 8);
        for (uint32_t i = 0; i < left; i++) {
            const struct entry *e = next[i]->next;
            next[more] = e;
            more += e != NULL;
        }
        left = more;
    }
}

/* An entry that a row of this call has had. Where groups and values are few, most rows need neither packing nor a search. */
struct recent {
    const void *state;
    uint64_t value[2]; /* as the vector has it */
    struct entry *entry;
};

/* A row on its way: the cache misses of several overlap. */
struct pending {
    struct recent own, *recent;
    uint32_t row, hash;
    uint64_t times;
    size_t start, shown, end; /* in the buffer */
};

static struct recent *recent_of(struct recent *all, const struct sc_vec *key, uint32_t row, struct recent *own) {
    const size_t size = sc_phys_size((enum sc_phys)key->phys), at = sc_vec_index(key, row);
    if (size == sizeof own->value) memcpy(own->value, (const char *)sc_vec_values(key) + at * size, sizeof own->value);
    else own->value[0] = (uint64_t)sc_int_at(sc_vec_values(key), size == 8 ? SC_P_I64 : size == 4 ? SC_P_I32 : key->phys, (uint32_t)at);
    const uint64_t mixed = ((uintptr_t)own->state * UINT64_C(0xd6e8feb86659fd93) ^ own->value[0]) + own->value[1] * UINT64_C(0xff51afd7ed558ccd);
    return &all[(mixed ^ mixed >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> (64 - RECENT_BITS)];
}

static bool is_later(const struct sc_vec *positions, uint32_t row, const struct entry *e) {
    struct sc_position at;
    return sc_position_at(positions, row, &at) && sc_position_compare(&at, &first_of(e)->at) >= 0;
}

static struct sc_error *add_pending(const struct sc_vec *positions, struct pending *rows, uint32_t n, const struct sc_buf *b, struct sc_agg_heap *heap) {
    const char *bytes = (const char *)b->p;
    for (struct pending *p = rows; p < rows + n; p++) {
        const struct tally *t = p->own.state;
        p->hash = hash_of((struct sc_str){bytes + p->start, p->shown - p->start});
        if (t->slots) __builtin_prefetch(&t->slots[p->hash & (t->n_slots - 1)]);
    }
    for (const struct pending *p = rows; p < rows + n; p++) {
        const struct tally *t = p->own.state;
        if (t->slots) __builtin_prefetch(t->slots[p->hash & (t->n_slots - 1)]);
    }
    for (struct pending *p = rows; p < rows + n; p++) {
        struct sc_position at;
        if (positions && !sc_position_at(positions, p->row, &at)) continue;
        SC_TRY(add((struct tally *)(uintptr_t)p->own.state, (struct sc_str){bytes + p->start, p->shown - p->start}, p->hash,
                   (struct sc_str){bytes + p->shown, p->end - p->shown}, p->times, positions ? &at : NULL, heap, &p->own.entry));
        if (p->recent) *p->recent = p->own;
    }
    return NULL;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    n_args -= is_by_position(f) ? SC_POSITION_ARGS : 0;
    const struct sc_vec *positions = is_by_position(f) ? args + n_args : NULL;
    const struct sc_vec *times = n_args == 2 && !f->agg->window && f->agg->args[1]->type->id == SC_T_LONG ? &args[--n_args] : NULL;
    const struct sc_vec *key = f->agg->fn == SC_F_MODE ? &args[n_args - 1] : args;
    const bool remembers = n > AHEAD && !times && !key->type->n_fields && key->phys != SC_P_STRUCT;
    struct recent recent[1u << RECENT_BITS];
    struct pending pending[AHEAD];
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    if (remembers) memset(recent, 0, sizeof recent);
    for (uint32_t i = 0; i < n && !e;) {
        struct pending *p = pending;
        b.n = 0;
        warm(states, i, n);
        for (const uint32_t end = SC_MIN(i + AHEAD, n); i < end; i++) {
            if (sc_agg_is_null(args, sel, i) || sc_agg_is_null(key, sel, i)) continue;
            p->own = (struct recent){states[i]};
            p->row = sel ? sel[i] : i;
            const struct recent *r = p->recent = remembers ? recent_of(recent, key, p->row, &p->own) : NULL;
            if (r && r->state == p->own.state && r->value[0] == p->own.value[0] && r->value[1] == p->own.value[1] &&
                (!positions || is_later(positions, p->row, r->entry))) {
                r->entry->times++;
                continue;
            }
            p->times = times ? (uint64_t)sc_int_at(sc_vec_values(times), times->phys, sc_vec_index(times, p->row)) : 1;
            p->start = b.n;
            sc_pack(&b, key, p->row, true);
            p->shown = b.n;
            if (key != args) sc_pack(&b, args, p->row, true);
            p++->end = b.n;
        }
        e = b.failed ? sc_error_no_memory() : add_pending(positions, pending, (uint32_t)(p - pending), &b, heap);
    }
    sc_buf_free(&b);
    return e;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    for (uint32_t i = 0; i < n; i++) {
        warm(states, i, n);
        if (sc_agg_is_null(cols, sel, i)) continue;
        struct sc_str all = sc_agg_str(cols, sel ? sel[i] : i);
        for (struct sc_reader r = sc_reader(all.p, all.n); sc_get_left(&r);) {
            uint64_t times = sc_get_varint(&r);
            struct sc_str v = sc_get_str(&r), shown = sc_get_str(&r);
            struct sc_position at, *position = is_by_position(f) ? &at : NULL;
            if (position) {
                at.ordinal = sc_get_varint(&r);
                at.prefix = sc_get_str(&r);
            }
            SC_TRY(r.failed ? sc_agg_damaged(f) : add(states[i], v, hash_of(v), shown, times, position, heap, &(struct entry *){NULL}));
        }
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    struct sc_buf b = {.limit = INT32_MAX};
    for (uint32_t i = 0; i < n; i++) {
        warm(states, i, n);
        b.n = 0;
        for (const struct entry *e = ((const struct tally *)states[i])->first; e; e = e->next) {
            sc_put_varint(&b, e->times);
            sc_put_str(&b, bytes_of(e));
            sc_put_str(&b, shown_of(f, e));
            if (!is_by_position(f)) continue;
            sc_put_varint(&b, first_of(e)->at.ordinal);
            sc_put_str(&b, first_of(e)->at.prefix);
        }
        struct sc_str s = b.failed ? (struct sc_str){0} : sc_arena_str(f->heap, (struct sc_str){b.p ? (const char *)b.p : "", b.n});
        *f->failed |= !s.p;
        ((struct sc_strv *)cols[0].data)[i] = s.p ? sc_strv_make(s.p, (uint32_t)s.n) : (struct sc_strv){0};
    }
    sc_buf_free(&b);
}

static void put_all(const struct sc_agg_fn *f, const struct tally *t, struct sc_build *to) {
    for (const struct entry *e = t->first; e; e = e->next) sc_unpack(to, e->n_shown ? shown_of(f, e) : bytes_of(e));
}

struct ranked {
    uint64_t rank;
    const struct entry *entry;
    uint32_t row;
};

static int by_rank(const void *a, const void *b) {
    const struct ranked *x = a, *y = b;
    return x->rank != y->rank ? (x->rank > y->rank) - (x->rank < y->rank) : sc_str_cmp(bytes_of(x->entry), bytes_of(y->entry));
}

static void sort_by_rank(struct ranked *v, uint32_t n) {
    if (n > 4 * FEW) {
        qsort(v, n, sizeof *v, by_rank);
        return;
    }
    for (uint32_t i = 1, k; i < n; i++) {
        const struct ranked x = v[i];
        for (k = i; k && by_rank(&v[k - 1], &x) > 0; k--) v[k] = v[k - 1];
        v[k] = x;
    }
}

/* Puts the elements of the sets into the order of Spark's hash table, which follows from their values alone. */
static struct sc_error *order_sets(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *sets) {
    uint32_t largest = 0, row = 0;
    for (uint32_t i = 0; i < n; i++) largest = SC_MAX(largest, ((const struct tally *)states[i])->n);
    if (largest < 2) return NULL;
    const struct sc_vec arrived = sets->child[0];
    uint32_t *rows = SC_NEW_N(f->heap, uint32_t, sets->child_rows);
    struct ranked *set = SC_NEW_N(f->heap, struct ranked, largest);
    if (!rows || !set) return sc_error_no_memory();
    struct sc_buf scratch = {0};
    for (uint32_t i = 0; i < n; i++) {
        const struct tally *t = states[i];
        uint32_t k = 0;
        for (const struct entry *e = t->first; e; e = e->next, k++) set[k] = (struct ranked){sc_scala_set_rank(sc_scala_hash(&arrived, row + k, &scratch), t->n), e, row + k};
        sort_by_rank(set, t->n);
        for (k = 0; k < t->n; k++) rows[row++] = set[k].row;
    }
    const bool failed = scratch.failed;
    sc_buf_free(&scratch);
    return failed ? sc_error_no_memory() : sc_vec_take(f->heap, &arrived, rows, row, &sets->child[0]);
}

static int by_first_position(const void *a, const void *b) {
    return sc_position_compare(&first_of(*(struct entry *const *)a)->at, &first_of(*(struct entry *const *)b)->at);
}

static struct sc_error *sort_by_position(const struct sc_agg_fn *f, struct tally *t) {
    struct entry **entries = SC_NEW_N(f->heap, struct entry *, (size_t)t->n + 1);
    uint32_t n = 0;
    SC_TRY_ALLOC(entries);
    for (struct entry *e = t->first; e; e = e->next) entries[n++] = e;
    qsort(entries, n, sizeof *entries, by_first_position);
    for (uint32_t i = 0; i < n; i++) entries[i]->next = entries[i + 1];
    t->first = entries[0];
    t->last = entries[n - 1];
    return NULL;
}

/* The most frequent value; of several the first one in the order of WITHIN GROUP, or else in Spark's hash table. */
static struct sc_error *put_mode(const struct sc_agg_fn *f, const struct tally *t, struct sc_build *to) {
    uint32_t *hashes = SC_NEW_N(f->heap, uint32_t, 2 * (size_t)t->n), i = 0, best = 0;
    const struct sc_window_spec *within = f->agg->window;
    const struct entry *most = t->first;
    struct sc_build all;
    struct sc_vec v;
    SC_TRY_ALLOC(hashes);
    SC_TRY(sc_build_init(&all, f->heap, f->agg->type));
    put_all(f, t, &all);
    SC_TRY(sc_build_end(&all, &v));
    uint32_t *places = hashes + t->n;
    struct sc_buf scratch = {0};
    for (uint32_t k = 0; k < t->n; k++) hashes[k] = sc_java_hash(&v, k, &scratch);
    const bool failed = scratch.failed;
    sc_buf_free(&scratch);
    if (failed || !sc_spark_map_places(f->heap, hashes, t->n, places)) return sc_error_no_memory();
    for (const struct entry *e = t->first; e; e = e->next, i++) {
        if (e->times < most->times) continue;
        bool before = !within ? places[i] < places[best] : (sc_str_cmp(bytes_of(e), bytes_of(most)) < 0) != (within->order[0] & 1);
        if (e->times > most->times || before) best = i, most = e;
    }
    sc_build_copy(to, &v, best);
    return NULL;
}

/* NULL if several are as frequent. */
static const struct entry *most_frequent(const struct tally *t) {
    const struct entry *most = t->first;
    bool is_tied = false;
    for (const struct entry *e = most->next; e; e = e->next) {
        is_tied = e->times == most->times || (is_tied && e->times < most->times);
        most = e->times > most->times ? e : most;
    }
    return is_tied ? NULL : most;
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct sc_build b;
    struct sc_vec r;
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    for (uint32_t i = 0; i < n; i++) {
        const struct tally *t = states[i];
        const struct entry *most;
        warm(states, i, n);
        SC_TRY(sc_agg_fits(f, (uint64_t)t->n * (2 * sizeof(struct sc_strv) + sizeof(struct ranked))));
        if (f->agg->fn == SC_F_COLLECT_SET) {
            put_all(f, t, &b.child[0]);
            sc_build_close(&b);
        } else if (t->n && (most = most_frequent(t))) {
            sc_unpack(&b, most->n_shown ? shown_of(f, most) : bytes_of(most));
        } else if (t->n) {
            if (is_by_position(f)) SC_TRY(sort_by_position(f, states[i]));
            SC_TRY(put_mode(f, t, &b));
        } else {
            sc_build_null(&b);
        }
    }
    SC_TRY(sc_build_end(&b, &r));
    if (f->agg->fn == SC_F_COLLECT_SET) SC_TRY(order_sets(f, states, n, &r));
    return sc_agg_put(&r, n, out);
}

bool sc_agg_tally(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    const struct sc_type *item = agg->fn == SC_F_MODE ? agg->type : agg->fn == SC_F_COLLECT_SET && agg->type->id == SC_T_ARRAY ? agg->type->fields[0].type : NULL;
    if (!item || !sc_type_eq(item, agg->args[0]->type)) return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct tally), .n_cols = 1, .cols = {sc_type_of(SC_T_BINARY)}, .col_phys = {SC_P_STR}, .init = init,
                              .update = update, .merge = merge, .save = save, .finish = finish, .agg = agg, .large = true};
    return true;
}
