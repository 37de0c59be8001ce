/* The storage that sends each path to the local backend or to a remote one, and its views. */
#include "base/file_modes.h"
#include "base/map.h"
#include "net/kafka/kafka.h"
#include "private.h"

#define BUDGET_MIN ((uint64_t)16 << 20)
#define BUDGET_MAX ((uint64_t)256 << 20)
#define BUDGET_SHARE 8u

/* Of each, one member is set. */
struct sc_file {
    struct sc_file *local;
    struct sc_remote_file *remote;
};

struct sc_sink {
    struct sc_sink *local;
    struct sc_remote_sink *remote;
};

struct sc_lock { /* or none, for a shared lock on a remote path */
    struct sc_lock *local;
    struct sc_store_lease *lease;
};

static const struct sc_storage *local_of(void *self) {
    return ((const struct sc_storage_view *)self)->stores->local;
}

static bool is_local(struct sc_str path) {
    return !sc_scheme_of(path).n;
}

#define LOCAL(function, ...) local_of(self)->function(local_of(self)->self, __VA_ARGS__)

static struct sc_error *modes_of(void *self, struct sc_str path, struct sc_file_modes *ret) {
    return sc_stores_file_modes(&((const struct sc_storage_view *)self)->storage, path, ret);
}

/* For what may create a file. A local storage that has a `self` of its own is a simulation, without modes. */
#define LOCAL_WITH(modes, function, ...) \
    local_of(self)->function(local_of(self)->self ? local_of(self)->self : (modes), __VA_ARGS__)

enum sc_storage_kind sc_stores_kind(struct sc_str path) {
    const struct sc_store_backend *backend = is_local(path) ? NULL : sc_backend_of(sc_scheme_of(path));
    return backend ? backend->kind : is_local(path) ? SC_STORAGE_LOCAL : SC_STORAGE_FILE_SYSTEM;
}

/* ---- names ---- */

static struct sc_error *list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                             size_t *ret_n) {
    return is_local(path) ? LOCAL(list, a, path, ret, ret_n) : sc_remote_list(self, a, path, ret, ret_n);
}

static struct sc_error *list_dirs(void *self, struct sc_arena *a, struct sc_str path, struct sc_str known,
                                  struct sc_file_info **ret, size_t *ret_n) {
    size_t n = 0;
    if (is_local(path))
        return LOCAL(list_dirs, a, path, known, ret, ret_n);
    SC_TRY(sc_remote_list(self, a, path, ret, &n));
    *ret_n = 0;
    for (size_t i = 0; i < n; i++)
        if ((*ret)[i].is_dir && !sc_str_eq(sc_last_name((*ret)[i].path), known))
            (*ret)[(*ret_n)++] = (*ret)[i];
    return NULL;
}

static struct sc_error *make_dir(void *self, struct sc_str path) {
    struct sc_file_modes modes;
    if (!is_local(path))
        return sc_remote_make_directory(self, path);
    SC_TRY(modes_of(self, path, &modes));
    return LOCAL_WITH(&modes, make_dir, path);
}

static struct sc_error *list_from(void *self, struct sc_arena *a, struct sc_str path, const char *first,
                                  size_t n_prefix, struct sc_file_info **ret, size_t *ret_n) {
    return LOCAL(list_from, a, path, first, n_prefix, ret, ret_n);
}

static int64_t directory_time(void *self, struct sc_str path) {
    return is_local(path) && local_of(self)->directory_time ? LOCAL(directory_time, path) : 0;
}

static struct sc_error *put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    struct sc_file_modes modes;
    if (!is_local(path))
        return sc_remote_put_if_absent(self, path, content, ret_created);
    SC_TRY(modes_of(self, path, &modes));
    return LOCAL_WITH(&modes, put_if_absent, path, content, ret_created);
}

static struct sc_error *move(void *self, struct sc_str from, struct sc_str to) {
    return is_local(from) && is_local(to) ? LOCAL(move, from, to) : sc_remote_move(self, from, to);
}

static struct sc_error *remove_tree(void *self, struct sc_str path) {
    return is_local(path) ? LOCAL(remove, path) : sc_remote_remove(self, path);
}

static struct sc_error *remove_empty(void *self, struct sc_str path) {
    return is_local(path) ? LOCAL(remove_empty, path) : sc_remote_remove_empty(self, path);
}

/* What a server has confirmed is durable. */
static struct sc_error *sync_directory(void *self, struct sc_str path) {
    return is_local(path) ? LOCAL(sync, path) : NULL;
}

static struct sc_error *locate(void *self, struct sc_arena *a, const struct sc_file_info *file,
                               struct sc_block_hosts **ret, size_t *ret_n) {
    const struct sc_storage_view *v = self;
    struct sc_remote_call c;
    *ret = NULL;
    *ret_n = 0;
    struct sc_error *e = sc_store_call_begin(v, "locate the blocks of", file->path, &c);
    if (!e && c.client->backend->locate)
        e = c.client->backend->locate(&c, a, ret, ret_n);
    return sc_store_call_end(v->stores, &c, e);
}

