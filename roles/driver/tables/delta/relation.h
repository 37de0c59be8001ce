/* A version or a change feed as a relation. Threading and memory are those of tables/provider.h. */
#ifndef SC_DELTA_RELATION_H
#define SC_DELTA_RELATION_H

#include "changes.h"

/* All but the name and `latest`. `changes` is NULL for the snapshot's own rows. It borrows the snapshot. */
struct sc_error *sc_delta_relation(struct sc_delta_table *d, const struct sc_delta_snapshot *snapshot,
                                   const struct sc_delta_changes *changes, struct sc_relation *ret);
/* The provider's method. */
struct sc_error *sc_delta_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply);

#endif
