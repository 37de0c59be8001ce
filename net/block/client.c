#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "metrics/account/wait.h"
#include "net/block/block.h"
#include "net/block/pool.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "net/secure/tls.h"

enum { READ_BYTES = 65536, RECORD_BYTES = 16384, HEAD_BYTES = 9, REASON_MAX = 200, AHEAD = 64 };

struct conn { /* while it is in use: an idle one has no buffers */
    struct sc_block_link link;
    bool answered; /* since it was taken from the idle ones */
    bool silent;   /* it ended because nothing came from the peer */
    size_t at, n; /* plain bytes not yet taken */
    unsigned char plain[RECORD_BYTES], raw[READ_BYTES];
};

struct sc_block_client {
    struct sc_block_client_options o;
    struct sc_keyring *keys;
    const struct sc_clock *clock;
    struct sc_block_pool *pool;
};

struct call { /* one sc_block_fetch_all */
    struct sc_block_client *client;
    const char *host;
    uint16_t port;
    char peer[SC_PEER_CHARS];
    const struct sc_cancel *cancel;
    sc_ms left_ms, deadline;
};

/* ---- waiting ---- */

static struct sc_error *late(const struct call *call, const char *what) {
    return SC_ERR(DEADLINE, {"peer", call->peer}, {"timeout", SC_F("%" PRId64 " ms", call->left_ms)}, {"what", what});
}

/* Waits for the peer at most limit_ms; *ret_silent then says that these, and not the call's own time, ran out. */
static struct sc_error *wait_for(const struct call *call, int fd, short events, sc_ms limit_ms, bool *ret_silent) {
    sc_ms until = sc_now(call->client->clock) + limit_ms;
    int why = sc_wait_fd(fd, events, call->client->clock, SC_MIN(until, call->deadline), call->cancel);
    *ret_silent = why == ETIMEDOUT && until < call->deadline;
    if (why == ECANCELED) return sc_cancel_check(call->cancel);
    if (why == ETIMEDOUT && !*ret_silent) return late(call, "timed out fetching blocks");
    return why && !*ret_silent ? SC_ERR(PEER_LOST, {"peer", call->peer}, {"reason", strerror(why)}) : NULL;
}

/* ---- bytes ---- */

static struct sc_error *lost(const struct call *call, const char *reason) {
    return SC_ERR(PEER_LOST, {"peer", call->peer}, {"reason", reason});
}

static struct sc_error *broke(const struct call *call, struct conn *c, int err) {
    c->silent = err == ETIMEDOUT || err == EHOSTUNREACH || err == ENETUNREACH;
    return lost(call, strerror(err));
}

static struct sc_error *flush(const struct call *call, struct conn *c) {
    size_t n;
    const unsigned char *p;
    bool silent = false;
    while (p = sc_tls_waiting(c->link.tls, &n), n) {
        ssize_t sent = send(c->link.fd, p, n, MSG_NOSIGNAL);
        if (sent >= 0) {
            sc_tls_sent(c->link.tls, (size_t)sent);
            sc_count_traffic((uint64_t)sent, 0);
        } else if (errno == EAGAIN) {
            SC_TRY(wait_for(call, c->link.fd, POLLOUT, call->client->o.idle_ms, &silent));
            if (silent) return lost(call, "the peer stopped reading requests");
        } else if (errno != EINTR) {
            return broke(call, c, errno);
        }
    }
    return NULL;
}

/* Waits for bytes and gives them to TLS. */
static struct sc_error *receive(const struct call *call, struct conn *c, sc_ms limit_ms) {
    for (;;) {
        bool silent = false;
        ssize_t n = recv(c->link.fd, c->raw, sizeof c->raw, 0);
        if (n > 0) {
            sc_tls_feed(c->link.tls, c->raw, (size_t)n);
            sc_count_traffic(0, (uint64_t)n);
            return NULL;
        }
        if (n == 0) return lost(call, "the peer closed the connection");
        if (errno == EAGAIN) {
            SC_TRY(wait_for(call, c->link.fd, POLLIN, limit_ms, &silent));
            c->silent = silent;
            if (silent) return lost(call, SC_F("no data received for %" PRId64 " ms", limit_ms));
        } else if (errno != EINTR) {
            return broke(call, c, errno);
        }
    }
}

