/* ExecutePlan: a relation, or one of the commands. */
#include "extensions.h"
#include "roles/driver/app/side_data.h"
#include "roles/driver/cache/action.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/connect/commands/caching.h"
#include "roles/driver/connect/commands/commands.h"
#include "roles/driver/tables/hosted/registry.h"
#include "roles/driver/planner/profile.h"
#include "roles/driver/session/recording.h"
#include "service.h"

#define COMMAND(name) CONNECT__COMMAND__COMMAND_TYPE_##name
#define RESPONSE(name) CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_##name

/* ---- spark.sql ---- */

static struct sc_error *copy_arguments(struct sc_arena *a, const Connect__SqlCommand *m, Connect__SQL *to) {
    to->pos_args = m->pos_args;
    to->n_pos_args = m->n_pos_args;
    to->pos_arguments = m->pos_arguments;
    to->n_pos_arguments = m->n_pos_arguments;
    SC_TRY_ALLOC(to->args = SC_NEW_N(a, Connect__SQL__ArgsEntry *, m->n_args));
    SC_TRY_ALLOC(to->named_arguments = SC_NEW_N(a, Connect__SQL__NamedArgumentsEntry *, m->n_named_arguments));
    for (size_t i = 0; i < m->n_args; i++) {
        Connect__SQL__ArgsEntry *x = sc_wire_new(a, &connect__sql__args_entry__descriptor);
        SC_TRY_ALLOC(to->args[to->n_args++] = x);
        x->key = m->args[i]->key;
        x->value = m->args[i]->value;
    }
    for (size_t i = 0; i < m->n_named_arguments; i++) {
        Connect__SQL__NamedArgumentsEntry *x = sc_wire_new(a, &connect__sql__named_arguments_entry__descriptor);
        SC_TRY_ALLOC(to->named_arguments[to->n_named_arguments++] = x);
        x->key = m->named_arguments[i]->key;
        x->value = m->named_arguments[i]->value;
    }
    return NULL;
}

/* The JVM client, and others before Spark 4.0, put the text and its arguments into the command itself. */
static struct sc_error *sql_input(struct sc_arena *a, const Connect__SqlCommand *m, Connect__Relation **ret) {
    *ret = m->input;
    if (*ret)
        return NULL;
    Connect__SQL *sql = sc_wire_new(a, &connect__sql__descriptor);
    SC_TRY_ALLOC(sql);
    SC_TRY_ALLOC(*ret = sc_wire_new(a, &connect__relation__descriptor));
    sql->has_query = true;
    sql->query = (ProtobufCBinaryData){sc_str_c(m->sql).n, (uint8_t *)m->sql};
    (*ret)->rel_type_case = CONNECT__RELATION__REL_TYPE_SQL;
    (*ret)->sql = sql;
    return copy_arguments(a, m, sql);
}

/* .p NULL: it is not SQL. */
static struct sc_str sql_text(const Connect__Relation *input) {
    if (input->rel_type_case == CONNECT__RELATION__REL_TYPE_WITH_RELATIONS)
        input = input->with_relations->root;
    if (!input || input->rel_type_case != CONNECT__RELATION__REL_TYPE_SQL)
        return (struct sc_str){0};
    const ProtobufCBinaryData *query = &input->sql->query;
    return (struct sc_str){query->data ? (const char *)query->data : "", query->len};
}

static void report_sql_failure(struct sc_request *r, const char *kind, struct sc_str text, const struct sc_error *e) {
    if (e && text.n && r->locked)
        sc_session_report_failure(r->session->sql, kind, text, e);
}

/* Many conditions are raised by the parser as well as later, so only parsing again tells where this one came from. */
static void note_if_parse_error(struct sc_request *r, const Connect__Relation *input, const struct sc_error *e) {
    struct sc_ast_statement *tree;
    size_t end;
    const struct sc_str text = sql_text(input);
    if (r->phase != SC_PHASE_ANALYSIS || !text.p)
        return;
    struct sc_error *again = sc_session_parse(r->session->sql, &r->mem, text, 0, &tree, &end);
    if (again && again->cls == e->cls) {
        r->phase = SC_PHASE_PARSING;
        report_sql_failure(r, SC_KIND_UNPARSED, text, e);
    }
    sc_error_free(again);
}

