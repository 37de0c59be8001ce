/* A connection's socket, TLS and timer. */
#include "net/grpc/connection.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

enum {
    COALESCE_BYTES = 128 << 10, /* small frames are collected up to this size for one system call */
    DIRECT_BYTES = 32 << 10,    /* from this size on a system call costs less than a copy */
    TURN_BYTES = 4 << 20,       /* then others get the lock and the loop */
    RECORD_BYTES = 16 << 10,
    QUEUED_FRAMES_MAX = 4096,
    REFUSING_CONNECTIONS = 64, /* beyond the limit, so that their clients learn why */
    FIRST_CALL_MS = 20000,
    LINGER_MS = 1000,
    CHECK_MS = 1000,
};

void sc_grpc_connection_unref(struct sc_grpc_connection *c) {
    if (atomic_fetch_sub(&c->references, 1) != 1)
        return;
    pthread_mutex_destroy(&c->lock);
    free(c);
}

/* ---- sending ---- */

/* The loop notices the shutdown, and closes the connection. */
static void fail(struct sc_grpc_connection *c) {
    c->failed = true;
    shutdown(c->fd, SHUT_RDWR);
}

static size_t send_vector(struct sc_grpc_connection *c, struct iovec *v, size_t n) {
    const struct msghdr message = {.msg_iov = v, .msg_iovlen = n};
    ssize_t sent = sendmsg(c->fd, &message, MSG_NOSIGNAL);
    if (sent > 0)
        c->blocked_at = sc_grpc_now();
    else if (errno != EAGAIN && errno != EINTR)
        fail(c);
    return sent > 0 ? (size_t)sent : 0;
}

void sc_grpc_output(struct sc_grpc_connection *c, const struct iovec *v, size_t n, size_t bytes) {
    size_t sent = 0;
    if (bytes >= DIRECT_BYTES && !c->tls && !c->out.failed) {
        struct iovec all[SC_GRPC_IOV_MAX + 1];
        size_t earlier = c->out.n - c->out_sent;
        all[0] = (struct iovec){earlier ? c->out.p + c->out_sent : NULL, earlier};
        memcpy(all + 1, v, n * sizeof *v);
        sent = send_vector(c, all, n + 1);
        c->out_sent += SC_MIN(sent, earlier);
        sent -= SC_MIN(sent, earlier);
        if (c->out_sent == c->out.n)
            c->out_sent = c->out.n = 0;
    }
    for (size_t i = 0; i < n; i++) {
        size_t skipped = SC_MIN(sent, v[i].iov_len);
        sent -= skipped;
        sc_put_bytes(&c->out, (const char *)v[i].iov_base + skipped, v[i].iov_len - skipped);
    }
}

/* The next two return whether all of the output is on its way. */
static bool drain_encrypted(struct sc_grpc_connection *c) {
    struct sc_error *e = sc_tls_write(c->tls, c->out.p, c->out.n);
    c->out.n = 0;
    if (e) {
        sc_error_free(e);
        fail(c);
        return false;
    }
    size_t n;
    const unsigned char *p = sc_tls_waiting(c->tls, &n);
    if (!n)
        return true;
    size_t sent = send_vector(c, &(struct iovec){(void *)(uintptr_t)p, n}, 1);
    sc_tls_sent(c->tls, sent);
    return sent == n;
}

static bool drain(struct sc_grpc_connection *c) {
    if (c->out.failed)
        fail(c);
    if (c->failed)
        return false;
    if (c->tls)
        return drain_encrypted(c);
    if (c->out_sent < c->out.n)
        c->out_sent += send_vector(c, &(struct iovec){c->out.p + c->out_sent, c->out.n - c->out_sent}, 1);
    if (c->out_sent < c->out.n)
        return false;
    c->out_sent = c->out.n = 0;
    return true;
}

/* Takes frames from the session. Returns whether it may have more. */
static bool serialize(struct sc_grpc_connection *c) {
    for (size_t frames = 0; c->out.n < COALESCE_BYTES && frames < 16;) {
        const uint8_t *p = NULL;
        c->data_sent = false;
        ssize_t n = nghttp2_session_mem_send(c->session, &p);
        if (n < 0)
            fail(c);
        if (n < 0 || (n == 0 && !c->data_sent))
            return false;
        sc_put_bytes(&c->out, p, (size_t)n);
        frames += c->data_sent && !c->out.n;
    }
    return true;
}

/* Returns whether nothing is left to send. */
static bool send_some(struct sc_grpc_connection *c) {
    bool more = c->session && !c->handshaking;
    for (size_t turn = 0; drain(c); turn++) {
        if (!more)
            return true;
        if (turn == TURN_BYTES / COALESCE_BYTES)
            break;
        more = serialize(c);
    }
    return false;
}

