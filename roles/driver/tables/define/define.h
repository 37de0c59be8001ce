/* What catalogs and commands share to carry out CREATE and ALTER. Threading and memory are those of session/run.h. */
#ifndef SC_DEFINE_DEFINE_H
#define SC_DEFINE_DEFINE_H

#include "partitions.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/vended.h"
#include "roles/driver/tables/change.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/files/write.h"

/* ---- declare.c ---- */

/* Begins a temporary view, or a table or view of spark_catalog: its name, format, comment and properties. */
struct sc_error *sc_run_name_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Gives t, which has its name, the statement's format, path, options, properties and declared columns. */
struct sc_error *sc_run_declare_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Completes the columns and partitioning of such a table of files. *ret_rows is its query, or NULL. */
struct sc_error *sc_run_arrange_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                      const struct sc_logical **ret_rows);

/* The steps of those two. The table format that its path, LIKE or the session's default implies, if there is one. */
void sc_run_imply_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Refuses constraints, generated columns and REPLACE TABLE, unless t has a table format. */
struct sc_error *sc_run_check_beyond(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t);
/* The options without the path, and the path. */
struct sc_error *sc_run_split_options(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* The columns that the table is partitioned by come last, whatever their place in the list. */
struct sc_error *sc_run_typed_columns(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* The format of a table of files. */
struct sc_error *sc_run_choose_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* The query of CREATE TABLE … AS SELECT, whose columns become t's. */
struct sc_error *sc_run_analyze_rows(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                     const struct sc_logical **ret);

/* That of the statement, or else of t's schema in spark_catalog, for t and its columns. */
struct sc_error *sc_run_default_collation(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Strings without a collation of their own get the default one; 0: none. */
struct sc_error *sc_run_collate(struct sc_arena *a, uint16_t collation, const struct sc_type **t);

/* ---- formats.c: tables of table formats ---- */

/* Hands it to the format of its table, with the catalog unlocked. */
struct sc_error *sc_run_change(struct sc_run *x, struct sc_table_change change);
/* The format's error, with t's name. */
struct sc_error *sc_run_refuse(struct sc_run *x, const struct sc_table *t, enum sc_table_fault fault);
/* An error if t is of a table format. */
struct sc_error *sc_run_require_files(struct sc_run *x, const struct sc_table *t, const char *command);
/* What a catalog keeps of t, without a location. */
struct sc_error *sc_run_make_entry(struct sc_run *x, const struct sc_table *t, struct sc_table *ret);
/* Makes t external, with its path as an option. */
struct sc_error *sc_run_point_at(struct sc_run *x, struct sc_table *t, struct sc_str path);
/* An error unless the location is empty or t's. */
struct sc_error *sc_run_check_location(struct sc_run *x, const struct sc_table *t, struct sc_str location);
struct sc_error *sc_run_check_no_files(struct sc_run *x, const struct sc_table *t);      /* at its location */
struct sc_error *sc_run_is_table(struct sc_run *x, const struct sc_table *t, bool *ret); /* there */
/* A table, or the directory of parquet.`path`. */
struct sc_error *sc_run_find_source(struct sc_run *x, const struct sc_ast_name *name, struct sc_table *ret);
/* `old` is what the catalog has under t's name, or NULL. */
struct sc_error *sc_run_check_clauses(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                      const struct sc_table *t);
/* The format's commit for `c`. `enters_catalog` is that of sc_table_change. */
struct sc_error *sc_run_define(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                               bool enters_catalog);
/* With its checks. t has the statement's name, format, path and options. */
struct sc_error *sc_run_replace_in_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                          const struct sc_table *t);
struct sc_error *sc_run_alter_in_format(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t);

/* ---- adopt.c ---- */

/* Makes t a name for the table that a table format has at t->path. What `c` declares must agree with that. */
struct sc_error *sc_run_adopt_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);

/* ---- properties.c ---- */

/* Applies SET or UNSET to a copy of the list. The key `comment` stands for *comment. */
struct sc_error *sc_run_alter_properties(struct sc_run *x, const struct sc_ast_alter *s, struct sc_str *comment,
                                         struct sc_option **v, uint32_t *n);
/* A copy, sorted by key. */
struct sc_error *sc_run_sorted(struct sc_run *x, const struct sc_option *v, uint32_t n, struct sc_option **ret);

/* ---- overwrite.c ---- */

/* Does an overwrite keep the partitions that it does not write? The last partitionOverwriteMode of o's options decides,
 * or else the session's setting. */
struct sc_error *sc_run_overwrites_dynamically(struct sc_run *x, const struct sc_output *o, bool *ret);
/* UNSUPPORTED_OVERWRITE if the statement's query reads t. */
struct sc_error *sc_run_check_unread(struct sc_run *x, const struct sc_table *t);

/* ---- provided.c: tables of other providers than files ---- */

/* Completes t, which has the statement's format, path, options and columns. With a query, the columns are left out. */
struct sc_error *sc_run_define_provided(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
struct sc_output sc_provided_output(const struct sc_table *t, bool overwrites, bool is_insert); /* borrows t */
struct sc_error *sc_run_write_provided(struct sc_run *x, const struct sc_logical *plan, const struct sc_table *t,
                                       bool overwrites, bool is_insert);
/* For CREATE TABLE … AS SELECT in a named catalog. As in Spark, the table exists before its rows do, and a new one is
 * dropped if they cannot be written. */
struct sc_error *sc_run_fill_provided(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                      const struct sc_logical *rows, bool is_new);

/* ---- cluster.c ---- */

/* CLUSTER BY v; n 0: by nothing. The table's columns are known. */
struct sc_error *sc_run_cluster_by(struct sc_run *x, const struct sc_ast_name *v, uint32_t n, struct sc_error_place at,
                                   struct sc_table *t);
bool sc_run_is_clustered(const struct sc_table *t); /* by nothing, too, once it was said */
struct sc_error *sc_run_cluster_rows(struct sc_run *x, const struct sc_table *t); /* what DESCRIBE tells of it */

#endif
