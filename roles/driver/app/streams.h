/* The metrics of an application's streaming queries, and of its Thrift server. Any thread. With `app` NULL nothing is
 * published. */
#ifndef SC_DRIVER_APP_STREAMS_H
#define SC_DRIVER_APP_STREAMS_H

#include "metrics/registry/registry.h"

struct sc_app;

struct sc_stream_metrics { /* the query's; it writes them without a lock */
    const char *name, *id;
    struct sc_counter input_rows;
    struct sc_histogram batch_ms;
    _Atomic uint64_t lag, watermark_ms, state_rows, state_bytes;
    struct sc_stream_metrics *next; /* under the application's lock */
};

/* `m` is borrowed between these two. */
void sc_app_publish_stream(struct sc_app *app, struct sc_stream_metrics *m);
void sc_app_withdraw_stream(struct sc_app *app, struct sc_stream_metrics *m);
void sc_app_collect_streams(void *app, struct sc_snapshot *s); /* for sc_registry_add */

struct sc_server_metrics {
    void (*collect)(struct sc_server_metrics *self, struct sc_snapshot *s); /* must take no lock */
};

void sc_app_publish_server(struct sc_app *app, struct sc_server_metrics *m); /* borrowed until a call with NULL */
void sc_app_collect_server(void *app, struct sc_snapshot *s);

#endif
