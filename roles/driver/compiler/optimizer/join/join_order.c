/* ReorderJoins: takes clusters of inner joins apart into a graph (join_graph.h) and has them joined in a better order.
 *
 * Equal columns form classes: a = b AND b = c also ties a to c, and each class gives one condition per join. Semi and anti
 * joins on top of the cluster only drop rows and are placed anew too. */
#include "join_graph.h"

static struct sc_error *reorder(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used, const struct sc_logical **ret);

#define ALLOC(ok) SC_TRY_ALLOC((ok) ? (void *)g : NULL)

/* ---- taking apart ---- */

static bool only_drops(const struct sc_logical *n) {
    return n->op == SC_L_JOIN && (n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI || n->join.type == SC_JOIN_ANTI_NULL);
}

/* Conditions that may fail are put after all joins, so a filter with one ends the cluster: it may be what keeps a later
 * join's key from failing, as rlike(s, digits) does below a join on cast(s AS INT). */
static bool is_safe(const struct sc_logical *n) {
    for (uint32_t i = 0; i < n->filter.n_preds; i++)
        if (!sc_expr_is_safe(n->filter.preds[i]))
            return false;
    return true;
}

static bool is_only_equalities(const struct sc_expr *e) {
    bool is_and = e->kind == SC_X_CALL && e->fn == SC_F_AND;
    for (uint32_t i = 0; is_and && i < e->n_args; i++)
        if (!is_only_equalities(e->args[i])) return false;
    return is_and || sc_opt_may_be_key(e);
}

/* Has a filter become a semi join or a part of a join's condition, which another order might apply later? */
static bool has_filtering_join(const struct sc_logical *n) {
    while (n->op == SC_L_FILTER || sc_opt_passes_on(n)) n = n->children[0];
    if (n->op != SC_L_JOIN || n->join.type != SC_JOIN_INNER) return only_drops(n);
    return (n->join.condition && !is_only_equalities(n->join.condition)) || has_filtering_join(n->children[0]) || has_filtering_join(n->children[1]);
}

static struct sc_error *add_rel(struct sc_join_graph *g, const struct sc_logical *n) {
    struct sc_join_rel r = {.mask = (uint64_t)1 << g->rels.n};
    ALLOC(sc_ids_add_out(g->o->a, &g->ids[g->rels.n], n));
    for (uint32_t i = 0; i < n->n_out; i++)
        if (sc_ids_has(g->used, n->out[i].id)) g->widths[g->rels.n] += sc_stats_width(n->out[i].type);
    SC_TRY(reorder(g->o, n, g->used, &r.plan));
    SC_TRY_ALLOC(sc_vec_push(g->o->a, &g->rels, r));
    return NULL;
}

static struct sc_error *take_apart(struct sc_join_graph *g, const struct sc_logical *n, size_t reserve, struct sc_exprs *preds);

/* A condition that can fail stays above the filters of its inputs. */
static struct sc_error *take_input(struct sc_join_graph *g, const struct sc_logical *join, int side, size_t reserve, struct sc_exprs *preds) {
    const struct sc_logical *input = join->children[side];
    bool stays_whole = join->join.condition && !sc_expr_is_safe(join->join.condition) && has_filtering_join(input);
    return stays_whole ? add_rel(g, input) : take_apart(g, input, reserve, preds);
}

/* `reserve`: places that other branches still need. */
static struct sc_error *take_apart(struct sc_join_graph *g, const struct sc_logical *n, size_t reserve, struct sc_exprs *preds) {
    struct sc_arena *a = g->o->a;
    if (sc_opt_passes_on(n)) return take_apart(g, n->children[0], reserve, preds);
    if (n->op == SC_L_FILTER && is_safe(n)) {
        for (uint32_t i = 0; i < n->filter.n_preds; i++) ALLOC(sc_opt_split(a, n->filter.preds[i], preds));
        return take_apart(g, n->children[0], reserve, preds);
    }
    if (only_drops(n)) {
        const struct sc_logical *children[] = {n->children[0], NULL};
        SC_TRY(reorder(g->o, n->children[1], g->used, &children[1]));
        SC_TRY_ALLOC(n = sc_opt_with_children(g->o, n, children));
        SC_TRY(take_input(g, n, 0, reserve, preds));
        SC_TRY_ALLOC(sc_vec_push(a, &g->semis, ((struct sc_join_semi){.join = n})));
        return NULL;
    }
    if (n->op == SC_L_JOIN && n->join.type == SC_JOIN_INNER && g->rels.n + reserve + 2 <= SC_JOIN_RELS_MAX) {
        if (n->join.condition) ALLOC(sc_opt_split(a, n->join.condition, preds));
        SC_TRY(take_input(g, n, 0, reserve + 1, preds));
        return take_input(g, n, 1, reserve, preds);
    }
    return add_rel(g, n);
}

