/* Dictionaries for the strings of a shuffle block. Where a column has few values, finding them costs less than
 * compressing and copying every row's bytes. Not thread-safe. */
#ifndef SC_EXECUTOR_SHUFFLE_DICTIONARY_H
#define SC_EXECUTOR_SHUFFLE_DICTIONARY_H

#include "base/arena.h"
#include "roles/common/column/vector.h"

/* Gives v, a flat vector of n strings, a dictionary in `a` if it has few values. That is only for sc_block_write, and
 * borrows the strings. *pause is the column's state between blocks, and starts at 0. Adds to *saved the bytes of the
 * strings that need not be written. */
struct sc_error *sc_shuffle_try_dictionary(struct sc_arena *a, struct sc_vec *v, uint32_t n, uint32_t *pause,
                                           uint64_t *saved);

#endif
