/* A task is added to the totals of everything it belongs to when its event arrives, so evicting it changes none.
 * Each event of a task replaces what the previous one has added. */
#include "base/map.h"
#include "private.h"

_Static_assert(SC_TM_COUNT <= 64, "metric_mask");

/* The totals that a task counts in: the application's, its executor's, its attempt's, its share's and its jobs'. */
struct ledger {
    struct sc_task_totals *totals[4 + SC_STAGE_MAX_JOBS];
    size_t n;
};

static uint64_t share_key(const struct sc_status_attempt *attempt, uint32_t executor) {
    return sc_mix64((uintptr_t)attempt) + executor;
}

struct sc_status_share *sc_status_find_share(const struct sc_status *s, const struct sc_status_attempt *attempt,
                                             uint32_t executor) {
    return sc_collection_find(&s->shares, share_key(attempt, executor));
}

const char *sc_status_task_host(const struct sc_status *status, const struct sc_status_task *task) {
    const struct sc_status_share *share = sc_status_find_share(status, task->owner, task->executor);
    const struct sc_status_executor *executor = sc_collection_find(&status->executors, task->executor);
    return share && share->host ? share->host : executor && executor->host ? executor->host : "";
}

static void need_share(struct sc_status *s, struct sc_status_attempt *attempt, const struct sc_event *e) {
    if (attempt->has_evicted_shares || sc_status_find_share(s, attempt, e->executor))
        return;
    struct sc_status_share *share = sc_collection_add(&s->shares, share_key(attempt, e->executor), sizeof *share);
    if (!share)
        return;
    const struct sc_status_executor *executor = sc_collection_find(&s->executors, e->executor);
    const char *host = e->task_info && e->task_info->host ? e->task_info->host : executor ? executor->host : NULL;
    share->owner = attempt;
    share->executor = e->executor;
    sc_status_set_text(&s->shares, &share->entry, &share->host, host, MAX_NAME_BYTES);
    sc_link_list_append(&attempt->shares, &share->in_attempt);
}

static void open_ledger(struct sc_status *s, struct sc_status_attempt *attempt, uint32_t executor_id,
                        struct ledger *ret) {
    struct sc_status_executor *executor = sc_collection_find(&s->executors, executor_id);
    ret->n = 0;
    ret->totals[ret->n++] = &s->totals;
    if (executor)
        ret->totals[ret->n++] = &executor->totals;
    if (!attempt)
        return;
    struct sc_status_share *share = sc_status_find_share(s, attempt, executor_id);
    ret->totals[ret->n++] = &attempt->totals;
    if (share)
        ret->totals[ret->n++] = &share->totals;
    const struct sc_status_stage *stage = attempt->stage;
    for (uint32_t i = 0; i < stage->n_jobs; i++) {
        struct sc_status_job *job = sc_collection_find(&s->jobs, stage->jobs[i].job);
        uint32_t position = stage->jobs[i].position;
        if (!job || position >= job->n_stages)
            continue;
        enum sc_run_state state = job->stages[position].state;
        bool is_latest = i + 1 == stage->n_jobs;
        if (state != SC_RUN_PENDING && state != SC_RUN_SKIPPED && (is_latest || !job->entry.is_finished))
            ret->totals[ret->n++] = &job->totals;
    }
}

static uint64_t *counter_of(struct sc_task_totals *totals, enum sc_run_state state) {
    switch (state) {
    case SC_RUN_RUNNING:
        return &totals->active;
    case SC_RUN_SUCCEEDED:
        return &totals->succeeded;
    case SC_RUN_KILLED:
        return &totals->killed;
    default:
        return &totals->failed;
    }
}

/* SC_RUN_PENDING: it was not counted. A record that is younger than the task has not counted it either. */
static void recount(const struct ledger *ledger, enum sc_run_state from, enum sc_run_state to) {
    for (size_t i = 0; i < ledger->n; i++) {
        uint64_t *before = counter_of(ledger->totals[i], from);
        *before -= from != SC_RUN_PENDING && *before;
        *counter_of(ledger->totals[i], to) += 1;
    }
}

static struct sc_link_list *list_of(const struct sc_status_task *task) {
    return task->entry.is_finished ? &task->owner->finished_tasks : &task->owner->running_tasks;
}

static void finish_task(struct sc_status *s, struct sc_status_task *task, enum sc_run_state state, sc_ms at) {
    sc_link_list_remove(list_of(task), &task->in_attempt);
    sc_collection_set_finished(&s->tasks, &task->entry, true);
    sc_link_list_append(list_of(task), &task->in_attempt);
    sc_run_end(&task->run, state, at);
}

static void presume_killed(struct sc_status *s, struct sc_status_task *task, sc_ms at) {
    struct ledger ledger;
    open_ledger(s, task->owner, task->executor, &ledger);
    recount(&ledger, SC_RUN_RUNNING, SC_RUN_KILLED);
    finish_task(s, task, SC_RUN_KILLED, at);
    task->is_end_presumed = true;
}

