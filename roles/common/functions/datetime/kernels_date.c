/* Dates, timestamps and times of day made, cut, moved and counted. Timestamps are looked at on the session's clock. */
#include <math.h>

#include "base/buf.h"
#include "base/calendar.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/decimal.h"
#include "moment.h"

#define SECOND_US INT64_C(1000000)
#define DAY_NS (SC_DAY_US * 1000)

static struct sc_error *out_of_bounds(const struct sc_call *c, bool alternative, const char *field, int64_t value, int64_t min, int64_t max) {
    const char *range = SC_F("Invalid value for %s (valid values %" PRId64 " - %" PRId64 "): %" PRId64, field, min, max, value);
    (void)c;
    return alternative ? SC_ERR(DATETIME_FIELD_TRY, {"rangeMessage", range}, {"suggestedFunc", "`try_make_timestamp`"}) : SC_ERR(DATETIME_FIELD, {"rangeMessage", range});
}

/* ---- dates ---- */

static struct sc_error *k_weekday(struct sc_call *c) {
    SC_EACH(c, i) ((int32_t *)c->out)[i] = (int32_t)sc_floor_mod((int64_t)SC_ARG(c, int32_t, 0, i) + 3, 7);
    return NULL;
}

static struct sc_error *k_name(struct sc_call *c) {
    static const char days[] = "MonTueWedThuFriSatSun", months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    SC_EACH(c, i) {
        int32_t d = SC_ARG(c, int32_t, 0, i);
        const char *p = c->e->fn == SC_F_DAYNAME ? days + 3 * sc_floor_mod((int64_t)d + 3, 7) : months + 3 * (sc_civil_of(d).month - 1);
        ((struct sc_strv *)c->out)[i] = sc_strv_make(p, 3);
    }
    return NULL;
}

static struct sc_error *k_same_day(struct sc_call *c) { /* days and their number */
    SC_EACH(c, i) ((int32_t *)c->out)[i] = SC_ARG(c, int32_t, 0, i);
    return NULL;
}

/* The year of the date's ISO week. */
static struct sc_error *k_week_year(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t d = SC_ARG(c, int32_t, 0, i);
        ((int32_t *)c->out)[i] = sc_civil_of((int32_t)(d - sc_floor_mod(d + 3, 7) + 3)).year;
    }
    return NULL;
}

static struct sc_error *k_next_day(struct sc_call *c) {
    static const char *const names[7][3] = {{"MO", "MON", "MONDAY"}, {"TU", "TUE", "TUESDAY"}, {"WE", "WED", "WEDNESDAY"}, {"TH", "THU", "THURSDAY"},
                                            {"FR", "FRI", "FRIDAY"}, {"SA", "SAT", "SATURDAY"}, {"SU", "SUN", "SUNDAY"}};
    int want = -1;
    SC_EACH(c, i) {
        struct sc_str s = sc_arg_str(c, 1, i);
        if (SC_IS_NEW(c, 1, i)) want = -1;
        for (int k = 0; SC_IS_NEW(c, 1, i) && k < 21; k++)
            if (sc_str_ieqc(s, names[k / 3][k % 3])) want = k / 3;
        int64_t d = SC_ARG(c, int32_t, 0, i), today = sc_floor_mod(d + 3, 7);
        if (want < 0)
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(ILLEGAL_DAY_OF_WEEK, {"string", SC_F(SC_STR_FMT, SC_STR_ARG(s))})));
        else
            ((int32_t *)c->out)[i] = (int32_t)(d + (want > today ? want - today : want - today + 7));
    }
    return NULL;
}

/* NULL when they are a date; else the error. */
static struct sc_error *civil(const struct sc_call *c, int64_t y, int64_t m, int64_t d, int32_t *ret) {
    if (m < 1 || m > 12) return out_of_bounds(c, true, "MonthOfYear", m, 1, 12);
    if (d < 1 || d > 31) return out_of_bounds(c, true, "DayOfMonth", d, 1, 31);
    int64_t days = sc_days_of(y, (unsigned)m, (unsigned)d);
    if (d > (int64_t)sc_month_days(y, (unsigned)m)) return out_of_bounds(c, true, "DayOfMonth", d, 1, sc_month_days(y, (unsigned)m));
    if (days != (int32_t)days && c->e->fn == SC_F_MAKE_DATE && llabs(y) <= 999999999) return SC_ERR(DATE_TOO_FAR, {"year", SC_F("%" PRId64, y)});
    if (days != (int32_t)days) return out_of_bounds(c, true, "Year", y, -5877641, 5881580);
    *ret = (int32_t)days;
    return NULL;
}

