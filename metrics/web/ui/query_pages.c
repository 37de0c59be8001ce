/* /SQL/ and /SQL/execution/. */
#include "metrics/events/algorithms.h"
#include "table.h"

#define EXECUTION(field) offsetof(struct sc_status_execution, field)
#define OPERATOR(field) offsetof(struct sc_plan_node, field)

enum { MAX_JOB_LINKS = 5 };

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_execution *execution = record;
    sc_html(v->out, "<td class=\"n\">");
    sc_ui_execution_link(v, execution->entry.key);
    sc_html(v->out, "</td>");
}

/* Of its longest stage that has a finding. */
static enum sc_cause find_cause(const struct sc_ui_view *v, const struct sc_status_execution *execution) {
    const struct sc_status_job *worst = NULL;
    for (uint32_t i = 0; i < execution->n_jobs; i++) {
        const struct sc_status_job *job = sc_collection_find(&v->status->jobs, execution->jobs[i]);
        if (job && job->cause != SC_CAUSE_NONE && (!worst || job->cause_ms > worst->cause_ms))
            worst = job;
    }
    return worst ? worst->cause : SC_CAUSE_NONE;
}

static void put_description(struct sc_ui_view *v, const void *record) {
    const struct sc_status_execution *execution = record;
    sc_html(v->out, "<td class=\"w\"><div>");
    sc_ui_cause(v, find_cause(v, execution));
    sc_html(v->out, "<a href=\"%s/SQL/execution/?id=%" PRIu64 "\">%.400s</a></div>", v->base, execution->entry.key,
            execution->description ? execution->description : "(no description)");
    if (execution->run.error)
        sc_html(v->out, "<div><small class=\"t3\">%.300s</small></div>", execution->run.error);
    sc_html(v->out, "</td>");
}

static void put_state(struct sc_ui_view *v, const void *record) {
    const struct sc_status_execution *execution = record;
    sc_html(v->out, "<td>");
    sc_ui_state(v, execution->run.state);
    sc_ui_estimate(v, sc_status_execution_estimate(v->status, execution));
    sc_html(v->out, "</td>");
}

static void put_job_links(struct sc_ui_view *v, const struct sc_status_execution *execution) {
    uint32_t n = SC_MIN(execution->n_jobs, (uint32_t)MAX_JOB_LINKS);
    for (uint32_t i = 0; i < n; i++) {
        sc_html(v->out, "%s", i ? ", " : "");
        sc_ui_job_link(v, execution->jobs[i]);
    }
    if (n < execution->n_jobs)
        sc_html(v->out, " <small>and %s more</small>",
                SC_COUNT_TEXT(execution->n_jobs - n + execution->n_omitted_jobs));
}

static void put_jobs(struct sc_ui_view *v, const void *record) {
    sc_html(v->out, "<td>");
    put_job_links(v, record);
    sc_html(v->out, "</td>");
}

static void put_changes(struct sc_ui_view *v, const void *record) {
    sc_ui_changes_cell(v, &((const struct sc_status_execution *)record)->statement.info);
}

static uint64_t count_changes(const struct sc_ui_view *v, const void *record) {
    (void)v;
    return ((const struct sc_status_execution *)record)->statement.info.n_changes;
}

void sc_ui_execution_table(struct sc_ui_view *v, const char *name, const char *title,
                           struct sc_status_rows *executions) {
    static const struct sc_ui_column columns[] = {
        {"Query", SC_COLUMN_COUNT, EXECUTION(entry.key), .cell = put_id},
        {"Description", SC_COLUMN_CUSTOM, .cell = put_description},
        {"User", SC_COLUMN_TEXT, EXECUTION(user), .is_optional = true},
        {"Changes", SC_COLUMN_CUSTOM, .is_optional = true, .cell = put_changes, .key = count_changes},
        {"State", SC_COLUMN_STATE, EXECUTION(run), .cell = put_state},
        {"Submitted", SC_COLUMN_START, EXECUTION(run)},
        {"Duration", SC_COLUMN_DURATION, EXECUTION(run)},
        {"Jobs", SC_COLUMN_CUSTOM, .cell = put_jobs},
    };
    sc_ui_table(v, &(struct sc_ui_table){name, title, .columns = columns, SC_COUNTOF(columns)}, executions);
}

void sc_ui_executions_page(struct sc_ui_view *v) {
    const struct sc_collection *executions = &v->status->executions;
    struct sc_status_rows running = sc_ui_newest(executions, false), finished = sc_ui_newest(executions, true);
    bool is_partial = executions->n_added > sc_collection_size(executions);
    sc_ui_begin(v, "Queries", true);
    if (!sc_collection_size(executions))
        sc_html(v->out, "<div class=\"table\"><p class=\"none\">No queries.</p></div>\n");
    sc_ui_execution_table(v, "running", "Running queries", &running);
    sc_ui_execution_table(v, "finished", is_partial ? "Latest finished queries" : "Finished queries", &finished);
}

/* ---- one query ---- */

static void put_operator_time(struct sc_ui_view *v, const void *record) {
    const struct sc_plan_node *op = record;
    sc_html(v->out, "<td class=\"n\">%s</td>", SC_AMOUNT_TEXT(SC_UNIT_NS, op->time_ns));
}

static uint64_t algorithms_of(const struct sc_ui_view *v, const void *record) {
    const struct sc_plan_node *op = record;
    (void)v;
    return op->algorithms;
}

