/* Schema inference as a scan. Its splits are those of files, and it has one BINARY column with a row for each split.
 * Any thread. */
#ifndef SC_INFERENCE_FILES_H
#define SC_INFERENCE_FILES_H

#include "roles/common/formats/format.h"

extern const struct sc_format sc_format_inference;

/* What it takes to learn a file's schema. */
enum sc_inference_extent {
    SC_INFERENCE_NONE,   /* tasks do not infer it */
    SC_INFERENCE_HEAD,   /* a header or a footer; the only split is the whole file */
    SC_INFERENCE_FILE,   /* all records in one pass; likewise */
    SC_INFERENCE_SPLITS, /* all records, in the splits that `inspect` gives without reading */
};
enum sc_inference_extent sc_inference_extent_of(const struct sc_format *f, const struct sc_option *options, uint32_t n);

struct sc_inference_row { /* borrows from the value of the column */
    struct sc_str split;  /* as sc_inference_put_split writes it */
    struct sc_str schema; /* for sc_inference_schema; equal bytes are equal schemas */
    uint64_t rows;
    bool rows_known;
};

void sc_inference_put_split(struct sc_buf *b, const struct sc_split *split);
bool sc_inference_read_row(struct sc_str value, struct sc_inference_row *ret); /* false: it is invalid */
/* A struct in `a`, as the format's `merge` takes it. NULL if it is nested too deeply to travel, or out of memory. */
const struct sc_type *sc_inference_schema(struct sc_arena *a, const struct sc_format *f, struct sc_str schema);

#endif
