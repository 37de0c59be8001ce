/* Conditional aggregates, such as sum(CASE WHEN c THEN x ELSE 0 END), as aggregates with FILTER clauses. */
#ifndef SC_OPTIMIZER_CELLS_H
#define SC_OPTIMIZER_CELLS_H

#include "calls.h"
#include "roles/common/expr/eval/lookup.h"

/* Its FILTER, or the condition that can become one; else NULL. */
const struct sc_expr *sc_cell_condition(const struct sc_expr *call);
/* A projection of an aggregate in which they have: all of them, or those that have a selector in `only`. */
struct sc_error *sc_cells_as_filters(struct sc_opt *o, const struct sc_logical *aggregate, const struct sc_cells *only,
                                     const struct sc_logical **ret);

#endif
