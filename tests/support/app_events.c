#include "app_events.h"

#include "base/map.h"
#include "metrics/web/rest/rest.h"
#include "metrics/web/ui/app.h"

static void must(struct sc_error *e) {
    if (e)
        abort();
}

struct sc_status *app_events_start(struct sc_status_limits limits) {
    struct sc_status *status;
    must(sc_status_new(&limits, &status));
    EMIT(status, APP_START, .at = 1000, .text = "test",
         .app = &(struct sc_app_info){"app-1", "ann", "1.0", 1769860800000});
    EMIT(status, EXECUTOR_ADDED, .at = 1000, .executor = 0, .count = 4, .text = "node-0");
    EMIT(status, EXECUTOR_ADDED, .at = 1000, .executor = 1, .count = 4, .text = "node-1");
    return status;
}

void app_events_begin_job(struct sc_status *status, uint32_t id, uint32_t n_tasks) {
    const struct sc_stage_info stage = {.stage = id, .name = "Scan"};
    EMIT(status, JOB_START, .at = 1000, .job = id, .text = "SELECT 1",
         .job_info = &(struct sc_job_info){.stages = &stage, .n_stages = 1});
    EMIT(status, STAGE_SUBMITTED, .at = 1000, .job = id, .stage = id, .count = n_tasks, .stage_info = &stage);
}

void app_events_run_tasks(struct sc_status *status, uint32_t id, uint32_t n_tasks) {
    for (uint32_t i = 0; i < n_tasks; i++) {
        const struct sc_task_metrics metrics = {.v = {[SC_TM_CPU_TIME] = 1000000 * (uint64_t)i,
                                                      [SC_TM_SHUFFLE_READ_ROWS] = i,
                                                      [SC_TM_SHUFFLE_WRITE_BYTES] = 10,
                                                      [SC_TM_PEAK_MEMORY] = i}};
        struct sc_task_info info = {.id = i, .partition = i, .slots = 1};
        struct sc_event event = {SC_EV_TASK_START, 1000, id, id, i, .executor = i % 2, .task_info = &info};
        sc_status_event(status, &event);
        info.metrics = &metrics;
        event.type = SC_EV_TASK_END;
        event.ms = i + 1;
        event.at += event.ms;
        sc_status_event(status, &event);
    }
}

void app_events_end_job(struct sc_status *status, uint32_t id) {
    sc_ms at = sc_status_last_event(status);
    EMIT(status, STAGE_COMPLETED, .at = at, .job = id, .stage = id);
    EMIT(status, JOB_END, .at = at, .job = id);
}

struct details {
    const char *texts[2];
    uint32_t parents[2];
    struct sc_property property;
    struct sc_task_metrics metrics;
    struct sc_plan_node nodes[4];
    struct sc_dataset_block block;
    struct sc_stage_info stages[2];
    struct sc_app_info app;
    struct sc_environment_info environment;
    struct sc_executor_info executor;
    struct sc_job_info job;
    struct sc_task_info task;
    struct sc_plan_info plan;
    struct sc_dataset_info dataset;
    struct sc_streaming_info stream;
    struct sc_session_info session;
    struct sc_stage_estimate stage_estimate;
    struct sc_progress_info progress;
};

/* Fills the details of every type from the event's ids, text and count. */
static void describe(struct sc_event *e, struct details *d) {
    const char *text = e->text, *some_text = text ? text : "";
    uint64_t n = e->count;
    *d = (struct details){.texts = {text, text}, .parents = {e->task, e->job}, .property = {some_text, some_text}};
    for (size_t i = 0; i < SC_TM_COUNT; i++)
        d->metrics.v[i] = n;
    for (uint32_t i = 0; i < SC_COUNTOF(d->nodes); i++)
        d->nodes[i] = (struct sc_plan_node){text, text, i ? e->attempt : (uint32_t)n, e->stage, true, n, n, n, n};
    d->block = (struct sc_dataset_block){e->executor, (uint32_t)n, n, n};
    d->stages[0] = (struct sc_stage_info){e->stage, (uint32_t)n, text, d->parents, 2, d->texts, 2, (uint32_t)n};
    d->stages[1] = (struct sc_stage_info){.stage = e->task, .parents = &e->stage, .n_parents = 1};
    d->app = (struct sc_app_info){text, text, text, (int64_t)n};
    d->environment = (struct sc_environment_info){&d->property, &d->property, 1, 1};
    d->executor = (struct sc_executor_info){n, text, text};
    d->job = (struct sc_job_info){text, text, d->texts, 2, d->stages, 2};
    d->task = (struct sc_task_info){e->task, e->attempt, e->task, (uint32_t)n, text, n == 1, n == 2, &d->metrics};
    d->plan = (struct sc_plan_info){text, d->nodes, SC_COUNTOF(d->nodes)};
    d->dataset = (struct sc_dataset_info){e->job, text, text, (uint32_t)n, &d->block, 1};
    d->stream = (struct sc_streaming_info){text, text, text, text, n, n, n, n, (double)n / (double)e->task, -1};
    d->session = (struct sc_session_info){text, text};
    d->stage_estimate = (struct sc_stage_estimate){e->stage, e->attempt, {(double)n / (double)e->task, (int64_t)n}};
    d->progress = (struct sc_progress_info){d->stage_estimate.estimate, n, n, &d->stage_estimate, 1};
    e->progress = &d->progress;
    e->session = text;
    e->app = &d->app;
    e->environment = &d->environment;
    e->executor_info = &d->executor;
    e->job_info = &d->job;
    e->stage_info = d->stages;
    e->task_info = &d->task;
    e->plan = &d->plan;
    e->dataset = &d->dataset;
    e->stream = &d->stream;
    e->session_info = &d->session;
}

