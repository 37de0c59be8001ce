/* What events point to; events.def says which event has which. They come from the driver or from an event log, so a
 * subscriber must accept any ids in any order. A string may be NULL unless noted, and is a user's text. */
#ifndef SC_METRICS_EVENT_DETAILS_H
#define SC_METRICS_EVENT_DETAILS_H

#include <stdbool.h>
#include <stddef.h>

#include "task_metrics.h"

struct sc_property {
    const char *key, *value; /* neither is NULL; secrets are redacted already */
};

struct sc_app_info {
    const char *id, *user, *version;
    int64_t unix_ms; /* the wall clock at the event's `at`, from which that of all other events follows */
};

struct sc_environment_info {
    const struct sc_property *settings, *runtime;
    size_t n_settings, n_runtime;
};

/* In a log of Spark's: the id of the executor named "driver". */
#define SC_DRIVER_EXECUTOR UINT32_MAX

struct sc_executor_info {
    uint64_t memory_bytes;
    const char *stdout_url, *stderr_url;
};

#define SC_PYTHON_OPERATOR "Python " /* followed by the names of its functions */
#define SC_JVM_OPERATOR "JVM "       /* likewise */

struct sc_stage_info {
    uint32_t stage, n_tasks; /* n_tasks 0: not known yet */
    const char *name;
    const uint32_t *parents;
    uint32_t n_parents;
    const char *const *operators; /* their names, from the inputs to the output */
    uint32_t n_operators;
    uint32_t slots; /* that the application had when the stage was submitted */
};

struct sc_job_info {
    const char *group, *pool;
    const char *const *tags;
    uint32_t n_tags;
    const struct sc_stage_info *stages; /* adaptive execution may skip some, describe them later, and submit others */
    uint32_t n_stages;
};

struct sc_task_info {
    uint64_t id; /* of this attempt, unique in the application */
    uint32_t stage_attempt;
    uint32_t partition; /* the largest shuffle partition that it reads, else its index */
    uint32_t slots;     /* that it uses; at least 1 */
    const char *host;
    bool is_speculative, is_killed;
    const struct sc_task_metrics *metrics; /* NULL at its start, and if it reported none */
};

/* How far a task, stage or job has come. */
struct sc_estimate {
    double share;    /* of its work, from 0 to 1 */
    int64_t left_ms; /* negative: unknown */
};

struct sc_stage_estimate {
    uint32_t stage, attempt;
    struct sc_estimate estimate;
};

struct sc_progress_info {
    struct sc_estimate estimate;
    uint64_t splits_done, splits;           /* of a task, in the inputs that it has begun to read */
    const struct sc_stage_estimate *stages; /* of a job */
    uint32_t n_stages;
};

/* For a number from another process or a file, which may be anything. */
static inline double sc_share_clamp(double share) {
    return share > 1 ? 1 : share > 0 ? share : 0;
}

/* Assumes that the rest goes as fast. The first thousandth says too little for that. */
static inline struct sc_estimate sc_estimate_after(double share, int64_t elapsed_ms) {
    share = sc_share_clamp(share);
    return (struct sc_estimate){share, share < 0.001 ? -1 : (int64_t)((double)elapsed_ms * (1 - share) / share)};
}

/* Rounded down, so that 100 means complete. */
static inline unsigned sc_share_percent(double share) {
    return (unsigned)(100 * sc_share_clamp(share));
}

/* An operator of a physical plan. The array is in preorder: a node is followed by the subtrees of its children. */
struct sc_plan_node {
    const char *name, *detail;
    uint32_t n_children;
    uint32_t stage; /* UINT32_MAX: unknown */
    bool has_metrics;
    uint64_t rows, time_ns, peak_bytes, spill_bytes;
    bool has_files; /* a write of files that has ended */
    uint64_t written_files, written_bytes;
    uint32_t algorithms; /* the set that it has used (algorithms.h) */
};

struct sc_plan_info {
    const char *text; /* as EXPLAIN shows it */
    const struct sc_plan_node *nodes;
    uint32_t n_nodes;
};

struct sc_dataset_block { /* what one executor holds of a dataset */
    uint32_t executor, partitions;
    uint64_t memory_bytes, disk_bytes;
};

struct sc_dataset_info {
    uint64_t id;
    const char *name, *storage_level;
    uint32_t partitions;
    const struct sc_dataset_block *blocks;
    uint32_t n_blocks;
};

enum sc_flow_state {
    SC_FLOW_QUEUED,
    SC_FLOW_RUNNING,
    SC_FLOW_COMPLETED,
    SC_FLOW_UNCHANGED, /* a materialized view that was up to date */
    SC_FLOW_FAILED,
    SC_FLOW_SKIPPED, /* a flow that it depends on has failed */
    SC_FLOW_EXCLUDED,
    SC_FLOW_STATE_COUNT
};

static inline const char *sc_flow_state_name(enum sc_flow_state state) {
    return (const char *const[]){"QUEUED", "RUNNING", "COMPLETED", "UNCHANGED", "FAILED", "SKIPPED", "EXCLUDED"}[state];
}

struct sc_flow_info { /* of a pipeline */
    const char *run_id;
    uint32_t number;                  /* in the run; above those of its inputs */
    const char *name, *target, *kind; /* the last: "streaming table" */
    enum sc_flow_state state;
    const uint32_t *inputs; /* the flows that write what it reads */
    uint32_t n_inputs;
};

struct sc_streaming_info {
    const char *id, *run_id, *name;
    /* The rest: of STREAM_PROGRESS. */
    const char *json; /* Spark's StreamingQueryProgress */
    uint64_t batch, input_rows, state_rows, state_bytes;
    double input_rows_per_second, processed_rows_per_second;
};

struct sc_session_info {
    const char *id, *user;
    const char *address; /* of a client of the Thrift server; NULL: it is a session of Spark Connect */
};

#endif
