/* Values from and to text, exact decimals, time zones. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rand.h"
#include "base/calendar.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/text.h"
#include "roles/common/value/datetime/zone.h"

#define assert_text(call, expected)                                  \
    do {                                                             \
        char out[SC_TEXT_MAX + 1];                                   \
        out[call] = 0;                                               \
        assert_string_equal(out, expected);                          \
    } while (0)

static void doubles_are_spelled_as_java_does(void **s) {
    (void)s;
    static const struct {
        double v;
        const char *text;
    } cases[] = {{0, "0.0"}, {-0.0, "-0.0"}, {1, "1.0"}, {100, "100.0"}, {1e7, "1.0E7"}, {9999999, "9999999.0"}, {0.001, "0.001"},
                 {0.0001, "1.0E-4"}, {1234567.125, "1234567.125"}, {-12345678.9, "-1.23456789E7"}, {0.1 + 0.2, "0.30000000000000004"},
                 {4.9e-324, "4.9E-324"}, {1.7976931348623157e308, "1.7976931348623157E308"}, {2e-323, "2.0E-323"}, {1e23, "9.999999999999999E22"},
                 {9007199254740993.0, "9.007199254740992E15"}, {1.0 / 3, "0.3333333333333333"}, {2.2250738585072014e-308, "2.2250738585072014E-308"},
                 {120, "120.0"}, {1e-3, "0.001"}, {0.01, "0.01"},
                 {0x1p-44, "5.6843418860808015E-14"}, {2e23, "1.9999999999999998E23"}, {0x1p62, "4.6116860184273879E18"}, {1.2345678901234567e-7, "1.2345678901234566E-7"}};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) assert_text(sc_text_f64(out, cases[i].v), cases[i].text);
    assert_text(sc_text_f64(out, (double)NAN), "NaN");
    assert_text(sc_text_f64(out, -(double)INFINITY), "-Infinity");
    assert_text(sc_text_f32(out, 0.1f), "0.1");
    assert_text(sc_text_f32(out, 16777216.0f), "1.6777216E7");
    assert_text(sc_text_f32(out, 3.4028235e38f), "3.4028235E38");
    assert_text(sc_text_f32(out, 1.4e-45f), "1.4E-45");
    assert_text(sc_text_f32(out, 7.7f), "7.7");
    assert_text(sc_text_f32(out, 123456789.0f), "1.23456792E8");
    assert_text(sc_text_f32(out, 0x1p83f), "9.6714065E24"); /* Java's arithmetic overflows here */
}

static void every_double_reads_back_equal_from_its_text(void **s) {
    (void)s;
    struct sc_rand r;
    sc_rand_seed(&r, 1);
    for (int i = 0; i < 200000; i++) {
        uint64_t bits = sc_rand_u64(&r);
        if (i % 4 == 0) bits &= ~((UINT64_C(1) << 52) - 1); /* powers of two */
        double v, back;
        memcpy(&v, &bits, 8);
        if (i % 4 == 1) v = (double)(int64_t)(bits >> 34) / 100; /* prices */
        if (isnan(v)) continue;
        char out[SC_TEXT_MAX];
        assert_true(sc_parse_f64((struct sc_str){out, sc_text_f64(out, v)}, &back));
        assert_memory_equal(&v, &back, 8);
        float f = (float)v;
        assert_true(sc_parse_f64((struct sc_str){out, sc_text_f32(out, f)}, &back));
        assert_true((float)back == f);
    }
}

static void decimals_are_written_with_their_scale(void **s) {
    (void)s;
    assert_text(sc_text_decimal(out, 1234, 2), "12.34");
    assert_text(sc_text_decimal(out, -5, 3), "-0.005");
    assert_text(sc_text_decimal(out, 0, 0), "0");
    assert_text(sc_text_decimal(out, 0, 2), "0.00");
    assert_text(sc_text_decimal(out, 1, 38), "0.00000000000000000000000000000000000001");
    assert_text(sc_text_decimal(out, sc_pow10[38] - 1, 0), "99999999999999999999999999999999999999");
    assert_text(sc_text_decimal(out, -sc_pow10[36], 18), "-1000000000000000000.000000000000000000");
    assert_text(sc_text_decimal(out, sc_pow10[18], 18), "1.000000000000000000");
}

