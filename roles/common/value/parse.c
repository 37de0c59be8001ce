/* Values from text; see text.h. */
#include <locale.h>
#include <math.h>
#include <time.h>

#include "base/calendar.h"
#include "decimal.h"
#include "other_digits.h"
#include "text.h"
#include "roles/common/value/datetime/zone.h"

/* What is left of a text. */
struct scan {
    const char *p, *end;
};

static struct scan scan_of(struct sc_str s) {
    s = sc_str_trim(s);
    return (struct scan){s.p, s.n ? s.p + s.n : s.p};
}
/* All but fractional numbers may also have the control character DEL around them. */
static inline struct scan scan_within_controls(struct sc_str text) {
    struct scan s = {text.p, text.n ? text.p + text.n : text.p};
    while (s.p < s.end && ((unsigned char)*s.p <= ' ' || *s.p == 0x7f)) s.p++;
    while (s.p < s.end && ((unsigned char)s.end[-1] <= ' ' || s.end[-1] == 0x7f)) s.end--;
    return s;
}
static bool done(const struct scan *s) { return s->p == s->end; }
static bool at_digit(const struct scan *s) { return s->p < s->end && *s->p >= '0' && *s->p <= '9'; }
static bool take(struct scan *s, char c) {
    if (s->p == s->end || *s->p != c) return false;
    s->p++;
    return true;
}
static bool take_sign(struct scan *s) { /* true: minus */
    if (take(s, '-')) return true;
    take(s, '+');
    return false;
}
static bool take_blanks(struct scan *s) {
    const char *from = s->p;
    while (s->p < s->end && (unsigned char)*s->p <= ' ') s->p++;
    return s->p > from;
}
static struct sc_str take_word(struct scan *s) {
    const char *from = s->p;
    while (s->p < s->end && sc_lower(*s->p) >= 'a' && sc_lower(*s->p) <= 'z') s->p++;
    return (struct sc_str){from, (size_t)(s->p - from)};
}
/* Digits up to a maximum; how many there were, or 0. */
static unsigned take_number(struct scan *s, uint64_t max, uint64_t *ret) {
    unsigned n = 0;
    uint64_t v = 0;
    for (; at_digit(s); s->p++, n++) {
        unsigned d = (unsigned)(*s->p - '0');
        if (v > (max - d) / 10) return 0;
        v = v * 10 + d;
    }
    *ret = v;
    return n;
}
/* The digits of a fraction as a whole number of `width` digits; further ones are cut off. */
static uint64_t take_fraction(struct scan *s, unsigned width) {
    uint64_t v = 0;
    unsigned n = 0;
    for (; at_digit(s); s->p++)
        if (n < width) v = v * 10 + (uint64_t)(*s->p - '0'), n++;
    for (; n < width; n++) v *= 10;
    return v;
}

/* ---- numbers ---- */

bool sc_parse_bool(struct sc_str s, bool *ret) {
    static const char *const words[] = {"t", "true", "y", "yes", "1", "f", "false", "n", "no", "0"};
    const struct scan word = scan_within_controls(s);
    s = (struct sc_str){word.p, (size_t)(word.end - word.p)};
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (sc_str_ieqc(s, words[i])) {
            *ret = i < 5;
            return true;
        }
    return false;
}

bool sc_parse_i64(struct sc_str text, bool fraction, int64_t *ret) {
    struct scan s = scan_within_controls(text);
    bool minus = take_sign(&s);
    uint64_t v = 0;
    if (!take_number(&s, (uint64_t)INT64_MAX + minus, &v) && !(fraction && !done(&s) && *s.p == '.')) return false;
    if (fraction && take(&s, '.'))
        while (at_digit(&s)) s.p++;
    *ret = (int64_t)(minus ? -v : v);
    return done(&s);
}

