/* The scheduler's own structures. A job, its stages and tasks live in the job's arena; executors in the scheduler's. */
#ifndef SC_SCHEDULER_STATE_H
#define SC_SCHEDULER_STATE_H

#include "base/map.h"
#include "base/vec.h"
#include "roles/common/plan/adaptive.h"
#include "profile.h"
#include "progress.h"
#include "scheduler.h"

#define SC_NO_EXECUTOR UINT32_MAX
#define SC_NO_PLACE UINT32_MAX
#define SC_USER_CODE_WAVES 8u

enum task_state { TASK_PENDING, TASK_ON, TASK_DONE };

struct pin { /* a partition of a dataset that ties a task to an executor */
    const struct sc_plan *scan; /* NULL: the task may run anywhere */
    uint32_t executor;          /* its id */
    uint32_t partition;
};

#define SC_FAILURES_KEPT 3
struct failure {
    uint32_t executor; /* id */
    uint32_t place;
    bool is_strike; /* it counts against the executor if the task succeeds elsewhere */
};

struct task_report { /* the latest TaskProgress of an attempt (progress.c) */
    struct task_report *next; /* among its stage's unused ones */
    double share;
    uint64_t splits_done, splits;
    struct sc_task_metrics metrics;
    struct reported_op {
        uint32_t op, algorithms;
        uint64_t rows, cpu_ns, spilled, peak;
    } *ops;
    uint32_t n_ops, ops_capacity;
};

struct attempt_label { /* as events know an attempt */
    uint64_t id;
    uint32_t slots;
    bool is_speculative;
    struct task_report *report; /* NULL: none has come, or the attempt has ended */
};

struct rival { /* the second of two attempts that run at once; each holds as many slots */
    bool is_on;
    uint32_t attempt, executor;
    sc_ms started;
    struct attempt_label label;
};

struct task_affinity { /* affinity.c */
    uint64_t key;          /* of what the task leaves on its executor; 0: nothing */
    uint32_t executor, id; /* index + 1 and id of the one that has it already; 0: none has */
    bool waits;            /* for that executor, as for a local one */
};

struct skew_piece { /* of a task's partitions, where skew is divided (skew.h); zeroed: it has all of them */
    uint32_t branch;           /* 1 + the root of the only branch of a union that it runs */
    uint32_t input;            /* 1 + the stage of which it reads only … */
    uint32_t map_from, map_to; /* … these map outputs */
};

struct merged_output { /* that has a task's output, in place of its own files */
    uint32_t attempt;  /* 0: there is none */
    uint32_t map, last_map;
};

struct setbacks { /* of one kind, since the job last got further than ever */
    uint32_t n, progress;
};

struct task_audit { /* of its latest success (audit/audit.h) */
    uint64_t rows;     /* that it has read from shuffles */
    bool is_cut_short; /* the plan has wanted no more of them */
    uint64_t output;   /* a hash of its output's sizes */
};

struct stage_audit {
    uint32_t *passes; /* by input: how often the tasks together read it by partitions */
    bool is_void;     /* an input has changed while this attempt was reading it */
};

struct task {
    struct pin pin;
    const struct sc_split *moved_splits; /* in place of the stage's (relocation.c); else NULL */
    struct task_affinity affinity;
    uint8_t state;
    uint32_t attempt;  /* the one that runs or ran, from 0 */
    struct attempt_label label;
    uint32_t launches;
    uint32_t failures; /* those that count */
    struct setbacks lost_outputs, lost_shards;
    uint32_t exceptions;    /* of users' functions, since one was first raised in … */
    uint64_t raised_morsel; /* … this one, the furthest so far */
    uint32_t executor; /* index: where it runs or ran */
    uint32_t avoid;    /* executor that it goes to only when no other is free */
    uint32_t home;     /* index + 1 of an executor that was found on a host of its data */
    uint32_t blamed;   /* id of the executor whose end counted as its failure; UINT32_MAX: none */
    uint32_t slots;    /* that it holds while TASK_ON; 0: it is an express task */
    uint32_t split_from, split_to;
    uint32_t part_from, part_to;
    struct skew_piece piece;
    sc_ms started;
    sc_ms informed;    /* when it was last told where its inputs lie */
    bool is_suspended; /* TASK_ON: it waits for lost input */
    uint32_t place;    /* TASK_DONE: index of the storage that has its output; SC_NO_PLACE: it came with the status, or is empty */
    struct merged_output merged;
    uint32_t merging;  /* the attempt of the last merge that it was given to; 0: none */
    struct sc_job_part result;
    struct sc_str sizes;  /* TASK_DONE: of its partitions (shuffle/sizes.h) */
    uint64_t bytes;       /* their sum */
    uint64_t checksum;    /* of its latest output, also after that is lost */
    uint32_t duration_ms; /* TASK_DONE */
    struct rival rival;
    struct failure failed[SC_FAILURES_KEPT]; /* the latest first */
    uint8_t n_failed;
    uint64_t rows, data_bytes, input_rows;
    struct task_audit audit;
    bool may_have_committed; /* from its launch, until it fails and reports that it has not */
    bool has_finished; /* ever: the accumulator updates of later attempts do not count */
};

