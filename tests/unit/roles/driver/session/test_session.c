/* Commands of a session, against commands.txt: what needs no engine. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <unistd.h>

#include "base/buf.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/session/session.h"

static char dir[] = "/tmp/sc-session-XXXXXX";

/* Commands never get here. */
static struct sc_error *no_topology(struct sc_runner *r, const struct sc_conf *c, const struct sc_cancel *x, struct sc_topology *ret) {
    (void)r, (void)c, (void)x;
    *ret = (struct sc_topology){1, 1};
    return NULL;
}
static struct sc_error *no_run(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *c, struct sc_job_origin d, const struct sc_cancel *x,
                               struct sc_cursor **ret) {
    (void)r, (void)q, (void)c, (void)d, (void)x, (void)ret;
    return SC_ERR(INTERNAL_ERROR, {"message", "a command ran a query"});
}
static sc_ms now_ms(void *self) { return (*(sc_ms *)self)++; }
static sc_us time_of_day(void *self) { (void)self; return 1700000000000000; }

struct world {
    struct sc_catalog *catalog;
    struct sc_session *session;
    struct sc_runner runner;
    struct sc_clock clock;
    sc_ms now;
    struct sc_conf conf;
};

static int setup(void **state) {
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    w->runner = (struct sc_runner){.topology = no_topology, .run = no_run};
    assert_null(sc_cache_new(&w->runner, &w->runner.cache));
    w->clock = (struct sc_clock){now_ms, time_of_day, &w->now};
    assert_null(sc_conf_set(&w->conf, SC_STR("spark.sql.session.timeZone"), SC_STR("Europe/Paris"), "test"));
    char warehouse[64];
    snprintf(warehouse, sizeof warehouse, "%s/w", dir);
    assert_null(sc_conf_set(&w->conf, SC_STR("spark.sql.warehouse.dir"), sc_str_c(warehouse), "test"));
    assert_null(sc_catalog_new(&w->catalog));
    struct sc_session_env env = {.catalog = w->catalog, .runner = &w->runner, .storage = sc_storage_local(), .clock = &w->clock, .conf = &w->conf,
                                 .user = SC_STR("me")};
    assert_null(sc_session_new(&env, &w->session));
    *state = w;
    return 0;
}

static int teardown(void **state) {
    struct world *w = *state;
    sc_session_free(w->session);
    sc_catalog_free(w->catalog);
    sc_cache_free(w->runner.cache);
    sc_conf_free(&w->conf);
    free(w);
    return 0;
}

static void print_rows(struct sc_buf *b, struct sc_result *r) {
    const struct sc_schema *s = sc_result_schema(r);
    const struct sc_batch *batch;
    for (uint32_t i = 0; i < s->n; i++)
        sc_put_fmt(b, "%s" SC_STR_FMT "%s", i ? " | " : "= ", SC_STR_ARG(s->fields[i].name), s->fields[i].type->id == SC_T_BOOLEAN ? "?" : "");
    if (s->n) sc_put_u8(b, '\n');
    for (;;) {
        assert_null(sc_result_next(r, &batch));
        if (!batch) break;
        for (uint32_t i = 0; i < batch->rows; i++) {
            for (uint32_t c = 0; c < batch->n_cols; c++) {
                const struct sc_vec *v = &batch->cols[c];
                struct sc_str x = sc_vec_is_null(v, i) ? SC_STR("NULL") : v->phys == SC_P_BOOL ? sc_str_c(((uint8_t *)v->data)[i] ? "true" : "false")
                                                                                     : sc_strv_str(&((struct sc_strv *)v->data)[i]);
                sc_put_fmt(b, "%s" SC_STR_FMT, c ? " | " : "  ", SC_STR_ARG(x));
            }
            sc_put_u8(b, '\n');
        }
    }
}

