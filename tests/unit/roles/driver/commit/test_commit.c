/* Commits: whatever step fails or is the last before a crash, the table has all of a commit or nothing, and only once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/storage/storage.h"
#include "roles/driver/commit/commit.h"
#include "tests/support/broken_disk.h"

#define REAL sc_storage_local()
static struct sc_broken_disk w;

static char root[64];
static const struct sc_locker locker = {.storage = &w.fs, .timeout_ms = 0};

static struct sc_error *finish(struct sc_commit *c) {
    SC_TRY(sc_commit_lock(c));
    SC_TRY(sc_commit_plan(c, ".parquet"));
    SC_TRY(sc_commit_decide(c, false));
    return sc_commit_apply(c);
}

static struct sc_error *recover(void) {
    struct sc_lock *lock;
    SC_TRY(sc_directory_lock_to_write(&locker, sc_str_c(root), SC_RECOVER_INSIDE, &lock));
    REAL->unlock(NULL, lock);
    return NULL;
}

static void put(struct sc_arena *a, struct sc_str folder, const char *name, const char *text) {
    struct sc_sink *s;
    assert_null(REAL->make_dir(NULL, folder));
    assert_null(REAL->create(NULL, sc_str_c(sc_arena_printf(a, SC_STR_FMT "/%s", SC_STR_ARG(folder), name)), &s));
    assert_null(REAL->write(NULL, s, text, strlen(text)));
    assert_null(REAL->commit(NULL, s, SC_VOLATILE));
}

/* The files that readers see, each by its partition and its first byte: "a=1/x a=2/y z". */
static const char *visible(struct sc_arena *a) {
    struct sc_file_info *v;
    size_t n;
    const char *text = "";
    struct sc_error *e = sc_storage_expand(a, REAL, sc_str_c(root), &v, &n);
    if (e) {
        sc_error_free(e);
        return "";
    }
    for (size_t i = 0; i < n; i++) {
        struct sc_file *f;
        char byte;
        struct sc_str rest = sc_str_sub(v[i].path, strlen(root) + 1, v[i].path.n);
        const char *slash = memrchr(rest.p, '/', rest.n);
        assert_null(REAL->open(NULL, v[i].path, NULL, &f));
        assert_null(REAL->read(NULL, f, 0, &byte, 1, NULL));
        REAL->close(NULL, f);
        text = sc_arena_printf(a, "%s%s%.*s%c", text, i ? " " : "", slash ? (int)(slash - rest.p + 1) : 0, rest.p, byte);
    }
    return text;
}

static struct sc_error *job(struct sc_arena *a, enum sc_durable durable, bool overwrite, struct sc_commit *c) {
    static const struct { const char *name, *partition; uint64_t order; } files[] = {{"y", "a=2", 7}, {"x", "a=1", 3}, {"w", "a=2", 1}};
    SC_TRY(sc_commit_begin(a, &locker, sc_str_c(root), durable, SC_RECOVER_INSIDE, c));
    for (size_t i = 0; i < SC_COUNTOF(files); i++) {
        put(a, c->folder, files[i].name, files[i].name);
        SC_TRY_ALLOC(sc_vec_push(a, &c->files, ((struct sc_commit_file){sc_str_c(files[i].name), sc_str_c(files[i].partition), SC_STR(""), files[i].order, 1, 1})));
    }
    put(a, c->folder, "of-an-attempt-that-failed", "!");
    if (overwrite) SC_TRY_ALLOC(sc_vec_push(a, &c->removals, sc_str_c(sc_arena_printf(a, "%s/old.parquet", root))));
    if (overwrite) SC_TRY_ALLOC(sc_vec_push(a, &c->removals, sc_str_c(sc_arena_printf(a, "%s/a=2", root)))); /* which new files go into */
    return finish(c);
}

static void start(struct sc_arena *a) {
    assert_null(REAL->remove(NULL, sc_str_c(root)));
    put(a, sc_str_c(root), "old.parquet", "o");
    w.calls = 0;
}

