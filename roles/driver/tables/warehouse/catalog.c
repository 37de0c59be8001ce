/* spark_catalog as a catalog of session/catalogs.h: the entries of catalog/transaction.h, and the directories of
 * managed tables, which alone are removed or moved with them. */
#include "roles/common/plan/table_formats.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "private.h"
#include "roles/driver/catalog/external/external.h"
#include "warehouse.h"

/* ---- schemas ---- */

/* It spells the name as the catalog does. */
static struct sc_error *schema_error(struct sc_run *x, enum sc_error_class cls, const struct sc_namespace *ns,
                                     const struct sc_schema_info *info) {
    return sc_namespace_error(x, cls, &(struct sc_namespace){ns->catalog, {&info->name, 1}});
}

static struct sc_error *list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                        struct sc_name_parts *ret) {
    *ret = (struct sc_name_parts){0};
    return parent->name.n ? NULL : sc_txn_schema_names(&x->txn, ret);
}

static struct sc_error *describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_schema_info *ret) {
    SC_TRY(sc_txn_schema(&x->txn, ns->name.v[0], ret));
    return sc_run_schema_path(x, ret, &ret->location);
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_schema_info *given) {
    struct sc_schema_info info = *given;
    struct sc_schema_info existing;
    info.name = ns->name.v[0];
    SC_TRY(sc_run_check_name(info.name, (struct sc_error_place){0}));
    if (sc_str_ieqc(info.name, SC_GLOBAL_TEMP))
        return SC_ERR(RESERVED_SCHEMA, {"database", SC_GLOBAL_TEMP});
    SC_TRY(sc_txn_lock(&x->txn));
    struct sc_error *e = sc_txn_schema(&x->txn, info.name, &existing);
    if (!e)
        return schema_error(x, SC_E_SCHEMA_EXISTS, ns, &existing);
    if (e->cls != SC_E_SCHEMA_NOT_FOUND)
        return e;
    sc_error_free(e);
    if (x->txn.external) { /* others have another warehouse, and another working directory */
        SC_TRY_ALLOC((info.name = sc_arena_lower(x->a, info.name)).p);
        SC_TRY(sc_run_schema_path(x, &info, &info.location));
    }
    struct sc_entry entry = sc_entry_of_schema(&info);
    return sc_txn_commit(&x->txn, &(struct sc_change){{&entry, 1}, .creates_schema = true});
}

static struct sc_error *alter_info(struct sc_run *x, const struct sc_ast_alter *s, struct sc_schema_info *info) {
    if (s->action == SC_ALTER_COLLATION)
        info->collation = s->collation;
    else if (s->action == SC_ALTER_COMMENT)
        info->comment = s->text.p ? s->text : SC_STR("");
    else if (s->action == SC_ALTER_SET_LOCATION)
        SC_TRY((info->location = s->text, sc_run_locate(x, &info->location)));
    else if (s->action == SC_ALTER_SET_PROPERTIES || s->action == SC_ALTER_UNSET_PROPERTIES)
        SC_TRY(sc_run_alter_properties(x, s, &info->comment, &info->properties, &info->n_properties));
    else
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this form of ALTER SCHEMA"});
    return NULL;
}

static struct sc_error *alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_ast_alter *how) {
    struct sc_schema_info info;
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_txn_schema(&x->txn, ns->name.v[0], &info));
    SC_TRY(alter_info(x, how, &info));
    return sc_txn_put(&x->txn, sc_entry_of_schema(&info));
}

