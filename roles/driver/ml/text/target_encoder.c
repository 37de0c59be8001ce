/* TargetEncoder: a category becomes the mean of its rows' labels, shrunk towards the mean of all rows. */
#include <math.h>

#include "roles/driver/ml/feature/feature.h"
#include "text.h"

#define ALL_CATEGORIES ((double)INT32_MAX) /* the entry with the statistics of all rows */
#define SAVED_COLUMNS "index INT, categories ARRAY<DOUBLE>, counts ARRAY<DOUBLE>, stats ARRAY<DOUBLE>"

struct feature {
    uint32_t n;
    double *categories, *counts;
    double *statistics; /* binary targets: the number of ones; continuous ones: the mean */
    uint32_t all;       /* the position of ALL_CATEGORIES */
};

struct encoder {
    uint32_t n;
    struct feature *features;
};

static bool is_binary(const struct sc_ml_call *c) {
    return !strcmp(sc_ml_string(c, "targetType"), "binary");
}

static struct sc_error *new_encoder(struct sc_ml_object *model, uint32_t n) {
    struct encoder *m = model->state = SC_NEW(&model->shared.mem, struct encoder);
    SC_TRY_ALLOC(m);
    *m = (struct encoder){n, SC_NEW_N(&model->shared.mem, struct feature, n)};
    SC_TRY_ALLOC(m->features);
    return NULL;
}

/* Unlike other operators, this one names its outputs after its inputs by default. */
static struct sc_error *column_pairs(struct sc_ml_call *c, struct sc_ml_column_pairs *ret) {
    if (sc_ml_is_set(c, "outputCol") || sc_ml_is_set(c, "outputCols"))
        return sc_ml_column_pairs(c, ret);
    struct sc_arena *a = c->p->a;
    *ret = (struct sc_ml_column_pairs){.n = 1, .is_multiple = !sc_ml_is_set(c, "inputCol")};
    if (ret->is_multiple) {
        ret->inputs = sc_ml_strings(c, "inputCols", &ret->n);
    } else {
        struct sc_str *input = SC_NEW(a, struct sc_str);
        SC_TRY_ALLOC(input);
        *input = sc_str_c(sc_ml_string(c, "inputCol"));
        ret->inputs = input;
    }
    struct sc_str *outputs = SC_NEW_N(a, struct sc_str, ret->n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < ret->n; i++) {
        outputs[i] = sc_str_c(sc_arena_printf(a, "%s_indexed", ret->inputs[i].p));
        SC_TRY_ALLOC(outputs[i].p);
    }
    ret->outputs = outputs;
    return sc_tree_error(c->p);
}

