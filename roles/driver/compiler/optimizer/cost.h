/* The cost of a plan: rough processor time in nanoseconds, only for comparing plans of one query. Every rule that is
 * not always a gain makes its plan and asks here. Errors are noted as in make.h. */
#ifndef SC_OPTIMIZER_COST_H
#define SC_OPTIMIZER_COST_H

#include "properties/properties.h"

#define SC_COST_JOB 1e6

struct sc_volume {
    double rows, row_bytes; /* of the columns that are read */
};

/* Of an analyzed plan it is an upper bound, but for the subqueries in it. */
double sc_cost_of_plan(struct sc_opt *o, const struct sc_logical *plan);
/* Of computing a shared subplan in a job of its own, and keeping its rows. */
double sc_cost_of_sharing(struct sc_opt *o, const struct sc_logical *plan);
/* Of a hash table, and of a hash join that builds the cheaper one, without its inputs. */
double sc_cost_of_building(struct sc_volume built);
double sc_cost_of_join(struct sc_volume left, struct sc_volume right, struct sc_volume out);
/* Of the aggregate n if it had so many rows, and of one Expand, shuffle and sort, likewise. */
double sc_cost_of_grouping(struct sc_opt *o, const struct sc_logical *n, double rows, struct sc_volume groups);
double sc_cost_of_copying(struct sc_volume v);
double sc_cost_of_shuffling(struct sc_volume v);
double sc_cost_of_sorting(struct sc_volume v);

/* Is the gain beyond the error of the estimates, and worth having? */
bool sc_cost_is_gain(double before, double after);
/* Is it one to replace n by `candidate`? Under forced distribution (choices.h) the answer is random. */
bool sc_cost_prefers(struct sc_opt *o, const struct sc_logical *candidate, const struct sc_logical *n);

static inline const struct sc_logical *sc_cheaper(struct sc_opt *o, const struct sc_logical *candidate,
                                                  const struct sc_logical *n) {
    return candidate != n && sc_cost_prefers(o, candidate, n) ? candidate : n;
}

/* Adds what n reads of its children, given what is read of n. That anticipates column pruning. */
void sc_cost_use_inputs(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used);

#endif
