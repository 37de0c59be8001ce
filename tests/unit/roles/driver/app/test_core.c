/* The driver's core with its master, workers and executors played by the test: who is believed, what is said to whom, and that a long
 * life needs no more memory than a short one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <malloc.h>

#include "roles/common/plan/plan.h"
#include "roles/driver/app/core.h"
#include "roles/driver/cluster/standalone/backend.h"

enum { MASTER = 1, WORKER = 2, EXECUTOR = 100 }; /* peers; executors count from there */

struct fix {
    struct sc_core *c;
    struct sc_when now;
    uint64_t peer;       /* of the executor that is there */
    uint32_t jobs_done, jobs_failed;
    char connect[128];   /* the worker it wants to be connected to */
    struct sc_arena mem; /* what was sent last */
    struct sc_out *sent;
    struct sc_field field;
    struct sc_plan range;
    struct sc_stage stage;
    struct sc_query query;
};

static void on_done(void *arg, uint32_t job, const struct sc_job_result *r, struct sc_error *why) {
    struct fix *f = arg;
    (void)job;
    f->jobs_done += r != NULL;
    f->jobs_failed += why != NULL;
    sc_error_free(why);
}
static void on_connect(void *arg, const char *worker_id, const char *host, uint16_t port) {
    struct fix *f = arg;
    snprintf(f->connect, sizeof f->connect, "%s at %s:%d", worker_id, host, port);
}
static void on_removed(void *arg, struct sc_error *why) {
    (void)arg;
    sc_error_free(why);
}

/* Takes what the core wants to say. */
static void take(struct fix *f) {
    struct sc_outbox *o = sc_core_outbox(f->c);
    sc_arena_free(&f->mem);
    f->mem = o->mem;
    f->sent = o->first;
    *o = (struct sc_outbox){0};
}

/* The first message of that type to the peer since the last take; type 0: the end of its link. */
static const struct sc_out *said(const struct fix *f, uint64_t peer, uint32_t type) {
    const struct sc_out *o = f->sent;
    while (o && (o->peer != peer || o->type != type)) o = o->next;
    return o;
}

static void hear(struct fix *f, uint64_t peer, uint32_t type, const ProtobufCMessage *m) {
    sc_core_message(f->c, f->now, peer, type, m);
    take(f);
}

static Sc__Address address(const char *host, uint32_t port) {
    Sc__Address a = SC__ADDRESS__INIT;
    a.host = (char *)(uintptr_t)host, a.port = port;
    return a;
}

static void grant(struct fix *f, uint32_t id, const char *worker, const char *storage) {
    Sc__Address rpc = address("w", 7), blocks = address("w", 8);
    Sc__Resources res = SC__RESOURCES__INIT;
    Sc__ExecutorGranted g = SC__EXECUTOR_GRANTED__INIT;
    res.cores = 2;
    g.epoch = 1, g.executor_id = id, g.worker_id = (char *)(uintptr_t)worker, g.storage_id = (char *)(uintptr_t)storage;
    g.worker_rpc = &rpc, g.worker_blocks = &blocks, g.resources = &res;
    hear(f, MASTER, SC_MSG_ExecutorGranted, &g.base);
}

static void join(struct fix *f, uint32_t id, const char *storage) {
    Sc__Address blocks = address("w", 8);
    Sc__RegisterExecutor r = SC__REGISTER_EXECUTOR__INIT;
    r.release = (char *)SC_VERSION;
    f->peer = EXECUTOR + id;
    r.app_id = (char *)"app-1", r.executor_id = id, r.slots = 2, r.storage_id = (char *)(uintptr_t)storage, r.blocks = &blocks, r.host = (char *)"w";
    hear(f, f->peer, SC_MSG_RegisterExecutor, &r.base);
}

static void pong(struct fix *f, uint64_t seq, const char *worker, const char *storage) {
    Sc__LeasePong p = SC__LEASE_PONG__INIT;
    p.seq = seq, p.worker_id = (char *)(uintptr_t)worker, p.storage_id = (char *)(uintptr_t)storage;
    hear(f, WORKER, SC_MSG_LeasePong, &p.base);
}

