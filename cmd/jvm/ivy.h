/* Downloads packages with the Ivy among Spark's jars, in a JVM of its own (contrib/java/sparkc/packages). Any thread or
 * process; it blocks. */
#ifndef SC_CMD_JVM_IVY_H
#define SC_CMD_JVM_IVY_H

#include "base/cancel.h"
#include "roles/common/conf/conf.h"

/* `packages` is a comma-separated list of coordinates, or one ivy:// URI. *ret, in `a`, has the absolute path of each
 * JAR, followed by a newline. No JVM starts if the same request for fixed versions has succeeded before and its files
 * still exist. `cancel` may be NULL. Errors: PACKAGE_NOT_RESOLVED, JAVA_SETUP. */
struct sc_error *sc_ivy_resolve(struct sc_arena *a, const struct sc_conf *conf, const char *packages,
                                const struct sc_cancel *cancel, const char **ret);

#endif
