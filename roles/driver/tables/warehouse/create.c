/* CREATE TABLE. */
#include "private.h"
#include "roles/common/conf/flag.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/glob.h"
#include "roles/driver/catalog/transient.h"
#include "roles/driver/tables/files/files.h"
#include "roles/common/conf/spark3.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/objects.h"
#include "warehouse.h"

/* Locks the catalog and settles the table's path. A managed table lies below the warehouse, in a directory that nobody
 * else uses. *ret_exists: the name has been taken meanwhile, which IF NOT EXISTS accepts. */
static struct sc_error *claim(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, bool *ret_exists) {
    const struct sc_table *other;
    SC_TRY(sc_run_current(x, t, &other));
    *ret_exists = other != NULL;
    if (other)
        return sc_run_store(x, t, false, c->if_not_exists);
    if (t->external)
        return NULL;
    SC_TRY(sc_warehouse_directory(x, t->schema, t->name, &t->path));
    SC_TRY(sc_warehouse_remove_leftovers(x, t->path));
    return sc_run_check_empty(x, t);
}

/* The end of CREATE TABLE without a query. */
static struct sc_error *register_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_storage *s = x->reader.storage;
    bool exists;
    SC_TRY(claim(x, c, t, &exists));
    if (exists)
        return NULL;
    SC_TRY(t->external ? sc_partitions_warn_unregistered(x->a, &x->reader, t) : s->make_dir(s->self, t->path));
    return sc_run_store(x, t, false, false);
}

/* Spark drops a managed Delta table, with its history, when a writer that names another format overwrites it. */
static bool drops_table_format(struct sc_run *x, const struct sc_table *old, const struct sc_table *t) {
    if (old->external || t->external || !sc_str_eq(old->path, t->path) || !sc_table_format_of(x->s, old->format) ||
        sc_table_format_has(old->format, SC_TABLE_FIXED_LOCATION))
        return false;
    sc_warn(x->s->env.warner,
            "saveAsTable replaces the " SC_STR_FMT " table " SC_STR_FMT
            " and its history with a table of the format " SC_STR_FMT
            ". To keep them, give the writer the table's format.",
            SC_STR_ARG(old->format), SC_STR_ARG(old->name), SC_STR_ARG(t->format));
    return true;
}

/* A DataFrame's saveAsTable in the mode overwrite: one commit exchanges the definition and the files. */
static struct sc_error *replace_as(struct sc_run *x, struct sc_table *t, const struct sc_logical *plan) {
    const struct sc_table *old;
    struct sc_output o;
    bool dynamic = false;
    SC_TRY(sc_run_current(x, t, &old));
    if (old)
        SC_TRY(sc_run_check_unread(x, old));
    if (!t->external)
        SC_TRY(sc_warehouse_directory(x, t->schema, t->name, &t->path));
    if (!t->external && (!old || old->external || !sc_str_eq(old->path, t->path))) {
        SC_TRY(sc_warehouse_remove_leftovers(x, t->path));
        SC_TRY(sc_run_check_empty(x, t));
    }
    SC_TRY(sc_run_output(x, t, &o));
    if (t->external && t->n_partition)
        SC_TRY(sc_run_overwrites_dynamically(x, &o, &dynamic));
    o.creates = true;
    o.supersedes = true;
    o.drops_table_format = old && drops_table_format(x, old, t);
    o.replace = dynamic ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    struct sc_error *e = sc_run_write(x, plan, &o);
    if (e && !old && !t->external)
        sc_error_free(x->reader.storage->remove_empty(x->reader.storage->self, t->path));
    return e;
}

/* CREATE TABLE … AS SELECT: the table is there when its rows are. */
static struct sc_error *create_as(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_logical *plan = NULL;
    struct sc_output o;
    SC_TRY(sc_run_analyze_rows(x, c, t, &plan));
    if (c->n_cluster)
        SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, t));
    SC_TRY(sc_run_partition_by(x, c, t));
    SC_TRY(sc_run_arrange(x, t, plan, &plan));
    t->statistics.parts_counted = t->n_partition > 0;
    t->partitions.is_tracked = t->n_partition > 0;
    if (c->or_replace)
        return replace_as(x, t, plan);
    bool exists;
    bool overwrites = t->external && sc_conf_bool(&x->s->conf, SC_K_CTAS_NON_EMPTY);
    SC_TRY(claim(x, c, t, &exists));
    if (exists)
        return NULL;
    if (t->external && !overwrites)
        SC_TRY(sc_run_check_empty(x, t));
    SC_TRY(sc_run_output(x, t, &o));
    o.creates = true;
    o.if_not_exists = c->if_not_exists;
    o.replace = overwrites ? SC_REPLACE_ALL : SC_REPLACE_NOTHING;
    struct sc_error *e = sc_run_write(x, plan, &o);
    if (e && !t->external) /* files in it are another statement's */
        sc_error_free(x->reader.storage->remove_empty(x->reader.storage->self, t->path));
    return e;
}

/* Columns, partitions and buckets of another table or view; its format unless another is said; no rows. */
static struct sc_error *create_like(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_table_column *v;
    const struct sc_table *from;
    uint32_t n;
    SC_TRY(sc_run_find_locked(x, &c->like, &from));
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_run_table_columns(x, from, &v, &n));
    t->columns = (struct sc_table_column *)(uintptr_t)v; /* copied, not written */
    t->n_columns = n;
    t->n_partition = from->n_partition;
    t->buckets = from->buckets;
    t->partitions.is_tracked = t->n_partition > 0;
    if (!t->format.n && !c->stored_as.n && !from->is_view) {
        t->format = from->format;
        t->hive = from->hive;
    }
    SC_TRY(sc_run_choose_format(x, c, t));
    if (!t->n_options && !c->stored_as.n && !from->temporary && t->hive == from->hive) {
        t->options = from->options; /* delimiters, the header and the overwrite mode belong to the definition */
        t->n_options = from->n_options;
        SC_TRY(sc_table_remove_vended(x->a, t));
    }
    if (c->external && !t->external) {
        SC_TRY(sc_warehouse_place_external(x, t));
        SC_TRY(x->reader.storage->make_dir(x->reader.storage->self, t->path));
    }
    SC_TRY(sc_run_locate(x, &t->path));
    return register_table(x, c, t);
}

