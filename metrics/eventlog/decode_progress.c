/* The progress of tasks and jobs. */
#include "decoder.h"

static struct sc_estimate decode_estimate(json_t *json) {
    json_t *left = json_object_get(json, "leftMs");
    return (struct sc_estimate){sc_share_clamp(json_number_value(json_object_get(json, "share"))),
                                json_is_integer(left) ? json_integer_value(left) : -1};
}

static struct sc_event progress_event(struct sc_log_decoder *d, enum sc_event_type type, json_t *json,
                                      struct sc_progress_info *progress) {
    *progress = (struct sc_progress_info){decode_estimate(json)};
    return (struct sc_event){type, sc_log_time(d, json, "Timestamp"), .job = sc_log_u32(json, "job"),
                             .progress = progress, .is_milestone = true};
}

void sc_log_decode_task_progress(struct sc_log_decoder *d, json_t *json) {
    struct sc_progress_info progress;
    struct sc_task_metrics metrics;
    const struct sc_task_info task = {sc_log_u64(json, "id"), .metrics = &metrics};
    struct sc_event event = progress_event(d, SC_EV_TASK_PROGRESS, json, &progress);
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++)
        metrics.v[i] = sc_log_u64(json_object_get(json, "metrics"), sc_task_metric_info(i)->name);
    progress.splits_done = sc_log_u64(json, "splitsDone");
    progress.splits = sc_log_u64(json, "splits");
    event.stage = sc_log_u32(json, "stage");
    event.task = sc_log_u32(json, "index");
    event.ms = (sc_ms)sc_log_u64(json, "durationMs");
    event.task_info = &task;
    sc_log_emit(d, &event, NULL);
}

void sc_log_decode_job_progress(struct sc_log_decoder *d, json_t *json) {
    json_t *list = json_object_get(json, "stages");
    struct sc_progress_info progress;
    struct sc_event event = progress_event(d, SC_EV_JOB_PROGRESS, json, &progress);
    struct sc_stage_estimate *stages = sc_log_allocate(d, json_array_size(list), sizeof *stages);
    for (json_t *stage; stages && (stage = json_array_get(list, progress.n_stages));)
        stages[progress.n_stages++] = (struct sc_stage_estimate){sc_log_u32(stage, "stage"),
                                                                 sc_log_u32(stage, "attempt"), decode_estimate(stage)};
    progress.stages = stages;
    sc_log_emit(d, &event, NULL);
}
