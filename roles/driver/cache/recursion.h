/* Recursive queries with large inputs: each iteration is a job, whose rows become a dataset.
 *
 * Their joins and scans thus spread as those of any query do. All other recursions stay with the Recurse operator,
 * whose iterations cost no job (compiler/physical/recurse.c). */
#ifndef SC_CACHE_RECURSION_H
#define SC_CACHE_RECURSION_H

#include "dataset.h"

/* Runs the large recursions of an optimized plan, whose datasets are bound, and replaces each by the union of its
 * iterations. The statement's result holds these, and the new plan is in its arena. Does nothing with SC_READ_AS_IS.
 * Fails as a job does, DATASET_LOST and the limits of a recursion included. */
struct sc_error *sc_run_recursions(struct sc_run *x, enum sc_read_mode mode, const struct sc_logical **plan);

#endif
