/* The scheduler endpoint of Mesos's masters. Requests block, and may be made by several threads at once. */
#ifndef SC_MESOS_CLIENT_H
#define SC_MESOS_CLIENT_H

#include "net/http/client/transport.h"
#include "net/loop/socket.h"
#include "settings.h"

struct sc_mesos_client {
    const struct sc_mesos_settings *settings;
    struct sc_libraries libraries;
    struct sc_transport transport;
};

/* Where the calls of one subscription go. */
struct sc_mesos_stream {
    char master[SC_PEER_CHARS]; /* HOST:PORT */
    char id[128];
};

/* Borrows the event. Returning false ends the subscription. */
struct sc_mesos_listener {
    bool (*event)(void *arg, const struct sc_mesos_stream *stream, json_t *event);
    void *arg;
};

enum sc_mesos_retry {
    SC_MESOS_NEVER,       /* the request was refused */
    SC_MESOS_UNREACHABLE, /* no master answered */
    SC_MESOS_LATER,       /* a connection broke, or no master leads yet */
};

void sc_mesos_client_init(struct sc_mesos_client *c, const struct sc_mesos_settings *settings);
void sc_mesos_client_destroy(struct sc_mesos_client *c);

/* Sends SUBSCRIBE to `master`, follows redirects, and reads events until the stream ends. Returns why it did; NULL if
 * the listener ended it. Silence does not end it: the caller watches the heartbeats, and cancels. */
struct sc_error *sc_mesos_subscribe(struct sc_mesos_client *c, const struct sc_master_address *master, const char *call,
                                    struct sc_mesos_listener listener, const struct sc_cancel *cancel,
                                    enum sc_mesos_retry *ret_retry);

/* Sends any other call, within a deadline. `type` is for errors. */
struct sc_error *sc_mesos_send(struct sc_mesos_client *c, const struct sc_mesos_stream *stream, const char *type,
                               const char *call, const struct sc_cancel *cancel, enum sc_mesos_retry *ret_retry);

#endif
