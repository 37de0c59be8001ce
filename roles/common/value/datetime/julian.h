/* The hybrid calendar of java.util, which is Julian before 1582-10-15. Pure functions. */
#ifndef SC_DATETIME_JULIAN_H
#define SC_DATETIME_JULIAN_H

#include <stdbool.h>
#include <stdint.h>

/* From these on both calendars agree: days, and microseconds, since 1970. */
#define SC_REBASE_DAYS (-141427)
#define SC_REBASE_US (INT64_C(-2208988800) * 1000000)

/* The day that has the same date in the other calendar, or the next date that it has. The result may leave 32 bits. */
int64_t sc_rebase_days(int32_t days, bool to_hybrid);

#endif
