/* What the store holds, for the pages and the REST API to read between two events. Records refer to one another by id,
 * since any of them may be evicted. Times are on the clock of the events. A string may be NULL and is a user's text. */
#ifndef SC_METRICS_STATUS_MODEL_H
#define SC_METRICS_STATUS_MODEL_H

#include "collection.h"
#include "metrics/diagnosis/diagnosis.h"
#include "metrics/events/statement.h"
#include "status.h"

#define SC_TIME_UNKNOWN ((sc_ms)-1)
#define SC_STAGE_MAX_JOBS 8u
#define SC_STREAM_MAX_BATCHES 100u

enum sc_run_state {
    SC_RUN_PENDING,
    SC_RUN_RUNNING,
    SC_RUN_SUCCEEDED,
    SC_RUN_FAILED,
    SC_RUN_KILLED,
    SC_RUN_SKIPPED,
    SC_RUN_UNKNOWN, /* the application ended first */
    SC_RUN_STATE_COUNT
};

/* The life of a job, stage attempt, task, query or session. */
struct sc_status_run {
    sc_ms start, end; /* or SC_TIME_UNKNOWN */
    char *error;
    enum sc_run_state state;
};

/* The latest estimate of a task, stage attempt or job. Read with sc_status_*_estimate. */
struct sc_status_progress {
    bool is_known;
    struct sc_estimate estimate;
};

/* Over all task attempts, evicted ones included; of running ones, as last reported. */
struct sc_task_totals {
    uint64_t active, succeeded, failed, killed, time_ms;
    struct sc_task_metrics metrics;
};

struct sc_status_task {
    struct sc_status_entry entry;
    struct sc_link_node in_attempt;
    struct sc_status_attempt *owner;
    struct sc_status_run run;
    uint64_t id;
    uint32_t index, attempt, partition, executor, slots;
    enum sc_locality locality;
    bool is_speculative;
    bool is_end_presumed; /* its job ended before it did */
    uint64_t metric_mask; /* which metrics are not 0 */
    uint64_t *metrics;    /* those, in order: see sc_status_task_metric */
    uint64_t counted_ms;  /* of its duration, in totals */
    struct sc_status_progress progress;
    uint64_t splits_done, splits;
};

/* What one executor did for a stage attempt. */
struct sc_status_share {
    struct sc_status_entry entry;
    struct sc_link_node in_attempt;
    struct sc_status_attempt *owner;
    uint32_t executor;
    char *host;
    struct sc_task_totals totals;
};

struct sc_status_attempt {
    struct sc_status_attempt *previous;
    struct sc_status_stage *stage;
    uint32_t id, slots;
    const struct sc_status *status;
    struct sc_status_progress progress;
    uint32_t n_tasks, n_done; /* partitions, however many attempts each took */
    struct sc_status_run run;
    sc_ms first_launch;
    struct sc_task_totals totals;
    uint64_t by_locality[SC_LOCALITY_COUNT];
    struct sc_link_list running_tasks, finished_tasks, shares;
    bool has_evicted_shares;
    struct sc_diagnosis *diagnosis; /* while it runs; read with sc_status_finding */
    struct sc_finding *finding;     /* afterwards */
};

struct sc_status_stage {
    struct sc_status_entry entry;     /* key: its id */
    struct sc_status_attempt *latest; /* never NULL */
    char *name;
    char *operators; /* one a line, from the inputs to the output */
    uint32_t *parents, n_parents;
    struct sc_stage_owner {
        uint32_t job, position; /* in the job's `stages` */
    } jobs[SC_STAGE_MAX_JOBS];  /* the latest that need it, oldest first */
    uint32_t n_jobs;
};

/* A stage as one job saw it. */
struct sc_job_stage {
    uint32_t id, n_tasks, n_done;
    enum sc_run_state state;
};

struct sc_status_job {
    struct sc_status_entry entry; /* key: its id */
    struct sc_status_run run;
    uint64_t execution; /* as in events: its execution's id + 1; 0: none */
    char *description, *group, *pool;
    char *tags; /* one a line */
    struct sc_job_stage *stages;
    uint32_t n_stages, stages_capacity;
    uint32_t stages_by_state[SC_RUN_STATE_COUNT];
    uint64_t n_tasks, n_done, n_skipped_tasks;
    struct sc_task_totals totals;
    enum sc_cause cause; /* of its longest stage that has a finding */
    sc_ms cause_ms;
    struct sc_status_progress progress;
};

/* One allocation with its nodes and text. */
struct sc_status_plan {
    size_t bytes;
    const char *text;
    uint32_t n_nodes, n_omitted; /* the last nodes in preorder are omitted from a very large plan */
    struct sc_plan_node nodes[];
};

struct sc_status_execution {
    struct sc_status_entry entry; /* key: its id, from 0 as in Spark */
    struct sc_status_run run;
    char *description, *session;
    struct sc_status_plan *plan; /* NULL: none */
    uint32_t *jobs, n_jobs, jobs_capacity;
    uint64_t n_omitted_jobs;
    char *user;                         /* its session's, until the statement tells */
    struct sc_statement_copy statement; /* its kind is NULL while it runs, and in logs without such events */
    struct sc_arena statement_mem;
};

struct sc_status_executor {
    struct sc_status_entry entry; /* key: its id */
    struct sc_status_run run;     /* error: why it was removed */
    char *host, *stdout_url, *stderr_url;
    uint32_t slots;
    uint64_t memory_bytes;
    struct sc_task_totals totals;
    struct sc_dataset_block cached; /* of all datasets */
};

