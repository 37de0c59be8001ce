/* Local files: exact reads, atomic commit, expansion of paths. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "roles/common/storage/glob.h"
#include "roles/common/storage/storage.h"

static char root[64];
static const struct sc_storage *fs;

static const char *at(const char *name) {
    static char buf[4][256];
    static int i;
    i = (i + 1) % 4;
    snprintf(buf[i], sizeof buf[i], "%s/%s", root, name);
    return buf[i];
}

static void put(const char *name, const char *text) {
    struct sc_sink *s;
    assert_null(fs->create(fs->self, sc_str_c(at(name)), &s));
    assert_null(fs->write(fs->self, s, text, strlen(text)));
    assert_null(fs->commit(fs->self, s, SC_DURABLE));
}

static int setup(void **s) {
    (void)s;
    fs = sc_storage_local();
    snprintf(root, sizeof root, "/tmp/sc-storage-XXXXXX");
    if (!mkdtemp(root)) return -1;
    static const char *const dirs[] = {"t", "t/day=1", "t/_day=2", "t/_temporary", "u"};
    for (size_t i = 0; i < SC_COUNTOF(dirs); i++)
        if (mkdir(at(dirs[i]), 0700)) return -1;
    static const char *const files[] = {"t/b.csv", "t/a.csv", "t/_SUCCESS", "t/.a.crc", "t/day=1/x.csv", "t/_day=2/y.csv", "t/_temporary/z.csv",
                                        "u/a1.csv", "u/a2.csv", "u/b1.txt", "u/[x].csv"};
    for (size_t i = 0; i < SC_COUNTOF(files); i++) put(files[i], files[i]);
    return 0;
}

static int teardown(void **s) {
    (void)s;
    assert_null(fs->remove(fs->self, sc_str_c(root)));
    assert_int_not_equal(access(root, F_OK), 0);
    return 0;
}

/* The names below root, joined by blanks; or the error's class. */
static const char *expand(const char *path) {
    static char out[1024];
    struct sc_arena a = {0};
    struct sc_file_info *v;
    size_t n, len = 0;
    struct sc_error *e = sc_storage_expand(&a, fs, sc_str_c(path), &v, &n);
    out[0] = 0;
    if (e) snprintf(out, sizeof out, "%s", sc_error_name(e));
    for (size_t i = 0; !e && i < n; i++)
        len += (size_t)snprintf(out + len, sizeof out - len, "%s" SC_STR_FMT, i ? " " : "", (int)(v[i].path.n - strlen(root) - 1),
                                v[i].path.p + strlen(root) + 1);
    sc_error_free(e);
    sc_arena_free(&a);
    return out;
}

static void a_path_expands_to_the_files_that_spark_reads(void **s) {
    (void)s;
    assert_string_equal(expand(at("t/a.csv")), "t/a.csv");
    assert_string_equal(expand(at("t")), "t/_day=2/y.csv t/a.csv t/b.csv t/day=1/x.csv");
    assert_string_equal(expand(at("t/")), "t/_day=2/y.csv t/a.csv t/b.csv t/day=1/x.csv");
    assert_string_equal(expand(at("u/*.csv")), "u/[x].csv u/a1.csv u/a2.csv");
    assert_string_equal(expand(at("u/[x].csv")), "u/[x].csv");
    assert_string_equal(expand(at("?/{a,a1,b*}.csv")), "t/a.csv t/b.csv u/a1.csv");
    assert_string_equal(expand(at("{t/day=*,u}/{x,a[2-9]}.csv")), "t/day=1/x.csv u/a2.csv");
    assert_string_equal(expand(at("t/*/*.csv")), "t/_day=2/y.csv t/day=1/x.csv");
    assert_string_equal(expand(at("none")), "PATH_NOT_FOUND");
    assert_string_equal(expand(at("none*")), "PATH_NOT_FOUND");
    assert_string_equal(expand(at("{a")), "INVALID_ARGUMENT");
    assert_string_equal(expand("s3a://b/x"), "UNSUPPORTED_FEATURE");
    assert_string_equal(expand("file://host/x"), "INVALID_ARGUMENT");
    assert_string_equal(expand(""), "INVALID_ARGUMENT");
}

