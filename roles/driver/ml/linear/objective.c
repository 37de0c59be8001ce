/* Iterative training of linear models. The solver's variables are the scaled coefficients row after row, then the
 * intercepts if they are fitted, and then the scale if the loss has one. */
#include <float.h>
#include <math.h>

#include "model.h"

struct risk {
    struct sc_ml_call *c;
    const struct sc_linear_objective *o;
    struct sc_linear *m; /* at the last point */
    size_t n_coefficients, n_intercepts, n;
    double *inverse_std;  /* 0 for a constant feature */
    const double *center; /* what is subtracted from the features; NULL: nothing */
    double *sums;
};

static bool has_scale(const struct sc_linear_objective *o) {
    return o->loss == SC_LOSS_HUBER || o->loss == SC_LOSS_WEIBULL;
}

/* Executors get a model of the features as they are, so the rows are neither copied nor made dense. */
static void unscale(const struct risk *r, const double *x) {
    const struct sc_linear_objective *o = r->o;
    struct sc_linear *m = r->m;
    const size_t d = m->n_features;
    for (size_t k = 0; k < m->n_rows; k++) {
        double *row = m->coefficients + k * d;
        for (size_t j = 0; j < d; j++)
            row[j] = x[k * d + j] * r->inverse_std[j];
        m->intercepts[k] = r->n_intercepts ? x[r->n_coefficients + k] : 0;
        if (o->loss == SC_LOSS_SQUARED && o->fit_intercept)
            m->intercepts[k] = o->training->label_mean / o->label_scale;
        if (r->center)
            m->intercepts[k] -= sc_dot(row, r->center, d);
    }
    if (has_scale(o))
        m->scale = o->loss == SC_LOSS_WEIBULL ? exp(x[r->n - 1]) : x[r->n - 1];
}

/* What turns a scaled coefficient into the one that is penalized. */
static double penalty_factor(const struct risk *r, size_t feature) {
    return r->o->standardization ? 1 : r->inverse_std[feature];
}

static struct sc_error *compute_risk(void *arg, const double *x, double *ret_value, double *gradient) {
    const struct risk *r = arg;
    const struct sc_linear_objective *o = r->o;
    const size_t d = r->m->n_features, n_sums = r->n_coefficients + r->m->n_rows + 2;
    unscale(r, x);
    struct sc_linear_model view = sc_linear_view(r->m, o->loss);
    view.h.scale = o->loss == SC_LOSS_SQUARED ? o->label_scale : r->m->scale;
    view.h.epsilon = o->epsilon;
    struct sc_buf model = {0};
    sc_linear_put(&model, &view);
    SC_TRY(sc_job_fold(r->c->p, &sc_linear_loss, &model, o->training->rows.rel, r->sums, n_sums));

    const double share = 1 / o->training->features.weight_sum;
    double penalty = 0;
    for (size_t k = 0; k < r->m->n_rows; k++) {
        const double total = r->sums[r->n_coefficients + k];
        if (r->center)
            sc_axpy(-total, r->center, r->sums + k * d, d);
        if (r->n_intercepts)
            gradient[r->n_coefficients + k] = total * share;
        for (size_t j = 0, i = k * d; j < d; j++, i++) {
            const double factor = penalty_factor(r, j), pull = o->l2 * factor * factor * x[i];
            gradient[i] = r->sums[i] * r->inverse_std[j] * share + pull;
            penalty += pull * x[i];
        }
    }
    if (has_scale(o))
        gradient[r->n - 1] = r->sums[n_sums - 2] * share;
    *ret_value = r->sums[n_sums - 1] * share + penalty / 2;
    return NULL;
}

static bool has_finite(const double *values, size_t n) {
    for (size_t i = 0; values && i < n; i++)
        if (isfinite(values[i]))
            return true;
    return false;
}

static double *scale_bounds(const struct risk *r, const double *const *given, double none) {
    const double *std = r->o->training->features.std;
    double *bounds = SC_NEW_N(r->c->p->a, double, r->n);
    for (size_t i = 0; bounds && i < r->n; i++) {
        bounds[i] = none;
        if (i < r->n_coefficients && given[0] && isfinite(given[0][i]))
            bounds[i] = given[0][i] * std[i % r->m->n_features];
        if (i >= r->n_coefficients && given[1])
            bounds[i] = given[1][i - r->n_coefficients];
    }
    return bounds;
}