/* At least one plain byte in c->plain. */
static struct sc_error *more(const struct call *call, struct conn *c) {
    while (c->at == c->n) {
        c->at = 0;
        SC_TRY(sc_tls_read(c->link.tls, c->plain, sizeof c->plain, &c->n));
        if (c->n) return NULL;
        if (sc_tls_ended(c->link.tls)) return lost(call, "the peer closed the connection");
        SC_TRY(receive(call, c, call->client->o.idle_ms));
    }
    return NULL;
}

static struct sc_error *take(const struct call *call, struct conn *c, unsigned char *to, size_t n) {
    while (n) {
        SC_TRY(more(call, c));
        size_t some = SC_MIN(n, c->n - c->at);
        memcpy(to, c->plain + c->at, some);
        c->at += some;
        to += some;
        n -= some;
    }
    return NULL;
}

/* ---- connections ---- */

/* Only while it is in use, or a thousand idle connections would each send a packet every second. */
static void set_probing(int fd, int on) { (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on); }

/* The peer's kernel answers probes however busy its process is, so a cut link shows long before idle_ms. */
static void probe(int fd, sc_ms unreachable_ms) {
    const int every_s = 1, limit_ms = (int)SC_MIN(unreachable_ms, (sc_ms)INT32_MAX);
    set_probing(fd, 1); /* without these, idle_ms still holds */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &every_s, sizeof every_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
}

static struct sc_error *dial(const struct call *call, int *ret_fd) {
    struct sc_addresses to;
    int why = EADDRNOTAVAIL;
    const struct sc_block_client_options *o = &call->client->o;
    SC_TRY(sc_resolve(call->host, call->port, false, &to));
    for (size_t i = 0; i < to.n; i++) {
        bool silent = false;
        int fd = sc_connect_begin(&to.v[i]);
        if (fd < 0) {
            why = errno;
            continue;
        }
        struct sc_error *e = wait_for(call, fd, POLLOUT, SC_MIN(o->connect_ms / (sc_ms)to.n, o->unreachable_ms), &silent);
        why = e || silent ? ETIMEDOUT : sc_connect_result(fd);
        if (!e && !why) {
            probe(fd, o->unreachable_ms);
            *ret_fd = fd;
            return NULL;
        }
        close(fd);
        if (e) return e;
    }
    return SC_ERR(UNREACHABLE, {"peer", call->peer}, {"reason", strerror(why)});
}

static struct sc_error *greet(const struct call *call, struct conn *c) {
    bool done = false;
    SC_TRY(sc_tls_handshake(c->link.tls, &done));
    while (!done) {
        SC_TRY(flush(call, c));
        SC_TRY(receive(call, c, call->client->o.connect_ms));
        SC_TRY(sc_tls_handshake(c->link.tls, &done));
    }
    return sc_tls_write(c->link.tls, "SCB\x01", 4);
}

static struct sc_error *open_conn(const struct call *call, struct conn *c) {
    struct sc_error *e = dial(call, &c->link.fd);
    if (!e) e = sc_tls_client(call->client->keys, call->peer, &c->link.tls);
    if (!e) e = greet(call, c);
    if (!e || (e->cls != SC_E_PEER_LOST && e->cls != SC_E_PROTOCOL)) return e;
    const char *reason = sc_error_param(e, SC_STR("reason"));
    return sc_error_because(SC_ERR(UNREACHABLE, {"peer", call->peer}, {"reason", reason ? reason : ""}), e);
}

/* ---- fetching ---- */

