/* Key files: what is taken, what is refused, and that processes which start together agree on one key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/secure/keys.h"

static char dir[] = "/tmp/sparkc-keys-XXXXXX", path[128];

static int make_folder(void **s) {
    (void)s;
    if (!mkdtemp(dir)) return -1;
    snprintf(path, sizeof path, "%s/k", dir);
    return 0;
}
static int drop_folder(void **s) {
    (void)s;
    return rmdir(dir);
}

static void write_file(const char *text, mode_t mode) {
    int fd = open(path, O_CREAT | O_WRONLY | O_TRUNC, 0600);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

#define A "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF"
#define B "0000000000000000000000000000000000000000000000000000000000000001"

static void a_file_gives_its_keys_in_order(void **s) {
    (void)s;
    struct sc_keyring *k = NULL;
    unsigned char got[SC_KEY_BYTES];
    char id[SC_KEY_ID_CHARS];
    write_file("# ours\n\n  " A "  # new\r\n" B, 0600);
    assert_null(sc_keyring_load(path, &k));
    assert_int_equal(sc_keyring_key(k, 0)[1], 0x11);
    assert_int_equal(sc_keyring_key(k, 1)[31], 1);
    assert_null(sc_keyring_key(k, 2));
    sc_key_id(sc_keyring_key(k, 1), id);
    assert_int_equal(strlen(id), 16);
    assert_true(sc_keyring_find(k, id, got));
    assert_memory_equal(got, sc_keyring_key(k, 1), SC_KEY_BYTES);
    assert_false(sc_keyring_find(k, "0123456789abcdef", got));
    sc_keyring_unref(sc_keyring_ref(k));
    sc_keyring_unref(k);
    unlink(path);
}

static void assert_refused(const char *text, mode_t mode, const char *why) {
    struct sc_keyring *k = NULL;
    write_file(text, mode);
    struct sc_error *e = sc_keyring_load(path, &k);
    assert_non_null(e);
    assert_null(k);
    assert_int_equal(e->cls, SC_E_KEY_FILE);
    assert_string_equal(sc_error_param(e, SC_STR("path")), path);
    if (!strstr(sc_error_param(e, SC_STR("reason")), why)) fail_msg("%s", sc_error_param(e, SC_STR("reason")));
    sc_error_free(e);
    unlink(path);
}

static void bad_files_are_refused_with_the_reason(void **s) {
    (void)s;
    assert_refused("", 0600, "no key");
    assert_refused("# nothing\n", 0600, "no key");
    assert_refused(A "\n" A "0\n", 0600, "line 2");
    assert_refused("zz112233445566778899aabbccddeeff00112233445566778899aabbccddeeff", 0600, "line 1");
    assert_refused(A "\n", 0640, "chmod 600");
    assert_refused(A "\n", 0604, "chmod 600");
    assert_refused(B "\n" B "\n" B "\n" B "\n" B "\n" B "\n" B "\n" B "\n" B "\n", 0600, "more than 8");
    struct sc_keyring *k;
    struct sc_error *e = sc_keyring_load("/tmp", &k);
    assert_string_equal(sc_error_param(e, SC_STR("reason")), "not a regular file");
    sc_error_free(e);
    e = sc_keyring_default("/nowhere/at/all", &k);
    assert_int_equal(e->cls, SC_E_KEY_FILE); /* a file that was named is not made up */
    sc_error_free(e);
}

static void an_added_key_opens_and_the_first_still_seals(void **s) {
    (void)s;
    struct sc_keyring *k;
    write_file("# ours\n" A, 0600);
    for (unsigned n = 2; n <= SC_KEYS_MAX; n++) assert_null(sc_keyring_add(path));
    struct sc_error *e = sc_keyring_add(path);
    assert_int_equal(e->cls, SC_E_KEY_FILE);
    sc_error_free(e);
    assert_null(sc_keyring_load(path, &k));
    assert_int_equal(sc_keyring_key(k, 0)[1], 0x11);
    assert_non_null(sc_keyring_key(k, SC_KEYS_MAX - 1));
    assert_memory_not_equal(sc_keyring_key(k, 1), sc_keyring_key(k, 2), SC_KEY_BYTES);
    sc_keyring_unref(k);
    unlink(path);
    e = sc_keyring_add(path); /* a file that is not there */
    assert_int_equal(e->cls, SC_E_KEY_FILE);
    sc_error_free(e);
}

