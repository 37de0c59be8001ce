/* One commit to an Iceberg table. Threading and memory are those of tables/provider.h.
 *
 * Data files are written once. When another writer commits first, the metadata is loaded again, the change is checked
 * against it, and only the manifests are written anew. */
#ifndef SC_ICEBERG_TRANSACTION_H
#define SC_ICEBERG_TRANSACTION_H

#include "roles/driver/tables/change.h"
#include "roles/driver/tables/iceberg/scan/scan.h"
#include "roles/driver/tables/snapshot/row_change.h"

enum sc_iceberg_operation {
    SC_ICEBERG_NO_SNAPSHOT,
    SC_ICEBERG_APPEND,
    SC_ICEBERG_CHANGE, /* "append", "delete" or "overwrite", by what it adds and removes */
    SC_ICEBERG_OVERWRITE,
    SC_ICEBERG_REPLACE, /* the rows stay the same */
};

struct sc_iceberg_transaction {
    struct sc_iceberg_table table; /* at the version that the next attempt builds on */
    struct sc_arena *a;
    const struct sc_table_change *change;
    struct sc_str branch;
    const struct sc_iceberg_snapshot *base; /* the branch's head when it began; may be NULL */

    /* ---- the change ---- */
    bool is_new, is_replaced;
    bool is_redefined; /* table.metadata has been changed, which holds while nobody else changes the definition */
    /* Called before each attempt; may be NULL. It may change table.metadata and the members below, and set is_void. */
    struct sc_error *(*prepare)(struct sc_iceberg_transaction *t);
    void *arg;
    bool is_void; /* nothing is committed */
    enum sc_iceberg_operation operation;
    struct sc_iceberg_entries added, removed; /* data and delete files; those whose data files go, go too */
    struct sc_json_tree summary;              /* further members of the snapshot's */
    bool rewrites_manifests;                  /* they are merged, and ordered by partition */
    int64_t rewritten_spec_id;                /* of those; SC_ICEBERG_NONE: any */
    SC_VEC(size_t) manifest_order;            /* the positions of that spec's fields to order by; empty: all */

    /* ---- what must not have changed since `base` ---- */
    struct sc_data_files touched;            /* tasks, which must be live and have the same deletes */
    bool allows_new_equalities;              /* the added files have base's sequence number, so those apply to them */
    SC_VEC(const struct sc_logical *) reads; /* analyzed plans, which must not get other rows of the table */

    /* ---- the outcome ---- */
    struct sc_texts written; /* resolved paths, which are deleted unless it commits */
    int64_t snapshot_id;
    enum sc_commit_outcome outcome;
};

static inline bool sc_iceberg_rewrites_spec(const struct sc_iceberg_transaction *t, int64_t spec_id) {
    return t->rewrites_manifests && (t->rewritten_spec_id == SC_ICEBERG_NONE || t->rewritten_spec_id == spec_id);
}

/* ---- transaction.c ---- */

/* `change` needs only a table, and must outlive *ret. If it has a `create`, a missing table is no error but is_new. */
struct sc_error *sc_iceberg_begin(struct sc_run *x, const struct sc_table_change *change,
                                  struct sc_iceberg_transaction *ret);
/* CREATE or REPLACE by change->create; `query` as for sc_iceberg_define. */
struct sc_error *sc_iceberg_redefine(struct sc_iceberg_transaction *t, const struct sc_type *query);
/* Commits if `failure` is NULL. Else, or if the commit surely fails, it deletes what was written. */
struct sc_error *sc_iceberg_end(struct sc_iceberg_transaction *t, struct sc_error *failure);
/* Now, but after the last commit: Iceberg's library refuses logs that go back in time. */
int64_t sc_iceberg_commit_time_ms(const struct sc_iceberg_transaction *t);
/* Of the writer, or else of the table's name; .p NULL: it is not given. */
struct sc_str sc_iceberg_write_option(const struct sc_iceberg_transaction *t, const char *key);

struct sc_iceberg_path {
    struct sc_str written, resolved; /* as metadata names it, and as to be opened; NUL-terminated */
};

