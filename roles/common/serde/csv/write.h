/* Values to CSV records. */
#ifndef SC_CSV_WRITE_H
#define SC_CSV_WRITE_H

#include "../cells.h"
#include "options.h"

/* The rows of a batch, which it borrows like the options. Free `cells.memory` in the end. */
struct sc_csv_writing {
    const struct sc_csv_options *options;
    struct sc_text_cells cells;
    bool has_cells;
};

struct sc_csv_writing sc_csv_writing(const struct sc_csv_options *o, const struct sc_batch *b);
/* Appends the i-th selected row, without a line end. Look at out->failed in the end. `text` is room that is kept from record to record. */
struct sc_error *sc_csv_put(struct sc_csv_writing *r, struct sc_buf *text, struct sc_buf *out, uint32_t i);
/* The columns' names as a record. */
void sc_csv_put_header(const struct sc_csv_options *o, struct sc_buf *out, const struct sc_schema *s);

#endif
