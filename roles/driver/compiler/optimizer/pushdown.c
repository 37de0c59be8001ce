/* PushDownPredicates: conditions go to where rows come from, so that fewer rows travel.
 *
 *   SELECT * FROM a JOIN b ON a.k = b.k WHERE a.x > 1
 *
 *   Filter x > 1            ->   Join a.k = b.k
 *   +- Join a.k = b.k            :- Filter x > 1 over a
 *
 * A condition that could fail, or that has a cost by row such as a subquery, only passes where it sees the same rows,
 * so it never passes an earlier one. Safe ones may run early. A non-deterministic condition stays where it is, and
 * nothing passes a non-deterministic node. On the way to a watermark every deterministic condition moves, as in Spark:
 * a row that it rejects must not advance that. */
#include "make.h"

/* `above`: the earlier conditions that stay. */
static bool may_overtake(const struct sc_exprs *above, const struct sc_expr *e) {
    return above->n ? sc_opt_is_movable(e) : sc_expr_is_deterministic(e);
}

static bool leads_to_watermark(const struct sc_logical *n) {
    const bool is_passable = n->op == SC_L_FILTER || n->op == SC_L_PROJECT || n->op == SC_L_UNION ||
                             n->op == SC_L_JOIN || sc_logical_is(n, SC_L_ROW_BY_ROW);
    bool leads = n->op == SC_L_WATERMARK;
    for (uint32_t i = 0; is_passable && !leads && i < n->n_children; i++)
        leads = leads_to_watermark(n->children[i]);
    return leads;
}

/* Must e enter n, whatever it overtakes or costs? */
static bool must_enter(const struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e) {
    return o->has_watermark && sc_expr_is_deterministic(e) && !sc_opt_has_subquery(e) && leads_to_watermark(n);
}

static bool is_correlated(struct sc_opt *o, const struct sc_expr *e) {
    const struct sc_ids outer = sc_outer_refs_of(o, e);
    return !sc_ids_empty(&outer);
}

/* ---- operators of one input ---- */

/* e over the expressions of a projection or the groups of an aggregate, or NULL. */
static const struct sc_expr *below_exprs(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e) {
    const uint32_t n_usable = n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups;
    const struct sc_ids refs = sc_refs_of(o, e);
    bool passes = n->op == SC_L_PROJECT;
    if (passes && is_correlated(o, e) && !sc_opt_passes_on(n)) /* as a join's condition it is best on columns */
        return NULL;
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (!sc_ids_has(&refs, n->out[i].id))
            continue;
        const struct sc_expr *x = n->exprs.exprs[i];
        if (i >= n_usable || sc_opt_has_subquery(x) || (sc_opt_calls_python(x) && !must_enter(o, n, e)))
            return NULL;
        passes = true;
    }
    const struct sc_expr *below = passes ? sc_make_subst(o, e, n, &(struct sc_exprs){n->exprs.exprs, n_usable}) : NULL;
    return below && !sc_opt_outgrows(e, below) ? below : NULL;
}

/* Does e keep or drop the partitions of a window whole? */
static bool is_by_partition(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e) {
    const struct sc_expr *fn = n->window.fns[0];
    struct sc_ids keys = {0};
    for (uint32_t i = fn->window->n_args; i < fn->window->n_args + fn->window->n_partition; i++)
        if (fn->args[i]->kind == SC_X_COLUMN)
            sc_ids_insert(o, &keys, fn->args[i]->col);
    return sc_opt_is_movable(e) && !sc_opt_has_subquery(e) && sc_reads_only(o, e, &keys);
}

/* A function that makes strings or arrays can fail too, by running out of memory. And below a barrier a column may
 * stand for an expression that can fail, which must not become a join's key. */
static bool may_pass_barrier(const struct sc_expr *e, void *unused) {
    (void)unused;
    const bool allocates = e->n_args && !sc_expr_is_call(e, SC_F_FIELD) &&
                           (e->phys == SC_P_STR || e->phys == SC_P_LIST || e->phys == SC_P_STRUCT);
    return !allocates && e->kind != SC_X_OUTER && !sc_opt_may_be_key(e);
}

