/* The frequent values of the columns that a plan's estimates depend on, from small samples of local files. */
#ifndef SC_TABLES_FREQUENT_H
#define SC_TABLES_FREQUENT_H

#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/run.h"

/* Sets relation.frequent in a copy of a plan that has a join. A column that cannot be read gets no list. */
struct sc_error *sc_run_find_frequent(struct sc_run *x, struct sc_opt *o, const struct sc_logical **plan);

#endif
