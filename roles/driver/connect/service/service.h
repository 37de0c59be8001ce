/* Private to the Spark Connect service: the server, its sessions, and a request while it is being answered.
 *
 * There are two locks. The server's mutex guards the registry of sessions, their operations and what else is marked
 * below, and is held only briefly. A session's lock (sc_request_lock) guards its sc_session and plan cache, and is held
 * while a request plans or runs a command. */
#ifndef SC_CONNECT_SERVICE_H
#define SC_CONNECT_SERVICE_H

#include <pthread.h>

#include "base/rand.h"
#include "base/uuid.h"
#include "metrics/events/events.h"
#include "net/loop/socket.h"
#include "roles/common/proto/connect/base.pb-c.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/connect/connect.h"
#include "roles/driver/planner/planner.h"
#include "roles/driver/planner/unpack.h"

#define SC_SESSION_BUCKETS 1024u
#define SC_CLOSED_SESSIONS_MAX 1024u
#define SC_ENDED_OPERATIONS_MAX 64u
#define SC_ERROR_DETAILS_MAX 20u

struct sc_job_progress;

struct sc_closed_session {
    struct sc_uuid id;
    uint64_t user_hash;
};

struct sc_session_models {
    struct sc_arena mem;
    struct sc_map by_id; /* to struct sc_model, counted */
    uint32_t n_removed;  /* since `mem` was new */
};

struct sc_connect {
    struct sc_connect_options options;
    struct sc_plan_cache *common_plans;     /* NULL unless it serves one program */
    struct sc_session_models common_models; /* with serves_one_program, of all sessions; under the mutex */
    struct sc_grpc_server *grpc;
    struct sc_cancel shutdown;
    pthread_t reaper;
    bool has_reaper;

    pthread_mutex_t mutex; /* of all below */
    pthread_cond_t stopping, model_released;
    struct sc_rand random;
    struct sc_connect_session *buckets[SC_SESSION_BUCKETS];
    uint32_t n_sessions;
    uint64_t n_closed;
    struct sc_closed_session closed[SC_CLOSED_SESSIONS_MAX]; /* a ring */
    struct sc_session_query *queries;                        /* streaming ones, newest first */
};

struct sc_ended_operation {
    struct sc_uuid id;
    uint8_t state; /* Connect__GetStatusResponse__OperationStatus__OperationState */
    bool abandoned;
};

struct sc_error_details {
    struct sc_uuid id;
    struct sc_buf response; /* a serialized FetchErrorDetailsResponse */
};

struct sc_session_streams {
    pthread_cond_t changed;
    uint32_t n_active;
    bool has_terminated;         /* a query has, since resetTerminated */
    struct sc_error *failure;    /* of the latest of those that failed */
    struct sc_buf updates;       /* of accumulators, which the client has yet to get */
    struct sc_listener_bus *bus; /* NULL: the client has no listeners */
    /* The query whose function of foreachBatch has this session as its own; NULL: there is none, or it has ended. */
    struct sc_stream_context *batches_of;
};

struct sc_connect_session {
    struct sc_connect *server;
    struct sc_uuid id, server_side_id;
    char *user;
    struct sc_user owner;        /* zeroed unless the user is verified; nobody else can enter the session */
    char address[SC_HOST_CHARS]; /* of a client of the Thrift server; else empty */
    struct sc_runner runner;     /* releases the session's lock around the engine's runner */

    /* Under the session's lock. */
    struct sc_session *sql;
    struct sc_plan_cache *plans;
    uint64_t changes;        /* commands and settings so far */
    uint64_t rights_version; /* under which `plans` were remembered */
    struct sc_python_session python;
    struct sc_arena python_mem;
    struct sc_buf python_record; /* the start of artifact_record, and then the fields of a micro-batch */
    size_t n_artifact_bytes;     /* of python_record */
    struct sc_buf host_record;   /* of a guest: the last fields of python_record */
    SC_VEC(const struct sc_python_function *) functions;
    struct sc_session_models models;
    struct sc_session_pipeline *pipelines;

