/* Names in any case. What is expected is what Java's equalsIgnoreCase and toLowerCase(Locale.ROOT) answer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/name_index.h"

static void both_comparisons_are_those_of_java(void **state) {
    (void)state;
    static const struct {
        const char *a, *b;
        bool is_equal, has_same_lower;
    } cases[] = {
        {"", "", true, true},
        {"Id", "iD", true, true},
        {"id", "ids", false, false},
        {"[", "{", false, false},
        {"année", "ANNÉE", true, true},
        {"annee", "ANNÉE", false, false},
        {"É", "éa", false, false},
        {"名前a", "名前A", true, true},
        {"\u212am", "KM", true, true}, /* the Kelvin sign: three bytes and one */
        {"Ⱥ", "ⱥ", true, true},        /* two and three */
        {"\U00010400", "\U00010428", true, true},
        {"straße", "STRASSE", false, false},
        {"sıra", "SIRA", true, false},
        {"İ", "i", true, false},
        {"İ", "i\u0307", false, true},
        {"ΟΔΟΣ", "οδος", true, true},
        {"ΟΔΟΣ", "οδοσ", true, false},
        {"\xc9", "\xe9", false, false}, /* no UTF-8 */
        {"É\xc3", "é\xc3", true, true},
    };
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const struct sc_str a = sc_str_c(cases[i].a), b = sc_str_c(cases[i].b);
        assert_int_equal(sc_name_eq(a, b), cases[i].is_equal);
        assert_int_equal(sc_name_eq(b, a), cases[i].is_equal);
        assert_int_equal(sc_name_lower_eq(a, b), cases[i].has_same_lower);
        assert_int_equal(sc_name_compare(a, b) == 0, cases[i].has_same_lower);
        assert_int_equal(sc_name_compare(a, b), -sc_name_compare(b, a));
        if (cases[i].has_same_lower)
            assert_int_equal(sc_name_hash(a), sc_name_hash(b));
    }
}

static void lower_case_may_be_longer(void **state) {
    (void)state;
    static const char *const cases[][2] = {
        {"", ""},   {"ANNÉE", "année"},   {"ȺȺȺ", "ⱥⱥⱥ"},       {"İİ", "i\u0307i\u0307"},
        {"Σ", "σ"}, {"ΟΔΟΣ Α", "οδος α"}, {"ΟΔΟΣ_Α", "οδοσ_α"}, {"\xffZ", "\xffz"},
    };
    struct sc_arena a = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        const struct sc_str lower = sc_name_lower(&a, sc_str_c(cases[i][0]));
        assert_string_equal(lower.p, cases[i][1]);
        assert_int_equal(lower.n, strlen(cases[i][1]));
    }
    sc_arena_free(&a);
}

static void the_closer_spelling_goes_first_with_and_without_an_index(void **state) {
    (void)state;
    struct sc_str v[2 * SC_HASH_INDEX_MIN] = {SC_STR("année"), SC_STR("ANNÉE"), SC_STR("Ö")};
    for (uint32_t n = 3; n <= SC_COUNTOF(v); n += SC_COUNTOF(v) - 3) {
        static const char *const wanted[] = {"Année", "annÉe", "ö"};
        const struct sc_names names = {v, sizeof *v, n};
        struct sc_arena a = {0};
        struct sc_hash_index index = {0};
        for (uint32_t i = 0; i < SC_COUNTOF(wanted); i++) {
            assert_int_equal(sc_names_find(names, sc_str_c(wanted[i])), i);
            assert_int_equal(sc_names_best(&a, &index, names, sc_str_c(wanted[i])), i);
        }
        assert_int_equal(sc_names_first(&a, &index, names, SC_STR("ANNÉE")), 0);
        assert_int_equal(sc_names_best(&a, &index, names, SC_STR("o")), n);
        sc_arena_free(&a);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_comparisons_are_those_of_java),
        cmocka_unit_test(lower_case_may_be_longer),
        cmocka_unit_test(the_closer_spelling_goes_first_with_and_without_an_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
