/* Adaptive execution, as the scheduler sees it: a query whose stages are planned as their inputs finish.
 *
 * The planner implements it and is pure. While a job runs only the scheduler's thread calls it, and it allocates in the
 * arena of the statement, whose own thread waits for the job. It serves one job. */
#ifndef SC_PLAN_ADAPTIVE_H
#define SC_PLAN_ADAPTIVE_H

#include "plan.h"

struct sc_conf;

struct sc_stage_output {
    bool is_complete; /* the rest is set */
    uint64_t rows;
    uint64_t data_bytes;  /* about what the rows take in memory */
    double largest_share; /* of the stored bytes, in one partition */
};

struct sc_adaptive {
    /* Appends the stages that can start now to `submitted`. outputs[i] is that of its stage i. Whenever none of its
     * stages is left running, there is a new one. The plan is final once it ends with the result stage. */
    struct sc_error *(*advance)(struct sc_adaptive *a, const struct sc_conf *conf,
                                const struct sc_stage_output *outputs);
    struct sc_query submitted; /* its stages never move or change */
    uint32_t max_stages;
};

#define SC_FILE_TASK_BYTES_MIN ((uint64_t)4 << 20) /* as in Spark: a smaller share of a scan is not worth a task */

/* Tasks for an input of `bytes`: none above `most`, and as many as fill all slots evenly unless that makes them much
 * smaller than `least`. */
static inline uint64_t sc_task_count(uint64_t bytes, uint64_t least, uint64_t most, uint64_t slots) {
    uint64_t needed = bytes ? (bytes - 1) / SC_MAX(most, (uint64_t)1) + 1 : 1;
    uint64_t even = slots ? (needed + slots - 1) / slots * slots : needed;
    uint64_t worthwhile = bytes ? (bytes - 1) / SC_MAX(least, (uint64_t)1) + 1 : 1;
    return SC_MAX(needed, SC_MIN(even, worthwhile));
}

/* Is a row of the probe side that has no match of no consequence? Then a runtime filter may drop it. */
static inline bool sc_join_drops_unmatched(uint8_t type) {
    return type == SC_JOIN_INNER || type == SC_JOIN_SEMI || type == SC_JOIN_RIGHT || type == SC_JOIN_RIGHT_SEMI ||
           type == SC_JOIN_RIGHT_ANTI;
}

/* Scans whose splits come with the tasks; one of key ranges counts twice. From 2 on a stage has sc_stage.splits. */
uint32_t sc_plan_count_scans(const struct sc_plan *n);

enum { SC_STAGE_DIGEST_BYTES = 16 };
/* Equal for stages that write the same rows to the same partitions, whatever their nodes and columns are called. */
struct sc_error *sc_stage_digest(const struct sc_stage *s, unsigned char ret[SC_STAGE_DIGEST_BYTES]);

/* The plan that ran, once the job of q has succeeded. */
static inline const struct sc_query *sc_query_final(const struct sc_query *q) {
    return q->adaptive && q->adaptive->submitted.n_stages ? &q->adaptive->submitted : q;
}

#endif
