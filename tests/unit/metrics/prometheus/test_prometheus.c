/* The two text formats, who gets which, and the page as a server gives it. */
#include "metrics/prometheus/prometheus.h"

#include <pthread.h>
#include <setjmp.h>
#include <cmocka.h>

#include "tests/support/http.h"
#include "tests/support/skip.h"

static const char *text(struct sc_buf *b, const struct sc_snapshot *s, bool openmetrics) {
    b->n = 0;
    sc_prometheus_write(b, s, openmetrics);
    sc_put_u8(b, 0);
    assert_false(b->failed);
    return (const char *)b->p;
}

static void counters_and_infos_are_named_as_each_format_wants_it(void **state) {
    (void)state;
    struct sc_snapshot s = {0};
    struct sc_buf b = {0};
    SC_SAMPLE(&s, BUILD, 1, "master", "1.2");
    SC_SAMPLE(&s, PROCESS_CPU, 0.1);
    SC_SAMPLE(&s, PROCESS_FDS, 12);
    assert_string_equal(text(&b, &s, false), "# HELP sparkc_build_info Role and version of this process.\n# TYPE sparkc_build_info gauge\n"
                                             "sparkc_build_info{role=\"master\",version=\"1.2\"} 1\n"
                                             "# HELP process_cpu_seconds_total Total user and system CPU time.\n# TYPE process_cpu_seconds_total counter\n"
                                             "process_cpu_seconds_total 0.1\n"
                                             "# HELP process_open_fds Open file descriptors.\n# TYPE process_open_fds gauge\nprocess_open_fds 12\n");
    assert_string_equal(text(&b, &s, true), "# HELP sparkc_build Role and version of this process.\n# TYPE sparkc_build info\n"
                                            "sparkc_build_info{role=\"master\",version=\"1.2\"} 1\n"
                                            "# HELP process_cpu_seconds Total user and system CPU time.\n# TYPE process_cpu_seconds counter\n"
                                            "# UNIT process_cpu_seconds seconds\nprocess_cpu_seconds_total 0.1\n"
                                            "# HELP process_open_fds Open file descriptors.\n# TYPE process_open_fds gauge\nprocess_open_fds 12\n# EOF\n");
    sc_buf_free(&b);
    sc_snapshot_free(&s);
}

static void labels_are_escaped(void **state) {
    (void)state;
    struct sc_snapshot s = {0};
    struct sc_buf b = {0};
    SC_SAMPLE(&s, EBPF_UP, 1, "a\"b\\c\nd\xff\xc3\xa9");
    assert_non_null(strstr(text(&b, &s, false), "{program=\"a\\\"b\\\\c\\nd\xef\xbf\xbd\xc3\xa9\"} 1\n"));
    sc_buf_free(&b);
    sc_snapshot_free(&s);
}

static void histograms_add_up(void **state) {
    (void)state;
    struct sc_snapshot s = {0};
    struct sc_histogram h = {0};
    struct sc_buf b = {0};
    const uint64_t ms[] = {1, 2, 2, 1000, 1024, 1025, UINT32_MAX};
    for (size_t i = 0; i < SC_COUNTOF(ms); i++) sc_histogram_add(&h, ms[i]);
    sc_snapshot_add_histogram(&s, SC_M_DRIVER_TASK_TIME, &h, 1e-3);
    const char *t = text(&b, &s, true);
    assert_non_null(strstr(t, "_bucket{le=\"0.001\"} 1\n"));
    assert_non_null(strstr(t, "_bucket{le=\"0.002\"} 3\n"));
    assert_non_null(strstr(t, "_bucket{le=\"1.024\"} 5\n"));
    assert_non_null(strstr(t, "_bucket{le=\"2.048\"} 6\n"));
    assert_non_null(strstr(t, "_bucket{le=\"+Inf\"} 7\n"));
    assert_non_null(strstr(t, "_count 7\n"));
    assert_non_null(strstr(t, "_sum 4294970.349\n"));
    sc_buf_free(&b);
    sc_snapshot_free(&s);
}

