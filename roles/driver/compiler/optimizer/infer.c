/* InferPredicates: what is known of one side of an equality holds for the other.
 *
 *   SELECT * FROM a JOIN b ON a.k = b.k WHERE a.k > 5
 *
 *   Join of (Filter a.k > 5) and b   ->   Join of (Filter a.k > 5) and (Filter b.k > 5) */
#include "properties/properties.h"

/* Adds those of `known` that read only the column `from`, as they are for `to`. Conditions on several columns would
 * multiply at every projection. */
static void carry(struct sc_opt *o, const struct sc_exprs *known, const struct sc_expr *from, const struct sc_expr *to,
                  struct sc_exprs *ret) {
    const struct sc_ids only = sc_refs_of(o, from);
    for (size_t i = 0; i < known->n && !o->error; i++) {
        const struct sc_ids refs = sc_all_refs_of(o, known->v[i]);
        if (!sc_ids_empty(&refs) && sc_ids_within(&refs, &only))
            sc_exprs_add(o, ret,
                         sc_make_replaced(o, known->v[i], (struct sc_subst){&(struct sc_attr){from->col}, &to, 1}));
    }
}

/* Adds conditions that all rows of n satisfy. */
static void add_facts(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret) {
    if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE) {
        struct sc_exprs below = {0};
        add_facts(o, n->children[0], &below);
        for (uint32_t i = 0; below.n && i < (n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups); i++)
            if (n->exprs.exprs[i]->kind == SC_X_COLUMN)
                carry(o, &below, n->exprs.exprs[i], sc_make_column(o, &n->out[i]), ret);
    } else if (n->op == SC_L_JOIN) {
        const enum sc_join_type t = n->join.type;
        const bool is_right = t == SC_JOIN_RIGHT || t == SC_JOIN_RIGHT_SEMI || t == SC_JOIN_RIGHT_ANTI;
        if (!is_right && t != SC_JOIN_FULL)
            add_facts(o, n->children[0], ret);
        if (is_right || t == SC_JOIN_INNER)
            add_facts(o, n->children[1], ret);
    } else if (n->op == SC_L_FILTER || sc_logical_is(n, SC_L_SUBSET)) {
        for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++)
            if (!sc_opt_has_subquery(n->filter.preds[i]) && sc_expr_is_safe(n->filter.preds[i]))
                sc_exprs_add(o, ret, n->filter.preds[i]);
        add_facts(o, n->children[0], ret);
    }
}

const struct sc_logical *sc_opt_infer_predicates(struct sc_opt *o, const struct sc_logical *n) {
    if (!n->join.condition || n->join.null_aware)
        return n;
    const enum sc_join_type t = n->join.type;
    const bool takes[] = {t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_RIGHT,
                          t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_LEFT || t == SC_JOIN_ANTI ||
                              t == SC_JOIN_MARK || t == SC_JOIN_SINGLE};
    const struct sc_logical *inputs[] = {n->children[0], n->children[1]};
    const struct sc_join_keys j = sc_join_keys_of(o, n);
    struct sc_exprs known[2] = {{0}};
    for (int side = 0; side < 2; side++)
        add_facts(o, inputs[side], &known[side]);
    for (int side = 0; side < 2; side++) {
        struct sc_exprs carried = {0}, more = {0};
        for (size_t i = 0; takes[side] && i < j.keys[0].n && !o->error; i++) {
            const struct sc_expr *from = j.keys[!side].v[i], *to = j.keys[side].v[i];
            if (!j.null_safe.v[i] && from->kind == SC_X_COLUMN && to->kind == SC_X_COLUMN &&
                sc_opt_is_plain_key(to->type))
                carry(o, &known[!side], from, to, &carried);
        }
        for (size_t i = 0; i < carried.n && !o->error; i++)
            if (!sc_opt_contains(&known[side], carried.v[i]) && !sc_opt_contains(&more, carried.v[i]))
                sc_exprs_add(o, &more, carried.v[i]);
        /* Pushing walks all below, which for each join of a chain would be quadratic. */
        inputs[side] = more.n ? sc_make_pushed(o, inputs[side], &more) : inputs[side];
    }
    return sc_make_with_children(o, n, inputs);
}
