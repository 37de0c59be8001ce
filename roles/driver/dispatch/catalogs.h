/* Private to the directory. */
#ifndef SC_DISPATCH_CATALOGS_H
#define SC_DISPATCH_CATALOGS_H

#include "roles/driver/session/catalogs.h"

/* sc_dispatcher.open_catalog */
struct sc_error *sc_run_open_catalog(struct sc_run *x, struct sc_str class_name, struct sc_open_catalog *catalog);

#endif
