/* Iceberg's `hadoop` catalog: below the warehouse, a directory with numbered metadata files is a table, and any other
 * is a namespace. It keeps nothing else, so namespaces have no properties and tables cannot move. */
#include "base/remote.h"
#include "directory.h"
#include "kinds.h"
#include "metadata_file.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/tables/log.h"

#define PART_BYTES_MAX 255u
#define DEPTH_MAX 64u

/* ---- locations ---- */

static struct sc_error *refuse(const struct sc_namespace *ns, const char *what) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("in the hadoop catalog %s, %s", ns->catalog->name.p, what)});
}

static bool is_valid_part(struct sc_str part) {
    for (size_t i = 0; i < part.n; i++)
        if ((unsigned char)part.p[i] < ' ' || part.p[i] == '/' || part.p[i] == '\\')
            return false;
    return part.n && part.n <= PART_BYTES_MAX && !sc_str_eqc(part, ".") && !sc_str_eqc(part, "..");
}

static struct sc_error *descend(struct sc_run *x, struct sc_str part, struct sc_str *path) {
    if (!is_valid_part(part))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid name `%.*s`", (int)SC_MIN(part.n, (size_t)100), part.p)},
                      {"reason", "in a hadoop catalog it names a directory, so it has 1 to 255 bytes, no slash or "
                                 "control character, and is neither . nor .."});
    *path = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "%s" SC_STR_FMT, SC_STR_ARG(*path),
                                     sc_str_ends(*path, SC_STR("/")) ? "" : "/", SC_STR_ARG(part)));
    return path->p ? NULL : sc_error_no_memory();
}

/* Sets v->path, and v->storage unless it is set. */
static struct sc_error *locate(struct sc_run *x, const struct sc_namespace *ns, struct sc_iceberg_version *v) {
    const char *what = SC_F("Cannot use the catalog %s", ns->catalog->name.p);
    v->path = sc_iceberg_catalog_option(ns->catalog, "warehouse");
    if (!v->path.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", "its option warehouse is not set"});
    if (ns->name.n > DEPTH_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", what},
                      {"reason", SC_F("a namespace has at most %u parts", DEPTH_MAX)});
    if (!v->storage)
        SC_TRY(sc_iceberg_catalog_storage(x, ns->catalog, v));
    SC_TRY(sc_storage_locate(x->a, v->storage, &v->path));
    SC_TRY(sc_run_absolute(x, &v->path));
    SC_TRY(sc_path_normalize(x->a, &v->path));
    SC_TRY_ALLOC((v->path = sc_arena_str(x->a, v->path)).p);
    for (uint32_t i = 0; i < ns->name.n; i++)
        SC_TRY(descend(x, ns->name.v[i], &v->path));
    return NULL;
}

static struct sc_error *locate_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                     struct sc_iceberg_version *v) {
    SC_TRY(locate(x, ns, v));
    return descend(x, name, &v->path);
}

/* Is the namespace at v, or one above it, in fact a table? */
static struct sc_error *is_within_table(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_iceberg_version *v, bool *ret) {
    struct sc_str path = v->path;
    *ret = false;
    for (uint32_t i = 0; i < ns->name.n && !*ret; i++, path = sc_path_parent(path))
        SC_TRY(sc_iceberg_directory_is_table(x->a, v->storage, path, ret));
    return NULL;
}

/* The names of the directories in `path`, sorted. */
static struct sc_error *list_directories(struct sc_run *x, const struct sc_storage *s, struct sc_str path,
                                         struct sc_name_parts *ret) {
    SC_VEC(struct sc_str) names = {0};
    struct sc_listing entries;
    SC_TRY_ALLOC((path = sc_arena_str(x->a, path)).p);
    SC_TRY(sc_list_if_exists(x->a, s, path, &entries.v, &entries.n));
    for (size_t i = 0; i < entries.n; i++)
        if (entries.v[i].is_dir && is_valid_part(sc_path_base(entries.v[i].path)))
            SC_TRY_ALLOC(sc_vec_push(x->a, &names, sc_path_base(entries.v[i].path)));
    *ret = (struct sc_name_parts){names.v, (uint32_t)names.n};
    return NULL;
}

/* ---- namespaces ---- */