static struct sc_error *k_make_date(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_error *e = civil(c, SC_ARG(c, int32_t, 0, i), SC_ARG(c, int32_t, 1, i), SC_ARG(c, int32_t, 2, i), &((int32_t *)c->out)[i]);
        if (e && e->cls == SC_E_DATE_TOO_FAR) return sc_error_at(e, c->e->at); /* java.time has that year: no setting makes it null */
        if (e) SC_TRY(sc_call_fail(c, i, e));
    }
    return NULL;
}

/* ---- timestamps made ---- */

/* A zone by name, kept from row to row. */
struct zone_local {
    struct sc_local base;
    struct sc_zone_cache zones;
};
static void free_zones(struct sc_local *l) {
    sc_zone_cache_free(&((struct zone_local *)l)->zones);
    free(l);
}
static struct sc_error *zone_at(struct sc_call *c, uint32_t k, uint32_t i, const struct sc_zone **ret) {
    if (!*c->local) {
        struct zone_local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_zones;
        *c->local = &l->base;
    }
    struct sc_str name = sc_arg_str(c, k, i);
    if (sc_str_trim(name).n && sc_zone_cache_get(&((struct zone_local *)*c->local)->zones, name, ret)) return NULL;
    return SC_ERR(INVALID_TIMEZONE, {"timeZone", SC_F(SC_STR_FMT, SC_STR_ARG(name))});
}

/* Hours, minutes and seconds from argument k on, in microseconds. A minute may have 60 seconds, but no fraction more. */
static struct sc_error *clock_at(const struct sc_call *c, uint32_t k, uint32_t i, int64_t *ret) {
    int64_t h = SC_ARG(c, int32_t, k, i), m = SC_ARG(c, int32_t, k + 1, i), us = SC_ARG(c, int64_t, k + 2, i), s = us / SECOND_US;
    if (h < 0 || h > 23) return out_of_bounds(c, true, "HourOfDay", h, 0, 23);
    if (m < 0 || m > 59) return out_of_bounds(c, true, "MinuteOfHour", m, 0, 59);
    if (s == 60 && us % SECOND_US) return SC_ERR(INVALID_FRACTION_OF_SECOND, {"secAndMicros", SC_F("%" PRId64 ".%06" PRId64, s, us % SECOND_US)});
    if (us < 0 || s > 60) return out_of_bounds(c, true, "SecondOfMinute", s, 0, 59);
    *ret = (h * 3600 + m * 60) * SECOND_US + us;
    return NULL;
}

/* make_timestamp(y, m, d, h, min, s[, zone]) or (date[, time[, zone]]). */
static struct sc_error *make_timestamp(struct sc_call *c, uint32_t i, int64_t *ret) {
    bool parts = c->e->args[0]->type->id == SC_T_INT, zoned = c->e->type->id == SC_T_TIMESTAMP;
    uint32_t zone_arg = parts ? 6 : 2;
    int32_t day;
    int64_t us = 0;
    const struct sc_zone *zone = c->state;
    if (c->n_args > zone_arg) SC_TRY(zone_at(c, zone_arg, i, &zone));
    if (parts) {
        SC_TRY(civil(c, SC_ARG(c, int32_t, 0, i), SC_ARG(c, int32_t, 1, i), SC_ARG(c, int32_t, 2, i), &day));
        SC_TRY(clock_at(c, 3, i, &us));
    } else {
        day = SC_ARG(c, int32_t, 0, i);
        if (c->n_args > 1) us = SC_ARG(c, int64_t, 1, i) / 1000;
    }
    int64_t local;
    if (__builtin_mul_overflow((int64_t)day, SC_DAY_US, &local) || __builtin_add_overflow(local, us, &local))
        return SC_ERR(DATETIME_OVERFLOW, {"operation", "make_timestamp"});
    *ret = zoned ? sc_zone_to_utc(zone, local) : local;
    return NULL;
}
static struct sc_error *k_make_timestamp(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_error *e = make_timestamp(c, i, &((int64_t *)c->out)[i]);
        if (e && e->cls == SC_E_INVALID_TIMEZONE && c->e->args[0]->type->id == SC_T_DATE) return sc_error_at(e, c->e->at); /* in every mode */
        if (e) SC_TRY(sc_call_fail(c, i, e));
    }
    return NULL;
}

