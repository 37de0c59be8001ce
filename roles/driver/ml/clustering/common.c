/* Summaries, samples and saved layouts of clustering models. */
#include <math.h>

#include "clustering.h"

#define RESTARTS_MAX 3u

struct sc_error *sc_clustering_check_size(struct sc_ml_call *c, uint64_t k, uint64_t each) {
    if (each <= SC_CLUSTERING_VALUES_MAX / SC_MAX(k, 1))
        return NULL;
    return sc_ml_input_error(c,
                             "a model of %" PRIu64 " by %" PRIu64 " values exceeds the limit of %zu: "
                             "reduce k or the number of features",
                             k, each, SC_CLUSTERING_VALUES_MAX);
}

struct summary {
    struct sc_dataframe *predictions;
    uint32_t k;
};

static struct sc_error *predictions(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                    uint32_t n_args, struct sc_ml_result *ret) {
    (void)args;
    (void)n_args;
    struct sc_plan_input in;
    SC_TRY(sc_plan_use(c->p, ((const struct summary *)self->state)->predictions, &in));
    ret->frame = in.rel;
    return NULL;
}

/* The column of the predictions that an attribute names. */
static struct sc_error *select_column(struct sc_ml_call *c, struct sc_ml_object *self, const char *attribute,
                                      const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    SC_TRY(sc_plan_use(c->p, ((const struct summary *)self->state)->predictions, &in));
    for (size_t i = 0; i < self->attributes.n; i++) {
        if (strcmp(self->attributes.v[i].name, attribute) != 0)
            continue;
        *ret = sc_tree_project(c->p, in.rel, SC_TREE_ARGS(sc_tree_named(c->p, self->attributes.v[i].value.v.s)));
        return sc_tree_error(c->p);
    }
    return sc_ml_input_error(c, "the summary has no %s", attribute);
}

static struct sc_error *cluster(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                uint32_t n_args, struct sc_ml_result *ret) {
    (void)args;
    (void)n_args;
    return select_column(c, self, "predictionCol", &ret->frame);
}

static struct sc_error *probability(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                    uint32_t n_args, struct sc_ml_result *ret) {
    (void)args;
    (void)n_args;
    return select_column(c, self, "probabilityCol", &ret->frame);
}

static struct sc_error *cluster_sizes(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                      uint32_t n_args, struct sc_ml_result *ret) {
    (void)args;
    (void)n_args;
    const uint32_t k = ((const struct summary *)self->state)->k;
    const struct sc_ast_rel *clusters = NULL;
    struct sc_plan_rows rows;
    int64_t *sizes = SC_NEW_N(c->p->a, int64_t, k);
    SC_TRY_ALLOC(sizes);
    SC_TRY(select_column(c, self, "predictionCol", &clusters));
    SC_TRY(sc_plan_collect(c->p, SC_QUERY(c->p, "SELECT c, count(*) FROM t0 AS t(c) GROUP BY c", clusters), &rows));
    for (uint64_t i = 0; i < rows.n; i++)
        sizes[rows.v[i][0].i] = rows.v[i][1].i;
    ret->value = sc_ml_longs_value(c->p->a, sizes, k);
    return NULL;
}

static const struct sc_ml_class summary_class = {
    "clustering.ClusteringSummary",
    .methods = (const struct sc_ml_method[]){{"predictions", "", predictions},
                                             {"cluster", "", cluster},
                                             {"probability", "", probability},
                                             {"clusterSizes", "", cluster_sizes},
                                             {0}},
};

struct sc_error *sc_clustering_summarize(struct sc_ml_call *c, struct sc_ml_object *model,
                                         const struct sc_plan_input *data, int32_t n_iterations) {
    static const char *const columns[] = {"featuresCol", "predictionCol", "probabilityCol"};
    const struct sc_ast_rel *rel;
    struct sc_plan_input out;
    struct sc_ml_object *o;
    SC_TRY(model->cls->transform(c, model, data, &rel));
    SC_TRY(sc_plan_analyze(c->p, rel, &out));
    SC_TRY(sc_ml_object_new(c, &summary_class, &o));
    SC_TRY(sc_ml_keep(o, out.df));
    struct summary *s = SC_NEW(&o->shared.mem, struct summary);
    SC_TRY_ALLOC(o->state = s);
    *s = (struct summary){out.df, (uint32_t)sc_ml_int(c, "k")};
    for (size_t i = 0; i < SC_COUNTOF(columns); i++)
        if (sc_ml_has(c, columns[i]))
            SC_TRY(sc_ml_set(o, columns[i], sc_ml_string_value(&o->shared.mem, sc_str_c(sc_ml_string(c, columns[i])))));
    SC_TRY(sc_ml_set(o, "k", sc_ml_int_value((int32_t)s->k)));
    SC_TRY(sc_ml_set(o, "numIter", sc_ml_int_value(n_iterations)));
    SC_TRY(sc_ml_keep(model, o));
    model->summary = o;
    return NULL;
}

