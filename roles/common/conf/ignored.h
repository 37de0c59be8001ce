/* Warnings about settings that sparkc accepts but does not act on. */
#ifndef SC_CONF_IGNORED_H
#define SC_CONF_IGNORED_H

#include "base/warn.h"
#include "conf.h"

/* Warns if the key is not implemented and the value is not its default, or if the key looks like a misspelling of a
 * known one. The value is never shown: it may be a secret. */
void sc_conf_warn_ignored(const struct sc_warner *w, struct sc_str key, struct sc_str value);
/* The same for every key that a layer of `c` sets and no higher layer overrides. */
void sc_conf_warn_all_ignored(const struct sc_warner *w, const struct sc_conf *c);

/* Like sc_conf_find, but it also knows the `spark.sql.` keys whose values are not checked. Those have no type. */
const struct sc_conf_info *sc_conf_find_documented(struct sc_str key);

#endif