static bool special_float(struct sc_str s, double *ret) {
    bool minus = s.n && s.p[0] == '-';
    if (sc_str_ieqc(s, "nan") || sc_str_eqc(s, "-NaN") || sc_str_eqc(s, "+NaN")) {
        *ret = (double)NAN;
        return true;
    }
    if (s.n && (minus || s.p[0] == '+')) s = sc_str_sub(s, 1, s.n);
    if (!sc_str_ieqc(s, "inf") && !sc_str_ieqc(s, "infinity")) return false;
    *ret = minus ? -(double)INFINITY : (double)INFINITY;
    return true;
}

/* Correctly rounded whatever the process's locale. */
static bool slow_f64(struct sc_str s, double *ret) {
    char small[64], *buf = s.n < sizeof small ? small : malloc(s.n + 1);
    locale_t c = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    bool ok = buf && c;
    if (ok) {
        memcpy(buf, s.p, s.n);
        buf[s.n] = 0;
        *ret = strtod_l(buf, NULL, c);
    }
    if (c) freelocale(c);
    if (buf != small) free(buf);
    return ok;
}

/* Java's hexadecimal notation, whose binary exponent is required. `s` is at the x of 0x. */
static bool hex_f64(struct scan s, struct sc_str whole, double *ret) {
    bool has_digits = false;
    bool has_point = false;
    for (s.p++; s.p < s.end; s.p++) {
        if (at_digit(&s) || (sc_lower(*s.p) >= 'a' && sc_lower(*s.p) <= 'f'))
            has_digits = true;
        else if (*s.p == '.' && !has_point)
            has_point = true;
        else
            break;
    }
    if (!has_digits || !(take(&s, 'p') || take(&s, 'P')))
        return false;
    take_sign(&s);
    if (!at_digit(&s))
        return false;
    while (at_digit(&s))
        s.p++;
    whole.n = (size_t)(s.p - whole.p);
    if (s.p < s.end && (sc_lower(*s.p) == 'd' || sc_lower(*s.p) == 'f'))
        s.p++;
    return done(&s) && slow_f64(whole, ret);
}

bool sc_parse_f64(struct sc_str text, double *ret) {
    struct scan s = scan_of(text);
    struct sc_str whole = {s.p, (size_t)(s.end - s.p)};
    bool minus = take_sign(&s), exact = true;
    uint64_t m = 0, e = 0;
    int64_t scale = 0;
    unsigned digits = 0, point = 0;
    for (; at_digit(&s) || (!point && s.p < s.end && *s.p == '.'); s.p++) {
        if (*s.p == '.') {
            point = 1;
            continue;
        }
        digits++;
        scale -= point;
        exact &= m < UINT64_MAX / 10;
        m = m * 10 + (uint64_t)(*s.p - '0');
    }
    if (!digits) return special_float(whole, ret);
    if (s.p < s.end && sc_lower(*s.p) == 'x')
        return digits == 1 && !point && !m && hex_f64(s, whole, ret);
    if (s.p < s.end && sc_lower(*s.p) == 'e') {
        s.p++;
        bool down = take_sign(&s);
        if (!take_number(&s, 1000000000, &e)) return false;
        scale += down ? -(int64_t)e : (int64_t)e;
    }
    whole.n = (size_t)(s.p - whole.p);
    if (s.p < s.end && strchr("dDfF", *s.p)) s.p++;
    if (!done(&s)) return false;
    if (!exact || scale > 22 || scale < -22 || (scale > 0 && m > UINT64_C(1) << 53)) return slow_f64(whole, ret);
    double v = scale <= 0 ? sc_digits_to_f64(m, (unsigned)-scale)
                          : (double)m * sc_pow10_f64[scale]; /* both exact: rounds once (Clinger 1990) */
    *ret = minus ? -v : v;
    return true;
}

__attribute__((noinline)) static bool parse_other_digits(struct sc_str text, unsigned precision, unsigned scale, sc_i128 *ret, bool *ret_overflow) {
    char ascii[SC_ASCII_NUMBER_MAX];
    return sc_to_ascii_digits(&text, ascii) && sc_parse_decimal(text, precision, scale, ret, ret_overflow);
}

