/* The server, its sessions and their operations.
 *
 * One mutex guards what is marked below. It is held only briefly, and never while Connect or the engine is called. So
 * what loses its last reference becomes garbage, which sc_hs_unlock frees. */
#ifndef SC_HIVESERVER_PRIVATE_H
#define SC_HIVESERVER_PRIVATE_H

#include <sys/queue.h>

#include "hiveserver.h"
#include "net/loop/thread_pool.h"
#include "roles/common/serde/print.h"
#include "roles/driver/app/streams.h"
#include "roles/driver/connect/service/service.h"

#define SC_HS_BUCKETS 4096u
#define SC_HS_TICK_MS 100 /* of time limits, and of waits that look whether their client is gone */

enum sc_hs_version { SC_HS_COLUMNAR_VERSION = 5, SC_HS_LAST_VERSION = 10 }; /* V6 and V11 */
enum sc_hs_state {
    SC_HS_RUNNING = 1,
    SC_HS_FINISHED,
    SC_HS_CANCELED,
    SC_HS_ERROR = 5,
    SC_HS_PENDING = 7,
    SC_HS_TIMED_OUT,
    SC_HS_STATES
};
enum sc_hs_orientation { SC_HS_NEXT, SC_HS_PRIOR, SC_HS_FIRST = 4 };
/* Up to SC_HS_FUNCTIONS these are TOperationType, which has that value for the last two as well. */
enum sc_hs_kind {
    SC_HS_STATEMENT,
    SC_HS_TYPE_INFO,
    SC_HS_CATALOGS,
    SC_HS_SCHEMAS,
    SC_HS_TABLES,
    SC_HS_TABLE_TYPES,
    SC_HS_COLUMNS,
    SC_HS_FUNCTIONS,
    SC_HS_PRIMARY_KEYS,
    SC_HS_CROSS_REFERENCE
};

struct sc_hs_handle {
    LIST_ENTRY(sc_hs_handle) link; /* in its bucket */
    char id[SC_UUID_BYTES], secret[SC_UUID_BYTES];
    struct sc_hs_session *session;
    struct sc_hs_operation *operation; /* NULL: it is the session's */
    uint32_t refs;                     /* the registry has one until it is closed */
    bool is_closed;
    sc_ms used_ms;
};

TAILQ_HEAD(sc_hs_operations, sc_hs_operation);

struct sc_hiveserver {
    struct sc_hiveserver_options options;
    struct sc_connect *connect;
    struct sc_thrift_listener *listener;
    struct sc_thread_pool *pool;
    struct sc_warner warner; /* copies a warning to the log of the operation that its thread runs */
    pthread_t reaper;
    bool has_reaper;

    struct sc_server_metrics metrics; /* these are read without the mutex */
    atomic_uint n_sessions, n_operations[SC_HS_STATES];
    atomic_size_t result_bytes;
    struct sc_counter ended[SC_HS_STATES], rows, evicted;
    struct sc_histogram duration_ms;

    pthread_mutex_t single_lock; /* of the next two */
    struct sc_arena single_mem;
    struct sc_map single_sessions; /* from a user to the sc_connect_session of singleSession */

    pthread_mutex_t mutex; /* of the rest */
    pthread_cond_t stopping;
    LIST_HEAD(, sc_hs_handle) buckets[SC_HS_BUCKETS], garbage;
    LIST_HEAD(, sc_hs_session) sessions;
    struct sc_hs_operations pending, running;
};

struct sc_hs_session {
    struct sc_user user;
    const struct sc_thrift_client *connection; /* that opened it; only compared */
    struct sc_connect_session *core;
    bool shares_core;
    int32_t version;

    /* Under the mutex. Calls and operations have references. */
    struct sc_hs_handle handle;
    LIST_ENTRY(sc_hs_session) link;
    struct sc_hs_operations operations;
    uint32_t n_operations;
    size_t result_bytes;
    uint64_t users_version; /* in which its token was last found */
};

/* Rows are counted from the result's first. */
struct sc_hs_rows {
    struct sc_result *result;
    const struct sc_zone *zone;
    enum sc_print_as style;
    const struct sc_batch *batch; /* NULL: none has been read yet, or all have */
    uint64_t batch_start;
    uint64_t page_start, page_end; /* of the last fetch */
    bool is_at_end, has_failed;
};

struct sc_hs_operation {
    struct sc_hiveserver *server;
    enum sc_hs_kind kind;
    struct sc_uuid id;
    struct sc_cancel cancel;
    sc_ms requested_ms;

