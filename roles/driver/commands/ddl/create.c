/* CREATE of schemas, tables and views. */
#include "base/name_index.h"
#include "known_views.h"
#include "roles/common/column/collation.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/serde.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/tables/provider.h"

#define DROPPED "_dropped" /* in a table's folder: release 0.1.0 was dropping the table */

static bool is_path(struct sc_str key) { return sc_str_ieqc(key, "path"); }

/* Options without the path, which is told apart. */
static struct sc_error *split_options(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->options = SC_NEW_N(x->a, struct sc_option, c->n_options);
    SC_TRY_ALLOC(t->options);
    for (uint32_t i = 0; i < c->n_options; i++) {
        if (is_path(c->options[i].key)) t->path = c->options[i].value;
        else t->options[t->n_options++] = c->options[i];
    }
    if (c->location.p && t->path.n)
        return SC_ERR(PATH_TWICE, {"pathOne", SC_F(SC_STR_FMT, SC_STR_ARG(t->path))}, {"pathTwo", SC_F(SC_STR_FMT, SC_STR_ARG(c->location))});
    if (c->location.p) t->path = c->location;
    if (t->path.p && !t->path.n && !t->temporary)
        return sc_error_at(SC_ERR(EMPTY_LOCATION, {"location", ""}), c->name.at);
    t->external = t->path.n > 0;
    return NULL;
}

struct sc_error *sc_run_collate(struct sc_arena *a, uint16_t collation, const struct sc_type **t) {
    if (!collation || ((*t)->id != SC_T_STRING && !(*t)->n_fields) || (*t)->collation) return NULL;
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (*t)->n_fields);
    if (!copy || !fields) return sc_error_no_memory();
    *copy = **t;
    if (copy->id == SC_T_STRING) copy->collation = collation;
    for (uint32_t i = 0; i < copy->n_fields; i++) {
        fields[i] = copy->fields[i];
        SC_TRY(sc_run_collate(a, collation, &fields[i].type));
    }
    copy->fields = fields;
    *t = copy;
    return NULL;
}

static struct sc_error *default_collation(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_schema_info info;
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &info));
    t->collation = c->collation ? c->collation : info.collation;
    for (uint32_t i = 0; i < t->n_columns; i++) SC_TRY(sc_run_collate(x->a, t->collation, &t->columns[i].type));
    return NULL;
}

static struct sc_error *add_column(struct sc_run *x, const struct sc_ast_column *from, struct sc_hash_index *by_name, struct sc_table *t) {
    if (sc_names_first(x->a, by_name, SC_NAMES(t->columns, t->n_columns, name), from->name) < t->n_columns)
        return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(from->name))}), from->at);
    struct sc_table_column col = {from->name, from->type, true, from->comment, .metadata = from->metadata}; /* files do not promise NOT NULL */
    if (from->default_value) SC_TRY(sc_run_default(x, "CREATE TABLE", from->name, from->type, from->default_value, &col.default_sql));
    t->columns[t->n_columns++] = col;
    return NULL;
}

/* Columns that the table is partitioned by come last, whatever their place in the list. */
static struct sc_error *typed_columns(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, (size_t)c->n_columns + c->n_partition_columns));
    struct sc_hash_index by_name = {0};
    for (uint32_t i = 0; i < c->n_columns; i++) SC_TRY(add_column(x, &c->columns[i], &by_name, t));
    for (uint32_t i = 0; i < c->n_partition_columns; i++) SC_TRY(add_column(x, &c->partition_columns[i], &by_name, t));
    t->n_partition = c->n_partition_columns;
    return NULL;
}

