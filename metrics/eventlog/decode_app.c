/* The table of events, values, and the events of the application, its executors, datasets and sessions. */
#include "decoder.h"

#define TIME_MS_MAX ((uint64_t)1 << 46)
enum { PARAMETERS_MAX = 16, EXECUTOR_INFO_BYTES_MAX = 64 << 10 };

/* ---- values ---- */

void *sc_log_allocate(struct sc_log_decoder *d, size_t count, size_t size) {
    void *p = sc_arena_zalloc(&d->event_arena, count, size);
    d->is_out_of_memory |= !p;
    return p;
}

uint64_t sc_log_number(json_t *value) {
    long long n = json_is_string(value) ? strtoll(json_string_value(value), NULL, 10) : json_integer_value(value);
    return n < 0 ? 0 : (uint64_t)n;
}

/* Mesos has ids that are not numbers. */
uint32_t sc_log_executor_id(json_t *value) {
    struct sc_str id = sc_str_c(json_string_value(value));
    if (sc_str_eqc(id, "driver"))
        return SC_DRIVER_EXECUTOR;
    if (!id.n || (id.n < 10 && strspn(id.p, "0123456789") == id.n))
        return (uint32_t)sc_log_number(value);
    return (uint32_t)(sc_hash_bytes(id.p, id.n) % 1000000000u + 1000000000u);
}

sc_ms sc_log_time(struct sc_log_decoder *d, json_t *object, const char *key) {
    uint64_t at = sc_log_u64(object, key);
    if (!at || at > TIME_MS_MAX)
        return d->now;
    d->now = SC_MAX(d->now, (sc_ms)at);
    return (sc_ms)at;
}

/* NULL if this version lacks the class, or words it differently. */
static struct sc_error *decode_error(json_t *json) {
    const char *name = sc_log_string(json, "class"), *template = sc_log_string(json, "template"), *key;
    struct sc_param parameters[PARAMETERS_MAX];
    size_t n = 0;
    json_t *value;
    json_object_foreach(json_object_get(json, "parameters"), key, value) {
        if (n < PARAMETERS_MAX)
            parameters[n++] = (struct sc_param){key, json_string_value(value)};
    }
    const enum sc_error_class cls = name && template ? sc_error_class_find(name, template) : SC_E_NONE;
    return cls == SC_E_NONE ? NULL : sc_error_new(cls, parameters, n);
}

struct sc_error *sc_log_error(json_t *event, const char *message) {
    json_t *chain = json_object_get(json_object_get(event, "sparkc"), "error");
    struct sc_error *error = NULL;
    for (size_t i = SC_MIN(json_array_size(chain), (size_t)SC_LOG_CAUSES_MAX); i-- > 0;) {
        struct sc_error *outer = decode_error(json_array_get(chain, i));
        error = sc_error_because(outer, error);
        if (!outer)
            break;
    }
    return error || !message ? error : SC_ERR(USER_RAISED_BARE, {"errorMessage", message});
}

void sc_log_emit(struct sc_log_decoder *d, struct sc_event *event, struct sc_error *error) {
    event->error = error;
    if (!d->is_out_of_memory)
        d->on_event(d->arg, event);
    sc_error_free(error);
}

/* ---- the application ---- */

static void decode_log_start(struct sc_log_decoder *d, json_t *json) {
    const char *version = sc_log_string(json, "Spark Version");
    snprintf(d->version, sizeof d->version, "%s", version ? version : "");
}

static void decode_app_start(struct sc_log_decoder *d, json_t *json) {
    const char *attempt = sc_log_string(json, "App Attempt ID");
    struct sc_app_info app = {sc_log_string(json, "App ID"), sc_log_string(json, "User"), d->version,
                              sc_log_time(d, json, "Timestamp")};
    snprintf(d->attempt, sizeof d->attempt, "%s", attempt ? attempt : "");
    d->has_started = true;
    sc_log_emit(d,
                &(struct sc_event){SC_EV_APP_START, app.unix_ms, .text = sc_log_string(json, "App Name"), .app = &app},
                NULL);
}

