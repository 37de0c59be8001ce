#include "commit.h"

#include "base/map.h"
#include "base/uuid.h"
#include "marks.h"
#include "net/store/store.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/common/storage/upload.h"
#include "uploads.h"

#define BEGIN_ATTEMPTS 8

/* Under the directory's lock, so that no sweep sees the staging directory before it has an owner. */
static struct sc_error *create_staging(struct sc_commit *c, struct sc_str owner) {
    const struct sc_storage *s = c->locker.storage;
    /* A sweep that knows the only subdirectory need not read the names of all files. */
    const struct sc_str known = c->is_staged ? sc_path_base(c->folder) : SC_STR(SC_DELTA_LOG_DIRECTORY);
    SC_TRY(s->make_dir(s->self, c->path));
    SC_TRY(sc_directory_lock_to_commit(&c->locker, c->path, c->recovery, known, &c->directory));
    struct sc_error *e = c->uploads ? NULL : s->make_dir(s->self, c->folder);
    c->is_staged = true;
    if (!e)
        e = sc_lock_acquire(&c->locker, owner, SC_LOCK_FILE | SC_LOCK_CREATE | SC_LOCK_EXCLUSIVE, &c->owner);
    s->unlock(s->self, c->directory);
    c->directory = NULL;
    return e;
}

static struct sc_error *set_up(struct sc_arena *a, const struct sc_locker *l, struct sc_str path, enum sc_durable durable,
                               enum sc_recovery recovery, struct sc_commit *ret) {
    *ret = (struct sc_commit){.a = a, .storage = l->storage, .path = path, .durable = durable, .locker = *l, .recovery = recovery};
    ret->uploads = sc_storage_kind(l->storage, path) == SC_STORAGE_OBJECTS;
    const struct sc_setting finishes = {SC_STR(SC_STORE_FINISHES), SC_STR("true")};
    if (sc_storage_is_remote(l->storage, path)) /* a cancelled statement must still finish its commit, or clean up */
        SC_TRY(l->storage->remote->bind(l->storage->self, a, &finishes, 1, l->cancel, &ret->storage));
    SC_TRY(sc_uuid_new(ret->id));
    ret->folder = sc_path_join(a, path, sc_str_c(SC_F(SC_STAGING_PREFIX "%s", ret->id)));
    SC_TRY_ALLOC(ret->folder.p);
    ret->journal.id = sc_str_sub(ret->folder, ret->folder.n - strlen(ret->id), ret->folder.n);
    return NULL;
}

struct sc_error *sc_commit_begin_direct(struct sc_arena *a, const struct sc_locker *l, struct sc_str path, enum sc_durable durable,
                                        enum sc_recovery recovery, struct sc_commit *ret) {
    SC_TRY(set_up(a, l, path, durable, recovery, ret));
    ret->is_direct = true;
    return NULL;
}

