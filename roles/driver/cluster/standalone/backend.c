#include "backend.h"

#include "leases.h"

#define REGISTER_MS 60000 /* a granted executor that has not registered by then is forgotten */
#define ALONE_MS 120000
#define SHORTAGE_MS 3000 /* a shorter wait for resources is not worth a warning */

struct standalone {
    struct sc_backend backend;
    struct sc_roster *roster;
    struct sc_standalone_options o;
    struct sc_worker_leases leases;
    uint64_t master, members_seq;
    char master_id[128];
    bool is_registered; /* with this master */
    uint32_t told_total;
    uint64_t told_tasks_done; /* when the master last heard of progress */
    bool is_removed;          /* the master has ended the application */
    char shortage[256];       /* why the master grants no executor; empty: it does */
    sc_ms report_shortage_at; /* 0: it has been, or there is none */
    sc_ms company;            /* when there was last a master or an executor */
};

static struct standalone *standalone_of(struct sc_backend *b) {
    return SC_CONTAINER_OF(b, struct standalone, backend);
}

/* ---- the number of executors ---- */

/* The master knows which workers are leaving, but not which single executors are. */
static uint32_t wanted_total(struct standalone *s) {
    uint32_t total = s->o.executors_max;
    for (const struct sc_roster_entry *x = s->roster->first; x && s->o.limits_executors; x = x->next) {
        const struct sc_worker_lease *w = x->is_draining ? sc_leases_find(&s->leases, x->worker_id) : NULL;
        total += x->phase == SC_EXECUTOR_UP && w && !w->is_decommissioning;
    }
    return total;
}

static void send_total(struct standalone *s) {
    Sc__RequestExecutors m = SC__REQUEST_EXECUTORS__INIT;
    m.app_id = s->roster->app_id;
    m.total = wanted_total(s);
    if (!s->is_registered || m.total == s->told_total)
        return;
    s->told_total = m.total;
    sc_outbox_send(&s->roster->out, s->master, SC_MSG_RequestExecutors, &m.base);
}

static void request(struct sc_backend *b, uint32_t total) {
    struct standalone *s = standalone_of(b);
    s->o.executors_max = total;
    send_total(s);
}

static void release(struct sc_backend *b, uint32_t executor) {
    struct standalone *s = standalone_of(b);
    Sc__ReleaseExecutors m = SC__RELEASE_EXECUTORS__INIT;
    m.app_id = s->roster->app_id;
    m.executor_ids = &executor;
    m.n_executor_ids = 1;
    send_total(s);
    if (s->is_registered)
        sc_outbox_send(&s->roster->out, s->master, SC_MSG_ReleaseExecutors, &m.base);
}

/* ---- registering ---- */

static bool list_executors(struct sc_roster *r, struct sc_arena *a, Sc__RegisterApplication *m) {
    size_t n = 0;
    for (const struct sc_roster_entry *x = r->first; x; x = x->next)
        n++;
    Sc__ExecutorInfo *info = SC_NEW_N(a, Sc__ExecutorInfo, n);
    m->executors = SC_NEW_N(a, Sc__ExecutorInfo *, n);
    if (!info || !m->executors)
        return false;
    for (struct sc_roster_entry *x = r->first; x; x = x->next) {
        if (x->phase == SC_EXECUTOR_GONE)
            continue;
        sc__executor_info__init(info);
        info->app_id = r->app_id;
        info->executor_id = x->id;
        info->worker_id = x->worker_id;
        m->executors[m->n_executors++] = info++;
    }
    return true;
}

static bool list_settings(const struct sc_standalone_options *o, struct sc_arena *a, Sc__RegisterApplication *m) {
    Sc__KeyValue *pairs = SC_NEW_N(a, Sc__KeyValue, o->n_conf);
    m->conf = SC_NEW_N(a, Sc__KeyValue *, o->n_conf);
    if (!pairs || !m->conf)
        return false;
    for (uint32_t i = 0; i < o->n_conf; i++) {
        sc__key_value__init(&pairs[i]);
        pairs[i].key = (char *)(uintptr_t)o->conf[i].key.p;
        pairs[i].value = (char *)(uintptr_t)o->conf[i].value.p;
        m->conf[m->n_conf++] = &pairs[i];
    }
    return true;
}

