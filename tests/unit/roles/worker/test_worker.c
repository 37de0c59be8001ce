/* The worker's supervision: registration, orders, leases, fencing, the end. Time, peers and processes are the test's. */
#include "roles/worker/worker.h"

#include <signal.h>
#include <setjmp.h>
#include <cmocka.h>

enum { MASTER = 1, DRIVER = 2 };
#define GB ((uint64_t)1 << 30)

struct fix {
    struct sc_worker *w;
    struct sc_when now;
    struct sc_arena mem;
};

/* The first message of the type in the outbox; the rest is dropped. */
static void *sent(struct fix *f, uint64_t peer, uint32_t type) {
    struct sc_outbox *o = sc_worker_outbox(f->w);
    void *ret = NULL;
    for (const struct sc_out *x = o->first; x && !ret; x = x->next) {
        if (x->peer != peer || x->type != type) continue;
        ProtobufCMessage *m = (ProtobufCMessage *)f; /* for type 0: just something */
        if (type) assert_null(sc_msg_decode(&f->mem, type, x->msg, x->n, "test", &m));
        ret = m;
    }
    sc_outbox_free(o);
    return ret;
}

/* The first order of the kind; all are taken. */
static const struct sc_worker_order *ordered(struct fix *f, enum sc_worker_do what) {
    const struct sc_worker_order *o = sc_worker_orders(f->w);
    while (o && o->what != what) o = o->next;
    return o;
}

static void tick(struct fix *f, sc_ms ms) {
    f->now.ms += ms;
    sc_worker_tick(f->w, f->now);
}

static void registered(struct fix *f, uint64_t epoch, const char *id) {
    sc_worker_opened(f->w, f->now, MASTER);
    Sc__WorkerRegistered r = SC__WORKER_REGISTERED__INIT;
    r.epoch = epoch, r.master_id = (char *)(uintptr_t)id;
    sc_worker_message(f->w, f->now, MASTER, SC_MSG_WorkerRegistered, &r.base);
}

static int setup(void **state) {
    struct fix *f = calloc(1, sizeof *f);
    f->now.ms = 1000;
    struct sc_worker_options o = {.worker_id = "worker-1", .storage_id = "s", .instance = "i", .host = "h", .cores = 4, .memory = 4 * GB, .n_masters = 2, .seed = 1,
                                  .rpc = SC__ADDRESS__INIT, .blocks = SC__ADDRESS__INIT, .web = SC__ADDRESS__INIT,
                                  .roots = (const char *const[]){"/a", "/b"}, .n_roots = 2, .apps_found = (const char *const[]){"app-0"}, .n_apps_found = 1};
    assert_null(sc_worker_new(&o, f->now, &f->w));
    tick(f, 0);
    assert_non_null(ordered(f, SC_WORKER_CONNECT));
    registered(f, 3, "m1");
    assert_int_equal(((Sc__RegisterWorker *)sent(f, MASTER, SC_MSG_RegisterWorker))->offered->cores, 4);
    *state = f;
    return 0;
}

static int teardown(void **state) {
    struct fix *f = *state;
    sc_worker_free(f->w);
    sc_arena_free(&f->mem);
    free(f);
    return 0;
}

static void launch(struct fix *f, uint64_t epoch, uint32_t id, uint32_t cores) {
    Sc__LaunchExecutor l = SC__LAUNCH_EXECUTOR__INIT;
    Sc__Resources res = SC__RESOURCES__INIT;
    Sc__Address driver = SC__ADDRESS__INIT;
    res.cores = cores, res.memory = GB;
    l.epoch = epoch, l.app_id = (char *)"app-1", l.executor_id = id, l.resources = &res, l.driver = &driver;
    sc_worker_message(f->w, f->now, MASTER, SC_MSG_LaunchExecutor, &l.base);
}

