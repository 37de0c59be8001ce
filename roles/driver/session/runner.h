/* How a session has its queries run: in this process or on a cluster, it cannot tell. Implemented by roles/driver/app.
 * Any thread; each cursor belongs to one thread at a time. */
#ifndef SC_DRIVER_RUNNER_H
#define SC_DRIVER_RUNNER_H

#include "base/cancel.h"
#include "roles/common/conf/conf.h"
#include "roles/common/plan/plan.h"

struct sc_op_figures; /* common/plan/explain.h */
struct sc_job_watch;  /* driver/scheduler/progress.h */

/* The rows of a finished job, in order. */
struct sc_cursor {
    /* *ret = NULL at the end. The batch is valid until the next call. */
    struct sc_error *(*next)(struct sc_cursor *c, const struct sc_batch **ret);
    void (*close)(struct sc_cursor *c); /* frees it, and the job's output everywhere */
    /* What each operator of the query did, by its id. Until close. */
    const struct sc_op_figures *(*figures)(struct sc_cursor *c, uint32_t *ret_n);
};

struct sc_runner {
    /* What to plan for. Waits for a first executor; cancelled by `cancel`, given up after spark.network.timeout without one. */
    struct sc_error *(*topology)(struct sc_runner *r, const struct sc_conf *conf, const struct sc_cancel *cancel, struct sc_topology *ret);
    /* Runs the query to its end. `q` must stay until the cursor is closed. When `cancel` is set the call returns within 100 ms and
     * nothing of the job is left. `description` is for pages and events: the statement's text. */
    struct sc_error *(*run)(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf, const char *description,
                            const struct sc_cancel *cancel, struct sc_cursor **ret);
    /* The same with reports of the job's progress. NULL: the runner gives none. */
    struct sc_error *(*run_watched)(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf,
                                    const char *description, const struct sc_cancel *cancel,
                                    const struct sc_job_watch *watch, struct sc_cursor **ret);
};

#endif
