#include "drivers.h"

enum { COMPLETED_MAX = 100, HEARTBEAT_MAX_MS = 1000 };

static bool is_active(const struct driver *d) {
    return d->s.state <= SC_SUBMISSION_RUNNING;
}

static struct driver *find_driver(const struct sc_worker *w, const char *id) {
    struct driver *d = w->drivers;
    while (d && strcmp(d->s.id, id) != 0)
        d = d->next;
    return d;
}

struct driver *sc_worker_driver_of_child(const struct sc_worker *w, uint64_t child) {
    struct driver *d = w->drivers;
    while (d && d->child != child)
        d = d->next;
    return d;
}

uint32_t sc_worker_drivers_active(const struct sc_worker *w) {
    uint32_t n = 0;
    for (const struct driver *d = w->drivers; d; d = d->next)
        n += is_active(d);
    return n;
}

static void remove_driver(struct sc_worker *w, struct driver *d) {
    struct driver **p = &w->drivers;
    while (*p != d)
        p = &(*p)->next;
    *p = d->next;
    sc_buf_free(&d->bundle);
    free(d);
}

void sc_worker_drivers_free(struct sc_worker *w) {
    while (w->drivers)
        remove_driver(w, w->drivers);
}

/* ---- reports ---- */

static void report(struct sc_worker *w, const struct sc_submission *s) {
    struct sc_submission_message info;
    Sc__DriverUpdate update = SC__DRIVER_UPDATE__INIT;
    update.driver = sc_submission_to_proto(s, &info);
    if (sc_worker_has_master(w))
        sc_outbox_send(&w->out, w->master_peer, SC_MSG_DriverUpdate, &update.base);
}

bool sc_worker_drivers_list(const struct sc_worker *w, struct sc_arena *a, Sc__RegisterWorker *r) {
    size_t n = 0;
    for (const struct driver *d = w->drivers; d; d = d->next)
        n++;
    struct sc_submission_message *infos = SC_NEW_N(a, struct sc_submission_message, n);
    r->drivers = SC_NEW_N(a, Sc__DriverInfo *, n);
    if (!infos || !r->drivers)
        return false;
    for (const struct driver *d = w->drivers; d; d = d->next, r->n_drivers++)
        r->drivers[r->n_drivers] = sc_submission_to_proto(&d->s, &infos[r->n_drivers]);
    return true;
}

/* ---- the end of an attempt ---- */

/* May free `d`. */
static void conclude(struct sc_worker *w, struct driver *d, enum sc_submission_state state, const char *reason) {
    if (is_active(d)) {
        w->cores_used -= d->s.cores;
        w->memory_used -= d->s.memory_bytes;
    }
    d->child = 0;
    d->lease_until = SC_NEVER;
    d->s.state = state;
    snprintf(d->s.reason, sizeof d->s.reason, "%s", reason);
    report(w, &d->s);
    if (d->superseded || state == SC_SUBMITTED)
        remove_driver(w, d);
    else if (sc_submission_is_over(&d->s))
        sc_buf_free(&d->bundle);
}

/* A restart keeps the bundle, since it has replaced the attempt that had it. */
static void withdraw(struct sc_worker *w, struct driver *d, const char *reason) {
    conclude(w, d, d->s.supervise && d->s.attempt > 1 ? SC_SUBMISSION_RELAUNCHING : SC_SUBMITTED, reason);
}

static void stop_process(struct sc_worker *w, struct driver *d, sc_ms grace_ms, const char *reason) {
    struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_KILL);
    if (o) { /* without memory, a supervised one still ends with its lease */
        o->child = d->child;
        o->grace_ms = grace_ms;
    }
    if (!d->stopped)
        d->stopped = reason;
}

void sc_worker_driver_ended(struct sc_worker *w, struct driver *d, int code, const struct sc_error *why) {
    char text[sizeof d->s.reason];
    struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_DRIVER_ENDED);
    if (o && !(o->app_id = sc_arena_strdup(&w->orders_mem, d->s.id)))
        o->what = SC_WORKER_NOTHING;
    if (code && w->now.ms >= d->lease_until && !d->stopped)
        d->stopped = "its lease with the master expired";
    d->s.exit_code = why ? -1 : code < 0 ? 128 - code : code;
    if (d->kill_requested)
        conclude(w, d, SC_SUBMISSION_KILLED, "killed on request");
    else if (!code && !why && !d->stopped)
        conclude(w, d, SC_SUBMISSION_FINISHED, "");
    else
        conclude(w, d, d->s.supervise ? SC_SUBMISSION_RELAUNCHING : SC_SUBMISSION_FAILED,
                 d->stopped ? d->stopped : sc_worker_describe_exit(code, why, d->last_error, text, sizeof text));
}