static int setup(void **state) {
    struct fix *f = calloc(1, sizeof *f);
    *state = f;
    f->now = (struct sc_when){.ms = 1000, .of_day = 1000000};
    f->field = (struct sc_field){SC_STR("id"), sc_type_of(SC_T_LONG), false};
    f->range = (struct sc_plan){.op = SC_OP_RANGE, .out = {1, &f->field}, .est_rows = -1, .range = {0, 1, 1}};
    f->stage = (struct sc_stage){.root = &f->range, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true, .gang = true};
    f->query = (struct sc_query){1, &f->stage, {1, &f->field}};
    const struct sc_core_options o = {.done = on_done, .removed = on_removed, .arg = f,
                                      .limits = {.max_failures = 4, .max_stage_attempts = 4, .max_partition_bytes = 1 << 27, .coalesce_bytes = 1 << 26}};
    assert_null(sc_core_new(&o, &f->c));
    const struct sc_standalone_options standalone = {.name = "test", .user = "me", .host = "d", .port = 1, .connect_worker = on_connect, .arg = f};
    assert_null(sc_standalone_backend_new(sc_core_roster(f->c), &standalone));
    sc_standalone_master_up(sc_core_backend(f->c), f->now, MASTER);
    Sc__ApplicationRegistered r = SC__APPLICATION_REGISTERED__INIT;
    r.epoch = 1, r.app_id = (char *)"app-1", r.master_id = (char *)"m";
    hear(f, MASTER, SC_MSG_ApplicationRegistered, &r.base);
    return 0;
}
static int teardown(void **state) {
    struct fix *f = *state;
    sc_core_free(f->c);
    sc_arena_free(&f->mem);
    free(f);
    return 0;
}

static void an_executor_may_be_faster_than_its_grant(void **state) {
    struct fix *f = *state;
    uint32_t up, expected, slots;
    join(f, 3, "s");
    assert_non_null(said(f, EXECUTOR + 3, SC_MSG_ExecutorRegistered));
    grant(f, 3, "w-1", "s");
    sc_core_executors(f->c, &up, &expected, &slots);
    assert_true(up == 1 && expected == 0 && slots == 2);
    join(f, 3, "s"); /* another that says it is the same */
    assert_non_null(said(f, EXECUTOR + 3, SC_MSG_ExecutorShutdown));
}

static void a_lease_counts_only_with_the_worker_that_has_our_files(void **state) {
    struct fix *f = *state;
    grant(f, 0, "w-1", "s");
    assert_string_equal(f->connect, "w-1 at w:7");
    sc_standalone_worker_up(sc_core_backend(f->c), f->now, "w-1", WORKER);
    take(f);
    assert_non_null(said(f, WORKER, SC_MSG_LeasePing));
    pong(f, 1, "w-9", "another storage");
    assert_non_null(said(f, WORKER, 0));
    f->connect[0] = 0;
    f->now.ms += 1000;
    sc_core_tick(f->c, f->now);
    assert_string_equal(f->connect, "w-1 at w:7"); /* it is looked for again */
}

static void a_worker_that_was_started_again_is_the_same_one(void **state) {
    struct fix *f = *state;
    grant(f, 0, "w-1", "s");
    sc_standalone_worker_up(sc_core_backend(f->c), f->now, "w-1", WORKER);
    grant(f, 1, "w-2", "s");
    assert_non_null(said(f, WORKER, 0)); /* the link with the old process */
    assert_string_equal(f->connect, "w-2 at w:7");
}

/* One job from submission to release, by the executor that is there. */
static void run_job(struct fix *f) {
    uint32_t job, before = f->jobs_done;
    const struct sc_sched_job spec = {.query = &f->query, .description = "a job"};
    assert_null(sc_sched_submit(sc_core_sched(f->c), f->now.ms, &spec, &job));
    take(f);
    const struct sc_out *o = said(f, f->peer, SC_MSG_LaunchTasks);
    struct sc_arena a = {0};
    ProtobufCMessage *m;
    assert_non_null(o);
    assert_null(sc_msg_decode(&a, o->type, o->msg, o->n, "the core", &m));
    const Sc__TaskDescriptor *d = ((Sc__LaunchTasks *)m)->tasks[0];
    Sc__TaskStatus t = SC__TASK_STATUS__INIT, *list = &t;
    Sc__StatusUpdate u = SC__STATUS_UPDATE__INIT;
    t.job = d->job, t.stage = d->stage, t.task = d->task, t.attempt = d->attempt, t.state = SC__TASK_STATE__TASK_FINISHED, t.result_stored = true;
    u.tasks = &list, u.n_tasks = 1;
    hear(f, f->peer, SC_MSG_StatusUpdate, &u.base);
    assert_int_equal(f->jobs_done, before + 1);
    sc_sched_release(sc_core_sched(f->c), job);
    take(f);
    sc_arena_free(&a);
}

