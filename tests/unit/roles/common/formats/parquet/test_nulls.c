/* Definition levels, and moving values to and from their rows, against one bit at a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/map.h"
#include "roles/common/formats/parquet/codec/runs.h"
#include "roles/common/formats/parquet/read/nulls.h"

enum { ROWS = 700, WORDS = ROWS / 64 + 4 };

static const uint32_t null_percents[] = {0, 3, 50, 97, 100};
static uint64_t draws;

static uint32_t draw(uint32_t n) {
    return (uint32_t)(sc_mix64(++draws) % n);
}

static bool bit(const uint64_t *bits, uint32_t i) {
    return bits[i / 64] >> i % 64 & 1;
}

static void draw_bits(uint64_t *bits, uint32_t null_percent) {
    memset(bits, 0, WORDS * sizeof *bits);
    for (uint32_t i = 0; i < WORDS * 64; i++)
        bits[i / 64] |= (uint64_t)(draw(100) >= null_percent) << i % 64;
}

static void check_spread(const uint64_t *valid, uint32_t size, uint32_t at, uint32_t n) {
    unsigned char values[ROWS * 16];
    unsigned char packed[ROWS * 16];
    uint32_t ones = 0;
    for (size_t i = 0; i < sizeof values; i++)
        values[i] = packed[i] = (unsigned char)(1 + draw(255));
    for (uint32_t i = 0; i < n; i++)
        ones += bit(valid, at + i);
    sc_pq_spread(values, size, valid, at, n, ones);
    for (size_t i = 0, next = 0; i < n; i++) {
        static const unsigned char zero[16];
        assert_memory_equal(values + i * size, bit(valid, at + (uint32_t)i) ? packed + next++ * size : zero, size);
    }
    assert_memory_equal(values + (size_t)n * size, packed + (size_t)n * size, 16);
}

static void values_spread_to_their_rows(void **state) {
    (void)state;
    uint64_t valid[WORDS];
    for (uint32_t trial = 0; trial < 500; trial++) {
        draw_bits(valid, null_percents[trial % SC_COUNTOF(null_percents)]);
        check_spread(valid, 1u << draw(5), draw(70), draw(ROWS - 70));
    }
}

static void selected_rows_find_their_values_and_bits(void **state) {
    (void)state;
    uint64_t valid[WORDS];
    uint64_t gathered[WORDS];
    for (uint32_t trial = 0; trial < 200; trial++) {
        uint32_t sel[ROWS];
        uint32_t expected[ROWS];
        uint32_t positions[ROWS];
        uint32_t n_sel = 0;
        uint32_t n_values = 0;
        uint32_t at = draw(70);
        draw_bits(valid, null_percents[trial % SC_COUNTOF(null_percents)]);
        for (uint32_t row = 0, position = 0; row < ROWS; position += bit(valid, row++)) {
            if (draw(1 + trial))
                continue;
            sel[n_sel++] = row;
            if (bit(valid, row))
                expected[n_values++] = position;
        }
        assert_int_equal(sc_pq_value_positions(valid, sel, n_sel, positions), n_values);
        assert_memory_equal(positions, expected, n_values * sizeof *expected);
        memset(gathered, 0xff, sizeof gathered);
        sc_pq_gather_bits(gathered, at, valid, sel, n_sel);
        for (uint32_t i = 0; i < at + n_sel; i++)
            assert_int_equal(bit(gathered, i), i < at || bit(valid, sel[i - at]));
    }
}

/* At least ROWS levels in runs of both kinds, empty ones among them; returns the bytes. */
static size_t draw_runs(unsigned char *to, bool *levels) {
    size_t bytes = 0;
    for (uint32_t n = 0; n < ROWS;) {
        bool is_packed = draw(2);
        uint32_t count = draw(is_packed ? 10 : 64);
        to[bytes++] = (unsigned char)(count << 1 | is_packed);
        for (uint32_t i = 0; i < (is_packed ? count : 1); i++) {
            unsigned char byte = (unsigned char)draw(is_packed ? 256 : 2);
            to[bytes++] = byte;
            for (uint32_t k = 0; k < (is_packed ? 8 : count); k++)
                levels[n++] = is_packed ? byte >> k & 1 : byte;
        }
    }
    return bytes;
}

static void short_runs_become_bits(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 500; trial++) {
        unsigned char page[4 * ROWS + SC_PQ_SLACK] = {0};
        bool levels[ROWS + 80];
        uint64_t bits[WORDS] = {0};
        struct sc_pq_runs runs;
        uint32_t ones;
        sc_pq_runs_init(&runs, page, draw_runs(page, levels), 1, sc_pq_unpack_best());
        for (uint32_t at = 0, n; at < ROWS; at += n) {
            n = 1 + draw(ROWS - at);
            assert_true(sc_pq_runs_bits(&runs, n, bits, at, &ones));
            for (uint32_t i = at; i < at + n; i++)
                ones -= levels[i];
            assert_int_equal(ones, 0);
        }
        for (uint32_t i = 0; i < ROWS; i++)
            assert_int_equal(bit(bits, i), levels[i]);
        assert_false(sc_pq_runs_bits(&runs, 200, bits, 0, &ones));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_spread_to_their_rows),
        cmocka_unit_test(selected_rows_find_their_values_and_bits),
        cmocka_unit_test(short_runs_become_bits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
