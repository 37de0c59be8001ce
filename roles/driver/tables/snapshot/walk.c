#include "walk.h"

#include "base/remote.h"
#include "net/store/store.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"

#include <sys/stat.h>

static bool is_scratch(struct sc_str path) {
    return sc_str_starts(sc_path_base(path), SC_STR(SC_TABLE_SCRATCH_PREFIX));
}

/* In a scratch directory, hidden files are those that a killed executor was writing. */
static bool is_hidden(const struct sc_table_walker *w, struct sc_str path) {
    const struct sc_str name = sc_path_base(path);
    if (is_scratch(path) || is_scratch(sc_path_parent(path)))
        return false;
    return (!name.n || name.p[0] == '.' || name.p[0] == '_') && !(w->is_own && w->is_own(w->table, name));
}

/* ---- file systems ---- */

/* A listing follows links. */
static bool may_be_link(const struct sc_table_walker *w, struct sc_str path) {
    struct stat st;
    if (sc_storage_is_remote(w->storage, path))
        return false;
    const char *name = sc_arena_str(w->a, path).p;
    return !name || lstat(name, &st) != 0 || S_ISLNK(st.st_mode);
}

static struct sc_error *shows_table(struct sc_arena *a, const struct sc_table_walker *w, struct sc_listing entries,
                                    bool *ret) {
    *ret = false;
    for (size_t i = 0; i < entries.n && !*ret; i++) {
        const struct sc_str name = sc_path_base(entries.v[i].path);
        struct sc_listing metadata = {0};
        *ret = sc_str_eqc(name, SC_DELTA_LOG_DIRECTORY);
        if (sc_str_eqc(name, SC_ICEBERG_METADATA_DIRECTORY))
            SC_TRY(sc_list_if_exists(a, w->storage, entries.v[i].path, &metadata.v, &metadata.n));
        for (size_t k = 0; k < metadata.n; k++)
            *ret |= sc_marks_iceberg_table(sc_path_base(metadata.v[k].path));
    }
    return NULL;
}

struct directory {
    struct sc_file_info info;
    struct sc_listing entries;
    bool is_other_table;
};

struct level {
    const struct sc_table_walker *walker;
    struct directory *directories;
    bool is_top;
};

static struct sc_error *list_directory(struct sc_arena *a, void *arg, size_t i) {
    const struct level *l = arg;
    struct directory *d = &l->directories[i];
    SC_TRY(sc_cancel_check(l->walker->cancel));
    SC_TRY(sc_list_if_exists(a, l->walker->storage, d->info.path, &d->entries.v, &d->entries.n));
    return l->is_top ? NULL : shows_table(a, l->walker, d->entries, &d->is_other_table);
}

static struct sc_error *walk_directories(const struct sc_table_walker *w, struct sc_str top,
                                         struct sc_table_entries *to) {
    SC_VEC(struct directory) queue = {0};
    SC_TRY_ALLOC(sc_vec_push(w->a, &queue, ((struct directory){{top}})));
    for (size_t at = 0, listed = 0; at < queue.n; at++) {
        if (at == listed) {
            struct level level = {w, queue.v + at, !at};
            listed = queue.n;
            SC_TRY(sc_storage_for_each(w->a, w->storage, top, listed - at, list_directory, &level));
        }
        const struct sc_listing all = queue.v[at].entries;
        if (queue.v[at].is_other_table)
            continue;
        if (at && !all.n)
            SC_TRY_ALLOC(sc_vec_push(w->a, &to->found, queue.v[at].info));
        for (size_t i = 0; i < all.n; i++) {
            if (is_hidden(w, all.v[i].path) || may_be_link(w, all.v[i].path))
                continue;
            if (all.v[i].is_dir)
                SC_TRY_ALLOC(sc_vec_push(w->a, &queue, ((struct directory){all.v[i]})));
            else
                SC_TRY_ALLOC(sc_vec_push(w->a, &to->found, all.v[i]));
        }
    }
    to->n_directories = queue.n;
    return NULL;
}

/* ---- object stores, which list all levels at once ---- */

