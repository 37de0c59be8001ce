/* The application's pages, REST API and metrics, at spark.ui.port. All are made of what the listener bus tells.
 *
 * In a cluster the master is told the port, so the page is there from the start. In local mode it comes after a second: a command that
 * is done by then has not paid for it. An application that gets no port or no web library does without,
 * and warns. */
#include <limits.h>

#include "metrics/prometheus/servlets.h"
#include "metrics/web/rest/rest.h"
#include "metrics/status/model.h"
#include "metrics/web/ui/app.h"
#include "net/http/site.h"
#include "private.h"
#include "profiles.h"
#include "roles/common/conf/security/web.h"
#include "streams.h"

enum { LATER_MS = 1000, URL_PATIENCE_MS = 60000, SAMPLING_TICK_MS = 100, SAMPLING_S_MAX = 300 };

struct web {
    struct sc_status *status;
    struct sc_registry metrics;
    struct sc_process process;
    struct sc_site site;
    struct sc_keyring *keys; /* without a standalone master: the cluster key, for the token, if the user has one */
    struct sc_profiles profiles;
    struct sc_timer *timer, *sampling_timer;
    struct sc_error *why; /* it cannot be served */
    bool is_starting;
    bool is_settled; /* it listens or has failed to; under the application's lock */
};

static sc_ms now_ms(const struct sc_app *a) { return sc_now(sc_loop_clock(a->loop)); }

static struct sc_ui_app ui_of(const struct sc_app *a) {
    const struct web *w = a->web;
    return (struct sc_ui_app){.status = w->status, .base = "", .now = now_ms(a), .is_live = true, .can_kill = w->site.forms,
                              .profiles = w->profiles.kept, .n_profiles = w->profiles.n_kept};
}

static struct sc_error *answer_page(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct sc_ui_app ui = ui_of(arg);
    return sc_ui_answer(&ui, q->path, q, ret);
}

static bool is_stage_running(const struct web *w, uint64_t id) {
    const struct sc_status_stage *stage = sc_collection_find(&w->status->stages, id);
    return stage && !stage->entry.is_finished;
}

static void on_sampling_tick(void *arg) {
    struct sc_app *a = arg;
    struct web *w = a->web;
    sc_profiles_tick(&w->profiles, a->core, now_ms(a), is_stage_running(w, w->profiles.current.stage));
    sc_app_flush(a);
    if (w->profiles.is_sampling) return;
    sc_timer_stop(w->sampling_timer);
    sc_http_retry(w->site.server);
}

void sc_app_take_samples(struct sc_app *a, const Sc__StackSamples *m) {
    if (a->web) sc_profiles_take(&a->web->profiles, m);
}

/* A request with `seconds` waits for samples that end after it came. One stage is sampled at a time. */
static struct sc_error *answer_flame_graph(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    struct sc_app *a = arg;
    struct web *w = a->web;
    struct sc_profiles *p = &w->profiles;
    const char *duration = sc_http_query(q, "seconds"), *format = sc_http_query(q, "format");
    uint64_t id, seconds = 0;
    if (!sc_http_number(sc_str_c(sc_http_query(q, "id")), &id)) return sc_http_refuse(ret, 400, "The parameter id must be a number.");
    if (duration && (!sc_http_number(sc_str_c(duration), &seconds) || !seconds || seconds > SAMPLING_S_MAX))
        return sc_http_refuse(ret, 400, SC_F("The parameter seconds must be from 1 to %d.", SAMPLING_S_MAX));
    if (format && strcmp(format, "folded") != 0) return sc_http_refuse(ret, 400, "The only format is folded.");
    const bool is_fresh = p->n_kept && p->kept[0].stage == id && p->ended_at > q->received_at;
    if (seconds && !is_fresh && !a->ending && is_stage_running(w, id)) {
        if (p->is_sampling && p->current.stage != id)
            return sc_http_refuse(ret, 409, SC_F("Stage %" PRIu32 " is being sampled. Try again when that has ended.", p->current.stage));
        if (!w->sampling_timer) SC_TRY_ALLOC(w->sampling_timer = sc_timer_new(a->loop, on_sampling_tick, a));
        if (!p->is_sampling) {
            sc_profiles_start(p, a->core, now_ms(a), (uint32_t)id, (sc_ms)seconds * 1000);
            sc_timer_start(w->sampling_timer, SAMPLING_TICK_MS, SAMPLING_TICK_MS);
            sc_app_flush(a);
        }
        ret->is_postponed = true;
        return NULL;
    }
    const struct sc_ui_app ui = ui_of(a);
    const struct sc_ui_profile *profile = sc_ui_find_profile(&ui, id);
    if (!format) return answer_page(a, q, ret);
    if (!profile) return sc_http_refuse(ret, 404, SC_F("There are no samples of stage %" PRIu64 ". Only a running stage can be sampled.", id));
    sc_stacks_put_folded(&profile->stacks, SIZE_MAX, &ret->body);
    return NULL;
}

