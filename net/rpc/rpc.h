/* RPC: links (base/transport.h) between processes. gRPC's framing over HTTP/2 (nghttp2) over TLS 1.3 with a pre-shared key:
 * one long-lived stream a link, each message as `type` (varint) and body in one length-prefixed gRPC message.
 *
 * Handshake: both sides say hello first (role, name, instance, protocol version, a few words of their own), so `opened`
 * tells who is there before the first message. All on the loop's thread. A link that misses its keep-alive (ping every
 * third of `idle_ms`) is closed with DEADLINE.
 *
 * close() still sends what is queued, within a second; `closed` comes then. A message is at most SC_RPC_MESSAGE_MAX bytes and
 * its type at least 1. A link that still lives when its loop is freed is closed with CANCELLED. */
#ifndef SC_NET_RPC_H
#define SC_NET_RPC_H

#include "base/transport.h"
#include "metrics/registry/registry.h"
#include "net/loop/loop.h"
#include "net/secure/keys.h"

#define SC_RPC_VERSION 1u
#define SC_RPC_MESSAGE_MAX ((size_t)65 << 20)

struct sc_rpc_hello {
    char role[16];      /* "master", "worker", "driver", "executor", "client" */
    char name[256];
    char instance[33];  /* 128 random bits in hex, new at each process start */
    uint32_t version;   /* of the protocol; both sides must have the same. Ours: 0 is SC_RPC_VERSION */
    uint32_t gossip_port;
    char key_id[SC_KEY_ID_CHARS]; /* in `opened`: the key that the peer has proved to know (sc_key_id) */
};

struct sc_rpc_traffic { /* what went over links */
    struct sc_counter messages_in, messages_out, bytes_in, bytes_out;
};

struct sc_rpc_options {
    struct sc_loop *loop;
    const struct sc_keyring *keys;   /* which key opens and seals: the cluster's or an application's; a reference is taken */
    sc_key_find find;                /* listening: more keys that open, by id; may be NULL */
    void *find_arg;
    struct sc_rpc_hello hello;       /* ours */
    sc_ms connect_ms, idle_ms;       /* 0: 10 s and 30 s */
    size_t queue_bytes;              /* most bytes waiting to be sent; 0: 256 MiB */
    size_t links_max;                /* listening: most links at once; 0: 4096 */
    int listener;                    /* listening: a socket that does so already, taken over in any case; 0: none */
    struct sc_rpc_traffic *traffic;  /* counts there; several may share it; NULL: nobody counts */
};

/* The peer has said hello. Sets l->user; returns the events for this link, or NULL to refuse it. */
typedef const struct sc_link_events *(*sc_rpc_opened)(void *arg, struct sc_link *l, const struct sc_rpc_hello *peer);
/* From a server's `opened` that is about to return NULL: the reason of the peer's PEER_REFUSED, cut to 159 bytes. */
void sc_rpc_refuse(struct sc_link *l, const char *reason);

struct sc_rpc_server;
/* port 0: any free one; ret_port tells. With o->listener host and port are its own. ADDRESS_IN_USE names the address. */
struct sc_error *sc_rpc_listen(const struct sc_rpc_options *o, const char *host, uint16_t port, sc_rpc_opened opened, void *arg,
                               struct sc_rpc_server **ret, uint16_t *ret_port);
/* Closes its links too: `closed` is called for each before this returns. Not from a link's callback. NULL is fine. */
void sc_rpc_server_free(struct sc_rpc_server *s);
/* For connections from now on; those that are open stay. */
void sc_rpc_server_rekey(struct sc_rpc_server *s, const struct sc_keyring *keys);

/* Connections that came to nothing, by reason (refusals.def). */
enum sc_rpc_refusal {
#define SC_REFUSAL(id, label, text) SC_RPC_REFUSED_##id,
#include "net/rpc/refusals.def"
#undef SC_REFUSAL
    SC_RPC_REFUSALS
};
const char *sc_rpc_refusal_label(enum sc_rpc_refusal r);
uint64_t sc_rpc_server_refused(const struct sc_rpc_server *s, enum sc_rpc_refusal r);
/* Its refusals and traffic as samples. arg: a struct sc_rpc_server. */
void sc_rpc_collect(void *arg, struct sc_snapshot *s);

/* Connects in the background: `opened` when the peer has answered, else failed(arg, why), which owns `why`. Exactly one of
 * them is called, unless sc_rpc_connect itself returns an error. */
struct sc_error *sc_rpc_connect(const struct sc_rpc_options *o, const char *host, uint16_t port, sc_rpc_opened opened,
                                void (*failed)(void *arg, struct sc_error *why), void *arg);

#endif