struct sc_error *sc_commit_begin(struct sc_arena *a, const struct sc_locker *l, struct sc_str path, enum sc_durable durable,
                                 enum sc_recovery recovery, struct sc_commit *ret) {
    SC_TRY(set_up(a, l, path, durable, recovery, ret));
    struct sc_str owner = sc_path_join(a, ret->folder, SC_STR(SC_STAGING_OWNER));
    SC_TRY_ALLOC(owner.p);
    for (int attempt = 1;; attempt++) { /* others may remove the directories while they are empty */
        struct sc_error *e = create_staging(ret, owner);
        if (!e || e->cls != SC_E_PATH_NOT_FOUND || attempt == BEGIN_ATTEMPTS)
            return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_commit_forgo_leases(struct sc_commit *c) {
    const struct sc_storage *s = c->locker.storage;
    const struct sc_str owner = sc_path_join(c->a, c->folder, SC_STR(SC_STAGING_OWNER));
    struct sc_sink *sink;
    SC_TRY_ALLOC(owner.p);
    SC_TRY(s->create(s->self, owner, &sink));
    c->is_staged = true;
    return s->commit(s->self, sink, c->durable);
}

struct sc_error *sc_commit_create_file(struct sc_arena *a, const struct sc_commit *c, struct sc_commit_file *f,
                                       struct sc_str directory, const char *suffix, struct sc_sink **ret) {
    const struct sc_storage *s = c->locker.storage;
    const struct sc_upload_name name = {directory, c->folder, f->name, .order = f->order, .bucket = SC_STR(""),
                                        .is_partitioned = f->partition.n > 0, .suffix = sc_str_c(suffix)};
    struct sc_str staged = sc_path_join(a, c->folder, f->name);
    SC_TRY_ALLOC(staged.p);
    return c->uploads ? sc_upload_create(a, s, &name, &f->path, ret) : s->create(s->self, staged, ret);
}

struct sc_error *sc_commit_finish_file(struct sc_arena *a, const struct sc_commit *c, struct sc_commit_file *f, struct sc_sink *sink) {
    const struct sc_storage *s = c->storage;
    return c->uploads ? s->remote->finish_upload(s->self, sink, a, &f->upload) : s->commit(s->self, sink, c->durable);
}

struct sc_error *sc_commit_add_file(struct sc_commit *c, struct sc_commit_file *f, struct sc_sink *sink) {
    SC_TRY(sc_commit_finish_file(c->a, c, f, sink));
    SC_TRY_ALLOC(sc_vec_push(c->a, &c->files, *f));
    return NULL;
}

struct sc_error *sc_commit_lock(struct sc_commit *c) {
    return sc_directory_lock_to_commit(&c->locker, c->path, c->recovery, sc_path_base(c->folder), &c->directory);
}

/* The journal goes first and durably, since replaying it after a later commit would undo that one; the owner goes last,
 * so that whatever a crash leaves is recognized as abandoned. */
static struct sc_error *remove_staging(struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    struct sc_file_info *v = NULL;
    size_t n = 0;
    if (c->journaled) {
        struct sc_error *e = c->uploads ? s->remote->remove_files(s->self, c->evidence, 1) : s->remove(s->self, c->evidence[0]);
        if (e)
            sc_warn(c->locker.warner, "The write is complete, but its journal " SC_STR_FMT " could not be deleted. "
                    "The next write or REFRESH of that directory deletes it.", SC_STR_ARG(c->evidence[0]));
        if (e && c->uploads && c->journal.omits_stamp) { /* by the stamp, readers know that the journal is applied */
            c->journal.omits_stamp = false;
            sc_error_free(sc_marks_write(c->a, s, c->path, &c->journal));
        }
        SC_TRY(e);
        SC_TRY(s->sync(s->self, c->folder));
    }
    if (c->uploads)
        SC_TRY(sc_uploads_abort(c->a, s, c->folder, c->files.v, c->applied ? c->files.n : 0));
    else
        SC_TRY(sc_list_if_exists(c->a, s, c->folder, &v, &n));
    struct sc_str *left = SC_NEW_N(c->a, struct sc_str, n);
    size_t n_left = 0;
    SC_TRY_ALLOC(left || !n ? c : NULL);
    for (size_t i = 0; i < n; i++)
        if (!sc_str_eqc(sc_path_base(v[i].path), SC_STAGING_OWNER))
            left[n_left++] = v[i].path;
    SC_TRY(sc_storage_for_each_path(s, left, n_left, s->remove));
    s->unlock(s->self, c->owner); /* NFS cannot remove a directory with an open file */
    c->owner = NULL;
    return s->remove(s->self, c->folder);
}

void sc_commit_end(struct sc_commit *c) {
    if (c->is_staged && (c->applied || !c->journaled))
        sc_error_free(remove_staging(c)); /* the rows are in place, and the next writer removes what stays */
    c->storage->unlock(c->storage->self, c->owner);
    c->storage->unlock(c->storage->self, c->directory);
    c->owner = c->directory = NULL;
}

/* ---- what is to be done ---- */

static int by_order(const void *p, const void *q) {
    const struct sc_commit_file *x = p, *y = q;
    if (x->order != y->order) return x->order < y->order ? -1 : 1;
    return sc_str_cmp(x->partition, y->partition);
}

/* A directory that takes no files must stop the write before the commit point, not after it. */
static struct sc_error *check_writable(struct sc_arena *a, void *arg, size_t i) {
    const struct sc_commit *c = arg;
    const struct sc_storage *s = c->storage;
    const struct sc_str location = c->journal.directories.v[i];
    struct sc_str directory = sc_path_join(a, c->path, location);
    struct sc_str probe = directory.p ? sc_path_join(a, directory, SC_STR("_probe")) : directory;
    struct sc_sink *sink = NULL;
    SC_TRY_ALLOC(probe.p);
    if ((sc_storage_is_remote(s, directory) || sc_storage_is_remote(s, c->path)) && !sc_str_eq(sc_uri_root(directory), sc_uri_root(c->path)))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "writing a partition that is not on the file system of its table"});
    if (sc_path_is_absolute(location))
        SC_TRY(s->make_dir(s->self, directory));
    SC_TRY(sc_ignore_not_found(s->create(s->self, probe, &sink)));
    s->abort(s->self, sink);
    return NULL;
}

/* With those above it in the table, whose new entries need a sync too. */
static struct sc_error *add_directory(struct sc_commit *c, struct sc_map *seen, struct sc_str location) {
    for (; location.n && !sc_map_get(seen, location); location = sc_path_parent(location)) {
        SC_TRY_ALLOC(sc_map_put(c->a, seen, location, c) ? c : NULL);
        SC_TRY_ALLOC(sc_vec_push(c->a, &c->journal.directories, location));
        if (sc_path_is_absolute(location))
            break;
    }
    return NULL;
}

