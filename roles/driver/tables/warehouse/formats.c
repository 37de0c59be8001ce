/* The entries of tables that have a table format. */
#include "base/uuid.h"
#include "private.h"
#include "roles/common/plan/table_formats.h"

static struct sc_error *create_managed(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *entry) {
    bool is_occupied;
    SC_TRY(sc_warehouse_directory(x, entry->schema, entry->name, &entry->path));
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_warehouse_vacate(x, entry->path, &is_occupied));
    struct sc_error *e = is_occupied ? sc_run_check_no_files(x, entry) : NULL;
    if (e && !sc_catalog_lasts(x->s->env.catalog))
        sc_warn(x->s->env.warner, "Tables end with their application, and their files stay, unless it sets "
                                  "spark.sql.catalogImplementation=hive.");
    return e ? e : sc_run_define(x, c, entry, true);
}

/* As in Spark, CREATE OR REPLACE without a query empties only a table that the catalog has. */
static struct sc_error *create_external(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                        struct sc_table *entry, bool is_named) {
    bool exists;
    SC_TRY(sc_run_point_at(x, entry, is_named ? t->path : t->name));
    SC_TRY(sc_run_check_location(x, entry, t->path));
    SC_TRY(sc_run_is_table(x, entry, &exists));
    if (!exists && c->must_exist)
        return sc_run_not_found(x, &c->name);
    if (!exists && !(c->or_replace && c->query))
        SC_TRY(sc_run_check_no_files(x, entry));
    if (exists && !is_named && !c->or_replace)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
    const bool replaces_whole = sc_table_format_has(t->format, SC_TABLE_REPLACES_WHOLE);
    if (exists && c->query && !c->or_replace && replaces_whole)
        return sc_table_format_of(x->s, t->format)
            ->refuse(SC_FAULT_HOLDS_TABLE, sc_table_name(x->a, t), SC_F(SC_STR_FMT, SC_STR_ARG(t->path)));
    if (!exists || c->query || c->clone || c->like.n || c->must_exist || (c->or_replace && replaces_whole))
        return sc_run_define(x, c, entry, is_named);
    t->path = is_named ? t->path : t->name;
    SC_TRY(sc_run_adopt_table(x, c, t));
    return is_named ? sc_run_store(x, t, false, false) : NULL;
}

/* Takes the error of a statement that may have lost to another which creates the same name. */
static struct sc_error *after_race(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t,
                                   struct sc_error *e) {
    const struct sc_table *winner = NULL;
    if (e && e->cls == sc_table_format_of(x->s, t->format)->not_empty)
        sc_error_free(sc_run_current(x, t, &winner));
    if (!winner && !(e && e->cls == SC_E_TABLE_EXISTS))
        return e;
    sc_error_free(e);
    return c->if_not_exists ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, t)});
}

struct sc_error *sc_warehouse_create_in_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const bool is_named = !sc_names_table_path(c->name.parts, c->name.n);
    struct sc_schema_info schema;
    struct sc_table entry;
    SC_TRY(sc_run_check_clauses(x, c, NULL, t));
    if (is_named && c->must_exist)
        return sc_run_not_found(x, &c->name);
    if (is_named)
        SC_TRY(sc_txn_schema(&x->txn, t->schema, &schema));
    SC_TRY(sc_run_make_entry(x, t, &entry));
    if (is_named && x->txn.external && sc_table_format_has(t->format, SC_TABLE_POINTER)) {
        struct sc_ast_create located = *c; /* the format makes the entry itself, with its first commit */
        located.location = t->path;
        entry.external = entry.in_metastore = true;
        return after_race(x, c, t, sc_run_define(x, &located, &entry, false));
    }
    if (is_named && c->external && !t->external)
        SC_TRY(sc_warehouse_place_external(x, t));
    return after_race(
        x, c, t, is_named && !t->external ? create_managed(x, c, &entry) : create_external(x, c, t, &entry, is_named));
}

bool sc_warehouse_changes_format(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *old,
                                 const struct sc_table *t) {
    if (!c->query || c->redefines || old->is_view || sc_table_format_of(x->s, old->format))
        return false;
    /* A path may lie among the old table's files, and a format with a fixed location would keep the other name. */
    return sc_table_format_of(x->s, t->format) && !t->external &&
           !sc_table_format_has(t->format, SC_TABLE_FIXED_LOCATION);
}

struct sc_error *sc_warehouse_replace_files(struct sc_run *x, const struct sc_namespace *ns,
                                            const struct sc_ast_create *c, const struct sc_table *old,
                                            struct sc_table *t) {
    const struct sc_catalog_ops *ops = ns->catalog->ops;
    const struct sc_table *written;
    SC_TRY(sc_run_check_unread(x, old));
    char id[SC_UUID_CHARS];
    SC_TRY(sc_uuid_new(id));
    const struct sc_str name = sc_str_c(sc_arena_printf(x->a, "sparkc_replacement_%s", strrchr(id, '-') + 1));
    SC_TRY_ALLOC(name.p);
    t->name = name;
    SC_TRY(sc_warehouse_create_in_format(x, c, t));
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(ops->find_table(x, ns, name, &written));
    if (!written)
        return SC_ERR(TABLE_NOT_FOUND, {"relationName", sc_table_name(x->a, t)});
    SC_TRY(ops->drop_table(x, ns, old, false));
    sc_run_forget_table(x, old->path);
    return ops->rename_table(x, ns, written, ns, &c->name);
}

struct sc_error *sc_warehouse_relocate_in_format(struct sc_run *x, const struct sc_table *t, struct sc_str location) {
    const struct sc_provider *format = sc_table_format_of(x->s, t->format);
    struct sc_table entry, before, after;
    if (!location.n)
        return SC_ERR(EMPTY_LOCATION, {"location", ""});
    SC_TRY(sc_run_make_entry(x, t, &entry));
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