void sc_worker_drivers_disconnected(struct sc_worker *w) {
    for (struct driver *d = w->drivers, *next; d; d = next) {
        next = d->next;
        if (d->s.state == SC_SUBMITTED)
            withdraw(w, d, "the connection to the master was lost");
    }
}

void sc_worker_drivers_stop(struct sc_worker *w) {
    for (struct driver *d = w->drivers, *next; d; d = next) {
        next = d->next;
        if (d->s.state == SC_SUBMITTED)
            withdraw(w, d, "its worker was shut down");
        else if (d->s.state == SC_SUBMISSION_RUNNING)
            stop_process(w, d, w->o.stop_ms, "its worker was shut down");
    }
}

/* ---- leases ---- */

static bool wants_lease(const struct driver *d) {
    return d->s.state == SC_SUBMITTED || d->lease_until != SC_NEVER;
}

static void send_heartbeat(struct sc_worker *w) {
    struct sc_arena a = {0};
    Sc__DriverHeartbeat heartbeat = SC__DRIVER_HEARTBEAT__INIT;
    uint32_t n = sc_worker_drivers_active(w);
    Sc__DriverAttempt *attempts = SC_NEW_N(&a, Sc__DriverAttempt, n);
    sc_ms interval_ms = HEARTBEAT_MAX_MS;
    heartbeat.sent_ms = w->now.ms;
    heartbeat.attempts = SC_NEW_N(&a, Sc__DriverAttempt *, n);
    for (struct driver *d = w->drivers; d && attempts && heartbeat.attempts; d = d->next) {
        if (!wants_lease(d))
            continue;
        Sc__DriverAttempt *attempt = &attempts[heartbeat.n_attempts];
        sc__driver_attempt__init(attempt);
        attempt->driver_id = d->s.id;
        attempt->attempt = d->s.attempt;
        heartbeat.attempts[heartbeat.n_attempts++] = attempt;
        interval_ms = SC_MIN(interval_ms, (sc_ms)d->s.lease_ms / 8 + 1);
    }
    if (heartbeat.n_attempts)
        sc_outbox_send(&w->out, w->master_peer, SC_MSG_DriverHeartbeat, &heartbeat.base);
    w->heartbeat_at = w->now.ms + interval_ms;
    sc_arena_free(&a);
}

static void start_process(struct sc_worker *w, struct driver *d, sc_ms lease_until) {
    const char *id = sc_arena_strdup(&w->orders_mem, d->s.id);
    struct sc_worker_order *o = id ? sc_worker_add_order(w, SC_WORKER_LAUNCH_DRIVER) : NULL;
    if (!o)
        return; /* the next lease tries again */
    d->s.state = SC_SUBMISSION_RUNNING;
    o->child = d->child = ++w->last_child;
    o->lease_until = d->lease_until = d->s.supervise ? lease_until : SC_NEVER;
    o->app_id = id;
    o->start = d->bundle.p;
    o->start_bytes = d->bundle.n;
}

static void on_lease(struct sc_worker *w, const Sc__DriverLease *lease) {
    if (lease->sent_ms > w->now.ms)
        return;
    for (size_t i = 0; i < lease->n_attempts; i++) {
        struct driver *d = find_driver(w, lease->attempts[i]->driver_id);
        if (!d || d->s.attempt != lease->attempts[i]->attempt)
            continue;
        sc_ms until = lease->sent_ms + d->s.lease_ms;
        if (d->s.state == SC_SUBMITTED && until > w->now.ms) {
            start_process(w, d, until);
        } else if (w->now.ms < d->lease_until && until > d->lease_until) {
            struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_RENEW);
            if (!o)
                continue;
            o->child = d->child;
            o->lease_until = d->lease_until = until;
        }
    }
}

static bool is_heartbeating(const struct sc_worker *w) {
    const struct driver *d = w->drivers;
    while (d && !wants_lease(d))
        d = d->next;
    return d && w->link == REGISTERED;
}

void sc_worker_drivers_settle(struct sc_worker *w) {
    for (struct driver *d = w->drivers; d; d = d->next) {
        if (w->now.ms < d->lease_until)
            continue;
        d->lease_until = SC_NEVER;
        stop_process(w, d, 0, "its lease with the master expired");
    }
    if (is_heartbeating(w) && w->now.ms >= w->heartbeat_at)
        send_heartbeat(w);
}

sc_ms sc_worker_drivers_deadline(const struct sc_worker *w) {
    sc_ms at = is_heartbeating(w) ? w->heartbeat_at : SC_NEVER;
    for (const struct driver *d = w->drivers; d; d = d->next)
        at = SC_MIN(at, d->lease_until);
    return at;
}

/* ---- the master's orders ---- */

