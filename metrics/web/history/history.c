#include "history.h"

#include "base/remote.h"
#include "cache.h"
#include "metrics/status/model.h"
#include "metrics/web/rest/rest.h"
#include "metrics/web/ui/app.h"
#include "pages.h"

enum {
    FIRST_BUDGET_MS = 1000, /* it doubles, so that a large directory shows its newest logs soon and is listed rarely */
    PAGE_WAIT_MS = 10000,
    REST_WAIT_MS = 120000,
    RETRY_MS = 1000,
};

#define HTML "text/html; charset=utf-8"

struct sc_history {
    struct sc_history_options options;
    struct sc_arena arena;
    struct sc_cancel cancel;
    struct sc_http_server *server; /* NULL: stopped */
    struct sc_timer *scan_timer, *retry_timer;
    struct sc_history_catalog *catalog; /* NULL until a scan succeeds */
    char failure[1024];                 /* of the latest scan */
    uint64_t n_scans, n_failed_scans;
    struct sc_history_cache cache;

    struct sc_history_scan scan; /* these and the rest are a block thread's while it scans */
    struct sc_history_catalog *next_catalog;
    struct sc_error *scan_error, *clean_error;
    size_t n_deleted;
    sc_ms cleans_at;
};

static void retry_requests(void *arg) {
    struct sc_history *h = arg;
    if (h->server)
        sc_http_retry(h->server);
}

/* ---- scanning ---- */

static void run_scan(void *arg) {
    struct sc_history *h = arg;
    h->scan_error = sc_history_scan(&h->scan, &h->next_catalog);
    const struct sc_history_retention *retention = &h->options.retention;
    const sc_ms now = sc_now(sc_system_clock());
    if (h->scan_error || h->next_catalog->is_partial || !retention->interval_ms || now < h->cleans_at)
        return;
    h->cleans_at = now + retention->interval_ms;
    h->clean_error = sc_history_clean(&h->scan, h->next_catalog, retention, &h->n_deleted);
}

/* True: the catalog has logs that are gone. */
static bool report_cleaning(struct sc_history *h) {
    const size_t n = h->n_deleted;
    char message[1024];
    if (n && h->server)
        sc_warn(h->options.warner, "deleted %zu old event log%s", n, n == 1 ? "" : "s");
    if (h->clean_error && h->server) {
        sc_error_message(h->clean_error, message, sizeof message);
        sc_warn(h->options.warner, "cannot delete an old event log: %s", message);
    }
    sc_error_free(h->clean_error);
    h->clean_error = NULL;
    h->n_deleted = 0;
    return n > 0;
}

static void note_failure(struct sc_history *h, struct sc_error *e) {
    char message[sizeof h->failure];
    sc_error_message(e, message, sizeof message);
    sc_error_free(e);
    if (h->server && strcmp(message, h->failure))
        sc_warn(h->options.warner, "cannot update the list of applications, and will retry: %s", message);
    memcpy(h->failure, message, sizeof message);
    h->n_failed_scans++;
}

static void finish_scan(void *arg) {
    struct sc_history *h = arg;
    if (h->scan_error) {
        note_failure(h, h->scan_error);
    } else {
        sc_history_catalog_free(h->catalog);
        h->scan.previous = h->catalog = h->next_catalog;
        h->failure[0] = 0;
        h->n_scans++;
    }
    const bool is_outdated = report_cleaning(h);
    if (!h->server)
        return;
    bool must_continue = !h->failure[0] && (h->catalog->is_partial || is_outdated);
    h->scan.budget_ms = must_continue ? 2 * h->scan.budget_ms : FIRST_BUDGET_MS;
    sc_timer_start(h->scan_timer, must_continue ? 0 : h->options.update_interval_ms, 0);
    retry_requests(h);
}

static void begin_scan(void *arg) {
    struct sc_history *h = arg;
    if (!sc_loop_work(h->options.loop, run_scan, finish_scan, h))
        sc_timer_start(h->scan_timer, h->options.update_interval_ms, 0);
}

/* ---- answering ---- */

/* True: the request is asked again later. */
static bool postpone(struct sc_history *h, const struct sc_http_request *request, bool is_page,
                     struct sc_http_response *ret) {
    sc_ms waited_ms = sc_now(sc_loop_clock(h->options.loop)) - request->received_at;
    ret->is_postponed = waited_ms < (is_page ? PAGE_WAIT_MS : REST_WAIT_MS);
    return ret->is_postponed;
}

static struct sc_error *refuse(bool is_page, unsigned status, const char *sentence, struct sc_http_response *ret) {
    ret->status = status;
    if (!is_page) {
        sc_put_fmt(&ret->body, "%s\n", sentence);
        return NULL;
    }
    ret->content_type = HTML;
    sc_history_put_message(&ret->body, status == 404 ? "not found" : "please wait", sentence);
    return NULL;
}