/* A number of seconds, or of smaller units: `per` microseconds (a fraction of one when negative) each. */
static bool number_us(const struct sc_call *c, uint32_t i, int64_t per, int64_t *ret) {
    const struct sc_vec *v = &c->args[0];
    const struct sc_type *t = c->e->args[0]->type;
    if (v->phys == SC_P_F32 || v->phys == SC_P_F64) {
        double x = (v->phys == SC_P_F32 ? (double)SC_ARG(c, float, 0, i) : SC_ARG(c, double, 0, i)) * (double)per;
        if (!(fabs(x) < 0x1p63)) return false;
        *ret = (int64_t)x;
        return true;
    }
    sc_i128 x = v->phys == SC_P_I8 ? SC_ARG(c, int8_t, 0, i) : v->phys == SC_P_I16 ? SC_ARG(c, int16_t, 0, i) : v->phys == SC_P_I32 ? SC_ARG(c, int32_t, 0, i)
               : v->phys == SC_P_I64 ? SC_ARG(c, int64_t, 0, i) : SC_ARG(c, sc_i128, 0, i);
    if (__builtin_mul_overflow(x, (sc_i128)per, &x)) return false;
    for (unsigned s = t->id == SC_T_DECIMAL ? t->scale : 0; s > 0; s--) x /= 10;
    *ret = (int64_t)x;
    return x == *ret;
}

/* Is it a decimal number of seconds with a fraction of a microsecond? */
static bool exceeds_microseconds(const struct sc_call *c, uint32_t i) {
    const struct sc_type *t = c->e->args[0]->type;
    if (t->id != SC_T_DECIMAL || t->scale <= 6) return false;
    return (c->args[0].phys == SC_P_I64 ? SC_ARG(c, int64_t, 0, i) : SC_ARG(c, sc_i128, 0, i)) % sc_pow10[t->scale - 6] != 0;
}

static struct sc_error *k_from_number(struct sc_call *c) {
    enum sc_fn fn = (enum sc_fn)c->e->fn;
    int64_t per = fn == SC_F_TIMESTAMP_SECONDS ? SECOND_US : fn == SC_F_TIMESTAMP_MILLIS ? 1000 : 1;
    SC_EACH(c, i) {
        bool nan = (c->args[0].phys == SC_P_F64 && !isfinite(SC_ARG(c, double, 0, i))) || (c->args[0].phys == SC_P_F32 && !isfinite(SC_ARG(c, float, 0, i)));
        int64_t *o = &((int64_t *)c->out)[i];
        if (nan)
            sc_call_null(c, i);
        else if (fn == SC_F_TIMESTAMP_SECONDS && exceeds_microseconds(c, i))
            return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "timestamp_seconds"}, {"reason", "its argument has a fraction of a microsecond; round it to 6 places"}), c->e->at);
        else if (!number_us(c, i, per, o))
            return sc_error_at(SC_ERR(DATETIME_OVERFLOW, {"operation", sc_fn_info(fn)->name}), c->e->at);
        else if (fn == SC_F_TIMESTAMP_NANOS)
            *o = sc_floor_div(*o, 1000);
    }
    return NULL;
}

static struct sc_error *k_to_number(struct sc_call *c) {
    const unsigned fn = c->e->fn;
    SC_EACH(c, i) {
        const int64_t us = SC_ARG(c, int64_t, 0, i);
        if (fn == SC_F_UNIX_NANOS) ((sc_i128 *)c->out)[i] = (sc_i128)us * 1000;
        else ((int64_t *)c->out)[i] = fn == SC_F_UNIX_SECONDS ? sc_floor_div(us, SECOND_US) : fn == SC_F_UNIX_MILLIS ? sc_floor_div(us, 1000) : us;
    }
    return NULL;
}

/* ---- units ---- */

