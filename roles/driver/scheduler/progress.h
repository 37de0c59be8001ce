/* How far a running job has come. */
#ifndef SC_SCHEDULER_PROGRESS_H
#define SC_SCHEDULER_PROGRESS_H

#include "base/clock.h"

#define SC_PROGRESS_STAGES_MAX 64u

struct sc_stage_progress {
    uint32_t id, n_tasks, n_done;
    bool done;
};

struct sc_job_progress {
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
void sc_sched_progress(const struct sc_sched *s, uint32_t job, struct sc_job_progress *ret);

#endif
