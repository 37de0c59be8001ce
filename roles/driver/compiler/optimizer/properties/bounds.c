/* Bounds of integers and decimals, by interval arithmetic. */
#include <math.h>

#include "properties.h"

static uint8_t scale_of(const struct sc_type *t) {
    return t->id == SC_T_DECIMAL ? t->scale : 0;
}

static bool is_number(const struct sc_type *t) {
    return sc_type_is_integral(t) || t->id == SC_T_DECIMAL;
}

bool sc_value_as_stored(const struct sc_value *v, const struct sc_type *t, sc_i128 *ret) {
    const enum sc_phys p = sc_phys_of(t);
    *ret = p == SC_P_I128 ? v->i128 : v->i;
    return !v->null &&
           (p == SC_P_BOOL || p == SC_P_I8 || p == SC_P_I16 || p == SC_P_I32 || p == SC_P_I64 || p == SC_P_I128);
}

bool sc_value_as_double(const struct sc_value *v, const struct sc_type *t, double *ret) {
    sc_i128 x;
    const bool is_real = !v->null && (t->id == SC_T_DOUBLE || t->id == SC_T_FLOAT);
    *ret = sc_value_as_stored(v, t, &x) ? (double)x * pow(10, -scale_of(t)) : is_real ? v->f : (double)NAN;
    return !isnan(*ret);
}

/* With `scale` decimal places; false too if digits would be lost. */
static bool scaled_bounds(const struct sc_plan_stats *in, const struct sc_expr *e, uint8_t scale,
                          struct sc_exact_range *ret) {
    bool is_known = is_number(e->type) && scale >= scale_of(e->type) && sc_bounds_of(in, e, ret);
    for (uint8_t s = scale_of(e->type); is_known && s < scale; s++)
        is_known = !__builtin_mul_overflow(ret->lo, 10, &ret->lo) && !__builtin_mul_overflow(ret->hi, 10, &ret->hi);
    return is_known;
}

static bool of_product(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret) {
    const uint8_t left = scale_of(e->args[0]->type), right = scale_of(e->args[1]->type);
    struct sc_exact_range x, y;
    bool is_known = left + right == scale_of(e->type) && scaled_bounds(in, e->args[0], left, &x) &&
                    scaled_bounds(in, e->args[1], right, &y);
    for (int i = 0; is_known && i < 4; i++) {
        sc_i128 p;
        is_known = !__builtin_mul_overflow(i & 1 ? x.hi : x.lo, i & 2 ? y.hi : y.lo, &p);
        *ret = (struct sc_exact_range){i ? SC_MIN(ret->lo, p) : p, i ? SC_MAX(ret->hi, p) : p};
    }
    return is_known;
}

/* Also of a difference, and of a negation as one from zero. */
static bool of_sum(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret) {
    struct sc_exact_range x = {0}, y;
    if ((e->fn != SC_F_NEG && !scaled_bounds(in, e->args[0], scale_of(e->type), &x)) ||
        !scaled_bounds(in, e->args[e->n_args - 1], scale_of(e->type), &y))
        return false;
    if (e->fn == SC_F_ADD)
        return !__builtin_add_overflow(x.lo, y.lo, &ret->lo) && !__builtin_add_overflow(x.hi, y.hi, &ret->hi);
    return !__builtin_sub_overflow(x.lo, y.hi, &ret->lo) && !__builtin_sub_overflow(x.hi, y.lo, &ret->hi);
}

static bool of_choice(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret) {
    bool any = false;
    for (uint32_t i = e->kind == SC_X_CASE; i < e->n_args; i += e->kind == SC_X_CASE && i + 2 < e->n_args ? 2 : 1) {
        struct sc_exact_range x;
        if (e->args[i]->kind == SC_X_LITERAL && e->args[i]->value->null)
            continue;
        if (!sc_bounds_of(in, e->args[i], &x))
            return false;
        *ret = any ? (struct sc_exact_range){SC_MIN(ret->lo, x.lo), SC_MAX(ret->hi, x.hi)} : x;
        any = true;
    }
    return any;
}

static bool of_operation(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret) {
    if (e->kind == SC_X_CAST)
        return scaled_bounds(in, e->args[0], scale_of(e->type), ret);
    if (e->kind == SC_X_CASE || sc_expr_is_call(e, SC_F_COALESCE))
        return of_choice(in, e, ret);
    if (sc_expr_is_call(e, SC_F_MUL))
        return of_product(in, e, ret);
    return e->kind == SC_X_CALL && (e->fn == SC_F_ADD || e->fn == SC_F_SUB || e->fn == SC_F_NEG) && of_sum(in, e, ret);
}

bool sc_bounds_of(const struct sc_plan_stats *in, const struct sc_expr *e, struct sc_exact_range *ret) {
    if (e->kind == SC_X_COLUMN) {
        const struct sc_attr_stats *s = sc_stats_attr(in, e->col);
        *ret = (struct sc_exact_range){s->lo, s->hi};
        return s->has_exact;
    }
    if (e->kind == SC_X_LITERAL)
        return sc_value_as_stored(e->value, e->type, &ret->lo) && sc_value_as_stored(e->value, e->type, &ret->hi);
    if (!is_number(e->type) || !of_operation(in, e, ret))
        return false;
    /* Without ANSI mode an integer wraps around, so that cast(200 AS TINYINT) is negative. */
    const sc_i128 limit = (sc_i128)1 << (8 * SC_MIN(sc_phys_size(sc_phys_of(e->type)), 8u) - 1);
    return e->type->id == SC_T_DECIMAL || e->mode != SC_LEGACY || (ret->lo >= -limit && ret->hi < limit);
}
