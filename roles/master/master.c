/* Events: which message goes where, and what time brings. */
#include "drivers.h"
#include "roles/common/proto/usage.h"

/* A dead worker is shown for so long. */
#define DEAD_SHOWN_MS (15 * 60 * 1000)

struct sc_error *sc_master_new(const struct sc_master_options *o, struct sc_when now, struct sc_master **ret) {
    struct sc_master *m = calloc(1, sizeof *m);
    SC_TRY_ALLOC(m);
    m->o = *o;
    m->o.url = sc_arena_strdup(&m->mem, o->url);
    m->o.master_id = sc_arena_strdup(&m->mem, o->master_id);
    if (!m->o.url || !m->o.master_id) {
        sc_master_free(m);
        return sc_error_no_memory();
    }
    if (!o->recovery_ms) m->o.recovery_ms = 10000;
    if (!o->worker_lost_ms) m->o.worker_lost_ms = 5000;
    if (!o->driver_lost_ms) m->o.driver_lost_ms = 10000;
    if (!o->driver_lease_ms) m->o.driver_lease_ms = 60000;
    if (!o->max_drivers) m->o.max_drivers = UINT32_MAX;
    if (!o->retained_drivers) m->o.retained_drivers = COMPLETED_MAX;
    master_reset(m, now);
    *ret = m;
    return NULL;
}

static void free_lists(struct sc_master *m) {
    for (struct worker *w = m->workers, *next; w; w = next) next = w->next, worker_free(w);
    for (struct app *a = m->apps, *next; a; a = next) next = a->next, app_free(a);
    for (struct app *a = m->completed, *next; a; a = next) next = a->next, app_free(a);
    for (struct awaited *a = m->awaited, *next; a; a = next) next = a->next, free(a);
    drivers_free(m);
}

void master_reset(struct sc_master *m, struct sc_when now) {
    free_lists(m);
    *m = (struct sc_master){.o = m->o, .mem = m->mem, .out = m->out, .standby = m->o.is_elected, .leadership.until = SC_NEVER};
    m->epoch = m->standby ? 0 : m->o.epoch ? m->o.epoch : 1;
    m->now = now;
    m->started = now.of_day;
    m->started_ms = now.ms;
    m->app_number = m->driver_number = (uint32_t)(now.of_day / 1000 % 1000);
    m->recovery_until = now.ms + m->o.recovery_ms;
}

void sc_master_free(struct sc_master *m) {
    if (!m) return;
    free_lists(m);
    sc_outbox_free(&m->out);
    sc_arena_free(&m->mem);
    free(m);
}

struct sc_outbox *sc_master_outbox(struct sc_master *m) { return &m->out; }

/* ---- messages ------------------------------------------------------------------------------------------------------- */

static void on_executor_state(struct sc_master *m, const struct worker *w, const Sc__ExecutorState *s) {
    struct app *a = app_find(m->apps, s->app_id);
    struct executor *e = a ? executor_find(a, s->executor_id) : NULL;
    if (!e || e->worker != w) return; /* of one that was given up */
    if (s->status == SC__EXECUTOR_STATUS__RUNNING) {
        if (e->phase == EXECUTOR_STARTING) e->phase = EXECUTOR_RUNNING;
    } else if (s->status != SC__EXECUTOR_STATUS__LAUNCHING) {
        executor_ended(m, a, e, s->status, s->exit_code, s->reason);
    }
}

static void on_figures(struct sc_master *m, struct worker *w, const Sc__WorkerFigures *f) {
    for (size_t i = 0; i < f->n_executors; i++) {
        struct app *a = app_find(m->apps, f->executors[i]->app_id);
        struct executor *e = a ? executor_find(a, f->executors[i]->executor_id) : NULL;
        struct sc_usage u;
        if (!e || e->worker != w) continue;
        sc_usage_from_proto(f->executors[i], &u);
        sc_pressure_add_executor(&w->pressure, &e->usage, &u);
        sc_usage_track(&e->usage, &u, m->now.ms);
    }
    sc_pressure_report(&w->pressure, f->host_pressure, w->cores, m->now.ms);
}

