/* Physical plans: what the driver's compiler gives and an executor runs.
 *
 * A query is a list of stages, each a tree of operators that runs without the network; where one stage reads another's
 * output there is a READ leaf. With one executor there is one stage: its operators repartition in memory. Plans are
 * immutable; execution state is elsewhere. In expressions SC_X_COLUMN numbers the child's output columns (a join's
 * condition: left's, then right's). Everything lives in the arena of the plan. */
#ifndef SC_PLAN_PLAN_H
#define SC_PLAN_PLAN_H

#include "morsels.h"
#include "query.h"
#include "scan.h"
#include "specs.h"

enum sc_op {
#define SC_OP(id, name, children) SC_OP_##id,
#include "ops.def"
#undef SC_OP
    SC_OP_COUNT
};

enum sc_agg_phase {
    SC_AGG_COMPLETE, /* rows in, results out */
    SC_AGG_PARTIAL,  /* rows in, groups and states out (expr/aggregate.h tells a state's columns) */
    SC_AGG_FINAL,    /* groups and states in, results out */
    SC_AGG_MERGE,    /* groups and states in, groups and states out */
};

struct sc_window_fn {
    const struct sc_expr *call;      /* SC_X_AGG, or SC_X_CALL of a window function; args: columns, and literals where they say how far
                                      * or how many, or are null */
    bool ignore_nulls;
    uint8_t algorithm;               /* enum sc_algorithm: algorithms/windows.h */
    struct sc_frame_spec frame;
    const struct sc_expr *bounds[2]; /* RANGE with PRECEDING or FOLLOWING: the column with the order's value that the frame begins, ends with */
};

/* Where Repartition cuts its rows, once it has sorted them by its keys. */
enum sc_cut {
    SC_CUT_BY_ID,   /* the first key is the partition: an INT from 0 to n - 1 */
    SC_CUT_RANGES,  /* into equal shares, but never between equal keys; without keys, anywhere */
    SC_CUT_MORSELS, /* into equal shares, but never inside a morsel of the input; no keys */
    SC_CUT_TASK,    /* nowhere: the partition is the task's index, and the stage has at most n tasks */
    SC_CUT_COUNT
};

/* The rows of one task as partitions. Partition p is morsel p of the output: spark_partition_id() is p in the
 * operators that its rows stream through, and WriteFiles ends a file with it. */
struct sc_repartition {
    uint8_t cut; /* enum sc_cut */
    uint32_t n;
    struct sc_sort_key *keys;
    uint32_t n_keys;
    /* RANGES, when target_bytes is not 0: fewer than n partitions, one for each thread if that leaves them between
     * min_bytes and target_bytes. With split_skew, equal keys are separated when they exceed target_bytes. */
    uint64_t min_bytes, target_bytes;
    bool split_skew;
    bool is_implicit; /* the program has not asked for these partitions: files and caches need not keep them */
    uint32_t shuffle_partitions; /* BY_ID: of the shuffle that it reads, each a range of ids; 0: one task has all */
};

/* The first id in a shuffle partition, which ends where the next one begins. */
static inline uint64_t sc_repartition_first_id(const struct sc_repartition *r, uint64_t shuffle_partition) {
    return (shuffle_partition * r->n + r->shuffle_partitions - 1) / r->shuffle_partitions;
}

/* Each morsel is one run of a job in a Python worker. The child's first n_passed columns go on as they are, the others
 * go to the worker, and its columns follow in the output. */
struct sc_python_job {
    struct sc_str name;        /* of its functions, for EXPLAIN and errors */
    struct sc_str record;      /* record.h; opaque here */
    struct sc_str interpreter; /* empty: the executor's default */
    struct sc_str session;     /* a worker serves only one */
    uint32_t n_passed;
    uint32_t batch_rows;  /* of the Arrow batches that the worker gets; at least 1 */
    uint64_t batch_bytes; /* a batch ends when it has so many */
    bool row_by_row;      /* a row comes back for each; else any number, and n_passed is 0 */
    bool skips_repeats;   /* its one argument is a list, which is sent as null where it is that of the row before */
    bool is_deterministic;
};

