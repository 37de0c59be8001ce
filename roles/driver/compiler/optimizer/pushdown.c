/* PushDownPredicates: conditions go to where rows come from, so that fewer rows travel.
 *
 * push() carries the conjuncts that hold above a node downwards; what a node does not let through becomes a filter on top of
 * it. A condition that could fail, or that has a cost by row such as a subquery, only passes where it sees the same rows,
 * so it never passes an earlier one. Safe ones may run early. A non-deterministic condition stays where it is, and nothing
 * passes a non-deterministic node.
 *
 * On the way to a watermark every deterministic condition moves, as in Spark: a row that it rejects must not advance that. */
#include "optimizer.h"

static struct sc_error *push(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret);

static struct sc_error *filter(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    *ret = sc_opt_filter(o, n, preds->v, preds->n);
    SC_TRY_ALLOC(*ret);
    return NULL;
}

static struct sc_error *add(struct sc_opt *o, struct sc_exprs *to, const struct sc_expr *e) {
    SC_TRY_ALLOC(sc_vec_push(o->a, to, e));
    return NULL;
}

/* `above`: the earlier conditions that stay. */
static bool may_overtake(const struct sc_exprs *above, const struct sc_expr *e) {
    return above->n ? sc_opt_is_movable(e) : sc_expr_is_deterministic(e);
}

static bool leads_to_watermark(const struct sc_logical *n) {
    const bool is_passable = n->op == SC_L_FILTER || n->op == SC_L_PROJECT || n->op == SC_L_UNION || n->op == SC_L_JOIN || sc_logical_is(n, SC_L_ROW_BY_ROW);
    for (uint32_t i = 0; is_passable && n->op != SC_L_WATERMARK && i < n->n_children; i++)
        if (leads_to_watermark(n->children[i])) return true;
    return n->op == SC_L_WATERMARK;
}

/* Must e enter n, whatever it overtakes or costs? */
static bool must_enter(const struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e) {
    return o->has_watermark && sc_expr_is_deterministic(e) && !sc_opt_has_subquery(e) && leads_to_watermark(n);
}

static struct sc_error *with_child(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *below, const struct sc_exprs *above,
                                   const struct sc_logical **ret) {
    const struct sc_logical *child;
    SC_TRY(push(o, n->children[0], below, &child));
    n = sc_opt_with_children(o, n, &child);
    SC_TRY_ALLOC(n);
    return filter(o, n, above, ret);
}

/* May pred be evaluated on the expressions below instead of the columns that they make? Of an aggregate only on its groups. */
static struct sc_error *passes(struct sc_opt *o, const struct sc_logical *n, uint32_t n_exprs, const struct sc_expr *pred, bool *ret) {
    struct sc_ids refs = {0}, outer = {0};
    SC_TRY(sc_opt_refs(o, pred, &refs, &outer));
    *ret = sc_ids_empty(&outer) || n->op != SC_L_PROJECT || sc_opt_passes_on(n); /* it will be a join's condition, and that is best on columns */
    bool any = false;
    for (uint32_t i = 0; i < n->n_out && *ret; i++) {
        if (!sc_ids_has(&refs, n->out[i].id)) continue;
        any = true;
        *ret = i < n_exprs && !sc_opt_has_subquery(n->exprs.exprs[i]) &&
               (!sc_opt_calls_python(n->exprs.exprs[i]) || must_enter(o, n, pred)); /* it would be called twice */
    }
    *ret = *ret && (any || n->op == SC_L_PROJECT);
    return NULL;
}

static struct sc_error *push_exprs(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    uint32_t usable = n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups;
    const struct sc_subst subst = {n->out, n->exprs.exprs, usable, false};
    struct sc_exprs below = {0}, above = {0};
    for (size_t i = 0; i < preds->n; i++) {
        const struct sc_expr *e = preds->v[i];
        bool ok = may_overtake(&above, e) || must_enter(o, n, e);
        if (ok) SC_TRY(passes(o, n, usable, e, &ok));
        if (ok) SC_TRY(sc_opt_subst(o, e, &subst, &e));
        SC_TRY(ok && !sc_opt_outgrows(preds->v[i], e) ? add(o, &below, e) : add(o, &above, preds->v[i]));
    }
    return with_child(o, n, &below, &above, ret);
}

