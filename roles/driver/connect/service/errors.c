/* Errors as clients expect them: a gRPC status that names a Java exception, and the rest by FetchErrorDetails. */
#include "base/json_writer.h"
#include "base/protobuf.h"
#include "jvm_clients.h"
#include "service.h"

#define STATUS_MESSAGE_BYTES 1024u /* clients refuse trailers above 8 KiB, and escaping can triple it */
#define STATUS_PARAMETERS_BYTES 1024u
#define DETAIL_BYTES ((size_t)64 << 10) /* of a message or a parameter */
#define CAUSES_MAX 5u
#define HIERARCHY_MAX 5u

typedef Connect__FetchErrorDetailsResponse__Error error_message;

/* ---- the exception ---- */

#define JAVA_RUNTIME "java.lang.RuntimeException"
#define DELTA_CONFLICT(name) \
    "io.delta.exceptions." name "Exception", "io.delta.exceptions.DeltaConcurrentModificationException", JAVA_RUNTIME
#define EXCEPTIONS(X)                                                                                                  \
    X(PARSE, "org.apache.spark.sql.catalyst.parser.ParseException", "org.apache.spark.sql.AnalysisException")          \
    X(ANALYSIS, "org.apache.spark.sql.AnalysisException")                                                              \
    X(ARITHMETIC, "org.apache.spark.SparkArithmeticException", "java.lang.ArithmeticException", JAVA_RUNTIME)          \
    X(ARRAY_INDEX, "org.apache.spark.SparkArrayIndexOutOfBoundsException", "java.lang.ArrayIndexOutOfBoundsException", \
      JAVA_RUNTIME)                                                                                                    \
    X(DATE_TIME, "org.apache.spark.SparkDateTimeException", "java.time.DateTimeException", JAVA_RUNTIME)               \
    X(ILLEGAL_ARGUMENT, "org.apache.spark.SparkIllegalArgumentException", "java.lang.IllegalArgumentException",        \
      JAVA_RUNTIME)                                                                                                    \
    X(INVALID_CAST, "org.apache.spark.SparkNumberFormatException", "java.lang.NumberFormatException",                  \
      "java.lang.IllegalArgumentException", JAVA_RUNTIME)                                                              \
    X(INVALID_PLAN, "org.apache.spark.sql.connect.common.InvalidPlanInput")                                            \
    X(NO_SUCH_ELEMENT, "org.apache.spark.SparkNoSuchElementException", "java.util.NoSuchElementException",             \
      JAVA_RUNTIME)                                                                                                    \
    X(PYTHON, "org.apache.spark.api.python.PythonException", JAVA_RUNTIME)                                             \
    X(RUNTIME, "org.apache.spark.SparkRuntimeException", JAVA_RUNTIME)                                                 \
    X(STREAMING, "org.apache.spark.sql.streaming.StreamingQueryException")                                             \
    X(STREAMING_RUNNER,                                                                                                \
      "org.apache.spark.api.python.StreamingPythonRunner$StreamingPythonRunnerInitializationException")                \
    X(UNSUPPORTED, "org.apache.spark.SparkUnsupportedOperationException", "java.lang.UnsupportedOperationException",   \
      JAVA_RUNTIME)                                                                                                    \
    X(UPGRADE, "org.apache.spark.SparkUpgradeException", JAVA_RUNTIME)                                                 \
    X(CONCURRENT_APPEND, DELTA_CONFLICT("ConcurrentAppend"))                                                           \
    X(CONCURRENT_DELETE_READ, DELTA_CONFLICT("ConcurrentDeleteRead"))                                                  \
    X(CONCURRENT_DELETE_DELETE, DELTA_CONFLICT("ConcurrentDeleteDelete"))                                              \
    X(CONCURRENT_TRANSACTION, DELTA_CONFLICT("ConcurrentTransaction"))                                                 \
    X(METADATA_CHANGED, DELTA_CONFLICT("MetadataChanged"))                                                             \
    X(PROTOCOL_CHANGED, DELTA_CONFLICT("ProtocolChanged"))                                                             \
    X(SPARK, "org.apache.spark.SparkException")

enum exception {
#define X(id, ...) EXCEPTION_##id,
    EXCEPTIONS(X)
#undef X
};

/* Java classes, the most specific first, up to a NULL. */
static const char *const hierarchies[][HIERARCHY_MAX + 1] = {
#define X(id, ...) {__VA_ARGS__, "java.lang.Exception"},
    EXCEPTIONS(X)
#undef X
};

