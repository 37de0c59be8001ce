#include "rest.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/json.h"
#include "base/compat/spark_version.h"
#include "kill.h"
#include "rest_request.h"

#define PREFIX "/v1/submissions/"
#define UNKNOWN_PROTOCOL_VERSION 468
#define RECOVERY_WAIT_MS 10000
#define RECOVERY_POLL_MS 100

/* ---- responses ---- */

/* One member a line, as Spark writes it: Airflow looks for the line that has driverState. */
static void put_member(struct sc_http_response *ret, const char *name, const char *text) {
    sc_put_fmt(&ret->body, "  \"%s\" : ", name);
    sc_put_json(&ret->body, sc_str_c(text));
    sc_put_fmt(&ret->body, ",\n");
}

static void begin_response(struct sc_http_response *ret, const char *action, const char *message) {
    ret->content_type = "application/json; charset=utf-8";
    sc_put_fmt(&ret->body, "{\n");
    put_member(ret, "action", action);
    put_member(ret, "serverSparkVersion", SC_SPARK_VERSION);
    put_member(ret, "message", message); /* Spark's client requires it */
}

static void end_response(struct sc_http_response *ret, bool success) {
    sc_put_fmt(&ret->body, "  \"success\" : %s\n}\n", success ? "true" : "false");
}

static void respond(struct sc_http_response *ret, const char *action, const char *id, bool success,
                    const char *message) {
    begin_response(ret, action, message);
    if (id)
        put_member(ret, "submissionId", id);
    end_response(ret, success);
}

/* Frees `why`. */
static void refuse(struct sc_http_response *ret, const char *action, const char *id, struct sc_error *why) {
    char text[2048];
    const size_t n = (size_t)snprintf(text, sizeof text, "[%s] ", sc_error_name(why));
    sc_error_message(why, text + n, sizeof text - n);
    sc_error_free(why);
    respond(ret, action, id, false, text);
}

static void refuse_request(struct sc_http_response *ret, struct sc_error *why) {
    ret->status = why->cls == SC_E_OUT_OF_MEMORY ? 500 : 400;
    refuse(ret, "ErrorResponse", NULL, why);
}

/* ---- an elected master responds when the change is stored; a block thread waits for that on a socket ---- */

#define CONFIRM_MS 60000

struct confirmation {
    int fd;
    const char *action;
    char id[SC_SUBMISSION_ID_CHARS];
};

/* Sends a C string, which is empty on success. */
static void on_saved(void *arg, const struct sc_error *why) {
    const int fd = (int)(intptr_t)arg;
    char text[1024] = "";
    if (why)
        sc_error_message(why, text, sizeof text);
    (void)send(fd, text, strlen(text) + 1, MSG_NOSIGNAL | MSG_DONTWAIT);
    close(fd);
}

static struct sc_error *await_confirmation(void *job, struct sc_http_response *ret) {
    const struct confirmation *c = job;
    char text[1024] = "The recovery store does not respond. Ask for the driver's status before you try again.";
    struct pollfd readable = {.fd = c->fd, .events = POLLIN};
    while (poll(&readable, 1, CONFIRM_MS) < 0 && errno == EINTR)
        continue;
    (void)recv(c->fd, text, sizeof text, MSG_DONTWAIT);
    close(c->fd);
    if (text[0]) {
        sc_buf_free(&ret->body);
        respond(ret, c->action, c->id[0] ? c->id : NULL, false, text);
    }
    return NULL;
}

/* Holds back the successful response in `ret`. */
static void confirm(struct sc_rest *r, struct sc_http_response *ret, const char *action, const char *id,
                    bool is_submission) {
    struct pending_answer request = {.is_submission = is_submission, .notify = on_saved};
    int fds[2];
    if (!r->master->o.is_elected)
        return;
    struct confirmation *c = calloc(1, sizeof *c);
    if (!c || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) != 0) {
        free(c);
        ret->body.failed = true;
        return;
    }
    *c = (struct confirmation){.fd = fds[0], .action = action};
    snprintf(c->id, sizeof c->id, "%s", id ? id : "");
    memcpy(request.driver_id, c->id, sizeof c->id);
    request.arg = (void *)(intptr_t)fds[1];
    ret->finish = await_confirmation;
    ret->job = c;
    for (struct driver *d = r->master->drivers; d; d = d->next)
        driver_record(r->master, d);
    if (!drivers_await_saved(r->master, &request))
        on_saved(request.arg, sc_error_no_memory());
}

/* ---- actions; `id` is NULL for those that take none ---- */