void sc_status_presume_tasks_killed(struct sc_status *s, struct sc_status_attempt *attempt, sc_ms at) {
    while (attempt->running_tasks.n)
        presume_killed(s, SC_CONTAINER_OF(attempt->running_tasks.first, struct sc_status_task, in_attempt), at);
}

static uint64_t task_key(const struct sc_event *e) {
    return sc_mix64((uint64_t)e->stage << 32 | e->task) + (e->task_info ? e->task_info->id : e->attempt);
}

static struct sc_status_attempt *need_attempt_of(struct sc_status *s, const struct sc_event *e, sc_ms start) {
    const struct sc_status_stage *stage = sc_collection_find(&s->stages, e->stage);
    uint32_t id = e->task_info ? e->task_info->stage_attempt : stage ? stage->latest->id : 0;
    struct sc_status_attempt *attempt = sc_status_need_attempt(s, e, id, start);
    if (!attempt)
        return NULL;
    if (attempt->first_launch == SC_TIME_UNKNOWN || start < attempt->first_launch)
        attempt->first_launch = start;
    attempt->by_locality[e->locality]++;
    need_share(s, attempt, e);
    return attempt;
}

static struct sc_status_task *add_task(struct sc_status *s, struct sc_status_attempt *attempt, const struct sc_event *e,
                                       sc_ms start) {
    const struct sc_task_info *info = e->task_info;
    struct sc_status_task *task = sc_collection_add(&s->tasks, task_key(e), sizeof *task);
    if (!task)
        return NULL;
    task->owner = attempt;
    task->id = info ? info->id : s->tasks.n_added - 1;
    task->index = e->task;
    task->attempt = e->attempt;
    task->partition = info ? info->partition : e->task;
    task->executor = e->executor;
    task->slots = info && info->slots ? info->slots : 1;
    task->locality = e->locality;
    task->is_speculative = info && info->is_speculative;
    sc_run_begin(&task->run, start);
    sc_link_list_append(&attempt->running_tasks, &task->in_attempt);
    return task;
}

void sc_status_task_start(struct sc_status *s, const struct sc_event *e) {
    if (sc_collection_find(&s->tasks, task_key(e)))
        return;
    s->by_locality[e->locality]++;
    struct sc_status_attempt *attempt = need_attempt_of(s, e, e->at);
    if (!attempt || !add_task(s, attempt, e, e->at))
        return;
    struct ledger ledger;
    open_ledger(s, attempt, e->executor, &ledger);
    recount(&ledger, SC_RUN_PENDING, SC_RUN_RUNNING);
}

/* False: out of memory, and it keeps those that it had. */
static bool keep_metrics(struct sc_status_task *task, const struct sc_task_metrics *metrics) {
    uint64_t values[SC_TM_COUNT], mask = 0;
    size_t n = 0;
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++) {
        if (!metrics->v[i])
            continue;
        mask |= (uint64_t)1 << i;
        values[n++] = metrics->v[i];
    }
    if (n) {
        uint64_t *kept = realloc(task->metrics, n * sizeof *values);
        if (!kept)
            return false;
        task->metrics = memcpy(kept, values, n * sizeof *values);
    }
    task->metric_mask = mask;
    return true;
}

struct usage {
    uint64_t ms;
    struct sc_task_metrics metrics;
};

/* `task` may be NULL. */
static struct usage counted_usage(const struct sc_status_task *task) {
    struct usage usage = {task ? task->counted_ms : 0};
    if (task)
        sc_status_task_metrics(task, &usage.metrics);
    return usage;
}

/* A record that is younger than the task may have less than is taken back. */
static void replace_usage(const struct ledger *ledger, const struct usage *before, sc_ms ms,
                          const struct sc_task_metrics *metrics) {
    for (size_t i = 0; i < ledger->n; i++) {
        struct sc_task_totals *totals = ledger->totals[i];
        totals->time_ms += (uint64_t)ms - SC_MIN(before->ms, totals->time_ms);
        for (enum sc_task_metric m = 0; m < SC_TM_COUNT; m++)
            if (sc_task_metric_info(m)->merge == SC_MERGE_SUM)
                totals->metrics.v[m] -= SC_MIN(before->metrics.v[m], totals->metrics.v[m]);
        sc_task_metrics_merge(&totals->metrics, metrics);
    }
}

void sc_status_task_progress(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_task *task = sc_collection_find(&s->tasks, task_key(e));
    if (!task || task->entry.is_finished || !e->progress || !e->task_info || !e->task_info->metrics)
        return;
    const struct usage before = counted_usage(task);
    if (!keep_metrics(task, e->task_info->metrics))
        return;
    struct ledger ledger;
    open_ledger(s, task->owner, task->executor, &ledger);
    replace_usage(&ledger, &before, e->ms, e->task_info->metrics);
    task->counted_ms = (uint64_t)e->ms;
    task->splits_done = e->progress->splits_done;
    task->splits = e->progress->splits;
    sc_status_set_progress(&task->progress, e->progress->estimate);
}

