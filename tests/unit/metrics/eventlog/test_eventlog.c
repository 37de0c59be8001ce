#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "metrics/events/algorithms.h"
#include "metrics/events/statement.h"
#include "metrics/eventlog/feed.h"
#include "metrics/eventlog/format.h"
#include "metrics/eventlog/replay.h"
#include "metrics/eventlog/writer.h"
#include "roles/common/storage/storage.h"
#include "tests/support/memory_file.h"
#include "tests/support/wait.h"

#define START_MS INT64_C(1769860800000)
#define OK(call) assert_null(call)

struct fixture {
    char directory[32];
    struct sc_arena arena;
    struct sc_log_writer_options options;
    struct sc_warner warner;
    struct sc_log_writer *writer;
    struct sc_buf written, replayed; /* the events as text */
    char warning[SC_WARNING_MAX_BYTES];
    atomic_int n_warnings;
    struct sc_logged_app log;
    struct sc_replay_report report;
};

/* ---- events as text ---- */

static const char *text(const char *s) {
    return s ? s : "";
}

static void describe_stage(struct sc_buf *b, const struct sc_stage_info *stage) {
    sc_put_fmt(b, " stage(%u %u %s", stage->stage, stage->n_tasks, text(stage->name));
    for (uint32_t i = 0; i < stage->n_parents; i++)
        sc_put_fmt(b, " <%u", stage->parents[i]);
    for (uint32_t i = 0; i < stage->n_operators; i++)
        sc_put_fmt(b, " %s", stage->operators[i]);
    sc_put_u8(b, ')');
}

static void describe_scheduling(struct sc_buf *b, const struct sc_event *e) {
    const struct sc_task_info *task = e->task_info;
    if (e->job_info)
        sc_put_fmt(b, " %s %s %s", text(e->job_info->group), text(e->job_info->pool),
                   e->job_info->n_tags ? e->job_info->tags[e->job_info->n_tags - 1] : "");
    for (uint32_t i = 0; e->job_info && i < e->job_info->n_stages; i++)
        describe_stage(b, &e->job_info->stages[i]);
    if (e->stage_info) {
        describe_stage(b, e->stage_info);
        sc_put_fmt(b, " slots=%u", e->stage_info->slots);
    }
    if (e->progress)
        sc_put_fmt(b, " progress(%g %" PRId64 " %" PRIu64 "/%" PRIu64 ")", e->progress->estimate.share,
                   e->progress->estimate.left_ms, e->progress->splits_done, e->progress->splits);
    for (uint32_t i = 0; e->progress && i < e->progress->n_stages; i++)
        sc_put_fmt(b, " %u.%u:%g", e->progress->stages[i].stage, e->progress->stages[i].attempt,
                   e->progress->stages[i].estimate.share);
    if (task)
        sc_put_fmt(b, " task(%" PRIu64 " %u %u %u %s %d %d)", task->id, task->stage_attempt, task->partition,
                   task->slots, text(task->host), task->is_speculative, task->is_killed);
    for (size_t i = 0; task && task->metrics && i < SC_TM_COUNT; i++)
        sc_put_fmt(b, " %" PRIu64, task->metrics->v[i]);
}

