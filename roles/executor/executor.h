/* The executor's role: takes stages and tasks from its driver over a link, runs tasks in its slots, reports.
 *
 * It knows nothing of a query but what the driver sent. Messages and `closed` come on the loop's thread; tasks run on threads of
 * its own, `slots` of them, made when first needed. The same code is a process on a worker and a part of the driver's process in
 * local mode. */
#ifndef SC_EXECUTOR_EXECUTOR_H
#define SC_EXECUTOR_EXECUTOR_H

#include "base/transport.h"
#include "metrics/account/shared.h"
#include "net/loop/loop.h"
#include "roles/executor/memory/memory.h"
#include "roles/executor/shuffle/shuffle.h"

struct sc_executor;

struct sc_executor_options { /* what it points to is borrowed until sc_executor_stop has returned */
    struct sc_loop *loop;
    const struct sc_storage *storage;
    struct sc_memory *memory;
    struct sc_shuffle_env shuffle;
    const char *const *local_dirs; /* for spill files, NULL-terminated */
    const char *host;              /* by which the driver knows where it is; compared with the hosts of splits */
    const char *blocks_host;       /* who serves what it writes */
    uint16_t blocks_port;
    Sc__Address *log_server;       /* the web UI that serves its logs; NULL: none does */
    const char *const *python_env; /* NAME=VALUE for Python workers, over the process's own; NULL-terminated, or NULL */
    const struct sc_shared_counters *shared_counters; /* with its worker; may be NULL */
    uint32_t id, slots;
    uint64_t epoch;                /* of the launch */
    void (*closed)(void *arg, struct sc_error *why); /* the driver is gone or has sent us away; owns why, which may be NULL */
    void *arg;
};

struct sc_error *sc_executor_new(const struct sc_executor_options *o, struct sc_executor **ret);
/* The events for the link to the driver, whose user must be the executor. Call sc_executor_attach when the link is open: it
 * registers. */
extern const struct sc_link_events sc_executor_events;
void sc_executor_attach(struct sc_executor *x, struct sc_link *driver);
/* The end, in this order: sc_executor_stop cancels what runs and waits for the threads (they look at their cancel token at every
 * batch), on the loop's thread or when that has ended; sc_loop_free brings what is still on its way; sc_executor_free. */
void sc_executor_stop(struct sc_executor *x);
void sc_executor_free(struct sc_executor *x); /* NULL is fine */

/* To be called at this interval on the loop's thread, unless the driver is the same process: then the executor
 * does that itself, while it has tasks. A heartbeat also reports their progress. */
#define SC_EXECUTOR_HEARTBEAT_MS 1000
void sc_executor_heartbeat(struct sc_executor *x);

/* Asks the driver to move this executor's work and blocks elsewhere, after which `closed` comes. Returns how long that may take;
 * 0: the application does not decommission executors, or the driver is gone. On the loop's thread. */
sc_ms sc_executor_decommission(struct sc_executor *x);

struct sc_python_pool *sc_executor_workers(struct sc_executor *x); /* python/pool.h; until sc_executor_free */

#endif
