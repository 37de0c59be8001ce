/* Rules go on with placeholders after an error (make.h), and the driver's memory limit can strike at any allocation.
 * So the queries of the other tests are optimized in arenas of many sizes, and each must give its whole plan or that
 * error. SC_STEPS is the number of sizes for each query. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "tests/support/sql_catalog.h"
#include "tests/support/tpch.h"

#define ALIGNMENT ((size_t)16)
#define PLENTY SC_ARENA_BLOCK_MAX

static struct sql_catalog c;
static struct sc_arena limited; /* one block, and its bank refuses more */
static uint32_t n_failures;

static bool refuse(struct sc_arena_bank *bank, size_t bytes) {
    (void)bank;
    (void)bytes;
    return false;
}

/* The optimized plan or the name of its error, in `to`; NULL if so many bytes are too few. */
static const char *optimize_in(size_t bytes, const struct sc_logical *plan, struct sc_arena *to) {
    static struct sc_arena_bank bank = {refuse};
    limited.bank = NULL;
    sc_arena_free(&limited);
    assert_non_null(sc_arena_alloc(&limited, PLENTY));
    sc_mark(SC_MARK_FREED, limited.head->data, PLENTY);
    limited.bank = &bank;
    limited.head->used = limited.head->cap - bytes;
    struct sc_error *e = sc_optimize(&limited, plan, &c.env, &plan);
    const char *text = !e ? sc_logical_explain(to, plan) : e->cls == SC_E_OUT_OF_MEMORY ? NULL : sc_error_name(e);
    sc_error_free(e);
    return text;
}

static void check(const char *sql) {
    const char *steps = getenv("SC_STEPS");
    const struct sc_logical *plan = NULL;
    sc_error_free(sql_catalog_run(&c, sql, &plan));
    if (!plan)
        return;
    const char *whole = optimize_in(PLENTY, plan, &c.a);
    const size_t needed = PLENTY - (limited.head->cap - limited.head->used);
    const size_t step = (needed / (steps ? strtoul(steps, NULL, 10) : 100) / ALIGNMENT + 1) * ALIGNMENT;
    assert_non_null(whole);
    for (size_t bytes = 0; bytes < needed; bytes += step) {
        struct sc_arena text = {0};
        const char *got = optimize_in(bytes, plan, &text);
        if (got && strcmp(got, whole) != 0)
            fail_msg("%s\nin %zu bytes gives\n%s", sql, bytes, got);
        n_failures += !got;
        sc_arena_free(&text);
    }
}

static char *read_file(const char *name) {
    const char *root = getenv("SC_ROOT");
    char *text = sc_arena_zalloc(&c.a, 1, (size_t)1 << 20);
    FILE *f = fopen(SC_F("%s/%s", root ? root : ".", name), "r");
    assert_non_null(f);
    assert_true(fread(text, 1, ((size_t)1 << 20) - 1, f) > 0);
    fclose(f);
    return text;
}

/* Each statement of these files is one line. */
static void check_lines(const char *name) {
    char *rest = read_file(name);
    n_failures = 0;
    for (const char *line; (line = strsep(&rest, "\n"));)
        if (!strncmp(line, "SELECT ", 7) || !strncmp(line, "WITH ", 5) || !strncmp(line, "CREATE ", 7))
            check(line);
    assert_true(n_failures > 1000);
}

static void the_examples_of_rules(void **state) {
    (void)state;
    check_lines("tests/unit/roles/driver/compiler/optimizer/rules.txt");
}

static void subqueries_and_outer_joins(void **state) {
    (void)state;
    check_lines("tests/unit/roles/driver/compiler/optimizer/answers.txt");
}

static void tpch_and_nested_columns(void **state) {
    (void)state;
    n_failures = 0;
    for (unsigned q = 1; q <= 22; q++)
        check(read_file(SC_F("tests/sql/tpch/q%02u.sql", q)));
    check("CREATE TABLE nested (s STRUCT<c: INT, l: ARRAY<STRUCT<x: INT, y: INT>>, d: INT>) USING parquet");
    check("SELECT e.y, filter(s.l, z -> z.y > s.c)[0].y FROM nested LEFT JOIN LATERAL (SELECT explode(s.l) e)");
    assert_true(n_failures > 1000);
}

static int start(void **state) {
    static const char *const tables[] = {"region", "nation",   "supplier", "customer",
                                         "part",   "partsupp", "orders",   "lineitem"};
    (void)state;
    sql_catalog_init(&c);
    for (size_t i = 0; i < SC_COUNTOF(tables); i++)
        assert_null(sql_catalog_add(&c, sc_test_tpch(&c.a, tables[i])));
    return 0;
}

static int stop(void **state) {
    (void)state;
    limited.bank = NULL;
    sc_arena_free(&limited);
    sql_catalog_free(&c);
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_examples_of_rules),
        cmocka_unit_test(subqueries_and_outer_joins),
        cmocka_unit_test(tpch_and_nested_columns),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
