/* IsotonicRegression. Executors pool the violators of each sorted partition, and the driver pools what remains. */
#include "roles/common/ml/linear/isotonic.h"

#include <math.h>

#include "model.h"
#include "roles/driver/ml/core/attributes.h"

struct curve {
    uint32_t n;
    double *boundaries, *predictions;
};

static struct sc_error *read_feature(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr *ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, "featuresCol", SC_ML_ANY, &column));
    if (!sc_type_is_vector(column.field->type)) {
        SC_TRY(sc_ml_param_column(c, in, "featuresCol", SC_ML_NUMBER, &column));
        *ret = column.x;
        return NULL;
    }
    const int64_t index = sc_ml_int(c, "featureIndex");
    if (index < 0)
        return sc_ml_param_error(c, "featureIndex", "it must not be negative");
    struct sc_buf bytes = {0};
    sc_put_u32(&bytes, (uint32_t)index);
    *ret = sc_job_scalar(c->p, &sc_isotonic_feature, &bytes, sc_type_of(SC_T_DOUBLE), &column.x, 1);
    return NULL;
}

static struct sc_error *finish(struct sc_ml_object *model, struct curve curve) {
    struct sc_arena *a = &model->shared.mem;
    struct curve *kept = SC_NEW(a, struct curve);
    SC_TRY_ALLOC(model->state = kept);
    *kept = curve;
    SC_TRY(sc_ml_set(model, "numFeatures", sc_ml_int_value(1)));
    return sc_ml_set_description(model, "numFeatures=1");
}

struct pooling {
    struct sc_arena *a;
    struct sc_isotonic_blocks blocks;
};

static struct sc_error *pool_blocks(void *arg, const struct sc_native_batch *rows) {
    struct pooling *pooling = arg;
    return sc_isotonic_add(pooling->a, &pooling->blocks, rows);
}

static struct sc_error *find_blocks(struct sc_ml_call *c, const struct sc_plan_input *data, double sign,
                                    struct pooling *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column label;
    sc_tree_expr feature = NULL, weight = NULL;
    SC_TRY(read_feature(c, data, &feature));
    SC_TRY(sc_ml_param_column(c, data, "labelCol", SC_ML_NUMBER, &label));
    SC_TRY(sc_ml_weight(c, data, &weight));
    sc_tree_expr nan = sc_tree_double(p, NAN); /* for nulls, which sum would skip */
    sc_tree_expr x = SC_CALL(p, "coalesce", feature, nan);
    sc_tree_expr y = SC_TEMPLATE(p, "coalesce(:a, :b) * :c", label.x, nan, sc_tree_double(p, sign));
    const struct sc_ast_rel *rows =
        sc_tree_project(p, data->rel,
                        SC_TREE_ARGS(sc_tree_alias(p, x, SC_STR("x")), sc_tree_alias(p, y, SC_STR("y")),
                                     sc_tree_alias(p, weight, SC_STR("w"))));
    rows =
        SC_QUERY(p, "SELECT x, x AS z, sum(w * y) AS s, sum(w) AS t FROM t0 WHERE w > 0 GROUP BY x ORDER BY x", rows);
    struct sc_plan_input sorted;
    SC_TRY(sc_job_cache(p, rows, &sorted));
    rows = sc_job_map(p, &sc_isotonic_pool, NULL, sorted.rel, "x DOUBLE, z DOUBLE, s DOUBLE, t DOUBLE");
    return sc_job_scan(p, SC_QUERY(p, "SELECT * FROM t0 ORDER BY x", rows), pool_blocks, ret);
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    const double sign = sc_ml_bool(c, "isotonic") ? 1 : -1;
    struct pooling pooling = {c->p->a};
    SC_TRY(find_blocks(c, data, sign, &pooling));
    const size_t n = pooling.blocks.stack.n;
    if (!n)
        return sc_ml_data_error(c, "there are no rows of positive weight");
    if (2 * n > SC_LINEAR_COEFFICIENTS_MAX)
        return sc_ml_data_error(c, "the model would have %zu steps; round the feature", n);
    struct curve curve = {0, SC_NEW_N(&model->shared.mem, double, 4 * n)};
    SC_TRY_ALLOC(curve.boundaries);
    curve.predictions = curve.boundaries + 2 * n;
    for (size_t i = 0; i < n; i++) {
        const struct sc_isotonic_block *b = &pooling.blocks.stack.v[i];
        for (int end = 0; end <= (b->last > b->first); end++) {
            curve.boundaries[curve.n] = end ? b->last : b->first;
            curve.predictions[curve.n++] = sign * b->sum / b->weight;
        }
    }
    return finish(model, curve);
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    const struct curve *curve = model->state;
    sc_tree_expr feature = NULL;
    SC_TRY(read_feature(c, in, &feature));
    struct sc_buf bytes = {0};
    sc_put_array(&bytes, curve->boundaries, curve->n, sizeof(double));
    sc_put_array(&bytes, curve->predictions, curve->n, sizeof(double));
    const struct sc_ml_output column = {
        sc_ml_string(c, "predictionCol"),
        sc_job_scalar(c->p, &sc_isotonic_predict, &bytes, sc_type_of(SC_T_DOUBLE), &feature, 1),
        sc_ml_attribute_json(c->p, (struct sc_ml_attribute){SC_ML_NUMERIC})};
    return sc_ml_append_one(c, in, column, ret);
}

