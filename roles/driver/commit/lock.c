#include "lock.h"

#include <time.h>

#include "base/map.h"
#include "base/remote.h"

/* Locks are polled, since flock has no timeout. They are held for a few fsyncs, so the pauses stay short. */
#define PAUSE_STEP_NS 250000
#define PAUSE_STEPS_MAX 16u
#define REMOTE_PAUSE_NS 90000000u /* at most, and at random: contenders that saw each other must not meet again */

struct sc_error *sc_lock_pause(const struct sc_locker *l, struct sc_lock_wait *w, struct sc_str what) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    int64_t now_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (!w->attempts++)
        w->since_ms = now_ms;
    SC_TRY(sc_cancel_check(l->cancel));
    if (now_ms - w->since_ms >= l->timeout_ms)
        return SC_ERR(
            DEADLINE, {"timeout", SC_F("%" PRId64 " ms", l->timeout_ms)},
            {"peer", SC_F("the lock on " SC_STR_FMT, SC_STR_ARG(what))},
            {"what",
             "another application holds it; resume or stop that one, or increase spark.sparkc.warehouse.lockTimeout"});
    long pause_ns = (long)SC_MIN(w->attempts, PAUSE_STEPS_MAX) * PAUSE_STEP_NS;
    for (unsigned i = 0; i < SC_MIN(w->attempts, PAUSE_STEPS_MAX) && sc_storage_is_remote(l->storage, what); i++) {
        nanosleep(&(struct timespec){.tv_nsec = (long)(sc_mix64((uint64_t)now.tv_nsec) % REMOTE_PAUSE_NS)}, NULL);
        SC_TRY(sc_cancel_check(l->cancel));
    }
    nanosleep(&(struct timespec){.tv_nsec = pause_ns}, NULL);
    return NULL;
}

struct sc_error *sc_lock_acquire(const struct sc_locker *l, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    struct sc_lock_wait wait = {0};
    for (;;) {
        struct sc_error *e = l->storage->try_lock(l->storage->self, path, flags, ret);
        if (e && e->cls == SC_E_UNSUPPORTED_FEATURE && !sc_storage_is_remote(l->storage, path)) {
            sc_error_free(e);
            if (flags & SC_LOCK_EXCLUSIVE)
                sc_warn(l->warner, "The file system does not support locks, so concurrent writers can corrupt a table. "
                                   "Let only one application write at a time.");
            return NULL;
        }
        if (e || *ret)
            return e;
        SC_TRY(sc_lock_pause(l, &wait, path));
    }
}

struct sc_error *sc_lock_check(const struct sc_storage *s, const struct sc_lock *lock) {
    return lock && s->remote ? s->remote->check_lock(s->self, lock) : NULL;
}
