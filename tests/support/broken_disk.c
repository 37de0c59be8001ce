#include "broken_disk.h"

#include "roles/common/storage/storage.h"

#define REAL sc_storage_local()

static struct sc_error *step(void *self) {
    struct sc_broken_disk *d = self;
    return ++d->calls < d->fail_at ? NULL : SC_ERR(IO, {"action", "reach"}, {"path", "the disk"}, {"reason", "it is gone"});
}

static struct sc_error *d_create(void *self, struct sc_str path, struct sc_sink **ret) {
    SC_TRY(step(self));
    return REAL->create(NULL, path, ret);
}

static struct sc_error *d_commit(void *self, struct sc_sink *s, enum sc_durable how) {
    struct sc_error *e = step(self);
    if (!e) return REAL->commit(NULL, s, how == SC_DURABLE ? SC_VOLATILE : how);
    REAL->abort(NULL, s);
    return e;
}

static struct sc_error *d_make_dir(void *self, struct sc_str path) {
    SC_TRY(step(self));
    return REAL->make_dir(NULL, path);
}

static struct sc_error *d_move(void *self, struct sc_str from, struct sc_str to) {
    SC_TRY(step(self));
    return REAL->move(NULL, from, to);
}

static struct sc_error *d_remove(void *self, struct sc_str path) {
    SC_TRY(step(self));
    return REAL->remove(NULL, path);
}

static struct sc_error *d_sync(void *self, struct sc_str path) { /* the test's process does not crash: what it wrote is there */
    (void)path;
    return step(self);
}

static struct sc_error *d_put_if_absent(void *self, struct sc_str path, struct sc_str content, bool *ret_created) {
    SC_TRY(step(self));
    return REAL->put_if_absent(NULL, path, content, ret_created);
}

static struct sc_error *d_try_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    (void)self; /* the real one would take it for its file modes */
    return REAL->try_lock(NULL, path, flags, ret);
}

void sc_broken_disk_init(struct sc_broken_disk *d) {
    *d = (struct sc_broken_disk){.fs = *REAL, .fail_at = UINT32_MAX};
    d->fs.create = d_create;
    d->fs.commit = d_commit;
    d->fs.make_dir = d_make_dir;
    d->fs.move = d_move;
    d->fs.remove = d_remove;
    d->fs.sync = d_sync;
    d->fs.put_if_absent = d_put_if_absent;
    d->fs.try_lock = d_try_lock;
    d->fs.self = d;
}
