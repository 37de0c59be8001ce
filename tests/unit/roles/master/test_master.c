/* The master's state machine: placement, queueing, faults, recovery. Time and peers are the test's. */
#include "roles/master/master.h"

#include <jansson.h>
#include <setjmp.h>
#include <cmocka.h>

enum { W1 = 1, W2, W3, D1 = 11, D2, D3 };
#define GB ((uint64_t)1 << 30)

struct fix {
    struct sc_master *m;
    struct sc_when now;
    struct sc_arena mem;
    struct sc_out *log, **end; /* everything sent and not yet taken */
};

static void collect(struct fix *f) {
    struct sc_outbox *o = sc_master_outbox(f->m);
    assert_int_equal(o->n_lost, 0);
    for (const struct sc_out *x = o->first; x; x = x->next) {
        struct sc_out *copy = sc_arena_alloc(&f->mem, sizeof *x + x->n);
        memcpy(copy, x, sizeof *x + x->n);
        copy->next = NULL;
        *f->end = copy;
        f->end = &copy->next;
    }
    sc_outbox_free(o);
}

static void say(struct fix *f, uint64_t peer, uint32_t type, void *msg) {
    sc_master_message(f->m, f->now, peer, type, msg);
    collect(f);
}

/* The oldest message of the type to the peer, or NULL; it is taken from the log, and what was sent before it stays. */
static void *take(struct fix *f, uint64_t peer, uint32_t type) {
    for (struct sc_out **p = &f->log, *x; (x = *p); p = &x->next) {
        if (x->peer != peer || x->type != type) continue;
        *p = x->next;
        if (!*p) f->end = p;
        ProtobufCMessage *m = NULL;
        if (type) assert_null(sc_msg_decode(&f->mem, type, x->msg, x->n, "test", &m));
        return type ? (void *)m : (void *)x;
    }
    return NULL;
}

static void forget(struct fix *f) {
    f->log = NULL;
    f->end = &f->log;
}

static void later(struct fix *f, sc_ms ms) {
    sc_ms until = f->now.ms + ms;
    for (sc_ms at; (at = sc_master_deadline(f->m)) <= until;) { /* only when the machine asks for it */
        assert_true(at > f->now.ms);
        f->now.of_day += (at - f->now.ms) * 1000;
        f->now.ms = at;
        sc_master_tick(f->m, f->now);
        collect(f);
    }
    f->now.of_day += (until - f->now.ms) * 1000;
    f->now.ms = until;
}

static void key(void *arg, const char *app, uint64_t epoch, unsigned char ret[32]) {
    (void)arg;
    memset(ret, 0, 32);
    snprintf((char *)ret, 32, "%" PRIu64 "%.8s", epoch, app);
}

static void begin(struct fix *f, const char *id, struct sc_master_options o) {
    sc_master_free(f->m);
    o.url = "spark://m:7077", o.master_id = id, o.app_key = key;
    assert_null(sc_master_new(&o, f->now, &f->m));
}

static int setup(void **state) {
    struct fix *f = calloc(1, sizeof *f);
    f->now = (struct sc_when){1000, 1738324800000000}; /* 2025-01-31 12:00:00 */
    forget(f);
    begin(f, "m1", (struct sc_master_options){0});
    *state = f;
    return 0;
}

static int teardown(void **state) {
    struct fix *f = *state;
    sc_master_free(f->m);
    sc_arena_free(&f->mem);
    free(f);
    return 0;
}

/* A worker named by its peer's number, as it registers; more fields may be set before it is said. */
struct w {
    Sc__RegisterWorker r;
    Sc__Address rpc;
    Sc__Resources offered;
    char id[16];
};
static Sc__RegisterWorker *worker(struct w *w, unsigned n, uint32_t cores, uint64_t memory) {
    sc__register_worker__init(&w->r);
    sc__address__init(&w->rpc);
    sc__resources__init(&w->offered);
    snprintf(w->id, sizeof w->id, "worker-%u", n);
    w->r.worker_id = w->r.storage_id = w->r.instance = w->id;
    w->r.rpc = &w->rpc, w->r.offered = &w->offered;
    w->rpc.host = (char *)"h", w->rpc.port = n;
    w->offered.cores = cores, w->offered.memory = memory;
    return &w->r;
}
static void add_worker(struct fix *f, unsigned n, uint32_t cores, uint64_t memory) {
    struct w w;
    say(f, n, SC_MSG_RegisterWorker, worker(&w, n, cores, memory));
    assert_non_null(take(f, n, SC_MSG_WorkerRegistered));
}

