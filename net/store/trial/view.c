/* The operations of a trial's view. Its files are those of the storage below, so any view can read and close them. */
#include <xxhash.h>

#include "net/store/store.h"
#include "private.h"

struct sc_sink {
    struct sc_sink *upper;
    char staged[]; /* the path at which an upload waits for its completion; empty for others */
};

struct sc_lock {
    struct sc_lock *upper; /* NULL: a remote reader's, which only says that nobody writes */
    char file[];           /* to be removed with it; may be empty */
};

static const struct sc_storage *own_of(void *self) {
    return ((const struct sc_trial_view *)self)->own;
}

static const struct sc_storage *real_of(void *self) {
    return ((const struct sc_trial_view *)self)->real;
}

static bool keeps_uploads(const struct sc_trial_view *v) {
    return sc_storage_kind(v->own, sc_str_c(v->trial->directory)) == SC_STORAGE_OBJECTS;
}

/* One operation on a path. */
struct call {
    struct sc_arena mem;
    struct sc_trial_place place;
};

/* Call `end` even if this fails. */
static struct sc_error *begin(struct sc_trial_view *v, struct sc_str path, bool follows_link, struct call *ret) {
    *ret = (struct call){0};
    SC_TRY(sc_trial_refresh(v));
    return sc_trial_locate(&ret->mem, v, path, follows_link, &ret->place);
}

static struct sc_error *end(struct call *c, struct sc_error *e) {
    sc_arena_free(&c->mem);
    return e;
}

/* ---- listing ---- */

static struct sc_error *stat_at(struct sc_trial_view *v, const struct sc_trial_place *p, struct sc_str path,
                                struct sc_file_info *ret) {
    SC_TRY(sc_trial_stat(v, p, false, ret));
    const bool is_found = ret->path.p != NULL;
    ret->path = path;
    return is_found ? NULL : sc_trial_not_found(path);
}

static struct sc_error *stat_path(void *self, struct sc_str path, struct sc_file_info *ret) {
    struct call c;
    if (sc_trial_is_foreign(path))
        return SC_CALL_REMOTE(real_of(self), stat, path, ret);
    struct sc_error *e = begin(self, path, true, &c);
    return end(&c, e ? e : stat_at(self, &c.place, path, ret));
}

static struct sc_error *find(void *self, struct sc_arena *a, struct sc_str directory, const struct sc_find *how,
                             struct sc_listing *ret) {
    struct call c;
    bool exists;
    if (sc_trial_is_foreign(directory))
        return SC_CALL_REMOTE(real_of(self), find, a, directory, how, ret);
    struct sc_error *e = begin(self, directory, true, &c);
    return end(&c, e ? e : sc_trial_find_at(a, self, &c.place, how, ret, &exists));
}

static struct sc_error *list_at(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p,
                                struct sc_file_info **ret, size_t *ret_n) {
    struct sc_listing entries = {0};
    struct sc_file_info found;
    bool exists = false;
    SC_TRY(sc_trial_stat_in(v->own, p->upper, true, &found));
    if (!found.path.p && !p->is_touched && !p->hides)
        return SC_CALL(v->real, list, a, p->path, ret, ret_n);
    if (!found.path.p && (p->link || p->kind != SC_STORAGE_OBJECTS))
        SC_TRY(sc_trial_stat_lower(v, p, false, &found));
    if (found.is_dir || !found.path.p)
        SC_TRY(sc_trial_find_at(a, v, p, &(struct sc_find){SC_STR("")}, &entries, &exists));
    *ret = entries.v;
    *ret_n = entries.n;
    if (exists || (found.is_dir && p->kind != SC_STORAGE_OBJECTS))
        return NULL;
    if (!found.path.p || found.is_dir)
        return sc_trial_not_found(p->path);
    SC_TRY_ALLOC(*ret = SC_NEW(a, struct sc_file_info));
    SC_TRY_ALLOC((found.path = sc_arena_str(a, p->path)).p);
    **ret = found;
    *ret_n = 1;
    return NULL;
}

static struct sc_error *list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                             size_t *ret_n) {
    struct call c;
    if (sc_trial_is_foreign(path))
        return SC_CALL(real_of(self), list, a, path, ret, ret_n);
    struct sc_error *e = begin(self, path, true, &c);
    return end(&c, e ? e : list_at(a, self, &c.place, ret, ret_n));
}

