/* The parts of the Parquet reader by themselves, and damaged files. Whole files of every kind: tests/peers/test_formats.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dirent.h>
#include <snappy-c.h>

#include "base/rand.h"
#include "roles/common/formats/parquet/codec/bits.h"
#include "roles/common/formats/parquet/read/convert.h"
#include "roles/common/formats/parquet/codec/encodings.h"
#include "roles/common/formats/parquet/codec/runs.h"
#include "roles/common/formats/parquet/codec/snappy.h"
#include "roles/common/formats/parquet/read/strings.h"
#include "roles/common/formats/scan/prune.h"
#include "tests/support/scan_bytes.h"

#define N 1000u

/* Values as the writer of a file would pack them. */
static void pack(unsigned char *to, const uint32_t *v, uint32_t n, uint32_t width) {
    for (uint32_t i = 0; i < n; i++)
        for (uint32_t b = 0; b < width; b++) to[(i * width + b) / 8] |= (unsigned char)((v[i] >> b & 1) << ((i * width + b) & 7));
}

static void every_width_unpacks_from_every_place(void **s) {
    (void)s;
    static uint32_t v[N], got[N], plain[N];
    static unsigned char bits[N * 4 + SC_PQ_SLACK];
    struct sc_rand r = {0};
    sc_rand_seed(&r, 3);
    for (uint32_t width = 0; width <= 32; width++) {
        memset(bits, 0, sizeof bits);
        for (uint32_t i = 0; i < N; i++) v[i] = (uint32_t)(sc_rand_u64(&r) & (((uint64_t)1 << width) - 1));
        pack(bits, v, N, width);
        for (uint32_t at = 0; at < 20; at++) {
            for (uint32_t n = 0; n < 60; n += 7) {
                uint32_t most = 0;
                for (uint32_t i = 0; i < n; i++) most = SC_MAX(most, v[at + i]);
                assert_int_equal(sc_pq_unpack_best()(bits, at, width, n, got), most);
                assert_int_equal(sc_pq_unpack_plain(bits, at, width, n, plain), most);
                assert_memory_equal(got, v + at, n * 4);
                assert_memory_equal(plain, v + at, n * 4);
            }
        }
    }
}

/* 100 times 5, 16 packed values, 3 times 1; width 3. */
static size_t make_runs(unsigned char *p, uint32_t *v) {
    uint32_t n = 0;
    for (; n < 100; n++) v[n] = 5;
    for (; n < 116; n++) v[n] = n & 7;
    for (; n < 119; n++) v[n] = 1;
    memset(p, 0, 64 + SC_PQ_SLACK);
    p[0] = 200, p[1] = 1, p[2] = 5; /* varint 200 */
    p[3] = 2 << 1 | 1;
    pack(p + 4, v + 100, 16, 3);
    p[10] = 3 << 1, p[11] = 1;
    return 12;
}

static void runs_read_pick_and_skip_alike(void **s) {
    (void)s;
    unsigned char p[64 + SC_PQ_SLACK];
    uint32_t v[119], got[119], scratch[119], pick[119];
    size_t n = make_runs(p, v);
    for (uint32_t from = 0; from < 119; from += 3) {
        for (uint32_t step = 1; step < 20; step += 4) {
            struct sc_pq_runs r;
            uint32_t most = 0, k = 0, rest = 119 - from;
            sc_pq_runs_init(&r, p, n, 3, sc_pq_unpack_best());
            assert_true(sc_pq_runs_skip(&r, from));
            struct sc_pq_runs again = r;
            assert_true(sc_pq_runs_read(&r, rest, got, &most));
            assert_memory_equal(got, v + from, rest * 4);
            assert_false(sc_pq_runs_skip(&r, 1));
            for (uint32_t i = 0; i < rest; i += step) pick[k++] = i;
            assert_true(sc_pq_runs_pick(&again, rest, pick, k, got, scratch, &most));
            for (uint32_t i = 0; i < k; i++) assert_int_equal(got[i], v[from + pick[i]]);
            assert_false(sc_pq_runs_skip(&again, 1));
        }
    }
}

