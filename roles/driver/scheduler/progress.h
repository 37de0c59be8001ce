/* How far a running job has come. */
#ifndef SC_SCHEDULER_PROGRESS_H
#define SC_SCHEDULER_PROGRESS_H

#include "base/arena.h"
#include "base/clock.h"
#include "metrics/events/details.h"

#define SC_PROGRESS_STAGES_MAX 64u

struct sc_stage_progress {
    uint32_t id, n_tasks, n_done;
    bool done;
    uint64_t input_bytes;
    struct sc_estimate estimate;
};

struct sc_job_progress {
    struct sc_estimate estimate;
    uint32_t n_running; /* tasks */
    uint32_t n_stages;  /* that have begun; of more than fit, the last ones */
    struct sc_stage_progress stages[SC_PROGRESS_STAGES_MAX];
};

/* Who wants to know. `report` is called on the thread that waits for the job, once an interval, with no lock held. */
struct sc_job_watch {
    sc_ms interval_ms;
    void (*report)(void *arg, const struct sc_job_progress *progress);
    void *arg;
};

struct sc_sched;
/* No stages if there is no such job. */
void sc_sched_progress(const struct sc_sched *s, sc_ms now, uint32_t job, struct sc_job_progress *ret);

/* The figures of a running job's operators: of the tasks that have succeeded, and of those that run. */
struct sc_live_figures {
    uint32_t first_stage;
    struct sc_op_figures *figures; /* by plan id */
    uint32_t n_figures;
};
/* In `a`. False: there is no such job, or no memory. */
bool sc_sched_live_figures(const struct sc_sched *s, uint32_t job, struct sc_arena *a, struct sc_live_figures *ret);

#endif
