#include "pointer.h"

#include "directory.h"
#include "kinds.h"
#include "metadata_file.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"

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
    struct sc_error *e = sc_iceberg_read_metadata(x, v);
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

static struct sc_iceberg_version version_of(const struct sc_table *t) {
    return (struct sc_iceberg_version){
        .selector = sc_table_selector(t), .options = t->options, .n_options = t->n_options};
}

static struct sc_error *open_catalog(struct sc_run *x, const struct sc_table *t, struct sc_namespace *ns,
                                     const struct sc_iceberg_catalog_kind **ret) {
    SC_TRY(sc_run_namespace_of(x, t, ns));
    *ret = t->in_metastore ? &sc_iceberg_hive_catalog : ns->catalog->kind; /* which then uses that of spark_catalog */
    return NULL;
}

struct sc_error *sc_iceberg_load(struct sc_run *x, const struct sc_table *t, struct sc_iceberg_version *ret) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_namespace ns;
    *ret = version_of(t);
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
    *ret = version_of(t);
    if (is_by_path(t))
        return stage_path(x, t, ret);
    SC_TRY(open_catalog(x, t, &ns, &kind));
    SC_TRY(sc_iceberg_catalog_storage(x, ns.catalog, ret));
    return kind->stage(x, &ns, t, wanted, metadata, ret);
}

struct sc_error *sc_iceberg_swap(struct sc_run *x, const struct sc_table *t, const struct sc_iceberg_version *base,
                                 struct sc_str json, bool *ret_won) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_namespace ns;
    *ret_won = false;
    if (is_by_path(t))
        return sc_iceberg_directory_swap(x, base, json, ret_won);
    SC_TRY(open_catalog(x, t, &ns, &kind));
    return kind->swap(x, &ns, t, base, json, ret_won);
}