/* One below a filter stays, so that no scan or join takes that filter's conditions. */
const struct sc_logical *sc_opt_remove_barriers(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical **inputs = NULL;
    for (uint32_t i = 0; n->op != SC_L_FILTER && i < n->n_children && !inputs; i++)
        inputs = n->children[i]->op == SC_L_BARRIER ? SC_MAKE_N(o, const struct sc_logical *, n->n_children) : NULL;
    for (uint32_t i = 0; inputs && i < n->n_children; i++)
        inputs[i] = n->children[i]->op == SC_L_BARRIER ? n->children[i]->children[0] : n->children[i];
    return inputs ? sc_make_with_children(o, n, inputs) : n;
}

/* What e is for the input of n; NULL: it stays above. */
static const struct sc_expr *below(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *above,
                                   const struct sc_expr *e) {
    if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE)
        return may_overtake(above, e) || must_enter(o, n, e) ? below_exprs(o, n, e) : NULL;
    if (n->op == SC_L_SORT || n->op == SC_L_WINDOW)
        return (n->op == SC_L_SORT ? may_overtake(above, e) : is_by_partition(o, n, e)) ? e : NULL;
    if (n->op == SC_L_POSITION && (sc_opt_has_subquery(e) || is_correlated(o, e))) /* its join would lose the order */
        return NULL;
    if (n->op == SC_L_BARRIER && !(sc_expr_is_safe(e) && sc_expr_walk(e, may_pass_barrier, NULL)))
        return NULL;
    const bool keeps_rows = n->op == SC_L_WATERMARK || n->op == SC_L_POSITION;
    const struct sc_ids input = sc_output_ids(o, n->children[0]);
    const bool may_move = (keeps_rows ? may_overtake(above, e) : sc_opt_is_movable(e)) || must_enter(o, n, e);
    return may_move && sc_reads_only(o, e, &input) ? e : NULL;
}

/* Of rank <= 3, rank < 4, rank = 3 and their mirrors: the greatest rank that passes; 0 for another condition. */
static uint64_t greatest_rank(const struct sc_expr *e, uint32_t id) {
    if (e->kind != SC_X_CALL || e->n_args != 2)
        return 0;
    const int r = e->args[0]->kind == SC_X_LITERAL;
    const struct sc_expr *rank = e->args[r], *v = e->args[1 - r];
    if (rank->kind != SC_X_COLUMN || rank->col != id || v->kind != SC_X_LITERAL || !sc_type_is_integral(v->type) ||
        v->value->null || v->value->i < 1)
        return 0;
    if (e->fn == SC_F_EQ || e->fn == (r ? SC_F_GE : SC_F_LE))
        return (uint64_t)v->value->i;
    return e->fn == (r ? SC_F_GT : SC_F_LT) ? (uint64_t)v->value->i - 1 : 0;
}

/* A window of ranks need keep only the best rows of each partition. The conditions stay. */
static const struct sc_logical *limit_ranks(struct sc_opt *o, const struct sc_logical *n,
                                            const struct sc_exprs *preds) {
    struct sc_logical x = *n;
    for (uint32_t i = 0; i < n->window.n; i++)
        if (!sc_fn_is_rank((enum sc_fn)n->window.fns[i]->fn))
            return n;
    for (size_t i = 0; i < preds->n; i++) {
        const uint64_t most = greatest_rank(preds->v[i], n->out[n->n_out - n->window.n].id);
        x.window.most = most && (!x.window.most || most < x.window.most) ? most : x.window.most;
    }
    return x.window.most == n->window.most ? n : sc_make_node(o, &x);
}

static const struct sc_logical *push_unary(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds) {
    struct sc_exprs moved = {0}, above = {0};
    for (size_t i = 0; i < preds->n; i++) {
        const struct sc_expr *e = below(o, n, &above, preds->v[i]);
        sc_exprs_add(o, e ? &moved : &above, e ? e : preds->v[i]);
    }
    const struct sc_logical *input = sc_make_pushed(o, n->children[0], &moved);
    n = n->op == SC_L_WINDOW ? limit_ranks(o, n, &above) : n;
    return sc_make_filter_all(o, sc_make_with_children(o, n, &input), &above);
}