bool sc_parse_decimal(struct sc_str text, unsigned precision, unsigned scale, sc_i128 *ret, bool *ret_overflow) {
    struct scan s = scan_of(text);
    bool minus = take_sign(&s);
    const char *from = s.p;
    int64_t digits = 0, before = 0; /* all digits, and those before the point */
    uint64_t few = 0;               /* their value, if they are */
    bool point = false;
    for (; at_digit(&s) || (!point && s.p < s.end && *s.p == '.'); s.p++) {
        if (*s.p == '.')
            point = true;
        else
            digits++, before += !point, few = few * 10 + (uint64_t)(*s.p - '0');
    }
    if (s.p == s.end && digits && digits <= 18 && digits - before <= scale && before + scale <= precision) { /* nothing to round or check */
        *ret = (minus ? -(int64_t)few : (int64_t)few) * sc_pow10[scale - (digits - before)];
        return true;
    }
    if (!done(&s) && *s.p & 0x80) return parse_other_digits(text, precision, scale, ret, ret_overflow);
    const char *to = s.p;
    uint64_t e = 0;
    if (!digits) return false;
    if (s.p < s.end && sc_lower(*s.p) == 'e') {
        s.p++;
        bool down = take_sign(&s);
        if (!take_number(&s, INT32_MAX, &e)) return false;
        before += down ? -(int64_t)e : (int64_t)e;
    }
    if (!done(&s)) return false;
    int64_t keep = before + scale; /* digits that count; the next one rounds */
    sc_i128 v = 0;
    int64_t i = 0;
    bool up = false;
    for (const char *c = from; c < to && i <= keep; c++) {
        if (*c == '.') continue;
        if (i == keep) {
            up = *c >= '5';
            break;
        }
        if (v >= sc_pow10[SC_DECIMAL_MAX - 1]) goto overflow;
        v = v * 10 + (*c - '0');
        i++;
    }
    for (; i < keep && v; i++) {
        if (v >= sc_pow10[SC_DECIMAL_MAX - 1]) goto overflow;
        v *= 10;
    }
    v += up;
    if (!sc_decimal_fits(v, precision)) goto overflow;
    *ret = minus ? -v : v;
    return true;
overflow:
    *ret_overflow = true;
    return false;
}

/* ---- dates and times ---- */

/* [+-]yyyy[-M[-d]] with 4 to 7 digits of year; what follows stays. */
static bool take_date(struct scan *s, int64_t *ret_days, unsigned *ret_parts) {
    bool minus = take_sign(s);
    uint64_t year, month = 1, day = 1;
    unsigned n = take_number(s, 9999999, &year);
    if (n < 4 || n > 7) return false;
    *ret_parts = 1;
    if (take(s, '-')) {
        n = take_number(s, 12, &month);
        if (!n || n > 2 || !month) return false;
        *ret_parts = 2;
        if (take(s, '-')) {
            n = take_number(s, 31, &day);
            if (!n || n > 2 || !day) return false;
            *ret_parts = 3;
        }
    }
    int64_t y = minus ? -(int64_t)year : (int64_t)year;
    if (day > sc_month_days(y, (unsigned)month)) return false;
    *ret_days = sc_days_of(y, (unsigned)month, (unsigned)day);
    return true;
}

bool sc_parse_date(struct sc_str text, int32_t *ret_days) {
    struct scan s = scan_within_controls(text);
    int64_t days;
    unsigned parts;
    if (!take_date(&s, &days, &parts) || days != (int32_t)days) return false;
    *ret_days = (int32_t)days;
    return done(&s) || (parts == 3 && (*s.p == ' ' || *s.p == 'T'));
}

