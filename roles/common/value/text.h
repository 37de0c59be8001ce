/* Single values from and to text, in Spark's spelling: what casts, result printing, literals and text formats share.
 * Pure; any thread. Writers put at most SC_TEXT_MAX bytes, no NUL, and return how many. Parsers take the whole string,
 * blanks around it allowed where Spark's CAST allows them, and return false when it is not such a value. */
#ifndef SC_EXPR_TEXT_H
#define SC_EXPR_TEXT_H

#include "roles/common/column/type.h"

#define SC_TEXT_MAX 160u

struct sc_zone; /* zone.h; NULL is UTC */

size_t sc_text_i64(char *out, int64_t v);
size_t sc_text_digits(char *out, uint64_t v, unsigned width); /* with leading zeros up to that width, at most 20 */
size_t sc_text_decimal(char *out, sc_i128 unscaled, unsigned scale); /* 1234, 2 -> "12.34" */
/* As Java's BigDecimal.toString: with an exponent below 1E-6, so 12, 9 -> "1.2E-8" and 0, 9 -> "0E-9". */
size_t sc_text_decimal_scientific(char *out, sc_i128 unscaled, unsigned scale);
size_t sc_text_f64(char *out, double v); /* as Java: "1.0", "1.0E10", "NaN", "-Infinity"; float_text.c has its digits */
size_t sc_text_f32(char *out, float v);
size_t sc_text_date(char *out, int32_t days);
size_t sc_text_timestamp(char *out, int64_t micros, const struct sc_zone *zone); /* 2024-02-29 12:00:00.5 */
size_t sc_text_time(char *out, int64_t nanos);
/* from and to: the type's units. ansi: INTERVAL '1-2' YEAR TO MONTH; otherwise as the spark-sql command shows it: 1-2. */
size_t sc_text_interval_ym(char *out, int32_t months, unsigned from, unsigned to, bool ansi);
size_t sc_text_interval_dt(char *out, int64_t micros, unsigned from, unsigned to, bool ansi);
size_t sc_text_interval(char *out, struct sc_interval v); /* 1 years 2 months 3 days 4.5 seconds */

bool sc_parse_bool(struct sc_str s, bool *ret);   /* t true y yes 1, f false n no 0, any case */
bool sc_parse_i64(struct sc_str s, bool fraction, int64_t *ret); /* sign and digits; with fraction, ".5" after them is cut off */
bool sc_parse_f64(struct sc_str s, double *ret);  /* also NaN, Infinity, 1e5, 1.5d */
/* Rounds half away from zero to `scale`. Takes exponents. False also when it does not fit `precision` digits, with
 * *ret_overflow set. */
bool sc_parse_decimal(struct sc_str s, unsigned precision, unsigned scale, sc_i128 *ret, bool *ret_overflow);
bool sc_parse_date(struct sc_str s, int32_t *ret_days); /* yyyy[-M[-d]], anything after a blank or T */
/* [yyyy-M-d][T| ][H:m[:s[.f]]][zone]. Text without a zone is local to `zone`, without a date of today. */
bool sc_parse_timestamp(struct sc_str s, const struct sc_zone *zone, int64_t *ret_micros);
/* The wall clock; a zone in the text is ignored unless refuse_zone. */
bool sc_parse_timestamp_ntz(struct sc_str s, bool refuse_zone, int64_t *ret_micros);
bool sc_parse_time(struct sc_str s, int64_t *ret_nanos); /* H[:m[:s[.f]]] [AM|PM] */
/* '1-2', with or without the words INTERVAL … YEAR TO MONTH around it, which must then be the type's units. */
bool sc_parse_interval_ym(struct sc_str s, unsigned from, unsigned to, int32_t *ret_months);
bool sc_parse_interval_dt(struct sc_str s, unsigned from, unsigned to, int64_t *ret_micros);
bool sc_parse_interval(struct sc_str s, struct sc_interval *ret); /* [interval] 1 year 2 days … */

#endif
