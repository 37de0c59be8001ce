/* Spark's submission API: /v1/submissions on a port of its own, for the drivers of drivers.h.
 *
 * It runs code, so it takes a token of its own (SC_HTTP_SUBMISSIONS), which those who read pages do not have. Only a
 * driver's state is open, like the metrics: Airflow asks for it without credentials. On the loop's thread. */
#ifndef SC_MASTER_REST_H
#define SC_MASTER_REST_H

#include "master.h"
#include "net/daemon/daemon.h"

struct sc_rest {
    /* Set by the owner. */
    struct sc_daemon *daemon;
    struct sc_master *master;
    void (*tick)(void *arg); /* gives the master the time and sends its messages; before and after each request */
    void *arg;

    struct sc_site site;
    struct sc_timer *retry; /* of postponed requests */
};

/* Listens on the addresses of `web`, with its certificate. May block. */
struct sc_error *sc_rest_listen(struct sc_rest *r, const struct sc_site *web, uint16_t port);
void sc_rest_close(struct sc_rest *r); /* before the loop is freed; a zeroed one is fine */

#endif
