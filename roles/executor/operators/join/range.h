/* Range joins: a directory for conditions that compare a value of the probe side with one of the build side by < <= > >=, as in
 * t BETWEEN since AND until, overlapping intervals, or t < until OR until IS NULL. Private to join/.
 *
 * Up to two such comparisons become words, turned so that a match needs word(build row) <= word(probe row) in both. Build rows are
 * sorted by the hash of their keys, if there are any, and the first word: a binary search finds the last that may match. From there
 * a probe goes backwards, and a tree of the least second words leads it past those that cannot: O(log n) for each row found.
 *
 * The directory only proposes pairs; keys and the whole condition decide. So words may be coarse (of strings: eight bytes), and a
 * value that cannot be computed is one that may match anything: its error is the condition's to raise, if it comes to that. */
#ifndef SC_EXECUTOR_JOIN_RANGE_H
#define SC_EXECUTOR_JOIN_RANGE_H

#include "join.h"

#define SC_RANGE_ROW_BYTES 34u /* that the directory takes */

/* Sets j->bounds, or leaves it NULL when the condition has no such comparison. */
struct sc_error *sc_range_bounds_find(struct sc_exec *x, struct sc_join *j, const struct sc_expr *condition);
/* differences.c: returns how many comparisons it has found that follow from e, a bound on a difference; fewer if out of memory. */
uint32_t sc_range_solve_difference(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr *ret[2]);
bool sc_range_is_band(const struct sc_range_bounds *b); /* they close in from both ends; NULL: no */

/* Makes d->range of these build rows, which are pinned and in no chain. */
struct sc_error *sc_range_build(struct sc_join *j, const struct sc_join_pages *pages, struct sc_join_dir *d);
void sc_range_free(struct sc_range *r, struct sc_account *mem); /* NULL is fine */

/* One thread's place in a directory, for each row of a probe batch. */
struct sc_range_probe;
struct sc_error *sc_range_probe_new(const struct sc_join *j, struct sc_arena *mem, struct sc_range_probe **ret);
void sc_range_probe_free(struct sc_range_probe *p); /* NULL is fine */
/* As sc_join_dir_look, for the rows sel of `in`. */
uint32_t sc_range_look(struct sc_range_probe *p, const struct sc_range *r, const struct sc_batch *in, const uint64_t *hash, const uint32_t *sel,
                       uint32_t n, uint32_t *rows, unsigned char **heads);
/* The next build row for that probe row; NULL: no more. */
unsigned char *sc_range_next(struct sc_range_probe *p, const struct sc_range *r, uint32_t row);

#endif
