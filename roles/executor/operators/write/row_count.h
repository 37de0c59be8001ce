/* The output of a write that makes no files: one row, in which only SC_WRITTEN_ROWS counts. */
#ifndef SC_EXECUTOR_ROW_COUNT_H
#define SC_EXECUTOR_ROW_COUNT_H

#include "roles/executor/operators/operator.h"

struct sc_counted_write {
    struct sc_node node;       /* first */
    atomic_int_least64_t rows; /* each thread of the sink adds its own */
};

/* For the node of a struct sc_counted_write. */
extern const struct sc_source_fns sc_row_count_source;

#endif
