#include "early.h"

#include "roles/common/plan/optimizations.h"
#include "roles/common/proto/messages.h"
#include "state.h"

static struct stage *running_result(struct job *j) {
    struct stage *last = j && !j->ended && !j->adaptive ? &j->stages[j->n_stages - 1] : NULL;
    const bool is_allowed = last && !last->is_barrier && sc_optimizes(last->plan->excluded, SC_OPTIMIZE_EARLY_ROWS);
    return is_allowed && last->tasks ? last : NULL;
}

/* A fault restarts the readers of an indeterminate stage, and the whole query if it has lost part of a dataset. */
static bool keeps_finished_parts(const struct job *j) {
    for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        if (st->dataset || st->is_barrier || (!st->plan->determinate && st->plan->output != SC_OUT_RESULT))
            return false;
    return true;
}

void sc_sched_first_parts(struct sc_sched *s, uint32_t job, struct sc_job_result *ret) {
    struct job *j = sc_sched_find_job(s, job);
    struct stage *last = running_result(j);
    if (!last || last->plan->gang || !keeps_finished_parts(j))
        return;
    if (!j->early && !(j->early = SC_NEW_N(&j->mem, struct sc_job_part, last->n_tasks)))
        return;
    for (; j->n_early < last->n_tasks && last->tasks[j->n_early].state == TASK_DONE; j->n_early++) {
        struct sc_error *e = sc_sched_describe_part(s, j, &last->tasks[j->n_early], &j->early[j->n_early]);
        if (e) { /* the job's end reports a lasting lack of memory */
            sc_error_free(e);
            break;
        }
    }
    *ret = (struct sc_job_result){
        .stage = last->wire, .stage_attempt = last->attempt, .n_parts = j->n_early, .parts = j->early};
}

bool sc_sched_peek(struct sc_sched *s, uint32_t job, uint32_t first) {
    const struct stage *last = running_result(sc_sched_find_job(s, job));
    if (!last || !last->plan->gang || !s->limits.fails_fast)
        return false;
    const struct task *t = &last->tasks[0];
    if (t->state != TASK_ON || t->launches != 1)
        return false;
    Sc__PeekResult m = SC__PEEK_RESULT__INIT;
    m.job = job;
    m.stage = last->wire;
    m.attempt = t->attempt;
    m.first = first;
    s->act.send(s->act.arg, s->execs.v[t->executor].id, SC_MSG_PeekResult, &m.base);
    return true;
}
