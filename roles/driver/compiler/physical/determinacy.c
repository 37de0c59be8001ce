/* Would a task that runs again return the same rows, in the same shuffle partitions? If that is not certain, its output
 * gets a checksum, by which the scheduler finds out. */
#include "physical.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/methods.h"

struct findings {
    bool reads;           /* rows come from other tasks or a server, in whatever order they arrive */
    bool order_sensitive; /* something depends on the order of rows */
    bool is_volatile;     /* a nondeterministic function or operator */
    bool is_positional;   /* such a function, but its values follow from positions that are the same in every run */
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

/* A database or a user's source may return its rows in any order. */
static bool has_fixed_order(const struct sc_plan *n) {
    while (n->op == SC_OP_FILTER || n->op == SC_OP_PROJECT)
        n = n->children[0];
    return n->op == SC_OP_RANGE ||
           (n->op == SC_OP_SCAN &&
            (sc_format_find(n->scan.format) || sc_plan_is_dataset_scan(n) || sc_str_eqc(n->scan.format, "range")));
}

static bool follows_from_position(const struct sc_expr *e, void *unused) {
    (void)unused;
    return sc_node_is_deterministic(e) || sc_node_is_positional(e) ||
           (e->kind == SC_X_CALL && e->fn == SC_F_PHYSICAL_ROW_ID);
}

/* The expressions of a filter or a projection. */
static void look_at_row_expressions(const struct sc_plan *n, const struct sc_expr *const *v, size_t count,
                                    struct findings *f) {
    for (size_t i = 0; i < count; i++) {
        if (sc_expr_is_deterministic(v[i]))
            continue;
        if (has_fixed_order(n) && sc_expr_walk(v[i], follows_from_position, NULL))
            f->is_positional = true;
        else
            f->is_volatile = true;
    }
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
        f->reads |= !has_fixed_order(n);
        look_at_list(n->scan.filters, n->scan.n_filters, f);
        break;
    case SC_OP_FILTER:
        look_at_row_expressions(n, n->filter.preds, n->filter.n_preds, f);
        break;
    case SC_OP_PROJECT:
        look_at_row_expressions(n, n->project.exprs, n->out.n, f);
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
void sc_physical_find_determinacy(struct sc_stage *st) {
    struct findings f = {.order_sensitive = st->output == SC_OUT_ROUND_ROBIN};
    look_at_list(st->keys, st->n_keys, &f);
    look_at_keys(st->sort, st->n_sort, &f);
    look(st->root, &f);
    st->determinate = !f.is_volatile && !(f.reads && f.order_sensitive);
    if (f.is_volatile || f.is_positional)
        st->order_use = SC_ORDER_SHOWS;
    else
        st->order_use = f.order_sensitive ? SC_ORDER_MATTERS : SC_ORDER_IGNORED;
}

bool sc_physical_is_volatile(const struct sc_plan *n) {
    struct findings f = {0};
    look(n, &f);
    return f.is_volatile || f.is_positional;
}
