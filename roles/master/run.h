/* The master as a role: the state machine of master.h with sockets, timers, the cluster's key and signals. */
#ifndef SC_MASTER_RUN_H
#define SC_MASTER_RUN_H

#include "base/error.h"
#include "base/web.h"

struct sc_master_run {
    const char *host;         /* to listen on; NULL: 127.0.0.1 */
    const char *public_host;  /* under which others reach it; NULL: host */
    uint16_t port;            /* 0: any free one */
    uint16_t web_port;        /* of the status page; the next free one when it is taken */
    struct sc_web_settings web;
    bool serves_rest;         /* Spark's submission API (rest.h), */
    uint16_t rest_port;       /* on this port; 0: any free one */
    uint16_t gossip_port;     /* of membership; the next free one when it is taken, 0: any free one */
    const char *key_file;     /* NULL: the default one */
    const char *recovery_dir; /* where masters elect their leader; NULL: NONE, this one leads */
    const char *zookeeper_url; /* recovery_dir is a znode of these servers; NULL: it is in the file system */
    uint32_t default_cores;   /* spark.deploy.defaultCores; 0: no bound */
    bool pack;                /* spark.deploy.spreadOut = false */
    bool can_kill;            /* spark.ui.killEnabled */
    uint32_t driver_lease_ms, max_drivers, retained_drivers; /* master.h */
    void (*ready)(void *arg, const char *url, const char *web); /* it listens at url; its page is http://… */
    void (*say)(void *arg, const char *text);   /* what an operator wants to read; may be NULL */
    void *arg;
};

/* Returns when it was told to stop (SIGTERM, SIGINT), within two seconds and with nothing left behind. */
struct sc_error *sc_master_run(const struct sc_master_run *o);

#endif
