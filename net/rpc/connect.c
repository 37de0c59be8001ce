#include <errno.h>
#include <unistd.h>

#include "net/loop/socket.h"
#include "net/rpc/link.h"

struct attempt {
    struct sc_rpc_options o;
    struct sc_keyring *keys;
    char host[256], peer[SC_PEER_CHARS];
    uint16_t port;
    sc_rpc_opened opened;
    void (*failed)(void *arg, struct sc_error *why);
    void *arg;
    struct sc_hook start, at_free;
    struct sc_timer *timer;
    sc_ms deadline;
    struct sc_addresses to;
    size_t next; /* address */
    int fd;
    struct sc_watch *watch;
    int why;                   /* errno of the last address */
    struct sc_error *resolved; /* why there is no address */
    bool resolving, over;
};

static void stop_trying(struct attempt *a) {
    sc_watch_free(a->watch);
    a->watch = NULL;
    if (a->fd >= 0) close(a->fd);
    a->fd = -1;
}

static void free_attempt(struct attempt *a) {
    sc_error_free(a->resolved);
    sc_keyring_unref(a->keys);
    free(a);
}

/* The attempt ends; its memory too, unless a block thread is still looking the name up. */
static void finish(struct attempt *a) {
    a->over = true;
    stop_trying(a);
    sc_timer_free(a->timer);
    sc_hook_remove(&a->start);
    sc_hook_remove(&a->at_free);
    if (!a->resolving) free_attempt(a);
}

static void fail(struct attempt *a, struct sc_error *why) {
    a->failed(a->arg, why);
    finish(a);
}

static const struct sc_link_events *on_opened(void *arg, struct link *l, const struct sc_rpc_hello *peer) {
    struct attempt *a = arg;
    a->over = true; /* whatever it answers, `failed` will not be called */
    return a->opened(a->arg, (struct sc_link *)l, peer);
}

static void on_gone(void *arg, struct link *l, bool was_open, struct sc_error *why) {
    (void)l, (void)was_open;
    struct attempt *a = arg;
    if (a->over)
        sc_error_free(why);
    else
        a->failed(a->arg, why ? why : SC_ERR(PEER_LOST, {"peer", a->peer}, {"reason", "the RPC handshake did not complete"}));
    free_attempt(a);
}

static void try_next(struct attempt *a);

/* From here on the link has the attempt: on_gone is its end. */
static void on_connected(struct attempt *a) {
    struct link *l;
    struct link_owner owner = {on_opened, on_gone, a};
    int fd = a->fd;
    sc_ms left = a->deadline - sc_now(sc_loop_clock(a->o.loop));
    a->fd = -1;
    stop_trying(a);
    struct sc_error *e = link_new(&a->o, false, fd, a->peer, SC_MAX(left, 1), &owner, &l);
    if (e) {
        fail(a, e);
        return;
    }
    sc_timer_free(a->timer);
    sc_hook_remove(&a->at_free);
}

static void on_writable(void *arg, int events) {
    (void)events;
    struct attempt *a = arg;
    a->why = sc_connect_result(a->fd);
    if (!a->why) {
        on_connected(a);
        return;
    }
    stop_trying(a);
    try_next(a);
}

static void try_next(struct attempt *a) {
    while (a->next < a->to.n) {
        sc_ms left = a->deadline - sc_now(sc_loop_clock(a->o.loop)), share = left / (sc_ms)(a->to.n - a->next);
        a->fd = sc_connect_begin(&a->to.v[a->next++]);
        if (a->fd < 0) {
            a->why = errno;
            continue;
        }
        a->watch = sc_watch_new(a->o.loop, a->fd, on_writable, a);
        if (!a->watch) break;
        sc_watch_set(a->watch, SC_WRITABLE);
        sc_timer_start(a->timer, share, 0);
        return;
    }
    fail(a, a->fd >= 0 ? sc_error_no_memory() : SC_ERR(UNREACHABLE, {"peer", a->peer}, {"reason", strerror(a->why)}));
}

static void on_timer(void *arg) {
    struct attempt *a = arg;
    a->why = ETIMEDOUT;
    stop_trying(a);
    if (a->resolving)
        fail(a, SC_ERR(UNREACHABLE, {"peer", a->peer}, {"reason", "host name resolution timed out"}));
    else
        try_next(a);
}

static void look_up(void *arg) { /* on a block thread */
    struct attempt *a = arg;
    a->resolved = sc_resolve(a->host, a->port, false, &a->to);
}

static void looked_up(void *arg) {
    struct attempt *a = arg;
    a->resolving = false;
    if (a->over) {
        free_attempt(a);
    } else if (a->resolved) {
        struct sc_error *e = a->resolved;
        a->resolved = NULL;
        fail(a, e);
    } else {
        try_next(a);
    }
}

static void start(void *arg) {
    struct attempt *a = arg;
    struct sc_error *e = sc_resolve(a->host, a->port, true, &a->to);
    if (e) {
        fail(a, e);
    } else if (a->to.n) {
        try_next(a);
    } else {
        a->resolving = sc_loop_work(a->o.loop, look_up, looked_up, a);
        if (!a->resolving) fail(a, sc_error_no_memory());
    }
}

static void on_loop_free(void *arg) { fail(arg, SC_ERR(CANCELLED, {"reason", "the process is shutting down"})); }

struct sc_error *sc_rpc_connect(const struct sc_rpc_options *o, const char *host, uint16_t port, sc_rpc_opened opened,
                                void (*failed)(void *arg, struct sc_error *why), void *arg) {
    struct attempt *a = calloc(1, sizeof *a);
    SC_TRY_ALLOC(a);
    *a = (struct attempt){.o = *o, .port = port, .opened = opened, .failed = failed, .arg = arg, .fd = -1};
    sc_peer_name(a->peer, host, port);
    struct sc_error *e = NULL;
    if (snprintf(a->host, sizeof a->host, "%s", host) >= (int)sizeof a->host)
        e = SC_ERR(UNREACHABLE, {"peer", a->peer}, {"reason", "the host name is too long"});
    else if (!(a->timer = sc_timer_new(o->loop, on_timer, a)))
        e = sc_error_no_memory();
    if (e) {
        free(a);
        return e;
    }
    a->o.keys = a->keys = sc_keyring_ref(o->keys);
    sc_ms ms = o->connect_ms ? o->connect_ms : 10000;
    a->deadline = sc_now(sc_loop_clock(o->loop)) + ms;
    a->start = (struct sc_hook){.fn = start, .arg = a};
    a->at_free = (struct sc_hook){.fn = on_loop_free, .arg = a};
    sc_loop_soon(o->loop, &a->start);
    sc_loop_at_free(o->loop, &a->at_free);
    sc_timer_start(a->timer, ms, 0);
    return NULL;
}
