/* The server's life, and the way of a call to its handler. */
#include <errno.h>
#include <sys/random.h>

#include "base/condition.h"
#include "base/heap.h"
#include "base/protobuf.h"
#include "service.h"

#define SERVICE "/" SC_CONNECT_SERVICE "/"
#define HEALTH_CHECK "/grpc.health.v1.Health/Check"
#define WAIT_MS 50
#define REAP_INTERVAL_MS 250
#define TRIM_INTERVAL_MS 10000

/* ---- helpers ---- */

sc_ms sc_connect_now(const struct sc_connect *c) {
    return sc_now(c->options.env.clock);
}

int64_t sc_connect_setting(const struct sc_connect *c, enum sc_conf_key key) {
    return sc_conf_int(c->options.env.conf, key);
}

void sc_connect_wait(struct sc_connect *c, pthread_cond_t *cond) {
    sc_cond_wait_for(cond, &c->mutex, WAIT_MS);
}

struct sc_uuid sc_connect_new_uuid(struct sc_connect *c) {
    return sc_uuid_random(&c->random);
}

struct sc_error *sc_request_invalid(const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid Spark Connect request"}, {"reason", reason});
}

/* ---- calls ---- */

#define METHODS(X)                                                                          \
    X(ExecutePlan, execute_plan_request, CREATE, sc_rpc_execute)                            \
    X(ReleaseExecute, release_execute_request, OPTIONAL, sc_rpc_release_execute)            \
    X(AnalyzePlan, analyze_plan_request, CREATE, sc_rpc_analyze)                            \
    X(Config, config_request, CREATE, sc_rpc_config)                                        \
    X(ReattachExecute, reattach_execute_request, EXISTING, sc_rpc_reattach)                 \
    X(AddArtifacts, add_artifacts_request, CREATE, sc_rpc_add_artifacts)                    \
    X(ArtifactStatus, artifact_statuses_request, CREATE, sc_rpc_artifact_status)            \
    X(Interrupt, interrupt_request, CREATE, sc_rpc_interrupt)                               \
    X(ReleaseSession, release_session_request, OPTIONAL, sc_rpc_release_session)            \
    X(FetchErrorDetails, fetch_error_details_request, OPTIONAL, sc_rpc_fetch_error_details) \
    X(CloneSession, clone_session_request, EXISTING, sc_rpc_clone_session)                  \
    X(GetStatus, get_status_request, CREATE, sc_rpc_get_status)

#define X(name, message, need, handler)                                          \
    static struct sc_error *handle_##name(struct sc_request *r, const void *m) { \
        return handler(r, m);                                                    \
    }
METHODS(X)
#undef X

