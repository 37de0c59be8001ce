/* One application's page: its executors, those that have ended too, with links to their logs. */
#include "kill.h"
#include "metrics/web/ui/html.h"

#define PAST_EXECUTORS_MAX 100

struct past_executor {
    struct past_executor *next;
    uint32_t id;
    Sc__ExecutorStatus status;
    Sc__Address log_server; /* port 0: its worker serves no logs */
    char host[256], reason[512];
};

static void put_links(struct sc_buf *b, const Sc__Address *server, const char *id, int64_t executor_id) {
    char out[SC_LOG_URL_CHARS], err[SC_LOG_URL_CHARS];
    sc_page_logs(b, server ? sc_log_url(server, id, executor_id, "stdout", out) : NULL,
                 server ? sc_log_url(server, id, executor_id, "stderr", err) : NULL);
}

void put_log_links(struct sc_buf *b, const struct worker *w, const char *id, int64_t executor_id) {
    put_links(b, w ? &w->web : NULL, id, executor_id);
}

/* ---- executors that have ended ---- */

static void keep_newest(struct app *a, size_t n) {
    struct past_executor **at = &a->past;
    for (; *at && n; n--)
        at = &(*at)->next;
    while (*at) {
        struct past_executor *x = *at;
        *at = x->next;
        free(x);
    }
}

void remember_executor(struct app *a, const struct executor *e, Sc__ExecutorStatus status, const char *reason) {
    struct past_executor *x = executor_active(e) ? malloc(sizeof *x) : NULL;
    if (!x)
        return;
    *x = (struct past_executor){.next = a->past, .id = e->id, .status = status};
    x->log_server = e->worker->web;
    x->log_server.host = x->host;
    snprintf(x->host, sizeof x->host, "%s", x->log_server.port ? e->worker->web.host : e->worker->rpc.host);
    snprintf(x->reason, sizeof x->reason, "%s", reason);
    a->past = x;
    keep_newest(a, PAST_EXECUTORS_MAX);
}

void forget_executors(struct app *a) {
    keep_newest(a, 0);
}

/* ---- the page ---- */

static void put_running(struct sc_buf *b, const struct app *a) {
    char url[SC_WEB_URL_CHARS];
    if (!sc_page_table(b, "Executors", app_executors(a),
                       a->shortage[0] ? SC_F("Waiting for executors: %s.", a->shortage) : "No executors.",
                       "#Executor|Logs|Worker|" SC_PAGE_USAGE_COLUMNS))
        return;
    for (const struct executor *e = a->executors; e; e = e->next) {
        if (!executor_active(e))
            continue;
        sc_page_row(b);
        sc_page_number(b, "%" PRIu32, e->id);
        put_log_links(b, e->worker, a->id, e->id);
        sc_page_name(b, sc_web_url(&e->worker->web, "/", url), e->worker->id);
        sc_page_usage(b, &e->usage, e->cores, e->memory);
    }
    sc_page_table_end(b);
}

static void put_past(struct sc_buf *b, const struct app *a) {
    size_t n = 0;
    for (const struct past_executor *x = a->past; x; x = x->next)
        n++;
    if (!sc_page_table(b, "Removed executors", n, "None.", "#Executor|Logs|Host|State|Reason"))
        return;
    for (const struct past_executor *x = a->past; x; x = x->next) {
        const ProtobufCEnumValue *status =
            protobuf_c_enum_descriptor_get_value(&sc__executor_status__descriptor, (int)x->status);
        const bool is_bad = x->status == SC__EXECUTOR_STATUS__FAILED || x->status == SC__EXECUTOR_STATUS__LOST;
        sc_page_row(b);
        sc_page_number(b, "%" PRIu32, x->id);
        put_links(b, &x->log_server, a->id, x->id);
        sc_page_cell(b, "%s", x->host);
        sc_page_badge(b, is_bad ? SC_TONE_BAD : SC_TONE_PLAIN, status ? status->name : "UNKNOWN");
        sc_page_long(b, "%s", x->reason);
    }
    sc_page_table_end(b);
}

struct sc_error *sc_master_app_page(const struct sc_master *m, const char *app_id, struct sc_buf *b) {
    const struct app *a = app_find_any(m, app_id);
    char buf[SC_WEB_URL_CHARS];
    if (!a)
        return SC_ERR(PATH_NOT_FOUND, {"path", SC_F("/app/?appId=%.64s (the master does not know it)", app_id)});
    const char *ui = app_over(a) ? NULL : sc_web_url(&a->web, "/", buf);
    sc_page_begin(b, "application", a->id, a->state == APP_FAILED ? SC_TONE_BAD : SC_TONE_PLAIN, app_state_name(a));
    sc_page_tiles(b);
    sc_page_tile(b, "Name", -1, "%s", a->name);
    sc_page_tile(b, "User", -1, "%s", a->user);
    sc_page_tile(b, "Release", -1, "%s", a->release);
    sc_page_tile(b, "Cores", -1, "%" PRIu32, app_cores(a));
    sc_page_tiles_end(b);
    sc_html(b, "<div class=\"links\"><a href=\"/\">Master</a>");
    if (ui)
        sc_html(b, "<a href=\"%s\">Application UI</a>", ui);
    if (m->o.can_kill && !app_over(a)) {
        sc_page_kill_script(b);
        sc_page_kill_button(b, "app", a->id);
    }
    sc_html(b, "</div>\n");
    put_running(b, a);
    put_past(b, a);
    sc_page_end(b, false);
    return NULL;
}
