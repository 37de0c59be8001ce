/* Applications: registration, their executors, and their end. */
#include <time.h>

#include "kill.h"

static void tell_removed(struct sc_master *m, uint64_t driver, const char *app_id, struct sc_error *why) {
    struct sc_arena a = {0};
    const struct app *app = app_find_any(m, app_id);
    Sc__ApplicationRemoved r = SC__APPLICATION_REMOVED__INIT;
    r.epoch = m->epoch;
    r.app_id = (char *)(uintptr_t)app_id;
    r.is_killed = app && app->state == APP_KILLED;
    r.reason = sc_error_to_proto(&a, why);
    sc_outbox_send(&m->out, driver, SC_MSG_ApplicationRemoved, &r.base);
    sc_arena_free(&a);
    sc_error_free(why);
}

/* ---- executors ------------------------------------------------------------------------------------------------------ */

struct executor *executor_find(const struct app *a, uint32_t id) {
    struct executor *e = a->executors;
    while (e && e->id != id) e = e->next;
    return e;
}

struct executor *executor_add(struct app *a, struct worker *w, uint32_t id, uint32_t cores, uint64_t memory) {
    struct executor *e = calloc(1, sizeof *e), **end = &a->executors;
    if (!e) return NULL;
    *e = (struct executor){.worker = w, .id = id, .cores = cores, .memory = memory};
    while (*end) end = &(*end)->next;
    *end = e;
    w->cores_used += cores;
    w->memory_used += memory;
    if (id >= a->next_executor && id < UINT32_MAX) a->next_executor = id + 1;
    return e;
}

static void executor_remove(struct app *a, struct executor *e) {
    struct executor **p = &a->executors;
    while (*p != e) p = &(*p)->next;
    *p = e->next;
    if (e->worker) {
        e->worker->cores_used -= e->cores;
        e->worker->memory_used -= e->memory;
    }
    free(e);
}

void tell_granted(struct sc_master *m, const struct app *a, const struct executor *e) {
    if (!a->peer || !e->worker) return;
    Sc__Resources res = SC__RESOURCES__INIT;
    res.cores = e->cores, res.memory = e->memory;
    Sc__WorkerMember w = worker_member(e->worker);
    Sc__ExecutorGranted g = SC__EXECUTOR_GRANTED__INIT;
    g.epoch = m->epoch, g.executor_id = e->id, g.resources = &res;
    g.worker_id = w.worker_id, g.storage_id = w.storage_id, g.worker_rpc = w.rpc, g.worker_blocks = w.blocks;
    sc_outbox_send(&m->out, a->peer, SC_MSG_ExecutorGranted, &g.base);
}

void executor_kill(struct sc_master *m, struct app *a, struct executor *e, const char *reason) {
    if (!e->worker) return;
    if (e->phase < EXECUTOR_ENDING) e->phase = EXECUTOR_ENDING;
    Sc__KillExecutor k = SC__KILL_EXECUTOR__INIT;
    k.epoch = m->epoch, k.executor_id = e->id, k.app_id = a->id, k.reason = (char *)(uintptr_t)reason;
    sc_outbox_send(&m->out, e->worker->peer, SC_MSG_KillExecutor, &k.base);
}

/* One that lives shorter than this was not started well, whatever its exit status. */
#define STARTED_WELL_MS 10000

/* The first two replacements come at once; then the wait doubles from 25 ms to 30 s. */
static sc_ms backoff_ms(uint32_t failures) {
    return failures < 3 ? 0 : SC_MIN((sc_ms)25 << SC_MIN(failures - 3, 16u), (sc_ms)30000);
}

static void count_failure(struct sc_master *m, struct app *a, const struct executor *e, bool failed, const char *reason) {
    if (e->phase >= EXECUTOR_ENDING || e->worker->decommissioning) return;
    failed &= m->now.ms - e->since < STARTED_WELL_MS;
    if (!note_start(m, a, e->worker, failed)) return;
    if (!failed) {
        a->failures = 0;
        return;
    }
    sc_ms wait_ms = backoff_ms(++a->failures);
    if (wait_ms) a->not_before = m->now.ms + wait_ms;
    if (a->failures < EXECUTOR_FAILURES_MAX) return;
    for (const struct executor *o = a->executors; o; o = o->next)
        if (o != e && o->phase == EXECUTOR_RUNNING && m->now.ms - o->since >= STARTED_WELL_MS) return;
    char text[1024];
    snprintf(text, sizeof text, "%d consecutive executors failed at startup; last failure: %s (on %s)", EXECUTOR_FAILURES_MAX,
             reason, e->worker->rpc.host);
    app_end(m, a, APP_FAILED, SC_ERR(JOB_ABORTED, {"reason", text}));
}