/* ---- reading ---- */

/* Frees the wrapper if there is an error. */
static struct sc_error *unless_failed(void *wrapper, void *ret, struct sc_error *e) {
    if (e)
        free(wrapper);
    else
        memcpy(ret, &wrapper, sizeof wrapper);
    return e;
}

static struct sc_error *open_listed(void *self, const struct sc_file_info *file, struct sc_file **ret) {
    struct sc_file *f = calloc(1, sizeof *f);
    SC_TRY_ALLOC(f);
    return unless_failed(f, ret, sc_remote_open(self, file, &f->remote));
}

static struct sc_error *open_file(void *self, struct sc_str path, const struct sc_cancel *cancel,
                                  struct sc_file **ret) {
    struct sc_storage_view v = *(const struct sc_storage_view *)self;
    struct sc_file_info info;
    if (is_local(path)) {
        struct sc_file *f = calloc(1, sizeof *f);
        SC_TRY_ALLOC(f);
        return unless_failed(f, ret, LOCAL(open, path, cancel, &f->local));
    }
    v.cancel = cancel ? cancel : v.cancel;
    SC_TRY(sc_remote_stat(&v, path, &info));
    if (info.is_dir)
        return SC_ERR(STORAGE_FAILED, {"action", "open"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))},
                      {"reason", "it is a directory"});
    return open_listed(self, &info, ret);
}

static struct sc_error *read_file(void *self, struct sc_file *f, uint64_t off, void *to, size_t n,
                                  const struct sc_cancel *cancel) {
    if (f->local)
        return LOCAL(read, f->local, off, to, n, cancel);
    return sc_remote_read(self, f->remote, (struct sc_byte_range){off, n}, to, cancel);
}

struct sc_str sc_stores_remote_path(const struct sc_file *f) {
    return f->local ? SC_STR("") : sc_remote_path(f->remote);
}

static uint64_t size_of(void *self, const struct sc_file *f) {
    return f->local ? LOCAL(size, f->local) : sc_remote_size(f->remote);
}

static void close_file(void *self, struct sc_file *f) {
    if (f && f->local)
        LOCAL(close, f->local);
    else if (f)
        sc_remote_close(f->remote);
    free(f);
}

static struct sc_error *prefetch(void *self, struct sc_file *f, const struct sc_byte_range *ranges, size_t n,
                                 uint64_t gap, struct sc_prefetch **ret) {
    *ret = NULL;
    return f->local ? NULL : sc_remote_prefetch(self, f->remote, ranges, n, gap, ret);
}

/* ---- writing ---- */

static struct sc_error *create_local(void *self, struct sc_str path, struct sc_sink **ret) {
    struct sc_file_modes modes;
    SC_TRY(modes_of(self, path, &modes));
    return LOCAL_WITH(&modes, create, path, ret);
}

static struct sc_error *create_upload(void *self, struct sc_str path, struct sc_str staged, struct sc_sink **ret) {
    struct sc_sink *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    bool is_plain_file = is_local(path) && !staged.n;
    return unless_failed(
        s, ret, is_plain_file ? create_local(self, path, &s->local) : sc_remote_create(self, path, staged, &s->remote));
}

static struct sc_error *create(void *self, struct sc_str path, struct sc_sink **ret) {
    return create_upload(self, path, SC_STR(""), ret);
}

static struct sc_error *write_sink(void *self, struct sc_sink *s, const void *bytes, size_t n) {
    return s->local ? LOCAL(write, s->local, bytes, n) : sc_remote_write(s->remote, bytes, n);
}

static struct sc_error *commit(void *self, struct sc_sink *s, enum sc_durable how) {
    struct sc_error *e = s->local ? LOCAL(commit, s->local, how) : sc_remote_commit(s->remote);
    free(s);
    return e;
}

static struct sc_error *finish_upload(void *self, struct sc_sink *s, struct sc_arena *a, struct sc_str *ret_token) {
    (void)self;
    struct sc_error *e = sc_remote_finish_upload(s->remote, a, ret_token);
    free(s);
    return e;
}

static void abort_sink(void *self, struct sc_sink *s) {
    if (s && s->local)
        LOCAL(abort, s->local);
    else if (s)
        sc_remote_abort(s->remote);
    free(s);
}

/* ---- locks ---- */

static struct sc_error *try_local_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    struct sc_file_modes modes = {0};
    if (flags & SC_LOCK_CREATE)
        SC_TRY(modes_of(self, path, &modes));
    return LOCAL_WITH(&modes, try_lock, path, flags, ret);
}

