#include "progress.h"

#include "state.h"

void sc_sched_progress(const struct sc_sched *s, uint32_t job, struct sc_job_progress *ret) {
    const struct job *j = s->jobs;
    uint32_t n_begun = 0;
    while (j && j->id != job)
        j = j->next;
    ret->n_running = ret->n_stages = 0;
    for (uint32_t i = 0; j && i < j->n_stages; i++)
        n_begun += j->stages[i].state != STAGE_WAITING;
    for (uint32_t i = 0; j && i < j->n_stages; i++) {
        const struct stage *st = &j->stages[i];
        ret->n_running += st->n_on;
        if (st->state != STAGE_WAITING && n_begun-- <= SC_PROGRESS_STAGES_MAX)
            ret->stages[ret->n_stages++] =
                (struct sc_stage_progress){st->wire, st->n_tasks, st->n_done, st->state == STAGE_DONE};
    }
}
