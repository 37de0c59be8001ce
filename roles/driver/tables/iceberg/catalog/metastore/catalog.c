#include "private.h"
#include "roles/driver/tables/files/write.h"
#include "roles/driver/tables/iceberg/catalog/views.h"

/* ---- databases ---- */

static struct sc_error *open_named(struct sc_run *x, const struct sc_open_catalog *catalog,
                                   const struct sc_metastore **ret) {
    struct sc_metastore_env env = {x->a,
                                   x->r->cancel,
                                   x->reader.storage,
                                   &x->s->conf,
                                   .catalog = catalog->name,
                                   .options = catalog->options,
                                   .n_options = catalog->n_options,
                                   .warner = x->reader.warner};
    struct sc_metastore *m = SC_NEW(x->a, struct sc_metastore);
    enum sc_metastore_kind kind = SC_METASTORE_GLUE;
    SC_TRY_ALLOC(*ret = m);
    if (catalog->kind == &sc_iceberg_hive_catalog) { /* on EMR, Hive's client may be that of Glue */
        SC_TRY(sc_metastore_kind_of(env.conf, &kind));
        if (kind == SC_METASTORE_NONE || sc_iceberg_catalog_option(catalog, "uri").n)
            kind = SC_METASTORE_HIVE;
    }
    SC_TRY(sc_catalog_metastore_pool(x->s->env.catalog, &env.pool));
    return sc_metastore_open(kind, &env, m);
}

struct sc_error *sc_iceberg_database_open(struct sc_run *x, const struct sc_namespace *ns,
                                          struct sc_iceberg_database *ret) {
    const bool is_database = ns->name.n == 1 && sc_metastore_is_name(ns->name.v[0]);
    SC_TRY_ALLOC((ret->name = sc_arena_lower(x->a, is_database ? ns->name.v[0] : SC_STR(""))).p);
    return sc_namespace_is_named(ns) ? open_named(x, ns->catalog, &ret->metastore)
                                     : sc_external_metastore(x->txn.external, &ret->metastore);
}

struct sc_error *sc_iceberg_database_find(const struct sc_iceberg_database *d, struct sc_str name,
                                          const struct sc_metastore_table **ret) {
    const struct sc_metastore *m = d->metastore;
    *ret = NULL;
    SC_TRY_ALLOC((name = sc_arena_lower(m->env.a, name)).p);
    if (d->name.n && sc_metastore_is_name(name))
        SC_TRY(m->ops->get_table(m, d->name, name, ret));
    if (*ret && !sc_metastore_is_iceberg(*ret) && !sc_iceberg_is_view_entry(*ret))
        *ret = NULL;
    return NULL;
}

static struct sc_error *fetch(struct sc_run *x, const struct sc_namespace *ns, const struct sc_iceberg_database *d,
                              struct sc_metastore_database *ret) {
    return d->name.n ? d->metastore->ops->get_database(d->metastore, d->name, ret)
                     : sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
}

static struct sc_error *default_directory(struct sc_run *x, const struct sc_namespace *ns, struct sc_str database,
                                          struct sc_str *ret) {
    struct sc_str warehouse = sc_iceberg_catalog_option(ns->catalog, "warehouse");
    *ret = SC_STR("");
    if (!warehouse.n)
        return sc_namespace_is_named(ns) ? NULL : sc_run_schema_path(x, &(struct sc_schema_info){database}, ret);
    SC_TRY(sc_run_locate(x, &warehouse));
    SC_TRY(sc_metastore_path(x->a, warehouse, &warehouse));
    *ret = sc_str_c(sc_arena_printf(x->a, "%s/" SC_STR_FMT ".db", warehouse.p, SC_STR_ARG(database)));
    return ret->p ? NULL : sc_error_no_memory();
}

