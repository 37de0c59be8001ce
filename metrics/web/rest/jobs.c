#include "call.h"

enum { RUNNING, SUCCEEDED, FAILED, UNKNOWN };
static const char *const status_names[] = {"RUNNING", "SUCCEEDED", "FAILED", "UNKNOWN"};

static unsigned status_of(const struct sc_status_job *job) {
    enum sc_run_state state = job->run.state;
    return state == SC_RUN_RUNNING     ? RUNNING
           : state == SC_RUN_SUCCEEDED ? SUCCEEDED
           : state == SC_RUN_UNKNOWN   ? UNKNOWN
                                       : FAILED;
}

static void put_tags(struct sc_buf *out, const char *tags) {
    sc_json_open(out, "jobTags", '[');
    while (tags && *tags) {
        char tag[512];
        size_t n = strcspn(tags, "\n");
        sc_json_string(out, NULL, sc_fmt_into(tag, sizeof tag, "%.*s", (int)n, tags));
        tags += n + (tags[n] != 0);
    }
    sc_json_close(out, ']');
}

static void put_job(struct sc_rest_call *call, const struct sc_status_job *job) {
    struct sc_buf *out = call->out;
    const uint32_t *stages = job->stages_by_state;
    sc_json_open(out, NULL, '{');
    sc_json_uint(out, "jobId", job->entry.key);
    sc_json_string(out, "name", job->description);
    sc_json_optional(out, "description", job->description);
    sc_rest_time(call, "submissionTime", job->run.start);
    sc_rest_time(call, "completionTime", job->run.end);
    sc_json_open(out, "stageIds", '[');
    for (uint32_t i = 0; i < job->n_stages; i++)
        sc_json_uint(out, NULL, job->stages[i].id);
    sc_json_close(out, ']');
    sc_json_optional(out, "jobGroup", job->group);
    put_tags(out, job->tags);
    sc_json_string(out, "status", status_names[status_of(job)]);
    sc_json_uint(out, "numTasks", job->n_tasks);
    sc_json_uint(out, "numActiveTasks", job->totals.active);
    sc_json_uint(out, "numCompletedTasks", job->totals.succeeded);
    sc_json_uint(out, "numSkippedTasks", job->n_skipped_tasks);
    sc_json_uint(out, "numFailedTasks", job->totals.failed);
    sc_json_uint(out, "numKilledTasks", job->totals.killed);
    sc_json_uint(out, "numCompletedIndices", job->n_done);
    sc_json_uint(out, "numActiveStages", stages[SC_RUN_RUNNING]);
    sc_json_uint(out, "numCompletedStages", stages[SC_RUN_SUCCEEDED]);
    sc_json_uint(out, "numSkippedStages", stages[SC_RUN_SKIPPED]);
    sc_json_uint(out, "numFailedStages", stages[SC_RUN_FAILED] + stages[SC_RUN_KILLED]);
    sc_rest_put_killed(out, job->totals.killed);
    sc_rest_open_progress(out, sc_status_job_estimate(job));
    sc_json_close(out, '}');
    sc_json_close(out, '}');
}

void sc_rest_jobs(struct sc_rest_call *call) {
    unsigned wanted;
    if (!sc_rest_choices(call, "status", status_names, SC_COUNTOF(status_names), &wanted))
        return;
    struct sc_status_rows jobs = sc_status_list(&call->status->jobs);
    sc_json_open(call->out, NULL, '[');
    for (size_t i = jobs.n; i--;)
        if (wanted >> status_of(jobs.items[i].record) & 1)
            put_job(call, jobs.items[i].record);
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &jobs);
}

void sc_rest_job(struct sc_rest_call *call) {
    const struct sc_status_job *job = sc_collection_find(&call->status->jobs, call->ids[0]);
    if (job)
        put_job(call, job);
    else
        sc_rest_refuse(call, 404, SC_F("unknown job: %" PRIu64, call->ids[0]));
}
