/* The procedures that make the files of a plain table those of an Iceberg table. */
#include "import.h"
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/catalog/places.h"
#include "roles/driver/tables/define/define.h"
#include "roles/driver/tables/files/files.h"

/* A table of the session's catalog, or FORMAT.`PATH`. */
static struct sc_error *find_source(struct sc_run *x, struct sc_str text, const struct sc_table **ret) {
    struct sc_ast_name name;
    SC_TRY(sc_parse_name(x->a, &x->s->conf, text, &name));
    if (name.n != 2 || !sc_format_has(name.parts[0], SC_FORMAT_SELF_DESCRIBING))
        return sc_run_find(x, &name, ret);
    struct sc_table *files = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(*ret = files);
    return sc_run_table_of_files(x, &(struct sc_file_source){name.parts[0], .n_paths = 1, .paths = &name.parts[1]},
                                 files);
}

/* A null value has .p NULL. */
static struct sc_error *read_map(const struct sc_iceberg_invocation *c, const char *name, const struct sc_option **ret,
                                 uint32_t *ret_n) {
    const struct sc_value *map = sc_iceberg_argument(c, name);
    struct sc_option *v = SC_NEW_N(c->t.a, struct sc_option, *ret_n = map->null ? 0 : map->n_items / 2);
    SC_TRY_ALLOC(*ret = v);
    for (size_t i = 0; i < *ret_n; i++)
        v[i] = (struct sc_option){map->items[2 * i].s,
                                  map->items[2 * i + 1].null ? (struct sc_str){0} : map->items[2 * i + 1].s};
    return NULL;
}

/* Footers are read as for any query, so the number only has to be valid. */
static struct sc_error *check_parallelism(const struct sc_iceberg_invocation *c) {
    const struct sc_value *n = sc_iceberg_argument(c, "parallelism");
    return n->null || n->i > 0 ? NULL : SC_ICEBERG_REFUSE(c, "parallelism must be positive");
}

/* ---- add_files ---- */

static struct sc_error *refuse_duplicates(const struct sc_iceberg_invocation *c) {
    const struct sc_iceberg_transaction *t = &c->t;
    struct sc_iceberg_files live;
    struct sc_map added = {0};
    SC_TRY(sc_iceberg_live_files(&t->table, sc_iceberg_branch_head(t), &live));
    for (size_t i = 0; live.data.n && i < t->added.n; i++)
        if (!sc_map_put(t->a, &added, t->added.v[i]->file.path, &added))
            return sc_error_no_memory();
    for (size_t i = 0; i < live.data.n; i++)
        if (sc_map_get(&added, live.data.v[i]->file.path))
            return SC_ICEBERG_REFUSEF(c,
                                      "it already has the file " SC_STR_FMT
                                      ". Select other files with partition_filter, or set check_duplicate_files to "
                                      "false to have its rows twice",
                                      SC_STR_ARG(live.data.v[i]->path));
    return NULL;
}

/* For each attempt, since another writer may have added the same files, or renamed a column that they have. */
static struct sc_error *prepare_addition(struct sc_iceberg_transaction *t) {
    const struct sc_iceberg_invocation *c = (const struct sc_iceberg_invocation *)t;
    if (t->table.metadata.schema->id != *(const int32_t *)t->arg)
        return SC_ERR(WRITE_CONFLICT, {"table", t->table.name}, {"reason", "its schema was changed"});
    if (sc_iceberg_flag(c, "check_duplicate_files", true))
        SC_TRY(refuse_duplicates(c));
    return sc_iceberg_ensure_name_mapping(t->a, &t->table.metadata);
}

