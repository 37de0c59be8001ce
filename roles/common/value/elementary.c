#include "elementary.h"

#include <math.h>
#include <string.h>

#include "roles/common/column/loops.h"

/* Each function of one value has no branch, so that the loops over them are vectorized. */
#define INLINE static inline __attribute__((always_inline))

#define LN2_HIGH 6.93147180369123816490e-01
#define LN2_LOW 1.90821492927058770002e-10
#define INTEGER_SHIFT 0x1.8p52 /* adding it rounds to an integer, which is then in the low bits */

INLINE uint64_t bits_of(double x) {
    uint64_t bits;
    memcpy(&bits, &x, sizeof bits);
    return bits;
}

INLINE double of_bits(uint64_t bits) {
    double x;
    memcpy(&x, &bits, sizeof x);
    return x;
}

/* ---- exp, log and log10: the arithmetic of fdlibm, which is the definition of Java's StrictMath ---- */

INLINE double power_of_two(double k) {
    return of_bits(bits_of(k + (INTEGER_SHIFT + 1023)) << 52);
}

/* x = k ln 2 + r, and e^r from a rational approximation. */
INLINE double exp_of(double x) {
    const double p1 = 1.66666666666666019037e-01, p2 = -2.77777777770155933842e-03, p3 = 6.61375632143793436117e-05;
    const double p4 = -1.65339022054652515390e-06, p5 = 4.13813679705723846039e-08;
    x = x > 710 ? 710 : x; /* beyond these, it is infinite or zero */
    x = x < -746 ? -746 : x;
    double k = trunc(1.44269504088896338700 * x + copysign(0.5, x));
    k = fabs(x) < 0x1.0a2b2p0 ? copysign(1, x) : k;
    k = fabs(x) < 0x1.62e43p-2 ? 0 : k;
    const double high = x - k * LN2_HIGH, low = k * LN2_LOW, r = high - low, t = r * r;
    const double c = r - t * (p1 + t * (p2 + t * (p3 + t * (p4 + t * p5))));
    const double half = trunc(k * 0.5); /* 2^k itself may be out of range */
    const double y = (1 - ((low - r * c / (2 - c)) - high)) * power_of_two(half) * power_of_two(k - half);
    return fabs(x) < 0x1p-28 ? 1 + x : y;
}

/* x = 2^k m, with m in [1, 2). */
INLINE double split_exponent(double x, double *ret_k) {
    const uint64_t bits = bits_of(x * (x < 0x1p-1022 ? 0x1p54 : 1));
    *ret_k = of_bits(bits >> 52 | bits_of(0x1p52)) - (0x1p52 + 1023) - (x < 0x1p-1022 ? 54 : 0);
    return of_bits((bits & ((UINT64_C(1) << 52) - 1)) | bits_of(1));
}

/* Of 2^k m. With 1 + f between the roots of 1/2 and 2, log(1 + f) is a series in f / (2 + f). */
INLINE double log_of_parts(double m, double k) {
    const double g1 = 6.666666666666735130e-01, g2 = 3.999999999940941908e-01, g3 = 2.857142874366239149e-01;
    const double g4 = 2.222219843214978396e-01, g5 = 1.818357216161805012e-01, g6 = 1.531383769920937332e-01;
    const double g7 = 1.479819860511658591e-01;
    k += m >= 0x1.6a09cp0 ? 1 : 0;
    const double f = m * (m >= 0x1.6a09cp0 ? 0.5 : 1) - 1, s = f / (2 + f), z = s * s, w = z * z;
    const double series = z * (g1 + w * (g3 + w * (g5 + w * g7))) + w * (g2 + w * (g4 + w * g6));
    const double half_square = 0.5 * f * f, low = k * LN2_LOW;
    const double near_root = half_square - (s * (half_square + series) + low);
    const double near_one = f * f * (0.5 - 0.33333333333333333 * f) - low;
    double rest = s * (f - series) - low;
    rest = ((m >= 0x1.6147ap0) & (m < 0x1.6b852p0)) ? near_root : rest;
    rest = m < 0x1.00001p0 ? near_one : rest;
    rest = m >= 0x1.ffffep0 ? near_one : rest;
    return k * LN2_HIGH - (rest - f);
}

INLINE double log_of(double x) {
    double k;
    const double m = split_exponent(x, &k), y = log_of_parts(m, k);
    return x < INFINITY ? y : x;
}

INLINE double log10_of(double x) {
    double k;
    const double m = split_exponent(x, &k), below_one = k < 0 ? 1 : 0, n = k + below_one;
    const double low = n * 3.69423907715893078616e-13 + 4.34294481903251816668e-01 * log_of_parts(m, -below_one);
    return x < INFINITY ? low + n * 3.01029995663611771306e-01 : x;
}

/* ---- sin and cos ---- */

#define REDUCED_MAX 1e5 /* up to here, the multiples of the first two parts of pi/32 are exact */

/* sin(k pi/32) as its first 26 bits and the rest. */
#define SINE_0(sign) \
    { (sign) * 0, (sign)*0 }
#define SINE_1(sign) \
    { (sign) * 0x1.917a6b8p-4, (sign)*0x1.0a6d0af87639dp-30 }
#define SINE_2(sign) \
    { (sign) * 0x1.8f8b838p-3, (sign)*0x1.1a6982ad92e64p-29 }
#define SINE_3(sign) \
    { (sign) * 0x1.2940628p-2, (sign)*0x1.b567c16a2d726p-28 }
#define SINE_4(sign) \
    { (sign) * 0x1.87de2ap-2, (sign)*0x1.abaa58b469891p-28 }
