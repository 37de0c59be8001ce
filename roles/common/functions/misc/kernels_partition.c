/* Range partitioning: a binary search among the bounds. See partition.h.
 *
 * It runs on normalized prefixes of the first key, and compares whole keys only where these are equal. */
#include <math.h>

#include "partition.h"
#include "roles/common/expr/eval/nested.h"

#define SIGN_BIT ((uint64_t)1 << 63)
#define BLOCK_ROWS 256u

struct range_bounds {
    struct sc_str shared; /* what all strings among the first key's bounds begin with, which prefixes leave out */
    uint64_t *prefixes;
};

static bool is_literal(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && !e->value->null;
}

static bool is_well_formed(const struct sc_expr *e) {
    if (!is_literal(e->args[0]) || e->n_args < 3 || e->n_args != 1 + 2 * e->args[0]->value->s.n)
        return false;
    for (uint32_t k = 1; k < e->n_args; k += 2) {
        const struct sc_expr *bounds = e->args[k + 1];
        if (!is_literal(bounds) || bounds->type->id != SC_T_ARRAY ||
            bounds->value->n_items != e->args[2]->value->n_items ||
            !sc_type_eq(bounds->type->fields[0].type, e->args[k]->type))
            return false;
    }
    return true;
}

/* ---- prefixes: of two values, the one with the smaller prefix is smaller ---- */

static uint64_t float_prefix(double value) {
    uint64_t bits;
    if (isnan(value))
        return UINT64_MAX;
    value += 0.0; /* -0.0 equals 0.0 */
    memcpy(&bits, &value, sizeof bits);
    return bits & SIGN_BIT ? ~bits : bits | SIGN_BIT;
}

static uint64_t string_prefix(struct sc_str shared, struct sc_str s) {
    const int sign = shared.n ? memcmp(s.p, shared.p, SC_MIN(s.n, shared.n)) : 0;
    uint64_t prefix = 0;
    if (sign || s.n <= shared.n)
        return sign > 0 ? UINT64_MAX : 0;
    if (s.n - shared.n >= sizeof prefix)
        memcpy(&prefix, s.p + shared.n, sizeof prefix);
    else
        memcpy(&prefix, s.p + shared.n, s.n - shared.n);
    return __builtin_bswap64(prefix);
}

static inline uint64_t value_prefix(struct sc_str shared, const struct sc_vec *v, uint32_t row) {
    if (v->phys == SC_P_F32)
        return float_prefix((double)((const float *)sc_vec_values(v))[sc_vec_index(v, row)]);
    if (v->phys == SC_P_F64)
        return float_prefix(((const double *)sc_vec_values(v))[sc_vec_index(v, row)]);
    if (v->phys == SC_P_STR)
        return string_prefix(shared, sc_vec_str(v, row));
    if (v->phys < SC_P_I8 || v->phys > SC_P_I128)
        return 0;
    sc_i128 value = sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row));
    return (uint64_t)SC_MAX(SC_MIN(value, (sc_i128)INT64_MAX), (sc_i128)INT64_MIN) ^ SIGN_BIT;
}

static inline uint64_t key_prefix(char digit, struct sc_str shared, const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row))
        return (digit - '0') & SC_KEY_NULLS_LAST ? UINT64_MAX : 0;
    return (digit - '0') & SC_KEY_DESCENDING ? ~value_prefix(shared, v, row) : value_prefix(shared, v, row);
}

static struct sc_str shared_start(const struct sc_vec *v, uint32_t n) {
    struct sc_str shared = {0};
    for (uint32_t i = 0; v->phys == SC_P_STR && i < n; i++) {
        if (sc_vec_is_null(v, i))
            continue;
        const struct sc_str s = sc_vec_str(v, i);
        size_t k = shared.p ? 0 : s.n;
        while (k < SC_MIN(shared.n, s.n) && shared.p[k] == s.p[k])
            k++;
        shared = (struct sc_str){s.p, k};
    }
    return shared;
}

