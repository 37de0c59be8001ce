/* The output columns and the methods of classifiers and regressors. See predictor.h. */
#include "predictor.h"

#include <math.h>

#include "roles/driver/ml/core/attributes.h"
#include "shared.h"

#define THRESHOLD_TOLERANCE 1e-5

/* Binds the model to `features`, if that is not NULL, and leaves nothing to free. */
static struct sc_error *describe(struct sc_ml_call *c, struct sc_ml_object *model, sc_tree_expr features,
                                 struct sc_ml_predictor *d, sc_tree_expr *ret_raw) {
    *d = (struct sc_ml_predictor){0};
    struct sc_error *e = model->cls->predictor(c, model, d);
    if (!e && features)
        *ret_raw =
            sc_job_scalar(c->p, d->raw, &d->model, d->n_classes ? sc_vector_type() : SC_METRICS_DOUBLE, &features, 1);
    else
        sc_buf_free(&d->model);
    return e ? e : sc_tree_error(c->p);
}

static sc_tree_expr probability(struct sc_df_planner *p, const struct sc_ml_predictor *d, sc_tree_expr raw) {
    if (d->probability == SC_ML_LOGISTIC)
        return sc_job_scalar(p, &sc_native_logistic, SC_METRICS_PAIR(d->scale, 0), sc_vector_type(), &raw, 1);
    const struct sc_native *f = d->probability == SC_ML_SOFTMAX ? &sc_native_softmax : &sc_native_normalized;
    return sc_job_scalar(p, f, NULL, sc_vector_type(), &raw, 1);
}

/* What the raw prediction of the second class must exceed. */
static struct sc_error *raw_threshold(struct sc_ml_call *c, const struct sc_ml_predictor *d, const double *thresholds,
                                      double *ret) {
    double t = sc_ml_double(c, "threshold");
    if (thresholds) {
        double implied = 1 / (1 + thresholds[0] / thresholds[1]);
        if (sc_ml_is_set(c, "threshold") && fabs(t - implied) >= THRESHOLD_TOLERANCE)
            return sc_ml_param_error(c, "threshold", "it is inconsistent with thresholds, which imply %g", implied);
        t = implied;
    }
    *ret = d->probability == SC_ML_LOGISTIC ? log(t / (1 - t)) / d->scale : t;
    return NULL;
}

static struct sc_error *decide(struct sc_ml_call *c, const struct sc_ml_predictor *d, sc_tree_expr raw,
                               bool uses_thresholds, sc_tree_expr *ret) {
    struct sc_df_planner *p = c->p;
    const double *thresholds = NULL;
    uint32_t n = 0;
    if (uses_thresholds && d->probability && sc_ml_has(c, "thresholds") && sc_ml_is_defined(c, "thresholds")) {
        thresholds = sc_ml_doubles(c, "thresholds", &n);
        if (n != d->n_classes)
            return sc_ml_param_error(c, "thresholds", "it has %u values, but the model has %u classes", n,
                                     d->n_classes);
    }
    bool has_margin = d->probability == SC_ML_LOGISTIC || d->probability == SC_ML_NO_PROBABILITY;
    if (has_margin && sc_ml_has(c, "threshold")) {
        double threshold = 0;
        SC_TRY(raw_threshold(c, d, thresholds, &threshold));
        *ret = SC_TEMPLATE(p, "CASE WHEN -:a < -:b THEN 1D ELSE 0D END", /* negated, because NaN is greatest in SQL */
                           sc_metrics_element(p, raw, sc_tree_double(p, 1)), sc_tree_double(p, threshold));
    } else {
        *ret = sc_job_scalar(p, &sc_native_best_class, sc_metrics_numbers(&(struct sc_buf){0}, thresholds, n),
                             SC_METRICS_DOUBLE, SC_TREE_ARGS(n ? probability(p, d, raw) : raw));
    }
    return sc_tree_error(p);
}

/* Spark declares predictions not to be null. */
static sc_tree_expr non_nullable(struct sc_df_planner *p, sc_tree_expr x) {
    return SC_CALL(p, "coalesce", x, sc_tree_double(p, NAN));
}

