/* /StreamingQuery/ and /StreamingQuery/statistics/. */
#include <jansson.h>

#include "table.h"

#define STREAM(field) offsetof(struct sc_status_stream, field)

enum { CHART_WIDTH = 420, CHART_HEIGHT = 140, PLOT_LEFT = 74, PLOT_TOP = 8, PLOT_BOTTOM = 118, PLOT_RIGHT = 414 };

enum { MAX_REPORT_BYTES = 32 << 10 }; /* to be indented */

enum series { INPUT_RATE, PROCESS_RATE, INPUT_ROWS, DURATION, STATE_ROWS, STATE_BYTES, SERIES_COUNT };

static const struct {
    const char *title;
    enum sc_metric_unit unit;
} series_info[SERIES_COUNT] = {
    [INPUT_RATE] = {"Input rows per second", SC_UNIT_COUNT},
    [PROCESS_RATE] = {"Processed rows per second", SC_UNIT_COUNT},
    [INPUT_ROWS] = {"Input rows", SC_UNIT_COUNT},
    [DURATION] = {"Batch duration", SC_UNIT_NS},
    [STATE_ROWS] = {"State rows", SC_UNIT_COUNT},
    [STATE_BYTES] = {"State size", SC_UNIT_BYTES},
};

static size_t count_batches(const struct sc_status_stream *stream) {
    return (size_t)SC_MIN(stream->n_batches, (uint64_t)SC_STREAM_MAX_BATCHES);
}

/* The i-th of the retained ones, oldest first. */
static const struct sc_status_batch *batch_at(const struct sc_status_stream *stream, size_t i) {
    return &stream->batches[(stream->n_batches - count_batches(stream) + i) % SC_STREAM_MAX_BATCHES];
}

static uint64_t value_of(const struct sc_status_batch *batch, enum series series) {
    const uint64_t values[SERIES_COUNT] = {
        [INPUT_RATE] = (uint64_t)(batch->input_rows_per_second + 0.5),
        [PROCESS_RATE] = (uint64_t)(batch->processed_rows_per_second + 0.5),
        [INPUT_ROWS] = batch->input_rows,
        [DURATION] = (uint64_t)batch->duration_ms * 1000000,
        [STATE_ROWS] = batch->state_rows,
        [STATE_BYTES] = batch->state_bytes,
    };
    return values[series];
}

static uint64_t mean_of(const struct sc_status_stream *stream, enum series series) {
    size_t n = count_batches(stream);
    double sum = 0;
    for (size_t i = 0; i < n; i++)
        sum += (double)value_of(batch_at(stream, i), series);
    return n ? (uint64_t)SC_MIN(sum / (double)n + 0.5, 1e19) : 0;
}

/* ---- all queries ---- */

static void put_name(struct sc_ui_view *v, const void *record) {
    const struct sc_status_stream *stream = record;
    sc_html(v->out, "<td class=\"w\"><div><a href=\"%s/StreamingQuery/statistics/?id=", v->base);
    sc_html_query_value(v->out, stream->run_id);
    sc_html(v->out, "\">%s</a></div><small>run %s</small></td>", stream->name ? stream->name : "(no name)",
            stream->run_id);
}

static void put_input_rate(struct sc_ui_view *v, const void *record) {
    sc_html(v->out, "<td class=\"n\">%s</td>", SC_COUNT_TEXT(mean_of(record, INPUT_RATE)));
}

static void put_process_rate(struct sc_ui_view *v, const void *record) {
    sc_html(v->out, "<td class=\"n\">%s</td>", SC_COUNT_TEXT(mean_of(record, PROCESS_RATE)));
}

void sc_ui_streams_page(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Name", SC_COLUMN_CUSTOM, .cell = put_name},
        {"State", SC_COLUMN_STATE, STREAM(run)},
        {"Started", SC_COLUMN_START, STREAM(run)},
        {"Duration", SC_COLUMN_DURATION, STREAM(run)},
        {"Batches", SC_COLUMN_COUNT, STREAM(n_batches)},
        {"Input rows", SC_COLUMN_COUNT, STREAM(input_rows)},
        {"Mean input rows/s", SC_COLUMN_CUSTOM, .is_number = true, .cell = put_input_rate},
        {"Mean processed rows/s", SC_COLUMN_CUSTOM, .is_number = true, .cell = put_process_rate},
        {"Error", SC_COLUMN_LONG_TEXT, STREAM(run.error), .is_optional = true},
    };
    static const struct sc_ui_table table = {"streams", "Streaming queries", NULL, "No streaming queries.",
                                             columns,   SC_COUNTOF(columns)};
    struct sc_status_rows streams = sc_status_list_by_age(&v->status->streams);
    sc_ui_begin(v, "Streaming queries", true);
    sc_ui_table(v, &table, &streams);
}

/* ---- one query ---- */

struct chart {
    const struct sc_status_stream *stream;
    enum series series;
    size_t n;
    uint64_t max;
};

static double x_of(const struct chart *chart, size_t i) {
    return PLOT_LEFT + (PLOT_RIGHT - PLOT_LEFT) * (chart->n > 1 ? (double)i / (double)(chart->n - 1) : 1);
}

static double y_of(const struct chart *chart, size_t i) {
    uint64_t value = value_of(batch_at(chart->stream, i), chart->series);
    return PLOT_BOTTOM - (PLOT_BOTTOM - PLOT_TOP) * sc_ui_ratio(value, chart->max);
}

