/* How long a join has to keep a row, by the comparisons of event times in its condition. */
#include "join.h"

#define US_PER_SECOND 1000000
#define OFFSET_MAX 1e18 /* microseconds */

struct sum { /* of times, each with a sign, and a constant */
    const struct sc_expr *added, *subtracted;
    double constant_us;
    bool is_rounded; /* a time is cast to whole seconds */
};

static bool add_literal(struct sum *s, const struct sc_expr *e, double sign) {
    const struct sc_value *v = e->value;
    if (v->null)
        return false;
    if (e->type->id == SC_T_INTERVAL_DT)
        s->constant_us += sign * (double)v->i;
    else if (e->phys == SC_P_INTERVAL && !v->interval.months)
        s->constant_us += sign * ((double)v->interval.days * 86400 * US_PER_SECOND + (double)v->interval.micros);
    else if (e->type->id == SC_T_DOUBLE)
        s->constant_us += sign * v->f * US_PER_SECOND;
    else if (sc_type_is_integral(e->type))
        s->constant_us += sign * (double)v->i * US_PER_SECOND;
    else
        return false;
    return true;
}

/* False if e is no such sum. As in Spark, numbers count as seconds. */
static bool add_terms(struct sum *s, const struct sc_expr *e, double sign) {
    if (e->kind == SC_X_LITERAL)
        return add_literal(s, e, sign);
    if (e->kind == SC_X_COLUMN) {
        const struct sc_expr **slot = sign > 0 ? &s->added : &s->subtracted;
        const bool is_first = !*slot;
        *slot = e;
        return is_first && (e->type->id == SC_T_TIMESTAMP || e->type->id == SC_T_TIMESTAMP_NTZ);
    }
    if (e->kind == SC_X_CAST && (e->type->id == SC_T_LONG || e->type->id == SC_T_INT || e->type->id == SC_T_DOUBLE)) {
        s->is_rounded |= e->type->id != SC_T_DOUBLE;
        return add_terms(s, e->args[0], sign);
    }
    if (e->kind == SC_X_CALL && e->fn == SC_F_NEG)
        return add_terms(s, e->args[0], -sign);
    if (e->kind != SC_X_CALL || (e->fn != SC_F_ADD && e->fn != SC_F_SUB))
        return false;
    return add_terms(s, e->args[0], sign) && add_terms(s, e->args[1], e->fn == SC_F_ADD ? sign : -sign);
}

bool sc_st_time_range(const struct sc_expr *e, struct time_range *ret) {
    struct sum s = {0};
    if (e->kind != SC_X_CALL || (e->fn != SC_F_LT && e->fn != SC_F_LE && e->fn != SC_F_GT && e->fn != SC_F_GE))
        return false;
    const double sign = e->fn == SC_F_LT || e->fn == SC_F_LE ? 1 : -1;
    if (!add_terms(&s, e->args[0], sign) || !add_terms(&s, e->args[1], -sign) || !s.added || !s.subtracted ||
        !(s.constant_us > -OFFSET_MAX && s.constant_us < OFFSET_MAX))
        return false;
    /* The condition is now: added + constant < subtracted. */
    const int64_t us = (int64_t)-s.constant_us;
    *ret = (struct time_range){s.subtracted->col, s.added->col, us / 1000 + (us % 1000 > 0)};
    if (s.is_rounded && (e->fn == SC_F_LE || e->fn == SC_F_GE || us % US_PER_SECOND))
        ret->lifetime_ms += 1000;
    else if (e->fn == SC_F_LE || e->fn == SC_F_GE)
        ret->lifetime_ms++;
    return true;
}
