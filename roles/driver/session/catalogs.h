/* The catalogs of a session: spark_catalog, and those that spark.sql.catalog.NAME sets. A catalog is opened anew from
 * the settings for each use. Threading and memory are those of run.h; errors name the object.
 *
 * Names in spark_catalog ignore case, and its namespaces have one part. In the others case matters, namespaces nest,
 * and the one without parts is the root. */
#ifndef SC_SESSION_CATALOGS_H
#define SC_SESSION_CATALOGS_H

#include "roles/common/plan/table_names.h"
#include "run.h"

struct sc_catalog_ops;
struct sc_namespace;
struct sc_committer; /* these four are in vended.h */
struct sc_proposal;
struct sc_ratified;
struct sc_vended;

struct sc_open_catalog {
    const struct sc_catalog_ops *ops;
    const void *kind;          /* the implementation's own */
    struct sc_str name;        /* empty: SC_CATALOG_NAME */
    struct sc_str format;      /* of all its tables; empty: each has its own */
    struct sc_option *options; /* spark.sql.catalog.NAME.*, without that */
    uint32_t n_options;
    /* Runs a CALL of a procedure in `ns`, and sets the statement's result. NULL: the catalog has none. */
    struct sc_error *(*call)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_procedure_call *call);
};

struct sc_namespace {
    const struct sc_open_catalog *catalog;
    struct sc_name_parts name;
};

enum sc_access { SC_ACCESS_READ, SC_ACCESS_WRITE };

/* What became of a request that has failed. */
enum sc_delivery {
    SC_UNDELIVERED, /* the server cannot have acted on it */
    SC_ANSWERED,
    SC_UNANSWERED, /* it may still be on its way */
};

enum sc_if_exists { SC_IF_EXISTS_CHANGE, SC_IF_EXISTS_FAIL, SC_IF_EXISTS_SKIP };

struct sc_provenance {
    struct sc_str owner;   /* may be empty */
    struct sc_str creator; /* a program and its version */
    bool dates_partitions; /* each has a time of its own */
};

/* Where a namespace must exist and does not, the error is SCHEMA_NOT_FOUND. What a catalog cannot do is an error too,
 * so only the last group of methods may be NULL. ../tables/define has what implementations share. */
struct sc_catalog_ops {
    unsigned capabilities; /* of enum sc_catalog_capability */

    /* The last parts of those directly below, sorted. */
    struct sc_error *(*list_namespaces)(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret);
    /* ret->name is for display, and ret->location is where new tables go. */
    struct sc_error *(*describe_namespace)(struct sc_run *x, const struct sc_namespace *ns, struct sc_schema_info *ret);
    /* SCHEMA_EXISTS. info->name is not set. */
    struct sc_error *(*create_namespace)(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_schema_info *info);
    struct sc_error *(*alter_namespace)(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_ast_alter *how);
    /* SCHEMA_NOT_EMPTY without `cascade`. */
    struct sc_error *(*drop_namespace)(struct sc_run *x, const struct sc_namespace *ns, bool cascade);

    /* Tables and views, sorted by name. */
    struct sc_error *(*list_tables)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n);
    /* *ret is NULL if the table or its namespace does not exist. */
    struct sc_error *(*find_table)(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret);
    /* CREATE and REPLACE, with the query and the flags of `c`, whose name is in `ns`. */
    struct sc_error *(*create_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c);
    /* These three take a table of `ns` from sc_run_find_locked, and the last two also a view.
     * ALTER TABLE other than RENAME TO, which includes the changes to partitions. `operation` is for messages. */
    struct sc_error *(*alter_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                    const struct sc_ast_statement *s, const char *operation);
    struct sc_error *(*drop_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge);
    /* `to` is in the same catalog. */
    struct sc_error *(*rename_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name);

    /* The namespace that is current once the catalog is chosen, unless a setting names it. */
    struct sc_error *(*default_namespace)(struct sc_run *x, const struct sc_namespace *root, struct sc_name_parts *ret);
    /* REFRESH TABLE, for a catalog that has caches of its own. */
    struct sc_error *(*refresh_table)(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name);
    /* With SC_CATALOG_VIEWS. Stores a new view, or a changed one. TABLE_EXISTS. */
    struct sc_error *(*put_view)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *view,
                                 enum sc_if_exists if_exists);
    /* Where list_tables leaves out the views, as Iceberg's catalogs do. They have little more than their names. */
    struct sc_error *(*list_views)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                   uint32_t *ret_n);
    /* With SC_CATALOG_PARTITIONS. For sc_run_list_partitions. */
    struct sc_error *(*list_partitions)(struct sc_run *x, const struct sc_str *names, size_t n, struct sc_table *t);
    /* With SC_CATALOG_V1_OUTPUT. Of the namespace if t is NULL. */
    struct sc_error *(*provenance)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   struct sc_provenance *ret);
    /* For vended.h. `held` has the options and the path of the table `name`, as it was found. An error unless `access`
     * is allowed. */
    struct sc_error *(*vend)(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                             const struct sc_table *held, enum sc_access access, struct sc_vended *ret);
    /* The last three are for tables with SC_VENDED_COMMITS. An error if the table has been dropped or replaced. */
    struct sc_error *(*list_commits)(const struct sc_committer *c, struct sc_ratified *ret);
    /* The atomic step. Any refusal is an error, also that another writer was first; *ret then says whether the caller
     * must read the state. The same proposal may be sent again. */
    struct sc_error *(*ratify)(const struct sc_committer *c, const struct sc_proposal *p, enum sc_delivery *ret);
    /* All commits up to `version` are durably in the table's log, so the catalog may forget them. */
    struct sc_error *(*note_published)(const struct sc_committer *c, int64_t version);
};