static struct sc_error *answer_api(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct sc_app *a = arg;
    struct sc_app_summary app;
    sc_status_summary(a->web->status, &app);
    app.updated_unix_ms = sc_status_unix_ms(a->web->status, now_ms(a));
    if (!*q->rest) return sc_rest_answer_applications(&app, app.id[0] != 0, q, ret);
    size_t n = strcspn(q->rest, "/");
    if (n && sc_str_eqc((struct sc_str){q->rest, n}, app.id)) return sc_rest_answer(a->web->status, now_ms(a), q->rest + n, q, ret);
    ret->status = 404;
    sc_put_fmt(&ret->body, "unknown app: %.*s", (int)n, q->rest);
    return NULL;
}

/* A stage is killed with its job, as in Spark. One that has ended meanwhile is left alone. */
static struct sc_error *answer_kill(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    struct sc_app *a = arg;
    const struct sc_status *status = a->web->status;
    bool is_stage = sc_str_starts(sc_str_c(q->path), SC_STR("/stages"));
    const char *what = is_stage ? "stage" : "job";
    uint64_t id;
    if (!sc_conf_bool(a->o.conf, SC_K_UI_KILL_ENABLED)) return sc_http_refuse(ret, 403, "spark.ui.killEnabled is false.");
    if (!sc_http_number(sc_str_c(sc_http_query(q, "id")), &id)) return sc_http_refuse(ret, 400, "The parameter id must be a number.");
    const struct sc_status_entry *target = sc_collection_find(is_stage ? &status->stages : &status->jobs, id);
    if (!target) return sc_http_refuse(ret, 404, SC_F("There is no %s %" PRIu64 ", or it is no longer retained.", what, id));
    const struct sc_status_job *job = is_stage ? sc_status_stage_job(status, (const void *)target) : (const void *)target;
    if (job && !target->is_finished && !a->ending) {
        struct sc_error *why = SC_ERR(CANCELLED, {"reason", SC_F("%s %" PRIu64 " was killed in the web UI", what, id)});
        sc_sched_cancel(sc_core_sched(a->core), now_ms(a), (uint32_t)job->entry.key, why);
        sc_app_flush(a);
    }
    ret->status = 303;
    ret->location = is_stage ? "/stages/" : "/jobs/";
    return NULL;
}

static struct sc_error *answer_kill_by_get(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    (void)arg;
    (void)q;
    return sc_http_refuse(ret, 405, "Killing requires POST.");
}

static struct sc_error *answer_spark_metrics(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    (void)q;
    sc_prometheus_answer_as_spark(NULL, 0, &((const struct sc_app *)arg)->web->metrics, ret);
    return NULL;
}

/* Anyone may read it, so the application's name is in it only if its user has asked for this path. */
static struct sc_error *answer_executor_metrics(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    const struct sc_app *a = arg;
    (void)q;
    if (!sc_conf_bool(a->o.conf, SC_K_UI_PROMETHEUS)) return sc_http_refuse(ret, 404, "spark.ui.prometheus.enabled is false.");
    sc_prometheus_answer_executors(a->web->status, sc_conf_explicit(a->o.conf, sc_conf_info(SC_K_UI_PROMETHEUS)->key) != NULL, ret);
    return NULL;
}

/* The last one matches every path. */
static const struct sc_http_route routes[] = {
    {"GET", "/metrics/prometheus*", answer_spark_metrics, .open = true},
    {"GET", "/metrics/executors/prometheus*", answer_executor_metrics, .open = true},
    {"GET", "/api/v1/version", sc_rest_answer_version},
    {"GET", "/api/v1/applications", answer_api},
    {"GET", "/api/v1/applications/*", answer_api},
    {"POST", "/jobs/job/kill*", answer_kill, .body_max = 1024},
    {"POST", "/stages/stage/kill*", answer_kill, .body_max = 1024},
    {"GET", "/jobs/job/kill*", answer_kill_by_get},
    {"GET", "/stages/stage/kill*", answer_kill_by_get},
    {"GET", SC_UI_FLAME_GRAPH "*", answer_flame_graph, .confidential = true},
    {"GET", "/*", answer_page},
};

static void collect(void *arg, struct sc_snapshot *s) {
    const struct sc_app *a = arg;
    SC_SAMPLE(s, DRIVER_TASKS_PENDING, sc_sched_counts(sc_core_sched(a->core)).pending);
    if (a->server) sc_rpc_collect(a->server, s);
}

static void listen_now(struct sc_app *a) {
    struct web *w = a->web;
    const struct sc_keyring *keys = a->o.keys ? a->o.keys : w->keys;
    w->process.role = "driver";
    sc_registry_add(&w->metrics, sc_process_collect, &w->process);
    sc_registry_add(&w->metrics, sc_status_collect, w->status);
    sc_registry_add(&w->metrics, collect, a);
    sc_registry_add(&w->metrics, sc_app_collect_streams, a);
    sc_registry_add(&w->metrics, sc_app_collect_server, a);
    w->site.forms = keys && sc_conf_bool(a->o.conf, SC_K_UI_KILL_ENABLED); /* without a key there is no token */
    if (!w->why) w->why = sc_site_listen(&w->site, a->loop, keys, (uint16_t)sc_conf_int(a->o.conf, SC_K_UI_PORT));
    if (!w->why) w->why = sc_prometheus_serve(w->site.server, &w->metrics);
    if (!w->why) w->why = sc_http_add(w->site.server, routes, SC_COUNTOF(routes), a);
    pthread_mutex_lock(&a->lock);
    w->is_settled = true;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
    if (!w->why) return;
    char text[1024];
    sc_error_message(w->why, text, sizeof text);
    sc_warn(a->o.warner, "The web UI is unavailable (spark.ui.enabled=false turns it off): %s", text);
}