#define SINE_5(sign) \
    { (sign) * 0x1.e2b5d38p-2, (sign)*0x1.bd8ec78362475p-36 }
#define SINE_6(sign) \
    { (sign) * 0x1.1c73b38p-1, (sign)*0x1.ae68c86c9774ap-29 }
#define SINE_7(sign) \
    { (sign) * 0x1.44cf32p-1, (sign)*0x1.4247758601da9p-27 }
#define SINE_8(sign) \
    { (sign) * 0x1.6a09e6p-1, (sign)*0x1.9fcef32422cbfp-27 }
#define SINE_9(sign) \
    { (sign) * 0x1.8bc8068p-1, (sign)*0x1.8a8ba05a743dap-28 }
#define SINE_10(sign) \
    { (sign) * 0x1.a9b6628p-1, (sign)*0x1.0ea1a3033ec62p-29 }
#define SINE_11(sign) \
    { (sign) * 0x1.c38b2fp-1, (sign)*0x1.80bdb0d23e9d1p-29 }
#define SINE_12(sign) \
    { (sign) * 0x1.d906bc8p-1, (sign)*0x1.cca3518a2bf31p-27 }
#define SINE_13(sign) \
    { (sign) * 0x1.e9f415p-1, (sign)*0x1.b18b769760b1ep-27 }
#define SINE_14(sign) \
    { (sign) * 0x1.f6297c8p-1, (sign)*0x1.fdd72c0ab10b9p-27 }
#define SINE_15(sign) \
    { (sign) * 0x1.fd88dap-1, (sign)*0x1.e89292cf04139p-28 }
#define SINE_16(sign) \
    { (sign) * 0x1p+0, (sign)*0 }
#define HALF_TURN(sign)                                                                                             \
    SINE_0(sign), SINE_1(sign), SINE_2(sign), SINE_3(sign), SINE_4(sign), SINE_5(sign), SINE_6(sign), SINE_7(sign), \
        SINE_8(sign), SINE_9(sign), SINE_10(sign), SINE_11(sign), SINE_12(sign), SINE_13(sign), SINE_14(sign),      \
        SINE_15(sign), SINE_16(sign), SINE_15(sign), SINE_14(sign), SINE_13(sign), SINE_12(sign), SINE_11(sign),    \
        SINE_10(sign), SINE_9(sign), SINE_8(sign), SINE_7(sign), SINE_6(sign), SINE_5(sign), SINE_4(sign),          \
        SINE_3(sign), SINE_2(sign), SINE_1(sign)
static const struct { double high, low; } sines[64] = {HALF_TURN(1), HALF_TURN(-1)};

/* sin(x + shift pi/32). With x = k pi/32 + r, it is sin(k pi/32) cos r + cos(k pi/32) sin r. The two largest terms are
 * added without error, so the result is within 0.51 units in the last place. */
INLINE double sine_of(double x, uint64_t shift) {
    const double shifted = x * 0x1.45f306dc9c883p+3 + INTEGER_SHIFT, k = shifted - INTEGER_SHIFT;
    const double first = x - k * 0x1.921fb544p-4, second = k * 0x1.0b4611a6p-38, r = first - second;
    const double r_error = ((first - r) - second) - k * 0x1.3198a2e037073p-73;
    const uint64_t s = (bits_of(shifted) + shift) % 64, c = (s + 16) % 64;
    const double s_high = sines[s].high, s_low = sines[s].low, c_high = sines[c].high, c_low = sines[c].low;
    const double r_high = of_bits(bits_of(r) >> 27 << 27), product = c_high * r_high, sum = s_high + product, q = r * r;
    const double sin_rest = r * q * (-1.0 / 6 + q * (1.0 / 120 + q * (-1.0 / 5040 + q * (1.0 / 362880)))) + r_error;
    const double cos_rest = q * (-0.5 + q * (1.0 / 24 + q * (-1.0 / 720 + q * (1.0 / 40320)))) - r * r_error;
    const double small = ((s_high - sum) + product) + s_low + (c_high * (r - r_high) + c_low * r);
    return sum + (small + ((c_high + c_low) * sin_rest + (s_high + s_low) * cos_rest));
}

INLINE double sin_of(double x) {
    const double y = sine_of(x, 0);
    return x == 0 ? x : y;
}

#define EACH(name, value)                                                                       \
    SC_WIDE static void name##_each(const double *restrict x, size_t n, double *restrict out) { \
        for (size_t i = 0; i < n; i++)                                                          \
            out[i] = (value);                                                                   \
    }
EACH(exp, exp_of(x[i]))
EACH(log, log_of(x[i]))
EACH(log10, log10_of(x[i]))
EACH(sin, sin_of(x[i]))
EACH(cos, sine_of(x[i], 16))

void sc_exp(const double *x, size_t n, double *out) {
    exp_each(x, n, out);
}

void sc_log(const double *x, size_t n, double *out) {
    log_each(x, n, out);
}

void sc_log10(const double *x, size_t n, double *out) {
    log10_each(x, n, out);
}

SC_WIDE static void redo_large(double (*function)(double), const double *x, size_t n, double *out) {
    int64_t has_large = 0;
    for (size_t i = 0; i < n; i++)
        has_large |= fabs(x[i]) > REDUCED_MAX ? 1 : 0;
    for (size_t i = 0; has_large && i < n; i++)
        if (fabs(x[i]) > REDUCED_MAX)
            out[i] = function(x[i]);
}

void sc_sin(const double *x, size_t n, double *out) {
    sin_each(x, n, out);
    redo_large(sin, x, n, out);
}

void sc_cos(const double *x, size_t n, double *out) {
    cos_each(x, n, out);
    redo_large(cos, x, n, out);
}
