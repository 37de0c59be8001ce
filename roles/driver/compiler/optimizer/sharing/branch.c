/* ShareScans: readers of one table become one reader, whose aggregates have the others' conditions as filters.
 *
 *   SELECT sum(x) FROM t WHERE k = 1 UNION ALL SELECT sum(y) FROM t WHERE k = 2
 *
 *   Union                              Expand [s1], [s2]
 *   :- Aggregate sum(x)          ->    +- Aggregate sum(x) FILTER (k = 1) AS s1, sum(y) FILTER (k = 2) AS s2
 *   :  +- Filter k = 1, t                 +- Filter k = 1 OR k = 2, t
 *   +- Aggregate sum(y)
 *      +- Filter k = 2, t */
#include "branch.h"

#include "roles/driver/compiler/subplan.h"

/* ---- reading ---- */

static bool is_inlinable(const struct sc_logical *n) {
    return sc_logical_is_deterministic(n) && !sc_logical_any_expr(n, sc_opt_calls_python);
}

static const struct sc_logical *below_row_operators(const struct sc_logical *n) {
    while ((n->op == SC_L_PROJECT || (n->op == SC_L_FILTER && !sc_logical_any_expr(n, sc_opt_can_fail))) &&
           is_inlinable(n))
        n = n->children[0];
    return n;
}

static bool is_same_table(const struct sc_logical *a, const struct sc_logical *b) {
    return a->relation.rel == b->relation.rel && a->n_out == b->n_out &&
           memcmp(a->relation.columns, b->relation.columns, a->n_out * sizeof *a->relation.columns) == 0;
}

/* Turns *values, the columns of `bottom`, into those of n above it, and appends the conditions between. False if an
 * expression would grow too large, or a condition could fail. */
static bool inline_down_to(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *bottom,
                           struct sc_exprs *conditions, struct sc_exprs *values) {
    const bool is_filter = n->op == SC_L_FILTER;
    struct sc_exprs own = {0};
    if (n == bottom || !inline_down_to(o, n->children[0], bottom, conditions, values))
        return n == bottom;
    for (uint32_t i = 0; i < (is_filter ? n->filter.n_preds : n->n_out); i++) {
        const struct sc_expr *was = (is_filter ? n->filter.preds : n->exprs.exprs)[i];
        const struct sc_expr *e = sc_make_subst(o, was, n->children[0], values);
        if (sc_opt_outgrows(was, e) || (is_filter && sc_opt_can_fail(e)))
            return false;
        sc_exprs_add(o, is_filter ? conditions : &own, e);
    }
    *values = is_filter ? *values : own;
    return !o->error;
}

static const struct sc_expr *all_of(struct sc_opt *o, const struct sc_exprs *conditions) {
    return conditions->n ? sc_make_junction(o, SC_F_AND, conditions) : NULL;
}

static uint32_t count_keys(const struct sc_scan_branch *b) {
    return b->aggregate ? b->aggregate->exprs.n_groups : 0;
}

struct sc_scan_branch sc_branch_read(struct sc_opt *o, const struct sc_logical *plan,
                                     const struct sc_scan_branch *like) {
    const struct sc_logical *top = below_row_operators(plan);
    struct sc_scan_branch b = {plan, .aggregate = top->op == SC_L_AGGREGATE && is_inlinable(top) ? top : NULL};
    const struct sc_logical *scan = b.aggregate ? below_row_operators(top->children[0]) : top;
    struct sc_exprs conditions = {0};
    if (scan->op != SC_L_RELATION || scan->relation.splits || scan->relation.lineage || sc_subplan_of(scan) ||
        sc_relation_is_stream(scan->relation.rel) || scan->relation.rel->pinned)
        return b;
    if (like &&
        (!is_same_table(scan, like->scan) || !b.aggregate != !like->aggregate || count_keys(&b) != count_keys(like)))
        return b;
    b.exprs = sc_columns_of(o, like ? like->scan : scan);
    bool fits = inline_down_to(o, b.aggregate ? top : plan, scan, &conditions, &b.exprs) && !o->error;
    for (uint32_t i = 0; fits && i < count_keys(&b); i++)
        fits = sc_opt_is_plain_key(b.exprs.v[i]->type) && (!like || sc_expr_eq(b.exprs.v[i], like->exprs.v[i]));
    /* A connector may answer each branch's conditions by an index, and be unable to take their OR. */
    fits &= !conditions.n || sc_format_find(scan->relation.rel->format) || sc_opt_is_cheap_scan(scan->relation.rel);
    b.condition = all_of(o, &conditions);
    b.scan = !fits ? NULL : like ? like->scan : scan;
    return b;
}

/* ---- merging ---- */

/* The rows that any branch reads. */
static const struct sc_logical *scan_for_all(struct sc_opt *o, const struct sc_scan_branch *branches, size_t n) {
    struct sc_exprs conditions = {0};
    for (size_t i = 0; i < n; i++) {
        if (!branches[i].condition)
            return branches->scan;
        sc_exprs_add(o, &conditions, branches[i].condition);
    }
    const struct sc_logical *x = sc_make_filter(o, branches->scan, sc_make_junction(o, SC_F_OR, &conditions));
    x = sc_make_bottom_up(o, sc_make_bottom_up(o, x, sc_opt_simplify_expressions), sc_opt_extract_common_conjuncts);
    return sc_make_bottom_up(o, x, sc_opt_simplify_expressions);
}

