#include <signal.h>

#include "base/json.h"
#include "base/compat/old_glibc.h"
#include "drivers.h"
#include "roles/common/shuffle/shuffle_files.h"
#include "roles/common/proto/usage.h"
#include "roles/common/proto/web_url.h"

enum { RETRY_FIRST_MS = 50, RETRY_MAX_MS = 2000, ROUND_PAUSE_MS = 300, REGISTER_MS = 10000, FINISHED_MAX = 100 };

/* ---- orders ---------------------------------------------------------------------------------------------------------- */

struct sc_worker_order *sc_worker_add_order(struct sc_worker *w, enum sc_worker_do what) {
    struct sc_worker_order *o = SC_NEW(&w->orders_mem, struct sc_worker_order);
    if (!o) return NULL;
    o->what = what;
    *w->orders_end = o;
    w->orders_end = &o->next;
    return o;
}

const struct sc_worker_order *sc_worker_orders(struct sc_worker *w) {
    const struct sc_worker_order *o = w->orders;
    struct sc_arena free_again = w->taken_mem;
    sc_arena_reset(&free_again);
    w->taken_mem = w->orders_mem;
    w->orders_mem = free_again;
    w->orders = NULL;
    w->orders_end = &w->orders;
    return o;
}

struct sc_outbox *sc_worker_outbox(struct sc_worker *w) { return &w->out; }

/* ---- applications and their leases ------------------------------------------------------------------------------------ */

static struct app *find_app(const struct sc_worker *w, const char *id) {
    struct app *a = w->apps;
    while (a && strcmp(a->id, id) != 0) a = a->next;
    return a;
}

static struct app *need_app(struct sc_worker *w, const char *id) {
    struct app *a = find_app(w, id), **end = &w->apps;
    if (a || !(a = calloc(1, sizeof *a))) return a;
    snprintf(a->id, sizeof a->id, "%s", id);
    a->heard = w->now.ms;
    while (*end) end = &(*end)->next;
    return *end = a;
}

static void admit(struct sc_worker *w, struct app *a, const ProtobufCBinaryData *key) {
    if (key->len != sizeof a->key || (a->admitted && !memcmp(a->key, key->data, sizeof a->key))) return;
    struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_ADMIT);
    char *id = o ? sc_arena_strdup(&w->orders_mem, a->id) : NULL;
    if (o && !id) o->what = SC_WORKER_NOTHING;
    if (!id) return; /* the next ping brings it up again */
    o->app_id = id;
    memcpy(o->key, key->data, sizeof o->key);
    memcpy(a->key, key->data, sizeof a->key);
    a->admitted = true;
}

static void kill_child(struct sc_worker *w, struct child *c, const char *reason) {
    if (c->killed[0]) return;
    struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_KILL);
    if (!o) return; /* the lease or the next order brings it up again */
    o->child = c->number;
    o->grace_ms = w->o.stop_ms;
    snprintf(c->killed, sizeof c->killed, "%s", reason);
}

static void end_app(struct sc_worker *w, struct app *a, const char *reason) {
    a->over = true;
    for (struct child *c = w->children; c; c = c->next)
        if (!strcmp(c->app_id, a->id)) kill_child(w, c, reason);
}

/* Files go when nobody writes them any more. */
static void clean_apps(struct sc_worker *w) {
    for (struct app **p = &w->apps, *a; (a = *p);) {
        const struct child *c = w->children;
        while (c && strcmp(c->app_id, a->id) != 0) c = c->next;
        struct sc_worker_order *o = a->over && !c ? sc_worker_add_order(w, SC_WORKER_CLEAN) : NULL;
        char *id = o ? sc_arena_strdup(&w->orders_mem, a->id) : NULL;
        if (!o || !id) {
            if (o) o->what = SC_WORKER_NOTHING; /* out of memory: again at the next event */
            p = &a->next;
            continue;
        }
        o->app_id = id;
        *p = a->next;
        free(a);
    }
}

/* ---- the master ------------------------------------------------------------------------------------------------------- */