static struct sc_error *ask(const struct call *call, struct conn *c, const struct sc_str *ids, size_t n) {
    unsigned char text[AHEAD * (1 + SC_BLOCK_ID_MAX)];
    size_t at = 0;
    for (size_t i = 0; i < n; i++) {
        text[at++] = (unsigned char)ids[i].n;
        if (ids[i].n) memcpy(text + at, ids[i].p, ids[i].n);
        at += ids[i].n;
    }
    SC_TRY(sc_tls_write(c->link.tls, text, at));
    return flush(call, c);
}

/* *ret_broken: the error came of the connection, not of the block or its receiver. */
static struct sc_error *read_answer(const struct call *call, struct conn *c, size_t i, sc_block_piece piece, void *arg, bool *ret_broken) {
    unsigned char head[HEAD_BYTES];
    char reason[REASON_MAX + 1];
    uint64_t total = 0;
    *ret_broken = true;
    SC_TRY(take(call, c, head, sizeof head));
    c->answered = true;
    for (unsigned b = 0; b < 8; b++) total |= (uint64_t)head[1 + b] << 8 * b;
    if (head[0] > 1 || (head[0] && total > REASON_MAX)) return SC_ERR(PROTOCOL, {"peer", call->peer}, {"reason", "invalid response header"});
    if (head[0]) {
        SC_TRY(take(call, c, (unsigned char *)reason, (size_t)total));
        reason[total] = 0;
        return lost(call, reason); /* the caller makes a FETCH_FAILED of its reason */
    }
    uint64_t left = total;
    do {
        size_t n = 0;
        if (left) {
            SC_TRY(more(call, c));
            n = (size_t)SC_MIN(left, (uint64_t)(c->n - c->at));
        }
        struct sc_error *e = piece(arg, i, total, c->plain + c->at, n);
        if (e) {
            *ret_broken = false;
            return e;
        }
        c->at += n;
        left -= n;
    } while (left);
    return NULL;
}

static struct sc_error *fetch_failed(const struct call *call, const struct conn *c, struct sc_str id, struct sc_error *why) {
    if (why->cls != SC_E_PEER_LOST && why->cls != SC_E_PROTOCOL) return why;
    const char *reason = sc_error_param(why, SC_STR("reason"));
    struct sc_error *e = SC_ERR(FETCH_FAILED, {"block", SC_F("%.*s", (int)SC_MIN(id.n, 200), id.p)}, {"peer", call->peer},
                                {"reason", reason ? reason : ""});
    if (c->silent) e = sc_error_because(e, SC_ERR(UNREACHABLE, {"peer", call->peer}, {"reason", reason ? reason : ""}));
    sc_error_free(why);
    return e;
}

/* *ret_lost: the connection broke before the peer answered anything. */
static struct sc_error *fetch_over(const struct call *call, struct conn *c, const struct sc_str *ids, size_t n, sc_block_piece piece,
                                   void *arg, bool *ret_lost) {
    size_t asked = 0;
    bool broken = true;
    struct sc_error *e = NULL;
    c->answered = false;
    for (size_t i = 0; !e && i < n; i++) {
        if (asked - i <= AHEAD / 2 && asked < n) {
            size_t some = SC_MIN(n - asked, AHEAD - (asked - i));
            e = ask(call, c, ids + asked, some);
            asked += some;
        }
        if (!e) e = read_answer(call, c, i, piece, arg, &broken);
        *ret_lost = e && !c->answered && e->cls == SC_E_PEER_LOST;
        if (e && broken) e = fetch_failed(call, c, ids[i], e);
    }
    return e;
}