static void decimals_are_read_with_exponents_and_rounded_half_up(void **s) {
    (void)s;
    static const struct {
        const char *text;
        int64_t v;
        char ok; /* y, n, o: overflow */
    } cases[] = {{"12.345", 1235, 'y'}, {" -12.345 ", -1235, 'y'}, {"12.344999", 1234, 'y'}, {"1e2", 10000, 'y'}, {".5", 50, 'y'}, {"5.", 500, 'y'},
                 {"0.004", 0, 'y'}, {"0.005", 1, 'y'}, {"1234.5e-3", 123, 'y'}, {"0000000000000000000000000000000000000000000000001", 100, 'y'},
                 {"99999.995", 0, 'o'}, {"1e30", 0, 'o'}, {"1e2147483647", 0, 'o'}, {"0e2147483647", 0, 'y'}, {"1e-2147483647", 0, 'y'},
                 {"", 0, 'n'}, {"-", 0, 'n'}, {".", 0, 'n'}, {"1.2.3", 0, 'n'}, {"1e", 0, 'n'}, {"a", 0, 'n'}, {"1 2", 0, 'n'}};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        sc_i128 v = -1;
        bool overflow = false, ok = sc_parse_decimal(sc_str_c(cases[i].text), 7, 2, &v, &overflow);
        assert_int_equal(ok, cases[i].ok == 'y');
        assert_int_equal(overflow, cases[i].ok == 'o');
        if (ok) assert_true(v == cases[i].v);
    }
}

static void wide_decimals_multiply_and_divide_exactly(void **s) {
    (void)s;
    sc_i128 r, big = sc_pow10[38] - 1;
    assert_true(sc_decimal_mul(big, 20, sc_pow10[20], 20, 38, 20, &r) && r == big);
    assert_false(sc_decimal_mul(big, 0, big, 0, 38, 0, &r));
    assert_true(sc_decimal_div(1, 0, 3, 0, 38, 37, &r) && r == sc_pow10[37] / 3);
    assert_true(sc_decimal_div(2, 0, -3, 0, 38, 2, &r) && r == -67);
    assert_true(sc_decimal_div(big, 38, big, 0, 38, 38, &r) && r == 1);
    assert_false(sc_decimal_div(big, 0, 1, 38, 38, 38, &r));
    assert_true(sc_decimal_add(big, 38, big, 0, 38, 0, &r) == false);
    assert_true(sc_decimal_add(big, 0, 5, 1, 38, 0, &r) == false);
    assert_true(sc_decimal_add(big - 1, 0, 5, 1, 38, 0, &r) && r == big);
    assert_true(sc_decimal_add(5, 1, -big, 0, 38, 0, &r) && r == -big);
    assert_true(sc_decimal_mod(-7, 0, 3, 0, 10, 0, &r) && r == -1);
    assert_true(sc_decimal_mod(big, 0, 7, 1, 38, 1, &r) && r == big % 7 * 10 % 7);
    int64_t q;
    assert_true(sc_decimal_idiv(-75, 1, 2, 0, &q) && q == -3);
    assert_false(sc_decimal_idiv(big, 0, 1, 5, &q));
    assert_int_equal(sc_decimal_compare(100, 2, 1, 0), 0);
    assert_int_equal(sc_decimal_compare(-big, 0, -1, 38), -1);
    assert_int_equal(sc_decimal_compare(big, 38, 1, 0), -1);
}

/* (a*b)/b == a and a division checked by multiplying back, over random magnitudes. */
static void division_undoes_multiplication(void **s) {
    (void)s;
    struct sc_rand r;
    sc_rand_seed(&r, 2);
    for (int i = 0; i < 100000; i++) {
        sc_i128 a = (sc_i128)(((sc_u128)sc_rand_u64(&r) << 64 | sc_rand_u64(&r)) % (sc_u128)sc_pow10[1 + sc_rand_below(&r, 19)]),
                b = 1 + (sc_i128)(((sc_u128)sc_rand_u64(&r) << 64 | sc_rand_u64(&r)) % (sc_u128)sc_pow10[1 + sc_rand_below(&r, 18)]), p, q, back;
        if (i & 1) a = -a;
        assert_true(sc_decimal_mul(a, 0, b, 0, 38, 0, &p));
        assert_true(sc_decimal_div(p, 0, b, 0, 38, 0, &q) && q == a);
        unsigned scale = (unsigned)sc_rand_below(&r, 19);
        if (!sc_decimal_div(a, 0, b, 0, 38, scale, &q)) continue;
        if (!sc_decimal_mul(q, scale, b, 0, 38, scale, &back)) continue;
        sc_i128 gap, scaled;
        if (!sc_decimal_rescale(a, 0, scale, 38, &scaled)) continue;
        gap = back - scaled;
        if (gap < 0) gap = -gap;
        assert_true(2 * gap <= b); /* |q*b - a| <= b/2 */
    }
}

