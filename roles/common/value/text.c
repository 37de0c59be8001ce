#include "text.h"

#include <math.h>

#include "base/calendar.h"
#include "decimal.h"
#include "float_text.h"
#include "roles/common/value/datetime/zone.h"

static size_t put_text(char *out, const char *s) {
    size_t n = strlen(s);
    memcpy(out, s, n);
    return n;
}

/* The digits of 0 … 99 as bytes 0 … 9 of a word, the first one lowest. */
#define TEN(x) (x), (x) + 0x100, (x) + 0x200, (x) + 0x300, (x) + 0x400, (x) + 0x500, (x) + 0x600, (x) + 0x700, (x) + 0x800, (x) + 0x900
static const uint16_t two_digits[100] = {TEN(0), TEN(1), TEN(2), TEN(3), TEN(4), TEN(5), TEN(6), TEN(7), TEN(8), TEN(9)};

static inline uint64_t four_digits(uint32_t v) {
    const uint32_t high = v * 5243 >> 19; /* v / 100 */
    return two_digits[high] | (uint32_t)two_digits[v - high * 100] << 16;
}

static inline uint64_t eight_digits(uint64_t v) { return four_digits((uint32_t)v / 10000) | four_digits((uint32_t)v % 10000) << 32; }

static size_t put_any_u64(char *out, uint64_t v, unsigned width) {
    char d[20];
    unsigned n = 0;
    if (v < 100000000 && width && width <= 8) {
        uint64_t digits = eight_digits(v);
        unsigned zeros = (unsigned)__builtin_ctzll(digits | (uint64_t)1 << 8 * (8 - width)) / 8;
        digits = (digits | UINT64_C(0x3030303030303030)) >> 8 * zeros;
        n = 8 - zeros;
        if (n < 4) {
            out[0] = (char)digits;
            out[n / 2] = (char)(digits >> 8 * (n / 2));
            out[n - 1] = (char)(digits >> 8 * (n - 1));
            return n;
        }
        memcpy(out, &(uint32_t){(uint32_t)digits}, 4);
        memcpy(out + n - 4, &(uint32_t){(uint32_t)(digits >> 8 * (n - 4))}, 4);
        return n;
    }
    if (v >= 100000000 && width <= 8) { /* each word overwrites what the one before has too much */
        const uint64_t zeros = UINT64_C(0x3030303030303030), upper = v / 100000000, top = upper / 100000000,
                       first = eight_digits(top ? top : upper);
        const unsigned leading = (unsigned)__builtin_ctzll(first) / 8;
        memcpy(out, &(uint64_t){(first | zeros) >> 8 * leading}, 8);
        n = 8 - leading;
        if (top)
            memcpy(out + n, &(uint64_t){eight_digits(upper % 100000000) | zeros}, 8);
        n += top ? 8 : 0;
        memcpy(out + n, &(uint64_t){eight_digits(v % 100000000) | zeros}, 8);
        return n + 8;
    }
    if (v >= 100000000) {
        const size_t high = put_any_u64(out, v / 100000000, width - 8);
        return high + put_any_u64(out + high, v % 100000000, 8);
    }
    do d[n++] = (char)('0' + v % 10);
    while (v /= 10);
    while (n < width) d[n++] = '0';
    for (unsigned i = 0; i < n; i++) out[i] = d[n - 1 - i];
    return n;
}

/* At least `width` digits. Those of dates and times are few, and their number is known. */
static inline __attribute__((always_inline)) size_t put_u64(char *out, uint64_t v, unsigned width) {
    if (!(width == 2 && v < 100) && !(width == 4 && v < 10000)) return put_any_u64(out, v, width);
    const uint32_t digits = (width == 2 ? two_digits[v] : (uint32_t)four_digits((uint32_t)v)) | 0x30303030;
    memcpy(out, &digits, width);
    return width;
}

size_t sc_text_digits(char *out, uint64_t v, unsigned width) {
    return width == 2 ? put_u64(out, v, 2) : width == 4 ? put_u64(out, v, 4) : put_any_u64(out, v, SC_MIN(width, 20u));
}

size_t sc_text_i64(char *out, int64_t v) {
    const uint64_t is_negative = (uint64_t)v >> 63;
    out[0] = '-';
    return is_negative + put_u64(out + is_negative, ((uint64_t)v ^ -is_negative) + is_negative, 1);
}

size_t sc_text_decimal(char *out, sc_i128 unscaled, unsigned scale) {
    char d[40];
    size_t n = 0, k;
    sc_u128 m = unscaled < 0 ? -(sc_u128)unscaled : (sc_u128)unscaled;
    const uint64_t e18 = UINT64_C(1000000000000000000);
    if (m < e18) {
        k = put_u64(d, (uint64_t)m, scale + 1 <= 18 ? scale + 1 : 18);
    } else {
        sc_u128 top = m / e18;
        k = top < e18 ? put_u64(d, (uint64_t)top, 1) : put_u64(d, (uint64_t)(top / e18), 1);
        if (top >= e18) k += put_u64(d + k, (uint64_t)(top % e18), 18);
        k += put_u64(d + k, (uint64_t)(m % e18), 18);
    }
    if (unscaled < 0) out[n++] = '-';
    if (k <= scale) { /* leading zeros that the digits lack */
        out[n++] = '0';
        out[n++] = '.';
        for (size_t i = k; i < scale; i++) out[n++] = '0';
        memcpy(out + n, d, k);
        return n + k;
    }
    memcpy(out + n, d, k - scale);
    n += k - scale;
    if (!scale) return n;
    out[n++] = '.';
    memcpy(out + n, d + k - scale, scale);
    return n + scale;
}

