/* JoinWithoutDuplicates: below DISTINCT, min and max, it does not matter how often a row comes.
 *
 *   SELECT DISTINCT a.v FROM a JOIN b ON a.k = b.k
 *
 *   Aggregate [a.v]             Aggregate [a.v]
 *   +- Join Inner         ->    +- Join LeftSemi
 *
 * An inner join that only repeats the rows of one side becomes a semi join, and such an outer join that side alone. */
#include "roles/driver/compiler/optimizer/cost.h"

/* The join n without the columns of one side, if nobody needs them. */
static const struct sc_logical *drop_side(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *needed) {
    for (int kept = 0; kept < 2 && n->join.condition && sc_expr_is_safe(n->join.condition); kept++) {
        const struct sc_ids other = sc_output_ids(o, n->children[!kept]);
        if (sc_ids_meet(needed, &other))
            continue;
        if (n->join.type == (kept ? SC_JOIN_RIGHT : SC_JOIN_LEFT))
            return n->children[kept];
        if (n->join.type == SC_JOIN_INNER && sc_stats_rows(o, n) > sc_stats_rows(o, n->children[kept]))
            return sc_make_join(o, SC_JOIN_SEMI, n->children[kept], n->children[!kept], n->join.condition);
    }
    return n;
}

/* n may lose duplicates, and columns that are not needed. */
static const struct sc_logical *relax(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *needed) {
    const bool is_join = n->op == SC_L_JOIN && n->join.type != SC_JOIN_SINGLE;
    struct sc_column_list kept = {0};
    struct sc_ids below = {0};
    if (!(is_join || n->op == SC_L_FILTER || n->op == SC_L_PROJECT) || !sc_logical_is_deterministic(n))
        return n;
    const struct sc_logical *narrower = is_join ? drop_side(o, n, needed) : n;
    if (narrower != n)
        return relax(o, narrower, needed);
    sc_opt_has_memory(o, sc_ids_add_all(o->a, &below, needed));
    sc_cost_use_inputs(o, n, &below);
    const struct sc_logical *left = relax(o, n->children[0], &below);
    for (uint32_t i = 0; n->op == SC_L_PROJECT && i < n->n_out; i++)
        if (sc_ids_has(needed, n->out[i].id))
            sc_list_put(o, &kept, n->exprs.exprs[i], n->out[i]);
    if (n->op == SC_L_PROJECT && left != n->children[0])
        return sc_make_project(o, left, &kept);
    return sc_make_with_child(o, is_join ? sc_make_with_child(o, n, 1, relax(o, n->children[1], &below)) : n, 0, left);
}

const struct sc_logical *sc_opt_join_without_duplicates(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_ids needed = {0};
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        if (n->exprs.exprs[i]->fn != SC_F_MIN && n->exprs.exprs[i]->fn != SC_F_MAX)
            return n;
    if (!sc_logical_is_deterministic(n))
        return n;
    sc_cost_use_inputs(o, n, &needed);
    return sc_cheaper(o, sc_make_with_child(o, n, 0, relax(o, n->children[0], &needed)), n);
}
