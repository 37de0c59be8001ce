#include "base/name_index.h"

uint32_t sc_name_hash(struct sc_str name) {
    uint64_t h = 0;
    unsigned all = 0;
    for (size_t i = 0; i < name.n; i++) {
        h = (h ^ ((unsigned char)name.p[i] | 0x20u)) * SC_NAME_HASH_PRIME; /* that bit tells the cases apart */
        all |= (unsigned char)name.p[i];
    }
    return (uint32_t)sc_mix64(all & 0x80 ? sc_name_hash_unicode(name) : h);
}

static uint32_t names_skip(const struct sc_hash_index *x, struct sc_names names, struct sc_str name, uint32_t i) {
    while (i < names.n && !sc_name_lower_eq(sc_names_at(names, i), name))
        i = x->n >= names.n ? sc_hash_index_next(x, i) : i + 1;
    return SC_MIN(i, names.n);
}

uint32_t sc_names_first(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name) {
    while (names.n >= SC_HASH_INDEX_MIN && x->n < names.n)
        if (!sc_hash_index_add(a, x, sc_name_hash(sc_names_at(names, x->n))))
            break;
    return names_skip(x, names, name, x->n >= names.n ? sc_hash_index_first(x, sc_name_hash(name)) : 0);
}

uint32_t sc_names_next(const struct sc_hash_index *x, struct sc_names names, uint32_t i) {
    return names_skip(x, names, sc_names_at(names, i), x->n >= names.n ? sc_hash_index_next(x, i) : i + 1);
}

uint32_t sc_names_best(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name) {
    const uint32_t first = sc_names_first(a, x, names, name);
    uint32_t i = first;
    while (i < names.n && !sc_str_ieq(sc_names_at(names, i), name))
        i = sc_names_next(x, names, i);
    return i < names.n ? i : first;
}

uint32_t sc_names_exact(struct sc_arena *a, struct sc_hash_index *x, struct sc_names names, struct sc_str name) {
    uint32_t i = sc_names_first(a, x, names, name);
    while (i < names.n && !sc_str_eq(sc_names_at(names, i), name))
        i = sc_names_next(x, names, i);
    return i;
}
