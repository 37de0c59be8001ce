/* Variants as text: JSON, paths into them, and the type that they have in common. */
#ifndef SC_VARIANT_TEXT_H
#define SC_VARIANT_TEXT_H

#include "base/buf.h"
#include "value.h"

struct sc_zone;

/* Appends the value as JSON; plain: a string alone without quotes, as CAST gives it. False when it is damaged. */
bool sc_variant_json(const struct sc_variant *v, const struct sc_zone *zone, bool plain, struct sc_buf *out);

/* One step of a path, from *i on, which is moved behind it: a name, or an index when name.p is NULL. False when it is none. */
bool sc_variant_step(struct sc_str s, size_t *i, struct sc_str *name, uint64_t *index);
/* $, $.name, $['name'], $["name"], $[0], one after another. False when `path` is none. *found false: nothing is there. */
bool sc_variant_path(const struct sc_variant *v, struct sc_str path, struct sc_variant *ret, bool *found);

/* The type that holds the value, in `a`: variant where elements have none in common. NULL: damaged, or no memory. */
const struct sc_type *sc_variant_type(struct sc_arena *a, const struct sc_variant *v);
/* The type that holds what both do; NULL when memory is exhausted. */
const struct sc_type *sc_variant_type_merge(struct sc_arena *a, const struct sc_type *x, const struct sc_type *y);
/* As schema_of_variant writes it: OBJECT<a: BIGINT>. */
void sc_variant_type_text(struct sc_arena *a, const struct sc_type *t, struct sc_buf *out);

#endif
