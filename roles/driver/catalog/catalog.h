/* The catalog: which tables and views there are, and what a query has to know of the files behind them.
 *
 * One catalog (spark_catalog) serves all sessions of a driver; it lives in memory, and on disk too after sc_catalog_open, or in a metastore
 * (external/external.h). Only sc_catalog_find and sc_catalog_fact go beyond the memory: statements use transaction.h for the rest. Temporary views belong to a session and are kept
 * in a sc_table_set of its own. Names are told apart without regard to case and kept in lower case.
 *
 * Tables and relations are immutable and counted: what a statement was planned with stays until its sc_hold is released, whatever
 * DROP or a changed file does meanwhile. The catalog is safe from any thread; a sc_table_set and a sc_hold belong to one. */
#ifndef SC_DRIVER_CATALOG_H
#define SC_DRIVER_CATALOG_H

#include <stdatomic.h>

#include "roles/driver/compiler/bucketing.h"
#include "roles/driver/compiler/compile.h"

#define SC_CATALOG_NAME "spark_catalog"
#define SC_ROOT_NAMESPACE "." /* the `schema` of a table directly in a named catalog */
#define SC_INFORMATION_SCHEMA "information_schema"
#define SC_GLOBAL_TEMP "global_temp" /* the schema of global temporary views */

/* First member of what is counted. The object lies in its own arena. */
struct sc_shared {
    atomic_uint refs;
    struct sc_arena mem;
    void (*release)(struct sc_shared *s); /* drops what it holds, before its arena goes; may be NULL */
};

/* Zeroed, counted, and the first thing in its own arena. NULL: out of memory. */
void *sc_shared_new(size_t size, void (*release)(struct sc_shared *s));
static inline void *sc_shared_ref(void *s) {
    atomic_fetch_add_explicit(&((struct sc_shared *)s)->refs, 1, memory_order_relaxed);
    return s;
}
void sc_shared_unref(void *s); /* NULL is fine */

/* What a statement keeps. Zero is empty. */
struct sc_hold {
    void **v;
    uint32_t n, cap;
};
/* Takes over one reference, also when it fails. */
struct sc_error *sc_hold_add(struct sc_hold *h, void *shared);
void sc_hold_release(struct sc_hold *h);

/* What ANALYZE TABLE … FOR COLUMNS found. */
struct sc_column_facts {
    bool known;
    uint64_t distinct, nulls, average_length, longest; /* lengths: characters, or bytes of what has a fixed size */
    struct sc_str min, max;                            /* as text; .p NULL: none */
    struct sc_str histogram;                           /* lines, separated as schemas are; .p NULL: none */
};

struct sc_table_column {
    struct sc_str name;
    const struct sc_type *type;
    bool nullable;
    struct sc_str comment;
    struct sc_str default_sql; /* DEFAULT, as written; .p NULL: none */
    struct sc_str source;      /* views: name of the query's column; empty: the one at its position */
    struct sc_column_facts facts;
    struct sc_str missing;     /* what rows of older files have, which lack the column: a text as a folder's name has it; .p NULL: null */
    struct sc_str metadata;    /* as a field's */
};

struct sc_partition {
    struct sc_str name;     /* "a=1/b=2", escaped as a directory is */
    struct sc_str location; /* of its files: absolute, or relative to the table's path; empty: the same as `name` */
    bool has_other_format;  /* than its table, as only a metastore can say */
};

struct sc_external;
struct sc_external_listing;

