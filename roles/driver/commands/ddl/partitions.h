/* Private to the directory. */
#ifndef SC_DDL_PARTITIONS_H
#define SC_DDL_PARTITIONS_H

#include "roles/driver/commands/shared.h"

/* An error unless each value is one of its column's type as it is written, whatever the session's settings. */
struct sc_error *sc_run_check_partition_values(struct sc_run *x, const struct sc_table *t,
                                               const struct sc_ast_partition *v, uint32_t n);

#endif