/* Jobs run, executors and workers come and go, files are forgotten. */
static void live(struct fix *f, uint32_t from, uint32_t to) {
    for (uint32_t i = from; i < to; i++) {
        char worker[32], storage[32];
        snprintf(worker, sizeof worker, "w-%u", i / 100), snprintf(storage, sizeof storage, "s-%u", i / 100 % 10);
        grant(f, i, worker, storage);
        sc_standalone_worker_up(sc_core_backend(f->c), f->now, worker, WORKER);
        join(f, i, storage);
        for (int k = 0; k < 10; k++) run_job(f);
        f->now.ms += 1000;
        sc_core_tick(f->c, f->now);
        sc_core_closed(f->c, f->now, f->peer);
        sc_core_closed(f->c, f->now, WORKER);
        take(f);
    }
}

static void a_long_life_needs_no_more_memory(void **state) {
    struct fix *f = *state;
    live(f, 0, 1000);
    size_t before = mallinfo2().uordblks;
    live(f, 1000, 2000);
    size_t after = mallinfo2().uordblks; /* 0 under sanitizers, whose allocator does not tell */
    assert_true(after <= before + 4096);
}

static void a_job_waits_for_resources_but_not_for_nobody(void **state) {
    struct fix *f = *state;
    uint32_t job;
    const struct sc_sched_job spec = {.query = &f->query, .description = "a job"};
    assert_null(sc_sched_submit(sc_core_sched(f->c), f->now.ms, &spec, &job));
    for (int i = 0; i < 600; i++) f->now.ms += 1000, sc_core_tick(f->c, f->now); /* a master is there: it may have some yet */
    assert_int_equal(f->jobs_failed, 0);
    sc_core_closed(f->c, f->now, MASTER);
    for (int i = 0; i < 119; i++) f->now.ms += 1000, sc_core_tick(f->c, f->now);
    assert_int_equal(f->jobs_failed, 0);
    f->now.ms += 1000;
    sc_core_tick(f->c, f->now);
    assert_int_equal(f->jobs_failed, 1);
}

static uint32_t executors_up(const struct fix *f) {
    uint32_t up, expected, slots;
    sc_core_executors(f->c, &up, &expected, &slots);
    return up;
}

static void a_pause_of_the_driver_is_not_held_against_executors_or_workers(void **state) {
    struct fix *f = *state;
    Sc__ExecutorHeartbeat heartbeat = SC__EXECUTOR_HEARTBEAT__INIT;
    sc_core_roster(f->c)->heartbeat_timeout_ms = 10000;
    grant(f, 0, "w-1", "s");
    sc_standalone_worker_up(sc_core_backend(f->c), f->now, "w-1", WORKER);
    join(f, 0, "s");
    for (int i = 0; i < 3; i++) f->now.ms += 600000, sc_core_tick(f->c, f->now);
    assert_int_equal(executors_up(f), 1);
    hear(f, f->peer, SC_MSG_ExecutorHeartbeat, &heartbeat.base);
    for (int i = 0; i < 11; i++) {
        assert_int_equal(executors_up(f), 1);
        pong(f, 1, "w-1", "s");
        f->now.ms += 1000;
        sc_core_tick(f->c, f->now);
    }
    take(f);
    assert_true(!executors_up(f) && said(f, MASTER, SC_MSG_ReleaseExecutors));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_executor_may_be_faster_than_its_grant, setup, teardown),
        cmocka_unit_test_setup_teardown(a_lease_counts_only_with_the_worker_that_has_our_files, setup, teardown),
        cmocka_unit_test_setup_teardown(a_worker_that_was_started_again_is_the_same_one, setup, teardown),
        cmocka_unit_test_setup_teardown(a_job_waits_for_resources_but_not_for_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pause_of_the_driver_is_not_held_against_executors_or_workers, setup, teardown),
        cmocka_unit_test_setup_teardown(a_long_life_needs_no_more_memory, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
