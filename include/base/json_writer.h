/* A writer of compact JSON that places its own commas.
 *
 * Its only state is the last byte of the caller's buffer: a comma precedes a value unless the buffer is empty or ends
 * with an opening bracket, a key or a newline. So a buffer may hold a document on each line, or members without their
 * braces. The caller balances the brackets, and checks `failed` once at the end. One thread for each buffer.
 *
 * `name` is a member's name that needs no escapes. It is NULL for a document, for an element of an array, and after
 * sc_json_key. Arguments are copied. In strings, bytes that are not valid UTF-8 become U+FFFD. */
#ifndef SC_BASE_JSON_WRITER_H
#define SC_BASE_JSON_WRITER_H

#include "base/buf.h"

void sc_json_open(struct sc_buf *out, const char *name, char bracket);
void sc_json_close(struct sc_buf *out, char bracket);
void sc_json_key(struct sc_buf *out, struct sc_str key); /* any name, for the next value */

void sc_json_int(struct sc_buf *out, const char *name, int64_t value);
void sc_json_uint(struct sc_buf *out, const char *name, uint64_t value);        /* capped at the largest Java long */
void sc_json_quoted_uint(struct sc_buf *out, const char *name, uint64_t value); /* as a string; not capped */
void sc_json_double(struct sc_buf *out, const char *name, double value);        /* finite; 15 digits; 1 is 1.0 */
void sc_json_bool(struct sc_buf *out, const char *name, bool value);

void sc_json_str(struct sc_buf *out, const char *name, struct sc_str text);
void sc_json_nullable(struct sc_buf *out, const char *name, struct sc_str text); /* p is NULL: null */
void sc_json_string(struct sc_buf *out, const char *name, const char *text);     /* NULL: "" */
void sc_json_optional(struct sc_buf *out, const char *name, const char *text);   /* NULL: no member */

void sc_json_literal(struct sc_buf *out, const char *name, const char *json); /* not checked */
/* Appends the members or elements of another buffer, which may be empty. If that has failed, so does `out`. */
void sc_json_splice(struct sc_buf *out, const struct sc_buf *items);

#endif