static void create(struct sc_rest *r, const struct sc_http_request *q, const char *id, struct sc_http_response *ret) {
    struct sc_rest_request request = {0};
    struct sc_submission_message info;
    struct driver *d = NULL;
    struct sc_error *e = sc_rest_request_parse(q->body, &request);
    Sc__SubmitDriver message = SC__SUBMIT_DRIVER__INIT;
    message.driver = sc_submission_to_proto(&request.driver, &info);
    message.bundle = (ProtobufCBinaryData){request.bundle.n, request.bundle.p};
    if (e) {
        refuse_request(ret, e);
    } else if ((e = driver_enqueue(r->master, &message, &d))) {
        refuse(ret, "CreateSubmissionResponse", id, e);
    } else {
        sc_daemon_say(r->daemon, "driver submitted over REST as %s: %s", d->s.id, d->s.name);
        begin_response(ret, "CreateSubmissionResponse", SC_F("Driver successfully submitted as %s", d->s.id));
        put_member(ret, "submissionId", d->s.id);
        if (request.unknown_fields.n)
            sc_put_fmt(&ret->body, "  \"unknownFields\" : [ %.*s ],\n", (int)request.unknown_fields.n,
                       (const char *)request.unknown_fields.p);
        end_response(ret, true);
        confirm(r, ret, "CreateSubmissionResponse", d->s.id, true);
    }
    sc_rest_request_free(&request);
}

static void report_status(struct sc_rest *r, const struct sc_http_request *q, const char *id,
                          struct sc_http_response *ret) {
    const struct driver *d = driver_find(r->master, id);
    /* A client takes an unknown ID for the driver's end, so a new master first gives the workers time to report it. */
    if (!d && driver_may_be_recovered(r->master, id) && r->master->now.ms - r->master->started_ms < RECOVERY_WAIT_MS) {
        ret->is_postponed = true;
        sc_timer_start(r->retry, RECOVERY_POLL_MS, 0);
        return;
    }
    if (!d) {
        refuse(ret, "SubmissionStatusResponse", id, driver_not_found(r->master, id));
        return;
    }
    const struct sc_submission s = driver_describe(r->master, d);
    begin_response(ret, "SubmissionStatusResponse",
                   q->is_anonymous ? "The details require the token that `sparkc token --submit` prints." : s.reason);
    put_member(ret, "submissionId", id);
    put_member(ret, "driverState", sc_submission_state_name(s.state));
    if (!q->is_anonymous && d->worker_id[0] && !driver_is_waiting(d))
        put_member(ret, "workerId", d->worker_id);
    if (!q->is_anonymous && d->worker)
        put_member(ret, "workerHostPort", SC_F("%s:%" PRIu32, d->worker->rpc.host, d->worker->rpc.port));
    end_response(ret, true);
}

static void kill_one(struct sc_rest *r, const struct sc_http_request *q, const char *id, struct sc_http_response *ret) {
    const struct driver *d = driver_find(r->master, id);
    const struct app *a = app_find_any(r->master, id);
    const bool has_ended = d ? sc_submission_is_over(&d->s) : a && app_over(a);
    struct sc_error *e = sc_master_kill(r->master, r->master->now, id, "through the submission API");
    (void)q;
    if (e) {
        refuse(ret, "KillSubmissionResponse", id, e);
    } else if (has_ended) {
        respond(ret, "KillSubmissionResponse", id, false,
                SC_F("%s %s has already finished", d ? "Driver" : "Application", id));
    } else {
        sc_daemon_say(r->daemon, "killing %s on a REST request", id);
        respond(ret, "KillSubmissionResponse", id, true, SC_F("Kill request for %s submitted", id));
        confirm(r, ret, "KillSubmissionResponse", id, false);
    }
}

static void kill_all(struct sc_rest *r, const struct sc_http_request *q, const char *id, struct sc_http_response *ret) {
    (void)q;
    sc_daemon_say(r->daemon, "killing all drivers on a REST request");
    for (struct driver *d = r->master->drivers; d; d = d->next)
        driver_kill(r->master, d);
    respond(ret, "KillAllSubmissionResponse", id, true, "Kill request for all drivers submitted");
    confirm(r, ret, "KillAllSubmissionResponse", id, false);
}

static void clear(struct sc_rest *r, const struct sc_http_request *q, const char *id, struct sc_http_response *ret) {
    (void)q;
    drivers_clear_completed(r->master);
    apps_clear_completed(r->master);
    respond(ret, "ClearResponse", id, true, "");
}

