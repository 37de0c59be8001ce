#include "client.h"

#include "builder.h"
#include "net/loop/loop.h"
#include "plugin.h"
#include "net/loop/blocking.h"

#define ATTEMPTS 11u            /* as in client-go */
#define UNREACHABLE_ATTEMPTS 5u /* fewer, since the URL may be wrong */
#define RETRY_MS 250
#define RETRY_MS_MAX 4000
#define RETRY_AFTER_S_MAX 10u
#define EXPIRY_MARGIN_US 10000000
#define MESSAGE_BYTES_MAX 1200u

void sc_k8s_client_init(struct sc_k8s_client *c, json_t *access) {
    *c = (struct sc_k8s_client){.access = json_incref(access), .lock = PTHREAD_MUTEX_INITIALIZER};
    c->namespace_name = sc_k8s_string_or(access, "namespace", "default");
    sc_libraries_init(&c->libraries);
    sc_transport_init(&c->transport, &c->libraries);
}

void sc_k8s_client_destroy(struct sc_k8s_client *c) {
    sc_transport_destroy(&c->transport);
    sc_libraries_destroy(&c->libraries);
    json_decref(c->credential);
    json_decref(c->access);
}

/* ---- credentials ---- */

static bool has_expired(const json_t *credential) {
    int64_t expires_us = sc_text_time_us(sc_str_c(sc_k8s_string(credential, "expirationTimestamp")));
    return expires_us && expires_us - EXPIRY_MARGIN_US < sc_when(sc_system_clock()).of_day;
}

static void forget_credential(struct sc_k8s_client *c) {
    pthread_mutex_lock(&c->lock);
    json_decref(c->credential);
    c->credential = NULL;
    pthread_mutex_unlock(&c->lock);
}

/* A copy, since another thread may replace the client's. */
static const json_t *plugin_credential(struct sc_k8s_client *c, struct sc_k8s_builder *b,
                                       const struct sc_cancel *cancel) {
    pthread_mutex_lock(&c->lock);
    if (!c->credential || has_expired(c->credential)) {
        json_decref(c->credential);
        sc_k8s_check(b, sc_k8s_run_plugin(c->access, cancel, &c->credential));
    }
    const json_t *copy = sc_k8s_keep(b, json_deep_copy(c->credential));
    pthread_mutex_unlock(&c->lock);
    return copy;
}

/* A token file is read for each request, since the kubelet rotates it. */
static void authenticate(struct sc_k8s_client *c, struct sc_k8s_builder *b, const struct sc_cancel *cancel,
                         struct sc_route *route, struct sc_remote_request *http) {
    const char *file = sc_k8s_string(c->access, "tokenFile");
    struct sc_str token = sc_str_c(sc_k8s_string(c->access, "token"));
    route->client_cert_pem = sc_str_c(sc_k8s_string(c->access, "certificate"));
    route->client_key_pem = sc_str_c(sc_k8s_string(c->access, "key"));
    if (file) {
        token = sc_k8s_read_file(b, file, sc_k8s_string(c->access, "source"));
    } else if (!token.n && !route->client_cert_pem.n && sc_k8s_at(c->access, "exec")) {
        const json_t *credential = plugin_credential(c, b, cancel);
        token = sc_str_c(sc_k8s_string(credential, "token"));
        route->client_cert_pem = sc_str_c(sc_k8s_string(credential, "clientCertificateData"));
        route->client_key_pem = sc_str_c(sc_k8s_string(credential, "clientKeyData"));
    }
    token = sc_str_trim(token);
    if (token.n)
        sc_add_header(http, "authorization", sc_text_printf(&b->text, "Bearer " SC_STR_FMT, SC_STR_ARG(token)));
}

/* ---- failures ---- */

struct attempt {
    struct sc_k8s_builder b;
    struct sc_k8s_client *client;
    const struct sc_k8s_request *request;
    struct sc_k8s_response *response;
    struct sc_remote_response http;
};

static SC_PRINTF(4, 5) void fail(struct attempt *a, enum sc_error_class cls, enum sc_k8s_failure failure,
                                 const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    const char *reason = sc_text_vprintf(&a->b.text, format, arguments);
    va_end(arguments);
    const struct sc_param params[] = {{"manager", "Kubernetes"}, {"action", a->request->action}, {"reason", reason}};
    a->response->failure = failure;
    sc_k8s_check(&a->b, sc_error_new(cls, params, SC_COUNTOF(params)));
}

