#include "pointer.h"

#include "directory.h"
#include "kinds.h"
#include "metadata_file.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"

/* ---- tables by path ---- */

static bool names_file(struct sc_str path) {
    return sc_str_ends(path, SC_STR(SC_ICEBERG_METADATA_SUFFIX)) ||
           sc_str_ends(path, SC_STR(SC_ICEBERG_METADATA_SUFFIX ".gz"));
}

static struct sc_error *locate(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_version *v) {
    const struct sc_option *option = sc_option_find(t->options, t->n_options, "path");
    struct sc_str path = t->path.n || !option ? t->path : option->value;
    const struct sc_str last = sc_path_base(path);
    const char *mark = last.n && !sc_str_ends(path, SC_STR("/")) ? memrchr(last.p, '#', last.n) : NULL;
    if (mark) {
        v->selector = sc_str_sub(path, (size_t)(mark - path.p) + 1, path.n);
        path = sc_str_sub(path, 0, (size_t)(mark - path.p));
    }
    if (!path.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot open the Iceberg table"}, {"reason", "no path is specified"});
    SC_TRY_ALLOC((path = sc_arena_str(x->a, path)).p);
    if (t->external || t->temporary || !t->name.n) /* the warehouse need not be on fs.defaultFS */
        SC_TRY(sc_run_locate(x, &path));
    SC_TRY(sc_path_normalize(x->a, &path));
    SC_TRY_ALLOC((v->path = sc_arena_str(x->a, path)).p);
    return sc_storage_with_options(x->a, x->reader.storage, v->options, v->n_options, x->r->cancel, &v->storage);
}

static struct sc_error *load_path(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_version *v) {
    SC_TRY(locate(x, t, v));
    if (!names_file(v->path))
        return sc_iceberg_directory_load(x, v);
    v->number = SC_ICEBERG_FIXED_VERSION;
    struct sc_error *e = sc_iceberg_read_metadata(x, v, NULL);
    if (!e || e->cls != SC_E_PATH_NOT_FOUND)
        return e;
    sc_error_free(e);
    return SC_ERR(ICEBERG_TABLE_NOT_FOUND, {"path", v->path.p});
}

/* The command has made LOCATION the table's path. */
static struct sc_error *stage_path(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_version *v) {
    SC_TRY(locate(x, t, v));
    if (names_file(v->path) || v->selector.n)
        return SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", v->path.p},
                      {"reason", "its location must be a directory, without a '#' in its name"});
    return NULL;
}

/* ---- any table ---- */

static bool is_by_path(const struct sc_table *t) {
    return !t->catalog.n && !t->in_metastore;
}

static struct sc_iceberg_version version_of(struct sc_arena *a, const struct sc_table *t) {
    return (struct sc_iceberg_version){
        .selector = t->selector, .options = t->options, .n_options = t->n_options, .a = a};
}

static struct sc_error *open_catalog(struct sc_run *x, const struct sc_table *t, struct sc_namespace *ns,
                                     const struct sc_iceberg_catalog_kind **ret) {
    SC_TRY(sc_run_namespace_of(x, t, ns));
    *ret = sc_iceberg_kind_of(ns);
    return NULL;
}

struct sc_error *sc_iceberg_load(struct sc_run *x, struct sc_arena *a, const struct sc_table *t,
                                 struct sc_iceberg_version *ret) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_namespace ns;
    *ret = version_of(a, t);
    if (is_by_path(t))
        return load_path(x, t, ret);
    SC_TRY(open_catalog(x, t, &ns, &kind));
    SC_TRY(sc_iceberg_catalog_storage(x, ns.catalog, ret));
    return kind->load(x, &ns, t, ret);
}

