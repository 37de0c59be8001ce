/* collect_set and mode: each different value once (tally.h), and for mode how often it came and where first.
 *
 * Outside an operator a state is, for each value, its count, its bytes, what is shown for it, and by position its
 * first position. Without positions, mode's values are saved in the order in which they came, which decides ties.
 * Under a collation mode has a key as its last argument: that is counted, and the first value which had it is shown. */
#include "agg.h"
#include "position.h"
#include "roles/common/column/pack.h"
#include "spark_map.h"
#include "tally.h"

#define CHUNK 64u  /* values whose cache misses overlap */
#define FEW 32u    /* are sorted by insertion */
#define HOT 1024u /* rows of one value */
#define AHEAD 4u   /* states */

static void init(void *s) {
    memset(s, 0, sizeof(struct sc_tally));
}

static bool is_by_position(const struct sc_agg_fn *f) {
    return f->agg->order == SC_ORDER_BY_POSITION;
}

static size_t stride_of(const struct sc_agg_fn *f) {
    if (f->agg->fn == SC_F_COLLECT_SET)
        return f->agg->legacy ? SC_TALLY_COUNTS : SC_TALLY_KEYS;
    const bool has_prefix = is_by_position(f) && sc_position_has_prefix(f->agg);
    return has_prefix || sc_expr_own_args(f->agg) > 1 ? SC_TALLY_WHOLE : SC_TALLY_COUNTS;
}

static bool is_wide(const struct sc_agg_fn *f) {
    return sc_phys_of(f->agg->args[0]->type) == SC_P_I128;
}

static struct sc_str bytes_of(const struct sc_tally_cell *c) {
    return sc_tally_bytes((const void *)c);
}

static struct sc_str shown_of(const struct sc_tally_cell *c, size_t stride) {
    return stride == SC_TALLY_WHOLE && c->shown.n ? c->shown : bytes_of(c);
}

static struct sc_position position_of(const struct sc_tally_cell *c, size_t stride) {
    return (struct sc_position){c->ordinal, stride == SC_TALLY_WHOLE ? c->prefix : (struct sc_str){0}};
}

/* ---- adding ---- */

struct pending {
    struct sc_tally *tally;
    struct sc_tally_cell cell;
};

static bool keep(struct sc_agg_heap *heap, struct sc_str s, struct sc_str *ret) {
    *ret = (struct sc_str){s.n ? heap->keep(heap, s.p, (uint32_t)s.n) : NULL, s.n};
    return ret->p || !s.n;
}

static inline bool is_before(const struct sc_tally_cell *a, const struct sc_tally_cell *b, size_t stride) {
    const struct sc_position x = position_of(a, stride), y = position_of(b, stride);
    return sc_position_compare(&x, &y) < 0;
}

/* A small table whose values come often is made sparse, since every probe after the first is a mispredicted branch. */
static bool is_crowded(const struct sc_tally *t) {
    return sc_tally_capacity(t) < SC_MIN(16 * (uint64_t)t->n, (uint64_t)HOT);
}

static inline __attribute__((always_inline)) bool add_as(const struct pending *rows, uint32_t n, size_t stride,
                                                         bool by_position, struct sc_agg_heap *heap) {
    bool has_large = false;
    for (const struct pending *p = rows; p < rows + n; p++) {
        sc_tally_prefetch(p->tally, stride, &p->cell.key);
        has_large |= sc_tally_is_large(&p->cell.key);
    }
    for (const struct pending *p = rows; has_large && p < rows + n; p++)
        sc_tally_prefetch_bytes(p->tally, stride, &p->cell.key);
    for (const struct pending *p = rows; p < rows + n; p++) {
        struct sc_tally_cell *c = sc_tally_find(p->tally, stride, &p->cell.key);
        const bool is_new = !c;
        if (is_new)
            c = sc_tally_add(p->tally, stride, &p->cell.key, heap);
        if (!c)
            return false;
        if (stride == SC_TALLY_KEYS)
            continue;
        c->times += p->cell.times;
        if (is_new || (by_position && is_before(&p->cell, c, stride))) {
            c->ordinal = by_position ? p->cell.ordinal : p->tally->n;
            if (stride == SC_TALLY_WHOLE &&
                !(keep(heap, p->cell.prefix, &c->prefix) && keep(heap, p->cell.shown, &c->shown)))
                return false;
        }
        if (c->times % HOT == 0 && is_crowded(p->tally) && !sc_tally_grow(p->tally, stride, heap))
            return false;
    }
    return true;
}