static void connect_later(struct sc_worker *w) {
    sc_ms wait = SC_MIN(RETRY_FIRST_MS << SC_MIN(w->tries, 6u), RETRY_MAX_MS);
    w->tries++;
    if (w->o.n_masters > 1) wait = w->tries % w->o.n_masters ? 1 : SC_MIN(wait, ROUND_PAUSE_MS); /* one may be elected at any moment */
    w->master = (w->master + 1) % w->o.n_masters;
    w->master_peer = 0;
    w->link = IDLE;
    w->link_deadline = w->now.ms + wait / 2 + (sc_ms)sc_rand_below(&w->rand, (uint64_t)wait);
    sc_worker_drivers_disconnected(w);
}

static void connect_now(struct sc_worker *w) {
    struct sc_worker_order *o = sc_worker_add_order(w, SC_WORKER_CONNECT);
    if (!o) {
        connect_later(w);
        return;
    }
    o->master = w->master;
    w->link = CONNECTING;
    w->link_deadline = SC_NEVER; /* the transport has its own */
}

static void register_now(struct sc_worker *w) {
    struct sc_arena a = {0};
    size_t n = 0;
    for (const struct child *c = w->children; c; c = c->next) n++;
    Sc__ExecutorInfo *info = SC_NEW_N(&a, Sc__ExecutorInfo, n), **list = SC_NEW_N(&a, Sc__ExecutorInfo *, n);
    Sc__Resources *res = SC_NEW_N(&a, Sc__Resources, n), offered = SC__RESOURCES__INIT;
    Sc__RegisterWorker r = SC__REGISTER_WORKER__INIT;
    if (!info || !list || !res || !sc_worker_drivers_list(w, &a, &r)) {
        sc_outbox_close(&w->out, w->master_peer);
        sc_arena_free(&a);
        return;
    }
    for (struct child *c = w->children; c; c = c->next, r.n_executors++) {
        size_t i = r.n_executors;
        sc__resources__init(&res[i]);
        sc__executor_info__init(list[i] = &info[i]);
        res[i].cores = c->cores, res[i].memory = c->memory;
        info[i].app_id = c->app_id, info[i].executor_id = c->executor_id, info[i].resources = &res[i], info[i].epoch = c->epoch;
    }
    r.executors = list;
    offered.cores = w->o.cores, offered.memory = w->o.memory;
    r.worker_id = (char *)(uintptr_t)w->o.worker_id, r.storage_id = (char *)(uintptr_t)w->o.storage_id;
    r.instance = (char *)(uintptr_t)w->o.instance, r.offered = &offered;
    r.rpc = &w->o.rpc, r.blocks = &w->o.blocks, r.web = &w->o.web;
    r.highest_epoch = w->epoch, r.master_id = w->master_id;
    r.runs_drivers = true;
    r.release = (char *)SC_VERSION;
    r.decommissioning = w->decommissioning;
    sc_outbox_send(&w->out, w->master_peer, SC_MSG_RegisterWorker, &r.base);
    w->link = REGISTERING;
    w->link_deadline = w->now.ms + REGISTER_MS;
    sc_arena_free(&a);
}

static void report(struct sc_worker *w, const struct child *c, Sc__ExecutorStatus status, int code, const char *reason) {
    if (w->link < REGISTERING) return; /* the registration to come tells what there is then */
    Sc__ExecutorState s = SC__EXECUTOR_STATE__INIT;
    s.epoch = w->epoch, s.app_id = (char *)(uintptr_t)c->app_id, s.executor_id = c->executor_id, s.status = status;
    s.exit_code = code, s.reason = (char *)(uintptr_t)reason;
    sc_outbox_send(&w->out, w->master_peer, SC_MSG_ExecutorState, &s.base);
}

/* ---- executors --------------------------------------------------------------------------------------------------------- */

