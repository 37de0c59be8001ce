/* Operators: how a stage's plan runs.
 *
 * The plan is cut into pipelines: a source, transforms, a sink (task/build.c). A source's rows come in morsels, numbered
 * in row order (a split, a range of sorted rows, a partition of groups); threads take morsels, pull batches from the source
 * and push each through the transforms into the sink. A pipeline starts when what its source and transforms read is
 * complete; independent pipelines run at the same time. One operator may play several parts: a hash join is the sink of
 * its build side, a transform of its probe side and the source of the rows that only come after the last probe.
 *
 * An operator (struct sc_node) is what threads share; `open` gives each thread that joins a pipeline a state of its own.
 * Calls for one state come from one thread at a time. Nothing here blocks but a source's input; cancellation is checked
 * between batches by task/run.c, and inside loops that can outlast a batch by the operator.
 *
 * A push tells through *flow how it goes on; errors are returned:
 *   SC_NEED_INPUT  done with this batch (a transform may have put out a last one, or nothing); so it is when a call begins
 *   SC_HAVE_MORE   transforms only: call again with the same input, its output goes on. That call begins with SC_HAVE_MORE; if it
 *                  begins with SC_NEED_INPUT instead, the rest was not wanted and this is new input
 *   SC_MORSEL_DONE no more rows of this morsel are wanted
 *   SC_DONE        no more rows of this pipeline are wanted, from any thread
 * Expressions may take more memory than there is for so many rows (BATCH_MEMORY). An operator that evaluates them before it does
 * anything else returns that, and is called again with parts of the batch.
 * A batch that is given out lives until the next call for the same state (column/vector.h). */
#ifndef SC_EXECUTOR_OPERATOR_H
#define SC_EXECUTOR_OPERATOR_H

#include "metrics/events/algorithms.h"
#include "roles/common/expr/eval/program.h"
#include "roles/common/expr/properties.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/plan.h"
#include "roles/executor/memory/memory.h"
#include "roles/executor/task/task.h"

#define SC_PUSH_BYTES ((size_t)1 << 20)

enum sc_flow { SC_NEED_INPUT, SC_HAVE_MORE, SC_MORSEL_DONE, SC_DONE };

/* One run of a plan. Written while the operators are built, read-only once threads run. */
struct sc_exec {
    const struct sc_task_spec *spec;
    struct sc_arena arena;   /* operators, programs, layouts */
    struct sc_pool *pool;    /* pages of this run, and where they spill */
    struct sc_file_cache *files, *own_files; /* own: when the caller gave none */
    struct sc_eval_env env;
    uint32_t width;
    uint32_t batch_rows;     /* rows of the batches that operators make */
    uint32_t cap_rows;       /* most rows that any batch has: what sources of foreign blocks give may exceed batch_rows */
    bool forces_runs;        /* the checked build: sorts write runs although memory suffices */
    struct sc_cancel cancel; /* set by the first error; child of the caller's */
};

/* A thread at work in a pipeline. */
struct sc_worker {
    struct sc_exec *exec;
    uint32_t thread;
    struct sc_node *sink;
    uint64_t order; /* place of the current morsel among all that the sink gets: rises within a thread, never used by two */
    uint64_t partition; /* what spark_partition_id() is and rand() is seeded by: the morsel, or the task (pipeline.h) */
    uint64_t united;    /* TaskContext.partitionId: its number in the last union of the pipeline; else as `partition` */
};

struct sc_node;

struct sc_source_fns {
    /* Once, when all it reads is complete. */
    struct sc_error *(*start)(struct sc_node *node, uint64_t *ret_morsels);
    struct sc_error *(*open)(struct sc_node *node, struct sc_worker *w, void **ret); /* *ret is closed also after an error */
    struct sc_error *(*morsel)(void *state, uint64_t m); /* begin morsel m; the one before may have been left half read */
    struct sc_error *(*next)(void *state, struct sc_batch **ret); /* NULL: the morsel's end */
    void (*close)(void *state);
    double (*position)(const void *state); /* about which share of the morsel it has given out; may exceed 1. May be NULL */
};

