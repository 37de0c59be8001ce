#include "rivals.h"

#include "base/json_writer.h"
#include "base/remote.h"
#include "net/loop/blocking.h"
#include "net/store/trial/trial.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/caches.h"

#define RIVAL_MEMORY_MS (INT64_C(35) * 24 * 3600 * 1000) /* a monthly job still counts */
#define RENAME_WAIT_MS 10000
#define RENAME_POLL_MS 5
#define NOTE_POLL_MS 100
#define S3_TIME_STEP_MS 1000
#define NOTE_NAME "_last_sparkc_commit"
#define REMEMBERED_TABLES 64u

enum threat { NO_THREAT, BY_RENAME, BY_PUT };

static int64_t wall_ms(const struct sc_run *x) {
    return sc_when(x->s->env.clock).of_day / 1000;
}

static sc_ms put_wait_ms(const struct sc_run *x) {
    return sc_conf_int(&x->s->conf, SC_K_DELTA_COMMIT_WAIT);
}

static bool has_rival(const struct sc_run *x, const struct sc_delta_trail *trail) {
    return trail->rival_ms && trail->rival_ms > wall_ms(x) - RIVAL_MEMORY_MS;
}

static bool is_on_s3(const struct sc_delta_log *log) {
    return sc_str_starts(log->root, SC_STR("s3"));
}

static bool is_exclusive(const struct sc_delta_log *log) {
    return log->committer || sc_trial_directory(log->env.storage);
}

/* A writer probes a local log only if nobody has touched it since this process's last commit. Reading its names
 * then would make every commit cost more the longer the log is. */
static enum threat threat_to(const struct sc_run *x, const struct sc_delta_log *log,
                             const struct sc_delta_trail *trail) {
    if (is_exclusive(log))
        return NO_THREAT;
    if (!sc_storage_is_remote(log->env.storage, log->root))
        return has_rival(x, trail) || !log->is_probed ? BY_RENAME : NO_THREAT;
    if (!has_rival(x, trail))
        return NO_THREAT;
    if (is_on_s3(log))
        return put_wait_ms(x) ? BY_PUT : NO_THREAT;
    return sc_str_starts(log->root, SC_STR("wasb")) || sc_str_starts(log->root, SC_STR("abfs")) ? BY_RENAME : NO_THREAT;
}

/* ---- what this process has settled ---- */

struct memory {
    pthread_mutex_t lock;
    struct {
        uint64_t table;
        struct sc_delta_trail trail;
    } v[REMEMBERED_TABLES];
};

static struct sc_error *create_memory(void **ret) {
    struct memory *m = malloc(sizeof *m);
    SC_TRY_ALLOC(*ret = m);
    *m = (struct memory){.lock = PTHREAD_MUTEX_INITIALIZER};
    return NULL;
}

static void keep_memory(void *m) { /* a refresh could not load it again from storage */
    (void)m;
}

static void destroy_memory(void *m) {
    pthread_mutex_destroy(&((struct memory *)m)->lock);
    free(m);
}

static const struct sc_catalog_cache_kind memory_kind = {create_memory, keep_memory, destroy_memory};

/* Stores `settled`, unless that is NULL, and returns what is stored for the table. */
static struct sc_delta_trail remember(struct sc_run *x, const struct sc_delta_log *log, uint64_t table_id,
                                      const struct sc_delta_trail *settled) {
    const uint64_t table = sc_mix64(sc_hash_bytes(log->root.p, log->root.n) + table_id);
    const size_t i = table % REMEMBERED_TABLES;
    struct sc_delta_trail found = {0};
    struct memory *m = NULL;
    sc_error_free(sc_catalog_cache(x->s->env.catalog, &memory_kind, (void **)&m));
    if (!m)
        return found;
    pthread_mutex_lock(&m->lock);
    if (settled) {
        m->v[i].table = table;
        m->v[i].trail = *settled;
    }
    if (m->v[i].table == table)
        found = m->v[i].trail;
    pthread_mutex_unlock(&m->lock);
    return found;
}

/* ---- what any process has settled on S3 ---- */

static struct sc_error *read_note(const struct sc_delta_log *log, struct sc_delta_trail *ret) {
    const struct sc_json_tree *note = NULL;
    *ret = (struct sc_delta_trail){0};
    struct sc_error *e;
    unsigned reads = 0;
    do /* every commit rewrites it */
        e = sc_delta_read_pointer(log, NOTE_NAME, &note);
    while (sc_delta_reads_again(&e, &reads));
    SC_TRY(sc_ignore_not_found(e));
    const int64_t version = sc_json_get_integer(note, "version", -1);
    if (version >= 0 && version <= SC_DELTA_VERSION_MAX)
        sc_delta_trail_add_own(ret, version, sc_json_get_integer(note, "size", 0), note);
    return NULL;
}

