/* CombinePivotAggregates: PIVOT groups by its keys and pivot columns, and then by its keys alone, where each cell is
 * any_value(result) FILTER (WHERE column <=> value). With many groups and few cells the first hash table is most of the
 * work, and one aggregate whose functions have the cells' filters is cheaper. */
#include "roles/driver/compiler/optimizer/stats.h"

#define CELLS_MAX 32u      /* each is a pass over the batch */
#define GROUPS_MIN 20000.0 /* fewer stay in the cache */

static uint32_t output_position(const struct sc_logical *n, const struct sc_expr *e) {
    uint32_t i = 0;
    while (i < n->n_out && (e->kind != SC_X_COLUMN || n->out[i].id != e->col))
        i++;
    return i;
}

static bool tests_one_value(const struct sc_expr *e) {
    if (e->kind != SC_X_CALL || (e->fn != SC_F_EQ && e->fn != SC_F_EQ_NULL))
        return e->kind == SC_X_CALL && e->fn == SC_F_IS_NULL;
    return e->args[1]->kind == SC_X_LITERAL && !e->args[1]->value->null &&
           sc_type_eq(e->args[0]->type, e->args[1]->type);
}

/* A cell's filter over the input of `inner`. NULL unless it gives each of the keys from `first` on one value. */
static struct sc_error *cell_filter(struct sc_opt *o, const struct sc_logical *inner, uint32_t first,
                                    const struct sc_expr *filter, const struct sc_expr **ret) {
    struct sc_exprs tests = {0};
    *ret = NULL;
    if (!sc_opt_split(o->a, filter, &tests))
        return sc_error_no_memory();
    if (tests.n != inner->exprs.n_groups - first)
        return NULL;
    for (uint32_t i = 0; i < tests.n; i++) {
        const struct sc_expr *e = tests.v[i], *key = inner->exprs.exprs[first + i];
        if (!tests_one_value(e) || output_position(inner, e->args[0]) != first + i || key->kind != SC_X_COLUMN)
            return NULL;
        const struct sc_expr *args[] = {key, e->args[e->n_args - 1]};
        enum sc_fn fn = e->fn == SC_F_IS_NULL ? SC_F_IS_NULL : SC_F_EQ; /* unlike <=>, once a dictionary entry */
        SC_TRY_ALLOC(tests.v[i] = sc_expr_call(o->a, fn, e->type, args, e->n_args));
    }
    SC_TRY_ALLOC(*ret = sc_opt_join_bool(o->a, SC_F_AND, tests.v, tests.n));
    return NULL;
}

/* A cell without rows is null. Does the function's result show that it had none, or is it null then anyway? */
static bool shows_empty_cell(const struct sc_expr *call) {
    if (call->kind != SC_X_AGG || call->distinct || call->filter)
        return false;
    if (call->fn == SC_F_COUNT)
        return call->n_args == 0 || (call->n_args == 1 && !call->args[0]->nullable);
    return call->fn == SC_F_SUM || call->fn == SC_F_AVG || call->fn == SC_F_MIN || call->fn == SC_F_MAX;
}

/* The function of `inner` that computes a cell of `outer` directly, or NULL. */
static struct sc_error *cell_call(struct sc_opt *o, const struct sc_logical *outer, const struct sc_expr *cell,
                                  const struct sc_expr **ret) {
    const struct sc_logical *inner = outer->children[0];
    const struct sc_expr *filter;
    *ret = NULL;
    if (cell->fn != SC_F_ANY_VALUE || cell->n_args != 1 || !cell->filter)
        return NULL;
    uint32_t at = output_position(inner, cell->args[0]);
    if (at == inner->n_out || !shows_empty_cell(inner->exprs.exprs[at]))
        return NULL;
    SC_TRY(cell_filter(o, inner, outer->exprs.n_groups, cell->filter, &filter));
    if (!filter)
        return NULL;
    struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
    SC_TRY_ALLOC(call);
    *call = *inner->exprs.exprs[at];
    call->filter = filter;
    call->nullable = call->fn != SC_F_COUNT;
    *ret = call;
    return NULL;
}

static struct sc_error *null_if_zero(struct sc_opt *o, const struct sc_expr **count) {
    const struct sc_expr *zero = sc_expr_literal(o->a, (*count)->type, (struct sc_value){0});
    const struct sc_expr *null = sc_opt_null(o->a, (*count)->type);
    const struct sc_expr *any = zero ? sc_expr_call2(o->a, SC_F_GT, sc_type_of(SC_T_BOOLEAN), *count, zero) : NULL;
    SC_TRY_ALLOC(*count = any && null ? sc_opt_case(o->a, any, *count, null) : NULL);
    return NULL;
}

static struct sc_error *combine(struct sc_opt *o, const struct sc_logical *outer, const struct sc_logical **ret) {
    const struct sc_logical *inner = outer->children[0];
    uint32_t n = outer->n_out, n_groups = outer->exprs.n_groups;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n);
    const struct sc_expr **results = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, n);
    double groups;
    if (!exprs || !results || !out)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        if (i >= n_groups)
            SC_TRY(cell_call(o, outer, outer->exprs.exprs[i], &exprs[i]));
        else if (output_position(inner, outer->exprs.exprs[i]) == i)
            exprs[i] = inner->exprs.exprs[i];
        if (!exprs[i] || !sc_expr_is_deterministic(exprs[i]))
            return NULL;
        out[i] = (struct sc_attr){o->next_id++, outer->out[i].name, exprs[i]->type, exprs[i]->nullable};
        SC_TRY_ALLOC(results[i] = sc_opt_attr(o->a, &out[i]));
        if (i >= n_groups && exprs[i]->fn == SC_F_COUNT)
            SC_TRY(null_if_zero(o, &results[i]));
    }
    SC_TRY(sc_stats_rows(o, inner, &groups));
    if (groups < GROUPS_MIN)
        return NULL;
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(o, inner->children[0], exprs, out, n, n_groups));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, results, outer->out, n));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_AGGREGATE || n->children[0]->op != SC_L_AGGREGATE)
        return NULL;
    uint32_t n_groups = n->exprs.n_groups, cells = n->n_out - n_groups;
    bool fits = n_groups && n_groups < n->children[0]->exprs.n_groups && cells && cells <= CELLS_MAX;
    return fits ? combine(o, n, ret) : NULL;
}

struct sc_error *sc_opt_combine_pivot_aggregates(struct sc_opt *o, const struct sc_logical *in,
                                                 const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
