#include "core.h"

#define LEASE_SILENT_MS 5000  /* without a pong: the worker gets no new work */
#define LEASE_LOST_MS 30000   /* then its files are given up, whatever a master says */
#define REGISTER_MS 60000     /* a granted executor that has not registered by then is forgotten */
#define GONE_KEPT_MS 120000   /* what was said of an executor before its end may still arrive */
#define FORGIVE_MS 5000       /* a machine's end shows first in its executors' links, then in its worker's */
#define FORGET_AFTER_MS 1000  /* tasks that were told to stop have stopped writing */

#define HINTS 4096            /* IDs and peers are numbered consecutively, so few of those in use collide */

enum phase { GRANTED, UP, GONE };

struct exec {
    struct exec *next;
    uint32_t id, slots;
    uint64_t peer;
    uint8_t phase;
    bool blamed; /* its end was counted against its tasks */
    sc_ms since; /* of the phase */
    char worker_id[128];
};

struct worker {
    struct worker *next;
    char id[128], storage_id[128], host[256];
    uint16_t port;
    uint64_t peer;
    uint64_t seq;
    sc_ms heard, asked; /* last pong; last request to connect */
    uint8_t member;     /* enum sc_member_state: the master's word */
    uint32_t below;     /* it was told to remove the files of all stages below this one */
};

struct forgotten { /* stages whose files nobody needs */
    uint32_t first, n;
    sc_ms at;
};

struct sc_core {
    struct sc_core_options o;
    struct sc_outbox out;
    struct sc_sched *sched;
    struct sc_when now; /* of the event being handled */
    uint64_t master, epoch, members_seq;
    sc_ms company;          /* when there was last a master or an executor */
    char app_id[64], master_id[128];
    uint32_t next_executor;
    struct exec *execs;     /* by order of arrival */
    struct exec *by_id[HINTS], *by_peer[HINTS]; /* the last one found, which spares every task a walk of the list */
    struct worker *workers;
    struct forgotten *log;  /* oldest first: what workers are to be told */
    size_t log_n, log_cap;
    uint32_t files_end;     /* no stage from here on has left files */
    uint32_t below, below_next; /* nobody needs files of stages below this one; what that will be at the next tick */
};

static struct exec *find_exec(struct sc_core *c, uint32_t id) {
    struct exec *x = c->by_id[id % HINTS];
    if (x && x->id == id) return x;
    for (x = c->execs; x && x->id != id;) x = x->next;
    return c->by_id[id % HINTS] = x;
}

static struct exec *find_registered(struct sc_core *c, uint64_t peer) {
    struct exec *x = c->by_peer[peer % HINTS];
    if (x && x->peer == peer && x->phase == UP) return x;
    for (x = c->execs; x && (x->peer != peer || x->phase != UP);) x = x->next;
    return c->by_peer[peer % HINTS] = x;
}

static void free_exec(struct sc_core *c, struct exec *x) {
    c->by_id[x->id % HINTS] = NULL;
    for (size_t i = 0; i < HINTS; i++)
        if (c->by_peer[i] == x) c->by_peer[i] = NULL;
    free(x);
}

static void count_expected(struct sc_core *c) {
    uint32_t n = 0;
    for (const struct exec *x = c->execs; x; x = x->next) n += x->phase == GRANTED;
    sc_sched_expect(c->sched, n);
}

static struct worker *find_worker(struct sc_core *c, const char *id) {
    struct worker *w = c->workers;
    while (w && strcmp(w->id, id) != 0) w = w->next;
    return w;
}

/* ---- the scheduler's actions -------------------------------------------------------------------------------------- */

static void act_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct sc_core *c = arg;
    struct exec *x = find_exec(c, executor);
    if (x) sc_outbox_send(&c->out, x->peer, type, m);
}

static void act_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    struct sc_core *c = arg;
    c->o.done(c->o.arg, job, result, why);
}

static void act_excluded(void *arg, const char *message) {
    struct sc_core *c = arg;
    if (c->o.excluded) c->o.excluded(c->o.arg, message);
}