size_t sc_text_decimal_scientific(char *out, sc_i128 unscaled, unsigned scale) {
    const unsigned plain_places = 6;
    if (scale <= plain_places) return sc_text_decimal(out, unscaled, scale);
    unsigned after_first = 0; /* digits after the first significant one */
    sc_u128 magnitude = unscaled < 0 ? -(sc_u128)unscaled : (sc_u128)unscaled;
    for (sc_u128 bound = 10; after_first + plain_places < scale && magnitude >= bound; bound *= 10) after_first++;
    if (after_first + plain_places >= scale) return sc_text_decimal(out, unscaled, scale);
    size_t n = sc_text_decimal(out, unscaled, after_first);
    out[n++] = 'E';
    return n + sc_text_i64(out + n, (int64_t)after_first - scale);
}

/* ---- floating point ---- */

/* Numbers written with few digits, such as prices: an integer m for which m / 10^k is v. Both are exact and the division rounds
 * correctly, and of so few digits no two texts read back as the same number. So one try with the most places finds it, with zeros behind. */
static bool find_short(double v, bool is_float, struct sc_float_digits *r) {
    const double *powers = sc_pow10_f64;
    const double most = is_float ? 1e6 : 1e15;
    uint64_t bits;
    if (v >= most) return false;
    memcpy(&bits, &v, sizeof bits);
    const int whole = ((int)(bits >> 52) - 1022) * 1233 >> 12; /* the digits before the point, or one less */
    int k = SC_MIN((is_float ? 6 : 15) - whole, 15);
    k -= v * powers[k] >= most;
    const int64_t m = (int64_t)(v * powers[k] + 0.5);
    const double back = (double)m / powers[k];
    if ((is_float ? (double)(float)back : back) != v || m < 1) return false;
    r->n = (int)put_u64(r->d, (uint64_t)m, 1);
    r->exp = r->n - 1 - k;
    while (r->d[r->n - 1] == '0') r->n--;
    return true;
}

static size_t put_float(char *out, double v, bool is_float) {
    if (isnan(v)) return put_text(out, "NaN");
    if (isinf(v)) return put_text(out, v < 0 ? "-Infinity" : "Infinity");
    size_t n = 0;
    if (signbit(v)) out[n++] = '-';
    if (v == 0) return n + put_text(out + n, "0.0");
    struct sc_float_digits r;
    if (!find_short(fabs(v), is_float, &r)) r = sc_float_digits(fabs(v), is_float);
    int before = r.exp >= -3 && r.exp < 7 ? r.exp + 1 : 1, i = 0; /* digits before the point */
    if (r.exp >= 0 && r.exp < 7 && r.n > before && r.d[r.n - 1] != '0') { /* the usual case, by copies of a fixed size */
        memcpy(out + n, r.d, 8);
        memcpy(out + n + before + 1, r.d + before, sizeof r.d - 8);
        out[n + (size_t)before] = '.';
        return n + (size_t)r.n + 1;
    }
    if (before <= 0) {
        out[n++] = '0';
        out[n++] = '.';
        for (; before < 0; before++) out[n++] = '0';
    } else {
        for (; i < before; i++) out[n++] = i < r.n ? r.d[i] : '0';
        out[n++] = '.';
    }
    if (i >= r.n) out[n++] = '0';
    for (; i < r.n; i++) out[n++] = r.d[i];
    if (r.exp >= -3 && r.exp < 7) {
        while (out[n - 1] == '0' && out[n - 2] != '.') n--;
        return n;
    }
    while (out[n - 1] == '0' && out[n - 2] != '.') n--;
    out[n++] = 'E';
    return n + sc_text_i64(out + n, r.exp);
}

size_t sc_text_f64(char *out, double v) {
    if (v > -1e7 && v < 1e7 && v == (double)(int64_t)v && (v != 0 || !signbit(v))) { /* fast path: integers */
        const size_t n = sc_text_i64(out, (int64_t)v);
        return n + put_text(out + n, ".0");
    }
    return put_float(out, v, false);
}
size_t sc_text_f32(char *out, float v) { return put_float(out, (double)v, true); }

/* ---- dates and times ---- */

