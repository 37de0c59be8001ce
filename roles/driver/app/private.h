#ifndef SC_APP_PRIVATE_H
#define SC_APP_PRIVATE_H

#include <pthread.h>

#include "app.h"
#include "roles/driver/scheduler/scheduler.h"
#include "core.h"
#include "net/block/block.h"
#include "net/loop/pair.h"
#include "net/rpc/rpc.h"
#include "roles/common/proto/master_url.h"
#include "roles/driver/cluster/pool.h"
#include "roles/driver/cluster/standalone/backend.h"
#include "roles/driver/scheduler/progress.h"

struct early { /* early.c; under a->lock */
    struct sc_cursor *cursor; /* of the job; NULL: rows wait for its end */
    sc_ms ask_at;
    bool is_asking;
    struct sc_job_result parts; /* that have finished in a row */
    struct sc_buf blocks;       /* of the running task, which follow the first n_blocks */
    uint32_t n_blocks;
};

/* A job as the session's thread waits for it. */
struct wait {
    struct wait *next;
    const struct sc_query *query;
    const struct sc_conf *conf;
    struct sc_arena mem;
    struct sc_option *task_conf; /* in mem: what tasks look at, of `conf` */
    uint32_t n_task_conf;
    struct sc_job_origin origin;
    const char *description;        /* this and the next three: execution.c; each may be zero */
    struct sc_job_labels labels;
    struct sc_execution *execution;
    struct job_plan *plan;
    struct sc_arena live_mem;       /* of the next; execution.c, under the application's lock until the job is done */
    struct sc_plan_info live_plan;  /* as last emitted; zeroed: it never was */
    const struct sc_retain_job *retain; /* NULL: its rows are returned */
    uint32_t job;
    bool begun;     /* the loop's thread has taken it, and says no more of how that went */
    bool submitted; /* then: it is the scheduler's until released */
    bool done, released;
    bool lacks_shards; /* and its statement has not heard of that yet */
    struct sc_cursor *cursor; /* NULL: its rows are retained */
    const struct sc_job_result *result;
    struct sc_error *why;
    const struct sc_job_watch *watch; /* NULL: nobody wants its progress */
    sc_ms report_at;
    bool has_progress;                /* that has not been reported yet */
    struct sc_job_progress progress;
    uint64_t collector;               /* that gets its accumulator updates; 0: none */
    struct early early;
};

struct sc_app_events { /* events.c */
    bool is_observed;  /* the bus has subscribers; constant, so any thread may read it. The rest is the loop's */
    bool has_started;
    struct sc_when started;
    const char *user;
    struct sc_environment_info environment;
    struct sc_posted_event *held, *last_held; /* until APP_START */
    uint32_t n_held;
    uint64_t n_executions;
};

struct sc_app {
    struct sc_runner runner; /* first: what sessions see */
    struct sc_app_options o;
    struct sc_arena mem;
    struct sc_loop *loop;
    pthread_t thread;
    struct sc_core *core;    /* loop's thread only, as all of this block */
    struct sc_error *executor_lost; /* in local mode; made in advance, since the cause may be a lack of memory */
    struct sc_peers peers;
    struct sc_timer *tick;
    bool ticks_locally; /* local mode has no deadline to watch before a task waits at a barrier */
    struct sc_rpc_server *server;
    struct wait *submitting; /* its job may end before its number is known */
    struct sc_keyring *app_keys;
    struct sc_block_client *blocks; /* for stored results */
    const struct sc_executor_ops *manager_ops; /* NULL: local mode or the standalone master */
    struct sc_manager *manager;
    struct sc_manager_context context;
    struct sc_executor_spec spec;
    struct sc_manager_events events;
    uint32_t planned_executors; /* plans are made for at least so many, since more may come */
    struct sc_master_address masters[SC_MASTERS_MAX]; /* or the manager's endpoint */
    uint32_t n_masters, next_master;
    struct sc_master_search search;
    bool connecting;         /* to a master */
    bool stopping, running;  /* running: the thread must be joined */
    bool ending;             /* the loop ends with the last link */
    unsigned char app_key[SC_KEY_BYTES];
    struct sc_cipher cipher; /* of local files; unrelated to app_key, which workers and cluster managers see */
    const char *host;        /* where executors reach us */
    uint16_t port;
    const char *bind_host;   /* where we listen */
    char instance[33];
    struct sc_bus bus;       /* the options' subscribers, and ours */
    struct sc_app_events announcements;
    struct sc_fair_limits fair; /* constant */
    struct web *web;         /* web.c; NULL: spark.ui.enabled is false */
    struct sc_log_writer *event_log; /* NULL: spark.eventLog.enabled is false */
    struct sc_log_feed *feed;        /* on the loop's thread; NULL: the application is not a JAR */
    struct sc_rpc_traffic traffic;
    struct sc_hook flush;    /* sends what the core wants to say, once links that opened are in place */

