/* Numbers by the patterns of java.text.DecimalFormat, such as #,##0.00;(#), in the locale of the United States. */
#ifndef SC_FUNCTIONS_DECIMAL_FORMAT_H
#define SC_FUNCTIONS_DECIMAL_FORMAT_H

#include "base/buf.h"
#include "roles/common/column/type.h"

struct sc_decimal_format {
    struct sc_affixes {
        struct sc_str prefix, suffix; /* as in the pattern, with its quotes */
    } positive, negative;
    bool has_negative, always_has_point;
    int min_whole, max_whole, min_fraction, max_fraction, group; /* digits */
    int min_exponent;                                            /* digits; 0: there is none */
    int shift;                                                   /* 2 for percent, 3 for per mille */
};

/* Refers to the pattern. Any text is one: what Java calls malformed is part of the suffix. */
struct sc_decimal_format sc_decimal_format_read(struct sc_str pattern);
/* With thousands, and exactly so many decimal places. */
struct sc_decimal_format sc_decimal_format_of_places(int places);

/* These append to `out`, whose flag tells of a failure. */
void sc_decimal_format_double(const struct sc_decimal_format *f, double x, struct sc_buf *out);
void sc_decimal_format_decimal(const struct sc_decimal_format *f, sc_i128 unscaled, unsigned scale, struct sc_buf *out);

#endif
