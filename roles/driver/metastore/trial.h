/* A metastore under a trial (net/store/trial/trial.h): it reads the server, and keeps its changes in the trial. */
#ifndef SC_METASTORE_TRIAL_H
#define SC_METASTORE_TRIAL_H

#include "metastore.h"

/* Puts itself in front of the open client of *m, whose storage is a trial's. */
struct sc_error *sc_metastore_wrap_in_trial(struct sc_metastore *m);

#endif
