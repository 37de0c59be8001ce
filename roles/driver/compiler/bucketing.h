/* CLUSTERED BY (…) [SORTED BY (…)] INTO n BUCKETS, as a statement says it and as the catalog keeps it. */
#ifndef SC_COMPILER_BUCKETING_H
#define SC_COMPILER_BUCKETING_H

#include "roles/common/plan/specs.h"

/* How the rows of a table are spread over its files. */
struct sc_bucketing {
    uint32_t n; /* of buckets; 0: it has none */
    uint32_t n_columns, n_sort;
    const struct sc_str *columns, *sort;
};

#endif
