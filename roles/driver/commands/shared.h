/* Writing a query's rows to files: INSERT, CREATE TABLE … AS SELECT. Private to the folder. */
#ifndef SC_SESSION_WRITE_H
#define SC_SESSION_WRITE_H

#include "roles/driver/session/run.h"
#include "roles/driver/tables/files/partitions.h"
#include "roles/driver/commit/commit.h"

/* What is gone when the rows are there. */
enum sc_replace {
    SC_REPLACE_NOTHING,
    SC_REPLACE_ALL,        /* below `under` */
    SC_REPLACE_PARTITIONS, /* those that the rows fall into */
    SC_REPLACE_REMOVALS,   /* what the caller has put into the commit's `removals` */
};

/* Commits a write's staged files in place of sc_run_write_commit. */
struct sc_publisher {
    struct sc_error *(*publish)(struct sc_publisher *p, struct sc_run *x, struct sc_commit *c, const char *suffix);
};

struct sc_output {
    struct sc_str path, format;
    struct sc_option *options;
    uint32_t n_options;
    uint32_t n_partition;   /* the last so many columns of the plan */
    const struct sc_table *spread; /* by whose buckets the files are; NULL: it has none */
    enum sc_replace replace;
    struct sc_str under;    /* "a=1": of the partitions; empty: the whole table */
    enum sc_durable durable;
    const struct sc_table *table; /* the target as the statement saw it; without a name for a directory */
    bool creates;           /* it is put into the catalog with its rows */
    bool supersedes;        /* with `creates`: it takes the place of what has its name */
    bool needs_file;        /* one is written even without rows, so that readers find the columns */
    bool if_not_exists;     /* of that table, or else of the partition `under`: nothing happens if it exists */
    bool is_static;         /* `under` names one whole partition, which exists afterwards even without rows */
    bool fails_if_replacing; /* what `replace` selects must have no files */
    struct sc_publisher *publisher; /* may be NULL */
};

/* Runs the plan; all of its rows are in the table when this returns NULL, else none (tables/provider.c). */
struct sc_error *sc_run_write(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o);
/* The frame around staging files in c->folder and listing them in c->files (publish.c). Call sc_commit_end in every case. */
struct sc_error *sc_run_write_begin(struct sc_run *x, const struct sc_output *o, struct sc_commit *c);
/* Commits the files with the table's partition list. WRITE_CONFLICT if concurrent statements leave no place for it. */
struct sc_error *sc_run_write_commit(struct sc_run *x, const struct sc_output *o, struct sc_commit *c, const char *suffix);
/* WRITE_CONFLICT in place of e if a concurrent statement is why the job failed; else e. */
struct sc_error *sc_run_write_failure(struct sc_run *x, const struct sc_output *o, struct sc_error *e);
/* Locks the catalog and gives the table's current entry; WRITE_CONFLICT if it is gone, or its files are to be written otherwise. */
struct sc_error *sc_run_unchanged(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret);
/* Adds the entries of a directory to c->removals. */
struct sc_error *sc_run_clear(struct sc_run *x, struct sc_commit *c, struct sc_str directory);
/* Removes the directory if it holds nothing but what dead writers left; *ret_occupied if it stays (create.c). */
struct sc_error *sc_run_vacate(struct sc_run *x, struct sc_str directory, bool *ret_occupied);
/* Durably; `to` does not exist, `from` need not (create.c). */
struct sc_error *sc_run_move_directory(struct sc_run *x, struct sc_str from, struct sc_str to);
/* The error for a new table whose directory has files. */
struct sc_error *sc_run_check_empty(struct sc_run *x, const struct sc_table *t);
/* Appends the columns that the directories of t's files name to its declared ones, and makes them its partition columns (create.c). */
struct sc_error *sc_run_discover_partitioning(struct sc_run *x, struct sc_table *t);
/* How a table's files are written: those of a managed table live as long as the catalog. */
enum sc_durable sc_run_durable(const struct sc_run *x, const struct sc_table *t);
/* What sc_run_write does about a table's place, format and options. */
struct sc_error *sc_run_output(struct sc_run *x, const struct sc_table *t, struct sc_output *ret);
/* Does an overwrite keep the partitions that it does not write? The last partitionOverwriteMode of o's options decides,
 * or else the session's setting (insert.c). */