static void fail_transfer(struct attempt *a) {
    const char *server = sc_k8s_string(a->client->access, "server");
    if (a->http.transfer == SC_TRANSFER_UNTRUSTED)
        fail(a, SC_E_MANAGER, SC_K8S_PERMANENT,
             "the certificate of %s is not trusted (%s); name its authority in the kubeconfig, or in "
             "spark.kubernetes.authenticate.caCertFile (in cluster deploy mode, .submission.caCertFile)",
             server, a->http.failure);
    else
        fail(a, SC_E_MANAGER, a->http.transfer == SC_TRANSFER_INVALID ? SC_K8S_PERMANENT : SC_K8S_TRANSIENT,
             "the API server %s cannot be reached (%s); check the master URL", server, a->http.failure);
}

static void fail_forbidden(struct attempt *a, const char *message) {
    const char *quota = strstr(message, "exceeded quota");
    if (quota) /* without the pod's name, so that the text is the same for all pods */
        fail(a, SC_E_MANAGER_DENIED, SC_K8S_QUOTA, "%s", quota);
    else if (strstr(message, "status unknown for quota")) /* a new quota, which its controller has yet to count */
        fail(a, SC_E_MANAGER, SC_K8S_TRANSIENT, "%s", message);
    else if (strstr(message, " cannot ") && strstr(message, " resource "))
        fail(a, SC_E_MANAGER_DENIED, SC_K8S_RBAC,
             "RBAC: %s; grant it the role in packaging/kubernetes/rbac.yaml, and name a driver pod's account in "
             "spark.kubernetes.authenticate.driver.serviceAccountName",
             message);
    else
        fail(a, SC_E_MANAGER_DENIED, SC_K8S_PERMANENT, "%s", message);
}

static enum sc_k8s_failure classify(long status, const json_t *body) {
    if (status == 404)
        return SC_K8S_NOT_FOUND;
    if (status == 410)
        return SC_K8S_EXPIRED;
    if (status == 409) /* or else a conflict, as between two pods that are counted against one quota */
        return sc_k8s_equals(body, "reason", "AlreadyExists") ? SC_K8S_EXISTS : SC_K8S_TRANSIENT;
    return status == 408 || status == 429 || status >= 500 ? SC_K8S_TRANSIENT : SC_K8S_PERMANENT;
}

static void fail_status(struct attempt *a, const json_t *body) {
    const char *whole = sc_k8s_string_or(body, "message", SC_F("HTTP status %ld", a->http.status));
    const char *message = sc_text_copy(&a->b.text, sc_str_sub(sc_str_c(whole), 0, MESSAGE_BYTES_MAX));
    if (a->http.status == 401)
        fail(a, SC_E_MANAGER_DENIED, SC_K8S_PERMANENT, "the credentials of %s are not valid or have expired",
             sc_k8s_string(a->client->access, "source"));
    else if (classify(a->http.status, body) == SC_K8S_EXISTS)
        fail(a, SC_E_MANAGER, SC_K8S_EXISTS, "%s; delete it, or choose another name", message);
    else if (a->http.status == 403 && strstr(whole, "seccomp may not be set"))
        fail(a, SC_E_MANAGER_DENIED, SC_K8S_SECCOMP, "%s", message);
    else if (a->http.status == 403)
        fail_forbidden(a, message);
    else
        fail(a, SC_E_MANAGER, classify(a->http.status, body), "%s", message);
}

/* ---- requests ---- */

static void put_parameter(struct sc_buf *url, struct sc_text *t, const char *name, const char *value) {
    if (value)
        sc_put_fmt(url, "%s=%s&", name, sc_text_encode(t, sc_str_c(value)));
}

static const char *make_url(const struct sc_k8s_client *c, const struct sc_k8s_request *r, struct sc_text *t) {
    struct sc_str server = sc_str_c(sc_k8s_string(c->access, "server"));
    struct sc_buf url = {0};
    server.n -= sc_str_ends(server, SC_STR("/"));
    sc_put_fmt(&url, SC_STR_FMT "/api/v1/namespaces/%s/%s", SC_STR_ARG(server),
               sc_text_encode(t, sc_str_c(c->namespace_name)), r->resource);
    if (r->name)
        sc_put_fmt(&url, "/%s", sc_text_encode(t, sc_str_c(r->name)));
    sc_put_u8(&url, '?');
    put_parameter(&url, t, "labelSelector", r->labels);
    put_parameter(&url, t, "fieldSelector", r->fields);
    if (r->query)
        sc_put_fmt(&url, "%s&", r->query);
    url.n -= !url.failed;
    return sc_text_take(t, &url).p;
}

static void read_response(struct attempt *a) {
    if (a->http.transfer != SC_TRANSFER_DONE && a->http.transfer != SC_TRANSFER_STOPPED) {
        fail_transfer(a);
        return;
    }
    json_t *body = json_loadb(a->http.body.p, a->http.body.n, JSON_ALLOW_NUL, NULL);
    if (!sc_response_is_ok(&a->http))
        fail_status(a, body);
    else if (!json_is_object(body) && !a->request->stream.read)
        fail(a, SC_E_MANAGER, SC_K8S_PERMANENT, "%s did not answer with a JSON object; check the master URL",
             sc_k8s_string(a->client->access, "server"));
    else
        a->response->body = json_incref(body);
    json_decref(body);
}

