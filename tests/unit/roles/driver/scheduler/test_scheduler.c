/* The scheduler's promises, with executors that the test plays: who gets what, what a failure costs, what runs again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "roles/common/plan/state/python_state.h"
#include "roles/common/plan/state/stateful.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/scheduler/state.h"

/* ---- a query: stage 0 scans two files and hashes into 4 partitions, stage 1 reads them ---- */

struct query {
    struct sc_field field;
    struct sc_split splits[400];
    struct sc_plan scan, read;
    const struct sc_expr *key;
    struct sc_expr column;
    struct sc_stage stages[2];
    struct sc_query q;
};

static void make(struct query *w, bool determinate) {
    *w = (struct query){.field = {SC_STR("id"), sc_type_of(SC_T_LONG), false}};
    for (int i = 0; i < 400; i++) w->splits[i] = (struct sc_split){.path = i % 2 ? SC_STR("/b") : SC_STR("/a"), .file_size = 100 << 20, .len = 100 << 20};
    w->scan = (struct sc_plan){.op = SC_OP_SCAN, .id = 1, .out = {1, &w->field}, .est_rows = -1};
    w->scan.scan = (struct sc_scan){.format = SC_STR("csv"), .table = {1, &w->field}, .splits = w->splits, .n_splits = 2};
    static uint32_t columns[1];
    w->scan.scan.columns = columns;
    w->read = (struct sc_plan){.op = SC_OP_READ, .id = 2, .out = {1, &w->field}, .est_rows = -1};
    w->column = (struct sc_expr){.kind = SC_X_COLUMN, .phys = SC_P_I64, .type = w->field.type};
    w->key = &w->column;
    w->stages[0] = (struct sc_stage){.id = 0, .root = &w->scan, .output = SC_OUT_HASH, .n_partitions = 4, .keys = &w->key, .n_keys = 1, .determinate = determinate};
    w->stages[1] = (struct sc_stage){.id = 1, .root = &w->read, .output = SC_OUT_RESULT, .n_partitions = 1, .determinate = true};
    w->q = (struct sc_query){2, w->stages, {1, &w->field}};
}

/* ---- the world: what was launched and not yet answered ---- */

struct running {
    uint32_t executor, stage, stage_attempt, task, attempt, partitions;
};

struct world {
    struct sc_sched *s;
    struct running on[400];
    uint32_t n, done, failures;
    char why[64];
    uint32_t plans, cancels, ended;
    sc_ms now;
    uint64_t checksum; /* that maps report */
    char message[300]; /* of the last exclusion or error */
};

static void on_send(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m) {
    struct world *w = arg;
    struct sc_buf b = {0};
    assert_null(sc_msg_encode(&b, type, m));
    sc_buf_free(&b);
    w->plans += type == SC_MSG_StagePlan;
    w->cancels += type == SC_MSG_CancelTasks;
    if (type != SC_MSG_LaunchTasks) return;
    const Sc__LaunchTasks *l = (const Sc__LaunchTasks *)m;
    for (size_t i = 0; i < l->n_tasks; i++) {
        const Sc__TaskDescriptor *t = l->tasks[i];
        assert_true(w->n < SC_COUNTOF(w->on));
        w->on[w->n++] = (struct running){executor, t->stage, t->stage_attempt, t->task, t->attempt, (uint32_t)t->n_partitions};
    }
}

static void on_done(void *arg, uint32_t job, const struct sc_job_result *r, struct sc_error *why) {
    struct world *w = arg;
    (void)job;
    w->done += r != NULL;
    w->failures += why != NULL;
    if (why) sc_error_message(why, w->message, sizeof w->message);
    if (why) snprintf(w->why, sizeof w->why, "%s", sc_error_name(why));
    sc_error_free(why);
}

static void on_forget(void *arg, uint32_t job, uint32_t first, uint32_t n) {
    struct world *w = arg;
    (void)job, (void)first;
    w->ended += n;
}

