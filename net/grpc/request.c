/* The request side of a call: headers, authentication, and messages from DATA frames. */
#include "net/grpc/connection.h"
#include "net/grpc/metadata.h"
#include "net/loop/peer.h"

/* While more than this waits for the handler, the stream's window is not renewed. */
#define QUEUED_MAX_BYTES ((size_t)4 << 20)
#define OPEN_MESSAGE_MAX_BYTES ((size_t)1024)

/* ---- headers ---- */

void sc_grpc_request_header(struct sc_grpc_call *c, struct sc_str name, struct sc_str value) {
    struct sc_grpc_request *r = &c->request;
    if (sc_str_eqc(name, ":path")) {
        if (value.n < sizeof c->method)
            memcpy(c->method, value.p, value.n);
    } else if (sc_str_eqc(name, ":method")) {
        r->is_post = sc_str_eqc(value, "POST");
    } else if (sc_str_eqc(name, "content-type")) {
        r->is_grpc = sc_grpc_is_content_type(value);
    } else if (sc_str_eqc(name, "authorization")) {
        const struct sc_grpc_server *s = c->connection->server;
        r->has_token = sc_users_find(s->options.users, sc_grpc_bearer_token(value), &r->user) ||
                       sc_grpc_has_token(value, s->token);
    } else if (sc_str_eqc(name, "grpc-timeout")) {
        sc_ms timeout_ms = 0;
        r->bad_timeout = !sc_grpc_parse_timeout(value, &timeout_ms);
        c->deadline = sc_grpc_now() + timeout_ms;
    }
}

static bool is_own_user(struct sc_grpc_connection *c) {
    if (!c->peer_checked) {
        c->peer_checked = true;
        c->peer_is_own_user = sc_peer_is_own_user(c->fd, &c->peer);
    }
    return c->peer_is_own_user;
}

void sc_grpc_request_admit(struct sc_grpc_call *c) {
    struct sc_grpc_connection *connection = c->connection;
    const struct sc_grpc_server *s = connection->server;
    const struct sc_grpc_request *r = &c->request;
    const enum sc_grpc_access access = s->options.access ? s->options.access(c->method) : SC_GRPC_RESTRICTED;
    if (connection->over_limit && s->n_connections <= s->options.connections_max)
        connection->over_limit = false;
    if (!r->is_post || !r->is_grpc) {
        c->response.http_status = r->is_post ? "415" : "405";
        sc_grpc_call_abort(c, SC_GRPC_INTERNAL, "This is a gRPC server: it requires POST and application/grpc.");
    } else if (connection->over_limit) {
        sc_grpc_call_abort(c, SC_GRPC_RESOURCE_EXHAUSTED,
                           SC_F("The server has reached its limit of %" PRIu32 " connections. Try again later.",
                                s->options.connections_max));
    } else if (access == SC_GRPC_UNKNOWN) {
        sc_grpc_call_abort(c, SC_GRPC_UNIMPLEMENTED, "The server has no such method.");
    } else if (access == SC_GRPC_RESTRICTED && !r->has_token &&
               !(s->options.trust_own_user && is_own_user(connection))) {
        sc_grpc_call_abort(c, SC_GRPC_UNAUTHENTICATED,
                           s->token || s->options.users
                               ? "The authentication token is missing or wrong."
                               : "The server has no authentication token, so it accepts only its own user on its "
                                 "own machine.");
    } else if (r->bad_timeout) {
        sc_grpc_call_abort(c, SC_GRPC_INTERNAL, "The grpc-timeout header is malformed.");
    } else if (!c->method[0]) {
        sc_grpc_call_abort(c, SC_GRPC_UNIMPLEMENTED, "The method name is too long.");
    } else {
        c->accepted = true;
        c->is_open = access == SC_GRPC_OPEN;
        connection->authenticated |= !c->is_open;
    }
}

/* ---- messages ---- */

static size_t footprint(size_t message_bytes) {
    return sizeof(struct sc_grpc_message) + message_bytes + 16; /* and the allocator's header */
}

static void free_message(struct sc_grpc_call *c, struct sc_grpc_message *m) {
    if (!m)
        return;
    atomic_fetch_sub(&c->connection->server->buffered_bytes, footprint(m->n));
    free(m);
}

static struct sc_grpc_message *new_message(struct sc_grpc_server *s, size_t n) {
    size_t bytes = footprint(n);
    bool fits = atomic_fetch_add(&s->buffered_bytes, bytes) + bytes <= s->options.buffered_max_bytes;
    struct sc_grpc_message *m = fits ? malloc(sizeof *m + n) : NULL;
    if (m)
        m->n = n;
    else
        atomic_fetch_sub(&s->buffered_bytes, bytes);
    return m;
}

