/* Pipelines of one run. Private to task/: build.c makes them from the plan, run.c runs them. */
#ifndef SC_EXECUTOR_PIPELINE_H
#define SC_EXECUTOR_PIPELINE_H

#include "roles/executor/operators/operator.h"

struct sc_pipe {
    struct sc_pipe *next; /* in the order in which they should run: a join's build side before its probe side */
    struct sc_node *source, *sink;
    struct sc_node **ops; /* transforms */
    uint32_t n_ops;
    uint32_t rank;        /* among the pipelines of its sink: their rows follow each other in this order */
    bool by_task;         /* its rows are this task's share of the stage's: they are one partition, not one a morsel */
    /* run.c's, guarded by its lock. */
    enum { SC_PIPE_WAITING, SC_PIPE_STARTING, SC_PIPE_RUNNING, SC_PIPE_ENDED } state;
    uint64_t morsels, next_morsel;
    uint32_t active; /* threads */
    bool stop;       /* no more rows are wanted */
};

struct sc_pipes {
    struct sc_pipe *first, *last;
    struct sc_node *nodes;
    uint32_t n;
};

/* Operators and pipelines for the plan in x->spec, in x->arena. `ret` is usable for release also after an error. */
struct sc_error *sc_pipes_build(struct sc_exec *x, struct sc_pipes *ret);

#endif
