/* Selecting and sorting 64-bit keys in place. Partitioning has no branch that depends on the keys, and no input takes
 * more than n log n steps. Pure. */
#ifndef SC_SKETCH_ORDER_H
#define SC_SKETCH_ORDER_H

#include "base/attr.h"

/* Moves the keys below `pivot`, or with `or_equal` up to it, to the front. Returns their number. */
uint64_t sc_keys_partition(int64_t *keys, uint64_t n, int64_t pivot, bool or_equal);

/* Returns the key that sorting would put at k < n, and puts it there, with none greater before it and none smaller
 * behind it. */
int64_t sc_keys_select(int64_t *keys, uint64_t n, uint64_t k);

void sc_keys_sort(int64_t *keys, uint64_t n);

#endif
