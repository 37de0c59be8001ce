/* What the files of the gRPC server share.
 *
 * One loop thread accepts and reads all connections. A connection's lock guards its HTTP/2 session, its socket and its
 * calls, and whoever holds it may send: a handler writes its response to the socket itself, and the loop takes over
 * only when the socket is full. So a round trip costs one hand-off between threads.
 *
 * A call is freed when its stream is closed and its handler has returned; a connection when the loop, its handlers and
 * the functions posted for it have dropped their references. */
#ifndef SC_GRPC_CONNECTION_H
#define SC_GRPC_CONNECTION_H

#include <sys/queue.h>
#include <sys/uio.h>

#include <nghttp2/nghttp2.h>

#include "base/buf.h"
#include "net/loop/listeners.h"
#include "net/loop/thread_pool.h"
#include "net/grpc/server.h"
#include "net/loop/loop.h"
#include "net/loop/socket.h"
#include "net/secure/tls.h"

enum {
    SC_GRPC_PREFIX_BYTES = 5,   /* of a message: a compression flag and a big-endian length */
    SC_GRPC_METHOD_CHARS = 256, /* with the terminator */
    SC_GRPC_RECEIVE_BYTES = 256 << 10,
    SC_GRPC_IOV_MAX = 64,
};

struct sc_grpc_listener {
    struct sc_grpc_server *server;
    int fd;
    struct sc_watch *watch;
};

struct sc_grpc_server {
    struct sc_grpc_options options; /* with the defaults filled in; of its strings only the token stays valid */
    char *token;
    struct sc_tls_identity *identity; /* NULL: cleartext */
    struct sc_thread_pool *pool;
    struct sc_loop *loop;
    pthread_t thread;
    bool thread_runs;
    struct sc_listeners sockets;
    atomic_size_t buffered_bytes; /* of the request messages of all calls */

    /* The loop's own. */
    struct sc_grpc_listener listeners[SC_LISTENERS_MAX];
    struct sc_timer *accept_pause;
    LIST_HEAD(, sc_grpc_connection) connections;
    uint32_t n_connections;
    unsigned char received[SC_GRPC_RECEIVE_BYTES];
};

struct sc_grpc_connection {
    struct sc_grpc_server *server;
    atomic_uint references;
    char peer_name[SC_PEER_CHARS];

    /* The loop's own. */
    LIST_ENTRY(sc_grpc_connection) link;
    struct sc_address peer;
    struct sc_watch *watch;
    struct sc_timer *timer;
    sc_ms opened_at, timer_at;
    sc_ms close_at;     /* once the session is over: until then the peer may read why */
    bool over_limit;    /* it exists only to refuse calls */
    bool authenticated; /* a call was accepted */
    bool peer_checked, peer_is_own_user;
    uint32_t continuations;
    uint32_t resets;
    sc_ms resets_since;

    pthread_mutex_t lock; /* guards the rest */
    int fd;
    struct sc_tls *tls;
    bool handshaking;
    nghttp2_session *session; /* NULL: it is over */
    bool terminating;         /* a GOAWAY with an error is on its way */
    LIST_HEAD(, sc_grpc_call) calls;
    uint32_t n_calls;
    struct sc_buf out; /* frames, before encryption */
    size_t out_sent;
    bool data_sent;   /* nghttp2 paused after a DATA frame, and may have more */
    bool blocked;     /* the loop continues when the socket is writable */
    bool failed;      /* nothing can be sent any more */
    sc_ms blocked_at; /* the last progress */
};

struct sc_grpc_message {
    STAILQ_ENTRY(sc_grpc_message) link;
    size_t n;
    _Alignas(16) char bytes[];
};

struct sc_grpc_request {
    size_t header_bytes;
    bool is_post, is_grpc, has_token, bad_timeout;
    struct sc_user user;
    unsigned char prefix[SC_GRPC_PREFIX_BYTES];
    size_t prefix_n;
    struct sc_grpc_message *partial; /* being received */
    size_t partial_n;
    STAILQ_HEAD(, sc_grpc_message) queue;
    size_t queued_bytes;
    size_t withheld_bytes;           /* received, but not yet returned to the stream's window */
    struct sc_grpc_message *current; /* the handler reads it */
    bool ended;
};

