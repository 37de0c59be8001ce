/* Labels: INT constants that a statement gives to files, and reads as if they were partition columns. All in `a`. */
#ifndef SC_DELTA_LABELS_H
#define SC_DELTA_LABELS_H

#include "snapshot.h"

/* Replaces *file, an sc_delta_file, by a copy with these labels. */
struct sc_error *sc_delta_label_file(struct sc_arena *a, const struct sc_str *names, const uint32_t *values, uint32_t n,
                                     const struct sc_data_file **file);
/* Appends the column to the caller's copy of the metadata, whose arrays of columns are then its own. */
struct sc_error *sc_delta_add_label_column(struct sc_arena *a, struct sc_str name, struct sc_delta_metadata *m);

#endif
