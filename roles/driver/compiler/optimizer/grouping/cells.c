/* FilterPivotCells: sum(CASE WHEN k = 1 THEN x END), sum(CASE WHEN k = 2 THEN x END), … get FILTER clauses instead.
 * Since these exclude each other, the operator then finds each row's cell by one look-up. */
#include "cells.h"

#include "roles/driver/compiler/optimizer/stats.h"

/* Of f(CASE WHEN c THEN x ELSE otherwise END); NULL if there is none, or it is null. */
static const struct sc_expr *otherwise_of(const struct sc_expr *call) {
    const struct sc_expr *choice = call->args[0], *last = choice->args[choice->n_args - 1];
    return choice->n_args == 3 && !(last->kind == SC_X_LITERAL && last->value->null) ? last : NULL;
}

static bool is_zero(const struct sc_expr *e) {
    sc_i128 value;
    if (e->phys == SC_P_F64 || e->phys == SC_P_F32)
        return e->value->f == 0;
    return sc_stats_exact(e->value, e->type, &value) && value == 0;
}

const struct sc_expr *sc_cell_condition(const struct sc_expr *call) {
    if (call->filter || call->distinct || call->n_args != 1)
        return call->filter;
    const struct sc_expr *arg = call->args[0];
    const bool is_extreme = call->fn == SC_F_MIN || call->fn == SC_F_MAX;
    if (call->fn == SC_F_COUNT_IF)
        return arg;
    if (arg->kind != SC_X_CASE || arg->n_args > 3 || !sc_expr_is_deterministic(arg))
        return NULL;
    const struct sc_expr *otherwise = otherwise_of(call);
    if (!otherwise)
        return is_extreme || call->fn == SC_F_SUM || call->fn == SC_F_AVG || call->fn == SC_F_COUNT ? arg->args[0]
                                                                                                    : NULL;
    if (otherwise->kind != SC_X_LITERAL || sc_opt_overflows_to_null(call))
        return NULL;
    return (is_extreme && sc_opt_is_plain_key(arg->type)) || (call->fn == SC_F_SUM && is_zero(otherwise)) ? arg->args[0]
                                                                                                          : NULL;
}

/* Takes the ELSE into *result, for the groups that have a row outside the cell. */
static struct sc_error *add_otherwise(struct sc_calls *to, const struct sc_expr *call, const struct sc_expr **result) {
    struct sc_arena *a = to->o->a;
    const struct sc_expr *choice = call->args[0], *otherwise = otherwise_of(call), *inside, *all, *both;
    const enum sc_fn fn = call->fn == SC_F_SUM ? SC_F_COALESCE : call->fn == SC_F_MAX ? SC_F_GREATEST : SC_F_LEAST;
    if (call->fn == SC_F_SUM)
        SC_TRY_ALLOC(otherwise = sc_expr_literal(a, call->type, (struct sc_value){0}));
    SC_TRY_ALLOC(both = sc_expr_call2(a, fn, call->type, *result, otherwise));
    if (call->fn == SC_F_SUM && !choice->args[1]->nullable && to->n_groups) {
        *result = both;
        return NULL;
    }
    SC_TRY(sc_calls_count(to, choice->args[0], &inside));
    SC_TRY(sc_calls_count(to, NULL, &all));
    SC_TRY_ALLOC(all = sc_expr_call2(a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), inside, all));
    SC_TRY_ALLOC(*result = sc_opt_case(a, all, *result, both));
    return NULL;
}

static struct sc_error *add_cell(struct sc_calls *to, const struct sc_expr *call, const struct sc_expr **ret) {
    if (call->fn == SC_F_COUNT_IF)
        return sc_calls_count(to, call->args[0], ret);
    struct sc_expr *x = SC_NEW(to->o->a, struct sc_expr);
    SC_TRY_ALLOC(x);
    *x = *call;
    x->filter = call->args[0]->args[0];
    x->args = &call->args[0]->args[1];
    x->nullable = call->fn != SC_F_COUNT;
    SC_TRY(sc_calls_add(to, x, ret));
    return otherwise_of(call) ? add_otherwise(to, call, ret) : NULL;
}

struct sc_error *sc_cells_as_filters(struct sc_opt *o, const struct sc_logical *aggregate, const struct sc_cells *only,
                                     const struct sc_logical **ret) {
    const struct sc_expr **results = SC_NEW_N(o->a, const struct sc_expr *, aggregate->n_out);
    struct sc_calls calls = {.o = o};
    SC_TRY_ALLOC(results);
    for (uint32_t i = 0; i < aggregate->n_out; i++) {
        const struct sc_expr *e = aggregate->exprs.exprs[i];
        if (i < aggregate->exprs.n_groups)
            SC_TRY(sc_calls_group(&calls, e, &results[i]));
        else if (!e->filter && (only ? only->of[i].selector != 0 : sc_cell_condition(e) != NULL))
            SC_TRY(add_cell(&calls, e, &results[i]));
        else
            SC_TRY(sc_calls_add(&calls, e, &results[i]));
    }
    SC_TRY(sc_calls_finish(&calls, aggregate->children[0], ret));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, results, aggregate->out, aggregate->n_out));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_AGGREGATE)
        return NULL;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    struct sc_cells cells;
    bool changes = false;
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        exprs[i] = sc_cell_condition(n->exprs.exprs[i]);
    SC_TRY(sc_lookup_cells(o->a, exprs, n->n_out, &cells));
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        changes |= cells.of[i].selector && !n->exprs.exprs[i]->filter;
    return changes ? sc_cells_as_filters(o, n, &cells, ret) : NULL;
}

struct sc_error *sc_opt_filter_pivot_cells(struct sc_opt *o, const struct sc_logical *in,
                                           const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
