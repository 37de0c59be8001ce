/* aggregate_metrics(array(names...), vector, weight), which is the Summarizer of pyspark.ml. */
#include "summarizer.h"

#include "job.h"
#include "roles/common/ml/metrics/natives.h"

#define METRICS_MAX 100u

static const char *const metric_names[] = {
    [SC_SUMMARIZER_MEAN] = "mean",      [SC_SUMMARIZER_SUM] = "sum",     [SC_SUMMARIZER_VARIANCE] = "variance",
    [SC_SUMMARIZER_STD] = "std",        [SC_SUMMARIZER_COUNT] = "count", [SC_SUMMARIZER_NONZEROS] = "numNonZeros",
    [SC_SUMMARIZER_MAX] = "max",        [SC_SUMMARIZER_MIN] = "min",     [SC_SUMMARIZER_NORM_L2] = "normL2",
    [SC_SUMMARIZER_NORM_L1] = "normL1",
};

/* The position in metric_names, or their number. */
static size_t find_metric(sc_tree_expr x) {
    const bool is_string = x->kind == SC_A_LITERAL && sc_type_is_string(x->type) && !x->value.null;
    size_t i = 0;
    while (i < SC_COUNTOF(metric_names) && !(is_string && sc_str_eqc(x->value.s, metric_names[i])))
        i++;
    return i;
}

static sc_tree_expr invalid_metrics(struct sc_df_planner *p) {
    return sc_tree_fail(p, SC_ERR(ML_INPUT, {"operator", "Summarizer"},
                                  {"reason", "the metrics must be one or more of mean, sum, variance, std, count, "
                                             "numNonZeros, max, min, normL2 and normL1"}));
}

/* How Spark shows a plain column or the default weight; empty for other expressions. */
static struct sc_str shown(sc_tree_expr x) {
    if (x->kind == SC_A_COLUMN && x->name.n)
        return x->name.parts[x->name.n - 1];
    const bool is_one = x->kind == SC_A_LITERAL && x->type->id == SC_T_DOUBLE && !x->value.null && x->value.f == 1;
    return is_one ? SC_STR("1.0") : SC_STR("");
}

static sc_tree_expr named(struct sc_df_planner *p, sc_tree_expr x, struct sc_str vector, struct sc_str weight) {
    if (!vector.n || !weight.n)
        return x;
    const char *name =
        sc_arena_printf(p->a, "aggregate_metrics(%.*s, %.*s)", (int)vector.n, vector.p, (int)weight.n, weight.p);
    return name ? sc_tree_alias(p, x, sc_str_c(name)) : sc_tree_fail(p, sc_error_no_memory());
}

sc_tree_expr sc_plan_summarizer(struct sc_df_planner *p, const sc_tree_expr *args, size_t n,
                                const struct sc_ast_window *over) {
    const uint32_t n_metrics = n == 3 && args[0]->kind == SC_A_CALL ? args[0]->n_args : 0;
    if (!n_metrics || n_metrics > METRICS_MAX)
        return invalid_metrics(p);
    struct sc_field *fields = SC_TREE_NEW(p, struct sc_field, n_metrics);
    struct sc_type *type = SC_TREE_NEW(p, struct sc_type, 1);
    if (!fields || !type)
        return NULL;
    *type = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n_metrics, .fields = fields};
    double metrics[METRICS_MAX];
    for (uint32_t i = 0; i < n_metrics; i++) {
        const size_t metric = find_metric(args[0]->args[i]);
        if (metric == SC_COUNTOF(metric_names))
            return invalid_metrics(p);
        metrics[i] = (double)metric;
        fields[i].name = sc_str_c(metric_names[metric]);
        fields[i].type = metric == SC_SUMMARIZER_COUNT ? sc_type_of(SC_T_LONG) : sc_vector_type();
    }
    sc_tree_expr row = sc_job_scalar(p, &sc_native_summarizer_row, NULL, sc_type_of(SC_T_BINARY),
                                     SC_TREE_ARGS(args[1], sc_tree_cast(p, args[2], sc_type_of(SC_T_DOUBLE))));
    sc_tree_expr summary = sc_plan_over(p, SC_CALL(p, "internal summarize", row), over);
    struct sc_buf model = {0};
    sc_put_array(&model, metrics, n_metrics, sizeof *metrics);
    return named(p, sc_job_scalar(p, &sc_native_summarizer_metrics, &model, type, &summary, 1), shown(args[1]),
                 shown(args[2]));
}