static void exchange(struct attempt *a) {
    const json_t *access = a->client->access;
    const struct sc_k8s_request *r = a->request;
    struct sc_text *t = &a->b.text;
    struct sc_remote_request http = {.method = r->method, .url = make_url(a->client, r, t), .stream = r->stream};
    struct sc_route route = {
        .proxy = sc_k8s_string(access, "proxy"),
        .connect_timeout_ms = json_integer_value(sc_k8s_at(access, "connectTimeoutMs")),
        .silence_timeout_ms = r->silence_ms ? r->silence_ms : json_integer_value(sc_k8s_at(access, "requestTimeoutMs")),
        .ca_pem = sc_str_c(sc_k8s_string(access, "ca")),
        .skips_verification = json_is_true(sc_k8s_at(access, "insecure")),
    };
    sc_add_header(&http, "accept", "application/json");
    if (r->body) {
        http.body = sc_body_of(sc_k8s_serialize(t, r->body));
        sc_add_header(&http, "content-type",
                      strcmp(r->method, "PATCH") != 0 ? "application/json" : "application/merge-patch+json");
    }
    authenticate(a->client, &a->b, r->cancel, &route, &http);
    if (sc_k8s_is_ok(&a->b) &&
        sc_k8s_check(&a->b, sc_transport_send(&a->client->transport, &route, &http, r->cancel, t, &a->http)))
        read_response(a);
}

struct sc_error *sc_k8s_send(struct sc_k8s_client *c, const struct sc_k8s_request *request,
                             struct sc_k8s_response *ret) {
    for (uint32_t n = 1;; n++) {
        struct attempt a = {.client = c, .request = request, .response = ret};
        uint64_t retry_after_s = 0;
        *ret = (struct sc_k8s_response){0};
        exchange(&a);
        if (!sc_text_number(sc_response_header(&a.http, "retry-after"), &retry_after_s))
            retry_after_s = 0;
        struct sc_error *e = sc_k8s_finish(&a.b);
        bool renews = a.http.status == 401 && n == 1;
        const bool is_last = request->is_sent_once || n >= (a.http.status ? ATTEMPTS : UNREACHABLE_ATTEMPTS);
        if (!e || (!renews && (ret->failure != SC_K8S_TRANSIENT || is_last)))
            return e;
        const sc_ms asked_ms = (sc_ms)SC_MIN(retry_after_s, (uint64_t)RETRY_AFTER_S_MAX) * 1000;
        const sc_ms backoff_ms = SC_MIN((sc_ms)RETRY_MS << (n - 1), (sc_ms)RETRY_MS_MAX);
        if (renews)
            forget_credential(c);
        else
            sc_sleep(SC_MAX(backoff_ms, asked_ms), request->cancel ? request->cancel : request->stops_retries);
        if (request->stops_retries && sc_cancelled(request->stops_retries))
            return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_k8s_change(struct sc_k8s_client *c, const struct sc_k8s_request *request) {
    struct sc_k8s_response response;
    struct sc_error *e = sc_k8s_send(c, request, &response);
    json_decref(response.body);
    if (!e || response.failure != SC_K8S_NOT_FOUND)
        return e;
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_k8s_create(struct sc_k8s_client *c, struct sc_k8s_request request, const char *unique_label,
                               struct sc_k8s_response *ret) {
    const json_t *object = request.body;
    request.method = "POST";
    request.query = "fieldValidation=Strict"; /* a misspelled field of a pod template would be dropped */
    struct sc_error *e = sc_k8s_send(c, &request, ret);
    if (!e || ret->failure != SC_K8S_EXISTS)
        return e;
    request.method = "GET";
    request.name = sc_k8s_string(object, "metadata.name");
    request.query = NULL;
    request.body = NULL;
    struct sc_k8s_response other;
    struct sc_error *lookup = sc_k8s_send(c, &request, &other);
    const char *label = SC_F("metadata.labels.%s", unique_label);
    if (sc_k8s_equals(other.body, label, sc_k8s_string(object, label))) {
        sc_error_free(e);
        ret->body = other.body;
        return NULL;
    }
    if (lookup ? other.failure != SC_K8S_PERMANENT && other.failure != SC_K8S_RBAC
               : sc_k8s_at(other.body, "metadata.deletionTimestamp") != NULL)
        ret->failure = SC_K8S_TRANSIENT;
    sc_error_free(lookup);
    json_decref(other.body);
    return e;
}
