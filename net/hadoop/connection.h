/* One connection to a server of Hadoop's RPC. Calls block; one thread at a time.
 *
 * A failure of the network is UNREACHABLE. An exception of the server is MANAGER or MANAGER_DENIED; see
 * sc_hadoop_threw. A failure to authenticate is MANAGER_DENIED. After any error the connection can only be closed. */
#ifndef SC_HADOOP_CONNECTION_H
#define SC_HADOOP_CONNECTION_H

#include "base/cancel.h"
#include "net/sasl/sasl.h"
#include "wire.h"

struct sc_hadoop_service {
    const char *name;           /* for messages: "the ResourceManager" */
    const char *protocol;       /* the name of its Java interface */
    const Hadoop__Token *token; /* NULL: Kerberos, or without a principal, simple authentication as `user` */
    const char *user;
    const char *principal; /* the server's, which may have _HOST */
    unsigned protections;  /* of enum sc_sasl_protection, with a token or Kerberos; 0: SC_SASL_AUTH */
};

struct sc_hadoop_call {
    const char *method;
    const char *action; /* for messages: "submit the application" */
    const ProtobufCMessage *request;
    const ProtobufCMessageDescriptor *response_type;
    void *ret_response;     /* the address of a pointer to its structure */
    struct sc_arena *arena; /* of the response */
};

struct sc_hadoop_wait {
    sc_ms deadline;
    const struct sc_cancel *cancel; /* may be NULL */
};

struct sc_hadoop_connection;

/* Borrows `service`. Close *ret even after an error. */
struct sc_error *sc_hadoop_connect(const struct sc_hadoop_service *service, const Hadoop__Address *address,
                                   struct sc_hadoop_wait wait, struct sc_hadoop_connection **ret);
struct sc_error *sc_hadoop_exchange(struct sc_hadoop_connection *c, const struct sc_hadoop_call *call,
                                    struct sc_hadoop_wait wait);
void sc_hadoop_close(struct sc_hadoop_connection *c); /* NULL is fine */

/* The error for an exception of this class, with its package. */
struct sc_error *sc_hadoop_exception(const char *action, const char *class_name, const char *message);
/* Is `e` (may be NULL) an exception whose class has this simple name? */
bool sc_hadoop_threw(const struct sc_error *e, const char *name);

#endif
