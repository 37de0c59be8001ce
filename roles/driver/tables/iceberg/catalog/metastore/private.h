/* Private to the directory. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_METASTORE_PRIVATE_H
#define SC_ICEBERG_METASTORE_PRIVATE_H

#include "roles/driver/catalog/external/external.h"
#include "roles/driver/metastore/changes.h"
#include "roles/driver/tables/iceberg/catalog/entries.h"

#define SC_ICEBERG_VIEW_TYPE "ICEBERG-VIEW"

static inline bool sc_iceberg_is_view_entry(const struct sc_metastore_table *t) {
    return sc_str_ieqc(sc_parameters_get(&t->parameters, SC_METASTORE_TABLE_TYPE), SC_ICEBERG_VIEW_TYPE);
}

/* A namespace as a database. */
struct sc_iceberg_database {
    const struct sc_metastore *metastore;
    struct sc_str name; /* empty: no database can be that namespace */
};

struct sc_error *sc_iceberg_database_open(struct sc_run *x, const struct sc_namespace *ns,
                                          struct sc_iceberg_database *ret);
/* *ret is NULL if the name is not that of an Iceberg table or view. */
struct sc_error *sc_iceberg_database_find(const struct sc_iceberg_database *d, struct sc_str name,
                                          const struct sc_metastore_table **ret);
/* The directory of its new tables, NUL-terminated; empty if nothing names one. SCHEMA_NOT_FOUND. */
struct sc_error *sc_iceberg_database_directory(struct sc_run *x, const struct sc_namespace *ns,
                                               const struct sc_iceberg_database *d, struct sc_str *ret);

/* ---- pointer.c: for sc_iceberg_catalog_kind ---- */

extern const struct sc_iceberg_pointers sc_iceberg_metastore_pointers;
struct sc_error *sc_iceberg_metastore_stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                            struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v);

#endif