enum stage_state { STAGE_WAITING, STAGE_RUNNING, STAGE_DONE };

struct locations { /* of a stage's output, as MapOutputs has them */
    uint32_t generation;
    struct sc_str maps; /* p NULL: not encoded yet */
    uint32_t n_outputs;
    SC_VEC(uint32_t) places;
};

struct merge { /* that an executor was asked for */
    struct merge *next;
    uint32_t attempt, executor, place;
    uint32_t n, *maps; /* rising */
    sc_ms deadline;
};

struct merge_candidates { /* at one place */
    SC_VEC(uint32_t) maps; /* in the order in which they finished */
    size_t first;          /* those before it have been dealt with */
    bool has_failed;       /* no other merge is tried there */
};

struct merging { /* of a stage's outputs (merges.c) */
    SC_VEC(struct merge_candidates) by_place;
    struct merge *running;
    uint32_t n_started, n_places;
    uint64_t n_outputs, bytes; /* of all that were ever candidates */
};

struct barrier { /* of one attempt of a barrier stage (barrier.c) */
    bool is_launched;
    const char *addresses; /* as StagePlan has them */
    /* The call in progress. */
    struct sc_arena mem;
    ProtobufCBinaryData *messages; /* by task; data NULL: it has not called yet */
    uint32_t n_waiting;
    size_t bytes;
    bool gathers;
    sc_ms since;
    const char *failure; /* the answer to all further calls: the tasks are no longer in step */
};

struct stage {
    const struct sc_stage *plan;
    uint8_t state;
    uint32_t wire;        /* number in messages: unique in the application */
    uint32_t attempt;     /* rises when all of it starts over */
    uint32_t generation;  /* of its output's places: rises when they change */
    uint32_t lost_place;  /* where its output was last lost; SC_NO_PLACE: nowhere */
    bool wrote;           /* there may be files of it */
    bool was_read;        /* later stages may have work that rests on its output */
    uint32_t n_tasks, n_done, n_on;
    uint32_t n_suspended; /* of those that are on; none while it is STAGE_RUNNING */
    uint32_t scan_from;   /* no pending task below this one */
    uint64_t n_ran, ran_ms; /* tasks that have ended, and how long they took */
    struct task *tasks;
    const struct sc_split *splits;
    uint32_t n_splits;
    const struct sc_plan *dataset; /* the scan that the splits are of, if it reads a dataset */
    bool *is_partitioned; /* by input: some READ takes only the task's partitions */
    struct sc_stage_output output; /* as it was when it was last complete */
    struct sc_stage_profile profile;
    uint32_t n_inputs;
    uint32_t *inputs;     /* places in the job's stages */
    struct sc_str bytes;  /* encoded plan */
    unsigned char hash[16];
    uint64_t *part_bytes; /* summed over tasks when done; estimates if there are many tasks and partitions (sizes.c) */
    sc_ms started;
    uint64_t input_bytes; /* of attempts that have succeeded */
    struct task_report *unused_reports;
    struct sc_stage_info info; /* this and the next two: events.c */
    uint32_t n_submissions;
    bool is_submitted;
    bool is_waiting;      /* for local slots, while others are idle */
    sc_ms waiting_since;
    uint32_t cpus;        /* slots for each task; of a gang, for each thread */
    bool is_barrier;
    bool commits; /* its tasks commit to a database, so none is started while it `may_have_committed` */
    uint64_t tasks_to_retry; /* with so many, each writes one partition through a connector; 0: never */
    bool lacks_slots;     /* it does not fit on the executors that there are */
    sc_ms lacking_since;
    struct barrier barrier;
    struct locations locations;
    struct merging merging;
    struct stage_audit audit;
    SC_VEC(uint32_t) plan_sent;   /* by executor: 1 when it has the plan */
    SC_VEC(uint32_t) places_sent; /* by executor: generation + 1 that it knows */
};

