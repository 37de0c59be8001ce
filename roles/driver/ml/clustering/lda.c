/* Training LDA: online variational Bayes gives a local model, and EM a distributed one. */
#include "lda.h"

#include <math.h>

#include "roles/common/linalg/distributions.h"

#define SEQUENTIAL_DOCUMENTS_MAX 16u /* EM starts as Spark does on one partition */

struct training {
    struct sc_ml_call *c;
    struct sc_lda *model;
    const struct sc_ast_rel *corpus;
    double n_documents;
    struct sc_topics topics;
    double *terms, *sums;
    size_t n_values; /* of lambda */
    struct sc_dataframe *documents;
};

static struct sc_error *read_priors(struct sc_ml_call *c, bool is_em, struct sc_lda *m) {
    const double least = is_em ? 1 : 0;
    uint32_t n = 0;
    const double *given = sc_ml_is_set(c, "docConcentration") ? sc_ml_doubles(c, "docConcentration", &n) : NULL;
    if (given && n != 1 && n != m->k)
        return sc_ml_param_error(c, "docConcentration", "it must have 1 or k elements");
    for (uint32_t j = 0; j < m->k; j++) {
        m->alpha[j] = given ? given[j % n] : is_em ? 50.0 / m->k + 1 : 1.0 / m->k;
        if (!isfinite(m->alpha[j]) || m->alpha[j] < least || (is_em && m->alpha[j] == least))
            return sc_ml_param_error(c, "docConcentration", "it must be above 1 for em, and at least 0 for online");
        if (is_em && m->alpha[j] != m->alpha[0])
            return sc_ml_param_error(c, "docConcentration", "the em optimizer requires equal elements");
    }
    m->eta = sc_ml_is_set(c, "topicConcentration") ? sc_ml_double(c, "topicConcentration") : is_em ? 1.1 : 1.0 / m->k;
    if (!isfinite(m->eta) || m->eta < least || (is_em && m->eta == least))
        return sc_ml_param_error(c, "topicConcentration", "it must be above 1 for em, and at least 0 for online");
    return NULL;
}

/* A damped Newton step (Minka, 2000), unless it would leave the domain. Overwrites the sums of E[log theta]. */
static void update_alpha(struct sc_lda *m, double *log_theta, double n_documents, double rate) {
    double *step = log_theta, total = 0, numerator = 0;
    for (uint32_t j = 0; j < m->k; j++)
        total += m->alpha[j];
    double denominator = 1 / sc_trigamma(total);
    for (uint32_t j = 0; j < m->k; j++) {
        step[j] = log_theta[j] / n_documents - sc_digamma(m->alpha[j]) + sc_digamma(total);
        numerator -= step[j] / sc_trigamma(m->alpha[j]);
        denominator -= 1 / sc_trigamma(m->alpha[j]);
    }
    for (uint32_t j = 0; j < m->k; j++) {
        step[j] = (step[j] - numerator / denominator) / sc_trigamma(m->alpha[j]);
        if (!(m->alpha[j] + rate * step[j] > 0 && step[j] < INFINITY))
            return;
    }
    sc_axpy(rate, step, m->alpha, m->k);
}

static struct sc_error *train_online(struct training *t) {
    struct sc_ml_call *c = t->c;
    struct sc_lda *m = t->model;
    const uint64_t seed = t->topics.seed;
    t->topics.fraction = sc_ml_double(c, "subsamplingRate");
    t->topics.terms = t->terms;
    sc_sequence_gamma((int64_t)seed, SC_LDA_GAMMA_SHAPE, m->n_terms, m->k, m->lambda);
    for (int64_t iteration = 1; iteration <= sc_ml_int(c, "maxIter"); iteration++) {
        struct sc_buf bytes = {0};
        sc_lda_sum_topics(m);
        sc_lda_expect_terms(m, t->terms, NULL);
        t->topics.seed = sc_mix64(seed) + (uint64_t)iteration;
        sc_topics_put(&bytes, &t->topics);
        SC_TRY(sc_job_fold(c->p, &sc_topics_online_step, &bytes, t->corpus, t->sums, t->n_values + m->k + 1));
        const double n_sampled = t->sums[t->n_values + m->k];
        if (n_sampled == 0)
            continue;
        const double rate =
            pow(sc_ml_double(c, "learningOffset") + (double)iteration, -sc_ml_double(c, "learningDecay"));
        const double scale = t->n_documents / ceil(t->topics.fraction * t->n_documents);
        for (size_t i = 0; i < t->n_values; i++)
            m->lambda[i] += rate * (t->sums[i] * scale + m->eta - m->lambda[i]);
        if (sc_ml_bool(c, "optimizeDocConcentration"))
            update_alpha(m, t->sums + t->n_values, n_sampled, rate);
    }
    return NULL;
}