struct sc_error *sc_iceberg_stage(struct sc_run *x, const struct sc_table *t, struct sc_str wanted,
                                  struct sc_str metadata, struct sc_iceberg_version *ret) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_namespace ns;
    *ret = version_of(x->a, t);
    if (is_by_path(t))
        return stage_path(x, t, ret);
    SC_TRY(open_catalog(x, t, &ns, &kind));
    SC_TRY(sc_iceberg_catalog_storage(x, ns.catalog, ret));
    return kind->stage(x, &ns, t, wanted, metadata, ret);
}

struct sc_error *sc_iceberg_swap(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_swap *swap) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_namespace ns;
    if (is_by_path(t))
        return sc_iceberg_directory_swap(x, swap);
    SC_TRY(open_catalog(x, t, &ns, &kind));
    return kind->swap(x, &ns, t, swap);
}

struct sc_error *sc_iceberg_register(struct sc_run *x, const struct sc_table *t, struct sc_str file,
                                     struct sc_iceberg_metadata *ret) {
    const char *name = sc_table_name(x->a, t);
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_iceberg_version v = version_of(x->a, t);
    struct sc_namespace ns;
    SC_TRY_ALLOC(name);
    if (is_by_path(t))
        return SC_ERR(ICEBERG_OPERATION, {"operation", "register"}, {"tableName", name},
                      {"reason", "its catalog keeps directories. Use CREATE TABLE … USING iceberg LOCATION"});
    SC_TRY(open_catalog(x, t, &ns, &kind));
    SC_TRY(sc_iceberg_catalog_storage(x, ns.catalog, &v));
    SC_TRY(sc_run_locate(x, &file));
    SC_TRY(sc_path_normalize(x->a, &file));
    SC_TRY_ALLOC((v.path = sc_arena_str(x->a, file)).p);
    *ret = (struct sc_iceberg_metadata){.name = name};
    x->txn.outcome = SC_NOT_COMMITTED;
    SC_TRY(kind->register_table(x, &ns, t, &v, ret));
    return x->txn.outcome == SC_COMMITTED ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", name});
}

/* ---- for the kinds of catalogs ---- */

struct sc_error *sc_iceberg_read_registered(struct sc_run *x, struct sc_iceberg_version *v,
                                            struct sc_iceberg_metadata *m) {
    SC_TRY(sc_iceberg_read_metadata(x, v, NULL));
    SC_TRY(sc_iceberg_metadata_parse(x->a, v->path.p, m->name, v->json, m));
    return sc_iceberg_metadata_finish(x->a, m);
}

struct sc_error *sc_iceberg_swap_base(const struct sc_iceberg_swap *swap, struct sc_iceberg_metadata *ret) {
    const struct sc_json_tree *tree;
    *ret = (struct sc_iceberg_metadata){0};
    if (!swap->base->json.n)
        return NULL;
    SC_TRY(sc_iceberg_outline(swap->a, swap->base->json, 0, &tree));
    return sc_iceberg_metadata_of(swap->a, swap->base->path.p, swap->next->name, tree, ret);
}

static bool has_snapshot(const struct sc_json_tree *document, struct sc_str id) {
    SC_JSON_EACH(snapshot, document, "snapshots")
        if (sc_str_eq(sc_json_get_text(snapshot, "snapshot-id"), id))
            return true;
    return false;
}

enum sc_commit_outcome sc_iceberg_find_commit(const struct sc_json_tree *base, const struct sc_json_tree *next,
                                              const struct sc_json_tree *now) {
    const bool is_same_table = sc_json_equal(sc_json_get(now, "table-uuid"), sc_json_get(next, "table-uuid"));
    struct sc_str added = {0};
    SC_JSON_EACH(snapshot, next, "snapshots")
        added = sc_json_get_text(snapshot, "snapshot-id");
    if (added.n && !has_snapshot(base, added))
        return has_snapshot(now, added) ? SC_COMMITTED : SC_NOT_COMMITTED;
    return base ? SC_COMMIT_UNKNOWN : is_same_table ? SC_COMMITTED : SC_NOT_COMMITTED;
}