struct a {
    Sc__RegisterApplication r;
    Sc__Address driver;
    Sc__Resources each;
};
static Sc__RegisterApplication *app(struct a *a, uint32_t cores_max, uint32_t cores, uint64_t memory) {
    sc__register_application__init(&a->r);
    sc__address__init(&a->driver);
    sc__resources__init(&a->each);
    a->r.name = (char *)"test", a->r.driver = &a->driver, a->r.per_executor = &a->each;
    a->driver.host = (char *)"d", a->r.cores_max = cores_max;
    a->each.cores = cores, a->each.memory = memory;
    return &a->r;
}
static const char *add_app(struct fix *f, uint64_t peer, uint32_t cores_max, uint32_t cores, uint64_t memory) {
    struct a a;
    say(f, peer, SC_MSG_RegisterApplication, app(&a, cores_max, cores, memory));
    Sc__ApplicationRegistered *r = take(f, peer, SC_MSG_ApplicationRegistered);
    assert_non_null(r);
    return r->app_id;
}

static void report(struct fix *f, uint64_t peer, const char *app_id, uint32_t id, Sc__ExecutorStatus status, int code) {
    Sc__ExecutorState s = SC__EXECUTOR_STATE__INIT;
    s.app_id = (char *)(uintptr_t)app_id, s.executor_id = id, s.status = status, s.exit_code = code, s.reason = (char *)"so it went";
    say(f, peer, SC_MSG_ExecutorState, &s);
}

/* Launches at the worker: their number, and the sum of their cores. */
static uint32_t launches(struct fix *f, uint64_t peer, uint32_t *ret_cores) {
    uint32_t n = 0;
    *ret_cores = 0;
    for (Sc__LaunchExecutor *l; (l = take(f, peer, SC_MSG_LaunchExecutor)); n++) *ret_cores += l->resources->cores;
    return n;
}

/* ---- placement ------------------------------------------------------------------------------------------------------ */

static void cores_are_spread_over_workers(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 4, 8 * GB);
    add_worker(f, W2, 8, 8 * GB);
    add_app(f, D1, 6, 0, GB);
    assert_int_equal(launches(f, W1, &cores), 1);
    assert_int_equal(cores, 3);
    assert_int_equal(launches(f, W2, &cores), 1);
    assert_int_equal(cores, 3);
    Sc__ExecutorGranted *g = take(f, D1, SC_MSG_ExecutorGranted);
    assert_string_equal(g->worker_id, "worker-2"); /* most free cores first */
    assert_int_equal(g->executor_id, 0);
    assert_non_null(take(f, D1, SC_MSG_ExecutorGranted));
    assert_null(take(f, D1, SC_MSG_ExecutorGranted));
}

static void report_pressure(struct fix *f, uint64_t peer, uint32_t host, Sc__ExecutorFigures *executor) {
    Sc__WorkerFigures m = SC__WORKER_FIGURES__INIT;
    m.host_pressure = host;
    m.executors = &executor;
    m.n_executors = executor != NULL;
    say(f, peer, SC_MSG_WorkerFigures, &m);
}

static void executors_go_to_the_hosts_with_the_least_pressure(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 16, 8 * GB);
    add_worker(f, W2, 4, 8 * GB);
    add_worker(f, W3, 8, 8 * GB);
    report_pressure(f, W1, 80, NULL);
    report_pressure(f, W2, 20, NULL);
    report_pressure(f, W3, 40, NULL);
    add_app(f, D1, 1, 1, GB);
    assert_int_equal(launches(f, W3, &cores), 1); /* as good as the second, and with more free cores */
    add_app(f, D2, 2, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 0);
    assert_int_equal(launches(f, W2, &cores), 1); /* still spread out */
    later(f, 11000);
    add_app(f, D3, 1, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 1); /* the reports have expired */
}

