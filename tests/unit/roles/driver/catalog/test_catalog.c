/* The catalog: facts for the analyzer, files that change, what is held when it is dropped, several threads. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "roles/common/storage/storage.h"
#include "roles/driver/catalog/transaction.h"
#include "roles/driver/tables/files/relations.h"
#include "tests/support/broken_disk.h"

static char dir[] = "/tmp/sc-catalog-XXXXXX";

static struct sc_str path(struct sc_arena *a, const char *name) {
    char *p = sc_arena_printf(a, "%s/%s", dir, name);
    assert_non_null(p);
    return sc_str_c(p);
}

static void write_file(const char *name, const char *text) {
    struct sc_arena a = {0};
    FILE *f = fopen(path(&a, name).p, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
    sc_arena_free(&a);
}

struct world {
    struct sc_catalog *c;
    struct sc_table_set temporary;
    struct sc_reader_env env;
    struct sc_scope scope;
    struct sc_arena a;
    struct sc_hold hold;
};

static struct sc_error *open_files(void *world, const struct sc_table *t, const struct sc_relation **ret) {
    struct world *w = world;
    return sc_catalog_relation(w->c, &w->scope, &w->hold, t, ret);
}

static int setup(void **state) {
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    assert_null(sc_catalog_new(&w->c));
    w->env = (struct sc_reader_env){.storage = sc_storage_local(), .time_zone = "UTC"};
    w->scope = (struct sc_scope){.temporary = &w->temporary, .schema = SC_STR("default"), .env = &w->env, .open = open_files, .open_arg = w};
    *state = w;
    return 0;
}

static int teardown(void **state) {
    struct world *w = *state;
    sc_hold_release(&w->hold);
    sc_table_set_free(&w->temporary);
    sc_catalog_free(w->c);
    sc_arena_free(&w->a);
    free(w);
    return 0;
}

static struct sc_fact fact(struct world *w, uint32_t n, const char *a, const char *b, const char *c, bool is_path) {
    struct sc_fact_request q = {.parts = {sc_str_c(a), sc_str_c(b), sc_str_c(c)}, .n_parts = n, .is_path = is_path};
    struct sc_fact f;
    struct sc_error *e = sc_catalog_fact(w->c, &w->scope, &w->a, &w->hold, &q, &f);
    if (e) print_error("%s\n", sc_error_name(e));
    assert_null(e);
    return f;
}

static struct sc_table csv(struct world *w, const char *name, const char *file, struct sc_option *options, uint32_t n) {
    return (struct sc_table){.schema = SC_STR("default"), .name = sc_str_c(name), .format = SC_STR("csv"), .path = path(&w->a, file), .external = true,
                             .options = options, .n_options = n};
}

static void names_resolve_as_in_spark(void **state) {
    struct world *w = *state;
    struct sc_table t = csv(w, "T", "a.csv", NULL, 0);
    struct sc_table_column column = {SC_STR("x"), sc_type_of(SC_T_INT), true, SC_STR("")};
    assert_null(sc_catalog_put(w->c, &t, false, false));
    assert_int_equal(fact(w, 1, "", "", "t", false).kind, SC_FACT_RELATION);
    assert_int_equal(fact(w, 2, "", "DEFAULT", "t", false).kind, SC_FACT_RELATION);
    assert_int_equal(fact(w, 3, "spark_catalog", "default", "T", false).kind, SC_FACT_RELATION);
    assert_int_equal(fact(w, 3, "other", "default", "t", false).kind, SC_FACT_ABSENT);
    assert_int_equal(fact(w, 2, "", "nowhere", "t", false).kind, SC_FACT_ABSENT);
    struct sc_table v = {.is_view = true, .temporary = true, .name = SC_STR("t"), .view.text = SC_STR("select 1"), .view.schema = SC_STR("s"),
                         .n_columns = 1, .columns = &column, .view.names_given = true};
    assert_null(sc_table_set_put(&w->temporary, &v, false, false));
    struct sc_fact f = fact(w, 1, "", "", "t", false); /* a temporary view hides the table */
    assert_int_equal(f.kind, SC_FACT_VIEW);
    assert_true(sc_str_eqc(f.view.text, "select 1") && sc_str_eqc(f.view.schema, "s") && f.n_view_columns == 1 && sc_str_eqc(f.promise[0].name, "x"));
    assert_int_equal(fact(w, 2, "", "default", "t", false).kind, SC_FACT_RELATION);
}