struct sc_transform_fns {
    struct sc_error *(*open)(struct sc_node *node, struct sc_worker *w, void **ret);
    struct sc_error *(*push)(void *state, struct sc_batch *in, struct sc_batch **out,
                             enum sc_flow *flow); /* *out NULL or empty: nothing */
    void (*close)(void *state);
    /* What it held back of morsel m, whose rows have all come: called with `first`, then without until *out is NULL or the rest is not
     * wanted. May be NULL. */
    struct sc_error *(*drain)(void *state, uint64_t m, bool first, struct sc_batch **out);
};

struct sc_sink_fns {
    struct sc_error *(*open)(struct sc_node *node, struct sc_worker *w, void **ret);
    struct sc_error *(*push)(void *state, const struct sc_batch *in, enum sc_flow *flow);
    struct sc_error *(*morsel_end)(void *state, enum sc_flow *flow); /* all rows of w->order have come; may be NULL */
    struct sc_error *(*combine)(void *state); /* the thread leaves the pipeline: give what it has to the operator; may be NULL */
    void (*close)(void *state);
    /* When every pipeline that feeds the sink has ended: work that threads share before the result is complete. Called with
     * round 0, 1, … until it gives no jobs; each round's jobs (0 … n-1) run in any order by any thread. May be NULL. */
    struct sc_error *(*finish)(struct sc_node *node, uint32_t round, uint64_t *ret_jobs);
    struct sc_error *(*job)(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i);
    /* A user's function has raised in this morsel, which ends next. Owns `e`, for `finish` to return unless the rows before it
     * suffice. NULL: the task fails at once. */
    void (*defer)(void *state, struct sc_error *e);
};

/* What a hash join looks for in one column of its probe side. The builder hands it down to the scan that the column comes
 * from, whose pipeline then starts only when the join's build side is complete. */
struct sc_key_filter {
    struct sc_row_filter base;
    struct sc_node *join;
    uint32_t key;               /* of the join */
    struct sc_key_filter *next; /* of the same scan */
    struct sc_key_filter *next_of_join;
    uint64_t *bits, n; /* n of them, by value - min, or a Bloom filter; NULL: everything passes */
    bool bloom;
    int64_t min, max; /* of integers */
};

struct sc_node {
    const struct sc_source_fns *source;       /* NULL: does not play this part */
    const struct sc_transform_fns *transform;
    const struct sc_sink_fns *sink;
    void (*release)(
        struct sc_node *node); /* no pipeline needs it any more: frees bulk data early; once, also after errors; may be NULL */
    const struct sc_plan *plan;        /* NULL for the task's output */
    const bool *used;                  /* as sc_node_new got it; NULL: every column may be read */
    struct sc_exec *exec;
    struct sc_account mem;             /* what its pages and tables count on */
    _Atomic uint32_t algorithms;       /* the set that it has used: sc_node_uses */
    struct sc_key_filter *filters;     /* a scan's */
    const struct sc_row_filter *bound; /* a scan's or an aggregate's: of a TOPN that its rows go to, or NULL */
    const uint32_t *partitions;        /* a source whose morsels are partitions with these numbers; else NULL */
    bool copies;                       /* a transform that keeps rows: it gets no more than SC_PUSH_BYTES of them at once, as sinks do */
    bool in_order;                     /* a sink whose pipelines begin one after another: order never falls within a thread */
    bool one_thread;                   /* a sink that wants rows in their order: one thread at a time fills it from a pipeline */
    uint32_t max_readers;              /* of a source: threads that may read it at once, final after `start`; 0: any number */
    bool few_morsels;                  /* a source whose morsels may become files: one for each thread is best */
    bool many_morsels;                 /* a source whose rows go to Python, where even a few may take long: every thread should get some */
    uint64_t input_rows;               /* a leaf: roughly how many it will read, to weigh its progress; 0: unknown */
    struct sc_node *next;              /* all nodes of the run */
    struct {                           /* task/run.c's, guarded by its lock */
        uint32_t feeds;                /* pipelines that still fill this sink */
        uint32_t passes;               /* pipelines that still go through this transform */
        uint32_t users;                /* pipelines that still read or feed it in any part */
        uint32_t round;
        uint64_t jobs, next_job, busy; /* of the round */
        double fed_rows;               /* the estimated rows of the pipelines that fill this sink */
        bool complete;
    } run;
};

