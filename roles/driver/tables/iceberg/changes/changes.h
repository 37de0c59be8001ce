/* Reads of a range of snapshots, which the options give. Threading and memory are those of tables/provider.h.
 * *ret_is_fixed is false if later commits may extend the range. */
#ifndef SC_ICEBERG_CHANGES_H
#define SC_ICEBERG_CHANGES_H

#include "roles/driver/tables/iceberg/table.h"

/* The rows that appends added, whether or not they were deleted later. Other snapshots are left out. */
struct sc_error *sc_iceberg_read_appends(const struct sc_iceberg_table *t, struct sc_relation **ret,
                                         bool *ret_is_fixed);
/* The rows of the data files that were added or removed; so a copied row is both deleted and inserted. */
struct sc_error *sc_iceberg_read_changes(const struct sc_iceberg_table *t, struct sc_relation **ret,
                                         bool *ret_is_fixed);

#endif
