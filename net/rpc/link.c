#include "net/rpc/link.h"

#include <unistd.h>

#include "net/loop/socket.h"
#include "net/rpc/frame.h"
#include "net/rpc/session.h"
#include "net/secure/stream.h"

enum { RECORD_BYTES = 16384, PRODUCE_BYTES = 131072 };

struct link {
    struct sc_link base;
    const struct sc_link_events *events; /* NULL until the peer has said hello and is welcome */
    struct link_owner owner;
    struct sc_loop *loop;
    struct sc_stream *stream;
    struct sc_rpc_session *session;
    struct sc_keyring *keys;
    struct sc_timer *timer; /* for the hello, then for keep-alives */
    sc_ms idle_ms, hello_ms, ticked, awake;
    struct sc_rpc_hello own;
    struct sc_rpc_traffic *traffic;
    bool server, closing;
    char peer[SC_PEER_CHARS], refusal[160];
};

/* ---- the end ---- */

/* The stream is gone already. Takes `why`. */
static void finish(struct link *l, struct sc_error *why) {
    bool was_open = l->events != NULL;
    if (was_open) l->events->closed(&l->base, why);
    l->owner.gone(l->owner.arg, l, was_open, was_open ? NULL : why);
    sc_timer_free(l->timer);
    sc_rpc_session_free(l->session);
    sc_keyring_unref(l->keys);
    free(l);
}

static void on_ended(void *arg, struct sc_error *why) { finish(arg, why); }

void link_end(struct link *l) {
    l->closing = true;
    sc_rpc_session_finish(l->session);
    sc_stream_leave(l->stream);
    finish(l, NULL);
}

/* The peer is told as far as it listens. */
static void give_up(struct link *l, struct sc_error *why) {
    l->closing = true;
    sc_stream_finish(l->stream, why);
}

static void on_timer(void *arg) {
    struct link *l = arg;
    sc_ms now = sc_now(sc_loop_clock(l->loop)), limit = l->events ? l->idle_ms : l->hello_ms;
    /* When we ourselves were stopped or busy, what the peer has sent is still to be read. */
    if (now - l->ticked > l->idle_ms * 2 / 3) l->awake = now;
    l->ticked = now;
    if (l->events && now - SC_MAX(sc_stream_heard_ms(l->stream), l->awake) < limit) {
        sc_rpc_session_ping(l->session);
        sc_stream_wake(l->stream);
        return;
    }
    struct sc_error *why = SC_ERR(DEADLINE, {"peer", l->peer}, {"timeout", SC_F("%" PRId64 " ms", limit)},
                                  {"what", l->events ? "the peer stopped responding to pings" : "the RPC handshake did not complete"});
    sc_stream_free(l->stream);
    finish(l, why);
}

/* ---- the hello ---- */

static bool refuse(struct link *l, const char *reason, struct sc_error *why) {
    if (l->server) sc_rpc_session_refuse(l->session, reason);
    give_up(l, why);
    return false;
}

void sc_rpc_refuse(struct sc_link *base, const char *reason) {
    struct link *l = (struct link *)base;
    snprintf(l->refusal, sizeof l->refusal, "%s", reason);
}

static bool on_hello(struct link *l, uint32_t type, const unsigned char *p, size_t n) {
    struct sc_rpc_hello h;
    if (type != SC_RPC_HELLO || !sc_rpc_get_hello(p, n, &h))
        return refuse(l, "invalid RPC handshake", SC_ERR(PROTOCOL, {"peer", l->peer}, {"reason", "the first message is not a valid RPC handshake"}));
    if (h.version != l->own.version) {
        const char *reason = SC_F("protocol version %u is incompatible with version %u", h.version, l->own.version);
        return refuse(l, reason, SC_ERR(PEER_REFUSED, {"peer", l->peer}, {"reason", reason}));
    }
    snprintf(h.key_id, sizeof h.key_id, "%s", sc_stream_key_id(l->stream));
    sc_rpc_session_allow(l->session, SC_RPC_MESSAGE_MAX + 5); /* with its type */
    l->events = l->owner.opened(l->owner.arg, l, &h);
    if (!l->events) return refuse(l, l->refusal[0] ? l->refusal : SC_F("role %s is not allowed on this port", h.role), NULL);
    if (l->server) sc_rpc_session_answer(l->session);
    l->awake = l->ticked = sc_now(sc_loop_clock(l->loop));
    sc_timer_start(l->timer, l->idle_ms / 3, SC_MAX(l->idle_ms / 3, 1));
    return !l->closing;
}

/* ---- between session and stream ---- */