static void executors_avoid_a_worker_whose_executors_wait(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 8, 8 * GB);
    add_worker(f, W2, 2, 8 * GB);
    Sc__ExecutorFigures old = SC__EXECUTOR_FIGURES__INIT;
    old.app_id = (char *)(uintptr_t)add_app(f, D1, 1, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 1);
    old.waited_us = UINT64_C(3600000000); /* the past does not count */
    for (int i = 0; i < 2; i++) {
        later(f, 2000);
        report_pressure(f, W1, 0, &old);
        report_pressure(f, W2, 0, NULL);
    }
    add_app(f, D2, 1, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 1);
    later(f, 2000);
    old.waited_us += 16000000; /* a thread for each core */
    report_pressure(f, W1, 0, &old);
    add_app(f, D3, 1, 1, GB);
    assert_int_equal(launches(f, W2, &cores), 1);
}

static void packing_fills_one_worker_first(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    begin(f, "m1", (struct sc_master_options){.pack = true});
    add_worker(f, W1, 4, 8 * GB);
    add_worker(f, W2, 4, 8 * GB);
    add_app(f, D1, 5, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 4);
    assert_int_equal(launches(f, W2, &cores), 1);
}

static void executors_take_the_cores_and_memory_they_ask_for(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 8, 5 * GB);
    add_worker(f, W2, 3, 64 * GB);
    add_app(f, D1, 0, 2, 2 * GB);
    assert_int_equal(launches(f, W1, &cores), 2); /* memory for no more */
    assert_int_equal(launches(f, W2, &cores), 1); /* cores for no more */
    struct sc_master_counts c = sc_master_count(f->m);
    assert_int_equal(c.cores_used, 6);
    assert_true(c.memory_used == 6 * GB);
}

static void the_queue_is_served_in_order_as_resources_free_up(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 4, 8 * GB);
    const char *first = add_app(f, D1, 0, 0, GB);
    const char *second = add_app(f, D2, 0, 0, GB);
    add_app(f, D3, 0, 0, GB);
    assert_string_equal(first, "app-20250131120001-0000");
    assert_string_equal(second, "app-20250131120001-0001");
    assert_int_equal(launches(f, W1, &cores), 1);
    assert_null(take(f, D2, SC_MSG_ExecutorGranted));

    Sc__UnregisterApplication u = SC__UNREGISTER_APPLICATION__INIT;
    u.app_id = (char *)(uintptr_t)first;
    say(f, D1, SC_MSG_UnregisterApplication, &u);
    assert_non_null(take(f, W1, SC_MSG_ApplicationGone));
    assert_int_equal(launches(f, W1, &cores), 0); /* not before the executor has ended */
    report(f, W1, first, 0, SC__EXECUTOR_STATUS__KILLED, 0);
    assert_int_equal(launches(f, W1, &cores), 1);
    assert_int_equal(cores, 4);
    assert_non_null(take(f, D2, SC_MSG_ExecutorGranted));
    assert_null(take(f, D3, SC_MSG_ExecutorGranted));
}

static void a_driver_may_release_executors_and_ask_for_more(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 4, 8 * GB);
    const char *id = add_app(f, D1, 0, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 4);
    Sc__RequestExecutors q = SC__REQUEST_EXECUTORS__INIT;
    q.total = 2;
    say(f, D1, SC_MSG_RequestExecutors, &q);
    Sc__ReleaseExecutors r = SC__RELEASE_EXECUTORS__INIT;
    r.n_executor_ids = 3, r.executor_ids = (uint32_t[]){1, 3, 99};
    say(f, D1, SC_MSG_ReleaseExecutors, &r);
    assert_int_equal(((Sc__KillExecutor *)take(f, W1, SC_MSG_KillExecutor))->executor_id, 1);
    assert_int_equal(((Sc__KillExecutor *)take(f, W1, SC_MSG_KillExecutor))->executor_id, 3);
    report(f, W1, id, 1, SC__EXECUTOR_STATUS__KILLED, 0);
    report(f, W1, id, 3, SC__EXECUTOR_STATUS__KILLED, 0);
    assert_int_equal(launches(f, W1, &cores), 0);
    q.total = 3;
    say(f, D1, SC_MSG_RequestExecutors, &q);
    Sc__LaunchExecutor *l = take(f, W1, SC_MSG_LaunchExecutor);
    assert_int_equal(l->executor_id, 4); /* ids are not used again */
    assert_null(take(f, W1, SC_MSG_LaunchExecutor));
}

