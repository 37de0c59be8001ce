/* What an optimization may assume of a function, built in or the user's: only what is declared, in functions.def and
 * properties.def or by the user. Rules, planners, caches and operators ask here and keep no lists of their own. Pure.
 */
#ifndef SC_EXPR_PROPERTIES_H
#define SC_EXPR_PROPERTIES_H

#include "expr.h"

/* ---- of one node, whatever its arguments do ---- */

/* A null in any argument gives null, and the call need not be made. */
bool sc_node_is_strict(const struct sc_expr *e);
/* Equal arguments give equal results, and a call has no other effect. */
bool sc_node_is_deterministic(const struct sc_expr *e);
/* No argument values raise an error. Running out of memory does not count. */
bool sc_node_cannot_fail(const struct sc_expr *e);
/* Its value follows from the row's partition and position in it, so it pins its input. */
bool sc_node_is_positional(const struct sc_expr *e);
/* A literal that the analyzer made of current_date() or its like, and makes again for each statement. */
bool sc_node_is_current_time(const struct sc_expr *e);
/* An aggregate gives the same result for any order of its rows, but for rounding and a sketch's error. A window
 * function does so for any order of peer rows; `frame` is NULL for an aggregate of groups. */
bool sc_node_ignores_order(const struct sc_expr *e, const struct sc_frame_spec *frame);
/* sum or avg of floating-point numbers, whose rounding depends on that order. */
bool sc_node_is_float_sum(const struct sc_expr *e);

/* ---- of a tree, without the plans of its subqueries; expr.h has two more ---- */

bool sc_expr_is_positional(const struct sc_expr *e);
/* Do both have the same value in every row? Two non-deterministic calls do only if they are copies of one. */
bool sc_expr_same_value(const struct sc_expr *a, const struct sc_expr *b);

#endif