/* What a catalog can do. spark_catalog has all of these; the others declare theirs (session/catalogs.h). */
enum sc_catalog_capability {
    SC_CATALOG_FLAT = 1 << 0,         /* a namespace has one part, names ignore case, and tables cannot change theirs */
    SC_CATALOG_LOCKS = 1 << 1,        /* statements look up what they change under the lock of transaction.h */
    SC_CATALOG_V1_OUTPUT = 1 << 2,    /* DESCRIBE and SHOW print Spark's forms for its session catalog */
    SC_CATALOG_DESCRIBES = 1 << 3,    /* an entry has the table's location and comment, and not only its name */
    SC_CATALOG_ALTERS = 1 << 4,       /* the definition of a table can change */
    SC_CATALOG_PARTITIONS = 1 << 5,   /* it records those of tables of files */
    SC_CATALOG_STATISTICS = 1 << 6,   /* it keeps what ANALYZE finds */
    SC_CATALOG_VIEWS = 1 << 7,
    SC_CATALOG_FUNCTIONS = 1 << 8,
    SC_CATALOG_HIVE_FORMATS = 1 << 9, /* a DataFrameWriter may name the format `hive` */
    SC_CATALOG_FILE_SINKS = 1 << 10,  /* streams may write to tables that have no table format */
    SC_CATALOG_DIRECTORIES = 1 << 11, /* it takes a table's location as the driver has resolved it */
    SC_CATALOG_VIEW_MODES = 1 << 12,  /* its views keep WITH SCHEMA, WITH METRICS and DEFAULT COLLATION */
};

/* The partitions that the catalog records for a table (partitions.h). */
struct sc_partition_list {
    bool is_tracked;            /* the table has exactly these; else, as in release 0.1.0, the directories under its path decide */
    bool is_pending;            /* they are tracked by a metastore, and none of them has been listed */
    uint32_t n;
    struct sc_partition *v;     /* sorted by name */
    const struct sc_external_listing *listing; /* what they were when a metastore listed them; no copy of the table has it */
};

/* What ANALYZE TABLE found. That of columns is in sc_table_column. */
struct sc_table_statistics {
    bool analyzed;              /* it has counted the rows */
    uint64_t n_rows, n_bytes;   /* of the table's files; it counts as long as they have this size */
    bool parts_counted;         /* CREATE TABLE … AS SELECT counted the files of its partitions */
    uint32_t n_parts;
    struct sc_option *parts;    /* what ANALYZE TABLE … PARTITION found: of a folder "445 bytes, 1 rows" */
};

/* The columns or transforms of a clause: a, s.x, days(t). */
struct sc_table_terms {
    uint32_t n;
    const struct sc_str *v;
};

/* What only the files or the temporary view of a DataFrame have. It is never stored. */
struct sc_table_dataframe {
    uint32_t n_more_paths;
    const struct sc_str *more_paths; /* after the table's own */
    const struct sc_resolved *resolved; /* of a view, whose text is then only for display */
    struct sc_shared *owner;    /* of `resolved`; each counted copy of the table holds it */
};

/* A table over files, or a view. */
struct sc_table {
    struct sc_shared shared;
    bool is_view;               /* has `view`; else files */
    bool temporary;
    bool external;              /* tables: LOCATION or a path was given */
    struct sc_str schema;       /* empty: a session's temporary view. In a named catalog: sc_table_namespace */
    struct sc_str name;
    /* One more part of the name that it was looked up by, which a path has after a '#': "snapshots", "branch_audit",
     * "tag_v1", "at_timestamp_1", "snapshot_id_1", "changes". Empty: none. It is never stored. */
    struct sc_str selector;
    struct sc_str catalog;      /* a named catalog, and then it is never stored; empty: SC_CATALOG_NAME */
    unsigned catalog_lacks;     /* of that: enum sc_catalog_capability */
    struct sc_str comment;
    int64_t created_us;
    uint32_t n_columns;         /* files: as declared, 0: the files tell. Views: of the result */
    struct sc_table_column *columns;
    uint32_t n_properties;
    struct sc_option *properties;
    uint16_t collation;         /* DEFAULT COLLATION, which the columns have already; 0: none */
    bool in_metastore;          /* it is a table of external/external.h */
    struct sc_view_definition view;
    struct sc_table_dataframe dataframe;
    /* files */
    struct sc_str format;
    struct sc_str path;
    uint32_t n_options;         /* without the path */
    struct sc_option *options;
    bool hive;                  /* a Hive-format table, whose INSERT OVERWRITE keeps the partitions that it does not write */
    bool may_be_hive;           /* release 0.1.0 created it, and did not record that */
    bool may_share_files;       /* it is managed, but they may be those of the warehouse that this one is a copy of */
    uint32_t n_partition;       /* the last so many columns stand in the names of folders */
    struct sc_table_terms partition_names; /* in place of that, in a table format's description; never stored */
    struct sc_table_terms cluster;         /* CLUSTER BY, as it is written */
    struct sc_bucketing buckets;
    struct sc_partition_list partitions;
    struct sc_table_statistics statistics;
};

