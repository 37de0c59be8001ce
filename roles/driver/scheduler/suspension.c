/* Tasks that wait for lost input. On hundreds of machines, nearly all readers of a stage miss something when one of
 * them is lost, so starting them over would cost far more than the loss itself.
 *
 * A suspended task keeps its slot and its memory. The maps that it waits for borrow that slot, as express tasks. If
 * they cannot, for lack of memory or because they need several slots, the suspended tasks start over after all. */
#include "state.h"

static void answer(struct sc_sched *s, const struct stage *st, const struct task *t, bool is_refused) {
    Sc__ResumeTask m = SC__RESUME_TASK__INIT;
    m.stage = st->wire;
    m.task = (uint32_t)(t - st->tasks);
    m.attempt = t->attempt;
    m.is_refused = is_refused;
    s->act.send(s->act.arg, s->execs.v[t->executor].id, SC_MSG_ResumeTask, &m.base);
}

void sc_sched_end_suspension(struct sc_sched *s, struct stage *st, struct task *t) {
    s->execs.v[t->executor].suspended -= t->is_suspended;
    st->n_suspended -= t->is_suspended;
    t->is_suspended = false;
}

static void resume(struct sc_sched *s, struct job *j, struct stage *st, struct task *t) {
    sc_sched_end_suspension(s, st, t);
    t->informed = s->now;
    answer(s, st, t, !sc_sched_prepare(s, j, st, t->executor));
}

void sc_sched_suspend(struct sc_sched *s, struct job *j, struct stage *st, struct task *t, bool is_curable) {
    struct executor *e = &s->execs.v[t->executor];
    if (!is_curable || t->rival.is_on || !t->slots || st->is_barrier || !sc_sched_is_available(s, e)) {
        answer(s, st, t, true);
    } else if (st->state == STAGE_RUNNING) {
        resume(s, j, st, t);
    } else if (!t->is_suspended) {
        t->is_suspended = true;
        st->n_suspended++;
        e->suspended++;
    }
}

void sc_sched_resume_stage(struct sc_sched *s, struct job *j, struct stage *st) {
    for (struct task *t = st->tasks; st->n_suspended && t < st->tasks + st->n_tasks; t++)
        if (t->is_suspended)
            resume(s, j, st, t);
}

bool sc_sched_has_suspended(const struct job *j) {
    for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        if (st->n_suspended)
            return true;
    return false;
}

uint32_t sc_sched_choose_lender(const struct sc_sched *s, const struct job *j, const struct stage *st,
                                const struct task *t) {
    if (!sc_sched_is_awaited(j, st))
        return SC_NO_EXECUTOR;
    const uint32_t best_rank = sc_sched_best_rank(s, t);
    for (uint32_t i = 0; i < s->execs.n; i++) {
        const struct executor *e = &s->execs.v[i];
        if (e->express < e->suspended && sc_sched_is_available(s, e) &&
            (t->pin.scan ? sc_sched_stands_for(e, t->pin.executor) : sc_sched_suits(t, e, best_rank)))
            return i;
    }
    return SC_NO_EXECUTOR;
}

/* On one executor, or on all with SC_NO_EXECUTOR. */
static void stop_suspended(struct sc_sched *s, struct job *j, uint32_t executor) {
    for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        for (struct task *t = st->tasks; st->n_suspended && t < st->tasks + st->n_tasks; t++)
            if (t->is_suspended && (executor == SC_NO_EXECUTOR || t->executor == executor)) {
                sc_sched_end_suspension(s, st, t);
                answer(s, st, t, true);
            }
}

bool sc_sched_free_suspended_memory(struct sc_sched *s, uint32_t executor) {
    const bool has_some = s->execs.v[executor].suspended > 0;
    for (struct job *j = s->jobs; j && has_some; j = j->next)
        stop_suspended(s, j, executor);
    return has_some;
}

/* Is a dataset being repaired, or is that still being planned? Any other job might be needed for it, and lack slots. */
static bool is_repair_under_way(const struct sc_sched *s) {
    bool is_alone = true;
    for (const struct job *j = s->jobs; j; j = j->next) {
        is_alone &= j->ended || sc_sched_awaits_repair(j);
        for (const struct stage *st = j->stages; j->n_shares && st < j->stages + j->n_stages; st++)
            if (st->n_on > st->n_suspended)
                return true;
    }
    return is_alone;
}

void sc_sched_watch_suspended(struct sc_sched *s, struct job *j) {
    bool is_recovering = sc_sched_awaits_repair(j) && is_repair_under_way(s);
    for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        is_recovering |= (st->was_read && st->n_on > st->n_suspended) || st->merging.running;
    if (!is_recovering)
        stop_suspended(s, j, SC_NO_EXECUTOR);
}
