#include "directory.h"

#include <errno.h>
#include <time.h>

#include "base/map.h"
#include "base/remote.h"
#include "journal.h"
#include "marks.h"
#include "roles/common/storage/path.h"
#include "uploads.h"

/* Where the owner file cannot be locked, as on a file system without locks, only age tells that a writer is gone. */
#define OWNERLESS_MAX_AGE_S (7 * 24 * 3600)

bool sc_directory_is_staging(const struct sc_file_info *entry) {
    return entry->is_dir && sc_str_starts(sc_path_base(entry->path), SC_STR(SC_STAGING_PREFIX)) &&
           sc_path_base(entry->path).n == strlen(SC_STAGING_PREFIX) + 36;
}

struct sweep {
    struct sc_arena mem;
    const struct sc_locker *locker;
    struct sc_str path;
    enum sc_recovery how;
};

static struct sc_error *incomplete(struct sc_str path, const char *remedy) {
    return SC_ERR(INCOMPLETE_COMMIT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"remedy", remedy});
}

/* Has at least the staging directories other than `own`. */
static struct sc_error *list_staging(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                     struct sc_str own, struct sc_file_info **ret, size_t *ret_n) {
    struct sc_listing found;
    if (!sc_storage_is_remote(s, path))
        return sc_list_dirs_if_exists(a, s, path, own, ret, ret_n);
    SC_TRY(s->remote->find(s->self, a, path, &(struct sc_find){SC_STR(SC_STAGING_PREFIX)}, &found));
    *ret = found.v;
    *ret_n = 0;
    for (size_t i = 0; i < found.n; i++)
        if (!sc_str_eq(sc_path_base(found.v[i].path), own))
            found.v[(*ret_n)++] = found.v[i];
    return NULL;
}

static struct sc_error *has_file(struct sweep *x, const struct sc_file_info *staging, const char *name,
                                 struct sc_str *ret_path, bool *ret) {
    *ret_path = sc_path_join(&x->mem, staging->path, sc_str_c(name));
    SC_TRY_ALLOC(ret_path->p);
    return sc_path_exists(x->locker->storage, *ret_path, ret);
}

static struct sc_error *complete(struct sweep *x, struct sc_str journal) {
    struct sc_journal j;
    SC_TRY(sc_journal_read(&x->mem, x->locker->storage, journal, &j));
    if (x->how != SC_RECOVER_ANYWHERE && sc_journal_leaves_table(&j))
        return incomplete(x->path, "it involves partitions outside this directory, so query its table to complete it");
    const struct sc_storage *s = x->locker->storage;
    struct sc_error *e = s->sync(s->self, sc_path_parent(journal)); /* its writer may have died before doing so */
    if (!e)
        e = sc_journal_apply(&x->mem, s, x->path, &j, true, true);
    if (e && j.has_uploads && e->cls == SC_E_WRITE_CONFLICT) { /* rolled back */
        sc_error_free(e);
        return NULL;
    }
    return e ? sc_error_because(
                   incomplete(x->path, "correct the cause, and the next statement on it completes the write"), e)
             : NULL;
}

/* A lock that cannot be examined counts as held. */
static bool is_held(const struct sc_storage *s, struct sc_str owner, bool *ret_known) {
    struct sc_lock *lock = NULL;
    struct sc_error *e = s->try_lock(s->self, owner, SC_LOCK_FILE, &lock);
    bool held = !lock;
    *ret_known = !e;
    sc_error_free(e);
    s->unlock(s->self, lock);
    return held;
}

/* The one file that a writer creates outside its staging directory. Nobody writes it while this one holds the lock. */
static struct sc_error *remove_unfinished_marker(struct sweep *x) {
    const struct sc_storage *s = x->locker->storage;
    struct sc_file_info *v;
    size_t n;
    SC_TRY(sc_list_if_exists(&x->mem, s, x->path, &v, &n));
    for (size_t i = 0; i < n; i++)
        if (sc_str_starts(sc_path_base(v[i].path), SC_STR("." SC_SUCCESS_FILE ".")) &&
            sc_str_ends(v[i].path, SC_STR(".tmp")))
            SC_TRY(s->remove(s->self, v[i].path));
    return NULL;
}

