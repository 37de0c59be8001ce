#include "decimal_format.h"

#include <math.h>

#include "roles/common/value/digits.h"

#define PLACES_MAX 340 /* as in Java */
#define PER_MILLE "\xe2\x80\xb0"
#define CURRENCY "\xc2\xa4"

/* ---- patterns ---- */

static bool take(struct sc_str *s, const char *text) {
    const bool is_there = sc_str_starts(*s, sc_str_c(text));
    if (is_there)
        *s = sc_str_sub(*s, strlen(text), s->n);
    return is_there;
}

/* Up to one of `stops` outside quotes. */
static struct sc_str take_affix(struct sc_str *s, const char *stops, int *shift) {
    const struct sc_str all = *s;
    for (bool is_quoted = false; s->n && (is_quoted || !*s->p || !strchr(stops, *s->p)); s->p++, s->n--) {
        is_quoted ^= *s->p == '\'';
        if (!is_quoted && (*s->p == '%' || sc_str_starts(*s, SC_STR(PER_MILLE))))
            *shift = *s->p == '%' ? 2 : 3;
    }
    return sc_str_sub(all, 0, all.n - s->n);
}

static void take_number(struct sc_str *s, struct sc_decimal_format *f) {
    bool has_point = false, has_groups = false;
    for (; s->n && *s->p && strchr("#0,.", *s->p); s->p++, s->n--) {
        if (*s->p == '.') {
            has_point = true;
        } else if (*s->p == ',') {
            has_groups = true;
            f->group = 0;
        } else if (has_point && f->max_fraction < PLACES_MAX) {
            f->max_fraction++;
            f->min_fraction += *s->p == '0';
        } else if (!has_point && f->max_whole < PLACES_MAX) {
            f->max_whole++;
            f->min_whole += *s->p == '0';
            f->group += has_groups;
        }
    }
    if (has_point && !f->min_whole && !f->min_fraction) { /* #.## means 0.##, and .## means .0# */
        f->min_whole = f->max_whole > 0;
        f->min_fraction = !f->max_whole && f->max_fraction;
    }
    f->always_has_point = has_point && (!f->max_whole || !f->max_fraction);
    for (bool has_more = take(s, "E0"); has_more && f->min_exponent < PLACES_MAX; has_more = take(s, "0"))
        f->min_exponent++;
}

static struct sc_decimal_format take_subpattern(struct sc_str *s) {
    struct sc_decimal_format f = {0};
    f.positive.prefix = take_affix(s, "#0,.;", &f.shift);
    take_number(s, &f);
    f.positive.suffix = take_affix(s, ";", &f.shift);
    return f;
}

struct sc_decimal_format sc_decimal_format_read(struct sc_str pattern) {
    struct sc_decimal_format f = take_subpattern(&pattern);
    if (take(&pattern, ";") && pattern.n) {
        f.negative = take_subpattern(&pattern).positive;
        f.has_negative =
            !sc_str_eq(f.negative.prefix, f.positive.prefix) || !sc_str_eq(f.negative.suffix, f.positive.suffix);
    }
    return f;
}

struct sc_decimal_format sc_decimal_format_of_places(int places) {
    places = SC_MIN(places, PLACES_MAX);
    return (struct sc_decimal_format){.min_whole = 1, .group = 3, .min_fraction = places, .max_fraction = places};
}

/* ---- numbers ---- */

static void put_affix(struct sc_str s, struct sc_buf *out) {
    for (bool is_quoted = false; s.n;) {
        if (take(&s, "''")) {
            sc_put_u8(out, '\'');
        } else if (take(&s, "'")) {
            is_quoted = !is_quoted;
        } else if (!is_quoted && take(&s, CURRENCY)) {
            sc_put_fmt(out, "%s", take(&s, CURRENCY) ? "USD" : "$");
        } else {
            sc_put_u8(out, (uint8_t)*s.p++);
            s.n--;
        }
    }
}

static void put_fraction(const struct sc_decimal_format *f, const struct sc_digits *x, int from, int to,
                         struct sc_buf *out) {
    if (from < to || f->always_has_point)
        sc_put_u8(out, '.');
    for (int i = from; i < to; i++)
        sc_put_u8(out, (uint8_t)sc_digits_at(x, i));
}

static void put_fixed(const struct sc_decimal_format *f, const struct sc_digits *x, struct sc_buf *out) {
    const int end = SC_MAX(x->n, x->point + f->min_fraction), least = SC_MAX(f->min_whole, end == x->point);
    for (int left = SC_MAX(x->point, least); left > 0; left--) {
        sc_put_u8(out, (uint8_t)sc_digits_at(x, x->point - left));
        if (f->group && left > 1 && (left - 1) % f->group == 0)
            sc_put_u8(out, ',');
    }
    put_fraction(f, x, x->point, end, out);
}

static void put_scientific(const struct sc_decimal_format *f, const struct sc_digits *x, struct sc_buf *out) {
    int whole = f->min_whole;
    if (f->max_whole > 1 && f->max_whole > f->min_whole) /* the exponent is a multiple of it */
        whole = x->n ? ((x->point - 1) % f->max_whole + f->max_whole) % f->max_whole + 1 : 1;
    const int exponent = x->n ? x->point - whole : 0;
    for (int i = 0; i < whole; i++)
        sc_put_u8(out, (uint8_t)sc_digits_at(x, i));
    put_fraction(f, x, whole, SC_MAX(x->n, f->min_whole + f->min_fraction), out);
    sc_put_fmt(out, "E%s%0*d", exponent < 0 ? "-" : "", f->min_exponent, abs(exponent));
}

static int digits_kept(const struct sc_decimal_format *f, const struct sc_digits *x) {
    return (f->min_exponent ? f->max_whole : x->point) + f->max_fraction;
}

static void put(const struct sc_decimal_format *f, struct sc_digits *x, bool is_infinite, struct sc_buf *out) {
    const struct sc_affixes *affixes = x->is_negative && f->has_negative ? &f->negative : &f->positive;
    if (x->is_negative && !f->has_negative)
        sc_put_u8(out, '-');
    put_affix(affixes->prefix, out);
    sc_digits_round(x, digits_kept(f, x), SC_HALF_EVEN);
    if (is_infinite)
        sc_put_fmt(out, "\xe2\x88\x9e");
    else
        (f->min_exponent ? put_scientific : put_fixed)(f, x, out);
    put_affix(affixes->suffix, out);
}

void sc_decimal_format_double(const struct sc_decimal_format *f, double x, struct sc_buf *out) {
    if (isnan(x)) {
        sc_put_fmt(out, "NaN");
        return;
    }
    x *= (const double[]){1, 10, 100, 1000}[f->shift];
    struct sc_digits digits = sc_digits_of_double(isinf(x) ? copysign(0, x) : x);
    if (digits.n == digits_kept(f, &digits) + 1 && sc_digits_at(&digits, digits.n - 1) == '5')
        digits = sc_digits_exact(x); /* which tell whether it really is a half */
    put(f, &digits, isinf(x), out);
}

void sc_decimal_format_decimal(const struct sc_decimal_format *f, sc_i128 unscaled, unsigned scale,
                               struct sc_buf *out) {
    struct sc_digits digits = sc_digits_of_decimal(unscaled, scale);
    digits.point += digits.n ? f->shift : 0;
    put(f, &digits, false, out);
}