const char *sc_worker_refusal(const struct sc_worker *w, uint32_t cores, uint64_t memory) {
    if (w->stopping || w->decommissioning) return "the worker is shutting down";
    if (cores > w->o.cores - SC_MIN(w->o.cores, w->cores_used) || memory > w->o.memory - SC_MIN(w->o.memory, w->memory_used))
        return "the worker does not have enough free cores or memory";
    return NULL;
}

static const char *refusal(const struct sc_worker *w, const Sc__LaunchExecutor *l) {
    if (!l->resources || !l->driver || !sc_app_id_ok(l->app_id)) return "the launch request is malformed";
    return sc_worker_refusal(w, l->resources->cores, l->resources->memory);
}

/* The executor's orders: the master's, and where it is. */
static bool fill_start(struct sc_worker *w, struct sc_worker_order *o, const Sc__LaunchExecutor *l) {
    struct sc_arena *a = &w->orders_mem;
    char **roots = SC_NEW_N(a, char *, w->o.n_roots), **scratch = SC_NEW_N(a, char *, w->o.n_roots);
    bool ok = roots && scratch;
    for (size_t i = 0; ok && i < w->o.n_roots; i++) {
        roots[i] = (char *)(uintptr_t)w->o.roots[i];
        scratch[i] = sc_arena_printf(a, "%s/%s/" SC_WORKER_SCRATCH_FORMAT, roots[i], l->app_id, l->executor_id);
        ok = scratch[i] != NULL;
    }
    Sc__ExecutorStart s = SC__EXECUTOR_START__INIT;
    s.launch = (Sc__LaunchExecutor *)(uintptr_t)l;
    s.worker_id = (char *)(uintptr_t)w->o.worker_id, s.storage_id = (char *)(uintptr_t)w->o.storage_id;
    s.host = (char *)(uintptr_t)w->o.host, s.blocks = &w->o.blocks, s.web = &w->o.web;
    s.shuffle_roots = roots, s.n_shuffle_roots = w->o.n_roots, s.scratch_dirs = scratch, s.n_scratch_dirs = w->o.n_roots;
    struct sc_buf b = {0};
    struct sc_error *e = ok ? sc_msg_encode(&b, SC_MSG_ExecutorStart, &s.base) : sc_error_no_memory();
    unsigned char *copy = e ? NULL : sc_arena_alloc(a, b.n);
    if (copy) memcpy(copy, b.p, b.n);
    o->start = copy, o->start_bytes = b.n;
    o->app_id = sc_arena_strdup(a, l->app_id), o->executor_id = l->executor_id;
    sc_error_free(e);
    sc_buf_free(&b);
    return copy && o->app_id;
}

static void launch(struct sc_worker *w, const Sc__LaunchExecutor *l) {
    for (const struct child *c = w->children; c; c = c->next)
        if (c->executor_id == l->executor_id && !strcmp(c->app_id, l->app_id)) return; /* said twice */
    struct child refused = {.executor_id = l->executor_id}, *c = NULL, **end = &w->children;
    snprintf(refused.app_id, sizeof refused.app_id, "%s", l->app_id);
    const char *no = refusal(w, l);
    struct app *a = no ? NULL : need_app(w, l->app_id);
    struct sc_worker_order *o = a && (c = calloc(1, sizeof *c)) ? sc_worker_add_order(w, SC_WORKER_LAUNCH) : NULL;
    if (!o || !fill_start(w, o, l)) {
        if (o) o->what = SC_WORKER_NOTHING;
        free(c);
        w->failed++;
        report(w, &refused, SC__EXECUTOR_STATUS__FAILED, 0, no ? no : "the worker is out of memory");
        return;
    }
    *c = refused;
    o->child = c->number = ++w->last_child;
    snprintf(c->app_name, sizeof c->app_name, "%s", l->app_name);
    snprintf(c->user, sizeof c->user, "%s", l->user);
    sc_web_url(l->web, "/", c->app_url);
    c->epoch = l->epoch, c->cores = l->resources->cores, c->memory = l->resources->memory;
    while (*end) end = &(*end)->next;
    *end = c;
    a->heard = w->now.ms;
    admit(w, a, &l->app_key);
    w->cores_used += c->cores;
    w->memory_used += c->memory;
    w->launched++;
}

