/* Stages on their way from the planner to the scheduler. Private to the physical planner.
 *
 * One iteration of the planner lowers the whole query to drafts, adds runtime filters, and submits drafts. A plan by
 * estimates takes one iteration, which submits them all. Adaptive execution takes one whenever a stage has finished,
 * and submits only drafts whose inputs are complete. Everything below a submitted stage is thus known for good: later
 * iterations decide the same there, recognize its exchange by its key, and plan what is above it by its actual size. */
#ifndef SC_PHYSICAL_STAGES_H
#define SC_PHYSICAL_STAGES_H

#include "base/map.h"
#include "base/vec.h"
#include "roles/common/plan/adaptive.h"

#define SC_KEY_STAGES_MAX 32u /* of a query: stages that only project the keys of a runtime filter */

struct sc_cluster_settings {
    bool is_adaptive;
    int64_t estimated_limit, measured_limit; /* bytes of a join input that is always broadcast; < 0: none is */
    int64_t cheaper_limit;                   /* bytes of one that is broadcast if a shuffle would move more */
    bool splits_skew;
    uint64_t filter_keys_max;  /* 0: no runtime filters between stages */
    int64_t filter_scan_bytes; /* the least that is worth one; < 0: by rows */
    struct sc_task_sizing sizing;
};

struct sc_exchange_key {
    uint32_t node;     /* from 1: the logical node that makes it, in pre-order; 0: the exchange has no key */
    uint32_t exchange; /* among those of the node */
};

struct sc_join_hashing {  /* of a join's input */
    uint32_t n;           /* 0: it is not hashed by the join's own exchange */
    const uint32_t *keys; /* positions among the join's keys */
};

struct sc_submitted {
    uint32_t stage;
    bool is_filtered;
    const uint32_t *cols;
    struct sc_join_hashing hashing;
};

struct sc_draft {
    struct sc_stage stage;
    struct sc_exchange_key key;
    const uint32_t *cols; /* attribute of each column */
    struct sc_join_hashing hashing;
    double rows;
    bool has_size;    /* an earlier iteration has submitted it, and it is complete */
    bool is_blocked;  /* it waits for the size of a stage that it does not read */
    bool is_filtered; /* it has a runtime filter from another stage, or reads one that has */
    bool is_visited;
    bool is_divided; /* its readers share even a single partition among their tasks, by map output (division.h) */
    const struct sc_plan *divided_read; /* its READ of such a draft, once it is submitted; may be NULL */
    double largest_share;               /* as in sc_stage_output, once it has a size */
    uint32_t number;                    /* 1 + its place among the submitted stages; 0: it is not submitted */
};

struct sc_submissions {
    SC_VEC(struct sc_stage) stages;
    struct sc_stage_output *outputs; /* by stage; NULL: the plan is by estimates */
    struct sc_map by_key;            /* sc_exchange_key -> sc_submitted */
    struct sc_map by_digest;         /* sc_stage_digest -> its number as in sc_draft */
    uint32_t next_id;                /* of nodes */
    uint32_t n_attributes;           /* of the logical plan; those of the planner differ between iterations */
    uint32_t n_key_stages;
    bool is_last;     /* this iteration submits all that is left */
    bool is_outdated; /* this iteration has found a stage complete already, whose size it has not planned with */
};

#endif
