#include "remote.h"

#include "base/map.h"
#include "base/remote.h"
#include "base/uri.h"
#include "base/vec.h"
#include "partitions.h"
#include "net/store/trial/trial.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commit/journal.h"

#define LISTING_ATTEMPTS 3 /* a table that is appended to without pause must still be readable */

/* ---- probes ---- */

struct probing {
    const struct sc_storage *storage;
    SC_VEC(struct sc_str) paths;
    struct sc_probe *results;
    struct sc_map *by_path;
};

static struct sc_error *want_probe(struct sc_arena *a, const struct sc_scope *s, struct probing *p,
                                   struct sc_str path) {
    if (sc_storage_is_remote(p->storage, path) && !sc_storage_is_pattern(path) && !sc_scope_probe(s, path))
        SC_TRY_ALLOC(sc_vec_push(a, &p->paths, path));
    return NULL;
}

static struct sc_error *probe_one(struct sc_arena *a, void *arg, size_t i) {
    const struct probing *p = arg;
    return sc_storage_probe(a, p->storage, p->paths.v[i], &p->results[i]);
}

static struct sc_error *probe_all(struct sc_arena *a, struct probing *p, struct sc_scope *s) {
    if (!p->paths.n)
        return NULL;
    struct sc_map *by_path = SC_NEW(a, struct sc_map);
    p->results = SC_NEW_N(a, struct sc_probe, p->paths.n);
    if (!by_path || !p->results)
        return sc_error_no_memory();
    SC_TRY(sc_storage_for_each(a, p->storage, p->paths.v[0], p->paths.n, probe_one, p));
    for (size_t i = 0; i < p->paths.n; i++)
        if (!sc_map_put(a, by_path, p->paths.v[i], &p->results[i]))
            return sc_error_no_memory();
    s->probes = by_path;
    return NULL;
}

const struct sc_probe *sc_scope_probe(const struct sc_scope *s, struct sc_str path) {
    return s->probes ? sc_map_get(s->probes, path) : NULL;
}

static bool has_own_storage(const struct sc_option *options, uint32_t n) {
    for (uint32_t i = 0; i < n; i++)
        if (sc_is_file_system_key(options[i].key))
            return true;
    return false;
}

struct sc_error *sc_catalog_probe(struct sc_catalog *c, struct sc_scope *s, struct sc_arena *a, struct sc_hold *hold,
                                  const struct sc_fact_request *needs, uint32_t n) {
    struct probing p = {s->env->storage};
    for (const struct sc_fact_request *what = needs; n > 1 && what < needs + n; what++) {
        const struct sc_table *t = NULL;
        struct sc_str path = what->parts[2];
        if (what->is_routine || what->is_python_call || what->is_bytes || what->n_options ||
            (what->is_path && !sc_format_find(what->parts[1])))
            continue;
        struct sc_scope scope = *s;
        scope.path = what->schema.n ? what->schema : s->path;
        scope.temporary = what->lasting ? NULL : s->temporary;
        if (what->is_path)
            SC_TRY(sc_storage_locate(a, p.storage, &path));
        else
            sc_error_free(
                sc_catalog_find(c, &scope, hold, what->parts + (3 - SC_MIN(what->n_parts, 3u)), what->n_parts, &t));
        if (what->is_path || (t && !t->partitions.is_tracked && !has_own_storage(t->options, t->n_options)))
            SC_TRY(want_probe(a, s, &p, t ? t->path : path));
    }
    return probe_all(a, &p, s);
}

struct sc_error *sc_scope_for_table(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                    const struct sc_scope **ret) {
    bool is_remote = sc_storage_is_remote(s->env->storage, t->path);
    for (uint32_t i = 0; i < t->dataframe.n_more_paths && !is_remote; i++)
        is_remote = sc_storage_is_remote(s->env->storage, t->dataframe.more_paths[i]);
    *ret = s;
    if (!is_remote && !sc_option_find(t->options, t->n_options, SC_TRIAL_SETTING)) /* the one option for local files */
        return NULL;
    struct sc_scope *scope = SC_NEW(a, struct sc_scope);
    struct sc_reader_env *env = SC_NEW(a, struct sc_reader_env);
    if (!scope || !env)
        return sc_error_no_memory();
    *env = *s->env;
    *scope = *s;
    scope->env = env;
    *ret = scope;
    SC_TRY(sc_storage_with_options(a, env->storage, t->options, t->n_options, env->cancel, &env->storage));
    if (env->storage != s->env->storage || t->dataframe.n_more_paths)
        scope->probes = NULL;
    struct probing p = {env->storage};
    for (size_t i = 0; i <= t->dataframe.n_more_paths && !t->partitions.is_tracked && !s->skips_probes; i++)
        SC_TRY(want_probe(a, scope, &p, sc_table_path_at(t, i)));
    return probe_all(a, &p, scope);
}