static const char saved_columns[] = "boundaries ARRAY<DOUBLE>, predictions ARRAY<DOUBLE>, isotonic BOOLEAN";

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct curve *curve = model->state;
    const struct sc_ml_value row[] = {sc_ml_doubles_value(c->p->a, curve->boundaries, curve->n),
                                      sc_ml_doubles_value(c->p->a, curve->predictions, curve->n),
                                      sc_ml_bool_value(sc_ml_bool(c, "isotonic"))};
    return sc_ml_write_row(c, saved_columns, row);
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row = NULL;
    SC_TRY(sc_ml_read_row(c, saved_columns, &row));
    struct curve curve = {row[0].n_items};
    if (!curve.n || row[1].n_items != curve.n)
        return sc_ml_corrupt(c, "each boundary must have one prediction");
    SC_TRY_ALLOC(curve.boundaries = sc_ml_doubles_of(&model->shared.mem, &row[0]));
    SC_TRY_ALLOC(curve.predictions = sc_ml_doubles_of(&model->shared.mem, &row[1]));
    for (uint32_t i = 1; i < curve.n; i++)
        if (!(curve.boundaries[i - 1] <= curve.boundaries[i]))
            return sc_ml_corrupt(c, "the boundaries are not sorted");
    return finish(model, curve);
}

static struct sc_error *predict(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                uint32_t n_args, struct sc_ml_result *ret) {
    (void)c;
    (void)n_args;
    const struct curve *curve = self->state;
    ret->value = sc_ml_double_value(sc_isotonic_at(curve->boundaries, curve->predictions, curve->n, args[0].value.v.f));
    return NULL;
}

#define PART(name, member)                                                                  \
    static SC_ML_CALLBACK(name) {                                                           \
        const struct curve *curve = self->state;                                            \
        ret->value = sc_ml_vector_value(c->p->a, sc_vector_dense(curve->member, curve->n)); \
        SC_TRY_ALLOC(ret->value.type);                                                      \
        return NULL;                                                                        \
    }
PART(get_boundaries, boundaries)
PART(get_predictions, predictions)

static const struct sc_ml_method methods[] = {
    {"boundaries", "", get_boundaries}, {"predictions", "", get_predictions}, {"predict", "d", predict}, {0}};
const struct sc_ml_class sc_ml_isotonic_regression = {"regression.IsotonicRegression", &sc_ml_isotonic_regression_model,
                                                      fit};
const struct sc_ml_class sc_ml_isotonic_regression_model = {
    "regression.IsotonicRegressionModel", .transform = transform, .save = save, .load = load, .methods = methods};
