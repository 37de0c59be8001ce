/* Private: looking for a value among the elements of one array, or the keys of one map. */
#ifndef SC_FUNCTIONS_SEARCH_H
#define SC_FUNCTIONS_SEARCH_H

#include "roles/common/expr/eval/nested.h"

/* The position of the first item that equals row `row` of `value`, which is not null; items.n if none does. */
static inline uint32_t sc_items_find(struct sc_items items, const struct sc_vec *value, uint32_t row) {
    const struct sc_vec *v = items.v;
    const bool is_plain = v->form == SC_FLAT && !v->valid && v->phys == value->phys;
    const void *wanted = sc_vec_values(value);
    const uint32_t at = sc_vec_index(value, row);
    uint32_t i = 0;
    if (is_plain && v->phys == SC_P_STR) {
        while (i < items.n &&
               !sc_strv_eq((const struct sc_strv *)v->data + items.off + i, (const struct sc_strv *)wanted + at))
            i++;
    } else if (is_plain && v->phys == SC_P_I64) {
        while (i < items.n && ((const int64_t *)v->data)[items.off + i] != ((const int64_t *)wanted)[at])
            i++;
    } else if (is_plain && v->phys == SC_P_I32) {
        while (i < items.n && ((const int32_t *)v->data)[items.off + i] != ((const int32_t *)wanted)[at])
            i++;
    } else {
        while (i < items.n && (sc_vec_is_null(v, items.off + i) || sc_vec_compare(v, items.off + i, value, row) != 0))
            i++;
    }
    return i;
}

#endif
