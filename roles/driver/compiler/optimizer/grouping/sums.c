/* FactorSums: any number of sums that differ by a constant need two functions.
 *
 *   SELECT sum(x + 1), sum(x + 2), sum(x + 3) FROM t
 *
 *   Aggregate sum(x + 1), sum(x + 2), sum(x + 3)   ->   Project s + n * 1, s + n * 2, s + n * 3
 *                                                       +- Aggregate sum(x) AS s, count(x) AS n
 *
 * Only where it leaves fewer functions, and where neither x + 1 nor either sum can overflow: an error stays one. */
#include "roles/driver/compiler/optimizer/properties/properties.h"

/* x without casts that only widen it: sums of both are the same, of the same type. */
static const struct sc_expr *narrow(const struct sc_expr *x) {
    while (x->kind == SC_X_CAST && sc_type_is_integral(x->type) && sc_type_is_integral(x->args[0]->type) &&
           x->args[0]->type->id <= x->type->id)
        x = x->args[0];
    return x;
}

static int64_t largest(const struct sc_type *t) {
    return t->id == SC_T_BYTE ? INT8_MAX : t->id == SC_T_SHORT ? INT16_MAX : INT32_MAX;
}

/* The x of sum(x + *ret_shift), if all that is far from every limit; else NULL. */
static const struct sc_expr *shifted_column(struct sc_opt *o, const struct sc_logical *input, const struct sc_expr *e,
                                            sc_i128 *ret_shift) {
    if (e->kind != SC_X_AGG || e->fn != SC_F_SUM || e->distinct || e->type->id != SC_T_LONG)
        return NULL;
    const struct sc_expr *add = narrow(e->args[0]);
    if (!(sc_expr_is_call(add, SC_F_ADD) || sc_expr_is_call(add, SC_F_SUB)) || !sc_type_is_integral(add->type))
        return NULL;
    const bool swaps = add->fn == SC_F_ADD && narrow(add->args[0])->kind == SC_X_LITERAL;
    const struct sc_expr *x = narrow(add->args[swaps]), *by = narrow(add->args[!swaps]);
    struct sc_exact_range r;
    if (x->kind != SC_X_COLUMN || !sc_type_is_integral(x->type) || by->kind != SC_X_LITERAL ||
        !sc_value_as_stored(by->value, by->type, ret_shift))
        return NULL;
    const sc_i128 c = *ret_shift *= add->fn == SC_F_SUB ? -1 : 1, limit = largest(add->type);
    if (!sc_bounds_of(sc_stats_of(o, input), x, &r))
        r = (struct sc_exact_range){-largest(x->type) - 1, largest(x->type)}; /* too wide for a BIGINT to pass */
    return c >= -limit && c <= limit && r.lo + SC_MIN(c, 0) >= -limit && r.hi + SC_MAX(c, 0) <= limit ? x : NULL;
}

const struct sc_logical *sc_opt_factor_sums(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_column_list calls = {0};
    struct sc_exprs results = {0};
    bool any = false;
    for (uint32_t i = 0; i < n->n_out && n->n_out > n->exprs.n_groups + 2; i++) {
        sc_i128 shift;
        const struct sc_expr *e = n->exprs.exprs[i], *x = shifted_column(o, n->children[0], e, &shift);
        if (!x) {
            sc_exprs_add(o, &results, (i < n->exprs.n_groups ? sc_list_add_key : sc_list_add)(o, &calls, e));
            continue;
        }
        const struct sc_expr *sum = sc_list_add(o, &calls, sc_make_with_argument(o, e, 0, x));
        const struct sc_expr *count =
            sc_list_add(o, &calls, sc_make_filtered(o, sc_make_call(o, SC_F_COUNT, e->type, x, NULL), e->filter));
        count = sc_make_call(o, SC_F_MUL, e->type, count, sc_make_integer(o, e->type, (int64_t)shift));
        sc_exprs_add(o, &results, sc_make_call(o, SC_F_ADD, e->type, sum, count));
        any = true;
    }
    return any && calls.out.n < n->n_out ? sc_make_results(o, sc_make_aggregate(o, n->children[0], &calls), &results, n)
                                         : n;
}
