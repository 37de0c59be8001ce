/* Would a task that runs again return the same rows, in the same shuffle partitions? If not, the scheduler restarts
 * everything that has read the stage when any of its output is lost. */
#include "physical.h"
#include "roles/common/plan/methods.h"

struct findings {
    bool reads;           /* rows come from other tasks, in whatever order they arrive */
    bool order_sensitive; /* something depends on the order of rows */
    bool is_volatile;     /* a nondeterministic function or operator */
};

static void look_at(const struct sc_expr *e, struct findings *f) {
    if (!e)
        return;
    if (e->kind != SC_X_AGG || sc_node_ignores_order(e, NULL)) {
        f->is_volatile |= !sc_expr_is_deterministic(e);
        return;
    }
    f->order_sensitive = true;
    look_at(e->filter, f);
    for (uint32_t i = 0; i < e->n_args; i++)
        look_at(e->args[i], f);
}

static void look_at_list(const struct sc_expr *const *v, size_t n, struct findings *f) {
    for (size_t i = 0; i < n; i++)
        look_at(v[i], f);
}

static void look_at_keys(const struct sc_sort_key *keys, uint32_t n, struct findings *f) {
    for (uint32_t i = 0; i < n; i++)
        look_at(keys[i].expr, f);
}

static void look_at_window(const struct sc_plan *n, struct findings *f) {
    look_at_list(n->window.partition, n->window.n_partition, f);
    look_at_keys(n->window.order, n->window.n_order, f);
    for (uint32_t i = 0; i < n->window.n_fns; i++) {
        const struct sc_window_fn *fn = &n->window.fns[i];
        f->order_sensitive |= !sc_node_ignores_order(fn->call, &fn->frame);
        look_at(fn->call, f);
        look_at_list(fn->bounds, SC_COUNTOF(fn->bounds), f);
    }
}

static void look_at_node(const struct sc_plan *n, struct findings *f) {
    switch (n->op) {
    case SC_OP_VALUES:
    case SC_OP_RANGE:
    case SC_OP_UNION:
    case SC_OP_RECURSE:
    case SC_OP_WRITE:
        break;
    case SC_OP_READ:
        f->reads = true;
        break;
    case SC_OP_SCAN:
        look_at_list(n->scan.filters, n->scan.n_filters, f);
        break;
    case SC_OP_FILTER:
        look_at_list(n->filter.preds, n->filter.n_preds, f);
        break;
    case SC_OP_PROJECT:
        look_at_list(n->project.exprs, n->out.n, f);
        break;
    case SC_OP_EXPAND:
        look_at_list(n->expand.exprs, (size_t)n->out.n * n->expand.n_sets, f);
        break;
    case SC_OP_JOIN:
    case SC_OP_LOOP_JOIN:
        look_at_list(n->join.left_keys, n->join.n_keys, f);
        look_at_list(n->join.right_keys, n->join.n_keys, f);
        look_at(n->join.condition, f);
        break;
    case SC_OP_AGGREGATE:
        look_at_list(n->agg.groups, n->agg.n_groups, f);
        look_at_list(n->agg.aggs, n->agg.n_aggs, f);
        break;
    case SC_OP_SORT:
    case SC_OP_TOPN:
        f->order_sensitive |= n->op == SC_OP_TOPN; /* of equal rows, which? */
        look_at_keys(n->sort.keys, n->sort.n_keys, f);
        break;
    case SC_OP_LIMIT:
        f->order_sensitive = true;
        break;
    case SC_OP_WINDOW:
        look_at_window(n, f);
        break;
    default: /* an operator that says nothing of itself is assumed volatile */
        f->is_volatile |= !sc_op_methods(n) || !sc_op_methods(n)->is_deterministic(n);
    }
}

static void look(const struct sc_plan *n, struct findings *f) {
    look_at_node(n, f);
    for (uint32_t i = 0; i < n->n_children; i++)
        look(n->children[i], f);
}

/* A variance may differ in its last digits when rows come in another order; as in Spark that does not count. */
bool sc_physical_is_determinate(const struct sc_stage *st) {
    struct findings f = {.order_sensitive = st->output == SC_OUT_ROUND_ROBIN};
    look_at_list(st->keys, st->n_keys, &f);
    look_at_keys(st->sort, st->n_sort, &f);
    look(st->root, &f);
    return !f.is_volatile && !(f.reads && f.order_sensitive);
}

bool sc_physical_is_volatile(const struct sc_plan *n) {
    struct findings f = {0};
    look(n, &f);
    return f.is_volatile;
}
