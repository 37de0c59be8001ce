/* ROC and precision-recall curves, as running sums over the distinct scores. These stay on the executors. */
#include "shared.h"

static const char scores_sql[] = "SELECT score, sum(IF(label > 0.5D, weight, 0D)) AS positives, "
                                 "sum(IF(label > 0.5D, 0D, weight)) AS negatives FROM t0 GROUP BY score";

static const char totals_sql[] = "SELECT nvl(sum(positives), 0D), nvl(sum(negatives), 0D), double(count(1)) FROM t0";

/* :a positives, :b negatives and :c scores in all; :d scores to a point. */
static const char curve_sql[] =
    "SELECT position, score AS threshold, coalesce(least(try_divide(fp, :b), IF(:b > 0, 1D, 0D)), 0D) AS fpr, "
    "  coalesce(least(try_divide(tp, :a), IF(:a > 0, 1D, 0D)), 0D) AS recall, "
    "  coalesce(try_divide(tp, tp + fp), 1D) AS precision "
    "FROM (SELECT score, count(1) OVER w AS position, sum(positives) OVER w AS tp, sum(negatives) OVER w AS fp FROM t0 "
    "      WINDOW w AS (ORDER BY score DESC ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)) "
    "WHERE position % :d = 0 OR position = :c";

/* The ROC curve runs from (0, 0) to (1, 1); the other begins with the precision of its first point. */
static const char roc_area_sql[] =
    "SELECT sum(area) + (1 - max(fpr)) * (1 + max(recall)) / 2 "
    "FROM (SELECT fpr, recall, (fpr - lag(fpr, 1, 0D) OVER w) * (recall + lag(recall, 1, 0D) OVER w) / 2 AS area "
    "      FROM t0 WINDOW w AS (ORDER BY position))";
static const char pr_area_sql[] =
    "SELECT sum(area) FROM (SELECT (recall - lag(recall, 1, 0D) OVER w) * "
    "  (precision + coalesce(lag(precision) OVER w, precision)) / 2 AS area FROM t0 WINDOW w AS (ORDER BY position))";

struct sc_error *sc_metrics_curve(struct sc_ml_call *c, const struct sc_ast_rel *rows, int64_t n_bins,
                                  const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_input scores;
    double totals[3] = {0};
    SC_TRY(sc_job_cache(p, SC_QUERY(p, scores_sql, rows), &scores));
    SC_TRY(sc_metrics_read(c, SC_QUERY(p, totals_sql, scores.rel), totals, 3));
    const int64_t n = (int64_t)totals[2];
    *ret = NULL;
    if (!n)
        return NULL;
    *ret = sc_job_query(p, curve_sql, &scores.rel, 1,
                        SC_TREE_ARGS(sc_tree_double(p, totals[0]), sc_tree_double(p, totals[1]), sc_tree_long(p, n),
                                     sc_tree_long(p, n_bins > 0 ? SC_MAX(n / n_bins, 1) : 1)));
    return sc_tree_error(p);
}

struct sc_error *sc_metrics_area(struct sc_ml_call *c, const struct sc_ast_rel *curve, bool is_roc, double *ret) {
    return sc_metrics_read(c, SC_QUERY(c->p, is_roc ? roc_area_sql : pr_area_sql, curve), ret, 1);
}
