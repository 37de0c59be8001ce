/* One change of a Delta table: the version that it starts from, the definition as it will be, what it has read, and its
 * actions. Threading and memory are those of tables/provider.h. Nothing reaches the log before sc_delta_commit. */
#ifndef SC_WRITE_TRANSACTION_H
#define SC_WRITE_TRANSACTION_H

#include "base/uuid.h"
#include "columns.h"
#include "roles/driver/tables/change.h"
#include "roles/driver/tables/delta/table.h"
#include "roles/driver/tables/snapshot/walk.h"

#define SC_DELTA_BIT(feature) ((uint32_t)1 << SC_DELTA_FEATURE_##feature)
_Static_assert(SC_DELTA_FEATURES <= 32, "a set of features is a uint32_t");

struct sc_delta_transaction {
    struct sc_run *x;
    struct sc_arena *a;
    const struct sc_table_change *change;
    struct sc_delta_table table;
    const struct sc_delta_snapshot *snapshot; /* NULL: the table is new */
    int64_t log_time_us;                      /* sc_delta_log_time_us before that was read */
    struct sc_delta_trail trail;              /* up to the version before `version` */
    struct sc_uuid id;

    /* The definition (definition.h). */
    struct sc_delta_column *row;
    struct sc_delta_columns partition, clustering;
    struct sc_json_tree properties; /* an object */
    struct sc_str description;      /* .p NULL: none */
    uint32_t features, old_features;
    bool is_redefined, is_reclustered;
    bool is_replaced;                  /* or new: it keeps no column */
    bool has_unmapped_files;           /* it keeps files that have the columns' own names */
    struct sc_delta_metadata metadata; /* as of sc_delta_finish_definition */

    /* What concurrent commits must not have changed. */
    SC_VEC(const struct sc_logical *) queries;
    bool reads_all, reads_added_partitions;
    bool reads_other_version; /* a query may have seen rows that were added since `snapshot` */

    /* The actions. All files are sc_delta_file. */
    bool only_rearranges; /* dataChange is false */
    struct sc_data_files added, removed, changes;
    struct sc_texts removed_vectors; /* the URIs of files of deletion vectors that get tombstones */
    struct sc_texts written;         /* the paths of those that are deleted unless it commits */
    struct sc_str app_id;            /* .p NULL: it has no txn action */
    int64_t app_version;
    int64_t last_row_id;                     /* -1: none is taken */
    const char *operation;                   /* NULL: there is nothing to commit */
    struct sc_json_tree parameters, metrics; /* objects of strings */
    struct sc_str user_metadata;
    int64_t version; /* the next one or, once it has committed, its own */
    enum sc_commit_outcome outcome;
    bool is_unpublished;   /* its catalog has ratified it, but the log may lack it */
    bool protects_history; /* its version gets a checkpoint, and becomes that of checkpointProtection */
    bool is_preliminary;   /* the statement's work is still to come */
};

/* An error of that class, with the table's <path>, and a <name> and <detail> that may be left out. */
#define SC_DELTA_ERR(t, class, ...) sc_delta_error((t), SC_E_DELTA_##class, (const char *[2]){__VA_ARGS__})
#define SC_DELTA_COLUMN_ERR(t, class, column) SC_DELTA_ERR(t, class, sc_delta_column_path((t)->a, (column)))
#define SC_DELTA_TEXT(text) SC_F(SC_STR_FMT, SC_STR_ARG(text))
static inline struct sc_error *sc_delta_error(const struct sc_delta_transaction *t, enum sc_error_class cls,
                                              const char *const words[2]) {
    const struct sc_param params[] = {{"path", t->table.log.root.p}, {"name", words[0]}, {"detail", words[1]}};
    return sc_error_new(cls, params, !words[0] ? 1 : !words[1] ? 2 : 3);
}

static inline bool sc_delta_is_on(const struct sc_delta_transaction *t, const char *property) {
    return sc_str_ieqc(sc_json_get_text(&t->properties, property), "true");
}

