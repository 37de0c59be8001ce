/* LogisticRegression and LinearSVC. */
#include <math.h>

#include "model.h"

static const char *const lower_names[] = {"lowerBoundsOnCoefficients", "lowerBoundsOnIntercepts"};
static const char *const upper_names[] = {"upperBoundsOnCoefficients", "upperBoundsOnIntercepts"};

static struct sc_error *read_bound(struct sc_ml_call *c, const char *name, bool of_intercepts,
                                   const struct sc_linear *m, const double **ret) {
    if (!sc_ml_is_set(c, name))
        return NULL;
    if (sc_ml_double(c, "elasticNetParam") != 0)
        return sc_ml_param_error(c, "elasticNetParam", "fitting with bounds only supports L2 regularization");
    const struct sc_ml_value value = sc_ml_get(c, name);
    if (!of_intercepts) {
        struct sc_matrix matrix;
        SC_TRY(sc_matrix_of_value(c->p->a, &value.v, &matrix));
        if (matrix.rows != m->n_rows || matrix.columns != m->n_features)
            return sc_ml_param_error(c, name, "its shape must be (%u, %u)", m->n_rows, m->n_features);
        *ret = matrix.values;
        return NULL;
    }
    struct sc_vector vector;
    SC_TRY(sc_vector_of_value(c->p->a, &value.v, &vector));
    if (!sc_ml_bool(c, "fitIntercept"))
        return sc_ml_param_error(c, name, "it requires fitIntercept");
    if (vector.size != m->n_rows)
        return sc_ml_param_error(c, name, "its size must be %u", m->n_rows);
    double *values = SC_NEW_N(c->p->a, double, vector.size);
    SC_TRY_ALLOC(values);
    sc_vector_expand(&vector, values);
    *ret = values;
    return NULL;
}

static struct sc_error *read_bounds(struct sc_ml_call *c, const struct sc_linear *m, struct sc_linear_objective *o) {
    for (int part = 0; part < 2; part++) {
        SC_TRY(read_bound(c, lower_names[part], part, m, &o->lower[part]));
        SC_TRY(read_bound(c, upper_names[part], part, m, &o->upper[part]));
        if (!o->lower[part] && !o->upper[part])
            continue;
        for (size_t i = 0; i < (size_t)m->n_rows * (part ? 1 : m->n_features); i++) {
            const double low = o->lower[part] ? o->lower[part][i] : -INFINITY;
            const double high = o->upper[part] ? o->upper[part][i] : INFINITY;
            if (!(low <= high) || low == INFINITY || high == -INFINITY)
                return sc_ml_param_error(c, (o->lower[part] ? lower_names : upper_names)[part],
                                         "no number is between the lower bound %g and the upper bound %g", low, high);
        }
    }
    return NULL;
}

static struct sc_error *check_thresholds(struct sc_ml_call *c, uint32_t n_classes) {
    if (!sc_ml_is_set(c, "thresholds"))
        return NULL;
    uint32_t n = 0;
    const double *t = sc_ml_doubles(c, "thresholds", &n);
    if (n != n_classes)
        return sc_ml_param_error(c, "thresholds", "there are %u classes", n_classes);
    if (sc_ml_is_set(c, "threshold") && (n != 2 || fabs(sc_ml_double(c, "threshold") - t[1] / (t[0] + t[1])) >= 1e-5))
        return sc_ml_param_error(c, "thresholds", "it is inconsistent with threshold; set only one of them");
    return NULL;
}

static void subtract_mean(double *values, size_t n, size_t stride) {
    double sum = 0;
    for (size_t k = 0; k < n; k++)
        sum += values[k * stride];
    for (size_t k = 0; k < n; k++)
        values[k * stride] -= sum / (double)n;
}

/* The intercepts that reproduce the frequencies of the classes. */
static void start_intercepts(const struct sc_ml_training *t, struct sc_linear *m) {
    if (!m->is_multinomial) {
        const double odds = m->n_classes == 2 ? t->class_weights[1] / t->class_weights[0] : 0;
        m->intercepts[0] = odds > 0 && isfinite(odds) ? log(odds) : 0;
        return;
    }
    for (uint32_t k = 0; k < m->n_rows; k++)
        m->intercepts[k] = log1p(t->class_weights[k]);
    subtract_mean(m->intercepts, m->n_rows, 1);
}

