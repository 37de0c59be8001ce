#include "partial.h"

#include <float.h>

#include "roles/common/value/decimal.h"

static bool has_wide_sum(const struct sc_type *t) {
    return t->id == SC_T_DECIMAL && t->precision + 10u > SC_DECIMAL_MAX; /* else it has ten further digits */
}

bool sc_opt_overflows_to_null(const struct sc_expr *call) {
    if ((call->fn != SC_F_SUM && call->fn != SC_F_AVG) || call->mode == SC_ANSI)
        return false;
    const struct sc_type *t = call->args[0]->type;
    return t->id == SC_T_DECIMAL ? has_wide_sum(t) : call->mode == SC_TRY && call->type->id != SC_T_DOUBLE;
}

bool sc_partial_exists(const struct sc_expr *call) {
    if (call->distinct || sc_opt_overflows_to_null(call))
        return false;
    if (call->fn == SC_F_AVG)
        return call->type->id == SC_T_DOUBLE || (call->type->id == SC_T_DECIMAL && !has_wide_sum(call->args[0]->type));
    return call->fn == SC_F_COUNT || call->fn == SC_F_SUM || call->fn == SC_F_MIN || call->fn == SC_F_MAX ||
           (call->fn == SC_F_ANY_VALUE && call->n_args == 1);
}

static bool sum_cannot_overflow(struct sc_opt *o, const struct sc_logical *input, const struct sc_expr *arg) {
    const enum sc_type_id id = arg->type->id;
    struct sc_exact_range r;
    if (id == SC_T_LONG)
        return sc_bounds_of(sc_stats_of(o, input), arg, &r) && r.lo > INT32_MIN && r.hi < INT32_MAX;
    return sc_type_is_numeric(arg->type) && !has_wide_sum(arg->type);
}

bool sc_partial_is_safe(struct sc_opt *o, const struct sc_logical *input, const struct sc_expr *call) {
    bool is_safe = sc_partial_exists(call) && call->fn != SC_F_ANY_VALUE && call->order == SC_ORDER_ARRIVAL;
    for (uint32_t i = 0; is_safe && i < call->n_args; i++)
        is_safe = sc_expr_is_safe(call->args[i]) && !sc_opt_calls_python(call->args[i]);
    return is_safe && (call->fn != SC_F_SUM || sum_cannot_overflow(o, input, call->args[0]));
}

/* fn(arg) in the mode of `like`, and with its place in the statement for errors. */
static const struct sc_expr *make_like(struct sc_opt *o, const struct sc_expr *like, enum sc_fn fn,
                                       const struct sc_type *t, const struct sc_expr *arg,
                                       const struct sc_expr *filter) {
    struct sc_expr call = *sc_make_filtered(o, sc_make_call(o, fn, t, arg, NULL), filter);
    call.mode = like->mode;
    call.at = like->at;
    return sc_make_expr(o, &call);
}

static const struct sc_expr *merge(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *part,
                                   const struct sc_expr *late_filter) {
    const enum sc_fn fn = part->fn == SC_F_COUNT ? SC_F_SUM : (enum sc_fn)part->fn;
    return sc_list_add(o, &s->above, make_like(o, part, fn, part->type, sc_list_add(o, &s->below, part), late_filter));
}

/* Of no rows it is null. */
static const struct sc_expr *divide(struct sc_opt *o, const struct sc_type *t, const struct sc_expr *x,
                                    const struct sc_expr *y) {
    struct sc_expr quotient = *sc_make_call(o, SC_F_DIV, t, x, y);
    quotient.mode = SC_LEGACY;
    quotient.nullable = true;
    return sc_make_expr(o, &quotient);
}

static const struct sc_type *decimal(struct sc_opt *o, unsigned precision, unsigned scale) {
    const struct sc_type *t = sc_type_decimal(o->a, precision, scale);
    return sc_opt_has_memory(o, t) ? t : sc_type_of(SC_T_VOID);
}

static const struct sc_expr *average(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *call,
                                     const struct sc_expr *late_filter) {
    const struct sc_type *from = call->args[0]->type, *real = sc_type_of(SC_T_DOUBLE);
    const bool is_decimal = call->type->id == SC_T_DECIMAL;
    const struct sc_type *t = is_decimal ? decimal(o, from->precision + 10u, from->scale) : real;
    const struct sc_expr *arg = is_decimal ? call->args[0] : sc_make_cast(o, call->args[0], real);
    const struct sc_expr *sum = merge(o, s, make_like(o, call, SC_F_SUM, t, arg, call->filter), late_filter);
    const struct sc_expr *count =
        sc_make_call(o, SC_F_COUNT, sc_type_of(SC_T_LONG), arg->nullable ? call->args[0] : NULL, NULL);
    count = merge(o, s, sc_make_filtered(o, count, call->filter), late_filter);
    if (!is_decimal || call->type->precision > DBL_DIG)
        return divide(o, call->type, sum, sc_make_cast(o, count, is_decimal ? decimal(o, 20, 0) : real));
    /* As the kernel of avg does for narrow decimals: the unscaled sum by the count, and then by the unit. */
    const struct sc_expr *unit = sc_make_integer(o, decimal(o, DBL_DIG, 0), (int64_t)sc_pow10[from->scale]);
    sum = sc_make_cast(o, sc_make_call(o, SC_F_MUL, decimal(o, SC_DECIMAL_MAX, from->scale), sum, unit), real);
    sum = divide(o, real, divide(o, real, sum, sc_make_cast(o, count, real)), sc_make_cast(o, unit, real));
    return sc_make_cast(o, sum, call->type);
}

void sc_partial_add_key(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *key) {
    sc_exprs_add(o, &s->results, sc_list_add_key(o, &s->above, key));
}

void sc_partial_add_call(struct sc_opt *o, struct sc_two_steps *s, const struct sc_expr *call,
                         const struct sc_expr *late_filter) {
    const struct sc_expr *result = (call->fn == SC_F_AVG ? average : merge)(o, s, call, late_filter);
    if (call->fn == SC_F_COUNT) /* where no part came, the sum is null */
        result = sc_make_call(o, SC_F_COALESCE, call->type, result, sc_make_integer(o, call->type, 0));
    sc_exprs_add(o, &s->results, result);
}

const struct sc_logical *sc_partial_finish(struct sc_opt *o, const struct sc_two_steps *s,
                                           const struct sc_logical *parts, const struct sc_logical *aggregate) {
    struct sc_column_list above = s->above;
    bool is_direct = !o->error && above.out.n == aggregate->n_out;
    for (uint32_t i = 0; is_direct && i < aggregate->n_out; i++)
        is_direct = s->results.v[i]->kind == SC_X_COLUMN && s->results.v[i]->col == above.out.v[i].id;
    above.out.v = is_direct ? aggregate->out : above.out.v;
    parts = sc_make_aggregate(o, parts, &above);
    return is_direct ? parts : sc_make_results(o, parts, &s->results, aggregate);
}