/* An empty name is spark_catalog. CATALOG_NOT_FOUND, or what is wrong with its settings. */
struct sc_error *sc_run_catalog(struct sc_run *x, struct sc_str name, const struct sc_open_catalog **ret);
/* Those that the user may see, spark_catalog among them; sorted. */
struct sc_error *sc_run_catalog_names(struct sc_run *x, struct sc_name_parts *ret);

static inline bool sc_namespace_is_named(const struct sc_namespace *ns) {
    return ns->catalog->name.n > 0;
}

static inline bool sc_namespace_has(const struct sc_namespace *ns, enum sc_catalog_capability capability) {
    return ns->catalog->ops->capabilities & capability;
}

static inline struct sc_str sc_namespace_catalog(const struct sc_namespace *ns) {
    return sc_namespace_is_named(ns) ? ns->catalog->name : SC_STR(SC_CATALOG_NAME);
}

/* TABLE_OPERATION unless t's catalog has the capability. */
struct sc_error *sc_run_require_catalog(struct sc_run *x, const struct sc_table *t,
                                        enum sc_catalog_capability capability, const char *operation);

/* ---- from names in statements; none of these checks that anything exists but the catalog ---- */

/* Is it a namespace, or a table, of a named catalog? No parts mean the current namespace. */
bool sc_run_is_named_namespace(const struct sc_run *x, const struct sc_ast_name *n);
bool sc_run_is_named_table(const struct sc_run *x, const struct sc_ast_name *n);
/* For spark_catalog it has the last part alone: commands have their own errors for longer names. */
struct sc_error *sc_run_namespace(struct sc_run *x, const struct sc_ast_name *n, struct sc_namespace *ret);
/* The namespace in which a table or view of this name would be created. */
struct sc_error *sc_run_namespace_for(struct sc_run *x, const struct sc_ast_name *table, struct sc_namespace *ret);
/* Has the catalog of that namespace the capability? A name that leads nowhere counts as one of spark_catalog. */
struct sc_error *sc_run_catalog_has(struct sc_run *x, const struct sc_ast_name *table,
                                    enum sc_catalog_capability capability, bool *ret);
/* Moves a table's name into the namespace `in`, unless it is of a named catalog and says more than that. */
struct sc_error *sc_run_name_in(struct sc_run *x, const struct sc_ast_name *in, struct sc_ast_name *table);
/* UNSUPPORTED_FEATURE, for a statement that only spark_catalog takes. */
struct sc_error *sc_run_not_in_catalog(struct sc_run *x, const struct sc_ast_name *n);

/* ---- finding ---- */

/* As sc_run_namespace, and it must exist. */
struct sc_error *sc_run_find_namespace(struct sc_run *x, const struct sc_ast_name *n, struct sc_namespace *ret);
/* The table or view of a name in any catalog; *ret NULL if there is none. An Iceberg table may be named with one more
 * part, which becomes its `selector`. PERMISSION_DENIED unless the user may read it. */
struct sc_error *sc_run_lookup(struct sc_run *x, const struct sc_scope *scope, const struct sc_str *parts, uint32_t n,
                               const struct sc_table **ret);
struct sc_error *sc_run_lookup_unchecked(struct sc_run *x, const struct sc_scope *scope, const struct sc_str *parts,
                                         uint32_t n, const struct sc_table **ret);
/* Makes *t, which is not counted, have at least the wanted partitions, and does nothing unless they are pending. Each
 * name is that of a partition, or its first levels. The empty one wants all, and so does `names` NULL. Committing such
 * a table adds, changes and drops partitions where it differs from that list. */
struct sc_error *sc_run_list_partitions(struct sc_run *x, const struct sc_str *names, size_t n, struct sc_table *t);
/* Of a table or view that has SC_CATALOG_V1_OUTPUT. */
struct sc_error *sc_run_provenance(struct sc_run *x, const struct sc_table *t, struct sc_provenance *ret);
/* An error for a table that was named with a selector. */
struct sc_error *sc_run_require_whole(struct sc_run *x, const struct sc_table *t, const char *operation);

/* ---- for implementations and commands ---- */

/* Of a table that is not temporary. */
struct sc_error *sc_run_namespace_of(struct sc_run *x, const struct sc_table *t, struct sc_namespace *ret);
/* The table of a name, whether or not it exists. It is not counted. */
struct sc_error *sc_namespace_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                    const struct sc_table **ret);
/* Such tables, or views, for names that it sorts. Repetitions are dropped. */
struct sc_error *sc_namespace_tables(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *names, size_t n,
                                     bool are_views, const struct sc_table ***ret, uint32_t *ret_n);
/* Listings have only what the user may see. The last parts of the namespaces directly below, sorted. */
struct sc_error *sc_namespace_children(struct sc_run *x, const struct sc_namespace *parent, struct sc_name_parts *ret);
/* What SHOW TABLES lists or, with `wants_views`, a list that has the views among it. */
struct sc_error *sc_namespace_list(struct sc_run *x, const struct sc_namespace *ns, bool wants_views,
                                   const struct sc_table ***ret, uint32_t *ret_n);
/* Sorts them, and drops repetitions. */
struct sc_name_parts sc_sorted_names(struct sc_str *names, size_t n);
/* An error of a class with the parameter schemaName. */
struct sc_error *sc_namespace_error(struct sc_run *x, enum sc_error_class cls, const struct sc_namespace *ns);
/* Frees the footers and metadata that are cached of a table that is dropped. `directory` may be empty. */
void sc_run_forget_table(struct sc_run *x, struct sc_str directory);

/* ---- current.c ---- */

/* In the form of sc_session.schema, with spark.sql.defaultCatalog applied. */
struct sc_error *sc_session_current_schema(const struct sc_session *s, struct sc_arena *a, struct sc_str *ret);

#endif