static void bits_copy_between_any_places(void **s) {
    (void)s;
    unsigned char from[64];
    for (size_t i = 0; i < sizeof from; i++) from[i] = (unsigned char)(i * 37 + 11);
    for (uint32_t a = 0; a < 70; a += 5) {
        for (uint32_t b = 0; b < 70; b += 3) {
            for (uint32_t n = 0; n < 200; n += 13) {
                uint64_t to[6], ones = 0;
                memset(to, 0xa5, sizeof to);
                sc_bits_copy(to, a, from, b, n);
                for (uint32_t i = 0; i < 6 * 64; i++) {
                    bool want = i >= a && i < a + n ? from[(b + i - a) / 8] >> ((b + i - a) & 7) & 1 : 0xa5 >> (i & 7) & 1;
                    if (i >= a && i < a + n) ones += want;
                    assert_int_equal(to[i / 64] >> (i & 63) & 1, want);
                }
                assert_int_equal(sc_bits_count_range(to, a, a + n), ones);
            }
        }
    }
}

static void plain_strings_equal_those_made_elsewhere(void **s) {
    (void)s;
    for (uint32_t n = 0; n < 30; n++) {
        unsigned char p[64 + SC_PQ_SLACK];
        memset(p, 'x', sizeof p);
        memcpy(p, &n, 4);
        for (uint32_t i = 0; i < n; i++) p[4 + i] = (unsigned char)('a' + i % 26);
        const unsigned char *at = p, *shy = p;
        struct sc_strv got, want = sc_strv_make((const char *)p + 4, n);
        assert_true(sc_pq_next_string(&at, p + 4 + n, &got));
        assert_ptr_equal(at, p + 4 + n);
        assert_memory_equal(&got, &want, sizeof got);
        assert_false(sc_pq_next_string(&shy, p + 3 + n, &got));
    }
}