/* A shallow copy that is not counted. Copying the whole struct would race with other threads' references. */
static inline struct sc_table sc_table_borrow(const struct sc_table *t) {
    struct sc_table copy = {0};
    memcpy((char *)&copy + sizeof t->shared, (const char *)t + sizeof t->shared, sizeof *t - sizeof t->shared);
    return copy;
}

/* Its own path for 0, and then those of a DataFrame, up to dataframe.n_more_paths. */
static inline struct sc_str sc_table_path_at(const struct sc_table *t, size_t i) {
    return i ? t->dataframe.more_paths[i - 1] : t->path;
}

/* Names as the catalog writes them in messages: `spark_catalog`.`s`.`t`, or `t`. In `a`; NULL when memory is exhausted. */
const char *sc_table_name(struct sc_arena *a, const struct sc_table *t);
/* Its parts, with the selector last. */
struct sc_error *sc_table_name_parts(struct sc_arena *a, const struct sc_table *t, struct sc_name_parts *ret);

static inline struct sc_str sc_table_catalog(const struct sc_table *t) {
    return t->catalog.n ? t->catalog : SC_STR(SC_CATALOG_NAME);
}

static inline bool sc_table_catalog_has(const struct sc_table *t, enum sc_catalog_capability capability) {
    return !(t->catalog_lacks & capability);
}

/* For display. That of a named catalog is as sc_name_join writes it. */
static inline struct sc_str sc_table_namespace(const struct sc_table *t) {
    return t->catalog.n && sc_str_eqc(t->schema, SC_ROOT_NAMESPACE) ? SC_STR("") : t->schema;
}

/* Tables sorted by name. */
struct sc_table_set {
    struct sc_table **v;
    uint32_t n, cap;
};
void sc_table_set_free(struct sc_table_set *s);
/* Stores a deep copy of *t. TABLE_EXISTS (TEMP_VIEW_EXISTS) unless one of the flags says otherwise. */
struct sc_error *sc_table_set_put(struct sc_table_set *s, const struct sc_table *t, bool or_replace, bool if_not_exists);
struct sc_table *sc_table_set_get(const struct sc_table_set *s, struct sc_str name); /* borrowed, or NULL */
bool sc_table_set_remove(struct sc_table_set *s, struct sc_str name);

struct sc_catalog;
struct sc_error *sc_catalog_new(struct sc_catalog **ret); /* with the schema `default` */
void sc_catalog_free(struct sc_catalog *c);
/* Keeps it in a directory, which any number of processes may share; the first transaction reads it. Before other threads use the catalog. */
struct sc_error *sc_catalog_open(struct sc_catalog *c, const struct sc_storage *storage, struct sc_str folder);
bool sc_catalog_lasts(const struct sc_catalog *c); /* does it outlive the process? */

