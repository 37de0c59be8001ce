/* Values to CSV records. */
#ifndef SC_CSV_WRITE_H
#define SC_CSV_WRITE_H

#include "options.h"

/* Appends a record without its line end: the columns' values in that row. Look at out->failed in the end. `text` is room that is kept
 * from record to record. */
struct sc_error *sc_csv_put(const struct sc_csv_options *o, struct sc_buf *text, struct sc_buf *out, const struct sc_vec *cols, uint32_t n, uint32_t row);
/* The columns' names as a record. */
void sc_csv_put_header(const struct sc_csv_options *o, struct sc_buf *out, const struct sc_schema *s);

#endif
