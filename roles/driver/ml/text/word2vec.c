/* Word2Vec. The driver builds the vocabulary and its Huffman tree. In each iteration it sends the vectors to all
 * partitions, and replaces each one by the mean of the copies that were changed (roles/common/ml/text/word2vec.c). */
#include <math.h>

#include "roles/common/functions/math/jvm_random.h"
#include "text.h"

#define FLOATS_MAX 100000000u /* of the words' vectors; with the inner nodes they must fit into one model of 1 GiB */
#define SAVED_COLUMNS "word STRING, vector ARRAY<FLOAT>"

struct word2vec {
    SC_VEC(struct sc_str) words;
    uint32_t size;
    float *vectors;
};

static struct sc_error *describe(struct sc_ml_object *model) {
    const struct word2vec *m = model->state;
    return sc_ml_set_description(model, SC_F("numWords=%zu, vectorSize=%u", m->words.n, m->size));
}

static struct sc_error *add_word(struct sc_ml_object *model, struct sc_str word) {
    struct word2vec *m = model->state;
    word = sc_arena_str(&model->shared.mem, word);
    SC_TRY_ALLOC(word.p);
    SC_TRY_ALLOC(sc_vec_push(&model->shared.mem, &m->words, word));
    return NULL;
}

/* ---- training ---- */

struct training {
    struct sc_ml_call *c;
    struct sc_ml_object *model;
    struct sc_ml_skip_gram options;
    SC_VEC(int64_t) counts; /* of the words, descending */
    uint32_t n_nodes;
    uint32_t *parents;
    float *vectors;     /* of all nodes */
    uint32_t *n_copies; /* of each node, in this iteration */
};

static struct sc_error *add_vocabulary(void *arg, const struct sc_native_batch *rows) {
    struct training *t = arg;
    if ((t->counts.n + rows->n) * t->options.size > FLOATS_MAX)
        return sc_ml_data_error(t->c,
                                "the vocabulary's size times vectorSize exceeds %u. Increase minCount or "
                                "decrease vectorSize",
                                FLOATS_MAX);
    for (uint32_t row = 0; row < rows->n; row++) {
        SC_TRY(add_word(t->model, sc_native_string(rows, 0, row)));
        SC_TRY_ALLOC(sc_vec_push(&t->c->p->scratch, &t->counts, SC_COLUMN(rows, int64_t, 1)[row]));
    }
    return NULL;
}

/* Merges the two rarest nodes until one is left. Both the words and the new nodes are in order already. */
static struct sc_error *build_huffman_tree(struct training *t) {
    const uint32_t n = t->options.n_words;
    int64_t *counts = SC_NEW_N(&t->c->p->scratch, int64_t, t->n_nodes);
    SC_TRY_ALLOC(counts);
    memcpy(counts, t->counts.v, n * sizeof *counts);
    for (uint32_t node = n, words_left = n, inner = n; node < t->n_nodes; node++) {
        for (uint32_t bit = 0; bit < 2; bit++) {
            const bool takes_word = words_left && (inner == node || counts[words_left - 1] < counts[inner]);
            const uint32_t child = takes_word ? --words_left : inner++;
            counts[node] += counts[child];
            t->parents[child] = 2 * node + bit;
        }
    }
    return NULL;
}

static struct sc_error *initialize(struct training *t) {
    struct sc_arena *a = &t->c->p->scratch;
    struct sc_ml_skip_gram *o = &t->options;
    struct sc_jvm_random random = sc_xorshift_random(o->seed);
    o->n_words = (uint32_t)t->counts.n;
    t->n_nodes = 2 * o->n_words - 1;
    t->parents = SC_NEW_N(a, uint32_t, t->n_nodes);
    t->n_copies = SC_NEW_N(a, uint32_t, t->n_nodes);
    t->vectors = SC_NEW_N(a, float, (size_t)t->n_nodes * o->size);
    if (!t->parents || !t->n_copies || !t->vectors)
        return sc_error_no_memory();
    for (size_t i = 0; i < (size_t)o->n_words * o->size; i++)
        t->vectors[i] = (sc_jvm_next_float(&random) - 0.5f) / (float)o->size;
    return build_huffman_tree(t);
}

