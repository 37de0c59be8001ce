/* Variants to and from columns of other types. */
#ifndef SC_VARIANT_CAST_H
#define SC_VARIANT_CAST_H

#include "../forms.h"
#include "build.h"
#include "roles/common/column/build.h"

/* Appends the value to a builder, converted as CAST does. False when it cannot be: then nothing was put. Strings refer to the variant or
 * lie in the builder's arena. `tries`: an element or field that cannot be converted is null. */
bool sc_variant_get(const struct sc_variant *v, const struct sc_zone *zone, bool tries, struct sc_build *to);

/* Puts a column's value into a variant in the making. */
struct sc_error *sc_variant_put(struct sc_variant_build *b, const struct sc_vec *v, uint32_t row);

#endif
