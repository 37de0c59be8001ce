/* NarrowDecimals: what is proven to fit is carried in 64 bits.
 *
 *   SELECT sum(price * (1 - discount)) FROM t
 *
 * The product of two DECIMAL(15, 2) is a DECIMAL(31, 4) of 128 bits, though its values hardly ever need them. Only
 * operands of further arithmetic, arguments of sums and whole output columns are narrowed: other operations require
 * equal widths on all sides. */
#include "properties/properties.h"

static bool is_arithmetic(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && (e->fn == SC_F_ADD || e->fn == SC_F_SUB || e->fn == SC_F_MUL) &&
           e->type->id == SC_T_DECIMAL && e->args[0]->type->id == SC_T_DECIMAL && e->args[1]->type->id == SC_T_DECIMAL;
}

static const struct sc_expr *narrow(struct sc_opt *o, const struct sc_logical *input, const struct sc_expr *e) {
    const bool is_sum = e->kind == SC_X_AGG && (e->fn == SC_F_SUM || e->fn == SC_F_AVG) && is_arithmetic(e->args[0]);
    const struct sc_expr **args = is_sum || is_arithmetic(e) ? SC_MAKE_N(o, const struct sc_expr *, e->n_args) : NULL;
    struct sc_expr copy = *e;
    struct sc_exact_range r;
    if (!args)
        return e;
    for (uint32_t i = 0; i < e->n_args; i++)
        args[i] = narrow(o, input, e->args[i]);
    copy.args = args;
    if (!is_sum && args[0]->phys == SC_P_I64 && args[1]->phys == SC_P_I64 &&
        sc_bounds_of(sc_stats_of(o, input), e, &r) && r.lo > INT64_MIN && r.hi <= INT64_MAX)
        copy.phys = SC_P_I64;
    return sc_expr_eq(&copy, e) ? e : sc_make_expr(o, &copy);
}

static const struct sc_expr *narrow_in(struct sc_opt *o, const struct sc_expr *e, void *input) {
    return narrow(o, *(const struct sc_logical **)input, e);
}

const struct sc_logical *sc_opt_narrow_decimals(struct sc_opt *o, const struct sc_logical *n) {
    return n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE ? sc_make_with_exprs(o, n, narrow_in, n->children) : n;
}
