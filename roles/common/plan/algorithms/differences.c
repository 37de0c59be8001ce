/* abs(a - b) < c and datediff(a, b) <= c, solved for a, so that a range join can search by them. */
#include <math.h>

#include "joins.h"
#include "roles/common/value/decimal.h"

/* The type in which the difference is exact; NULL: there is none, or no memory. */
static const struct sc_type *exact_type(struct sc_arena *a, const struct sc_expr *difference,
                                        const struct sc_expr *bound) {
    const unsigned scale = difference->type->scale;
    if (sc_expr_is_call(difference, SC_F_DATE_DIFF))
        return sc_type_of(SC_T_LONG);
    if (!sc_expr_is_call(difference, SC_F_SUB) || difference->mode != SC_ANSI)
        return NULL;
    for (uint32_t i = 0; i < 2; i++) {
        const struct sc_type *t = difference->args[i]->type;
        if (!(sc_type_is_integral(t) || t->id == SC_T_DECIMAL) || t->scale > scale)
            return NULL;
    }
    return sc_type_decimal(a, SC_DECIMAL_MAX, SC_MAX(scale, bound->type->scale));
}

static const struct sc_expr *as_type(struct sc_arena *a, const struct sc_expr *e, const struct sc_type *t) {
    if (e && e->type->id == SC_T_DATE) {
        const struct sc_expr *epoch = sc_expr_literal(a, e->type, (struct sc_value){0});
        e = epoch ? sc_expr_call2(a, SC_F_DATE_DIFF, sc_type_of(SC_T_INT), e, epoch) : NULL;
    }
    return !e || sc_type_eq(e->type, t) ? e : sc_expr_cast(a, e, t, SC_ANSI);
}

/* x <= y + bound, or >=. */
static const struct sc_expr *compare(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *const *xy,
                                     const struct sc_expr *bound, const struct sc_type *t) {
    const struct sc_expr *x = as_type(a, xy[0], t), *y = as_type(a, xy[1], t);
    bound = as_type(a, bound, t);
    y = y && bound ? sc_expr_call2(a, SC_F_ADD, t, y, bound) : NULL;
    return x && y ? sc_expr_call2(a, fn, sc_type_of(SC_T_BOOLEAN), x, y) : NULL;
}

uint32_t sc_range_solve_difference(struct sc_arena *a, const struct sc_expr *e, const struct sc_expr *ret[2]) {
    const bool is_less = sc_expr_is_call(e, SC_F_LT) || sc_expr_is_call(e, SC_F_LE);
    if (!(is_less || sc_expr_is_call(e, SC_F_GT) || sc_expr_is_call(e, SC_F_GE)) || e->args[1]->kind != SC_X_LITERAL ||
        e->args[1]->value->null)
        return 0;
    const bool is_distance = is_less && sc_expr_is_call(e->args[0], SC_F_ABS);
    const struct sc_expr *difference = is_distance ? e->args[0]->args[0] : e->args[0], *bound = e->args[1];
    const struct sc_type *t = exact_type(a, difference, bound);
    if (is_distance && sc_expr_is_call(difference, SC_F_SUB) && difference->phys == SC_P_F64 &&
        isfinite(bound->value->f)) {
        t = difference->type; /* whose rounding is less than a step of the bound */
        bound = sc_expr_literal(a, t, (struct sc_value){.f = nextafter(bound->value->f, INFINITY)});
    }
    if (!t)
        return 0;
    const struct sc_expr *turned[] = {difference->args[1], difference->args[0]};
    ret[0] = compare(a, is_less ? SC_F_LE : SC_F_GE, difference->args, bound, t);
    ret[1] = is_distance ? compare(a, SC_F_LE, turned, bound, t) : NULL;
    return !ret[0] ? 0 : ret[1] ? 2 : 1;
}