size_t sc_text_date(char *out, int32_t days) {
    struct sc_civil c = sc_civil_of(days);
    size_t n = 0;
    if (c.year < 0 || c.year > 9999) out[n++] = c.year < 0 ? '-' : '+';
    n += put_u64(out + n, (uint64_t)(c.year < 0 ? -(int64_t)c.year : c.year), 4);
    out[n++] = '-';
    n += put_u64(out + n, c.month, 2);
    out[n++] = '-';
    return n + put_u64(out + n, c.day, 2);
}

/* ".5", or nothing for 0: a fraction of `width` digits without its last zeros. */
static size_t put_fraction(char *out, uint64_t v, unsigned width) {
    if (!v) return 0;
    out[0] = '.';
    size_t n = 1 + put_u64(out + 1, v, width);
    while (out[n - 1] == '0') n--;
    return n;
}

static size_t put_clock(char *out, int64_t seconds) {
    size_t n = put_u64(out, (uint64_t)(seconds / 3600), 2);
    out[n++] = ':';
    n += put_u64(out + n, (uint64_t)(seconds / 60 % 60), 2);
    out[n++] = ':';
    return n + put_u64(out + n, (uint64_t)(seconds % 60), 2);
}

size_t sc_text_timestamp(char *out, int64_t micros, const struct sc_zone *zone) {
    const int64_t offset = (int64_t)((uint64_t)sc_zone_to_local(zone, micros) - (uint64_t)micros);
    const int64_t clock = sc_floor_mod(micros, SC_DAY_US) + offset, us = sc_floor_mod(clock, SC_DAY_US); /* the whole sum can overflow */
    size_t n = sc_text_date(out, (int32_t)(sc_floor_div(micros, SC_DAY_US) + sc_floor_div(clock, SC_DAY_US)));
    out[n++] = ' ';
    n += put_clock(out + n, us / 1000000);
    return n + put_fraction(out + n, (uint64_t)(us % 1000000), 6);
}

size_t sc_text_time(char *out, int64_t nanos) {
    size_t n = put_clock(out, nanos / 1000000000);
    return n + put_fraction(out + n, (uint64_t)(nanos % 1000000000), 9);
}

/* ---- intervals ---- */

static size_t put_interval_words(char *out, const char *const *units, unsigned from, unsigned to) {
    size_t n = put_text(out, "' ");
    n += put_text(out + n, units[from]);
    if (from == to) return n;
    n += put_text(out + n, " TO ");
    return n + put_text(out + n, units[to]);
}

size_t sc_text_interval_ym(char *out, int32_t months, unsigned from, unsigned to, bool ansi) {
    static const char *const units[] = {"YEAR", "MONTH"};
    uint64_t m = months < 0 ? -(uint64_t)months : (uint64_t)months;
    size_t n = ansi ? put_text(out, "INTERVAL '") : 0;
    if (months < 0) out[n++] = '-';
    if (ansi && from == to) {
        n += put_u64(out + n, from ? m : m / 12, 1);
    } else {
        n += put_u64(out + n, m / 12, 1);
        out[n++] = '-';
        n += put_u64(out + n, m % 12, 1);
    }
    return ansi ? n + put_interval_words(out + n, units, from, to) : n;
}

size_t sc_text_interval_dt(char *out, int64_t micros, unsigned from, unsigned to, bool ansi) {
    static const char *const units[] = {"DAY", "HOUR", "MINUTE", "SECOND"};
    static const uint64_t size[] = {86400000000, 3600000000, 60000000, 1000000};
    uint64_t m = micros < 0 ? -(uint64_t)micros : (uint64_t)micros;
    size_t n = ansi ? put_text(out, "INTERVAL '") : 0;
    if (micros < 0) out[n++] = '-';
    if (!ansi) from = 0, to = 3;
    for (unsigned u = from; u <= to; u++) {
        if (u > from) out[n++] = u == 1 ? ' ' : ':';
        n += put_u64(out + n, m / size[u], u ? 2 : 1);
        m %= size[u];
    }
    if (!ansi) {
        out[n++] = '.';
        return n + put_u64(out + n, m * 1000, 9);
    }
    if (to == 3) n += put_fraction(out + n, m, 6);
    return n + put_interval_words(out + n, units, from, to);
}

static size_t put_unit(char *out, int64_t v, const char *unit) {
    if (!v) return 0;
    size_t n = sc_text_i64(out, v);
    return n + put_text(out + n, unit);
}

size_t sc_text_interval(char *out, struct sc_interval v) {
    size_t n = put_unit(out, v.months / 12, " years ");
    n += put_unit(out + n, v.months % 12, " months ");
    n += put_unit(out + n, v.days, " days ");
    n += put_unit(out + n, v.micros / 3600000000, " hours ");
    n += put_unit(out + n, v.micros / 60000000 % 60, " minutes ");
    int64_t s = v.micros % 60000000;
    if (s) {
        if (s < 0) out[n++] = '-';
        uint64_t m = (uint64_t)(s < 0 ? -s : s);
        n += put_u64(out + n, m / 1000000, 1);
        n += put_fraction(out + n, m % 1000000, 6);
        n += put_text(out + n, " seconds ");
    }
    return n ? n - 1 : put_text(out, "0 seconds");
}
