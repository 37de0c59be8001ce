/* The schema that Spark writes a type with, as JSON: what files and other programs are told. sc_avro_of_type (type.h) makes the same for writing. */
#ifndef SC_AVRO_TEXT_H
#define SC_AVRO_TEXT_H

#include "base/buf.h"
#include "roles/common/column/type.h"

/* A record of that name, maybe in a namespace, with a struct's fields. Types that sc_avro_of_type refuses have no text. */
void sc_avro_schema_text(struct sc_buf *out, const struct sc_type *t, struct sc_str name, struct sc_str space);

#endif
