/* What writing and reading agree on. Spark ignores members and events that it does not know, so what it has no place
 * for goes into a member "sparkc" of the event, or into an event whose name begins with "sparkc.". */
#ifndef SC_EVENTLOG_FORMAT_H
#define SC_EVENTLOG_FORMAT_H

#include "metrics/events/events.h"

#define SC_LOG_SQL_PACKAGE "org.apache.spark.sql.execution.ui."
#define SC_LOG_STREAM_CLASS "org.apache.spark.sql.streaming.StreamingQueryListener$"
#define SC_LOG_THRIFT_SESSION "org.apache.spark.sql.hive.thriftserver.ui.SparkListenerThriftServerSession"
#define SC_LOG_CONNECT_PACKAGE "org.apache.spark.sql.connect.service."
#define SC_LOG_DATASET_EVENT "sparkc.DatasetUpdated"
#define SC_LOG_BLOCKS_LOST_EVENT "sparkc.BlocksLost"
#define SC_LOG_DROPPED_EVENT "sparkc.EventsDropped"

/* A task metric that Spark's fields cannot hold exactly is an accumulable: this prefix and its name. */
#define SC_LOG_METRIC_PREFIX "sparkc."
/* A property of a job that is in the log only to show a stage of the job that it names (encoder.h). */
#define SC_LOG_PARENT_JOB_PROPERTY "sparkc.job.parent"
#define SC_LOG_STAGE_JOBS 1000000000u /* the first id of such jobs */
/* Keys of a plan node's metadata. */
#define SC_LOG_STAGE_KEY "sparkc.stage"
#define SC_LOG_ALGORITHMS_KEY "sparkc.algorithms"

/* Spark counts SQL executions from 0. */
#define SC_LOG_FIRST_EXECUTION 1u

enum { SC_LOG_CAUSES_MAX = 4 };

/* The members of "Task Metrics" that have one of ours. `group`: the object inside it, if any. */
struct sc_log_metric_field {
    enum sc_task_metric metric;
    const char *group, *name;
    uint64_t unit; /* what its 1 is in ours */
};

static inline const struct sc_log_metric_field *sc_log_metric_field(size_t i) {
    static const struct sc_log_metric_field fields[] = {
        {SC_TM_CPU_TIME, NULL, "Executor CPU Time", 1},
        {SC_TM_PEAK_MEMORY, NULL, "Peak Execution Memory", 1},
        {SC_TM_RESULT_BYTES, NULL, "Result Size", 1},
        {SC_TM_SPILL_BYTES, NULL, "Disk Bytes Spilled", 1},
        {SC_TM_NETWORK_WAIT_TIME, "Shuffle Read Metrics", "Fetch Wait Time", 1000000},
        {SC_TM_SHUFFLE_REMOTE_BYTES, "Shuffle Read Metrics", "Remote Bytes Read", 1},
        {SC_TM_SHUFFLE_LOCAL_BYTES, "Shuffle Read Metrics", "Local Bytes Read", 1},
        {SC_TM_SHUFFLE_READ_ROWS, "Shuffle Read Metrics", "Total Records Read", 1},
        {SC_TM_SHUFFLE_WRITE_BYTES, "Shuffle Write Metrics", "Shuffle Bytes Written", 1},
        {SC_TM_SHUFFLE_WRITE_ROWS, "Shuffle Write Metrics", "Shuffle Records Written", 1},
        {SC_TM_INPUT_BYTES, "Input Metrics", "Bytes Read", 1},
        {SC_TM_INPUT_ROWS, "Input Metrics", "Records Read", 1},
        {SC_TM_OUTPUT_BYTES, "Output Metrics", "Bytes Written", 1},
        {SC_TM_OUTPUT_ROWS, "Output Metrics", "Records Written", 1},
    };
    return i < SC_COUNTOF(fields) ? &fields[i] : NULL;
}

/* The metrics of an operator, as struct sc_plan_node has them. */
enum sc_log_node_metric {
    SC_LOG_ROWS,
    SC_LOG_TIME,
    SC_LOG_PEAK_MEMORY,
    SC_LOG_SPILL,
    SC_LOG_WRITTEN_FILES,
    SC_LOG_WRITTEN_BYTES,
    SC_LOG_NODE_METRIC_COUNT
};
#define SC_LOG_ROWS_NAME "number of output rows"
#define SC_LOG_PEAK_MEMORY_NAME "peak memory"
#define SC_LOG_SPILL_NAME "spill size"
#define SC_LOG_WRITTEN_FILES_NAME "number of written files"
#define SC_LOG_WRITTEN_BYTES_NAME "written output"

/* The members of a streaming source's progress that are JSON inside a string in the log, and plain JSON elsewhere. */
#define SC_LOG_OFFSET_KEYS \
    { "startOffset", "endOffset", "latestOffset" }
#define SC_LOG_OBSERVED_KEY "sparkcObservedMetrics"

#endif