static struct sc_error *common(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    *t = (struct sc_table){.comment = c->comment, .created_us = x->env.now_us, .format = c->format,
                           .properties = (struct sc_option *)(uintptr_t)c->properties, .n_properties = c->n_properties, /* copied, not written */
                           .temporary = c->temporary};
    if (c->temporary && !c->global) return sc_run_temporary_name("VIEW", &c->name, &t->name);
    const struct sc_str global[] = {SC_STR(SC_GLOBAL_TEMP), c->name.parts[c->name.n - 1]}; /* whatever the current catalog */
    SC_TRY(sc_run_split(x, c->global && c->name.n == 1 && sc_is_marked(x->scope.schema) ? &(struct sc_ast_name){.n = 2, .parts = global} : &c->name, &t->schema, &t->name));
    if (c->temporary || !sc_str_ieqc(t->schema, SC_GLOBAL_TEMP)) return NULL;
    return sc_error_at(SC_ERR(SCHEMA_NOT_FOUND, {"schemaName", "`" SC_CATALOG_NAME "`.`" SC_GLOBAL_TEMP "`"}), c->name.at);
}

/* ---- tables ---- */

/* STORED AS is Hive's word for USING. */
static struct sc_error *provider(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->hive |= c->stored_as.n > 0;
    if (c->stored_as.n) t->format = c->stored_as;
    if (!t->format.n) t->format = sc_format_short_name(sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default"))));
    return sc_table_serde(t) ? NULL : sc_catalog_check_format(&x->s->conf, t->format);
}

/* The mark of a dropped table goes last: whoever finds half of its folder after a crash knows what to make of it. */
static struct sc_error *remove_folder(struct sc_run *x, struct sc_str path) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file_info *v;
    size_t n = 0;
    struct sc_error *e = s->list(s->self, x->a, path, &v, &n);
    if (e && e->cls == SC_E_PATH_NOT_FOUND) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    for (size_t i = 0; i < n; i++)
        if (!sc_str_ends(v[i].path, SC_STR("/" DROPPED))) SC_TRY(s->remove(s->self, v[i].path));
    return s->remove(s->self, path);
}

/* Removes what a crash has left of a table that was being dropped, or that never came to be. */
static struct sc_error *remove_leftovers(struct sc_run *x, struct sc_str directory) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file_info *v;
    struct sc_lock *lock;
    size_t n;
    bool only_staging = true;
    SC_TRY(sc_list_if_exists(x->a, s, directory, &v, &n));
    for (size_t i = 0; i < n; i++) {
        if (sc_str_ends(v[i].path, SC_STR("/" DROPPED)))
            return remove_folder(x, directory);
        only_staging &= sc_directory_is_staging(&v[i]);
    }
    if (!n || !only_staging)
        return NULL;
    SC_TRY(sc_directory_lock_to_write(&x->txn.locker, directory, SC_RECOVER_DISCARDED, &lock));
    s->unlock(s->self, lock);
    return NULL;
}

struct sc_error *sc_run_vacate(struct sc_run *x, struct sc_str directory, bool *ret_occupied) {
    const struct sc_storage *s = x->reader.storage;
    SC_TRY(remove_leftovers(x, directory));
    SC_TRY(s->remove_empty(s->self, directory));
    return sc_path_exists(s, directory, ret_occupied);
}

struct sc_error *sc_run_move_directory(struct sc_run *x, struct sc_str from, struct sc_str to) {
    const struct sc_storage *s = x->reader.storage;
    SC_TRY(s->make_dir(s->self, from));
    SC_TRY(s->make_dir(s->self, sc_path_parent(to)));
    SC_TRY(s->move(s->self, from, to));
    sc_error_free(s->sync(s->self, sc_path_parent(to))); /* it has happened, so the catalog must follow whatever this says */
    return NULL;
}

/* Locks the catalog and settles the table's path. A managed table lies below the warehouse, in a directory that nobody else
 * uses. *ret_exists: the name has been taken meanwhile, which IF NOT EXISTS accepts. */