static bool on_message(void *arg, uint32_t type, const unsigned char *p, size_t n) {
    struct link *l = arg;
    if (l->closing) return false;
    if (!l->events) return on_hello(l, type, p, n);
    if (l->traffic) sc_counter_add(&l->traffic->messages_in, 1), sc_counter_add(&l->traffic->bytes_in, n);
    l->events->message(&l->base, type, p, n);
    return !l->closing;
}

static void on_call_ended(void *arg, struct sc_error *why) {
    struct link *l = arg;
    sc_rpc_session_finish(l->session);
    give_up(l, why);
}

static void on_received(void *arg, const unsigned char *p, size_t n) {
    struct link *l = arg;
    struct sc_error *e = sc_rpc_session_receive(l->session, p, n);
    if (e) give_up(l, e);
    sc_stream_wake(l->stream);
}

static void on_produce(void *arg) {
    struct link *l = arg;
    unsigned char record[RECORD_BYTES]; /* small frames go together */
    size_t have = 0, n;
    const unsigned char *p;
    for (size_t total = 0; total < PRODUCE_BYTES && (n = sc_rpc_session_next(l->session, &p)); total += n) {
        if (n > sizeof record - have) {
            sc_stream_write(l->stream, record, have);
            have = 0;
        }
        if (n > sizeof record) {
            sc_stream_write(l->stream, p, n);
        } else {
            memcpy(record + have, p, n);
            have += n;
        }
    }
    sc_stream_write(l->stream, record, have);
}

static void on_ready(void *arg) { (void)arg; } /* both sides' first words are queued already */

/* ---- what the owner of the link calls ---- */

static bool link_send(struct sc_link *base, uint32_t type, const void *msg, size_t n) {
    struct link *l = (struct link *)base;
    if (l->closing || type == SC_RPC_HELLO || !sc_rpc_session_send(l->session, type, msg, n)) return false;
    if (l->traffic) sc_counter_add(&l->traffic->messages_out, 1), sc_counter_add(&l->traffic->bytes_out, n);
    sc_stream_wake(l->stream);
    return true;
}

static void link_close(struct sc_link *base) {
    struct link *l = (struct link *)base;
    if (l->closing) return;
    sc_rpc_session_finish(l->session);
    give_up(l, NULL);
}

/* ---- the beginning ---- */

static struct sc_error *say_hello(struct link *l) {
    struct sc_buf b = {0};
    sc_rpc_put_hello(&b, &l->own);
    bool ok = !b.failed && sc_rpc_session_send(l->session, SC_RPC_HELLO, b.p, b.n);
    sc_buf_free(&b);
    return ok ? NULL : sc_error_no_memory();
}

static struct sc_error *set_up(struct link *l, const struct sc_rpc_options *o, int fd) {
    static const struct sc_rpc_session_events session_events = {on_message, on_call_ended};
    static const struct sc_stream_events stream_events = {on_ready, on_received, on_produce, on_ended};
    struct sc_tls *tls = NULL;
    struct sc_error *e = sc_rpc_session_new(l->server, l->peer, SC_RPC_HELLO_MAX, o->queue_bytes ? o->queue_bytes : (size_t)256 << 20,
                                            &session_events, l, &l->session);
    if (!e) e = say_hello(l);
    if (!e) e = l->timer ? NULL : sc_error_no_memory();
    if (!e) e = l->server ? sc_tls_server(l->keys, o->find, o->find_arg, l->peer, &tls) : sc_tls_client(l->keys, l->peer, &tls);
    if (!e) return sc_stream_new(l->loop, fd, tls, l->peer, l->hello_ms, &stream_events, l, &l->stream);
    close(fd);
    return e;
}

struct sc_error *link_new(const struct sc_rpc_options *o, bool server, int fd, const char *peer, sc_ms hello_ms,
                          const struct link_owner *owner, struct link **ret) {
    struct link *l = calloc(1, sizeof *l);
    if (!l) {
        close(fd);
        return sc_error_no_memory();
    }
    *l = (struct link){.base = {.send = link_send, .close = link_close}, .owner = *owner, .loop = o->loop, .own = o->hello, .traffic = o->traffic,
                       .server = server, .hello_ms = hello_ms, .idle_ms = o->idle_ms ? o->idle_ms : 30000};
    if (!l->own.version) l->own.version = SC_RPC_VERSION;
    snprintf(l->peer, sizeof l->peer, "%s", peer);
    l->keys = sc_keyring_ref(o->keys);
    l->timer = sc_timer_new(l->loop, on_timer, l);
    struct sc_error *e = set_up(l, o, fd);
    if (e) {
        sc_timer_free(l->timer);
        sc_rpc_session_free(l->session);
        sc_keyring_unref(l->keys);
        free(l);
        return e;
    }
    sc_timer_start(l->timer, hello_ms, 0);
    *ret = l;
    return NULL;
}
