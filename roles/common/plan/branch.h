/* One branch of a stage's unions on its own, for a task that runs no other. */
#ifndef SC_PLAN_BRANCH_H
#define SC_PLAN_BRANCH_H

#include "plan.h"

/* Makes *root a plan in which each union above the node `id` has only the child that leads to it. The nodes on that
 * path are copied to `a`, and the others are shared. The id is untrusted: PROTOCOL if no node has it. */
struct sc_error *sc_plan_keep_branch(struct sc_arena *a, uint32_t id, struct sc_plan **root);

#endif
