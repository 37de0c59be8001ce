/* A task's splits, dealt out to the scans of its stage. */
#ifndef SC_EXECUTOR_SPLITS_H
#define SC_EXECUTOR_SPLITS_H

#include "roles/common/plan/plan.h"

/* If the splits name their scans (sc_stage.splits), *ret is a copy of the stage, in `a`, in which each scan has its own
 * splits and filters for its key range. Else *ret is NULL: they are all for its only scan. The splits are borrowed and
 * untrusted. */
struct sc_error *sc_stage_with_splits(struct sc_arena *a, const struct sc_stage *stage, const struct sc_split *splits,
                                      uint32_t n, const struct sc_stage **ret);

#endif
