/* Pages escape what they show; an application's page follows its events. */
#include "metrics/ui/jobs.h"
#include "metrics/ui/page.h"

#include <setjmp.h>
#include <cmocka.h>

static const char *end(struct sc_buf *b) {
    sc_put_u8(b, 0);
    assert_false(b->failed);
    return (const char *)b->p;
}

static void everything_is_escaped(void **state) {
    (void)state;
    static const char bad[] = "<script>&'\"\x01\xff";
    static const char good[] = "&#60;script&#62;&#38;&#39;&#34;\xef\xbf\xbd\xef\xbf\xbd";
    struct sc_buf b = {0};
    sc_page_begin(&b, bad, bad, SC_TONE_GOOD, bad);
    sc_page_tiles(&b);
    sc_page_tile(&b, bad, 0.5, "%s", bad);
    sc_page_tiles_end(&b);
    assert_false(sc_page_table(&b, bad, 0, bad, ""));
    assert_true(sc_page_table(&b, bad, 1, "", bad));
    sc_page_row(&b);
    sc_page_cell(&b, "%s", bad);
    sc_page_number(&b, "%s", bad);
    sc_page_long(&b, "%s", bad);
    sc_page_badge(&b, SC_TONE_BAD, bad);
    sc_page_bar(&b, 2, "%s", bad);
    sc_page_link(&b, bad, "%s", bad);
    sc_page_table_end(&b);
    sc_page_end(&b, true);
    const char *t = end(&b);
    size_t n = 0;
    assert_null(strstr(t, "<script"));
    assert_null(strchr(t, 1));
    for (const char *p = t; (p = strstr(p, good)); p++) n++;
    assert_int_equal(n, 18);
    sc_buf_free(&b);
}

static void sizes_and_times_read_well(void **state) {
    (void)state;
    static const struct {
        uint64_t n;
        const char *text;
    } bytes[] = {{0, "0 B"}, {999, "999 B"}, {1000, "1.0 KiB"}, {1536, "1.5 KiB"}, {10240, "10 KiB"}, {(uint64_t)1 << 30, "1.0 GiB"}, {UINT64_MAX, "16 EiB"}};
    static const struct {
        sc_ms n;
        const char *text;
    } times[] = {{-5, "0 ms"}, {999, "999 ms"}, {1250, "1.2 s"}, {61000, "1 min 1 s"}, {3660000, "1 h 1 min"}, {90000000, "1 d 1 h"}};
    for (size_t i = 0; i < SC_COUNTOF(bytes); i++) assert_string_equal(SC_BYTES_TEXT(bytes[i].n), bytes[i].text);
    for (size_t i = 0; i < SC_COUNTOF(times); i++) assert_string_equal(SC_TIME_TEXT(times[i].n), times[i].text);
}

static double value(struct sc_jobs *j, enum sc_metric m, size_t i) {
    struct sc_snapshot s = {0};
    sc_jobs_collect(j, &s);
    const struct sc_sample *x = s.of[m].first;
    while (x && i--) x = x->next;
    double v = x ? x->value : -1;
    sc_snapshot_free(&s);
    return v;
}

static bool shows(const struct sc_jobs *j, const char *text) {
    struct sc_buf b = {0};
    sc_jobs_page(j, 2000, "app", "app-1", &b);
    bool yes = strstr(end(&b), text) != NULL;
    sc_buf_free(&b);
    return yes;
}