static void doubles_and_decimals_convert_as_spark_does(void **s) {
    (void)s;
    sc_i128 r;
    assert_true(sc_decimal_from_f64(1.15, 10, 1, &r) && r == 12);
    assert_true(sc_decimal_from_f64(1e20, 38, 2, &r) && r == sc_pow10[22]);
    assert_false(sc_decimal_from_f64((double)NAN, 10, 1, &r));
    assert_false(sc_decimal_from_f64(1e30, 10, 1, &r));
    assert_true(sc_decimal_to_f64(123456789012345678, 2) == 1234567890123456.78);
    assert_true(sc_decimal_to_f64(-sc_pow10[37], 37) == -1.0);
}

static void dates_are_read_and_written(void **s) {
    (void)s;
    static const struct {
        const char *text;
        int32_t days;
        bool ok;
    } cases[] = {{"1970-01-01", 0, true}, {"2024-2-9", 19762, true}, {"2024", 19723, true}, {"2024-03", 19783, true}, {" 2024-02-29 12:00", 19782, true},
                 {"2024-02-29Txyz", 19782, true}, {"0001-01-01", -719162, true}, {"-0044-03-15", -735525, true}, {"2023-02-29", 0, false}, {"2023-13-01", 0, false},
                 {"2023-00-01", 0, false}, {"999-01-01", 0, false}, {"2023-01-01x", 0, false}, {"2023-1-001", 0, false}, {"", 0, false}, {"99999999-01-01", 0, false}};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        int32_t d = 0;
        assert_int_equal(sc_parse_date(sc_str_c(cases[i].text), &d), cases[i].ok);
        if (cases[i].ok) assert_int_equal(d, cases[i].days);
    }
    assert_text(sc_text_date(out, 19782), "2024-02-29");
    assert_text(sc_text_date(out, 2932897), "+10000-01-01");
    assert_text(sc_text_date(out, -735525), "-0044-03-15");
    for (int32_t d = -12000000; d < 12000000; d += 37) { /* calendar there and back */
        struct sc_civil c = sc_civil_of(d);
        assert_int_equal(sc_days_of(c.year, c.month, c.day), d);
        assert_true(c.day <= sc_month_days(c.year, c.month));
    }
    int32_t r;
    assert_true(sc_add_months(19782, 12, &r) && r == 20147);
    assert_true(sc_add_months(19782, -2, &r) && r == 19720);
    assert_false(sc_add_months(INT32_MAX, 1, &r));
}

static const struct sc_zone *zone(struct sc_arena *a, const char *name) {
    const struct sc_zone *z;
    struct sc_error *e = sc_zone_load(a, sc_str_c(name), &z);
    assert_null(e);
    return z;
}

static void zones_follow_the_system_database(void **s) {
    (void)s;
    struct sc_arena a = {0};
    const struct sc_zone *la = zone(&a, "America/Los_Angeles"), *berlin = zone(&a, "Europe/Berlin"), *india = zone(&a, "UTC+05:30");
    assert_null(zone(&a, "UTC"));
    assert_null(zone(&a, "Z"));
    assert_null(zone(&a, "+00:00"));
    assert_text(sc_text_timestamp(out, 0, la), "1969-12-31 16:00:00");
    assert_text(sc_text_timestamp(out, 1720000000123400, la), "2024-07-03 02:46:40.1234");
    assert_text(sc_text_timestamp(out, 1720000000000000, berlin), "2024-07-03 11:46:40");
    assert_text(sc_text_timestamp(out, 1720000000000000, india), "2024-07-03 15:16:40");
    assert_text(sc_text_timestamp(out, -9000000000000000, la), "1684-10-19 00:07:02"); /* local mean time */
    /* Far beyond the table: the rules go on. 2999-07-01T00:00Z and 2999-01-01T00:00Z. */
    assert_int_equal(sc_zone_at(la, sc_days_of(2999, 7, 1) * 86400).offset_s, -7 * 3600);
    assert_int_equal(sc_zone_at(la, sc_days_of(2999, 1, 1) * 86400).offset_s, -8 * 3600);
    int64_t t;
    assert_true(sc_parse_timestamp(SC_STR("2024-03-10 02:30:00"), la, &t)); /* a gap: one hour later */
    assert_text(sc_text_timestamp(out, t, la), "2024-03-10 03:30:00");
    assert_true(sc_parse_timestamp(SC_STR("2024-11-03 01:30:00"), la, &t)); /* twice: the earlier, still summer time */
    assert_int_equal(t, INT64_C(1730622600000000));
    assert_true(sc_parse_timestamp(SC_STR("2999-07-01 00:00:00"), la, &t));
    assert_text(sc_text_timestamp(out, t, la), "2999-07-01 00:00:00");
    for (int64_t y = 1900; y < 2500; y++) { /* there and back at noon of every month, and spans that hold what they say */
        for (unsigned m = 1; m <= 12; m++) {
            int64_t local = sc_days_of(y, m, 3) * SC_DAY_US + SC_DAY_US / 2, utc = sc_zone_to_utc(berlin, local);
            assert_int_equal(sc_zone_to_local(berlin, utc), local);
            struct sc_zone_span span = sc_zone_at(berlin, utc / 1000000);
            assert_true(span.from_s <= utc / 1000000 && utc / 1000000 < span.to_s);
        }
    }
    static const char *const bad[] = {"Mars/Olympus", "../../etc/passwd", "/etc/passwd", "+19:00", "+5:3x", "UTC+", "."};
    for (size_t i = 0; i < SC_COUNTOF(bad); i++) {
        const struct sc_zone *z;
        struct sc_error *e = sc_zone_load(&a, sc_str_c(bad[i]), &z);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_INVALID_ARGUMENT);
        sc_error_free(e);
    }
    sc_arena_free(&a);
}

