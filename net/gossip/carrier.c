#include "carrier.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/compat/old_glibc.h"

enum { BURST = 64 };
#define START_MS 10000
#define END_MS 500
#define AGAIN_MS 50
#define AGAIN_MAX_MS 5000
#define WELL_MS 10000 /* who has lived for so long had no trouble starting */

struct sc_carrier {
    struct sc_carrier_options o;
    char host[64], *program;
    int fd; /* -1: there is no child, or it has gone */
    pid_t pid; /* 0: buried */
    struct sc_watch *watch;
    struct sc_timer *again;
    sc_ms since, wait;
    bool failed; /* it could not listen, and that was told */
    struct sc_carrier_figures figures;
    struct {
        struct sc_wire_head head;
        unsigned char frame[SC_WIRE_FRAME_MAX];
    } in;
};

static sc_ms now(const struct sc_carrier *c) { return sc_now(sc_loop_clock(c->o.loop)); }

/* ---- the process ------------------------------------------------------------------------------------------------------------- */

static int spawn(struct sc_carrier *c, int fd, bool near) {
    char port[8];
    const char *const argv[] = {c->program, "wire", c->host, port, near ? "--near" : NULL, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t how;
    sigset_t none, usual;
    snprintf(port, sizeof port, "%u", c->o.port);
    sigemptyset(&none);
    sigemptyset(&usual);
    sigaddset(&usual, SIGPIPE);
    int e = posix_spawn_file_actions_init(&files);
    if (e) return e;
    if ((e = posix_spawnattr_init(&how)) == 0) {
        if (!(e = posix_spawn_file_actions_adddup2(&files, fd, SC_WIRE_FD)) && !(e = posix_spawn_file_actions_addclosefrom_np(&files, SC_WIRE_FD + 1)) &&
            !(e = posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF)) && !(e = posix_spawnattr_setsigmask(&how, &none)) &&
            !(e = posix_spawnattr_setsigdefault(&how, &usual)))
            e = posix_spawn(&c->pid, c->program, &files, &how, (char *const *)(uintptr_t)argv, environ);
        posix_spawnattr_destroy(&how);
    }
    posix_spawn_file_actions_destroy(&files);
    if (e) c->pid = 0;
    return e;
}

static int start(struct sc_carrier *c, bool near) {
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair)) return errno;
    int e = spawn(c, pair[1], near);
    close(pair[1]);
    if (e) {
        close(pair[0]);
        return e;
    }
    c->fd = pair[0];
    c->since = now(c);
    return 0;
}

static void disconnect(struct sc_carrier *c) {
    sc_watch_free(c->watch);
    c->watch = NULL;
    if (c->fd >= 0) close(c->fd);
    c->fd = -1;
}

/* ---- the loop's events ---------------------------------------------------------------------------------------------------------- */

static void on_event(void *arg, int events);

static bool watch(struct sc_carrier *c) {
    c->watch = sc_watch_new(c->o.loop, c->fd, on_event, c);
    if (c->watch) sc_watch_set(c->watch, SC_READABLE);
    return c->watch != NULL;
}

static void on_end(struct sc_carrier *c) {
    bool was_well = now(c) - c->since >= WELL_MS;
    disconnect(c);
    if (c->pid) kill(c->pid, SIGKILL); /* it may only have closed its end */
    c->wait = was_well || !c->wait ? AGAIN_MS : SC_MIN(c->wait * 2, (sc_ms)AGAIN_MAX_MS);
    sc_timer_start(c->again, c->wait, 0);
}

static void on_again(void *arg) {
    struct sc_carrier *c = arg;
    int status = 0;
    if (c->pid && waitpid(c->pid, &status, WNOHANG) == 0) { /* still dying */
        sc_timer_start(c->again, AGAIN_MS, 0);
        return;
    }
    if (c->pid && c->wait == AGAIN_MS && !c->failed)
        c->o.ended(c->o.arg, WIFSIGNALED(status) ? SC_F("signal %d", WTERMSIG(status)) : SC_F("exit status %d", WEXITSTATUS(status)));
    c->pid = 0;
    c->figures.restarts++;
    if (start(c, false) || !watch(c)) on_end(c);
}

/* The text of a FAILED message of n bytes. */
/* Without its full stop: it goes into a sentence of ours. */
static const char *failure(struct sc_carrier *c, size_t n) {
    size_t end = SC_MIN(n - sizeof c->in.head, sizeof c->in.frame - 1);
    if (end && c->in.frame[end - 1] == '.') end--;
    c->in.frame[end] = 0;
    return (const char *)c->in.frame;
}

