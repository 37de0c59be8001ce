/* The part of a write to a connector's table that Spark's planner does: it matches the query's columns with the
 * table's, checks the rows, and chooses what an overwrite removes. contrib/java/sparkc/connector/Target.java is the
 * other end. Threading and memory are those of tables/provider.h. */
#ifndef SC_TABLES_HOSTED_TARGET_H
#define SC_TABLES_HOSTED_TARGET_H

#include "hosted.h"
#include "roles/driver/tables/snapshot/checks.h"

struct sc_connector_target {
    struct sc_str description; /* the JVM's record; empty: the connector has version 1, and the rest is unset */
    struct sc_schema schema;   /* with the table's NOT NULL */
    struct sc_target columns;  /* without it */
    struct sc_str fields;      /* for the request of the write */
    struct sc_row_checks checks;
};

/* Loads the table of a write that `writer` describes. The schema, which may be NULL, is for a connector that takes one.
 */
struct sc_error *sc_connector_target_load(struct sc_run *x, struct sc_str name, struct sc_str writer,
                                          const struct sc_schema *schema, struct sc_connector_target **ret);
/* *ret_rows has the table's columns, and fails if a row violates a constraint. */
struct sc_error *sc_connector_target_analyze(struct sc_connector_target *t, const struct sc_ast_insert *s,
                                             const struct sc_logical **ret_rows, enum sc_replace *ret_replace);
/* Takes the error of that plan's job, and returns the one to report. `t` may be NULL. */
struct sc_error *sc_connector_target_explain(const struct sc_connector_target *t, struct sc_error *e);

#endif
