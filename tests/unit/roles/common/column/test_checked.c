/* The checked build's own parts: it accepts what is valid, names what is not, and its copies have the same rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/column/sizes.h"
#include "roles/common/column/reshape.h"
#include "roles/common/column/validate.h"
#include "tests/support/vectors.h"

static const char *problem_of(const struct sc_vec *v, bool nullable, const struct sc_batch *b) {
    size_t bytes = 0;
    return sc_vec_validate(v, &(struct sc_field){.type = v->type, .nullable = nullable}, b, &bytes);
}

static void refuses(struct sc_vec v, const char *words) {
    const char *problem = problem_of(&v, false, &(struct sc_batch){.rows = 1});
    assert_true(problem && strstr(problem, words));
}

static void violations_are_named(void **state) {
    (void)state;
    char bytes[] = "more than twelve bytes";
    const struct sc_type *string = sc_type_of(SC_T_STRING);
    const struct sc_type array = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &(struct sc_field){.type = string}};
    struct sc_strv text = sc_strv_make(bytes, sizeof bytes);
    struct sc_vec strings = {.type = string, .phys = SC_P_STR, .data = &text};
    struct sc_vec lists = {&array, SC_P_LIST, .data = &(struct sc_listv){0, 1}, .child = &strings, .n_child = 1};
    refuses(lists, "beyond its elements");
    lists.child_rows = 1;
    assert_null(problem_of(&lists, false, &(struct sc_batch){.rows = 1}));
    bytes[0] = '?';
    refuses(lists, "overwritten");
    text.n = 2;
    refuses(strings, "padded");
    refuses((struct sc_vec){string, SC_P_STR, .data = &text, .valid = &(uint64_t){0}}, "not nullable");
    refuses((struct sc_vec){string, SC_P_I64, .data = &text}, "physical type");
    struct sc_dict dict = {.n = 1, .data = &text};
    refuses((struct sc_vec){string, SC_P_STR, SC_DICT, .codes = &(uint32_t){1}, .dict = &dict}, "dictionary");
    assert_non_null(sc_selection_validate(&(struct sc_batch){.rows = 4}, 3));
    assert_non_null(sc_selection_validate(&(struct sc_batch){.rows = 3, .sel = (uint32_t[]){1, 1}, .n_sel = 2}, 3));
    assert_non_null(sc_selection_validate(&(struct sc_batch){.rows = 3, .sel = (uint32_t[]){1, 3}, .n_sel = 2}, 3));
}

static void check_shapes(const struct sc_batch *b) {
    for (enum sc_shape shape = 0; shape < SC_SHAPE_COUNT; shape++) {
        struct sc_reshaped copy;
        assert_null(sc_batch_reshape(b, &(bool){true}, shape, b->rows, &copy));
        assert_null(sc_selection_validate(&copy.batch, b->rows));
        assert_null(problem_of(copy.batch.cols, true, &copy.batch));
        assert_int_equal(sc_batch_count(&copy.batch), b->n_sel);
        for (uint32_t i = 0; i < b->n_sel; i++)
            assert_true(sc_test_same(b->cols, b->sel[i], copy.batch.cols, sc_batch_row(&copy.batch, i)));
        sc_reshaped_free(&copy);
    }
}

static void every_shape_has_the_same_rows(void **state) {
    static const enum sc_type_id types[] = {SC_T_BOOLEAN, SC_T_INT, SC_T_DOUBLE, SC_T_STRING};
    struct sc_arena a = {0};
    struct sc_rand r;
    (void)state;
    sc_rand_seed(&r, 1);
    for (uint32_t i = 0; i < 1000; i++) {
        struct sc_vec v = sc_test_vec(&a, &r, sc_type_of(types[i % 4]), 1 + i % 71, i % 3, i % 5 * 25);
        struct sc_batch b = {.rows = 1 + i % 71, .n_cols = 1, .cols = &v};
        b.sel = sc_test_sel(&a, &r, b.rows, 60, &b.n_sel);
        if (b.n_sel)
            check_shapes(&b);
    }
    sc_arena_free(&a);
}

static void only_the_checked_build_shrinks_sizes_and_collides_hashes(void **state) {
    uint64_t hashes[2];
    (void)state;
    assert_int_equal(SC_SIZE(BATCH_ROWS, 10), sc_stresses(SC_STRESS_SIZES) ? 3 : SC_BATCH_ROWS_MAX);
    assert_int_equal(SC_SIZE(BATCH_ROWS, UINT64_MAX), SC_BATCH_ROWS_MAX);
    sc_vec_hash(&(struct sc_vec){sc_type_of(SC_T_INT), SC_P_I32, .data = (int32_t[]){6, 7}}, NULL, 2, false, hashes);
    assert_int_equal(hashes[0] == hashes[1], sc_stresses(SC_STRESS_HASHES));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(violations_are_named),
        cmocka_unit_test(every_shape_has_the_same_rows),
        cmocka_unit_test(only_the_checked_build_shrinks_sizes_and_collides_hashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
