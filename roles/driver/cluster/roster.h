/* The executors of an application, from grant to loss, and what the driver's state machines share. It tells the
 * scheduler who is there. One thread. */
#ifndef SC_CLUSTER_ROSTER_H
#define SC_CLUSTER_ROSTER_H

#include "backend.h"
#include "base/member.h"
#include "base/warn.h"
#include "roles/common/shuffle/cipher.h"
#include "roles/driver/scheduler/scheduler.h"

#define SC_ROSTER_HINTS 4096 /* IDs and peers are numbered consecutively, so few of those in use collide */
#define SC_STORAGE_ID_CHARS 128

enum sc_executor_phase { SC_EXECUTOR_GRANTED, SC_EXECUTOR_UP, SC_EXECUTOR_GONE };

struct sc_roster_entry { /* it stays for a while after its end: what was said of it may still arrive */
    struct sc_roster_entry *next;
    uint32_t id, slots;
    uint64_t peer;
    enum sc_executor_phase phase;
    sc_ms since;      /* of the phase */
    bool blamed;      /* its end was counted against its tasks */
    bool is_draining; /* it is being decommissioned */
    bool is_cut_off;  /* its worker is silent too */
    sc_ms
        silent_ms; /* since its last message; counted in ticks, so that a pause of the driver is not held against it */
    char host[256], worker_id[128], storage_id[SC_STORAGE_ID_CHARS];
    /* For dynamic allocation. */
    sc_ms active;
    uint64_t launches;
};

struct sc_roster {
    struct sc_outbox out;
    struct sc_sched *sched;
    struct sc_backend *backend;
    struct sc_decommission *decommission; /* NULL: it is not enabled */
    const struct sc_warner *warner;
    struct sc_when now; /* of the event being handled */
    uint64_t epoch;
    char app_id[64]; /* "" until the backend knows it */
    uint32_t next_executor;
    uint64_t executor_memory;       /* bytes, for the bus */
    sc_ms decommission_ms;          /* how long an executor may take after SIGTERM; 0: it stops at once */
    sc_ms heartbeat_timeout_ms;     /* 0: executors send no heartbeats */
    const struct sc_cipher *cipher; /* for the executors' local files; NULL: they are not encrypted */
    struct sc_roster_entry *first;  /* by order of arrival */
    /* The last one found, which spares every task a walk of the list. */
    struct sc_roster_entry *by_id[SC_ROSTER_HINTS], *by_peer[SC_ROSTER_HINTS];
    /* The application can run no more jobs. Owns `why`. */
    void (*aborted)(void *arg, struct sc_error *why);
    void *arg;
};

struct sc_roster_entry *sc_roster_find(struct sc_roster *r, uint32_t id);
struct sc_roster_entry *sc_roster_find_registered(struct sc_roster *r, uint64_t peer);
/* The entry with this ID, which is new if there was none. NULL: out of memory. */
struct sc_roster_entry *sc_roster_grant(struct sc_roster *r, uint32_t id);
void sc_roster_register(struct sc_roster *r, uint64_t peer, const Sc__RegisterExecutor *m);
/* Closes its link and has its tasks rerun. `at_fault`: one of them may be the reason. */
void sc_roster_lose(struct sc_roster *r, struct sc_roster_entry *x, const char *reason, bool at_fault);
/* Its tasks were not the reason after all. */
void sc_roster_forgive(struct sc_roster *r, struct sc_roster_entry *x);
/* Stops a registered executor and returns it to the backend. */
void sc_roster_release(struct sc_roster *r, struct sc_roster_entry *x, const char *reason);
/* Ends all jobs, now and later. Owns `why`. */
void sc_roster_abort(struct sc_roster *r, struct sc_error *why);

void sc_roster_broadcast(struct sc_roster *r, uint32_t type, const ProtobufCMessage *m);
#define SC_ROSTER_TICK_MS 1000
void sc_roster_tick(struct sc_roster *r);
void sc_roster_clear(struct sc_roster *r); /* frees the entries and the outbox */

#endif