struct usage { /* of slots, by a job or a pool (fair.c) */
    uint32_t n_running;
    uint64_t served; /* rises with the time of its last launch */
};

struct repair { /* of the datasets that a job reads (relocation.c) */
    bool is_offered;
    struct pin awaited; /* the first that was lost; zeroed: the job does not wait */
    struct sc_map moves; /* by the first id of a shard */
};

struct job {
    struct sc_arena mem;
    uint32_t id, first_wire, n_stages;
    Sc__KeyValue **conf;
    uint32_t n_conf;
    struct stage *stages;
    struct sc_retention retention; /* these four as in sc_sched_job */
    const struct sc_task_share *shares;
    const bool *wanted;
    uint32_t n_shares;
    struct repair repair;
    struct sc_adaptive *adaptive;  /* NULL: the plan is final */
    const struct sc_conf *settings;
    bool has_news;     /* a stage has finished since the last planning */
    uint32_t furthest; /* most tasks that were done at once when output was lost */
    uint32_t progress; /* rises with that, and when a task finishes for the first time */
    bool is_small;     /* it runs one task without waiting for a slot */
    uint32_t allowance; /* in this round, it may start tasks beyond the slots while it runs fewer than so many */
    double work;       /* estimated, in rows */
    bool ended;        /* done was called; waits for release */
    bool given;        /* rows of the result were handed out: they must stay true */
    struct sc_job_result result;
    struct sc_job_part *early; /* early.c: copies of the first n_early parts, which never change */
    uint32_t n_early;
    struct sc_op_figures *figures; /* what tasks that ended well have told */
    uint32_t n_figures;
    SC_VEC(struct sc_str) accumulator_updates;
    const char *description;
    struct sc_job_labels labels;
    uint32_t event_id;  /* its id, until it is resumed to recompute a lost result: events call that a new job */
    uint32_t n_planned; /* stages that were announced for an adaptive job; their numbers stay its own */
    struct pool *pool;  /* NULL unless scheduling is FAIR */
    struct usage usage;
    bool is_satisfied;  /* it can start no more tasks in this round */
    bool is_announced;  /* its JOB_END is yet to come */
    sc_ms reported, milestone; /* progress.c: ages of the job at the latest of each */
    sc_ms started;
    struct job *next;
};

struct id_set { /* from malloc */
    uint32_t *v;
    size_t n;
};

struct executor { /* an entry that is not up is used again */
    uint32_t id, slots, busy;
    uint32_t express; /* tasks that run beyond the slots */
    uint32_t suspended; /* tasks, each of which lends its slot to an express one */
    uint32_t merges;  /* that it is asked for */
    bool up;
    uint32_t place; /* storage */
    struct launch *launch; /* what it gets in this round of assign.c; else NULL */
    uint32_t strikes;
    sc_ms struck, excluded_until; /* the latter 0: it is not excluded */
    bool is_stalled;              /* a rival overtook its attempt, and it has reported nothing since */
    char host[256];
    uint64_t launches;
    bool is_draining;
    bool has_successor;         /* its shards have moved */
    struct id_set shard_stages; /* of which it holds shards */
    struct id_set predecessors; /* executors whose shards it has taken over */
};

struct place { /* where map output lies: a worker's storage */
    char id[128], host[256];
    uint16_t port;
    uint8_t state; /* enum sc_storage_state */
    sc_ms moved;   /* when it was last found at another address */
    char **roots;  /* its directories; unknown until an executor has registered there */
    size_t n_roots;
    sc_ms heard;          /* when its address was last confirmed */
    sc_ms excluded_until; /* 0: it is not excluded, and what follows is false */
    bool has_lost_shards; /* tasks cannot work there with what its executors have retained */
    bool is_isolated;     /* other workers cannot reach it, so its map output is as good as lost */
    uint32_t accuser;     /* the one place that has said so; SC_NO_PLACE: several have */
    sc_ms isolated_since;
    bool has_output;         /* sc_sched_survey_output */
    sc_ms vacated;           /* when output last moved away; 0: never */
    bool is_retired;         /* the entry can be used again, */
    uint32_t retired_before; /* once the jobs below this one are gone */
};