static void decode_app_end(struct sc_log_decoder *d, json_t *json) {
    d->has_ended = true;
    sc_log_emit(d, &(struct sc_event){SC_EV_APP_END, sc_log_time(d, json, "Timestamp")}, NULL);
}

static const struct sc_property *decode_properties(struct sc_log_decoder *d, json_t *first, json_t *second,
                                                   size_t *ret_n) {
    struct sc_property *all = sc_log_allocate(d, json_object_size(first) + json_object_size(second), sizeof *all);
    json_t *const objects[] = {first, second};
    for (size_t i = 0; all && i < SC_COUNTOF(objects); i++) {
        const char *key;
        json_t *value;
        json_object_foreach(objects[i], key, value) {
            if (json_is_string(value))
                all[(*ret_n)++] = (struct sc_property){key, json_string_value(value)};
        }
    }
    return all;
}

static void decode_environment(struct sc_log_decoder *d, json_t *json) {
    struct sc_environment_info info = {0};
    info.settings = decode_properties(d, json_object_get(json, "Spark Properties"), NULL, &info.n_settings);
    info.runtime = decode_properties(d, json_object_get(json, "JVM Information"),
                                     json_object_get(json, "System Properties"), &info.n_runtime);
    sc_log_emit(d, &(struct sc_event){SC_EV_ENVIRONMENT, d->now, .environment = &info}, NULL);
}

/* ---- executors ---- */

static void emit_executor(struct sc_log_decoder *d, uint32_t id, sc_ms at, json_t *info, uint64_t memory_bytes) {
    json_t *urls = json_object_get(info, "Log Urls");
    struct sc_executor_info details = {memory_bytes, sc_log_string(urls, "stdout"), sc_log_string(urls, "stderr")};
    struct sc_event event = {SC_EV_EXECUTOR_ADDED,
                             at,
                             .executor = id,
                             .count = sc_log_u32(info, "Total Cores"),
                             .text = sc_log_string(info, "Host"),
                             .executor_info = &details};
    sc_log_emit(d, &event, NULL);
}

static void decode_executor_added(struct sc_log_decoder *d, json_t *json) {
    uint32_t id = sc_log_executor_id(json_object_get(json, "Executor ID"));
    json_t *info = json_object_get(json, "Executor Info");
    sc_ms at = sc_log_time(d, json, "Timestamp");
    emit_executor(d, id, at, info, sc_log_u64(json_object_get(json, "sparkc"), "memoryBytes"));
    struct sc_recent_executor *recent = &d->executors[id % SC_COUNTOF(d->executors)];
    json_decref(recent->info);
    bool is_kept = info && json_dumpb(info, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY) <= EXECUTOR_INFO_BYTES_MAX;
    *recent = (struct sc_recent_executor){id, is_kept, is_kept ? json_incref(info) : NULL, at};
}

/* A driver that runs no tasks appears only here. */
static void decode_block_manager(struct sc_log_decoder *d, json_t *json) {
    json_t *manager = json_object_get(json, "Block Manager ID");
    uint32_t id = sc_log_executor_id(json_object_get(manager, "Executor ID"));
    uint64_t memory_bytes = sc_log_u64(json, "Maximum Memory");
    const struct sc_recent_executor *recent = &d->executors[id % SC_COUNTOF(d->executors)];
    if (recent->is_known && recent->id == id)
        emit_executor(d, id, recent->at, recent->info, memory_bytes);
    else if (id == SC_DRIVER_EXECUTOR)
        emit_executor(d, id, sc_log_time(d, json, "Timestamp"), manager, memory_bytes);
}

static void decode_executor_removed(struct sc_log_decoder *d, json_t *json) {
    uint32_t id = sc_log_executor_id(json_object_get(json, "Executor ID"));
    struct sc_recent_executor *recent = &d->executors[id % SC_COUNTOF(d->executors)];
    recent->is_known &= recent->id != id;
    struct sc_event event = {SC_EV_EXECUTOR_REMOVED, sc_log_time(d, json, "Timestamp"), .executor = id,
                             .text = sc_log_string(json, "Removed Reason")};
    sc_log_emit(d, &event, NULL);
}

