#include "private.h"

enum { MAX_ATTEMPTS = 32, MAX_PARENTS = 1000 };

struct sc_status_attempt *sc_status_find_attempt(const struct sc_status_stage *stage, uint32_t id) {
    struct sc_status_attempt *attempt = stage->latest;
    while (attempt && attempt->id != id)
        attempt = attempt->previous;
    return attempt;
}

/* Those in this state, also if they have not reported yet: they hold slots. False: none has reported. */
static bool add_unfinished(struct sc_diagnosis *d, const struct sc_link_list *tasks, enum sc_run_state state,
                           sc_ms now) {
    bool has_metrics = false;
    for (const struct sc_link_node *node = tasks->first; node; node = node->next) {
        const struct sc_status_task *task = SC_CONTAINER_OF(node, struct sc_status_task, in_attempt);
        struct sc_task_metrics metrics;
        if (task->run.state != state)
            continue;
        sc_status_task_metrics(task, &metrics);
        const struct sc_task_info info = {.partition = task->partition,
                                          .slots = task->slots,
                                          .host = sc_status_task_host(task->owner->status, task),
                                          .metrics = &metrics};
        sc_diagnosis_add(d, &info, sc_run_duration(&task->run, now));
        has_metrics |= task->metric_mask != 0;
    }
    return has_metrics;
}

/* Of an attempt that has not succeeded, the tasks that run or were killed say most. */
static void diagnose(const struct sc_status_attempt *attempt, sc_ms now, struct sc_finding *ret) {
    const enum sc_run_state state = attempt->run.state;
    struct sc_diagnosis *all = state == SC_RUN_SUCCEEDED ? NULL : sc_diagnosis_copy(attempt->diagnosis);
    bool knows_more = all && add_unfinished(all, &attempt->running_tasks, SC_RUN_RUNNING, now);
    if (all && state != SC_RUN_RUNNING)
        knows_more |= add_unfinished(all, &attempt->finished_tasks, SC_RUN_KILLED, now);
    if (knows_more || attempt->diagnosis)
        sc_diagnose(knows_more ? all : attempt->diagnosis, sc_run_duration(&attempt->run, now), attempt->slots,
                    attempt->stage->operators, ret);
    sc_diagnosis_free(all);
}

void sc_status_finding(const struct sc_status_attempt *attempt, sc_ms now, struct sc_finding *ret) {
    *ret = attempt->finding ? *attempt->finding : (struct sc_finding){0};
    if (!attempt->finding && attempt->run.state == SC_RUN_RUNNING)
        diagnose(attempt, now, ret);
}

static struct sc_status_attempt *new_attempt(struct sc_status *s, struct sc_status_stage *stage, uint32_t id) {
    struct sc_status_attempt *attempt = calloc(1, sizeof *attempt);
    if (!attempt)
        return NULL;
    attempt->stage = stage;
    attempt->status = s;
    attempt->id = id;
    attempt->run.start = attempt->run.end = attempt->first_launch = SC_TIME_UNKNOWN;
    if (stage->latest) /* the first is covered by the limit on stages */
        sc_collection_charge(&s->stages, &stage->entry, sizeof *attempt);
    return attempt;
}

static struct sc_status_stage *need_stage(struct sc_status *s, uint32_t id) {
    struct sc_status_stage *stage = sc_collection_find(&s->stages, id);
    if (stage || !(stage = sc_collection_add(&s->stages, id, sizeof *stage)))
        return stage;
    stage->latest = new_attempt(s, stage, 0);
    if (stage->latest)
        return stage;
    sc_collection_delete(&s->stages, &stage->entry);
    return NULL;
}

static void describe_stage(struct sc_status *s, struct sc_status_stage *stage, const struct sc_stage_info *info) {
    if (info->name)
        sc_status_set_text(&s->stages, &stage->entry, &stage->name, info->name, MAX_NAME_BYTES);
    if (info->n_operators)
        sc_status_set_lines(&s->stages, &stage->entry, &stage->operators, info->operators, info->n_operators);
    uint32_t n = info->parents ? SC_MIN(info->n_parents, (uint32_t)MAX_PARENTS) : 0;
    uint32_t *parents = n ? malloc(n * sizeof *parents) : NULL;
    if (parents)
        memcpy(parents, info->parents, n * sizeof *parents);
    else
        n = 0;
    sc_collection_charge(&s->stages, &stage->entry, ((ptrdiff_t)n - stage->n_parents) * (ptrdiff_t)sizeof *parents);
    free(stage->parents);
    stage->parents = parents;
    stage->n_parents = n;
}

struct sc_status_stage *sc_status_declare_stage(struct sc_status *s, const struct sc_stage_info *info) {
    struct sc_status_stage *stage = need_stage(s, info->stage);
    if (stage && stage->latest->run.state == SC_RUN_PENDING) {
        describe_stage(s, stage, info);
        stage->latest->n_tasks = info->n_tasks;
    }
    return stage;
}

static void end_attempt(struct sc_status_attempt *attempt, enum sc_run_state state, sc_ms at) {
    sc_run_end(&attempt->run, state, at);
    struct sc_finding finding = {0};
    diagnose(attempt, at, &finding);
    sc_diagnosis_free(attempt->diagnosis);
    attempt->diagnosis = NULL;
    if (finding.cause != SC_CAUSE_NONE && !attempt->finding && (attempt->finding = malloc(sizeof finding)))
        *attempt->finding = finding;
}

