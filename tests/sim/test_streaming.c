/* Streaming queries from files to files, in the real engine on a simulated disk, with a fault at every step.
 *
 * The input grows in rounds. Each round is run again and again from the same disk, with the fault one step later each
 * time. After the fault the output must be that of some prefix of the input, and after a restart that of all of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "cmd/api/engine.h"
#include "disk.h"
#include "net/loop/loop.h"
#include "roles/common/storage/path.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/sharing.h"
#include "roles/driver/streaming/query.h"
#include "world.h"

#define FILE_ROWS 4
#define START_S 1000 /* row n has the event time START_S + n * STEP_S */
#define STEP_S 3
#define DELAY_S 7 /* so that the last round closes a window */
#define WINDOW_S 20
#define LATE_FROM_FILE 3
#define RESTART_STEPS 40 /* about as many as a restart has */
#define READ_STRIDE 5    /* reads are many, so a seed takes only some */
#define WAIT_MS 120000
#define TEXT_BYTES 4096

struct scenario {
    const char *sql;
    bool is_stateful;
    unsigned n_files, round_files;
    void (*expect)(unsigned n_files, struct sc_buf *ret); /* the sorted lines of the output, each with a semicolon */
    const char *reached[4], *purged[4]; /* files at the end, which show what the rounds have covered */
};

enum fault { KILL, POWER_CUT, PARTIAL_POWER_CUT, BAD_CHANGE, BAD_READ };

struct fixture {
    struct sc_conf conf;
    struct sc_engine *engine;
    struct sc_session_env env;
    struct sc_session *session;
    struct sc_cancel cancel;
    struct sim_disk *disk;
    const struct scenario *scenario;
    struct sc_dataframe *source, *events, *result;
    struct sc_rand luck;
    char problem[TEXT_BYTES];
};

static void describe(const struct sc_error *e, char ret[TEXT_BYTES]) {
    while (e->cause)
        e = e->cause;
    sc_error_message(e, ret, TEXT_BYTES);
}

static void ok(struct sc_error *e) {
    char text[TEXT_BYTES];
    if (!e)
        return;
    describe(e, text);
    fail_msg("%s", text);
}

/* ---- input and output ---- */

/* With a row of the file before once more, and a late one. */
static void add_file(struct fixture *f, unsigned file) {
    struct sc_buf text = {0};
    for (unsigned n = file * FILE_ROWS - (file && f->scenario->is_stateful); n < (file + 1) * FILE_ROWS; n++)
        sc_put_fmt(&text, "%u,%u\n", n, START_S + n * STEP_S);
    if (file >= LATE_FROM_FILE && f->scenario->is_stateful)
        sc_put_fmt(&text, "%u,%u\n", 1000 + file, START_S);
    sim_disk_put(f->disk, SC_F("/in/%u.csv", file), (struct sc_str){(const char *)text.p, text.n});
    sc_buf_free(&text);
}

static void expect_rows(unsigned n_files, struct sc_buf *ret) {
    for (unsigned n = 0; n < n_files * FILE_ROWS; n++)
        sc_put_fmt(ret, "%u;", START_S + n * STEP_S);
}

static void expect_windows(unsigned n_files, struct sc_buf *ret) {
    const unsigned n_rows = n_files * FILE_ROWS;
    for (unsigned start = 0; start + WINDOW_S + DELAY_S + STEP_S <= n_rows * STEP_S; start += WINDOW_S) {
        unsigned count[2] = {0};
        unsigned sum[2] = {0};
        for (unsigned n = (start + STEP_S - 1) / STEP_S; n * STEP_S < start + WINDOW_S; n++) {
            count[n % 2]++;
            sum[n % 2] += n;
        }
        for (unsigned key = 0; key < 2; key++)
            sc_put_fmt(ret, "%u,%u,%u,%u;", START_S + start, key, count[key], sum[key]);
    }
}

static struct sc_error *read_output(struct fixture *f, char ret[TEXT_BYTES]) {
    const struct sc_str sql = SC_STR("SELECT concat_ws('', sort_array(collect_list(value || ';'))) FROM text.`/a/out`");
    const struct sc_batch *batch;
    struct sc_result *r = NULL;
    size_t end;
    *ret = 0;
    struct sc_error *e = sc_session_run(f->session, sql, 0, &f->cancel, &r, &end);
    if (e && e->cls == SC_E_UNABLE_TO_INFER_SCHEMA) { /* there are no files yet */
        sc_error_free(e);
        return NULL;
    }
    if (e)
        return sc_ignore_not_found(e);
    ok(sc_result_next(r, &batch));
    const struct sc_strv *values = sc_vec_values(&batch->cols[0]);
    const struct sc_str text = sc_strv_str(&values[sc_vec_index(&batch->cols[0], 0)]);
    (void)snprintf(ret, TEXT_BYTES, SC_STR_FMT, SC_STR_ARG(text));
    sc_result_free(r);
    return NULL;
}

