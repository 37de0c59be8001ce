/* Casts among numbers, booleans, dates, timestamps and intervals. The frequent ones have loops of their own; the others go
 * through an exact decimal: every such value is a whole number and a scale. */
#include <math.h>

#include "base/calendar.h"
#include "roles/common/expr/cast.h"
#include "cast_error.h"
#include "roles/common/value/decimal.h"
#include "roles/common/value/text.h"
#include "roles/common/value/datetime/zone.h"

/* ---- errors ---- */

static size_t value_text(const struct sc_call *c, uint32_t i, char *out) {
    const struct sc_type *t = c->e->args[0]->type;
    const struct sc_vec *v = &c->args[0];
    size_t n;
    switch (t->id) {
    case SC_T_FLOAT: n = sc_text_f32(out, SC_ARG(c, float, 0, i)); break;
    case SC_T_DOUBLE: n = sc_text_f64(out, SC_ARG(c, double, 0, i)); break;
    case SC_T_DECIMAL: n = sc_text_decimal(out, v->phys == SC_P_I64 ? SC_ARG(c, int64_t, 0, i) : SC_ARG(c, sc_i128, 0, i), t->scale); break;
    case SC_T_BYTE: n = sc_text_i64(out, SC_ARG(c, int8_t, 0, i)); break;
    case SC_T_SHORT: n = sc_text_i64(out, SC_ARG(c, int16_t, 0, i)); break;
    case SC_T_INTERVAL_YM: return sc_text_interval_ym(out, SC_ARG(c, int32_t, 0, i), t->from, t->to, true);
    case SC_T_INTERVAL_DT: return sc_text_interval_dt(out, SC_ARG(c, int64_t, 0, i), t->from, t->to, true);
    default: n = sc_text_i64(out, v->phys == SC_P_I32 ? SC_ARG(c, int32_t, 0, i) : SC_ARG(c, int64_t, 0, i));
    }
    const char *suffix = t->id == SC_T_BYTE ? "Y" : t->id == SC_T_SHORT ? "S" : t->id == SC_T_LONG ? "L" : t->id == SC_T_DOUBLE ? "D" : t->id == SC_T_DECIMAL ? "BD" : "";
    memcpy(out + n, suffix, strlen(suffix)); /* as SQL would write it */
    return n + strlen(suffix);
}

struct sc_error *sc_cast_overflow(const struct sc_call *c, uint32_t i) {
    char value[SC_TEXT_MAX + 3];
    value[value_text(c, i, value)] = 0;
    const struct sc_type *to = c->e->type;
    if (to->id == SC_T_DECIMAL)
        return SC_ERR(NUMERIC_OUT_OF_RANGE, {"value", value}, {"precision", SC_F("%u", to->precision)}, {"scale", SC_F("%u", to->scale)},
                      {"config", "\"spark.sql.ansi.enabled\""});
    struct sc_arena a = {0};
    struct sc_error *e = SC_ERR(CAST_OVERFLOW, {"value", value}, {"sourceType", SC_F("\"%s\"", sc_type_sql(&a, c->e->args[0]->type))},
                                {"targetType", SC_F("\"%s\"", sc_type_sql(&a, to))}, {"ansiConfig", "\"spark.sql.ansi.enabled\""});
    sc_arena_free(&a);
    return e;
}

static struct sc_error *too_large(const struct sc_call *c, uint32_t i) { return sc_cast_overflow(c, i); }

/* ---- booleans, integers, floats ---- */

