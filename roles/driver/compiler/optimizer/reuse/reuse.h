/* Optimizing a query that has shared subplans (subplan.h).
 *
 * The query and the bodies of its subplans are its parts. sc_parts_prepare rewrites them from the query downwards, so
 * that each body computes only what its readers need. Then the caller goes upwards: it finishes a part, and gives it
 * the relation that later parts will read in its place, whose statistics decide their join order.
 *
 * Pure; everything lives in the arena given. */
#ifndef SC_OPTIMIZER_REUSE_H
#define SC_OPTIMIZER_REUSE_H

#include "roles/driver/compiler/optimizer/cost.h"
#include "roles/driver/compiler/subplan.h"

struct sc_shared_part {
    const struct sc_subplan *subplan; /* NULL: the query */
    const struct sc_logical *plan;    /* NULL: nothing reads it any more */
    struct sc_opt opt;
    SC_VEC(struct sc_exprs) readers; /* the predicates of each; SC_X_COLUMN is a position in the subplan's leaf */
    struct sc_exprs common;          /* those that all have: the body applies them in their place */
    uint32_t n_readers;              /* that are left in the end */
    bool *is_read;                   /* by column of the leaf */
    uint32_t *positions;             /* likewise: where the plan's output has it */
    const struct sc_relation *rows;  /* set by the caller; has the columns of the plan */
};

struct sc_parts {
    struct sc_arena *a;
    const struct sc_compile_env *env;
    const struct sc_logical *query;      /* as analyzed */
    SC_VEC(struct sc_shared_part *) all; /* each after those that it reads, so the query is last */
    struct sc_map by_subplan;
};

/* `query` is analyzed. */
struct sc_error *sc_parts_prepare(struct sc_arena *a, const struct sc_logical *query, const struct sc_compile_env *env,
                                  struct sc_parts *ret);
/* Makes part->plan what sc_optimize would return. The parts before it must have their `rows`. */
struct sc_error *sc_parts_finish(struct sc_parts *parts, struct sc_shared_part *part);
/* The size and columns of a finished part, as far as they can be estimated. */
struct sc_error *sc_part_estimate(struct sc_shared_part *part, const struct sc_relation **ret);

#endif
