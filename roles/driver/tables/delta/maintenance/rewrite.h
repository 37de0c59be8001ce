/* The query that rewrites all bins. Private to the directory. */
#ifndef SC_MAINTENANCE_REWRITE_H
#define SC_MAINTENANCE_REWRITE_H

#include "optimize.h"
#include "roles/driver/tables/delta/write/rows.h"

/* Its columns that are not written. */
enum sc_rewrite_column {
    SC_REWRITE_BIN,
    SC_REWRITE_FIRST_OUTPUT, /* of the bin's new files, among those of all bins */
    SC_REWRITE_N_OUTPUTS,
    SC_REWRITE_SAMPLING,                  /* one of so many rows is sampled */
    SC_REWRITE_LABELS,                    /* how many those are, which each file has as constants */
    SC_REWRITE_PLACE = SC_REWRITE_LABELS, /* in the order */
    SC_REWRITE_OUTPUT,
    SC_REWRITE_LOW,  /* of a search among quantiles: the last that is less than the value */
    SC_REWRITE_HIGH, /* and the last that is not greater */
    SC_REWRITE_COLUMNS
};

struct sc_delta_rewrite {
    const struct sc_delta_optimization *o;
    struct sc_delta_transaction *t;
    struct sc_str names[SC_REWRITE_COLUMNS];
    uint32_t n_outputs;
    const struct sc_logical *plan;
};

static inline sc_sql sc_rewrite_column(const struct sc_delta_rewrite *r, enum sc_rewrite_column column) {
    return sc_sql_column(r->t->a, r->names[column]);
}

/* ---- order.c ---- */

uint32_t sc_delta_sampling_of(const struct sc_delta_optimization *o, const struct sc_delta_bin *bin);
/* Adds SC_REWRITE_PLACE and SC_REWRITE_OUTPUT to the plan. It runs a job for each sample. */
struct sc_error *sc_delta_order_rows(struct sc_delta_rewrite *r);

#endif
