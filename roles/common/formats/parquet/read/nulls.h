/* Between the rows of a nullable column and the values of its page, which has none for nulls. Bitmaps are those of
 * codec/bits.h, with a set bit for a row that has a value, and 8 readable bytes after their last word. Pure. */
#ifndef SC_PARQUET_NULLS_H
#define SC_PARQUET_NULLS_H

#include "base/attr.h"

/* values[0, ones) move to the n rows whose bits, from `at` on, are set; the others get zero. size: 1, 2, 4, 8 or 16. */
void sc_pq_spread(void *values, uint32_t size, const uint64_t *valid, uint32_t at, uint32_t n, uint32_t ones);

/* For the rows sel[] (ascending, below SC_BATCH_ROWS_MAX) that have a value, its position among all values; returns how
 * many there are. `positions` has room for n_sel. */
uint32_t sc_pq_value_positions(const uint64_t *valid, const uint32_t *sel, uint32_t n_sel, uint32_t *positions);

/* The bits sel[] of `from` become the bits from `at` on of `to`. */
void sc_pq_gather_bits(uint64_t *to, uint32_t at, const uint64_t *from, const uint32_t *sel, uint32_t n_sel);

#endif