static struct sc_error *await_scan(struct sc_history *h, const struct sc_http_request *request, bool is_page,
                                   struct sc_http_response *ret) {
    if (!h->failure[0] && postpone(h, request, is_page, ret))
        return NULL;
    return refuse(is_page, 503, h->failure[0] ? h->failure : "The log directory is being scanned.", ret);
}

static struct sc_error *answer_from(const struct sc_history_app *app, const struct sc_history_view *view,
                                    const char *path, bool is_page, const struct sc_http_request *request,
                                    struct sc_http_response *ret) {
    if (view->error) {
        char message[1024];
        sc_error_message(view->error, message, sizeof message);
        return refuse(is_page, view->error->cls == SC_E_PATH_NOT_FOUND ? 404 : 503, message, ret);
    }
    sc_ms now = sc_status_last_event(view->status);
    if (!is_page)
        return sc_rest_answer(view->status, now, path, request, ret);
    char base[SC_HISTORY_BASE_CHARS];
    sc_history_base(app, base);
    struct sc_app_summary summary;
    sc_status_summary(view->status, &summary);
    const char *notice = view->report.problem[0] ? view->report.problem : NULL;
    if (!notice && !summary.is_completed)
        notice = "The log is incomplete: its application is still running, or its driver was killed.";
    return sc_ui_answer(&(struct sc_ui_app){.status = view->status, .base = base, .now = now, .notice = notice}, path,
                        request, ret);
}

static const char *setting_of(const struct sc_status *status, const char *key) {
    for (size_t i = 0; status && i < status->settings.n; i++)
        if (!strcmp(status->settings.items[i].key, key))
            return status->settings.items[i].value;
    return NULL;
}

/* An application's lists are among the settings in its log. Without a `view`, only its owner is known. */
static bool admits(const struct sc_history *h, const struct sc_history_app *app, const struct sc_history_view *view,
                   struct sc_http_caller caller) {
    const struct sc_status *status = view ? view->status : NULL;
    const struct sc_web_acls acls = {app->summary.user, setting_of(status, "spark.admin.acls"),
                                     setting_of(status, "spark.ui.view.acls")};
    return !h->options.has_acls || sc_http_admits(&h->options.acls, caller, false) ||
           sc_http_admits(&acls, caller, false);
}

static struct sc_error *deny(struct sc_http_caller caller, struct sc_http_response *ret) {
    const char *why = NULL;
    const unsigned status = sc_http_denial(caller, &why);
    return sc_http_refuse(ret, status, why);
}

static struct sc_error *answer_summary(const struct sc_history_app *app, struct sc_http_response *ret) {
    ret->content_type = "application/json";
    sc_rest_put_application(&ret->body, &app->summary);
    return NULL;
}

static struct sc_error *answer_app(struct sc_history *h, const struct sc_http_request *request, bool is_page,
                                   struct sc_http_response *ret) {
    size_t length = 0;
    const struct sc_history_app *app = h->catalog ? sc_history_find(h->catalog, request->rest, &length) : NULL;
    if (!app && (!h->catalog || h->catalog->is_partial))
        return await_scan(h, request, is_page, ret);
    if (!app)
        return refuse(is_page, 404,
                      SC_F("Unknown application: %.*s. New logs are listed every %" PRId64 " s.",
                           (int)SC_MIN(length, (size_t)128), request->rest,
                           (h->options.update_interval_ms + 999) / 1000),
                      ret);
    const char *path = request->rest + length;
    const bool is_summary = !is_page && (!*path || !strcmp(path, "/"));
    const bool is_admitted = admits(h, app, NULL, request->caller);
    if (!is_admitted && !request->caller.user)
        return deny(request->caller, ret);
    if (is_admitted && is_summary)
        return answer_summary(app, ret);
    bool is_current;
    const struct sc_history_view *view = sc_history_cache_get(&h->cache, app, request->received_at, &is_current);
    if (!is_current && postpone(h, request, is_page, ret))
        return NULL;
    if (!view)
        return refuse(is_page, 503, "The event log is being read.", ret);
    if (!admits(h, app, view, request->caller))
        return deny(request->caller, ret);
    return is_summary ? answer_summary(app, ret) : answer_from(app, view, path, is_page, request, ret);
}

static struct sc_error *answer_app_page(void *arg, const struct sc_http_request *request,
                                        struct sc_http_response *ret) {
    return answer_app(arg, request, true, ret);
}

