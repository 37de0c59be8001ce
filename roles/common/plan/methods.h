/* What is particular to one physical operator: how its members of struct sc_plan are serialized, validated and shown.
 * All methods are required, and pure. */
#ifndef SC_PLAN_METHODS_H
#define SC_PLAN_METHODS_H

#include "base/buf.h"
#include "plan.h"

struct sc_op_methods {
    void (*encode)(const struct sc_plan *n, struct sc_buf *b);
    /* Reads untrusted bytes into `a`; n->out is set, the children are not. Malformed input sets r->failed. Returns
     * false when out of memory. */
    bool (*decode)(struct sc_plan *n, struct sc_arena *a, struct sc_reader *r);
    /* Returns NULL when n is consistent with its children, else a static reason. Executors trust what passes. */
    const char *(*check)(const struct sc_plan *n);
    /* Appends what follows the operator's name in EXPLAIN; sets b->failed when out of memory. */
    void (*explain)(const struct sc_plan *n, struct sc_arena *a, struct sc_buf *b);
    /* Does it return the same rows when a task runs again on the same input rows, in whatever order those arrive? */
    bool (*is_deterministic)(const struct sc_plan *n);
};

#define SC_OP(id, name, children)
#define SC_OP_METHODS(id, name, children, methods) extern const struct sc_op_methods methods;
#include "ops.def"
#undef SC_OP

/* NULL for the operators that encode.c, decode.c, check.c and explain.c handle themselves. */
const struct sc_op_methods *sc_op_methods(const struct sc_plan *n);

/* For `check`: does every column that e refers to exist in `in`, with that type? */
bool sc_plan_expr_fits(const struct sc_expr *e, const struct sc_schema *in);
/* For `check`: does `out` begin with the columns of `in`? */
bool sc_plan_starts_with(const struct sc_schema *out, const struct sc_schema *in);

#endif