    /* Under the server's mutex. */
    struct sc_connect_session *next; /* in its bucket */
    uint32_t refs;                   /* the registry and requests */
    bool closed;
    sc_ms used_ms;
    uint64_t users_version;    /* in which the owner's token was last found */
    struct sc_request *holder; /* of the session's lock; NULL: it is free */
    pthread_cond_t unlocked;
    struct sc_operation *operations;
    uint32_t n_operations;
    uint64_t n_ended, n_errors;
    struct sc_ended_operation ended[SC_ENDED_OPERATIONS_MAX]; /* a ring */
    struct sc_error_details errors[SC_ERROR_DETAILS_MAX];     /* a ring */
    struct sc_arena artifact_mem;
    struct sc_map artifacts;        /* by name */
    struct sc_map artifact_targets; /* the same, by their path in a Python worker's directory */
    struct sc_buf artifact_record;  /* the fields that tell Python workers of these; it only grows */
    uint64_t artifact_bytes;        /* stored or being received */
    bool has_directory;
    struct sc_arena call_site_mem;
    struct sc_map call_sites; /* to struct sc_call_site; none is removed */
    struct sc_session_streams streams;
};

/* The messages of one call, as in net/grpc/server.h. */
struct sc_call_stream {
    struct sc_error *(*read)(void *self, struct sc_str *ret);
    struct sc_error *(*write)(void *self, const struct sc_str *parts, size_t n_parts);
    void (*set_status)(void *self, enum sc_grpc_code code, const char *message, struct sc_str details);
    const struct sc_cancel *cancel;
    void *self;
    void (*end)(void *self);    /* as sc_grpc_end; may be NULL */
    const struct sc_user *user; /* NULL: nobody is verified */
};

#define SC_CONNECT_SERVICE "spark.connect.SparkConnectService"
void sc_connect_check_health(struct sc_connect *c, const struct sc_call_stream *stream);

/* Where an error arose: the same condition is another exception in each. */
enum sc_phase { SC_PHASE_ANALYSIS, SC_PHASE_PARSING, SC_PHASE_EXECUTION };

/* It belongs to the call's thread. */
struct sc_request {
    struct sc_connect *server;
    const struct sc_call_stream *stream;
    const struct sc_cancel *cancel; /* the call's, or the operation's */
    struct sc_arena mem;            /* the request's message and its responses */
    const char *session_id, *user;
    const char *client_type;            /* may be NULL */
    struct sc_connect_session *session; /* counted; NULL: there is none */
    struct sc_operation *operation;     /* that this request executes; NULL: none */
    void (*report_progress)(void *request,
                            const struct sc_job_progress *progress); /* without an operation; may be NULL */
    enum sc_phase phase;
    struct sc_df_planner planner;
    struct sc_job_owner owner;
    const char *call_site; /* "collect at app.py:12"; NULL: the client has not said */
    uintptr_t stack_base;  /* where planning began */
    bool locked;
    uint64_t changes_seen;
    SC_VEC(struct sc_str) mappings; /* of cached artifacts */
};

/* ---- server.c ---- */

/* A server that does not listen, for sc_connect_serve alone. Free it with sc_connect_stop. */
struct sc_error *sc_connect_new(const struct sc_connect_options *o, struct sc_connect **ret);
/* Answers one call of the method "/spark.connect.SparkConnectService/NAME". */
void sc_connect_serve(struct sc_connect *c, const char *method, const struct sc_call_stream *stream);
/* Fills in the session's IDs and sends the response. */
struct sc_error *sc_request_reply(struct sc_request *r, ProtobufCMessage *response);
struct sc_error *sc_request_invalid(const char *reason);
sc_ms sc_connect_now(const struct sc_connect *c);
int64_t sc_connect_setting(const struct sc_connect *c, enum sc_conf_key key);
/* These two require the mutex. The wait is short, because cancellation tokens wake nobody. */
void sc_connect_wait(struct sc_connect *c, pthread_cond_t *cond);
struct sc_uuid sc_connect_new_uuid(struct sc_connect *c);

