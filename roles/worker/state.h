/* What the worker's supervision knows. */
#ifndef SC_WORKER_STATE_H
#define SC_WORKER_STATE_H

#include "base/rand.h"
#include "metrics/registry/usage.h"
#include "worker.h"

enum link { IDLE, CONNECTING, REGISTERING, REGISTERED };

struct child { /* an executor's process */
    struct child *next;
    uint64_t number, epoch, memory;
    char app_id[64];
    uint32_t executor_id, cores;
    bool running;
    char killed[128]; /* why; empty: it was not */
    char last_error[768]; /* from its standard error, if it failed */
    char app_name[128], user[64];
    char app_url[300]; /* of the application's web UI; empty: it has none */
    struct sc_usage_track usage;
};

struct app { /* whose files or executors are here */
    struct app *next;
    char id[64];
    sc_ms heard; /* of its driver */
    bool over;   /* to be cleaned when its last executor has ended */
    bool admitted;
    bool released;       /* it needs nothing on this decommissioning worker any more */
    uint64_t peer, seq;  /* of the last ping; peer 0: there was none */
    unsigned char key[32];
};

struct sc_worker {
    struct sc_worker_options o;
    struct sc_arena mem;    /* the options' texts */
    struct sc_arena orders_mem, taken_mem; /* of the orders to come, and of those last taken */
    struct sc_worker_order *orders, **orders_end;
    struct sc_outbox out;
    struct sc_when now;
    struct sc_rand rand;
    enum link link;
    uint64_t master_peer;
    char master_id[64];
    uint32_t master, tries;
    sc_ms link_deadline; /* of the try, or when the next one begins */
    uint64_t epoch, last_child, launched, failed;
    uint32_t cores_used;
    uint64_t memory_used;
    struct child *children, *finished; /* finished: the newest FINISHED_MAX, newest first */
    struct app *apps;
    struct driver *drivers; /* drivers.h; newest first */
    sc_ms heartbeat_at;
    bool decommissioning, drained, stopping, left, stopped;
    sc_ms drain_deadline, stop_deadline;
};

/* worker.c, for drivers.c */
struct sc_worker_order *sc_worker_add_order(struct sc_worker *w, enum sc_worker_do what); /* NULL: out of memory */
bool sc_worker_fence(struct sc_worker *w, uint64_t epoch);
/* Why it cannot take so much; NULL: it can. */
const char *sc_worker_refusal(const struct sc_worker *w, uint32_t cores, uint64_t memory);
const char *sc_worker_describe_exit(int code, const struct sc_error *why, const char *last_error, char *buf, size_t cap);

/* Otherwise a message to the master can be left out: the next registration says the same. */
static inline bool sc_worker_has_master(const struct sc_worker *w) {
    return w->link == REGISTERING || w->link == REGISTERED;
}

#endif
