/* The backend for the standalone master, which decides where executors run and replaces them.
 *
 * Executors are known to be dead by the end of their link or the master's word; workers by the leases of leases.h and
 * the master's numbered feed. Without a master the application goes on with what it has. */
#ifndef SC_CLUSTER_STANDALONE_BACKEND_H
#define SC_CLUSTER_STANDALONE_BACKEND_H

#include "roles/driver/cluster/roster.h"

struct sc_standalone_options { /* strings are borrowed for the backend's life */
    const char *name, *user;
    const char *driver_id; /* in cluster deploy mode; else NULL */
    const char *host;      /* where executors reach the driver */
    uint16_t port, web_port;
    bool web_tls;
    unsigned char app_key[32];          /* executors prove themselves with it */
    uint32_t cores_max, executor_cores; /* 0: no bound; a share of the worker's */
    bool limits_executors;
    uint32_t executors_max;       /* if it does, until the first request */
    uint64_t executor_memory;     /* bytes */
    const struct sc_option *conf; /* passed on to executors; NUL-terminated */
    uint32_t n_conf;
    sc_ms alone_ms; /* without master and executors for so long, jobs fail; 0: 120 s */
    /* Connect to this worker, then call sc_standalone_worker_up. After a failure it is asked again. */
    void (*connect_worker)(void *arg, const char *worker_id, const char *host, uint16_t port);
    void *arg;
};

/* Becomes r->backend. */
struct sc_error *sc_standalone_backend_new(struct sc_roster *r, const struct sc_standalone_options *o);

bool sc_standalone_has_master(struct sc_backend *b);
void sc_standalone_master_up(struct sc_backend *b, struct sc_when now, uint64_t peer);
void sc_standalone_worker_up(struct sc_backend *b, struct sc_when now, const char *worker_id, uint64_t peer);

#endif
