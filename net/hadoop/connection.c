#include "connection.h"

#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <unistd.h>

#include "net/loop/blocking.h"
#include "sasl.h"

#define CONNECT_MS 10000
#define SASL_STEPS_MAX 8
#define MESSAGE_BYTES_MAX 1000u /* of an exception's message, as shown */

enum { RPC_VERSION = 9, KIND_PROTOBUF = 2, CALL_CONTEXT = -3, CALL_SASL = -33 };

struct sc_hadoop_connection {
    const struct sc_hadoop_service *service;
    char peer[SC_PEER_CHARS + 64];
    int fd;
    unsigned char client_id[16];
    int32_t next_call;
    struct sc_hadoop_wait wait; /* of the current operation */
    struct sc_sasl *sasl;       /* NULL: simple authentication */
    bool wraps;                 /* frames travel inside SASL messages, in any number of parts */
    struct sc_buf unwrapped;    /* of which the first `n_consumed` bytes have been read */
    size_t n_consumed;
};

/* ---- exceptions ---- */

struct sc_error *sc_hadoop_exception(const char *action, const char *class_name, const char *message) {
    const char *name = class_name + strlen(class_name);
    while (name > class_name && name[-1] != '.' && name[-1] != '$')
        name--;
    if (strstr(message, "SIMPLE authentication is not enabled"))
        return SC_ERR(MANAGER_DENIED, {"manager", "YARN"}, {"action", action},
                      {"reason", "it accepts clients only with Kerberos; set hadoop.security.authentication to "
                                 "kerberos in core-site.xml of HADOOP_CONF_DIR"});
    /* The rest is a stack trace. The message of a bad token quotes it. */
    size_t n = strcmp(name, "InvalidToken") ? SC_MIN(strcspn(message, "\n"), (size_t)MESSAGE_BYTES_MAX) : 0;
    while (n && (message[n - 1] == '.' || message[n - 1] == ' '))
        n--;
    char reason[MESSAGE_BYTES_MAX + 128];
    (void)snprintf(reason, sizeof reason, "%.*s%s%.100s%s", (int)n, message, n ? " (" : "", name, n ? ")" : "");
    bool is_denied = strstr(class_name, "AccessControlException") || strstr(class_name, "AuthorizationException") ||
                     strstr(reason, "AccessControlException");
    const struct sc_param params[] = {{"manager", "YARN"}, {"action", action}, {"reason", reason}, {"exception", name}};
    return sc_error_new(is_denied ? SC_E_MANAGER_DENIED : SC_E_MANAGER, params, SC_COUNTOF(params));
}

bool sc_hadoop_threw(const struct sc_error *e, const char *name) {
    const char *thrown = e ? sc_error_param(e, SC_STR("exception")) : NULL;
    return thrown && !strcmp(thrown, name);
}

/* ---- frames ---- */

static struct sc_error *network_failure(const struct sc_hadoop_connection *c, int code) {
    SC_TRY(sc_cancel_check(c->wait.cancel));
    return SC_ERR(UNREACHABLE, {"peer", c->peer}, {"reason", strerror(code)});
}

static struct sc_error *violation(const struct sc_hadoop_connection *c, const char *reason) {
    return SC_ERR(PROTOCOL, {"peer", c->peer}, {"reason", reason});
}

static struct sc_error *transfer(struct sc_hadoop_connection *c, short direction, unsigned char *bytes, size_t n) {
    const int code = direction == POLLOUT ? sc_send_all(c->fd, bytes, n, c->wait.deadline, c->wait.cancel)
                                          : sc_receive_all(c->fd, bytes, n, c->wait.deadline, c->wait.cancel);
    return code ? network_failure(c, code) : NULL;
}

/* `second` may be NULL. */
static void put_request(struct sc_hadoop_connection *c, struct sc_buf *frame, int32_t call_id,
                        const ProtobufCMessage *first, const ProtobufCMessage *second) {
    Hadoop__RequestHeader header = HADOOP__REQUEST_HEADER__INIT;
    header.kind = KIND_PROTOBUF;
    header.call_id = call_id;
    header.client_id = (ProtobufCBinaryData){sizeof c->client_id, c->client_id};
    sc_hadoop_put_frame(frame, (const ProtobufCMessage *const[]){&header.base, first, second}, second ? 3 : 2);
}

/* Replaces the frame with frames that carry it. */
static struct sc_error *wrap_frame(struct sc_hadoop_connection *c, struct sc_buf *frame) {
    struct sc_buf plain = *frame;
    struct sc_arena a = {0};
    struct sc_error *e = NULL;
    *frame = (struct sc_buf){0};
    for (size_t at = 0, n = 0; at < plain.n && !e; at += n) {
        Hadoop__Sasl message = HADOOP__SASL__INIT;
        struct sc_str wrapped = SC_STR("");
        n = SC_MIN(plain.n - at, sc_sasl_wrap_bytes_max(c->sasl));
        e = sc_sasl_wrap(c->sasl, (struct sc_str){(const char *)plain.p + at, n}, &a, &wrapped);
        message.state = HADOOP__SASL__STATE__WRAP;
        message.has_token = true;
        message.token = sc_protobuf_bytes(wrapped);
        put_request(c, frame, CALL_SASL, &message.base, NULL);
    }
    sc_arena_free(&a);
    sc_buf_free(&plain);
    return e;
}

