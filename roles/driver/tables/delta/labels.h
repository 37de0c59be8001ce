/* Labels: INT constants that a statement gives to files, and reads as if they were partition columns. All in `a`. */
#ifndef SC_DELTA_LABELS_H
#define SC_DELTA_LABELS_H

#include "snapshot.h"

/* Appends the column to the caller's copy of the metadata, whose arrays of columns are then its own. */
struct sc_error *sc_delta_add_label_column(struct sc_arena *a, struct sc_str name, struct sc_delta_metadata *m);

#endif
