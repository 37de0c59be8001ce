#include "training.h"

#include <math.h>

#include "attributes.h"
#include "roles/common/ml/basics.h"
#include "roles/driver/cache/cache.h"

#define NO_ROWS "the dataset is empty, or all its weights are zero"

struct sc_error *sc_ml_first_size(struct sc_ml_call *c, const struct sc_ast_rel *rows, uint32_t *ret) {
    struct sc_plan_rows first;
    struct sc_vector v;
    SC_TRY(sc_plan_collect(c->p, sc_tree_limit(c->p, rows, 1), &first));
    if (!first.n)
        return sc_ml_data_error(c, "the dataset is empty");
    if (first.v[0][0].null)
        return sc_ml_data_error(c, "Vectors MUST NOT be Null");
    SC_TRY(sc_vector_of_value(c->p->a, first.v[0], &v));
    *ret = v.size;
    return NULL;
}

/* An error about the rows names the user's operator, rather than the function that found the fault. */
static struct sc_error *attribute_error(const struct sc_ml_call *c, struct sc_error *e) {
    const char *reason = e && e->cls == SC_E_ML_DATA ? sc_error_param(e, SC_STR("reason")) : NULL;
    if (!reason || !sc_str_eqc(sc_str_c(sc_error_param(e, SC_STR("operator"))), sc_native_moments.name))
        return e;
    struct sc_error *renamed = sc_ml_data_error(c, "%s", reason);
    sc_error_free(e);
    return renamed;
}

/* Turns a weighted sum of squared deviations into an unbiased variance. */
static double variance_of(const struct sc_ml_statistics *s, double deviations) {
    const double denominator = s->weight_sum - s->weight_square_sum / s->weight_sum;
    return denominator > 0 ? deviations / denominator : 0;
}

static struct sc_error *summarize(struct sc_ml_call *c, const struct sc_ast_rel *rows, enum sc_moments_mode mode,
                                  struct sc_ml_statistics *ret, const double **ret_sums) {
    struct sc_buf model = {0};
    uint32_t size = 0;
    SC_TRY(sc_ml_first_size(c, rows, &size));
    if (sc_moments_size(size) > SC_NATIVE_FOLD_MAX)
        return sc_ml_data_error(c, "vectors have %" PRIu32 " elements, and the limit is %zu", size,
                                (SC_NATIVE_FOLD_MAX - SC_MOMENTS_SCALARS) / SC_MOMENTS_ARRAYS);
    double *sums = SC_NEW_N(c->p->a, double, sc_moments_size(size) + 2 * (size_t)size);
    SC_TRY_ALLOC(*ret_sums = sums);
    sc_put_u32(&model, size);
    sc_put_u8(&model, (uint8_t)mode);
    SC_TRY(attribute_error(c, sc_job_fold(c->p, &sc_native_moments, &model, rows, sums, sc_moments_size(size))));
    if (sums[SC_MOMENTS_COUNT] == 0)
        return sc_ml_data_error(c, NO_ROWS);
    double *arrays[SC_MOMENTS_ARRAYS + 2];
    for (size_t i = 0; i < SC_COUNTOF(arrays); i++)
        arrays[i] = sums + SC_MOMENTS_SCALARS + i * size;
    *ret = (struct sc_ml_statistics){
        .size = size,
        .count = (uint64_t)sums[SC_MOMENTS_COUNT],
        .weight_sum = sums[SC_MOMENTS_WEIGHT],
        .weight_square_sum = sums[SC_MOMENTS_WEIGHT_SQUARES],
        .mean = arrays[SC_MOMENTS_MEAN],
        .variance = arrays[SC_MOMENTS_DEVIATIONS],
        .std = arrays[SC_MOMENTS_ARRAYS],
        .min = arrays[SC_MOMENTS_MIN],
        .max = arrays[SC_MOMENTS_MAX],
        .nonzeros = arrays[SC_MOMENTS_NONZEROS],
        .norm_l1 = arrays[SC_MOMENTS_NORM_L1],
        .norm_l2 = arrays[SC_MOMENTS_ARRAYS + 1],
    };
    for (uint32_t j = 0; j < size; j++) {
        ret->norm_l2[j] = sqrt(ret->variance[j] + ret->weight_sum * ret->mean[j] * ret->mean[j]);
        ret->variance[j] = variance_of(ret, ret->variance[j]);
        ret->std[j] = sqrt(ret->variance[j]);
    }
    return NULL;
}

struct sc_error *sc_ml_summarize(struct sc_ml_call *c, const struct sc_ast_rel *rows, struct sc_ml_statistics *ret) {
    const double *sums;
    return summarize(c, rows, SC_MOMENTS_ANY, ret, &sums);
}

