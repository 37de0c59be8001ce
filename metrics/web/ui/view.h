/* One request for a page of an application, and the parts that its pages share. Running out of memory fails `out`. */
#ifndef SC_METRICS_UI_VIEW_H
#define SC_METRICS_UI_VIEW_H

#include "app.h"
#include "html.h"
#include "metrics/status/rows.h"

enum sc_ui_tab {
    SC_TAB_JOBS,
    SC_TAB_STAGES,
    SC_TAB_SQL,
    SC_TAB_STORAGE,
    SC_TAB_EXECUTORS,
    SC_TAB_STREAMING,
    SC_TAB_PIPELINES,
    SC_TAB_CONNECT,
    SC_TAB_THRIFT_SERVER,
    SC_TAB_ENVIRONMENT,
    SC_TAB_COUNT
};

struct sc_ui_view {
    const struct sc_ui_app *app;
    const struct sc_status *status;
    const char *root, *base; /* what links to the server and to the application begin with */
    sc_ms now;
    enum sc_ui_tab tab;
    const struct sc_http_request *request;
    struct sc_http_response *response;
    struct sc_buf *out;
    const struct sc_status_run *span; /* what the timeline cells of a table are drawn against */
};

/* app.c. The record whose key is the parameter `id`; NULL after an error page was written. */
const void *sc_ui_find(struct sc_ui_view *v, const struct sc_collection *c, const char *what);
bool sc_ui_number(const struct sc_ui_view *v, const char *parameter, uint64_t *ret); /* false: absent or malformed */
void sc_ui_error_page(struct sc_ui_view *v, unsigned status, const char *title, const char *text);

/* layout.c. A page begins with sc_ui_begin; app.c ends it. `may_change`: a live page reloads. */
void sc_ui_begin(struct sc_ui_view *v, const char *title, bool may_change);
void sc_ui_end(struct sc_ui_view *v);
/* The heading of a page about one record; its facts follow, then sc_ui_title_end, which shows the error. */
void sc_ui_title(struct sc_ui_view *v, const char *title, const struct sc_status_run *run, const char *subtitle);
void sc_ui_fact(struct sc_ui_view *v, const char *label, const char *text); /* NULL: nothing */
void sc_ui_title_end(struct sc_ui_view *v, const struct sc_status_run *run);
void sc_ui_heading(struct sc_ui_view *v, const char *title, const char *note);
void sc_ui_state(struct sc_ui_view *v, enum sc_run_state state);
void sc_ui_cause(struct sc_ui_view *v, enum sc_cause cause);
void sc_ui_finding(struct sc_ui_view *v, const struct sc_status_attempt *attempt, bool names_stage);
void sc_ui_progress_cell(struct sc_ui_view *v, uint64_t done, uint64_t all, const struct sc_task_totals *totals,
                         struct sc_estimate estimate);
/* The share done and the time left, of what is under way or was cut short; else nothing. */
void sc_ui_estimate(struct sc_ui_view *v, struct sc_estimate estimate);
void sc_ui_estimate_tile(struct sc_ui_view *v, const char *label, struct sc_estimate estimate);
void sc_ui_kill_button(struct sc_ui_view *v, const char *what, uint64_t id,
                       const struct sc_status_run *run); /* "job", "stage" */
void sc_ui_data_tiles(struct sc_ui_view *v, const struct sc_task_totals *totals);
void sc_ui_text_block(struct sc_ui_view *v, const char *title, const char *text, bool is_open);
/* Links by id, which are plain text if the record was evicted. */
void sc_ui_job_link(struct sc_ui_view *v, uint32_t id);
void sc_ui_execution_link(struct sc_ui_view *v, uint64_t id);
void sc_ui_stage_href(struct sc_ui_view *v, const struct sc_status_attempt *attempt); /* writes `<a href="…"` */

/* statement_tables.c */
void sc_ui_changes_cell(struct sc_ui_view *v, const struct sc_statement_info *statement); /* the whole <td> */
void sc_ui_statement_tables(struct sc_ui_view *v, const struct sc_statement_info *statement);

