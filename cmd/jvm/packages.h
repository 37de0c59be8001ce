/* The packages of an application's sessions. Each request is resolved once, when it is first made; one that has failed
 * is tried again. Any thread. */
#ifndef SC_CMD_JVM_PACKAGES_H
#define SC_CMD_JVM_PACKAGES_H

#include "roles/common/conf/conf.h"
#include "roles/driver/session/languages/java.h"

/* `conf` is borrowed until sc_packages_free. */
struct sc_error *sc_packages_new(const struct sc_conf *conf, struct sc_package_resolver **ret);
void sc_packages_free(struct sc_package_resolver *resolver); /* NULL is fine */

#endif
