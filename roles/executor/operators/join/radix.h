/* Fills a large directory one cache-sized range of buckets at a time. Private to join/.
 *
 * Inserting rows as they lie costs a cache miss and two atomic operations for each. So a first round of jobs sorts the
 * tags and IDs of a few pages each by range, and a job of the second round has one range to itself. The few entries
 * that would overflow into the next range come last. Any threads run the jobs of a round. */
#ifndef SC_EXECUTOR_JOIN_RADIX_H
#define SC_EXECUTOR_JOIN_RADIX_H

#include "join.h"

/* For `jobs` jobs of at most `job_rows` rows. Leaves d->radix NULL where it does not pay, or memory is short. */
struct sc_error *sc_join_radix_new(struct sc_join_dir *d, uint64_t jobs, uint32_t job_rows, uint64_t rows);
void sc_join_radix_free(struct sc_join_dir *d);
uint32_t sc_join_radix_ranges(const struct sc_join_dir *d);

/* The first round: n pages, of which the first is the table's with this number, from 0. */
void sc_join_radix_sort(struct sc_join_dir *d, const struct sc_join *j, uint64_t job, const struct sc_rowpage *pages,
                        uint32_t n, uint64_t first_page);
void sc_join_radix_insert(struct sc_join_dir *d, const struct sc_join *j, uint32_t range);
/* After the second round, on one thread. Frees d->radix. */
void sc_join_radix_finish(struct sc_join_dir *d, const struct sc_join *j);

#endif