/* months, or microseconds; 0: there is no such unit */
struct unit {
    int32_t months;
    int64_t us;
};
static bool unit_of(struct sc_str s, struct unit *ret) {
    static const struct {
        const char *name;
        struct unit unit;
    } units[] = {{"YEAR", {12, 0}}, {"YYYY", {12, 0}}, {"YY", {12, 0}}, {"QUARTER", {3, 0}}, {"MONTH", {1, 0}}, {"MON", {1, 0}}, {"MM", {1, 0}},
                 {"WEEK", {0, 7 * SC_DAY_US}}, {"DAY", {0, SC_DAY_US}}, {"DD", {0, SC_DAY_US}}, {"DAYOFYEAR", {0, SC_DAY_US}}, {"HOUR", {0, 3600 * SECOND_US}},
                 {"MINUTE", {0, 60 * SECOND_US}}, {"SECOND", {0, SECOND_US}}, {"MILLISECOND", {0, 1000}}, {"MICROSECOND", {0, 1}}};
    for (size_t i = 0; i < SC_COUNTOF(units); i++)
        if (sc_str_ieqc(s, units[i].name)) {
            *ret = units[i].unit;
            return true;
        }
    return false;
}

/* `value` with `unit_us` as a constant, so that a division by it is a multiplication. */
#define BY_UNIT(unit_us, value) \
    ((unit_us) == 3600 * SECOND_US ? value(3600 * SECOND_US) : (unit_us) == SC_DAY_US ? value(SC_DAY_US) : (unit_us) == 60 * SECOND_US ? value(60 * SECOND_US) \
     : (unit_us) == SECOND_US ? value(SECOND_US) : (unit_us) == 1000 ? value(1000) : (unit_us) == 1 ? value(1) : value(7 * SC_DAY_US))

static inline int64_t cut(int64_t local, struct unit u) {
#define PAST(us) sc_floor_mod(local + ((us) == 7 * SC_DAY_US ? 3 * SC_DAY_US : 0), us) /* weeks begin on Monday */
    if (!u.months) return local - BY_UNIT(u.us, PAST);
#undef PAST
    struct sc_civil d = sc_civil_of((int32_t)sc_floor_div(local, SC_DAY_US));
    unsigned month = u.months == 12 ? 1 : u.months == 3 ? (d.month - 1) / 3 * 3 + 1 : d.month;
    return sc_days_of(d.year, month, 1) * SC_DAY_US;
}

static inline __attribute__((always_inline)) struct sc_error *floor_times(struct sc_call *c, int64_t unit_us) {
    const int64_t *t = c->v[1];
    int64_t *o = c->out;
    SC_EACH(c, i)
        o[i] = (int64_t)((uint64_t)sc_floor_div(t[i], unit_us) * (uint64_t)unit_us);
    return NULL;
}

static struct sc_error *k_date_trunc(struct sc_call *c) {
    struct unit u = {0};
    struct sc_zone_span span = {0};
    int64_t *o = c->out, last_start = 0, last_utc = sc_zone_to_utc(c->state, 0);
    bool is_unit = false;
    if (!c->state && !c->mask[0] && unit_of(sc_arg_str(c, 0, 0), &u) && u.us && u.us <= SC_DAY_US) {
#define FLOOR(us) floor_times(c, us)
        return BY_UNIT(u.us, FLOOR);
#undef FLOOR
    }
    SC_EACH(c, i) {
        if (SC_IS_NEW(c, 0, i)) is_unit = unit_of(sc_arg_str(c, 0, i), &u);
        if (!is_unit) {
            sc_call_null(c, i);
            continue;
        }
        const struct sc_zone *zone = u.us && u.us <= SECOND_US ? NULL : c->state;
        const int64_t t = SC_ARG(c, int64_t, 1, i), local = sc_zone_to_local_in(zone, &span, t), start = cut(local, u);
        if (!zone || (u.us && u.us < SC_DAY_US)) {
            o[i] = t - (local - start);
            continue;
        }
        if (start != last_start) last_utc = sc_zone_to_utc(zone, last_start = start);
        o[i] = last_utc;
    }
    return NULL;
}