/* Whole numbers into narrower ones: bad when reading back gives another. */
#define INT(A, O)                                                                             \
    static inline int32_t A##_##O(A x, O *r) {                                                \
        *r = (O)x;                                                                            \
        return (A)*r != x ? -1 : 0;                                                           \
    }                                                                                         \
    SC_UNARY(k_##A##_##O, A, O, int32_t, A##_##O, too_large)
#define EXACT(A, O) /* never fails */                                                         \
    static inline int32_t A##_##O(A x, O *r) {                                                \
        *r = (O)x;                                                                            \
        return 0;                                                                             \
    }                                                                                         \
    SC_UNARY(k_##A##_##O, A, O, int32_t, A##_##O, too_large)
#define TRUTH(A)                                                                              \
    static inline int32_t A##_truth(A x, uint8_t *r) {                                        \
        *r = x != 0;                                                                          \
        return 0;                                                                             \
    }                                                                                         \
    SC_UNARY(k_##A##_uint8_t, A, uint8_t, int32_t, A##_truth, too_large)
/* Cut towards zero. What does not fit fails; without ANSI it becomes the nearest that fits 32 or 64 bits, then loses high
 * bits, as in Java. */
#define REAL(A, O, W, lo, hi, wlo, whi)                                                       \
    static inline int32_t A##_##O(A x, O *r) {                                                \
        W w = x != x ? 0 : x <= (A)(wlo) ? (wlo) : x >= (A)(whi) ? (whi) : (W)x;              \
        *r = (O)w;                                                                            \
        double d = (double)x; /* in which the bounds of 32 bits are exact */                  \
        return (d >= (double)(lo) || d > (double)(lo) - 1) && (d <= (double)(hi) || d < (double)(hi) + 1) ? 0 : -1; \
    }                                                                                         \
    SC_UNARY(k_##A##_##O, A, O, int32_t, A##_##O, too_large)

EXACT(uint8_t, int8_t) EXACT(uint8_t, int16_t) EXACT(uint8_t, int32_t) EXACT(uint8_t, int64_t) EXACT(uint8_t, float) EXACT(uint8_t, double)
TRUTH(int8_t) EXACT(int8_t, int16_t) EXACT(int8_t, int32_t) EXACT(int8_t, int64_t) EXACT(int8_t, float) EXACT(int8_t, double)
TRUTH(int16_t) INT(int16_t, int8_t) EXACT(int16_t, int32_t) EXACT(int16_t, int64_t) EXACT(int16_t, float) EXACT(int16_t, double)
TRUTH(int32_t) INT(int32_t, int8_t) INT(int32_t, int16_t) EXACT(int32_t, int64_t) EXACT(int32_t, float) EXACT(int32_t, double)
TRUTH(int64_t) INT(int64_t, int8_t) INT(int64_t, int16_t) INT(int64_t, int32_t) EXACT(int64_t, float) EXACT(int64_t, double)
TRUTH(float) TRUTH(double) EXACT(float, double) EXACT(double, float)
REAL(double, int8_t, int32_t, INT8_MIN, INT8_MAX, INT32_MIN, INT32_MAX)
REAL(double, int16_t, int32_t, INT16_MIN, INT16_MAX, INT32_MIN, INT32_MAX)
REAL(double, int32_t, int32_t, INT32_MIN, INT32_MAX, INT32_MIN, INT32_MAX)
REAL(double, int64_t, int64_t, INT64_MIN, INT64_MAX, INT64_MIN, INT64_MAX)
REAL(float, int8_t, int32_t, INT8_MIN, INT8_MAX, INT32_MIN, INT32_MAX)
REAL(float, int16_t, int32_t, INT16_MIN, INT16_MAX, INT32_MIN, INT32_MAX)
REAL(float, int32_t, int32_t, INT32_MIN, INT32_MAX, INT32_MIN, INT32_MAX)
REAL(float, int64_t, int64_t, INT64_MIN, INT64_MAX, INT64_MIN, INT64_MAX)

static sc_kernel_fn choose_number(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    /* From and to: boolean, tinyint … bigint, float, double. Those between equal types are never asked for. */
    static const sc_kernel_fn table[7][7] = {
        {NULL, k_uint8_t_int8_t, k_uint8_t_int16_t, k_uint8_t_int32_t, k_uint8_t_int64_t, k_uint8_t_float, k_uint8_t_double},
        {k_int8_t_uint8_t, NULL, k_int8_t_int16_t, k_int8_t_int32_t, k_int8_t_int64_t, k_int8_t_float, k_int8_t_double},
        {k_int16_t_uint8_t, k_int16_t_int8_t, NULL, k_int16_t_int32_t, k_int16_t_int64_t, k_int16_t_float, k_int16_t_double},
        {k_int32_t_uint8_t, k_int32_t_int8_t, k_int32_t_int16_t, NULL, k_int32_t_int64_t, k_int32_t_float, k_int32_t_double},
        {k_int64_t_uint8_t, k_int64_t_int8_t, k_int64_t_int16_t, k_int64_t_int32_t, NULL, k_int64_t_float, k_int64_t_double},
        {k_float_uint8_t, k_float_int8_t, k_float_int16_t, k_float_int32_t, k_float_int64_t, NULL, k_float_double},
        {k_double_uint8_t, k_double_int8_t, k_double_int16_t, k_double_int32_t, k_double_int64_t, k_double_float, NULL},
    };
    return table[e->args[0]->type->id - SC_T_BOOLEAN][e->type->id - SC_T_BOOLEAN];
}

/* ---- to decimals that have room: one multiplication ---- */

#define UP(A, O, U)                                                                           \
    static struct sc_error *k_up_##A##_##O(struct sc_call *c) {                               \
        const U m = (U)sc_pow10[c->e->type->scale - c->e->args[0]->type->scale];              \
        const A *restrict a = c->v[0];                                                        \
        O *restrict o = c->out;                                                               \
        const uint32_t n = c->n;                                                              \
        if (c->rows)                                                                          \
            for (uint32_t k = 0; k < n; k++) o[c->rows[k]] = (O)((U)(O)a[c->rows[k]] * m);    \
        else                                                                                  \
            for (uint32_t i = 0; i < n; i++) o[i] = (O)((U)(O)a[i] * m);                      \
        return NULL;                                                                          \
    }
