/* The parameters of lambdas in an expression. Pure. */
#ifndef SC_EXPR_PARAMETERS_H
#define SC_EXPR_PARAMETERS_H

#include "expr.h"

/* Does it use a parameter that no lambda inside it binds? Those are numbered below `bound`: at first UINT32_MAX. */
static inline bool sc_expr_has_free_parameter(const struct sc_expr *e, uint32_t bound) {
    if (e->kind == SC_X_LAMBDA && e->n_args > 1)
        bound = SC_MIN(bound, e->args[1]->col);
    bool has = e->kind == SC_X_VAR && e->col < bound;
    for (uint32_t i = 0; i < e->n_args && !has; i++)
        has = sc_expr_has_free_parameter(e->args[i], bound);
    return has;
}

#endif