static struct sc_error *average_copies(void *arg, const struct sc_native_batch *rows) {
    struct training *t = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        const uint32_t node = SC_COLUMN(rows, uint32_t, 0)[row];
        uint32_t size;
        const float *copy = sc_native_array(rows, 1, row, &size);
        if (node >= t->n_nodes || size != t->options.size)
            return sc_ml_failure(t->c, "an executor returned a vector that is not in the model");
        float *mean = t->vectors + (size_t)node * size;
        const uint32_t n = ++t->n_copies[node];
        for (uint32_t i = 0; i < size; i++)
            mean[i] = n == 1 ? copy[i] : mean[i] + (copy[i] - mean[i]) / (float)n;
    }
    return NULL;
}

static struct sc_error *iterate(struct training *t, const struct sc_ast_rel *sentences) {
    struct sc_df_planner scope;
    struct sc_buf network = {0};
    sc_put_array(&network, &t->options, 1, sizeof t->options);
    sc_put_array(&network, t->parents, t->n_nodes - 1, sizeof *t->parents);
    sc_put_array(&network, t->vectors, (size_t)t->n_nodes * t->options.size, sizeof *t->vectors);
    memset(t->n_copies, 0, t->n_nodes * sizeof *t->n_copies);
    sc_job_scope(t->c->p, &scope);
    struct sc_error *e = sc_job_scan(
        &scope, sc_job_map(&scope, &sc_ml_skip_gram_train, &network, sentences, "node INT, vector ARRAY<FLOAT>"),
        average_copies, t);
    sc_planner_end(&scope);
    return e;
}

static struct sc_error *train(struct training *t, const struct sc_plan_input *data, sc_tree_expr words) {
    struct sc_df_planner *p = t->c->p;
    const struct word2vec *m = t->model->state;
    const int64_t n_iterations = sc_ml_int(t->c, "maxIter");
    struct sc_plan_input sentences;
    double n_words = 0;
    for (size_t i = 0; i < t->counts.n; i++)
        n_words += (double)t->counts.v[i];
    sc_tree_expr indices =
        sc_ml_apply(p, &sc_ml_word_indices, sc_ml_lookup_model(0, 0, m->words.v, m->words.n), "ARRAY<INT>", words);
    SC_TRY(sc_job_cache(p, sc_ml_partition(p, sc_ml_select_values(p, data, indices), t->options.n_partitions, NULL),
                        &sentences));
    t->options.words_total = (double)n_iterations * n_words + 1;
    for (int64_t i = 0; i < n_iterations; i++) {
        t->options.iteration = (uint32_t)i + 1;
        t->options.words_before = (double)i * n_words;
        SC_TRY(iterate(t, sentences.rel));
    }
    return NULL;
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_df_planner *p = c->p;
    struct training t = {c, model,
                         .options = {.seed = sc_ml_int(c, "seed"),
                                     .size = (uint32_t)sc_ml_int(c, "vectorSize"),
                                     .window = (uint32_t)sc_ml_int(c, "windowSize"),
                                     .sentence_max = (uint32_t)sc_ml_int(c, "maxSentenceLength"),
                                     .n_partitions = (uint32_t)sc_ml_int(c, "numPartitions"),
                                     .step_size = sc_ml_double(c, "stepSize")}};
    struct sc_ml_column column;
    struct word2vec *m = model->state = SC_NEW(&model->shared.mem, struct word2vec);
    SC_TRY_ALLOC(m);
    SC_TRY(sc_ml_param_column(c, data, "inputCol", SC_ML_STRINGS, &column));
    sc_tree_expr words = sc_tree_cast(p, column.x, sc_job_type(p, "ARRAY<STRING>"));
    const struct sc_ast_rel *vocabulary = sc_job_query(
        p,
        "SELECT w, count(*) AS n FROM (SELECT explode(v) AS w FROM t0) WHERE w IS NOT NULL GROUP BY w "
        "HAVING n >= :a ORDER BY n DESC, w",
        SC_TABLES(sc_ml_select_values(p, data, words)), SC_TREE_ARGS(sc_tree_long(p, sc_ml_int(c, "minCount"))));
    SC_TRY(sc_job_scan(p, vocabulary, add_vocabulary, &t));
    if (!t.counts.n)
        return sc_ml_data_error(c, "The vocabulary size should be > 0. No word occurs minCount times");
    SC_TRY(initialize(&t));
    SC_TRY(train(&t, data, words));
    m->size = t.options.size;
    m->vectors = SC_NEW_N(&model->shared.mem, float, m->words.n * m->size);
    SC_TRY_ALLOC(m->vectors);
    memcpy(m->vectors, t.vectors, m->words.n * m->size * sizeof *m->vectors);
    return describe(model);
}

