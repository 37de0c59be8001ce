/* Range partitioning with sampled bounds, between the optimizer and the physical planner.
 *
 * A job of its own samples the keys, and the bounds become constants of the plan. So every attempt of every task
 * agrees on them, and the rows are exchanged like those of any other partition id. */
#ifndef SC_CACHE_RANGES_H
#define SC_CACHE_RANGES_H

#include "dataset.h"

/* Replaces each range repartitioning of an optimized plan, whose datasets are bound, by one by id. Those in the step of
 * a recursion stay: their input cannot run alone. For several executors it also gives total sorts their ranges, where
 * the input is estimated to be large and compiler/physical/division.h would cost more. That needs a job which
 * `is_replanned`, as one that retains its rows is not.
 *
 * With SC_READ_AS_IS no job runs and the plan, which then has no bounds, is only for display. Fails as a job does,
 * DATASET_LOST included. */
struct sc_error *sc_run_sample_ranges(struct sc_run *x, const struct sc_topology *topology, enum sc_read_mode mode,
                                      bool is_replanned, const struct sc_logical **plan);

#endif
