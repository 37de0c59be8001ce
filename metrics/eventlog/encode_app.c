/* The members that all events are made of, and the events of the application, its executors, datasets and sessions. */
#include "encoder.h"

enum { STRING_BYTES_MAX = 1 << 20, MESSAGE_BYTES_MAX = 8192 };

void sc_log_begin(struct sc_buf *out, const char *event_name) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "Event", event_name);
}

void sc_log_end(struct sc_buf *out) {
    sc_json_close(out, '}');
    sc_put_u8(out, '\n');
}

static struct sc_str bounded(const char *text, size_t bytes_max) {
    return (struct sc_str){text, text ? strnlen(text, bytes_max) : 0};
}

void sc_log_put_string(struct sc_buf *out, const char *key, const char *value) {
    sc_json_str(out, key, bounded(value, STRING_BYTES_MAX));
}

void sc_log_put_optional(struct sc_buf *out, const char *key, const char *value) {
    if (value)
        sc_log_put_string(out, key, value);
}

void sc_log_put_message(struct sc_buf *out, const char *key, const struct sc_error *error) {
    struct sc_buf text = {0};
    char message[MESSAGE_BYTES_MAX];
    for (unsigned depth = 0; error && depth < SC_LOG_CAUSES_MAX; error = error->cause, depth++) {
        sc_error_message(error, message, sizeof message);
        sc_put_fmt(&text, "%s[%s] %s", depth ? "\nCaused by: " : "", sc_error_name(error), message);
    }
    sc_json_str(out, key, (struct sc_str){(const char *)text.p, text.n});
    out->failed |= text.failed;
    sc_buf_free(&text);
}

