/* Private: what a date and time pattern is compiled to. */
#ifndef SC_EXPR_PATTERN_ITEM_H
#define SC_EXPR_PATTERN_ITEM_H

#include "pattern.h"

/* Fields with Java's names and ranges, as its messages have them. */
#define SC_PATTERN_FIELDS(F)                         \
    F(ERA, "Era", 0, 1)                              \
    F(YEAR, "Year", -999999999, 999999999)           \
    F(YEAR_OF_ERA, "YearOfEra", 1, 1000000000)       \
    F(MONTH, "MonthOfYear", 1, 12)                   \
    F(DAY, "DayOfMonth", 1, 31)                      \
    F(DAY_OF_YEAR, "DayOfYear", 1, 366)              \
    F(QUARTER, "QuarterOfYear", 1, 4)                \
    F(WEEKDAY, "DayOfWeek", 1, 7)                    \
    F(ALIGNED, "AlignedDayOfWeekInMonth", 1, 7)      \
    F(AMPM, "AmPmOfDay", 0, 1)                       \
    F(CLOCK_HOUR_AMPM, "ClockHourOfAmPm", 1, 12)     \
    F(HOUR_AMPM, "HourOfAmPm", 0, 11)                \
    F(CLOCK_HOUR, "ClockHourOfDay", 1, 24)           \
    F(HOUR, "HourOfDay", 0, 23)                      \
    F(MINUTE, "MinuteOfHour", 0, 59)                 \
    F(SECOND, "SecondOfMinute", 0, 59)               \
    F(NANO, "NanoOfSecond", 0, 999999999)            \
    F(OFFSET, "OffsetSeconds", -64800, 64800)        \
    /* only in patterns of SimpleDateFormat: */      \
    F(MILLI, "MilliOfSecond", 0, 999)                \
    F(WEEK_YEAR, "WeekYear", -999999999, 999999999)  \
    F(WEEK_OF_YEAR, "WeekOfYear", 1, 53)             \
    F(WEEK_OF_MONTH, "WeekOfMonth", 0, 6)            \
    F(NTH_WEEKDAY, "DayOfWeekInMonth", 1, 5)

enum pattern_field {
#define F(id, name, min, max) PF_##id,
    SC_PATTERN_FIELDS(F)
#undef F
    PF_COUNT
};

enum pattern_kind {
    PK_LITERAL,
    PK_NUMBER,       /* min … max digits */
    PK_REDUCED,      /* the last two digits of a year from 2000 on */
    PK_FRACTION,     /* of a second, min … max digits */
    PK_TEXT,         /* style: 3 short, 4 full */
    PK_OFFSET,       /* style: index of Java's offset patterns; text: what stands for 0 */
    PK_GMT_OFFSET,   /* style: 1 GMT+8, 4 GMT+08:00 */
    PK_ZONE_ID,
    PK_ZONE_NAME,    /* style: 3 PST, 4 Pacific Standard Time, 5 PT, 6 Pacific Time */
    PK_OPTIONAL,     /* the items up to `end` may be absent */
};

enum pattern_sign { PS_NONE, PS_NORMAL, PS_EXCEEDS }; /* no sign; minus; minus, and plus when longer than min */

struct pattern_item {
    uint8_t kind, field, style, sign;
    uint8_t min, max;
    uint16_t subsequent; /* digits of the fixed numbers right after it */
    uint32_t end;
    struct sc_str text;
    bool standalone;                    /* PK_TEXT: the month of L, not of M */
    const struct sc_locale_name *names; /* PK_TEXT: those of a locale; NULL: English */
};

struct sc_pattern {
    struct pattern_item *items;
    uint32_t n;
    bool legacy;
    size_t room;
    const struct sc_zone *zone;
    const struct sc_pattern *old; /* policy EXCEPTION: the same for SimpleDateFormat */
};

#define PATTERN_LETTERS_MAX 4096u /* bytes of a pattern */
#define PATTERN_DEPTH_MAX 32u     /* optional parts in one another */

/* English names; month and weekday from 1, the rest from 0. style 4: full. */
struct sc_str pattern_name(enum pattern_field f, unsigned v, unsigned style);
/* The number of the name that s begins with, ASCII case ignored; *ret_n: its length. -1: none. both: short and full names. */
int pattern_match(enum pattern_field f, struct sc_str s, unsigned style, bool both, size_t *ret_n);

/* pattern_locale.c: the same in the item's locale. */
struct sc_str pattern_item_name(const struct pattern_item *item, unsigned value);
int pattern_item_match(const struct pattern_item *item, struct sc_str s, bool both_styles, size_t *ret_n);

/* Names of zones: by abbreviation of standard time and offset, and what they mean in texts. */
struct pattern_zone {
    const char *std, *dst;
    int16_t offset_min;
    const char *full_std, *full_dst, *id;
    const char *others; /* IDs, separated by spaces; NULL: tzdata has the abbreviations */
};
const struct pattern_zone *pattern_zone_named(const char *std, int32_t offset_s);
const struct pattern_zone *pattern_zone_match(struct sc_str s, size_t *ret_n);

/* pattern_legacy.c: SimpleDateFormat, not lenient. */
bool pattern_legacy_letters(struct sc_str pattern);
struct sc_error *pattern_legacy_open(struct sc_arena *a, struct sc_str pattern, enum sc_pattern_use use, struct sc_pattern *p);
bool pattern_legacy_parse(const struct sc_pattern *p, struct sc_str s, enum sc_pattern_as as, struct sc_zone_cache *zones, int64_t *ret,
                          struct sc_pattern_fail *fail);

/* pattern_parse.c, for both. */
bool pattern_zone_text(struct sc_str s, struct sc_zone_cache *zones, const struct sc_zone **ret, size_t *ret_n);
/* Sets `ret` from a day, nanoseconds of it and the zone that counts; false when it does not fit. */
bool pattern_value(enum sc_pattern_as as, int64_t days, int64_t nanos, const struct sc_zone *zone, const int32_t *offset_s, int64_t *ret);

#endif
