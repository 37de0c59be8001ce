#include "base/condition.h"
#include "private.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/driver/scheduler/progress.h"

#define LOG_BYTES_MAX ((size_t)64 << 10)
#define STATEMENT_FIELD 2

/* ---- the log ---- */

void sc_hs_log(struct sc_hs_operation *op, const char *format, ...) {
    static const char last[] = "WARN  : The log is full. Further warnings are only in the server's.";
    char line[SC_WARNING_MAX_BYTES];
    va_list arguments;
    if (!op->server->options.has_logs || op->log.n > LOG_BYTES_MAX)
        return;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (!op->log.n || !memmem(op->log.p, op->log.n, line, strlen(line) + 1))
        sc_put_bytes(&op->log, line, strlen(line) + 1);
    if (op->log.n > LOG_BYTES_MAX)
        sc_put_bytes(&op->log, last, sizeof last);
}

/* This and the next are called from within the engine, so they must not free garbage. */
void sc_hs_warn(void *server, const char *text) {
    struct sc_hiveserver *h = server;
    sc_warn(h->options.sessions.env.warner, "%s", text);
    pthread_mutex_lock(&h->mutex);
    for (struct sc_hs_operation *op = TAILQ_FIRST(&h->running); op; op = TAILQ_NEXT(op, in_queue))
        if (op->has_thread && pthread_equal(op->thread, pthread_self()))
            sc_hs_log(op, "WARN  : %s", text);
    pthread_mutex_unlock(&h->mutex);
}

static void log_progress(void *request, const struct sc_job_progress *progress) {
    struct sc_hs_operation *op = SC_CONTAINER_OF(request, struct sc_hs_operation, request);
    const int percent = (int)(100 * progress->estimate.share);
    if (percent < 0 || percent == op->logged_percent)
        return;
    op->logged_percent = percent;
    pthread_mutex_lock(&op->server->mutex);
    sc_hs_log(op, "INFO  : The job is %d%% done after %" PRId64 " s", percent,
              (sc_connect_now(op->server->connect) - op->requested_ms) / 1000);
    pthread_mutex_unlock(&op->server->mutex);
}

/* ---- states, with the mutex ---- */

static void set_state(struct sc_hs_operation *op, enum sc_hs_state state) {
    struct sc_hiveserver *h = op->server;
    TAILQ_REMOVE(op->state == SC_HS_PENDING ? &h->pending : &h->running, op, in_queue);
    h->n_operations[op->state]--;
    h->n_operations[state]++;
    op->state = state;
    if (state == SC_HS_RUNNING)
        TAILQ_INSERT_TAIL(&h->running, op, in_queue);
}

static void end(struct sc_hs_operation *op, enum sc_hs_state state, size_t result_bytes) {
    struct sc_hiveserver *h = op->server;
    const sc_ms duration_ms = sc_connect_now(h->connect) - op->requested_ms;
    set_state(op, state);
    sc_counter_add(&h->ended[state], 1);
    sc_histogram_add(&h->duration_ms, (uint64_t)duration_ms);
    sc_hs_account(op, result_bytes);
    pthread_cond_broadcast(&op->changed);
    sc_hs_release(h, &op->handle);
}

static enum sc_hs_state cancelled_state(const struct sc_hs_operation *op) {
    return sc_cancel_reason(&op->cancel) == SC_CANCEL_DEADLINE ? SC_HS_TIMED_OUT : SC_HS_CANCELED;
}

void sc_hs_cancel(struct sc_hs_operation *op, enum sc_cancel_why why) {
    if (!sc_hs_has_ended(op))
        sc_cancel_set(&op->cancel, why);
    if (op->state == SC_HS_PENDING)
        end(op, cancelled_state(op), 0);
}

