/* Functions of arrays. Elements are equal as in GROUP BY: null equals null, NaN equals NaN. */
#include "base/buf.h"
#include "base/calendar.h"
#include "roles/common/functions/datetime/moment.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/functions/math/random.h"
#include "search.h"

#define ELEMENTS_MAX (INT64_C(1) << 28) /* of one array that is made from a number */

/* ---- sets of elements ---- */

/* An open-addressed table of places in up to two vectors. */
struct set {
    const struct sc_vec *v[2];
    uint32_t mask;
    uint32_t *rows; /* place + 1 */
    uint8_t *which;
    uint64_t *hashes;
    bool has_null;
};

static struct sc_error *set_new(struct sc_call *c, uint32_t n, struct set *ret) {
    uint32_t slots = 4;
    while (slots < 2 * n) slots *= 2;
    *ret = (struct set){.mask = slots - 1, .rows = SC_NEW_N(c->heap, uint32_t, slots), .which = SC_NEW_N(c->heap, uint8_t, slots), .hashes = SC_NEW_N(c->heap, uint64_t, slots)};
    return ret->rows && ret->which && ret->hashes ? NULL : sc_error_no_memory();
}

static struct sc_error *hash_items(struct sc_call *c, struct sc_items l, uint64_t **ret) {
    uint32_t *rows = SC_NEW_N(c->heap, uint32_t, l.n);
    *ret = SC_NEW_N(c->heap, uint64_t, l.n);
    if (!rows || !*ret) return sc_error_no_memory();
    for (uint32_t i = 0; i < l.n; i++) rows[i] = l.off + i;
    if (l.n) sc_vec_hash(l.v, rows, l.n, false, *ret);
    return NULL;
}

/* Is row `row` of v[which] in the set? With add, it is from now on. */
static bool set_find(struct set *s, unsigned which, uint32_t row, uint64_t hash, bool add) {
    const struct sc_vec *v = s->v[which];
    if (sc_vec_is_null(v, row)) {
        bool had = s->has_null;
        s->has_null |= add;
        return had;
    }
    uint32_t at = (uint32_t)(hash ^ hash >> 32) & s->mask;
    for (; s->rows[at]; at = (at + 1) & s->mask)
        if (s->hashes[at] == hash && sc_vec_compare(s->v[s->which[at]], s->rows[at] - 1, v, row) == 0) return true;
    if (!add) return false;
    s->rows[at] = row + 1;
    s->which[at] = (uint8_t)which;
    s->hashes[at] = hash;
    return false;
}

/* What the elements are compared by: themselves, or the array behind all others that holds their collation keys. */
static struct sc_items keys_of(const struct sc_call *c, uint32_t k, uint32_t arrays, uint32_t row) { return sc_call_items(c, c->n_args > arrays ? k + arrays : k, row); }

/* The set functions return 0.0 for -0.0, at any depth. */
static void normalize_zeros(struct sc_build *b) {
    if (!b || b->failed) return;
    for (uint32_t i = 0; b->phys == SC_P_F32 && i < b->n; i++) ((float *)b->data)[i] += 0.0f;
    for (uint32_t i = 0; b->phys == SC_P_F64 && i < b->n; i++) ((double *)b->data)[i] += 0.0;
    for (uint32_t k = 0; k < b->n_child; k++) normalize_zeros(&b->child[k]);
}

#define FEW_ELEMENTS 12u /* comparing all pairs of them is cheaper than a set */

/* Is the array short and without nulls? */
static bool has_few(struct sc_items l) {
    if (l.n > FEW_ELEMENTS || l.v->phys == SC_P_NONE) return false;
    for (uint32_t j = 0; l.v->valid && j < l.n; j++)
        if (sc_vec_is_null(l.v, l.off + j)) return false;
    return true;
}

static bool has_element(struct sc_items l, struct sc_items of, uint32_t j) { return sc_items_find(l, of.v, of.off + j) < l.n; }

