/* Looking at a running task from another thread. The task's threads do nothing for that but keep their counts in
 * relaxed atomics, so a task that is blocked is seen as well as one that computes. */
#ifndef SC_EXECUTOR_WATCH_H
#define SC_EXECUTOR_WATCH_H

#include <pthread.h>

#include "task.h"

struct sc_task_watch { /* its owner initializes the lock, and zeroes the rest */
    pthread_mutex_t lock;
    struct run *run; /* NULL unless pipelines run */
};

struct sc_task_position {
    double share;                 /* of the task's work, from 0 to 1; an estimate */
    uint64_t splits_done, splits; /* morsels of the leaves that have started */
};

/* Writes the figures so far to `ret_ops`, which has room for the spec's n_metrics. False: no pipelines run. */
bool sc_task_watch_read(struct sc_task_watch *w, struct sc_op_metrics *ret_ops, struct sc_task_position *ret);

#endif
