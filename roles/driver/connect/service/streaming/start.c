/* writeStream.start and toTable. */
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/text.h"
#include "roles/driver/planner/sources/sources.h"
#include "streaming.h"

#define TRIGGER(name) CONNECT__WRITE_STREAM_OPERATION_START__TRIGGER_##name
#define DESTINATION(name) CONNECT__WRITE_STREAM_OPERATION_START__SINK_DESTINATION_##name
#define STOP_ON_RESTART "spark.sql.streaming.stopActiveRunOnRestart"
#define MS_PER_DAY INT64_C(86400000)

typedef Connect__WriteStreamOperationStart message;

/* ---- the specification ---- */

static struct sc_error *parse_interval(const char *text, sc_ms *ret) {
    struct sc_interval interval;
    const char *what = SC_F("The trigger interval '%s'", text);
    if (!sc_parse_interval(sc_str_c(text), &interval))
        return SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", "it is not an interval such as '10 seconds'"});
    if (interval.months)
        return SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", "it must not have months or years"});
    *ret = interval.days * MS_PER_DAY + interval.micros / 1000;
    return *ret < 0 ? SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", "it must not be negative"}) : NULL;
}

static struct sc_error *set_trigger(const message *m, struct sc_stream_spec *spec) {
    switch (m->trigger_case) {
    case TRIGGER(PROCESSING_TIME_INTERVAL):
        return parse_interval(m->processing_time_interval, &spec->interval_ms);
    case TRIGGER(AVAILABLE_NOW):
        spec->trigger = SC_TRIGGER_AVAILABLE_NOW;
        return NULL;
    case TRIGGER(ONCE):
        spec->trigger = SC_TRIGGER_ONCE;
        return NULL;
    case TRIGGER(CONTINUOUS_CHECKPOINT_INTERVAL): /* these two are micro-batches without a pause */
        return parse_interval(m->continuous_checkpoint_interval, &(int64_t){0});
    case TRIGGER(REAL_TIME_BATCH_DURATION):
        return parse_interval(m->real_time_batch_duration, &(int64_t){0});
    default:
        return NULL;
    }
}

static struct sc_error *set_target(struct sc_df_planner *p, const message *m, struct sc_stream_spec *spec) {
    const char *format = m->format;
    struct sc_plan_options options = {0};
    SC_PLAN_OPTIONS(p, &options, m->options, m->n_options);
    spec->path = sc_plan_take_option(&options, "path");
    spec->options = options.v;
    spec->n_options = (uint32_t)options.n;
    if (m->sink_destination_case == DESTINATION(PATH)) {
        if (spec->path.p && !sc_plan_path_overrides_option(p))
            return SC_ERR(PATH_OPTION_AND_SAVE, {0});
        spec->path = sc_tree_copy(p, sc_str_c(m->path));
    }
    if (m->sink_destination_case == DESTINATION(TABLE_NAME)) {
        SC_TRY(sc_plan_identifier(p, m->table_name, &spec->table));
        spec->table.at = (struct sc_error_place){0};
    } else if (!format || !*format) {
        format = sc_conf_shown(sc_session_conf(p->session), SC_STR("spark.sql.sources.default"));
    }
    if (m->foreach_writer || m->foreach_batch)
        return NULL;
    SC_TRY(sc_plan_format(p, format, &spec->format));
    if (!spec->table.n && sc_path_is_table_name(spec->format, spec->path)) {
        SC_TRY(sc_plan_identifier(p, spec->path.p, &spec->table));
        spec->table.at = (struct sc_error_place){0};
        spec->path = (struct sc_str){0};
    }
    return NULL;
}

static struct sc_error *set_clustering(struct sc_df_planner *p, const message *m, struct sc_stream_spec *spec) {
    struct sc_ast_name *names = SC_NEW_N(p->a, struct sc_ast_name, m->n_clustering_column_names);
    SC_TRY_ALLOC(names);
    if (m->n_clustering_column_names && m->n_partitioning_column_names)
        return SC_ERR(CLUSTER_AND_PARTITION, {0});
    for (size_t i = 0; i < m->n_clustering_column_names; i++)
        SC_TRY(sc_plan_name(p, m->clustering_column_names[i], &names[i]));
    spec->cluster_by = names;
    spec->n_cluster_by = (uint32_t)m->n_clustering_column_names;
    return NULL;
}

