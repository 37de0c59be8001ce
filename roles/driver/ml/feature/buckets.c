/* Binarizer, Bucketizer and QuantileDiscretizer: numbers to the intervals that they lie in. */
#include <math.h>

#include "feature.h"

#define BUCKETS_MAX 100000

/* Finds a parameter with a value for each column, or else one with a value for all. *ret_step is 1 or 0. */
static struct sc_error *per_column(struct sc_ml_call *c, const struct sc_ml_column_pairs *pairs, const char *single,
                                   const char *multiple, const struct sc_value **ret, size_t *ret_step) {
    struct sc_value *value = SC_NEW(c->p->a, struct sc_value);
    SC_TRY_ALLOC(value);
    bool is_multiple = sc_ml_is_set(c, multiple);
    *value = sc_ml_get(c, is_multiple ? multiple : single).v;
    *ret = is_multiple ? value->items : value;
    *ret_step = is_multiple;
    if (is_multiple && (!pairs->is_multiple || sc_ml_is_set(c, single)))
        return sc_ml_param_error(c, multiple, "it requires inputCols, and excludes %s", single);
    if (is_multiple && value->n_items != pairs->n)
        return sc_ml_param_error(c, multiple, "it must have a value for each of the %u input columns", pairs->n);
    return sc_tree_error(c->p);
}

/* ---- Binarizer ---- */

static struct sc_error *binarize_column(struct sc_ml_call *c, const struct sc_plan_input *in, struct sc_str name,
                                        double threshold, struct sc_ml_output *ret) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column input;
    SC_TRY(sc_ml_column(c, in, name.p, SC_ML_ANY, &input));
    if (sc_type_is_vector(input.field->type)) {
        struct sc_ml_attributes group;
        SC_TRY(sc_ml_attributes_of(p, input.field, &group));
        struct sc_feature_model m = {.parameters = {threshold}};
        ret->x = sc_feature_call(c, &sc_feature_binarize, m, &input.x, 1);
        ret->metadata = sc_feature_size_json(p, group.size);
        return NULL;
    }
    SC_TRY(sc_ml_column(c, in, name.p, SC_ML_NUMBER, &input));
    ret->x = SC_TEMPLATE(p, "CASE WHEN NOT isnan(:a) AND :a > :b THEN 1D ELSE 0D END", input.x,
                         sc_tree_double(p, threshold));
    ret->metadata = sc_ml_attribute_json(p, (struct sc_ml_attribute){.kind = SC_ML_BINARY});
    return NULL;
}

static struct sc_error *binarize(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                 const struct sc_ast_rel **ret) {
    (void)model;
    struct sc_ml_column_pairs pairs;
    const struct sc_value *thresholds;
    size_t step;
    SC_TRY(sc_ml_column_pairs(c, &pairs));
    SC_TRY(per_column(c, &pairs, "threshold", "thresholds", &thresholds, &step));
    struct sc_ml_output *outputs = SC_NEW_N(c->p->a, struct sc_ml_output, pairs.n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < pairs.n; i++) {
        outputs[i].name = pairs.outputs[i].p;
        SC_TRY(binarize_column(c, in, pairs.inputs[i], thresholds[i * step].f, &outputs[i]));
    }
    return sc_feature_append(c, in, outputs, pairs.n, ret);
}

const struct sc_ml_class sc_ml_binarizer = {"feature.Binarizer", .transform = binarize};

/* ---- Bucketizer ---- */

static struct sc_error *bucketize_column(struct sc_ml_call *c, const struct sc_plan_input *in,
                                         const struct sc_str *name, const struct sc_value *splits,
                                         struct sc_ml_output *ret) {
    struct sc_ml_column input;
    SC_TRY(sc_ml_column(c, in, name->p, SC_ML_NUMBER, &input));
    struct sc_feature_model m = {.invalid = sc_feature_handle_invalid(c),
                                 .n_values = splits->n_items,
                                 .n_names = 1,
                                 .values = sc_ml_doubles_of(c->p->a, splits),
                                 .names = name};
    struct sc_str *labels = SC_NEW_N(c->p->a, struct sc_str, m.n_values);
    SC_TRY_ALLOC(m.values);
    SC_TRY_ALLOC(labels);
    for (size_t i = 0; i + 1 < m.n_values; i++)
        labels[i] =
            sc_feature_text(c, "%s, %s", sc_feature_number(c, m.values[i]), sc_feature_number(c, m.values[i + 1]));
    struct sc_ml_attribute attribute = {.kind = SC_ML_NOMINAL,
                                        .has_ordinal = true,
                                        .is_ordinal = true,
                                        .n_values = splits->n_items - 1,
                                        .values = labels};
    ret->x = sc_feature_call(c, &sc_feature_bucket, m, &input.x, 1);
    ret->metadata = sc_ml_attribute_json(c->p, attribute);
    return NULL;
}

