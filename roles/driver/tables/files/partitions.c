#include "partitions.h"

#include "acid.h"
#include "base/map.h"
#include "base/names/name.h"
#include "base/remote.h"
#include "base/vec.h"
#include "deferred.h"
#include "folders.h"
#include "remote.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/losses.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "serde.h"

struct sc_error *sc_partition_values(struct sc_arena *a, const struct sc_table *t, struct sc_str name,
                                     struct sc_str *ret) {
    for (uint32_t c = t->n_partition; c-- > 0; name = sc_path_parent(name)) {
        struct sc_str column;
        bool no_memory;
        if (sc_partition_parse(a, sc_path_base(name), &column, &ret[c], &no_memory))
            continue;
        return no_memory ? sc_error_no_memory()
                         : SC_ERR(INTERNAL_ERROR, {"message", "A partition's name lacks a column."});
    }
    return NULL;
}

static void keep_own_files(struct sc_listing *files, struct sc_str directory) {
    size_t n = 0;
    for (size_t i = 0; i < files->n; i++) {
        struct sc_str rest;
        if (sc_path_is_within(files->v[i].path, directory, &rest) && !memchr(rest.p, '/', rest.n))
            files->v[n++] = files->v[i];
    }
    files->n = n;
}

struct sc_error *sc_partition_files(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                    struct sc_file_info **ret, size_t *ret_n) {
    struct sc_listing files = {0};
    SC_TRY_ALLOC(directory.p);
    SC_TRY(sc_ignore_not_found(sc_storage_expand(a, s, directory, &files.v, &files.n)));
    keep_own_files(&files, directory);
    *ret = files.v;
    *ret_n = files.n;
    return NULL;
}

struct sc_error *sc_partitions_list_files(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_table *t,
                                          bool are_few, struct sc_listing *ret, bool *ret_has_skipped) {
    const bool is_recursive = sc_table_serde(t) && sc_option_is_on(t->options, t->n_options, "recursiveFileLookup");
    struct sc_str *directories = SC_NEW_N(a, struct sc_str, t->partitions.n);
    bool are_remote = t->partitions.n > 0;
    SC_TRY_ALLOC(directories);
    for (uint32_t i = 0; i < t->partitions.n; i++) {
        SC_TRY(sc_partition_check_format(a, t, &t->partitions.v[i]));
        SC_TRY_ALLOC((directories[i] = sc_partition_directory(a, t, &t->partitions.v[i])).p);
        are_remote &= sc_storage_is_remote(env->storage, directories[i]);
    }
    if (are_remote)
        SC_TRY(
            sc_storage_walk_each(a, env->storage, are_few ? SC_STR("") : t->path, directories, t->partitions.n, ret));
    for (uint32_t i = 0; i < t->partitions.n; i++) {
        SC_TRY(sc_cancel_check(env->cancel));
        if (!are_remote)
            SC_TRY(sc_ignore_not_found(sc_storage_expand(a, env->storage, directories[i], &ret[i].v, &ret[i].n)));
        SC_TRY(sc_table_refuse_acid(t, ret[i].v, ret[i].n));
        const size_t n = ret[i].n;
        if (!is_recursive)
            keep_own_files(&ret[i], directories[i]);
        *ret_has_skipped |= ret[i].n < n;
    }
    return NULL;
}

/* ---- discovery ---- */

struct discovery {
    struct sc_arena *a;
    const struct sc_reader_env *env;
    const struct sc_table *t;
    size_t limit;
    SC_VEC(struct sc_partition) found;
};

/* `above` and one more column; a directory may spell the column's name in another case, or escape its value otherwise.
 */
static struct sc_error *extend_name(struct sc_arena *a, struct sc_str above, struct sc_str column, struct sc_str value,
                                    struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, above.p, above.n);
    if (above.n)
        sc_put_u8(&b, '/');
    sc_partition_put(&b, column, value);
    return sc_buf_finish(&b, a, ret);
}