static void timestamps_are_read_with_and_without_zones(void **s) {
    (void)s;
    static const struct {
        const char *text;
        int64_t us;
        bool ok;
    } cases[] = {{"1970-01-01", 0, true}, {"1970-01-01 00:00:01.5", 1500000, true}, {"1970-01-01T1:2:3", 3723000000, true}, {"1970-01-01 01:00", 3600000000, true},
                 {"1970-01-01 00:00:00.1234567", 123456, true}, {"1970-01-01 00:00:00Z", 0, true}, {"1970-01-01 00:00:00 +01:00", -3600000000, true},
                 {"1970-01-01 00:00:00.5 Europe/Paris", -3599500000, true}, {"1970-01-01 00:00:00 Nowhere/Land", 0, false}, {"1970-01-01 24:00:00", 0, false},
                 {"1970-01-01 00:60:00", 0, false}, {"1970-01-01x00:00:00", 0, false}, {"1970-01 00:00:00", 0, false}, {"", 0, false}, {"300000-01-01 00:00:00", 0, false},
                 {"1972-02-29T00:00:00.001Z", 68169600001000, true}, {"1970-02-29T00:00:00Z", 0, false}, {"1970-00-01T00:00:00", 0, false},
                 {"1970-01-00T00:00:00", 0, false}, {"1970-13-01T00:00:00", 0, false}, {"1970-01-01T00:00:60", 0, false}, {"197x-01-01T00:00:00", 0, false}};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        int64_t t = 0;
        assert_int_equal(sc_parse_timestamp(sc_str_c(cases[i].text), NULL, &t), cases[i].ok);
        if (cases[i].ok) assert_int_equal(t, cases[i].us);
    }
    int64_t t;
    assert_true(sc_parse_timestamp_ntz(SC_STR("1970-01-01 00:00:01 +05:00"), false, &t) && t == 1000000);
    assert_false(sc_parse_timestamp_ntz(SC_STR("1970-01-01 00:00:01 +05:00"), true, &t));
    assert_true(sc_parse_timestamp(SC_STR("10:11:12"), NULL, &t) && t > 365 * SC_DAY_US && t % SC_DAY_US == INT64_C(36672000000)); /* today */
    assert_false(sc_parse_timestamp_ntz(SC_STR("10:11:12"), false, &t));
    assert_true(sc_parse_time(SC_STR("23:59:59.999999999"), &t) && t == 86399999999999);
    assert_text(sc_text_time(out, 3600500000000), "01:00:00.5");
}