/* Into p->a. */
static struct sc_error *describe(struct sc_df_planner *p, const message *m, struct sc_stream_spec *spec) {
    struct sc_str *partition_by = SC_NEW_N(p->a, struct sc_str, m->n_partitioning_column_names);
    SC_TRY_ALLOC(partition_by);
    for (size_t i = 0; i < m->n_partitioning_column_names; i++)
        partition_by[i] = sc_tree_copy(p, sc_str_c(m->partitioning_column_names[i]));
    spec->partition_by = partition_by;
    spec->n_partition_by = (uint32_t)m->n_partitioning_column_names;
    spec->name = sc_tree_copy(p, sc_str_c(m->query_name ? m->query_name : ""));
    SC_TRY(sc_output_mode_parse(sc_str_c(m->output_mode ? m->output_mode : ""), &spec->mode));
    SC_TRY(set_clustering(p, m, spec));
    SC_TRY(set_trigger(m, spec));
    SC_TRY(set_target(p, m, spec));
    return sc_tree_error(p);
}

/* It only identifies a run that holds the checkpoint's lock. */
static struct sc_error *name_checkpoint(const struct sc_conf *conf, struct sc_stream_context *c) {
    SC_TRY(sc_stream_checkpoint_location(conf, &c->spec, NULL, &c->shared.mem, &c->checkpoint));
    while (c->checkpoint.n > 1 && sc_str_ends(c->checkpoint, SC_STR("/")))
        c->checkpoint.n--;
    return NULL;
}

static struct sc_error *open_function_sink(struct sc_request *r, struct sc_stream_context *c, const message *m) {
    const Connect__StreamingForeachFunction *f = m->foreach_batch ? m->foreach_batch : m->foreach_writer;
    if (!f)
        return NULL;
    const char *what = m->foreach_batch ? "foreachBatch" : "foreach";
    const bool is_java = f->function_case == CONNECT__STREAMING_FOREACH_FUNCTION__FUNCTION_SCALA_FUNCTION;
    if (!is_java && f->function_case != CONNECT__STREAMING_FOREACH_FUNCTION__FUNCTION_PYTHON_FUNCTION)
        return sc_request_invalid(SC_F("%s has no function", what));
    if (is_java && m->foreach_batch)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", "foreachBatch from this Java or Scala client; start the program with sparkc submit"});
    if (m->foreach_batch && m->foreach_writer)
        return SC_ERR(STREAM_PLAN, {"message", "A query cannot have both foreach and foreachBatch. Remove one."});
    if (c->spec.n_partition_by || c->spec.table.n)
        return SC_ERR(STREAM_PLAN, {"message", SC_F("'%s' does not support partitioning or a table.", what)});
    if (is_java)
        return sc_java_foreach_sink(r, c, f->scala_function, &c->spec.sink);
    return (m->foreach_batch ? sc_foreach_batch_sink : sc_foreach_sink)(c, f->python_function, &c->spec.sink);
}

/* ---- the query ---- */

static struct sc_error *copy_tags(const struct sc_map *tags, struct sc_stream_context *c) {
    for (uint32_t i = 0; i < tags->n; i++)
        if (!sc_map_put(&c->shared.mem, &c->tags, tags->entries[i].key, c))
            return sc_error_no_memory();
    return NULL;
}

static void release_run(struct sc_shared *shared) {
    struct sc_session_query *q = (struct sc_session_query *)shared;
    sc_shared_unref(q->query);
    sc_shared_unref(q->context);
}

static struct sc_error *specify(struct sc_request *r, const message *m, struct sc_stream_context *c) {
    struct sc_df_planner *p = &r->planner;
    c->session = r->session;
    c->spec = (struct sc_stream_spec){.owner = &c->shared, .listener = sc_streams_on_event, .listener_arg = c};
    SC_TRY(sc_plan_relation(p, m->input, &c->spec.df));
    struct sc_arena *before = p->a;
    p->a = &c->shared.mem;
    struct sc_error *e = describe(p, m, &c->spec);
    p->a = before;
    SC_TRY(e);
    if (c->spec.n_cluster_by && !c->spec.table.n)
        sc_warn(r->server->options.env.warner, "clusterBy has no effect on a streaming sink. Use partitionBy.");
    SC_TRY(name_checkpoint(sc_session_conf(p->session), c));
    return sc_streams_check_new(r->session, c->spec.name);
}

