/* Where a column comes from: the way along which runtime filters are pushed down. */
#include "plan.h"

static struct sc_plan *origin_in_join(const struct sc_plan *p, uint32_t *col) {
    uint32_t n_left = p->children[0]->out.n;
    if (p->join.type == SC_JOIN_RIGHT_SEMI || p->join.type == SC_JOIN_RIGHT_ANTI)
        return p->children[1];
    if (*col < n_left)
        return p->children[0];
    *col -= n_left;
    return p->join.type == SC_JOIN_MARK || p->join.type == SC_JOIN_SINGLE ? NULL : p->children[1];
}

static bool all_deterministic(const struct sc_expr *const *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (v[i] && !sc_expr_is_deterministic(v[i]))
            return false;
    return true;
}

/* A non-deterministic expression must see all of its rows. Those of other operators are in projections below them. */
struct sc_plan *sc_plan_origin(const struct sc_plan *p, uint32_t *col) {
    const struct sc_expr *e = NULL;
    switch (p->op) {
    case SC_OP_FILTER:
        return all_deterministic(p->filter.preds, p->filter.n_preds) ? p->children[0] : NULL;
    case SC_OP_SORT:
        return p->children[0];
    case SC_OP_GENERATE:
        return *col < p->children[0]->out.n ? p->children[0] : NULL;
    case SC_OP_PROJECT:
        e = all_deterministic(p->project.exprs, p->out.n) ? p->project.exprs[*col] : NULL;
        break;
    case SC_OP_AGGREGATE:
        e = *col < p->agg.n_groups ? p->agg.groups[*col] : NULL;
        break;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN:
        return origin_in_join(p, col);
    default:
        break;
    }
    if (!e || e->kind != SC_X_COLUMN)
        return NULL;
    *col = e->col;
    return p->children[0];
}
