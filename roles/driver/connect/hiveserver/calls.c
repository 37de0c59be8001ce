#include "base/compat/spark_version.h"
#include "base/condition.h"
#include "private.h"
#include "roles/common/conf/flag.h"

#define HIVE_EXCEPTION "org.apache.hive.service.cli.HiveSQLException"
#define NAME_BYTES_MAX 128 /* what Hive's metastore allows everywhere */

enum status_code { STATUS_SUCCESS, STATUS_ERROR = 3 };

static int64_t integer_argument(const struct sc_hs_call *c, int16_t id) {
    return sc_thrift_integer(sc_thrift_get(c->arguments, id));
}

static void put_identifier(struct sc_buf *b, const struct sc_hs_handle *handle) {
    sc_thrift_begin_struct(b, 1);
    sc_thrift_put_string(b, 1, (struct sc_str){handle->id, sizeof handle->id});
    sc_thrift_put_string(b, 2, (struct sc_str){handle->secret, sizeof handle->secret});
    sc_thrift_end_struct(b);
}

/* A TStatus and a TGetOperationStatusResp have these under the same IDs. */
static void put_error(struct sc_buf *b, const char *sqlstate, const char *text) {
    sc_thrift_put_string(b, 3, sc_str_c(sqlstate));
    sc_thrift_put_integer(b, 4, SC_TTYPE_I32, 0);
    sc_thrift_put_string(b, 5, sc_str_c(text ? text : "Out of memory."));
}

/* ---- sessions ---- */

static struct sc_error *close_session(struct sc_hs_call *c) {
    sc_hs_lock(c->server);
    if (c->session)
        sc_hs_close_session(c->server, c->session);
    sc_hs_unlock(c->server);
    return NULL;
}

static struct sc_error *open_session(struct sc_hs_call *c) {
    struct sc_error *e = sc_hs_open_session(c);
    if (e) {
        sc_error_free(close_session(c));
        return e;
    }
    sc_thrift_put_integer(c->reply, 2, SC_TTYPE_I32, c->session->version);
    sc_thrift_begin_struct(c->reply, 3);
    put_identifier(c->reply, &c->session->handle);
    sc_thrift_end_struct(c->reply);
    sc_thrift_begin_string_map(c->reply, 4, 0);
    return NULL;
}

/* A TGetInfoValue with the text, or with NULL the length of a name. */
static void put_info(struct sc_buf *b, const char *text) {
    sc_thrift_begin_struct(b, 2);
    if (text)
        sc_thrift_put_string(b, 1, sc_str_c(text));
    else
        sc_thrift_put_integer(b, 6, SC_TTYPE_I64, NAME_BYTES_MAX);
    sc_thrift_end_struct(b);
}

static struct sc_error *get_info(struct sc_hs_call *c) {
    enum {
        SERVER_NAME = 13,
        DBMS_NAME = 17,
        DBMS_VERSION,
        COLUMN_NAME_LENGTH = 30,
        SCHEMA_NAME_LENGTH = 32,
        TABLE_NAME_LENGTH = 35,
        KEYWORDS = 10006
    };
    static const char keywords[] =
#define SC_KW(word, reserved, no_alias) "," #word
#include "roles/driver/compiler/parser/keywords.def"
#undef SC_KW
        ;
    static const struct {
        int type;
        const char *text;
    } known[] = {{SERVER_NAME, "Spark SQL"}, {DBMS_NAME, "Spark SQL"}, {DBMS_VERSION, SC_SPARK_VERSION},
                 {KEYWORDS, &keywords[1]},   {COLUMN_NAME_LENGTH},     {SCHEMA_NAME_LENGTH},
                 {TABLE_NAME_LENGTH}};
    const int64_t type = integer_argument(c, 2);
    for (size_t i = 0; i < SC_COUNTOF(known); i++) {
        if (known[i].type == type) {
            put_info(c->reply, known[i].text);
            return NULL;
        }
    }
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("GetInfo of the type %" PRId64, type)});
}

