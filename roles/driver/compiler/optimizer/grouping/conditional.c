/* FilterAggregates: the condition of an aggregate becomes its FILTER, where that lets several calls share their work.
 *
 *   SELECT sum(CASE WHEN k = 1 THEN x END), sum(CASE WHEN k = 2 THEN x END), …
 *
 *   Aggregate sum(CASE …), sum(CASE …)   ->   Aggregate sum(x) FILTER (k = 1), sum(x) FILTER (k = 2)
 *
 * Where filters exclude each other, the operator finds each row's call by one look-up. And DISTINCT calls that then
 * have the same argument group by it once (distinct.c). */
#include "partial.h"
#include "roles/common/expr/eval/lookup.h"

/* Of f(CASE WHEN c THEN x ELSE otherwise END); NULL if there is none, or it is null. */
static const struct sc_expr *otherwise_of(const struct sc_expr *call) {
    const struct sc_expr *choice = call->args[0], *last = choice->args[choice->n_args - 1];
    return choice->n_args == 3 && !(last->kind == SC_X_LITERAL && last->value->null) ? last : NULL;
}

/* Its FILTER, or the condition that can become one; else NULL. */
static const struct sc_expr *condition_of(const struct sc_expr *call) {
    if (call->kind != SC_X_AGG || call->filter || call->n_args != 1)
        return call->filter;
    const struct sc_expr *arg = call->args[0];
    if (call->fn == SC_F_COUNT_IF)
        return call->distinct ? NULL : arg;
    if (arg->kind != SC_X_CASE || arg->n_args > 3 || !sc_expr_is_deterministic(arg) || sc_opt_calls_python(arg))
        return NULL;
    const struct sc_expr *otherwise = otherwise_of(call);
    const bool is_extreme = call->fn == SC_F_MIN || call->fn == SC_F_MAX;
    bool can = is_extreme || call->fn == SC_F_SUM || call->fn == SC_F_AVG || call->fn == SC_F_COUNT;
    double value;
    if (otherwise)
        can = otherwise->kind == SC_X_LITERAL && !call->distinct && !sc_opt_overflows_to_null(call) &&
              (is_extreme
                   ? sc_opt_is_plain_key(arg->type)
                   : call->fn == SC_F_SUM && sc_value_as_double(otherwise->value, otherwise->type, &value) && !value);
    return can ? arg->args[0] : NULL;
}

/* Takes the ELSE into the result, for the groups that have a row outside the condition. */
static const struct sc_expr *with_otherwise(struct sc_opt *o, struct sc_column_list *to, const struct sc_expr *call,
                                            const struct sc_expr *result) {
    const struct sc_expr *choice = call->args[0];
    const enum sc_fn fn = call->fn == SC_F_SUM ? SC_F_COALESCE : call->fn == SC_F_MAX ? SC_F_GREATEST : SC_F_LEAST;
    const struct sc_expr *otherwise = call->fn == SC_F_SUM ? sc_make_integer(o, call->type, 0) : otherwise_of(call);
    const struct sc_expr *both = sc_make_call(o, fn, call->type, result, otherwise);
    if (call->fn == SC_F_SUM && !choice->args[1]->nullable && to->n_groups)
        return both;
    const struct sc_expr *inside = sc_list_add(o, to, sc_make_count(o, choice->args[0]));
    return sc_make_if(o, sc_make_test(o, SC_F_EQ, inside, sc_list_add(o, to, sc_make_count(o, NULL))), result, both);
}

static const struct sc_expr *add_filtered(struct sc_opt *o, struct sc_column_list *to, const struct sc_expr *call) {
    if (call->fn == SC_F_COUNT_IF)
        return sc_list_add(o, to, sc_make_count(o, call->args[0]));
    struct sc_expr plain = *call;
    plain.args = &call->args[0]->args[1];
    const struct sc_expr *result = sc_list_add(o, to, sc_make_filtered(o, &plain, call->args[0]->args[0]));
    return otherwise_of(call) ? with_otherwise(o, to, call, result) : result;
}

/* `is_chosen` is by column; NULL: all are. */
static const struct sc_logical *as_filters(struct sc_opt *o, const struct sc_logical *n, const bool *is_chosen) {
    struct sc_column_list calls = {0};
    struct sc_exprs results = {0};
    bool changes = false;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        const bool moves = !e->filter && (!is_chosen || is_chosen[i]) && condition_of(e);
        changes |= moves;
        sc_exprs_add(o, &results,
                     (moves                   ? add_filtered
                      : i < n->exprs.n_groups ? sc_list_add_key
                                              : sc_list_add)(o, &calls, e));
    }
    return changes ? sc_make_results(o, sc_make_aggregate(o, n->children[0], &calls), &results, n) : n;
}

const struct sc_logical *sc_conditions_as_filters(struct sc_opt *o, const struct sc_logical *aggregate) {
    return as_filters(o, aggregate, NULL);
}

const struct sc_logical *sc_opt_filter_aggregates(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_expr **conditions = SC_MAKE_N(o, const struct sc_expr *, n->n_out);
    bool *is_chosen = SC_MAKE_N(o, bool, n->n_out), any = false;
    struct sc_cells cells;
    for (uint32_t i = 0; is_chosen && i < n->n_out; i++)
        conditions[i] = n->exprs.exprs[i]->distinct ? NULL : condition_of(n->exprs.exprs[i]);
    if (!is_chosen || !sc_opt_note(o, sc_lookup_cells(o->a, conditions, n->n_out, &cells)))
        return n;
    for (uint32_t i = 0; i < n->n_out; i++)
        any |= is_chosen[i] = cells.of[i].selector || n->exprs.exprs[i]->distinct;
    return any ? as_filters(o, n, is_chosen) : n;
}