static struct sc_error *mask_of(struct sc_join_graph *g, const struct sc_expr *e, uint64_t *ret) {
    struct sc_ids refs = {0};
    *ret = 0;
    if (e) SC_TRY(sc_opt_refs(g->o, e, &refs, NULL));
    for (size_t i = 0; i < g->rels.n; i++)
        if (sc_ids_meet(&refs, &g->ids[i])) *ret |= (uint64_t)1 << i;
    return NULL;
}

/* ---- conditions ---- */

static struct sc_error *member(struct sc_join_graph *g, const struct sc_expr *column, uint32_t *ret_class) {
    for (size_t i = 0; i < g->members.n; i++) {
        if (g->members.v[i].column->col != column->col) continue;
        *ret_class = g->members.v[i].class;
        return NULL;
    }
    struct sc_join_member m = {column, g->n_classes, 0};
    SC_TRY(mask_of(g, column, &m.mask));
    *ret_class = g->n_classes++;
    SC_TRY_ALLOC(sc_vec_push(g->o->a, &g->members, m));
    return NULL;
}

static struct sc_error *equate(struct sc_join_graph *g, const struct sc_expr *x, const struct sc_expr *y) {
    uint32_t a, b;
    SC_TRY(member(g, x, &a));
    SC_TRY(member(g, y, &b));
    for (size_t i = 0; i < g->members.n; i++)
        if (g->members.v[i].class == b) g->members.v[i].class = a;
    return NULL;
}

static struct sc_error *add_pred(struct sc_join_graph *g, const struct sc_expr *e) {
    struct sc_join_pred p = {.expr = e};
    SC_TRY(mask_of(g, e, &p.mask));
    bool columns = e->kind == SC_X_CALL && e->fn == SC_F_EQ && e->args[0]->kind == SC_X_COLUMN && e->args[1]->kind == SC_X_COLUMN &&
                   sc_type_eq(e->args[0]->type, e->args[1]->type);
    if (columns && (p.mask & (p.mask - 1))) return equate(g, e->args[0], e->args[1]);
    bool equality = e->kind == SC_X_CALL && (e->fn == SC_F_EQ || e->fn == SC_F_EQ_NULL) && (p.mask & (p.mask - 1));
    if (p.mask == 0 || !(equality || sc_expr_is_safe(e))) { /* keys are computed for all rows, as everywhere */
        SC_TRY_ALLOC(sc_vec_push(g->o->a, &g->last, e));
        return NULL;
    }
    SC_TRY_ALLOC(sc_vec_push(g->o->a, &g->preds, p));
    return NULL;
}

/* Conditions on single relations, and equalities within one that follow from others. */
static struct sc_error *filter_rels(struct sc_join_graph *g) {
    for (size_t r = 0; r < g->rels.n; r++) {
        struct sc_exprs own = {0};
        for (size_t i = 0; i < g->preds.n; i++) {
            if (g->preds.v[i].mask != g->rels.v[r].mask) continue;
            g->preds.v[i].used = true;
            SC_TRY_ALLOC(sc_vec_push(g->o->a, &own, g->preds.v[i].expr));
        }
        for (size_t i = 0; i < g->members.n; i++) {
            size_t k = i + 1;
            while (k < g->members.n && !(g->members.v[k].class == g->members.v[i].class && g->members.v[k].mask == g->members.v[i].mask)) k++;
            if (k == g->members.n || g->members.v[i].mask != g->rels.v[r].mask) continue;
            const struct sc_expr *e = sc_expr_call2(g->o->a, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), g->members.v[i].column, g->members.v[k].column);
            SC_TRY_ALLOC(e ? sc_vec_push(g->o->a, &own, e) : NULL);
        }
        SC_TRY(sc_opt_push(g->o, g->rels.v[r].plan, own.v, own.n, &g->rels.v[r].plan));
        g->rels.v[r].rows = sc_stats_rows(g->o, g->rels.v[r].plan);
        g->stats = sc_stats_of_both(g->o, g->stats, sc_stats_of(g->o, g->rels.v[r].plan));
    }
    return NULL;
}

/* ---- joining two ---- */

struct link {
    struct sc_exprs left, right; /* keys */
    struct sc_exprs on;          /* all conditions */
    double rest;                 /* share of pairs that the others let through */
};

static const struct sc_expr *in_class(const struct sc_join_graph *g, uint32_t class, uint64_t mask) {
    for (size_t i = 0; i < g->members.n; i++)
        if (g->members.v[i].class == class && (g->members.v[i].mask & mask)) return g->members.v[i].column;
    return NULL;
}