/* It only describes the client. Spark does no more than write that to its log. */
static struct sc_error *set_client_info(struct sc_hs_call *c) {
    (void)c;
    return NULL;
}

static struct sc_error *refuse_delegation(struct sc_hs_call *c) {
    (void)c;
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", "delegation tokens of the Thrift server; use `sparkc token --user`"});
}

/* ---- operations ---- */

/* With the mutex. */
static void note_outcome_told(struct sc_hs_operation *op) {
    if (sc_hs_has_ended(op) && (op->state != SC_HS_FINISHED || !sc_result_schema(op->rows.result)->n))
        op->has_unread_rows = false;
}

/* With the mutex. */
static struct sc_error *require_result(const struct sc_hs_operation *op) {
    static const char *const names[SC_HS_STATES] = {[SC_HS_PENDING] = "PENDING",
                                                    [SC_HS_RUNNING] = "RUNNING",
                                                    [SC_HS_ERROR] = "ERROR",
                                                    [SC_HS_CANCELED] = "CANCELED",
                                                    [SC_HS_TIMED_OUT] = "TIMEDOUT"};
    return op->state == SC_HS_FINISHED ? NULL : SC_ERR(THRIFT_STATE, {"state", names[op->state]});
}

/* With the mutex. Unlike in Spark, a statement that was cancelled fails: clients take success for its completion. */
static struct sc_error *await_outcome(struct sc_hs_call *c) {
    struct sc_hs_operation *op = c->operation;
    sc_hs_await(c, INT64_MAX);
    sc_hs_cancel(op, SC_CANCEL_USER); /* if it has not ended, its client is gone */
    note_outcome_told(op);
    c->has_failed_statement = op->state == SC_HS_ERROR;
    return op->state == SC_HS_FINISHED || op->state == SC_HS_ERROR ? NULL : sc_cancel_check(&op->cancel);
}

static struct sc_error *start_operation(struct sc_hs_call *c, bool is_async, int64_t timeout_s) {
    struct sc_error *e = sc_hs_submit(c, timeout_s);
    if (!c->operation)
        return e;
    sc_hs_lock(c->server);
    if (!e && !is_async)
        e = await_outcome(c);
    if (e || c->has_failed_statement)
        sc_hs_close_operation(c->operation);
    sc_hs_unlock(c->server);
    sc_thrift_begin_struct(c->reply, 2);
    put_identifier(c->reply, &c->operation->handle);
    sc_thrift_put_integer(c->reply, 2, SC_TTYPE_I32, SC_MIN((int)c->kind, (int)SC_HS_FUNCTIONS));
    sc_thrift_put_integer(c->reply, 3, SC_TTYPE_BOOL, true); /* hasResultSet, as in Spark also for commands */
    sc_thrift_end_struct(c->reply);
    return e;
}

static struct sc_error *execute_statement(struct sc_hs_call *c) {
    enum { OVERLAY_FIELD = 3, ASYNC_FIELD, TIMEOUT_FIELD };
    const struct sc_session_env *env = &c->server->options.sessions.env;
    const bool is_async =
        integer_argument(c, ASYNC_FIELD) && sc_conf_flag(env->conf, "spark.sql.hive.thriftServer.async", true);
    if (sc_thrift_items(sc_thrift_get(c->arguments, OVERLAY_FIELD)).left)
        sc_warn(
            env->warner,
            "A client has sent settings with a statement (confOverlay), which have no effect, as in Spark. Use SET.");
    return start_operation(c, is_async, integer_argument(c, TIMEOUT_FIELD));
}

static struct sc_error *get_metadata(struct sc_hs_call *c) {
    return start_operation(c, false, 0);
}

