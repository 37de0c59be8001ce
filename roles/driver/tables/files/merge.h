/* mergeSchema: one schema that holds the columns and nested fields of several files. */
#ifndef SC_TABLES_FILES_MERGE_H
#define SC_TABLES_FILES_MERGE_H

#include "roles/common/column/type.h"

/* Widens `schema` by `other`: new fields are appended at every depth, decimals of one scale take the larger precision
 * and intervals the wider range. CANNOT_MERGE_SCHEMAS names the first field whose types differ otherwise. The result is
 * in `a` and refers to both inputs, whose fields stay unchanged. */
struct sc_error *sc_merge_schemas(struct sc_arena *a, bool case_sensitive, struct sc_schema *schema,
                                  const struct sc_schema *other);

#endif
