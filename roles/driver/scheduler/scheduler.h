/* The application's scheduler: stages and tasks of its jobs, placed on its executors.
 *
 * A pure state machine: events in (the functions below), actions out (struct sc_sched_actions). It has no socket, thread,
 * clock or file, and iterates in order of creation only, so the simulator runs this very code. One thread.
 *
 * Faults (docs/design.md, "Fault tolerance"): a failed task is tried again, elsewhere if there is another place, up to max_failures times; map output
 * that is lost is made again by exactly the tasks that made it, and if it then has other rows all that read
 * it start over; every status carries the attempt it speaks of, and older ones are dropped. A job ends exactly once: with all
 * rows or with a typed reason. */
#ifndef SC_DRIVER_SCHEDULER_H
#define SC_DRIVER_SCHEDULER_H

#include <protobuf-c/protobuf-c.h>

#include "holdings.h"
#include "metrics/events/events.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/proto/control.pb-c.h"

struct sc_sched;
struct sc_conf;
struct sc_op_figures; /* common/plan/explain.h */

struct sc_exclusion_limits { /* spark.excludeOnFailure.* */
    sc_ms timeout_ms;        /* 0: nobody is excluded */
    uint32_t max_failed_tasks, max_failed_executors;
};

struct sc_speculation_limits { /* spark.speculation.* */
    bool is_on;
    double multiplier, quantile; /* at least 0; from 0 to 1 */
    sc_ms min_runtime_ms;
    sc_ms threshold_ms; /* 0: none */
};

struct sc_barrier_limits {
    sc_ms sync_ms;          /* spark.barrier.sync.timeout */
    sc_ms slots_wait_ms;    /* for more executors, if a stage does not fit on those that there are */
    uint32_t max_executors; /* with so many there is nothing to wait for; 0: not known */
};

struct sc_merge_limits { /* of map outputs (merges.c) */
    uint64_t read_bytes;  /* they are merged if a reducer's read of each is smaller; 0: never */
    uint32_t saved_reads; /* and if a merge saves so many reads */
};

#define SC_DEFAULT_POOL "default"

struct sc_fair_pool {
    const char *name;
    uint32_t weight, min_share; /* at least 1; in tasks */
    bool is_fair;               /* among its own jobs; else they are served in order */
};

struct sc_fair_limits { /* spark.scheduler.* */
    bool is_on;
    bool is_by_user; /* with is_on: the pools are a server's users, and jobs may overtake (express.c) */
    const struct sc_fair_pool *pools; /* borrowed; any other has weight 1 and no minimum share, and is not fair */
    uint32_t n_pools;
};
const struct sc_fair_pool *sc_fair_find_pool(const struct sc_fair_limits *limits, const char *name); /* or NULL */

struct sc_sched_limits {
    uint64_t epoch;              /* of this driver: executors refuse lower ones */
    uint32_t max_failures;       /* spark.task.maxFailures */
    uint32_t max_stage_attempts; /* how often one task may lose its output, while the job gets no further, before that is given up */
    uint64_t max_partition_bytes; /* of files, for one task */
    uint64_t coalesce_bytes;     /* small partitions are read together up to this size */
    struct sc_exclusion_limits exclusion;
    struct sc_speculation_limits speculation;
    sc_ms locality_wait_ms;      /* spark.locality.wait */
    uint32_t growth_limit;       /* of executors, under dynamic allocation; else 0 */
    struct sc_fair_limits fair;
    struct sc_barrier_limits barrier;
    uint32_t task_cpus;          /* spark.task.cpus; 0 is 1 */
    bool fails_fast;             /* an exception of a user's function ends the job at once */
    struct sc_merge_limits merge;
    uint32_t inline_bytes;       /* spark.sparkc.driver.maxDirectResultSize; 0: its default */
};