/* What is unsent is `copied` from `copied_sent` on, followed by the borrowed parts. */
struct sc_grpc_response {
    bool begun;     /* the headers are submitted */
    bool finished;  /* the status is final */
    bool truncated; /* the stream is being reset: no status may follow what was sent */
    struct sc_buf copied;
    size_t copied_sent;
    const struct sc_str *parts; /* borrowed from a handler that waits in sc_grpc_write */
    size_t part_sent, borrowed_bytes;
    const char *http_status; /* NULL: 200 */
    enum sc_grpc_code code;
    struct sc_buf message, details; /* encoded */
};

struct sc_grpc_call {
    LIST_ENTRY(sc_grpc_call) link;
    struct sc_grpc_connection *connection;
    int32_t stream;
    char method[SC_GRPC_METHOD_CHARS];
    struct sc_cancel cancel;
    pthread_cond_t changed;
    sc_ms deadline;
    sc_ms progress_at;
    bool accepted, started, running, closed;
    bool is_open; /* SC_GRPC_OPEN */
    struct sc_grpc_request request;
    struct sc_grpc_response response;
};

static inline sc_ms sc_grpc_now(void) {
    return sc_now(sc_system_clock());
}

/* ---- connection.c ---- */

/* On the loop's thread, without the lock. The first takes fd, and closes it if memory is short. */
void sc_grpc_connection_open(struct sc_grpc_server *s, int fd, const struct sc_address *peer);
void sc_grpc_connection_stop(struct sc_grpc_connection *c);
void sc_grpc_connection_unref(struct sc_grpc_connection *c); /* any thread, without the lock */

/* All that follows needs the connection's lock. */

/* Sends what the session has, as far as the socket takes it. Calls without a running handler may be freed. */
void sc_grpc_flush(struct sc_grpc_connection *c);
/* Appends a part of a frame to the output. Large ones go to the socket without a copy. */
void sc_grpc_output(struct sc_grpc_connection *c, const struct iovec *v, size_t n, size_t bytes);

/* ---- http2.c ---- */

bool sc_grpc_session_new(struct sc_grpc_connection *c); /* false: out of memory */
/* Ends the session with a GOAWAY that tells the reason. */
void sc_grpc_terminate(struct sc_grpc_connection *c, uint32_t http2_error, const char *reason);

/* ---- call.c ---- */

struct sc_grpc_call *sc_grpc_call_new(struct sc_grpc_connection *c, int32_t stream); /* NULL: out of memory */
/* Starts the handler if the call is ready for it. */
void sc_grpc_call_start(struct sc_grpc_call *c);
/* Cancels the call and answers with this status, unless it has one. A partly sent response is reset instead. */
void sc_grpc_call_abort(struct sc_grpc_call *c, enum sc_grpc_code code, const char *message);
/* Its stream is gone. The call may be freed. */
void sc_grpc_call_close(struct sc_grpc_call *c);
/* Aborts the call if its deadline has passed or its peer has stalled. Returns when to check again. */
sc_ms sc_grpc_call_check(struct sc_grpc_call *c, sc_ms now);
/* The handler waits until `changed` is signalled; the error of a cancelled call is returned. */
struct sc_error *sc_grpc_call_wait(struct sc_grpc_call *c, sc_ms waiting_since, const char *what);

/* ---- request.c ---- */

void sc_grpc_request_header(struct sc_grpc_call *c, struct sc_str name, struct sc_str value);
void sc_grpc_request_admit(struct sc_grpc_call *c); /* after the last header: accepts or refuses the call */
void sc_grpc_request_data(struct sc_grpc_call *c, const unsigned char *p, size_t n);
void sc_grpc_request_end(struct sc_grpc_call *c);
void sc_grpc_request_discard(struct sc_grpc_call *c); /* all but the message that the handler reads */
void sc_grpc_request_free(struct sc_grpc_call *c);

/* ---- response.c ---- */

static inline size_t sc_grpc_unsent_bytes(const struct sc_grpc_response *r) {
    return r->copied.n - r->copied_sent + r->borrowed_bytes;
}
void sc_grpc_response_status(struct sc_grpc_response *r, enum sc_grpc_code code, const char *message,
                             struct sc_str details);
void sc_grpc_response_finish(struct sc_grpc_call *c);      /* the status follows what is unsent */
void sc_grpc_response_discard(struct sc_grpc_response *r); /* what is unsent */
/* Outputs a DATA frame with the next n unsent bytes. */
void sc_grpc_response_send(struct sc_grpc_call *c, const uint8_t frame_header[9], size_t n);

#endif
