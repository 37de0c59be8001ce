/* Dividing rows that were planned for one task, once they have turned out to be many. Private to the physical planner.
 *
 * The rows go through their exchange as planned, which measures them. Later stages read that output again, each in
 * several tasks: one samples the keys, and one sends every row to the partition of its range. So the input is computed
 * once, and a small one pays nothing. Readers take map outputs in order, which keeps rows with equal keys in theirs.
 *
 * These stages are written as logical plans over a leaf that stands for the exchange's output. */
#ifndef SC_PHYSICAL_DIVISION_H
#define SC_PHYSICAL_DIVISION_H

#include "physical.h"

struct sc_division {
    struct sc_planner *p;
    const struct sc_logical *leaf; /* for plans; may stand in several places */
    struct sc_frag rows;           /* that it stands for: a READ */
    const struct sc_expr *range;   /* after sc_division_by_ranges: the leaf's column with each row's range */
    uint32_t n_ranges;
    /* Its plans leave the query's own as it is, so that later iterations decide the same for that. */
    uint32_t n_lowered; /* for the keys of their exchanges */
};

/* The bytes above which rows are worth dividing. */
double sc_division_threshold(const struct sc_planner *p);
/* Has the exchange that f has just been made to read left too many bytes to one task? False until it is complete. */
bool sc_division_is_due(const struct sc_planner *p, const struct sc_frag *f, double threshold);

/* Begins with f, which reads an exchange and has the rows of `input`. */
struct sc_error *sc_division_begin(struct sc_planner *p, const struct sc_logical *input, const struct sc_frag *f,
                                   struct sc_division *ret);
/* How many of the first keys can be evaluated once more to divide rows. */
uint32_t sc_division_usable_keys(const struct sc_sort_key *keys, uint32_t n);
/* Shuffles the leaf's rows into ranges of the keys, which are not bound; without keys, of their present order. */
struct sc_error *sc_division_by_ranges(struct sc_division *d, const struct sc_sort_key *keys, uint32_t n);
/* Lowers a plan that returns a row for each of the leaf, in its tasks. */
struct sc_error *sc_division_finish(struct sc_division *d, const struct sc_logical *plan, struct sc_frag *ret);
/* Replaces *plan by its join with a broadcast of `small`. */
struct sc_error *sc_division_join(struct sc_division *d, enum sc_join_type type, const struct sc_logical *small,
                                  const struct sc_expr *condition, const struct sc_logical **plan);

/* Lowers the leaf of p->division. */
struct sc_error *sc_division_read(struct sc_planner *p, struct sc_frag *ret);

/* window_ranges.c: the window n, which has no PARTITION BY, over f, which reads a single partition of its input. Leaves
 * f as it is, and *ret_is_done false, unless that is worth dividing and all functions can be. */
struct sc_error *sc_division_window(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                    bool *ret_is_done);

#endif