/* ---- faults --------------------------------------------------------------------------------------------------------- */

static void a_suspect_worker_gets_no_work_and_a_dead_ones_executors_are_lost(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 2, 8 * GB);
    const char *id = add_app(f, D1, 0, 1, GB);
    assert_int_equal(launches(f, W1, &cores), 2);
    report(f, W1, id, 0, SC__EXECUTOR_STATUS__RUNNING, 0);
    forget(f);
    sc_master_closed(f->m, f->now, W1);
    collect(f);
    Sc__MembershipChange *c = take(f, D1, SC_MSG_MembershipChange);
    assert_int_equal(c->member->state, SC_MEMBER_SUSPECT);
    uint64_t seq = c->seq;
    later(f, 4999);
    assert_null(take(f, D1, SC_MSG_ExecutorRemoved));
    later(f, 1);
    assert_int_equal(((Sc__ExecutorRemoved *)take(f, D1, SC_MSG_ExecutorRemoved))->status, SC__EXECUTOR_STATUS__LOST);
    assert_non_null(take(f, D1, SC_MSG_ExecutorRemoved));
    c = take(f, D1, SC_MSG_MembershipChange);
    assert_int_equal(c->member->state, SC_MEMBER_DEAD);
    assert_true(c->seq == seq + 1);

    /* It was only cut off, and comes back with one of them: that one was replaced long ago. */
    struct w w;
    Sc__ExecutorInfo x = SC__EXECUTOR_INFO__INIT, *xs[] = {&x};
    Sc__Resources res = SC__RESOURCES__INIT;
    res.cores = 1, res.memory = GB;
    x.app_id = (char *)(uintptr_t)id, x.executor_id = 0, x.resources = &res;
    worker(&w, W1, 2, 8 * GB)->n_executors = 1;
    w.r.executors = xs, w.r.master_id = (char *)"m1", w.r.highest_epoch = 1;
    say(f, W2, SC_MSG_RegisterWorker, &w.r);
    assert_int_equal(((Sc__KillExecutor *)take(f, W2, SC_MSG_KillExecutor))->executor_id, 0);
    assert_int_equal(launches(f, W2, &cores), 1); /* the other core is free */
    report(f, W2, id, 0, SC__EXECUTOR_STATUS__KILLED, 0);
    assert_int_equal(launches(f, W2, &cores), 1);
    assert_null(take(f, D1, SC_MSG_ExecutorRemoved)); /* it knows that already */
    assert_int_equal(sc_master_count(f->m).epoch, 1); /* our own epoch is no news */
}

static void a_worker_started_anew_replaces_its_older_self_at_once(void **state) {
    struct fix *f = *state;
    add_worker(f, W1, 2, 8 * GB);
    add_app(f, D1, 0, 0, GB);
    struct w w;
    worker(&w, W2, 2, 8 * GB)->storage_id = (char *)"worker-1";
    say(f, W2, SC_MSG_RegisterWorker, &w.r);
    assert_non_null(take(f, W1, 0)); /* its link is closed */
    assert_int_equal(((Sc__ExecutorRemoved *)take(f, D1, SC_MSG_ExecutorRemoved))->executor_id, 0);
    assert_non_null(take(f, W2, SC_MSG_LaunchExecutor));
    assert_int_equal(sc_master_count(f->m).workers_alive, 1);
}