/* `make`: the conditions are wanted too, and count as used. */
static struct sc_error *link(struct sc_join_graph *g, struct sc_arena *arena, const struct sc_join_rel *a, const struct sc_join_rel *b, bool make,
                             struct link *l) {
    *l = (struct link){.rest = 1};
    for (uint32_t c = 0; c < g->n_classes; c++) {
        if (!(g->class_masks[c] & a->mask) || !(g->class_masks[c] & b->mask)) continue;
        const struct sc_expr *x = in_class(g, c, a->mask), *y = x ? in_class(g, c, b->mask) : NULL;
        if (!y) continue;
        SC_TRY_ALLOC(sc_vec_push(arena, &l->left, x));
        SC_TRY_ALLOC(sc_vec_push(arena, &l->right, y));
        if (!make) continue;
        const struct sc_expr *e = sc_expr_call2(arena, SC_F_EQ, sc_type_of(SC_T_BOOLEAN), x, y);
        SC_TRY_ALLOC(e ? sc_vec_push(arena, &l->on, e) : NULL);
    }
    struct sc_ids ids[2] = {{0}, {0}};
    for (size_t i = 0; i < g->rels.n && g->preds.n; i++)
        if ((a->mask | b->mask) >> i & 1) ALLOC(sc_ids_add_all(arena, &ids[b->mask >> i & 1], &g->ids[i]));
    for (size_t i = 0; i < g->preds.n; i++) {
        struct sc_join_pred *p = &g->preds.v[i];
        if (p->used || (p->mask & ~(a->mask | b->mask)) || !(p->mask & a->mask) || !(p->mask & b->mask)) continue;
        struct sc_equi k;
        SC_TRY(sc_opt_equi(g->o, p->expr, &ids[0], &ids[1], &k));
        if (k.left) {
            SC_TRY_ALLOC(sc_vec_push(arena, &l->left, k.left));
            SC_TRY_ALLOC(sc_vec_push(arena, &l->right, k.right));
        } else {
            l->rest *= sc_selectivity(g->stats, &p->expr, 1);
        }
        p->used |= make;
        if (make) SC_TRY_ALLOC(sc_vec_push(arena, &l->on, p->expr));
    }
    return NULL;
}

static double joined_rows(const struct sc_join_graph *g, const struct sc_join_rel *a, const struct sc_join_rel *b, const struct link *l) {
    double rows = a->rows * b->rows * l->rest;
    if (l->left.n) rows *= sc_key_selectivity(g->stats, (struct sc_exprs[]){l->left, l->right}, (double[]){a->rows, b->rows});
    return SC_MAX(rows, 1);
}

struct sc_error *sc_join_estimate(struct sc_join_graph *g, const struct sc_join_rel *a, const struct sc_join_rel *b, double *ret, bool *ret_linked) {
    struct link l;
    sc_arena_reset(g->scratch);
    SC_TRY(link(g, g->scratch, a, b, false, &l));
    *ret = joined_rows(g, a, b, &l);
    *ret_linked = l.left.n > 0;
    return NULL;
}

struct sc_error *sc_join_make(struct sc_join_graph *g, const struct sc_join_rel *a, const struct sc_join_rel *b, struct sc_join_rel *ret) {
    if (a->rows < b->rows) {
        const struct sc_join_rel *t = a;
        a = b;
        b = t;
    }
    struct link l;
    SC_TRY(link(g, g->o->a, a, b, true, &l));
    const struct sc_expr *on = l.on.n ? sc_opt_join_bool(g->o->a, SC_F_AND, l.on.v, l.on.n) : NULL;
    if (l.on.n) SC_TRY_ALLOC(on);
    struct sc_join_rel r = {sc_opt_join(g->o, SC_JOIN_INNER, a->plan, b->plan, on), a->mask | b->mask, joined_rows(g, a, b, &l)};
    SC_TRY_ALLOC(r.plan);
    *ret = r;
    return NULL;
}

struct sc_error *sc_join_semi_apply(struct sc_join_graph *g, struct sc_join_semi *s, struct sc_join_rel *r) {
    const struct sc_logical *children[] = {r->plan, s->join->children[1]};
    const double before = sc_stats_rows(g->o, r->plan);
    SC_TRY_ALLOC(r->plan = sc_opt_with_children(g->o, s->join, children));
    r->rows *= sc_stats_rows(g->o, r->plan) / before;
    s->used = true;
    return NULL;
}

/* ---- the rule ---- */

/* Of the conditions above the join `top` that can fail, moves equalities between its relations to `preds`, unless an earlier
 * condition tests one of their columns. One between the inputs of `top` itself is where PushDownPredicates has made it wait. */
