/* Optimised plans give the right rows: answers.txt holds queries over tiny tables full of nulls and duplicates, with another
 * engine's answers. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include "tests/support/sql_run.h"

#define ANSWERS "tests/unit/roles/driver/compiler/optimizer/answers.txt"

static struct sql_catalog c;

/* Numbers in one spelling: 2 and 2.0 are the same answer. */
static char *plain(const char *row) {
    struct sc_buf b = {0};
    for (const char *at = row; *at;) {
        char *end;
        double v = strtod(at, &end);
        size_t n = strcspn(at, "\t");
        if (end == at + n && n)
            sc_put_fmt(&b, "%.9g", v);
        else
            sc_put_bytes(&b, strncmp(at, "true", 4) == 0 ? "1" : strncmp(at, "false", 5) == 0 ? "0" : at, n == 4 && *at == 't' ? 1 : n == 5 && *at == 'f' ? 1 : n);
        at += n;
        if (*at == '\t') sc_put_bytes(&b, at++, 1);
    }
    char *s = sc_arena_strndup(&c.a, (const char *)b.p, b.n);
    sc_buf_free(&b);
    return s;
}

static int by_text(const void *a, const void *b) { return strcmp(*(char *const *)a, *(char *const *)b); }

/* Lines of `rows`, sorted, each behind "= " as in the file. */
static const char *sorted(const char *rows) {
    char *lines[64];
    uint32_t n = 0;
    while (*rows) {
        size_t len = strcspn(rows, "\n");
        assert_true(n < SC_COUNTOF(lines));
        lines[n++] = plain(sc_arena_strndup(&c.a, rows, len));
        rows += len + (rows[len] == '\n');
    }
    qsort(lines, n, sizeof *lines, by_text);
    const char *all = "";
    for (uint32_t i = 0; i < n; i++) all = sc_arena_printf(&c.a, "%s= %s\n", all, lines[i]);
    return all;
}

static void check(const char *sql, const char *wanted, uint32_t *wrong) {
    const char *rows = "";
    char text[512];
    struct sc_error *e = sql_run(&c, sql, &rows);
    if (e) {
        sc_error_message(e, text, sizeof text);
        sc_error_free(e);
        rows = text;
    }
    const char *got = sorted(rows);
    if (strcmp(got, wanted) == 0) return;
    printf("%s\n-- gives\n%s-- instead of\n%s", sql, got, wanted);
    ++*wrong;
}

/* Runs the file with some of the optimiser's rules left out. */
static void answer_all(const char *excluded) {
    const char *root = getenv("SC_ROOT"), *sql = NULL, *wanted = "", *nothing;
    uint32_t queries = 0, wrong = 0;
    sql_catalog_init(&c);
    if (excluded) assert_null(sc_conf_set(&c.conf, SC_STR("spark.sql.optimizer.excludedRules"), sc_str_c(excluded), "test"));
    FILE *f = fopen(sc_arena_printf(&c.a, "%s/%s", root ? root : ".", ANSWERS), "r");
    assert_non_null(f);
    static char line[4096];
    while (fgets(line, sizeof line, f)) {
        if (line[0] == '=') {
            wanted = sc_arena_printf(&c.a, "%s%s", wanted, line);
            continue;
        }
        if (sql) check(sql, wanted, &wrong), queries++;
        sql = strncmp(line, "SELECT", 6) == 0 ? sc_arena_strndup(&c.a, line, strcspn(line, "\n")) : NULL;
        wanted = "";
        if (strncmp(line, "CREATE", 6) == 0) assert_null(sql_run(&c, line, &nothing));
    }
    if (sql) check(sql, wanted, &wrong), queries++;
    fclose(f);
    sql_catalog_free(&c);
    assert_true(queries > 50);
    if (wrong) fail_msg("%u answers are wrong without %s", wrong, excluded ? excluded : "nothing");
}

static void answers_are_right(void **state) {
    (void)state;
    answer_all(NULL);
}

static void answers_do_not_depend_on_a_rule(void **state) {
    (void)state;
    static const char *const names[] = {
#define SC_RULE(name, ...) name,
#include "roles/driver/compiler/optimizer/rules.def"
#undef SC_RULE
    };
    char all[2048] = "";
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        answer_all(names[i]);
        size_t n = strlen(all);
        snprintf(all + n, sizeof all - n, "%s,", names[i]);
    }
    answer_all(all);
}

/* `from`, then copies of a piece: @ stands for a copy's number, < for the one before. */
static const char *repeated(const char *from, const char *piece, uint32_t times) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, from, strlen(from));
    for (uint32_t i = 1; i <= times; i++)
        for (const char *at = piece; *at; at++) {
            if (*at == '@') sc_put_fmt(&b, "%u", i);
            else if (*at == '<') sc_put_fmt(&b, "%u", i - 1);
            else sc_put_bytes(&b, at, 1);
        }
    const char *sql = sc_arena_strndup(&c.a, (const char *)b.p, b.n);
    sc_buf_free(&b);
    return sql;
}

static void queries_may_be_long(void **state) {
    (void)state;
    uint32_t wrong = 0;
    const char *nothing;
    sql_catalog_init(&c);
    assert_null(sql_run(&c, "CREATE VIEW t AS SELECT * FROM (VALUES (1, 2), (2, 3)) AS q(a, b)", &nothing));
    check(sc_arena_printf(&c.a, "%s)", repeated("SELECT max(a) FROM (SELECT 0 AS a", " UNION ALL SELECT a + @ FROM t", 400)), "= 402\n", &wrong);
    check(repeated("SELECT count(*) FROM t AS t0", " JOIN t AS t@ ON t@.a = t<.a", 119), "= 2\n", &wrong);
    check(repeated("SELECT count(*) FROM t AS t0", " LEFT JOIN t AS t@ ON t@.a = t<.a AND t@.b > 2", 119), "= 2\n", &wrong);
    sql_catalog_free(&c);
    assert_int_equal(wrong, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(answers_are_right), cmocka_unit_test(answers_do_not_depend_on_a_rule),
                                       cmocka_unit_test(queries_may_be_long)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
