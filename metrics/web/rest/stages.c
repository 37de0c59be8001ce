/* Stages and their tasks. */
#include "call.h"

enum { ACTIVE, COMPLETE, FAILED, PENDING, SKIPPED };
static const char *const stage_status_names[] = {"ACTIVE", "COMPLETE", "FAILED", "PENDING", "SKIPPED"};
static const unsigned stage_statuses[SC_RUN_STATE_COUNT] = {
    [SC_RUN_PENDING] = PENDING, [SC_RUN_RUNNING] = ACTIVE,  [SC_RUN_SUCCEEDED] = COMPLETE, [SC_RUN_FAILED] = FAILED,
    [SC_RUN_KILLED] = FAILED,   [SC_RUN_SKIPPED] = SKIPPED, [SC_RUN_UNKNOWN] = FAILED,
};

static const char *const task_status_names[] = {"RUNNING", "SUCCESS", "FAILED", "KILLED", "UNKNOWN"};
static const unsigned task_statuses[SC_RUN_STATE_COUNT] = {
    [SC_RUN_SUCCEEDED] = 1, [SC_RUN_FAILED] = 2, [SC_RUN_KILLED] = 3};

struct options {
    bool has_details, has_summaries;
    unsigned task_statuses;
    struct sc_rest_quantiles quantiles;
};

/* ---- tasks ---- */

static void put_task(struct sc_rest_call *call, const char *name, const struct sc_status_task *task) {
    struct sc_buf *out = call->out;
    sc_json_open(out, name, '{');
    sc_json_uint(out, "taskId", task->id);
    sc_json_uint(out, "index", task->index);
    sc_json_uint(out, "attempt", task->attempt);
    sc_json_uint(out, "partitionId", task->partition);
    sc_rest_time(call, "launchTime", task->run.start);
    sc_json_uint(out, "duration", (uint64_t)sc_run_duration(&task->run, call->now));
    sc_json_string(out, "executorId", SC_EXECUTOR_TEXT(task->executor));
    sc_json_string(out, "host", sc_status_task_host(call->status, task));
    sc_json_string(out, "status", task_status_names[task_statuses[task->run.state]]);
    sc_json_string(out, "taskLocality", sc_locality_name(task->locality));
    sc_json_bool(out, "speculative", task->is_speculative);
    sc_json_literal(out, "accumulatorUpdates", "[]");
    sc_json_optional(out, "errorMessage", task->run.error);
    if (task->entry.is_finished || task->progress.is_known)
        sc_rest_put_task_metrics(out, task);
    if (task->progress.is_known && task->run.state != SC_RUN_SUCCEEDED) {
        sc_rest_open_progress(out, sc_status_task_estimate(task));
        sc_json_uint(out, "splitsDone", task->splits_done);
        sc_json_uint(out, "splits", task->splits);
        sc_json_close(out, '}');
    }
    sc_rest_put_logs(out, sc_collection_find(&call->status->executors, task->executor));
    sc_json_uint(out, "schedulerDelay", 0);
    sc_json_uint(out, "gettingResultTime", 0);
    sc_json_close(out, '}');
}

static struct sc_status_rows list_tasks(const struct sc_status_attempt *attempt, unsigned wanted) {
    struct sc_status_rows tasks = sc_status_list_tasks(attempt);
    size_t n = 0;
    for (size_t i = 0; i < tasks.n; i++) {
        const struct sc_status_task *task = tasks.items[i].record;
        if (wanted >> task_statuses[task->run.state] & 1)
            tasks.items[n++] = tasks.items[i];
    }
    tasks.n = n;
    return tasks;
}

/* ---- stages ---- */

static void put_details(struct sc_rest_call *call, const struct sc_status_attempt *attempt, unsigned wanted) {
    struct sc_buf *out = call->out;
    struct sc_status_rows tasks = list_tasks(attempt, wanted), shares = sc_status_list_shares(attempt);
    sc_json_open(out, "tasks", '{');
    for (size_t i = 0; i < tasks.n && !out->failed; i++)
        put_task(call, SC_F("%" PRIu64, tasks.items[i].key), tasks.items[i].record);
    sc_json_close(out, '}');
    sc_json_open(out, "executorSummary", '{');
    for (size_t i = 0; i < shares.n; i++) {
        const struct sc_status_share *share = shares.items[i].record;
        sc_json_open(out, SC_EXECUTOR_TEXT(share->executor), '{');
        sc_rest_put_share_metrics(out, &share->totals);
        sc_json_bool(out, "isBlacklistedForStage", false);
        sc_json_bool(out, "isExcludedForStage", false);
        sc_json_close(out, '}');
    }
    sc_json_close(out, '}');
    sc_rest_free_rows(call, &tasks);
    sc_rest_free_rows(call, &shares);
}

