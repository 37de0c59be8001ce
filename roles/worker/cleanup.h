/* Expiry of WORK_DIR/APP_ID (storage.h), which holds the logs of an application's executors, and of WORK_DIR/DRIVER_ID.
 *
 * A directory is removed once nothing in it has changed for ttl_ms, unless the application is running. Workers may
 * share a work directory, so besides the applications that this worker knows, those count as running that have files in
 * any worker's storage directory or an executor that holds its `stdout` locked. A driver's directory stays if
 * the application has committed output into it. Other names are never touched. */
#ifndef SC_WORKER_CLEANUP_H
#define SC_WORKER_CLEANUP_H

#include "base/cancel.h"
#include "net/daemon/daemon.h"
#include "worker.h"

struct sc_cleanup {
    /* Set by the owner; borrowed until the loop is freed. */
    struct sc_daemon *daemon;
    const struct sc_worker *worker;
    const char *work_dir;
    sc_ms ttl_ms;

    struct sc_timer *timer;
    struct sc_cancel cancel;
    bool sweeping; /* then the rest belongs to a block thread */
    struct sc_arena sweep_mem;
    const char **running; /* application IDs; NULL-terminated */
    unsigned removed, failed, spared, spared_before;
};

/* Sweeps now and then every interval_ms, on a block thread. */
struct sc_error *sc_cleanup_start(struct sc_cleanup *c, sc_ms interval_ms);
/* Before the loop is freed. A zeroed structure is fine. */
void sc_cleanup_stop(struct sc_cleanup *c);
/* Makes the time to live count from now, however old the logs are. May block. */
void sc_cleanup_mark_finished(const char *work_dir, const char *app_id);

#endif
