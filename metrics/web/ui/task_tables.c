/* The tables of a stage's page: quantiles, totals by executor, and tasks. */
#include "table.h"

#define TASK(field) offsetof(struct sc_status_task, field)
#define SHARE(field) offsetof(struct sc_status_share, field)

static const struct {
    const char *title;
    uint64_t measure;
} measures[] = {
    {"CPU time", SC_MEASURE(CPU_TIME)},
    {"CPU wait", SC_MEASURE(RUN_QUEUE_TIME)},
    {"Disk wait", SC_MEASURE(DISK_WAIT_TIME)},
    {"Network wait", SC_MEASURE(NETWORK_WAIT_TIME)},
    {"Python wait", SC_MEASURE(PYTHON_WAIT_TIME)},
    {"JVM wait", SC_MEASURE(JVM_WAIT_TIME)},
    {"Input", SC_MEASURE(INPUT_BYTES)},
    {"Input rows", SC_MEASURE(INPUT_ROWS)},
    {"Shuffle read", SC_MEASURE_SHUFFLE_READ},
    {"Shuffle read rows", SC_MEASURE(SHUFFLE_READ_ROWS)},
    {"Shuffle write", SC_MEASURE(SHUFFLE_WRITE_BYTES)},
    {"Shuffle write rows", SC_MEASURE(SHUFFLE_WRITE_ROWS)},
    {"Output", SC_MEASURE(OUTPUT_BYTES)},
    {"Output rows", SC_MEASURE(OUTPUT_ROWS)},
    {"Result rows", SC_MEASURE(RESULT_ROWS)},
    {"Spill", SC_MEASURE(SPILL_BYTES)},
    {"Peak memory", SC_MEASURE(PEAK_MEMORY)},
};

/* Appends a column for each measure that the attempt has. */
static size_t add_measures(struct sc_ui_column *columns, size_t n, const struct sc_status_attempt *attempt,
                           enum sc_ui_column_type type, size_t offset) {
    for (size_t i = 0; i < SC_COUNTOF(measures); i++)
        if (sc_status_total_measure(&attempt->totals, measures[i].measure))
            columns[n++] = (struct sc_ui_column){measures[i].title, type, offset, measures[i].measure};
    return n;
}

/* ---- quantiles ---- */

/* `measure` 0: the duration. */
static void put_quantiles(struct sc_ui_view *v, const char *title, uint64_t measure, const struct sc_status_rows *tasks,
                          struct sc_status_rows *sorted) {
    static const double quantiles[] = {0, 0.25, 0.5, 0.75, 0.95, 1};
    sorted->n = 0;
    for (size_t i = 0; i < tasks->n; i++) {
        const struct sc_status_task *task = tasks->items[i].record;
        uint64_t value = measure ? sc_status_task_measure(task, measure) : (uint64_t)sc_run_duration(&task->run, 0);
        sc_status_rows_add(sorted, value, task);
    }
    sc_status_rows_sort(sorted);
    if (sorted->failed)
        return;
    sc_html(v->out, "</tr>\n<tr><td>%s</td>", title);
    for (size_t i = 0; i < SC_COUNTOF(quantiles); i++) {
        uint64_t value = sc_status_quantile(sorted, quantiles[i]);
        sc_html(v->out, "<td class=\"n\">%s</td>",
                measure ? SC_AMOUNT_TEXT(sc_ui_unit(measure), value) : SC_TIME_TEXT((sc_ms)value));
    }
}

void sc_ui_quantile_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt) {
    struct sc_status_rows tasks = sc_status_list_successful_tasks(attempt), sorted = {0};
    if (tasks.n > 1) {
        bool is_partial = tasks.n < attempt->totals.succeeded;
        sc_ui_heading(
            v, "Quantiles",
            SC_F("of %s successful tasks%s", SC_COUNT_TEXT(tasks.n), is_partial ? ", the latest to finish" : ""));
        sc_html(v->out, "<div class=\"table\"><table><tr><th></th><th class=\"n\">Minimum</th><th class=\"n\">25%%</th>"
                        "<th class=\"n\">Median</th><th class=\"n\">75%%</th><th class=\"n\">95%%</th>"
                        "<th class=\"n\">Maximum</th>");
        put_quantiles(v, "Duration", 0, &tasks, &sorted);
        for (size_t i = 0; i < SC_COUNTOF(measures); i++)
            if (sc_status_total_measure(&attempt->totals, measures[i].measure))
                put_quantiles(v, measures[i].title, measures[i].measure, &tasks, &sorted);
        sc_page_table_end(v->out);
    }
    sc_ui_free_rows(v, &tasks);
    sc_ui_free_rows(v, &sorted);
}

