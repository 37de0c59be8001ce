/* Statistics of column chunks in the vectors' types. */
#ifndef SC_PARQUET_STATS_H
#define SC_PARQUET_STATS_H

#include "convert.h"

/* Strings refer to the footer. A bound that is not to be trusted (written before orders were defined, NaN, INT96) is none. */
void sc_pq_stats(const struct sc_pq_chunk *chunk, const struct sc_pq_node *leaf, const struct sc_pq_conv *conv, struct sc_col_stats *ret);

/* One bound as files write it; false when it is none. Strings refer to s. */
bool sc_pq_bound(const struct sc_pq_conv *conv, struct sc_str s, struct sc_value *ret);

#endif
