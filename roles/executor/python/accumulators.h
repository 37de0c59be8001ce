/* The accumulator updates of running tasks: opaque bytes from Python workers, which concatenate. Any thread. */
#ifndef SC_EXECUTOR_PYTHON_ACCUMULATORS_H
#define SC_EXECUTOR_PYTHON_ACCUMULATORS_H

#include <pthread.h>

#include "base/arena.h"
#include "base/buf.h"
#include "roles/executor/task/task.h"

struct sc_task_updates;

struct sc_accumulators { /* private; initialize the lock, and zero the rest */
    pthread_mutex_t lock;
    struct sc_task_updates *tasks;
};

/* One task's; it stays in place from begin to end. */
struct sc_task_updates {
    struct sc_task_updates *next;
    const struct sc_task_spec *task;
    struct sc_buf bytes;
};

void sc_accumulators_begin(struct sc_accumulators *all, const struct sc_task_spec *task, struct sc_task_updates *ret);
/* `task` may be a copy of the spec that was begun. A failure shows at the end. */
void sc_accumulators_add(struct sc_accumulators *all, const struct sc_task_spec *task, const struct sc_buf *updates);
/* *ret lies in `a`. Fails if the updates exceed what a task's status may carry. */
struct sc_error *sc_accumulators_end(struct sc_accumulators *all, struct sc_task_updates *u, struct sc_arena *a,
                                     struct sc_str *ret);

#endif
