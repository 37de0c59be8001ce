/* FMClassifier, FMRegressor and their models. */
#include "descent.h"
#include "roles/common/functions/math/jvm_random.h"
#include "roles/driver/ml/core/persist.h"
#include "roles/driver/ml/metrics/summary.h"

extern const struct sc_ml_class sc_ml_fm_classification_model;

enum part { INTERCEPT, LINEAR, FACTORS };
static const char data_ddl[] = "intercept DOUBLE NOT NULL, linear VECTOR, factors MATRIX";

static size_t linear_offset(const struct sc_neural_state *s) {
    return s->n_weights - 1 - (size_t)s->shape[SC_FM_FEATURES];
}

static struct sc_ml_value part_value(struct sc_ml_call *c, const struct sc_neural_state *s, enum part part) {
    const uint32_t n = (uint32_t)s->shape[SC_FM_FEATURES];
    if (part == INTERCEPT)
        return sc_ml_double_value(s->weights[s->n_weights - 1]);
    if (part == FACTORS)
        return sc_ml_matrix_value(c->p->a, (struct sc_matrix){n, (uint32_t)s->shape[SC_FM_FACTORS], s->weights}, true);
    struct sc_vector linear = sc_vector_dense(s->weights + linear_offset(s), n);
    if (!sc_ml_bool(c, "fitLinear") && sc_dot(linear.values, linear.values, n) == 0)
        linear = (struct sc_vector){n, 0, s->shape, linear.values}; /* sparse, without values */
    return sc_ml_vector_value(c->p->a, linear);
}

static struct sc_error *create(struct sc_ml_call *c, struct sc_ml_object *model, uint32_t n_features,
                               uint32_t n_factors) {
    const bool is_classifier = model->cls == &sc_ml_fm_classification_model;
    const int32_t shape[SC_FM_SHAPE] = {(int32_t)n_features, (int32_t)n_factors, is_classifier};
    const size_t n_weights = sc_fm_count(shape, SC_FM_SHAPE);
    if (!n_weights)
        return sc_ml_data_error(c, "%u features with %u factors each are not within the limit of 1 to %zu coefficients",
                                n_features, n_factors, SC_NEURAL_WEIGHTS_MAX);
    SC_TRY(sc_neural_state_new(model, shape, SC_FM_SHAPE, n_weights));
    return sc_ml_set_description(model, SC_F("%snumFeatures=%u, factorSize=%u, fitLinear=%s, fitIntercept=%s",
                                             is_classifier ? "numClasses=2, " : "", n_features, n_factors,
                                             sc_ml_bool(c, "fitLinear") ? "true" : "false",
                                             sc_ml_bool(c, "fitIntercept") ? "true" : "false"));
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    const bool is_classifier = model->cls == &sc_ml_fm_classification_model;
    struct sc_ml_training set;
    SC_TRY(sc_ml_training(c, data, is_classifier ? SC_ML_CLASS_LABELS : SC_ML_REAL_LABELS, NULL, 0, &set));
    if (is_classifier && set.n_classes > 2)
        return sc_ml_data_error(c, "the labels must be 0 or 1, but there are %u classes", set.n_classes);
    SC_TRY(create(c, model, set.features.size, (uint32_t)sc_ml_int(c, "factorSize")));
    struct sc_neural_state *s = model->state;
    struct sc_jvm_random random = sc_java_random(sc_ml_int(c, "seed"));
    const double deviation = sc_ml_double(c, "initStd");
    for (size_t i = 0; i < linear_offset(s); i++)
        s->weights[i] = sc_jvm_next_gaussian(&random) * deviation;
    const struct sc_neural_training t = {
        .gradient = &sc_native_fm_gradient,
        .rows = set.rows.rel,
        .solver = !strcmp(sc_ml_string(c, "solver"), "gd") ? SC_NEURAL_SHRINKING_STEP : SC_NEURAL_ADAMW,
        .fraction = sc_ml_double(c, "miniBatchFraction"),
        .regularization = sc_ml_double(c, "regParam"),
        .frozen_from = sc_ml_bool(c, "fitLinear") ? s->n_weights - 1 : linear_offset(s),
        .frozen_to = s->n_weights - sc_ml_bool(c, "fitIntercept"),
    };
    struct sc_ml_history history = {0};
    SC_TRY(sc_neural_train(c, &t, s, &history));
    return is_classifier ? sc_ml_summarize_classifier(c, model, data, history.values, history.n) : NULL;
}

static struct sc_error *predictor(struct sc_ml_call *c, struct sc_ml_object *model, struct sc_ml_predictor *ret) {
    (void)c;
    const struct sc_neural_state *s = model->state;
    ret->raw = &sc_native_fm_raw;
    ret->n_features = (uint32_t)s->shape[SC_FM_FEATURES];
    if (s->shape[SC_FM_IS_CLASSIFIER]) {
        ret->n_classes = 2;
        ret->probability = SC_ML_LOGISTIC;
        ret->scale = 1;
    }
    sc_neural_put(&ret->model, s);
    return NULL;
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_ml_value row[] = {part_value(c, model->state, INTERCEPT), part_value(c, model->state, LINEAR),
                                      part_value(c, model->state, FACTORS)};
    return sc_ml_write_row(c, data_ddl, row);
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    struct sc_vector linear;
    struct sc_matrix factors;
    SC_TRY(sc_ml_read_row(c, data_ddl, &row));
    SC_TRY(sc_vector_of_value(c->p->a, &row[LINEAR], &linear));
    SC_TRY(sc_matrix_of_value(c->p->a, &row[FACTORS], &factors));
    if (linear.size != factors.rows)
        return sc_ml_corrupt(c, "it has %u linear terms, but factors for %u features", linear.size, factors.rows);
    SC_TRY(create(c, model, factors.rows, factors.columns));
    const struct sc_neural_state *s = model->state;
    memcpy(s->weights, factors.values, linear_offset(s) * sizeof(double));
    sc_vector_expand(&linear, s->weights + linear_offset(s));
    s->weights[s->n_weights - 1] = row[INTERCEPT].f;
    return NULL;
}

#define GETTER(name, part)                             \
    static SC_ML_CALLBACK(name) {                      \
        ret->value = part_value(c, self->state, part); \
        return NULL;                                   \
    }
GETTER(get_intercept, INTERCEPT)
GETTER(get_linear, LINEAR)
GETTER(get_factors, FACTORS)

static const struct sc_ml_method regression_methods[] = {
    {"intercept", "", get_intercept},
    {"linear", "", get_linear},
    {"factors", "", get_factors},
    {NULL},
};
static const struct sc_ml_method classification_methods[] = {{"evaluate", "t", sc_ml_evaluate_classifier}, {NULL}};

const struct sc_ml_class sc_ml_fm_regression_model = {"regression.FMRegressionModel", .predictor = predictor,
                                                      .save = save, .load = load, .methods = regression_methods};
const struct sc_ml_class sc_ml_fm_classification_model = {"classification.FMClassificationModel",
                                                          .predictor = predictor,
                                                          .save = save,
                                                          .load = load,
                                                          .methods = classification_methods,
                                                          .base = &sc_ml_fm_regression_model};
const struct sc_ml_class sc_ml_fm_regressor = {"regression.FMRegressor", &sc_ml_fm_regression_model, fit};
const struct sc_ml_class sc_ml_fm_classifier = {"classification.FMClassifier", &sc_ml_fm_classification_model, fit};