/* A command runs now, and its rows become the DataFrame. A query is only analyzed, and stays what it was. */
static struct sc_error *run_sql(struct sc_request *r, Connect__Relation *input, Connect__Relation **ret) {
    struct sc_result *rows;
    struct sc_dataframe *df;
    struct sc_error *e = sc_plan_run_command(&r->planner, input, &rows);
    if (!e && !rows) {
        *ret = input;
        e = sc_plan_relation(&r->planner, input, &df);
        report_sql_failure(r, "SELECT", sql_text(input), e);
        return e;
    }
    sc_request_changed_session(r);
    if (e) {
        note_if_parse_error(r, input, e);
        return e;
    }
    if (sc_result_has_committed(rows))
        sc_operation_note_change(r);
    e = sc_results_relation(r, rows, ret);
    sc_result_free(rows);
    return e;
}

static struct sc_error *send_unlocked(struct sc_request *r, Connect__ExecutePlanResponse *response) {
    sc_request_unlock(r);
    return sc_operation_send(r, response, NULL, NULL);
}

static struct sc_error *sql_command(struct sc_request *r, const Connect__UserContext *user,
                                    const Connect__SqlCommand *m) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__ExecutePlanResponse__SqlCommandResult result = CONNECT__EXECUTE_PLAN_RESPONSE__SQL_COMMAND_RESULT__INIT;
    Connect__Relation *input;
    SC_TRY(sql_input(&r->mem, m, &input));
    bool is_deferred;
    SC_TRY(sc_pipelines_screen_sql(r, user, sql_text(input), &is_deferred));
    result.relation = input;
    if (!is_deferred)
        SC_TRY(run_sql(r, input, &result.relation));
    response.response_type_case = RESPONSE(SQL_COMMAND_RESULT);
    response.sql_command_result = &result;
    return send_unlocked(r, &response);
}

/* ---- other commands ---- */

/* sparkc schedules no GPUs or other custom resources, so the list is empty. */
static struct sc_error *get_resources(struct sc_request *r) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__GetResourcesCommandResult result = CONNECT__GET_RESOURCES_COMMAND_RESULT__INIT;
    response.response_type_case = RESPONSE(GET_RESOURCES_COMMAND_RESULT);
    response.get_resources_command_result = &result;
    return send_unlocked(r, &response);
}

static struct sc_error *create_profile(struct sc_request *r, const Connect__CreateResourceProfileCommand *m) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__CreateResourceProfileCommandResult result = CONNECT__CREATE_RESOURCE_PROFILE_COMMAND_RESULT__INIT;
    SC_TRY(sc_profile_id(sc_session_conf(r->session->sql), m->profile, &result.profile_id));
    result.has_profile_id = true;
    response.response_type_case = RESPONSE(CREATE_RESOURCE_PROFILE_COMMAND_RESULT);
    response.create_resource_profile_command_result = &result;
    return send_unlocked(r, &response);
}

static struct sc_error *checkpoint(struct sc_request *r, const Connect__CheckpointCommand *m,
                                   struct sc_dataframe **ret_observed) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__CheckpointCommandResult result = CONNECT__CHECKPOINT_COMMAND_RESULT__INIT;
    Connect__CachedRemoteRelation relation = CONNECT__CACHED_REMOTE_RELATION__INIT;
    pthread_mutex_lock(&r->server->mutex);
    struct sc_uuid id = sc_connect_new_uuid(r->server);
    pthread_mutex_unlock(&r->server->mutex);
    SC_TRY(sc_connect_checkpoint(&r->planner, m, sc_str_c(id.text), ret_observed));
    relation.relation_id = id.text;
    result.relation = &relation;
    response.response_type_case = RESPONSE(CHECKPOINT_COMMAND_RESULT);
    response.checkpoint_command_result = &result;
    return send_unlocked(r, &response);
}

/* The ID may be a comma-separated list, so that our Python hook releases many DataFrames in one call. The hook also
 * releases broadcast variables and entries of the cache here, since the protocol has no call for those. */