static void values_that_do_not_fit_are_refused(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_pq_conv c;
    struct sc_pq_node n = {.type = SC_PQ_INT64, .logical = SC_PQ_TIMESTAMP, .unit = SC_PQ_MILLIS, .is_leaf = true};
    const struct sc_type *ts = sc_type_of(SC_T_TIMESTAMP);
    int64_t v = -1500, got;
    assert_true(sc_pq_conv_choose(&n, ts, ts, &(struct sc_pq_calendar){0}, &c));
    assert_true(sc_pq_conv_fixed(&c, (unsigned char *)&v, 1, &got));
    assert_int_equal(got, -1500000);
    v = INT64_MAX / 10;
    assert_false(sc_pq_conv_fixed(&c, (unsigned char *)&v, 1, &got));
    n.unit = SC_PQ_NANOS;
    v = -1;
    assert_true(sc_pq_conv_choose(&n, ts, ts, &(struct sc_pq_calendar){0}, &c));
    assert_false(sc_pq_conv_fixed(&c, (unsigned char *)&v, 1, &got));
    v = -1000;
    assert_true(sc_pq_conv_fixed(&c, (unsigned char *)&v, 1, &got));
    assert_int_equal(got, -1);
    assert_false(sc_pq_conv_choose(&n, sc_type_of(SC_T_LONG), sc_type_of(SC_T_INT), &(struct sc_pq_calendar){0}, &c));
    assert_false(sc_pq_conv_choose(&n, sc_type_of(SC_T_LONG), sc_type_decimal(&a, 20, 1), &(struct sc_pq_calendar){0}, &c));
    assert_false(sc_pq_conv_choose(&n, sc_type_of(SC_T_STRING), sc_type_of(SC_T_INT), &(struct sc_pq_calendar){0}, &c));
    struct sc_pq_node d = {.type = SC_PQ_BYTE_ARRAY, .logical = SC_PQ_DECIMAL, .precision = 38, .is_leaf = true};
    assert_true(sc_pq_conv_choose(&d, sc_type_decimal(&a, 38, 0), sc_type_decimal(&a, 38, 0), &(struct sc_pq_calendar){0}, &c));
    sc_i128 big;
    assert_true(sc_pq_conv_bytes(&c, (const unsigned char *)"\xff\xff\xfe", 3, &big));
    assert_true(big == -2);
    assert_true(sc_pq_conv_bytes(&c, (const unsigned char *)"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\x07", 18, &big));
    assert_true(big == 7);
    assert_false(sc_pq_conv_bytes(&c, (const unsigned char *)"\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 17, &big));
    sc_arena_free(&a);
}

static enum sc_verdict verdict(struct sc_arena *a, enum sc_fn fn, int64_t v, const struct sc_col_stats *stats) {
    const struct sc_type *t = sc_type_of(SC_T_LONG), *b = sc_type_of(SC_T_BOOLEAN);
    return sc_prune(sc_expr_call2(a, fn, b, sc_expr_column(a, 0, t, true, SC_STR("")), sc_expr_literal(a, t, (struct sc_value){.i = v})), stats, 100);
}

static void bounds_decide_what_they_can(void **s) {
    (void)s;
    struct sc_arena a = {0};
    struct sc_col_stats some = {.has_minmax = true, .has_nulls = true, .min = {.i = 10}, .max = {.i = 20}}, nulls = some, none = {0};
    nulls.nulls = 1;
    static const struct { enum sc_fn fn; int64_t v; enum sc_verdict want; } t[] = {
        {SC_F_EQ, 9, SC_NONE_PASS}, {SC_F_EQ, 10, SC_SOME_PASS}, {SC_F_EQ, 21, SC_NONE_PASS}, {SC_F_NE, 21, SC_ALL_PASS}, {SC_F_NE, 15, SC_SOME_PASS},
        {SC_F_LT, 10, SC_NONE_PASS}, {SC_F_LT, 11, SC_SOME_PASS}, {SC_F_LT, 21, SC_ALL_PASS}, {SC_F_LE, 9, SC_NONE_PASS}, {SC_F_LE, 20, SC_ALL_PASS},
        {SC_F_GT, 20, SC_NONE_PASS}, {SC_F_GT, 9, SC_ALL_PASS}, {SC_F_GE, 21, SC_NONE_PASS}, {SC_F_GE, 10, SC_ALL_PASS}, {SC_F_GE, 11, SC_SOME_PASS},
    };
    for (size_t i = 0; i < SC_COUNTOF(t); i++) {
        assert_int_equal(verdict(&a, t[i].fn, t[i].v, &some), t[i].want);
        assert_int_equal(verdict(&a, t[i].fn, t[i].v, &nulls), t[i].want == SC_ALL_PASS ? SC_SOME_PASS : t[i].want);
        assert_int_equal(verdict(&a, t[i].fn, t[i].v, &none), SC_SOME_PASS);
    }
    /* decimals keep their scales; a float column may have a NaN, which is greater than its maximum */
    const struct sc_type *b = sc_type_of(SC_T_BOOLEAN), *f = sc_type_of(SC_T_DOUBLE);
    const struct sc_expr *d = sc_expr_column(&a, 0, sc_type_decimal(&a, 15, 2), true, SC_STR(""));
    const struct sc_expr *lit = sc_expr_literal(&a, sc_type_decimal(&a, 3, 1), (struct sc_value){.i = 3}); /* 0.3 = 30 hundredths */
    assert_int_equal(sc_prune(sc_expr_call2(&a, SC_F_LT, b, d, lit), &some, 100), SC_ALL_PASS);
    assert_int_equal(sc_prune(sc_expr_call2(&a, SC_F_GT, b, lit, d), &some, 100), SC_ALL_PASS);
    struct sc_col_stats real = {.has_minmax = true, .has_nulls = true, .min = {.f = 1}, .max = {.f = 2}};
    const struct sc_expr *x = sc_expr_column(&a, 0, f, true, SC_STR("")), *three = sc_expr_literal(&a, f, (struct sc_value){.f = 3});
    assert_int_equal(sc_prune(sc_expr_call2(&a, SC_F_GT, b, x, three), &real, 100), SC_SOME_PASS);
    assert_int_equal(sc_prune(sc_expr_call2(&a, SC_F_LT, b, x, three), &real, 100), SC_SOME_PASS);
    sc_arena_free(&a);
}

/* Bytes as columns have them: whole numbers that grow, words, runs, noise, numbers of few bytes. */
static void fill(struct sc_rand *r, unsigned char *p, size_t n, int kind) {
    if (kind > 9) {
        for (size_t i = 0; i + 8 <= n; i += 8) memcpy(p + i, &(uint64_t){sc_rand_below(r, 100) ? sc_rand_below(r, (uint64_t)1 << (kind - 4) * 2) : sc_rand_u64(r)}, 8);
        memset(p + n / 8 * 8, 7, n % 8);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        uint64_t v = (i / 8 + 1000000) * (unsigned)kind;
        if (kind < 3) p[i] = (unsigned char)(v >> (i % 8 * 8));
        else if (kind < 6) p[i] = i > 300 && sc_rand_below(r, 9) ? p[i - 1 - (size_t)sc_rand_below(r, 4) * 70] : (unsigned char)sc_rand_u64(r);
        else if (kind < 9) p[i] = i >= (size_t)kind && sc_rand_below(r, 60) ? p[i - (size_t)kind] : (unsigned char)sc_rand_u64(r);
        else p[i] = (unsigned char)sc_rand_u64(r);
    }
}

static void snappy_gives_what_the_library_gives(void **s) {
    (void)s;
    enum { MOST = 70000 };
    struct sc_rand r = {0};
    sc_rand_seed(&r, 11);
    for (int round = 0; round < 400; round++) {
        size_t n = round < 100 ? (size_t)round * 3 : (size_t)sc_rand_below(&r, MOST), len = snappy_max_compressed_length(n), lib_len = n;
        unsigned char *plain = malloc(n + 1), *lib = malloc(n + 1), *own = malloc(n + SC_PQ_SLACK), *packed = malloc(len + SC_PQ_SLACK);
        fill(&r, plain, n, round % 16);
        assert_int_equal(snappy_compress((char *)plain, n, (char *)packed, &len), SNAPPY_OK);
        packed = realloc(packed, len + SC_PQ_SLACK); /* so that the sanitizer sees what is read too far */
        memset(packed + len, 0x55, SC_PQ_SLACK);
        assert_true(sc_snappy_decode(packed, len, own, n));
        assert_memory_equal(own, plain, n);
        memset(own, 1, n);
        assert_true(sc_snappy_decode_portable(packed, len, own, n));
        assert_memory_equal(own, plain, n);
        assert_false(sc_snappy_decode(packed, len, own, n + 1));
        for (int k = 0; k < 30; k++) { /* damaged: refused alike, or the same bytes */
            size_t at = (size_t)sc_rand_below(&r, len), cut = k % 3 ? len : at;
            unsigned char was = packed[at];
            packed[at] = (unsigned char)sc_rand_u64(&r);
            lib_len = n;
            size_t claimed;
            bool fits = snappy_uncompressed_length((char *)packed, cut, &claimed) == SNAPPY_OK && claimed == n;
            bool ok = fits && snappy_uncompress((char *)packed, cut, (char *)lib, &lib_len) == SNAPPY_OK;
            assert_int_equal(sc_snappy_decode(packed, cut, own, n), ok);
            if (ok) assert_memory_equal(own, lib, n);
            assert_int_equal(sc_snappy_decode_portable(packed, cut, own, n), ok);
            if (ok) assert_memory_equal(own, lib, n);
            packed[at] = was;
        }
        free(plain);
        free(lib);
        free(own);
        free(packed);
    }
}

/* Each small file of the fuzzer's corpus, cut short at every length and with each byte changed. */
static void damaged_files_are_errors_not_crashes(void **s) {
    (void)s;
    char path[512];
    const char *root = getenv("SC_ROOT");
    snprintf(path, sizeof path, "%s/tests/fuzz/corpus/parquet", root ? root : ".");
    DIR *d = opendir(path);
    if (!d) skip();
    size_t files = 0, rows = 0;
    for (struct dirent *e; (e = readdir(d));) {
        static unsigned char bytes[8192];
        char name[1024];
        if (e->d_name[0] == '.') continue;
        snprintf(name, sizeof name, "%s/%s", path, e->d_name);
        FILE *f = fopen(name, "rb");
        assert_non_null(f);
        size_t n = fread(bytes, 1, sizeof bytes, f);
        fclose(f);
        files++;
        rows += sc_scan_bytes(SC_STR("parquet"), SC_STR("x"), bytes, n, NULL, 0);
        for (size_t i = 0; i < n; i += 1 + n / 200) {
            assert_int_equal(sc_scan_bytes(SC_STR("parquet"), SC_STR("x"), bytes, i, NULL, 0), 0);
            bytes[i] ^= 0x41;
            sc_scan_bytes(SC_STR("parquet"), SC_STR("x"), bytes, n, NULL, 0);
            bytes[i] ^= 0x41;
        }
    }
    closedir(d);
    assert_true(files > 10 && rows > 70 * 10);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_width_unpacks_from_every_place),     cmocka_unit_test(runs_read_pick_and_skip_alike),
        cmocka_unit_test(bits_copy_between_any_places),             cmocka_unit_test(plain_strings_equal_those_made_elsewhere),
        cmocka_unit_test(values_that_do_not_fit_are_refused),       cmocka_unit_test(bounds_decide_what_they_can),
        cmocka_unit_test(snappy_gives_what_the_library_gives),
        cmocka_unit_test(damaged_files_are_errors_not_crashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