void executor_ended(struct sc_master *m, struct app *a, struct executor *e, Sc__ExecutorStatus status, int exit_code, const char *reason) {
    if (executor_active(e)) {
        Sc__ExecutorRemoved r = SC__EXECUTOR_REMOVED__INIT;
        r.epoch = m->epoch, r.executor_id = e->id, r.status = status, r.exit_code = exit_code, r.reason = (char *)(uintptr_t)reason;
        sc_outbox_send(&m->out, a->peer, SC_MSG_ExecutorRemoved, &r.base);
        if (!app_over(a)) count_failure(m, a, e, status == SC__EXECUTOR_STATUS__FAILED || exit_code != 0, reason);
        remember_executor(a, e, status, reason);
    }
    executor_remove(a, e);
    m->dirty = true;
}

uint32_t app_cores(const struct app *a) {
    uint32_t n = 0;
    for (const struct executor *e = a->executors; e; e = e->next) n += executor_active(e) ? e->cores : 0;
    return n;
}

uint32_t app_executors(const struct app *a) {
    uint32_t n = 0;
    for (const struct executor *e = a->executors; e; e = e->next) n += executor_active(e);
    return n;
}

/* ---- registration --------------------------------------------------------------------------------------------------- */

struct app *app_find(struct app *list, const char *id) {
    while (list && strcmp(list->id, id) != 0) list = list->next;
    return list;
}

/* A new entry, also for one whose driver has come back after all. */
struct app *app_new(struct sc_master *m, const char *id) {
    struct app **old = &m->completed, *back = app_find(m->completed, id);
    if (back) {
        while (*old != back) old = &(*old)->next;
        *old = back->next;
        app_free(back);
    }
    size_t n = 0;
    struct app **end = &m->apps;
    for (; *end; end = &(*end)->next) n++;
    struct app *a = n < APPS_MAX ? calloc(1, sizeof *a) : NULL;
    if (!a) return NULL;
    *a = (struct app){.user = "", .started = m->now.of_day, .lost_since = m->now.ms};
    snprintf(a->id, sizeof a->id, "%s", id);
    a->name = a->id;
    if (m->o.is_elected && m->now.ms - m->started_ms < m->o.recovery_ms) { /* IDs give the queue its former order */
        for (end = &m->apps; *end && strcmp((*end)->id, id) < 0;) end = &(*end)->next;
        a->next = *end;
    }
    return *end = a;
}

void app_free(struct app *a) {
    for (struct executor *e = a->executors, *next; e; e = next) {
        next = e->next;
        free(e);
    }
    forget_executors(a);
    sc_arena_free(&a->mem);
    free(a);
}

void apps_clear_completed(struct sc_master *m) {
    while (m->completed) {
        struct app *a = m->completed;
        m->completed = a->next;
        app_free(a);
    }
}

/* app-YYYYMMDDhhmmss-NNNN, as Spark's. No two masters may give the same, though nothing tells what the last one gave: the second
 * in which this one began is never used, and the number counts from the millisecond, for those that live shorter than a second. */
void format_id(const struct sc_master *m, const char *prefix, sc_us time, uint32_t number, char ret[64]) {
    time_t at = (time_t)(SC_MAX(time, m->started + 1000000) / 1000000);
    struct tm tm;
    char stamp[32];
    if (!gmtime_r(&at, &tm) || !strftime(stamp, sizeof stamp, "%Y%m%d%H%M%S", &tm)) stamp[0] = 0;
    snprintf(ret, 64, "%s-%s-%04" PRIu32, prefix, stamp, number);
}

