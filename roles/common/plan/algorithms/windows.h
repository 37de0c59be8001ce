/* How a window's aggregate gets from one frame to the next. Pure. */
#ifndef SC_PLAN_ALGORITHMS_WINDOWS_H
#define SC_PLAN_ALGORITHMS_WINDOWS_H

#include "metrics/events/algorithms.h"
#include "roles/common/plan/plan.h"

/* Does it return a value of another row, as lag and first do? */
bool sc_window_is_value(const struct sc_expr *call);
/* Are its frames never longer than so many rows? */
bool sc_window_is_within(const struct sc_frame_spec *frame, uint64_t rows);

/* The best one for frames of any length, with or without the optimization SlidingStates. SC_ALGORITHM_NONE: the
 * function is not an aggregate of its frame. */
enum sc_algorithm sc_window_algorithm(const struct sc_window_fn *f, bool slides_states);
/* Can f be computed by its own `algorithm`? */
bool sc_window_algorithm_fits(const struct sc_window_fn *f);

#endif
