/* The most frequent values of a column, as PostgreSQL's MCV lists. They come from a sample, so only estimates may use
 * them. Immutable. */
#ifndef SC_COMPILER_FREQUENT_H
#define SC_COMPILER_FREQUENT_H

#include "base/map.h"
#include "roles/common/column/type.h"

#define SC_FREQUENT_MAX 16u

struct sc_frequent {
    uint32_t n;
    struct sc_frequent_value {
        uint64_t key;     /* sc_frequent_integer of the value as stored, or sc_hash_bytes of a string */
        double share;     /* of all rows */
    } v[SC_FREQUENT_MAX]; /* the most frequent first */
    double rest;          /* the share of the rows that have another value, and not null */
};

struct sc_frequent_column {
    uint32_t column; /* of a relation's schema */
    struct sc_frequent values;
    const struct sc_frequent_column *next;
};

static inline uint64_t sc_frequent_integer(sc_i128 value) {
    return sc_hash_bytes(&value, sizeof value);
}

double sc_frequent_share(const struct sc_frequent *f, uint64_t key); /* 0: it is not listed */
/* The share of all pairs of rows in which two columns are equal, as PostgreSQL's eqjoinsel estimates it. */
double sc_frequent_join(const struct sc_frequent *a, double a_distinct, const struct sc_frequent *b, double b_distinct);

#endif