/* `name` in the table's directory for "data" or for "metadata"; an empty one stands for the directory. */
struct sc_error *sc_iceberg_place(const struct sc_iceberg_transaction *t, const char *kind, struct sc_str name,
                                  struct sc_iceberg_path *ret);

struct sc_iceberg_new_file {
    struct sc_str resolved, content;
};

/* Writes new files of one directory durably, in any order, and adds them to t->written. n > 0. */
struct sc_error *sc_iceberg_put_files(struct sc_iceberg_transaction *t, const struct sc_iceberg_new_file *files,
                                      size_t n);

/* ---- files.c ---- */

struct sc_iceberg_layout {
    const struct sc_iceberg_spec *spec; /* NULL: the default one */
    enum {
        SC_ICEBERG_AS_DEFINED, /* by the table's distribution mode and sort order */
        SC_ICEBERG_ONE_TASK,
        SC_ICEBERG_RANGES,     /* n_ranges of partition and order */
        SC_ICEBERG_AS_PLANNED, /* the plan's partitions stay, but are sorted */
        SC_ICEBERG_AS_ORDERED, /* and so does their order */
    } distribution;
    uint32_t n_ranges;
    const struct sc_ast_query *order; /* whose ORDER BY replaces the sort order; may be NULL */
};

/* Runs the plan, and adds its files. It has the current schema's columns, and may have SC_ROW_ID and
 * SC_ICEBERG_LAST_UPDATED after them. */
struct sc_error *sc_iceberg_write_rows(struct sc_iceberg_transaction *t, const struct sc_logical *plan,
                                       struct sc_iceberg_layout layout);
/* The live rows of these tasks: the current schema's columns, then those of `extra`. */
struct sc_error *sc_iceberg_rows_of(struct sc_iceberg_transaction *t, struct sc_data_files tasks,
                                    struct sc_schema extra, struct sc_ast_rel *ret);
/* Those of `among`, a part of what sc_iceberg_numbered_tasks gave, in which a row meets the condition. */
struct sc_error *sc_iceberg_find_tasks(struct sc_iceberg_transaction *t, struct sc_data_files numbered,
                                       struct sc_data_files among, sc_sql condition, struct sc_data_files *ret);
/* The extra columns that rows keep when they move; none before version 3. */
struct sc_schema sc_iceberg_lineage(const struct sc_iceberg_transaction *t);
/* A last guard against lost or doubled rows: do the added data files have the live rows of `copied`, and n_new more?
 * Where only a scan can count those, it passes. */
struct sc_error *sc_iceberg_check_row_count(const struct sc_iceberg_transaction *t, struct sc_data_files copied,
                                            uint64_t n_new);

/* ---- partitions.c ---- */

sc_sql sc_iceberg_value_of(struct sc_arena *a, const struct sc_iceberg_field *f); /* which is in no collection */

/* ---- metrics.c ---- */

/* Sets the counts and bounds of an existing file, whose rows e has, from the statistics of the current schema's
 * columns. */
struct sc_error *sc_iceberg_take_statistics(const struct sc_iceberg_table *t, const struct sc_col_stats *columns,
                                            struct sc_iceberg_entry *e);

/* ---- insert.c ---- */

/* Writes change->insert, and defines the table if it is new or replaced. It takes `prepare` for an overwrite. */
struct sc_error *sc_iceberg_insert(struct sc_iceberg_transaction *t);
/* A `prepare` that removes all files of the branch. */
struct sc_error *sc_iceberg_remove_all(struct sc_iceberg_transaction *t);
/* Of the branch as it is now or, if there is none yet, of the main one; may be NULL. */
const struct sc_iceberg_snapshot *sc_iceberg_branch_head(const struct sc_iceberg_transaction *t);

/* ---- the provider's methods ---- */

struct sc_error *sc_iceberg_change(struct sc_run *x, const struct sc_table_change *change);
extern const struct sc_row_operations sc_iceberg_row_operations;

#endif
