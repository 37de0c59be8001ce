/* Private to the folder: the streaming queries of a Connect session. The rest of the service uses service.h. */
#ifndef SC_CONNECT_STREAMING_H
#define SC_CONNECT_STREAMING_H

#include <sys/types.h>

#include "roles/driver/app/side_data.h"
#include "roles/driver/connect/service/service.h"
#include "roles/driver/streaming/query.h"

#define SC_RESPONSE(name) CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_##name
/* The tag with which our Python hook starts queries: no interruption stops them, and their accumulators count. */
#define SC_CLASSIC_TAG "sparkc:classic"

/* The batch that the function of foreachBatch is to process. Under the server's mutex. */
struct sc_batch_offer {
    struct sc_dataframe *df; /* the sink's; NULL: there is none now */
    int64_t id;
    bool is_done;
    struct sc_error *failure;
};

/* What a query borrows: the owner of its specification. Counted. */
struct sc_stream_context {
    struct sc_shared shared;
    struct sc_connect_session *session; /* which waits for the query's end before it is freed */
    struct sc_stream_spec spec;
    struct sc_python_session python;
    const char *id, *run_id;  /* the query's, once it exists */
    struct sc_str checkpoint; /* as the user has spelled it; empty: a temporary one */
    struct sc_map tags;       /* of the operation that has started it */
    bool has_started;
    struct sc_batch_offer offer;
    /* Where the function of foreachBatch gets its batches: `session`, or a copy of it. Others than the sink only
     * compare it. */
    struct sc_connect_session *batch_session;
    struct sc_update_collector collector; /* the query's thread's, once that runs; no `cancel`: it is not in use */
};

/* One run of a query. Counted. */
struct sc_session_query {
    struct sc_shared shared;
    struct sc_stream_context *context;
    struct sc_stream_query *query;
    const char *id, *run_id, *name; /* the query's */

    /* Under the server's mutex. */
    struct sc_session_query *next; /* an older one, of any session */
    bool has_ended;
};

/* ---- registry.c ---- */

/* The listener of every query; `context` is its sc_stream_context. */
void sc_streams_on_event(void *context, enum sc_stream_event event, struct sc_str json);
/* Could the session start one more query, with this name? Empty: it has none. */
struct sc_error *sc_streams_check_new(struct sc_connect_session *s, struct sc_str name);
/* Registers a query that has not been started, with a reference of its own; or else, if its ID is active, gives a
 * reference to that run. */
struct sc_error *sc_streams_add(struct sc_session_query *q, struct sc_session_query **ret_rival);
/* A reference to an active run whose checkpoint is spelled as that of `c`; NULL: there is none. */
struct sc_session_query *sc_streams_find_rival(const struct sc_stream_context *c);
void sc_streams_remove(struct sc_session_query *q); /* one that has failed to start */
/* A reference to a run of the request's session, or whose batch_session that is; STREAM_QUERY_NOT_FOUND. */
struct sc_error *sc_streams_find(struct sc_request *r, const char *id, const char *run_id,
                                 struct sc_session_query **ret);
/* Stops the query and waits for its end. The only error is the cancellation. */
struct sc_error *sc_streams_stop(struct sc_session_query *q, const struct sc_cancel *cancel);

/* ---- updates.c: accumulators ---- */

void sc_updates_begin(struct sc_stream_context *c, const struct sc_cancel *token);
/* Between jobs: moves the query's updates to its session. */
void sc_updates_hand_over(struct sc_stream_context *c, bool is_last);
/* Sends those that the session has, without the mutex. Returns `failure` unless that is NULL. */
struct sc_error *sc_updates_send(struct sc_request *r, struct sc_error *failure);

/* ---- listeners.c ---- */

/* With the server's mutex. */
void sc_listeners_post(struct sc_connect_session *s, enum sc_stream_event event, struct sc_str json);
/* With the server's mutex. Waits a few seconds at most until the client's listeners have handled the ends of queries.
 * PySpark deadlocks if the last listener is removed while an event is on its way, as it would be just after stop(). */
void sc_listeners_await_ends(struct sc_request *r);

/* ---- foreach.c, foreach_batch.c: sinks for sc_stream_spec ---- */

struct sc_error *sc_java_foreach_sink(struct sc_request *r, struct sc_stream_context *c,
                                      const Connect__ScalarScalaUDF *m, struct sc_stream_sink **ret);
struct sc_error *sc_foreach_sink(struct sc_stream_context *c, const Connect__PythonUDF *m, struct sc_stream_sink **ret);
struct sc_error *sc_foreach_batch_sink(struct sc_stream_context *c, const Connect__PythonUDF *m,
                                       struct sc_stream_sink **ret);

/* Between the creation and the start of a query that has such a sink, with the session's lock, which it may
 * release: has a stock client's function loaded, and gives it its session. */
struct sc_error *sc_foreach_batch_launch(struct sc_request *r, const struct sc_session_query *q);

/* ---- batch_process.c: the process that runs a stock client's function of foreachBatch ---- */

struct sc_batch_function {
    struct sc_str python_version, pickle;
};

struct sc_batch_process {
    pid_t pid;   /* 0: there is none */
    int channel; /* its standard output, until it may ask for batches; else -1 */
};

struct sc_error *sc_batch_process_check(const struct sc_connect *c); /* could one connect to this server? */
/* Waits until it has loaded the function. sc_batch_process_end must follow, also after an error. */
struct sc_error *sc_batch_process_start(struct sc_request *r, const struct sc_stream_context *c,
                                        const struct sc_batch_function *f, struct sc_batch_process *p);
void sc_batch_process_resume(struct sc_batch_process *p);           /* it may ask now; may be repeated */
struct sc_error *sc_batch_process_poll(struct sc_batch_process *p); /* an error if it has ended */
void sc_batch_process_end(struct sc_batch_process *p);

#endif