UP(int8_t, int64_t, uint64_t) UP(int16_t, int64_t, uint64_t) UP(int32_t, int64_t, uint64_t) UP(int64_t, int64_t, uint64_t)
UP(int8_t, sc_i128, sc_u128) UP(int16_t, sc_i128, sc_u128) UP(int32_t, sc_i128, sc_u128) UP(int64_t, sc_i128, sc_u128) UP(sc_i128, sc_i128, sc_u128)

static struct sc_error *k_exact(struct sc_call *c);

static sc_kernel_fn choose_decimal(const struct sc_expr *e, uint8_t *flags) {
    static const sc_kernel_fn table[5][2] = {{k_up_int8_t_int64_t, k_up_int8_t_sc_i128}, {k_up_int16_t_int64_t, k_up_int16_t_sc_i128},
                                             {k_up_int32_t_int64_t, k_up_int32_t_sc_i128}, {k_up_int64_t_int64_t, k_up_int64_t_sc_i128},
                                             {NULL, k_up_sc_i128_sc_i128}};
    const struct sc_type *from = e->args[0]->type, *to = e->type;
    if (to->scale < from->scale || !(from->id == SC_T_BOOLEAN ? to->precision > to->scale : sc_cast_is_total(from, to))) return k_exact;
    sc_kernel_fn f = table[from->id == SC_T_BOOLEAN ? 0 : e->args[0]->phys - SC_P_I8][e->phys == SC_P_I128];
    if (f) *flags |= SC_K_DENSE;
    return f ? f : k_exact;
}

/* ---- through an exact decimal ---- */

static const int64_t day_units[] = {SC_DAY_US, 3600000000, 60000000, 1000000};

