/* The store follows events in any order, keeps its totals when it evicts, and stays within its limits. */
#include "../../../support/app_events.h"
#include "metrics/status/rows.h"

#include <setjmp.h>
#include <cmocka.h>

static const struct sc_status_job *job(const struct sc_status *s, uint32_t id) {
    const struct sc_status_job *found = sc_collection_find(&s->jobs, id);
    assert_non_null(found);
    return found;
}

static const struct sc_status_attempt *latest(const struct sc_status *s, uint32_t id) {
    const struct sc_status_stage *stage = sc_collection_find(&s->stages, id);
    assert_non_null(stage);
    return stage->latest;
}

static uint64_t sample(struct sc_status *s, enum sc_metric metric, size_t position) {
    struct sc_snapshot snapshot = {0};
    sc_status_collect(s, &snapshot);
    const struct sc_sample *found = snapshot.of[metric].first;
    while (position--)
        found = found->next;
    uint64_t value = (uint64_t)found->value;
    sc_snapshot_free(&snapshot);
    return value;
}

static void events_without_details_are_counted(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    struct sc_error *why = SC_ERR(JOB_ABORTED, {"reason", "of reasons"});
    EMIT(s, JOB_START, .at = 1000, .job = 1, .count = 1);
    EMIT(s, STAGE_SUBMITTED, .at = 1000, .job = 1, .stage = 5, .count = 3);
    for (uint32_t task = 0; task < 3; task++)
        EMIT(s, TASK_START, .at = 1000, .job = 1, .stage = 5, .task = task, .executor = 1);
    EMIT(s, TASK_END, .at = 1100, .job = 1, .stage = 5, .task = 0, .executor = 1, .ms = 100, .bytes = 500);
    assert_int_equal(job(s, 1)->n_done, 1);
    assert_int_equal(job(s, 1)->n_tasks, 3);
    assert_int_equal(sample(s, SC_M_DRIVER_TASKS_RUNNING, 0), 2);
    assert_int_equal(sample(s, SC_M_DRIVER_JOBS_ACTIVE, 0), 1);
    assert_int_equal(sample(s, SC_M_DRIVER_SHUFFLE_WRITTEN, 0), 500);
    EMIT(s, TASK_END, .at = 1200, .job = 1, .stage = 5, .task = 1, .executor = 1, .ms = 200, .error = why);
    EMIT(s, JOB_END, .at = 1200, .job = 1, .ms = 200, .error = why);
    assert_int_equal(latest(s, 5)->run.state, SC_RUN_FAILED);
    assert_non_null(strstr(latest(s, 5)->run.error, "of reasons"));
    assert_int_equal(latest(s, 5)->totals.killed, 1);
    assert_int_equal(sample(s, SC_M_DRIVER_TASKS_RUNNING, 0), 0);
    assert_int_equal(sample(s, SC_M_DRIVER_TASKS, 1), 1);
    assert_int_equal(sample(s, SC_M_DRIVER_JOBS, 1), 1);
    EMIT(s, EXECUTOR_REMOVED, .at = 1300, .executor = 1);
    assert_int_equal(sample(s, SC_M_DRIVER_EXECUTORS, 0), 1);
    assert_int_equal(sample(s, SC_M_DRIVER_SLOTS, 0), 4);
    sc_error_free(why);
    sc_status_free(s);
}

static void report(struct sc_status *s, enum sc_event_type type, uint32_t attempt, uint64_t rows,
                   const struct sc_error *why) {
    const struct sc_task_metrics metrics = {.v = {[SC_TM_INPUT_ROWS] = rows}};
    const struct sc_task_info task = {.id = attempt, .metrics = &metrics};
    const struct sc_progress_info progress = {{0.5, 10}};
    sc_status_event(s, &(struct sc_event){type, 1000, .attempt = attempt, .ms = (sc_ms)rows, .error = why,
                                          .task_info = &task, .progress = &progress});
}

