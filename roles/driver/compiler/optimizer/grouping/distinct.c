/* RewriteDistinctAggregates: operators aggregate rows, never distinct values, so duplicates are removed by grouping
 * first.
 *
 *   SELECT g, count(DISTINCT x), sum(y) FROM t GROUP BY g
 *
 *   Aggregate [g] count(DISTINCT x), sum(y)   ->   Aggregate [g] count(x), sum(s)
 *                                                  +- Aggregate [g, x] sum(y) AS s
 *
 * With several sets of distinct arguments, or calls without partial results, an Expand first gives each row once for
 * the plain calls (set 0) and once for each set, with nulls for the others' arguments. Grouped by keys, arguments and
 * set, the plain calls are done in one row of each group, and every distinct value is one row. */
#include "partial.h"
#include "roles/common/functions/aggregate/aggregate.h"

#define EVERY_SET UINT32_MAX

struct rewrite {
    struct sc_opt *o;
    const struct sc_logical *n;
    struct sc_exprs calls; /* by column of n */
    struct sc_exprs sets;  /* the first call of each */
    struct sc_two_steps steps;
    struct sc_column_list expand; /* its columns, as in their own set */
    SC_VEC(uint32_t) set_of;      /* of each of these */
    bool expands;
};

static bool same_arguments(const struct sc_expr *a, const struct sc_expr *b) {
    bool is_same = sc_expr_own_args(a) == sc_expr_own_args(b);
    for (uint32_t i = 0; is_same && i < sc_expr_own_args(a); i++)
        is_same = sc_expr_eq(a->args[i], b->args[i]);
    return is_same;
}

/* DISTINCT means nothing to some functions. A filter that cannot be tested for each value moves into the argument,
 * which is then null where it does not hold. */
static const struct sc_expr *normalize(struct sc_opt *o, const struct sc_expr *e) {
    struct sc_expr copy = *e;
    copy.distinct = e->distinct && e->n_args && e->fn != SC_F_MIN && e->fn != SC_F_MAX && e->fn != SC_F_ANY_VALUE &&
                    e->fn != SC_F_FIRST && e->fn != SC_F_LAST;
    if (!copy.distinct || !e->filter ||
        (e->n_args == 1 && sc_node_ignores_order(e, NULL) && sc_expr_is_deterministic(e) && !sc_opt_calls_python(e)))
        return copy.distinct == e->distinct ? e : sc_make_expr(o, &copy);
    copy.filter = NULL;
    return sc_make_with_argument(o, &copy, 0, sc_make_if(o, e->filter, e->args[0], NULL));
}

/* An expression over the input, as the lower aggregate sees it in that set. */
static const struct sc_expr *in_set(struct rewrite *r, const struct sc_expr *e, uint32_t set) {
    if (!r->expands || !e || (e->kind == SC_X_LITERAL && set != EVERY_SET))
        return e;
    struct sc_attr t = sc_make_attr(r->o, e);
    t.nullable |= set != EVERY_SET;
    SC_APPEND(r->o, &r->set_of, set);
    return sc_list_put(r->o, &r->expand, e, t);
}

static const struct sc_expr *is_set(struct rewrite *r, const struct sc_expr *number, uint32_t set) {
    return sc_make_test(r->o, SC_F_EQ, number, sc_make_integer(r->o, number->type, set));
}

/* Groups by the arguments of a set. The first is computed only for the rows that some call takes. *ret_filters_differ:
 * a value that is not null need not be one of each call. */
static struct sc_exprs add_values(struct rewrite *r, uint32_t set, bool *ret_filters_differ) {
    struct sc_opt *o = r->o;
    const struct sc_expr *first = r->sets.v[set - 1];
    struct sc_exprs filters = {0}, values = {0};
    bool takes_all = false;
    *ret_filters_differ = false;
    for (size_t i = r->n->exprs.n_groups; i < r->calls.n; i++) {
        const struct sc_expr *e = r->calls.v[i];
        if (!e->distinct || !same_arguments(e, first))
            continue;
        const bool differs = !sc_expr_eq(e->filter, first->filter);
        *ret_filters_differ |= differs;
        takes_all |= !e->filter;
        if (e->filter && (differs || !filters.n))
            sc_exprs_add(o, &filters, e->filter);
    }
    for (uint32_t i = 0; i < sc_expr_own_args(first); i++) {
        const struct sc_expr *any = i || takes_all ? NULL : sc_make_junction(o, SC_F_OR, &filters);
        sc_exprs_add(o, &values,
                     sc_list_add_key(o, &r->steps.below, in_set(r, sc_make_if(o, any, first->args[i], NULL), set)));
    }
    return values;
}

/* The call over the distinct values. Its position, if it has one, becomes the first of each value. */
static const struct sc_expr *over_values(struct rewrite *r, const struct sc_expr *e, uint32_t set,
                                         const struct sc_exprs *values) {
    const struct sc_expr *position[SC_POSITION_ARGS];
    struct sc_exprs args = {0};
    struct sc_expr copy = *e;
    for (size_t i = values->n; i < e->n_args && !r->o->error; i++)
        position[i - values->n] = in_set(r, e->args[i], set);
    for (size_t i = 0; i < e->n_args && !r->o->error; i++) {
        const struct sc_expr *x = i < values->n ? values->v[i] : position[i - values->n];
        if (i >= values->n && x->kind != SC_X_LITERAL)
            x = sc_list_add(r->o, &r->steps.below, sc_made_expr(r->o, sc_opt_first_by_position(r->o->a, x, position)));
        sc_exprs_add(r->o, &args, e->args[i]->kind == SC_X_LITERAL && !e->filter ? e->args[i] : x);
    }
    copy.args = args.v;
    copy.distinct = false;
    return sc_make_expr(r->o, &copy);
}