/* ---- wire.c ---- */

/* The plan itself, or what it holds compressed, in r->mem. */
struct sc_error *sc_wire_plan(struct sc_request *r, const Connect__Plan *plan, const Connect__Plan **ret);
/* The tag and length of a length-delimited field; and the whole field. */
void sc_wire_put_header(struct sc_buf *out, uint32_t field, size_t n);
void sc_wire_put_field(struct sc_buf *out, uint32_t field, struct sc_str value);
/* A copy in `a` that is valid UTF-8, as clients require of strings; NULL: out of memory. */
char *sc_wire_text(struct sc_arena *a, struct sc_str s);
/* The same, cut after `most` bytes. */
char *sc_wire_shortened(struct sc_arena *a, struct sc_str s, size_t most);
/* An initialized message in `a`; NULL: out of memory. */
void *sc_wire_new(struct sc_arena *a, const ProtobufCMessageDescriptor *type);
/* The name of the member of a oneof; NULL: it is unset. */
const char *sc_wire_case_name(const ProtobufCMessage *m, unsigned which);

static inline struct sc_str sc_wire_bytes(const struct sc_buf *b) {
    return (struct sc_str){(const char *)b->p, b->n};
}
/* protobuf-c's messages have no const, but packing only reads them. */
static inline char *sc_wire_borrow(const char *s) {
    return (char *)(uintptr_t)s;
}

/* ---- sessions.c ---- */

enum sc_session_need { SC_SESSION_CREATE, SC_SESSION_EXISTING, SC_SESSION_OPTIONAL };
/* Sets r->session by r->session_id and r->user. `observed` is the server-side ID that the client knows, or NULL. */
struct sc_error *sc_request_open_session(struct sc_request *r, enum sc_session_need need, const char *observed);
void sc_request_leave_session(struct sc_request *r);
/* Takes the session's lock, waiting until r->cancel is set. Both do nothing if there is nothing to do. */
struct sc_error *sc_request_lock(struct sc_request *r);
void sc_request_unlock(struct sc_request *r);
/* Takes the lock and prepares r->planner, which lasts until the request ends. */
struct sc_error *sc_request_plan(struct sc_request *r);
/* With the lock, after a command or a change of settings. */
void sc_request_changed_session(struct sc_request *r);
/* As sc_session_check. A denial is recorded like a statement that has failed, for which it takes the session's lock. */
struct sc_error *sc_request_check(struct sc_request *r, enum sc_privilege privilege, const char *purpose);
/* Ends abandoned operations and the sessions that are idle or whose token is revoked, or all sessions. */
void sc_connect_expire(struct sc_connect *c, bool all);
/* A registered copy of r->session, which does not expire. `id` NULL: a new one. It releases the session's lock. */
struct sc_error *sc_request_fork_session(struct sc_request *r, const char *id, struct sc_connect_session **ret);
/* With the lock: a copy of r->session->sql for another thread, with the engine's own runner. It borrows `a` and
 * *python. The caller frees *ret, also after an error. */
struct sc_error *sc_request_copy_session(struct sc_request *r, struct sc_arena *a, struct sc_python_session *python,
                                         struct sc_session **ret);
/* As sc_request_fork_session, a session without any state. */
struct sc_error *sc_connect_add_session(struct sc_connect *c, const char *user, bool is_verified, const char *address,
                                        struct sc_connect_session **ret);
enum sc_fork_end {
    SC_FORK_CLOSED,
    SC_FORK_UNUSED,     /* likewise, and another may have its ID */
    SC_FORK_STAYS_OPEN, /* until its client releases it, or it expires */
};
void sc_connect_end_fork(struct sc_connect_session *s, enum sc_fork_end end); /* without the mutex; NULL is fine */
struct sc_error *sc_rpc_release_session(struct sc_request *r, const Connect__ReleaseSessionRequest *m);
struct sc_error *sc_rpc_clone_session(struct sc_request *r, const Connect__CloneSessionRequest *m);

