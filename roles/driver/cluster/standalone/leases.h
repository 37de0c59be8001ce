/* The driver's leases with the workers that hold its executors or files: a ping a second.
 *
 * While its lease holds, a worker is alive whatever a master says. After 5 s of silence it gets no new work, and after
 * the heartbeat timeout its files and executors count as lost. */
#ifndef SC_CLUSTER_STANDALONE_LEASES_H
#define SC_CLUSTER_STANDALONE_LEASES_H

#include "backend.h"
#include "roles/driver/cluster/cleanup.h"

struct sc_worker_lease {
    struct sc_worker_lease *next;
    char id[128], storage_id[SC_STORAGE_ID_CHARS], host[256];
    uint16_t port;
    uint64_t peer, seq;
    sc_ms heard, asked;          /* last pong; last request to connect */
    enum sc_member_state member; /* the master's word */
    uint32_t told_below;         /* cleanup.h */
    bool is_decommissioning, is_released;
};

struct sc_worker_leases {
    struct sc_roster *roster;
    const struct sc_standalone_options *o;
    struct sc_worker_lease *first;
    struct sc_shuffle_cleanup cleanup;
    sc_ms ticked;
};

struct sc_worker_lease *sc_leases_find(struct sc_worker_leases *l, const char *worker_id);
/* Notes where a worker is. A new process that serves the files of a known one takes its place. */
void sc_leases_learn(struct sc_worker_leases *l, const char *id, const char *storage_id, const Sc__Address *rpc,
                     const Sc__Address *blocks);
void sc_leases_member(struct sc_worker_leases *l, const Sc__WorkerMember *m);
void sc_leases_connected(struct sc_worker_leases *l, const char *worker_id, uint64_t peer);
void sc_leases_pong(struct sc_worker_leases *l, uint64_t peer, const Sc__LeasePong *m);
void sc_leases_closed(struct sc_worker_leases *l, uint64_t peer);
void sc_leases_tick(struct sc_worker_leases *l);
void sc_leases_finish(struct sc_worker_leases *l); /* has all files removed */
void sc_leases_free(struct sc_worker_leases *l);

#endif
