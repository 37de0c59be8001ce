/* The values and parameters of the REST API. tests/external/check_rest.py compares its shape with Spark's. */
#include "../../../../support/app_events.h"
#include "metrics/web/rest/rest.h"

#include <jansson.h>
#include <setjmp.h>
#include <cmocka.h>

static json_t *parse(struct sc_http_response response) {
    json_t *answer = response.status == 200 ? json_loads((const char *)response.body.p, JSON_REJECT_DUPLICATES, NULL)
                                            : json_integer(response.status);
    sc_buf_free(&response.body);
    assert_non_null(answer);
    return answer;
}

/* Takes `answer`. `member`: of the object, or of each element of the array; NULL: all of it. An error is its status. */
static void assert_json(json_t *answer, const char *member, const char *expected) {
    json_t *picked = !member                 ? json_incref(answer)
                     : json_is_array(answer) ? json_array()
                                             : json_incref(json_object_get(answer, member));
    for (size_t i = 0; member && i < json_array_size(answer); i++)
        json_array_append(picked, json_object_get(json_array_get(answer, i), member));
    char *text = json_dumps(picked, JSON_COMPACT | JSON_ENCODE_ANY);
    assert_non_null(text);
    assert_string_equal(text, expected);
    free(text);
    json_decref(picked);
    json_decref(answer);
}

static void expect(const struct sc_status *s, const char *target, const char *member, const char *expected) {
    assert_json(parse(app_events_rest(s, target)), member, expected);
}

static struct sc_status *two_jobs(void) {
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_begin_job(s, 0, 100);
    app_events_run_tasks(s, 0, 100);
    app_events_end_job(s, 0);
    app_events_begin_job(s, 1, 2);
    EMIT(s, TASK_START, .at = 1100, .job = 1, .stage = 1);
    return s;
}

static void jobs_and_stages(void **state) {
    (void)state;
    struct sc_status *s = two_jobs();
    expect(s, "/jobs", "status", "[\"RUNNING\",\"SUCCEEDED\"]");
    expect(s, "/jobs/?status=succeeded&status=FAILED", "jobId", "[0]");
    expect(s, "/jobs/0", "completionTime", "\"2026-01-31T12:00:00.100GMT\"");
    expect(s, "/jobs/1", "numActiveTasks", "1");
    expect(s, "/stages?status=active", "stageId", "[1]");
    expect(s, "/stages", "tasks", "[]");
    expect(s, "/stages/0", "shuffleWriteBytes", "[1000]");
    expect(s, "/stages/0/0", "executorRunTime", "5050");
    expect(s, "/stages/0/0?taskStatus=running", "tasks", "{}");
    expect(s, "/executors", "completedTasks", "[50,50]");
    EMIT(s, EXECUTOR_REMOVED, .at = 1200, .executor = 0, .text = "lost");
    expect(s, "/executors", "id", "[\"1\"]");
    expect(s, "/allexecutors", "isActive", "[false,true]");
    sc_status_free(s);
}

static void tasks(void **state) {
    (void)state;
    struct sc_status *s = two_jobs();
    expect(s, "/stages/0/0/taskList?offset=97", "taskId", "[97,98,99]");
    expect(s, "/stages/0/0/taskList?sortBy=-runtime&length=2", "duration", "[100,99]");
    expect(s, "/stages/0/0/taskList?sortBy=runtime&length=2", "host", "[\"node-0\",\"node-1\"]");
    expect(s, "/stages/0/0/taskList?offset=18446744073709551615", NULL, "[]");
    expect(s, "/stages/1/0/taskList?status=running", "status", "[\"RUNNING\"]");
    expect(s, "/stages/0/0/taskSummary", "duration", "[6.0,26.0,51.0,76.0,96.0]");
    expect(s, "/stages/0/0/taskSummary?quantiles=0,1", "peakExecutionMemory", "[0.0,99.0]");
    sc_status_free(s);
}

