/* Texts in JSON (RFC 8259). Structure is written by json_writer.h; reading is jansson's. */
#ifndef SC_BASE_JSON_H
#define SC_BASE_JSON_H

#include "base/buf.h"

/* The text in quotes; bytes that are no UTF-8 become U+FFFD. */
void sc_put_json(struct sc_buf *b, struct sc_str s);

/* "name" : "text",  as members of an object that others follow. */
void sc_put_json_field(struct sc_buf *b, const char *name, const char *text);

#endif
