/* The catalog's part in changing the tables of table formats. An entry has a name and a location: the directory of a
 * managed table, or else the option `path`. */
#include "base/remote.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/parser/clauses.h"

struct sc_error *sc_run_change(struct sc_run *x, struct sc_table_change change) {
    change.is_of_dataframe = change.insert && change.insert->query->body->kind == SC_R_RESOLVED;
    const struct sc_provider *format = sc_table_format_of(x->s, change.table->format);
    sc_txn_unlock(&x->txn);
    SC_TRY(sc_run_borrow(x, SC_ACCESS_WRITE, &change.table));
    if (!format)
        return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", SC_F(SC_STR_FMT, SC_STR_ARG(change.table->format))});
    x->txn.outcome = SC_NOT_COMMITTED;
    struct sc_error *e = format->change(x, &change);
    return sc_commit_report(x->txn.outcome, x->reader.warner, e);
}

struct sc_error *sc_run_require_files(struct sc_run *x, const struct sc_table *t, const char *command) {
    return sc_table_format_of(x->s, t->format)
               ? SC_ERR(COMMAND_FOR_TABLE_FORMAT, {"cmd", command}, {"tableName", sc_table_name(x->a, t)})
               : NULL;
}

/* ---- locations ---- */

struct sc_error *sc_run_point_at(struct sc_run *x, struct sc_table *t, struct sc_str path) {
    SC_TRY(sc_run_locate(x, &path));
    SC_TRY(sc_run_location(x, path, &path));
    t->path = SC_STR("");
    t->external = true;
    return sc_options_append(x->a, &t->options, &t->n_options, SC_STR("path"), path);
}

static struct sc_error *directory_of(struct sc_run *x, const struct sc_table *t, struct sc_str *ret) {
    *ret = t->path.n ? t->path : sc_option_find(t->options, t->n_options, "path")->value;
    if (t->external)
        SC_TRY(sc_run_locate(x, ret));
    SC_TRY(sc_path_normalize(x->a, ret));
    SC_TRY_ALLOC((*ret = sc_arena_str(x->a, *ret)).p);
    return NULL;
}

struct sc_error *sc_run_check_location(struct sc_run *x, const struct sc_table *t, struct sc_str location) {
    struct sc_str own;
    if (!location.n)
        return NULL;
    struct sc_table described;
    const bool lacks_path = t->catalog.n && !sc_table_is_lent(t);
    if (lacks_path)
        SC_TRY(sc_table_format_of(x->s, t->format)->describe(x, t, &described));
    SC_TRY(directory_of(x, lacks_path ? &described : t, &own));
    SC_TRY(directory_of(x, &(struct sc_table){.external = true, .path = location}, &location));
    if (sc_str_eq(own, location))
        return NULL;
    return sc_table_format_has(t->format, SC_TABLE_SPARK_RULES)
               ? SC_ERR(ICEBERG_OPERATION, {"operation", "write"}, {"tableName", own.p},
                        {"reason", "the statement gives it another location"})
               : SC_ERR(DELTA_LOCATION_MISMATCH, {"path", own.p}, {"name", location.p});
}

/* What the catalog keeps of t, without a location. */
static struct sc_error *make_entry(struct sc_run *x, const struct sc_table *t, struct sc_table *ret) {
    *ret = (struct sc_table){.schema = t->schema, .name = t->name, .created_us = t->created_us, .format = t->format};
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_is_file_system_key(t->options[i].key))
            SC_TRY(sc_options_append(x->a, &ret->options, &ret->n_options, t->options[i].key, t->options[i].value));
    return NULL;
}

static struct sc_error *check_empty(struct sc_run *x, const struct sc_table *t) {
    const struct sc_storage *storage;
    struct sc_listing all;
    struct sc_str path;
    SC_TRY(directory_of(x, t, &path));
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &storage));
    SC_TRY(sc_list_if_exists(x->a, storage, path, &all.v, &all.n));
    for (size_t i = 0; i < all.n; i++)
        if (!sc_directory_is_staging(&all.v[i]))
            return sc_table_format_has(t->format, SC_TABLE_SPARK_RULES)
                       ? SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", path.p},
                                {"reason", "its directory is not empty"})
                       : SC_ERR(DELTA_NON_EMPTY_LOCATION, {"path", path.p});
    return NULL;
}

static struct sc_error *is_table(struct sc_run *x, const struct sc_table *t, bool *ret) {
    struct sc_table described;
    struct sc_error *e = sc_table_format_of(x->s, t->format)->describe(x, t, &described);
    *ret = !e;
    if (!e || (e->cls != SC_E_DELTA_TABLE_NOT_FOUND && e->cls != SC_E_ICEBERG_TABLE_NOT_FOUND))
        return sc_ignore_not_found(e);
    sc_error_free(e);
    return NULL;
}