/* ---- reading ---- */

/* The real file of a place; ret->path is the place's own if that is an original, which may be missing. */
static struct sc_error *source_of(struct sc_trial_view *v, const struct sc_trial_place *p, struct sc_file_info *ret) {
    SC_TRY(sc_trial_stat_in(v->own, p->upper, false, ret));
    if (ret->path.p && !ret->is_dir)
        return NULL;
    *ret = p->link ? *p->link : (struct sc_file_info){p->path};
    return p->link || !p->hides ? NULL : sc_trial_not_found(p->path);
}

/* A link stands for the file as it was. */
static struct sc_error *open_source(struct sc_trial_view *v, const struct sc_trial_place *p,
                                    const struct sc_file_info *source, const struct sc_cancel *cancel,
                                    struct sc_file **ret) {
    const struct sc_storage *s = sc_trial_view_for(v, source->path);
    struct sc_file_info now;
    if (sc_storage_is_remote(s, source->path))
        return SC_CALL_REMOTE(s, open_listed, source, ret);
    if (p->link && source->path.p == p->link->path.p) {
        SC_TRY(sc_trial_stat_in(s, source->path, false, &now));
        if (now.path.p && (now.size != source->size || now.mtime_us != source->mtime_us))
            return SC_ERR(FILE_CHANGED, {"path", source->path.p});
    }
    return SC_CALL(s, open, source->path, cancel, ret);
}

static struct sc_error *open_file(void *self, struct sc_str path, const struct sc_cancel *cancel,
                                  struct sc_file **ret) {
    struct sc_file_info source;
    struct call c;
    if (sc_trial_is_foreign(path))
        return SC_CALL(real_of(self), open, path, cancel, ret);
    struct sc_error *e = begin(self, path, true, &c);
    if (e || (e = source_of(self, &c.place, &source)))
        return end(&c, e);
    return end(&c, source.path.p == path.p ? SC_CALL(real_of(self), open, path, cancel, ret)
                                           : open_source(self, &c.place, &source, cancel, ret));
}

/* The file was listed before this view was made, or through it. So one look at the journal is enough. */
static struct sc_error *open_listed_at(struct sc_trial_view *v, struct call *c, const struct sc_file_info *file,
                                       struct sc_file **ret) {
    struct sc_file_info source;
    if (!atomic_load(&v->has_refreshed))
        SC_TRY(sc_trial_refresh(v));
    SC_TRY(sc_trial_locate(&c->mem, v, file->path, true, &c->place));
    SC_TRY(source_of(v, &c->place, &source));
    if (source.path.p == file->path.p)
        return c->place.kind == SC_STORAGE_LOCAL ? SC_CALL(v->real, open, file->path, v->cancel, ret)
                                                 : SC_CALL_REMOTE(v->real, open_listed, file, ret);
    if (source.size != file->size || sc_file_is_replaced(file, source.version))
        return SC_ERR(FILE_CHANGED, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(file->path))});
    return open_source(v, &c->place, &source, v->cancel, ret);
}

static struct sc_error *open_listed(void *self, const struct sc_file_info *file, struct sc_file **ret) {
    struct call c = {0};
    if (sc_trial_is_foreign(file->path))
        return SC_CALL_REMOTE(real_of(self), open_listed, file, ret);
    return end(&c, open_listed_at(self, &c, file, ret));
}

static struct sc_error *read_file(void *self, struct sc_file *f, uint64_t off, void *to, size_t n,
                                  const struct sc_cancel *cancel) {
    const struct sc_storage *s = sc_trial_view_for(self, sc_stores_remote_path(f));
    return SC_CALL(s, read, f, off, to, n, cancel);
}

static struct sc_error *prefetch(void *self, struct sc_file *f, const struct sc_byte_range *ranges, size_t n,
                                 uint64_t gap, struct sc_prefetch **ret) {
    const struct sc_storage *s = sc_trial_view_for(self, sc_stores_remote_path(f));
    return SC_CALL_REMOTE(s, prefetch, f, ranges, n, gap, ret);
}

static uint64_t size_of(void *self, const struct sc_file *f) {
    return SC_CALL(real_of(self), size, f);
}

static void close_file(void *self, struct sc_file *f) {
    SC_CALL(real_of(self), close, f);
}

