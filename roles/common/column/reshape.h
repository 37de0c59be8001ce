/* The same rows in another of the forms that vector.h allows. The checked build hands operators and kernels each form
 * in turn, since otherwise only certain files and plans produce them. */
#ifndef SC_COLUMN_RESHAPE_H
#define SC_COLUMN_RESHAPE_H

#include "vector.h"

enum sc_shape {
    SC_SHAPE_FLAT,       /* constants are repeated, and the values of nulls are garbage */
    SC_SHAPE_CONSTANT,   /* if the batch has one row */
    SC_SHAPE_DICTIONARY, /* also inside arrays, maps and structs */
    SC_SHAPE_SELECTION,  /* flat, with unselected rows of garbage in between */
    SC_SHAPE_COUNT,
};

struct sc_reshaped {
    struct sc_batch batch;
    struct sc_arena mem;
    struct sc_reshaped_dict *dicts; /* held */
};

/* A deep copy of the selected rows, of which there must be some, in a batch of at most `capacity_rows`. Columns that
 * are not `used` (NULL: all are) become empty. Fails only for lack of memory; free *ret in any case. */
struct sc_error *sc_batch_reshape(const struct sc_batch *b, const bool *used, enum sc_shape shape,
                                  uint32_t capacity_rows, struct sc_reshaped *ret);
void sc_reshaped_free(struct sc_reshaped *r);

#endif