static struct sc_error *claim(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, bool *ret_exists) {
    const struct sc_table *other;
    SC_TRY(sc_run_current(x, t, &other));
    *ret_exists = other != NULL;
    if (other)
        return sc_run_store(x, t, false, c->if_not_exists);
    if (t->external)
        return NULL;
    SC_TRY(sc_run_managed_path(x, t->schema, t->name, &t->path));
    SC_TRY(remove_leftovers(x, t->path));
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

/* Spark drops a managed Delta table, with its history, when a writer that names no format overwrites it. */
static bool drops_table_format(struct sc_run *x, const struct sc_table *old, const struct sc_table *t) {
    if (old->external || t->external || !sc_str_eq(old->path, t->path) || !sc_table_format_of(x->s, old->format) ||
        sc_table_format_has(old->format, SC_TABLE_SPARK_RULES))
        return false;
    sc_warn(x->s->env.warner, SC_F("saveAsTable replaces the " SC_STR_FMT " table " SC_STR_FMT " and its history with a table of the format " SC_STR_FMT
                                   ". To keep them, give the writer the table's format.",
                                   SC_STR_ARG(old->format), SC_STR_ARG(old->name), SC_STR_ARG(t->format)));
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
        SC_TRY(sc_run_managed_path(x, t->schema, t->name, &t->path));
    if (!t->external && (!old || old->external || !sc_str_eq(old->path, t->path))) {
        SC_TRY(remove_leftovers(x, t->path));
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

/* The query of CREATE TABLE … AS SELECT, whose columns become t's. */
static struct sc_error *analyze_rows(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, const struct sc_logical **ret) {
    const struct sc_logical *plan;
    if (c->n_columns || c->n_partition_columns) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "CREATE TABLE … AS SELECT cannot have a column list: its columns come from the query"}), c->name.at);
    x->env.collation = t->collation;
    SC_TRY(sc_run_analyze(x, c->query, &plan));
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, plan->n_out));
    struct sc_hash_index by_name = {0};
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_type *type = sc_char_as_varchar(x->a, &x->s->conf, sc_run_declared_type(plan, i));
        SC_TRY_ALLOC(type);
        struct sc_ast_column col = {.name = plan->out[i].name, .type = type, .at = c->query->at};
        if (plan->out[i].declared && plan->out[i].declared->comment.n) col.comment = plan->out[i].declared->comment;
        if (plan->out[i].declared) col.metadata = plan->out[i].declared->metadata;
        SC_TRY(add_column(x, &col, &by_name, t));
    }
    *ret = plan;
    return NULL;
}

/* CREATE TABLE … AS SELECT: the table is there when its rows are. */
static struct sc_error *create_as(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_logical *plan = NULL;
    struct sc_output o;
    SC_TRY(analyze_rows(x, c, t, &plan));
    if (c->n_cluster) SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, t));
    SC_TRY(sc_run_partition_by(x, c, t));
    SC_TRY(sc_run_arrange(x, t, plan, &plan));
    t->parts_counted = t->n_partition > 0;
    t->tracks_partitions = t->n_partition > 0;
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
    if (from->catalog.n) SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_run_table_columns(x, from, &v, &n));
    t->columns = (struct sc_table_column *)(uintptr_t)v; /* copied, not written */
    t->n_columns = n;
    t->n_partition = from->n_partition;
    t->n_buckets = from->n_buckets;
    t->n_bucket_columns = from->n_bucket_columns;
    t->n_sort_columns = from->n_sort_columns;
    t->bucket_columns = from->bucket_columns;
    t->sort_columns = from->sort_columns;
    t->tracks_partitions = t->n_partition > 0;
    if (!t->format.n && !c->stored_as.n && !from->is_view) {
        t->format = from->format;
        t->hive = from->hive;
    }
    SC_TRY(provider(x, c, t));
    if (!t->n_options && !c->stored_as.n && !from->temporary && t->hive == from->hive) {
        t->options = from->options; /* delimiters, the header and the overwrite mode belong to the definition */
        t->n_options = from->n_options;
        SC_TRY(sc_table_remove_loan(x->a, t));
    }
    SC_TRY(sc_run_locate(x, &t->path));
    return register_table(x, c, t);
}