void app_events_everything(struct sc_status *status, const char *text) {
    static const enum sc_event_type types[] = {
        SC_EV_APP_START,       SC_EV_ENVIRONMENT,     SC_EV_EXECUTOR_ADDED, SC_EV_SESSION_STARTED, SC_EV_SQL_START,
        SC_EV_JOB_START,       SC_EV_STAGE_SUBMITTED, SC_EV_TASK_START,     SC_EV_TASK_END,        SC_EV_BLOCKS_LOST,
        SC_EV_DATASET_UPDATED, SC_EV_STREAM_STARTED,  SC_EV_STREAM_PROGRESS};
    struct sc_error *error = SC_ERR(JOB_ABORTED, {"reason", text});
    for (size_t i = 0; i < SC_COUNTOF(types); i++) {
        struct sc_event e = {types[i], 1000 + (sc_ms)i, 7, 7, 7, 0, 7, 3, .text = text, .error = error, .execution = 8};
        struct details details;
        describe(&e, &details);
        sc_status_event(status, &e);
    }
    sc_error_free(error);
}

static uint64_t draw(uint64_t *seed, uint64_t n) {
    return sc_mix64(++*seed) % n;
}

static uint64_t draw_number(uint64_t *seed, uint64_t usual) {
    static const uint64_t extremes[] = {UINT32_MAX, INT64_MAX, (uint64_t)INT64_MAX + 1, UINT64_MAX};
    return draw(seed, 50) ? draw(seed, usual) : extremes[draw(seed, SC_COUNTOF(extremes))];
}

void app_events_random(struct sc_status *status, uint64_t *seed) {
    static const char *const texts[] = {NULL, "", "a", "b\nc", "\xff<i>", "http://example.invalid/"};
    struct sc_event e = {0};
    uint32_t *ids[] = {&e.job, &e.stage, &e.task, &e.executor};
    e.type = draw(seed, 2) ? (enum sc_event_type)draw(seed, SC_EV_COUNT + 1) : SC_EV_JOB_START + draw(seed, 6);
    for (size_t i = 0; i < SC_COUNTOF(ids); i++)
        *ids[i] = (uint32_t)draw_number(seed, 12);
    e.attempt = (uint32_t)draw_number(seed, 3);
    e.at = (sc_ms)draw_number(seed, 5000);
    e.ms = (sc_ms)draw_number(seed, 5000);
    e.count = draw_number(seed, 5);
    e.execution = draw_number(seed, 12);
    e.locality = (enum sc_locality)draw(seed, SC_LOCALITY_COUNT + 1);
    e.text = texts[draw(seed, SC_COUNTOF(texts))];
    struct sc_error *error = draw(seed, 4) ? NULL : SC_ERR(JOB_ABORTED, {"reason", e.text});
    struct details details;
    e.error = error;
    if (draw(seed, 4))
        describe(&e, &details);
    sc_status_event(status, &e);
    sc_error_free(error);
}

static struct sc_http_response ask(const struct sc_status *status, const char *target, bool is_rest) {
    char copy[1024], *query = copy;
    struct sc_http_argument arguments[SC_HTTP_ARGUMENTS_MAX];
    struct sc_http_request request = {.method = "GET", .arguments = arguments};
    snprintf(copy, sizeof copy, "%s", target);
    request.path = strsep(&query, "?");
    for (char *value; (value = strsep(&query, "&"));) {
        const char *name = strsep(&value, "=");
        arguments[request.n_arguments++] = (struct sc_http_argument){name, value ? value : ""};
    }
    struct sc_http_response response = {.status = 200};
    const struct sc_ui_app app = {status, "/base", sc_status_last_event(status), .is_live = true, .can_kill = true};
    must(is_rest ? sc_rest_answer(status, app.now, request.path, &request, &response)
                 : sc_ui_answer(&app, request.path, &request, &response));
    sc_put_u8(&response.body, 0);
    return response;
}

struct sc_http_response app_events_page(const struct sc_status *status, const char *target) {
    return ask(status, target, false);
}

struct sc_http_response app_events_rest(const struct sc_status *status, const char *target) {
    return ask(status, target, true);
}