struct sc_error *sc_iceberg_database_directory(struct sc_run *x, const struct sc_namespace *ns,
                                               const struct sc_iceberg_database *d, struct sc_str *ret) {
    struct sc_metastore_database stored = {0};
    SC_TRY(fetch(x, ns, d, &stored));
    return stored.location.n ? sc_metastore_path(x->a, stored.location, ret) : default_directory(x, ns, d->name, ret);
}

/* ---- namespaces ---- */

static struct sc_error *describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_schema_info *ret) {
    struct sc_metastore_database stored = {0};
    struct sc_iceberg_database d;
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    if (ns->name.n)
        SC_TRY(fetch(x, ns, &d, &stored));
    return sc_external_decode_schema(x->a, &stored, ret);
}

static struct sc_error *list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                        struct sc_name_parts *ret) {
    struct sc_metastore_names names;
    struct sc_iceberg_database d;
    *ret = (struct sc_name_parts){0};
    if (parent->name.n)
        return describe_namespace(x, parent, &(struct sc_schema_info){0});
    SC_TRY(sc_iceberg_database_open(x, parent, &d));
    SC_TRY(d.metastore->ops->list_databases(d.metastore, &names));
    sc_metastore_names_sort(&names);
    *ret = (struct sc_name_parts){names.v, (uint32_t)names.n};
    return NULL;
}

static struct sc_error *refuse(const struct sc_iceberg_database *d, const char *feature) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("in %s, %s", d->metastore->name, feature)});
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_schema_info *given) {
    struct sc_schema_info info = *given;
    struct sc_iceberg_database d;
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    if (!d.name.n)
        return refuse(&d, "a namespace whose name is not one plain part; use letters, digits and underscores");
    info.name = d.name;
    SC_TRY(info.location.n ? sc_run_absolute(x, &info.location) : default_directory(x, ns, d.name, &info.location));
    return sc_external_create_schema(d.metastore, &info, &x->txn.outcome);
}

static struct sc_error *alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_ast_alter *how) {
    struct sc_metastore_database stored = {0};
    struct sc_iceberg_database d;
    struct sc_schema_info info;
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    SC_TRY(fetch(x, ns, &d, &stored));
    SC_TRY(sc_external_decode_schema(x->a, &stored, &info));
    SC_TRY(sc_iceberg_alter_namespace_info(x, how, &info));
    return sc_external_alter_schema(d.metastore, &stored, &info, &x->txn.outcome);
}

static struct sc_error *list_all(struct sc_run *x, const struct sc_namespace *ns,
                                 struct sc_iceberg_database *ret_database, struct sc_metastore_tables *ret) {
    SC_TRY(sc_iceberg_database_open(x, ns, ret_database));
    SC_TRY(fetch(x, ns, ret_database, &(struct sc_metastore_database){0}));
    return ret_database->metastore->ops->list_tables(ret_database->metastore, ret_database->name, ret);
}

/* As in Iceberg, CASCADE drops no table: the database may have some that this catalog does not show. */
static struct sc_error *drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    struct sc_metastore_tables all = {0};
    struct sc_iceberg_database d;
    SC_TRY(list_all(x, ns, &d, &all));
    if (!all.n)
        return sc_metastore_drop_database(d.metastore, d.name, false, &x->txn.outcome);
    return cascade
               ? refuse(&d,
                        "dropping an Iceberg namespace that is not empty, even with CASCADE; drop its contents first")
               : sc_namespace_error(x, SC_E_SCHEMA_NOT_EMPTY, ns);
}

/* ---- tables ---- */

static struct sc_error *list(struct sc_run *x, const struct sc_namespace *ns, bool wants_views,
                             const struct sc_table ***ret, uint32_t *ret_n) {
    struct sc_metastore_tables all = {0};
    struct sc_metastore_names names = {0};
    struct sc_iceberg_database d;
    SC_TRY(list_all(x, ns, &d, &all));
    for (size_t i = 0; i < all.n; i++)
        if ((wants_views ? sc_iceberg_is_view_entry : sc_metastore_is_iceberg)(&all.v[i]))
            SC_TRY_ALLOC(sc_vec_push(x->a, &names, all.v[i].name));
    return sc_namespace_tables(x, ns, names.v, names.n, wants_views, ret, ret_n);
}

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    return list(x, ns, false, ret, ret_n);
}

