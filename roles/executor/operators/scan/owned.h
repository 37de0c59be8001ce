/* Detected order: which values of a column can be in one split only, by the statistics in the files' footers. In a table that is
 * stored by its key that is nearly all of them, and what is computed for each key is complete when its split ends. */
#ifndef SC_EXECUTOR_OWNED_H
#define SC_EXECUTOR_OWNED_H

#include "roles/executor/operators/operator.h"

struct sc_owned { /* no other split has a value v with above < v < below; nulls may be anywhere */
    int64_t above, below;
};

/* For column `col` of p's output. *ret has an entry for each morsel of the pipeline that p is in, in x->arena. It is NULL unless the column
 * is an integer that comes from a scan through filters and projections alone, and most splits own most of their range. Reads footers. */
struct sc_error *sc_owned_find(struct sc_exec *x, const struct sc_plan *p, uint32_t col, const struct sc_owned **ret);

/* Is that column, an integer, likely to come in order? It may also pass the probe side of joins, or be a range's. By a few footers; any thread,
 * once the operators are built. */
struct sc_error *sc_seems_ordered(struct sc_exec *x, const struct sc_plan *p, uint32_t col, bool *ret);

#endif