static void intervals_are_read_and_written(void **s) {
    (void)s;
    int32_t m;
    int64_t us;
    struct sc_interval i;
    assert_true(sc_parse_interval_ym(SC_STR("-1-2"), 0, 1, &m) && m == -14);
    assert_true(sc_parse_interval_ym(SC_STR("interval -'1-2' year to month"), 0, 1, &m) && m == -14);
    assert_true(sc_parse_interval_ym(SC_STR("-178956970-8"), 0, 1, &m) && m == INT32_MIN);
    assert_false(sc_parse_interval_ym(SC_STR("1-12"), 0, 1, &m));
    assert_false(sc_parse_interval_ym(SC_STR("178956970-8"), 0, 1, &m));
    assert_true(sc_parse_interval_dt(SC_STR("-106751991 04:00:54.775808"), 0, 3, &us) && us == INT64_MIN);
    assert_false(sc_parse_interval_dt(SC_STR("106751991 04:00:54.775808"), 0, 3, &us));
    assert_true(sc_parse_interval_dt(SC_STR("90"), 0, 0, &us) && us == 90 * SC_DAY_US);
    assert_true(sc_parse_interval_dt(SC_STR("INTERVAL '10:11.5' MINUTE TO SECOND"), 2, 3, &us) && us == 611500000);
    assert_false(sc_parse_interval_dt(SC_STR("INTERVAL '10:11.5' HOUR TO SECOND"), 2, 3, &us));
    assert_true(sc_parse_interval(SC_STR("interval 1 year 2 months -3 days 1.5 seconds 2 weeks"), &i));
    assert_int_equal(i.months, 14);
    assert_int_equal(i.days, 11);
    assert_int_equal(i.micros, 1500000);
    assert_false(sc_parse_interval(SC_STR("interval"), &i));
    assert_false(sc_parse_interval(SC_STR("1 fortnight"), &i));
    assert_false(sc_parse_interval(SC_STR("9999999999 years"), &i));
    assert_text(sc_text_interval_ym(out, -14, 0, 1, true), "INTERVAL '-1-2' YEAR TO MONTH");
    assert_text(sc_text_interval_ym(out, INT32_MIN, 0, 1, false), "-178956970-8");
    assert_text(sc_text_interval_dt(out, 2000000, 3, 3, true), "INTERVAL '02' SECOND");
    assert_text(sc_text_interval_dt(out, 4000000, 0, 3, false), "0 00:00:04.000000000");
    assert_text(sc_text_interval_dt(out, INT64_MIN, 0, 3, true), "INTERVAL '-106751991 04:00:54.775808' DAY TO SECOND");
    assert_text(sc_text_interval(out, (struct sc_interval){14, 3, 3723500000}), "1 years 2 months 3 days 1 hours 2 minutes 3.5 seconds");
    assert_text(sc_text_interval(out, (struct sc_interval){0, 0, -500000}), "-0.5 seconds");
    assert_text(sc_text_interval(out, (struct sc_interval){0}), "0 seconds");
}

static void numbers_are_read_as_casts_do(void **s) {
    (void)s;
    int64_t i;
    double d;
    bool b;
    assert_true(sc_parse_i64(SC_STR(" -9223372036854775808 "), false, &i) && i == INT64_MIN);
    assert_false(sc_parse_i64(SC_STR("9223372036854775808"), false, &i));
    assert_false(sc_parse_i64(SC_STR("1.5"), false, &i));
    assert_true(sc_parse_i64(SC_STR("1.5"), true, &i) && i == 1);
    assert_true(sc_parse_i64(SC_STR("-.5"), true, &i) && i == 0);
    assert_false(sc_parse_i64(SC_STR("+"), true, &i));
    assert_true(sc_parse_i64(SC_STR("."), true, &i) && i == 0); /* as in Spark */
    assert_true(sc_parse_f64(SC_STR("1.5E3"), &d) && d == 1500);
    assert_true(sc_parse_f64(SC_STR("1.5f"), &d) && d == 1.5);
    assert_true(sc_parse_f64(SC_STR("123456789012345678901234567890"), &d) && d == 123456789012345678901234567890.0);
    assert_true(sc_parse_f64(SC_STR("-INF"), &d) && isinf(d) && d < 0);
    assert_true(sc_parse_f64(SC_STR("nan"), &d) && isnan(d));
    assert_false(sc_parse_f64(SC_STR("0x10"), &d));
    assert_false(sc_parse_f64(SC_STR("e5"), &d));
    assert_true(sc_parse_bool(SC_STR(" Yes"), &b) && b);
    assert_false(sc_parse_bool(SC_STR("on"), &b));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(doubles_are_spelled_as_java_does),
        cmocka_unit_test(every_double_reads_back_equal_from_its_text),
        cmocka_unit_test(decimals_are_written_with_their_scale),
        cmocka_unit_test(decimals_are_read_with_exponents_and_rounded_half_up),
        cmocka_unit_test(wide_decimals_multiply_and_divide_exactly),
        cmocka_unit_test(division_undoes_multiplication),
        cmocka_unit_test(doubles_and_decimals_convert_as_spark_does),
        cmocka_unit_test(dates_are_read_and_written),
        cmocka_unit_test(zones_follow_the_system_database),
        cmocka_unit_test(timestamps_are_read_with_and_without_zones),
        cmocka_unit_test(intervals_are_read_and_written),
        cmocka_unit_test(numbers_are_read_as_casts_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
