/* Datetime patterns with the month and day names of a locale. */
#ifndef SC_VALUE_PATTERN_LOCALE_H
#define SC_VALUE_PATTERN_LOCALE_H

#include "pattern.h"

/* Replaces *pattern by a copy in `a` that reads and writes the names of the locale `tag`. UNSUPPORTED_FEATURE if it
 * contains the full name of a time zone and the language is not English. */
struct sc_error *sc_pattern_localize(struct sc_arena *a, struct sc_str tag, const struct sc_pattern **pattern);

#endif