static void load(void *arg) {
    struct sc_app *a = arg;
    a->web->why = sc_conf_web(a->o.conf, &a->web->site.settings);
    if (!a->web->why) a->web->why = sc_site_prepare(&a->web->site);
    if (a->o.keys) return;
    /* Only the standalone cluster requires a key, and none is created. Without one, no token is accepted. */
    char path[PATH_MAX];
    const char *named = sc_conf_str(a->o.conf, SC_K_KEY_FILE);
    struct sc_error *e = named ? NULL : sc_keyring_default_path(path, sizeof path);
    sc_error_free(e ? e : sc_keyring_load(named ? named : path, &a->web->keys));
}
static void loaded(void *arg) {
    struct sc_app *a = arg;
    if (!a->ending) listen_now(a);
}
static void on_time(void *arg) {
    struct sc_app *a = arg;
    if (!a->web->is_starting && !a->ending) a->web->is_starting = sc_loop_work(a->loop, load, loaded, a);
}

static struct sc_status_limits read_limits(const struct sc_conf *c) {
    return (struct sc_status_limits){.jobs = (uint32_t)sc_conf_int(c, SC_K_UI_RETAINED_JOBS),
                                     .stages = (uint32_t)sc_conf_int(c, SC_K_UI_RETAINED_STAGES),
                                     .tasks = (uint32_t)sc_conf_int(c, SC_K_UI_RETAINED_TASKS),
                                     .dead_executors = (uint32_t)sc_conf_int(c, SC_K_UI_RETAINED_EXECUTORS),
                                     .executions = (uint32_t)sc_conf_int(c, SC_K_UI_RETAINED_EXECUTIONS),
                                     .sessions = (uint32_t)SC_MAX(sc_conf_int(c, SC_K_THRIFT_RETAINED_SESSIONS), (int64_t)1)};
}

struct sc_error *sc_app_web_start(struct sc_app *a) {
    if (!sc_conf_bool(a->o.conf, SC_K_UI_ENABLED)) return NULL;
    struct web *w = a->web = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->site = (struct sc_site){.host = a->bind_host, .public_host = a->host, .option = "--conf spark.ui.port"};
    const struct sc_status_limits limits = read_limits(a->o.conf);
    SC_TRY(sc_status_new(&limits, &w->status));
    if (!sc_bus_subscribe(&a->bus, sc_status_event, w->status))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Too many event listeners"}, {"reason", SC_F("the web UI allows at most %u others", SC_BUS_MAX - 1)});
    if (a->o.master) {
        load(a);
        listen_now(a);
        return NULL;
    }
    SC_TRY_ALLOC(w->timer = sc_timer_new(a->loop, on_time, a));
    sc_timer_start(w->timer, LATER_MS, 0);
    return NULL;
}

uint16_t sc_app_web_port(const struct sc_app *a) { return a->web ? a->web->site.port : 0; }

struct sc_error *sc_app_web_url(struct sc_runner *r, const struct sc_cancel *cancel, const char **ret) {
    struct sc_app *a = SC_CONTAINER_OF(r, struct sc_app, runner);
    const struct web *w = a->web;
    struct sc_error *e = NULL;
    *ret = "";
    if (!w) return NULL;
    if (!a->o.master && !sc_loop_post(a->loop, on_time, a)) return sc_error_no_memory();
    pthread_mutex_lock(&a->lock);
    for (sc_ms deadline = now_ms(a) + URL_PATIENCE_MS; !w->is_settled && !e && now_ms(a) < deadline; e = sc_cancel_check(cancel))
        sc_app_wait_a_little(a);
    if (w->is_settled && !w->why) *ret = w->site.url;
    pthread_mutex_unlock(&a->lock);
    return e;
}

void sc_app_web_stop(struct sc_app *a) {
    if (!a->web) return;
    sc_http_server_free(a->web->site.server); /* load() may still be running: the rest of the site stays */
    sc_timer_free(a->web->timer);
    sc_timer_free(a->web->sampling_timer);
    a->web->site.server = NULL;
    a->web->timer = a->web->sampling_timer = NULL;
}

void sc_app_web_free(struct sc_app *a) {
    if (!a->web) return;
    sc_site_close(&a->web->site);
    sc_keyring_unref(a->web->keys);
    sc_profiles_free(&a->web->profiles);
    sc_status_free(a->web->status);
    sc_error_free(a->web->why);
    free(a->web);
}
