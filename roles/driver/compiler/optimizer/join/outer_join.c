/* EliminateOuterJoins: an outer join whose null-extended rows are dropped further up anyway is an inner one. */
#include "roles/driver/compiler/optimizer/optimizer.h"

#define FOLDED_COLUMNS_MAX 4u /* of one condition */

/* e is null whenever attribute id is. */
static bool null_with(const struct sc_expr *e, uint32_t id) {
    if (e->kind == SC_X_COLUMN) return e->col == id;
    if (e->kind == SC_X_IN) return null_with(e->args[0], id);
    if (!sc_node_is_strict(e)) return false;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (null_with(e->args[i], id)) return true;
    return false;
}

bool sc_opt_rejects_null(const struct sc_expr *e, uint32_t id) {
    if (null_with(e, id) || sc_opt_is_false(e)) return true;
    if (e->kind != SC_X_CALL) return false;
    switch (e->fn) {
    case SC_F_IS_NOT_NULL: return null_with(e->args[0], id);
    case SC_F_EQ_NULL:
        for (int i = 0; i < 2; i++)
            if (null_with(e->args[i], id) && !e->args[1 - i]->nullable) return true;
        return false;
    case SC_F_AND:
        for (uint32_t i = 0; i < e->n_args; i++)
            if (sc_opt_rejects_null(e->args[i], id)) return true;
        return false;
    case SC_F_OR:
        for (uint32_t i = 0; i < e->n_args; i++)
            if (!sc_opt_rejects_null(e->args[i], id)) return false;
        return true;
    default: return false;
    }
}

/* Adds the attributes of `of` for which a null makes the condition not true. */
static struct sc_error *required(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *of, struct sc_ids *ret) {
    for (uint32_t i = 0; i < of->n_out; i++)
        if (sc_opt_rejects_null(e, of->out[i].id)) SC_TRY_ALLOC(sc_ids_add(o->a, ret, of->out[i].id) ? e : NULL);
    return NULL;
}

static bool keeps_nulls(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_CALL || e->fn != SC_F_COALESCE;
}

/* The same for conditions such as coalesce(x, 0) > 0, by folding them with a null for each column in turn. */
static struct sc_error *required_by_folding(struct sc_opt *o, const struct sc_expr *e, const struct sc_logical *of, struct sc_ids *ret) {
    struct sc_ids refs = {0};
    if (sc_expr_walk(e, keeps_nulls, NULL) || !sc_expr_is_safe(e))
        return NULL;
    SC_TRY(sc_opt_refs(o, e, &refs, NULL));
    for (uint32_t i = 0, tried = 0; i < of->n_out && tried < FOLDED_COLUMNS_MAX; i++) {
        if (!sc_ids_has(&refs, of->out[i].id))
            continue;
        const struct sc_expr *null = sc_opt_null(o->a, of->out[i].type);
        const struct sc_expr *folded;
        SC_TRY_ALLOC(null);
        SC_TRY(sc_opt_subst(o, e, &(struct sc_subst){&of->out[i], &null, 1, false}, &folded));
        SC_TRY(sc_opt_simplify(o, folded, &folded));
        if (sc_opt_is_false(folded))
            SC_TRY_ALLOC(sc_ids_add(o->a, ret, of->out[i].id) ? e : NULL);
        tried++;
    }
    return NULL;
}

static enum sc_join_type stronger(enum sc_join_type t, bool left, bool right) {
    if (t == SC_JOIN_FULL) return left && right ? SC_JOIN_INNER : left ? SC_JOIN_LEFT : right ? SC_JOIN_RIGHT : t;
    if ((t == SC_JOIN_LEFT && right) || (t == SC_JOIN_RIGHT && left)) return SC_JOIN_INNER;
    return t;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *wanted, const struct sc_logical **ret);

/* `wanted`: attributes of the join's output whose null rows do not matter. */
static struct sc_error *visit_join(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *wanted, const struct sc_logical **ret) {
    struct sc_ids side[2] = {{0}, {0}}, below[2] = {{0}, {0}};
    for (int i = 0; i < 2; i++) SC_TRY_ALLOC(sc_ids_add_out(o->a, &side[i], n->children[i]) ? n : NULL);
    enum sc_join_type t = stronger(n->join.type, sc_ids_meet(wanted, &side[0]), sc_ids_meet(wanted, &side[1]));
    bool outer_left = t == SC_JOIN_RIGHT || t == SC_JOIN_FULL, outer_right = t == SC_JOIN_LEFT || t == SC_JOIN_SINGLE || t == SC_JOIN_FULL;
    if (!outer_left) SC_TRY_ALLOC(sc_ids_add_all(o->a, &below[0], wanted) ? n : NULL);
    if (!outer_right) SC_TRY_ALLOC(sc_ids_add_all(o->a, &below[1], wanted) ? n : NULL);
    if (n->join.condition && !n->join.null_aware && t != SC_JOIN_ANTI_NULL) { /* a row that cannot match may go, where only matches count */
        if (t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_RIGHT) SC_TRY(required(o, n->join.condition, n->children[0], &below[0]));
        if (t != SC_JOIN_FULL && t != SC_JOIN_RIGHT && t != SC_JOIN_RIGHT_ANTI) SC_TRY(required(o, n->join.condition, n->children[1], &below[1]));
    }
    const struct sc_logical *children[2];
    for (int i = 0; i < 2; i++) SC_TRY(visit(o, n->children[i], &below[i], &children[i]));
    if (t == n->join.type) {
        *ret = sc_opt_with_children(o, n, children);
    } else {
        *ret = sc_opt_join(o, t, children[0], children[1], n->join.condition);
    }
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* What rows of the child do not matter when those of n with a null in `wanted` do not. */
static struct sc_error *translate(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *wanted, struct sc_ids *ret) {
    uint32_t usable = n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups;
    for (uint32_t i = 0; i < usable; i++) {
        if (!sc_ids_has(wanted, n->out[i].id)) continue;
        for (uint32_t k = 0; k < n->children[0]->n_out; k++) {
            uint32_t id = n->children[0]->out[k].id;
            if (null_with(n->exprs.exprs[i], id)) SC_TRY_ALLOC(sc_ids_add(o->a, ret, id) ? n : NULL);
        }
    }
    return NULL;
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *wanted, const struct sc_logical **ret) {
    if (n->op == SC_L_JOIN) return visit_join(o, n, wanted, ret);
    struct sc_ids below = {0};
    if (n->op == SC_L_FILTER || n->op == SC_L_SORT || n->op == SC_L_HINT) SC_TRY_ALLOC(sc_ids_add_all(o->a, &below, wanted) ? n : NULL);
    for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++) {
        SC_TRY(required(o, n->filter.preds[i], n->children[0], &below));
        SC_TRY(required_by_folding(o, n->filter.preds[i], n->children[0], &below));
    }
    if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE) SC_TRY(translate(o, n, wanted, &below));
    if (!sc_logical_is_deterministic(n)) below = (struct sc_ids){0};
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(visit(o, n->children[i], &below, &children[i]));
    *ret = sc_opt_with_children(o, n, children);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static bool has_join(const struct sc_logical *n) {
    bool found = n->op == SC_L_JOIN;
    for (uint32_t i = 0; i < n->n_children && !found; i++) found = has_join(n->children[i]);
    return found;
}

struct sc_error *sc_opt_eliminate_outer_joins(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    *ret = in;
    return has_join(in) ? visit(o, in, &(struct sc_ids){0}, ret) : NULL;
}
