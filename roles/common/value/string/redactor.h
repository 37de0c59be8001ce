/* What spark.sql.redaction.string.regex hides in statements and plans. One thread at a time. */
#ifndef SC_STRING_REDACTOR_H
#define SC_STRING_REDACTOR_H

#include "roles/common/conf/conf.h"

struct sc_regex; /* regex.h */

#define SC_SQL_STRING_REGEX "spark.sql.redaction.string.regex"
#define SC_STRING_REGEX "spark.redaction.string.regex"

struct sc_redactor {        /* zeroed but for `pattern` */
    const char *pattern;    /* borrowed; NULL: nothing is hidden */
    struct sc_regex *regex; /* opened at the first use */
};

/* The pattern of the first of those two settings that is set; NULL if there is none, or no `conf`. */
const char *sc_string_pattern(const struct sc_conf *conf);
/* `text` itself, or a NUL-terminated copy in `a` with SC_REDACTED for each match. Any failure hides all of it. */
struct sc_str sc_redactor_apply(struct sc_redactor *r, struct sc_arena *a, struct sc_str text);
void sc_redactor_close(struct sc_redactor *r);
/* The last two for one text. */
struct sc_str sc_redact_matches(struct sc_arena *a, const char *pattern, struct sc_str text);

#endif