static struct child *find_child(struct sc_worker *w, uint64_t number) {
    struct child *c = w->children;
    while (c && c->number != number) c = c->next;
    return c;
}

const char *sc_worker_describe_exit(int code, const struct sc_error *why, const char *last_error, char *buf, size_t cap) {
    if (why) {
        sc_error_message(why, buf, cap);
    } else if (code < 0) {
        const char *name = sigabbrev_np(-code);
        snprintf(buf, cap, "Command terminated by signal %d (SIG%s)", -code, name ? name : "?");
    } else {
        snprintf(buf, cap, "Command exited with code %d", code);
    }
    size_t n = strlen(buf);
    if (last_error[0]) snprintf(buf + n, cap - n, "%s%s", code < 0 ? "; its last output was: " : ": ", last_error);
    return buf;
}

/* ---- events ------------------------------------------------------------------------------------------------------------ */

static void announce_decommissioning(struct sc_worker *w) {
    Sc__WorkerDecommissioning d = SC__WORKER_DECOMMISSIONING__INIT;
    d.worker_id = (char *)(uintptr_t)w->o.worker_id;
    if (sc_worker_has_master(w)) sc_outbox_send(&w->out, w->master_peer, SC_MSG_WorkerDecommissioning, &d.base);
}

static bool is_needed(const struct sc_worker *w) {
    for (const struct app *a = w->apps; a; a = a->next)
        if (!a->over && !a->released) return true;
    return sc_worker_drivers_active(w) > 0;
}

/* After the ends of its drivers: the master takes this word to mean that none runs. */
static void leave(struct sc_worker *w) {
    Sc__WorkerLeaving l = SC__WORKER_LEAVING__INIT;
    l.worker_id = (char *)(uintptr_t)w->o.worker_id;
    if (w->link == REGISTERED) sc_outbox_send(&w->out, w->master_peer, SC_MSG_WorkerLeaving, &l.base);
    w->left = true;
}

/* What follows from any event: files without owners go, and a worker that stops is done when it has nothing left. */
static void settle(struct sc_worker *w) {
    clean_apps(w);
    sc_worker_drivers_settle(w);
    if (w->decommissioning && !w->drained && !w->stopping && (!is_needed(w) || w->now.ms >= w->drain_deadline))
        w->drained = sc_worker_add_order(w, SC_WORKER_DRAINED) != NULL;
    if (w->stopping && !w->left && !sc_worker_drivers_active(w)) leave(w);
    if (w->stopping && !w->stopped && ((!w->children && !w->apps && w->left) || w->now.ms >= w->stop_deadline)) w->stopped = sc_worker_add_order(w, SC_WORKER_STOPPED) != NULL;
}

void sc_worker_opened(struct sc_worker *w, struct sc_when now, uint64_t peer) {
    w->now = now;
    w->master_peer = peer;
    if (w->stopping)
        sc_outbox_close(&w->out, peer);
    else
        register_now(w);
    settle(w);
}

void sc_worker_unreachable(struct sc_worker *w, struct sc_when now) {
    w->now = now;
    connect_later(w);
    settle(w);
}

static void on_registered(struct sc_worker *w, const Sc__WorkerRegistered *r) {
    snprintf(w->master_id, sizeof w->master_id, "%s", r->master_id);
    w->link = REGISTERED;
    w->link_deadline = SC_NEVER;
    w->tries = 0;
    w->heartbeat_at = w->now.ms;
}

static void on_kill(struct sc_worker *w, const Sc__KillExecutor *k) {
    for (struct child *c = w->children; c; c = c->next)
        if (c->executor_id == k->executor_id && !strcmp(c->app_id, k->app_id)) kill_child(w, c, k->reason[0] ? k->reason : "killed by the master");
}

