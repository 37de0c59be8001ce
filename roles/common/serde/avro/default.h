/* Default values of fields: JSON in the schema, bytes to the reader. */
#ifndef SC_AVRO_DEFAULT_H
#define SC_AVRO_DEFAULT_H

#include "schema.h"

/* A field's default as the bytes that it stands for, in `a`. *ok false: it is no value of that schema. */
struct sc_error *sc_avro_default_bytes(struct sc_arena *a, const struct sc_avro *s, struct sc_str json, struct sc_str *ret, bool *ok);

#endif
