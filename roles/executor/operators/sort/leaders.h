/* The best first sort keys that each partition of a window has had, for windows that want its first `most` rows only.
 *
 * A hash table by the partition keys holds, for each partition, the smallest words (sc_sort_first_words) of the first
 * ORDER BY key. A row with a greater word than `most` rows before it cannot be wanted, and is refused before it is
 * stored. Equal words decide nothing. The table is only a fast path: it is dropped when it stops paying.
 * Before it, each run of neighbouring rows of one partition is cut likewise. One thread. */
#ifndef SC_EXECUTOR_LEADERS_H
#define SC_EXECUTOR_LEADERS_H

#include "sort.h"

struct sc_leaders;

/* In `mem`; *ret is NULL for a sorter that has no use for one. Free it also after an error. */
struct sc_error *sc_leaders_new(struct sc_sort *op, struct sc_arena *mem, struct sc_leaders **ret);
void sc_leaders_free(struct sc_leaders *l); /* NULL is fine */

/* Narrows the selection (*sel may be NULL) to rows that may be wanted. keys: the sorter's. Valid until the next call.
 */
struct sc_error *sc_leaders_filter(struct sc_leaders *l, const struct sc_vec *keys, const uint32_t **sel, uint32_t *n);

#endif
