/* InferPredicates: what is known of one side of an equality holds for the other: a = b AND a > 5 gives b > 5. */
#include "optimizer.h"

/* Conditions over a single attribute that all rows of n satisfy. */
static struct sc_error *facts(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret);

static struct sc_error *own_facts(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret) {
    for (uint32_t i = 0; i < n->filter.n_preds; i++) {
        const struct sc_expr *e = n->filter.preds[i];
        if (!sc_opt_has_subquery(e) && sc_expr_is_safe(e)) SC_TRY_ALLOC(sc_vec_push(o->a, ret, e));
    }
    return NULL;
}

/* Through a projection or grouping: facts of attributes that it passes on, under their new names. */
static struct sc_error *renamed_facts(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret) {
    struct sc_exprs below = {0};
    SC_TRY(facts(o, n->children[0], &below));
    uint32_t usable = n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups;
    for (uint32_t i = 0; i < usable && below.n; i++) {
        const struct sc_expr *x = n->exprs.exprs[i], *to = sc_opt_attr(o->a, &n->out[i]);
        SC_TRY_ALLOC(to);
        if (x->kind != SC_X_COLUMN) continue;
        const struct sc_attr from = {.id = x->col};
        struct sc_ids only = {0};
        SC_TRY_ALLOC(sc_ids_add(o->a, &only, x->col) ? x : NULL);
        for (size_t k = 0; k < below.n; k++) { /* each fact goes with its one attribute, or they would multiply at every projection */
            const struct sc_expr *e;
            struct sc_ids refs = {0};
            SC_TRY(sc_opt_refs(o, below.v[k], &refs, &refs));
            if (sc_ids_empty(&refs) || !sc_ids_within(&refs, &only)) continue;
            SC_TRY(sc_opt_subst(o, below.v[k], &(struct sc_subst){&from, &to, 1, false}, &e));
            SC_TRY_ALLOC(sc_vec_push(o->a, ret, e));
        }
    }
    return NULL;
}

static struct sc_error *facts(struct sc_opt *o, const struct sc_logical *n, struct sc_exprs *ret) {
    switch (n->op) {
    case SC_L_FILTER: SC_TRY(own_facts(o, n, ret)); return facts(o, n->children[0], ret);
    case SC_L_PROJECT:
    case SC_L_AGGREGATE: return renamed_facts(o, n, ret);
    case SC_L_JOIN:
        if (n->join.type != SC_JOIN_RIGHT && n->join.type != SC_JOIN_FULL && n->join.type != SC_JOIN_RIGHT_SEMI && n->join.type != SC_JOIN_RIGHT_ANTI)
            SC_TRY(facts(o, n->children[0], ret));
        if (n->join.type == SC_JOIN_INNER || n->join.type == SC_JOIN_RIGHT || n->join.type == SC_JOIN_RIGHT_SEMI || n->join.type == SC_JOIN_RIGHT_ANTI)
            SC_TRY(facts(o, n->children[1], ret));
        return NULL;
    default: return sc_logical_is(n, SC_L_SUBSET) ? facts(o, n->children[0], ret) : NULL;
    }
}

static struct sc_error *carry(struct sc_opt *o, const struct sc_exprs *known, const struct sc_expr *from, const struct sc_expr *to,
                              const struct sc_exprs *there, struct sc_exprs *ret) {
    const struct sc_attr attr = {.id = from->col};
    struct sc_ids only = {0};
    SC_TRY_ALLOC(sc_ids_add(o->a, &only, from->col) ? from : NULL);
    for (size_t i = 0; i < known->n; i++) {
        struct sc_ids refs = {0};
        SC_TRY(sc_opt_refs(o, known->v[i], &refs, &refs));
        if (sc_ids_empty(&refs) || !sc_ids_within(&refs, &only)) continue;
        const struct sc_expr *e;
        SC_TRY(sc_opt_subst(o, known->v[i], &(struct sc_subst){&attr, &to, 1, false}, &e));
        if (!sc_opt_contains(there, e) && !sc_opt_contains(ret, e)) SC_TRY_ALLOC(sc_vec_push(o->a, ret, e));
    }
    return NULL;
}

static struct sc_error *infer_join(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    *ret = n;
    if (n->op != SC_L_JOIN || !n->join.condition || n->join.null_aware) return NULL;
    enum sc_join_type t = n->join.type;
    bool to_right = t == SC_JOIN_INNER || t == SC_JOIN_LEFT || t == SC_JOIN_SEMI || t == SC_JOIN_ANTI || t == SC_JOIN_MARK || t == SC_JOIN_SINGLE;
    bool to_left = t == SC_JOIN_INNER || t == SC_JOIN_SEMI || t == SC_JOIN_RIGHT;
    struct sc_exprs on = {0}, known[2] = {{0}, {0}}, more[2] = {{0}, {0}};
    struct sc_ids ids[2] = {{0}, {0}};
    SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &on) ? n : NULL);
    for (int i = 0; i < 2; i++) {
        SC_TRY_ALLOC(sc_ids_add_out(o->a, &ids[i], n->children[i]) ? n : NULL);
        SC_TRY(facts(o, n->children[i], &known[i]));
    }
    for (size_t i = 0; i < on.n; i++) {
        struct sc_equi k;
        SC_TRY(sc_opt_equi(o, on.v[i], &ids[0], &ids[1], &k));
        if (!k.left || k.null_safe || k.left->kind != SC_X_COLUMN || k.right->kind != SC_X_COLUMN || !sc_opt_is_plain_key(k.left->type)) continue;
        if (to_right) SC_TRY(carry(o, &known[0], k.left, k.right, &known[1], &more[1]));
        if (to_left) SC_TRY(carry(o, &known[1], k.right, k.left, &known[0], &more[0]));
    }
    const struct sc_logical *children[2] = {n->children[0], n->children[1]};
    for (int i = 0; i < 2; i++) /* pushing walks all below, which for each join of a chain would be quadratic */
        if (more[i].n) SC_TRY(sc_opt_push(o, n->children[i], more[i].v, more[i].n, &children[i]));
    *ret = sc_opt_with_children(o, n, children);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* Twice, so that a fact that comes from above reaches the joins below. */
struct sc_error *sc_opt_infer_predicates(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    SC_TRY(sc_opt_map_plan(o, in, infer_join, NULL, &in));
    return sc_opt_map_plan(o, in, infer_join, NULL, ret);
}
