/* The decimal digits of floating-point numbers that Java writes. */
#ifndef SC_EXPR_FLOAT_TEXT_H
#define SC_EXPR_FLOAT_TEXT_H
#include "roles/common/column/type.h"

struct sc_float_digits {
    char d[32];
    int n, exp; /* d[0].d[1]… × 10^exp */
};

struct sc_float_digits sc_float_digits(double v, bool is_float); /* v > 0, finite */

#endif