static struct sc_error *add_dropped(struct sc_run *x, const struct sc_table *t, struct sc_change *change) {
    const struct sc_provider *format = sc_table_format_of(x->s, t->format);
    bool is_shared = false;
    SC_TRY_ALLOC(sc_vec_push(x->a, &change->entries, ((struct sc_entry){SC_ENTRY_TABLE, t->schema, t->name})));
    if (t->is_view || t->external)
        return NULL;
    if (t->may_share_files) {
        sc_warn(x->reader.warner,
                "The files in " SC_STR_FMT " stay: they are outside this warehouse, and may belong to one that it was "
                "copied from.",
                SC_STR_ARG(t->path));
        return NULL;
    }
    if (format && format->shares_files && !t->in_metastore)
        SC_TRY(format->shares_files(x, t, &is_shared));
    if (is_shared && change->purges)
        return sc_run_refuse(x, t, SC_FAULT_SHARED_FILES);
    if (is_shared) {
        sc_warn(x->reader.warner, "The files in " SC_STR_FMT " stay, since the table has gc.enabled=false.",
                SC_STR_ARG(t->path));
        return NULL;
    }
    SC_TRY_ALLOC(sc_vec_push(x->a, &change->obsolete, t->path));
    struct sc_table listed = sc_table_borrow(t);
    SC_TRY(sc_run_list_partitions(x, NULL, 0, &listed));
    for (uint32_t i = 0; i < listed.partitions.n; i++)
        if (sc_path_is_absolute(listed.partitions.v[i].location))
            SC_TRY_ALLOC(sc_vec_push(x->a, &change->obsolete, listed.partitions.v[i].location));
    return NULL;
}

static struct sc_error *add_all_dropped(struct sc_run *x, const struct sc_table *const *tables, uint32_t n,
                                        struct sc_change *change) {
    SC_VEC(struct sc_str) own = {0};
    for (uint32_t i = 0; i < n; i++) {
        const size_t before = change->obsolete.n;
        SC_TRY(add_dropped(x, tables[i], change));
        if (change->obsolete.n > before)
            SC_TRY_ALLOC(sc_vec_push(x->a, &own, tables[i]->path));
    }
    const struct sc_doomed doomed = {change->obsolete.v, change->obsolete.n, own.v, own.n};
    return sc_table_formats_check_removal(x->a, x->reader.storage, &doomed);
}

static struct sc_error *drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    struct sc_catalog *catalog = x->s->env.catalog;
    const struct sc_str name = ns->name.v[0];
    struct sc_change change = {.cascades = cascade};
    struct sc_schema_info info;
    const struct sc_table **tables;
    struct sc_str *functions;
    uint32_t n_tables, n_functions;
    if (sc_str_ieqc(name, "default"))
        return SC_ERR(DROP_DEFAULT_SCHEMA, {"database", "`" SC_CATALOG_NAME "`.`default`"});
    SC_TRY(sc_txn_lock(&x->txn));
    SC_TRY(sc_txn_schema(&x->txn, name, &info));
    SC_TRY(sc_txn_tables(&x->txn, &x->r->hold, name, &tables, &n_tables));
    SC_TRY(sc_catalog_functions(catalog, x->a, name, &functions, &n_functions));
    if ((n_tables || n_functions) && !cascade)
        return schema_error(x, SC_E_SCHEMA_NOT_EMPTY, ns, &info);
    SC_TRY(add_all_dropped(x, tables, n_tables, &change));
    for (uint32_t i = 0; i < n_functions; i++)
        SC_TRY_ALLOC(
            sc_vec_push(x->a, &change.entries, ((struct sc_entry){SC_ENTRY_FUNCTION, info.name, functions[i]})));
    SC_TRY_ALLOC(sc_vec_push(x->a, &change.entries, ((struct sc_entry){SC_ENTRY_SCHEMA, info.name, SC_STR("")})));
    /* What else is in the directory may be an external table's, or another catalog's. One that the user named stays
     * anyway, but a metastore does not tell which that is. */
    if (!info.location.n || x->txn.external)
        SC_TRY(sc_run_schema_path(x, &info, &change.remove_if_empty));
    return sc_txn_commit(&x->txn, &change);
}

/* ---- tables ---- */

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    return sc_txn_tables(&x->txn, &x->r->hold, ns->name.v[0], ret, ret_n);
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), ns->name.v[0], name};
    return sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, parts, SC_COUNTOF(parts), ret);
}

static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    struct sc_change change = {.purges = purge};
    const struct sc_provider *format = purge ? sc_table_format_of(x->s, t->format) : NULL;
    (void)ns;
    if (format && format->purge && t->in_metastore)
        return format->purge(x, t);
    if (format && format->purge && t->external) /* in Spark that would remove its files */
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                      {"operation", "PURGE, since it is external"});
    SC_TRY(add_all_dropped(x, &t, 1, &change));
    return sc_txn_commit(&x->txn, &change);
}