static struct sc_error *list_views(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                   uint32_t *ret_n) {
    return list(x, ns, true, ret, ret_n);
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    const struct sc_metastore_table *stored;
    struct sc_iceberg_database d;
    *ret = NULL;
    SC_TRY(sc_iceberg_database_open(x, ns, &d));
    SC_TRY(sc_iceberg_database_find(&d, name, &stored));
    if (stored && sc_iceberg_is_view_entry(stored))
        return sc_iceberg_find_view(x, ns, name, ret);
    return stored ? sc_namespace_table(x, ns, name, ret) : NULL;
}

static struct sc_error *find_again(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   struct sc_iceberg_database *ret_database, const struct sc_metastore_table **ret) {
    SC_TRY(sc_iceberg_database_open(x, ns, ret_database));
    SC_TRY(sc_iceberg_database_find(ret_database, t->name, ret));
    return *ret ? NULL : SC_ERR(TABLE_NOT_FOUND, {"relationName", sc_table_name(x->a, t)});
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    const struct sc_metastore_table *stored = NULL;
    struct sc_iceberg_database d;
    if (purge && !t->is_view)
        return sc_provider_iceberg.purge(x, t);
    SC_TRY(find_again(x, ns, t, &d, &stored));
    sc_run_forget_table(x, stored->storage.location);
    SC_TRY(sc_metastore_drop_table(d.metastore, stored, false, &x->txn.outcome));
    return sc_iceberg_remove_view_file(x, ns, t);
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    const struct sc_metastore_table *stored = NULL;
    struct sc_iceberg_database d, target;
    SC_TRY(find_again(x, ns, t, &d, &stored));
    SC_TRY(sc_iceberg_database_open(x, to, &target));
    SC_TRY(fetch(x, to, &target, &(struct sc_metastore_database){0}));
    struct sc_metastore_table renamed = *stored;
    renamed.database = target.name;
    SC_TRY_ALLOC((renamed.name = sc_arena_lower(x->a, name->parts[name->n - 1])).p);
    if (!sc_metastore_is_name(renamed.name))
        return sc_error_at(refuse(&d, "such a name; use letters, digits and underscores"), name->at);
    return sc_error_at(sc_metastore_rename_table(d.metastore, stored, &renamed, &x->txn.outcome), name->at);
}

#define METHODS                                                                                                 \
    .list_namespaces = list_namespaces, .describe_namespace = describe_namespace,                               \
    .create_namespace = create_namespace, .alter_namespace = alter_namespace, .drop_namespace = drop_namespace, \
    .list_tables = list_tables, .find_table = find_table, .create_table = sc_iceberg_create_table,              \
    .alter_table = sc_iceberg_alter_table, .drop_table = drop_table, .rename_table = rename_table

/* Iceberg defines no views for Glue. */
static const struct sc_catalog_ops hive_ops = {SC_CATALOG_ALTERS | SC_CATALOG_VIEWS, METHODS,
                                               .put_view = sc_iceberg_put_view, .list_views = list_views};
static const struct sc_catalog_ops glue_ops = {SC_CATALOG_ALTERS, METHODS};

const struct sc_iceberg_catalog_kind sc_iceberg_hive_catalog = {
    &hive_ops, .stage = sc_iceberg_metastore_stage, SC_ICEBERG_ENTRY_METHODS(sc_iceberg_metastore_pointers)};
const struct sc_iceberg_catalog_kind sc_iceberg_glue_catalog = {
    &glue_ops, .stage = sc_iceberg_metastore_stage, SC_ICEBERG_ENTRY_METHODS(sc_iceberg_metastore_pointers)};