/* Files are removed a little later, for all jobs of a second at once: cancelled tasks may still write. Workers that do not hear it
 * are told once more, with all that is older than the oldest job, when they are back. */
static void act_forget(void *arg, uint32_t job, uint32_t first, uint32_t n) {
    struct sc_core *c = arg;
    struct forgotten *last = c->log_n ? &c->log[c->log_n - 1] : NULL;
    (void)job;
    if (c->o.forget) {
        c->o.forget(c->o.arg, first, n);
        return;
    }
    c->files_end = SC_MAX(c->files_end, first + n);
    if (last && last->at == c->now.ms && last->first + last->n == first) {
        last->n += n;
        return;
    }
    if (c->log_n == c->log_cap) {
        size_t cap = c->log_cap ? c->log_cap * 2 : 16;
        struct forgotten *v = realloc(c->log, cap * sizeof *v);
        if (!v) return; /* they go with all older ones */
        c->log = v;
        c->log_cap = cap;
    }
    c->log[c->log_n++] = (struct forgotten){first, n, c->now.ms};
}

static void send_forgotten(struct sc_core *c, struct worker *w, size_t n) {
    uint32_t stages[256];
    Sc__RemoveBlocks m = SC__REMOVE_BLOCKS__INIT;
    m.app_id = c->app_id;
    m.stages = stages;
    m.below = c->below;
    for (size_t i = 0; i < n; i++)
        for (uint32_t k = 0; k < c->log[i].n; k++) {
            stages[m.n_stages++] = c->log[i].first + k;
            if (m.n_stages < SC_COUNTOF(stages)) continue;
            sc_outbox_send(&c->out, w->peer, SC_MSG_RemoveBlocks, &m.base);
            m.n_stages = 0;
        }
    if (m.n_stages || w->below < c->below) sc_outbox_send(&c->out, w->peer, SC_MSG_RemoveBlocks, &m.base);
    if (w->peer) w->below = c->below;
}

static void clean_workers(struct sc_core *c) {
    size_t n = 0;
    c->below = c->below_next;
    c->below_next = SC_MIN(sc_sched_oldest_stage(c->sched), c->files_end);
    while (n < c->log_n && c->now.ms - c->log[n].at >= FORGET_AFTER_MS) n++;
    for (struct worker *w = c->workers; w; w = w->next) send_forgotten(c, w, n);
    if (!n) return;
    c->log_n -= n;
    memmove(c->log, c->log + n, c->log_n * sizeof *c->log);
}

struct sc_error *sc_core_new(const struct sc_core_options *o, struct sc_core **ret) {
    struct sc_core *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->o = *o;
    if (o->app_id) snprintf(c->app_id, sizeof c->app_id, "%s", o->app_id);
    const struct sc_sched_actions act = {act_send, act_done, act_forget, c, act_excluded};
    struct sc_error *e = sc_sched_new(&o->limits, &act, o->bus, &c->sched);
    if (e)
        free(c);
    else
        *ret = c;
    return e;
}

void sc_core_free(struct sc_core *c) {
    if (!c) return;
    sc_sched_free(c->sched);
    sc_outbox_free(&c->out);
    for (struct exec *x = c->execs, *next; x; x = next) next = x->next, free(x);
    for (struct worker *w = c->workers, *next; w; w = next) next = w->next, free(w);
    free(c->log);
    free(c);
}

struct sc_outbox *sc_core_outbox(struct sc_core *c) { return &c->out; }
struct sc_sched *sc_core_sched(struct sc_core *c) { return c->sched; }
bool sc_core_has_master(const struct sc_core *c) { return c->master != 0; }
const char *sc_core_app_id(const struct sc_core *c) { return c->app_id; }

/* ---- workers: leases ------------------------------------------------------------------------------------------------ */