static void cancel_overdue_in(struct sc_hs_operations *queue, sc_ms now) {
    for (struct sc_hs_operation *op = TAILQ_FIRST(queue), *next; op; op = next) {
        next = TAILQ_NEXT(op, in_queue);
        if (op->deadline && now >= op->deadline)
            sc_hs_cancel(op, SC_CANCEL_DEADLINE);
    }
}

void sc_hs_cancel_overdue(struct sc_hiveserver *h) {
    cancel_overdue_in(&h->pending, sc_connect_now(h->connect));
    cancel_overdue_in(&h->running, sc_connect_now(h->connect));
}

static void limit_time(struct sc_hs_operation *op, int64_t seconds) {
    if (seconds <= 0 || seconds > INT32_MAX)
        return;
    const sc_ms deadline = op->requested_ms + 1000 * seconds;
    op->deadline = op->deadline ? SC_MIN(op->deadline, deadline) : deadline;
}

void sc_hs_await(struct sc_hs_call *c, sc_ms most_ms) {
    struct sc_hiveserver *h = c->server;
    const sc_ms start = sc_connect_now(h->connect);
    while (!sc_hs_has_ended(c->operation) && sc_connect_now(h->connect) - start < most_ms)
        if (!sc_cond_wait_for(&c->operation->changed, &h->mutex, SC_MIN(most_ms, (sc_ms)SC_HS_TICK_MS)) &&
            sc_thrift_has_left(c->client))
            return;
}

/* ---- running ---- */

static struct sc_error *run(struct sc_hs_operation *op) {
    struct sc_request *r = &op->request;
    bool is_parsed;
    SC_TRY(sc_request_lock(r));
    SC_TRY(sc_python_state_refresh(r->session));
    const struct sc_conf *conf = sc_session_conf(r->session->sql);
    r->owner.properties.group = op->id.text;
    r->owner.properties.pool = sc_conf_str(conf, SC_K_THRIFT_POOL);
    if (op->kind != SC_HS_STATEMENT)
        return sc_hs_run_metadata(op);
    sc_hs_lock(op->server);
    limit_time(op, sc_conf_int(conf, SC_K_THRIFT_QUERY_TIMEOUT) / 1000);
    sc_hs_unlock(op->server);
    op->rows.style = sc_print_style(sc_conf_get(conf, SC_PRINT_STYLE));
    SC_TRY(sc_zone_load(&r->mem, sc_str_c(sc_conf_str(conf, SC_K_TIME_ZONE)), &op->rows.zone));
    const struct sc_str text = sc_thrift_string(sc_thrift_get(op->arguments, STATEMENT_FIELD));
    struct sc_error *e =
        sc_session_run_only(r->session->sql, text.p ? text : SC_STR(""), &op->cancel, &op->rows.result, &is_parsed);
    if (!is_parsed)
        r->phase = SC_PHASE_PARSING;
    return e;
}

/* Clients such as dbt and Superset look for the condition and the Java class in the text. */
static void describe_error(struct sc_hs_operation *op, const struct sc_error *e) {
    struct sc_request *r = &op->request;
    Connect__FetchErrorDetailsResponse__QueryContext *context = NULL;
    sc_error_free(sc_context_of(r, e, &context));
    const char *text = sc_connect_error_text(&r->mem, e, context ? context->summary : NULL);
    if (text)
        text = sc_arena_printf(&r->mem, "Error running query: [%s] %s: %s", sc_error_name(e),
                               sc_connect_exception_class(e, r->phase), text);
    op->error = text ? text : sc_error_name(e);
    op->sqlstate = sc_error_sqlstate(e);
}

/* With the mutex. A cancellation that came too late to prevent a change must not hide it. */
static enum sc_hs_state outcome(const struct sc_hs_operation *op, const struct sc_error *e) {
    if (!sc_cancelled(&op->cancel))
        return e ? SC_HS_ERROR : SC_HS_FINISHED;
    if (e)
        return e->cls == SC_E_CANCELLED ? cancelled_state(op) : SC_HS_ERROR;
    const bool is_change = sc_result_has_committed(op->rows.result) || !sc_result_schema(op->rows.result)->n;
    return is_change ? SC_HS_FINISHED : cancelled_state(op);
}