/* ---- the rest ---- */

static void decode_dataset(struct sc_log_decoder *d, json_t *json) {
    json_t *list = json_object_get(json, "blocks");
    struct sc_dataset_block *blocks = sc_log_allocate(d, json_array_size(list), sizeof *blocks);
    struct sc_dataset_info dataset = {sc_log_u64(json, "id"), sc_log_string(json, "name"),
                                      sc_log_string(json, "storageLevel"), sc_log_u32(json, "partitions"), blocks};
    for (json_t *block; blocks && (block = json_array_get(list, dataset.n_blocks));)
        blocks[dataset.n_blocks++] =
            (struct sc_dataset_block){sc_log_u32(block, "executor"), sc_log_u32(block, "partitions"),
                                      sc_log_u64(block, "memoryBytes"), sc_log_u64(block, "diskBytes")};
    sc_log_emit(d, &(struct sc_event){SC_EV_DATASET_UPDATED, sc_log_time(d, json, "Timestamp"), .dataset = &dataset},
                NULL);
}

static void decode_unpersist(struct sc_log_decoder *d, json_t *json) {
    struct sc_dataset_info dataset = {sc_log_u64(json, "RDD ID")};
    sc_log_emit(d, &(struct sc_event){SC_EV_DATASET_REMOVED, d->now, .dataset = &dataset}, NULL);
}

static void decode_session(struct sc_log_decoder *d, json_t *json, enum sc_event_type type) {
    struct sc_session_info session = {sc_log_string(json, "sessionId"), sc_log_string(json, "userId")};
    sc_log_emit(d, &(struct sc_event){type, sc_log_time(d, json, "eventTime"), .session_info = &session}, NULL);
}

static void decode_session_started(struct sc_log_decoder *d, json_t *json) {
    decode_session(d, json, SC_EV_SESSION_STARTED);
}

static void decode_session_closed(struct sc_log_decoder *d, json_t *json) {
    decode_session(d, json, SC_EV_SESSION_CLOSED);
}

static void decode_thrift_session(struct sc_log_decoder *d, json_t *json, enum sc_event_type type, const char *time) {
    const char *address = sc_log_string(json, "ip");
    struct sc_session_info session = {sc_log_string(json, "sessionId"), sc_log_string(json, "userName"),
                                      address ? address : ""};
    sc_log_emit(d, &(struct sc_event){type, sc_log_time(d, json, time), .session_info = &session}, NULL);
}

static void decode_thrift_session_created(struct sc_log_decoder *d, json_t *json) {
    decode_thrift_session(d, json, SC_EV_SESSION_STARTED, "startTime");
}

static void decode_thrift_session_closed(struct sc_log_decoder *d, json_t *json) {
    decode_thrift_session(d, json, SC_EV_SESSION_CLOSED, "finishTime");
}

static void decode_blocks_lost(struct sc_log_decoder *d, json_t *json) {
    struct sc_event event = {SC_EV_BLOCKS_LOST,
                             sc_log_time(d, json, "Timestamp"),
                             .job = sc_log_u32(json, "job"),
                             .stage = sc_log_u32(json, "stage"),
                             .count = sc_log_u64(json, "count"),
                             .text = sc_log_string(json, "where")};
    sc_log_emit(d, &event, NULL);
}

static void decode_dropped(struct sc_log_decoder *d, json_t *json) {
    d->n_dropped += sc_log_u32(json, "count");
}

/* ---- the table ---- */

