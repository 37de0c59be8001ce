/* Spark stores an aggregation's buffers under names such as `sum`, in the order in which its results first use the
 * calls. Its optimizer merges the projections above an aggregate into those results, which changes the order.
 *
 * It merges all of them if nothing else lies between, and no column is computed twice as a consequence. In other plans
 * it depends on the version and the order of its rules how many it merges, so the order after each one is possible. */
#include "import.h"

struct order_walk {
    struct sc_opt *o;
    const struct sc_logical *aggregate;
    const struct ancestor **path; /* from the aggregate upwards */
    size_t level;                 /* of the node whose column is being followed */
    struct sc_ids followed;
    struct call_order order;
    bool is_certain;
};

static bool follow(struct order_walk *w, size_t level, uint32_t id);

static bool follow_reference(const struct sc_expr *e, void *walk) {
    struct order_walk *w = walk;
    const size_t level = w->level;
    if (e->kind == SC_X_COLUMN)
        (void)follow(w, level - 1, e->col);
    w->level = level;
    return true;
}

static uint32_t position_of(const struct sc_logical *n, uint32_t id) {
    uint32_t i = 0;
    while (i < n->n_out && n->out[i].id != id)
        i++;
    return i;
}

/* Adds the calls that a column is made of. False if it is a key under some name, which costs nothing to use twice. */
static bool follow(struct order_walk *w, size_t level, uint32_t id) {
    const struct sc_logical *n = level ? w->path[level]->node : w->aggregate;
    const uint32_t i = position_of(n, id);
    if (i == n->n_out || (!level && i < n->exprs.n_groups))
        return false;
    if (level && n->op == SC_L_UNION)
        return follow(w, level - 1, w->path[level - 1]->node->out[i].id);
    if (level && (n->op != SC_L_PROJECT || n->exprs.exprs[i]->kind == SC_X_COLUMN))
        return follow(w, level - 1, n->op == SC_L_PROJECT ? n->exprs.exprs[i]->col : id);
    if (sc_ids_has(&w->followed, id)) {
        w->is_certain = false;
        return true;
    }
    sc_ids_insert(w->o, &w->followed, id);
    w->level = level;
    if (level)
        (void)sc_expr_walk(n->exprs.exprs[i], follow_reference, w);
    else
        SC_APPEND(w->o, &w->order.calls, i - n->exprs.n_groups);
    return true;
}

/* Can the optimizer move a projection down through it? */
static bool is_permeable(const struct sc_logical *n) {
    return n->op == SC_L_PROJECT || n->op == SC_L_FILTER || n->op == SC_L_UNION || n->op == SC_L_LIMIT ||
           n->op == SC_L_REPARTITION || sc_logical_is(n, SC_L_ANNOTATES);
}

static bool is_plain(const struct sc_expr *e) {
    return sc_expr_is_deterministic(e) && !sc_opt_has_subquery(e) && !sc_opt_calls_python(e);
}

struct call_orders sc_import_call_orders(struct rewrite *r, const struct sc_logical *n) {
    SC_VEC(const struct ancestor *) path = {0};
    struct call_orders orders = {0};
    for (const struct ancestor *a = r->current; a && (!path.n || is_permeable(a->node)); a = a->parent)
        SC_APPEND(r->o, &path, a);
    struct order_walk w = {r->o, n, path.v, .is_certain = true};
    for (size_t level = 0; level < path.n; level++) {
        const struct sc_logical *top = level ? path.v[level]->node : n;
        w.followed = (struct sc_ids){0};
        w.order = (struct call_order){0};
        w.is_certain &= !level || top->op == SC_L_PROJECT;
        for (uint32_t i = 0; i < top->n_out; i++) {
            if (level && !sc_ids_has(&path.v[level]->needed, top->out[i].id))
                continue;
            w.is_certain &= !level || top->op != SC_L_PROJECT || is_plain(top->exprs.exprs[i]);
            (void)follow(&w, level, top->out[i].id);
        }
        if (w.order.calls.n == n->n_out - n->exprs.n_groups) /* else a filter below has kept it from merging */
            SC_APPEND(r->o, &orders.all, w.order);
    }
    if (w.is_certain && orders.all.n) {
        orders.all.v += orders.all.n - 1;
        orders.all.n = 1;
    }
    return orders;
}