static void mistakes(void **state) {
    (void)state;
    static const char *const missing[] = {"/jobs/2",
                                          "/jobs/x",
                                          "/jobs/0/x",
                                          "/jobsx",
                                          "/jobs?status=x",
                                          "/stages/2",
                                          "/stages/0/1",
                                          "/stages/0/4294967296",
                                          "/stages/1/0/taskSummary",
                                          "/stages/0/0/taskList?length=-1",
                                          "/sql/0",
                                          "/storage/rdd/0"};
    static const char *const quantiles[] = {"", "x", "nan", "-1", "1.5", "0.5,", "0.5;1"};
    struct sc_status *s = two_jobs();
    for (size_t i = 0; i < SC_COUNTOF(missing); i++)
        expect(s, missing[i], NULL, "404");
    for (size_t i = 0; i < SC_COUNTOF(quantiles); i++)
        expect(s, SC_F("/stages/0/0/taskSummary?quantiles=%s", quantiles[i]), NULL, "400");
    sc_status_free(s);
}

static void expect_applications(const char *name, const char *value, const char *expected) {
    static const struct sc_app_summary apps[] = {
        {"b", .start_unix_ms = 1769860800000, .updated_unix_ms = 1769860900000},
        {"a", .start_unix_ms = 1769760000000, .end_unix_ms = 1769760001000, .is_completed = true},
    };
    const struct sc_http_request request = {.arguments = &(struct sc_http_argument){name, value}, .n_arguments = 1};
    struct sc_http_response response = {.status = 200};
    assert_null(sc_rest_answer_applications(apps, SC_COUNTOF(apps), &request, &response));
    sc_put_u8(&response.body, 0);
    assert_json(parse(response), *expected == '[' ? "id" : NULL, expected);
}

static void applications(void **state) {
    (void)state;
    expect_applications("status", "completed", "[\"a\"]");
    expect_applications("limit", "1", "[\"b\"]");
    expect_applications("minDate", "2026-01-31", "[\"b\"]");
    expect_applications("minDate", "2026-01-31T12:00:00.001GMT", "[]");
    expect_applications("minDate", "2026-01-31T13:00:00.000+0100", "[\"b\"]");
    expect_applications("maxEndDate", "2026-01-31", "[\"a\"]");
    expect_applications("maxDate", "2026-01-31T12", "400");
    expect_applications("maxDate", "", "400");
}

static void queries_and_datasets(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_everything(s, "\"\n\xff");
    expect(s, "/sql/7", "description", "\"\\\"\\n\xef\xbf\xbd\"");
    expect(s, "/sql/7", "runningJobIds", "[7]");
    expect(s, "/sql/7", "edges", "[{\"fromId\":1,\"toId\":0},{\"fromId\":2,\"toId\":0},{\"fromId\":3,\"toId\":0}]");
    expect(s, "/sql?details=false", "nodes", "[[]]");
    expect(s, "/sql?offset=1", NULL, "[]");
    expect(s, "/storage/rdd", "memoryUsed", "[3]");
    expect(s, "/executors", "memoryUsed", "[0,0,3]");
    EMIT(s, DATASET_REMOVED, .dataset = &(struct sc_dataset_info){.id = 7});
    expect(s, "/executors", "memoryUsed", "[0,0,0]");
    sc_status_free(s);
}

static void any_events_give_json(void **state) {
    (void)state;
    static const char *const targets[] = {"",
                                          "/jobs",
                                          "/stages?withSummaries=true",
                                          "/stages/1/0/taskList",
                                          "/allexecutors",
                                          "/sql",
                                          "/storage/rdd",
                                          "/environment"};
    uint64_t seed = 1;
    struct sc_status *s = app_events_start((struct sc_status_limits){8, 8, 50, 2, 8});
    for (int round = 0; round < 50; round++) {
        for (int i = 0; i < 100; i++)
            app_events_random(s, &seed);
        for (size_t i = 0; i < SC_COUNTOF(targets); i++)
            json_decref(parse(app_events_rest(s, targets[i])));
    }
    sc_status_free(s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(jobs_and_stages),
        cmocka_unit_test(tasks),
        cmocka_unit_test(mistakes),
        cmocka_unit_test(applications),
        cmocka_unit_test(queries_and_datasets),
        cmocka_unit_test(any_events_give_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
