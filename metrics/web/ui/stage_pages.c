/* /stages/ and /stages/stage/. */
#include "table.h"

#define ATTEMPT(field) offsetof(struct sc_status_attempt, field)

static uint64_t id_key(const struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    (void)v;
    return attempt->stage->entry.key << 32 | attempt->id;
}

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    sc_html(v->out, "<td class=\"n\">");
    sc_ui_stage_href(v, attempt);
    sc_html(v->out, ">%" PRIu64 "</a>", attempt->stage->entry.key);
    if (attempt->id)
        sc_html(v->out, " <small>retry %" PRIu32 "</small>", attempt->id);
    sc_html(v->out, "</td>");
}

static void put_name(struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    struct sc_finding finding;
    sc_status_finding(attempt, v->now, &finding);
    sc_html(v->out, "<td class=\"w\"><div>");
    sc_ui_cause(v, finding.cause);
    sc_ui_stage_href(v, attempt);
    sc_html(v->out, ">%s</a></div>", attempt->stage->name ? attempt->stage->name : "(no name)");
    if (attempt->run.error)
        sc_html(v->out, "<div><small class=\"t3\">%.300s</small></div>", attempt->run.error);
    sc_html(v->out, "</td>");
}

static void put_job_links(struct sc_ui_view *v, const struct sc_status_stage *stage) {
    for (uint32_t i = 0; i < stage->n_jobs; i++) {
        sc_html(v->out, "%s", i ? ", " : "");
        sc_ui_job_link(v, stage->jobs[i].job);
    }
}

static void put_jobs(struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    sc_html(v->out, "<td class=\"n\">");
    put_job_links(v, attempt->stage);
    sc_html(v->out, "</td>");
}

static void put_state(struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    sc_html(v->out, "<td>");
    sc_ui_state(v, attempt->run.state);
    sc_ui_kill_button(v, "stage", attempt->stage->entry.key, &attempt->run);
    sc_html(v->out, "</td>");
}

static void put_tasks(struct sc_ui_view *v, const void *record) {
    const struct sc_status_attempt *attempt = record;
    if (attempt->n_tasks || attempt->run.start != SC_TIME_UNKNOWN)
        sc_ui_progress_cell(v, attempt->n_done, attempt->n_tasks, &attempt->totals,
                            sc_status_attempt_estimate(attempt));
    else
        sc_html(v->out, "<td></td>");
}

/* The result of a stage that writes a table is the list of its files. */
static uint64_t rows_out(const struct sc_ui_view *v, const void *record) {
    const uint64_t *metrics = ((const struct sc_status_attempt *)record)->totals.metrics.v;
    (void)v;
    return metrics[SC_TM_OUTPUT_ROWS] ? metrics[SC_TM_OUTPUT_ROWS]
                                      : metrics[SC_TM_SHUFFLE_WRITE_ROWS] + metrics[SC_TM_RESULT_ROWS];
}

static void put_rows_out(struct sc_ui_view *v, const void *record) {
    uint64_t rows = rows_out(v, record);
    sc_html(v->out, "<td class=\"n\">%s</td>", rows ? SC_COUNT_TEXT(rows) : "");
}