/* False: the order is older than another master's. Registering anew tells it so. */
bool sc_worker_fence(struct sc_worker *w, uint64_t epoch) {
    if (epoch < w->epoch) {
        sc_outbox_close(&w->out, w->master_peer);
        return false;
    }
    w->epoch = epoch;
    return true;
}

static void from_master(struct sc_worker *w, uint32_t type, const ProtobufCMessage *msg) {
    struct app *a;
    switch (type) {
    case SC_MSG_WorkerRegistered:
        if (sc_worker_fence(w, ((const Sc__WorkerRegistered *)msg)->epoch)) on_registered(w, (const Sc__WorkerRegistered *)msg);
        break;
    case SC_MSG_LaunchExecutor:
        if (sc_worker_fence(w, ((const Sc__LaunchExecutor *)msg)->epoch)) launch(w, (const Sc__LaunchExecutor *)msg);
        break;
    case SC_MSG_KillExecutor:
        if (sc_worker_fence(w, ((const Sc__KillExecutor *)msg)->epoch)) on_kill(w, (const Sc__KillExecutor *)msg);
        break;
    case SC_MSG_ApplicationGone:
        if (sc_worker_fence(w, ((const Sc__ApplicationGone *)msg)->epoch) && (a = find_app(w, ((const Sc__ApplicationGone *)msg)->app_id)))
            end_app(w, a, "the application finished");
        break;
    default:
        if (!sc_worker_driver_message(w, type, msg)) sc_outbox_close(&w->out, w->master_peer);
    }
}

static void send_pong(struct sc_worker *w, uint64_t peer, const char *app_id, uint64_t seq) {
    struct sc_arena a = {0};
    size_t n = 0;
    for (const struct child *c = w->children; c; c = c->next) n++;
    Sc__LeasePong pong = SC__LEASE_PONG__INIT;
    pong.executors = SC_NEW_N(&a, uint32_t, n);
    for (const struct child *c = w->children; c && pong.executors; c = c->next)
        if (!strcmp(c->app_id, app_id)) pong.executors[pong.n_executors++] = c->executor_id;
    pong.seq = seq;
    pong.decommissioning = w->decommissioning;
    pong.worker_id = (char *)(uintptr_t)w->o.worker_id, pong.storage_id = (char *)(uintptr_t)w->o.storage_id;
    pong.blocks = &w->o.blocks;
    if (pong.executors) sc_outbox_send(&w->out, peer, SC_MSG_LeasePong, &pong.base);
    sc_arena_free(&a);
}

static void on_ping(struct sc_worker *w, uint64_t peer, const Sc__LeasePing *p) {
    struct app *app = find_app(w, p->app_id);
    if (app) {
        app->heard = w->now.ms;
        app->peer = peer;
        app->seq = p->seq;
        app->released = p->released && w->decommissioning;
        admit(w, app, &p->app_key);
    }
    send_pong(w, peer, p->app_id, p->seq);
}

static void on_remove_blocks(struct sc_worker *w, const Sc__RemoveBlocks *r) {
    struct sc_worker_order *o = find_app(w, r->app_id) && (r->n_stages || r->below) ? sc_worker_add_order(w, SC_WORKER_CLEAN) : NULL;
    if (!o) return;
    uint32_t *stages = SC_NEW_N(&w->orders_mem, uint32_t, r->n_stages);
    o->app_id = stages ? sc_arena_strdup(&w->orders_mem, r->app_id) : NULL;
    if (!o->app_id) {
        o->what = SC_WORKER_NOTHING; /* the end of the application removes them */
        return;
    }
    if (r->n_stages) memcpy(stages, r->stages, r->n_stages * sizeof *stages);
    o->below = r->below;
    o->stages = stages, o->n_stages = r->n_stages;
}

void sc_worker_message(struct sc_worker *w, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *msg) {
    w->now = now;
    if (peer == w->master_peer)
        from_master(w, type, msg);
    else if (type == SC_MSG_LeasePing)
        on_ping(w, peer, (const Sc__LeasePing *)msg);
    else if (type == SC_MSG_RemoveBlocks)
        on_remove_blocks(w, (const Sc__RemoveBlocks *)msg);
    else
        sc_outbox_close(&w->out, peer);
    settle(w);
}