void sc_standalone_master_up(struct sc_backend *b, struct sc_when now, uint64_t peer) {
    struct standalone *s = standalone_of(b);
    struct sc_roster *r = s->roster;
    struct sc_arena scratch = {0};
    Sc__RegisterApplication m = SC__REGISTER_APPLICATION__INIT;
    Sc__Resources each = SC__RESOURCES__INIT;
    Sc__Address driver = SC__ADDRESS__INIT, web = SC__ADDRESS__INIT;
    r->now = now;
    sc_outbox_close(&r->out, s->master);
    s->master = peer;
    s->is_registered = false;
    s->shortage[0] = 0;
    s->report_shortage_at = 0;
    if (s->is_removed) /* a new master does not know that, and would grant it executors */
        return;
    m.name = (char *)(uintptr_t)s->o.name;
    m.user = (char *)(uintptr_t)s->o.user;
    m.driver_id = (char *)(uintptr_t)(s->o.driver_id ? s->o.driver_id : "");
    m.takes_shortage = true;
    m.release = (char *)SC_VERSION;
    m.app_id = r->app_id;
    m.next_executor_id = r->next_executor;
    m.highest_epoch = r->epoch;
    m.master_id = s->master_id;
    m.app_key = (ProtobufCBinaryData){sizeof s->o.app_key, s->o.app_key};
    m.cores_max = s->o.cores_max;
    m.executors_max = s->told_total = wanted_total(s);
    m.limits_executors = s->o.limits_executors;
    each.cores = s->o.executor_cores;
    each.memory = s->o.executor_memory;
    m.per_executor = &each;
    driver.host = web.host = (char *)(uintptr_t)s->o.host;
    driver.port = s->o.port;
    web.port = s->o.web_port;
    web.tls = s->o.web_tls;
    m.driver = &driver;
    m.web = s->o.web_port ? &web : NULL;
    if (list_executors(r, &scratch, &m) && list_settings(&s->o, &scratch, &m))
        sc_outbox_send(&r->out, peer, SC_MSG_RegisterApplication, &m.base);
    else
        sc_outbox_close(&r->out, peer); /* the connection is tried again */
    sc_arena_free(&scratch);
}

/* ---- the master's messages ---- */

static void on_registered(struct standalone *s, const Sc__ApplicationRegistered *m) {
    struct sc_roster *r = s->roster;
    if (m->epoch < r->epoch) { /* an older master than one that we have heard */
        sc_outbox_close(&r->out, s->master);
        return;
    }
    r->epoch = m->epoch;
    sc_sched_epoch(r->sched, m->epoch);
    s->members_seq = m->members_seq;
    s->is_registered = true;
    snprintf(r->app_id, sizeof r->app_id, "%s", m->app_id);
    snprintf(s->master_id, sizeof s->master_id, "%s", m->master_id);
    for (size_t i = 0; i < m->n_members; i++)
        sc_leases_member(&s->leases, m->members[i]);
    send_total(s);
}

static void on_member_change(struct standalone *s, const Sc__MembershipChange *m) {
    if (m->epoch < s->roster->epoch || m->seq <= s->members_seq)
        return;
    if (m->seq != s->members_seq + 1) { /* something was missed: registering again brings the whole list */
        sc_outbox_close(&s->roster->out, s->master);
        return;
    }
    s->members_seq = m->seq;
    if (m->member)
        sc_leases_member(&s->leases, m->member);
}

