/* A stage as bytes. Fixed integers are little-endian, all others varints (base/buf.h).
 *
 *   "SCP1" | u32 version | u32 length of the body | u64 XXH3 of the body | body
 *   body:  id, output, n_partitions, flags, excluded optimizations, output keys, sort keys, plan
 *   plan:  op, id, pinned, estimate, output schema, number of children, what the operator has (encode.c), then its children
 *
 * Decoding goes in two steps: decode.c reads structures that are whole in themselves; check.c makes sure that they fit
 * together, so that an executor may trust ordinals, types and counts. */
#ifndef SC_PLAN_CODE_H
#define SC_PLAN_CODE_H

#include "base/buf.h"
#include "plan.h"

#define SC_PLAN_MAGIC "SCP1"
#define SC_PLAN_VERSION 6u
#define SC_PLAN_HEAD 20u        /* bytes before the body */
#define SC_PLAN_NODES_MAX 65536u /* and ids below it: they index metrics */
#define SC_PLAN_PARTS_MAX 65536u

enum { SC_STAGE_DETERMINATE = 1, SC_STAGE_GANG = 2 };

/* How many children an operator has; -1: any number, at least one. */
int sc_op_children(enum sc_op op);
/* NULL when the stage is consistent; else why it is not. Static text. */
const char *sc_stage_check(const struct sc_stage *s);

#endif