/* What the scheduler is to think of the worker's files, from our lease and the master's word. */
static void judge(struct sc_core *c, struct worker *w) {
    sc_ms silent = c->now.ms - w->heard;
    bool dead = w->member == SC_MEMBER_DEAD || w->member == SC_MEMBER_LEFT;
    enum sc_storage_state s = SC_STORAGE_ALIVE;
    if (silent >= LEASE_LOST_MS)
        s = SC_STORAGE_LOST;
    else if (silent >= LEASE_SILENT_MS || (!w->peer && dead))
        s = SC_STORAGE_SUSPECT; /* it may come back with its files; tasks that need them before then have them made again */
    sc_sched_storage(c->sched, c->now.ms, w->storage_id, s);
}

static void ask_connect(struct sc_core *c, struct worker *w) {
    w->asked = c->now.ms;
    c->o.connect_worker(c->o.arg, w->id, w->host, w->port);
}

static bool address_ok(const Sc__Address *a) { return a && a->host[0] && a->port <= UINT16_MAX; }

/* Notes where a worker is. A new process that serves the files of one that we knew takes its place. NULL: the message makes no sense,
 * or there is no memory. */
static struct worker *learn_worker(struct sc_core *c, const char *id, const char *storage_id, const Sc__Address *rpc, const Sc__Address *blocks) {
    struct worker *w = c->workers;
    if (!id[0] || !storage_id[0] || !address_ok(rpc) || !address_ok(blocks)) return NULL;
    while (w && strcmp(w->storage_id, storage_id) != 0) w = w->next;
    if (!w) {
        w = calloc(1, sizeof *w);
        if (!w) return NULL;
        snprintf(w->storage_id, sizeof w->storage_id, "%s", storage_id);
        w->next = c->workers;
        c->workers = w;
    }
    if (strcmp(w->id, id) != 0) {
        snprintf(w->id, sizeof w->id, "%s", id);
        sc_outbox_close(&c->out, w->peer);
        w->peer = 0;
        w->heard = c->now.ms; /* it has as long as any to answer */
        w->member = SC_MEMBER_ALIVE;
    }
    snprintf(w->host, sizeof w->host, "%s", rpc->host);
    w->port = (uint16_t)rpc->port;
    sc_sched_moved(c->sched, c->now.ms, w->storage_id, blocks->host, (uint16_t)blocks->port);
    if (!w->peer) ask_connect(c, w);
    return w;
}

static void ping(struct sc_core *c, struct worker *w) {
    Sc__LeasePing m = SC__LEASE_PING__INIT;
    m.app_id = c->app_id;
    m.epoch = c->epoch;
    m.seq = ++w->seq;
    m.app_key = (ProtobufCBinaryData){sizeof c->o.app_key, c->o.app_key};
    sc_outbox_send(&c->out, w->peer, SC_MSG_LeasePing, &m.base);
}

void sc_core_worker_up(struct sc_core *c, struct sc_when now, const char *worker_id, uint64_t peer) {
    c->now = now;
    struct worker *w = find_worker(c, worker_id);
    if (!w) {
        sc_outbox_close(&c->out, peer);
        return;
    }
    sc_outbox_close(&c->out, w->peer);
    w->peer = peer;
    w->below = 0; /* what it was told last may not have arrived */
    ping(c, w);
}

static void on_pong(struct sc_core *c, uint64_t peer, const Sc__LeasePong *m) {
    struct worker *w = c->workers;
    while (w && w->peer != peer) w = w->next;
    if (!w || m->seq > w->seq) return;
    if (strcmp(w->storage_id, m->storage_id) != 0) { /* another worker has the address now */
        sc_outbox_close(&c->out, peer);
        w->peer = 0;
        return;
    }
    w->heard = c->now.ms;
    snprintf(w->id, sizeof w->id, "%s", m->worker_id); /* it was started again, and we are faster than the master's word */
    if (address_ok(m->blocks)) sc_sched_moved(c->sched, c->now.ms, w->storage_id, m->blocks->host, (uint16_t)m->blocks->port);
    judge(c, w);
}

/* ---- the master ----------------------------------------------------------------------------------------------------- */