/* The test's folder reads $DIR in the file. */
static char *replace(const char *s, const char *from, const char *to) {
    struct sc_buf b = {0};
    for (const char *at; (at = strstr(s, from)); s = at + strlen(from)) {
        sc_put_bytes(&b, s, (size_t)(at - s));
        sc_put_bytes(&b, to, strlen(to));
    }
    sc_put_bytes(&b, s, strlen(s) + 1);
    assert_false(b.failed);
    return (char *)b.p;
}

static char *answer(struct world *w, const char *sql) {
    struct sc_buf b = {0};
    struct sc_result *r;
    size_t end;
    struct sc_error *e = sc_session_run(w->session, sc_str_c(sql), 0, NULL, &r, &end);
    if (e) {
        sc_put_fmt(&b, "! %s\n", sc_error_name(e));
        sc_error_free(e);
    } else {
        print_rows(&b, r);
        sc_result_free(r);
    }
    sc_put_u8(&b, 0);
    char *text = replace((char *)b.p, dir, "$DIR");
    sc_buf_free(&b);
    return text;
}

/* "> statement", then its answer up to the next one. */
static void commands_answer_as_spark_does(void **state) {
    struct world *w = *state;
    FILE *f = fopen("tests/unit/roles/driver/session/commands.txt", "r");
    char *line = NULL, *sql = NULL;
    size_t cap = 0, failed = 0, statements = 0;
    struct sc_buf want = {0};
    assert_non_null(f);
    for (bool more = true; more;) {
        more = getline(&line, &cap, f) > 0;
        if (more && (line[0] == '#' || line[0] == '\n')) continue;
        if (more && line[0] != '>') {
            sc_put_bytes(&want, line, strlen(line));
            continue;
        }
        if (sql) {
            char *got = answer(w, sql);
            sc_put_u8(&want, 0);
            if (strcmp(got, (char *)want.p) != 0) {
                print_error("%s\n--- want\n%s--- got\n%s", sql, (char *)want.p, got);
                failed++;
            }
            free(got);
            free(sql);
            sql = NULL;
            want.n = 0;
            statements++;
        }
        if (more) {
            line[strcspn(line, "\n")] = 0;
            sql = replace(line + 2, "$DIR", dir);
        }
    }
    free(line);
    sc_buf_free(&want);
    fclose(f);
    assert_int_equal(failed, 0);
    assert_true(statements > 50);
}

static void a_cancelled_statement_does_not_run(void **state) {
    struct world *w = *state;
    struct sc_cancel cancel = {0};
    struct sc_result *r;
    size_t end;
    sc_cancel_set(&cancel, SC_CANCEL_USER);
    struct sc_error *e = sc_session_run(w->session, SC_STR("set a.b = 1"), 0, &cancel, &r, &end);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_CANCELLED);
    sc_error_free(e);
    assert_null(sc_conf_get(sc_session_conf(w->session), "a.b"));
}

static void rows_and_time_are_counted(void **state) {
    struct world *w = *state;
    struct sc_result *r;
    const struct sc_batch *b;
    size_t end;
    assert_null(sc_session_run(w->session, SC_STR("show functions"), 0, NULL, &r, &end));
    do assert_null(sc_result_next(r, &b));
    while (b);
    assert_true(sc_result_rows(r) > 50);
    assert_true(sc_result_elapsed_ms(r) > 0);
    sc_result_free(r);
}

static void write_file(const char *name, const char *text) {
    char path[256];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(commands_answer_as_spark_does, setup, teardown),
        cmocka_unit_test_setup_teardown(a_cancelled_statement_does_not_run, setup, teardown),
        cmocka_unit_test_setup_teardown(rows_and_time_are_counted, setup, teardown),
    };
    if (!mkdtemp(dir)) return 1;
    write_file("a.csv", "id,name\n1,one\n2,two\n");
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    char path[256];
    snprintf(path, sizeof path, "%s/a.csv", dir);
    unlink(path);
    sc_error_free(sc_storage_local()->remove(NULL, sc_str_c(dir)));
    return failed;
}
