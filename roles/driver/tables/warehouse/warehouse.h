/* spark_catalog, in sparkc's own warehouse or in a metastore. Threading and memory are those of session/run.h. */
#ifndef SC_WAREHOUSE_WAREHOUSE_H
#define SC_WAREHOUSE_WAREHOUSE_H

#include "roles/driver/session/catalogs.h"

extern const struct sc_catalog_ops sc_warehouse_ops;

#endif