void sc_core_master_up(struct sc_core *c, struct sc_when now, uint64_t peer) {
    struct sc_arena mem = {0};
    Sc__RegisterApplication m = SC__REGISTER_APPLICATION__INIT;
    Sc__Resources each = SC__RESOURCES__INIT;
    Sc__Address driver = SC__ADDRESS__INIT, web = SC__ADDRESS__INIT;
    size_t n = 0;
    c->now = now;
    if (c->master) sc_outbox_close(&c->out, c->master);
    c->master = peer;
    for (const struct exec *x = c->execs; x; x = x->next) n += x->phase != GONE;
    Sc__ExecutorInfo *info = SC_NEW_N(&mem, Sc__ExecutorInfo, n), **list = SC_NEW_N(&mem, Sc__ExecutorInfo *, n);
    Sc__KeyValue *kv = SC_NEW_N(&mem, Sc__KeyValue, c->o.n_conf), **conf = SC_NEW_N(&mem, Sc__KeyValue *, c->o.n_conf);
    if (!info || !list || !kv || !conf) {
        sc_outbox_close(&c->out, peer); /* the connection is tried again */
        sc_arena_free(&mem);
        return;
    }
    for (const struct exec *x = c->execs; x; x = x->next) {
        if (x->phase == GONE) continue;
        Sc__ExecutorInfo *i = list[m.n_executors] = &info[m.n_executors];
        sc__executor_info__init(i);
        i->app_id = c->app_id;
        i->executor_id = x->id;
        i->worker_id = (char *)(uintptr_t)x->worker_id;
        m.n_executors++;
    }
    for (uint32_t i = 0; i < c->o.n_conf; i++) {
        sc__key_value__init(&kv[i]);
        kv[i].key = (char *)(uintptr_t)c->o.conf[i].key.p; /* NUL-terminated: see app.c */
        kv[i].value = (char *)(uintptr_t)c->o.conf[i].value.p;
        conf[i] = &kv[i];
    }
    m.executors = list;
    m.conf = conf;
    m.n_conf = c->o.n_conf;
    m.name = (char *)(uintptr_t)c->o.name;
    m.user = (char *)(uintptr_t)c->o.user;
    m.app_id = c->app_id;
    m.next_executor_id = c->next_executor;
    m.highest_epoch = c->epoch;
    m.master_id = c->master_id;
    m.app_key = (ProtobufCBinaryData){sizeof c->o.app_key, c->o.app_key};
    m.cores_max = c->o.cores_max;
    m.executors_max = c->o.executors_max;
    each.cores = c->o.executor_cores;
    each.memory = c->o.executor_memory;
    m.per_executor = &each;
    driver.host = web.host = (char *)(uintptr_t)c->o.host;
    driver.port = c->o.port;
    web.port = c->o.web_port;
    web.tls = c->o.web_tls;
    m.driver = &driver;
    m.web = c->o.web_port ? &web : NULL;
    sc_outbox_send(&c->out, peer, SC_MSG_RegisterApplication, &m.base);
    sc_arena_free(&mem);
}

static void member(struct sc_core *c, const Sc__WorkerMember *m) {
    struct worker *w = c->workers;
    if (m->state > SC_MEMBER_LEFT) return;
    while (w && strcmp(w->storage_id, m->storage_id) != 0) w = w->next;
    if (!w) return; /* it holds nothing of ours */
    if (m->state == SC_MEMBER_ALIVE) (void)learn_worker(c, m->worker_id, m->storage_id, m->rpc, m->blocks);
    if (strcmp(w->id, m->worker_id) != 0) return; /* what became of an earlier process */
    w->member = (uint8_t)m->state;
    judge(c, w);
}

static void on_registered(struct sc_core *c, const Sc__ApplicationRegistered *m) {
    if (m->epoch < c->epoch) { /* an older master than one that we have heard */
        sc_outbox_close(&c->out, c->master);
        return;
    }
    c->epoch = m->epoch;
    sc_sched_epoch(c->sched, m->epoch);
    c->members_seq = m->members_seq;
    snprintf(c->app_id, sizeof c->app_id, "%s", m->app_id);
    snprintf(c->master_id, sizeof c->master_id, "%s", m->master_id);
    for (size_t i = 0; i < m->n_members; i++) member(c, m->members[i]);
}

