#include "cells.h"

struct sc_error *sc_cell_rows_init(struct sc_cell_rows *c, struct sc_arena *mem, const struct sc_expr *selector,
                                   uint32_t cap_rows) {
    c->n_cells = selector->n_args / 2;
    c->starts = SC_NEW_N(mem, uint32_t, (size_t)c->n_cells + 3);
    c->rows = SC_NEW_N(mem, uint32_t, cap_rows);
    c->groups = SC_NEW_N(mem, unsigned char *, cap_rows);
    return c->starts && c->rows && c->groups ? NULL : sc_error_no_memory();
}

void sc_cell_rows_sort(struct sc_cell_rows *c, const struct sc_vec *cells, const uint32_t *sel, uint32_t n,
                       unsigned char *const *groups) {
    const uint32_t *numbers = sc_vec_values(cells);
    uint32_t *starts = c->starts;
    memset(starts, 0, ((size_t)c->n_cells + 2) * sizeof *starts);
    for (uint32_t i = 0; i < n; i++)
        if (!sc_vec_is_null(cells, sel[i]))
            starts[numbers[sc_vec_index(cells, sel[i])] + 2]++;
    for (uint32_t i = 0; i < c->n_cells; i++)
        starts[i + 2] += starts[i + 1];
    for (uint32_t i = 0; i < n; i++) { /* moves each start one place to the left */
        if (sc_vec_is_null(cells, sel[i]))
            continue;
        const uint32_t at = starts[numbers[sc_vec_index(cells, sel[i])] + 1]++;
        c->rows[at] = sel[i];
        c->groups[at] = groups[i];
    }
}
