/* The shares of FAIR pools: jobs of 400 tasks on one executor, whose oldest task always finishes next. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/plan/plan.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/scheduler.h"
#include "tests/support/event_check.h"

enum { TASKS = 400, JOBS_MAX = 8, RUNNING_MAX = 1024, SPLIT_BYTES = 100 << 20 };

static const struct sc_fair_pool pools[] = {
    {"heavy", .weight = 3},
    {"light", .weight = 1},
    {"reserved", .weight = 1, .min_share = 9},
    {"half-reserved", .weight = 100, .min_share = 18},
    {"shared", .weight = 1, .is_fair = true},
};

struct world {
    struct sc_sched *sched;
    struct sc_bus bus;
    struct event_check check;
    struct sc_field field;
    uint32_t column;
    struct sc_split splits[TASKS];
    struct sc_plan scan;
    struct sc_stage stage;
    struct sc_query query;
    Sc__TaskStatus running[RUNNING_MAX]; /* oldest first */
    uint32_t n_running;
    uint32_t launched[JOBS_MAX], n_done;
    char pool[JOBS_MAX][16]; /* as events name it */
};

static void on_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct world *w = arg;
    const Sc__LaunchTasks *launch = (const Sc__LaunchTasks *)m;
    (void)executor;
    for (size_t i = 0; type == SC_MSG_LaunchTasks && i < launch->n_tasks; i++) {
        assert_true(w->n_running < RUNNING_MAX);
        Sc__TaskStatus *status = &w->running[w->n_running++];
        sc__task_status__init(status);
        status->job = launch->tasks[i]->job;
        status->stage = launch->tasks[i]->stage;
        status->task = launch->tasks[i]->task;
        status->state = SC__TASK_STATE__TASK_FINISHED;
        w->launched[status->job]++;
    }
}

static void on_done(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why) {
    (void)job;
    ((struct world *)arg)->n_done += result != NULL;
    sc_error_free(why);
}

static void on_forget(void *arg, uint32_t job, uint32_t first_stage, uint32_t n) {
    (void)arg;
    (void)job;
    (void)first_stage;
    (void)n;
}

static void on_event(void *arg, const struct sc_event *e) {
    struct world *w = arg;
    event_check(&w->check, e);
    if (e->type == SC_EV_JOB_START && e->job_info->pool)
        (void)snprintf(w->pool[e->job], sizeof w->pool[e->job], "%s", e->job_info->pool);
}

static void make_query(struct world *w) {
    w->field = (struct sc_field){SC_STR("id"), sc_type_of(SC_T_LONG), false};
    const struct sc_schema schema = {1, &w->field};
    for (uint32_t i = 0; i < TASKS; i++)
        w->splits[i] = (struct sc_split){i % 2 ? SC_STR("/b") : SC_STR("/a"), 0, SPLIT_BYTES, SPLIT_BYTES};
    w->scan = (struct sc_plan){.op = SC_OP_SCAN, .out = schema, .est_rows = -1};
    w->scan.scan = (struct sc_scan){
        .format = SC_STR("csv"), .table = schema, .columns = &w->column, .splits = w->splits, .n_splits = TASKS};
    w->stage = (struct sc_stage){.root = &w->scan, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true};
    w->query = (struct sc_query){1, &w->stage, schema};
}

static struct world *start_with(struct sc_fair_limits fair, uint32_t slots) {
    struct world *w = calloc(1, sizeof *w);
    const struct sc_sched_limits limits = {1, 4, 4, SPLIT_BYTES, 1, .fair = fair};
    assert_non_null(w);
    make_query(w);
    assert_true(sc_bus_subscribe(&w->bus, on_event, w));
    assert_null(sc_sched_new(&limits, &(struct sc_sched_actions){on_send, on_done, on_forget, w}, &w->bus, &w->sched));
    assert_null(sc_sched_executor_up(w->sched, 0, &(struct sc_sched_executor){0, slots, "h", "s", "h", 1}));
    return w;
}

static struct world *start(bool is_fair, uint32_t slots) {
    return start_with((struct sc_fair_limits){is_fair, .pools = pools, SC_COUNTOF(pools)}, slots);
}

static uint32_t submit(struct world *w, const char *pool) {
    uint32_t job;
    assert_null(sc_sched_submit(w->sched, 0, &(struct sc_sched_job){.query = &w->query, .labels.pool = pool}, &job));
    return job;
}

static void finish_tasks(struct world *w, uint32_t n, uint64_t run_ms) {
    for (; n && w->n_running; n--) {
        Sc__TaskStatus status = w->running[0];
        Sc__TaskStatus *list = &status;
        Sc__StatusUpdate update = SC__STATUS_UPDATE__INIT;
        status.run_ms = run_ms;
        update.tasks = &list;
        update.n_tasks = 1;
        memmove(w->running, w->running + 1, --w->n_running * sizeof *w->running);
        sc_sched_status(w->sched, 0, 0, &update);
    }
}

static void settle(struct world *w) {
    finish_tasks(w, 48, 1000);
}

static uint32_t slots_of(const struct world *w, uint32_t job) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < w->n_running; i++)
        n += w->running[i].job == job;
    return n;
}

