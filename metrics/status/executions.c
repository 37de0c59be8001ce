#include "plan_tree.h"
#include "private.h"

enum { MAX_DETAIL_BYTES = 1024, MAX_EXECUTION_JOBS = 1024 };

static size_t kept_size(const char *text, size_t max_bytes) {
    return (text ? sc_status_cut(text, max_bytes) : 0) + 1;
}

static const char *append_text(char **cursor, const char *text, size_t max_bytes) {
    char *copy = *cursor;
    size_t n = kept_size(text, max_bytes) - 1;
    if (n)
        memcpy(copy, text, n);
    copy[n] = 0;
    *cursor += n + 1;
    return copy;
}

static struct sc_status_plan *copy_plan(const struct sc_plan_info *info) {
    uint32_t n_all = info->nodes ? info->n_nodes : 0, n = SC_MIN(n_all, SC_PLAN_MAX_NODES);
    size_t bytes = sizeof(struct sc_status_plan) + n * sizeof *info->nodes + kept_size(info->text, MAX_DOCUMENT_BYTES);
    for (uint32_t i = 0; i < n; i++)
        bytes += kept_size(info->nodes[i].name, MAX_NAME_BYTES) + kept_size(info->nodes[i].detail, MAX_DETAIL_BYTES);
    struct sc_status_plan *plan = malloc(bytes);
    if (!plan)
        return NULL;
    char *cursor = (char *)&plan->nodes[n];
    plan->bytes = bytes;
    plan->n_nodes = n;
    plan->n_omitted = n_all - n;
    plan->text = append_text(&cursor, info->text, MAX_DOCUMENT_BYTES);
    for (uint32_t i = 0; i < n; i++) {
        plan->nodes[i] = info->nodes[i];
        plan->nodes[i].name = append_text(&cursor, info->nodes[i].name, MAX_NAME_BYTES);
        plan->nodes[i].detail = append_text(&cursor, info->nodes[i].detail, MAX_DETAIL_BYTES);
    }
    return plan;
}

static void set_plan(struct sc_status *s, struct sc_status_execution *execution, const struct sc_plan_info *info) {
    struct sc_status_plan *plan = info ? copy_plan(info) : NULL;
    if (!plan)
        return;
    size_t before = execution->plan ? execution->plan->bytes : 0;
    sc_collection_charge(&s->executions, &execution->entry, (ptrdiff_t)plan->bytes - (ptrdiff_t)before);
    free(execution->plan);
    execution->plan = plan;
}

static struct sc_status_execution *need_execution(struct sc_status *s, const struct sc_event *e, sc_ms start) {
    if (!e->execution)
        return NULL;
    struct sc_status_execution *execution = sc_collection_find(&s->executions, e->execution - 1);
    if (!execution && (execution = sc_collection_add(&s->executions, e->execution - 1, sizeof *execution)))
        sc_run_begin(&execution->run, start);
    return execution;
}

void sc_status_sql_start(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_execution *execution = need_execution(s, e, e->at);
    if (!execution)
        return;
    sc_status_set_text(&s->executions, &execution->entry, &execution->description, e->text, MAX_DOCUMENT_BYTES);
    sc_status_set_text(&s->executions, &execution->entry, &execution->session, e->session, MAX_NAME_BYTES);
    if (!execution->entry.is_finished || !execution->plan)
        set_plan(s, execution, e->plan);
    struct sc_status_session *session =
        e->session ? sc_collection_find(&s->sessions, sc_status_text_key(e->session)) : NULL;
    if (!session)
        return;
    session->n_executions++;
    if (!execution->user)
        sc_status_set_text(&s->executions, &execution->entry, &execution->user, session->user, MAX_NAME_BYTES);
}

/* It replaces an earlier one, so that no log can make a record grow without end. */
void sc_status_statement(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_execution *execution = e->execution ? sc_collection_find(&s->executions, e->execution - 1) : NULL;
    if (!execution || !e->statement)
        return;
    struct sc_arena *mem = &execution->statement_mem;
    const size_t before = mem->total;
    sc_arena_free(mem);
    execution->statement = (struct sc_statement_copy){0};
    sc_statement_add(mem, &execution->statement, e->statement);
    sc_collection_charge(&s->executions, &execution->entry, (ptrdiff_t)mem->total - (ptrdiff_t)before);
    sc_status_set_text(&s->executions, &execution->entry, &execution->user, e->statement->user, MAX_NAME_BYTES);
}

void sc_status_sql_progress(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_execution *execution = e->execution ? sc_collection_find(&s->executions, e->execution - 1) : NULL;
    if (execution && !execution->entry.is_finished)
        set_plan(s, execution, e->plan);
}

void sc_status_sql_end(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_execution *execution = need_execution(s, e, sc_event_start(e));
    if (!execution)
        return;
    set_plan(s, execution, e->plan);
    sc_run_end(&execution->run, sc_event_outcome(e), e->at);
    sc_status_set_error(&s->executions, &execution->entry, &execution->run, e->error);
    sc_collection_set_finished(&s->executions, &execution->entry, true);
}

static bool reserve_job(struct sc_status *s, struct sc_status_execution *execution) {
    if (execution->n_jobs < execution->jobs_capacity)
        return true;
    uint32_t capacity = SC_MAX(execution->jobs_capacity * 2, 4u);
    uint32_t *jobs = capacity <= MAX_EXECUTION_JOBS ? realloc(execution->jobs, capacity * sizeof *jobs) : NULL;
    if (!jobs)
        return false;
    sc_collection_charge(&s->executions, &execution->entry,
                         (ptrdiff_t)((capacity - execution->jobs_capacity) * sizeof *jobs));
    execution->jobs = jobs;
    execution->jobs_capacity = capacity;
    return true;
}

void sc_status_add_execution_job(struct sc_status *s, uint64_t id, uint32_t job) {
    struct sc_status_execution *execution = sc_collection_find(&s->executions, id);
    if (!execution)
        return;
    if (reserve_job(s, execution))
        execution->jobs[execution->n_jobs++] = job;
    else
        execution->n_omitted_jobs++;
}

void sc_status_delete_execution(struct sc_status *s, void *record) {
    struct sc_status_execution *execution = record;
    free(execution->run.error);
    free(execution->description);
    free(execution->session);
    free(execution->user);
    sc_arena_free(&execution->statement_mem);
    free(execution->plan);
    free(execution->jobs);
    sc_collection_delete(&s->executions, &execution->entry);
}
