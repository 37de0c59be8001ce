/* CRoaring reads what sc_roaring_encode writes, and writes the same bytes again, which checks the offsets too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <roaring/roaring.h>

#include "base/lazy.h"
#include "base/map.h"
#include "roles/common/formats/snapshot/roaring_encode.h"
#include "sonames.h"

#define CONTAINER_BITS 65536u
#define CONTAINERS_MAX 10u
#define FUNCTIONS(X)                            \
    X(roaring_bitmap_portable_deserialize_safe) \
    X(roaring_bitmap_portable_size_in_bytes)    \
    X(roaring_bitmap_portable_serialize)        \
    X(roaring_iterate)                          \
    X(roaring_bitmap_free)
#define MEMBER(name) __typeof__(name) *(name);
#define NAME(name) #name,

static struct { FUNCTIONS(MEMBER) } library;
static uint64_t bits[CONTAINERS_MAX * CONTAINER_BITS / 64];

static bool flip(uint32_t position, void *unused) {
    (void)unused;
    bits[position / 64] ^= (uint64_t)1 << position % 64;
    return true;
}

/* `count` runs of `length` bits, `step` apart. */
static const struct pattern {
    uint32_t first, count, length, step;
} patterns[] = {{0, 0, 0, 0},    {0, 1, 1, 0},    {65535, 1, 1, 0}, {0, 1, 65536, 0}, {63, 1, 3, 0},   {62, 1, 4, 0},
                {1, 4096, 1, 2}, {1, 4097, 1, 3}, {0, 2047, 5, 7},  {0, 2048, 5, 7},  {64, 9, 64, 128}};

static void set_pattern(const struct pattern *p, uint32_t key) {
    for (uint32_t i = 0; i < p->count * p->length; i++)
        flip(key * CONTAINER_BITS + p->first + i / p->length * p->step + i % p->length, NULL);
}

static void check(size_t n_words) {
    static const uint64_t none[SC_COUNTOF(bits)];
    static char again[2 * sizeof bits];
    struct sc_buf b = {0};
    sc_put_u8(&b, 0); /* offsets count from the bitmap's start */
    sc_roaring_encode(bits, n_words, &b);
    memset(bits + n_words, 0, sizeof bits - n_words * sizeof *bits);
    roaring_bitmap_t *read = library.roaring_bitmap_portable_deserialize_safe((const char *)b.p + 1, b.n - 1);
    assert_non_null(read);
    library.roaring_iterate(read, flip, NULL);
    assert_memory_equal(bits, none, sizeof bits);
    assert_int_equal(library.roaring_bitmap_portable_size_in_bytes(read), b.n - 1);
    library.roaring_bitmap_portable_serialize(read, again);
    assert_memory_equal(again, b.p + 1, b.n - 1);
    library.roaring_bitmap_free(read);
    sc_buf_free(&b);
}

static void every_kind_of_container(void **state) {
    static const char *const names[] = {FUNCTIONS(NAME)};
    (void)state;
    assert_null(sc_lazy_load(SC_SONAME_ROARING, names, SC_COUNTOF(names), &library));
    for (uint64_t seed = 0; seed < 500; seed++) {
        const uint32_t n_keys = seed % (CONTAINERS_MAX + 1);
        for (uint32_t key = 0; key < n_keys; key++)
            set_pattern(&patterns[sc_mix64(seed * CONTAINERS_MAX + key) % SC_COUNTOF(patterns)], key);
        check(n_keys * CONTAINER_BITS / 64 - (n_keys && seed % 2 ? sc_mix64(seed) % (CONTAINER_BITS / 64) : 0));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_kind_of_container)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