static struct sc_error *prepare(struct sc_request *r, const message *m, struct sc_session_query *q) {
    struct sc_session *own = NULL;
    SC_TRY_ALLOC(q->context = sc_shared_new(sizeof *q->context, NULL));
    SC_TRY(copy_tags(sc_operation_tags(r), q->context));
    SC_TRY(sc_request_plan(r));
    SC_TRY(specify(r, m, q->context));
    struct sc_error *e = sc_request_copy_session(r, &q->context->shared.mem, &q->context->python, &own);
    if (!e)
        e = open_function_sink(r, q->context, m);
    if (e) {
        sc_session_free(own);
        return e;
    }
    e = sc_stream_create(r->session->sql, own, &q->context->spec, r->cancel, &q->query);
    sc_request_changed_session(r); /* a sink may have made a view or a table */
    SC_TRY(e);
    const struct sc_stream_info info = sc_stream_info(q->query);
    q->id = q->context->id = info.id;
    q->run_id = q->context->run_id = info.run_id;
    q->name = info.name;
    return NULL;
}

/* ---- starting ---- */

static struct sc_error *answer(struct sc_request *r, const struct sc_session_query *q, struct sc_str event) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__WriteStreamOperationStartResult result = CONNECT__WRITE_STREAM_OPERATION_START_RESULT__INIT;
    Connect__StreamingQueryInstanceId id = CONNECT__STREAMING_QUERY_INSTANCE_ID__INIT;
    id.id = sc_wire_borrow(q->id);
    id.run_id = sc_wire_borrow(q->run_id);
    result.query_id = &id;
    SC_TRY_ALLOC(result.name = sc_wire_text(&r->mem, sc_str_c(q->name ? q->name : "")));
    SC_TRY_ALLOC(result.query_started_event_json = sc_wire_text(&r->mem, event));
    response.response_type_case = SC_RESPONSE(WRITE_STREAM_OPERATION_START_RESULT);
    response.write_stream_operation_start_result = &result;
    return sc_operation_send(r, &response, NULL, NULL);
}

static struct sc_error *run(struct sc_request *r, struct sc_session_query *q) {
    struct sc_buf event = {0};
    q->context->has_started = true;
    sc_updates_begin(q->context, sc_stream_token(q->query));
    struct sc_error *e = sc_stream_start(q->query, &event);
    if (e)
        sc_streams_remove(q);
    else if ((e = answer(r, q, sc_wire_bytes(&event))) != NULL)
        sc_stream_stop(q->query); /* the client does not know of it */
    sc_buf_free(&event);
    return e;
}

/* *ret_rival: a reference to an active run with the same ID, which is to be stopped first; nothing has started then. */
static struct sc_error *try_start(struct sc_request *r, const message *m, struct sc_session_query **ret_rival) {
    struct sc_session_query *q = sc_shared_new(sizeof *q, release_run);
    SC_TRY_ALLOC(q);
    struct sc_error *e = prepare(r, m, q);
    const char *setting = r->locked ? sc_conf_get(sc_session_conf(r->session->sql), STOP_ON_RESTART) : NULL;
    const bool stops_rival = !setting || !sc_str_ieqc(sc_str_c(setting), "false");
    if (!e && m->foreach_batch)
        e = sc_foreach_batch_launch(r, q);
    sc_request_unlock(r);
    if (!e) {
        e = sc_streams_add(q, ret_rival);
    } else if (e->cls == SC_E_STREAM_CONCURRENT && (*ret_rival = sc_streams_find_rival(q->context)) != NULL) {
        sc_error_free(e);
        e = NULL;
    }
    if (!e && !*ret_rival)
        e = run(r, q);
    else if (!e && !stops_rival)
        e = SC_ERR(STREAM_QUERY_ACTIVE,
                   {"reason", SC_F("a query with the ID %s is already active, and " STOP_ON_RESTART " is false",
                                   (*ret_rival)->id)});
    sc_shared_unref(q);
    return e;
}

/* An earlier run holds the checkpoint's lock, or where there are no locks writes to it, until it has ended. So the
 * query is prepared once more after that. */
struct sc_error *sc_streams_start(struct sc_request *r, const Connect__WriteStreamOperationStart *m) {
    for (;;) {
        struct sc_session_query *rival = NULL;
        struct sc_error *e = try_start(r, m, &rival);
        if (e && e->cls == SC_E_STREAM_CONCURRENT) { /* the lock's holder may have ended before it was looked for */
            sc_error_free(e);
            e = try_start(r, m, &rival);
        }
        if (!rival)
            return e;
        if (!e)
            e = sc_streams_stop(rival, r->cancel);
        sc_shared_unref(rival);
        SC_TRY(e);
    }
}