struct sc_error *sc_iceberg_add_files(struct sc_iceberg_invocation *c) {
    struct sc_iceberg_transaction *t = &c->t;
    struct sc_iceberg_import import = {"call add_files for"};
    int32_t schema_id = t->table.metadata.schema->id;
    SC_TRY(check_parallelism(c));
    SC_TRY(read_map(c, "partition_filter", &import.filter, &import.n_filter));
    SC_TRY(find_source(t->table.x, sc_iceberg_argument(c, "source_table")->s, &import.source));
    SC_TRY(sc_iceberg_ensure_name_mapping(t->a, &t->table.metadata));
    SC_TRY(sc_iceberg_import(t, &import));
    t->operation = SC_ICEBERG_APPEND;
    t->is_void = !t->added.n;
    t->prepare = prepare_addition;
    t->arg = &schema_id;
    SC_TRY(sc_iceberg_end(t, NULL));
    return sc_iceberg_add_result(c, (struct sc_value[]){{.i = (int64_t)t->added.n}, {.i = import.n_partitions}});
}

/* ---- snapshot ---- */

/* The source's, then the caller's. Without gc.enabled=false, expiring a snapshot's history would delete the source's
 * files. */
static struct sc_error *gather_properties(struct sc_iceberg_invocation *c, const struct sc_table *source,
                                          bool owns_files) {
    struct sc_option *all = NULL;
    const struct sc_option *given;
    uint32_t n = 0, n_given;
    SC_TRY(read_map(c, "properties", &given, &n_given));
    for (uint32_t i = 0; i < source->n_properties + n_given; i++) {
        const bool is_given = i >= source->n_properties;
        const struct sc_option *p = is_given ? &given[i - source->n_properties] : &source->properties[i];
        if (is_given && !p->value.p)
            return SC_ICEBERG_REFUSE(c, SC_F("the property " SC_STR_FMT " is null; leave it out", SC_STR_ARG(p->key)));
        if (!owns_files && is_given && sc_str_eqc(p->key, "gc.enabled") && !sc_str_ieqc(p->value, "false"))
            return SC_ICEBERG_REFUSE(c, "gc.enabled must be false, since the source keeps its files; leave it out");
        if (is_given || !(sc_is_file_system_key(p->key) || sc_str_eqc(p->key, "transient_lastDdlTime")))
            SC_TRY(sc_options_append(c->t.a, &all, &n, p->key, p->value));
    }
    if (!owns_files)
        SC_TRY(sc_options_append(c->t.a, &all, &n, SC_STR("gc.enabled"), SC_STR("false")));
    SC_TRY(sc_options_append(c->t.a, &all, &n, sc_str_c(owns_files ? "migrated" : "snapshot"), SC_STR("true")));
    c->create.properties = all;
    c->create.n_properties = n;
    return NULL;
}

static struct sc_error *define_like(struct sc_iceberg_invocation *c, const struct sc_table *source,
                                    struct sc_str location, bool owns_files) {
    const struct sc_table_column *columns;
    struct sc_sql_list partition = {0};
    uint32_t n;
    SC_TRY(sc_run_table_columns(c->t.table.x, source, &columns, &n));
    struct sc_field *fields = SC_NEW_N(c->t.a, struct sc_field, n);
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0; i < n; i++) {
        fields[i] = (struct sc_field){columns[i].name, columns[i].type, true, columns[i].comment};
        if (i + source->n_partition >= n)
            SC_TRY(sc_sql_add(c->t.a, &partition, sc_sql_column(c->t.a, columns[i].name)));
    }
    c->create = (struct sc_ast_create){.location = location,
                                       .comment = source->comment.n ? source->comment : (struct sc_str){0},
                                       .n_partition = (uint32_t)partition.n,
                                       .partition = partition.v};
    SC_TRY(gather_properties(c, source, owns_files));
    return sc_iceberg_redefine(&c->t, &(struct sc_type){SC_T_STRUCT, .n_fields = n, .fields = fields});
}

/* Each table would take the other's files for its own. */
static struct sc_error *check_apart(const struct sc_iceberg_invocation *c, const struct sc_table *source) {
    const struct sc_iceberg_table *t = &c->t.table;
    struct sc_str path = source->path;
    bool is_inside = false, is_around = false;
    if (path.n) {
        SC_TRY(sc_iceberg_resolve(t, t->a, path, &path));
        SC_TRY(sc_place_is_within(t->a, t->version.storage, t->root, path, &is_inside, NULL));
        SC_TRY(sc_place_is_within(t->a, t->version.storage, path, t->root, &is_around, NULL));
    }
    return is_inside || is_around
               ? SC_ICEBERG_REFUSEF(c, "its location %s overlaps with the source's, %s; choose another", t->root.p,
                                    path.p)
               : NULL;
}