/* Reports an algorithm for EXPLAIN ANALYZE and the UI. Any thread, as often as once a batch. */
static inline void sc_node_uses(struct sc_node *node, enum sc_algorithm algorithm) {
    if (!(atomic_load_explicit(&node->algorithms, memory_order_relaxed) >> algorithm & 1))
        atomic_fetch_or_explicit(&node->algorithms, (uint32_t)1 << algorithm, memory_order_relaxed);
}

/* Makes a plan node's operator in x->arena. used[c] tells whether anyone reads column c of its output (others may be left
 * empty: SC_P_NONE); it sets child_used[i][c] for what it reads of each child. */
typedef struct sc_error *sc_node_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                                     struct sc_node **ret);

sc_node_new sc_scan_new, sc_values_new, sc_range_new, sc_read_new;    /* scan/ */
sc_node_new sc_dataset_scan_new;                                      /* scan/ */
sc_node_new sc_recurse_new;                                           /* scan/ */
sc_node_new sc_expand_new, sc_filter_new, sc_project_new, sc_limit_new, sc_generate_new; /* filter/ */
sc_node_new sc_hash_join_new, sc_loop_join_new;                       /* join/ */
sc_node_new sc_aggregate_new;                                         /* aggregate/ */
sc_node_new sc_sort_new;                                              /* sort/ */
sc_node_new sc_repartition_new;                                       /* repartition/ */
sc_node_new sc_write_new;                                             /* write/ */
sc_node_new sc_window_new;                                            /* window/ */
sc_node_new sc_script_new;                                            /* script/ */
sc_node_new sc_python_new;                                            /* python/ */
sc_node_new sc_native_new;                                            /* native/ */

/* The splits that this task reads of a scan, a morsel each; and how it gets at files. While operators are built. */
const struct sc_split *sc_scan_splits(const struct sc_exec *x, const struct sc_scan *scan, uint32_t *ret_n);
struct sc_error *sc_scan_env(struct sc_exec *x, struct sc_reader_env *ret);

/* Key k of a join, when rows of the probe side that have no match for it cannot matter and it is a whole number or a string: a filter for the
 * join to fill, else *ret = NULL. */
struct sc_error *sc_join_key_filter(struct sc_node *join, uint32_t k, struct sc_key_filter **ret);

/* Gives a join whose filters have been made the table that this executor has built of its broadcast side, building it
 * first if need be. `used` as for sc_node_new. *ret false: the join must build its own. */
struct sc_error *sc_join_share_broadcast(struct sc_node *node, const bool *used, bool *ret);

/* What the first key of a TOPN must reach, for the scan or (`groups`) the aggregate whose column `col` it is. all_rows_come: nothing between
 * them drops rows. *ret = NULL: none for such a key. */
struct sc_error *sc_sort_bound_new(struct sc_node *node, uint32_t col, bool all_rows_come, bool groups, const struct sc_row_filter **ret);

/* The sink that hands rows to the task's output. */
struct sc_error *sc_output_new(struct sc_exec *x, struct sc_node **ret);

/* Every morsel below the order returned has been pushed whole into the sink that w works for. */
uint64_t sc_order_complete(struct sc_worker *w);

/* used[c] = true for every column c that e reads. */
void sc_use_columns(const struct sc_expr *e, bool *used);

#endif
