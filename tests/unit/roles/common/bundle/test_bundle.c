/* What is packed on one machine is what runs on another. Each test works in a directory of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <ftw.h>
#include <sys/stat.h>
#include <unistd.h>

#include "roles/common/bundle/bundle.h"

struct fixture {
    char directory[64];
    struct sc_conf conf, unpacked;
    struct sc_buf bundle;
    struct sc_arena mem;
};

static void write_file(const char *path, const char *text) {
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void assert_file(const char *path, const char *expected) {
    char text[64] = "";
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_int_equal(fread(text, 1, sizeof text - 1, file), strlen(expected));
    fclose(file);
    assert_string_equal(text, expected);
}

static int setup(void **state) {
    struct fixture *f = *state = calloc(1, sizeof *f);
    strcpy(f->directory, "/tmp/sc-bundle-XXXXXX");
    if (!mkdtemp(f->directory) || chdir(f->directory) || mkdir("lib", 0700) || mkdir("driver", 0700))
        return -1;
    write_file("lib/app.py", "print(1)");
    write_file("lib/a b.txt", "data");
    write_file("a b.txt", "other");
    write_file("env.zip", "");
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *position) {
    (void)status;
    (void)type;
    (void)position;
    return remove(path);
}

static int teardown(void **state) {
    struct fixture *f = *state;
    const int status = chdir("/") || nftw(f->directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    sc_conf_free(&f->conf);
    sc_conf_free(&f->unpacked);
    sc_buf_free(&f->bundle);
    sc_arena_free(&f->mem);
    free(f);
    return status;
}

static void set(struct sc_conf *conf, const char *key, const char *value) {
    assert_null(sc_conf_set(conf, sc_str_c(key), sc_str_c(value), "the test"));
}

static char *const arguments[] = {(char *)"lib/app.py", (char *)"", (char *)"--x=$(y) 'z'\n", NULL};

static void files_settings_and_arguments_arrive(void **state) {
    struct fixture *f = *state;
    struct sc_conf layer = {.below = &f->conf};
    char **argv;
    set(&f->conf, "spark.files", "lib/a b.txt, file:a b.txt#b,s3a://bucket/c,local:///opt/d,lib/a b.txt");
    set(&f->conf, "spark.archives", "env.zip#venv");
    set(&f->conf, "user.empty", "");
    set(&f->conf, "user.secret", "s");
    set(&f->conf, "user.replaced", "old");
    set(&layer, "user.secret", "");
    set(&layer, "user.replaced", "new");
    assert_int_equal(chmod("a b.txt", 0755), 0);
    assert_null(sc_bundle_pack(&layer, arguments, 4096, "", &f->bundle));
    sc_conf_free(&layer);
    assert_int_equal(chdir("driver"), 0);
    for (int run = 0; run < 2; run++)
        assert_null(sc_bundle_unpack((struct sc_str){(char *)f->bundle.p, f->bundle.n}, &f->mem, &f->unpacked, &argv));
    assert_file(argv[0], "print(1)");
    assert_string_equal(argv[1], "");
    assert_string_equal(argv[2], arguments[2]);
    assert_null(argv[3]);
    assert_file("a b.txt", "data");
    assert_file("b", "other");
    assert_int_equal(access("b", X_OK), 0);
    assert_file("env.zip", "");
    assert_string_equal(sc_conf_get(&f->unpacked, "spark.files"), "./a b.txt,./b,s3a://bucket/c,/opt/d,./a b.txt");
    assert_string_equal(sc_conf_get(&f->unpacked, "spark.archives"), "./env.zip#venv");
    assert_string_equal(sc_conf_get(&f->unpacked, "user.empty"), "");
    assert_string_equal(sc_conf_get(&f->unpacked, "user.replaced"), "new");
    assert_null(sc_conf_get(&f->unpacked, "user.secret"));
}

static void assert_error(struct sc_error *e, const char *words) {
    char text[512];
    assert_non_null(e);
    sc_error_message(e, text, sizeof text);
    sc_error_free(e);
    if (!strstr(text, words))
        fail_msg("'%s' lacks '%s'", text, words);
}

static void what_cannot_be_packed_is_named(void **state) {
    static const char *const cases[][2] = {{"missing.txt", "missing.txt"},
                                           {"lib", "not a regular file"},
                                           {"a b.txt,lib/a b.txt", "already used by a b.txt"},
                                           {"env.zip#../x", "not a valid file name"},
                                           {"/proc/self/exe", "use storage"}};
    struct fixture *f = *state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        set(&f->conf, "spark.files", cases[i][0]);
        assert_error(sc_bundle_pack(&f->conf, arguments, 4096, "use storage", &f->bundle), cases[i][1]);
    }
}

static void a_trial_has_a_mark_that_earlier_releases_refuse(void **state) {
    struct fixture *f = *state;
    char **argv;
    set(&f->conf, "spark.sparkc.trial.dir", "/trial");
    assert_null(sc_bundle_pack(&f->conf, arguments, 4096, "", &f->bundle));
    assert_memory_equal(f->bundle.p, "SCA2", 4);
    assert_int_equal(chdir("driver"), 0);
    assert_null(sc_bundle_unpack((struct sc_str){(char *)f->bundle.p, f->bundle.n}, &f->mem, &f->unpacked, &argv));
    assert_string_equal(sc_conf_get(&f->unpacked, "spark.sparkc.trial.dir"), "/trial");
}

static void a_corrupt_bundle_writes_nothing(void **state) {
    struct fixture *f = *state;
    char **argv;
    assert_null(sc_bundle_pack(&f->conf, arguments, 4096, "", &f->bundle));
    for (size_t i = 0; i < f->bundle.n; i++) {
        struct sc_str bytes = {(char *)f->bundle.p, f->bundle.n};
        assert_error(sc_bundle_unpack(sc_str_sub(bytes, 0, i), &f->mem, &f->unpacked, &argv), "corrupt");
        f->bundle.p[i] ^= 1;
        assert_error(sc_bundle_unpack(bytes, &f->mem, &f->unpacked, &argv), "corrupt");
        f->bundle.p[i] ^= 1;
    }
    assert_int_equal(access("app.py", F_OK), -1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(files_settings_and_arguments_arrive, setup, teardown),
        cmocka_unit_test_setup_teardown(what_cannot_be_packed_is_named, setup, teardown),
        cmocka_unit_test_setup_teardown(a_trial_has_a_mark_that_earlier_releases_refuse, setup, teardown),
        cmocka_unit_test_setup_teardown(a_corrupt_bundle_writes_nothing, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
