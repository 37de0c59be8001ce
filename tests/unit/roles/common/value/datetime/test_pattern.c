/* Date and time patterns: what they write, what they read, and which are none. Answers are Java's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/value/datetime/pattern.h"

static struct sc_arena mem;
static const struct sc_zone *la;

static const struct sc_pattern *opened(const char *pattern, enum sc_pattern_use use, enum sc_pattern_policy policy) {
    const struct sc_pattern *p;
    assert_null(sc_pattern_open(&mem, sc_str_c(pattern), use, &(struct sc_pattern_env){la, policy}, &p));
    return p;
}

static const char *written(const char *pattern, int64_t us, enum sc_pattern_policy policy) {
    const struct sc_pattern *p = opened(pattern, SC_PATTERN_FORMAT, policy);
    char *out = sc_arena_alloc(&mem, sc_pattern_room(p) + 1);
    size_t n = sc_pattern_format(p, us, out);
    assert_true(n <= sc_pattern_room(p));
    out[n] = 0;
    return out;
}

#define T INT64_C(1542490413123456) /* 2018-11-17 13:33:33.123456 in Los Angeles */

static void test_values_are_written_by_pattern(void **state) {
    (void)state;
    static const char *const cases[][2] = {
        {"yyyy-MM-dd HH:mm:ss.SSSSSS", "2018-11-17 13:33:33.123456"}, {"y yy yyy yyyyyy", "2018 18 2018 002018"}, {"G GGGG", "AD Anno Domini"},
        {"M MM MMM MMMM L LLL", "11 11 Nov November 11 Nov"}, {"Q QQ QQQ QQQQ q", "4 04 Q4 4th quarter 4"}, {"E EEE EEEE", "Sat Sat Saturday"},
        {"d D DDD F", "17 321 321 3"}, {"a h hh K k H", "PM 1 01 1 13 13"}, {"m s S SSS SSSSSSSSS", "33 33 1 123 123456000"},
        {"VV z zzzz", "America/Los_Angeles PST Pacific Standard Time"}, {"X XX XX" "X XX" "XX XX" "XX" "X", "-08 -0800 -08:00 -0800 -08:00"}, {"x Z ZZZZ ZZZZZ", "-08 -0800 GMT-08:00 -08:00"},
        {"O OOOO", "GMT-8 GMT-08:00"}, {"v vvvv", "PT Pacific Time"}, {"'it''s' '' yyyy[ MM]", "it's ' 2018 11"}, {"", ""},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) assert_string_equal(written(cases[i][0], T, SC_PATTERN_CORRECTED), cases[i][1]);
    assert_string_equal(written("yyyy-MM-dd HH:mm XX" "X zzz", INT64_C(-62135568422000000), SC_PATTERN_CORRECTED), "0001-01-01 00:00 -07:52 PST");
    assert_string_equal(written("yyyy", INT64_C(253402329600000000), SC_PATTERN_CORRECTED), "+10000");
}

static void test_old_patterns_are_those_of_simpledateformat(void **state) {
    (void)state;
    assert_string_equal(written("yyyy-MM-dd'T'HH:mm:ss.SSS EEEEE u w W F aa Z", T, SC_PATTERN_LEGACY), "2018-11-17T13:33:33.123 Saturday 6 46 3 3 PM -0800");
    assert_string_equal(written("yyyyyyy MMMMM", T, SC_PATTERN_LEGACY), "0002018 November");
}

struct reading {
    const char *pattern, *text, *out; /* out: as yyyy-MM-dd HH:mm:ss.SSSSSS, or why not */
};

static void check_readings(const struct reading *r, size_t n, enum sc_pattern_policy policy) {
    struct sc_zone_cache zones = {.n = 0};
    for (size_t i = 0; i < n; i++) {
        int64_t us;
        struct sc_pattern_fail fail;
        bool ok = sc_pattern_parse(opened(r[i].pattern, SC_PATTERN_PARSE, policy), sc_str_c(r[i].text), SC_PATTERN_TIMESTAMP, &zones, &us, &fail);
        assert_string_equal(ok ? written("yyyy-MM-dd HH:mm:ss.SSSSSS", us, SC_PATTERN_CORRECTED) : fail.why, r[i].out);
    }
    sc_zone_cache_free(&zones);
}

