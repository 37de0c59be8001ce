/* A Spark Connect server: many sessions over one engine and one catalog. */
#ifndef SC_DRIVER_CONNECT_H
#define SC_DRIVER_CONNECT_H

#include "net/grpc/server.h"
#include "roles/driver/session/session.h"

struct sc_app;

struct sc_connect_options {
    struct sc_grpc_options listen; /* `handle`, `arg` and the limits are the server's to fill in */
    struct sc_session_env env;     /* of every session; all that it points to outlives the server */
    const char *scratch_dir;       /* an existing private directory, for artifacts */
    struct sc_app *app;            /* whose executors get artifacts and report accumulators; may be NULL */
    bool serves_one_program;       /* whose plan IDs are unique: a session may use the DataFrames of another */
};

struct sc_connect;
struct sc_error *sc_connect_start(const struct sc_connect_options *o, struct sc_connect **ret);
uint16_t sc_connect_port(const struct sc_connect *c);
/* Cancels what runs, closes all sessions and frees the server. NULL is fine. */
void sc_connect_stop(struct sc_connect *c);

#endif
