/* One value of any type. It borrows its strings and items. Any thread. */
#ifndef SC_VALUE_VALUE_H
#define SC_VALUE_VALUE_H

#include "roles/common/column/type.h"

struct sc_value { /* which member counts is told by its physical type */
    bool null;
    union {
        int64_t i; /* BOOL, I8 … I64 */
        sc_i128 i128;
        double f; /* F32 (exactly representable), F64 */
        struct sc_str s;
        struct sc_interval interval;
    };
    const struct sc_value *items; /* LIST (a map: key, value, key, …), STRUCT */
    uint32_t n_items;
};

#endif
