/* Before and after the aggregate of the Summarizer. */
#include <math.h>

#include "natives.h"
#include "roles/common/functions/aggregate/agg_vectors.h"

static struct sc_error *push_row(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t i = 0; i < in->n; i++) {
        const struct sc_vector *v = &in->vectors[0][i];
        const struct sc_summarized_row row = {SC_COLUMN(in, double, 1)[i], v->size, v->n};
        if (!(row.weight >= 0) || isinf(row.weight))
            return sc_native_error(c, "a weight is %g, but must be finite and not negative", row.weight);
        if (v->size > SC_SUMMARIZED_SIZE_MAX)
            return sc_native_error(c, "a vector has the size %u; the limit is %u", v->size, SC_SUMMARIZED_SIZE_MAX);
        if (row.weight == 0) {
            sc_build_null(c->out);
            continue;
        }
        const size_t values = v->n * sizeof *v->values, indices = v->n < v->size ? v->n * sizeof *v->indices : 0;
        char *bytes = sc_arena_alloc(c->batch_arena, sizeof row + values + indices);
        SC_TRY_ALLOC(bytes);
        memcpy(bytes, &row, sizeof row);
        memcpy(bytes + sizeof row, v->values, values);
        if (indices)
            memcpy(bytes + sizeof row + values, v->indices, indices);
        sc_build_str(c->out, (struct sc_str){bytes, sizeof row + values + indices});
    }
    return NULL;
}

static double variance(const struct sc_vector_summary *all, const struct sc_element_summary *e) {
    const double zeros = e->count < all->count ? all->weight - e->weight : 0;
    const double denominator = all->weight - all->weight_squares / all->weight;
    const double deviations = e->deviations + e->mean * zeros * e->mean * e->weight / all->weight;
    return all->count < 2 || denominator <= 0 || deviations < 0 ? 0 : deviations / denominator;
}

static double metric_of(enum sc_summarizer_metric metric, const struct sc_vector_summary *all,
                        const struct sc_element_summary *e) {
    const bool has_zeros = e->count < all->count;
    switch (metric) {
    case SC_SUMMARIZER_MEAN:
        return e->mean * (e->weight / all->weight);
    case SC_SUMMARIZER_SUM:
        return e->mean * e->weight;
    case SC_SUMMARIZER_VARIANCE:
        return variance(all, e);
    case SC_SUMMARIZER_STD:
        return sqrt(variance(all, e));
    case SC_SUMMARIZER_NONZEROS:
        return e->count;
    case SC_SUMMARIZER_MAX:
        return has_zeros && e->max < 0 ? 0 : e->max;
    case SC_SUMMARIZER_MIN:
        return has_zeros && e->min > 0 ? 0 : e->min;
    case SC_SUMMARIZER_NORM_L2:
        return sqrt(e->deviations + e->weight * e->mean * e->mean);
    default:
        return e->norm_l1;
    }
}

static struct sc_error *put_metric(struct sc_native_call *c, enum sc_summarizer_metric metric,
                                   const struct sc_vector_summary *all, struct sc_build *to) {
    if (metric == SC_SUMMARIZER_COUNT) {
        SC_BUILD_PUT(to, int64_t, (int64_t)all->count);
        return NULL;
    }
    if (all->count == 0)
        return sc_native_error(c, "a group has no rows of positive weight");
    double *values = sc_build_vector_dense(to, (uint32_t)all->size);
    SC_TRY_ALLOC(values);
    for (uint32_t j = 0; j < (uint32_t)all->size; j++)
        values[j] = metric_of(metric, all, &all->elements[j]);
    return NULL;
}

static struct sc_error *push_metrics(struct sc_native_call *c, const struct sc_native_batch *in) {
    const struct sc_metric_numbers *metrics = c->model;
    for (uint32_t i = 0; i < in->n; i++) {
        uint32_t n;
        const struct sc_vector_summary *all = sc_native_array(in, 0, i, &n);
        const size_t bytes = n * sizeof(double);
        if (bytes < sizeof *all || all->size * sizeof all->elements[0] != (double)(bytes - sizeof *all) ||
            metrics->n != c->out->n_child)
            return sc_native_error(c, "the input is not a summary");
        for (size_t k = 0; k < metrics->n; k++)
            SC_TRY(put_metric(c, (enum sc_summarizer_metric)metrics->v[k], all, &c->out->child[k]));
        sc_build_close(c->out);
    }
    return NULL;
}

const struct sc_native sc_native_summarizer_row = {"Summarizer.row", SC_NATIVE_SCALAR, "vd", NULL, push_row};
const struct sc_native sc_native_summarizer_metrics = {"Summarizer.metrics", SC_NATIVE_SCALAR, "D", sc_numbers_load,
                                                       push_metrics};