void sc_worker_closed(struct sc_worker *w, struct sc_when now, uint64_t peer) {
    w->now = now;
    if (peer == w->master_peer) connect_later(w);
    settle(w);
}

void sc_worker_running(struct sc_worker *w, struct sc_when now, uint64_t number) {
    w->now = now;
    struct child *c = find_child(w, number);
    struct driver *d = sc_worker_driver_of_child(w, number);
    if (d) sc_worker_driver_running(w, d);
    if (!c) return;
    c->running = true;
    report(w, c, SC__EXECUTOR_STATUS__RUNNING, 0, "");
}

void sc_worker_measured(struct sc_worker *w, struct sc_when now, const struct sc_metered *v, size_t n, uint32_t host_pressure) {
    struct sc_arena a = {0};
    Sc__WorkerFigures m = SC__WORKER_FIGURES__INIT;
    Sc__ExecutorFigures *f = SC_NEW_N(&a, Sc__ExecutorFigures, n);
    w->now = now;
    m.executors = SC_NEW_N(&a, Sc__ExecutorFigures *, n);
    for (size_t i = 0; i < n; i++) {
        struct child *c = find_child(w, v[i].id);
        if (!c) continue;
        sc_usage_track(&c->usage, &v[i].usage, now.ms);
        if (!f || !m.executors) continue; /* the next figures tell it all */
        sc__executor_figures__init(&f[i]);
        f[i].app_id = c->app_id, f[i].executor_id = c->executor_id;
        sc_usage_to_proto(&v[i].usage, &f[i]);
        m.executors[m.n_executors++] = &f[i];
    }
    m.host_pressure = host_pressure;
    if (w->link == REGISTERED) sc_outbox_send(&w->out, w->master_peer, SC_MSG_WorkerFigures, &m.base);
    sc_arena_free(&a);
}

void sc_worker_last_error(struct sc_worker *w, uint64_t number, const char *text) {
    struct child *c = find_child(w, number);
    struct driver *d = sc_worker_driver_of_child(w, number);
    if (d) snprintf(d->last_error, sizeof d->last_error, "%s", text);
    if (c) snprintf(c->last_error, sizeof c->last_error, "%s", text);
}

/* For the status page. */
static void keep_finished(struct sc_worker *w, struct child *c) {
    c->next = w->finished;
    w->finished = c;
    for (size_t n = 1; c->next; c = c->next)
        if (++n > FINISHED_MAX) {
            free(c->next);
            c->next = NULL;
            break;
        }
}

/* Without memory, the end of the application removes it. */
static void clean_scratch(struct sc_worker *w, const struct child *c) {
    const char *app_id = sc_arena_strdup(&w->orders_mem, c->app_id);
    struct sc_worker_order *o = app_id ? sc_worker_add_order(w, SC_WORKER_CLEAN_SCRATCH) : NULL;
    if (!o)
        return;
    o->app_id = app_id;
    o->executor_id = c->executor_id;
}

void sc_worker_ended(struct sc_worker *w, struct sc_when now, uint64_t number, int code, struct sc_error *why) {
    w->now = now;
    struct child **p = &w->children, *c;
    struct driver *d = sc_worker_driver_of_child(w, number);
    if (d) sc_worker_driver_ended(w, d, code, why);
    while ((c = *p) && c->number != number) p = &c->next;
    if (c) {
        char text[1024];
        const char *reason = c->killed[0] ? c->killed : sc_worker_describe_exit(code, why, c->last_error, text, sizeof text);
        if (!c->killed[0] && (code || why)) w->failed++;
        report(w, c, c->killed[0] ? SC__EXECUTOR_STATUS__KILLED : why ? SC__EXECUTOR_STATUS__FAILED : SC__EXECUTOR_STATUS__EXITED, code, reason);
        clean_scratch(w, c);
        *p = c->next;
        w->cores_used -= c->cores;
        w->memory_used -= c->memory;
        keep_finished(w, c);
    }
    sc_error_free(why);
    settle(w);
}

