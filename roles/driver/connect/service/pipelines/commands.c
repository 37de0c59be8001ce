/* PipelineCommand: a session's pipelines, and their runs. */
#include "pipelines.h"
#include "roles/driver/compiler/statement_kinds.h"
#include "roles/driver/planner/sources/sources.h"

#define RESULT(name) CONNECT__PIPELINE_COMMAND_RESULT__RESULT_TYPE_##name##_RESULT
#define PIPELINES_MAX 1000u
#define COMMAND(name) CONNECT__PIPELINE_COMMAND__COMMAND_TYPE_##name
#define RESPONSE(name) CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_##name

typedef Connect__PipelineCommandResult result;

struct sc_session_pipeline {
    struct sc_session_pipeline *next;
    struct sc_pipeline *pipeline; /* counted; this lies in its arena */
    struct sc_uuid id;
    bool is_running; /* under the session's lock */
};

/* Without the session's lock. */
static struct sc_error *send_packed(struct sc_request *r, const ProtobufCMessage *m, bool is_event) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    ProtobufCBinaryData *packed = is_event ? &response.pipeline_event_result : &response.pipeline_command_result;
    response.response_type_case = is_event ? RESPONSE(PIPELINE_EVENT_RESULT) : RESPONSE(PIPELINE_COMMAND_RESULT);
    SC_TRY_ALLOC(packed->data = sc_arena_alloc(&r->mem, protobuf_c_message_get_packed_size(m) + 1));
    packed->len = protobuf_c_message_pack(m, packed->data);
    return sc_operation_send(r, &response, NULL, NULL);
}

/* ---- the registry ---- */

static struct sc_error *find(struct sc_request *r, const char *id, struct sc_session_pipeline ***ret) {
    for (*ret = &r->session->pipelines; **ret; *ret = &(**ret)->next)
        if (sc_str_eqc(sc_str_c(id), (**ret)->id.text))
            return (**ret)->is_running ? SC_ERR(PIPELINE_RUNNING, {0}) : NULL;
    return SC_ERR(PIPELINE_NOT_FOUND, {"graphId", id ? id : ""});
}

static void drop(struct sc_session_pipeline **link) {
    struct sc_pipeline *pipeline = (*link)->pipeline;
    *link = (*link)->next;
    sc_shared_unref(pipeline);
}

void sc_pipelines_free(struct sc_connect_session *s) {
    while (s->pipelines)
        drop(&s->pipelines);
}

/* As in Spark, the pipeline's catalog and database become the session's. */
static struct sc_error *use(struct sc_request *r, enum sc_ast_object what, const char *name) {
    struct sc_ast_statement s = {SC_S_USE, sc_str_c(name), .use.what = (uint8_t)what};
    struct sc_result *done;
    if (!s.text.n)
        return NULL;
    SC_TRY(sc_plan_identifier(&r->planner, name, &s.use.name));
    SC_TRY(sc_session_run_tree(r->session->sql, &s, r->cancel, &done));
    sc_result_free(done);
    sc_request_changed_session(r);
    return NULL;
}

static struct sc_error *create(struct sc_request *r, const Connect__PipelineCommand__CreateDataflowGraph *m,
                               result *out) {
    struct sc_pipeline *p;
    size_t n = 0;
    for (const struct sc_session_pipeline *other = r->session->pipelines; other; other = other->next)
        n++;
    if (n == PIPELINES_MAX)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u pipelines in a session", PIPELINES_MAX)},
                      {"remedy", "drop those that have run"});
    SC_TRY(use(r, SC_O_CATALOG, m->default_catalog));
    SC_TRY(use(r, SC_O_SCHEMA, m->default_database));
    SC_TRY_ALLOC(out->create_dataflow_graph_result =
                     sc_wire_new(&r->mem, &connect__pipeline_command_result__create_dataflow_graph_result__descriptor));
    SC_TRY(sc_pipeline_new(r->session->sql, &p));
    SC_TRY(sc_hold_add(&r->planner.hold, p));
    for (size_t i = 0; i < m->n_sql_conf; i++)
        SC_TRY(sc_pipeline_set(p, &p->context, sc_str_c(m->sql_conf[i]->key), sc_str_c(m->sql_conf[i]->value)));
    struct sc_session_pipeline *entry = SC_NEW(&p->shared.mem, struct sc_session_pipeline);
    SC_TRY_ALLOC(entry);
    pthread_mutex_lock(&r->server->mutex);
    *entry = (struct sc_session_pipeline){r->session->pipelines, sc_shared_ref(p), sc_connect_new_uuid(r->server)};
    pthread_mutex_unlock(&r->server->mutex);
    r->session->pipelines = entry;
    out->result_type_case = RESULT(CREATE_DATAFLOW_GRAPH);
    out->create_dataflow_graph_result->dataflow_graph_id = entry->id.text;
    return NULL;
}

