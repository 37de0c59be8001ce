/* Saved LDA models. A distributed one is a bipartite graph: documents have IDs from 0 and term t has the ID -1 - t;
 * each vertex has its tokens in each topic, and each edge the count of a term in a document. */
#include <math.h>

#include "lda.h"

#define LOCAL_COLUMNS \
    "vocabSize INT, topicsMatrix MATRIX, docConcentration VECTOR, topicConcentration DOUBLE, gammaShape DOUBLE"
#define VERTICES "oldModel/data/topicCounts"
#define VERTEX_COLUMNS "id BIGINT, topicWeights VECTOR"
#define EDGES "oldModel/data/tokenCounts"

struct sc_error *sc_lda_save_local(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_lda *m = model->state;
    const struct sc_ml_value row[] = {
        sc_ml_int_value((int32_t)m->n_terms),
        sc_ml_matrix_value(c->p->a, (struct sc_matrix){m->n_terms, m->k, m->lambda}, false),
        sc_ml_vector_value(c->p->a, sc_vector_dense(m->alpha, m->k)),
        sc_ml_double_value(m->eta),
        sc_ml_double_value(SC_LDA_GAMMA_SHAPE),
    };
    return sc_ml_write_row(c, LOCAL_COLUMNS, row);
}

static bool is_weight(double x) {
    return x >= 0 && x < INFINITY;
}

static struct sc_error *finish_loading(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_lda *m = model->state;
    bool is_valid = is_weight(m->eta);
    for (size_t j = 0; j < m->k; j++)
        is_valid &= is_weight(m->alpha[j]);
    for (size_t i = 0; i < (size_t)m->k * m->n_terms; i++)
        is_valid &= is_weight(m->lambda[i]);
    return is_valid ? sc_lda_publish(c, model) : sc_ml_corrupt(c, "a weight is negative, missing or not finite");
}

struct sc_error *sc_lda_load_local(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_value *row;
    struct sc_matrix topics;
    SC_TRY(sc_ml_read_row(c, LOCAL_COLUMNS, &row));
    SC_TRY(sc_matrix_of_value(c->p->a, &row[1], &topics));
    SC_TRY(sc_lda_new(c, model, topics.columns, topics.rows));
    struct sc_lda *m = model->state;
    memcpy(m->lambda, topics.values, (size_t)m->k * m->n_terms * sizeof *m->lambda);
    SC_TRY(sc_clustering_read_vector(c, &row[2], m->k, m->alpha));
    m->eta = row[3].f;
    return finish_loading(c, model);
}

static struct sc_error *write_metadata(struct sc_ml_call *c, const struct sc_lda *m) {
    json_t *alpha = json_array();
    int failed = 0;
    for (uint32_t j = 0; j < m->k; j++)
        failed |= json_array_append_new(alpha, json_real(m->alpha[j]));
    json_t *line =
        json_pack("{ss ss si si so sf s[] sf}", "class", "org.apache.spark.mllib.clustering.DistributedLDAModel",
                  "version", "1.0", "k", (int)m->k, "vocabSize", (int)m->n_terms, "docConcentration", alpha,
                  "topicConcentration", m->eta, "iterationTimes", "gammaShape", SC_LDA_GAMMA_SHAPE);
    struct sc_error *e = failed || !line ? sc_error_no_memory() : sc_ml_write_json(c, "oldModel/metadata", line);
    json_decref(line);
    return e;
}

/* Only the terms that occur are vertices. */
struct vocabulary {
    const struct sc_lda *model;
    uint32_t n, *terms;
};

static struct sc_error *fill_terms(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct vocabulary *v = arg;
    for (uint64_t i = from; i < from + n; i++) {
        const struct sc_vector row = sc_vector_dense(v->model->lambda + (size_t)v->terms[i] * v->model->k, v->model->k);
        SC_BUILD_PUT(&columns[0], int64_t, -1 - (int64_t)v->terms[i]);
        sc_build_vector(&columns[1], &row);
    }
    return NULL;
}