    pthread_mutex_t shared_lock; /* of the next six; the loop's thread never takes it */
    struct sc_arena shared_mem;
    struct sc_map shared;        /* by digest: the artifacts that executors may download */
    struct sc_arena copies_mem;
    struct sc_map copies;        /* by the path and version of a file: its copy (copies.c) */
    struct sc_arena unknown_pools_mem;
    struct sc_map unknown_pools; /* that the user was warned of */

    pthread_mutex_t lock;    /* of all below */
    struct sc_stream_metrics *streams;
    struct sc_server_metrics *server_metrics;
    struct sc_update_collector *collectors;
    uint64_t n_collectors;   /* so far */
    pthread_cond_t changed;
    struct wait *waits;
    char app_id[64];
    uint32_t execs_up, execs_expected, slots_each;
    sc_ms first_up; /* when there last was an executor after none */
    bool had_master;
    struct sc_error *master_error; /* why no master answers; NULL: one does, or none was tried */
    uint32_t key_refusals;         /* the attempts in a row that failed for the cluster key */
    struct sc_error *removed;      /* the master has given us up: every later job fails with a copy of it */
};

/* app.c */
void sc_app_flush(struct sc_app *a); /* after every event for the core: sends, and lets sessions see what changed */
void sc_app_forget(struct sc_app *a, struct wait *w); /* releases the job, frees w */
void sc_app_result_lost(struct sc_app *a, struct wait *w, uint32_t part, bool given); /* as sc_sched_result_lost; then wait again */
struct sc_error *sc_app_wait(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel);
struct sc_error *sc_app_submit(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel); /* and waits; forget w in every case */
/* Gives the job that waits for a repair its answer and the settings of this call, and waits as sc_app_submit does. */
struct sc_error *sc_app_resume(struct sc_app *a, struct wait *w, const struct sc_conf *conf, const struct sc_cancel *cancel);
void sc_app_wait_a_little(struct sc_app *a); /* for a->changed, under a->lock */

/* events.c */
struct sc_error *sc_app_prepare_events(struct sc_app *a, struct sc_when started); /* after the last subscription */
void sc_app_emit_start(struct sc_app *a); /* once, as soon as the application has its id */
void sc_app_emit_end(struct sc_app *a);   /* no event follows */

/* environment.c: in `a`. CONFIG_INVALID: spark.redaction.regex is not valid. */
struct sc_error *sc_app_describe_environment(struct sc_arena *a, const struct sc_conf *conf, struct sc_environment_info *ret);

/* pools.c */
struct sc_error *sc_app_read_pools(struct sc_app *a);       /* sets a->fair */
void sc_app_check_pool(struct sc_app *a, const char *name); /* warns once of one that is not defined; NULL is fine */

/* execution.c */
void sc_app_label_job(struct sc_app *a, struct wait *w);                   /* before it is submitted */
uint64_t sc_app_start_execution(struct sc_app *a, struct sc_execution *x); /* on the loop's thread; its id, 0 for NULL */
void sc_app_emit_statement(struct sc_app *a, struct sc_execution *x);      /* there too, right before its end */
void sc_app_measure_job(struct wait *w);                                   /* after it has ended */
void sc_app_emit_live_plan(struct sc_app *a, struct wait *w, bool is_milestone); /* of a running job, on the loop's thread */

/* retain.c: members of the runner. */
struct sc_error *sc_app_retain(struct sc_runner *r, const struct sc_retain_job *job, struct sc_arena *a, struct sc_retained *ret);
void sc_app_drop(struct sc_runner *r, uint32_t stage);
struct sc_error *sc_app_find_lost(struct sc_runner *r, const struct sc_retained_shard *shards, uint32_t n, bool *ret);

