/* Partial aggregation that moves below other work: Yan and Larson, "Eager Aggregation and Lazy Aggregation" (VLDB
 * 1995).
 *
 * EagerAggregate groups one side of a join first, by the join's keys and its other columns that are read above:
 *
 *   SELECT name, sum(x) FROM f JOIN d ON f.k = d.k GROUP BY name
 *
 *   Aggregate [name] sum(x)          Aggregate [name] sum(s)
 *   +- Join f.k = d.k          ->    +- Join f.k = d.k
 *      :- f                             :- Aggregate [k] sum(x) AS s
 *      +- d                             :  +- f
 *                                       +- d
 *
 * PreaggregateConditions does the same without a join, so that filters are tested for groups instead of rows:
 *
 *   Aggregate sum(x) FILTER (day > 7), sum(x) FILTER (day > 30)   ->   Aggregate sum(s) FILTER (day > 7), …
 *                                                                      +- Aggregate [day] sum(x) AS s */
#include "partial.h"
#include "roles/driver/compiler/optimizer/sharing/branch.h"
#include "sets.h"

struct early {
    const struct sc_logical *input; /* to group */
    struct sc_ids ids;              /* its columns */
    struct sc_ids join_keys;        /* those that a join compares */
    bool has_join;
    bool gets_nulls; /* from an outer join, whose rows must then count for nothing */
};

/* Can the lower step compute it, although a join may drop the row or add one of nulls? */
static bool is_early(struct sc_opt *o, const struct early *x, const struct sc_expr *e) {
    return !x->has_join ||
           (!x->gets_nulls && sc_expr_is_safe(e) && !sc_opt_calls_python(e) && sc_reads_only(o, e, &x->ids));
}

static bool stays_above(struct sc_opt *o, const struct early *x, const struct sc_expr *filter) {
    return filter && (!x->has_join || !is_early(o, x, filter));
}

static bool can_split(struct sc_opt *o, const struct early *x, const struct sc_logical *n) {
    bool can = sc_logical_is_deterministic(n);
    for (uint32_t i = n->exprs.n_groups; can && i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        can = sc_partial_is_safe(o, x->input, e) &&
              (!x->gets_nulls || (e->n_args == 1 && e->args[0]->kind == SC_X_COLUMN));
        for (uint32_t k = 0; can && k < e->n_args; k++)
            can = sc_reads_only(o, e->args[k], &x->ids);
    }
    return can;
}

/* The two steps of the aggregate n. The lower one passes on the columns that the upper one reads, which must be equal
 * in every respect where they are equal as keys. False if there are no such steps. */
static bool split(struct sc_opt *o, const struct early *x, const struct sc_logical *n, struct sc_two_steps *s) {
    struct sc_ids late = {0};
    if (!can_split(o, x, n))
        return false;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (i < n->exprs.n_groups ? e->kind == SC_X_COLUMN || !is_early(o, x, e) : stays_above(o, x, e->filter))
            sc_ids_insert_refs(o, &late, i < n->exprs.n_groups ? e : e->filter);
    }
    for (const struct sc_attr *t = x->input->out; t < x->input->out + x->input->n_out; t++) {
        if (sc_ids_has(&late, t->id) && !sc_opt_is_plain_key(t->type))
            return false;
        if (sc_ids_has(&late, t->id) || sc_ids_has(&x->join_keys, t->id))
            sc_list_pass(o, &s->below, t);
    }
    s->below.n_groups = (uint32_t)s->below.out.n;
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i], *filter = stays_above(o, x, e->filter) ? e->filter : NULL;
        if (i >= n->exprs.n_groups)
            sc_partial_add_call(o, s, filter ? sc_make_filtered(o, e, NULL) : e, filter);
        else
            sc_partial_add_key(o, s,
                               e->kind != SC_X_COLUMN && is_early(o, x, e) ? sc_list_add_key(o, &s->below, e) : e);
    }
    return s->below.n_groups && !o->error; /* without keys it would make a row of no input */
}

/* Tries `rewrite` on the aggregate with FILTER clauses in place of its CASEs; n itself if that does not fire. */
static const struct sc_logical *with_filters(struct sc_opt *o, const struct sc_logical *n, sc_opt_rule rewrite) {
    const struct sc_logical *filtered = sc_conditions_as_filters(o, n);
    const struct sc_logical *rewritten = filtered == n ? rewrite(o, n) : sc_make_over_children(o, filtered, rewrite);
    return rewritten == filtered ? n : rewritten;
}

/* ---- below conditions ---- */

static bool has_filter(const struct sc_expr *e) {
    return e->filter;
}

static const struct sc_logical *below_filters(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_two_steps s = {0};
    if (!sc_logical_any_expr(n, has_filter) || sc_logical_any_expr(n, sc_opt_calls_python) ||
        !split(o, &(struct early){n->children[0], sc_output_ids(o, n->children[0])}, n, &s))
        return n;
    return sc_partial_finish(o, &s, sc_make_aggregate(o, n->children[0], &s.below), n);
}

const struct sc_logical *sc_opt_preaggregate_conditions(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *candidate = with_filters(o, n, below_filters);
    return candidate != n && sc_cost_prefers(o, candidate, sc_opt_filter_aggregates(o, n)) ? candidate : n;
}

/* ---- below joins ---- */