static void the_client_chooses_the_format(void **state) {
    (void)state;
    assert_false(sc_prometheus_wants_openmetrics(NULL));
    assert_false(sc_prometheus_wants_openmetrics("*/*"));
    assert_false(sc_prometheus_wants_openmetrics("text/html,application/xhtml+xml;q=0.9,*/*;q=0.8"));
    assert_true(sc_prometheus_wants_openmetrics("application/openmetrics-text; version=1.0.0"));
    assert_true(sc_prometheus_wants_openmetrics(
        "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"));
    assert_false(sc_prometheus_wants_openmetrics("application/openmetrics-text;q=0.3, text/plain;version=0.0.4;q=0.5"));
    assert_false(sc_prometheus_wants_openmetrics("application/openmetrics-text;q=0"));
    assert_false(sc_prometheus_wants_openmetrics(",;,;q=,"));
}

static void every_metric_is_well_formed(void **state) {
    (void)state;
    for (uint32_t i = 0; i < SC_M_COUNT; i++) {
        const struct sc_metric_info *m = sc_metric_info(i);
        struct sc_str name = sc_str_c(m->name);
        size_t commas = 0;
        assert_true(sc_str_ends(name, SC_STR("_total")) == (m->type == SC_METRIC_COUNTER));
        assert_true(sc_str_ends(name, SC_STR("_info")) == (m->type == SC_METRIC_INFO));
        if (m->type == SC_METRIC_COUNTER) name.n -= 6;
        if (m->unit[0]) assert_true(sc_str_ends(name, sc_str_c(SC_F("_%s", m->unit))));
        for (const char *c = m->labels; *c; c++) commas += *c == ',';
        assert_true(commas < SC_LABELS_MAX);
        for (uint32_t k = 0; k < i; k++) assert_string_not_equal(m->name, sc_metric_info(k)->name);
        assert_true(strlen(m->help) > 5 && sc_str_ends(sc_str_c(m->help), SC_STR(".")));
    }
}

static void *run(void *loop) {
    sc_loop_run(loop);
    return NULL;
}

static void the_page_tells_of_its_process(void **state) {
    (void)state;
    SKIP_UNDER_QEMU("shows zeros in /proc/self/stat");
    struct sc_loop *loop;
    struct sc_http_server *s;
    struct sc_registry r = {0};
    struct sc_process p = {.role = "worker"};
    uint16_t port;
    pthread_t t;
    assert_null(sc_loop_new(&loop));
    assert_null(sc_http_listen(&(struct sc_http_options){.loop = loop}, NULL, 0, &s, &port));
    sc_registry_add(&r, sc_process_collect, &p);
    assert_null(sc_prometheus_serve(s, &r));
    assert_int_equal(pthread_create(&t, NULL, run, loop), 0);
    struct http_reply a = http_ask(port, "GET /metrics", NULL, NULL), b = http_ask(port, "GET /metrics", "Host: localhost\r\nAccept: application/openmetrics-text\r\n", NULL);
    assert_int_equal(a.status, 200);
    assert_non_null(strstr((char *)a.all.p, "text/plain; version=0.0.4; charset=utf-8\r\n"));
    assert_non_null(strstr((char *)b.all.p, "application/openmetrics-text; version=1.0.0; charset=utf-8\r\n"));
    assert_non_null(strstr(a.body, "sparkc_build_info{role=\"worker\",version=\"" SC_VERSION "\"} 1\n"));
    static const char *const names[] = {"process_cpu_seconds_total", "process_open_fds", "process_max_fds", "process_virtual_memory_bytes",
                                        "process_resident_memory_bytes", "process_threads", "process_start_time_seconds"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        const char *x = strstr(a.body, SC_F("\n%s ", names[i]));
        assert_non_null(x);
        assert_true(strtod(x + strlen(names[i]) + 2, NULL) > 0);
    }
    const char *started = strstr(a.body, "\nprocess_start_time_seconds "), *again = strstr(b.body, "\nprocess_start_time_seconds ");
    assert_memory_equal(started, again, strcspn(started + 1, "\n") + 1);
    http_reply_free(&a);
    http_reply_free(&b);
    sc_loop_stop(loop);
    pthread_join(t, NULL);
    sc_http_server_free(s);
    sc_loop_free(loop);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counters_and_infos_are_named_as_each_format_wants_it),
        cmocka_unit_test(labels_are_escaped),
        cmocka_unit_test(histograms_add_up),
        cmocka_unit_test(the_client_chooses_the_format),
        cmocka_unit_test(every_metric_is_well_formed),
        cmocka_unit_test(the_page_tells_of_its_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