/* What one task of the result stage gave, in the order of tasks. Either inline blocks or the place of its stored output. */
struct sc_job_part {
    uint32_t n_blocks;
    const struct sc_str *blocks;
    bool stored; /* fetch partition 0 of map output `map` */
    uint32_t map, attempt;
    const char *storage_id, *host;
    uint16_t port;
    uint64_t rows;
    uint32_t executor; /* that ran it */
    struct sc_task_share share;
};

struct sc_job_result {
    uint32_t stage, stage_attempt; /* of the result stage, as messages number it */
    uint32_t n_parts;
    const struct sc_job_part *parts;
    uint32_t n_figures;
    const struct sc_op_figures *figures; /* of the query's operators, by id */
};

struct sc_sched_actions {
    /* A message for one executor, to be encoded before it returns. */
    void (*send)(void *arg, uint32_t executor, uint32_t type, const ProtobufCMessage *m);
    /* The job has ended. Exactly one of `result` (valid until sc_sched_release) and `why` (owned by the callee) is set. */
    void (*done)(void *arg, uint32_t job, const struct sc_job_result *result, struct sc_error *why);
    /* The output of these stages, first…first+n-1, is no longer needed anywhere. May be called again for some of them: a task that
     * was told to stop had written more. */
    void (*forget)(void *arg, uint32_t job, uint32_t first_stage, uint32_t n);
    void *arg;
    void (*warn)(void *arg, const char *message); /* for the user; may be NULL */
    void (*lacks_shards)(void *arg, uint32_t job); /* relocation.h; NULL if no job awaits repairs */
    void (*progressed)(void *arg, uint32_t job, bool is_milestone); /* after its JOB_PROGRESS; may be NULL */
};

struct sc_error *sc_sched_new(const struct sc_sched_limits *limits, const struct sc_sched_actions *actions, const struct sc_bus *bus,
                              struct sc_sched **ret);
void sc_sched_free(struct sc_sched *s); /* jobs that run end without a call of done */

/* Whose a job is. Each member may be zero. */
struct sc_job_labels {
    uint64_t execution;
    const char *session, *group, *pool;
    const char *const *tags;
    uint32_t n_tags;
    const char *hidden; /* the pattern of a sc_redactor, for the names of its stages */
};

struct sc_sched_job {
    const struct sc_query *query;  /* with all it refers to: must stay until the job is released */
    const char *description;
    const struct sc_option *conf;  /* what tasks look at; copied */
    uint32_t n_conf;
    /* Unless it is SC_RETAIN_NOTHING, the rows stay where they are until sc_sched_drop_shards, and the only block of each part is
     * its manifest. A job that fails leaves no shards. Borrowed as the query is, like all below. */
    struct sc_retention retention;
    /* To run some tasks of an earlier job's last stage again: the shares of all of them, and which to run. The parts of the others
     * have no blocks. n_shares 0: the scheduler cuts the stage. */
    const struct sc_task_share *shares;
    const bool *wanted;
    uint32_t n_shares;
    /* The session's settings, which stay until the job first ends. NULL: an adaptive query runs as it was first planned, like one
     * whose rows are retained. */
    const struct sc_conf *settings;
    struct sc_job_labels labels; /* borrowed as the query is, like the description */
    bool awaits_repairs;         /* until it first ends (relocation.h); else a lost shard ends it with DATASET_LOST */
};
/* `done` may be called from within. */
struct sc_error *sc_sched_submit(struct sc_sched *s, sc_ms now, const struct sc_sched_job *spec, uint32_t *ret_job);
/* Owns why. `job` may also be a number from an event; an unknown or finished job is ignored. */
void sc_sched_cancel(struct sc_sched *s, sc_ms now, uint32_t job, struct sc_error *why);
/* Of a job that has succeeded: what the first finished attempt of each task reported. Valid until sc_sched_release. */
const struct sc_str *sc_sched_accumulator_updates(struct sc_sched *s, uint32_t job, size_t *ret_n);
const struct sc_str *sc_sched_updates_before_failure(struct sc_sched *s, uint32_t job, size_t *ret_n); /* the same of any other job */
/* After done: frees the job, and its output everywhere. */
void sc_sched_release(struct sc_sched *s, uint32_t job);
/* A stored part of the result could not be fetched: done is called once more, with a part that was made again or an error. `given`:
 * rows of other parts were used already, so the rerun must not change them. */