static struct sc_error *try_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    struct sc_lock *lock = calloc(1, sizeof *lock);
    bool is_granted = false;
    *ret = NULL;
    SC_TRY_ALLOC(lock);
    struct sc_error *e = is_local(path) ? try_local_lock(self, path, flags, &lock->local)
                                        : sc_lease_try(self, path, flags, &is_granted, &lock->lease);
    if (!e && (is_granted || lock->local))
        *ret = lock;
    else
        free(lock);
    return e;
}

static void unlock(void *self, struct sc_lock *lock) {
    if (lock && lock->local)
        LOCAL(unlock, lock->local);
    else if (lock && lock->lease)
        sc_lease_release(lock->lease);
    free(lock);
}

static struct sc_error *check_lock(void *self, const struct sc_lock *lock) {
    return lock && lock->lease ? sc_lease_check(self, lock->lease) : NULL;
}

/* ---- views ---- */

static struct sc_error *add_settings(struct sc_arena *a, struct sc_storage_view *v, const struct sc_setting *more,
                                     size_t n) {
    for (size_t i = 0; i < n; i++) {
        const struct sc_setting copy = {sc_arena_str(a, more[i].key), sc_arena_str(a, sc_str_trim(more[i].value))};
        if (!copy.key.p || !copy.value.p)
            return sc_error_no_memory();
        v->settings[v->n_settings++] = copy;
    }
    return NULL;
}

static const char *value_in_view(const void *view, struct sc_str key) {
    struct sc_str value = sc_view_setting(view, SC_F(SC_STR_FMT, SC_STR_ARG(key)));
    return value.n ? value.p : NULL;
}

/* In the view, so that executors get what the driver's environment says. */
static struct sc_error *expand_setting(struct sc_arena *a, const struct sc_storage_view *v, struct sc_setting *s) {
    struct sc_text scratch = {0};
    bool is_own = sc_str_starts(s->key, SC_STR(SC_ENVIRONMENT_PREFIX)) || sc_str_eqc(s->key, SC_TRIAL_SETTING);
    const char *expanded = is_own ? s->value.p : sc_expand_variables(&scratch, s->value.p, value_in_view, v);
    if (expanded != s->value.p)
        s->value = sc_arena_str(a, sc_str_trim(sc_str_c(expanded)));
    sc_arena_free(&scratch.mem);
    return s->value.p && !scratch.failed ? NULL : sc_error_no_memory();
}

/* By the last value of each key, and not by their order: a client sends the same options in any. */
static struct sc_error *identify_in(struct sc_arena *scratch, struct sc_storage_view *v) {
    struct sc_map seen = {0};
    v->identity = 0;
    for (size_t i = v->n_settings; i--;) {
        const struct sc_setting *s = &v->settings[i];
        char *lower = sc_arena_alloc(scratch, s->key.n + 1);
        SC_TRY_ALLOC(lower);
        for (size_t k = 0; k < s->key.n; k++)
            lower[k] = sc_lower(s->key.p[k]);
        const struct sc_str key = {lower, s->key.n};
        if (sc_map_get(&seen, key))
            continue;
        if (!sc_map_put(scratch, &seen, key, v))
            return sc_error_no_memory();
        v->identity += sc_mix64(sc_mix64(sc_hash_bytes(key.p, key.n)) ^ sc_hash_bytes(s->value.p, s->value.n));
    }
    return NULL;
}

static struct sc_error *identify(struct sc_storage_view *v) {
    struct sc_arena scratch = {0};
    struct sc_error *e = identify_in(&scratch, v);
    sc_arena_free(&scratch);
    return e;
}

/* The first trial counts, so no later setting can end or move it. */
static struct sc_error *present(struct sc_arena *a, struct sc_storage_view *v, const struct sc_storage **ret) {
    size_t at = 0;
    while (at < v->n_settings && !(sc_str_eqc(v->settings[at].key, SC_TRIAL_SETTING) && v->settings[at].value.n))
        at++;
    if (at == v->n_settings) {
        *ret = &v->storage;
        return NULL;
    }
    struct sc_storage_view *own = SC_NEW(a, struct sc_storage_view);
    SC_TRY_ALLOC(own);
    *own = *v;
    own->storage.self = own;
    own->n_settings = at;
    SC_TRY(identify(own));
    return sc_trial_wrap(a, &v->stores->trials, v->settings[at].value, &v->storage, &own->storage, v->cancel, ret);
}

