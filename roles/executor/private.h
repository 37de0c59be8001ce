/* The executor's own structures: what its loop thread and its slots share. */
#ifndef SC_EXECUTOR_PRIVATE_H
#define SC_EXECUTOR_PRIVATE_H

#include <pthread.h>

#include "barrier.h"
#include "base/vec.h"
#include "executor.h"
#include "metrics/account/account.h"
#include "metrics/events/task_metrics.h"
#include "net/loop/post.h"
#include "roles/common/formats/format.h"
#include "roles/executor/dataset/store.h"
#include "roles/executor/operators/join/broadcast.h"
#include "roles/executor/task/watch.h"
#include "suspension.h"

/* Open files and their footers, which the tasks of one job would otherwise each parse again. */
struct job_files {
    uint32_t plans; /* that refer to it; under x->lock */
    struct sc_file_cache *cache;
};

/* A stage as the driver sent it. Decoded by the first task that needs it, then shared; immutable, counted. */
struct plan {
    struct plan *next;
    uint32_t refs;         /* under x->lock */
    uint32_t job, wire, stage_attempt;
    unsigned char hash[16];
    struct sc_arena mem;
    struct sc_str bytes;
    uint64_t n_to_download; /* not 0: a task has yet to download `bytes`, which are that many */
    pthread_mutex_t lock;  /* of those two and stage */
    struct sc_stage *stage;
    const char *time_zone;
    const char *barrier_addresses;
    const struct sc_storage *storage; /* with the job's settings */
    uint32_t batch_rows;
    bool compress;
    struct sc_fetch_limits fetch;
    struct sc_retention retention;
    struct sc_broadcasts *broadcasts;
    struct job_files *files;
    struct sc_shard_group *group; /* where retained rows go; else NULL */
};

/* What there is to see of a task while its plan runs. It lives on the stack of the task's thread. */
struct task_view {
    const struct sc_task_spec *spec;
    const struct sc_shuffle_source *source;
    const struct sc_map_writer *map; /* NULL: it writes no map output */
};

struct task {
    struct task *next;     /* in the queue, then among those that run */
    struct sc_arena mem;
    struct sc_executor *x;
    uint32_t job, wire, stage_attempt, index, attempt, width, first_stage, inline_bytes, size_entries;
    bool express;          /* it does not wait for a slot */
    atomic_int yields;     /* as in sc_task_spec */
    struct plan *plan;
    uint32_t n_splits, n_partitions, n_places;
    struct sc_split *splits;
    uint32_t *partitions;
    struct sc_places **places; /* by stage of the query; NULL: not told of */
    struct sc_places *skewed;  /* in mem: what it reads of places[skew_input], which it replaces; or NULL */
    uint32_t skew_input;
    uint32_t union_branch;     /* as in TaskDescriptor */
    struct sc_cancel cancel;
    struct sc_cancel fetches;  /* below `cancel`: it stops only what the task has yet to fetch */
    struct sc_barrier barrier;
    struct sc_suspension suspension;
    struct sc_result_writer *result; /* while the driver may peek at it; under x->lock */
    const struct task_view *view;    /* while heartbeats may report it; under x->lock */
    struct sc_expected_read *reads;
    uint32_t n_reads;
    bool reports_progress;           /* the driver has asked for that */
    sc_ms reported;                  /* when a heartbeat last had it, or else when it arrived; loop thread */
    const struct sc_storage *storage; /* its plan's, with `cancel` */
    struct sc_usage_account *account; /* NULL: there was no memory for it */
    struct sc_task_metrics metrics;   /* sent with the status */
    Sc__TaskStatus status;     /* what it reports; in mem */
};

struct sc_executor {
    struct sc_executor_options o;
    struct sc_link *driver;    /* NULL: not attached, or closed */
    struct sc_shard_store *shards;
    struct sc_state_registry *states;
    struct sc_python_pool *python;
    struct sc_artifact_store *artifacts;
    struct profile *profile, *named_profiles; /* profile.c; loop thread */
    struct plan *plans;        /* loop thread */
    SC_VEC(struct sc_places *) places; /* loop thread; the newest of each stage */
    struct sc_arena mem;
    uint64_t epoch;            /* highest that the driver has used: lower ones are refused */
    sc_ms decommission_ms;
    struct sc_cipher cipher;   /* o.shuffle.cipher points here if the driver has sent a key */
    struct sc_cancel transfers; /* of blocks; set when it stops */
    struct sc_timer *pulse;    /* heartbeat.c; the loop frees it */
    bool has_pulse;

    pthread_mutex_t lock;      /* of all below */
    pthread_cond_t wake;
    pthread_cond_t answered;   /* a barrier's call, or a suspended task */
    struct task *queue, **queue_end, *running, *done;
    uint32_t n_threads, n_idle, n_running, n_queued;
    uint32_t n_express;              /* of those that run */
    pthread_t *threads;        /* 3 * o.slots + 2 * SC_EXPRESS_TASKS of them at most */
    uint32_t n_beyond;         /* express tasks that wait or run: there are threads for them beyond the slots */
    struct sc_post report;     /* posted while `flushing` */
    bool stopping, flushing;   /* flushing: a call that reports `done` is on its way */
};

/* slots.c */
void sc_executor_enqueue(struct sc_executor *x, struct task *t);
/* release.c */
void sc_executor_task_free(struct task *t); /* not under x->lock */
void sc_executor_plan_unref(struct sc_executor *x, struct plan *p);
/* task_run.c: runs it and fills its status. */
void sc_executor_run_task(struct task *t);
void sc_executor_fail_task(struct task *t, struct sc_error *e); /* owns e */
/* data_metrics.c; any thread. `ops`: the figures of the task's operators, by plan id. */
void sc_executor_add_data_metrics(const struct task_view *view, struct sc_op_metrics *ops, struct sc_task_metrics *to); /* consumes their rows */
/* Those that have done anything, by rising id. In `a`. */
struct sc_error *sc_executor_list_figures(struct sc_arena *a, const struct sc_op_metrics *ops, uint32_t n, Sc__OpFigures ***ret, size_t *ret_n);
/* heartbeat.c */
void sc_executor_show_task(struct task *t, const struct task_view *view); /* NULL: no longer */
void sc_executor_start_pulse(struct sc_executor *x); /* a task has arrived; on the loop's thread */
/* peek.c */
void sc_executor_allow_peek(struct task *t, struct sc_result_writer *w); /* NULL: no longer */
struct sc_error *sc_executor_take_peek(struct sc_executor *x, const Sc__PeekResult *m);
/* profile.c; on the loop's thread */
void sc_executor_take_sample_request(struct sc_executor *x, const Sc__SampleStacks *m);
void sc_executor_profile_task(struct sc_executor *x, struct task *t); /* if its stage is being sampled */
void sc_executor_drop_profiles(struct sc_executor *x);
/* barrier.c */
void sc_executor_take_barrier_reply(struct sc_executor *x, const Sc__BarrierReply *m);
/* transfer.c: requests about whole blocks, which run on block threads. */
struct sc_error *sc_executor_start_transfer(struct sc_executor *x, uint32_t type, const void *msg, size_t n);
/* executor.c: reports what is done; on the loop's thread. */
void sc_executor_report(void *x);

#endif
