/* A run: which flows it has, and when each of them starts on a thread of its own. */
#include "base/condition.h"
#include "base/uri.h"
#include "private.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/log.h"

#define THREADS_MAX 256
#define POLL_MS 100 /* cancellation tokens wake nobody */
#define RETRY_PAUSE_MS 1000

/* ---- the selection ---- */

static struct sc_error *select_named(struct sc_pipeline_run *run, struct sc_run *x, struct sc_pipeline_names names,
                                     bool resets) {
    for (size_t at = 0; at < names.n; at++) {
        const struct sc_ast_name *name = &names.v[at];
        const struct sc_name_parts parts = {name->parts, name->n};
        struct sc_output_node *o = NULL;
        if (parts.n)
            SC_TRY(sc_pipeline_find(run, x, run->pipeline->context.schema, parts, &o));
        if (!o || sc_output_is_view(o))
            return SC_ERR(PIPELINE_UNKNOWN_NAME, {"name", sc_name_join(x->a, parts, false).p});
        if (resets && !sc_output_is_resettable(o))
            return SC_ERR(PIPELINE_NOT_RESETTABLE, {"tableName", o->shown});
        if (o->is_selected && o->wants_reset != resets)
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot refresh %s", o->shown)},
                          {"reason", "it is selected both for a refresh and for a full refresh"});
        o->is_selected = true;
        o->wants_reset = resets;
    }
    return NULL;
}

static struct sc_error *locate_storage(struct sc_pipeline_run *run, struct sc_run *x) {
    const struct sc_str given = run->request->storage;
    run->root = given;
    if (!sc_uri_root(given).n && !sc_str_starts(given, SC_STR("file:/")))
        return SC_ERR(PIPELINE_STORAGE, {"storage_root", SC_F(SC_STR_FMT, SC_STR_ARG(given))});
    SC_TRY(sc_storage_with_conf(&run->mem, x->s->env.storage, &x->s->conf, &run->cancel, &run->storage));
    SC_TRY(sc_run_locate(x, &run->root));
    SC_TRY(sc_log_normalize(x->a, run->storage, &run->root));
    SC_TRY_ALLOC((run->root = sc_arena_str(&run->mem, run->root)).p);
    return NULL;
}

static struct sc_error *prepare(struct sc_run *x, void *arg) {
    struct sc_pipeline_run *run = arg;
    const struct sc_pipeline_request *request = run->request;
    SC_TRY(locate_storage(run, x));
    SC_TRY(sc_pipeline_link(run, x));
    if (request->refresh.n || request->full_refresh.n) {
        if (request->fully_refreshes_all)
            return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot refresh"},
                          {"reason", "a full refresh of all datasets takes no selection"});
        SC_TRY(select_named(run, x, request->refresh, false));
        return select_named(run, x, request->full_refresh, true);
    }
    for (struct sc_output_node *o = run->outputs; o < run->outputs + run->pipeline->outputs.n; o++) {
        o->is_selected = true;
        o->wants_reset = request->fully_refreshes_all && sc_output_is_resettable(o);
    }
    return NULL;
}

/* A view goes with its inputs, so that its readers wait for them. */
static void select_views(const struct sc_pipeline_run *run) {
    for (size_t i = 0; i < run->order.n; i++) {
        const struct sc_flow_node *f = run->order.v[i];
        for (size_t k = 0; sc_output_is_view(f->target) && k < f->inputs.n; k++)
            f->target->is_selected |= f->inputs.v[k]->is_selected;
    }
}

/* ---- a flow's thread ---- */

static struct sc_error *attempt(struct sc_flow_node *f) {
    const enum sc_pipeline_output_kind kind = f->target->is->kind;
    struct sc_flow_attempt t;
    struct sc_dataframe *df;
    struct sc_error *e = sc_attempt_begin(&t, f, false, &df);
    if (!e)
        e = kind == SC_PIPELINE_VIEW                ? sc_flow_publish_view(&t)
            : kind == SC_PIPELINE_MATERIALIZED_VIEW ? sc_flow_materialize(&t, df)
                                                    : sc_flow_stream(&t, df);
    sc_attempt_end(&t);
    return e;
}

