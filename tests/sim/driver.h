/* Drivers in the simulated cluster: the shipping core and scheduler as a node. What jobs they run is the test's. */
#ifndef SC_TESTS_SIM_DRIVER_H
#define SC_TESTS_SIM_DRIVER_H

#include "cluster.h"
#include "roles/driver/app/core.h"
#include "tests/support/event_check.h"

#define CLUSTER_HEARTBEAT_TIMEOUT_MS 10000 /* the default of spark.sparkc.heartbeatTimeout */

struct cluster_lease { /* a connection to a worker on its way */
    struct cluster_driver *driver;
    char worker_id[64];
    bool connecting;
};

struct cluster_driver {
    struct cluster *in;
    struct sim_node *node;
    struct sc_warner warner;
    struct sc_core *core; /* NULL while it is down */
    struct sc_peers peers;
    struct cluster_lease leases[CLUSTER_WORKERS_MAX];
    uint32_t number, starts, cores_max, executor_cores;
    bool connecting, leaving;
    bool excludes, speculates; /* with the default settings */
    bool is_fair, is_by_user;
    bool merges; /* all map outputs that it can */
    struct sc_bus bus;
    struct event_check events;
    void (*start)(struct cluster_driver *d); /* it runs, and may submit */
    void (*gone)(struct cluster_driver *d);  /* it has crashed; the core is still there */
    void (*done)(struct cluster_driver *d, uint32_t job, const struct sc_job_result *result, struct sc_error *why); /* as sc_core_options.done */
    void (*removed)(struct cluster_driver *d, struct sc_error *why);
    void *state; /* the test's */
};

/* Set number, cores and callbacks before. */
void cluster_driver_begin(struct cluster_driver *d, struct cluster *c);
/* Sends what the core wants to say; call it after feeding the scheduler. */
void cluster_driver_flush(struct cluster_driver *d);
/* In order: the application ends, then the process. */
void cluster_driver_finish(struct cluster_driver *d);

#endif
