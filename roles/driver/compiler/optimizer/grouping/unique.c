/* EliminateDistinct: duplicates are not removed where there are none, or where they do not matter.
 *
 *   SELECT DISTINCT k, n FROM (SELECT k, count(*) AS n FROM t GROUP BY k)
 *   SELECT * FROM u WHERE k IN (SELECT DISTINCT k FROM t)
 *
 *   Aggregate [k, n]   ->   Project k, n */
#include "roles/driver/compiler/optimizer/properties/properties.h"

static bool is_distinct(const struct sc_logical *n) {
    return n->op == SC_L_AGGREGATE && n->exprs.n_groups && n->exprs.n_groups == n->n_out;
}

static const struct sc_logical *as_projection(struct sc_opt *o, const struct sc_logical *n) {
    return sc_make_results(o, n->children[0], &(struct sc_exprs){n->exprs.exprs}, n);
}

const struct sc_logical *sc_opt_eliminate_distinct(struct sc_opt *o, const struct sc_logical *n) {
    if (is_distinct(n))
        return sc_is_unique(o, n->children[0], n->exprs.exprs, n->n_out) ? as_projection(o, n) : n;
    const int type = n->op == SC_L_JOIN && is_distinct(n->children[1]) ? n->join.type : -1;
    if (type != SC_JOIN_SEMI && type != SC_JOIN_ANTI && type != SC_JOIN_ANTI_NULL && type != SC_JOIN_MARK)
        return n;
    const struct sc_exprs on = sc_conjuncts_of(o, n->join.condition);
    for (size_t i = 0; i < on.n; i++)
        if (!sc_opt_may_be_key(on.v[i])) /* it is tested for each match */
            return n;
    return sc_make_with_child(o, n, 1, as_projection(o, n->children[1]));
}
