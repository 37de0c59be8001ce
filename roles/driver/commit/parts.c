#include "parts.h"

#include <limits.h>

#include "base/remote.h"
#include "commit.h"
#include "net/store/store.h"
#include "net/store/trial/trial.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

struct sc_part_files {
    struct sc_commit commit;
    struct sc_storage unsynced;
    struct sc_file_modes modes; /* for the directory and the files, which the program and its tasks create */
};

static struct sc_error *skip_sync(void *self, struct sc_str path) {
    (void)self;
    (void)path;
    return NULL;
}

static struct sc_error *commit_unsynced(void *self, struct sc_sink *sink, enum sc_durable how) {
    (void)how;
    return sc_storage_local()->commit(self, sink, SC_VOLATILE);
}

static struct sc_error *already_exists(struct sc_str path) {
    return SC_ERR(PATH_EXISTS, {"outputPath", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
}

/* An abort removes a local directory with all that is in it. */
static struct sc_error *check_empty(struct sc_arena *a, const struct sc_storage *s, struct sc_str path) {
    struct sc_file_info *entries;
    size_t n;
    SC_TRY(sc_list_if_exists(a, s, path, &entries, &n));
    return n ? already_exists(path) : NULL;
}

struct sc_error *sc_part_files_begin(struct sc_arena *a, const struct sc_locker *l, struct sc_str path,
                                     struct sc_part_files **ret, struct sc_str *ret_staging) {
    struct sc_part_files *p = SC_NEW(a, struct sc_part_files);
    struct sc_locker locker = *l;
    SC_TRY_ALLOC(p);
    SC_TRY_ALLOC((path = sc_arena_str(a, path)).p);
    if (!sc_storage_is_remote(l->storage, path))
        SC_TRY(check_empty(a, l->storage, path));
    if (!sc_storage_is_remote(l->storage, path) && !sc_trial_directory(l->storage)) {
        SC_TRY(sc_stores_file_modes(l->storage, path, &p->modes));
        SC_TRY(sc_ignore_not_found(sc_local_apply_modes(&p->modes, path)));
        p->unsynced = *sc_storage_local();
        p->unsynced.self = &p->modes;
        p->unsynced.sync = skip_sync;
        p->unsynced.commit = commit_unsynced;
        locker.storage = &p->unsynced;
    }
    struct sc_error *e = sc_commit_begin(a, &locker, path, SC_CONTENTS, SC_RECOVER_INSIDE, &p->commit);
    if (e) {
        sc_part_files_end(p);
        return e;
    }
    p->commit.rolls_back = true;
    p->commit.journal.omits_stamp = true;
    *ret = p;
    *ret_staging = p->commit.folder;
    return NULL;
}

static bool is_staged_name(struct sc_str name) {
    return name.n && name.n <= NAME_MAX && name.p[0] != '.' && !memchr(name.p, '/', name.n) &&
           !memchr(name.p, 0, name.n) && !sc_str_eqc(name, SC_STAGING_OWNER) && !sc_str_eqc(name, SC_STAGING_JOURNAL);
}

struct sc_error *sc_part_files_add(struct sc_part_files *p, struct sc_str name, struct sc_str upload) {
    struct sc_commit *c = &p->commit;
    if (!is_staged_name(name) || c->uploads != (upload.n > 0))
        return SC_ERR(PROTOCOL, {"peer", "a task"}, {"reason", "its result is not a staged file"});
    if (p->modes.is_set) {
        const struct sc_str staged = sc_path_join(c->a, c->folder, name);
        SC_TRY_ALLOC(staged.p);
        SC_TRY(sc_local_apply_modes(&p->modes, staged));
    }
    const char *dot = memrchr(name.p, '.', name.n);
    const struct sc_str extension = dot ? sc_str_sub(name, (size_t)(dot - name.p), name.n) : SC_STR("");
    struct sc_commit_file f = {sc_arena_str(c->a, name), .order = c->files.n, .upload = sc_arena_str(c->a, upload)};
    SC_TRY_ALLOC(f.final_name = sc_arena_printf(c->a, "part-%05zu" SC_STR_FMT, c->files.n, SC_STR_ARG(extension)));
    f.path = sc_path_join(c->a, c->path, sc_str_c(f.final_name));
    return f.name.p && f.upload.p && f.path.p && sc_vec_push(c->a, &c->files, f) ? NULL : sc_error_no_memory();
}

/* A remote directory cannot be created exclusively, so several writers may have found it missing. */
static struct sc_error *check_first(const struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    struct sc_listing found = {0};
    if (sc_storage_is_remote(s, c->path))
        SC_TRY(s->remote->find(s->self, c->a, c->path, &(struct sc_find){SC_STR("part-00000")}, &found));
    return found.n ? already_exists(c->path) : NULL;
}

struct sc_error *sc_part_files_commit(struct sc_part_files *p, bool omits_success) {
    struct sc_commit *c = &p->commit;
    c->omits_success = omits_success;
    SC_TRY(sc_commit_lock(c));
    SC_TRY(check_first(c));
    SC_TRY(sc_commit_plan(c, ""));
    SC_TRY(sc_commit_decide(c, false));
    return sc_commit_apply(c);
}

static struct sc_error *remove_directory(const struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    if (!c->uploads)
        return sc_storage_is_remote(s, c->path) ? s->remove_empty(s->self, c->path) : s->remove(s->self, c->path);
    /* A hierarchical namespace has made a directory, which goes like a marker if it is empty. */
    const struct sc_str marker = sc_str_c(sc_arena_printf(c->a, SC_STR_FMT "/", SC_STR_ARG(c->path)));
    return marker.n ? s->remote->remove_files(s->self, &marker, 1) : sc_error_no_memory();
}

void sc_part_files_end(struct sc_part_files *p) {
    if (!p)
        return;
    sc_commit_end(&p->commit);
    if (!p->commit.applied && !p->commit.journaled)
        sc_error_free(remove_directory(&p->commit)); /* the error to report is the one that has stopped the write */
}