/* ---- labels.c ---- */

void sc_connect_emit_session(const struct sc_connect_session *s, enum sc_event_type type);
/* Sets the properties of r->owner. */
struct sc_error *sc_request_take_tags(struct sc_request *r, const Connect__ExecutePlanRequest *m);
/* The jobs of the request are one SQL execution from now on, except those of SQL commands. */
void sc_request_begin_execution(struct sc_request *r, const Connect__Plan *plan);

/* ---- operations.c ---- */

/* Sets r->operation and r->cancel. After success, sc_operation_end must follow. */
struct sc_error *sc_operation_begin(struct sc_request *r, const Connect__ExecutePlanRequest *m);
/* Exempts the operation from an interruption of all: it runs no job, and a streaming query depends on it. */
void sc_operation_set_background(struct sc_request *r);
/* Its tags, as the keys of a map that does not change and lasts as long as the operation. */
const struct sc_map *sc_operation_tags(const struct sc_request *r);
/* Queues a response for the client, and blocks while too many are unsent. Never with the session's lock. With `batch`,
 * which has no data, the response becomes that Arrow batch with the bytes of `data`; those are taken over. */
struct sc_error *sc_operation_send(struct sc_request *r, Connect__ExecutePlanResponse *response,
                                   const Connect__ExecutePlanResponse__ArrowBatch *batch, struct sc_buf *data);
/* Waits until the client has released all responses so far, for at most `timeout_ms`; not if it releases none. */
void sc_operation_await_release(struct sc_request *r, sc_ms timeout_ms);
/* After the change is made, and while no job of it runs: an interruption no longer keeps it from saying so. */
void sc_operation_note_change(struct sc_request *r);
/* Sends the last response, which may have metrics but no result of its own. */
struct sc_error *sc_operation_complete(struct sc_request *r, Connect__ExecutePlanResponse *response);
/* Takes over the operation's error, or NULL, and returns the error of this call. */
struct sc_error *sc_operation_end(struct sc_request *r, struct sc_error *e);
/* These two require the mutex. */
void sc_operations_expire(struct sc_connect_session *s, sc_ms now);
void sc_operations_release_all(struct sc_connect_session *s);
struct sc_error *sc_rpc_reattach(struct sc_request *r, const Connect__ReattachExecuteRequest *m);
struct sc_error *sc_rpc_release_execute(struct sc_request *r, const Connect__ReleaseExecuteRequest *m);
struct sc_error *sc_rpc_interrupt(struct sc_request *r, const Connect__InterruptRequest *m);
struct sc_error *sc_rpc_get_status(struct sc_request *r, const Connect__GetStatusRequest *m);

/* ---- execute.c, results.c, observations.c ---- */

struct sc_error *sc_rpc_execute(struct sc_request *r, const Connect__ExecutePlanRequest *m);
/* Runs a DataFrame and sends its schema and rows. Called with the session's lock, which it releases. */
struct sc_error *sc_results_send(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                 const Connect__Relation *root, const struct sc_dataframe *df);
/* The same for the few rows that a change reports. It runs no job, which could fail after the commit. */
struct sc_error *sc_results_send_report(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                        const struct sc_plan_rows *rows);
/* A command's rows as a LocalRelation in r->mem; with the session's lock. */
struct sc_error *sc_results_relation(struct sc_request *r, struct sc_result *rows, Connect__Relation **ret);
/* The `report` of a sc_job_watch; `request` is a sc_request. */
void sc_results_progress(void *request, const struct sc_job_progress *progress);
/* Computes the observations of df into the response. */
struct sc_error *sc_observations_add(struct sc_request *r, const struct sc_dataframe *df,
                                     Connect__ExecutePlanResponse *to);

