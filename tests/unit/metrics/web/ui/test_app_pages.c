/* The pages of an application: what they show, that text stays text, and that their size is bounded. */
#include "metrics/events/algorithms.h"
#include "../../../../support/app_events.h"
#include "metrics/web/ui/html.h"

#include <setjmp.h>
#include <cmocka.h>

#define HOSTILE "javascript:'\"><evil x>%s\x01\xff"

static const char *const targets[] = {
    "",
    "/jobs/",
    "/jobs/job/?id=7",
    "/stages/",
    "/stages/stage/?id=7",
    "/stages/pool/?poolname=" HOSTILE,
    "/SQL/",
    "/SQL/execution/?id=7",
    "/storage/",
    "/storage/rdd/?id=7",
    "/executors/?" HOSTILE "=" HOSTILE,
    "/environment/",
    "/StreamingQuery/",
    "/StreamingQuery/statistics/?id=" HOSTILE,
    "/connect/",
    "/connect/session/?id=" HOSTILE,
};

static size_t count(const char *text, const char *part) {
    size_t n = 0;
    for (; (text = strstr(text, part)); text++)
        n++;
    return n;
}

static size_t count_on(const struct sc_status *s, const char *target, const char *part) {
    struct sc_http_response page = app_events_page(s, target);
    assert_int_equal(page.status, 200);
    size_t n = count((const char *)page.body.p, part);
    sc_buf_free(&page.body);
    return n;
}

static unsigned status_of(const struct sc_status *s, const char *target) {
    struct sc_http_response page = app_events_page(s, target);
    sc_buf_free(&page.body);
    return page.status;
}

static void markup_escapes_its_arguments(void **state) {
    (void)state;
    struct sc_buf out = {0};
    sc_html(&out, "<b>%s|%.2s|%.2s|%" PRIu64 "|%d|%zu|%.1f%%|%s</b>", "<&>", "€€€", "€€", UINT64_MAX, -1, (size_t)3,
            0.25, SC_COUNT_TEXT(1234567));
    sc_put_u8(&out, 0);
    assert_string_equal(out.p, "<b>&#60;&#38;&#62;|€€…|€€|18446744073709551615|-1|3|0.2%|1,234,567</b>");
    sc_buf_free(&out);
}

static void text_stays_text(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_everything(s, HOSTILE);
    for (size_t i = 0; i < SC_COUNTOF(targets); i++) {
        assert_true(count_on(s, targets[i], "&#39;&#34;&#62;&#60;evil x&#62;%s") >= 3);
        assert_int_equal(count_on(s, targets[i], "<evil") + count_on(s, targets[i], "\xff"), 0);
        assert_int_equal(count_on(s, targets[i], "href=\"javascript"), 0);
        assert_int_equal(count_on(s, targets[i], "href=\"/"), 0);
        assert_int_equal(count_on(s, targets[i], "./base/"), count_on(s, targets[i], "=\".") - 3);
    }
    sc_status_free(s);
}

static void what_does_not_exist_is_reported(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    assert_int_equal(count_on(s, "/", "No jobs yet."), 1);
    for (size_t i = 0; i < SC_COUNTOF(targets); i++)
        assert_int_equal(status_of(s, targets[i]),
                         strstr(targets[i], "id=") || strstr(targets[i], "name=") ? 404 : 200);
    app_events_begin_job(s, 0, 1);
    assert_int_equal(status_of(s, "/jobs/job?id=0"), 200);
    assert_int_equal(status_of(s, "/jobs/job/"), 400);
    assert_int_equal(status_of(s, "/jobs/job/?id=-1"), 400);
    assert_int_equal(status_of(s, "/jobs/job/?id=18446744073709551616"), 400);
    assert_int_equal(status_of(s, "/jobs/job/?id=4294967296"), 404);
    assert_int_equal(status_of(s, "/stages/stage/?id=0&attempt=4294967296"), 404);
    assert_int_equal(status_of(s, "/nothing"), 404);
    sc_status_free(s);
}

