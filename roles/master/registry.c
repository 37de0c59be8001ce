/* Workers: registration, what they still hold, and their end. */
#include "drivers.h"

bool keep_address(struct sc_arena *a, const Sc__Address *from, Sc__Address *to) {
    sc__address__init(to);
    if (!from) return true;
    to->port = from->port;
    to->tls = from->tls;
    to->host = sc_arena_strdup(a, from->host);
    return to->host != NULL;
}

struct worker *worker_of_peer(const struct sc_master *m, uint64_t peer) {
    struct worker *w = m->workers;
    while (w && w->peer != peer) w = w->next;
    return w;
}

static struct worker *worker_find(const struct sc_master *m, const char *id) {
    struct worker *w = m->workers;
    while (w && strcmp(w->id, id) != 0) w = w->next;
    return w;
}

bool worker_gone(const struct worker *w) { return w->state == SC_MEMBER_DEAD || w->state == SC_MEMBER_LEFT; }

void worker_free(struct worker *w) {
    sc_arena_free(&w->mem);
    free(w);
}

Sc__WorkerMember worker_member(const struct worker *w) {
    Sc__WorkerMember r = SC__WORKER_MEMBER__INIT;
    r.worker_id = (char *)(uintptr_t)w->id;
    r.storage_id = (char *)(uintptr_t)w->storage_id;
    r.state = w->state;
    r.rpc = (Sc__Address *)(uintptr_t)&w->rpc;
    r.blocks = (Sc__Address *)(uintptr_t)&w->blocks;
    return r;
}

/* ---- whom a new master waits for ------------------------------------------------------------------------------------ */

void await_worker(struct sc_master *m, const char *name, const char *app_id) {
    if (!name[0]) return;
    for (const struct awaited *a = m->awaited; a; a = a->next)
        if (!strcmp(a->name, name) && !strcmp(a->app_id, app_id)) return;
    struct awaited *a = calloc(1, sizeof *a + strlen(name) + 1);
    if (!a) return; /* it then grants a little early, which costs fairness, not correctness */
    memcpy(a->name, name, strlen(name) + 1);
    snprintf(a->app_id, sizeof a->app_id, "%s", app_id);
    a->until = m->now.ms + m->o.recovery_ms;
    a->next = m->awaited;
    m->awaited = a;
}

void await_no_more(struct sc_master *m, const char *name) {
    for (struct awaited **p = &m->awaited, *a; (a = *p);) {
        if (name ? strcmp(a->name, name) != 0 : a->until > m->now.ms) {
            p = &a->next;
            continue;
        }
        *p = a->next;
        free(a);
        m->dirty = true;
    }
}

/* At first a master waits for all of them before it grants anything. Later it only holds back those applications whose
 * executors it may not know yet: their drivers and workers may find out at different times that it was away. */
bool awaiting(const struct sc_master *m, const struct app *app) {
    for (const struct awaited *a = m->awaited; a; a = a->next)
        if (app ? !strcmp(a->app_id, app->id) : m->now.ms < m->recovery_until) return true;
    return false;
}

/* The epoch stands above all that was ever seen from another master, so that nobody takes our word for an old one's. */
void raise_epoch(struct sc_master *m, uint64_t reported, const char *master_id) {
    if (reported >= m->epoch && reported < UINT64_MAX / 2 && strcmp(master_id, m->o.master_id) != 0) m->epoch = reported + 1;
}

/* ---- state ---------------------------------------------------------------------------------------------------------- */

void worker_set_state(struct sc_master *m, struct worker *w, enum sc_member_state state) {
    if (w->state == state) return;
    w->state = state;
    m->dirty = true;
    Sc__WorkerMember member = worker_member(w);
    Sc__MembershipChange c = SC__MEMBERSHIP_CHANGE__INIT;
    c.epoch = m->epoch;
    c.seq = ++m->members_seq;
    c.member = &member;
    for (const struct app *a = m->apps; a; a = a->next) sc_outbox_send(&m->out, a->peer, SC_MSG_MembershipChange, &c.base);
}