struct move {
    struct sc_run *x;
    struct sc_str from, to;
};

static struct sc_error *move_table(void *arg, enum sc_commit_outcome *ret) {
    const struct move *m = arg;
    SC_TRY(sc_warehouse_move(m->x, m->from, m->to));
    *ret = SC_COMMITTED;
    return NULL;
}

/* The command has checked that the schema stays. */
static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *old,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    struct sc_table t = sc_table_borrow(old);
    t.name = name->parts[name->n - 1];
    struct sc_entry entries[] = {sc_entry_of_table(&t), {SC_ENTRY_TABLE, old->schema, old->name}};
    struct sc_change change = {.entries = {.v = entries, .n = SC_COUNTOF(entries)}, .renamed = old};
    const struct sc_table *other;
    struct sc_lock *lock;
    bool occupied;
    (void)ns;
    (void)to;
    SC_TRY(sc_run_check_name(t.name, name->at));
    SC_TRY(sc_run_current(x, &t, &other));
    if (other)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, other)});
    if (old->is_view || old->external || old->may_share_files ||
        sc_table_format_has(old->format, SC_TABLE_FIXED_LOCATION))
        return sc_txn_commit(&x->txn, &change);
    SC_TRY(sc_warehouse_directory(x, old->schema, t.name, &t.path));
    SC_TRY(sc_warehouse_vacate(x, t.path, &occupied));
    if (occupied) {
        SC_TRY(sc_run_check_empty(x, &t));
        return SC_ERR(WRITE_CONFLICT, {"table", sc_table_name(x->a, old)},
                      {"reason", "a table of the new name is being written"});
    }
    change.decide = old->in_metastore ? NULL : move_table; /* a metastore does it */
    change.decide_arg = &(struct move){x, old->path, t.path};
    change.evidence[0] = t.path;
    SC_TRY(sc_directory_lock_to_write(&x->txn.locker, old->path, sc_table_recovery(old), &lock));
    struct sc_error *e = sc_txn_commit(&x->txn, &change);
    x->reader.storage->unlock(x->reader.storage->self, lock);
    return e;
}

/* ---- views, partitions and owners ---- */

static struct sc_error *put_view(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *view,
                                 enum sc_if_exists if_exists) {
    (void)ns;
    return sc_run_store(x, view, if_exists == SC_IF_EXISTS_CHANGE, if_exists == SC_IF_EXISTS_SKIP);
}

static struct sc_error *list_partitions(struct sc_run *x, const struct sc_str *names, size_t n, struct sc_table *t) {
    return names ? sc_external_list_named(x->txn.external, names, n, t)
                 : sc_external_list_partitions(x->txn.external, NULL, t);
}

static struct sc_error *provenance(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   struct sc_provenance *ret) {
    *ret = (struct sc_provenance){t ? SC_STR("") : x->s->env.user, .dates_partitions = t && t->in_metastore};
    if (!t && x->txn.external)
        SC_TRY(sc_external_schema_owner(x->txn.external, ns->name.v[0], &ret->owner));
    if (t && t->in_metastore)
        SC_TRY(sc_external_provenance(x->txn.external, t, &ret->owner, &ret->creator));
    if (!ret->creator.n)
        ret->creator = SC_STR("sparkc " SC_VERSION);
    return NULL;
}

const struct sc_catalog_ops sc_warehouse_ops = {
    .capabilities = ~0u,
    .list_namespaces = list_namespaces,
    .describe_namespace = describe_namespace,
    .create_namespace = create_namespace,
    .alter_namespace = alter_namespace,
    .drop_namespace = drop_namespace,
    .list_tables = list_tables,
    .find_table = find_table,
    .create_table = sc_warehouse_create_table,
    .alter_table = sc_warehouse_alter_table,
    .drop_table = drop_table,
    .rename_table = rename_table,
    .put_view = put_view,
    .list_partitions = list_partitions,
    .provenance = provenance,
};
