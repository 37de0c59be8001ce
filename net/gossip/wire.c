#include "wire.h"

#include <arpa/inet.h>
#include <errno.h>
#include <nanomsg/nn.h>
#include <nanomsg/pipeline.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/lazy.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "sonames.h"

enum { PEERS_MAX = 256, WAITING_MAX = 8, BURST = 64, DESCRIPTORS = 4096, DESCRIPTORS_SPARE = 64 };
#define WAIT_MS 500       /* a frame waits no longer for its peer */
#define IDLE_MS 60000     /* connections that nobody used for so long are closed */
#define LOOK_MS 1000      /* between looks at descriptors and idle peers */
#define FAREWELL_MS 250   /* for what was said last, when the parent has ended */
#define FLUSH_MS 20       /* for nanomsg's thread to write what it has taken */

struct nanomsg {
#define SC_FN(name) __typeof__(&name) name;
#include "net/lazy/nanomsg.def"
#undef SC_FN
};

struct waiting {
    sc_ms until;
    size_t n;
    unsigned char *frame;
};

struct peer {
    struct sc_gossip_address at;
    int socket, writable; /* writable: a descriptor that polls readable when a frame can be sent */
    sc_ms used;
    struct waiting waiting[WAITING_MAX]; /* oldest first */
    unsigned n;
};

struct wire {
    struct nanomsg nn;
    const struct sc_clock *clock;
    int parent, pull, readable;
    struct peer peers[PEERS_MAX];
    unsigned n;
    struct sc_wire_head lost;
    sc_ms now, look_at;
    struct pollfd polled[PEERS_MAX + 2];
    struct {
        struct sc_wire_head head;
        unsigned char frame[SC_WIRE_FRAME_MAX];
    } io;
};

static struct sc_error *failed(const struct wire *w, const char *action, const char *what) {
    return SC_ERR(IO, {"action", action}, {"path", what}, {"reason", w->nn.nn_strerror(w->nn.nn_errno())});
}

/* ---- peers ------------------------------------------------------------------------------------------------------------------ */

static void drop(struct peer *p, unsigned n) {
    for (unsigned i = 0; i < n; i++) free(p->waiting[i].frame);
    p->n -= n;
    memmove(p->waiting, p->waiting + n, p->n * sizeof *p->waiting);
}

static void forget(struct wire *w, struct peer *p) {
    w->lost.expired += p->n;
    drop(p, p->n);
    w->nn.nn_close(p->socket);
    *p = w->peers[--w->n];
}

static const char *url_of(const struct sc_gossip_address *a, char url[80]) {
    static const unsigned char v4[12] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    char host[INET6_ADDRSTRLEN] = "";
    bool is_v4 = memcmp(a->ip, v4, sizeof v4) == 0;
    inet_ntop(is_v4 ? AF_INET : AF_INET6, a->ip + (is_v4 ? 12 : 0), host, sizeof host);
    return sc_fmt_into(url, 80, is_v4 ? "tcp://%s:%u" : "tcp://[%s]:%u", host, a->port);
}

/* v6 only where it is needed: nanomsg binds a connecting socket to the local address of that family, and aborts when the peer's is the
 * other one. */
static int new_socket(const struct wire *w, int kind, bool v6) {
    int s = w->nn.nn_socket(AF_SP, kind), v4_only = !v6, first_ms = 100, most_ms = 1000, most = SC_WIRE_FRAME_MAX;
    if (s < 0) return s;
    (void)w->nn.nn_setsockopt(s, NN_SOL_SOCKET, NN_IPV4ONLY, &v4_only, sizeof v4_only);
    (void)w->nn.nn_setsockopt(s, NN_SOL_SOCKET, NN_RECONNECT_IVL, &first_ms, sizeof first_ms);
    (void)w->nn.nn_setsockopt(s, NN_SOL_SOCKET, NN_RECONNECT_IVL_MAX, &most_ms, sizeof most_ms);
    (void)w->nn.nn_setsockopt(s, NN_SOL_SOCKET, NN_RCVMAXSIZE, &most, sizeof most);
    return s;
}

/* The one used longest ago makes room. NULL when it cannot be reached from here. */
static struct peer *peer_at(struct wire *w, const struct sc_gossip_address *at) {
    struct peer *oldest = w->peers;
    for (struct peer *p = w->peers; p < w->peers + w->n; p++) {
        if (sc_gossip_same_address(&p->at, at)) return p;
        if (p->used < oldest->used) oldest = p;
    }
    if (w->n == PEERS_MAX) forget(w, oldest);
    struct peer p = {.at = *at};
    size_t size = sizeof p.writable;
    char url[80];
    p.socket = new_socket(w, NN_PUSH, strchr(url_of(at, url), '[') != NULL);
    if (p.socket < 0) return NULL;
    if (w->nn.nn_connect(p.socket, url) < 0 || w->nn.nn_getsockopt(p.socket, NN_SOL_SOCKET, NN_SNDFD, &p.writable, &size) < 0) {
        w->nn.nn_close(p.socket);
        return NULL;
    }
    w->peers[w->n] = p;
    return &w->peers[w->n++];
}

