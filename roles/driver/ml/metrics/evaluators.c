/* The six evaluators. params.def has validated the name of the metric. */
#include <math.h>

#include "shared.h"
#include "summary.h"

static bool is_metric(const struct sc_ml_call *c, const char *name) {
    return !strcmp(sc_ml_string(c, "metricName"), name);
}

static struct sc_error *unknown_metric(const struct sc_ml_call *c) {
    return sc_ml_param_error(c, "metricName", "there is no such metric");
}

static struct sc_error *number(struct sc_ml_call *c, const struct sc_plan_input *data, const char *param,
                               sc_tree_expr *ret) {
    return sc_metrics_column(c, data, sc_ml_string(c, param), SC_ML_NUMBER, ret);
}

/* The columns x, label and weight, under these names. */
static struct sc_error *labeled(struct sc_ml_call *c, const struct sc_plan_input *data, const char *names,
                                sc_tree_expr x, const struct sc_ast_rel **ret) {
    sc_tree_expr label, weight;
    SC_TRY(number(c, data, "labelCol", &label));
    SC_TRY(sc_ml_weight(c, data, &weight));
    *ret = SC_METRICS_SELECT(c->p, data->rel, names, x, label, weight);
    return sc_tree_error(c->p);
}

static struct sc_error *predicted(struct sc_ml_call *c, const struct sc_plan_input *data,
                                  const struct sc_ast_rel **ret) {
    sc_tree_expr prediction;
    SC_TRY(number(c, data, "predictionCol", &prediction));
    return labeled(c, data, "prediction label weight", prediction, ret);
}

static struct sc_error *evaluate_regression(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    const struct sc_ast_rel *rows;
    struct sc_ml_regression_metrics m;
    SC_TRY(predicted(c, data, &rows));
    SC_TRY(sc_ml_regression_metrics(c, rows, sc_ml_bool(c, "throughOrigin"), &m));
    const struct {
        const char *name;
        double value;
    } metrics[] = {{"rmse", sqrt(m.mean_squared_error)},
                   {"mse", m.mean_squared_error},
                   {"r2", m.r2},
                   {"mae", m.mean_absolute_error},
                   {"var", m.explained_variance}};
    for (size_t i = 0; i < SC_COUNTOF(metrics); i++) {
        *ret = metrics[i].value;
        if (is_metric(c, metrics[i].name))
            return NULL;
    }
    return unknown_metric(c);
}

static struct sc_error *evaluate_binary(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    const char *name = sc_ml_string(c, "rawPredictionCol");
    struct sc_ml_column raw;
    SC_TRY(sc_ml_column(c, data, name, SC_ML_ANY, &raw));
    const bool is_vector = sc_type_is_vector(raw.field->type);
    sc_tree_expr score;
    SC_TRY(sc_metrics_column(c, data, name, is_vector ? SC_ML_VECTOR : SC_ML_NUMBER, &score));
    if (is_vector)
        score = sc_metrics_element(c->p, score, sc_tree_double(c->p, 1));
    const struct sc_ast_rel *rows, *curve;
    SC_TRY(labeled(c, data, "score label weight", score, &rows));
    SC_TRY(sc_metrics_curve(c, rows, sc_ml_int(c, "numBins"), &curve));
    const bool is_roc = is_metric(c, "areaUnderROC");
    if (curve)
        return sc_metrics_area(c, curve, is_roc, ret);
    *ret = 0.5; /* as in Spark, where cross-validation thus survives an empty fold */
    return is_roc ? NULL : sc_metrics_no_rows(c);
}

static struct sc_error *log_loss(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    static const char sql[] = "SELECT try_divide(-sum(weight * IF(isnan(p), p, ln(least(greatest(p, :a), 1 - :a)))), "
                              "sum(weight)) FROM t0";
    struct sc_df_planner *p = c->p;
    sc_tree_expr probabilities, label;
    const struct sc_ast_rel *rows;
    SC_TRY(sc_metrics_column(c, data, sc_ml_string(c, "probabilityCol"), SC_ML_FEATURES, &probabilities));
    SC_TRY(number(c, data, "labelCol", &label));
    SC_TRY(labeled(c, data, "p label weight", sc_metrics_element(p, probabilities, label), &rows));
    return sc_metrics_read(c, sc_job_query(p, sql, &rows, 1, SC_TREE_ARGS(sc_tree_double(p, sc_ml_double(c, "eps")))),
                           ret, 1);
}

static const struct {
    const char *weighted, *by_label;
    enum sc_metrics_measure measure;
} multiclass_metrics[] = {
    {"f1", "", SC_MEASURE_F},
    {"accuracy", "", SC_MEASURE_RECALL},
    {"hammingLoss", "", SC_MEASURE_RECALL},
    {"weightedRecall", "recallByLabel", SC_MEASURE_RECALL},
    {"weightedTruePositiveRate", "truePositiveRateByLabel", SC_MEASURE_RECALL},
    {"weightedPrecision", "precisionByLabel", SC_MEASURE_PRECISION},
    {"weightedFalsePositiveRate", "falsePositiveRateByLabel", SC_MEASURE_FALSE_POSITIVE_RATE},
    {"weightedFMeasure", "fMeasureByLabel", SC_MEASURE_F},
};