/* Do they compute the same, each for some whole groups? One set of calls then serves all. */
static bool differ_by_keys(struct sc_opt *o, const struct sc_scan_branch *branches, size_t n) {
    struct sc_ids keys = {0};
    bool do_so = true;
    for (uint32_t i = 0; i < count_keys(branches); i++)
        if (branches->exprs.v[i]->kind == SC_X_COLUMN)
            sc_ids_insert(o, &keys, branches->exprs.v[i]->col);
    for (const struct sc_scan_branch *b = branches; do_so && b < branches + n; b++) {
        do_so = count_keys(b) && b->exprs.n == branches->exprs.n &&
                (!b->condition || sc_reads_only(o, b->condition, &keys));
        for (size_t i = 0; do_so && i < b->exprs.n; i++)
            do_so = sc_expr_eq(b->exprs.v[i], branches->exprs.v[i]);
    }
    return do_so;
}

static const struct sc_expr *as_key(struct sc_arena *a, const struct sc_expr *e, void *arg) {
    const struct sc_column_list *calls = arg;
    for (uint32_t i = 0; e->kind == SC_X_COLUMN && i < calls->n_groups; i++)
        if (sc_expr_eq(e, calls->exprs.v[i]))
            return sc_opt_attr(a, &calls->out.v[i]);
    return e;
}

/* The condition chooses the branch's rows, and `by_keys` its groups. Both may be NULL. */
static bool add_aggregates(struct sc_opt *o, struct sc_column_list *calls, struct sc_scan_branch *b,
                           const struct sc_expr *condition, const struct sc_expr *by_keys) {
    struct sc_exprs own = sc_conjuncts_of(o, by_keys);
    b->columns = (struct sc_exprs){0};
    for (uint32_t i = 0; i < b->exprs.n; i++) {
        const struct sc_expr *e = b->exprs.v[i];
        if (i >= count_keys(b) && condition)
            e = sc_make_filtered(o, e,
                                 e->filter ? sc_make_if(o, condition, e->filter, sc_make_bool(o, false)) : condition);
        sc_exprs_add(o, &b->columns,
                     i < count_keys(b) && !o->error ? sc_make_column(o, &calls->out.v[i]) : sc_list_add(o, calls, e));
    }
    if (condition && count_keys(b))
        sc_exprs_add(o, &own, sc_make_is_positive(o, sc_list_add(o, calls, sc_make_count(o, condition))));
    const bool fits = inline_down_to(o, b->plan, b->aggregate, &own, &b->columns);
    b->is_own = all_of(o, &own);
    return fits;
}

const struct sc_logical *sc_branches_merge(struct sc_opt *o, struct sc_scan_branch *branches, size_t n) {
    struct sc_column_list calls = {.n_groups = count_keys(branches)};
    bool is_common = true;
    for (size_t i = 1; i < n; i++)
        is_common &= sc_expr_eq(branches[i].condition, branches->condition);
    const bool by_keys = !is_common && differ_by_keys(o, branches, n);
    for (uint32_t i = 0; i < calls.n_groups; i++)
        sc_list_put(o, &calls, branches->exprs.v[i], sc_make_attr(o, branches->exprs.v[i]));
    for (struct sc_scan_branch *b = branches; b < branches + n; b++) {
        b->is_own = is_common ? NULL : b->condition;
        b->columns = b->exprs;
        const struct sc_expr *groups =
            by_keys && b->is_own && !o->error ? sc_made_expr(o, sc_expr_map(o->a, b->is_own, as_key, &calls)) : NULL;
        if (b->aggregate && !add_aggregates(o, &calls, b, by_keys ? NULL : b->is_own, groups))
            return NULL;
    }
    const struct sc_logical *rows = scan_for_all(o, branches, is_common ? 1 : n);
    rows = branches->aggregate ? sc_make_aggregate(o, rows, &calls) : rows;
    return o->error ? NULL : rows;
}

/* ---- the rule ---- */

static bool sees_order(const struct sc_logical *n, bool is_own_seen) {
    if (!sc_logical_is_deterministic(n))
        return true;
    if (n->op == SC_L_AGGREGATE)
        return !sc_logical_ignores_order(n);
    return is_own_seen || sc_logical_info(n)->order == SC_L_ORDER_NEEDS || n->op == SC_L_SORT;
}

/* A tree of joins is looked at once, from its top. */
static const struct sc_logical *visit(struct sc_opt *o, const struct sc_logical *n, bool is_in_tree,
                                      bool is_order_seen) {
    const struct sc_logical **children = SC_MAKE_N(o, const struct sc_logical *, n->n_children);
    for (uint32_t i = 0; children && i < n->n_children; i++)
        children[i] = visit(o, n->children[i], sc_continues_joins(n, i), sees_order(n, is_order_seen));
    n = sc_made_plan(o, children ? sc_opt_with_children(o, n, children) : NULL);
    if (n->op == SC_L_UNION)
        return sc_share_in_union(o, n, is_order_seen);
    return is_in_tree ? n : sc_share_in_joins(o, n);
}

const struct sc_logical *sc_opt_share_scans(struct sc_opt *o, const struct sc_logical *n) {
    return visit(o, n, false, true);
}