/* Is the output that of the first files, for some number of them in the range? */
static bool has_output(struct fixture *f, unsigned fewest, unsigned most) {
    struct sc_error *e = read_output(f, f->problem);
    bool is_right = false;
    for (unsigned n = fewest; !e && !is_right && n <= most; n++) {
        struct sc_buf expected = {0};
        f->scenario->expect(n, &expected);
        is_right = sc_str_eqc((struct sc_str){(const char *)expected.p, expected.n}, f->problem);
        sc_buf_free(&expected);
    }
    if (e)
        describe(e, f->problem);
    sc_error_free(e);
    return is_right;
}

/* ---- the query ---- */

static void define_source(struct fixture *f) {
    static const struct sc_option options[] = {{{"maxFilesPerTrigger", 18}, {"1", 1}},
                                               {{"cleanSource", 11}, {"delete", 6}}};
    ok(sc_dataframe_new(&f->source));
    struct sc_field *fields = SC_NEW_N(&f->source->shared.mem, struct sc_field, 2);
    struct sc_type *schema = SC_NEW(&f->source->shared.mem, struct sc_type);
    fields[0] = (struct sc_field){SC_STR("n"), sc_type_of(SC_T_INT), true};
    fields[1] = (struct sc_field){SC_STR("seconds"), sc_type_of(SC_T_INT), true};
    *schema = (struct sc_type){.id = SC_T_STRUCT, .n_fields = 2, .fields = fields};
    const struct sc_stream_read read = {SC_STR("csv"), .path = SC_STR("/in"), .schema = schema, .options = options,
                                        .n_options = f->scenario->is_stateful ? 1 : 2};
    ok(sc_session_read_stream(f->session, f->source, &read, &f->cancel));
    ok(sc_session_create_view(f->session, f->source, SC_STR("source"), SC_VIEW_OF_SESSION, true, &f->cancel));
}

static struct sc_ast_rel *parse(struct fixture *f, struct sc_arena *a, const char *sql) {
    struct sc_ast_rel *rel = SC_NEW(a, struct sc_ast_rel);
    struct sc_ast_statement *statement;
    size_t end;
    ok(sc_session_parse(f->session, a, sc_str_c(sql), 0, &statement, &end));
    *rel = (struct sc_ast_rel){.kind = SC_R_QUERY, .depth = statement->query->depth + 1, .query = statement->query};
    return rel;
}

static void define_query(struct fixture *f) {
    static const char timed[] = "SELECT n, timestamp_seconds(seconds) AS t FROM source";
    static const struct sc_str name = {"t", 1};
    static const struct sc_ast_expr column = {.kind = SC_A_COLUMN, .name = {.n = 1, .parts = &name}};
    static const struct sc_ast_expr *const columns[] = {&column};
    define_source(f);
    ok(sc_dataframe_new(&f->events));
    struct sc_ast_rel *input = parse(f, &f->events->shared.mem, timed);
    struct sc_ast_rel *watermark = SC_NEW(&f->events->shared.mem, struct sc_ast_rel);
    *watermark = (struct sc_ast_rel){.kind = SC_R_STREAMING,
                                     .depth = input->depth + 1,
                                     .streaming = {input, columns, 1, true, .delay_ms = DELAY_S * INT64_C(1000)}};
    f->events->tree = watermark;
    ok(sc_session_analyze(f->session, f->events, sc_str_c(timed), NULL, &f->cancel));
    ok(sc_session_create_view(f->session, f->events, SC_STR("events"), SC_VIEW_OF_SESSION, true, &f->cancel));
    ok(sc_dataframe_new(&f->result));
    f->result->tree = parse(f, &f->result->shared.mem, f->scenario->sql);
    ok(sc_session_analyze(f->session, f->result, sc_str_c(f->scenario->sql), NULL, &f->cancel));
}

