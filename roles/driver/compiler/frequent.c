#include "frequent.h"

#include <math.h>

double sc_frequent_share(const struct sc_frequent *f, uint64_t key) {
    for (uint32_t i = 0; i < f->n; i++)
        if (f->v[i].key == key)
            return f->v[i].share;
    return 0;
}

/* The share of pairs that match, as a's values see it. b has so many distinct values. */
static double matches(const struct sc_frequent *a, const struct sc_frequent *b, double distinct) {
    double pairs = 0, unmatched = b->rest, others = distinct;
    for (uint32_t i = 0; i < a->n; i++) {
        const double share = sc_frequent_share(b, a->v[i].key);
        pairs += a->v[i].share * (share ? share : b->rest / fmax(distinct - b->n, 1));
        others -= share > 0;
    }
    for (uint32_t i = 0; i < b->n; i++)
        unmatched += sc_frequent_share(a, b->v[i].key) ? 0 : b->v[i].share;
    return pairs + a->rest * unmatched / fmax(others, 1);
}

double sc_frequent_join(const struct sc_frequent *a, double a_distinct, const struct sc_frequent *b,
                        double b_distinct) {
    return fmin(matches(a, b, b_distinct), matches(b, a, a_distinct));
}
