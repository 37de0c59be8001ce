/* A writer of compact JSON that places its own commas. `name` is a constant, or NULL for an element of an array. */
#ifndef SC_METRICS_REST_JSON_H
#define SC_METRICS_REST_JSON_H

#include "base/buf.h"

void sc_rest_open(struct sc_buf *out, const char *name, char bracket);
void sc_rest_close(struct sc_buf *out, char bracket);
void sc_rest_literal(struct sc_buf *out, const char *name, const char *json);
void sc_rest_integer(struct sc_buf *out, const char *name, uint64_t value); /* at most a Java long */
void sc_rest_double(struct sc_buf *out, const char *name, double value);    /* finite; always with a fraction */
void sc_rest_bool(struct sc_buf *out, const char *name, bool value);
void sc_rest_string(struct sc_buf *out, const char *name, const char *text);   /* NULL: "" */
void sc_rest_optional(struct sc_buf *out, const char *name, const char *text); /* NULL: no member */
void sc_rest_date(struct sc_buf *out, const char *name, int64_t unix_ms);      /* "2026-01-31T12:00:00.000GMT" */

#endif
