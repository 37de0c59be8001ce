/* The driver of one application: a loop thread that runs the state machine (core.h), and what sessions see of it (a runner).
 *
 * Local mode and clusters differ only in where the executor's link comes from: `start_executor` attaches one in this process, a
 * cluster's executors connect by RPC. */
#ifndef SC_DRIVER_APP_H
#define SC_DRIVER_APP_H

#include "base/transport.h"
#include "base/warn.h"
#include "net/loop/loop.h"
#include "net/secure/keys.h"
#include "roles/common/conf/conf.h"
#include "roles/common/shuffle/segment.h"
#include "runner.h"

struct sc_app;

struct sc_bus;
struct sc_storage;

struct sc_app_options { /* borrowed until sc_app_stop has returned */
    const struct sc_conf *conf;
    const char *name;
    const struct sc_bus *bus;         /* called on the loop's thread; may be NULL */
    const struct sc_warner *warner;   /* called on any thread; may be NULL */
    const struct sc_storage *storage; /* whose settings tasks get; may be NULL */
    struct sc_shuffle_env shuffle;    /* to read stored results; app_id is set by the application */

    /* Local mode: called once on the loop's thread; gives the executor its end of a link. */
    struct sc_error *(*start_executor)(void *arg, struct sc_loop *loop, const char *app_id, struct sc_link *driver);
    void (*stop_executor)(void *arg); /* on the loop's thread, before the loop ends */
    void *arg;
    uint64_t executor_memory_bytes; /* that executor's limit, for events */

    uint32_t max_failures; /* of one task; 0: spark.task.maxFailures */
    bool is_shared;        /* by the users of a server */
    bool fails_fast;       /* an exception of a user's function ends the job at once */

    /* A cluster: its URL (roles/driver/cluster/managers.def), and for the standalone one the cluster's key. */
    const char *master;
    struct sc_keyring *keys;
    const char *binary; /* these three as in struct sc_manager_context */
    bool uses_python;
    const struct sc_cancel *cancel;
};

struct sc_error *sc_app_start(const struct sc_app_options *o, struct sc_app **ret);
bool sc_app_is_removed(struct sc_app *a); /* the cluster has given it up, so every job fails */
struct sc_runner *sc_app_runner(struct sc_app *a);
/* The state as messages and pages tell it: "app-20260131120000-0001"; "local-…" in local mode. Any thread. */
const char *sc_app_id(const struct sc_app *a);
/* All cursors are closed. Ends jobs that run, tells master and executors, joins the thread. `failed`: outcome for the master. */
void sc_app_stop(struct sc_app *a, bool failed);

#endif