static struct sc_error *bucketize(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    (void)model;
    struct sc_ml_column_pairs pairs;
    const struct sc_value *splits;
    size_t step;
    SC_TRY(sc_ml_column_pairs(c, &pairs));
    if (pairs.is_multiple && !sc_ml_is_set(c, "splitsArray"))
        return sc_ml_input_error(c, "inputCols requires splitsArray");
    SC_TRY(per_column(c, &pairs, "splits", "splitsArray", &splits, &step));
    struct sc_plan_input valid = *in;
    if (sc_feature_handle_invalid(c) == SC_FEATURE_SKIP)
        SC_TRY(sc_feature_drop_missing(c, in, pairs.inputs, pairs.n, &valid));
    struct sc_ml_output *outputs = SC_NEW_N(c->p->a, struct sc_ml_output, pairs.n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < pairs.n; i++) {
        outputs[i].name = pairs.outputs[i].p;
        SC_TRY(bucketize_column(c, &valid, &pairs.inputs[i], &splits[i * step], &outputs[i]));
    }
    return sc_feature_append(c, &valid, outputs, pairs.n, ret);
}

const struct sc_ml_class sc_ml_bucketizer = {"feature.Bucketizer", .transform = bucketize};

/* ---- QuantileDiscretizer ---- */

static struct sc_error *add_quantiles(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_str name,
                                      int64_t n_buckets, struct sc_tree_list *aggregates) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column input;
    SC_TRY(sc_ml_column(c, data, name.p, SC_ML_NUMBER, &input));
    if (n_buckets < 2 || n_buckets > BUCKETS_MAX)
        return sc_ml_input_error(c, "the number of buckets for %s must be from 2 to %d", name.p, BUCKETS_MAX);
    double *ranks = SC_NEW_N(p->a, double, (size_t)n_buckets);
    SC_TRY_ALLOC(ranks);
    for (int64_t i = 1; i < n_buckets; i++)
        ranks[i - 1] = (double)i / (double)n_buckets;
    struct sc_ml_value inner = sc_ml_doubles_value(p->a, ranks, (size_t)n_buckets - 1);
    SC_TRY_ALLOC(inner.type);
    sc_tree_add(p, aggregates,
                SC_TEMPLATE(p, "approx_percentile(nanvl(:a, NULL), :b, :c)", input.x,
                            sc_tree_literal(p, inner.type, inner.v), sc_feature_accuracy(c)));
    return NULL;
}

/* The distinct quantiles between the two infinities. */
static struct sc_error *splits_of(struct sc_ml_call *c, struct sc_arena *a, struct sc_str name,
                                  const struct sc_value *quantiles, struct sc_ml_value *ret) {
    double *splits = SC_NEW_N(c->p->a, double, (size_t)quantiles->n_items + 2);
    SC_TRY_ALLOC(splits);
    size_t n = 0;
    splits[n++] = -INFINITY;
    for (uint32_t i = 0; !quantiles->null && i < quantiles->n_items; i++)
        if (quantiles->items[i].f > splits[n - 1] && isfinite(quantiles->items[i].f))
            splits[n++] = quantiles->items[i].f + 0.0; /* without a negative zero */
    splits[n++] = INFINITY;
    if (n < 3)
        return sc_ml_data_error(c, "the column %s has no finite quantile to split at", name.p);
    *ret = sc_ml_doubles_value(a, splits, n);
    SC_TRY_ALLOC(ret->type);
    return NULL;
}

static struct sc_error *discretize(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_arena *a = &model->shared.mem;
    struct sc_ml_column_pairs pairs;
    const struct sc_value *counts;
    size_t step;
    SC_TRY(sc_ml_column_pairs(c, &pairs));
    SC_TRY(per_column(c, &pairs, "numBuckets", "numBucketsArray", &counts, &step));
    if (!pairs.n)
        return sc_ml_param_error(c, "inputCols", "it must not be empty");
    struct sc_tree_list aggregates = {0};
    for (uint32_t i = 0; i < pairs.n; i++)
        SC_TRY(add_quantiles(c, data, pairs.inputs[i], counts[i * step].i, &aggregates));
    const struct sc_value *quantiles;
    SC_TRY(sc_feature_aggregate(c, data, &aggregates, &quantiles));
    struct sc_ml_value *splits = SC_NEW_N(a, struct sc_ml_value, pairs.n);
    SC_TRY_ALLOC(splits);
    for (uint32_t i = 0; i < pairs.n; i++)
        SC_TRY(splits_of(c, a, pairs.inputs[i], &quantiles[i], &splits[i]));
    struct sc_ml_value value = pairs.is_multiple ? sc_ml_array_value(a, splits->type, splits, pairs.n) : *splits;
    SC_TRY(sc_ml_put(model, pairs.is_multiple ? "splitsArray" : "splits", value));
    return sc_feature_describe(model, "%s", sc_feature_column_counts(c));
}

const struct sc_ml_class sc_ml_quantile_discretizer = {"feature.QuantileDiscretizer", &sc_ml_bucketizer,
                                                       .fit = discretize};
