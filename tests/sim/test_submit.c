/* Cluster deploy mode, decommissioning and changing numbers of executors, on the shipping master and workers.
 * Drivers' processes are modelled here with their guards, which go on when a worker is paused. */
#include "cluster.h"
#include "roles/common/proto/submission.h"

#include <setjmp.h>
#include <cmocka.h>

enum { WORKERS = 3, CORES = 4, LEASE_MS = 4000, FENCE_MS = LEASE_MS + LEASE_MS / 10 + 1000, SUBMISSIONS_MAX = 64 };
enum { CLIENT = 1 << 30, APPLICATION }; /* peers without a link: what they get is read from the outbox */
#define GB ((uint64_t)1 << 30)

/* The bundle. */
struct behavior {
    uint32_t index;
    sc_ms runs_ms; /* 0: until it is killed */
    int code;
};

struct submitted {
    char id[SC_SUBMISSION_ID_CHARS];
    bool supervise;
    uint32_t starts, alive, worker;
    sc_ms started_at;
};

struct process {
    struct process *next;
    struct stage *t;
    struct submitted *of;
    struct cluster_worker *worker;
    uint64_t child;
    sc_ms lease_until;
    int code, own_code;
    bool alive;
};

struct stage {
    struct cluster c; /* first: callbacks get its address */
    struct sim *s;
    struct sim_node *kernel; /* never fails; its timers end processes */
    struct submitted submitted[SUBMISSIONS_MAX];
    uint32_t n_submitted;
    struct process *processes;
};

static struct sc_when now(struct stage *t) {
    return sc_when(sim_clock(t->s));
}

static sc_ms below(struct stage *t, sc_ms n) {
    return (sc_ms)sc_rand_below(sim_rand(t->s), (uint64_t)n);
}