static struct sc_error *get_operation_status(struct sc_hs_call *c) {
    struct sc_hs_operation *op = c->operation;
    struct sc_arena a = {0};
    sc_hs_lock(c->server);
    sc_hs_await(c, c->server->options.poll_ms);
    note_outcome_told(op);
    const enum sc_hs_state state = op->state;
    sc_hs_unlock(c->server);
    sc_thrift_put_integer(c->reply, 2, SC_TTYPE_I32, state);
    /* hasResultSet. Spark omits it, and Hive 4's JDBC driver then asks for the status again before every row. */
    if (state == SC_HS_FINISHED)
        sc_thrift_put_integer(c->reply, 9, SC_TTYPE_BOOL, true);
    if (state == SC_HS_ERROR)
        put_error(c->reply, op->sqlstate, sc_arena_printf(&a, HIVE_EXCEPTION ": %s", op->error));
    sc_arena_free(&a);
    return NULL;
}

static struct sc_error *cancel_operation(struct sc_hs_call *c) {
    sc_hs_lock(c->server);
    sc_hs_cancel(c->operation, SC_CANCEL_USER);
    sc_hs_await(c, c->server->options.poll_ms);
    sc_hs_unlock(c->server);
    return NULL;
}

static struct sc_error *close_operation(struct sc_hs_call *c) {
    sc_hs_lock(c->server);
    sc_hs_close_operation(c->operation);
    sc_hs_unlock(c->server);
    return NULL;
}

static struct sc_error *get_query_id(struct sc_hs_call *c) {
    sc_thrift_put_string(c->reply, 1, sc_str_c(c->operation->id.text));
    return NULL;
}

/* ---- results ---- */

/* Spark answers before the statement has ended, so some clients ask then. */
static struct sc_error *get_result_set_metadata(struct sc_hs_call *c) {
    sc_hs_lock(c->server);
    sc_hs_await(c, INT64_MAX);
    c->has_failed_statement = c->operation->state == SC_HS_ERROR;
    struct sc_error *e = require_result(c->operation);
    sc_hs_unlock(c->server);
    if (!e)
        sc_hs_put_schema(c, 2);
    return e;
}

static struct sc_error *fetch_log(struct sc_hs_call *c, enum sc_hs_orientation orientation, uint64_t lines_max) {
    struct sc_hs_operation *op = c->operation;
    struct sc_buf lines = {0};
    sc_hs_lock(c->server);
    if (orientation != SC_HS_NEXT)
        op->log_read = 0;
    for (; lines_max && op->log_read < op->log.n; lines_max--) {
        const char *line = (const char *)op->log.p + op->log_read;
        sc_put_bytes(&lines, line, strlen(line) + 1);
        op->log_read += strlen(line) + 1;
    }
    sc_hs_unlock(c->server);
    struct sc_error *e = lines.failed ? sc_error_no_memory() : sc_hs_put_lines(c, 3, sc_wire_bytes(&lines));
    sc_buf_free(&lines);
    return e;
}

/* With the mutex. */
static struct sc_error *begin_fetch(struct sc_hs_call *c) {
    struct sc_hs_operation *op = c->operation;
    c->has_failed_statement = op->state == SC_HS_ERROR;
    SC_TRY(require_result(op));
    while (op->is_fetching)
        if (!sc_cond_wait_for(&op->changed, &c->server->mutex, SC_HS_TICK_MS) && sc_thrift_has_left(c->client))
            return SC_ERR(CANCELLED, {"reason", "its client is gone"});
    op->is_fetching = true;
    return NULL;
}

static struct sc_error *fetch_rows(struct sc_hs_call *c, enum sc_hs_orientation orientation, uint64_t rows_max) {
    struct sc_hs_operation *op = c->operation;
    sc_hs_lock(c->server);
    struct sc_error *e = begin_fetch(c);
    sc_hs_unlock(c->server);
    SC_TRY(e);
    e = sc_hs_put_rows(c, 3, orientation, rows_max);
    const size_t bytes = sc_result_memory_bytes(op->rows.result);
    sc_hs_lock(c->server);
    /* Clients read up to an empty page. */
    op->has_unread_rows = e || !rows_max || op->rows.page_end > op->rows.page_start;
    op->is_fetching = false;
    pthread_cond_broadcast(&op->changed);
    sc_hs_account(op, bytes);
    sc_hs_unlock(c->server);
    return e;
}

