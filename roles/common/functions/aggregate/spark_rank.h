/* Which value Spark's approx_percentile returns. Its summary (Greenwald and Khanna, 2001) first sorts up to 50,000
 * values, so for one partition of fewer the rank of the answer follows from their number alone. */
#ifndef SC_FUNCTIONS_SPARK_RANK_H
#define SC_FUNCTIONS_SPARK_RANK_H

#include <stdint.h>

/* The rank, from 1 to count, of the answer for a share from 0 to 1. For more values it is the exact one. count > 0. */
uint64_t sc_spark_percentile_rank(uint64_t count, double share, int64_t accuracy);

#endif
