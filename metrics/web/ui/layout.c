/* The frame of a page, and the small parts that recur in it. */
#include "view.h"
#include "web_assets.h"

static const struct {
    const char *title, *path;
} tabs[SC_TAB_COUNT] = {
    [SC_TAB_JOBS] = {"Jobs", "jobs"},
    [SC_TAB_STAGES] = {"Stages", "stages"},
    [SC_TAB_SQL] = {"SQL / DataFrame", "SQL"},
    [SC_TAB_STORAGE] = {"Storage", "storage"},
    [SC_TAB_EXECUTORS] = {"Executors", "executors"},
    [SC_TAB_STREAMING] = {"Streaming", "StreamingQuery"},
    [SC_TAB_PIPELINES] = {"Pipelines", "pipelines"},
    [SC_TAB_CONNECT] = {"Connect", "connect"},
    [SC_TAB_THRIFT_SERVER] = {"JDBC/ODBC Server", "sqlserver"},
    [SC_TAB_ENVIRONMENT] = {"Environment", "environment"},
};

static const struct {
    const char *text, *tone;
} states[SC_RUN_STATE_COUNT] = {
    [SC_RUN_PENDING] = {"PENDING", "t0"},     [SC_RUN_RUNNING] = {"RUNNING", "t4"},
    [SC_RUN_SUCCEEDED] = {"SUCCEEDED", "t1"}, [SC_RUN_FAILED] = {"FAILED", "t3"},
    [SC_RUN_KILLED] = {"KILLED", "t2"},       [SC_RUN_SKIPPED] = {"SKIPPED", "t0"},
    [SC_RUN_UNKNOWN] = {"UNFINISHED", "t2"},
};

static bool has_tab(const struct sc_ui_view *v, enum sc_ui_tab tab) {
    if (tab == SC_TAB_STREAMING)
        return v->tab == tab || sc_collection_size(&v->status->streams);
    if (tab == SC_TAB_PIPELINES)
        return v->tab == tab || sc_collection_size(&v->status->flows);
    if (tab == SC_TAB_THRIFT_SERVER)
        return v->tab == tab || v->status->is_thrift_server;
    return tab != SC_TAB_CONNECT || v->tab == tab ||
           (sc_collection_size(&v->status->sessions) && !v->status->is_thrift_server);
}

static void put_app_state(struct sc_ui_view *v) {
    const char *text = "IDLE", *tone = "t0";
    if (v->status->run.state != SC_RUN_RUNNING) {
        text = "FINISHED";
    } else if (!v->app->is_live) {
        text = "INCOMPLETE";
        tone = "t2";
    } else if (v->status->jobs.active.n) {
        text = "RUNNING";
        tone = "t4";
    }
    sc_html(v->out, "<span class=\"badge %s\">%s</span>", tone, text);
}

void sc_ui_begin(struct sc_ui_view *v, const char *title, bool may_change) {
    struct sc_buf *out = v->out;
    const struct sc_app_summary *app = &v->status->app;
    sc_html(out,
            "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
            "<meta name=\"viewport\" content=\"width=device-width\"><link rel=\"icon\" href=\"data:,\">"
            "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'; "
            "script-src 'self'; img-src data:; form-action 'self'; base-uri 'none'\">");
    if (v->app->is_live && may_change)
        sc_html(out, "<meta http-equiv=\"refresh\" content=\"5\">");
    if (v->app->can_kill)
        sc_html(out, "<script src=\"%s/static/kill.js\"></script>", v->base);
    sc_html(out, "<title>%s · %s · sparkc</title>", title, app->name);
    sc_put_fmt(out, "<style>%s%s%s</style></head>\n", SC_ASSET_PAGE_CSS, SC_ASSET_APP_CSS, SC_ASSET_GRAPHS_CSS);
    sc_html(out, "<body><header><h1><a href=\"%s/\"><b>sparkc</b></a><span>%.80s</span></h1>", v->root, app->name);
    put_app_state(v);
    sc_html(out, "<code>%s</code></header>\n<nav><div>", app->id);
    for (enum sc_ui_tab tab = 0; tab < SC_TAB_COUNT; tab++)
        if (has_tab(v, tab))
            sc_html(out, "<a class=\"%s\" href=\"%s/%s/\">%s</a>", tab == v->tab ? "here" : "", v->base, tabs[tab].path,
                    tabs[tab].title);
    sc_html(out, "</div></nav>\n<main>");
    if (v->app->notice)
        sc_html(out, "<div class=\"callout t2\" role=\"status\"><p>%s</p></div>", v->app->notice);
}