static struct sc_error *fetch_results(struct sc_hs_call *c) {
    enum { ORIENTATION_FIELD = 2, ROWS_FIELD, IS_LOG_FIELD };
    const int64_t orientation = integer_argument(c, ORIENTATION_FIELD), rows_max = integer_argument(c, ROWS_FIELD);
    if (orientation != SC_HS_NEXT && orientation != SC_HS_PRIOR && orientation != SC_HS_FIRST)
        return SC_ERR(THRIFT_ORIENTATION, {"orientation", SC_F("%" PRId64, orientation)});
    /* hasMoreRows: Spark never sets it, and PyHive insists on that. */
    sc_thrift_put_integer(c->reply, 2, SC_TTYPE_BOOL, false);
    return (integer_argument(c, IS_LOG_FIELD) ? fetch_log : fetch_rows)(c, (enum sc_hs_orientation)orientation,
                                                                        rows_max > 0 ? (uint64_t)rows_max : 0);
}

/* ---- dispatching ---- */

static const struct method {
    const char *name;
    struct sc_error *(*answer)(struct sc_hs_call *c);
    enum { TAKES_NO_HANDLE, TAKES_SESSION, TAKES_OPERATION } takes;
    enum sc_hs_kind kind;
} methods[] = {
    {"FetchResults", fetch_results, TAKES_OPERATION},
    {"GetOperationStatus", get_operation_status, TAKES_OPERATION},
    {"GetResultSetMetadata", get_result_set_metadata, TAKES_OPERATION},
    {"CloseOperation", close_operation, TAKES_OPERATION},
    {"CancelOperation", cancel_operation, TAKES_OPERATION},
    {"GetQueryId", get_query_id, TAKES_OPERATION},
    {"ExecuteStatement", execute_statement, TAKES_SESSION, SC_HS_STATEMENT},
    {"GetTypeInfo", get_metadata, TAKES_SESSION, SC_HS_TYPE_INFO},
    {"GetCatalogs", get_metadata, TAKES_SESSION, SC_HS_CATALOGS},
    {"GetSchemas", get_metadata, TAKES_SESSION, SC_HS_SCHEMAS},
    {"GetTables", get_metadata, TAKES_SESSION, SC_HS_TABLES},
    {"GetTableTypes", get_metadata, TAKES_SESSION, SC_HS_TABLE_TYPES},
    {"GetColumns", get_metadata, TAKES_SESSION, SC_HS_COLUMNS},
    {"GetFunctions", get_metadata, TAKES_SESSION, SC_HS_FUNCTIONS},
    {"GetPrimaryKeys", get_metadata, TAKES_SESSION, SC_HS_PRIMARY_KEYS},
    {"GetCrossReference", get_metadata, TAKES_SESSION, SC_HS_CROSS_REFERENCE},
    {"GetInfo", get_info, TAKES_SESSION},
    {"SetClientInfo", set_client_info, TAKES_SESSION},
    {"GetDelegationToken", refuse_delegation, TAKES_SESSION},
    {"CancelDelegationToken", refuse_delegation, TAKES_SESSION},
    {"RenewDelegationToken", refuse_delegation, TAKES_SESSION},
    {"CloseSession", close_session, TAKES_SESSION},
    {"OpenSession", open_session, TAKES_NO_HANDLE},
};

/* A connection outlives its login, so its token is looked up for each call. */
static struct sc_error *check_client(struct sc_hs_call *c, const struct method *method) {
    struct sc_user current;
    const struct sc_user *user = &c->client->user;
    if (!c->client->is_authenticated)
        return method->takes == TAKES_NO_HANDLE
                   ? NULL
                   : SC_ERR(LOGIN_REFUSED, {"reason", "without SASL, the first call must be OpenSession"});
    const bool starts_work =
        method->takes == TAKES_NO_HANDLE || method->answer == execute_statement || method->answer == get_metadata;
    if (starts_work && user->expiry_s && user->expiry_s <= time(NULL)) /* what it has started may finish */
        return SC_ERR(LOGIN_REFUSED, {"reason", "the token has expired; connect with a new one"});
    if (user->proof != SC_USER_TOKEN ||
        sc_users_find(c->server->options.listen.users, sc_str_c(user->credential), &current))
        return NULL;
    c->client->is_authenticated = false;
    return SC_ERR(LOGIN_REFUSED, {"reason", "the token has been revoked"});
}