/* ---- definitions ---- */

static struct sc_error *put_name(struct sc_arena *a, struct sc_name_parts name, Connect__ResolvedIdentifier **ret) {
    Connect__ResolvedIdentifier *m = sc_wire_new(a, &connect__resolved_identifier__descriptor);
    char **parts = SC_NEW_N(a, char *, name.n);
    if (!m || !parts)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < name.n; i++)
        SC_TRY_ALLOC(parts[i] = sc_wire_text(a, name.v[i]));
    *ret = m;
    m->table_name = parts[name.n - 1];
    m->catalog_name = name.n > 1 ? parts[0] : NULL;
    m->namespace_ = parts + 1;
    m->n_namespace_ = name.n > 1 ? name.n - 2 : 0;
    return NULL;
}

static struct sc_error *define_sql(struct sc_request *r, struct sc_pipeline *p,
                                   const Connect__PipelineCommand__DefineSqlGraphElements *m) {
    const struct sc_str text = {m->sql_text.data ? (const char *)m->sql_text.data : "", m->sql_text.len};
    struct sc_python_session python;
    struct sc_session *scratch = NULL;
    struct sc_error *e = sc_request_copy_session(r, &r->mem, &python, &scratch);
    if (!e)
        e = sc_pipeline_add_sql(p, scratch, r->cancel, m->sql_file_path, text);
    sc_session_free(scratch);
    return e;
}

/* The definition keeps its message, so that is unpacked once more, into the pipeline's arena. */
static struct sc_error *define(struct sc_request *r, const char *id, struct sc_str bytes, result *out) {
    struct sc_session_pipeline **link;
    struct sc_name_parts name;
    Connect__PipelineCommand *m;
    SC_TRY(find(r, id, &link));
    struct sc_pipeline *p = (*link)->pipeline;
    SC_TRY(sc_wire_unpack(&p->shared.mem, &connect__pipeline_command__descriptor, bytes, (void *)&m));
    if (m->command_type_case == COMMAND(DEFINE_SQL_GRAPH_ELEMENTS))
        return define_sql(r, p, m->define_sql_graph_elements);
    const bool is_flow = m->command_type_case == COMMAND(DEFINE_FLOW);
    r->planner.a = &p->shared.mem;
    (*link)->is_running = true; /* planning may run a job, and other requests then have the session */
    struct sc_session_pipeline *entry = *link;
    struct sc_error *e = is_flow ? sc_pipelines_define_flow(r, p, m->define_flow, &name)
                                 : sc_pipelines_define_output(r, p, m->define_output, &name);
    entry->is_running = false;
    r->planner.a = &r->planner.scratch;
    SC_TRY(e);
    out->result_type_case = is_flow ? RESULT(DEFINE_FLOW) : RESULT(DEFINE_OUTPUT);
    if (is_flow) {
        SC_TRY_ALLOC(out->define_flow_result =
                         sc_wire_new(&r->mem, &connect__pipeline_command_result__define_flow_result__descriptor));
        return put_name(&r->mem, name, &out->define_flow_result->resolved_identifier);
    }
    SC_TRY_ALLOC(out->define_output_result =
                     sc_wire_new(&r->mem, &connect__pipeline_command_result__define_output_result__descriptor));
    return put_name(&r->mem, name, &out->define_output_result->resolved_identifier);
}

