/* Function calls. Most have their SQL name and arguments. Operators are spelled as the parser would spell them, and
 * the internal functions of pyspark.pandas are made of others. */
#include "native/summarizer.h"
#include "native/vectors.h"
#include "step.h"

static const struct {
    const char *client, *sql;
} renamed[] = {
    {"==", "="},
    {"!", "not"},
    {"isNull", "isnull"},
    {"isNotNull", "isnotnull"},
    {"startsWith", "startswith"},
    {"endsWith", "endswith"},
    {"unwrap_udt", "internal unwrap_udt"},
    {"distributed_id", "monotonically_increasing_id"},
};

#define N "CAST(count(:a) OVER w AS DOUBLE)"
#define VARIANCE "CASE WHEN " N " > :b THEN var_pop(:a) OVER w * " N " / (" N " - :b) END"
#define IS_CONSTANT "var_pop(:a) OVER w * " N " < 1e-14"

/* See sc_tree_template. */
static const struct {
    const char *name, *sql;
} composed[] = {
    {"product", "`internal product`(CAST(:a AS DOUBLE)) OVER w"},
    {"pandas_product", "CASE WHEN :b OR count(:a) OVER w = count(1) OVER w THEN `internal product`(:a) OVER w END"},
    {"ewm", "`internal ewm`(CAST(:a AS DOUBLE), CAST(:b AS DOUBLE), :c) OVER w"},
    {"pandas_var", VARIANCE},
    {"pandas_stddev", "sqrt(" VARIANCE ")"},
    {"pandas_covar", "CASE WHEN regr_count(:a, :b) OVER w > :c THEN covar_pop(:a, :b) OVER w * "
                     "regr_count(:a, :b) OVER w / (regr_count(:a, :b) OVER w - :c) END"},
    {"pandas_skew", "CASE WHEN " N " < 3 THEN NULL WHEN " IS_CONSTANT " THEN 0D "
                    "ELSE skewness(:a) OVER w * sqrt(" N " * (" N " - 1)) / (" N " - 2) END"},
    {"pandas_kurt", "CASE WHEN " N " < 4 THEN NULL WHEN " IS_CONSTANT " THEN 0D "
                    "ELSE ((" N " + 1) * kurtosis(:a) OVER w + 6) * (" N " - 1) / ((" N " - 2) * (" N " - 3)) END"},
    /* The sorted values `s` have runs that start at the positions `r`; the longest runs are the modes. */
    {"pandas_mode",
     "transform(array(array_sort(filter(transform(collect_list(array(:a)), v -> v[0]), v -> v IS NOT NULL OR NOT :b))),"
     " s -> transform(array(filter(sequence(0, size(s)), i -> i = 0 OR i = size(s) OR NOT (get(s, i) <=> get(s, i - "
     "1)))),"
     " r -> transform(array(array_max(transform(r, (i, k) -> get(r, k + 1) - i))),"
     " longest -> transform(filter(r, (i, k) -> get(r, k + 1) - i = longest), i -> s[i]))[0])[0])[0]"},
    {"collect_top_k", "coalesce(CASE WHEN :c THEN min_by(:a, :a, :b) ELSE max_by(:a, :a, :b) END, array())"},
    {"array_binary_search", "CASE WHEN array_position(:a, :b) > 0 THEN CAST(array_position(:a, :b) - 1 AS INT) "
                            "WHEN :b IS NOT NULL THEN -size(filter(:a, v -> v IS NULL OR v < :b)) - 1 END"},
    {"distributed_sequence_id", "count(1) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW) - 1"},
    {"timestamp_ntz_to_long", "timestampdiff(SECOND, TIMESTAMP_NTZ '1970-01-01 00:00:00', date_trunc('SECOND', :a))"},
    {"null_index", "aggregate(collect_list(:a IS NULL) OVER w, 0, "
                   "(n, missing) -> CASE WHEN missing THEN n + 1 ELSE 0 END)"},
};

static const char *sql_name(const char *name) {
    for (size_t i = 0; i < SC_COUNTOF(renamed); i++)
        if (!strcmp(name, renamed[i].client))
            return renamed[i].sql;
    return name;
}

static const char *composition(const char *name) {
    for (size_t i = 0; i < SC_COUNTOF(composed); i++)
        if (!strcmp(name, composed[i].name))
            return composed[i].sql;
    return NULL;
}