/* ---- sources ---- */

/* A table, or the directory of parquet.`path`. */
static struct sc_error *find_source(struct sc_run *x, const struct sc_ast_name *name, struct sc_table *ret) {
    const struct sc_table *found;
    struct sc_error *e = sc_run_find(x, name, &found);
    if (!e)
        *ret = sc_table_borrow(found);
    if (!e || e->cls != SC_E_TABLE_NOT_FOUND || name->n != 2 || !sc_format_find(name->parts[0]))
        return e;
    sc_error_free(e);
    *ret = (struct sc_table){.external = true, .format = name->parts[0], .path = name->parts[1]};
    return sc_run_locate(x, &ret->path);
}

/* The analyzer turns AS OF into an option of its request. */
static struct sc_error *find_cloned(struct sc_run *x, const struct sc_ast_rel *from, struct sc_table *ret) {
    const struct sc_logical *plan;
    SC_TRY(find_source(x, &from->table.name, ret));
    if (!from->table.version && !from->table.timestamp)
        return NULL;
    SC_TRY(sc_run_analyze(x, &(struct sc_ast_query){.depth = 2, .body = from}, &plan));
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_fact_request *request = &x->facts.v[i].what;
        if (request->needs_versions)
            return sc_options_append(x->a, &ret->options, &ret->n_options, request->options->key,
                                     request->options->value);
    }
    return SC_ERR(INTERNAL_ERROR, {"message", "The version of a clone's source was not requested."});
}

/* ---- CREATE ---- */

static struct sc_error *check_clauses(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                      const struct sc_table *t) {
    const char *beyond = c->collation ? "DEFAULT COLLATION" : c->beyond;
    for (uint32_t i = 0; i < c->n_columns + c->n_partition_columns && !beyond; i++)
        beyond = (i < c->n_columns ? c->columns[i] : c->partition_columns[i - c->n_columns]).beyond;
    if (c->like.n && (c->query || c->n_columns || c->n_partition || c->n_partition_columns || c->n_cluster))
        beyond = "LIKE with other columns or another layout";
    if (old && !sc_str_ieq(old->format, t->format))
        beyond = "being replaced with a table of another format; drop or convert it first";
    if (beyond)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", beyond});
    if (c->n_bucket_columns && !sc_table_format_has(t->format, SC_TABLE_TRANSFORMS))
        return SC_ERR(DELTA_BUCKETS, {"path", sc_table_name(x->a, t)});
    if (c->query && (c->n_columns || c->n_partition_columns))
        return SC_ERR(
            OPERATION_NOT_ALLOWED,
            {"message", "CREATE TABLE … AS SELECT cannot have a column list: its columns come from the query"});
    return NULL;
}

/* A DataFrameWriter's overwrite keeps the definition of a Delta table, and replaces that of an Iceberg table. */
static struct sc_error *define(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                               bool enters_catalog) {
    const struct sc_ast_insert rows = {.overwrite = c->or_replace,
                                       .by_name = true,
                                       .query = c->query,
                                       .options = c->options,
                                       .n_options = c->n_options};
    const bool keeps_definition =
        c->or_replace && !c->redefines && !sc_table_format_has(t->format, SC_TABLE_SPARK_RULES);
    struct sc_table_change change = {c->clone           ? SC_CHANGE_CLONE
                                     : keeps_definition ? SC_CHANGE_SAVE
                                                        : SC_CHANGE_CREATE,
                                     t,
                                     c,
                                     c->query ? &rows : NULL,
                                     .if_exists = c->or_replace ? SC_IF_EXISTS_CHANGE : SC_IF_EXISTS_FAIL,
                                     .enters_catalog = enters_catalog};
    if (t->catalog.n && c->if_not_exists)
        change.if_exists = SC_IF_EXISTS_SKIP;
    struct sc_table source;
    if (c->clone || c->like.n) {
        SC_TRY(c->clone ? find_cloned(x, c->clone, &source) : find_source(x, &c->like, &source));
        change.source = &source;
    }
    return sc_run_change(x, change);
}

static struct sc_error *create_managed(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *entry) {
    bool is_occupied;
    SC_TRY(sc_run_managed_path(x, entry->schema, entry->name, &entry->path));
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_run_vacate(x, entry->path, &is_occupied));
    if (is_occupied)
        SC_TRY(check_empty(x, entry));
    return define(x, c, entry, true);
}