static struct sc_error *k_timestampadd(struct sc_call *c) {
    const struct sc_zone *zone = c->e->type->id == SC_T_TIMESTAMP ? c->state : NULL;
    struct unit u = {0};
    bool is_unit = false;
    SC_EACH(c, i) {
        if (SC_IS_NEW(c, 0, i)) is_unit = unit_of(sc_arg_str(c, 0, i), &u);
        struct sc_interval v = {0};
        int64_t n = SC_ARG(c, int64_t, 1, i), us, months;
        bool ok = is_unit && !__builtin_mul_overflow(n, (int64_t)u.months, &months) && months == (int32_t)months && !__builtin_mul_overflow(n, u.us, &us);
        if (ok) {
            v = u.us >= SC_DAY_US ? (struct sc_interval){.days = (int32_t)(us / SC_DAY_US)} : (struct sc_interval){(int32_t)months, 0, us}; /* hours elapse */
            ok = sc_move_timestamp(SC_ARG(c, int64_t, 2, i), v, zone, &((int64_t *)c->out)[i]);
        }
        if (!ok) return sc_error_at(SC_ERR(DATETIME_OVERFLOW, {"operation", "timestampadd"}), c->e->at);
    }
    return NULL;
}

/* Whole months from a to b, both wall clocks. */
static int64_t months_between(int64_t a, int64_t b) {
    int64_t day_a = sc_floor_div(a, SC_DAY_US), day_b = sc_floor_div(b, SC_DAY_US);
    const int64_t later_us = sc_floor_mod(b, SC_DAY_US) - sc_floor_mod(a, SC_DAY_US);
    day_b += (day_b < day_a && later_us > 0) - (day_b > day_a && later_us < 0); /* as java.time: only whole days count */
    struct sc_civil x = sc_civil_of((int32_t)day_a), y = sc_civil_of((int32_t)day_b);
    int64_t n = ((int64_t)y.year - x.year) * 12 + y.month - x.month;
    return n > 0 && y.day < x.day ? n - 1 : n < 0 && y.day > x.day ? n + 1 : n;
}

static struct sc_error *k_timestampdiff(struct sc_call *c) {
    struct unit u = {0, 1};
    struct sc_zone_span from = {0}, to = {0};
    SC_EACH(c, i) {
        int64_t a = sc_zone_to_local_in(c->state, &from, SC_ARG(c, int64_t, 1, i)), b = sc_zone_to_local_in(c->state, &to, SC_ARG(c, int64_t, 2, i)), d = 0;
        if (SC_IS_NEW(c, 0, i)) (void)unit_of(sc_arg_str(c, 0, i), &u); /* the parser lets no others through */
        if (!u.months && __builtin_sub_overflow(b, a, &d)) return sc_error_at(SC_ERR(DATETIME_OVERFLOW, {"operation", "timestampdiff"}), c->e->at);
#define WHOLE(us) (d / (us))
        ((int64_t *)c->out)[i] = u.months ? months_between(a, b) / u.months : BY_UNIT(u.us, WHOLE);
#undef WHOLE
    }
    return NULL;
}

/* Elapsed seconds since local midnight, which differ from the time of day when the clocks change. */
static int64_t seconds_since_midnight(const struct sc_zone *zone, int64_t utc_us, int64_t local_us) {
    int64_t midnight_us;
    int64_t time_of_day_us = sc_floor_mod(local_us, SC_DAY_US);
    if (__builtin_sub_overflow(local_us, time_of_day_us, &midnight_us)) return time_of_day_us / SECOND_US;
    return (utc_us - sc_zone_to_utc(zone, midnight_us)) / SECOND_US;
}

static struct sc_error *k_months_between(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t a = sc_zone_to_local(c->state, SC_ARG(c, int64_t, 0, i)), b = sc_zone_to_local(c->state, SC_ARG(c, int64_t, 1, i));
        struct sc_civil x = sc_civil_of((int32_t)sc_floor_div(a, SC_DAY_US)), y = sc_civil_of((int32_t)sc_floor_div(b, SC_DAY_US));
        double months = (double)(((int64_t)x.year - y.year) * 12 + (int64_t)x.month - y.month);
        bool last = x.day == sc_month_days(x.year, x.month) && y.day == sc_month_days(y.year, y.month);
        if (x.day != y.day && !last) {
            int64_t s = ((int64_t)x.day - y.day) * 86400;
            s += seconds_since_midnight(c->state, SC_ARG(c, int64_t, 0, i), a);
            s -= seconds_since_midnight(c->state, SC_ARG(c, int64_t, 1, i), b);
            months += (double)s / (31 * 86400);
            if (SC_ARG(c, uint8_t, 2, i)) months = floor(months * 1e8 + 0.5) / 1e8;
        }
        ((double *)c->out)[i] = months;
    }
    return NULL;
}

/* ---- time zones ---- */