void sc_sched_result_lost(struct sc_sched *s, sc_ms now, uint32_t job, uint32_t part, bool given);
/* Executors free what the tasks of this stage (sc_job_result.stage) have retained. */
void sc_sched_drop_shards(struct sc_sched *s, uint32_t stage);
/* Can what this executor has retained still be read? */
bool sc_sched_holds_shards(const struct sc_sched *s, uint32_t executor);
/* The application is over: every job ends for this reason, also those submitted later. Owns why. */
void sc_sched_abort(struct sc_sched *s, sc_ms now, struct sc_error *why);

struct sc_sched_executor {
    uint32_t id, slots;
    const char *host;
    const char *storage_id; /* where its output lies; outlives it */
    const char *blocks_host;
    uint16_t blocks_port;
    char *const *roots; /* the storage's directories; copied */
    size_t n_roots;
    const struct sc_executor_info *info; /* for the bus; may be NULL */
};
struct sc_error *sc_sched_executor_up(struct sc_sched *s, sc_ms now, const struct sc_sched_executor *e);
/* at_fault: the task it ran may be the reason (a crash), so the failure counts. */
void sc_sched_executor_down(struct sc_sched *s, sc_ms now, uint32_t id, const char *reason, bool at_fault);
/* So many executors are granted and have not registered yet: tasks rather wait for them than go where they have failed. */
void sc_sched_expect(struct sc_sched *s, uint32_t n);
/* After all it was not the fault of what ran there: its whole machine is gone. */
void sc_sched_executor_forgive(struct sc_sched *s, uint32_t id);
/* A suspect place gets no new tasks; a lost one has lost the output stored there. */
enum sc_storage_state { SC_STORAGE_ALIVE, SC_STORAGE_SUSPECT, SC_STORAGE_LOST };
void sc_sched_storage(struct sc_sched *s, sc_ms now, const char *storage_id, enum sc_storage_state state);

/* A storage is served at this address; at a new one if its worker was started again. */
void sc_sched_moved(struct sc_sched *s, sc_ms now, const char *storage_id, const char *host, uint16_t port);
/* Messages from now on carry this epoch, unless theirs is higher. */
void sc_sched_epoch(struct sc_sched *s, uint64_t epoch);

/* Every second: tasks that wait at a busy executor while others have nothing to do are moved there, slow ones get a
 * second attempt, and exclusions end. */
void sc_sched_tick(struct sc_sched *s, sc_ms now);

void sc_sched_status(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__StatusUpdate *u);
/* Keeps the progress of its tasks, and emits that of the jobs for which it is due. It changes no decision. */
void sc_sched_heartbeat(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__ExecutorHeartbeat *m);
void sc_sched_merged(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__OutputsMerged *reply);
void sc_sched_barrier_call(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__BarrierCall *call);
void sc_sched_serve_plan(struct sc_sched *s, uint32_t executor, const Sc__FetchPlan *request);

/* Files of stages with a lower number than this one are needed by nobody. */
uint32_t sc_sched_oldest_stage(const struct sc_sched *s);

/* Figures for gauges and pages. */
struct sc_sched_counts {
    uint32_t jobs, executors, slots, running, pending;
    uint64_t tasks_done, tasks_failed, blocks_lost;
    uint32_t unfinished_jobs;
    uint64_t extra_slots; /* that running and pending tasks need beyond one each */
};
struct sc_sched_counts sc_sched_counts(const struct sc_sched *s);

#endif
