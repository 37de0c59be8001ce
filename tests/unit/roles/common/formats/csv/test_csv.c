/* CSV: Spark's options and what odd text becomes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <zlib.h>

#include "tests/support/memory_file.h"
#include "tests/support/scan_text.h"

#define READ(...) sc_scan_text((struct sc_text_input){.format = "CSV", .text = __VA_ARGS__})

static void fields_come_apart_at_separators(void **s) {
    (void)s;
    assert_string_equal(READ("a,b\n1,2\n"), "_c0:string|_c1:string\na|b\n1|2\n");
    assert_string_equal(READ("a,b\r\n1,2\r3,4"), "_c0:string|_c1:string\na|b\n1|2\n3|4\n");
    assert_string_equal(READ("a|b\n|2\n", .options = {{"sep", "|"}, {"header", "true"}}), "a:string|b:string\nNULL|2\n");
    assert_string_equal(READ("a\tb\n\t\n\tc\n", .options = {{"delimiter", "\\t"}}), "_c0:string|_c1:string\na|b\nNULL|c\n");
    assert_string_equal(READ("\xef\xbb\xbf" "a,a,,A\n1,2,3,4", .options = {{"HEADER", "true"}}), "a0:string|a1:string|_c2:string|A3:string\n1|2|3|4\n");
    assert_string_equal(READ("\n  \n#x\na\n\n#y\nb", .options = {{"comment", "#"}}), "_c0:string\na\nb\n");
    assert_string_equal(READ("a;b;", .options = {{"lineSep", ";"}}), "_c0:string\na\nb\n");
    assert_string_equal(READ(" a , b \n", .options = {{"ignoreLeadingWhiteSpace", "true"}}), "_c0:string|_c1:string\na |b \n");
    assert_string_equal(READ(" a , \"b \" \n", .options = {{"ignoreLeadingWhiteSpace", "true"}, {"ignoreTrailingWhiteSpace", "true"}}),
                        "_c0:string|_c1:string\na|b \n");
    assert_string_equal(READ("", .n = 0), "\n");
}

static void quotes_protect_what_is_in_them(void **s) {
    (void)s;
    assert_string_equal(READ("\"a,b\",\"c \"\"d\"\" \\\"e\\\" \\\\ \\x\"\n"), "_c0:string|_c1:string\na,b|\"c \"\"d\"\" \\\"e\\\" \\\\ \\x\"\n");
    assert_string_equal(READ("\"a\" ,\"b\"c,d\"e\"\n"), "_c0:string|_c1:string|_c2:string\na|\"b\"c|d\"e\"\n");
    assert_string_equal(READ("\"a\nb\",c\n"), "_c0:string\na\nb\"\n");
    assert_string_equal(READ("\"a\nb\",c\n", .options = {{"multiLine", "true"}}), "_c0:string|_c1:string\na\nb|c\n");
    assert_string_equal(READ("'a,b',\"c\"\n", .options = {{"quote", "'"}}), "_c0:string|_c1:string\na,b|\"c\"\n");
    assert_string_equal(READ("\"a,b\"\n", .options = {{"quote", ""}}), "_c0:string|_c1:string\n\"a|b\"\n");
    assert_string_equal(READ("x,,\"\",-\n", .options = {{"nullValue", "-"}}), "_c0:string|_c1:string|_c2:string|_c3:string\nx|NULL||NULL\n");
}

/* Answers of Spark 4.2. */
static void values_that_go_on_behind_their_quotes(void **s) {
    (void)s;
    static const char *const cases[][4] = { /* text, escape, handling, fields */
        {"\"a\"\"b\",c", "\\", "STOP_AT_DELIMITER", "\"a\"\"b\"|c"}, {"\"a\"\"b\",c", "\"", "STOP_AT_DELIMITER", "a\"b|c"},
        {"\"a\"\"\",c", "\\", "STOP_AT_DELIMITER", "a\"\"|c"}, {"\"\"\"a\"\"\",c", "\\", "STOP_AT_DELIMITER", "\"\"\"a\"\"\"|c"},
        {"\"\"\"a\"\"\",c", "\"", "STOP_AT_DELIMITER", "\"a\"|c"}, {"\"a\" x,c", "\\", "STOP_AT_DELIMITER", "\"a\" x|c"},
        {"\"a\"b,\"c\",d", "\\", "STOP_AT_DELIMITER", "\"a\"b|c|d"}, {"\"a\\xb\",c", "\\", "STOP_AT_DELIMITER", "a\\xb|c"},
        {"\"a||\"b\",c", "|", "STOP_AT_DELIMITER", "\"a|\"b\"|c"}, {"\"a||\",c", "|", "STOP_AT_DELIMITER", "a||c"},
        {"\"a\"b,c\",d", "\\", "STOP_AT_CLOSING_QUOTE", "a\"b,c|d"}, {"\"a\"b,c\",d", "\\", "BACK_TO_DELIMITER", "ab,c|d"},
        {"\"a\"b,c", "\\", "SKIP_VALUE", "NULL|c"}, {"\"a\\", "\\", "STOP_AT_DELIMITER", "a"},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const char *got = READ(cases[i][0], .options = {{"escape", cases[i][1]}, {"unescapedQuoteHandling", cases[i][2]}});
        char want[64];
        snprintf(want, sizeof want, "%s\n", cases[i][3]);
        assert_string_equal(strchr(got, '\n') + 1, want);
    }
}