static struct sc_error *sweep_one(struct sweep *x, const struct sc_file_info *staging) {
    const struct sc_storage *s = x->locker->storage;
    struct sc_str owner, journal;
    bool has_owner, committed, known = false;
    SC_TRY(has_file(x, staging, SC_STAGING_OWNER, &owner, &has_owner));
    bool held = has_owner && is_held(s, owner, &known);
    /* A remote journal is a dead writer's whatever its owner's lease says, since this one holds the directory's. */
    if (held && known && !sc_storage_is_remote(s, staging->path))
        return NULL;
    SC_TRY(has_file(x, staging, SC_STAGING_JOURNAL, &journal, &committed));
    if (held && (known || sc_storage_is_remote(s, staging->path)) && !committed)
        return NULL;
    if (committed && x->how != SC_RECOVER_DISCARDED)
        SC_TRY(complete(x, journal));
    if (committed) { /* durably, since replaying it after a later commit would undo that one */
        SC_TRY(s->remove(s->self, journal));
        SC_TRY(s->sync(s->self, staging->path));
    }
    bool dead = committed || known || time(NULL) - staging->mtime_us / 1000000 > OWNERLESS_MAX_AGE_S;
    /* Readers never see these files, so being unable to remove them, as when they are another user's, harms nobody. */
    struct sc_error *e = NULL;
    if (dead && !sc_storage_is_remote(s, staging->path))
        sc_error_free(remove_unfinished_marker(x));
    if (dead && sc_storage_kind(s, staging->path) == SC_STORAGE_OBJECTS)
        e = sc_uploads_abort(&x->mem, s, staging->path, NULL, 0);
    if (!e)
        e = dead ? s->remove(s->self, staging->path) : s->remove_empty(s->self, staging->path);
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_directory_lock_to_write(const struct sc_locker *l, struct sc_str path, enum sc_recovery how,
                                            struct sc_lock **ret) {
    return sc_directory_lock_to_commit(l, path, how, SC_STR(""), ret);
}

struct sc_error *sc_directory_lock_to_commit(const struct sc_locker *l, struct sc_str path, enum sc_recovery how,
                                             struct sc_str own, struct sc_lock **ret) {
    struct sweep x = {.locker = l, .path = path, .how = how};
    struct sc_file_info *v;
    size_t n = 0;
    *ret = NULL;
    struct sc_error *e = sc_ignore_not_found(sc_lock_acquire(l, path, SC_LOCK_EXCLUSIVE, ret));
    if (!e)
        e = list_staging(&x.mem, l->storage, path, own, &v, &n);
    for (size_t i = 0; i < n && !e; i++)
        if (sc_directory_is_staging(&v[i]))
            e = sweep_one(&x, &v[i]);
    sc_arena_free(&x.mem);
    if (e) {
        l->storage->unlock(l->storage->self, *ret);
        *ret = NULL;
    }
    return e;
}

/* Another user's staging directory may be unreadable. After any other error, a half-applied commit may go unnoticed. */
static struct sc_error *ignore_denied(struct sc_error *e) {
    const char *reason = e && e->cls == SC_E_IO ? sc_error_param(e, SC_STR("reason")) : NULL;
    if (e && e->cls != SC_E_STORAGE_DENIED && !(reason && !strcmp(reason, strerror(EACCES))))
        return e;
    sc_error_free(e);
    return NULL;
}

/* `unless_applied`: one that its writer merely failed to delete does not count. */
static struct sc_error *has_journal_in(struct sweep *x, const struct sc_file_info *staging, bool unless_applied,
                                       bool *ret) {
    struct sc_str path;
    struct sc_journal j;
    bool is_applied = false;
    SC_TRY(ignore_denied(has_file(x, staging, SC_STAGING_JOURNAL, &path, ret)));
    if (!*ret || !unless_applied)
        return NULL;
    struct sc_error *e = sc_journal_read(&x->mem, x->locker->storage, path, &j);
    if (!e)
        e = sc_journal_is_applied(&x->mem, x->locker->storage, x->path, &j, &is_applied);
    *ret = !is_applied;
    return sc_ignore_not_found(e);
}

static struct sc_error *find_journal(const struct sc_locker *l, struct sc_str path, bool unless_applied, bool *ret) {
    struct sweep x = {.locker = l, .path = path};
    struct sc_file_info *v;
    size_t n;
    struct sc_error *e = list_staging(&x.mem, l->storage, path, SC_STR(""), &v, &n);
    *ret = false;
    for (size_t i = 0; !e && i < n && !*ret; i++)
        if (sc_directory_is_staging(&v[i]))
            e = has_journal_in(&x, &v[i], unless_applied, ret);
    sc_arena_free(&x.mem);
    return e;
}

/* A remote shared lock keeps no writer out, so a journal may be that of a commit that has begun, or ended, since. */
static bool is_being_written(const struct sc_locker *l, struct sc_str path) {
    struct sc_lock *lock = NULL;
    bool has_journal = true;
    struct sc_error *e = l->storage->try_lock(l->storage->self, path, 0, &lock);
    bool is_locked = !e && !lock;
    l->storage->unlock(l->storage->self, lock);
    if (!e && !is_locked)
        e = find_journal(l, path, false, &has_journal);
    bool is_written = !e && (is_locked || !has_journal);
    sc_error_free(e);
    return is_written;
}

struct sc_error *sc_directory_lock_to_read(const struct sc_locker *l, struct sc_str path, enum sc_recovery how,
                                           struct sc_lock **ret) {
    bool interrupted = false;
    *ret = NULL;
    struct sc_error *e = sc_lock_acquire(l, path, 0, ret);
    if (e)
        return sc_ignore_not_found(e);
    e = find_journal(l, path, false, &interrupted);
    if (!e && !interrupted)
        return NULL;
    if (!e && sc_storage_is_remote(l->storage, path) && is_being_written(l, path))
        return NULL;
    l->storage->unlock(l->storage->self, *ret);
    *ret = NULL;
    SC_TRY(e);
    e = how == SC_RECOVER_NEVER ? incomplete(path, "complete it with REFRESH 'path'")
                                : sc_directory_lock_to_write(l, path, how, ret);
    if (!e || e->cls == SC_E_CANCELLED || !sc_storage_is_remote(l->storage, path))
        return e;
    struct sc_error *unknown = find_journal(l, path, true, &interrupted);
    if (unknown || interrupted) {
        sc_error_free(unknown);
        return e;
    }
    sc_error_free(e);
    return NULL;
}

static struct sc_error *look_at_markers(struct sweep *x, bool unless_applied, bool *ret_has_journal, uint64_t *ret) {
    const struct sc_storage *s = x->locker->storage;
    struct sc_listing markers;
    SC_TRY(s->remote->find(s->self, &x->mem, x->path, &(struct sc_find){SC_STR("_")}, &markers));
    *ret_has_journal = false;
    *ret = 1;
    for (size_t i = 0; i < markers.n && !*ret_has_journal; i++) {
        const struct sc_file_info *entry = &markers.v[i];
        struct sc_str name = sc_path_base(entry->path);
        if (sc_is_mark(entry->path))
            *ret = sc_mix64(*ret ^ sc_hash_bytes(name.p, name.n) ^ entry->version ^ (uint64_t)entry->mtime_us) | 1;
        if (sc_directory_is_staging(entry))
            SC_TRY(has_journal_in(x, entry, unless_applied, ret_has_journal));
    }
    return NULL;
}

struct sc_error *sc_directory_stamp(const struct sc_locker *l, struct sc_str path, enum sc_recovery how,
                                    uint64_t *ret) {
    for (struct sc_lock_wait wait = {0};;) {
        struct sweep x = {.locker = l, .path = path};
        struct sc_lock *lock = NULL;
        bool has_journal = false;
        struct sc_error *e = look_at_markers(&x, wait.attempts > 0, &has_journal, ret);
        sc_arena_free(&x.mem);
        if (e || !has_journal)
            return e;
        SC_TRY(sc_lock_pause(l, &wait, path));
        SC_TRY(sc_directory_lock_to_read(l, path, how, &lock));
        l->storage->unlock(l->storage->self, lock);
    }
}
