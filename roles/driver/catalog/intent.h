/* Private to the directory: a change of several steps is written down first, so that the next holder of the catalog's
 * lock can finish it. Both functions require the exclusive lock, and leave the catalog's memory alone. */
#ifndef SC_CATALOG_INTENT_H
#define SC_CATALOG_INTENT_H

#include "warehouse.h"

#define SC_INTENT_FILE "intent"

/* Carries the change out; a catalog in memory has no intent and no entries on disk. If this fails after the change's
 * `decide`, the change is completed by the next recovery. */
struct sc_error *sc_intent_run(struct sc_warehouse *w, const struct sc_change *change, const struct sc_locker *l,
                               enum sc_commit_outcome *ret);
/* Completes the change of a dead process if its evidence exists, and else forgets it. If it cannot store the entries,
 * *ret_unfinished, in `a`, is the change. */
struct sc_error *sc_intent_recover(struct sc_arena *a, struct sc_warehouse *w, const struct sc_locker *l,
                                   struct sc_change *ret_unfinished);

#endif
