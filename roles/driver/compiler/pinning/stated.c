/* The partitions that a program has stated last through some of Spark's operators (sc_stated_of). Ours mix partitions,
 * so where a program could tell, they are stated again above. */
#include "private.h"

/* SEES_PINNED: a Pin will be put here, whose layout follows the partitions through joins by itself. */
enum sight { SEES_NOTHING, SEES_ORDER, SEES_PINNED, SEES_PARTITIONS };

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
    if (input->op == SC_L_REPARTITION && input->repartition.n != 1)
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
    const bool mixes = sorts || joins || (*n)->op == SC_L_AGGREGATE || (*n)->op == SC_L_WINDOW;
    const struct sc_stated s = mixes && sight != SEES_NOTHING ? sc_stated_of(&p->o, *n) : (struct sc_stated){0};
    SC_TRY(sc_opt_take_error(&p->o));
    const bool survives = s.by && (s.by->op == SC_L_SORT ? !sorts : sight >= SEES_PINNED);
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
    return survives && !sorts ? sc_opt_put_above(&p->o, *s.by, n) : NULL;
}

struct sc_error *sc_pin_restate_partitions(struct sc_pinner *p, const struct sc_logical **plan) {
    return restate(p, SEES_PARTITIONS, plan);
}