static struct sc_error *evaluate_multiclass(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    if (is_metric(c, "logLoss"))
        return log_loss(c, data, ret);
    const struct sc_ast_rel *rows;
    struct sc_metrics_confusion m;
    SC_TRY(predicted(c, data, &rows));
    SC_TRY(sc_metrics_confusion(c, rows, c->p->a, &m));
    const double beta = is_metric(c, "f1") ? 1 : sc_ml_double(c, "beta"), label = sc_ml_double(c, "metricLabel");
    for (size_t i = 0; i < SC_COUNTOF(multiclass_metrics); i++) {
        if (is_metric(c, multiclass_metrics[i].weighted)) {
            double mean = sc_metrics_weighted(&m, multiclass_metrics[i].measure, beta);
            *ret = is_metric(c, "hammingLoss") ? 1 - mean : mean;
            return NULL;
        }
        if (!is_metric(c, multiclass_metrics[i].by_label))
            continue;
        for (size_t k = 0; k < m.n; k++) {
            if (m.classes[k].label == label) {
                *ret = sc_metrics_of_class(&m, k, multiclass_metrics[i].measure, beta);
                return NULL;
            }
        }
        return sc_ml_data_error(c, "no row has the label %g, which metricLabel specifies", label);
    }
    return unknown_metric(c);
}

/* The columns prediction and label, as arrays of doubles. */
static struct sc_error *label_sets(struct sc_ml_call *c, const struct sc_plan_input *data,
                                   const struct sc_ast_rel **ret) {
    static const char *const params[] = {"predictionCol", "labelCol"};
    struct sc_df_planner *p = c->p;
    sc_tree_expr sets[2];
    for (size_t i = 0; i < 2; i++) {
        struct sc_ml_column column;
        SC_TRY(sc_ml_param_column(c, data, params[i], SC_ML_ANY, &column));
        const struct sc_type *t = column.field->type;
        if (t->id != SC_T_ARRAY || !sc_type_is_numeric(t->fields[0].type))
            return sc_ml_input_error(c, "the column %s must be an array of numbers", sc_ml_string(c, params[i]));
        sets[i] = sc_metrics_not_null(
            c,
            SC_TEMPLATE(p, "IF(array_size(array_compact(:a)) = array_size(:a), CAST(:a AS ARRAY<DOUBLE>), NULL)",
                        column.x),
            i ? "an array of labels or one of its elements" : "an array of predictions or one of its elements");
    }
    *ret = sc_metrics_select(p, data->rel, "prediction label", sets, 2);
    return sc_tree_error(p);
}

#define RATIO(x, y, otherwise) "coalesce(try_divide(" x ", " y "), " otherwise ")"
#define UNDEFINED "double('NaN')"
#define TOTAL(x, y, otherwise) "IF(count(1) > 0, " RATIO("sum(" x ")", "sum(" y ")", otherwise) ", NULL)"

/* Of each row: p predictions and l labels, of which `hits` are both; in_p and in_l are 1 if they have metricLabel. */
static const char multilabel_rows_sql[] =
    "SELECT prediction, label, size(prediction) AS p, size(label) AS l, size(array_intersect(prediction, label)) AS "
    "hits, "
    "int(array_contains(prediction, :a)) AS in_p, int(array_contains(label, :a)) AS in_l FROM t0";
static const struct {
    const char *name, *sql;
} multilabel_metrics[] = {
    {"subsetAccuracy", "avg(double(prediction = label))"},
    {"accuracy", "avg(" RATIO("hits", "p + l - hits", UNDEFINED) ")"},
    {"hammingLoss", "avg(p + l - 2 * hits)"}, /* to be divided by the number of labels */
    {"precision", "avg(" RATIO("hits", "p", "0D") ")"},
    {"recall", "avg(" RATIO("hits", "l", UNDEFINED) ")"},
    {"f1Measure", "avg(" RATIO("2 * hits", "p + l", UNDEFINED) ")"},
    {"precisionByLabel", TOTAL("in_p * in_l", "in_p", "0D")},
    {"recallByLabel", TOTAL("in_p * in_l", "in_l", "0D")},
    {"f1MeasureByLabel", TOTAL("2 * in_p * in_l", "in_p + in_l", "0D")},
    {"microPrecision", TOTAL("hits", "p", UNDEFINED)},
    {"microRecall", TOTAL("hits", "l", UNDEFINED)},
    {"microF1Measure", TOTAL("2 * hits", "p + l", UNDEFINED)},
};

