/* An application's driver as a state machine: the conversation with its master, its executors and the workers that hold its files,
 * above the scheduler. Events in, messages out (roles/common/proto/peers.h); the shipping driver (app.h) and tests/sim run it.
 *
 * Who tells that something died: executors by the end of their link or the master's word; a worker by the lease that we hold with
 * it (a ping a second, silent after 5 s) and the master's numbered feed. While its lease holds, a worker is alive whatever a master
 * says; a silent one gets no new work, and its files are given up when the master calls it dead or after 30 s. Without a master the
 * application goes on with what it has. */
#ifndef SC_DRIVER_CORE_H
#define SC_DRIVER_CORE_H

#include "base/member.h"
#include "roles/common/proto/peers.h"
#include "roles/driver/scheduler/scheduler.h"

struct sc_core;

struct sc_core_options { /* texts are borrowed for the core's life */
    const char *name, *user;
    const char *app_id;          /* local mode: there is no master to give one; else NULL */
    const char *host;            /* where executors reach us */
    uint16_t port, web_port;
    bool web_tls;
    unsigned char app_key[32];   /* of our own making: executors prove themselves with it */
    uint32_t cores_max, executor_cores, executors_max; /* 0: no bound; executor_cores 0: its share of the worker's */
    uint64_t executor_memory;    /* bytes */
    const struct sc_option *conf; /* passed on to executors */
    uint32_t n_conf;
    sc_ms alone_ms;              /* without master and executors for so long, jobs are given up; 0: 120 s */
    struct sc_sched_limits limits;
    const struct sc_bus *bus;
    void (*done)(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why); /* as sc_sched_actions.done */
    /* Please connect to this worker, then call sc_core_worker_up (or not: it is asked again). */
    void (*connect_worker)(void *arg, const char *worker_id, const char *host, uint16_t port);
    void (*removed)(void *arg, struct sc_error *why); /* the master has given the application up, and its jobs have ended; owns why */
    /* An executor ended with an error before it registered; the master starts another. May be NULL. */
    void (*start_failed)(void *arg, const char *host, const char *reason);
    void (*excluded)(void *arg, const char *message); /* as sc_sched_actions.excluded */
    /* Local mode, where no worker does it: remove the files of these stages. May come again for the same. Else NULL. */
    void (*forget)(void *arg, uint32_t first_stage, uint32_t n);
    void *arg;
};

struct sc_error *sc_core_new(const struct sc_core_options *o, struct sc_core **ret);
void sc_core_free(struct sc_core *c); /* NULL is fine */
struct sc_outbox *sc_core_outbox(struct sc_core *c);
struct sc_sched *sc_core_sched(struct sc_core *c);

void sc_core_master_up(struct sc_core *c, struct sc_when now, uint64_t peer);
void sc_core_worker_up(struct sc_core *c, struct sc_when now, const char *worker_id, uint64_t peer);
void sc_core_message(struct sc_core *c, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *m);
void sc_core_closed(struct sc_core *c, struct sc_when now, uint64_t peer);
void sc_core_tick(struct sc_core *c, struct sc_when now); /* every second */
/* In order: tells the master, and executors to stop. */
void sc_core_finish(struct sc_core *c, const char *outcome);

bool sc_core_is_executor(const struct sc_core *c, uint64_t peer); /* one that has registered */
void sc_core_tell_executors(struct sc_core *c, uint32_t type, const ProtobufCMessage *m);

bool sc_core_has_master(const struct sc_core *c);
const char *sc_core_app_id(const struct sc_core *c); /* "" until the master has given one */
/* Executors that have registered, and those that are still expected. */
void sc_core_executors(const struct sc_core *c, uint32_t *ret_up, uint32_t *ret_expected, uint32_t *ret_slots_each);

#endif
