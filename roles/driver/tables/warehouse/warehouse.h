/* spark_catalog, in sparkc's own warehouse or in a metastore. Threading and memory are those of session/run.h. */
#ifndef SC_WAREHOUSE_WAREHOUSE_H
#define SC_WAREHOUSE_WAREHOUSE_H

#include "roles/driver/session/catalogs.h"

extern const struct sc_catalog_ops sc_warehouse_ops;

/* Takes a statement's error, which may be NULL. Where it concerns a table that an earlier application has left in the
 * warehouse, and the catalog does not last, the one that is returned names the setting for that. */
struct sc_error *sc_warehouse_explain_error(struct sc_run *x, struct sc_error *e);
/* Has the working directory the metastore that Spark creates when none is configured? */
bool sc_warehouse_is_beside_derby(void);

#endif
