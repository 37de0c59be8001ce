/* Latent Dirichlet allocation, document by document: variational inference (Hoffman, Blei and Bach, 2010) and
 * maximum a posteriori EM (Asuncion et al., 2009). Both divide a term's tokens among the topics in proportion to the
 * term's weight in a topic times the topic's weight in the document, theta. */
#include <math.h>

#include "clustering.h"
#include "roles/common/linalg/distributions.h"
#include "roles/common/functions/math/jvm_random.h"

#define INFERENCE_TOLERANCE 1e-3 /* the mean change of gamma */
#define INFERENCE_ITERATIONS_MAX 5000u
#define TINY 1e-100

struct document {
    double *gamma, *log_theta, *theta, *counts; /* k each */
    struct sc_jvm_random random;
};

void sc_topics_put(struct sc_buf *b, const struct sc_topics *m) {
    sc_put_u32(b, m->k);
    sc_put_u32(b, m->n_terms);
    sc_put_u64(b, m->seed);
    sc_put_f64(b, m->fraction);
    sc_put_u8(b, m->is_sequential);
    sc_put_array(b, m->alpha, m->k, sizeof(double));
    sc_put_array(b, m->terms, m->terms ? (size_t)m->k * m->n_terms : 0, sizeof(double));
}

static struct sc_error *load_em(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    struct sc_topics *m = SC_NEW(a, struct sc_topics);
    size_t n;
    SC_TRY_ALLOC(*ret = m);
    m->k = sc_get_u32(r);
    m->n_terms = sc_get_u32(r);
    m->seed = sc_get_u64(r);
    m->fraction = sc_get_f64(r);
    m->is_sequential = sc_get_u8(r);
    m->alpha = sc_get_array_of(r, sizeof(double), m->k);
    const double *terms = sc_get_array(r, sizeof(double), &n);
    m->terms = n ? terms : NULL;
    r->failed |= !m->k || (n && n != (size_t)m->k * m->n_terms);
    return NULL;
}

static struct sc_error *load(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    SC_TRY(load_em(a, r, ret));
    r->failed |= !((const struct sc_topics *)*ret)->terms;
    return NULL;
}

static double sum_of(const double *x, size_t n) {
    double sum = 0;
    for (size_t i = 0; i < n; i++)
        sum += x[i];
    return sum;
}

void sc_dirichlet_expectation(const double *alpha, uint32_t n, double *out) {
    const double total = sc_digamma(sum_of(alpha, n));
    for (uint32_t i = 0; i < n; i++)
        out[i] = sc_digamma(SC_MAX(alpha[i], TINY)) - total;
}

/* Checks a document, and makes c->state. */
static struct sc_error *begin(struct sc_native_call *c, const struct sc_vector *v) {
    const struct sc_topics *m = c->model;
    SC_TRY(sc_cancel_check(c->cancel));
    SC_TRY(sc_native_check_size(c, v, m->n_terms));
    for (uint32_t i = 0; i < v->n; i++)
        if (!(v->values[i] >= 0 && v->values[i] < INFINITY))
            return sc_native_error(c, "a term count is %g, but must be finite and not negative", v->values[i]);
    if (c->state)
        return NULL;
    struct document *d = SC_NEW(c->arena, struct document);
    SC_TRY_ALLOC(d);
    SC_TRY_ALLOC(d->gamma = SC_NEW_N(c->arena, double, 4 * (size_t)m->k));
    d->log_theta = d->gamma + m->k;
    d->theta = d->log_theta + m->k;
    d->counts = d->theta + m->k;
    d->random = sc_java_random((int64_t)m->seed);
    c->state = d;
    return NULL;
}

/* Sets d->counts to the tokens in each topic. Unless term_counts is NULL, adds to it and returns the log-likelihood. */
SC_SIMD static double divide_tokens(const struct sc_topics *m, const struct sc_vector *v, struct document *d,
                                    double *restrict term_counts) {
    const size_t k = m->k;
    const double *restrict theta = d->theta;
    double *restrict counts = d->counts, log_likelihood = 0;
    memset(counts, 0, k * sizeof *counts);
    for (uint32_t i = 0; i < v->n; i++) {
        if (v->values[i] == 0)
            continue;
        const size_t row = sc_vector_index(v, i) * k;
        const double *term = m->terms + row;
        const double norm = sc_dot(term, theta, k) + TINY, factor = v->values[i] / norm;
        for (size_t j = 0; j < k; j++)
            counts[j] += factor * term[j] * theta[j];
        if (!term_counts)
            continue;
        for (size_t j = 0; j < k; j++)
            term_counts[row + j] += factor * term[j] * theta[j];
        log_likelihood += v->values[i] * log(norm);
    }
    return log_likelihood;
}

/* Finds gamma, and theta as exp(E[log theta]). */
static void infer(const struct sc_topics *m, const struct sc_vector *v, struct document *d) {
    for (uint32_t j = 0; j < m->k; j++)
        d->gamma[j] = d->theta[j] = 1;
    double change = INFINITY;
    for (uint32_t i = 0; i < INFERENCE_ITERATIONS_MAX && change > INFERENCE_TOLERANCE * m->k; i++) {
        divide_tokens(m, v, d, NULL);
        change = 0;
        for (uint32_t j = 0; j < m->k; j++) {
            change += fabs(d->counts[j] + m->alpha[j] - d->gamma[j]);
            d->gamma[j] = d->counts[j] + m->alpha[j];
        }
        sc_dirichlet_expectation(d->gamma, m->k, d->log_theta);
        for (uint32_t j = 0; j < m->k; j++)
            d->theta[j] = exp(d->log_theta[j]);
    }
}

