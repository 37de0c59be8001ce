/* What the scheduler reports on the listener bus. Every start of a job, stage or task attempt is followed by exactly
 * one end, the ends of inner ones first. Without subscribers nothing is described. */
#include "roles/common/plan/outline.h"
#include "state.h"

#define OPERATORS_MAX 64u /* of a stage; those nearest to its output are listed */
#define PARENTS_MAX 256u

static bool is_observed(const struct sc_sched *s) {
    return s->bus && s->bus->n;
}

/* ---- stages ---- */

/* Fills `names` from its end, so that they lead from the inputs to the output. */
static void list_operators(struct sc_arena *a, const struct sc_plan *p, const char **names, uint32_t *unused) {
    if (!*unused)
        return;
    names[--*unused] = sc_operator_label(a, p);
    for (uint32_t i = p->n_children; i > 0 && *unused; i--)
        list_operators(a, p->children[i - 1], names, unused);
}

/* What there is no memory for is left out. */
static struct sc_stage_info *describe_stage(struct job *j, struct stage *st) {
    struct sc_stage_info *info = &st->info;
    const char *names[OPERATORS_MAX];
    uint32_t unused = OPERATORS_MAX;
    if (info->name)
        return info;
    if (st->plan->output != SC_OUT_RESULT)
        names[--unused] = sc_stage_exchange_name(st->plan);
    list_operators(&j->mem, st->plan->root, names, &unused);
    const uint32_t n_operators = OPERATORS_MAX - unused;
    const uint32_t n_parents = SC_MIN(st->n_inputs, PARENTS_MAX);
    const char **operators = SC_NEW_N(&j->mem, const char *, n_operators);
    uint32_t *parents = SC_NEW_N(&j->mem, uint32_t, n_parents);
    *info = (struct sc_stage_info){.stage = st->wire,
                                   .n_tasks = st->plan->gang,
                                   .name = sc_stage_name(&j->mem, st->plan->root, j->labels.hidden),
                                   .parents = parents,
                                   .operators = operators};
    for (; operators && info->n_operators < n_operators; info->n_operators++)
        operators[info->n_operators] = names[unused + info->n_operators];
    for (; parents && info->n_parents < n_parents; info->n_parents++)
        parents[info->n_parents] = j->stages[st->inputs[info->n_parents]].wire;
    return info;
}

static struct sc_event stage_event(enum sc_event_type type, sc_ms now, const struct job *j, const struct stage *st) {
    return (struct sc_event){.type = type,
                             .at = now,
                             .job = j->event_id,
                             .stage = st->wire,
                             .attempt = st->n_submissions - 1,
                             .execution = j->labels.execution};
}

/* A stage that only had to wait for lost input goes on under the same attempt. */
void sc_sched_emit_stage_start(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    if (st->is_submitted)
        return;
    st->is_submitted = true;
    st->n_submissions++;
    st->started = now;
    if (!is_observed(s))
        return;
    struct sc_stage_info *info = describe_stage(j, st);
    struct sc_event e = stage_event(SC_EV_STAGE_SUBMITTED, now, j, st);
    info->n_tasks = st->n_tasks - st->n_done;
    info->slots = s->counts.slots;
    e.count = info->n_tasks;
    e.stage_info = info;
    sc_bus_emit(s->bus, &e);
}

void sc_sched_emit_stage_end(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st,
                             const struct sc_error *why) {
    const bool was_submitted = st->is_submitted;
    st->is_submitted = false;
    if (!was_submitted || !is_observed(s))
        return;
    struct sc_event e = stage_event(SC_EV_STAGE_COMPLETED, now, j, st);
    for (const struct task *t = st->tasks; t < st->tasks + st->n_tasks; t++) {
        e.rows += t->state == TASK_DONE ? t->rows : 0;
        e.bytes += t->state == TASK_DONE ? t->bytes : 0;
    }
    e.ms = now - st->started;
    e.error = why;
    e.stage_info = &st->info;
    sc_bus_emit(s->bus, &e);
}

void sc_sched_emit_stage_cancelled(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const char *reason) {
    struct sc_error *why = st->is_submitted && is_observed(s) ? SC_ERR(CANCELLED, {"reason", reason}) : NULL;
    sc_sched_emit_stage_end(s, now, j, st, why);
    sc_error_free(why);
}

/* ---- jobs ---- */

/* Adaptive execution numbers stages as it submits them, so of the later ones only the number is known. */
static void list_stages(struct job *j, struct sc_job_info *info) {
    const uint32_t n = SC_MAX(j->n_stages, j->n_planned);
    struct sc_stage_info *stages = SC_NEW_N(&j->mem, struct sc_stage_info, n);
    info->stages = stages;
    for (uint32_t i = 0; stages && i < n; i++) {
        const struct sc_stage_info later = {.stage = j->first_wire + i, .name = "Adaptive stage"};
        stages[info->n_stages++] = i < j->n_stages ? *describe_stage(j, &j->stages[i]) : later;
    }
}

void sc_sched_emit_job_start(struct sc_sched *s, sc_ms now, struct job *j) {
    j->is_announced = true;
    if (!is_observed(s))
        return;
    struct sc_job_info info = {
        .group = j->labels.group, .pool = j->labels.pool, .tags = j->labels.tags, .n_tags = j->labels.n_tags};
    list_stages(j, &info);
    sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_JOB_START,
                                           .at = now,
                                           .job = j->event_id,
                                           .count = SC_MAX(j->n_stages, j->n_planned),
                                           .text = j->description,
                                           .execution = j->labels.execution,
                                           .session = j->labels.session,
                                           .job_info = &info});
}

