/* JoinWithoutDuplicates: below DISTINCT, min and max, it does not matter how often a row comes. An inner join that only
 * repeats the rows of one side is then a semi join, and such an outer join is that side alone. */
#include "roles/driver/compiler/optimizer/stats.h"

#define GROWTH_MIN 1.5 /* of a side's rows by the join */

static struct sc_error *relax(struct sc_opt *o, const struct sc_ids *needed, const struct sc_logical **plan);

static struct sc_error *relax_children(struct sc_opt *o, const struct sc_ids *needed, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan, *children[2];
    for (uint32_t i = 0; i < n->n_children; i++) {
        children[i] = n->children[i];
        SC_TRY(relax(o, needed, &children[i]));
    }
    SC_TRY_ALLOC(*plan = sc_opt_with_children(o, n, children));
    return NULL;
}

/* *plan is a join. It becomes one without the columns of the side that is not `kept`, if that pays. */
static struct sc_error *drop_side(struct sc_opt *o, const struct sc_ids *needed, int kept,
                                  const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    struct sc_ids other = {0};
    double joined, rows;
    if (!sc_ids_add_out(o->a, &other, n->children[1 - kept]))
        return sc_error_no_memory();
    if (sc_ids_meet(needed, &other) || !n->join.condition || !sc_expr_is_safe(n->join.condition))
        return NULL;
    if (n->join.type == (kept ? SC_JOIN_RIGHT : SC_JOIN_LEFT))
        *plan = n->children[kept];
    if (n->join.type != SC_JOIN_INNER)
        return NULL;
    SC_TRY(sc_stats_rows(o, n, &joined));
    SC_TRY(sc_stats_rows(o, n->children[kept], &rows));
    if (joined >= GROWTH_MIN * rows)
        SC_TRY_ALLOC(*plan = sc_opt_join(o, SC_JOIN_SEMI, n->children[kept], n->children[1 - kept], n->join.condition));
    return NULL;
}

static struct sc_error *relax_project(struct sc_opt *o, const struct sc_ids *needed, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan, *child = n->children[0];
    struct sc_exprs exprs = {0};
    SC_VEC(struct sc_attr) out = {0};
    struct sc_ids below = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        if (!sc_ids_has(needed, n->out[i].id))
            continue;
        SC_TRY(sc_opt_refs(o, n->exprs.exprs[i], &below, NULL));
        SC_TRY_ALLOC(sc_vec_push(o->a, &exprs, n->exprs.exprs[i]));
        SC_TRY_ALLOC(sc_vec_push(o->a, &out, n->out[i]));
    }
    SC_TRY(relax(o, &below, &child));
    if (child != n->children[0])
        SC_TRY_ALLOC(*plan = sc_opt_project(o, child, exprs.v, out.v, (uint32_t)out.n));
    return NULL;
}

/* The plan may lose columns that are not needed, and duplicates. */
static struct sc_error *relax(struct sc_opt *o, const struct sc_ids *needed, const struct sc_logical **plan) {
    const struct sc_logical *n = *plan;
    struct sc_ids below = {0};
    const bool is_join = n->op == SC_L_JOIN && n->join.type != SC_JOIN_SINGLE;
    if (!(is_join || n->op == SC_L_FILTER || n->op == SC_L_PROJECT) || !sc_logical_is_deterministic(n))
        return NULL;
    if (n->op == SC_L_PROJECT)
        return relax_project(o, needed, plan);
    for (int kept = 0; is_join && kept < 2 && *plan == n; kept++)
        SC_TRY(drop_side(o, needed, kept, plan));
    if (*plan != n)
        return relax(o, needed, plan);
    if (!sc_ids_add_all(o->a, &below, needed))
        return sc_error_no_memory();
    SC_TRY(sc_opt_node_refs(o, n, &below));
    return relax_children(o, &below, plan);
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    struct sc_ids needed = {0};
    *ret = n;
    if (n->op != SC_L_AGGREGATE || !sc_logical_is_deterministic(n))
        return NULL;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        if (n->exprs.exprs[i]->fn != SC_F_MIN && n->exprs.exprs[i]->fn != SC_F_MAX)
            return NULL;
    SC_TRY(sc_opt_node_refs(o, n, &needed));
    return relax_children(o, &needed, ret);
}

struct sc_error *sc_opt_join_without_duplicates(struct sc_opt *o, const struct sc_logical *in,
                                                const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
