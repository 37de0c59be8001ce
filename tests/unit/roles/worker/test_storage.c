/* The worker's folders: an identity that stays, locked while in use, and files that go. */
#include "roles/common/shuffle/shuffle_files.h"
#include "roles/worker/storage.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <setjmp.h>
#include <cmocka.h>

static char dir[64], work[80], local[80];

static int setup(void **state) {
    (void)state;
    strcpy(dir, "/tmp/sc-storage-XXXXXX");
    assert_non_null(mkdtemp(dir));
    snprintf(work, sizeof work, "%s/work", dir);
    snprintf(local, sizeof local, "%s/local", dir);
    return 0;
}

static const char *in(const char *a, const char *b) {
    static char buf[2][512];
    static int i;
    i = !i;
    snprintf(buf[i], sizeof buf[i], "%s/%s", a, b);
    return buf[i];
}
static bool there(const char *a, const char *b) { return access(in(a, b), F_OK) == 0; }

static void make_output(const char *root, const char *app, const char *stage) {
    char path[600];
    mkdir(in(root, app), 0700);
    snprintf(path, sizeof path, "%s/%s/%s", root, app, stage);
    mkdir(path, 0700);
    snprintf(path, sizeof path, "%s/%s/%s/0-0.data", root, app, stage);
    close(open(path, O_WRONLY | O_CREAT, 0600));
}

static void the_identity_stays_and_is_used_once(void **state) {
    (void)state;
    struct sc_storage a, b;
    char id[33];
    assert_null(sc_storage_open(&a, work, NULL, 0));
    assert_null(sc_storage_open(&b, work, NULL, 0)); /* a second worker with the same folder */
    assert_string_not_equal(a.id, b.id);
    strcpy(id, a.id);
    sc_storage_close(&a);
    assert_null(sc_storage_open(&a, work, NULL, 0));
    assert_string_equal(a.id, id);
    sc_storage_close(&a);
    sc_storage_close(&b);
}

static void files_go_by_stage_by_application_and_in_the_end(void **state) {
    (void)state;
    struct sc_storage s;
    const char *locals[] = {local};
    assert_null(sc_storage_open(&s, work, locals, 1));
    char root[512];
    snprintf(root, sizeof root, "%s", s.roots[0]);
    assert_int_equal(strncmp(root, local, strlen(local)), 0);
    make_output(root, "app-1", "1-0");
    make_output(root, "app-1", "1-1");
    make_output(root, "app-1", "11-0");
    make_output(root, "app-2", "1-0");
    assert_int_equal(symlink(dir, in(root, "app-2/away")), 0);
    const struct sc_shuffle_stages one = {(const uint32_t[]){1}, 1, 0}, below = {NULL, 0, 11};
    sc_shuffle_remove(s.roots, s.n_roots, "app-1", &one);
    assert_false(there(root, "app-1/1-0") || there(root, "app-1/1-1"));
    make_output(root, "app-1", "10-3");
    sc_shuffle_remove(s.roots, s.n_roots, "app-1", &below);
    assert_false(there(root, "app-1/10-3"));
    assert_true(there(root, "app-1/11-0"));
    sc_shuffle_remove(s.roots, s.n_roots, "../../..", NULL);
    sc_shuffle_remove(s.roots, s.n_roots, "app-2", NULL);
    assert_false(there(root, "app-2"));
    assert_true(access(work, F_OK) == 0); /* a link was removed, not what it names */

    close(s.lock); /* killed: the next worker finds what was left */
    sc_arena_free(&s.mem);
    assert_null(sc_storage_open(&s, work, locals, 1));
    assert_int_equal(s.n_apps, 1);
    assert_string_equal(s.apps[0], "app-1");
    sc_storage_close(&s);
    assert_int_not_equal(access(root, F_OK), 0);
    assert_int_equal(rmdir(local), 0);
}

static int teardown(void **state) {
    (void)state;
    for (int i = 0; i < 2; i++) {
        unlink(in(work, i ? "storage-1/id" : "storage-0/id"));
        rmdir(in(work, i ? "storage-1" : "storage-0"));
    }
    rmdir(work);
    return rmdir(dir);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_identity_stays_and_is_used_once, setup, teardown),
        cmocka_unit_test_setup_teardown(files_go_by_stage_by_application_and_in_the_end, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
