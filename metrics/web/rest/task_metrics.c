/* Spark names the same metrics differently for a stage, a task, an executor and their quantiles; each shape is a
 * table. What sparkc does not measure, such as garbage collection, is 0. */
#include "call.h"

enum source { ZERO, MEASURE, MEASURE_MS, DURATION, SUCCEEDED, FAILED, KILLED, OPEN, CLOSE };

struct field {
    const char *name;
    enum source source;
    uint64_t measure;
};

#define OF(id) MEASURE, SC_MEASURE(id)
#define FETCH_WAIT MEASURE_MS, SC_MEASURE(NETWORK_WAIT_TIME)

static const struct field common_fields[] = {
    {"executorDeserializeTime"},           {"executorDeserializeCpuTime"},
    {"executorRunTime", DURATION},         {"executorCpuTime", OF(CPU_TIME)},
    {"resultSize", OF(RESULT_BYTES)},      {"jvmGcTime"},
    {"resultSerializationTime"},           {"memoryBytesSpilled"},
    {"diskBytesSpilled", OF(SPILL_BYTES)}, {"peakExecutionMemory", OF(PEAK_MEMORY)},
};

static const struct field stage_fields[] = {
    {"inputBytes", OF(INPUT_BYTES)},
    {"inputRecords", OF(INPUT_ROWS)},
    {"outputBytes", OF(OUTPUT_BYTES)},
    {"outputRecords", OF(OUTPUT_ROWS)},
    {"shuffleRemoteBlocksFetched"},
    {"shuffleLocalBlocksFetched"},
    {"shuffleFetchWaitTime", FETCH_WAIT},
    {"shuffleRemoteBytesRead", OF(SHUFFLE_REMOTE_BYTES)},
    {"shuffleRemoteBytesReadToDisk"},
    {"shuffleLocalBytesRead", OF(SHUFFLE_LOCAL_BYTES)},
    {"shuffleReadBytes", MEASURE, SC_MEASURE_SHUFFLE_READ},
    {"shuffleReadRecords", OF(SHUFFLE_READ_ROWS)},
    {"shuffleCorruptMergedBlockChunks"},
    {"shuffleMergedFetchFallbackCount"},
    {"shuffleMergedRemoteBlocksFetched"},
    {"shuffleMergedLocalBlocksFetched"},
    {"shuffleMergedRemoteChunksFetched"},
    {"shuffleMergedLocalChunksFetched"},
    {"shuffleMergedRemoteBytesRead"},
    {"shuffleMergedLocalBytesRead"},
    {"shuffleRemoteReqsDuration"},
    {"shuffleMergedRemoteReqsDuration"},
    {"shuffleWriteBytes", OF(SHUFFLE_WRITE_BYTES)},
    {"shuffleWriteTime"},
    {"shuffleWriteRecords", OF(SHUFFLE_WRITE_ROWS)},
};

/* These end inside the object of shuffle reads. */
static const struct field nested_fields[] = {
    {"inputMetrics", OPEN},
    {"bytesRead", OF(INPUT_BYTES)},
    {"recordsRead", OF(INPUT_ROWS)},
    {NULL, CLOSE},
    {"outputMetrics", OPEN},
    {"bytesWritten", OF(OUTPUT_BYTES)},
    {"recordsWritten", OF(OUTPUT_ROWS)},
    {NULL, CLOSE},
    {"shuffleReadMetrics", OPEN},
    {"remoteBlocksFetched"},
    {"localBlocksFetched"},
    {"fetchWaitTime", FETCH_WAIT},
    {"remoteBytesRead", OF(SHUFFLE_REMOTE_BYTES)},
    {"remoteBytesReadToDisk"},
    {"remoteReqsDuration"},
};

static const struct field push_fields[] = {
    {"corruptMergedBlockChunks"}, {"mergedFetchFallbackCount"},  {"remoteMergedBlocksFetched"},
    {"localMergedBlocksFetched"}, {"remoteMergedChunksFetched"}, {"localMergedChunksFetched"},
    {"remoteMergedBytesRead"},    {"localMergedBytesRead"},      {"remoteMergedReqsDuration"},
};

