#include "private.h"

struct sc_error *sc_pin_seal(struct sc_pinner *p, struct sc_pinned *rows) {
    if (rows->plan->op == SC_L_PIN)
        return NULL;
    return sc_opt_put_above(&p->o, (struct sc_logical){.op = SC_L_PIN, .pin = {rows->count}}, &rows->plan);
}

struct sc_error *sc_pin_add_column(struct sc_pinner *p, const struct sc_expr *e, const struct sc_logical **plan,
                                   const struct sc_expr **ret) {
    SC_TRY_ALLOC(e);
    const struct sc_attr column = {p->o.next_id++, SC_STR("position"), e->type, e->nullable};
    SC_TRY_ALLOC(*ret = sc_opt_attr(p->o.a, &column));
    return sc_opt_extend(&p->o, *plan, &e, &column, 1, plan);
}

struct sc_error *sc_pin_add_key(struct sc_pinner *p, struct sc_keys *keys, const struct sc_expr *e) {
    SC_TRY_ALLOC(e);
    SC_TRY_ALLOC(sc_vec_push(p->o.a, keys, (struct sc_sort_key){.expr = e}));
    return NULL;
}

const struct sc_expr *sc_pin_arithmetic(struct sc_pinner *p, enum sc_fn fn, const struct sc_expr *e, int64_t number) {
    const struct sc_expr *literal = e ? sc_expr_literal(p->o.a, e->type, (struct sc_value){.i = number}) : NULL;
    return literal ? sc_expr_call2(p->o.a, fn, e->type, e, literal) : NULL;
}