/* An object store shows a directory only in the listing of its parent. The root always exists. */
static struct sc_error *find_namespace(struct sc_run *x, const struct sc_namespace *ns, struct sc_iceberg_version *v) {
    struct sc_name_parts siblings;
    bool exists = false;
    bool is_table;
    *v = (struct sc_iceberg_version){0};
    SC_TRY(locate(x, ns, v));
    if (!ns->name.n)
        return NULL;
    SC_TRY(list_directories(x, v->storage, sc_path_parent(v->path), &siblings));
    for (uint32_t i = 0; i < siblings.n; i++)
        exists |= sc_str_eq(siblings.v[i], ns->name.v[ns->name.n - 1]);
    if (exists)
        SC_TRY(is_within_table(x, ns, v, &is_table));
    return exists && !is_table ? NULL : sc_namespace_error(x, SC_E_SCHEMA_NOT_FOUND, ns);
}

static struct sc_error *list_children(struct sc_run *x, const struct sc_namespace *ns, bool wants_tables,
                                      struct sc_name_parts *ret) {
    SC_VEC(struct sc_str) names = {0};
    struct sc_iceberg_version v;
    struct sc_name_parts all;
    SC_TRY(find_namespace(x, ns, &v));
    SC_TRY(list_directories(x, v.storage, v.path, &all));
    for (uint32_t i = 0; i < all.n; i++) {
        struct sc_str path = v.path;
        bool is_table;
        SC_TRY(sc_cancel_check(x->r->cancel));
        SC_TRY(descend(x, all.v[i], &path));
        SC_TRY(sc_iceberg_directory_is_table(x->a, v.storage, path, &is_table));
        if (is_table == wants_tables)
            SC_TRY_ALLOC(sc_vec_push(x->a, &names, all.v[i]));
    }
    *ret = (struct sc_name_parts){names.v, (uint32_t)names.n};
    return NULL;
}

static struct sc_error *list_namespaces(struct sc_run *x, const struct sc_namespace *parent,
                                        struct sc_name_parts *ret) {
    return list_children(x, parent, false, ret);
}

static struct sc_error *describe_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                           struct sc_schema_info *ret) {
    struct sc_iceberg_version v;
    SC_TRY(find_namespace(x, ns, &v));
    *ret = (struct sc_schema_info){sc_name_join(x->a, ns->name, false), .location = v.path};
    return ret->name.p ? NULL : sc_error_no_memory();
}

static struct sc_error *check_outside_tables(struct sc_run *x, const struct sc_namespace *ns,
                                             const struct sc_iceberg_version *v) {
    bool is_table;
    SC_TRY(is_within_table(x, ns, v, &is_table));
    if (!is_table)
        return NULL;
    const struct sc_str name = sc_name_join(x->a, ns->name, true);
    SC_TRY_ALLOC(name.p);
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid namespace %s", name.p)},
                  {"reason", "it is a table, or would be inside one"});
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                         const struct sc_schema_info *info) {
    struct sc_iceberg_version v;
    if (info->comment.n || info->location.n || info->n_properties || info->collation)
        return refuse(ns, "a comment, location, collation or properties of a namespace; create it without them");
    struct sc_error *e = find_namespace(x, ns, &v);
    if (!e || e->cls != SC_E_SCHEMA_NOT_FOUND)
        return e ? e : sc_namespace_error(x, SC_E_SCHEMA_EXISTS, ns);
    sc_error_free(e);
    SC_TRY(check_outside_tables(x, ns, &v));
    return sc_storage_is_remote(v.storage, v.path) ? v.storage->remote->mark_directory(v.storage->self, v.path)
                                                   : sc_log_make_directory(v.storage, v.path);
}

static struct sc_error *alter_namespace(struct sc_run *x, const struct sc_namespace *ns,
                                        const struct sc_ast_alter *how) {
    struct sc_iceberg_version v;
    (void)how;
    SC_TRY(find_namespace(x, ns, &v));
    return refuse(ns, "changing a namespace; use a catalog of another type, which has properties");
}

