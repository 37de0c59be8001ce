/* The log may spell a path otherwise than a listing does: with another scheme or mount point, with dots, or through a
 * link. Such a path protects every file of its name, and a local one also the file that it leads to. */
#include "retained.h"

#include "base/remote.h"
#include "roles/common/storage/path.h"

#include <sys/stat.h>

static bool is_spelled_as_listed(struct sc_str path, struct sc_str root) {
    return sc_path_is_within(path, root, NULL) && !strstr(path.p + root.n - 1, "/./") &&
           !strstr(path.p + root.n - 1, "/../") && !strstr(path.p + root.n, "//");
}

/* Empty if the file is remote or cannot be reached. */
static struct sc_str inode_of(const struct sc_delta_retained *r, struct sc_str path, uint64_t key[2]) {
    struct stat st;
    if (sc_storage_is_remote(r->visitor.log->env.storage, path) || stat(path.p, &st) != 0)
        return SC_STR("");
    key[0] = st.st_dev;
    key[1] = st.st_ino;
    return (struct sc_str){(const char *)key, 2 * sizeof *key};
}

static struct sc_error *put(struct sc_delta_retained *r, struct sc_map *set, struct sc_str key) {
    return !key.n || sc_map_put(r->t->a, set, key, r) ? NULL : sc_error_no_memory();
}

static struct sc_error *note_path(struct sc_delta_retained *r, struct sc_str path, bool is_needed) {
    uint64_t key[2];
    if (!is_needed)
        return r->t->change->maintenance->is_lite ? put(r, &r->expired, path) : NULL;
    if (!is_spelled_as_listed(path, r->visitor.log->root))
        SC_TRY(put(r, &r->names, sc_path_base(path)));
    SC_TRY(put(r, &r->inodes, inode_of(r, path, key)));
    return put(r, &r->paths, path);
}

static struct sc_error *note_file(struct sc_delta_retained *r, const struct sc_data_file *file, bool is_needed) {
    SC_TRY(note_path(r, file->path, is_needed));
    return file->deleted && !file->deleted->is_inline ? note_path(r, file->deleted->location, is_needed) : NULL;
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct sc_delta_retained *r = SC_CONTAINER_OF(v, struct sc_delta_retained, visitor);
    const bool is_new = v->version > r->t->snapshot->version;
    struct sc_data_file *file;
    r->is_traceable |=
        sc_str_eqc(action->key, "commitInfo") && sc_str_eqc(sc_json_get_text(action, "operation"), "VACUUM END");
    if (!sc_str_eqc(action->key, "remove") && !sc_str_eqc(action->key, "cdc") &&
        !(is_new && sc_str_eqc(action->key, "add")))
        return NULL;
    const struct sc_delta_commit *commit = sc_delta_find_commit(v->log, v->version);
    const int64_t time_ms =
        sc_json_get_integer(action, "deletionTimestamp", commit ? commit->file.mtime_us / 1000 : INT64_MAX);
    SC_TRY(sc_delta_data_file(v, action, v->scratch, &file));
    return note_file(r, file, is_new || time_ms > r->since_ms);
}

/* A checkpoint drops tombstones that a longer retention still needs, so all commits are read. For those that are gone,
 * the first checkpoint after them knows most. */
struct sc_error *sc_delta_find_retained(struct sc_delta_transaction *t, int64_t since_ms,
                                        struct sc_delta_retained *ret) {
    struct sc_delta_log *log = &t->table.log;
    *ret = (struct sc_delta_retained){{visit, .log = log, .copies_files = true}, t, since_ms, t->snapshot->version};
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        SC_TRY(note_file(ret, t->snapshot->files[i], true));
    SC_TRY(sc_delta_log_list(log, 0));
    if (sc_delta_stamp(log, t->snapshot->version) != t->snapshot->stamp)
        return SC_DELTA_ERR(t, METADATA_CHANGED, "a new table in the place");
    SC_TRY(sc_delta_read_commits(&ret->visitor, log->commits.v, log->commits.n));
    int64_t missing = t->snapshot->version;
    while (missing >= 0 && sc_delta_find_commit(log, missing))
        missing--;
    ret->is_traceable |= missing < 0;
    for (size_t i = 0; missing >= 0 && i < log->checkpoints.n; i++)
        if (log->checkpoints.v[i].version >= missing)
            return sc_delta_read_checkpoint(&ret->visitor, &log->checkpoints.v[i]);
    return NULL;
}

struct sc_error *sc_delta_update_retained(struct sc_delta_retained *r) {
    struct sc_delta_log *log = &r->t->table.log;
    const struct sc_delta_commit *commits;
    SC_TRY(sc_delta_log_list(log, r->version));
    if (log->latest <= r->version)
        return NULL;
    SC_TRY(sc_delta_commit_range(log, r->version + 1, log->latest, &commits));
    SC_TRY(sc_delta_read_commits(&r->visitor, commits, (size_t)(log->latest - r->version)));
    r->version = log->latest;
    return NULL;
}

struct sc_error *sc_delta_is_retained(const struct sc_delta_retained *r, struct sc_str path, bool *ret) {
    uint64_t key[2];
    if ((*ret = sc_map_get(&r->paths, path) || sc_map_get(&r->names, sc_path_base(path))))
        return NULL;
    SC_TRY_ALLOC((path = sc_arena_str(r->t->a, path)).p);
    *ret = !is_spelled_as_listed(path, r->visitor.log->root) || sc_map_get(&r->inodes, inode_of(r, path, key));
    return NULL;
}