static struct sc_error *bind_view(void *self, struct sc_arena *a, const struct sc_setting *settings, size_t n,
                                  const struct sc_cancel *cancel, const struct sc_storage **ret) {
    const struct sc_storage_view *from = self;
    struct sc_storage_view *v = SC_NEW(a, struct sc_storage_view);
    SC_TRY_ALLOC(v);
    *v = (struct sc_storage_view){from->storage, from->stores, .cancel = cancel};
    v->storage.self = v;
    if (n == 1 && sc_str_eqc(settings->key, SC_STORE_FINISHES)) { /* not kept, so that it has the same clients */
        v->hurry = cancel;
        v->cancel = NULL;
        n = 0;
    }
    SC_TRY_ALLOC(v->settings = SC_NEW_N(a, struct sc_setting, from->n_settings + n));
    SC_TRY(add_settings(a, v, from->settings, from->n_settings));
    SC_TRY(add_settings(a, v, settings, n));
    for (size_t i = 0; i < v->n_settings; i++)
        SC_TRY(expand_setting(a, v, &v->settings[i]));
    SC_TRY(identify(v));
    return present(a, v, ret);
}

static const struct sc_storage *root_of(void *self) {
    return sc_stores_root(((const struct sc_storage_view *)self)->stores);
}

static void submit(void *self, struct sc_io_job *job) {
    sc_io_submit(&((const struct sc_storage_view *)self)->stores->pool, job);
}

static void join(void *self, struct sc_io_job *job) {
    sc_io_join(&((const struct sc_storage_view *)self)->stores->pool, job);
}

static const struct sc_remote_ops remote_ops = {
    .kind = sc_stores_kind,
    .bind = bind_view,
    .root = root_of,
    .settings = sc_view_settings,
    .qualify = sc_remote_qualify,
    .stat = sc_remote_stat,
    .find = sc_remote_find,
    .locate = locate,
    .open_listed = open_listed,
    .prefetch = prefetch,
    .release = sc_remote_release,
    .create_upload = create_upload,
    .finish_upload = finish_upload,
    .complete_upload = sc_remote_complete_upload,
    .abort_upload = sc_remote_abort_upload,
    .remove_files = sc_remote_remove_files,
    .mark_directory = sc_remote_mark_directory,
    .move_new = sc_remote_move_new,
    .check_put_if_absent = sc_remote_check_put_if_absent,
    .check_lock = check_lock,
    .submit = submit,
    .join = join,
};

static const struct sc_storage storage_ops = {
    .list = list,
    .open = open_file,
    .read = read_file,
    .size = size_of,
    .close = close_file,
    .create = create,
    .write = write_sink,
    .commit = commit,
    .abort = abort_sink,
    .make_dir = make_dir,
    .move = move,
    .remove = remove_tree,
    .sync = sync_directory,
    .remove_empty = remove_empty,
    .try_lock = try_lock,
    .unlock = unlock,
    .list_dirs = list_dirs,
    .list_from = list_from,
    .directory_time = directory_time,
    .put_if_absent = put_if_absent,
    .remote = &remote_ops,
};

struct sc_error *sc_stores_new(const struct sc_stores_options *o, struct sc_stores **ret) {
    struct sc_stores *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct sc_stores){{storage_ops, s},
                            o->local,
                            strdup(o->temporary_directory),
                            .lock = PTHREAD_MUTEX_INITIALIZER,
                            .leases_lock = PTHREAD_MUTEX_INITIALIZER,
                            .trials = {PTHREAD_MUTEX_INITIALIZER}};
    s->root.storage.self = &s->root;
    sc_libraries_init(&s->libraries);
    sc_transport_init(&s->transport, &s->libraries);
    sc_io_pool_init(&s->pool);
    uint64_t budget = SC_MIN(SC_MAX(o->memory_bytes / BUDGET_SHARE, BUDGET_MIN), BUDGET_MAX);
    s->kafka = sc_kafka_pool_new();
    struct sc_error *e =
        s->temporary_directory && s->kafka ? sc_read_cache_new(s, budget, &s->reads) : sc_error_no_memory();
    if (e)
        sc_stores_free(s);
    else
        *ret = s;
    return e;
}

void sc_stores_free(struct sc_stores *s) {
    if (!s)
        return;
    sc_kafka_pool_free(s->kafka);
    sc_io_pool_destroy(&s->pool);
    sc_read_cache_free(s->reads);
    sc_clients_free(s);
    sc_trials_destroy(&s->trials);
    sc_transport_destroy(&s->transport);
    sc_libraries_destroy(&s->libraries);
    free(s->temporary_directory);
    free(s);
}

const struct sc_storage *sc_stores_root(struct sc_stores *s) {
    return &s->root.storage;
}

const struct sc_storage_view *sc_view_of(const struct sc_storage *storage) {
    storage = sc_trial_real(storage);
    return storage && storage->remote == storage_ops.remote ? storage->self : NULL;
}

struct sc_kafka_pool *sc_stores_kafka_pool(const struct sc_storage *storage) {
    const struct sc_storage_view *v = sc_view_of(storage);
    return v ? v->stores->kafka : NULL;
}