static bool fill(struct sc_master *m, struct app *a, const Sc__RegisterApplication *r) {
    struct app n = *a;
    n.mem = (struct sc_arena){0};
    n.name = sc_arena_strndup(&n.mem, r->name, strnlen(r->name, 256));
    n.user = sc_arena_strndup(&n.mem, r->user, strnlen(r->user, 64));
    n.n_conf = r->n_conf;
    n.conf = SC_NEW_N(&n.mem, Sc__KeyValue *, r->n_conf);
    bool ok = n.name && n.user && n.conf && keep_address(&n.mem, r->driver, &n.driver) && keep_address(&n.mem, r->web, &n.web);
    for (size_t i = 0; ok && i < r->n_conf; i++) {
        Sc__KeyValue *kv = n.conf[i] = SC_NEW(&n.mem, Sc__KeyValue);
        if (!kv) ok = false;
        else sc__key_value__init(kv), kv->key = sc_arena_strdup(&n.mem, r->conf[i]->key), kv->value = sc_arena_strdup(&n.mem, r->conf[i]->value);
        ok = ok && kv->key && kv->value;
    }
    uint32_t cores_max = r->cores_max ? r->cores_max : m->o.default_cores;
    n.cores_max = cores_max ? cores_max : UINT32_MAX;
    n.executors_max = r->limits_executors ? r->executors_max : UINT32_MAX;
    snprintf(n.release, sizeof n.release, "%s", r->release);
    snprintf(n.driver_id, sizeof n.driver_id, "%s", r->driver_id);
    n.shortage[0] = 0;
    n.cores_each = r->per_executor->cores;
    n.memory_each = r->per_executor->memory;
    n.next_executor = SC_MAX(a->next_executor, r->next_executor_id);
    sc_arena_free(ok ? &a->mem : &n.mem);
    if (ok) *a = n;
    return ok;
}

static void tell_registered(struct sc_master *m, const struct app *a) {
    struct sc_arena mem = {0};
    size_t n = 0, k = 0;
    for (const struct worker *w = m->workers; w; w = w->next) n += !worker_gone(w);
    Sc__WorkerMember *members = SC_NEW_N(&mem, Sc__WorkerMember, n), **list = SC_NEW_N(&mem, Sc__WorkerMember *, n);
    Sc__ApplicationRegistered r = SC__APPLICATION_REGISTERED__INIT;
    r.epoch = m->epoch, r.app_id = (char *)(uintptr_t)a->id, r.master_id = (char *)(uintptr_t)m->o.master_id;
    r.app_key.data = (uint8_t *)(uintptr_t)a->key, r.app_key.len = sizeof a->key;
    r.members_seq = m->members_seq;
    if (members && list) {
        for (const struct worker *w = m->workers; w; w = w->next)
            if (!worker_gone(w)) members[k] = worker_member(w), list[k] = &members[k], k++;
        r.n_members = n, r.members = list;
        sc_outbox_send(&m->out, a->peer, SC_MSG_ApplicationRegistered, &r.base);
    } else {
        sc_outbox_close(&m->out, a->peer);
    }
    sc_arena_free(&mem);
}

/* What a driver that comes back believes to have, against what there is. */
static void reconcile(struct sc_master *m, struct app *a, const Sc__RegisterApplication *r) {
    for (const struct executor *e = a->executors; e; e = e->next)
        if (executor_active(e)) tell_granted(m, a, e);
    for (size_t i = 0; i < r->n_executors; i++) {
        const Sc__ExecutorInfo *x = r->executors[i];
        const struct executor *e = executor_find(a, x->executor_id);
        if (e && executor_active(e)) continue;
        const struct worker *w = m->workers;
        while (w && strcmp(w->id, x->worker_id) != 0) w = w->next;
        if (!e && !w) { /* we shall hear of it when its worker registers */
            await_worker(m, x->worker_id, a->id);
            continue;
        }
        Sc__ExecutorRemoved gone = SC__EXECUTOR_REMOVED__INIT;
        gone.epoch = m->epoch, gone.executor_id = x->executor_id, gone.status = SC__EXECUTOR_STATUS__LOST;
        gone.reason = (char *)"the executor exited while the driver was disconnected";
        sc_outbox_send(&m->out, a->peer, SC_MSG_ExecutorRemoved, &gone.base);
    }
}