void worker_disconnected(struct sc_master *m, struct worker *w) {
    w->peer = 0;
    w->since = m->now.ms;
    worker_set_state(m, w, SC_MEMBER_SUSPECT);
}

void worker_dead(struct sc_master *m, struct worker *w, enum sc_member_state how, const char *reason) {
    if (worker_gone(w)) return;
    sc_outbox_close(&m->out, w->peer);
    w->peer = 0;
    w->since = m->now.ms;
    worker_set_state(m, w, how);
    for (struct app *a = m->apps; a; a = a->next)
        for (struct executor *e = a->executors; e; e = e->next) {
            if (e->worker != w) continue;
            if (executor_active(e)) {
                Sc__ExecutorRemoved r = SC__EXECUTOR_REMOVED__INIT;
                r.epoch = m->epoch, r.executor_id = e->id, r.status = SC__EXECUTOR_STATUS__LOST;
                r.reason = (char *)(uintptr_t)reason;
                sc_outbox_send(&m->out, a->peer, SC_MSG_ExecutorRemoved, &r.base);
            }
            remember_executor(a, e, SC__EXECUTOR_STATUS__LOST, reason);
            e->worker = NULL;
            e->phase = EXECUTOR_LOST;
        }
    drivers_worker_dead(m, w);
    w->cores_used = 0;
    w->memory_used = 0;
}

/* ---- registration --------------------------------------------------------------------------------------------------- */

static bool valid(const Sc__RegisterWorker *r) {
    return r->worker_id[0] && strlen(r->worker_id) < 256 && strlen(r->storage_id) < 128 && strlen(r->instance) < 64 && r->offered &&
           r->offered->cores && r->offered->cores <= 65536 && r->offered->memory <= INT64_MAX && r->rpc && r->rpc->host[0];
}

/* Leaves w as it was when memory is exhausted. */
static bool fill(struct worker *w, const Sc__RegisterWorker *r) {
    struct worker n = *w;
    n.mem = (struct sc_arena){0};
    n.id = sc_arena_strdup(&n.mem, r->worker_id);
    n.storage_id = sc_arena_strdup(&n.mem, r->storage_id);
    n.instance = sc_arena_strdup(&n.mem, r->instance);
    n.cores = r->offered->cores;
    n.memory = r->offered->memory;
    snprintf(n.release, sizeof n.release, "%s", r->release);
    n.decommissioning = r->decommissioning;
    bool ok = n.id && n.storage_id && n.instance && keep_address(&n.mem, r->rpc, &n.rpc) && keep_address(&n.mem, r->blocks, &n.blocks) &&
              keep_address(&n.mem, r->web, &n.web);
    sc_arena_free(ok ? &w->mem : &n.mem);
    if (ok) *w = n;
    return ok;
}

static struct worker *worker_add(struct sc_master *m) {
    size_t n = 0;
    struct worker **end = &m->workers;
    for (; *end; end = &(*end)->next) n++;
    struct worker *w = n < WORKERS_MAX ? calloc(1, sizeof *w) : NULL;
    if (!w) return NULL;
    w->state = SC_MEMBER_LEFT; /* until it is filled: its first state is then a change */
    return *end = w;
}

static void worker_drop(struct sc_master *m, struct worker *w) {
    struct worker **p = &m->workers;
    while (*p != w) p = &(*p)->next;
    *p = w->next;
    worker_free(w);
}

/* An older process of the same storage or address is gone, whether or not anyone has noticed. */
static void supersede(struct sc_master *m, const Sc__RegisterWorker *r) {
    for (struct worker *w = m->workers, *next; w; w = next) {
        next = w->next;
        bool same_storage = r->storage_id[0] && !strcmp(w->storage_id, r->storage_id);
        bool same_address = w->rpc.port == r->rpc->port && !strcmp(w->rpc.host, r->rpc->host);
        if (!strcmp(w->id, r->worker_id) || !(same_storage || same_address)) continue;
        worker_dead(m, w, SC_MEMBER_DEAD, "the worker was restarted");
        if (same_storage && !strcmp(w->rpc.host, r->rpc->host)) drivers_worker_replaced(m, w);
        worker_drop(m, w);
    }
}