static void all_or_nothing(enum sc_durable durable, bool crash) {
    const char *before = "o", *after = "a=1/x a=2/w a=2/y";
    bool done = false;
    for (w.fail_at = 1; !done; w.fail_at++) {
        struct sc_arena a = {0};
        struct sc_commit c = {0};
        start(&a);
        struct sc_error *e = job(&a, durable, true, &c);
        done = !e;
        if (crash) sc_commit_end(&c); /* with the disk gone it only releases the locks, as death does */
        w.calls = 0;
        unsigned at = w.fail_at;
        w.fail_at = UINT32_MAX; /* the disk is back */
        if (!crash) sc_commit_end(&c);
        assert_null(recover());
        const char *got = visible(&a);
        if (strcmp(got, done ? after : before) != 0 && strcmp(got, after) != 0) fail_msg("step %u: %s", at, got);
        assert_null(recover());
        assert_string_equal(visible(&a), got);
        struct sc_file_info *v;
        size_t n;
        assert_null(REAL->list(NULL, &a, sc_str_c(root), &v, &n));
        for (size_t i = 0; i < n; i++)
            assert_false(sc_directory_is_staging(&v[i]));
        w.fail_at = at;
        assert_true(at < 100);
        sc_error_free(e);
        sc_arena_free(&a);
    }
    assert_true(w.fail_at > 10);
}

static void an_error_at_any_step_leaves_all_or_nothing(void **state) { (void)state; all_or_nothing(SC_DURABLE, false); }
static void a_crash_at_any_step_leaves_all_or_nothing(void **state) { (void)state; all_or_nothing(SC_CONTENTS, true); }

static void files_are_numbered_in_the_order_of_their_rows(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_commit c;
    struct sc_file_info *v;
    size_t n;
    w.fail_at = UINT32_MAX;
    start(&a);
    assert_null(job(&a, SC_VOLATILE, false, &c));
    sc_commit_end(&c);
    assert_string_equal(visible(&a), "a=1/x a=2/w a=2/y o");
    assert_null(sc_storage_expand(&a, REAL, sc_str_c(root), &v, &n));
    const char *want = sc_arena_printf(&a, "%s/a=2/part-00000-%s.c000.parquet", root, c.id);
    assert_string_equal(v[1].path.p, want);
    assert_null(REAL->list(NULL, &a, sc_str_c(root), &v, &n)); /* nothing of the job is left: two partitions, the old file, _SUCCESS */
    assert_int_equal(n, 4);
    sc_arena_free(&a);
}

static void two_jobs_do_not_disturb_each_other(void **state) {
    (void)state;
    struct sc_arena a = {0};
    struct sc_commit slow, quick;
    w.fail_at = UINT32_MAX;
    start(&a);
    assert_null(sc_commit_begin(&a, &locker, sc_str_c(root), SC_CONTENTS, SC_RECOVER_INSIDE, &slow));
    put(&a, slow.folder, "s", "s");
    assert_null(job(&a, SC_CONTENTS, false, &quick));
    sc_commit_end(&quick);
    assert_non_null(sc_vec_push(&a, &slow.files, ((struct sc_commit_file){.name = SC_STR("s"), .partition = SC_STR("")})));
    assert_null(finish(&slow));
    sc_commit_end(&slow);
    assert_string_equal(visible(&a), "a=1/x a=2/w a=2/y o s");
    sc_arena_free(&a);
}

static int setup(void **state) {
    (void)state;
    sc_broken_disk_init(&w);
    snprintf(root, sizeof root, "/tmp/sc-commit-XXXXXX");
    return mkdtemp(root) ? 0 : -1;
}

static int teardown(void **state) {
    (void)state;
    sc_error_free(REAL->remove(NULL, sc_str_c(root)));
    return 0;
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_error_at_any_step_leaves_all_or_nothing),
        cmocka_unit_test(a_crash_at_any_step_leaves_all_or_nothing),
        cmocka_unit_test(files_are_numbered_in_the_order_of_their_rows),
        cmocka_unit_test(two_jobs_do_not_disturb_each_other),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