static struct sc_error *remove_relations(struct sc_request *r, const Connect__RemoveCachedRemoteRelationCommand *m) {
    const struct sc_str cached = SC_STR("cached:");
    struct sc_cache *cache = r->server->options.env.runner->cache;
    if (!m->relation || !m->relation->relation_id)
        return SC_ERR(INVALID_PLAN, {"reason", "the command to release a DataFrame has no ID"});
    for (const char *id = m->relation->relation_id; *id; id += strspn(id, ",")) {
        size_t n = strcspn(id, ",");
        sc_plan_cache_remove(r->session->plans, (struct sc_str){id, n});
        SC_TRY(sc_artifacts_release(r, (struct sc_str){id, n}));
        if (cache && sc_str_starts((struct sc_str){id, n}, cached)) {
            SC_TRY(sc_request_check(r, SC_PRIVILEGE_MANAGE, "to remove any user's cache"));
            sc_cache_remove_listed(cache, (struct sc_str){id + cached.n, n - cached.n});
        }
        id += n;
    }
    return NULL;
}

static struct sc_error *register_data_source(struct sc_request *r,
                                             const Connect__CommonInlineUserDefinedDataSource *m) {
    if (m->data_source_case != CONNECT__COMMON_INLINE_USER_DEFINED_DATA_SOURCE__DATA_SOURCE_PYTHON_DATA_SOURCE)
        return sc_request_invalid("a data source to register has no Python class");
    const Connect__PythonDataSource *source = m->python_data_source;
    return sc_python_source_register(r->session->sql, sc_str_c(m->name), sc_str_c(source->python_ver),
                                     (struct sc_str){(const char *)source->command.data, source->command.len});
}

static struct sc_error *unsupported(const Connect__Command *m) {
    static const struct {
        Connect__Command__CommandTypeCase which;
        const char *feature;
    } features[] = {
        {COMMAND(CREATE_RESOURCE_PROFILE_COMMAND), "resource profiles"},
        {COMMAND(EXECUTE_EXTERNAL_COMMAND), "external command runners"},
        {COMMAND(EXTENSION), "Spark Connect extensions"},
    };
    const char *name = sc_wire_case_name(&m->base, m->command_type_case), *feature = "the command";
    if (!name)
        return SC_ERR(INVALID_PLAN, {"reason", "a command is empty, or of a kind that is newer than Spark 4.3"});
    for (size_t i = 0; i < SC_COUNTOF(features); i++)
        if (features[i].which == m->command_type_case)
            feature = features[i].feature;
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s (%s)", feature, name)});
}

/* A command that failed may have changed something too. */
static struct sc_error *changed(struct sc_request *r, struct sc_error *e) {
    sc_request_changed_session(r);
    if (!e)
        sc_operation_note_change(r);
    return e;
}

/* Those that need no privilege here are checked where they reach a table or a path. */
static struct sc_error *check_command(struct sc_request *r, const Connect__Command *m) {
    switch (m->command_type_case) {
    case COMMAND(SQL_COMMAND):
    case COMMAND(WRITE_OPERATION):
    case COMMAND(WRITE_OPERATION_V2):
    case COMMAND(MERGE_INTO_TABLE_COMMAND):
    case COMMAND(CREATE_DATAFRAME_VIEW):
    case COMMAND(CHECKPOINT_COMMAND):
    case COMMAND(REMOVE_CACHED_REMOTE_RELATION_COMMAND):
    case COMMAND(GET_RESOURCES_COMMAND):
    case COMMAND(ML_COMMAND):
    case COMMAND(STREAMING_QUERY_COMMAND):
    case COMMAND(STREAMING_QUERY_MANAGER_COMMAND):
    case COMMAND(STREAMING_QUERY_LISTENER_BUS_COMMAND):
        return NULL;
    case COMMAND(REGISTER_FUNCTION):
    case COMMAND(REGISTER_TABLE_FUNCTION):
    case COMMAND(REGISTER_DATA_SOURCE):
    case COMMAND(CREATE_RESOURCE_PROFILE_COMMAND):
        return sc_request_check(r, SC_PRIVILEGE_RUN_CODE, "to register code");
    case COMMAND(WRITE_STREAM_OPERATION_START):
        if (m->write_stream_operation_start->foreach_batch || m->write_stream_operation_start->foreach_writer)
            SC_TRY(sc_request_check(r, SC_PRIVILEGE_RUN_CODE, "for foreach and foreachBatch"));
        return sc_request_check(r, SC_PRIVILEGE_USE_PATHS, "for streams");
    case COMMAND(PIPELINE_COMMAND):
        return sc_request_check(r, SC_PRIVILEGE_USE_PATHS, "for pipelines");
    case COMMAND(EXTENSION):
        if (sc_change_extension_of(m->extension, false))
            return NULL;
        return sc_request_check(r, SC_PRIVILEGE_RUN_CODE, "for this extension");
    default:
        return sc_request_check(r, SC_PRIVILEGE_MANAGE, "for this command");
    }
}

