#include "core.h"

struct sc_core {
    struct sc_core_options o;
    struct sc_roster roster;
    struct sc_allocation allocation;
};

/* ---- the scheduler's actions -------------------------------------------------------------------------------------- */

static void act_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct sc_core *c = arg;
    const struct sc_roster_entry *x = sc_roster_find(&c->roster, executor);
    if (x) sc_outbox_send(&c->roster.out, x->peer, type, m);
}

static void act_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct sc_core *c = arg;
    c->o.done(c->o.arg, job, result, why);
}

static void act_lacks_shards(void *arg, uint32_t job) {
    struct sc_core *c = arg;
    c->o.lacks_shards(c->o.arg, job);
}

static void act_progressed(void *arg, uint32_t job, bool is_milestone) {
    struct sc_core *c = arg;
    if (c->o.progressed) c->o.progressed(c->o.arg, job, is_milestone);
}

static void act_warn(void *arg, const char *message) {
    struct sc_core *c = arg;
    sc_warn(c->o.warner, "%s", message);
}

static void show_warnings(const struct sc_roster *r, const Sc__StatusUpdate *m) {
    for (size_t i = 0; i < m->n_tasks; i++)
        for (size_t k = 0; k < m->tasks[i]->n_warnings; k++)
            sc_warn(r->warner, "%s", m->tasks[i]->warnings[k]);
}

static void act_forget(void *arg, uint32_t job, uint32_t first, uint32_t n) {
    struct sc_backend *b = sc_core_backend(arg);
    (void)job;
    if (b->ops->forget) b->ops->forget(b, first, n);
}

struct sc_error *sc_core_new(const struct sc_core_options *o, struct sc_core **ret) {
    struct sc_core *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->o = *o;
    c->roster.warner = o->warner;
    c->roster.heartbeat_timeout_ms = o->heartbeat_timeout_ms;
    c->roster.cipher = o->cipher;
    c->roster.aborted = o->removed;
    c->roster.arg = o->arg;
    sc_allocation_init(&c->allocation, &c->roster, &o->allocation);
    const struct sc_sched_actions act = {act_send, act_done, act_forget, c, act_warn, act_lacks_shards, act_progressed};
    c->o.limits.growth_limit = o->allocation.is_on ? o->allocation.most : 0;
    struct sc_error *e = sc_sched_new(&c->o.limits, &act, o->bus, &c->roster.sched);
    if (!e) e = sc_decommission_new(&c->roster, &o->decommission);
    if (e)
        sc_core_free(c);
    else
        *ret = c;
    return e;
}

void sc_core_free(struct sc_core *c) {
    if (!c) return;
    sc_sched_free(c->roster.sched);
    sc_decommission_free(c->roster.decommission);
    if (c->roster.backend) c->roster.backend->ops->free(c->roster.backend);
    sc_roster_clear(&c->roster);
    free(c);
}

struct sc_roster *sc_core_roster(struct sc_core *c) { return &c->roster; }
struct sc_backend *sc_core_backend(struct sc_core *c) { return c->roster.backend; }
struct sc_outbox *sc_core_outbox(struct sc_core *c) { return &c->roster.out; }
struct sc_sched *sc_core_sched(struct sc_core *c) { return c->roster.sched; }
const char *sc_core_app_id(const struct sc_core *c) { return c->roster.app_id; }

/* ---- events --------------------------------------------------------------------------------------------------------- */