static void on_granted(struct standalone *s, const Sc__ExecutorGranted *m) {
    if (m->epoch < s->roster->epoch)
        return;
    sc_leases_learn(&s->leases, m->worker_id, m->storage_id, m->worker_rpc, m->worker_blocks);
    struct sc_roster_entry *x = sc_roster_grant(s->roster, m->executor_id);
    if (!x || x->phase == SC_EXECUTOR_GONE)
        return;
    x->slots = m->resources ? m->resources->cores : x->slots;
    snprintf(x->worker_id, sizeof x->worker_id, "%s", m->worker_id);
}

/* The master takes any young executor that dies for one that cannot start. */
static void report_progress(struct standalone *s, struct sc_roster_entry *lost) {
    Sc__ReleaseExecutors m = SC__RELEASE_EXECUTORS__INIT;
    const uint64_t tasks_done = sc_sched_counts(s->roster->sched).tasks_done;
    m.app_id = s->roster->app_id;
    m.started_on = lost->worker_id;
    if (s->is_registered && tasks_done > s->told_tasks_done)
        sc_outbox_send(&s->roster->out, s->master, SC_MSG_ReleaseExecutors, &m.base);
    s->told_tasks_done = tasks_done;
}

static void on_removed(struct standalone *s, const Sc__ExecutorRemoved *m) {
    struct sc_roster *r = s->roster;
    struct sc_roster_entry *x = sc_roster_find(r, m->executor_id);
    const bool crashed =
        m->status == SC__EXECUTOR_STATUS__FAILED || (m->status == SC__EXECUTOR_STATUS__EXITED && m->exit_code);
    if (!x || m->epoch < r->epoch)
        return;
    const struct sc_worker_lease *w = sc_leases_find(&s->leases, x->worker_id);
    /* The application fails only after ten of these, which takes minutes where a firewall drops packets. */
    if (crashed && x->phase == SC_EXECUTOR_GRANTED && m->exit_code >= 0)
        sc_warn(r->warner, "An executor failed to start: %s (on %s)", m->reason, w ? w->host : "its worker");
    if (crashed && x->phase != SC_EXECUTOR_GRANTED)
        report_progress(s, x);
    if (x->phase != SC_EXECUTOR_GONE)
        sc_roster_lose(r, x, m->reason[0] ? m->reason : "the master removed it", crashed);
    else if (!crashed)
        sc_roster_forgive(r, x);
}

static void on_waiting(struct standalone *s, const Sc__ApplicationWaiting *m) {
    if (!s->shortage[0] || !m->reason[0])
        s->report_shortage_at = m->reason[0] ? s->roster->now.ms + SHORTAGE_MS : 0;
    snprintf(s->shortage, sizeof s->shortage, "%s", m->reason);
}

/* An idle application would not notice before its next job. */
static void on_application_removed(struct standalone *s, const Sc__ApplicationRemoved *m) {
    struct sc_error *why = sc_error_from_proto(m->reason);
    char text[1024];
    s->is_removed = true;
    s->report_shortage_at = 0;
    sc_error_message(why, text, sizeof text);
    if (m->is_killed)
        sc_warn(s->roster->warner, "%s", text);
    sc_roster_abort(s->roster, why);
}

static bool on_message(struct sc_backend *b, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    struct standalone *s = standalone_of(b);
    if (type == SC_MSG_LeasePong) {
        sc_leases_pong(&s->leases, peer, (const Sc__LeasePong *)m);
        return true;
    }
    switch (peer == s->master ? type : 0) {
    case SC_MSG_ApplicationRegistered:
        on_registered(s, (const Sc__ApplicationRegistered *)m);
        return true;
    case SC_MSG_ExecutorGranted:
        on_granted(s, (const Sc__ExecutorGranted *)m);
        return true;
    case SC_MSG_ExecutorRemoved:
        on_removed(s, (const Sc__ExecutorRemoved *)m);
        return true;
    case SC_MSG_MembershipChange:
        on_member_change(s, (const Sc__MembershipChange *)m);
        return true;
    case SC_MSG_ApplicationRemoved:
        on_application_removed(s, (const Sc__ApplicationRemoved *)m);
        return true;
    case SC_MSG_ApplicationWaiting:
        on_waiting(s, (const Sc__ApplicationWaiting *)m);
        return true;
    default:
        return false;
    }
}