static void each_report_of_an_attempt_replaces_the_previous_one(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    struct sc_error *why = SC_ERR(JOB_ABORTED, {"reason", "of reasons"});
    const struct {
        enum sc_event_type type;
        uint32_t attempt;
        uint64_t rows, total;
    } steps[] = {
        {SC_EV_TASK_START, 0, 0, 0},      {SC_EV_TASK_PROGRESS, 0, 10, 10}, {SC_EV_TASK_PROGRESS, 0, 30, 30},
        {SC_EV_TASK_END, 0, 40, 40},      {SC_EV_TASK_PROGRESS, 0, 99, 40}, {SC_EV_TASK_START, 1, 0, 40},
        {SC_EV_TASK_PROGRESS, 1, 50, 90}, {SC_EV_TASK_END, 1, 100, 140},
    };
    app_events_begin_job(s, 0, 1);
    for (size_t i = 0; i < SC_COUNTOF(steps); i++) {
        report(s, steps[i].type, steps[i].attempt, steps[i].rows, steps[i].attempt ? NULL : why);
        const struct sc_task_totals *totals = &latest(s, 0)->totals;
        assert_int_equal(totals->metrics.v[SC_TM_INPUT_ROWS], steps[i].total);
        assert_int_equal(totals->time_ms, steps[i].total);
        assert_memory_equal(&job(s, 0)->totals, totals, sizeof *totals);
        assert_memory_equal(&s->totals, totals, sizeof *totals);
    }
    sc_error_free(why);
    sc_status_free(s);
}

static void totals_survive_the_eviction_of_tasks(void **state) {
    (void)state;
    const uint64_t n = 100000;
    struct sc_status *s = app_events_start((struct sc_status_limits){10, 10, 1000, 10, 10});
    app_events_begin_job(s, 0, n);
    app_events_run_tasks(s, 0, n);
    app_events_end_job(s, 0);
    const struct sc_status_attempt *attempt = latest(s, 0);
    assert_int_equal(sc_collection_size(&s->tasks), 1000);
    assert_int_equal(attempt->finished_tasks.n, 1000);
    assert_int_equal(attempt->totals.succeeded, n);
    assert_int_equal(attempt->totals.time_ms, n * (n + 1) / 2);
    assert_int_equal(attempt->totals.metrics.v[SC_TM_SHUFFLE_READ_ROWS], n * (n - 1) / 2);
    assert_int_equal(attempt->totals.metrics.v[SC_TM_PEAK_MEMORY], n - 1);
    assert_memory_equal(&job(s, 0)->totals, &attempt->totals, sizeof attempt->totals);
    assert_int_equal(sc_status_find_share(s, attempt, 1)->totals.succeeded, n / 2);
    sc_status_free(s);
}

static void the_oldest_finished_go_and_running_ones_stay(void **state) {
    (void)state;
    struct sc_status *s = app_events_start((struct sc_status_limits){5, 3, 100, 0, 0});
    app_events_begin_job(s, 0, 1);
    for (uint32_t id = 1; id <= 1000; id++) {
        app_events_begin_job(s, id, 2);
        app_events_run_tasks(s, id, 2);
        app_events_end_job(s, id);
    }
    assert_int_equal(sc_collection_size(&s->jobs), 6);
    assert_int_equal(job(s, 0)->run.state, SC_RUN_RUNNING);
    assert_null(sc_collection_find(&s->jobs, 995));
    assert_null(sc_collection_find(&s->stages, 996));
    assert_int_equal(job(s, 996)->n_done, 2); /* although its stage is gone */
    assert_int_equal(sc_collection_size(&s->tasks), 6);
    assert_int_equal(sc_collection_size(&s->shares), 6);
    assert_int_equal(sample(s, SC_M_DRIVER_JOBS, 0), 1000);
    EMIT(s, TASK_END, .at = 2000, .job = 1, .stage = 1, .task = 9);
    assert_null(sc_collection_find(&s->stages, 1));
    sc_status_free(s);
}

static void start_with_stages(struct sc_status *s, uint32_t id, uint32_t parent, uint32_t last) {
    const struct sc_stage_info stages[] = {{.stage = parent, .n_tasks = 2}, {.stage = last, .n_tasks = 1}};
    EMIT(s, JOB_START, .at = 1000, .job = id, .job_info = &(struct sc_job_info){.stages = stages, .n_stages = 2});
}

