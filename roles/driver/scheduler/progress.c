/* How far jobs have come. A running attempt's latest report stands in for its status and ends with the attempt, so
 * the sums here count every task once, however often it runs. */
#include "progress.h"

#include "roles/common/plan/explain.h"
#include "state.h"

#define READS_MAX 64u
#define REPORTED_OPS_MAX 1000u
#define REPORT_MS 900 /* a little less than the interval of heartbeats */
#define MILESTONE_MIN_MS 5000
#define MILESTONE_MAX_MS 600000
#define MILESTONE_AGE_PARTS 8   /* between the two, the interval is this part of the job's age */
#define LATER_STAGE_WEIGHT 0.25 /* of the mean of those whose duration can be told */
#define RUNNING_SHARE_MAX 0.999

/* ---- tasks ---- */

static uint64_t expected_bytes(const struct stage *input, const struct task *t, bool is_partitioned) {
    const uint32_t n = input->part_bytes ? input->plan->n_partitions : 0;
    uint64_t bytes = 0;
    for (uint32_t p = is_partitioned ? t->part_from : 0; p < (is_partitioned ? SC_MIN(t->part_to, n) : n); p++)
        bytes += input->part_bytes[p];
    return bytes;
}

bool sc_sched_expect_reads(struct sc_arena *a, const struct job *j, const struct stage *st, const struct task *t,
                           Sc__TaskDescriptor *d) {
    const uint32_t n = SC_MIN(st->n_inputs, READS_MAX);
    d->read_stages = SC_NEW_N(a, uint32_t, n);
    d->read_bytes = SC_NEW_N(a, uint64_t, n);
    if (!d->read_stages || !d->read_bytes)
        return false;
    for (uint32_t i = 0; i < n; i++) {
        const struct stage *input = &j->stages[st->inputs[i]];
        d->read_stages[i] = st->inputs[i];
        d->read_bytes[i] = expected_bytes(input, t, st->is_partitioned[i]);
        if (t->piece.input == st->inputs[i] + 1 && input->n_tasks)
            d->read_bytes[i] = d->read_bytes[i] / input->n_tasks * (t->piece.map_to - t->piece.map_from);
    }
    d->n_read_stages = d->n_read_bytes = n;
    return true;
}

void sc_sched_drop_report(struct stage *st, struct task *t) {
    if (!t->label.report)
        return;
    t->label.report->next = st->unused_reports;
    st->unused_reports = t->label.report;
    t->label.report = NULL;
}

static struct task_report *new_report(struct job *j, struct stage *st) {
    struct task_report *report = st->unused_reports;
    if (!report)
        return SC_NEW(&j->mem, struct task_report);
    st->unused_reports = report->next;
    return report;
}

static void keep_operators(struct job *j, struct task_report *report, const Sc__TaskProgress *m) {
    const uint32_t n = (uint32_t)SC_MIN(m->n_figures, (size_t)REPORTED_OPS_MAX);
    if (n > report->ops_capacity) {
        const uint32_t capacity = SC_MAX(n, 2 * report->ops_capacity);
        report->ops = SC_NEW_N(&j->mem, struct reported_op, capacity);
        report->ops_capacity = report->ops ? capacity : 0;
    }
    for (report->n_ops = 0; report->ops && report->n_ops < n; report->n_ops++) {
        const Sc__OpFigures *f = m->figures[report->n_ops];
        report->ops[report->n_ops] =
            (struct reported_op){f->op, f->algorithms, f->rows, f->cpu_ns, f->spilled, f->peak};
    }
}

/* Of the attempt that the task's own members describe. Without memory it is dropped. */
static void keep_report(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, struct task *t,
                        const Sc__TaskProgress *m) {
    if (!t->label.report && !(t->label.report = new_report(j, st)))
        return;
    struct task_report *report = t->label.report;
    report->share = SC_MIN(sc_share_clamp(m->share), RUNNING_SHARE_MAX);
    report->splits_done = m->splits_done;
    report->splits = m->splits;
    for (size_t i = 0; i < SC_TM_COUNT; i++)
        report->metrics.v[i] = i < m->n_metrics ? m->metrics[i] : 0;
    keep_operators(j, report, m);
    sc_sched_emit_task_progress(s, now, j, st, t, false);
}

/* A copy of the task whose own members describe its second attempt. */
static struct task as_rival(const struct task *t) {
    struct task copy = *t;
    sc_sched_swap_attempts(&copy);
    return copy;
}