static void describe_details(struct sc_buf *b, const struct sc_event *e) {
    if (e->app)
        sc_put_fmt(b, " %s %s %s %" PRId64, e->app->id, e->app->user, e->app->version, e->app->unix_ms);
    for (size_t i = 0; e->environment && i < e->environment->n_settings; i++)
        sc_put_fmt(b, " %s=%s", e->environment->settings[i].key, e->environment->settings[i].value);
    for (size_t i = 0; e->environment && i < e->environment->n_runtime; i++)
        sc_put_fmt(b, " %s:%s", e->environment->runtime[i].key, e->environment->runtime[i].value);
    if (e->executor_info)
        sc_put_fmt(b, " %" PRIu64 " %s", e->executor_info->memory_bytes, text(e->executor_info->stderr_url));
    if (e->plan)
        sc_put_fmt(b, " %s", text(e->plan->text));
    for (const struct sc_plan_node *n = e->plan ? e->plan->nodes : NULL; n && n < e->plan->nodes + e->plan->n_nodes;
         n++)
        sc_put_fmt(b, " node(%s|%s|%u %u %d %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %x)", n->name,
                   text(n->detail), n->n_children, n->stage, n->has_metrics, n->rows, n->time_ns, n->peak_bytes,
                   n->spill_bytes, n->algorithms);
    if (e->dataset)
        sc_put_fmt(b, " %" PRIu64 " %s %u %" PRIu64, e->dataset->id, text(e->dataset->name), e->dataset->partitions,
                   e->dataset->n_blocks ? e->dataset->blocks[0].disk_bytes : 0);
    if (e->stream)
        sc_put_fmt(b, " %s %s %s %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %g", e->stream->id, e->stream->run_id,
                   text(e->stream->name), text(e->stream->json), e->stream->batch, e->stream->input_rows,
                   e->stream->state_rows, e->stream->processed_rows_per_second);
    if (e->session_info)
        sc_put_fmt(b, " %s %s", e->session_info->id, e->session_info->user);
    if (e->statement)
        sc_statement_put_json(b, e->statement);
}

static void describe(void *arg, const struct sc_event *e) {
    struct sc_buf *b = arg;
    sc_put_fmt(b, "%s +%" PRId64 " job=%u stage=%u task=%u.%u on=%u count=%" PRIu64 " %" PRIu64 "B %" PRIu64 " rows",
               sc_event_name(e->type), e->at % 100000, e->job, e->stage, e->task, e->attempt, e->executor, e->count,
               e->bytes, e->rows);
    sc_put_fmt(b, " %" PRId64 "ms '%s' %s sql=%" PRIu64 " %s", e->ms, text(e->text), sc_locality_name(e->locality),
               e->execution, text(e->session));
    for (const struct sc_error *error = e->error; error; error = error->cause) {
        char message[256];
        sc_error_message(error, message, sizeof message);
        sc_put_fmt(b, " [%s] %s", sc_error_name(error), message);
    }
    describe_scheduling(b, e);
    describe_details(b, e);
    sc_put_fmt(b, "\n");
}

static size_t count(const struct sc_buf *b, const char *part) {
    size_t n = 0;
    for (const char *p = b->n ? (const char *)b->p : ""; (p = strstr(p, part)); p++)
        n++;
    return n;
}

/* ---- the fixture ---- */

static void on_warning(void *arg, const char *warning) {
    struct fixture *f = arg;
    snprintf(f->warning, sizeof f->warning, "%s", warning);
    f->n_warnings++;
}

static int set_up(void **state) {
    struct fixture *f = *state = calloc(1, sizeof *f);
    assert_non_null(f);
    snprintf(f->directory, sizeof f->directory, "/tmp/sc-eventlog-XXXXXX");
    assert_non_null(mkdtemp(f->directory));
    f->warner = (struct sc_warner){on_warning, f};
    f->options = (struct sc_log_writer_options){
        {sc_storage_local(), sc_str_c(f->directory), SC_LOG_ZSTD, .is_rolling = true, .file_bytes_max = 1 << 27},
        SC_LOG_WRITER_DEFAULT_LIMITS,
        &f->warner};
    f->options.limits.hold_ms = f->options.limits.close_ms = WAIT_MS;
    return 0;
}

static int tear_down(void **state) {
    struct fixture *f = *state;
    OK(sc_storage_local()->remove(NULL, sc_str_c(f->directory)));
    sc_arena_free(&f->arena);
    sc_buf_free(&f->written);
    sc_buf_free(&f->replayed);
    free(f);
    return 0;
}

static void emit(struct fixture *f, struct sc_event event) {
    describe(&f->written, &event);
    sc_log_writer_event(f->writer, &event);
}

static void start(struct fixture *f) {
    OK(sc_log_writer_new(&f->options, &f->writer));
    f->written.n = 0;
    emit(f, (struct sc_event){SC_EV_APP_START, 0, .text = "a \"name\"\n\xe2\x98\x83",
                              .app = &(struct sc_app_info){"App:1.0", "ann", "0.2.0", START_MS}});
}

static void finish(struct fixture *f) {
    emit(f, (struct sc_event){SC_EV_APP_END, 9000});
    sc_log_writer_close(f->writer);
}

