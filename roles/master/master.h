/* The master as a state machine: events in, messages out. No sockets, files, clocks, threads or chance in it; lists are walked in
 * order of arrival. The same events give the same messages, in the shipping role and in tests/sim.
 *
 * Its state is soft. A new master learns it from workers and drivers that register again with what they hold. It grants nothing
 * until every worker it has heard of has done so, or recovery_ms have passed since it heard.
 *
 * Peers are numbers of roles/common/proto/peers.h; what is to be sent stands in the outbox after each call. */
#ifndef SC_MASTER_MASTER_H
#define SC_MASTER_MASTER_H

#include "base/member.h"
#include "metrics/registry/registry.h"
#include "roles/common/proto/peers.h"

struct sc_master;

struct sc_master_options {
    const char *url;        /* spark://HOST:PORT */
    const char *master_id;  /* new at each start */
    uint64_t epoch;         /* the first one; it is raised above the highest that any peer reports. 0: 1 */
    bool is_elected;        /* it stands by until election/election.h makes it lead, and has its epochs from there */
    sc_ms recovery_ms;      /* 0: 10 s */
    sc_ms worker_lost_ms;   /* a worker without a link is dead after this; 0: 5 s. With gossip to judge, give it long */
    sc_ms driver_lost_ms;   /* an application without driver and executors is over after this; 0: 10 s */
    uint32_t default_cores; /* spark.deploy.defaultCores: cores.max where an application names none; 0: no bound */
    bool pack;              /* spark.deploy.spreadOut = false: fill one worker before the next */
    uint32_t driver_lease_ms;  /* spark.worker.timeout: drivers.h; 0: 60 s */
    uint32_t max_drivers;      /* spark.deploy.maxDrivers: that run at once; 0: no bound */
    uint32_t retained_drivers; /* spark.deploy.retainedDrivers: completed ones; 0: 200 */
    bool can_kill;             /* spark.ui.killEnabled: the pages have kill buttons */
    size_t bundles_max_bytes;  /* of all waiting and supervised drivers; 0: 200 MiB */
    /* The application's key (net/secure); called at its first registration. */
    void (*app_key)(void *arg, const char *app_id, uint64_t epoch, unsigned char ret[32]);
    void *arg;
};

/* Texts of the options are copied. */
struct sc_error *sc_master_new(const struct sc_master_options *o, struct sc_when now, struct sc_master **ret);
void sc_master_free(struct sc_master *m); /* NULL is fine */

struct sc_outbox *sc_master_outbox(struct sc_master *m);

/* Events. A message that makes no sense closes its sender's link. */
void sc_master_message(struct sc_master *m, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *msg);
void sc_master_closed(struct sc_master *m, struct sc_when now, uint64_t peer);
/* What gossip says of a worker, known by the instance in its registration and hello. */
void sc_master_member(struct sc_master *m, struct sc_when now, const char *instance, enum sc_member_state state);
void sc_master_tick(struct sc_master *m, struct sc_when now);
/* kill.c: ends an application or a driver; one that has ended is left alone. `origin` completes "killed …".
 * SUBMISSION_NOT_FOUND; PEER_REFUSED on a standby. */
struct sc_error *sc_master_kill(struct sc_master *m, struct sc_when now, const char *id, const char *origin);
/* When the next tick is due; SC_NEVER: none. */
sc_ms sc_master_deadline(const struct sc_master *m);

/* A standby has no workers, applications or drivers, and accepts none. The same sc_master leads and stands by in turn. */
bool sc_master_is_leader(const struct sc_master *m);
const char *sc_master_status(const struct sc_master *m); /* as in Spark: STANDBY, RECOVERING or ALIVE */

/* Which worker the peer is, as gossip names it; NULL: none. Borrowed until the next event. */
const char *sc_master_instance(const struct sc_master *m, uint64_t peer);

/* The state as Spark's master gives it at /json, and counts for the metrics page. */
struct sc_error *sc_master_json(const struct sc_master *m, struct sc_when now, struct sc_buf *out);
struct sc_master_counts {
    uint32_t workers_alive, workers_suspect, workers_dead;
    uint32_t apps_waiting, apps_running, executors;
    uint32_t drivers_waiting, drivers_running, workers_decommissioning;
    uint64_t cores, cores_used, memory, memory_used, epoch;
};
struct sc_master_counts sc_master_count(const struct sc_master *m);

/* page.c: the status page, and all that is counted as samples (arg: a struct sc_master). */
void sc_master_page(const struct sc_master *m, struct sc_when now, struct sc_buf *out);
/* app_page.c. PATH_NOT_FOUND: it has no such application. */
struct sc_error *sc_master_app_page(const struct sc_master *m, const char *app_id, struct sc_buf *b);
void sc_master_collect(void *arg, struct sc_snapshot *s);

#endif