static void on_member_change(struct sc_core *c, const Sc__MembershipChange *m) {
    if (m->epoch < c->epoch || m->seq <= c->members_seq) return;
    if (m->seq != c->members_seq + 1) { /* something was missed: registering again brings the whole list */
        sc_outbox_close(&c->out, c->master);
        return;
    }
    c->members_seq = m->seq;
    if (m->member) member(c, m->member);
}

static struct exec *add_exec(struct sc_core *c, uint32_t id) {
    struct exec *x = calloc(1, sizeof *x), **at = &c->execs;
    if (!x) return NULL;
    x->id = id;
    x->since = c->now.ms;
    while (*at) at = &(*at)->next;
    *at = x;
    c->next_executor = SC_MAX(c->next_executor, id + 1);
    return x;
}

static void on_granted(struct sc_core *c, const Sc__ExecutorGranted *m) {
    if (m->epoch < c->epoch) return;
    (void)learn_worker(c, m->worker_id, m->storage_id, m->worker_rpc, m->worker_blocks);
    struct exec *x = find_exec(c, m->executor_id);
    if (!x) x = add_exec(c, m->executor_id);
    if (!x || x->phase == GONE) return;
    x->slots = m->resources ? m->resources->cores : x->slots;
    snprintf(x->worker_id, sizeof x->worker_id, "%s", m->worker_id);
    count_expected(c);
}

static void exec_gone(struct sc_core *c, struct exec *x, const char *reason, bool at_fault) {
    bool was_up = x->phase == UP;
    x->phase = GONE;
    x->since = c->now.ms;
    x->blamed = was_up && at_fault;
    count_expected(c);
    sc_outbox_close(&c->out, x->peer);
    x->peer = 0;
    if (was_up) sc_sched_executor_down(c->sched, c->now.ms, x->id, reason, at_fault);
}

static void forgive(struct sc_core *c, struct exec *x) {
    if (x->blamed) sc_sched_executor_forgive(c->sched, x->id);
    x->blamed = false;
}

static void on_removed(struct sc_core *c, const Sc__ExecutorRemoved *m) {
    struct exec *x = find_exec(c, m->executor_id);
    bool crashed = m->status == SC__EXECUTOR_STATUS__FAILED || (m->status == SC__EXECUTOR_STATUS__EXITED && m->exit_code);
    if (!x || m->epoch < c->epoch) return;
    const struct worker *w = find_worker(c, x->worker_id);
    if (crashed && x->phase == GRANTED && m->exit_code >= 0 && c->o.start_failed)
        c->o.start_failed(c->o.arg, w ? w->host : "its worker", m->reason);
    if (x->phase != GONE)
        exec_gone(c, x, m->reason[0] ? m->reason : "the master removed it", crashed);
    else if (!crashed)
        forgive(c, x); /* its link's end alone did not tell */
}

static void on_app_removed(struct sc_core *c, const Sc__ApplicationRemoved *m) {
    sc_sched_abort(c->sched, c->now.ms, sc_error_from_proto(m->reason));
    c->o.removed(c->o.arg, sc_error_from_proto(m->reason));
}

/* ---- executors ------------------------------------------------------------------------------------------------------ */

static bool expects(const struct sc_core *c, const struct exec *x, const Sc__RegisterExecutor *m) {
    return x && x->phase == GRANTED && m->slots && m->slots <= 4096 && m->blocks && m->blocks->port <= UINT16_MAX && !strcmp(m->app_id, c->app_id);
}

