/* Arithmetic with intervals. Timestamps with a zone move on the wall clock: a day later is the same hour, whatever the clocks did. */
#include <math.h>

#include "base/calendar.h"
#include "roles/common/value/decimal.h"
#include "roles/common/expr/eval/kernel.h"
#include "moment.h"
#include "roles/common/value/datetime/zone.h"

static struct sc_error *overflow(const struct sc_call *c, uint32_t i) {
    (void)i;
    if (c->e->fn == SC_F_ABS) return sc_call_overflow(c, "overflow", NULL);
    const char *f = c->e->fn == SC_F_ADD ? "try_add" : c->e->fn == SC_F_SUB ? "try_subtract" : c->e->fn == SC_F_DIV ? "try_divide" : NULL;
    return f ? SC_ERR(INTERVAL_ARITHMETIC_TRY, {"functionName", SC_F("`%s`", f)}) : SC_ERR(INTERVAL_ARITHMETIC, {NULL, NULL});
}
static struct sc_error *beyond(const struct sc_call *c) {
    return SC_ERR(DATETIME_OVERFLOW, {"operation", c->e->fn == SC_F_ADD ? "The sum of a date and an interval" : "The difference of a date and an interval"});
}

/* ---- interval ± interval ---- */

#define CHECKED(word, T)                                                                                     \
    static inline int32_t word##_##T(T x, T y, T *r) { return __builtin_##word##_overflow(x, y, r) ? -1 : 0; } \
    SC_BINARY(k_##word##_##T, T, T, T, int32_t, word##_##T, overflow)
CHECKED(add, int32_t)
CHECKED(sub, int32_t)
CHECKED(add, int64_t)
CHECKED(sub, int64_t)
#undef CHECKED
static inline int32_t neg_int32_t(int32_t x, int32_t *r) { return __builtin_sub_overflow(0, x, r) ? -1 : 0; }
static inline int32_t neg_int64_t(int64_t x, int64_t *r) { return __builtin_sub_overflow(0, x, r) ? -1 : 0; }
SC_UNARY(k_neg_int32_t, int32_t, int32_t, int32_t, neg_int32_t, overflow)
SC_UNARY(k_neg_int64_t, int64_t, int64_t, int32_t, neg_int64_t, overflow)
static inline int32_t abs_int32_t(int32_t x, int32_t *r) { return x < 0 ? neg_int32_t(x, r) : (*r = x, 0); }
static inline int32_t abs_int64_t(int64_t x, int64_t *r) { return x < 0 ? neg_int64_t(x, r) : (*r = x, 0); }
SC_UNARY(k_abs_int32_t, int32_t, int32_t, int32_t, abs_int32_t, overflow)
SC_UNARY(k_abs_int64_t, int64_t, int64_t, int32_t, abs_int64_t, overflow)

static bool add_parts(struct sc_interval a, struct sc_interval b, bool sub, struct sc_interval *r) {
    if (sub)
        return !(__builtin_sub_overflow(a.months, b.months, &r->months) || __builtin_sub_overflow(a.days, b.days, &r->days) ||
                 __builtin_sub_overflow(a.micros, b.micros, &r->micros));
    return !(__builtin_add_overflow(a.months, b.months, &r->months) || __builtin_add_overflow(a.days, b.days, &r->days) ||
             __builtin_add_overflow(a.micros, b.micros, &r->micros));
}
static struct sc_error *k_calendar(struct sc_call *c) {
    struct sc_interval *o = c->out;
    bool one = c->n_args == 1; /* negative */
    SC_EACH(c, i) {
        struct sc_interval a = one ? (struct sc_interval){0} : SC_ARG(c, struct sc_interval, 0, i);
        struct sc_interval b = one ? SC_ARG(c, struct sc_interval, 0, i) : SC_ARG(c, struct sc_interval, 1, i);
        if (!add_parts(a, b, one || c->e->fn == SC_F_SUB, &o[i])) SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
    }
    return NULL;
}

/* ---- dates and timestamps ± interval ---- */

static struct sc_error *prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a;
    bool zoned = e->type->id == SC_T_TIMESTAMP;
    for (uint32_t i = 0; i < e->n_args; i++) zoned |= e->args[i]->type->id == SC_T_TIMESTAMP || (e->type->id == SC_T_DATE && e->args[i]->type->id == SC_T_INTERVAL);
    const struct sc_zone *zone = NULL;
    if (zoned) SC_TRY(sc_env_zone(env, &zone));
    *ret = zone;
    return NULL;
}

