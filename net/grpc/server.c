/* Listening, accepting, starting and stopping. */
#include <errno.h>
#include <unistd.h>

#include "net/grpc/connection.h"

enum { ACCEPTS_PER_TURN = 32, ACCEPT_PAUSE_MS = 100 };

static void set_accepting(struct sc_grpc_server *s, bool accepting) {
    for (size_t i = 0; i < s->sockets.n; i++)
        sc_watch_set(s->listeners[i].watch, accepting ? SC_READABLE : 0);
}

static void resume_accepting(void *arg) {
    set_accepting(arg, true);
}

static void on_acceptable(void *arg, int events) {
    (void)events;
    struct sc_grpc_listener *l = arg;
    for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
        struct sc_address peer;
        int fd = sc_accept(l->fd, &peer);
        if (fd >= 0) {
            sc_grpc_connection_open(l->server, fd, &peer);
            continue;
        }
        if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
            set_accepting(l->server, false);
            sc_timer_start(l->server->accept_pause, ACCEPT_PAUSE_MS, 0);
        }
        return;
    }
}

static struct sc_error *open_listeners(struct sc_grpc_server *s) {
    SC_TRY(sc_listeners_open(s->options.host, s->options.port, &s->sockets));
    for (size_t i = 0; i < s->sockets.n; i++) {
        struct sc_grpc_listener *l = &s->listeners[i];
        *l = (struct sc_grpc_listener){.server = s, .fd = s->sockets.fds[i]};
        SC_TRY_ALLOC(l->watch = sc_watch_new(s->loop, l->fd, on_acceptable, l));
    }
    return NULL;
}

static void close_listeners(struct sc_grpc_server *s) {
    for (size_t i = 0; i < s->sockets.n; i++)
        sc_watch_free(s->listeners[i].watch);
    sc_listeners_close(&s->sockets);
}

static void *run_loop(void *arg) {
    struct sc_grpc_server *s = arg;
    pthread_setname_np(pthread_self(), "grpc");
    sc_loop_run(s->loop);
    return NULL;
}

static void fill_defaults(struct sc_grpc_options *o) {
    if (!o->message_max_bytes)
        o->message_max_bytes = (size_t)128 << 20;
    if (!o->buffered_max_bytes)
        o->buffered_max_bytes = SC_MAX((size_t)1 << 30, 2 * o->message_max_bytes);
    if (!o->stall_ms)
        o->stall_ms = 300000;
    if (!o->connections_max)
        o->connections_max = 1024;
    if (!o->handlers_max)
        o->handlers_max = 512;
}

static struct sc_error *start(struct sc_grpc_server *s) {
    struct sc_grpc_options *o = &s->options;
    fill_defaults(o);
    if (!o->certificate != !o->key)
        return SC_ERR(INVALID_ARGUMENT, {"what", "TLS"}, {"reason", "both a certificate and its key are required"});
    if (o->token) {
        s->token = strdup(o->token);
        SC_TRY_ALLOC(s->token);
        o->token = s->token;
    }
    if (o->certificate)
        SC_TRY(sc_tls_identity_load(o->certificate, o->key, o->allows_tls_1_2, &s->identity));
    SC_TRY(sc_thread_pool_new("grpc-handler", o->handlers_max, &s->pool));
    SC_TRY(sc_loop_new(&s->loop));
    s->accept_pause = sc_timer_new(s->loop, resume_accepting, s);
    SC_TRY_ALLOC(s->accept_pause);
    SC_TRY(open_listeners(s));
    set_accepting(s, true);
    int error = pthread_create(&s->thread, NULL, run_loop, s);
    if (error)
        return SC_ERR(IO, {"action", "start"}, {"path", "the gRPC server's thread"}, {"reason", strerror(error)});
    s->thread_runs = true;
    return NULL;
}

struct sc_error *sc_grpc_start(const struct sc_grpc_options *o, struct sc_grpc_server **ret) {
    struct sc_grpc_server *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->options = *o;
    *ret = s; /* before any handler can ask for it */
    struct sc_error *e = start(s);
    if (e) {
        sc_grpc_stop(s);
        *ret = NULL;
    }
    return e;
}

uint16_t sc_grpc_port(const struct sc_grpc_server *s) {
    return s->sockets.port;
}

void sc_grpc_stop(struct sc_grpc_server *s) {
    if (!s)
        return;
    if (s->thread_runs) {
        sc_loop_stop(s->loop);
        pthread_join(s->thread, NULL);
    }
    close_listeners(s);
    while (!LIST_EMPTY(&s->connections))
        sc_grpc_connection_stop(LIST_FIRST(&s->connections));
    sc_thread_pool_free(s->pool);
    sc_timer_free(s->accept_pause);
    sc_loop_free(s->loop);
    sc_tls_identity_free(s->identity);
    if (s->token)
        explicit_bzero(s->token, strlen(s->token));
    free(s->token);
    free(s);
}
