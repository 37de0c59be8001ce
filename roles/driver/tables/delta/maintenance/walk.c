/* The entries of a table's directory that are the table's to delete. */
#include "maintenance.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/delta/write/log/commit.h"

#include <sys/stat.h>

#define LOG_NAME "_delta_log"

static bool is_hidden(const struct sc_delta_transaction *t, struct sc_str name) {
    struct sc_option part;
    bool no_memory; /* then it stays */
    if ((name.n && name.p[0] != '.' && name.p[0] != '_') || sc_str_eqc(name, "_change_data") ||
        sc_str_eqc(name, "_delta_index"))
        return false;
    if (!sc_partition_parse(t->a, name, &part.key, &part.value, &no_memory))
        return true;
    SC_DELTA_EACH(c, t->partition)
        if (sc_str_eq(sc_delta_physical_name(c), part.key))
            return false;
    return true;
}

/* ---- file systems ---- */

/* A listing follows links. */
static bool may_be_link(const struct sc_delta_transaction *t, struct sc_str path) {
    struct stat st;
    if (sc_storage_is_remote(t->table.log.env.storage, path))
        return false;
    const char *name = sc_arena_str(t->a, path).p;
    return !name || lstat(name, &st) != 0 || S_ISLNK(st.st_mode);
}

static bool has_log(struct sc_listing entries) {
    for (size_t i = 0; i < entries.n; i++)
        if (sc_str_eqc(sc_path_base(entries.v[i].path), LOG_NAME))
            return true;
    return false;
}

static struct sc_error *walk_directories(const struct sc_delta_transaction *t, struct sc_str top,
                                         struct sc_delta_entries *to) {
    SC_VEC(struct sc_file_info) queue = {0};
    SC_TRY_ALLOC(sc_vec_push(t->a, &queue, ((struct sc_file_info){top})));
    for (size_t at = 0; at < queue.n; at++) {
        struct sc_listing all = {0};
        SC_TRY(sc_cancel_check(t->table.log.env.cancel));
        SC_TRY(sc_list_if_exists(t->a, t->table.log.env.storage, queue.v[at].path, &all.v, &all.n));
        if (at && has_log(all))
            continue;
        if (at && !all.n)
            SC_TRY_ALLOC(sc_vec_push(t->a, &to->found, queue.v[at]));
        for (size_t i = 0; i < all.n; i++)
            if (!is_hidden(t, sc_path_base(all.v[i].path)) && !may_be_link(t, all.v[i].path))
                SC_TRY_ALLOC(all.v[i].is_dir ? sc_vec_push(t->a, &queue, all.v[i])
                                             : sc_vec_push(t->a, &to->found, all.v[i]));
    }
    to->n_directories = queue.n;
    return NULL;
}

/* ---- object stores, which list all levels at once ---- */

static struct sc_error *find_other_tables(struct sc_arena *a, struct sc_str top, struct sc_listing all,
                                          struct sc_map *to) {
    for (size_t i = 0; i < all.n; i++)
        for (struct sc_str path = all.v[i].path; path.n > top.n; path = sc_path_parent(path))
            if (sc_str_eqc(sc_path_base(path), LOG_NAME) && !sc_map_put(a, to, sc_path_parent(path), to))
                return sc_error_no_memory();
    return NULL;
}

static struct sc_error *walk_objects(const struct sc_delta_transaction *t, struct sc_str top,
                                     struct sc_delta_entries *to) {
    const struct sc_storage *s = t->table.log.env.storage;
    struct sc_map tables = {0}, directories = {0};
    struct sc_listing all;
    SC_TRY(s->remote->find(s->self, t->a, top, &(struct sc_find){.is_recursive = true}, &all));
    SC_TRY(find_other_tables(t->a, top, all, &tables));
    for (size_t i = 0; i < all.n; i++) {
        bool is_own = !all.v[i].is_dir;
        for (struct sc_str path = all.v[i].path; is_own && path.n > top.n; path = sc_path_parent(path))
            is_own = !is_hidden(t, sc_path_base(path)) && !sc_map_get(&tables, path);
        if (!is_own)
            continue;
        SC_TRY_ALLOC(sc_vec_push(t->a, &to->found, all.v[i]));
        for (struct sc_str path = sc_path_parent(all.v[i].path); path.n > top.n; path = sc_path_parent(path))
            if (!sc_map_put(t->a, &directories, path, to))
                return sc_error_no_memory();
    }
    to->n_directories = (uint64_t)directories.n + 1;
    return NULL;
}

struct sc_error *sc_delta_walk(const struct sc_delta_transaction *t, struct sc_str directory,
                               struct sc_delta_entries *ret) {
    *ret = (struct sc_delta_entries){0};
    return sc_storage_kind(t->table.log.env.storage, directory) == SC_STORAGE_OBJECTS
               ? walk_objects(t, directory, ret)
               : walk_directories(t, directory, ret);
}

struct sc_error *sc_delta_delete_entries(const struct sc_delta_transaction *t, const struct sc_delta_entries *entries) {
    const struct sc_storage *s = t->table.log.env.storage;
    struct sc_texts files = {0};
    for (size_t i = 0; i < entries->found.n; i++) {
        const struct sc_str path = entries->found.v[i].path, parent = sc_path_parent(path), name = sc_path_base(path);
        if (entries->found.v[i].is_dir) {
            SC_TRY(s->remove_empty(s->self, path));
            continue;
        }
        SC_TRY_ALLOC(sc_vec_push(t->a, &files, path));
        if (sc_storage_is_remote(s, path))
            continue;
        const char *checksum =
            sc_arena_printf(t->a, SC_STR_FMT "/." SC_STR_FMT ".crc", SC_STR_ARG(parent), SC_STR_ARG(name));
        struct stat st;
        SC_TRY_ALLOC(checksum);
        if (lstat(checksum, &st) == 0 && S_ISREG(st.st_mode))
            SC_TRY_ALLOC(sc_vec_push(t->a, &files, sc_str_c(checksum)));
    }
    return sc_delta_delete_files(s, files);
}
