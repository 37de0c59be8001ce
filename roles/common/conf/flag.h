/* Boolean settings that code reads by name, because keys.def does not have them. */
#ifndef SC_CONF_FLAG_H
#define SC_CONF_FLAG_H

#include "conf.h"

/* Case and surrounding blanks do not count. `otherwise` stands for a key that is not set, a value that is neither true
 * nor false, and a `c` that is NULL. */
bool sc_conf_flag(const struct sc_conf *c, const char *key, bool otherwise);

#endif