static void gossip_tells_of_workers(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 2, 8 * GB);
    sc_master_member(f->m, f->now, "worker-1", SC_MEMBER_SUSPECT);
    add_app(f, D1, 0, 0, GB);
    assert_int_equal(launches(f, W1, &cores), 0);
    sc_master_member(f->m, f->now, "worker-1", SC_MEMBER_ALIVE);
    collect(f);
    assert_int_equal(launches(f, W1, &cores), 1);
    sc_master_member(f->m, f->now, "worker-1", SC_MEMBER_DEAD);
    collect(f);
    assert_non_null(take(f, D1, SC_MSG_ExecutorRemoved));
    assert_non_null(take(f, W1, 0));
    Sc__WorkerLeaving leaving = SC__WORKER_LEAVING__INIT;
    add_worker(f, W1, 2, 8 * GB);
    forget(f);
    say(f, W1, SC_MSG_WorkerLeaving, &leaving);
    assert_int_equal(((Sc__MembershipChange *)take(f, D1, SC_MSG_MembershipChange))->member->state, SC_MEMBER_LEFT);
}

static void executors_that_never_start_end_their_application(void **state) {
    struct fix *f = *state;
    add_worker(f, W1, 1, 8 * GB);
    const char *id = add_app(f, D1, 0, 0, GB);
    uint32_t cores, n = 0;
    for (; launches(f, W1, &cores); n++) {
        report(f, W1, id, n, SC__EXECUTOR_STATUS__RUNNING, 0);
        report(f, W1, id, n, SC__EXECUTOR_STATUS__EXITED, 1);
        later(f, 2000); /* the backoff */
    }
    assert_int_equal(n, 10);
    Sc__ApplicationRemoved *r = take(f, D1, SC_MSG_ApplicationRemoved);
    struct sc_error *e = sc_error_from_proto(r->reason);
    assert_int_equal(e->cls, SC_E_JOB_ABORTED);
    assert_non_null(strstr(sc_error_param(e, SC_STR("reason")), "so it went"));
    sc_error_free(e);
    assert_int_equal(sc_master_count(f->m).cores_used, 0);
}

static void a_worker_whose_executors_never_start_is_passed_over_for_a_while(void **state) {
    struct fix *f = *state;
    uint32_t cores, n = 0;
    add_worker(f, W2, 1, 8 * GB);
    const char *id = add_app(f, D1, 0, 0, GB);
    report(f, W2, id, 0, SC__EXECUTOR_STATUS__RUNNING, 0);
    add_worker(f, W1, 1, 8 * GB);
    while (launches(f, W1, &cores)) report(f, W1, id, ++n, SC__EXECUTOR_STATUS__FAILED, 1);
    assert_int_equal(n, 3);
    assert_null(take(f, D1, SC_MSG_ApplicationRemoved));
    later(f, 30000);
    assert_int_equal(launches(f, W1, &cores), 1);
}

static void an_application_without_driver_ends_when_it_holds_nothing(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    add_worker(f, W1, 2, 8 * GB);
    const char *id = add_app(f, D1, 0, 0, GB);
    assert_int_equal(launches(f, W1, &cores), 1);
    sc_master_closed(f->m, f->now, D1);
    later(f, 60000);
    assert_int_equal(sc_master_count(f->m).apps_running, 1); /* its worker has not said that the driver is dead */
    report(f, W1, id, 0, SC__EXECUTOR_STATUS__EXITED, 1);
    assert_int_equal(sc_master_count(f->m).apps_running, 0);
    assert_null(take(f, W1, SC_MSG_ApplicationGone)); /* the driver may only have lost us */

    struct a a;
    app(&a, 0, 0, GB)->app_id = (char *)(uintptr_t)id;
    say(f, D2, SC_MSG_RegisterApplication, &a.r);
    assert_string_equal(((Sc__ApplicationRegistered *)take(f, D2, SC_MSG_ApplicationRegistered))->app_id, id);
    assert_int_equal(launches(f, W1, &cores), 1);
}

/* ---- recovery ------------------------------------------------------------------------------------------------------- */