/* A READY message of n bytes. */
static void on_ready(struct sc_carrier *c, size_t n) {
    c->failed = false;
    if (n > sizeof c->in.head) c->o.unfiltered(c->o.arg, failure(c, n));
}

static void on_event(void *arg, int events) {
    struct sc_carrier *c = arg;
    (void)events;
    for (unsigned i = 0; i < BURST; i++) {
        ssize_t n = recv(c->fd, &c->in, sizeof c->in, MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (n < (ssize_t)sizeof c->in.head) {
            on_end(c);
            return;
        }
        if (c->in.head.what == SC_WIRE_FRAME) {
            c->o.frame(c->o.arg, c->in.frame, (size_t)n - sizeof c->in.head);
        } else if (c->in.head.what == SC_WIRE_READY) {
            on_ready(c, (size_t)n);
        } else if (c->in.head.what == SC_WIRE_FAILED) {
            if (!c->failed) c->o.ended(c->o.arg, failure(c, (size_t)n));
            c->failed = true;
        } else if (c->in.head.what == SC_WIRE_LOST) {
            c->figures.overflowed += c->in.head.overflowed;
            c->figures.expired += c->in.head.expired;
        }
    }
}

/* ---- the owner's calls ------------------------------------------------------------------------------------------------------------ */

void sc_carrier_send(struct sc_carrier *c, const struct sc_gossip_address *to, const void *frame, size_t n) {
    struct sc_wire_head head = {.what = SC_WIRE_FRAME, .address = *to};
    struct iovec parts[] = {{&head, sizeof head}, {(void *)(uintptr_t)frame, n}};
    const struct msghdr m = {.msg_iov = parts, .msg_iovlen = SC_COUNTOF(parts)};
    if (c->fd >= 0 && n <= SC_WIRE_FRAME_MAX && sendmsg(c->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
        c->figures.sent++;
    else
        c->figures.undelivered++;
}

struct sc_carrier_figures sc_carrier_figures(const struct sc_carrier *c) { return c->figures; }

static struct sc_error *first_word(struct sc_carrier *c) {
    struct pollfd p = {.fd = c->fd, .events = POLLIN};
    sc_ms until = now(c) + START_MS;
    int ready;
    do ready = poll(&p, 1, (int)SC_MAX(until - now(c), (sc_ms)0));
    while (ready < 0 && errno == EINTR);
    ssize_t n = ready > 0 ? recv(c->fd, &c->in, sizeof c->in, MSG_DONTWAIT) : 0;
    if (n >= (ssize_t)sizeof c->in.head && c->in.head.what == SC_WIRE_READY) {
        on_ready(c, (size_t)n);
        c->o.port = c->in.head.address.port;
        return NULL;
    }
    const char *why = ready ? "the process exited" : "the process is not responding";
    if (n > (ssize_t)sizeof c->in.head && c->in.head.what == SC_WIRE_FAILED) why = failure(c, (size_t)n);
    return SC_ERR(IO, {"action", "start"}, {"path", "sparkc wire"}, {"reason", why});
}

static struct sc_error *begin(struct sc_carrier *c, const struct sc_carrier_options *o) {
    snprintf(c->host, sizeof c->host, "%s", o->host);
    SC_TRY_ALLOC(c->program = strdup(o->program));
    SC_TRY_ALLOC(c->again = sc_timer_new(o->loop, on_again, c));
    int e = start(c, true);
    if (e) return SC_ERR(IO, {"action", "start"}, {"path", c->program}, {"reason", strerror(e)});
    SC_TRY(first_word(c));
    return watch(c) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_carrier_new(const struct sc_carrier_options *o, struct sc_carrier **ret, uint16_t *ret_port) {
    struct sc_carrier *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->o = *o;
    c->fd = -1;
    struct sc_error *e = begin(c, o);
    if (e) {
        sc_carrier_free(c);
        return e;
    }
    *ret = c;
    *ret_port = c->o.port;
    return NULL;
}

void sc_carrier_free(struct sc_carrier *c) {
    if (!c) return;
    if (c->fd >= 0 && shutdown(c->fd, SHUT_WR) == 0) { /* it sends what it has, and ends */
        struct pollfd p = {.fd = c->fd, .events = POLLIN};
        sc_ms until = now(c) + END_MS;
        while (now(c) < until && poll(&p, 1, (int)SC_MAX(until - now(c), (sc_ms)0)) > 0 && recv(c->fd, &c->in, sizeof c->in, MSG_DONTWAIT) > 0) {}
    }
    disconnect(c);
    if (c->pid) {
        kill(c->pid, SIGKILL);
        while (waitpid(c->pid, NULL, 0) < 0 && errno == EINTR) {}
    }
    sc_timer_free(c->again);
    free(c->program);
    free(c);
}
