/* Word2Vec: the skip-gram model with hierarchical softmax (Mikolov et al., 2013). In an iteration each partition trains
 * its own copy of the vectors. The random sequence and the table of the sigmoid are Spark's, so that one partition
 * gives Spark's vectors up to rounding. */
#include <math.h>

#include "base/map.h"
#include "roles/common/functions/math/jvm_random.h"
#include "text.h"

#define SIGMOID_STEPS 1000
#define SIGMOID_LIMIT 6
#define SIGMOID_STEPS_PER_UNIT 83.0 /* SIGMOID_STEPS / SIGMOID_LIMIT / 2 in integers */
#define DECAY_INTERVAL_WORDS 10000u
#define DEPTH_MAX 128u /* a deeper Huffman tree requires counts beyond 2^64 */
#define LANES 8u

/* ---- transforms ---- */

static int32_t find_word(const struct sc_ml_lookup *m, const struct sc_native_batch *in, uint32_t element) {
    struct sc_str word;
    return sc_ml_word_at(&in->columns[0], element, &word) ? sc_ml_terms_find(&m->terms, word) : -1;
}

static struct sc_error *word_indices(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_listv words = SC_COLUMN(in, struct sc_listv, 0)[row];
        for (uint32_t i = 0; i < words.n; i++) {
            const int32_t index = find_word(c->model, in, words.off + i);
            if (index >= 0)
                SC_BUILD_PUT(c->out->child, int32_t, index);
        }
        sc_build_close(c->out);
    }
    return NULL;
}

const struct sc_native sc_ml_word_indices = {"Word2Vec.index", SC_NATIVE_SCALAR, "a", sc_ml_lookup_load, word_indices};

struct embedding {
    const struct sc_ml_lookup *vocabulary;
    const float *vectors;
};

static struct sc_error *load_embedding(struct sc_arena *a, struct sc_reader *r, const void **ret_model) {
    struct embedding *m = SC_NEW(a, struct embedding);
    const void *vocabulary;
    SC_TRY_ALLOC(m);
    SC_TRY(sc_ml_lookup_load(a, r, &vocabulary));
    m->vocabulary = vocabulary;
    m->vectors = sc_get_array_of(r, sizeof(float), (size_t)m->vocabulary->terms.n * m->vocabulary->mode);
    *ret_model = m;
    return NULL;
}

SC_SIMD static void add_floats(const float *restrict x, double *restrict sum, size_t n) {
    for (size_t i = 0; i < n; i++)
        sum[i] += x[i];
}

static struct sc_error *average_words(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct embedding *m = c->model;
    const uint32_t size = m->vocabulary->mode;
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_listv words = SC_COLUMN(in, struct sc_listv, 0)[row];
        if (!words.n) {
            sc_build_vector(c->out, &(struct sc_vector){size, 0, &(int32_t){0}, &(double){0}});
            continue;
        }
        double *sum = sc_build_vector_dense(c->out, size);
        SC_TRY_ALLOC(sum);
        memset(sum, 0, size * sizeof *sum);
        for (uint32_t i = 0; i < words.n; i++) {
            const int32_t index = find_word(m->vocabulary, in, words.off + i);
            if (index >= 0)
                add_floats(m->vectors + (size_t)index * size, sum, size);
        }
        for (uint32_t k = 0; k < size; k++)
            sum[k] *= 1.0 / words.n;
    }
    return NULL;
}

const struct sc_native sc_ml_average_words = {"Word2Vec.average", SC_NATIVE_SCALAR, "a", load_embedding, average_words};

/* ---- training ---- */

struct network {
    const struct sc_ml_skip_gram *options;
    uint32_t root;
    const uint32_t *parents;
    const float *vectors;
    float sigmoid[SIGMOID_STEPS];
};

struct trainer {
    const struct network *network;
    struct sc_jvm_random random;
    float *vectors, *gradient;
    bool *changed; /* for each node */
    double step_size;
    uint64_t n_words, n_words_at_decay;
    uint32_t next_output;
};

static struct sc_error *load_network(struct sc_arena *a, struct sc_reader *r, const void **ret_model) {
    struct network *m = SC_NEW(a, struct network);
    SC_TRY_ALLOC(m);
    *ret_model = m;
    const struct sc_ml_skip_gram *o = m->options = sc_get_array_of(r, sizeof *o, 1);
    r->failed |= !o || !o->n_words || o->n_words > INT32_MAX / 2 || (int32_t)o->window <= 0 || !o->sentence_max;
    if (r->failed || !o)
        return NULL;
    m->root = 2 * o->n_words - 2;
    m->parents = sc_get_array_of(r, sizeof(uint32_t), m->root);
    m->vectors = sc_get_array_of(r, sizeof(float), ((size_t)m->root + 1) * o->size);
    for (uint32_t i = 0; m->parents && i < m->root; i++)
        r->failed |= m->parents[i] / 2 < o->n_words || m->parents[i] / 2 > m->root;
    for (int i = 0; i < SIGMOID_STEPS; i++) {
        const double e = exp((2.0 * i / SIGMOID_STEPS - 1) * SIGMOID_LIMIT);
        m->sigmoid[i] = (float)(e / (e + 1));
    }
    return NULL;
}