static void replay_log(struct fixture *f, const struct sc_storage *storage) {
    f->replayed.n = 0;
    OK(sc_log_replay(&(struct sc_replay){storage, &f->log, NULL, describe, &f->replayed}, &f->report));
}

/* Of the directory's only log, if it has one yet. */
static const struct sc_buf *replay(struct fixture *f) {
    struct sc_file_info *entries;
    size_t n;
    OK(sc_storage_local()->list(NULL, &f->arena, sc_str_c(f->directory), &entries, &n));
    assert_in_range(n, 0, 1);
    if (n)
        OK(sc_log_describe(sc_storage_local(), &f->arena, entries, &f->log));
    replay_log(f, sc_storage_local());
    return &f->replayed;
}

static void replay_bytes(struct fixture *f, enum sc_log_codec codec, const void *bytes, size_t n) {
    struct sc_memory_file memory;
    f->log = (struct sc_logged_app){&(struct sc_log_file){SC_STR("log"), codec}, 1};
    replay_log(f, sc_memory_file(&memory, bytes, n));
    f->log.files = NULL;
}

static void read_file(const char *path, struct sc_buf *ret) {
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    for (size_t n = 1; n; ret->n += n)
        n = fread(sc_buf_reserve(ret, 4096), 1, 4096, file);
    ret->p[ret->n] = 0;
    fclose(file);
}

static void assert_round_trip(struct fixture *f) {
    assert_string_equal((const char *)replay(f)->p, (const char *)f->written.p);
    assert_string_equal(f->report.problem, "");
    assert_int_equal(f->n_warnings, 0);
}

/* ---- an application ---- */

static const char *const operators[] = {"Scan", "Project", "Project", "Exchange"};

static void run_stage(struct fixture *f, uint32_t job, const struct sc_stage_info *stage, const struct sc_error *why) {
    const struct sc_event common = {.job = job, .stage = stage->stage, .execution = 1};
    struct sc_event e = common;
    e.type = SC_EV_STAGE_SUBMITTED;
    e.at = 100;
    e.count = stage->n_tasks;
    e.stage_info = stage;
    emit(f, e);
    for (uint32_t i = 0; i < stage->n_tasks; i++) {
        struct sc_task_metrics metrics;
        struct sc_task_info task = {i + 7, 0, i * 2, 3, "host", .is_speculative = i == 1};
        for (size_t k = 0; k < SC_TM_COUNT; k++)
            metrics.v[k] = i == 2 ? 0 : 1234567 * (k + 1) + i;
        e = (struct sc_event){
            SC_EV_TASK_START,  110, job, stage->stage, i, 1, 4, .locality = i % SC_LOCALITY_COUNT, .execution = 1,
            .task_info = &task};
        emit(f, e);
        task.metrics = why ? NULL : &metrics;
        task.is_killed = why && i;
        e.type = SC_EV_TASK_END;
        e.at += e.ms = 25;
        e.rows = e.bytes = i;
        e.error = why;
        emit(f, e);
    }
    e = common;
    e.type = SC_EV_STAGE_COMPLETED;
    e.at = 100 + (e.ms = 50);
    e.rows = e.bytes = 3;
    e.error = why;
    emit(f, e);
}

static void run_job(struct fixture *f, uint32_t job, uint32_t n_tasks, const struct sc_error *why) {
    const struct sc_stage_info stages[] = {{2 * job, n_tasks, "first", NULL, 0, operators, 4, 8},
                                           {2 * job + 1, 1, "second", (uint32_t[]){2 * job}, 1, operators, 1, 8}};
    struct sc_job_info info = {"group", "pool", (const char *[]){"a", "b"}, 2, stages, 2};
    emit(f, (struct sc_event){SC_EV_JOB_START, 90, job, .count = 2, .text = "job", .execution = 1, .job_info = &info});
    run_stage(f, job, &stages[0], why);
    if (!why)
        run_stage(f, job, &stages[1], NULL);
    emit(f, (struct sc_event){SC_EV_JOB_END, 200, job, .ms = 110, .error = why, .execution = 1});
}

