/* Range partitioning: a binary search among the bounds. See partition.h.
 *
 * It runs on normalized prefixes of the first key, and compares whole keys only where these are equal. */
#include <math.h>

#include "partition.h"
#include "roles/common/expr/eval/nested.h"

#define SIGN_BIT ((uint64_t)1 << 63)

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

static uint64_t string_prefix(struct sc_str s) {
    uint64_t prefix = 0;
    for (size_t i = 0; i < sizeof prefix; i++)
        prefix = prefix << 8 | (i < s.n ? (unsigned char)s.p[i] : 0u);
    return prefix;
}

static uint64_t value_prefix(const struct sc_vec *v, uint32_t row) {
    if (v->phys == SC_P_F32)
        return float_prefix((double)((const float *)sc_vec_values(v))[sc_vec_index(v, row)]);
    if (v->phys == SC_P_F64)
        return float_prefix(((const double *)sc_vec_values(v))[sc_vec_index(v, row)]);
    if (v->phys == SC_P_STR)
        return string_prefix(sc_strv_str((const struct sc_strv *)sc_vec_values(v) + sc_vec_index(v, row)));
    if (v->phys < SC_P_I8 || v->phys > SC_P_I128)
        return 0;
    sc_i128 value = sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row));
    return (uint64_t)SC_MAX(SC_MIN(value, (sc_i128)INT64_MAX), (sc_i128)INT64_MIN) ^ SIGN_BIT;
}

static uint64_t key_prefix(char digit, const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row))
        return (digit - '0') & SC_KEY_NULLS_LAST ? UINT64_MAX : 0;
    return (digit - '0') & SC_KEY_DESCENDING ? ~value_prefix(v, row) : value_prefix(v, row);
}

/* The state is the prefix of each bound. */
static struct sc_error *prepare(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env,
                                const void **ret) {
    struct sc_vec list;
    (void)env;
    if (!is_well_formed(e))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid range partitioning"},
                      {"reason", "each key requires an order and a constant array of bounds of its type"});
    const struct sc_expr *bounds = e->args[2];
    uint64_t *prefixes = SC_NEW_N(a, uint64_t, bounds->value->n_items);
    SC_TRY_ALLOC(*ret = prefixes);
    SC_TRY(sc_literal_vec(a, bounds->type, &bounds->value, 1, &list));
    for (uint32_t i = 0; i < bounds->value->n_items; i++)
        prefixes[i] = key_prefix(e->args[0]->value->s.p[0], &list.child[0], i);
    return NULL;
}

/* ---- searching ---- */

/* Without branches, which a search mispredicts half of the time. */
static uint32_t count_smaller(const uint64_t *sorted, uint32_t n, uint64_t prefix) {
    uint32_t low = 0;
    for (; n > 1; n -= n / 2)
        low += (sorted[low + n / 2 - 1] < prefix) * (n / 2);
    return low + (n && sorted[low] < prefix);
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

static struct sc_error *k_range_partition_id(struct sc_call *c) {
    struct sc_str order = c->e->args[0]->value->s;
    uint32_t n_bounds = c->e->args[2]->value->n_items;
    const uint64_t *prefixes = c->state;
    SC_EACH(c, i) {
        uint64_t prefix = key_prefix(order.p[0], &c->args[1], i);
        uint32_t low = count_smaller(prefixes, n_bounds, prefix);
        uint32_t high = low < n_bounds && prefixes[low] == prefix ? n_bounds : low;
        while (low < high) {
            uint32_t middle = low + (high - low) / 2;
            if (prefixes[middle] == prefix && follows_bound(c, order, i, middle))
                low = middle + 1;
            else
                high = middle;
        }
        ((int32_t *)c->out)[i] = (int32_t)low;
    }
    return NULL;
}

static const struct sc_kernel sc_kernels_partition_table[] = {
    {.fn = SC_F_RANGE_PARTITION_ID, .flags = SC_K_NULLS, .run = k_range_partition_id, .prepare = prepare},
};
SC_KERNELS(sc_kernels_partition);
