/* Fails the statements that an unimplemented setting or option would affect: the rows SC_DECIDES and SC_OPTION_DECIDES
 * of base/settings/protections.def. Pure; any thread. */
#ifndef SC_CONF_USES_H
#define SC_CONF_USES_H

#include "roles/common/conf/conf.h"
#include "roles/common/conf/option.h"

enum sc_use_kind {
    SC_USE_SAYS = 1,  /* SQL text */
    SC_USE_CALLS = 2, /* a function */
    SC_USE_NAMES = 4, /* a table or view of spark_catalog */
    SC_USE_READS = 8, /* a table, a path or another source */
    SC_USE_WRITES = 16,
    SC_USE_STREAMS = 32,
};

struct sc_use {
    enum sc_use_kind kind;
    const struct sc_conf *conf; /* may be NULL */
    struct sc_option_list {
        const struct sc_option *v;
        uint32_t n;
    } lists[4]; /* of options and properties */
};

/* Is any row of that kind asked for? Usually not, and then nobody needs to work out the traits. */
bool sc_use_is_in_doubt(const struct sc_use *use);
/* `traits` are words, separated by spaces, that say what is used. The keys of the options count as traits too.
 * UNSUPPORTED_FEATURE names the setting, but not its value. */
struct sc_error *sc_use_check(const struct sc_use *use, struct sc_str traits);
/* Does this setting, with this value, fail some statements? */
bool sc_setting_decides(struct sc_str key, struct sc_str value);
bool sc_option_decides(struct sc_str key); /* with some value */

#endif
