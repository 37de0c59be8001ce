/* Symlink manifests list the files of each partition for engines that cannot read the log. */
#include "base/remote.h"
#include "maintenance.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/delta/write/files.h"
#include "roles/driver/tables/delta/write/log/commit.h"

#define MODE "symlink_format_manifest"
#define FILE_NAME "manifest"
#define UPDATES_MAX 4u /* after one commit, while other writers keep committing */

struct manifests {
    const struct sc_delta_transaction *t;
    struct sc_str top;
    const struct sc_map *changed; /* the directories to bring up to date; NULL: all */
    struct sc_map directories;    /* to struct sc_data_files */
    struct sc_table_entries stale;
};

static struct sc_error *directory_of(const struct manifests *m, const struct sc_data_file *file, struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, m->top.p, m->top.n);
    SC_DELTA_EACH(c, m->t->partition) {
        sc_put_u8(&b, '/');
        sc_partition_put(&b, c->name, sc_delta_constant(file, c->name));
    }
    return sc_buf_finish(&b, m->t->a, ret);
}

static struct sc_error *add_file(struct manifests *m, const struct sc_data_file *file) {
    struct sc_str directory;
    if (file->deleted)
        return SC_DELTA_ERR(m->t, GENERATE_VECTORS, NULL);
    SC_TRY(directory_of(m, file, &directory));
    return m->changed && !sc_map_get(m->changed, directory)
               ? NULL
               : sc_data_files_group(m->t->a, &m->directories, directory, file);
}

static struct sc_error *write_manifest(struct sc_arena *a, void *arg, size_t item) {
    const struct manifests *m = arg;
    const struct sc_str directory = m->directories.entries[item].key;
    const struct sc_data_files *files = m->directories.entries[item].value;
    struct sc_delta_log log = m->t->table.log;
    struct sc_buf b = {0};
    struct sc_str text;
    log.a = a;
    SC_TRY(sc_cancel_check(log.env.cancel));
    for (size_t i = 0; i < files->n; i++)
        sc_put_fmt(&b, "%s%s\n", files->v[i]->path.p[0] == '/' ? "file:" : "", files->v[i]->path.p);
    SC_TRY(sc_buf_finish(&b, a, &text));
    SC_TRY(log.env.storage->make_dir(log.env.storage->self, directory));
    return sc_delta_put_file(&log, directory, FILE_NAME, text);
}

static struct sc_error *remove_empty_above(struct sc_arena *a, void *arg, size_t i) {
    const struct manifests *m = arg;
    const struct sc_storage *s = m->t->table.log.env.storage;
    (void)a;
    for (struct sc_str above = sc_path_parent(m->stale.found.v[i].path); above.n > m->top.n;
         above = sc_path_parent(above))
        SC_TRY(s->remove_empty(s->self, above));
    return NULL;
}

/* Those that may exist. Directories that are known need no search. */
static struct sc_error *find_manifests(const struct manifests *m, struct sc_table_entries *ret) {
    if (!m->changed)
        return sc_delta_walk(m->t, m->top, ret);
    *ret = (struct sc_table_entries){0};
    for (uint32_t i = 0; i < m->changed->n; i++) {
        const struct sc_file_info file = {sc_path_join(m->t->a, m->changed->entries[i].key, SC_STR(FILE_NAME))};
        SC_TRY_ALLOC(file.path.p);
        SC_TRY_ALLOC(sc_vec_push(m->t->a, &ret->found, file));
    }
    return NULL;
}

static struct sc_error *delete_stale(struct manifests *m) {
    const struct sc_delta_transaction *t = m->t;
    const struct sc_storage *s = t->table.log.env.storage;
    struct sc_table_entries all;
    SC_TRY(find_manifests(m, &all));
    for (size_t i = 0; i < all.found.n; i++) {
        const struct sc_str path = all.found.v[i].path;
        if (sc_str_eqc(sc_path_base(path), FILE_NAME) && !sc_map_get(&m->directories, sc_path_parent(path)))
            SC_TRY_ALLOC(sc_vec_push(t->a, &m->stale.found, all.found.v[i]));
    }
    SC_TRY(sc_table_delete_entries(t->a, s, &m->stale));
    return sc_storage_for_each(t->a, s, m->top, m->stale.found.n, remove_empty_above, m);
}