struct sc_sched {
    struct sc_arena mem;
    struct sc_sched_limits limits;
    struct sc_sched_actions act;
    const struct sc_bus *bus;
    struct job *jobs; /* in order of submission */
    uint32_t next_job, next_wire;
    struct pool *pools;
    uint64_t next_attempt;
    sc_ms now;        /* of the latest event */
    uint32_t next_receiver;
    uint32_t cursor;  /* where the next search for a free slot begins */
    struct sc_error *over; /* the application has ended: why no job runs any more */
    SC_VEC(struct executor) execs;
    SC_VEC(struct place) places;
    SC_VEC(uint64_t) has_room; /* a bit for each executor: it is available and has a free slot */
    uint32_t n_expected;       /* sc_sched_expect */
    bool forbids_queues;       /* some job has a stage that needs free slots */
    bool is_contended; /* by several jobs of a server */
    bool may_have_stalled;     /* false: no executor is stalled */
    struct affinity *affinities; /* NULL until the first streaming task has succeeded */
    uint64_t affinity_writes;
    struct sc_sched_counts counts;
};

static inline bool sc_sched_has_lost_output(const struct place *p) { return p->state == SC_STORAGE_LOST || p->is_isolated; }

/* Returns how many there are now. */
static inline uint32_t sc_sched_count_setback(const struct job *j, struct setbacks *s) {
    *s = (struct setbacks){s->progress == j->progress ? s->n + 1 : 1, j->progress};
    return s->n;
}

/* Of a finished task: the attempt in the name of its output. */
static inline uint32_t sc_sched_output_attempt(const struct task *t) { return t->merged.attempt ? t->merged.attempt : t->attempt; }
/* Is there an output with the number of this task? */
static inline bool sc_sched_names_output(const struct stage *st, const struct task *t) {
    return t->state == TASK_DONE && t->place != SC_NO_PLACE && (!t->merged.attempt || st->tasks + t->merged.map == t);
}

/* suspension.c */
/* A task that is on asks to wait for its input. `is_curable`: what it misses is being computed again, or lies elsewhere by now. */
void sc_sched_suspend(struct sc_sched *s, struct job *j, struct stage *st, struct task *t, bool is_curable);
void sc_sched_end_suspension(struct sc_sched *s, struct stage *st, struct task *t); /* if it has one; sends nothing */
void sc_sched_resume_stage(struct sc_sched *s, struct job *j, struct stage *st);
bool sc_sched_has_suspended(const struct job *j);
/* May suspended tasks be waiting for it? Those of other jobs wait for one that repairs a dataset. */
static inline bool sc_sched_is_awaited(const struct job *j, const struct stage *st) { return st->was_read || j->n_shares; }
/* For a task that has found no free slot: an executor where it may borrow one, or SC_NO_EXECUTOR. */
uint32_t sc_sched_choose_lender(const struct sc_sched *s, const struct job *j, const struct stage *st, const struct task *t);
bool sc_sched_free_suspended_memory(struct sc_sched *s, uint32_t executor); /* ends its suspended tasks; false: it has none */
void sc_sched_watch_suspended(struct sc_sched *s, struct job *j); /* after a round: ends them if nothing is being computed for them */

/* merges.c */
void sc_sched_offer_for_merging(struct sc_sched *s, struct job *j, struct stage *st, const struct task *t); /* it has finished */
/* Of a stage that is cut, and whose inputs are complete: starts merges of them. False: it need not wait for any. */
bool sc_sched_awaits_merges(struct sc_sched *s, struct job *j, const struct stage *reader);
void sc_sched_drop_merges(struct sc_sched *s, struct job *j); /* that are late at s->now, or whose executor or job has ended */

/* tasks.c: cuts a stage whose inputs are complete into tasks. */
struct sc_error *sc_sched_cut(struct sc_sched *s, struct job *j, struct stage *st);
/* What another job of the same plan needs to repeat the task with the same rows. */
struct sc_task_share sc_sched_share_of(const struct job *j, const struct task *t);
bool sc_sched_runs_python(const struct sc_plan *p);
/* The slots to cut a stage for: with those of expected executors, and with room to grow, since only waiting tasks
 * make dynamic allocation ask for more. */
uint32_t sc_sched_planned_slots(const struct sc_sched *s);
/* One for each of those slots; or several, if users' code runs on stated partitions, since a retry repeats all of a task's. */
uint64_t sc_sched_wanted_tasks(const struct sc_sched *s, const struct stage *st);
/* A task's share of `total` input bytes, but at least `least` unless the stage runs Python, whose time per byte can be
 * anything. */
