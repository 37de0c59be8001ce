/* The invariants of vector.h, which the checked build verifies for each batch and each result of a kernel.
 * The functions are pure. They return a static description of the first violation, or NULL. */
#ifndef SC_COLUMN_VALIDATE_H
#define SC_COLUMN_VALIDATE_H

#include "vector.h"

#define SC_VALIDATE_BYTES ((size_t)1 << 20)

/* The row count and the selection of `b`; not its columns. */
const char *sc_selection_validate(const struct sc_batch *b, uint32_t capacity_rows);

/* The selected rows of `b` in `v`, which must be a column like `field`. Adds to *bytes what a copy of them would take,
 * and stops once that exceeds SC_VALIDATE_BYTES: rows may share one huge array. */
const char *sc_vec_validate(const struct sc_vec *v, const struct sc_field *field, const struct sc_batch *b,
                            size_t *bytes);

#endif
