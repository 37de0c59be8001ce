/* The system properties that a driver's JVM would have. Any thread. */
#ifndef SC_CONF_SYSTEM_H
#define SC_CONF_SYSTEM_H

#include "conf.h"

/* From the driver's -D options, the application's settings, and the machine. *ret is in `a`, in `c` or static; NULL if
 * there is no such property, as for those that would describe a JVM. */
struct sc_error *sc_system_property(struct sc_arena *a, const struct sc_conf *c, const char *name, const char **ret);

#endif