uint64_t sc_sched_task_bytes(const struct sc_sched *s, const struct stage *st, uint64_t total, uint64_t least);

/* needs.c */
void sc_sched_find_needs(const struct sc_sched *s, struct stage *st); /* sets cpus, is_barrier and commits */
/* Could another attempt write rows twice? Connectors expect Spark's retries of a partition that has not finished. */
static inline bool sc_sched_would_repeat_commit(const struct stage *st, const struct task *t) {
    return t->may_have_committed && (t->has_finished || !st->tasks_to_retry || st->n_tasks < st->tasks_to_retry);
}
/* Its tasks neither queue up behind others nor run beyond the slots. */
static inline bool sc_sched_needs_free_slots(const struct stage *st) { return st->is_barrier || st->cpus > 1; }
static inline uint32_t sc_sched_free_slots(const struct executor *e) { return e->slots - SC_MIN(e->busy, e->slots); }
/* Of a stage that runs: sets lacks_slots, and fails once there is no point in waiting for executors. */
struct sc_error *sc_sched_check_needs(struct sc_sched *s, sc_ms now, struct stage *st);

/* barrier.c */
/* Sets the executor of every task, if all fit now. */
bool sc_sched_place_barrier(const struct sc_sched *s, struct stage *st);
bool sc_sched_open_barrier(const struct sc_sched *s, struct job *j, struct stage *st); /* after that; false: out of memory */
/* Starts the stage over if one of its tasks has to, and answers calls that can never complete. */
void sc_sched_watch_barrier(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st);
void sc_sched_reset_barrier(struct stage *st);

/* adapt.c */
/* Plans the job again if a stage has finished, and adds the stages that can start now. */
struct sc_error *sc_sched_adapt(struct sc_sched *s, struct job *j);

/* figures.c */
const Sc__OpFigures *sc_sched_find_figures(const Sc__TaskStatus *status, uint32_t op); /* NULL: it has not run */
uint64_t sc_sched_input_rows(const struct sc_plan *root, const Sc__TaskStatus *status);
/* An attempt has succeeded. Called once for each, whether or not the bus has subscribers. */
void sc_sched_record_task(struct job *j, struct stage *st, const struct sc_task_info *task, sc_ms duration_ms);
/* Sets the output and the figures of a stage that is complete. */
void sc_sched_sum_up(const struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint64_t written);

/* events.c. `why` NULL is success. The end of a stage or job that has not started is not emitted. */
void sc_sched_emit_job_start(struct sc_sched *s, sc_ms now, struct job *j);
void sc_sched_emit_job_end(struct sc_sched *s, sc_ms now, struct job *j, const struct sc_error *why); /* its stages' too */
void sc_sched_emit_stage_start(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st);
void sc_sched_emit_stage_end(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct sc_error *why);
void sc_sched_emit_stage_cancelled(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason);
/* Of the attempt that the task's own members describe. `status` may be NULL. A success is also recorded (figures.c). */
void sc_sched_emit_task_start(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t);
void sc_sched_emit_task_end(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                            const Sc__TaskStatus *status, const struct sc_error *why);
void sc_sched_emit_task_killed(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                               const char *reason);
void sc_sched_emit_task_lost(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                             const char *reason);

/* events.c: of an attempt that has a report. */
void sc_sched_emit_task_progress(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t, bool is_milestone);

/* progress.c */
void sc_sched_drop_report(struct stage *st, struct task *t); /* its attempt ends */
bool sc_sched_expect_reads(struct sc_arena *a, const struct job *j, const struct stage *st, const struct task *t, Sc__TaskDescriptor *d); /* false: out of memory */

/* fair.c */
struct sc_error *sc_sched_join_pool(struct sc_sched *s, struct job *j); /* by j->labels.pool, which it corrects */
void sc_sched_leave_pool(struct sc_sched *s, struct job *j);
void sc_sched_count_usage(struct sc_sched *s); /* begins a round */
/* The job that gets the next slot, or without room an express task; NULL: all are satisfied. */
struct job *sc_sched_next_in_line(struct sc_sched *s, bool has_room);
void sc_sched_charge(struct sc_sched *s, struct job *j); /* it has started a task */

