/* Iceberg's binary form of one value, which bounds and defaults have. Any thread.
 * https://iceberg.apache.org/spec/#binary-single-value-serialization */
#ifndef SC_SNAPSHOT_SINGLE_VALUE_H
#define SC_SNAPSHOT_SINGLE_VALUE_H

#include "roles/common/formats/format.h"

/* Also takes the bytes of a narrower type that was promoted to this one. A string or binary is its bytes, which it
 * borrows; so a UUID's default is its text. False if they are no such value, or if the type is nested. */
bool sc_single_value_decode(const struct sc_type *type, struct sc_str bytes, struct sc_value *ret);
/* v is not null. */
void sc_single_value_encode(struct sc_buf *b, const struct sc_type *type, const struct sc_value *v);

#endif
