/* The four scalers. A model is one or two vectors, which are data.values and data.shifts in the order of their saved
 * columns. */
#include <math.h>

#include "feature.h"

struct scaler {
    const struct sc_ml_class *model;
    const char *columns_ddl;
    const char *attributes[2];
    const char *centers, *scales; /* the parameters that enable these steps, if there are any */
};

static const struct scaler scalers[] = {
    {&sc_ml_standard_scaler_model, "std VECTOR, mean VECTOR", {"std", "mean"}, "withMean", "withStd"},
    {&sc_ml_robust_scaler_model, "range VECTOR, median VECTOR", {"range", "median"}, "withCentering", "withScaling"},
    {&sc_ml_min_max_scaler_model, "originalMin VECTOR, originalMax VECTOR", {"originalMin", "originalMax"}},
    {&sc_ml_max_abs_scaler_model, "maxAbs VECTOR", {"maxAbs"}},
};

static const struct scaler *scaler_of(const struct sc_ml_object *model) {
    const struct scaler *s = scalers;
    while (s->model != model->cls && s < scalers + SC_COUNTOF(scalers) - 1)
        s++;
    return s;
}

/* ---- models ---- */

/* As Vector.compressed. Out of memory: no values. */
static struct sc_vector compress(struct sc_df_planner *p, const double *dense, uint32_t size) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < size; i++)
        n += dense[i] != 0;
    if (!sc_vector_prefers_sparse(n, size))
        return sc_vector_dense(dense, size);
    int32_t *indices = SC_NEW_N(p->a, int32_t, n);
    double *values = indices ? SC_NEW_N(p->a, double, n) : NULL;
    for (uint32_t i = 0, k = 0; values && i < size; i++) {
        if (dense[i] == 0)
            continue;
        indices[k] = (int32_t)i;
        values[k++] = dense[i];
    }
    return (struct sc_vector){size, n, indices, values};
}

static struct sc_error *describe(struct sc_ml_call *c, struct sc_ml_object *model, uint32_t size) {
    const struct scaler *s = scaler_of(model);
    if (s->centers)
        return sc_feature_describe(model, ", numFeatures=%u, %s=%s, %s=%s", size, s->centers,
                                   sc_feature_flag(c, s->centers), s->scales, sc_feature_flag(c, s->scales));
    if (s->model == &sc_ml_max_abs_scaler_model)
        return sc_feature_describe(model, ", numFeatures=%u", size);
    return sc_feature_describe(model, ", numFeatures=%u, min=%s, max=%s", size,
                               sc_feature_number(c, sc_ml_double(c, "min")),
                               sc_feature_number(c, sc_ml_double(c, "max")));
}

static struct sc_error *complete(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_vector vectors[2]) {
    const struct scaler *s = scaler_of(model);
    struct sc_arena *a = &model->shared.mem;
    uint32_t size = vectors[0].size;
    struct sc_feature_state *state = sc_feature_state(model, s->columns_ddl);
    SC_TRY_ALLOC(state);
    double *dense = SC_NEW_N(a, double, 2 * (size_t)size);
    SC_TRY_ALLOC(dense);
    state->data = (struct sc_feature_model){.size = size, .values = dense, .shifts = dense + size};
    for (size_t i = 0; i < 2 && s->attributes[i]; i++) {
        SC_TRY_ALLOC(vectors[i].values);
        sc_vector_expand(&vectors[i], dense + i * size);
        state->columns[i] = sc_ml_vector_value(a, vectors[i]);
        SC_TRY(sc_ml_set(model, s->attributes[i], state->columns[i]));
    }
    return describe(c, model, size);
}

static struct sc_error *fitted(struct sc_ml_call *c, struct sc_ml_object *model, const double *first,
                               const double *second, uint32_t size) {
    return complete(c, model, (const struct sc_vector[]){compress(c->p, first, size), compress(c->p, second, size)});
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct scaler *s = scaler_of(model);
    const struct sc_value *row;
    struct sc_vector vectors[2] = {0};
    SC_TRY(sc_ml_read_row(c, s->columns_ddl, &row));
    for (size_t i = 0; i < 2 && s->attributes[i]; i++) {
        SC_TRY(sc_vector_of_value(c->p->a, &row[i], &vectors[i]));
        if (vectors[i].size != vectors[0].size || vectors[i].size > SC_FEATURE_VALUES_MAX)
            return sc_ml_corrupt(c, "%s has the wrong size, %u", s->attributes[i], vectors[i].size);
    }
    return complete(c, model, vectors);
}

/* ---- fitting ---- */

static struct sc_error *check_order(const struct sc_ml_call *c, const char *lower, const char *upper) {
    if (sc_ml_double(c, lower) < sc_ml_double(c, upper))
        return NULL;
    return sc_ml_param_error(c, lower, "it must be less than %s", upper);
}

static struct sc_error *fit_standard(struct sc_ml_call *c, const struct sc_plan_input *data,
                                     struct sc_ml_object *model) {
    struct sc_ml_statistics s;
    SC_TRY(sc_feature_summarize(c, data, "inputCol", &s));
    return fitted(c, model, s.std, s.mean, s.size);
}

