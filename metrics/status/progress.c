/* The share done and the time left. */
#include "private.h"

#define MAX_LEFT_MS ((int64_t)1 << 46)

void sc_status_set_progress(struct sc_status_progress *progress, struct sc_estimate estimate) {
    const int64_t left_ms = estimate.left_ms < 0 || estimate.left_ms > MAX_LEFT_MS ? -1 : estimate.left_ms;
    *progress = (struct sc_status_progress){true, {sc_share_clamp(estimate.share), left_ms}};
}

void sc_status_job_progress(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_job *job = sc_collection_find(&s->jobs, e->job);
    if (!job || job->entry.is_finished || !e->progress)
        return;
    sc_status_set_progress(&job->progress, e->progress->estimate);
    for (uint32_t i = 0; i < e->progress->n_stages; i++) {
        const struct sc_stage_estimate *reported = &e->progress->stages[i];
        const struct sc_status_stage *stage = sc_collection_find(&s->stages, reported->stage);
        struct sc_status_attempt *attempt = stage ? sc_status_find_attempt(stage, reported->attempt) : NULL;
        if (attempt && attempt->run.state == SC_RUN_RUNNING)
            sc_status_set_progress(&attempt->progress, reported->estimate);
    }
}

static struct sc_estimate estimate_of(const struct sc_status_run *run, const struct sc_status_progress *progress,
                                      uint64_t n_done, uint64_t n_tasks) {
    if (run->state == SC_RUN_SUCCEEDED)
        return (struct sc_estimate){1, -1};
    if (!progress->is_known)
        return (struct sc_estimate){n_tasks ? sc_share_clamp((double)n_done / (double)n_tasks) : 0, -1};
    const bool runs = run->state == SC_RUN_RUNNING;
    return (struct sc_estimate){progress->estimate.share, runs ? progress->estimate.left_ms : -1};
}

struct sc_estimate sc_status_task_estimate(const struct sc_status_task *task) {
    return estimate_of(&task->run, &task->progress, 0, 0);
}

struct sc_estimate sc_status_attempt_estimate(const struct sc_status_attempt *attempt) {
    return estimate_of(&attempt->run, &attempt->progress, attempt->n_done, attempt->n_tasks);
}

struct sc_estimate sc_status_job_estimate(const struct sc_status_job *job) {
    return estimate_of(&job->run, &job->progress, job->n_done, job->n_tasks - job->n_skipped_tasks);
}

struct sc_estimate sc_status_execution_estimate(const struct sc_status *s,
                                                const struct sc_status_execution *execution) {
    const bool knows_latest = execution->n_jobs && !execution->n_omitted_jobs;
    const struct sc_status_job *job =
        knows_latest ? sc_collection_find(&s->jobs, execution->jobs[execution->n_jobs - 1]) : NULL;
    if (job && execution->run.state != SC_RUN_SUCCEEDED)
        return sc_status_job_estimate(job);
    return estimate_of(&execution->run, &(struct sc_status_progress){0}, 0, 0);
}