    /* Of its thread until it has ended. Then they are constant, but `rows` belongs to the call that has set
     * is_fetching. */
    struct sc_request request; /* whose arena holds what the operation needs */
    struct sc_thrift_value arguments;
    struct sc_hs_rows rows;
    const char *sqlstate, *error;
    int logged_percent;

    /* Under the mutex. Calls have references, and so has the queue or its thread. */
    struct sc_hs_handle handle;
    TAILQ_ENTRY(sc_hs_operation) in_session, in_queue;
    pthread_cond_t changed;
    enum sc_hs_state state;
    pthread_t thread;
    bool has_thread, is_fetching, has_unread_rows; /* or an outcome that its client has yet to learn */
    sc_ms deadline;                                /* 0: none */
    size_t result_bytes;
    struct sc_buf log; /* lines, each with a NUL */
    size_t log_read;
};

/* It belongs to the thread of its connection. */
struct sc_hs_call {
    struct sc_hiveserver *server;
    struct sc_thrift_client *client;
    enum sc_hs_kind kind;
    struct sc_thrift_value arguments;
    struct sc_hs_session *session;     /* counted, unless NULL */
    struct sc_hs_operation *operation; /* likewise */
    struct sc_buf *reply;              /* takes the fields after the status */
    bool has_failed_statement;         /* the status is the operation's error */
};

static inline bool sc_hs_has_ended(const struct sc_hs_operation *op) {
    return op->state != SC_HS_PENDING && op->state != SC_HS_RUNNING;
}

/* ---- calls.c ---- */
void sc_hs_answer(void *server, struct sc_thrift_client *client, const struct sc_thrift_message *m,
                  struct sc_buf *reply);

/* ---- sessions.c ---- */
struct sc_error *sc_hs_open_session(struct sc_hs_call *c); /* sets c->session, and may so also if it fails */
void sc_hs_close_single_sessions(struct sc_hiveserver *h);

/* ---- registry.c: all but the first require the mutex ---- */
void sc_hs_lock(struct sc_hiveserver *h);
void sc_hs_unlock(struct sc_hiveserver *h);
/* These two give the call a reference. */
struct sc_error *sc_hs_add_session(struct sc_hs_call *c, struct sc_hs_session *s);
struct sc_error *sc_hs_add_operation(struct sc_hs_call *c, struct sc_hs_operation *op);
/* Finds the handle that is the call's first argument. */
struct sc_error *sc_hs_enter(struct sc_hs_call *c, bool wants_operation);
void sc_hs_release(struct sc_hiveserver *h, struct sc_hs_handle *handle);
/* These two cancel what runs, and do nothing the second time. */
void sc_hs_close_session(struct sc_hiveserver *h, struct sc_hs_session *s);
void sc_hs_close_operation(struct sc_hs_operation *op);
/* Records the memory of an operation that has ended, and closes others if all take too much. */
void sc_hs_account(struct sc_hs_operation *op, size_t result_bytes);
void sc_hs_expire(struct sc_hiveserver *h, uint64_t users_version);

/* ---- operations.c ---- */
struct sc_error *sc_hs_submit(struct sc_hs_call *c,
                              int64_t timeout_s); /* sets c->operation, and may so also if it fails */
void sc_hs_free_operation(struct sc_hs_operation *op);
void sc_hs_warn(void *server, const char *text);
/* The rest require the mutex. */
SC_PRINTF(2, 3) void sc_hs_log(struct sc_hs_operation *op, const char *format, ...);
void sc_hs_cancel(struct sc_hs_operation *op, enum sc_cancel_why why);
void sc_hs_cancel_overdue(struct sc_hiveserver *h);
/* Until c->operation has ended, the time is up or the client is gone. */
void sc_hs_await(struct sc_hs_call *c, sc_ms most_ms);

/* ---- rows.c: each writes a field of the reply ---- */
void sc_hs_put_schema(struct sc_hs_call *c, int16_t id);
/* After an error the position is as before. */
struct sc_error *sc_hs_put_rows(struct sc_hs_call *c, int16_t id, enum sc_hs_orientation orientation,
                                uint64_t rows_max);
struct sc_error *sc_hs_put_lines(struct sc_hs_call *c, int16_t id, struct sc_str lines); /* as in a log */

/* ---- metadata.c ---- */
struct sc_error *sc_hs_run_metadata(struct sc_hs_operation *op); /* with the session's lock; sets the result */

#endif