static const char *refusal(struct sc_master *m, const Sc__RegisterApplication *r) {
    const struct app *a = r->app_id[0] ? app_find(m->apps, r->app_id) : NULL, *done = r->app_id[0] ? app_find(m->completed, r->app_id) : NULL;
    if (r->app_id[0] && !sc_app_id_ok(r->app_id)) return "invalid application ID";
    if (a && a->peer && r->driver && (a->driver.port != r->driver->port || strcmp(a->driver.host, r->driver->host) != 0)) return "the application ID is in use by another driver";
    if (a ? a->state == APP_KILLED : done && done->state == APP_KILLED) return "the application was killed";
    if ((a && app_over(a)) || (!a && done && !done->deserted)) return "the application has already finished";
    if (!r->per_executor || r->per_executor->memory < 1u << 20 || r->per_executor->memory > INT64_MAX) return "executor memory must be at least 1m";
    if (!r->driver || !r->driver->host[0]) return "the driver address is missing";
    return NULL;
}

void app_register(struct sc_master *m, uint64_t peer, const Sc__RegisterApplication *r) {
    const char *no = refusal(m, r);
    if (no) {
        tell_removed(m, peer, r->app_id, SC_ERR(PEER_REFUSED, {"peer", m->o.url}, {"reason", no}));
        return;
    }
    raise_epoch(m, r->highest_epoch, r->master_id);
    char id[64];
    if (r->app_id[0])
        snprintf(id, sizeof id, "%s", r->app_id);
    else
        do /* a predecessor whose clock is ahead may have used it */
            format_id(m, "app", m->now.of_day, m->app_number++, id);
        while (app_find(m->apps, id));
    struct app *a = app_find(m->apps, id);
    if (!a) a = app_new(m, id);
    if (!a || !fill(m, a, r)) {
        tell_removed(m, peer, id, sc_error_no_memory());
        return; /* what app_new made ends by itself: it has no driver */
    }
    if (r->app_key.len == sizeof a->key)
        memcpy(a->key, r->app_key.data, sizeof a->key);
    else if (m->o.app_key)
        m->o.app_key(m->o.arg, id, m->epoch, a->key);
    if (a->peer != peer) sc_outbox_close(&m->out, a->peer);
    a->peer = peer;
    a->state = app_executors(a) ? APP_RUNNING : APP_WAITING;
    tell_registered(m, a);
    reconcile(m, a, r);
    m->dirty = true;
}

/* ---- the end -------------------------------------------------------------------------------------------------------- */

void app_end(struct sc_master *m, struct app *a, enum app_state how, struct sc_error *why) {
    if (app_over(a)) {
        sc_error_free(why);
        return;
    }
    a->state = how;
    a->ended = m->now.of_day;
    if (why) tell_removed(m, a->peer, a->id, why);
    a->peer = 0;
    for (struct executor *e = a->executors; e; e = e->next)
        if (e->phase < EXECUTOR_ENDING) e->phase = EXECUTOR_ENDING;
    Sc__ApplicationGone g = SC__APPLICATION_GONE__INIT;
    g.epoch = m->epoch;
    g.app_id = a->id;
    for (const struct worker *w = m->workers; w; w = w->next) sc_outbox_send(&m->out, w->peer, SC_MSG_ApplicationGone, &g.base);
    m->dirty = true;
}

static bool holds_anything(const struct app *a) {
    for (const struct executor *e = a->executors; e; e = e->next)
        if (e->worker) return true;
    return false;
}

/* Nobody unregistered it. Its files stay until the workers' leases with the driver expire: it may only have lost us. */
static void desert(struct sc_master *m, struct app *a) {
    a->state = APP_FAILED;
    a->deserted = true;
    a->ended = m->now.of_day;
}

void app_settle(struct sc_master *m) {
    for (struct app **p = &m->apps, *a; (a = *p);) {
        bool held = holds_anything(a);
        if (!app_over(a) && !a->peer && !held && m->now.ms - a->lost_since >= m->o.driver_lost_ms) desert(m, a);
        if (!app_over(a) || held) {
            p = &a->next;
            continue;
        }
        *p = a->next;
        a->next = m->completed;
        m->completed = a;
    }
    size_t n = 0;
    struct app **p = &m->completed;
    for (; *p && n < COMPLETED_MAX; n++) p = &(*p)->next;
    for (struct app *a = *p, *next; a; a = next) {
        next = a->next;
        app_free(a);
    }
    *p = NULL;
}
