/* The summaries of linear and generalized linear regression. A statistic costs a pass when it is first fetched. */
#include <math.h>

#include "model.h"
#include "roles/common/linalg/distributions.h"
#include "roles/driver/ml/core/attributes.h"

struct summary {
    struct sc_dataframe *predictions;
    struct sc_dataframe *rows; /* features, weight, label, shift (the offset), prediction */
    uint32_t n_features, rank;
    /* Of training by the normal equations, or else NULL: `rank` values each, with the intercept last. */
    const double *estimates, *inverse_diagonal;
    struct sc_least_squares problem; /* for the null model; without rows */

    bool has_metrics; /* linear regression */
    struct sc_ml_regression_metrics metrics;

    bool is_generalized, has_offset;
    bool has_unit_dispersion;
    struct sc_glm glm;
    const char *features_name;
    const struct sc_field *features_field; /* in `rows` */
    int n_passes;                          /* the second adds the null deviance and the likelihood */
    double sums[SC_GLM_SUMS];
};

static struct sc_error *query_rows(struct sc_ml_call *c, const struct summary *s, const char *sql,
                                   const struct sc_ast_rel **ret) {
    struct sc_plan_input rows;
    SC_TRY(sc_plan_use(c->p, s->rows, &rows));
    *ret = sql ? SC_QUERY(c->p, sql, rows.rel) : rows.rel;
    return sc_tree_error(c->p);
}

static struct sc_error *compute_metrics(struct sc_ml_call *c, struct summary *s) {
    if (s->has_metrics)
        return NULL;
    const struct sc_ast_rel *rows = NULL;
    SC_TRY(query_rows(c, s, "SELECT prediction, label, weight FROM t0", &rows));
    SC_TRY(sc_ml_regression_metrics(c, rows, !s->problem.fit_intercept, &s->metrics));
    s->has_metrics = true;
    return NULL;
}

static struct sc_error *fit_null_intercept(struct sc_ml_call *c, const struct summary *s, const struct sc_ast_rel *rows,
                                           double *ret) {
    *ret = sc_glm_link(&s->glm, s->sums[SC_GLM_RESPONSE] / s->sums[SC_GLM_WEIGHT]);
    if (!s->has_offset)
        return NULL;
    struct sc_least_squares problem = s->problem;
    struct sc_linear *m = NULL;
    struct sc_linear_fit fit;
    int32_t iterations = 0;
    problem.rows = rows;
    SC_TRY(sc_linear_new(c, c->p->a, 1, 0, &m));
    SC_TRY(sc_irls(c, &problem, &s->glm, m, &fit, &iterations));
    *ret = m->intercepts[0];
    return NULL;
}

static struct sc_error *compute_sums(struct sc_ml_call *c, struct summary *s, int n_passes) {
    for (; s->n_passes < n_passes; s->n_passes++) {
        const struct sc_ast_rel *rows = NULL;
        double intercept = 0, sums[SC_GLM_SUMS];
        SC_TRY(query_rows(c, s, NULL, &rows));
        if (s->n_passes && s->problem.fit_intercept)
            SC_TRY(fit_null_intercept(c, s, rows, &intercept));
        const struct sc_linear_model model = {{.n_intercepts = (uint32_t)s->n_passes,
                                               .glm = s->glm,
                                               .scale = s->sums[SC_GLM_DEVIANCE] / s->sums[SC_GLM_WEIGHT]},
                                              &intercept,
                                              &intercept};
        struct sc_buf bytes = {0};
        sc_linear_put(&bytes, &model);
        SC_TRY(sc_job_fold(c->p, &sc_glm_sums, &bytes, rows, sums, SC_GLM_SUMS));
        memcpy(s->sums, sums, sizeof sums);
    }
    return NULL;
}

static struct sc_error *compute(struct sc_ml_call *c, struct summary *s) {
    return s->is_generalized ? compute_sums(c, s, 1) : compute_metrics(c, s);
}