/* The table says NumberFormatException, which holds for numbers only. */
static enum exception of_invalid_cast(const struct sc_error *e) {
    const char *target = sc_error_param(e, SC_STR("targetType"));
    if (target && (strstr(target, "DATE") || strstr(target, "TIME")))
        return EXCEPTION_DATE_TIME;
    return target && strstr(target, "BOOLEAN") ? EXCEPTION_RUNTIME : EXCEPTION_INVALID_CAST;
}

static const char *const *hierarchy_of(const struct sc_error *e, enum sc_phase phase) {
    enum { SC_PHASE_ANY = -1 };
    static const struct {
        const char *sqlstate, *name;
        int phase;
        enum exception exception;
    } rows[] = {
#define SC_EXCEPTION(sqlstate, name, phase, exception) {sqlstate, name, SC_PHASE_##phase, EXCEPTION_##exception},
#include "exceptions.def"
#undef SC_EXCEPTION
    };
    size_t i = 0;
    if (e->cls == SC_E_FOREACH_BATCH && sc_error_param(e, SC_STR(SC_AT_INITIALIZATION)))
        return hierarchies[EXCEPTION_STREAMING_RUNNER];
    while (!sc_str_starts(sc_str_c(sc_error_sqlstate(e)), sc_str_c(rows[i].sqlstate)) ||
           !sc_str_starts(sc_str_c(sc_error_name(e)), sc_str_c(rows[i].name)) ||
           (rows[i].phase != SC_PHASE_ANY && rows[i].phase != (int)phase))
        i++;
    return hierarchies[rows[i].exception == EXCEPTION_INVALID_CAST ? of_invalid_cast(e) : rows[i].exception];
}

const char *sc_connect_exception_class(const struct sc_error *e, enum sc_phase phase) {
    return *hierarchy_of(e, phase);
}

/* ---- text ---- */

static char *message_of(struct sc_arena *a, const struct sc_error *e) {
    size_t n = sc_error_message(e, NULL, 0);
    char *text = sc_arena_alloc(a, n + 1);
    if (!text)
        return NULL;
    sc_error_message(e, text, n + 1);
    return sc_wire_shortened(a, sc_str_c(text), DETAIL_BYTES);
}

char *sc_connect_error_text(struct sc_arena *a, const struct sc_error *e, const char *context) {
    char *message = message_of(a, e);
    char *text =
        message ? sc_arena_printf(a, "[%s] %s SQLSTATE: %s", sc_error_name(e), message, sc_error_sqlstate(e)) : NULL;
    if (text && context)
        text = sc_arena_printf(a, "%s\n%s", text, context);
    /* PySpark shows the causes only together with Java stack traces, which sparkc has none of. */
    unsigned n = 0;
    const bool quotes_cause = e->cls == SC_E_STREAM_FAILED && e->cause;
    for (const struct sc_error *cause = quotes_cause ? e->cause->cause : e->cause; text && cause && n < CAUSES_MAX;
         cause = cause->cause, n++) {
        message = message_of(a, cause);
        text = message ? sc_arena_printf(a, "%s\nCaused by: [%s] %s", text, sc_error_name(cause), message) : NULL;
    }
    return text;
}

/* ---- details ---- */

typedef Connect__FetchErrorDetailsResponse__SparkThrowable throwable;
typedef Connect__FetchErrorDetailsResponse__SparkThrowable__MessageParametersEntry parameter;

/* `t` has room for it. */
static struct sc_error *add_parameter(struct sc_arena *a, throwable *t, struct sc_str name, const char *value) {
    parameter *p =
        sc_wire_new(a, &connect__fetch_error_details_response__spark_throwable__message_parameters_entry__descriptor);
    SC_TRY_ALLOC(p);
    SC_TRY_ALLOC(p->key = sc_wire_text(a, name));
    SC_TRY_ALLOC(p->value = sc_wire_shortened(a, sc_str_c(value), DETAIL_BYTES));
    t->message_parameters[t->n_message_parameters++] = p;
    return NULL;
}

static bool has_parameter(const throwable *t, struct sc_str name) {
    for (size_t i = 0; i < t->n_message_parameters; i++)
        if (sc_str_eqc(name, t->message_parameters[i]->key))
            return true;
    return false;
}