static void executor(struct world *w, uint32_t id, const char *storage) {
    static char *const roots[] = {(char *)"/work"};
    const struct sc_sched_executor e = {id, 2, "h", storage, "127.0.0.1", 1, roots, 1};
    assert_null(sc_sched_executor_up(w->s, 0, &e));
}

static void start(struct world *w, struct query *q, bool determinate) {
    const struct sc_sched_limits limits = {1, 4, 4, 128 << 20, 64 << 20};
    *w = (struct world){0};
    const struct sc_sched_actions act = {on_send, on_done, on_forget, w};
    assert_null(sc_sched_new(&limits, &act, NULL, &w->s));
    make(q, determinate);
    executor(w, 0, "s0");
    executor(w, 1, "s1");
    uint32_t job;
    const struct sc_sched_job spec = {&q->q, "test", NULL, 0};
    assert_null(sc_sched_submit(w->s, 0, &spec, &job));
}

/* Answers the i-th running task; with an error class, it has failed so. */
static void answer(struct world *w, uint32_t i, struct sc_error *e, const uint32_t lost_map[2], uint32_t lost_stage) {
    struct sc_arena a = {0};
    struct running r = w->on[i];
    uint64_t bytes[4] = {10 << 20, 10 << 20, 10 << 20, 10 << 20};
    Sc__TaskStatus t = SC__TASK_STATUS__INIT, *list = &t;
    Sc__StatusUpdate m = SC__STATUS_UPDATE__INIT;
    t.stage = r.stage, t.stage_attempt = r.stage_attempt, t.task = r.task, t.attempt = r.attempt;
    t.state = e ? SC__TASK_STATE__TASK_FAILED : SC__TASK_STATE__TASK_FINISHED;
    t.error = sc_error_to_proto(&a, e);
    t.output_checksum = w->checksum;
    if (!e && r.stage % 2 == 0) t.partition_bytes = bytes, t.n_partition_bytes = 4;
    uint32_t map = lost_map ? lost_map[0] : 0, attempt = lost_map ? lost_map[1] : 0;
    if (lost_map) t.lost_stage = lost_stage, t.lost_maps = &map, t.n_lost_maps = 1, t.lost_attempts = &attempt, t.n_lost_attempts = 1, t.lost_storage = (char *)"s0";
    t.accumulator_updates = (ProtobufCBinaryData){sizeof r, (uint8_t *)&r};
    m.tasks = &list, m.n_tasks = 1;
    w->on[i] = w->on[--w->n];
    sc_sched_status(w->s, w->now, r.executor, &m);
    sc_error_free(e);
    sc_arena_free(&a);
}

static void answer_all_of(struct world *w, uint32_t stage) {
    for (uint32_t i = 0; i < w->n;) {
        if (w->on[i].stage == stage)
            answer(w, i, NULL, NULL, 0), i = 0;
        else
            i++;
    }
}

static void stages_run_in_order_and_the_job_ends_once(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    assert_int_equal(w.n, 2);
    assert_int_not_equal(w.on[0].executor, w.on[1].executor); /* spread */
    answer(&w, 0, NULL, NULL, 0);
    assert_int_equal(w.n, 1); /* the reader waits for both */
    answer(&w, 0, NULL, NULL, 0);
    assert_true(w.n >= 1 && w.on[0].stage == 1);
    uint32_t partitions = 0;
    for (uint32_t i = 0; i < w.n; i++) partitions += w.on[i].partitions;
    assert_int_equal(partitions, 4);
    answer_all_of(&w, 1);
    assert_int_equal(w.done, 1);
    sc_sched_release(w.s, 0);
    assert_int_equal(w.ended, 1); /* the result came with the statuses: it has no files */
    assert_int_equal(sc_sched_counts(w.s).running, 0);
    sc_sched_free(w.s);
}

static void a_task_is_tried_four_times_elsewhere_first(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    uint32_t task = w.on[0].task, last = w.on[0].executor;
    for (int i = 0; i < 4; i++) {
        uint32_t at = 0;
        while (w.on[at].task != task) at++;
        assert_int_equal(w.on[at].attempt, i);
        if (i) assert_int_not_equal(w.on[at].executor, last);
        last = w.on[at].executor;
        answer(&w, at, SC_ERR(IO, {"action", "read"}, {"path", "/a"}, {"reason", "broken"}), NULL, 0);
    }
    assert_int_equal(w.failures, 1);
    assert_string_equal(w.why, "TASK_FAILED");
    sc_sched_free(w.s);
}