static inline int64_t sc_delta_now_ms(const struct sc_delta_transaction *t) {
    return sc_when(t->x->s->env.clock).of_day / 1000;
}

/* ---- transaction.c ---- */

/* Refuses a table that has a feature which this writer lacks. *ret must stay in place. */
struct sc_error *sc_delta_begin(struct sc_run *x, const struct sc_table_change *change,
                                struct sc_delta_transaction *ret);
/* Before anything is written: can the storage commit safely? */
struct sc_error *sc_delta_check_store(const struct sc_delta_transaction *t);
/* Commits if `failure` is NULL, and else returns it. Without a commit, the written files are deleted. */
struct sc_error *sc_delta_end(struct sc_delta_transaction *t, struct sc_error *failure);
/* The files of the version that it starts from. */
struct sc_data_files sc_delta_live_files(const struct sc_delta_transaction *t);
bool sc_delta_has_vectors(const struct sc_delta_transaction *t); /* has one of those a deletion vector? */
uint64_t sc_delta_bytes_of(struct sc_data_files files);
/* Some files, read with t->metadata. */
struct sc_error *sc_delta_rows_of(struct sc_delta_transaction *t, struct sc_data_files files, struct sc_ast_rel *ret);
/* An aggregate of the rows that meet the condition, as text; .p NULL: null. The transaction then depends on all rows.
 */
struct sc_error *sc_delta_aggregate(struct sc_delta_transaction *t, sc_sql aggregate, sc_sql condition,
                                    struct sc_str *ret);
/* It depends on this analyzed plan, if the statement has read the table. */
struct sc_error *sc_delta_note_reads(struct sc_delta_transaction *t, const struct sc_logical *plan);
bool sc_delta_is_repeated(const struct sc_delta_transaction *t); /* by its app_id and app_version */
/* For the history. A tree becomes its JSON text. */
struct sc_error *sc_delta_add_parameter(struct sc_delta_transaction *t, const char *key,
                                        const struct sc_json_tree *value);
struct sc_error *sc_delta_add_columns_parameter(struct sc_delta_transaction *t, const char *key,
                                                struct sc_delta_columns columns);
struct sc_error *sc_delta_add_metric(struct sc_delta_transaction *t, const char *key, uint64_t value);

/* ---- managed.c: what tables whose commits go through a catalog refuse; NULL for other tables ---- */

struct sc_error *sc_delta_check_managed_statement(const struct sc_delta_transaction *t);
struct sc_error *sc_delta_check_managed_actions(const struct sc_delta_transaction *t);

/* ---- each prepares the actions for some kinds of change ---- */

struct sc_error *sc_delta_insert(struct sc_delta_transaction *t);  /* insert.c: also SAVE, and CREATE with a query */
struct sc_error *sc_delta_create(struct sc_delta_transaction *t);  /* create.c */
struct sc_error *sc_delta_clone(struct sc_delta_transaction *t);   /* import.c */
struct sc_error *sc_delta_convert(struct sc_delta_transaction *t); /* import.c */
struct sc_error *sc_delta_alter(struct sc_delta_transaction *t);   /* alter.c */
struct sc_error *sc_delta_alter_columns(struct sc_delta_transaction *t); /* alter_columns.c: the part of that */
/* ../maintenance/optimize.c: REORG of exactly these live files, without a result. */
struct sc_error *sc_delta_purge(struct sc_delta_transaction *t, struct sc_data_files files);
/* ../maintenance/auto_compaction.c: after a commit, if the table or the session asks for it. A failure is a warning. */
void sc_delta_auto_compact(struct sc_delta_transaction *t);
/* ../downgrade/drop.c: another part, which may first commit other transactions and begin t again. */
struct sc_error *sc_delta_drop_feature(struct sc_delta_transaction *t);
/* ../downgrade/mapping.c: rewrites all files, once the properties have turned column mapping off. */
struct sc_error *sc_delta_remove_mapping(struct sc_delta_transaction *t);

struct sc_error *sc_delta_report_clone(struct sc_delta_transaction *t); /* import.c: the statement's result */

#endif
