/* Sampled partition sizes: bounded, exact where they can be, and right in the sum. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "roles/common/shuffle/sizes.h"

enum { PARTITIONS = 1000, ENTRIES = 64, MAPS = 4000 };

/* Adds what a reader learns of `sizes` to `sums`; returns the number of entries. */
static uint32_t add_map(const uint64_t *sizes, uint32_t max_entries, uint64_t seed, uint64_t *sums) {
    struct sc_buf b = {0};
    uint32_t n = 0;
    uint64_t bytes;
    sc_sizes_encode(&b, sizes, PARTITIONS, max_entries, seed);
    struct sc_sizes_reader r = sc_sizes_read((struct sc_str){(char *)b.p, b.n}, PARTITIONS);
    for (uint32_t p; sc_sizes_next(&r, &p, &bytes); n++)
        sums[p] += bytes;
    sc_buf_free(&b);
    return n;
}

static void few_sizes_are_exact(void **state) {
    (void)state;
    uint64_t sizes[PARTITIONS] = {[0] = 1, [7] = (uint64_t)1 << 47, [PARTITIONS - 1] = 300}, sums[PARTITIONS] = {0};
    assert_int_equal(add_map(sizes, 3, 0, sums), 3);
    assert_memory_equal(sums, sizes, sizeof sums);
}

static void sums_converge_and_heavy_partitions_are_exact(void **state) {
    (void)state;
    uint64_t sizes[PARTITIONS], sums[PARTITIONS] = {0};
    for (uint32_t p = 0; p < PARTITIONS; p++)
        sizes[p] = p % 10 == 3 ? 0 : p % 10 == 4 ? 5000 : 1000;
    sizes[500] = 10000000;
    for (uint32_t map = 0; map < MAPS; map++)
        assert_in_range(add_map(sizes, ENTRIES, map, sums), ENTRIES - 1, ENTRIES);
    assert_int_equal(sums[500], sizes[500] * MAPS);
    for (uint32_t p = 0; p < PARTITIONS; p++)
        assert_in_range(sums[p], sizes[p] * MAPS * 7 / 10, sizes[p] * MAPS * 13 / 10);
}

static void reading_ends_at_what_is_malformed(void **state) {
    (void)state;
    const struct sc_str bad[] = {SC_STR(""), SC_STR("\x01\x14"), SC_STR("\x01\x01"), SC_STR("\x01\xff")};
    for (size_t i = 0; i < SC_COUNTOF(bad); i++) {
        struct sc_sizes_reader r = sc_sizes_read(bad[i], 10);
        uint32_t p;
        uint64_t bytes;
        assert_false(sc_sizes_next(&r, &p, &bytes));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_sizes_are_exact),
        cmocka_unit_test(sums_converge_and_heavy_partitions_are_exact),
        cmocka_unit_test(reading_ends_at_what_is_malformed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
