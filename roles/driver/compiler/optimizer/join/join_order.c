/* ReorderJoins: takes each cluster of inner joins apart into a graph, and has them joined in the cheapest order.
 *
 *   SELECT * FROM big, other, few WHERE big.k = other.k AND other.k = few.k
 *
 *   Join (Join big, other), few   ->   Join big, (Join other, few)
 *
 * Equal columns form classes: a = b AND b = c also ties a to c, and each class gives one condition for each join. Semi
 * and anti joins on top of the cluster only drop rows, and are placed anew too. */
#include "join_graph.h"

static const struct sc_logical *reorder(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used);

/* ---- taking apart ---- */

static bool only_drops(const struct sc_logical *n) {
    return n->op == SC_L_JOIN &&
           (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI || n->join.type == SC_JOIN_ANTI_NULL);
}

static bool is_inner(const struct sc_logical *n) {
    return n->op == SC_L_JOIN && n->join.type == SC_JOIN_INNER;
}

static bool is_only_equalities(const struct sc_expr *e) {
    bool is = sc_expr_is_call(e, SC_F_AND) || sc_opt_may_be_key(e);
    for (uint32_t i = 0; is && e->fn == SC_F_AND && i < e->n_args; i++)
        is = is_only_equalities(e->args[i]);
    return is;
}

/* Has a filter become a semi join or a part of a join's condition, which another order might apply later? */
static bool has_filtering_join(const struct sc_logical *n) {
    while (n->op == SC_L_FILTER || sc_opt_passes_on(n))
        n = n->children[0];
    if (!is_inner(n))
        return only_drops(n);
    return (n->join.condition && !is_only_equalities(n->join.condition)) || has_filtering_join(n->children[0]) ||
           has_filtering_join(n->children[1]);
}

static void add_rel(struct sc_join_graph *g, const struct sc_logical *n) {
    const size_t at = g->rels.n;
    g->ids[at] = sc_output_ids(g->o, n);
    for (uint32_t i = 0; i < n->n_out; i++)
        g->widths[at] += sc_ids_has(g->used, n->out[i].id) ? sc_stats_width(n->out[i].type) : 0;
    n = reorder(g->o, n, g->used);
    SC_APPEND(g->o, &g->rels, ((struct sc_join_rel){n, (uint64_t)1 << at}));
}

static void take_apart(struct sc_join_graph *g, const struct sc_logical *n, size_t reserve, struct sc_exprs *preds);

/* A condition that can fail stays above the filters of its inputs. */
static void take_input(struct sc_join_graph *g, const struct sc_logical *join, int side, size_t reserve,
                       struct sc_exprs *preds) {
    if (join->join.condition && !sc_expr_is_safe(join->join.condition) && has_filtering_join(join->children[side]))
        add_rel(g, join->children[side]);
    else
        take_apart(g, join->children[side], reserve, preds);
}

/* `reserve`: places that other branches still need. Conditions that may fail are put after all joins, so a filter with
 * one ends the cluster: it may be what keeps a later join's key from failing, as rlike(s, digits) does below a join on
 * cast(s AS INT). */
static void take_apart(struct sc_join_graph *g, const struct sc_logical *n, size_t reserve, struct sc_exprs *preds) {
    n = sc_opt_below_passing(n);
    if (n->op == SC_L_FILTER && !sc_logical_any_expr(n, sc_opt_can_fail)) {
        const struct sc_exprs own = sc_predicates_of(g->o, n);
        sc_exprs_add_all(g->o, preds, &own);
        take_apart(g, n->children[0], reserve, preds);
    } else if (only_drops(n)) {
        const struct sc_logical *semi = sc_make_with_child(g->o, n, 1, reorder(g->o, n->children[1], g->used));
        take_input(g, n, 0, reserve, preds);
        SC_APPEND(g->o, &g->semis, ((struct sc_join_semi){semi}));
    } else if (is_inner(n) && g->rels.n + reserve + 2 <= SC_JOIN_RELS_MAX) {
        const struct sc_exprs own = sc_conjuncts_of(g->o, n->join.condition);
        sc_exprs_add_all(g->o, preds, &own);
        take_input(g, n, 0, reserve + 1, preds);
        take_input(g, n, 1, reserve, preds);
    } else {
        add_rel(g, n);
    }
}

/* ---- conditions ---- */

static uint64_t mask_of(const struct sc_join_graph *g, const struct sc_expr *e) {
    const struct sc_ids refs = sc_refs_of(g->o, e);
    uint64_t mask = 0;
    for (size_t i = 0; i < g->rels.n; i++)
        mask |= (uint64_t)sc_ids_meet(&refs, &g->ids[i]) << i;
    return mask;
}

static bool has_several(uint64_t mask) {
    return mask & (mask - 1);
}

static uint32_t class_of(struct sc_join_graph *g, const struct sc_expr *column) {
    for (size_t i = 0; i < g->members.n; i++)
        if (g->members.v[i].column->col == column->col)
            return g->members.v[i].class;
    SC_APPEND(g->o, &g->members, ((struct sc_join_member){column, g->n_classes, mask_of(g, column)}));
    return g->n_classes++;
}

static void add_pred(struct sc_join_graph *g, const struct sc_expr *e) {
    const uint64_t mask = mask_of(g, e);
    const bool is_key = (sc_expr_is_call(e, SC_F_EQ) || sc_expr_is_call(e, SC_F_EQ_NULL)) && has_several(mask);
    if (is_key && e->fn == SC_F_EQ && e->args[0]->kind == SC_X_COLUMN && e->args[1]->kind == SC_X_COLUMN &&
        sc_type_eq(e->args[0]->type, e->args[1]->type)) {
        const uint32_t a = class_of(g, e->args[0]), b = class_of(g, e->args[1]);
        for (size_t i = 0; i < g->members.n; i++)
            g->members.v[i].class = g->members.v[i].class == b ? a : g->members.v[i].class;
    } else if (mask && (is_key || sc_expr_is_safe(e))) { /* keys are computed for all rows, as everywhere */
        SC_APPEND(g->o, &g->preds, ((struct sc_join_pred){e, mask}));
    } else {
        sc_exprs_add(g->o, &g->last, e);
    }
}