/* datasets/datasets.c */
/* Where the tasks of a stage that scans a dataset end among its splits. */
struct sc_error *sc_sched_cut_dataset(struct sc_sched *s, struct job *j, const struct stage *st, uint32_t **ret_ends, uint32_t *ret_n);
void sc_sched_pin(const struct stage *st, struct task *t); /* sets t->pin */
uint32_t sc_sched_find_holder(const struct sc_sched *s, uint32_t id); /* the executor's index; SC_NO_EXECUTOR: it is lost */

/* datasets/relocation.c */
static inline bool sc_sched_awaits_repair(const struct job *j) { return j->repair.awaited.scan != NULL; }
/* Unfinished tasks of the stage that are pinned to a lost executor move, wait, or end the job. False: the job has ended. */
bool sc_sched_check_pins(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st);
void sc_sched_check_all_pins(struct sc_sched *s, sc_ms now); /* of the stages that run */

/* holdings.c */
uint32_t sc_sched_find_executor(const struct sc_sched *s, uint32_t id); /* its index; SC_NO_EXECUTOR: it is not up */
struct place *sc_sched_reusable_place(struct sc_sched *s);              /* NULL: there is none */
struct sc_error *sc_sched_add_shard(struct executor *e, uint32_t stage);
void sc_sched_remove_shards(struct executor *e, uint32_t stage);
void sc_sched_clear_shards(struct executor *e);
bool sc_sched_stands_for(const struct executor *e, uint32_t id); /* it has the shards that this executor made */

/* assign.c: starts stages that can start and fills free slots. Every event ends with it. */
void sc_sched_assign(struct sc_sched *s, sc_ms now);

/* Sends what an executor must know to run a task of the stage: the plan, and where its inputs lie. False: out of memory. */
bool sc_sched_prepare(struct sc_sched *s, struct job *j, struct stage *st, uint32_t executor);
/* Starts a second attempt of a running task in a free slot of this executor, unless out of memory. */
void sc_sched_launch_rival(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t index, uint32_t executor);
/* Cancels the attempt of a task that is TASK_ON, and unplaces it. */
void sc_sched_stop_attempt(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, const char *reason);

/* sizes.c */
uint32_t sc_sched_size_entries(const struct stage *st); /* that each of its tasks may report */
struct sc_error *sc_sched_add_sizes(struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *u);
void sc_sched_remove_sizes(struct stage *st, struct task *t);
/* Bytes of one partition of one finished map; over all maps they add up to st->part_bytes[partition]. Exact if the stage has at most
 * 256 tasks or 64 partitions, and for a partition with at least 1/64 of its map's bytes. Otherwise an unbiased estimate, which may be
 * 0 although there are rows. Takes time in proportion to the map's entries. */
uint64_t sc_sched_map_bytes(const struct stage *st, uint32_t map, uint32_t partition);

/* exclusion.c; executors are given by index */
bool sc_sched_is_available(const struct sc_sched *s, const struct executor *e); /* for tasks that may run anywhere */
void sc_sched_refresh(struct sc_sched *s, uint32_t executor); /* its bit of s->has_room, after any change to it */
void sc_sched_refresh_all(struct sc_sched *s);
void sc_sched_note_failure(const struct sc_sched *s, struct task *t, uint32_t executor, bool is_strike);
void sc_sched_note_success(struct sc_sched *s, sc_ms now, struct task *t);
void sc_sched_note_status(struct sc_sched *s, uint32_t id); /* the executor with this id has reported something */
/* A task that has failed waits for the available executors that are furthest from its failures, busy or not. */
uint32_t sc_sched_best_rank(const struct sc_sched *s, const struct task *t);
bool sc_sched_suits(const struct task *t, const struct executor *e, uint32_t best_rank);
/* A task failed there with e. Adds the host to an error about a file, and excludes the place if the file is its own. False: the disk
 * is full and there is no other. */
bool sc_sched_judge_disk(struct sc_sched *s, sc_ms now, uint32_t place, struct sc_error *e);
void sc_sched_forgive_disks(struct sc_sched *s); /* a job was too large for them, and its files go with it */
/* A task at one place could not reach another; one of them is isolated, which may end jobs. False: the fault is with `from`. */
bool sc_sched_judge_link(struct sc_sched *s, sc_ms now, uint32_t from, uint32_t to, const struct sc_error *e);
/* A pinned task cannot do its work there. If the place is excluded, its shards count as lost. */
void sc_sched_give_up_shards(struct sc_sched *s, sc_ms now, uint32_t place);
void sc_sched_readmit(struct sc_sched *s, struct place *p);
void sc_sched_expire_exclusions(struct sc_sched *s, sc_ms now);

