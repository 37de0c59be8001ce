/* Private: the bytes of Spark's UnsafeRow and UnsafeArrayData. Their hash decides the order of nested and binary values
 * in Spark's sets. */
#ifndef SC_AGGREGATE_UNSAFE_ROW_H
#define SC_AGGREGATE_UNSAFE_ROW_H

#include "base/buf.h"
#include "roles/common/column/vector.h"

/* Appends a struct, array or map that is not null, or a binary value as an array of bytes. May set b->failed. */
void sc_put_unsafe(struct sc_buf *b, const struct sc_vec *v, uint32_t row);

#endif
