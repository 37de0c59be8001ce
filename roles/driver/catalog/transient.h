/* A catalog that is meant to last, in the working directory of a driver in cluster deploy mode, which does not. It
 * takes no entries, so an application that only enables Hive support still runs. */
#ifndef SC_CATALOG_TRANSIENT_H
#define SC_CATALOG_TRANSIENT_H

#include "catalog.h"

/* Of the environment: that directory. The application may have changed to another when it opens the catalog. */
#define SC_DRIVER_DIRECTORY_VARIABLE "SPARKC_DRIVER_DIRECTORY"

/* Right after sc_catalog_open. `driver_directory` is NULL in client mode. */
struct sc_error *sc_catalog_note_transient(struct sc_catalog *c, const char *driver_directory);
/* TRANSIENT_CATALOG if it is such a catalog. */
struct sc_error *sc_catalog_refuse_transient(struct sc_catalog *c);

#endif