static struct sc_error *fit_min_max(struct sc_ml_call *c, const struct sc_plan_input *data,
                                    struct sc_ml_object *model) {
    struct sc_ml_statistics s;
    SC_TRY(check_order(c, "min", "max"));
    SC_TRY(sc_feature_summarize(c, data, "inputCol", &s));
    return fitted(c, model, s.min, s.max, s.size);
}

static struct sc_error *fit_max_abs(struct sc_ml_call *c, const struct sc_plan_input *data,
                                    struct sc_ml_object *model) {
    struct sc_ml_statistics s;
    SC_TRY(sc_feature_summarize(c, data, "inputCol", &s));
    for (uint32_t i = 0; i < s.size; i++)
        s.max[i] = fmax(fabs(s.min[i]), fabs(s.max[i]));
    return fitted(c, model, s.max, s.max, s.size);
}

static struct sc_error *fit_robust(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    static const char sql[] =
        "SELECT feature, approx_percentile(value, array(:a, 0.5D, :b), :c) FROM t0 GROUP BY feature ORDER BY feature";
    struct sc_df_planner *p = c->p;
    struct sc_feature_model m = {0};
    const struct sc_ast_rel *pairs;
    SC_TRY(check_order(c, "lower", "upper"));
    SC_TRY(sc_feature_pairs(c, data, &sc_feature_values, &m, &pairs));
    const sc_tree_expr args[] = {sc_tree_double(p, sc_ml_double(c, "lower")),
                                 sc_tree_double(p, sc_ml_double(c, "upper")), sc_feature_accuracy(c)};
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(p, sc_job_query(p, sql, &pairs, 1, args, SC_COUNTOF(args)), &rows));
    double *ranges = SC_NEW_N(p->a, double, 2 * (size_t)m.size);
    SC_TRY_ALLOC(ranges);
    double *medians = ranges + m.size;
    for (uint32_t i = 0; i < m.size; i++) {
        if (i >= rows.n || rows.v[i][0].i != i)
            return sc_ml_data_error(c, "all values of feature %u are NaN", i);
        const struct sc_value *quantiles = rows.v[i][1].items;
        ranges[i] = quantiles[2].f - quantiles[0].f;
        medians[i] = quantiles[1].f;
    }
    return fitted(c, model, ranges, medians, m.size);
}

/* ---- transforming ---- */

static struct sc_error *scale(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                              const struct sc_ast_rel **ret) {
    const struct scaler *s = scaler_of(model);
    struct sc_feature_model m = ((const struct sc_feature_state *)model->state)->data;
    double *factors = SC_NEW_N(c->p->a, double, m.size);
    SC_TRY_ALLOC(factors);
    bool scales = !s->scales || sc_ml_bool(c, s->scales);
    double without_spread = s->scales ? 0 : 1; /* MaxAbsScaler leaves such a feature as it is */
    for (uint32_t i = 0; i < m.size; i++)
        factors[i] = !scales ? 1 : m.values[i] == 0 ? without_spread : 1 / m.values[i];
    m.values = factors;
    m.n_values = m.size;
    m.n_shifts = s->centers && sc_ml_bool(c, s->centers) ? m.size : 0;
    return sc_feature_transform(c, in, &sc_feature_scale, m, m.size, ret);
}

static struct sc_error *rescale(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                const struct sc_ast_rel **ret) {
    const struct sc_feature_model *data = &((const struct sc_feature_state *)model->state)->data;
    const double *least = data->values;
    const double *greatest = data->shifts;
    SC_TRY(check_order(c, "min", "max"));
    double min = sc_ml_double(c, "min");
    double max = sc_ml_double(c, "max");
    double *factors = SC_NEW_N(c->p->a, double, data->size);
    SC_TRY_ALLOC(factors);
    for (uint32_t i = 0; i < data->size; i++)
        factors[i] = greatest[i] == least[i] ? 0 : (max - min) / (greatest[i] - least[i]);
    struct sc_feature_model m = {.size = data->size,
                                 .parameters = {min, (min + max) / 2},
                                 .n_values = data->size,
                                 .n_shifts = data->size,
                                 .values = factors,
                                 .shifts = least};
    return sc_feature_transform(c, in, &sc_feature_rescale, m, m.size, ret);
}

#define SCALER(symbol, name, fit_function, transform_function)                                  \
    const struct sc_ml_class symbol##_model = {name "Model", .transform = (transform_function), \
                                               .save = sc_feature_save, .load = load};          \
    const struct sc_ml_class symbol = {name, &symbol##_model, .fit = (fit_function)}

SCALER(sc_ml_standard_scaler, "feature.StandardScaler", fit_standard, scale);
SCALER(sc_ml_robust_scaler, "feature.RobustScaler", fit_robust, scale);
SCALER(sc_ml_min_max_scaler, "feature.MinMaxScaler", fit_min_max, rescale);
SCALER(sc_ml_max_abs_scaler, "feature.MaxAbsScaler", fit_max_abs, scale);