void sc_ui_end(struct sc_ui_view *v) {
    if (v->app->is_live)
        sc_html(v->out, "</main>\n<footer><a href=\"%s/metrics\">/metrics</a>", v->root);
    else
        sc_html(v->out, "</main>\n<footer><a href=\"%s/\">All applications</a>", v->root);
    sc_html(v->out, "<a href=\"%s/api/v1/applications\">/api/v1</a>", v->root);
    sc_html(v->out, "sparkc " SC_VERSION " · times are UTC</footer></body></html>\n");
}

void sc_ui_state(struct sc_ui_view *v, enum sc_run_state state) {
    sc_html(v->out, "<span class=\"badge %s\">%s</span>", states[state].tone, states[state].text);
}

void sc_ui_title(struct sc_ui_view *v, const char *title, const struct sc_status_run *run, const char *subtitle) {
    sc_html(v->out, "<div class=\"title\"><h2>%s</h2>", title);
    if (run)
        sc_ui_state(v, run->state);
    sc_html(v->out, "<p>%.300s</p></div>\n<div class=\"facts\">", subtitle);
    if (run && run->start != SC_TIME_UNKNOWN)
        sc_ui_fact(v, "Started", SC_DATE_TEXT(sc_status_unix_ms(v->status, run->start)));
}

void sc_ui_fact(struct sc_ui_view *v, const char *label, const char *text) {
    if (text && *text)
        sc_html(v->out, "<span><b>%s</b>%s</span>", label, text);
}

void sc_ui_title_end(struct sc_ui_view *v, const struct sc_status_run *run) {
    sc_html(v->out, "</div>\n");
    if (!run || !run->error)
        return;
    bool is_killed = run->state == SC_RUN_KILLED;
    sc_html(v->out, "<div class=\"callout %s\"><b>%s</b><pre>%s</pre></div>\n", is_killed ? "t2" : "t3",
            is_killed ? "Killed" : "Failed", run->error);
}

void sc_ui_heading(struct sc_ui_view *v, const char *title, const char *note) {
    sc_html(v->out, "<h2>%s<small>%s</small></h2>\n", title, note);
}

void sc_ui_cause(struct sc_ui_view *v, enum sc_cause cause) {
    if (cause != SC_CAUSE_NONE)
        sc_html(v->out, "<span class=\"badge t2\">%s</span>", sc_cause_name(cause));
}

void sc_ui_finding(struct sc_ui_view *v, const struct sc_status_attempt *attempt, bool names_stage) {
    struct sc_finding finding;
    sc_status_finding(attempt, v->now, &finding);
    if (finding.cause == SC_CAUSE_NONE)
        return;
    sc_html(v->out, "<div class=\"callout finding t2\"><b>Likely cause%s: %s</b>",
            attempt->run.state == SC_RUN_RUNNING ? " so far" : "", sc_cause_name(finding.cause));
    if (names_stage) {
        sc_ui_stage_href(v, attempt);
        sc_html(v->out, ">Stage %" PRIu64 ", %s</a>", attempt->stage->entry.key,
                SC_TIME_TEXT(sc_run_duration(&attempt->run, v->now)));
    }
    sc_html(v->out, "<p>%s</p></div>\n", finding.text);
}

/* A log may be that of a driver that was killed, whose jobs never end. */
static bool has_time_left(const struct sc_ui_view *v, struct sc_estimate estimate) {
    return v->app->is_live && estimate.left_ms >= 0;
}

static const char *time_left(char text[SC_PAGE_TEXT], sc_ms ms) {
    return ms < 60000 ? sc_fmt_into(text, SC_PAGE_TEXT, "%" PRId64 " s", ms / 1000 + 1) : sc_page_time(text, ms);
}

void sc_ui_estimate(struct sc_ui_view *v, struct sc_estimate estimate) {
    char text[SC_PAGE_TEXT];
    if (estimate.share <= 0 || estimate.share >= 1)
        return;
    sc_html(v->out, " <small>%u%% done", sc_share_percent(estimate.share));
    if (has_time_left(v, estimate))
        sc_html(v->out, ", %s left", time_left(text, estimate.left_ms));
    sc_html(v->out, "</small>");
}

void sc_ui_estimate_tile(struct sc_ui_view *v, const char *label, struct sc_estimate estimate) {
    char text[SC_PAGE_TEXT];
    if (estimate.share <= 0 || estimate.share >= 1)
        return;
    sc_page_tile(v->out, label, estimate.share, "%u%%", sc_share_percent(estimate.share));
    if (has_time_left(v, estimate))
        sc_page_tile(v->out, "Time left", -1, "about %s", time_left(text, estimate.left_ms));
}