static const struct method {
    const char *path;
    const ProtobufCMessageDescriptor *request;
    enum sc_session_need need;
    struct sc_error *(*handle)(struct sc_request *r, const void *m);
} methods[] = {
#define X(name, message, need, handler) \
    {SERVICE #name, &connect__##message##__descriptor, SC_SESSION_##need, handle_##name},
    METHODS(X)
#undef X
};

/* All requests have the session's fields under the same names, and so have all responses. NULL: m lacks the field. */
static void *member(ProtobufCMessage *m, const char *name) {
    const ProtobufCFieldDescriptor *f = protobuf_c_message_descriptor_get_field_by_name(m->descriptor, name);
    return f ? (char *)m + f->offset : NULL;
}

struct sc_error *sc_request_reply(struct sc_request *r, ProtobufCMessage *response) {
    struct sc_buf out = {0};
    *(const char **)member(response, "session_id") = r->session_id;
    if (r->session)
        *(const char **)member(response, "server_side_session_id") = r->session->server_side_id.text;
    sc_protobuf_put(&out, response);
    sc_request_unlock(r);
    struct sc_str bytes = sc_wire_bytes(&out);
    struct sc_error *e = out.failed ? sc_error_no_memory() : r->stream->write(r->stream->self, &bytes, 1);
    sc_buf_free(&out);
    return e;
}

static struct sc_error *answer(struct sc_request *r, const struct method *method) {
    struct sc_str bytes;
    ProtobufCMessage *m;
    SC_TRY(r->stream->read(r->stream->self, &bytes));
    if (!bytes.p)
        return sc_request_invalid("the call has no message");
    SC_TRY(sc_wire_unpack(&r->mem, method->request, bytes, &m));
    const Connect__UserContext *user = *(Connect__UserContext **)member(m, "user_context");
    char **observed = member(m, "client_observed_server_side_session_id");
    r->session_id = *(char **)member(m, "session_id");
    r->client_type = *(char **)member(m, "client_type");
    r->user = user && user->user_id ? user->user_id : "";
    if (r->stream->user && r->stream->user->proof)
        r->user = r->stream->user->name;
    SC_TRY(sc_request_open_session(r, method->need, observed ? *observed : NULL));
    return method->handle(r, m);
}

static const struct method *find_method(const char *path) {
    for (size_t i = 0; i < SC_COUNTOF(methods); i++)
        if (!strcmp(methods[i].path, path))
            return &methods[i];
    return NULL;
}

void sc_connect_serve(struct sc_connect *c, const char *method, const struct sc_call_stream *stream) {
    struct sc_request r = {.server = c, .stream = stream, .cancel = stream->cancel};
    const struct method *found = find_method(method);
    if (!strcmp(method, HEALTH_CHECK)) {
        sc_connect_check_health(c, stream);
        return;
    }
    if (!found) {
        stream->set_status(stream->self, SC_GRPC_UNIMPLEMENTED, "This is not a method of Spark Connect 4.3.",
                           SC_STR(""));
        return;
    }
    struct sc_error *e = answer(&r, found);
    sc_request_unlock(&r);
    if (e)
        sc_request_fail(&r, e);
    sc_error_free(e);
    sc_planner_end(&r.planner);
    sc_artifacts_unmap(&r);
    sc_request_leave_session(&r);
    sc_arena_free(&r.mem);
}

static struct sc_error *grpc_read(void *call, struct sc_str *ret) {
    return sc_grpc_read(call, ret);
}

static struct sc_error *grpc_write(void *call, const struct sc_str *parts, size_t n_parts) {
    return sc_grpc_write(call, parts, n_parts);
}

/* The only response of a call shares a packet with its status. */
static struct sc_error *grpc_write_only(void *call, const struct sc_str *parts, size_t n_parts) {
    return sc_grpc_write_more(call, parts, n_parts);
}

static void grpc_set_status(void *call, enum sc_grpc_code code, const char *message, struct sc_str details) {
    sc_grpc_set_status(call, code, message, details);
}

static void grpc_end(void *call) {
    sc_grpc_end(call);
}

static enum sc_grpc_access grpc_access(const char *method) {
    if (sc_str_starts(sc_str_c(method), SC_STR(SERVICE)))
        return SC_GRPC_RESTRICTED;
    return strcmp(method, HEALTH_CHECK) ? SC_GRPC_UNKNOWN : SC_GRPC_OPEN;
}

static void grpc_handle(void *arg, struct sc_grpc_call *call) {
    struct sc_str method = sc_str_c(sc_grpc_method(call));
    bool streams = sc_str_ends(method, SC_STR("/ExecutePlan")) || sc_str_ends(method, SC_STR("/ReattachExecute"));
    const struct sc_call_stream stream = {grpc_read,
                                          streams ? grpc_write : grpc_write_only,
                                          grpc_set_status,
                                          sc_grpc_cancel(call),
                                          call,
                                          grpc_end,
                                          sc_grpc_user(call)};
    sc_connect_serve(arg, method.p, &stream);
}

/* ---- starting and stopping ---- */

static void *reap(void *arg) {
    struct sc_connect *c = arg;
    pthread_mutex_lock(&c->mutex);
    for (unsigned round = 1; !sc_cancelled(&c->shutdown); round++) {
        sc_cond_wait_for(&c->stopping, &c->mutex, REAP_INTERVAL_MS);
        pthread_mutex_unlock(&c->mutex);
        sc_connect_expire(c, false);
        /* Calls move between threads, and a cached object pins the free memory below it in its thread's heap. */
        if (round % (TRIM_INTERVAL_MS / REAP_INTERVAL_MS) == 0)
            sc_heap_trim();
        pthread_mutex_lock(&c->mutex);
    }
    pthread_mutex_unlock(&c->mutex);
    return NULL;
}

struct sc_error *sc_connect_new(const struct sc_connect_options *o, struct sc_connect **ret) {
    struct sc_rand random;
    if (getrandom(&random, sizeof random, 0) != (ssize_t)sizeof random)
        return sc_error_io("read", "the system's random numbers");
    struct sc_connect *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    struct sc_error *e = o->serves_one_program ? sc_plan_cache_new(NULL, &c->common_plans) : NULL;
    if (e) {
        free(c);
        return e;
    }
    c->options = *o;
    c->random = random;
    pthread_mutex_init(&c->mutex, NULL);
    sc_cond_init(&c->stopping);
    sc_cond_init(&c->model_released);
    *ret = c;
    return NULL;
}

static struct sc_error *listen_and_reap(struct sc_connect *c) {
    struct sc_grpc_options listen = c->options.listen;
    listen.handle = grpc_handle;
    listen.access = grpc_access;
    listen.arg = c;
    listen.message_max_bytes = (size_t)sc_connect_setting(c, SC_K_CONNECT_MESSAGE_SIZE);
    listen.stall_ms = sc_connect_setting(c, SC_K_CONNECT_STALL_TIMEOUT);
    int failure = pthread_create(&c->reaper, NULL, reap, c);
    if (failure)
        return SC_ERR(IO, {"action", "start"}, {"path", "a thread of the server"}, {"reason", strerror(failure)});
    c->has_reaper = true;
    return sc_grpc_start(&listen, &c->grpc);
}

struct sc_error *sc_connect_start(const struct sc_connect_options *o, struct sc_connect **ret) {
    struct sc_connect *c;
    SC_TRY(sc_connect_new(o, &c));
    struct sc_error *e = listen_and_reap(c);
    if (e)
        sc_connect_stop(c);
    else
        *ret = c;
    return e;
}

uint16_t sc_connect_port(const struct sc_connect *c) {
    return sc_grpc_port(c->grpc);
}

void sc_connect_stop(struct sc_connect *c) {
    if (!c)
        return;
    pthread_mutex_lock(&c->mutex);
    sc_cancel_set(&c->shutdown, SC_CANCEL_SHUTDOWN);
    pthread_cond_broadcast(&c->stopping);
    pthread_mutex_unlock(&c->mutex);
    if (c->has_reaper)
        pthread_join(c->reaper, NULL);
    sc_grpc_stop(c->grpc);
    sc_connect_expire(c, true);
    pthread_cond_destroy(&c->stopping);
    pthread_cond_destroy(&c->model_released);
    pthread_mutex_destroy(&c->mutex);
    sc_plan_cache_free(c->common_plans);
    sc_models_clear(&c->common_models);
    free(c);
}
