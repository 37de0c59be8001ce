/* Aggregates that depend on row order get each row's position as arguments (functions/aggregate/position.h). */
#include "private.h"
#include "roles/common/functions/misc/partition.h"

static bool wants_position(const struct sc_expr *e) {
    if (e->kind != SC_X_AGG || e->order != SC_ORDER_ARRIVAL)
        return false;
    switch (e->fn) {
    case SC_F_FIRST:
    case SC_F_LAST:
    case SC_F_ANY_VALUE:
    case SC_F_MAX_BY:
    case SC_F_MIN_BY:
    case SC_F_FIRST_BY:
    case SC_F_COLLECT_LIST:
        return true;
    case SC_F_LISTAGG: /* WITHIN GROUP leaves no ties among distinct values */
        return !e->window || !e->distinct;
    default:
        return e->fn == SC_F_MODE && !e->window;
    }
}

static bool is_plain_sum(const struct sc_expr *e) {
    return sc_node_is_float_sum(e) && !e->distinct;
}

bool sc_pin_is_unsettled(const struct sc_logical *n) {
    if (n->op != SC_L_AGGREGATE)
        return false;
    return sc_logical_any_expr(n, wants_position) ||
           (sc_logical_any_expr(n, is_plain_sum) && sc_is_one_split(n->children[0]));
}

static struct sc_error *settled(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr **ret) {
    struct sc_expr *copy = SC_NEW(a, struct sc_expr);
    SC_TRY_ALLOC(*ret = copy);
    *copy = *e;
    copy->order = SC_ORDER_SETTLED;
    return NULL;
}

/* Such a sum then rounds as Spark's does. The physical planner makes all others exact. */
static struct sc_error *settle_sum(struct sc_opt *o, const struct sc_expr *e, void *unused,
                                   const struct sc_expr **ret) {
    (void)unused;
    *ret = e;
    return is_plain_sum(e) ? settled(o->a, e, ret) : NULL;
}

/* ---- positions as arguments ---- */

/* max_by is the last row by its key and then its position. A third argument asks for the first of equal rows. */
static struct sc_error *rank_by_key(struct sc_opt *o, const struct sc_expr *e, struct sc_expr *call,
                                    const struct sc_expr **prefix) {
    const bool takes_last = e->n_args == 2, descends = takes_last == (e->fn == SC_F_MIN_BY);
    const struct sc_expr *keys[] = {e->args[1], *prefix};
    const uint8_t orders[] = {descends ? SC_KEY_REQUIRED | SC_KEY_DESCENDING : SC_KEY_REQUIRED,
                              SC_KEY_REQUIRED | SC_KEY_ENCODED};
    call->fn = takes_last ? SC_F_LAST : SC_F_FIRST;
    call->name = (struct sc_str){0};
    *prefix = sc_make_sort_key(o, keys, orders, (*prefix)->kind == SC_X_LITERAL ? 1 : 2);
    return sc_opt_take_error(o);
}

/* The position becomes the last keys of WITHIN GROUP. */
static struct sc_error *break_ties(struct sc_arena *a, struct sc_expr *call) {
    struct sc_window_spec *within = SC_NEW(a, struct sc_window_spec);
    uint8_t *order = SC_NEW_N(a, uint8_t, call->window->n_order + SC_POSITION_ARGS);
    if (!within || !order)
        return sc_error_no_memory();
    *within = *call->window;
    within->order = memcpy(order, within->order, within->n_order);
    within->n_order += SC_POSITION_ARGS;
    call->window = within;
    call->order = SC_ORDER_SETTLED;
    return NULL;
}

static struct sc_error *add_position(struct sc_opt *o, const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    const struct sc_expr *const *position = arg;
    *ret = e;
    if (!wants_position(e))
        return NULL;
    const bool has_key = e->fn == SC_F_MAX_BY || e->fn == SC_F_MIN_BY;
    const bool picks = has_key || e->fn == SC_F_FIRST || e->fn == SC_F_LAST || e->fn == SC_F_ANY_VALUE;
    const uint32_t own = picks ? 2 : e->n_args;
    struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
    const struct sc_expr **args = SC_NEW_N(o->a, const struct sc_expr *, own + SC_POSITION_ARGS);
    if (!call || !args)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < own; i++) /* the second argument of first() says whether it ignores nulls */
        SC_TRY_ALLOC(args[i] = i < (has_key ? 1 : e->n_args) ? e->args[i] : sc_expr_bool(o->a, false));
    args[own] = position[0];
    args[own + 1] = position[1];
    *call = *e;
    call->fn = e->fn == SC_F_ANY_VALUE ? SC_F_FIRST : e->fn;
    call->args = args;
    call->n_args = own + SC_POSITION_ARGS;
    call->order = SC_ORDER_BY_POSITION;
    *ret = call;
    if (has_key)
        return rank_by_key(o, e, call, &args[own]);
    return e->window ? break_ties(o->a, call) : NULL;
}

struct sc_error *sc_pin_aggregate(struct sc_pinner *p, const struct sc_logical **n) {
    const struct sc_logical *input = (*n)->children[0];
    const struct sc_expr *position[SC_POSITION_ARGS];
    if (sc_is_one_split(input))
        SC_TRY(sc_opt_map_exprs(&p->o, *n, settle_sum, NULL, n));
    if (!sc_logical_any_expr(*n, wants_position))
        return NULL;
    SC_TRY(sc_pin_positions(p, *n, &input, position));
    SC_TRY_ALLOC(*n = sc_opt_with_children(&p->o, *n, &input));
    return sc_opt_map_exprs(&p->o, *n, add_position, position, n);
}

/* ---- lists whose order is never seen ---- */

static bool hides_order(const struct sc_expr *e) {
    if (e->kind != SC_X_CALL || !e->n_args || e->args[0]->kind != SC_X_COLUMN)
        return false;
    for (uint32_t i = 1; i < e->n_args; i++)
        if (e->args[i]->kind != SC_X_LITERAL)
            return false;
    return e->fn == SC_F_SORT_ARRAY || e->fn == SC_F_ARRAY_SORT || e->fn == SC_F_SIZE;
}

static struct sc_error *find_shown(struct sc_opt *o, const struct sc_expr *e, struct sc_ids *shown) {
    if (!e->n_args)
        return sc_opt_refs(o, e, shown, NULL);
    for (uint32_t i = hides_order(e) ? e->n_args : 0; i < e->n_args; i++)
        SC_TRY(find_shown(o, e->args[i], shown));
    return NULL;
}

struct sc_error *sc_pin_exempt_lists(struct sc_pinner *p, const struct sc_logical **project) {
    const struct sc_logical *n = (*project)->children[0];
    const struct sc_expr **calls = SC_NEW_N(p->o.a, const struct sc_expr *, n->n_out);
    struct sc_logical *copy = SC_NEW(p->o.a, struct sc_logical);
    struct sc_ids shown = {0};
    if (!calls || !copy)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < (*project)->n_out; i++)
        SC_TRY(find_shown(&p->o, (*project)->exprs.exprs[i], &shown));
    for (uint32_t i = 0; i < n->n_out; i++) {
        calls[i] = n->exprs.exprs[i];
        if (wants_position(calls[i]) && calls[i]->fn == SC_F_COLLECT_LIST && !sc_ids_has(&shown, n->out[i].id))
            SC_TRY(settled(p->o.a, calls[i], &calls[i]));
    }
    *copy = *n;
    copy->exprs.exprs = calls;
    n = copy;
    SC_TRY_ALLOC(*project = sc_opt_with_children(&p->o, *project, &n));
    return NULL;
}