/* An interval of any kind, or its opposite. */
static bool interval_at(const struct sc_call *c, uint32_t k, uint32_t i, bool negate, struct sc_interval *ret) {
    struct sc_interval v = {0};
    switch (c->e->args[k]->type->id) {
    case SC_T_INTERVAL_YM: v.months = SC_ARG(c, int32_t, k, i); break;
    case SC_T_INTERVAL_DT: {
        int64_t us = SC_ARG(c, int64_t, k, i);
        v.days = (int32_t)(us / SC_DAY_US); /* at most 106,751,991 */
        v.micros = us % SC_DAY_US;
        break;
    }
    default: v = SC_ARG(c, struct sc_interval, k, i);
    }
    *ret = v;
    return !negate || add_parts((struct sc_interval){0}, v, true, ret);
}

/* Which argument is the interval: the second, but for interval + date. */
static struct sc_error *k_move(struct sc_call *c) {
    const struct sc_type *first = c->e->args[0]->type;
    uint32_t from = first->id == SC_T_INTERVAL_YM || first->id == SC_T_INTERVAL_DT || first->id == SC_T_INTERVAL, interval = 1 - from;
    bool is_date = c->e->args[from]->type->id == SC_T_DATE, to_date = c->e->type->id == SC_T_DATE;
    SC_EACH(c, i) {
        struct sc_interval v;
        const bool is_valid = interval_at(c, interval, i, c->e->fn == SC_F_SUB, &v);
        bool ok = is_valid;
        if (ok && to_date && v.micros && c->e->mode != SC_LEGACY) return sc_error_at(SC_ERR(INTERVAL_MICROS_TO_DATE, {NULL, NULL}), c->e->at);
        if (ok && to_date && !v.micros) {
            ok = sc_move_date(SC_ARG(c, int32_t, from, i), v, &((int32_t *)c->out)[i]);
        } else if (ok) {
            int64_t t = is_date ? sc_zone_to_utc(c->state, SC_ARG(c, int32_t, from, i) * SC_DAY_US) : SC_ARG(c, int64_t, from, i);
            ok = sc_move_timestamp(t, v, c->state, &t);
            if (to_date) ((int32_t *)c->out)[i] = (int32_t)sc_floor_div(sc_zone_to_local(c->state, t), SC_DAY_US);
            else ((int64_t *)c->out)[i] = t;
        }
        if (!ok) SC_TRY(SC_CALL_FAIL(c, i, !is_valid ? SC_ERR(INTERVAL_ARITHMETIC) : to_date ? sc_call_overflow(c, "integer overflow", NULL) : beyond(c)));
    }
    return NULL;
}

/* ---- date - date, timestamp - timestamp: by the wall clock ---- */

static int64_t local_at(const struct sc_call *c, uint32_t k, uint32_t i) {
    switch (c->e->args[k]->type->id) {
    case SC_T_DATE: return SC_ARG(c, int32_t, k, i) * SC_DAY_US;
    case SC_T_TIMESTAMP: return sc_zone_to_local(c->state, SC_ARG(c, int64_t, k, i));
    default: return SC_ARG(c, int64_t, k, i);
    }
}
static struct sc_error *k_difference(struct sc_call *c) {
    int64_t *o = c->out;
    SC_EACH(c, i)
    if (__builtin_sub_overflow(local_at(c, 0, i), local_at(c, 1, i), &o[i])) SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
    return NULL;
}