/* Constraints, generated columns, REPLACE TABLE. */
static struct sc_error *check_beyond(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    const char *what = !c->redefines ? c->beyond : c->query ? "REPLACE TABLE AS SELECT" : "REPLACE TABLE";
    for (uint32_t i = 0; i < c->n_columns && !what; i++) what = sc_ast_column_beyond(&c->columns[i]);
    if (what && !sc_table_format_of(x->s, t->format)) return sc_error_at(SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", what}), c->name.at);
    if (c->external && !c->location.p && !c->like.n && !sc_table_format_of(x->s, t->format)) return sc_error_at(SC_ERR(EXTERNAL_WITHOUT_LOCATION), c->name.at);
    if (c->n_cluster && (c->n_partition || c->n_partition_columns)) return sc_error_at(SC_ERR(CLUSTER_AND_PARTITION), c->name.at);
    return c->n_cluster && c->n_bucket_columns ? sc_error_at(SC_ERR(CLUSTER_AND_BUCKETS), c->name.at) : NULL;
}

static struct sc_error *check_defaults(const struct sc_table *t) {
    bool can = sc_format_has(t->format, SC_FORMAT_DEFAULTS);
    for (uint32_t i = 0; i < t->n_columns && !can; i++)
        if (t->columns[i].default_sql.p) return SC_ERR(DEFAULT_OF_FORMAT, {"statementType", "CREATE TABLE"}, {"dataSource", SC_F(SC_STR_FMT, SC_STR_ARG(t->format))});
    return NULL;
}

/* A partition list cannot describe a pattern, or a part of a larger table. */
static bool can_track_partitions(const struct sc_table *t) {
    return !sc_glob_has(t->path) && !sc_option_find(t->options, t->n_options, "basePath");
}

/* The catalog cannot commit together with another provider, so the table is stored after its rows are. */
static struct sc_error *create_provided(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old, struct sc_table *t) {
    const struct sc_logical *plan = NULL;
    struct sc_schema_info schema;
    if (old && !sc_table_is_provided(old)) /* nobody would remove its files */
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, old)}, {"operation", "being replaced with a table of this data source; drop it first"});
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    SC_TRY(check_defaults(t));
    SC_TRY(sc_run_define_provided(x, c, t));
    if (c->query) {
        SC_TRY(analyze_rows(x, c, t, &plan));
        SC_TRY(sc_run_write_provided(x, plan, t, c->or_replace || sc_provider_has(x->s, t->format, SC_PROVIDER_CREATES_TARGET)));
    }
    return sc_run_store(x, t, c->or_replace, c->if_not_exists);
}

/* Gives t the table format that its path, LIKE or the session's default implies, if there is one. */
static void imply_table_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_str format = sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default")));
    const struct sc_table *like = NULL;
    if (t->format.n || c->stored_as.n) return;
    if (c->like.n) sc_error_free(sc_run_find(x, &c->like, &like)); /* that is reported later */
    if (like && !like->is_view) format = like->format;
    if (sc_names_table_path(c->name.parts, c->name.n)) format = t->schema;
    if (sc_table_format_of(x->s, format)) t->format = format;
}

struct sc_error *sc_run_declare_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->comment = c->comment;
    t->format = c->format;
    t->properties = (struct sc_option *)(uintptr_t)c->properties; /* not written */
    t->n_properties = c->n_properties;
    imply_table_format(x, c, t);
    SC_TRY(check_beyond(x, c, t));
    SC_TRY(split_options(x, c, t));
    SC_TRY(typed_columns(x, c, t));
    return sc_format_is_files(x, t->format) ? provider(x, c, t) : NULL;
}

struct sc_error *sc_run_arrange_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                      const struct sc_logical **ret_rows) {
    *ret_rows = NULL;
    if (c->query)
        SC_TRY(analyze_rows(x, c, t, ret_rows));
    SC_TRY(sc_run_partition_by(x, c, t));
    if (c->query)
        return sc_run_arrange(x, t, *ret_rows, ret_rows);
    SC_TRY(sc_run_check_types(x, t));
    return t->n_partition ? NULL : sc_run_discover_partitioning(x, t);
}

