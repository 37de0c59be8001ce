/* What a query may ask of the file that a row came from: the struct _metadata, which stands in no file. In a scan it is one of the columns
 * that folders.h adds. */
#ifndef SC_FORMATS_ORIGIN_H
#define SC_FORMATS_ORIGIN_H

#include "roles/common/column/vector.h"
#include "roles/common/plan/scan.h"

#define SC_ORIGIN_COLUMN SC_STR("_metadata")

/* Its type; in `a`, NULL when memory is exhausted. */
const struct sc_type *sc_origin_type(struct sc_arena *a, bool by_rows);
/* Its value for the rows of a split: a constant of that type, but for their numbers in the file. by_rows: the split counts rows, not bytes, the
 * whole file is its block, and numbers[i] is said of the i-th row of each batch. */
struct sc_error *sc_origin_value(struct sc_arena *a, const struct sc_type *t, const struct sc_split *s, bool by_rows, int64_t *numbers, struct sc_vec *ret);

#endif
