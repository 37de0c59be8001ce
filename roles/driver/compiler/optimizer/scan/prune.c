/* PruneColumns: nothing is read, computed or carried that nobody above asks for.
 *
 * A node may keep more than is asked for where that costs nothing; below joins and sorts, which store rows, a projection cuts
 * the rest off. */
#include "roles/driver/compiler/optimizer/properties/properties.h"
#include "roles/common/formats/options/options.h"

static struct sc_error *prune(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret);

static struct sc_error *need_all(struct sc_opt *o, const struct sc_expr *const *v, size_t n, struct sc_ids *need) {
    for (size_t i = 0; i < n; i++) SC_TRY(sc_opt_refs(o, v[i], need, NULL));
    return NULL;
}

/* Exactly the attributes asked for. */
static struct sc_error *narrow(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    struct sc_logical like = {0};
    *ret = n;
    SC_TRY_ALLOC(like.out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u)));
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(need, n->out[i].id)) like.out[like.n_out++] = n->out[i];
    if (like.n_out < n->n_out) SC_TRY_ALLOC(*ret = sc_opt_shape(o, n, &like));
    return NULL;
}

static struct sc_error *prune_relation(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    const struct sc_relation *table = n->relation.rel;
    *ret = n;
    if (sc_options_forbid_pruning(table->format, table->options, table->n_options))
        return NULL;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u)));
    SC_TRY_ALLOC(x->relation.columns = SC_NEW_N(o->a, uint32_t, SC_MAX(n->n_out, 1u)));
    x->n_out = 0;
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (!sc_ids_has(need, n->out[i].id)) continue;
        x->out[x->n_out] = n->out[i];
        x->relation.columns[x->n_out++] = n->relation.columns[i];
    }
    *ret = x->n_out == n->n_out ? n : x;
    return NULL;
}

/* Projections and aggregates keep the expressions asked for, and all groups. */
static struct sc_error *prune_exprs(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n->n_out, 1u));
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u));
    SC_TRY_ALLOC(exprs);
    SC_TRY_ALLOC(out);
    uint32_t kept = 0, groups = n->op == SC_L_AGGREGATE ? n->exprs.n_groups : 0;
    bool same = true; /* a projection that passes attributes on as they are */
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (i >= groups && !sc_ids_has(need, n->out[i].id)) continue;
        same = same && n->exprs.exprs[i]->kind == SC_X_COLUMN && n->exprs.exprs[i]->col == n->out[i].id;
        exprs[kept] = n->exprs.exprs[i];
        out[kept++] = n->out[i];
    }
    if (n->op == SC_L_AGGREGATE && kept == 0) { /* it still gives its one row */
        exprs[kept] = n->exprs.exprs[0];
        out[kept++] = n->out[0];
    }
    struct sc_ids below = {0};
    const struct sc_logical *child;
    SC_TRY(need_all(o, exprs, kept, &below));
    SC_TRY(prune(o, n->children[0], &below, &child));
    *ret = child;
    if (n->op == SC_L_PROJECT && same) return NULL;
    *ret = n->op == SC_L_PROJECT ? sc_opt_project(o, child, exprs, out, kept) : sc_opt_aggregate(o, child, exprs, out, kept, groups);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

/* A left join of which only the left side is wanted, with at most one match for each row, changes nothing. */
static bool is_idle(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need) {
    if (n->join.type != SC_JOIN_LEFT) return n->join.type == SC_JOIN_MARK && !sc_ids_has(need, n->out[n->n_out - 1].id);
    const struct sc_join_keys j = sc_join_keys_of(o, n);
    return !o->error && !sc_ids_meet(need, &j.sides[1]) && sc_is_unique(o, n->children[1], j.keys[1].v, j.keys[1].n);
}

static struct sc_error *prune_join(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    struct sc_ids all = {0};
    const bool idle = is_idle(o, n, need);
    SC_TRY(sc_opt_take_error(o));
    if (idle) return prune(o, n->children[0], need, ret);
    SC_TRY_ALLOC(sc_ids_add_all(o->a, &all, need) ? n : NULL);
    if (n->join.condition) SC_TRY(sc_opt_refs(o, n->join.condition, &all, NULL));
    const struct sc_logical *children[2];
    for (int i = 0; i < 2; i++) {
        SC_TRY(prune(o, n->children[i], &all, &children[i]));
        SC_TRY(narrow(o, children[i], &all, &children[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

static struct sc_error *prune_union(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    SC_TRY_ALLOC(x->out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u)));
    SC_TRY_ALLOC(x->children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children));
    x->n_out = 0;
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(need, n->out[i].id)) x->out[x->n_out++] = n->out[i];
    for (uint32_t c = 0; c < n->n_children; c++) {
        struct sc_logical like = {0};
        struct sc_ids below = {0};
        SC_TRY_ALLOC(like.out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u)));
        for (uint32_t i = 0; i < n->n_out; i++)
            if (sc_ids_has(need, n->out[i].id)) like.out[like.n_out++] = n->children[c]->out[i];
        SC_TRY_ALLOC(sc_ids_add_out(o->a, &below, &like) ? n : NULL);
        SC_TRY(prune(o, n->children[c], &below, &x->children[c]));
        SC_TRY_ALLOC(x->children[c] = sc_opt_shape(o, x->children[c], &like));
    }
    *ret = x;
    return NULL;
}

