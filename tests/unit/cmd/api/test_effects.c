/* What statements report as read and changed, in local mode. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "cmd/api/engine.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/commands/io.h"
#include "roles/driver/dispatch/dispatch.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/effects.h"

struct world {
    char directory[32];
    struct sc_conf conf;
    struct sc_engine *engine;
    struct sc_catalog *catalog;
    struct sc_session *session;
    struct sc_buf lines;  /* one for each record */
    int64_t files, bytes; /* of the last change */
    uint32_t n_reads;
};

static void ok(struct sc_error *e) {
    char text[1024];
    if (e)
        sc_error_message(e, text, sizeof text);
    if (e)
        fail_msg("%s", text);
}

/* The test's directory and the default schema are left out. */
static void put_text(struct world *w, const char *text) {
    static const char schema[] = "spark_catalog.default.";
    if (text && !strncmp(text, w->directory, strlen(w->directory)))
        text += strlen(w->directory);
    if (text && !strncmp(text, schema, strlen(schema)))
        text += strlen(schema) - 1;
    if (text)
        sc_put_fmt(&w->lines, " %s", text);
}

static void put_object(struct world *w, const struct sc_data_object *o) {
    sc_put_fmt(&w->lines, " %s%s", o->is_temporary ? "temporary " : "", sc_object_kind_name(o->kind));
    put_text(w, o->name);
    put_text(w, o->format);
    put_text(w, o->external_name);
    put_text(w, o->location);
    for (uint32_t i = 0; i < o->n_options; i++)
        sc_put_fmt(&w->lines, " %s=%s", o->options[i].key.p, o->options[i].value.p);
}

static void put_change(struct world *w, const struct sc_object_change *c) {
    sc_put_fmt(&w->lines, "; %s", sc_change_operation_name(c->operation));
    put_object(w, &c->object);
    put_text(w, c->detail);
    if (c->rows >= 0)
        sc_put_fmt(&w->lines, ", %" PRId64 " rows", c->rows);
    if (c->inserted_rows >= 0)
        sc_put_fmt(&w->lines, ", +%" PRId64 " ~%" PRId64 " -%" PRId64, c->inserted_rows, c->updated_rows,
                   c->deleted_rows);
    sc_put_fmt(&w->lines, "%s",
               c->outcome == SC_COMMITTED       ? ""
               : c->outcome == SC_NOT_COMMITTED ? ", uncommitted"
                                                : ", unknown");
    w->files = c->files;
    w->bytes = c->bytes;
}

static void on_effects(void *arg, const struct sc_effects *effects) {
    struct world *w = arg;
    assert_string_equal(effects->user, "ada");
    assert_true(!effects->text || !strstr(effects->text, "hunter2"));
    sc_put_fmt(&w->lines, "%s%s%s", w->lines.n ? "\n" : "", effects->is_nested ? "> " : "", effects->kind);
    w->n_reads = effects->n_reads;
    for (uint32_t i = 0; i < effects->n_reads && !effects->is_incomplete; i++) {
        sc_put_fmt(&w->lines, "%s", "; read");
        put_object(w, &effects->reads[i]);
    }
    for (uint32_t i = 0; i < effects->n_changes; i++)
        put_change(w, &effects->changes[i]);
    sc_put_fmt(&w->lines, "%s%s", effects->error ? "; failed" : "", effects->is_incomplete ? "; incomplete" : "");
}

static void set(struct world *w, const char *key, const char *value) {
    ok(sc_conf_set(&w->conf, sc_str_c(key), sc_str_c(value), "the test"));
}

static int set_up(void **state) {
    struct world *w = *state = calloc(1, sizeof *w);
    assert_non_null(w);
    *w = (struct world){.directory = "/tmp/sc-effects-XXXXXX"};
    assert_non_null(mkdtemp(w->directory));
    set(w, "spark.master", "local[2]");
    set(w, "spark.local.dir", w->directory);
    set(w, "spark.ui.enabled", "false");
    set(w, "spark.sql.warehouse.dir", w->directory);
    set(w, "spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog");
    set(w, "spark.sql.catalog.ice.type", "hadoop");
    set(w, "spark.sql.catalog.ice.warehouse", SC_F("%s/ice", w->directory));
    set(w, "dir", w->directory);
    ok(sc_engine_start(&w->conf, &(struct sc_engine_options){"test"}, &w->engine));
    ok(sc_catalog_new(&w->catalog));
    const struct sc_session_env env = {
        w->catalog,       sc_engine_runner(w->engine), sc_storage_local(),       .clock = sc_system_clock(),
        .conf = &w->conf, .user = SC_STR("ada"),       .on_effects = on_effects, .effects_arg = w};
    ok(sc_session_new(&env, &w->session));
    return 0;
}

