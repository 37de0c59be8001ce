/* What the `locale` option changes: the symbols of numbers and the names in datetime patterns. They come from ICU,
 * which is loaded on first use; Java takes them from the same source, Unicode's CLDR. */
#ifndef SC_VALUE_LOCALE_DATA_H
#define SC_VALUE_LOCALE_DATA_H

#include "base/arena.h"
#include "base/error.h"

struct sc_number_symbols {
    struct sc_str decimal, grouping, minus;
};

enum sc_locale_names {
    SC_LOCALE_MONTHS,
    SC_LOCALE_STANDALONE_MONTHS,
    SC_LOCALE_WEEKDAYS, /* from Monday */
    SC_LOCALE_QUARTERS,
    SC_LOCALE_ERAS,
    SC_LOCALE_HALF_DAYS,
};

#define SC_LOCALE_NAMES_MAX 12u

struct sc_locale_name {
    struct sc_str usual, upper, lower;
};

/* Does the BCP 47 tag mean American English, which needs no data? Java gives ill-formed tags such as de_DE the root
 * locale, whose symbols are the same. */
bool sc_locale_is_default(struct sc_str tag);
/* The results live in `a`. UNSUPPORTED_FEATURE without ICU. */
struct sc_error *sc_locale_numbers(struct sc_arena *a, struct sc_str tag, struct sc_number_symbols *ret);
/* Fills the first of the SC_LOCALE_NAMES_MAX elements of `ret`. `full`: January, not Jan. */
struct sc_error *sc_locale_names(struct sc_arena *a, struct sc_str tag, enum sc_locale_names kind, bool full,
                                 struct sc_locale_name *ret);

#endif