/* ---- executors ---- */

void sc_ui_share_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt) {
    static const struct sc_ui_column first[] = {
        {"Executor", SC_COLUMN_EXECUTOR, SHARE(executor)},
        {"Host", SC_COLUMN_TEXT, SHARE(host)},
        {"Running", SC_COLUMN_COUNT, SHARE(totals.active), .is_optional = true},
        {"Succeeded", SC_COLUMN_COUNT, SHARE(totals.succeeded)},
        {"Failed", SC_COLUMN_COUNT, SHARE(totals.failed), .is_optional = true},
        {"Killed", SC_COLUMN_COUNT, SHARE(totals.killed), .is_optional = true},
        {"Task time", SC_COLUMN_TASK_TIME, SHARE(totals)},
    };
    struct sc_ui_column columns[SC_COUNTOF(first) + SC_COUNTOF(measures)];
    memcpy(columns, first, sizeof first);
    struct sc_ui_table table = {"executors", "Totals by executor", .columns = columns};
    table.n_columns = add_measures(columns, SC_COUNTOF(first), attempt, SC_COLUMN_MEASURE, SHARE(totals));
    table.note = attempt->has_evicted_shares ? "some are no longer retained" : NULL;
    struct sc_status_rows shares = sc_status_list_shares(attempt);
    sc_ui_table(v, &table, &shares);
}

/* ---- tasks ---- */

static void put_id(struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    sc_html(v->out, "<td class=\"n\">%" PRIu64 "</td>", task->id);
}

static void put_partition(struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    sc_html(v->out, "<td class=\"n\" title=\"index %" PRIu32 "\">%" PRIu32 "</td>", task->index, task->partition);
}

static void put_state(struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    sc_html(v->out, "<td>");
    sc_ui_state(v, task->run.state);
    sc_ui_estimate(v, sc_status_task_estimate(task));
    if (task->splits && task->run.state != SC_RUN_SUCCEEDED)
        sc_html(v->out, " <small>%s of %s splits</small>", SC_COUNT_TEXT(task->splits_done),
                SC_COUNT_TEXT(task->splits));
    sc_html(v->out, " <small>%s</small></td>", task->is_speculative ? "speculative" : "");
}

static void put_executor(struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    sc_html(v->out, "<td class=\"n\">%s <small>%.40s</small></td>", SC_EXECUTOR_TEXT(task->executor),
            sc_status_task_host(v->status, task));
}

static uint64_t locality_key(const struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    (void)v;
    return task->locality;
}

static void put_locality(struct sc_ui_view *v, const void *record) {
    const struct sc_status_task *task = record;
    sc_html(v->out, "<td>%s</td>", sc_locality_name(task->locality));
}

void sc_ui_task_table(struct sc_ui_view *v, const struct sc_status_attempt *attempt, struct sc_status_rows *tasks) {
    static const struct sc_ui_column first[] = {
        {"Task", SC_COLUMN_COUNT, TASK(id), .cell = put_id},
        {"Partition", SC_COLUMN_NUMBER, TASK(partition), .cell = put_partition},
        {"Attempt", SC_COLUMN_NUMBER, TASK(attempt), .is_optional = true},
        {"State", SC_COLUMN_STATE, TASK(run), .cell = put_state},
        {"Executor", SC_COLUMN_EXECUTOR, TASK(executor), .cell = put_executor},
        {"Locality", SC_COLUMN_CUSTOM, .is_optional = true, .cell = put_locality, .key = locality_key},
        {"Launched", SC_COLUMN_START, TASK(run)},
        {"Duration", SC_COLUMN_DURATION, TASK(run)},
    };
    const struct sc_task_totals *totals = &attempt->totals;
    uint64_t n_all = totals->active + totals->succeeded + totals->failed + totals->killed;
    const char *partial =
        SC_F("%s of %s are retained (spark.ui.retainedTasks)", SC_COUNT_TEXT(tasks->n), SC_COUNT_TEXT(n_all));
    struct sc_ui_column columns[SC_COUNTOF(first) + SC_COUNTOF(measures) + 1];
    memcpy(columns, first, sizeof first);
    size_t n = add_measures(columns, SC_COUNTOF(first), attempt, SC_COLUMN_TASK_MEASURE, 0);
    columns[n++] = (struct sc_ui_column){"Error", SC_COLUMN_LONG_TEXT, TASK(run.error), .is_optional = true};
    struct sc_ui_table table = {"task", "Tasks", tasks->n < n_all ? partial : NULL, "No tasks.", columns, n};
    sc_ui_table(v, &table, tasks);
}