/* H[:m[:s[.f]]] as nanoseconds. full: seconds were there, so a zone may follow. */
static bool take_clock(struct scan *s, int64_t *ret_ns, bool *ret_full) {
    uint64_t part[3] = {0}, fraction = 0;
    static const uint64_t most[] = {23, 59, 59};
    *ret_full = false;
    for (int i = 0; i < 3; i++) {
        unsigned n = take_number(s, most[i], &part[i]);
        if (!n || n > 2) return false;
        *ret_full = i == 2;
        if (i < 2 && !take(s, ':')) break;
    }
    if (*ret_full && take(s, '.')) fraction = take_fraction(s, 9);
    *ret_ns = (int64_t)((part[0] * 3600 + part[1] * 60 + part[2]) * 1000000000 + fraction);
    return true;
}

/* Wall clock in microseconds and the zone's text, which may be empty. Without a date, of which ret_dated tells, it is the time of day. */
static bool local_of(struct sc_str text, int64_t *ret_us, struct sc_str *ret_zone, bool *ret_dated) {
    struct scan s = scan_within_controls(text);
    int64_t days = 0, ns = 0;
    unsigned parts = 3;
    bool full = false;
    *ret_dated = false;
    if (take(&s, 'T') || (s.end - s.p > 2 && (s.p[1] == ':' || s.p[2] == ':'))) {
        if (!take_clock(&s, &ns, &full) || (!done(&s) && !full)) return false;
        *ret_zone = sc_str_trim((struct sc_str){s.p, (size_t)(s.end - s.p)});
        *ret_us = ns / 1000;
        return true;
    }
    *ret_dated = true;
    if (!take_date(&s, &days, &parts)) return false;
    if (!done(&s) && (parts < 3 || (!take(&s, 'T') && !take(&s, ' ')) || !take_clock(&s, &ns, &full))) return false;
    if (!done(&s) && !full) return false;
    *ret_zone = sc_str_trim((struct sc_str){s.p, (size_t)(s.end - s.p)});
    return !__builtin_mul_overflow(days, SC_DAY_US, ret_us) && !__builtin_add_overflow(*ret_us, ns / 1000, ret_us);
}

/* A time of day alone is one of today. */
static int64_t moment_of(const struct sc_zone *zone, int64_t local, bool dated) {
    if (!dated) local += sc_floor_div(sc_zone_to_local(zone, (int64_t)time(NULL) * 1000000), SC_DAY_US) * SC_DAY_US;
    return sc_zone_to_utc(zone, local);
}

/* 100 or more: they are not digits. */
static unsigned two_digits(const char *p) {
    unsigned high = (unsigned)(p[0] - '0'), low = (unsigned)(p[1] - '0');
    return high > 9 || low > 9 ? 100 : high * 10 + low;
}

/* The form that programs write: yyyy-MM-ddTHH:mm:ss[.fraction][Z], also with a blank for the T. False: any other. */
static bool parse_usual_timestamp(struct sc_str text, const struct sc_zone *zone, int64_t *ret_micros) {
    const char *p = text.p;
    if (text.n < 19 || p[4] != '-' || p[7] != '-' || (p[10] != 'T' && p[10] != ' ') || p[13] != ':' || p[16] != ':')
        return false;
    const unsigned century = two_digits(p), year = two_digits(p + 2), month = two_digits(p + 5), day = two_digits(p + 8);
    const unsigned hour = two_digits(p + 11), minute = two_digits(p + 14), second = two_digits(p + 17);
    if (century > 99 || year > 99 || month - 1 > 11 || hour > 23 || minute > 59 || second > 59 || !day ||
        (day > 28 && day > sc_month_days(century * 100 + year, month)))
        return false;
    struct scan s = {p + 19, p + text.n};
    const int64_t fraction = take(&s, '.') ? (int64_t)take_fraction(&s, 6) : 0;
    const bool is_utc = take(&s, 'Z');
    if (!done(&s))
        return false;
    const int64_t seconds = hour * 3600 + minute * 60 + second;
    const int64_t local = sc_days_of(century * 100 + year, month, day) * SC_DAY_US + seconds * 1000000 + fraction;
    *ret_micros = is_utc ? local : sc_zone_to_utc(zone, local);
    return true;
}