/* The value of a row and its scale. Timestamps and times count seconds, intervals their last unit. */
static void exact_at(const struct sc_call *c, uint32_t i, sc_i128 *ret, unsigned *ret_scale) {
    const struct sc_type *t = c->e->args[0]->type;
    const struct sc_vec *v = &c->args[0];
    *ret_scale = t->scale;
    switch (v->phys) {
    case SC_P_BOOL: *ret = SC_ARG(c, uint8_t, 0, i); break;
    case SC_P_I8: *ret = SC_ARG(c, int8_t, 0, i); break;
    case SC_P_I16: *ret = SC_ARG(c, int16_t, 0, i); break;
    case SC_P_I32: *ret = SC_ARG(c, int32_t, 0, i); break;
    case SC_P_I64: *ret = SC_ARG(c, int64_t, 0, i); break;
    default: *ret = SC_ARG(c, sc_i128, 0, i); break;
    }
    if (t->id == SC_T_TIMESTAMP || (t->id == SC_T_BOOLEAN && c->e->type->id == SC_T_TIMESTAMP)) *ret_scale = 6; /* true is one microsecond */
    if (t->id == SC_T_TIME) *ret_scale = 9;
    if (t->id == SC_T_INTERVAL_YM && t->to == 0) *ret /= 12;
    if (t->id == SC_T_INTERVAL_DT) {
        if (t->to == 3)
            *ret_scale = 6;
        else
            *ret /= day_units[t->to];
    }
}

/* Writes a whole number as the target's value; false when it does not fit. */
static bool put_whole(struct sc_call *c, uint32_t i, sc_i128 v) {
    static const int64_t most[] = {[SC_P_BOOL] = 1, [SC_P_I8] = INT8_MAX, [SC_P_I16] = INT16_MAX, [SC_P_I32] = INT32_MAX, [SC_P_I64] = INT64_MAX};
    switch (c->e->phys) {
    case SC_P_BOOL: ((uint8_t *)c->out)[i] = v != 0; return true;
    case SC_P_I8: ((int8_t *)c->out)[i] = (int8_t)v; break;
    case SC_P_I16: ((int16_t *)c->out)[i] = (int16_t)v; break;
    case SC_P_I32: ((int32_t *)c->out)[i] = (int32_t)v; break;
    case SC_P_I64: ((int64_t *)c->out)[i] = (int64_t)v; break;
    default: ((sc_i128 *)c->out)[i] = v; return true;
    }
    return v <= most[c->e->phys] && v >= -(sc_i128)most[c->e->phys] - 1;
}

/* v without its decimal places, towards zero or, for moments, down. */
static sc_i128 whole(sc_i128 v, unsigned scale, bool down) {
    sc_i128 p = sc_pow10[scale];
    return v / p - (down && v % p < 0);
}

static bool put_exact(struct sc_call *c, uint32_t i, sc_i128 v, unsigned scale) {
    const struct sc_type *to = c->e->type;
    sc_i128 r;
    switch (to->id) {
    case SC_T_DECIMAL: return sc_decimal_rescale(v, scale, to->scale, to->precision, &r) && put_whole(c, i, r);
    case SC_T_FLOAT: ((float *)c->out)[i] = (float)sc_decimal_to_f64(v, scale); return true;
    case SC_T_DOUBLE: ((double *)c->out)[i] = sc_decimal_to_f64(v, scale); return true;
    case SC_T_BOOLEAN: return put_whole(c, i, v);
    case SC_T_TIMESTAMP: /* from seconds; too far ones become the last moment there is */
        r = scale > 6 ? whole(v, scale - 6, false) : v;
        if (scale < 6 && __builtin_mul_overflow(r, sc_pow10[6 - scale], &r)) r = v < 0 ? INT64_MIN : INT64_MAX;
        return put_whole(c, i, r > INT64_MAX ? INT64_MAX : r < INT64_MIN ? INT64_MIN : r);
    case SC_T_INTERVAL_YM:
    case SC_T_INTERVAL_DT: { /* rounded to months or microseconds, then cut to the last unit */
        sc_i128 unit = to->id == SC_T_INTERVAL_YM ? (to->to == 0 ? 12 : 1) : day_units[to->to];
        if (__builtin_mul_overflow(v, unit, &r)) return false;
        r = sc_decimal_drop(r, scale);
        return put_whole(c, i, to->id == SC_T_INTERVAL_DT && to->to == 3 ? r : r / unit * unit);
    }
    default: return put_whole(c, i, whole(v, scale, c->e->args[0]->type->id == SC_T_TIMESTAMP));
    }
}