static void take_report(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__TaskProgress *m) {
    struct job *j = NULL;
    struct stage *st = sc_sched_stage_by_wire(s, m->stage, &j);
    if (!st || j->ended || m->stage_attempt != st->attempt || m->task >= st->n_tasks)
        return;
    struct task *t = &st->tasks[m->task];
    const bool is_rival = t->rival.is_on && t->rival.attempt == m->attempt;
    const sc_ms informed = t->informed;
    if (is_rival)
        sc_sched_swap_attempts(t);
    if (t->state == TASK_ON && t->attempt == m->attempt && s->execs.v[t->executor].id == executor)
        keep_report(s, now, j, st, t, m);
    if (is_rival)
        sc_sched_swap_attempts(t);
    t->informed = informed;
}

/* Of the attempt that has come furthest; NULL: none. */
static const struct task_report *leading_report(const struct task *t) {
    const struct task_report *own = t->state == TASK_ON ? t->label.report : NULL;
    const struct task_report *rival = t->state == TASK_ON && t->rival.is_on ? t->rival.label.report : NULL;
    return !own || (rival && rival->share > own->share) ? rival : own;
}

/* ---- stages and jobs ---- */

/* *ret_ms: since its first launch, for the time before that says nothing of its speed. */
static struct sc_stage_progress survey_stage(const struct stage *st, sc_ms now, sc_ms *ret_ms) {
    struct sc_stage_progress p = {st->wire, st->n_tasks, st->n_done, st->state == STAGE_DONE, st->input_bytes, {1, 0}};
    double done = st->n_done;
    *ret_ms = p.done ? st->profile.duration_ms : 0;
    if (p.done)
        return p;
    for (const struct task *t = st->tasks; t && t < st->tasks + st->n_tasks; t++) {
        const struct task_report *report = leading_report(t);
        done += report ? report->share : 0;
        p.input_bytes += report ? report->metrics.v[SC_TM_INPUT_BYTES] : 0;
        if (t->state != TASK_PENDING)
            *ret_ms = SC_MAX(*ret_ms, now - t->started);
    }
    p.estimate = sc_estimate_after(st->n_tasks ? done / st->n_tasks : 0, *ret_ms);
    return p;
}

/* A stage weighs as much as it has taken or is expected to take. */
struct balance {
    double done_ms, all_ms;
    uint32_t n_known;
    double unknown_ms; /* so far, of the running stages whose duration cannot be told */
    double left_ms;    /* of the running stage that ends last */
};

static void weigh_stage(struct balance *b, struct sc_estimate estimate, sc_ms ms) {
    if (estimate.left_ms < 0) {
        b->unknown_ms += (double)ms;
        return;
    }
    b->n_known++;
    b->done_ms += (double)ms;
    b->all_ms += (double)(ms + estimate.left_ms);
    b->left_ms = SC_MAX(b->left_ms, (double)estimate.left_ms);
}

static struct sc_estimate estimate_job(const struct job *j, const struct balance *b) {
    const uint32_t n_stages = j->adaptive ? SC_MAX(j->n_stages + 1, j->n_planned) : j->n_stages;
    if (b->all_ms <= 0)
        return (struct sc_estimate){0, -1};
    const double later_ms = (n_stages - b->n_known) * LATER_STAGE_WEIGHT * b->all_ms / b->n_known;
    const double share = b->done_ms / (b->all_ms + SC_MAX(later_ms, b->unknown_ms));
    /* A stage that has outlasted the guess without moving may take any time. */
    return (struct sc_estimate){SC_MIN(share, RUNNING_SHARE_MAX),
                                b->unknown_ms > later_ms ? -1 : (int64_t)(b->left_ms + later_ms)};
}

static void survey_job(const struct job *j, sc_ms now, struct sc_job_progress *ret) {
    struct balance balance = {0};
    uint32_t n_begun = 0;
    ret->n_running = ret->n_stages = 0;
    for (uint32_t i = 0; i < j->n_stages; i++)
        n_begun += j->stages[i].state != STAGE_WAITING;
    for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++) {
        sc_ms ms;
        ret->n_running += st->n_on;
        if (st->state == STAGE_WAITING)
            continue;
        const struct sc_stage_progress progress = survey_stage(st, now, &ms);
        weigh_stage(&balance, progress.estimate, ms);
        if (n_begun-- <= SC_PROGRESS_STAGES_MAX)
            ret->stages[ret->n_stages++] = progress;
    }
    ret->estimate = estimate_job(j, &balance);
}

