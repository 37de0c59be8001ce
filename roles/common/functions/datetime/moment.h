/* Private: dates and timestamps moved by months, days and microseconds. False when the result is out of range. */
#ifndef SC_EXPR_MOMENT_H
#define SC_EXPR_MOMENT_H

#include "base/calendar.h"
#include "roles/common/column/type.h"
#include "roles/common/value/datetime/zone.h"

static inline bool sc_move_date(int32_t d, struct sc_interval v, int32_t *ret) {
    return (!v.months || sc_add_months(d, v.months, &d)) && !__builtin_add_overflow(d, v.days, ret);
}

/* On the wall clock of the zone: a day later is the same hour. */
static inline bool sc_move_timestamp(int64_t t, struct sc_interval v, const struct sc_zone *zone, int64_t *ret) {
    if (v.months || v.days) {
        int64_t local = sc_zone_to_local(zone, t), us = sc_floor_mod(local, SC_DAY_US);
        const uint64_t offset = (uint64_t)local - (uint64_t)t;
        int32_t day;
        if (!sc_move_date((int32_t)sc_floor_div(local, SC_DAY_US), v, &day) || __builtin_mul_overflow((int64_t)day, SC_DAY_US, &local) ||
            __builtin_add_overflow(local, us, &local))
            return false;
        t = (int64_t)((uint64_t)local - offset); /* in an hour that comes twice, the offset stays */
        if (sc_zone_to_local(zone, t) != local) t = sc_zone_to_utc(zone, local);
        if ((t < 0) != (local < 0) && (day > 1 || day < -2)) return false; /* the offset has wrapped it around */
    }
    return !__builtin_add_overflow(t, v.micros, ret);
}

#endif
