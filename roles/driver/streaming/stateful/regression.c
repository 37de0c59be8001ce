/* The analyzer makes regr_avgx(y, x) into avg(CASE WHEN y IS NOT NULL THEN x END), and gives the CASE the function's
 * name. Checkpoints of releases up to 0.4.0 have the moments of both arguments instead, as doubles. A query that
 * continues from one keeps that state, and casts the result to the type that its schema already has. */
#include "build.h"

/* *ret is `call` unless that stands for regr_avgx or regr_avgy. */
static struct sc_error *as_moments(struct sc_arena *a, const struct sc_expr *call, const struct sc_expr **ret) {
    *ret = call;
    if (call->fn != SC_F_AVG || call->args[0]->kind != SC_X_CASE)
        return NULL;
    const struct sc_expr *paired = call->args[0];
    const bool is_x = sc_str_eqc(paired->name, sc_fn_info(SC_F_REGR_AVGX)->name);
    if (!is_x && !sc_str_eqc(paired->name, sc_fn_info(SC_F_REGR_AVGY)->name))
        return NULL;
    const struct sc_type *real = sc_type_of(SC_T_DOUBLE);
    const struct sc_expr *args[2];
    SC_TRY_ALLOC(args[is_x] = sc_expr_cast(a, paired->args[1], real, SC_ANSI));
    SC_TRY_ALLOC(args[!is_x] = sc_expr_cast(a, paired->args[0]->args[0], real, SC_ANSI));
    struct sc_expr *moments = sc_expr_call(a, is_x ? SC_F_REGR_AVGX : SC_F_REGR_AVGY, real, args, 2);
    SC_TRY_ALLOC(*ret = moments);
    moments->filter = call->filter;
    return NULL;
}

struct sc_error *sc_st_use_moments(struct rewrite *r, const struct sc_logical **aggregate) {
    struct sc_logical node = **aggregate;
    struct sc_exprs exprs = {0};
    SC_VEC(struct sc_attr) out = {0};
    for (uint32_t i = 0; i < node.n_out; i++) {
        const struct sc_expr *e = node.exprs.exprs[i];
        if (i >= node.exprs.n_groups)
            SC_TRY(as_moments(r->o->a, e, &e));
        const struct sc_attr attr =
            e == node.exprs.exprs[i] ? node.out[i] : sc_st_new_attr(r, node.out[i].name, e->type);
        SC_TRY(sc_st_add(r, &exprs, e));
        SC_TRY_ALLOC(sc_vec_push(r->o->a, &out, attr));
    }
    node.exprs.exprs = exprs.v;
    node.out = out.v;
    return sc_st_new_node(r, node, node.children, node.n_children, aggregate);
}

struct sc_error *sc_st_cast_moments(struct rewrite *r, const struct sc_logical *like, const struct sc_logical **plan) {
    struct sc_exprs exprs = {0};
    for (uint32_t i = 0; i < like->n_out; i++) {
        const struct sc_expr *e = sc_opt_attr(r->o->a, &(*plan)->out[i]);
        if (e && e->col != like->out[i].id)
            e = sc_expr_cast(r->o->a, e, like->out[i].type, like->exprs.exprs[i]->mode);
        SC_TRY(sc_st_add(r, &exprs, e));
    }
    SC_TRY_ALLOC(*plan = sc_opt_project(r->o, *plan, exprs.v, like->out, like->n_out));
    return NULL;
}
