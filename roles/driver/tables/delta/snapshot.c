/* Where a snapshot starts from: a cached one, a checkpoint, or the first commit.
 *
 * Sessions share the cache, but each statement lists a remote log with its own credentials before it gets an entry. */
#include "snapshot.h"

#include "base/remote.h"
#include "roles/common/storage/path.h"
#include "net/store/trial/trial.h"
#include "roles/driver/catalog/caches.h"
#include "roles/driver/session/vended.h"

#define CACHED_SNAPSHOTS 64u
#define CACHED_VERSIONS 4u               /* of one table, besides its newest; each holds the commits before it */
#define CACHED_FILES ((uint64_t)1 << 20) /* besides those of the entry used last */
#define SEGMENTS_MAX 1000u
#define REMOVED_FILES_SLACK 1000u
#define CHECKPOINT_WORTH_COMMITS 100

struct cache {
    pthread_mutex_t lock;
    struct sc_delta_snapshot *v[CACHED_SNAPSHOTS]; /* with references; the most recently used first */
    uint32_t n;
};

static struct sc_error *create_cache(void **ret) {
    struct cache *c = malloc(sizeof *c);
    SC_TRY_ALLOC(*ret = c);
    *c = (struct cache){.lock = PTHREAD_MUTEX_INITIALIZER};
    return NULL;
}

static void clear_cache(void *arg) {
    struct cache *c = arg;
    pthread_mutex_lock(&c->lock);
    while (c->n)
        sc_shared_unref(c->v[--c->n]);
    pthread_mutex_unlock(&c->lock);
}

static void destroy_cache(void *c) {
    clear_cache(c);
    pthread_mutex_destroy(&((struct cache *)c)->lock);
    free(c);
}

static void forget_table(void *arg, struct sc_str directory) {
    struct cache *c = arg;
    pthread_mutex_lock(&c->lock);
    const uint32_t n = c->n;
    c->n = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (sc_path_is_within(c->v[i]->root, directory, NULL))
            sc_shared_unref(c->v[i]);
        else
            c->v[c->n++] = c->v[i];
    }
    pthread_mutex_unlock(&c->lock);
}

static const struct sc_catalog_cache_kind cache_kind = {create_cache, clear_cache, destroy_cache, forget_table};

/* The newest one up to `version`, or NULL. The lock is held. */
static struct sc_delta_snapshot *find_newest(const struct cache *c, struct sc_str root, int64_t version) {
    struct sc_delta_snapshot *best = NULL;
    for (uint32_t i = 0; i < c->n; i++)
        if (c->v[i]->version <= version && (!best || c->v[i]->version > best->version) &&
            sc_str_eq(c->v[i]->root, root))
            best = c->v[i];
    return best;
}

/* The same, with a reference. */
static struct sc_delta_snapshot *find_cached(struct cache *c, struct sc_str root, int64_t version) {
    pthread_mutex_lock(&c->lock);
    struct sc_delta_snapshot *best = find_newest(c, root, version);
    if (best)
        sc_shared_ref(best);
    pthread_mutex_unlock(&c->lock);
    return best;
}

/* `outdated` may be NULL. */
static void keep(struct cache *c, struct sc_delta_snapshot *s, const struct sc_delta_snapshot *outdated) {
    struct sc_delta_snapshot *kept[CACHED_SNAPSHOTS] = {sc_shared_ref(s)};
    uint64_t files = 0;
    uint32_t n = 1, n_versions = 1;
    pthread_mutex_lock(&c->lock);
    const struct sc_delta_snapshot *newest = find_newest(c, s->root, INT64_MAX);
    for (uint32_t i = 0; i < c->n; i++) {
        const bool is_same_table = sc_str_eq(c->v[i]->root, s->root);
        const bool is_replaced = c->v[i] == outdated || (is_same_table && c->v[i]->version == s->version) ||
                                 (is_same_table && c->v[i] != newest && ++n_versions > CACHED_VERSIONS);
        if (!is_replaced && n < CACHED_SNAPSHOTS && (files += c->v[i]->n_stored) <= CACHED_FILES)
            kept[n++] = c->v[i];
        else
            sc_shared_unref(c->v[i]);
    }
    memcpy(c->v, kept, sizeof kept);
    c->n = n;
    pthread_mutex_unlock(&c->lock);
}

