/* Types as JSON, in the form that Spark writes into files and sends to clients ({"type":"struct","fields":[…]}). */
#ifndef SC_COLUMN_JSON_H
#define SC_COLUMN_JSON_H

#include "base/buf.h"
#include "type.h"

/* Spatial reference systems by Spark's names for them, such as OGC:CRS84 and EPSG:3857. */
#define SC_SRID_DEFAULT 4326u
#define SC_CRS_BYTES 24
const char *sc_crs_name(uint32_t srid, char out[SC_CRS_BYTES]);
uint32_t sc_crs_srid(struct sc_str name); /* SC_SRID_ANY for any other text */

/* Has it a user-defined type, or a field with a comment or metadata, at any level? */
bool sc_type_is_annotated(const struct sc_type *t);

void sc_schema_json(struct sc_buf *b, const struct sc_schema *s);
void sc_type_json(struct sc_buf *b, const struct sc_type *t);

/* A field's metadata with its comment: an object, which may be empty. */
void sc_field_metadata_json(struct sc_buf *b, const struct sc_field *f);
/* Sets f->comment and f->metadata, in `a`, from such an object. Returns false for anything else, or out of memory. */
bool sc_field_set_metadata(struct sc_arena *a, struct sc_str json, struct sc_field *f);
/* A string member of t->udt, such as "pyClass", in `a` and NUL-terminated; NULL: there is none, or out of memory. */
const char *sc_udt_member(struct sc_arena *a, const struct sc_type *t, const char *key);

/* Parses a schema into `a`. Returns false for invalid JSON, an unknown type or out of memory. A user-defined type
 * becomes the type that stores it, with `udt` set. */
bool sc_schema_from_json(struct sc_arena *a, struct sc_str json, struct sc_schema *ret);
/* The same for a type of any kind, with only whitespace after it. NULL in the same cases. */
const struct sc_type *sc_type_from_json(struct sc_arena *a, struct sc_str json);

#endif
