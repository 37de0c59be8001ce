/* MinHashLSH and BucketedRandomProjectionLSH. Two rows are candidates if they have the same hash in any table. */
#include <math.h>

#include "roles/common/functions/math/jvm_random.h"
#include "text.h"

#define COEFFICIENTS_MAX ((uint64_t)1 << 26)

struct lsh {
    const struct sc_native *hash, *distance;
    struct sc_matrix coefficients; /* a row for each table */
};

/* ---- what both have ---- */

/* *ret_values: zeros, for the caller to fill. */
static struct sc_error *new_lsh(struct sc_ml_call *c, struct sc_ml_object *model, bool is_minhash, uint32_t n_tables,
                                uint32_t width, double **ret_values) {
    if ((uint64_t)n_tables * SC_MAX(width, 1u) > COEFFICIENTS_MAX)
        return sc_ml_param_error(c, "numHashTables", "%u tables of %u coefficients exceed the limit of 2^26 in all",
                                 n_tables, width);
    struct lsh *m = model->state = SC_NEW(&model->shared.mem, struct lsh);
    *ret_values = SC_NEW_N(&model->shared.mem, double, (size_t)n_tables *width);
    SC_TRY_ALLOC(m);
    SC_TRY_ALLOC(*ret_values);
    m->hash = is_minhash ? &sc_ml_minhash : &sc_ml_random_projection;
    m->distance = is_minhash ? &sc_ml_jaccard_distance : &sc_ml_euclidean_distance;
    m->coefficients = (struct sc_matrix){n_tables, width, *ret_values};
    return sc_ml_set_description(model, SC_F("numHashTables=%u", n_tables));
}

static struct sc_error *input_size(struct sc_ml_call *c, const struct sc_plan_input *data, uint32_t *ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, data, "inputCol", SC_ML_VECTOR, &column));
    return sc_ml_first_size(c, sc_ml_select_values(c->p, data, column.x), ret);
}

static sc_tree_expr hashes_of(struct sc_ml_call *c, const struct lsh *m, sc_tree_expr vector) {
    struct sc_buf family = {0};
    sc_put_u32(&family, m->coefficients.rows);
    sc_put_f64(&family, m->hash == &sc_ml_minhash ? 0 : sc_ml_double(c, "bucketLength"));
    sc_put_array(&family, m->coefficients.values, (size_t)m->coefficients.rows * m->coefficients.columns,
                 sizeof(double));
    return sc_ml_apply(c->p, m->hash, family, "ARRAY<VECTOR>", vector);
}

static sc_tree_expr distance_of(struct sc_df_planner *p, const struct lsh *m, sc_tree_expr x, sc_tree_expr y) {
    return SC_TEMPLATE(p, "coalesce(:a, 0D)",
                       sc_job_scalar(p, m->distance, NULL, sc_type_of(SC_T_DOUBLE), SC_TREE_ARGS(x, y)));
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_VECTOR, &column));
    return sc_ml_append_output(c, in, hashes_of(c, model->state, column.x), SC_STR(""), ret);
}

struct hashed {
    struct sc_plan_input rows;
    struct sc_ml_column vector, hashes;
};

/* A DataFrame that has outputCol already is taken to be transformed. */
static struct sc_error *with_hashes(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_ast_rel *rel,
                                    struct hashed *ret) {
    const char *output = sc_ml_string(c, "outputCol");
    SC_TRY(sc_plan_analyze(c->p, rel, &ret->rows));
    const struct sc_schema *schema = ret->rows.schema;
    if (sc_plan_find_field(c->p, schema->fields, schema->n, sc_str_c(output)) == schema->n) {
        SC_TRY(transform(c, model, &ret->rows, &rel));
        SC_TRY(sc_plan_analyze(c->p, rel, &ret->rows));
    }
    SC_TRY(sc_ml_param_column(c, &ret->rows, "inputCol", SC_ML_VECTOR, &ret->vector));
    SC_TRY(sc_ml_param_column(c, &ret->rows, "outputCol", SC_ML_ANY, &ret->hashes));
    const struct sc_type *t = ret->hashes.field->type;
    if (t->id != SC_T_ARRAY || !sc_type_is_vector(t->fields[0].type))
        return sc_ml_input_error(c, "the column %s exists, but does not have hashes. Set another outputCol", output);
    return NULL;
}

