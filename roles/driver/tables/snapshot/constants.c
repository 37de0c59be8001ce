#include "constants.h"

#include "roles/common/expr/eval/program.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/analyze.h"

/* *ret NULL: the value is more than an expression, such as an aggregate. */
static struct sc_error *analyze(struct sc_run *x, sc_sql value, const struct sc_expr **ret) {
    const struct sc_ast_select select = {.n_items = 1, .items = &value};
    const struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = value->depth, .at = value->at, .select = &select};
    const struct sc_logical *plan;
    SC_TRY(sc_run_analyze(x, &(struct sc_ast_query){.at = value->at, .depth = value->depth, .body = &body}, &plan));
    *ret = plan->op == SC_L_PROJECT ? plan->exprs.exprs[0] : NULL;
    return NULL;
}

struct sc_error *sc_constant_of_partition(struct sc_run *x, const struct sc_ast_partition *part,
                                          const struct sc_type *type, sc_sql *ret) {
    const struct sc_eval_env env = {.time_zone = x->env.time_zone};
    const struct sc_expr *e;
    struct sc_ast_expr *literal = SC_NEW(x->a, struct sc_ast_expr);
    if (!type || !literal)
        return sc_error_no_memory();
    SC_TRY(analyze(x, part->value, &e));
    if (e && !sc_type_eq(e->type, type)) {
        if (e->type->id != SC_T_STRING)
            SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, sc_type_of(SC_T_STRING), SC_ANSI));
        if (!sc_type_eq(e->type, type))
            SC_TRY_ALLOC(e = sc_expr_cast(x->a, e, type, SC_ANSI));
    }
    struct sc_error *failure = e ? sc_expr_fold(x->a, e, &env, &e) : NULL;
    if (failure)
        return sc_error_at(failure, part->at);
    if (!e || e->kind != SC_X_LITERAL)
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a non-constant value in PARTITION"}), part->at);
    *literal = (struct sc_ast_expr){.kind = SC_A_LITERAL, .depth = 1, .at = part->at, .type = type, .value = *e->value};
    SC_TRY_ALLOC(*ret = sc_sql_cast(x->a, literal, type));
    return NULL;
}

struct sc_error *sc_constant_simplify(struct sc_run *x, sc_sql condition, struct sc_schema columns,
                                      const struct sc_logical **ret_rows, const struct sc_expr **ret) {
    const struct sc_logical *filter;
    struct sc_opt o;
    *ret = NULL;
    SC_TRY(sc_select_from(x, (struct sc_ast_rel){SC_R_LOCAL, .local = {columns}},
                          (struct sc_ast_select){.where = condition}, &filter));
    while (filter->op == SC_L_PROJECT)
        filter = filter->children[0];
    if (filter->op != SC_L_FILTER)
        return NULL;
    *ret_rows = filter->children[0];
    SC_TRY(sc_opt_init(&o, x->a, &x->env, filter));
    const struct sc_expr *all = sc_opt_join_bool(x->a, SC_F_AND, filter->filter.preds, filter->filter.n_preds);
    SC_TRY_ALLOC(all);
    return sc_opt_simplify(&o, all, ret);
}

struct sc_error *sc_constant_is_true(struct sc_run *x, sc_sql condition, struct sc_schema columns, bool *ret) {
    const struct sc_logical *rows;
    const struct sc_expr *e;
    SC_TRY(sc_constant_simplify(x, condition, columns, &rows, &e));
    *ret = e && e->kind == SC_X_LITERAL && !e->value->null && e->value->i;
    return NULL;
}
