/* Speculation: a task that takes much longer than the others of its stage gets a second attempt elsewhere. The first to
 * finish is the task's only result; the status of the other is dropped like that of any older attempt. */
#include "state.h"

void sc_sched_swap_attempts(struct task *t) {
    const struct rival was = {t->rival.is_on, t->attempt, t->executor, t->started, t->label};
    t->attempt = t->rival.attempt;
    t->executor = t->rival.executor;
    t->started = t->informed = t->rival.started;
    t->label = t->rival.label;
    t->rival = was;
}

/* An executor that was overtaken may be frozen, so it gets nothing more until it reports again. */
void sc_sched_stop_rival(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t) {
    if (!t->rival.is_on)
        return;
    sc_sched_swap_attempts(t);
    if (t->started < t->rival.started)
        s->may_have_stalled = s->execs.v[t->executor].is_stalled = true;
    sc_sched_stop_attempt(s, now, j, st, t, "another attempt has finished");
}

static int by_duration(const void *a, const void *b) {
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Of the stage's finished tasks; SC_NEVER: unknown. */
static sc_ms median_ms(const struct stage *st) {
    uint32_t n = 0, *durations = malloc((st->n_done + (size_t)1) * sizeof *durations);
    if (!durations)
        return SC_NEVER;
    for (const struct task *t = st->tasks; t < st->tasks + st->n_tasks; t++)
        if (t->state == TASK_DONE && t->has_finished)
            durations[n++] = t->duration_ms;
    qsort(durations, n, sizeof *durations, by_duration);
    const sc_ms median = n ? durations[n / 2] : SC_NEVER;
    free(durations);
    return median;
}

/* After how long a task of the stage is slow; SC_NEVER: it is too early to tell. */
static sc_ms slow_ms(const struct sc_sched *s, const struct stage *st) {
    const struct sc_speculation_limits *limits = &s->limits.speculation;
    const uint32_t needed = (uint32_t)(limits->quantile * st->n_tasks);
    const sc_ms median = st->n_done >= SC_MAX(needed, 1u) ? median_ms(st) : SC_NEVER;
    if (median != SC_NEVER) {
        const double ms = SC_MIN(limits->multiplier * (double)median, (double)UINT32_MAX);
        return SC_MAX((sc_ms)ms, limits->min_runtime_ms);
    }
    const bool is_small = (uint64_t)st->n_tasks * s->counts.executors <= s->counts.slots;
    return is_small && limits->threshold_ms ? limits->threshold_ms : SC_NEVER;
}

/* A free slot where the task would go if its attempt had failed, but never on the same executor. */
static uint32_t choose_rival(const struct sc_sched *s, const struct task *t) {
    struct task moved = *t;
    sc_sched_note_failure(s, &moved, t->executor, false);
    const uint32_t best_rank = sc_sched_best_rank(s, &moved);
    for (uint32_t i = 0; i < s->execs.n; i++)
        if (i != t->executor && sc_bit(s->has_room.v, i) && sc_sched_free_slots(&s->execs.v[i]) >= t->slots &&
            sc_sched_suits(&moved, &s->execs.v[i], best_rank))
            return i;
    return SC_NO_EXECUTOR;
}

static void speculate_stage(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    const sc_ms slow = slow_ms(s, st);
    for (uint32_t i = 0; i < st->n_tasks && slow != SC_NEVER; i++) {
        const struct task *t = &st->tasks[i];
        if (t->state != TASK_ON || t->rival.is_on || t->pin.scan || t->slots != st->cpus || now - t->started <= slow)
            continue;
        if (t->failures && t->failures + 1 >= s->limits.max_failures) /* a failing rival must not end the job */
            continue;
        const uint32_t executor = choose_rival(s, t);
        if (executor != SC_NO_EXECUTOR)
            sc_sched_launch_rival(s, now, j, st, i, executor);
    }
}

void sc_sched_speculate(struct sc_sched *s, sc_ms now) {
    for (struct job *j = s->jobs; j && s->limits.speculation.is_on; j = j->next)
        for (uint32_t i = 0; i < j->n_stages && !j->ended; i++)
            if (j->stages[i].state == STAGE_RUNNING && j->stages[i].n_on && !j->stages[i].plan->gang &&
                !j->stages[i].is_barrier && !j->stages[i].commits)
                speculate_stage(s, now, j, &j->stages[i]);
}
