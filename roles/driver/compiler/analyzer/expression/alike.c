/* Expressions that are written differently and mean the same: GROUP BY a + 1 lets a query select 1 + a. */
#include "expression.h"

#define OPERANDS_MAX 64u /* of one chain; longer ones are alike only as they stand */

struct operands {
    uint32_t n;
    const struct sc_expr *v[OPERANDS_MAX];
};

static bool is_chain(const struct sc_expr *e) {
    switch (e->fn) {
    case SC_F_ADD:
    case SC_F_MUL: return sc_type_is_numeric(e->type);
    case SC_F_AND:
    case SC_F_OR:
    case SC_F_BIT_AND_OP:
    case SC_F_BIT_OR_OP:
    case SC_F_BIT_XOR_OP:
    case SC_F_GREATEST:
    case SC_F_LEAST: return true;
    default: return false;
    }
}

/* The comparison that says the same of its sides in the other order; SC_F_COUNT, which is no scalar function, for all else. */
static enum sc_fn mirrored(enum sc_fn fn) {
    switch (fn) {
    case SC_F_EQ:
    case SC_F_NE:
    case SC_F_EQ_NULL: return fn;
    case SC_F_LT: return SC_F_GT;
    case SC_F_GT: return SC_F_LT;
    case SC_F_LE: return SC_F_GE;
    case SC_F_GE: return SC_F_LE;
    default: return SC_F_COUNT;
    }
}

/* a, b and c of (a + b) + c. False: too many. */
static bool gather(const struct sc_expr *chain, struct operands *o) {
    for (uint32_t i = 0; i < chain->n_args; i++) {
        const struct sc_expr *e = chain->args[i];
        if (e->kind == SC_X_CALL && e->fn == chain->fn && e->mode == chain->mode && sc_type_eq(e->type, chain->type)) {
            if (!gather(e, o)) return false;
        } else {
            if (o->n == OPERANDS_MAX) return false;
            o->v[o->n++] = e;
        }
    }
    return true;
}

static bool same_operands(const struct sc_expr *x, const struct sc_expr *y) {
    struct operands xs = {0}, ys = {0};
    if (!gather(x, &xs) || !gather(y, &ys)) return sc_expr_eq(x, y);
    if (xs.n != ys.n) return false;
    for (uint32_t i = 0; i < xs.n; i++) {
        uint32_t k = 0;
        while (k < ys.n && !sc_an_alike(xs.v[i], ys.v[k])) k++;
        if (k == ys.n) return false;
        ys.v[k] = ys.v[--ys.n];
    }
    return true;
}

bool sc_an_alike(const struct sc_expr *x, const struct sc_expr *y) {
    if (x->kind != y->kind || (x->kind != SC_X_CALL && x->kind != SC_X_CAST && x->kind != SC_X_CASE)) return sc_expr_eq(x, y);
    if (x->mode != y->mode || x->col != y->col || x->distinct != y->distinct || !sc_type_eq(x->type, y->type)) return false;
    if (!sc_expr_same_settings(x, y)) return false;
    bool call = x->kind == SC_X_CALL;
    if (call && mirrored((enum sc_fn)x->fn) == y->fn && sc_an_alike(x->args[0], y->args[1]) && sc_an_alike(x->args[1], y->args[0])) return true;
    if (x->fn != y->fn) return false;
    if (call && is_chain(x)) return same_operands(x, y);
    bool same = x->n_args == y->n_args;
    for (uint32_t i = 0; i < x->n_args && same; i++) same = sc_an_alike(x->args[i], y->args[i]);
    return same;
}
