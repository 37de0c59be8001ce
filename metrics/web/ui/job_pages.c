/* /jobs/, /jobs/job/ and /stages/pool/. */
#include "base/map.h"
#include "table.h"

#define JOB(field) offsetof(struct sc_status_job, field)

enum { MAX_FINDINGS = 3 };

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_html(v->out, "<td class=\"n\">");
    sc_ui_job_link(v, (uint32_t)job->entry.key);
    sc_html(v->out, "</td>");
}

static void put_description(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_html(v->out, "<td class=\"w\"><div>");
    sc_ui_cause(v, job->cause);
    sc_html(v->out, "<a href=\"%s/jobs/job/?id=%" PRIu64 "\">%.300s</a></div>", v->base, job->entry.key,
            job->description ? job->description : "(no description)");
    if (job->run.error)
        sc_html(v->out, "<div><small class=\"t3\">%.300s</small></div>", job->run.error);
    sc_html(v->out, "</td>");
}

static void put_state(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_html(v->out, "<td>");
    sc_ui_state(v, job->run.state);
    sc_ui_kill_button(v, "job", job->entry.key, &job->run);
    sc_html(v->out, "</td>");
}

static void put_query(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_html(v->out, "<td class=\"n\">");
    if (job->execution)
        sc_ui_execution_link(v, job->execution - 1);
    sc_html(v->out, "</td>");
}

/* A streaming query's group is a UUID. */
static void put_group(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_html(v->out, "<td title=\"%s\">%.18s</td>", job->group, job->group);
}

static void put_stages(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    uint32_t skipped = job->stages_by_state[SC_RUN_SKIPPED];
    sc_html(v->out, "<td>%" PRIu32 " of %" PRIu32, job->stages_by_state[SC_RUN_SUCCEEDED], job->n_stages - skipped);
    if (skipped)
        sc_html(v->out, " <small>%" PRIu32 " skipped</small>", skipped);
    sc_html(v->out, "</td>");
}

static void put_tasks(struct sc_ui_view *v, const void *record) {
    const struct sc_status_job *job = record;
    sc_ui_progress_cell(v, job->n_done, job->n_tasks - job->n_skipped_tasks, &job->totals, sc_status_job_estimate(job));
}

void sc_ui_job_table(struct sc_ui_view *v, const char *name, const char *title, struct sc_status_rows *jobs) {
    static const struct sc_ui_column columns[] = {
        {"Job", SC_COLUMN_COUNT, JOB(entry.key), .cell = put_id},
        {"Description", SC_COLUMN_CUSTOM, .cell = put_description},
        {"State", SC_COLUMN_STATE, JOB(run), .cell = put_state},
        {"Query", SC_COLUMN_COUNT, JOB(execution), .is_optional = true, .cell = put_query},
        {"Group", SC_COLUMN_TEXT, JOB(group), .is_optional = true, .cell = put_group},
        {"Pool", SC_COLUMN_TEXT, JOB(pool), .is_optional = true},
        {"Submitted", SC_COLUMN_START, JOB(run)},
        {"Duration", SC_COLUMN_DURATION, JOB(run)},
        {"Timeline", SC_COLUMN_TIMELINE, JOB(run)},
        {"Stages", SC_COLUMN_CUSTOM, .cell = put_stages},
        {"Tasks", SC_COLUMN_COUNT, JOB(n_tasks), .has_bar = true, .cell = put_tasks},
        {"Task time", SC_COLUMN_TASK_TIME, JOB(totals)},
    };
    sc_ui_table(v, &(struct sc_ui_table){name, title, .columns = columns, SC_COUNTOF(columns)}, jobs);
}

/* ---- pools ---- */

struct pool {
    const char *name;
    uint64_t running_jobs, finished_jobs;
    struct sc_task_totals totals;
};

static void put_pool_name(struct sc_ui_view *v, const void *record) {
    const struct pool *pool = record;
    sc_html(v->out, "<td><a href=\"%s/stages/pool/?poolname=", v->base);
    sc_html_query_value(v->out, pool->name);
    sc_html(v->out, "\">%s</a></td>", pool->name);
}

static void add_to_pool(struct sc_arena *mem, struct sc_map *by_name, struct sc_status_rows *pools,
                        const struct sc_status_job *job) {
    struct pool *pool = sc_map_get(by_name, sc_str_c(job->pool));
    if (!pool) {
        pool = SC_NEW(mem, struct pool);
        if (!pool || !sc_map_put(mem, by_name, sc_str_c(job->pool), pool)) {
            pools->failed = true;
            return;
        }
        pool->name = job->pool;
        sc_status_rows_add(pools, 0, pool);
    }
    *(job->entry.is_finished ? &pool->finished_jobs : &pool->running_jobs) += 1;
    pool->totals.active += job->totals.active;
    pool->totals.time_ms += job->totals.time_ms;
    sc_task_metrics_merge(&pool->totals.metrics, &job->totals.metrics);
}