static void put_summaries(struct sc_rest_call *call, const struct sc_status_attempt *attempt,
                          const struct sc_rest_quantiles *quantiles) {
    struct sc_status_rows tasks = sc_status_list_successful_tasks(attempt), shares = sc_status_list_shares(attempt);
    if (tasks.n)
        sc_rest_put_task_quantiles(call, "taskMetricsDistributions", &tasks, quantiles);
    if (shares.n)
        sc_rest_put_share_quantiles(call, &shares, quantiles);
    sc_rest_free_rows(call, &tasks);
    sc_rest_free_rows(call, &shares);
}

static void put_finding(struct sc_rest_call *call, const struct sc_status_attempt *attempt) {
    struct sc_finding finding;
    sc_status_finding(attempt, call->now, &finding);
    if (finding.cause == SC_CAUSE_NONE)
        return;
    sc_json_open(call->out, "sparkcFinding", '{');
    sc_json_string(call->out, "cause", sc_cause_name(finding.cause));
    sc_json_string(call->out, "text", finding.text);
    sc_json_close(call->out, '}');
}

static void put_progress(struct sc_rest_call *call, const struct sc_status_attempt *attempt) {
    struct sc_buf *out = call->out;
    const struct sc_task_totals *totals = &attempt->totals;
    sc_json_uint(out, "numTasks", attempt->n_tasks);
    sc_json_uint(out, "numActiveTasks", totals->active);
    sc_json_uint(out, "numCompleteTasks", totals->succeeded);
    sc_json_uint(out, "numFailedTasks", totals->failed);
    sc_json_uint(out, "numKilledTasks", totals->killed);
    sc_json_uint(out, "numCompletedIndices", attempt->n_done);
    sc_rest_time(call, "submissionTime", attempt->run.start);
    sc_rest_time(call, "firstTaskLaunchedTime", attempt->first_launch);
    sc_rest_time(call, "completionTime", attempt->run.end);
    sc_json_optional(out, "failureReason", attempt->run.error);
    sc_rest_put_killed(out, totals->killed);
    sc_rest_open_progress(out, sc_status_attempt_estimate(attempt));
    sc_json_close(out, '}');
}

static void put_attempt(struct sc_rest_call *call, const struct sc_status_attempt *attempt,
                        const struct options *options) {
    struct sc_buf *out = call->out;
    const struct sc_status_stage *stage = attempt->stage;
    const struct sc_status_job *job = sc_status_stage_job(call->status, stage);
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "status", stage_status_names[stage_statuses[attempt->run.state]]);
    sc_json_uint(out, "stageId", stage->entry.key);
    sc_json_uint(out, "attemptId", attempt->id);
    put_progress(call, attempt);
    sc_rest_put_stage_metrics(out, &attempt->totals);
    sc_json_string(out, "name", stage->name);
    sc_json_optional(out, "description", job ? job->description : NULL);
    sc_json_string(out, "details", stage->operators);
    sc_json_string(out, "schedulingPool", job && job->pool ? job->pool : "default");
    sc_json_literal(out, "rddIds", "[]");
    sc_json_literal(out, "accumulatorUpdates", "[]");
    sc_json_uint(out, "resourceProfileId", 0);
    sc_json_bool(out, "isShufflePushEnabled", false);
    sc_json_uint(out, "shuffleMergersCount", 0);
    put_finding(call, attempt);
    if (options->has_details)
        put_details(call, attempt, options->task_statuses);
    if (options->has_summaries)
        put_summaries(call, attempt, &options->quantiles);
    sc_json_close(out, '}');
}

static bool read_options(struct sc_rest_call *call, bool has_details, struct options *ret) {
    ret->has_details = sc_rest_flag(call, "details", has_details);
    ret->has_summaries = sc_rest_flag(call, "withSummaries", false);
    return sc_rest_choices(call, "taskStatus", task_status_names, SC_COUNTOF(task_status_names), &ret->task_statuses) &&
           sc_rest_read_quantiles(call, "0,0.25,0.5,0.75,1", &ret->quantiles);
}

