/* WindowsAsAggregates: sum(x) OVER (PARTITION BY k) needs no sort if its input is cheap to read twice. The first
 * reading is grouped by k, and the second is joined with the groups. */
#include "calls.h"
#include "roles/driver/compiler/optimizer/reuse/reuse.h"

#define ROWS_MIN 65536.0
#define ROWS_PER_GROUP_MIN 3.0
#define INPUT_COST_MAX 80.0 /* for each row: most of what sorting it costs */

/* A join would copy an array for each row, where the window shares one. */
static bool takes_whole_partition(const struct sc_expr *e) {
    const struct sc_frame_spec *f = &e->window->frame;
    return !e->type->n_fields && f->start == SC_BOUND_UNBOUNDED_PRECEDING && f->end == SC_BOUND_UNBOUNDED_FOLLOWING &&
           sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_AGG && sc_node_ignores_order(e, f) &&
           sc_expr_is_deterministic(e) && !sc_opt_calls_python(e);
}

static bool is_candidate(const struct sc_logical *n) {
    const struct sc_expr *first = n->window.fns[0];
    bool fits = !first->window->n_order;
    for (uint32_t i = 0; fits && i < n->window.n; i++)
        fits = takes_whole_partition(n->window.fns[i]);
    for (uint32_t i = 0; fits && i < first->window->n_partition; i++)
        fits = sc_opt_is_plain_key(first->args[first->window->n_args + i]->type);
    return fits && sc_cost_can_read_twice(n->children[0]);
}

/* The window as an aggregate of a copy of its input. columns: of the keys, then of the functions. */
static struct sc_error *group(struct sc_opt *o, const struct sc_logical *window, const struct sc_expr **columns,
                              const struct sc_logical **ret) {
    struct sc_calls calls = {.o = o};
    SC_TRY(sc_opt_fresh(o, window, &window));
    const struct sc_window_spec *spec = window->window.fns[0]->window;
    for (uint32_t i = 0; i < spec->n_partition; i++)
        SC_TRY(sc_calls_group(&calls, window->window.fns[0]->args[spec->n_args + i], columns++));
    for (uint32_t i = 0; i < window->window.n; i++) {
        struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
        SC_TRY_ALLOC(call);
        *call = *window->window.fns[i];
        call->kind = SC_X_AGG;
        call->n_args = call->window->n_args;
        call->window = call->window->within;
        SC_TRY(sc_calls_add(&calls, call, columns++));
    }
    SC_TRY(sc_calls_finish(&calls, window->children[0], ret));
    return sc_opt_prune_columns(o, *ret, ret);
}

static struct sc_error *join(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *groups,
                             const struct sc_expr **columns, const struct sc_logical **ret) {
    const struct sc_logical *input = n->children[0];
    const struct sc_window_spec *spec = n->window.fns[0]->window;
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, n->n_out), *on;
    SC_TRY_ALLOC(exprs);
    for (uint32_t i = 0; i < n->n_out; i++)
        SC_TRY_ALLOC(exprs[i] = i < input->n_out ? sc_opt_attr(o->a, &input->out[i])
                                                 : columns[spec->n_partition + i - input->n_out]);
    for (uint32_t i = 0; i < spec->n_partition; i++) {
        const struct sc_expr *key = n->window.fns[0]->args[spec->n_args + i];
        const enum sc_fn fn = key->nullable ? SC_F_EQ_NULL : SC_F_EQ;
        SC_TRY_ALLOC(columns[i] = sc_expr_call2(o->a, fn, sc_type_of(SC_T_BOOLEAN), key, columns[i]));
    }
    SC_TRY_ALLOC(on = sc_opt_join_bool(o->a, SC_F_AND, columns, spec->n_partition));
    SC_TRY_ALLOC(*ret = sc_opt_join(o, SC_JOIN_INNER, input, groups, on));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, exprs, n->out, n->n_out));
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    const struct sc_logical *groups;
    double rows, n_groups, cost;
    *ret = n;
    if (n->op != SC_L_WINDOW || !is_candidate(n))
        return NULL;
    SC_TRY(sc_stats_rows(o, n->children[0], &rows));
    if (rows < ROWS_MIN)
        return NULL;
    const struct sc_expr **columns =
        SC_NEW_N(o->a, const struct sc_expr *, (size_t)n->window.fns[0]->window->n_partition + n->window.n);
    SC_TRY_ALLOC(columns);
    SC_TRY(group(o, n, columns, &groups));
    SC_TRY(sc_stats_rows(o, groups, &n_groups));
    SC_TRY(sc_cost_of_plan(o, groups->children[0], &cost));
    SC_TRY(sc_opt_rewrite_distinct_aggregates(o, groups, &groups));
    return n_groups * ROWS_PER_GROUP_MIN <= rows && cost <= INPUT_COST_MAX * rows ? join(o, n, groups, columns, ret)
                                                                                  : NULL;
}

struct sc_error *sc_opt_windows_as_aggregates(struct sc_opt *o, const struct sc_logical *in,
                                              const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
