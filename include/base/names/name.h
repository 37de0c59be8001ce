/* Names of columns, fields, views, functions and variables, whose case counts as little as it does in Java. Keywords,
 * option keys and the like are ASCII, and have sc_str_ieq.
 *
 * Spark compares names in two ways, which disagree on a few letters (ı, İ, ς, ſ, µ):
 *
 *     sc_name_eq        its resolver
 *     sc_name_lower_eq  its checks for duplicates, its catalog and its readers of files
 *
 * Equal names may differ in length. ICU is loaded for the first letter beyond ASCII; if it is not installed, such
 * letters equal only themselves, as bytes that are no UTF-8 do. Any thread may call these functions. */
#ifndef SC_BASE_NAMES_NAME_H
#define SC_BASE_NAMES_NAME_H

#include "base/arena.h"

#define SC_NAME_HASH_PRIME UINT64_C(0x100000001b3)

bool sc_name_eq_unicode(struct sc_str a, struct sc_str b);
uint64_t sc_name_hash_unicode(struct sc_str name);
/* Orders names by the code points of their lower case. */
int sc_name_compare(struct sc_str a, struct sc_str b);
/* String.toLowerCase(Locale.ROOT), NUL-terminated in `a`. Its p is NULL if out of memory. */
struct sc_str sc_name_lower(struct sc_arena *a, struct sc_str name);

enum sc_name_verdict { SC_NAMES_DIFFER, SC_NAMES_EQUAL, SC_NAMES_NEED_UNICODE };

static inline enum sc_name_verdict sc_name_compare_ascii(struct sc_str a, struct sc_str b) {
    for (size_t i = 0; i < a.n && i < b.n; i++)
        if (a.p[i] != b.p[i] && sc_lower(a.p[i]) != sc_lower(b.p[i]))
            return (a.p[i] | b.p[i]) & 0x80 ? SC_NAMES_NEED_UNICODE : SC_NAMES_DIFFER;
    return a.n == b.n ? SC_NAMES_EQUAL : SC_NAMES_DIFFER;
}

/* String.equalsIgnoreCase: each code point in upper case, then in lower case. */
static inline bool sc_name_eq(struct sc_str a, struct sc_str b) {
    const enum sc_name_verdict verdict = sc_name_compare_ascii(a, b);
    return verdict == SC_NAMES_NEED_UNICODE ? sc_name_eq_unicode(a, b) : verdict == SC_NAMES_EQUAL;
}

/* Whether both have the same sc_name_lower. */
static inline bool sc_name_lower_eq(struct sc_str a, struct sc_str b) {
    const enum sc_name_verdict verdict = sc_name_compare_ascii(a, b);
    return verdict == SC_NAMES_NEED_UNICODE ? !sc_name_compare(a, b) : verdict == SC_NAMES_EQUAL;
}

/* The names of the elements of an array. */
struct sc_names {
    const struct sc_str *first;
    size_t stride; /* bytes from one name to the next */
    uint32_t n;
};

#define SC_NAMES(array, count, member) \
    ((struct sc_names){(count) ? &(array)->member : NULL, sizeof *(array), (uint32_t)(count)})

static inline struct sc_str sc_names_at(struct sc_names names, uint32_t i) {
    return *(const struct sc_str *)(const void *)((const char *)names.first + i * names.stride);
}

/* Whether position i, which equals `name` in some case, yields to another. Releases up to 0.3.0 ignored only the case
 * of ASCII letters, so a table can have both `année` and `ANNÉE`, and a query can name either. A name that differs in
 * no more than that therefore goes first. */
bool sc_names_yield(struct sc_names names, uint32_t i, struct sc_str name);

/* Whether `name` means position i: equal in lower case, and not yielding. */
static inline bool sc_names_match(struct sc_names names, uint32_t i, struct sc_str name) {
    return sc_name_lower_eq(sc_names_at(names, i), name) && !sc_names_yield(names, i, name);
}

/* The first position that `name` means, or names.n. */
static inline uint32_t sc_names_find(struct sc_names names, struct sc_str name) {
    uint32_t i = 0;
    while (i < names.n && !sc_names_match(names, i, name))
        i++;
    return i;
}

#endif