/* With spark.sql.legacy.interval.enabled: the months and days from one date to another, as Java's Period counts them, or just microseconds. */
static struct sc_error *k_period(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_interval v = {0};
        if (c->e->args[0]->type->id == SC_T_DATE) {
            int32_t to = SC_ARG(c, int32_t, 0, i), from = SC_ARG(c, int32_t, 1, i), near;
            struct sc_civil a = sc_civil_of(from), b = sc_civil_of(to);
            int64_t months = ((int64_t)b.year - a.year) * 12 + b.month - a.month, days = (int64_t)b.day - a.day;
            if (months > 0 && days < 0) days = sc_add_months(from, --months, &near) ? (int64_t)to - near : days;
            else if (months < 0 && days > 0) months++, days -= sc_month_days(b.year, b.month);
            v = (struct sc_interval){.months = (int32_t)months, .days = (int32_t)days};
        } else if (__builtin_sub_overflow(SC_ARG(c, int64_t, 0, i), SC_ARG(c, int64_t, 1, i), &v.micros)) {
            SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
        }
        ((struct sc_interval *)c->out)[i] = v;
    }
    return NULL;
}

/* ---- interval * number, interval / number: halves away from zero ---- */

static bool scale_by_real(int64_t v, double by, bool divide, int64_t *ret) {
    double r = round(divide ? (double)v / by : (double)v * by);
    if (!(r >= -0x1p63 && r < 0x1p63)) return false;
    *ret = (int64_t)r;
    return true;
}

static bool scale(const struct sc_call *c, uint32_t k, uint32_t i, int64_t v, bool divide, int64_t *ret) {
    const struct sc_type *t = c->e->args[k]->type;
    if (t->id == SC_T_DOUBLE) return scale_by_real(v, SC_ARG(c, double, k, i), divide, ret);
    if (t->id == SC_T_FLOAT) return scale_by_real(v, (double)SC_ARG(c, float, k, i), divide, ret);
    sc_i128 by = c->args[k].phys == SC_P_I128  ? SC_ARG(c, sc_i128, k, i)
                 : c->args[k].phys == SC_P_I64 ? SC_ARG(c, int64_t, k, i)
                 : c->args[k].phys == SC_P_I32 ? SC_ARG(c, int32_t, k, i)
                 : c->args[k].phys == SC_P_I16 ? SC_ARG(c, int16_t, k, i)
                                               : SC_ARG(c, int8_t, k, i), r;
    bool ok = divide ? sc_decimal_div(v, 0, by, t->scale, SC_DECIMAL_MAX, 0, &r) : sc_decimal_mul(v, 0, by, t->scale, SC_DECIMAL_MAX, 0, &r);
    *ret = (int64_t)r;
    return ok && r == *ret;
}

static bool is_zero(const struct sc_call *c, uint32_t k, uint32_t i) {
    static const char zero[16];
    const struct sc_vec *v = &c->args[k];
    uint32_t size = sc_phys_size((enum sc_phys)v->phys);
    if (v->phys == SC_P_F64) return SC_ARG(c, double, k, i) == 0;
    if (v->phys == SC_P_F32) return SC_ARG(c, float, k, i) == 0;
    return memcmp((const char *)v->data + (size_t)sc_vec_index(v, i) * size, zero, size) == 0;
}

static struct sc_error *k_scale(struct sc_call *c) {
    bool divide = c->e->fn == SC_F_DIV, months = c->e->type->id == SC_T_INTERVAL_YM;
    uint32_t number = c->e->args[0]->type->id == c->e->type->id ? 1 : 0, interval = 1 - number;
    SC_EACH(c, i) {
        if (divide && is_zero(c, number, i)) {
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(INTERVAL_DIVIDED_BY_ZERO, {NULL, NULL})));
            continue;
        }
        int64_t v = months ? SC_ARG(c, int32_t, interval, i) : SC_ARG(c, int64_t, interval, i), r = 0;
        if (!scale(c, number, i, v, divide, &r) || (months && r != (int32_t)r))
            SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
        else if (months)
            ((int32_t *)c->out)[i] = (int32_t)r;
        else
            ((int64_t *)c->out)[i] = r;
    }
    return NULL;
}

/* Months stay whole, a part of a day becomes hours. */
static bool scale_parts(struct sc_interval v, double by, bool divide, struct sc_interval *ret) {
    double months = trunc(divide ? v.months / by : v.months * by), days = divide ? v.days / by : v.days * by;
    double exact = (divide ? (double)v.micros / by : (double)v.micros * by) + (days - trunc(days)) * (double)SC_DAY_US;
    double us = floor(exact) + (exact - floor(exact) >= 0.5); /* Java's Math.round */
    if (!(fabs(months) <= INT32_MAX && fabs(days) <= INT32_MAX && us >= -0x1p63 && us < 0x1p63)) return false;
    *ret = (struct sc_interval){(int32_t)months, (int32_t)days, (int64_t)us};
    return true;
}

