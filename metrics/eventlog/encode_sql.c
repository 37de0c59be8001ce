/* SQL executions. An operator's metrics are summed by the driver, so they are logged as its accumulators, which
 * belong to a final plan. The progress of a running execution has both in one event, which Spark skips. */
#include "encoder.h"
#include "metrics/events/algorithms.h"
#include "metrics/events/statement.h"

enum {
    DEPTH_MAX = 300, /* Spark's parser accepts 1,000 levels of JSON, and a node takes two; deeper nodes move up */
    NODES_MAX = 10000,
    DETAIL_BYTES_MAX = 2048,
    FIRST_ACCUMULATOR = 1000, /* after those of tasks */
};

static uint32_t count_nodes(const struct sc_plan_info *plan) {
    return plan ? SC_MIN(plan->n_nodes, (uint32_t)NODES_MAX) : 0;
}

static uint64_t accumulator(const struct sc_log_encoder *encoder, uint32_t node, enum sc_log_node_metric metric) {
    return FIRST_ACCUMULATOR + encoder->n_accumulators + (uint64_t)node * SC_LOG_NODE_METRIC_COUNT + metric;
}

/* False: it is left out, so that the graph does not show a zero size in every box. */
static bool get_metric(const struct sc_plan_node *node, enum sc_log_node_metric metric, uint64_t *ret) {
    const uint64_t values[SC_LOG_NODE_METRIC_COUNT] = {node->rows,        node->time_ns,       node->peak_bytes,
                                                       node->spill_bytes, node->written_files, node->written_bytes};
    *ret = SC_MIN(values[metric], (uint64_t)INT64_MAX);
    if (metric == SC_LOG_WRITTEN_FILES || metric == SC_LOG_WRITTEN_BYTES)
        return node->has_files;
    return node->has_metrics && (*ret || metric == SC_LOG_ROWS || metric == SC_LOG_TIME);
}

/* Spark's graph takes the first child of a node with one of these names, and fails if there is none. */
static bool requires_child(struct sc_str name) {
    return sc_str_starts(name, SC_STR("Reused")) || sc_str_ends(name, SC_STR("QueryStage")) ||
           sc_str_eqc(name, "InputAdapter");
}