static struct sc_error *plan_snapshot(struct sc_iceberg_invocation *c, struct sc_iceberg_import *import) {
    struct sc_iceberg_transaction *t = &c->t;
    SC_TRY(sc_iceberg_ensure_name_mapping(t->a, &t->table.metadata));
    SC_TRY(sc_iceberg_import(t, import));
    t->operation = SC_ICEBERG_APPEND;
    return NULL;
}

struct sc_error *sc_iceberg_snapshot(struct sc_iceberg_invocation *c) {
    struct sc_iceberg_transaction *t = &c->t;
    struct sc_iceberg_import import = {"call snapshot for",
                                       .ignores_missing_files = sc_iceberg_flag(c, "ignore_missing_files", false)};
    struct sc_run *x = t->table.x;
    const struct sc_value *location = sc_iceberg_argument(c, "location");
    struct sc_ast_name name;
    if (!t->is_new)
        return SC_ERR(TABLE_EXISTS, {"relationName", t->table.name});
    SC_TRY(check_parallelism(c));
    SC_TRY(sc_parse_name(x->a, &x->s->conf, sc_iceberg_argument(c, "source_table")->s, &name));
    SC_TRY(sc_run_find(x, &name, &import.source));
    if (!location->null && !location->s.n)
        return SC_ICEBERG_REFUSE(c, "the location is empty; leave it out to let the catalog choose one");
    SC_TRY(define_like(c, import.source, location->null ? (struct sc_str){0} : location->s, false));
    SC_TRY(check_apart(c, import.source));
    SC_TRY(sc_iceberg_end(t, plan_snapshot(c, &import)));
    return sc_iceberg_add_result(c, &(struct sc_value){.i = (int64_t)t->added.n});
}

/* ---- migrate ---- */

/* Creates the table of c->change at `location`, with the files of `source`. */
static struct sc_error *take_over(struct sc_iceberg_invocation *c, const struct sc_table *source,
                                  struct sc_str location) {
    struct sc_iceberg_import import = {"call migrate for", source,
                                       .ignores_missing_files = sc_iceberg_flag(c, "ignore_missing_files", false)};
    SC_TRY(sc_iceberg_begin(c->x, &c->change, &c->t));
    if (!c->t.is_new)
        return SC_ICEBERG_REFUSE(c, "its directory already holds an Iceberg table");
    SC_TRY(check_parallelism(c));
    SC_TRY(define_like(c, source, location, true));
    return sc_iceberg_end(&c->t, plan_snapshot(c, &import));
}

/* One commit replaces the entry. The backup is external, so dropping it leaves the files. */
static struct sc_error *migrate_in_warehouse(struct sc_iceberg_invocation *c, const struct sc_table *source,
                                             struct sc_str backup_name) {
    struct sc_table entry, backup = sc_table_borrow(source);
    SC_TRY(sc_run_make_entry(c->x, source, &entry));
    entry.format = SC_STR(SC_ICEBERG_FORMAT);
    entry.path = source->path;
    if (source->external)
        SC_TRY(sc_run_point_at(c->x, &entry, source->path));
    c->change = (struct sc_table_change){SC_CHANGE_CONVERT, &entry, &c->create, .enters_catalog = true};
    struct sc_error *e = take_over(c, source, (struct sc_str){0});
    c->change.table = NULL;
    if (e || sc_iceberg_flag(c, "drop_backup", false))
        return e;
    backup.name = backup_name;
    backup.external = true;
    e = sc_run_store(c->x, &backup, false, false);
    return sc_commit_report(c->x->txn.outcome = SC_COMMITTED, c->x->reader.warner, e);
}

