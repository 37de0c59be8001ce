/* What the checked build (base/checked.h) adds to a task. Private to task/. */
#ifndef SC_EXECUTOR_TASK_CHECKS_H
#define SC_EXECUTOR_TASK_CHECKS_H

#include "roles/executor/operators/operator.h"

/* Shrinks batches, pages and sort runs to fit the task's input. Call it once x->pool exists, before operators do. */
void sc_exec_shrink(struct sc_exec *x);

/* The next operator of one thread's pipeline. */
struct sc_consumer {
    struct sc_error *(*push)(const struct sc_consumer *self, struct sc_batch *b, enum sc_flow *flow);
    void *chain;
    uint32_t position;
};

/* Validates a batch that `producer` has put out, the thread's batch `number` from it, and pushes its rows to the
 * consumer: mostly as copies in other forms, which are freed at once. INTERNAL_ERROR if it is not valid. */
struct sc_error *sc_push_checked(const struct sc_node *producer, struct sc_batch *b, uint64_t number,
                                 const struct sc_consumer *to, enum sc_flow *flow);

#endif
