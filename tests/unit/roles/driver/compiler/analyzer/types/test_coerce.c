/* The type lattice by itself. Types are written as DDL: "decimal(10,2)". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "roles/driver/compiler/analyzer/types/coerce.h"

static const struct sc_type *type(struct sc_lattice *l, const char *s) {
    unsigned p, q;
    if (strncmp(s, "array<", 6) == 0) {
        char inner[64];
        snprintf(inner, sizeof inner, "%.*s", (int)strlen(s) - 7, s + 6);
        return sc_co_array(l, type(l, inner), true);
    }
    if (sscanf(s, "decimal(%u,%u)", &p, &q) == 2) return sc_type_decimal(l->a, p, q);
    for (int i = 0; i < SC_T_COUNT; i++)
        if (strcmp(sc_type_name(l->a, sc_type_of((enum sc_type_id)i)), s) == 0) return sc_type_of((enum sc_type_id)i);
    fail_msg("no type %s", s);
    return NULL;
}

static void expect(struct sc_lattice *l, const struct sc_type *t, const char *want, const char *what) {
    const char *got = t ? sc_type_name(l->a, t) : "none";
    assert_false(l->no_memory);
    if (strcmp(got, want)) fail_msg("%s: %s, not %s", what, got, want);
}

struct pair {
    const char *x, *y, *ansi, *legacy;
};

typedef const struct sc_type *meet_fn(struct sc_lattice *l, const struct sc_type *x, const struct sc_type *y);

static void check_pairs(const struct pair *pairs, size_t n, meet_fn *meet) {
    struct sc_arena a = {0};
    for (int ansi = 0; ansi < 2; ansi++) {
        struct sc_lattice l = {.a = &a, .ansi = ansi, .precision_loss = true};
        for (size_t i = 0; i < n; i++) {
            const struct sc_type *x = type(&l, pairs[i].x), *y = type(&l, pairs[i].y);
            expect(&l, meet(&l, x, y), ansi ? pairs[i].ansi : pairs[i].legacy, pairs[i].x);
            expect(&l, meet(&l, y, x), ansi ? pairs[i].ansi : pairs[i].legacy, pairs[i].y);
        }
    }
    sc_arena_free(&a);
}

static void tightest_type_loses_nothing(void **state) {
    (void)state;
    static const struct pair pairs[] = {
        {"int", "bigint", "bigint", "bigint"},
        {"tinyint", "float", "double", "float"},
        {"int", "decimal(12,2)", "decimal(12,2)", "decimal(12,2)"},
        {"int", "decimal(11,2)", "none", "none"},
        {"double", "decimal(5,2)", "none", "none"},
        {"void", "date", "date", "date"},
        {"date", "timestamp", "timestamp", "timestamp"},
        {"date", "timestamp_ntz", "timestamp_ntz", "timestamp_ntz"},
        {"timestamp_ntz", "timestamp", "timestamp", "timestamp"},
        {"string", "int", "none", "none"},
        {"boolean", "int", "none", "none"},
        {"array<int>", "array<bigint>", "array<bigint>", "array<bigint>"},
        {"array<int>", "int", "none", "none"},
    };
    check_pairs(pairs, SC_COUNTOF(pairs), sc_co_tightest);
}

static void wider_type_promotes_strings_and_decimals(void **state) {
    (void)state;
    static const struct pair pairs[] = {
        {"int", "decimal(11,2)", "decimal(12,2)", "decimal(12,2)"},
        {"decimal(38,0)", "decimal(38,10)", "decimal(38,0)", "decimal(38,0)"},
        {"double", "decimal(5,2)", "double", "double"},
        {"string", "int", "bigint", "string"},
        {"string", "decimal(5,2)", "double", "string"},
        {"string", "date", "date", "string"},
        {"string", "boolean", "boolean", "none"},
        {"string", "binary", "binary", "none"},
        {"array<string>", "array<int>", "array<bigint>", "array<string>"},
        {"date", "int", "none", "none"},
    };
    check_pairs(pairs, SC_COUNTOF(pairs), sc_co_wider);
}

static void many_types_meet_whatever_their_order_in_legacy_mode(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_lattice l = {.a = &a};
    const struct sc_type *x[] = {sc_type_of(SC_T_INT), sc_type_of(SC_T_DATE), sc_type_of(SC_T_STRING)};
    expect(&l, sc_co_wider_all(&l, x, 3), "string", "int, date, string");
    expect(&l, sc_co_wider_all(&l, x, 2), "none", "int, date");
    expect(&l, sc_co_wider_all(&l, x, 0), "void", "nothing");
    sc_arena_free(&a);
}

static void decimal_results_have_sparks_precision_and_scale(void **state) {
    (void)state;
    static const struct {
        enum sc_fn fn;
        const char *x, *y, *loss, *exact;
    } cases[] = {
        {SC_F_ADD, "decimal(15,2)", "decimal(10,4)", "decimal(18,4)", "decimal(18,4)"},
        {SC_F_SUB, "decimal(38,10)", "decimal(38,10)", "decimal(38,9)", "decimal(38,10)"},
        {SC_F_MUL, "decimal(15,2)", "decimal(16,2)", "decimal(32,4)", "decimal(32,4)"},
        {SC_F_MUL, "decimal(38,18)", "decimal(38,18)", "decimal(38,6)", "decimal(38,36)"},
        {SC_F_DIV, "decimal(15,2)", "decimal(15,2)", "decimal(33,18)", "decimal(33,18)"},
        {SC_F_DIV, "decimal(38,2)", "decimal(38,2)", "decimal(38,6)", "decimal(38,18)"},
        {SC_F_MOD, "decimal(10,3)", "decimal(6,1)", "decimal(8,3)", "decimal(8,3)"},
        {SC_F_MOD, "decimal(2,2)", "decimal(2,0)", "decimal(2,2)", "decimal(2,2)"},
    };
    struct sc_arena a = {0};
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_lattice l = {.a = &a, .ansi = true, .precision_loss = true};
        const struct sc_type *x = type(&l, cases[i].x), *y = type(&l, cases[i].y);
        expect(&l, sc_co_decimal_result(&l, cases[i].fn, x, y), cases[i].loss, cases[i].x);
        l.precision_loss = false;
        expect(&l, sc_co_decimal_result(&l, cases[i].fn, x, y), cases[i].exact, cases[i].x);
    }
    sc_arena_free(&a);
}

static void arguments_are_cast_only_where_the_mode_allows(void **state) {
    (void)state;
    static const struct {
        const char *from;
        enum sc_want want;
        const char *to, *ansi, *legacy;
    } cases[] = {
        {"string", SC_WANT_TYPE, "int", "int", "int"},
        {"double", SC_WANT_INTEGRAL, NULL, "none", "int"},
        {"int", SC_WANT_STRING, NULL, "string", "string"},
        {"string", SC_WANT_NUMERIC, NULL, "double", "double"},
        {"date", SC_WANT_NUMERIC, NULL, "none", "none"},
        {"void", SC_WANT_TYPE, "date", "date", "date"},
        {"timestamp", SC_WANT_TYPE, "date", "date", "date"},
        {"boolean", SC_WANT_TYPE, "int", "none", "none"},
        {"array<int>", SC_WANT_STRING, NULL, "none", "none"},
    };
    struct sc_arena a = {0};
    for (int ansi = 0; ansi < 2; ansi++)
        for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
            struct sc_lattice l = {.a = &a, .ansi = ansi};
            const struct sc_type *to = cases[i].to ? type(&l, cases[i].to) : NULL;
            expect(&l, sc_co_implicit(&l, type(&l, cases[i].from), cases[i].want, to), ansi ? cases[i].ansi : cases[i].legacy, cases[i].from);
        }
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tightest_type_loses_nothing),
        cmocka_unit_test(wider_type_promotes_strings_and_decimals),
        cmocka_unit_test(many_types_meet_whatever_their_order_in_legacy_mode),
        cmocka_unit_test(decimal_results_have_sparks_precision_and_scale),
        cmocka_unit_test(arguments_are_cast_only_where_the_mode_allows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