static const struct sc_logical *below_joins(struct sc_opt *o, const struct sc_logical *n);

static const struct sc_logical *below_side(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *join,
                                           const struct sc_join_keys *j, uint32_t side) {
    struct early x = {join->children[side], j->sides[side], .has_join = true,
                      .gets_nulls = join->join.type != SC_JOIN_INNER};
    struct sc_two_steps s = {0};
    for (size_t i = 0; i < j->keys[side].n; i++) {
        if (j->keys[side].v[i]->kind != SC_X_COLUMN)
            return n;
        sc_ids_insert(o, &x.join_keys, j->keys[side].v[i]->col);
    }
    if (!split(o, &x, n, &s))
        return n;
    join = sc_make_with_child(o, join, side, below_joins(o, sc_make_aggregate(o, x.input, &s.below)));
    /* The query may have the same groups already, as in `k IN (SELECT k FROM f GROUP BY k HAVING …)`. */
    return sc_partial_finish(o, &s, sc_share_in_joins(o, join), n);
}

/* The cheapest of the aggregate n and its ways to go below the joins of its input. */
static const struct sc_logical *below_joins(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *join = n->op == SC_L_AGGREGATE ? sc_opt_below_passing(n->children[0]) : n, *best = n;
    if (join->op != SC_L_JOIN)
        return n;
    const struct sc_join_keys j = sc_join_keys_of(o, join);
    for (uint32_t side = 0; side < 2 && j.keys[0].n && !j.rest.n; side++) {
        const bool may_group =
            join->join.type == SC_JOIN_INNER || join->join.type == (side ? SC_JOIN_LEFT : SC_JOIN_RIGHT);
        const struct sc_logical *candidate = may_group ? below_side(o, n, join, &j, side) : n;
        best = candidate == n ? best : sc_cheaper(o, candidate, best);
    }
    return best;
}

static const struct sc_logical *conditions_below_joins(struct sc_opt *o, const struct sc_logical *n) {
    if (sc_opt_below_passing(n->children[0])->op != SC_L_JOIN)
        return n;
    const struct sc_logical *as_it_is = below_joins(o, n);
    return as_it_is != n ? as_it_is : sc_cheaper(o, with_filters(o, n, below_joins), n);
}

/* Grouping sets are computed from the groups by all their keys, if these can go below a join. */
static const struct sc_logical *sets_below_joins(struct sc_opt *o, const struct sc_grouping_sets *g) {
    const struct sc_logical *n = g->aggregate, *input = g->expand->children[0];
    struct sc_two_steps s = {0};
    struct sc_column_list repeated = {0};
    struct sc_exprs all = {0};
    if (sc_opt_below_passing(input)->op != SC_L_JOIN ||
        !can_split(o, &(struct early){input, sc_output_ids(o, input)}, g->finest))
        return n;
    for (size_t i = 0; i < g->keys.n; i++)
        sc_list_add_key(o, &s.below, g->keys.v[i]);
    for (uint32_t i = 0; i < n->exprs.n_groups; i++) {
        struct sc_attr t = n->out[i];
        t.id = o->next_id++;
        sc_partial_add_key(o, &s, sc_list_put(o, &repeated, g->by_set[i], t));
    }
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        sc_partial_add_call(o, &s, g->calls[i - n->exprs.n_groups], NULL);
    const struct sc_logical *finest = sc_make_aggregate(o, input, &s.below);
    const struct sc_logical *parts = o->error ? finest : conditions_below_joins(o, finest);
    if (parts == finest)
        return n;
    for (size_t i = g->keys.n; i < finest->n_out; i++)
        sc_list_pass(o, &repeated, &finest->out[i]);
    for (uint32_t set = 0; set < g->expand->expand.n_sets; set++) {
        for (uint32_t i = 0; i < repeated.out.n; i++) {
            const uint32_t from = sc_grouping_sets_column(g, set, i);
            sc_exprs_add(o, &all,
                         from == UINT32_MAX ? g->by_set[(size_t)set * n->exprs.n_groups + i]
                                            : sc_make_column(o, &finest->out[from]));
        }
    }
    parts = sc_made_plan(
        o, sc_opt_expand(o, parts, all.v, g->expand->expand.n_sets, repeated.out.v, (uint32_t)repeated.out.n));
    return sc_partial_finish(o, &s, parts, n);
}

/* A semi or anti join needs only the distinct values of its right side, so a DISTINCT may go below the joins there. */
static const struct sc_logical *distinct_below_joins(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *distinct = sc_make_distinct(o, n->children[1], n->join.condition);
    const struct sc_logical *pushed = distinct == n->children[1] ? distinct : below_joins(o, distinct);
    return pushed == distinct ? n : sc_cheaper(o, sc_make_with_child(o, n, 1, pushed), n);
}

const struct sc_logical *sc_opt_eager_aggregate(struct sc_opt *o, const struct sc_logical *n) {
    if (n->op == SC_L_JOIN && (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI))
        return sc_opt_below_passing(n->children[1])->op == SC_L_JOIN ? distinct_below_joins(o, n) : n;
    if (n->op != SC_L_AGGREGATE)
        return n;
    const struct sc_grouping_sets sets = sc_grouping_sets_of(o, n);
    return sets.finest ? sets_below_joins(o, &sets) : conditions_below_joins(o, n);
}