/* Only milestones are stored. */
static void report_progress(struct fixture *f, const struct sc_plan_info *plan) {
    const struct sc_task_metrics metrics = {.v = {[SC_TM_INPUT_ROWS] = 5, [SC_TM_PYTHON_WAIT_TIME] = 77}};
    const struct sc_task_info task = {7, .metrics = &metrics};
    const struct sc_progress_info of_task = {{0.25, -1}, 1, 4};
    const struct sc_progress_info of_job = {
        {0.125, 700}, .stages = &(struct sc_stage_estimate){2, 1, {0.5, 9}}, .n_stages = 1};
    struct sc_event events[] = {
        {SC_EV_TASK_PROGRESS, 250, 1, 2, 3, .ms = 20, .task_info = &task, .progress = &of_task},
        {SC_EV_JOB_PROGRESS, 250, 1, .progress = &of_job},
        {SC_EV_SQL_PROGRESS, 250, .execution = 1, .plan = plan},
    };
    for (size_t i = 0; i < SC_COUNTOF(events); i++) {
        sc_log_writer_event(f->writer, &events[i]);
        events[i].is_milestone = true;
        emit(f, events[i]);
    }
}

static void run_query(struct fixture *f, const struct sc_error *why) {
    struct sc_plan_node nodes[] = {{"Join", "a = b", 2, 1},
                                   {"ShuffleQueryStage", "", 1, 0},
                                   {"Scan", "t", 0, 0},
                                   {"ReusedExchange", "u", 0, UINT32_MAX}};
    struct sc_plan_info plan = {"Join\n+- Scan", nodes, 4};
    emit(f, (struct sc_event){SC_EV_SQL_START, 80, .text = "SELECT", .execution = 1, .session = "s", .plan = &plan});
    run_job(f, 0, 3, NULL);
    run_job(f, 1, 2, why);
    nodes[0] = (struct sc_plan_node){"Join", "b = a", 2, 1, true, 5, 123456789, 1 << 20, 99};
    nodes[0].algorithms = SC_ALGORITHM_BIT(HASH_TABLE) | SC_ALGORITHM_BIT(PARTITIONING);
    nodes[2].has_metrics = true;
    report_progress(f, &plan);
    const struct sc_statement_object source = {{"view", "v"}, .is_temporary = true};
    const struct sc_statement_object target = {{"table", "t", "delta", "/t", "x", "merge", "d", "unknown"},
                                               {9, 2, 800, 0, -1, 3}};
    const struct sc_statement_info statement = {"MERGE", "ada", "MERGE INTO \"t\"", &source, &target, 1, 1, true};
    emit(f, (struct sc_event){SC_EV_STATEMENT, 300, .execution = 1, .statement = &statement});
    emit(f, (struct sc_event){SC_EV_SQL_END, 300, .ms = 220, .error = why, .execution = 1, .plan = &plan});
}

static void run_stream(struct fixture *f, const struct sc_error *why) {
    struct sc_streaming_info stream = {"id", "run", "words"}, progress = stream;
    progress.json = "{\"id\":\"id\",\"runId\":\"run\",\"name\":\"words\",\"batchId\":2,\"batchDuration\":40,"
                    "\"eventTime\":{},\"stateOperators\":[{\"numRowsTotal\":6,\"customMetrics\":{}}],\"sources\":[{"
                    "\"startOffset\":null,\"endOffset\":{\"t\":{\"0\":5}},\"numInputRows\":5,"
                    "\"processedRowsPerSecond\":0.1,\"metrics\":{}}],\"observedMetrics\":{\"m\":{\"n\":1}}}";
    progress.batch = 2;
    progress.input_rows = 5;
    progress.state_rows = 6;
    progress.processed_rows_per_second = 0.1;
    emit(f, (struct sc_event){SC_EV_STREAM_STARTED, 400, .stream = &stream});
    emit(f, (struct sc_event){SC_EV_STREAM_PROGRESS, 450, .ms = 40, .stream = &progress});
    emit(f, (struct sc_event){SC_EV_STREAM_TERMINATED, 460, .error = why, .stream = &stream});
}