struct sc_ml_output sc_clustering_prediction(struct sc_ml_call *c, sc_tree_expr x, uint32_t k) {
    const struct sc_ml_attribute nominal = {SC_ML_NOMINAL, .n_values = k};
    return (struct sc_ml_output){sc_ml_string(c, "predictionCol"), x, sc_ml_attribute_json(c->p, nominal)};
}

struct sc_error *sc_clustering_evaluate(struct sc_ml_call *c, sc_tree_expr x, struct sc_ml_result *ret) {
    struct sc_plan_rows rows;
    SC_TRY(sc_plan_collect(c->p, sc_tree_select(c->p, (struct sc_ast_select){.n_items = 1, .items = &x}), &rows));
    ret->value = (struct sc_ml_value){rows.schema.fields[0].type, rows.v[0][0]};
    return NULL;
}

const struct sc_ast_rel *sc_clustering_table(struct sc_ml_call *c, const char *columns_ddl,
                                             const struct sc_ml_value *cells, size_t n_rows) {
    const struct sc_type *type = sc_job_type(c->p, columns_ddl);
    if (!type)
        return NULL;
    struct sc_field *fields = SC_TREE_NEW(c->p, struct sc_field, type->n_fields);
    struct sc_value *values = SC_TREE_NEW(c->p, struct sc_value, n_rows * type->n_fields);
    struct sc_plan_rows *rows = SC_TREE_NEW(c->p, struct sc_plan_rows, 1);
    if (!fields || !values || !rows || !(rows->v = SC_TREE_NEW(c->p, const struct sc_value *, n_rows)))
        return NULL;
    memcpy(fields, type->fields, type->n_fields * sizeof *fields);
    rows->schema = (struct sc_schema){type->n_fields, fields};
    rows->n = n_rows;
    for (size_t i = 0; i < n_rows * type->n_fields; i++) {
        if (!cells[i].type)
            return sc_tree_fail(c->p, sc_error_no_memory());
        values[i] = cells[i].v;
    }
    for (size_t i = 0; i < n_rows; i++)
        rows->v[i] = values + i * type->n_fields;
    return sc_tree_rows(c->p, rows);
}

#define MLLIB_UDT(name)                                                                   \
    "{\"type\":\"udt\",\"class\":\"org.apache.spark.mllib.linalg." name "\",\"pyClass\":" \
    "\"pyspark.mllib.linalg." name "\"}"

/* NULL: out of memory. */
static const struct sc_type *mllib_type(struct sc_arena *a, const struct sc_type *t) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *element = SC_NEW(a, struct sc_field);
    if (!copy || !element)
        return NULL;
    *copy = *t;
    if (sc_type_is_vector(t) || sc_type_is_matrix(t))
        copy->udt = sc_str_c(sc_type_is_vector(t) ? MLLIB_UDT("VectorUDT") : MLLIB_UDT("MatrixUDT"));
    if (t->id != SC_T_ARRAY)
        return copy;
    *element = t->fields[0];
    element->type = mllib_type(a, element->type);
    copy->fields = element;
    return element->type ? copy : NULL;
}

const struct sc_ast_rel *sc_clustering_as_mllib(struct sc_ml_call *c, const struct sc_ast_rel *rows) {
    struct sc_df_planner *p = c->p;
    struct sc_plan_input in;
    struct sc_tree_list items = {0};
    struct sc_error *e = sc_plan_analyze(p, rows, &in);
    if (e)
        return sc_tree_fail(p, e);
    for (uint32_t i = 0; i < in.schema->n; i++) {
        const struct sc_field *field = &in.schema->fields[i];
        const struct sc_type *type = mllib_type(p->a, field->type);
        if (!type)
            return sc_tree_fail(p, sc_error_no_memory());
        const sc_tree_expr x =
            sc_job_scalar(p, &sc_clustering_retype, NULL, type, SC_TREE_ARGS(sc_tree_column(p, &in, i)));
        sc_tree_add(p, &items, sc_tree_alias(p, x, field->name));
    }
    return sc_tree_project(p, in.rel, items.v, items.n);
}