static void paths_are_relations_when_the_format_exists(void **state) {
    struct world *w = *state;
    struct sc_fact f = fact(w, 2, "", "CSV", path(&w->a, "a.csv").p, true);
    assert_int_equal(f.kind, SC_FACT_RELATION);
    assert_int_equal(f.relation->schema.n, 2);
    assert_true(sc_str_eqc(f.relation->schema.fields[0].name, "_c0"));
    assert_int_equal(fact(w, 2, "", "nonsense", "/x", true).kind, SC_FACT_ABSENT);
}

static void files_are_looked_into_again_when_they_change(void **state) {
    struct world *w = *state;
    struct sc_option header = {SC_STR("header"), SC_STR("true")};
    struct sc_table t = csv(w, "t", "b.csv", &header, 1);
    write_file("b.csv", "x,y\n1,2\n");
    assert_null(sc_catalog_put(w->c, &t, false, false));
    const struct sc_relation *first = fact(w, 1, "", "", "t", false).relation;
    assert_ptr_equal(fact(w, 1, "", "", "t", false).relation, first);
    write_file("b.csv", "x,y,z\n1,2,3\n");
    const struct sc_relation *second = fact(w, 1, "", "", "t", false).relation;
    assert_int_equal(second->schema.n, 3);
    bool there = false;
    assert_null(sc_catalog_remove(w->c, SC_STR("default"), SC_STR("t"), &there));
    assert_true(there);
    assert_int_equal(fact(w, 1, "", "", "t", false).kind, SC_FACT_ABSENT);
    assert_int_equal(first->schema.n, 2); /* held by this statement */
}

static void schemas_are_merged_when_asked(void **state) {
    struct world *w = *state;
    struct sc_option options[] = {{SC_STR("header"), SC_STR("true")}, {SC_STR("autoDetect"), SC_STR("true")}};
    struct sc_table one = csv(w, "one", "many", options, 1), all = csv(w, "all", "many", options, 2);
    assert_int_equal(mkdir(path(&w->a, "many").p, 0700), 0);
    write_file("many/1.csv", "a,b\n1,2\n");
    write_file("many/2.csv", "B,c\n1,2\n");
    assert_null(sc_catalog_put(w->c, &one, false, false));
    assert_null(sc_catalog_put(w->c, &all, false, false));
    assert_int_equal(fact(w, 1, "", "", "one", false).relation->schema.n, 2);
    const struct sc_relation *r = fact(w, 1, "", "", "all", false).relation;
    assert_int_equal(r->n_files, 2);
    assert_int_equal(r->schema.n, 3);
    assert_true(sc_str_eqc(r->schema.fields[2].name, "c"));
}

static void folders_that_hold_a_column_add_it(void **state) {
    struct world *w = *state;
    struct sc_table t = csv(w, "t", "part", NULL, 0);
    const struct sc_relation *r;
    assert_int_equal(mkdir(path(&w->a, "part").p, 0700), 0);
    assert_int_equal(mkdir(path(&w->a, "part/k=1").p, 0700), 0);
    write_file("part/k=1/1.csv", "1\n");
    assert_null(sc_catalog_relation(w->c, &w->scope, &w->hold, &t, &r));
    const struct sc_field *last = &r->schema.fields[r->schema.n - 1];
    assert_int_equal(r->schema.n, 2);
    assert_true(sc_str_eqc(last->name, "k") && last->type->id == SC_T_INT);
}

