/* GroupByFewerKeys: a key that is computed from other keys tells no groups apart, so it is computed for each group.
 * Likewise a number or a date that is cast to a string. Every group has a row, so an error stays one.
 *
 *   SELECT x, x + 1, count(*) FROM t GROUP BY 1, 2
 *
 *   Aggregate by x, x + 1   ->   Project x, x + 1 over Aggregate by x */
#include "make.h"

bool sc_opt_is_plain_key(const struct sc_type *t) {
    return t->n_fields == 0 && !t->collation && t->id != SC_T_FLOAT && t->id != SC_T_DOUBLE && t->id != SC_T_VARIANT;
}

static const struct sc_logical *without_computed_keys(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_column_list plain = {0}, kept = {0}; /* the first has the aggregate's column for each of its input */
    struct sc_exprs results = {0};
    struct sc_ids ids = {0};
    for (uint32_t i = 0; n->exprs.n_groups > 1 && i < n->exprs.n_groups; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        if (e->kind != SC_X_COLUMN || !sc_opt_is_plain_key(e->type))
            continue;
        sc_ids_insert(o, &ids, e->col);
        sc_list_keep(o, &plain, sc_make_column(o, &n->out[i]), (struct sc_attr){e->col});
    }
    for (uint32_t i = 0; plain.out.n && i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        const struct sc_ids refs = sc_all_refs_of(o, e);
        if (i < n->exprs.n_groups && e->kind != SC_X_COLUMN && !sc_opt_has_subquery(e) && sc_expr_is_deterministic(e) &&
            sc_ids_within(&refs, &ids)) {
            const struct sc_subst keys = {plain.out.v, plain.exprs.v, (uint32_t)plain.out.n};
            sc_exprs_add(o, &results, sc_make_replaced(o, e, keys));
            continue;
        }
        sc_list_keep(o, &kept, e, n->out[i]);
        sc_exprs_add(o, &results, sc_make_column(o, &n->out[i]));
        kept.n_groups += i < n->exprs.n_groups;
    }
    return kept.out.n == results.n ? n : sc_make_results(o, sc_make_aggregate(o, n->children[0], &kept), &results, n);
}

/* Do different values give different strings? */
static bool is_printed(const struct sc_expr *e) {
    const struct sc_type *t = e->kind == SC_X_CAST ? e->args[0]->type : NULL;
    return t && e->type->id == SC_T_STRING && !e->type->collation &&
           (sc_type_is_integral(t) || t->id == SC_T_DECIMAL || t->id == SC_T_DATE);
}

const struct sc_logical *sc_opt_group_by_fewer_keys(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_column_list unprinted = {.n_groups = n->exprs.n_groups};
    struct sc_exprs results = {0};
    bool prints = false;
    for (uint32_t i = 0; i < n->exprs.n_groups; i++)
        prints |= is_printed(n->exprs.exprs[i]);
    if (!prints)
        return without_computed_keys(o, n);
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i], *x = i < n->exprs.n_groups && is_printed(e) ? e->args[0] : e;
        const struct sc_attr t =
            x == e ? n->out[i] : (struct sc_attr){o->next_id++, n->out[i].name, x->type, x->nullable};
        sc_list_keep(o, &unprinted, x, t);
        sc_exprs_add(o, &results,
                     x == e ? sc_make_column(o, &t) : sc_make_with_argument(o, e, 0, sc_make_column(o, &t)));
    }
    return sc_make_results(o, without_computed_keys(o, sc_make_aggregate(o, n->children[0], &unprinted)), &results, n);
}