static void release(void *self, struct sc_prefetch *p) {
    SC_CALL_REMOTE(real_of(self), release, p);
}

static struct sc_error *locate_blocks(void *self, struct sc_arena *a, const struct sc_file_info *file,
                                      struct sc_block_hosts **ret, size_t *ret_n) {
    struct sc_file_info source = *file;
    struct call c = {0};
    struct sc_error *e = NULL;
    *ret = NULL;
    *ret_n = 0;
    if (!sc_trial_is_foreign(file->path) && !(e = begin(self, file->path, true, &c)))
        e = source_of(self, &c.place, &source);
    const bool is_original = !e && source.path.p == file->path.p;
    return end(&c, is_original ? SC_CALL_REMOTE(real_of(self), locate, a, file, ret, ret_n) : e);
}

/* ---- writing ---- */

/* An upload goes to an object store as it is. Elsewhere it is a file at its staged name, until that is moved. */
static struct sc_error *create_at(struct sc_trial_view *v, struct call *c, struct sc_str staged, struct sc_sink *s) {
    struct sc_trial_place waiting;
    if (!staged.n)
        return sc_trial_create_at(v, c->place.upper, &s->upper);
    SC_TRY(sc_trial_locate(&c->mem, v, staged, false, &waiting));
    if (keeps_uploads(v))
        return SC_CALL_REMOTE(v->own, create_upload, c->place.upper, waiting.upper, &s->upper);
    memcpy(s->staged, staged.p, staged.n);
    return sc_trial_create_at(v, waiting.upper, &s->upper);
}

static struct sc_error *create_upload(void *self, struct sc_str path, struct sc_str staged, struct sc_sink **ret) {
    struct sc_sink *s = calloc(1, sizeof *s + staged.n + 1);
    struct call c;
    SC_TRY_ALLOC(s);
    struct sc_error *e = begin(self, path, false, &c);
    if (e || (e = create_at(self, &c, staged, s)))
        free(s);
    else
        *ret = s;
    return end(&c, e);
}

static struct sc_error *create(void *self, struct sc_str path, struct sc_sink **ret) {
    return create_upload(self, path, SC_STR(""), ret);
}

static struct sc_error *write_sink(void *self, struct sc_sink *s, const void *bytes, size_t n) {
    return SC_CALL(own_of(self), write, s->upper, bytes, n);
}

static struct sc_error *commit(void *self, struct sc_sink *s, enum sc_durable how) {
    struct sc_error *e = SC_CALL(own_of(self), commit, s->upper, how);
    free(s);
    return e;
}

static void abort_sink(void *self, struct sc_sink *s) {
    if (s)
        SC_CALL(own_of(self), abort, s->upper);
    free(s);
}

static struct sc_error *finish_upload(void *self, struct sc_sink *s, struct sc_arena *a, struct sc_str *ret_token) {
    struct sc_error *e = *s->staged ? SC_CALL(own_of(self), commit, s->upper, SC_CONTENTS)
                                    : SC_CALL_REMOTE(own_of(self), finish_upload, s->upper, a, ret_token);
    if (!e && *s->staged && !(*ret_token = sc_arena_str(a, sc_str_c(s->staged))).p)
        e = sc_error_no_memory();
    free(s);
    return e;
}

static struct sc_error *complete_at(struct sc_trial_view *v, struct call *c, struct sc_str token) {
    struct sc_trial_place waiting;
    struct sc_file_info file = {0};
    if (keeps_uploads(v))
        return SC_CALL_REMOTE(v->own, complete_upload, c->place.upper, token);
    if (sc_uri_root(token).n && !sc_trial_is_foreign(token)) { /* else it is from the journal of a real writer */
        SC_TRY(sc_trial_locate(&c->mem, v, token, false, &waiting));
        SC_TRY(sc_trial_stat_in(v->own, waiting.upper, false, &file));
    }
    return file.path.p ? sc_trial_move_upper(&c->mem, v, &file, c->place.upper)
                       : stat_at(v, &c->place, c->place.path, &file);
}

static struct sc_error *complete_upload(void *self, struct sc_str path, struct sc_str token) {
    struct call c;
    struct sc_error *e = begin(self, path, false, &c);
    return end(&c, e ? e : complete_at(self, &c, token));
}

