/* The progress of tasks and jobs. A record has only what their starts do not. */
#include "encoder.h"

static void put_estimate(struct sc_buf *out, struct sc_estimate estimate) {
    sc_json_double(out, "share", sc_share_clamp(estimate.share));
    if (estimate.left_ms >= 0)
        sc_json_int(out, "leftMs", estimate.left_ms);
}

static void put_task(struct sc_buf *out, const struct sc_event *event) {
    const struct sc_task_info *task = event->task_info;
    sc_json_uint(out, "stage", event->stage);
    sc_json_uint(out, "index", event->task);
    sc_json_uint(out, "id", task->id);
    sc_json_int(out, "durationMs", event->ms);
    sc_json_uint(out, "splitsDone", event->progress->splits_done);
    sc_json_uint(out, "splits", event->progress->splits);
    sc_json_open(out, "metrics", '{');
    for (enum sc_task_metric i = 0; task->metrics && i < SC_TM_COUNT; i++)
        if (task->metrics->v[i])
            sc_json_uint(out, sc_task_metric_info(i)->name, task->metrics->v[i]);
    sc_json_close(out, '}');
}

static void put_stages(struct sc_buf *out, const struct sc_progress_info *progress) {
    sc_json_open(out, "stages", '[');
    for (uint32_t i = 0; i < progress->n_stages; i++) {
        sc_json_open(out, NULL, '{');
        sc_json_uint(out, "stage", progress->stages[i].stage);
        sc_json_uint(out, "attempt", progress->stages[i].attempt);
        put_estimate(out, progress->stages[i].estimate);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

void sc_log_put_progress(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    if (event->type == SC_EV_TASK_PROGRESS && !event->task_info)
        return;
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "Timestamp", unix_ms);
    sc_json_uint(out, "job", event->job);
    put_estimate(out, event->progress->estimate);
    if (event->type == SC_EV_TASK_PROGRESS)
        put_task(out, event);
    else
        put_stages(out, event->progress);
    sc_log_end(out);
}