static const struct kind {
    const char *name;
    void (*decode)(struct sc_log_decoder *d, json_t *json);
    bool is_in_summary;
} kinds[] = {
    {"SparkListenerTaskEnd", sc_log_decode_task_end},
    {"SparkListenerTaskStart", sc_log_decode_task_start},
    {"SparkListenerStageSubmitted", sc_log_decode_stage_submitted},
    {"SparkListenerStageCompleted", sc_log_decode_stage_completed},
    {"SparkListenerJobStart", sc_log_decode_job_start},
    {"SparkListenerJobEnd", sc_log_decode_job_end},
    {"SparkListenerLogStart", decode_log_start, true},
    {"SparkListenerApplicationStart", decode_app_start, true},
    {"SparkListenerApplicationEnd", decode_app_end, true},
    {"SparkListenerEnvironmentUpdate", decode_environment},
    {"SparkListenerExecutorAdded", decode_executor_added},
    {"SparkListenerExecutorRemoved", decode_executor_removed},
    {"SparkListenerBlockManagerAdded", decode_block_manager},
    {"SparkListenerUnpersistRDD", decode_unpersist},
    {SC_LOG_SQL_PACKAGE "SparkListenerSQLExecutionStart", sc_log_decode_sql_start},
    {SC_LOG_SQL_PACKAGE "SparkListenerSQLAdaptiveExecutionUpdate", sc_log_decode_sql_plan},
    {SC_LOG_SQL_PACKAGE "SparkListenerDriverAccumUpdates", sc_log_decode_sql_metrics},
    {SC_LOG_SQL_PACKAGE "SparkListenerSQLExecutionEnd", sc_log_decode_sql_end},
    {SC_LOG_STREAM_CLASS "QueryStartedEvent", sc_log_decode_stream_started},
    {SC_LOG_STREAM_CLASS "QueryProgressEvent", sc_log_decode_stream_progress},
    {SC_LOG_STREAM_CLASS "QueryTerminatedEvent", sc_log_decode_stream_terminated},
    {SC_LOG_CONNECT_PACKAGE "SparkListenerConnectSessionStarted", decode_session_started},
    {SC_LOG_CONNECT_PACKAGE "SparkListenerConnectSessionClosed", decode_session_closed},
    {SC_LOG_THRIFT_SESSION "Created", decode_thrift_session_created},
    {SC_LOG_THRIFT_SESSION "Closed", decode_thrift_session_closed},
    {"sparkc.Flow", sc_log_decode_flow},
    {"sparkc.TaskProgress", sc_log_decode_task_progress},
    {"sparkc.JobProgress", sc_log_decode_job_progress},
    {"sparkc.QueryProgress", sc_log_decode_sql_progress},
    {"sparkc.Statement", sc_log_decode_statement},
    {SC_LOG_DATASET_EVENT, decode_dataset},
    {SC_LOG_BLOCKS_LOST_EVENT, decode_blocks_lost},
    {SC_LOG_DROPPED_EVENT, decode_dropped},
};

static const struct kind *find_kind(const struct sc_log_decoder *d, struct sc_str name) {
    for (const struct kind *kind = kinds; kind < kinds + SC_COUNTOF(kinds); kind++)
        if ((kind->is_in_summary || !d->is_summary) && sc_str_eqc(name, kind->name))
            return kind;
    return NULL;
}

bool sc_log_decoder_needs(const struct sc_log_decoder *decoder, struct sc_str name) {
    return find_kind(decoder, name) != NULL;
}

bool sc_log_decode(struct sc_log_decoder *decoder, json_t *json) {
    const char *name = sc_log_string(json, "Event");
    const struct kind *kind = find_kind(decoder, sc_str_c(name));
    if (kind && !kind->is_in_summary && !decoder->jobs) {
        decoder->jobs = calloc(SC_LOG_RECENT_IDS, sizeof *decoder->jobs);
        decoder->stages = calloc(SC_LOG_RECENT_IDS, sizeof *decoder->stages);
        decoder->is_out_of_memory |= !decoder->jobs || !decoder->stages;
    }
    if (kind && !decoder->is_out_of_memory)
        kind->decode(decoder, json);
    sc_arena_reset(&decoder->event_arena);
    return name != NULL;
}

void sc_log_decoder_free(struct sc_log_decoder *decoder) {
    for (size_t i = 0; i < SC_COUNTOF(decoder->executors); i++)
        json_decref(decoder->executors[i].info);
    sc_log_free_executions(decoder);
    sc_arena_free(&decoder->event_arena);
    free(decoder->jobs);
    free(decoder->stages);
}
