/* Whether an application has a Hive metastore or Glue as its catalog, and what it then needs at its start. */
#ifndef SC_CMD_METASTORE_H
#define SC_CMD_METASTORE_H

#include "roles/driver/catalog/external/external.h"
#include "roles/driver/cluster/manager.h"

/* Before the site files are read: warns if the application names a metastore, but has no Hive support. */
void sc_metastore_warn_unused(const struct sc_warner *warner, const struct sc_conf *conf);
/* After they are read. With `is_preferred`, as in spark-sql, a metastore is used without Hive support being asked for.
 * If one is used, its warehouse becomes the default. */
struct sc_error *sc_metastore_choose(struct sc_conf *conf, bool is_preferred);
/* For an application with Hive support. Borrows `conf`, and sends nothing. */
struct sc_error *sc_metastore_attach(struct sc_catalog *catalog, const struct sc_conf *conf, bool *ret_has_one);
/* Gives a driver on YARN that will have no ticket the token of a metastore with Kerberos, in `a`. Not getting one is
 * only a warning, since the application may not need it. */
struct sc_error *sc_metastore_delegate(struct sc_arena *a, struct sc_manager_context *context);

#endif