static struct sc_error *k_exact_any(struct sc_call *c);

static inline int64_t narrow_at(const struct sc_call *c, bool is_long, uint32_t i) { return is_long ? SC_ARG(c, int64_t, 0, i) : SC_ARG(c, int32_t, 0, i); }

/* A number within 53 bits and its unit are exact as doubles, so one division rounds correctly. False: some row has a larger one. */
static bool divide_as_doubles(struct sc_call *c, unsigned scale) {
    const double unit = sc_pow10_f64[scale];
    const bool is_long = c->args[0].phys == SC_P_I64, is_float = c->e->phys == SC_P_F32;
    uint64_t magnitudes = 0;
    SC_EACH(c, i) {
        const int64_t x = narrow_at(c, is_long, i);
        magnitudes |= (uint64_t)(x ^ x >> 63);
        if (is_float) ((float *)c->out)[i] = (float)((double)x / unit);
        else ((double *)c->out)[i] = (double)x / unit;
    }
    return !(magnitudes >> 53);
}

/* Multiplies by `up`, or divides by `down` as the types demand. False: some row does not fit. */
static inline __attribute__((always_inline)) bool rescale_narrow(struct sc_call *c, int64_t up, int64_t down) {
    const bool is_long = c->args[0].phys == SC_P_I64, to_long = c->e->phys == SC_P_I64;
    const bool rounds = c->e->type->id == SC_T_DECIMAL, floors = !rounds && c->e->args[0]->type->id == SC_T_TIMESTAMP;
    const int64_t most = rounds ? (int64_t)sc_pow10[c->e->type->precision] - 1 : to_long ? INT64_MAX : INT32_MAX;
    const int64_t above = rounds ? (down + 1) / 2 : down, below = floors ? -1 : -above; /* remainders from which the quotient moves */
    bool fails = false;
    SC_EACH(c, i) {
        int64_t x = narrow_at(c, is_long, i);
        if (down > 1) x = x / down + (x % down >= above) - (x % down <= below);
        fails |= __builtin_mul_overflow(x, up, &x);
        fails |= (x > most) | (x < -most);
        if (to_long) ((int64_t *)c->out)[i] = x;
        else ((int32_t *)c->out)[i] = (int32_t)x;
    }
    return !fails;
}

/* Of a type whose values are an integer and a scale, in 32 or 64 bits; else -1. */
static int narrow_scale(const struct sc_type *t, unsigned phys) {
    const bool is_number = t->id == SC_T_INT || t->id == SC_T_LONG || (t->id == SC_T_DECIMAL && t->precision <= 18);
    return phys != SC_P_I32 && phys != SC_P_I64 ? -1 : t->id == SC_T_TIMESTAMP ? 6 : is_number ? t->scale : -1;
}

static struct sc_error *k_exact(struct sc_call *c) {
    const int from = narrow_scale(c->e->args[0]->type, c->args[0].phys), to = narrow_scale(c->e->type, c->e->phys);
    bool is_done = false;
    if (from >= 0 && (c->e->phys == SC_P_F32 || c->e->phys == SC_P_F64)) is_done = divide_as_doubles(c, (unsigned)from);
    else if (from >= 0 && to >= from) is_done = rescale_narrow(c, (int64_t)sc_pow10[to - from], 1);
    else if (from == 6 && to == 0) is_done = rescale_narrow(c, 1, 1000000);
    else if (from >= 0 && to >= 0) is_done = rescale_narrow(c, 1, (int64_t)sc_pow10[from - to]);
    return is_done ? NULL : k_exact_any(c);
}