static struct sc_error *read_context(struct sc_request *r, const Connect__UserContext *user, bool *ret_is_defining,
                                     bool *ret_is_in_flow) {
    *ret_is_defining = *ret_is_in_flow = false;
    for (size_t i = 0; user && i < user->n_extensions; i++) {
        const Connect__Any *any = user->extensions[i];
        Connect__PipelineAnalysisContext *context;
        if (!sc_str_ends(sc_str_c(any->type_url), SC_STR("/spark.connect.PipelineAnalysisContext")))
            continue;
        SC_TRY(sc_wire_unpack(&r->mem, &connect__pipeline_analysis_context__descriptor,
                              (struct sc_str){(const char *)any->value.data, any->value.len}, (void *)&context));
        *ret_is_defining = true;
        *ret_is_in_flow |= context->flow_name != NULL;
    }
    return NULL;
}

struct sc_error *sc_pipelines_screen_action(struct sc_request *r, const Connect__UserContext *user) {
    bool is_defining;
    bool is_in_flow;
    SC_TRY(read_context(r, user, &is_defining, &is_in_flow));
    return is_in_flow ? SC_ERR(PIPELINE_ACTION, {0}) : NULL;
}

struct sc_error *sc_pipelines_screen_sql(struct sc_request *r, const Connect__UserContext *user, struct sc_str text,
                                         bool *ret_is_deferred) {
    bool is_defining;
    bool is_in_flow;
    struct sc_ast_statement *s;
    SC_TRY(read_context(r, user, &is_defining, &is_in_flow));
    *ret_is_deferred = false;
    struct sc_error *e = is_defining ? sc_session_parse(r->session->sql, &r->mem, text, 0, &s, &(size_t){0}) : NULL;
    if (!is_defining || e) {
        sc_error_free(e); /* it is raised where the text's arguments are known */
        return NULL;
    }
    *ret_is_deferred = is_in_flow && s->kind == SC_S_QUERY;
    return s->kind == SC_S_QUERY || s->kind == SC_S_SHOW || s->kind == SC_S_DESCRIBE
               ? NULL
               : SC_ERR(PIPELINE_COMMAND, {"command", sc_statement_kind(s)});
}

/* ---- a run ---- */

struct host {
    struct sc_pipeline_host base;
    struct sc_request *request;
};

/* On a flow's thread, as a request of its own. The session's lock is for its artifacts, models and kept DataFrames. */
static struct sc_error *plan_flow(struct sc_pipeline_host *host, struct sc_session *s, const void *relation,
                                  const struct sc_cancel *cancel, struct sc_dataframe **ret) {
    const struct sc_request *of_run = ((struct host *)host)->request;
    struct sc_request r = {of_run->server, of_run->stream,
                           cancel,         .session_id = of_run->session_id,
                           of_run->user,   .session = of_run->session};
    struct sc_error *e = sc_request_plan(&r);
    if (!e) {
        r.planner.session = s;
        sc_plan_cache_invalidate(r.planner.cache); /* the same message means other tables in another session */
        e = sc_plan_relation(&r.planner, relation, ret);
        sc_plan_cache_invalidate(r.planner.cache);
    }
    if (!e)
        sc_shared_ref(*ret);
    sc_request_unlock(&r);
    sc_planner_end(&r.planner);
    sc_artifacts_unmap(&r);
    sc_arena_free(&r.mem);
    return e;
}

static struct sc_error *say(struct sc_pipeline_host *host, const char *message) {
    struct sc_request *r = ((struct host *)host)->request;
    Connect__PipelineEventResult m = CONNECT__PIPELINE_EVENT_RESULT__INIT;
    Connect__PipelineEvent event = CONNECT__PIPELINE_EVENT__INIT;
    Connect__Timestamp time = CONNECT__TIMESTAMP__INIT;
    const sc_us now = sc_when(r->server->options.env.clock).of_day;
    time.has_seconds = time.has_nanos = true;
    time.seconds = now / 1000000;
    time.nanos = (int32_t)(now % 1000000) * 1000;
    event.timestamp = &time;
    SC_TRY_ALLOC(event.message = sc_wire_text(&r->mem, sc_str_c(message)));
    m.event = &event;
    return send_packed(r, &m.base, true);
}

