#include "properties.h"

#include "cast.h"
#include "function.h"
#include "signature.h"

enum { TOTAL = 1, UNPINNED, UNORDERED };

static const uint8_t declared[SC_FN_TOTAL] = {
#define SC_TOTAL(id) [SC_F_##id] = TOTAL,
#define SC_UNPINNED(id) [SC_F_##id] = UNPINNED,
#define SC_UNORDERED(id) [SC_F_##id] = UNORDERED,
#include "properties.def"
};

static const struct sc_fn_info *info(const struct sc_expr *e) {
    return sc_fn_info((enum sc_fn)e->fn);
}

bool sc_node_is_strict(const struct sc_expr *e) {
    if (e->kind != SC_X_CALL)
        return e->kind == SC_X_CAST;
    return info(e)->nulls == SC_FN_STRICT || info(e)->nulls == SC_FN_MAYBE;
}

bool sc_node_is_deterministic(const struct sc_expr *e) {
    if (e->kind == SC_X_AGG)
        return e->order != SC_ORDER_ARRIVAL || (e->fn != SC_F_FIRST && e->fn != SC_F_LAST && e->fn != SC_F_ANY_VALUE);
    if (e->kind != SC_X_CALL)
        return true;
    return e->fn == SC_F_PYTHON ? !e->distinct : info(e)->cls != SC_FC_VOLATILE;
}

bool sc_node_is_positional(const struct sc_expr *e) {
    return e->kind == SC_X_CALL && info(e)->cls == SC_FC_VOLATILE && declared[e->fn] != UNPINNED;
}

bool sc_node_is_current_time(const struct sc_expr *e) {
    return e->kind == SC_X_LITERAL && (e->fn == SC_F_CURRENT_DATE || e->fn == SC_F_CURRENT_TIMESTAMP ||
                                       e->fn == SC_F_LOCALTIMESTAMP || e->fn == SC_F_CURRENT_TIME);
}

bool sc_node_ignores_order(const struct sc_expr *e, const struct sc_frame_spec *frame) {
    bool counts_rows = frame && frame->rows && info(e)->cls == SC_FC_AGG &&
                       (frame->start != SC_BOUND_UNBOUNDED_PRECEDING || frame->end != SC_BOUND_UNBOUNDED_FOLLOWING);
    return (declared[e->fn] == UNORDERED || e->order != SC_ORDER_ARRIVAL) && !counts_rows;
}

bool sc_node_is_float_sum(const struct sc_expr *e) {
    return e->kind == SC_X_AGG && (e->fn == SC_F_SUM || e->fn == SC_F_AVG) && e->type->id == SC_T_DOUBLE &&
           (e->args[0]->type->id == SC_T_DOUBLE || e->args[0]->type->id == SC_T_FLOAT);
}

/* ---- errors ---- */

static unsigned integer_digits(const struct sc_type *t) {
    return (unsigned)t->precision - t->scale;
}

static bool is_nonzero_literal(const struct sc_expr *e) {
    if (e->kind != SC_X_LITERAL || e->value->null)
        return false;
    if (e->phys == SC_P_I128)
        return e->value->i128 != 0;
    return e->phys == SC_P_F64 || e->phys == SC_P_F32 ? e->value->f != 0 : e->value->i != 0;
}

/* Can + - * / % div raise an error? Decimal results have room for every value unless 38 digits were not enough. */
static bool arith_can_fail(const struct sc_expr *e) {
    const struct sc_type *l = e->args[0]->type, *r = e->args[1]->type, *t = e->type;
    bool divides = e->fn == SC_F_DIV || e->fn == SC_F_IDIV || e->fn == SC_F_MOD;
    if (divides && !is_nonzero_literal(e->args[1]))
        return true;
    if (t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE)
        return false;
    if (e->fn == SC_F_MOD)
        return false;
    if (t->id != SC_T_DECIMAL || l->id != SC_T_DECIMAL || r->id != SC_T_DECIMAL)
        return true;
    unsigned need = e->fn == SC_F_MUL   ? integer_digits(l) + integer_digits(r) + (l->scale + r->scale > t->scale)
                    : e->fn == SC_F_DIV ? integer_digits(l) + r->scale + 1u
                                        : SC_MAX(integer_digits(l), integer_digits(r)) + 1;
    return integer_digits(t) < need;
}