/* An operator that keeps its own columns and expressions: only its input shrinks, as far as its row in logical_ops.def allows. */
static struct sc_error *prune_input(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need,
                                    const struct sc_logical **ret) {
    bool by_position = sc_logical_info(n)->input == SC_L_INPUT_BY_POSITION;
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) {
        struct sc_ids below = {0};
        if (by_position) {
            SC_TRY_ALLOC(sc_ids_add_out(o->a, &below, n->children[i]) ? n : NULL);
        } else {
            SC_TRY_ALLOC(sc_ids_add_all(o->a, &below, need) ? n : NULL);
            SC_TRY(sc_opt_node_refs(o, n, &below));
        }
        SC_TRY(prune(o, n->children[i], &below, &children[i]));
        if (by_position)
            SC_TRY_ALLOC(children[i] = sc_opt_shape(o, children[i], n->children[i]));
        else if (sc_logical_is(n, SC_L_COPIES_ROWS))
            SC_TRY(narrow(o, children[i], &below, &children[i]));
    }
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

static struct sc_error *prune_expand(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    struct sc_attr *out = SC_NEW_N(o->a, struct sc_attr, SC_MAX(n->n_out, 1u));
    struct sc_exprs exprs = {0};
    struct sc_ids below = {0};
    uint32_t kept = 0;
    const struct sc_logical *child;
    SC_TRY_ALLOC(out);
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(need, n->out[i].id)) out[kept++] = n->out[i];
    for (uint32_t s = 0; s < n->expand.n_sets; s++)
        for (uint32_t i = 0; i < n->n_out; i++)
            if (sc_ids_has(need, n->out[i].id)) SC_TRY_ALLOC(sc_vec_push(o->a, &exprs, n->expand.exprs[(size_t)s * n->n_out + i]));
    SC_TRY(need_all(o, exprs.v, exprs.n, &below));
    SC_TRY(prune(o, n->children[0], &below, &child));
    SC_TRY_ALLOC(*ret = sc_opt_expand(o, child, exprs.v, n->expand.n_sets, out, kept));
    return NULL;
}

/* Functions that nobody reads go; with the last one the whole node. */
static struct sc_error *prune_window(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    const struct sc_expr **fns = SC_NEW_N(o->a, const struct sc_expr *, n->window.n);
    struct sc_attr *own = SC_NEW_N(o->a, struct sc_attr, n->window.n);
    struct sc_ids all = {0};
    const struct sc_logical *child;
    uint32_t kept = 0;
    SC_TRY_ALLOC(fns);
    SC_TRY_ALLOC(own);
    SC_TRY_ALLOC(sc_ids_add_all(o->a, &all, need) ? n : NULL);
    for (uint32_t i = 0; i < n->window.n; i++) {
        const struct sc_attr *t = &n->out[n->n_out - n->window.n + i];
        if (!sc_ids_has(need, t->id)) continue;
        fns[kept] = n->window.fns[i];
        own[kept++] = *t;
    }
    SC_TRY(need_all(o, fns, kept, &all));
    SC_TRY(prune(o, n->children[0], &all, &child));
    *ret = child;
    if (!kept) return NULL;
    SC_TRY(narrow(o, child, &all, &child)); /* it stores rows */
    const struct sc_logical *x = sc_opt_window(o, child, fns, own, kept);
    SC_TRY_ALLOC(x);
    if (fns[0] == n->window.fns[0]) ((struct sc_logical *)(uintptr_t)x)->window.most = n->window.most; /* made a moment ago */
    *ret = x;
    return NULL;
}

static struct sc_error *prune(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *need, const struct sc_logical **ret) {
    *ret = n;
    switch (n->op) {
    case SC_L_RELATION: return prune_relation(o, n, need, ret);
    case SC_L_PROJECT:
    case SC_L_AGGREGATE: return prune_exprs(o, n, need, ret);
    case SC_L_JOIN: return prune_join(o, n, need, ret);
    case SC_L_UNION: return prune_union(o, n, need, ret);
    case SC_L_EXPAND: return prune_expand(o, n, need, ret);
    case SC_L_WINDOW: return prune_window(o, n, need, ret);
    case SC_L_POSITION: return sc_ids_has(need, n->out[n->n_out - 1].id) ? prune_input(o, n, need, ret) : prune(o, n->children[0], need, ret);
    default: return n->n_children ? prune_input(o, n, need, ret) : NULL;
    }
}

struct sc_error *sc_opt_prune_columns(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    struct sc_ids need = {0};
    const struct sc_logical *x;
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &need, in) ? in : NULL);
    SC_TRY(prune(o, in, &need, &x));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, x, in));
    return NULL;
}