static void put_axes(struct sc_ui_view *v, const struct chart *chart) {
    for (unsigned half = 0; half <= 2; half++) {
        double y = PLOT_BOTTOM - (PLOT_BOTTOM - PLOT_TOP) * half / 2.0;
        uint64_t value = half == 2 ? chart->max : chart->max / 2 * half;
        sc_html(v->out,
                "<path class=\"grid\" d=\"M%d %.1fH%d\"/><text x=\"%d\" y=\"%.1f\" text-anchor=\"end\">%s</text>",
                PLOT_LEFT, y, PLOT_RIGHT, PLOT_LEFT - 6, y + 4,
                value  ? SC_AMOUNT_TEXT(series_info[chart->series].unit, value)
                : half ? ""
                       : "0");
    }
    sc_html(v->out, "<text x=\"%d\" y=\"%d\">batch %" PRIu64 "</text>", PLOT_LEFT, CHART_HEIGHT - 5,
            batch_at(chart->stream, 0)->id);
    sc_html(v->out, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%" PRIu64 "</text>", PLOT_RIGHT, CHART_HEIGHT - 5,
            batch_at(chart->stream, chart->n - 1)->id);
}

static void put_curve(struct sc_ui_view *v, const struct chart *chart) {
    sc_html(v->out, "<path class=\"area\" d=\"M%.1f %d", x_of(chart, 0), PLOT_BOTTOM);
    for (size_t i = 0; i < chart->n; i++)
        sc_html(v->out, "L%.1f %.1f", x_of(chart, i), y_of(chart, i));
    sc_html(v->out, "V%dz\"/><path class=\"line\" d=\"", PLOT_BOTTOM);
    for (size_t i = 0; i < chart->n; i++)
        sc_html(v->out, "%s%.1f %.1f", i ? "L" : "M", x_of(chart, i), y_of(chart, i));
    sc_html(v->out, "\"/>");
    for (size_t i = 0; i < chart->n; i++) {
        const struct sc_status_batch *batch = batch_at(chart->stream, i);
        sc_html(v->out,
                "<circle class=\"dot %s\" cx=\"%.1f\" cy=\"%.1f\" r=\"3.5\"><title>Batch %" PRIu64
                ", %s: %s</title></circle>",
                i + 1 == chart->n ? "last" : "", x_of(chart, i), y_of(chart, i), batch->id,
                SC_DATE_TEXT(sc_status_unix_ms(v->status, batch->at)),
                SC_AMOUNT_TEXT(series_info[chart->series].unit, value_of(batch, chart->series)));
    }
}

static void put_chart(struct sc_ui_view *v, const struct sc_status_stream *stream, enum series series) {
    struct chart chart = {stream, series, count_batches(stream)};
    for (size_t i = 0; i < chart.n; i++)
        chart.max = SC_MAX(chart.max, value_of(batch_at(stream, i), series));
    if (!chart.max && (series == STATE_ROWS || series == STATE_BYTES))
        return;
    sc_html(v->out,
            "<div class=\"card\"><h3>%s<span>%s</span></h3><svg class=\"fit\" role=\"img\" aria-label=\"%s\" "
            "viewBox=\"0 0 %d %d\">",
            series_info[series].title,
            SC_AMOUNT_TEXT(series_info[series].unit, value_of(batch_at(stream, chart.n - 1), series)),
            series_info[series].title, CHART_WIDTH, CHART_HEIGHT);
    put_axes(v, &chart);
    put_curve(v, &chart);
    sc_html(v->out, "</svg></div>\n");
}

/* A report that was cut is no longer JSON, and is shown as it is. */
static void put_report(struct sc_ui_view *v, const char *report) {
    json_t *parsed = report ? json_loads(report, 0, NULL) : NULL;
    char indented[MAX_REPORT_BYTES];
    size_t n = parsed ? json_dumpb(parsed, indented, sizeof indented - 1, JSON_INDENT(2) | JSON_REAL_PRECISION(12)) : 0;
    json_decref(parsed);
    if (n && n < sizeof indented) {
        indented[n] = 0;
        report = indented;
    }
    sc_ui_text_block(v, "Latest progress report", report, true);
}

void sc_ui_stream_page(struct sc_ui_view *v) {
    uint64_t key = sc_status_text_key(sc_http_query(v->request, "id"));
    const struct sc_status_stream *stream = sc_collection_find(&v->status->streams, key);
    if (!stream) {
        sc_ui_error_page(v, 404, "Not found",
                         "No retained streaming query has the run id that the parameter id specifies.");
        return;
    }
    sc_ui_begin(v, "Streaming query", !stream->entry.is_finished);
    sc_ui_title(v, "Streaming query", &stream->run, stream->name);
    sc_ui_fact(v, "ID", stream->id);
    sc_ui_fact(v, "Run ID", stream->run_id);
    sc_ui_title_end(v, &stream->run);
    sc_page_tiles(v->out);
    sc_page_tile(v->out, "Duration", -1, "%s", SC_TIME_TEXT(sc_run_duration(&stream->run, v->now)));
    sc_page_tile(v->out, "Batches", -1, "%s", SC_COUNT_TEXT(stream->n_batches));
    sc_page_tile(v->out, "Input rows", -1, "%s", SC_COUNT_TEXT(stream->input_rows));
    sc_page_tile(v->out, "Mean batch duration", -1, "%s", SC_AMOUNT_TEXT(SC_UNIT_NS, mean_of(stream, DURATION)));
    sc_page_tiles_end(v->out);
    if (!stream->n_batches)
        return;
    sc_ui_heading(v, "Latest batches", SC_COUNT_TEXT(count_batches(stream)));
    sc_html(v->out, "<div class=\"charts\">");
    for (enum series series = 0; series < SERIES_COUNT; series++)
        put_chart(v, stream, series);
    sc_html(v->out, "</div>\n");
    put_report(v, stream->last_progress);
}