/* False: no executor says this. What one says after it was declared lost is dropped. */
static bool on_executor_message(struct sc_roster *r, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct sc_roster_entry *x = type == SC_MSG_RegisterExecutor ? NULL : sc_roster_find_registered(r, peer);
    if (x) x->silent_ms = 0;
    switch (type) {
    case SC_MSG_RegisterExecutor:
        sc_roster_register(r, peer, (const Sc__RegisterExecutor *)m);
        return true;
    case SC_MSG_StatusUpdate:
        if (x) show_warnings(r, (const Sc__StatusUpdate *)m);
        if (x) sc_sched_status(r->sched, r->now.ms, x->id, (const Sc__StatusUpdate *)m);
        return true;
    case SC_MSG_ExecutorHeartbeat:
        if (x) sc_sched_heartbeat(r->sched, r->now.ms, x->id, (const Sc__ExecutorHeartbeat *)m);
        return true;
    case SC_MSG_OutputsMerged:
        if (x) sc_sched_merged(r->sched, r->now.ms, x->id, (const Sc__OutputsMerged *)m);
        return true;
    case SC_MSG_BarrierCall:
        if (x) sc_sched_barrier_call(r->sched, r->now.ms, x->id, (const Sc__BarrierCall *)m);
        return true;
    case SC_MSG_FetchPlan:
        if (x) sc_sched_serve_plan(r->sched, x->id, (const Sc__FetchPlan *)m);
        return true;
    case SC_MSG_ExecutorDecommissioning:
        if (x && r->decommission) sc_decommission_executor(r->decommission, x);
        return true;
    case SC_MSG_BlocksTransferred:
        if (x && r->decommission) sc_decommission_transferred(r->decommission, x, (const Sc__BlocksTransferred *)m);
        return true;
    default:
        return type == SC_MSG_StackSamples;
    }
}

void sc_core_message(struct sc_core *c, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct sc_backend *b = c->roster.backend;
    c->roster.now = now;
    if (b->ops->message && b->ops->message(b, peer, type, m)) return;
    if (!on_executor_message(&c->roster, peer, type, m)) sc_outbox_close(&c->roster.out, peer);
}

void sc_core_closed(struct sc_core *c, struct sc_when now, uint64_t peer) {
    struct sc_backend *b = c->roster.backend;
    c->roster.now = now;
    if (b->ops->closed) b->ops->closed(b, peer);
    struct sc_roster_entry *x = sc_roster_find_registered(&c->roster, peer);
    if (!x) return;
    x->peer = 0;
    if (b->ops->disconnected)
        b->ops->disconnected(b, x);
    else
        sc_roster_lose(&c->roster, x, "its connection was closed", true);
}

void sc_core_demand(struct sc_core *c, struct sc_when now) {
    c->roster.now = now;
    sc_allocation_demand(&c->allocation);
}

void sc_core_tick(struct sc_core *c, struct sc_when now) {
    struct sc_roster *r = &c->roster;
    r->now = now;
    sc_allocation_tick(&c->allocation);
    if (r->backend->ops->tick) r->backend->ops->tick(r->backend);
    if (r->decommission) sc_decommission_tick(r->decommission);
    sc_sched_tick(r->sched, now.ms);
    sc_roster_tick(r);
}

bool sc_core_is_executor(struct sc_core *c, uint64_t peer) { return sc_roster_find_registered(&c->roster, peer) != NULL; }

void sc_core_tell_executors(struct sc_core *c, uint32_t type, const ProtobufCMessage *m) { sc_roster_broadcast(&c->roster, type, m); }

void sc_core_finish(struct sc_core *c, const char *outcome) {
    struct sc_backend *b = c->roster.backend;
    Sc__ExecutorShutdown bye = SC__EXECUTOR_SHUTDOWN__INIT;
    bye.epoch = c->roster.epoch;
    bye.reason = (char *)"the application has ended";
    sc_core_tell_executors(c, SC_MSG_ExecutorShutdown, &bye.base);
    if (b->ops->finish) b->ops->finish(b, outcome);
}

void sc_core_executors(const struct sc_core *c, uint32_t *ret_up, uint32_t *ret_expected, uint32_t *ret_slots_each) {
    *ret_up = *ret_expected = *ret_slots_each = 0;
    for (const struct sc_roster_entry *x = c->roster.first; x; x = x->next) {
        *ret_up += x->phase == SC_EXECUTOR_UP;
        *ret_expected += x->phase == SC_EXECUTOR_GRANTED;
        if (x->phase == SC_EXECUTOR_UP) *ret_slots_each = SC_MAX(*ret_slots_each, x->slots);
    }
}