static struct sc_error *push_union(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    struct sc_exprs shared = {0}, above = {0};
    for (size_t i = 0; i < preds->n; i++) {
        bool ok = (may_overtake(&above, preds->v[i]) && !sc_opt_has_subquery(preds->v[i])) || must_enter(o, n, preds->v[i]);
        SC_TRY(add(o, ok ? &shared : &above, preds->v[i]));
    }
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, n->n_children);
    const struct sc_expr **to = SC_NEW_N(o->a, const struct sc_expr *, SC_MAX(n->n_out, 1u));
    SC_TRY_ALLOC(children);
    SC_TRY_ALLOC(to);
    for (uint32_t c = 0; c < n->n_children; c++) {
        for (uint32_t i = 0; i < n->n_out; i++) SC_TRY_ALLOC(to[i] = sc_opt_attr(o->a, &n->children[c]->out[i]));
        struct sc_exprs below = {0};
        for (size_t i = 0; i < shared.n; i++) {
            const struct sc_expr *e;
            SC_TRY(sc_opt_subst(o, shared.v[i], &(struct sc_subst){n->out, to, n->n_out, false}, &e));
            SC_TRY(add(o, &below, e));
        }
        SC_TRY(push(o, n->children[c], &below, &children[c]));
    }
    n = sc_opt_with_children(o, n, children);
    SC_TRY_ALLOC(n);
    return filter(o, n, &above, ret);
}

/* ---- joins ---- */

enum { L = 1, R = 2 };

/* Which side's rows a condition above the join, or in its ON, may be applied to instead. */
static const struct {
    uint8_t above, on;
} sides[SC_JOIN_TYPE_COUNT] = {
    [SC_JOIN_INNER] = {L | R, L | R}, [SC_JOIN_LEFT] = {L, R},      [SC_JOIN_RIGHT] = {R, L},
    [SC_JOIN_FULL] = {0, 0},          [SC_JOIN_SEMI] = {L, L | R},  [SC_JOIN_ANTI] = {L, R},
    [SC_JOIN_ANTI_NULL] = {L, 0},     [SC_JOIN_MARK] = {L, R},      [SC_JOIN_SINGLE] = {L, R},
    [SC_JOIN_RIGHT_SEMI] = {R, L | R}, [SC_JOIN_RIGHT_ANTI] = {R, L},
};

struct parts {
    struct sc_exprs above, on, left, right;
    struct sc_ids ids[2]; /* what the children give */
    struct sc_ids guarded; /* what the conditions so far refer to that are checked in or after an inner join, but for its keys */
    bool has_key;
};

/* What a disjunction over both sides says of one of them: (l1 AND r1) OR (l2 AND r2) implies l1 OR l2. */
static struct sc_error *implied(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *side, struct sc_exprs *to) {
    if (e->kind != SC_X_CALL || e->fn != SC_F_OR) return NULL;
    struct sc_exprs branches = {0}, weaker = {0};
    SC_TRY_ALLOC(sc_opt_split_or(o->a, e, &branches) ? e : NULL);
    for (size_t i = 0; i < branches.n; i++) {
        struct sc_exprs conjuncts = {0}, own = {0};
        SC_TRY_ALLOC(sc_opt_split(o->a, branches.v[i], &conjuncts) ? e : NULL);
        for (size_t k = 0; k < conjuncts.n; k++) {
            struct sc_ids refs = {0};
            SC_TRY(sc_opt_refs(o, conjuncts.v[k], &refs, &refs));
            if (sc_ids_within(&refs, side) && !sc_opt_has_subquery(conjuncts.v[k]) && sc_expr_is_safe(conjuncts.v[k])) SC_TRY(add(o, &own, conjuncts.v[k]));
        }
        if (own.n == 0) return NULL;
        const struct sc_expr *all = sc_opt_join_bool(o->a, SC_F_AND, own.v, own.n);
        SC_TRY_ALLOC(all);
        SC_TRY(add(o, &weaker, all));
    }
    const struct sc_expr *x = sc_opt_join_bool(o->a, SC_F_OR, weaker.v, weaker.n);
    SC_TRY_ALLOC(x);
    SC_TRY(sc_opt_simplify(o, x, &x)); /* as it will look when the rule meets it again */
    return add(o, to, x);
}

/* Finds the place for one conjunct; `may`: the sides it may go to, `stay`: where it is kept otherwise. */
static struct sc_error *place(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e, unsigned may, struct parts *p, struct sc_exprs *stay) {
    struct sc_ids refs = {0};
    SC_TRY(sc_opt_refs(o, e, &refs, NULL));
    bool left = sc_ids_meet(&refs, &p->ids[0]), right = sc_ids_meet(&refs, &p->ids[1]);
    if (n->join.type == SC_JOIN_MARK && sc_ids_has(&refs, n->out[n->n_out - 1].id)) return add(o, stay, e);
    if (sc_opt_is_movable(e) || must_enter(o, n->children[right], e)) {
        if (left && !right && (may & L)) return add(o, &p->left, e);
        if (right && !left && (may & R)) return add(o, &p->right, e);
    }
    if (left && right && (may & L)) SC_TRY(implied(o, e, &p->ids[0], &p->left));
    if (left && right && (may & R)) SC_TRY(implied(o, e, &p->ids[1], &p->right));
    if (n->join.type != SC_JOIN_INNER) return add(o, stay, e);
    /* Of an inner join ON and WHERE are one: keys and what is safe go to the join, the rest is checked after it. */
    struct sc_equi keys;
    SC_TRY(sc_opt_equi(o, e, &p->ids[0], &p->ids[1], &keys));
    /* Keys are computed first, so one that can fail would overtake these. It does only to avoid a nested loop, and if they test
     * other columns. */
    bool waits = !sc_expr_is_safe(e) && (p->has_key ? !sc_ids_empty(&p->guarded) : sc_ids_meet(&refs, &p->guarded));
    bool is_key = keys.left && !waits, on = left && right && (is_key || sc_expr_is_safe(e));
    p->has_key |= is_key;
    bool is_lower_key = left != right && n->children[right]->op == SC_L_JOIN && sc_opt_may_be_key(e); /* ReorderJoins places it */
    if (!is_key && !is_lower_key) SC_TRY_ALLOC(sc_ids_add_all(o->a, &p->guarded, &refs) ? e : NULL);
    return add(o, on ? &p->on : &p->above, e);
}