void sc_ui_progress_cell(struct sc_ui_view *v, uint64_t done, uint64_t all, const struct sc_task_totals *totals,
                         struct sc_estimate estimate) {
    sc_html(v->out, "<td>%s of %s", SC_COUNT_TEXT(done), SC_COUNT_TEXT(all));
    if (totals->active)
        sc_html(v->out, " <small>%s running</small>", SC_COUNT_TEXT(totals->active));
    if (totals->failed)
        sc_html(v->out, " <small class=\"t3\">%s failed</small>", SC_COUNT_TEXT(totals->failed));
    if (totals->killed)
        sc_html(v->out, " <small>%s killed</small>", SC_COUNT_TEXT(totals->killed));
    sc_ui_estimate(v, estimate);
    const double begun = sc_ui_ratio(done + totals->active, all);
    sc_html(
        v->out,
        "<span class=\"bar\"><i style=\"width:%.1f%%\"></i><i class=\"now\" style=\"width:%.1f%%\"></i></span></td>",
        100 * estimate.share, 100 * SC_MAX(begun - estimate.share, 0.0));
}

void sc_ui_kill_button(struct sc_ui_view *v, const char *what, uint64_t id, const struct sc_status_run *run) {
    if (!v->app->can_kill || run->state != SC_RUN_RUNNING)
        return;
    sc_html(v->out,
            "<form method=\"post\" action=\"%s/%ss/%s/kill/?id=%" PRIu64 "\" data-question=\"Kill %s %" PRIu64
            "? Its query fails.\"><button>Kill</button></form>",
            v->base, what, what, id, what, id);
}

void sc_ui_data_tiles(struct sc_ui_view *v, const struct sc_task_totals *totals) {
    static const struct {
        const char *label;
        uint64_t bytes, rows;
    } tiles[] = {
        {"Input", SC_MEASURE(INPUT_BYTES), SC_MEASURE(INPUT_ROWS)},
        {"Shuffle read", SC_MEASURE_SHUFFLE_READ, SC_MEASURE(SHUFFLE_READ_ROWS)},
        {"Shuffle write", SC_MEASURE(SHUFFLE_WRITE_BYTES), SC_MEASURE(SHUFFLE_WRITE_ROWS)},
        {"Output", SC_MEASURE(OUTPUT_BYTES), SC_MEASURE(OUTPUT_ROWS)},
        {"Result", SC_MEASURE(RESULT_BYTES), SC_MEASURE(RESULT_ROWS)},
        {"Spill", SC_MEASURE(SPILL_BYTES), 0},
    };
    for (size_t i = 0; i < SC_COUNTOF(tiles); i++) {
        uint64_t bytes = sc_status_total_measure(totals, tiles[i].bytes);
        uint64_t rows = sc_status_total_measure(totals, tiles[i].rows);
        const char *rows_text = rows ? SC_F("%s row%s", SC_COUNT_TEXT(rows), rows == 1 ? "" : "s") : "";
        if (bytes || rows)
            sc_html(v->out, "<div class=\"tile\"><span>%s</span><p>%s</p><small>%s</small></div>", tiles[i].label,
                    bytes ? SC_BYTES_TEXT(bytes) : SC_COUNT_TEXT(rows), bytes ? rows_text : "rows");
    }
}

void sc_ui_text_block(struct sc_ui_view *v, const char *title, const char *text, bool is_open) {
    if (text && *text)
        sc_html(v->out, "<details %s><summary>%s</summary><div class=\"card\"><pre>%s</pre></div></details>\n",
                is_open ? "open" : "", title, text);
}

void sc_ui_job_link(struct sc_ui_view *v, uint32_t id) {
    if (sc_collection_find(&v->status->jobs, id))
        sc_html(v->out, "<a href=\"%s/jobs/job/?id=%" PRIu32 "\">%" PRIu32 "</a>", v->base, id, id);
    else
        sc_html(v->out, "%" PRIu32, id);
}

void sc_ui_execution_link(struct sc_ui_view *v, uint64_t id) {
    if (sc_collection_find(&v->status->executions, id))
        sc_html(v->out, "<a href=\"%s/SQL/execution/?id=%" PRIu64 "\">%" PRIu64 "</a>", v->base, id, id);
    else
        sc_html(v->out, "%" PRIu64, id);
}

void sc_ui_stage_href(struct sc_ui_view *v, const struct sc_status_attempt *attempt) {
    sc_html(v->out, "<a href=\"%s/stages/stage/?id=%" PRIu64 "&amp;attempt=%" PRIu32 "\"", v->base,
            attempt->stage->entry.key, attempt->id);
}
