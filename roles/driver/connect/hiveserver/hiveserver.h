/* The Thrift server: HiveServer2's protocol, as Spark's server speaks it. Called by one thread. */
#ifndef SC_DRIVER_HIVESERVER_H
#define SC_DRIVER_HIVESERVER_H

#include "net/thrift/server/server.h"
#include "roles/driver/connect/connect.h"

#define SC_HIVESERVER_PREFIX "hive.server2."

struct sc_hiveserver_options {
    struct sc_thrift_options listen;    /* its callbacks are the server's to fill in */
    struct sc_connect_options sessions; /* without `listen` */
    int64_t running_max, pending_max;   /* operations */
    sc_ms poll_ms;                      /* for which a request for the state waits for the end */
    sc_ms session_idle_ms;              /* not positive: never closed */
    sc_ms operation_idle_ms;            /* 0: never closed; negative: also while it runs */
    bool closes_on_disconnect, has_logs;
};

/* Fills in all but `sessions` and the users. Texts are in `a` or in `conf`. `host` and `port` override the settings
 * unless they are NULL. An error for a setting that is not valid or asks for a protection that sparkc lacks. */
struct sc_error *sc_hiveserver_configure(struct sc_arena *a, const struct sc_conf *conf, const char *host,
                                         const uint16_t *port, struct sc_hiveserver_options *o);
/* Warns of the settings of HiveServer2 that have no effect. */
void sc_hiveserver_warn_ignored(const struct sc_warner *w, const struct sc_conf *conf);
/* The key without a prefix such as spark.hadoop., if it is one of HiveServer2's; else empty. */
struct sc_str sc_hiveserver_key(struct sc_str key);

struct sc_hiveserver;

/* Stop *ret even after an error. */
struct sc_error *sc_hiveserver_start(const struct sc_hiveserver_options *o, struct sc_hiveserver **ret);
uint16_t sc_hiveserver_port(const struct sc_hiveserver *h);
/* Cancels what runs, closes all sessions and frees the server. NULL is fine. */
void sc_hiveserver_stop(struct sc_hiveserver *h);

#endif
