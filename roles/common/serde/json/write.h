/* Values to JSON texts, as Spark's to_json and JSON files have them. */
#ifndef SC_JSON_WRITE_H
#define SC_JSON_WRITE_H

#include "options.h"
#include "token.h"

/* Appends the row's value: null at the top too. Look at out->failed in the end. */
void sc_json_put(const struct sc_json_options *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row);
/* A record of columns side by side. */
void sc_json_put_record(const struct sc_json_options *o, struct sc_buf *out, const struct sc_schema *names, const struct sc_vec *cols, uint32_t row);
/* The value of which `t` was taken, written anew without blanks, as Spark gives JSON for a string: 1.50 becomes 1.5. `a`: for names and
 * strings with escapes. Ends early when the text is broken. */
void sc_json_copy(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out);
/* The same, but characters beyond U+FFFF are not escaped. */
void sc_json_copy_unescaped(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out);
/* In double quotes. */
void sc_json_put_string(struct sc_buf *out, struct sc_str s);

#endif