/* (DataFrame, key, number of neighbors, name of the distance) */
static SC_ML_CALLBACK(nearest_neighbors) {
    struct sc_df_planner *p = c->p;
    const struct sc_str name = n_args > 3 ? sc_tree_copy(p, args[3].value.v.s) : SC_STR("distCol");
    struct hashed data;
    struct sc_plan_input candidates, measured;
    struct sc_value key_value;
    if (args[2].value.v.i < 1)
        return sc_ml_input_error(c, "The number of nearest neighbors cannot be less than 1");
    SC_TRY(with_hashes(c, self, args[0].frame, &data));
    if (!name.p || !sc_value_copy(p->a, args[1].value.type, &args[1].value.v, &key_value))
        return sc_error_no_memory();
    sc_tree_expr key = sc_tree_literal(p, sc_vector_type(), key_value);
    struct sc_plan_rows key_hashes;
    SC_TRY(sc_plan_collect(p, sc_tree_project(p, NULL, SC_TREE_ARGS(hashes_of(c, self->state, key))), &key_hashes));
    sc_tree_expr shares_bucket =
        SC_TEMPLATE(p, "exists(zip_with(:a, :b, (x, y) -> x.values[0] = y.values[0]), same -> same)", data.hashes.x,
                    sc_tree_literal(p, key_hashes.schema.fields[0].type, key_hashes.v[0][0]));
    SC_TRY(sc_plan_analyze(p, sc_tree_filter(p, data.rows.rel, shares_bucket), &candidates));
    SC_TRY(sc_ml_param_column(c, &candidates, "inputCol", SC_ML_VECTOR, &data.vector));
    const struct sc_ml_output distance = {name.p, distance_of(p, self->state, data.vector.x, key)};
    SC_TRY(sc_ml_append(c, &candidates, &distance, 1, &measured));
    const struct sc_ast_sort order = {.expr = sc_tree_column(p, &measured, measured.schema->n - 1)};
    ret->frame = sc_tree_limit(p, sc_tree_sort(p, measured.rel, &order, 1), (int32_t)args[2].value.v.i);
    return sc_tree_error(p);
}

/* (r, v, i, h): each row as a struct and its vector, with the hash h of each table i. */
static struct sc_error *buckets_of(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_ast_rel *rel,
                                   const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct hashed data;
    SC_TRY(with_hashes(c, model, rel, &data));
    rel = sc_tree_project(p, data.rows.rel,
                          SC_TREE_ARGS(sc_tree_alias(p, SC_CALL(p, "struct", sc_tree_star(p)), SC_STR("r")),
                                       sc_tree_alias(p, data.vector.x, SC_STR("v")),
                                       sc_tree_alias(p, data.hashes.x, SC_STR("hashes"))));
    *ret = SC_QUERY(p, "SELECT r, v, posexplode(transform(hashes, x -> x.values[0])) AS (i, h) FROM t0", rel);
    return NULL;
}

/* (DataFrame, DataFrame, threshold, name of the distance) */
static SC_ML_CALLBACK(similarity_join) {
    struct sc_df_planner *p = c->p;
    const struct sc_ast_rel *left, *right;
    SC_TRY(buckets_of(c, self, args[0].frame, &left));
    SC_TRY(buckets_of(c, self, args[1].frame, &right));
    const struct sc_ast_rel *pairs =
        SC_QUERY(p, "SELECT t0.r AS a, t1.r AS b, t0.v AS x, t1.v AS y FROM t0 JOIN t1 ON t0.i = t1.i AND t0.h = t1.h",
                 left, right);
    sc_tree_expr distance = distance_of(p, self->state, sc_tree_named(p, SC_STR("x")), sc_tree_named(p, SC_STR("y")));
    pairs = sc_tree_project(p, pairs, SC_TREE_ARGS(sc_tree_star(p), sc_tree_alias(p, distance, SC_STR("d"))));
    /* Distant pairs go before the shuffle that removes those found in several tables. */
    pairs = sc_job_query(p, "SELECT DISTINCT a, b, d FROM t0 WHERE d < :a", SC_TABLES(pairs),
                         SC_TREE_ARGS(sc_tree_double(p, args[2].value.v.f)));
    ret->frame = sc_tree_project(p, pairs,
                                 SC_TREE_ARGS(sc_tree_alias(p, sc_tree_named(p, SC_STR("a")), SC_STR("datasetA")),
                                              sc_tree_alias(p, sc_tree_named(p, SC_STR("b")), SC_STR("datasetB")),
                                              sc_tree_alias(p, sc_tree_named(p, SC_STR("d")),
                                                            n_args > 3 ? args[3].value.v.s : SC_STR("distCol"))));
    return sc_tree_error(p);
}

static const struct sc_ml_method methods[] = {
    {"approxNearestNeighbors", "tvi|s", nearest_neighbors},
    {"approxSimilarityJoin", "ttd|s", similarity_join},
    {0},
};

/* ---- MinHashLSH ---- */

#define MINHASH_COLUMNS "randCoefficients ARRAY<INT>"

