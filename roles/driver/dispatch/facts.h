/* Private to the directory. */
#ifndef SC_DISPATCH_FACTS_H
#define SC_DISPATCH_FACTS_H

#include "roles/driver/session/run.h"

/* sc_dispatcher.find_facts */
struct sc_error *sc_run_find_facts(struct sc_run *x, const struct sc_analysis *an);

#endif
