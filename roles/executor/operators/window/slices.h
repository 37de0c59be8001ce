/* A window without PARTITION BY on several threads.
 *
 * Threads load pieces of the order, which are joined into one range that all of them read. Its slices are the morsels.
 * What a function needs from before its slice is prepared once, by a job for each function: the rows that have a value,
 * a segment tree, or the state of a running aggregate at each slice. Those states come from one pass in order, so a sum
 * of floating-point numbers rounds as it does on one thread. */
#ifndef SC_EXECUTOR_WINDOW_SLICES_H
#define SC_EXECUTOR_WINDOW_SLICES_H

#include "window.h"

struct sc_win_slices {
    enum { SC_SLICES_SORTING, SC_SLICES_LOADING, SC_SLICES_PREPARING } phase;
    struct sc_win_range *pieces; /* sort.morsels of them, until they are joined */
    atomic_uint_fast64_t next_piece;
    struct sc_win_range range; /* read-only once the sink is complete */
    uint64_t slice_rows;       /* 0: there are too few rows, and one thread reads them as one partition */
    struct sc_win_prepared {
        struct sc_arena mem;
        struct sc_winfn_state state;
    } * prepared; /* by function */
};

/* Gives a window whose functions are made op->slices, and the sink that fills them, if all functions allow that. */
struct sc_error *sc_win_slices_init(struct sc_exec *x, struct sc_window_op *op);

#endif