/* By SQLSTATE: connections, conflicts, resources, time limits and the system. The others would come again. */
static bool may_pass(const struct sc_error *e) {
    static const char *const classes[] = {"08", "40", "53", "56", "57", "58"};
    for (; e && e->cls != SC_E_CANCELLED; e = e->cause)
        for (size_t i = 0; i < SC_COUNTOF(classes); i++)
            if (e->cls == SC_E_CHECKPOINT_LOST || !strncmp(sc_error_sqlstate(e), classes[i], 2))
                return true;
    return false;
}

static void *run_flow(void *flow) {
    struct sc_flow_node *f = flow;
    struct sc_pipeline_run *run = f->run;
    const struct sc_session *base = run->host->session;
    const int64_t retries = sc_conf_size(&base->conf, "spark.sql.pipelines.maxFlowRetryAttempts", 2);
    struct sc_error *e = attempt(f);
    for (int64_t i = 0; i < retries && may_pass(e) && !sc_cancelled(&run->cancel); i++) {
        sc_warn(base->env.warner, "The flow %s has failed with %s, and runs again.", f->shown, sc_error_name(e));
        sc_error_free(e);
        const sc_ms until = sc_now(base->env.clock) + RETRY_PAUSE_MS;
        pthread_mutex_lock(&run->lock);
        while (sc_now(base->env.clock) < until && !sc_cancelled(&run->cancel))
            sc_cond_wait_for(&run->ended, &run->lock, POLL_MS);
        pthread_mutex_unlock(&run->lock);
        e = attempt(f);
    }
    pthread_mutex_lock(&run->lock);
    f->failure = e;
    f->has_ended = true;
    pthread_cond_broadcast(&run->ended);
    pthread_mutex_unlock(&run->lock);
    return NULL;
}

/* ---- the run's thread ---- */

struct running {
    struct sc_flow_node *v[THREADS_MAX];
    size_t n, most;
};

static bool has_flow(const struct sc_output_node *o, enum sc_flow_state one, enum sc_flow_state other) {
    for (size_t i = 0; i < o->flows.n; i++)
        if (o->flows.v[i]->state == one || o->flows.v[i]->state == other)
            return true;
    return false;
}

/* The flows of one table take turns, because each may define it, and a table of files has one writer at a time. */
static struct sc_error *advance(struct sc_flow_node *f, struct running *running) {
    bool waits = running->n == running->most || has_flow(f->target, SC_FLOW_RUNNING, SC_FLOW_RUNNING);
    if (!f->target->is_selected)
        return sc_flow_report(f, SC_FLOW_EXCLUDED);
    for (size_t i = 0; i < f->inputs.n; i++) {
        if (has_flow(f->inputs.v[i], SC_FLOW_FAILED, SC_FLOW_SKIPPED))
            return sc_flow_report(f, SC_FLOW_SKIPPED);
        waits |= has_flow(f->inputs.v[i], SC_FLOW_QUEUED, SC_FLOW_RUNNING);
    }
    if (waits)
        return NULL;
    if (f->target->is->kind == SC_PIPELINE_TEMPORARY_VIEW)
        return sc_flow_report(f, SC_FLOW_COMPLETED);
    SC_TRY(sc_flow_report(f, SC_FLOW_RUNNING));
    const int code = sc_thread_create_masked(&f->thread, run_flow, f);
    if (code)
        return sc_flow_report_failure(
            f, SC_ERR(IO, {"action", "start"}, {"path", "a thread"}, {"reason", strerror(code)}));
    running->v[running->n++] = f;
    return NULL;
}

/* Every flow ends once the run is cancelled, so that bounds this wait. */
static struct sc_error *await_flow(struct sc_pipeline_run *run, struct running *running) {
    size_t at = 0;
    pthread_mutex_lock(&run->lock);
    while (!running->v[at]->has_ended) {
        at = (at + 1) % running->n;
        if (!at)
            sc_cond_wait_for(&run->ended, &run->lock, POLL_MS);
    }
    pthread_mutex_unlock(&run->lock);
    struct sc_flow_node *f = running->v[at];
    running->v[at] = running->v[--running->n];
    pthread_join(f->thread, NULL);
    return f->failure ? sc_flow_report_failure(f, f->failure)
                      : sc_flow_report(f, f->is_unchanged ? SC_FLOW_UNCHANGED : SC_FLOW_COMPLETED);
}