static struct sc_error *k_exact_any(struct sc_call *c) {
    SC_EACH(c, i) {
        sc_i128 v;
        unsigned scale;
        bool wraps = c->e->mode == SC_LEGACY && (c->e->args[0]->type->id == SC_T_DECIMAL || c->e->legacy) && c->e->type->id >= SC_T_BYTE && c->e->type->id <= SC_T_LONG; /* the low bits stand there */
        exact_at(c, i, &v, &scale);
        if (!put_exact(c, i, v, scale) && !wraps) SC_TRY(SC_CALL_FAIL(c, i, sc_cast_overflow(c, i)));
    }
    return NULL;
}

/* ---- floats to decimals and timestamps ---- */

static struct sc_error *k_real_decimal(struct sc_call *c) {
    const struct sc_type *to = c->e->type;
    bool is_float = c->args[0].phys == SC_P_F32;
    SC_EACH(c, i) {
        sc_i128 r;
        double x = is_float ? (double)SC_ARG(c, float, 0, i) : SC_ARG(c, double, 0, i);
        int64_t nearest;
        if (c->e->phys == SC_P_I64 && sc_decimal_nearest(x, to->scale, &nearest) && llabs(nearest) < (int64_t)sc_pow10[to->precision]) {
            ((int64_t *)c->out)[i] = nearest;
            continue;
        }
        if (!isfinite(x)) { /* null in any mode, as in Spark */
            sc_call_null(c, i);
            continue;
        }
        if (sc_decimal_from_f64(x, to->precision, to->scale, &r))
            put_whole(c, i, r);
        else
            SC_TRY(SC_CALL_FAIL(c, i, sc_cast_overflow(c, i)));
    }
    return NULL;
}

static struct sc_error *k_real_timestamp(struct sc_call *c) {
    SC_EACH(c, i) {
        double s = c->args[0].phys == SC_P_F32 ? (double)SC_ARG(c, float, 0, i) : SC_ARG(c, double, 0, i);
        if (!isfinite(s)) {
            char text[SC_TEXT_MAX];
            SC_TRY(SC_CALL_FAIL(c, i, sc_cast_invalid(c, (struct sc_str){text, value_text(c, i, text)})));
        } else if (double_int64_t(s * 1e6, &((int64_t *)c->out)[i]) < 0 && c->e->mode != SC_LEGACY) {
            SC_TRY(SC_CALL_FAIL(c, i, sc_cast_overflow(c, i)));
        }
    }
    return NULL;
}

/* ---- dates, timestamps ---- */

static struct sc_error *prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) {
    (void)a;
    return sc_prepare_zone_if(e->type->id == SC_T_TIMESTAMP || e->args[0]->type->id == SC_T_TIMESTAMP, env, ret);
}

static struct sc_error *k_moment(struct sc_call *c) {
    unsigned from = c->e->args[0]->type->id, to = c->e->type->id;
    const struct sc_zone *zone = c->state;
    struct sc_zone_span span = {0};
    if (!zone && from != SC_T_DATE && to != SC_T_TIME) {
        int32_t *days = c->out;
        if (to != SC_T_DATE)
            sc_vec_gather(c->args, c->rows, c->n, c->out, false);
        else
            SC_EACH(c, i)
                days[i] = (int32_t)sc_floor_div(SC_ARG(c, int64_t, 0, i), SC_DAY_US);
        return NULL;
    }
    SC_EACH(c, i) {
        int64_t local = 0;
        if (from == SC_T_DATE) {
            if (__builtin_mul_overflow((int64_t)SC_ARG(c, int32_t, 0, i), SC_DAY_US, &local)) {
                SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(DATETIME_OVERFLOW, {"operation", "Casting the date to a timestamp"})));
                continue;
            }
        } else {
            local = from == SC_T_TIMESTAMP ? sc_zone_to_local_in(zone, &span, SC_ARG(c, int64_t, 0, i)) : SC_ARG(c, int64_t, 0, i);
        }
        if (to == SC_T_DATE)
            ((int32_t *)c->out)[i] = (int32_t)sc_floor_div(local, SC_DAY_US);
        else if (to == SC_T_TIME)
            ((int64_t *)c->out)[i] = sc_floor_mod(local, SC_DAY_US) * 1000;
        else
            ((int64_t *)c->out)[i] = to == SC_T_TIMESTAMP ? sc_zone_to_utc(zone, local) : local;
    }
    return NULL;
}