static void on_executor(struct sc_core *c, uint64_t peer, const Sc__RegisterExecutor *m) {
    struct exec *x = find_exec(c, m->executor_id);
    if (!x && !strcmp(m->app_id, c->app_id)) x = add_exec(c, m->executor_id); /* it was faster than the master's word */
    if (!expects(c, x, m)) {
        Sc__ExecutorShutdown no = SC__EXECUTOR_SHUTDOWN__INIT;
        no.epoch = c->epoch;
        no.reason = (char *)"the driver does not expect this executor";
        sc_outbox_send(&c->out, peer, SC_MSG_ExecutorShutdown, &no.base);
        sc_outbox_close(&c->out, peer);
        return;
    }
    x->phase = UP;
    x->peer = peer;
    x->slots = m->slots;
    count_expected(c);
    Sc__ExecutorRegistered ok = SC__EXECUTOR_REGISTERED__INIT;
    ok.epoch = c->epoch;
    sc_outbox_send(&c->out, peer, SC_MSG_ExecutorRegistered, &ok.base);
    const struct sc_sched_executor e = {.id = x->id, .slots = x->slots, .host = m->host, .storage_id = m->storage_id,
                                        .blocks_host = m->blocks->host, .blocks_port = (uint16_t)m->blocks->port,
                                        .roots = m->shuffle_roots, .n_roots = m->n_shuffle_roots};
    struct sc_error *err = sc_sched_executor_up(c->sched, c->now.ms, &e);
    if (err) {
        sc_error_free(err);
        exec_gone(c, x, "out of memory", false);
    }
}

static void on_status(struct sc_core *c, uint64_t peer, const Sc__StatusUpdate *m) {
    const struct exec *x = find_registered(c, peer);
    if (x) sc_sched_status(c->sched, c->now.ms, x->id, m);
}

void sc_core_message(struct sc_core *c, struct sc_when now, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    c->now = now;
    if (peer == c->master) {
        switch (type) {
        case SC_MSG_ApplicationRegistered: on_registered(c, (const Sc__ApplicationRegistered *)m); return;
        case SC_MSG_ExecutorGranted: on_granted(c, (const Sc__ExecutorGranted *)m); return;
        case SC_MSG_ExecutorRemoved: on_removed(c, (const Sc__ExecutorRemoved *)m); return;
        case SC_MSG_MembershipChange: on_member_change(c, (const Sc__MembershipChange *)m); return;
        case SC_MSG_ApplicationRemoved: on_app_removed(c, (const Sc__ApplicationRemoved *)m); return;
        default: break;
        }
    }
    switch (type) {
    case SC_MSG_RegisterExecutor: on_executor(c, peer, (const Sc__RegisterExecutor *)m); return;
    case SC_MSG_StatusUpdate: on_status(c, peer, (const Sc__StatusUpdate *)m); return;
    case SC_MSG_ExecutorHeartbeat: return; /* the link's own keep-alive tells that it lives */
    case SC_MSG_LeasePong: on_pong(c, peer, (const Sc__LeasePong *)m); return;
    default: sc_outbox_close(&c->out, peer); /* no peer of ours says this */
    }
}

/* A worker's link has ended, and its executors' did not long ago: the machine is gone, not they. */
static void forgive_all(struct sc_core *c, const struct worker *w) {
    for (struct exec *x = c->execs; x; x = x->next)
        if (x->phase == GONE && c->now.ms - x->since < FORGIVE_MS && !strcmp(x->worker_id, w->id)) forgive(c, x);
}

void sc_core_closed(struct sc_core *c, struct sc_when now, uint64_t peer) {
    c->now = now;
    if (peer == c->master) c->master = 0;
    for (struct worker *w = c->workers; w; w = w->next) {
        if (w->peer != peer) continue;
        w->peer = 0;
        forgive_all(c, w);
        judge(c, w);
    }
    for (struct exec *x = c->execs; x; x = x->next) {
        if (x->peer != peer || x->phase != UP) continue;
        const struct worker *w = find_worker(c, x->worker_id);
        x->peer = 0;
        exec_gone(c, x, "its connection was closed", !w || w->peer);
    }
}

