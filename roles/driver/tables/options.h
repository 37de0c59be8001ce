/* Options of streaming sources and sinks. Keys ignore case, and the last of equal ones counts. */
#ifndef SC_TABLES_OPTIONS_H
#define SC_TABLES_OPTIONS_H

#include "base/error.h"
#include "base/warn.h"
#include "roles/common/conf/option.h"

#define SC_CHECKPOINT_OPTION "checkpointLocation"

struct sc_stream_options { /* borrowed */
    const char *owner;     /* for messages: "the rate source" */
    const struct sc_option *v;
    uint32_t n;
};

struct sc_str sc_stream_option(const struct sc_stream_options *o, const char *key); /* .p NULL: it is absent */
/* These leave *ret as it is if the option is absent. STREAM_OPTION if it is not valid. */
struct sc_error *sc_stream_option_int(const struct sc_stream_options *o, const char *key, int64_t min, int64_t max,
                                      int64_t *ret);
struct sc_error *sc_stream_option_bool(const struct sc_stream_options *o, const char *key, bool *ret);
struct sc_error *sc_stream_option_error(const struct sc_stream_options *o, const char *key, const char *reason);
/* Warns about each option that is neither in `known`, which ends with NULL, nor SC_CHECKPOINT_OPTION. */
void sc_stream_options_check(const struct sc_stream_options *o, const struct sc_warner *warner,
                             const char *const *known);

/* A decimal integer, and nothing else. */
bool sc_stream_parse_int(struct sc_str text, int64_t *ret);

#endif