static void *busy(void *arg) {
    struct world *w = arg;
    struct sc_arena a = {0};
    for (int i = 0; i < 200; i++) {
        struct sc_hold hold = {0};
        struct sc_table t = {.schema = SC_STR("default"), .name = SC_STR("shared"), .format = SC_STR("csv"), .path = path(&a, "a.csv"), .external = true};
        const struct sc_table *found;
        const struct sc_relation *r;
        struct sc_error *e = sc_catalog_put(w->c, &t, true, false);
        if (!e) e = sc_catalog_find(w->c, &w->scope, &hold, &(struct sc_str){"shared", 6}, 1, &found);
        if (!e && found) e = sc_catalog_relation(w->c, &w->scope, &hold, found, &r);
        if (i % 7 == 0) assert_null(sc_catalog_remove(w->c, SC_STR("default"), SC_STR("shared"), NULL));
        sc_hold_release(&hold);
        if (e) return e;
    }
    sc_arena_free(&a);
    return NULL;
}

static void threads_share_it(void **state) {
    struct world *w = *state;
    pthread_t t[4];
    void *e;
    for (size_t i = 0; i < SC_COUNTOF(t); i++) assert_int_equal(pthread_create(&t[i], NULL, busy, w), 0);
    for (size_t i = 0; i < SC_COUNTOF(t); i++) {
        assert_int_equal(pthread_join(t[i], &e), 0);
        assert_null(e);
    }
}

/* ---- on disk ---- */

static struct sc_table lasting(const char *name, const char *comment) {
    static struct sc_option option = {SC_STR("sep"), SC_STR(";")};
    static struct sc_table_column columns[2];
    static struct sc_str bucket = SC_STR("a");
    columns[0] = (struct sc_table_column){SC_STR("a"), sc_type_of(SC_T_DECIMAL), false, SC_STR("its comment"), SC_STR("1 + 1")};
    columns[1] = (struct sc_table_column){SC_STR("b"), sc_type_of(SC_T_STRING), true, {0}, {0}};
    return (struct sc_table){.schema = SC_STR("s"), .name = sc_str_c(name), .comment = sc_str_c(comment), .created_us = -5, .n_columns = 2, .columns = columns,
                             .n_options = 1, .options = &option, .format = SC_STR("csv"), .path = SC_STR("/nowhere/t"), .n_partition = 1, .buckets.n = 3,
                             .buckets.n_columns = 1, .buckets.columns = &bucket,
                             .view.metric_text = SC_STR("version: 0.1"), .cluster.n = 1, .cluster.v = &bucket};
}

/* Names and comments of the tables that a new process finds in the folder. */
static const char *found(struct sc_arena *a, struct sc_str folder) {
    struct sc_catalog *c;
    struct sc_hold hold = {0};
    const struct sc_table **v;
    uint32_t n = 0;
    const char *text = "";
    assert_null(sc_catalog_new(&c));
    assert_null(sc_catalog_open(c, sc_storage_local(), folder));
    assert_null(sc_txn_begin(&(struct sc_txn){.catalog = c, .a = a, .locker = {sc_storage_local()}}));
    struct sc_error *e = sc_catalog_tables(c, a, &hold, SC_STR("s"), &v, &n);
    if (e) text = "no schema";
    sc_error_free(e);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_table want = lasting("x", "");
        text = sc_arena_printf(a, "%s%s" SC_STR_FMT ":" SC_STR_FMT, text, i ? " " : "", SC_STR_ARG(v[i]->name), SC_STR_ARG(v[i]->comment));
        assert_int_equal(v[i]->n_columns, 2);
        assert_true(sc_str_eq(v[i]->columns[0].default_sql, want.columns[0].default_sql) && !v[i]->columns[1].default_sql.p);
        assert_true(sc_type_eq(v[i]->columns[0].type, want.columns[0].type) && !v[i]->columns[0].nullable);
        assert_true(v[i]->n_partition == 1 && v[i]->buckets.n == 3 && v[i]->created_us == -5 && sc_str_eq(v[i]->buckets.columns[0], want.buckets.columns[0]));
        assert_true(sc_str_eq(v[i]->view.metric_text, want.view.metric_text) && v[i]->cluster.n == 1 && sc_str_eq(v[i]->cluster.v[0], want.cluster.v[0]));
    }
    sc_hold_release(&hold);
    sc_catalog_free(c);
    return text;
}

