/* Commas, numbers, strings and failure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/json_writer.h"

/* Frees the buffer. */
static void assert_written(struct sc_buf *out, const char *expected) {
    sc_put_u8(out, 0);
    assert_false(out->failed);
    assert_string_equal((const char *)out->p, expected);
    sc_buf_free(out);
}

static void put_document(struct sc_buf *out) {
    sc_json_open(out, NULL, '{');
    sc_json_open(out, "a", '[');
    sc_json_open(out, NULL, '{');
    sc_json_close(out, '}');
    sc_json_string(out, NULL, "[");
    sc_json_bool(out, NULL, true);
    sc_json_close(out, ']');
    sc_json_key(out, SC_STR("\":"));
    sc_json_literal(out, NULL, "[]");
    sc_json_int(out, "b", -1);
    sc_json_close(out, '}');
}

static void commas_separate_values_but_not_lines(void **state) {
    (void)state;
    struct sc_buf out = {0};
    put_document(&out);
    sc_put_u8(&out, '\n');
    sc_json_bool(&out, NULL, false);
    assert_written(&out, "{\"a\":[{},\"[\",true],\"\\\":\":[],\"b\":-1}\nfalse");
}

static void numbers_reach_their_limits(void **state) {
    (void)state;
    struct sc_buf out = {0};
    sc_json_int(&out, NULL, INT64_MIN);
    sc_json_int(&out, NULL, 0);
    sc_json_uint(&out, NULL, UINT64_MAX);
    sc_json_quoted_uint(&out, NULL, UINT64_MAX);
    sc_json_double(&out, NULL, 2);
    sc_json_double(&out, NULL, 1e300);
    assert_written(&out, "-9223372036854775808,0,9223372036854775807,\"18446744073709551615\",2.0,1e+300");
}

static void strings_may_be_absent_or_malformed(void **state) {
    (void)state;
    struct sc_buf out = {0};
    sc_json_optional(&out, "a", NULL);
    sc_json_string(&out, "b", NULL);
    sc_json_nullable(&out, "c", (struct sc_str){0});
    sc_json_nullable(&out, "d", SC_STR("\0\n\xff"));
    assert_written(&out, "\"b\":\"\",\"c\":null,\"d\":\"\\u0000\\u000a\xef\xbf\xbd\"");
}

static void a_splice_brings_items_and_failure(void **state) {
    (void)state;
    struct sc_buf out = {0}, items = {0};
    sc_json_int(&out, NULL, 1);
    sc_json_splice(&out, &items);
    sc_json_int(&items, NULL, 2);
    sc_json_splice(&out, &items);
    assert_written(&out, "1,2");
    items.failed = true;
    sc_json_splice(&out, &items);
    assert_true(out.failed);
    sc_buf_free(&items);
}

static void a_buffer_that_is_too_small_fails(void **state) {
    (void)state;
    struct sc_buf whole = {0};
    put_document(&whole);
    for (size_t limit = 1; limit <= whole.n; limit++) {
        struct sc_buf out = {.limit = limit};
        put_document(&out);
        assert_int_equal(out.failed, limit < whole.n);
        sc_buf_free(&out);
    }
    sc_buf_free(&whole);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commas_separate_values_but_not_lines), cmocka_unit_test(numbers_reach_their_limits),
        cmocka_unit_test(strings_may_be_absent_or_malformed),   cmocka_unit_test(a_splice_brings_items_and_failure),
        cmocka_unit_test(a_buffer_that_is_too_small_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