static struct sc_error *schedule(struct sc_pipeline_run *run, struct running *running) {
    for (size_t i = 0; i < run->order.n; i++)
        SC_TRY(sc_flow_report(run->order.v[i], SC_FLOW_QUEUED));
    for (;;) {
        SC_TRY(sc_cancel_check(&run->cancel));
        for (size_t i = 0; i < run->order.n; i++)
            if (run->order.v[i]->state == SC_FLOW_QUEUED)
                SC_TRY(advance(run->order.v[i], running));
        if (!running->n)
            return NULL;
        SC_TRY(await_flow(run, running));
    }
}

static struct sc_error *run_flows(struct sc_pipeline_run *run, const struct sc_conf *conf) {
    const int64_t most = sc_conf_size(conf, "spark.sql.pipelines.execution.maxConcurrentFlows", 16);
    struct running running = {.most = (size_t)SC_MIN(SC_MAX(most, (int64_t)1), (int64_t)THREADS_MAX)};
    struct sc_lock *lock;
    SC_TRY(sc_log_make_directory(run->storage, run->root));
    struct sc_error *e = sc_log_lock(run->storage, run->root, &lock);
    if (e && e->cls == SC_E_STREAM_CONCURRENT) {
        sc_error_free(e);
        e = SC_ERR(PIPELINE_RUNNING, {0});
    }
    SC_TRY(e);
    select_views(run);
    run->host->has_started = true;
    e = schedule(run, &running);
    if (e)
        sc_cancel_set(&run->cancel, SC_CANCEL_FAILED_ELSEWHERE);
    while (running.n)
        sc_error_free(await_flow(run, &running));
    for (size_t i = 0; i < run->order.n; i++)
        if (run->order.v[i]->state == SC_FLOW_QUEUED || run->order.v[i]->state == SC_FLOW_RUNNING)
            sc_error_free(sc_flow_report(run->order.v[i], SC_FLOW_SKIPPED));
    if (lock)
        run->storage->unlock(run->storage->self, lock);
    return e;
}

static struct sc_error *run_in(struct sc_pipeline_run *run, struct sc_session *s) {
    SC_TRY(sc_uuid_new(run->id));
    SC_TRY(sc_session_statement(s, &run->cancel, SC_STR(""), prepare, run));
    SC_TRY(sc_pipeline_resolve(run));
    if (!run->failure && !run->request->is_dry)
        SC_TRY(run_flows(run, &s->conf));
    struct sc_error *failure = run->failure;
    run->failure = NULL;
    return failure ? failure : run->host->say(run->host, "Run is COMPLETED.");
}

struct sc_error *sc_pipeline_run(const struct sc_pipeline *p, struct sc_pipeline_host *host,
                                 const struct sc_pipeline_request *request, const struct sc_cancel *cancel) {
    struct sc_pipeline_run run = {p, host, request, .cancel.parent = cancel};
    struct sc_session *s = NULL;
    run.outputs = SC_NEW_N(&run.mem, struct sc_output_node, p->outputs.n);
    run.flows = SC_NEW_N(&run.mem, struct sc_flow_node, p->flows.n);
    pthread_mutex_init(&run.lock, NULL);
    sc_cond_init(&run.ended);
    struct sc_error *e = run.outputs && run.flows ? sc_pipeline_session(&run, NULL, &s) : sc_error_no_memory();
    if (!e)
        e = run_in(&run, s);
    for (size_t i = 0; run.flows && i < p->flows.n; i++)
        sc_shared_unref(run.flows[i].sketch);
    sc_error_free(run.failure);
    sc_session_free(s);
    pthread_cond_destroy(&run.ended);
    pthread_mutex_destroy(&run.lock);
    sc_arena_free(&run.mem);
    return e;
}