/* ---- accumulators.c ---- */

/* Sends and frees the updates of an action, without the session's lock. Returns `failure`, the action's, unless NULL.
 */
struct sc_error *sc_accumulators_send(struct sc_request *r, struct sc_buf *updates, struct sc_error *failure);

/* ---- analyze.c, config.c ---- */

struct sc_error *sc_rpc_analyze(struct sc_request *r, const Connect__AnalyzePlanRequest *m);
struct sc_error *sc_rpc_config(struct sc_request *r, const Connect__ConfigRequest *m);

/* ---- describe.c: texts in `a`, or in r->mem ---- */

/* As printSchema; levels 0: all. */
struct sc_error *sc_describe_tree(struct sc_arena *a, const struct sc_schema *s, int32_t levels, char **ret);
struct sc_error *sc_describe_ddl(struct sc_arena *a, const struct sc_type *row, char **ret);
struct sc_error *sc_describe_plan(struct sc_request *r, const struct sc_dataframe *df, enum sc_ast_explain mode,
                                  char **ret);
struct sc_error *sc_describe_files(struct sc_request *r, const struct sc_dataframe *df, char ***ret, size_t *ret_n);

/* ---- contexts.c: where in the client's program or SQL an error arose ---- */

struct sc_call_site {
    uint32_t number;
    char *fragment, *location; /* "__truediv__", "job.py:12" */
};
/* The planner's place_of; `request` is a sc_request. */
struct sc_error_place sc_call_site_place(void *request, const Connect__PythonOrigin *origin);
/* Gives an error of running `root`, which was planned as df, the SQL text that its place refers to, if that is certain.
 */
void sc_context_add_sql(struct sc_request *r, const Connect__Relation *root, const struct sc_dataframe *df,
                        struct sc_error *e);
/* In r->mem; *ret NULL: it has none. */
struct sc_error *sc_context_of(struct sc_request *r, const struct sc_error *e,
                               Connect__FetchErrorDetailsResponse__QueryContext **ret);

/* ---- errors.c ---- */

/* Makes e, which stays the caller's, the status of the call. */
void sc_request_fail(struct sc_request *r, const struct sc_error *e);
/* "[CLASS] message SQLSTATE: …" in `a`, with `context` unless that is NULL. NULL: out of memory. */
char *sc_connect_error_text(struct sc_arena *a, const struct sc_error *e, const char *context);
const char *sc_connect_exception_class(const struct sc_error *e, enum sc_phase phase); /* of Java */
/* e and its causes, in r->mem. */
struct sc_error *sc_request_describe_error(struct sc_request *r, const struct sc_error *e,
                                           Connect__FetchErrorDetailsResponse__Error ***ret, size_t *ret_n);
struct sc_error *sc_rpc_fetch_error_details(struct sc_request *r, const Connect__FetchErrorDetailsRequest *m);

/* ---- python.c: these need the session's lock, or a session that nobody else has ---- */

struct sc_error *sc_python_state_init(struct sc_connect_session *s);
/* Makes the artifacts that have been stored so far known to the jobs that are planned next. */
struct sc_error *sc_python_state_refresh(struct sc_connect_session *s);
struct sc_error *sc_python_state_clone(const struct sc_connect_session *from, struct sc_connect_session *to);
/* A copy in `a` that does not follow later changes, and whose functions cannot be unregistered. */
struct sc_error *sc_python_state_copy(const struct sc_connect_session *s, struct sc_arena *a,
                                      struct sc_python_session *ret);
void sc_python_state_free(struct sc_connect_session *s);
struct sc_error *sc_python_register_table(struct sc_request *r, const Connect__CommonInlineUserDefinedTableFunction *m);
struct sc_error *sc_python_register(struct sc_request *r, const Connect__CommonInlineUserDefinedFunction *m);

/* ---- streaming/: these are called without the session's lock ---- */

