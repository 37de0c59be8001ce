#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/column/build.h"

/* Readers go on until the end of the batch, and take back a record that they cannot parse. */
static void a_cut_does_not_lengthen_a_field_without_memory(void **state) {
    struct sc_field field = {SC_STR("id"), sc_type_of(SC_T_LONG)};
    const struct sc_type row = {SC_T_STRUCT, .n_fields = 1, .fields = &field};
    struct sc_arena a = {0};
    struct sc_build b;
    struct sc_vec v;
    (void)state;
    assert_null(sc_build_init(&b, &a, &row));
    sc_build_reserve(b.child, UINT32_MAX);
    assert_null(sc_build_slot(b.child));
    sc_build_close(&b);
    sc_build_cut(&b, 1);
    assert_null(sc_build_slot(b.child));
    assert_int_equal(sc_build_end(&b, &v)->cls, SC_E_OUT_OF_MEMORY);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_cut_does_not_lengthen_a_field_without_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
