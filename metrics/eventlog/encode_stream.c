/* Streaming queries. In the log a progress has the members of Spark's class, which differ from its public JSON. */
#include <jansson.h>
#include <time.h>

#include "encoder.h"

static void put_timestamp(struct sc_buf *out, int64_t unix_ms) {
    char text[32] = "";
    struct tm parts;
    if (gmtime_r(&(time_t){unix_ms / 1000}, &parts))
        (void)!strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
    sc_log_put_string(out, "timestamp", SC_F("%s.%03dZ", text, (int)(unix_ms % 1000)));
}

static void set_default(json_t *object, const char *key, json_t *value) {
    if (json_object_get(object, key))
        json_decref(value);
    else
        json_object_set_new(object, key, value);
}

static void adapt_source(json_t *source) {
    static const char *const keys[] = SC_LOG_OFFSET_KEYS;
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) {
        json_t *offset = json_object_get(source, keys[i]);
        bool is_adapted = !offset || json_is_null(offset) || json_is_string(offset);
        char *text = is_adapted ? NULL : json_dumps(offset, JSON_COMPACT | JSON_ENCODE_ANY);
        if (text)
            json_object_set_new(source, keys[i], json_string(text));
        free(text);
    }
    set_default(source, "metrics", json_object());
}

static void adapt_progress(json_t *progress, const struct sc_event *event) {
    size_t i;
    json_t *element, *observed = json_object_get(progress, "observedMetrics");
    if (json_object_size(observed)) /* Spark would expect rows with their schemas */
        json_object_set(progress, SC_LOG_OBSERVED_KEY, observed);
    json_object_set_new(progress, "observedMetrics", json_object());
    set_default(progress, "batchDuration", json_integer(event->ms));
    set_default(progress, "eventTime", json_object());
    set_default(progress, "stateOperators", json_array());
    set_default(json_object_get(progress, "sink"), "metrics", json_object());
    json_array_foreach(json_object_get(progress, "sources"), i, element) {
        adapt_source(element);
    }
    json_array_foreach(json_object_get(progress, "stateOperators"), i, element) {
        set_default(element, "customMetrics", json_object());
    }
}

static void encode_progress(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    json_t *progress = event->stream->json ? json_loads(event->stream->json, JSON_ALLOW_NUL, NULL) : NULL;
    if (json_is_object(progress))
        adapt_progress(progress, event);
    char *text = json_is_object(progress) ? json_dumps(progress, JSON_COMPACT | JSON_REAL_PRECISION(15)) : NULL;
    json_decref(progress);
    if (!text) {
        sc_log_encode_dropped(encoder, 1);
        return;
    }
    sc_log_begin(out, SC_F(SC_LOG_STREAM_CLASS "%s", sc_event_name(event->type)));
    sc_json_literal(out, "progress", text);
    sc_json_open(out, "sparkc", '{');
    sc_json_int(out, "time", encoder->epoch_ms + event->at);
    sc_json_close(out, '}');
    sc_log_end(out);
    free(text);
}

void sc_log_encode_stream(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    if (!event->stream)
        return;
    if (event->type == SC_EV_STREAM_PROGRESS) {
        encode_progress(encoder, event);
        return;
    }
    sc_log_begin(out, SC_F(SC_LOG_STREAM_CLASS "%s", sc_event_name(event->type)));
    sc_log_put_string(out, "id", event->stream->id);
    sc_log_put_string(out, "runId", event->stream->run_id);
    sc_log_put_optional(out, "name", event->stream->name);
    if (event->type == SC_EV_STREAM_STARTED) {
        put_timestamp(out, encoder->epoch_ms + event->at);
        sc_json_literal(out, "jobTags", "[]");
    } else if (event->error) {
        sc_log_put_message(out, "exception", event->error);
        sc_log_put_string(out, "errorClassOnException", sc_error_name(event->error));
    }
    sc_json_open(out, "sparkc", '{');
    sc_json_int(out, "time", encoder->epoch_ms + event->at);
    sc_log_put_error(out, event->error);
    sc_json_close(out, '}');
    sc_log_end(out);
}
