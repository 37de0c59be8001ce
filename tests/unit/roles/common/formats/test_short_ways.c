/* CSV and JSON have short ways for what is usual. On random texts, nearly usual ones above all, they give what the long ways give. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rand.h"
#include "roles/common/serde/csv/index.h"
#include "roles/common/value/numeral.h"
#include "tests/support/scan_text.h"

static struct sc_rand dice;

#define BELOW(n) ((uint32_t)sc_rand_below(&dice, n))
#define ONE_OF(...) (((const char *const[]){__VA_ARGS__})[BELOW(sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))])
#define RARELY(usual, ...) (BELOW(30) ? (usual) : ONE_OF(__VA_ARGS__))

static void put(struct sc_buf *b, const char *s) { sc_put_bytes(b, s, strlen(s)); }

static void numerals_are_what_the_parsers_say(void **s) {
    (void)s;
    static const enum sc_type_id ids[] = {SC_T_BYTE, SC_T_SHORT, SC_T_INT, SC_T_LONG, SC_T_DOUBLE, SC_T_DECIMAL, SC_T_DECIMAL};
    uint32_t taken[SC_COUNTOF(ids)] = {0};
    sc_rand_seed(&dice, 1);
    for (int round = 0; round < 500000; round++) {
        char p[32];
        const struct sc_str text = {p, BELOW(1 + BELOW(22))};
        for (size_t i = 0; i < sizeof p; i++) p[i] = BELOW(40) ? "0012345678999."[BELOW(14)] : (char)BELOW(256);
        if (!BELOW(3)) p[0] = '-';
        uint32_t k = BELOW(SC_COUNTOF(ids));
        struct sc_type t = {.id = ids[k], .precision = (uint8_t)(1 + BELOW(SC_DECIMAL_MAX))};
        t.scale = (uint8_t)BELOW(t.precision + 1u);
        struct sc_numeral x;
        sc_i128 got = 0, want = 0;
        if (!sc_numeral_read(text, &x) || !sc_numeral_store(&x, ids[k], &t, &got)) continue;
        taken[k]++;
        if (!sc_forms_value(&(struct sc_forms){0}, &t, text, NULL, &want) || got != want) fail_msg(SC_STR_FMT " as type %d (%d,%d)", SC_STR_ARG(text), t.id, t.precision, t.scale);
    }
    for (size_t k = 0; k < SC_COUNTOF(ids); k++) assert_true(taken[k] > 5000);
}

static void strings_have_zeros_behind_them(void **s) {
    (void)s;
    static const char p[] = "abcdefghijklmnopqrstuvwxyz";
    for (uint32_t n = 0; n < sizeof p; n++) {
        struct sc_strv got, want = sc_strv_make(p, n);
        sc_strv_store_padded(&got, p, (uint32_t)n);
        assert_memory_equal(&got, &want, sizeof got);
    }
}

static void the_index_ends_before_an_odd_record(void **s) {
    (void)s;
    static const char *const odd[] = {"a\"b\"\n", "\"a\"b\n", "\"a\\\"\n", "\"a\nb\"\n", "a\rb\n", "\n", " \n", "#\n", "no end"};
    static struct sc_csv_index x;
    const struct sc_csv_options o = {.sep = SC_STR(","), .quote = '"', .escape = '\\', .comment = '#', .max_columns = 9, .max_chars = -1};
    assert_true(sc_csv_index_suits(&o));
    for (size_t i = 0; i < SC_COUNTOF(odd); i++)
        for (int width = 1; width <= 64; width++) {
            char text[256] = {0};
            struct sc_csv_scan scan = {.options = &o, .buf = text, .n = (size_t)snprintf(text, sizeof text, "%0*d,\"a,b\"\r\n,\\\n%s", width, 1, odd[i])};
            sc_csv_index_make(&x, &scan, 9, UINT64_MAX);
            assert_int_equal(x.n, 2);
            assert_string_equal(text + sc_csv_index_bytes(&x, 2), odd[i]);
        }
}

/* Columns: int, bigint, double, date, string. */
static const char *value(uint32_t column) {
    switch (BELOW(30) ? column : BELOW(6)) {
    case 0: return ONE_OF("0", "7", "-12", "2147483647", "99999999");
    case 1: return ONE_OF("1", "-0", "2147483648", "123456789012345678", "-9223372036854775808");
    case 2: return ONE_OF("0.1", "-0.0", "12345.67", "7", "1e3", "9007199254740993.5");
    case 3: return ONE_OF("\"2024-02-29\"", "\"1970-01-01\"", "\"2024-3-4\"", "\"2024-03-04\"");
    case 4: return ONE_OF("\"\"", "\"a,b\"", "\"twelve bytes\"", "\"thirteen bytes, {and} more\"", "null");
    default: return ONE_OF("", " ", "01", "-", "1.", ".5", "+1", "1 2", "\"", "x\"y", "\"a\"\"b\"", "\"a\\\"b\"", "\"a\\tb\"", "\"a\nb\"", "\"a\r\"", "\"a\" ", "\"a\"b", "'a'", "#", "\"2023-02-29\"", "\"7\"");
    }
}