static void run_application(struct fixture *f) {
    struct sc_error *why =
        sc_error_because(SC_ERR(JOB_ABORTED, {"reason", "a \\ reason"}), SC_ERR(PATH_NOT_FOUND, {"path", "/x"}));
    struct sc_environment_info environment = {&(struct sc_property){"k\"", "v"}, &(struct sc_property){"os", "Linux"},
                                              1, 1};
    struct sc_dataset_info dataset = {9, "cached", "DISK_ONLY", 4, &(struct sc_dataset_block){4, 2, 0, 77}, 1};
    struct sc_session_info session = {"s", "bob"};
    start(f);
    emit(f, (struct sc_event){SC_EV_ENVIRONMENT, 0, .environment = &environment});
    emit(f, (struct sc_event){SC_EV_EXECUTOR_ADDED, 5, .executor = 4, .count = 8, .text = "host",
                              .executor_info = &(struct sc_executor_info){1 << 30, NULL, "http://host/stderr"}});
    emit(f, (struct sc_event){SC_EV_SESSION_STARTED, 6, .session_info = &session});
    run_query(f, why);
    run_stream(f, why);
    emit(f, (struct sc_event){SC_EV_DATASET_UPDATED, 500, .dataset = &dataset});
    emit(f, (struct sc_event){SC_EV_DATASET_REMOVED, 500, .dataset = &(struct sc_dataset_info){9}});
    const struct sc_flow_info flow = {"run", 2, "f", "t", "sink", SC_FLOW_FAILED, (uint32_t[]){0, 1}, 2};
    emit(f, (struct sc_event){SC_EV_FLOW, 590, .rows = 7, .ms = 30, .error = why, .flow = &flow});
    emit(f, (struct sc_event){SC_EV_BLOCKS_LOST, 600, 1, 2, .count = 3, .text = "host"});
    emit(f, (struct sc_event){SC_EV_EXECUTOR_REMOVED, 700, .executor = 4, .text = "killed"});
    emit(f, (struct sc_event){SC_EV_SESSION_CLOSED, 800, .session_info = &session});
    finish(f);
    sc_error_free(why);
}

/* ---- writing ---- */

static void every_event_comes_back_with_each_codec_and_layout(void **state) {
    struct fixture *f = *state;
    f->options.target.file_bytes_max = 4096;
    for (int i = 0; i < 2 * SC_LOG_LZF; i++) {
        f->options.target.codec = i / 2;
        f->options.target.is_rolling = i % 2;
        run_application(f);
        assert_round_trip(f);
        assert_false(f->log.is_in_progress);
        assert_true(i % 2 ? f->log.n_files > 4 : f->log.n_files == 1);
        OK(sc_storage_local()->remove(NULL, sc_str_c(f->directory)));
        assert_int_equal(mkdir(f->directory, 0700), 0);
    }
    for (enum sc_event_type type = 0; type < SC_EV_COUNT; type++)
        assert_int_not_equal(count(&f->written, sc_event_name(type)), 0);
}

static void files_have_sparks_names_and_are_private(void **state) {
    struct fixture *f = *state;
    struct stat status;
    run_application(f);
    assert_int_equal(stat(SC_F("%s/eventlog_v2_app-1_0/appstatus_app-1_0", f->directory), &status), 0);
    assert_int_equal(stat(SC_F("%s/eventlog_v2_app-1_0/events_1_app-1_0.zstd", f->directory), &status), 0);
    assert_int_equal(status.st_mode & 0777, 0660);
}

static void a_relative_directory_survives_a_change_of_directory(void **state) {
    struct fixture *f = *state;
    char previous[4096];
    assert_non_null(getcwd(previous, sizeof previous));
    assert_int_equal(chdir("/tmp"), 0);
    f->options.target.directory = sc_str_c(f->directory + strlen("/tmp/"));
    start(f);
    assert_int_equal(chdir(previous), 0);
    finish(f);
    assert_int_equal(f->n_warnings, 0);
    assert_int_equal(access(SC_F("%s/eventlog_v2_app-1_0/appstatus_app-1_0", f->directory), F_OK), 0);
}

