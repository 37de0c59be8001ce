/* Splitting and percent-encoding. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/uri.h"

static void assert_part(struct sc_str part, const char *expected) {
    assert_int_equal(part.p != NULL, expected != NULL);
    assert_true(sc_str_eq(part, sc_str_c(expected)));
}

static void absent_parts_differ_from_empty_ones(void **state) {
    (void)state;
    const struct {
        const char *text, *scheme, *authority, *user, *host, *port, *path;
    } cases[] = {
        {"https://u:p@q@h:1/a@b:c?d", "https", "u:p@q@h:1", "u:p@q", "h", "1", "/a@b:c?d"},
        {"h:9000/a", NULL, "h:9000", NULL, "h", "9000", "/a"},
        {"http://[::1]", "http", "[::1]", NULL, "[::1]", NULL, ""},
        {"http://[::1]:80/", "http", "[::1]:80", NULL, "[::1]", "80", "/"},
        {"file:///a", "file", "", NULL, "", NULL, "/a"},
        {"://@:", "", "@:", "", "", "", ""},
        {"", NULL, "", NULL, "", NULL, ""},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const struct sc_uri uri = sc_uri_split(cases[i].text);
        assert_int_equal(sc_uri_has_scheme(cases[i].text), cases[i].scheme != NULL);
        assert_part(uri.scheme, cases[i].scheme);
        assert_part(uri.authority, cases[i].authority);
        assert_part(uri.user, cases[i].user);
        assert_part(uri.host, cases[i].host);
        assert_part(uri.port, cases[i].port);
        assert_part(uri.path, cases[i].path);
    }
}

static void the_caller_selects_what_is_encoded(void **state) {
    (void)state;
    const struct sc_str text = SC_STR("aZ9-._~/ +%\0\xff");
    char encoded[64];
    struct sc_buf out = {0};
    sc_uri_encode(encoded, text, sc_uri_is_unreserved);
    assert_string_equal(encoded, "aZ9-._~%2F%20%2B%25%00%FF");
    sc_uri_put_encoded(&out, text, sc_uri_is_unreserved_or_slash);
    assert_part((struct sc_str){(const char *)out.p, out.n}, "aZ9-._~/%20%2B%25%00%FF");
    sc_buf_free(&out);
}

static void every_byte_comes_back(void **state) {
    (void)state;
    for (int i = 0; i < 256; i++) {
        char byte = (char)i, encoded[4], decoded[4];
        size_t n = sc_uri_encode(encoded, (struct sc_str){&byte, 1}, sc_uri_is_unreserved);
        assert_int_equal(sc_uri_decode(decoded, (struct sc_str){encoded, n}, true), 1);
        assert_memory_equal(decoded, &byte, 1);
    }
}

static void malformed_escapes_stay(void **state) {
    (void)state;
    char decoded[32];
    sc_uri_decode(decoded, SC_STR("%2f+%g1%1g%%41%"), false);
    assert_string_equal(decoded, "/+%g1%1g%A%");
    sc_uri_decode(decoded, (struct sc_str){"+%41", 3}, true);
    assert_string_equal(decoded, " %4");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(absent_parts_differ_from_empty_ones),
        cmocka_unit_test(the_caller_selects_what_is_encoded),
        cmocka_unit_test(every_byte_comes_back),
        cmocka_unit_test(malformed_escapes_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