static int tear_down(void **state) {
    struct world *w = *state;
    const struct sc_storage *local = sc_storage_local();
    sc_session_free(w->session);
    sc_catalog_free(w->catalog);
    sc_engine_stop(w->engine, false);
    ok(local->remove(local->self, sc_str_c(w->directory)));
    sc_conf_free(&w->conf);
    sc_buf_free(&w->lines);
    free(w);
    return 0;
}

/* Takes the error, which the record has too. */
static bool has_recorded(struct world *w, const char *what, struct sc_error *e, const char *expected) {
    char message[1024] = "";
    if (e)
        sc_error_message(e, message, sizeof message);
    sc_error_free(e);
    sc_put_u8(&w->lines, 0);
    const bool is_equal = !strcmp((const char *)w->lines.p, expected);
    if (!is_equal)
        print_error("%s\n  expected: %s\n  recorded: %s\n  %s\n", what, expected, w->lines.p, message);
    w->lines.n = 0;
    return is_equal;
}

static void check(struct world *w, const char *const (*steps)[2], size_t n) {
    bool are_equal = true;
    for (size_t i = 0; i < n; i++) {
        struct sc_result *result = NULL;
        size_t end;
        struct sc_error *e = sc_session_run(w->session, sc_str_c(steps[i][0]), 0, NULL, &result, &end);
        sc_result_free(result);
        are_equal &= has_recorded(w, steps[i][0], e, steps[i][1]);
    }
    assert_true(are_equal);
}

static void tables_of_files_and_commands(void **state) {
    static const char *const steps[][2] = {
        {"CREATE TABLE T (id BIGINT) USING parquet", "CREATE TABLE; create table .t parquet /t"},
        {"CREATE TABLE IF NOT EXISTS t (id INT) USING csv", "CREATE TABLE; create table .t parquet /t, uncommitted"},
        {"INSERT INTO t SELECT * FROM range(0, 700, 1, 2)", "INSERT; append table .t parquet /t, 700 rows"},
        {"INSERT INTO t SELECT raise_error('no')", "INSERT; append table .t parquet /t, uncommitted; failed"},
        {"INSERT INTO missing VALUES (1)", "INSERT; failed"},
        {"CREATE TABLE c USING csv OPTIONS (sep '|', password 'hunter2') AS SELECT * FROM t WHERE id < 5",
         "CREATE TABLE; read table .t parquet /t; create table .c csv /c sep=| password=*********(redacted), 5 rows"},
        {"CREATE VIEW v AS SELECT * FROM t", "CREATE VIEW; create view .v"},
        {"CACHE TABLE t", "CACHE TABLE; read table .t parquet /t"},
        {"SELECT (SELECT max(id) FROM v), * FROM v, parquet.`${dir}/t` LIMIT 1",
         "SELECT; read view .v; read table .t parquet /t; read path parquet /t"},
        {"EXPLAIN INSERT INTO t SELECT * FROM v", "EXPLAIN"},
        {"INSERT OVERWRITE DIRECTORY '${dir}/out' USING json SELECT 1", "INSERT; overwrite path json /out, 1 rows"},
        {"FROM range(3) INSERT INTO t SELECT id INSERT OVERWRITE t SELECT id WHERE id > 0",
         "INSERT; append table .t parquet /t, 3 rows; overwrite table .t parquet /t, 2 rows"},
        {"BEGIN EXECUTE IMMEDIATE 'INSERT INTO t VALUES (1)'; IF 1 = 1 THEN TRUNCATE TABLE t; END IF; END",
         "> INSERT; append table .t parquet /t, 1 rows\n> EXECUTE IMMEDIATE\n"
         "> TRUNCATE TABLE; truncate table .t parquet /t\nSCRIPT"},
        {"UNCACHE TABLE t", "UNCACHE TABLE"},
        {"ALTER TABLE t ADD COLUMN n INT", "ALTER TABLE; alter table .t parquet /t"},
        {"ALTER TABLE t RENAME TO u", "ALTER TABLE; rename table .t parquet /t .u"},
        {"DROP TABLE u", "DROP TABLE; drop table .u parquet /u"},
        {"DROP TABLE IF EXISTS u", "DROP TABLE"},
        {"CREATE SCHEMA s", "CREATE SCHEMA; create schema spark_catalog.s"},
        {"CREATE FUNCTION s.f() RETURN 1", "CREATE FUNCTION; create function spark_catalog.s.f"},
        {"DROP FUNCTION s.f", "DROP FUNCTION; drop function spark_catalog.s.f"},
        {"DROP SCHEMA s", "DROP SCHEMA; drop schema spark_catalog.s"},
        {"CREATE TEMP VIEW w AS SELECT 1", "CREATE VIEW; create temporary view w"},
        {"SET my.password = hunter2", "SET"},
    };
    check(*state, steps, SC_COUNTOF(steps));
}