/* From n rows of (feature, category, count, sum of labels, number of invalid labels). */
static struct sc_error *set_feature(struct sc_ml_call *c, struct sc_arena *a, const char *name,
                                    const struct sc_value **rows, uint32_t n, struct feature *f) {
    const bool binary = is_binary(c);
    double *values = SC_NEW_N(a, double, 3 * ((size_t)n + 1));
    SC_TRY_ALLOC(values);
    *f = (struct feature){n + 1, values, values + n + 1, values + 2 * ((size_t)n + 1), n};
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_value *row = rows[i];
        const double category = row[1].null ? SC_ML_NULL_CATEGORY : row[1].f + 0.0;
        if (!row[1].null && !(category >= 0 && category < ALL_CATEGORIES && category == floor(category)))
            return sc_ml_data_error(c, "Values MUST be non-negative integers, but got %g in the column %s", category,
                                    name);
        if (row[4].i)
            return sc_ml_data_error(c, binary ? "Labels for TARGET_BINARY must be {0, 1}. For other labels, set "
                                                "targetType to continuous"
                                              : "Labels MUST NOT be NaN");
        f->categories[i] = category;
        f->counts[i] = (double)row[2].i;
        f->statistics[i] = row[3].f;
        f->counts[n] += f->counts[i];
        f->statistics[n] += f->statistics[i];
    }
    f->categories[n] = ALL_CATEGORIES;
    for (uint32_t i = 0; i <= n && !binary; i++)
        f->statistics[i] /= f->counts[i];
    return NULL;
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_df_planner *p = c->p;
    struct sc_ml_column_pairs columns;
    struct sc_ml_column column;
    struct sc_tree_list values = {0};
    struct sc_plan_rows rows;
    SC_TRY(column_pairs(c, &columns));
    for (uint32_t i = 0; i < columns.n; i++) {
        SC_TRY(sc_ml_column(c, data, columns.inputs[i].p, SC_ML_NUMBER, &column));
        sc_tree_add(p, &values, column.x);
    }
    SC_TRY(sc_ml_param_column(c, data, "labelCol", SC_ML_NUMBER, &column));
    if (!values.n)
        return sc_ml_param_error(c, "inputCols", "it requires at least one column");
    const char *sql = "SELECT i, v, count(*), sum(extra), count_if(if(:a, extra NOT IN (0, 1), isnan(extra))) "
                      "FROM t0 WHERE extra IS NOT NULL GROUP BY i, v ORDER BY i, v";
    const struct sc_ast_rel *pairs = sc_ml_unpivot(p, data, values.v, values.n, column.x);
    SC_TRY(
        sc_plan_collect(p, sc_job_query(p, sql, SC_TABLES(pairs), SC_TREE_ARGS(sc_tree_bool(p, is_binary(c)))), &rows));
    if (!rows.n)
        return sc_ml_data_error(c, "the training set has no row with a label");
    SC_TRY(new_encoder(model, columns.n));
    const struct encoder *m = model->state;
    for (uint64_t i = 0, from = 0, to = 0; i < m->n; i++, from = to) {
        while (to < rows.n && (uint64_t)rows.v[to][0].i == i)
            to++;
        SC_TRY(set_feature(c, &model->shared.mem, columns.inputs[i].p, rows.v + from, (uint32_t)(to - from),
                           &m->features[i]));
    }
    return NULL;
}

/* Spark declares the result nominal, with the distinct encodings as its values. */
static struct sc_str nominal_metadata(struct sc_ml_call *c, struct sc_str name, const double *encodings, uint32_t n) {
    struct sc_str *values = SC_TREE_NEW(c->p, struct sc_str, n);
    struct sc_ml_attribute nominal = {.kind = SC_ML_NOMINAL, .name = name, .values = values};
    struct sc_map seen = {0};
    for (uint32_t i = 0; values && i < n; i++) {
        const struct sc_str value = sc_str_c(sc_feature_number(c, encodings[i]));
        if (!sc_map_get(&seen, value))
            values[nominal.n_values++] = value;
        if (!sc_map_put(&c->p->scratch, &seen, value, values))
            sc_tree_fail(c->p, sc_error_no_memory());
    }
    return sc_ml_attribute_json(c->p, nominal);
}

static struct sc_error *encode(struct sc_ml_call *c, const struct feature *f, sc_tree_expr category, struct sc_str name,
                               struct sc_ml_output *ret) {
    const bool binary = is_binary(c), keep = !strcmp(sc_ml_string(c, "handleInvalid"), "keep");
    const double smoothing = sc_ml_double(c, "smoothing");
    const double prior = f->statistics[f->all] / (binary ? f->counts[f->all] : 1);
    struct sc_str *keys = SC_NEW_N(c->p->a, struct sc_str, f->n);
    double *encodings = SC_NEW_N(c->p->a, double, f->n);
    uint32_t n = 0;
    SC_TRY_ALLOC(keys);
    SC_TRY_ALLOC(encodings);
    for (uint32_t i = 0; i < f->n; i++) {
        if (i == f->all)
            continue;
        const double weight = f->counts[i] / (f->counts[i] + smoothing);
        keys[n] = (struct sc_str){(const char *)&f->categories[i], sizeof(double)};
        encodings[n++] = weight * (f->statistics[i] / (binary ? f->counts[i] : 1)) + (1 - weight) * prior;
    }
    encodings[n] = prior;
    struct sc_buf lookup = sc_ml_lookup_model(keep ? SC_ML_UNSEEN_KEEP : SC_ML_UNSEEN_ERROR, prior, keys, n);
    sc_put_array(&lookup, encodings, n, sizeof *encodings);
    *ret = (struct sc_ml_output){name.p, sc_ml_apply(c->p, &sc_ml_target_encode, lookup, "DOUBLE", category),
                                 nominal_metadata(c, name, encodings, n + 1)};
    return NULL;
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    const struct encoder *m = model->state;
    struct sc_ml_column_pairs columns;
    struct sc_plan_input out;
    SC_TRY(column_pairs(c, &columns));
    if (columns.n != m->n)
        return sc_ml_input_error(c, "there are %u input columns, but the model was fitted on %u", columns.n, m->n);
    struct sc_ml_output *outputs = SC_NEW_N(c->p->a, struct sc_ml_output, m->n);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < m->n; i++) {
        struct sc_ml_column column;
        SC_TRY(sc_ml_column(c, in, columns.inputs[i].p, SC_ML_NUMBER, &column));
        SC_TRY(encode(c, &m->features[i], column.x, columns.outputs[i], &outputs[i]));
    }
    SC_TRY(sc_ml_append(c, in, outputs, m->n, &out));
    *ret = out.rel;
    return NULL;
}

