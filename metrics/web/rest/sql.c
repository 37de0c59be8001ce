/* SQL executions. As in Spark, the metrics of operators are formatted text. */
#include "call.h"
#include "metrics/status/plan_tree.h"
#include "metrics/web/ui/html.h"

static void put_job_ids(struct sc_rest_call *call, const char *name, const struct sc_status_execution *execution,
                        enum sc_run_state state) {
    sc_json_open(call->out, name, '[');
    for (uint32_t i = 0; i < execution->n_jobs; i++) {
        const struct sc_status_job *job = sc_collection_find(&call->status->jobs, execution->jobs[i]);
        if (job && (job->run.state == SC_RUN_KILLED ? SC_RUN_FAILED : job->run.state) == state)
            sc_json_uint(call->out, NULL, execution->jobs[i]);
    }
    sc_json_close(call->out, ']');
}

static void put_metric(struct sc_buf *out, const char *name, enum sc_metric_unit unit, uint64_t value) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "name", name);
    sc_json_string(out, "value", SC_AMOUNT_TEXT(unit, value));
    sc_json_close(out, '}');
}

static void put_node(struct sc_buf *out, const struct sc_plan_node *node, uint32_t id) {
    sc_json_open(out, NULL, '{');
    sc_json_uint(out, "nodeId", id);
    sc_json_string(out, "nodeName", node->name);
    sc_json_string(out, "desc", node->detail);
    sc_json_open(out, "metrics", '[');
    if (node->has_metrics) {
        put_metric(out, "number of output rows", SC_UNIT_COUNT, node->rows);
        put_metric(out, "duration", SC_UNIT_NS, node->time_ns);
        put_metric(out, "peak memory", SC_UNIT_BYTES, node->peak_bytes);
        put_metric(out, "spill size", SC_UNIT_BYTES, node->spill_bytes);
    }
    if (node->has_files) {
        put_metric(out, "number of written files", SC_UNIT_COUNT, node->written_files);
        put_metric(out, "written output", SC_UNIT_BYTES, node->written_bytes);
    }
    sc_json_close(out, ']');
    sc_json_close(out, '}');
}

/* `plan` NULL: no nodes. */
static void put_graph(struct sc_buf *out, const struct sc_status_plan *plan) {
    uint32_t parents[SC_PLAN_MAX_NODES], n = plan ? plan->n_nodes : 0;
    sc_plan_tree_parents(plan ? plan->nodes : NULL, n, parents);
    sc_json_open(out, "nodes", '[');
    for (uint32_t i = n; i--;)
        put_node(out, &plan->nodes[i], i);
    sc_json_close(out, ']');
    sc_json_open(out, "edges", '[');
    for (uint32_t i = 0; i < n; i++) {
        if (parents[i] == SC_PLAN_NO_PARENT)
            continue;
        sc_json_open(out, NULL, '{');
        sc_json_uint(out, "fromId", i);
        sc_json_uint(out, "toId", parents[i]);
        sc_json_close(out, '}');
    }
    sc_json_close(out, ']');
}

static void put_statement(struct sc_buf *out, const struct sc_status_execution *execution) {
    if (!execution->statement.info.kind)
        return;
    sc_json_open(out, "sparkcStatement", '{');
    sc_json_optional(out, "session", execution->session);
    sc_statement_put_json(out, &execution->statement.info);
    sc_json_close(out, '}');
}

static void put_execution(struct sc_rest_call *call, const struct sc_status_execution *execution) {
    struct sc_buf *out = call->out;
    enum sc_run_state state = execution->run.state;
    bool has_text = execution->plan && sc_rest_flag(call, "planDescription", true);
    sc_json_open(out, NULL, '{');
    sc_json_uint(out, "id", execution->entry.key);
    sc_json_string(out, "status",
                   state == SC_RUN_RUNNING     ? "RUNNING"
                   : state == SC_RUN_SUCCEEDED ? "COMPLETED"
                                               : "FAILED");
    sc_json_string(out, "description", execution->description);
    sc_json_string(out, "planDescription", has_text ? execution->plan->text : NULL);
    sc_rest_time(call, "submissionTime", execution->run.start);
    sc_json_uint(out, "duration", (uint64_t)sc_run_duration(&execution->run, call->now));
    put_job_ids(call, "runningJobIds", execution, SC_RUN_RUNNING);
    put_job_ids(call, "successJobIds", execution, SC_RUN_SUCCEEDED);
    put_job_ids(call, "failedJobIds", execution, SC_RUN_FAILED);
    put_graph(out, sc_rest_flag(call, "details", true) ? execution->plan : NULL);
    sc_json_string(out, "errorMessage", execution->run.error);
    sc_json_uint(out, "rootExecutionId", execution->entry.key);
    sc_json_literal(out, "modifiedConfigs", "{}");
    put_statement(out, execution);
    sc_rest_open_progress(out, sc_status_execution_estimate(call->status, execution));
    sc_json_close(out, '}');
    sc_json_close(out, '}');
}

void sc_rest_executions(struct sc_rest_call *call) {
    uint64_t offset = 0, length = 20;
    if (!sc_rest_count(call, "offset", &offset) || !sc_rest_count(call, "length", &length))
        return;
    struct sc_status_rows executions = sc_status_list(&call->status->executions);
    sc_json_open(call->out, NULL, '[');
    for (uint64_t i = offset; i < executions.n && i - offset < length; i++)
        put_execution(call, executions.items[i].record);
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &executions);
}

void sc_rest_execution(struct sc_rest_call *call) {
    const struct sc_status_execution *execution = sc_collection_find(&call->status->executions, call->ids[0]);
    if (execution)
        put_execution(call, execution);
    else
        sc_rest_refuse(call, 404, SC_F("unknown query execution id: %" PRIu64, call->ids[0]));
}