/* Reads the times in c->out on the clock of the zone that argument k names, or the reverse. */
static struct sc_error *shift_times(struct sc_call *c, uint32_t k, bool to_local) {
    const struct sc_zone *zone = NULL;
    struct sc_zone_span span = {0};
    int64_t *o = c->out;
    SC_EACH(c, i) {
        if (SC_IS_NEW(c, k, i)) {
            SC_TRY(sc_error_at(zone_at(c, k, i, &zone), c->e->at));
            span = (struct sc_zone_span){0};
        }
        o[i] = to_local ? sc_zone_to_local_in(zone, &span, o[i]) : sc_zone_to_utc(zone, o[i]);
    }
    return NULL;
}

static struct sc_error *k_utc(struct sc_call *c) { /* from_utc_timestamp, to_utc_timestamp */
    sc_vec_gather(&c->args[0], c->rows, c->n, c->out, false);
    return shift_times(c, 1, c->e->fn == SC_F_FROM_UTC_TIMESTAMP);
}

static struct sc_error *k_convert_timezone(struct sc_call *c) {
    sc_vec_gather(&c->args[2], c->rows, c->n, c->out, false);
    SC_TRY(shift_times(c, 0, false));
    return shift_times(c, 1, true);
}

/* ---- the time of day, in nanoseconds ---- */

static struct sc_error *k_make_time(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t h = SC_ARG(c, int32_t, 0, i), m = SC_ARG(c, int32_t, 1, i), us = SC_ARG(c, int64_t, 2, i);
        struct sc_error *e = h < 0 || h > 23 ? out_of_bounds(c, false, "HourOfDay", h, 0, 23) : m < 0 || m > 59 ? out_of_bounds(c, false, "MinuteOfHour", m, 0, 59)
                             : us < 0 || us >= 60 * SECOND_US ? out_of_bounds(c, false, "SecondOfMinute", us / SECOND_US, 0, 59) : NULL;
        if (e) return sc_error_at(e, c->e->at);
        ((int64_t *)c->out)[i] = ((h * 60 + m) * 60 * SECOND_US + us) * 1000;
    }
    return NULL;
}

static struct sc_error *k_time_from(struct sc_call *c) {
    int64_t per = c->e->fn == SC_F_TIME_FROM_SECONDS ? SECOND_US : c->e->fn == SC_F_TIME_FROM_MILLIS ? 1000 : 1, us;
    SC_EACH(c, i) {
        if (!number_us(c, i, per, &us) || us < 0 || us >= SC_DAY_US)
            return sc_error_at(out_of_bounds(c, false, "time of day", us, 0, SC_DAY_US / per - 1), c->e->at);
        ((int64_t *)c->out)[i] = us * 1000;
    }
    return NULL;
}

static struct sc_error *k_time_to(struct sc_call *c) { /* seconds are a decimal of microseconds */
    SC_EACH(c, i) ((int64_t *)c->out)[i] = SC_ARG(c, int64_t, 0, i) / (c->e->fn == SC_F_TIME_TO_MILLIS ? 1000000 : 1000);
    return NULL;
}

static struct sc_error *time_unit(const struct sc_call *c, uint32_t i, int64_t *ret_ns) {
    struct unit u;
    struct sc_str s = sc_arg_str(c, 0, i);
    if (unit_of(s, &u) && u.us && u.us < SC_DAY_US) {
        *ret_ns = u.us * 1000;
        return NULL;
    }
    return sc_error_at(SC_ERR(TIME_UNIT, {"functionName", SC_F("`%s`", sc_fn_info((enum sc_fn)c->e->fn)->name)}, {"parameter", "`unit`"},
                              {"invalidValue", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))}), c->e->at);
}
static struct sc_error *k_time_trunc(struct sc_call *c) {
    int64_t unit = 1;
    SC_EACH(c, i) {
        const int64_t t = SC_ARG(c, int64_t, 1, i);
        if (SC_IS_NEW(c, 0, i)) SC_TRY(time_unit(c, i, &unit));
        ((int64_t *)c->out)[i] = t - t % unit;
    }
    return NULL;
}
static struct sc_error *k_time_diff(struct sc_call *c) {
    int64_t unit = 1;
    SC_EACH(c, i) {
        if (SC_IS_NEW(c, 0, i)) SC_TRY(time_unit(c, i, &unit));
        ((int64_t *)c->out)[i] = (SC_ARG(c, int64_t, 2, i) - SC_ARG(c, int64_t, 1, i)) / unit;
    }
    return NULL;
}

