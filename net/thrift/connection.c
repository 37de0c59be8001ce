#include "connection.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "net/loop/blocking.h"
#include "net/loop/loop.h"
#include "sasl_status.h"

#define CONNECT_MS 10000
#define READ_BYTES ((size_t)1 << 16)
#define SASL_STEPS_MAX 16
#define REASON_BYTES_MAX 200u

struct sc_thrift_connection {
    char peer[SC_PEER_CHARS + 64];
    int fd;
    bool is_framed;
    struct sc_sasl *sasl; /* once it is complete, only if frames are wrapped */
    uint32_t sequence;
    /* Of the current operation: */
    struct sc_thrift_wait wait;
    struct sc_buf received;
    struct sc_thrift_input input; /* over `received` */
    struct sc_arena scratch;
};

static struct sc_error *network_failure(const struct sc_thrift_connection *c, int code) {
    SC_TRY(sc_cancel_check(c->wait.cancel));
    return SC_ERR(UNREACHABLE, {"peer", c->peer}, {"reason", strerror(code)});
}

static struct sc_error *violation(const struct sc_thrift_connection *c, const char *reason) {
    return SC_ERR(PROTOCOL, {"peer", c->peer}, {"reason", reason});
}

/* ---- frames ---- */

static struct sc_error *send_all(struct sc_thrift_connection *c, const void *bytes, size_t n) {
    const int code = sc_send_all(c->fd, bytes, n, c->wait.deadline, c->wait.cancel);
    return code ? network_failure(c, code) : NULL;
}

static struct sc_error *receive_all(struct sc_thrift_connection *c, void *bytes, size_t n) {
    const int code = sc_receive_all(c->fd, bytes, n, c->wait.deadline, c->wait.cancel);
    return code ? network_failure(c, code) : NULL;
}

/* `status` is 0 outside SASL's negotiation. */
static struct sc_error *send_frame(struct sc_thrift_connection *c, uint8_t status, struct sc_str payload) {
    struct sc_buf frame = {0};
    if (status)
        sc_put_u8(&frame, status);
    sc_thrift_put_string(&frame, SC_THRIFT_ELEMENT, payload);
    struct sc_error *e = frame.failed ? sc_error_no_memory() : send_all(c, frame.p, frame.n);
    sc_buf_free(&frame);
    return e;
}

static struct sc_error *receive_frame(struct sc_thrift_connection *c, size_t bytes_max, struct sc_str *ret) {
    uint32_t n = 0;
    SC_TRY(receive_all(c, &n, sizeof n));
    n = ntohl(n);
    if (n > bytes_max)
        return violation(c, "a frame is too large; check the port and the transport");
    char *payload = sc_arena_alloc(&c->scratch, n);
    SC_TRY_ALLOC(payload);
    *ret = (struct sc_str){payload, n};
    return receive_all(c, payload, n);
}

/* ---- messages ---- */

static struct sc_error *send_message(struct sc_thrift_connection *c, struct sc_str message) {
    if (!c->sasl)
        return c->is_framed ? send_frame(c, 0, message) : send_all(c, message.p, message.n);
    for (size_t at = 0, n; at < message.n; at += n) {
        struct sc_str wrapped;
        n = SC_MIN(message.n - at, sc_sasl_wrap_bytes_max(c->sasl));
        sc_arena_reset(&c->scratch);
        SC_TRY(sc_sasl_wrap(c->sasl, sc_str_sub(message, at, at + n), &c->scratch, &wrapped));
        SC_TRY(send_frame(c, 0, wrapped));
    }
    return NULL;
}

static struct sc_error *receive_some(struct sc_thrift_connection *c, struct sc_str *ret) {
    if (c->is_framed) {
        SC_TRY(receive_frame(c, SC_THRIFT_MESSAGE_BYTES_MAX, ret));
        return c->sasl ? sc_sasl_unwrap(c->sasl, *ret, &c->scratch, ret) : NULL;
    }
    char *bytes = sc_arena_alloc(&c->scratch, READ_BYTES);
    SC_TRY_ALLOC(bytes);
    *ret = (struct sc_str){bytes, READ_BYTES};
    const int code = sc_receive_some(c->fd, bytes, &ret->n, c->wait.deadline, c->wait.cancel);
    return code ? network_failure(c, code) : NULL;
}