/* Opens the connection if need be, and closes it after an error. */
static struct sc_error *use_conn(const struct call *call, struct conn *c, const struct sc_str *ids, size_t n, sc_block_piece piece, void *arg) {
    const struct sc_block_client *client = call->client;
    for (;;) {
        bool was_idle = c->link.fd >= 0, lost_early = false;
        c->silent = false;
        c->at = c->n = 0;
        if (was_idle) set_probing(c->link.fd, 1);
        struct sc_error *e = was_idle ? NULL : open_conn(call, c);
        const sc_ms began = sc_now(client->clock);
        if (!e) {
            e = fetch_over(call, c, ids, n, piece, arg, &lost_early);
            sc_count_retransmits(c->link.fd, &c->link.retransmits);
        }
        if (!e) return NULL;
        sc_block_link_close(&c->link);
        const bool timed_out = c->silent && sc_now(client->clock) - began >= client->o.unreachable_ms / 2;
        if (!was_idle || !lost_early || timed_out) return e;
        sc_error_free(e); /* it had ended meanwhile: once more, over a new one */
    }
}

struct sc_error *sc_block_fetch_all(struct sc_block_client *c, const char *host, uint16_t port, const struct sc_str *ids, size_t n,
                                    const struct sc_cancel *cancel, sc_ms left_ms, sc_block_piece piece, void *arg) {
    struct call call = {.client = c, .host = host, .port = port, .cancel = cancel, .left_ms = left_ms};
    sc_ms now = sc_now(c->clock);
    call.deadline = left_ms < SC_NEVER - now ? now + left_ms : SC_NEVER;
    sc_peer_name(call.peer, host, port);
    for (size_t i = 0; i < n; i++)
        if (ids[i].n > SC_BLOCK_ID_MAX) return SC_ERR(INVALID_ARGUMENT, {"what", "block ID"}, {"reason", "the value is too long"});
    struct conn conn;
    bool is_late;
    SC_TRY(sc_block_pool_take(c->pool, call.peer, cancel, call.deadline, &conn.link, &is_late));
    if (is_late) return late(&call, "timed out waiting for a free connection");
    struct sc_error *e = use_conn(&call, &conn, ids, n, piece, arg);
    if (!e) {
        sc_tls_feed(conn.link.tls, NULL, 0);
        set_probing(conn.link.fd, 0);
    }
    sc_block_pool_return(c->pool, call.peer, conn.link);
    return e;
}

static struct sc_error *append(void *arg, size_t i, uint64_t total, const void *p, size_t n) {
    (void)i, (void)total;
    sc_put_bytes(arg, p, n);
    return ((struct sc_buf *)arg)->failed ? sc_error_no_memory() : NULL;
}

struct sc_error *sc_block_fetch(struct sc_block_client *c, const char *host, uint16_t port, struct sc_str id,
                                const struct sc_cancel *cancel, sc_ms left_ms, struct sc_buf *ret) {
    return sc_block_fetch_all(c, host, port, &id, 1, cancel, left_ms, append, ret);
}

/* ---- the client ---- */

struct sc_error *sc_block_client_new(const struct sc_block_client_options *o, struct sc_block_client **ret) {
    struct sc_block_client *c = calloc(1, sizeof *c);
    SC_TRY_ALLOC(c);
    c->o = *o;
    if (!c->o.connect_ms) c->o.connect_ms = 10000;
    if (!c->o.idle_ms) c->o.idle_ms = 120000;
    if (!c->o.unreachable_ms) c->o.unreachable_ms = 5000;
    c->keys = sc_keyring_ref(o->keys);
    c->clock = sc_system_clock();
    struct sc_error *e = sc_block_pool_new(o->connections_max, c->clock, &c->pool);
    if (e)
        sc_block_client_free(c);
    else
        *ret = c;
    return e;
}

void sc_block_client_free(struct sc_block_client *c) {
    if (!c) return;
    sc_block_pool_free(c->pool);
    sc_keyring_unref(c->keys);
    free(c);
}

struct sc_error *sc_block_fetch_with(void *client, const char *host, uint16_t port, const struct sc_str *ids, size_t n,
                                     const struct sc_cancel *cancel, sc_block_piece piece, void *arg) {
    return sc_block_fetch_all(client, host, port, ids, n, cancel, SC_NEVER, piece, arg);
}
