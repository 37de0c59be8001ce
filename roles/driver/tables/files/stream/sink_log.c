#include "sink_log.h"

#include "base/remote.h"
#include "file_log.h"
#include "roles/common/conf/flag.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/files/remote.h"
#include "roles/common/storage/partition.h"

/* False if the probe ended too early to tell. An object store lists in the order of names. */
static bool probe_tells(const struct sc_probe *probe, struct sc_str log, bool is_ordered, bool *ret) {
    const struct sc_listing *entries = &probe->entries;
    if (probe->found != SC_PROBE_DIRECTORY)
        return true;
    for (size_t i = 0; i < entries->n && !*ret; i++)
        *ret = sc_path_is_within(entries->v[i].path, log, NULL);
    return *ret || entries->is_complete ||
           (is_ordered && entries->n && sc_str_cmp(entries->v[entries->n - 1].path, log) > 0);
}

static struct sc_error *exists_locally(struct sc_arena *a, const struct sc_storage *storage, struct sc_str directory,
                                       struct sc_str log, bool *ret) {
    struct sc_file_info *entries;
    size_t n;
    struct sc_error *e = sc_path_exists(storage, log, ret);
    if (!e)
        return NULL;
    sc_error_free(e); /* if the directory itself is at fault, listing it gives the better message */
    SC_TRY(sc_list_if_exists(a, storage, directory, &entries, &n));
    for (size_t i = 0; i < n; i++)
        *ret |= sc_str_eqc(sc_path_base(entries[i].path), SC_SINK_LOG_NAME);
    return NULL;
}

struct sc_error *sc_sink_log_exists(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, bool *ret) {
    const struct sc_storage *storage = s->env->storage;
    const struct sc_probe *probe = sc_scope_probe(s, t->path);
    enum sc_storage_kind kind = sc_storage_kind(storage, t->path);
    struct sc_listing found = {0};
    *ret = false;
    if (!t->path.n || t->dataframe.n_more_paths || s->skips_probes || sc_uri_is_http(t->path) ||
        sc_conf_flag(s->conf, "spark.sql.streaming.fileStreamSink.ignoreMetadata", false))
        return NULL;
    struct sc_str log = sc_path_join(a, t->path, SC_STR(SC_SINK_LOG_NAME));
    SC_TRY_ALLOC(log.p);
    if (kind == SC_STORAGE_LOCAL)
        return exists_locally(a, storage, t->path, log, ret);
    if (sc_storage_is_pattern(t->path) || (probe && probe_tells(probe, log, kind == SC_STORAGE_OBJECTS, ret)))
        return NULL;
    SC_TRY(storage->remote->find(storage->self, a, log, &(struct sc_find){SC_STR(""), .limit = 1}, &found));
    *ret = found.n > 0;
    return NULL;
}

/* By sc_partition_file_key, the log stays right when the table is moved or copied. */
struct sc_error *sc_sink_log_read(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                  struct sc_map *ret) {
    struct sc_file_log log = {{s->env->storage, sc_path_join(a, t->path, SC_STR(SC_SINK_LOG_NAME))}, SC_FILE_LOG_SINK};
    struct sc_logged_files files = {0};
    SC_TRY_ALLOC(log.log.directory.p);
    SC_TRY(sc_file_log_open(&log, NULL, a));
    SC_TRY(sc_file_log_read(&log, a, s->env->cancel, &files));
    *ret = (struct sc_map){0};
    for (size_t i = 0; i < files.n; i++)
        if (!sc_map_put(a, ret, sc_partition_file_key(files.v[i].path), &files.v[i]))
            return sc_error_no_memory();
    return NULL;
}

/* `root` is the table's path as the listing spells it. */
static struct sc_error *add_missing(struct sc_arena *a, struct sc_str root, const struct sc_map *log,
                                    struct sc_listing *files) {
    struct sc_file_info *all = SC_NEW_N(a, struct sc_file_info, files->n + log->n);
    struct sc_map found = {0};
    size_t n = 0;
    SC_TRY_ALLOC(all);
    for (; n < files->n; n++) {
        all[n] = files->v[n];
        if (!sc_map_put(a, &found, sc_partition_file_key(all[n].path), all))
            return sc_error_no_memory();
    }
    for (const struct sc_map_entry *e = log->entries; e < log->entries + log->n; e++) {
        const struct sc_logged_file *file = e->value;
        if (sc_map_get(&found, e->key))
            continue;
        const struct sc_str path = sc_path_join(a, root, sc_str_sub(e->key, e->key.p[0] == '/', e->key.n));
        SC_TRY_ALLOC(path.p);
        all[n++] = (struct sc_file_info){path, SC_MAX(file->size, (uint64_t)1), file->mtime_ms * 1000,
                                         .version = SC_VERSION_IMMUTABLE};
    }
    qsort(all, n, sizeof *all, sc_str_order);
    *files = (struct sc_listing){all, n};
    return NULL;
}

struct sc_error *sc_sink_log_filter(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    const struct sc_map *log, struct sc_listing *files) {
    size_t kept = 0;
    for (size_t i = 0; i < files->n; i++)
        if (sc_map_get(log, sc_partition_file_key(files->v[i].path)))
            files->v[kept++] = files->v[i];
    files->n = kept;
    if (kept >= log->n || sc_option_is_on(t->options, t->n_options, "ignoreMissingFiles") ||
        sc_conf_flag(s->conf, "spark.sql.files.ignoreMissingFiles", false))
        return NULL;
    const struct sc_str first = kept ? files->v->path : (struct sc_str){0};
    return add_missing(a, kept ? sc_str_sub(first, 0, first.n - sc_partition_file_key(first).n) : t->path, log, files);
}