/* As in Spark, CREATE OR REPLACE without a query empties only a table that the catalog has. */
static struct sc_error *create_external(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                        struct sc_table *entry, bool is_named) {
    bool exists;
    SC_TRY(sc_run_point_at(x, entry, is_named ? t->path : t->name));
    SC_TRY(sc_run_check_location(x, entry, t->path));
    SC_TRY(is_table(x, entry, &exists));
    if (!exists && c->must_exist)
        return sc_run_not_found(x, &c->name);
    if (!exists && !(c->or_replace && c->query))
        SC_TRY(check_empty(x, entry));
    if (exists && !is_named && !c->or_replace)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
    if (exists && c->query && !c->or_replace && sc_table_format_has(t->format, SC_TABLE_SPARK_RULES))
        return SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", sc_table_name(x->a, t)},
                      {"reason", SC_F("its location " SC_STR_FMT " already holds a table. Choose another one, leave "
                                      "out the query to use that table, or use CREATE OR REPLACE",
                                      SC_STR_ARG(t->path))});
    if (!exists || c->query || c->clone || c->like.n || c->must_exist ||
        (c->or_replace && sc_table_format_has(t->format, SC_TABLE_SPARK_RULES)))
        return define(x, c, entry, is_named);
    t->path = is_named ? t->path : t->name;
    SC_TRY(sc_run_adopt_table(x, c, t));
    return is_named ? sc_run_store(x, t, false, false) : NULL;
}

/* Takes the error of a statement that may have lost to another which creates the same name. */
static struct sc_error *after_race(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                                   struct sc_error *e) {
    const struct sc_table *winner = NULL;
    if (e && (e->cls == SC_E_DELTA_NON_EMPTY_LOCATION || e->cls == SC_E_ICEBERG_OPERATION))
        sc_error_free(sc_run_current(x, t, &winner));
    if (!winner && !(e && e->cls == SC_E_TABLE_EXISTS))
        return e;
    sc_error_free(e);
    return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
}

struct sc_error *sc_run_create_in_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                         struct sc_table *t) {
    const bool is_named = !sc_names_table_path(c->name.parts, c->name.n);
    struct sc_schema_info schema;
    struct sc_table entry;
    SC_TRY(check_clauses(x, c, old, t));
    if (old) {
        SC_TRY(sc_run_check_location(x, old, t->path));
        return define(x, c, old, false);
    }
    if (is_named && c->must_exist)
        return sc_run_not_found(x, &c->name);
    if (is_named)
        SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    if (is_named && c->external && !t->external)
        sc_warn(x->s->env.warner,
                "EXTERNAL is ignored without a LOCATION: the table is managed, and DROP TABLE deletes its files.");
    SC_TRY(make_entry(x, t, &entry));
    if (is_named && x->txn.external && sc_table_format_has(t->format, SC_TABLE_SPARK_RULES)) {
        struct sc_ast_create located = *c; /* Iceberg makes the entry itself, with its first commit */
        located.location = t->path;
        entry.external = entry.in_metastore = true;
        return after_race(x, c, t, define(x, &located, &entry, false));
    }
    return after_race(
        x, c, t, is_named && !t->external ? create_managed(x, c, &entry) : create_external(x, c, t, &entry, is_named));
}

struct sc_error *sc_run_create_unregistered(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                            struct sc_table *ret) {
    struct sc_table entry;
    bool exists;
    SC_TRY(check_clauses(x, c, NULL, t));
    SC_TRY(make_entry(x, t, &entry));
    SC_TRY(sc_run_location(x, t->path, &t->path));
    SC_TRY(sc_run_point_at(x, &entry, t->path));
    SC_TRY(is_table(x, &entry, &exists));
    if (!exists && !(c->or_replace && c->query))
        SC_TRY(check_empty(x, &entry));
    SC_TRY(!exists || c->query || c->like.n ? define(x, c, &entry, false) : sc_run_adopt_table(x, c, t));
    return sc_table_format_of(x->s, t->format)->describe(x, &entry, ret);
}

struct sc_error *sc_run_create_named(struct sc_run *x, const struct sc_ast_create *c) {
    const struct sc_str name = c->name.parts[c->name.n - 1];
    const struct sc_str format = c->stored_as.n ? c->stored_as : c->format;
    const struct sc_table *t, *old;
    struct sc_namespace ns;
    SC_TRY(sc_run_namespace_for(x, &c->name, &ns));
    if (ns.catalog->lender)
        return sc_run_create_lent(x, c, &ns);
    SC_TRY(sc_namespace_table(x, &ns, name, &t));
    if (format.n && !sc_str_ieq(format, t->format))
        return sc_error_at(SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                                  {"operation", SC_F("the format " SC_STR_FMT "; its catalog has only " SC_STR_FMT,
                                                     SC_STR_ARG(format), SC_STR_ARG(t->format))}),
                           c->name.at);
    if (c->location.p && !c->location.n)
        return sc_error_at(SC_ERR(EMPTY_LOCATION, {"location", ""}), c->name.at);
    SC_TRY(check_clauses(x, c, NULL, t));
    SC_TRY(ns.catalog->ops->find_table(x, &ns, name, &old));
    if (old && !c->or_replace)
        return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, old)});
    return !old && c->must_exist ? sc_run_not_found(x, &c->name) : define(x, c, t, false);
}