static void names_match_globs(void **s) {
    (void)s;
    static const struct { const char *pattern, *name; bool match; } t[] = {
        {"*", "", true}, {"a*b*c", "aXbYbZc", true}, {"a*b*c", "aXbYbZ", false}, {"?", "\xc3\xa9", true}, {"?", "ab", false},
        {"[a-c]x", "bx", true}, {"[^a-c]x", "bx", false}, {"[!a]", "b", true}, {"[]]", "]", true}, {"[a", "[a", true},
        {"\\*", "*", true}, {"\\*", "x", false}, {"", "", true}, {"**a", "bba", true},
    };
    for (size_t i = 0; i < SC_COUNTOF(t); i++)
        if (sc_glob_match(sc_str_c(t[i].pattern), sc_str_c(t[i].name)) != t[i].match) fail_msg("%s against %s", t[i].name, t[i].pattern);
}

static void reads_are_exact_or_name_the_offset(void **s) {
    (void)s;
    struct sc_file *f;
    char buf[16] = {0}, uri[256];
    snprintf(uri, sizeof uri, "file://%s", at("t/a.csv"));
    assert_null(fs->open(fs->self, sc_str_c(uri), NULL, &f));
    assert_int_equal(fs->size(fs->self, f), 7);
    assert_null(fs->read(fs->self, f, 2, buf, 5, NULL));
    assert_string_equal(buf, "a.csv");
    struct sc_error *e = fs->read(fs->self, f, 4, buf, 5, NULL);
    assert_int_equal(e->cls, SC_E_FILE_CORRUPT);
    assert_string_equal(sc_error_param(e, SC_STR("offset")), "7");
    assert_string_equal(sc_error_param(e, SC_STR("path")), uri);
    sc_error_free(e);
    struct sc_cancel c = {SC_CANCEL_USER};
    e = fs->read(fs->self, f, 0, buf, 1, &c);
    assert_int_equal(e->cls, SC_E_CANCELLED);
    sc_error_free(e);
    fs->close(fs->self, f);
    e = fs->open(fs->self, sc_str_c(root), NULL, &f);
    assert_int_equal(e->cls, SC_E_IO);
    sc_error_free(e);
    e = fs->open(fs->self, sc_str_c("/dev/null"), NULL, &f);
    assert_int_equal(e->cls, SC_E_IO);
    sc_error_free(e);
}

static size_t entries(const char *dir) {
    size_t n = 0;
    DIR *d = opendir(dir);
    while (readdir(d)) n++;
    closedir(d);
    return n - 2;
}

static void a_file_appears_whole_at_commit_or_not_at_all(void **s) {
    (void)s;
    assert_int_equal(mkdir(at("w"), 0700), 0);
    struct sc_sink *k;
    assert_null(fs->create(fs->self, sc_str_c(at("w/f")), &k));
    assert_null(fs->write(fs->self, k, "new", 3));
    assert_int_equal(access(at("w/f"), F_OK), -1);
    fs->abort(fs->self, k);
    assert_int_equal(entries(at("w")), 0);
    put("w/f", "old");
    put("w/f", "newer");
    assert_int_equal(entries(at("w")), 1);
    struct stat st;
    assert_int_equal(stat(at("w/f"), &st), 0);
    assert_int_equal(st.st_size, 5);
    struct sc_error *e = fs->create(fs->self, sc_str_c(at("none/f")), &k);
    assert_int_equal(e->cls, SC_E_PATH_NOT_FOUND);
    sc_error_free(e);
    assert_int_equal(mkdir(at("w/d"), 0700), 0);
    assert_null(fs->create(fs->self, sc_str_c(at("w/d")), &k));
    e = fs->commit(fs->self, k, SC_DURABLE); /* a folder is in the way */
    assert_int_equal(e->cls, SC_E_IO);
    sc_error_free(e);
    assert_int_equal(entries(at("w")), 2);
}

static void a_full_disk_has_its_own_error(void **s) {
    (void)s;
    if (access("/dev/full", W_OK)) skip();
    /* /dev/full refuses every write with ENOSPC: put in the place of the temporary file's descriptor */
    struct sc_sink *k;
    assert_null(fs->create(fs->self, sc_str_c(at("full")), &k));
    FILE *full = fopen("/dev/full", "w");
    int fd = *(int *)(void *)k; /* its first member */
    assert_true(dup2(fileno(full), fd) == fd);
    fclose(full);
    struct sc_error *e = fs->write(fs->self, k, "x", 1);
    assert_int_equal(e->cls, SC_E_DISK_FULL);
    sc_error_free(e);
    fs->abort(fs->self, k);
    assert_int_equal(access(at("full"), F_OK), -1);
}