void sc_ui_stage_table(struct sc_ui_view *v, const char *name, const char *title, struct sc_status_rows *attempts) {
    static const struct sc_ui_column columns[] = {
        {"Stage", SC_COLUMN_CUSTOM, .is_number = true, .cell = put_id, .key = id_key},
        {"Name", SC_COLUMN_CUSTOM, .cell = put_name},
        {"Job", SC_COLUMN_CUSTOM, .is_number = true, .cell = put_jobs},
        {"State", SC_COLUMN_STATE, ATTEMPT(run), .cell = put_state},
        {"Submitted", SC_COLUMN_START, ATTEMPT(run), .is_optional = true},
        {"Duration", SC_COLUMN_DURATION, ATTEMPT(run)},
        {"Timeline", SC_COLUMN_TIMELINE, ATTEMPT(run)},
        {"Tasks", SC_COLUMN_NUMBER, ATTEMPT(n_tasks), .has_bar = true, .cell = put_tasks},
        {"Task time", SC_COLUMN_TASK_TIME, ATTEMPT(totals), .is_optional = true},
        {"Rows out", SC_COLUMN_CUSTOM, .is_optional = true, .is_number = true, .cell = put_rows_out, .key = rows_out},
        {"Input", SC_COLUMN_MEASURE, ATTEMPT(totals), SC_MEASURE(INPUT_BYTES)},
        {"Output", SC_COLUMN_MEASURE, ATTEMPT(totals), SC_MEASURE(OUTPUT_BYTES)},
        {"Shuffle read", SC_COLUMN_MEASURE, ATTEMPT(totals), SC_MEASURE_SHUFFLE_READ},
        {"Shuffle write", SC_COLUMN_MEASURE, ATTEMPT(totals), SC_MEASURE(SHUFFLE_WRITE_BYTES)},
        {"Spill", SC_COLUMN_MEASURE, ATTEMPT(totals), SC_MEASURE(SPILL_BYTES)},
    };
    sc_ui_table(v, &(struct sc_ui_table){name, title, .columns = columns, SC_COUNTOF(columns)}, attempts);
}

#define STATE_BIT(name) (1u << SC_RUN_##name)

void sc_ui_stages_page(struct sc_ui_view *v) {
    static const struct {
        const char *name, *title;
        unsigned states;
    } groups[] = {
        {"running", "Running stages", STATE_BIT(RUNNING)},
        {"pending", "Pending stages", STATE_BIT(PENDING)},
        {"finished", "Finished stages",
         STATE_BIT(SUCCEEDED) | STATE_BIT(FAILED) | STATE_BIT(KILLED) | STATE_BIT(UNKNOWN)},
        {"skipped", "Skipped stages", STATE_BIT(SKIPPED)},
    };
    struct sc_status_rows all = sc_status_list_attempts(v->status);
    sc_ui_begin(v, "Stages", true);
    if (!all.n)
        sc_html(v->out, "<div class=\"table\"><p class=\"none\">No stages.</p></div>\n");
    for (size_t g = 0; g < SC_COUNTOF(groups); g++) {
        struct sc_status_rows rows = {0};
        for (size_t i = all.n; i--;) {
            const struct sc_status_attempt *attempt = all.items[i].record;
            if (groups[g].states >> attempt->run.state & 1)
                sc_status_rows_add(&rows, 0, attempt);
        }
        sc_ui_stage_table(v, groups[g].name, groups[g].title, &rows);
    }
    sc_ui_free_rows(v, &all);
}

/* ---- one stage ---- */

static void put_other_attempts(struct sc_ui_view *v, const struct sc_status_attempt *shown) {
    if (!shown->stage->latest->previous)
        return;
    sc_html(v->out, "<span><b>Other attempts</b>");
    for (const struct sc_status_attempt *attempt = shown->stage->latest; attempt; attempt = attempt->previous) {
        if (attempt == shown)
            continue;
        sc_ui_stage_href(v, attempt);
        sc_html(v->out, ">%" PRIu32 "</a> ", attempt->id);
    }
    sc_html(v->out, "</span>");
}

static void put_stage_title(struct sc_ui_view *v, const struct sc_status_attempt *attempt, const char *title) {
    static const char *const localities[SC_LOCALITY_COUNT] = {"Process-local", "Node-local", "On any host"};
    const struct sc_status_job *job = sc_status_stage_job(v->status, attempt->stage);
    sc_ui_title(v, title, &attempt->run, attempt->stage->name);
    if (attempt->stage->n_jobs) {
        sc_html(v->out, "<span><b>Job</b>");
        put_job_links(v, attempt->stage);
        sc_html(v->out, "</span>");
    }
    if (job && job->execution) {
        sc_html(v->out, "<span><b>Query</b>");
        sc_ui_execution_link(v, job->execution - 1);
        sc_html(v->out, "</span>");
    }
    put_other_attempts(v, attempt);
    for (enum sc_locality level = 0; level < SC_LOCALITY_COUNT; level++)
        if (attempt->by_locality[level])
            sc_ui_fact(v, SC_F("%s tasks", localities[level]), SC_COUNT_TEXT(attempt->by_locality[level]));
    sc_ui_kill_button(v, "stage", attempt->stage->entry.key, &attempt->run);
    sc_ui_title_end(v, &attempt->run);
}