static void a_new_file_never_replaces_one(void **s) {
    (void)s;
    struct sc_keyring *k;
    struct stat st;
    assert_null(sc_keyring_create(path));
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    struct sc_error *e = sc_keyring_create(path);
    assert_string_equal(sc_error_param(e, SC_STR("reason")), "the file already exists");
    sc_error_free(e);
    assert_null(sc_keyring_load(path, &k));
    sc_keyring_unref(k);
    unlink(path);
}

static void *get_default(void *arg) {
    assert_null(sc_keyring_default(NULL, arg));
    return NULL;
}

static void those_who_start_together_share_one_key(void **s) {
    (void)s;
    struct sc_keyring *k[8] = {0};
    pthread_t t[8];
    char sub[160], file[180];
    snprintf(sub, sizeof sub, "%s/a/b", dir);
    snprintf(file, sizeof file, "%s/cluster.key", sub);
    setenv("STATE_DIRECTORY", sub, 1);
    for (int i = 0; i < 8; i++) pthread_create(&t[i], NULL, get_default, &k[i]);
    for (int i = 0; i < 8; i++) pthread_join(t[i], NULL);
    for (int i = 1; i < 8; i++) assert_memory_equal(sc_keyring_key(k[0], 0), sc_keyring_key(k[i], 0), SC_KEY_BYTES);
    for (int i = 0; i < 8; i++) sc_keyring_unref(k[i]);
    unlink(file);
    assert_int_equal(rmdir(sub), 0); /* nothing else was left there */
    *strrchr(sub, '/') = 0;
    rmdir(sub);
}

static void derivation_is_that_of_rfc_5869(void **s) {
    (void)s;
    unsigned char ikm[22], salt[13], info[10], ret[32]; /* test case 1 */
    static const unsigned char okm[] = {0x3c, 0xb2, 0x5f, 0x25, 0xfa, 0xac, 0xd5, 0x7a, 0x90, 0x43, 0x4f, 0x64, 0xd0, 0x36, 0x2f, 0x2a,
                                        0x2d, 0x2d, 0x0a, 0x90, 0xcf, 0x1a, 0x5a, 0x4c, 0x5d, 0xb0, 0x2d, 0x56, 0xec, 0xc4, 0xc5, 0xbf};
    memset(ikm, 0x0b, sizeof ikm);
    for (unsigned i = 0; i < sizeof salt; i++) salt[i] = (unsigned char)i;
    for (unsigned i = 0; i < sizeof info; i++) info[i] = (unsigned char)(0xf0 + i);
    sc_hkdf_sha256(salt, sizeof salt, ikm, sizeof ikm, info, sizeof info, ret);
    assert_memory_equal(ret, okm, sizeof okm);
}

static void every_application_and_epoch_has_its_own_key(void **s) {
    (void)s;
    struct sc_keyring *k;
    unsigned char a[32], b[32], c[32], again[32];
    assert_null(sc_keyring_of((const unsigned char[32]){7}, &k));
    sc_key_derive_app(k, "app-1", 1, a);
    sc_key_derive_app(k, "app-1", 2, b);
    sc_key_derive_app(k, "app-2", 1, c);
    sc_key_derive_app(k, "app-1", 1, again);
    assert_memory_not_equal(a, b, 32);
    assert_memory_not_equal(a, c, 32);
    assert_memory_equal(a, again, 32);
    sc_keyring_unref(k);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_gives_its_keys_in_order),
        cmocka_unit_test(bad_files_are_refused_with_the_reason),
        cmocka_unit_test(a_new_file_never_replaces_one),
        cmocka_unit_test(an_added_key_opens_and_the_first_still_seals),
        cmocka_unit_test(those_who_start_together_share_one_key),
        cmocka_unit_test(derivation_is_that_of_rfc_5869),
        cmocka_unit_test(every_application_and_epoch_has_its_own_key),
    };
    return cmocka_run_group_tests(tests, make_folder, drop_folder);
}