static struct sc_error *add(const struct sc_agg_fn *f, const struct pending *rows, uint32_t n,
                            struct sc_agg_heap *heap) {
    const size_t stride = stride_of(f);
    const bool is_added = stride == SC_TALLY_KEYS     ? add_as(rows, n, SC_TALLY_KEYS, false, heap)
                          : stride == SC_TALLY_COUNTS ? add_as(rows, n, SC_TALLY_COUNTS, is_by_position(f), heap)
                                                      : add_as(rows, n, SC_TALLY_WHOLE, is_by_position(f), heap);
    return is_added ? NULL : sc_error_no_memory();
}

/* These two make the keys that need no buffer, and return whether that was all. */
static bool pack_short_keys(const struct sc_vec *key, const uint32_t *rows, uint32_t n, struct pending *to) {
    struct sc_strv packed[CHUNK];
    const bool all = sc_pack_short(key, rows, n, packed);
    for (uint32_t i = 0; i < n; i++) {
        memcpy(&to[i].cell.key, &packed[i], sizeof packed[i]);
        to[i].cell.key.words[0] += packed[i].n != 0;
    }
    return all;
}

static bool shorten_keys(const struct sc_vec *key, const uint32_t *rows, uint32_t n, struct pending *to) {
    bool all = true;
    for (uint32_t i = 0; i < n; i++)
        all &= sc_tally_shorten(sc_int_at(sc_vec_values(key), key->phys, sc_vec_index(key, rows[i])), &to[i].cell.key);
    return all;
}

/* Packs the rows' values into `b` and points to them. Those whose keys are done are left out, unless they are shown. */
static bool pack_rest(const struct sc_vec *key, const struct sc_vec *shown, const uint32_t *rows, uint32_t n,
                      struct sc_buf *b, struct pending *to) {
    size_t ends[CHUNK][2], start = 0;
    b->n = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (!to[i].cell.key.small.size)
            sc_pack(b, key, rows[i], true);
        ends[i][0] = b->n;
        if (shown)
            sc_pack(b, shown, rows[i], true);
        ends[i][1] = b->n;
    }
    const char *bytes = b->p ? (const char *)b->p : "";
    for (uint32_t i = 0; i < n && !b->failed; start = ends[i++][1]) {
        if (!to[i].cell.key.small.size)
            to[i].cell.key = sc_tally_key_of((struct sc_str){bytes + start, ends[i][0] - start});
        to[i].cell.shown = (struct sc_str){bytes + ends[i][0], ends[i][1] - ends[i][0]};
    }
    return !b->failed;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args,
                               uint32_t n_args, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    n_args -= is_by_position(f) ? SC_POSITION_ARGS : 0;
    const struct sc_vec *positions = is_by_position(f) ? args + n_args : NULL;
    const struct sc_vec *key = f->agg->fn == SC_F_MODE ? &args[n_args - 1] : args, *shown = key != args ? args : NULL;
    struct pending pending[CHUNK];
    uint32_t rows[CHUNK];
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e;) {
        uint32_t k = 0;
        for (; i < n && k < CHUNK; i++) {
            const uint32_t row = rows[k] = sel ? sel[i] : i;
            struct sc_position at = {0};
            if (sc_vec_is_null(args, row) || sc_vec_is_null(key, row) ||
                (positions && !sc_position_at(positions, row, &at)))
                continue;
            __builtin_prefetch(states[i]);
            pending[k++] = (struct pending){states[i], {.times = 1, .ordinal = at.ordinal, .prefix = at.prefix}};
        }
        const bool are_packed = (is_wide(f) ? shorten_keys : pack_short_keys)(key, rows, k, pending);
        const bool is_ready = (are_packed && !shown) || pack_rest(key, shown, rows, k, &b, pending);
        e = is_ready ? add(f, pending, k, heap) : sc_error_no_memory();
    }
    sc_buf_free(&b);
    return e;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols,
                              const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    struct pending pending[CHUNK];
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (sc_agg_is_null(cols, sel, i))
            continue;
        const struct sc_str all = sc_vec_str(cols, sel ? sel[i] : i);
        for (struct sc_reader r = sc_reader(all.p, all.n); sc_get_left(&r);) {
            struct sc_tally_cell *c = &pending[k].cell;
            pending[k] = (struct pending){states[i], {.times = sc_get_varint(&r)}};
            const struct sc_str bytes = sc_get_str(&r);
            if (!is_wide(f) || bytes.n != sizeof(sc_i128) || !sc_tally_shorten(sc_unpack_wide(bytes.p), &c->key))
                c->key = sc_tally_key_of(bytes);
            c->shown = sc_get_str(&r);
            if (is_by_position(f)) {
                c->ordinal = sc_get_varint(&r);
                c->prefix = sc_get_str(&r);
            }
            if (r.failed)
                return sc_agg_damaged(f);
            k = (k + 1) % CHUNK;
            if (!k)
                SC_TRY(add(f, pending, CHUNK, heap));
        }
    }
    return add(f, pending, k, heap);
}

