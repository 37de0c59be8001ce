/* The sink of foreachBatch. The function runs in the user's program (contrib/python/sparkc/streaming.py), or for a
 * stock client in a process of ours (batch_process.c), with a copy of the session. Either asks for each batch with
 * a command of the type SC_NEXT_BATCH. Request and answer are JSON objects:
 *
 *   {"id": …, "runId": …, "done": 6, "failure": "…"}   "done" and "failure" tell of the previous batch
 *   {"batchId": 7, "relationId": "…"}                   or no answer, when the query has ended
 *
 * A request may be repeated. The sink computes the batch before it offers it, so the function may read it any number
 * of times, or not at all. */
#include <jansson.h>

#include "roles/common/conf/flag.h"
#include "roles/driver/cache/materialize.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/streaming/sink.h"
#include "streaming.h"

#define IN_CLIENT "sparkc:client" /* in the place of the function's Python version */
#define USE_CLONE "spark.sql.connect.streaming.foreachBatch.useClonedSession"

struct batch_sink {
    struct sc_stream_sink sink;
    struct sc_stream_context *context;
    struct sc_batch_function function; /* in the context's arena; no pickle: it runs in the client */
    struct sc_batch_process process;
    struct sc_connect_session *fork; /* the function's own session; NULL: it has none */
};

/* ---- the query's side ---- */

/* The wait has no deadline, because the function is the user's. Stopping the query ends it. */
static struct sc_error *offer(struct batch_sink *sink, struct sc_dataframe *df, int64_t batch_id,
                              const struct sc_cancel *cancel) {
    struct sc_stream_context *c = sink->context;
    struct sc_error *e = NULL;
    struct sc_connect_session *s = c->batch_session;
    pthread_mutex_lock(&s->server->mutex);
    c->offer = (struct sc_batch_offer){.df = df, .id = batch_id};
    pthread_cond_broadcast(&s->streams.changed);
    while (!c->offer.is_done && !(e = sc_cancel_check(cancel)) && !(e = sc_batch_process_poll(&sink->process)))
        sc_connect_wait(s->server, &s->streams.changed);
    if (c->offer.is_done)
        e = c->offer.failure;
    c->offer = (struct sc_batch_offer){0};
    pthread_mutex_unlock(&s->server->mutex);
    return e;
}

static struct sc_error *add_batch(struct sc_stream_sink *s, struct sc_run *x, int64_t batch_id,
                                  const struct sc_logical *plan, int64_t *ret_rows) {
    struct batch_sink *sink = (struct batch_sink *)s;
    struct sc_dataframe *df;
    sc_batch_process_resume(&sink->process);
    SC_TRY(sc_run_materialize(x, plan, &sink->context->spec.df->schema, &df));
    sc_txn_unlock(&x->txn); /* the function may write to tables */
    struct sc_error *e = offer(sink, df, batch_id, x->r->cancel);
    sc_shared_unref(df);
    *ret_rows = -1;
    return e;
}

static void close_sink(struct sc_stream_sink *s) {
    struct batch_sink *sink = (struct batch_sink *)s;
    struct sc_connect *server = sink->context->session->server;
    pthread_mutex_lock(&server->mutex);
    sink->context->batch_session = NULL;
    pthread_mutex_unlock(&server->mutex);
    sc_batch_process_end(&sink->process);
    sc_connect_end_fork(sink->fork);
    free(s);
}

struct sc_error *sc_foreach_batch_sink(struct sc_stream_context *c, const Connect__PythonUDF *m,
                                       struct sc_stream_sink **ret) {
    struct sc_batch_function function = {0};
    if (!sc_str_eqc(sc_str_c(m->python_ver), IN_CLIENT)) {
        SC_TRY(sc_batch_process_check(c->session->server));
        function.python_version = sc_arena_str(&c->shared.mem, sc_str_c(m->python_ver));
        function.pickle = sc_arena_str(&c->shared.mem, (struct sc_str){(const char *)m->command.data, m->command.len});
        if (!function.python_version.p || !function.pickle.p)
            return sc_error_no_memory();
    }
    struct batch_sink *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct batch_sink){.context = c, .function = function, .process.channel = -1};
    c->batch_session = c->session;
    s->sink = (struct sc_stream_sink){.description = "ForeachBatchSink",
                                      .has_temporary_checkpoint = true,
                                      .add_batch = add_batch,
                                      .close = close_sink};
    *ret = &s->sink;
    return NULL;
}

/* As in Spark, the copy of a stateful query has adaptive execution off. No client knows its ID yet. */
static struct sc_error *fork_session(struct sc_request *r, const struct sc_session_query *q, struct batch_sink *sink) {
    SC_TRY(sc_request_fork_session(r, &sink->fork));
    q->context->batch_session = sink->fork;
    if (!sc_stream_is_stateful(q->query))
        return NULL;
    return sc_session_set(sink->fork->sql, SC_STR("spark.sql.adaptive.enabled"), SC_STR("false"));
}

struct sc_error *sc_foreach_batch_launch(struct sc_request *r, const struct sc_session_query *q) {
    struct batch_sink *sink = (struct batch_sink *)q->context->spec.sink;
    if (!sink->function.pickle.p)
        return NULL;
    if (sc_conf_flag(sc_session_conf(r->session->sql), USE_CLONE, true))
        SC_TRY(fork_session(r, q, sink));
    sc_request_unlock(r); /* unpickling a DataFrame may use the session */
    return sc_batch_process_start(r, q->context, &sink->function, &sink->process);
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