/* ---- the rest of the backend ---- */

static void on_closed(struct sc_backend *b, uint64_t peer) {
    struct standalone *s = standalone_of(b);
    if (peer == s->master) {
        s->master = 0;
        s->is_registered = false;
    }
    sc_leases_closed(&s->leases, peer);
}

static void disconnected(struct sc_backend *b, struct sc_roster_entry *x) {
    struct standalone *s = standalone_of(b);
    const struct sc_worker_lease *w = sc_leases_find(&s->leases, x->worker_id);
    sc_roster_lose(s->roster, x, "its connection was closed", !w || w->peer);
}

static void forget(struct sc_backend *b, uint32_t first_stage, uint32_t n) {
    struct standalone *s = standalone_of(b);
    sc_cleanup_add(&s->leases.cleanup, s->roster->now.ms, first_stage, n);
}

/* Waiting for resources has no end, but someone must be there to grant them. */
static void check_company(struct standalone *s) {
    struct sc_roster *r = s->roster;
    const sc_ms patience = s->o.alone_ms ? s->o.alone_ms : ALONE_MS;
    bool has_company = s->master || !s->company;
    for (const struct sc_roster_entry *x = r->first; x && !has_company; x = x->next)
        has_company = x->phase == SC_EXECUTOR_UP;
    if (!has_company && r->now.ms - s->company < patience)
        return;
    s->company = r->now.ms;
    if (!has_company)
        sc_sched_abort(
            r->sched, r->now.ms,
            SC_ERR(UNREACHABLE, {"peer", "the cluster"},
                   {"reason", SC_F("no master or executor has been available for %" PRId64 " s", patience / 1000)}));
}

static void tick(struct sc_backend *b) {
    struct standalone *s = standalone_of(b);
    struct sc_roster *r = s->roster;
    check_company(s);
    if (s->report_shortage_at && r->now.ms >= s->report_shortage_at) {
        s->report_shortage_at = 0;
        sc_warn(r->warner, "Waiting for executors: %s.", s->shortage);
    }
    sc_leases_tick(&s->leases);
    for (struct sc_roster_entry *x = r->first; x; x = x->next)
        if (x->phase == SC_EXECUTOR_GRANTED && r->now.ms - x->since >= REGISTER_MS)
            sc_roster_lose(r, x, "it did not register", false);
    send_total(s);
}

static void finish(struct sc_backend *b, const char *outcome) {
    struct standalone *s = standalone_of(b);
    Sc__UnregisterApplication m = SC__UNREGISTER_APPLICATION__INIT;
    m.app_id = s->roster->app_id;
    m.outcome = (char *)(uintptr_t)outcome;
    sc_leases_finish(&s->leases);
    sc_outbox_send(&s->roster->out, s->master, SC_MSG_UnregisterApplication, &m.base);
}

static void free_standalone(struct sc_backend *b) {
    sc_leases_free(&standalone_of(b)->leases);
    free(b);
}

bool sc_standalone_has_master(struct sc_backend *b) {
    return standalone_of(b)->master != 0;
}

void sc_standalone_worker_up(struct sc_backend *b, struct sc_when now, const char *worker_id, uint64_t peer) {
    struct standalone *s = standalone_of(b);
    s->roster->now = now;
    sc_leases_connected(&s->leases, worker_id, peer);
}

struct sc_error *sc_standalone_backend_new(struct sc_roster *r, const struct sc_standalone_options *o) {
    static const struct sc_backend_ops ops = {.request = request,
                                              .release = release,
                                              .disconnected = disconnected,
                                              .forget = forget,
                                              .message = on_message,
                                              .closed = on_closed,
                                              .tick = tick,
                                              .finish = finish,
                                              .free = free_standalone};
    struct standalone *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct standalone){.backend = {&ops}, .roster = r, .o = *o, .leases = {.roster = r, .o = &s->o}};
    r->backend = &s->backend;
    return NULL;
}
