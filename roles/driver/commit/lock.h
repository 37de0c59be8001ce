/* Waiting for advisory locks. Whoever takes both takes the catalog's lock before a directory's. */
#ifndef SC_DRIVER_LOCK_H
#define SC_DRIVER_LOCK_H

#include "base/storage.h"
#include "base/warn.h"

struct sc_locker {
    const struct sc_storage *storage;
    const struct sc_cancel *cancel; /* may be NULL */
    const struct sc_warner *warner; /* may be NULL */
    int64_t timeout_ms;             /* of each wait */
};

/* One wait; starts as zero. */
struct sc_lock_wait {
    int64_t since_ms;
    unsigned attempts;
};
/* Sleeps before the next attempt to lock `what`. CANCELLED, or DEADLINE once the timeout has passed. */
struct sc_error *sc_lock_pause(const struct sc_locker *l, struct sc_lock_wait *w, struct sc_str what);

/* `flags`: enum sc_lock_flag. On a file system without locks it succeeds with *ret NULL, and warns if a writer asked.
 */
struct sc_error *sc_lock_acquire(const struct sc_locker *l, struct sc_str path, unsigned flags, struct sc_lock **ret);
/* Before a commit point: WRITE_CONFLICT if the lock, which may be NULL, is a lease that others may have taken over. */
struct sc_error *sc_lock_check(const struct sc_storage *s, const struct sc_lock *lock);

#endif