/* A plain call is complete in one row below. Of no rows at all there is none, where some functions have a value. */
static const struct sc_expr *from_own_row(struct rewrite *r, const struct sc_expr *e, const struct sc_expr *number) {
    struct sc_opt *o = r->o;
    struct sc_exprs args = {0};
    struct sc_expr own = *e;
    const struct sc_expr *of_nothing = NULL;
    for (uint32_t i = 0; i < e->n_args; i++)
        sc_exprs_add(o, &args, in_set(r, e->args[i], 0));
    own.args = args.v;
    own.filter = in_set(r, e->filter, 0);
    const struct sc_expr *column = sc_list_add(o, &r->steps.below, sc_make_expr(o, &own));
    struct sc_expr pick = *sc_make_call(o, SC_F_ANY_VALUE, e->type, column, NULL);
    pick.order = SC_ORDER_SETTLED;
    column = sc_list_add(o, &r->steps.above, sc_make_filtered(o, &pick, is_set(r, number, 0)));
    if (!sc_opt_note(o, sc_agg_fold_empty(o->a, e, &of_nothing)) || of_nothing->value->null)
        return column;
    return sc_make_call(o, SC_F_COALESCE, e->type, column, of_nothing);
}

/* Its first column is the number of the set. */
static const struct sc_logical *expand(struct rewrite *r) {
    struct sc_opt *o = r->o;
    struct sc_exprs all = {0};
    for (uint32_t set = 0; set <= r->sets.n && !o->error; set++) {
        for (size_t i = 0; i < r->set_of.n; i++) {
            const struct sc_expr *e = r->expand.exprs.v[i];
            const bool has = r->set_of.v[i] == EVERY_SET || r->set_of.v[i] == set;
            sc_exprs_add(o, &all, !i ? sc_make_integer(o, e->type, set) : has ? e : sc_make_null(o, e->type));
        }
    }
    return sc_made_plan(
        o, sc_opt_expand(o, r->n->children[0], all.v, (uint32_t)r->sets.n + 1, r->expand.out.v, (uint32_t)r->set_of.n));
}

static const struct sc_logical *group_twice(struct rewrite *r) {
    struct sc_opt *o = r->o;
    struct sc_two_steps *s = &r->steps;
    struct sc_exprs *values = SC_MAKE_N(o, struct sc_exprs, r->sets.n);
    bool *filters_differ = SC_MAKE_N(o, bool, r->sets.n);
    const struct sc_expr *number = in_set(r, sc_make_integer(o, sc_type_of(SC_T_INT), 0), EVERY_SET);
    for (uint32_t i = 0; i < r->n->exprs.n_groups; i++)
        sc_partial_add_key(o, s, sc_list_add_key(o, &s->below, in_set(r, r->n->exprs.exprs[i], EVERY_SET)));
    for (uint32_t k = 0; k < r->sets.n && !o->error; k++)
        values[k] = add_values(r, k + 1, &filters_differ[k]);
    number = r->expands ? sc_list_add_key(o, &s->below, number) : NULL;
    for (size_t i = r->n->exprs.n_groups; i < r->calls.n && !o->error; i++) {
        const struct sc_expr *e = r->calls.v[i];
        uint32_t k = 0;
        if (!e->distinct) {
            r->expands ? sc_exprs_add(o, &s->results, from_own_row(r, e, number)) : sc_partial_add_call(o, s, e, NULL);
            continue;
        }
        while (!same_arguments(r->sets.v[k], e))
            k++;
        const struct sc_expr *filter = number ? is_set(r, number, k + 1) : NULL;
        if (e->filter && filters_differ[k]) /* has any row of the value satisfied it? */
            filter = sc_make_if(
                o, filter,
                sc_make_is_positive(o, sc_list_add(o, &s->below, sc_make_count(o, in_set(r, e->filter, k + 1)))), NULL);
        sc_exprs_add(o, &s->results,
                     sc_list_add(o, &s->above, sc_make_filtered(o, over_values(r, e, k + 1, &values[k]), filter)));
    }
    return sc_partial_finish(o, s, sc_make_aggregate(o, r->expands ? expand(r) : r->n->children[0], &s->below), r->n);
}

static bool is_distinct(const struct sc_expr *e) {
    return e->kind == SC_X_AGG && e->distinct;
}

const struct sc_logical *sc_opt_rewrite_distinct_aggregates(struct sc_opt *o, const struct sc_logical *n) {
    struct rewrite r = {o, n};
    if (n->op != SC_L_AGGREGATE || !sc_logical_any_expr(n, is_distinct))
        return n;
    for (uint32_t i = 0; i < n->n_out && !o->error; i++) {
        const struct sc_expr *e = i < n->exprs.n_groups ? n->exprs.exprs[i] : normalize(o, n->exprs.exprs[i]);
        bool is_new = is_distinct(e);
        for (size_t k = 0; is_new && k < r.sets.n; k++)
            is_new = !same_arguments(r.sets.v[k], e);
        if (is_new)
            sc_exprs_add(o, &r.sets, e);
        sc_exprs_add(o, &r.calls, e);
        r.expands |= r.sets.n > 1 || (e->kind == SC_X_AGG && !e->distinct && !sc_partial_exists(e));
    }
    if (r.sets.n || o->error)
        return o->error ? n : group_twice(&r);
    return sc_made_plan(o, sc_opt_aggregate(o, n->children[0], r.calls.v, n->out, n->n_out, n->exprs.n_groups));
}
