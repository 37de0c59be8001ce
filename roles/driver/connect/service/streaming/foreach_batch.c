/* The sink of foreachBatch. The function runs in the user's program (contrib/python/sparkc/sql/streaming.py), or for a
 * stock client in a process of ours (batch_process.c). Either has a copy of the session, and asks for each batch with
 * a command of the type SC_NEXT_BATCH. Request and answer are JSON objects:
 *
 *   {"id": …, "runId": …, "done": 6, "failure": "…"}   "done" and "failure" tell of the previous batch
 *   {"batchId": 7, "relationId": "…"}                   or no answer, when the query has ended
 *
 * A request may be repeated. The sink computes the batch before it offers it, so the function may read it any number
 * of times, or not at all. While the function runs, the sink computes again what has failed or was lost. */
#include <jansson.h>

#include "roles/common/conf/flag.h"
#include "roles/driver/cache/materialize.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/tables/sink.h"
#include "streaming.h"

#define IN_CLIENT "sparkc:client" /* as the function's Python version; its command is then the ID of its session */
#define USE_CLONE "spark.sql.connect.streaming.foreachBatch.useClonedSession"

struct batch_sink {
    struct sc_stream_sink sink;
    struct sc_stream_context *context;
    struct sc_batch_function function; /* in the context's arena; no pickle: it runs in the client */
    struct sc_batch_process process;
    const char *fork_id;             /* that the client has chosen; NULL: it runs in the process */
    struct sc_connect_session *fork; /* the function's own session; NULL: it has none */
};

/* ---- the query's side ---- */

/* The wait has no deadline, because the function is the user's. Stopping the query ends it. */
static struct sc_error *offer(struct batch_sink *sink, struct sc_run *x, const struct sc_materialization *batch,
                              int64_t batch_id) {
    struct sc_stream_context *c = sink->context;
    struct sc_error *e = NULL;
    struct sc_connect_session *s = sink->fork_id ? c->session : c->batch_session; /* in which the function asks */
    pthread_mutex_lock(&s->server->mutex);
    c->offer = (struct sc_batch_offer){.df = batch->df, .id = batch_id};
    pthread_cond_broadcast(&s->streams.changed);
    while (!c->offer.is_done && !(e = sc_cancel_check(x->r->cancel)) && !(e = sc_batch_process_poll(&sink->process))) {
        if (!sc_materialize_is_wanted(batch)) {
            sc_connect_wait(s->server, &s->streams.changed);
            continue;
        }
        pthread_mutex_unlock(&s->server->mutex);
        sc_materialize_run(x, batch);
        sc_txn_unlock(&x->txn);
        pthread_mutex_lock(&s->server->mutex);
    }
    if (c->offer.is_done)
        e = c->offer.failure;
    c->offer = (struct sc_batch_offer){0};
    pthread_mutex_unlock(&s->server->mutex);
    return e;
}

/* As in Spark, where such a batch is never computed, the query goes on. */
static void warn_of_unread(const struct sc_run *x, int64_t batch_id, const struct sc_error *failure) {
    char why[SC_WARNING_MAX_BYTES];
    sc_error_message(failure, why, sizeof why);
    sc_warn(x->s->env.warner, "The function of foreachBatch has not read batch %" PRId64 ", which had failed: [%s] %s",
            batch_id, sc_error_name(failure), why);
}

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct batch_sink *sink = (struct batch_sink *)s;
    struct sc_materialization batch;
    sc_batch_process_resume(&sink->process);
    SC_TRY(sc_materialize_begin(x, plan, &sink->context->spec.df->schema, &batch));
    sc_txn_unlock(&x->txn); /* the function may write to tables */
    const struct sc_error *failure = sc_materialize_failure(&batch);
    if (failure && sc_stream_is_stale(failure))
        return sc_materialize_end(&batch);
    struct sc_error *e = sc_cancel_check(x->r->cancel);
    if (!e)
        e = offer(sink, x, &batch, batch_id);
    struct sc_error *unread = sc_materialize_end(&batch);
    if (!e && unread)
        warn_of_unread(x, batch_id, unread);
    sc_error_free(unread);
    *ret_rows = -1;
    return e;
}

/* A program may keep the DataFrames of its batches, and with them their session. */
static void close_sink(struct sc_stream_sink *s) {
    struct batch_sink *sink = (struct batch_sink *)s;
    struct sc_connect *server = sink->context->session->server;
    pthread_mutex_lock(&server->mutex);
    sink->context->batch_session = NULL;
    if (sink->fork)
        sink->fork->streams.batches_of = NULL;
    const bool stays_open = sink->fork_id && !sink->context->session->closed;
    pthread_mutex_unlock(&server->mutex);
    sc_batch_process_end(&sink->process);
    const enum sc_fork_end end = stays_open ? SC_FORK_STAYS_OPEN : SC_FORK_CLOSED;
    sc_connect_end_fork(sink->fork, sink->context->has_started ? end : SC_FORK_UNUSED);
    free(s);
}