/* ---- the model ---- */

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    const struct word2vec *m = model->state;
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, "inputCol", SC_ML_STRINGS, &column));
    struct sc_buf embedding = sc_ml_lookup_model(m->size, 0, m->words.v, m->words.n);
    sc_put_array(&embedding, m->vectors, m->words.n * m->size, sizeof *m->vectors);
    sc_tree_expr x = sc_ml_apply(c->p, &sc_ml_average_words, embedding, "VECTOR", column.x);
    return sc_ml_append_vectors(c, in, x, m->size, ret);
}

/* The second column is of vectors or of arrays of floats. */
static struct sc_error *fill_words(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct word2vec *m = arg;
    for (uint64_t i = from; i < from + n; i++) {
        const float *vector = m->vectors + i * m->size;
        sc_build_str(&columns[0], m->words.v[i]);
        if (columns[1].type->id == SC_T_ARRAY) {
            sc_build_array(&columns[1], vector, m->size);
            continue;
        }
        double *values = sc_build_vector_dense(&columns[1], m->size);
        SC_TRY_ALLOC(values);
        for (uint32_t k = 0; k < m->size; k++)
            values[k] = vector[k];
    }
    return NULL;
}

static SC_ML_CALLBACK(get_vectors) {
    struct word2vec *m = self->state;
    struct sc_plan_input rows;
    SC_TRY(sc_job_table(c->p, "word STRING, vector VECTOR", m->words.n, fill_words, m, &rows));
    ret->frame = rows.rel;
    return NULL;
}

struct synonym {
    const struct sc_str *word;
    float similarity;
};

static int compare_synonyms(const void *x, const void *y) {
    const struct synonym *a = x, *b = y;
    if (isgreater(a->similarity, b->similarity) || isless(a->similarity, b->similarity))
        return a->similarity > b->similarity ? -1 : 1;
    const int by_nan = !!isnan(a->similarity) - !!isnan(b->similarity);
    return by_nan ? by_nan : (a->word > b->word) - (a->word < b->word);
}

static struct sc_error *fill_synonyms(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct synonym *synonyms = arg;
    for (uint64_t i = from; i < from + n; i++) {
        sc_build_str(&columns[0], *synonyms[i].word);
        SC_BUILD_PUT(&columns[1], double, synonyms[i].similarity);
    }
    return NULL;
}

/* Writes the vector of a word or the given one. *ret_word: the position of the word, or SIZE_MAX. */
static struct sc_error *query_vector(struct sc_ml_call *c, const struct word2vec *m, struct sc_ml_value query,
                                     double *out, size_t *ret_word) {
    struct sc_vector v;
    if (sc_type_is_string(query.type) && !query.v.null) {
        size_t i = 0;
        while (i < m->words.n && !sc_str_eq(m->words.v[i], query.v.s))
            i++;
        if (i == m->words.n)
            return sc_ml_data_error(c, SC_STR_FMT " not in vocabulary", SC_STR_ARG(query.v.s));
        for (uint32_t k = 0; k < m->size; k++)
            out[k] = m->vectors[i * m->size + k];
        *ret_word = i;
        return NULL;
    }
    if (!sc_type_is_vector(query.type) || query.v.null)
        return sc_ml_input_error(c, "findSynonyms requires a word or a vector");
    SC_TRY(sc_vector_of_value(c->p->a, &query.v, &v));
    if (v.size != m->size)
        return sc_ml_data_error(c, "the vector has %u elements, but vectorSize is %u", v.size, m->size);
    sc_vector_expand(&v, out);
    *ret_word = SIZE_MAX;
    return NULL;
}