#define SC_PLAN_DEPTH_MAX 1000u
#define SC_READ_ROUND ((uint32_t)1 << 31)

struct sc_state_op; /* stateful.h */

struct sc_plan {
    uint8_t op;               /* enum sc_op */
    uint32_t id;              /* unique in the query, small: indexes metrics */
    bool is_pinned;           /* a source whose morsels are the partitions of a pinned input; a SORT then has only one */
    struct sc_schema out;     /* names matter only at a query's root */
    uint32_t n_children;
    struct sc_plan **children;
    double est_rows;          /* the optimiser's estimate; < 0: none */
    union {
        struct sc_scan scan;
        struct { const struct sc_value **rows; uint64_t n_rows; } values; /* rows[r][column] */
        struct { int64_t start, end, step; uint32_t partitions; /* each a morsel; 0: any */ } range;
        struct {
            uint32_t stage;                     /* id of the stage read; SC_READ_ROUND + number: the last round of that RECURSE, which is above */
            bool whole;                         /* a broadcast: every task reads all partitions; else the task says which */
        } read;
        struct { const struct sc_expr **preds; uint32_t n_preds; } filter;
        struct { const struct sc_expr **exprs; } project; /* out.n of them */
        struct {
            int64_t levels, rows;               /* most rounds and rows; < 0: any number */
            uint32_t number;
        } recurse;                              /* children[0] gives the first rows, children[1] each time what follows from the last ones */
        struct { const struct sc_expr **exprs; uint32_t n_sets; } expand; /* each row n_sets times: out.n for each set */
        struct {
            uint8_t type;                       /* enum sc_join_type */
            bool null_aware;                    /* MARK */
            bool filter_only;                   /* a runtime filter: a SEMI join on one column that may pass rows without a match */
            uint32_t n_keys;                    /* 0 for LOOP_JOIN */
            const struct sc_expr **left_keys, **right_keys; /* over each child's own output; equal types */
            bool *null_safe;                    /* per key: null matches null (<=>, INTERSECT, grouping joins); NULL: none */
            const struct sc_expr *condition;    /* further condition over left and right columns, or NULL */
            uint32_t searches;                  /* a set of enum sc_algorithm: the indexes by the condition (algorithms/joins.h) */
        } join;
        struct {
            uint8_t phase;                      /* enum sc_agg_phase */
            uint32_t n_groups, n_aggs;          /* output: groups, then aggregates or their states */
            const struct sc_expr **groups;      /* for FINAL and MERGE: columns of the input */
            const struct sc_expr **aggs;        /* SC_X_AGG; for FINAL and MERGE their args still tell the types of the original
                                                 * rows, and states are read from the columns behind the groups, in order */
        } agg;
        struct {
            struct sc_sort_key *keys;
            uint32_t n_keys;
            uint64_t limit, offset;             /* TOPN */
        } sort;
        struct {
            uint32_t n_partition, n_order, n_fns; /* output: the child's columns, then the functions' */
            const struct sc_expr **partition;
            struct sc_sort_key *order;
            struct sc_window_fn *fns;
            uint64_t most;                      /* rows where the first function (of a row's rank) is greater are not wanted; 0: all are */
        } window;
        struct { uint64_t limit, offset; } limit; /* UINT64_MAX: no limit */
        struct { const struct sc_expr *list; bool outer; } generate; /* out: the child's columns, the place from 0 (int), the element, or key and
                                             * value; outer: one row of nulls where there is no element */
        struct sc_write write;
        struct sc_repartition repartition;
        struct sc_python_job python;
        const struct sc_state_op *stateful;
        struct sc_str native; /* the function with its model, as sc_native_bind makes it */
        /* A program and its arguments, and the paths of ADD FILE; input and output are one column of strings. */
        struct { const struct sc_str *words, *files; uint32_t n, n_files; } script;
    };
};

