/* /executors/, /storage/ and /storage/rdd/. */
#include "table.h"

#define EXECUTOR(field) offsetof(struct sc_status_executor, field)
#define DATASET(field) offsetof(struct sc_status_dataset, field)
#define BLOCK(field) offsetof(struct sc_dataset_block, field)

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_executor *executor = record;
    sc_html(v->out, "<td class=\"n\">%s</td>", SC_EXECUTOR_TEXT((uint32_t)executor->entry.key));
}

static void put_slots(struct sc_ui_view *v, const void *record) {
    const struct sc_status_executor *executor = record;
    uint64_t active = executor->entry.is_finished ? 0 : executor->totals.active;
    sc_page_bar(v->out, sc_ui_ratio(active, executor->slots), "%" PRIu64 " of %" PRIu32, active, executor->slots);
}

/* An address from a log could have any scheme, such as javascript:. */
static bool is_web_url(const char *url) {
    return sc_str_starts(sc_str_c(url), SC_STR("http://")) || sc_str_starts(sc_str_c(url), SC_STR("https://"));
}

static uint64_t has_logs(const struct sc_ui_view *v, const void *record) {
    const struct sc_status_executor *executor = record;
    (void)v;
    return is_web_url(executor->stdout_url) || is_web_url(executor->stderr_url);
}

static void put_logs(struct sc_ui_view *v, const void *record) {
    const struct sc_status_executor *executor = record;
    sc_html(v->out, "<td>");
    if (is_web_url(executor->stdout_url))
        sc_html(v->out, "<a href=\"%s\">stdout</a> ", executor->stdout_url);
    if (is_web_url(executor->stderr_url))
        sc_html(v->out, "<a href=\"%s\">stderr</a>", executor->stderr_url);
    sc_html(v->out, "</td>");
}

static void put_executors(struct sc_ui_view *v, bool is_removed) {
    static const struct sc_ui_column columns[] = {
        {"Executor", SC_COLUMN_COUNT, EXECUTOR(entry.key), .cell = put_id},
        {"Host", SC_COLUMN_TEXT, EXECUTOR(host)},
        {"Uptime", SC_COLUMN_DURATION, EXECUTOR(run)},
        {"Memory", SC_COLUMN_BYTES, EXECUTOR(memory_bytes), .is_optional = true},
        {"Slots in use", SC_COLUMN_NUMBER, EXECUTOR(slots), .has_bar = true, .cell = put_slots},
        {"Succeeded tasks", SC_COLUMN_COUNT, EXECUTOR(totals.succeeded)},
        {"Failed tasks", SC_COLUMN_COUNT, EXECUTOR(totals.failed)},
        {"Task time", SC_COLUMN_TASK_TIME, EXECUTOR(totals)},
        {"Input", SC_COLUMN_MEASURE, EXECUTOR(totals), SC_MEASURE(INPUT_BYTES)},
        {"Shuffle read", SC_COLUMN_MEASURE, EXECUTOR(totals), SC_MEASURE_SHUFFLE_READ},
        {"Shuffle write", SC_COLUMN_MEASURE, EXECUTOR(totals), SC_MEASURE(SHUFFLE_WRITE_BYTES)},
        {"Spill", SC_COLUMN_MEASURE, EXECUTOR(totals), SC_MEASURE(SPILL_BYTES)},
        {"Cached in memory", SC_COLUMN_BYTES, EXECUTOR(cached.memory_bytes), .is_optional = true},
        {"Cached on disk", SC_COLUMN_BYTES, EXECUTOR(cached.disk_bytes), .is_optional = true},
        {"Logs", SC_COLUMN_CUSTOM, .is_optional = true, .cell = put_logs, .key = has_logs},
        {"Reason", SC_COLUMN_LONG_TEXT, EXECUTOR(run.error), .is_optional = true},
    };
    static const struct sc_ui_table tables[] = {
        {"active", "Executors", NULL, "No executors.", columns, SC_COUNTOF(columns)},
        {"removed", "Removed executors", NULL, NULL, columns, SC_COUNTOF(columns)},
    };
    struct sc_status_rows executors = sc_ui_newest(&v->status->executors, is_removed);
    if (!is_removed)
        sc_status_rows_reverse(&executors);
    sc_ui_table(v, &tables[is_removed], &executors);
}

