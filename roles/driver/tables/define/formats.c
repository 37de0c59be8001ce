/* What catalogs share for the tables of table formats. An entry has a name and a location: the directory of a managed
 * table, or else the option `path`. */
#include "base/remote.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "define.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/objects.h"
#include "roles/driver/tables/uses.h"

static struct sc_error *change_table(struct sc_run *x, struct sc_table_change change) {
    change.is_of_dataframe = change.insert && change.insert->query->body->kind == SC_R_RESOLVED;
    const struct sc_provider *format = sc_table_format_of(x->s, change.table->format);
    sc_txn_unlock(&x->txn);
    SC_TRY(sc_run_vend(x, SC_ACCESS_WRITE, &change.table));
    if (!format)
        return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", SC_F(SC_STR_FMT, SC_STR_ARG(change.table->format))});
    x->txn.outcome = SC_NOT_COMMITTED;
    struct sc_error *e = format->change(x, &change);
    /* VACUUM and GENERATE change files, with or without a commit. */
    const struct sc_ast_maintenance *m = change.maintenance;
    const bool has_acted =
        !e && m && (m->action == SC_MAINTAIN_GENERATE || m->action == SC_MAINTAIN_VACUUM) && !m->is_dry_run;
    sc_change_note_outcome(x, has_acted ? SC_COMMITTED : x->txn.outcome);
    return sc_commit_report(x->txn.outcome, x->reader.warner, e);
}

static enum sc_change_operation operation_of(const struct sc_table_change *c) {
    static const enum sc_change_operation maintenance[] = {
        [SC_MAINTAIN_OPTIMIZE] = SC_OPERATION_OPTIMIZE, [SC_MAINTAIN_PURGE] = SC_OPERATION_OPTIMIZE,
        [SC_MAINTAIN_RESTORE] = SC_OPERATION_RESTORE,   [SC_MAINTAIN_VACUUM] = SC_OPERATION_VACUUM,
        [SC_MAINTAIN_GENERATE] = SC_OPERATION_GENERATE,
    };
    switch (c->kind) {
    case SC_CHANGE_INSERT:
    case SC_CHANGE_SAVE:
        if (c->if_exists != SC_IF_EXISTS_CHANGE || !c->insert)
            return SC_OPERATION_CREATE;
        return c->insert->overwrite ? SC_OPERATION_OVERWRITE : SC_OPERATION_APPEND;
    case SC_CHANGE_CONVERT:
        return SC_OPERATION_CONVERT;
    case SC_CHANGE_MAINTAIN:
        return maintenance[c->maintenance->action];
    case SC_CHANGE_ALTER:
        return SC_OPERATION_ALTER;
    case SC_CHANGE_TRUNCATE:
        return SC_OPERATION_TRUNCATE;
    default:
        return SC_OPERATION_CREATE;
    }
}

struct sc_error *sc_run_change(struct sc_run *x, struct sc_table_change change) {
    const char *action = change.kind == SC_CHANGE_CLONE ? "clone" : sc_change_operation_name(operation_of(&change));
    const struct sc_ast_insert *insert = change.insert;
    const struct sc_ast_create *create = change.create;
    SC_TRY(sc_table_check_use(x, SC_USE_WRITES, change.table,
                              (struct sc_option_list){insert ? insert->options : NULL, insert ? insert->n_options : 0},
                              action));
    if (create)
        SC_TRY(sc_table_check_use(x, SC_USE_WRITES, change.table,
                                  (struct sc_option_list){create->properties, create->n_properties}, action));
    if (change.source && (change.kind == SC_CHANGE_CLONE || change.kind == SC_CHANGE_CONVERT)) {
        const struct sc_data_object source = sc_object_of_table(x, change.source);
        sc_run_note_read(x, &source);
    }
    SC_TRY(sc_change_begin_table(x, operation_of(&change), change.table));
    return sc_change_end(x, change_table(x, change));
}

struct sc_error *sc_run_require_files(struct sc_run *x, const struct sc_table *t, const char *command) {
    return sc_table_format_of(x->s, t->format)
               ? SC_ERR(COMMAND_FOR_TABLE_FORMAT, {"cmd", command}, {"tableName", sc_table_name(x->a, t)})
               : NULL;
}

struct sc_error *sc_run_refuse(struct sc_run *x, const struct sc_table *t, enum sc_table_fault fault) {
    const char *name = sc_table_name(x->a, t);
    SC_TRY_ALLOC(name);
    return sc_table_format_of(x->s, t->format)->refuse(fault, name, "");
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
    const bool lacks_path = !sc_table_catalog_has(t, SC_CATALOG_DESCRIBES);
    if (lacks_path)
        SC_TRY(sc_table_format_of(x->s, t->format)->describe(x, t, &described));
    SC_TRY(directory_of(x, lacks_path ? &described : t, &own));
    SC_TRY(directory_of(x, &(struct sc_table){.external = true, .path = location}, &location));
    if (sc_str_eq(own, location))
        return NULL;
    return sc_table_format_of(x->s, t->format)->refuse(SC_FAULT_OTHER_LOCATION, own.p, location.p);
}

