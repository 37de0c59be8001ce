/* The columns of a table, and the checks of its definition. They follow session/run.h. */
#ifndef SC_TABLES_COLUMNS_H
#define SC_TABLES_COLUMNS_H

#include "roles/driver/session/run.h"

/* ---- columns.c ---- */
struct sc_error *sc_run_check_name(struct sc_str name,
                                   struct sc_error_place at); /* of a table, view or schema that is to be */
/* DEFAULT e, as the catalog keeps it; an error unless it is constant and goes into the type. `statement`: for messages.
 */
struct sc_error *sc_run_default(struct sc_run *x, const char *statement, struct sc_str column,
                                const struct sc_type *type, const struct sc_ast_expr *e, struct sc_str *ret);
/* PARTITIONED BY (a, b) moves the columns of these names to the end; CLUSTERED BY is checked. */
struct sc_error *sc_run_partition_by(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Can the table's format hold its columns? */
struct sc_error *sc_run_check_types(struct sc_run *x, const struct sc_table *t);
void sc_run_put_name(struct sc_buf *b, struct sc_str s); /* a, `b c` */

/* ---- schema.c ---- */
/* Columns of a table or view, declared or as its files have them. In the run's arena. */
struct sc_error *sc_run_table_columns(struct sc_run *x, const struct sc_table *t, const struct sc_table_column **ret,
                                      uint32_t *ret_n);
/* The columns of a table as the analyzer wants them. */
struct sc_error *sc_run_target(struct sc_run *x, const struct sc_table *t, struct sc_target *ret);
/* The plan's columns in the order of a table that was made of them, where only partitioning has moved any. */
struct sc_error *sc_run_arrange(struct sc_run *x, const struct sc_table *t, const struct sc_logical *plan,
                                const struct sc_logical **ret);

#endif