/* Into each input of a union. Any other operator stops them, and the conditions below it move on their own. */
static const struct sc_logical *push_other(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds) {
    const struct sc_logical **inputs = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    struct sc_exprs moved = {0}, above = {0};
    for (size_t i = 0; i < preds->n; i++) {
        const struct sc_expr *e = preds->v[i];
        const bool moves = (may_overtake(&above, e) && !sc_opt_has_subquery(e)) || must_enter(o, n, e);
        sc_exprs_add(o, moves && n->op == SC_L_UNION ? &moved : &above, e);
    }
    for (uint32_t c = 0; inputs && c < n->n_children; c++) {
        const struct sc_exprs columns = moved.n ? sc_columns_of(o, n->children[c]) : moved;
        struct sc_exprs own = {0};
        for (size_t i = 0; i < moved.n; i++)
            sc_exprs_add(o, &own, sc_make_subst(o, moved.v[i], n, &columns));
        inputs[c] = sc_make_pushed(o, n->children[c], &own);
    }
    return sc_make_filter_all(o, sc_make_with_children(o, n, inputs), &above);
}

/* ---- joins ---- */

enum { L = 1, R = 2 };

/* Which side's rows a condition above the join, or in its ON, may be applied to instead. */
static const struct {
    uint8_t above, on;
} sides[SC_JOIN_TYPE_COUNT] = {
    [SC_JOIN_INNER] = {L | R, L | R}, [SC_JOIN_LEFT] = {L, R},           [SC_JOIN_RIGHT] = {R, L},
    [SC_JOIN_SEMI] = {L, L | R},      [SC_JOIN_ANTI] = {L, R},           [SC_JOIN_ANTI_NULL] = {L, 0},
    [SC_JOIN_MARK] = {L, R},          [SC_JOIN_RIGHT_SEMI] = {R, L | R}, [SC_JOIN_RIGHT_ANTI] = {R, L},
    [SC_JOIN_SINGLE] = {L, R},
};

struct placement {
    struct sc_exprs above, on, below[2];
    struct sc_ids ids[2];  /* of the inputs */
    struct sc_ids guarded; /* read by the conditions so far that are checked in or after an inner join, but its keys */
    bool has_key;
};

/* What a disjunction over both sides says of one of them: (l1 AND r1) OR (l2 AND r2) implies l1 OR l2. */
static void add_implied(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *side, struct sc_exprs *to) {
    const struct sc_exprs branches = sc_disjuncts_of(o, e);
    struct sc_exprs weaker = {0};
    for (size_t i = 0; i < branches.n; i++) {
        const struct sc_exprs conjuncts = sc_conjuncts_of(o, branches.v[i]);
        struct sc_exprs own = {0};
        for (size_t k = 0; k < conjuncts.n; k++) {
            const struct sc_ids refs = sc_all_refs_of(o, conjuncts.v[k]);
            if (sc_ids_within(&refs, side) && !sc_opt_has_subquery(conjuncts.v[k]) && sc_expr_is_safe(conjuncts.v[k]))
                sc_exprs_add(o, &own, conjuncts.v[k]);
        }
        if (!own.n)
            return;
        sc_exprs_add(o, &weaker, sc_make_condition(o, &own));
    }
    /* As it will look when the rule meets it again. */
    sc_exprs_add(o, to, sc_make_simplified(o, sc_make_junction(o, SC_F_OR, &weaker)));
}