static int64_t count_rows(const struct summary *s) {
    return s->is_generalized ? (int64_t)s->sums[SC_GLM_COUNT] : (int64_t)s->metrics.count;
}

static int64_t freedom(const struct summary *s) {
    return count_rows(s) - s->rank;
}

static int64_t null_freedom(const struct summary *s) {
    return count_rows(s) - s->problem.fit_intercept;
}

static double dispersion(const struct summary *s) {
    if (s->has_unit_dispersion)
        return 1;
    const double squares =
        s->is_generalized ? s->sums[SC_GLM_PEARSON] : s->metrics.mean_squared_error * s->metrics.weight_sum;
    return squares / (double)freedom(s);
}

static double information_criterion(const struct summary *s) {
    const double n = s->sums[SC_GLM_COUNT], likelihood = s->sums[SC_GLM_LOG_LIKELIHOOD];
    if (s->glm.family == SC_GLM_GAUSSIAN)
        return n * (log(2 * M_PI * s->sums[SC_GLM_DEVIANCE] / n) + 1) + 2 - likelihood + 2.0 * s->rank;
    return -2 * likelihood + 2.0 * (s->rank + (s->glm.family == SC_GLM_GAMMA));
}

/* ---- numbers ---- */

#define STATISTIC(name, constructor, expression) \
    static SC_ML_CALLBACK(name) {                \
        struct summary *s = self->state;         \
        SC_TRY(compute(c, s));                   \
        ret->value = constructor(expression);    \
        return NULL;                             \
    }
STATISTIC(get_count, sc_ml_long_value, count_rows(s))
STATISTIC(get_freedom, sc_ml_long_value, freedom(s))
STATISTIC(get_null_freedom, sc_ml_long_value, null_freedom(s))
STATISTIC(get_explained_variance, sc_ml_double_value, s->metrics.explained_variance)
STATISTIC(get_absolute_error, sc_ml_double_value, s->metrics.mean_absolute_error)
STATISTIC(get_squared_error, sc_ml_double_value, s->metrics.mean_squared_error)
STATISTIC(get_root_error, sc_ml_double_value, sqrt(s->metrics.mean_squared_error))
STATISTIC(get_r2, sc_ml_double_value, s->metrics.r2)
STATISTIC(get_adjusted_r2, sc_ml_double_value, 1 - (1 - s->metrics.r2) * (double)null_freedom(s) / (double)freedom(s))
STATISTIC(get_deviance, sc_ml_double_value, s->sums[SC_GLM_DEVIANCE])
STATISTIC(get_dispersion, sc_ml_double_value, dispersion(s))

static SC_ML_CALLBACK(get_null_deviance) {
    struct summary *s = self->state;
    SC_TRY(compute_sums(c, s, 2));
    ret->value = sc_ml_double_value(s->sums[SC_GLM_NULL_DEVIANCE]);
    return NULL;
}

static SC_ML_CALLBACK(get_aic) {
    struct summary *s = self->state;
    if (s->glm.family == SC_GLM_TWEEDIE)
        return SC_ERR(ML_UNSUPPORTED, {"message", "No AIC available for the tweedie family."});
    SC_TRY(compute_sums(c, s, 2));
    ret->value = sc_ml_double_value(information_criterion(s));
    return NULL;
}