/* What its connection takes now; the rest waits, but not for ever. */
static void serve(struct wire *w, struct peer *p) {
    unsigned sent = 0, late = 0;
    while (sent < p->n && w->nn.nn_send(p->socket, p->waiting[sent].frame, p->waiting[sent].n, NN_DONTWAIT) >= 0) sent++;
    drop(p, sent);
    while (late < p->n && p->waiting[late].until <= w->now) late++;
    w->lost.expired += late;
    drop(p, late);
}

static void send_frame(struct wire *w, const struct sc_gossip_address *to, const unsigned char *frame, size_t n) {
    struct peer *p = peer_at(w, to);
    if (p) p->used = w->now;
    if (p && !p->n && w->nn.nn_send(p->socket, frame, n, NN_DONTWAIT) >= 0) return;
    unsigned char *copy = p ? malloc(n) : NULL;
    if (!copy) {
        w->lost.overflowed++;
        return;
    }
    if (p->n == WAITING_MAX) {
        drop(p, 1);
        w->lost.overflowed++;
    }
    memcpy(copy, frame, n);
    p->waiting[p->n++] = (struct waiting){w->now + WAIT_MS, n, copy};
}

/* ---- both directions ---------------------------------------------------------------------------------------------------------- */

static void from_parent(struct wire *w) {
    for (unsigned i = 0; i < BURST && w->parent >= 0; i++) {
        ssize_t n = recv(w->parent, &w->io, sizeof w->io, MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (n <= 0)
            w->parent = -1;
        else if ((size_t)n > sizeof w->io.head)
            send_frame(w, &w->io.head.address, w->io.frame, (size_t)n - sizeof w->io.head);
    }
}

/* A parent that does not listen has more urgent work than to hear old news. */
static void from_peers(struct wire *w) {
    for (unsigned i = 0; i < BURST; i++) {
        int n = w->nn.nn_recv(w->pull, w->io.frame, sizeof w->io.frame, NN_DONTWAIT);
        if (n < 0) return;
        w->io.head = (struct sc_wire_head){.what = SC_WIRE_FRAME};
        if (n && (size_t)n <= sizeof w->io.frame && w->parent >= 0 && send(w->parent, &w->io, sizeof w->io.head + (size_t)n, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
            w->lost.overflowed++;
    }
}

static void tell_lost(struct wire *w) {
    w->lost.what = SC_WIRE_LOST;
    if ((w->lost.overflowed || w->lost.expired) && w->parent >= 0 && send(w->parent, &w->lost, sizeof w->lost, MSG_DONTWAIT | MSG_NOSIGNAL) > 0)
        w->lost = (struct sc_wire_head){0};
}

/* nanomsg does not bear it when descriptors run out, as when somebody opens connections and keeps them: then it is better to begin
 * anew. The lowest free descriptor tells how many are in use. */
static struct sc_error *look(struct wire *w) {
    struct rlimit most;
    w->look_at = w->now + LOOK_MS;
    for (unsigned i = 0; i < w->n;)
        if (w->now - w->peers[i].used > IDLE_MS)
            forget(w, &w->peers[i]);
        else
            i++;
    int free_one = dup(w->readable);
    if (free_one >= 0) close(free_one);
    if (free_one >= 0 && (getrlimit(RLIMIT_NOFILE, &most) != 0 || (rlim_t)free_one + DESCRIPTORS_SPARE < most.rlim_cur)) return NULL;
    return SC_ERR(IO, {"action", "accept connections on"}, {"path", "the gossip port"}, {"reason", "too many open files"});
}

static unsigned wait_for_events(struct wire *w, sc_ms until) {
    unsigned waiting = 0;
    w->polled[0] = (struct pollfd){.fd = w->parent, .events = POLLIN};
    w->polled[1] = (struct pollfd){.fd = w->readable, .events = POLLIN};
    for (unsigned i = 0; i < w->n; i++) {
        bool waits = w->peers[i].n > 0;
        w->polled[i + 2] = (struct pollfd){.fd = waits ? w->peers[i].writable : -1, .events = POLLIN};
        if (waits) until = SC_MIN(until, w->peers[i].waiting[0].until);
        waiting += waits;
    }
    (void)poll(w->polled, w->n + 2, (int)SC_MAX(until - w->now, (sc_ms)0));
    w->now = sc_now(w->clock);
    return waiting;
}

static struct sc_error *carry(struct wire *w) {
    while (w->parent >= 0) {
        wait_for_events(w, w->look_at);
        for (unsigned i = 0; i < w->n; i++)
            if (w->peers[i].n) serve(w, &w->peers[i]);
        if (w->polled[0].revents) from_parent(w);
        if (w->polled[1].revents) from_peers(w);
        tell_lost(w);
        if (w->now >= w->look_at) SC_TRY(look(w));
    }
    for (sc_ms until = w->now + FAREWELL_MS; w->now < until && wait_for_events(w, until);)
        for (unsigned i = 0; i < w->n; i++)
            if (w->peers[i].n) serve(w, &w->peers[i]);
    (void)poll(NULL, 0, FLUSH_MS);
    return NULL;
}

/* ---- life ----------------------------------------------------------------------------------------------------------------------- */

/* nanomsg cannot tell which port it was given: we find a free one, and hold it until it listens there. */
static struct sc_error *listen_at(struct wire *w, const char *host, uint16_t *port) {
    char url[SC_PEER_CHARS + 8], name[SC_PEER_CHARS];
    int held = -1;
    struct sc_error *e = NULL;
    if (!*port) SC_TRY(sc_reserve(host, &held, port));
    sc_fmt_into(url, sizeof url, "tcp://%s", sc_peer_name(name, host, *port));
    if (w->nn.nn_bind(w->pull, url) < 0) {
        int why = w->nn.nn_errno();
        e = why == EADDRINUSE ? SC_ERR(ADDRESS_IN_USE, {"address", name}, {"reason", strerror(why)}, {"option", "--gossip-port"}) : failed(w, "listen on", name);
    }
    if (held >= 0) close(held);
    return e;
}

static struct sc_error *begin(struct wire *w, const char *host, uint16_t port, bool near) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/nanomsg.def"
#undef SC_FN
    };
    struct rlimit most;
    size_t size = sizeof w->readable;
    if (getrlimit(RLIMIT_NOFILE, &most) == 0) {
        most.rlim_cur = SC_MIN(most.rlim_max, (rlim_t)DESCRIPTORS);
        (void)setrlimit(RLIMIT_NOFILE, &most); /* fewer will do too */
    }
    SC_TRY(sc_lazy_load(SC_SONAME_NANOMSG, names, SC_COUNTOF(names), &w->nn));
    w->pull = new_socket(w, NN_PULL, strchr(host, ':') != NULL);
    if (w->pull < 0) return failed(w, "open", "a nanomsg socket");
    for (unsigned tries = 0;; tries++) {
        w->io.head.address.port = tries > 16 || port + tries > 65535 ? 0 : (uint16_t)(port ? port + tries : 0);
        struct sc_error *e = listen_at(w, host, &w->io.head.address.port);
        if (!e) break;
        if (e->cls != SC_E_ADDRESS_IN_USE || !(near || !port) || tries > 32) return e;
        sc_error_free(e);
    }
    if (w->nn.nn_getsockopt(w->pull, NN_SOL_SOCKET, NN_RCVFD, &w->readable, &size) < 0) return failed(w, "listen on", host);
    w->io.head.what = SC_WIRE_READY;
    struct sc_str unfiltered = sc_str_c(sc_wire_jail());
    if (unfiltered.n) memcpy(w->io.frame, unfiltered.p, unfiltered.n);
    if (send(w->parent, &w->io, sizeof w->io.head + unfiltered.n, MSG_NOSIGNAL) < 0)
        return SC_ERR(IO, {"action", "reply to"}, {"path", "the parent process"}, {"reason", strerror(errno)});
    return NULL;
}

struct sc_error *sc_wire_run(int parent, const char *host, uint16_t port, bool near) {
    struct wire *w = calloc(1, sizeof *w);
    SC_TRY_ALLOC(w);
    w->clock = sc_system_clock();
    w->parent = parent;
    w->now = sc_now(w->clock);
    w->pull = -1;
    struct sc_error *e = begin(w, host, port, near);
    if (e) {
        w->io.head.what = SC_WIRE_FAILED;
        size_t n = sc_error_message(e, (char *)w->io.frame, 500);
        (void)send(parent, &w->io, sizeof w->io.head + SC_MIN(n, (size_t)499), MSG_NOSIGNAL);
    } else {
        e = carry(w);
    }
    while (w->n) forget(w, &w->peers[w->n - 1]);
    if (w->pull >= 0) w->nn.nn_close(w->pull);
    free(w);
    return e;
}
