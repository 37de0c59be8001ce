/* Sums of vectors by group, and the silhouette, for which they yield a point's mean distance to a whole cluster. */
#include <math.h>

#include "natives.h"

struct model {
    struct sc_metric_groups shape;
    size_t n_groups, stride;
    const double *keys, *sums;
};

static struct sc_error *load(struct sc_arena *a, struct sc_reader *r, const void **ret, bool has_sums) {
    struct model *m = SC_NEW(a, struct model);
    SC_TRY_ALLOC(m);
    const struct sc_metric_groups *shape = sc_get_array_of(r, sizeof *shape, 1);
    if (shape)
        m->shape = *shape;
    m->stride = (size_t)m->shape.size + SC_GROUP_VECTOR;
    m->keys = sc_get_array(r, sizeof(double), &m->n_groups);
    m->sums = sc_get_array_of(r, sizeof(double), has_sums ? m->n_groups * m->stride : 0);
    *ret = m;
    return NULL;
}

static struct sc_error *load_keys(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    return load(a, r, ret, false);
}

static struct sc_error *load_sums(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    return load(a, r, ret, true);
}

struct point {
    const struct sc_vector *v;
    size_t group;
    double weight, scale, squared_norm; /* the norm is that of the scaled vector */
};

static struct sc_error *read_point(const struct sc_native_call *c, const struct sc_native_batch *in, uint32_t row,
                                   struct point *ret) {
    const struct model *m = c->model;
    const struct sc_vector *v = &in->vectors[0][row];
    *ret = (struct point){v, sc_numbers_find(m->keys, m->n_groups, SC_COLUMN(in, double, 1)[row]),
                          SC_COLUMN(in, double, 2)[row], 1, sc_dot(v->values, v->values, v->n)};
    SC_TRY(sc_native_check_size(c, v, m->shape.size));
    if (ret->group == m->n_groups)
        return sc_native_error(c, "the input has changed while it was read");
    if (!m->shape.normalizes)
        return NULL;
    if (ret->squared_norm == 0)
        return sc_native_error(c, "the cosine distance is not defined for a vector of zeros");
    ret->scale = 1 / sqrt(ret->squared_norm);
    ret->squared_norm = 1;
    return NULL;
}

static struct sc_error *push_sums(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct model *m = c->model;
    for (uint32_t i = 0; i < in->n; i++) {
        struct point x;
        SC_TRY(read_point(c, in, i, &x));
        double *sums = c->sums + x.group * m->stride;
        sums[SC_GROUP_WEIGHT] += x.weight;
        sums[SC_GROUP_SQUARED_NORM] += x.weight * x.squared_norm;
        sc_vector_axpy(x.weight * x.scale, x.v, sums + SC_GROUP_VECTOR);
    }
    return NULL;
}

static size_t sums_size(const void *model) {
    const struct model *m = model;
    return m->n_groups * m->stride;
}

/* Between unit vectors, the squared distance is twice the cosine distance; the factor cancels in the silhouette. */
static double mean_distance(const struct point *x, const double *sums) {
    double product = x->scale * sc_vector_dot(x->v, sums + SC_GROUP_VECTOR);
    return x->squared_norm + (sums[SC_GROUP_SQUARED_NORM] - 2 * product) / sums[SC_GROUP_WEIGHT];
}

static double silhouette(const struct model *m, const struct point *x) {
    const double *own = m->sums + x->group * m->stride;
    if (own[SC_GROUP_WEIGHT] == x->weight)
        return 0;
    double inside = mean_distance(x, own) * own[SC_GROUP_WEIGHT] / (own[SC_GROUP_WEIGHT] - x->weight);
    double nearest = INFINITY;
    for (size_t g = 0; g < m->n_groups; g++)
        if (g != x->group)
            nearest = fmin(nearest, mean_distance(x, m->sums + g * m->stride));
    return inside == nearest ? 0 : inside < nearest ? 1 - inside / nearest : nearest / inside - 1;
}

static struct sc_error *push_silhouette(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t i = 0; i < in->n; i++) {
        struct point x;
        SC_TRY(sc_cancel_check(c->cancel));
        SC_TRY(read_point(c, in, i, &x));
        c->sums[0] += x.weight * silhouette(c->model, &x);
        c->sums[1] += x.weight;
    }
    return NULL;
}

static size_t silhouette_size(const void *model) {
    (void)model;
    return 2;
}

const struct sc_native sc_native_group_sums = {"Statistics.sumByGroup", SC_NATIVE_FOLD, "vdd", load_keys, push_sums,
                                               .fold_size = sums_size};
const struct sc_native sc_native_silhouette = {
    "ClusteringEvaluator.silhouette", SC_NATIVE_FOLD, "vdd", load_sums, push_silhouette, .fold_size = silhouette_size};