static void an_executor_gets_its_orders_and_its_end_is_told(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 2);
    const struct sc_worker_order *o = ordered(f, SC_WORKER_LAUNCH);
    ProtobufCMessage *m;
    assert_null(sc_msg_decode(&f->mem, SC_MSG_ExecutorStart, o->start, o->start_bytes, "test", &m));
    Sc__ExecutorStart *s = (Sc__ExecutorStart *)m;
    assert_int_equal(s->launch->executor_id, 7);
    assert_string_equal(s->shuffle_roots[1], "/b");
    assert_string_equal(s->scratch_dirs[1], "/b/app-1/scratch-7");
    sc_worker_running(f->w, f->now, o->child);
    assert_int_equal(((Sc__ExecutorState *)sent(f, MASTER, SC_MSG_ExecutorState))->status, SC__EXECUTOR_STATUS__RUNNING);
    sc_worker_ended(f->w, f->now, 1, -SIGSEGV, NULL);
    Sc__ExecutorState *e = sent(f, MASTER, SC_MSG_ExecutorState);
    assert_int_equal(e->status, SC__EXECUTOR_STATUS__EXITED);
    assert_string_equal(e->reason, "Command terminated by signal 11 (SIGSEGV)");
    launch(f, 3, 8, 1);
    sc_worker_ended(f->w, f->now, 2, 0, SC_ERR(IO, {"action", "start"}, {"path", "x"}, {"reason", "no"}));
    assert_int_equal(((Sc__ExecutorState *)sent(f, MASTER, SC_MSG_ExecutorState))->status, SC__EXECUTOR_STATUS__FAILED);
    launch(f, 3, 9, 5);
    assert_non_null(strstr(((Sc__ExecutorState *)sent(f, MASTER, SC_MSG_ExecutorState))->reason, "not have enough free"));
    assert_int_equal(sc_worker_count(f->w).cores_used, 0);
}

static void a_lost_master_is_sought_in_turn_and_told_what_runs(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 2);
    (void)sc_worker_orders(f->w);
    sc_worker_closed(f->w, f->now, MASTER);
    for (uint32_t i = 1; i < 5; i++) {
        f->now.ms = sc_worker_deadline(f->w);
        tick(f, 0);
        const struct sc_worker_order *o = ordered(f, SC_WORKER_CONNECT);
        assert_int_equal(o->master, i % 2);
        sc_worker_unreachable(f->w, f->now);
    }
    assert_true(f->now.ms < 1000 + 2000); /* it is quick at first */
    tick(f, 2000);
    sc_worker_opened(f->w, f->now, MASTER);
    Sc__RegisterWorker *r = sent(f, MASTER, SC_MSG_RegisterWorker);
    assert_int_equal(r->n_executors, 1);
    assert_int_equal(r->executors[0]->executor_id, 7);
    assert_int_equal(r->highest_epoch, 3);
    assert_string_equal(r->master_id, "m1");
    tick(f, 10000);
    assert_non_null(sent(f, MASTER, 0)); /* it did not answer */
}

static void an_older_master_is_not_obeyed(void **state) {
    struct fix *f = *state;
    launch(f, 2, 7, 1);
    assert_null(ordered(f, SC_WORKER_LAUNCH));
    assert_non_null(sent(f, MASTER, 0));
}

