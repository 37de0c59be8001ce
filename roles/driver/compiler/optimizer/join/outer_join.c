/* EliminateOuterJoins: an outer join whose rows of nulls are dropped further up is an inner one.
 *
 *   SELECT * FROM a LEFT JOIN b ON a.k = b.k WHERE b.x > 0
 *
 *   Filter b.x > 0 over Join LeftOuter   ->   Filter b.x > 0 over Join Inner */
#include "roles/driver/compiler/optimizer/make.h"

#define FOLDED_COLUMNS_MAX 4u /* of one condition */

/* e is null whenever attribute `id` is. */
static bool is_null_with(const struct sc_expr *e, uint32_t id) {
    const uint32_t n_strict = e->kind == SC_X_IN ? 1 : sc_node_is_strict(e) ? e->n_args : 0;
    bool is = e->kind == SC_X_COLUMN && e->col == id;
    for (uint32_t i = 0; i < n_strict && !is; i++)
        is = is_null_with(e->args[i], id);
    return is;
}

bool sc_opt_rejects_null(const struct sc_expr *e, uint32_t id) {
    if (is_null_with(e, id) || sc_opt_is_false(e))
        return true;
    if (sc_expr_is_call(e, SC_F_IS_NOT_NULL))
        return is_null_with(e->args[0], id);
    if (sc_expr_is_call(e, SC_F_EQ_NULL))
        return (is_null_with(e->args[0], id) && !e->args[1]->nullable) ||
               (is_null_with(e->args[1], id) && !e->args[0]->nullable);
    const bool is_and = sc_expr_is_call(e, SC_F_AND), is_or = sc_expr_is_call(e, SC_F_OR);
    for (uint32_t i = 0; (is_and || is_or) && i < e->n_args; i++)
        if (sc_opt_rejects_null(e->args[i], id) == is_and)
            return is_and;
    return is_or;
}

/* Adds the attributes of `of` for which a null makes the condition not true. */
static void add_required(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *of, struct sc_ids *ret) {
    for (uint32_t i = 0; i < of->n_out; i++)
        if (sc_opt_rejects_null(e, of->out[i].id))
            sc_ids_insert(o, ret, of->out[i].id);
}

static bool keeps_nulls(const struct sc_expr *e, void *unused) {
    (void)unused;
    return !sc_expr_is_call(e, SC_F_COALESCE);
}

/* The same for conditions such as coalesce(x, 0) > 0, by folding them with a null for each column in turn. */
static void add_folded(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *of, struct sc_ids *ret) {
    if (sc_expr_walk(e, keeps_nulls, NULL) || !sc_expr_is_safe(e))
        return;
    const struct sc_ids refs = sc_refs_of(o, e);
    for (uint32_t i = 0, n_tried = 0; i < of->n_out && n_tried < FOLDED_COLUMNS_MAX; i++) {
        if (!sc_ids_has(&refs, of->out[i].id))
            continue;
        const struct sc_expr *null = sc_make_null(o, of->out[i].type);
        if (sc_opt_is_false(sc_make_simplified(o, sc_make_replaced(o, e, (struct sc_subst){&of->out[i], &null, 1}))))
            sc_ids_insert(o, ret, of->out[i].id);
        n_tried++;
    }
}

static enum sc_join_type stronger(enum sc_join_type t, bool left, bool right) {
    if (t == SC_JOIN_FULL)
        return left && right ? SC_JOIN_INNER : left ? SC_JOIN_LEFT : right ? SC_JOIN_RIGHT : t;
    return (t == SC_JOIN_LEFT && right) || (t == SC_JOIN_RIGHT && left) ? SC_JOIN_INNER : t;
}

/* `required`: the rows of n that have a null in one of these do not matter. */
static const struct sc_logical *visit(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *required);

static const struct sc_logical *visit_join(struct sc_opt *o, const struct sc_logical *n,
                                           const struct sc_ids *required) {
    const struct sc_ids left = sc_output_ids(o, n->children[0]), right = sc_output_ids(o, n->children[1]);
    const enum sc_join_type t = stronger(n->join.type, sc_ids_meet(required, &left), sc_ids_meet(required, &right));
    const bool is_padded[] = {t == SC_JOIN_RIGHT || t == SC_JOIN_FULL,
                              t == SC_JOIN_LEFT || t == SC_JOIN_SINGLE || t == SC_JOIN_FULL};
    const bool needs_match[] = {t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_RIGHT,
                                t != SC_JOIN_FULL && t != SC_JOIN_RIGHT && t != SC_JOIN_RIGHT_ANTI};
    const struct sc_logical *inputs[2];
    for (int side = 0; side < 2; side++) {
        struct sc_ids below = is_padded[side] ? (struct sc_ids){0} : sc_ids_copy(o, required);
        if (needs_match[side] && n->join.condition && !sc_opt_compares_nulls(n))
            add_required(o, n->join.condition, n->children[side], &below);
        inputs[side] = visit(o, n->children[side], &below);
    }
    return t == n->join.type ? sc_make_with_children(o, n, inputs)
                             : sc_make_join(o, t, inputs[0], inputs[1], n->join.condition);
}

static struct sc_ids required_below(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *required) {
    const bool passes = n->op == SC_L_FILTER || n->op == SC_L_SORT || sc_logical_is(n, SC_L_ANNOTATES);
    const uint32_t n_usable = n->op == SC_L_PROJECT ? n->n_out : n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0;
    struct sc_ids below = passes ? sc_ids_copy(o, required) : (struct sc_ids){0};
    for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++) {
        add_required(o, n->filter.preds[i], n->children[0], &below);
        add_folded(o, n->filter.preds[i], n->children[0], &below);
    }
    for (uint32_t i = 0; i < n_usable; i++)
        for (uint32_t k = 0; sc_ids_has(required, n->out[i].id) && k < n->children[0]->n_out; k++)
            if (is_null_with(n->exprs.exprs[i], n->children[0]->out[k].id))
                sc_ids_insert(o, &below, n->children[0]->out[k].id);
    return below;
}

static const struct sc_logical *visit(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *required) {
    if (n->op == SC_L_JOIN)
        return visit_join(o, n, required);
    const struct sc_ids below = sc_logical_is_deterministic(n) ? required_below(o, n, required) : (struct sc_ids){0};
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = visit(o, n->children[i], &below);
    return sc_make_with_children(o, n, inputs);
}

const struct sc_logical *sc_opt_eliminate_outer_joins(struct sc_opt *o, const struct sc_logical *n) {
    return sc_opt_has_join(n) ? visit(o, n, &(struct sc_ids){0}) : n;
}
