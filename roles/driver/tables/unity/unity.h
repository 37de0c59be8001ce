/* Unity Catalog as a named catalog. Threading and memory are those of session/run.h. */
#ifndef SC_UNITY_H
#define SC_UNITY_H

#include "roles/driver/session/catalogs.h"

/* Sets the methods of a catalog that has its name and options. No request is sent. */
void sc_unity_catalog_open(struct sc_open_catalog *catalog);

#endif
