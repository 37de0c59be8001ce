/* The random draws that Spark starts Gaussian mixtures and online LDA with. */
#include <math.h>

#include "clustering.h"
#include "roles/common/functions/math/jvm_random.h"

/* Marsaglia and Tsang, 2000. */
static double next_gamma(struct sc_commons_random *g, double shape) {
    const double d = shape - 1.0 / 3, c = 1 / sqrt(9 * d);
    for (;;) {
        const double x = sc_commons_next_gaussian(g), root = 1 + c * x, v = root * root * root;
        if (root <= 0)
            continue;
        const double u = sc_commons_next_double(g);
        if (u < 1 - 0.0331 * x * x * x * x || log(u) < x * x / 2 + d * (1 - v + log(v)))
            return d * v;
    }
}

void sc_sequence_gamma(int64_t seed, double shape, size_t rows, size_t columns, double *out) {
    struct sc_jvm_random seeds = sc_java_random(seed);
    struct sc_commons_random g;
    sc_commons_seed_twister(&g, (uint64_t)sc_jvm_next_long(&seeds));
    for (size_t column = 0; column < columns; column++)
        for (size_t row = 0; row < rows; row++)
            out[row * columns + column] = next_gamma(&g, shape) / shape;
}

/* A Poisson sample that is almost surely large enough, shuffled. */
struct sc_error *sc_sequence_sample(struct sc_arena *a, int64_t seed, uint32_t n, uint32_t count, uint32_t *out) {
    const double deviations = count < 6 ? 12 : count < 16 ? 9 : 6, mean = (count + deviations * sqrt(count)) / n;
    struct sc_jvm_random random = sc_java_random(seed);
    SC_VEC(uint32_t) drawn = {0};
    while (drawn.n < count) {
        struct sc_jvm_random seeds = sc_java_random(sc_jvm_next_int(&random));
        struct sc_commons_random g;
        sc_commons_seed_well(&g, (uint64_t)sc_jvm_next_long(&seeds));
        drawn.n = 0;
        for (uint32_t i = 0; i < n; i++) {
            double time = -log(sc_commons_next_double(&g));
            while (time <= mean) {
                SC_TRY_ALLOC(sc_vec_push(a, &drawn, i));
                time -= log(sc_commons_next_double(&g));
            }
        }
    }
    for (size_t end = drawn.n; end > 0; end--) {
        const size_t chosen = (size_t)sc_jvm_next_below(&random, (int32_t)end);
        if (end <= count)
            out[end - 1] = drawn.v[chosen];
        drawn.v[chosen] = drawn.v[end - 1];
    }
    return NULL;
}
