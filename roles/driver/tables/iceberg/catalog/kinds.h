/* The kinds of Iceberg catalogs, and the settings that they share. Threading and memory are those of
 * tables/provider.h. */
#ifndef SC_ICEBERG_KINDS_H
#define SC_ICEBERG_KINDS_H

#include "pointer.h"
#include "roles/driver/session/catalogs.h"

struct sc_iceberg_pointers;    /* entries.h */
struct sc_iceberg_view_change; /* views.h */

/* The functions are pointer.h's, for the table t of `ns`. `v` comes with its selector, options and storage. */
struct sc_iceberg_catalog_kind {
    const struct sc_catalog_ops *ops;
    struct sc_error *(*load)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                             struct sc_iceberg_version *v);
    struct sc_error *(*stage)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                              struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v);
    struct sc_error *(*swap)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                             struct sc_iceberg_swap *swap);
    /* `v` has the path of the file, and *ret the table's name. Sets x->txn.outcome; if that is SC_NOT_COMMITTED without
     * an error, the name is taken. */
    struct sc_error *(*register_table)(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret);
    /* With SC_CATALOG_VIEWS; `load` then takes views too. As `swap`. */
    struct sc_error *(*swap_view)(struct sc_run *x, const struct sc_namespace *ns,
                                  struct sc_iceberg_view_change *change);
    const struct sc_iceberg_pointers *pointers; /* for the functions of entries.h */
    /* Optional: the catalog with the options that its server adds or overrides. */
    struct sc_error *(*configured)(struct sc_run *x, const struct sc_open_catalog *catalog,
                                   struct sc_open_catalog *ret);
};

/* For sc_catalog_ops (tables.c). */
struct sc_error *sc_iceberg_create_table(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_ast_create *c);
struct sc_error *sc_iceberg_alter_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                        const struct sc_ast_statement *s, const char *operation);

/* Applies ALTER NAMESPACE to its description. */
struct sc_error *sc_iceberg_alter_namespace_info(struct sc_run *x, const struct sc_ast_alter *how,
                                                 struct sc_schema_info *info);

/* For `register_table` (pointer.c): reads v->path into *m, which has its name. */
struct sc_error *sc_iceberg_read_registered(struct sc_run *x, struct sc_iceberg_version *v,
                                            struct sc_iceberg_metadata *m);
/* For `swap` (pointer.c): the base without its snapshots' summaries, in swap->a. That of a new table has no document.
 */
struct sc_error *sc_iceberg_swap_base(const struct sc_iceberg_swap *swap, struct sc_iceberg_metadata *ret);
/* What a table's present document tells of the commit from `base`, which may be NULL, to `next`: by the table's UUID,
 * and by the snapshot that the commit adds. SC_COMMIT_UNKNOWN if it adds none. */
enum sc_commit_outcome sc_iceberg_find_commit(const struct sc_json_tree *base, const struct sc_json_tree *next,
                                              const struct sc_json_tree *now);

extern const struct sc_iceberg_catalog_kind sc_iceberg_hadoop_catalog, sc_iceberg_rest_catalog, sc_iceberg_hive_catalog,
    sc_iceberg_glue_catalog, sc_iceberg_jdbc_catalog;

/* The Iceberg tables in the metastore of spark_catalog are those of a hive catalog. */
static inline const struct sc_iceberg_catalog_kind *sc_iceberg_kind_of(const struct sc_namespace *ns) {
    return ns->catalog->kind ? ns->catalog->kind : &sc_iceberg_hive_catalog;
}

/* Sets ops, kind and format by the options `type` and `catalog-impl`. UNSUPPORTED_FEATURE names a kind that is missing.
 */
struct sc_error *sc_iceberg_catalog_open(struct sc_open_catalog *catalog);
/* An error if SparkSessionCatalog is set to keep its Iceberg tables elsewhere than spark_catalog has the others. */
struct sc_error *sc_iceberg_check_session_catalog(struct sc_run *x, const struct sc_open_catalog *catalog);
/* An error for options without which files would be written unencrypted or under another identity. */
struct sc_error *sc_iceberg_check_protection(const struct sc_open_catalog *catalog);

struct sc_str sc_iceberg_catalog_option(const struct sc_open_catalog *catalog, const char *key); /* empty: not set */
/* Puts the catalog's file system keys among v's options, unless those have them, and sets v->storage. */
struct sc_error *sc_iceberg_catalog_storage(struct sc_run *x, const struct sc_open_catalog *catalog,
                                            struct sc_iceberg_version *v);

#endif