/* The prefix is complete. Sets `partial`, or aborts the call. */
static void begin_message(struct sc_grpc_call *c) {
    struct sc_grpc_request *r = &c->request;
    struct sc_grpc_server *s = c->connection->server;
    size_t n = (size_t)r->prefix[1] << 24 | (size_t)r->prefix[2] << 16 | (size_t)r->prefix[3] << 8 | r->prefix[4];
    if (r->prefix[0]) {
        sc_grpc_call_abort(c, SC_GRPC_UNIMPLEMENTED,
                           "Compressed gRPC messages are not supported. Turn off compression in the client.");
        return;
    }
    const size_t max_bytes = c->is_open ? OPEN_MESSAGE_MAX_BYTES : s->options.message_max_bytes;
    if (n > max_bytes) {
        sc_grpc_call_abort(c, SC_GRPC_RESOURCE_EXHAUSTED,
                           SC_F("The request message of %zu bytes exceeds the limit of %zu bytes.", n, max_bytes));
        return;
    }
    r->partial = new_message(s, n);
    r->partial_n = 0;
    if (!r->partial)
        sc_grpc_call_abort(c, SC_GRPC_RESOURCE_EXHAUSTED,
                           SC_F("The server cannot buffer another request of %zu bytes (its limit for all requests is "
                                "%zu bytes). Try again later.",
                                n, s->options.buffered_max_bytes));
}

static void renew_window(struct sc_grpc_call *c) {
    struct sc_grpc_request *r = &c->request;
    if (r->queued_bytes > QUEUED_MAX_BYTES || !r->withheld_bytes)
        return;
    nghttp2_session_consume_stream(c->connection->session, c->stream, r->withheld_bytes);
    r->withheld_bytes = 0;
}

/* Copies from the input to `to`, which has *filled of `size` bytes. Returns whether it is full. */
static bool fill(void *to, size_t *filled, size_t size, struct sc_reader *in) {
    size_t n = SC_MIN(size - *filled, sc_get_left(in));
    memcpy((char *)to + *filled, sc_get_bytes(in, n), n);
    *filled += n;
    return *filled == size;
}

void sc_grpc_request_data(struct sc_grpc_call *c, const unsigned char *p, size_t n) {
    struct sc_grpc_request *r = &c->request;
    if (!c->accepted || c->response.finished)
        return;
    c->progress_at = sc_grpc_now();
    r->withheld_bytes += n;
    for (struct sc_reader in = sc_reader(p, n); sc_get_left(&in);) {
        if (!r->partial && fill(r->prefix, &r->prefix_n, sizeof r->prefix, &in))
            begin_message(c);
        if (!r->partial || !fill(r->partial->bytes, &r->partial_n, r->partial->n, &in))
            break;
        STAILQ_INSERT_TAIL(&r->queue, r->partial, link);
        r->queued_bytes += footprint(r->partial->n);
        r->partial = NULL;
        r->prefix_n = 0;
        pthread_cond_signal(&c->changed);
    }
    renew_window(c);
}

void sc_grpc_request_end(struct sc_grpc_call *c) {
    c->request.ended = true;
    if (c->request.prefix_n)
        sc_grpc_call_abort(c, SC_GRPC_INTERNAL, "The request ends in the middle of a message.");
    pthread_cond_signal(&c->changed);
}

static struct sc_grpc_message *dequeue(struct sc_grpc_request *r) {
    struct sc_grpc_message *m = STAILQ_FIRST(&r->queue);
    if (m) {
        STAILQ_REMOVE_HEAD(&r->queue, link);
        r->queued_bytes -= footprint(m->n);
    }
    return m;
}

void sc_grpc_request_discard(struct sc_grpc_call *c) {
    free_message(c, c->request.partial);
    c->request.partial = NULL;
    while (!STAILQ_EMPTY(&c->request.queue))
        free_message(c, dequeue(&c->request));
}

void sc_grpc_request_free(struct sc_grpc_call *c) {
    sc_grpc_request_discard(c);
    free_message(c, c->request.current);
    c->request.current = NULL;
}

static struct sc_error *next_message(struct sc_grpc_call *c) {
    struct sc_grpc_request *r = &c->request;
    SC_TRY(sc_cancel_check(&c->cancel));
    for (sc_ms since = sc_grpc_now(); STAILQ_EMPTY(&r->queue) && !r->ended;)
        SC_TRY(sc_grpc_call_wait(c, since, "the client does not send the rest of its request"));
    r->current = dequeue(r);
    if (r->withheld_bytes && !r->ended) {
        renew_window(c);
        sc_grpc_flush(c->connection);
    }
    return NULL;
}

struct sc_error *sc_grpc_read(struct sc_grpc_call *c, struct sc_str *ret) {
    struct sc_grpc_request *r = &c->request;
    free_message(c, r->current); /* only this thread uses it */
    r->current = NULL;
    pthread_mutex_lock(&c->connection->lock);
    struct sc_error *e = next_message(c);
    pthread_mutex_unlock(&c->connection->lock);
    *ret = r->current ? (struct sc_str){r->current->bytes, r->current->n} : (struct sc_str){0};
    return e;
}
