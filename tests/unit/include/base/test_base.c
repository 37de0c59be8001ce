/* The header-only foundation: arenas, buffers, maps, errors, seeded randomness. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "base/cancel.h"
#include "base/map.h"
#include "base/name_index.h"
#include "base/rand.h"
#include "base/storage.h"
#include "base/transport.h"
#include "base/vec.h"

static void arena_gives_aligned_memory_and_refuses_the_absurd(void **s) {
    (void)s;
    struct sc_arena a = {0};
    for (size_t n = 0; n < 300; n++) {
        unsigned char *p = sc_arena_alloc(&a, n);
        assert_non_null(p);
        assert_int_equal((uintptr_t)p % 16, 0);
        memset(p, 0xab, n);
    }
    assert_null(sc_arena_alloc(&a, SIZE_MAX - 3));
    assert_null(SC_NEW_N(&a, uint64_t, SIZE_MAX / 4));
    sc_arena_reset(&a);
    assert_non_null(a.head);
    assert_string_equal(sc_arena_printf(&a, "%d-%s", 7, "x"), "7-x");
    sc_arena_free(&a);
}

static void buffer_reads_back_what_was_put(void **s) {
    (void)s;
    static const int64_t values[] = {0, 1, -1, 63, -64, 64, 8191, INT64_MAX, INT64_MIN};
    struct sc_buf b = {0};
    for (size_t i = 0; i < SC_COUNTOF(values); i++) {
        sc_put_svarint(&b, values[i]);
        sc_put_varint(&b, (uint64_t)values[i]);
        sc_put_u64(&b, (uint64_t)values[i]);
    }
    sc_put_str(&b, SC_STR("hello"));
    sc_put_f64(&b, -0.5);
    assert_false(b.failed);
    struct sc_reader r = sc_reader(b.p, b.n);
    for (size_t i = 0; i < SC_COUNTOF(values); i++) {
        assert_true(sc_get_svarint(&r) == values[i]);
        assert_true(sc_get_varint(&r) == (uint64_t)values[i]);
        assert_true(sc_get_u64(&r) == (uint64_t)values[i]);
    }
    assert_true(sc_str_eqc(sc_get_str(&r), "hello"));
    assert_true(sc_get_f64(&r) == -0.5);
    assert_false(r.failed);
    assert_int_equal(sc_get_u8(&r), 0);
    assert_true(r.failed);
    sc_buf_free(&b);
}

static void reader_refuses_lengths_that_cannot_be(void **s) {
    (void)s;
    static const unsigned char huge[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01, 1, 2};
    struct sc_reader r = sc_reader(huge, sizeof huge);
    assert_int_equal(sc_get_str(&r).n, 0);
    assert_true(r.failed);
    r = sc_reader(huge, sizeof huge);
    assert_int_equal(sc_get_count(&r, 1), 0);
    assert_true(r.failed);
    static const unsigned char endless[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    r = sc_reader(endless, sizeof endless);
    sc_get_varint(&r);
    assert_true(r.failed);
}

static void buffer_keeps_its_limit(void **s) {
    (void)s;
    struct sc_buf b = {.limit = 100};
    char x[60] = {0};
    assert_non_null(sc_buf_reserve(&b, 0)); /* NULL is for failures only */
    sc_put_bytes(&b, x, 60);
    assert_false(b.failed);
    sc_put_bytes(&b, x, 60);
    assert_true(b.failed);
    assert_int_equal(b.n, 60);
    sc_buf_free(&b);
}

static void map_keeps_order_and_survives_removal(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_map m = {0};
    static int v[1000];
    for (uint64_t i = 0; i < 1000; i++) assert_true(sc_map_put(&a, &m, sc_map_key_u64(&i), &v[i]));
    for (uint64_t i = 0; i < 1000; i += 2) assert_ptr_equal(sc_map_remove(&m, sc_map_key_u64(&i)), &v[i]);
    assert_int_equal(m.live, 500);
    for (uint64_t i = 0; i < 1000; i++) assert_ptr_equal(sc_map_get(&m, sc_map_key_u64(&i)), i % 2 ? &v[i] : NULL);
    for (uint64_t i = 0; i < 4000; i++) { /* churn must not grow the table without end */
        assert_true(sc_map_put(&a, &m, sc_map_key_u64(&i), &v[0]));
        sc_map_remove(&m, sc_map_key_u64(&i));
    }
    assert_true(m.cap <= 2048);
    sc_arena_free(&a);
}

