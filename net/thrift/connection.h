/* One connection to a Thrift server with the binary protocol. Calls block; one thread at a time.
 *
 * A failure of the network is UNREACHABLE, a malformed message PROTOCOL, and a server's refusal to authenticate us
 * PEER_REFUSED; net/sasl has its own errors. After any error the connection can only be closed. */
#ifndef SC_THRIFT_CONNECTION_H
#define SC_THRIFT_CONNECTION_H

#include "base/cancel.h"
#include "base/clock.h"
#include "net/sasl/sasl.h"
#include "value.h"

struct sc_thrift_server {
    const char *host;
    uint16_t port;
    const char *name;                   /* for messages */
    bool is_framed;                     /* always so with SASL */
    const struct sc_sasl_options *sasl; /* NULL: no authentication */
};

struct sc_thrift_wait {
    sc_ms deadline;
    const struct sc_cancel *cancel; /* may be NULL */
};

struct sc_thrift_connection;

/* Borrows nothing. Close *ret even after an error. */
struct sc_error *sc_thrift_connect(const struct sc_thrift_server *server, struct sc_thrift_wait wait,
                                   struct sc_thrift_connection **ret);
void sc_thrift_close(struct sc_thrift_connection *c); /* NULL is fine */
/* Has the server neither closed it nor sent anything since the last call? Does not wait. */
bool sc_thrift_is_idle(const struct sc_thrift_connection *c);

/* `arguments` are the fields of a struct, without its end. *ret, in `a`, is a reply or an exception. */
struct sc_error *sc_thrift_call(struct sc_thrift_connection *c, struct sc_arena *a, const char *method,
                                struct sc_str arguments, struct sc_thrift_wait wait, struct sc_thrift_message *ret);

#endif