static void from_worker(struct sc_master *m, struct worker *w, uint32_t type, const ProtobufCMessage *msg) {
    w->heard = m->now.of_day;
    if (type == SC_MSG_ExecutorState) on_executor_state(m, w, (const Sc__ExecutorState *)msg);
    if (type == SC_MSG_WorkerFigures) on_figures(m, w, (const Sc__WorkerFigures *)msg);
    if (type == SC_MSG_WorkerLeaving) {
        drivers_worker_left(m, w);
        worker_dead(m, w, SC_MEMBER_LEFT, "the worker was shut down");
    }
    if (type == SC_MSG_WorkerDecommissioning) w->decommissioning = m->dirty = true;
    drivers_worker_message(m, w, type, msg);
}

static void on_release(struct sc_master *m, struct app *a, const Sc__ReleaseExecutors *r) {
    for (size_t i = 0; i < r->n_executor_ids; i++) {
        struct executor *e = executor_find(a, r->executor_ids[i]);
        if (e && e->phase < EXECUTOR_ENDING) executor_kill(m, a, e, "released by the driver");
    }
    for (const struct worker *w = m->workers; w && r->started_on[0]; w = w->next) {
        if (strcmp(w->id, r->started_on) != 0) continue;
        note_start(m, a, w, false);
        a->failures = 0;
        a->not_before = 0;
    }
    m->dirty = true;
}

static void from_driver(struct sc_master *m, struct app *a, uint32_t type, const ProtobufCMessage *msg) {
    if (type == SC_MSG_RequestExecutors) {
        a->executors_max = ((const Sc__RequestExecutors *)msg)->total;
        m->dirty = true;
    } else if (type == SC_MSG_ReleaseExecutors) {
        on_release(m, a, (const Sc__ReleaseExecutors *)msg);
    } else if (type == SC_MSG_UnregisterApplication) {
        const char *outcome = ((const Sc__UnregisterApplication *)msg)->outcome;
        app_end(m, a, !strcmp(outcome, "FAILED") ? APP_FAILED : !strcmp(outcome, "KILLED") ? APP_KILLED : APP_FINISHED, NULL);
    }
}

static struct app *app_of_peer(const struct sc_master *m, uint64_t peer) {
    struct app *a = m->apps;
    while (a && a->peer != peer) a = a->next;
    return a;
}

static void on_query(struct sc_master *m, uint64_t peer, const Sc__ClusterQuery *q);

static void settle(struct sc_master *m) {
    releases_settle(m);
    app_settle(m);
    drivers_settle(m);
    schedule(m);
}

void sc_master_message(struct sc_master *m, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *msg) {
    master_still_leads(m, now);
    if (!master_admits(m, peer, type, msg)) return;
    struct worker *w;
    struct app *a;
    switch (type) {
    case SC_MSG_RegisterWorker: worker_register(m, peer, (const Sc__RegisterWorker *)msg); break;
    case SC_MSG_RegisterApplication: app_register(m, peer, (const Sc__RegisterApplication *)msg); break;
    case SC_MSG_ClusterQuery: on_query(m, peer, (const Sc__ClusterQuery *)msg); break;
    case SC_MSG_SubmitDriver: driver_submit(m, peer, (const Sc__SubmitDriver *)msg); break;
    case SC_MSG_DriverRequest: driver_request(m, peer, (const Sc__DriverRequest *)msg); break;
    case SC_MSG_DriverUpdate:
    case SC_MSG_DriverHeartbeat:
    case SC_MSG_DriverBundle:
    case SC_MSG_WorkerDecommissioning:
    case SC_MSG_ExecutorState:
    case SC_MSG_WorkerFigures:
    case SC_MSG_WorkerLeaving:
        if ((w = worker_of_peer(m, peer))) from_worker(m, w, type, msg);
        break;
    case SC_MSG_RequestExecutors:
    case SC_MSG_ReleaseExecutors:
    case SC_MSG_UnregisterApplication:
        if ((a = app_of_peer(m, peer))) from_driver(m, a, type, msg);
        break;
    default: sc_outbox_close(&m->out, peer); /* nothing that one says to a master */
    }
    settle(m);
}