bool sc_parse_timestamp(struct sc_str text, const struct sc_zone *zone, int64_t *ret_micros) {
    if (parse_usual_timestamp(text, zone, ret_micros)) return true;
    int64_t local;
    struct sc_str name;
    bool dated;
    if (!local_of(text, &local, &name, &dated)) return false;
    if (!name.n) {
        *ret_micros = moment_of(zone, local, dated);
        return true;
    }
    struct sc_arena a = {0};
    struct sc_error *e = sc_zone_load(&a, name, &zone);
    bool ok = !e;
    if (ok) *ret_micros = moment_of(zone, local, dated);
    sc_error_free(e);
    sc_arena_free(&a);
    return ok;
}

bool sc_parse_timestamp_ntz(struct sc_str text, bool refuse_zone, int64_t *ret_micros) {
    struct sc_str name;
    bool dated;
    if (!local_of(text, ret_micros, &name, &dated) || !dated || (refuse_zone && name.n)) return false;
    if (!name.n) return true;
    int64_t ignored;
    return sc_parse_timestamp(text, NULL, &ignored); /* a zone that does not exist is no value at all */
}

bool sc_parse_time(struct sc_str text, int64_t *ret_nanos) {
    struct scan s = scan_within_controls(text);
    bool full;
    bool marked = take(&s, 'T');
    if ((!marked && (text.n < 3 || !memchr(text.p, ':', text.n))) || !take_clock(&s, ret_nanos, &full)) return false; /* an hour alone is none */
    if (done(&s)) return true;
    take_blanks(&s);
    struct sc_str half = take_word(&s); /* 1 to 12 o'clock */
    const int64_t noon = INT64_C(43200000000000), hour = noon / 12;
    if (!done(&s) || (!sc_str_ieqc(half, "am") && !sc_str_ieqc(half, "pm")) || *ret_nanos < hour || *ret_nanos >= noon + hour) return false;
    *ret_nanos = *ret_nanos % noon + (sc_lower(half.p[0]) == 'p' ? noon : 0);
    return true;
}

/* ---- intervals ---- */

/* The text between the quotes when it is written as a literal, whose units must be the type's. */
static bool unwrap(struct scan *s, const char *const *units, unsigned from, unsigned to, bool *ret_minus) {
    struct scan t = *s;
    *ret_minus = false;
    if (!sc_str_ieqc(take_word(&t), "interval")) return true;
    if (!take_blanks(&t)) return false;
    *ret_minus = take_sign(&t);
    const char *end = t.end;
    if (!take(&t, '\'')) return false;
    const char *quote = memchr(t.p, '\'', (size_t)(t.end - t.p));
    if (!quote) return false;
    *s = (struct scan){t.p, quote};
    t = (struct scan){quote + 1, end};
    if (!take_blanks(&t) || !sc_str_ieqc(take_word(&t), units[from])) return false;
    if (from != to && (!take_blanks(&t) || !sc_str_ieqc(take_word(&t), "to") || !take_blanks(&t) || !sc_str_ieqc(take_word(&t), units[to])))
        return false;
    return done(&t);
}

bool sc_parse_interval_ym(struct sc_str text, unsigned from, unsigned to, int32_t *ret_months) {
    static const char *const units[] = {"year", "month"};
    struct scan s = scan_within_controls(text);
    bool minus;
    uint64_t v, months = 0;
    if (!unwrap(&s, units, from, to, &minus)) return false;
    minus ^= take_sign(&s);
    if (!take_number(&s, (uint64_t)INT32_MAX + 1, &v)) return false;
    if (from == 0) v *= 12;
    if (from != to && (!take(&s, '-') || !take_number(&s, 11, &months))) return false;
    v += months;
    if (!done(&s) || v > (uint64_t)INT32_MAX + minus) return false;
    *ret_months = (int32_t)(minus ? -(int64_t)v : (int64_t)v);
    return true;
}