/* If all rows are of one class, makes the model predict it with certainty. */
static bool fit_constant_label(const struct sc_ml_training *t, struct sc_linear *m) {
    uint32_t n_present = 0, label = 0;
    for (uint32_t k = 0; k < t->n_classes; k++) {
        n_present += t->class_weights[k] > 0;
        if (t->class_weights[k] > 0)
            label = k;
    }
    if (n_present != 1)
        return false;
    if (m->is_multinomial)
        m->intercepts[label] = INFINITY;
    else
        m->intercepts[0] = label ? INFINITY : -INFINITY;
    return true;
}

static struct sc_error *train_logistic(struct sc_ml_call *c, const struct sc_ml_training *t, struct sc_linear *m,
                                       struct sc_ml_history *ret) {
    const double strength = sc_ml_double(c, "regParam"), mixing = sc_ml_double(c, "elasticNetParam");
    struct sc_linear_objective o = {t,
                                    m->is_multinomial ? SC_LOSS_MULTINOMIAL : SC_LOSS_LOGISTIC,
                                    strength * mixing,
                                    strength * (1 - mixing),
                                    sc_ml_bool(c, "standardization"),
                                    sc_ml_bool(c, "fitIntercept")};
    SC_TRY(read_bounds(c, m, &o));
    const bool is_bounded = o.lower[0] || o.lower[1] || o.upper[0] || o.upper[1];
    if (o.fit_intercept && !is_bounded && fit_constant_label(t, m))
        return NULL;
    start_intercepts(t, m);
    SC_TRY(sc_linear_minimize(c, &o, m, ret));
    if (!m->is_multinomial || is_bounded)
        return NULL;
    /* Softmax is invariant to a shift of what is not penalized, so the solution with the mean 0 is chosen. */
    for (uint32_t j = 0; strength == 0 && j < m->n_features; j++)
        subtract_mean(m->coefficients + j, m->n_rows, m->n_features);
    subtract_mean(m->intercepts, m->n_rows, 1);
    return NULL;
}

static struct sc_error *init_logistic(struct sc_ml_call *c, struct sc_ml_object *model, uint32_t n_classes,
                                      bool is_multinomial, uint32_t n_features, struct sc_linear **ret) {
    SC_TRY(sc_linear_init(c, model, n_classes, is_multinomial ? n_classes : 1, n_features, ret));
    (*ret)->is_multinomial = is_multinomial;
    (*ret)->is_compressed = true;
    /* A binomial model has two raw predictions even if it has seen one class. */
    return sc_ml_set(model, "numClasses", sc_ml_int_value((int32_t)n_classes));
}

static struct sc_error *fit_logistic(struct sc_ml_call *c, const struct sc_plan_input *data,
                                     struct sc_ml_object *model) {
    static const double zero = 0;
    struct sc_ml_history history = {&zero, 1};
    struct sc_ml_training t;
    struct sc_linear *m = NULL;
    const bool is_bounded = sc_ml_is_set(c, lower_names[0]) || sc_ml_is_set(c, upper_names[0]);
    SC_TRY(sc_linear_training(c, data, SC_ML_CLASS_LABELS, !is_bounded, &t));
    SC_TRY(check_thresholds(c, t.n_classes));
    const char *family = sc_ml_string(c, "family");
    if (!strcmp(family, "binomial") && t.n_classes > 2)
        return sc_ml_data_error(c, "the binomial family only supports 1 or 2 classes, and there are %u", t.n_classes);
    SC_TRY(init_logistic(c, model, t.n_classes, t.n_classes > 2 || !strcmp(family, "multinomial"), t.n_features, &m));
    SC_TRY(train_logistic(c, &t, m, &history));
    return sc_ml_summarize_classifier(c, model, data, history.values, history.n);
}

static struct sc_error *describe_logistic(struct sc_ml_call *c, struct sc_ml_object *model,
                                          struct sc_ml_predictor *ret) {
    ret->probability = ((const struct sc_linear *)model->state)->is_multinomial ? SC_ML_SOFTMAX : SC_ML_LOGISTIC;
    ret->scale = 1;
    return sc_linear_predictor(c, model, ret);
}

static const char logistic_columns[] =
    "numClasses INT, numFeatures INT, interceptVector VECTOR, coefficientMatrix MATRIX, isMultinomial BOOLEAN";

