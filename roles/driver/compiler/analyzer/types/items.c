#include "items.h"

bool sc_item_vars(struct sc_arena *a, const struct sc_type *container, uint32_t first_var,
                  const struct sc_expr *vars[2]) {
    for (uint32_t i = 0; i < container->n_fields; i++) {
        const struct sc_field *f = &container->fields[i];
        vars[i] = sc_expr_var(a, first_var + i, f->type, f->nullable, SC_STR("x"));
        if (!vars[i])
            return false;
    }
    return true;
}

const struct sc_expr *sc_transform_items(struct sc_arena *a, const struct sc_type *result, const struct sc_expr *e,
                                         uint32_t item, const struct sc_expr *const vars[2],
                                         const struct sc_expr *body) {
    const struct sc_expr *lambda = body ? sc_expr_lambda(a, body, vars, e->type->n_fields) : NULL;
    const enum sc_fn fn = e->type->id == SC_T_ARRAY ? SC_F_TRANSFORM
                          : item                    ? SC_F_TRANSFORM_VALUES
                                                    : SC_F_TRANSFORM_KEYS;
    return lambda ? sc_expr_call2(a, fn, result, e, lambda) : NULL;
}
