#include "view.h"

static const struct page {
    const char *path; /* without its last slash */
    enum sc_ui_tab tab;
    void (*write)(struct sc_ui_view *v);
} pages[] = {
    {"", SC_TAB_JOBS, sc_ui_jobs_page},
    {"/jobs", SC_TAB_JOBS, sc_ui_jobs_page},
    {"/jobs/job", SC_TAB_JOBS, sc_ui_job_page},
    {"/stages", SC_TAB_STAGES, sc_ui_stages_page},
    {"/stages/stage", SC_TAB_STAGES, sc_ui_stage_page},
    {SC_UI_FLAME_GRAPH, SC_TAB_STAGES, sc_ui_flame_graph_page},
    {"/stages/pool", SC_TAB_JOBS, sc_ui_pool_page},
    {"/SQL", SC_TAB_SQL, sc_ui_executions_page},
    {"/SQL/execution", SC_TAB_SQL, sc_ui_execution_page},
    {"/storage", SC_TAB_STORAGE, sc_ui_storage_page},
    {"/storage/rdd", SC_TAB_STORAGE, sc_ui_dataset_page},
    {"/executors", SC_TAB_EXECUTORS, sc_ui_executors_page},
    {"/environment", SC_TAB_ENVIRONMENT, sc_ui_environment_page},
    {"/pipelines", SC_TAB_PIPELINES, sc_ui_pipelines_page},
    {"/StreamingQuery", SC_TAB_STREAMING, sc_ui_streams_page},
    {"/StreamingQuery/statistics", SC_TAB_STREAMING, sc_ui_stream_page},
    {"/connect", SC_TAB_CONNECT, sc_ui_sessions_page},
    {"/connect/session", SC_TAB_CONNECT, sc_ui_session_page},
    {"/sqlserver", SC_TAB_THRIFT_SERVER, sc_ui_sessions_page},
    {"/sqlserver/session", SC_TAB_THRIFT_SERVER, sc_ui_session_page},
};

void sc_ui_error_page(struct sc_ui_view *v, unsigned status, const char *title, const char *text) {
    v->response->status = status;
    sc_ui_begin(v, title, false);
    sc_html(v->out, "<div class=\"title\"><h2>%s</h2></div><div class=\"table\"><p class=\"none\">%s</p></div>", title,
            text);
}

bool sc_ui_number(const struct sc_ui_view *v, const char *parameter, uint64_t *ret) {
    return sc_http_number(sc_str_c(sc_http_query(v->request, parameter)), ret);
}

const void *sc_ui_find(struct sc_ui_view *v, const struct sc_collection *c, const char *what) {
    uint64_t id;
    if (!sc_ui_number(v, "id", &id)) {
        sc_ui_error_page(v, 400, "Bad request", SC_F("The parameter id must be the number of a %s.", what));
        return NULL;
    }
    const void *record = sc_collection_find(c, id);
    if (!record)
        sc_ui_error_page(v, 404, "Not found",
                         SC_F("There is no %s %" PRIu64 ", or it is no longer retained.", what, id));
    return record;
}

void sc_ui_root(const char *path, char ret[SC_UI_ROOT_CHARS]) {
    size_t n = 1;
    ret[0] = '.';
    for (const char *p = *path ? path + 1 : path; (p = strchr(p, '/')) && n + sizeof "/.." <= SC_UI_ROOT_CHARS; p++) {
        const char *step = n == 1 ? "." : "/..";
        memcpy(ret + n, step, strlen(step));
        n += strlen(step);
    }
    ret[n] = 0;
}

struct sc_error *sc_ui_answer(const struct sc_ui_app *app, const char *path, const struct sc_http_request *request,
                              struct sc_http_response *ret) {
    if (app->can_kill && !strcmp(path, SC_PAGE_KILL_SCRIPT))
        return sc_page_answer_kill_script(NULL, request, ret);
    char root[SC_UI_ROOT_CHARS], base[SC_UI_ROOT_CHARS + SC_UI_BASE_CHARS];
    sc_ui_root(request->path, root);
    snprintf(base, sizeof base, "%s%s", root, app->base ? app->base : "");
    struct sc_ui_view v = {.app = app,
                           .status = app->status,
                           .root = root,
                           .base = base,
                           .now = app->now,
                           .tab = SC_TAB_COUNT,
                           .request = request,
                           .response = ret,
                           .out = &ret->body};
    struct sc_str name = sc_str_c(path);
    name.n -= sc_str_ends(name, SC_STR("/"));
    const struct page *page = pages;
    while (page < pages + SC_COUNTOF(pages) && !sc_str_eqc(name, page->path))
        page++;
    ret->content_type = "text/html; charset=utf-8";
    if (page < pages + SC_COUNTOF(pages)) {
        v.tab = page->tab;
        page->write(&v);
    } else {
        sc_ui_error_page(&v, 404, "Not found", "There is no page at this address.");
    }
    sc_ui_end(&v);
    return ret->body.failed ? sc_error_no_memory() : NULL;
}