void sc_delta_note_commit(struct sc_catalog *catalog, const struct sc_delta_log *log) {
    struct cache *c = NULL;
    sc_error_free(sc_catalog_cache(catalog, &cache_kind, (void **)&c));
    struct sc_delta_snapshot *newest = c ? find_cached(c, log->root, INT64_MAX) : NULL;
    if (newest)
        newest->log_time_us = sc_delta_log_time_us(log);
    sc_shared_unref(newest);
}

/* ---- loading ---- */

static size_t checkpoints_up_to(const struct sc_delta_log *log, int64_t version) {
    size_t n = log->checkpoints.n;
    while (n && log->checkpoints.v[n - 1].version > version)
        n--;
    return n;
}

uint64_t sc_delta_stamp(const struct sc_delta_log *log, int64_t version) {
    const struct sc_delta_commit *commit = sc_delta_find_commit(log, version);
    const size_t n = checkpoints_up_to(log, version);
    if (!commit && !(n && log->checkpoints.v[n - 1].version == version))
        return 0;
    /* Publishing gives a version another file. And a read by path, whose stamps differ, gets no cached snapshot. */
    if (log->committer) /* `sparkc diff` reads a trial's version beside the real one of that number */
        return sc_mix64(sc_hash_bytes(log->committer->id.p, log->committer->id.n) + 2 * (uint64_t)version +
                        (sc_trial_directory(log->env.storage) != NULL)) |
               1;
    const struct sc_file_info *f = commit ? &commit->file : log->checkpoints.v[n - 1].parts;
    const uint64_t facts[] = {sc_hash_bytes(f->path.p, f->path.n), f->size, (uint64_t)f->mtime_us, f->version};
    return sc_hash_bytes(facts, sizeof facts) | 1;
}

static bool is_worth_extending(const struct sc_delta_log *log, const struct sc_delta_snapshot *s, int64_t version) {
    const size_t n = checkpoints_up_to(log, version);
    const struct sc_delta_commit *commits;
    struct sc_error *gap = sc_delta_commit_range(log, s->version + 1, version, &commits);
    const bool has_commits = !gap;
    sc_error_free(gap);
    return has_commits && s->n_segments < SEGMENTS_MAX &&
           s->n_stored <= (uint64_t)s->n_files * 2 + REMOVED_FILES_SLACK &&
           (!n || log->checkpoints.v[n - 1].version - s->version <= CHECKPOINT_WORTH_COMMITS);
}

bool sc_delta_is_damage(const struct sc_error *e) {
    static const enum sc_error_class classes[] = {SC_E_DELTA_LOG_CORRUPT, SC_E_DELTA_LOG_GAP, SC_E_DELTA_LOG_TRUNCATED,
                                                  SC_E_FILE_CORRUPT,      SC_E_FILE_CHANGED,  SC_E_FORMAT_UNSUPPORTED,
                                                  SC_E_PATH_NOT_FOUND};
    for (size_t i = 0; e && i < SC_COUNTOF(classes); i++)
        if (e->cls == classes[i])
            return true;
    return false;
}

/* A checkpoint only repeats what older files say, and on some file systems is visible while it is written. */
static struct sc_error *replay_from_checkpoint(const struct sc_delta_log *log, int64_t version,
                                               struct sc_delta_snapshot **ret) {
    size_t n = checkpoints_up_to(log, version);
    struct sc_error *e = sc_delta_replay(log, NULL, n ? &log->checkpoints.v[n - 1] : NULL, version, ret);
    for (unsigned tries = 0; sc_delta_is_damage(e) && n && tries < SC_DELTA_OLDER_CHECKPOINTS; tries++) {
        n--;
        struct sc_error *again = sc_delta_replay(log, NULL, n ? &log->checkpoints.v[n - 1] : NULL, version, ret);
        char why[SC_WARNING_MAX_BYTES / 2];
        if (sc_delta_is_damage(again)) {
            sc_error_free(again);
            continue;
        }
        sc_error_message(e, why, sizeof why);
        sc_error_free(e);
        if (!again)
            sc_warn(log->env.warner, "A checkpoint is unreadable, so older files of the Delta log were read: %s", why);
        return again;
    }
    return e;
}

static struct sc_error *not_a_table(const struct sc_delta_log *log) {
    bool exists;
    SC_TRY(sc_path_exists(log->env.storage, log->root, &exists));
    return exists ? SC_ERR(DELTA_TABLE_NOT_FOUND, {"path", log->root.p})
                  : SC_ERR(PATH_NOT_FOUND, {"path", log->root.p});
}

