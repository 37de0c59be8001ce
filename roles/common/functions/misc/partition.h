/* `range partition id`(order, key 1, bounds 1, key 2, bounds 2, …): how many bounds precede the row's keys.
 *
 * Character i of `order` is the digit of key i's enum sc_key_order. The bounds are arrays of equal length, each of its
 * key's type: bound j has element j of each, and they ascend in that order.
 *
 * `sort key`(order, key 1, key 2, …): bytes that compare as the keys do. No result is a prefix of another. */
#ifndef SC_FUNCTIONS_PARTITION_H
#define SC_FUNCTIONS_PARTITION_H

#include "roles/common/column/vector.h"

enum sc_key_order { /* bits */
                    SC_KEY_DESCENDING = 1,
                    SC_KEY_NULLS_LAST = 2,
                    SC_KEY_ENCODED = 4,  /* `sort key` only: it is a result of that function */
                    SC_KEY_REQUIRED = 8, /* likewise: the result is null where this key is */
};

static inline char sc_key_order_digit(bool descending, bool nulls_last) {
    return (char)('0' + (descending ? SC_KEY_DESCENDING : 0) + (nulls_last ? SC_KEY_NULLS_LAST : 0));
}

/* Compares two values of one key, which may be null; as strcmp. */
static inline int sc_key_compare(char digit, const struct sc_vec *a, uint32_t row_a, const struct sc_vec *b,
                                 uint32_t row_b) {
    int a_null = sc_vec_is_null(a, row_a);
    int b_null = sc_vec_is_null(b, row_b);
    if (a_null || b_null)
        return (digit - '0') & SC_KEY_NULLS_LAST ? a_null - b_null : b_null - a_null;
    return (digit - '0') & SC_KEY_DESCENDING ? sc_vec_compare(b, row_b, a, row_a) : sc_vec_compare(a, row_a, b, row_b);
}

#endif