/* Puts the distinct elements that are in `other`, or those that are not. */
static void put_few_distinct(struct sc_items l, struct sc_items other, bool are_in_other, struct sc_build *to) {
    for (uint32_t j = 0; j < l.n; j++)
        if (has_element(other, l, j) == are_in_other && !has_element((struct sc_items){.v = l.v, .off = l.off, .n = j}, l, j)) sc_build_copy(to, l.v, l.off + j);
}

static struct sc_error *k_distinct(struct sc_call *c) { /* array_distinct, array_union */
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        const struct sc_items first = sc_call_items(c, 0, i), last = sc_call_items(c, c->n_args - 1, i);
        if ((c->e->fn == SC_F_ARRAY_DISTINCT || c->e->fn == SC_F_ARRAY_UNION) && has_few(first) && has_few(last)) {
            put_few_distinct(first, (struct sc_items){.v = first.v}, false, to);
            if (c->n_args == 2) put_few_distinct(last, first, false, to);
            continue;
        }
        struct set s = {0};
        uint32_t n = 0, arrays = c->e->fn == SC_F_ARRAY_DISTINCT || c->e->fn == SC_F_ARRAY_DISTINCT_BY ? 1 : 2;
        for (uint32_t k = 0; k < arrays; k++) n += sc_call_items(c, k, i).n;
        SC_TRY(set_new(c, n, &s));
        for (uint32_t k = 0; k < arrays; k++) {
            struct sc_items l = sc_call_items(c, k, i), keys = keys_of(c, k, arrays, i);
            uint64_t *hashes;
            SC_TRY(hash_items(c, keys, &hashes));
            s.v[k] = keys.v;
            for (uint32_t j = 0; j < SC_MIN(l.n, keys.n); j++)
                if (!set_find(&s, k, keys.off + j, hashes[j], true)) sc_build_copy(to, l.v, l.off + j);
        }
    }
    normalize_zeros(c->items);
    return NULL;
}

static struct sc_error *k_intersect(struct sc_call *c) { /* array_intersect, array_except */
    bool both = c->e->fn == SC_F_ARRAY_INTERSECT || c->e->fn == SC_F_ARRAY_INTERSECT_BY;
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items shown = sc_call_items(c, 0, i), l = keys_of(c, 0, 2, i), r = keys_of(c, 1, 2, i);
        struct set other, seen;
        if (c->n_args == 2 && has_few(l) && has_few(r)) {
            put_few_distinct(l, r, both, to);
            continue;
        }
        l.n = SC_MIN(l.n, shown.n);
        uint64_t *hl, *hr;
        SC_TRY(set_new(c, r.n, &other));
        SC_TRY(set_new(c, l.n, &seen));
        SC_TRY(hash_items(c, l, &hl));
        SC_TRY(hash_items(c, r, &hr));
        other.v[0] = seen.v[0] = l.v;
        other.v[1] = r.v;
        for (uint32_t j = 0; j < r.n; j++) (void)set_find(&other, 1, r.off + j, hr[j], true);
        for (uint32_t j = 0; j < l.n; j++)
            if (set_find(&other, 0, l.off + j, hl[j], false) == both && !set_find(&seen, 0, l.off + j, hl[j], true)) sc_build_copy(to, shown.v, shown.off + j);
    }
    normalize_zeros(c->items);
    return NULL;
}

static struct sc_error *k_overlap(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i), r = sc_call_items(c, 1, i);
        struct set s;
        uint64_t *hl, *hr;
        bool found = false, null = false;
        if (has_few(l) && has_few(r)) {
            for (uint32_t j = 0; j < r.n && !found; j++) found = has_element(l, r, j);
            ((uint8_t *)c->out)[i] = found;
            continue;
        }
        SC_TRY(set_new(c, l.n, &s));
        SC_TRY(hash_items(c, l, &hl));
        SC_TRY(hash_items(c, r, &hr));
        s.v[0] = l.v;
        s.v[1] = r.v;
        for (uint32_t j = 0; j < l.n; j++) (void)set_find(&s, 0, l.off + j, hl[j], true);
        for (uint32_t j = 0; j < r.n; j++) {
            bool is_null = sc_vec_is_null(r.v, r.off + j);
            null |= is_null;
            found |= !is_null && set_find(&s, 1, r.off + j, hr[j], false);
        }
        ((uint8_t *)c->out)[i] = found;
        if (!found && l.n && r.n && (null || s.has_null)) sc_call_null(c, i);
    }
    return NULL;
}

