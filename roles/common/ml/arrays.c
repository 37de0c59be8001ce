/* vector_to_array and array_to_vector of pyspark.ml.functions. */
#include "arrays.h"

static struct sc_error *to_doubles(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_vector *v = &in->vectors[0][row];
        double *values = sc_build_array_slots(c->out, v->size);
        SC_TRY_ALLOC(values);
        sc_vector_expand(v, values);
    }
    return NULL;
}

static struct sc_error *to_floats(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t row = 0; row < in->n; row++) {
        const struct sc_vector *v = &in->vectors[0][row];
        float *values = sc_build_array_slots(c->out, v->size);
        SC_TRY_ALLOC(values);
        memset(values, 0, v->size * sizeof *values);
        for (uint32_t k = 0; k < v->n; k++)
            values[sc_vector_index(v, k)] = (float)v->values[k];
    }
    return NULL;
}

static struct sc_error *to_vector(struct sc_native_call *c, const struct sc_native_batch *in) {
    for (uint32_t row = 0, n; row < in->n; row++) {
        if (sc_vec_is_null(in->columns, row)) {
            sc_build_null(c->out);
            continue;
        }
        const double *values = sc_native_array(in, 0, row, &n);
        sc_build_vector(c->out, &(struct sc_vector){n, n, NULL, values});
    }
    return NULL;
}

const struct sc_native sc_native_doubles_to_vector = {"array_to_vector", SC_NATIVE_SCALAR, "D?", .push = to_vector};
const struct sc_native sc_native_vector_to_doubles = {"vector_to_array", SC_NATIVE_SCALAR, "v", .push = to_doubles,
                                                      .is_not_nullable = true};
const struct sc_native sc_native_vector_to_floats = {"vector_to_array(float32)", SC_NATIVE_SCALAR, "v",
                                                     .push = to_floats, .is_not_nullable = true};
