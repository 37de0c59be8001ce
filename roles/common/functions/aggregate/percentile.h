/* What an exact percentile makes of its sorted values, for those who keep them in another way than its state. Pure. */
#ifndef SC_FUNCTIONS_AGGREGATE_PERCENTILE_H
#define SC_FUNCTIONS_AGGREGATE_PERCENTILE_H

#include "roles/common/expr/expr.h"

/* percentile_cont(share) WITHIN GROUP (ORDER BY value) has its arguments the other way round. */
static inline bool sc_percentile_is_within(const struct sc_expr *agg) {
    return agg->fn == SC_F_PERCENTILE_CONT || agg->fn == SC_F_PERCENTILE_DISC;
}
/* NULL unless it is one exact percentile of doubles, each of which counts once. */
const struct sc_value *sc_percentile_share(const struct sc_expr *agg);

/* Integers in the order of the values, and back. */
int64_t sc_percentile_key(double value);
double sc_percentile_value(int64_t key);

struct sc_percentile {
    double place;
    uint64_t rank; /* of the value that it takes, in ascending order */
    bool has_next; /* and it takes the following one too */
};
struct sc_percentile sc_percentile_locate(const struct sc_expr *agg, uint64_t n, double share); /* n > 0 */
double sc_percentile_between(const struct sc_expr *agg, struct sc_percentile p, double less, double more);

#endif
