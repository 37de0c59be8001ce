/* The statistics of an expression over one column, from those of the column. Private to the directory. */
#ifndef SC_SNAPSHOT_DERIVED_H
#define SC_SNAPSHOT_DERIVED_H

#include "roles/common/formats/format.h"

struct sc_zone;

struct sc_derived {
    const struct sc_expr *expr; /* a cast that keeps the order; or IN or =, which counts as null where it is not true */
    const struct sc_expr **literals; /* of the latter: sorted, without nulls */
    uint32_t n_literals;
};

/* e's first argument is a column. ret->expr is NULL for other expressions than those. False: out of memory. */
bool sc_derived_init(struct sc_arena *a, const struct sc_expr *e, struct sc_derived *ret);
struct sc_col_stats sc_derived_statistics(const struct sc_derived *d, const struct sc_col_stats *column, uint64_t rows,
                                          const struct sc_zone *zone);

#endif