static struct sc_error *send_request(struct sc_hadoop_connection *c, int32_t call_id, const ProtobufCMessage *first,
                                     const ProtobufCMessage *second) {
    struct sc_buf frame = {0};
    put_request(c, &frame, call_id, first, second);
    struct sc_error *e = c->wraps && !frame.failed ? wrap_frame(c, &frame) : NULL;
    if (!e)
        e = frame.failed ? sc_error_no_memory() : transfer(c, POLLOUT, frame.p, frame.n);
    sc_buf_free(&frame);
    return e;
}

typedef struct sc_error *byte_source(struct sc_hadoop_connection *c, const char *action, unsigned char *to, size_t n);

static struct sc_error *read_socket(struct sc_hadoop_connection *c, const char *action, unsigned char *to, size_t n) {
    (void)action;
    return transfer(c, POLLIN, to, n);
}

static struct sc_error *receive_response(struct sc_hadoop_connection *c, byte_source *source, int32_t call_id,
                                         const struct sc_hadoop_call *call) {
    unsigned char length[4] = {0};
    Hadoop__ResponseHeader *header;
    struct sc_str body;
    SC_TRY(source(c, call->action, length, sizeof length));
    size_t n = (size_t)length[0] << 24 | (size_t)length[1] << 16 | (size_t)length[2] << 8 | length[3];
    if (n > SC_HADOOP_FRAME_BYTES_MAX)
        return violation(c, "it is not Hadoop's RPC; check the port");
    unsigned char *frame = sc_arena_alloc(call->arena, n);
    SC_TRY_ALLOC(frame);
    SC_TRY(source(c, call->action, frame, n));
    SC_TRY(sc_hadoop_parse_response(call->arena, (struct sc_str){(const char *)frame, n}, c->peer, &header, &body));
    if (header->status != HADOOP__RESPONSE_HEADER__STATUS__SUCCESS)
        return sc_hadoop_exception(call->action, header->exception, header->message);
    if (header->call_id != (uint32_t)call_id)
        return violation(c, "it answers another call");
    return sc_hadoop_unpack(call->arena, call->response_type, body, c->peer, call->ret_response);
}

static struct sc_error *receive_sasl(struct sc_hadoop_connection *c, const char *action, struct sc_arena *a,
                                     Hadoop__Sasl **ret) {
    const struct sc_hadoop_call call = {
        .action = action, .response_type = &hadoop__sasl__descriptor, .ret_response = ret, .arena = a};
    return receive_response(c, read_socket, CALL_SASL, &call);
}