/* Only when a driver arrives: by then the master has heard of every end. */
static void drop_oldest_completed(struct sc_worker *w) {
    uint32_t n = 0;
    for (struct driver *d = w->drivers, *next; d; d = next) {
        next = d->next;
        if (sc_submission_is_over(&d->s) && ++n >= COMPLETED_MAX)
            remove_driver(w, d);
    }
}

static const char *accept_driver(struct sc_worker *w, const struct sc_submission *s, ProtobufCBinaryData bundle) {
    struct driver *earlier = find_driver(w, s->id);
    if (earlier && is_active(earlier))
        return "an earlier attempt is still stopping";
    const char *refusal = sc_worker_refusal(w, s->cores, s->memory_bytes);
    if (refusal)
        return refusal;
    struct driver *d = calloc(1, sizeof *d);
    if (d)
        sc_put_bytes(&d->bundle, bundle.data, bundle.len);
    if (!d || d->bundle.failed) {
        free(d);
        return "the worker is out of memory";
    }
    if (earlier)
        remove_driver(w, earlier);
    drop_oldest_completed(w);
    d->s = *s;
    d->lease_until = SC_NEVER;
    d->next = w->drivers;
    w->drivers = d;
    w->cores_used += s->cores;
    w->memory_used += s->memory_bytes;
    w->heartbeat_at = w->now.ms;
    return NULL;
}

static void on_launch(struct sc_worker *w, const Sc__LaunchDriver *launch) {
    struct sc_submission s;
    if (!sc_submission_from_proto(launch->driver, &s)) {
        sc_outbox_close(&w->out, w->master_peer);
        return;
    }
    s.state = SC_SUBMITTED;
    s.exit_code = -1;
    s.reason[0] = 0;
    const char *refusal = accept_driver(w, &s, launch->bundle);
    if (!refusal)
        return;
    snprintf(s.reason, sizeof s.reason, "%s", refusal);
    report(w, &s);
}

static void on_kill(struct sc_worker *w, const Sc__KillDriver *kill) {
    struct driver *d = find_driver(w, kill->driver_id);
    if (!d || d->kill_requested || sc_submission_is_over(&d->s))
        return;
    d->kill_requested = true;
    if (d->s.state == SC_SUBMISSION_RUNNING)
        stop_process(w, d, w->o.driver_stop_ms, "killed on request");
    else
        conclude(w, d, SC_SUBMISSION_KILLED, "killed on request");
}

static void on_forget(struct sc_worker *w, const Sc__ForgetDriver *forget) {
    struct driver *d = find_driver(w, forget->driver_id);
    if (!d || d->s.attempt > forget->attempt)
        return;
    d->superseded = true;
    if (d->s.state == SC_SUBMISSION_RUNNING)
        stop_process(w, d, 0, "the master had given it up");
    else if (d->s.state == SC_SUBMITTED)
        conclude(w, d, SC_SUBMITTED, "the master had given it up");
    else
        remove_driver(w, d);
}

static void on_fetch(struct sc_worker *w, const Sc__FetchBundle *fetch) {
    struct driver *d = find_driver(w, fetch->driver_id);
    if (!d || !d->bundle.n)
        return;
    Sc__DriverBundle message = SC__DRIVER_BUNDLE__INIT;
    message.driver_id = d->s.id;
    message.bundle = (ProtobufCBinaryData){d->bundle.n, d->bundle.p};
    sc_outbox_send(&w->out, w->master_peer, SC_MSG_DriverBundle, &message.base);
}

bool sc_worker_driver_message(struct sc_worker *w, uint32_t type, const ProtobufCMessage *msg) {
    switch (type) {
    case SC_MSG_LaunchDriver:
        if (sc_worker_fence(w, ((const Sc__LaunchDriver *)msg)->epoch))
            on_launch(w, (const Sc__LaunchDriver *)msg);
        return true;
    case SC_MSG_DriverLease:
        if (sc_worker_fence(w, ((const Sc__DriverLease *)msg)->epoch))
            on_lease(w, (const Sc__DriverLease *)msg);
        return true;
    case SC_MSG_KillDriver:
        if (sc_worker_fence(w, ((const Sc__KillDriver *)msg)->epoch))
            on_kill(w, (const Sc__KillDriver *)msg);
        return true;
    case SC_MSG_ForgetDriver:
        if (sc_worker_fence(w, ((const Sc__ForgetDriver *)msg)->epoch))
            on_forget(w, (const Sc__ForgetDriver *)msg);
        return true;
    case SC_MSG_FetchBundle:
        on_fetch(w, (const Sc__FetchBundle *)msg);
        return true;
    default:
        return false;
    }
}

void sc_worker_driver_running(struct sc_worker *w, struct driver *d) {
    if (!d->s.supervise)
        sc_buf_free(&d->bundle);
    report(w, &d->s);
}
