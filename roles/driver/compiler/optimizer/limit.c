/* PushDownLimits: a limit moves below what gives a row for a row, and so next to its sort, which makes a top-N. It is
 * repeated in the inputs of a union and on the preserved side of an outer join.
 *
 *   SELECT f(x) FROM t ORDER BY y LIMIT 3
 *
 *   Limit 3 over Project f(x) over Sort y   ->   Project f(x) over Limit 3 over Sort y */
#include "properties/properties.h"

static const struct sc_logical *limited(struct sc_opt *o, const struct sc_logical *n, uint64_t limit, uint64_t offset) {
    const uint64_t rows = limit > UINT64_MAX - offset ? UINT64_MAX : limit + offset;
    if (n->op == SC_L_PROJECT && sc_logical_is_deterministic(n))
        return sc_make_with_child(o, n, 0, limited(o, n->children[0], limit, offset));
    if (n->op == SC_L_LIMIT && n->limit.offset + offset >= offset) {
        const uint64_t left = n->limit.limit > offset ? n->limit.limit - offset : 0;
        return limited(o, n->children[0], SC_MIN(left, limit), n->limit.offset + offset);
    }
    const bool keeps_left = n->op == SC_L_JOIN && (n->join.type == SC_JOIN_LEFT || n->join.type == SC_JOIN_SINGLE ||
                                                   n->join.type == SC_JOIN_MARK);
    const uint32_t n_limited = rows == UINT64_MAX ? 0 : n->op == SC_L_UNION ? n->n_children : keeps_left;
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] =
            i < n_limited && !sc_is_one_row(n->children[i]) ? limited(o, n->children[i], rows, 0) : n->children[i];
    return sc_make_limit(o, sc_make_with_children(o, n, inputs), limit, offset);
}

/* The top-N `limit` of n by the call that makes `id`, with n's columns and that. */
static const struct sc_logical *last_rows(struct sc_opt *o, const struct sc_logical *limit, const struct sc_logical *n,
                                          const struct sc_expr *call, const struct sc_attr *id) {
    struct sc_column_list columns = {0};
    if (n->op != SC_L_PROJECT || !sc_logical_is_deterministic(n)) {
        sc_list_keep(o, &columns, call, *id);
        return sc_make_with_child(o, limit, 0,
                                  sc_make_with_child(o, limit->children[0], 0, sc_make_extended(o, n, &columns)));
    }
    for (uint32_t i = 0; i < n->n_out; i++)
        sc_list_keep(o, &columns, n->exprs.exprs[i], n->out[i]);
    sc_list_pass(o, &columns, id);
    return sc_make_project(o, last_rows(o, limit, n->children[0], call, id), &columns);
}

/* tail() is a top-N by a projection's last column, the physical row ID. Its others are computed for those rows only. */
const struct sc_logical *sc_opt_push_down_limits(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *sort = n->children[0];
    if (sort->op == SC_L_SORT && !sort->sort.local && sort->sort.n_keys == 1 && sort->children[0]->op == SC_L_PROJECT &&
        sort->children[0]->n_out) {
        struct sc_logical others = *sort->children[0];
        const struct sc_attr *id = &others.out[--others.n_out];
        const struct sc_expr *call = others.exprs.exprs[others.n_out], *key = sort->sort.keys->expr;
        if (sc_expr_is_call(call, SC_F_PHYSICAL_ROW_ID) && key->kind == SC_X_COLUMN && key->col == id->id &&
            sc_logical_is_deterministic(&others))
            return last_rows(o, n, &others, call, id);
    }
    return limited(o, n->children[0], n->limit.limit, n->limit.offset);
}