static struct sc_error *rename_to(struct sc_run *x, const struct sc_namespace *ns, struct sc_str from,
                                  struct sc_str to) {
    const struct sc_table *t;
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(ns->catalog->ops->find_table(x, ns, from, &t));
    if (!t)
        return SC_ERR(TABLE_NOT_FOUND, {"relationName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(from))});
    return ns->catalog->ops->rename_table(x, ns, t, ns, &(struct sc_ast_name){1, .parts = &to});
}

static struct sc_error *create_from_backup(struct sc_iceberg_invocation *c, const struct sc_namespace *ns,
                                           struct sc_str backup_name, const struct sc_table **ret) {
    c->x->txn.outcome = SC_NOT_COMMITTED;
    SC_TRY(ns->catalog->ops->find_table(c->x, ns, backup_name, ret));
    if (!*ret)
        return SC_ERR(TABLE_NOT_FOUND, {"relationName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(backup_name))});
    sc_txn_unlock(&c->x->txn);
    SC_TRY(sc_iceberg_name_new_table(c, SC_STR("")));
    return take_over(c, *ret, (*ret)->path);
}

/* A metastore cannot exchange the entry, so the source is renamed first, as in Iceberg. It would move the files of a
 * managed table with it, and delete them with the backup. */
static struct sc_error *migrate_in_metastore(struct sc_iceberg_invocation *c, const struct sc_table *source,
                                             struct sc_str backup_name) {
    struct sc_run *x = c->x;
    const struct sc_table *backup;
    struct sc_namespace ns;
    if (!source->external)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, source)},
                      {"operation", "migrate, since the metastore would delete its files with the backup. Make it "
                                    "external in Hive, or copy its rows with CREATE TABLE … AS SELECT"});
    SC_TRY(sc_run_namespace_of(x, source, &ns));
    SC_TRY(rename_to(x, &ns, source->name, backup_name));
    struct sc_error *e = create_from_backup(c, &ns, backup_name, &backup);
    const enum sc_commit_outcome outcome = x->txn.outcome;
    if (e && outcome == SC_NOT_COMMITTED) {
        struct sc_error *stuck = rename_to(x, &ns, backup_name, source->name);
        if (stuck)
            sc_warn(x->reader.warner, "The table is left under the name " SC_STR_FMT "; rename it.",
                    SC_STR_ARG(backup_name));
        sc_error_free(stuck);
    } else if (!e && sc_iceberg_flag(c, "drop_backup", false) && !(e = sc_txn_lock(&x->txn))) {
        e = ns.catalog->ops->drop_table(x, &ns, backup, false);
    }
    return sc_commit_report(x->txn.outcome = outcome, x->reader.warner, e);
}

struct sc_error *sc_iceberg_migrate(struct sc_iceberg_invocation *c) {
    const struct sc_value *given = sc_iceberg_argument(c, "backup_table_name");
    const struct sc_table *source, *other;
    struct sc_run *x = c->x;
    struct sc_namespace ns;
    SC_TRY(sc_run_find(x, &c->table_name, &source));
    if (source->catalog.n || source->temporary || source->is_view || !sc_format_is_files(x, source->format) ||
        source->buckets.n)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, source)},
                      {"operation", "migrate, which takes a table of files without buckets in " SC_CATALOG_NAME
                                    ". Copy its rows with CREATE TABLE … AS SELECT"});
    const struct sc_str backup =
        given->null ? sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "_backup_", SC_STR_ARG(source->name))) : given->s;
    SC_TRY_ALLOC(backup.p);
    SC_TRY(sc_run_check_name(backup, (struct sc_error_place){0}));
    SC_TRY(sc_run_namespace_of(x, source, &ns));
    SC_TRY(ns.catalog->ops->find_table(x, &ns, backup, &other));
    if (other)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, other)});
    SC_TRY((source->in_metastore ? migrate_in_metastore : migrate_in_warehouse)(c, source, backup));
    return sc_iceberg_add_result(c, &(struct sc_value){.i = (int64_t)c->t.added.n});
}