static void jobs_share_and_skip_stages(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    struct sc_error *why = SC_ERR(CANCELLED, {"reason", "asked"});
    start_with_stages(s, 0, 0, 1);
    EMIT(s, STAGE_SUBMITTED, .at = 1000, .job = 0, .stage = 0, .count = 2);
    start_with_stages(s, 1, 0, 2);
    EMIT(s, JOB_END, .at = 1001, .job = 0, .error = why);
    assert_int_equal(job(s, 0)->run.state, SC_RUN_KILLED);
    assert_int_equal(latest(s, 0)->run.state, SC_RUN_RUNNING); /* for job 1 */
    assert_int_equal(latest(s, 1)->run.state, SC_RUN_SKIPPED);
    app_events_run_tasks(s, 0, 2);
    EMIT(s, STAGE_COMPLETED, .at = 1010, .stage = 0);
    assert_int_equal(job(s, 1)->totals.succeeded, 2);
    assert_int_equal(job(s, 0)->totals.succeeded, 0);

    start_with_stages(s, 2, 0, 3);
    EMIT(s, STAGE_SUBMITTED, .at = 1020, .job = 2, .stage = 3, .count = 1);
    EMIT(s, STAGE_COMPLETED, .at = 1030, .job = 2, .stage = 3);
    EMIT(s, JOB_END, .at = 1030, .job = 2);
    assert_int_equal(job(s, 2)->stages_by_state[SC_RUN_SKIPPED], 1);
    assert_int_equal(job(s, 2)->n_skipped_tasks, 2);
    assert_int_equal(latest(s, 0)->run.state, SC_RUN_SUCCEEDED);
    sc_error_free(why);
    sc_status_free(s);
}

/* In Spark the end of a task can arrive after that of its stage and job. */
static void a_late_task_corrects_the_totals(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_begin_job(s, 0, 1);
    EMIT(s, TASK_START, .at = 1000);
    app_events_end_job(s, 0);
    assert_int_equal(job(s, 0)->totals.killed, 1);
    EMIT(s, TASK_END, .at = 1500, .ms = 500);
    const struct sc_task_totals *totals[] = {&s->totals, &job(s, 0)->totals, &latest(s, 0)->totals};
    for (size_t i = 0; i < SC_COUNTOF(totals); i++) {
        assert_int_equal(totals[i]->active + totals[i]->killed, 0);
        assert_int_equal(totals[i]->succeeded, 1);
        assert_int_equal(totals[i]->time_ms, 500);
    }
    sc_status_free(s);
}

static void a_retry_is_an_attempt_of_its_own(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_begin_job(s, 0, 4);
    app_events_run_tasks(s, 0, 4);
    EMIT(s, STAGE_COMPLETED, .at = 1010);
    EMIT(s, STAGE_SUBMITTED, .at = 1020, .attempt = 1, .count = 2);
    assert_int_equal(latest(s, 0)->id, 1);
    assert_int_equal(latest(s, 0)->n_tasks, 2);
    assert_int_equal(latest(s, 0)->previous->totals.succeeded, 4);
    assert_int_equal(job(s, 0)->stages_by_state[SC_RUN_RUNNING], 1);
    assert_int_equal(job(s, 0)->stages_by_state[SC_RUN_SUCCEEDED], 0);
    sc_status_free(s);
}

static void a_task_of_an_abandoned_attempt_does_not_count_for_the_next(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    const struct sc_task_info first = {.id = 0}, second = {.id = 1, .stage_attempt = 1};
    app_events_begin_job(s, 0, 1);
    EMIT(s, TASK_START, .at = 1000, .task_info = &first);
    EMIT(s, STAGE_SUBMITTED, .at = 1010, .attempt = 1, .count = 1);
    EMIT(s, TASK_START, .at = 1010, .task_info = &second);
    EMIT(s, TASK_END, .at = 1020, .ms = 20, .task_info = &first);
    assert_int_equal(latest(s, 0)->previous->run.state, SC_RUN_FAILED);
    assert_int_equal(latest(s, 0)->totals.active, 1);
    assert_int_equal(job(s, 0)->n_done, 0);
    EMIT(s, JOB_END, .at = 1030); /* the stage's end was dropped */
    assert_int_equal(job(s, 0)->stages_by_state[SC_RUN_RUNNING], 0);
    assert_int_equal(s->stages.active.n + s->totals.active, 0);
    sc_status_free(s);
}