/* time ± interval: within the day; time - time. */
static struct sc_error *k_time_move(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t ns, t;
        bool ok = !__builtin_mul_overflow(SC_ARG(c, int64_t, 1, i), 1000, &ns) &&
                  !(c->e->fn == SC_F_SUB ? __builtin_sub_overflow(SC_ARG(c, int64_t, 0, i), ns, &t) : __builtin_add_overflow(SC_ARG(c, int64_t, 0, i), ns, &t));
        if (ok && t >= 0 && t < DAY_NS)
            ((int64_t *)c->out)[i] = t;
        else
            SC_TRY(SC_CALL_FAIL(c, i, SC_ERR(DATETIME_OVERFLOW, {"operation", "Adding the interval to the time"})));
    }
    return NULL;
}
static struct sc_error *k_time_between(struct sc_call *c) {
    SC_EACH(c, i) ((int64_t *)c->out)[i] = (SC_ARG(c, int64_t, 0, i) - SC_ARG(c, int64_t, 1, i)) / 1000;
    return NULL;
}

/* ---- intervals ---- */

static struct sc_error *k_make_ym(struct sc_call *c) {
    SC_EACH(c, i) {
        int64_t m = SC_ARG(c, int32_t, 0, i) * INT64_C(12) + SC_ARG(c, int32_t, 1, i);
        if (m != (int32_t)m) return sc_error_at(SC_ERR(INTERVAL_ARITHMETIC, {NULL, NULL}), c->e->at);
        ((int32_t *)c->out)[i] = (int32_t)m;
    }
    return NULL;
}

/* days, hours, minutes and seconds from argument k on */
static bool clock_us(const struct sc_call *c, uint32_t k, uint32_t i, int64_t days, int64_t *ret) {
    sc_i128 us = ((sc_i128)days * 24 + SC_ARG(c, int32_t, k, i)) * 3600 + (sc_i128)SC_ARG(c, int32_t, k + 1, i) * 60;
    us = us * SECOND_US + SC_ARG(c, int64_t, k + 2, i);
    *ret = (int64_t)us;
    return us == *ret;
}
static struct sc_error *k_make_dt(struct sc_call *c) {
    SC_EACH(c, i)
    if (!clock_us(c, 1, i, SC_ARG(c, int32_t, 0, i), &((int64_t *)c->out)[i])) return sc_error_at(SC_ERR(INTERVAL_ARITHMETIC, {NULL, NULL}), c->e->at);
    return NULL;
}
static struct sc_error *k_make_interval(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_interval *o = &((struct sc_interval *)c->out)[i];
        int64_t m = SC_ARG(c, int32_t, 0, i) * INT64_C(12) + SC_ARG(c, int32_t, 1, i), d = SC_ARG(c, int32_t, 2, i) * INT64_C(7) + SC_ARG(c, int32_t, 3, i);
        o->months = (int32_t)m;
        o->days = (int32_t)d;
        if (!clock_us(c, 4, i, 0, &o->micros) || m != o->months || d != o->days) SC_TRY(SC_CALL_FAIL(c, i, sc_call_overflow(c, "Interval overflow", "try_make_interval")));
    }
    return NULL;
}

/* ---- extract ---- */

/* Seconds with their fraction, as decimal(8,6). */
static struct sc_error *k_second_part(struct sc_call *c) {
    enum sc_type_id id = (enum sc_type_id)c->e->args[0]->type->id;
    SC_EACH(c, i) {
        int64_t us = id == SC_T_INTERVAL ? SC_ARG(c, struct sc_interval, 0, i).micros : id == SC_T_TIME ? SC_ARG(c, int64_t, 0, i) / 1000 : SC_ARG(c, int64_t, 0, i);
        if (id == SC_T_TIMESTAMP) us = sc_zone_to_local(c->state, us);
        ((int64_t *)c->out)[i] = id == SC_T_TIMESTAMP || id == SC_T_TIMESTAMP_NTZ ? sc_floor_mod(us, 60 * SECOND_US) : us % (60 * SECOND_US);
    }
    return NULL;
}

