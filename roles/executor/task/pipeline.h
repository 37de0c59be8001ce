/* Pipelines of one run. Private to task/: build.c makes them from the plan, run.c runs them. */
#ifndef SC_EXECUTOR_PIPELINE_H
#define SC_EXECUTOR_PIPELINE_H

#include "roles/executor/operators/operator.h"
#include "watch.h"

/* The pipelines that go through or end in one operator: the branches of a union, or a join's probe side and its late
 * rows. Their partitions must have distinct numbers there, or monotonically_increasing_id() and rand() would repeat. */
struct sc_confluence {
    uint32_t pipes;
    bool interleaved; /* other tasks have partitions too, and how many is unknown: the pipelines take numbers in turn */
    bool is_union;
    bool has_unstated; /* the partitions of some pipeline are not stated */
    uint64_t stated;   /* of the others */
    /* run.c's, guarded by its lock. */
    uint32_t started;    /* pipelines */
    uint64_t partitions; /* of those */
};

/* A pipeline's place in a confluence. */
struct sc_inflow {
    struct sc_confluence *confluence;
    uint32_t rank;
    uint64_t first_stated;    /* the stated partitions of the pipelines before it */
    uint32_t last_union;      /* the index of the last inflow from here on that is into a union; else its own */
    bool follows_task;        /* the operator numbers rows as the stage returns them: by task, and then by pipeline */
    uint64_t first_partition; /* set when the pipeline starts */
};

struct sc_pipe {
    struct sc_pipe *next; /* in the order in which they should run: a join's build side before its probe side */
    struct sc_node *source, *sink;
    struct sc_node **ops; /* transforms */
    uint32_t n_ops;
    struct sc_inflow *inflows; /* for each transform, and the sink; NULL: the stage never asks for partition numbers */
    uint32_t rank;        /* among the pipelines of its sink: their rows follow each other in this order */
    bool by_task;         /* its rows are this task's share of the stage's: they are one partition, not one a morsel */
    /* run.c's, guarded by its lock. */
    enum { SC_PIPE_WAITING, SC_PIPE_STARTING, SC_PIPE_RUNNING, SC_PIPE_ENDED } state;
    uint64_t morsels, next_morsel;
    uint32_t active; /* threads */
    bool stop;       /* no more rows are wanted */
    uint64_t done_morsels;
    double partial_morsels; /* the shares of those that threads are in, as last looked at */
    double weight;          /* progress.c */
};

struct sc_pipes {
    struct sc_pipe *first, *last;
    struct sc_node *nodes;
    uint32_t n;
    double weight, ended_weight; /* these three: progress.c */
    uint64_t ended_splits;
};

/* Operators and pipelines for the plan in x->spec, in x->arena. `ret` is usable for release also after an error. */
struct sc_error *sc_pipes_build(struct sc_exec *x, struct sc_pipes *ret);

/* progress.c. The last two are called with run.c's lock. */
void sc_pipes_weigh(struct sc_pipes *pipes);          /* before any starts */
uint32_t sc_pipe_find_python(const struct sc_pipe *p); /* the first such transform; n_ops: there is none */
void sc_pipes_count_end(struct sc_pipes *pipes, const struct sc_pipe *p);
/* `ops`: the figures so far, by plan id. */
void sc_pipes_position(const struct sc_pipes *pipes, const struct sc_op_metrics *ops, uint32_t n_ops, struct sc_task_position *ret);

#endif
