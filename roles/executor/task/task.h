/* Running one task: a stage's plan over given splits and partitions, in one or several slots.
 *
 * sc_task_run builds pipelines from the plan (operators/operator.h), runs them with `width` threads that share state, and
 * returns when the output is complete, an operator failed, or `cancel` was set. It leaves no file, thread or memory behind.
 * The caller's thread is one of the `width`. */
#ifndef SC_EXECUTOR_TASK_H
#define SC_EXECUTOR_TASK_H

#include "base/storage.h"
#include "counters.h"
#include "roles/common/plan/plan.h"

struct sc_memory;     /* memory/memory.h */
struct sc_file_cache; /* formats/format.h */
struct sc_shard_store; /* dataset/store.h */
struct sc_python_pool; /* python/pool.h */
struct sc_broadcasts;  /* operators/join/broadcast.h */
struct sc_state_registry; /* state/store.h */
struct sc_barrier;        /* barrier.h */
struct sc_warner;         /* base/warn.h */
struct sc_task_watch;     /* watch.h */

/* Where a task's rows go. put is called by `width` threads, each with its own number; batches are borrowed.
 * Row order is a contract: `order` never falls within a thread, no two threads use the same value, and reading all batches by
 * rising order gives the rows in the plan's order: splits in order, a sort's and a limit's rows in theirs. A scan gives the
 * number of its split; a sort at the root counts its own. */
struct sc_task_output {
    struct sc_error *(*put)(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b);
    /* No more rows will come with an order below this one. Calls of different threads may overtake each other. May be NULL. */
    void (*advance)(struct sc_task_output *o, uint64_t order);
};

/* Blocks that earlier stages wrote, for READ leaves. next gives one whole block (column/block.h) or *ret_n = 0 at the end;
 * its bytes are valid until the same reader's next call. May be called by several threads with different readers.
 * A reader gives `count` partitions from `first` on, as far as the stage has them: those of its first map output, in order,
 * then those of the next. */
struct sc_block_reader;
struct sc_block_source {
    struct sc_error *(*open)(struct sc_block_source *s, uint32_t stage, uint32_t first, uint32_t count,
                             const struct sc_cancel *cancel, struct sc_block_reader **ret);
    struct sc_error *(*next)(struct sc_block_reader *r, const void **ret, size_t *ret_n);
    void (*close)(struct sc_block_reader *r);
};

/* Figures of one operator, by plan id, summed over threads when the task ends. */
struct sc_op_metrics {
    uint64_t rows, batches, cpu_ns, spilled_bytes, peak_bytes;
    uint32_t algorithms; /* as in its struct sc_node */
    bool is_cut_short; /* a source: the operators above it, such as a limit, have wanted no more of its rows */
};

struct sc_expected_read { /* an estimate of what the task reads of an earlier stage */
    uint32_t stage;
    uint64_t bytes;
};

struct sc_task_spec {
    const struct sc_stage *stage;
    const struct sc_split *splits;   /* for the stage's only scan; NULL: those of the plan (splits.h) */
    uint32_t n_splits;
    const uint32_t *partitions;      /* that its READ leaves take; broadcast inputs are read whole */
    uint32_t n_partitions;
    uint32_t index;                  /* among the tasks of its stage */
    uint32_t width;                  /* threads */
    const struct sc_storage *storage;
    struct sc_file_cache *files;     /* NULL: files stay open for this task only */
    struct sc_block_source *blocks;  /* NULL when the plan has no READ */
    struct sc_shard_store *shards;   /* for scans of datasets; may be NULL */
    struct sc_broadcasts *broadcasts; /* hash tables that the stage's tasks share; NULL: each task builds its own */
    struct sc_python_pool *python;   /* NULL: plans with Python functions fail */
    uint32_t stage_number, attempt;  /* as control messages have them, for Python's TaskContext */
    struct sc_barrier *barrier;      /* NULL: plans of barrier stages fail */
    uint32_t iteration; /* of the recursion whose step it runs, from 0 */
    struct sc_task_output *output;
    struct sc_memory *memory;
    const struct sc_cancel *cancel;
    const char *time_zone;
    const char *const *local_dirs;   /* for spill files, NULL-terminated */
    uint32_t batch_rows;
    struct sc_op_metrics *metrics;   /* n_metrics, indexed by sc_plan.id; may be NULL */
    uint32_t n_metrics;
    struct sc_state_registry *states; /* NULL: plans with streaming state fail */
    struct sc_task_counters *counters; /* may be NULL */
    atomic_bool *may_have_committed;   /* set before a database can keep rows of this attempt; may be NULL */
    const struct sc_warner *warner;    /* the driver shows them if the task succeeds; may be NULL */
    struct sc_task_watch *watch;       /* may be NULL; requires `metrics` */
    atomic_int *yields;                /* how often its threads have yet to offer their cores to others; may be NULL; requires `metrics` */
    const struct sc_expected_read *reads; /* only for its progress */
    uint32_t n_reads;
};

struct sc_error *sc_task_run(const struct sc_task_spec *t);

#endif