static struct sc_error *k_interval_part(struct sc_call *c) {
    enum sc_type_id id = (enum sc_type_id)c->e->args[0]->type->id;
    SC_EACH(c, i) {
        struct sc_interval v = {0};
        if (id == SC_T_INTERVAL) {
            v = SC_ARG(c, struct sc_interval, 0, i);
        } else if (id == SC_T_INTERVAL_YM) {
            v.months = SC_ARG(c, int32_t, 0, i);
        } else {
            v.micros = SC_ARG(c, int64_t, 0, i);
        }
        switch (c->e->fn) {
        case SC_F_INTERVAL_YEARS: ((int32_t *)c->out)[i] = v.months / 12; break;
        case SC_F_INTERVAL_MONTHS: ((int8_t *)c->out)[i] = (int8_t)(v.months % 12); break;
        case SC_F_INTERVAL_DAYS: ((int32_t *)c->out)[i] = (int32_t)(v.days + v.micros / SC_DAY_US); break;
        case SC_F_INTERVAL_HOURS: ((int8_t *)c->out)[i] = (int8_t)(v.micros / (3600 * SECOND_US) % 24); break;
        default: ((int8_t *)c->out)[i] = (int8_t)(v.micros / (60 * SECOND_US) % 60); break;
        }
    }
    return NULL;
}

#define F(id, ...) {.fn = SC_F_##id, __VA_ARGS__}
#define Z(id, k) {.fn = SC_F_##id, .run = k, .prepare = sc_prepare_zone}
#define TIME SC_M(TIME)
#define DT SC_M(INTERVAL_DT)
static const struct sc_kernel sc_kernels_date_table[] = {
    F(WEEKDAY, .run = k_weekday), F(DAYNAME, .run = k_name), F(MONTHNAME, .run = k_name), F(UNIX_DATE, .run = k_same_day), F(DATE_FROM_UNIX_DATE, .run = k_same_day),
    F(WEEK_YEAR, .run = k_week_year), F(NEXT_DAY, .run = k_next_day), F(MAKE_DATE, .run = k_make_date), Z(MAKE_TIMESTAMP_LTZ, k_make_timestamp),
    Z(MAKE_TIMESTAMP_NTZ, k_make_timestamp), F(TIMESTAMP_SECONDS, .run = k_from_number), F(TIMESTAMP_MILLIS, .run = k_from_number),
    F(TIMESTAMP_MICROS, .run = k_from_number), F(TIMESTAMP_NANOS, .run = k_from_number), F(UNIX_SECONDS, .run = k_to_number), F(UNIX_MILLIS, .run = k_to_number),
    F(UNIX_MICROS, .run = k_to_number), F(UNIX_NANOS, .run = k_to_number), Z(DATE_TRUNC, k_date_trunc), Z(TIMESTAMPADD, k_timestampadd),
    Z(TIMESTAMPDIFF, k_timestampdiff), Z(MONTHS_BETWEEN, k_months_between), F(FROM_UTC_TIMESTAMP, .run = k_utc), F(TO_UTC_TIMESTAMP, .run = k_utc),
    F(CONVERT_TIMEZONE, .run = k_convert_timezone), F(MAKE_TIME, .run = k_make_time), F(TIME_FROM_SECONDS, .run = k_time_from),
    F(TIME_FROM_MILLIS, .run = k_time_from), F(TIME_FROM_MICROS, .run = k_time_from), F(TIME_TO_SECONDS, .run = k_time_to), F(TIME_TO_MILLIS, .run = k_time_to),
    F(TIME_TO_MICROS, .run = k_time_to), F(TIME_TRUNC, .run = k_time_trunc), F(TIME_DIFF, .run = k_time_diff),
    {SC_F_ADD, 0, {TIME, DT}, TIME, k_time_move}, {SC_F_SUB, 0, {TIME, DT}, TIME, k_time_move}, {SC_F_SUB, 0, {TIME, TIME}, DT, k_time_between},
    F(MAKE_YM_INTERVAL, .run = k_make_ym), F(MAKE_DT_INTERVAL, .run = k_make_dt), F(MAKE_INTERVAL, .run = k_make_interval), Z(SECOND_PART, k_second_part),
    F(INTERVAL_YEARS, .run = k_interval_part), F(INTERVAL_MONTHS, .run = k_interval_part), F(INTERVAL_DAYS, .run = k_interval_part),
    F(INTERVAL_HOURS, .run = k_interval_part), F(INTERVAL_MINUTES, .run = k_interval_part),
};
SC_KERNELS(sc_kernels_date);