/* The columns repeat the expression `raw`, which a projection evaluates once. */
static struct sc_error *append_classes(struct sc_ml_call *c, const struct sc_ml_predictor *d, sc_tree_expr raw,
                                       const struct sc_plan_input *in, struct sc_metrics_outputs names,
                                       struct sc_plan_input *ret) {
    struct sc_df_planner *p = c->p;
    sc_tree_expr prediction = NULL;
    SC_TRY(decide(c, d, raw, true, &prediction));
    const struct sc_str size = sc_ml_attributes_json(p, (struct sc_ml_attributes){.size = d->n_classes});
    const struct sc_ml_attribute nominal = {.kind = SC_ML_NOMINAL, .n_values = d->n_classes};
    const struct sc_ml_output columns[] = {
        {names.raw, raw, size},
        {d->probability ? names.probability : "", d->probability ? probability(p, d, raw) : raw, size},
        {names.prediction, non_nullable(p, prediction), sc_ml_attribute_json(p, nominal)},
    };
    return sc_ml_append(c, in, columns, SC_COUNTOF(columns), ret);
}

struct sc_error *sc_metrics_predict(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                    struct sc_metrics_outputs names, const struct sc_ast_rel **ret,
                                    uint32_t *ret_n_classes) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column features;
    struct sc_ml_predictor d;
    struct sc_plan_input out;
    sc_tree_expr raw = NULL;
    SC_TRY(sc_ml_param_column(c, in, "featuresCol", SC_ML_VECTOR, &features));
    SC_TRY(describe(c, model, features.x, &d, &raw));
    if (d.n_classes) {
        SC_TRY(append_classes(c, &d, raw, in, names, &out));
    } else {
        const struct sc_ml_output column = {names.prediction, non_nullable(p, raw),
                                            sc_ml_attribute_json(p, (struct sc_ml_attribute){.kind = SC_ML_NUMERIC})};
        SC_TRY(sc_ml_append(c, in, &column, 1, &out));
    }
    *ret_n_classes = d.n_classes;
    *ret = out.rel;
    return d.append ? d.append(c, model, &out, ret) : NULL;
}

static const char *output_name(const struct sc_ml_call *c, const char *param) {
    return sc_ml_has(c, param) ? sc_ml_string(c, param) : "";
}

struct sc_metrics_outputs sc_metrics_outputs(const struct sc_ml_call *c) {
    return (struct sc_metrics_outputs){output_name(c, "rawPredictionCol"), output_name(c, "probabilityCol"),
                                       output_name(c, "predictionCol")};
}

struct sc_error *sc_ml_predict(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                               const struct sc_ast_rel **ret) {
    uint32_t n_classes;
    return sc_metrics_predict(c, model, in, sc_metrics_outputs(c), ret, &n_classes);
}

/* ---- methods ---- */

enum method { NUM_FEATURES, NUM_CLASSES, PREDICT, PREDICT_RAW, PREDICT_PROBABILITY };

static struct sc_error *call(enum method method, struct sc_ml_call *c, struct sc_ml_object *self,
                             const struct sc_ml_result *features, struct sc_ml_result *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_predictor d;
    sc_tree_expr x = NULL;
    SC_TRY(describe(c, self, features ? sc_tree_literal(p, sc_vector_type(), features->value.v) : NULL, &d, &x));
    if (method == PREDICT_PROBABILITY ? !d.probability : !d.n_classes && method != PREDICT && method != NUM_FEATURES)
        return SC_ERR(ML_ATTRIBUTE, {"className", sc_ml_class_name(self->cls)},
                      {"attribute", sc_ml_predictor_methods[method].name});
    if (!features) {
        ret->value = sc_ml_int_value((int32_t)(method == NUM_CLASSES ? d.n_classes : d.n_features));
        return NULL;
    }
    if (method == PREDICT && d.n_classes)
        SC_TRY(decide(c, &d, x, !d.predict_ignores_thresholds, &x));
    else if (method == PREDICT_PROBABILITY)
        x = probability(p, &d, x);
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(p, sc_tree_project(p, NULL, &x, 1), &rows));
    ret->value = (struct sc_ml_value){method == PREDICT ? SC_METRICS_DOUBLE : sc_vector_type(), rows.v[0][0]};
    return NULL;
}

#define METHOD(name, method)                                     \
    static SC_ML_CALLBACK(name) {                                \
        return call(method, c, self, n_args ? args : NULL, ret); \
    }
METHOD(num_features, NUM_FEATURES)
METHOD(num_classes, NUM_CLASSES)
METHOD(predict, PREDICT)
METHOD(predict_raw, PREDICT_RAW)
METHOD(predict_probability, PREDICT_PROBABILITY)

const struct sc_ml_method sc_ml_predictor_methods[] = {
    [NUM_FEATURES] = {"numFeatures", "", num_features},
    [NUM_CLASSES] = {"numClasses", "", num_classes},
    [PREDICT] = {"predict", "v", predict},
    [PREDICT_RAW] = {"predictRaw", "v", predict_raw},
    [PREDICT_PROBABILITY] = {"predictProbability", "v", predict_probability},
    {NULL},
};