static const struct field task_fields[] = {
    {"localBytesRead", OF(SHUFFLE_LOCAL_BYTES)},
    {"recordsRead", OF(SHUFFLE_READ_ROWS)},
    {NULL, CLOSE},
    {"shuffleWriteMetrics", OPEN},
    {"bytesWritten", OF(SHUFFLE_WRITE_BYTES)},
    {"writeTime"},
    {"recordsWritten", OF(SHUFFLE_WRITE_ROWS)},
    {NULL, CLOSE},
};

static const struct field task_quantile_fields[] = {
    {"readBytes", MEASURE, SC_MEASURE_SHUFFLE_READ},
    {"readRecords", OF(SHUFFLE_READ_ROWS)},
    {"totalBlocksFetched"},
    {NULL, CLOSE},
    {"shuffleWriteMetrics", OPEN},
    {"writeBytes", OF(SHUFFLE_WRITE_BYTES)},
    {"writeRecords", OF(SHUFFLE_WRITE_ROWS)},
    {"writeTime"},
    {NULL, CLOSE},
    {"duration", DURATION},
    {"gettingResultTime"},
    {"schedulerDelay"},
};

static const struct field share_fields[] = {
    {"taskTime", DURATION},
    {"failedTasks", FAILED},
    {"succeededTasks", SUCCEEDED},
    {"killedTasks", KILLED},
    {"inputBytes", OF(INPUT_BYTES)},
    {"inputRecords", OF(INPUT_ROWS)},
    {"outputBytes", OF(OUTPUT_BYTES)},
    {"outputRecords", OF(OUTPUT_ROWS)},
    {"shuffleRead", MEASURE, SC_MEASURE_SHUFFLE_READ},
    {"shuffleReadRecords", OF(SHUFFLE_READ_ROWS)},
    {"shuffleWrite", OF(SHUFFLE_WRITE_BYTES)},
    {"shuffleWriteRecords", OF(SHUFFLE_WRITE_ROWS)},
    {"memoryBytesSpilled"},
    {"diskBytesSpilled", OF(SPILL_BYTES)},
};

/* Where a field's value comes from: one of `totals` and `task`, or the quantiles of `rows` of either. */
struct subject {
    const struct sc_task_totals *totals;
    const struct sc_status_task *task;
    const struct sc_status_rows *rows;
    bool are_shares;
    const struct sc_rest_quantiles *quantiles;
};

static uint64_t value_of(const struct field *field, const struct subject *subject) {
    const struct sc_task_totals *totals = subject->totals;
    const struct sc_status_task *task = subject->task;
    if (field->source == MEASURE || field->source == MEASURE_MS) {
        uint64_t value =
            task ? sc_status_task_measure(task, field->measure) : sc_status_total_measure(totals, field->measure);
        return field->source == MEASURE_MS ? value / 1000000 : value;
    }
    if (task)
        return field->source == DURATION ? (uint64_t)sc_run_duration(&task->run, 0) : 0;
    const uint64_t counts[CLOSE + 1] = {[DURATION] = totals->time_ms,
                                        [SUCCEEDED] = totals->succeeded,
                                        [FAILED] = totals->failed,
                                        [KILLED] = totals->killed};
    return counts[field->source];
}

static void put_quantiles(struct sc_buf *out, const struct field *field, const struct subject *subject) {
    struct sc_status_rows sorted = {0};
    for (size_t i = 0; field->source != ZERO && i < subject->rows->n; i++) {
        const void *record = subject->rows->items[i].record;
        struct subject one = {.task = record};
        if (subject->are_shares)
            one = (struct subject){.totals = &((const struct sc_status_share *)record)->totals};
        sc_status_rows_add(&sorted, value_of(field, &one), record);
    }
    sc_status_rows_sort(&sorted);
    sc_json_open(out, field->name, '[');
    for (size_t i = 0; i < subject->quantiles->n; i++)
        sc_json_double(out, NULL, sorted.n ? (double)sc_status_quantile(&sorted, subject->quantiles->items[i]) : 0);
    sc_json_close(out, ']');
    out->failed |= sorted.failed;
    sc_status_rows_free(&sorted);
}