static void an_application_is_followed_by_its_events(void **state) {
    (void)state;
    struct sc_jobs *j;
    assert_null(sc_jobs_new(&j));
    assert_true(shows(j, "No jobs yet."));
    struct sc_error *why = SC_ERR(JOB_ABORTED, {"reason", "of <reasons>"});
    const struct sc_event events[] = {
        {.type = SC_EV_EXECUTOR_ADDED, .executor = 1, .count = 4, .text = "node-1"},
        {.type = SC_EV_JOB_START, .at = 1000, .job = 1, .count = 1, .text = "SELECT 1 < 2"},
        {.type = SC_EV_STAGE_SUBMITTED, .at = 1000, .job = 1, .stage = 5, .count = 3},
        {.type = SC_EV_TASK_START, .at = 1000, .job = 1, .stage = 5, .task = 0, .executor = 1},
        {.type = SC_EV_TASK_START, .at = 1000, .job = 1, .stage = 5, .task = 1, .executor = 1},
        {.type = SC_EV_TASK_END, .at = 1100, .job = 1, .stage = 5, .task = 0, .executor = 1, .ms = 100, .bytes = 500, .rows = 3},
    };
    for (size_t i = 0; i < SC_COUNTOF(events); i++) sc_jobs_event(j, &events[i]);
    assert_true(shows(j, "SELECT 1 &#60; 2"));
    assert_true(shows(j, "1 of 3")); /* tasks */
    assert_true(shows(j, "1 of 4")); /* slots */
    assert_true(value(j, SC_M_DRIVER_TASKS_RUNNING, 0) == 1);
    assert_true(value(j, SC_M_DRIVER_JOBS_ACTIVE, 0) == 1);
    assert_true(value(j, SC_M_DRIVER_SHUFFLE_WRITTEN, 0) == 500);
    sc_jobs_event(j, &(struct sc_event){.type = SC_EV_TASK_END, .at = 1200, .job = 1, .stage = 5, .task = 1, .executor = 1, .ms = 200, .error = why});
    sc_jobs_event(j, &(struct sc_event){.type = SC_EV_JOB_END, .at = 1200, .job = 1, .ms = 200, .error = why});
    assert_true(shows(j, "of &#60;reasons&#62;"));
    assert_true(shows(j, "<span class=\"badge t2\">FAILED<")); /* the stage; the job's badge is t3 */
    assert_true(value(j, SC_M_DRIVER_TASKS, 1) == 1 && value(j, SC_M_DRIVER_JOBS, 1) == 1 && value(j, SC_M_DRIVER_JOBS_ACTIVE, 0) == 0);
    sc_jobs_event(j, &(struct sc_event){.type = SC_EV_EXECUTOR_REMOVED, .executor = 1});
    assert_true(value(j, SC_M_DRIVER_EXECUTORS, 0) == 0);
    sc_error_free(why);
    sc_jobs_free(j);
}

static void only_the_newest_are_kept_and_all_are_counted(void **state) {
    (void)state;
    struct sc_jobs *j;
    assert_null(sc_jobs_new(&j));
    char text[600];
    memset(text, 'x', sizeof text);
    memcpy(text + 398, "\xc3\xa9", 3); /* would be cut in half */
    for (uint32_t i = 0; i < 1000; i++) {
        sc_jobs_event(j, &(struct sc_event){.type = SC_EV_JOB_START, .job = i, .count = 1, .text = text});
        sc_jobs_event(j, &(struct sc_event){.type = SC_EV_STAGE_SUBMITTED, .job = i, .stage = i, .count = 1});
        sc_jobs_event(j, &(struct sc_event){.type = SC_EV_STAGE_COMPLETED, .job = i, .stage = i});
        sc_jobs_event(j, &(struct sc_event){.type = SC_EV_JOB_END, .job = i});
    }
    assert_true(value(j, SC_M_DRIVER_JOBS, 0) == 1000);
    assert_true(shows(j, "<td class=\"n\">999</td>"));
    assert_false(shows(j, "<td class=\"n\">500</td>"));
    assert_false(shows(j, "\xef\xbf\xbd"));
    sc_jobs_free(j);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(everything_is_escaped),
        cmocka_unit_test(sizes_and_times_read_well),
        cmocka_unit_test(an_application_is_followed_by_its_events),
        cmocka_unit_test(only_the_newest_are_kept_and_all_are_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