void sc_rest_stages(struct sc_rest_call *call) {
    struct options options;
    unsigned wanted;
    if (!read_options(call, false, &options) ||
        !sc_rest_choices(call, "status", stage_status_names, SC_COUNTOF(stage_status_names), &wanted))
        return;
    struct sc_status_rows attempts = sc_status_list_attempts(call->status);
    sc_json_open(call->out, NULL, '[');
    for (size_t i = attempts.n; i--;) {
        const struct sc_status_attempt *attempt = attempts.items[i].record;
        if (wanted >> stage_statuses[attempt->run.state] & 1)
            put_attempt(call, attempt, &options);
    }
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &attempts);
}

static const struct sc_status_stage *find_stage(struct sc_rest_call *call) {
    const struct sc_status_stage *stage = sc_collection_find(&call->status->stages, call->ids[0]);
    if (!stage)
        sc_rest_refuse(call, 404, SC_F("unknown stage: %" PRIu64, call->ids[0]));
    return stage;
}

static const struct sc_status_attempt *find_attempt(struct sc_rest_call *call) {
    const struct sc_status_stage *stage = find_stage(call);
    if (!stage)
        return NULL;
    uint64_t id = call->ids[1];
    const struct sc_status_attempt *attempt = id <= UINT32_MAX ? sc_status_find_attempt(stage, (uint32_t)id) : NULL;
    if (!attempt)
        sc_rest_refuse(call, 404, SC_F("unknown attempt for stage %" PRIu64 ": %" PRIu64, call->ids[0], id));
    return attempt;
}

void sc_rest_stage(struct sc_rest_call *call) {
    struct options options;
    const struct sc_status_stage *stage = find_stage(call);
    if (!stage || !read_options(call, true, &options))
        return;
    struct sc_status_rows attempts = {0};
    for (const struct sc_status_attempt *attempt = stage->latest; attempt; attempt = attempt->previous)
        sc_status_rows_add(&attempts, attempt->id, attempt);
    sc_json_open(call->out, NULL, '[');
    for (size_t i = attempts.n; i--;)
        put_attempt(call, attempts.items[i].record, &options);
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &attempts);
}

void sc_rest_attempt(struct sc_rest_call *call) {
    struct options options;
    const struct sc_status_attempt *attempt = find_attempt(call);
    if (attempt && read_options(call, true, &options))
        put_attempt(call, attempt, &options);
}

static void sort_by_duration(struct sc_status_rows *tasks, sc_ms now, bool is_descending) {
    for (size_t i = 0; i < tasks->n; i++) {
        const struct sc_status_task *task = tasks->items[i].record;
        uint64_t duration = (uint64_t)sc_run_duration(&task->run, now);
        tasks->items[i].key = is_descending ? ~duration : duration;
    }
    sc_status_rows_sort(tasks);
}

void sc_rest_task_list(struct sc_rest_call *call) {
    static const char *const orders[] = {"ID", "runtime", "INCREASING_RUNTIME", "-runtime", "DECREASING_RUNTIME"};
    enum { BY_ID = 1, DESCENDING = 8 | 16 };
    uint64_t offset = 0, length = 20;
    unsigned order, wanted;
    const struct sc_status_attempt *attempt = find_attempt(call);
    if (!attempt || !sc_rest_count(call, "offset", &offset) || !sc_rest_count(call, "length", &length) ||
        !sc_rest_choices(call, "sortBy", orders, SC_COUNTOF(orders), &order) ||
        !sc_rest_choices(call, "status", task_status_names, SC_COUNTOF(task_status_names), &wanted))
        return;
    struct sc_status_rows tasks = list_tasks(attempt, wanted);
    if (!(order & BY_ID))
        sort_by_duration(&tasks, call->now, order & DESCENDING);
    sc_json_open(call->out, NULL, '[');
    for (uint64_t i = offset; i < tasks.n && i - offset < length && !call->out->failed; i++)
        put_task(call, NULL, tasks.items[i].record);
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &tasks);
}

void sc_rest_task_summary(struct sc_rest_call *call) {
    struct sc_rest_quantiles quantiles;
    const struct sc_status_attempt *attempt = find_attempt(call);
    if (!attempt || !sc_rest_read_quantiles(call, "0.05,0.25,0.5,0.75,0.95", &quantiles))
        return;
    struct sc_status_rows tasks = sc_status_list_successful_tasks(attempt);
    if (tasks.n)
        sc_rest_put_task_quantiles(call, NULL, &tasks, &quantiles);
    else
        sc_rest_refuse(call, 404, SC_F("no retained task of stage %" PRIu64 " has succeeded", call->ids[0]));
    sc_rest_free_rows(call, &tasks);
}
