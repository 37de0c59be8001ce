/* The first byte tells whether the client negotiates SASL, after which messages come in frames, or sends bare ones. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>

#include "net/loop/blocking.h"
#include "net/thrift/sasl_status.h"
#include "private.h"

#define CHUNK_BYTES ((size_t)16 << 10) /* of a TLS record */
#define SEND_BYTES ((size_t)256 << 10) /* what a client must accept within the stall timeout */
#define LENGTH_BYTES sizeof(uint32_t)
#define MESSAGE_START 0x80

struct stream {
    struct sc_thrift_peer *peer;
    struct sc_tls *tls;   /* may be NULL */
    struct sc_sasl *sasl; /* once it is complete, only if frames are wrapped */
    bool is_framed;
    struct sc_str unread; /* in `plain` */
    struct sc_buf frame, message;
    struct sc_thrift_input input; /* over `message` */
    struct sc_arena scratch;
    char encrypted[CHUNK_BYTES], plain[CHUNK_BYTES];
};

static struct sc_str bytes_of(const struct sc_buf *b) {
    return (struct sc_str){b->p ? (const char *)b->p : "", b->n};
}

static struct sc_error *lost(int code) {
    return code ? SC_ERR(PEER_LOST, {"peer", "the client"}, {"reason", strerror(code)}) : NULL;
}

static struct sc_error *violation(const char *reason) {
    return SC_ERR(PROTOCOL, {"peer", "the client"}, {"reason", reason});
}

/* ---- bytes ---- */

static struct sc_error *send_raw(struct stream *s, const void *bytes, size_t n) {
    return lost(sc_send_all(s->peer->fd, bytes, n, sc_thrift_deadline(s->peer, true), NULL));
}

static struct sc_error *flush_tls(struct stream *s) {
    size_t n;
    const unsigned char *bytes = sc_tls_waiting(s->tls, &n);
    SC_TRY(send_raw(s, bytes, n));
    sc_tls_sent(s->tls, n);
    return NULL;
}

static struct sc_error *send_bytes(struct stream *s, struct sc_str bytes) {
    for (size_t at = 0; at < bytes.n; at += SEND_BYTES) {
        const struct sc_str piece = sc_str_sub(bytes, at, at + SEND_BYTES);
        if (s->tls)
            SC_TRY(sc_tls_write(s->tls, piece.p, piece.n));
        SC_TRY(s->tls ? flush_tls(s) : send_raw(s, piece.p, piece.n));
    }
    return NULL;
}

/* An idle connection sleeps in one poll, since nothing but its socket can end the wait. */
static struct sc_error *receive_raw(struct stream *s, char to[CHUNK_BYTES], sc_ms deadline, size_t *ret_n) {
    sc_ms left_ms;
    do
        left_ms = deadline - sc_now(sc_system_clock());
    while (left_ms > 0 && poll(&(struct pollfd){s->peer->fd, POLLIN}, 1, (int)SC_MIN(left_ms, (sc_ms)INT32_MAX)) <= 0);
    *ret_n = CHUNK_BYTES;
    return lost(left_ms > 0 ? sc_receive_some(s->peer->fd, to, ret_n, deadline, NULL) : ETIMEDOUT);
}

static struct sc_error *feed_tls(struct stream *s, sc_ms deadline) {
    size_t n;
    SC_TRY(flush_tls(s));
    SC_TRY(sc_tls_ended(s->tls) ? lost(ECONNRESET) : NULL);
    SC_TRY(receive_raw(s, s->encrypted, deadline, &n));
    sc_tls_feed(s->tls, s->encrypted, n);
    return NULL;
}

static struct sc_error *shake_hands(struct stream *s) {
    SC_TRY(sc_tls_accept(s->peer->listener->identity, "the client", &s->tls));
    for (bool is_done = false; !is_done;) {
        SC_TRY(feed_tls(s, s->peer->login_deadline));
        SC_TRY(sc_tls_handshake(s->tls, &is_done));
    }
    return NULL;
}

/* Waits until `unread` has a byte. */
static struct sc_error *fill(struct stream *s, bool is_in_message) {
    const sc_ms deadline = sc_thrift_deadline(s->peer, is_in_message);
    while (!s->unread.n) {
        size_t n = 0;
        SC_TRY(s->tls ? sc_tls_read(s->tls, s->plain, sizeof s->plain, &n) : receive_raw(s, s->plain, deadline, &n));
        if (!n)
            SC_TRY(feed_tls(s, deadline));
        s->unread = (struct sc_str){s->plain, n};
    }
    return NULL;
}