static struct sc_error *abort_upload(void *self, struct sc_str staged) {
    struct call c;
    if (!keeps_uploads(self))
        return NULL;
    struct sc_error *e = begin(self, staged, false, &c);
    return end(&c, e ? e : sc_ignore_not_found(SC_CALL_REMOTE(own_of(self), abort_upload, c.place.upper)));
}

static struct sc_error *put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    struct call c;
    struct sc_error *e = begin(self, path, false, &c);
    return end(&c, e ? e : sc_trial_put_if_absent(self, &c.place, content, ret_created));
}

static struct sc_error *check_put_if_absent(void *self, struct sc_str directory) {
    const struct sc_trial_view *v = self;
    const struct sc_str own = sc_str_c(v->trial->directory);
    (void)directory;
    return sc_storage_is_remote(v->own, own) ? SC_CALL_REMOTE(v->own, check_put_if_absent, own) : NULL;
}

/* ---- names ---- */

typedef struct sc_error *change_fn(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p);

static struct sc_error *change(void *self, struct sc_str path, bool follows_link, change_fn *fn) {
    struct call c;
    struct sc_error *e = begin(self, path, follows_link, &c);
    return end(&c, e ? e : fn(&c.mem, self, &c.place));
}

static struct sc_error *make_dir(void *self, struct sc_str path) {
    return change(self, path, true, sc_trial_make_dir);
}

static struct sc_error *mark_directory(void *self, struct sc_str path) {
    return change(self, path, true, sc_trial_mark_directory);
}

static struct sc_error *remove_tree(void *self, struct sc_str path) {
    return change(self, path, false, sc_trial_remove);
}

static struct sc_error *remove_empty(void *self, struct sc_str path) {
    return change(self, path, false, sc_trial_remove_empty);
}

static struct sc_error *sync_at(struct sc_arena *a, struct sc_trial_view *v, const struct sc_trial_place *p) {
    (void)a;
    return sc_ignore_not_found(SC_CALL(v->own, sync, p->upper));
}

static struct sc_error *sync_directory(void *self, struct sc_str path) {
    const struct sc_trial_view *v = self;
    return sc_storage_is_remote(v->own, sc_str_c(v->trial->directory)) ? NULL : change(self, path, true, sync_at);
}

static struct sc_error *remove_files(void *self, const struct sc_str *paths, size_t n) {
    struct call c = {0};
    SC_TRY(sc_trial_refresh(self));
    return end(&c, sc_trial_remove_files(&c.mem, self, paths, n));
}

/* What the real storage cannot move, a trial must not move either. */
static struct sc_error *move_as(void *self, struct sc_str from, struct sc_str to, bool replaces) {
    const enum sc_storage_kind kind = sc_storage_kind(real_of(self), from);
    struct sc_trial_place target;
    struct call c;
    if (kind == SC_STORAGE_OBJECTS || kind != sc_storage_kind(real_of(self), to) ||
        (kind != SC_STORAGE_LOCAL && !sc_str_eq(sc_uri_root(from), sc_uri_root(to))))
        return sc_stores_cannot_move();
    struct sc_error *e = begin(self, from, false, &c);
    e = e ? e : sc_trial_locate(&c.mem, self, to, false, &target);
    return end(&c, e ? e : sc_trial_move(&c.mem, self, &c.place, &target, replaces));
}

static struct sc_error *move(void *self, struct sc_str from, struct sc_str to) {
    return move_as(self, from, to, true);
}

static struct sc_error *move_new(void *self, struct sc_str from, struct sc_str to) {
    return move_as(self, from, to, false);
}

/* ---- locks: the trial's processes exclude each other, and never a real writer ---- */

static struct sc_error *check_locked(struct sc_trial_view *v, const struct sc_trial_place *p, unsigned flags) {
    const bool is_file = flags & SC_LOCK_FILE;
    struct sc_file_info found;
    struct sc_sink *sink;
    if (p->kind != SC_STORAGE_LOCAL && (!(flags & SC_LOCK_EXCLUSIVE) || (p->kind == SC_STORAGE_OBJECTS && !is_file)))
        return NULL;
    SC_TRY(sc_trial_stat(v, p, false, &found));
    if (found.path.p || !(flags & SC_LOCK_CREATE))
        return found.path.p && found.is_dir != is_file ? NULL : sc_trial_not_found(p->path);
    SC_TRY(sc_trial_create_at(v, p->upper, &sink));
    return SC_CALL(v->own, commit, sink, SC_VOLATILE);
}