static void sparks_other_options(void **s) {
    (void)s;
    assert_string_equal(READ("a||b||c\n", .options = {{"sep", "||"}}), "_c0:string|_c1:string|_c2:string\na|b|c\n");
    assert_string_equal(READ("\"\",,-\n", .options = {{"nullValue", "-"}, {"emptyValue", "E"}}), "_c0:string|_c1:string|_c2:string\nE|NULL|NULL\n");
    assert_string_equal(READ("24.12.2020,\"1,000.5\"\n", .options = {{"dateFormat", "dd.MM.yyyy"}, {"inferSchema", "true"}}), "_c0:date|_c1:string\n2020-12-24|1,000.5\n");
    assert_string_equal(READ("\xff\xfe" "a\0,\0\xe9\0\n\0", .n = 10, .options = {{"encoding", "UTF-16"}}), "_c0:string|_c1:string\na|\xc3\xa9\n");
    assert_string_equal(READ("a,\xe9\n", .options = {{"encoding", "ISO-8859-1"}}), "_c0:string|_c1:string\na|\xc3\xa9\n");
    assert_string_equal(READ("a,b\n1,2\n", .options = {{"header", "true"}, {"maxColumns", "1"}}), "FAILED_READ_FILE.CORRUPT");
}

static void types_are_inferred_in_sparks_order(void **s) {
    (void)s;
    assert_string_equal(READ("i,l,d,f,b,day,t,s,n\n1,1,1,1,true,2024-02-29,2024-01-01,1,\n-2,3000000000,99999999999999999999,2.5,FALSE,2024-03-01,2024-01-01 10:00:00,x,\n",
                             .options = {{"header", "true"}, {"inferSchema", "true"}}),
                        "i:int|l:bigint|d:decimal(20,0)|f:double|b:boolean|day:date|t:timestamp|s:string|n:string\n"
                        "1|1|1|1.0|true|2024-02-29|2024-01-01 00:00:00|1|NULL\n"
                        "-2|3000000000|99999999999999999999|2.5|false|2024-03-01|2024-01-01 10:00:00|x|NULL\n");
    assert_string_equal(READ("1\ntrue\n", .options = {{"inferSchema", "true"}}), "_c0:string\n1\ntrue\n");
    assert_string_equal(READ("NaN\n-Inf\n1\n", .options = {{"inferSchema", "true"}}), "_c0:double\nNaN\n-Infinity\n1.0\n");
}

static void the_mode_decides_about_malformed_records(void **s) {
    (void)s;
    static const char text[] = "a,b\n1,x\nz,y\n3\n4,u,v\n";
    const enum sc_type_id types[8] = {SC_T_INT, SC_T_STRING};
    struct sc_text_input in = {.format = "csv", .text = text, .options = {{"header", "true"}}, .types = {types[0], types[1]}};
    assert_string_equal(sc_scan_text(in), "a:int|b:string\n1|x\nNULL|y\n3|NULL\n4|u\n");
    in.options[1][0] = "mode";
    in.options[1][1] = "dropMalformed";
    assert_string_equal(sc_scan_text(in), "a:int|b:string\n1|x\n");
    in.options[1][1] = "FAILFAST";
    assert_string_equal(sc_scan_text(in), "MALFORMED_RECORD_IN_PARSING.WITHOUT_SUGGESTION");
}