/* `cached` may be NULL. The caller gets a reference. */
static struct sc_error *load(const struct sc_delta_log *log, struct sc_delta_snapshot *cached, int64_t version,
                             struct sc_delta_snapshot **ret) {
    if (log->latest < 0)
        return not_a_table(log);
    if (version == SC_DELTA_LATEST)
        version = log->latest;
    if (version > log->latest || version < sc_delta_earliest(log))
        return SC_ERR(DELTA_VERSION_NOT_FOUND, {"path", log->root.p}, {"version", SC_F("%" PRId64, version)},
                      {"earliest", SC_F("%" PRId64, sc_delta_earliest(log))},
                      {"latest", SC_F("%" PRId64, log->latest)});
    const bool is_valid = cached && cached->stamp == sc_delta_stamp(log, cached->version);
    if (is_valid && cached->version == version) {
        *ret = sc_shared_ref(cached);
        return NULL;
    }
    SC_TRY(is_valid && is_worth_extending(log, cached, version) ? sc_delta_replay(log, cached, NULL, version, ret)
                                                                : replay_from_checkpoint(log, version, ret));
    (*ret)->stamp = sc_delta_stamp(log, version);
    (*ret)->oldest_commit = log->is_whole && log->commits.n ? log->commits.v->version
                            : is_valid                      ? cached->oldest_commit
                                                            : 0;
    return NULL;
}

/* The first listing omits old versions, and may have raced with commits or with a clean-up. */
static struct sc_error *list_and_load(struct sc_delta_log *log, struct sc_delta_snapshot *cached, int64_t version,
                                      struct sc_delta_snapshot **ret) {
    const enum sc_storage_kind kind = sc_storage_kind(log->env.storage, log->root);
    const bool omits =
        version == SC_DELTA_LATEST && (kind == SC_STORAGE_OBJECTS || (kind == SC_STORAGE_LOCAL && cached));
    const int64_t noted_us = omits && cached ? cached->log_time_us : 0;
    if (noted_us && noted_us == sc_delta_log_time_us(log))
        SC_TRY(sc_delta_log_probe(log, cached->version));
    else
        SC_TRY(sc_delta_log_list(log, !omits ? 0 : cached ? cached->version : sc_delta_last_checkpoint(log)));
    struct sc_error *e = load(log, cached, version, ret);
    if (log->latest >= 0 ? !sc_delta_is_damage(e) : log->is_whole)
        return e;
    sc_error_free(e);
    unsigned reads = 0;
    do {
        SC_TRY(sc_delta_log_list(log, 0));
        e = load(log, cached, version, ret);
    } while (sc_delta_reads_again(&e, &reads));
    return e;
}

static struct sc_error *get(struct sc_catalog *catalog, struct sc_delta_log *log, bool is_listed, int64_t version,
                            struct sc_hold *hold, const struct sc_delta_snapshot **ret) {
    struct sc_delta_snapshot *s = NULL;
    struct cache *c;
    SC_TRY(sc_catalog_cache(catalog, &cache_kind, (void **)&c));
    struct sc_delta_snapshot *cached = find_cached(c, log->root, version == SC_DELTA_LATEST ? INT64_MAX : version);
    struct sc_error *e = is_listed ? load(log, cached, version, &s) : list_and_load(log, cached, version, &s);
    if (s)
        keep(c, s, version == SC_DELTA_LATEST ? cached : NULL);
    sc_shared_unref(cached);
    *ret = s;
    return e ? e : sc_hold_add(hold, s);
}

struct sc_error *sc_delta_snapshot_get(struct sc_catalog *catalog, struct sc_delta_log *log, int64_t version,
                                       struct sc_hold *hold, const struct sc_delta_snapshot **ret) {
    return get(catalog, log, log->is_whole, version, hold, ret);
}

struct sc_error *sc_delta_snapshot_as_listed(struct sc_catalog *catalog, struct sc_delta_log *log, int64_t version,
                                             struct sc_hold *hold, const struct sc_delta_snapshot **ret) {
    return get(catalog, log, true, version, hold, ret);
}

struct sc_error *sc_delta_domain(struct sc_arena *a, const struct sc_delta_snapshot *s, const char *domain,
                                 const struct sc_json_tree **ret) {
    const struct sc_delta_keyed_action *kept = s ? sc_map_get(&s->domains, sc_str_c(domain)) : NULL;
    *ret = NULL;
    if (!kept || sc_str_eqc(sc_json_get_text(kept->action.tree, "removed"), "true"))
        return NULL;
    return sc_json_tree_parse(a, sc_json_get_text(kept->action.tree, "configuration"), ret);
}
