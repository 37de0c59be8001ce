/* The events of statements that run in local mode. FAIR scheduling makes their plans those of a cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cmd/api/engine.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/session/session.h"
#include "tests/support/event_check.h"

enum { EXECUTIONS_MAX = 16 };

struct execution {
    const char *description, *plan, *error;
    uint32_t n_jobs, n_stages, n_failed_stages, n_nodes;
    uint64_t root_rows, shuffled_rows;
    struct sc_task_metrics metrics;
};

struct world {
    struct sc_arena mem;
    struct sc_conf conf;
    char directory[32];
    struct sc_bus bus;
    struct sc_engine *engine;
    struct sc_catalog *catalog;
    struct sc_session *session;
    /* The loop's, until the engine has stopped. */
    struct event_check check;
    enum sc_event_type first, last;
    const char *app_id, *settings, *pool, *dataset_name;
    uint64_t executor_memory, dataset_bytes;
    struct execution executions[EXECUTIONS_MAX];
    struct sc_arena event_mem;
};

static void ok(struct sc_error *e) {
    char text[500] = "";
    if (e)
        sc_error_message(e, text, sizeof text);
    assert_string_equal(text, "");
}

static const char *keep(struct world *w, const char *text) {
    return text ? sc_arena_strdup(&w->event_mem, text) : NULL;
}

static void take_plan(struct world *w, struct execution *x, const struct sc_plan_info *plan) {
    uint32_t expected = 1;
    for (uint32_t i = 0; i < plan->n_nodes; i++) {
        assert_true(expected > 0);
        expected += plan->nodes[i].n_children - 1;
    }
    assert_int_equal(expected, 0); /* they are one tree */
    x->plan = keep(w, plan->text);
    x->n_nodes = plan->n_nodes;
    x->root_rows = plan->nodes->rows;
}

static void on_execution_event(struct world *w, struct execution *x, const struct sc_event *e) {
    if (e->plan)
        take_plan(w, x, e->plan);
    if (e->type == SC_EV_SQL_START)
        x->description = keep(w, e->text);
    if (e->type == SC_EV_SQL_END && e->error)
        x->error = sc_error_name(e->error);
    if (e->type == SC_EV_TASK_END && !e->error)
        sc_task_metrics_merge(&x->metrics, e->task_info->metrics);
    x->n_jobs += e->type == SC_EV_JOB_START;
    if (e->type != SC_EV_STAGE_COMPLETED)
        return;
    x->n_stages++;
    x->n_failed_stages += e->error != NULL;
    x->shuffled_rows += e->bytes ? e->rows : 0;
}

static void on_event(void *arg, const struct sc_event *e) {
    struct world *w = arg;
    event_check(&w->check, e);
    w->first = w->first == SC_EV_COUNT ? e->type : w->first;
    w->last = e->type;
    if (e->app)
        w->app_id = keep(w, e->app->id);
    for (size_t i = 0; e->environment && i < e->environment->n_settings; i++)
        w->settings = sc_arena_printf(&w->event_mem, "%s%s=%s\n", w->settings, e->environment->settings[i].key,
                                      e->environment->settings[i].value);
    if (e->executor_info)
        w->executor_memory = e->executor_info->memory_bytes;
    if (e->job_info)
        w->pool = keep(w, e->job_info->pool);
    if (e->type == SC_EV_DATASET_UPDATED) {
        w->dataset_name = keep(w, e->dataset->name);
        w->dataset_bytes = e->dataset->blocks->memory_bytes;
    }
    if (e->execution && e->execution < EXECUTIONS_MAX)
        on_execution_event(w, &w->executions[e->execution], e);
}

static void set(struct world *w, const char *key, const char *value) {
    ok(sc_conf_set(&w->conf, sc_str_c(key), sc_str_c(value), "the test"));
}

static int set_up(void **state) {
    struct world *w = *state = calloc(1, sizeof *w);
    assert_non_null(w);
    *w = (struct world){.directory = "/tmp/sc-events-XXXXXX", .first = SC_EV_COUNT, .settings = ""};
    assert_non_null(mkdtemp(w->directory));
    assert_true(sc_bus_subscribe(&w->bus, on_event, w));
    set(w, "spark.master", "local[2]");
    set(w, "spark.local.dir", w->directory);
    set(w, "spark.ui.enabled", "false");
    return 0;
}