static struct sc_error *check_staged(struct sc_commit *c) {
    struct sc_map staged = {0};
    struct sc_file_info *v;
    size_t n;
    SC_TRY(sc_list_if_exists(c->a, c->storage, c->folder, &v, &n));
    for (size_t i = 0; i < n; i++)
        SC_TRY_ALLOC(sc_map_put(c->a, &staged, sc_path_base(v[i].path), c) ? c : NULL);
    bool complete = n > 0;
    for (size_t i = 0; i < c->files.n; i++)
        complete = complete && sc_map_get(&staged, c->files.v[i].name);
    if (complete)
        return NULL;
    return SC_ERR(WRITE_CONFLICT, {"table", SC_F(SC_STR_FMT, SC_STR_ARG(c->path))},
                  {"reason", "its staged files were removed, or its executors do not share this directory"});
}

/* Each directory's files are numbered from 0, because programs look for part-00000. The end of the UUID keeps the names
 * of one commit distinct even so: two locations may be the same directory. NULL: out of memory. */
static const char *file_name(struct sc_commit *c, size_t i, struct sc_str location, const char *suffix, struct sc_map *counts) {
    const struct sc_commit_file *f = &c->files.v[i];
    const struct sc_str directory = location.n ? location : c->path;
    size_t *count = sc_map_get(counts, directory);
    if (!count && (!(count = SC_NEW(c->a, size_t)) || !sc_map_put(c->a, counts, directory, count)))
        return NULL;
    const size_t number = (*count)++;
    const int kept = (int)strlen(c->id) - 8;
    const uint32_t end = (uint32_t)(strtoul(c->id + kept, NULL, 16) + i - number);
    return sc_arena_printf(c->a, "part-%05zu-%.*s%08" PRIx32 SC_STR_FMT "%sc000%s", number, kept, c->id, end, SC_STR_ARG(f->bucket),
                           f->partition.n || f->bucket.n ? "." : "-", f->suffix ? f->suffix : suffix);
}

static struct sc_error *plan_renames(struct sc_commit *c, const char *suffix) {
    struct sc_map seen = {0}, counts = {0};
    SC_TRY(check_staged(c));
    if (c->files.n) qsort(c->files.v, c->files.n, sizeof *c->files.v, by_order);
    for (size_t i = 0; i < c->removals.n; i++) {
        struct sc_str path = c->removals.v[i];
        sc_path_is_within(path, c->path, &path);
        SC_TRY_ALLOC(sc_vec_push(c->a, &c->journal.removals, path));
    }
    for (size_t i = 0; i < c->directories.n; i++)
        SC_TRY(add_directory(c, &seen, c->directories.v[i]));
    for (size_t i = 0; i < c->files.n; i++) {
        const struct sc_commit_file *f = &c->files.v[i];
        struct sc_str location = f->location.n ? f->location : f->partition;
        const char *name = f->final_name ? f->final_name : file_name(c, i, location, suffix, &counts);
        SC_TRY_ALLOC(name);
        struct sc_journal_move move = {sc_path_join(c->a, sc_path_base(c->folder), f->name),
                                       location.n ? sc_path_join(c->a, location, sc_str_c(name)) : sc_str_c(name)};
        if (!move.from.p || !move.to.p || !sc_vec_push(c->a, &c->journal.moves, move))
            return sc_error_no_memory();
        SC_TRY(add_directory(c, &seen, location));
    }
    return sc_storage_for_each(c->a, c->storage, c->path, c->journal.directories.n, check_writable, c);
}

struct sc_error *sc_commit_plan(struct sc_commit *c, const char *suffix) {
    c->journal.omits_success = c->omits_success;
    SC_TRY(c->uploads ? sc_uploads_plan(c) : plan_renames(c, suffix));
    c->evidence[0] = sc_path_join(c->a, c->folder, SC_STR(SC_STAGING_JOURNAL));
    c->evidence[1] = c->files.n ? sc_path_join(c->a, c->path, c->journal.moves.v[0].to) : c->evidence[0];
    return c->evidence[0].p && c->evidence[1].p ? NULL : sc_error_no_memory();
}

/* ---- doing it ---- */

/* Durably, or it could return after a crash, when the staged files are gone. */
static bool withdraws_journal(struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    struct sc_error *e = s->remove(s->self, c->evidence[0]);
    if (!e)
        e = s->sync(s->self, c->folder);
    sc_error_free(e);
    return !e;
}