static void relative_names_become_absolute_for_processes_elsewhere(void **s) {
    (void)s;
    char here[4096];
    struct sc_arena a = {0};
    struct sc_file_info f[] = {{.path = SC_STR("t/a b.csv")}, {.path = SC_STR("/t/x")}, {.path = SC_STR("file:/t/x")}, {.path = SC_STR("at 12:30")}};
    assert_non_null(getcwd(here, sizeof here));
    assert_null(sc_storage_qualify(&a, f, SC_COUNTOF(f)));
    assert_true(sc_str_eqc(f[0].path, sc_arena_printf(&a, "%s/t/a b.csv", here)));
    assert_true(sc_str_eqc(f[1].path, "/t/x"));
    assert_true(sc_str_eqc(f[2].path, "file:/t/x"));
    assert_true(sc_str_eqc(f[3].path, sc_arena_printf(&a, "%s/at 12:30", here)));
    sc_arena_free(&a);
}

static void folders_and_names_change_as_often_as_asked(void **state) {
    (void)state;
    struct sc_str deep = sc_str_c(at("v/w/x")), file = sc_str_c(at("v/w/x/f")), other = sc_str_c(at("v/g")), above = sc_str_c(at("v"));
    char deep_copy[256], file_copy[256], other_copy[256], above_copy[256]; /* `at` has few buffers */
    struct sc_str *all[] = {&deep, &file, &other, &above};
    char *copies[] = {deep_copy, file_copy, other_copy, above_copy};
    for (int i = 0; i < 4; i++) *all[i] = sc_str_c(strcpy(copies[i], all[i]->p));
    for (int twice = 0; twice < 2; twice++) assert_null(fs->make_dir(fs->self, deep));
    struct sc_error *e = fs->make_dir(fs->self, sc_str_c(at("u/b1.txt")));
    assert_int_equal(e->cls, SC_E_IO); /* a file has the name */
    sc_error_free(e);
    put("v/w/x/f", "new");
    put("v/g", "old");
    assert_null(fs->move(fs->self, file, other)); /* in place of the old one */
    assert_null(fs->sync(fs->self, above));
    e = fs->move(fs->self, file, other);
    assert_int_equal(e->cls, SC_E_PATH_NOT_FOUND);
    sc_error_free(e);
    assert_int_equal(symlink(at("u"), at("v/w/link")), 0);
    for (int twice = 0; twice < 2; twice++) assert_null(fs->remove(fs->self, above));
    assert_int_equal(access(at("u/a1.csv"), F_OK), 0); /* behind a link nothing is removed */
}

static void subdirectories_are_listed_without_memory_for_files(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_file_info *v;
    size_t n;
    assert_int_equal(mkdir(at("many"), 0700), 0);
    assert_int_equal(symlink(root, at("many/linked")), 0);
    put("many/_SUCCESS", "");
    assert_null(fs->list_dirs(fs->self, &a, sc_str_c(at("many")), SC_STR(""), &v, &n));
    assert_true(n == 1 && v[0].is_dir && sc_str_eqc(v[0].path, at("many/linked")));
    assert_int_equal(unlink(at("many/linked")), 0);
    for (int i = 0; i < 2000; i++) assert_int_equal(link(at("many/_SUCCESS"), at(SC_F("many/part-%d", i))), 0);
    assert_null(fs->list_dirs(fs->self, &a, sc_str_c(at("many")), SC_STR("absent"), &v, &n));
    assert_int_equal(n, 0);
    for (int i = 0; i < 3; i++) assert_int_equal(mkdir(at(SC_F("many/d%d", i)), 0700), 0);
    assert_null(fs->list_dirs(fs->self, &a, sc_str_c(at("many")), SC_STR("d1"), &v, &n));
    assert_true(n == 2 && sc_str_eqc(v[0].path, at("many/d0")) && sc_str_eqc(v[1].path, at("many/d2")));
    assert_null(fs->list_dirs(fs->self, &a, sc_str_c(at("many")), SC_STR("part-7"), &v, &n));
    assert_int_equal(n, 3);
    assert_int_equal(a.total, SC_ARENA_BLOCK_MIN);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_path_expands_to_the_files_that_spark_reads), cmocka_unit_test(names_match_globs),
        cmocka_unit_test(reads_are_exact_or_name_the_offset),           cmocka_unit_test(a_file_appears_whole_at_commit_or_not_at_all),
        cmocka_unit_test(a_full_disk_has_its_own_error),         cmocka_unit_test(relative_names_become_absolute_for_processes_elsewhere),
        cmocka_unit_test(folders_and_names_change_as_often_as_asked),   cmocka_unit_test(subdirectories_are_listed_without_memory_for_files),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