static void an_existing_log_is_replaced_only_on_request(void **state) {
    struct fixture *f = *state;
    run_application(f);
    start(f);
    finish(f);
    assert_non_null(strstr(f->warning, "spark.eventLog.overwrite"));
    assert_int_equal(count(replay(f), "JobEnd"), 2);
    f->n_warnings = 0;
    f->options.target.may_overwrite = true;
    start(f);
    finish(f);
    assert_round_trip(f);
}

static void a_running_log_has_every_finished_job(void **state) {
    struct fixture *f = *state;
    start(f);
    for (uint32_t job = 0; job < 3; job++) {
        run_job(f, job, 2, NULL);
        WAIT_UNTIL(count(replay(f), "JobEnd") == job + 1);
        assert_round_trip(f);
        assert_true(f->log.is_in_progress);
    }
    finish(f);
}

static void run_adaptive_job(struct fixture *f, bool is_long) {
    const struct sc_stage_info first = {0, 2, "first", NULL, 0, operators, 4};
    const struct sc_stage_info later = {1, 5, "later", (uint32_t[]){0}, 1, operators, 1};
    struct sc_job_info info = {.stages = &first, .n_stages = 1};
    f->options.target.codec = SC_LOG_PLAIN;
    f->options.limits.hold_ms = is_long ? 1 : WAIT_MS;
    start(f);
    emit(f, (struct sc_event){SC_EV_JOB_START, 90, 3, .count = 1, .execution = 1, .job_info = &info});
    run_stage(f, 3, &first, NULL);
    WAIT_UNTIL(!is_long || count(replay(f), "StageCompleted"));
    run_stage(f, 3, &later, NULL);
    emit(f, (struct sc_event){SC_EV_JOB_END, 200, 3, .ms = 110});
    finish(f);
    assert_int_equal(count(replay(f), "SparkListenerJob"), 2);
    assert_int_equal(count(&f->replayed, "TaskEnd +135 job=3 stage=1"), 5);
    sc_buf_free(&f->written);
    read_file(f->log.files[0].path.p, &f->written);
}

static void a_job_lists_the_stages_that_were_planned_while_it_ran(void **state) {
    struct fixture *f = *state;
    run_adaptive_job(f, false);
    assert_int_equal(count(&f->written, "\"Stage IDs\":[0,1]"), 1);
}

static void later_stages_of_a_long_job_get_jobs_of_their_own(void **state) {
    struct fixture *f = *state;
    run_adaptive_job(f, true);
    assert_int_equal(count(&f->written, "\"Stage IDs\":[0]"), 1);
    assert_int_equal(count(&f->written, "\"Stage IDs\":[1]"), 1);
    assert_int_equal(count(&f->written, "\"Job ID\":1000000001"), 2);
}

static void a_very_deep_plan_keeps_its_nodes(void **state) {
    struct fixture *f = *state;
    static struct sc_plan_node nodes[3000];
    for (size_t i = 0; i < SC_COUNTOF(nodes); i++)
        nodes[i] = (struct sc_plan_node){"Project", .n_children = i + 1 < SC_COUNTOF(nodes)};
    start(f);
    emit(f, (struct sc_event){SC_EV_SQL_START, .execution = 1,
                              .plan = &(struct sc_plan_info){"", nodes, SC_COUNTOF(nodes)}});
    finish(f);
    assert_int_equal(count(replay(f), "node(Project"), SC_COUNTOF(nodes));
}

/* Nothing is written before the application has started, so the queue fills. */
static void a_full_queue_drops_tasks_and_the_log_reports_it(void **state) {
    struct fixture *f = *state;
    f->options.limits.queue_bytes = 100000;
    OK(sc_log_writer_new(&f->options, &f->writer));
    run_job(f, 0, 500, NULL);
    emit(f, (struct sc_event){SC_EV_APP_START, .app = &(struct sc_app_info){"app", "", "", START_MS}});
    finish(f);
    assert_non_null(strstr(f->warning, "Task events are missing"));
    assert_in_range(count(replay(f), "TaskEnd"), 10, 100);
    assert_int_equal(count(&f->replayed, "JobEnd"), 1);
    assert_non_null(strstr(f->report.problem, "dropped"));
}