/* What a statement has changed is there after a crash, and of one that failed nothing. */
static void a_catalog_on_disk_survives_a_crash_at_any_step(void **state) {
    (void)state;
    static const char *const stages[] = {"no schema", "", "t:one", "t:two", "t:two u:three", "u:three"};
    struct sc_broken_disk d;
    sc_broken_disk_init(&d);
    bool done = false;
    for (unsigned at = 1; !done; at++) {
        struct sc_arena a = {0};
        struct sc_str folder = path(&a, "_catalog");
        struct sc_catalog *c;
        unsigned stage = 0;
        assert_null(sc_storage_local()->remove(NULL, folder));
        assert_null(sc_catalog_new(&c));
        d.fail_at = UINT32_MAX;
        assert_null(sc_catalog_open(c, &d.fs, folder));
        struct sc_txn txn = {.catalog = c, .a = &a, .locker = {&d.fs}};
        assert_null(sc_txn_lock(&txn));
        d.calls = 0;
        d.fail_at = at;
        struct sc_table t[] = {lasting("t", "one"), lasting("t", "two"), lasting("u", "three")};
        struct sc_error *e = sc_txn_put(&txn, sc_entry_of_schema(&(struct sc_schema_info){.name = SC_STR("s")}));
        for (stage = 1; !e && stage < 5; stage++) e = sc_txn_put(&txn, stage < 4 ? sc_entry_of_table(&t[stage - 1]) : (struct sc_entry){SC_ENTRY_TABLE, SC_STR("s"), SC_STR("t")});
        sc_txn_unlock(&txn);
        done = !e;
        const char *got = found(&a, folder), *before = stages[stage - (e != NULL)], *after = stages[stage];
        if (strcmp(got, done ? after : before) != 0 && strcmp(got, after) != 0) fail_msg("step %u: %s", at, got);
        sc_error_free(e);
        sc_catalog_free(c);
        assert_null(sc_storage_local()->remove(NULL, folder));
        sc_arena_free(&a);
        assert_true(at < 100);
    }
}

/* Release 0.1.0 renamed tables to any name. Their entries are filed under it, so they must keep their spelling. */
static void stored_names_with_capitals_beyond_ascii_are_found(void **state) {
    (void)state;
    struct sc_table_set set = {0};
    assert_null(sc_table_set_put(&set, &(struct sc_table){.schema = SC_STR("default"), .name = SC_STR("ÉTÉ")}, false, false));
    assert_string_equal(sc_table_set_get(&set, SC_STR("été"))->name.p, "ÉtÉ");
    assert_null(sc_table_set_put(&set, &(struct sc_table){.schema = SC_STR("default"), .name = SC_STR("été")}, false, false));
    assert_string_equal(sc_table_set_get(&set, SC_STR("été"))->name.p, "été");
    assert_true(sc_table_set_remove(&set, SC_STR("été")));
    assert_false(sc_table_set_remove(&set, SC_STR("été")));
    assert_string_equal(sc_table_set_get(&set, SC_STR("ÉTÉ"))->name.p, "ÉtÉ");
    sc_table_set_free(&set);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_catalog_on_disk_survives_a_crash_at_any_step),
        cmocka_unit_test_setup_teardown(names_resolve_as_in_spark, setup, teardown),
        cmocka_unit_test_setup_teardown(paths_are_relations_when_the_format_exists, setup, teardown),
        cmocka_unit_test_setup_teardown(files_are_looked_into_again_when_they_change, setup, teardown),
        cmocka_unit_test_setup_teardown(schemas_are_merged_when_asked, setup, teardown),
        cmocka_unit_test_setup_teardown(folders_that_hold_a_column_add_it, setup, teardown),
        cmocka_unit_test_setup_teardown(threads_share_it, setup, teardown),
        cmocka_unit_test(stored_names_with_capitals_beyond_ascii_are_found),
    };
    static const char *const made[] = {"a.csv", "b.csv", "many/1.csv", "many/2.csv", "many", "part/k=1/1.csv", "part/k=1", "part", ""};
    struct sc_arena a = {0};
    if (!mkdtemp(dir)) return 1;
    write_file("a.csv", "1,one\n2,two\n");
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    for (size_t i = 0; i < SC_COUNTOF(made); i++) remove(path(&a, made[i]).p);
    sc_arena_free(&a);
    return failed;
}
