/* The kernels that have SSE2, AVX2 or NEON versions, against scalar code. Inputs border on guard pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/map.h"
#include "base/utf8.h"
#include "roles/common/column/bitmap.h"
#include "roles/common/formats/io/window.h"
#include "roles/common/formats/parquet/codec/unpack.h"
#include "roles/common/formats/parquet/read/nulls.h"
#include "roles/common/linalg/vector.h"
#include "roles/common/serde/json/strict.h"
#include "roles/common/serde/marks.h"
#include "roles/common/value/string/find.h"

enum { LENGTH_MAX = 300, AREAS = 2 };

static char *areas; /* each is a page between two guard pages */
static size_t page_bytes;
static uint64_t draws;

static uint32_t draw(uint32_t n) {
    return (uint32_t)(sc_mix64(++draws) % n);
}

/* n random bytes that end at a guard page or, every other time, begin at one. */
static void *guarded(size_t area, size_t n) {
    assert_true(n <= page_bytes);
    char *p = areas + (2 * area + 1) * page_bytes + (draw(2) ? page_bytes - n : 0);
    for (size_t i = 0; i < n; i++)
        p[i] = (char)draw(256);
    return p;
}

/* Mostly of the alphabet; one byte in `rarity` is any. */
static char *guarded_text(size_t area, size_t n, const char *alphabet, uint32_t rarity) {
    char *p = guarded(area, n);
    for (size_t i = 0; i < n; i++)
        if (draw(rarity))
            p[i] = alphabet[draw((uint32_t)strlen(alphabet))];
    return p;
}

static int map_areas(void **state) {
    (void)state;
    page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    areas = mmap(NULL, (2 * AREAS + 1) * page_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(areas, MAP_FAILED);
    for (size_t i = 0; i < AREAS; i++)
        assert_int_equal(mprotect(areas + (2 * i + 1) * page_bytes, page_bytes, PROT_READ | PROT_WRITE), 0);
    return 0;
}

static bool check_utf8(const char *p, size_t n) {
    size_t i = 0;
    while (i < n && sc_utf8_step(p + i, p + n) > 0)
        i += (size_t)sc_utf8_step(p + i, p + n);
    assert_int_equal(sc_utf8_is_valid((struct sc_str){p, n}), i == n);
    return i == n;
}

static void utf8_is_judged_at_every_position(void **state) {
    (void)state;
    static const char *const sequences[] = {
        "\xc2\x80", "\xe0\xa0\x80", "\xed\x9f\xbf", "\xf0\x90\x80\x80", "\xf4\x8f\xbf\xbf", "\x80",
        "\xc1\xbf", "\xe0\x9f\xbf", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xf0\x90\x80",
    };
    for (size_t n = 30; n < 200; n++) {
        char *p = guarded(0, n);
        for (size_t at = 0; at < n; at++) {
            for (size_t k = 0; k < SC_COUNTOF(sequences); k++) {
                memset(p, 'a', n);
                memcpy(p + at, sequences[k], SC_MIN(strlen(sequences[k]), n - at));
                assert_int_equal(check_utf8(p, n), k < 5 && strlen(sequences[k]) <= n - at);
            }
        }
    }
}

static void utf8_is_judged_for_every_pair_of_bytes(void **state) {
    (void)state;
    char *p = guarded(0, 80);
    uint32_t n_valid = 0;
    for (uint32_t pair = 0; pair < 1 << 16; pair++) {
        for (size_t tails = 0; tails <= 2; tails++) {
            size_t at = draw(77);
            memset(p, 'a', 80);
            p[at] = (char)(pair >> 8);
            p[at + 1] = (char)pair;
            memset(p + at + 2, 0x80, tails);
            n_valid += check_utf8(p, 80);
        }
    }
    /* Two of ASCII, then characters of two, three and four bytes; and ASCII before a character of two, three bytes. */
    assert_int_equal(n_valid, 128 * 128 + 30 * 64 + 15 * 64 + 4 * 64 + 128 * 30 + 128 * 15);
}

static void bytes_become_bits(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 2000; trial++) {
        const char *p = guarded_text(0, 64, "a,\"\\\x1f \xff", 4);
        char c = p[draw(64)];
        assert_int_equal(sc_marks_equal_baseline(p, c), sc_marks_equal_plain(p, c));
#ifdef __x86_64__
        if (sc_marks_have_avx2())
            assert_int_equal(sc_marks_equal_avx2(p, c), sc_marks_equal_plain(p, c));
#endif
        const char *q = guarded_text(1, 16, "a,\"\\\x1f \xff", 4);
        uint32_t same = 0;
        uint32_t stops = 0;
        for (unsigned i = 0; i < 16; i++) {
            same |= (uint32_t)(p[i] == q[i]) << i;
            stops |= (uint32_t)(q[i] == '"' || q[i] == '\\' || (unsigned char)q[i] <= 0x1f) << i;
        }
        assert_int_equal(json_same_bytes(p, q), same);
        assert_int_equal(json_stops(q, '"', '\\', 0x1f), stops);
    }
}