static struct sc_error *read_names(struct sc_df_planner *p, char *const *texts, size_t n,
                                   struct sc_pipeline_names *ret) {
    struct sc_ast_name *names = SC_NEW_N(p->a, struct sc_ast_name, n);
    SC_TRY_ALLOC(names);
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_plan_identifier(p, texts[i], &names[i]));
    *ret = (struct sc_pipeline_names){names, n};
    return NULL;
}

static struct sc_error *start_run(struct sc_request *r, const Connect__PipelineCommand__StartRun *m) {
    struct sc_pipeline_request request = {sc_str_c(m->storage), .fully_refreshes_all = m->full_refresh_all, m->dry};
    struct sc_session_pipeline **link;
    struct sc_python_session python;
    struct sc_session *copy = NULL;
    SC_TRY(find(r, m->dataflow_graph_id, &link));
    SC_TRY(read_names(&r->planner, m->refresh_selection, m->n_refresh_selection, &request.refresh));
    SC_TRY(read_names(&r->planner, m->full_refresh_selection, m->n_full_refresh_selection, &request.full_refresh));
    struct sc_session_pipeline *entry = *link;
    struct sc_error *e = sc_request_copy_session(r, &r->mem, &python, &copy);
    if (!e) {
        struct host host = {{copy, r->session->id.text, plan_flow, say}, r};
        const struct sc_cancel *cancel = r->cancel;
        entry->is_running = true;
        sc_request_unlock(r);
        e = sc_pipeline_run(entry->pipeline, &host.base, &request, cancel);
        r->phase = host.base.has_started ? SC_PHASE_EXECUTION : r->phase;
        r->cancel = NULL; /* every holder of the lock lets go when it is cancelled itself */
        sc_error_free(sc_request_lock(r));
        r->cancel = cancel;
        entry->is_running = false;
        sc_request_changed_session(r);
    }
    sc_session_free(copy);
    return e;
}

/* ---- the command ---- */

static struct sc_error *run(struct sc_request *r, const Connect__PipelineCommand *m, struct sc_str bytes, result *out) {
    struct sc_session_pipeline **link;
    switch (m->command_type_case) {
    case COMMAND(CREATE_DATAFLOW_GRAPH):
        return create(r, m->create_dataflow_graph, out);
    case COMMAND(DEFINE_OUTPUT):
        return define(r, m->define_output->dataflow_graph_id, bytes, out);
    case COMMAND(DEFINE_FLOW):
        return define(r, m->define_flow->dataflow_graph_id, bytes, out);
    case COMMAND(DEFINE_SQL_GRAPH_ELEMENTS):
        return define(r, m->define_sql_graph_elements->dataflow_graph_id, bytes, out);
    case COMMAND(START_RUN):
        return start_run(r, m->start_run);
    case COMMAND(DROP_DATAFLOW_GRAPH):
        SC_TRY(find(r, m->drop_dataflow_graph->dataflow_graph_id, &link));
        drop(link);
        return NULL;
    default:
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this command of pipelines, which PySpark 4.3 does not send"});
    }
}

struct sc_error *sc_pipelines_command(struct sc_request *r, ProtobufCBinaryData packed) {
    const struct sc_str bytes = {(const char *)packed.data, packed.len};
    result out = CONNECT__PIPELINE_COMMAND_RESULT__INIT;
    Connect__PipelineCommand *m;
    SC_TRY(sc_wire_unpack(&r->mem, &connect__pipeline_command__descriptor, bytes, (void *)&m));
    SC_TRY(sc_request_plan(r));
    SC_TRY(run(r, m, bytes, &out));
    sc_request_unlock(r);
    return send_packed(r, &out.base, false);
}