struct sc_error *sc_run_overwrites_dynamically(struct sc_run *x, const struct sc_output *o, bool *ret);
/* UNSUPPORTED_OVERWRITE if the statement's query reads t (insert.c). */
struct sc_error *sc_run_check_unread(struct sc_run *x, const struct sc_table *t);
/* The columns of a table as the analyzer wants them. */
struct sc_error *sc_run_target(struct sc_run *x, const struct sc_table *t, struct sc_target *ret);
/* Where a schema's managed tables lie, and one of that name. */
struct sc_error *sc_run_schema_path(struct sc_run *x, const struct sc_schema_info *info, struct sc_str *ret);
struct sc_error *sc_run_managed_path(struct sc_run *x, struct sc_str schema, struct sc_str name, struct sc_str *ret);
/* The plan's columns in the order of a table that was made of them, where only partitioning has moved any. */
struct sc_error *sc_run_arrange(struct sc_run *x, const struct sc_table *t, const struct sc_logical *plan, const struct sc_logical **ret);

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
};
/* The partitions of a table that agree with PARTITION (…), sorted. A column that the table is not partitioned by is an error. */
struct sc_error *sc_run_partitions(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n, struct sc_part **ret, uint32_t *ret_n);
/* Where a column without a value is a mistake, and must not select every partition. */
struct sc_error *sc_run_require_values(const struct sc_ast_partition *v, uint32_t n);
/* Only the error for a column that the table is not partitioned by. */
struct sc_error *sc_run_check_partition_columns(struct sc_run *x, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n);
/* Gives t these partitions, which are sorted here; the statistics of others go. */
struct sc_error *sc_run_set_partitions(struct sc_run *x, struct sc_table *t, struct sc_partition *v, size_t n);
/* ADD, DROP, RENAME, SET LOCATION and RECOVER, with the catalog locked (alter_partitions.c). */
struct sc_error *sc_run_alter_partitions(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t, const char *operation);
/* What the catalog knows of one: its files, and what ANALYZE found, empty when it was not asked. */
struct sc_error *sc_run_partition_parameters(struct sc_run *x, const struct sc_table *t, const struct sc_part *part, const struct sc_option **ret, uint32_t *ret_n);
struct sc_str sc_run_partition_statistics(const struct sc_table *t, const struct sc_part *part);
/* PARTITIONS_NOT_FOUND, PARTITIONS_ALREADY_EXIST with what was said. */
struct sc_error *sc_run_partition_error(struct sc_run *x, enum sc_error_class cls, const struct sc_table *t, const struct sc_ast_partition *v, uint32_t n);

/* ---- partition_names.c ---- */
/* Are decimals below 1E-6 written with an exponent in the names of t's partitions? Takes no lock. */
struct sc_error *sc_run_uses_exponents(struct sc_run *x, const struct sc_table *t, bool *ret);
/* If so, these respell what a cast gave: the value of partition column c, or a name, which may lack its last columns. */
struct sc_error *sc_partition_value_with_exponent(struct sc_arena *a, const struct sc_table *t, uint32_t c,
                                                  struct sc_str *value);
struct sc_error *sc_partition_name_with_exponents(struct sc_arena *a, const struct sc_table *t, struct sc_str *name);

/* ---- cluster.c ---- */
/* CLUSTER BY v; n 0: by nothing. The table's columns are known. */
struct sc_error *sc_run_cluster_by(struct sc_run *x, const struct sc_ast_name *v, uint32_t n, struct sc_error_place at, struct sc_table *t);
bool sc_run_is_clustered(const struct sc_table *t); /* by nothing, too, once it was said */
struct sc_error *sc_run_cluster_rows(struct sc_run *x, const struct sc_table *t); /* what DESCRIBE tells of it */
void sc_run_put_name(struct sc_buf *b, struct sc_str s); /* a, `b c` (describe.c) */

/* ---- describe_json.c ---- */
/* `part` NULL: the whole table, with its columns v. */
struct sc_error *sc_run_describe_json(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *v, uint32_t n, const struct sc_part *part);

#endif
