/* The encodings of gRPC's header values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/grpc/metadata.h"

static void timeouts_round_up(void **state) {
    (void)state;
    const struct {
        const char *text;
        sc_ms ms;
    } valid[] = {{"0m", 0}, {"1n", 1}, {"1001u", 2}, {"7S", 7000}, {"2M", 120000}, {"99999999H", 359999996400000}};
    const char *const malformed[] = {"", "S", "5", "5s", "-5S", "123456789S", "1 S"};
    sc_ms ms = -1;
    for (size_t i = 0; i < SC_COUNTOF(valid); i++) {
        assert_true(sc_grpc_parse_timeout(sc_str_c(valid[i].text), &ms));
        assert_int_equal(ms, valid[i].ms);
    }
    for (size_t i = 0; i < SC_COUNTOF(malformed); i++)
        assert_false(sc_grpc_parse_timeout(sc_str_c(malformed[i]), &ms));
}

static void only_grpc_content_types_count(void **state) {
    (void)state;
    assert_true(sc_grpc_is_content_type(SC_STR("application/grpc")));
    assert_true(sc_grpc_is_content_type(SC_STR("application/grpc+proto")));
    assert_false(sc_grpc_is_content_type(SC_STR("application/grpc-web")));
    assert_false(sc_grpc_is_content_type(SC_STR("text/plain")));
}

static void tokens_match_exactly(void **state) {
    (void)state;
    assert_true(sc_grpc_has_token(SC_STR("bearer  abc"), "abc"));
    assert_false(sc_grpc_has_token(SC_STR("Bearer ab"), "abc"));
    assert_false(sc_grpc_has_token(SC_STR("Bearer abcd"), "abc"));
    assert_false(sc_grpc_has_token(SC_STR("Bearer ABC"), "abc"));
    assert_false(sc_grpc_has_token(SC_STR("abc"), "abc"));
    assert_false(sc_grpc_has_token(SC_STR("Bearer "), ""));
    assert_false(sc_grpc_has_token(SC_STR("Bearer "), NULL));
}

static void status_values_are_encoded(void **state) {
    (void)state;
    struct sc_buf b = {0};
    sc_grpc_put_message(&b, SC_STR(" 5% \xc3\xa9\n "));
    sc_put_u8(&b, '|');
    sc_grpc_put_binary(&b, SC_STR("\xff\xfe\0a"));
    sc_put_u8(&b, 0);
    assert_string_equal(b.p, "%205%25 %C3%A9%0A%20|//4AYQ");
    sc_buf_free(&b);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(timeouts_round_up),
        cmocka_unit_test(only_grpc_content_types_count),
        cmocka_unit_test(tokens_match_exactly),
        cmocka_unit_test(status_values_are_encoded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
