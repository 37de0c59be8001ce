/* Date and time patterns: the letters of Java's DateTimeFormatter as Spark takes them ("yyyy-MM-dd HH:mm:ss[.SSS]"), and
 * with spark.sql.legacy.timeParserPolicy=LEGACY those of SimpleDateFormat. What Spark itself adds is here too: y is the
 * proleptic year, S takes fewer digits than it has letters, missing fields are those of 1970-01-01 00:00:00.
 *
 *     const struct sc_pattern *p;                                            // once for each pattern
 *     SC_TRY(sc_pattern_open(arena, pattern, SC_PATTERN_PARSE, &env, &p));
 *     if (!sc_pattern_parse(p, text, SC_PATTERN_TIMESTAMP, NULL, &micros, NULL)) …   // for each value
 *
 * A compiled pattern is immutable: any thread. */
#ifndef SC_EXPR_PATTERN_H
#define SC_EXPR_PATTERN_H

#include "zone.h"

struct sc_pattern;

enum sc_pattern_use { SC_PATTERN_FORMAT, SC_PATTERN_PARSE }; /* each allows other letters */

/* spark.sql.legacy.timeParserPolicy. EXCEPTION: text that only the old parser takes is an error, told by sc_pattern_fail. */
enum sc_pattern_policy { SC_PATTERN_CORRECTED, SC_PATTERN_EXCEPTION, SC_PATTERN_LEGACY };
bool sc_pattern_policy_of(struct sc_str name, enum sc_pattern_policy *ret); /* any case */

struct sc_pattern_env {
    const struct sc_zone *zone; /* the session's; must outlive the pattern */
    enum sc_pattern_policy policy;
    bool ntz; /* for timestamps without time zone, which Spark 2 had not: its patterns are none, in any policy */
};

/* The pattern lives in `a`. INVALID_DATETIME_PATTERN and its sub-classes when it is none; INCONSISTENT_BEHAVIOR_CROSS_VERSION
 * when it was one in Spark 2. */
struct sc_error *sc_pattern_open(struct sc_arena *a, struct sc_str pattern, enum sc_pattern_use use, const struct sc_pattern_env *env,
                                 const struct sc_pattern **ret);

/* The most bytes that a formatted value takes. */
size_t sc_pattern_room(const struct sc_pattern *p);
/* Writes a moment as the session's zone has it; returns how many bytes. */
size_t sc_pattern_format(const struct sc_pattern *p, int64_t utc_us, char *out);
/* Writes a wall clock: a timestamp without time zone, or a date (days × SC_DAY_US). */
size_t sc_pattern_format_local(const struct sc_pattern *p, int64_t local_us, char *out);

enum sc_pattern_as {
    SC_PATTERN_DATE,        /* days */
    SC_PATTERN_TIMESTAMP,   /* microseconds UTC; a zone in the text counts before the session's */
    SC_PATTERN_NTZ,         /* microseconds of the wall clock; a zone in the text is ignored */
    SC_PATTERN_NTZ_STRICT,  /* the same, but text with a zone is none */
    SC_PATTERN_TIME,        /* nanoseconds of the day */
};

struct sc_pattern_fail {
    bool upgrade;   /* policy EXCEPTION, and Spark 2 read it: INCONSISTENT_BEHAVIOR_CROSS_VERSION.PARSE_DATETIME_BY_NEW_PARSER */
    char why[400];  /* Java's words: "Text 'x' could not be parsed at index 0" */
};

/* The whole text as one value. False when it is none; then *fail tells why unless it is NULL (cheaper). `zones` keeps what zone
 * names in the text led to; one thread at a time; NULL: they are loaded for each value. */
bool sc_pattern_parse(const struct sc_pattern *p, struct sc_str s, enum sc_pattern_as as, struct sc_zone_cache *zones, int64_t *ret,
                      struct sc_pattern_fail *fail);

/* The row-level error for a value that does not parse: CANNOT_PARSE_TIMESTAMP (CANNOT_PARSE_TIME is the caller's), or the
 * upgrade's. `function` is what would give null instead: "try_to_timestamp". */
struct sc_error *sc_pattern_error(const struct sc_pattern_fail *fail, struct sc_str s, const char *function);

#endif
