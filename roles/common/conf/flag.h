/* Settings that code reads by name, because keys.def does not have them or their default depends on the query. */
#ifndef SC_CONF_FLAG_H
#define SC_CONF_FLAG_H

#include "conf.h"

/* Case and surrounding blanks do not count. `otherwise` stands for a key that is not set, a value that is neither true
 * nor false, and a `c` that is NULL. */
bool sc_conf_flag(const struct sc_conf *c, const char *key, bool otherwise);
/* A count or size in bytes, and a real number. `otherwise` stands for a key that is not set, whatever its default is.
 */
int64_t sc_conf_size(const struct sc_conf *c, const char *key, int64_t otherwise);
double sc_conf_real(const struct sc_conf *c, const char *key, double otherwise);

#endif