static struct sc_error *dispatch(struct sc_hs_call *c, const struct method *method) {
    SC_TRY(check_client(c, method));
    if (method->takes != TAKES_NO_HANDLE) {
        sc_hs_lock(c->server);
        struct sc_error *e = sc_hs_enter(c, method->takes == TAKES_OPERATION);
        sc_hs_unlock(c->server);
        SC_TRY(e);
    }
    return method->answer(c);
}

/* `sqlstate` NULL: success. */
static void put_status(struct sc_buf *b, const char *sqlstate, const char *text) {
    sc_thrift_begin_struct(b, 1);
    sc_thrift_put_integer(b, 1, SC_TTYPE_I32, sqlstate ? STATUS_ERROR : STATUS_SUCCESS);
    if (sqlstate)
        put_error(b, sqlstate, text);
    sc_thrift_end_struct(b);
}

static void end_reply(struct sc_buf *b) {
    sc_thrift_end_struct(b);
    sc_thrift_end_struct(b);
}

static void put_failure(struct sc_hs_call *c, const struct method *method, const struct sc_thrift_message *m,
                        const struct sc_error *e) {
    struct sc_arena a = {0};
    const char *text = c->has_failed_statement ? c->operation->error : sc_connect_error_text(&a, e, NULL);
    if (method->answer == get_query_id) {
        sc_thrift_put_exception(c->reply, m, SC_THRIFT_PROTOCOL_ERROR, text);
    } else {
        sc_thrift_begin_reply(c->reply, m);
        put_status(c->reply, c->has_failed_statement ? c->operation->sqlstate : sc_error_sqlstate(e), text);
        if (method->answer == open_session) /* these two have a field that is required even so */
            sc_thrift_put_integer(c->reply, 2, SC_TTYPE_I32, SC_HS_COLUMNAR_VERSION);
        if (method->answer == get_info)
            put_info(c->reply, "");
        end_reply(c->reply);
    }
    sc_arena_free(&a);
}

static const struct method *find_method(const struct sc_thrift_message *m) {
    for (size_t i = 0; i < SC_COUNTOF(methods) && m->kind == SC_THRIFT_CALL; i++)
        if (sc_str_eqc(m->method, methods[i].name))
            return &methods[i];
    return NULL;
}

void sc_hs_answer(void *server, struct sc_thrift_client *client, const struct sc_thrift_message *m,
                  struct sc_buf *reply) {
    const struct method *method = find_method(m);
    if (!method) {
        sc_thrift_put_exception(reply, m, SC_THRIFT_UNKNOWN_METHOD,
                                SC_F("Invalid method name: '" SC_STR_FMT "'", SC_STR_ARG(m->method)));
        return;
    }
    struct sc_hs_call c = {server, client, method->kind, sc_thrift_get(m->body, 1), .reply = reply};
    const size_t start = reply->n;
    sc_thrift_begin_reply(reply, m);
    if (method->answer != get_query_id) /* the only reply without a status */
        put_status(reply, NULL, NULL);
    struct sc_error *e = dispatch(&c, method);
    end_reply(reply);
    if (e || c.has_failed_statement) {
        reply->n = start;
        put_failure(&c, method, m, e);
    }
    sc_error_free(e);
    sc_hs_lock(server);
    if (c.operation)
        sc_hs_release(server, &c.operation->handle);
    if (c.session)
        sc_hs_release(server, &c.session->handle);
    sc_hs_unlock(server);
}