static struct sc_error *k_scale_calendar(struct sc_call *c) {
    bool divide = c->e->fn == SC_F_DIV;
    SC_EACH(c, i) {
        double by = SC_ARG(c, double, 1, i);
        if (divide && by == 0)
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(INTERVAL_DIVIDED_BY_ZERO, {NULL, NULL})));
        else if (!scale_parts(SC_ARG(c, struct sc_interval, 0, i), by, divide, &((struct sc_interval *)c->out)[i]))
            SC_TRY(SC_CALL_FAIL(c, i, overflow(c, i)));
    }
    return NULL;
}

#define YM SC_M(INTERVAL_YM)
#define DT SC_M(INTERVAL_DT)
#define CAL SC_M(INTERVAL)
#define ANY_INTERVAL (YM | DT | CAL)
#define WHEN (SC_M(DATE) | SC_M(TIMESTAMP) | SC_M(TIMESTAMP_NTZ))
#define NUMBER (SC_M_INT | SC_M_REAL | SC_M(DECIMAL))
static const struct sc_kernel sc_kernels_interval_table[] = {
    {SC_F_ADD, SC_K_DENSE | SC_K_RAISES, {YM, YM}, YM, k_add_int32_t}, {SC_F_SUB, SC_K_DENSE | SC_K_RAISES, {YM, YM}, YM, k_sub_int32_t},
    {SC_F_ADD, SC_K_DENSE | SC_K_RAISES, {DT, DT}, DT, k_add_int64_t}, {SC_F_SUB, SC_K_DENSE | SC_K_RAISES, {DT, DT}, DT, k_sub_int64_t},
    {SC_F_NEG, SC_K_DENSE | SC_K_RAISES, {YM}, YM, k_neg_int32_t}, {SC_F_NEG, SC_K_DENSE | SC_K_RAISES, {DT}, DT, k_neg_int64_t},
    {SC_F_ABS, SC_K_DENSE | SC_K_RAISES, {YM}, YM, k_abs_int32_t}, {SC_F_ABS, SC_K_DENSE | SC_K_RAISES, {DT}, DT, k_abs_int64_t},
    {SC_F_ADD, SC_K_RAISES, {CAL, CAL}, CAL, k_calendar}, {SC_F_SUB, SC_K_RAISES, {CAL, CAL}, CAL, k_calendar}, {SC_F_NEG, SC_K_RAISES, {CAL}, CAL, k_calendar},
    {SC_F_ADD, SC_K_RAISES, {WHEN, ANY_INTERVAL}, WHEN, k_move, .prepare = prepare_zone},
    {SC_F_ADD, SC_K_RAISES, {ANY_INTERVAL, WHEN}, WHEN, k_move, .prepare = prepare_zone},
    {SC_F_SUB, SC_K_RAISES, {WHEN, ANY_INTERVAL}, WHEN, k_move, .prepare = prepare_zone},
    {SC_F_SUB, SC_K_RAISES, {WHEN, WHEN}, DT, k_difference, .prepare = prepare_zone}, {SC_F_SUB, SC_K_RAISES, {WHEN, WHEN}, CAL, k_period},
    {SC_F_MUL, SC_K_RAISES, {YM, NUMBER}, YM, k_scale}, {SC_F_MUL, SC_K_RAISES, {NUMBER, YM}, YM, k_scale}, {SC_F_DIV, SC_K_RAISES, {YM, NUMBER}, YM, k_scale},
    {SC_F_MUL, 0, {CAL, SC_M(DOUBLE)}, CAL, k_scale_calendar}, {SC_F_DIV, 0, {CAL, SC_M(DOUBLE)}, CAL, k_scale_calendar},
    {SC_F_MUL, SC_K_RAISES, {DT, NUMBER}, DT, k_scale}, {SC_F_MUL, SC_K_RAISES, {NUMBER, DT}, DT, k_scale}, {SC_F_DIV, SC_K_RAISES, {DT, NUMBER}, DT, k_scale},
};
SC_KERNELS(sc_kernels_interval);