/* Until the input is used up. False if it has failed. */
static bool run_query(struct fixture *f) {
    const struct sc_option checkpoint = {SC_STR("checkpointLocation"), SC_STR("/b/checkpoint")};
    const struct sc_str partition = SC_STR("part");
    const struct sc_stream_spec spec = {.df = f->result,
                                        .format = SC_STR("csv"),
                                        .path = SC_STR("/a/out"),
                                        .options = &checkpoint,
                                        .n_options = 1,
                                        .partition_by = &partition,
                                        .n_partition_by = !f->scenario->is_stateful,
                                        .trigger = SC_TRIGGER_AVAILABLE_NOW};
    struct sc_stream_query *q = NULL;
    struct sc_session *own;
    struct sc_buf event = {0};
    bool has_ended = false;
    ok(sc_session_new(&f->env, &own));
    ok(sc_session_copy_state(f->session, own));
    struct sc_error *e = sc_stream_create(f->session, own, &spec, &f->cancel, &q);
    if (!e) {
        ok(sc_stream_start(q, &event));
        ok(sc_stream_wait(q, WAIT_MS, NULL, &has_ended));
        assert_true(has_ended);
    }
    const struct sc_error *failure = e ? e : sc_stream_failure(q);
    const bool has_failed = failure != NULL;
    if (has_failed)
        describe(failure, f->problem);
    sc_error_free(e);
    sc_shared_unref(q);
    sc_buf_free(&event);
    return !has_failed;
}

/* ---- faults ---- */

/* Returns the call that was hit, or NULL. */
static const char *run_with_fault(struct fixture *f, enum fault fault, unsigned step) {
    sim_disk_arm(f->disk,
                 fault == BAD_READ     ? SIM_DISK_BAD_READ
                 : fault == BAD_CHANGE ? SIM_DISK_BAD_CHANGE
                                       : SIM_DISK_DEATH,
                 step);
    run_query(f);
    if (fault == POWER_CUT || fault == PARTIAL_POWER_CUT)
        sim_disk_cut_power(f->disk, fault == POWER_CUT ? NULL : &f->luck);
    return sim_disk_repair(f->disk);
}

/* The power is cut at the end too: a restart must not build on what the killed process had yet to sync. */
static const char *recover(struct fixture *f, unsigned files_before, unsigned n_files) {
    if (sc_rand_below(&f->luck, 3) == 0)
        run_with_fault(f, (enum fault)sc_rand_below(&f->luck, BAD_READ), 1 + sc_rand_below(&f->luck, RESTART_STEPS));
    if (!has_output(f, files_before, n_files))
        return "the output is wrong before the restart";
    if (!run_query(f))
        return "the restart fails";
    sim_disk_cut_power(f->disk, sc_rand_below(&f->luck, 2) ? &f->luck : NULL);
    if (!has_output(f, n_files, n_files))
        return "the output is wrong after the restart";
    add_file(f, n_files);
    if (!run_query(f))
        return "the next run fails";
    return has_output(f, n_files + 1, n_files + 1) ? NULL : "the output is wrong after the next run";
}

static char report[2 * TEXT_BYTES];

/* Four successive seeds give each change every kind of fault. */
static bool try_steps(struct fixture *f, uint64_t seed, bool of_reads, unsigned files_before, unsigned n_files) {
    for (unsigned step = of_reads ? 1 + seed % READ_STRIDE : 1;; step += of_reads ? READ_STRIDE : 1) {
        const enum fault fault = of_reads ? BAD_READ : (enum fault)((seed + step) % BAD_READ);
        sim_disk_restore(f->disk);
        const char *hit = run_with_fault(f, fault, step);
        if (!hit)
            return true;
        int n =
            snprintf(report, sizeof report, "with %u files and fault %d at step %u (%s)", n_files, fault, step, hit);
        if (getenv("SC_SIM_TRACE"))
            (void)fprintf(stderr, "%s\n", report);
        const char *problem = recover(f, files_before, n_files);
        if (problem) {
            (void)snprintf(report + n, sizeof report - (size_t)n, ": %s: %s", problem, f->problem);
            return false;
        }
    }
}

static void assert_files(struct fixture *f, const char *const *paths, bool is_expected) {
    for (bool exists; *paths; paths++) {
        ok(sc_path_exists(sim_disk_storage(f->disk), sc_str_c(*paths), &exists));
        if (exists != is_expected)
            fail_msg("%s %s", *paths, exists ? "still exists" : "is missing");
    }
}