/* A server that never pauses is not waited for, so the deadline is checked here too. */
static struct sc_error *extend(struct sc_thrift_input *in) {
    struct sc_thrift_connection *c = SC_CONTAINER_OF(in, struct sc_thrift_connection, input);
    struct sc_str more;
    if (sc_cancelled(c->wait.cancel) || sc_now(sc_system_clock()) > c->wait.deadline)
        return network_failure(c, ETIMEDOUT);
    sc_arena_reset(&c->scratch);
    SC_TRY(receive_some(c, &more));
    if (more.n > SC_THRIFT_MESSAGE_BYTES_MAX - c->received.n)
        return violation(c, "it is larger than 1 GiB");
    sc_put_bytes(&c->received, more.p, more.n);
    in->bytes = (struct sc_str){(const char *)c->received.p, c->received.n};
    return c->received.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *exchange(struct sc_thrift_connection *c, struct sc_arena *a, const char *method,
                                 const struct sc_buf *request, struct sc_thrift_message *ret) {
    if (request->failed)
        return sc_error_no_memory();
    SC_TRY(send_message(c, (struct sc_str){(const char *)request->p, request->n}));
    c->input = (struct sc_thrift_input){.extend = extend, .peer = c->peer};
    SC_TRY(sc_thrift_scan_message(&c->input, ret));
    if (ret->kind != SC_THRIFT_REPLY && ret->kind != SC_THRIFT_EXCEPTION)
        return violation(c, "it is not a reply");
    if ((uint32_t)ret->sequence != c->sequence || !sc_str_eqc(ret->method, method) || c->input.at < c->received.n)
        return violation(c, "it answers another call");
    ret->method = sc_str_c(method);
    SC_TRY_ALLOC((ret->body.bytes = sc_arena_str(a, ret->body.bytes)).p);
    return NULL;
}

struct sc_error *sc_thrift_call(struct sc_thrift_connection *c, struct sc_arena *a, const char *method,
                                struct sc_str arguments, struct sc_thrift_wait wait, struct sc_thrift_message *ret) {
    struct sc_buf request = {0};
    c->wait = wait;
    sc_thrift_put_message_header(&request, SC_THRIFT_CALL, method, (int32_t)++c->sequence);
    sc_put_bytes(&request, arguments.p, arguments.n);
    sc_thrift_end_struct(&request);
    struct sc_error *e = exchange(c, a, method, &request, ret);
    sc_buf_free(&request);
    sc_buf_free(&c->received);
    sc_arena_free(&c->scratch);
    return e;
}

/* ---- SASL ---- */

static struct sc_error *receive_challenge(struct sc_thrift_connection *c, bool *ret_is_last, struct sc_str *ret) {
    uint8_t status = 0;
    SC_TRY(receive_all(c, &status, sizeof status));
    if (status < SASL_OK || status > SASL_COMPLETE)
        return violation(c, "it is not SASL; check whether the server has authentication");
    SC_TRY(receive_frame(c, SC_SASL_MESSAGE_BYTES_MAX, ret));
    *ret_is_last = status == SASL_COMPLETE;
    if (status != SASL_BAD && status != SASL_ERROR)
        return NULL;
    return SC_ERR(PEER_REFUSED, {"peer", c->peer},
                  {"reason", SC_F("%.*s", (int)SC_MIN(ret->n, (size_t)REASON_BYTES_MAX), ret->p)});
}

static struct sc_error *authenticate(struct sc_thrift_connection *c, const struct sc_sasl_options *options) {
    struct sc_str challenge = SC_STR(""), response;
    bool is_last = false;
    SC_TRY(sc_sasl_new(options, &c->sasl));
    SC_TRY(sc_sasl_step(c->sasl, challenge, &c->scratch, &response));
    SC_TRY(send_frame(c, SASL_START, sc_str_c(sc_sasl_mechanism_name(options->mechanism))));
    for (int step = 0; !is_last; step++) {
        const bool was_complete = sc_sasl_is_complete(c->sasl);
        SC_TRY(send_frame(c, was_complete ? SASL_COMPLETE : SASL_OK, response));
        SC_TRY(receive_challenge(c, &is_last, &challenge));
        if (!is_last && (was_complete || step == SASL_STEPS_MAX))
            return violation(c, "its authentication does not end");
        if (!was_complete)
            SC_TRY(sc_sasl_step(c->sasl, challenge, &c->scratch, &response));
    }
    if (!sc_sasl_is_complete(c->sasl))
        return violation(c, "the server has not proved who it is");
    if (sc_sasl_protection(c->sasl) == SC_SASL_AUTH) {
        sc_sasl_free(c->sasl);
        c->sasl = NULL;
    }
    return NULL;
}

/* ---- connecting ---- */

struct sc_error *sc_thrift_connect(const struct sc_thrift_server *server, struct sc_thrift_wait wait,
                                   struct sc_thrift_connection **ret) {
    struct sc_thrift_connection *c = *ret = malloc(sizeof *c);
    struct sc_addresses addresses;
    SC_TRY_ALLOC(c);
    *c = (struct sc_thrift_connection){.fd = -1, .is_framed = server->is_framed || server->sasl, .wait = wait};
    (void)snprintf(c->peer, sizeof c->peer, "%s", server->name);
    SC_TRY(sc_resolve(server->host, server->port, false, &addresses));
    const int code = sc_connect_any(&addresses, CONNECT_MS, wait.deadline, wait.cancel, &c->fd);
    if (code)
        return network_failure(c, code);
    return server->sasl ? authenticate(c, server->sasl) : NULL;
}

void sc_thrift_close(struct sc_thrift_connection *c) {
    if (!c)
        return;
    if (c->fd >= 0)
        close(c->fd);
    sc_sasl_free(c->sasl);
    sc_arena_free(&c->scratch);
    free(c);
}

bool sc_thrift_is_idle(const struct sc_thrift_connection *c) {
    return poll(&(struct pollfd){c->fd, POLLIN}, 1, 0) == 0;
}
