/* Map output on disk, and the orders that a worker hands its executor. */
#include "roles/common/shuffle/shuffle_files.h"

#include <fcntl.h>
#include <setjmp.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "roles/common/proto/start.h"

static void block_names_are_strict(void **state) {
    (void)state;
    struct sc_shuffle_id id;
    char text[160];
    assert_true(sc_shuffle_id_parse(SC_STR("app-20250131120000-0003/12-0/7-1/33"), &id));
    assert_string_equal(id.app, "app-20250131120000-0003");
    assert_true(id.stage == 12 && id.stage_attempt == 0 && id.map == 7 && id.attempt == 1 && id.partition == 33);
    sc_shuffle_id_print(text, sizeof text, &id);
    assert_string_equal(text, "app-20250131120000-0003/12-0/7-1/33");
    assert_true(sc_shuffle_id_parse(SC_STR("a/1-0/1-0/33-40"), &id) && id.partition == 33 && id.more == 7);
    sc_shuffle_id_print(text, sizeof text, &id);
    assert_string_equal(text, "a/1-0/1-0/33-40");
    static const char *const bad[] = {"a/1-0/1-0/3-3", "a/1-0/1-0/3-2", "a/1-0/1-0/3-", "a/1-0/1-0/3-4-5",
                                      "", "a", "a/1-0/1-0", "a/1-0/1-0/", "a/1-0/1-0/1/", "a/1-0/1-0/01", "a/1-0/1-0/4294967296", "../1-0/1-0/1",
                                      "./1-0/1-0/1", "/1-0/1-0/1", "a/+1-0/1-0/1", "a/1-0/1-0/ 1", "a b/1-0/1-0/1", "a/1/1-0/1"};
    for (size_t i = 0; i < SC_COUNTOF(bad); i++)
        if (sc_shuffle_id_parse(sc_str_c(bad[i]), &id)) fail_msg("'%s' was taken for a block", bad[i]);
}

static void fetch_fails(const char *const *roots, const struct sc_shuffle_id *id, const char *reason) {
    int fd;
    uint64_t off, len;
    struct sc_error *e = sc_shuffle_open(roots, 2, id, &fd, &off, &len);
    assert_non_null(e);
    assert_int_equal(e->cls, SC_E_FETCH_FAILED);
    if (!strstr(sc_error_param(e, SC_STR("reason")), reason)) fail_msg("'%s' is not '%s'", sc_error_param(e, SC_STR("reason")), reason);
    sc_error_free(e);
}

static void a_partition_is_found_by_its_name_and_damage_is_noticed(void **state) {
    (void)state;
    char one[] = "/tmp/sc-shuffle-XXXXXX", two[] = "/tmp/sc-shuffle-XXXXXX";
    assert_non_null(mkdtemp(one));
    assert_non_null(mkdtemp(two));
    const char *roots[] = {one, two}, *path;
    struct sc_arena a = {0};
    struct sc_shuffle_id id = {.app = "app-1", .stage = 3, .map = 5, .partition = 2};
    fetch_fails(roots, &id, "map output does not exist");
    assert_null(sc_shuffle_create(&a, roots, 2, &id, &path));
    assert_true(sc_str_starts(sc_str_c(path), sc_str_c(two)));
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    assert_int_equal(write(fd, "aaabbbbb", 8), 8);
    close(fd);
    fetch_fails(roots, &id, "map output does not exist"); /* not before it is committed */
    assert_null(sc_shuffle_commit(path, (const uint64_t[]){3, 0, 5}, 3));

    uint64_t off, len;
    char got[8] = {0};
    assert_null(sc_shuffle_open(roots, 2, &id, &fd, &off, &len));
    assert_true(off == 3 && len == 5);
    assert_int_equal(pread(fd, got, len, (off_t)off), 5);
    assert_string_equal(got, "bbbbb");
    close(fd);
    id.partition = 1;
    assert_null(sc_shuffle_open(roots, 2, &id, &fd, &off, &len));
    assert_true(len == 0);
    close(fd);
    id.partition = 3;
    fetch_fails(roots, &id, "partition is out of range");

    id.partition = 2;
    char *index = sc_arena_printf(&a, "%s/app-1/3-0/5-0.index", two);
    assert_int_equal(truncate(path, 7), 0);
    fetch_fails(roots, &id, "data file is truncated");
    fd = open(index, O_WRONLY);
    assert_int_equal(pwrite(fd, "x", 1, 16 * 3 + 4), 1);
    close(fd);
    fetch_fails(roots, &id, "corrupt");
    assert_int_equal(truncate(index, 50), 0);
    fetch_fails(roots, &id, "truncated");

    unlink(index);
    unlink(path);
    rmdir(sc_arena_printf(&a, "%s/app-1/3-0", two));
    rmdir(sc_arena_printf(&a, "%s/app-1", two));
    assert_int_equal(rmdir(two), 0); /* nothing else was left */
    assert_int_equal(rmdir(one), 0);
    sc_arena_free(&a);
}

static void orders_reach_the_executor_whole(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_buf b = {0};
    Sc__LaunchExecutor launch = SC__LAUNCH_EXECUTOR__INIT;
    Sc__ExecutorStart start = SC__EXECUTOR_START__INIT, *got;
    launch.app_id = (char *)"app-1";
    start.launch = &launch;
    assert_null(sc_msg_encode(&b, SC_MSG_ExecutorStart, &start.base));
    int fd;
    assert_null(sc_start_write(b.p, b.n, &fd));
    assert_int_equal(write(fd, "x", 1), -1); /* sealed */
    assert_null(sc_start_read(&a, fd, &got));
    assert_string_equal(got->launch->app_id, "app-1");
    assert_int_equal(fcntl(fd, F_GETFD), -1);
    fd = open("/dev/null", O_RDONLY);
    struct sc_error *e = sc_start_read(&a, fd, &got);
    assert_non_null(e);
    sc_error_free(e);
    sc_buf_free(&b);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(block_names_are_strict),
        cmocka_unit_test(a_partition_is_found_by_its_name_and_damage_is_noticed),
        cmocka_unit_test(orders_reach_the_executor_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
