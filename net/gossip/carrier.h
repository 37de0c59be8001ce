/* The parent's side of `sparkc wire` (wire.h): starts it, passes frames, and starts it anew when it has died, after 50 ms at first and
 * 5 s at most. On a loop's thread, which must be the process's first (the child ends with the thread that started it). */
#ifndef SC_GOSSIP_CARRIER_H
#define SC_GOSSIP_CARRIER_H

#include "metrics/registry/registry.h"
#include "net/gossip/wire.h"
#include "net/loop/loop.h"

struct sc_carrier;

struct sc_carrier_options {
    struct sc_loop *loop;
    const char *program; /* that `wire` is a command of */
    const char *host;    /* numeric, to listen on */
    uint16_t port;       /* the next free one when it is taken; 0: any free one */
    void (*frame)(void *arg, unsigned char *frame, size_t n); /* one has come; may be changed in place */
    void (*ended)(void *arg, const char *why);                /* the child has died, and will be started again; told once, not for each try */
    void (*unfiltered)(void *arg, const char *why);           /* the child runs without its seccomp filter */
    void *arg;
};

struct sc_carrier_figures {
    uint64_t sent, overflowed, expired, undelivered; /* frames; undelivered: there was no child, or it was busy */
    uint64_t restarts;
};

/* Blocks until it listens, for at most 10 s. Texts are copied. */
struct sc_error *sc_carrier_new(const struct sc_carrier_options *o, struct sc_carrier **ret, uint16_t *ret_port);
/* What was sent last still goes out. Blocks for at most half a second. Before the loop is freed; NULL is fine. */
void sc_carrier_free(struct sc_carrier *c);

/* At most SC_WIRE_FRAME_MAX bytes. May be lost. */
void sc_carrier_send(struct sc_carrier *c, const struct sc_gossip_address *to, const void *frame, size_t n);
struct sc_carrier_figures sc_carrier_figures(const struct sc_carrier *c);

#endif