/* The list that a conjunct belongs in. `may`: the sides that it may go to; `stay`: where it is kept otherwise. */
static struct sc_exprs *place(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *e, unsigned may,
                              struct placement *p, struct sc_exprs *stay) {
    const struct sc_ids refs = sc_refs_of(o, e);
    const bool left = sc_ids_meet(&refs, &p->ids[0]), right = sc_ids_meet(&refs, &p->ids[1]);
    if (n->join.type == SC_JOIN_MARK && sc_ids_has(&refs, n->out[n->n_out - 1].id))
        return stay;
    if (left != right && may & (right ? R : L) && (sc_opt_is_movable(e) || must_enter(o, n->children[right], e)))
        return &p->below[right];
    for (int side = 0; side < 2 && left && right && sc_expr_is_call(e, SC_F_OR); side++)
        if (may & (side ? R : L))
            add_implied(o, e, &p->ids[side], &p->below[side]);
    if (n->join.type != SC_JOIN_INNER)
        return stay;
    /* Of an inner join ON and WHERE are one: keys and what is safe go to the join, the rest is checked after it. Keys
     * are computed first, so one that can fail would overtake the rest. It does only to avoid a nested loop, and if
     * they test other columns. */
    const bool waits =
        !sc_expr_is_safe(e) && (p->has_key ? !sc_ids_empty(&p->guarded) : sc_ids_meet(&refs, &p->guarded));
    const bool is_key = sc_equi_of(o, e, &p->ids[0], &p->ids[1]).left && !waits;
    /* ReorderJoins places it. */
    const bool is_lower_key = left != right && n->children[right]->op == SC_L_JOIN && sc_opt_may_be_key(e);
    p->has_key |= is_key;
    if (!is_key && !is_lower_key)
        sc_ids_insert_all(o, &p->guarded, refs);
    return left && right && (is_key || sc_expr_is_safe(e)) ? &p->on : &p->above;
}

static const struct sc_logical *push_join(struct sc_opt *o, const struct sc_logical *n, const struct sc_exprs *preds) {
    struct placement p = {.ids = {sc_output_ids(o, n->children[0]), sc_output_ids(o, n->children[1])}};
    const struct sc_exprs on = sc_conjuncts_of(o, n->join.condition);
    for (size_t i = 0; i < on.n; i++)
        sc_exprs_add(o, place(o, n, on.v[i], n->join.null_aware ? 0 : sides[n->join.type].on, &p, &p.on), on.v[i]);
    for (size_t i = 0; i < preds->n; i++)
        sc_exprs_add(o, place(o, n, preds->v[i], sides[n->join.type].above, &p, &p.above), preds->v[i]);
    const struct sc_logical *inputs[2];
    for (int side = 0; side < 2; side++)
        inputs[side] = sc_make_pushed(o, n->children[side], &p.below[side]);
    return sc_make_filter_all(o, sc_make_rejoined(o, n, inputs, sc_make_condition(o, &p.on)), &p.above);
}

/* Is it a lateral call of a Python table function whose results may depend on the rows that it has seen before? */
static bool has_state(const struct sc_logical *n) {
    n = sc_logical_below_projections(n);
    return n->op == SC_L_GENERATE && sc_opt_calls_python(n->generate.list) &&
           !sc_expr_is_deterministic(n->generate.list);
}

const struct sc_logical *sc_make_pushed(struct sc_opt *o, const struct sc_logical *n,
                                        const struct sc_exprs *conjuncts) {
    if (conjuncts->n && !sc_logical_is_deterministic(n))
        return sc_make_filter_all(o, sc_opt_push_down_predicates(o, n), conjuncts);
    if (n->op == SC_L_FILTER) {
        struct sc_exprs all = sc_predicates_of(o, n);
        sc_exprs_add_all(o, &all, conjuncts);
        return sc_make_pushed(o, n->children[0], &all);
    }
    if (n->op == SC_L_JOIN && !has_state(n->children[1]))
        return push_join(o, n, conjuncts);
    const bool may_pass = n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE || n->op == SC_L_SORT ||
                          n->op == SC_L_WINDOW || sc_logical_is(n, SC_L_ROW_BY_ROW);
    return may_pass ? push_unary(o, n, conjuncts) : push_other(o, n, conjuncts);
}

const struct sc_logical *sc_opt_push_down_predicates(struct sc_opt *o, const struct sc_logical *n) {
    return sc_make_pushed(o, n, &(struct sc_exprs){0});
}