static struct sc_error *create_table(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_table t;
    const struct sc_table *old;
    struct sc_namespace ns;
    if (sc_run_is_named_table(x, &c->name)) return sc_run_create_named(x, c);
    SC_TRY(common(x, c, &t));
    imply_table_format(x, c, &t);
    SC_TRY(check_beyond(x, c, &t));
    if (!sc_names_table_path(c->name.parts, c->name.n) || !sc_str_ieq(t.format, t.schema)) SC_TRY(sc_run_check_name(t.name, c->name.at));
    SC_TRY(sc_run_namespace_of(x, &t, &ns));
    SC_TRY(ns.catalog->ops->find_table(x, &ns, t.name, &old));
    if (old && c->clone && !c->or_replace && !c->if_not_exists) return SC_ERR(DELTA_CLONE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    if (old && !c->or_replace) return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    SC_TRY(split_options(x, c, &t));
    SC_TRY(typed_columns(x, c, &t));
    if (sc_table_format_of(x->s, t.format))
        return sc_run_create_in_format(x, c, old, &t);
    if (!sc_format_is_files(x, t.format))
        return create_provided(x, c, old, &t);
    if (c->like.n) return create_like(x, c, &t);
    SC_TRY(default_collation(x, c, &t));
    SC_TRY(provider(x, c, &t));
    t.n_buckets = c->n_buckets;
    t.n_bucket_columns = c->n_bucket_columns;
    t.n_sort_columns = c->n_sort_columns;
    t.bucket_columns = (struct sc_str *)(uintptr_t)c->bucket_columns; /* copied, not written */
    t.sort_columns = (struct sc_str *)(uintptr_t)c->sort_columns;
    SC_TRY(sc_run_locate(x, &t.path));
    if (c->query) return create_as(x, c, &t);
    if (c->n_cluster) SC_TRY(sc_run_cluster_by(x, c->cluster, c->n_cluster, c->name.at, &t));
    SC_TRY(sc_run_partition_by(x, c, &t));
    SC_TRY(check_defaults(&t));
    SC_TRY(sc_run_check_types(x, &t));
    if (!t.n_columns && !t.external) return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t.format)))}, {"path", "(no path specified)"});
    /* As in Spark, declared columns without PARTITIONED BY leave the partitions to the directories. */
    bool follows_directories = t.n_columns && !t.n_partition;
    if (t.external && !t.n_partition && !t.hive)
        SC_TRY(sc_run_discover_partitioning(x, &t)); /* fails now, not at the first query */
    else if (!t.n_columns)
        SC_TRY(sc_files_take_columns(x, &t));
    t.tracks_partitions = t.n_partition && !follows_directories && can_track_partitions(&t);
    return register_table(x, c, &t);
}

/* ---- views ---- */

static struct sc_error *mismatch(struct sc_run *x, const struct sc_ast_create *c, const struct sc_logical *plan, const struct sc_table *t) {
    const char *named = "", *given = "", *name = sc_table_name(x->a, t);
    for (uint32_t i = 0; named && i < c->n_columns; i++)
        named = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", named, i ? ", " : "", SC_STR_ARG(c->columns[i].name));
    for (uint32_t i = 0; given && i < plan->n_out; i++)
        given = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", given, i ? ", " : "", SC_STR_ARG(plan->out[i].name));
    if (!named || !given || !name) return sc_error_no_memory();
    const struct sc_param params[] = {{"viewName", name}, {"viewColumns", named}, {"dataColumns", given}};
    return sc_error_at(sc_error_new(c->n_columns > plan->n_out ? SC_E_VIEW_TOO_FEW_COLUMNS : SC_E_VIEW_TOO_MANY_COLUMNS, params, 3), c->name.at);
}

/* A view that would read itself, perhaps by way of others: its old text is among what the analyzer asked for. */
struct sc_error *sc_run_check_cycle(struct sc_run *x, const struct sc_table *old, struct sc_error_place at) {
    for (size_t i = 0; old && i < x->facts.n; i++)
        if (x->facts.v[i].kind == SC_FACT_VIEW && x->facts.v[i].view_text.p == old->view_text.p) {
            const char *name = sc_table_name(x->a, old);
            return sc_error_at(SC_ERR(RECURSIVE_VIEW, {"viewIdent", name}), at);
        }
    return NULL;
}