bool sc_parse_interval_dt(struct sc_str text, unsigned from, unsigned to, int64_t *ret_micros) {
    static const char *const units[] = {"day", "hour", "minute", "second"};
    static const int64_t size[] = {SC_DAY_US, 3600000000, 60000000, 1000000}, most[] = {0, 23, 59, 59};
    struct scan s = scan_within_controls(text);
    bool minus;
    if (!unwrap(&s, units, from, to, &minus)) return false;
    minus ^= take_sign(&s);
    int64_t sum = 0, part; /* counted downwards, for the least value has no positive counterpart */
    for (unsigned u = from; u <= to; u++) {
        uint64_t v;
        if (u > from && !take(&s, u == 1 ? ' ' : ':')) return false;
        if (!take_number(&s, u > from ? (uint64_t)most[u] : (uint64_t)INT64_MAX, &v)) return false;
        if (__builtin_mul_overflow((int64_t)v, size[u], &part) || __builtin_sub_overflow(sum, part, &sum)) return false;
    }
    if (to == 3 && take(&s, '.')) {
        const char *fraction = s.p;
        if (__builtin_sub_overflow(sum, (int64_t)take_fraction(&s, 6), &sum) || s.p == fraction || s.p - fraction > 9) return false;
    }
    if (!done(&s) || (!minus && sum == INT64_MIN)) return false;
    *ret_micros = minus ? sum : -sum;
    return true;
}

/* One "3 days" of a calendar interval. */
static bool take_unit(struct scan *s, struct sc_interval *v) {
    static const struct {
        const char *name;
        int32_t months, days;
        int64_t micros;
    } units[] = {{"year", 12, 0, 0},  {"month", 1, 0, 0},           {"week", 0, 7, 0},         {"day", 0, 1, 0},          {"hour", 0, 0, 3600000000},
                 {"minute", 0, 0, 60000000}, {"second", 0, 0, 1000000}, {"millisecond", 0, 0, 1000}, {"microsecond", 0, 0, 1}};
    bool minus = take_sign(s);
    take_blanks(s);
    uint64_t whole = 0, fraction = 0;
    bool point = false, digits = take_number(s, INT64_MAX, &whole) > 0;
    if (take(s, '.')) {
        point = true;
        digits |= at_digit(s);
        fraction = take_fraction(s, 6);
    }
    if (!digits || !take_blanks(s)) return false;
    struct sc_str word = take_word(s);
    if (word.n && sc_lower(word.p[word.n - 1]) == 's') word.n--;
    int64_t n = minus ? -(int64_t)whole : (int64_t)whole, part;
    for (size_t i = 0; i < SC_COUNTOF(units); i++) {
        if (!sc_str_ieqc(word, units[i].name)) continue;
        if (point && units[i].micros != 1000000) return false;
        int64_t months, days;
        if (__builtin_mul_overflow(n, units[i].months, &months) || __builtin_add_overflow(months, v->months, &months) || months != (int32_t)months ||
            __builtin_mul_overflow(n, units[i].days, &days) || __builtin_add_overflow(days, v->days, &days) || days != (int32_t)days ||
            __builtin_mul_overflow(n, units[i].micros, &part) || __builtin_add_overflow(part, v->micros, &v->micros) ||
            __builtin_add_overflow(v->micros, minus ? -(int64_t)fraction : (int64_t)fraction, &v->micros))
            return false;
        v->months = (int32_t)months;
        v->days = (int32_t)days;
        return true;
    }
    return false;
}

bool sc_parse_interval(struct sc_str text, struct sc_interval *ret) {
    struct scan s = scan_of(text), t = s;
    if (sc_str_ieqc(take_word(&t), "interval") && take_blanks(&t)) s = t;
    *ret = (struct sc_interval){0};
    do {
        if (!take_unit(&s, ret)) return false;
    } while (take_blanks(&s));
    return done(&s);
}
