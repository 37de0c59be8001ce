/* Spark does not shuffle rows that are already partitioned as an aggregate, window or sort needs them, so they leave it
 * in the same partitions, and so do the rows that stream through a broadcast join. Our operators mix partitions, so
 * where a program could tell, they are stated again above. */
#include "private.h"

/* SEES_PINNED: a Pin will be put here, whose layout follows the partitions through joins by itself. */
enum sight { SEES_NOTHING, SEES_ORDER, SEES_PINNED, SEES_PARTITIONS };

/* How rows are partitioned: a Repartition or a total Sort, with keys over their columns. */
struct stated {
    struct sc_pinner *p;
    struct sc_logical node;
    bool is_known;
    bool is_stored; /* by a cache, whose reader need not keep the partitions */
    int side;       /* the input of the last join that has them */
    /* While the keys are translated: the operator above computes out[i] as exprs[i]. */
    const struct sc_expr *const *exprs;
    const struct sc_attr *out; /* NULL: the keys need only be among exprs */
    uint32_t n;
};

static bool is_single(const struct sc_logical *n) {
    return n->op == SC_L_REPARTITION && n->repartition.n == 1;
}

static struct sc_error *translate_key(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    struct stated *s = arg;
    *ret = e;
    for (uint32_t i = 0; i < s->n && !sc_opt_has_subquery(e) && sc_expr_is_deterministic(e); i++) {
        if (!sc_expr_eq(e, s->exprs[i]))
            continue;
        if (s->out)
            SC_TRY_ALLOC(*ret = sc_opt_attr(s->p->o.a, &s->out[i]));
        return NULL;
    }
    s->is_known = false;
    return NULL;
}

static bool has_ranges_of(const struct sc_logical *n, const struct sc_logical *sort) {
    const struct sc_logical_repartition *r = &n->repartition;
    bool has = n->op == SC_L_REPARTITION && r->how == SC_PARTITIONING_RANGE;
    for (uint32_t i = 0; has && i < r->n_keys; i++) {
        const struct sc_sort_key *key = &sort->sort.keys[i];
        has = i < sort->sort.n_keys && key->desc == r->keys[i].desc && key->nulls_last == r->keys[i].nulls_last &&
              sc_expr_same_value(key->expr, r->keys[i].expr);
    }
    return has || is_single(n);
}

static void begin_with(struct stated *s, const struct sc_logical *n) {
    const struct sc_logical_repartition *r = &n->repartition;
    s->node = *n;
    s->is_known = n->op == SC_L_SORT || (!r->is_implicit && !r->rebalance && (r->n_keys || r->n == 1));
    if (is_single(n))
        s->node.repartition = (struct sc_logical_repartition){SC_PARTITIONING_ROUND_ROBIN, 1};
}

static struct sc_error *find_stated(struct stated *s, const struct sc_logical *n);

/* Sizes are looked up only if an input has stated partitions. Spark drops a sort below a join. */
static struct sc_error *across_join(struct stated *s, const struct sc_logical *join) {
    struct stated inputs[2] = {{s->p}, {s->p}};
    int side = -1;
    for (int i = 0; i < 2; i++) {
        SC_TRY(find_stated(&inputs[i], join->children[i]));
        inputs[i].is_known &= inputs[i].node.op != SC_L_SORT;
    }
    if (inputs[0].is_known || inputs[1].is_known)
        SC_TRY(sc_pin_streamed_side(s->p, join, &side));
    if (side >= 0)
        *s = inputs[side];
    s->side = side;
    return NULL;
}

/* The partitions that the rows of n have in Spark. */
static struct sc_error *find_stated(struct stated *s, const struct sc_logical *n) {
    s->is_known = false;
    if (n->op == SC_L_JOIN)
        return across_join(s, n);
    if (sc_lineage_of(n) && sc_states_order(n)) {
        s->is_stored = true;
        SC_TRY(sc_pin_restate_order(s->p, n, &n));
    }
    if (!n || n->n_children != 1)
        return NULL;
    if (n->op != SC_L_REPARTITION)
        SC_TRY(find_stated(s, n->children[0]));
    if (n->op == SC_L_REPARTITION ||
        (n->op == SC_L_SORT && !n->sort.local && !(s->is_known && !s->is_stored && has_ranges_of(&s->node, n)))) {
        begin_with(s, n);
        return NULL;
    }
    if (!s->is_known)
        return NULL;
    if (n->op == SC_L_WINDOW) {
        const struct sc_expr *fn = n->window.fns[0];
        s->exprs = fn->args + fn->window->n_args;
        s->n = fn->window->n_partition;
        s->out = NULL;
        s->is_known = s->node.op != SC_L_SORT;
    } else if (n->op == SC_L_PROJECT || n->op == SC_L_AGGREGATE) {
        s->exprs = n->exprs.exprs;
        s->n = n->op == SC_L_PROJECT ? n->n_out : n->exprs.n_groups;
        s->out = n->out;
        /* Spark drops a sort that no aggregate function needs. */
        s->is_known = n->op == SC_L_PROJECT || (s->n && (s->node.op != SC_L_SORT || !sc_logical_ignores_order(n)));
    } else {
        s->is_known = n->op == SC_L_SORT || n->op == SC_L_FILTER || n->op == SC_L_GENERATE || n->op == SC_L_HINT ||
                      (is_single(&s->node) && sc_logical_keeps_layout(n));
        return NULL;
    }
    return sc_logical_map_exprs(s->p->o.a, &s->node, translate_key, s);
}