struct sc_error *sc_lda_save_distributed(struct sc_ml_call *c, struct sc_ml_object *model) {
    static const char edges_sql[] =
        "SELECT id AS srcId, -1L - coalesce(get(features.indices, i), i) AS dstId, n AS tokenCounts "
        "FROM t0 LATERAL VIEW posexplode(features.values) AS i, n WHERE n != 0";
    static const char vertices_sql[] =
        "SELECT id, counts AS topicWeights FROM t0 WHERE array_max(features.values) > 0 UNION ALL SELECT * FROM t1";
    struct sc_df_planner *p = c->p;
    const struct sc_lda *m = model->state;
    struct vocabulary vocabulary = {m, .terms = SC_NEW_N(p->a, uint32_t, m->n_terms)};
    struct sc_plan_input documents, terms;
    SC_TRY_ALLOC(vocabulary.terms);
    for (size_t term = 0; term < m->n_terms; term++)
        if (sc_dot(m->lambda + term * m->k, m->lambda + term * m->k, m->k) > 0)
            vocabulary.terms[vocabulary.n++] = (uint32_t)term;
    SC_TRY(sc_job_table(p, VERTEX_COLUMNS, vocabulary.n, fill_terms, &vocabulary, &terms));
    SC_TRY(sc_plan_use(p, m->documents, &documents));
    SC_TRY(sc_job_checkpoint(p, SC_QUERY(p, "SELECT monotonically_increasing_id() AS id, * FROM t0", documents.rel),
                             &documents));
    SC_TRY(sc_ml_write(c, EDGES, SC_QUERY(p, edges_sql, documents.rel)));
    SC_TRY(sc_ml_write(c, VERTICES, sc_clustering_as_mllib(c, SC_QUERY(p, vertices_sql, documents.rel, terms.rel))));
    const struct sc_ml_value totals = sc_ml_vector_value(p->a, sc_vector_dense(m->totals, m->k));
    SC_TRY(sc_ml_write(c, "oldModel/data/globalTopicTotals",
                       sc_clustering_as_mllib(c, sc_clustering_table(c, "globalTopicTotals VECTOR", &totals, 1))));
    return write_metadata(c, m);
}

static double number_of(const json_t *j) {
    return json_is_number(j) ? json_number_value(j) : NAN;
}

static struct sc_error *read_metadata(struct sc_ml_call *c, const json_t *line, struct sc_ml_object *model) {
    const json_t *alpha = json_object_get(line, "docConcentration");
    const json_int_t k = json_integer_value(json_object_get(line, "k"));
    const json_int_t n_terms = json_integer_value(json_object_get(line, "vocabSize"));
    if (k < 1 || (size_t)k != json_array_size(alpha) || n_terms < 1 || n_terms > INT32_MAX)
        return sc_ml_corrupt(c, "k, vocabSize or docConcentration is not valid");
    SC_TRY(sc_lda_new(c, model, (uint32_t)k, (uint32_t)n_terms));
    struct sc_lda *m = model->state;
    for (size_t j = 0; j < m->k; j++)
        m->alpha[j] = number_of(json_array_get(alpha, j));
    m->eta = number_of(json_object_get(line, "topicConcentration"));
    return NULL;
}

struct reading {
    struct sc_ml_call *c;
    struct sc_lda *model;
};

static struct sc_error *read_terms(void *arg, const struct sc_native_batch *rows) {
    const struct reading *r = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        const uint64_t term = ~SC_COLUMN(rows, uint64_t, 0)[row];
        const struct sc_vector *v = &rows->vectors[1][row];
        if (term >= r->model->n_terms || !v->values || v->size != r->model->k)
            return sc_ml_corrupt(r->c, "term %" PRIu64 " does not fit k and vocabSize", term);
        sc_vector_expand(v, r->model->lambda + term * r->model->k);
    }
    return NULL;
}

struct sc_error *sc_lda_load_distributed(struct sc_ml_call *c, struct sc_ml_object *model) {
    static const char documents_sql[] =
        "SELECT named_struct('type', 0Y, 'size', :a, 'indices', e.term, 'values', e.n) AS features, "
        "topicWeights AS counts FROM t0 "
        "JOIN (SELECT srcId, sort_array(collect_list(struct(int(-1 - dstId) AS term, tokenCounts AS n))) AS e "
        "FROM t1 GROUP BY srcId) ON id = srcId";
    struct sc_df_planner *p = c->p;
    struct sc_plan_input vertices, edges, documents;
    json_t *line;
    SC_TRY(sc_ml_read_json(c, "oldModel/metadata", &line));
    struct sc_error *e = read_metadata(c, line, model);
    json_decref(line);
    SC_TRY(e);
    struct sc_lda *m = model->state;
    SC_TRY(sc_ml_read(c, VERTICES, VERTEX_COLUMNS, &vertices));
    SC_TRY(sc_ml_read(c, EDGES, "srcId BIGINT, dstId BIGINT, tokenCounts DOUBLE", &edges));
    SC_TRY(sc_job_scan(p, SC_QUERY(p, "SELECT * FROM t0 WHERE id < 0", vertices.rel), read_terms,
                       &(struct reading){c, m}));
    const struct sc_ast_rel *rel = sc_job_query(p, documents_sql, SC_TABLES(vertices.rel, edges.rel),
                                                SC_TREE_ARGS(sc_tree_int(p, (int32_t)m->n_terms)));
    SC_TRY(sc_job_cache(p, rel, &documents));
    SC_TRY(sc_ml_keep(model, documents.df));
    m->documents = documents.df;
    return finish_loading(c, model);
}