void sc_ui_executors_page(struct sc_ui_view *v) {
    const struct sc_status *s = v->status;
    sc_ui_begin(v, "Executors", true);
    sc_page_tiles(v->out);
    sc_html(v->out, "<div class=\"tile\"><span>Executors</span><p>%s</p><small>%s removed</small></div>",
            SC_COUNT_TEXT(s->executors.active.n), SC_COUNT_TEXT(s->executors.n_added - s->executors.active.n));
    sc_page_tile(v->out, "Task slots in use", sc_ui_ratio(s->totals.active, s->slots), "%s of %s",
                 SC_COUNT_TEXT(s->totals.active), SC_COUNT_TEXT(s->slots));
    sc_ui_data_tiles(v, &s->totals);
    sc_page_tiles_end(v->out);
    sc_ui_time_split(v, &s->totals);
    put_executors(v, false);
    put_executors(v, true);
}

/* ---- storage ---- */

static void put_dataset_name(struct sc_ui_view *v, const void *record) {
    const struct sc_status_dataset *dataset = record;
    sc_html(v->out, "<td class=\"w\"><div><a href=\"%s/storage/rdd/?id=%" PRIu64 "\">%.300s</a></div></td>", v->base,
            dataset->entry.key, dataset->name ? dataset->name : "(no name)");
}

static void put_partitions(struct sc_ui_view *v, const void *record) {
    const struct sc_status_dataset *dataset = record;
    sc_page_bar(v->out, sc_ui_ratio(dataset->cached.partitions, dataset->partitions), "%s of %s",
                SC_COUNT_TEXT(dataset->cached.partitions), SC_COUNT_TEXT(dataset->partitions));
}

void sc_ui_storage_page(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Dataset", SC_COLUMN_COUNT, DATASET(entry.key)},
        {"Name", SC_COLUMN_CUSTOM, .cell = put_dataset_name},
        {"Storage level", SC_COLUMN_TEXT, DATASET(storage_level)},
        {"Cached partitions", SC_COLUMN_NUMBER, DATASET(cached.partitions), .has_bar = true, .cell = put_partitions},
        {"In memory", SC_COLUMN_BYTES, DATASET(cached.memory_bytes)},
        {"On disk", SC_COLUMN_BYTES, DATASET(cached.disk_bytes)},
    };
    static const struct sc_ui_table table = {"datasets",           "Cached datasets", NULL,
                                             "Nothing is cached.", columns,           SC_COUNTOF(columns)};
    struct sc_status_rows datasets = sc_status_list(&v->status->datasets);
    sc_ui_begin(v, "Storage", true);
    sc_ui_table(v, &table, &datasets);
}

static void put_block_host(struct sc_ui_view *v, const void *record) {
    const struct sc_dataset_block *block = record;
    const struct sc_status_executor *executor = sc_collection_find(&v->status->executors, block->executor);
    sc_html(v->out, "<td>%s</td>", executor ? executor->host : "");
}

void sc_ui_dataset_page(struct sc_ui_view *v) {
    static const struct sc_ui_column columns[] = {
        {"Executor", SC_COLUMN_EXECUTOR, BLOCK(executor)},   {"Host", SC_COLUMN_CUSTOM, .cell = put_block_host},
        {"Partitions", SC_COLUMN_NUMBER, BLOCK(partitions)}, {"In memory", SC_COLUMN_BYTES, BLOCK(memory_bytes)},
        {"On disk", SC_COLUMN_BYTES, BLOCK(disk_bytes)},
    };
    static const struct sc_ui_table table = {"blocks", "Executors",        NULL, "No executor holds it.",
                                             columns,  SC_COUNTOF(columns)};
    const struct sc_status_dataset *dataset = sc_ui_find(v, &v->status->datasets, "cached dataset");
    if (!dataset)
        return;
    const char *title = SC_F("Dataset %" PRIu64, dataset->entry.key);
    struct sc_status_rows blocks = {0};
    for (uint32_t i = 0; i < dataset->n_blocks; i++)
        sc_status_rows_add(&blocks, dataset->blocks[i].executor, &dataset->blocks[i]);
    sc_status_rows_sort(&blocks);
    sc_ui_begin(v, title, true);
    sc_ui_title(v, title, NULL, dataset->name);
    sc_ui_fact(v, "Storage level", dataset->storage_level);
    sc_ui_title_end(v, NULL);
    sc_page_tiles(v->out);
    sc_page_tile(v->out, "Cached partitions", sc_ui_ratio(dataset->cached.partitions, dataset->partitions), "%s of %s",
                 SC_COUNT_TEXT(dataset->cached.partitions), SC_COUNT_TEXT(dataset->partitions));
    sc_page_tile(v->out, "In memory", -1, "%s", SC_BYTES_TEXT(dataset->cached.memory_bytes));
    sc_page_tile(v->out, "On disk", -1, "%s", SC_BYTES_TEXT(dataset->cached.disk_bytes));
    sc_page_tiles_end(v->out);
    sc_ui_table(v, &table, &blocks);
}
