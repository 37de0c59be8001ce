/* DataFrames that outlive the request or the iteration that made them.
 *
 * What sc_plan_analyze returns normally borrows from the planner. After sc_plan_own_trees it holds all that it needs:
 * the memory of the planner's trees, and the DataFrames that it reads. Threading is the planner's. */
#ifndef SC_PLANNER_KEEP_H
#define SC_PLANNER_KEEP_H

#include "step.h"

/* Points p->a to counted memory, until the current relation is built or the planner ends. p may use the trees and
 * DataFrames of `outer`, which may be NULL. */
struct sc_error *sc_plan_own_trees(struct sc_df_planner *p, const struct sc_df_planner *outer);
/* For a new DataFrame whose tree is set. Does nothing unless the planner owns its trees. */
struct sc_error *sc_plan_hold_inputs(struct sc_df_planner *p, struct sc_dataframe *df);
/* sc_plan_analyze with the arguments of parameter markers, in p->a. */
struct sc_error *sc_plan_analyze_with(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_str text,
                                      const struct sc_vars *params, struct sc_plan_input *ret);

#endif
