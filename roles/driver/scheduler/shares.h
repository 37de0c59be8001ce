/* How the input of a stage is divided among its tasks: adjacent splits or shuffle partitions, in shares of about equal
 * size. Results lie in the job's arena. */
#ifndef SC_SCHEDULER_SHARES_H
#define SC_SCHEDULER_SHARES_H

#include "state.h"

struct sc_share {
    uint32_t from, to;
    struct skew_piece piece;
};

struct sc_shares {
    struct sc_share *v;
    size_t n, cap;
};

struct sc_error *sc_shares_of_splits(struct sc_sched *s, struct job *j, const struct stage *st, struct sc_shares *ret);
/* Every input is divided alike, so both sides of a join meet. The inputs are complete. */
struct sc_error *sc_shares_of_partitions(struct sc_sched *s, struct job *j, const struct stage *st,
                                         struct sc_shares *ret);

#endif