static struct sc_error *unwrap_next(struct sc_hadoop_connection *c, const char *action, struct sc_arena *a) {
    Hadoop__Sasl *message = NULL;
    struct sc_str plain = SC_STR("");
    SC_TRY(receive_sasl(c, action, a, &message));
    if (!message || message->state != HADOOP__SASL__STATE__WRAP)
        return violation(c, "it has sent a message without protection");
    SC_TRY(sc_sasl_unwrap(c->sasl, sc_protobuf_str(message->token), a, &plain));
    if (!plain.n)
        return violation(c, "it has sent an empty protected message");
    c->unwrapped.n = c->n_consumed = 0;
    sc_put_bytes(&c->unwrapped, plain.p, plain.n);
    return c->unwrapped.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *read_unwrapped(struct sc_hadoop_connection *c, const char *action, unsigned char *to,
                                       size_t n) {
    while (n) {
        struct sc_arena a = {0};
        struct sc_error *e = c->n_consumed == c->unwrapped.n ? unwrap_next(c, action, &a) : NULL;
        sc_arena_free(&a);
        SC_TRY(e);
        size_t part = SC_MIN(n, c->unwrapped.n - c->n_consumed);
        memcpy(to, c->unwrapped.p + c->n_consumed, part);
        c->n_consumed += part;
        to += part;
        n -= part;
    }
    return NULL;
}

/* ---- the handshake ---- */

static const char *handshake_action(const struct sc_hadoop_connection *c) {
    return c->service->token ? "accept a token" : "accept this client";
}

static struct sc_error *exchange_sasl(struct sc_hadoop_connection *c, struct sc_arena *a, const Hadoop__Sasl *message,
                                      Hadoop__Sasl **ret) {
    SC_TRY(send_request(c, CALL_SASL, &message->base, NULL));
    return receive_sasl(c, handshake_action(c), a, ret);
}

static struct sc_error *authenticate(struct sc_hadoop_connection *c, const char *host, struct sc_arena *a) {
    Hadoop__Sasl message = HADOOP__SASL__INIT;
    Hadoop__Sasl *answer = NULL;
    Hadoop__SaslMethod *method = NULL;
    struct sc_str response = {0};
    message.state = HADOOP__SASL__STATE__NEGOTIATE;
    SC_TRY(exchange_sasl(c, a, &message, &answer));
    SC_TRY(sc_hadoop_sasl_new(c->service, host, c->peer, answer, &method, &c->sasl));
    struct sc_str challenge = sc_protobuf_str(method->challenge);
    method->has_challenge = false;
    message.methods = &method;
    message.has_token = true;
    for (int step = 0; step < SASL_STEPS_MAX && (!step || answer->state == HADOOP__SASL__STATE__CHALLENGE); step++) {
        SC_TRY(sc_sasl_step(c->sasl, challenge, a, &response));
        message.state = step ? HADOOP__SASL__STATE__RESPONSE : HADOOP__SASL__STATE__INITIATE;
        message.n_methods = !step;
        message.token = sc_protobuf_bytes(response);
        SC_TRY(exchange_sasl(c, a, &message, &answer));
        challenge = sc_protobuf_str(answer->token);
    }
    if (answer->state == HADOOP__SASL__STATE__SUCCESS && !sc_sasl_is_complete(c->sasl))
        SC_TRY(sc_sasl_step(c->sasl, challenge, a, &response));
    if (answer->state != HADOOP__SASL__STATE__SUCCESS || !sc_sasl_is_complete(c->sasl))
        return violation(c, "it does not complete the authentication");
    c->wraps = sc_sasl_protection(c->sasl) != SC_SASL_AUTH;
    return NULL;
}

/* Callers that wait for an application give up at once on MANAGER_DENIED, as they should here. */
static struct sc_error *as_denial(const struct sc_hadoop_connection *c, struct sc_error *e) {
    char reason[MESSAGE_BYTES_MAX];
    if (!e || e->cls != SC_E_IO)
        return e;
    (void)snprintf(reason, sizeof reason, "authentication to %s has failed: %s", c->peer,
                   sc_error_param(e, SC_STR("reason")));
    sc_error_free(e);
    return SC_ERR(MANAGER_DENIED, {"manager", "YARN"}, {"action", handshake_action(c)}, {"reason", reason});
}

static struct sc_error *shake_hands(struct sc_hadoop_connection *c, const char *host) {
    const struct sc_hadoop_service *service = c->service;
    const bool uses_sasl = service->token || service->principal;
    unsigned char preamble[] = {'h', 'r', 'p', 'c', RPC_VERSION, 0, uses_sasl ? (unsigned char)CALL_SASL : 0};
    Hadoop__ConnectionContext context = HADOOP__CONNECTION_CONTEXT__INIT;
    Hadoop__User user = HADOOP__USER__INIT;
    struct sc_arena a = {0};
    SC_TRY(transfer(c, POLLOUT, preamble, sizeof preamble));
    struct sc_error *e = uses_sasl ? as_denial(c, authenticate(c, host, &a)) : NULL;
    sc_arena_free(&a);
    user.name = sc_hadoop_chars(service->user);
    context.user = uses_sasl ? NULL : &user;
    context.protocol = sc_hadoop_chars(service->protocol);
    return e ? e : send_request(c, CALL_CONTEXT, &context.base, NULL);
}

static struct sc_error *open_socket(struct sc_hadoop_connection *c, const Hadoop__Address *address) {
    struct sc_addresses all;
    SC_TRY(sc_resolve(address->host, (uint16_t)address->port, false, &all));
    const int code = sc_connect_any(&all, CONNECT_MS, c->wait.deadline, c->wait.cancel, &c->fd);
    return code ? network_failure(c, code) : NULL;
}

/* ---- the interface ---- */

struct sc_error *sc_hadoop_connect(const struct sc_hadoop_service *service, const Hadoop__Address *address,
                                   struct sc_hadoop_wait wait, struct sc_hadoop_connection **ret) {
    char name[SC_PEER_CHARS];
    struct sc_hadoop_connection *c = *ret = malloc(sizeof *c);
    SC_TRY_ALLOC(c);
    *c = (struct sc_hadoop_connection){.service = service, .fd = -1, .wait = wait};
    (void)snprintf(c->peer, sizeof c->peer, "%s at %s", service->name,
                   sc_peer_name(name, address->host, (uint16_t)address->port));
    randombytes_buf(c->client_id, sizeof c->client_id);
    SC_TRY(open_socket(c, address));
    return shake_hands(c, address->host);
}

struct sc_error *sc_hadoop_exchange(struct sc_hadoop_connection *c, const struct sc_hadoop_call *call,
                                    struct sc_hadoop_wait wait) {
    Hadoop__Method method = HADOOP__METHOD__INIT;
    int32_t call_id = c->next_call;
    c->next_call = call_id == INT32_MAX ? 0 : call_id + 1;
    c->wait = wait;
    method.name = sc_hadoop_chars(call->method);
    method.protocol = sc_hadoop_chars(c->service->protocol);
    method.protocol_version = 1;
    SC_TRY(send_request(c, call_id, &method.base, call->request));
    return receive_response(c, c->wraps ? read_unwrapped : read_socket, call_id, call);
}

void sc_hadoop_close(struct sc_hadoop_connection *c) {
    if (!c)
        return;
    if (c->fd >= 0)
        close(c->fd);
    sc_sasl_free(c->sasl);
    sc_buf_free(&c->unwrapped);
    free(c);
}