static struct sc_error *command(struct sc_request *r, const Connect__UserContext *user, const Connect__Command *m,
                                struct sc_dataframe **ret_observed) {
    switch (m->command_type_case) {
    case COMMAND(SQL_COMMAND):
        return sql_command(r, user, m->sql_command);
    case COMMAND(WRITE_OPERATION):
        return changed(r, sc_connect_write(&r->planner, m->write_operation, ret_observed));
    case COMMAND(WRITE_OPERATION_V2):
        return changed(r, sc_connect_write_v2(&r->planner, m->write_operation_v2, ret_observed));
    case COMMAND(MERGE_INTO_TABLE_COMMAND):
        return changed(r, sc_connect_merge_into(&r->planner, m->merge_into_table_command, ret_observed));
    case COMMAND(EXTENSION): {
        sc_change_extension *change = sc_change_extension_of(m->extension, false);
        return change ? changed(r, change(&r->planner, m->extension, NULL, ret_observed)) : unsupported(m);
    }
    case COMMAND(CREATE_DATAFRAME_VIEW):
        return changed(r, sc_connect_create_view(&r->planner, m->create_dataframe_view));
    case COMMAND(REGISTER_FUNCTION):
        return changed(r, sc_python_register(r, m->register_function));
    case COMMAND(REGISTER_TABLE_FUNCTION):
        return changed(r, sc_python_register_table(r, m->register_table_function));
    case COMMAND(REGISTER_DATA_SOURCE):
        return changed(r, register_data_source(r, m->register_data_source));
    case COMMAND(CHECKPOINT_COMMAND):
        return checkpoint(r, m->checkpoint_command, ret_observed);
    case COMMAND(REMOVE_CACHED_REMOTE_RELATION_COMMAND):
        return remove_relations(r, m->remove_cached_remote_relation_command);
    case COMMAND(GET_RESOURCES_COMMAND):
        return get_resources(r);
    case COMMAND(CREATE_RESOURCE_PROFILE_COMMAND):
        return create_profile(r, m->create_resource_profile_command);
    case COMMAND(ML_COMMAND):
        return sc_request_ml_command(r, m->ml_command);
    default:
        return unsupported(m);
    }
}

/* These may wait for long, so they take the session's lock only when they need it. False: it is another command. */
static bool unlocked_command(struct sc_request *r, const Connect__Command *m, struct sc_error **ret) {
    const Connect__Command__CommandTypeCase which = m->command_type_case;
    if (which == COMMAND(WRITE_STREAM_OPERATION_START))
        *ret = sc_streams_start(r, m->write_stream_operation_start);
    else if (which == COMMAND(STREAMING_QUERY_COMMAND))
        *ret = sc_streams_query_command(r, m->streaming_query_command);
    else if (which == COMMAND(STREAMING_QUERY_MANAGER_COMMAND))
        *ret = sc_streams_manager_command(r, m->streaming_query_manager_command);
    else if (which == COMMAND(STREAMING_QUERY_LISTENER_BUS_COMMAND))
        *ret = sc_streams_listen(r, m->streaming_query_listener_bus_command);
    else if (which == COMMAND(PIPELINE_COMMAND))
        *ret = sc_pipelines_command(r, m->pipeline_command);
    else if (which == COMMAND(EXTENSION) && sc_command_extension_of(m->extension))
        *ret = sc_command_extension_of(m->extension)(r, m->extension);
    else
        return false;
    return true;
}

/* ---- the call ---- */