static void a_queue_that_overflows_ends_the_log(void **state) {
    struct fixture *f = *state;
    f->options.limits.queue_bytes = 10000;
    OK(sc_log_writer_new(&f->options, &f->writer));
    for (uint32_t job = 0; job < 100; job++)
        run_job(f, job, 1, NULL);
    finish(f);
    assert_non_null(strstr(f->warning, "no more events are logged"));
}

static void a_failed_write_warns_once_and_keeps_the_beginning(void **state) {
    struct fixture *f = *state;
    struct rlimit before;
    f->options.target.codec = SC_LOG_PLAIN;
    start(f);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){50000, before.rlim_max}), 0);
    run_job(f, 0, 500, NULL);
    finish(f);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(f->n_warnings, 1);
    assert_non_null(strstr(f->warning, "File too large"));
    assert_in_range(count(replay(f), "TaskEnd"), 1, 100);
    assert_true(f->log.is_in_progress);
}

static void a_missing_directory_or_codec_is_an_error(void **state) {
    struct fixture *f = *state;
    char message[256];
    f->options.target.directory = sc_str_c(SC_F("file://%s/absent/", f->directory));
    struct sc_error *e = sc_log_writer_new(&f->options, &f->writer);
    assert_non_null(e);
    sc_error_message(e, message, sizeof message);
    assert_non_null(strstr(message, "create it, or set spark.eventLog.dir"));
    sc_error_free(e);
    e = sc_log_codec_for_writing("lzf", &f->options.target.codec);
    assert_true(e && e->cls == SC_E_CODEC_NOT_AVAILABLE);
    sc_error_free(e);
}

/* ---- reading ---- */

static void a_log_that_is_cut_or_altered_anywhere_gives_a_prefix_and_a_problem(void **state) {
    struct fixture *f = *state;
    struct sc_buf lines = {0}, file = {0};
    f->options.target.codec = SC_LOG_PLAIN;
    run_application(f);
    replay(f);
    read_file(f->log.files[0].path.p, &lines);
    for (enum sc_log_codec codec = SC_LOG_PLAIN; codec < SC_LOG_LZF; codec++) {
        file.n = 0;
        sc_log_put_header(codec, &file);
        for (size_t at = 0; at < lines.n; at += 3000)
            sc_log_put_piece(codec, sc_str_sub((struct sc_str){(const char *)lines.p, lines.n}, at, at + 3000), &file);
        for (size_t n = 1; n < file.n - 1; n += file.n / 40) {
            replay_bytes(f, codec, file.p, n);
            assert_non_null(strstr(f->report.problem, "truncated"));
            assert_true(!f->replayed.n || !memcmp(f->replayed.p, f->written.p, f->replayed.n));
            assert_true(n < file.n / 2 || count(&f->replayed, "TaskEnd"));
            file.p[n] ^= 0x10;
            replay_bytes(f, codec, file.p, file.n);
            file.p[n] ^= 0x10;
            bool has_checksums = codec == SC_LOG_ZSTD || codec == SC_LOG_LZ4;
            assert_true(!has_checksums || f->report.problem[0] || f->replayed.n == f->written.n);
        }
    }
    sc_buf_free(&lines);
    sc_buf_free(&file);
}

#define FIRST \
    "{\"Event\":\"SparkListenerApplicationStart\",\"App ID\":\"a\",\"User\":\"\",\"Timestamp\":1,\"App Name\":"
#define LAST "{\"Timestamp\":2,\"Event\":\"SparkListenerApplicationEnd\"}"

static void unknown_events_and_half_surrogates_are_no_problem(void **state) {
    struct fixture *f = *state;
    const char log[] =
        FIRST "\"\\\\ud83d \\uD83D\\uDE00 \\uD83D...\"}\r\n\n{\"Event\":\"com.example.Own\",\"x\":[1]}\n" LAST;
    replay_bytes(f, SC_LOG_PLAIN, log, strlen(log));
    assert_string_equal(f->report.problem, "");
    assert_int_equal(count(&f->replayed, "'\\ud83d \xf0\x9f\x98\x80 ?...'"), 1);
    assert_int_equal(count(&f->replayed, "\n"), 2);
}

