/* WindowsAsAggregates: an aggregate of whole partitions needs no sort if its input can be read twice.
 *
 *   SELECT x, sum(x) OVER (PARTITION BY k) FROM t
 *
 *   Window sum(x) OVER (PARTITION BY k)   ->   Join k <=> k2
 *   +- t                                       :- t
 *                                              +- Aggregate [k2] sum(x2)
 *                                                 +- t */
#include "roles/driver/compiler/optimizer/cost.h"

/* A join would copy an array for each row, where the window shares one. */
static bool takes_whole_partition(const struct sc_expr *e) {
    const struct sc_frame_spec *f = &e->window->frame;
    return !e->type->n_fields && f->start == SC_BOUND_UNBOUNDED_PRECEDING && f->end == SC_BOUND_UNBOUNDED_FOLLOWING &&
           sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_AGG && sc_node_ignores_order(e, f) &&
           sc_expr_is_deterministic(e) && !sc_opt_calls_python(e);
}

static const struct sc_expr *partition_key(const struct sc_logical *window, uint32_t i) {
    return window->window.fns[0]->args[window->window.fns[0]->window->n_args + i];
}

const struct sc_logical *sc_opt_windows_as_aggregates(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_window_spec *spec = n->window.fns[0]->window;
    struct sc_column_list calls = {0};
    struct sc_exprs on = {0};
    bool fits = !spec->n_order;
    for (uint32_t i = 0; fits && i < n->window.n; i++)
        fits = takes_whole_partition(n->window.fns[i]);
    for (uint32_t i = 0; fits && i < spec->n_partition; i++)
        fits = sc_opt_is_plain_key(partition_key(n, i)->type);
    if (!fits || !sc_can_read_twice(n->children[0]) || !sc_opt_may_copy(o, n, 1))
        return n;
    const struct sc_logical *copy = sc_make_fresh(o, n);
    struct sc_exprs results = sc_columns_of(o, n->children[0]);
    if (o->error)
        return n;
    for (uint32_t i = 0; i < spec->n_partition; i++) {
        const struct sc_expr *key = partition_key(n, i), *group = sc_list_add_key(o, &calls, partition_key(copy, i));
        sc_exprs_add(o, &on, sc_make_test(o, key->nullable ? SC_F_EQ_NULL : SC_F_EQ, key, group));
    }
    for (uint32_t i = 0; i < n->window.n; i++) {
        struct sc_expr call = *copy->window.fns[i];
        call.kind = SC_X_AGG;
        call.n_args = call.window->n_args;
        call.window = call.window->within;
        sc_exprs_add(o, &results, sc_list_add(o, &calls, sc_make_expr(o, &call)));
    }
    const struct sc_logical *groups = sc_opt_prune_columns(o, sc_make_aggregate(o, copy->children[0], &calls));
    groups = sc_opt_rewrite_distinct_aggregates(o, groups);
    const struct sc_logical *join =
        sc_make_join(o, SC_JOIN_INNER, n->children[0], groups, sc_make_junction(o, SC_F_AND, &on));
    return sc_cheaper(o, sc_make_results(o, join, &results, n), n);
}