static bool run_rounds(struct fixture *f, uint64_t seed) {
    const struct scenario *s = f->scenario;
    for (unsigned done = 0; done < s->n_files; done += s->round_files) {
        const unsigned n_files = done + s->round_files;
        for (unsigned file = done; file < n_files; file++)
            add_file(f, file);
        if (!done)
            define_query(f);
        sim_disk_save(f->disk);
        if (seed == 1 && done && n_files < s->n_files) /* to be quick: the last round has every kind of step */
            assert_true(run_query(f));
        else if (!try_steps(f, seed, false, done, n_files) || !try_steps(f, seed, true, done, n_files))
            return false;
        assert_true(has_output(f, n_files, n_files)); /* the last run had no fault */
    }
    assert_files(f, s->reached, true);
    assert_files(f, s->purged, false);
    return true;
}

/* ---- the engine ---- */

static void start(struct fixture *f) {
    static const char *const settings[][2] = {
        {"spark.master", "local[1,2]"}, /* one slot keeps the calls in order, and a task may fail once */
        {"spark.ui.enabled", "false"},
        {"spark.sql.shuffle.partitions", "2"},
        {"spark.sql.streaming.minBatchesToRetain", "2"},
        {"spark.sql.streaming.fileSource.log.compactInterval", "2"},
        {"spark.sql.streaming.fileSource.log.cleanupDelay", "0"},
        {"spark.sql.streaming.fileSink.log.compactInterval", "3"},
        {"spark.sql.streaming.fileSink.log.cleanupDelay", "0"},
    };
    for (size_t i = 0; i < SC_COUNTOF(settings); i++)
        ok(sc_conf_set(&f->conf, sc_str_c(settings[i][0]), sc_str_c(settings[i][1]), "test"));
    f->disk = sim_disk_new();
    ok(sc_engine_start(&f->conf, &(struct sc_engine_options){"test", .local_files = sim_disk_storage(f->disk)},
                       &f->engine));
    f->env = (struct sc_session_env){.runner = sc_engine_runner(f->engine),
                                     .storage = sc_engine_storage(f->engine),
                                     .clock = sc_system_clock(),
                                     .conf = &f->conf,
                                     .user = SC_STR("test")};
    ok(sc_catalog_new(&f->env.catalog));
    ok(sc_session_new(&f->env, &f->session));
}

static const char *run_scenario(const struct scenario *scenario, uint64_t seed) {
    struct fixture f = {.scenario = scenario};
    sc_rand_seed(&f.luck, seed);
    start(&f);
    const bool has_passed = run_rounds(&f, seed);
    sc_shared_unref(f.result);
    sc_shared_unref(f.events);
    sc_shared_unref(f.source);
    sc_session_free(f.session);
    sc_catalog_free(f.env.catalog);
    sc_engine_stop(f.engine, false);
    sim_disk_free(f.disk);
    sc_conf_free(&f.conf);
    return has_passed ? NULL : report;
}

static const char *copy_rows(uint64_t seed) {
    static const struct scenario scenario = {
        "SELECT seconds, n div 6 AS part FROM source",
        .n_files = 6,
        .round_files = 2,
        .expect = expect_rows,
        .reached = {"/b/checkpoint/sources/0/5.compact", "/a/out/_spark_metadata/5.compact"},
        .purged = {"/b/checkpoint/sources/0/0", "/a/out/_spark_metadata/0", "/in/5.csv"},
    };
    return run_scenario(&scenario, seed);
}

static const char *sum_windows(uint64_t seed) {
    static const struct scenario scenario = {
        "SELECT unix_seconds(window.start) AS start, n % 2 AS key, count(*) AS n_rows, sum(n) AS total "
        "FROM (SELECT DISTINCT n, t FROM events) GROUP BY window(t, '20 seconds'), n % 2",
        .is_stateful = true,
        .n_files = 10,
        .round_files = 1, /* and a batch without input, for the watermark */
        .expect = expect_windows,
        .reached = {"/b/checkpoint/state/0/0/20.scsnapshot"},
        .purged = {"/b/checkpoint/state/0/0/1.scdelta", "/b/checkpoint/offsets/0"},
    };
    return run_scenario(&scenario, seed);
}

static void every_row_is_written_once(void **state) {
    (void)state;
    assert_true(sim_seeds(1, copy_rows));
}

static void every_window_is_written_once_and_whole(void **state) {
    (void)state;
    assert_true(sim_seeds(1, sum_windows));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_row_is_written_once),
        cmocka_unit_test(every_window_is_written_once_and_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