static SC_ML_CALLBACK(get_residual_range) {
    const struct sc_ast_rel *query = NULL;
    struct sc_plan_rows rows;
    SC_TRY(query_rows(c, self->state,
                      "SELECT min(r), max(r) FROM (SELECT (label - prediction) * sqrt(weight) AS r FROM t0)", &query));
    SC_TRY(sc_plan_collect(c->p, query, &rows));
    if (rows.v[0][0].null)
        return sc_ml_data_error(c, "there are no rows");
    ret->value = sc_ml_doubles_value(c->p->a, (const double[]){rows.v[0][0].f, rows.v[0][1].f}, 2);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

/* ---- tests of the coefficients ---- */

enum statistic { ESTIMATE, STANDARD_ERROR, T_VALUE, P_VALUE, N_STATISTICS };

static double test_coefficient(const struct summary *s, uint32_t j, enum statistic which) {
    const double error = sqrt(s->inverse_diagonal[j] * dispersion(s)), t = s->estimates[j] / error;
    if (which != P_VALUE)
        return which == ESTIMATE ? s->estimates[j] : which == STANDARD_ERROR ? error : t;
    return 2 * (s->has_unit_dispersion ? sc_normal_cdf(-fabs(t)) : sc_student_cdf(-fabs(t), (double)freedom(s)));
}

static struct sc_error *test_coefficients(struct sc_ml_call *c, struct summary *s, enum statistic which,
                                          struct sc_ml_result *ret) {
    if (!s->estimates)
        return SC_ERR(ML_UNSUPPORTED,
                      {"message", "No standard errors, t values or p values are available: they require "
                                  "training by the normal equations, without an L1 penalty and "
                                  "without collinear or constant features."});
    SC_TRY(compute(c, s));
    double *values = SC_NEW_N(c->p->a, double, s->rank);
    SC_TRY_ALLOC(values);
    for (uint32_t j = 0; j < s->rank; j++)
        values[j] = test_coefficient(s, j, which);
    ret->value = sc_ml_doubles_value(c->p->a, values, s->rank);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

static SC_ML_CALLBACK(get_standard_errors) {
    return test_coefficients(c, self->state, STANDARD_ERROR, ret);
}

static SC_ML_CALLBACK(get_t_values) {
    return test_coefficients(c, self->state, T_VALUE, ret);
}

static SC_ML_CALLBACK(get_p_values) {
    return test_coefficients(c, self->state, P_VALUE, ret);
}

/* ---- the report of a generalized linear model, in the style of R ---- */

enum { CELL_WIDTH_MAX = 20 };

/* Row 0 is the header, and the intercept comes next. A cell has CELL_WIDTH_MAX + 1 bytes. */
static void format_cell(const struct summary *s, const struct sc_ml_attributes *names, uint32_t row, int column,
                        char *cell) {
    static const char *const header[] = {"Feature", "Estimate", "Std Error", "T Value", "P Value"};
    const uint32_t j = s->problem.fit_intercept && row == 1 ? s->n_features : row - 1 - s->problem.fit_intercept;
    char text[CELL_WIDTH_MAX + 2];
    if (!row)
        sc_fmt_into(text, sizeof text, "%s", header[column]);
    else if (column)
        sc_fmt_into(text, sizeof text, "%.4f", test_coefficient(s, j, (enum statistic)(column - 1)));
    else if (j == s->n_features)
        sc_fmt_into(text, sizeof text, "(Intercept)");
    else if (names->v && j < names->size && names->v[j].name.p)
        sc_fmt_into(text, sizeof text, SC_STR_FMT, SC_STR_ARG(names->v[j].name));
    else
        sc_fmt_into(text, sizeof text, "%s_%u", s->features_name, j);
    int kept = CELL_WIDTH_MAX;
    if (strlen(text) > CELL_WIDTH_MAX)
        for (kept -= 3; kept && (text[kept] & 0xc0) == 0x80;)
            kept--; /* not within a UTF-8 sequence */
    const bool is_negative_zero = !strcmp(text, "-0.0000");
    sc_fmt_into(cell, CELL_WIDTH_MAX + 1, "%.*s%s", kept, text + is_negative_zero, kept < CELL_WIDTH_MAX ? "..." : "");
}

static void write_report(const struct summary *s, const struct sc_ml_attributes *names, struct sc_buf *b) {
    char cell[CELL_WIDTH_MAX + 1];
    int widths[N_STATISTICS + 1] = {0};
    sc_put_fmt(b, "Coefficients:\n");
    for (int pass = 0; pass < 2; pass++) {
        for (uint32_t row = 0; row <= s->rank; row++) {
            for (int column = 0; column <= N_STATISTICS; column++) {
                format_cell(s, names, row, column, cell);
                widths[column] = SC_MAX(widths[column], (int)strlen(cell));
                if (pass)
                    sc_put_fmt(b, "%*s%c", widths[column], cell, column < N_STATISTICS ? ' ' : '\n');
            }
        }
    }
    const char *null = SC_F("Null deviance: %.4f on %" PRId64, s->sums[SC_GLM_NULL_DEVIANCE], freedom(s));
    const char *residual = SC_F("Residual deviance: %.4f on %" PRId64, s->sums[SC_GLM_DEVIANCE], freedom(s));
    const int width = (int)SC_MAX(strlen(null), strlen(residual));
    sc_put_fmt(b, "\n(Dispersion parameter for %s family taken to be %.4f)\n", sc_glm_family_name(&s->glm),
               dispersion(s));
    sc_put_fmt(b, "%*s degrees of freedom\n%*s degrees of freedom", width, null, width, residual);
    if (s->glm.family != SC_GLM_TWEEDIE)
        sc_put_fmt(b, "\nAIC: %.4f", information_criterion(s));
}

static SC_ML_CALLBACK(get_report) {
    struct summary *s = self->state;
    struct sc_ml_attributes names;
    struct sc_buf text = {0};
    SC_TRY(sc_ml_attributes_of(c->p, s->features_field, &names));
    if (s->estimates) {
        SC_TRY(compute_sums(c, s, 2));
        write_report(s, &names, &text);
    } else {
        sc_put_fmt(&text, "%s", sc_ml_class_name(self->cls));
    }
    if (!text.failed)
        ret->value = sc_ml_string_value(c->p->a, (struct sc_str){(const char *)text.p, text.n});
    sc_buf_free(&text);
    SC_TRY_ALLOC(ret->value.type);
    return NULL;
}

/* ---- DataFrames ---- */

static SC_ML_CALLBACK(get_predictions) {
    struct sc_plan_input predictions;
    SC_TRY(sc_plan_use(c->p, ((const struct summary *)self->state)->predictions, &predictions));
    ret->frame = predictions.rel;
    return NULL;
}

static SC_ML_CALLBACK(get_residuals) {
    return query_rows(c, self->state, "SELECT label - prediction AS residuals FROM t0", &ret->frame);
}

static struct sc_error *get_typed_residuals(struct sc_ml_call *c, struct sc_ml_object *self,
                                            const struct sc_ml_result *args, uint32_t n_args,
                                            struct sc_ml_result *ret) {
    static const char *const kinds[] = {"deviance", "pearson", "working", "response"};
    const struct summary *s = self->state;
    struct sc_linear_model model = {.h.glm = s->glm};
    while (n_args && !sc_str_eqc(args[0].value.v.s, kinds[model.h.kind]))
        if (++model.h.kind == SC_COUNTOF(kinds))
            return sc_ml_input_error(c, "the type of residuals must be deviance, pearson, working or response");
    struct sc_plan_input rows;
    SC_TRY(sc_plan_use(c->p, s->rows, &rows));
    sc_tree_expr columns[5];
    for (uint32_t i = 0; i < SC_COUNTOF(columns); i++)
        columns[i] = sc_tree_column(c->p, &rows, i);
    struct sc_buf bytes = {0};
    sc_linear_put(&bytes, &model);
    sc_tree_expr x = sc_job_scalar(c->p, &sc_glm_residual, &bytes, sc_type_of(SC_T_DOUBLE), columns, 5);
    x = sc_tree_alias(c->p, x, sc_str_c(SC_F("%sResiduals", kinds[model.h.kind])));
    ret->frame = sc_tree_project(c->p, rows.rel, &x, 1);
    return sc_tree_error(c->p);
}

static const struct sc_ml_method shared_methods[] = {{"predictions", "", get_predictions},
                                                     {"numInstances", "", get_count},
                                                     {"degreesOfFreedom", "", get_freedom},
                                                     {"coefficientStandardErrors", "", get_standard_errors},
                                                     {"tValues", "", get_t_values},
                                                     {"pValues", "", get_p_values},
                                                     {0}};
static const struct sc_ml_method linear_methods[] = {{"explainedVariance", "", get_explained_variance},
                                                     {"meanAbsoluteError", "", get_absolute_error},
                                                     {"meanSquaredError", "", get_squared_error},
                                                     {"rootMeanSquaredError", "", get_root_error},
                                                     {"r2", "", get_r2},
                                                     {"r2adj", "", get_adjusted_r2},
                                                     {"residuals", "", get_residuals},
                                                     {"devianceResiduals", "", get_residual_range},
                                                     {0}};
static const struct sc_ml_method generalized_methods[] = {{"residualDegreeOfFreedom", "", get_freedom},
                                                          {"residualDegreeOfFreedomNull", "", get_null_freedom},
                                                          {"residuals", "|s", get_typed_residuals},
                                                          {"nullDeviance", "", get_null_deviance},
                                                          {"deviance", "", get_deviance},
                                                          {"dispersion", "", get_dispersion},
                                                          {"aic", "", get_aic},
                                                          {"toString", "", get_report},
                                                          {0}};
static const struct sc_ml_class shared_class = {"regression.Summary", .methods = shared_methods};
static const struct sc_ml_class classes[2][2] = {
    {{"regression.LinearRegressionSummary", .methods = linear_methods, .base = &shared_class},
     {"regression.LinearRegressionTrainingSummary", .methods = linear_methods, .base = &shared_class}},
    {{"regression.GeneralizedLinearRegressionSummary", .methods = generalized_methods, .base = &shared_class},
     {"regression.GeneralizedLinearRegressionTrainingSummary", .methods = generalized_methods, .base = &shared_class}}};

/* ---- construction ---- */

/* A summary needs predictions even if the model is set to leave them out. */
static struct sc_error *name_predictions(struct sc_ml_call *c, const struct sc_ml_object *model,
                                         struct sc_ml_object **ret) {
    SC_TRY(sc_ml_object_new(c, model->cls, ret));
    (*ret)->state = model->state;
    const struct sc_str name = sc_str_c(SC_F("prediction_%.64s", model->params.uid));
    return sc_ml_put(*ret, "predictionCol", sc_ml_string_value(c->p->a, name));
}

static struct sc_error *plan_rows(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *data,
                                  struct sc_ml_object *summary) {
    struct sc_df_planner *p = c->p;
    struct summary *s = summary->state;
    const struct sc_ast_rel *rel = NULL;
    struct sc_plan_input predictions, rows;
    struct sc_ml_column features, label;
    sc_tree_expr weight = NULL, offset = sc_tree_double(p, 0);
    SC_TRY((s->is_generalized ? model->cls->transform : sc_ml_predict)(c, model, data, &rel));
    SC_TRY(sc_plan_analyze(p, rel, &predictions));
    SC_TRY(sc_ml_param_column(c, &predictions, "featuresCol", SC_ML_VECTOR, &features));
    SC_TRY(sc_ml_param_column(c, &predictions, "labelCol", SC_ML_NUMBER, &label));
    SC_TRY(sc_ml_weight(c, &predictions, &weight));
    if (s->is_generalized)
        SC_TRY(sc_glm_offset(c, &predictions, &offset));
    sc_tree_expr prediction = sc_tree_column(p, &predictions, predictions.schema->n - 1);
    rel = sc_tree_project(
        p, predictions.rel,
        SC_TREE_ARGS(sc_tree_alias(p, features.x, SC_STR("features")), sc_tree_alias(p, weight, SC_STR("weight")),
                     sc_tree_alias(p, label.x, SC_STR("label")), sc_tree_alias(p, offset, SC_STR("shift")),
                     sc_tree_alias(p, prediction, SC_STR("prediction"))));
    SC_TRY(sc_plan_analyze(p, rel, &rows));
    s->predictions = predictions.df;
    s->rows = rows.df;
    s->features_field = features.field;
    SC_TRY(sc_ml_keep(summary, s->predictions));
    return sc_ml_keep(summary, s->rows);
}

static struct sc_error *keep_fit(const struct sc_linear *m, const struct sc_linear_fit *fit,
                                 struct sc_ml_object *summary) {
    struct sc_arena *a = &summary->shared.mem;
    struct summary *s = summary->state;
    if (fit->inverse_diagonal) {
        double *values = SC_NEW_N(a, double, 2 * (size_t)s->rank);
        SC_TRY_ALLOC(values);
        s->estimates = memcpy(values, m->coefficients, s->rank * sizeof *values);
        s->inverse_diagonal = memcpy(values + s->rank, fit->inverse_diagonal, s->rank * sizeof *values);
    }
    if (s->is_generalized)
        return sc_ml_set(summary, "solver", sc_ml_string_value(a, SC_STR("irls")));
    SC_TRY(sc_ml_set(summary, "objectiveHistory", sc_ml_doubles_value(a, fit->history.values, fit->history.n)));
    return sc_ml_set(summary, "totalIterations", sc_ml_int_value((int32_t)fit->history.n - 1));
}

static struct sc_error *describe_family(struct sc_ml_call *c, const struct sc_glm *glm, struct sc_ml_object *summary) {
    struct summary *s = summary->state;
    s->is_generalized = true;
    s->glm = *glm;
    s->has_offset = sc_ml_is_set(c, "offsetCol") && *sc_ml_string(c, "offsetCol");
    /* The Tweedie family with the power 1 is quasi-Poisson: its dispersion is estimated. */
    s->has_unit_dispersion = glm->family == SC_GLM_BINOMIAL || !strcmp(sc_ml_string(c, "family"), "poisson");
    s->problem.max_iterations = sc_ml_int(c, "maxIter");
    s->problem.tolerance = sc_ml_double(c, "tol");
    SC_TRY_ALLOC(s->features_name = sc_arena_strdup(&summary->shared.mem, sc_ml_string(c, "featuresCol")));
    return sc_ml_set(summary, "rank", sc_ml_long_value(s->rank));
}

struct sc_error *sc_linear_summarize(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_glm *glm,
                                     const struct sc_plan_input *data, const struct sc_linear_fit *fit,
                                     struct sc_ml_object **ret) {
    static const char *const columns[] = {"predictionCol", "labelCol", "featuresCol"};
    const struct sc_linear *m = model->state;
    if (!*sc_ml_string(c, "predictionCol"))
        SC_TRY(name_predictions(c, model, &model));
    struct sc_ml_call of_model = {c->p, model->cls, &model->params};
    SC_TRY(sc_ml_object_new(c, &classes[glm != NULL][fit != NULL], ret));
    struct sc_arena *a = &(*ret)->shared.mem;
    struct summary *s = SC_NEW(a, struct summary);
    SC_TRY_ALLOC((*ret)->state = s);
    s->problem.fit_intercept = sc_ml_bool(c, "fitIntercept");
    s->n_features = m->n_features;
    s->rank = m->n_features + s->problem.fit_intercept;
    for (size_t i = 0; i < SC_COUNTOF(columns); i++)
        SC_TRY(sc_ml_set(*ret, columns[i], sc_ml_string_value(a, sc_str_c(sc_ml_string(&of_model, columns[i])))));
    if (glm)
        SC_TRY(describe_family(c, glm, *ret));
    if (fit)
        SC_TRY(keep_fit(m, fit, *ret));
    return plan_rows(&of_model, model, data, *ret);
}

struct sc_error *sc_linear_evaluate(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_glm *glm,
                                    const struct sc_ast_rel *frame, struct sc_ml_result *ret) {
    struct sc_plan_input data;
    SC_TRY(sc_plan_analyze(c->p, frame, &data));
    SC_TRY_ALLOC(ret->objects = SC_NEW(c->p->a, struct sc_ml_object *));
    ret->n_objects = 1;
    return sc_linear_summarize(c, model, glm, &data, NULL, ret->objects);
}
