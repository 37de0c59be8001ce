/* How values look in text formats: the options that CSV, JSON and XML have in common, for files and for functions alike.
 * https://spark.apache.org/docs/latest/sql-data-sources-json.html and its neighbours. */
#ifndef SC_EXPR_FORMS_H
#define SC_EXPR_FORMS_H

#include "base/buf.h"
#include "detected.h"
#include "roles/common/conf/option.h"
#include "roles/common/value/datetime/pattern.h"
#include "roles/common/column/short_string.h"
#include "roles/common/column/vector.h"

enum sc_mode { SC_PERMISSIVE, SC_DROPMALFORMED, SC_FAILFAST }; /* what becomes of malformed records */

struct sc_forms {
    const struct sc_zone *zone;
    const struct sc_pattern *date, *timestamp, *ntz, *time; /* NULL: as CAST reads, and in ISO 8601 */
    struct sc_str corrupt; /* the column that takes malformed records */
    uint8_t mode;          /* enum sc_mode */
    uint8_t binary;        /* enum sc_print_as: how bytes are written; SC_PRINT_CAST when no one has said it */
    bool fallback;         /* texts that do not fit a pattern are read as CAST does */
    bool refuses_fallback; /* enableDateTimeParsingFallback is given as false */
    bool is_legacy;        /* SC_FORMS_POLICY */
    bool infers_time, infers_ntz; /* SC_FORMS_TIME_TYPE, SC_FORMS_TIMESTAMP_TYPE */
    bool has_iso_dates;    /* what is read as a date can be read as a timestamp too */
    bool keep_identifiers; /* SC_DETECTED_IDENTIFIERS */
    struct sc_str variant; /* singleVariantColumn: the only column, which has each record as it is; empty: none */
    struct sc_str locale;  /* empty: en-US */
    const struct sc_number_symbols *numbers; /* of decimals in that locale; NULL: 1,234.5 */
};

struct sc_forms_env {
    struct sc_arena *a;        /* what the options hold lives here; they refer to their texts */
    struct sc_str zone_name;   /* the session's */
    enum sc_pattern_policy policy;
    bool writing;
    const struct sc_type *type; /* what is read or written; NULL: any types */
    struct sc_detected detected; /* of the files that are read */
};

#define SC_FORMS_POLICY "spark.sql.legacy.timeParserPolicy" /* taken among the options, as SC_PRINT_STYLE is: it has none of its own */

#define SC_FORMS_TIME_TYPE "spark.sql.timeType.enabled"     /* likewise */
#define SC_FORMS_TIMESTAMP_TYPE "spark.sql.timestampType"

/* The common options; unknown ones are left alone. `name` of the format is for messages. */
struct sc_error *sc_forms_read(const struct sc_forms_env *env, const struct sc_option *o, uint32_t n, struct sc_forms *ret);

/* Which of a file's columns that are read takes malformed records; UINT32_MAX: none. Alone it cannot be read: nothing would be parsed. */
struct sc_error *sc_forms_corrupt(struct sc_arena *a, const struct sc_forms *f, const struct sc_schema *s, uint32_t *ret);

/* The schema that singleVariantColumn asks for, in `a`. */
struct sc_error *sc_forms_variant_schema(struct sc_arena *a, const struct sc_forms *f, struct sc_schema *ret);

/* Helpers for the formats' own options. */
struct sc_error *sc_option_bad(const struct sc_option *o, const char *reason);
struct sc_error *sc_option_bool(const struct sc_option *o, bool *ret);
struct sc_error *sc_option_number(const struct sc_option *o, int64_t min, int64_t max, int64_t *ret);
/* The last option of that name, case ignored; NULL when there is none. */
const struct sc_option *sc_option_find(const struct sc_option *o, uint32_t n, const char *key);
bool sc_option_is_on(const struct sc_option *o, uint32_t n, const char *key); /* is it there, and "true"? */

/* Dates, times, timestamps and intervals from text. False when it is none, or not such a type. *to: of the type's usual physical type. */
bool sc_forms_parse(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, struct sc_zone_cache *zones, void *to);
/* The same for every type that is not nested; strings refer to s. */
bool sc_forms_value(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, struct sc_zone_cache *zones, void *to);
/* yyyy-MM-dd exactly, which nearly every date is. */
bool sc_forms_plain_date(struct sc_str s, int32_t *ret_days);
/* Whole numbers as Java reads them: a sign and digits, no blanks. */
bool sc_forms_int(struct sc_str s, int64_t *ret);
/* Stores v in the type's width; false when it does not fit. */
bool sc_forms_store_int(const struct sc_type *t, int64_t v, void *to);
/* Decimals may have commas, but no blanks around them. */
static inline bool sc_forms_bare(struct sc_str s) { return s.n && (unsigned char)s.p[0] > ' ' && (unsigned char)s.p[s.n - 1] > ' '; }
bool sc_forms_decimal(const struct sc_type *t, struct sc_str s, void *to);
/* A decimal as the option `locale` spells it. */
bool sc_forms_local_decimal(const struct sc_forms *f, const struct sc_type *t, struct sc_str s, void *to);

/* Appends the value of a row that is not null and not nested: numbers, dates, … as text formats write them. */
void sc_forms_put(const struct sc_forms *f, struct sc_buf *out, const struct sc_vec *v, uint32_t row);

#endif