static struct sc_error *fit_minhash(struct sc_ml_call *c, const struct sc_plan_input *data,
                                    struct sc_ml_object *model) {
    const uint32_t n_tables = (uint32_t)sc_ml_int(c, "numHashTables");
    struct sc_jvm_random random = sc_java_random(sc_ml_int(c, "seed"));
    uint32_t size;
    double *values;
    SC_TRY(input_size(c, data, &size));
    if (size > SC_ML_MINHASH_PRIME)
        return sc_ml_data_error(c, "vectors have %u elements, but the limit is %d", size, SC_ML_MINHASH_PRIME);
    SC_TRY(new_lsh(c, model, true, n_tables, 2, &values));
    for (size_t i = 0; i < n_tables; i++) {
        values[2 * i] = 1 + sc_jvm_next_below(&random, SC_ML_MINHASH_PRIME - 1);
        values[2 * i + 1] = sc_jvm_next_below(&random, SC_ML_MINHASH_PRIME - 1);
    }
    return NULL;
}

static struct sc_error *save_minhash(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct lsh *m = model->state;
    const size_t n = 2 * (size_t)m->coefficients.rows;
    int32_t *values = SC_NEW_N(c->p->a, int32_t, n);
    SC_TRY_ALLOC(values);
    for (size_t i = 0; i < n; i++)
        values[i] = (int32_t)m->coefficients.values[i];
    const struct sc_ml_value coefficients = sc_ml_ints_value(c->p->a, values, n);
    return sc_ml_write_row(c, MINHASH_COLUMNS, &coefficients);
}

static struct sc_error *load_minhash(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    double *values;
    SC_TRY(sc_ml_read_row(c, MINHASH_COLUMNS, &row));
    if (!row->n_items || row->n_items % 2)
        return sc_ml_corrupt(c, "it does not have two coefficients for each table");
    SC_TRY(new_lsh(c, model, true, row->n_items / 2, 2, &values));
    for (uint32_t i = 0; i < row->n_items; i++)
        values[i] = row->items[i].null ? 0 : (double)row->items[i].i;
    return NULL;
}

const struct sc_ml_class sc_ml_minhash_lsh_model = {
    .name = "feature.MinHashLSHModel",
    .transform = transform,
    .save = save_minhash,
    .load = load_minhash,
    .methods = methods,
};
const struct sc_ml_class sc_ml_minhash_lsh = {"feature.MinHashLSH", &sc_ml_minhash_lsh_model, fit_minhash};

/* ---- BucketedRandomProjectionLSH ---- */

#define PROJECTION_COLUMNS "randUnitVectors MATRIX"

static struct sc_error *fit_projection(struct sc_ml_call *c, const struct sc_plan_input *data,
                                       struct sc_ml_object *model) {
    const uint32_t n_tables = (uint32_t)sc_ml_int(c, "numHashTables");
    struct sc_jvm_random random = sc_java_random(sc_ml_int(c, "seed"));
    uint32_t size;
    double *values;
    SC_TRY(input_size(c, data, &size));
    SC_TRY(new_lsh(c, model, false, n_tables, size, &values));
    for (uint32_t table = 0; table < n_tables; table++, values += size) {
        for (uint32_t i = 0; i < size; i++)
            values[i] = sc_jvm_next_gaussian(&random);
        const double norm = sqrt(sc_dot(values, values, size));
        for (uint32_t i = 0; i < size && norm > 0; i++)
            values[i] *= 1 / norm;
    }
    return NULL;
}

static struct sc_error *save_projection(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct lsh *m = model->state;
    const struct sc_ml_value vectors = sc_ml_matrix_value(c->p->a, m->coefficients, true);
    return sc_ml_write_row(c, PROJECTION_COLUMNS, &vectors);
}

static struct sc_error *load_projection(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    struct sc_matrix vectors;
    double *values;
    SC_TRY(sc_ml_read_row(c, PROJECTION_COLUMNS, &row));
    SC_TRY(sc_matrix_of_value(c->p->a, row, &vectors));
    if (!vectors.rows)
        return sc_ml_corrupt(c, "it has no hash table");
    SC_TRY(new_lsh(c, model, false, vectors.rows, vectors.columns, &values));
    memcpy(values, vectors.values, (size_t)vectors.rows * vectors.columns * sizeof *values);
    return NULL;
}

const struct sc_ml_class sc_ml_projection_lsh_model = {
    .name = "feature.BucketedRandomProjectionLSHModel",
    .transform = transform,
    .save = save_projection,
    .load = load_projection,
    .methods = methods,
};
const struct sc_ml_class sc_ml_projection_lsh = {"feature.BucketedRandomProjectionLSH", &sc_ml_projection_lsh_model,
                                                 fit_projection};
