/* Subplans that a statement uses more than once are computed once, as datasets that last as long as its result. */
#ifndef SC_CACHE_REUSE_H
#define SC_CACHE_REUSE_H

#include "dataset.h"

struct sc_parts; /* compiler/optimizer/reuse/reuse.h */

/* As sc_optimize, for a plan that sc_datasets_bind has returned. With SC_READ_FILL it runs a job for each shared
 * subplan and for the iterations of large recursions (recursion.h), and fails with DATASET_LOST if the rows of one are
 * lost meanwhile. `ret_parts` may be NULL. All that is returned lives in the statement's arena. */
struct sc_error *sc_reuse_optimize(struct sc_run *x, const struct sc_logical *plan, enum sc_read_mode mode,
                                   const struct sc_logical **ret, const struct sc_parts **ret_parts);
/* EXPLAIN's sections for the shared subplans; empty if there are none. */
struct sc_error *sc_reuse_explain(struct sc_run *x, const struct sc_parts *parts, const char **ret);

/* ---- repeats.c ---- */

/* The plan with references (compiler/subplan.h) in place of the equal subplans that are cheaper to compute once; the
 * plan itself if there are none. *ret_had_references: the analyzer has made some. */
struct sc_error *sc_share_repeats(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                                  const struct sc_cancel *cancel, const struct sc_logical **ret,
                                  bool *ret_had_references);

#endif