/* ---- one element ---- */

static struct sc_error *k_contains(struct sc_call *c) { /* array_contains, array_position, map_contains_key */
    bool position = c->e->fn == SC_F_ARRAY_POSITION;
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        uint32_t found = sc_items_find(l, &c->args[1], i), at = found < l.n ? found + 1 : 0;
        bool null = false;
        for (uint32_t j = 0; j < l.n && !at && (l.v->valid || l.v->phys == SC_P_NONE); j++) null |= sc_vec_is_null(l.v, l.off + j);
        if (position)
            ((int64_t *)c->out)[i] = at;
        else
            ((uint8_t *)c->out)[i] = at != 0;
        if (!position && !at && null) sc_call_null(c, i);
    }
    return NULL;
}

static struct sc_error *k_remove(struct sc_call *c) { /* array_remove, array_compact */
    if (c->n_args == 1 && !c->args->child->valid && c->args->child->phys != SC_P_NONE) return sc_call_show(c, c->args->child);
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items l = sc_call_items(c, 0, i);
        for (uint32_t j = l.off; j < l.off + l.n; j++) {
            bool null = sc_vec_is_null(l.v, j);
            if (c->n_args == 1 ? !null : null || sc_vec_compare(l.v, j, &c->args[1], i) != 0) sc_build_copy(to, l.v, j);
        }
    }
    return NULL;
}

static struct sc_error *k_append(struct sc_call *c) { /* array_append, array_prepend: the element may be null */
    bool first = c->e->fn == SC_F_ARRAY_PREPEND;
    SC_EACH(c, i) {
        if (sc_arg_is_null(c, 0, i)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items l = sc_call_items(c, 0, i);
        if (first) sc_build_copy(to, &c->args[1], i);
        sc_build_range(to, l.v, l.off, l.n);
        if (!first) sc_build_copy(to, &c->args[1], i);
    }
    return NULL;
}

/* array_insert(array, position, element): nulls fill the gap to a position outside. */
static struct sc_error *k_insert(struct sc_call *c) {
    SC_EACH(c, i) {
        if (sc_arg_is_null(c, 0, i) || sc_arg_is_null(c, 1, i)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_items l = sc_call_items(c, 0, i);
        int64_t pos = SC_ARG(c, int32_t, 1, i), at = pos > 0 ? pos - 1 : l.n + pos + 1;
        if (!pos) return sc_error_at(SC_ERR(INVALID_INDEX_OF_ZERO, {NULL, NULL}), c->e->at);
        if (at > ELEMENTS_MAX || at < -ELEMENTS_MAX) return sc_error_no_memory();
        struct sc_build *to = sc_call_open(c, i);
        uint32_t before = (uint32_t)SC_MIN(SC_MAX(at, 0), (int64_t)l.n);
        sc_build_range(to, l.v, l.off, before);
        for (int64_t k = l.n; k < at; k++) sc_build_null(to);
        sc_build_copy(to, &c->args[2], i);
        for (int64_t k = at; k < 0; k++) sc_build_null(to);
        sc_build_range(to, l.v, l.off + before, l.n - before);
    }
    return NULL;
}

static bool has_plain_integers(const struct sc_vec *v) { return v->form == SC_FLAT && !v->valid && (v->phys == SC_P_I32 || v->phys == SC_P_I64); }
static inline int64_t integer_at(const struct sc_vec *v, uint32_t row) { return v->phys == SC_P_I32 ? ((const int32_t *)v->data)[row] : ((const int64_t *)v->data)[row]; }

static struct sc_error *k_extreme(struct sc_call *c) { /* array_max, array_min */
    int want = c->e->fn == SC_F_ARRAY_MAX || c->e->fn == SC_F_ARRAY_MAX_BY ? 1 : -1;
    uint32_t *rows = SC_NEW_N(c->heap, uint32_t, c->total);
    SC_TRY_ALLOC(rows);
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i), keys = keys_of(c, 0, 1, i);
        uint32_t best = SC_NO_ROW;
        int64_t best_key = 0;
        const bool is_plain = has_plain_integers(keys.v);
        for (uint32_t j = keys.off; is_plain && j < keys.off + keys.n; j++) {
            const int64_t key = want > 0 ? integer_at(keys.v, j) : ~integer_at(keys.v, j);
            const bool wins = (best == SC_NO_ROW) | (key > best_key);
            best = wins ? j : best;
            best_key = wins ? key : best_key;
        }
        for (uint32_t j = keys.off; !is_plain && j < keys.off + keys.n; j++)
            if (!sc_vec_is_null(keys.v, j) && (best == SC_NO_ROW || sc_vec_compare(keys.v, j, keys.v, best) * want > 0)) best = j;
        rows[i] = best == SC_NO_ROW ? best : best - keys.off + l.off;
    }
    return sc_call_pick(c, &c->args[0].child[0], rows);
}

