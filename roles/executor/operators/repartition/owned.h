/* Which numbered partitions belong to a task. Its rows do not tell: a Repartition has a morsel for every partition in
 * every task, and a partition may be empty. */
#ifndef SC_EXECUTOR_REPARTITION_OWNED_H
#define SC_EXECUTOR_REPARTITION_OWNED_H

#include "roles/executor/operators/operator.h"

struct sc_owned_partitions {
    uint32_t n; /* 0: the program has not stated any */
    uint64_t *bits;
};

/* For the rows of p. No two tasks of a stage own the same. *ret is in x->arena, and read-only afterwards. */
struct sc_error *sc_owned_partitions_find(struct sc_exec *x, const struct sc_plan *p, struct sc_owned_partitions *ret);

static inline bool sc_owns_partition(const struct sc_owned_partitions *owned, uint64_t partition) {
    return partition < owned->n && sc_bit(owned->bits, (uint32_t)partition);
}

#endif