/* Leaves the array of its children open. */
static void put_node(struct sc_log_encoder *encoder, const struct sc_plan_node *node, uint32_t index) {
    static const char *const metrics[SC_LOG_NODE_METRIC_COUNT][2] = {
        {SC_LOG_ROWS_NAME, "sum"},          {"time", "nsTiming"},
        {SC_LOG_PEAK_MEMORY_NAME, "size"},  {SC_LOG_SPILL_NAME, "size"},
        {SC_LOG_WRITTEN_FILES_NAME, "sum"}, {SC_LOG_WRITTEN_BYTES_NAME, "size"}};
    struct sc_buf *out = &encoder->lines;
    char description[DETAIL_BYTES_MAX];
    const char *name = node->name ? node->name : "", *detail = node->detail ? node->detail : "";
    snprintf(description, sizeof description, "%s%s%s", name, *detail ? " " : "", detail);
    sc_json_open(out, index ? NULL : "sparkPlanInfo", '{');
    sc_json_open(out, "metadata", '{');
    if (node->stage != UINT32_MAX)
        sc_json_quoted_uint(out, SC_LOG_STAGE_KEY, node->stage);
    if (node->algorithms)
        sc_json_string(out, SC_LOG_ALGORITHMS_KEY, SC_ALGORITHMS_TEXT(node->algorithms));
    sc_json_close(out, '}');
    sc_log_put_string(out, "nodeName", requires_child(sc_str_c(name)) ? SC_F("%.200s ", name) : name);
    sc_log_put_string(out, "simpleString", description);
    sc_json_open(out, "metrics", '[');
    uint64_t value;
    for (enum sc_log_node_metric i = 0; i < SC_LOG_NODE_METRIC_COUNT; i++) {
        if (!get_metric(node, i, &value))
            continue;
        sc_json_open(out, NULL, '{');
        sc_json_string(out, "name", metrics[i][0]);
        sc_json_uint(out, "accumulatorId", accumulator(encoder, index, i));
        sc_json_string(out, "metricType", metrics[i][1]);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
    sc_json_open(out, "children", '[');
}

static void close_node(struct sc_buf *out) {
    sc_json_close(out, ']');
    sc_json_close(out, '}');
}

static void put_tree(struct sc_log_encoder *encoder, const struct sc_plan_node *nodes, uint32_t n) {
    struct sc_buf *out = &encoder->lines;
    uint64_t missing[DEPTH_MAX]; /* children that each open node still gets */
    size_t depth = 0;
    for (uint32_t i = 0; i < n; i++) {
        for (; depth > 1 && !missing[depth - 1]; depth--) /* the root also gets the nodes of any further tree */
            close_node(out);
        if (depth && missing[depth - 1])
            missing[depth - 1]--;
        put_node(encoder, &nodes[i], i);
        if (depth < DEPTH_MAX) {
            missing[depth++] = nodes[i].n_children;
        } else {
            missing[depth - 1] += nodes[i].n_children;
            close_node(out);
        }
    }
    for (; depth; depth--)
        close_node(out);
}

static void put_plan(struct sc_log_encoder *encoder, const struct sc_plan_info *plan) {
    static const struct sc_plan_node placeholder = {"", .stage = UINT32_MAX}; /* Spark requires a root */
    sc_log_put_string(&encoder->lines, "physicalPlanDescription", plan ? plan->text : NULL);
    if (plan && plan->n_nodes)
        put_tree(encoder, plan->nodes, count_nodes(plan));
    else
        put_tree(encoder, &placeholder, 1);
}

static void begin(struct sc_buf *out, const char *name, const struct sc_event *event) {
    sc_log_begin(out, SC_F(SC_LOG_SQL_PACKAGE "%s", name));
    sc_json_uint(out, "executionId", event->execution - SC_LOG_FIRST_EXECUTION);
}

static void encode_start(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    begin(out, sc_event_name(event->type), event);
    sc_json_uint(out, "rootExecutionId", event->execution - SC_LOG_FIRST_EXECUTION);
    sc_log_put_string(out, "description", event->text);
    put_plan(encoder, event->plan);
    sc_json_uint(out, "time", (uint64_t)(encoder->epoch_ms + event->at));
    sc_json_string(out, "details", "");
    sc_json_literal(out, "modifiedConfigs", "{}");
    sc_json_literal(out, "jobTags", "[]");
    if (event->session) {
        sc_json_open(out, "sparkc", '{');
        sc_json_string(out, "session", event->session);
        sc_json_close(out, '}');
    }
    sc_log_end(out);
}

static void put_updates(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    sc_json_open(out, "accumUpdates", '[');
    uint64_t value;
    for (uint32_t node = 0; node < count_nodes(event->plan); node++) {
        for (enum sc_log_node_metric i = 0; i < SC_LOG_NODE_METRIC_COUNT; i++) {
            if (!get_metric(&event->plan->nodes[node], i, &value))
                continue;
            sc_json_open(out, NULL, '[');
            sc_json_uint(out, NULL, accumulator(encoder, node, i));
            sc_json_uint(out, NULL, value);
            sc_json_close(out, ']');
        }
    }
    sc_json_close(out, ']');
}

static void encode_final_plan(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    begin(out, "SparkListenerSQLAdaptiveExecutionUpdate", event);
    put_plan(encoder, event->plan);
    sc_log_end(out);
    begin(out, "SparkListenerDriverAccumUpdates", event);
    put_updates(encoder, event);
    sc_log_end(out);
}

static void encode_progress(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "executionId", event->execution - SC_LOG_FIRST_EXECUTION);
    sc_json_uint(out, "time", (uint64_t)(encoder->epoch_ms + event->at));
    put_plan(encoder, event->plan);
    put_updates(encoder, event);
    sc_log_end(out);
}

static void encode_end(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    if (count_nodes(event->plan))
        encode_final_plan(encoder, event);
    begin(out, sc_event_name(event->type), event);
    sc_json_uint(out, "time", (uint64_t)(encoder->epoch_ms + event->at));
    sc_log_put_message(out, "errorMessage", event->error);
    sc_json_open(out, "sparkc", '{');
    sc_json_int(out, "durationMs", event->ms);
    sc_log_put_error(out, event->error);
    sc_json_close(out, '}');
    sc_log_end(out);
}

/* It repeats what other events have, so that a search for one line tells who changed a table. */
static void encode_statement(struct sc_log_encoder *encoder, const struct sc_event *event) {
    struct sc_buf *out = &encoder->lines;
    const struct sc_error *error = event->error;
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "executionId", event->execution - SC_LOG_FIRST_EXECUTION);
    sc_json_uint(out, "time", (uint64_t)(encoder->epoch_ms + event->at));
    sc_log_put_optional(out, "session", event->session);
    sc_json_string(out, "outcome", !error ? "succeeded" : error->cls == SC_E_CANCELLED ? "cancelled" : "failed");
    sc_json_optional(out, "errorClass", error ? sc_error_name(error) : NULL);
    sc_statement_put_json(out, event->statement);
    sc_log_end(out);
}

void sc_log_encode_sql(struct sc_log_encoder *encoder, const struct sc_event *event) {
    if (!event->execution)
        return;
    if (event->type == SC_EV_SQL_START)
        encode_start(encoder, event);
    else if (event->type == SC_EV_SQL_PROGRESS)
        encode_progress(encoder, event);
    else if (event->type == SC_EV_STATEMENT)
        encode_statement(encoder, event);
    else
        encode_end(encoder, event);
    encoder->n_accumulators += (uint64_t)count_nodes(event->plan) * SC_LOG_NODE_METRIC_COUNT;
}