static struct sc_error *push_join(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    struct parts p = {0};
    struct sc_exprs on = {0};
    for (int i = 0; i < 2; i++) SC_TRY_ALLOC(sc_ids_add_out(o->a, &p.ids[i], n->children[i]) ? n : NULL);
    unsigned may_on = n->join.null_aware ? 0 : sides[n->join.type].on;
    if (n->join.condition) SC_TRY_ALLOC(sc_opt_split(o->a, n->join.condition, &on) ? n : NULL);
    for (size_t i = 0; i < on.n; i++) SC_TRY(place(o, n, on.v[i], may_on, &p, &p.on));
    for (size_t i = 0; i < preds->n; i++) SC_TRY(place(o, n, preds->v[i], sides[n->join.type].above, &p, &p.above));
    const struct sc_logical *children[2];
    SC_TRY(push(o, n->children[0], &p.left, &children[0]));
    SC_TRY(push(o, n->children[1], &p.right, &children[1]));
    n = sc_opt_with_children(o, n, children);
    SC_TRY_ALLOC(n);
    const struct sc_expr *condition = p.on.n ? sc_opt_join_bool(o->a, SC_F_AND, p.on.v, p.on.n) : NULL;
    if (p.on.n) SC_TRY_ALLOC(condition);
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    x->join.condition = condition;
    return filter(o, x, &p.above, ret);
}

/* rank <= 3, rank < 4, rank = 3 (or 3 >= rank …): the greatest rank that passes; 0: no such condition. */
static uint64_t greatest(const struct sc_expr *e, uint32_t id) {
    if (e->kind != SC_X_CALL || e->n_args != 2) return 0;
    int r = e->args[0]->kind == SC_X_LITERAL;
    const struct sc_expr *rank = e->args[r], *v = e->args[1 - r];
    if (rank->kind != SC_X_COLUMN || rank->col != id || v->kind != SC_X_LITERAL || !sc_type_is_integral(v->type) || v->value->null || v->value->i < 1) return 0;
    if (e->fn == SC_F_EQ || e->fn == (r ? SC_F_GE : SC_F_LE)) return (uint64_t)v->value->i;
    return e->fn == (r ? SC_F_GT : SC_F_LT) ? (uint64_t)v->value->i - 1 : 0;
}

/* The best few rows of each partition: the operator need not keep the others. The conditions stay. */
static struct sc_error *first_ranks(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    uint64_t most = n->window.most;
    *ret = n;
    for (uint32_t i = 0; i < n->window.n; i++)
        if (!sc_fn_is_rank((enum sc_fn)n->window.fns[i]->fn)) return NULL;
    for (size_t i = 0; i < preds->n; i++) {
        uint64_t m = greatest(preds->v[i], n->out[n->n_out - n->window.n].id);
        if (m && (!most || m < most)) most = m;
    }
    if (most == n->window.most) return NULL;
    struct sc_logical *x = SC_NEW(o->a, struct sc_logical);
    SC_TRY_ALLOC(x);
    *x = *n;
    x->window.most = most;
    *ret = x;
    return NULL;
}

/* Is e a condition over columns that all functions of a Window node partition by? */
static struct sc_error *over_partition(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e, bool *ret) {
    struct sc_ids refs = {0}, keys = {0};
    const struct sc_expr *fn = n->window.fns[0];
    *ret = sc_opt_is_movable(e) && !sc_opt_has_subquery(e);
    SC_TRY(sc_opt_refs(o, e, &refs, NULL));
    for (uint32_t i = 0; i < fn->window->n_partition; i++) {
        const struct sc_expr *k = fn->args[fn->window->n_args + i];
        if (k->kind == SC_X_COLUMN) SC_TRY_ALLOC(sc_ids_add(o->a, &keys, k->col) ? n : NULL);
    }
    *ret = *ret && sc_ids_within(&refs, &keys);
    return NULL;
}

