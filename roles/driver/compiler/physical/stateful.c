/* The operators of streaming queries. Their expressions refer to their input by position already. */
#include "roles/common/plan/state/stateful.h"

#include "physical.h"

static struct sc_error *add_operator(struct sc_planner *p, const struct sc_logical *n, enum sc_op op, double rows,
                                     struct sc_frag *f) {
    struct sc_plan *input = f->root;
    return sc_physical_node(p, op, n->out, n->n_out, &input, 1, rows, f);
}

static struct sc_error *watermark(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    const struct sc_logical *wider;
    SC_TRY(sc_physical_lower(p, n->children[0], f));
    if (!n->watermark.op)
        return NULL;
    SC_TRY(sc_opt_extend(&p->o, n->children[0], &n->watermark.time, &n->out[n->n_out - 1], 1, &wider));
    SC_TRY(sc_physical_project(p, wider->exprs.exprs, wider->out, wider->n_out, f));
    SC_TRY(add_operator(p, n, SC_OP_STATEFUL, rows, f));
    f->root->out = f->root->children[0]->out;
    f->root->stateful = n->watermark.op;
    return NULL;
}

static struct sc_error *partial(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    const struct sc_state_op *op = n->stateful.op;
    const struct sc_logical *child = n->children[0];
    const struct sc_expr **groups = SC_NEW_N(p->o.a, const struct sc_expr *, op->n_keys);
    SC_TRY_ALLOC(groups);
    SC_TRY(sc_physical_lower(p, child, f));
    SC_TRY(sc_physical_arrange(p, child->out, child->n_out, f));
    for (uint32_t i = 0; i < op->n_keys; i++)
        SC_TRY_ALLOC(groups[i] = sc_expr_column(p->o.a, i, child->out[i].type, true, child->out[i].name));
    SC_TRY(add_operator(p, n, SC_OP_AGGREGATE, rows, f));
    f->root->agg.phase = SC_AGG_PARTIAL;
    f->root->agg.n_groups = op->n_keys;
    f->root->agg.n_aggs = op->n_aggs;
    f->root->agg.groups = groups;
    f->root->agg.aggs = op->aggs;
    f->n_keys = 0;
    return NULL;
}

/* Replaces *plan by its rows in the order of the other keys and then of the session, in each partition. */
static struct sc_error *sort_sessions(struct sc_planner *p, const struct sc_state_op *op,
                                      const struct sc_logical **plan) {
    const struct sc_attr *columns = (*plan)->out + SC_STATE_FIRST_KEY;
    struct sc_sort_key *keys = SC_NEW_N(p->o.a, struct sc_sort_key, op->n_keys);
    struct sc_logical *sort = SC_NEW(p->o.a, struct sc_logical);
    if (!keys || !sort)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < op->n_keys; i++)
        SC_TRY_ALLOC(keys[i].expr = sc_opt_attr(p->o.a, &columns[(op->session_key + i) % op->n_keys]));
    *sort = (struct sc_logical){SC_L_SORT, (*plan)->n_out, (*plan)->out, .sort = {keys, op->n_keys, true}};
    SC_TRY_ALLOC(sort->children = SC_NEW(p->o.a, const struct sc_logical *));
    sort->children[sort->n_children++] = *plan;
    *plan = sort;
    return NULL;
}

/* The repartitioning is added only here, so that nothing can come between it and the operator. */
static struct sc_error *with_state(struct sc_planner *p, const struct sc_logical *n, double rows, struct sc_frag *f) {
    const struct sc_logical *child = n->children[0];
    struct sc_sort_key id = {.expr = sc_opt_attr(p->o.a, &child->out[SC_STATE_PARTITION_COLUMN])};
    struct sc_logical *by_id = SC_NEW(p->o.a, struct sc_logical);
    if (!id.expr || !by_id)
        return sc_error_no_memory();
    *by_id = (struct sc_logical){.op = SC_L_REPARTITION, .n_out = child->n_out, .out = child->out, .n_children = 1};
    by_id->children = n->children;
    by_id->repartition = (struct sc_logical_repartition){
        .how = SC_PARTITIONING_BY_ID, .n = n->stateful.op->n_partitions, .keys = &id, .n_keys = 1};
    if (n->stateful.op->sorts_sessions) {
        const struct sc_logical *sorted = by_id;
        SC_TRY(sort_sessions(p, n->stateful.op, &sorted));
        SC_TRY(sc_physical_lower(p, sorted, f));
        SC_TRY(sc_physical_arrange(p, child->out, child->n_out, f));
    } else {
        SC_TRY(sc_physical_repartition(p, by_id, f));
    }
    SC_TRY(add_operator(p, n, SC_OP_STATEFUL, rows, f));
    f->root->stateful = n->stateful.op;
    f->n_keys = 0;
    return NULL;
}

struct sc_error *sc_physical_stateful(struct sc_planner *p, const struct sc_logical *n, double rows,
                                      struct sc_frag *ret) {
    if (n->op == SC_L_DEDUPLICATE)
        return SC_ERR(STREAM_PLAN, {"message", "dropDuplicates of a stream is planned only by writeStream.start()."});
    if (n->op == SC_L_WATERMARK)
        return watermark(p, n, rows, ret);
    return n->stateful.is_partial ? partial(p, n, rows, ret) : with_state(p, n, rows, ret);
}