struct sc_error *sc_run_make_entry(struct sc_run *x, const struct sc_table *t, struct sc_table *ret) {
    *ret = (struct sc_table){.schema = t->schema, .name = t->name, .created_us = t->created_us, .format = t->format};
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_is_file_system_key(t->options[i].key))
            SC_TRY(sc_options_append(x->a, &ret->options, &ret->n_options, t->options[i].key, t->options[i].value));
    return NULL;
}

/* A writer that is killed in its first commit leaves the log's directory, at most with a temporary file. */
static struct sc_error *is_leftover(struct sc_arena *a, const struct sc_storage *storage,
                                    const struct sc_file_info *entry, bool *ret) {
    struct sc_listing inside = {0};
    *ret = entry->is_dir;
    if (entry->is_dir && !sc_directory_is_staging(entry))
        SC_TRY(sc_list_if_exists(a, storage, entry->path, &inside.v, &inside.n));
    for (size_t i = 0; i < inside.n; i++)
        *ret &= *sc_path_base(inside.v[i].path).p == '.' && sc_str_ends(inside.v[i].path, SC_STR(".tmp"));
    return NULL;
}

struct sc_error *sc_run_check_no_files(struct sc_run *x, const struct sc_table *t) {
    const struct sc_storage *storage;
    struct sc_listing all;
    struct sc_str path;
    SC_TRY(directory_of(x, t, &path));
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &storage));
    SC_TRY(sc_list_if_exists(x->a, storage, path, &all.v, &all.n));
    for (size_t i = 0; i < all.n; i++) {
        bool is_harmless;
        SC_TRY(is_leftover(x->a, storage, &all.v[i], &is_harmless));
        if (!is_harmless)
            return sc_table_format_of(x->s, t->format)->refuse(SC_FAULT_NOT_EMPTY, path.p, "");
    }
    return NULL;
}

struct sc_error *sc_run_is_table(struct sc_run *x, const struct sc_table *t, bool *ret) {
    struct sc_table described;
    struct sc_error *e = sc_table_format_of(x->s, t->format)->describe(x, t, &described);
    *ret = !e;
    if (!sc_error_is_no_table(e))
        return sc_ignore_not_found(e);
    sc_error_free(e);
    return NULL;
}

/* ---- sources ---- */

struct sc_error *sc_run_find_source(struct sc_run *x, const struct sc_ast_name *name, struct sc_table *ret) {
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
    SC_TRY(sc_run_find_source(x, &from->table.name, ret));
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

struct sc_error *sc_run_check_clauses(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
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
    if (c->buckets.n_columns && !sc_table_format_has(t->format, SC_TABLE_TRANSFORMS))
        return sc_run_refuse(x, t, SC_FAULT_BUCKETS);
    if (c->query && (c->n_columns || c->n_partition_columns))
        return SC_ERR(
            OPERATION_NOT_ALLOWED,
            {"message", "CREATE TABLE … AS SELECT cannot have a column list: its columns come from the query"});
    return NULL;
}

struct sc_error *sc_run_define(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                               bool enters_catalog) {
    const struct sc_ast_insert rows = {.overwrite = c->or_replace,
                                       .by_name = true,
                                       .query = c->query,
                                       .options = c->options,
                                       .n_options = c->n_options};
    const bool keeps_definition =
        c->or_replace && !c->redefines && !sc_table_format_has(t->format, SC_TABLE_REPLACES_WHOLE);
    struct sc_table_change change = {c->clone           ? SC_CHANGE_CLONE
                                     : keeps_definition ? SC_CHANGE_SAVE
                                                        : SC_CHANGE_CREATE,
                                     t,
                                     c,
                                     c->query ? &rows : NULL,
                                     .if_exists = c->or_replace ? SC_IF_EXISTS_CHANGE : SC_IF_EXISTS_FAIL,
                                     .enters_catalog = enters_catalog};
    if (!sc_table_catalog_has(t, SC_CATALOG_LOCKS) && c->if_not_exists)
        change.if_exists = SC_IF_EXISTS_SKIP;
    struct sc_table source;
    if (c->clone || c->like.n) {
        SC_TRY(c->clone ? find_cloned(x, c->clone, &source) : sc_run_find_source(x, &c->like, &source));
        change.source = &source;
    }
    return sc_run_change(x, change);
}

struct sc_error *sc_run_replace_in_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                          const struct sc_table *t) {
    SC_TRY(sc_run_check_clauses(x, c, old, t));
    SC_TRY(sc_run_check_location(x, old, t->path));
    return sc_run_define(x, c, old, false);
}

/* ---- ALTER ---- */

struct sc_error *sc_run_alter_in_format(struct sc_run *x, const struct sc_ast_alter *s, const struct sc_table *t) {
    return s->action == SC_ALTER_RECOVER ? sc_run_require_files(x, t, "Recovering partitions")
                                         : sc_run_change(x, (struct sc_table_change){SC_CHANGE_ALTER, t, .alter = s});
}
