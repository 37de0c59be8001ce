/* The options of a table, on their way to its format. For the driver. */
#ifndef SC_FORMATS_OPTIONS_H
#define SC_FORMATS_OPTIONS_H

#include "base/arena.h"
#include "base/warn.h"
#include "roles/common/conf/conf.h"
#include "roles/common/conf/option.h"

/* Warns about each option that `format` ignores. A format that options.def does not name takes any option. */
void sc_options_check_names(const struct sc_warner *warner, struct sc_str format, const struct sc_option *options,
                            uint32_t n);

/* Is it an option of that format, whether or not it has an effect? */
bool sc_format_knows_option(struct sc_str format, struct sc_str name);

/* The options whose names begin with "orc.", from 0 on; NULL after the last. */
const char *sc_options_of_orc_library(size_t i);

/* Replaces *options by a longer array in `a`. Copies the key and the value. */
struct sc_error *sc_options_append(struct sc_arena *a, struct sc_option **options, uint32_t *n, struct sc_str key,
                                   struct sc_str value);

/* Appends the session's settings that CSV, JSON, XML, text and ORC take as options, unless the options are there
 * already. `conf` may be NULL. */
struct sc_error *sc_options_add_settings(struct sc_arena *a, const struct sc_conf *conf, struct sc_str format,
                                         struct sc_option **options, uint32_t *n);

/* The system_zone of a format's hints, in `a`; empty if it needs none. `conf` may be NULL. */
struct sc_error *sc_format_system_zone(struct sc_arena *a, const struct sc_conf *conf, struct sc_str format,
                                       struct sc_str *ret);

/* Must a scan read all columns, because a value in any of them can make a record malformed? */
bool sc_options_forbid_pruning(struct sc_str format, const struct sc_option *options, uint32_t n);

#endif
