/* Functions of vectors: arrays of floats. A null element makes the result null. */
#include <math.h>

#include "roles/common/expr/eval/nested.h"

/* Elements one after another; *ret is NULL when one is null. */
static struct sc_error *floats(struct sc_call *c, struct sc_items l, const float **ret) {
    const float *p = sc_vec_values(l.v);
    float *copy = SC_NEW_N(c->heap, float, l.n);
    SC_TRY_ALLOC(copy);
    *ret = copy;
    for (uint32_t i = 0; i < l.n; i++) {
        if (sc_vec_is_null(l.v, l.off + i)) {
            *ret = NULL;
            return NULL;
        }
        copy[i] = p[sc_vec_index(l.v, l.off + i)];
    }
    return NULL;
}

/* Sums as Spark's loops have them: floats, eight products added up before they join the rest. */
static float sum_products(const float *x, const float *y, uint32_t n) {
    float sum = 0;
    uint32_t i = 0;
    for (; i + 8 <= n; i += 8) {
        float eight = x[i] * y[i];
        for (uint32_t k = 1; k < 8; k++) eight += x[i + k] * y[i + k];
        sum += eight;
    }
    for (; i < n; i++) sum += x[i] * y[i];
    return sum;
}

/* For vectors whose sums overflow a float. */
static double wide_sum_products(const float *x, const float *y, uint32_t n) {
    double sum = 0;
    for (uint32_t i = 0; i < n; i++) sum += (double)x[i] * (double)y[i];
    return sum;
}

static float root(float x) { return (float)sqrt((double)x); }

static struct sc_error *distance(struct sc_call *c, const float *x, const float *y, uint32_t n, float *ret) {
    float *d = SC_NEW_N(c->heap, float, n);
    SC_TRY_ALLOC(d);
    for (uint32_t i = 0; i < n; i++) d[i] = x[i] - y[i];
    *ret = root(sum_products(d, d, n));
    if (isinf(*ret)) *ret = (float)sqrt(wide_sum_products(d, d, n));
    return NULL;
}

static float norm(const float *x, uint32_t n, double degree) {
    float sum = 0, most = 0;
    if (degree == 2) return isinf(sum = sum_products(x, x, n)) ? (float)sqrt(wide_sum_products(x, x, n)) : root(sum);
    for (uint32_t i = 0; i < n; i++) {
        float v = fabsf(x[i]);
        sum += v;
        most = fmaxf(most, v);
    }
    return isinf(degree) ? most : sum;
}

static struct sc_error *degree_at(const struct sc_call *c, uint32_t i, double *ret) {
    *ret = (double)SC_ARG(c, float, 1, i);
    if (*ret == 1 || *ret == 2 || (isinf(*ret) && *ret > 0)) return NULL;
    return sc_error_at(SC_ERR(INVALID_VECTOR_NORM, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}, {"degree", SC_F("%g", *ret)}), c->e->at);
}

static struct sc_error *k_norm(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        const float *x;
        double degree;
        SC_TRY(degree_at(c, i, &degree));
        SC_TRY(floats(c, l, &x));
        if (x)
            ((float *)c->out)[i] = norm(x, l.n, degree);
        else
            sc_call_null(c, i);
    }
    return NULL;
}

static struct sc_error *k_normalize(struct sc_call *c) { /* null when the norm is 0 */
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i);
        const float *x;
        double degree;
        SC_TRY(degree_at(c, i, &degree));
        SC_TRY(floats(c, l, &x));
        float by = x ? norm(x, l.n, degree) : 0;
        if (!x || (by == 0 && l.n)) {
            sc_call_null(c, i);
            continue;
        }
        struct sc_build *to = sc_call_open(c, i);
        const double wide = isinf(by) && degree == 2 ? sqrt(wide_sum_products(x, x, l.n)) : (double)by;
        for (uint32_t k = 0; k < l.n; k++) SC_BUILD_PUT(to, float, (float)((double)x[k] / wide));
    }
    return NULL;
}

static struct sc_error *k_pair(struct sc_call *c) { /* inner product, distance, cosine of the angle */
    SC_EACH(c, i) {
        struct sc_items l = sc_call_items(c, 0, i), r = sc_call_items(c, 1, i);
        const float *x, *y;
        if (l.n != r.n)
            return sc_error_at(SC_ERR(VECTOR_DIMENSION_MISMATCH, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}, {"leftDim", SC_F("%u", l.n)},
                                      {"rightDim", SC_F("%u", r.n)}), c->e->at);
        SC_TRY(floats(c, l, &x));
        SC_TRY(floats(c, r, &y));
        float *to = &((float *)c->out)[i];
        if (!x || !y) {
            sc_call_null(c, i);
        } else if (c->e->fn == SC_F_VECTOR_DISTANCE) {
            SC_TRY(distance(c, x, y, l.n, to));
        } else {
            *to = sum_products(x, y, l.n);
            if (c->e->fn == SC_F_VECTOR_PRODUCT) continue;
            float lengths = root(sum_products(x, x, l.n) * sum_products(y, y, l.n));
            if (!isfinite(lengths)) {
                const double wide = sqrt(wide_sum_products(x, x, l.n) * wide_sum_products(y, y, l.n));
                if (wide == 0) sc_call_null(c, i);
                else *to = (float)(wide_sum_products(x, y, l.n) / wide);
                continue;
            }
            if (lengths == 0) sc_call_null(c, i);
            else *to /= lengths;
        }
    }
    return NULL;
}

#define F(id, k) {.fn = SC_F_##id, .run = k}
static const struct sc_kernel sc_kernels_vector_table[] = {
    F(VECTOR_NORM, k_norm), F(VECTOR_NORMALIZE, k_normalize), F(VECTOR_PRODUCT, k_pair), F(VECTOR_DISTANCE, k_pair), F(VECTOR_COSINE, k_pair),
};
SC_KERNELS(sc_kernels_vector);
