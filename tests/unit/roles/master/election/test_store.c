/* The lease's text, the file store and sealed objects. */
#include <pthread.h>
#include <sodium.h>
#include <unistd.h>

#include "roles/master/election/seal.h"

#include <setjmp.h>
#include <cmocka.h>

enum { RACERS = 4, SWAPS_EACH = 200 };

static char directory[64];

static int make_directory(void **state) {
    (void)state;
    snprintf(directory, sizeof directory, "/tmp/sc-test-store-XXXXXX");
    return sodium_init() < 0 || !mkdtemp(directory);
}

static int remove_directory(void **state) {
    (void)state;
    return system(SC_F("rm -r %s", directory));
}

static struct sc_election_store *open_store(uint64_t holder) {
    struct sc_election_store *s = NULL;
    assert_null(sc_file_store_open(directory, holder, &s));
    return s;
}

static struct sc_store_request read_lease(struct sc_election_store *s) {
    struct sc_store_request q = {.operation = SC_STORE_READ_LEASE};
    assert_null(s->execute(s, &q));
    return q;
}

static bool swap(struct sc_election_store *s, struct sc_lease expected, uint64_t holder) {
    struct sc_store_request q = {.operation = SC_STORE_SWAP_LEASE, .expected = expected};
    q.lease =
        (struct sc_lease){.epoch = 1, .sequence = expected.sequence + 1, .holder = holder, .is_local = s->is_local};
    assert_null(s->execute(s, &q));
    return !q.is_conflict;
}

static void only_the_exact_text_is_a_lease(void **state) {
    static const char *const invalid[] = {"",
                                          "SCL2,1,1,a,0,0-0,0,",
                                          "SCL1,1,0,a,0,0-0,0,",
                                          "SCL1,01,1,a,0,0-0,0,",
                                          "SCL1,-1,1,a,0,0-0,0,",
                                          "SCL1,1,1,a,0,0-0,2,",
                                          "SCL1,1,1,a,0,0-0,0",
                                          "SCL1,1,1,a,0,0-0,0,a/b",
                                          "SCL1,1,1,ffffffffffffffff,0,0-0,0,"};
    const uint64_t most = UINT64_MAX / 2 - 1;
    struct sc_lease lease = {most, most, SC_HOLDER_MAX - 1, SC_HOLDER_MAX - 1, {most, most}, true}, parsed;
    char text[SC_LEASE_CHARS];
    (void)state;
    sc_lease_set_address(&lease, SC_F("../%0200d", 0));
    assert_true(strlen(sc_lease_format(&lease, text)) < SC_LEASE_CHARS - 1 && !strchr(text, '/'));
    assert_true(sc_lease_parse(text, &parsed));
    assert_true(parsed.state.number == most && parsed.challenger == lease.challenger && parsed.is_local);
    for (size_t i = 0; i < SC_COUNTOF(invalid); i++)
        assert_false(sc_lease_parse(invalid[i], &parsed));
}

static void a_swap_from_an_old_value_is_a_conflict(void **state) {
    struct sc_election_store *a = open_store(1), *b = open_store(2);
    (void)state;
    const struct sc_lease none = read_lease(b).lease;
    assert_true(swap(a, none, 1));
    assert_false(swap(b, none, 2));
    const struct sc_lease first = read_lease(b).lease;
    assert_true(swap(a, first, 1));
    assert_false(swap(b, first, 2));
    assert_false(read_lease(b).holder_is_dead);
    a->close(a);
    assert_true(read_lease(b).holder_is_dead == b->is_local);
    b->close(b);
}

static void *race(void *arg) {
    const uint64_t holder = *(uint64_t *)arg;
    struct sc_election_store *s = open_store(holder);
    for (int won = 0; won < SWAPS_EACH;)
        won += swap(s, read_lease(s).lease, holder);
    s->close(s);
    return NULL;
}

static void no_value_is_swapped_twice(void **state) {
    pthread_t threads[RACERS];
    uint64_t holders[RACERS];
    (void)state;
    for (size_t i = 0; i < RACERS; i++) {
        holders[i] = i + 1;
        assert_int_equal(pthread_create(&threads[i], NULL, race, &holders[i]), 0);
    }
    for (size_t i = 0; i < RACERS; i++)
        pthread_join(threads[i], NULL);
    struct sc_election_store *s = open_store(9);
    assert_int_equal(read_lease(s).lease.sequence, RACERS * SWAPS_EACH);
    s->close(s);
}

static void expect_get(struct sc_election_store *s, const struct sc_keyring *keys, uint64_t number, const char *error) {
    struct sc_store_request q = {.operation = SC_STORE_GET, .object = {1, number}};
    sc_store_execute_sealed(s, keys, &q);
    assert_string_equal(q.error ? sc_error_name(q.error) : q.is_missing ? "missing" : "", error);
    if (!error[0])
        assert_true(q.data.n == 6 && !memcmp(q.data.p, "secret", 6));
    sc_store_request_free(&q);
}

static void objects_open_only_unchanged_and_with_their_key(void **state) {
    struct sc_election_store *s = open_store(1);
    struct sc_keyring *keys, *other;
    struct sc_store_request put = {.operation = SC_STORE_PUT, .object = {1, 1}};
    (void)state;
    assert_null(sc_keyring_of((unsigned char[SC_KEY_BYTES]){1}, &keys));
    assert_null(sc_keyring_of((unsigned char[SC_KEY_BYTES]){2}, &other));
    sc_put_bytes(&put.data, "secret", 6);
    sc_store_execute_sealed(s, keys, &put);
    assert_null(put.error);
    assert_null(memmem(put.data.p, put.data.n, "secret", 6));
    expect_get(s, keys, 1, "");
    expect_get(s, other, 1, "CLUSTER_KEY_INVALID");
    expect_get(s, keys, 2, "missing");
    assert_int_equal(link(SC_F("%s/1-1", s->objects), SC_F("%s/1-2", s->objects)), 0);
    expect_get(s, keys, 2, "FAILED_READ_FILE.CORRUPT");
    for (size_t n = put.data.n; n--;) {
        assert_int_equal(truncate(SC_F("%s/1-1", s->objects), (off_t)n), 0);
        expect_get(s, keys, 1, "FAILED_READ_FILE.CORRUPT");
    }
    sc_store_request_free(&put);
    sc_keyring_unref(keys);
    sc_keyring_unref(other);
    s->close(s);
}

static void invalid_zookeeper_settings_are_named(void **state) {
    static const char *const cases[][3] = {{"", "/spark", "url"},      {"zk", "/spark", "url"},
                                           {"zk:1,", "/spark", "url"}, {"zk:1/a/", "/spark", "url"},
                                           {"zk:1", "spark", ".dir"},  {"zk:1", "/spark/", ".dir"},
                                           {"zk:1", "/a/../b", ".dir"}};
    (void)state;
    for (size_t i = 0; i < SC_COUNTOF(cases); i++) {
        struct sc_election_store *s;
        struct sc_error *e = sc_zookeeper_store_open(cases[i][0], cases[i][1], &s);
        assert_true(e && e->cls == SC_E_CONFIG_INVALID && strstr(sc_error_param(e, SC_STR("confName")), cases[i][2]));
        sc_error_free(e);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_exact_text_is_a_lease),
        cmocka_unit_test_setup_teardown(a_swap_from_an_old_value_is_a_conflict, make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(no_value_is_swapped_twice, make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(objects_open_only_unchanged_and_with_their_key, make_directory,
                                        remove_directory),
        cmocka_unit_test(invalid_zookeeper_settings_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