static void add_success(struct sc_status *s, struct sc_status_attempt *attempt, const struct sc_event *e) {
    attempt->n_done += attempt->n_done < attempt->n_tasks;
    if (attempt->run.state != SC_RUN_RUNNING)
        return;
    if (attempt == attempt->stage->latest)
        sc_status_update_jobs(s, attempt->stage);
    if (!e->task_info || !e->task_info->metrics)
        return;
    if (attempt->diagnosis || (attempt->diagnosis = sc_diagnosis_new()))
        sc_diagnosis_add(attempt->diagnosis, e->task_info, e->ms);
}

/* Spark ends a task a second time when its output is lost with its executor. */
static void end_again(struct sc_status *s, struct sc_status_task *task, const struct sc_event *e) {
    if (!e->error || task->run.state != SC_RUN_SUCCEEDED)
        return;
    struct ledger ledger;
    open_ledger(s, task->owner, task->executor, &ledger);
    recount(&ledger, SC_RUN_PENDING, SC_RUN_FAILED);
    task->run.state = SC_RUN_FAILED;
    task->owner->n_done -= task->owner->n_done && task->owner->run.state == SC_RUN_RUNNING;
    sc_status_set_error(&s->tasks, &task->entry, &task->run, e->error);
}

/* The end of a task without a start must not bring back a stage that was evicted. */
static bool has_stage_or_job(const struct sc_status *s, const struct sc_event *e) {
    const struct sc_status_job *job = sc_collection_find(&s->jobs, e->job);
    return (job && !job->entry.is_finished) || sc_collection_find(&s->stages, e->stage);
}

void sc_status_task_end(struct sc_status *s, const struct sc_event *e) {
    const struct sc_task_info *info = e->task_info;
    struct sc_status_task *task = sc_collection_find(&s->tasks, task_key(e));
    if (task && task->entry.is_finished && !task->is_end_presumed) {
        end_again(s, task, e);
        return;
    }
    enum sc_run_state from = task ? task->run.state : SC_RUN_PENDING;
    enum sc_run_state to = info && info->is_killed ? SC_RUN_KILLED : sc_event_outcome(e);
    struct sc_status_attempt *attempt = task ? task->owner : NULL;
    if (!task && has_stage_or_job(s, e) && (attempt = need_attempt_of(s, e, sc_event_start(e))))
        task = add_task(s, attempt, e, sc_event_start(e));

    const struct sc_task_metrics basic = {.v = {[SC_TM_SHUFFLE_WRITE_BYTES] = e->bytes, [SC_TM_RESULT_ROWS] = e->rows}};
    const struct sc_task_metrics *metrics = info && info->metrics ? info->metrics : &basic;
    struct ledger ledger;
    open_ledger(s, attempt, task ? task->executor : e->executor, &ledger);
    recount(&ledger, from, to);
    const struct usage before = counted_usage(task);
    replace_usage(&ledger, &before, e->ms, metrics);
    sc_histogram_add(&s->task_ms, (uint64_t)e->ms);
    if (attempt && to == SC_RUN_SUCCEEDED)
        add_success(s, attempt, e);
    if (!task)
        return;
    finish_task(s, task, to, e->at);
    task->is_end_presumed = false;
    task->counted_ms = (uint64_t)e->ms;
    (void)keep_metrics(task, metrics);
    sc_status_set_error(&s->tasks, &task->entry, &task->run, e->error);
}

void sc_status_delete_task(struct sc_status *s, void *record) {
    struct sc_status_task *task = record;
    if (!task->entry.is_finished)
        presume_killed(s, task, s->last_event);
    sc_link_list_remove(list_of(task), &task->in_attempt);
    free(task->metrics);
    free(task->run.error);
    sc_collection_delete(&s->tasks, &task->entry);
}

void sc_status_delete_share(struct sc_status *s, void *record) {
    struct sc_status_share *share = record;
    share->owner->has_evicted_shares = true;
    sc_link_list_remove(&share->owner->shares, &share->in_attempt);
    free(share->host);
    sc_collection_delete(&s->shares, &share->entry);
}

void sc_status_delete_tasks(struct sc_status *s, struct sc_status_attempt *attempt) {
    sc_status_presume_tasks_killed(s, attempt, s->last_event);
    while (attempt->finished_tasks.n)
        sc_status_delete_task(s, SC_CONTAINER_OF(attempt->finished_tasks.first, struct sc_status_task, in_attempt));
    while (attempt->shares.n)
        sc_status_delete_share(s, SC_CONTAINER_OF(attempt->shares.first, struct sc_status_share, in_attempt));
}