static struct sc_error *evaluate_multilabel(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    struct sc_df_planner *p = c->p;
    const struct sc_ast_rel *sets = NULL;
    SC_TRY(label_sets(c, data, &sets));
    size_t i = 0;
    while (!is_metric(c, multilabel_metrics[i].name))
        if (++i == SC_COUNTOF(multilabel_metrics))
            return unknown_metric(c);
    const struct sc_ast_rel *rows =
        sc_job_query(p, multilabel_rows_sql, &sets, 1, SC_TREE_ARGS(sc_tree_double(p, sc_ml_double(c, "metricLabel"))));
    sc_tree_expr metric = sc_tree_template(p, multilabel_metrics[i].sql, NULL, NULL, 0);
    SC_TRY(sc_metrics_read(c, sc_tree_group(p, rows, NULL, 0, &metric, 1), ret, 1));
    if (!is_metric(c, "hammingLoss"))
        return NULL;
    double n_labels = 0;
    SC_TRY(sc_metrics_read(
        c, SC_QUERY(p, "SELECT double(count(DISTINCT x)) FROM (SELECT explode(label) AS x FROM t0)", sets), &n_labels,
        1));
    *ret /= n_labels;
    return NULL;
}

static struct sc_error *evaluate_ranking(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    static const char *const names[] = {[SC_RANK_MAP] = "meanAveragePrecision",
                                        [SC_RANK_MAP_AT_K] = "meanAveragePrecisionAtK",
                                        [SC_RANK_PRECISION] = "precisionAtK",
                                        [SC_RANK_NDCG] = "ndcgAtK",
                                        [SC_RANK_RECALL] = "recallAtK"};
    struct sc_df_planner *p = c->p;
    const struct sc_ast_rel *sets = NULL;
    SC_TRY(label_sets(c, data, &sets));
    size_t i = 0;
    while (!is_metric(c, names[i]))
        if (++i == SC_COUNTOF(names))
            return unknown_metric(c);
    sc_tree_expr relevant = SC_TEMPLATE(p, "sort_array(array_distinct(:a))", sc_tree_named(p, SC_STR("label")));
    sc_tree_expr metric =
        SC_CALL(p, "avg",
                sc_job_scalar(p, &sc_native_ranking, SC_METRICS_PAIR((double)i, (double)sc_ml_int(c, "k")),
                              SC_METRICS_DOUBLE, SC_TREE_ARGS(sc_tree_named(p, SC_STR("prediction")), relevant)));
    return sc_metrics_read(c, sc_tree_group(p, sets, NULL, 0, &metric, 1), ret, 1);
}

static struct sc_error *evaluate_clustering(struct sc_ml_call *c, const struct sc_plan_input *data, double *ret) {
    struct sc_df_planner *p = c->p;
    sc_tree_expr features, cluster, weight;
    SC_TRY(sc_metrics_column(c, data, sc_ml_string(c, "featuresCol"), SC_ML_FEATURES, &features));
    SC_TRY(number(c, data, "predictionCol", &cluster));
    SC_TRY(sc_ml_weight(c, data, &weight));
    struct sc_plan_input points;
    struct sc_metrics_groups g = {{.normalizes = !strcmp(sc_ml_string(c, "distanceMeasure"), "cosine")}};
    SC_TRY(sc_job_cache(p, SC_METRICS_SELECT(p, data->rel, "v key weight", features, cluster, weight), &points));
    SC_TRY(sc_ml_first_size(c, points.rel, &g.shape.size));
    SC_TRY(sc_metrics_groups(c, points.rel, &g));
    if (g.n < 2)
        return sc_ml_data_error(c, "the number of clusters must be greater than one");
    double sums[2] = {0};
    SC_TRY(
        sc_job_fold(p, &sc_native_silhouette, sc_metrics_groups_model(&(struct sc_buf){0}, &g), points.rel, sums, 2));
    *ret = sums[0] / sums[1];
    return sums[1] > 0 ? NULL : sc_metrics_no_rows(c);
}

const struct sc_ml_class sc_ml_regression_evaluator = {"evaluation.RegressionEvaluator",
                                                       .evaluate = evaluate_regression};
const struct sc_ml_class sc_ml_binary_evaluator = {"evaluation.BinaryClassificationEvaluator",
                                                   .evaluate = evaluate_binary};
const struct sc_ml_class sc_ml_multiclass_evaluator = {"evaluation.MulticlassClassificationEvaluator",
                                                       .evaluate = evaluate_multiclass};
const struct sc_ml_class sc_ml_multilabel_evaluator = {"evaluation.MultilabelClassificationEvaluator",
                                                       .evaluate = evaluate_multilabel};
const struct sc_ml_class sc_ml_ranking_evaluator = {"evaluation.RankingEvaluator", .evaluate = evaluate_ranking};
const struct sc_ml_class sc_ml_clustering_evaluator = {"evaluation.ClusteringEvaluator",
                                                       .evaluate = evaluate_clustering};
