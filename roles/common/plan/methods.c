#include "methods.h"

const struct sc_op_methods *sc_op_methods(const struct sc_plan *n) {
    static const struct sc_op_methods *const table[SC_OP_COUNT] = {
#define SC_OP(id, name, children) NULL,
#define SC_OP_METHODS(id, name, children, methods) &(methods),
#include "ops.def"
#undef SC_OP
    };
    return table[n->op];
}
