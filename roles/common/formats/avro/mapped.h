/* Reading records by a column mapping: https://iceberg.apache.org/spec/#avro. Any thread. */
#ifndef SC_AVRO_MAPPED_H
#define SC_AVRO_MAPPED_H

#include "roles/common/formats/snapshot/mapping.h"
#include "roles/common/serde/avro/resolve.h"

/* The steps that make the struct `row` of the record `written`. In `a`, borrowing from all arguments.
 * FORMAT_UNSUPPORTED names `path` and a field whose type cannot be read as the wanted one. */
struct sc_error *sc_avro_resolve_mapped(struct sc_arena *a, struct sc_str path, const struct sc_avro *written,
                                        const struct sc_column_mapping *mapping, const struct sc_type *row,
                                        const struct sc_avro_step **ret);

#endif
