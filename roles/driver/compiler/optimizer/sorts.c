/* EliminateSorts: an order that nobody sees is not made.
 *
 *   SELECT sum(x) FROM (SELECT x FROM t ORDER BY y)
 *
 *   Aggregate sum(x) over Sort y over t   ->   Aggregate sum(x) over t */
#include "make.h"

enum visibility { UNSEEN, SEEN_IN_TIES, SEEN };

/* Who sees the order of the rows that n reads, given who sees that of its own. */
static enum visibility seen_below(const struct sc_logical *n, enum visibility seen) {
    if (!sc_logical_is_deterministic(n))
        return SEEN;
    if (n->op == SC_L_AGGREGATE) /* collect_list(a) FROM (… ORDER BY a) */
        return sc_logical_ignores_order(n) ? UNSEEN : SEEN;
    if (n->op == SC_L_SORT)
        return SEEN_IN_TIES;
    /* Spark keeps a sort below these, so programs come to rely on it for the ties of a later one. */
    if (seen == SEEN_IN_TIES && (n->op == SC_L_EXPAND || n->op == SC_L_GENERATE || n->op == SC_L_UNION))
        return SEEN;
    const enum sc_logical_order order = sc_logical_info(n)->order;
    return order == SC_L_ORDER_PASSES ? seen : order == SC_L_ORDER_NEEDS ? SEEN : UNSEEN;
}

static const struct sc_logical *unsorted(struct sc_opt *o, const struct sc_logical *n, enum visibility seen) {
    while (n->op == SC_L_SORT && seen != SEEN)
        n = n->children[0];
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    seen = seen_below(n, seen);
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = unsorted(o, n->children[i], seen);
    return sc_make_with_children(o, n, inputs);
}

const struct sc_logical *sc_opt_eliminate_sorts(struct sc_opt *o, const struct sc_logical *n) {
    return unsorted(o, n, SEEN);
}