static const struct job *find_job(const struct sc_sched *s, uint32_t id) {
    const struct job *j = s->jobs;
    while (j && j->id != id)
        j = j->next;
    return j;
}

void sc_sched_progress(const struct sc_sched *s, sc_ms now, uint32_t job, struct sc_job_progress *ret) {
    const struct job *j = find_job(s, job);
    ret->estimate = (struct sc_estimate){0, -1};
    ret->n_running = ret->n_stages = 0;
    if (j)
        survey_job(j, now, ret);
}

static void add_operators(struct sc_live_figures *to, const struct task_report *report) {
    for (uint32_t i = 0; report && i < report->n_ops; i++) {
        const struct reported_op *op = &report->ops[i];
        if (op->op >= to->n_figures)
            continue;
        struct sc_op_figures *f = &to->figures[op->op];
        f->rows += op->rows;
        f->cpu_ns += op->cpu_ns;
        f->spilled += op->spilled;
        f->algorithms |= op->algorithms;
        f->peak = SC_MAX(f->peak, op->peak);
    }
}

bool sc_sched_live_figures(const struct sc_sched *s, uint32_t job, struct sc_arena *a, struct sc_live_figures *ret) {
    const struct job *j = find_job(s, job);
    if (!j || !j->figures)
        return false;
    *ret = (struct sc_live_figures){j->first_wire, SC_NEW_N(a, struct sc_op_figures, j->n_figures), j->n_figures};
    if (!ret->figures)
        return false;
    memcpy(ret->figures, j->figures, j->n_figures * sizeof *j->figures);
    for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++)
        for (uint32_t i = 0; st->n_on && i < st->n_tasks; i++)
            add_operators(ret, leading_report(&st->tasks[i]));
    return true;
}

/* ---- events ---- */

static void emit_milestones(struct sc_sched *s, sc_ms now, struct job *j, struct stage *st) {
    for (const struct task *t = st->tasks; st->n_on && t < st->tasks + st->n_tasks; t++) {
        if (t->state == TASK_ON && t->label.report)
            sc_sched_emit_task_progress(s, now, j, st, t, true);
        if (t->state == TASK_ON && t->rival.is_on && t->rival.label.report) {
            const struct task rival = as_rival(t);
            sc_sched_emit_task_progress(s, now, j, st, &rival, true);
        }
    }
}

static void emit_job(struct sc_sched *s, sc_ms now, struct job *j, bool is_milestone) {
    struct sc_job_progress survey;
    struct sc_stage_estimate stages[SC_PROGRESS_STAGES_MAX];
    survey_job(j, now, &survey);
    struct sc_progress_info progress = {survey.estimate, .stages = stages};
    for (const struct sc_stage_progress *p = survey.stages; p < survey.stages + survey.n_stages; p++) {
        const struct stage *st = &j->stages[p->id - j->first_wire];
        if (st->is_submitted)
            stages[progress.n_stages++] = (struct sc_stage_estimate){p->id, st->n_submissions - 1, p->estimate};
    }
    for (uint32_t i = 0; is_milestone && i < j->n_stages; i++)
        emit_milestones(s, now, j, &j->stages[i]);
    sc_bus_emit(s->bus, &(struct sc_event){.type = SC_EV_JOB_PROGRESS,
                                           .at = now,
                                           .job = j->event_id,
                                           .execution = j->labels.execution,
                                           .progress = &progress,
                                           .is_milestone = is_milestone});
    if (s->act.progressed)
        s->act.progressed(s->act.arg, j->id, is_milestone);
}

void sc_sched_heartbeat(struct sc_sched *s, sc_ms now, uint32_t executor, const Sc__ExecutorHeartbeat *m) {
    for (size_t i = 0; i < m->n_tasks; i++)
        take_report(s, now, executor, m->tasks[i]);
    for (struct job *j = s->bus && s->bus->n ? s->jobs : NULL; j; j = j->next) {
        const sc_ms age = now - j->started;
        if (j->ended || !j->is_announced || age - j->reported < REPORT_MS)
            continue;
        const sc_ms pause = SC_MIN(j->milestone / MILESTONE_AGE_PARTS, (sc_ms)MILESTONE_MAX_MS);
        const bool is_milestone = age - j->milestone >= SC_MAX(pause, (sc_ms)MILESTONE_MIN_MS);
        j->reported = age;
        j->milestone = is_milestone ? age : j->milestone;
        emit_job(s, now, j, is_milestone);
    }
}