#define EXPECT(t, condition)                                       \
    do {                                                           \
        if (!(condition))                                          \
            sim_fail((t)->s, "line %d: %s", __LINE__, #condition); \
    } while (0)

/* ---- processes ---- */

static void reaped(void *arg) {
    struct process *p = arg;
    sc_worker_ended(p->worker->w, now(p->t), p->child, p->code, NULL);
    sc_peers_flush(&p->worker->peers);
}

static void end_process(struct process *p, int code) {
    if (!p->alive)
        return;
    p->alive = false;
    p->of->alive--;
    p->code = code;
    sim_note(p->t->s, "%s ends with %d on worker %" PRIu32, p->of->id, code, p->worker->number);
    sim_after(p->worker->node, 40, reaped, p); /* after `running` */
}

static void exits(void *arg) {
    end_process(arg, ((struct process *)arg)->own_code);
}

static void is_killed(void *arg) {
    end_process(arg, -9);
}

static void guard_looks(void *arg) {
    struct process *p = arg;
    if (sim_now(p->t->s) >= p->lease_until)
        sim_after(p->t->kernel, below(p->t, 500), is_killed, p);
    else if (p->alive && p->lease_until != SC_NEVER)
        sim_after(p->t->kernel, p->lease_until - sim_now(p->t->s), guard_looks, p);
}

static void running(void *arg) {
    struct process *p = arg;
    sc_worker_running(p->worker->w, now(p->t), p->child);
    sc_peers_flush(&p->worker->peers);
}

static void start_process(struct stage *t, struct cluster_worker *w, const struct sc_worker_order *o) {
    struct behavior behavior;
    struct process *p = calloc(1, sizeof *p);
    if (!p || o->start_bytes != sizeof behavior)
        abort();
    memcpy(&behavior, o->start, sizeof behavior);
    struct submitted *d = &t->submitted[behavior.index];
    *p = (struct process){t->processes, t, d, w, o->child, o->lease_until, 0, behavior.code, true};
    t->processes = p;
    sim_note(t->s, "%s starts on worker %" PRIu32, d->id, w->number);
    EXPECT(t, !strcmp(d->id, o->app_id));
    if (d->alive++)
        sim_fail(t->s, "%s runs twice at once", d->id);
    if (d->starts++ && !d->supervise)
        sim_fail(t->s, "%s is not supervised, but was started again", d->id);
    d->worker = w->number;
    d->started_at = sim_now(t->s);
    EXPECT(t, sc_worker_count(w->w).cores_used <= CORES);
    sim_after(w->node, below(t, 30), running, p);
    if (behavior.runs_ms)
        sim_after(t->kernel, behavior.runs_ms, exits, p);
    guard_looks(p);
}

static void stop_worker(void *arg) {
    struct cluster_worker *w = arg;
    sc_worker_stop(w->w, sc_when(sim_clock(w->in->s)));
    sc_peers_flush(&w->peers);
}

static void worker_exits(void *arg) {
    sim_crash(((struct cluster_worker *)arg)->node, false);
}

static void worker_has_stopped(void *arg) {
    sim_after(((struct stage *)((struct cluster_worker *)arg)->in)->kernel, 0, worker_exits, arg);
}

static void ordered(struct cluster_worker *w, const struct sc_worker_order *o) {
    struct stage *t = (struct stage *)w->in;
    if (o->what == SC_WORKER_LAUNCH_DRIVER)
        start_process(t, w, o);
    if (o->what == SC_WORKER_DRAINED)
        sim_after(w->node, 0, stop_worker, w);
    if (o->what == SC_WORKER_STOPPED)
        sim_after(w->node, 20, worker_has_stopped, w);
    for (struct process *p = t->processes; p; p = p->next) {
        if (!p->alive || p->worker != w || p->child != o->child)
            continue;
        if (o->what == SC_WORKER_RENEW && sim_now(t->s) < p->lease_until)
            p->lease_until = o->lease_until;
        if (o->what == SC_WORKER_KILL)
            sim_after(w->node, below(t, o->grace_ms + 1), is_killed, p);
    }
}

static void worker_gone(struct cluster_worker *w) {
    for (struct process *p = ((struct stage *)w->in)->processes; p; p = p->next) {
        if (!p->alive || p->worker != w)
            continue;
        p->alive = false;
        p->of->alive--;
    }
}

/* ---- the world ---- */

static void kernel_start(void *arg, struct sim_node *n) {
    (void)arg, (void)n;
}

static void kernel_gone(void *arg) {
    (void)arg;
}

static void executor_idles(struct cluster_executor *x) {
    (void)x;
}

static struct stage *begin(uint64_t seed, uint32_t workers, uint32_t max_drivers) {
    static const struct sim_process kernel = {kernel_start, kernel_gone};
    struct stage *t = calloc(1, sizeof *t);
    if (!t)
        abort();
    t->s = sim_new(seed);
    t->c = (struct cluster){.executor_start = executor_idles,
                            .ordered = ordered,
                            .worker_gone = worker_gone,
                            .driver_lease_ms = LEASE_MS,
                            .max_drivers = max_drivers};
    t->kernel = sim_node(t->s, "kernel", &kernel, NULL);
    sim_start(t->kernel);
    cluster_begin(&t->c, t->s, workers, CORES, 16 * GB);
    sim_run(t->s, 1000);
    return t;
}

static const char *end(struct stage *t) {
    static char verdict[600];
    const char *why = sim_failure(t->s);
    snprintf(verdict, sizeof verdict, "%s", why ? why : "");
    cluster_end(&t->c);
    sim_free(t->s);
    for (struct process *p = t->processes, *next; p; p = next) {
        next = p->next;
        free(p);
    }
    free(t);
    return verdict[0] ? verdict : NULL;
}

static void restart(struct sim_node *n) {
    sim_crash(n, false);
    sim_start(n);
}

static const ProtobufCMessage *find_sent(struct sc_arena *a, const struct sc_outbox *box, uint64_t peer,
                                         uint32_t type) {
    ProtobufCMessage *m = NULL;
    for (const struct sc_out *out = box->first; out; out = out->next)
        if (out->peer == peer && out->type == type && sc_msg_decode(a, type, out->msg, out->n, "a role", &m))
            abort();
    return m;
}

/* An error has no ID, and its class as the reason. */
static struct sc_submission request(struct stage *t, uint32_t type, const ProtobufCMessage *m) {
    struct sc_arena a = {0};
    struct sc_submission s = {0};
    sc_master_message(t->c.master.m, now(t), CLIENT, type, m);
    const Sc__DriverAnswer *answer =
        (const Sc__DriverAnswer *)find_sent(&a, sc_master_outbox(t->c.master.m), CLIENT, SC_MSG_DriverAnswer);
    if (answer && answer->error)
        snprintf(s.reason, sizeof s.reason, "%s", answer->error->error_class);
    else
        EXPECT(t, answer && sc_submission_from_proto(answer->driver, &s));
    sc_arena_free(&a);
    sc_peers_flush(&t->c.master.peers);
    return s;
}

static struct sc_submission submit_bytes(struct stage *t, bool supervise, uint32_t cores, void *bundle, size_t n) {
    const struct sc_submission s = {.name = "test", .cores = cores, .memory_bytes = GB, .supervise = supervise};
    struct sc_submission_message info;
    Sc__SubmitDriver m = SC__SUBMIT_DRIVER__INIT;
    m.driver = sc_submission_to_proto(&s, &info);
    m.bundle = (ProtobufCBinaryData){n, bundle};
    return request(t, SC_MSG_SubmitDriver, &m.base);
}

static struct submitted *submit(struct stage *t, bool supervise, sc_ms runs_ms, int code) {
    struct behavior behavior = {t->n_submitted, runs_ms, code};
    struct submitted *d = &t->submitted[t->n_submitted++];
    const struct sc_submission s = submit_bytes(t, supervise, 1, &behavior, sizeof behavior);
    d->supervise = supervise;
    snprintf(d->id, sizeof d->id, "%s", s.id);
    EXPECT(t, d->id[0]);
    return d;
}

static struct sc_submission ask(struct stage *t, struct submitted *d, bool kill) {
    Sc__DriverRequest m = SC__DRIVER_REQUEST__INIT;
    m.driver_id = d->id;
    m.kill = kill;
    return request(t, SC_MSG_DriverRequest, &m.base);
}

static void decommission(struct stage *t, struct cluster_worker *w, sc_ms timeout_ms) {
    sc_worker_decommission(w->w, now(t), timeout_ms);
    sc_peers_flush(&w->peers);
}

/* ---- drivers under faults ---- */

static void one_fault(struct stage *t, bool workers_die) {
    struct cluster_worker *w = &t->c.workers[below(t, WORKERS)];
    struct sim_node *master = t->c.master.node;
    sim_start(w->node);
    sim_start(master);
    switch (below(t, workers_die ? 13 : 9)) {
    case 0:
    case 1:
        cluster_side(w, !w->side);
        break;
    case 2:
        cluster_side(w, 0);
        break;
    case 3:
        sim_pause(w->node, below(t, (sc_ms)3 * LEASE_MS));
        break;
    case 4:
        sim_pause(master, below(t, (sc_ms)2 * LEASE_MS));
        break;
    case 5:
        restart(master);
        break;
    case 6:
        sim_crash(master, below(t, 2));
        break;
    case 7:
    case 8:
        sim_reset_link(w->node);
        break;
    case 9:
        restart(w->node);
        break;
    case 10:
        sim_crash(w->node, below(t, 2));
        break;
    default:
        if (sim_answers(w->node, w->node))
            decommission(t, w, below(t, 3000));
    }
}

static void heal(struct stage *t) {
    for (int round = 0; round < 2; round++) { /* a decommissioned worker stops only later */
        sim_start(t->c.master.node);
        for (uint32_t i = 0; i < t->c.n_workers; i++) {
            cluster_side(&t->c.workers[i], 0);
            sim_start(t->c.workers[i].node);
        }
        sim_run(t->s, 70000);
    }
}

static void kill_all_and_expect_idle(struct stage *t) {
    for (uint32_t i = 0; i < t->n_submitted; i++)
        ask(t, &t->submitted[i], true);
    sim_run(t->s, 20000);
    const struct sc_master_counts c = sc_master_count(t->c.master.m);
    EXPECT(t, !c.cores_used && !c.memory_used && !c.drivers_running && !c.drivers_waiting);
    for (uint32_t i = 0; i < t->c.n_workers; i++)
        EXPECT(t, !sc_worker_count(t->c.workers[i].w).cores_used && !sc_worker_count(t->c.workers[i].w).drivers);
    for (uint32_t i = 0; i < t->n_submitted; i++)
        EXPECT(t, !t->submitted[i].alive);
}

static const char *any_fault(uint64_t seed) {
    struct stage *t = begin(seed, WORKERS, 0);
    sim_net(t->s)->idle = 2000 + below(t, 30000);
    sim_net(t->s)->delay_max = below(t, 2) ? 5 : 600;
    while (sim_now(t->s) < 120000 && !sim_failure(t->s)) {
        bool reachable = sim_answers(t->kernel, t->c.master.node);
        if (reachable && t->n_submitted < 20 && !below(t, 3))
            submit(t, below(t, 3), below(t, 3) ? 1 + below(t, 10000) : 0, (int)below(t, 2));
        if (reachable && t->n_submitted && !below(t, 10))
            ask(t, &t->submitted[below(t, t->n_submitted)], true);
        sim_run(t->s, below(t, below(t, 2) ? 20 : 4000));
        one_fault(t, true);
    }
    heal(t);
    sim_net(t->s)->delay_max = 5;
    for (uint32_t i = 0; i < t->n_submitted; i++)
        if (t->submitted[i].alive) /* nothing runs that the master does not know, or takes to be over */
            EXPECT(t, ask(t, &t->submitted[i], false).id[0] &&
                          ask(t, &t->submitted[i], false).state < SC_SUBMISSION_FINISHED);
    kill_all_and_expect_idle(t);
    return end(t);
}

static const char *faults_that_spare_workers(uint64_t seed) {
    struct stage *t = begin(seed, WORKERS, 0);
    sim_net(t->s)->idle = 2000 + below(t, 30000);
    for (int i = 0; i < 4; i++)
        submit(t, true, 0, 0);
    sim_run(t->s, 1000);
    while (sim_now(t->s) < 120000 && !sim_failure(t->s)) {
        one_fault(t, false);
        sim_run(t->s, below(t, 4000));
    }
    heal(t);
    for (uint32_t i = 0; i < t->n_submitted; i++)
        EXPECT(t, t->submitted[i].alive == 1 && ask(t, &t->submitted[i], false).state == SC_SUBMISSION_RUNNING);
    kill_all_and_expect_idle(t);
    return end(t);
}

/* ---- single stories ---- */

static const char *cut_off_or_paused(uint64_t seed) {
    struct stage *t = begin(seed, 2, 0);
    struct submitted *d = submit(t, true, 0, 0);
    sim_run(t->s, 20000 + below(t, 1000));
    EXPECT(t, d->starts == 1);
    uint32_t first = d->worker;
    if (seed % 2)
        cluster_side(&t->c.workers[first], 1);
    else
        sim_pause(t->c.workers[first].node, 60000);
    sim_run(t->s, LEASE_MS + 500);
    EXPECT(t, !d->alive && d->starts == 1);
    sim_run(t->s, FENCE_MS - LEASE_MS + 1000);
    EXPECT(t, d->alive == 1 && d->worker != first);
    heal(t);
    EXPECT(t, d->alive == 1 && d->starts == 2);
    return end(t);
}

/* The launch, or the first lease, waits for a paused worker while the driver is started elsewhere. */
static const char *late_start(uint64_t seed) {
    struct stage *t = begin(seed, 2, 0);
    struct submitted *d = submit(t, true, 0, 0);
    sim_run(t->s, below(t, 15));
    sim_pause(t->c.workers[0].node, (sc_ms)3 * LEASE_MS);
    sim_run(t->s, 20000);
    EXPECT(t, d->alive == 1 && d->worker == 1);
    return end(t);
}

static const char *master_restart(uint64_t seed) {
    struct stage *t = begin(seed, WORKERS, 0);
    struct submitted *supervised = submit(t, true, 0, 0), *plain = submit(t, false, 0, 0);
    struct submitted *early = submit(t, false, 100, 3), *meanwhile = submit(t, false, 2500, 0);
    struct submitted *killed = submit(t, true, 10, 1);
    sim_run(t->s, 500);
    ask(t, killed, true);
    sim_run(t->s, 1500);
    sim_crash(t->c.master.node, false);
    sim_run(t->s, 1000);
    sim_start(t->c.master.node);
    sim_run(t->s, 30000);
    EXPECT(t, supervised->alive && supervised->starts == 1 && plain->alive && killed->starts == 1);
    EXPECT(t, sc_master_count(t->c.master.m).cores_used == 2);
    EXPECT(t, ask(t, early, false).state == SC_SUBMISSION_FAILED && ask(t, early, false).exit_code == 3);
    EXPECT(t, ask(t, meanwhile, false).state == SC_SUBMISSION_FINISHED && !ask(t, meanwhile, false).exit_code);
    EXPECT(t, ask(t, killed, false).state == SC_SUBMISSION_KILLED);
    /* The new master has the bundle from the worker. */
    bool together = plain->worker == supervised->worker;
    sim_crash(t->c.workers[supervised->worker].node, true);
    sim_run(t->s, FENCE_MS + 2000);
    EXPECT(t, supervised->alive && supervised->starts == 2);
    /* Only a supervised driver needs the master in order to go on. */
    sim_crash(t->c.master.node, false);
    sim_run(t->s, 60000);
    EXPECT(t, !supervised->alive && plain->alive == !together);
    sim_start(t->c.master.node);
    sim_run(t->s, FENCE_MS + 2000);
    EXPECT(t, supervised->alive && supervised->starts == 3);
    return end(t);
}

static const char *unsupervised_worker_lost(uint64_t seed) {
    struct stage *t = begin(seed, 2, 0);
    sim_net(t->s)->idle = 1000;
    struct submitted *d = submit(t, false, 0, 0);
    sim_run(t->s, 1000);
    cluster_side(&t->c.workers[d->worker], 1);
    sim_reset_link(t->c.workers[d->worker].node);
    sim_run(t->s, 60000);
    EXPECT(t, d->alive && ask(t, d, false).state == SC_SUBMISSION_FAILED && ask(t, d, false).exit_code == -1);
    heal(t);
    EXPECT(t, !d->alive && ask(t, d, false).state == SC_SUBMISSION_FAILED);
    return end(t);
}

static const char *backoff(uint64_t seed) {
    struct stage *t = begin(seed, 2, 0);
    struct submitted *d = submit(t, true, 10, 1);
    sim_run(t->s, 100000); /* waits of 1, 2, 4, 8, 16 and 32 s */
    EXPECT(t, d->starts == 7 && ask(t, d, false).state == SC_SUBMISSION_RELAUNCHING);
    sim_run(t->s, 600000);
    EXPECT(t, d->starts == 17);
    EXPECT(t, ask(t, d, true).state == SC_SUBMISSION_KILLED);
    sim_run(t->s, 120000);
    EXPECT(t, d->starts == 17);
    return end(t);
}

static const char *worker_stops_or_restarts(uint64_t seed) {
    struct stage *t = begin(seed, 1, 0);
    struct submitted *supervised = submit(t, true, 0, 0), *plain = submit(t, false, 0, 0);
    sim_run(t->s, 1000);
    if (seed % 2)
        sim_after(t->c.workers[0].node, 0, stop_worker, &t->c.workers[0]);
    else
        sim_crash(t->c.workers[0].node, false);
    sim_run(t->s, 1600);
    sim_start(t->c.workers[0].node);
    sim_run(t->s, 1500); /* less than the lease */
    EXPECT(t, supervised->alive && supervised->starts == 2);
    EXPECT(t, ask(t, plain, false).state == SC_SUBMISSION_FAILED);
    return end(t);
}

static const char *limits(uint64_t seed) {
    struct stage *t = begin(seed, 1, 1);
    struct submitted *first = submit(t, false, 3000, 0), *second = submit(t, false, 0, 0);
    sim_run(t->s, 2000);
    EXPECT(t, first->alive && !second->starts && strstr(ask(t, second, false).reason, "spark.deploy.maxDrivers"));
    sim_run(t->s, 2000);
    EXPECT(t, second->alive);
    void *large = calloc(1, SC_SUBMISSION_BUNDLE_MAX + 1);
    EXPECT(t, !submit_bytes(t, false, 1, large, SC_SUBMISSION_BUNDLE_MAX + 1).id[0]);
    EXPECT(t, !submit_bytes(t, false, 0, large, 1).id[0]);
    for (int i = 0; i < 4; i++)
        EXPECT(t, submit_bytes(t, false, CORES + 1, large, SC_SUBMISSION_BUNDLE_MAX).id[0]);
    EXPECT(t, !strcmp(submit_bytes(t, false, 1, large, 1).reason, "CLUSTER_MANAGER_ERROR"));
    free(large);
    return end(t);
}

/* ---- executors ---- */

static void tell_master(struct stage *t, uint32_t type, const ProtobufCMessage *m) {
    sc_master_message(t->c.master.m, now(t), APPLICATION, type, m);
    sc_peers_flush(&t->c.master.peers);
}

#define APP_ID "app-20250131120000-0001"

static void register_application(struct stage *t, uint32_t executors) {
    Sc__RegisterApplication r = SC__REGISTER_APPLICATION__INIT;
    r.release = (char *)SC_VERSION;
    Sc__Resources each = SC__RESOURCES__INIT;
    Sc__Address driver = SC__ADDRESS__INIT;
    each.cores = 1;
    each.memory = GB;
    driver.host = (char *)"driver";
    r.app_id = (char *)APP_ID;
    r.per_executor = &each;
    r.driver = &driver;
    r.executors_max = executors;
    r.limits_executors = true;
    tell_master(t, SC_MSG_RegisterApplication, &r.base);
}

static void request_executors(struct stage *t, uint32_t total) {
    Sc__RequestExecutors m = SC__REQUEST_EXECUTORS__INIT;
    m.total = total;
    tell_master(t, SC_MSG_RequestExecutors, &m.base);
}

/* Of those that run, or of all that were ever started. */
static uint32_t count_executors(const struct stage *t, bool running_only) {
    uint32_t n = 0;
    for (const struct cluster_executor *x = t->c.executors; x; x = x->next)
        n += !running_only || sim_is_up(x->node);
    return n;
}

/* Whether the worker has just sent a pong that says `decommissioning`. */
static bool pongs_decommissioning(struct cluster_worker *w) {
    struct sc_arena a = {0};
    const Sc__LeasePong *pong =
        (const Sc__LeasePong *)find_sent(&a, sc_worker_outbox(w->w), APPLICATION, SC_MSG_LeasePong);
    bool says_so = pong && pong->decommissioning;
    sc_arena_free(&a);
    sc_peers_flush(&w->peers);
    return says_so;
}

static bool ping(struct stage *t, struct cluster_worker *w, bool released) {
    Sc__LeasePing m = SC__LEASE_PING__INIT;
    m.app_id = (char *)APP_ID;
    m.released = released;
    sc_worker_message(w->w, now(t), APPLICATION, SC_MSG_LeasePing, &m.base);
    return pongs_decommissioning(w);
}

static const char *decommissioning(uint64_t seed) {
    struct stage *t = begin(seed, 2, 0);
    register_application(t, 1);
    sim_run(t->s, 500);
    struct cluster_worker *w = t->c.executors->worker;
    EXPECT(t, !ping(t, w, false));
    sc_worker_decommission(w->w, now(t), seed % 3 == 1 ? 10000 : 120000);
    EXPECT(t, pongs_decommissioning(w));
    if (seed % 2) /* the registration says it too */
        sim_reset_link(w->node);
    sim_run(t->s, 5000);
    EXPECT(t, count_executors(t, false) == 2 && count_executors(t, true) == 2 && t->c.executors->worker != w);
    EXPECT(t, sc_master_count(t->c.master.m).workers_decommissioning == 1);
    EXPECT(t, ping(t, w, seed % 3 == 0));
    const sc_ms stops_after_ms[] = {0, 5000, 30000}; /* released, the timeout, the lease */
    sim_run(t->s, SC_MAX(stops_after_ms[seed % 3] - 100, (sc_ms)0));
    EXPECT(t, sim_is_up(w->node));
    sim_run(t->s, 2000);
    EXPECT(t, !sim_is_up(w->node) && sc_master_count(t->c.master.m).workers_dead == 1);
    return end(t);
}

static const char *decommissioning_waits_for_drivers(uint64_t seed) {
    struct stage *t = begin(seed, 1, 0);
    struct submitted *d = submit(t, false, 20000, 0);
    sim_run(t->s, 1000);
    decommission(t, &t->c.workers[0], 120000);
    struct submitted *late = submit(t, false, 0, 0);
    sim_run(t->s, 22000);
    EXPECT(t, ask(t, d, false).state == SC_SUBMISSION_FINISHED && !sim_is_up(t->c.workers[0].node));
    EXPECT(t, !late->starts && ask(t, late, false).state == SC_SUBMITTED);
    return end(t);
}

static const char *scaling(uint64_t seed) {
    struct stage *t = begin(seed, 1, 0);
    register_application(t, 0);
    sim_run(t->s, 1000);
    EXPECT(t, !count_executors(t, false));
    for (uint32_t round = 0; round < 12 && !sim_failure(t->s); round++) { /* more than the failures allowed */
        request_executors(t, 2);
        sim_run(t->s, 100);
        EXPECT(t, count_executors(t, true) == 2 && count_executors(t, false) == 2 * round + 2);
        Sc__ReleaseExecutors release = SC__RELEASE_EXECUTORS__INIT;
        release.executor_ids = &t->c.executors->next->orders->launch->executor_id;
        release.n_executor_ids = 1;
        request_executors(t, 0);
        tell_master(t, SC_MSG_ReleaseExecutors, &release.base);
        cluster_exit(t->c.executors, 0);
        ping(t, &t->c.workers[0], false);
        sim_run(t->s, 1200);
        EXPECT(t, !count_executors(t, true) && !sc_master_count(t->c.master.m).cores_used);
    }
    return end(t);
}

static void later_executors_fail(struct cluster_executor *x) {
    if (x->orders->launch->executor_id)
        cluster_exit(x, 1);
}

static const char *failing_executors(uint64_t seed) {
    struct stage *t = begin(seed, CLUSTER_WORKERS_MAX, 0);
    t->c.executor_start = later_executors_fail;
    register_application(t, 1);
    sim_run(t->s, 11000); /* one that runs well keeps the application alive */
    request_executors(t, 2);
    sim_run(t->s, 10000);
    uint32_t failed = count_executors(t, false) - 1;
    EXPECT(t, failed == 11 && sc_master_count(t->c.master.m).apps_running == 1); /* the next waits until 12.8 s */
    return end(t);
}

#define SIMULATE(name, seeds, run)          \
    static void name(void **state) {        \
        (void)state;                        \
        assert_true(sim_seeds(seeds, run)); \
    }

SIMULATE(no_driver_runs_twice_at_once_and_nothing_leaks, 600, any_fault)
SIMULATE(supervised_drivers_outlive_partitions_pauses_and_masters, 300, faults_that_spare_workers)
SIMULATE(a_silent_workers_driver_dies_before_it_moves, 20, cut_off_or_paused)
SIMULATE(a_delayed_launch_starts_nothing, 40, late_start)
SIMULATE(a_new_master_learns_drivers_exit_codes_and_bundles, 20, master_restart)
SIMULATE(an_unsupervised_driver_fails_with_its_worker, 10, unsupervised_worker_lost)
SIMULATE(restarts_back_off_until_killed, 3, backoff)
SIMULATE(a_stopped_or_restarted_worker_needs_no_lease_to_pass, 20, worker_stops_or_restarts)
static void drivers_and_bundles_are_bounded(void **state) { /* it moves 200 MiB, and no seed matters */
    (void)state;
    const char *why = limits(1);
    if (why)
        fail_msg("%s", why);
}
SIMULATE(a_decommissioning_worker_is_replaced_and_stops_when_not_needed, 30, decommissioning)
SIMULATE(a_decommissioning_worker_lets_its_driver_finish, 10, decommissioning_waits_for_drivers)
SIMULATE(released_executors_are_not_failures, 10, scaling)
SIMULATE(replacement_of_failing_executors_backs_off, 5, failing_executors)

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_driver_runs_twice_at_once_and_nothing_leaks),
        cmocka_unit_test(supervised_drivers_outlive_partitions_pauses_and_masters),
        cmocka_unit_test(a_silent_workers_driver_dies_before_it_moves),
        cmocka_unit_test(a_delayed_launch_starts_nothing),
        cmocka_unit_test(a_new_master_learns_drivers_exit_codes_and_bundles),
        cmocka_unit_test(an_unsupervised_driver_fails_with_its_worker),
        cmocka_unit_test(restarts_back_off_until_killed),
        cmocka_unit_test(a_stopped_or_restarted_worker_needs_no_lease_to_pass),
        cmocka_unit_test(drivers_and_bundles_are_bounded),
        cmocka_unit_test(a_decommissioning_worker_is_replaced_and_stops_when_not_needed),
        cmocka_unit_test(a_decommissioning_worker_lets_its_driver_finish),
        cmocka_unit_test(released_executors_are_not_failures),
        cmocka_unit_test(replacement_of_failing_executors_backs_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
