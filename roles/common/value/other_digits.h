/* The decimal digits of other scripts, such as the fullwidth and the Arabic ones, which Java's parsers of integers and
 * decimals accept. Pure. */
#ifndef SC_VALUE_OTHER_DIGITS_H
#define SC_VALUE_OTHER_DIGITS_H

#include "base/str.h"

#define SC_ASCII_NUMBER_MAX 128u

/* Rewrites *s into `out` with ASCII digits. False, leaving *s as it is, if it has no digit of another script, has any
 * other character beyond ASCII, or does not fit. */
bool sc_to_ascii_digits(struct sc_str *s, char out[SC_ASCII_NUMBER_MAX]);

#endif