static struct sc_error *check_defaults(struct sc_run *x, const struct sc_table *t) {
    bool can = sc_format_has(t->format, SC_FORMAT_DEFAULTS) || (t->hive && sc_conf_is_spark3(&x->s->conf));
    for (uint32_t i = 0; i < t->n_columns && !can; i++)
        if (t->columns[i].default_sql.p)
            return SC_ERR(DEFAULT_OF_FORMAT, {"statementType", "CREATE TABLE"},
                          {"dataSource", SC_F(SC_STR_FMT, SC_STR_ARG(t->format))});
    return NULL;
}

/* A partition list cannot describe a pattern, or a part of a larger table. */
static bool can_track_partitions(const struct sc_table *t) {
    return !sc_glob_has(t->path) && !sc_option_find(t->options, t->n_options, "basePath");
}

/* The catalog cannot commit together with another provider, so the table is stored after its rows are. */
static struct sc_error *create_provided(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                        struct sc_table *t) {
    const struct sc_logical *plan = NULL;
    struct sc_schema_info schema;
    if (old && !sc_table_is_provided(old)) /* nobody would remove its files */
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, old)},
                      {"operation", "being replaced with a table of this data source; drop it first"});
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    SC_TRY(check_defaults(x, t));
    SC_TRY(sc_run_define_provided(x, c, t));
    if (c->query) {
        SC_TRY(sc_run_analyze_rows(x, c, t, &plan));
        SC_TRY(sc_run_write_provided(
            x, plan, t, c->or_replace || sc_provider_has(x->s, t->format, SC_PROVIDER_CREATES_TARGET), false));
    }
    return sc_run_store(x, t, c->or_replace, c->if_not_exists);
}

static struct sc_error *create_empty(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    if (c->n_cluster)
        SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, t));
    SC_TRY(sc_run_partition_by(x, c, t));
    SC_TRY(check_defaults(x, t));
    SC_TRY(sc_run_check_types(x, t));
    if (!t->n_columns && !t->external)
        return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t->format)))},
                      {"path", "(no path specified)"});
    /* As in Spark, declared columns without PARTITIONED BY leave the partitions to the directories. */
    const bool follows_directories = t->n_columns && !t->n_partition;
    if (t->external && !t->n_partition && !t->hive)
        SC_TRY(sc_run_discover_partitioning(x, t)); /* fails now, not at the first query */
    else if (!t->n_columns)
        SC_TRY(sc_files_take_columns(x, t));
    t->partitions.is_tracked =
        t->n_partition && !follows_directories && can_track_partitions(t) &&
        (t->hive || sc_conf_flag(&x->s->conf, "spark.sql.hive.manageFilesourcePartitions", true));
    return register_table(x, c, t);
}

static struct sc_error *create_of_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    SC_TRY(sc_run_default_collation(x, c, t));
    SC_TRY(sc_run_choose_format(x, c, t));
    t->buckets = c->buckets;
    SC_TRY(sc_run_locate(x, &t->path));
    return c->query ? create_as(x, c, t) : create_empty(x, c, t);
}

struct sc_error *sc_warehouse_create_table(struct sc_run *x, const struct sc_namespace *ns,
                                           const struct sc_ast_create *c) {
    struct sc_table t;
    const struct sc_table *old;
    SC_TRY(sc_run_name_table(x, c, &t));
    sc_run_imply_format(x, c, &t);
    SC_TRY(sc_run_check_beyond(x, c, &t));
    if (!sc_names_table_path(c->name.parts, c->name.n) || !sc_str_ieq(t.format, t.schema))
        SC_TRY(sc_run_check_name(t.name, c->name.at));
    SC_TRY(ns->catalog->ops->find_table(x, ns, t.name, &old));
    if (old && c->clone && !c->or_replace && !c->if_not_exists)
        return SC_ERR(DELTA_CLONE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    if (old && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    if (old && !c->format.n && !c->stored_as.n && sc_table_format_of(x->s, old->format))
        t.format = old->format; /* Spark would take the default format, and drop the table's history */
    if (!sc_names_table_path(c->name.parts, c->name.n)) /* before any rows are written */
        SC_TRY(sc_catalog_refuse_transient(x->s->env.catalog));
    SC_TRY(sc_run_split_options(x, c, &t));
    SC_TRY(sc_run_typed_columns(x, c, &t));
    if (old && sc_warehouse_changes_format(x, c, old, &t))
        return sc_warehouse_replace_files(x, ns, c, old, &t);
    if (sc_table_format_of(x->s, t.format))
        return old ? sc_run_replace_in_format(x, c, old, &t) : sc_warehouse_create_in_format(x, c, &t);
    struct sc_error *e = !sc_format_is_files(x, t.format) ? create_provided(x, c, old, &t)
                         : c->like.n                      ? create_like(x, c, &t)
                                                          : create_of_files(x, c, &t);
    sc_change_describe_table(x, &t);         /* only now does it have its format and directory */
    return sc_warehouse_explain_error(x, e); /* a DataFrame's writer does not pass through the dispatcher */
}
