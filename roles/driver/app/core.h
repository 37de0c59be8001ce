/* An application's driver as a state machine: the scheduler, the roster of executors, their backend, dynamic allocation
 * and decommissioning (roles/driver/cluster). Events in, messages out (roles/common/proto/peers.h); the shipping driver
 * (app.h) and tests/sim run it. */
#ifndef SC_DRIVER_CORE_H
#define SC_DRIVER_CORE_H

#include "roles/driver/cluster/allocation.h"
#include "roles/driver/cluster/decommission.h"

struct sc_core;

struct sc_core_options {
    struct sc_sched_limits limits;
    struct sc_allocation_limits allocation;
    struct sc_decommission_limits decommission;
    sc_ms heartbeat_timeout_ms;     /* these two as in sc_roster */
    const struct sc_cipher *cipher;
    const struct sc_bus *bus;
    const struct sc_warner *warner;
    void (*done)(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why); /* as sc_sched_actions.done */
    void (*lacks_shards)(void *arg, uint32_t job); /* likewise */
    void (*removed)(void *arg, struct sc_error *why); /* the cluster has given the application up, and its jobs have ended; owns why */
    void *arg;
    void (*progressed)(void *arg, uint32_t job, bool is_milestone); /* as in sc_sched_actions; may be NULL */
};

/* Before the first event, create a backend for its roster. The core frees that too. */
struct sc_error *sc_core_new(const struct sc_core_options *o, struct sc_core **ret);
void sc_core_free(struct sc_core *c); /* NULL is fine */
struct sc_roster *sc_core_roster(struct sc_core *c);
struct sc_backend *sc_core_backend(struct sc_core *c);
struct sc_outbox *sc_core_outbox(struct sc_core *c);
struct sc_sched *sc_core_sched(struct sc_core *c);

void sc_core_message(struct sc_core *c, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *m);
void sc_core_closed(struct sc_core *c, struct sc_when now, uint64_t peer);
void sc_core_demand(struct sc_core *c, struct sc_when now); /* as sc_allocation_demand */
void sc_core_tick(struct sc_core *c, struct sc_when now);   /* every second */
/* In order: tells executors to stop, and the backend. */
void sc_core_finish(struct sc_core *c, const char *outcome);

bool sc_core_is_executor(struct sc_core *c, uint64_t peer); /* one that has registered */
void sc_core_tell_executors(struct sc_core *c, uint32_t type, const ProtobufCMessage *m);

const char *sc_core_app_id(const struct sc_core *c); /* "" until the master has given one */
/* Executors that have registered, and those that are still expected. */
void sc_core_executors(const struct sc_core *c, uint32_t *ret_up, uint32_t *ret_expected, uint32_t *ret_slots_each);

#endif