static void settle(struct sc_grpc_connection *c);

static void on_posted(void *arg) {
    struct sc_grpc_connection *c = arg;
    pthread_mutex_lock(&c->lock);
    if (c->fd >= 0)
        settle(c);
    pthread_mutex_unlock(&c->lock);
    sc_grpc_connection_unref(c);
}

void sc_grpc_flush(struct sc_grpc_connection *c) {
    if (!c->session || c->blocked || send_some(c) || c->failed)
        return;
    c->blocked = true;
    c->blocked_at = sc_grpc_now();
    atomic_fetch_add(&c->references, 1);
    if (!sc_loop_post(c->server->loop, on_posted, c)) {
        atomic_fetch_sub(&c->references, 1);
        fail(c);
    }
}

/* ---- closing ---- */

static void end_session(struct sc_grpc_connection *c) {
    nghttp2_session_del(c->session);
    c->session = NULL;
    for (struct sc_grpc_call *call = LIST_FIRST(&c->calls), *next; call; call = next) {
        next = LIST_NEXT(call, link);
        sc_grpc_call_close(call);
    }
}

/* Releases the lock and the loop's reference. */
static void close_and_unlock(struct sc_grpc_connection *c) {
    end_session(c);
    sc_watch_free(c->watch);
    sc_timer_free(c->timer);
    close(c->fd);
    c->fd = -1;
    sc_tls_free(c->tls);
    sc_buf_free(&c->out);
    LIST_REMOVE(c, link);
    c->server->n_connections--;
    pthread_mutex_unlock(&c->lock);
    sc_grpc_connection_unref(c);
}

void sc_grpc_connection_stop(struct sc_grpc_connection *c) {
    pthread_mutex_lock(&c->lock);
    if (c->session) {
        for (struct sc_grpc_call *call = LIST_FIRST(&c->calls); call; call = LIST_NEXT(call, link)) {
            sc_cancel_set(&call->cancel, SC_CANCEL_SHUTDOWN);
            sc_grpc_call_abort(call, SC_GRPC_UNAVAILABLE, "The server is shutting down.");
        }
        send_some(c);
        sc_grpc_terminate(c, NGHTTP2_NO_ERROR, "the server is shutting down");
        send_some(c);
    }
    close_and_unlock(c);
}

static void check_by(struct sc_grpc_connection *c, sc_ms when) {
    if (when >= c->timer_at)
        return;
    c->timer_at = when;
    sc_timer_start(c->timer, when - sc_grpc_now(), 0);
}

/* On the loop's thread, after anything has happened. Closing a socket with unread input resets it, and the peer might
 * lose the reason, so a finished connection lingers. */
static void settle(struct sc_grpc_connection *c) {
    bool finished =
        c->session && !c->blocked && !nghttp2_session_want_read(c->session) && !nghttp2_session_want_write(c->session);
    if ((finished || c->terminating || !c->session) && c->close_at == SC_NEVER) {
        c->close_at = sc_grpc_now() + LINGER_MS;
        check_by(c, c->close_at);
    }
    if (finished) {
        end_session(c);
        shutdown(c->fd, SHUT_WR);
    }
    sc_watch_set(c->watch, SC_READABLE | (c->blocked ? SC_WRITABLE : 0));
}

/* ---- receiving ---- */

static void take_plaintext(struct sc_grpc_connection *c, const unsigned char *p, size_t n) {
    if (c->terminating)
        return;
    ssize_t status = nghttp2_session_mem_recv(c->session, p, n);
    if (status < 0) {
        bool malformed = status == NGHTTP2_ERR_BAD_CLIENT_MAGIC;
        sc_grpc_terminate(c, malformed ? NGHTTP2_PROTOCOL_ERROR : NGHTTP2_ENHANCE_YOUR_CALM,
                          nghttp2_strerror((int)status));
    } else if (nghttp2_session_get_outbound_queue_size(c->session) > QUEUED_FRAMES_MAX) {
        sc_grpc_terminate(c, NGHTTP2_ENHANCE_YOUR_CALM, "the client does not read the answers to its frames");
    }
}

static struct sc_error *take_encrypted(struct sc_grpc_connection *c, const unsigned char *p, size_t n) {
    sc_tls_feed(c->tls, p, n);
    if (c->handshaking) {
        bool done = false;
        SC_TRY(sc_tls_handshake(c->tls, &done));
        c->handshaking = !done;
    }
    while (!c->handshaking) {
        unsigned char text[RECORD_BYTES];
        SC_TRY(sc_tls_read(c->tls, text, sizeof text, &n));
        if (!n)
            break;
        take_plaintext(c, text, n);
    }
    return NULL;
}