static struct sc_error *answer_applications(void *arg, const struct sc_http_request *request,
                                            struct sc_http_response *ret) {
    struct sc_history *h = arg;
    if (*request->rest)
        return answer_app(h, request, false, ret);
    if (!h->catalog)
        return await_scan(h, request, false, ret);
    return sc_rest_answer_applications(h->catalog->latest, h->catalog->n_latest, request, ret);
}

static struct sc_error *answer_list(void *arg, const struct sc_http_request *request, struct sc_http_response *ret) {
    struct sc_history *h = arg;
    if (!h->catalog && !h->failure[0] && postpone(h, request, true, ret))
        return NULL;
    const char *page = sc_http_query(request, "page");
    unsigned long number = page ? strtoul(page, NULL, 10) : 1;
    struct sc_history_list list = {h->catalog, h->scan.directory.p, h->failure[0] ? h->failure : NULL,
                                   sc_http_query(request, "search"), number ? number - 1 : 0};
    ret->content_type = HTML;
    sc_history_put_list(&ret->body, &list);
    return NULL;
}

void sc_history_collect(void *history, struct sc_snapshot *snapshot) {
    const struct sc_history *h = history;
    size_t n_all = h->catalog ? h->catalog->n_apps : 0, n_completed = 0;
    for (size_t i = 0; i < n_all; i++)
        n_completed += h->catalog->apps[i]->summary.is_completed;
    SC_SAMPLE(snapshot, HISTORY_APPLICATIONS, n_completed, "completed");
    SC_SAMPLE(snapshot, HISTORY_APPLICATIONS, n_all - n_completed, "incomplete");
    SC_SAMPLE(snapshot, HISTORY_LOADED, h->cache.n_entries);
    SC_SAMPLE(snapshot, HISTORY_REPLAYS, h->cache.n_replays);
    SC_SAMPLE(snapshot, HISTORY_SCANS, h->n_scans, "succeeded");
    SC_SAMPLE(snapshot, HISTORY_SCANS, h->n_failed_scans, "failed");
}

/* ---- life ---- */

static struct sc_error *prepare(struct sc_history *h) {
    const struct sc_history_options *o = &h->options;
    const struct sc_storage *storage = o->storage;
    struct sc_str directory = sc_str_c(o->directory);
    if (sc_storage_is_remote(storage, directory))
        SC_TRY(storage->remote->bind(storage->self, &h->arena, NULL, 0, &h->cancel, &storage));
    SC_TRY(sc_log_resolve_directory(storage, &h->arena, "spark.history.fs.logDirectory", &directory));
    h->scan = (struct sc_history_scan){storage, directory, &h->cancel, .budget_ms = FIRST_BUDGET_MS};
    h->cache = (struct sc_history_cache){.loop = o->loop,
                                         .storage = storage,
                                         .cancel = &h->cancel,
                                         .limits = o->limits,
                                         .capacity = o->retained_applications,
                                         .retry_ms = o->update_interval_ms,
                                         .on_loaded = retry_requests,
                                         .arg = h};
    return NULL;
}

struct sc_error *sc_history_new(const struct sc_history_options *options, struct sc_history **ret) {
    struct sc_history *h = calloc(1, sizeof *h);
    SC_TRY_ALLOC(h);
    h->options = *options;
    struct sc_error *e = prepare(h);
    if (e)
        sc_history_free(h);
    else
        *ret = h;
    return e;
}

struct sc_error *sc_history_serve(struct sc_history *history, struct sc_http_server *server) {
    static const struct sc_http_route routes[] = {
        {"GET", "/", answer_list},
        {"GET", "/history/*", answer_app_page},
        {"GET", "/api/v1/version", sc_rest_answer_version},
        {"GET", "/api/v1/applications", answer_applications},
        {"GET", "/api/v1/applications/*", answer_applications},
    };
    SC_TRY_ALLOC(history->scan_timer = sc_timer_new(history->options.loop, begin_scan, history));
    SC_TRY_ALLOC(history->retry_timer = sc_timer_new(history->options.loop, retry_requests, history));
    history->server = server;
    sc_timer_start(history->scan_timer, 0, 0);
    sc_timer_start(history->retry_timer, RETRY_MS, RETRY_MS); /* so that waiting requests meet their deadlines */
    return sc_http_add(server, routes, SC_COUNTOF(routes), history);
}

void sc_history_stop(struct sc_history *history) {
    if (!history)
        return;
    sc_cancel_set(&history->cancel, SC_CANCEL_SHUTDOWN);
    sc_timer_free(history->scan_timer);
    sc_timer_free(history->retry_timer);
    history->scan_timer = history->retry_timer = NULL;
    history->server = NULL;
}

void sc_history_free(struct sc_history *history) {
    if (!history)
        return;
    sc_history_cache_free(&history->cache);
    sc_history_catalog_free(history->catalog);
    sc_arena_free(&history->arena);
    free(history);
}