static struct sc_error *prepare(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env,
                                const void **ret) {
    struct sc_vec list;
    (void)env;
    if (!is_well_formed(e))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid range partitioning"},
                      {"reason", "each key requires an order and a constant array of bounds of its type"});
    const struct sc_expr *bounds = e->args[2];
    struct range_bounds *b = SC_NEW(a, struct range_bounds);
    SC_TRY_ALLOC(*ret = b);
    SC_TRY_ALLOC(b->prefixes = SC_NEW_N(a, uint64_t, bounds->value->n_items));
    SC_TRY(sc_literal_vec(a, bounds->type, &bounds->value, 1, &list));
    b->shared = shared_start(&list.child[0], bounds->value->n_items);
    for (uint32_t i = 0; i < bounds->value->n_items; i++)
        b->prefixes[i] = key_prefix(e->args[0]->value->s.p[0], b->shared, &list.child[0], i);
    return NULL;
}

/* ---- searching ---- */

/* For many prefixes side by side, since each step of one search waits for the last. */
static void count_smaller(const uint64_t *sorted, uint32_t n_sorted, const uint64_t *prefixes, uint32_t n,
                          uint32_t *counts) {
    memset(counts, 0, n * sizeof *counts);
    for (uint32_t left = n_sorted + 1, half; (half = left / 2); left -= half)
        for (uint32_t i = 0; i < n; i++)
            counts[i] += half & -(uint32_t)(sorted[counts[i] + half - 1] < prefixes[i]);
}

static bool follows_bound(const struct sc_call *c, struct sc_str order, uint32_t row, uint32_t bound) {
    for (uint32_t k = 0; k < order.n; k++) {
        struct sc_items bounds = sc_call_items(c, 2 * k + 2, row);
        int sign = sc_key_compare(order.p[k], &c->args[2 * k + 1], row, bounds.v, bounds.off + bound);
        if (sign)
            return sign > 0;
    }
    return false;
}

/* `low` is the first bound that has the row's prefix. */
static uint32_t break_tie(const struct sc_call *c, struct sc_str order, uint32_t row, uint32_t low) {
    const uint64_t *prefixes = ((const struct range_bounds *)c->state)->prefixes, prefix = prefixes[low];
    for (uint32_t high = c->e->args[2]->value->n_items; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        if (prefixes[middle] == prefix && follows_bound(c, order, row, middle))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct sc_error *k_range_partition_id(struct sc_call *c) {
    const struct sc_str order = c->e->args[0]->value->s;
    const uint32_t n_bounds = c->e->args[2]->value->n_items;
    const struct range_bounds b = *(const struct range_bounds *)c->state;
    const struct sc_vec key = c->args[1];
    uint64_t prefixes[BLOCK_ROWS];
    uint32_t lows[BLOCK_ROWS];
    for (uint32_t from = 0; from < c->n; from += BLOCK_ROWS) {
        const uint32_t n = SC_MIN(c->n - from, BLOCK_ROWS);
        for (uint32_t i = 0; i < n; i++)
            prefixes[i] = key_prefix(order.p[0], b.shared, &key, c->rows ? c->rows[from + i] : from + i);
        count_smaller(b.prefixes, n_bounds, prefixes, n, lows);
        for (uint32_t i = 0; i < n; i++) {
            const uint32_t row = c->rows ? c->rows[from + i] : from + i, low = lows[i];
            const bool ties = low < n_bounds && b.prefixes[low] == prefixes[i];
            ((int32_t *)c->out)[row] = (int32_t)(ties ? break_tie(c, order, row, low) : low);
        }
    }
    return NULL;
}

static const struct sc_kernel sc_kernels_partition_table[] = {
    {.fn = SC_F_RANGE_PARTITION_ID, .flags = SC_K_NULLS, .run = k_range_partition_id, .prepare = prepare},
};
SC_KERNELS(sc_kernels_partition);