void sc_sched_emit_job_end(struct sc_sched *s, sc_ms now, struct job *j, const struct sc_error *why) {
    for (struct stage *st = j->stages; st < j->stages + j->n_stages; st++) {
        if (why)
            sc_sched_emit_stage_end(s, now, j, st, why);
        else
            sc_sched_emit_stage_cancelled(s, now, j, st, "the job no longer needs its output");
    }
    if (j->is_announced)
        sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_JOB_END,
                                               .at = now,
                                               .job = j->event_id,
                                               .ms = now - j->started,
                                               .error = why,
                                               .execution = j->labels.execution});
    j->is_announced = false;
}

/* ---- tasks ---- */

static uint32_t largest_partition(const struct job *j, const struct stage *st, const struct task *t) {
    uint32_t largest = t->part_from;
    uint64_t most_bytes = 0;
    for (uint32_t i = 0; i < st->n_inputs; i++) {
        const struct stage *input = &j->stages[st->inputs[i]];
        const uint32_t end = st->is_partitioned[i] ? SC_MIN(t->part_to, input->plan->n_partitions) : 0;
        for (uint32_t p = t->part_from; p < end; p++) {
            if (input->part_bytes[p] > most_bytes)
                largest = p;
            most_bytes = SC_MAX(most_bytes, input->part_bytes[p]);
        }
    }
    return largest;
}

static struct sc_task_info describe_task(const struct sc_sched *s, const struct job *j, const struct stage *st,
                                         const struct task *t) {
    return (struct sc_task_info){.id = t->label.id,
                                 .stage_attempt = st->n_submissions - 1,
                                 .partition = t->part_to > t->part_from ? largest_partition(j, st, t)
                                                                        : (uint32_t)(t - st->tasks),
                                 .slots = SC_MAX(t->label.slots, 1u),
                                 .host = s->execs.v[t->executor].host,
                                 .is_speculative = t->label.is_speculative};
}

/* `e` has what is particular to its type. */
static void emit_task(struct sc_sched *s, const struct job *j, const struct stage *st, const struct task *t,
                      struct sc_event *e) {
    if (!is_observed(s))
        return;
    e->job = j->event_id;
    e->stage = st->wire;
    e->task = (uint32_t)(t - st->tasks);
    e->attempt = t->attempt;
    e->executor = s->execs.v[t->executor].id;
    e->ms = e->at - t->started;
    e->locality = sc_sched_locality(st, t, &s->execs.v[t->executor]);
    e->execution = j->labels.execution;
    sc_bus_emit(s->bus, e);
}

void sc_sched_emit_task_start(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t) {
    const struct sc_task_info info = describe_task(s, j, st, t);
    emit_task(s, j, st, t, &(struct sc_event){.type = SC_EV_TASK_START, .at = now, .task_info = &info});
}

void sc_sched_emit_task_progress(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                                 bool is_milestone) {
    const struct task_report *report = t->label.report;
    const struct sc_progress_info progress = {sc_estimate_after(report->share, now - t->started), report->splits_done,
                                              report->splits};
    struct sc_task_info info = describe_task(s, j, st, t);
    info.metrics = &report->metrics;
    emit_task(s, j, st, t,
              &(struct sc_event){.type = SC_EV_TASK_PROGRESS,
                                 .at = now,
                                 .task_info = &info,
                                 .progress = &progress,
                                 .is_milestone = is_milestone});
}

void sc_sched_emit_task_end(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                            const Sc__TaskStatus *status, const struct sc_error *why) {
    struct sc_task_info info = describe_task(s, j, st, t);
    struct sc_task_metrics metrics = {0};
    if (status && status->n_metrics) {
        memcpy(metrics.v, status->metrics, SC_MIN(status->n_metrics, (size_t)SC_TM_COUNT) * sizeof *metrics.v);
        info.metrics = &metrics;
    } else if (t->label.report) { /* it was killed or lost: this is all that will be known */
        info.metrics = &t->label.report->metrics;
    }
    info.is_killed = why && why->cls == SC_E_CANCELLED;
    if (!why)
        sc_sched_record_task(j, st, &info, now - t->started);
    emit_task(s, j, st, t,
              &(struct sc_event){.type = SC_EV_TASK_END,
                                 .at = now,
                                 .bytes = why ? 0 : t->bytes,
                                 .rows = why ? 0 : t->rows,
                                 .error = why,
                                 .task_info = &info});
}

void sc_sched_emit_task_killed(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                               const char *reason) {
    if (!is_observed(s))
        return;
    struct sc_error *why = SC_ERR(CANCELLED, {"reason", reason});
    sc_sched_emit_task_end(s, now, j, st, t, NULL, why);
    sc_error_free(why);
}

void sc_sched_emit_task_lost(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, const struct task *t,
                             const char *reason) {
    const struct executor *x = &s->execs.v[t->executor];
    if (!is_observed(s))
        return;
    struct sc_error *why = SC_ERR(EXECUTOR_LOST, {"executor", SC_F("%u on %s", x->id, x->host)}, {"reason", reason});
    sc_sched_emit_task_end(s, now, j, st, t, NULL, why);
    sc_error_free(why);
}