/* Appends n bytes. Memory follows what has arrived, not what was announced. */
static struct sc_error *receive(struct stream *s, size_t n, struct sc_buf *to) {
    while (n && !to->failed) {
        SC_TRY(fill(s, true));
        const size_t some = SC_MIN(n, s->unread.n);
        SC_TRY(sc_thrift_reserve(&s->peer->client, s->frame.n + s->message.n + some));
        sc_put_bytes(to, s->unread.p, some);
        s->unread = sc_str_sub(s->unread, some, s->unread.n);
        n -= some;
    }
    return to->failed ? sc_error_no_memory() : NULL;
}

/* ---- frames ---- */

static struct sc_error *receive_number(struct stream *s, size_t n_bytes, uint32_t *ret) {
    for (*ret = 0; n_bytes; n_bytes--) {
        SC_TRY(fill(s, true));
        *ret = *ret << 8 | (unsigned char)*s->unread.p;
        s->unread = sc_str_sub(s->unread, 1, s->unread.n);
    }
    return NULL;
}

static struct sc_error *receive_frame(struct stream *s, struct sc_buf *to) {
    uint32_t n;
    SC_TRY(receive_number(s, LENGTH_BYTES, &n));
    SC_TRY(sc_thrift_check_size(s->peer, (uint64_t)s->message.n + n));
    return receive(s, n, to);
}

/* `status` is 0 outside the negotiation. */
static struct sc_error *send_frame(struct stream *s, uint8_t status, struct sc_str payload) {
    s->frame.n = 0;
    if (status)
        sc_put_u8(&s->frame, status);
    sc_thrift_put_string(&s->frame, SC_THRIFT_ELEMENT, payload);
    return s->frame.failed ? sc_error_no_memory() : send_bytes(s, bytes_of(&s->frame));
}

/* ---- SASL ---- */

/* Into s->frame. */
static struct sc_error *receive_step(struct stream *s, bool is_first) {
    uint32_t status;
    SC_TRY(receive_number(s, 1, &status));
    if (is_first && status != SASL_START)
        return violation("it is neither SASL nor Thrift's binary protocol; check the client's transport mode and TLS");
    if (!is_first && status != SASL_OK && status != SASL_COMPLETE)
        return violation("it ends the authentication");
    s->frame.n = 0;
    return receive_frame(s, &s->frame);
}

/* RFC 4616: whom to act as, the name and the password, separated by NULs. */
static struct sc_error *accept_plain(struct stream *s) {
    struct sc_str parts[3];
    SC_TRY(receive_step(s, false));
    struct sc_str rest = bytes_of(&s->frame);
    for (size_t i = 0; i < SC_COUNTOF(parts); i++) {
        parts[i] = sc_str_sub(rest, 0, strnlen(rest.p, rest.n));
        rest = sc_str_sub(rest, parts[i].n + 1, rest.n);
    }
    if (parts[0].n && !sc_str_eq(parts[0], parts[1]))
        return sc_thrift_refuse(s->peer, "acting as another user is not supported");
    return sc_thrift_log_in(&s->peer->client, parts[1], parts[2]);
}

static struct sc_error *accept_kerberos(struct stream *s) {
    struct sc_str challenge, name;
    SC_TRY(sc_thrift_new_acceptor(&s->peer->listener->options, false, &s->sasl));
    while (!sc_sasl_is_complete(s->sasl)) {
        SC_TRY(receive_step(s, false));
        SC_TRY(sc_thrift_report_refusal(s->peer, sc_sasl_step(s->sasl, bytes_of(&s->frame), &s->scratch, &challenge)));
        if (!sc_sasl_is_complete(s->sasl))
            SC_TRY(send_frame(s, SASL_OK, challenge));
    }
    const char *principal = sc_sasl_client_principal(s->sasl, &name);
    SC_TRY(sc_thrift_log_in_principal(s->peer, sc_str_c(principal), name));
    if (sc_sasl_protection(s->sasl) == SC_SASL_AUTH) {
        sc_sasl_free(s->sasl);
        s->sasl = NULL;
    }
    return NULL;
}

static struct sc_error *negotiate(struct stream *s) {
    const bool has_kerberos = s->peer->listener->options.keytab != NULL;
    SC_TRY(receive_step(s, true));
    if (sc_str_eqc(bytes_of(&s->frame), "PLAIN"))
        return accept_plain(s);
    if (has_kerberos && sc_str_eqc(bytes_of(&s->frame), "GSSAPI"))
        return accept_kerberos(s);
    return sc_thrift_refuse(s->peer, has_kerberos ? "use the SASL mechanism GSSAPI" : "use the SASL mechanism PLAIN");
}

/* ---- messages ---- */

