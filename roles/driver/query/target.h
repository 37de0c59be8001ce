/* What EXPLAIN adds for a statement that writes. Threading and memory are those of session/run.h. */
#ifndef SC_QUERY_TARGET_H
#define SC_QUERY_TARGET_H

#include "roles/driver/session/run.h"

/* The target, and for each table of the analyzed plan how many of its files are skipped. It lists all of them. */
struct sc_error *sc_explain_target(struct sc_run *x, const char *target, const struct sc_logical *analyzed,
                                   const char **ret);

#endif
