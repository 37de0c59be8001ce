/* Rewrites of Java and Scala calls, just before calls get their operators. Errors are noted as in make.h. */
#ifndef SC_OPTIMIZER_JAVA_H
#define SC_OPTIMIZER_JAVA_H

#include "make.h"

/* A call in the lambda of transform, filter, exists or forall becomes one call for the whole array, whose results the
 * lambda reads. It is a sc_expr_rule. Calls in other lambdas stay. */
const struct sc_expr *sc_opt_lift_java_calls(struct sc_opt *o, const struct sc_expr *e, void *unused);

/* Is `call` one for a whole array, and `condition` one inside the lambda that it came from? Each element has then been
 * tested already. */
bool sc_opt_is_tested_by_element(const struct sc_expr *call, const struct sc_expr *condition);

/* An Aggregator gets the list of its group's rows. If the projection `n` computes it from an aggregation just below, a
 * call before that reduces the rows that a batch has of one group to a buffer, so that the list is short. */
const struct sc_logical *sc_opt_combine_java_rows(struct sc_opt *o, const struct sc_logical *n);

#endif
