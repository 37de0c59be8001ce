#include "private.h"

/* Far beyond any real application: they bound what a log without end events can take. */
enum { MAX_ACTIVE = 20000, MAX_ACTIVE_TASKS = 200000, MAX_FINISHED_FLOWS = 10000 };
enum { MAX_FINISHED_STREAMS = 100, MAX_ACTIVE_STREAMS = 1000, MAX_FINISHED_SESSIONS = 200, MIN_SHARES = 10000 };
#define MAX_TEXT_BYTES ((size_t)32 << 20) /* of each kind of record */
#define MAX_TIME_MS ((sc_ms)1 << 46)      /* the year 4199; sums of times cannot overflow */

static const struct kind {
    size_t offset;
    void (*delete_record)(struct sc_status *s, void *record);
} kinds[] = {
    {offsetof(struct sc_status, jobs), sc_status_delete_job},
    {offsetof(struct sc_status, stages), sc_status_delete_stage},
    {offsetof(struct sc_status, tasks), sc_status_delete_task},
    {offsetof(struct sc_status, shares), sc_status_delete_share},
    {offsetof(struct sc_status, executions), sc_status_delete_execution},
    {offsetof(struct sc_status, datasets), sc_status_delete_dataset},
    {offsetof(struct sc_status, executors), sc_status_delete_executor},
    {offsetof(struct sc_status, streams), sc_status_delete_stream},
    {offsetof(struct sc_status, flows), sc_status_delete_flow},
    {offsetof(struct sc_status, sessions), sc_status_delete_session},
};

static struct sc_collection *collection_of(struct sc_status *s, const struct kind *kind) {
    return (struct sc_collection *)(void *)((char *)s + kind->offset);
}

static struct sc_collection limited_to(size_t max_active, size_t max_finished) {
    return (struct sc_collection){.max_active = max_active, .max_finished = max_finished, .max_bytes = MAX_TEXT_BYTES};
}

struct sc_error *sc_status_new(const struct sc_status_limits *limits, struct sc_status **ret) {
    struct sc_status *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->jobs = limited_to(MAX_ACTIVE, limits->jobs);
    s->stages = limited_to(MAX_ACTIVE, limits->stages);
    s->tasks = limited_to(MAX_ACTIVE_TASKS, limits->tasks);
    s->shares = limited_to(SC_MAX(limits->tasks, (uint32_t)MIN_SHARES), 0);
    s->executions = limited_to(MAX_ACTIVE, limits->executions);
    s->executors = limited_to(MAX_ACTIVE, limits->dead_executors);
    s->datasets = limited_to(MAX_ACTIVE, 0);
    s->streams = limited_to(MAX_ACTIVE_STREAMS, MAX_FINISHED_STREAMS);
    s->flows = limited_to(MAX_ACTIVE, MAX_FINISHED_FLOWS);
    s->sessions = limited_to(MAX_ACTIVE, limits->sessions ? limits->sessions : MAX_FINISHED_SESSIONS);
    sc_run_begin(&s->run, SC_TIME_UNKNOWN);
    *ret = s;
    return NULL;
}

void sc_status_free(struct sc_status *status) {
    if (!status)
        return;
    for (const struct kind *kind = kinds; kind < kinds + SC_COUNTOF(kinds); kind++) {
        struct sc_collection *c = collection_of(status, kind);
        while (sc_collection_size(c))
            kind->delete_record(status, sc_collection_first(c));
        free(c->buckets);
        *c = (struct sc_collection){0};
    }
    sc_arena_free(&status->environment_mem);
    free(status);
}

static sc_ms clamp_time(int64_t ms) {
    return ms < 0 ? 0 : SC_MIN(ms, MAX_TIME_MS);
}

static void copy_name(char *to, size_t capacity, const char *text) {
    size_t n = text ? sc_status_cut(text, capacity - 1) : 0;
    if (n)
        memcpy(to, text, n);
    to[n] = 0;
}

static void app_start(struct sc_status *s, const struct sc_event *e) {
    copy_name(s->app.name, sizeof s->app.name, e->text);
    s->run.start = e->at;
    if (!e->app)
        return;
    copy_name(s->app.id, sizeof s->app.id, e->app->id);
    copy_name(s->app.user, sizeof s->app.user, e->app->user);
    copy_name(s->app.version, sizeof s->app.version, e->app->version);
    s->unix_offset_ms = clamp_time(e->app->unix_ms) - e->at;
}

/* `run_offset`: of the struct sc_status_run in the collection's records. */
static void end_all(struct sc_collection *c, size_t run_offset, enum sc_run_state state, sc_ms at) {
    while (c->active.n) {
        void *record = sc_collection_first(c);
        sc_run_end((struct sc_status_run *)(void *)((char *)record + run_offset), state, at);
        sc_collection_set_finished(c, record, true);
    }
}

static void app_end(struct sc_status *s, const struct sc_event *e) {
    sc_run_end(&s->run, SC_RUN_SUCCEEDED, e->at);
    while (s->jobs.active.n)
        sc_status_close_job(s, sc_collection_first(&s->jobs), SC_RUN_UNKNOWN, e->at);
    while (s->stages.active.n)
        sc_status_close_stage(s, sc_collection_first(&s->stages), SC_RUN_UNKNOWN, e->at);
    end_all(&s->executions, offsetof(struct sc_status_execution, run), SC_RUN_UNKNOWN, e->at);
    end_all(&s->streams, offsetof(struct sc_status_stream, run), SC_RUN_UNKNOWN, e->at);
    end_all(&s->flows, offsetof(struct sc_status_flow, run), SC_RUN_UNKNOWN, e->at);
    end_all(&s->sessions, offsetof(struct sc_status_session, run), SC_RUN_SUCCEEDED, e->at);
}

