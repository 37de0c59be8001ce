/* Iceberg's catalogs under a trial. Threading and memory are those of tables/provider.h. */
#ifndef SC_ICEBERG_TRIAL_H
#define SC_ICEBERG_TRIAL_H

#include "kinds.h"

/* Makes an open catalog keep its changes in the trial. Those in files or in a metastore do so by themselves. */
void sc_iceberg_wrap_in_trial(struct sc_open_catalog *catalog);

#endif
