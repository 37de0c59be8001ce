/* SplitDistinctAggregates: several DISTINCT aggregates over a table that is cheap to read again.
 *
 *   SELECT g, count(DISTINCT a), count(DISTINCT b) FROM t GROUP BY g
 *
 *   Aggregate [g] count(DISTINCT a), count(DISTINCT b)   ->   Aggregate [g] any_value(n), any_value(m)
 *   +- t                                                      +- Union
 *                                                                :- Aggregate [g] count(DISTINCT a) AS n, NULL
 *                                                                +- Aggregate [g] NULL, count(DISTINCT b) AS m
 *
 * RewriteDistinctAggregates would repeat each row for each of them and group by all their arguments, mostly nulls. A
 * columnar scan reads only what it is asked for, so each can have its own scan and a narrow aggregate. */
#include "roles/common/functions/aggregate/aggregate.h"
#include "roles/driver/compiler/optimizer/cost.h"

#define BRANCHES_MAX 256u /* each has the columns of all */

static bool share_branch(const struct sc_expr *a, const struct sc_expr *b) {
    bool is_same = a->distinct == b->distinct && (!a->distinct || a->n_args == b->n_args);
    for (uint32_t i = 0; is_same && a->distinct && i < a->n_args; i++)
        is_same = sc_expr_eq(a->args[i], b->args[i]);
    return is_same;
}

/* The aggregate with the calls of one branch, and nulls in place of the others. */
static const struct sc_logical *make_branch(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *first) {
    struct sc_column_list own = {.n_groups = n->exprs.n_groups}, all = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        const bool is_own = i < n->exprs.n_groups || share_branch(first, e);
        e = is_own ? sc_list_put(o, &own, e, n->out[i]) : sc_make_null(o, e->type);
        sc_list_put(o, &all, e, (struct sc_attr){o->next_id++, n->out[i].name, e->type});
    }
    const struct sc_logical *groups = sc_opt_rewrite_distinct_aggregates(o, sc_make_aggregate(o, n->children[0], &own));
    return sc_make_fresh(o, sc_make_project(o, groups, &all));
}

/* One row for each group of the union: of each call the value that is not null. */
static const struct sc_logical *combine(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *all) {
    struct sc_column_list picks = {0};
    struct sc_exprs results = {0};
    for (uint32_t i = 0; i < all->n_out; i++) {
        const struct sc_expr *e = sc_make_column(o, &all->out[i]), *of_nothing = NULL;
        const bool is_key = i < n->exprs.n_groups;
        e = is_key ? sc_list_add_key(o, &picks, e)
                   : sc_list_add(o, &picks, sc_make_call(o, SC_F_ANY_VALUE, e->type, e, sc_make_bool(o, true)));
        if (!is_key && !n->out[i].nullable && sc_opt_note(o, sc_agg_fold_empty(o->a, n->exprs.exprs[i], &of_nothing)))
            e = sc_make_call(o, SC_F_COALESCE, e->type, e, of_nothing); /* only keeps the column non-nullable */
        sc_exprs_add(o, &results, e);
    }
    return sc_make_results(o, sc_make_aggregate(o, all, &picks), &results, n);
}

const struct sc_logical *sc_opt_split_distinct_aggregates(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_expr *firsts[BRANCHES_MAX];
    const struct sc_logical *branches[BRANCHES_MAX];
    uint32_t n_branches = 0, n_distinct = 0;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++) {
        uint32_t k = 0;
        while (k < n_branches && !share_branch(firsts[k], n->exprs.exprs[i]))
            k++;
        if (k == BRANCHES_MAX)
            return n;
        if (k == n_branches)
            n_distinct += (firsts[n_branches++] = n->exprs.exprs[i])->distinct;
    }
    const bool has_sets = sc_opt_below_passing(n->children[0])->op == SC_L_EXPAND; /* which share one grouping */
    if (n_distinct < 2 || has_sets || !sc_can_read_twice(n) || !sc_opt_may_copy(o, n, n_branches))
        return n;
    for (uint32_t i = 0; i < n_branches; i++)
        branches[i] = make_branch(o, n, firsts[i]);
    const struct sc_logical *candidate = combine(o, n, sc_make_union(o, branches, n_branches));
    return sc_cost_prefers(o, candidate, sc_opt_rewrite_distinct_aggregates(o, n)) ? candidate : n;
}