/* ---- parts and orders ---- */

static struct sc_error *k_slice(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        int64_t start = SC_ARG(c, int32_t, 1, i), n = SC_ARG(c, int32_t, 2, i), from = start > 0 ? start - 1 : l.n + start;
        if (!start) return sc_error_at(SC_ERR(SLICE_START, {"parameter", "`start`"}, {"functionName", "`slice`"}), c->e->at);
        if (n < 0) return sc_error_at(SC_ERR(SLICE_LENGTH, {"parameter", "`length`"}, {"functionName", "`slice`"}, {"length", SC_F("%" PRId64, n)}), c->e->at);
        ((struct sc_listv *)c->out)[i] = from >= 0 && from < l.n ? (struct sc_listv){l.off + (uint32_t)from, (uint32_t)SC_MIN(n, l.n - from)} : (struct sc_listv){0};
    }
    c->child = c->args->child;
    c->child_rows = c->args->child_rows;
    return NULL;
}

static struct sc_error *k_reverse(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items l = sc_call_items(c, 0, i);
        for (uint32_t j = l.n; j-- > 0;) sc_build_copy(to, l.v, l.off + j);
    }
    return NULL;
}

static struct sc_error *k_concat(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t k = 0; k < c->n_args; k++) {
            struct sc_items l = sc_call_items(c, k, i);
            sc_build_range(to, l.v, l.off, l.n);
        }
    }
    return NULL;
}

/* An insertion sort that goes through all places, and so has no branch to mispredict. */
static void put_few_sorted(struct sc_items l, bool up, struct sc_build *to) {
    int64_t sorted[FEW_ELEMENTS];
    for (uint32_t j = 0; j < l.n; j++) {
        int64_t x = integer_at(l.v, l.off + j);
        for (uint32_t k = 0; k < j; k++) {
            const int64_t least = SC_MIN(x, sorted[k]);
            x = SC_MAX(x, sorted[k]);
            sorted[k] = least;
        }
        sorted[j] = x;
    }
    for (uint32_t j = 0; j < l.n; j++) {
        if (to->phys == SC_P_I32) SC_BUILD_PUT(to, int32_t, (int32_t)sorted[up ? j : l.n - 1 - j]);
        else SC_BUILD_PUT(to, int64_t, sorted[up ? j : l.n - 1 - j]);
    }
}

static struct sc_error *k_sort(struct sc_call *c) { /* sort_array: nulls are smaller than all; array_sort has them last */
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items l = sc_call_items(c, 0, i), keys = sc_call_items(c, c->n_args > 2 ? 2 : 0, i); /* of collated strings */
        const bool up = c->n_args < 2 || SC_ARG(c, uint8_t, 1, i);
        if (keys.v->data == l.v->data && keys.off == l.off && l.n <= FEW_ELEMENTS && has_plain_integers(l.v) && l.v->phys == to->phys) {
            put_few_sorted(l, up, to);
            continue;
        }
        uint32_t *rows = SC_NEW_N(c->heap, uint32_t, 2 * (size_t)l.n);
        SC_TRY_ALLOC(rows);
        for (uint32_t j = 0; j < l.n; j++) rows[j] = keys.off + j;
        sc_sort_rows(keys.v, rows, l.n, !up, up && c->e->fn != SC_F_ARRAY_SORT_BY && c->e->fn != SC_F_ARRAY_SORT, rows + l.n);
        for (uint32_t j = 0; j < l.n; j++) sc_build_copy(to, l.v, rows[j] - keys.off + l.off);
    }
    return NULL;
}

