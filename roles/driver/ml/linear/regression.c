/* LinearRegression and AFTSurvivalRegression. */
#include <math.h>

#include "model.h"
#include "roles/driver/ml/core/attributes.h"

static struct sc_error *train_by_normal_equations(struct sc_ml_call *c, const struct sc_ml_training *t,
                                                  struct sc_linear *m, struct sc_linear_fit *ret) {
    const struct sc_least_squares problem = {.rows = t->rows.rel,
                                             .std = t->features.std,
                                             .is_label_constant = t->label_variance == 0,
                                             .fit_intercept = sc_ml_bool(c, "fitIntercept"),
                                             .standardize_features = sc_ml_bool(c, "standardization"),
                                             .standardize_label = true,
                                             .reg_param = sc_ml_double(c, "regParam"),
                                             .elastic_net = sc_ml_double(c, "elasticNetParam"),
                                             .max_iterations = sc_ml_int(c, "maxIter"),
                                             .tolerance = sc_ml_double(c, "tol")};
    const struct sc_linear_model gram = sc_linear_view(m, SC_GRAM_LABELS);
    return sc_least_squares(c, &problem, &gram, m, ret);
}

static struct sc_error *train_iteratively(struct sc_ml_call *c, const struct sc_ml_training *t, bool is_huber,
                                          struct sc_linear *m, struct sc_ml_history *ret) {
    const bool fit_intercept = sc_ml_bool(c, "fitIntercept");
    const double mixing = sc_ml_double(c, "elasticNetParam");
    double strength = sc_ml_double(c, "regParam"), label_scale = sqrt(t->label_variance);
    if (label_scale == 0 && (fit_intercept || t->label_mean == 0)) {
        m->intercepts[0] = t->label_mean;
        return NULL;
    }
    if (label_scale == 0 && strength > 0)
        return sc_ml_data_error(c, "the label is constant, so a model without an intercept cannot be regularized");
    if (label_scale == 0)
        label_scale = fabs(t->label_mean);
    if (is_huber)
        label_scale = 1;
    strength /= label_scale;
    const struct sc_linear_objective o = {t,
                                          is_huber ? SC_LOSS_HUBER : SC_LOSS_SQUARED,
                                          strength * mixing,
                                          strength * (1 - mixing),
                                          sc_ml_bool(c, "standardization"),
                                          fit_intercept,
                                          label_scale,
                                          sc_ml_double(c, "epsilon")};
    SC_TRY(sc_linear_minimize(c, &o, m, ret));
    for (uint32_t j = 0; j < m->n_features; j++)
        m->coefficients[j] *= label_scale;
    m->intercepts[0] *= label_scale;
    return NULL;
}

static struct sc_error *fit_linear(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    static const double zero = 0;
    const char *solver = sc_ml_string(c, "solver");
    const bool is_huber = !strcmp(sc_ml_string(c, "loss"), "huber"), is_normal = !strcmp(solver, "normal");
    if (is_huber && is_normal)
        return sc_ml_param_error(c, "solver", "the huber loss requires auto or l-bfgs");
    if (is_huber && sc_ml_double(c, "elasticNetParam") != 0)
        return sc_ml_param_error(c, "elasticNetParam", "the huber loss only supports L2 regularization");
    struct sc_linear_fit fit = {.history = {&zero, 1}};
    struct sc_ml_training t;
    struct sc_linear *m = NULL;
    SC_TRY(sc_linear_training(c, data, SC_ML_REAL_LABELS, !is_huber && !is_normal, &t)); /* Huber's start at 1 */
    SC_TRY(sc_linear_init(c, model, 0, 1, t.n_features, &m));
    m->is_compressed = true;
    if (is_normal || (!is_huber && !strcmp(solver, "auto") && m->n_features <= SC_NORMAL_FEATURES_MAX))
        SC_TRY(train_by_normal_equations(c, &t, m, &fit));
    else
        SC_TRY(train_iteratively(c, &t, is_huber, m, &fit.history));
    SC_TRY(sc_linear_summarize(c, model, NULL, data, &fit, &model->summary));
    return sc_ml_keep(model, model->summary);
}

static struct sc_error *save_regression(struct sc_ml_call *c, struct sc_ml_object *model) {
    return sc_linear_save(c, model->state, true);
}

static struct sc_error *load_regression(struct sc_ml_call *c, struct sc_ml_object *model) {
    return sc_linear_read(c, model, 0, true);
}

static struct sc_error *evaluate(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                 uint32_t n_args, struct sc_ml_result *ret) {
    (void)n_args;
    return sc_linear_evaluate(c, self, NULL, args[0].frame, ret);
}

static const struct sc_ml_method linear_methods[] = {{"evaluate", "t", evaluate}, {0}};
const struct sc_ml_class sc_ml_linear_regression = {"regression.LinearRegression", &sc_ml_linear_regression_model,
                                                    fit_linear};
