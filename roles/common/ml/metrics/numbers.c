/* Models that are arrays of doubles. */
#include <math.h>

#include "natives.h"

struct sc_error *sc_numbers_load(struct sc_arena *a, struct sc_reader *r, const void **ret) {
    struct sc_metric_numbers *m = SC_NEW(a, struct sc_metric_numbers);
    SC_TRY_ALLOC(m);
    m->v = sc_get_array(r, sizeof(double), &m->n);
    *ret = m;
    return NULL;
}

struct sc_error *sc_numbers_load_pair(struct sc_arena *a, struct sc_reader *r, const void **ret_doubles) {
    size_t n;
    const double *v = sc_get_array(r, sizeof(double), &n);
    double *pair = SC_NEW_N(a, double, 2);
    SC_TRY_ALLOC(pair);
    memcpy(pair, v, SC_MIN(n, 2) * sizeof *v);
    *ret_doubles = pair;
    return NULL;
}

size_t sc_numbers_find(const double *v, size_t n, double x) {
    if (isnan(x))
        return n && isnan(v[n - 1]) ? n - 1 : n;
    size_t low = 0, high = n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (v[middle] < x)
            low = middle + 1;
        else
            high = middle;
    }
    return low < n && v[low] == x ? low : n;
}