/* Applies the conditions on one relation, and the equalities within it that follow from others. */
static void filter_rel(struct sc_join_graph *g, struct sc_join_rel *r) {
    const struct sc_join_member *members = g->members.v;
    struct sc_exprs own = {0};
    for (size_t i = 0; i < g->preds.n; i++) {
        g->preds.v[i].is_used |= g->preds.v[i].mask == r->mask;
        if (g->preds.v[i].mask == r->mask)
            sc_exprs_add(g->o, &own, g->preds.v[i].expr);
    }
    for (size_t i = 0; i < g->members.n; i++) {
        size_t k = members[i].mask == r->mask ? i + 1 : g->members.n;
        while (k < g->members.n && (members[k].class != members[i].class || members[k].mask != r->mask))
            k++;
        if (k < g->members.n)
            sc_exprs_add(g->o, &own, sc_make_test(g->o, SC_F_EQ, members[i].column, members[k].column));
    }
    r->plan = sc_make_pushed(g->o, r->plan, &own);
    r->rows = sc_stats_rows(g->o, r->plan);
    g->stats = sc_stats_of_both(g->o, g->stats, sc_stats_of(g->o, r->plan));
}

/* Of the conditions above the join `top` that can fail, moves equalities between its relations to `preds`, unless an
 * earlier condition tests one of their columns. One between the inputs of `top` itself is where PushDownPredicates has
 * made it wait. */
static void take_unsafe_keys(struct sc_join_graph *g, const struct sc_logical *top, struct sc_exprs *unsafe,
                             struct sc_exprs *preds) {
    const struct sc_ids left = sc_output_ids(g->o, top->children[0]);
    struct sc_ids guarded = {0};
    size_t n_kept = 0;
    for (size_t i = 0; i < preds->n; i++)
        if (has_several(mask_of(g, preds->v[i])) && !sc_opt_may_be_key(preds->v[i]))
            sc_ids_insert_refs(g->o, &guarded, preds->v[i]);
    for (size_t i = 0; i < g->semis.n; i++)
        sc_ids_insert_refs(g->o, &guarded, g->semis.v[i].join->join.condition);
    for (size_t i = 0; i < unsafe->n; i++) {
        const struct sc_expr *e = unsafe->v[i];
        const struct sc_ids refs = sc_refs_of(g->o, e);
        const bool spans_top = sc_ids_meet(&refs, &left) && !sc_ids_within(&refs, &left);
        if (sc_opt_may_be_key(e) && has_several(mask_of(g, e)) && !spans_top && !sc_ids_meet(&refs, &guarded)) {
            sc_exprs_add(g->o, preds, e);
        } else {
            sc_ids_insert_all(g->o, &guarded, refs);
            unsafe->v[n_kept++] = e;
        }
    }
    unsafe->n = n_kept;
}

/* ---- the rule ---- */

static const struct sc_logical *order(struct sc_join_graph *g, const struct sc_logical *n) {
    struct sc_opt *o = g->o;
    const struct sc_logical *top = n->op == SC_L_FILTER ? n->children[0] : n;
    struct sc_exprs preds = {0}, unsafe = {0};
    for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++) {
        const struct sc_exprs own = sc_conjuncts_of(o, n->filter.preds[i]);
        sc_exprs_add_all(o, sc_expr_is_safe(n->filter.preds[i]) ? &preds : &unsafe, &own);
    }
    take_apart(g, top, 0, &preds);
    if (unsafe.n)
        take_unsafe_keys(g, top, &unsafe, &preds);
    for (size_t i = 0; i < preds.n; i++)
        add_pred(g, preds.v[i]);
    for (size_t i = 0; i < g->semis.n; i++)
        g->semis.v[i].mask = mask_of(g, g->semis.v[i].join->join.condition);
    for (size_t i = 0; i < g->rels.n; i++)
        filter_rel(g, &g->rels.v[i]);
    g->class_masks = SC_MAKE_N(o, uint64_t, g->n_classes);
    g->scratch = sc_arena_child(o->a);
    if (!sc_opt_has_memory(o, g->scratch) || !g->class_masks)
        return n;
    for (size_t i = 0; i < g->members.n; i++)
        g->class_masks[g->members.v[i].class] |= g->members.v[i].mask;
    sc_exprs_add_all(o, &g->last, &unsafe);
    return sc_make_shape(o, sc_make_filter_all(o, sc_join_search(g), &g->last), n);
}

static const struct sc_logical *reorder(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used) {
    const struct sc_logical *top = n->op == SC_L_FILTER && sc_logical_is_deterministic(n) ? n->children[0] : n;
    struct sc_join_graph *g = only_drops(top) || is_inner(top) ? SC_MAKE_N(o, struct sc_join_graph, 1) : NULL;
    if (g) {
        g->o = o;
        g->used = used;
        return order(g, n);
    }
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    if (n->n_children)
        sc_cost_use_inputs(o, n, used);
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = reorder(o, n->children[i], used);
    return sc_make_with_children(o, n, inputs);
}

const struct sc_logical *sc_opt_reorder_joins(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_ids used = sc_output_ids(o, n);
    return reorder(o, n, &used);
}