static bool has_execs(const struct sc_core *c, const struct worker *w) {
    const struct exec *x = c->execs;
    while (x && (x->phase == GONE || strcmp(x->worker_id, w->id) != 0)) x = x->next;
    return x != NULL;
}

/* Waiting for resources has no end, but someone must be there to give them. */
static void look_around(struct sc_core *c) {
    sc_ms patience = c->o.alone_ms ? c->o.alone_ms : 120000;
    bool company = c->master || c->o.app_id || !c->company;
    for (const struct exec *x = c->execs; x && !company; x = x->next) company = x->phase == UP;
    if (company) {
        c->company = c->now.ms;
    } else if (c->now.ms - c->company >= patience) {
        c->company = c->now.ms;
        sc_sched_abort(c->sched, c->now.ms, SC_ERR(UNREACHABLE, {"peer", "the cluster"},
                                                   {"reason", SC_F("no master or executor has been available for %" PRId64 " s", patience / 1000)}));
    }
}

void sc_core_tick(struct sc_core *c, struct sc_when now) {
    c->now = now;
    look_around(c);
    for (struct worker **at = &c->workers, *w; (w = *at);) {
        judge(c, w);
        if (now.ms - w->heard >= 2 * LEASE_LOST_MS && !has_execs(c, w)) {
            sc_outbox_close(&c->out, w->peer);
            *at = w->next;
            free(w);
            continue;
        }
        if (w->peer)
            ping(c, w);
        else if (now.ms - w->asked >= 1000)
            ask_connect(c, w);
        at = &w->next;
    }
    clean_workers(c);
    count_expected(c);
    sc_sched_tick(c->sched, now.ms);
    for (struct exec **at = &c->execs, *x; (x = *at);) {
        if (x->phase == GRANTED && now.ms - x->since >= REGISTER_MS) x->phase = GONE, x->since = now.ms;
        if (x->phase == GONE && now.ms - x->since >= GONE_KEPT_MS) {
            *at = x->next;
            free_exec(c, x);
        } else {
            at = &x->next;
        }
    }
}

bool sc_core_is_executor(const struct sc_core *c, uint64_t peer) {
    const struct exec *x = c->execs;
    while (x && (x->phase != UP || x->peer != peer))
        x = x->next;
    return x != NULL;
}

void sc_core_tell_executors(struct sc_core *c, uint32_t type, const ProtobufCMessage *m) {
    for (const struct exec *x = c->execs; x; x = x->next)
        if (x->phase == UP)
            sc_outbox_send(&c->out, x->peer, type, m);
}

void sc_core_finish(struct sc_core *c, const char *outcome) {
    Sc__ExecutorShutdown bye = SC__EXECUTOR_SHUTDOWN__INIT;
    bye.epoch = c->epoch;
    bye.reason = (char *)"the application has ended";
    sc_core_tell_executors(c, SC_MSG_ExecutorShutdown, &bye.base);
    Sc__RemoveBlocks files = SC__REMOVE_BLOCKS__INIT; /* a worker that hears nothing from a master would keep them for a while */
    files.app_id = c->app_id;
    files.below = UINT32_MAX;
    for (const struct worker *w = c->workers; w; w = w->next) sc_outbox_send(&c->out, w->peer, SC_MSG_RemoveBlocks, &files.base);
    Sc__UnregisterApplication m = SC__UNREGISTER_APPLICATION__INIT;
    m.app_id = c->app_id;
    m.outcome = (char *)(uintptr_t)outcome;
    sc_outbox_send(&c->out, c->master, SC_MSG_UnregisterApplication, &m.base);
}

void sc_core_executors(const struct sc_core *c, uint32_t *ret_up, uint32_t *ret_expected, uint32_t *ret_slots_each) {
    *ret_up = *ret_expected = *ret_slots_each = 0;
    for (const struct exec *x = c->execs; x; x = x->next) {
        *ret_up += x->phase == UP;
        *ret_expected += x->phase == GRANTED;
        if (x->phase == UP) *ret_slots_each = SC_MAX(*ret_slots_each, x->slots);
    }
}