static struct sc_error *k_shuffle(struct sc_call *c) {
    struct sc_random *r;
    SC_TRY(sc_call_random(c, 1, &r));
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        struct sc_items l = sc_call_items(c, 0, i);
        uint32_t *rows = SC_NEW_N(c->heap, uint32_t, l.n);
        SC_TRY_ALLOC(rows);
        for (uint32_t j = 0; j < l.n; j++) { /* Fisher and Yates, inside out */
            uint32_t k = sc_random_below(r, j + 1);
            rows[j] = rows[k];
            rows[k] = l.off + j;
        }
        for (uint32_t j = 0; j < l.n; j++) sc_build_copy(to, l.v, rows[j]);
    }
    return NULL;
}

static struct sc_error *k_repeat(struct sc_call *c) {
    SC_EACH(c, i) {
        if (sc_arg_is_null(c, 1, i)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_build *to = sc_call_open(c, i);
        int64_t n = SC_ARG(c, int32_t, 1, i);
        if (n > ELEMENTS_MAX) return sc_error_no_memory();
        if (n > 0) sc_build_reserve(to, (uint32_t)n);
        for (; n > 0 && !to->failed; n--) sc_build_copy(to, &c->args[0], i);
        if (to->failed) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *k_flatten(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        bool null = false;
        for (uint32_t j = l.off; j < l.off + l.n; j++) null |= sc_vec_is_null(l.v, j);
        if (null) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_build *to = sc_call_open(c, i);
        for (uint32_t j = l.off; j < l.off + l.n; j++) {
            struct sc_listv in = ((const struct sc_listv *)sc_vec_values(l.v))[sc_vec_index(l.v, j)];
            sc_build_range(to, &l.v->child[0], in.off, in.n);
        }
    }
    return NULL;
}

static struct sc_error *k_zip(struct sc_call *c) { /* arrays_zip: nulls for what the shorter ones lack */
    SC_EACH(c, i) {
        struct sc_build *to = sc_call_open(c, i);
        uint32_t n = 0;
        for (uint32_t k = 0; k < c->n_args; k++) n = SC_MAX(n, sc_call_items(c, k, i).n);
        for (uint32_t j = 0; j < n; j++) {
            for (uint32_t k = 0; k < c->n_args; k++) {
                struct sc_items l = sc_call_items(c, k, i);
                if (j < l.n)
                    sc_build_copy(&to->child[k], l.v, l.off + j);
                else
                    sc_build_null(&to->child[k]);
            }
            sc_build_close(to);
        }
    }
    return NULL;
}

static struct sc_error *join(struct sc_call *c, uint32_t i, struct sc_buf *b) { /* array_join */
    struct sc_items l = sc_call_items(c, 0, i);
    struct sc_str separator = sc_arg_str(c, 1, i);
    bool any = false;
    for (uint32_t j = l.off; j < l.off + l.n; j++) {
        bool null = sc_vec_is_null(l.v, j);
        if (null && c->n_args < 3) continue;
        struct sc_str s = null ? sc_arg_str(c, 2, i) : sc_strv_str(&((const struct sc_strv *)sc_vec_values(l.v))[sc_vec_index(l.v, j)]);
        if (any) sc_put_bytes(b, separator.p, separator.n);
        sc_put_bytes(b, s.p, s.n);
        any = true;
    }
    return NULL;
}
SC_TEXTS(k_join, join)

/* ---- sequence ---- */

static int64_t whole_at(const struct sc_call *c, uint32_t k, uint32_t i) { return (int64_t)sc_int_at(c->args[k].data, c->args[k].phys, i & c->mask[k]); }

static void put_whole(struct sc_build *to, int64_t v) {
    switch (to->phys) {
    case SC_P_I8: SC_BUILD_PUT(to, int8_t, (int8_t)v); break;
    case SC_P_I16: SC_BUILD_PUT(to, int16_t, (int16_t)v); break;
    case SC_P_I32: SC_BUILD_PUT(to, int32_t, (int32_t)v); break;
    default: SC_BUILD_PUT(to, int64_t, v);
    }
}

/* The step of a row: a number, or an interval; one towards the end when there is none. */
static struct sc_interval step_at(const struct sc_call *c, uint32_t i, bool down) {
    unsigned id = c->e->args[0]->type->id;
    bool whole = id <= SC_T_LONG;
    if (c->n_args < 3) return whole ? (struct sc_interval){0, 0, down ? -1 : 1} : (struct sc_interval){0, down ? -1 : 1, 0};
    switch (c->e->args[2]->type->id) {
    case SC_T_INTERVAL: return SC_ARG(c, struct sc_interval, 2, i);
    case SC_T_INTERVAL_YM: return (struct sc_interval){SC_ARG(c, int32_t, 2, i), 0, 0};
    case SC_T_INTERVAL_DT: return (struct sc_interval){0, (int32_t)(SC_ARG(c, int64_t, 2, i) / SC_DAY_US), SC_ARG(c, int64_t, 2, i) % SC_DAY_US};
    default: return (struct sc_interval){0, 0, whole_at(c, 2, i)};
    }
}

/* start + k steps; false when that is out of range. */
static bool nth(const struct sc_call *c, int64_t start, struct sc_interval s, int64_t k, int64_t *ret) {
    unsigned id = c->e->args[0]->type->id;
    int64_t months, days, us;
    if (__builtin_mul_overflow(s.months, k, &months) || __builtin_mul_overflow(s.days, k, &days) || __builtin_mul_overflow(s.micros, k, &us)) return false;
    if (id <= SC_T_LONG) return !__builtin_add_overflow(start, us, ret);
    if (months != (int32_t)months || days != (int32_t)days) return false;
    struct sc_interval v = {(int32_t)months, (int32_t)days, us};
    if (id != SC_T_DATE) return sc_move_timestamp(start, v, c->state, ret);
    int32_t day;
    if (!sc_move_date((int32_t)start, v, &day)) return false;
    *ret = day + sc_floor_div(us, SC_DAY_US);
    return true;
}

static struct sc_error *k_sequence(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t start = whole_at(c, 0, i), stop = whole_at(c, 1, i), v = start;
        struct sc_interval s = step_at(c, i, start > stop);
        int64_t way = s.months ? s.months : s.days ? s.days : s.micros;
        if (c->e->args[0]->type->id == SC_T_DATE && !s.months && !s.days && s.micros)
            return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Invalid step for a sequence of dates"}, {"reason", "it must be at least one day"}), c->e->at);
        if (start != stop && (!way || (way > 0) != (stop > start)))
            return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Illegal sequence boundaries"}, {"reason", SC_F("%" PRId64 " to %" PRId64 " cannot be generated with this step", start, stop)}), c->e->at);
        struct sc_build *to = sc_call_open(c, i);
        if (way && c->e->args[0]->type->id <= SC_T_LONG) { /* it is known how many there will be */
            uint64_t span = start < stop ? (uint64_t)stop - (uint64_t)start : (uint64_t)start - (uint64_t)stop, more = span / (way > 0 ? (uint64_t)way : -(uint64_t)way);
            if (more >= ELEMENTS_MAX) return sc_error_no_memory();
            sc_build_reserve(to, (uint32_t)more + 1);
        }
        for (int64_t k = 1; start == stop || way > 0 ? v <= stop : v >= stop; k++) {
            if (k > ELEMENTS_MAX || to->failed) return sc_error_no_memory();
            put_whole(to, v);
            if (start == stop || !nth(c, start, s, k, &v)) break;
            if (v == stop && way > 0 && c->e->args[0]->type->id == SC_T_DATE && s.micros * k % SC_DAY_US) break; /* after that day's midnight */
        }
    }
    return NULL;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
#define A SC_M(ARRAY)
#define ANY SC_M_ANY
static const struct sc_kernel sc_kernels_array_table[] = {
    {SC_F_ARRAY_DISTINCT, 0, {A}, A, k_distinct}, {SC_F_ARRAY_UNION, 0, {A, A}, A, k_distinct}, {SC_F_ARRAY_INTERSECT, 0, {A, A}, A, k_intersect},
    {SC_F_ARRAY_EXCEPT, 0, {A, A}, A, k_intersect}, {SC_F_ARRAY_DISTINCT_BY, 0, {A, A}, A, k_distinct}, {SC_F_ARRAY_UNION_BY, SC_K_VARIADIC, {A, A, A}, A, k_distinct},
    {SC_F_ARRAY_INTERSECT_BY, SC_K_VARIADIC, {A, A, A}, A, k_intersect}, {SC_F_ARRAY_EXCEPT_BY, SC_K_VARIADIC, {A, A, A}, A, k_intersect},
    {SC_F_ARRAYS_OVERLAP, 0, {A, A}, SC_M(BOOLEAN), k_overlap},
    {SC_F_ARRAY_CONTAINS, 0, {A, ANY}, SC_M(BOOLEAN), k_contains}, {SC_F_MAP_CONTAINS_KEY, 0, {SC_M(MAP), ANY}, SC_M(BOOLEAN), k_contains},
    {SC_F_ARRAY_POSITION, 0, {A, ANY}, SC_M(LONG), k_contains}, {SC_F_ARRAY_REMOVE, 0, {A, ANY}, A, k_remove}, {SC_F_ARRAY_COMPACT, 0, {A}, A, k_remove},
    {SC_F_ARRAY_APPEND, SC_K_NULLS, {A, ANY}, A, k_append}, {SC_F_ARRAY_PREPEND, SC_K_NULLS, {A, ANY}, A, k_append},
    {SC_F_ARRAY_INSERT, SC_K_NULLS, {A, SC_M(INT), ANY}, A, k_insert}, {SC_F_ARRAY_MAX, 0, {A}, ANY, k_extreme}, {SC_F_ARRAY_MIN, 0, {A}, ANY, k_extreme},
    {SC_F_SLICE, 0, {A, SC_M(INT), SC_M(INT)}, A, k_slice}, {SC_F_REVERSE, 0, {A}, A, k_reverse}, {SC_F_CONCAT, SC_K_VARIADIC, {A}, A, k_concat},
    {SC_F_ARRAY_MAX_BY, 0, {A, A}, ANY, k_extreme}, {SC_F_ARRAY_MIN_BY, 0, {A, A}, ANY, k_extreme}, {SC_F_SORT_ARRAY_BY, 0, {A, SC_M(BOOLEAN), A}, A, k_sort},
    {SC_F_ARRAY_SORT, 0, {A}, A, k_sort},
    {SC_F_ARRAY_SORT_BY, 0, {A, SC_M(BOOLEAN), A}, A, k_sort}, {SC_F_SORT_ARRAY, 0, {A, SC_M(BOOLEAN)}, A, k_sort}, {SC_F_SHUFFLE, SC_K_ROWWISE, {A, SC_M(LONG)}, A, k_shuffle},
    {SC_F_ARRAY_REPEAT, SC_K_NULLS, {ANY, SC_M(INT)}, A, k_repeat}, {SC_F_FLATTEN, 0, {A}, A, k_flatten}, {SC_F_ARRAYS_ZIP, SC_K_VARIADIC, {A}, A, k_zip},
    {SC_F_SEQUENCE, SC_K_VARIADIC, {ANY, ANY}, A, k_sequence, .prepare = sc_prepare_argument_zone}, F(ARRAY_JOIN, .run = k_join),
};
SC_KERNELS(sc_kernels_array);
