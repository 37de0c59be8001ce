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
    sc_rest_open(out, "jobTags", '[');
    while (tags && *tags) {
        char tag[512];
        size_t n = strcspn(tags, "\n");
        sc_rest_string(out, NULL, sc_fmt_into(tag, sizeof tag, "%.*s", (int)n, tags));
        tags += n + (tags[n] != 0);
    }
    sc_rest_close(out, ']');
}

static void put_job(struct sc_rest_call *call, const struct sc_status_job *job) {
    struct sc_buf *out = call->out;
    const uint32_t *stages = job->stages_by_state;
    sc_rest_open(out, NULL, '{');
    sc_rest_integer(out, "jobId", job->entry.key);
    sc_rest_string(out, "name", job->description);
    sc_rest_optional(out, "description", job->description);
    sc_rest_time(call, "submissionTime", job->run.start);
    sc_rest_time(call, "completionTime", job->run.end);
    sc_rest_open(out, "stageIds", '[');
    for (uint32_t i = 0; i < job->n_stages; i++)
        sc_rest_integer(out, NULL, job->stages[i].id);
    sc_rest_close(out, ']');
    sc_rest_optional(out, "jobGroup", job->group);
    put_tags(out, job->tags);
    sc_rest_string(out, "status", status_names[status_of(job)]);
    sc_rest_integer(out, "numTasks", job->n_tasks);
    sc_rest_integer(out, "numActiveTasks", job->totals.active);
    sc_rest_integer(out, "numCompletedTasks", job->totals.succeeded);
    sc_rest_integer(out, "numSkippedTasks", job->n_skipped_tasks);
    sc_rest_integer(out, "numFailedTasks", job->totals.failed);
    sc_rest_integer(out, "numKilledTasks", job->totals.killed);
    sc_rest_integer(out, "numCompletedIndices", job->n_done);
    sc_rest_integer(out, "numActiveStages", stages[SC_RUN_RUNNING]);
    sc_rest_integer(out, "numCompletedStages", stages[SC_RUN_SUCCEEDED]);
    sc_rest_integer(out, "numSkippedStages", stages[SC_RUN_SKIPPED]);
    sc_rest_integer(out, "numFailedStages", stages[SC_RUN_FAILED] + stages[SC_RUN_KILLED]);
    sc_rest_literal(out, "killedTasksSummary",
                    job->totals.killed ? SC_F("{\"killed\":%" PRIu64 "}", job->totals.killed) : "{}");
    sc_rest_close(out, '}');
}

void sc_rest_jobs(struct sc_rest_call *call) {
    unsigned wanted;
    if (!sc_rest_choices(call, "status", status_names, SC_COUNTOF(status_names), &wanted))
        return;
    struct sc_status_rows jobs = sc_status_list(&call->status->jobs);
    sc_rest_open(call->out, NULL, '[');
    for (size_t i = jobs.n; i--;)
        if (wanted >> status_of(jobs.items[i].record) & 1)
            put_job(call, jobs.items[i].record);
    sc_rest_close(call->out, ']');
    sc_rest_free_rows(call, &jobs);
}

void sc_rest_job(struct sc_rest_call *call) {
    const struct sc_status_job *job = sc_collection_find(&call->status->jobs, call->ids[0]);
    if (job)
        put_job(call, job);
    else
        sc_rest_refuse(call, 404, SC_F("unknown job: %" PRIu64, call->ids[0]));
}