/* ---- reading ---- */

struct ranked {
    uint64_t rank;
    const struct sc_tally_cell *cell;
};

static int by_rank(const void *a, const void *b) {
    const struct ranked *x = a, *y = b;
    if (x->rank != y->rank)
        return x->rank > y->rank ? 1 : -1;
    return sc_str_cmp(bytes_of(x->cell), bytes_of(y->cell));
}

static int by_prefix_and_rank(const void *a, const void *b) {
    const struct ranked *x = a, *y = b;
    const int sign = sc_str_cmp(x->cell->prefix, y->cell->prefix);
    return sign ? sign : by_rank(a, b);
}

static void sort_by_rank(struct ranked *v, uint32_t n) {
    if (n > FEW) {
        qsort(v, n, sizeof *v, by_rank);
        return;
    }
    for (uint32_t i = 1, k; i < n; i++) {
        const struct ranked x = v[i];
        for (k = i; k && by_rank(&v[k - 1], &x) > 0; k--)
            v[k] = v[k - 1];
        v[k] = x;
    }
}

/* Room for the values of any one of a call's states. */
struct reading {
    const struct sc_agg_fn *f;
    size_t stride;
    uint32_t largest;
    const struct sc_tally_cell **cells;
    struct widened {
        struct sc_tally_cell cell;
        char bytes[sizeof(sc_i128)];
    } *widened;            /* copies of the cells with shortened keys */
    struct ranked *ranked; /* made when it is first needed, like the rest */
    uint32_t *hashes;
    struct sc_build values;
    struct sc_buf scratch;
};

static bool begin_reading(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct reading *r) {
    *r = (struct reading){f, stride_of(f)};
    for (uint32_t i = 0; i < n; i++)
        r->largest = SC_MAX(r->largest, ((const struct sc_tally *)states[i])->n);
    r->cells = SC_NEW_N(f->heap, const struct sc_tally_cell *, (size_t)r->largest + 1);
    r->widened = is_wide(f) ? SC_NEW_N(f->heap, struct widened, (size_t)r->largest + 1) : NULL;
    return r->cells && (r->widened || !is_wide(f));
}

static void widen(struct reading *r, uint32_t i) {
    struct widened *to = &r->widened[i];
    memcpy(&to->cell, r->cells[i], r->stride);
    if (sc_tally_is_large(&to->cell.key))
        return;
    sc_pack_wide(sc_tally_shortened(&to->cell.key), to->bytes);
    to->cell.key = (union sc_tally_key){.large = {sizeof to->bytes + 1, .bytes = to->bytes}};
    r->cells[i] = &to->cell;
}