static struct sc_error *begin_partition(struct sc_native_call *c) {
    const struct network *m = c->model;
    const struct sc_ml_skip_gram *o = m->options;
    const size_t bytes = ((size_t)m->root + 1) * o->size * sizeof(float);
    const uint32_t partition = o->n_partitions > 1 ? (uint32_t)sc_mix64(c->partition) : 0;
    struct trainer *t = SC_NEW(c->arena, struct trainer);
    SC_TRY_ALLOC(t);
    *t = (struct trainer){
        .network = m,
        .random = sc_xorshift_random(o->seed ^ (int32_t)((partition + 1) << 16) ^ (int32_t)(~o->iteration << 8)),
        .vectors = sc_arena_alloc(c->arena, bytes),
        .gradient = SC_NEW_N(c->arena, float, o->size),
        .changed = SC_NEW_N(c->arena, bool, (size_t)m->root + 1),
        .step_size = o->step_size,
    };
    if (!t->vectors || !t->gradient || !t->changed)
        return sc_error_no_memory();
    memcpy(t->vectors, m->vectors, bytes);
    c->state = t;
    return NULL;
}

/* Separate sums, because the compiler may not reorder one. */
static inline float dot_floats(const float *x, const float *y, size_t n) {
    float sums[LANES] = {0}, rest = 0;
    size_t i = 0;
    for (; i + LANES <= n; i += LANES)
        for (size_t k = 0; k < LANES; k++)
            sums[k] += x[i + k] * y[i + k];
    for (; i < n; i++)
        rest += x[i] * y[i];
    return (((sums[0] + sums[4]) + (sums[2] + sums[6])) + ((sums[1] + sums[5]) + (sums[3] + sums[7]))) + rest;
}

/* One step of gradient descent: `context` predicts the word at the end of `path`. The nodes of a path are distinct, so
 * all products come first and overlap in the CPU's pipeline. */
SC_SIMD static void train_pair(struct trainer *t, uint32_t context, const uint32_t *path, uint32_t depth) {
    const size_t size = t->network->options->size;
    float *restrict input = t->vectors + context * size, *restrict gradient = t->gradient;
    float products[DEPTH_MAX];
    for (uint32_t d = 0; d < depth; d++)
        products[d] = dot_floats(input, t->vectors + path[d] / 2 * size, size);
    memset(gradient, 0, size * sizeof *gradient);
    for (uint32_t d = depth; d-- > 0;) {
        if (!(fabsf(products[d]) < SIGMOID_LIMIT))
            continue;
        const float predicted = t->network->sigmoid[(int)((products[d] + SIGMOID_LIMIT) * SIGMOID_STEPS_PER_UNIT)];
        const float g = (float)(((float)(1 - path[d] % 2) - predicted) * t->step_size);
        float *restrict output = t->vectors + path[d] / 2 * size;
        for (size_t i = 0; i < size; i++) {
            gradient[i] += g * output[i];
            output[i] += g * input[i];
        }
        t->changed[path[d] / 2] = true;
    }
    for (size_t i = 0; i < size; i++)
        input[i] += gradient[i];
    t->changed[context] = true;
}

static struct sc_error *train_sentence(struct sc_native_call *c, const uint32_t *words, uint32_t n) {
    struct trainer *t = c->state;
    const struct network *m = t->network;
    const struct sc_ml_skip_gram *o = m->options;
    if (t->n_words - t->n_words_at_decay > DECAY_INTERVAL_WORDS) {
        const double done = (o->n_partitions * (double)t->n_words + o->words_before) / o->words_total;
        t->step_size = o->step_size * fmax(1 - done, 0.0001);
        t->n_words_at_decay = t->n_words;
    }
    t->n_words += n;
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t reach = o->window - (uint32_t)sc_jvm_next_below(&t->random, (int32_t)o->window);
        uint32_t path[DEPTH_MAX], depth = 0;
        SC_TRY(sc_cancel_check(c->cancel));
        for (uint32_t node = words[i]; node != m->root && depth < DEPTH_MAX; node = m->parents[node] / 2)
            path[depth++] = m->parents[node];
        for (uint32_t j = i - SC_MIN(i, reach); j < n && j <= (uint64_t)i + reach; j++)
            if (j != i)
                train_pair(t, words[j], path, depth);
    }
    return NULL;
}

static struct sc_error *train(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_ml_skip_gram *o = ((const struct network *)c->model)->options;
    if (!c->state)
        SC_TRY(begin_partition(c));
    for (uint32_t row = 0; row < in->n; row++) {
        uint32_t n;
        const uint32_t *words = sc_native_array(in, 0, row, &n);
        for (uint32_t i = 0; i < n; i++)
            if (words[i] >= o->n_words)
                return sc_native_error(c, "the word %u is not in the vocabulary", words[i]);
        for (size_t from = 0; from < n; from += o->sentence_max)
            SC_TRY(train_sentence(c, words + from, SC_MIN(n - (uint32_t)from, o->sentence_max)));
    }
    return NULL;
}

static struct sc_error *emit_changed(struct sc_native_call *c, bool *ret_more) {
    struct trainer *t = c->state;
    const uint32_t size = t->network->options->size;
    for (; t->next_output <= t->network->root && c->out[0].n < SC_BATCH_ROWS; t->next_output++) {
        if (!t->changed[t->next_output])
            continue;
        SC_BUILD_PUT(&c->out[0], int32_t, (int32_t)t->next_output);
        sc_build_array(&c->out[1], t->vectors + (size_t)t->next_output * size, size);
    }
    *ret_more = t->next_output <= t->network->root;
    return NULL;
}

const struct sc_native sc_ml_skip_gram_train = {"Word2Vec.train", SC_NATIVE_MAP, "I",
                                                load_network,     train,         emit_changed};
