/* Types as JSON, in the form that Spark writes into files and sends to clients ({"type":"struct","fields":[…]}). */
#ifndef SC_COLUMN_JSON_H
#define SC_COLUMN_JSON_H

#include "base/buf.h"
#include "type.h"

void sc_schema_json(struct sc_buf *b, const struct sc_schema *s);
void sc_type_json(struct sc_buf *b, const struct sc_type *t);

/* Parses a schema into `a`. Returns false for invalid JSON, an unknown type or out of memory. Of the metadata only
 * collations are read. A user-defined type becomes the type that stores it. */
bool sc_schema_from_json(struct sc_arena *a, struct sc_str json, struct sc_schema *ret);
/* The same for a type of any kind, with only whitespace after it. NULL in the same cases. */
const struct sc_type *sc_type_from_json(struct sc_arena *a, struct sc_str json);

#endif