static struct sc_error *fails(const char *path) {
    return SC_ERR(FILE_CORRUPT, {"path", path}, {"offset", SC_F("%d", 42)}, {"reason", "the footer is cut"});
}
static struct sc_error *passes_on(void) {
    SC_TRY(fails("/x.parquet"));
    return NULL;
}

static void error_carries_class_parameters_place_and_cause(void **s) {
    (void)s;
    struct sc_error *e = passes_on();
    char text[200], cut[10];
    size_t n = sc_error_message(e, text, sizeof text);
    assert_string_equal(text, "The file /x.parquet is corrupt at byte 42: the footer is cut.");
    assert_int_equal(n, strlen(text));
    assert_int_equal(sc_error_message(e, cut, sizeof cut), n);
    assert_string_equal(cut, "The file ");
    assert_string_equal(sc_error_sqlstate(e), "KD001");
    e = sc_error_at(e, (struct sc_error_place){.start = 3, .stop = 5});
    e = sc_error_at(e, (struct sc_error_place){.start = 9, .stop = 9});
    assert_int_equal(e->at.start, 3);
    struct sc_error *outer = sc_error_because(SC_ERR(JOB_ABORTED, {"reason", "a task failed"}), e);
    assert_ptr_equal(outer->cause, e);
    sc_error_free(outer);
    sc_error_free(sc_error_no_memory());
}

static void cancel_keeps_the_first_reason(void **s) {
    (void)s;
    struct sc_cancel c = {0};
    assert_null(sc_cancel_check(&c));
    sc_cancel_set(&c, SC_CANCEL_USER);
    sc_cancel_set(&c, SC_CANCEL_DEADLINE);
    struct sc_error *e = sc_cancel_check(&c);
    assert_string_equal(sc_error_param(e, SC_STR("reason")), "requested by the user");
    sc_error_free(e);
}

static void randomness_replays_from_its_seed(void **s) {
    (void)s;
    struct sc_rand a, b;
    sc_rand_seed(&a, 7);
    sc_rand_seed(&b, 7);
    for (int i = 0; i < 100; i++) {
        uint64_t x = sc_rand_below(&a, 10);
        assert_true(x < 10);
        assert_int_equal(x, sc_rand_below(&b, 10));
    }
}

static void names_are_found_in_order_while_their_array_grows(void **s) {
    (void)s;
    enum { N = 5000 };
    static struct {
        int other;
        struct sc_str name;
    } v[2 * N];
    struct sc_arena a = {0};
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < 2 * N; i++) {
        v[i].name = sc_str_c(sc_arena_printf(&a, i < N ? "c%u" : "C%u", i % N));
        assert_int_equal(sc_names_first(&a, &index, SC_NAMES(v, i, name), v[i].name), i % N);
    }
    const struct sc_names all = SC_NAMES(v, 2 * N, name);
    uint32_t candidates = 0;
    for (uint32_t i = 0; i < N; i++) {
        assert_int_equal(sc_names_exact(&a, &index, all, v[N + i].name), N + i);
        assert_int_equal(sc_names_next(&index, all, i), N + i);
        assert_int_equal(sc_names_next(&index, all, N + i), 2 * N);
        uint32_t hash = sc_name_hash(v[i].name);
        for (uint32_t k = index.buckets[hash & (2 * index.cap - 1)].first; k != SC_HASH_INDEX_END; k = index.links[k].next) candidates++;
    }
    assert_true(candidates < 3 * N); /* two have the name */
    assert_int_equal(sc_names_first(&a, &index, SC_NAMES(v, 20, name), SC_STR("c20")), 20); /* in a part of the array */
    assert_int_equal(sc_names_first(&a, &index, all, SC_STR("none")), 2 * N);
    sc_arena_free(&a);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arena_gives_aligned_memory_and_refuses_the_absurd),
        cmocka_unit_test(buffer_reads_back_what_was_put),
        cmocka_unit_test(reader_refuses_lengths_that_cannot_be),
        cmocka_unit_test(buffer_keeps_its_limit),
        cmocka_unit_test(map_keeps_order_and_survives_removal),
        cmocka_unit_test(error_carries_class_parameters_place_and_cause),
        cmocka_unit_test(names_are_found_in_order_while_their_array_grows),
        cmocka_unit_test(cancel_keeps_the_first_reason),
        cmocka_unit_test(randomness_replays_from_its_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
