/* Private to the directory. Threading and memory are those of session/run.h. */
#ifndef SC_JDBC_CATALOG_PRIVATE_H
#define SC_JDBC_CATALOG_PRIVATE_H

#include "catalog.h"
#include "net/database/texts.h"
#include "roles/driver/tables/jdbc/jdbc.h"

/* One operation's connection. */
struct sc_jdbc_catalog {
    struct sc_run *x;
    const struct sc_namespace *ns;
    struct sc_jdbc_options o; /* with the table's whole name, or else the schema's, quoted */
    const struct sc_jdbc_catalog_sql *sql;
    struct sc_db *db;
};

/* ---- connection.c ---- */

typedef struct sc_error *sc_jdbc_catalog_operation(struct sc_jdbc_catalog *c, void *arg);

/* Runs it on a new connection, which is closed afterwards. `table` is NULL for an operation on the namespace. One that
 * has several parts is SCHEMA_NOT_FOUND. */
struct sc_error *sc_jdbc_catalog_run(struct sc_run *x, const struct sc_namespace *ns, const struct sc_str *table,
                                     sc_jdbc_catalog_operation *operation, void *arg);
/* The table that c is for, as one of the provider. */
struct sc_error *sc_jdbc_catalog_table(const struct sc_jdbc_catalog *c, struct sc_str name,
                                       const struct sc_table **ret);
/* In the statement's arena. An error if a part has a NUL. */
struct sc_error *sc_jdbc_catalog_quote(const struct sc_jdbc_catalog *c, struct sc_name_parts name, const char **ret);
/* In printf's format. */
struct sc_error *sc_jdbc_catalog_execute(const struct sc_jdbc_catalog *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
struct sc_error *sc_jdbc_catalog_refuse(const struct sc_namespace *ns, const char *feature);

/* ---- schemas.c ---- */

/* SCHEMA_NOT_FOUND unless that of c exists. */
struct sc_error *sc_jdbc_require_schema(struct sc_jdbc_catalog *c);

/* ---- those of sc_catalog_ops ---- */

struct sc_error *sc_jdbc_list_schemas(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret);
struct sc_error *sc_jdbc_describe_schema(struct sc_run *x, const struct sc_namespace *ns, struct sc_schema_info *ret);
struct sc_error *sc_jdbc_create_schema(struct sc_run *x, const struct sc_namespace *ns,
                                       const struct sc_schema_info *info);
struct sc_error *sc_jdbc_alter_schema(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_alter *how);
struct sc_error *sc_jdbc_drop_schema(struct sc_run *x, const struct sc_namespace *ns, bool cascade);
struct sc_error *sc_jdbc_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_ast_statement *s, const char *operation);

#endif