static struct sc_error *constrain(const struct risk *r, struct sc_ml_problem *problem) {
    const struct sc_linear_objective *o = r->o;
    if (o->loss == SC_LOSS_HUBER || o->lower[0] || o->lower[1] || o->upper[0] || o->upper[1]) {
        double *lower = scale_bounds(r, o->lower, -INFINITY);
        SC_TRY_ALLOC(problem->lower = lower);
        SC_TRY_ALLOC(problem->upper = scale_bounds(r, o->upper, INFINITY));
        if (o->loss == SC_LOSS_HUBER)
            lower[r->n - 1] = DBL_TRUE_MIN;
    } else if (o->l1 > 0 || o->loss == SC_LOSS_HINGE) { /* OWL-QN's line search tolerates the hinge's corner */
        double *l1 = SC_NEW_N(r->c->p->a, double, r->n);
        SC_TRY_ALLOC(problem->l1 = l1);
        for (size_t i = 0; i < r->n_coefficients; i++)
            l1[i] = o->l1 * penalty_factor(r, i % r->m->n_features);
    }
    return NULL;
}

static void choose_start(const struct risk *r, const struct sc_ml_problem *problem, double *x) {
    const size_t d = r->m->n_features;
    memcpy(x + r->n_coefficients, r->m->intercepts, r->n_intercepts * sizeof *x);
    for (size_t i = 0; problem->lower && i < r->n; i++)
        x[i] = r->o->loss == SC_LOSS_HUBER ? 1 : fmin(fmax(x[i], problem->lower[i]), problem->upper[i]);
    for (size_t k = 0; r->center && k < r->n_intercepts; k++)
        for (size_t j = 0; j < d; j++)
            x[r->n_coefficients + k] += x[k * d + j] * r->inverse_std[j] * r->center[j];
}

static struct sc_error *minimize(struct sc_ml_call *c, const struct sc_linear_objective *o, struct sc_linear *m,
                                 struct sc_ml_history *ret) {
    const struct sc_ml_statistics *features = &o->training->features;
    struct risk r = {c, o, m, .n_coefficients = (size_t)m->n_rows * m->n_features};
    r.n_intercepts = o->fit_intercept && o->loss != SC_LOSS_SQUARED ? m->n_rows : 0;
    r.n = r.n_coefficients + r.n_intercepts + has_scale(o);
    /* Centering shifts the intercepts, and would shift their bounds by an amount that varies. */
    if (o->fit_intercept && !has_finite(o->lower[1], m->n_rows) && !has_finite(o->upper[1], m->n_rows))
        r.center = features->mean;
    double *x = SC_NEW_N(c->p->a, double, r.n);
    SC_TRY_ALLOC(x);
    SC_TRY_ALLOC(r.sums = SC_NEW_N(c->p->a, double, r.n_coefficients + m->n_rows + 2));
    SC_TRY_ALLOC(r.inverse_std = SC_NEW_N(c->p->a, double, m->n_features));
    for (uint32_t j = 0; j < m->n_features; j++)
        r.inverse_std[j] = features->std[j] > 0 ? 1 / features->std[j] : 0;

    struct sc_ml_problem problem = {r.n,
                                    compute_risk,
                                    &r,
                                    .max_iterations = sc_ml_int(c, "maxIter"),
                                    .tolerance = sc_ml_double(c, "tol"),
                                    .cancel = c->p->cancel};
    SC_TRY(constrain(&r, &problem));
    choose_start(&r, &problem, x);
    SC_TRY(sc_ml_minimize(c->p->a, &problem, x, ret));
    if (!isfinite(ret->values[ret->n - 1]))
        return sc_ml_failure(c, "the objective is not finite; rescale the features, labels or weights");
    unscale(&r, x);
    return NULL;
}

struct sc_error *sc_linear_minimize(struct sc_ml_call *c, const struct sc_linear_objective *o, struct sc_linear *m,
                                    struct sc_ml_history *ret) {
    const uint32_t *kept = o->training->kept_features;
    struct sc_linear *narrow = NULL;
    if (!kept)
        return minimize(c, o, m, ret);
    SC_TRY(sc_linear_new(c, c->p->a, m->n_rows, o->training->features.size, &narrow));
    memcpy(narrow->intercepts, m->intercepts, m->n_rows * sizeof *m->intercepts);
    SC_TRY(minimize(c, o, narrow, ret));
    for (size_t k = 0; k < m->n_rows; k++)
        for (size_t j = 0; j < narrow->n_features; j++)
            m->coefficients[k * m->n_features + kept[j]] = narrow->coefficients[k * narrow->n_features + j];
    memcpy(m->intercepts, narrow->intercepts, m->n_rows * sizeof *m->intercepts);
    m->scale = narrow->scale;
    return NULL;
}
