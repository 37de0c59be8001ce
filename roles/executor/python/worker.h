/* The connection to one Python worker. It belongs to one thread at a time, and never blocks but in sc_python_exchange.
 *
 * A frame is a little-endian u32 kind, a u32 length and so many bytes. A job is START, any number of BATCH and END to
 * the worker; meanwhile any number of BATCH come back, and then DONE, FAILED or UNUSABLE. */
#ifndef SC_EXECUTOR_PYTHON_WORKER_H
#define SC_EXECUTOR_PYTHON_WORKER_H

#include "base/buf.h"
#include "base/error.h"
#include "usage.h"

enum sc_python_frame_kind {
    SC_PYTHON_NOTHING,  /* no frame has arrived yet */
    SC_PYTHON_START,    /* a record (plan/record.h) */
    SC_PYTHON_BATCH,    /* a complete Arrow IPC stream */
    SC_PYTHON_END,      /* empty */
    SC_PYTHON_DONE,     /* the job's accumulator updates; the worker can take another job */
    SC_PYTHON_FAILED,   /* a traceback; a JVM may add a NUL and the serialized exception, as text */
    SC_PYTHON_UNUSABLE, /* why this interpreter can run no job; or where a connector hangs */
    SC_PYTHON_UPDATES,  /* the job's accumulator updates so far, in case it is not run to its end */
    SC_PYTHON_FETCH,    /* an artifact's digest; the worker then waits for the next kind */
    SC_PYTHON_FETCHED,  /* to the worker: the path of its copy; empty if the driver does not have it */
    SC_PYTHON_STATE,    /* in both directions: operators/python/store.h */
    SC_PYTHON_BARRIER,  /* in both directions: a call and its answer (executor/barrier.h) */
    SC_PYTHON_STARTED,  /* a worker's first frame, which sc_python_exchange keeps: its process ID, as a u32 */
    SC_PYTHON_EXITED,   /* not on the wire: how the worker ended, as its daemon says; empty if that is gone too */
};

struct sc_python_frame {
    enum sc_python_frame_kind kind;
    struct sc_str bytes; /* until the next exchange */
};

struct sc_python_worker {
    int socket;
    int lifeline; /* to the daemon: closing it kills the worker and all that it has started */
    struct sc_buf out, in;
    size_t sent;        /* of `out` */
    size_t frame_start; /* in `out`, of the frame that is being written */
    bool has_frame;     /* `in` is a whole frame that has been given out */
    struct sc_python_usage usage;
};

/* Between these two, the caller appends the frame's bytes to w->out. */
void sc_python_frame_begin(struct sc_python_worker *w, enum sc_python_frame_kind kind);
struct sc_error *sc_python_frame_end(struct sc_python_worker *w);
static inline size_t sc_python_unsent(const struct sc_python_worker *w) {
    return w->out.n - w->sent;
}

/* Sends and receives what it can, after waiting up to wait_ms until either is possible. */
struct sc_error *sc_python_exchange(struct sc_python_worker *w, int wait_ms, struct sc_python_frame *ret);
void sc_python_worker_close(struct sc_python_worker *w);

#endif
