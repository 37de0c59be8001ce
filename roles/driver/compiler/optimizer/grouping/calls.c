#include "calls.h"

#include "roles/common/expr/expr_index.h"

struct sc_error *sc_calls_add(struct sc_calls *c, const struct sc_expr *call, const struct sc_expr **ret) {
    struct sc_arena *a = c->o->a;
    const size_t at =
        sc_expr_is_deterministic(call) ? sc_expr_find(a, &c->index, c->exprs.v, c->exprs.n, call) : c->exprs.n;
    if (at == c->exprs.n) {
        const bool is_function = call->kind == SC_X_AGG || call->kind == SC_X_CALL;
        const struct sc_str name = call->kind == SC_X_COLUMN ? call->name
                                   : is_function             ? sc_str_c(sc_fn_info((enum sc_fn)call->fn)->name)
                                                             : SC_STR("key");
        const struct sc_attr column = {c->o->next_id++, name, call->type, call->nullable};
        SC_TRY_ALLOC(sc_vec_push(a, &c->exprs, call));
        SC_TRY_ALLOC(sc_vec_push(a, &c->out, column));
    }
    SC_TRY_ALLOC(*ret = sc_opt_attr(a, &c->out.v[at]));
    return NULL;
}

struct sc_error *sc_calls_group(struct sc_calls *c, const struct sc_expr *key, const struct sc_expr **ret) {
    SC_TRY(sc_calls_add(c, key, ret));
    c->n_groups = (uint32_t)c->exprs.n;
    return NULL;
}

struct sc_error *sc_calls_count(struct sc_calls *c, const struct sc_expr *filter, const struct sc_expr **ret) {
    struct sc_expr *count = sc_expr_call(c->o->a, SC_F_COUNT, sc_type_of(SC_T_LONG), NULL, 0);
    SC_TRY_ALLOC(count);
    count->filter = filter;
    return sc_calls_add(c, count, ret);
}

struct sc_error *sc_calls_finish(const struct sc_calls *c, const struct sc_logical *child,
                                 const struct sc_logical **ret) {
    SC_TRY_ALLOC(*ret = sc_opt_aggregate(c->o, child, c->exprs.v, c->out.v, (uint32_t)c->exprs.n, c->n_groups));
    return NULL;
}

static struct sc_error *running(struct sc_arena *a, const struct sc_window_keys *keys, const uint8_t *order,
                                const struct sc_expr *call, const struct sc_expr **ret) {
    const uint32_t n_args = call->n_args + keys->n_partition + keys->n_order;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, n_args);
    struct sc_window_spec *spec = SC_NEW(a, struct sc_window_spec);
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    if (!args || !spec || !e)
        return sc_error_no_memory();
    *spec = (struct sc_window_spec){call->n_args, keys->n_partition, keys->n_order, order,
                                    .frame = {true, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_CURRENT_ROW}};
    *e = *call;
    e->kind = SC_X_WINDOW;
    e->args = args;
    e->n_args = n_args;
    e->window = spec;
    for (uint32_t i = 0; i < call->n_args; i++)
        *args++ = call->args[i];
    for (uint32_t i = 0; i < keys->n_partition; i++)
        *args++ = keys->partition[i];
    for (uint32_t i = 0; i < keys->n_order; i++)
        *args++ = keys->order[i].expr;
    *ret = e;
    return NULL;
}

struct sc_error *sc_calls_running(struct sc_opt *o, const struct sc_window_keys *keys, const struct sc_expr **calls,
                                  uint32_t n, const struct sc_logical **plan) {
    const struct sc_expr **fns = SC_NEW_N(o->a, const struct sc_expr *, n);
    struct sc_attr *own = SC_NEW_N(o->a, struct sc_attr, n);
    uint8_t *order = SC_NEW_N(o->a, uint8_t, keys->n_order);
    if (!fns || !own || !order)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < keys->n_order; i++)
        order[i] = (uint8_t)(keys->order[i].desc | keys->order[i].nulls_last << 1);
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_str name = sc_str_c(sc_fn_info((enum sc_fn)calls[i]->fn)->name);
        own[i] = (struct sc_attr){o->next_id++, name, calls[i]->type, calls[i]->nullable};
        SC_TRY(running(o->a, keys, order, calls[i], &fns[i]));
        SC_TRY_ALLOC(calls[i] = sc_opt_attr(o->a, &own[i]));
    }
    SC_TRY_ALLOC(*plan = sc_opt_window(o, *plan, fns, own, n));
    return NULL;
}