struct sc_error *sc_run_convert(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_table source, entry;
    struct sc_str location;
    SC_TRY(find_source(x, &c->name, &source));
    if (sc_str_ieq(source.format, c->format))
        return sc_table_format_of(x->s, c->format)->describe(x, &source, &entry);
    SC_TRY(sc_run_refuse_lent(x, &source, "CONVERT"));
    if (source.temporary || !sc_format_has(source.format, SC_FORMAT_TABLE_DATA))
        return SC_ERR(DELTA_CONVERT_FORMAT,
                      {"name", SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(x->text, c->name.at.start, c->name.at.stop)))});
    if (sc_glob_has(source.path))
        return SC_ERR(INVALID_ARGUMENT, {"what", "CONVERT"}, {"reason", "it takes one directory, and no pattern"});
    SC_TRY(make_entry(x, &source, &entry));
    entry.format = c->format;
    entry.path = source.path;
    SC_TRY(sc_run_location(x, source.path, &location));
    if (source.external)
        SC_TRY(sc_run_point_at(x, &entry, location));
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_CONVERT, &entry, c, .source = &source,
                                                     .enters_catalog = source.name.n > 0});
}

/* ---- ALTER ---- */

static struct sc_error *set_location(struct sc_run *x, const struct sc_table *t, struct sc_str location) {
    const struct sc_provider *format = sc_table_format_of(x->s, t->format);
    struct sc_table entry, before, after;
    if (!location.n)
        return SC_ERR(EMPTY_LOCATION, {"location", ""});
    SC_TRY(make_entry(x, t, &entry));
    entry.path = location;
    SC_TRY(t->external ? sc_run_point_at(x, &entry, location) : sc_run_locate(x, &entry.path));
    SC_TRY(format->describe(x, t, &before));
    SC_TRY(format->describe(x, &entry, &after));
    bool is_same = before.n_columns == after.n_columns;
    for (uint32_t i = 0; is_same && i < before.n_columns; i++)
        is_same = sc_str_eq(before.columns[i].name, after.columns[i].name) &&
                  sc_type_eq(before.columns[i].type, after.columns[i].type);
    return is_same ? sc_run_store(x, &entry, true, false) : SC_ERR(DELTA_LOCATION_SCHEMA, {"path", after.path.p});
}

struct sc_error *sc_run_alter_in_format(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t) {
    if (s->action == SC_ALTER_RECOVER)
        return sc_run_require_files(x, t, "Recovering partitions");
    if (s->action == SC_ALTER_SET_LOCATION && !s->n_parts && !sc_table_format_has(t->format, SC_TABLE_FIXED_LOCATION) &&
        !sc_names_table_path(s->name.parts, s->name.n))
        return set_location(x, t, s->text);
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_ALTER, t, .alter = s});
}

/* ---- OPTIMIZE, REORG, RESTORE, VACUUM, GENERATE ---- */

struct sc_error *sc_run_maintain(struct sc_run *x, const struct sc_ast_maintenance *m) {
    const char *operation = sc_maintenance_word(m);
    const struct sc_table *t;
    SC_TRY(sc_run_find(x, &m->name, &t));
    if (t->is_view || t->temporary)
        return sc_error_at(SC_ERR(NOT_A_TABLE, {"viewName", sc_table_name(x->a, t)}, {"operation", operation}),
                           m->name.at);
    if (!sc_table_format_of(x->s, t->format)) {
        const struct sc_param params[] = {{"path", sc_table_name(x->a, t)}, {"name", operation}};
        const enum sc_error_class cls = m->action == SC_MAINTAIN_RESTORE ? SC_E_DELTA_TABLE_ONLY
                                        : m->action == SC_MAINTAIN_PURGE ? SC_E_DELTA_NOT_A_TABLE
                                                                         : SC_E_DELTA_ONLY_OPERATION;
        return sc_error_at(sc_error_new(cls, params, SC_COUNTOF(params)), m->name.at);
    }
    return sc_run_change(x, (struct sc_table_change){SC_CHANGE_MAINTAIN, t, .maintenance = m});
}