void sc_master_closed(struct sc_master *m, struct sc_when now, uint64_t peer) {
    if (!master_still_leads(m, now)) return;
    struct worker *w = worker_of_peer(m, peer);
    struct app *a = app_of_peer(m, peer);
    if (w) worker_disconnected(m, w);
    if (a) {
        a->peer = 0;
        a->lost_since = now.ms;
    }
    settle(m);
}

/* ---- membership and time -------------------------------------------------------------------------------------------- */

void sc_master_member(struct sc_master *m, struct sc_when now, const char *instance, enum sc_member_state state) {
    if (!master_still_leads(m, now)) return;
    struct worker *w = m->workers;
    while (w && strcmp(w->instance, instance) != 0) w = w->next;
    if (state >= SC_MEMBER_DEAD) {
        await_no_more(m, instance);
        if (w) worker_dead(m, w, state, "the worker was declared dead");
    } else if (!w) {
        if (now.ms < m->recovery_until) await_worker(m, instance, "");
    } else if (!worker_gone(w)) { /* a dead one is alive again when it registers */
        w->gossip = state;
        worker_set_state(m, w, w->peer ? state : SC_MEMBER_SUSPECT);
    }
    settle(m);
}

void sc_master_tick(struct sc_master *m, struct sc_when now) {
    if (!master_still_leads(m, now)) return;
    await_no_more(m, NULL);
    for (struct app *a = m->apps; a; a = a->next) {
        m->dirty |= end_backoffs(a, now.ms);
        if (!a->not_before || a->not_before > now.ms) continue;
        a->not_before = 0;
        m->dirty = true;
    }
    for (struct worker **p = &m->workers, *w; (w = *p);) {
        if (w->state == SC_MEMBER_SUSPECT && !w->peer && now.ms - w->since >= m->o.worker_lost_ms)
            worker_dead(m, w, SC_MEMBER_DEAD, "the connection to the worker was lost");
        if (worker_gone(w) && now.ms - w->since >= DEAD_SHOWN_MS) {
            *p = w->next;
            worker_free(w);
        } else {
            p = &w->next;
        }
    }
    settle(m);
}

sc_ms sc_master_deadline(const struct sc_master *m) {
    sc_ms at = drivers_deadline(m);
    if (awaiting(m, NULL)) at = SC_MIN(at, m->recovery_until);
    for (const struct awaited *a = m->awaited; a; a = a->next) at = SC_MIN(at, a->until);
    for (const struct worker *w = m->workers; w; w = w->next)
        if (!w->peer) at = SC_MIN(at, w->since + (worker_gone(w) ? DEAD_SHOWN_MS : m->o.worker_lost_ms));
    for (const struct app *a = m->apps; a; a = a->next) {
        for (size_t i = 0; i < BACKOFFS_MAX; i++) at = a->backoffs[i].until ? SC_MIN(at, a->backoffs[i].until) : at;
        if (a->not_before) at = SC_MIN(at, a->not_before);
        if (a->refuse_at) at = SC_MIN(at, a->refuse_at);
        sc_ms over = a->lost_since + m->o.driver_lost_ms;
        if (!a->peer && !app_over(a) && over > m->now.ms) at = SC_MIN(at, over); /* later it ends with its last executor */
    }
    return at;
}

/* ---- questions ------------------------------------------------------------------------------------------------------ */

static void on_query(struct sc_master *m, uint64_t peer, const Sc__ClusterQuery *q) {
    struct sc_buf json = {.limit = 15 << 20};
    Sc__ClusterAnswer answer = SC__CLUSTER_ANSWER__INIT;
    struct sc_error *e = q->features ? NULL : sc_master_json(m, m->now, &json);
    if (json.p) answer.json = (char *)json.p;
    answer.runs_drivers = true;
    if (e)
        sc_outbox_close(&m->out, peer);
    else
        sc_outbox_send(&m->out, peer, SC_MSG_ClusterAnswer, &answer.base);
    sc_error_free(e);
    sc_buf_free(&json);
}

const char *sc_master_instance(const struct sc_master *m, uint64_t peer) {
    const struct worker *w = worker_of_peer(m, peer);
    return w ? w->instance : NULL;
}
