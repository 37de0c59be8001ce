#include "directory.h"

#include <time.h>

#include "journal.h"
#include "roles/common/storage/path.h"

/* Release 0.1.0 has no owner file, so only age tells that its writer is gone. */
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
    struct sc_error *e = sc_journal_apply(&x->mem, x->locker->storage, x->path, &j, true, true);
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

static struct sc_error *sweep_one(struct sweep *x, const struct sc_file_info *staging) {
    const struct sc_storage *s = x->locker->storage;
    struct sc_str owner, journal;
    bool has_owner, committed, known = false;
    SC_TRY(has_file(x, staging, SC_STAGING_OWNER, &owner, &has_owner));
    bool held = has_owner && is_held(s, owner, &known);
    if (held && known)
        return NULL;
    SC_TRY(has_file(x, staging, SC_STAGING_JOURNAL, &journal, &committed));
    if (committed && x->how != SC_RECOVER_DISCARDED)
        SC_TRY(complete(x, journal));
    if (committed) { /* durably, since replaying it after a later commit would undo that one */
        SC_TRY(s->remove(s->self, journal));
        SC_TRY(s->sync(s->self, staging->path));
    }
    bool dead = committed || known || time(NULL) - staging->mtime_us / 1000000 > OWNERLESS_MAX_AGE_S;
    /* Readers never see these files, so being unable to remove them, as when they are another user's, harms nobody. */
    sc_error_free(dead ? s->remove(s->self, staging->path) : s->remove_empty(s->self, staging->path));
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
        e = sc_list_dirs_if_exists(&x.mem, l->storage, path, own, &v, &n);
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

static struct sc_error *find_journal(const struct sc_locker *l, struct sc_str path, bool *ret) {
    struct sweep x = {.locker = l};
    struct sc_file_info *v;
    struct sc_str journal;
    size_t n;
    struct sc_error *e = sc_list_dirs_if_exists(&x.mem, l->storage, path, SC_STR(""), &v, &n);
    *ret = false;
    for (size_t i = 0; !e && i < n && !*ret; i++) /* another user's staging directory may be unreadable */
        if (sc_directory_is_staging(&v[i]))
            sc_error_free(has_file(&x, &v[i], SC_STAGING_JOURNAL, &journal, ret));
    sc_arena_free(&x.mem);
    return e;
}

struct sc_error *sc_directory_lock_to_read(const struct sc_locker *l, struct sc_str path, enum sc_recovery how,
                                           struct sc_lock **ret) {
    bool interrupted = false;
    *ret = NULL;
    struct sc_error *e = sc_lock_acquire(l, path, 0, ret);
    if (e)
        return sc_ignore_not_found(e);
    e = find_journal(l, path, &interrupted);
    if (!e && !interrupted)
        return NULL;
    l->storage->unlock(l->storage->self, *ret);
    *ret = NULL;
    SC_TRY(e);
    if (how == SC_RECOVER_NEVER)
        return incomplete(path, "complete it with REFRESH 'path'");
    return sc_directory_lock_to_write(l, path, how, ret);
}
