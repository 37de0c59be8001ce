/* What the master knows. Lists are in order of arrival: an application's place in its list is its place in the queue. */
#ifndef SC_MASTER_STATE_H
#define SC_MASTER_STATE_H

#include "master.h"
#include "metrics/registry/usage.h"
#include "pressure.h"
#include "roles/common/proto/release.h"
#include "roles/common/proto/web_url.h"
#include "roles/common/shuffle/shuffle_files.h"

enum { WORKERS_MAX = 10000, APPS_MAX = 10000, COMPLETED_MAX = 200, EXECUTOR_FAILURES_MAX = 10, SHORTAGE_CHARS = 200 };

enum executor_phase {
    EXECUTOR_STARTING,  /* launch sent */
    EXECUTOR_RUNNING,
    EXECUTOR_ENDING,    /* told to end; its resources are free only when its worker says that it has */
    EXECUTOR_LOST,      /* its worker is dead: holds nothing; remembered in case the worker comes back with it */
    EXECUTOR_CONDEMNED  /* came back after its driver had been told that it was lost: being ended, counted on the worker only */
};

struct executor {
    struct executor *next; /* of its application */
    struct worker *worker; /* NULL when LOST */
    uint32_t id, cores;
    uint64_t memory, epoch;
    enum executor_phase phase;
    sc_ms since;
    struct sc_usage_track usage; /* as its worker reports */
};

struct worker {
    struct worker *next;
    uint64_t peer; /* 0: no link */
    enum sc_member_state state, gossip;
    sc_ms since; /* of the link's loss, or of death */
    sc_us heard;
    bool decommissioning;
    const char *id, *storage_id, *instance;
    char release[SC_RELEASE_CHARS];
    Sc__Address rpc, blocks, web;
    uint32_t cores, cores_used;
    uint64_t memory, memory_used;
    struct sc_pressure pressure;
    struct sc_arena mem; /* the texts above */
};

enum app_state {
    APP_UNKNOWN, /* known by its executors only: its driver has not registered with this master */
    APP_WAITING,
    APP_RUNNING,
    APP_FINISHED,
    APP_FAILED,
    APP_KILLED
};

/* A worker on which an application's executors fail at startup is passed over for a while, as long as another takes them. */
enum { BACKOFFS_MAX = 8, WORKER_FAILURES_MAX = 3, PASSED_OVER_MS = 30000 };
struct launch_backoff {
    char worker_id[128];
    uint32_t failures; /* in a row; 0: the entry is free */
    sc_ms until;       /* of being passed over; 0: it is not */
};

struct app {
    struct app *next;
    uint64_t peer; /* its driver; 0: no link */
    enum app_state state;
    sc_ms lost_since; /* of the driver's link */
    sc_us started, ended;
    char id[64];
    char driver_id[64];            /* in cluster deploy mode; else empty */
    char shortage[SHORTAGE_CHARS]; /* shortage.c; empty: it does not wait for resources */
    const char *name, *user;
    char release[SC_RELEASE_CHARS];
    sc_ms refuse_at; /* releases.c; 0: it is not to be */
    struct past_executor *past; /* app_page.c; newest first */
    Sc__Address driver, web;
    unsigned char key[32];
    uint32_t cores_max, cores_each, executors_max; /* UINT32_MAX: no bound; cores_each 0: as many as there are */
    uint64_t memory_each;
    uint32_t next_executor, failures;
    sc_ms not_before; /* of the next grant, after failures; 0: now */
    struct launch_backoff backoffs[BACKOFFS_MAX];
    struct executor *executors;
    size_t n_conf;
    Sc__KeyValue **conf;
    struct sc_arena mem; /* texts and conf */
    bool deserted;       /* over because its driver was gone, which may come back */
};

/* A worker that holds something, as others say, but has not registered yet. */
struct awaited {
    struct awaited *next;
    sc_ms until;
    char app_id[64]; /* whose executors it may run; empty: gossip told of it */
    char name[];     /* worker id or instance */
};

/* Of an elected master's current term. */
struct leadership {
    sc_ms until;             /* the end of its lease; SC_NEVER without an election */
    uint64_t epoch_reported; /* the highest of a peer that was refused for it */
    uint64_t version, saved_version; /* count the changes to drivers, and those that the store has */
    struct pending_answer *answers;  /* drivers.h */
};

struct sc_master {
    struct sc_master_options o;
    struct sc_arena mem; /* the options' texts */
    struct sc_outbox out;
    struct sc_when now;
    sc_ms recovery_until;
    sc_us started;
    sc_ms started_ms;
    uint64_t epoch, members_seq;
    uint32_t app_number, driver_number;
    struct leadership leadership;
    bool standby; /* another master leads, or none does: this one knows nothing and grants nothing */
    bool dirty; /* there may be something to grant */
    struct worker *workers;
    struct app *apps, *completed; /* completed: newest first */
    struct awaited *awaited;
    struct driver *drivers; /* drivers.h */
    uint32_t drivers_placed;
};