static void put_stage_tiles(struct sc_ui_view *v, const struct sc_status_attempt *attempt) {
    const struct sc_task_totals *totals = &attempt->totals;
    sc_page_tiles(v->out);
    sc_page_tile(v->out, "Duration", -1, "%s", SC_TIME_TEXT(sc_run_duration(&attempt->run, v->now)));
    sc_ui_estimate_tile(v, "Done", sc_status_attempt_estimate(attempt));
    sc_page_tile(v->out, "Tasks", sc_ui_ratio(attempt->n_done, attempt->n_tasks), "%s of %s",
                 SC_COUNT_TEXT(attempt->n_done), SC_COUNT_TEXT(attempt->n_tasks));
    if (totals->failed || totals->killed)
        sc_html(v->out, "<div class=\"tile\"><span>Failed tasks</span><p>%s</p><small>%s killed</small></div>",
                SC_COUNT_TEXT(totals->failed), SC_COUNT_TEXT(totals->killed));
    sc_ui_data_tiles(v, totals);
    if (totals->metrics.v[SC_TM_PEAK_MEMORY])
        sc_page_tile(v->out, "Peak memory of a task", -1, "%s", SC_BYTES_TEXT(totals->metrics.v[SC_TM_PEAK_MEMORY]));
    sc_page_tiles_end(v->out);
}

static const struct sc_status_attempt *find_attempt(struct sc_ui_view *v) {
    const struct sc_status_stage *stage = sc_ui_find(v, &v->status->stages, "stage");
    uint64_t id;
    if (!stage || !sc_http_query(v->request, "attempt"))
        return stage ? stage->latest : NULL;
    if (!sc_ui_number(v, "attempt", &id)) {
        sc_ui_error_page(v, 400, "Bad request", "The parameter attempt must be a number.");
        return NULL;
    }
    const struct sc_status_attempt *attempt = id <= UINT32_MAX ? sc_status_find_attempt(stage, (uint32_t)id) : NULL;
    if (!attempt)
        sc_ui_error_page(v, 404, "Not found",
                         SC_F("Stage %" PRIu64 " has no attempt %" PRIu64 ".", stage->entry.key, id));
    return attempt;
}

static void put_stage_graph(struct sc_ui_view *v, const struct sc_status_stage *stage) {
    const struct sc_status_job *job = sc_status_stage_job(v->status, stage);
    struct sc_status_row only = {stage->entry.key, stage};
    if (job)
        sc_ui_job_graph(v, job, stage);
    else
        sc_ui_stage_graph(v, &(struct sc_status_rows){.items = &only, .n = 1}, stage);
}

void sc_ui_stage_page(struct sc_ui_view *v) {
    const struct sc_status_attempt *attempt = find_attempt(v);
    if (!attempt)
        return;
    const char *retry = attempt->id ? SC_F(", retry %" PRIu32, attempt->id) : "";
    const char *title = SC_F("Stage %" PRIu64 "%s", attempt->stage->entry.key, retry);
    struct sc_status_rows tasks = sc_status_list_tasks(attempt);
    sc_ui_begin(v, title, !attempt->stage->entry.is_finished);
    put_stage_title(v, attempt, title);
    sc_ui_finding(v, attempt, false);
    put_stage_tiles(v, attempt);
    sc_ui_time_split(v, &attempt->totals);
    sc_ui_flame_graph(v, attempt->stage);
    sc_ui_timeline(v, attempt, &tasks);
    sc_ui_quantile_table(v, attempt);
    put_stage_graph(v, attempt->stage);
    sc_ui_share_table(v, attempt);
    sc_ui_task_table(v, attempt, &tasks);
}