/* affinity.c */
uint64_t sc_sched_state_key(const struct sc_plan *p); /* the same in every batch; 0: the plan has no streaming state */
void sc_sched_find_affinity(const struct sc_sched *s, const struct stage *st, struct task *t); /* sets t->affinity */
/* The index of the executor that t->affinity names, busy or not; SC_NO_EXECUTOR: the task cannot or should not go there. */
uint32_t sc_sched_preferred(const struct sc_sched *s, const struct task *t);
void sc_sched_keep_affinity(struct sc_sched *s, const struct task *t); /* it has succeeded */

/* locality.c */
enum sc_locality sc_sched_locality(const struct stage *st, const struct task *t, const struct executor *e);
bool sc_sched_has_local_executor(const struct sc_sched *s, const struct stage *st, struct task *t); /* busy or not */
/* A slot is idle although the stage has pending tasks: may they now run on any host? */
bool sc_sched_wait_is_over(const struct sc_sched *s, sc_ms now, struct stage *st);

/* speculation.c */
void sc_sched_speculate(struct sc_sched *s, sc_ms now);
void sc_sched_swap_attempts(struct task *t); /* makes its rival the attempt that the task's own members describe */
void sc_sched_stop_rival(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t); /* if it has one */

/* locations.c: of a complete stage, to the executor with this index. False: out of memory. */
bool sc_sched_send_locations(struct sc_sched *s, struct job *j, struct stage *st, uint32_t executor);

/* outputs.c */
bool sc_sched_reads(const struct stage *st, uint32_t input);
/* Every task of the stage again, under a new attempt, so that what the old ones still say is not heard. */
void sc_sched_restart(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason);
/* A task has finished. If its output differs from what has been read, all that rests on it starts over, or the job ends. */
void sc_sched_compare_output(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t, uint64_t checksum);
/* All that lay there is gone: what is still needed of it is made again. */
void sc_sched_lose_place(struct sc_sched *s, sc_ms now, uint32_t place);
/* The output of task `map` could not be read. */
void sc_sched_lose_map(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint32_t map, bool whole_place);
/* Output that nobody needed when its place was lost is needed now. False: the stage's inputs are being made again, or the job has ended. */
bool sc_sched_inputs_there(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st);

/* scheduler.c */
struct sc_error *sc_sched_add_stages(struct job *j, const struct sc_query *q); /* those that it does not have yet */
struct job *sc_sched_find_job(const struct sc_sched *s, uint32_t id); /* also by its number in events; or NULL */
/* The result of a finished task, with where it lies now. Its strings are copies, since another thread reads them. */
struct sc_error *sc_sched_describe_part(const struct sc_sched *s, struct job *j, struct task *t, struct sc_job_part *ret);
void sc_sched_end(struct sc_sched *s, sc_ms now, struct job *j, struct sc_error *why); /* why NULL: it is complete */
void sc_sched_unplace(struct sc_sched *s, struct stage *st, struct task *t); /* a task that is TASK_ON gives its slots back; a rival goes on in its place */
/* All tasks of the stage that run go back to the queue, and their executors are told to stop them. */
void sc_sched_stop_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason);
/* Its tasks that have input left to fetch stop that, and ask to be suspended. The others go on. */
void sc_sched_stop_fetches(struct sc_sched *s, struct job *j, const struct stage *st, const char *reason);
uint32_t sc_sched_find_place(const struct sc_sched *s, const char *storage_id); /* UINT32_MAX: unknown */
struct stage *sc_sched_stage_by_wire(struct sc_sched *s, uint32_t wire, struct job **ret_job);
const struct sc_plan *sc_sched_find_scan(const struct sc_plan *p);

/* plans.c */
void sc_sched_send_plan(struct sc_sched *s, const struct job *j, struct stage *st, uint32_t exec);

/* express.c */
void sc_sched_estimate(struct job *j, const struct sc_query *q); /* sets is_small and work */
void sc_sched_set_allowances(struct sc_sched *s);
bool sc_sched_may_overtake(const struct job *j);
/* For a task that has found no free slot: the executor that may run it beyond its slots, or SC_NO_EXECUTOR. */
uint32_t sc_sched_choose_express(const struct sc_sched *s, const struct job *j, const struct stage *st, const struct task *t);

#endif