static struct sc_error *save_logistic(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_linear *m = model->state;
    const struct sc_ml_value row[] = {sc_ml_int_value((int32_t)m->n_classes), sc_ml_int_value((int32_t)m->n_features),
                                      sc_linear_intercept_vector(c->p->a, m), sc_linear_coefficient_matrix(c->p->a, m),
                                      sc_ml_bool_value(m->is_multinomial)};
    return sc_ml_write_row(c, logistic_columns, row);
}

static struct sc_error *load_logistic(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row = NULL;
    struct sc_vector intercepts;
    struct sc_matrix matrix;
    struct sc_linear *m = NULL;
    SC_TRY(sc_ml_read_row(c, logistic_columns, &row));
    SC_TRY(sc_vector_of_value(c->p->a, &row[2], &intercepts));
    SC_TRY(sc_matrix_of_value(c->p->a, &row[3], &matrix));
    const bool is_multinomial = row[4].i;
    if (row[0].i < 1 || row[0].i > (is_multinomial ? SC_ML_CLASSES_MAX : 2) ||
        matrix.rows != (is_multinomial ? row[0].i : 1) || intercepts.size != matrix.rows)
        return sc_ml_corrupt(c, "the coefficients or the intercepts do not match the number of classes");
    SC_TRY(init_logistic(c, model, (uint32_t)row[0].i, is_multinomial, matrix.columns, &m));
    memcpy(m->coefficients, matrix.values, (size_t)matrix.rows * matrix.columns * sizeof(double));
    sc_vector_expand(&intercepts, m->intercepts);
    return NULL;
}

static SC_ML_CALLBACK(get_coefficient_matrix) {
    ret->value = sc_linear_coefficient_matrix(c->p->a, self->state);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

static SC_ML_CALLBACK(get_intercept_vector) {
    const struct sc_linear *m = self->state;
    ret->value = sc_linear_intercept_vector(c->p->a, m);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

static const struct sc_ml_method logistic_methods[] = {{"coefficientMatrix", "", get_coefficient_matrix},
                                                       {"interceptVector", "", get_intercept_vector},
                                                       {"evaluate", "t", sc_ml_evaluate_classifier},
                                                       {0}};
const struct sc_ml_class sc_ml_logistic_regression = {"classification.LogisticRegression",
                                                      &sc_ml_logistic_regression_model, fit_logistic};
const struct sc_ml_class sc_ml_logistic_regression_model = {"classification.LogisticRegressionModel",
                                                            .predictor = describe_logistic,
                                                            .save = save_logistic,
                                                            .load = load_logistic,
                                                            .methods = logistic_methods,
                                                            .base = &sc_linear_base};

/* ---- LinearSVC ---- */

static struct sc_error *fit_svc(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_ml_history history;
    struct sc_ml_training t;
    struct sc_linear *m = NULL;
    SC_TRY(sc_linear_training(c, data, SC_ML_CLASS_LABELS, true, &t));
    if (t.n_classes != 2)
        return sc_ml_data_error(c, "only binary classification is supported, and the labels have %u classes",
                                t.n_classes);
    SC_TRY(sc_linear_init(c, model, 2, 1, t.n_features, &m));
    const struct sc_linear_objective o = {&t,
                                          SC_LOSS_HINGE,
                                          0,
                                          sc_ml_double(c, "regParam"),
                                          sc_ml_bool(c, "standardization"),
                                          sc_ml_bool(c, "fitIntercept")};
    SC_TRY(sc_linear_minimize(c, &o, m, &history));
    return sc_ml_summarize_classifier(c, model, data, history.values, history.n);
}

static struct sc_error *save_svc(struct sc_ml_call *c, struct sc_ml_object *model) {
    return sc_linear_save(c, model->state, false);
}

static struct sc_error *load_svc(struct sc_ml_call *c, struct sc_ml_object *model) {
    return sc_linear_read(c, model, 2, false);
}

static const struct sc_ml_method svc_methods[] = {{"evaluate", "t", sc_ml_evaluate_classifier}, {0}};
const struct sc_ml_class sc_ml_linear_svc = {"classification.LinearSVC", &sc_ml_linear_svc_model, fit_svc};
const struct sc_ml_class sc_ml_linear_svc_model = {
    "classification.LinearSVCModel", .predictor = sc_linear_predictor, .save = save_svc, .load = load_svc,
    .methods = svc_methods,          .base = &sc_linear_base};
