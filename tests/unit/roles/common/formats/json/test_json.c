/* JSON files, and text and binary ones: Spark's options and what odd text becomes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/scan_text.h"

#define READ(...) sc_scan_text((struct sc_text_input){.format = "json", .text = __VA_ARGS__})

static void records_share_a_type(void **s) {
    (void)s;
    assert_string_equal(READ("{\"b\":1,\"a\":\"x\"}\n{\"a\":null,\"b\":2.5,\"c\":[1,null]}\r\n"), "a:string|b:double|c:array<bigint>\nx|1.0|NULL\nNULL|2.5|[1,null]\n");
    assert_string_equal(READ("{\"a\":12345678901234567890,\"b\":{\"y\":1,\"x\":true}}\n{\"a\":1,\"b\":{\"z\":\"\"}}"),
                        "a:decimal(20,0)|b:struct<x:boolean,y:bigint,z:string>\n12345678901234567890|{\"x\":true,\"y\":1,\"z\":null}\n1|{\"x\":null,\"y\":null,\"z\":\"\"}\n");
    assert_string_equal(READ("[{\"a\":1},{\"a\":2}]\n{\"a\":3}"), "a:bigint\n1\n2\n3\n");
    assert_string_equal(READ("{\"a\":1,\"b\":true}\n{\"a\":\"x\",\"b\":[1]}"), "a:string|b:string\n1|true\nx|[1]\n");
    assert_string_equal(READ("\n \n"), "\n");
    assert_string_equal(READ("{\"a\":1.50,\"b\":\"2\"}", .options = {{"primitivesAsString", "true"}}), "a:string|b:string\n1.50|2\n");
    assert_string_equal(READ("{\"a\":1.50,\"b\":\"2\"}", .options = {{"prefersDecimal", "true"}}), "a:decimal(3,2)|b:decimal(1,0)\n1.50|2\n");
    assert_string_equal(READ("{\"a\":1}\n\n[1, 2]\nx", .options = {{"singleVariantColumn", "v"}}), "v:variant\n{\"a\":1}\n[1,2]\nNULL\n");
}

static void malformed_records_go_to_their_column(void **s) {
    (void)s;
    static const char text[] = "{\"a\":1}\n{\"a\":\n{\"a\":2} x\n{\"a\":01}\nnull\n";
    assert_string_equal(READ(text), "_corrupt_record:string|a:bigint\nNULL|1\n{\"a\":|NULL\nNULL|2\n{\"a\":01}|NULL\nnull|NULL\n");
    assert_string_equal(READ(text, .options = {{"mode", "DROPMALFORMED"}}), "a:bigint\n1\n2\n");
    assert_string_equal(READ(text, .options = {{"mode", "FAILFAST"}}), "MALFORMED_RECORD_IN_PARSING.WITHOUT_SUGGESTION");
    assert_string_equal(READ("{\"a\":01}", .options = {{"allowNumericLeadingZeros", "true"}}), "a:bigint\n1\n");
}

static void relaxed_syntax(void **s) {
    (void)s;
    assert_string_equal(READ("{'a':'x\"y','b':\"it's\"}"), "a:string|b:string\nx\"y|it's\n");
    assert_string_equal(READ("{a:1}", .options = {{"allowUnquotedFieldNames", "true"}}), "a:bigint\n1\n");
    assert_string_equal(READ("{/* { */\"a\":\"//\"}// x", .options = {{"allowComments", "true"}}), "a:string\n//\n");
    assert_string_equal(READ("{\"a\":\"\\x\"}", .options = {{"allowBackslashEscapingAnyCharacter", "true"}}), "a:string\nx\n");
    assert_string_equal(READ("{\"a\":\"\t\"}", .options = {{"allowUnquotedControlChars", "true"}}), "a:string\n\t\n");
    assert_string_equal(READ("{\"a\":NaN}\n{\"a\":-INF}"), "a:double\nNaN\n-Infinity\n");
    assert_string_equal(READ("{\"a\":\"\\u00e9\\ud83d\\ude00\\ud83d\\n\\\\\"}"), "a:string\n\xc3\xa9\xf0\x9f\x98\x80?\n\\\n");
}

static void a_file_is_one_text_with_multiline(void **s) {
    (void)s;
    assert_string_equal(READ("[\n{\"a\":\n1},\n{\"a\":2}\n]", .options = {{"multiLine", "true"}}, .batch_rows = 1), "a:bigint\n1\n2\n");
    assert_string_equal(READ("{\n\"a\": 1}", .options = {{"multiLine", "true"}}), "a:bigint\n1\n");
}

/* Whatever the splits and the batches: each record once, in order; strings beyond a block's end, quotes behind backslashes. */
static void every_split_gives_its_own_records(void **s) {
    (void)s;
    static char text[6000], want[6000];
    strcpy(want, "i:bigint|s:string\n");
    text[0] = 0;
    for (int i = 0; i < 40; i++) {
        sprintf(text + strlen(text), "{\"s\":\"%.*s\\\\\\\"{\",\"i\":%d}%s", i * 2, "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", i, i % 5 ? "\n" : "\r\n");
        sprintf(want + strlen(want), "%d|%.*s\\\"{\n", i, i * 2, "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx");
    }
    for (uint64_t split = 70; split < 400; split += 17)
        for (uint32_t batch = 1; batch < 50; batch += 19) assert_string_equal(READ(text, .split = split, .batch_rows = batch), want);
}

static void text_files_are_lines(void **s) {
    (void)s;
    assert_string_equal(sc_scan_text((struct sc_text_input){.format = "text", .text = "a\n\nb\r\nc"}), "value:string\na\n\nb\nc\n");
    assert_string_equal(sc_scan_text((struct sc_text_input){.format = "text", .text = "a\nb--c", .options = {{"lineSep", "--"}}}), "value:string\na\nb\nc\n");
    assert_string_equal(sc_scan_text((struct sc_text_input){.format = "text", .text = "a\nb", .options = {{"wholetext", "true"}}}), "value:string\na\nb\n");
}

static void binary_files_are_rows(void **s) {
    (void)s;
    assert_string_equal(sc_scan_text((struct sc_text_input){.format = "binaryfile", .text = "a,b", .path = "/x/y.bin"}),
                        "path:string|modificationTime:timestamp|length:bigint|content:binary\nfile:/x/y.bin|1970-01-01 00:00:00|3|a,b\n");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_share_a_type), cmocka_unit_test(malformed_records_go_to_their_column), cmocka_unit_test(relaxed_syntax),
        cmocka_unit_test(a_file_is_one_text_with_multiline), cmocka_unit_test(every_split_gives_its_own_records), cmocka_unit_test(text_files_are_lines),
        cmocka_unit_test(binary_files_are_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
