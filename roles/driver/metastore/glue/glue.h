/* Glue's Data Catalog. Threading, memory and errors are those of ../metastore.h. */
#ifndef SC_METASTORE_GLUE_H
#define SC_METASTORE_GLUE_H

#include "roles/driver/metastore/metastore.h"

/* Completes *m, which has its `env`. */
struct sc_error *sc_glue_open(struct sc_metastore *m);

#endif