void sc_worker_tick(struct sc_worker *w, struct sc_when now) {
    w->now = now;
    if (now.ms >= w->link_deadline && !w->stopping) {
        if (w->link == IDLE)
            connect_now(w);
        else
            sc_outbox_close(&w->out, w->master_peer), w->link_deadline = SC_NEVER; /* it did not answer */
    }
    for (struct app *a = w->apps; a; a = a->next)
        if (!a->over && now.ms - a->heard >= w->o.lease_ms) end_app(w, a, "the driver's heartbeat timed out");
    settle(w);
}

void sc_worker_stop(struct sc_worker *w, struct sc_when now) {
    w->now = now;
    if (w->stopping) return;
    w->stopping = true;
    w->stop_deadline = now.ms + w->o.stop_ms + 500;
    if (sc_worker_drivers_active(w)) announce_decommissioning(w);
    sc_worker_drivers_stop(w);
    for (struct app *a = w->apps; a; a = a->next) end_app(w, a, "the worker is shutting down");
    settle(w);
}

void sc_worker_decommission(struct sc_worker *w, struct sc_when now, sc_ms timeout_ms) {
    w->now = now;
    if (w->stopping || w->decommissioning) return;
    w->decommissioning = true;
    w->drain_deadline = now.ms + timeout_ms;
    announce_decommissioning(w);
    for (const struct app *a = w->apps; a; a = a->next) send_pong(w, a->peer, a->id, a->seq);
    settle(w);
}

sc_ms sc_worker_deadline(const struct sc_worker *w) {
    if (w->stopping) return w->stopped ? SC_NEVER : w->stop_deadline;
    sc_ms at = SC_MIN(w->link_deadline, sc_worker_drivers_deadline(w));
    if (w->decommissioning && !w->drained) at = SC_MIN(at, w->drain_deadline);
    for (const struct app *a = w->apps; a; a = a->next)
        if (!a->over) at = SC_MIN(at, a->heard + w->o.lease_ms);
    return at;
}

struct sc_worker_counts sc_worker_count(const struct sc_worker *w) {
    struct sc_worker_counts c = {.registered = w->link == REGISTERED, .cores = w->o.cores, .cores_used = w->cores_used, .memory = w->o.memory,
                                 .memory_used = w->memory_used, .launched = w->launched, .failed = w->failed};
    for (const struct child *x = w->children; x; x = x->next) c.executors++;
    for (const struct app *a = w->apps; a; a = a->next) c.apps++;
    c.drivers = sc_worker_drivers_active(w);
    return c;
}

bool sc_worker_is_driver(const struct sc_worker *w, uint64_t child) { return sc_worker_driver_of_child(w, child) != NULL; }
uint32_t sc_worker_master(const struct sc_worker *w) { return w->master; }

static void put_children(struct sc_buf *b, const char *name, const struct child *c) {
    sc_put_fmt(b, "  \"%s\" : [", name);
    for (bool first = true; c; c = c->next, first = false) {
        sc_put_fmt(b, "%s\n    { \"id\" : %" PRIu32 ", \"memory\" : %" PRIu64 ", \"resources\" : { }, ", first ? "" : ",", c->executor_id, c->memory >> 20);
        sc_put_json_field(b, "appid", c->app_id);
        sc_put_fmt(b, "\"appdesc\" : { ");
        sc_put_json_field(b, "name", c->app_name);
        sc_put_json_field(b, "user", c->user);
        sc_put_fmt(b, "\"cores\" : %" PRIu32 ", \"memoryperexecutor\" : %" PRIu64 " } }", c->cores, c->memory >> 20);
    }
    sc_put_fmt(b, " ]");
}