#define SC_NEXT_BATCH "sparkc/next-batch"     /* the type of an extension command */
#define SC_AT_INITIALIZATION "initialization" /* a parameter of FOREACH_BATCH: the function could not be loaded */

struct sc_error *sc_streams_start(struct sc_request *r, const Connect__WriteStreamOperationStart *m);
struct sc_error *sc_streams_query_command(struct sc_request *r, const Connect__StreamingQueryCommand *m);
struct sc_error *sc_streams_manager_command(struct sc_request *r, const Connect__StreamingQueryManagerCommand *m);
struct sc_error *sc_streams_listen(struct sc_request *r, const Connect__StreamingQueryListenerBusCommand *m);
struct sc_error *sc_streams_next_batch(struct sc_request *r, const Connect__Any *m);
/* Stops the queries that were started with the tag, or with NULL all, and adds their run IDs to the response, which
 * has room for every active one. Requires the mutex. */
struct sc_error *sc_streams_interrupt(struct sc_request *r, const char *tag, Connect__InterruptResponse *to);
/* These two require the mutex, and do nothing or return NULL unless `s` is a foreachBatch function's session. */
void sc_streams_put_batch(const struct sc_connect_session *s, struct sc_buf *python_record);
const struct sc_connect_session *sc_streams_starter(const struct sc_connect_session *s);
/* Stops the session's queries without waiting. Requires the mutex. */
void sc_streams_cancel(struct sc_connect_session *s);
/* Stops them, waits for their ends and frees them. */
void sc_streams_free(struct sc_connect_session *s);

/* ---- pipelines/ ---- */

struct sc_error *sc_pipelines_command(struct sc_request *r,
                                      ProtobufCBinaryData packed); /* without the session's lock */
/* With the lock, for spark.sql. While a pipeline is being defined, commands are refused, and a flow's query is
 * deferred: its tables may not exist before the run. */
struct sc_error *sc_pipelines_screen_sql(struct sc_request *r, const Connect__UserContext *user, struct sc_str text,
                                         bool *ret_is_deferred);
/* For anything else that runs or analyzes a plan. A flow's function would see the tables of the previous run. */
struct sc_error *sc_pipelines_screen_action(struct sc_request *r, const Connect__UserContext *user);
void sc_pipelines_free(struct sc_connect_session *s);

/* ---- ml/: these need the session's lock, or a session that nobody else has ---- */

struct sc_error *sc_request_ml_command(struct sc_request *r, ProtobufCBinaryData bytes); /* releases the lock */
/* extensions.c: the planner's plan_other; `request` is a sc_request. */
struct sc_error *sc_request_plan_other(void *request, const Connect__Relation *m, const struct sc_ast_rel **ret);
struct sc_error *sc_models_copy(const struct sc_session_models *from, struct sc_session_models *to);
void sc_models_clear(struct sc_session_models *models);

/* ---- artifacts.c ---- */

/* Acts on "unpersist:NAME" or "destroy:NAME" of a broadcast variable, and ignores other texts. */
struct sc_error *sc_artifacts_release(struct sc_request *r, struct sc_str id);
struct sc_error *sc_rpc_add_artifacts(struct sc_request *r, const Connect__AddArtifactsRequest *m);
struct sc_error *sc_rpc_artifact_status(struct sc_request *r, const Connect__ArtifactStatusesRequest *m);
/* The planner's cached_artifact; `request` is a sc_request. */
struct sc_str sc_artifacts_cached(void *request, struct sc_str hash);
/* Where the artifact of that name is or would be, in `a`; NULL: out of memory. */
char *sc_artifacts_path(struct sc_arena *a, const struct sc_connect_session *s, const char *name);
void sc_artifacts_unmap(struct sc_request *r);
/* Gives a new session, which nobody else has yet, the artifacts of r->session. */
struct sc_error *sc_artifacts_clone(struct sc_request *r, struct sc_connect_session *to);
void sc_artifacts_free(struct sc_connect_session *s);

#endif