static struct sc_error *find_other_tables(struct sc_arena *a, struct sc_str top, struct sc_listing all,
                                          struct sc_map *to) {
    for (size_t i = 0; i < all.n; i++) {
        const struct sc_str parent = sc_path_parent(all.v[i].path);
        if (sc_str_eqc(sc_path_base(parent), SC_ICEBERG_METADATA_DIRECTORY) &&
            sc_marks_iceberg_table(sc_path_base(all.v[i].path)) && !sc_map_put(a, to, sc_path_parent(parent), to))
            return sc_error_no_memory();
        for (struct sc_str path = all.v[i].path; path.n > top.n; path = sc_path_parent(path))
            if (sc_str_eqc(sc_path_base(path), SC_DELTA_LOG_DIRECTORY) && !sc_map_put(a, to, sc_path_parent(path), to))
                return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *walk_objects(const struct sc_table_walker *w, struct sc_str top, struct sc_table_entries *to) {
    const struct sc_storage *s = w->storage;
    struct sc_map tables = {0}, directories = {0};
    struct sc_listing all;
    SC_TRY(s->remote->find(s->self, w->a, top, &(struct sc_find){.is_recursive = true}, &all));
    SC_TRY(find_other_tables(w->a, top, all, &tables));
    for (size_t i = 0; i < all.n; i++) {
        bool is_own = !all.v[i].is_dir;
        for (struct sc_str path = all.v[i].path; is_own && path.n > top.n; path = sc_path_parent(path))
            is_own = !is_hidden(w, path) && !sc_map_get(&tables, path);
        if (!is_own)
            continue;
        SC_TRY_ALLOC(sc_vec_push(w->a, &to->found, all.v[i]));
        for (struct sc_str path = sc_path_parent(all.v[i].path); path.n > top.n; path = sc_path_parent(path))
            if (!sc_map_put(w->a, &directories, path, to))
                return sc_error_no_memory();
    }
    to->n_directories = (uint64_t)directories.n + 1;
    return NULL;
}

struct sc_error *sc_table_walk(const struct sc_table_walker *w, struct sc_str directory, struct sc_table_entries *ret) {
    *ret = (struct sc_table_entries){0};
    return sc_storage_kind(w->storage, directory) == SC_STORAGE_OBJECTS ? walk_objects(w, directory, ret)
                                                                        : walk_directories(w, directory, ret);
}

struct sc_error *sc_table_delete_files(const struct sc_storage *s, struct sc_texts paths) {
    if (paths.n && sc_storage_kind(s, paths.v[0]) == SC_STORAGE_OBJECTS)
        return s->remote->remove_files(s->self, paths.v, paths.n);
    return sc_storage_for_each_path(s, paths.v, paths.n, s->remove);
}

struct discarded {
    const struct sc_storage *storage;
    struct sc_texts files;
    struct sc_str top;
};

static struct sc_error *remove_empty_above(struct sc_arena *a, void *arg, size_t i) {
    const struct discarded *d = arg;
    (void)a;
    for (struct sc_str above = sc_path_parent(d->files.v[i]); sc_path_is_within(above, d->top, NULL);
         above = sc_path_parent(above))
        sc_error_free(d->storage->remove_empty(d->storage->self, above));
    return NULL;
}

/* What cannot be deleted is left for VACUUM or remove_orphan_files. */
void sc_table_discard(struct sc_run *x, const struct sc_storage *s, struct sc_texts files,
                      struct sc_texts own_directories) {
    const struct sc_setting finishes = {SC_STR(SC_STORE_FINISHES), SC_STR("true")};
    if (s->remote && (files.n || own_directories.n))
        sc_error_free(s->remote->bind(s->self, x->a, &finishes, 1, x->r->cancel, &s));
    for (size_t from = 0, end; from < files.n; from = end) { /* data and metadata may be in different stores */
        for (end = from + 1; end < files.n && sc_str_eq(sc_uri_root(files.v[from]), sc_uri_root(files.v[end]));)
            end++;
        sc_error_free(sc_table_delete_files(s, (struct sc_texts){files.v + from, end - from}));
    }
    if (own_directories.n) {
        struct discarded d = {s, files, own_directories.v[own_directories.n - 1]};
        sc_error_free(sc_storage_for_each(x->a, s, d.top, files.n, remove_empty_above, &d));
    }
    for (size_t i = 0; i < own_directories.n; i++)
        if (own_directories.v[i].n)
            sc_error_free(s->remove_empty(s->self, own_directories.v[i]));
}

struct sc_error *sc_table_delete_entries(struct sc_arena *a, const struct sc_storage *s,
                                         const struct sc_table_entries *entries) {
    struct sc_texts files = {0}, directories = {0};
    for (size_t i = 0; i < entries->found.n; i++) {
        const struct sc_str path = entries->found.v[i].path, parent = sc_path_parent(path), name = sc_path_base(path);
        SC_TRY_ALLOC(sc_vec_push(a, entries->found.v[i].is_dir ? &directories : &files, path));
        if (entries->found.v[i].is_dir || sc_storage_is_remote(s, path))
            continue;
        const char *checksum =
            sc_arena_printf(a, SC_STR_FMT "/." SC_STR_FMT ".crc", SC_STR_ARG(parent), SC_STR_ARG(name));
        struct stat st;
        SC_TRY_ALLOC(checksum);
        if (lstat(checksum, &st) == 0 && S_ISREG(st.st_mode))
            SC_TRY_ALLOC(sc_vec_push(a, &files, sc_str_c(checksum)));
    }
    SC_TRY(sc_storage_for_each_path(s, directories.v, directories.n, s->remove_empty));
    return sc_table_delete_files(s, files);
}