/* Lists the cells of states[i], and returns their number. */
static uint32_t read_state(struct reading *r, void *const *states, uint32_t i, uint32_t n) {
    const struct sc_tally *t = states[i], *later = states[SC_MIN(i + AHEAD, n - 1)];
    for (size_t at = 0; at < SC_MIN(sc_tally_capacity(later), FEW) * r->stride; at += 64)
        __builtin_prefetch((const char *)later->cells + at);
    sc_tally_list(t, r->stride, r->cells);
    for (uint32_t k = 0; r->widened && k < t->n; k++)
        widen(r, k);
    return t->n;
}

static bool make_ranks(struct reading *r) {
    if (!r->ranked)
        r->ranked = SC_NEW_N(r->f->heap, struct ranked, r->largest);
    return r->ranked != NULL;
}

static bool sort_by_position(struct reading *r, uint32_t n) {
    if (!make_ranks(r))
        return false;
    for (uint32_t i = 0; i < n; i++)
        r->ranked[i] = (struct ranked){r->cells[i]->ordinal, r->cells[i]};
    if (r->stride == SC_TALLY_WHOLE)
        qsort(r->ranked, n, sizeof *r->ranked, by_prefix_and_rank);
    else
        sort_by_rank(r->ranked, n);
    for (uint32_t i = 0; i < n; i++)
        r->cells[i] = r->ranked[i].cell;
    return true;
}

static void put_cell(const struct reading *r, const struct sc_tally_cell *c, struct sc_buf *b) {
    sc_put_varint(b, r->stride == SC_TALLY_KEYS ? 1 : c->times);
    sc_put_str(b, bytes_of(c));
    sc_put_str(b, r->stride == SC_TALLY_WHOLE ? c->shown : (struct sc_str){0});
    if (!is_by_position(r->f))
        return;
    sc_put_varint(b, c->ordinal);
    sc_put_str(b, position_of(c, r->stride).prefix);
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    struct sc_buf b = {.limit = INT32_MAX};
    struct reading r;
    *f->failed |= !begin_reading(f, states, n, &r);
    for (uint32_t i = 0; i < n && !*f->failed; i++) {
        const uint32_t count = read_state(&r, states, i, n);
        b.n = 0;
        if (count && r.stride != SC_TALLY_KEYS && !is_by_position(f))
            b.failed |= !sort_by_position(&r, count);
        for (uint32_t k = 0; k < count; k++)
            put_cell(&r, r.cells[k], &b);
        const struct sc_str own = {b.p ? (const char *)b.p : "", b.n};
        const struct sc_str s = b.failed ? (struct sc_str){0} : sc_arena_str(f->heap, own);
        *f->failed |= !s.p;
        ((struct sc_strv *)cols[0].data)[i] = s.p ? sc_strv_make(s.p, (uint32_t)s.n) : (struct sc_strv){0};
    }
    sc_buf_free(&b);
}

/* The values of the listed cells as a vector, until the next call. */
static struct sc_error *unpack_cells(struct reading *r, uint32_t n, struct sc_vec *ret) {
    if (r->values.type)
        sc_build_reset(&r->values);
    else
        SC_TRY(sc_build_init(&r->values, r->f->heap, r->f->agg->args[0]->type));
    for (uint32_t i = 0; i < n; i++)
        sc_unpack(&r->values, shown_of(r->cells[i], r->stride));
    return sc_build_end(&r->values, ret);
}

/* In the order of Spark's hash table, which follows from the values alone. In Spark 3.5, of those that
 * want one slot the first to arrive comes first. */
