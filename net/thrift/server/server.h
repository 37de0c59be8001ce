/* A server of Thrift's binary protocol, over TCP or HTTP. The callbacks run on the thread of their connection and may
 * block, and only they use the functions on a client.
 *
 * With `users` or a keytab, every client needs a token or a ticket. Otherwise only processes of our uid on this machine
 * are let in, under the name that they state. */
#ifndef SC_THRIFT_SERVER_H
#define SC_THRIFT_SERVER_H

#include "metrics/registry/registry.h"
#include "net/loop/socket.h"
#include "net/secure/users.h"
#include "net/thrift/value.h"

struct sc_thrift_client {
    /* False for the first call of a connection without SASL, which must lead to sc_thrift_log_in. If it is false after
     * a call, the connection ends. */
    bool is_authenticated;
    struct sc_user user;
    char address[SC_HOST_CHARS];
};

struct sc_thrift_options { /* all is borrowed until the server stops */
    const char *host;      /* as in sc_listeners_open */
    uint16_t port;
    const char *http_path;          /* without outer slashes, and so empty for any; NULL: the binary transport */
    const char *certificate, *key;  /* PEM files; NULL: no TLS */
    struct sc_users *users;         /* may be NULL */
    const char *principal, *keytab; /* NULL: no Kerberos */
    const char *spnego_principal, *spnego_keytab; /* a second pair for HTTP; may be NULL */
    unsigned protections;                         /* of GSSAPI (net/sasl) */
    int64_t message_max_bytes, connections_max;
    sc_ms login_ms;                 /* from a connection's start */
    sc_ms stall_ms;                 /* without a byte, within a message */
    sc_ms idle_ms;                  /* between calls */
    sc_ms cookie_ms;                /* for which a cookie stands for a ticket; 0: there are none */
    const struct sc_warner *warner; /* of refused logins; may be NULL */
    void (*answer)(void *arg, struct sc_thrift_client *client, const struct sc_thrift_message *call,
                   struct sc_buf *reply);
    void (*disconnected)(void *arg, const struct sc_thrift_client *client); /* of the binary transport */
    void *arg;
};

struct sc_thrift_listener;

/* Stop *ret even after an error. */
struct sc_error *sc_thrift_listen(const struct sc_thrift_options *o, struct sc_thrift_listener **ret);
uint16_t sc_thrift_port(const struct sc_thrift_listener *l);
void sc_thrift_collect(const struct sc_thrift_listener *l, struct sc_snapshot *s); /* any thread; takes no lock */
/* Ends all connections, waits for their callbacks and frees it. NULL is fine. */
void sc_thrift_stop(struct sc_thrift_listener *l);

/* LOGIN_REFUSED, or THRIFT_LIMIT. */
struct sc_error *sc_thrift_log_in(struct sc_thrift_client *client, struct sc_str name, struct sc_str password);
bool sc_thrift_has_left(struct sc_thrift_client *client); /* does not wait */
/* Declares that the current call has come to take this much memory, until its reply is sent. Waits while other large
 * messages take too much; THRIFT_LIMIT if that lasts. */
struct sc_error *sc_thrift_reserve(struct sc_thrift_client *client, size_t bytes);

#endif
