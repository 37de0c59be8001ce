/* Aggregates by position (SC_ORDER_BY_POSITION), whose rows may arrive and whose states may merge in any order.
 *
 * A position is two arguments: a BINARY prefix, then a BIGINT ordinal that is not negative. Rows are ordered by the
 * bytes of the prefix and then by the ordinal. A row with a null in either does not count. */
#ifndef SC_FUNCTIONS_POSITION_H
#define SC_FUNCTIONS_POSITION_H

#include "aggregate.h"

struct sc_position {
    uint64_t ordinal;
    struct sc_str prefix; /* borrowed */
};

static inline int sc_position_compare(const struct sc_position *a, const struct sc_position *b) {
    const int sign = a->prefix.n || b->prefix.n ? sc_str_cmp(a->prefix, b->prefix) : 0;
    return sign ? sign : (a->ordinal > b->ordinal) - (a->ordinal < b->ordinal);
}

/* A constant prefix is not stored. */
static inline bool sc_position_has_prefix(const struct sc_expr *agg) {
    const struct sc_expr *prefix = agg->args[sc_expr_own_args(agg)];
    return prefix->kind != SC_X_LITERAL || prefix->value->null;
}

/* `columns` are the two arguments. False: the row does not count. */
static inline bool sc_position_at(const struct sc_vec *columns, uint32_t row, struct sc_position *ret) {
    if (sc_vec_is_null(&columns[0], row) || sc_vec_is_null(&columns[1], row))
        return false;
    ret->prefix = sc_strv_str((const struct sc_strv *)sc_vec_values(&columns[0]) + sc_vec_index(&columns[0], row));
    ret->ordinal = ((const uint64_t *)sc_vec_values(&columns[1]))[sc_vec_index(&columns[1], row)];
    return true;
}

/* Some rows of a batch, and for each the state or the group that it belongs to. */
struct sc_agg_rows {
    const uint32_t *sel; /* NULL: the first n */
    uint32_t n;
    void *const *states;
};

/* For a function with `position`: finds the rows that replace those which their states have, and stores their
 * positions. `columns` are its arguments, or with `merges` those of its state. Writes ascending indexes into `rows`
 * to `picked`, at most one for each state. Fails only when out of memory. */
struct sc_error *sc_agg_pick(const struct sc_agg_fn *f, const struct sc_vec *columns, bool merges,
                             struct sc_agg_rows rows, struct sc_agg_heap *heap, uint32_t *picked, uint32_t *ret_n);

#endif
