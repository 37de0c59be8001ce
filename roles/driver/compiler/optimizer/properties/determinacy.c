/* Whether a plan gives the same rows when it runs again. */
#include "properties.h"
#include "roles/common/serde/forms.h"

static bool follows_from_layout(const struct sc_expr *e, void *is_pinned) {
    return sc_node_is_deterministic(e) || (is_pinned && (e->kind == SC_X_AGG || sc_node_is_positional(e)));
}

static bool varies(const struct sc_expr *e) {
    return !sc_expr_walk(e, follows_from_layout, NULL);
}

static bool varies_if_pinned(const struct sc_expr *e) {
    return !sc_expr_walk(e, follows_from_layout, &(bool){true});
}

static bool is_not_of(const struct sc_expr *e, void *plan) {
    const struct sc_logical *n = plan;
    return e->kind != SC_X_SUBQUERY && (e->kind != SC_X_COLUMN || sc_logical_position(n, e->col) == n->n_out);
}

static bool is_repeatable(const struct sc_logical *n, bool is_pinned) {
    const struct sc_logical *from = n;
    while (from->op == SC_L_LIMIT || from->op == SC_L_PROJECT)
        from = from->children[0];
    is_pinned |= n->op == SC_L_PIN || (n->op == SC_L_PROJECT && n->children[0]->op == SC_L_PIN);
    bool is = sc_logical_info(n)->has_exprs ? !sc_logical_any_expr(n, is_pinned ? varies_if_pinned : varies)
                                            : sc_logical_is_deterministic(n);
    is &= n->op != SC_L_LIMIT || from->op == SC_L_SORT || is_pinned; /* sorts are stable */
    const bool takes_any_row =
        n->op == SC_L_JOIN &&
        (!n->join.condition || sc_expr_walk(n->join.condition, is_not_of, (void *)n->children[1])) &&
        (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI || n->join.type == SC_JOIN_MARK);
    for (uint32_t i = 0; is && i < n->n_children; i++) {
        const struct sc_logical *child = n->children[i];
        while (i && takes_any_row && child->op == SC_L_LIMIT && !child->limit.offset)
            child = child->children[0];
        is = is_repeatable(child, is_pinned);
    }
    return is;
}

bool sc_is_repeatable(const struct sc_logical *n) {
    return is_repeatable(n, false);
}

static bool has_no_effects(const struct sc_logical *n) {
    const struct sc_relation *r = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    if (r)
        return sc_opt_is_cheap_scan(r) && !sc_option_is_on(r->options, r->n_options, "ignoreCorruptFiles") &&
               !sc_option_is_on(r->options, r->n_options, "ignoreMissingFiles");
    bool has_none = n->op != SC_L_PYTHON_MAP && n->op != SC_L_NATIVE && !sc_logical_any_expr(n, sc_opt_calls_python);
    for (uint32_t i = 0; has_none && i < n->n_children; i++)
        has_none = has_no_effects(n->children[i]);
    return has_none;
}

bool sc_can_read_twice(const struct sc_logical *n) {
    return has_no_effects(n) && sc_logical_can_run_again(n) && sc_is_repeatable(n);
}