struct sc_error *sc_clustering_read_vector(struct sc_ml_call *c, const struct sc_value *v, uint32_t size, double *out) {
    struct sc_vector vector;
    SC_TRY(sc_vector_of_value(c->p->a, v, &vector));
    if (vector.size != size)
        return sc_ml_corrupt(c, "a vector has size %" PRIu32 " instead of %" PRIu32, vector.size, size);
    for (uint32_t i = 0; i < vector.n; i++)
        if (!isfinite(vector.values[i]))
            return sc_ml_corrupt(c, "a vector has a value that is not finite");
    sc_vector_expand(&vector, out);
    return NULL;
}

struct sc_error *sc_clustering_advance(struct sc_df_planner *p, const struct sc_ast_rel *rel,
                                       struct sc_dataframe **state) {
    struct sc_plan_input next;
    SC_TRY(sc_job_checkpoint(p, rel, &next));
    sc_shared_unref(*state);
    *state = sc_shared_ref(next.df);
    return NULL;
}

struct sc_error *sc_clustering_restarting(struct sc_error *(*run)(void *arg), void *arg) {
    for (uint32_t attempt = 0;; attempt++) {
        struct sc_error *e = run(arg);
        if (!e || e->cls != SC_E_CHECKPOINT_LOST || attempt == RESTARTS_MAX)
            return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_clustering_sample_init(struct sc_ml_call *c, uint32_t capacity, uint32_t size,
                                           struct sc_clustering_sample *ret) {
    if (!size)
        return sc_ml_data_error(c, "the feature vectors have size 0");
    *ret = (struct sc_clustering_sample){.capacity = capacity, .size = size};
    ret->values = SC_TREE_NEW(c->p, double, ((size_t)capacity * size));
    ret->weights = SC_TREE_NEW(c->p, double, capacity);
    return sc_tree_error(c->p);
}

/* Rows of a key, a vector and a weight. Of those with equal keys, only the first counts. */
static struct sc_error *add_to_sample(void *arg, const struct sc_native_batch *rows) {
    struct sc_clustering_sample *s = arg;
    for (uint32_t row = 0; row < rows->n && s->n < s->capacity; row++) {
        if (SC_COLUMN(rows, double, 0)[row] == s->last_key || rows->vectors[1][row].size != s->size)
            continue;
        s->last_key = SC_COLUMN(rows, double, 0)[row];
        sc_vector_expand(&rows->vectors[1][row], s->values + (size_t)s->n * s->size);
        s->weights[s->n++] = SC_COLUMN(rows, double, 2)[row];
    }
    return NULL;
}

struct sc_error *sc_clustering_draw(struct sc_ml_call *c, const struct sc_ast_rel *rows,
                                    const struct sc_centers *centers, uint64_t seed, uint32_t count,
                                    struct sc_clustering_sample *to) {
    struct sc_clustering_sample s = *to;
    struct sc_buf model = {0};
    s.capacity = SC_MIN(s.capacity, s.n + count);
    s.last_key = NAN;
    sc_centers_put(&model, centers);
    sc_put_u64(&model, seed);
    sc_put_u32(&model, count);
    const struct sc_ast_rel *best = sc_job_map(c->p, &sc_centers_sample, &model, rows, "k DOUBLE, v VECTOR, w DOUBLE");
    SC_TRY(sc_job_scan(c->p, SC_QUERY(c->p, "SELECT * FROM t0 ORDER BY k, w", best), add_to_sample, &s));
    to->n = s.n;
    return to->n ? NULL : sc_ml_data_error(c, "there are no rows of positive weight");
}

struct sc_error *sc_clustering_take(struct sc_ml_call *c, const struct sc_ast_rel *rows,
                                    struct sc_clustering_sample *to) {
    const char *sql = "SELECT double('NaN'), features, weight FROM t0 WHERE weight > 0";
    SC_TRY(sc_job_scan(c->p, SC_QUERY(c->p, sql, rows), add_to_sample, to));
    return to->n ? NULL : sc_ml_data_error(c, "there are no rows of positive weight");
}
