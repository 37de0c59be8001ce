/* Spark's JDBCTableCatalog. Threading and memory are those of session/run.h. */
#ifndef SC_JDBC_CATALOG_H
#define SC_JDBC_CATALOG_H

#include "roles/driver/session/catalogs.h"

extern const struct sc_catalog_ops sc_jdbc_catalog_ops;

#endif
