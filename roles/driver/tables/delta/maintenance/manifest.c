/* GENERATE lists the files of each partition for engines that cannot read the log. */
#include "maintenance.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/delta/write/files.h"
#include "roles/driver/tables/delta/write/log/commit.h"

#define MODE "symlink_format_manifest"
#define FILE_NAME "manifest"

static struct sc_error *add_file(const struct sc_delta_transaction *t, struct sc_str top,
                                 const struct sc_data_file *file, struct sc_map *directories) {
    struct sc_str directory;
    struct sc_buf b = {0};
    if (file->deleted)
        return SC_DELTA_ERR(t, GENERATE_VECTORS, NULL);
    sc_put_bytes(&b, top.p, top.n);
    SC_DELTA_EACH(c, t->partition) {
        sc_put_u8(&b, '/');
        sc_partition_put(&b, c->name, sc_delta_constant(file, c->name));
    }
    SC_TRY(sc_buf_finish(&b, t->a, &directory));
    return sc_data_files_group(t->a, directories, directory, file);
}

struct manifests {
    const struct sc_delta_transaction *t;
    struct sc_str top;
    struct sc_map directories; /* to struct sc_data_files */
    struct sc_table_entries stale;
};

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

static struct sc_error *delete_stale(struct manifests *m) {
    const struct sc_delta_transaction *t = m->t;
    const struct sc_storage *s = t->table.log.env.storage;
    struct sc_table_entries all;
    SC_TRY(sc_delta_walk(t, m->top, &all));
    for (size_t i = 0; i < all.found.n; i++) {
        const struct sc_str path = all.found.v[i].path;
        if (sc_str_eqc(sc_path_base(path), FILE_NAME) && !sc_map_get(&m->directories, sc_path_parent(path)))
            SC_TRY_ALLOC(sc_vec_push(t->a, &m->stale.found, all.found.v[i]));
    }
    SC_TRY(sc_table_delete_entries(t->a, s, &m->stale));
    return sc_storage_for_each(t->a, s, m->top, m->stale.found.n, remove_empty_above, m);
}

struct sc_error *sc_delta_generate(struct sc_delta_transaction *t) {
    const struct sc_str top = sc_path_join(t->a, t->table.log.root, SC_STR("_" MODE));
    struct sc_data_files whole_table = {0};
    struct manifests m = {t, top};
    if (!sc_str_ieqc(t->change->maintenance->mode, MODE))
        return SC_DELTA_ERR(t, GENERATE_MODE, SC_DELTA_TEXT(t->change->maintenance->mode));
    if (t->metadata.is_mapped)
        return SC_DELTA_ERR(t, GENERATE_MAPPING, NULL);
    if (!top.p || (!t->partition.n && !sc_map_put(t->a, &m.directories, top, &whole_table)))
        return sc_error_no_memory();
    for (uint32_t i = 0; i < t->snapshot->n_files; i++)
        SC_TRY(add_file(t, top, t->snapshot->files[i], &m.directories));
    SC_TRY(sc_storage_for_each(t->a, t->table.log.env.storage, top, m.directories.n, write_manifest, &m));
    return delete_stale(&m);
}