static void put_drivers(struct sc_buf *b, const char *name, const struct sc_worker *w, bool active) {
    const char *separator = "";
    sc_put_fmt(b, ",\n  \"%s\" : [", name);
    for (const struct driver *d = w->drivers; d; d = d->next) {
        if ((d->s.state <= SC_SUBMISSION_RUNNING) != active) continue;
        sc_put_fmt(b, "%s\n    ", separator);
        sc_submission_put_json(b, &d->s, w->o.worker_id);
        separator = ",";
    }
    sc_put_fmt(b, " ]");
}

struct sc_error *sc_worker_json(const struct sc_worker *w, const char *master_url, struct sc_buf *b) {
    sc_put_fmt(b, "{\n  ");
    sc_put_json_field(b, "id", w->o.worker_id);
    sc_put_json_field(b, "masterurl", w->link == REGISTERED ? master_url : "");
    sc_put_fmt(b, "\n  \"cores\" : %" PRIu32 ",\n  \"coresused\" : %" PRIu32 ",\n  \"memory\" : %" PRIu64 ",\n  \"memoryused\" : %" PRIu64 ",\n", w->o.cores,
               w->cores_used, w->o.memory >> 20, w->memory_used >> 20);
    sc_put_fmt(b, "  \"resources\" : { },\n  \"resourcesused\" : { },\n");
    put_children(b, "executors", w->children);
    sc_put_fmt(b, ",\n");
    put_children(b, "finishedexecutors", w->finished);
    put_drivers(b, "drivers", w, true);
    put_drivers(b, "finisheddrivers", w, false);
    sc_put_fmt(b, "\n}\n");
    return b->failed ? sc_error_no_memory() : NULL;
}

/* ---- life -------------------------------------------------------------------------------------------------------------- */

static bool keep(struct sc_arena *a, const char **text) { return (*text = sc_arena_strdup(a, *text)) != NULL; }
static bool keep_address(struct sc_arena *a, Sc__Address *x) { return (x->host = sc_arena_strdup(a, x->host)) != NULL; }

struct sc_error *sc_worker_new(const struct sc_worker_options *o, struct sc_when now, struct sc_worker **ret) {
    struct sc_worker *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->o = *o;
    w->orders_end = &w->orders;
    w->now = now;
    w->link_deadline = now.ms; /* connect at the first tick */
    sc_rand_seed(&w->rand, o->seed);
    if (!o->lease_ms) w->o.lease_ms = 30000;
    if (!o->stop_ms) w->o.stop_ms = 1000;
    if (!o->driver_stop_ms) w->o.driver_stop_ms = 10000;
    const char **roots = SC_NEW_N(&w->mem, const char *, o->n_roots);
    bool ok = roots && keep(&w->mem, &w->o.worker_id) && keep(&w->mem, &w->o.storage_id) && keep(&w->mem, &w->o.instance) && keep(&w->mem, &w->o.host) &&
              keep_address(&w->mem, &w->o.rpc) && keep_address(&w->mem, &w->o.blocks) && keep_address(&w->mem, &w->o.web);
    for (size_t i = 0; ok && i < o->n_roots; i++) ok = (roots[i] = sc_arena_strdup(&w->mem, o->roots[i])) != NULL;
    for (size_t i = 0; ok && i < o->n_apps_found; i++) ok = need_app(w, o->apps_found[i]) != NULL;
    w->o.roots = roots;
    w->o.apps_found = NULL;
    if (!ok) {
        sc_worker_free(w);
        return sc_error_no_memory();
    }
    *ret = w;
    return NULL;
}

void sc_worker_free(struct sc_worker *w) {
    if (!w) return;
    for (struct child *c = w->children, *next; c; c = next) next = c->next, free(c);
    for (struct child *c = w->finished, *next; c; c = next) next = c->next, free(c);
    for (struct app *a = w->apps, *next; a; a = next) next = a->next, free(a);
    sc_worker_drivers_free(w);
    sc_outbox_free(&w->out);
    sc_arena_free(&w->orders_mem);
    sc_arena_free(&w->taken_mem);
    sc_arena_free(&w->mem);
    free(w);
}
