/* Values to JSON texts, as Spark's to_json and JSON files have them. */
#ifndef SC_JSON_WRITE_H
#define SC_JSON_WRITE_H

#include "../cells.h"
#include "options.h"
#include "token.h"

/* Appends the row's value: null at the top too. Look at out->failed in the end. */
void sc_json_put(const struct sc_json_options *o, struct sc_buf *out, const struct sc_vec *v, uint32_t row);

/* The rows of a batch, which it borrows like the options and the fields. */
struct sc_json_writing {
    const struct sc_json_options *options;
    const struct sc_field *fields; /* one for each column */
    struct sc_text_cells cells;
    struct sc_cell_label *labels; /* of each column: a comma, its name, a colon and perhaps a quote. NULL: no cells are used */
    struct sc_buf names;
};

/* Free *ret also after a failure. */
struct sc_error *sc_json_writing(const struct sc_json_options *o, const struct sc_field *fields, const struct sc_batch *b, struct sc_json_writing *ret);
/* Appends the i-th selected row as an object. Look at out->failed in the end. */
void sc_json_put_record(struct sc_json_writing *r, struct sc_buf *out, uint32_t i);
void sc_json_writing_free(struct sc_json_writing *r);

/* The value of which `t` was taken, written anew without blanks, as Spark gives JSON for a string: 1.50 becomes 1.5. `a`: for names and
 * strings with escapes. Ends early when the text is broken. */
void sc_json_copy(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out);
/* The same, but characters beyond U+FFFF are not escaped. */
void sc_json_copy_unescaped(struct json *j, const struct json_token *t, struct sc_arena *a, struct sc_buf *out);
/* In double quotes. */
void sc_json_put_string(struct sc_buf *out, struct sc_str s);

#endif
