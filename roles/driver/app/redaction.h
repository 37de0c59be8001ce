/* Settings as SET, the web UI and the event log show them. One thread at a time. */
#ifndef SC_APP_REDACTION_H
#define SC_APP_REDACTION_H

#include "roles/common/conf/conf.h"

struct sc_regex; /* roles/common/value/string/regex.h */

/* That of spark.redaction.regex, for sc_regex_close; CONFIG_INVALID. *ret NULL: it is the default, whose words
 * sc_is_secret_name knows without a regular expression library. */
struct sc_error *sc_redaction_pattern(const struct sc_conf *conf, struct sc_regex **ret);
/* Is the whole value to be hidden? Other values may still have credentials that sc_redact_text finds. */
bool sc_is_secret_setting(struct sc_arena *a, struct sc_regex *pattern, struct sc_str key, struct sc_str value);

/* CONFIG_INVALID if the key is one of those in redactor.h, and the value is not a regular expression. */
struct sc_error *sc_string_pattern_check(struct sc_str key, struct sc_str value);

#endif