static struct sc_error *write_note(const struct sc_delta_log *log, const struct sc_delta_trail *before, int64_t version,
                                   size_t size) {
    struct sc_buf b = {0};
    struct sc_str text;
    sc_json_open(&b, NULL, '{');
    sc_json_int(&b, "version", version);
    sc_json_uint(&b, "size", size);
    sc_delta_trail_put(&b, before, version);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, log->a, &text));
    return sc_delta_put_file(log, log->directory, NOTE_NAME, text);
}

struct sc_error *sc_delta_load_trail(const struct sc_delta_table *d, const struct sc_delta_snapshot *s,
                                     struct sc_delta_trail *ret) {
    const struct sc_delta_commit *last = sc_delta_find_commit(&d->log, s->version);
    const struct sc_str id = sc_json_get_text(s->metadata.action.tree, "id");
    struct sc_delta_trail settled = remember(d->x, &d->log, sc_hash_bytes(id.p, id.n), NULL);
    const struct sc_json_tree **info;
    *ret = s->trail;
    ret->table_id = sc_hash_bytes(id.p, id.n);
    if (is_exclusive(&d->log))
        return NULL;
    if (!ret->is_known && last) {
        SC_TRY(sc_delta_commit_infos(&d->log, last, 1, &info));
        sc_delta_trail_add(ret, last, *info);
    }
    if (settled.own_version <= s->version)
        sc_delta_trail_merge(ret, &settled);
    if (threat_to(d->x, &d->log, ret) != BY_PUT)
        return NULL;
    SC_TRY(read_note(&d->log, &settled));
    if (settled.own_version <= s->version)
        sc_delta_trail_merge(ret, &settled);
    return NULL;
}

/* ---- settling ---- */

static bool names(const struct sc_delta_trail *trail, int64_t version) {
    return trail->sizes[0] && trail->own_version == version;
}

/* sparkc never overwrites a commit, so one that was its own and still is has not been replaced. */
static struct sc_error *is_replaced(struct sc_delta_log log, int64_t version, bool *ret) {
    struct sc_delta_commit commit = {version};
    const struct sc_json_tree **info;
    const struct sc_str path = sc_delta_commit_path(&log, version);
    SC_TRY_ALLOC(path.p);
    log.commits.v = &commit;
    log.commits.n = 1;
    for (unsigned reads = 0;;) {
        SC_TRY(sc_delta_stat(&log, path, &commit.file));
        struct sc_error *e = sc_delta_commit_infos(&log, &commit, 1, &info);
        *ret = !e && !sc_delta_is_own(*info);
        if (!sc_delta_reads_again(&e, &reads))
            return e;
    }
}

/* Spark's are .VERSION.json.UUID.tmp; sparkc's own have a shorter name. */
static struct sc_error *find_temporary(const struct sc_delta_log *log, struct sc_arena *a, int64_t version,
                                       const struct sc_file_info **ret) {
    const struct sc_storage *s = log->env.storage;
    const struct sc_find how = {.prefix = sc_str_c(SC_F(".%020" PRId64 ".json.", version))};
    struct sc_listing files = {0};
    *ret = NULL;
    if (sc_storage_is_remote(s, log->directory))
        SC_TRY(s->remote->find(s->self, a, log->directory, &how, &files));
    else if (s->list_from)
        SC_TRY(s->list_from(s->self, a, log->directory, how.prefix.p, how.prefix.n, &files.v, &files.n));
    for (size_t i = 0; i < files.n; i++)
        if (sc_path_base(files.v[i].path).n == how.prefix.n + strlen("00000000-0000-0000-0000-000000000000.tmp"))
            *ret = &files.v[i];
    return NULL;
}

/* A file that stays is a dead or stalled writer's. Once it is deleted, that writer's rename fails. */
static struct sc_error *await_renames(struct sc_run *x, const struct sc_delta_log *log, int64_t version) {
    const sc_ms deadline = sc_now(x->s->env.clock) + RENAME_WAIT_MS;
    const struct sc_storage *s = log->env.storage;
    const struct sc_file_info *file;
    struct sc_arena mem = {0};
    struct sc_error *e;
    while (!(e = find_temporary(log, &mem, version, &file)) && file) {
        const sc_ms left_ms = deadline - sc_now(x->s->env.clock);
        if (left_ms < -RENAME_WAIT_MS)
            e = SC_ERR(IO, {"action", "remove"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(file->path))},
                       {"reason", "such files keep appearing"});
        else if (left_ms < 0 || file->mtime_us / 1000 < wall_ms(x) - RENAME_WAIT_MS)
            e = s->remove(s->self, file->path);
        if (e)
            break;
        sc_arena_reset(&mem);
        sc_sleep(sc_storage_is_remote(s, log->root) ? NOTE_POLL_MS : RENAME_POLL_MS, NULL);
    }
    sc_arena_free(&mem);
    return e;
}

