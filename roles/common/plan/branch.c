#include "branch.h"

/* *ret stays NULL if the node is not below n. */
static struct sc_error *copy_path(struct sc_arena *a, uint32_t id, struct sc_plan *n, struct sc_plan **ret) {
    struct sc_plan *child = NULL;
    uint32_t i = 0;
    if (n->id == id) {
        *ret = n;
        return NULL;
    }
    while (i < n->n_children && !child)
        SC_TRY(copy_path(a, id, n->children[i++], &child));
    if (!child)
        return NULL;
    const bool is_union = n->op == SC_OP_UNION;
    struct sc_plan *copy = *ret = SC_NEW(a, struct sc_plan);
    SC_TRY_ALLOC(copy);
    *copy = *n;
    copy->n_children = is_union ? 1 : n->n_children;
    SC_TRY_ALLOC(copy->children = SC_NEW_N(a, struct sc_plan *, copy->n_children));
    memcpy(copy->children, n->children, copy->n_children * sizeof *copy->children);
    copy->children[is_union ? 0 : i - 1] = child;
    return NULL;
}

struct sc_error *sc_plan_keep_branch(struct sc_arena *a, uint32_t id, struct sc_plan **root) {
    struct sc_plan *kept = NULL;
    SC_TRY(copy_path(a, id, *root, &kept));
    if (!kept)
        return SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", "a task runs a branch that its stage lacks"});
    *root = kept;
    return NULL;
}