static void a_new_master_learns_what_is_held_before_it_grants(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    struct a a;
    struct w w;
    Sc__ExecutorInfo x[2] = {SC__EXECUTOR_INFO__INIT, SC__EXECUTOR_INFO__INIT}, *xs[] = {&x[0], &x[1]};
    Sc__Resources res = SC__RESOURCES__INIT;
    res.cores = 2, res.memory = GB;
    for (unsigned i = 0; i < 2; i++) x[i].executor_id = 3 + i, x[i].resources = &res, x[i].app_id = (char *)"app-1";
    x[0].worker_id = (char *)"worker-1", x[1].worker_id = (char *)"worker-2";
    app(&a, 0, 2, GB)->app_id = (char *)"app-1";
    a.r.n_executors = 2, a.r.executors = xs, a.r.next_executor_id = 7, a.r.highest_epoch = 5, a.r.master_id = (char *)"m0";
    a.r.app_key.len = 32, a.r.app_key.data = (uint8_t *)"0123456789abcdef0123456789abcdef";
    say(f, D1, SC_MSG_RegisterApplication, &a.r);
    Sc__ApplicationRegistered *r = take(f, D1, SC_MSG_ApplicationRegistered);
    assert_int_equal(r->epoch, 6);
    assert_memory_equal(r->app_key.data, a.r.app_key.data, 32);

    worker(&w, W1, 4, 8 * GB)->n_executors = 1;
    w.r.executors = xs;
    say(f, W1, SC_MSG_RegisterWorker, &w.r);
    assert_int_equal(((Sc__ExecutorGranted *)take(f, D1, SC_MSG_ExecutorGranted))->executor_id, 3);
    later(f, 9000);
    assert_int_equal(launches(f, W1, &cores), 0); /* worker-2 is still to come */
    worker(&w, W2, 2, 8 * GB)->highest_epoch = 8; /* it comes without the executor, and has heard of a later master */
    w.r.master_id = (char *)"m0";
    say(f, W2, SC_MSG_RegisterWorker, &w.r);
    Sc__LaunchExecutor *l = take(f, W2, SC_MSG_LaunchExecutor);
    assert_int_equal(l->executor_id, 8); /* after the one at worker-1 */
    assert_int_equal(l->epoch, 9);
    assert_int_equal(launches(f, W1, &cores), 1);
}

static void a_worker_that_never_comes_back_is_waited_for_ten_seconds(void **state) {
    struct fix *f = *state;
    uint32_t cores;
    sc_master_member(f->m, f->now, "worker-9", SC_MEMBER_ALIVE);
    add_worker(f, W1, 4, 8 * GB);
    add_app(f, D1, 0, 0, GB);
    later(f, 9999);
    assert_int_equal(launches(f, W1, &cores), 0);
    later(f, 1);
    assert_int_equal(launches(f, W1, &cores), 1);
}

/* ---- what it says of itself ----------------------------------------------------------------------------------------- */

static void the_status_is_json_as_sparks(void **state) {
    struct fix *f = *state;
    add_worker(f, W1, 4, 8 * GB);
    struct a a;
    app(&a, 2, 0, GB)->name = (char *)"a \"name\"\n\xff\xc3\xa9";
    say(f, D1, SC_MSG_RegisterApplication, &a.r);
    Sc__ClusterQuery q = SC__CLUSTER_QUERY__INIT;
    say(f, D2, SC_MSG_ClusterQuery, &q);
    Sc__ClusterAnswer *answer = take(f, D2, SC_MSG_ClusterAnswer);
    json_error_t bad;
    json_t *j = json_loads(answer->json, 0, &bad);
    if (!j) fail_msg("%s at %d in %s", bad.text, bad.position, answer->json);
    assert_int_equal(json_integer_value(json_object_get(j, "aliveworkers")), 1);
    assert_int_equal(json_integer_value(json_object_get(j, "memory")), 8192);
    json_t *one = json_array_get(json_object_get(j, "activeapps"), 0);
    assert_string_equal(json_string_value(json_object_get(one, "name")), "a \"name\"\n\xef\xbf\xbd\xc3\xa9");
    assert_string_equal(json_string_value(json_object_get(one, "state")), "RUNNING");
    assert_int_equal(json_integer_value(json_object_get(one, "cores")), 2);
    json_decref(j);
}

