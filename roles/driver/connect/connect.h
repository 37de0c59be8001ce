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

/* ---- guests: the sessions of connectors, in a server with serves_one_program. One thread at a time for each. ----
 *
 * A statement keeps its session while it calls a connector, so the connector runs its own queries in a copy. */

struct sc_connect_session;
struct sc_dataframe;

/* It does not expire. Close it before the server stops, or when a session of that server is freed. */
struct sc_error *sc_connect_guest_open(struct sc_connect *c, struct sc_str user, struct sc_connect_session **ret);
void sc_connect_guest_close(struct sc_connect_session *guest); /* cancels what it runs; NULL is fine */
const char *sc_connect_guest_id(const struct sc_connect_session *guest);
/* Gives it the state that `host` has now, and its classes on executors. Its jobs get the fields `job_record` too.
 * While a request still uses the guest, it stays as it is. */
struct sc_error *sc_connect_guest_follow(struct sc_connect_session *guest, const struct sc_session *host,
                                         struct sc_str job_record);
/* The DataFrame of a cached_remote_relation: NULL removes it. `find` returns a reference, or NULL. */
struct sc_error *sc_connect_guest_keep(struct sc_connect_session *guest, struct sc_str id, struct sc_dataframe *df);
struct sc_dataframe *sc_connect_guest_find(struct sc_connect_session *guest, struct sc_str id);

#endif
