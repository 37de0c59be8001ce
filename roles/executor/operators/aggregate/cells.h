/* Aggregates whose FILTER clauses exclude each other (sc_lookup_cells): rows are sorted by their cells once, instead of
 * being tested for each aggregate. Private to aggregate/; one thread's. */
#ifndef SC_EXECUTOR_AGGREGATE_CELLS_H
#define SC_EXECUTOR_AGGREGATE_CELLS_H

#include "roles/common/expr/expr.h"

/* Cell i has the rows from starts[i] up to starts[i + 1], in their order. */
struct sc_cell_rows {
    uint32_t n_cells, *starts, *rows;
    unsigned char **groups;
};

struct sc_error *sc_cell_rows_init(struct sc_cell_rows *c, struct sc_arena *mem, const struct sc_expr *selector,
                                   uint32_t cap_rows);
/* `cells` is the selector's value, and groups[i] the group of the row sel[i]. */
void sc_cell_rows_sort(struct sc_cell_rows *c, const struct sc_vec *cells, const uint32_t *sel, uint32_t n,
                       unsigned char *const *groups);

#endif
