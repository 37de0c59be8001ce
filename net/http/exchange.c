/* The connection has a daemon of libmicrohttpd to itself, which has neither a listener nor a thread. */
#include "exchange.h"

#include <fcntl.h>
#include <poll.h>

#include "library.h"

#define BUFFER_BYTES ((size_t)128 << 10) /* a ticket of Active Directory can take half of it */
#define TLS_VERSIONS "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

struct state {
    struct sc_http_exchange *x;
    bool is_in_request, is_replying, is_closed;
};

static enum MHD_Result send_reply(struct state *s, struct MHD_Connection *c, struct sc_http_reply *reply) {
    const struct sc_microhttpd *m = sc_microhttpd();
    s->is_replying = true;
    struct MHD_Response *r =
        reply->body.failed ? NULL
                           : m->MHD_create_response_from_buffer(reply->body.n, reply->body.p, MHD_RESPMEM_MUST_FREE);
    if (!r) {
        sc_buf_free(&reply->body);
        return MHD_NO;
    }
    for (size_t i = 0; i < SC_HTTP_REPLY_HEADERS && reply->headers[i].name; i++)
        m->MHD_add_response_header(r, reply->headers[i].name, reply->headers[i].value);
    const enum MHD_Result result = m->MHD_queue_response(c, reply->status, r);
    m->MHD_destroy_response(r);
    return result;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *c, const char *path, const char *method,
                                  const char *version, const char *data, size_t *data_n, void **request) {
    struct state *s = arg;
    struct sc_http_reply reply = {0};
    const struct sc_str piece = {data, *data_n};
    (void)version, (void)request;
    if (!s->is_in_request) {
        s->is_in_request = true;
        s->x->begin(s->x, &(struct sc_http_request){method, path, "", .connection = c}, &reply);
        return reply.status ? send_reply(s, c, &reply) : MHD_YES;
    }
    *data_n = 0;
    if (piece.n)
        return s->x->receive(s->x, piece) ? MHD_YES : MHD_NO;
    s->x->answer(s->x, &reply);
    return send_reply(s, c, &reply);
}

static void on_completed(void *arg, struct MHD_Connection *c, void **request, enum MHD_RequestTerminationCode how) {
    struct state *s = arg;
    (void)c, (void)request, (void)how;
    s->is_in_request = s->is_replying = false;
    s->x->end(s->x);
}

static void on_connection(void *arg, struct MHD_Connection *c, void **context,
                          enum MHD_ConnectionNotificationCode code) {
    struct state *s = arg;
    (void)c, (void)context;
    s->is_closed = code == MHD_CONNECTION_NOTIFY_CLOSED;
}

/* The library's epoll is edge-triggered, and misses an end of the input that arrives together with its last bytes. */
static void run(struct MHD_Daemon *daemon, struct state *s, int fd) {
    const struct sc_microhttpd *m = sc_microhttpd();
    const union MHD_DaemonInfo *info = m->MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD);
    bool has_hung_up = false;
    while (info && m->MHD_run(daemon) == MHD_YES && !s->is_closed) {
        const sc_ms left_ms = s->x->deadline(s->x, s->is_in_request) - sc_now(sc_system_clock());
        MHD_UNSIGNED_LONG_LONG due_ms;
        const bool has_work = m->MHD_get_timeout(daemon, &due_ms) == MHD_YES && !due_ms;
        struct pollfd events[] = {{info->epoll_fd, POLLIN}, {has_hung_up ? -1 : fd, POLLRDHUP}};
        if (left_ms <= 0 || (!has_work && has_hung_up && !s->is_replying))
            return;
        if (!has_work && !poll(events, SC_COUNTOF(events), (int)SC_MIN(left_ms, (sc_ms)INT32_MAX)))
            return;
        has_hung_up |= events[1].revents != 0;
    }
}

void sc_http_exchange(struct sc_http_exchange *x, int fd, const struct sc_address *peer) {
    const struct sc_microhttpd *m = sc_microhttpd();
    struct state s = {x};
    struct MHD_OptionItem tls[] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, (void *)(uintptr_t)x->certificate},
                                   {MHD_OPTION_HTTPS_MEM_KEY, 0, (void *)(uintptr_t)x->key},
                                   {MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)(uintptr_t)TLS_VERSIONS},
                                   {MHD_OPTION_END, 0, NULL}};
    struct MHD_Daemon *daemon = m->MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | (x->certificate ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, &s,
        MHD_OPTION_NOTIFY_COMPLETED, on_completed, &s, MHD_OPTION_NOTIFY_CONNECTION, on_connection, &s,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, BUFFER_BYTES, MHD_OPTION_ARRAY,
        x->certificate ? tls : &tls[SC_COUNTOF(tls) - 1], MHD_OPTION_END);
    if (!daemon)
        return;
    const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0); /* the library closes it */
    if (copy >= 0 && m->MHD_add_connection(daemon, copy, (const struct sockaddr *)&peer->addr, peer->n) == MHD_YES)
        run(daemon, &s, fd);
    m->MHD_stop_daemon(daemon);
}
