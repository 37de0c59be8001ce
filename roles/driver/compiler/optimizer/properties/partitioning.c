/* A cache that was not pinned when it was filled has its rows as threads and tasks left them, and in another layout
 * after an executor is lost. So a pinned reader takes them as unordered, and repeats what ordered them. */
#include "private.h"

struct descent {
    struct sc_pinner *p;
    const struct sc_logical *scan;
    uint32_t *ids; /* by column of the scan: its attribute at this depth of the lineage; 0: it is computed above */
    bool lacks_key;
};

static void pass_projection(struct descent *d, const struct sc_logical *project) {
    for (uint32_t i = 0; i < d->scan->n_out; i++) {
        const uint32_t at = sc_logical_position(project, d->ids[i]);
        bool is_copy = at < project->n_out && project->exprs.exprs[at]->kind == SC_X_COLUMN;
        d->ids[i] = is_copy ? project->exprs.exprs[at]->col : 0;
    }
}

static const struct sc_expr *stored_column(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    struct descent *d = arg;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < d->scan->n_out; i++)
        if (d->ids[i] == e->col)
            return sc_opt_attr(a, &d->scan->out[i]);
    d->lacks_key |= e->kind == SC_X_COLUMN || e->kind == SC_X_SUBQUERY || !sc_node_is_deterministic(e);
    return e;
}

static struct sc_error *stored_key(const struct sc_expr *e, void *arg, const struct sc_expr **ret) {
    struct descent *d = arg;
    SC_TRY_ALLOC(*ret = sc_expr_map(d->p->o.a, e, stored_column, d));
    return NULL;
}

static struct sc_error *restate(struct descent *d, const struct sc_logical *n, const struct sc_logical **ret) {
    *ret = d->scan;
    if (!sc_ends_ordered(n))
        return NULL;
    for (; n->op != SC_L_SORT && n->op != SC_L_REPARTITION; n = n->children[0]) {
        if (n->op == SC_L_PROJECT)
            pass_projection(d, n);
        else /* no key has the order of the rows that one row became */
            d->lacks_key |= sc_logical_info(n)->output != SC_L_OUTPUT_CHILD;
    }
    struct sc_logical again = *n;
    SC_TRY(sc_logical_map_exprs(d->p->o.a, &again, stored_key, d));
    if (n->op == SC_L_SORT ? n->sort.local : n->repartition.how == SC_PARTITIONING_COALESCE || n->repartition.n == 1)
        SC_TRY(restate(d, n->children[0], ret));
    return sc_opt_put_above(&d->p->o, again, ret);
}

struct sc_error *sc_pin_restate_order(struct sc_pinner *p, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_logical *lineage = sc_lineage_of(n);
    struct sc_logical *scan = SC_NEW(p->o.a, struct sc_logical);
    struct descent d = {p, scan, SC_NEW_N(p->o.a, uint32_t, n->n_out)};
    if (!scan || !d.ids)
        return sc_error_no_memory();
    *scan = *n;
    scan->relation.is_unordered = true;
    for (uint32_t i = 0; i < n->n_out; i++)
        d.ids[i] = lineage->out[n->relation.columns[i]].id;
    SC_TRY(restate(&d, lineage, ret));
    if (d.lacks_key)
        *ret = NULL;
    return NULL;
}
