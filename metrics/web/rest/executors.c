/* Executors, and the datasets that they hold, which Spark calls RDDs. */
#include "call.h"

void sc_rest_put_logs(struct sc_buf *out, const struct sc_status_executor *executor) {
    sc_json_open(out, "executorLogs", '{');
    sc_json_optional(out, "stdout", executor ? executor->stdout_url : NULL);
    sc_json_optional(out, "stderr", executor ? executor->stderr_url : NULL);
    sc_json_close(out, '}');
}

/* Events have no port, but clients split the address at its colon. */
static void put_address(struct sc_buf *out, const char *name, const struct sc_status_executor *executor) {
    char address[320];
    sc_json_string(out, name,
                   sc_fmt_into(address, sizeof address, "%s:0", executor && executor->host ? executor->host : ""));
}

static void put_work(struct sc_buf *out, const struct sc_status_executor *executor) {
    const struct sc_task_totals *totals = &executor->totals;
    sc_json_uint(out, "activeTasks", executor->entry.is_finished ? 0 : totals->active);
    sc_json_uint(out, "failedTasks", totals->failed);
    sc_json_uint(out, "completedTasks", totals->succeeded);
    sc_json_uint(out, "totalTasks", totals->active + totals->failed + totals->succeeded + totals->killed);
    sc_json_uint(out, "totalDuration", totals->time_ms);
    sc_json_uint(out, "totalGCTime", 0);
    sc_json_uint(out, "totalInputBytes", totals->metrics.v[SC_TM_INPUT_BYTES]);
    sc_json_uint(out, "totalShuffleRead", sc_status_total_measure(totals, SC_MEASURE_SHUFFLE_READ));
    sc_json_uint(out, "totalShuffleWrite", totals->metrics.v[SC_TM_SHUFFLE_WRITE_BYTES]);
    sc_rest_put_own_metrics(out, &totals->metrics);
}

static void put_memory(struct sc_buf *out, const struct sc_status_executor *executor) {
    sc_json_uint(out, "rddBlocks", executor->cached.partitions);
    sc_json_uint(out, "memoryUsed", executor->cached.memory_bytes);
    sc_json_uint(out, "diskUsed", executor->cached.disk_bytes);
    sc_json_uint(out, "maxMemory", executor->memory_bytes);
    sc_json_open(out, "memoryMetrics", '{');
    sc_json_uint(out, "usedOnHeapStorageMemory", executor->cached.memory_bytes);
    sc_json_uint(out, "usedOffHeapStorageMemory", 0);
    sc_json_uint(out, "totalOnHeapStorageMemory", executor->memory_bytes);
    sc_json_uint(out, "totalOffHeapStorageMemory", 0);
    sc_json_close(out, '}');
}

static void put_executor(struct sc_rest_call *call, const struct sc_status_executor *executor) {
    struct sc_buf *out = call->out;
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "id", SC_EXECUTOR_TEXT((uint32_t)executor->entry.key));
    put_address(out, "hostPort", executor);
    sc_json_bool(out, "isActive", !executor->entry.is_finished);
    sc_json_uint(out, "totalCores", executor->slots);
    sc_json_uint(out, "maxTasks", executor->slots);
    put_work(out, executor);
    put_memory(out, executor);
    sc_rest_time(call, "addTime", executor->run.start);
    sc_rest_time(call, "removeTime", executor->run.end);
    sc_json_optional(out, "removeReason", executor->run.error);
    sc_rest_put_logs(out, executor);
    sc_json_bool(out, "isBlacklisted", false);
    sc_json_literal(out, "blacklistedInStages", "[]");
    sc_json_bool(out, "isExcluded", false);
    sc_json_literal(out, "excludedInStages", "[]");
    sc_json_literal(out, "attributes", "{}");
    sc_json_literal(out, "resources", "{}");
    sc_json_uint(out, "resourceProfileId", 0);
    sc_json_close(out, '}');
}

static void list_executors(struct sc_rest_call *call, bool has_removed) {
    struct sc_status_rows executors = sc_status_list(&call->status->executors);
    sc_json_open(call->out, NULL, '[');
    for (size_t i = 0; i < executors.n; i++) {
        const struct sc_status_executor *executor = executors.items[i].record;
        if (has_removed || !executor->entry.is_finished)
            put_executor(call, executor);
    }
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &executors);
}

void sc_rest_executors(struct sc_rest_call *call) {
    list_executors(call, false);
}

void sc_rest_all_executors(struct sc_rest_call *call) {
    list_executors(call, true);
}

static void put_block(struct sc_rest_call *call, const struct sc_dataset_block *block) {
    struct sc_buf *out = call->out;
    const struct sc_status_executor *executor = sc_collection_find(&call->status->executors, block->executor);
    uint64_t all = executor ? executor->memory_bytes : 0, used = executor ? executor->cached.memory_bytes : 0;
    sc_json_open(out, NULL, '{');
    put_address(out, "address", executor);
    sc_json_uint(out, "memoryUsed", block->memory_bytes);
    sc_json_uint(out, "memoryRemaining", all - SC_MIN(all, used));
    sc_json_uint(out, "diskUsed", block->disk_bytes);
    sc_json_close(out, '}');
}

static void put_dataset(struct sc_rest_call *call, const struct sc_status_dataset *dataset) {
    struct sc_buf *out = call->out;
    sc_json_open(out, NULL, '{');
    sc_json_uint(out, "id", dataset->entry.key);
    sc_json_string(out, "name", dataset->name);
    sc_json_uint(out, "numPartitions", dataset->partitions);
    sc_json_uint(out, "numCachedPartitions", dataset->cached.partitions);
    sc_json_string(out, "storageLevel", dataset->storage_level);
    sc_json_uint(out, "memoryUsed", dataset->cached.memory_bytes);
    sc_json_uint(out, "diskUsed", dataset->cached.disk_bytes);
    sc_json_open(out, "dataDistribution", '[');
    for (uint32_t i = 0; i < dataset->n_blocks; i++)
        put_block(call, &dataset->blocks[i]);
    sc_json_close(out, ']');
    sc_json_close(out, '}');
}

void sc_rest_datasets(struct sc_rest_call *call) {
    struct sc_status_rows datasets = sc_status_list(&call->status->datasets);
    sc_json_open(call->out, NULL, '[');
    for (size_t i = 0; i < datasets.n; i++)
        put_dataset(call, datasets.items[i].record);
    sc_json_close(call->out, ']');
    sc_rest_free_rows(call, &datasets);
}

void sc_rest_dataset(struct sc_rest_call *call) {
    const struct sc_status_dataset *dataset = sc_collection_find(&call->status->datasets, call->ids[0]);
    if (dataset)
        put_dataset(call, dataset);
    else
        sc_rest_refuse(call, 404, SC_F("unknown rdd: %" PRIu64, call->ids[0]));
}