static int tear_down(void **state) {
    struct world *w = *state;
    const struct sc_storage *local = sc_storage_local();
    ok(local->remove(local->self, sc_str_c(w->directory)));
    event_check_reset(&w->check);
    sc_conf_free(&w->conf);
    sc_arena_free(&w->event_mem);
    sc_arena_free(&w->mem);
    free(w);
    return 0;
}

static void start(struct world *w) {
    ok(sc_engine_start(&w->conf, &(struct sc_engine_options){"test", &w->bus}, &w->engine));
    ok(sc_catalog_new(&w->catalog));
    const struct sc_session_env env = {w->catalog, sc_engine_runner(w->engine), sc_storage_local(),
                                       .clock = sc_system_clock(), .conf = &w->conf};
    ok(sc_session_new(&env, &w->session));
}

static void stop(struct world *w) {
    sc_session_free(w->session);
    sc_catalog_free(w->catalog);
    sc_engine_stop(w->engine, false);
    assert_int_equal(w->first, SC_EV_APP_START);
    assert_int_equal(w->last, SC_EV_APP_END);
    assert_int_equal(w->check.n_open, 0);
}

static struct sc_error *run(struct world *w, const char *sql) {
    struct sc_result *result = NULL;
    size_t end;
    struct sc_error *e = sc_session_run(w->session, sc_str_c(sql), 0, NULL, &result, &end);
    sc_result_free(result);
    return e;
}

static void assert_contains(const char *text, const char *part) {
    if (!strstr(text, part))
        fail_msg("\"%s\" is not in:\n%s", part, text);
}

static void the_environment_has_no_secrets(void **state) {
    struct world *w = *state;
    set(w, "spark.driver.memory", "512m");
    set(w, "spark.hadoop.fs.s3a.access.key", "hunter2");
    set(w, "spark.executorEnv.OPTIONS", "-Dpassword=hunter2");
    set(w, "spark.my.proxy", "http://me:hunter2@proxy");
    set(w, "spark.my.pin", "hunter2");
    set(w, "spark.redaction.regex", "(?i)[.]PIN$");
    start(w);
    stop(w);
    assert_contains(w->app_id, "local-");
    assert_contains(w->settings, "spark.master=local[2]\nspark.my.pin=*********(redacted)\n");
    assert_contains(w->settings, "spark.my.proxy=http://me:*******@proxy\n");
    assert_null(strstr(w->settings, "hunter2"));
}

static void settings_that_cannot_work_stop_the_start(void **state) {
    static const char *const settings[][2] = {{"spark.redaction.regex", "("},
                                              {"spark.scheduler.mode", "LIFO"},
                                              {"spark.scheduler.allocation.file", "/nowhere.xml"}};
    struct world *w = *state;
    for (size_t i = 0; i < SC_COUNTOF(settings); i++) {
        set(w, "spark.scheduler.mode", "fair");
        set(w, settings[i][0], settings[i][1]);
        struct sc_error *e = sc_engine_start(&w->conf, &(struct sc_engine_options){"test", &w->bus}, &w->engine);
        assert_non_null(e);
        assert_string_equal(sc_error_param(e, SC_STR("confName")), settings[i][0]);
        sc_error_free(e);
        sc_conf_unset(&w->conf, sc_str_c(settings[i][0]));
    }
    assert_int_equal(w->first, SC_EV_COUNT);
}

