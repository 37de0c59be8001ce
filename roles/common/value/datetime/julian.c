#include "julian.h"

#include "base/calendar.h"

/* Days from 0000-03-01 of the Julian calendar to 1970. Years begin in March here, so leap days are last. */
#define JULIAN_MARCH_0 719470
#define SKIPPED_DAYS 10 /* in October 1582 */

int64_t sc_rebase_days(int32_t days, bool to_hybrid) {
    if (days >= SC_REBASE_DAYS)
        return days;
    if (to_hybrid && days >= SC_REBASE_DAYS - SKIPPED_DAYS)
        return SC_REBASE_DAYS;
    struct sc_civil date = sc_civil_of(days);
    int64_t year =
        to_hybrid ? date.year - (date.month <= 2) : sc_floor_div(4 * ((int64_t)days + JULIAN_MARCH_0) + 3, 1461);
    int64_t ahead =
        year * 365 + sc_floor_div(year, 4) - JULIAN_MARCH_0 - sc_days_of(year, 3, 1); /* of the Julian first of March */
    return to_hybrid ? days + ahead : days - ahead;
}
