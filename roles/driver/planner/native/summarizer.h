/* Private to the planner. */
#ifndef SC_PLANNER_NATIVE_SUMMARIZER_H
#define SC_PLANNER_NATIVE_SUMMARIZER_H

#include "roles/driver/planner/tree.h"

/* The function aggregate_metrics, as a constructor of tree.h. `over` may be NULL. */
sc_tree_expr sc_plan_summarizer(struct sc_df_planner *p, const sc_tree_expr *args, size_t n,
                                const struct sc_ast_window *over);

#endif