static struct sc_error *extend(struct sc_thrift_input *in) {
    struct stream *s = SC_CONTAINER_OF(in, struct stream, input);
    struct sc_str plain;
    SC_TRY(fill(s, s->message.n > 0));
    if (s->sasl) {
        s->frame.n = 0;
        sc_arena_reset(&s->scratch);
        SC_TRY(receive_frame(s, &s->frame));
        SC_TRY(sc_sasl_unwrap(s->sasl, bytes_of(&s->frame), &s->scratch, &plain));
        sc_put_bytes(&s->message, plain.p, plain.n);
    } else if (s->is_framed) {
        SC_TRY(receive_frame(s, &s->message));
    } else {
        SC_TRY(sc_thrift_check_size(s->peer, s->message.n + s->unread.n));
        SC_TRY(receive(s, s->unread.n, &s->message));
    }
    in->bytes = bytes_of(&s->message);
    return s->message.failed ? sc_error_no_memory() : NULL;
}

/* `reply` begins with space for the length of its frame. */
static struct sc_error *send_reply(struct stream *s, struct sc_buf *reply) {
    if (reply->failed)
        return sc_error_no_memory();
    const struct sc_str message = sc_str_sub(bytes_of(reply), LENGTH_BYTES, reply->n);
    memcpy(reply->p, &(uint32_t){htonl((uint32_t)message.n)}, LENGTH_BYTES);
    if (!s->sasl)
        return send_bytes(s, s->is_framed ? bytes_of(reply) : message);
    const size_t step = SC_MIN(sc_sasl_wrap_bytes_max(s->sasl), SEND_BYTES);
    for (size_t at = 0; at < message.n; at += step) {
        struct sc_str wrapped;
        sc_arena_reset(&s->scratch);
        SC_TRY(sc_sasl_wrap(s->sasl, sc_str_sub(message, at, at + step), &s->scratch, &wrapped));
        SC_TRY(send_frame(s, 0, wrapped));
    }
    return NULL;
}

/* Keeps only what the client has already sent of its next calls. */
static void end_call(struct stream *s) {
    s->message.n -= s->input.at;
    if (s->message.n)
        memmove(s->message.p, s->message.p + s->input.at, s->message.n);
    else
        sc_buf_free(&s->message);
    sc_buf_free(&s->frame);
    sc_arena_free(&s->scratch);
    sc_thrift_release(s->peer);
}

/* False: the connection is over. */
static bool serve_call(struct stream *s) {
    const struct sc_thrift_options *o = &s->peer->listener->options;
    char reason[SC_THRIFT_REASON_CHARS];
    struct sc_thrift_message call = {0};
    struct sc_buf reply = {0};
    s->input = (struct sc_thrift_input){bytes_of(&s->message), .extend = extend, .peer = "the client"};
    struct sc_error *e = sc_thrift_scan_message(&s->input, &call);
    if (!e && s->message.n - s->input.at > CHUNK_BYTES)
        e = violation("its frame has further calls");
    const bool is_valid = !e;
    sc_put_u32(&reply, 0);
    if (is_valid) {
        o->answer(o->arg, &s->peer->client, &call, &reply);
        e = send_reply(s, &reply);
    } else if (e->cls != SC_E_PEER_LOST) {
        sc_thrift_put_exception(&reply, &call, SC_THRIFT_PROTOCOL_ERROR, sc_thrift_take_reason(e, reason));
        e = send_reply(s, &reply);
    }
    const bool goes_on = is_valid && !e && s->peer->client.is_authenticated;
    sc_error_free(e);
    sc_buf_free(&reply);
    end_call(s);
    return goes_on;
}

static struct sc_error *serve(struct stream *s) {
    char reason[SC_THRIFT_REASON_CHARS];
    if (s->peer->listener->identity)
        SC_TRY(shake_hands(s));
    SC_TRY(fill(s, false));
    s->is_framed = (unsigned char)*s->unread.p != MESSAGE_START;
    struct sc_error *e = s->is_framed ? negotiate(s) : NULL;
    if (e)
        return send_frame(s, SASL_BAD, sc_str_c(sc_thrift_take_reason(e, reason)));
    if (s->is_framed)
        SC_TRY(send_frame(s, SASL_COMPLETE, SC_STR("")));
    while (serve_call(s))
        continue;
    return NULL;
}

void sc_thrift_serve_binary(struct sc_thrift_peer *p) {
    const struct sc_thrift_options *o = &p->listener->options;
    struct stream s = {p};
    sc_error_free(serve(&s));
    if (p->is_admitted)
        o->disconnected(o->arg, &p->client);
    else if (s.tls) /* the alert of a failed handshake */
        sc_error_free(flush_tls(&s));
    sc_buf_free(&s.frame);
    sc_buf_free(&s.message);
    sc_arena_free(&s.scratch);
    sc_sasl_free(s.sasl);
    sc_tls_free(s.tls);
}
