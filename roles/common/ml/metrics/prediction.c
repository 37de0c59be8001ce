/* From a classifier's raw prediction to its probabilities and its class. */
#include <math.h>

#include "natives.h"

/* Each of these converts n values in place. False: they have no probabilities. */
typedef bool convert_fn(const double *model, double *v, uint32_t n);

static bool normalize(const double *model, double *v, uint32_t n) {
    (void)model;
    double sum = 0;
    for (uint32_t k = 0; k < n; k++)
        sum += v[k];
    for (uint32_t k = 0; k < n; k++)
        v[k] /= sum;
    return sum != 0;
}

static bool softmax(const double *model, double *v, uint32_t n) {
    double greatest = -INFINITY;
    for (uint32_t k = 0; k < n; k++)
        greatest = v[k] > greatest ? v[k] : greatest;
    for (uint32_t k = 0; k < n; k++)
        v[k] = v[k] == greatest ? 1 : exp(v[k] - greatest); /* the greatest may be infinite */
    return normalize(model, v, n);
}

static bool logistic(const double *model, double *v, uint32_t n) {
    if (n != 2)
        return false;
    double margin = model[0] * v[1], odds = exp(-fabs(margin));
    v[margin > 0] = 1 / (1 + odds);
    v[!(margin > 0)] = odds / (1 + odds);
    return true;
}

static struct sc_error *convert(struct sc_native_call *c, const struct sc_native_batch *in, convert_fn *f) {
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_vector *raw = &in->vectors[0][i];
        double *out = sc_build_vector_dense(c->out, raw->size);
        SC_TRY_ALLOC(out);
        sc_vector_expand(raw, out);
        if (!f(c->model, out, raw->size))
            return sc_native_error(c, "a raw prediction is zero for all classes, so it has no probabilities");
    }
    return NULL;
}

static struct sc_error *push_softmax(struct sc_native_call *c, const struct sc_native_batch *in) {
    return convert(c, in, softmax);
}

static struct sc_error *push_normalized(struct sc_native_call *c, const struct sc_native_batch *in) {
    return convert(c, in, normalize);
}

static struct sc_error *push_logistic(struct sc_native_call *c, const struct sc_native_batch *in) {
    return convert(c, in, logistic);
}

static struct sc_error *push_best_class(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_metric_numbers *thresholds = c->model;
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_vector *v = &in->vectors[0][i];
        if (thresholds->n)
            SC_TRY(sc_native_check_size(c, v, (uint32_t)thresholds->n));
        uint32_t best = 0;
        double greatest = -INFINITY;
        for (uint32_t k = 0; k < v->size; k++) {
            double x = v->indices ? sc_vector_at(v, k) : v->values[k];
            if (thresholds->n)
                x /= thresholds->v[k];
            if (x > greatest) {
                greatest = x;
                best = k;
            }
        }
        SC_BUILD_PUT(c->out, double, best);
    }
    return NULL;
}

const struct sc_native sc_native_softmax = {"Classifier.softmax", SC_NATIVE_SCALAR, "v", NULL, push_softmax};
const struct sc_native sc_native_normalized = {"Classifier.normalize", SC_NATIVE_SCALAR, "v", NULL, push_normalized};
const struct sc_native sc_native_logistic = {"Classifier.logistic", SC_NATIVE_SCALAR, "v", sc_numbers_load_pair,
                                             push_logistic};
const struct sc_native sc_native_best_class = {"Classifier.predict", SC_NATIVE_SCALAR, "v", sc_numbers_load,
                                               push_best_class};