static struct sc_error *take_unsafe_keys(struct sc_join_graph *g, const struct sc_logical *top, struct sc_exprs *unsafe, struct sc_exprs *preds) {
    struct sc_ids guarded = {0}, left = {0};
    size_t kept = 0;
    uint64_t mask;
    ALLOC(sc_ids_add_out(g->o->a, &left, top->children[0]));
    for (size_t i = 0; i < preds->n; i++) {
        SC_TRY(mask_of(g, preds->v[i], &mask));
        if ((mask & (mask - 1)) && !sc_opt_may_be_key(preds->v[i])) SC_TRY(sc_opt_refs(g->o, preds->v[i], &guarded, NULL));
    }
    for (size_t i = 0; i < g->semis.n; i++) SC_TRY(sc_opt_refs(g->o, g->semis.v[i].join->join.condition, &guarded, NULL));
    for (size_t i = 0; i < unsafe->n; i++) {
        const struct sc_expr *e = unsafe->v[i];
        struct sc_ids refs = {0};
        SC_TRY(sc_opt_refs(g->o, e, &refs, NULL));
        SC_TRY(mask_of(g, e, &mask));
        bool spans_top = sc_ids_meet(&refs, &left) && !sc_ids_within(&refs, &left);
        if (sc_opt_may_be_key(e) && (mask & (mask - 1)) && !spans_top && !sc_ids_meet(&refs, &guarded)) {
            SC_TRY_ALLOC(sc_vec_push(g->o->a, preds, e));
            continue;
        }
        ALLOC(sc_ids_add_all(g->o->a, &guarded, &refs));
        unsafe->v[kept++] = e;
    }
    unsafe->n = kept;
    return NULL;
}

static struct sc_error *order(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used, const struct sc_logical **ret) {
    struct sc_join_graph *g = SC_NEW(o->a, struct sc_join_graph);
    struct sc_exprs preds = {0};
    struct sc_join_rel all;
    SC_TRY_ALLOC(g);
    g->o = o;
    g->used = used;
    struct sc_exprs unsafe = {0};
    for (uint32_t i = 0; n->op == SC_L_FILTER && i < n->filter.n_preds; i++)
        ALLOC(sc_opt_split(o->a, n->filter.preds[i], sc_expr_is_safe(n->filter.preds[i]) ? &preds : &unsafe));
    SC_TRY(take_apart(g, n->op == SC_L_FILTER ? n->children[0] : n, 0, &preds));
    if (unsafe.n) SC_TRY(take_unsafe_keys(g, n->children[0], &unsafe, &preds));
    for (size_t i = 0; i < preds.n; i++) SC_TRY(add_pred(g, preds.v[i]));
    for (size_t i = 0; i < g->semis.n; i++) SC_TRY(mask_of(g, g->semis.v[i].join->join.condition, &g->semis.v[i].mask));
    SC_TRY(filter_rels(g));
    SC_TRY_ALLOC(g->scratch = sc_arena_child(o->a));
    SC_TRY_ALLOC(g->class_masks = SC_NEW_N(o->a, uint64_t, g->n_classes));
    for (size_t i = 0; i < g->members.n; i++) g->class_masks[g->members.v[i].class] |= g->members.v[i].mask;
    SC_TRY(g->rels.n <= SC_JOIN_DP_MAX ? sc_join_order_best(g, &all) : sc_join_order_greedy(g, &all));
    for (size_t i = 0; i < g->semis.n; i++)
        if (!g->semis.v[i].used) SC_TRY(sc_join_semi_apply(g, &g->semis.v[i], &all));
    SC_TRY_ALLOC(all.plan = sc_opt_filter(o, all.plan, g->last.v, g->last.n));
    SC_TRY_ALLOC(all.plan = sc_opt_filter(o, all.plan, unsafe.v, unsafe.n));
    SC_TRY_ALLOC(*ret = sc_opt_shape(o, all.plan, n));
    return NULL;
}

static struct sc_error *reorder(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *used, const struct sc_logical **ret) {
    if (only_drops(n) || (n->op == SC_L_JOIN && n->join.type == SC_JOIN_INNER)) return order(o, n, used, ret);
    if (n->op == SC_L_FILTER && sc_logical_is_deterministic(n) && n->children[0]->op == SC_L_JOIN && (only_drops(n->children[0]) || n->children[0]->join.type == SC_JOIN_INNER))
        return order(o, n, used, ret);
    if (n->n_children) sc_cost_use_inputs(o, n, used);
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) SC_TRY(reorder(o, n->children[i], used, &children[i]));
    SC_TRY_ALLOC(*ret = sc_opt_with_children(o, n, children));
    return NULL;
}

struct sc_error *sc_opt_reorder_joins(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    struct sc_ids used = {0};
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &used, in) ? in : NULL);
    return reorder(o, in, &used, ret);
}
