/* Private to the directory. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_JDBC_PRIVATE_H
#define SC_ICEBERG_JDBC_PRIVATE_H

#include "net/database/texts.h"
#include "roles/driver/tables/iceberg/catalog/entries.h"

/* One operation's connection. */
struct sc_iceberg_jdbc {
    struct sc_run *x;
    const struct sc_namespace *ns;
    struct sc_db *db;
    bool has_types;       /* the column iceberg_type exists, and so there can be views */
    struct sc_str key[3]; /* the catalog, the namespace as it is stored, and a table's name, which the caller sets */
};

/* ---- connection.c ---- */

typedef struct sc_error *sc_iceberg_jdbc_operation(struct sc_iceberg_jdbc *j, void *arg);

/* Runs it on a new connection, which is closed afterwards. A transaction that is still open is rolled back. */
struct sc_error *sc_iceberg_jdbc_run(struct sc_run *x, const struct sc_namespace *ns,
                                     sc_iceberg_jdbc_operation *operation, void *arg);
/* With dots between its parts. An error if a part has one. */
struct sc_error *sc_iceberg_jdbc_namespace(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *ret);
/* Commits the transaction, and keeps the outcome in x->txn.outcome. */
struct sc_error *sc_iceberg_jdbc_commit(struct sc_iceberg_jdbc *j);
struct sc_error *sc_iceberg_jdbc_refuse(const struct sc_namespace *ns, const char *feature);

/* ---- namespaces.c ---- */

/* SCHEMA_NOT_FOUND unless a row belongs to this namespace, or to one below it. */
struct sc_error *sc_iceberg_jdbc_require(struct sc_iceberg_jdbc *j, const struct sc_namespace *ns);
/* Below the warehouse; NUL-terminated. */
struct sc_error *sc_iceberg_jdbc_directory(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *ret);

/* Those of sc_catalog_ops. */
struct sc_error *sc_iceberg_jdbc_list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                                 struct sc_name_parts *ret);
struct sc_error *sc_iceberg_jdbc_describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                    struct sc_schema_info *ret);
struct sc_error *sc_iceberg_jdbc_create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                  const struct sc_schema_info *info);
struct sc_error *sc_iceberg_jdbc_alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                                 const struct sc_ast_alter *how);
struct sc_error *sc_iceberg_jdbc_drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade);

#endif