static struct sc_error *descend(struct discovery *d, struct sc_str directory, struct sc_str name, uint32_t depth) {
    struct sc_file_info *v;
    size_t n;
    if (depth == d->t->n_partition) {
        SC_TRY_ALLOC(sc_vec_push(d->a, &d->found, sc_partition_at(d->t, name, directory)));
        return NULL;
    }
    struct sc_str column = d->t->columns[d->t->n_columns - d->t->n_partition + depth].name;
    SC_TRY(sc_cancel_check(d->env->cancel));
    SC_TRY(sc_list_if_exists(d->a, d->env->storage, directory, &v, &n));
    for (size_t i = 0; i < n && d->found.n < d->limit; i++) {
        struct sc_str spelled, value, below;
        bool no_memory = false;
        bool is_partition =
            v[i].is_dir && sc_partition_parse(d->a, sc_path_base(v[i].path), &spelled, &value, &no_memory);
        if (no_memory)
            return sc_error_no_memory();
        if (!is_partition || !sc_name_lower_eq(spelled, column))
            continue;
        SC_TRY(extend_name(d->a, name, column, value, &below));
        SC_TRY(descend(d, v[i].path, below, depth + 1));
    }
    return NULL;
}

static struct sc_error *discover(struct discovery *d) {
    if (d->t->n_partition > SC_PARTITION_COLUMNS_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables partitioned by more than 64 columns"});
    return d->t->n_partition ? descend(d, d->t->path, SC_STR(""), 0) : NULL;
}

struct sc_error *sc_partitions_discover(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_table *t,
                                        struct sc_partition **ret, uint32_t *ret_n) {
    struct discovery d = {a, env, t, UINT32_MAX};
    SC_TRY(discover(&d));
    *ret = d.found.v;
    *ret_n = (uint32_t)d.found.n;
    sc_partitions_sort(*ret, *ret_n);
    return NULL;
}

struct sc_error *sc_partitions_of(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_table *t,
                                  struct sc_partition **ret, uint32_t *ret_n) {
    *ret = t->partitions.v;
    *ret_n = t->partitions.n;
    if (t->partitions.is_pending)
        return SC_ERR(INTERNAL_ERROR, {"message", "The partitions of a table were used before they were listed."});
    return t->partitions.is_tracked ? NULL : sc_partitions_discover(a, env, t, ret, ret_n);
}

struct sc_error *sc_partitions_warn_unregistered(struct sc_arena *a, const struct sc_reader_env *env,
                                                 const struct sc_table *t) {
    struct discovery d = {a, env, t, 1};
    if (!t->partitions.is_tracked || t->partitions.n)
        return NULL;
    SC_TRY(discover(&d));
    if (!d.found.n)
        return NULL;
    const char *name = sc_table_name(a, t);
    SC_TRY_ALLOC(name);
    sc_warn_of_loss(
        env->warner,
        "The table %s has partition directories, but none is registered, so it reads as empty. Run MSCK REPAIR "
        "TABLE %s.",
        name, name);
    return NULL;
}

/* ---- files ---- */

struct sc_error *sc_table_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                struct sc_file_info **ret, uint32_t *ret_n) {
    struct sc_folders folders;
    *ret = NULL;
    SC_TRY(sc_scope_for_table(a, s, t, &s));
    return sc_folders_list(a, s, t, NULL, ret, ret_n, &folders);
}

struct sc_error *sc_table_directory_columns(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                            struct sc_schema *ret) {
    struct sc_folders folders;
    struct sc_file_info *files;
    uint32_t n;
    SC_TRY(sc_scope_for_table(a, s, t, &s));
    SC_TRY(sc_deferred_columns(a, s, t, ret));
    if (ret->n)
        return NULL;
    SC_TRY(sc_folders_list(a, s, t, NULL, &files, &n, &folders));
    *ret = (struct sc_schema){folders.n, folders.fields};
    return NULL;
}

uint64_t sc_files_hash(const struct sc_file_info *v, uint32_t n) {
    uint64_t h = n;
    for (uint32_t i = 0; i < n; i++) {
        h = sc_mix64(h ^ sc_hash_bytes(v[i].path.p, v[i].path.n));
        h = sc_mix64(sc_mix64(h ^ v[i].size) ^ (uint64_t)v[i].mtime_us) ^ v[i].version;
    }
    return h;
}

enum sc_recovery sc_table_recovery(const struct sc_table *t) {
    if (!t->schema.n || t->temporary)
        return SC_RECOVER_NEVER;
    for (uint32_t i = 0; i < t->partitions.n; i++)
        if (sc_path_is_absolute(t->partitions.v[i].location))
            return SC_RECOVER_ANYWHERE;
    return SC_RECOVER_INSIDE;
}
