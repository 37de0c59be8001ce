/* For writers of records: the values that need no quoting or escaping, made into text a column at a time. A record then
 * only copies its cells, and writes its other values one by one. One thread. */
#ifndef SC_SERDE_CELLS_H
#define SC_SERDE_CELLS_H

#include "base/buf.h"
#include "roles/common/column/short_string.h"
#include "roles/common/serde/vector_text.h"

/* Nulls, bytes, nested values, infinities and NaN never get a cell. */
struct sc_cell_rules {
    struct sc_text_style style;
    bool has_times; /* dates, times and intervals get cells too */
    /* A string gets no cell if it has: */
    bool is_ascii;   /* a byte beyond ASCII; else a control character */
    char marks[2];   /* one of these */
    char first_mark; /* unless it is 0: this at its start, a blank at either end, or no bytes */
};

/* Zeroed but for the first two members. Free `memory` in the end. */
struct sc_text_cells {
    const struct sc_batch *batch;
    struct sc_cell_rules rules;
    struct sc_arena memory;
    struct sc_strv *texts;
    uint32_t first, n; /* the rows that it has now */
};

/* One for each column of the i-th selected row, valid until the next call. NULL: out of memory. */
const struct sc_strv *sc_cells_of_row(struct sc_text_cells *c, uint32_t i);

#define SC_LABEL_BYTES 32u

/* What stands around a column's cells. */
struct sc_cell_label {
    const char *before; /* SC_LABEL_BYTES more are readable behind it */
    uint32_t n;
    bool has_quote; /* after the cell */
};

/* Appends a row's cells from column `c` on, each with its label, or without labels with the separator unless it is the
 * first. Stops at one that does not exist or for which `out` would have to grow, and returns its column, or else n. */
static inline uint32_t sc_cells_put(struct sc_buf *out, const struct sc_strv *cells, uint32_t c, uint32_t n,
                                    const struct sc_cell_label *labels, char separator) {
    if (!cells || !out->p || out->failed)
        return c;
    char *to = (char *)out->p + out->n;
    const char *end = (char *)out->p + SC_MIN(out->cap, out->limit ? out->limit : out->cap);
    end = to + SC_MIN(end - to, (ptrdiff_t)INT32_MAX);
    for (; c < n && (ptrdiff_t)cells[c].n + (labels ? labels[c].n : 0) + SC_LABEL_BYTES < end - to; c++) {
        if (labels) {
            for (uint32_t at = 0; at < labels[c].n; at += SC_LABEL_BYTES)
                memcpy(to + at, labels[c].before + at, SC_LABEL_BYTES);
            to = sc_strv_append(to + labels[c].n, &cells[c]);
            *to = '"';
            to += labels[c].has_quote;
        } else {
            *to = separator;
            to = sc_strv_append(to + (c > 0), &cells[c]);
        }
    }
    out->n = (size_t)(to - (char *)out->p);
    return c;
}

#endif