static void tasks_count_their_data(void **state) {
    struct world *w = *state;
    set(w, "spark.scheduler.mode", "FAIR");
    set(w, "spark.driver.memory", "512m");
    start(w);
    ok(run(w, SC_F("INSERT OVERWRITE DIRECTORY '%s/t' USING csv OPTIONS (password 'hunter2') "
                   "SELECT 100 + id %% 7 FROM range(0, 3000, 1, 3)",
                   w->directory)));
    ok(run(w, "SET spark.scheduler.pool = reports"));
    ok(run(w, SC_F("SELECT _c0, count(*) FROM csv.`%s/t` GROUP BY 1", w->directory)));
    stop(w);
    const struct execution *write = &w->executions[1], *read = &w->executions[3];
    const uint64_t *m = read->metrics.v;
    assert_int_equal(w->check.counts[SC_EV_SQL_START], 3);
    assert_int_equal(w->check.counts[SC_EV_STATEMENT], 3);
    assert_int_equal(w->executions[2].n_jobs, 0);
    assert_int_equal(w->executor_memory, 512 << 20);
    assert_string_equal(w->pool, "reports");
    assert_contains(write->description, "OPTIONS (password '*******')");
    assert_contains(write->plan, SC_F("WriteFiles csv %s/t, overwrite\n", w->directory));
    assert_int_equal(write->root_rows, 3000);
    assert_int_equal(write->metrics.v[SC_TM_OUTPUT_ROWS], 3000);
    assert_int_equal(write->metrics.v[SC_TM_OUTPUT_BYTES], 3000 * strlen("100\n"));
    assert_int_equal(m[SC_TM_INPUT_BYTES], 3000 * strlen("100\n"));
    assert_int_equal(m[SC_TM_INPUT_ROWS], 3000);
    assert_in_range(m[SC_TM_INPUT_FILES], 1, 3);
    assert_in_range(m[SC_TM_SHUFFLE_WRITE_ROWS], 7, 3 * 7);
    assert_int_equal(m[SC_TM_SHUFFLE_READ_ROWS], m[SC_TM_SHUFFLE_WRITE_ROWS]);
    assert_int_equal(read->shuffled_rows, m[SC_TM_SHUFFLE_WRITE_ROWS]);
    assert_int_equal(m[SC_TM_SHUFFLE_LOCAL_BYTES], m[SC_TM_SHUFFLE_WRITE_BYTES]);
    assert_true(m[SC_TM_SHUFFLE_WRITE_BYTES] && m[SC_TM_RESULT_BYTES] && m[SC_TM_PEAK_MEMORY]);
    assert_int_equal(m[SC_TM_SHUFFLE_REMOTE_BYTES] + m[SC_TM_SPILL_BYTES], 0);
    assert_int_equal(m[SC_TM_RESULT_ROWS], 7);
    assert_int_equal(read->root_rows, 7);
    assert_int_equal(read->n_stages, 2);
    assert_contains(read->plan, "+- Exchange hashpartitioning");
}

static void a_failure_reaches_stage_and_execution(void **state) {
    struct world *w = *state;
    start(w);
    sc_error_free(run(w, "SELECT 1 / (id - 5) FROM range(10)"));
    stop(w);
    assert_string_equal(w->executions[1].error, "DIVIDE_BY_ZERO");
    assert_int_equal(w->executions[1].n_failed_stages, 1);
    assert_contains(w->executions[1].plan, "Range (0, 10");
    assert_null(w->pool);
}

static void the_job_that_fills_a_cache_belongs_to_its_reader(void **state) {
    struct world *w = *state;
    start(w);
    ok(run(w, "CACHE LAZY TABLE numbers AS SELECT xxhash64(id) AS x FROM range(1000)"));
    ok(run(w, "SELECT max(x) FROM numbers"));
    ok(run(w, "UNCACHE TABLE numbers"));
    stop(w);
    assert_int_equal(w->executions[1].n_jobs, 0);
    assert_int_equal(w->executions[2].n_jobs, 2);
    assert_string_equal(w->executions[2].description, "SELECT max(x) FROM numbers");
    assert_contains(w->executions[2].plan, "Range (0, 1000");
    assert_contains(w->executions[2].plan, "\nJob 1\n");
    assert_contains(w->dataset_name, "numbers");
    assert_in_range(w->dataset_bytes, 8000, 9000);
    assert_int_equal(w->check.counts[SC_EV_DATASET_REMOVED], 1);
}

static void large_plans_are_cut(void **state) {
    struct world *w = *state;
    struct sc_buf sql = {0};
    for (int i = 0; i < 700; i++)
        sc_put_fmt(&sql, "%sSELECT id * %d FROM range(%d)", i ? " UNION ALL " : "", i + 2, i + 2);
    sc_put_u8(&sql, 0);
    start(w);
    ok(run(w, (const char *)sql.p));
    stop(w);
    assert_in_range(w->executions[1].n_nodes, 500, 1000);
    assert_contains(w->executions[1].plan, "the rest of the plan is omitted");
    assert_in_range(strlen(w->executions[1].description), 16000, 17000);
    sc_buf_free(&sql);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_environment_has_no_secrets, set_up, tear_down),
        cmocka_unit_test_setup_teardown(settings_that_cannot_work_stop_the_start, set_up, tear_down),
        cmocka_unit_test_setup_teardown(tasks_count_their_data, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failure_reaches_stage_and_execution, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_job_that_fills_a_cache_belongs_to_its_reader, set_up, tear_down),
        cmocka_unit_test_setup_teardown(large_plans_are_cut, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