/* ---- listing ---- */

struct sc_error *sc_list_between_commits(const struct sc_scope *s, const struct sc_locker *locker,
                                         const struct sc_table *t, struct sc_str path,
                                         struct sc_error *(*list)(void *arg, uint64_t stamp), void *arg) {
    uint64_t stamp = 0;
    if (!locker)
        return list(arg, stamp);
    struct sc_locker own = *locker;
    own.storage = s->env->storage;
    SC_TRY(sc_directory_stamp(&own, path, sc_table_recovery(t), &stamp));
    for (int attempt = 1;; attempt++) {
        uint64_t before = stamp;
        SC_TRY(list(arg, stamp));
        SC_TRY(sc_directory_stamp(&own, path, sc_table_recovery(t), &stamp));
        if (stamp == before || attempt == LISTING_ATTEMPTS)
            return NULL;
    }
}

struct walk {
    struct sc_arena *mem;
    const struct sc_storage *storage;
    struct sc_str path;
    struct sc_listing files;
};

static struct sc_error *walk(void *arg, uint64_t stamp) {
    struct walk *w = arg;
    (void)stamp;
    return sc_storage_walk(w->mem, w->storage, w->path, &w->files);
}

/* One response that shows no writer cannot have caught a commit halfway. */
static bool is_settled(const struct sc_probe *probe) {
    for (size_t i = 0; i < probe->entries.n && probe->found == SC_PROBE_DIRECTORY; i++)
        if (memmem(probe->entries.v[i].path.p, probe->entries.v[i].path.n, "/" SC_STAGING_PREFIX,
                   strlen(SC_STAGING_PREFIX) + 1))
            return false;
    return probe->entries.is_complete && probe->entries.is_atomic;
}

struct sc_error *sc_table_expand_remote(struct sc_arena *a, const struct sc_scope *s, const struct sc_locker *locker,
                                        const struct sc_table *t, struct sc_str path, struct sc_file_info **ret,
                                        size_t *ret_n) {
    const struct sc_probe *probe = sc_scope_probe(s, path);
    struct walk w = {a, s->env->storage, path};
    if (!probe)
        return sc_storage_expand(a, w.storage, path, ret, ret_n);
    if (probe->found == SC_PROBE_MISSING)
        return SC_ERR(PATH_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(sc_uri_without_query(path)))});
    if (is_settled(probe)) {
        SC_TRY_ALLOC(w.files.v = SC_NEW_N(a, struct sc_file_info, probe->entries.n));
        for (; w.files.n < probe->entries.n; w.files.n++)
            w.files.v[w.files.n] = probe->entries.v[w.files.n];
        if (probe->found == SC_PROBE_DIRECTORY)
            sc_listing_keep_visible(&w.files, path);
    } else {
        SC_TRY(sc_list_between_commits(s, locker, t, path, walk, &w));
    }
    *ret = w.files.v;
    *ret_n = w.files.n;
    return NULL;
}

/* ---- splits ---- */

/* The byte in its middle. Parquet's splits count rows, which are taken to be of one size. */
static uint64_t middle_of(const struct sc_split *split, const struct sc_file_facts *facts) {
    uint64_t middle = split->off + split->len / 2;
    bool counts_rows = facts->rows_known && facts->rows && split->rows == split->len;
    return counts_rows ? (uint64_t)((double)middle / (double)facts->rows * (double)split->file_size) : middle;
}

struct sc_error *sc_splits_describe_remote(struct sc_arena *a, const struct sc_scope *s,
                                           const struct sc_file_info *file, struct sc_file_facts *facts) {
    const struct sc_storage *storage = s->env->storage;
    bool has_hosts = s->conf && !sc_str_starts(sc_str_c(sc_conf_str(s->conf, SC_K_MASTER)), SC_STR("local"));
    struct sc_block_hosts *blocks = NULL;
    size_t n = 0;
    if (has_hosts && facts->n_splits && sc_storage_kind(storage, file->path) == SC_STORAGE_FILE_SYSTEM)
        SC_TRY(storage->remote->locate(storage->self, a, file, &blocks, &n));
    for (size_t i = 0, block = 0; i < facts->n_splits; i++) {
        struct sc_split *split = &facts->splits[i];
        split->version = file->version;
        while (block + 1 < n && blocks[block + 1].range.off <= middle_of(split, facts))
            block++;
        split->hosts = n ? blocks[block].hosts : NULL;
        split->n_hosts = n ? blocks[block].n_hosts : 0;
    }
    return NULL;
}