/* As in Iceberg, CASCADE removes nothing more: the directory may hold anybody's files. */
static struct sc_error *drop_namespace(struct sc_run *x, const struct sc_namespace *ns, bool cascade) {
    struct sc_iceberg_version v;
    struct sc_listing entries;
    SC_TRY(find_namespace(x, ns, &v));
    if (!ns->name.n)
        return refuse(ns, "dropping the root namespace; drop the namespaces in it");
    SC_TRY(sc_list_if_exists(x->a, v.storage, v.path, &entries.v, &entries.n));
    if (!entries.n)
        return v.storage->remove_empty(v.storage->self, v.path);
    return cascade ? refuse(ns, "dropping a namespace that is not empty, even with CASCADE; drop its contents first")
                   : sc_namespace_error(x, SC_E_SCHEMA_NOT_EMPTY, ns);
}

/* ---- tables ---- */

static struct sc_error *list_tables(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table ***ret,
                                    uint32_t *ret_n) {
    struct sc_name_parts names;
    SC_TRY(list_children(x, ns, true, &names));
    SC_TRY_ALLOC(*ret = SC_NEW_N(x->a, const struct sc_table *, names.n));
    for (*ret_n = 0; *ret_n < names.n; ++*ret_n)
        SC_TRY(sc_namespace_table(x, ns, names.v[*ret_n], &(*ret)[*ret_n]));
    return NULL;
}

static struct sc_error *find_table(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                   const struct sc_table **ret) {
    struct sc_iceberg_version v = {0};
    bool exists;
    *ret = NULL;
    SC_TRY(locate_table(x, ns, name, &v));
    SC_TRY(sc_iceberg_directory_is_table(x->a, v.storage, v.path, &exists));
    return exists ? sc_namespace_table(x, ns, name, ret) : NULL;
}

/* PURGE promises that the table's files are gone, and only its directory is removed. */
static struct sc_error *check_purge(struct sc_run *x, const struct sc_namespace *ns, struct sc_iceberg_version v) {
    static const char *const locations[] = {"write.data.path", "write.metadata.path", "write.object-storage.path",
                                            "write.folder-storage.path"};
    const struct sc_str directory = v.path;
    struct sc_str value;
    v.a = x->a;
    SC_TRY(sc_iceberg_directory_load(x, &v));
    SC_TRY(sc_iceberg_version_property(x->a, &v, "gc.enabled", &value));
    if (sc_str_ieqc(value, "false"))
        return refuse(
            ns, "PURGE of a table with gc.enabled=false, whose files may belong to others; drop it without PURGE");
    for (size_t i = 0; i < SC_COUNTOF(locations); i++) {
        SC_TRY(sc_iceberg_version_property(x->a, &v, locations[i], &value));
        if (sc_path_is_absolute(value))
            SC_TRY(sc_path_normalize(x->a, &value));
        if (value.n && !sc_path_is_within(value, directory, NULL))
            return refuse(
                ns, SC_F("PURGE of a table whose %s is outside its directory; drop it without PURGE", locations[i]));
    }
    return NULL;
}

/* Why the directory must stay; NULL if it need not. A table whose metadata is damaged can still be dropped. */
static struct sc_error *find_sharing(struct sc_run *x, struct sc_iceberg_version v, const char **ret) {
    struct sc_str value = {0}, other = {0};
    v.a = x->a;
    struct sc_error *e = sc_iceberg_directory_load(x, &v);
    if (!e)
        e = sc_iceberg_version_property(x->a, &v, "gc.enabled", &value);
    if (!e)
        e = sc_iceberg_find_other_table(x, &v, sc_path_parent(v.path), &other);
    if (e && e->cls != SC_E_ICEBERG_METADATA)
        return e;
    sc_error_free(e);
    *ret = value.n && !sc_str_ieqc(value, "true") ? "the table has gc.enabled=false" : NULL;
    if (other.p)
        SC_TRY_ALLOC(*ret =
                         sc_arena_printf(x->a, "the directory also has the table of " SC_STR_FMT, SC_STR_ARG(other)));
    return NULL;
}