static struct sc_error *temp_reference(const char *obj, const char *name, const char *kind, const char *other, struct sc_error_place at) {
    return sc_error_at(SC_ERR(TEMP_OBJ_REFERENCE, {"obj", obj}, {"objName", name}, {"tempObj", kind}, {"tempObjName", other}), at);
}

struct sc_error *sc_run_check_lasting(struct sc_run *x, const char *obj, const char *name, struct sc_error_place at) {
    if (x->variable) return temp_reference(obj, name, "VARIABLE", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(x->variable->name)), at);
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_fact_request *q = &x->facts.v[i].what;
        const struct sc_table *t = NULL;
        if (q->lasting) continue; /* in a view that is there already */
        if (x->facts.v[i].kind == SC_FACT_ROUTINE && !x->facts.v[i].routine->schema.n)
            return temp_reference(obj, name, "FUNCTION", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(x->facts.v[i].routine->name)), at);
        bool is_of_session = q->is_routine && (q->n_parts == 1 || sc_names_session(q->parts + 3 - q->n_parts, q->n_parts));
        if (is_of_session && sc_python_registered_either(x->env.python, q->parts[2]))
            return temp_reference(obj, name, "FUNCTION", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(q->parts[2])), at);
        if (!q->is_path && !q->is_routine && !q->is_python_call && !q->graph && !x->facts.v[i].full_name.n)
            SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, q->parts + 3 - q->n_parts, q->n_parts, &t));
        if (t && t->temporary) return temp_reference(obj, name, "VIEW", sc_table_name(x->a, t), at);
    }
    return NULL;
}

static struct sc_error *put_view(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    if (c->temporary && !c->global) {
        t->schema = SC_STR("");
        return sc_table_set_put(&x->s->temporary, t, c->or_replace, c->if_not_exists);
    }
    if (c->global) t->schema = SC_STR(SC_GLOBAL_TEMP);
    return sc_run_store(x, t, c->or_replace, c->if_not_exists);
}

/* CREATE TEMPORARY VIEW … USING: files under a name. */
static struct sc_error *create_view_of_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_relation *rel;
    SC_TRY(split_options(x, c, t));
    SC_TRY(typed_columns(x, c, t));
    if (!sc_format_is_files(x, t->format)) {
        SC_TRY(sc_run_define_provided(x, c, t));
        return put_view(x, c, t);
    }
    SC_TRY(sc_catalog_check_format(&x->s->conf, t->format));
    SC_TRY(sc_run_check_types(x, t));
    if (!t->path.n && !t->n_columns) return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t->format)))}, {"path", "(the option path is missing)"});
    if (t->n_columns && t->path.n && !t->n_partition)
        SC_TRY(sc_run_discover_partitioning(x, t));
    SC_TRY(sc_provider_open(x, t, &rel));
    return put_view(x, c, t);
}

/* How it follows its tables. A metric view has the columns that it was created with. */
static struct sc_error *view_mode(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    /* A column list fixes the names, so only the types can evolve. */
    t->view_mode = c->view_mode == SC_VIEW_EVOLUTION && c->n_columns ? SC_VIEW_TYPE_EVOLUTION : c->view_mode;
    if (c->is_metric) return NULL;
    if (sc_conf_bool(&x->s->conf, SC_K_VIEW_BINDING)) {
        if (!t->view_mode) t->view_mode = sc_conf_bool(&x->s->conf, SC_K_VIEW_COMPENSATION) ? SC_VIEW_COMPENSATION : SC_VIEW_BINDING;
        return NULL;
    }
    return !t->view_mode ? NULL : SC_ERR(FEATURE_NOT_ENABLED, {"featureName", "VIEW ... WITH SCHEMA ..."}, {"configKey", "spark.sql.legacy.viewSchemaBindingMode"}, {"configValue", "true"});
}