static void json_is_indexed_as_without_simd(void **state) {
    (void)state;
    struct sc_json_index fast;
    struct sc_json_index plain;
    sc_json_index_init(&fast);
    sc_json_index_init(&plain);
    plain.simd = false;
    uint32_t n_indexed = 0;
    for (uint32_t trial = 0; trial < 3000; trial++) {
        const struct sc_json_syntax syntax = {.control_chars = draw(2)};
        size_t n = draw(LENGTH_MAX);
        const char *p = guarded_text(0, n + SC_JSON_SLACK, "ab {}[]:,\"\"\\", 20);
        const char *q = p;
        bool fast_ok;
        bool plain_ok;
        assert_null(sc_json_index_make(&fast, &syntax, &p, n, &fast_ok));
        assert_null(sc_json_index_make(&plain, &syntax, &q, n, &plain_ok));
        assert_int_equal(fast_ok, plain_ok);
        if (!plain_ok)
            continue;
        assert_int_equal(fast.n, plain.n);
        assert_memory_equal(fast.at, plain.at, (plain.n + 1) * sizeof *plain.at);
        assert_int_equal(fast.slashes, plain.slashes);
        n_indexed++;
    }
    assert_true(n_indexed > 500);
    sc_json_index_free(&fast);
    sc_json_index_free(&plain);
}

static void lines_end_at_the_first_line_break(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 2000; trial++) {
        size_t n = draw(LENGTH_MAX);
        struct sc_window w = {.buf = guarded(0, n + SC_WINDOW_SLACK), .n = n, .at_end = true};
        memset(w.buf + n, 0, SC_WINDOW_SLACK);
        size_t end = 0;
        while (end < n && w.buf[end] != '\n' && w.buf[end] != '\r')
            end++;
        struct sc_str line;
        assert_true(sc_window_line(&w, &line));
        assert_int_equal(line.n, end);
    }
}

static void substrings_are_found_as_by_memmem(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 5000; trial++) {
        size_t n = 1 + draw(100);
        size_t m = 1 + draw(6);
        struct sc_str hay = {guarded_text(0, n, "ab\xe9", 30), n};
        struct sc_str needle = {guarded_text(1, m, "ab\xe9", 30), m};
        assert_ptr_equal(sc_find(hay, needle), memmem(hay.p, n, needle.p, m));
    }
}