static void blocks_lost(struct sc_status *s, const struct sc_event *e) {
    s->blocks_lost += e->count;
}

static void (*const handlers[SC_EV_COUNT])(struct sc_status *s, const struct sc_event *e) = {
    [SC_EV_APP_START] = app_start,
    [SC_EV_APP_END] = app_end,
    [SC_EV_EXECUTOR_ADDED] = sc_status_executor_added,
    [SC_EV_EXECUTOR_REMOVED] = sc_status_executor_removed,
    [SC_EV_JOB_START] = sc_status_job_start,
    [SC_EV_JOB_END] = sc_status_job_end,
    [SC_EV_STAGE_SUBMITTED] = sc_status_stage_submitted,
    [SC_EV_STAGE_COMPLETED] = sc_status_stage_completed,
    [SC_EV_TASK_START] = sc_status_task_start,
    [SC_EV_TASK_END] = sc_status_task_end,
    [SC_EV_BLOCKS_LOST] = blocks_lost,
    [SC_EV_ENVIRONMENT] = sc_status_environment,
    [SC_EV_SQL_START] = sc_status_sql_start,
    [SC_EV_SQL_END] = sc_status_sql_end,
    [SC_EV_DATASET_UPDATED] = sc_status_dataset_updated,
    [SC_EV_DATASET_REMOVED] = sc_status_dataset_removed,
    [SC_EV_STREAM_STARTED] = sc_status_stream_started,
    [SC_EV_STREAM_PROGRESS] = sc_status_stream_progress,
    [SC_EV_STREAM_TERMINATED] = sc_status_stream_terminated,
    [SC_EV_SESSION_STARTED] = sc_status_session_started,
    [SC_EV_SESSION_CLOSED] = sc_status_session_closed,
    [SC_EV_TASK_PROGRESS] = sc_status_task_progress,
    [SC_EV_JOB_PROGRESS] = sc_status_job_progress,
    [SC_EV_SQL_PROGRESS] = sc_status_sql_progress,
    [SC_EV_FLOW] = sc_status_flow,
    [SC_EV_STATEMENT] = sc_status_statement,
};

void sc_status_event(void *status, const struct sc_event *event) {
    struct sc_status *s = status;
    if ((unsigned)event->type >= SC_EV_COUNT || !handlers[event->type])
        return;
    struct sc_event e = *event;
    e.at = clamp_time(e.at);
    e.ms = clamp_time(e.ms);
    if ((unsigned)e.locality >= SC_LOCALITY_COUNT)
        e.locality = SC_ANY_HOST;
    s->last_event = SC_MAX(s->last_event, e.at);
    if (s->run.start == SC_TIME_UNKNOWN && e.at)
        s->run.start = e.at;
    handlers[e.type](s, &e);
    for (const struct kind *kind = kinds; kind < kinds + SC_COUNTOF(kinds); kind++)
        for (void *record; (record = sc_collection_excess(collection_of(s, kind)));)
            kind->delete_record(s, record);
}

void sc_status_summary(const struct sc_status *status, struct sc_app_summary *ret) {
    *ret = status->app;
    ret->is_completed = status->run.state != SC_RUN_RUNNING;
    ret->start_unix_ms = sc_status_unix_ms(status, SC_MAX(status->run.start, (sc_ms)0));
    ret->end_unix_ms = ret->is_completed ? sc_status_unix_ms(status, status->run.end) : 0;
    ret->updated_unix_ms = sc_status_unix_ms(status, status->last_event);
}

sc_ms sc_status_last_event(const struct sc_status *status) {
    return status->last_event;
}

void sc_status_collect(void *status, struct sc_snapshot *snapshot) {
    const struct sc_status *s = status;
    SC_SAMPLE(snapshot, DRIVER_JOBS, s->jobs_succeeded, "succeeded");
    SC_SAMPLE(snapshot, DRIVER_JOBS, s->jobs_failed, "failed");
    SC_SAMPLE(snapshot, DRIVER_JOBS_ACTIVE, s->jobs.active.n);
    SC_SAMPLE(snapshot, DRIVER_STAGES, s->stages_completed);
    SC_SAMPLE(snapshot, DRIVER_TASKS, s->totals.succeeded, "succeeded");
    SC_SAMPLE(snapshot, DRIVER_TASKS, s->totals.failed, "failed");
    for (enum sc_locality level = 0; level < SC_LOCALITY_COUNT; level++)
        SC_SAMPLE(snapshot, DRIVER_TASK_LOCALITY, s->by_locality[level], sc_locality_name(level));
    SC_SAMPLE(snapshot, DRIVER_EXECUTORS, s->executors.active.n);
    SC_SAMPLE(snapshot, DRIVER_SLOTS, s->slots);
    SC_SAMPLE(snapshot, DRIVER_TASKS_RUNNING, s->totals.active);
    SC_SAMPLE(snapshot, DRIVER_SHUFFLE_WRITTEN, s->totals.metrics.v[SC_TM_SHUFFLE_WRITE_BYTES]);
    SC_SAMPLE(snapshot, DRIVER_BLOCKS_LOST, s->blocks_lost);
    sc_snapshot_add_histogram(snapshot, SC_M_DRIVER_TASK_TIME, &s->task_ms, 1e-3);
}
