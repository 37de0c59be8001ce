/* How a session has its queries run: in this process or on a cluster, it cannot tell. Implemented by roles/driver/app.
 * Any thread; each cursor belongs to one thread at a time. */
#ifndef SC_DRIVER_RUNNER_H
#define SC_DRIVER_RUNNER_H

#include "base/cancel.h"
#include "owner.h"
#include "roles/common/conf/conf.h"
#include "roles/common/plan/dataset.h"
#include "roles/driver/scheduler/datasets/relocation.h"

struct sc_op_figures; /* common/plan/explain.h */
struct sc_job_watch;  /* driver/scheduler/progress.h */
struct sc_cache;      /* driver/cache/cache.h */

/* The rows of a finished job, in order. */
struct sc_cursor {
    /* *ret = NULL at the end. The batch is valid until the next call. */
    struct sc_error *(*next)(struct sc_cursor *c, const struct sc_batch **ret);
    void (*close)(struct sc_cursor *c); /* frees it, and the job's output everywhere */
    /* What each operator of the query did, by its id. Until close. */
    const struct sc_op_figures *(*figures)(struct sc_cursor *c, uint32_t *ret_n);
    void (*rewind)(struct sc_cursor *c);               /* the same rows come again, or an error. Not with early rows */
    size_t (*memory_bytes)(struct sc_cursor *c);       /* that its rows take in the driver now. May be NULL */
};

/* With this in its origin, `run` or `retain` returns early, with neither an error nor a result, when the job needs
 * shards that are lost. The job's other tasks go on. The caller must then set `answer` and repeat the call, as often as
 * `job` is set. Zero at first. */
struct sc_job_repair {
    struct wait *job;
    struct sc_shard_ids lost; /* the caller may change it until the next call */
    struct sc_relocation answer;
};

/* A job whose rows stay with the executors (common/plan/dataset.h). */
struct sc_retain_job {
    const struct sc_query *query;
    const struct sc_conf *conf;
    struct sc_job_origin origin;
    const struct sc_cancel *cancel;
    struct sc_retention retention;
    /* To repeat only some tasks of an earlier job with the same plan: the shares of all, and which to run, at least one. */
    const struct sc_task_share *shares;
    const bool *wanted;
    uint32_t n_shares;
};

struct sc_retained_shard {
    struct sc_shard_id id;
    uint32_t executor;
    struct sc_task_share share;
    struct sc_str manifest; /* .p NULL: the task was not run, and nothing else is set */
};

struct sc_retained {
    uint32_t stage;
    uint32_t n_shards;
    struct sc_retained_shard *shards; /* in the order of their rows */
    struct sc_op_figures *figures;    /* as a cursor has them */
    uint32_t n_figures;
};

struct sc_runner {
    /* What to plan for. Waits for a first executor; cancelled by `cancel`, given up after spark.network.timeout without one. */
    struct sc_error *(*topology)(struct sc_runner *r, const struct sc_conf *conf, const struct sc_cancel *cancel, struct sc_topology *ret);
    /* Runs the query to its end; meanwhile origin.early may get rows. `q` must stay until the cursor is closed. When `cancel` is set the call returns within 100 ms and
     * nothing of the job is left. */
    struct sc_error *(*run)(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf, struct sc_job_origin origin,
                            const struct sc_cancel *cancel, struct sc_cursor **ret);
    /* The same with reports of the job's progress. NULL: the runner gives none. */
    struct sc_error *(*run_watched)(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf,
                                    struct sc_job_origin origin, const struct sc_cancel *cancel,
                                    const struct sc_job_watch *watch, struct sc_cursor **ret);
    /* The next three are called only on the engine's own runner, the one that made `cache`.
     * As `run`, but the rows stay until their stage is dropped. *ret lies in `a`. */
    struct sc_error *(*retain)(struct sc_runner *r, const struct sc_retain_job *job, struct sc_arena *a, struct sc_retained *ret);
    void (*drop)(struct sc_runner *r, uint32_t stage); /* takes effect before any later job starts */
    /* ret[i]: the executor of shards[i] is gone. */
    struct sc_error *(*find_lost)(struct sc_runner *r, const struct sc_retained_shard *shards, uint32_t n, bool *ret);
    struct sc_runner *engine; /* the engine's own runner, if this one only stands before it; else NULL */
    struct sc_cache *cache; /* of all sessions that use this runner; NULL: it retains nothing */
    /* Where several threads share a session: calls `fn`, which may wait long but must not touch the session, while the others may
     * use it. `fn` gets a copy of `conf`. Else NULL. */
    struct sc_error *(*yield)(struct sc_runner *r, const struct sc_conf *conf, struct sc_error *(*fn)(const struct sc_conf *conf, void *arg), void *arg);
    /* Executors forget the state of this run of a streaming query, before any later job starts. Never waits. May be NULL. */
    void (*evict_state)(struct sc_runner *r, const char *run_id);
    /* Waits until the web UI listens. *ret lives as long as the runner, and is "" if there is none. May be NULL. */
    struct sc_error *(*web_url)(struct sc_runner *r, const struct sc_cancel *cancel, const char **ret);
};

#endif