static void true_rows_are_picked(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 2000; trial++) {
        uint32_t n = draw(LENGTH_MAX);
        uint8_t flip = (uint8_t)draw(2);
        uint8_t *truth = guarded(0, n);
        uint32_t expected[LENGTH_MAX];
        uint32_t n_expected = 0;
        for (uint32_t i = 0; i < n; i++) {
            truth[i] = draw(4) < trial % 5;
            if (truth[i] != flip)
                expected[n_expected++] = i;
        }
        uint32_t *rows = guarded(1, (n_expected + SC_BITMAP_SLACK) * sizeof *rows);
        assert_int_equal(sc_bitmap_select(truth, NULL, n, !flip, rows), n_expected);
        assert_memory_equal(rows, expected, n_expected * sizeof *rows);
        uint64_t bits[LENGTH_MAX / 64 + 1] = {0};
        sc_bitmap_of_rows(expected, n_expected, bits);
        assert_int_equal(sc_bitmap_select(NULL, bits, n, true, rows), n_expected);
        assert_memory_equal(rows, expected, n_expected * sizeof *rows);
        uint8_t *unpacked = guarded(1, n);
        for (uint32_t i = 0; i < n; i += 64)
            sc_bitmap_unpack(flip ? ~bits[i / 64] : bits[i / 64], n - i, unpacked + i);
        assert_memory_equal(unpacked, truth, n);
    }
}

static void bits_are_unpacked_at_every_width(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 33 * 60; trial++) {
        uint32_t width = trial % 33;
        uint32_t at = draw(20);
        uint32_t n = draw(LENGTH_MAX);
        const unsigned char *bits = guarded(0, ((at + n) * width + 7) / 8 + SC_PQ_SLACK);
        uint32_t *values = guarded(1, n * sizeof *values);
        uint32_t expected[LENGTH_MAX];
        uint32_t most = sc_pq_unpack_plain(bits, at, width, n, expected);
        assert_int_equal(sc_pq_unpack_best()(bits, at, width, n, values), most);
        assert_memory_equal(values, expected, n * sizeof *values);
    }
}

static void values_are_spread_in_place(void **state) {
    (void)state;
    for (uint32_t trial = 0; trial < 2000; trial++) {
        size_t size = trial % 2 ? 4 : 8;
        uint32_t at = draw(70);
        uint32_t n = draw(LENGTH_MAX);
        const uint64_t *valid = guarded(0, ((at + n + 63) / 64 + 1) * sizeof *valid);
        char *values = guarded(1, n * size);
        char expected[LENGTH_MAX * 8] = {0};
        uint32_t ones = 0;
        for (uint32_t i = 0; i < n; i++)
            if (valid[(at + i) / 64] >> (at + i) % 64 & 1)
                memcpy(expected + i * size, values + ones++ * size, size);
        sc_pq_spread(values, (uint32_t)size, valid, at, n, ones);
        assert_memory_equal(values, expected, n * size);
    }
}

/* Of small integers, so that neither the order of additions nor fused multiply-add changes a result. */
static void vectors_are_multiplied_and_added(void **state) {
    (void)state;
    for (size_t n = 0; n < LENGTH_MAX; n++) {
        double *x = guarded(0, n * sizeof *x);
        double *y = guarded(1, n * sizeof *y);
        double sums[LENGTH_MAX];
        double dot = 0;
        double distance = 0;
        for (size_t i = 0; i < n; i++) {
            x[i] = draw(1000);
            y[i] = draw(1000);
            dot += x[i] * y[i];
            distance += (x[i] - y[i]) * (x[i] - y[i]);
            sums[i] = y[i] + 3 * x[i];
        }
        assert_true(sc_dot(x, y, n) == dot);
        assert_true(sc_squared_distance(x, y, n) == distance);
        sc_axpy(3, x, y, n);
        assert_memory_equal(y, sums, n * sizeof *y);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(utf8_is_judged_at_every_position),
        cmocka_unit_test(utf8_is_judged_for_every_pair_of_bytes),
        cmocka_unit_test(bytes_become_bits),
        cmocka_unit_test(json_is_indexed_as_without_simd),
        cmocka_unit_test(lines_end_at_the_first_line_break),
        cmocka_unit_test(substrings_are_found_as_by_memmem),
        cmocka_unit_test(true_rows_are_picked),
        cmocka_unit_test(bits_are_unpacked_at_every_width),
        cmocka_unit_test(values_are_spread_in_place),
        cmocka_unit_test(vectors_are_multiplied_and_added),
    };
    return cmocka_run_group_tests(tests, map_areas, NULL);
}
