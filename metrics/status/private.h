/* The handlers of events, and what they share. Nothing is evicted before an event's handler has returned. */
#ifndef SC_METRICS_STATUS_PRIVATE_H
#define SC_METRICS_STATUS_PRIVATE_H

#include "model.h"

/* Bytes that are kept of a string. */
enum {
    MAX_NAME_BYTES = 256,
    MAX_URL_BYTES = 1024,
    MAX_ERROR_BYTES = 4096,
    MAX_DESCRIPTION_BYTES = 4096,
    MAX_DOCUMENT_BYTES = 64 << 10, /* a statement, a plan, a progress report */
};

/* text.c. The setters replace *field, which is NULL without text or memory, and charge `entry` of `c` for it. */
size_t sc_status_cut(const char *text, size_t max_bytes); /* the length that fits, ending where a character ends */
void sc_status_set_text(struct sc_collection *c, struct sc_status_entry *entry, char **field, const char *text,
                        size_t max_bytes);
void sc_status_set_lines(struct sc_collection *c, struct sc_status_entry *entry, char **field, const char *const *lines,
                         size_t n);
void sc_status_set_error(struct sc_collection *c, struct sc_status_entry *entry, struct sc_status_run *run,
                         const struct sc_error *error);

static inline void sc_run_begin(struct sc_status_run *run, sc_ms at) {
    run->state = SC_RUN_RUNNING;
    run->start = at;
    run->end = SC_TIME_UNKNOWN;
}

static inline void sc_run_end(struct sc_status_run *run, enum sc_run_state state, sc_ms at) {
    run->state = state;
    run->end = at;
}

/* When what ends with `e` began, for a record whose first event is missing. */
static inline sc_ms sc_event_start(const struct sc_event *e) {
    return SC_MAX(e->at - e->ms, (sc_ms)0);
}

static inline enum sc_run_state sc_event_outcome(const struct sc_event *e) {
    return !e->error ? SC_RUN_SUCCEEDED : e->error->cls == SC_E_CANCELLED ? SC_RUN_KILLED : SC_RUN_FAILED;
}

/* jobs.c */
void sc_status_job_start(struct sc_status *s, const struct sc_event *e);
void sc_status_job_end(struct sc_status *s, const struct sc_event *e);
void sc_status_close_job(struct sc_status *s, struct sc_status_job *job, enum sc_run_state state, sc_ms at);
void sc_status_link_stage(struct sc_status *s, struct sc_status_job *job, struct sc_status_stage *stage);
void sc_status_update_jobs(struct sc_status *s,
                           const struct sc_status_stage *stage); /* after its latest attempt changed */
void sc_status_delete_job(struct sc_status *s, void *record);

/* stages.c */
struct sc_status_stage *sc_status_declare_stage(struct sc_status *s, const struct sc_stage_info *info);
struct sc_status_attempt *sc_status_need_attempt(struct sc_status *s, const struct sc_event *e, uint32_t id,
                                                 sc_ms start);
void sc_status_stage_submitted(struct sc_status *s, const struct sc_event *e);
void sc_status_stage_completed(struct sc_status *s, const struct sc_event *e);
void sc_status_close_stage(struct sc_status *s, struct sc_status_stage *stage, enum sc_run_state state, sc_ms at);
void sc_status_delete_stage(struct sc_status *s, void *record);

/* tasks.c */
void sc_status_task_start(struct sc_status *s, const struct sc_event *e);
void sc_status_task_end(struct sc_status *s, const struct sc_event *e);
void sc_status_task_progress(struct sc_status *s, const struct sc_event *e);
void sc_status_presume_tasks_killed(struct sc_status *s, struct sc_status_attempt *attempt, sc_ms at);
void sc_status_delete_tasks(struct sc_status *s, struct sc_status_attempt *attempt); /* and its shares */
void sc_status_delete_task(struct sc_status *s, void *record);
void sc_status_delete_share(struct sc_status *s, void *record);

/* progress.c */
void sc_status_set_progress(struct sc_status_progress *progress, struct sc_estimate estimate);
void sc_status_job_progress(struct sc_status *s, const struct sc_event *e);

/* executions.c */
void sc_status_sql_start(struct sc_status *s, const struct sc_event *e);
void sc_status_sql_end(struct sc_status *s, const struct sc_event *e);
void sc_status_sql_progress(struct sc_status *s, const struct sc_event *e);
void sc_status_statement(struct sc_status *s, const struct sc_event *e);
void sc_status_add_execution_job(struct sc_status *s, uint64_t id, uint32_t job);
void sc_status_delete_execution(struct sc_status *s, void *record);

/* executors.c */
void sc_status_executor_added(struct sc_status *s, const struct sc_event *e);
void sc_status_executor_removed(struct sc_status *s, const struct sc_event *e);
void sc_status_dataset_updated(struct sc_status *s, const struct sc_event *e);
void sc_status_dataset_removed(struct sc_status *s, const struct sc_event *e);
void sc_status_delete_executor(struct sc_status *s, void *record);
void sc_status_delete_dataset(struct sc_status *s, void *record);

/* streams.c */
void sc_status_stream_started(struct sc_status *s, const struct sc_event *e);
void sc_status_stream_progress(struct sc_status *s, const struct sc_event *e);
void sc_status_stream_terminated(struct sc_status *s, const struct sc_event *e);
void sc_status_delete_stream(struct sc_status *s, void *record);

/* pipelines.c */
void sc_status_flow(struct sc_status *s, const struct sc_event *e);
void sc_status_delete_flow(struct sc_status *s, void *record);

/* sessions.c */
void sc_status_session_started(struct sc_status *s, const struct sc_event *e);
void sc_status_session_closed(struct sc_status *s, const struct sc_event *e);
void sc_status_delete_session(struct sc_status *s, void *record);

/* environment.c */
void sc_status_environment(struct sc_status *s, const struct sc_event *e);

#endif