static struct sc_error *count_classes(struct sc_ml_call *c, struct sc_ml_training *t) {
    static const char sql[] = "SELECT label, sum(weight) FROM t0 GROUP BY 1 "
                              "ORDER BY label = floor(label) AND label >= 0, label DESC LIMIT :a";
    struct sc_df_planner *p = c->p;
    struct sc_ml_attribute label;
    struct sc_plan_rows classes;
    SC_TRY(sc_ml_attribute_of(p, t->label_field, &label));
    SC_TRY(sc_plan_collect(p, sc_job_query(p, sql, &t->rows.rel, 1, SC_TREE_ARGS(sc_tree_int(p, SC_ML_CLASSES_MAX))),
                           &classes));
    const uint32_t declared = label.kind == SC_ML_NOMINAL || label.kind == SC_ML_BINARY ? label.n_values : 0;
    const uint32_t limit = declared ? SC_MIN(declared, SC_ML_CLASSES_MAX) : SC_ML_CLASSES_MAX;
    const double first = classes.n ? classes.v[0][0].f : 0; /* a label that is not valid, or else the greatest */
    if (first < 0 || first >= limit)
        return sc_ml_data_error(c, "Labels MUST be in [0, %" PRIu32 "), but got %g; StringIndexer makes such", limit,
                                first);
    if (first != floor(first))
        return sc_ml_data_error(c, "Labels MUST be Integers, but got %g", first);
    t->n_classes = declared ? limit : (uint32_t)first + 1;
    double *weights = SC_NEW_N(p->a, double, t->n_classes);
    SC_TRY_ALLOC(t->class_weights = weights);
    for (uint64_t i = 0; i < classes.n; i++)
        weights[(uint32_t)classes.v[i][0].f] += classes.v[i][1].f;
    return NULL;
}

/* A second copy of what the user has cached would only cost time and memory. */
static struct sc_error *hold_rows(struct sc_df_planner *p, const struct sc_plan_input *data,
                                  const struct sc_ast_rel *rows, struct sc_plan_input *ret) {
    struct sc_storage_level level;
    SC_TRY(sc_session_storage_level(p->session, data->df, &level));
    return level.use_memory ? sc_plan_analyze(p, rows, ret) : sc_job_cache(p, rows, ret);
}

struct sc_error *sc_ml_training_rows(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                     const sc_tree_expr *extra, size_t n_extra, struct sc_ml_training *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column features;
    struct sc_ml_column label = {.x = sc_tree_double(p, 0)};
    struct sc_tree_list items = {0};
    sc_tree_expr weight;
    SC_TRY(sc_ml_param_column(c, data, "featuresCol", SC_ML_FEATURES, &features));
    if (labels != SC_ML_UNLABELED)
        SC_TRY(sc_ml_param_column(c, data, "labelCol", SC_ML_NUMBER, &label));
    SC_TRY(sc_ml_weight(c, data, &weight));
    *ret = (struct sc_ml_training){.features_field = features.field, .label_field = label.field};
    sc_tree_add(p, &items, sc_tree_alias(p, features.x, SC_STR("features")));
    sc_tree_add(p, &items, sc_tree_alias(p, weight, SC_STR("weight")));
    sc_tree_add(p, &items, sc_tree_alias(p, label.x, SC_STR("label")));
    for (size_t i = 0; i < n_extra; i++)
        sc_tree_add(p, &items, extra[i]);
    return hold_rows(p, data, sc_tree_project(p, data->rel, items.v, items.n), &ret->rows);
}

struct sc_error *sc_ml_training_summarize(struct sc_ml_call *c, enum sc_ml_labels labels, struct sc_ml_training *t) {
    struct sc_df_planner *p = c->p;
    const double *sums;
    const struct sc_plan_input *rows = &t->rows;
    const struct sc_ast_rel *first_three = sc_tree_project(
        p, rows->rel, SC_TREE_ARGS(sc_tree_column(p, rows, 0), sc_tree_column(p, rows, 1), sc_tree_column(p, rows, 2)));
    SC_TRY(summarize(c, first_three, SC_MOMENTS_TRAINING, &t->features, &sums));
    t->label_mean = sums[SC_MOMENTS_LABEL_MEAN];
    t->label_variance = variance_of(&t->features, sums[SC_MOMENTS_LABEL_DEVIATIONS]);
    if (!t->kept_features)
        t->n_features = t->features.size;
    return labels == SC_ML_CLASS_LABELS ? count_classes(c, t) : NULL;
}

struct sc_error *sc_ml_training(struct sc_ml_call *c, const struct sc_plan_input *data, enum sc_ml_labels labels,
                                const sc_tree_expr *extra, size_t n_extra, struct sc_ml_training *ret) {
    SC_TRY(sc_ml_training_rows(c, data, labels, extra, n_extra, ret));
    return sc_ml_training_summarize(c, labels, ret);
}