struct sc_error *sc_foreach_batch_sink(struct sc_stream_context *c, const Connect__PythonUDF *m,
                                       struct sc_stream_sink **ret) {
    const bool is_in_client = sc_str_eqc(sc_str_c(m->python_ver), IN_CLIENT);
    struct sc_batch_function function = {0};
    const char *command = sc_arena_strndup(&c->shared.mem, (const char *)m->command.data, m->command.len);
    SC_TRY_ALLOC(command);
    if (!is_in_client) {
        SC_TRY(sc_batch_process_check(c->session->server));
        SC_TRY_ALLOC((function.python_version = sc_arena_str(&c->shared.mem, sc_str_c(m->python_ver))).p);
        function.pickle = (struct sc_str){command, m->command.len};
    }
    struct batch_sink *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct batch_sink){.context = c, .function = function, .process.channel = -1};
    s->fork_id = is_in_client ? command : NULL;
    c->batch_session = c->session;
    s->sink = (struct sc_stream_sink){.description = "ForeachBatchSink",
                                      .has_temporary_checkpoint = true,
                                      .takes_origin = true,
                                      .add_batch = add_batch,
                                      .close = close_sink};
    *ret = &s->sink;
    return NULL;
}

/* As in Spark, the copy of a stateful query has adaptive execution off. No client uses it yet. */
static struct sc_error *fork_session(struct sc_request *r, const struct sc_session_query *q, struct batch_sink *sink) {
    SC_TRY(sc_request_fork_session(r, sink->fork_id, &sink->fork));
    q->context->batch_session = sink->fork;
    sink->fork->streams.batches_of = q->context;
    if (!sc_stream_is_stateful(q->query))
        return NULL;
    return sc_session_set(sink->fork->sql, SC_STR("spark.sql.adaptive.enabled"), SC_STR("false"));
}

struct sc_error *sc_foreach_batch_launch(struct sc_request *r, const struct sc_session_query *q) {
    struct batch_sink *sink = (struct batch_sink *)q->context->spec.sink;
    if (sc_conf_flag(sc_session_conf(r->session->sql), USE_CLONE, true))
        SC_TRY(fork_session(r, q, sink));
    if (sink->fork_id)
        return NULL;
    sc_request_unlock(r); /* unpickling a DataFrame may use the session */
    return sc_batch_process_start(r, q->context, &sink->function, &sink->process);
}

void sc_streams_put_batch(const struct sc_connect_session *s, struct sc_buf *python_record) {
    const struct sc_stream_context *c = s->streams.batches_of;
    if (c && c->offer.df)
        sc_stream_put_batch(python_record, c->id, c->offer.id);
}

const struct sc_connect_session *sc_streams_starter(const struct sc_connect_session *s) {
    return s->streams.batches_of ? s->streams.batches_of->session : NULL;
}

/* ---- the function's side ---- */

struct report {
    const char *id, *run_id, *failure;
    json_int_t done; /* -1: no batch yet */
};

/* Sets *ret_df to a reference, or to NULL when the query has ended or the request is cancelled. */
static void exchange(struct sc_request *r, struct sc_session_query *q, const struct report *report,
                     struct sc_dataframe **ret_df, int64_t *ret_id) {
    struct sc_batch_offer *o = &q->context->offer;
    pthread_mutex_lock(&r->server->mutex);
    if (o->df && !o->is_done && o->id == report->done) {
        o->is_done = true;
        o->failure = report->failure ? SC_ERR(FOREACH_BATCH, {"reason", report->failure}) : NULL;
        pthread_cond_broadcast(&r->session->streams.changed);
    }
    while ((!o->df || o->is_done) && !q->has_ended && !sc_cancelled(r->cancel))
        sc_connect_wait(r->server, &r->session->streams.changed);
    *ret_df = o->df && !o->is_done ? sc_shared_ref(o->df) : NULL;
    *ret_id = o->id;
    pthread_mutex_unlock(&r->server->mutex);
}

/* The client releases the relation, as it does a checkpoint. */
static struct sc_error *send_batch(struct sc_request *r, const char *run_id, struct sc_dataframe *df, int64_t id) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__Any answer = CONNECT__ANY__INIT;
    const char *relation = SC_F("batch:%s:%" PRId64, run_id, id);
    char *json = sc_arena_printf(&r->mem, "{\"batchId\":%" PRId64 ",\"relationId\":\"%s\"}", id, relation);
    SC_TRY_ALLOC(json);
    SC_TRY(sc_request_lock(r));
    SC_TRY(sc_plan_cache_keep(r->session->plans, sc_str_c(relation), df));
    sc_request_unlock(r);
    answer.type_url = sc_wire_borrow(SC_NEXT_BATCH);
    answer.value = (ProtobufCBinaryData){strlen(json), (uint8_t *)json};
    answer.has_value = true;
    response.response_type_case = SC_RESPONSE(EXTENSION);
    response.extension = &answer;
    return sc_operation_send(r, &response, NULL, NULL);
}

static struct sc_error *next_batch(struct sc_request *r, const struct report *report) {
    struct sc_session_query *q;
    struct sc_dataframe *df;
    int64_t batch_id;
    SC_TRY(sc_streams_find(r, report->id, report->run_id, &q));
    exchange(r, q, report, &df, &batch_id);
    struct sc_error *e = df ? send_batch(r, q->run_id, df, batch_id) : sc_cancel_check(r->cancel);
    sc_shared_unref(df);
    sc_shared_unref(q);
    return e;
}

struct sc_error *sc_streams_next_batch(struct sc_request *r, const Connect__Any *m) {
    struct report report = {.done = -1};
    sc_operation_set_background(r);
    json_t *json = m->value.len ? json_loadb((const char *)m->value.data, m->value.len, 0, NULL) : NULL;
    const bool is_valid = json && json_unpack(json, "{s:s, s:s, s?I, s?s}", "id", &report.id, "runId", &report.run_id,
                                              "done", &report.done, "failure", &report.failure) == 0;
    struct sc_error *e =
        is_valid ? next_batch(r, &report) : sc_request_invalid("a request for the next batch is malformed");
    json_decref(json);
    return e;
}