/* A journal can only name uploads. The directory's lock is held, as create_staging has it. */
static struct sc_error *stage_contents(struct sc_commit *c) {
    const struct sc_str owner = sc_path_join(c->a, c->folder, SC_STR(SC_STAGING_OWNER));
    SC_TRY_ALLOC(owner.p);
    c->is_direct = false;
    c->is_staged = true;
    SC_TRY(sc_lock_acquire(&c->locker, owner, SC_LOCK_FILE | SC_LOCK_CREATE | SC_LOCK_EXCLUSIVE, &c->owner));
    SC_TRY(sc_uploads_stage(c));
    return sc_lock_check(c->storage, c->directory);
}

struct sc_error *sc_commit_decide(struct sc_commit *c, bool always) {
    const struct sc_storage *s = c->storage;
    SC_TRY(sc_lock_check(s, c->owner));
    SC_TRY(sc_lock_check(s, c->directory));
    if (c->durable == SC_VOLATILE || (!always && c->journal.removals.n + c->journal.moves.n <= 1))
        return NULL;
    if (c->is_direct)
        SC_TRY(stage_contents(c));
    struct sc_error *e = s->sync(s->self, c->path); /* the staging directory itself */
    if (!e && c->files.n && !c->uploads) /* a journal that survived without the staged names would commit only a part */
        e = s->sync(s->self, c->folder);
    SC_TRY(e);
    e = sc_journal_write(s, c->evidence[0], &c->journal);
    c->outcome = !e ? SC_COMMITTED : withdraws_journal(c) ? SC_NOT_COMMITTED : SC_COMMIT_UNKNOWN;
    c->journaled = c->outcome != SC_NOT_COMMITTED;
    return c->outcome == SC_COMMIT_UNKNOWN ? sc_commit_unknown(SC_F(SC_STR_FMT, SC_STR_ARG(c->path)), e) : e;
}

/* After a failure without a journal: nothing rather than a part. What was removed cannot come back. */
static enum sc_commit_outcome undo(struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    bool is_undone = true;
    if (c->uploads) {
        struct sc_error *e = sc_uploads_remove_added(c->a, s, c->path, &c->journal);
        is_undone = !e;
        sc_error_free(e);
    }
    for (size_t i = 0; i < c->journal.moves.n && !c->uploads; i++) {
        struct sc_str path = sc_path_join(c->a, c->path, c->journal.moves.v[i].to);
        struct sc_error *e = path.p ? s->remove(s->self, path) : sc_error_no_memory();
        is_undone &= !e;
        sc_error_free(e);
    }
    struct sc_error *unread = is_undone && c->removals.n ? sc_path_exists(s, c->removals.v[0], &is_undone) : NULL; /* it goes first */
    sc_error_free(unread);
    return is_undone && !unread ? SC_NOT_COMMITTED : SC_COMMIT_UNKNOWN;
}

/* Unlike an upload, a PUT cannot be aborted, so one without an answer may still arrive after its file has been deleted. */
static struct sc_error *apply_directly(struct sc_commit *c) {
    struct sc_error *e = sc_uploads_put(c);
    const bool may_arrive = e && e->cls != SC_E_STORAGE_DENIED && !c->is_logged;
    if (!e && !c->is_logged)
        e = sc_marks_write(c->a, c->storage, c->path, &c->journal);
    c->applied = !e;
    c->outcome = e ? undo(c) : SC_COMMITTED;
    if (!may_arrive)
        return e;
    c->outcome = SC_COMMIT_UNKNOWN;
    return sc_commit_unknown(SC_F(SC_STR_FMT, SC_STR_ARG(c->path)), e);
}

struct sc_error *sc_commit_apply(struct sc_commit *c) {
    if (c->is_direct)
        return apply_directly(c);
    struct sc_error *e = sc_journal_apply(c->a, c->storage, c->path, &c->journal, c->durable != SC_VOLATILE, false);
    c->applied = !e;
    c->outcome = SC_COMMITTED;
    if (!e)
        return NULL;
    if (c->uploads && e->cls == SC_E_WRITE_CONFLICT) { /* rolled back */
        struct sc_error *kept = c->journaled ? c->storage->remote->remove_files(c->storage->self, c->evidence, 1) : NULL;
        c->journaled = kept != NULL;
        c->outcome = SC_NOT_COMMITTED;
        sc_error_free(kept);
        return e;
    }
    if (c->journaled && c->rolls_back) { /* unless another writer may be completing it */
        struct sc_error *kept = sc_lock_check(c->storage, c->directory);
        kept = kept ? kept : c->storage->remove(c->storage->self, c->evidence[0]);
        c->journaled = kept != NULL;
        sc_error_free(kept);
    }
    if (c->journaled)
        return sc_commit_incomplete(SC_F(SC_STR_FMT, SC_STR_ARG(c->path)), "correct the cause, and the next statement on it completes the write", e);
    c->outcome = undo(c);
    return e;
}