static void put_pools(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Pool", SC_COLUMN_CUSTOM, .cell = put_pool_name},
        {"Running jobs", SC_COLUMN_COUNT, offsetof(struct pool, running_jobs)},
        {"Running tasks", SC_COLUMN_COUNT, offsetof(struct pool, totals.active)},
        {"Finished jobs", SC_COLUMN_COUNT, offsetof(struct pool, finished_jobs)},
        {"Task time", SC_COLUMN_TASK_TIME, offsetof(struct pool, totals)},
    };
    const struct sc_collection *jobs = &v->status->jobs;
    struct sc_arena mem = {0};
    struct sc_map by_name = {0};
    struct sc_status_rows pools = {0};
    for (const struct sc_status_job *job = sc_collection_first(jobs); job; job = sc_collection_next(jobs, job))
        if (job->pool)
            add_to_pool(&mem, &by_name, &pools, job);
    sc_ui_table(v, &(struct sc_ui_table){"pools", "Pools", .columns = columns, SC_COUNTOF(columns)}, &pools);
    sc_arena_free(&mem);
}

static void put_pool_jobs(struct sc_ui_view *v, const char *name, bool is_finished) {
    struct sc_status_rows jobs = sc_ui_newest(&v->status->jobs, is_finished);
    size_t n = 0;
    for (size_t i = 0; i < jobs.n; i++) {
        const struct sc_status_job *job = jobs.items[i].record;
        if (job->pool && !strcmp(job->pool, name))
            jobs.items[n++] = jobs.items[i];
    }
    jobs.n = n;
    sc_ui_job_table(v, is_finished ? "finished" : "running", is_finished ? "Finished jobs" : "Running jobs", &jobs);
}

void sc_ui_pool_page(struct sc_ui_view *v) {
    const struct sc_collection *jobs = &v->status->jobs;
    const char *name = sc_http_query(v->request, "poolname");
    const struct sc_status_job *job = name ? sc_collection_first(jobs) : NULL;
    while (job && (!job->pool || strcmp(job->pool, name)))
        job = sc_collection_next(jobs, job);
    if (!job) {
        sc_ui_error_page(v, 404, "Not found", "No retained job is in the pool that the parameter poolname specifies.");
        return;
    }
    sc_ui_begin(v, "Pool", true);
    sc_ui_title(v, "Pool", NULL, name);
    sc_ui_title_end(v, NULL);
    put_pool_jobs(v, name, false);
    put_pool_jobs(v, name, true);
}

/* ---- all jobs ---- */

static void put_overview(struct sc_ui_view *v) {
    const struct sc_status *s = v->status;
    sc_page_tiles(v->out);
    sc_html(v->out,
            "<div class=\"tile\"><span>Jobs</span><p>%s running</p><small>%s succeeded, %s failed</small></div>",
            SC_COUNT_TEXT(s->jobs.active.n), SC_COUNT_TEXT(s->jobs_succeeded), SC_COUNT_TEXT(s->jobs_failed));
    sc_page_tile(v->out, "Task slots in use", sc_ui_ratio(s->totals.active, s->slots), "%s of %s",
                 SC_COUNT_TEXT(s->totals.active), SC_COUNT_TEXT(s->slots));
    sc_html(v->out, "<div class=\"tile\"><span>Task time</span><p>%s</p><small>%s tasks, %s failed</small></div>",
            SC_TIME_TEXT((sc_ms)s->totals.time_ms), SC_COUNT_TEXT(s->totals.succeeded),
            SC_COUNT_TEXT(s->totals.failed));
    sc_page_tile(v->out, "Shuffle write", -1, "%s", SC_BYTES_TEXT(s->totals.metrics.v[SC_TM_SHUFFLE_WRITE_BYTES]));
    if (s->run.start != SC_TIME_UNKNOWN)
        sc_html(v->out, "<div class=\"tile\"><span>Uptime</span><p>%s</p><small>since %s</small></div>",
                SC_TIME_TEXT(sc_run_duration(&s->run, v->now)), SC_DATE_TEXT(sc_status_unix_ms(s, s->run.start)));
    sc_page_tiles_end(v->out);
}

void sc_ui_jobs_page(struct sc_ui_view *v) {
    const struct sc_collection *jobs = &v->status->jobs;
    struct sc_status_rows running = sc_ui_newest(jobs, false), finished = sc_ui_newest(jobs, true);
    bool is_partial = jobs->n_added > sc_collection_size(jobs);
    sc_ui_begin(v, "Jobs", true);
    put_overview(v);
    if (!sc_collection_size(jobs)) {
        sc_ui_heading(v, "Jobs", NULL);
        sc_html(v->out, "<div class=\"table\"><p class=\"none\">%s</p></div>\n",
                is_partial ? "No jobs are retained." : "No jobs yet.");
    }
    sc_ui_event_timeline(v);
    sc_ui_job_table(v, "running", "Running jobs", &running);
    put_pools(v);
    sc_ui_job_table(v, "finished", is_partial ? "Latest finished jobs" : "Finished jobs", &finished);
    if (sc_collection_size(jobs))
        sc_ui_time_legend(v);
}

