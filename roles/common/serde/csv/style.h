/* Regional spellings of numbers and dates. autoDetect gives a column a style, and its values are rewritten in the
 * standard spelling before they are parsed. */
#ifndef SC_CSV_STYLE_H
#define SC_CSV_STYLE_H

#include "../numbers.h"

enum sc_csv_style {
    SC_STYLE_STANDARD,
    SC_STYLE_DECIMAL_COMMA, /* 1.234,5 or 1 234,5 */
    SC_STYLE_DECIMAL_POINT, /* 1,234.5 or 1'234.5; in both styles, (5) and 5- are negative */
    SC_STYLE_DAY_FIRST,     /* 25.1.2023, 25/01/2023 9:30 */
    SC_STYLE_MONTH_FIRST,   /* 1/25/2023 9:30 PM */
    SC_STYLE_YEAR_FIRST,    /* 2023/01/25 */
    SC_STYLE_MONTH_NAME,    /* 25 Jan 2023, 25-JAN-2023, January 25th, 2023; in English */
    SC_STYLE_LAST = SC_STYLE_MONTH_NAME,
};

/* False, with *s unchanged, if it is not a valid value in that style. Otherwise *s points into `out`. */
bool sc_csv_standardize(enum sc_csv_style style, struct sc_str *s, char out[SC_NUMBER_TEXT_MAX]);

#endif