static void report_readiness(struct sc_rest *r, const struct sc_http_request *q, const char *id,
                             struct sc_http_response *ret) {
    const char *status = sc_master_status(r->master);
    const bool is_ready = !strcmp(status, "ALIVE");
    (void)q;
    ret->status = is_ready ? 200 : 503;
    respond(ret, is_ready ? "ReadyzResponse" : "ErrorResponse", id, is_ready,
            is_ready ? "" : SC_F("The master is not ready: %s", status));
}

/* ---- routing ---- */

static const struct action {
    const char *method, *name;
    bool takes_id;
    const char *response; /* with which a standby refuses; NULL: it answers */
    void (*run)(struct sc_rest *r, const struct sc_http_request *q, const char *id, struct sc_http_response *ret);
} actions[] = {
    {"POST", "create", false, "CreateSubmissionResponse", create},
    {"GET", "status", true, "SubmissionStatusResponse", report_status},
    {"POST", "kill", true, "KillSubmissionResponse", kill_one},
    {"POST", "killall", false, "KillAllSubmissionResponse", kill_all},
    {"POST", "clear", false, "ClearResponse", clear},
    {"GET", "readyz", false, NULL, report_readiness},
};

static struct sc_error *find_action(const struct sc_http_request *q, const struct action **ret, const char **ret_id) {
    const char *name = sc_str_starts(sc_str_c(q->path), SC_STR(PREFIX)) ? q->path + strlen(PREFIX) : "";
    const size_t n = strcspn(name, "/");
    const char *id = name + n + (name[n] == '/');
    const char *reason = "expected " PREFIX " and create, status/ID, kill/ID, killall, clear or readyz";
    for (const struct action *a = actions; a < actions + SC_COUNTOF(actions); a++) {
        if (!sc_str_eqc((struct sc_str){name, n}, a->name) || a->takes_id != (*id != 0))
            continue;
        *ret = a;
        *ret_id = a->takes_id ? id : NULL;
        if (!strcmp(a->method, q->method))
            return NULL;
        reason = strcmp(a->method, "GET") ? "it requires the method POST" : "it requires the method GET";
    }
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The path %.200s", q->path)}, {"reason", reason});
}

static struct sc_error *answer(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    struct sc_rest *r = arg;
    const struct action *action = NULL;
    const char *id = NULL;
    struct sc_error *e = find_action(q, &action, &id);
    if (e) {
        refuse_request(ret, e);
        return NULL;
    }
    r->tick(r->arg);
    /* On these words Spark's client tries the next master. */
    if (action->response && !sc_master_is_leader(r->master))
        respond(ret, action->response, id, false, "Current state is not alive: STANDBY. Ask the leading master.");
    else
        action->run(r, q, id, ret);
    r->tick(r->arg);
    return NULL;
}

static struct sc_error *answer_version(void *arg, const struct sc_http_request *q, struct sc_http_response *ret) {
    (void)arg;
    (void)q;
    ret->status = UNKNOWN_PROTOCOL_VERSION;
    begin_response(ret, "ErrorResponse", "Unknown protocol version. Send requests to " PREFIX ".");
    put_member(ret, "highestProtocolVersion", "v1");
    end_response(ret, false);
    return NULL;
}

static void retry_postponed(void *arg) {
    sc_http_retry(((struct sc_rest *)arg)->site.server);
}

struct sc_error *sc_rest_listen(struct sc_rest *r, const struct sc_site *web, uint16_t port) {
    static const struct sc_http_route routes[] = {
        {"GET", PREFIX "status/*", answer, .open = true, .confidential = true},
        {"GET", "/v1/*", answer, .confidential = true},
        {"POST", "/v1/*", answer, .body_max = SC_REST_REQUEST_MAX},
        {"GET", "/*", answer_version, .confidential = true},
        {"POST", "/*", answer_version, .body_max = SC_REST_REQUEST_MAX},
    };
    r->site = (struct sc_site){.settings = web->settings,
                               .host = web->host,
                               .public_host = web->public_host,
                               .option = "spark.master.rest.port",
                               .purpose = SC_HTTP_SUBMISSIONS,
                               .fixed_port = true};
    r->site.settings.access.acl_mode = SC_ACLS_OFF; /* they are about pages, and a user's token submits nothing */
    SC_TRY_ALLOC(r->retry = sc_timer_new(r->daemon->loop, retry_postponed, r));
    SC_TRY(sc_site_prepare(&r->site));
    SC_TRY(sc_site_listen(&r->site, r->daemon->loop, r->daemon->keys, port));
    sc_daemon_say(r->daemon, "serving the submission API at %s", r->site.url);
    return sc_http_add(r->site.server, routes, SC_COUNTOF(routes), r);
}

void sc_rest_close(struct sc_rest *r) {
    sc_site_close(&r->site);
    sc_timer_free(r->retry);
    r->retry = NULL;
}