static void nonsense_is_turned_away(void **state) {
    struct fix *f = *state;
    struct w w;
    struct a a;
    say(f, W1, SC_MSG_RegisterWorker, worker(&w, W1, 0, GB));
    assert_non_null(take(f, W1, 0));
    Sc__JobEnded j = SC__JOB_ENDED__INIT;
    say(f, D1, SC_MSG_JobEnded, &j);
    assert_non_null(take(f, D1, 0));
    app(&a, 0, 0, GB)->app_id = (char *)"../../etc";
    say(f, D1, SC_MSG_RegisterApplication, &a.r);
    assert_non_null(take(f, D1, SC_MSG_ApplicationRemoved));
    say(f, D1, SC_MSG_RegisterApplication, app(&a, 0, 0, 0));
    assert_non_null(take(f, D1, SC_MSG_ApplicationRemoved));
    Sc__UnregisterApplication u = SC__UNREGISTER_APPLICATION__INIT;
    say(f, D2, SC_MSG_UnregisterApplication, &u); /* of nobody */
    assert_int_equal(sc_master_count(f->m).apps_waiting, 0);
}

static void an_application_runs_only_on_workers_of_its_release(void **state) {
    struct fix *f = *state;
    struct w w;
    struct a a;
    uint32_t cores;
    later(f, 10000);
    add_worker(f, W1, 4, 8 * GB); /* these helpers announce no release */
    worker(&w, W2, 4, 8 * GB)->release = (char *)"0.2.0";
    say(f, W2, SC_MSG_RegisterWorker, &w.r);
    add_app(f, D1, 0, 0, GB);
    assert_true(launches(f, W1, &cores) == 1 && launches(f, W2, &cores) == 0);
    app(&a, 0, 0, GB)->release = (char *)"0.2.0";
    say(f, D2, SC_MSG_RegisterApplication, &a.r);
    assert_true(launches(f, W1, &cores) == 0 && launches(f, W2, &cores) == 1);
    a.r.release = (char *)"0.3.0";
    say(f, D3, SC_MSG_RegisterApplication, &a.r);
    const Sc__ApplicationRemoved *removed = take(f, D3, SC_MSG_ApplicationRemoved);
    assert_non_null(removed);
    assert_true(strstr(removed->reason->params[0]->value, "0.3.0") && strstr(removed->reason->params[0]->value, "0.2.0"));

    Sc__WorkerLeaving leaving = SC__WORKER_LEAVING__INIT;
    say(f, W1, SC_MSG_WorkerLeaving, &leaving);
    later(f, 59000); /* it may only be restarting */
    assert_null(take(f, D1, SC_MSG_ApplicationRemoved));
    later(f, 1000);
    assert_non_null(take(f, D1, SC_MSG_ApplicationRemoved));
    assert_null(take(f, D2, SC_MSG_ApplicationRemoved));
}

int main(void) {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(cores_are_spread_over_workers),
        T(executors_go_to_the_hosts_with_the_least_pressure),
        T(executors_avoid_a_worker_whose_executors_wait),
        T(packing_fills_one_worker_first),
        T(executors_take_the_cores_and_memory_they_ask_for),
        T(the_queue_is_served_in_order_as_resources_free_up),
        T(a_driver_may_release_executors_and_ask_for_more),
        T(a_suspect_worker_gets_no_work_and_a_dead_ones_executors_are_lost),
        T(a_worker_started_anew_replaces_its_older_self_at_once),
        T(gossip_tells_of_workers),
        T(executors_that_never_start_end_their_application),
        T(a_worker_whose_executors_never_start_is_passed_over_for_a_while),
        T(an_application_without_driver_ends_when_it_holds_nothing),
        T(a_new_master_learns_what_is_held_before_it_grants),
        T(a_worker_that_never_comes_back_is_waited_for_ten_seconds),
        T(the_status_is_json_as_sparks),
        T(nonsense_is_turned_away),
        T(an_application_runs_only_on_workers_of_its_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