enum sc_output_kind {
    SC_OUT_RESULT,    /* to the driver, in order of tasks */
    SC_OUT_HASH,      /* n partitions by the hash of `keys` (sc_vec_hash, so that both sides of a join agree) */
    SC_OUT_SINGLE,    /* one partition */
    SC_OUT_BROADCAST, /* one partition, read whole by every task of the readers */
    SC_OUT_ROUND_ROBIN,
    SC_OUT_RANGE,     /* n partitions by `sort` keys and `bounds`: ordered output from several tasks */
};

/* How the scheduler sizes the tasks of a stage. Zeroed: by the application's settings, and no partition is split. */
struct sc_task_sizing {
    uint64_t file_bytes;           /* the most input of a scan */
    uint64_t min_bytes, max_bytes; /* of coalesced shuffle partitions: uncompressed, and as stored */
    bool no_coalescing;            /* a task for each partition */
    bool size_first;               /* coalesce up to max_bytes even if that leaves slots idle */
    uint32_t skew_root;            /* 1 + the id of the operator below which a skewed partition may be divided among tasks; 0: none */
    uint64_t skew_bytes;           /* a partition is skewed above this size; 0: above what a task is meant to read */
    double skew_factor;            /* and above so many times the median */
    /* Forced distribution (compiler/choices.h) sets these, whatever the sizes. */
    uint32_t forced_tasks;         /* about so many tasks; 0: by size */
    bool forces_merges;            /* of its outputs, wherever two lie together */
};

enum sc_order_use { /* what a task makes of the order of its input rows */
    SC_ORDER_SHOWS,   /* values may follow from it, as row IDs do, and must agree with those of other stages */
    SC_ORDER_MATTERS, /* it decides which rows come out, or where they go */
    SC_ORDER_IGNORED,
};

struct sc_stage {
    uint32_t id;              /* place in the query's list; a stage reads only earlier ones */
    struct sc_plan *root;
    uint8_t output;           /* enum sc_output_kind */
    uint32_t n_partitions;    /* of the output */
    const struct sc_expr **keys;
    uint32_t n_keys;
    struct sc_sort_key *sort;
    uint32_t n_sort;
    bool determinate;         /* a rerun of a task gives the same rows in the same partitions */
    uint32_t excluded;        /* a bit for each enum sc_optimization that is off */
    uint32_t max_tasks;       /* 0: any number. For the scheduler and not serialized, like the next four */
    struct sc_task_sizing sizing;
    struct sc_split *splits;  /* of all its scans, if it has several or reads key ranges; else NULL */
    uint32_t n_splits;
    uint8_t order_use;        /* enum sc_order_use */
    bool gang;                /* one task that uses all slots of an executor: its operators share state in memory */
    /* Tasks are cut by the scheduler when the inputs are complete: a gang is 1, a scan is cut by splits, readers by partitions
     * (neighbouring partitions together; every READ but broadcast ones alike). VALUES and RANGE leaves give all their rows in
     * every task, so a union with one of them under several tasks must read it from a stage of its own. */
};

#define SC_STAGE_BYTES_MAX ((size_t)1 << 30) /* of one that runs */

/* One stage as bytes: magic "SCP1", version, length, XXH3 checksum, then nodes in pre-order. Splits of scans are included
 * only for gang stages. Decoding validates everything (ordinals, types, depth, counts) and never trusts a length. */
struct sc_error *sc_stage_encode(struct sc_buf *b, const struct sc_stage *s);
struct sc_error *sc_stage_decode(struct sc_arena *a, const void *p, size_t n, struct sc_stage **ret);

/* The child, and in *col its column, that column *col of p's output is a copy of: dropping rows by it there drops just
 * the rows of p that have such values (of an outer join, some come with nulls instead, which match nothing). NULL: there
 * is none. */
struct sc_plan *sc_plan_origin(const struct sc_plan *p, uint32_t *col);

/* The Repartition whose partitions the rows of p are still in, or NULL. */
const struct sc_plan *sc_plan_partitioning(const struct sc_plan *p);
/* Does this key of a Repartition leave each row in its partition, as for sortWithinPartitions? */
bool sc_repartition_key_keeps(const struct sc_expr *key);

#endif
