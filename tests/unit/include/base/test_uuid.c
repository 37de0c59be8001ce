/* Making and checking UUIDs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/uuid.h"

static void assert_version(const char *text, char version) {
    assert_true(sc_uuid_is_valid(sc_str_c(text)));
    assert_int_equal(text[14], version);
    assert_non_null(strchr("89ab", text[19]));
}

static void new_ones_differ_and_have_their_version(void **state) {
    (void)state;
    struct sc_rand random;
    sc_rand_seed(&random, 1);
    for (int i = 0; i < 100; i++) {
        struct sc_uuid a = sc_uuid_random(&random), b = sc_uuid_random(&random);
        assert_version(a.text, '4');
        assert_string_not_equal(a.text, b.text);
        assert_null(sc_uuid_new(a.text));
        assert_null(sc_uuid_new(b.text));
        assert_version(a.text, '7');
        assert_string_not_equal(a.text, b.text);
    }
}

static void only_the_standard_form_is_parsed(void **state) {
    (void)state;
    const char *valid = "01234567-89ab-cdef-ABCD-EF0123456789";
    const char *const invalid[] = {NULL,
                                   "",
                                   "01234567-89ab-cdef-ABCD-EF012345678",
                                   "01234567-89ab-cdef-ABCD-EF01234567890",
                                   "0123456-789ab-cdef-ABCD-EF0123456789",
                                   "g1234567-89ab-cdef-ABCD-EF0123456789"};
    struct sc_uuid id;
    assert_true(sc_uuid_parse(valid, &id));
    for (size_t i = 0; i < SC_COUNTOF(invalid); i++)
        assert_false(sc_uuid_parse(invalid[i], &id));
    assert_string_equal(id.text, valid);
    assert_false(sc_uuid_is_valid(SC_STR("01234567-89ab-cdef-ABCD-EF012345678\0")));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_ones_differ_and_have_their_version),
        cmocka_unit_test(only_the_standard_form_is_parsed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
