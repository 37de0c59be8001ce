/* The procedures in the namespace `system` of an Iceberg catalog. Threading and memory are those of tables/provider.h.
 * https://iceberg.apache.org/docs/latest/spark-procedures/ */
#ifndef SC_ICEBERG_PROCEDURES_H
#define SC_ICEBERG_PROCEDURES_H

#include "roles/driver/session/catalogs.h"

/* For sc_open_catalog.call. */
struct sc_error *sc_iceberg_call(struct sc_run *x, const struct sc_namespace *ns,
                                 const struct sc_ast_procedure_call *call);
/* For sc_provider.purge. */
struct sc_error *sc_iceberg_purge(struct sc_run *x, const struct sc_table *table);

#endif