/* Intervals and times with fewer units or digits: the rest is cut off. */
static struct sc_error *k_cut(struct sc_call *c) {
    static const int64_t digits[] = {1000000000, 100000000, 10000000, 1000000, 100000, 10000, 1000, 100, 10, 1};
    const struct sc_type *to = c->e->type;
    int64_t unit = to->id == SC_T_INTERVAL_YM ? (to->to == 0 ? 12 : 1) : to->id == SC_T_TIME ? digits[to->precision] : to->to == 3 ? 1 : day_units[to->to];
    SC_EACH(c, i) {
        if (to->id == SC_T_INTERVAL_YM)
            ((int32_t *)c->out)[i] = SC_ARG(c, int32_t, 0, i) / (int32_t)unit * (int32_t)unit;
        else
            ((int64_t *)c->out)[i] = SC_ARG(c, int64_t, 0, i) / unit * unit;
    }
    return NULL;
}

/* What has no value in the other type: dates as numbers, without ANSI. Of void there are only nulls. */
static struct sc_error *k_null(struct sc_call *c) {
    SC_EACH(c, i) sc_call_null(c, i);
    return NULL;
}

#define N (SC_M(BOOLEAN) | SC_M_INT | SC_M_REAL)
#define WHOLE (SC_M(BOOLEAN) | SC_M_INT)
#define DEC SC_M(DECIMAL)
#define TS SC_M(TIMESTAMP)
#define WHEN (SC_M(DATE) | TS | SC_M(TIMESTAMP_NTZ))
#define YM SC_M(INTERVAL_YM)
#define DT SC_M(INTERVAL_DT)
static const struct sc_kernel sc_kernels_cast_table[] = {
    {SC_K_CAST, SC_K_DENSE | SC_K_WRAPS, {N}, N, .choose = choose_number},
    {SC_K_CAST, 0, {WHOLE | DEC}, DEC, .choose = choose_decimal},
    {SC_K_CAST, 0, {SC_M_REAL}, DEC, k_real_decimal},
    {SC_K_CAST, 0, {DEC}, N | TS, k_exact},
    {SC_K_CAST, 0, {WHOLE}, TS, k_exact},
    {SC_K_CAST, 0, {SC_M_REAL}, TS, k_real_timestamp},
    {SC_K_CAST, 0, {TS}, N | DEC, k_exact},
    {SC_K_CAST, 0, {WHEN}, WHEN | SC_M(TIME), k_moment, .prepare = prepare_zone},
    {SC_K_CAST, 0, {SC_M(DATE)}, N | DEC, k_null},
    {SC_K_CAST, 0, {SC_M(TIME)}, SC_M_INT | DEC, k_exact},
    {SC_K_CAST, SC_K_RAISES, {YM | DT}, SC_M_INT | DEC, k_exact},
    {SC_K_CAST, SC_K_RAISES, {SC_M_INT | DEC}, YM | DT, k_exact},
    {SC_K_CAST, 0, {YM}, YM, k_cut}, {SC_K_CAST, 0, {DT}, DT, k_cut}, {SC_K_CAST, 0, {SC_M(TIME)}, SC_M(TIME), k_cut},
    {SC_K_CAST, 0, {SC_M(VOID)}, SC_M_ANY, k_null},
};
SC_KERNELS(sc_kernels_cast);
