/* The YAML of metric views: what is read of it, and what is refused, hostile texts too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/driver/commands/ddl/metric_text.h"

#define HEAD "version: 0.1\nsource: t\n"
#define ONE "measures: [{name: c, expr: count(1)}]\n"

static void all_of_it_is_read(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_metric_text m;
    assert_null(sc_metric_text_read(&a, SC_STR("# figures\nversion: \"0.1\"\nfilter: x > 0 -- y\nsource: SELECT 1\ndimensions:\n  - name: Order Day\n    expr: >-\n      date(\n      d)\n"
                                               "  - {expr: e, name: f}\nmeasures: []\n"), &m));
    assert_true(sc_str_eqc(m.source, "SELECT 1") && sc_str_eqc(m.filter, "x > 0 -- y"));
    assert_int_equal(m.n_dimensions, 2);
    assert_int_equal(m.n_measures, 0);
    assert_true(sc_str_eqc(m.dimensions[0].name, "Order Day") && sc_str_eqc(m.dimensions[0].expr, "date( d)"));
    assert_true(sc_str_eqc(m.dimensions[1].name, "f") && sc_str_eqc(m.dimensions[1].expr, "e"));
    sc_arena_free(&a);
}

static void anything_else_is_an_error(void **state) {
    (void)state;
    static const char *const texts[] = {
        "", " ", "a", "- a", "[", "{", "\xff\xfe\xff", HEAD, "source: t\n" ONE, "version: 0.1\n" ONE, "version: 0.2\nsource: t\n" ONE, HEAD "source: u\n" ONE, HEAD "joins: []\n" ONE,
        HEAD "filter:\n" ONE, HEAD "filter: [a]\n" ONE, HEAD "dimensions:\n" ONE, HEAD ONE ONE, HEAD "measures: [a]\n", HEAD "measures: [{name: a}]\n", HEAD "measures: [{expr: a}]\n",
        HEAD "measures: [{name: a, expr: b, comment: c}]\n", HEAD "measures: [{name: a, name: a, expr: b}]\n", HEAD "measures: [{name: {a: b}, expr: b}]\n", HEAD "? [a]\n: b\n" ONE,
        HEAD "measures: &a [*a]\n", HEAD "measures: [{name: a, expr: count(1)]\n",
    };
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) {
        struct sc_arena a = {0};
        struct sc_metric_text m;
        struct sc_error *e = sc_metric_text_read(&a, sc_str_c(texts[i]), &m);
        if (!e || e->cls != SC_E_METRIC_VIEW_YAML) fail_msg("text %zu: %s", i, e ? sc_error_class_info(e->cls)->name : "no error");
        sc_error_free(e);
        sc_arena_free(&a);
    }
}

static void sizes_are_bounded(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_metric_text m;
    char *deep = sc_arena_alloc(&a, SC_METRIC_TEXT_MAX + 1);
    assert_non_null(deep);
    memset(deep, '[', SC_METRIC_TEXT_MAX + 1);
    for (size_t n = SC_METRIC_TEXT_MAX; n <= SC_METRIC_TEXT_MAX + 1; n++) {
        struct sc_error *e = sc_metric_text_read(&a, (struct sc_str){deep, n}, &m);
        assert_non_null(e);
        assert_int_equal(e->cls, SC_E_METRIC_VIEW_YAML);
        sc_error_free(e);
    }
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_of_it_is_read), cmocka_unit_test(anything_else_is_an_error), cmocka_unit_test(sizes_are_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
