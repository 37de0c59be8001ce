/* A gRPC server over HTTP/2, in cleartext or under TLS with a certificate. It knows no service and no message format.
 *
 * Each call runs `handle` on a pooled thread with a large stack, and the functions on a call block that thread. Only
 * the handler's thread uses a call, except for its cancellation token and sc_grpc_end. */
#ifndef SC_GRPC_SERVER_H
#define SC_GRPC_SERVER_H

#include "base/cancel.h"
#include "net/secure/users.h"

enum sc_grpc_code {
    SC_GRPC_OK = 0,
    SC_GRPC_CANCELLED = 1,
    SC_GRPC_INVALID_ARGUMENT = 3,
    SC_GRPC_DEADLINE_EXCEEDED = 4,
    SC_GRPC_NOT_FOUND = 5,
    SC_GRPC_RESOURCE_EXHAUSTED = 8,
    SC_GRPC_UNIMPLEMENTED = 12,
    SC_GRPC_INTERNAL = 13,
    SC_GRPC_UNAVAILABLE = 14,
    SC_GRPC_UNAUTHENTICATED = 16,
};

struct sc_grpc_call;

enum sc_grpc_access {
    SC_GRPC_RESTRICTED,
    SC_GRPC_OPEN,    /* to anybody, with requests of at most 1 KiB. Its handler must not wait */
    SC_GRPC_UNKNOWN, /* gets UNIMPLEMENTED, also without the token: load balancers take that for health */
};

struct sc_grpc_options {
    const char *host;              /* NULL or "localhost": 127.0.0.1 and ::1 */
    uint16_t port;                 /* 0: any free one */
    const char *certificate, *key; /* PEM files; NULL: cleartext */
    bool allows_tls_1_2;
    /* A call is accepted, before its body is read, if it has this bearer token (NULL: there is none), or if
     * trust_own_user is set and its peer is a process of our uid on the loopback interface. */
    const char *token;
    bool trust_own_user;
    struct sc_users *users;                            /* whose tokens are accepted too; borrowed; may be NULL */
    enum sc_grpc_access (*access)(const char *method); /* NULL: all are restricted */
    size_t message_max_bytes;                          /* of a request; 0: 128 MiB */
    sc_ms stall_ms;            /* how long a read or write of a call waits for the peer; 0: five minutes */
    size_t buffered_max_bytes; /* of the request messages of all calls; 0: 1 GiB, or two messages if that is more */
    uint32_t connections_max;  /* 0: 1,024 */
    uint32_t handlers_max;     /* calls that run at once; 0: 512 */
    /* Starts when the first request message is complete or the request has ended.
     * The call ends when this returns: with the status of sc_grpc_set_status, or else OK. */
    void (*handle)(void *arg, struct sc_grpc_call *call);
    void *arg;
};

struct sc_grpc_server;
struct sc_error *sc_grpc_start(const struct sc_grpc_options *o, struct sc_grpc_server **ret);
uint16_t sc_grpc_port(const struct sc_grpc_server *s);
/* Cancels all calls, waits for their handlers and frees the server. NULL is fine. */
void sc_grpc_stop(struct sc_grpc_server *s);

const char *sc_grpc_method(const struct sc_grpc_call *c);         /* "/package.Service/Method" */
const struct sc_user *sc_grpc_user(const struct sc_grpc_call *c); /* zeroed unless its token is one of `users` */
/* Set when the peer resets the stream or is gone, when its grpc-timeout has passed, and when the server stops. */
const struct sc_cancel *sc_grpc_cancel(const struct sc_grpc_call *c);
/* The next request message, valid until the next read or the end of the call; ret->p is NULL after the last one. */
struct sc_error *sc_grpc_read(struct sc_grpc_call *c, struct sc_str *ret);
/* Sends the concatenation of `parts` as one message; they are not needed afterwards. Blocks while the call has more
 * than a bounded number of bytes unsent. Fails when the call is cancelled or the peer stalls. */
struct sc_error *sc_grpc_write(struct sc_grpc_call *c, const struct sc_str *parts, size_t n_parts);
/* The same, but a small message may wait for the next sc_grpc_write or the end of the call, to share its packet. */
struct sc_error *sc_grpc_write_more(struct sc_grpc_call *c, const struct sc_str *parts, size_t n_parts);
/* Ends the call with OK after what has been written, and cancels it for its handler. Any thread, while the handler
 * runs and is not in a write. */
void sc_grpc_end(struct sc_grpc_call *c);
/* `details` is a serialized google.rpc.Status, or empty. Both are copied. Stock clients refuse trailers beyond 8 KiB,
 * counted after percent-encoding and base64; beyond 64 KiB the message is cut and the details are dropped. A call that
 * was cancelled keeps the status of its cancellation. */
void sc_grpc_set_status(struct sc_grpc_call *c, enum sc_grpc_code code, const char *message, struct sc_str details);

#endif