static void put_algorithms(struct sc_ui_view *v, const void *record) {
    const struct sc_plan_node *op = record;
    sc_html(v->out, "<td>%s</td>", SC_ALGORITHMS_TEXT(op->algorithms));
}

static void put_operators(struct sc_ui_view *v, const struct sc_status_plan *plan) {
    static const struct sc_ui_column columns[] = {
        {"Operator", SC_COLUMN_TEXT, OPERATOR(name)},
        {"Details", SC_COLUMN_LONG_TEXT, OPERATOR(detail)},
        {"Algorithms", SC_COLUMN_CUSTOM, .is_optional = true, .cell = put_algorithms, .key = algorithms_of},
        {"Rows", SC_COLUMN_COUNT, OPERATOR(rows)},
        {"Time", SC_COLUMN_COUNT, OPERATOR(time_ns), .cell = put_operator_time},
        {"Peak memory", SC_COLUMN_BYTES, OPERATOR(peak_bytes), .is_optional = true},
        {"Spill", SC_COLUMN_BYTES, OPERATOR(spill_bytes), .is_optional = true},
        {"Written files", SC_COLUMN_COUNT, OPERATOR(written_files), .is_optional = true},
        {"Written output", SC_COLUMN_BYTES, OPERATOR(written_bytes), .is_optional = true},
    };
    struct sc_status_rows operators = {0};
    for (uint32_t i = 0; plan && i < plan->n_nodes; i++)
        if (plan->nodes[i].has_metrics)
            sc_status_rows_add(&operators, ~plan->nodes[i].time_ns, &plan->nodes[i]);
    sc_status_rows_sort(&operators);
    sc_ui_table(v, &(struct sc_ui_table){"operators", "Operators", .columns = columns, SC_COUNTOF(columns)},
                &operators);
}

static void put_execution_title(struct sc_ui_view *v, const struct sc_status_execution *execution, const char *title) {
    sc_ui_title(v, title, &execution->run, execution->description);
    sc_ui_fact(v, "User", execution->user);
    sc_ui_fact(v, "Kind", execution->statement.info.kind);
    if (execution->n_jobs) {
        sc_html(v->out, "<span><b>Jobs</b>");
        put_job_links(v, execution);
        sc_html(v->out, "</span>");
    }
    if (execution->session) {
        sc_html(v->out, "<span><b>Session</b><a href=\"%s/%s/session/?id=", v->base, sc_ui_sessions_path(v));
        sc_html_query_value(v->out, execution->session);
        sc_html(v->out, "\">%s</a></span>", execution->session);
    }
    sc_ui_title_end(v, &execution->run);
}

struct work {
    struct sc_status_rows jobs, attempts;
    struct sc_task_totals totals;
};

static void gather_work(struct sc_ui_view *v, const struct sc_status_execution *execution, struct work *ret) {
    enum { MAX_ATTEMPTS = 100000 }; /* jobs may share stages, so this is not bounded by the store */
    for (uint32_t i = 0; i < execution->n_jobs; i++) {
        const struct sc_status_job *job = sc_collection_find(&v->status->jobs, execution->jobs[i]);
        if (!job)
            continue;
        sc_status_rows_add(&ret->jobs, 0, job);
        if (ret->attempts.n < MAX_ATTEMPTS)
            sc_ui_add_job_attempts(v, job, &ret->attempts);
        ret->totals.time_ms += job->totals.time_ms;
        sc_task_metrics_merge(&ret->totals.metrics, &job->totals.metrics);
    }
    sc_status_rows_sort(&ret->attempts);
    size_t n = 0;
    for (size_t i = 0; i < ret->attempts.n; i++)
        if (!n || ret->attempts.items[i].key != ret->attempts.items[n - 1].key)
            ret->attempts.items[n++] = ret->attempts.items[i];
    ret->attempts.n = n;
}

void sc_ui_execution_page(struct sc_ui_view *v) {
    const struct sc_status_execution *execution = sc_ui_find(v, &v->status->executions, "query");
    if (!execution)
        return;
    const char *title = SC_F("Query %" PRIu64, execution->entry.key);
    struct work work = {0};
    gather_work(v, execution, &work);
    sc_ui_begin(v, title, !execution->entry.is_finished);
    put_execution_title(v, execution, title);
    sc_ui_findings(v, &work.attempts);
    sc_page_tiles(v->out);
    sc_page_tile(v->out, "Duration", -1, "%s", SC_TIME_TEXT(sc_run_duration(&execution->run, v->now)));
    sc_ui_estimate_tile(v, execution->n_jobs > 1 ? "Done of the latest job" : "Done",
                        sc_status_execution_estimate(v->status, execution));
    sc_ui_data_tiles(v, &work.totals);
    sc_page_tiles_end(v->out);
    sc_ui_statement_tables(v, &execution->statement.info);
    sc_ui_time_split(v, &work.totals);
    sc_ui_plan_graph(v, execution->plan);
    v->span = &execution->run;
    sc_ui_job_table(v, "jobs", "Jobs", &work.jobs);
    sc_ui_stage_table(v, "stages", "Stages", &work.attempts);
    put_operators(v, execution->plan);
    const char *text = execution->statement.info.text; /* a job description takes its place in the title */
    sc_ui_text_block(v, "Statement", text ? text : execution->description, true);
    sc_ui_text_block(v, "Plan as text", execution->plan ? execution->plan->text : NULL, false);
}
