#include "servlets.h"

#include <inttypes.h>

#include "base/compat/spark_version.h"
#include "metrics/status/rows.h"

void sc_prometheus_answer_as_spark(const struct sc_spark_gauge *gauges, size_t n, const struct sc_registry *r,
                                   struct sc_http_response *ret) {
    struct sc_snapshot s = {0};
    ret->content_type = SC_PROMETHEUS_TEXT;
    for (const struct sc_spark_gauge *g = gauges; g < gauges + n; g++)
        sc_put_fmt(&ret->body,
                   "metrics_%s_Number{type=\"gauges\"} %" PRIu64 "\nmetrics_%s_Value{type=\"gauges\"} %" PRIu64 "\n",
                   g->name, g->value, g->name, g->value);
    sc_registry_look(r, &s);
    sc_prometheus_write(&ret->body, &s, false);
    sc_snapshot_free(&s);
}

static void put_executor(struct sc_buf *out, const char *app_id, const char *app_name,
                         const struct sc_status_executor *x) {
    const struct sc_task_totals *t = &x->totals;
    const struct {
        const char *name;
        double value;
    } metrics[] = {
        {"rddBlocks", x->cached.partitions},
        {"memoryUsed_bytes", (double)x->cached.memory_bytes},
        {"diskUsed_bytes", (double)x->cached.disk_bytes},
        {"totalCores", x->slots},
        {"maxTasks", x->slots},
        {"activeTasks", (double)t->active},
        {"failedTasks_total", (double)t->failed},
        {"completedTasks_total", (double)t->succeeded},
        {"totalTasks_total", (double)(t->active + t->failed + t->succeeded + t->killed)},
        {"totalDuration_seconds_total", (double)t->time_ms / 1000},
        {"totalGCTime_seconds_total", 0},
        {"totalInputBytes_bytes_total", (double)t->metrics.v[SC_TM_INPUT_BYTES]},
        {"totalShuffleRead_bytes_total", (double)sc_status_total_measure(t, SC_MEASURE_SHUFFLE_READ)},
        {"totalShuffleWrite_bytes_total", (double)t->metrics.v[SC_TM_SHUFFLE_WRITE_BYTES]},
        {"maxMemory_bytes", (double)x->memory_bytes},
    };
    for (size_t i = 0; i < SC_COUNTOF(metrics); i++) {
        sc_put_fmt(out, "metrics_executor_%s{application_id=\"", metrics[i].name);
        sc_prometheus_put_label_value(out, app_id);
        sc_put_fmt(out, "\", application_name=\"");
        sc_prometheus_put_label_value(out, app_name);
        sc_put_fmt(out, "\", executor_id=\"%" PRIu64 "\"} %.15g\n", x->entry.key, metrics[i].value);
    }
}

void sc_prometheus_answer_executors(const struct sc_status *status, bool shows_name, struct sc_http_response *ret) {
    struct sc_status_rows executors = sc_status_list(&status->executors);
    ret->content_type = SC_PROMETHEUS_TEXT;
    sc_put_fmt(&ret->body, "spark_info{version=\"" SC_SPARK_VERSION "\", revision=\"\"} 1.0\n");
    for (size_t i = 0; i < executors.n; i++) {
        const struct sc_status_executor *x = executors.items[i].record;
        if (!x->entry.is_finished)
            put_executor(&ret->body, status->app.id, shows_name ? status->app.name : status->app.id, x);
    }
    ret->body.failed |= executors.failed;
    sc_status_rows_free(&executors);
}