static const Sc__ExecutorInfo *reported(const Sc__RegisterWorker *r, const char *app, uint32_t id) {
    for (size_t i = 0; i < r->n_executors; i++)
        if (r->executors[i]->executor_id == id && !strcmp(r->executors[i]->app_id, app)) return r->executors[i];
    return NULL;
}

static void tell_gone(struct sc_master *m, uint64_t peer, const char *app_id) {
    Sc__ApplicationGone g = SC__APPLICATION_GONE__INIT;
    g.epoch = m->epoch;
    g.app_id = (char *)(uintptr_t)app_id;
    sc_outbox_send(&m->out, peer, SC_MSG_ApplicationGone, &g.base);
}

/* An executor that the worker runs. */
static void adopt(struct sc_master *m, struct worker *w, const Sc__ExecutorInfo *x) {
    if (!sc_app_id_ok(x->app_id) || !x->resources) return;
    struct app *a = app_find(m->apps, x->app_id);
    const struct app *done = a ? NULL : app_find(m->completed, x->app_id);
    if (done && !done->deserted) {
        tell_gone(m, w->peer, x->app_id);
        return;
    }
    if (!a && !(a = app_new(m, x->app_id))) return;
    struct executor *e = executor_find(a, x->executor_id);
    if (!e) {
        e = executor_add(a, w, x->executor_id, x->resources->cores, x->resources->memory);
        if (!e) return;
        e->epoch = x->epoch;
        e->phase = EXECUTOR_RUNNING;
        e->since = m->now.ms;
        if (a->state == APP_WAITING) a->state = APP_RUNNING;
        tell_granted(m, a, e);
    } else if (e->phase == EXECUTOR_LOST) { /* its driver has long replaced it */
        e->phase = EXECUTOR_CONDEMNED;
        e->worker = w;
        w->cores_used += e->cores;
        w->memory_used += e->memory;
    }
    if (app_over(a))
        tell_gone(m, w->peer, a->id);
    else if (e->phase >= EXECUTOR_ENDING)
        executor_kill(m, a, e, "the executor was already removed");
}

static void reconcile(struct sc_master *m, struct worker *w, const Sc__RegisterWorker *r) {
    for (struct app *a = m->apps; a; a = a->next)
        for (struct executor *e = a->executors, *next; e; e = next) {
            next = e->next;
            if (e->worker == w && !reported(r, a->id, e->id))
                executor_ended(m, a, e, SC__EXECUTOR_STATUS__LOST, 0, "the worker no longer reports the executor");
        }
    for (size_t i = 0; i < r->n_executors; i++) adopt(m, w, r->executors[i]);
}

void worker_register(struct sc_master *m, uint64_t peer, const Sc__RegisterWorker *r) {
    if (!valid(r)) {
        sc_outbox_close(&m->out, peer);
        return;
    }
    raise_epoch(m, r->highest_epoch, r->master_id);
    supersede(m, r);
    struct worker *w = worker_find(m, r->worker_id), *added = NULL;
    if (!w) w = added = worker_add(m);
    if (!w || !fill(w, r)) {
        if (added) worker_drop(m, added);
        sc_outbox_close(&m->out, peer);
        return;
    }
    if (w->peer != peer) sc_outbox_close(&m->out, w->peer);
    w->peer = peer;
    w->gossip = SC_MEMBER_ALIVE;
    await_no_more(m, w->id);
    await_no_more(m, w->instance);
    Sc__WorkerRegistered ok = SC__WORKER_REGISTERED__INIT;
    ok.epoch = m->epoch;
    ok.runs_drivers = true;
    ok.master_id = (char *)(uintptr_t)m->o.master_id;
    sc_outbox_send(&m->out, peer, SC_MSG_WorkerRegistered, &ok.base);
    worker_set_state(m, w, SC_MEMBER_ALIVE);
    reconcile(m, w, r);
    drivers_reconcile(m, w, r);
    m->dirty = true;
}