/* Without documents so far, it assigns the tokens at random. */
static struct sc_error *iterate_em(struct training *t, struct sc_df_planner *p) {
    struct sc_lda *m = t->model;
    struct sc_plan_input in = {t->corpus};
    struct sc_buf for_terms = {0}, for_documents = {0};
    t->topics.terms = t->documents ? t->terms : NULL;
    if (t->documents) {
        SC_TRY(sc_plan_use(p, t->documents, &in));
        sc_lda_sum_topics(m);
        sc_lda_smooth_terms(m, t->terms);
    }
    sc_topics_put(&for_terms, &t->topics);
    SC_TRY(sc_job_fold(p, &sc_topics_em_step, &for_terms, in.rel, t->sums, t->n_values + m->k + 1));
    memcpy(m->lambda, t->sums, t->n_values * sizeof *m->lambda);
    sc_topics_put(&for_documents, &t->topics);
    return sc_clustering_advance(p, sc_job_map(p, &sc_topics_em_document, &for_documents, in.rel, SC_LDA_DOCUMENTS),
                                 &t->documents);
}

static struct sc_error *run_em(void *arg) {
    struct training *t = arg;
    struct sc_error *e = NULL;
    sc_shared_unref(t->documents);
    t->documents = NULL;
    for (int64_t iteration = 0; !e && iteration <= sc_ml_int(t->c, "maxIter"); iteration++) {
        struct sc_df_planner inner;
        sc_job_scope(t->c->p, &inner);
        e = iterate_em(t, &inner);
        sc_planner_end(&inner);
    }
    return e;
}

static struct sc_error *train_em(struct training *t, struct sc_ml_object *model) {
    t->topics.is_sequential = t->n_documents <= SEQUENTIAL_DOCUMENTS_MAX;
    const char *sql = t->topics.is_sequential ? "SELECT /*+ COALESCE(1) */ features, features AS counts FROM t0"
                                              : "SELECT features, features AS counts FROM t0";
    t->corpus = SC_QUERY(t->c->p, sql, t->corpus);
    model->cls = &sc_ml_distributed_lda_model;
    struct sc_error *e = sc_clustering_restarting(run_em, t);
    if (!e)
        e = sc_ml_keep(model, t->documents);
    t->model->documents = e ? NULL : t->documents;
    sc_shared_unref(t->documents);
    return e;
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    const bool is_em = strcmp(sc_ml_string(c, "optimizer"), "em") == 0;
    struct sc_ml_training set;
    SC_TRY(sc_ml_training(c, data, SC_ML_UNLABELED, NULL, 0, &set));
    for (uint32_t i = 0; i < set.features.size; i++)
        if (set.features.min[i] < 0)
            return sc_ml_data_error(c, "term %" PRIu32 " has the negative count %g", i, set.features.min[i]);
    SC_TRY(sc_lda_new(c, model, (uint32_t)sc_ml_int(c, "k"), set.features.size));
    struct sc_lda *m = model->state;
    SC_TRY(read_priors(c, is_em, m));
    struct training t = {c,
                         m,
                         SC_QUERY(c->p, "SELECT features FROM t0", set.rows.rel),
                         (double)set.features.count,
                         {m->k, m->n_terms, (uint64_t)sc_ml_int(c, "seed"), .alpha = m->alpha},
                         .n_values = (size_t)m->k * m->n_terms};
    SC_TRY_ALLOC(t.terms = SC_NEW_N(c->p->a, double, t.n_values + m->k));
    SC_TRY_ALLOC(t.sums = SC_NEW_N(c->p->a, double, t.n_values + m->k + 1));
    SC_TRY(is_em ? train_em(&t, model) : train_online(&t));
    return sc_lda_publish(c, model);
}

const struct sc_ml_class sc_ml_lda = {"clustering.LDA", &sc_ml_local_lda_model, fit};
