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
static inline uint32_t sc_name_hash(struct sc_str name) {
    uint64_t h = 0;
    unsigned all = 0;
    for (size_t i = 0; i < name.n; i++) {
        h = (h ^ ((unsigned char)name.p[i] | 0x20u)) * SC_NAME_HASH_PRIME; /* that bit tells the cases apart */
        all |= (unsigned char)name.p[i];
    }
    return (uint32_t)sc_mix64(all & 0x80 ? sc_name_hash_unicode(name) : h);
}

static inline uint32_t sc_names_skip_(const struct sc_hash_index *x, struct sc_names names, struct sc_str name,
                                      uint32_t i) {
    while (i < names.n && !sc_name_lower_eq(sc_names_at(names, i), name))
        i = x->n >= names.n ? sc_hash_index_next(x, i) : i + 1;
    return SC_MIN(i, names.n);
}

/* The first position with that name, or names.n. */
static inline uint32_t sc_names_first(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names,
                                      struct sc_str name) {
    while (names.n >= SC_HASH_INDEX_MIN && x->n < names.n)
        if (!sc_hash_index_add(a, x, sc_name_hash(sc_names_at(names, x->n))))
            break;
    return sc_names_skip_(x, names, name, x->n >= names.n ? sc_hash_index_first(x, sc_name_hash(name)) : 0);
}

/* The next position with the name of position i, or names.n. */
static inline uint32_t sc_names_next(const struct sc_hash_index *x, struct sc_names names, uint32_t i) {
    return sc_names_skip_(x, names, sc_names_at(names, i), x->n >= names.n ? sc_hash_index_next(x, i) : i + 1);
}

/* As sc_names_find. */
static inline uint32_t sc_names_best(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names,
                                     struct sc_str name) {
    const uint32_t first = sc_names_first(a, x, names, name);
    uint32_t i = first;
    while (i < names.n && !sc_str_ieq(sc_names_at(names, i), name))
        i = sc_names_next(x, names, i);
    return i < names.n ? i : first;
}

/* The first position with exactly that name, or names.n. */
static inline uint32_t sc_names_exact(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names,
                                      struct sc_str name) {
    uint32_t i = sc_names_first(a, x, names, name);
    while (i < names.n && !sc_str_eq(sc_names_at(names, i), name))
        i = sc_names_next(x, names, i);
    return i;
}

#endif