static inline bool app_over(const struct app *a) { return a->state >= APP_FINISHED; }
static inline bool executor_active(const struct executor *e) { return e->phase <= EXECUTOR_ENDING; }
static inline bool worker_takes_work(const struct worker *w) {
    return w->state == SC_MEMBER_ALIVE && w->peer && !w->decommissioning;
}
/* What of an address must outlive its message. NULL gives an empty one. False when memory is exhausted. */
bool keep_address(struct sc_arena *a, const Sc__Address *from, Sc__Address *to);

/* master.c: forgets everything, as at its start */
void master_reset(struct sc_master *m, struct sc_when now);

/* leadership.c */
void master_lead(struct sc_master *m, struct sc_when now, uint64_t epoch, sc_ms until);
void master_renew(struct sc_master *m, uint64_t epoch, sc_ms until);
void master_stand_by(struct sc_master *m, struct sc_when now); /* closes its peers' links */
/* Before every event, since the process may have been paused: it stands by if its lease has ended. */
bool master_still_leads(struct sc_master *m, struct sc_when now);
bool master_admits(struct sc_master *m, uint64_t peer, uint32_t type, const ProtobufCMessage *msg); /* else it has refused */
bool master_has_workers(const struct sc_master *m);

/* launch_backoff.c */
/* An executor has ended on this worker. False: the worker is passed over already, and the failure does not count again. */
bool note_start(struct sc_master *m, struct app *a, const struct worker *w, bool failed);
bool is_passed_over(const struct app *a, const struct worker *w);
/* Ends the passing over that is due by then. True: there was some. */
bool end_backoffs(struct app *a, sc_ms by);

const char *app_state_name(const struct app *a); /* status.c */

/* shortage.c: after placement, tells drivers why they get no executor */
void report_shortages(struct sc_master *m);

/* releases.c */
bool worker_suits(const struct worker *w, const struct app *a);
void releases_settle(struct sc_master *m); /* after every event */

/* app_page.c */
/* Keeps where an executor that ends has its logs; best effort. */
void remember_executor(struct app *a, const struct executor *e, Sc__ExecutorStatus status, const char *reason);
void forget_executors(struct app *a);
/* A cell with links to stdout and stderr. `w` may be NULL; the other arguments are those of sc_log_url. */
void put_log_links(struct sc_buf *b, const struct worker *w, const char *id, int64_t executor_id);

/* registry.c: workers */
void worker_register(struct sc_master *m, uint64_t peer, const Sc__RegisterWorker *r);
void worker_set_state(struct sc_master *m, struct worker *w, enum sc_member_state state);
void worker_disconnected(struct sc_master *m, struct worker *w);
void worker_dead(struct sc_master *m, struct worker *w, enum sc_member_state how, const char *reason);
struct worker *worker_of_peer(const struct sc_master *m, uint64_t peer);
bool worker_gone(const struct worker *w);
void worker_free(struct worker *w);
Sc__WorkerMember worker_member(const struct worker *w);
void raise_epoch(struct sc_master *m, uint64_t reported, const char *master_id);
void await_worker(struct sc_master *m, const char *name, const char *app_id);
void await_no_more(struct sc_master *m, const char *name); /* NULL: those whose time is up */
bool awaiting(const struct sc_master *m, const struct app *a); /* NULL: anyone, as a new master does */

/* apps.c: applications and their executors */
void tell_granted(struct sc_master *m, const struct app *a, const struct executor *e);
void app_register(struct sc_master *m, uint64_t peer, const Sc__RegisterApplication *r);
struct app *app_find(struct app *list, const char *id);
struct app *app_new(struct sc_master *m, const char *id);
/* Its executors are told to end, its files go. `why` is for the driver (owned); NULL: it asked for it itself. */
void app_end(struct sc_master *m, struct app *a, enum app_state how, struct sc_error *why);
/* Ends what has been without a driver for too long; moves what is over and holds nothing to `completed`. */
void app_settle(struct sc_master *m);
void app_free(struct app *a);
void apps_clear_completed(struct sc_master *m);
struct executor *executor_find(const struct app *a, uint32_t id);
struct executor *executor_add(struct app *a, struct worker *w, uint32_t id, uint32_t cores, uint64_t memory);
void executor_kill(struct sc_master *m, struct app *a, struct executor *e, const char *reason);
/* It has ended: frees what it held, tells the driver, forgets it. */
void executor_ended(struct sc_master *m, struct app *a, struct executor *e, Sc__ExecutorStatus status, int exit_code, const char *reason);
uint32_t app_cores(const struct app *a);
uint32_t app_executors(const struct app *a);
/* PREFIX-YYYYMMDDhhmmss-NNNN */
void format_id(const struct sc_master *m, const char *prefix, sc_us time, uint32_t number, char ret[64]);

/* place.c: grants what can be granted, first come first served */
void schedule(struct sc_master *m);

#endif