static void bad_options_are_refused(void **s) {
    (void)s;
    assert_string_equal(READ("a", .options = {{"header", "yes"}}), "INVALID_ARGUMENT");
    assert_string_equal(READ("a", .options = {{"mode", "x"}}), "_c0:string\na\n"); /* PERMISSIVE */
    assert_string_equal(READ("a", .options = {{"sep", ""}}), "INVALID_ARGUMENT");
    assert_string_equal(READ("a", .options = {{"encoding", "klingon"}}), "INVALID_PARAMETER_VALUE.CHARSET");
    assert_string_equal(READ("a", .options = {{"dateFormat", "A"}}), "INVALID_DATETIME_PATTERN.ILLEGAL_CHARACTER");
    assert_string_equal(READ("a", .options = {{"unescapedQuoteHandling", "x"}}), "INVALID_ARGUMENT");
    assert_string_equal(READ("a", .options = {{"unheardOf", "1"}}), "_c0:string\na\n");
    assert_string_equal(READ("a", .path = "x.csv.bz2"), "FAILED_READ_FILE.CORRUPT");
    assert_string_equal(READ("a", .path = "x.csv.gz"), "FAILED_READ_FILE.CORRUPT");
}

/* Whatever the splits and the batches: each record once, in order. */
static void every_split_gives_its_own_records(void **s) {
    (void)s;
    char text[600] = "", want[1200] = "_c0:string|_c1:string\n";
    for (int i = 0; i < 40; i++) {
        sprintf(text + strlen(text), "%d,%s%s", i, i % 3 ? "" : "\"q,\"", i % 5 ? "\n" : "\r\n");
        sprintf(want + strlen(want), "%d|%s\n", i, i % 3 ? "NULL" : "q,");
    }
    for (uint64_t split = 8; split < 100; split++)
        for (uint32_t batch = 1; batch < 50; batch += 7) assert_string_equal(READ(text, .split = split, .batch_rows = batch), want);
}

static void long_records_and_gzip_are_read_whole(void **s) {
    (void)s;
    static char text[3 << 20], packed[1 << 16];
    size_t n = 0;
    for (int i = 0; i < 3; i++) {
        memset(text + n, 'a' + i, 700000);
        n += 700000;
        text[n++] = i == 2 ? '\n' : ',';
    }
    memcpy(text + n, "1,2,3\n", 7);
    const struct sc_format *f = sc_format_find(SC_STR("csv"));
    z_stream z = {.next_in = (unsigned char *)text, .avail_in = (uInt)(n + 6), .next_out = (unsigned char *)packed, .avail_out = sizeof packed};
    assert_int_equal(deflateInit2(&z, 6, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY), Z_OK);
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    for (int gz = 0; gz < 2; gz++) {
        struct sc_memory_file m;
        size_t size = gz ? z.total_out : n + 6;
        struct sc_reader_env env = {.storage = sc_memory_file(&m, gz ? packed : text, size)};
        struct sc_field fields[3] = {{SC_STR("a"), sc_type_of(SC_T_STRING), true}, {SC_STR("b"), sc_type_of(SC_T_STRING), true}, {SC_STR("c"), sc_type_of(SC_T_STRING), true}};
        struct sc_split split = {.path = gz ? SC_STR("x.gz") : SC_STR("x"), .len = size, .file_size = size};
        struct sc_scan scan_ = {.table = {3, fields}, .splits = &split, .n_splits = 1};
        struct sc_scan_reader *r;
        struct sc_batch *b;
        size_t bytes = 0, rows = 0;
        assert_null(f->open(&scan_, &split, &env, &r));
        while (!f->next(r, &b) && b) {
            rows += sc_batch_count(b);
            for (uint32_t c = 0; c < 3; c++)
                for (uint32_t i = 0; i < b->rows; i++) bytes += ((struct sc_strv *)b->cols[c].data)[i].n;
        }
        f->close(r);
        assert_int_equal(rows, 2);
        assert_int_equal(bytes, 2100003);
    }
    deflateEnd(&z);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_come_apart_at_separators),       cmocka_unit_test(quotes_protect_what_is_in_them),
        cmocka_unit_test(values_that_go_on_behind_their_quotes),
        cmocka_unit_test(sparks_other_options),
        cmocka_unit_test(types_are_inferred_in_sparks_order),    cmocka_unit_test(the_mode_decides_about_malformed_records),
        cmocka_unit_test(bad_options_are_refused),               cmocka_unit_test(every_split_gives_its_own_records),
        cmocka_unit_test(long_records_and_gzip_are_read_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
