/* What the commands on tables share. Private to commands/. */
#ifndef SC_COMMANDS_SHARED_H
#define SC_COMMANDS_SHARED_H

#include "commands.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/loans.h"
#include "roles/driver/tables/change.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/files/write.h"

/* Removes the directory if it holds nothing but what dead writers left; *ret_occupied if it stays (create.c). */
struct sc_error *sc_run_vacate(struct sc_run *x, struct sc_str directory, bool *ret_occupied);
/* Durably; `to` does not exist, `from` need not (create.c). */
struct sc_error *sc_run_move_directory(struct sc_run *x, struct sc_str from, struct sc_str to);
/* Does an overwrite keep the partitions that it does not write? The last partitionOverwriteMode of o's options decides,
 * or else the session's setting (insert.c). */
struct sc_error *sc_run_overwrites_dynamically(struct sc_run *x, const struct sc_output *o, bool *ret);
/* UNSUPPORTED_OVERWRITE if the statement's query reads t (insert.c). */
struct sc_error *sc_run_check_unread(struct sc_run *x, const struct sc_table *t);

/* Applies ALTER SCHEMA to a description (alter.c). */
struct sc_error *sc_run_alter_schema_info(struct sc_run *x, const struct sc_ast_alter *s, struct sc_schema_info *info);

/* ---- ddl/table_formats.c ---- */
/* CREATE TABLE in a named catalog. */
struct sc_error *sc_run_create_named(struct sc_run *x, const struct sc_ast_create *c);
/* Hands it to the format of its table, with the catalog unlocked. */
struct sc_error *sc_run_change(struct sc_run *x, struct sc_table_change change);
/* t has the statement's name, format, path and options. `old` is what the catalog has under that name, or NULL. */
struct sc_error *sc_run_create_in_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old, struct sc_table *t);
struct sc_error *sc_run_alter_in_format(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t);
/* An error unless the location is empty or t's. */
struct sc_error *sc_run_check_location(struct sc_run *x, const struct sc_table *t, struct sc_str location);
/* An error if t is of a table format. */
struct sc_error *sc_run_require_files(struct sc_run *x, const struct sc_table *t, const char *command);
/* Makes t external, with its path as an option. */
struct sc_error *sc_run_point_at(struct sc_run *x, struct sc_table *t, struct sc_str path);

/* Creates or adopts the table at t->path without an entry in any catalog, and describes it. */
struct sc_error *sc_run_create_unregistered(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, struct sc_table *ret);

/* ---- ddl/lent.c ---- */
/* CREATE TABLE in a catalog that has a lender. */
struct sc_error *sc_run_create_lent(struct sc_run *x, const struct sc_ast_create *c, const struct sc_namespace *ns);
/* An error if t is lent, and the change would have to be recorded in its catalog. */
struct sc_error *sc_run_check_alterable(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t, const char *operation);

/* ---- ddl/create.c ---- */
/* Gives t, which has its name, the statement's format, path, options, properties and declared columns. */
struct sc_error *sc_run_declare_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Completes the columns and partitioning of such a table of files. *ret_rows is its query, or NULL. */
struct sc_error *sc_run_arrange_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, const struct sc_logical **ret_rows);

/* ---- ddl/adopt.c ---- */
/* Makes t a name for the table that a table format has at t->path. What `c` declares must agree with that. */
struct sc_error *sc_run_adopt_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);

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

/* ---- provided.c: tables of other providers than files ---- */
/* Completes t, which has the statement's format, path, options and columns. With a query, the columns are left out. */
struct sc_error *sc_run_define_provided(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
struct sc_error *sc_run_write_provided(struct sc_run *x, const struct sc_logical *plan, const struct sc_table *t, bool overwrites);

/* ---- partitions.c ---- */
/* A constant as the text that names a folder; .p NULL: null. */
struct sc_error *sc_run_value_text(struct sc_run *x, const struct sc_ast_expr *value, const struct sc_type *type, struct sc_str *ret);
/* The folder that PARTITION (a = 1, b) names as far as values are given: "a=1". Those must come first, in the table's order. */
struct sc_error *sc_run_partition_folder(struct sc_run *x, const struct sc_table *t, const struct sc_target *to,
                                         const struct sc_ast_partition *v, uint32_t n, struct sc_str *ret);

struct sc_part {           /* a partition that there is */
    struct sc_str folder;  /* its name: "a=1/b=2" */
    struct sc_str directory; /* of its files; absolute */
    struct sc_str *values; /* one a column; .p NULL: null */
    struct sc_str statistics; /* as sc_table.part_facts has them; may be empty */
};
/* The partitions of a table that agree with PARTITION (…), sorted. A column that the table is not partitioned by is an error. */
struct sc_error *sc_run_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n, struct sc_part **ret, uint32_t *ret_n);
/* Where a column without a value is a mistake, and must not select every partition. */
struct sc_error *sc_run_require_values(const struct sc_ast_partition *v, uint32_t n);
/* Only the error for a column that the table is not partitioned by. */
struct sc_error *sc_run_check_partition_columns(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n);
/* ADD, DROP, RENAME, SET LOCATION and RECOVER, with the catalog locked (alter_partitions.c). */
struct sc_error *sc_run_alter_partitions(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t, const char *operation);
/* What the catalog knows of one: its files, and what ANALYZE found, empty when it was not asked. */
struct sc_error *sc_run_partition_parameters(struct sc_run *x, const struct sc_table *t, const struct sc_part *part, const struct sc_option **ret, uint32_t *ret_n);
/* PARTITIONS_NOT_FOUND, PARTITIONS_ALREADY_EXIST with what was said. */
struct sc_error *sc_run_partition_error(struct sc_run *x, enum sc_error_class cls, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n);

/* ---- cluster.c ---- */
/* CLUSTER BY v; n 0: by nothing. The table's columns are known. */
struct sc_error *sc_run_cluster_by(struct sc_run *x, const struct sc_ast_name *v, uint32_t n, struct sc_error_place at, struct sc_table *t);
bool sc_run_is_clustered(const struct sc_table *t); /* by nothing, too, once it was said */
struct sc_error *sc_run_cluster_rows(struct sc_run *x, const struct sc_table *t); /* what DESCRIBE tells of it */

/* ---- describe_json.c ---- */
/* `part` NULL: the whole table, with its columns v. */
struct sc_error *sc_run_describe_json(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *v, uint32_t n, const struct sc_part *part);

#endif