static struct sc_error *put_set(struct reading *r, uint32_t n, struct sc_build *to) {
    struct sc_vec v;
    if (n > 1) {
        SC_TRY(make_ranks(r) ? unpack_cells(r, n, &v) : sc_error_no_memory());
        for (uint32_t i = 0; i < n; i++) {
            const uint64_t rank = r->f->agg->legacy ? (uint64_t)sc_scala12_set_slot(sc_java_hash(&v, i, &r->scratch), n) << 32 | r->cells[i]->ordinal : sc_scala_set_rank(sc_scala_hash(&v, i, &r->scratch), n);
            r->ranked[i] = (struct ranked){rank, r->cells[i]};
        }
        sort_by_rank(r->ranked, n);
    }
    for (uint32_t i = 0; i < n; i++)
        sc_unpack(&to->child[0], bytes_of(n > 1 ? r->ranked[i].cell : r->cells[i]));
    sc_build_close(to);
    return NULL;
}

/* Of the values that came `times` times, the first in Spark's hash table. */
static struct sc_error *first_in_map(struct reading *r, uint32_t n, uint64_t times, const struct sc_tally_cell **ret) {
    struct sc_vec v;
    if (!r->hashes)
        SC_TRY_ALLOC(r->hashes = SC_NEW_N(r->f->heap, uint32_t, 2 * (size_t)r->largest));
    SC_TRY(sort_by_position(r, n) ? unpack_cells(r, n, &v) : sc_error_no_memory());
    uint32_t *places = r->hashes + n, best = UINT32_MAX;
    for (uint32_t i = 0; i < n; i++)
        r->hashes[i] = sc_java_hash(&v, i, &r->scratch);
    if (!sc_spark_map_places(r->f->heap, r->hashes, n, places))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        if (r->cells[i]->times == times && places[i] < best) {
            best = places[i];
            *ret = r->cells[i];
        }
    }
    return NULL;
}

/* The most frequent value; of several the first one in the order of WITHIN GROUP, or else in Spark's hash table. */
static struct sc_error *put_mode(struct reading *r, uint32_t n, struct sc_build *to) {
    const struct sc_window_spec *within = r->f->agg->window;
    const struct sc_tally_cell *most = r->cells[0];
    bool is_tied = false;
    for (uint32_t i = 1; i < n; i++) {
        const struct sc_tally_cell *c = r->cells[i];
        is_tied = c->times == most->times || (is_tied && c->times < most->times);
        if (c->times > most->times ||
            (within && c->times == most->times && (sc_str_cmp(bytes_of(c), bytes_of(most)) < 0) != (within->order[0] & 1)))
            most = c;
    }
    if (is_tied && !within)
        SC_TRY(first_in_map(r, n, most->times, &most));
    sc_unpack(to, shown_of(most, r->stride));
    return NULL;
}

static struct sc_error *put_all(struct reading *r, void *const *states, uint32_t n, struct sc_build *to) {
    SC_TRY(sc_agg_fits(r->f, (uint64_t)r->largest * (2 * sizeof(struct sc_strv) + sizeof(struct ranked))));
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t count = read_state(r, states, i, n);
        if (r->f->agg->fn == SC_F_COLLECT_SET)
            SC_TRY(put_set(r, count, to));
        else if (count)
            SC_TRY(put_mode(r, count, to));
        else
            sc_build_null(to);
    }
    return r->scratch.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct reading r;
    struct sc_build b;
    struct sc_vec v;
    SC_TRY(begin_reading(f, states, n, &r) ? sc_build_init(&b, f->heap, f->agg->type) : sc_error_no_memory());
    struct sc_error *e = put_all(&r, states, n, &b);
    sc_buf_free(&r.scratch);
    SC_TRY(e ? e : sc_build_end(&b, &v));
    return sc_agg_put(&v, n, out);
}

bool sc_agg_tally(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    const bool is_set = agg->fn == SC_F_COLLECT_SET && agg->type->id == SC_T_ARRAY;
    const struct sc_type *item = agg->fn == SC_F_MODE ? agg->type : is_set ? agg->type->fields[0].type : NULL;
    if (!item || !sc_type_eq(item, agg->args[0]->type))
        return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct sc_tally),
                              .n_cols = 1,
                              .cols = {sc_type_of(SC_T_BINARY)},
                              .col_phys = {SC_P_STR},
                              .init = init,
                              .update = update,
                              .merge = merge,
                              .save = save,
                              .finish = finish,
                              .agg = agg,
                              .large = true};
    return true;
}
