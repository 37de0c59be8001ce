/* Merge joins: for a build side that does not fit memory, when both sides come in the order of an integer key. Private to join/.
 *
 * The build rows stay in the pages in which they came, most of them on disk, and are known as runs: rising keys within a page. A probe batch
 * is merged with the few runs that its keys reach, one pinned at a time. So nothing is partitioned, and no probe row is written.
 *
 * Order is never relied on. Footers only tell whether to try. The build side is looked at, and partitioned after all unless its runs are
 * long. Probe rows find their matches in any order, but batches that reach many runs use up a credit; without it they wait in partitions
 * as in any join that spills, and the build side is spread for them after the last probe. */
#ifndef SC_EXECUTOR_JOIN_MERGE_H
#define SC_EXECUTOR_JOIN_MERGE_H

#include "join.h"

/* Three steps. Sets j->dir.merge if the probe side seems to be stored by a key; finds the runs of one thread's rows, and fills the join's
 * filters, for all threads at once; and decides: j->dir.merge may be NULL again. */
struct sc_error *sc_merge_try(struct sc_join *j);
struct sc_error *sc_merge_survey(struct sc_join *j, uint32_t thread);
struct sc_error *sc_merge_decide(struct sc_join *j);
void sc_merge_free(struct sc_merge *m); /* NULL is fine */

/* One thread's place in the runs. */
struct sc_merge_probe;
struct sc_error *sc_merge_probe_new(struct sc_join *j, struct sc_arena *mem, struct sc_merge_probe **ret);
void sc_merge_probe_free(struct sc_merge_probe *p); /* NULL is fine */
/* Begins with rows sel of a batch, whose keys are not null. False: it is too far out of order. */
bool sc_merge_begin(struct sc_merge_probe *p, const struct sc_vec *keys, const uint32_t *sel, uint32_t n);
/* Up to a batch of pairs that agree in the key of the order; their build rows stay until the next call. *ret_over: they are the last. */
struct sc_error *sc_merge_next(struct sc_merge_probe *p, uint32_t *rows, unsigned char **ptrs, uint32_t *ret_n, bool *ret_over);

#endif
