#include "logical.h"

const struct sc_logical_info *sc_logical_info(const struct sc_logical *n) {
    static const struct sc_logical_info table[] = {
#define SC_LOGICAL(id, name, sql, output, input, order, traits, expressions) \
    {name, sql, SC_L_OUTPUT_##output, SC_L_INPUT_##input, SC_L_ORDER_##order, traits},
#include "logical_ops.def"
#undef SC_LOGICAL
    };
    return &table[n->op];
}

bool sc_logical_is(const struct sc_logical *n, enum sc_logical_trait trait) {
    return (sc_logical_info(n)->traits & trait) != 0;
}

uint32_t sc_logical_first_own(const struct sc_logical *n) {
    return sc_logical_info(n)->output == SC_L_OUTPUT_OWN ? 0 : n->children[0]->n_out;
}