/* ---- one job ---- */

void sc_ui_add_job_attempts(struct sc_ui_view *v, const struct sc_status_job *job, struct sc_status_rows *attempts) {
    for (uint32_t i = 0; i < job->n_stages; i++) {
        const struct sc_status_stage *stage = sc_collection_find(&v->status->stages, job->stages[i].id);
        if (!stage || job->stages[i].state == SC_RUN_SKIPPED)
            continue;
        for (const struct sc_status_attempt *attempt = stage->latest; attempt; attempt = attempt->previous)
            sc_status_rows_add(attempts, stage->entry.key << 32 | attempt->id, attempt);
    }
}

void sc_ui_findings(struct sc_ui_view *v, const struct sc_status_rows *attempts) {
    struct sc_status_rows longest = {0};
    for (size_t i = 0; i < attempts->n; i++) {
        const struct sc_status_attempt *attempt = attempts->items[i].record;
        struct sc_finding finding;
        sc_status_finding(attempt, v->now, &finding);
        if (finding.cause != SC_CAUSE_NONE)
            sc_status_rows_add(&longest, ~(uint64_t)sc_run_duration(&attempt->run, v->now), attempt);
    }
    sc_status_rows_sort(&longest);
    for (size_t i = 0; i < SC_MIN(longest.n, (size_t)MAX_FINDINGS); i++)
        sc_ui_finding(v, longest.items[i].record, true);
    sc_ui_free_rows(v, &longest);
}

void sc_ui_job_graph(struct sc_ui_view *v, const struct sc_status_job *job, const struct sc_status_stage *current) {
    struct sc_status_rows stages = {0};
    for (uint32_t i = 0; i < job->n_stages; i++) {
        const struct sc_status_stage *stage = sc_collection_find(&v->status->stages, job->stages[i].id);
        if (stage && (stage->operators || stage->n_parents || job->stages[i].state != SC_RUN_SKIPPED))
            sc_status_rows_add(&stages, stage->entry.key, stage);
    }
    sc_status_rows_sort(&stages);
    sc_ui_stage_graph(v, &stages, current);
    sc_ui_free_rows(v, &stages);
}

static void put_job_title(struct sc_ui_view *v, const struct sc_status_job *job, const char *title) {
    sc_ui_title(v, title, &job->run, job->description);
    if (job->execution) {
        sc_html(v->out, "<span><b>Query</b>");
        sc_ui_execution_link(v, job->execution - 1);
        sc_html(v->out, "</span>");
    }
    sc_ui_fact(v, "Group", job->group);
    sc_ui_fact(v, "Pool", job->pool);
    sc_ui_fact(v, "Tags", job->tags);
    sc_ui_kill_button(v, "job", job->entry.key, &job->run);
    sc_ui_title_end(v, &job->run);
}

static void put_skipped_stages(struct sc_ui_view *v, const struct sc_status_job *job) {
    struct sc_status_rows skipped = {0};
    for (uint32_t i = 0; i < job->n_stages; i++) {
        const struct sc_status_stage *stage = sc_collection_find(&v->status->stages, job->stages[i].id);
        if (stage && job->stages[i].state == SC_RUN_SKIPPED)
            sc_status_rows_add(&skipped, stage->entry.key, stage->latest);
    }
    sc_status_rows_sort(&skipped);
    sc_ui_stage_table(v, "skipped", "Stages that this job skipped", &skipped);
}

void sc_ui_job_page(struct sc_ui_view *v) {
    const struct sc_status_job *job = sc_ui_find(v, &v->status->jobs, "job");
    if (!job)
        return;
    const char *title = SC_F("Job %" PRIu64, job->entry.key);
    uint64_t n_tasks = job->n_tasks - job->n_skipped_tasks;
    struct sc_status_rows attempts = {0};
    sc_ui_add_job_attempts(v, job, &attempts);
    sc_status_rows_sort(&attempts);
    sc_ui_begin(v, title, !job->entry.is_finished);
    put_job_title(v, job, title);
    sc_ui_findings(v, &attempts);
    sc_page_tiles(v->out);
    sc_page_tile(v->out, "Duration", -1, "%s", SC_TIME_TEXT(sc_run_duration(&job->run, v->now)));
    sc_ui_estimate_tile(v, "Done", sc_status_job_estimate(job));
    sc_page_tile(v->out, "Tasks", sc_ui_ratio(job->n_done, n_tasks), "%s of %s", SC_COUNT_TEXT(job->n_done),
                 SC_COUNT_TEXT(n_tasks));
    sc_ui_data_tiles(v, &job->totals);
    sc_page_tiles_end(v->out);
    sc_ui_time_split(v, &job->totals);
    sc_ui_job_graph(v, job, NULL);
    v->span = &job->run;
    sc_ui_stage_table(v, "stages", "Stages", &attempts);
    v->span = NULL;
    put_skipped_stages(v, job);
    sc_ui_text_block(v, "Description", job->description, false);
}