/* Attempts stay in descending order. One that never ran gives way to the first that does. */
static struct sc_status_attempt *insert_attempt(struct sc_status *s, struct sc_status_stage *stage, uint32_t id) {
    if (stage->latest->run.start == SC_TIME_UNKNOWN) {
        stage->latest->id = id;
        return stage->latest;
    }
    size_t n = 0;
    for (const struct sc_status_attempt *attempt = stage->latest; attempt; attempt = attempt->previous)
        n++;
    struct sc_status_attempt **link = &stage->latest, *attempt = n < MAX_ATTEMPTS ? new_attempt(s, stage, id) : NULL;
    if (!attempt)
        return NULL;
    while (*link && (*link)->id > id)
        link = &(*link)->previous;
    attempt->previous = *link;
    *link = attempt;
    return attempt;
}

struct sc_status_attempt *sc_status_need_attempt(struct sc_status *s, const struct sc_event *e, uint32_t id,
                                                 sc_ms start) {
    struct sc_status_stage *stage = need_stage(s, e->stage);
    if (!stage)
        return NULL;
    struct sc_status_attempt *attempt = sc_status_find_attempt(stage, id);
    if (!attempt && !(attempt = insert_attempt(s, stage, id)))
        return NULL;
    if (attempt->run.start != SC_TIME_UNKNOWN)
        return attempt;
    sc_run_begin(&attempt->run, start);
    attempt->slots = (uint32_t)SC_MIN(s->slots, UINT32_MAX);
    sc_collection_set_finished(&s->stages, &stage->entry, stage->latest->run.state != SC_RUN_RUNNING);
    if (attempt->previous && attempt->previous->run.state == SC_RUN_RUNNING)
        end_attempt(attempt->previous, SC_RUN_FAILED, start);
    struct sc_status_job *job = sc_collection_find(&s->jobs, e->job);
    if (job && !job->entry.is_finished)
        sc_status_link_stage(s, job, stage);
    sc_status_update_jobs(s, stage);
    return attempt;
}

void sc_status_stage_submitted(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_stage *stage = sc_collection_find(&s->stages, e->stage);
    struct sc_status_attempt *attempt = stage ? sc_status_find_attempt(stage, e->attempt) : NULL;
    bool has_run = attempt && attempt->run.start != SC_TIME_UNKNOWN;
    if (!(attempt = sc_status_need_attempt(s, e, e->attempt, e->at)))
        return;
    stage = attempt->stage;
    uint32_t n_tasks = (uint32_t)SC_MIN(e->count, UINT32_MAX);
    /* An attempt that is submitted again recomputes the output that was lost. */
    attempt->n_tasks = has_run ? SC_MAX(attempt->n_tasks, n_tasks) : n_tasks;
    attempt->n_done = attempt->n_tasks - n_tasks;
    sc_run_begin(&attempt->run, attempt->run.start);
    if (e->stage_info) {
        describe_stage(s, stage, e->stage_info);
        attempt->slots = e->stage_info->slots ? e->stage_info->slots : attempt->slots;
    }
    sc_collection_set_finished(&s->stages, &stage->entry, stage->latest->run.state != SC_RUN_RUNNING);
    sc_status_update_jobs(s, stage);
}

void sc_status_stage_completed(struct sc_status *s, const struct sc_event *e) {
    s->stages_completed += !e->error;
    struct sc_status_attempt *attempt = sc_status_need_attempt(s, e, e->attempt, sc_event_start(e));
    if (!attempt)
        return;
    struct sc_status_stage *stage = attempt->stage;
    if (!e->error)
        attempt->n_done = attempt->n_tasks;
    end_attempt(attempt, sc_event_outcome(e), e->at);
    sc_status_set_error(&s->stages, &stage->entry, &attempt->run, e->error);
    sc_collection_set_finished(&s->stages, &stage->entry, stage->latest->run.state != SC_RUN_RUNNING);
    sc_status_update_jobs(s, stage);
}

void sc_status_close_stage(struct sc_status *s, struct sc_status_stage *stage, enum sc_run_state state, sc_ms at) {
    for (struct sc_status_attempt *attempt = stage->latest; attempt; attempt = attempt->previous) {
        sc_status_presume_tasks_killed(s, attempt, at);
        if (attempt->run.state == SC_RUN_PENDING)
            attempt->run.state = SC_RUN_SKIPPED;
        else if (attempt->run.state == SC_RUN_RUNNING)
            end_attempt(attempt, state, at);
    }
    sc_collection_set_finished(&s->stages, &stage->entry, true);
}

void sc_status_delete_stage(struct sc_status *s, void *record) {
    struct sc_status_stage *stage = record;
    for (struct sc_status_attempt *attempt = stage->latest, *previous; attempt; attempt = previous) {
        previous = attempt->previous;
        sc_status_delete_tasks(s, attempt);
        sc_diagnosis_free(attempt->diagnosis);
        free(attempt->finding);
        free(attempt->run.error);
        free(attempt);
    }
    free(stage->name);
    free(stage->operators);
    free(stage->parents);
    sc_collection_delete(&s->stages, &stage->entry);
}