/* time_split.c: where the tasks' time went. */
enum { SC_TIME_PARTS = 6 };
extern const enum sc_task_metric sc_ui_time_parts[SC_TIME_PARTS]; /* the CSS class of part i is "pi" */
void sc_ui_time_split(struct sc_ui_view *v, const struct sc_task_totals *totals);
void sc_ui_time_legend(struct sc_ui_view *v); /* of those cells */
void sc_ui_time_split_cell(struct sc_ui_view *v, const struct sc_task_totals *totals);

/* Drawings. `stages`: rows of struct sc_status_stage, in ascending order of id. */
void sc_ui_timeline(struct sc_ui_view *v, const struct sc_status_attempt *attempt, const struct sc_status_rows *tasks);
void sc_ui_event_timeline(struct sc_ui_view *v); /* executors and jobs */
void sc_ui_stage_graph(struct sc_ui_view *v, const struct sc_status_rows *stages,
                       const struct sc_status_stage *current);
void sc_ui_flame_graph(struct sc_ui_view *v, const struct sc_status_stage *stage); /* and the links that take samples */
void sc_ui_plan_graph(struct sc_ui_view *v, const struct sc_status_plan *plan);

/* Parts that several pages show. The tables take their rows over. */
void sc_ui_job_table(struct sc_ui_view *v, const char *name, const char *title, struct sc_status_rows *jobs);
void sc_ui_stage_table(struct sc_ui_view *v, const char *name, const char *title, struct sc_status_rows *attempts);
void sc_ui_execution_table(struct sc_ui_view *v, const char *name, const char *title,
                           struct sc_status_rows *executions);
void sc_ui_task_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt, struct sc_status_rows *tasks);
void sc_ui_quantile_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt);
void sc_ui_share_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt);
/* Appends the retained attempts of the stages that a job did not skip. */
void sc_ui_add_job_attempts(struct sc_ui_view *v, const struct sc_status_job *job, struct sc_status_rows *attempts);
void sc_ui_job_graph(struct sc_ui_view *v, const struct sc_status_job *job, const struct sc_status_stage *current);
void sc_ui_findings(struct sc_ui_view *v, const struct sc_status_rows *attempts); /* of the longest */

/* The pages. */
void sc_ui_jobs_page(struct sc_ui_view *v);
void sc_ui_job_page(struct sc_ui_view *v);
void sc_ui_pool_page(struct sc_ui_view *v);
void sc_ui_stages_page(struct sc_ui_view *v);
void sc_ui_stage_page(struct sc_ui_view *v);
void sc_ui_flame_graph_page(struct sc_ui_view *v);
void sc_ui_executions_page(struct sc_ui_view *v);
void sc_ui_execution_page(struct sc_ui_view *v);
void sc_ui_storage_page(struct sc_ui_view *v);
void sc_ui_dataset_page(struct sc_ui_view *v);
void sc_ui_executors_page(struct sc_ui_view *v);
void sc_ui_environment_page(struct sc_ui_view *v);
void sc_ui_streams_page(struct sc_ui_view *v);
void sc_ui_stream_page(struct sc_ui_view *v);
void sc_ui_pipelines_page(struct sc_ui_view *v);
void sc_ui_sessions_page(struct sc_ui_view *v);
void sc_ui_session_page(struct sc_ui_view *v);

static inline void sc_ui_free_rows(struct sc_ui_view *v, struct sc_status_rows *rows) {
    v->out->failed |= rows->failed;
    sc_status_rows_free(rows);
}

static inline double sc_ui_ratio(uint64_t part, uint64_t all) {
    return all ? SC_MIN((double)part / (double)all, 1.0) : 0;
}

static inline const char *sc_ui_sessions_path(const struct sc_ui_view *v) {
    return v->status->is_thrift_server ? "sqlserver" : "connect";
}

#endif