static void lines_that_are_too_deep_wide_or_long_are_skipped(void **state) {
    struct fixture *f = *state;
    static const struct {
        char filler;
        size_t n;
        const char *problem;
    } cases[] = {
        {'[', 100000, "not valid events"}, {',', 3 << 20, "too large"}, {' ', SC_LOG_LINE_BYTES_MAX, "too large"}};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_buf log = {0};
        sc_put_fmt(&log, FIRST "\"a\"}\n" FIRST);
        memset(sc_buf_reserve(&log, cases[i].n), cases[i].filler, cases[i].n);
        log.n += cases[i].n;
        sc_put_fmt(&log, "\"b\"}\n" LAST);
        replay_bytes(f, SC_LOG_PLAIN, log.p, log.n);
        assert_non_null(strstr(f->report.problem, cases[i].problem));
        assert_int_equal(count(&f->replayed, "\n"), 2);
        sc_buf_free(&log);
    }
}

static void a_missing_or_compacted_file_is_reported(void **state) {
    struct fixture *f = *state;
    f->options.target.file_bytes_max = 2048;
    run_application(f);
    replay(f);
    const struct sc_logged_app whole = f->log;
    assert_true(whole.n_files > 10); /* so that they sort as numbers */
    assert_int_equal(unlink(whole.files[2].path.p), 0);
    assert_int_equal(count(replay(f), "ApplicationEnd"), 1);
    assert_string_equal(f->report.problem, "The file events_3 is missing.");
    assert_int_equal(link(whole.files[0].path.p, SC_F("%s.compact", whole.files[4].path.p)), 0);
    assert_int_equal(count(replay(f), "ApplicationStart"), 1);
    assert_int_equal(f->log.n_files, whole.n_files - 4);
    assert_non_null(strstr(f->report.problem, "compacted"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static void a_feed_that_nobody_reads_drops_its_oldest_lines_and_counts_them(void **state) {
    (void)state;
    enum { EVENTS = 1000, BYTES_MAX = 4096 };
    struct sc_log_feed feed = {.bytes_max = BYTES_MAX};
    struct sc_buf lines;
    for (int i = 0; i < EVENTS; i++)
        sc_log_feed_event(&feed, &(struct sc_event){SC_EV_EXECUTOR_REMOVED, i, .executor = 4, .text = SC_F("n%d", i)});
    sc_log_feed_take(&feed, EVENTS, &lines);
    int n_kept = -1; /* the last line is the count */
    for (size_t i = 0; i < lines.n; i++)
        n_kept += lines.p[i] == '\n';
    sc_put_u8(&lines, 0);
    assert_in_range(lines.n, BYTES_MAX / 3, BYTES_MAX + 256);
    assert_non_null(strstr((const char *)lines.p, SC_F("\"n%d\"", EVENTS - 1)));
    assert_non_null(strstr((const char *)lines.p, SC_F("\"count\":%d}", EVENTS - n_kept)));
    sc_buf_free(&lines);
    sc_log_feed_take(&feed, EVENTS, &lines);
    assert_int_equal(lines.n, 0);
    sc_log_feed_free(&feed);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(every_event_comes_back_with_each_codec_and_layout),
        TEST(files_have_sparks_names_and_are_private),
        TEST(a_relative_directory_survives_a_change_of_directory),
        TEST(an_existing_log_is_replaced_only_on_request),
        TEST(a_running_log_has_every_finished_job),
        TEST(a_job_lists_the_stages_that_were_planned_while_it_ran),
        TEST(later_stages_of_a_long_job_get_jobs_of_their_own),
        TEST(a_very_deep_plan_keeps_its_nodes),
        TEST(a_full_queue_drops_tasks_and_the_log_reports_it),
        TEST(a_queue_that_overflows_ends_the_log),
        TEST(a_failed_write_warns_once_and_keeps_the_beginning),
        TEST(a_missing_directory_or_codec_is_an_error),
        TEST(a_log_that_is_cut_or_altered_anywhere_gives_a_prefix_and_a_problem),
        TEST(unknown_events_and_half_surrogates_are_no_problem),
        TEST(lines_that_are_too_deep_wide_or_long_are_skipped),
        TEST(a_missing_or_compacted_file_is_reported),
        cmocka_unit_test(a_feed_that_nobody_reads_drops_its_oldest_lines_and_counts_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