static bool stop_at_partition_id(const struct sc_expr *e, void *unused) {
    (void)unused;
    return !sc_node_is_positional(e) && (e->kind != SC_X_CALL || e->fn != SC_F_PHYSICAL_ROW_ID);
}

static bool shows_partitions(const struct sc_expr *e) {
    return !sc_expr_walk(e, stop_at_partition_id, NULL);
}

static enum sight sight_below(const struct sc_logical *n, enum sight above) {
    if (sc_logical_any_expr(n, shows_partitions))
        return SEES_PINNED;
    if (n->op == SC_L_PYTHON_MAP && sc_logical_keeps_layout(n))
        return above == SEES_PINNED ? above : SEES_PARTITIONS;
    if (n->op == SC_L_LIMIT)
        return SEES_ORDER;
    const bool coalesces = n->op == SC_L_REPARTITION && n->repartition.how == SC_PARTITIONING_COALESCE;
    return coalesces || sc_logical_keeps_layout(n) ? above : SEES_NOTHING;
}

/* The repartitioning moves rather than doubles, unless something between may want its partitions. */
static struct sc_error *drop_repartition(struct sc_pinner *p, int side, const struct sc_logical **n) {
    const struct sc_logical *inputs[] = {(*n)->children[0], (*n)->children[(*n)->n_children - 1]};
    const struct sc_logical *input = inputs[side];
    if ((*n)->op == SC_L_JOIN && !(*n)->join.condition) /* it shares out the work of the product */
        return NULL;
    if (sc_logical_any_expr(*n, shows_partitions) || sc_logical_any_expr(*n, sc_opt_calls_python))
        return NULL;
    if (input->op == SC_L_REPARTITION && !is_single(input))
        input = input->children[0];
    else if (input->op == SC_L_WINDOW || sc_opt_passes_on(input))
        SC_TRY(drop_repartition(p, 0, &input));
    inputs[side] = input;
    SC_TRY_ALLOC(*n = sc_opt_with_children(&p->o, *n, inputs));
    return NULL;
}

static struct sc_error *restate(struct sc_pinner *p, enum sight sight, const struct sc_logical **n) {
    const bool sorts = (*n)->op == SC_L_SORT && !(*n)->sort.local;
    const bool joins = (*n)->op == SC_L_JOIN && sight == SEES_PARTITIONS;
    struct stated s = {p};
    if (sight != SEES_NOTHING && (sorts || joins || (*n)->op == SC_L_AGGREGATE || (*n)->op == SC_L_WINDOW))
        SC_TRY(find_stated(&s, *n));
    const bool survives = s.is_known && (s.node.op == SC_L_SORT ? !sorts : sight >= SEES_PINNED);
    if (survives && sorts) {
        struct sc_logical local = **n;
        local.sort.local = true;
        *n = local.children[0];
        SC_TRY(sc_opt_put_above(&p->o, local, n));
    } else if (survives) {
        SC_TRY(drop_repartition(p, joins ? s.side : 0, n));
    }
    const struct sc_logical **children = SC_NEW_N(p->o.a, const struct sc_logical *, (*n)->n_children);
    const enum sight below = sight_below(*n, sight);
    SC_TRY_ALLOC(children);
    for (uint32_t i = 0; i < (*n)->n_children; i++) {
        children[i] = (*n)->children[i];
        SC_TRY(restate(p, below, &children[i]));
    }
    SC_TRY_ALLOC(*n = sc_opt_with_children(&p->o, *n, children));
    return survives && !sorts ? sc_opt_put_above(&p->o, s.node, n) : NULL;
}

struct sc_error *sc_pin_restate_partitions(struct sc_pinner *p, const struct sc_logical **plan) {
    return restate(p, SEES_PARTITIONS, plan);
}