static struct sc_error *create_view(struct sc_run *x, const struct sc_ast_create *c) {
    const struct sc_ast_query *q = c->query;
    struct sc_view_analysis analysis;
    const struct sc_table *old = NULL;
    struct sc_table t;
    SC_TRY(common(x, c, &t));
    if (!q && !c->is_metric) return create_view_of_files(x, c, &t);
    if (c->temporary) t.collation = c->collation;
    else SC_TRY(default_collation(x, c, &t));
    x->env.collation = t.collation;
    t.view_text = c->query_text;
    if (c->is_metric) SC_TRY(sc_run_metric_view(x, c, &t, &q));
    SC_TRY(sc_run_analyze_view(x, q, &analysis));
    const struct sc_logical *plan = analysis.plan;
    if (!c->temporary) SC_TRY(sc_run_check_lasting(x, "VIEW", sc_table_name(x->a, &t), c->name.at));
    if (c->n_columns && c->n_columns != plan->n_out) return mismatch(x, c, plan, &t);
    SC_TRY(sc_run_view_columns(x, c->n_columns ? c->columns : NULL, plan, c->name.at, &t));
    t.is_view = true;
    SC_TRY(view_mode(x, c, &t));
    t.view_schema = sc_env_path(&x->env);
    SC_TRY(sc_run_settings(x, &t.view_settings));
    struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), c->global ? SC_STR(SC_GLOBAL_TEMP) : t.schema, t.name};
    bool local = c->temporary && !c->global;
    if (!c->temporary) SC_TRY(sc_run_check_name(t.name, c->name.at));
    if (!c->temporary) SC_TRY(sc_txn_lock(&x->txn));
    if (c->or_replace) SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, local ? parts + 2 : parts, local ? 1 : 3, &old));
    if (old && !old->is_view && !c->temporary) return sc_error_at(SC_ERR(NOT_A_VIEW, {"operation", "CREATE OR REPLACE VIEW"}, {"tableName", sc_table_name(x->a, old)}), c->name.at);
    if (old && old->temporary == c->temporary) SC_TRY(sc_run_check_cycle(x, old, c->name.at));
    if (!c->is_metric) SC_TRY(sc_run_remember_view(x, &t, &analysis));
    return put_view(x, c, &t);
}

/* A schema has one name, behind the catalog's. */
struct sc_error *sc_run_schema_name(struct sc_run *x, const struct sc_ast_name *n, enum sc_error_class cls, struct sc_str *ret) {
    *ret = n->parts[n->n - 1];
    if (n->n == 1 || (n->n == 2 && sc_str_ieqc(n->parts[0], SC_CATALOG_NAME))) return NULL;
    const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(x->text, n->at.start, n->at.stop)));
    const struct sc_param params[] = {{"sessionCatalog", SC_CATALOG_NAME}, {"identifier", name}, {"catalog", name}};
    return sc_error_at(sc_error_new(cls, params, SC_COUNTOF(params)), n->at);
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_schema_info info = {{0}, c->comment, c->location, c->n_properties, (struct sc_option *)(uintptr_t)c->properties, c->collation};
    struct sc_namespace ns;
    struct sc_str name;
    SC_TRY(sc_run_namespace(x, &c->name, &ns));
    if (!sc_namespace_is_named(&ns)) {
        SC_TRY(sc_run_schema_name(x, &c->name, SC_E_ONE_PART_SCHEMA, &name));
        SC_TRY(sc_run_check_name(name, c->name.at));
        if (sc_str_ieqc(name, SC_GLOBAL_TEMP)) return SC_ERR(RESERVED_SCHEMA, {"database", SC_GLOBAL_TEMP});
    }
    if (c->location.p && !c->location.n) return SC_ERR(EMPTY_LOCATION, {"location", ""});
    SC_TRY(sc_storage_locate(x->a, x->reader.storage, &info.location));
    struct sc_error *e = ns.catalog->ops->create_namespace(x, &ns, &info);
    if (!e || e->cls != SC_E_SCHEMA_EXISTS || !c->if_not_exists) return e;
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_run_create(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_create *c = &s->create;
    if (s->kind == SC_S_CREATE_TABLE) return create_table(x, c);
    return s->kind == SC_S_CREATE_VIEW ? create_view(x, c) : sc_error_at(create_namespace(x, c), c->name.at);
}