/* The directory is the catalog's entry, so it goes with or without PURGE, as in Iceberg. */
static struct sc_error *drop_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                   bool purge) {
    struct sc_iceberg_version v = {0};
    const char *sharing;
    SC_TRY(locate_table(x, ns, t->name, &v));
    if (purge)
        SC_TRY(check_purge(x, ns, v));
    SC_TRY(find_sharing(x, v, &sharing));
    if (purge && sharing) {
        SC_TRY_ALLOC(sharing = sc_arena_printf(x->a, "%s; drop it without PURGE", sharing));
        return SC_ERR(ICEBERG_OPERATION, {"operation", "purge"}, {"tableName", sc_table_name(x->a, t)},
                      {"reason", sharing});
    }
    if (!sharing)
        SC_TRY(sc_table_formats_check_removal(x->a, v.storage, &(struct sc_doomed){&v.path, 1, &v.path, 1}));
    SC_TRY(sc_iceberg_directory_forget(x->a, v.storage, v.path));
    x->txn.outcome = SC_COMMITTED;
    sc_run_forget_table(x, v.path);
    if (!sharing)
        return sc_commit_report(SC_COMMITTED, x->reader.warner, v.storage->remove(v.storage->self, v.path));
    sc_warn(x->reader.warner, "The files in " SC_STR_FMT " stay, since %s.", SC_STR_ARG(v.path), sharing);
    return NULL;
}

static struct sc_error *rename_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                     const struct sc_namespace *to, const struct sc_ast_name *name) {
    (void)x;
    (void)t;
    (void)to;
    return sc_error_at(refuse(ns, "renaming a table; copy it with CREATE TABLE … AS SELECT"), name->at);
}

/* ---- the pointer ---- */

static struct sc_error *load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                             struct sc_iceberg_version *v) {
    SC_TRY(locate_table(x, ns, t->name, v));
    return sc_iceberg_directory_load(x, v);
}

/* DROP TABLE would remove the tables of a namespace that had become a table. */
static struct sc_error *stage(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                              struct sc_str wanted, struct sc_str metadata, struct sc_iceberg_version *v) {
    struct sc_name_parts children;
    (void)metadata;
    SC_TRY(locate(x, ns, v));
    SC_TRY(check_outside_tables(x, ns, v));
    SC_TRY(descend(x, t->name, &v->path));
    if (wanted.n) {
        SC_TRY(sc_run_locate(x, &wanted));
        SC_TRY(sc_path_normalize(x->a, &wanted));
        if (!sc_str_eq(wanted, v->path))
            return refuse(ns, "a table with its own location; leave out LOCATION, or name the table iceberg.`PATH`");
    }
    SC_TRY(list_directories(x, v->storage, v->path, &children));
    for (uint32_t i = 0; i < children.n; i++) {
        struct sc_str child = v->path;
        bool is_table;
        SC_TRY(descend(x, children.v[i], &child));
        SC_TRY(sc_iceberg_directory_is_table(x->a, v->storage, child, &is_table));
        if (is_table || (!sc_str_eqc(children.v[i], "data") && !sc_str_eqc(children.v[i], "metadata")))
            return SC_ERR(ICEBERG_OPERATION, {"operation", "create"}, {"tableName", sc_table_name(x->a, t)},
                          {"reason", "a namespace that is not empty has this name"});
    }
    return NULL;
}

static struct sc_error *swap_file(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                  struct sc_iceberg_swap *swap) {
    (void)ns;
    (void)t;
    return sc_iceberg_directory_swap(x, swap);
}

/* As in Iceberg, the file is copied to the table's directory, and the other files stay where they are. */
static struct sc_error *register_table(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *t,
                                       struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret) {
    struct sc_iceberg_version base = *v;
    struct sc_iceberg_swap swap = {x->a, &base, ret};
    SC_TRY(sc_iceberg_read_registered(x, v, ret));
    SC_TRY(stage(x, ns, t, SC_STR(""), SC_STR(""), &base));
    struct sc_error *e = sc_iceberg_directory_swap(x, &swap);
    x->txn.outcome = swap.outcome;
    return e;
}

static const struct sc_catalog_ops ops = {
    .capabilities = SC_CATALOG_ALTERS,
    .list_namespaces = list_namespaces,
    .describe_namespace = describe_namespace,
    .create_namespace = create_namespace,
    .alter_namespace = alter_namespace,
    .drop_namespace = drop_namespace,
    .list_tables = list_tables,
    .find_table = find_table,
    .create_table = sc_iceberg_create_table,
    .alter_table = sc_iceberg_alter_table,
    .drop_table = drop_table,
    .rename_table = rename_table,
};

const struct sc_iceberg_catalog_kind sc_iceberg_hadoop_catalog = {&ops, load, stage, swap_file, register_table};