static void put_fields(struct sc_buf *out, const struct field *fields, size_t n, const struct subject *subject) {
    for (const struct field *field = fields; field < fields + n; field++) {
        if (field->source == OPEN)
            sc_json_open(out, field->name, '{');
        else if (field->source == CLOSE)
            sc_json_close(out, '}');
        else if (subject->rows)
            put_quantiles(out, field, subject);
        else
            sc_json_uint(out, field->name, value_of(field, subject));
    }
}

#define PUT_FIELDS(out, fields, subject) put_fields(out, fields, SC_COUNTOF(fields), subject)

void sc_rest_put_own_metrics(struct sc_buf *out, const struct sc_task_metrics *metrics) {
    sc_json_open(out, "sparkcMetrics", '{');
    for (enum sc_task_metric i = 0; i < SC_TM_COUNT; i++)
        if (metrics->v[i])
            sc_json_uint(out, sc_task_metric_info(i)->name, metrics->v[i]);
    sc_json_close(out, '}');
}

void sc_rest_put_stage_metrics(struct sc_buf *out, const struct sc_task_totals *totals) {
    const struct subject subject = {.totals = totals};
    PUT_FIELDS(out, common_fields, &subject);
    PUT_FIELDS(out, stage_fields, &subject);
    sc_rest_put_own_metrics(out, &totals->metrics);
}

void sc_rest_put_share_metrics(struct sc_buf *out, const struct sc_task_totals *totals) {
    const struct subject subject = {.totals = totals};
    PUT_FIELDS(out, share_fields, &subject);
    sc_rest_put_own_metrics(out, &totals->metrics);
}

static void put_nested(struct sc_buf *out, const char *push_name, const struct subject *subject) {
    PUT_FIELDS(out, common_fields, subject);
    PUT_FIELDS(out, nested_fields, subject);
    sc_json_open(out, push_name, '{');
    PUT_FIELDS(out, push_fields, subject);
    sc_json_close(out, '}');
}

void sc_rest_put_task_metrics(struct sc_buf *out, const struct sc_status_task *task) {
    const struct subject subject = {.task = task};
    struct sc_task_metrics metrics;
    sc_json_open(out, "taskMetrics", '{');
    put_nested(out, "shufflePushReadMetrics", &subject);
    PUT_FIELDS(out, task_fields, &subject);
    sc_json_close(out, '}');
    sc_status_task_metrics(task, &metrics);
    sc_rest_put_own_metrics(out, &metrics);
}

static void open_distribution(struct sc_buf *out, const char *name, const struct sc_rest_quantiles *quantiles) {
    sc_json_open(out, name, '{');
    sc_json_open(out, "quantiles", '[');
    for (size_t i = 0; i < quantiles->n; i++)
        sc_json_double(out, NULL, quantiles->items[i]);
    sc_json_close(out, ']');
}

void sc_rest_put_task_quantiles(struct sc_rest_call *call, const char *name, const struct sc_status_rows *tasks,
                                const struct sc_rest_quantiles *quantiles) {
    const struct subject subject = {.rows = tasks, .quantiles = quantiles};
    open_distribution(call->out, name, quantiles);
    put_nested(call->out, "shufflePushReadMetricsDist", &subject);
    PUT_FIELDS(call->out, task_quantile_fields, &subject);
    sc_json_close(call->out, '}');
}

void sc_rest_put_share_quantiles(struct sc_rest_call *call, const struct sc_status_rows *shares,
                                 const struct sc_rest_quantiles *quantiles) {
    const struct subject subject = {.rows = shares, .are_shares = true, .quantiles = quantiles};
    open_distribution(call->out, "executorMetricsDistributions", quantiles);
    PUT_FIELDS(call->out, share_fields, &subject);
    sc_json_close(call->out, '}');
}
