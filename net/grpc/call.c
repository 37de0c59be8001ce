/* The life of a call: its handler, its cancellation and its deadlines. */
#include "base/condition.h"
#include "net/grpc/connection.h"

struct sc_grpc_call *sc_grpc_call_new(struct sc_grpc_connection *c, int32_t stream) {
    struct sc_grpc_call *call = malloc(sizeof *call);
    if (!call)
        return NULL;
    *call = (struct sc_grpc_call){
        .connection = c,
        .stream = stream,
        .deadline = SC_NEVER,
        .progress_at = sc_grpc_now(),
    };
    STAILQ_INIT(&call->request.queue);
    sc_cond_init(&call->changed);
    LIST_INSERT_HEAD(&c->calls, call, link);
    c->n_calls++;
    return call;
}

static void free_if_done(struct sc_grpc_call *c) {
    if (!c->closed || c->running)
        return;
    LIST_REMOVE(c, link);
    c->connection->n_calls--;
    sc_grpc_request_free(c);
    sc_grpc_response_discard(&c->response);
    sc_buf_free(&c->response.message);
    sc_buf_free(&c->response.details);
    pthread_cond_destroy(&c->changed);
    free(c);
}

static void cancel(struct sc_grpc_call *c, enum sc_cancel_why why) {
    sc_cancel_set(&c->cancel, why);
    sc_grpc_request_discard(c);
    sc_grpc_response_discard(&c->response);
    pthread_cond_signal(&c->changed);
}

void sc_grpc_call_close(struct sc_grpc_call *c) {
    c->closed = true;
    c->response.finished = true;
    cancel(c, SC_CANCEL_USER);
    free_if_done(c);
}

static void reset(struct sc_grpc_call *c) {
    c->response.finished = true;
    nghttp2_submit_rst_stream(c->connection->session, NGHTTP2_FLAG_NONE, c->stream, NGHTTP2_CANCEL);
}

void sc_grpc_call_abort(struct sc_grpc_call *c, enum sc_grpc_code code, const char *message) {
    if (c->response.finished)
        return;
    bool truncated = sc_grpc_unsent_bytes(&c->response) > 0;
    cancel(c, code == SC_GRPC_DEADLINE_EXCEEDED ? SC_CANCEL_DEADLINE : SC_CANCEL_FAILED_ELSEWHERE);
    if (truncated) {
        c->response.truncated = true;
        reset(c);
        return;
    }
    sc_grpc_response_status(&c->response, code, message, (struct sc_str){0});
    sc_grpc_response_finish(c);
}

static void abort_stalled(struct sc_grpc_call *c) {
    sc_grpc_call_abort(c, SC_GRPC_DEADLINE_EXCEEDED,
                       SC_F("The client has stalled for %" PRId64 " ms.", c->connection->server->options.stall_ms));
}

sc_ms sc_grpc_call_check(struct sc_grpc_call *c, sc_ms now) {
    if (c->closed)
        return SC_NEVER;
    if (now >= c->deadline)
        sc_grpc_call_abort(c, SC_GRPC_DEADLINE_EXCEEDED, "The deadline of the call (grpc-timeout) has passed.");
    /* A running handler times its own waits. */
    if (!c->running && now - c->progress_at >= c->connection->server->options.stall_ms) {
        c->progress_at = now;
        if (c->response.finished) {
            c->response.truncated = true;
            cancel(c, SC_CANCEL_DEADLINE);
            reset(c);
        } else {
            abort_stalled(c);
        }
    }
    return c->response.finished ? SC_NEVER : c->deadline;
}

struct sc_error *sc_grpc_call_wait(struct sc_grpc_call *c, sc_ms waiting_since, const char *what) {
    struct sc_grpc_connection *connection = c->connection;
    sc_ms stall_ms = connection->server->options.stall_ms;
    sc_ms deadline = SC_MAX(waiting_since, c->progress_at) + stall_ms;
    SC_TRY(sc_cancel_check(&c->cancel));
    if (sc_grpc_now() >= deadline) {
        abort_stalled(c);
        sc_grpc_flush(connection);
        return SC_ERR(DEADLINE, {"timeout", SC_F("%" PRId64 " ms", stall_ms)}, {"peer", connection->peer_name},
                      {"what", what});
    }
    sc_cond_wait_until(&c->changed, &connection->lock, deadline);
    return sc_cancel_check(&c->cancel);
}

static void run_handler(void *arg) {
    struct sc_grpc_call *c = arg;
    struct sc_grpc_connection *connection = c->connection;
    const struct sc_grpc_options *o = &connection->server->options;
    o->handle(o->arg, c);
    pthread_mutex_lock(&connection->lock);
    c->progress_at = sc_grpc_now();
    if (!c->response.finished && !connection->terminating)
        sc_grpc_response_finish(c);
    sc_grpc_flush(connection);
    c->running = false;
    sc_grpc_request_free(c);
    free_if_done(c);
    pthread_mutex_unlock(&connection->lock);
    sc_grpc_connection_unref(connection);
}

void sc_grpc_call_start(struct sc_grpc_call *c) {
    struct sc_grpc_connection *connection = c->connection;
    bool has_input = c->request.ended || !STAILQ_EMPTY(&c->request.queue);
    if (c->started || !c->accepted || !has_input || sc_cancelled(&c->cancel))
        return;
    c->started = true;
    c->running = true;
    atomic_fetch_add(&connection->references, 1);
    if (sc_thread_pool_run(connection->server->pool, run_handler, c))
        return;
    atomic_fetch_sub(&connection->references, 1);
    c->running = false;
    sc_grpc_call_abort(c, SC_GRPC_RESOURCE_EXHAUSTED,
                       SC_F("The server has no thread for another call (it runs at most %" PRIu32 "). Try again later.",
                            connection->server->options.handlers_max));
}

void sc_grpc_end(struct sc_grpc_call *c) {
    struct sc_grpc_connection *connection = c->connection;
    pthread_mutex_lock(&connection->lock);
    if (!c->response.finished && !connection->terminating) {
        sc_cancel_set(&c->cancel, SC_CANCEL_DEADLINE);
        sc_grpc_response_finish(c);
        sc_grpc_flush(connection);
    }
    pthread_mutex_unlock(&connection->lock);
}

const struct sc_user *sc_grpc_user(const struct sc_grpc_call *c) {
    return &c->request.user;
}

const char *sc_grpc_method(const struct sc_grpc_call *c) {
    return c->method;
}

const struct sc_cancel *sc_grpc_cancel(const struct sc_grpc_call *c) {
    return &c->cancel;
}