static void the_end_of_the_application_ends_everything(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    struct sc_app_summary app;
    app_events_begin_job(s, 0, 1);
    EMIT(s, SQL_START, .at = 1000, .execution = 1);
    EMIT(s, TASK_START, .at = 1200);
    sc_status_summary(s, &app);
    assert_false(app.is_completed);
    assert_int_equal(app.updated_unix_ms, 1769860800200);
    EMIT(s, APP_END, .at = 3000);
    sc_status_summary(s, &app);
    assert_true(app.is_completed);
    assert_string_equal(app.id, "app-1");
    assert_int_equal(app.end_unix_ms - app.start_unix_ms, 2000);
    assert_int_equal(job(s, 0)->run.state, SC_RUN_UNKNOWN);
    assert_int_equal(s->stages.active.n + s->tasks.active.n + s->executions.active.n, 0);
    sc_status_free(s);
}

static void text_is_bounded(void **state) {
    (void)state;
    static char text[200001];
    for (size_t i = 0; i + 3 < sizeof text; i += 3)
        memcpy(text + i, "€", 4);
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    for (uint64_t id = 1; id <= 600; id++)
        EMIT(s, SQL_START, .execution = id, .text = text, .plan = &(struct sc_plan_info){.text = text});
    assert_in_range(s->executions.bytes, 31 << 20, 32 << 20);
    const struct sc_status_execution *newest = sc_collection_find(&s->executions, 599);
    assert_true(sc_str_ends(sc_str_c(newest->description), SC_STR("€…")));
    sc_status_free(s);
}

static void check_invariants(const struct sc_status *s) {
    size_t n_tasks = 0, n_shares = 0;
    struct sc_status_rows attempts = sc_status_list_attempts(s);
    for (size_t i = 0; i < attempts.n; i++) {
        const struct sc_status_attempt *attempt = attempts.items[i].record;
        assert_true(attempt->n_done <= attempt->n_tasks);
        assert_int_equal(attempt->totals.active, attempt->running_tasks.n);
        n_tasks += attempt->running_tasks.n + attempt->finished_tasks.n;
        n_shares += attempt->shares.n;
    }
    sc_status_rows_free(&attempts);
    assert_int_equal(n_tasks, sc_collection_size(&s->tasks));
    assert_int_equal(n_shares, sc_collection_size(&s->shares));
    assert_int_equal(s->totals.active, s->tasks.active.n);
    assert_true(s->jobs.finished.n <= s->jobs.max_finished && s->tasks.finished.n <= s->tasks.max_finished);
    for (const struct sc_status_job *j = sc_collection_first(&s->jobs); j; j = sc_collection_next(&s->jobs, j))
        assert_true(j->n_done <= j->n_tasks && j->n_skipped_tasks <= j->n_tasks);
}

static void any_events_in_any_order_keep_it_consistent(void **state) {
    (void)state;
    uint64_t seed = 1;
    for (uint32_t limit = 0; limit < 20; limit++) {
        struct sc_status *s = app_events_start((struct sc_status_limits){limit, limit, limit, limit, limit});
        for (int i = 0; i < 2000; i++) {
            app_events_random(s, &seed);
            check_invariants(s);
        }
        sc_status_free(s);
    }
}

static void rows_sort_stably(void **state) {
    (void)state;
    static char records[1000];
    struct sc_status_rows rows = {0};
    for (size_t i = 0; i < sizeof records; i++)
        sc_status_rows_add(&rows, i * 7919 % 97 * 0x0123456789abcdef, &records[i]);
    sc_status_rows_sort(&rows);
    for (const struct sc_status_row *row = rows.items + 1; row < rows.items + rows.n; row++)
        assert_true(row[-1].key < row->key || (row[-1].key == row->key && row[-1].record < row->record));
    sc_status_rows_free(&rows);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_without_details_are_counted),
        cmocka_unit_test(each_report_of_an_attempt_replaces_the_previous_one),
        cmocka_unit_test(totals_survive_the_eviction_of_tasks),
        cmocka_unit_test(the_oldest_finished_go_and_running_ones_stay),
        cmocka_unit_test(jobs_share_and_skip_stages),
        cmocka_unit_test(a_late_task_corrects_the_totals),
        cmocka_unit_test(a_retry_is_an_attempt_of_its_own),
        cmocka_unit_test(a_task_of_an_abandoned_attempt_does_not_count_for_the_next),
        cmocka_unit_test(the_end_of_the_application_ends_everything),
        cmocka_unit_test(text_is_bounded),
        cmocka_unit_test(any_events_in_any_order_keep_it_consistent),
        cmocka_unit_test(rows_sort_stably),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