/* Predicates on the child's columns run before an operator that treats each row on its own. */
static struct sc_error *push_through(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds,
                                     const struct sc_logical **ret) {
    struct sc_exprs below = {0}, above = {0};
    struct sc_ids child = {0};
    SC_TRY_ALLOC(sc_ids_add_out(o->a, &child, n->children[0]) ? n : NULL);
    for (size_t i = 0; i < preds->n; i++) {
        struct sc_ids refs = {0}, outer = {0};
        SC_TRY(sc_opt_refs(o, preds->v[i], &refs, &outer));
        /* A watermark removes no rows, and must not see those that the filter does. */
        bool may_move = n->op == SC_L_WATERMARK || n->op == SC_L_POSITION ? may_overtake(&above, preds->v[i]) : sc_opt_is_movable(preds->v[i]);
        may_move |= must_enter(o, n, preds->v[i]);
        if (n->op == SC_L_POSITION) /* these become joins, which lose the order */
            may_move &= !sc_opt_has_subquery(preds->v[i]) && sc_ids_empty(&outer);
        SC_TRY(add(o, may_move && sc_ids_within(&refs, &child) ? &below : &above, preds->v[i]));
    }
    return with_child(o, n, &below, &above, ret);
}

/* Is it a lateral call of a Python table function whose results may depend on the rows that it has seen before? */
static bool has_state(const struct sc_logical *n) {
    n = sc_logical_below_projections(n);
    return n->op == SC_L_GENERATE && sc_opt_calls_python(n->generate.list) && !sc_expr_is_deterministic(n->generate.list);
}

/* The predicates stay above n; those that its children have are pushed down on their own. */
static struct sc_error *stop_above(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds,
                                   const struct sc_logical **ret) {
    const struct sc_logical **children = SC_NEW_N(o->a, const struct sc_logical *, SC_MAX(n->n_children, 1u));
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < n->n_children; i++) {
        SC_TRY(push(o, n->children[i], &(struct sc_exprs){0}, &children[i]));
        if (sc_logical_info(n)->input == SC_L_INPUT_BY_POSITION)
            SC_TRY_ALLOC(children[i] = sc_opt_shape(o, children[i], n->children[i]));
    }
    SC_TRY_ALLOC(n = sc_opt_with_children(o, n, children));
    return filter(o, n, preds, ret);
}

static struct sc_error *push(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds, const struct sc_logical **ret) {
    struct sc_exprs below = {0}, above = {0};
    if (preds->n && !sc_logical_is_deterministic(n)) {
        SC_TRY(push(o, n, &below, &n));
        return filter(o, n, preds, ret);
    }
    switch (n->op) {
    case SC_L_FILTER:
        for (uint32_t i = 0; i < n->filter.n_preds; i++) SC_TRY_ALLOC(sc_opt_split(o->a, n->filter.preds[i], &below) ? n : NULL);
        for (size_t i = 0; i < preds->n; i++) SC_TRY(add(o, &below, preds->v[i]));
        return push(o, n->children[0], &below, ret);
    case SC_L_PROJECT:
    case SC_L_AGGREGATE: return push_exprs(o, n, preds, ret);
    case SC_L_SORT:
        for (size_t i = 0; i < preds->n; i++) SC_TRY(add(o, may_overtake(&above, preds->v[i]) ? &below : &above, preds->v[i]));
        return with_child(o, n, &below, &above, ret);
    case SC_L_WINDOW:
        for (size_t i = 0; i < preds->n; i++) {
            bool whole; /* partitions are kept or dropped whole */
            SC_TRY(over_partition(o, n, preds->v[i], &whole));
            SC_TRY(add(o, whole ? &below : &above, preds->v[i]));
        }
        SC_TRY(first_ranks(o, n, &above, &n));
        return with_child(o, n, &below, &above, ret);
    case SC_L_UNION: return push_union(o, n, preds, ret);
    case SC_L_JOIN: return (has_state(n->children[1]) ? stop_above : push_join)(o, n, preds, ret);
    default: return sc_logical_is(n, SC_L_ROW_BY_ROW) ? push_through(o, n, preds, ret) : stop_above(o, n, preds, ret);
    }
}

struct sc_error *sc_opt_push(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *preds, size_t n_preds, const struct sc_logical **ret) {
    struct sc_exprs l = {0};
    for (size_t i = 0; i < n_preds; i++) SC_TRY(add(o, &l, preds[i]));
    return push(o, n, &l, ret);
}

struct sc_error *sc_opt_push_down_predicates(struct sc_opt *o, const struct sc_logical *in, const struct sc_logical **ret) {
    return push(o, in, &(struct sc_exprs){0}, ret);
}
