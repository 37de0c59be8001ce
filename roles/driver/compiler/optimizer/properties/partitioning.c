/* The partitions that a program has stated, as far up as they last in Spark. Spark does not shuffle rows that are
 * already partitioned as an aggregate, window or sort needs them, so they leave it in the same partitions, and so do
 * the rows that stream through a broadcast join. */
#include "properties.h"

#define LOOKUP_BYTES_MAX 10485760.0 /* the default of Spark's broadcast threshold */

/* ---- stored rows ---- */

struct descent {
    const struct sc_logical *scan;
    uint32_t *ids; /* by column of the scan: its attribute at this depth of the lineage; 0: it is computed above */
    bool lacks_key;
};

static const struct sc_expr *stored_column(struct sc_opt *o, const struct sc_expr *e, void *descent) {
    struct descent *d = descent;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < d->scan->n_out; i++)
        if (d->ids[i] == e->col)
            return sc_make_column(o, &d->scan->out[i]);
    d->lacks_key |= e->kind == SC_X_COLUMN || e->kind == SC_X_SUBQUERY || !sc_node_is_deterministic(e);
    return e;
}

static const struct sc_logical *restore(struct sc_opt *o, struct descent *d, const struct sc_logical *n) {
    if (!sc_ends_ordered(n))
        return d->scan;
    for (; n->op != SC_L_SORT && n->op != SC_L_REPARTITION; n = n->children[0]) {
        for (uint32_t i = 0; n->op == SC_L_PROJECT && i < d->scan->n_out; i++) {
            const uint32_t at = sc_logical_position(n, d->ids[i]);
            d->ids[i] = at < n->n_out && n->exprs.exprs[at]->kind == SC_X_COLUMN ? n->exprs.exprs[at]->col : 0;
        }
        /* No key has the order of the rows that one row became. */
        d->lacks_key |= n->op != SC_L_PROJECT && sc_logical_info(n)->output != SC_L_OUTPUT_CHILD;
    }
    const struct sc_logical *again = sc_make_mapped(o, n, stored_column, d);
    const bool keeps_order =
        n->op == SC_L_SORT ? n->sort.local : n->repartition.how == SC_PARTITIONING_COALESCE || n->repartition.n == 1;
    return sc_make_above(o, keeps_order ? restore(o, d, n->children[0]) : d->scan, *again);
}

const struct sc_logical *sc_restored_order(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *lineage = sc_lineage_of(n);
    struct sc_logical scan = *n;
    scan.relation.is_unordered = true;
    struct descent d = {sc_make_node(o, &scan), SC_MAKE_N(o, uint32_t, n->n_out)};
    for (uint32_t i = 0; d.ids && i < n->n_out; i++)
        d.ids[i] = lineage->out[n->relation.columns[i]].id;
    const struct sc_logical *restored = d.ids ? restore(o, &d, lineage) : NULL;
    return d.lacks_key || o->error ? NULL : restored;
}

/* ---- joins ---- */

static double lookup_bytes(struct sc_opt *o, const struct sc_logical *n) {
    const struct sc_logical *hint = sc_logical_below_projections(n);
    return hint->op == SC_L_HINT && hint->hint.strategy == SC_JOIN_HINT_BROADCAST ? 0 : sc_content_of(o, n).bytes;
}

int sc_streamed_side(struct sc_opt *o, const struct sc_logical *join) {
    const double bytes[] = {lookup_bytes(o, join->children[0]), lookup_bytes(o, join->children[1])};
    const struct sc_ids outer = sc_plan_outer_of(o, join->children[1]);
    const bool is_symmetric = join->join.type == SC_JOIN_INNER && sc_ids_empty(&outer);
    const int side = is_symmetric ? bytes[0] < bytes[1] : join->join.type == SC_JOIN_RIGHT;
    return join->join.type != SC_JOIN_FULL && bytes[!side] <= LOOKUP_BYTES_MAX ? side : -1;
}