static void table_formats(void **state) {
    static const char *const steps[][2] = {
        {"CREATE TABLE d USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) AS SELECT * FROM range(0, 9, 1, "
         "1)",
         "CREATE TABLE; create table .d delta /d, 9 rows"},
        {"CREATE TABLE ice.db.i USING iceberg AS SELECT id + 7 AS id FROM d",
         "CREATE TABLE; read table .d delta /d; create table ice.db.i iceberg /ice/db/i, 9 rows"},
        {"MERGE INTO d USING ice.db.i s ON d.id = s.id WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT *",
         "MERGE; read table ice.db.i iceberg /ice/db/i; read table .d delta /d; merge table .d delta /d, 14 rows, +7 "
         "~0 -2"},
        {"INSERT OVERWRITE delta.`${dir}/d` VALUES (1)", "INSERT; overwrite path delta /d, 1 rows"},
        {"OPTIMIZE d", "OPTIMIZE; optimize table .d delta /d, uncommitted"},
        {"VACUUM d", "VACUUM; vacuum table .d delta /d"},
        {"VACUUM d DRY RUN", "VACUUM; vacuum table .d delta /d, uncommitted"},
        {"UPDATE ice.db.i SET id = 0 WHERE id = 7",
         "UPDATE; read table ice.db.i iceberg /ice/db/i; update table ice.db.i iceberg /ice/db/i, 9 rows, +0 ~1 -0"},
        {"DELETE FROM missing", "DELETE; failed"},
        {"CALL ice.system.expire_snapshots('db.i')",
         "CALL; procedure table ice.db.i iceberg /ice/db/i expire_snapshots"},
        {"CALL ice.system.ancestors_of('db.i')", "CALL"},
    };
    check(*state, steps, SC_COUNTOF(steps));
}

static void a_dataframe_of_many_paths_is_written(void **state) {
    enum { N = SC_EFFECTS_READS_MAX + 1 };
    struct world *w = *state;
    struct sc_dataframe *df;
    struct sc_str paths[N];
    ok(sc_dataframe_new(&df));
    for (unsigned i = 0; i < N; i++) {
        paths[i] = sc_str_c(sc_arena_printf(&df->shared.mem, "%s/%u.txt", w->directory, i));
        FILE *f = fopen(paths[i].p, "w");
        assert_true(f && fputs("row\n", f) >= 0 && !fclose(f));
    }
    const struct sc_file_source source = {SC_STR("text"), .n_paths = N, .paths = paths};
    ok(sc_session_read_files(w->session, df, &source, NULL));
    const struct sc_option header = {SC_STR("header"), SC_STR("true")};
    const struct sc_save how = {.method = SC_SAVE_TO_PATH,
                                .mode = SC_SAVE_APPEND,
                                .text = SC_STR("save"),
                                .target = {.format = SC_STR("csv"),
                                           .location = sc_str_c(SC_F("%s/saved", w->directory)),
                                           .options = &header,
                                           .n_options = 1}};
    assert_true(has_recorded(w, "save", sc_session_save(w->session, df, &how, NULL),
                             "WRITE; append path csv /saved header=true, 257 rows; incomplete"));
    assert_int_equal(w->n_reads, SC_EFFECTS_READS_MAX);
    assert_int_equal(w->bytes, N * strlen("row\n") + (size_t)w->files * strlen("value\n"));
    sc_shared_unref(df);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tables_of_files_and_commands),
        cmocka_unit_test(table_formats),
        cmocka_unit_test(a_dataframe_of_many_paths_is_written),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
