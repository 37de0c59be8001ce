/* What a query tells of itself: its status, and Spark's JSON of its progress and events. */
#include "base/json.h"
#include "base/json_writer.h"
#include "private.h"
#include "roles/driver/tables/options.h"
#include "timestamp.h"

void sc_stream_set_status(struct sc_stream_query *q, const char *message, bool is_trigger_active) {
    pthread_mutex_lock(&q->lock);
    q->message = message;
    q->is_trigger_active = is_trigger_active;
    pthread_mutex_unlock(&q->lock);
}

struct sc_stream_info sc_stream_info(struct sc_stream_query *q) {
    pthread_mutex_lock(&q->lock);
    const struct sc_stream_info info = {
        q->id, q->run_id, q->name, q->message, !q->has_ended, q->is_data_available, q->is_trigger_active};
    pthread_mutex_unlock(&q->lock);
    return info;
}

const struct sc_error *sc_stream_failure(struct sc_stream_query *q) {
    pthread_mutex_lock(&q->lock);
    const struct sc_error *failure = q->failure;
    pthread_mutex_unlock(&q->lock);
    return failure;
}

struct sc_error *sc_stream_failed(const struct sc_stream_query *q, struct sc_error *cause) {
    const size_t n_name = strlen(sc_error_name(cause)) + strlen("[] ");
    const size_t size = n_name + sc_error_message(cause, NULL, 0) + 1;
    char *text = malloc(size);
    if (!text)
        return cause;
    sc_fmt_into(text, size, "[%s] ", sc_error_name(cause));
    sc_error_message(cause, text + n_name, size - n_name);
    struct sc_error *e = SC_ERR(STREAM_FAILED, {"id", q->id}, {"runId", q->run_id}, {"message", text});
    free(text);
    return sc_error_because(e, cause);
}

struct sc_error *sc_stream_progress(struct sc_stream_query *q, struct sc_arena *a, size_t most, char ***ret,
                                    size_t *ret_n) {
    pthread_mutex_lock(&q->lock);
    size_t n = SC_MIN(SC_MIN(most, q->reports_max), (size_t)q->n_reports);
    char **copies = SC_NEW_N(a, char *, n);
    bool is_whole = copies != NULL;
    for (size_t i = 0; is_whole && i < n; i++) {
        copies[i] = sc_arena_strdup(a, q->reports[(q->n_reports - n + i) % q->reports_max]);
        is_whole = copies[i] != NULL;
    }
    pthread_mutex_unlock(&q->lock);
    *ret = copies;
    *ret_n = n;
    return is_whole ? NULL : sc_error_no_memory();
}

/* ---- JSON ---- */

static void put_ids(struct sc_buf *b, const struct sc_stream_query *q) {
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "runId", q->run_id);
    sc_json_nullable(b, "id", sc_str_c(q->id));
}

static void put_timestamp(struct sc_buf *b, int64_t us) {
    sc_put_stream_time(b, "timestamp", us / 1000);
}

static struct sc_stream_rates rates_of(const struct sc_stream_trigger *t, uint64_t rows, sc_ms duration_ms) {
    int64_t last_us = t->query->at.last_trigger_us;
    double arrival_s = (double)SC_MAX(t->began.of_day - last_us, (int64_t)1000) / 1e6;
    return (struct sc_stream_rates){rows, last_us ? (double)rows / arrival_s : 0.0,
                                    (double)rows * 1e3 / (double)SC_MAX(duration_ms, (sc_ms)1)};
}

static void put_rates(struct sc_buf *b, struct sc_stream_rates r) {
    sc_json_uint(b, "numInputRows", r.rows);
    sc_json_literal(b, "inputRowsPerSecond", SC_F("%.1f", r.input));
    sc_json_literal(b, "processedRowsPerSecond", SC_F("%.1f", r.processed));
}

static void put_source(struct sc_buf *b, const struct sc_stream_trigger *t, uint32_t i, sc_ms duration_ms) {
    const struct sc_source_batch *s = &t->sources[i];
    sc_json_open(b, NULL, '{');
    sc_json_string(b, "description", t->query->sources[i].source->description);
    sc_json_nullable(b, "startOffset", s->start);
    sc_json_nullable(b, "endOffset", s->end);
    sc_json_nullable(b, "latestOffset", s->offer.latest);
    put_rates(b, rates_of(t, s->rows, duration_ms));
    sc_json_open(b, "metrics", '{');
    for (uint32_t m = 0; m < s->offer.n_metrics; m++) {
        sc_json_key(b, s->offer.metrics[m].key);
        sc_json_str(b, NULL, s->offer.metrics[m].value);
    }
    sc_json_close(b, '}');
    sc_json_close(b, '}');
}

