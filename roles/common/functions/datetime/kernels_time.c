/* Parts of dates and timestamps, and dates moved by days and months. */
#include "base/calendar.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/datetime/zone.h"

static struct sc_error *beyond(const struct sc_call *c, uint32_t i) {
    (void)i;
    return SC_ERR(DATETIME_OVERFLOW, {"operation", sc_fn_info((enum sc_fn)c->e->fn)->name});
}

/* ---- parts of a date ---- */

static int32_t day_of_year(int32_t d, struct sc_civil c) { return (int32_t)(d - sc_days_of(c.year, 1, 1)) + 1; }

/* ISO 8601: weeks begin on Monday, and the first one has the year's first Thursday. */
static int32_t iso_week(int32_t d) {
    int64_t thursday = (int64_t)d - sc_floor_mod((int64_t)d + 3, 7) + 3;
    return (int32_t)((thursday - sc_days_of(sc_civil_of((int32_t)thursday).year, 1, 1)) / 7) + 1;
}

#define PART(name, expr)                                            \
    static inline int32_t f_##name(int32_t d, int32_t *r) {         \
        struct sc_civil c = sc_civil_of(d);                         \
        (void)c;                                                    \
        *r = (int32_t)(expr);                                       \
        return 0;                                                   \
    }                                                               \
    SC_UNARY(k_##name, int32_t, int32_t, int32_t, f_##name, beyond)
PART(year, c.year)
PART(quarter, (c.month + 2) / 3)
PART(month, c.month)
PART(day, c.day)
PART(day_of_week, sc_floor_mod((int64_t)d + 4, 7) + 1)
PART(day_of_year, day_of_year(d, c))
PART(week, iso_week(d))
PART(last_day, (int64_t)d - c.day + sc_month_days(c.year, c.month))
#undef PART

/* ---- of a timestamp ---- */

static struct sc_error *k_clock(struct sc_call *c) {
    const struct sc_zone *zone = c->state;
    struct sc_zone_span span = {0, 0, 0};
    int32_t *o = c->out;
    const unsigned fn = c->e->fn;
    const bool is_time = c->e->args[0]->type->id == SC_T_TIME;
    SC_EACH(c, i) {
        const int64_t t = SC_ARG(c, int64_t, 0, i);
        int64_t s = is_time ? t / 1000000000 : sc_floor_div(t, 1000000);
        if (s < span.from_s || s >= span.to_s) span = sc_zone_at(zone, s);
        const uint32_t day_s = (uint32_t)((uint64_t)(s + span.offset_s + (INT64_C(86400) << 32)) % 86400);
        o[i] = (int32_t)(fn == SC_F_HOUR ? day_s / 3600 : fn == SC_F_MINUTE ? day_s / 60 % 60 : day_s % 60);
    }
    return NULL;
}

/* ---- dates moved; days wrap around as Spark's do ---- */

static inline int32_t f_date_add(int32_t d, int32_t n, int32_t *r) {
    *r = (int32_t)((uint32_t)d + (uint32_t)n);
    return 0;
}
static inline int32_t f_date_sub(int32_t d, int32_t n, int32_t *r) {
    *r = (int32_t)((uint32_t)d - (uint32_t)n);
    return 0;
}
static inline int32_t f_add_months(int32_t d, int32_t n, int32_t *r) { return sc_add_months(d, n, r) ? 0 : -1; }
SC_BINARY(k_date_add, int32_t, int32_t, int32_t, int32_t, f_date_add, beyond)
SC_BINARY(k_date_sub, int32_t, int32_t, int32_t, int32_t, f_date_sub, beyond)
SC_BINARY(k_add_months, int32_t, int32_t, int32_t, int32_t, f_add_months, beyond)

/* ---- trunc ---- */

static bool truncate_date(int32_t d, struct sc_str unit, int32_t *ret) {
    static const struct {
        const char *name;
        char unit;
    } names[] = {{"year", 'y'}, {"yyyy", 'y'}, {"yy", 'y'}, {"quarter", 'q'}, {"month", 'm'}, {"mon", 'm'}, {"mm", 'm'}, {"week", 'w'}};
    struct sc_civil c = sc_civil_of(d);
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        if (!sc_str_ieqc(unit, names[i].name)) continue;
        unsigned month = names[i].unit == 'y' ? 1 : names[i].unit == 'q' ? (c.month - 1) / 3 * 3 + 1 : c.month;
        *ret = (int32_t)(names[i].unit == 'w' ? (int64_t)d - sc_floor_mod((int64_t)d + 3, 7) : sc_days_of(c.year, month, 1));
        return true;
    }
    return false;
}
static struct sc_error *k_trunc(struct sc_call *c) {
    SC_EACH(c, i)
    if (!truncate_date(SC_ARG(c, int32_t, 0, i), sc_strv_str(&((const struct sc_strv *)c->v[1])[i & c->mask[1]]), &((int32_t *)c->out)[i])) sc_call_null(c, i);
    return NULL;
}

#define D SC_M(DATE)
#define I SC_M(INT)
#define CLOCK (SC_M(TIMESTAMP) | SC_M(TIMESTAMP_NTZ) | SC_M(TIME))
static const struct sc_kernel sc_kernels_time_table[] = {
    {SC_F_YEAR, SC_K_DENSE, {D}, I, k_year}, {SC_F_QUARTER, SC_K_DENSE, {D}, I, k_quarter}, {SC_F_MONTH, SC_K_DENSE, {D}, I, k_month},
    {SC_F_DAY, SC_K_DENSE, {D}, I, k_day}, {SC_F_DAY_OF_WEEK, SC_K_DENSE, {D}, I, k_day_of_week},
    {SC_F_DAY_OF_YEAR, SC_K_DENSE, {D}, I, k_day_of_year}, {SC_F_WEEK, SC_K_DENSE, {D}, I, k_week},
    {SC_F_HOUR, 0, {CLOCK}, I, k_clock, .prepare = sc_prepare_argument_zone}, {SC_F_MINUTE, 0, {CLOCK}, I, k_clock, .prepare = sc_prepare_argument_zone},
    {SC_F_SECOND, 0, {CLOCK}, I, k_clock, .prepare = sc_prepare_argument_zone},
    {SC_F_DATE_ADD, SC_K_DENSE, {D, I}, D, k_date_add}, {SC_F_DATE_SUB, SC_K_DENSE, {D, I}, D, k_date_sub},
    {SC_F_ADD, SC_K_DENSE, {D, I}, D, k_date_add}, {SC_F_ADD, SC_K_DENSE, {I, D}, D, k_date_add}, {SC_F_SUB, SC_K_DENSE, {D, I}, D, k_date_sub},
    {SC_F_ADD_MONTHS, SC_K_DENSE, {D, I}, D, k_add_months}, {SC_F_DATE_DIFF, SC_K_DENSE, {D, D}, I, k_date_sub},
    {SC_F_LAST_DAY, SC_K_DENSE, {D}, D, k_last_day}, {SC_F_TRUNC, 0, {D, SC_M_STR}, D, k_trunc},
};
SC_KERNELS(sc_kernels_time);