/* (word or vector, how many), by cosine similarity. */
static SC_ML_CALLBACK(find_synonyms) {
    const struct word2vec *m = self->state;
    struct synonym *synonyms = SC_NEW_N(&c->p->scratch, struct synonym, m->words.n);
    double *query = SC_NEW_N(&c->p->scratch, double, m->size);
    size_t itself = SIZE_MAX, n = 0;
    struct sc_plan_input rows;
    SC_TRY_ALLOC(synonyms);
    SC_TRY_ALLOC(query);
    if (args[1].value.v.i < 1)
        return sc_ml_input_error(c, "Number of similar words should > 0");
    SC_TRY(query_vector(c, m, args[0].value, query, &itself));
    const double query_squares = sc_dot(query, query, m->size);
    for (size_t i = 0; i < m->words.n; i++) {
        const float *vector = m->vectors + i * m->size;
        double product = 0, squares = 0;
        for (uint32_t k = 0; k < m->size; k++) {
            product += query[k] * vector[k];
            squares += (double)vector[k] * vector[k];
        }
        if (i != itself)
            synonyms[n++] =
                (struct synonym){&m->words.v[i], product == 0 ? 0 : (float)(product / sqrt(squares * query_squares))};
    }
    qsort(synonyms, n, sizeof *synonyms, compare_synonyms);
    SC_TRY(sc_job_table(c->p, "word STRING, similarity DOUBLE NOT NULL", SC_MIN(n, (size_t)args[1].value.v.i),
                        fill_synonyms, synonyms, &rows));
    ret->frame = rows.rel;
    return NULL;
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct word2vec *m = model->state;
    struct sc_plan_input rows;
    SC_TRY(sc_job_table(c->p, SAVED_COLUMNS, m->words.n, fill_words, m, &rows));
    return sc_ml_write(c, "data", rows.rel);
}

struct loading {
    struct sc_ml_call *c;
    struct sc_ml_object *model;
    size_t capacity; /* words */
};

static struct sc_error *add_saved_words(void *arg, const struct sc_native_batch *rows) {
    const struct loading *l = arg;
    const struct word2vec *m = l->model->state;
    for (uint32_t row = 0; row < rows->n; row++) {
        uint32_t size = 0;
        const bool has_null = sc_vec_is_null(&rows->columns[0], row) || sc_vec_is_null(&rows->columns[1], row);
        const float *vector = has_null ? NULL : sc_native_array(rows, 1, row, &size);
        if (!vector || size != m->size || m->words.n == l->capacity)
            return sc_ml_corrupt(l->c, "its vectors are null or differ in size");
        memcpy(m->vectors + m->words.n * size, vector, size * sizeof *vector);
        SC_TRY(add_word(l->model, sc_native_string(rows, 0, row)));
    }
    return NULL;
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct word2vec *m = model->state = SC_NEW(&model->shared.mem, struct word2vec);
    struct sc_plan_input data;
    struct sc_plan_rows shape;
    SC_TRY_ALLOC(m);
    SC_TRY(sc_ml_read(c, "data", SAVED_COLUMNS, &data));
    SC_TRY(
        sc_plan_collect(c->p, SC_QUERY(c->p, "SELECT count(*), nvl(min(size(vector)), 0) FROM t0", data.rel), &shape));
    const int64_t n_words = shape.v[0][0].i, size = shape.v[0][1].i;
    if (size < 1)
        return sc_ml_corrupt(c, "it has no vectors, or an empty one");
    if (n_words > 2 * (int64_t)FLOATS_MAX / size)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("a Word2VecModel of more than %u values", 2 * FLOATS_MAX)});
    m->size = (uint32_t)size;
    m->vectors = SC_NEW_N(&model->shared.mem, float, (size_t)(n_words * size));
    SC_TRY_ALLOC(m->vectors);
    SC_TRY(sc_job_scan(c->p, data.rel, add_saved_words, &(struct loading){c, model, (size_t)n_words}));
    return describe(model);
}

const struct sc_ml_class sc_ml_word2vec_model = {
    .name = "feature.Word2VecModel",
    .transform = transform,
    .save = save,
    .load = load,
    .methods =
        (const struct sc_ml_method[]){{"getVectors", "", get_vectors}, {"findSynonyms", "ai", find_synonyms}, {0}},
};
const struct sc_ml_class sc_ml_word2vec = {"feature.Word2Vec", &sc_ml_word2vec_model, fit};
