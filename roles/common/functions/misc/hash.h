/* Private: Spark's hashes of a value of any type: xxhash64(value) and hash(value) begin with the seed 42. A null gives the seed. */
#ifndef SC_EXPR_HASH_H
#define SC_EXPR_HASH_H

#include "roles/common/column/vector.h"

uint64_t sc_hash_xx(const struct sc_vec *v, uint32_t row, uint64_t seed);

#endif
