/* How wide the columns of a table become. Its looks are tested at a terminal (tests/fault/test_cli.py). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cmd/shell/table.h"

#define CHECK(room, fits, w0, w1, w2, l0, l1, l2, g0, g1, g2)               \
    do {                                                                    \
        unsigned w[] = {w0, w1, w2};                                        \
        const unsigned least[] = {l0, l1, l2}, want[] = {g0, g1, g2};       \
        assert_int_equal(sc_table_fit(w, least, 3, room), fits);            \
        assert_memory_equal(w, want, sizeof w);                             \
    } while (0)

static void the_widest_columns_give_way_first(void **s) {
    (void)s;
    CHECK(80, true, 10, 20, 30, 8, 8, 8, 10, 20, 30);
    CHECK(50, true, 10, 20, 30, 8, 8, 8, 10, 20, 20);
    CHECK(40, true, 10, 20, 30, 8, 8, 8, 10, 15, 15);
    CHECK(24, true, 10, 20, 30, 8, 8, 8, 8, 8, 8);
}

static void no_column_is_cut_below_its_least(void **s) {
    (void)s;
    CHECK(40, true, 10, 20, 30, 8, 20, 8, 10, 20, 10);
    CHECK(23, false, 10, 20, 30, 8, 8, 8, 10, 20, 30);
    CHECK(11, true, 1, 2, 300, 8, 8, 8, 1, 2, 8); /* narrow ones do not need theirs */
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_widest_columns_give_way_first),
        cmocka_unit_test(no_column_is_cut_below_its_least),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
