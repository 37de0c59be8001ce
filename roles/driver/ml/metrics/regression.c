/* The metrics of a regression, from the moments of label, error and prediction. */
#include "shared.h"
#include "summary.h"

enum { LABEL, ERROR, PREDICTION };

struct sc_error *sc_ml_regression_metrics(struct sc_ml_call *c, const struct sc_ast_rel *rows, bool through_origin,
                                          struct sc_ml_regression_metrics *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_input in;
    struct sc_ml_statistics s;
    SC_TRY(sc_plan_analyze(p, rows, &in));
    sc_tree_expr residuals = sc_job_scalar(p, &sc_native_residuals, NULL, sc_vector_type(),
                                           SC_TREE_ARGS(sc_tree_column(p, &in, 0), sc_tree_column(p, &in, 1)));
    SC_TRY(sc_ml_summarize(c, SC_METRICS_SELECT(p, in.rel, "v weight", residuals, sc_tree_column(p, &in, 2)), &s));
    const double w = s.weight_sum, squared_error = s.norm_l2[ERROR] * s.norm_l2[ERROR];
    /* With weights, Spark's total sum of squares is not the weighted sum of squared deviations. */
    const double total = through_origin ? s.norm_l2[LABEL] * s.norm_l2[LABEL] : s.variance[LABEL] * (w - 1);
    *ret = (struct sc_ml_regression_metrics){
        .count = s.count,
        .weight_sum = w,
        .explained_variance =
            s.variance[PREDICTION] * (1 - s.weight_square_sum / (w * w)) + s.mean[ERROR] * s.mean[ERROR],
        .mean_absolute_error = s.norm_l1[ERROR] / w,
        .mean_squared_error = squared_error / w,
        .r2 = 1 - squared_error / total,
    };
    return NULL;
}