/* Its writer is waiting too, and usually ends first. */
static struct sc_error *await_note(struct sc_run *x, const struct sc_delta_log *log, int64_t version, sc_ms wait_ms) {
    const sc_ms deadline = sc_now(x->s->env.clock) + wait_ms;
    for (struct sc_delta_trail noted; sc_now(x->s->env.clock) < deadline; sc_sleep(NOTE_POLL_MS, log->env.cancel)) {
        SC_TRY(sc_cancel_check(log->env.cancel));
        SC_TRY(read_note(log, &noted));
        if (noted.sizes[0] && noted.own_version >= version)
            break;
    }
    return NULL;
}

struct sc_error *sc_delta_settle_latest(struct sc_run *x, const struct sc_delta_log *log,
                                        const struct sc_delta_trail *trail, bool *ret_is_replaced) {
    const struct sc_delta_commit *commit = sc_delta_find_commit(log, trail->own_version);
    const struct sc_delta_trail settled = remember(x, log, trail->table_id, NULL);
    const enum threat threat = threat_to(x, log, trail);
    *ret_is_replaced = false;
    if (!threat || !commit || !names(trail, log->latest) || names(&settled, log->latest) ||
        (trail->rival_ms && trail->rival_version == log->latest)) /* which sc_delta_check_trail reports */
        return NULL;
    const sc_ms left_ms = commit->file.mtime_us / 1000 + S3_TIME_STEP_MS + put_wait_ms(x) - wall_ms(x);
    SC_TRY(threat == BY_RENAME ? await_renames(x, log, commit->version)
                               : await_note(x, log, commit->version, SC_MIN(left_ms, put_wait_ms(x))));
    return is_replaced(*log, commit->version, ret_is_replaced);
}

/* A cancellation does not end the waits, since it would leave the outcome unknown. */
struct sc_error *sc_delta_settle_own(struct sc_run *x, const struct sc_delta_log *log, struct sc_delta_trail *trail,
                                     int64_t version, size_t size, bool *ret_is_replaced) {
    const enum threat threat = threat_to(x, log, trail);
    struct sc_delta_log steady = *log;
    steady.env.cancel = NULL;
    *ret_is_replaced = false;
    if (threat == BY_RENAME)
        SC_TRY(await_renames(x, &steady, version));
    if (threat == BY_PUT)
        sc_sleep(put_wait_ms(x), NULL);
    if (threat)
        SC_TRY(is_replaced(steady, version, ret_is_replaced));
    if (*ret_is_replaced)
        return NULL;
    if (threat == BY_PUT) /* the next commit tells the same */
        sc_error_free(write_note(&steady, trail, version, size));
    sc_delta_trail_extend(trail, version, (int64_t)size);
    remember(x, log, trail->table_id, trail);
    return NULL;
}

/* ---- refusals ---- */

struct sc_error *sc_delta_check_trail(struct sc_run *x, const struct sc_delta_log *log, struct sc_delta_trail *trail) {
    for (int64_t i = SC_DELTA_TRAIL_VERSIONS - 1; i >= 0 && !is_exclusive(log); i--) {
        const struct sc_delta_commit *commit = sc_delta_find_commit(log, trail->own_version - i);
        bool is_lost = false;
        if (commit && trail->sizes[i] && commit->file.size != (uint64_t)trail->sizes[i])
            SC_TRY(is_replaced(*log, commit->version, &is_lost));
        if (!is_lost)
            continue;
        sc_catalog_forget(x->s->env.catalog, log->root);
        if (commit->version > sc_conf_int(&x->s->conf, SC_K_DELTA_ACCEPT_REPLACED))
            return SC_ERR(DELTA_COMMIT_REPLACED, {"path", log->root.p}, {"version", SC_F("%" PRId64, commit->version)});
        sc_delta_trail_merge(trail, &(struct sc_delta_trail){true, commit->version, commit->file.mtime_us / 1000});
        trail->sizes[i] = 0;
    }
    return NULL;
}

struct sc_error *sc_delta_check_rivals(struct sc_run *x, const struct sc_delta_log *log,
                                       const struct sc_delta_trail *trail) {
    const struct sc_storage *s = log->env.storage;
    const struct sc_find how = {.prefix = sc_str_c(SC_F("%020" PRId64 ".json.", trail->rival_version))};
    struct sc_listing found;
    if (!is_on_s3(log) || log->committer || !has_rival(x, trail))
        return NULL;
    const struct sc_str directory = sc_path_join(log->a, log->directory, SC_STR(".tmp"));
    SC_TRY_ALLOC(directory.p);
    SC_TRY(s->remote->find(s->self, log->a, directory, &how, &found));
    return found.n ? SC_ERR(DELTA_DYNAMODB, {"path", log->root.p}, {"version", SC_F("%" PRId64, trail->rival_version)})
                   : NULL;
}
