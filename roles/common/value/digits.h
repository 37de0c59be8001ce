/* A finite number as the decimal digits that Java writes it with. Spark rounds these, not the binary value, so that
 * round(1.005, 2) is 1.01. Pure. */
#ifndef SC_VALUE_DIGITS_H
#define SC_VALUE_DIGITS_H

#include "roles/common/column/type.h"

#define SC_DIGITS_MAX 40

struct sc_digits {
    char d[SC_DIGITS_MAX]; /* characters, without zeros at either end */
    int n;                 /* 0 for zero */
    int point;             /* how many of them precede the decimal point; may be negative, or more than n */
    bool is_negative;      /* also -0.0, and what was rounded to zero */
};

enum sc_half { SC_HALF_UP, SC_HALF_EVEN };

struct sc_digits sc_digits_of_double(double x);
/* The first SC_DIGITS_MAX digits of the binary value instead. */
struct sc_digits sc_digits_exact(double x);
struct sc_digits sc_digits_of_decimal(sc_i128 unscaled, unsigned scale);

/* Keeps the first n digits; n may be negative. */
void sc_digits_round(struct sc_digits *x, int n, enum sc_half half);
/* Zero has no sign. */
double sc_digits_to_double(const struct sc_digits *x);

/* Zeros extend them on both sides. */
static inline char sc_digits_at(const struct sc_digits *x, int i) {
    return i >= 0 && i < x->n ? x->d[i] : (char)'0';
}

#endif
