/* Metadata tables as relations. Threading and memory are those of tables/provider.h.
 * https://iceberg.apache.org/docs/latest/spark-queries/#inspecting-tables */
#ifndef SC_ICEBERG_INSPECT_H
#define SC_ICEBERG_INSPECT_H

#include "roles/driver/tables/iceberg/table.h"

/* The one that t's selector names, or else ICEBERG_OPERATION. The relation has a provider of its own. */
struct sc_error *sc_iceberg_metadata_table(const struct sc_iceberg_table *t, const struct sc_relation **ret);

#endif
