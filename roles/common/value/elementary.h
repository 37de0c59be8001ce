/* Elementary functions of arrays of doubles. A value is the same on every processor and at every position in an array.
 * `out` must not overlap `x`. Pure; any thread. */
#ifndef SC_VALUE_ELEMENTARY_H
#define SC_VALUE_ELEMENTARY_H

#include "base/attr.h"

/* These equal Java's StrictMath, which Spark calls, in every bit. The logarithm of x <= 0 is undefined. */
void sc_exp(const double *x, size_t n, double *out);
void sc_log(const double *x, size_t n, double *out);
void sc_log10(const double *x, size_t n, double *out);

/* Spark calls Java's Math, whose last bit depends on the JVM. Like HotSpot's on x86-64, nearly all of these values are
 * correctly rounded. Beyond 100,000 they are those of the C library. */
void sc_sin(const double *x, size_t n, double *out);
void sc_cos(const double *x, size_t n, double *out);

#endif