/* state.c: a member of the runner. */
void sc_app_evict_state(struct sc_runner *r, const char *run_id);

/* artifacts.c: on the loop's thread. */
void sc_app_serve_artifact(struct sc_app *a, uint64_t peer, const Sc__FetchArtifact *m);

/* Any thread. Shares an open file for good; the caller keeps it open. */
struct sc_error *sc_app_share_open(struct sc_app *app, const char *digest, int fd);

/* copies.c */
void sc_app_free_copies(struct sc_app *app);

/* accumulators.c */
uint64_t sc_app_find_collector(const struct sc_app *a, const struct sc_cancel *cancel); /* under a->lock; 0: none */
void sc_app_deliver_updates(struct sc_app *a, const struct wait *w); /* on the loop's thread, before the job's release */

/* backends.c */
static inline bool sc_app_is_standalone(const struct sc_app *a) { return a->o.master && !a->manager_ops; }
struct sc_error *sc_app_choose_backend(struct sc_app *a);                        /* sets manager_ops, context and masters */
struct sc_error *sc_app_read_scaling(struct sc_app *a, struct sc_core_options *o); /* allocation and decommissioning */
struct sc_error *sc_app_start_backend(struct sc_app *a, const struct sc_core_options *o); /* once the core is there */
void sc_app_stop_backend(struct sc_app *a, bool failed);                         /* after the loop's thread has ended */

/* address.c */
struct sc_error *sc_app_choose_addresses(struct sc_app *a); /* sets host and bind_host; may look names up */
struct sc_error *sc_app_listen_error(const struct sc_app *a, struct sc_error *cause); /* adds the remedy */

/* cursor.c */
/* After success, closing the cursor forgets w. Its own functions are for when the job has succeeded. */
struct sc_error *sc_app_cursor(struct sc_app *a, struct wait *w, const struct sc_cancel *cancel, struct sc_cursor **ret);
/* Before that, these give rows to w->origin.early: of the parts that it has not had yet, unless one cannot be fetched, */
struct sc_error *sc_app_give_parts(struct sc_cursor *cursor, const struct sc_job_result *first_parts, bool *ret_is_lost);
/* or of further blocks of the only task. *ret_n_blocks counts all of those. */
struct sc_error *sc_app_give_blocks(struct sc_cursor *cursor, const struct sc_buf *blocks, uint32_t *ret_n_blocks);

/* early.c */
void sc_app_begin_early(struct sc_app *a, struct wait *w, struct sc_cursor *cursor); /* before the job is submitted */
/* Under a->lock, which it releases to give rows. After an error, or once there can be none, w->early.cursor is NULL. */
struct sc_error *sc_app_poll_early(struct sc_app *a, struct wait *w);
void sc_app_take_blocks(struct sc_app *a, const Sc__ResultBlocks *m); /* on the loop's thread */

/* web.c */
struct sc_error *sc_app_web_start(struct sc_app *a); /* before the core is made */
uint16_t sc_app_web_port(const struct sc_app *a);    /* 0: it is not served yet, or not at all */
struct sc_error *sc_app_web_url(struct sc_runner *r, const struct sc_cancel *cancel, const char **ret); /* of the runner */
void sc_app_take_samples(struct sc_app *a, const Sc__StackSamples *m);
void sc_app_web_stop(struct sc_app *a);              /* before the loop is freed */
void sc_app_web_free(struct sc_app *a);              /* after the core was */

/* event_log.c */
struct sc_error *sc_app_event_log_start(struct sc_app *a); /* before the core is made; may block */
void sc_app_event_log_close(struct sc_app *a);             /* after the last event; blocks */

/* cluster.c */
struct sc_error *sc_app_cluster_start(struct sc_app *a); /* before the loop runs */
void sc_app_connect_worker(void *arg, const char *worker_id, const char *host, uint16_t port);
void sc_app_master_tick(struct sc_app *a); /* looks for a master when there is none */

/* task_conf.c: sets w->task_conf. */
struct sc_error *sc_app_task_conf(const struct sc_app *a, struct wait *w);

#endif
