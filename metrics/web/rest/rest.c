/* The routes, and the list of applications. */
#include <time.h>

#include "base/compat/spark_version.h"
#include "call.h"

/* `now_unix_ms`: up to which one that has not ended has run. */
static void put_application(struct sc_buf *out, const struct sc_app_summary *app, int64_t now_unix_ms) {
    int64_t end = app->is_completed ? app->end_unix_ms : now_unix_ms;
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "id", app->id);
    sc_json_string(out, "name", app->name);
    sc_json_open(out, "attempts", '[');
    sc_json_open(out, NULL, '{');
    sc_rest_date(out, "startTime", app->start_unix_ms);
    sc_rest_date(out, "endTime", app->is_completed ? end : -1);
    sc_rest_date(out, "lastUpdated", app->updated_unix_ms);
    sc_json_uint(out, "duration", end > app->start_unix_ms ? (uint64_t)end - (uint64_t)app->start_unix_ms : 0);
    sc_json_string(out, "sparkUser", app->user);
    sc_json_bool(out, "completed", app->is_completed);
    sc_json_string(out, "appSparkVersion", app->version);
    sc_json_int(out, "startTimeEpoch", app->start_unix_ms);
    sc_json_int(out, "endTimeEpoch", app->is_completed ? end : -1);
    sc_json_int(out, "lastUpdatedEpoch", app->updated_unix_ms);
    sc_json_close(out, '}');
    sc_json_close(out, ']');
    sc_json_close(out, '}');
}

void sc_rest_put_application(struct sc_buf *out, const struct sc_app_summary *app) {
    put_application(out, app, app->updated_unix_ms);
}

/* 2026-01-31, or 2026-01-31T12:00:00.000 followed by GMT, UTC, Z or an offset. */
static bool parse_date(const char *text, int64_t *ret_unix_ms) {
    struct tm date = {0}, zone = {0};
    uint64_t ms = 0;
    const char *rest = strptime(text, "%Y-%m-%d", &date);
    if (rest && *rest) {
        rest = strptime(rest, "T%H:%M:%S.", &date);
        if (!rest || !sc_http_number((struct sc_str){rest, strnlen(rest, 3)}, &ms) || strlen(rest) < 4)
            return false;
        rest += 3;
        rest += !strncmp(rest, "GMT", 3) || !strncmp(rest, "UTC", 3) ? 3 : 0;
        rest = *rest ? strptime(rest, "%z", &zone) : rest;
    }
    *ret_unix_ms = ((int64_t)timegm(&date) - zone.tm_gmtoff) * 1000 + (int64_t)ms;
    return rest && !*rest;
}

static bool read_date(struct sc_rest_call *call, const char *name, int64_t *value) {
    const char *text = sc_http_query(call->request, name);
    if (!text || parse_date(text, value))
        return true;
    sc_rest_refuse(call, 400, SC_F("The parameter %s must be like 2026-01-31 or 2026-01-31T12:00:00.000GMT.", name));
    return false;
}

static void list_applications(struct sc_rest_call *call, const struct sc_app_summary *apps, size_t n_apps) {
    static const char *const states[] = {"running", "completed"};
    int64_t min_start = INT64_MIN, max_start = INT64_MAX, min_end = INT64_MIN, max_end = INT64_MAX;
    uint64_t limit = UINT64_MAX;
    unsigned wanted;
    if (!sc_rest_choices(call, "status", states, SC_COUNTOF(states), &wanted) ||
        !sc_rest_count(call, "limit", &limit) || !read_date(call, "minDate", &min_start) ||
        !read_date(call, "maxDate", &max_start) || !read_date(call, "minEndDate", &min_end) ||
        !read_date(call, "maxEndDate", &max_end))
        return;
    sc_json_open(call->out, NULL, '[');
    for (size_t i = 0; i < n_apps && limit; i++) {
        const struct sc_app_summary *app = &apps[i];
        bool ends_in_range = app->is_completed ? app->end_unix_ms >= min_end && app->end_unix_ms <= max_end
                                               : max_end > app->updated_unix_ms;
        if (!(wanted >> app->is_completed & 1) || app->start_unix_ms < min_start || app->start_unix_ms > max_start ||
            !ends_in_range)
            continue;
        sc_rest_put_application(call->out, app);
        limit--;
    }
    sc_json_close(call->out, ']');
}

struct sc_error *sc_rest_answer_applications(const struct sc_app_summary *apps, size_t n_apps,
                                             const struct sc_http_request *request, struct sc_http_response *ret) {
    struct sc_rest_call call = sc_rest_begin(request, ret);
    list_applications(&call, apps, n_apps);
    return sc_rest_end(&call);
}

struct sc_error *sc_rest_answer_version(void *arg, const struct sc_http_request *request,
                                        struct sc_http_response *ret) {
    struct sc_rest_call call = sc_rest_begin(request, ret);
    (void)arg;
    sc_json_open(call.out, NULL, '{');
    sc_json_string(call.out, "spark", SC_SPARK_VERSION);
    sc_json_string(call.out, "sparkc", SC_VERSION);
    sc_json_close(call.out, '}');
    return sc_rest_end(&call);
}

static void answer_application(struct sc_rest_call *call) {
    struct sc_app_summary app;
    sc_status_summary(call->status, &app);
    put_application(call->out, &app, sc_status_unix_ms(call->status, call->now));
}

static const struct {
    const char *pattern; /* # is a number */
    void (*answer)(struct sc_rest_call *call);
} resources[] = {
    {"", answer_application},
    {"/jobs", sc_rest_jobs},
    {"/jobs/#", sc_rest_job},
    {"/stages", sc_rest_stages},
    {"/stages/#", sc_rest_stage},
    {"/stages/#/#", sc_rest_attempt},
    {"/stages/#/#/taskList", sc_rest_task_list},
    {"/stages/#/#/taskSummary", sc_rest_task_summary},
    {"/executors", sc_rest_executors},
    {"/allexecutors", sc_rest_all_executors},
    {"/sql", sc_rest_executions},
    {"/sql/#", sc_rest_execution},
    {"/storage/rdd", sc_rest_datasets},
    {"/storage/rdd/#", sc_rest_dataset},
    {"/environment", sc_rest_environment},
};

static bool matches(const char *pattern, const char *path, uint64_t *ids) {
    for (; *pattern; pattern++) {
        size_t n = *pattern == '#' ? strcspn(path, "/") : 1;
        if (*pattern == '#' ? !sc_http_number((struct sc_str){path, n}, ids++) : *pattern != *path)
            return false;
        path += n;
    }
    return !*path || !strcmp(path, "/");
}

struct sc_error *sc_rest_answer(const struct sc_status *status, sc_ms now, const char *path,
                                const struct sc_http_request *request, struct sc_http_response *ret) {
    struct sc_rest_call call = sc_rest_begin(request, ret);
    size_t i = 0;
    call.status = status;
    call.now = now;
    while (i < SC_COUNTOF(resources) && !matches(resources[i].pattern, path, call.ids))
        i++;
    if (i < SC_COUNTOF(resources))
        resources[i].answer(&call);
    else
        sc_rest_refuse(&call, 404, "unknown resource");
    return sc_rest_end(&call);
}
