/* How a task of a barrier stage waits for the others: it calls the driver, which replies when all have called. */
#ifndef SC_EXECUTOR_BARRIER_H
#define SC_EXECUTOR_BARRIER_H

#include "base/buf.h"
#include "base/cancel.h"
#include "base/error.h"

enum sc_barrier_phase { SC_BARRIER_IDLE, SC_BARRIER_WANTED, SC_BARRIER_SENT, SC_BARRIER_ANSWERED };

struct sc_barrier {              /* a member of its task */
    const char *addresses;       /* as StagePlan has them */
    enum sc_barrier_phase phase; /* under the executor's lock; while WANTED or SENT, the rest is the loop's */
    bool gathers;
    struct sc_buf bytes; /* the message, and then the answer */
};

/* On the task's thread. `call` is a record, with a "message" for allGather(). Appends a record to `answer`: a
 * "failure", or the "message" of each task. The driver keeps the deadline, and the loss of the driver cancels the task.
 */
struct sc_error *sc_barrier_wait(struct sc_barrier *b, struct sc_str call, const struct sc_cancel *cancel,
                                 struct sc_buf *answer);

#endif