/* An escape character may stand only before a wildcard or itself. */
static bool is_valid_pattern(const struct sc_expr *pattern) {
    if (pattern->kind != SC_X_LITERAL)
        return false;
    const struct sc_str s = pattern->value->null ? SC_STR("") : pattern->value->s;
    bool is_escaped = false;
    for (size_t i = 0; i < s.n; i++) {
        if (is_escaped && s.p[i] != '%' && s.p[i] != '_' && s.p[i] != '\\')
            return false;
        is_escaped = !is_escaped && s.p[i] == '\\';
    }
    return !is_escaped;
}

static bool is_fractional(const struct sc_type *t) {
    return t->id == SC_T_FLOAT || t->id == SC_T_DOUBLE || t->id == SC_T_DECIMAL;
}

/* Dates and intervals may overflow in any mode. */
static bool tolerates_overflow(const struct sc_expr *e) {
    const struct sc_type *t = e->args[0]->type;
    bool is_numeric =
        (sc_type_is_integral(t) || is_fractional(t)) && (sc_type_is_integral(e->type) || is_fractional(e->type));
    return e->mode != SC_ANSI && is_numeric;
}

static bool rounded_value_fits(const struct sc_expr *e) {
    const struct sc_type *from = e->args[0]->type;
    if (from->id != SC_T_DECIMAL)
        return is_fractional(from);
    return (e->n_args == 1 || e->args[1]->kind == SC_X_LITERAL) && integer_digits(e->type) > integer_digits(from);
}

static bool call_cannot_fail(const struct sc_expr *e) {
    switch (e->fn) {
    case SC_F_ADD:
    case SC_F_SUB:
    case SC_F_MUL:
    case SC_F_DIV:
    case SC_F_IDIV:
    case SC_F_MOD:
        return tolerates_overflow(e) || !arith_can_fail(e);
    case SC_F_NEG:
    case SC_F_ABS:
        return tolerates_overflow(e) || is_fractional(e->args[0]->type);
    case SC_F_ROUND:
    case SC_F_CEIL:
    case SC_F_FLOOR:
        return (tolerates_overflow(e) && e->type->id != SC_T_DECIMAL) || rounded_value_fits(e);
    case SC_F_LIKE:
    case SC_F_ILIKE:
        return e->n_args == 2 && is_valid_pattern(e->args[1]);
    case SC_F_MAP:
        return !e->n_args;
    case SC_F_ELEMENT_AT:
        return e->args[0]->type->id != SC_T_ARRAY;
    case SC_F_ITEM:
        return e->args[0]->type->id != SC_T_ARRAY || e->mode != SC_ANSI;
    default:
        return info(e)->typing == SC_TY_SIG ? !sc_sig_raises(info(e)->sig) : declared[e->fn] == TOTAL;
    }
}

bool sc_node_cannot_fail(const struct sc_expr *e) {
    switch (e->kind) {
    case SC_X_CALL:
        return call_cannot_fail(e);
    case SC_X_CAST:
        return !sc_cast_can_fail(e->args[0]->type, e->type, e->mode);
    case SC_X_AGG:
        return e->fn == SC_F_COUNT || e->fn == SC_F_MIN || e->fn == SC_F_MAX ||
               ((e->fn == SC_F_SUM || e->fn == SC_F_AVG) && e->type->id == SC_T_DOUBLE);
    default:
        return e->kind != SC_X_SUBQUERY && e->kind != SC_X_WINDOW;
    }
}

/* ---- trees ---- */

static bool visit_deterministic(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return sc_node_is_deterministic(e);
}

static bool visit_safe(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_AGG && sc_node_is_deterministic(e) && sc_node_cannot_fail(e);
}

static bool visit_unpinned(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return !sc_node_is_positional(e);
}

bool sc_expr_is_deterministic(const struct sc_expr *e) {
    return sc_expr_walk(e, visit_deterministic, NULL);
}

bool sc_expr_is_safe(const struct sc_expr *e) {
    return sc_expr_walk(e, visit_safe, NULL);
}

bool sc_expr_is_positional(const struct sc_expr *e) {
    return !sc_expr_walk(e, visit_unpinned, NULL);
}

static bool same_call_sites(const struct sc_expr *a, const struct sc_expr *b) {
    bool same = a->call_site == b->call_site;
    for (uint32_t i = 0; same && i < a->n_args; i++)
        same = same_call_sites(a->args[i], b->args[i]);
    return same;
}

bool sc_expr_same_value(const struct sc_expr *a, const struct sc_expr *b) {
    return sc_expr_eq(a, b) && same_call_sites(a, b);
}