/* Runs an operation, and then those that wait. */
static void work(void *first) {
    for (struct sc_hs_operation *op = first; op;) {
        struct sc_hiveserver *h = op->server;
        sc_hs_lock(h);
        op->thread = pthread_self();
        op->has_thread = true;
        sc_hs_unlock(h);
        struct sc_error *e = run(op);
        sc_request_unlock(&op->request);
        sc_execution_end(op->request.owner.execution, e); /* only an empty statement has none of its own */
        if (e)
            describe_error(op, e);
        const size_t bytes = sc_result_memory_bytes(op->rows.result);
        sc_hs_lock(h);
        end(op, outcome(op, e), bytes);
        op = TAILQ_FIRST(&h->pending);
        if (op)
            set_state(op, SC_HS_RUNNING);
        sc_hs_unlock(h);
        sc_error_free(e);
    }
}

/* ---- creating and freeing ---- */

/* With the mutex. */
static struct sc_error *enqueue(struct sc_hs_call *c, struct sc_hs_operation *op) {
    struct sc_hiveserver *h = c->server;
    const bool must_wait = h->n_operations[SC_HS_RUNNING] >= h->options.running_max;
    if (must_wait && h->n_operations[SC_HS_PENDING] >= h->options.pending_max)
        return SC_ERR(THRIFT_LIMIT, {"limit", SC_F("%" PRId64 " waiting statements", h->options.pending_max)},
                      {"remedy", "try again later, or increase hive.server2.async.exec.wait.queue.size"});
    SC_TRY(sc_hs_add_operation(c, op));
    op->id = sc_uuid_of_bytes(op->handle.id);
    op->handle.refs++;
    op->state = SC_HS_PENDING;
    h->n_operations[SC_HS_PENDING]++;
    TAILQ_INSERT_TAIL(&h->pending, op, in_queue);
    if (must_wait)
        sc_hs_log(op, "INFO  : Waiting until fewer than %" PRId64 " statements run", h->options.running_max);
    else if (sc_thread_pool_run(h->pool, work, op))
        set_state(op, SC_HS_RUNNING);
    else
        return SC_ERR(THRIFT_LIMIT, {"limit", "threads"}, {"remedy", "try again later"});
    return NULL;
}

struct sc_error *sc_hs_submit(struct sc_hs_call *c, int64_t timeout_s) {
    struct sc_hiveserver *h = c->server;
    struct sc_hs_operation *op = malloc(sizeof *op);
    SC_TRY_ALLOC(op);
    *op = (struct sc_hs_operation){h, c->kind, .requested_ms = sc_connect_now(h->connect), .logged_percent = -1,
                                   .has_unread_rows = true};
    op->cancel.parent = &h->connect->shutdown;
    op->request = (struct sc_request){h->connect, .cancel = &op->cancel, .session = c->session->core,
                                      .report_progress = log_progress};
    op->request.mem.bank = h->options.sessions.env.memory; /* many large statements may be waiting */
    op->arguments = (struct sc_thrift_value){SC_TTYPE_STRUCT, sc_arena_str(&op->request.mem, c->arguments.bytes)};
    sc_cond_init(&op->changed);
    sc_hs_lock(h);
    limit_time(op, timeout_s);
    struct sc_error *e = op->arguments.bytes.p ? enqueue(c, op) : sc_error_no_memory();
    sc_hs_unlock(h);
    if (!c->operation)
        sc_hs_free_operation(op);
    return e;
}

void sc_hs_free_operation(struct sc_hs_operation *op) {
    sc_result_free(op->rows.result);
    if (op->state)
        op->server->n_operations[op->state]--;
    sc_arena_free(&op->request.mem);
    sc_buf_free(&op->log);
    pthread_cond_destroy(&op->changed);
    free(op);
}
