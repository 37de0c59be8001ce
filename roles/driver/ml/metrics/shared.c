/* Checked columns and small queries. See shared.h. */
#include "shared.h"

struct sc_buf *sc_metrics_numbers(struct sc_buf *b, const double *v, size_t n) {
    sc_put_array(b, v, n, sizeof *v);
    return b;
}

sc_tree_expr sc_metrics_not_null(const struct sc_ml_call *c, sc_tree_expr x, const char *what) {
    struct sc_df_planner *p = c->p;
    const char *reason = sc_arena_printf(p->a, "%s is null. Remove or fill such rows first", what);
    if (!reason)
        return sc_tree_fail(p, sc_error_no_memory());
    struct sc_buf message = {0};
    sc_put_str(&message, sc_str_c(sc_ml_class_name(c->cls)));
    sc_put_str(&message, sc_str_c(reason));
    sc_tree_expr is_present = sc_job_scalar(p, &sc_native_require, &message, sc_type_of(SC_T_BOOLEAN),
                                            SC_TREE_ARGS(SC_CALL(p, "isnotnull", x)));
    return SC_CASE(p, is_present, x);
}

struct sc_error *sc_metrics_column(struct sc_ml_call *c, const struct sc_plan_input *in, const char *name,
                                   enum sc_ml_need need, sc_tree_expr *ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_column(c, in, name, need, &column));
    const char *what = sc_arena_printf(c->p->a, "a value of the column %s", name);
    SC_TRY_ALLOC(what);
    *ret = sc_metrics_not_null(c, column.x, what);
    return sc_tree_error(c->p);
}

sc_tree_expr sc_metrics_element(struct sc_df_planner *p, sc_tree_expr vector, sc_tree_expr index) {
    return sc_job_scalar(p, &sc_native_element, NULL, SC_METRICS_DOUBLE, SC_TREE_ARGS(vector, index));
}

const struct sc_ast_rel *sc_metrics_select(struct sc_df_planner *p, const struct sc_ast_rel *from, const char *names,
                                           const sc_tree_expr *items, size_t n) {
    struct sc_tree_list named = {0};
    for (size_t i = 0; i < n; i++) {
        size_t length = strcspn(names, " ");
        sc_tree_add(p, &named, sc_tree_alias(p, items[i], (struct sc_str){names, length}));
        names += length + (names[length] == ' ');
    }
    return sc_tree_project(p, from, named.v, named.n);
}

struct sc_error *sc_metrics_no_rows(const struct sc_ml_call *c) {
    return sc_ml_data_error(c, "the input is empty, or all of its weights are zero");
}

struct sc_error *sc_metrics_read(struct sc_ml_call *c, const struct sc_ast_rel *query, double *out, uint32_t n) {
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(c->p, query, &rows));
    for (uint32_t i = 0; i < n; i++) {
        if (!rows.n || rows.v[0][i].null)
            return sc_metrics_no_rows(c);
        out[i] = rows.v[0][i].f;
    }
    return NULL;
}