/* *ret stays NULL unless the relation stands for a change. */
static struct sc_error *run_change(struct sc_request *r, const Connect__Relation *m, struct sc_plan_rows **ret,
                                   struct sc_dataframe **ret_observed) {
    sc_change_extension *change = m && m->rel_type_case == CONNECT__RELATION__REL_TYPE_EXTENSION
                                      ? sc_change_extension_of(m->extension, true)
                                      : NULL;
    struct sc_error *e = change ? change(&r->planner, m->extension, ret, ret_observed) : NULL;
    return e || *ret ? changed(r, e) : NULL;
}

static struct sc_error *relation(struct sc_request *r, const Connect__ExecutePlanRequest *m,
                                 const Connect__Relation *root, struct sc_dataframe **ret_observed) {
    struct sc_plan_rows *report = NULL;
    struct sc_dataframe *df;
    SC_TRY(run_change(r, root, &report, ret_observed));
    if (report)
        return sc_results_send_report(r, m, report);
    SC_TRY(sc_plan_relation(&r->planner, root, &df));
    SC_TRY(sc_action_observe(r->session->sql, r->cancel, *ret_observed = df));
    struct sc_error *e = sc_results_send(r, m, root, df);
    sc_context_add_sql(r, root, df, e);
    return e;
}

/* An action or a write whose plan is not valid ends before any statement has begun. */
static void report_failed_action(struct sc_request *r, const Connect__Plan *plan, const struct sc_error *e) {
    const bool is_command = plan->op_type_case == CONNECT__PLAN__OP_TYPE_COMMAND;
    const bool is_write = is_command && (plan->command->command_type_case == COMMAND(WRITE_OPERATION) ||
                                         plan->command->command_type_case == COMMAND(WRITE_OPERATION_V2) ||
                                         plan->command->command_type_case == COMMAND(MERGE_INTO_TABLE_COMMAND));
    if (r->locked && !r->owner.execution && (is_write || !is_command))
        sc_session_report_failure(r->session->sql, is_write ? "WRITE" : "SELECT", SC_STR(""), e);
}

static struct sc_error *execute(struct sc_request *r, const Connect__ExecutePlanRequest *m, struct sc_action *action,
                                Connect__ExecutePlanResponse *last) {
    const Connect__Plan *plan;
    struct sc_dataframe *df = NULL;
    struct sc_error *e;
    SC_TRY(sc_wire_plan(r, m->plan, &plan));
    SC_TRY(sc_request_take_tags(r, m));
    if (plan->op_type_case != CONNECT__PLAN__OP_TYPE_COMMAND ||
        plan->command->command_type_case != COMMAND(SQL_COMMAND))
        SC_TRY(sc_pipelines_screen_action(r, m->user_context));
    if (plan->op_type_case == CONNECT__PLAN__OP_TYPE_COMMAND)
        SC_TRY(check_command(r, plan->command));
    if (plan->op_type_case == CONNECT__PLAN__OP_TYPE_COMMAND && unlocked_command(r, plan->command, &e))
        return e;
    sc_request_begin_execution(r, plan);
    SC_TRY(sc_request_plan(r));
    sc_action_begin(action, r->session->sql, r->cancel);
    e = plan->op_type_case == CONNECT__PLAN__OP_TYPE_COMMAND ? command(r, m->user_context, plan->command, &df)
                                                             : relation(r, m, plan->root, &df);
    if (e) {
        report_failed_action(r, plan, e);
        return e;
    }
    sc_action_seal(action);
    return df ? sc_observations_add(r, df, last) : NULL;
}

struct sc_error *sc_rpc_execute(struct sc_request *r, const Connect__ExecutePlanRequest *m) {
    Connect__ExecutePlanResponse last = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    struct sc_action action = {0};
    struct sc_update_collector collector;
    SC_TRY(sc_operation_begin(r, m));
    sc_app_collect_begin(r->server->options.app, r->cancel, &collector);
    struct sc_error *e = execute(r, m, &action, &last);
    sc_request_unlock(r);
    sc_execution_end(r->owner.execution, e);
    sc_action_end(&action);
    sc_app_collect_end(r->server->options.app, &collector);
    e = sc_accumulators_send(r, &collector.updates, e);
    return sc_operation_end(r, e ? e : sc_operation_complete(r, &last));
}
