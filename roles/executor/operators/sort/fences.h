/* Fence keys: a sparse index of a sorted run that stays in memory while the run's pages go to disk. Together the fences
 * of all runs are a sample of the whole order, from which threads get ranges that they merge independently. */
#ifndef SC_EXECUTOR_SORT_FENCES_H
#define SC_EXECUTOR_SORT_FENCES_H

#include "sort.h"

/* Prepares a zeroed run for so many rows, which take about `bytes`. sc_sort_runs_free undoes it, also after an error.
 */
struct sc_error *sc_sort_run_begin(struct sc_sort *op, struct sc_sort_run *run, uint64_t rows, size_t bytes);
/* Copies the next rows, in order and at most SC_SORT_RUN_BATCH, to the run. One thread at a time. */
struct sc_error *sc_sort_run_append(const struct sc_sort *op, struct sc_sort_run *run, unsigned char *const *rows,
                                    uint32_t n);
/* The same for rows that are no run. */
struct sc_error *sc_sort_copy_rows(const struct sc_sort *op, struct sc_rows *to, unsigned char *const *rows,
                                   uint32_t n);

/* The rest is for a sorter whose runs are complete, on any thread. */

/* The number of the run's first row that does not precede the range. It reads only pages between two fences. */
struct sc_error *sc_sort_run_seek(struct sc_sort_run *run, sc_sort_precedes *precedes, const void *arg, uint64_t range,
                                  uint64_t *ret);
uint64_t sc_sort_count_fences(const struct sc_sort *op);
/* (*ret)[i], for 0 < i < n, is the first row of range i of n ranges of about equal size. These rows have only keys and
 * a position, and last as long as the runs. Requires n fences. The array is in op->mem, so one thread may call it. */
struct sc_error *sc_sort_choose_splitters(struct sc_sort *op, uint64_t n, const unsigned char ***ret);

#endif