/* Spark's JVM client keeps the message of two exceptions. It writes that of the others from its own template, and
 * fails if it lacks the template or a parameter of it. */
static struct sc_error *fit_to_jvm_client(struct sc_request *r, error_message *m) {
    throwable *t = m->spark_throwable;
    if (!sc_is_jvm_client(r->client_type) || !sc_jvm_client_uses_template(m->error_type_hierarchy))
        return NULL;
    const char *names = sc_jvm_client_parameters(r->client_type, t->error_class);
    if (!names) {
        t->error_class = sc_wire_borrow(SC_JVM_ANY_CONDITION);
        t->n_message_parameters = t->n_query_contexts = 0; /* the message has the context */
        return add_parameter(&r->mem, t, SC_STR("message"), m->message);
    }
    for (const char *p = names; *(p += strspn(p, " ")); p += strcspn(p, " "))
        if (!has_parameter(t, (struct sc_str){p, strcspn(p, " ")}))
            SC_TRY(add_parameter(&r->mem, t, (struct sc_str){p, strcspn(p, " ")}, "..."));
    return NULL;
}

static struct sc_error *describe_condition(struct sc_request *r, const struct sc_error *e, error_message *to) {
    struct sc_arena *a = &r->mem;
    throwable *t = sc_wire_new(a, &connect__fetch_error_details_response__spark_throwable__descriptor);
    SC_TRY_ALLOC(to->spark_throwable = t);
    t->error_class = sc_wire_borrow(sc_error_name(e));
    t->sql_state = sc_wire_borrow(sc_error_sqlstate(e));
    SC_TRY_ALLOC(t->message_parameters = SC_NEW_N(a, parameter *, e->n_params + SC_JVM_PARAMETERS_MAX));
    for (uint32_t i = 0; i < e->n_params; i++)
        SC_TRY(add_parameter(a, t, sc_str_c(e->params[i].name), e->params[i].value));
    SC_TRY_ALLOC(t->query_contexts = SC_NEW(a, Connect__FetchErrorDetailsResponse__QueryContext *));
    SC_TRY(sc_context_of(r, e, t->query_contexts));
    const char *summary = *t->query_contexts ? t->query_contexts[0]->summary : NULL;
    t->n_query_contexts = summary && strcmp(t->error_class, "INVALID_IDENTIFIER") != 0; /* Spark has it only as text */
    SC_TRY_ALLOC(to->message = sc_connect_error_text(a, e, summary));
    return fit_to_jvm_client(r, to);
}

struct sc_error *sc_request_describe_error(struct sc_request *r, const struct sc_error *e, error_message ***ret,
                                           size_t *ret_n) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(&r->mem, error_message *, CAUSES_MAX + 1));
    for (*ret_n = 0; e && *ret_n <= CAUSES_MAX; e = e->cause) {
        error_message *m = sc_wire_new(&r->mem, &connect__fetch_error_details_response__error__descriptor);
        SC_TRY_ALLOC(m);
        m->error_type_hierarchy = (char **)(uintptr_t)hierarchy_of(e, r->phase);
        while (m->error_type_hierarchy[m->n_error_type_hierarchy])
            m->n_error_type_hierarchy++;
        SC_TRY(describe_condition(r, e, m));
        (*ret)[(*ret_n)++] = m;
        m->has_cause_idx = e->cause && *ret_n <= CAUSES_MAX;
        m->cause_idx = (int32_t)*ret_n;
    }
    return NULL;
}

/* Keeps the details in the session, in place of its oldest ones. */
static struct sc_uuid keep_details(struct sc_request *r, Connect__FetchErrorDetailsResponse *details) {
    struct sc_connect_session *s = r->session;
    struct sc_buf packed = {0};
    details->session_id = s->id.text;
    details->server_side_session_id = s->server_side_id.text;
    details->has_root_error_idx = true;
    sc_protobuf_put(&packed, &details->base);
    pthread_mutex_lock(&r->server->mutex);
    struct sc_error_details *slot = &s->errors[s->n_errors++ % SC_ERROR_DETAILS_MAX];
    struct sc_uuid id = sc_connect_new_uuid(r->server);
    sc_buf_free(&slot->response);
    *slot = (struct sc_error_details){id, packed};
    pthread_mutex_unlock(&r->server->mutex);
    return id;
}