static void finish(struct world *w, uint32_t n_succeeding) {
    finish_tasks(w, UINT32_MAX, 1000);
    assert_int_equal(w->n_done, n_succeeding);
    assert_int_equal(w->check.n_open, 0);
    sc_sched_free(w->sched);
    event_check_reset(&w->check);
    free(w);
}

static void fifo_ignores_pools(void **state) {
    (void)state;
    struct world *w = start(false, 12);
    const uint32_t first = submit(w, "light");
    const uint32_t second = submit(w, "reserved");
    settle(w);
    assert_int_equal(slots_of(w, first), 12);
    assert_string_equal(w->pool[second], "");
    finish(w, 2);
}

static void weights_divide_the_slots_and_idle_shares_are_lent(void **state) {
    (void)state;
    struct world *w = start(true, 12);
    const uint32_t light = submit(w, "light");
    assert_int_equal(slots_of(w, light), 12);
    const uint32_t heavy = submit(w, "heavy");
    assert_int_equal(slots_of(w, heavy), 0); /* nothing is preempted */
    settle(w);
    assert_int_equal(slots_of(w, heavy), 9);
    assert_int_equal(slots_of(w, light), 3);
    assert_string_equal(w->pool[heavy], "heavy");
    sc_sched_cancel(w->sched, 0, heavy, SC_ERR(CANCELLED, {"reason", "a test"}));
    sc_sched_release(w->sched, heavy);
    assert_int_equal(slots_of(w, light), 12);
    assert_int_equal(w->check.n_killed, 9);
    finish(w, 1);
}

static void minimum_shares_come_before_weights(void **state) {
    (void)state;
    struct world *w = start(true, 12);
    const uint32_t heavy = submit(w, "heavy");
    const uint32_t reserved = submit(w, "reserved");
    settle(w);
    assert_int_equal(slots_of(w, reserved), 9);
    assert_int_equal(slots_of(w, heavy), 3);
    const uint32_t twice = submit(w, "half-reserved"); /* 27 slots are promised now, and each gets its part */
    settle(w);
    assert_int_equal(slots_of(w, twice), 8);
    assert_int_equal(slots_of(w, reserved), 4);
    finish(w, 3);
}

static void a_pool_orders_its_own_jobs_by_its_mode(void **state) {
    (void)state;
    struct world *w = start(true, 12);
    const char *const names[] = {"light", "light", "shared", "shared", "shared"};
    const uint32_t expected[] = {6, 0, 2, 2, 2};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        submit(w, names[i]);
    settle(w);
    for (uint32_t job = 0; job < SC_COUNTOF(names); job++)
        assert_int_equal(slots_of(w, job), expected[job]);
    finish(w, SC_COUNTOF(names));
}

static void unknown_pools_have_weight_one_and_are_fifo(void **state) {
    (void)state;
    struct world *w = start(true, 12);
    const char *const names[] = {"typo", "typo", NULL, "", "light"};
    const uint32_t expected[] = {4, 0, 4, 0, 4};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        submit(w, names[i]);
    settle(w);
    for (uint32_t job = 0; job < SC_COUNTOF(names); job++)
        assert_int_equal(slots_of(w, job), expected[job]);
    assert_string_equal(w->pool[3], "default");
    finish(w, SC_COUNTOF(names));
}

static void more_pools_than_slots_take_turns(void **state) {
    (void)state;
    struct world *w = start(true, 1);
    const char *const names[] = {"a", "b", "c"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        submit(w, names[i]);
    finish_tasks(w, 29, 1000);
    for (uint32_t job = 0; job < SC_COUNTOF(names); job++)
        assert_int_equal(w->launched[job], 10);
    finish(w, SC_COUNTOF(names));
}

static void short_tasks_do_not_queue_ahead_of_other_pools(void **state) {
    (void)state;
    struct world *w = start(true, 4);
    submit(w, "light");
    finish_tasks(w, 20, 0);
    const uint32_t heavy = submit(w, "heavy");
    finish_tasks(w, 4, 0);
    assert_int_equal(slots_of(w, heavy), 3);
    finish(w, 2);
}

static void users_start_at_once_and_then_share_the_slots(void **state) {
    (void)state;
    struct world *w = start_with((struct sc_fair_limits){true, .is_by_user = true}, 12);
    const uint32_t first = submit(w, "ada");
    const uint32_t second = submit(w, "ada");
    const uint32_t other = submit(w, "bo");
    assert_int_equal(slots_of(w, first), 12);
    assert_int_equal(slots_of(w, other), 6);
    settle(w);
    assert_int_equal(slots_of(w, first), 6);
    assert_int_equal(slots_of(w, second), 0);
    assert_int_equal(slots_of(w, other), 6);
    assert_string_equal(w->pool[other], "");
    finish(w, 3);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fifo_ignores_pools),
        cmocka_unit_test(weights_divide_the_slots_and_idle_shares_are_lent),
        cmocka_unit_test(minimum_shares_come_before_weights),
        cmocka_unit_test(a_pool_orders_its_own_jobs_by_its_mode),
        cmocka_unit_test(unknown_pools_have_weight_one_and_are_fifo),
        cmocka_unit_test(more_pools_than_slots_take_turns),
        cmocka_unit_test(short_tasks_do_not_queue_ahead_of_other_pools),
        cmocka_unit_test(users_start_at_once_and_then_share_the_slots),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
