/* Commits to a directory of numbered metadata files, with rivals at the worst moments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/tables/iceberg/catalog/directory.h"
#include "roles/driver/tables/iceberg/metadata/metadata.h"

#define GZIP "\"write.metadata.compression-codec\":\"gzip\""
#define FORGETFUL \
    "\"write.metadata.delete-after-commit.enabled\":\"true\",\"write.metadata.previous-versions-max\":\"1\""

static struct sc_arena arena;
static struct sc_result result;
static struct sc_run run = {.r = &result, .a = &arena};
static struct sc_storage storage;
static char root[64];
static int64_t clock_ms;
static void (*before_put)(void), (*after_put)(void); /* each runs once */

static void run_once(void (**hook)(void)) {
    void (*call)(void) = *hook;
    *hook = NULL;
    if (call)
        call();
}

static struct sc_error *put_between_rivals(void *self, struct sc_str path, struct sc_str content, bool *ret) {
    run_once(&before_put);
    struct sc_error *e = sc_storage_local()->put_if_absent(self, path, content, ret);
    run_once(&after_put);
    return e;
}

static int set_up(void **state) {
    (void)state;
    storage = *sc_storage_local();
    storage.put_if_absent = put_between_rivals;
    snprintf(root, sizeof root, "/tmp/sparkc-iceberg-XXXXXX");
    return mkdtemp(root) ? 0 : -1;
}

static int tear_down(void **state) {
    (void)state;
    assert_null(storage.remove(storage.self, sc_str_c(root)));
    sc_arena_free(&arena);
    return 0;
}

static struct sc_iceberg_version no_table(void) {
    return (struct sc_iceberg_version){sc_str_c(root), .storage = &storage, .a = &arena};
}

static struct sc_iceberg_version load(void) {
    struct sc_iceberg_version v = no_table();
    assert_null(sc_iceberg_directory_load(&run, &v));
    return v;
}

static struct sc_error *try_swap(struct sc_iceberg_version base, const char *properties, bool *ret_won) {
    const char *json = sc_arena_printf(
        &arena, "{\"current-snapshot-id\":9223372036854775807,\"last-updated-ms\":%" PRId64 ",\"properties\":{%s}}",
        ++clock_ms, properties);
    struct sc_json_tree document;
    assert_null(sc_json_object_parse(&arena, sc_str_c(json), &document));
    struct sc_iceberg_swap swap = {&arena, &base, &(struct sc_iceberg_metadata){.document = &document}};
    struct sc_error *e = sc_iceberg_directory_swap(&run, &swap);
    assert_int_equal(swap.outcome == SC_COMMIT_UNKNOWN, e && e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN);
    *ret_won = swap.outcome == SC_COMMITTED;
    return e;
}

static bool swap(struct sc_iceberg_version base, const char *properties) {
    bool won;
    assert_null(try_swap(base, properties, &won));
    return won;
}

static struct sc_str file(const char *name) {
    return sc_str_c(sc_arena_printf(&arena, "%s/metadata/%s", root, name));
}

static bool has(const char *name) {
    bool exists;
    assert_null(sc_path_exists(&storage, file(name), &exists));
    return exists;
}

static void put(const char *name, struct sc_str content) {
    bool created;
    assert_null(storage.make_dir(storage.self, file("")));
    assert_null(sc_storage_local()->put_if_absent(storage.self, file(name), content, &created));
    assert_true(created);
}

static void assert_fails(struct sc_error *e, enum sc_error_class cls) {
    assert_non_null(e);
    assert_int_equal(e->cls, cls);
    sc_error_free(e);
}

static void one_of_two_writers_wins(void **state) {
    (void)state;
    struct sc_iceberg_version none = no_table();
    assert_fails(sc_iceberg_directory_load(&run, &none), SC_E_ICEBERG_TABLE_NOT_FOUND);
    assert_true(swap(no_table(), ""));
    assert_false(swap(no_table(), GZIP));
    const struct sc_iceberg_version first = load();
    assert_true(swap(first, ""));
    assert_false(swap(first, ""));
    assert_int_equal(load().number, 2);
    assert_non_null(strstr(load().json.p, "9223372036854775807"));
    assert_non_null(strstr(load().json.p, first.path.p));
    assert_true(has("version-hint.text"));
}

static void the_codec_follows_the_base(void **state) {
    (void)state;
    assert_true(swap(no_table(), GZIP));
    assert_true(swap(load(), ""));
    assert_true(swap(load(), ""));
    assert_true(has("v1.gz.metadata.json") && has("v2.gz.metadata.json") && has("v3.metadata.json"));
    assert_fails(try_swap(load(), "\"write.metadata.compression-codec\":\"zip\"", &(bool){false}),
                 SC_E_INVALID_ARGUMENT);
}

static void commit_once(void) {
    assert_true(swap(load(), FORGETFUL));
}

static void commit_until_forgotten(void) {
    for (int i = 0; i < 3; i++)
        commit_once();
}

static void a_removed_number_is_not_won_again(void **state) {
    (void)state;
    assert_true(swap(no_table(), FORGETFUL));
    const struct sc_iceberg_version first = load();
    commit_until_forgotten();
    assert_true(!has("v1.metadata.json") && !has("v2.metadata.json") && has("v3.metadata.json"));
    assert_false(swap(first, FORGETFUL));
    before_put = commit_until_forgotten;
    assert_fails(try_swap(load(), FORGETFUL, &(bool){false}), SC_E_STORAGE_OUTCOME_UNKNOWN);
    assert_int_equal(load().number, 7);
}

static void a_commit_counts_once_another_builds_on_it(void **state) {
    (void)state;
    assert_true(swap(no_table(), FORGETFUL));
    after_put = commit_once;
    assert_true(swap(load(), FORGETFUL));
    assert_int_equal(load().number, 3);
}

static void put_twin(void) {
    put("v2.metadata.json.gz", SC_STR("{\"rival\":1}"));
}

static void a_rival_with_another_codec_stays(void **state) {
    (void)state;
    assert_true(swap(no_table(), ""));
    before_put = put_twin;
    assert_fails(try_swap(load(), "", &(bool){false}), SC_E_STORAGE_OUTCOME_UNKNOWN);
    assert_string_equal(load().json.p, "{\"rival\":1}");
}

static void foreign_and_damaged_files_are_refused(void **state) {
    (void)state;
    struct sc_iceberg_version v = no_table();
    put("00003-01a2.metadata.json", SC_STR("{}"));
    assert_fails(sc_iceberg_directory_load(&run, &v), SC_E_ICEBERG_OPERATION);
    assert_fails(try_swap(no_table(), "", &(bool){false}), SC_E_ICEBERG_OPERATION);
    put("v1.gz.metadata.json", SC_STR("\x1f\x8b\x08"));
    assert_fails(sc_iceberg_directory_load(&run, &v), SC_E_ICEBERG_METADATA);
}

int main(void) {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(one_of_two_writers_wins),           TEST(the_codec_follows_the_base),
        TEST(a_removed_number_is_not_won_again), TEST(a_commit_counts_once_another_builds_on_it),
        TEST(a_rival_with_another_codec_stays),  TEST(foreign_and_damaged_files_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
