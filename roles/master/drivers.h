/* Drivers in cluster deploy mode. Each run of a driver is an attempt, and a supervised driver never has two at once:
 *
 * - A worker starts an attempt only with a lease, and kills a supervised one when its lease ends. It asks for the lease
 *   with the time on its own clock, and the lease counts from that time, so a delayed answer gives nothing extra.
 * - The master renews only the current attempt. It starts the next one when the worker has reported the end, or when a
 *   lease and a margin have passed since it last heard the request.
 * - A new master adopts the drivers that workers report. Its predecessor may have given leases to attempts that it does
 *   not know, so it restarts a driver only after a heartbeat for it, or when a lease and a margin have passed
 *   since its own start.
 *
 * A worker keeps a supervised driver's bundle until another attempt runs, so that it outlives the master. An elected
 * master also stores its drivers (driver_records.c), so its successor knows those that no worker reports. */
#ifndef SC_MASTER_DRIVERS_H
#define SC_MASTER_DRIVERS_H

#include "election/lease.h"
#include "roles/common/proto/submission.h"
#include "state.h"

/* What must be stored again when it changes. */
struct driver_record {
    uint32_t attempt;
    enum sc_submission_state state;
    bool placed, kill_requested, has_bundle;
};

/* A request whose effect is not stored yet. */
struct pending_answer {
    struct pending_answer *next;
    uint64_t peer, version;
    bool is_submission; /* else a kill */
    char driver_id[SC_SUBMISSION_ID_CHARS];
    void (*notify)(void *arg, const struct sc_error *why); /* in place of a peer; called once, with NULL on success */
    void *arg;
};

struct driver {
    struct driver *next;
    struct sc_submission s; /* `attempt` is the current or last one; `reason` says why the last one ended */
    bool placed;            /* the attempt may be running on `worker_id` */
    bool launched_here;     /* by this master */
    bool kill_requested;
    char worker_id[256];
    struct worker *worker; /* on which its cores and memory count; NULL if it is not placed or the worker is dead */
    uint32_t highest_attempt, failures;
    sc_ms placed_at;
    sc_ms give_up_at; /* while it is placed */
    sc_ms not_before; /* of the next attempt: backoff, or the leases of other attempts; 0: now */
    sc_us ended;
    struct sc_buf bundle; /* empty when no attempt can follow, or a worker or the store has yet to send it */

    struct driver_record record;
    uint64_t version, placement_version; /* of struct leadership, at the last change */
    struct sc_object_id stored_bundle;
    bool launch_pending; /* until its placement is stored */
};

static inline bool driver_needs_bundle(const struct driver *d) {
    return !sc_submission_is_over(&d->s) && (d->s.supervise || d->s.state == SC_SUBMITTED);
}

static inline bool driver_is_waiting(const struct driver *d) {
    return !d->placed && !sc_submission_is_over(&d->s);
}

/* drivers.c: the life of a driver */
struct driver *driver_find(const struct sc_master *m, const char *id);
struct driver *driver_add(struct sc_master *m, const struct sc_submission *s); /* NULL: out of memory */
/* Makes `attempt` on `w` the current one. */
void driver_place(struct sc_master *m, struct driver *d, struct worker *w, uint32_t attempt);
/* Frees the attempt's resources. `may_be_alive`: no other attempt starts before its lease has ended. */
void driver_unplace(struct sc_master *m, struct driver *d, bool may_be_alive);
void driver_renew(const struct sc_master *m, struct driver *d);
/* After driver_unplace: the attempt has failed, or did not start. The driver is queued again or ends. */
void driver_retry(struct sc_master *m, struct driver *d, bool started, const char *reason);
void driver_end(struct sc_master *m, struct driver *d, enum sc_submission_state state, const char *reason);
void driver_kill(struct sc_master *m, struct driver *d);
void driver_send_kill(struct sc_master *m, const struct driver *d, const struct worker *w);
void driver_send_forget(struct sc_master *m, const struct driver *d, const struct worker *w, uint32_t attempt);
/* Tells all but the current worker to drop what they keep of it. */
void driver_forget_elsewhere(struct sc_master *m, const struct driver *d);
sc_ms driver_lease_with_margin_ms(const struct driver *d);
void drivers_schedule(struct sc_master *m);
void drivers_settle(struct sc_master *m); /* after every event */
sc_ms drivers_deadline(const struct sc_master *m);
void drivers_clear_completed(struct sc_master *m);
void drivers_free(struct sc_master *m);

/* driver_reports.c: what workers say about drivers */
void drivers_reconcile(struct sc_master *m, struct worker *w, const Sc__RegisterWorker *r);
void drivers_worker_message(struct sc_master *m, struct worker *w, uint32_t type, const ProtobufCMessage *msg);
void drivers_worker_dead(struct sc_master *m, const struct worker *w);
/* It has reported the end of every attempt that it started. */
void drivers_worker_left(struct sc_master *m, const struct worker *w);
/* A new process has this worker's work directory, and has killed what the old one left. */
void drivers_worker_replaced(struct sc_master *m, const struct worker *w);

/* submissions.c: requests of `sparkc submit` */
void driver_submit(struct sc_master *m, uint64_t peer, const Sc__SubmitDriver *request);
void driver_request(struct sc_master *m, uint64_t peer, const Sc__DriverRequest *request);
struct sc_error *driver_enqueue(struct sc_master *m, const Sc__SubmitDriver *request, struct driver **ret);
/* Whether it was submitted to an earlier master, and workers may still be about to report it. */
bool driver_may_be_recovered(const struct sc_master *m, const char *id);
struct sc_error *driver_not_found(const struct sc_master *m, const char *id);
/* The driver with, as its reason, where it runs, why it waits or why it has ended. */
struct sc_submission driver_describe(const struct sc_master *m, const struct driver *d);

void driver_answer(struct sc_master *m, uint64_t peer, const struct driver *d);
void driver_refuse(struct sc_master *m, uint64_t peer, struct sc_error *why, bool may_retry); /* frees `why` */

/* driver_records.c. Without an election everything counts as saved. */
struct driver_record driver_record_of(const struct driver *d);
void driver_record(struct sc_master *m, struct driver *d); /* counts a change, if there was one */
bool driver_placement_is_saved(const struct sc_master *m, const struct driver *d);
void driver_answer_when_saved(struct sc_master *m, uint64_t peer, struct driver *d, bool is_submission);
/* Copies `request`, which waits for all changes so far. False: out of memory. */
bool drivers_await_saved(struct sc_master *m, const struct pending_answer *request);
void drivers_answer_saved(struct sc_master *m);
void drivers_save_failed(struct sc_master *m, const struct sc_error *why);
void drivers_drop_answers(struct sc_master *m); /* their outcome is unknown */

/* driver_pages.c */
void drivers_put_json(struct sc_buf *b, const struct sc_master *m, const char *name, bool over);
void drivers_put_table(struct sc_buf *b, const struct sc_master *m, const char *heading, bool over);

#endif
