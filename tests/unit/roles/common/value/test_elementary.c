/* Elementary functions against Java's digits, and the fast paths between doubles and decimals against the C library. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <math.h>
#include <stdio.h>

#include "roles/common/value/elementary.h"
#include "roles/common/value/numeral.h"
#include "roles/common/value/text.h"

#define SAMPLES 200000u

typedef void array_fn(const double *x, size_t n, double *out);

static double x[SAMPLES], y[SAMPLES];

static uint64_t random_bits(uint64_t i) {
    return (i + 1) * UINT64_C(0x9e3779b97f4a7c15);
}

static double fraction(uint64_t i) {
    return (double)(random_bits(i) >> 11) * 0x1p-53;
}

static uint64_t bits_of(double v) {
    uint64_t bits;
    memcpy(&bits, &v, sizeof bits);
    return bits;
}

/* Fills y, and checks that a value alone is the same as among others. */
static uint64_t checksum_of(array_fn *f) {
    uint64_t sum = 0;
    f(x, SAMPLES, y);
    for (size_t i = 0; i < SAMPLES; i++) {
        double alone;
        f(&x[i], 1, &alone);
        assert_int_equal(bits_of(alone), bits_of(y[i]));
        sum = sum * 31 + bits_of(y[i]);
    }
    return sum;
}

/* The checksums are those of java.lang.StrictMath for the same arguments. */
static void exp_and_log_equal_java(void **state) {
    (void)state;
    for (size_t i = 0; i < SAMPLES; i++)
        x[i] = i % 2 ? fraction(i) * 4 - 2 : fraction(i) * 1500 - 750;
    assert_int_equal(checksum_of(sc_exp), UINT64_C(0x30e1564e35aba335));
    for (size_t i = 0; i < SAMPLES; i++) {
        memcpy(&x[i], &(uint64_t){random_bits(i) >> 1}, sizeof x[i]);
        x[i] = i % 2 ? fraction(i) * 4 : isfinite(x[i]) ? x[i] : 1;
    }
    assert_int_equal(checksum_of(sc_log), UINT64_C(0x1d26bd80c65d5d8e));
    assert_int_equal(checksum_of(sc_log10), UINT64_C(0xe51e39921afc3b1b));
}

static void assert_close(array_fn *f, long double (*exact)(long double)) {
    checksum_of(f);
    for (size_t i = 0; i < SAMPLES; i++) {
        const long double unit = nextafter(fabs(y[i]), INFINITY) - fabs(y[i]);
        assert_true(fabsl(y[i] - exact(x[i])) <= (fabs(x[i]) > 1e5 ? 1 : 0.52L) * unit);
    }
}

static void sin_and_cos_are_nearly_correctly_rounded(void **state) {
    (void)state;
    for (size_t i = 0; i < SAMPLES; i++)
        x[i] = i % 3 ? ldexp(fraction(i) - 0.5, (int)(i % 50) - 20) : (double)i * (M_PI / 32);
    assert_close(sc_sin, sinl);
    assert_close(sc_cos, cosl);
}

static void special_values_pass(void **state) {
    (void)state;
    const double in[] = {NAN, INFINITY, -INFINITY, -0.0};
    sc_exp(in, 4, y);
    assert_true(isnan(y[0]) && y[1] == INFINITY && y[2] == 0 && y[3] == 1);
    sc_log(in, 2, y);
    assert_true(isnan(y[0]) && y[1] == INFINITY);
    sc_sin(in, 4, y);
    assert_true(isnan(y[0]) && isnan(y[1]) && isnan(y[2]) && y[3] == 0 && signbit(y[3]));
}

static void long_numerals_round_as_strtod(void **state) {
    (void)state;
    for (uint64_t i = 0; i < SAMPLES; i++) {
        /* An odd number of 54 bits lies halfway between two doubles. */
        const uint64_t digits = i % 4 ? random_bits(i) >> (1 + i % 31) : ((random_bits(i) >> 10) | 1) * 10;
        char text[64] = {0};
        const size_t n = sc_text_decimal(text, (sc_i128)digits, i % 4 ? (unsigned)(i % 19) : 1);
        struct sc_numeral numeral = {0};
        double general = 0, fast = 0;
        assert_true(sc_parse_f64((struct sc_str){text, n}, &general));
        assert_true(sc_numeral_read((struct sc_str){text, n}, &numeral));
        assert_true(sc_numeral_store(&numeral, SC_T_DOUBLE, NULL, &fast));
        assert_int_equal(bits_of(general), bits_of(strtod(text, NULL)));
        assert_int_equal(bits_of(fast), bits_of(general));
    }
}

static void doubles_become_decimals_by_their_text(void **state) {
    (void)state;
    for (uint64_t i = 0; i < SAMPLES; i++) {
        const unsigned scale = (unsigned)(i % 9);
        const double half = ((double)(random_bits(i) >> (12 + i % 50)) + 0.5) / sc_pow10_f64[scale];
        const double v = i % 2 ? -half : i % 4 ? nextafter(half, 0) : half * fraction(i);
        char text[SC_TEXT_MAX];
        sc_i128 direct, by_text;
        bool overflows;
        assert_true(sc_decimal_from_f64(v, 38, scale, &direct));
        assert_true(sc_parse_decimal((struct sc_str){text, sc_text_f64(text, v)}, 38, scale, &by_text, &overflows));
        assert_true(direct == by_text);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exp_and_log_equal_java),
        cmocka_unit_test(sin_and_cos_are_nearly_correctly_rounded),
        cmocka_unit_test(special_values_pass),
        cmocka_unit_test(long_numerals_round_as_strtod),
        cmocka_unit_test(doubles_become_decimals_by_their_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