static void put_progress(struct sc_buf *b, struct sc_stream_trigger *t) {
    static const char *const phases[SC_PHASE_OF_TRIGGER_COUNT] = {"addBatch",     "commitOffsets", "getBatch",
                                                                  "latestOffset", "queryPlanning", "walCommit"};
    const struct sc_stream_query *q = t->query;
    sc_ms duration_ms = sc_now(q->clock) - t->began.ms;
    uint64_t rows = 0;
    for (uint32_t i = 0; i < q->n_sources; i++)
        rows += t->sources[i].rows;
    t->duration_ms = duration_ms;
    t->rates = rates_of(t, rows, duration_ms);
    put_ids(b, q);
    sc_json_nullable(b, "name", sc_str_c(q->name));
    put_timestamp(b, t->began.of_day);
    sc_json_int(b, "batchId", t->batch_id);
    sc_json_int(b, "batchDuration", duration_ms);
    put_rates(b, t->rates);
    sc_json_open(b, "durationMs", '{');
    for (int i = 0; i < SC_PHASE_OF_TRIGGER_COUNT; i++)
        if (t->has_batch || i == SC_PHASE_LATEST_OFFSET)
            sc_json_int(b, phases[i], t->durations[i]);
    sc_json_int(b, "triggerExecution", duration_ms);
    sc_json_close(b, '}');
    sc_json_literal(b, "eventTime", t->state.event_time ? t->state.event_time : "{}");
    sc_json_literal(b, "stateOperators", t->state.operators ? t->state.operators : "[]");
    sc_json_open(b, "sources", '[');
    for (uint32_t i = 0; i < q->n_sources; i++)
        put_source(b, t, i, duration_ms);
    sc_json_close(b, ']');
    sc_json_open(b, "sink", '{');
    sc_json_string(b, "description", q->sink->description);
    sc_json_int(b, "numOutputRows", t->has_batch ? t->output_rows : 0);
    sc_json_literal(b, "metrics", "{}");
    sc_json_close(b, '}');
    sc_json_open(b, "observedMetrics", '{');
    sc_json_splice(b, &t->observed);
    sc_json_close(b, '}');
    sc_json_close(b, '}');
}

/* ---- events ---- */

static void announce(const struct sc_stream_query *q, enum sc_stream_event event, const struct sc_buf *json) {
    if (q->spec.listener && !json->failed)
        q->spec.listener(q->spec.listener_arg, event, (struct sc_str){(const char *)json->p, json->n});
}

void sc_stream_announce_start(struct sc_stream_query *q, struct sc_buf *ret) {
    put_ids(ret, q);
    sc_json_nullable(ret, "name", sc_str_c(q->name));
    put_timestamp(ret, sc_when(q->clock).of_day);
    sc_json_literal(ret, "jobTags", "[]");
    sc_json_close(ret, '}');
    announce(q, SC_STREAM_STARTED, ret);
}

void sc_stream_announce_end(struct sc_stream_query *q) {
    const struct sc_error *cause = q->failure ? q->failure->cause : NULL;
    struct sc_buf json = {0};
    put_ids(&json, q);
    sc_json_nullable(&json, "exception", sc_str_c(q->failure ? sc_error_param(q->failure, SC_STR("message")) : NULL));
    sc_json_nullable(&json, "errorClassOnException", sc_str_c(cause ? sc_error_name(cause) : NULL));
    sc_json_close(&json, '}');
    announce(q, SC_STREAM_TERMINATED, &json);
    sc_buf_free(&json);
}

static void announce_trigger(const struct sc_stream_trigger *t, const char *report) {
    struct sc_buf json = {0};
    if (t->has_batch) {
        sc_json_open(&json, NULL, '{');
        sc_json_literal(&json, "progress", report);
        sc_json_close(&json, '}');
    } else {
        put_ids(&json, t->query);
        put_timestamp(&json, t->began.of_day);
        sc_json_close(&json, '}');
    }
    announce(t->query, t->has_batch ? SC_STREAM_PROGRESS : SC_STREAM_IDLE, &json);
    sc_buf_free(&json);
}

static void update_metrics(const struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    int64_t most_behind = 0;
    for (const struct sc_source_batch *s = t->sources; s < t->sources + q->n_sources; s++) {
        const struct sc_stream_options metrics = {"", s->offer.metrics, s->offer.n_metrics};
        int64_t behind = 0;
        if (sc_stream_parse_int(sc_stream_option(&metrics, "maxOffsetsBehindLatest"), &behind))
            most_behind = SC_MAX(most_behind, behind);
        sc_counter_add(&q->metrics.input_rows, s->rows);
    }
    q->metrics.lag = (uint64_t)most_behind;
    q->metrics.watermark_ms = (uint64_t)q->at.batch.watermark_ms;
    if (!t->has_batch)
        return;
    sc_histogram_add(&q->metrics.batch_ms, (uint64_t)(sc_now(q->clock) - t->began.ms));
    q->metrics.state_rows = t->state.rows;
    q->metrics.state_bytes = t->state.memory_bytes;
}

/* An idle query reports once at its start, and then only now and then. */
struct sc_error *sc_stream_report(struct sc_stream_trigger *t) {
    struct sc_stream_query *q = t->query;
    struct sc_buf json = {0};
    bool is_due = t->has_batch || !q->at.has_reported || t->began.ms - q->at.reported_at >= q->idle_report_ms;
    update_metrics(t);
    if (is_due)
        put_progress(&json, t);
    q->at.last_trigger_us = t->began.of_day;
    if (!is_due)
        return NULL;
    char *report = json.failed ? NULL : strndup((const char *)json.p, json.n);
    sc_buf_free(&json);
    SC_TRY_ALLOC(report);
    pthread_mutex_lock(&q->lock);
    char **slot = &q->reports[q->n_reports++ % q->reports_max];
    free(*slot);
    *slot = report;
    pthread_mutex_unlock(&q->lock);
    if (t->has_batch)
        sc_stream_emit_progress(t, report);
    if (t->has_batch || q->at.has_reported)
        announce_trigger(t, report);
    q->at.has_reported = true;
    q->at.reported_at = sc_now(q->clock);
    return NULL;
}
