/* Range partitioning whose bounds are data of the query, for keys whose sample is taken while it runs. Keys are results
 * of `sort key` (functions/misc/partition.h), which compare as bytes. */
#ifndef SC_NATIVE_RANGE_BOUNDS_H
#define SC_NATIVE_RANGE_BOUNDS_H

#include "native.h"

#define SC_RANGE_BOUND_BYTES_MAX 1024u /* a longer key is cut, which leaves it a bound in the same order */

/* A map from a sample of keys, in one partition, to one BINARY with the bounds; no row for an empty sample. Its model
 * is the number of ranges, as a varint. */
extern const struct sc_native sc_native_range_bounds;
/* A scalar of a key and those bounds, which may be null: how many of them are less than the key, as an INT. */
extern const struct sc_native sc_native_range_of_key;

#endif