/* The client sends IGNORE NULLS as a last argument. */
static sc_tree_expr with_null_treatment(struct sc_df_planner *p, const char *name, const sc_tree_expr *args, size_t n) {
    struct sc_ast_expr *x = sc_tree_call(p, name, args, n - 1);
    const sc_tree_expr ignores = args[n - 1];
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!x || !more)
        return NULL;
    if (ignores->kind != SC_A_LITERAL || ignores->type->id != SC_T_BOOLEAN || ignores->value.null)
        return sc_tree_fail(p, sc_plan_invalid("ignoreNulls of a window function is neither true nor false"));
    if (ignores->value.i)
        more->nulls = SC_NULLS_IGNORE;
    x->more = more;
    return x;
}

static sc_tree_expr call(struct sc_df_planner *p, const Connect__Expression__UnresolvedFunction *m, const char *name,
                         const sc_tree_expr *args) {
    size_t n = m->n_arguments;
    if (!strcmp(name, "when") && n >= 2)
        return sc_tree_node(p, SC_A_CASE, args, n);
    if (!strcmp(name, "in") && n)
        return n > 1 ? sc_tree_node(p, SC_A_IN, args, n) : sc_tree_bool(p, false);
    if (n == 3 ? !strcmp(name, "nth_value") : n == 4 && (!strcmp(name, "lag") || !strcmp(name, "lead")))
        return with_null_treatment(p, name, args, n);
    if (!m->is_user_defined_function && !strcmp(name, "vector_to_array"))
        return sc_plan_vector_to_array(p, args, n);
    if (!m->is_user_defined_function && !strcmp(name, "array_to_vector"))
        return sc_plan_array_to_vector(p, args, n);
    const bool is_unary_minus = n == 1 && !strcmp(name, "-");
    struct sc_ast_expr *x = sc_tree_call(p, is_unary_minus ? "negative" : sql_name(name), args, n);
    if (!x)
        return NULL;
    if (is_unary_minus)
        x->form = SC_FORM_OPERATOR;
    x->distinct = m->is_distinct;
    struct sc_error *e = m->is_user_defined_function ? sc_plan_name(p, name, &x->name) : NULL;
    return e ? sc_tree_fail(p, e) : x;
}

static bool is_partition_transform(const char *name) {
    static const char *const transforms[] = {"years", "months", "days", "hours", "bucket"};
    for (size_t i = 0; i < SC_COUNTOF(transforms); i++)
        if (!strcmp(name, transforms[i]))
            return true;
    return false;
}

struct sc_error *sc_plan_function(struct sc_df_planner *p, const Connect__Expression__UnresolvedFunction *m,
                                  const struct sc_ast_window *over, sc_tree_expr *ret) {
    const char *name = m->function_name ? m->function_name : "";
    const char *sql = m->is_user_defined_function ? NULL : composition(name);
    sc_tree_expr *args;
    if (!m->is_user_defined_function && is_partition_transform(name))
        return SC_ERR(TRANSFORM_MISPLACED, {"expression", name});
    SC_TRY(sc_plan_exprs(p, m->arguments, m->n_arguments, &args));
    if (!m->is_user_defined_function && !strcmp(name, "aggregate_metrics")) {
        *ret = sc_plan_summarizer(p, args, m->n_arguments, over);
        return sc_tree_error(p);
    }
    *ret = sql ? sc_tree_template(p, sql, over, args, m->n_arguments) : sc_plan_over(p, call(p, m, name, args), over);
    return sc_tree_error(p);
}

sc_tree_expr sc_plan_over(struct sc_df_planner *p, sc_tree_expr x, const struct sc_ast_window *over) {
    if (!x || !over)
        return x;
    if (x->kind == SC_A_ALIAS)
        x = x->args[0];
    if (x->kind != SC_A_CALL)
        return sc_tree_fail(p, SC_ERR(NO_WINDOW_FUNCTION, {"sqlExpr", "The expression before over()"}));
    struct sc_ast_expr *copy = SC_TREE_NEW(p, struct sc_ast_expr, 1);
    struct sc_ast_more *more = SC_TREE_NEW(p, struct sc_ast_more, 1);
    if (!copy || !more)
        return NULL;
    if (x->more)
        *more = *x->more;
    more->over = over;
    *copy = *x;
    copy->more = more;
    return copy;
}
