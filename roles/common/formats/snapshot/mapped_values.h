/* The values of mapped columns that files lack, or store in another form than vectors do. Any thread. */
#ifndef SC_SNAPSHOT_MAPPED_VALUES_H
#define SC_SNAPSHOT_MAPPED_VALUES_H

#include "mapping.h"

/* The constant that a field has in a file without it: its initial default, or null, also if `field` is NULL. A struct
 * with a default has those of its fields. In `a`, borrowing from the mapping. FORMAT_UNSUPPORTED names `path`. */
struct sc_error *sc_mapped_default(struct sc_arena *a, const struct sc_column_mapping *field,
                                   const struct sc_type *type, struct sc_str path, struct sc_vec *ret);

/* Replaces a flat vector of n rows by one in `a`: a UUID's bytes by its text, microseconds by a TIME, or a DATE by a
 * TIMESTAMP_NTZ, as `wanted` says. FILE_CORRUPT names `path`. */
struct sc_error *sc_mapped_convert(struct sc_arena *a, const struct sc_type *wanted, struct sc_str path, uint32_t n,
                                   struct sc_vec *v);

#endif
