/* The cache of open files: shared by threads, bounded, and never a state of the file that was not planned. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>

#include "roles/common/formats/scan/files.h"
#include "tests/support/memory_file.h"

static atomic_int loads, frees;

static void forget(void *meta) {
    free(meta);
    atomic_fetch_add(&frees, 1);
}

static struct sc_error *load(struct sc_table_file *f, const struct sc_cancel *cancel) {
    (void)cancel;
    f->meta = malloc(f->path.n + 1);
    SC_TRY_ALLOC(f->meta);
    memcpy(f->meta, f->path.p, f->path.n);
    f->free_meta = forget;
    atomic_fetch_add(&loads, 1);
    return NULL;
}

static struct sc_table_file *get(const struct sc_reader_env *env, const char *path) {
    struct sc_table_file *f = NULL;
    assert_null(sc_table_file_get(env, (struct sc_file_info){sc_str_c(path), 5, 0}, load, &f));
    return f;
}

static void files_are_loaded_once_and_the_oldest_leave(void **s) {
    (void)s;
    struct sc_memory_file m;
    struct sc_reader_env env = {.storage = sc_memory_file(&m, "bytes", 5)};
    assert_null(sc_file_cache_new(2, &env.files));
    loads = frees = 0;
    struct sc_table_file *a = get(&env, "a"), *b = get(&env, "b");
    assert_ptr_equal(get(&env, "a"), a);
    assert_int_equal(loads, 2);
    struct sc_table_file *c = get(&env, "c"); /* in the place of b, which is still in use */
    assert_int_equal(frees, 0);
    sc_table_file_put(b);
    assert_int_equal(frees, 1);
    sc_table_file_put(a);
    sc_table_file_put(a);
    sc_table_file_put(c);
    assert_ptr_equal(get(&env, "a"), a);
    sc_table_file_put(a);
    sc_file_cache_free(env.files);
    assert_int_equal(loads, frees);
}

static void a_file_that_changed_is_refused(void **s) {
    (void)s;
    struct sc_memory_file m;
    struct sc_table_file *f;
    struct sc_reader_env env = {.storage = sc_memory_file(&m, "bytes", 5)};
    struct sc_error *e = sc_table_file_get(&env, (struct sc_file_info){SC_STR("a"), 6, 0}, load, &f);
    assert_int_equal(e->cls, SC_E_FILE_CHANGED);
    sc_error_free(e);
    e = sc_table_file_get(&env, (struct sc_file_info){SC_STR("a"), 5, 77}, load, &f);
    assert_int_equal(e->cls, SC_E_FILE_CHANGED);
    sc_error_free(e);
}

static void *use(void *arg) {
    static const char *const paths[] = {"a", "bb", "ccc", "dddd"};
    const struct sc_reader_env *env = arg;
    size_t wrong = 0;
    for (size_t i = 0; i < 2000; i++) {
        const char *path = paths[i * 7 % 4];
        struct sc_table_file *f = NULL;
        struct sc_error *e = sc_table_file_get(env, (struct sc_file_info){sc_str_c(path), 5, 0}, load, &f);
        if (e || memcmp(f->meta, path, strlen(path)) != 0) wrong++;
        sc_error_free(e);
        sc_table_file_put(f);
    }
    return (void *)wrong;
}

static void share(struct sc_error *(*cache_new)(uint32_t, struct sc_file_cache **)) {
    struct sc_memory_file m;
    struct sc_reader_env env = {.storage = sc_memory_file(&m, "bytes", 5)};
    assert_null(cache_new(3, &env.files));
    loads = frees = 0;
    pthread_t t[4];
    for (size_t i = 0; i < SC_COUNTOF(t); i++) assert_int_equal(pthread_create(&t[i], NULL, use, &env), 0);
    for (size_t i = 0; i < SC_COUNTOF(t); i++) {
        void *wrong;
        assert_int_equal(pthread_join(t[i], &wrong), 0);
        assert_null(wrong);
    }
    sc_file_cache_free(env.files);
    assert_int_equal(loads, frees);
}

static void threads_share_it(void **s) {
    (void)s;
    share(sc_file_cache_new);
    share(sc_footer_cache_new);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_loaded_once_and_the_oldest_leave),
        cmocka_unit_test(a_file_that_changed_is_refused),
        cmocka_unit_test(threads_share_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
