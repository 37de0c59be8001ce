/* A statement's use of a metastore. It belongs to one thread; calls block, and results lie in its arena.
 *
 * A server that cannot be reached is METASTORE_UNAVAILABLE, one that refuses is METASTORE_REFUSED, and a change without
 * a reply is STORAGE_OUTCOME_UNKNOWN. A refused change may have been made too, so changes go through changes.h. Names
 * are in lower case. */
#ifndef SC_METASTORE_METASTORE_H
#define SC_METASTORE_METASTORE_H

#include "base/cancel.h"
#include "base/storage.h"
#include "base/warn.h"
#include "filter.h"
#include "roles/common/conf/conf.h"

#define SC_METASTORE_URIS "hive.metastore.uris"
#define SC_METASTORE_FACTORY "hive.metastore.client.factory.class"

enum sc_metastore_kind { SC_METASTORE_NONE, SC_METASTORE_HIVE, SC_METASTORE_GLUE };

/* Idle connections. Any thread. */
struct sc_metastore_pool;
struct sc_error *sc_metastore_pool_new(struct sc_metastore_pool **ret);
void sc_metastore_pool_free(struct sc_metastore_pool *pool); /* NULL is fine */

struct sc_metastore_env { /* all is borrowed */
    struct sc_arena *a;
    const struct sc_cancel *cancel;
    const struct sc_storage *storage; /* has AWS's credentials */
    const struct sc_conf *conf;
    struct sc_metastore_pool *pool;
    struct sc_str catalog;           /* its name in statements */
    const struct sc_option *options; /* of an Iceberg catalog; they come before `conf` */
    uint32_t n_options;
    const struct sc_warner *warner; /* may be NULL */
};

struct sc_metastore {
    const struct sc_metastore_ops *ops;
    enum sc_metastore_kind kind;
    struct sc_metastore_env env;
    const char *name; /* for messages: "the Hive metastore thrift://host:9083" */
    void *client;
};

struct sc_metastore_alteration {
    const struct sc_metastore_table *from, *to; /* with one name; `from` was read */
    const char *guard; /* the parameter that tells Hive's versions apart; NULL: SC_METASTORE_DDL_TIME */
    bool is_minor;     /* Glue need not archive the old version */
};

/* Where a database or a table must exist and does not, the error is SCHEMA_NOT_FOUND or TABLE_NOT_FOUND. */
struct sc_metastore_ops {
    struct sc_error *(*list_databases)(const struct sc_metastore *m, struct sc_metastore_names *ret);
    struct sc_error *(*get_database)(const struct sc_metastore *m, struct sc_str name,
                                     struct sc_metastore_database *ret);
    /* SCHEMA_EXISTS. */
    struct sc_error *(*create_database)(const struct sc_metastore *m, const struct sc_metastore_database *d);
    struct sc_error *(*alter_database)(const struct sc_metastore *m, const struct sc_metastore_database *d);
    /* It removes no files. The caller checks that it has no tables; SCHEMA_NOT_EMPTY if the server objects. */
    struct sc_error *(*drop_database)(const struct sc_metastore *m, struct sc_str name, bool cascade);

    /* In any order. A missing database may have none. */
    struct sc_error *(*list_tables)(const struct sc_metastore *m, struct sc_str database,
                                    struct sc_metastore_tables *ret);
    /* *ret is NULL if it or its database is missing. */
    struct sc_error *(*get_table)(const struct sc_metastore *m, struct sc_str database, struct sc_str name,
                                  const struct sc_metastore_table **ret);
    /* TABLE_EXISTS. */
    struct sc_error *(*create_table)(const struct sc_metastore *m, const struct sc_metastore_table *t);
    /* WRITE_CONFLICT if the server finds that the table is no longer `from`. */
    struct sc_error *(*alter_table)(const struct sc_metastore *m, const struct sc_metastore_alteration *change);
    /* TABLE_EXISTS. Hive moves the files of a managed table. */
    struct sc_error *(*rename_table)(const struct sc_metastore *m, const struct sc_metastore_table *from,
                                     const struct sc_metastore_table *to);
    /* With `discards`, a server that can move files to a trash does that with those of a managed table. */
    struct sc_error *(*drop_table)(const struct sc_metastore *m, const struct sc_metastore_table *t, bool discards);

    struct sc_error *(*list_partitions)(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_filter *filter, struct sc_metastore_partitions *ret);
    /* These three take several requests, so some partitions may have changed before an error. The first leaves out
     * those that exist, and the last those that do not; it removes no files. */
    struct sc_error *(*add_partitions)(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                       const struct sc_metastore_partitions *all);
    struct sc_error *(*alter_partitions)(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                         const struct sc_metastore_partitions *all);
    struct sc_error *(*drop_partitions)(const struct sc_metastore *m, const struct sc_metastore_table *t,
                                        const struct sc_metastore_partitions *all);

    /* The exclusive lock of a table's name, which Iceberg's writers take. NULL: the server has none. */
    struct sc_error *(*lock)(const struct sc_metastore *m, struct sc_str database, struct sc_str name, int64_t *ret);
    void (*unlock)(const struct sc_metastore *m, int64_t lock); /* also after a cancellation */
};

/* One of Hive's settings, which may have spark.hadoop. or spark. before it; NULL if it is not set, or is empty. */
const char *sc_metastore_setting(const struct sc_conf *conf, const char *key);
/* What Hive's settings name. An error if that is a metastore of another kind. */
struct sc_error *sc_metastore_kind_of(const struct sc_conf *conf, enum sc_metastore_kind *ret);
/* Checks the settings, and sends nothing. */
struct sc_error *sc_metastore_open(enum sc_metastore_kind kind, const struct sc_metastore_env *env,
                                   struct sc_metastore *ret);

/* An error of a class with the parameter schemaName or, if `table` is not empty, relationName. */
struct sc_error *sc_metastore_error(const struct sc_metastore *m, enum sc_error_class cls, struct sc_str database,
                                    struct sc_str table);
/* `catalog`.`database`.`table`, in its arena; NULL: out of memory. */
const char *sc_metastore_table_name(const struct sc_metastore *m, struct sc_str database, struct sc_str table);

/* ---- for the clients ---- */

/* The catalog's option, which may be NULL, or else its option hadoop.KEY, or else the setting. Both may be missing. */
const char *sc_metastore_option(const struct sc_metastore *m, const char *option, const char *key);
/* "VERB `catalog`.`database`.`table`", in its arena; NULL: out of memory. */
const char *sc_metastore_action(const struct sc_metastore *m, const char *verb, struct sc_str database,
                                struct sc_str table);
struct sc_error *sc_metastore_conflict(const struct sc_metastore *m, const struct sc_metastore_table *t);
/* "Cannot ACTION: … refuses". The reason is the server's, and is shortened. */
struct sc_error *sc_metastore_refused(const struct sc_metastore *m, const char *action, struct sc_str reason);
/* METASTORE_UNAVAILABLE, or for a change that may have been made STORAGE_OUTCOME_UNKNOWN. Takes over `cause`. */
struct sc_error *sc_metastore_failed(const struct sc_metastore *m, const char *action, bool is_uncertain,
                                     struct sc_error *cause);

#endif
