/* Private: a value of a vector through the writers of text.h. */
#ifndef SC_EXPR_VALUE_TEXT_H
#define SC_EXPR_VALUE_TEXT_H

#include "roles/common/column/vector.h"

struct sc_zone;

/* The text of a row that is not null and neither string nor nested: at most SC_TEXT_MAX bytes at out. ansi: intervals as
 * literals, the way CAST writes them. */
size_t sc_value_text(char *out, const struct sc_vec *v, const struct sc_type *t, uint32_t row, const struct sc_zone *zone, bool ansi);
/* The same, but a decimal below 1E-6 has an exponent: in files, to_json and similar functions, and non-ANSI casts. */
size_t sc_value_text_scientific(char *out, const struct sc_vec *v, const struct sc_type *t, uint32_t row,
                                const struct sc_zone *zone, bool ansi);

#endif
