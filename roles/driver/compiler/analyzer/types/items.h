/* Expressions that change each element of an array, or each key or value of a map. Results lie in `a`; false or NULL
 * means that memory ran out. */
#ifndef SC_TYPES_ITEMS_H
#define SC_TYPES_ITEMS_H

#include "roles/common/expr/expr.h"

/* The parameters of the lambda: one for each field of the array or map. */
bool sc_item_vars(struct sc_arena *a, const struct sc_type *container, uint32_t first_var,
                  const struct sc_expr *vars[2]);
/* e with `body` for its elements or keys (item 0), or its values. A NULL body gives NULL. */
const struct sc_expr *sc_transform_items(struct sc_arena *a, const struct sc_type *result, const struct sc_expr *e,
                                         uint32_t item, const struct sc_expr *const vars[2],
                                         const struct sc_expr *body);

#endif