static struct sc_error *lock_at(struct sc_trial_view *v, struct call *c, unsigned flags, struct sc_lock **ret) {
    const XXH128_hash_t hash = XXH3_128bits(c->place.key.p, c->place.key.n);
    const char *file =
        sc_arena_printf(&c->mem, "%s/locks/%016" PRIx64 "%016" PRIx64, v->trial->directory, hash.high64, hash.low64);
    struct sc_lock *upper = NULL;
    SC_TRY_ALLOC(file);
    SC_TRY(check_locked(v, &c->place, flags));
    SC_TRY(SC_CALL(v->own, try_lock, sc_str_c(file), flags | SC_LOCK_FILE | SC_LOCK_CREATE, &upper));
    if (!upper)
        return NULL;
    *ret = calloc(1, sizeof **ret + strlen(file) + 1);
    if (*ret && flags & SC_LOCK_EXCLUSIVE)
        memcpy((*ret)->file, file, strlen(file));
    if (*ret && (flags & SC_LOCK_EXCLUSIVE || c->place.kind == SC_STORAGE_LOCAL))
        (*ret)->upper = upper;
    else
        SC_CALL(v->own, unlock, upper);
    return *ret ? NULL : sc_error_no_memory();
}

static struct sc_error *try_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    struct call c;
    *ret = NULL;
    if (sc_trial_is_foreign(path) && !(flags & (SC_LOCK_EXCLUSIVE | SC_LOCK_CREATE)))
        return (*ret = calloc(1, sizeof **ret + 1)) ? NULL : sc_error_no_memory();
    struct sc_error *e = begin(self, path, true, &c);
    return end(&c, e ? e : lock_at(self, &c, flags, ret));
}

static void unlock(void *self, struct sc_lock *lock) {
    if (!lock)
        return;
    if (*lock->file && !sc_storage_is_remote(own_of(self), sc_str_c(lock->file))) /* a waiter sees that, and retries */
        sc_error_free(SC_CALL(own_of(self), remove, sc_str_c(lock->file)));
    SC_CALL(own_of(self), unlock, lock->upper);
    free(lock);
}

static struct sc_error *check_lock(void *self, const struct sc_lock *lock) {
    return lock ? SC_CALL_REMOTE(own_of(self), check_lock, lock->upper) : NULL;
}

/* ---- views ---- */

static struct sc_error *bind_view(void *self, struct sc_arena *a, const struct sc_setting *settings, size_t n,
                                  const struct sc_cancel *cancel, const struct sc_storage **ret) {
    return SC_CALL_REMOTE(real_of(self), bind, a, settings, n, cancel, ret);
}

static const struct sc_storage *root_of(void *self) {
    return real_of(self)->remote->root(real_of(self)->self);
}

static struct sc_error *settings_of(void *self, struct sc_arena *a, bool delegates, struct sc_setting **ret,
                                    size_t *ret_n) {
    return SC_CALL_REMOTE(real_of(self), settings, a, delegates, ret, ret_n);
}

static struct sc_error *qualify(void *self, struct sc_arena *a, struct sc_str *path) {
    return SC_CALL_REMOTE(real_of(self), qualify, a, path);
}

static void submit(void *self, struct sc_io_job *job) {
    SC_CALL_REMOTE(real_of(self), submit, job);
}

static void join(void *self, struct sc_io_job *job) {
    SC_CALL_REMOTE(real_of(self), join, job);
}

/* Neither table takes a function from the storage below, so a new operation cannot reach the originals by default. */
static const struct sc_remote_ops remote_ops = {
    .kind = sc_stores_kind,
    .bind = bind_view,
    .root = root_of,
    .settings = settings_of,
    .qualify = qualify,
    .stat = stat_path,
    .find = find,
    .locate = locate_blocks,
    .open_listed = open_listed,
    .prefetch = prefetch,
    .release = release,
    .create_upload = create_upload,
    .finish_upload = finish_upload,
    .complete_upload = complete_upload,
    .abort_upload = abort_upload,
    .remove_files = remove_files,
    .mark_directory = mark_directory,
    .move_new = move_new,
    .check_put_if_absent = check_put_if_absent,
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
    .put_if_absent = put_if_absent,
    .remote = &remote_ops,
};

const struct sc_storage *sc_trial_operations(void) {
    return &storage_ops;
}