/* Sizes are looked up only if an input has stated partitions. Spark drops a sort below a join. */
static struct sc_stated across_join(struct sc_opt *o, const struct sc_logical *join) {
    struct sc_stated inputs[2];
    for (int i = 0; i < 2; i++) {
        inputs[i] = sc_stated_of(o, join->children[i]);
        inputs[i].by = inputs[i].by && inputs[i].by->op == SC_L_SORT ? NULL : inputs[i].by;
        inputs[i].side = i;
    }
    const int side = inputs[0].by || inputs[1].by ? sc_streamed_side(o, join) : -1;
    return side < 0 ? (struct sc_stated){0} : inputs[side];
}

/* ---- operators of one input ---- */

struct translation { /* the operator above computes out[i] as exprs[i] */
    const struct sc_expr *const *exprs;
    const struct sc_attr *out; /* NULL: the keys need only be among exprs */
    uint32_t n;
    bool lacks_key;
};

static const struct sc_expr *translate_key(struct sc_opt *o, const struct sc_expr *e, void *translation) {
    struct translation *t = translation;
    for (uint32_t i = 0; i < t->n && !sc_opt_has_subquery(e) && sc_expr_is_deterministic(e); i++)
        if (sc_expr_eq(e, t->exprs[i]))
            return t->out ? sc_make_column(o, &t->out[i]) : e;
    t->lacks_key = true;
    return e;
}

static bool is_single(const struct sc_logical *n) {
    return n->op == SC_L_REPARTITION && n->repartition.n == 1;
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

static const struct sc_logical *begun_by(const struct sc_logical *n) {
    static const struct sc_logical single = {SC_L_REPARTITION, .repartition = {SC_PARTITIONING_ROUND_ROBIN, 1}};
    const struct sc_logical_repartition *r = &n->repartition;
    if (n->op == SC_L_SORT)
        return n;
    return r->is_implicit || r->rebalance ? NULL : r->n == 1 ? &single : r->n_keys ? n : NULL;
}

/* `by` with keys over the columns of n; NULL if its partitions do not last through that. */
static const struct sc_logical *through(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *by) {
    struct translation t;
    if (n->op == SC_L_WINDOW) {
        const struct sc_expr *fn = n->window.fns[0];
        t = (struct translation){fn->args + fn->window->n_args, NULL, fn->window->n_partition, by->op == SC_L_SORT};
    } else if (n->op == SC_L_AGGREGATE) { /* Spark drops a sort that no aggregate function needs */
        const bool drops = !n->exprs.n_groups || (by->op == SC_L_SORT && sc_logical_ignores_order(n));
        t = (struct translation){n->exprs.exprs, n->out, n->exprs.n_groups, drops};
    } else if (n->op == SC_L_PROJECT) {
        t = (struct translation){n->exprs.exprs, n->out, n->n_out};
    } else {
        const bool keeps =
            n->op == SC_L_SORT || n->op == SC_L_FILTER || n->op == SC_L_GENERATE || sc_logical_is(n, SC_L_ANNOTATES);
        return keeps || (is_single(by) && sc_logical_keeps_layout(n)) ? by : NULL;
    }
    by = sc_make_with_exprs(o, by, translate_key, &t);
    return t.lacks_key || o->error ? NULL : by;
}

struct sc_stated sc_stated_of(struct sc_opt *o, const struct sc_logical *n) {
    const bool is_stored = sc_lineage_of(n) && sc_states_order(n);
    if (n->op == SC_L_JOIN)
        return across_join(o, n);
    n = is_stored ? sc_restored_order(o, n) : n;
    if (!n || n->n_children != 1)
        return (struct sc_stated){0};
    struct sc_stated s = n->op == SC_L_REPARTITION ? (struct sc_stated){0} : sc_stated_of(o, n->children[0]);
    s.is_stored |= is_stored;
    if (n->op == SC_L_REPARTITION ||
        (n->op == SC_L_SORT && !n->sort.local && !(s.by && !s.is_stored && has_ranges_of(s.by, n))))
        s.by = begun_by(n);
    else if (s.by)
        s.by = through(o, n, s.by);
    return s;
}