static void test_texts_are_read_as_java_does(void **state) {
    (void)state;
    static const struct reading cases[] = {
        {"yyyy-MM-dd HH:mm:ss.SSS", "2020-01-27 20:06:11.8", "2020-01-27 20:06:11.800000"},
        {"yyyyMMddHHmmss", "20200127200611", "2020-01-27 20:06:11.000000"},
        {"yyyyMMdd[HHmm]", "20200127", "2020-01-27 00:00:00.000000"},
        {"d MMM yy h:mm a", "7 feb 99 12:05 am", "2099-02-07 00:05:00.000000"},
        {"yyyy-MM-dd'T'HH:mm[:ss][XX" "X]", "2020-07-01T10:00+02:00", "2020-07-01 01:00:00.000000"},
        {"yyyy-MM-dd HH:mm z", "2020-07-01 10:00 CET", "2020-07-01 01:00:00.000000"},
        {"yyyy-MM-dd HH:mm VV", "2020-07-01 10:00 Asia/Tokyo", "2020-06-30 18:00:00.000000"},
        {"yyyy G", "0044 BC", "-0043-01-01 00:00:00.000000"},
        {"yyyy-DDD", "2020-366", "2020-12-31 00:00:00.000000"},
        {"HH", "5", "Text '5' could not be parsed at index 0"},
        {"yy", "123", "Text '123' could not be parsed, unparsed text found at index 2"},
        {"yyyy-MM-dd", "2019-02-29", "Text '2019-02-29' could not be parsed: Invalid date 'February 29' as '2019' is not a leap year"},
        {"yyyy-MM-dd", "2019-13-01", "Text '2019-13-01' could not be parsed: Invalid value for MonthOfYear (valid values 1 - 12): 13"},
        {"yyyy", "12345", "Text '12345' could not be parsed at index 0"},
        {"yyyy-MM-dd", "", "Text '' could not be parsed at index 0"},
        {"SS SSS", "12 123", "Text '12 123' could not be parsed at index 3"},
        {"D", "366", "Invalid date 'DayOfYear 366' as '1970' is not a leap year"},
    };
    check_readings(cases, SC_COUNTOF(cases), SC_PATTERN_CORRECTED);
}

static void test_old_patterns_read_as_simpledateformat(void **state) {
    (void)state;
    static const struct reading cases[] = {
        {"yyyy-MM-dd", "2020-1-7 and more", "2020-01-07 00:00:00.000000"},
        {"dd/MMMMM/yyyy", "26/October/2015", "2015-10-26 00:00:00.000000"},
        {"yy", "99", "1999-01-01 00:00:00.000000"},
        {"yyyyMMdd", "20200230", "Unparseable date: \"20200230\""},
    };
    check_readings(cases, SC_COUNTOF(cases), SC_PATTERN_LEGACY);
}

static void test_other_types_than_timestamps(void **state) {
    (void)state;
    const struct sc_pattern *p = opened("yyyy-MM-dd HH:mm[ XX" "X]", SC_PATTERN_PARSE, SC_PATTERN_CORRECTED);
    int64_t v;
    assert_true(sc_pattern_parse(p, SC_STR("1970-01-02 00:01"), SC_PATTERN_DATE, NULL, &v, NULL) && v == 1);
    assert_true(sc_pattern_parse(p, SC_STR("1970-01-02 00:01 +05:00"), SC_PATTERN_NTZ, NULL, &v, NULL) && v == INT64_C(86460000000));
    assert_false(sc_pattern_parse(p, SC_STR("1970-01-02 00:01 +05:00"), SC_PATTERN_NTZ_STRICT, NULL, &v, NULL));
    assert_true(sc_pattern_parse(p, SC_STR("1970-01-02 00:01"), SC_PATTERN_TIME, NULL, &v, NULL) && v == INT64_C(60000000000));
}

static void test_text_that_only_spark_2_read_is_told(void **state) {
    (void)state;
    struct sc_pattern_fail fail;
    int64_t us;
    assert_false(sc_pattern_parse(opened("yyyy-MM-dd", SC_PATTERN_PARSE, SC_PATTERN_EXCEPTION), SC_STR("2020-1-1"), SC_PATTERN_TIMESTAMP, NULL, &us, &fail));
    assert_true(fail.upgrade);
    struct sc_error *e = sc_pattern_error(&fail, SC_STR("2020-1-1"), "try_to_timestamp");
    assert_int_equal(e->cls, SC_E_DATETIME_NEW_PARSER);
    sc_error_free(e);
}

static void test_patterns_that_are_none(void **state) {
    (void)state;
    static const struct {
        const char *pattern;
        enum sc_pattern_use use;
        enum sc_error_class cls;
    } cases[] = {
        {"GGGGG", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN_OLD}, {"qqqqq", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN_LENGTH}, {"V", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN},
        {"A", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN_CHAR},    {"e", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN_WEEK},      {"E", SC_PATTERN_PARSE, SC_E_DATETIME_PATTERN_OLD},
        {"yyyy]", SC_PATTERN_PARSE, SC_E_DATETIME_PATTERN_OLD},  {"'open", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN},       {"S#q", SC_PATTERN_FORMAT, SC_E_DATETIME_PATTERN},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const struct sc_pattern *p;
        struct sc_error *e = sc_pattern_open(&mem, sc_str_c(cases[i].pattern), cases[i].use, &(struct sc_pattern_env){la, SC_PATTERN_CORRECTED}, &p);
        assert_non_null(e);
        assert_int_equal(e->cls, cases[i].cls);
        sc_error_free(e);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_values_are_written_by_pattern),
        cmocka_unit_test(test_old_patterns_are_those_of_simpledateformat),
        cmocka_unit_test(test_texts_are_read_as_java_does),
        cmocka_unit_test(test_old_patterns_read_as_simpledateformat),
        cmocka_unit_test(test_other_types_than_timestamps),
        cmocka_unit_test(test_text_that_only_spark_2_read_is_told),
        cmocka_unit_test(test_patterns_that_are_none),
    };
    assert_null(sc_zone_load(&mem, SC_STR("America/Los_Angeles"), &la));
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    sc_arena_free(&mem);
    return failed;
}
