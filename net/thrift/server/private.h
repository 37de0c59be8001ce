/* What the transports share. */
#ifndef SC_THRIFT_SERVER_PRIVATE_H
#define SC_THRIFT_SERVER_PRIVATE_H

#include <sodium.h>
#include <sys/queue.h>

#include "net/http/site.h"
#include "net/loop/listeners.h"
#include "net/loop/thread_pool.h"
#include "net/sasl/sasl.h"
#include "net/secure/tls.h"
#include "server.h"

#define SC_THRIFT_REASON_CHARS 1024u

TAILQ_HEAD(sc_thrift_peers, sc_thrift_peer);

struct sc_thrift_listener {
    struct sc_thrift_options options;
    struct sc_listeners sockets;
    struct sc_tls_identity *identity; /* NULL: no TLS */
    struct sc_site site;              /* only for its PEM texts */
    unsigned char cookie_key[crypto_auth_KEYBYTES];
    struct sc_thread_pool *pool;
    pthread_t acceptor;
    bool has_acceptor;
    struct sc_cancel stop;
    struct sc_counter refused;

    pthread_mutex_t lock; /* of the rest */
    pthread_cond_t released;
    struct sc_thrift_peers anonymous, admitted; /* oldest first */
    uint32_t n_anonymous;
    atomic_uint n_admitted;
    size_t reserved_bytes;
    struct sc_thrift_peer *overdrawn; /* the one that may exceed the budget, so that somebody can always go on */
};

struct sc_thrift_peer {
    struct sc_thrift_client client;
    struct sc_thrift_listener *listener;
    int fd;
    struct sc_address address;
    sc_ms login_deadline;
    bool is_admitted;
    size_t reserved_bytes;
    /* Under the listener's lock: */
    struct sc_thrift_peers *list; /* NULL: it has been disconnected */
    TAILQ_ENTRY(sc_thrift_peer) link;
};

/* ---- server.c ---- */
struct sc_error *sc_thrift_admit(struct sc_thrift_peer *p); /* counts it among the authenticated ones */
sc_ms sc_thrift_deadline(const struct sc_thrift_peer *p, bool is_in_message); /* of a wait that begins now */
struct sc_error *sc_thrift_check_size(const struct sc_thrift_peer *p, uint64_t request_bytes);
void sc_thrift_release(struct sc_thrift_peer *p);                                        /* what it has reserved */
const char *sc_thrift_take_reason(struct sc_error *e, char buf[SC_THRIFT_REASON_CHARS]); /* frees e */

/* ---- login.c ---- */
/* Counts a failed login and warns of it, since many clients do not show the reason. Returns `e`, which may be NULL. */
struct sc_error *sc_thrift_report_refusal(struct sc_thrift_peer *p, struct sc_error *e);
struct sc_error *sc_thrift_refuse(struct sc_thrift_peer *p, const char *reason);
/* Free *ret even after an error. */
struct sc_error *sc_thrift_new_acceptor(const struct sc_thrift_options *o, bool is_spnego, struct sc_sasl **ret);
struct sc_error *sc_thrift_log_in_principal(struct sc_thrift_peer *p, struct sc_str principal, struct sc_str name);

/* ---- binary.c, http.c: these return when the connection is over ---- */
void sc_thrift_serve_binary(struct sc_thrift_peer *p);
void sc_thrift_serve_http(struct sc_thrift_peer *p);

#endif