struct sc_error *sc_rpc_fetch_error_details(struct sc_request *r, const Connect__FetchErrorDetailsRequest *m) {
    Connect__FetchErrorDetailsResponse none = CONNECT__FETCH_ERROR_DETAILS_RESPONSE__INIT;
    struct sc_str found = {0};
    pthread_mutex_lock(&r->server->mutex);
    for (size_t i = 0; r->session && m->error_id && i < SC_ERROR_DETAILS_MAX; i++)
        if (!strcmp(r->session->errors[i].id.text, m->error_id))
            found = sc_arena_str(&r->mem, sc_wire_bytes(&r->session->errors[i].response));
    pthread_mutex_unlock(&r->server->mutex);
    return found.n ? r->stream->write(r->stream->self, &found, 1) : sc_request_reply(r, &none.base);
}

/* ---- the status: google.rpc.Status with one google.rpc.ErrorInfo ---- */

/* Appends `inner` as a field, and frees it. */
static void put_message(struct sc_buf *out, uint32_t field, struct sc_buf *inner) {
    sc_wire_put_field(out, field, sc_wire_bytes(inner));
    out->failed |= inner->failed;
    sc_buf_free(inner);
}

static void put_metadata(struct sc_buf *info, const char *key, struct sc_str value) {
    struct sc_buf entry = {0};
    sc_wire_put_field(&entry, 1, sc_str_c(key));
    sc_wire_put_field(&entry, 2, value);
    put_message(info, 3, &entry);
}

static void put_classes(struct sc_buf *info, const error_message *m) {
    struct sc_buf json = {0};
    for (size_t i = 0; i < m->n_error_type_hierarchy; i++)
        sc_put_fmt(&json, "%c\"%s\"", i ? ',' : '[', m->error_type_hierarchy[i]);
    sc_put_u8(&json, ']');
    put_metadata(info, "classes", sc_wire_bytes(&json));
    info->failed |= json.failed;
    sc_buf_free(&json);
}

static void put_parameters(struct sc_buf *info, const throwable *t) {
    struct sc_buf json = {.limit = STATUS_PARAMETERS_BYTES};
    sc_json_open(&json, NULL, '{');
    for (size_t i = 0; i < t->n_message_parameters; i++)
        sc_json_string(&json, t->message_parameters[i]->key, t->message_parameters[i]->value);
    sc_json_close(&json, '}');
    if (!json.failed)
        put_metadata(info, "messageParameters", sc_wire_bytes(&json));
    sc_buf_free(&json);
}

static void put_status(struct sc_buf *status, const char *message, const error_message *m, const char *error_id) {
    struct sc_buf info = {0}, any = {0};
    sc_wire_put_field(&info, 1, sc_str_c(m->error_type_hierarchy[0]));
    sc_wire_put_field(&info, 2, SC_STR("org.apache.spark"));
    put_classes(&info, m);
    put_metadata(&info, "errorClass", sc_str_c(m->spark_throwable->error_class));
    put_metadata(&info, "sqlState", sc_str_c(m->spark_throwable->sql_state));
    put_parameters(&info, m->spark_throwable);
    if (*error_id)
        put_metadata(&info, "errorId", sc_str_c(error_id));
    sc_wire_put_field(&any, 1, SC_STR("type.googleapis.com/google.rpc.ErrorInfo"));
    put_message(&any, 2, &info);
    sc_put_u8(status, 1 << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
    sc_put_varint(status, SC_GRPC_INTERNAL);
    sc_wire_put_field(status, 2, sc_str_c(message));
    put_message(status, 3, &any);
}

void sc_request_fail(struct sc_request *r, const struct sc_error *e) {
    Connect__FetchErrorDetailsResponse details = CONNECT__FETCH_ERROR_DETAILS_RESPONSE__INIT;
    struct sc_buf status = {0};
    struct sc_uuid id = {{0}};
    struct sc_error *failed = sc_request_describe_error(r, e, &details.errors, &details.n_errors);
    const char *message =
        failed ? NULL : sc_wire_shortened(&r->mem, sc_str_c(details.errors[0]->message), STATUS_MESSAGE_BYTES);
    sc_error_free(failed);
    if (message && r->session)
        id = keep_details(r, &details);
    if (message)
        put_status(&status, message, details.errors[0], id.text);
    r->stream->set_status(r->stream->self, SC_GRPC_INTERNAL, message ? message : sc_error_name(e),
                          status.failed ? SC_STR("") : sc_wire_bytes(&status));
    sc_buf_free(&status);
}