static void only_what_runs_can_be_killed(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_begin_job(s, 3, 1);
    EMIT(s, TASK_START, .at = 1000, .job = 3, .stage = 3);
    assert_int_equal(count_on(s, "/stages/stage/?id=3", ">RUNNING</span> <small>"), 1); /* its only task */
    assert_int_equal(count_on(s, "/jobs/", "method=\"post\" action=\"../base/jobs/job/kill/?id=3\""), 1);
    assert_int_equal(count_on(s, "/stages/", "action=\"../base/stages/stage/kill/?id=3\""), 1);
    app_events_end_job(s, 3);
    assert_int_equal(count_on(s, "/jobs/", "<form") + count_on(s, "/stages/", "<form"), 0);
    sc_status_free(s);
}

static void a_stage_of_100000_tasks_is_paged(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    app_events_begin_job(s, 0, 100000);
    app_events_run_tasks(s, 0, 100000);
    app_events_end_job(s, 0);
    struct sc_http_response page =
        app_events_page(s, "/stages/stage/?id=0&task.sort=Duration&task.desc=true&task.page=2");
    const char *html = (const char *)page.body.p, *tasks = strstr(html, "id=\"task\"");
    assert_in_range(page.body.n, 10000, 400000);
    assert_non_null(strstr(html, "<td>Shuffle read rows</td><td class=\"n\">0</td><td class=\"n\">25,000</td>"
                                 "<td class=\"n\">50,000</td>"));
    assert_int_equal(count(html, "<title>Task "), 600);
    assert_int_equal(count(html, "<title>Task 99999,"), 1);
    assert_int_equal(count(tasks, "<tr>"), 101);
    assert_ptr_equal(strstr(tasks, "\n<tr>"), strstr(tasks, "\n<tr><td class=\"n\">99899</td>"));
    assert_non_null(strstr(tasks, "Page 2 of 1,000"));
    assert_non_null(strstr(tasks, "?id=0&amp;task.sort=Duration&amp;task.desc=true&amp;task.page=3#task\">Next"));
    sc_buf_free(&page.body);
    sc_status_free(s);
}

static void a_finding_is_on_the_stage_the_job_and_the_query(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    EMIT(s, SQL_START, .at = 1000, .execution = 1);
    EMIT(s, JOB_START, .at = 1000, .execution = 1);
    EMIT(s, STAGE_SUBMITTED, .at = 1000, .count = 8);
    for (uint32_t i = 0; i < 8; i++) {
        uint64_t size = i == 5 ? 100 : 1;
        struct sc_task_metrics metrics = {
            .v = {[SC_TM_CPU_TIME] = size * 100000000, [SC_TM_SHUFFLE_READ_ROWS] = size * 10000}};
        EMIT(s, TASK_END, .at = 1000 + 100 * (sc_ms)size, .task = i, .ms = 100 * (sc_ms)size,
             .task_info = &(struct sc_task_info){.id = i, .partition = i, .slots = 1, .metrics = &metrics});
    }
    assert_int_equal(count_on(s, "/stages/stage/?id=0", "Likely cause so far: skew"), 1);
    app_events_end_job(s, 0);
    assert_int_equal(count_on(s, "/stages/stage/?id=0", "Likely cause: skew"), 1);
    assert_int_equal(count_on(s, "/jobs/job/?id=0", "Partition 5 "), 1);
    assert_int_equal(count_on(s, "/SQL/execution/?id=0", "Partition 5 "), 1);
    assert_int_equal(
        count_on(s, "/SQL/", ">skew<") + count_on(s, "/jobs/", ">skew<") + count_on(s, "/stages/", ">skew<"), 3);
    sc_status_free(s);
}