static void a_silent_drivers_things_go_after_thirty_seconds(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 1);
    (void)sc_worker_orders(f->w);
    Sc__LeasePing p = SC__LEASE_PING__INIT;
    p.app_id = (char *)"app-1", p.seq = 5;
    p.app_key.len = 32, p.app_key.data = (uint8_t *)"0123456789abcdef0123456789abcdef";
    tick(f, 20000);
    sc_worker_message(f->w, f->now, DRIVER, SC_MSG_LeasePing, &p.base);
    Sc__LeasePong *pong = sent(f, DRIVER, SC_MSG_LeasePong);
    assert_true(pong->seq == 5 && pong->n_executors == 1 && pong->executors[0] == 7);
    assert_memory_equal(ordered(f, SC_WORKER_ADMIT)->key, p.app_key.data, 32);
    tick(f, 10000);
    const struct sc_worker_order *o = ordered(f, SC_WORKER_CLEAN);
    assert_string_equal(o->app_id, "app-0"); /* found at the start, never claimed */
    assert_int_equal(o->n_stages, 0);
    tick(f, 19999);
    assert_null(ordered(f, SC_WORKER_KILL));
    tick(f, 1);
    assert_int_equal(ordered(f, SC_WORKER_KILL)->child, 1);
    sc_worker_ended(f->w, f->now, 1, -SIGTERM, NULL);
    assert_int_equal(((Sc__ExecutorState *)sent(f, MASTER, SC_MSG_ExecutorState))->status, SC__EXECUTOR_STATUS__KILLED);
    assert_string_equal(ordered(f, SC_WORKER_CLEAN)->app_id, "app-1");
    assert_int_equal(sc_worker_count(f->w).apps, 0);
}

static void the_end_of_an_application_waits_for_its_executors(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 1);
    Sc__RemoveBlocks r = SC__REMOVE_BLOCKS__INIT;
    r.app_id = (char *)"app-1", r.n_stages = 2, r.stages = (uint32_t[]){4, 5};
    (void)sc_worker_orders(f->w);
    sc_worker_message(f->w, f->now, DRIVER, SC_MSG_RemoveBlocks, &r.base);
    assert_int_equal(ordered(f, SC_WORKER_CLEAN)->stages[1], 5);
    Sc__ApplicationGone g = SC__APPLICATION_GONE__INIT;
    g.epoch = 4, g.app_id = (char *)"app-1";
    sc_worker_message(f->w, f->now, MASTER, SC_MSG_ApplicationGone, &g.base);
    const struct sc_worker_order *o = sc_worker_orders(f->w);
    assert_true(o->what == SC_WORKER_KILL && !o->next);
    sc_worker_ended(f->w, f->now, 1, 0, NULL);
    assert_non_null(ordered(f, SC_WORKER_CLEAN));
}

static void stopping_leaves_nothing(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 1);
    (void)sc_worker_orders(f->w);
    sc_worker_stop(f->w, f->now);
    assert_non_null(sent(f, MASTER, SC_MSG_WorkerLeaving));
    assert_non_null(ordered(f, SC_WORKER_KILL));
    launch(f, 3, 8, 1);
    assert_null(ordered(f, SC_WORKER_LAUNCH));
    sc_worker_ended(f->w, f->now, 1, 0, NULL);
    const struct sc_worker_order *o = sc_worker_orders(f->w);
    assert_true(o->what == SC_WORKER_CLEAN_SCRATCH && o->executor_id == 7);
    o = o->next;
    assert_true(o->what == SC_WORKER_CLEAN && o->next->what == SC_WORKER_STOPPED);
    assert_true(sc_worker_deadline(f->w) == SC_NEVER);
}

static void stopping_does_not_wait_for_ever(void **state) {
    struct fix *f = *state;
    launch(f, 3, 7, 1);
    sc_worker_stop(f->w, f->now);
    (void)sc_worker_orders(f->w);
    assert_true(sc_worker_deadline(f->w) <= f->now.ms + 1500);
    f->now.ms = sc_worker_deadline(f->w);
    tick(f, 0);
    assert_non_null(ordered(f, SC_WORKER_STOPPED));
}

int main(void) {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(an_executor_gets_its_orders_and_its_end_is_told),
        T(a_lost_master_is_sought_in_turn_and_told_what_runs),
        T(an_older_master_is_not_obeyed),
        T(a_silent_drivers_things_go_after_thirty_seconds),
        T(the_end_of_an_application_waits_for_its_executors),
        T(stopping_leaves_nothing),
        T(stopping_does_not_wait_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
