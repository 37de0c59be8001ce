/* What the commands on tables share. Private to commands/. */
#ifndef SC_COMMANDS_SHARED_H
#define SC_COMMANDS_SHARED_H

#include "commands.h"
#include "roles/driver/tables/define/define.h"

/* ---- ddl/create.c ---- */
/* In the session or in its catalog. */
struct sc_error *sc_run_put_view(struct sc_run *x, const struct sc_table *t, enum sc_if_exists if_exists);

/* ---- inspect/describe.c ---- */
/* What the catalog knows of a partition: its files, and what ANALYZE found, empty when it was not asked. */
struct sc_error *sc_run_partition_parameters(struct sc_run *x, const struct sc_table *t, const struct sc_part *part, const struct sc_option **ret, uint32_t *ret_n);

/* ---- inspect/table_formats.c ---- */
/* As sc_run_find, but a table of a table format is as its log describes it. */
struct sc_error *sc_run_find_described(struct sc_run *x, const struct sc_ast_name *name, const struct sc_table **ret);
/* DESCRIBE HISTORY and DETAIL. *ret_done false: the statement is about a column of a table with such a name. */
struct sc_error *sc_run_describe_aspect(struct sc_run *x, const struct sc_ast_statement *s, bool *ret_done);
/* The rows of DESCRIBE for all partition_names of a described table, as transforms. */
struct sc_error *sc_run_describe_transforms(struct sc_run *x, const struct sc_table *t);
/* Is one of a described table's partition_names a column, and not a transform such as days(ts)? */
bool sc_is_partition_column(const struct sc_table *t, struct sc_str name);
/* SHOW PARTITIONS of a table that has partition_names. */
struct sc_error *sc_run_show_logged_partitions(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t);

/* ---- describe_json.c ---- */
/* `part` NULL: the whole table, with its columns v. */
struct sc_error *sc_run_describe_json(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *v, uint32_t n, const struct sc_part *part);

#endif