static void assert_no_overlap(const char *html, size_t n_expected) {
    enum { MAX_BOXES = 300 };
    struct {
        int x, y, width, height;
    } boxes[MAX_BOXES];
    size_t n = 0;
    for (; n < MAX_BOXES && (html = strstr(html + 1, "style=\"left:")); n++) {
        int *fields[] = {&boxes[n].x, &boxes[n].y, &boxes[n].width, &boxes[n].height};
        for (size_t i = 0; i < SC_COUNTOF(fields); i++) {
            html = strchr(html, ':') + 1;
            *fields[i] = (int)strtol(html, NULL, 10);
            assert_true(*fields[i] >= 0);
        }
        for (size_t k = 0; k < n; k++)
            assert_true(abs(boxes[k].x - boxes[n].x) >= boxes[n].width || boxes[k].y >= boxes[n].y + boxes[n].height ||
                        boxes[n].y >= boxes[k].y + boxes[k].height);
    }
    assert_int_equal(n, n_expected);
}

static void the_operators_of_a_plan_do_not_overlap(void **state) {
    (void)state;
    static struct sc_plan_node nodes[5000];
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    for (uint32_t seed = 1; seed <= 40; seed++) {
        uint32_t n = seed < 40 ? 2 * seed : SC_COUNTOF(nodes), random = seed;
        for (uint32_t i = 0; i < n; i++) {
            random = random * 1664525 + 1013904223;
            nodes[i] =
                (struct sc_plan_node){"Join", "keys", (random >> 20) % 3, .has_metrics = i % 2, .peak_bytes = i % 3};
        }
        EMIT(s, SQL_END, .execution = 1, .plan = &(struct sc_plan_info){"text", nodes, n});
        struct sc_http_response page = app_events_page(s, "/SQL/execution/?id=0");
        assert_no_overlap((const char *)page.body.p, SC_MIN(n, 300u));
        sc_buf_free(&page.body);
    }
    sc_status_free(s);
}

static void an_operator_shows_the_algorithms_that_it_has_used(void **state) {
    (void)state;
    struct sc_status *s = app_events_start(SC_STATUS_DEFAULT_LIMITS);
    const struct sc_plan_node node = {"HashJoin", "[a], [b] (estimate: 7)", .has_metrics = true,
                                      .algorithms = SC_ALGORITHM_BIT(HASH_TABLE) | SC_ALGORITHM_BIT(PARTITIONING)};
    EMIT(s, SQL_END, .execution = 1, .plan = &(struct sc_plan_info){"text", &node, 1});
    struct sc_http_response page = app_events_page(s, "/SQL/execution/?id=0");
    assert_int_equal(count((const char *)page.body.p, ">hash table, Grace partitioning<"), 2); /* graph and table */
    sc_buf_free(&page.body);
    sc_status_free(s);
}

static void any_events_give_pages(void **state) {
    (void)state;
    uint64_t seed = 1;
    struct sc_status *s = app_events_start((struct sc_status_limits){8, 8, 50, 2, 8});
    for (int round = 0; round < 100; round++) {
        for (int i = 0; i < 100; i++)
            app_events_random(s, &seed);
        for (size_t i = 0; i <= SC_COUNTOF(targets); i++) {
            struct sc_http_response page = app_events_page(s, i ? targets[i - 1] : "/StreamingQuery/statistics/?id=a");
            const char *html = (const char *)page.body.p;
            assert_int_equal(count(html, "<div"), count(html, "</div>"));
            assert_int_equal(count(html, "nan") + count(html, "\"inf") + count(html, ":inf") + count(html, "\xff"), 0);
            sc_buf_free(&page.body);
        }
    }
    sc_status_free(s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(markup_escapes_its_arguments),
        cmocka_unit_test(text_stays_text),
        cmocka_unit_test(what_does_not_exist_is_reported),
        cmocka_unit_test(only_what_runs_can_be_killed),
        cmocka_unit_test(a_stage_of_100000_tasks_is_paged),
        cmocka_unit_test(a_finding_is_on_the_stage_the_job_and_the_query),
        cmocka_unit_test(the_operators_of_a_plan_do_not_overlap),
        cmocka_unit_test(an_operator_shows_the_algorithms_that_it_has_used),
        cmocka_unit_test(any_events_give_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