const struct sc_ml_class sc_ml_linear_regression_model = {"regression.LinearRegressionModel",
                                                          .predictor = sc_linear_predictor,
                                                          .save = save_regression,
                                                          .load = load_regression,
                                                          .methods = linear_methods,
                                                          .base = &sc_linear_base};

/* ---- the Weibull accelerated failure time model ---- */

static struct sc_error *fit_survival(struct sc_ml_call *c, const struct sc_plan_input *data,
                                     struct sc_ml_object *model) {
    struct sc_ml_history history;
    struct sc_ml_column censor;
    struct sc_ml_training t;
    struct sc_linear *m = NULL;
    SC_TRY(sc_ml_param_column(c, data, "censorCol", SC_ML_NUMBER, &censor));
    SC_TRY(sc_ml_training(c, data, SC_ML_REAL_LABELS, &censor.x, 1, &t));
    SC_TRY(sc_linear_init(c, model, 0, 1, t.features.size, &m));
    const struct sc_linear_objective o = {&t, SC_LOSS_WEIBULL, .fit_intercept = sc_ml_bool(c, "fitIntercept")};
    return sc_linear_minimize(c, &o, m, &history);
}

/* The quantiles of a Weibull distribution differ from its scale by factors, which act as intercepts. */
static struct sc_error *view_quantiles(struct sc_ml_call *c, const struct sc_linear *m, struct sc_linear_model *ret) {
    *ret = sc_linear_view(m, SC_SCORE_QUANTILES);
    const double *probabilities = sc_ml_doubles(c, "quantileProbabilities", &ret->h.n_intercepts);
    double *intercepts = SC_NEW_N(c->p->a, double, ret->h.n_intercepts);
    SC_TRY_ALLOC(ret->intercepts = intercepts);
    for (uint32_t k = 0; k < ret->h.n_intercepts; k++)
        intercepts[k] = m->intercepts[0] + m->scale * log(-log1p(-probabilities[k]));
    return NULL;
}

static struct sc_error *append_quantiles(struct sc_ml_call *c, struct sc_ml_object *model,
                                         const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    *ret = in->rel;
    if (!sc_ml_is_defined(c, "quantilesCol"))
        return NULL;
    struct sc_ml_column features;
    struct sc_linear_model view;
    struct sc_buf bytes = {0};
    SC_TRY(sc_ml_param_column(c, in, "featuresCol", SC_ML_VECTOR, &features));
    SC_TRY(view_quantiles(c, model->state, &view));
    sc_linear_put(&bytes, &view);
    const struct sc_ml_output column = {sc_ml_string(c, "quantilesCol"),
                                        sc_job_scalar(c->p, &sc_linear_score, &bytes, sc_vector_type(), &features.x, 1),
                                        sc_ml_attributes_json(c->p, (struct sc_ml_attributes){view.h.n_intercepts})};
    return sc_ml_append_one(c, in, column, ret);
}

static struct sc_error *describe_survival(struct sc_ml_call *c, struct sc_ml_object *model,
                                          struct sc_ml_predictor *ret) {
    (void)c;
    struct sc_linear_model view = sc_linear_view(model->state, SC_SCORE_MEAN);
    view.h.glm = (struct sc_glm){SC_GLM_GAUSSIAN, SC_LINK_POWER, .link_power = 0};
    *ret = (struct sc_ml_predictor){&sc_linear_score, .n_features = view.h.n_features, .append = append_quantiles};
    sc_linear_put(&ret->model, &view);
    return NULL;
}

static struct sc_error *predict_quantiles(struct sc_ml_call *c, struct sc_ml_object *self,
                                          const struct sc_ml_result *args, uint32_t n_args, struct sc_ml_result *ret) {
    (void)n_args;
    struct sc_linear_model view;
    double margin = 0;
    SC_TRY(sc_linear_margin(c, self->state, &args[0].value.v, &margin));
    SC_TRY(view_quantiles(c, self->state, &view));
    double *quantiles = SC_NEW_N(c->p->a, double, view.h.n_intercepts);
    SC_TRY_ALLOC(quantiles);
    for (uint32_t k = 0; k < view.h.n_intercepts; k++)
        quantiles[k] = exp(margin + view.intercepts[k]);
    ret->value = sc_ml_vector_value(c->p->a, sc_vector_dense(quantiles, view.h.n_intercepts));
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

static const struct sc_ml_method survival_methods[] = {{"predictQuantiles", "v", predict_quantiles}, {0}};
const struct sc_ml_class sc_ml_survival_regression = {"regression.AFTSurvivalRegression",
                                                      &sc_ml_survival_regression_model, fit_survival};
const struct sc_ml_class sc_ml_survival_regression_model = {"regression.AFTSurvivalRegressionModel",
                                                            .predictor = describe_survival,
                                                            .save = save_regression,
                                                            .load = load_regression,
                                                            .methods = survival_methods,
                                                            .base = &sc_linear_base};