static struct sc_error *fill_saved(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct encoder *m = arg;
    for (uint64_t i = from; i < from + n; i++) {
        const struct feature *f = &m->features[i];
        SC_BUILD_PUT(&columns[0], int32_t, (int32_t)i);
        sc_build_array(&columns[1], f->categories, f->n);
        sc_build_array(&columns[2], f->counts, f->n);
        sc_build_array(&columns[3], f->statistics, f->n);
    }
    return NULL;
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct encoder *m = model->state;
    struct sc_plan_input rows;
    SC_TRY(sc_job_table(c->p, SAVED_COLUMNS, m->n, fill_saved, m, &rows));
    return sc_ml_write(c, "data", rows.rel);
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct sc_arena *a = &model->shared.mem;
    struct sc_plan_input data;
    struct sc_plan_rows rows;
    SC_TRY(sc_ml_read(c, "data", SAVED_COLUMNS, &data));
    SC_TRY(sc_plan_collect(c->p, SC_QUERY(c->p, "SELECT * FROM t0 ORDER BY 1", data.rel), &rows));
    SC_TRY(new_encoder(model, (uint32_t)rows.n));
    const struct encoder *m = model->state;
    for (uint32_t i = 0; i < m->n; i++) {
        const struct sc_value *row = rows.v[i];
        struct feature *f = &m->features[i];
        if (row[0].null || row[0].i != i || row[2].n_items != row[1].n_items || row[3].n_items != row[1].n_items)
            return sc_ml_corrupt(c, "the statistics of the feature %u are missing or differ in size", i);
        *f = (struct feature){row[1].n_items, sc_ml_doubles_of(a, &row[1]), sc_ml_doubles_of(a, &row[2]),
                              sc_ml_doubles_of(a, &row[3]), 0};
        if (!f->categories || !f->counts || !f->statistics)
            return sc_error_no_memory();
        while (f->all < f->n && f->categories[f->all] != ALL_CATEGORIES)
            f->all++;
        if (f->all == f->n)
            return sc_ml_corrupt(c, "the feature %u lacks the statistics of all rows", i);
    }
    return NULL;
}

static SC_ML_CALLBACK(describe) {
    const struct encoder *m = self->state;
    const double smoothing = sc_ml_double(c, "smoothing");
    return sc_ml_return_description(
        c,
        SC_F("handleInvalid=%s, targetType=%s, numInputCols=%u, numOutputCols=%u, smoothing=%s",
             sc_ml_string(c, "handleInvalid"), sc_ml_string(c, "targetType"), m->n, m->n,
             sc_feature_number(c, smoothing)),
        ret);
}

const struct sc_ml_class sc_ml_target_encoder_model = {
    .name = "feature.TargetEncoderModel",
    .transform = transform,
    .save = save,
    .load = load,
    .methods = (const struct sc_ml_method[]){{"toString", "", describe}, {0}},
};
const struct sc_ml_class sc_ml_target_encoder = {"feature.TargetEncoder", &sc_ml_target_encoder_model, fit};
