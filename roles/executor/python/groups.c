#include "groups.h"

/* Plans are at most SC_PLAN_DEPTH_MAX deep. */
static bool collects_lists(const struct sc_plan *n) {
    if (n->op == SC_OP_AGGREGATE || n->op == SC_OP_WINDOW)
        for (uint32_t c = 0; c < n->out.n; c++)
            if (n->out.fields[c].type->id == SC_T_ARRAY)
                return true;
    for (uint32_t i = 0; i < n->n_children; i++)
        if (collects_lists(n->children[i]))
            return true;
    return false;
}

/* The lowest one. */
static const struct sc_plan *find_function_of_groups(const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++) {
        const struct sc_plan *below = find_function_of_groups(n->children[i]);
        if (below)
            return below;
    }
    return n->op == SC_OP_PYTHON && collects_lists(n) ? n : NULL;
}

struct sc_error *sc_python_blame_groups(const struct sc_plan *root, size_t limit_bytes, struct sc_error *e) {
    const struct sc_plan *python = e && e->cls == SC_E_MEMORY_LIMIT ? find_function_of_groups(root) : NULL;
    if (!python)
        return e;
    const char *group = SC_F("a group of rows for the function " SC_STR_FMT, SC_STR_ARG(python->python.name));
    return sc_error_because(SC_ERR(VALUE_MEMORY, {"functionName", group}, {"limitBytes", SC_F("%zu", limit_bytes)}), e);
}
