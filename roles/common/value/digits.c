#include "digits.h"

#include <math.h>

#include "float_text.h"
#include "text.h"

static void drop_zeros(struct sc_digits *x) {
    while (x->n && x->d[x->n - 1] == '0')
        x->n--;
    if (!x->n)
        x->point = 0;
}

struct sc_digits sc_digits_of_double(double x) {
    struct sc_digits r = {.is_negative = signbit(x)};
    if (x == 0)
        return r;
    const struct sc_float_digits shortest = sc_float_digits(fabs(x), false);
    memcpy(r.d, shortest.d, sizeof shortest.d);
    r.n = shortest.n;
    r.point = shortest.exp + 1;
    drop_zeros(&r);
    return r;
}

struct sc_digits sc_digits_exact(double x) {
    char text[2 * SC_DIGITS_MAX];
    struct sc_digits r = {.is_negative = signbit(x)};
    snprintf(text, sizeof text, "%.*e", SC_DIGITS_MAX - 1, x);
    const char *p = text;
    for (; r.n < SC_DIGITS_MAX; p++)
        if (*p >= '0' && *p <= '9')
            r.d[r.n++] = *p;
    r.point = (int)strtol(p + 1, NULL, 10) + 1;
    drop_zeros(&r);
    return r;
}

struct sc_digits sc_digits_of_decimal(sc_i128 unscaled, unsigned scale) {
    char text[SC_TEXT_MAX];
    struct sc_digits r = {.is_negative = unscaled < 0};
    r.n = (int)sc_text_decimal(text, unscaled, 0) - r.is_negative;
    r.point = r.n - (int)scale;
    memcpy(r.d, text + r.is_negative, (size_t)r.n);
    drop_zeros(&r);
    return r;
}

void sc_digits_round(struct sc_digits *x, int n, enum sc_half half) {
    if (n >= x->n)
        return;
    const bool is_tie = n + 1 == x->n && sc_digits_at(x, n) == '5';
    const bool goes_up = is_tie && half == SC_HALF_EVEN ? sc_digits_at(x, n - 1) % 2 : sc_digits_at(x, n) >= '5';
    x->n = SC_MAX(n, 0);
    while (goes_up && x->n && x->d[x->n - 1] == '9')
        x->n--;
    if (!goes_up) {
        drop_zeros(x);
    } else if (x->n) {
        x->d[x->n - 1]++;
    } else {
        x->d[x->n++] = '1';
        x->point++;
    }
}

double sc_digits_to_double(const struct sc_digits *x) {
    char text[SC_DIGITS_MAX + 1 + SC_TEXT_MAX];
    size_t n = (size_t)x->n;
    double value = 0;
    if (!n)
        return 0;
    memcpy(text, x->d, sizeof x->d);
    text[n++] = 'e';
    n += sc_text_i64(text + n, x->point - x->n);
    (void)sc_parse_f64((struct sc_str){text, n}, &value);
    return x->is_negative ? -value : value;
}
