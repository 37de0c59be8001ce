/* Finding elements of an array by name, in lower case, in constant time. Callers that tell cases apart compare
 * again:
 *
 *     struct sc_names names = SC_NAMES(schema->fields, schema->n, name);
 *     for (uint32_t i = sc_names_first(a, &index, names, x); i < names.n; i = sc_names_next(&index, names, i)) ...
 *
 * The index starts zeroed and catches up with the array at each search, so the array may grow and move, but its names
 * must not change. Short arrays, and those for whose index there is no memory, are searched in turn. */
#ifndef SC_BASE_NAME_INDEX_H
#define SC_BASE_NAME_INDEX_H

#include "base/hash_index.h"
#include "base/names/name.h"

/* The same for names that are equal in lower case. */
uint32_t sc_name_hash(struct sc_str name);

/* The first position with that name, or names.n. */
uint32_t sc_names_first(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name);

/* The next position with the name of position i, or names.n. */
uint32_t sc_names_next(const struct sc_hash_index *x, struct sc_names names, uint32_t i);

/* As sc_names_find. */
uint32_t sc_names_best(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name);

/* The first position with exactly that name, or names.n. */
uint32_t sc_names_exact(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name);

#endif