static struct manifests manifests_of(const struct sc_delta_transaction *t) {
    return (struct manifests){t, sc_path_join(t->a, t->table.log.root, SC_STR("_" MODE))};
}

/* Of m.t->snapshot. */
static struct sc_error *generate(struct manifests m) {
    const struct sc_delta_transaction *t = m.t;
    struct sc_data_files whole_table = {0};
    if (t->metadata.is_mapped)
        return SC_DELTA_ERR(t, GENERATE_MAPPING, NULL);
    if (!m.top.p || (!t->partition.n && !sc_map_put(t->a, &m.directories, m.top, &whole_table)))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        SC_TRY(add_file(&m, t->snapshot->files[i]));
    SC_TRY(sc_storage_for_each(t->a, t->table.log.env.storage, m.top, m.directories.n, write_manifest, &m));
    return delete_stale(&m);
}

struct sc_error *sc_delta_generate(struct sc_delta_transaction *t) {
    if (!sc_str_ieqc(t->change->maintenance->mode, MODE))
        return SC_DELTA_ERR(t, GENERATE_MODE, SC_DELTA_TEXT(t->change->maintenance->mode));
    return generate(manifests_of(t));
}

/* ---- after a commit ---- */

/* Did that version keep manifests, in the directories that t has? */
static bool had_same_manifests(const struct sc_delta_transaction *t, const struct sc_delta_snapshot *before) {
    const struct sc_delta_metadata *m = before ? &before->metadata : NULL;
    bool is_same = m && sc_delta_is_enabled(m, SC_DELTA_MANIFESTS) && !m->is_mapped && m->n_partition == t->partition.n;
    for (uint32_t i = 0; is_same && i < m->n_partition; i++)
        is_same = sc_str_eq(m->schema.fields[m->partition[i]].name, t->partition.v[i]->name);
    return is_same;
}

static struct sc_error *note_changes(const struct manifests *m, struct sc_data_files files, struct sc_map *changed) {
    for (size_t i = 0; i < files.n; i++) {
        struct sc_str directory;
        SC_TRY(directory_of(m, files.v[i], &directory));
        if (!sc_map_put(m->t->a, changed, directory, changed))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *update(const struct sc_delta_transaction *committed, const struct sc_delta_transaction *now) {
    struct manifests m = manifests_of(now);
    struct sc_listing existing = {0};
    struct sc_map changed = {0};
    SC_TRY_ALLOC(m.top.p);
    if (now->partition.n && had_same_manifests(now, committed->snapshot))
        SC_TRY(sc_list_if_exists(now->a, now->table.log.env.storage, m.top, &existing.v, &existing.n));
    if (existing.n) {
        SC_TRY(note_changes(&m, committed->added, &changed));
        SC_TRY(note_changes(&m, committed->removed, &changed));
        m.changed = &changed;
    }
    return generate(m);
}

/* A manifest of one version may overwrite that which another writer has made of a later one. So the work is done only
 * if the log has not grown meanwhile. */
struct sc_error *sc_delta_update_manifests(const struct sc_delta_transaction *t) {
    int64_t written = -1;
    if (!sc_delta_is_on(t, SC_DELTA_MANIFESTS) || (!t->added.n && !t->removed.n && had_same_manifests(t, t->snapshot)))
        return NULL;
    if (t->table.log.committer)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "symlink manifests, since its catalog manages it; read it by its name");
    for (unsigned i = 0; i < UPDATES_MAX; i++) {
        struct sc_delta_transaction now;
        SC_TRY(sc_delta_begin(t->x, t->change, &now));
        if (!now.snapshot || now.snapshot->version == written || !sc_delta_is_on(&now, SC_DELTA_MANIFESTS))
            break;
        SC_TRY(update(t, &now));
        written = now.snapshot->version;
    }
    return NULL;
}