struct sc_status_dataset {
    struct sc_status_entry entry; /* key: its id */
    char *name, *storage_level;
    uint32_t partitions, n_blocks;
    struct sc_dataset_block *blocks;
    struct sc_dataset_block cached; /* on all executors */
};

struct sc_status_batch {
    uint64_t id, input_rows, state_rows, state_bytes;
    double input_rows_per_second, processed_rows_per_second; /* finite, at least 0 */
    sc_ms at, duration_ms;
};

struct sc_status_stream {
    struct sc_status_entry entry; /* key: sc_status_text_key of its run id */
    struct sc_status_run run;
    char *id, *run_id, *name, *last_progress;
    uint64_t n_batches, input_rows;
    struct sc_status_batch batches[SC_STREAM_MAX_BATCHES]; /* a ring: the n-th is at n % SC_STREAM_MAX_BATCHES */
};

struct sc_status_flow {
    struct sc_status_entry entry; /* key: sc_status_text_key of its run id, plus its number */
    struct sc_status_run run;
    enum sc_flow_state state;
    char *run_id, *name, *target, *kind;
    uint32_t number, n_inputs, *inputs;
    uint64_t rows;
    sc_ms queued;
};

struct sc_status_session {
    struct sc_status_entry entry; /* key: sc_status_text_key of its id */
    struct sc_status_run run;
    char *id, *user, *address;
    uint64_t n_executions;
};

struct sc_status_properties {
    struct sc_property *items; /* sorted by key */
    size_t n;
};

struct sc_status {
    struct sc_collection jobs, stages, tasks, shares, executions, executors, datasets, streams, flows, sessions;
    struct sc_app_summary app; /* without its times */
    struct sc_status_run run;
    sc_ms last_event;
    bool is_thrift_server;
    int64_t unix_offset_ms;
    struct sc_arena environment_mem;
    struct sc_status_properties settings, runtime;

    /* Since the start. */
    struct sc_task_totals totals;
    uint64_t jobs_succeeded, jobs_failed, stages_completed, blocks_lost;
    uint64_t by_locality[SC_LOCALITY_COUNT];
    uint64_t slots; /* of the live executors */
    struct sc_histogram task_ms;
};

static inline int64_t sc_status_unix_ms(const struct sc_status *status, sc_ms at) {
    return at + status->unix_offset_ms;
}

/* 0 for one that never started. */
static inline sc_ms sc_run_duration(const struct sc_status_run *run, sc_ms now) {
    if (run->start == SC_TIME_UNKNOWN)
        return 0;
    sc_ms end = run->end == SC_TIME_UNKNOWN ? now : run->end;
    return SC_MAX(end - run->start, (sc_ms)0);
}

static inline uint64_t sc_status_task_metric(const struct sc_status_task *task, enum sc_task_metric metric) {
    uint64_t bit = (uint64_t)1 << metric;
    return task->metric_mask & bit ? task->metrics[__builtin_popcountll(task->metric_mask & (bit - 1))] : 0;
}

static inline void sc_status_task_metrics(const struct sc_status_task *task, struct sc_task_metrics *ret) {
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++)
        ret->v[i] = sc_status_task_metric(task, i);
}

/* A measure is the sum of a set of metrics that have one unit. */
#define SC_MEASURE(id) ((uint64_t)1 << SC_TM_##id)
#define SC_MEASURE_SHUFFLE_READ (SC_MEASURE(SHUFFLE_LOCAL_BYTES) | SC_MEASURE(SHUFFLE_REMOTE_BYTES))

static inline uint64_t sc_status_task_measure(const struct sc_status_task *task, uint64_t measure) {
    uint64_t sum = 0;
    for (measure &= task->metric_mask; measure; measure &= measure - 1)
        sum += sc_status_task_metric(task, (enum sc_task_metric)__builtin_ctzll(measure));
    return sum;
}

static inline uint64_t sc_status_total_measure(const struct sc_task_totals *totals, uint64_t measure) {
    uint64_t sum = 0;
    for (; measure; measure &= measure - 1)
        sum += totals->metrics.v[__builtin_ctzll(measure)];
    return sum;
}

/* An executor's id as Spark writes it. It lives until the end of the enclosing block. */
#define SC_EXECUTOR_TEXT(id) ((id) == SC_DRIVER_EXECUTOR ? "driver" : sc_fmt_into((char[12]){0}, 12, "%" PRIu32, id))

const char *sc_status_task_host(const struct sc_status *status, const struct sc_status_task *task); /* "": unknown */
uint64_t sc_status_text_key(const char *text);

/* Each returns NULL if there is none. */
struct sc_status_attempt *sc_status_find_attempt(const struct sc_status_stage *stage, uint32_t id);
struct sc_status_share *sc_status_find_share(const struct sc_status *, const struct sc_status_attempt *,
                                             uint32_t executor);
const struct sc_status_job *sc_status_stage_job(const struct sc_status *,
                                                const struct sc_status_stage *); /* the latest */

/* The share is 1 after a success and stays after another end; only what runs has a time left. Without an estimate, as
 * in a log of Spark's, the share is that of finished tasks. A query has that of its latest job. */
struct sc_estimate sc_status_task_estimate(const struct sc_status_task *task);
struct sc_estimate sc_status_attempt_estimate(const struct sc_status_attempt *attempt);
struct sc_estimate sc_status_job_estimate(const struct sc_status_job *job);
struct sc_estimate sc_status_execution_estimate(const struct sc_status *, const struct sc_status_execution *);

/* The diagnosis of an attempt; of a running one, so far. */
void sc_status_finding(const struct sc_status_attempt *attempt, sc_ms now, struct sc_finding *ret);

#endif