struct sc_schema_info {
    struct sc_str name, comment, location;
    uint32_t n_properties;
    struct sc_option *properties;
    uint16_t collation; /* of new tables' strings; 0: none said */
};
struct sc_error *sc_catalog_create_schema(struct sc_catalog *c, const struct sc_schema_info *s, bool if_not_exists);
struct sc_error *sc_catalog_drop_schema(struct sc_catalog *c, struct sc_str name, bool if_exists, bool cascade);
/* In `a`, sorted by name; SCHEMA_NOT_FOUND. */
struct sc_error *sc_catalog_schemas(struct sc_catalog *c, struct sc_arena *a, struct sc_schema_info **ret, uint32_t *ret_n);
struct sc_error *sc_catalog_schema(struct sc_catalog *c, struct sc_arena *a, struct sc_str name, struct sc_schema_info *ret);

/* As sc_table_set_put, into t->schema: SCHEMA_NOT_FOUND. Global temporary views go to SC_GLOBAL_TEMP. */
struct sc_error *sc_catalog_put(struct sc_catalog *c, const struct sc_table *t, bool or_replace, bool if_not_exists);
/* Changes what a schema is described by; its name stays. */
struct sc_error *sc_catalog_alter_schema(struct sc_catalog *c, const struct sc_schema_info *info);
/* *ret_there NULL is fine. */
struct sc_error *sc_catalog_remove(struct sc_catalog *c, struct sc_str schema, struct sc_str name, bool *ret_there);
/* All tables and views of a schema, by name, held by `hold`; SCHEMA_NOT_FOUND. */
struct sc_error *sc_catalog_tables(struct sc_catalog *c, struct sc_arena *a, struct sc_hold *hold, struct sc_str schema,
                                   const struct sc_table ***ret, uint32_t *ret_n);

struct sc_txn;

/* Whose names: a session's. */
struct sc_scope {
    const struct sc_table_set *temporary;
    const struct sc_table_set *path_options; /* may be NULL; path_options.h */
    struct sc_str schema;            /* the current one */
    struct sc_str path;              /* where names without a schema are looked up: sc_path_next. Empty: in the current one */
    const struct sc_conf *conf;
    const struct sc_reader_env *env; /* to look into files with */
    struct sc_txn *txn;              /* the statement's; NULL: files are listed without locks */
    struct sc_external *external;    /* the statement's; NULL: the catalog has no metastore */
    /* Asks a table's provider for its relation, with `open_arg`; sc_catalog_fact's arena and hold own the answer. */
    struct sc_error *(*open)(void *arg, const struct sc_table *t, const struct sc_relation **ret);
    /* For sc_catalog_fact, also with `open_arg`: as sc_catalog_find, in all catalogs. NULL: there is only this one. */
    struct sc_error *(*find)(void *arg, const struct sc_scope *s, struct sc_name_parts name, const struct sc_table **ret);
    /* Likewise, before it reads what it has found; t NULL: a path. May be NULL. */
    struct sc_error *(*admit)(void *arg, const struct sc_table *t, struct sc_fact *fact);
    void *open_arg;
    /* For information_schema. NULL: everything is listed. */
    bool (*may_see)(const void *arg, enum sc_securable securable, struct sc_name_parts name);
    const void *may_see_arg;
    /* For remote storage. */
    const struct sc_map *probes; /* path to sc_probe: what has just been seen there; may be NULL */
    bool skips_probes;
    bool reads_few_partitions;   /* of those in the table's directory */
};

/* The table or view that 1 to 3 parts name; *ret NULL when there is none. Held by `hold`. */
struct sc_error *sc_catalog_find(struct sc_catalog *c, const struct sc_scope *s, struct sc_hold *hold, const struct sc_str *parts,
                                 uint32_t n, const struct sc_table **ret);
void sc_catalog_refresh(struct sc_catalog *c); /* files may have changed unnoticed */
/* Answers the analyzer's question; what it refers to is in `a` or held by `hold`. */
struct sc_error *sc_catalog_fact(struct sc_catalog *c, const struct sc_scope *s, struct sc_arena *a, struct sc_hold *hold,
                                 const struct sc_fact_request *what, struct sc_fact *ret);

/* Private to the folder. */
struct sc_table *sc_table_copy(const struct sc_table *t); /* deep, with one reference; NULL: out of memory */

#endif
