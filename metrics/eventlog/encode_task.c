#include "encoder.h"

static bool has_exact_field(enum sc_task_metric metric) {
    const struct sc_log_metric_field *field;
    for (size_t i = 0; (field = sc_log_metric_field(i)); i++)
        if (field->metric == metric)
            return field->unit == 1;
    return false;
}

void sc_log_put_accumulables(struct sc_buf *out, const struct sc_task_metrics *update,
                             const struct sc_task_metrics *total) {
    sc_json_open(out, "Accumulables", '[');
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++) {
        if (!(update ? update : total)->v[i] || has_exact_field(i))
            continue;
        sc_json_open(out, NULL, '{');
        sc_json_uint(out, "ID", i);
        sc_json_string(out, "Name", SC_F(SC_LOG_METRIC_PREFIX "%s", sc_task_metric_info(i)->name));
        sc_json_quoted_uint(out, "Value", total->v[i]);
        if (update)
            sc_json_quoted_uint(out, "Update", update->v[i]);
        sc_json_bool(out, "Internal", false);
        sc_json_bool(out, "Count Failed Values", true);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

static void put_fields(struct sc_buf *out, const char *group, const struct sc_task_metrics *metrics) {
    const struct sc_log_metric_field *field;
    for (size_t i = 0; (field = sc_log_metric_field(i)); i++)
        if (group ? field->group && !strcmp(field->group, group) : !field->group)
            sc_json_uint(out, field->name, metrics->v[field->metric] / field->unit);
}

/* `zeros`: the members that Spark requires and that we do not measure, up to a NULL. */
static void put_group(struct sc_buf *out, const char *group, const char *const *zeros,
                      const struct sc_task_metrics *metrics) {
    sc_json_open(out, group, '{');
    for (; zeros && *zeros; zeros++)
        sc_json_uint(out, *zeros, 0);
    put_fields(out, group, metrics);
    sc_json_close(out, '}');
}

static void put_metrics(struct sc_buf *out, const struct sc_task_metrics *metrics, sc_ms run_ms) {
    static const char *const read_zeros[] = {"Remote Blocks Fetched", "Local Blocks Fetched", NULL};
    static const char *const write_zeros[] = {"Shuffle Write Time", NULL};
    sc_json_open(out, "Task Metrics", '{');
    sc_json_uint(out, "Executor Deserialize Time", 0);
    sc_json_uint(out, "Executor Deserialize CPU Time", 0);
    sc_json_uint(out, "JVM GC Time", 0);
    sc_json_uint(out, "Result Serialization Time", 0);
    sc_json_uint(out, "Memory Bytes Spilled", 0);
    sc_json_uint(out, "Executor Run Time", (uint64_t)run_ms);
    put_fields(out, NULL, metrics);
    put_group(out, "Shuffle Read Metrics", read_zeros, metrics);
    put_group(out, "Shuffle Write Metrics", write_zeros, metrics);
    put_group(out, "Input Metrics", NULL, metrics);
    put_group(out, "Output Metrics", NULL, metrics);
    sc_json_close(out, '}');
}

static void put_end_reason(struct sc_buf *out, const struct sc_error *error, bool is_killed) {
    sc_json_string(out, "Task Type", "Task");
    sc_json_open(out, "Task End Reason", '{');
    if (is_killed) {
        sc_json_string(out, "Reason", "TaskKilled");
        sc_json_literal(out, "Accumulator Updates", "[]");
        sc_log_put_message(out, "Kill Reason", error);
    } else if (error) {
        sc_json_string(out, "Reason", "ExceptionFailure");
        sc_json_literal(out, "Stack Trace", "[]");
        sc_json_literal(out, "Accumulator Updates", "[]");
        sc_log_put_string(out, "Class Name", sc_error_name(error));
        sc_log_put_message(out, "Description", error);
        sc_log_put_message(out, "Full Stack Trace", error);
    } else {
        sc_json_string(out, "Reason", "Success");
    }
    sc_json_close(out, '}');
}

static void put_info(struct sc_buf *out, const struct sc_event *event, const struct sc_task_info *task,
                     int64_t epoch_ms) {
    bool is_end = event->type == SC_EV_TASK_END, is_killed = is_end && task->is_killed;
    sc_json_open(out, "Task Info", '{');
    sc_json_uint(out, "Task ID", task->id);
    sc_json_quoted_uint(out, "Executor ID", event->executor);
    sc_json_uint(out, "Index", event->task);
    sc_json_uint(out, "Attempt", event->attempt);
    sc_json_uint(out, "Partition ID", task->partition);
    sc_log_put_string(out, "Host", task->host);
    sc_log_put_string(out, "Locality", sc_locality_name(event->locality));
    sc_json_uint(out, "Launch Time", (uint64_t)(epoch_ms + event->at - (is_end ? event->ms : 0)));
    sc_json_uint(out, "Finish Time", is_end ? (uint64_t)(epoch_ms + event->at) : 0);
    sc_json_uint(out, "Getting Result Time", 0);
    sc_json_bool(out, "Speculative", task->is_speculative);
    sc_json_bool(out, "Failed", event->error && !is_killed);
    sc_json_bool(out, "Killed", is_killed);
}

void sc_log_put_task(struct sc_buf *out, const struct sc_event *event, int64_t epoch_ms,
                     struct sc_task_metrics *total) {
    static const struct sc_task_metrics none;
    const struct sc_task_info *task = event->task_info;
    if (!task)
        return;
    bool is_end = event->type == SC_EV_TASK_END;
    const struct sc_task_metrics *metrics = is_end && task->metrics ? task->metrics : &none;
    sc_task_metrics_merge(total, metrics);
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "Stage ID", event->stage);
    sc_json_uint(out, "Stage Attempt ID", task->stage_attempt);
    if (is_end)
        put_end_reason(out, event->error, task->is_killed);
    put_info(out, event, task, epoch_ms);
    sc_log_put_accumulables(out, metrics, total);
    sc_json_close(out, '}');
    if (metrics != &none)
        put_metrics(out, metrics, event->ms);
    sc_json_open(out, "sparkc", '{');
    sc_json_uint(out, "job", event->job);
    sc_json_uint(out, "slots", task->slots);
    if (is_end) {
        sc_json_uint(out, "bytes", event->bytes);
        sc_json_uint(out, "rows", event->rows);
        sc_log_put_error(out, event->error);
    }
    sc_json_close(out, '}');
    sc_log_end(out);
}