static bool is_empty(const struct sc_vector *v) {
    return sum_of(v->values, v->n) == 0;
}

static struct sc_error *distribution(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_topics *m = c->model;
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_vector *v = &in->vectors[0][row];
        SC_TRY(begin(c, v));
        struct document *d = c->state;
        double *out = sc_build_vector_dense(c->out, m->k);
        SC_TRY_ALLOC(out);
        memset(out, 0, m->k * sizeof *out);
        if (is_empty(v))
            continue;
        infer(m, v, d);
        sc_axpy(1 / sum_of(d->gamma, m->k), d->gamma, out, m->k);
    }
    return NULL;
}

static size_t fold_size(const void *model) {
    const struct sc_topics *m = model;
    return (size_t)m->k * m->n_terms + m->k + 1;
}

static struct sc_error *online_step(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_topics *m = c->model;
    double *rest = c->sums + (size_t)m->k * m->n_terms;
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_vector *v = &in->vectors[0][row];
        if (sc_row_uniform(v, m->seed) >= m->fraction)
            continue;
        SC_TRY(begin(c, v));
        if (is_empty(v))
            continue;
        struct document *d = c->state;
        infer(m, v, d);
        divide_tokens(m, v, d, c->sums);
        sc_axpy(1, d->log_theta, rest, m->k);
        rest[m->k]++;
    }
    return NULL;
}

static struct sc_error *bound(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_topics *m = c->model;
    double *total = c->sums + (size_t)m->k * m->n_terms;
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_vector *v = &in->vectors[0][row];
        SC_TRY(begin(c, v));
        if (is_empty(v))
            continue;
        struct document *d = c->state;
        infer(m, v, d);
        *total += divide_tokens(m, v, d, c->sums);
        *total += sc_log_gamma(sum_of(m->alpha, m->k)) - sc_log_gamma(sum_of(d->gamma, m->k));
        for (uint32_t j = 0; j < m->k; j++)
            *total +=
                (m->alpha[j] - d->gamma[j]) * d->log_theta[j] + sc_log_gamma(d->gamma[j]) - sc_log_gamma(m->alpha[j]);
    }
    return NULL;
}

static void divide_at_random(const struct sc_topics *m, const struct sc_vector *v, struct document *d,
                             double *term_counts) {
    if (!m->is_sequential)
        d->random = sc_java_random((int64_t)sc_row_hash(v, m->seed));
    memset(d->counts, 0, m->k * sizeof *d->counts);
    for (uint32_t i = 0; i < v->n; i++) {
        if (v->values[i] == 0)
            continue;
        for (uint32_t j = 0; j < m->k; j++)
            d->theta[j] = sc_jvm_next_double(&d->random);
        const double factor = v->values[i] / (sum_of(d->theta, m->k) + TINY);
        sc_axpy(factor, d->theta, d->counts, m->k);
        if (term_counts)
            sc_axpy(factor, d->theta, term_counts + (size_t)sc_vector_index(v, i) * m->k, m->k);
    }
}

/* Sets the next counts of a row in c->state, and adds to `sums` unless that is NULL. */
static struct sc_error *em_row(struct sc_native_call *c, const struct sc_native_batch *in, uint32_t row, double *sums) {
    const struct sc_topics *m = c->model;
    const struct sc_vector *v = &in->vectors[0][row], *counts = &in->vectors[1][row];
    SC_TRY(begin(c, v));
    struct document *d = c->state;
    if (!m->terms) {
        divide_at_random(m, v, d, sums);
        return NULL;
    }
    SC_TRY(sc_native_check_size(c, counts, m->k));
    sc_vector_expand(counts, d->theta);
    for (uint32_t j = 0; j < m->k; j++)
        d->theta[j] += m->alpha[j] - 1;
    const double total = sum_of(d->theta, m->k);
    for (uint32_t j = 0; j < m->k; j++)
        d->theta[j] /= total;
    const double log_likelihood = divide_tokens(m, v, d, sums);
    if (!sums || is_empty(v))
        return NULL;
    double *rest = sums + (size_t)m->k * m->n_terms;
    rest[0] += log_likelihood;
    for (uint32_t j = 0; j < m->k; j++)
        rest[1] += log(d->theta[j]);
    return NULL;
}

static struct sc_error *em_document(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_topics *m = c->model;
    for (uint32_t row = 0; row < in->n; row++) {
        SC_TRY(em_row(c, in, row, NULL));
        const struct sc_vector counts = sc_vector_dense(((struct document *)c->state)->counts, m->k);
        sc_build_vector(&c->out[0], &in->vectors[0][row]);
        sc_build_vector(&c->out[1], &counts);
    }
    return NULL;
}

static struct sc_error *em_step(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t row = 0; row < in->n; row++)
        SC_TRY(em_row(c, in, row, c->sums));
    return NULL;
}

const struct sc_native sc_topics_distribution = {"LDA.distribution", SC_NATIVE_SCALAR, "v", load, distribution};
const struct sc_native sc_topics_online_step = {"LDA.onlineStep", SC_NATIVE_FOLD,        "v", load,
                                                online_step,      .fold_size = fold_size};
const struct sc_native sc_topics_bound = {"LDA.bound", SC_NATIVE_FOLD, "v", load, bound, .fold_size = fold_size};
const struct sc_native sc_topics_em_document = {"LDA.emDocument", SC_NATIVE_MAP, "vv", load_em, em_document};
const struct sc_native sc_topics_em_step = {"LDA.emStep", SC_NATIVE_FOLD, "vv",
                                            load_em,      em_step,        .fold_size = fold_size};