/* The error and its causes. Several classes may have one name, so each also has its template. */
void sc_log_put_error(struct sc_buf *out, const struct sc_error *error) {
    if (!error)
        return;
    sc_json_open(out, "error", '[');
    for (unsigned depth = 0; error && depth < SC_LOG_CAUSES_MAX; error = error->cause, depth++) {
        sc_json_open(out, NULL, '{');
        sc_json_string(out, "class", sc_error_name(error));
        sc_log_put_string(out, "template", sc_error_class_info(error->cls)->text);
        sc_json_open(out, "parameters", '{');
        for (uint32_t i = 0; i < error->n_params; i++) {
            if (error->params[i].name[0] == '_') /* it is for a program, and is in no template */
                continue;
            sc_json_key(out, sc_str_c(error->params[i].name));
            sc_json_str(out, NULL, bounded(error->params[i].value, MESSAGE_BYTES_MAX));
        }
        sc_json_close(out, '}');
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

/* The log's first line goes before what was encoded while the application had no id yet. */
static void prepend_log_start(struct sc_buf *out, const char *version) {
    struct sc_buf all = {0};
    sc_log_begin(&all, "SparkListenerLogStart");
    sc_log_put_string(&all, "Spark Version", version);
    sc_log_end(&all);
    sc_put_bytes(&all, out->p, out->n);
    sc_buf_free(out);
    *out = all;
}

static void encode_app_start(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    const struct sc_app_info *app = event->app;
    if (!app)
        return;
    encoder->epoch_ms = app->unix_ms - event->at;
    prepend_log_start(out, app->version);
    sc_log_begin(out, sc_event_name(event->type));
    sc_log_put_string(out, "App Name", event->text);
    sc_log_put_string(out, "App ID", app->id);
    sc_json_uint(out, "Timestamp", (uint64_t)app->unix_ms);
    sc_log_put_string(out, "User", app->user);
    sc_log_end(out);
}

static void put_properties(struct sc_buf *out, const char *key, const struct sc_property *properties, size_t n) {
    sc_json_open(out, key, '{');
    for (size_t i = 0; i < n; i++) {
        sc_json_key(out, bounded(properties[i].key, MESSAGE_BYTES_MAX));
        sc_log_put_string(out, NULL, properties[i].value);
    }
    sc_json_close(out, '}');
}

static void encode_environment(struct sc_buf *out, const struct sc_environment_info *environment) {
    sc_log_begin(out, sc_event_name(SC_EV_ENVIRONMENT));
    sc_json_literal(out, "JVM Information", "{}");
    put_properties(out, "Spark Properties", environment->settings, environment->n_settings);
    put_properties(out, "System Properties", environment->runtime, environment->n_runtime);
    sc_json_literal(out, "Hadoop Properties", "{}");
    sc_json_literal(out, "Metrics Properties", "{}");
    sc_json_literal(out, "Classpath Entries", "{}");
    sc_log_end(out);
}

static void begin_executor_event(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "Timestamp", unix_ms);
    sc_json_quoted_uint(out, "Executor ID", event->executor);
}

static void encode_executor_added(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    const struct sc_executor_info *info = event->executor_info ? event->executor_info : &(struct sc_executor_info){0};
    struct sc_property urls[2];
    size_t n_urls = 0;
    if (info->stdout_url)
        urls[n_urls++] = (struct sc_property){"stdout", info->stdout_url};
    if (info->stderr_url)
        urls[n_urls++] = (struct sc_property){"stderr", info->stderr_url};
    begin_executor_event(out, event, unix_ms);
    sc_json_open(out, "Executor Info", '{');
    sc_json_uint(out, "Total Cores", event->count);
    sc_log_put_string(out, "Host", event->text);
    put_properties(out, "Log Urls", urls, n_urls);
    sc_json_close(out, '}');
    sc_json_open(out, "sparkc", '{');
    sc_json_uint(out, "memoryBytes", info->memory_bytes);
    sc_json_close(out, '}');
    sc_log_end(out);
}

static void encode_dataset(struct sc_buf *out, const struct sc_dataset_info *dataset, uint64_t unix_ms) {
    sc_log_begin(out, SC_LOG_DATASET_EVENT);
    sc_json_uint(out, "Timestamp", unix_ms);
    sc_json_uint(out, "id", dataset->id);
    sc_log_put_optional(out, "name", dataset->name);
    sc_log_put_optional(out, "storageLevel", dataset->storage_level);
    sc_json_uint(out, "partitions", dataset->partitions);
    sc_json_open(out, "blocks", '[');
    for (uint32_t i = 0; i < dataset->n_blocks; i++) {
        sc_json_open(out, NULL, '{');
        sc_json_uint(out, "executor", dataset->blocks[i].executor);
        sc_json_uint(out, "partitions", dataset->blocks[i].partitions);
        sc_json_uint(out, "memoryBytes", dataset->blocks[i].memory_bytes);
        sc_json_uint(out, "diskBytes", dataset->blocks[i].disk_bytes);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
    sc_log_end(out);
}

static void encode_dataset_removed(struct sc_buf *out, const struct sc_dataset_info *dataset) {
    sc_log_begin(out, sc_event_name(SC_EV_DATASET_REMOVED));
    sc_json_uint(out, "RDD ID", dataset->id);
    sc_log_end(out);
}

static void encode_thrift_session(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    const bool is_start = event->type == SC_EV_SESSION_STARTED;
    sc_log_begin(out, is_start ? SC_LOG_THRIFT_SESSION "Created" : SC_LOG_THRIFT_SESSION "Closed");
    sc_log_put_string(out, "sessionId", event->session_info->id);
    if (is_start) {
        sc_log_put_string(out, "ip", event->session_info->address);
        sc_log_put_string(out, "userName", event->session_info->user);
    }
    sc_json_uint(out, is_start ? "startTime" : "finishTime", unix_ms);
    sc_log_end(out);
}

static void encode_session(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    if (event->session_info->address) {
        encode_thrift_session(out, event, unix_ms);
        return;
    }
    sc_log_begin(out, SC_F(SC_LOG_CONNECT_PACKAGE "%s", sc_event_name(event->type)));
    sc_log_put_string(out, "sessionId", event->session_info->id);
    sc_log_put_string(out, "userId", event->session_info->user);
    sc_json_uint(out, "eventTime", unix_ms);
    sc_json_literal(out, "extraTags", "{}");
    sc_log_end(out);
}

static void encode_blocks_lost(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    sc_log_begin(out, SC_LOG_BLOCKS_LOST_EVENT);
    sc_json_uint(out, "Timestamp", unix_ms);
    sc_json_uint(out, "job", event->job);
    sc_json_uint(out, "stage", event->stage);
    sc_json_uint(out, "count", event->count);
    sc_log_put_optional(out, "where", event->text);
    sc_log_end(out);
}

void sc_log_encode_dropped(struct sc_log_encoder *encoder, uint64_t n_events) {
    sc_log_begin(&encoder->lines, SC_LOG_DROPPED_EVENT);
    sc_json_uint(&encoder->lines, "count", n_events);
    sc_log_end(&encoder->lines);
}

struct sc_error *sc_log_encode(struct sc_log_encoder *encoder, const struct sc_event *event, sc_ms now) {
    struct sc_buf *out = &encoder->lines;
    uint64_t unix_ms = (uint64_t)(encoder->epoch_ms + event->at);
    switch (event->type) {
    case SC_EV_APP_START:
        encode_app_start(encoder, event);
        break;
    case SC_EV_APP_END:
        sc_log_encoder_release(encoder, SC_NEVER);
        sc_log_begin(out, sc_event_name(event->type));
        sc_json_uint(out, "Timestamp", unix_ms);
        sc_log_end(out);
        break;
    case SC_EV_ENVIRONMENT:
        if (event->environment)
            encode_environment(out, event->environment);
        break;
    case SC_EV_EXECUTOR_ADDED:
        encode_executor_added(out, event, unix_ms);
        break;
    case SC_EV_EXECUTOR_REMOVED:
        sc_log_encoder_release(encoder, SC_NEVER); /* its tasks must not follow its removal */
        begin_executor_event(out, event, unix_ms);
        sc_log_put_string(out, "Removed Reason", event->text);
        sc_log_end(out);
        break;
    case SC_EV_JOB_START:
    case SC_EV_JOB_END:
    case SC_EV_STAGE_SUBMITTED:
    case SC_EV_STAGE_COMPLETED:
    case SC_EV_TASK_START:
    case SC_EV_TASK_END:
        sc_log_encode_scheduling(encoder, event, now);
        break;
    case SC_EV_TASK_PROGRESS:
    case SC_EV_JOB_PROGRESS:
        if (event->is_milestone && event->progress)
            sc_log_encode_scheduling(encoder, event, now);
        break;
    case SC_EV_SQL_PROGRESS:
        if (event->is_milestone && event->plan)
            sc_log_encode_sql(encoder, event);
        break;
    case SC_EV_BLOCKS_LOST:
        encode_blocks_lost(out, event, unix_ms);
        break;
    case SC_EV_SQL_START:
    case SC_EV_SQL_END:
        sc_log_encode_sql(encoder, event);
        break;
    case SC_EV_STATEMENT:
        if (event->statement)
            sc_log_encode_sql(encoder, event);
        break;
    case SC_EV_DATASET_UPDATED:
        if (event->dataset)
            encode_dataset(out, event->dataset, unix_ms);
        break;
    case SC_EV_DATASET_REMOVED:
        if (event->dataset)
            encode_dataset_removed(out, event->dataset);
        break;
    case SC_EV_STREAM_STARTED:
    case SC_EV_STREAM_PROGRESS:
    case SC_EV_STREAM_TERMINATED:
        sc_log_encode_stream(encoder, event);
        break;
    case SC_EV_FLOW:
        sc_log_encode_flow(out, event, unix_ms);
        break;
    case SC_EV_SESSION_STARTED:
    case SC_EV_SESSION_CLOSED:
        if (event->session_info)
            encode_session(out, event, unix_ms);
        break;
    case SC_EV_COUNT:
        break;
    }
    return out->failed ? sc_error_no_memory() : NULL;
}