/* False: the connection is over. */
static bool receive(struct sc_grpc_connection *c) {
    unsigned char *p = c->server->received;
    ssize_t n = recv(c->fd, p, SC_GRPC_RECEIVE_BYTES, 0);
    if (n <= 0)
        return n < 0 && (errno == EAGAIN || errno == EINTR);
    if (!c->session)
        return true;
    if (!c->tls) {
        take_plaintext(c, p, (size_t)n);
        return true;
    }
    struct sc_error *e = take_encrypted(c, p, (size_t)n);
    bool open = !e && !sc_tls_ended(c->tls);
    if (e)
        drain(c); /* the alert */
    sc_error_free(e);
    return open;
}

/* Handlers start only after all input is parsed: a request that is reset at once then costs no thread. */
static void start_calls(struct sc_grpc_connection *c) {
    for (struct sc_grpc_call *call = LIST_FIRST(&c->calls); call; call = LIST_NEXT(call, link)) {
        if (!call->response.finished)
            check_by(c, call->deadline);
        sc_grpc_call_start(call);
    }
}

static void on_events(void *arg, int events) {
    struct sc_grpc_connection *c = arg;
    pthread_mutex_lock(&c->lock);
    if (c->failed || ((events & SC_READABLE) && !receive(c))) {
        close_and_unlock(c);
        return;
    }
    if (events & SC_WRITABLE)
        c->blocked = !send_some(c);
    start_calls(c);
    sc_grpc_flush(c);
    settle(c);
    pthread_mutex_unlock(&c->lock);
}

static void on_timer(void *arg) {
    struct sc_grpc_connection *c = arg;
    sc_ms now = sc_grpc_now(), stall_ms = c->server->options.stall_ms;
    pthread_mutex_lock(&c->lock);
    if (now >= c->close_at || (c->blocked && now - c->blocked_at >= stall_ms)) {
        close_and_unlock(c);
        return;
    }
    if (c->session && !c->authenticated && now - c->opened_at >= SC_MIN(FIRST_CALL_MS, stall_ms))
        sc_grpc_terminate(c, NGHTTP2_NO_ERROR, "no call was accepted on this connection in time");
    sc_ms next = SC_MIN(now + SC_MIN(CHECK_MS, stall_ms), c->close_at);
    for (struct sc_grpc_call *call = LIST_FIRST(&c->calls); call; call = LIST_NEXT(call, link)) {
        sc_ms when = sc_grpc_call_check(call, now);
        next = SC_MIN(next, when);
    }
    c->timer_at = SC_NEVER;
    check_by(c, next);
    sc_grpc_flush(c);
    if (!c->n_calls && !c->out.n)
        sc_buf_free(&c->out);
    settle(c);
    pthread_mutex_unlock(&c->lock);
}

/* ---- opening ---- */

static bool set_up(struct sc_grpc_connection *c) {
    struct sc_grpc_server *s = c->server;
    c->watch = sc_watch_new(s->loop, c->fd, on_events, c);
    c->timer = sc_timer_new(s->loop, on_timer, c);
    struct sc_error *e = s->identity ? sc_tls_accept(s->identity, c->peer_name, &c->tls) : NULL;
    bool ready = !e && c->watch && c->timer && sc_grpc_session_new(c);
    sc_error_free(e);
    return ready;
}

void sc_grpc_connection_open(struct sc_grpc_server *s, int fd, const struct sc_address *peer) {
    bool room = s->n_connections < (uint64_t)s->options.connections_max + REFUSING_CONNECTIONS;
    struct sc_grpc_connection *c = room ? malloc(sizeof *c) : NULL;
    if (!c) {
        close(fd);
        return;
    }
    *c = (struct sc_grpc_connection){
        .server = s,
        .references = 1,
        .peer = *peer,
        .opened_at = sc_grpc_now(),
        .timer_at = SC_NEVER,
        .close_at = SC_NEVER,
        .over_limit = s->n_connections >= s->options.connections_max,
        .fd = fd,
        .handshaking = s->identity != NULL,
    };
    sc_address_name(c->peer_name, peer);
    sc_enable_keepalive(fd);
    pthread_mutex_init(&c->lock, NULL);
    LIST_INSERT_HEAD(&s->connections, c, link);
    s->n_connections++;
    pthread_mutex_lock(&c->lock);
    if (!set_up(c)) {
        close_and_unlock(c);
        return;
    }
    check_by(c, c->opened_at + SC_MIN(CHECK_MS, s->options.stall_ms));
    sc_grpc_flush(c);
    settle(c);
    pthread_mutex_unlock(&c->lock);
}
