/* Between links and state machines: a machine knows its peers by number and writes what it wants sent into an outbox;
 * sc_peers keeps the links under those numbers, decodes what arrives and sends what the outbox holds. The shipping roles
 * and the simulator both run on it. One thread. */
#ifndef SC_PROTO_PEERS_H
#define SC_PROTO_PEERS_H

#include "base/vec.h"
#include "roles/common/proto/messages.h"

/* ---- outbox: written by a state machine ---- */

struct sc_out {
    struct sc_out *next;
    uint64_t peer;
    uint32_t type; /* 0: close the link, after what was sent before */
    size_t n;
    unsigned char msg[];
};

struct sc_outbox {
    struct sc_arena mem;
    struct sc_out *first, *last;
    uint64_t lost[8]; /* peers for whom there was no memory: their links are closed, so that they register anew */
    uint32_t n_lost;  /* more than 8: all */
};

/* Queue a message, or the end of the link. A message that cannot be queued closes the link. Peer 0 is nobody. */
void sc_outbox_send(struct sc_outbox *o, uint64_t peer, uint32_t type, const ProtobufCMessage *m);
void sc_outbox_close(struct sc_outbox *o, uint64_t peer);
void sc_outbox_free(struct sc_outbox *o);

/* ---- peers: the links ---- */

struct sc_peer {
    uint64_t id; /* from 1, never used again */
    struct sc_link *link;
    struct sc_peers *in;
    struct sc_error *why; /* while the news of its end waits */
    struct sc_peer *next;
    bool restricted; /* for the owner to set: the peer's key allows only some messages */
};

struct sc_peers {
    /* m is borrowed for the call. A message that cannot be decoded closes its link instead. */
    void (*message)(void *arg, uint64_t peer, uint32_t type, const ProtobufCMessage *m);
    void (*closed)(void *arg, uint64_t peer, struct sc_error *why); /* exactly once a peer, last; owns why, which may be NULL */
    void *arg;
    struct sc_outbox *outbox;    /* flushed after each of the calls above */
    void (*settled)(void *arg);  /* after a flush, when there is nothing more to send for now; may be NULL */

    struct sc_peer **v; /* by id */
    size_t n, cap;
    uint64_t last_id;
    struct sc_peer *ended; /* whose closed() is still to be called */
    struct sc_arena message_arena;
    bool flushing;
    bool is_closed;
};

/* Takes a link that has just opened: returns its events, for the transport, and its number. NULL when memory is exhausted. */
const struct sc_link_events *sc_peers_add(struct sc_peers *p, struct sc_link *l, uint64_t *ret_id);
bool sc_peers_is_restricted(const struct sc_peers *p, uint64_t id); /* true for one that is gone */
/* Sends what the outbox holds; call it after feeding the machine anything else than links' events. */
void sc_peers_flush(struct sc_peers *p);
/* Closes every link, and any later one at the next flush; closed() still comes for each when the transport says so. */
void sc_peers_close_all(struct sc_peers *p);
/* When the transport is gone. */
void sc_peers_free(struct sc_peers *p);

#endif