static void an_error_of_the_query_is_not_tried_again(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    answer(&w, 0, SC_ERR(DIVIDE_BY_ZERO, {"config", "x"}), NULL, 0);
    assert_int_equal(w.failures, 1);
    assert_string_equal(w.why, "DIVIDE_BY_ZERO");
    sc_sched_free(w.s);
}

static void a_lost_executor_loses_its_tasks_but_not_its_output(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    uint32_t first = w.on[0].executor;
    answer(&w, 0, NULL, NULL, 0);
    sc_sched_executor_down(w.s, 0, first, "killed", true); /* its output stays with its worker */
    answer(&w, 0, NULL, NULL, 0);
    for (uint32_t i = 0; i < w.n; i++) assert_int_equal(w.on[i].stage, 1);
    assert_true(w.n > 0);
    answer_all_of(&w, 1);
    assert_int_equal(w.done, 1);
    sc_sched_free(w.s);
}

static void exactly_the_lost_map_runs_again(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    answer_all_of(&w, 0);
    const uint32_t lost[2] = {1, 0};
    answer(&w, 0, SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", "p"}, {"reason", "gone"}), lost, 0);
    uint32_t again = 0;
    for (uint32_t i = 0; i < w.n; i++)
        if (w.on[i].stage == 0) {
            assert_int_equal(w.on[i].task, 1);
            assert_int_equal(w.on[i].attempt, 1);
            again++;
        }
    assert_int_equal(again, 1);
    answer_all_of(&w, 0);
    answer_all_of(&w, 1);
    assert_int_equal(w.done, 1);
    sc_sched_free(w.s);
}

static void accumulators_count_once_for_each_task(void **s) {
    (void)s;
    for (int determinate = 0; determinate < 2; determinate++) {
        struct world w;
        struct query q;
        size_t n;
        uint32_t counted[2][4] = {{0}};
        const uint32_t lost[2] = {1, 0};
        start(&w, &q, determinate);
        answer_all_of(&w, 0);
        const uint32_t n_readers = w.n;
        assert_null(sc_sched_accumulator_updates(w.s, 0, &n)); /* the job may still fail */
        answer(&w, 0, SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", "p"}, {"reason", "gone"}), lost, 0);
        answer_all_of(&w, 0);
        answer_all_of(&w, 1);
        assert_int_equal(w.done, 1);
        const struct sc_str *updates = sc_sched_accumulator_updates(w.s, 0, &n);
        assert_int_equal(n, 2 + n_readers);
        for (size_t i = 0; i < n; i++) {
            struct running r;
            memcpy(&r, updates[i].p, sizeof r);
            assert_int_equal(++counted[r.stage][r.task], 1);
        }
        sc_sched_free(w.s);
    }
}

static void a_lost_map_restarts_its_readers_only_if_it_has_changed(void **s) {
    (void)s;
    for (uint32_t changes = 0; changes < 2; changes++) {
        struct world w;
        struct query q;
        start(&w, &q, false);
        answer_all_of(&w, 0);
        const uint32_t readers = w.n, lost[2] = {0, 0};
        assert_true(readers > 2);
        answer(&w, 1, NULL, NULL, 0);
        answer(&w, 0, SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", "p"}, {"reason", "gone"}), lost, 0);
        uint32_t again = 0, restarted = 0;
        for (uint32_t i = 0; i < w.n; i++) again += w.on[i].stage == 0;
        assert_int_equal(again, 1);
        w.checksum = changes;
        answer_all_of(&w, 0);
        for (uint32_t i = 0; i < w.n; i++) restarted += w.on[i].stage == 1 && w.on[i].stage_attempt == 1;
        assert_int_equal(restarted, changes ? readers : 0);
        if (!changes) assert_int_equal(w.n, readers - 1);
        answer_all_of(&w, 1);
        assert_int_equal(w.done, 1);
        sc_sched_free(w.s);
    }
}

static void a_lost_place_is_made_again_only_while_it_is_needed(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    answer_all_of(&w, 0);
    sc_sched_executor_down(w.s, 0, 0, "its machine is gone", false);
    sc_sched_storage(w.s, 0, "s0", SC_STORAGE_LOST);
    for (int i = 0; i < 4; i++) { /* readers hold the slots that the lost maps need: both take turns */
        answer_all_of(&w, 1);
        answer_all_of(&w, 0);
    }
    assert_int_equal(w.done, 1);
    sc_sched_storage(w.s, 0, "s1", SC_STORAGE_LOST);
    assert_int_equal(w.done, 1);
    sc_sched_free(w.s);
}

static void cancelling_frees_the_slots_at_once(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    sc_sched_cancel(w.s, 0, 0, SC_ERR(CANCELLED, {"reason", "by the user"}));
    assert_int_equal(w.failures, 1);
    assert_int_equal(sc_sched_counts(w.s).running, 0);
    answer(&w, 0, NULL, NULL, 0); /* a late answer changes nothing */
    assert_int_equal(w.done, 0);
    sc_sched_free(w.s);
}

static void output_lost_again_and_again_ends_the_job(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    for (uint32_t i = 0; i < 4; i++) {
        assert_int_equal(w.failures, 0);
        answer_all_of(&w, 0);
        const uint32_t lost[2] = {1, i};
        uint32_t reader = 0;
        while (w.on[reader].stage != 1) reader++;
        answer(&w, reader, SC_ERR(FETCH_FAILED, {"block", "b"}, {"peer", "p"}, {"reason", "gone"}), lost, 0);
    }
    assert_int_equal(w.failures, 1);
    assert_string_equal(w.why, "JOB_ABORTED");
    sc_sched_free(w.s);
}

static void long_tasks_outlive_many_losses_of_different_maps(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    answer_all_of(&w, 0);
    executor(&w, 2, "s2");
    struct job *j = w.s->jobs;
    for (uint32_t i = 0; i < 6; i++) {
        j->stages[0].lost_place = SC_NO_PLACE; /* as if each lay on a machine of its own */
        sc_sched_lose_map(w.s, 0, j, &j->stages[0], i % 2, false);
        sc_sched_assign(w.s, 0);
        answer_all_of(&w, 0);
    }
    assert_int_equal(j->stages[0].tasks[1].attempt, 3);
    answer_all_of(&w, 1);
    assert_int_equal(w.done, 1);
    sc_sched_free(w.s);
}

static void a_merged_output_is_refused_if_one_of_its_maps_has_run_again(void **s) {
    (void)s;
    for (uint32_t is_rerun = 0; is_rerun < 2; is_rerun++) {
        struct world w;
        struct query q;
        start(&w, &q, true);
        w.s->limits.merge = (struct sc_merge_limits){UINT64_MAX, 1};
        w.s->execs.v[1].place = 0;
        answer_all_of(&w, 0);
        struct stage *maps = w.s->jobs->stages;
        const struct merge *merge = maps->merging.running;
        if (!merge) abort();
        if (is_rerun) sc_sched_lose_map(w.s, 0, w.s->jobs, maps, 1, false);
        sc_sched_assign(w.s, 0);
        answer_all_of(&w, 0);
        Sc__MapOutputId output = SC__MAP_OUTPUT_ID__INIT;
        Sc__OutputsMerged reply = SC__OUTPUTS_MERGED__INIT;
        output.attempt = merge->attempt;
        reply.output = &output;
        sc_sched_merged(w.s, 0, merge->executor, &reply);
        assert_int_equal(sc_sched_output_attempt(&maps->tasks[1]), is_rerun ? 1 : output.attempt);
        sc_sched_free(w.s);
    }
}

static uint32_t tasks_of(const struct world *w, uint32_t executor) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < w->n; i++) n += w->on[i].executor == executor;
    return n;
}

static void short_tasks_queue_up_and_are_moved_from_who_is_stuck(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start(&w, &q, true);
    sc_sched_cancel(w.s, 0, 0, SC_ERR(CANCELLED, {"reason", "by the test"}));
    q.scan.scan.n_splits = 400;
    w.n = 0;
    uint32_t job;
    const struct sc_sched_job spec = {&q.q, "test", NULL, 0};
    assert_null(sc_sched_submit(w.s, 0, &spec, &job));
    assert_int_equal(w.n, 4); /* nothing is known of them yet: one a slot */
    answer(&w, 0, NULL, NULL, 0);
    assert_true(tasks_of(&w, 0) > 2 && tasks_of(&w, 1) > 2);
    for (uint32_t i = 0; i < w.n;) { /* executor 1 says nothing any more */
        if (w.on[i].executor == 0)
            answer(&w, i, NULL, NULL, 0), i = 0;
        else
            i++;
    }
    uint32_t stuck = w.n, cancels = w.cancels;
    assert_true(stuck > 2);
    sc_sched_tick(w.s, 2000);
    assert_true(w.cancels > cancels);
    assert_true(tasks_of(&w, 0) > 0);
    sc_sched_free(w.s);
}

/* ---- bad executors and workers ---- */

static void on_excluded(void *arg, const char *message) {
    struct world *w = arg;
    snprintf(w->message, sizeof w->message, "%s", message);
}

/* As start, with exclusion and speculation, and so many maps. */
static void start_wary(struct world *w, struct query *q, uint32_t maps) {
    const struct sc_sched_limits limits = {1, 4, 4, 128 << 20, 64 << 20, {60000, 2, 2}, {true, 3, 0.75, 100, 0}};
    *w = (struct world){0};
    const struct sc_sched_actions act = {on_send, on_done, on_forget, w, on_excluded};
    assert_null(sc_sched_new(&limits, &act, NULL, &w->s));
    make(q, true);
    q->scan.scan.n_splits = maps;
    executor(w, 0, "s0");
    executor(w, 1, "s1");
    uint32_t job;
    assert_null(sc_sched_submit(w->s, 0, &(struct sc_sched_job){&q->q, "test"}, &job));
}

static uint32_t task_on(const struct world *w, uint32_t executor) {
    uint32_t i = 0;
    while (i < w->n && w->on[i].executor != executor) i++;
    assert_true(i < w->n);
    return i;
}

static struct sc_error *disk_full(void) { return SC_ERR(DISK_FULL, {"path", "/work/a"}, {"what", "full"}); }
static struct sc_error *stale(void) { return SC_ERR(IO, {"action", "read"}, {"path", "/workshop"}, {"reason", "stale"}); }

static void a_full_worker_is_excluded_for_a_while(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start_wary(&w, &q, 6);
    answer(&w, task_on(&w, 0), disk_full(), NULL, 0);
    assert_non_null(strstr(w.message, "/work/a on 127.0.0.1"));
    answer(&w, task_on(&w, 0), disk_full(), NULL, 0);
    sc_sched_tick(w.s, 59999);
    assert_int_equal(tasks_of(&w, 0), 0);
    sc_sched_tick(w.s, 60000);
    assert_int_equal(tasks_of(&w, 0), 2);
    assert_int_equal(w.failures, 0);
    sc_sched_free(w.s);
}

static void a_job_that_fills_every_disk_fails_and_leaves_nobody_excluded(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start_wary(&w, &q, 4);
    answer(&w, task_on(&w, 0), disk_full(), NULL, 0);
    answer(&w, task_on(&w, 1), disk_full(), NULL, 0);
    assert_string_equal(w.why, "DISK_FULL");
    assert_non_null(strstr(w.message, "/work/a on 127.0.0.1"));
    assert_true(sc_sched_is_available(w.s, &w.s->execs.v[0]) && sc_sched_is_available(w.s, &w.s->execs.v[1]));
    sc_sched_free(w.s);
}

static void an_exclusion_ends_when_no_other_executor_is_left(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start_wary(&w, &q, 2);
    answer(&w, task_on(&w, 0), disk_full(), NULL, 0);
    sc_sched_executor_down(w.s, 0, 1, "killed", false);
    sc_sched_tick(w.s, 1000);
    assert_int_equal(tasks_of(&w, 0), 2);
    sc_sched_free(w.s);
}

static void failed_tasks_wait_for_another_executor_and_then_count_against_theirs(void **s) {
    (void)s;
    struct world w;
    struct query q;
    start_wary(&w, &q, 4);
    answer(&w, task_on(&w, 0), stale(), NULL, 0);
    answer(&w, task_on(&w, 0), stale(), NULL, 0);
    assert_int_equal(tasks_of(&w, 0), 0);
    assert_string_equal(w.message, "");
    answer_all_of(&w, 0);
    assert_non_null(strstr(w.message, "Executor 0"));
    assert_int_equal(tasks_of(&w, 0), 0);
    answer_all_of(&w, 1);
    assert_int_equal(w.done, 1);
    sc_sched_free(w.s);
}

/* Leaves the two attempts of the last map in on[0] (the first, on executor 0) and on[1]. */
static void start_race(struct world *w, struct query *q) {
    start_wary(w, q, 4);
    w->now = 1000;
    answer(w, task_on(w, 0), NULL, NULL, 0);
    answer(w, task_on(w, 1), NULL, NULL, 0);
    answer(w, task_on(w, 1), NULL, NULL, 0);
    sc_sched_tick(w->s, 3000);
    assert_int_equal(w->n, 1);
    sc_sched_tick(w->s, w->now = 3001);
    sc_sched_tick(w->s, w->now = 9000);
    assert_int_equal(w->n, 2);
    assert_true(w->on[1].executor == 1 && w->on[1].task == w->on[0].task && w->on[1].attempt == 1);
}

static void only_the_first_of_two_attempts_to_finish_counts(void **s) {
    (void)s;
    for (uint32_t winner = 0; winner < 2; winner++) {
        struct world w;
        struct query q;
        size_t n;
        start_race(&w, &q);
        const uint32_t map = w.on[0].task;
        answer(&w, winner, NULL, NULL, 0);
        const uint32_t n_readers = w.s->jobs->stages[1].n_tasks;
        assert_int_equal(w.cancels, 1);
        answer_all_of(&w, 0);
        const struct stage *st = &w.s->jobs->stages[0];
        assert_true(st->tasks[map].attempt == winner && st->tasks[map].place == winner);
        assert_int_equal(st->part_bytes[3], 40 << 20);
        assert_int_equal(sc_sched_map_bytes(st, map, 3), 10 << 20);
        answer_all_of(&w, 1);
        assert_non_null(sc_sched_accumulator_updates(w.s, 0, &n));
        assert_int_equal(n, 4 + n_readers);
        assert_int_equal(sc_sched_counts(w.s).running, 0);
        sc_sched_free(w.s);
    }
}

static void one_of_two_attempts_goes_on_when_the_other_is_lost(void **s) {
    (void)s;
    for (uint32_t i = 0; i < 4; i++) {
        struct world w;
        struct query q;
        start_race(&w, &q);
        if (i < 2) {
            answer(&w, i, stale(), NULL, 0);
        } else {
            w.on[i - 2] = w.on[--w.n];
            sc_sched_executor_down(w.s, w.now, i - 2, "killed", true);
        }
        assert_int_equal(w.n, 1);
        answer_all_of(&w, 0);
        answer_all_of(&w, 1);
        assert_int_equal(w.done, 1);
        assert_int_equal(sc_sched_counts(w.s).running, 0);
        sc_sched_free(w.s);
    }
}

/* ---- streaming state ---- */

/* Runs a micro-batch with four partitions of state, and notes the executor of each. */
static void run_micro_batch(struct world *w, struct sc_plan state, uint32_t executors[4]) {
    struct query q;
    make(&q, true);
    struct sc_plan *input = &q.read;
    state.id = 3;
    state.out = q.read.out;
    state.n_children = 1;
    state.children = &input;
    q.stages[1].root = &state;
    const struct sc_sched_job spec = {&q.q, "test", NULL, 0};
    const uint32_t done = w->done;
    uint32_t job, n = 0;
    assert_null(sc_sched_submit(w->s, w->now, &spec, &job));
    while (w->n) {
        const struct running *r = &w->on[w->n - 1];
        if (r->stage % 2) {
            assert_int_equal(r->partitions, 1);
            executors[r->task] = r->executor;
            n++;
        }
        answer(w, w->n - 1, NULL, NULL, 0);
    }
    assert_int_equal(n, 4);
    assert_int_equal(w->done, done + 1);
    sc_sched_release(w->s, job);
}

static void check_affinity(struct sc_plan state) {
    const struct sc_sched_limits limits = {1, 4, 4, 128 << 20, 64 << 20, .locality_wait_ms = 3000};
    struct world w = {0};
    const struct sc_sched_actions act = {on_send, on_done, on_forget, &w};
    uint32_t first[4], later[4];
    assert_null(sc_sched_new(&limits, &act, NULL, &w.s));
    executor(&w, 0, "s0");
    executor(&w, 1, "s1");
    run_micro_batch(&w, state, first);
    executor(&w, 2, "s2");
    for (int i = 0; i < 5; i++) {
        run_micro_batch(&w, state, later);
        assert_memory_equal(later, first, sizeof first);
    }
    sc_sched_executor_down(w.s, w.now, 0, "killed", true);
    run_micro_batch(&w, state, later);
    for (int i = 0; i < 4; i++)
        assert_true(first[i] ? later[i] == first[i] : later[i] != 0);
    sc_sched_free(w.s);
}

static void state_stays_on_its_executor_until_that_is_lost(void **s) {
    (void)s;
    struct sc_state_op op = {.kind = SC_STATE_UPDATE, .run_id = SC_STR("run"), .n_partitions = 4};
    check_affinity((struct sc_plan){.op = SC_OP_STATEFUL, .stateful = &op});
    struct sc_buf function = {0}, record = {0};
    sc_record_put_number(&function, "stateful", SC_PYTHON_GROUP_STATE);
    sc_record_put(&function, "run", SC_STR("run"));
    sc_record_move(&record, "function", &function);
    check_affinity((struct sc_plan){.op = SC_OP_PYTHON, .python = {.record = {(const char *)record.p, record.n}}});
    sc_buf_free(&record);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stages_run_in_order_and_the_job_ends_once),
        cmocka_unit_test(a_task_is_tried_four_times_elsewhere_first),
        cmocka_unit_test(an_error_of_the_query_is_not_tried_again),
        cmocka_unit_test(a_lost_executor_loses_its_tasks_but_not_its_output),
        cmocka_unit_test(exactly_the_lost_map_runs_again),
        cmocka_unit_test(accumulators_count_once_for_each_task),
        cmocka_unit_test(a_lost_map_restarts_its_readers_only_if_it_has_changed),
        cmocka_unit_test(a_lost_place_is_made_again_only_while_it_is_needed),
        cmocka_unit_test(output_lost_again_and_again_ends_the_job),
        cmocka_unit_test(a_merged_output_is_refused_if_one_of_its_maps_has_run_again),
        cmocka_unit_test(long_tasks_outlive_many_losses_of_different_maps),
        cmocka_unit_test(short_tasks_queue_up_and_are_moved_from_who_is_stuck),
        cmocka_unit_test(cancelling_frees_the_slots_at_once),
        cmocka_unit_test(a_full_worker_is_excluded_for_a_while),
        cmocka_unit_test(a_job_that_fills_every_disk_fails_and_leaves_nobody_excluded),
        cmocka_unit_test(an_exclusion_ends_when_no_other_executor_is_left),
        cmocka_unit_test(failed_tasks_wait_for_another_executor_and_then_count_against_theirs),
        cmocka_unit_test(only_the_first_of_two_attempts_to_finish_counts),
        cmocka_unit_test(one_of_two_attempts_goes_on_when_the_other_is_lost),
        cmocka_unit_test(state_stays_on_its_executor_until_that_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