static struct sc_text_input any_input(const char *format, const struct sc_buf *text) {
    return (struct sc_text_input){format, (const char *)text->p, text->n, .batch_rows = 1 + BELOW(200), .split = BELOW(2) ? 0 : text->n / (1 + BELOW(20)) + 1,
                                  .types = {SC_T_INT, SC_T_LONG, SC_T_DOUBLE, SC_T_DATE, SC_T_STRING, SC_T_STRING},
                                  .options = {{"mode", ONE_OF("PERMISSIVE", "PERMISSIVE", "DROPMALFORMED", "FAILFAST")}, {RARELY("none", "dateFormat"), "yyyy-dd-MM"}}};
}

static void give_the_same(struct sc_text_input a, struct sc_text_input b) {
    char *want = strdup(sc_scan_text(b));
    if (strcmp(sc_scan_text(a), want)) fprintf(stderr, "%.*s\n", (int)a.n, a.text);
    assert_string_equal(sc_scan_text(a), want);
    free(want);
}

static void csv_by_columns_is_csv_by_records(void **s) {
    (void)s;
    static const char *const options[][2] = {{"multiLine", "true"}, {"escape", "\""}, {"quote", ""}, {"comment", "#"}, {"nullValue", "7"}, {"nullValue", "null"},
                                             {"emptyValue", "1"}, {"nanValue", "7"}, {"maxColumns", "6"}, {"columnNameOfCorruptRecord", "_c5"}, {"header", "true"}};
    sc_rand_seed(&dice, 2);
    for (int round = 0; round < 4000; round++) {
        struct sc_buf text = {0};
        const char *end = ONE_OF("\n", "\r\n");
        put(&text, ONE_OF("1,2,3,2000-01-01,e\n", "1,2,3,2000-01-01,e,f\n"));
        for (uint32_t n = 5 * BELOW(1 + BELOW(200)), i = 0; i < n; i++) {
            put(&text, value(i % 5));
            put(&text, i % 5 < 4 ? "," : RARELY(end, "\r", "\n\n", ",\n", "\n1\n", "\n \n", "\n#,\n", ""));
        }
        struct sc_text_input in = any_input("csv", &text);
        for (int i = 2; i < 4; i++) memcpy(in.options[i], options[BELOW(SC_COUNTOF(options))], sizeof *options);
        struct sc_text_input by_records = in;
        by_records.options[4][0] = "maxCharsPerColumn"; /* which the index does not count */
        by_records.options[4][1] = "1000000";
        give_the_same(in, by_records);
        sc_buf_free(&text);
    }
}

static void json_is_the_same_with_unusual_blanks(void **s) {
    (void)s;
    static const char *const names[] = {"\"A\"", "\"Bbbbb\"", "\"Ccccccccc\"", "\"Ddddddddddddddddddd\"", "\"E\""};
    sc_rand_seed(&dice, 3);
    for (int round = 0; round < 4000; round++) {
        struct sc_buf text = {0}, other = {0};
        put(&text, "{\"A\":1,\"Bbbbb\":1,\"Ccccccccc\":1,\"Ddddddddddddddddddd\":null,\"E\":1}\n");
        for (uint32_t n = 6 * BELOW(40), i = 0; i < n; i++) {
            uint32_t column = BELOW(5);
            put(&text, i % 6 ? RARELY(ONE_OF(",", ", "), ",,", " ,", "", ",x") : "{");
            put(&text, RARELY(names[column], "\"\\u0041\"", "'A'"));
            put(&text, RARELY(ONE_OF(":", ": "), "::", ",", ":  "));
            put(&text, value(column));
            if (i % 6 == 5) put(&text, RARELY("}\n", ",}\n", "\n", ",\n"));
        }
        for (size_t i = 0; i < text.n; i++) {
            if (text.p[i] == ':') put(&other, " ");
            sc_put_bytes(&other, text.p + i, 1);
        }
        struct sc_text_input in = any_input("json", &text);
        in.options[0][1] = "DROPMALFORMED"; /* their text would differ */
        in.split = 0;
        struct sc_text_input by_tokens = in;
        by_tokens.text = (const char *)other.p;
        by_tokens.n = other.n;
        give_the_same(in, by_tokens);
        sc_buf_free(&text);
        sc_buf_free(&other);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numerals_are_what_the_parsers_say),
        cmocka_unit_test(strings_have_zeros_behind_them),
        cmocka_unit_test(the_index_ends_before_an_odd_record),
        cmocka_unit_test(csv_by_columns_is_csv_by_records),
        cmocka_unit_test(json_is_the_same_with_unusual_blanks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
